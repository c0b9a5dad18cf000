//! Work in this process that still holds a storage, although its owner is gone.
//!
//! Dropping a store, or a future that opens or reads one, does not block. The storage therefore
//! stays in use for a moment. A caller that opens it again at once, as a restarted child does,
//! waits for that moment instead of being refused.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, mpsc};
use std::time::{Duration, Instant};

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinError;
use treewarden_base::env::{self, PerProcess};
use treewarden_base::sync::MutexExt;

use super::{Epoch, Storage, StorageError, StorageErrorKind};
use crate::pool::{self, Lane, Task};

/// The result of a store's writer, once it has released its storage.
pub(crate) type Ended = watch::Receiver<Option<Result<(), StorageError>>>;

type IsRunning = Box<dyn Fn() -> bool + Send>;

static CLOSING: PerProcess<Mutex<Vec<IsRunning>>> = PerProcess::new(Mutex::default);

/// How long a claim waits for such work. A disk that takes longer should be reported.
const TIMEOUT: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(2);

/// Makes claims wait for as long as `is_running` returns `true`.
pub(crate) fn wait_for(is_running: impl Fn() -> bool + Send + 'static) {
    if is_running() {
        with_running(|running| running.push(Box::new(is_running)));
    }
}

/// Makes claims wait for the writer of a store that has no handles left.
pub(crate) fn add(store: Ended) {
    // A writer that panicked has stopped too, without a result.
    wait_for(move || store.has_changed().is_ok() && store.borrow().is_none());
}

/// Runs `work` on the shared pool. Returns `None` if it panics. If the future is dropped, `work`
/// continues, and claims wait until it has finished and its result has been dropped.
pub(crate) async fn spawn<T: Send + 'static>(
    lane: Lane,
    work: impl Future<Output = T> + Send + 'static,
) -> Option<T> {
    struct Running(Option<Arc<Task>>);

    impl Drop for Running {
        fn drop(&mut self) {
            if let Some(task) = self.0.take() {
                wait_for(move || !task.is_finished());
            }
        }
    }

    let (sender, result) = oneshot::channel();
    let clock = hold_paused_clock();
    let mut running = Running(Some(Task::spawn(lane, async move {
        let output = work.await;
        drop(sender.send(output));
        drop(clock);
    })));
    let output = result.await.ok();
    running.0 = None;
    output
}

/// Keeps a paused tokio clock from jumping ahead until the result is dropped. Otherwise a timeout
/// around an open or a read would expire at once in a test. Only a blocking task of tokio does
/// that.
fn hold_paused_clock() -> Option<mpsc::Sender<()>> {
    let runtime = Handle::try_current()
        .ok()
        .filter(|_| !env::is_simulated())?;
    let before = Instant::now();
    let tokio_now = tokio::time::Instant::now().into_std();
    let is_real_time = (before..=Instant::now()).contains(&tokio_now);
    if is_real_time || runtime.runtime_flavor() != RuntimeFlavor::CurrentThread {
        return None;
    }
    let (hold, released) = mpsc::channel();
    treewarden_base::task::spawn_blocking(move || released.recv());
    Some(hold)
}

/// Runs long `work` on a blocking thread of tokio. If the future is dropped, claims wait until
/// `work` returns.
pub(crate) async fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    struct Task<T>(treewarden_base::task::Task<T>);

    impl<T> Drop for Task<T> {
        fn drop(&mut self) {
            if !self.0.is_finished() {
                let task = self.0.abort_handle();
                wait_for(move || !task.is_finished());
            }
        }
    }

    let mut task = Task(env::thread::spawn_blocking(work));
    (&mut task.0).await
}

/// Tells the task that opens a store that its caller is gone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cancellation(Arc<AtomicBool>);

/// Cancels when it is dropped.
pub(crate) struct CancelOnDrop(pub(crate) Cancellation);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.0.store(true, Ordering::Relaxed);
    }
}

impl Cancellation {
    pub(crate) fn check(&self) -> Result<(), StorageError> {
        if self.0.load(Ordering::Relaxed) {
            Err(StorageError::new(
                StorageErrorKind::Failed,
                "open the store, because the caller has cancelled",
            ))
        } else {
            Ok(())
        }
    }
}

/// Claims a storage. If it is in use, first waits for work of this process that may hold it.
///
/// # Errors
///
/// As [`Storage::claim`].
pub(crate) fn claim(storage: &mut dyn Storage, floor: Epoch) -> Result<Epoch, StorageError> {
    pool::block_on(claim_unless(&Cancellation::default(), storage, floor))
}

/// Like [`claim`], but makes no attempt after a cancellation, which could fence a later owner.
pub(crate) async fn claim_unless(
    cancellation: &Cancellation,
    storage: &mut dyn Storage,
    floor: Epoch,
) -> Result<Epoch, StorageError> {
    let begun = env::now();
    loop {
        cancellation.check()?;
        // Checked first: work that ends in between has released its storage before the attempt.
        let may_be_ours = with_running(|running| !running.is_empty());
        match storage.io().claim(floor).await {
            Err(error)
                if error.kind == StorageErrorKind::InUse
                    && may_be_ours
                    && env::since(begun) < TIMEOUT =>
            {
                pool::sleep(PAUSE).await;
            }
            claimed => return claimed,
        }
    }
}

fn with_running<T>(access: impl FnOnce(&mut Vec<IsRunning>) -> T) -> T {
    let closing = CLOSING.get();
    let mut closing = closing.locked();
    closing.retain(|is_running| is_running());
    access(&mut closing)
}
