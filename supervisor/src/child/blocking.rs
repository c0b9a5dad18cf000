//! Blocking functions as children: each incarnation is a thread.
//!
//! A thread cannot be interrupted, so the function must check for stop and kill commands. If it
//! does not, the supervisor waits for the child's shutdown timeout and then reports the child as
//! hung. During a shutdown, the supervisor can be configured to abandon such a child.
//!
//! The thread enters the context of the tree's runtime, as the threads of
//! `tokio::task::spawn_blocking` do. `Handle::current()` and `tokio::spawn` therefore work on it.

use std::borrow::Cow;
use std::convert::Infallible;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use crossbeam_channel::{Receiver, Sender, TryRecvError, bounded, select_biased};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::host::thread_of;
use treewarden_runtime::plumbing::Contained;
use treewarden_runtime::{ExitReason, Failure, Panic, System};

use super::incarnation::{IncarnationReporter, Turns};
use crate::spec::kind::never_started;
use crate::spec::{ChildContext, ChildKind};

type Function = dyn Fn(&BlockingContext) -> Result<(), Failure> + Send + Sync;

/// Connects a blocking function to its supervisor.
pub struct BlockingContext {
    stop: Receiver<Infallible>,
    reporter: Mutex<IncarnationReporter>,
    child: ChildContext,
    incarnation: u64,
    /// Set when the previous incarnation has exited, before the function is called.
    last_exit: OnceLock<ExitReason>,
}

impl BlockingContext {
    /// Reports that the function has started, so that later siblings may start. Only the first call
    /// counts.
    pub fn ready(&self) {
        self.reporter.locked().started();
    }

    /// Returns whether the function should stop. It must then return within its
    /// [`Shutdown`](crate::Shutdown) timeout.
    #[must_use]
    pub fn is_cancelled(&self) -> bool {
        self.stop.try_recv() == Err(TryRecvError::Disconnected)
    }

    /// Returns a channel that carries no messages, and is disconnected when the function should
    /// stop. Use it in a `crossbeam_channel::select!` with your own channels.
    #[must_use]
    pub fn cancelled(&self) -> &Receiver<Infallible> {
        &self.stop
    }

    /// Reports that the function is ready, and processes the items of the channel until the
    /// function should stop, the channel is disconnected, or an item fails.
    ///
    /// Queued items stay in the channel for the next incarnation. An item that failed or panicked
    /// is lost.
    ///
    /// # Errors
    ///
    /// The first error of `work`.
    pub fn each<T, E>(
        &self,
        items: &Receiver<T>,
        mut work: impl FnMut(T) -> Result<(), E>,
    ) -> Result<(), E> {
        self.ready();
        loop {
            select_biased! {
                recv(self.stop) -> _ => return Ok(()),
                recv(items) -> item => match item {
                    Ok(item) => work(item)?,
                    Err(_) => return Ok(()),
                },
            }
        }
    }

    /// Returns the incarnation number, starting at 1.
    #[must_use]
    pub fn incarnation(&self) -> u64 {
        self.incarnation
    }

    /// Returns the reason why the previous incarnation exited or failed to start.
    #[must_use]
    pub fn last_exit(&self) -> Option<&ExitReason> {
        self.last_exit.get()
    }

    /// The path of the child.
    #[must_use]
    pub fn path(&self) -> &Arc<str> {
        &self.child.path
    }

    /// The system.
    #[must_use]
    pub fn system(&self) -> &System {
        &self.child.system
    }
}

impl fmt::Debug for BlockingContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "BlockingContext({}, incarnation {})",
            self.child.path, self.incarnation
        )
    }
}

pub(super) struct BlockingKind {
    child: ChildContext,
    function: Arc<Function>,
    /// Dropping this sender disconnects the incarnation's channel. That also happens when the whole
    /// supervisor is dropped, so the thread has only a weak reference.
    stop_sender: Option<Arc<Mutex<Option<Sender<Infallible>>>>>,
    killed: Arc<AtomicBool>,
    turns: Turns,
    last_exit: Arc<Mutex<Option<ExitReason>>>,
}

impl BlockingKind {
    pub(super) fn new(child: ChildContext, function: Arc<Function>) -> Self {
        BlockingKind {
            child,
            function,
            stop_sender: None,
            killed: Arc::default(),
            turns: Turns::default(),
            last_exit: Arc::default(),
        }
    }
}

impl ChildKind for BlockingKind {
    fn kind(&self) -> Cow<'static, str> {
        "blocking function".into()
    }

    fn start(&mut self, incarnation: u64) {
        let runtime = match self.child.system.runtime(&self.child.options.dispatcher) {
            Ok(runtime) => runtime,
            Err(error) => {
                let mut reporter =
                    IncarnationReporter::new(self.child.observer.clone(), incarnation);
                return reporter.report(ExitReason::Failed(error.into()));
            }
        };

        // Each incarnation has its own signals, so that an earlier stop does not affect it.
        let (stop_sender, stop) = bounded(0);
        let stop_sender = Arc::new(Mutex::new(Some(stop_sender)));
        let own_sender = Arc::downgrade(&stop_sender);
        self.stop_sender = Some(stop_sender);
        self.killed = Arc::default();
        let context = BlockingContext {
            stop,
            reporter: Mutex::new(IncarnationReporter::new(
                self.child.observer.clone(),
                incarnation,
            )),
            child: self.child.clone(),
            incarnation,
            last_exit: OnceLock::new(),
        };
        let context = Arc::new(context);

        let function = self.function.clone();
        let killed = self.killed.clone();
        let mut turn = self.turns.take_next();
        let last_exit = self.last_exit.clone();

        // The thread gets a clone, because `context` is still needed if it cannot be spawned.
        let on_thread = context.clone();
        let spawned = thread_of(&self.child.path).spawn(move || {
            turn.begin_blocking();
            if let Some(reason) = last_exit.locked().clone() {
                on_thread.last_exit.get_or_init(|| reason);
            }
            let _context = runtime.enter();
            let reason = run(&*function, &on_thread, &killed);

            // The threads that a failed incarnation has left behind must not run during its backoff.
            if let Some(sender) = own_sender.upgrade().filter(|_| !reason.is_orderly()) {
                *sender.locked() = None;
            }

            // After the exit, the supervisor usually has the last reference.
            drop(Contained::new(function, on_thread.child.path.clone()));

            // This precedes the report, which may start the next incarnation that reads it.
            *last_exit.locked() = Some(reason.clone());
            let mut reporter = on_thread.reporter.locked();
            // An orderly exit implies a successful start, even without a call to `ready`.
            if reason.is_orderly() {
                reporter.started();
            }
            reporter.report(reason);
        });

        // The thread has never run, so it cannot report its own failure.
        if let Err(error) = spawned {
            let mut reporter = context.reporter.locked();
            reporter.report(ExitReason::Failed(error.into()));
        }
    }

    fn stop(&mut self) {
        self.stop_sender = None;
    }

    fn release(&mut self) {
        self.child
            .release(&mut self.function, Arc::new(|_| never_started()));
    }

    fn kill(&mut self) {
        self.killed.store(true, Ordering::Release);
        self.stop_sender = None;
    }
}

fn run(function: &Function, context: &BlockingContext, killed: &AtomicBool) -> ExitReason {
    // It may have been killed while it waited for its turn.
    if killed.load(Ordering::Acquire) {
        return ExitReason::Killed;
    }

    let returned = catch_unwind(AssertUnwindSafe(|| function(context)));
    match returned {
        Err(payload) => ExitReason::Panicked(Panic::from_payload(payload)),
        Ok(Err(failure)) => ExitReason::Failed(failure),
        Ok(Ok(())) if killed.load(Ordering::Acquire) => ExitReason::Killed,
        Ok(Ok(())) if context.is_cancelled() => ExitReason::Shutdown,
        Ok(Ok(())) => ExitReason::Normal,
    }
}
