//! A subscriber of a topic, and the count of what all subscribers in this process have received.

use std::convert::Infallible;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Semaphore;
use treewarden::prelude::*;

static RECEIVED_BYTES: AtomicU64 = AtomicU64::new(0);

/// Has a permit for each subscriber that has received the end of a run.
static FINISHED: Semaphore = Semaphore::const_new(0);

#[derive(Default)]
pub(crate) struct Listener(u64);

impl Actor for Listener {
    type Msg = String;
    type Error = Infallible;

    async fn handle(&mut self, line: String, _: &mut Context<Self>) -> Result<(), Infallible> {
        receive(&mut self.0, &line);
        Ok(())
    }
}

/// Adds a line to the total of one subscriber. An empty line ends a run.
pub(crate) fn receive(total: &mut u64, line: &str) {
    *total += line.len() as u64;
    if line.is_empty() {
        RECEIVED_BYTES.fetch_add(std::mem::take(total), Ordering::Relaxed);
        FINISHED.add_permits(1);
    }
}

/// Waits until the run has ended for this many subscribers, and returns the bytes that they received.
pub(crate) async fn received_by(subscribers: u64) -> u64 {
    FINISHED
        .acquire_many(subscribers as u32)
        .await
        .unwrap()
        .forget();
    RECEIVED_BYTES.swap(0, Ordering::Relaxed)
}
