//! Lets commands finish before any entity type stops, because their handlers may call other types.
//!
//! A single process refuses new calls unless a handler is running, and waits for all accepted
//! commands. A node of a cluster keeps serving, waits for the handlers that are running, and then
//! hands its queues to other nodes.
//!
//! If the stop still makes a handler's call fail, the handler is cancelled. It would otherwise
//! store the consequences of an error that only the stop has caused.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_runtime::{AskError, Failure};
use treewarden_supervisor::{Child, Shutdown, TaskContext};

use super::Supervision;
use crate::node::Shared;
use crate::protocol::Refusal;

/// How long a single process waits for its accepted commands.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a node waits for its running handlers before it hands over its ranges.
const NODE_TIMEOUT: Duration = Duration::from_secs(3);
/// The drain ends if no handler has run for this long, because the commands wait for the store.
const STALLED_AFTER: Duration = Duration::from_secs(1);
const POLL_EVERY: Duration = Duration::from_millis(10);

#[derive(Clone, Copy)]
enum Phase {
    Serving,
    /// The node still accepts all calls.
    Leaving,
    /// Calls are accepted only while a handler is running.
    Draining,
    /// No handler starts.
    Closed,
}

thread_local! {
    /// While a handler is polled: whether the stop has made one of its calls fail.
    static IS_INTERRUPTED: Cell<Option<bool>> = const { Cell::new(None) };
}

/// Polls a handler, and returns whether the stop has interrupted it. `poll` must not panic.
pub(super) fn in_handler<T>(poll: impl FnOnce() -> T) -> (T, bool) {
    IS_INTERRUPTED.set(Some(false));
    (poll(), IS_INTERRUPTED.take() == Some(true))
}

pub(crate) fn is_in_handler() -> bool {
    IS_INTERRUPTED.get().is_some()
}

pub(super) fn refusal() -> Refusal {
    Refusal::overload("the entity's node is stopping".into())
}

/// The current [`Phase`].
#[derive(Default)]
pub(crate) struct Stopping(AtomicU8);

impl Stopping {
    fn enter(&self, phase: Phase) {
        self.0.store(phase as u8, Ordering::SeqCst);
    }

    fn has_reached(&self, phase: Phase) -> bool {
        self.0.load(Ordering::SeqCst) >= phase as u8
    }

    pub(crate) fn has_begun(&self) -> bool {
        self.has_reached(Phase::Leaving)
    }

    pub(super) fn is_closed(&self) -> bool {
        self.has_reached(Phase::Closed)
    }

    pub(super) fn is_draining(&self) -> bool {
        self.has_reached(Phase::Draining)
    }

    /// Interrupts the current handler, if there is one and the stop may have caused this error.
    pub(crate) fn note_error(&self, error: AskError) {
        use AskError::{Dead, Disconnected, NoReply};
        if self.has_reached(Phase::Leaving) && matches!(error, Dead | Disconnected | NoReply) {
            IS_INTERRUPTED.set(IS_INTERRUPTED.get().map(|_| true));
        }
    }
}

pub(super) fn child(shared: Arc<Shared>) -> Child {
    let child = Child::task("$drain", move |cx: TaskContext| {
        let shared = shared.clone();
        async move {
            let supervision = shared.get::<Supervision>();
            supervision.stopping.enter(Phase::Serving);
            cx.ready();
            cx.cancelled().await;
            if shared.profile.drains_commands {
                drain(supervision).await;
            } else {
                leave(supervision).await;
            }
            Ok::<(), Failure>(())
        }
    });
    child.shutdown(Shutdown::Timeout(DRAIN_TIMEOUT + Duration::from_secs(1)))
}

async fn leave(supervision: &Supervision) {
    supervision.stopping.enter(Phase::Leaving);
    let begun = Instant::now();
    for entity_type in supervision.types.values() {
        while begun.elapsed() < NODE_TIMEOUT
            && !entity_type.handlers.running_for(begun.elapsed()).is_empty()
        {
            sleep(POLL_EVERY).await;
        }
    }
}

async fn has_work(supervision: &Supervision) -> bool {
    for entity_type in supervision.types.values() {
        if entity_type.requests.has_work().await {
            return true;
        }
    }
    supervision.has_handlers()
}

async fn drain(supervision: &Supervision) {
    supervision.stopping.enter(Phase::Draining);
    let draining = async {
        let mut ran_at = Instant::now();
        while ran_at.elapsed() < STALLED_AFTER && has_work(supervision).await {
            sleep(POLL_EVERY).await;
            if supervision.has_handlers() {
                ran_at = Instant::now();
            }
        }
    };
    if timeout(DRAIN_TIMEOUT, draining).await.is_err() {
        supervision.stopping.enter(Phase::Closed);
        for entity_type in supervision.types.values() {
            entity_type.handlers.cancel_all();
        }
    }
}
