//! Termination signals from terminals and service managers (feature `signal`). No handler is
//! installed until the program asks for one.

use std::io;

use crate::program;

/// The signal that was received.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg(feature = "signal")]
pub enum Signal {
    /// Ctrl-C at a terminal (`SIGINT`).
    Interrupt,
    /// A service manager's request to stop (`SIGTERM`). It occurs only on Unix.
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
/// A kill takes effect at the next await. Code that blocks its thread is still waited for, unless
/// the program exits with `std::process::exit`.
///
/// After the first signal, no tree restarts a child that exits normally on its own, even a
/// permanent one. This includes an OS process that exits from `SIGTERM`. A child such as a server
/// may therefore wait for the same signal, and a service manager may send it to all processes of a
/// service. A child that crashes is restarted as usual, because draining children may need it.
///
/// This also works if the process was started with these signals ignored or blocked.
///
/// # Errors
///
/// Fails if the signal handlers cannot be installed.
///
/// # Panics
///
/// Outside a tokio runtime with I/O.
#[cfg(feature = "signal")]
pub async fn terminated() -> io::Result<Signal> {
    #[cfg(unix)]
    {
        let signal = heard::listen()?.next().await;
        heard::record();
        Ok(signal)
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

    /// Receives the termination signals that arrive after its creation.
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

    /// A listener that exists from the first call on. Tokio notifies all listeners of a signal
    /// before it wakes any. So if another listener has reacted to a signal, this one has it too.
    static FIRST: OnceLock<Mutex<First>> = OnceLock::new();

    enum First {
        Awaited(Signals),
        HasCome,
    }

    pub(super) fn listen() -> io::Result<Signals> {
        // It is enough that one thread does not block the signals.
        SigSet::from_iter([os::SIGINT, os::SIGTERM]).thread_unblock()?;
        if FIRST.get().is_none() {
            // A concurrent caller may have set it first.
            let _ = FIRST.set(Mutex::new(First::Awaited(Signals::new()?)));
            program::ends_when(has_come);
        }
        Signals::new()
    }

    /// Records a signal before its listener can exit. Tokio wakes the listeners one by one, so the
    /// supervisor could otherwise see that exit first, and restart the child.
    pub(super) fn record() {
        if let Some(first) = FIRST.get() {
            *first.locked() = First::HasCome;
        }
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
