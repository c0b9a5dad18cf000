//! Times an operation that is repeated while many similar items exist.

use std::future::Future;
use std::pin::Pin;
use std::time::Instant;

use treewarden_runtime::{Actor, ActorRef, Context, Failure, System};

/// One row of the table.
#[derive(Clone, Copy)]
pub(crate) struct Operation {
    /// The operation's name, such as `Registry::lookup`.
    pub(crate) name: &'static str,
    /// Sets up the given number of items, and measures one more operation.
    pub(crate) measure: fn(usize) -> Measuring,
}

/// Nanoseconds for one operation.
pub(crate) type Measuring = Pin<Box<dyn Future<Output = f64> + Send>>;

/// Operations per result: enough for the clock's resolution, but few compared with the existing
/// items.
const TIMES: usize = 256;
/// Operations timed as one batch. The result is the median batch, which excludes interruptions by
/// other processes.
const BATCH: usize = 16;

/// Calls `act` [`TIMES`] times with increasing numbers, and returns the nanoseconds per call. An
/// initial call with 0 is not timed, because it may do one-time setup.
pub(crate) fn ns_of_each(mut act: impl FnMut(usize)) -> f64 {
    act(0);
    let mut batches: Vec<f64> = (0..TIMES / BATCH)
        .map(|batch| {
            let began = Instant::now();
            for number in 1..=BATCH {
                act(batch * BATCH + number);
            }
            began.elapsed().as_nanos() as f64 / BATCH as f64
        })
        .collect();
    batches.sort_by(f64::total_cmp);
    batches[batches.len() / 2]
}

/// Maps a number from [`ns_of_each`] to an index that is scattered over `0..present`.
pub(crate) fn spread(number: usize, present: usize) -> usize {
    number * 7919 % present
}

/// An actor with nothing to do.
pub(crate) struct Idle;

impl Actor for Idle {
    type Msg = u64;
    type Error = Failure;

    async fn handle(&mut self, _: u64, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Spawns `present` idle actors, and enough additional ones for [`ns_of_each`].
pub(crate) fn actors(system: &System, present: usize) -> (Vec<ActorRef<u64>>, Vec<ActorRef<u64>>) {
    let spawn = |count| (0..count).map(|_| system.spawn(Idle)).collect();
    (spawn(present), spawn(TIMES + 1))
}
