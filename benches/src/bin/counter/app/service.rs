//! The service under load. It has the default settings, and stores its data in a directory.

use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use axum::extract::Path;
use axum::{Router, routing::post};
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use treewarden::app::{App, CallError, Context, Entities, IdempotencyKey, Stored};
use treewarden_base::random::Random;

pub(super) const CALLERS: u64 = 64;
pub(super) const KEYS: u64 = 1000;
/// The number of messages that one command of a stream sends.
const BURST: u64 = 500;

/// The messages that were sent and not handled yet. Polling the receivers would add to the load.
static PENDING: AtomicU64 = AtomicU64::new(0);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter(u64);

#[treewarden::entity(name = "counters", key = u64)]
impl Counter {
    pub(crate) fn add(&mut self, amount: u64) {
        self.0 += amount;
    }

    pub(crate) fn add_and_send(&mut self, to: u64, messages: u64, cx: &mut Context<Self>) {
        self.0 += 1;
        for _ in 0..messages {
            PENDING.fetch_add(1, Relaxed);
            cx.send(cx.of::<Self>(to).receive());
        }
    }

    pub(crate) fn receive(&mut self) {
        PENDING.fetch_sub(1, Relaxed);
        self.0 += 1;
    }
}

type Counters = Entities<Counter>;

#[tokio::main]
pub(super) async fn serve() -> ExitCode {
    App::run("counter", async |app| {
        let counters = app.entities::<Counter>()?;
        let loaded = counters.clone();
        let add = async move |Path(key): Path<u64>, id: IdempotencyKey| {
            counters.of(key).add(2).idempotency_key(id).await
        };
        // It applies load within the process, and returns the number of completed operations.
        let load = async move |Path((load, seconds)): Path<(String, u64)>| {
            let end = Instant::now() + Duration::from_secs(seconds);
            let count = match &*load {
                "calls" => commands(&loaded, CALLERS, false, end).await,
                "messages" => commands(&loaded, CALLERS, true, end).await,
                "serial" => commands(&loaded, 1, false, end).await,
                // In a task, the messages do not inherit the trace of this request.
                _ => tokio::spawn(stream(loaded, end))
                    .await
                    .expect("the load does not panic"),
            };
            count.map(|count| count.to_string())
        };
        Ok(Router::new()
            .route("/counters/{key}", post(add))
            .route("/load/{load}/{seconds}", post(load)))
    })
    .await
}

/// Calls random counters, and then waits until the messages of those commands have been handled.
async fn commands(
    counters: &Counters,
    callers: u64,
    sends: bool,
    end: Instant,
) -> Result<u64, CallError> {
    let mut tasks = JoinSet::new();
    for caller in 0..callers {
        let counters = counters.clone();
        tasks.spawn(async move {
            let mut random = Random::new(caller);
            let mut count = 0;
            while Instant::now() < end {
                let from = random.up_to(KEYS - 1);
                let to = random.up_to(KEYS - 1);
                counters.of(from).add_and_send(to, sends.into()).await?;
                count += 1;
            }
            Ok(count)
        });
    }
    let counts = tasks.join_all().await;
    until_pending(0).await;
    counts.into_iter().sum()
}

/// Sends messages from one counter to another.
async fn stream(counters: Counters, end: Instant) -> Result<u64, CallError> {
    let mut sent = 0;
    while Instant::now() < end {
        counters.of(0).add_and_send(1, BURST).await?;
        sent += BURST;
        // One burst stays pending, so the receiver always has work.
        until_pending(BURST).await;
    }
    until_pending(0).await;
    Ok(sent)
}

async fn until_pending(at_most: u64) {
    while PENDING.load(Relaxed) > at_most {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}
