//! One run: measures the capacity in a closed loop, and then offers a multiple of it in an open
//! loop.

use std::sync::Arc;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, sleep_until};

use crate::request::{Class, DEADLINE, Entries, Ledger, Request, Work};
use crate::systems::{Contender, Service};

/// The settings of the load generator.
#[derive(Clone, Copy)]
pub(crate) struct Drive {
    pub(crate) real: bool,
    pub(crate) seed: u64,
    /// The duration of the closed loop that measures the capacity.
    pub(crate) calibration: Duration,
    /// The duration of the open loop.
    pub(crate) duration: Duration,
}

/// The number of requests in flight in the closed loop. It keeps the worker busy, but is too low to
/// cause shedding.
const IN_FLIGHT: usize = 3;

/// The interval at which the driver sends the requests that are due.
const TICK: Duration = Duration::from_millis(1);

impl Drive {
    /// Measures the requests per second that this system serves when it is never idle.
    pub(crate) fn capacity(&self, contender: Contender) -> f64 {
        self.on(contender, async |service, work| {
            let begin = Instant::now();
            let ledger = Ledger::until(begin + self.calibration);
            let places = Arc::new(Semaphore::new(IN_FLIGHT));
            while begin.elapsed() < self.calibration {
                let place = places.clone().acquire_owned().await;
                service.submit(Request {
                    sent: Instant::now(),
                    // Even an adaptive limiter admits critical requests.
                    class: Class::Critical,
                    work,
                    ledger: ledger.clone(),
                    _place: place.ok(),
                });
            }
            ledger.close().served() as f64 / begin.elapsed().as_secs_f64()
        })
    }

    /// Offers `rate` requests per second, and returns their outcomes.
    pub(crate) fn run(&self, contender: Contender, rate: f64) -> Entries {
        self.on(contender, async |service, work| {
            let mut random = StdRng::seed_from_u64(self.seed);
            let begin = Instant::now();
            let end = begin + self.duration;
            let ledger = Ledger::until(end);
            let mut due = begin;
            let mut tick = begin;
            while tick < end {
                tick += TICK;
                sleep_until(tick).await;
                while due <= tick && due < end {
                    let class = Class::of_percent(random.random_range(0..100));
                    ledger.offered(class);
                    service.submit(Request {
                        sent: due,
                        class,
                        work,
                        ledger: ledger.clone(),
                        _place: None,
                    });
                    // Exponentially distributed intervals produce a Poisson process.
                    let distance_s = -(1.0 - random.random::<f64>()).ln() / rate;
                    due += Duration::from_secs_f64(distance_s);
                }
            }
            // Wait until the deadline of the last request has passed.
            sleep(DEADLINE + TICK).await;
            ledger.close()
        })
    }

    /// Starts the system on a dedicated runtime, runs `drive`, and shuts both down.
    fn on<R: Send>(
        &self,
        contender: Contender,
        drive: impl AsyncFnOnce(&dyn Service, Work) -> R,
    ) -> R {
        if !self.real {
            let runtime = Builder::new_current_thread()
                .enable_time()
                .start_paused(true)
                .build()
                .expect("a runtime in this thread");
            return runtime.block_on(async {
                let service = contender.start().await;
                drive(&*service, Work::Sleep).await
            });
        }
        // The driver uses this thread, and the service gets a dedicated worker.
        let server = Builder::new_multi_thread()
            .worker_threads(1)
            .enable_time()
            .build()
            .expect("a runtime with one worker");
        let service = server.block_on(async move {
            let started = tokio::spawn(contender.start());
            started.await.expect("the service starts")
        });
        let result = driver().block_on(drive(&*service, Work::Spin));
        drop(service);
        server.shutdown_background();
        result
    }
}

fn driver() -> Runtime {
    Builder::new_current_thread()
        .enable_time()
        .build()
        .expect("a runtime in this thread")
}
