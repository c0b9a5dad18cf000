//! An address whose handlers the watchdog monitors. Creates its first run loop, and a replacement
//! for each abandoned one.

use std::{
    future::Future,
    sync::{Arc, Mutex, mpsc},
};

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;

use super::{Cell, TaskResults, address::host, starter::Factory, thread};
use crate::{
    actor::{
        Actor,
        context::Init,
        host::Life,
        watchdog::{Overrun, WatchEntry, WatchTarget},
    },
    failure::exit::ExitReason,
    message::suspect::Suspect,
};

/// The run loops own this value, so the factory's captures are dropped where the address ends and
/// not on the watchdog's thread.
pub(crate) struct WatchedAddress<A: Actor, F> {
    cell: Arc<Cell<A::Msg>>,
    factory: Mutex<F>,
    /// It is `None` without a budget, which occurs only in a build with debug assertions.
    entry: Option<Arc<WatchEntry>>,
    runtime: Handle,
}

impl<A, F, Fut> WatchedAddress<A, F>
where
    A: Actor,
    F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
    Fut: Future<Output = Result<Option<A>, A::Error>> + Send + 'static,
{
    pub(crate) fn new(
        cell: Arc<Cell<A::Msg>>,
        factory: F,
        entry: Option<Arc<WatchEntry>>,
        runtime: Handle,
    ) -> Arc<Self> {
        Arc::new(Self {
            cell,
            factory: Mutex::new(factory),
            entry,
            runtime,
        })
    }

    /// Returns a run loop for the current generation.
    pub(crate) fn host(self: &Arc<Self>) -> impl Future<Output = ()> + Send + use<A, F, Fut> {
        let address = self.clone();
        let factory = Factory::new(move |init| (address.factory.locked())(init));
        let watch = self.entry.as_ref().map(WatchEntry::take);
        host::<A, _, _>(self.cell.clone(), None, factory, watch)
    }
}

impl<A, F, Fut> WatchTarget for WatchedAddress<A, F>
where
    A: Actor,
    F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
    Fut: Future<Output = Result<Option<A>, A::Error>> + Send + 'static,
{
    fn path(&self) -> Arc<str> {
        self.cell.core.path()
    }

    fn report(&self, overrun: Overrun) {
        let core = &self.cell.core;
        let incarnation = core.incarnation();
        self.cell.core.report(Life::Overran {
            incarnation,
            overrun,
        });
    }

    fn wake(&self) {
        self.cell.queue.signal().wake();
    }

    /// Abandons the run loop that blocks its thread, and serves the address on a new thread. `take`
    /// transfers the address from the old run loop. Returns `false` if nothing changed.
    fn rescue(self: Arc<Self>, overrun: &Overrun, take: &dyn Fn() -> bool) -> bool {
        // Spawn the thread first. An address that was taken without a thread to serve it would be
        // lost.
        let (send, receive) = mpsc::sync_channel::<thread::Serve>(1);
        let wait = Box::new(move || {
            if let Ok(serve) = receive.recv() {
                serve();
            }
        });
        let spawned = thread::start(&self.path(), wait);
        // `take` fails if the blocked poll has ended in the meantime. Dropping `send` then ends the
        // new thread.
        if spawned.is_err() || !take() {
            return false;
        }

        // The stuck run loop cannot record its own exit any more.
        let core = &self.cell.core;
        let incarnation = core.incarnation();
        core.no_longer_runs();

        // The cleanup counts as a task. A work queue gives up the items that remain after the last
        // task, and must first get back those in the stash.
        let cleanup = core.tasks().enter();
        core.set_last_exit(incarnation, ExitReason::Hung);
        core.forget_tasks();
        self.cell.settle_stash(TaskResults::Discard);
        drop(cleanup);
        core.note_exit();

        let runtime = self.runtime.clone();
        let cell = self.cell.clone();
        let host = self.host();
        // The thread is waiting to receive, so this cannot fail.
        let _ = send.send(thread::serve(runtime, cell, host));

        // The new run loop exists by now, so the supervisor can restart the actor at once.
        self.report(overrun.clone());
        core.report(Life::Exited {
            incarnation,
            reason: ExitReason::Hung,
            suspect: Some(Suspect {
                sequence: core.handled(),
                label: overrun.label,
                // The message's context is still owned by the stuck run loop.
                context: None,
            }),
        });
        true
    }
}
