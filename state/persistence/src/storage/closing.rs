//! Stores of this process that were dropped, and still write what was waiting.
//!
//! Dropping a store doesn't block, so its storage stays in use for a moment. Whoever opens it again at once, as a restarted child does, waits for that
//! moment instead of being refused.

use std::sync::{Mutex, MutexGuard};
use std::thread;
use std::time::{Duration, Instant};

use tokio::sync::watch;
use treewarden_base::sync::MutexExt;

use super::{Epoch, Storage, StorageError, StorageErrorKind};

/// What the thread of a store returned, as soon as it has.
pub(crate) type Ended = watch::Receiver<Option<Result<(), StorageError>>>;

static CLOSING: Mutex<Vec<Ended>> = Mutex::new(Vec::new());

/// A disk that takes longer than this to write what was waiting is one to hear about.
const PATIENCE: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(2);

/// This store has no handles any more.
pub(crate) fn add(store: Ended) {
    if is_at_work(&store) {
        at_work().push(store);
    }
}

/// Claims a storage, after the stores of this process that are being closed if one of them has it.
///
/// # Errors
///
/// As [`Storage::claim`].
pub(crate) fn claim(storage: &mut dyn Storage, floor: Epoch) -> Result<Epoch, StorageError> {
    let begun = Instant::now();
    loop {
        // Asked first: one that ends in between has given its storage back by now.
        let may_be_ours = !at_work().is_empty();
        match storage.claim(floor) {
            Err(error)
                if error.kind == StorageErrorKind::InUse
                    && may_be_ours
                    && begun.elapsed() < PATIENCE =>
            {
                thread::sleep(PAUSE);
            }
            claimed => return claimed,
        }
    }
}

fn at_work() -> MutexGuard<'static, Vec<Ended>> {
    let mut closing = CLOSING.locked();
    closing.retain(is_at_work);
    closing
}

/// A thread that panicked has ended too, without a result.
fn is_at_work(store: &Ended) -> bool {
    store.has_changed().is_ok() && store.borrow().is_none()
}
