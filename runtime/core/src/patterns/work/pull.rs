//! Pulling work into an actor, which receives the next item as a message.
//!
//! Like monitor and timer messages, this message has a reserved slot beyond the mailbox's capacity,
//! so it is never refused or shed. A pull belongs to the incarnation that made it. When that
//! incarnation ends, the pull is withdrawn, and an item that is already in the mailbox returns to
//! the queue.

use std::sync::{Arc, Mutex, Weak};

use treewarden_base::sync::MutexExt;

use super::{Handover, Inner, Work, WorkQueue};
use crate::{
    AddressState,
    actor::{
        Actor,
        cell::{Cell, Core, Resource},
        context::Context,
        deadlock::Target,
    },
    base::id::ActorId,
    failure::exit::ExitReason,
    message::{
        envelope::{Envelope, MessageContext, Reservation, ReservationGuard},
        scope,
    },
};

/// An incarnation of an actor. A later actor may get the same address, and an actor of another
/// system the same ID, so it takes both.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct WorkerId {
    address: usize,
    actor: ActorId,
    incarnation: u64,
}

/// A worker's pending request for an item.
pub(super) trait Pull<T: Send + 'static>: Send + Sync {
    /// Delivers the item, or returns it if the worker is known to take no more messages. After any
    /// other failure, the item is dropped, which returns it to the queue.
    ///
    /// `number` is the item's position among all items that were added to the queue.
    fn deliver(self: Arc<Self>, work: Work<T>, number: u64) -> Result<(), Work<T>>;

    /// Returns whether the worker handles no messages for now, because it is about to be recycled.
    fn is_paused(&self) -> bool;
}

/// An item that has reached a handler of a worker.
pub(super) struct Received<T> {
    handover: Weak<Handover<T>>,
    /// The number of messages that the actor had handled, including that of the item.
    handled: u64,
}

impl<T: Send + 'static> Received<T> {
    /// Appends this item to those of its worker, and forgets the ones that were released.
    fn add_to(self, items: &mut Vec<Self>) {
        // Only a full list is searched, so that an item takes amortized constant time.
        if items.len() == items.capacity() {
            items.retain(|item| item.handover.strong_count() > 0);
            items.reserve(items.len());
        }
        items.push(self);
    }

    fn abandon(&self, queue: &Inner<T>) {
        if let Some(handover) = self.handover.upgrade() {
            queue.abandon(&handover);
        }
    }
}

/// Returns whether the incarnation has exited because one of its handlers hung.
fn has_hung(core: &Core) -> bool {
    // Resources can end ahead of the exit, when the last exit is still an earlier one.
    core.state() != AddressState::Running && matches!(core.last_exit(), Some(ExitReason::Hung))
}

impl<T: Send + 'static> WorkQueue<T> {
    /// Requests one item for an actor. The item arrives as the message that `message` creates. Call
    /// this when the worker starts, and again whenever it is free.
    ///
    /// An actor has at most one pending pull, and pulling again before the item has reached its
    /// handler has no effect. The pull ends with the incarnation, and an item that is still in the
    /// mailbox then returns to the queue. If `message` has accessed the item, it returns only when
    /// the actor has restarted or stopped.
    ///
    /// `message` must not block, and must put the item into its message. If it panics, the actor
    /// fails.
    pub fn pull<A: Actor>(
        &self,
        cx: &Context<A>,
        message: impl FnOnce(Work<T>) -> A::Msg + Send + 'static,
    ) {
        let worker = WorkerId {
            address: cx.cell.address(),
            actor: cx.cell.core.id,
            incarnation: cx.incarnation(),
        };
        // A handler that the watchdog has abandoned must have no effect, because another run loop
        // has taken over its address.
        if scope::is_given_up() {
            return;
        }

        let pull = Arc::new(ActorPull {
            owner: Arc::downgrade(&cx.cell),
            queue: Arc::downgrade(&self.inner),
            worker,
            state: Mutex::new(State {
                make: Some(Box::new(message)),
                resource_key: None,
                in_mailbox: None,
                received: None,
            }),
        });

        // A worker has at most one pending request, which ends with its incarnation.
        {
            let mut state = self.inner.state.locked();
            if state.pulling.contains(worker) {
                return;
            }
            state.pulling.add(worker, || ());
            if !cx.cell.core.is_ending() {
                state.drain_cutoff = None;
            }
            let key = cx.cell.core.own(pull.clone());
            pull.state.locked().resource_key = Some(key);
            state.pulls.add(worker, || pull);
            let is_first_pull = !state.workers.contains(worker);
            state.workers.add(worker, || {
                let queue = Arc::downgrade(&self.inner);
                cx.cell.core.own(Arc::new(Membership { queue, worker }));
                Arc::downgrade(&cx.cell) as _
            });
            if is_first_pull {
                cx.cell.core.note_work_queue(&state.status);
                state.awaited = Weak::new();
                state.review_workers();
            }
        }

        // An item may already be queued. `give_out` takes the lock itself, and runs `message`
        // without it.
        self.inner.give_out();
    }
}

/// Keeps an incarnation among the workers of a queue until it ends.
struct Membership<T: Send + 'static> {
    queue: Weak<Inner<T>>,
    worker: WorkerId,
}

impl<T: Send + 'static> Resource for Membership<T> {
    fn end(&self) {
        let Some(queue) = self.queue.upgrade() else {
            return;
        };
        let mut state = queue.state.locked();
        let owner = state.workers.remove(self.worker);
        state.awaited = Weak::new();
        let received = state.received.remove(&self.worker);
        state.review_workers();
        drop(state);

        let owner = owner.as_ref().and_then(Weak::upgrade);
        let core = owner.as_deref().map(Target::core);
        let (Some(core), Some(items)) = (core.filter(|core| has_hung(core)), received) else {
            return;
        };

        // The item of the hung handler does not wait for the tasks, which may be blocked too.
        if let Some(item) = items.last().filter(|item| item.handled == core.handled()) {
            item.abandon(&queue);
        }

        // A task releases its items when it ends. The others are in the actor's state, or in the
        // message of the hung handler.
        let abandon_rest = move || items.iter().for_each(|item| item.abandon(&queue));
        core.tasks().after_last(Box::new(abandon_rest));
    }
}

struct ActorPull<M, T: Send + 'static> {
    owner: Weak<Cell<M>>,
    queue: Weak<Inner<T>>,
    worker: WorkerId,
    state: Mutex<State<M, T>>,
}

struct State<M, T: Send + 'static> {
    /// Makes the message, once.
    make: Option<Make<M, T>>,
    /// The pull's key among the incarnation's resources, until the incarnation ends or the message
    /// leaves the mailbox.
    resource_key: Option<usize>,
    in_mailbox: Option<Arc<Handover<T>>>,
    /// Set if the message leaves the mailbox for a handler.
    received: Option<Received<T>>,
}

type Make<M, T> = Box<dyn FnOnce(Work<T>) -> M + Send>;

impl<M: Send + 'static, T: Send + 'static> Pull<T> for ActorPull<M, T> {
    fn deliver(self: Arc<Self>, work: Work<T>, number: u64) -> Result<(), Work<T>> {
        let mut context = MessageContext::new();
        context.reservation = Some(ReservationGuard(self.clone()));

        let make = self.state.locked().make.take();
        let owner = self.owner.upgrade();
        let is_left = || {
            self.queue
                .upgrade()
                .is_some_and(|queue| queue.is_left_to_drain(number))
        };
        let is_drained = owner
            .as_ref()
            .is_some_and(|owner| owner.core.is_in_final_drain() && is_left());
        let is_open = |owner: &Arc<Cell<M>>| !owner.queue.is_closed() && !owner.core.is_ending();
        let owner = owner.filter(|owner| is_drained || is_open(owner));
        let (Some(owner), Some(make)) = (owner, make) else {
            return Err(work);
        };

        // Without a message, the worker would never pull again, so a panic fails it.
        let handover = work.handover();
        let message = match crate::failure::panics::contain(|| make(work)) {
            Ok(message) => message,
            Err(panic) => {
                owner.fail_by_panic(self.worker.incarnation, "the function of a pull", &panic);
                return Ok(());
            }
        };
        handover.set_in_transit(true);

        // If the incarnation has ended or the mailbox has closed in the meantime, the message is
        // dropped here, and the work goes back.
        let has_ended = {
            let mut state = self.state.locked();
            state.in_mailbox = Some(handover);
            state.resource_key.is_none()
        };
        if !has_ended {
            let envelope = Envelope::with(message, context);
            if is_drained {
                // The drain has closed the mailbox.
                owner.replay(envelope);
            } else {
                drop(owner.queue.force_push(envelope));
            }
        }
        Ok(())
    }

    fn is_paused(&self) -> bool {
        self.owner
            .upgrade()
            .is_some_and(|owner| owner.core.pauses_for_recycling())
    }
}

impl<M: Send + 'static, T: Send + 'static> Reservation for ActorPull<M, T> {
    fn incarnation(&self) -> u64 {
        self.worker.incarnation
    }

    // The item returns to the queue when the incarnation ends.
    fn outlasts_recycling(&self) -> bool {
        false
    }

    // The run loop calls this just before it passes the message to a handler.
    fn is_void(&self, handled: u64) -> bool {
        let mut state = self.state.locked();
        if let Some(handover) = &state.in_mailbox {
            handover.set_in_transit(false);
            state.received = Some(Received {
                handover: Arc::downgrade(handover),
                handled: handled + 1,
            });
        }
        false
    }

    fn release(self: Arc<Self>) {
        let (resource_key, received) = {
            let mut state = self.state.locked();
            state.in_mailbox = None;
            (state.resource_key.take(), state.received.take())
        };
        let Some(key) = resource_key else {
            return;
        };

        if let Some(queue) = self.queue.upgrade() {
            let mut state = queue.state.locked();
            state.pulling.remove(self.worker);
            if let Some(received) = received {
                received.add_to(state.received.entry(self.worker).or_default());
            }
        }
        if let Some(owner) = self.owner.upgrade() {
            drop(owner.core.disown(key, &*self));
        }
    }
}

impl<M: Send + 'static, T: Send + 'static> Resource for ActorPull<M, T> {
    fn end(&self) {
        let (make, in_mailbox) = {
            let mut state = self.state.locked();
            state.resource_key = None;
            (state.make.take(), state.in_mailbox.take())
        };
        drop(make);
        if let Some(queue) = self.queue.upgrade() {
            // Dropped after the lock.
            let withdrawn = {
                let mut state = queue.state.locked();
                state.pulling.remove(self.worker);
                state.pulls.remove(self.worker)
            };
            drop(withdrawn);

            // Only the next incarnation discards the message, and it may never manage to start.
            if let Some(handover) = in_mailbox {
                queue.take_back(&handover);
            }
        }
    }
}
