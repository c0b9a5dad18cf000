//! Threads, and the ways in which they block.

use std::io;
use std::sync::mpsc::{self, RecvError, RecvTimeoutError, SendError, TryIter, TryRecvError};
use std::sync::{Arc, Mutex};
use std::task::{Wake, Waker};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use super::{Process, is_simulated, simulated};
use crate::sync::MutexExt;
#[cfg(feature = "task")]
use crate::task::{AnyOutput, Task};

/// Starts a detached thread.
pub fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    spawn_boxed(name, Box::new(work))
}

fn spawn_boxed(name: &str, work: Box<dyn FnOnce() + Send>) -> io::Result<()> {
    match simulated() {
        Some(process) => process.spawn_thread(Box::pin(async { work() })),
        None => drop(thread::Builder::new().name(name.into()).spawn(work)?),
    }
    Ok(())
}

/// Like tokio's `spawn_blocking`.
#[cfg(feature = "task")]
#[track_caller]
pub fn spawn_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Task<T> {
    Task::new(spawn_boxed_blocking(Box::new(|| Box::new(work()))))
}

#[cfg(feature = "task")]
#[track_caller]
fn spawn_boxed_blocking(
    work: Box<dyn FnOnce() -> AnyOutput + Send>,
) -> tokio::task::JoinHandle<AnyOutput> {
    #[cfg(feature = "simulation")]
    if let Some(process) = simulated() {
        use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

        let (done, result) = tokio::sync::oneshot::channel();
        let work = async { drop(done.send(catch_unwind(AssertUnwindSafe(work)))) };
        process.spawn_thread(Box::pin(work));
        return tokio::spawn(async {
            match result.await {
                Ok(result) => result.unwrap_or_else(|panic| resume_unwind(panic)),
                // The process has been killed.
                Err(_) => std::future::pending().await,
            }
        });
    }
    crate::task::spawn_boxed_blocking(work)
}

/// Blocks the current thread for this long.
pub fn sleep(duration: Duration) {
    let Some(process) = simulated() else {
        return thread::sleep(duration);
    };
    let deadline = process.now() + duration;
    while process.now() < deadline {
        process.park(Some(deadline));
    }
}

/// Returns a waker that ends a [`park`] of the current thread.
pub fn unparker() -> Waker {
    struct Unpark(Thread);

    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }

    match simulated() {
        Some(process) => process.unparker(),
        None => Arc::new(Unpark(thread::current())).into(),
    }
}

/// Blocks the current thread until its [`unparker`] is woken. It may return early.
pub fn park() {
    match simulated() {
        Some(process) => process.park(None),
        None => thread::park(),
    }
}

/// Like `std::sync::mpsc::channel`.
pub fn channel<T>() -> (Sender<T>, Receiver<T>) {
    let (sender, receiver) = mpsc::channel();
    let parked = Parked(is_simulated().then(Arc::default));
    (Sender(sender, parked.clone()), Receiver(receiver, parked))
}

/// The simulated thread that waits on a channel. Dropping a clone wakes it.
#[derive(Clone)]
struct Parked(Option<Arc<Mutex<Option<Waker>>>>);

impl Parked {
    fn replace(&self, waker: Option<Waker>) -> Option<Waker> {
        std::mem::replace(&mut self.0.as_ref()?.locked(), waker)
    }

    fn wake(&self) {
        if let Some(waker) = self.replace(None) {
            waker.wake();
        }
    }
}

impl Drop for Parked {
    fn drop(&mut self) {
        self.wake();
    }
}

/// The sending half of a [`channel`].
pub struct Sender<T>(mpsc::Sender<T>, Parked);

impl<T> Sender<T> {
    /// Sends a value, unless the receiver is gone.
    pub fn send(&self, value: T) -> Result<(), SendError<T>> {
        self.0.send(value).inspect(|()| self.1.wake())
    }
}

/// The receiving half of a [`channel`].
pub struct Receiver<T>(mpsc::Receiver<T>, Parked);

impl<T> Receiver<T> {
    /// Waits for a value, or for the sender to be dropped.
    pub fn recv(&self) -> Result<T, RecvError> {
        match simulated() {
            Some(process) => self.recv_in(&*process, None).map_err(|_| RecvError),
            None => self.0.recv(),
        }
    }

    /// Like [`recv`](Self::recv), with a timeout.
    pub fn recv_timeout(&self, timeout: Duration) -> Result<T, RecvTimeoutError> {
        match simulated() {
            Some(process) => self.recv_in(&*process, Some(process.now() + timeout)),
            None => self.0.recv_timeout(timeout),
        }
    }

    /// Returns the values that are queued.
    pub fn try_iter(&self) -> TryIter<'_, T> {
        self.0.try_iter()
    }

    fn recv_in(
        &self,
        process: &dyn Process,
        deadline: Option<Instant>,
    ) -> Result<T, RecvTimeoutError> {
        loop {
            match self.0.try_recv() {
                Err(TryRecvError::Empty) => {}
                received => return received.map_err(|_| RecvTimeoutError::Disconnected),
            }
            if deadline.is_some_and(|deadline| process.now() >= deadline) {
                return Err(RecvTimeoutError::Timeout);
            }
            self.1.replace(Some(process.unparker()));
            process.park(deadline);
        }
    }
}
