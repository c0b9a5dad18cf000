//! Calls within a timeout and a limit of concurrency, and a rate limit for each key.

use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::{Duration, Instant};

use axum::http::{Request, Response};
use tower::{Service, ServiceBuilder, ServiceExt};
use treewarden::http::RequestLayer;
use treewarden::layers::AdmissionLayer;
use treewarden::resilience::bulkhead::BulkheadConfig;
use treewarden::resilience::dependency::DependencyConfig;
use treewarden::resilience::keyed::PerKeyConfig;
use treewarden::resilience::rate::RateConfig;
use treewarden::resilience::retry::{Class, Idempotency};

use super::{LONG, unknown};
use crate::run::Run;
use crate::worker::job::{Job, callers};
use crate::worker::timer::Timer;

const CONCURRENCY: u32 = 64;

/// The queue holds all callers, as that of tower does.
fn bulkhead() -> BulkheadConfig {
    BulkheadConfig::new(CONCURRENCY).waiting_max(10_000)
}

/// Is pending once, like any real call, so that a timeout around it sets its timer.
async fn work(number: u64) -> io::Result<u64> {
    let mut has_waited = false;
    std::future::poll_fn(|cx| {
        if std::mem::replace(&mut has_waited, true) {
            return Poll::Ready(Ok(number));
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await
}

pub(super) async fn dependency(timer: Timer, on: &str, count: u64) -> Run {
    let job = match on {
        "dependency" => {
            let dependency = DependencyConfig::new(LONG)
                .bulkhead(bulkhead())
                .build()
                .unwrap();
            callers!(count, [dependency], |number| {
                let call =
                    dependency.call(Idempotency::No, |_| Class::MaybeHandled, || work(number));
                assert_eq!(call.await.unwrap(), number);
            })
        }
        "tower" => {
            let service = ServiceBuilder::new()
                .concurrency_limit(CONCURRENCY as usize)
                .timeout(LONG)
                .service_fn(work);
            callers!(count, [service], |number| {
                let reply = service.ready().await.unwrap().call(number).await.unwrap();
                assert_eq!(reply, number);
            })
        }
        _ => unknown(on),
    };
    timer.measure(job).await
}

async fn handle(request: Request<u64>) -> io::Result<Response<u64>> {
    work(*request.body()).await.map(Response::new)
}

/// Returns the HTTP requests of several callers to a tower service.
macro_rules! requests {
    ($count:ident, $service:ident) => {
        callers!($count, [$service], |number| {
            let response = $service
                .ready()
                .await
                .unwrap()
                .call(Request::new(number))
                .await
                .unwrap();
            assert_eq!(
                (response.status().as_u16(), *response.body()),
                (200, number)
            );
        })
    };
}

pub(super) async fn admission(timer: Timer, on: &str, count: u64) -> Run {
    let job = match on {
        "admission" => {
            let service = ServiceBuilder::new()
                .layer(RequestLayer::new().timeout(LONG))
                .layer(AdmissionLayer::new().shared(bulkhead().build().unwrap()))
                .service_fn(handle);
            requests!(count, service)
        }
        "tower" => {
            let service = ServiceBuilder::new()
                .concurrency_limit(CONCURRENCY as usize)
                .timeout(LONG)
                .service_fn(handle);
            requests!(count, service)
        }
        _ => unknown(on),
    };
    timer.measure(job).await
}

/// Two callers take permits of scattered keys. Each key allows a million in a second.
pub(super) async fn rate(timer: Timer, on: &str, keys: u64) -> Run {
    let names: Arc<[String]> = (0..keys).map(|key| format!("tenant-{key}")).collect();
    let job = match on {
        "per-key" => permits_of_per_key(names),
        "map" => permits_of_map(names),
        _ => unknown(on),
    };
    timer.measure(job).await
}

fn permits_of_per_key(names: Arc<[String]>) -> Job {
    let rate = RateConfig::new(1_000_000, Duration::from_secs(1));
    let config = PerKeyConfig::default().keys_max(100_000);
    let rates = config.build::<String, _>(rate).unwrap();
    let admit = move |name: &str| {
        let now = Instant::now();
        assert!(rates.get(name, now).try_acquire(1, now).is_ok());
    };

    for name in names.iter() {
        admit(name);
    }
    callers!(2, [admit, names], |number| admit(scattered(&names, number)))
}

/// The map has the time from which the next permit of each key is free.
fn permits_of_map(names: Arc<[String]>) -> Job {
    let due_times = names.iter().map(|name| (name.clone(), Instant::now()));
    let rates = Arc::new(Mutex::new(HashMap::<String, Instant>::from_iter(due_times)));
    callers!(2, [rates, names], |number| {
        let now = Instant::now();
        let mut rates = rates.lock().unwrap();
        let due = rates.get_mut(scattered(&names, number)).unwrap();
        *due = now.max(*due) + Duration::from_micros(1);
        assert!(*due - now < Duration::from_secs(1));
    })
}

/// Picks a name by Fibonacci hashing, so that successive numbers do not share a cache line.
fn scattered(names: &[String], number: u64) -> &str {
    let hash = number.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32;
    &names[hash as usize % names.len()]
}
