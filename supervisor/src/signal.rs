//! The signals with which people and service managers end a program (feature `signal`). Nothing is installed before it is asked for.

use std::io;

use crate::program;

/// The signal that was received.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Signal {
    /// Ctrl-C at a terminal (`SIGINT`).
    Interrupt,
    /// What service managers send (`SIGTERM`; on other systems than Unix it never comes).
    Terminate,
}

/// Resolves at the next `SIGTERM` or Ctrl-C. From the first call on, and for the rest of the life
/// of the process, these signals no longer terminate it, so the caller must exit. A second signal
/// has no effect unless the program waits for it, as here:
///
/// ```no_run
/// # async fn run(tree: treewarden_supervisor::Tree) -> std::io::Result<()> {
/// use treewarden_supervisor::terminated;
///
/// let signal = terminated().await?;
/// println!("{signal:?}: shutting down; once more, and everything is killed");
/// tokio::select! {
///     report = tree.shutdown() => println!("{report}"),
///     Ok(_) = terminated() => {
///         tree.kill();
///         println!("ended: {}", tree.wait().await);
///     }
/// }
/// # Ok(())
/// # }
/// ```
///
/// A kill takes effect at the next await; code that blocks its thread is waited for even so, unless
/// the program ends with `std::process::exit`.
///
/// From the first signal on, the children of all trees count as ending with the program: one that
/// exits normally on its own (an OS process also by `SIGTERM`) is not restarted, even if it is
/// permanent. So a server among the children may wait for the same signal, and a service manager
/// may send it to all processes of a service. One that crashes is restarted as usual, because
/// children that are still draining may need it.
///
/// If this process was started with the signals ignored or blocked, that is undone.
///
/// # Errors
///
/// If the operating system does not let the signals be handled.
///
/// # Panics
///
/// Outside a tokio runtime with I/O.
pub async fn terminated() -> io::Result<Signal> {
    #[cfg(unix)]
    {
        let mut signals = heard::listen()?;
        Ok(signals.next().await)
    }
    #[cfg(not(unix))]
    {
        use std::sync::atomic::{AtomicBool, Ordering};
        static CAME: AtomicBool = AtomicBool::new(false);
        program::ends_when(|| CAME.load(Ordering::Acquire));
        tokio::signal::ctrl_c().await?;
        CAME.store(true, Ordering::Release);
        Ok(Signal::Interrupt)
    }
}

#[cfg(unix)]
mod heard {
    use std::sync::{Mutex, OnceLock};

    use futures_util::FutureExt;
    use nix::sys::signal::{self as os, SigSet};
    use tokio::signal::unix::{self, SignalKind};
    use tokio::task::coop::unconstrained;
    use treewarden_base::sync::MutexExt;

    use super::{Signal, io, program};

    /// All signals from now on.
    pub(super) struct Signals {
        interrupt: unix::Signal,
        terminate: unix::Signal,
    }

    impl Signals {
        fn new() -> io::Result<Self> {
            Ok(Signals {
                interrupt: unix::signal(SignalKind::interrupt())?,
                terminate: unix::signal(SignalKind::terminate())?,
            })
        }

        pub(super) async fn next(&mut self) -> Signal {
            tokio::select! {
                _ = self.interrupt.recv() => Signal::Interrupt,
                _ = self.terminate.recv() => Signal::Terminate,
            }
        }
    }

    /// Listens from the first call on. Tokio tells all listeners of a signal before it wakes the first, so whoever asks because somebody has
    /// reacted to a signal finds it here.
    static FIRST: OnceLock<Mutex<First>> = OnceLock::new();

    enum First {
        Awaited(Signals),
        HasCome,
    }

    pub(super) fn listen() -> io::Result<Signals> {
        // One thread that does not block them is enough.
        SigSet::from_iter([os::SIGINT, os::SIGTERM]).thread_unblock()?;
        if FIRST.get().is_none() {
            // Another caller may be as fast.
            let _ = FIRST.set(Mutex::new(First::Awaited(Signals::new()?)));
            program::ends_when(has_come);
        }
        Signals::new()
    }

    fn has_come() -> bool {
        let Some(first) = FIRST.get() else {
            return false;
        };
        let mut first = first.locked();
        if let First::Awaited(signals) = &mut *first
            && unconstrained(signals.next()).now_or_never().is_some()
        {
            *first = First::HasCome;
        }
        matches!(*first, First::HasCome)
    }
}
