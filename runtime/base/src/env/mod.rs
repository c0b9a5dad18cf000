//! The environment of the running code: the operating system, or a process of a simulation.
//!
//! Code that an `App` runs gets its clocks, random numbers, threads, files and sockets from here.
//! Each function calls the operating system, unless a simulator has [entered](enter) a [`Process`]
//! on this thread. Without the feature `simulation`, that check is a constant. Tokio's tasks and
//! timers need no replacement, because each simulated process has a runtime with a paused clock.
//!
//! | Instead of | Use |
//! |---|---|
//! | `std::time::Instant::now` | tokio's `Instant`, or [`now`] outside a runtime |
//! | `SystemTime::now` | [`clock::now`](crate::clock::now) |
//! | `getrandom`, except for secrets | [`fresh_seed`](crate::random::fresh_seed), [`seeded`] |
//! | `std::fs`, `tokio::net` | [`fs`], `net` |
//! | `std::thread`, `spawn_blocking` | [`thread`] |
//! | a `HashMap` whose order matters, if only on drop | [`HashMap`] |
//! | a mutable `static` | [`PerProcess`] |
//!
//! Keys and nonces always come from the operating system.

pub mod fs;
mod hash;
#[cfg(feature = "net")]
pub mod net;
mod per_process;
mod process;
pub mod thread;

use std::cell::RefCell;
use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

pub use self::hash::{HashMap, HashSet, HashState};
pub use self::per_process::{PerProcess, ProcessRef, Statics};
pub use self::process::{BoxFuture, Datagrams, Listener, Process, Stream};

/// Whether any thread has entered a simulation. Other programs never read the thread-local.
static IS_USED: AtomicBool = AtomicBool::new(false);

thread_local! {
    static CURRENT: RefCell<Option<Arc<dyn Process>>> = const { RefCell::new(None) };
}

/// Returns the simulated process that this thread is running, if any.
#[inline]
pub fn simulated() -> Option<Arc<dyn Process>> {
    #[cold]
    fn current() -> Option<Arc<dyn Process>> {
        CURRENT.try_with(|current| current.borrow().clone()).ok()?
    }
    if cfg!(feature = "simulation") && IS_USED.load(Ordering::Relaxed) {
        current()
    } else {
        None
    }
}

/// Returns whether this thread is running a simulated process.
#[inline]
pub fn is_simulated() -> bool {
    simulated().is_some()
}

/// Makes `process` the environment of this thread until the result is dropped.
pub fn enter(process: Arc<dyn Process>) -> Entered {
    IS_USED.store(true, Ordering::Relaxed);
    Entered(CURRENT.replace(Some(process)))
}

/// Restores the previous environment when it is dropped.
#[must_use]
pub struct Entered(Option<Arc<dyn Process>>);

impl Drop for Entered {
    fn drop(&mut self) {
        drop(CURRENT.replace(self.0.take()));
    }
}

/// Returns the monotonic time. Outside a simulation, it ignores tokio's paused clock.
#[inline]
pub fn now() -> Instant {
    match simulated() {
        Some(process) => process.now(),
        None => Instant::now(),
    }
}

/// Returns the time since an earlier result of [`now`].
#[inline]
pub fn since(earlier: Instant) -> Duration {
    now().saturating_duration_since(earlier)
}

/// Returns the next random number of the simulation, or `None` outside one.
#[inline]
pub fn seeded() -> Option<u64> {
    simulated().map(|process| process.random())
}

/// Returns the number of cores, if it is known. A simulated machine always has two.
pub fn cores() -> Option<usize> {
    if is_simulated() {
        Some(2)
    } else {
        std::thread::available_parallelism().ok().map(usize::from)
    }
}

/// The environment in which a value was created. `default` captures the current one.
///
/// A test uses the handles of simulated nodes from outside their processes. Such a handle runs its
/// work in the process that created it, because the instants of two processes cannot be compared.
#[derive(Clone)]
pub struct Home(Option<Arc<dyn Process>>);

impl Default for Home {
    fn default() -> Self {
        Self(simulated())
    }
}

impl Home {
    #[inline]
    fn if_away(&self) -> Option<Arc<dyn Process>> {
        let home = self.0.as_ref()?;
        let is_here = simulated().is_some_and(|current| Arc::ptr_eq(&current, home));
        (!is_here).then(|| home.clone())
    }

    /// Calls a function in the captured environment.
    pub fn call<T>(&self, work: impl FnOnce() -> T) -> T {
        let Some(home) = self.if_away() else {
            return work();
        };
        let mut work = Some(work);
        let mut output = None;
        home.call(&mut || output = work.take().map(|work| work()));
        output.expect("a process calls the function once")
    }

    /// Polls a future in the captured environment. If that process exits first, `exited` supplies
    /// the output.
    #[inline]
    pub fn run<'a, T: Send + 'a>(
        &self,
        future: BoxFuture<'a, T>,
        exited: fn() -> T,
    ) -> BoxFuture<'a, T> {
        let Some(home) = self.if_away() else {
            return future;
        };
        Box::pin(async move {
            let mut output = None;
            home.run(Box::pin(async { output = Some(future.await) }))
                .await;
            output.unwrap_or_else(exited)
        })
    }
}

// A `Home` must not take these traits away from the public types that contain one.
impl UnwindSafe for Home {}
impl RefUnwindSafe for Home {}

impl fmt::Debug for Home {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Home").finish_non_exhaustive()
    }
}
