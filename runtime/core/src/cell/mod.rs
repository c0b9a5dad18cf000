//! The cell: what all references to one address share, and the run loop that serves it.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Cell`]: the mailbox and the [`Core`], as senders see them |
//! | `order` | the control lane: orders as bits of one word |
//! | `guarded` | polling user code: kill, panic, scope |
//! | `cold` | what most addresses never have: watchers, an observer, resources, a stash |
//! | `address` | its task, and what an idle actor gives back |
//! | `detached` | an address without a task, for a guest |
//! | `run` | the life of an address: incarnations, one after the other |
//! | `serve`, `handling`, `park` | the loop over messages; one handler; sleep |
//! | `poll_budget` | how long one poll of it goes on |
//! | `starter` | who makes the instances |
//! | `thread` | a run loop on a thread of its own |
//! | `watched` | the same for addresses that the [watchdog](crate::watchdog) may take from a run loop that is stuck |
//!
//! Rules. Senders touch the queue and read the core. The one task that `run` describes takes messages out, changes
//! `incarnation` and `handled`, and is the only one that runs the user's code. `state` is changed by that task and by the
//! host handle of the supervisor, which never act at the same time: the supervisor acts between an exit and the next
//! start.
//!
//! # The path of a message
//!
//! 1. A tell puts a header before the message, with its context if it has one, reserves a slot with one compare-and-swap on the tail of the queue, and
//!    writes the message into it.
//! 2. If the consumer is parked, the sender wakes it. It knows that from the tail that it has just moved.
//! 3. The run loop looks for orders and at the envelope in place, takes the context if there is one, notes which message is being handled, moves the
//!    message from its slot into the handler's future, and polls that future in place.
//! 4. It goes on with the next message within the same poll, for as long as the `poll_budget` lasts.
//! 5. When the queue is empty the actor goes to sleep. If it had several messages in this poll, it first lets the other tasks of its worker have their
//!    turn once: if many tasks ask the same actor, their next requests then come together.
//!
//! If the mailbox is full, the sender joins a line, and the consumer moves its message into the queue when there is room. Only the message is handed
//! over: a sender that gives up leaves no permit behind, and a late one cannot overtake.
//!
//! One `catch_unwind` surrounds each poll, not each message. Replies that are dropped unanswered are settled once it is known how the handler ended.
//!
//! | what | who touches it |
//! |---|---|
//! | orders | anybody sets bits; the run loop takes them |
//! | state, last exit | the run loop; the supervisor's handle between an exit and the next start |
//! | the cold state | whoever holds its lock; whether there is any is visible without it |
//! | the actor and its context | the run loop, inside a guarded poll |
//!
//! # What there is not
//!
//! No work stealing between actors, and no "caller runs": a message is handled by the task of its actor. No timer for an ask without a deadline. No
//! registration of senders that wait.
//!
//! An idle actor is a task of 128 bytes, a cell and its state; `any_actor_fits_into_the_smallest_task` holds it there.

pub(crate) mod address;
mod cold;
pub(crate) mod detached;
pub(crate) mod guarded;
mod handling;
mod injected;
pub(crate) mod order;
mod park;
pub(crate) mod poll_budget;
mod run;
mod serve;
mod serve_guard;
pub(crate) mod starter;
pub(crate) mod thread;
pub(crate) mod watched;

use std::{
    any::type_name,
    collections::VecDeque,
    mem::ManuallyDrop,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU8, AtomicU32, AtomicU64, Ordering},
    },
    task::{Poll, Wake, Waker},
};

use cold::ColdState;

pub(crate) use cold::Resource;

use crate::{
    dead_letter::{DeadLetter, DeadLetterReason},
    envelope::{Criticality, Envelope, MessageContext},
    id::ActorId,
    mailbox::{Joined, Pushed, Queue, Rejected},
    monitor::Watcher,
    reference::AddressState,
    reply::Answer,
    scope,
    system::System,
    tell::TellError,
};

/// One address: its mailbox and what is known of it.
pub(crate) struct Cell<M> {
    pub(crate) queue: Queue<Envelope<M>>,
    pub(crate) core: Core,
}

/// What is known of an address, whatever its messages.
///
/// An idle actor weighs little more than this and its queue, so what most addresses never have lies in `cold`.
pub(crate) struct Core {
    pub(crate) id: ActorId,
    /// The whole path, if it has one of its own.
    name: Option<Arc<str>>,
    pub(crate) system: System,
    /// How many messages were taken into a handler, over all incarnations.
    handled: AtomicU64,
    cold: Mutex<Option<Box<ColdState>>>,
    orders: AtomicU32,
    /// Its place among the roots of the system; [`NO_ROOT`]: it is in a tree.
    root_key: AtomicU32,
    incarnation: AtomicU32,
    state: AtomicU8,
    /// Whether the registry has a name for it.
    registered: AtomicBool,
    /// Whether it is on the list of those who may have memory to give back.
    listed: AtomicBool,
    /// What of `cold` is known without its lock; see [`cold::mark`].
    marks: AtomicU8,
}

const NO_ROOT: u32 = u32::MAX;

impl Core {
    pub(crate) fn new(id: ActorId, name: Option<Arc<str>>, system: System, orders: u32) -> Self {
        Self {
            id,
            name,
            system,
            handled: AtomicU64::new(0),
            cold: Mutex::new(None),
            orders: AtomicU32::new(orders),
            root_key: AtomicU32::new(NO_ROOT),
            incarnation: AtomicU32::new(0),
            state: AtomicU8::new(AddressState::Restarting as u8),
            registered: AtomicBool::new(false),
            listed: AtomicBool::new(false),
            marks: AtomicU8::new(0),
        }
    }

    pub(crate) fn path(&self) -> Arc<str> {
        match &self.name {
            Some(name) => name.clone(),
            None => format!("/{}", self.id).into(),
        }
    }

    pub(crate) fn set_registered(&self) {
        self.registered.store(true, Ordering::SeqCst);
    }

    pub(crate) fn is_registered(&self) -> bool {
        self.registered.load(Ordering::SeqCst)
    }

    #[inline]
    pub(crate) fn is_listed(&self) -> bool {
        self.listed.load(Ordering::Relaxed)
    }

    pub(crate) fn set_listed(&self, listed: bool) {
        self.listed.store(listed, Ordering::Relaxed);
    }

    /// Before the address is hosted.
    pub(crate) fn set_root_key(&self, key: usize) {
        let key = u32::try_from(key).expect("a system has fewer than 2^32 roots");
        self.root_key.store(key, Ordering::Relaxed);
    }

    pub(crate) fn root_key(&self) -> Option<usize> {
        match self.root_key.load(Ordering::Relaxed) {
            NO_ROOT => None,
            key => Some(key as usize),
        }
    }

    pub(crate) fn state(&self) -> AddressState {
        match self.state.load(Ordering::SeqCst) {
            state if state == AddressState::Running as u8 => AddressState::Running,
            state if state == AddressState::Restarting as u8 => AddressState::Restarting,
            state if state == AddressState::Stopped as u8 => AddressState::Stopped,
            _ => AddressState::Gone,
        }
    }

    pub(crate) fn set_state(&self, state: AddressState) {
        self.state.store(state as u8, Ordering::SeqCst);
    }

    /// What a supervisor says of the address. False: it is gone, and stays so.
    pub(crate) fn mark(&self, state: AddressState) -> bool {
        let gone = AddressState::Gone as u8;
        let change = |before| (before != gone).then_some(state as u8);
        let changed = self
            .state
            .fetch_update(Ordering::SeqCst, Ordering::SeqCst, change);
        changed.is_ok()
    }

    /// An incarnation has ended; whether another one follows is for the supervisor to say. Until it does, nobody should count on this
    /// address.
    pub(crate) fn no_longer_runs(&self) {
        let (running, restarting) = (AddressState::Running as u8, AddressState::Restarting as u8);
        // If the supervisor has stopped the address meanwhile, that stays.
        let _ =
            self.state
                .compare_exchange(running, restarting, Ordering::SeqCst, Ordering::SeqCst);
    }

    #[inline]
    pub(crate) fn incarnation(&self) -> u64 {
        self.incarnation.load(Ordering::Relaxed).into()
    }

    #[inline]
    pub(crate) fn handled(&self) -> u64 {
        self.handled.load(Ordering::Relaxed)
    }

    /// By the run loop alone: one writer, so no read-modify-write is needed.
    #[inline]
    fn begin_handling(&self) {
        self.handled.store(self.handled() + 1, Ordering::Relaxed);
    }

    /// By the run loop alone.
    fn begin_incarnation(&self) {
        let number = self.incarnation.load(Ordering::Relaxed).saturating_add(1);
        self.incarnation.store(number, Ordering::Relaxed);
    }
}

/// Counts a reply to an asker that has gone away, when it is called. It knows of the cell what it needs, and not the cell
/// itself, in whose mailbox it may lie.
struct UnseenReply {
    system: System,
    path: Arc<str>,
    message_type: &'static str,
}

impl Wake for UnseenReply {
    fn wake(self: Arc<Self>) {
        let reason = DeadLetterReason::ReplyDiscarded;
        self.system
            .dead_letters()
            .record(reason, Criticality::default(), || DeadLetter {
                path: self.path.clone(),
                message_type: self.message_type,
                reason,
                context: None,
            });
    }
}

impl<M> Cell<M> {
    /// A number that no other living cell has.
    #[inline]
    pub(crate) fn address(&self) -> usize {
        std::ptr::from_ref(self).addr()
    }

    pub(crate) fn record_dead(&self, reason: DeadLetterReason, context: Option<&MessageContext>) {
        let criticality = context.map_or_else(Default::default, MessageContext::criticality);
        self.core
            .system
            .dead_letters()
            .record(reason, criticality, || DeadLetter {
                path: self.core.path(),
                message_type: type_name::<M>(),
                reason,
                context: context.cloned(),
            });
    }

    /// Drops a message that nobody will handle: counts it, and tells its asker.
    #[cold]
    pub(crate) fn discard(&self, envelope: Envelope<M>, reason: DeadLetterReason) {
        self.record_dead(reason, envelope.header.get());
        let error = reason.told_to_asker();
        // The drop of a message is the user's code.
        let dropped = catch_unwind(AssertUnwindSafe(|| {
            scope::discarding(error, || drop(envelope));
        }));
        if let Err(payload) = dropped {
            let panic = crate::panics::describe(payload);
            tracing::error!(path = %self.core.path(), %panic, "the drop of a discarded message panicked");
        }
    }

    /// Counts the answer that nobody waits for any more: now if it is there, else when it comes.
    pub(crate) fn discard_reply<T>(&self, answer: Answer<T>) {
        let note = UnseenReply {
            system: self.core.system.clone(),
            path: self.core.path(),
            message_type: type_name::<M>(),
        };
        if let Poll::Ready(Some(Ok(_))) = answer.give_up(Arc::new(note).into()) {
            self.record_dead(DeadLetterReason::ReplyDiscarded, None);
        }
    }

    /// Queues a message; what the policy displaces or drops becomes a dead letter.
    #[inline(always)]
    pub(crate) fn push(&self, envelope: Envelope<M>) -> Result<(), Rejected<Envelope<M>>> {
        // What was queued leaves nothing to drop, but the compiler does not always see that.
        let pushed = ManuallyDrop::new(self.queue.try_push(envelope));
        match *pushed {
            Ok(Pushed::Queued) => Ok(()),
            _ => self.pushed_otherwise(ManuallyDrop::into_inner(pushed)),
        }
    }

    #[cold]
    #[inline(never)]
    fn pushed_otherwise(
        &self,
        pushed: Result<Pushed<Envelope<M>>, Rejected<Envelope<M>>>,
    ) -> Result<(), Rejected<Envelope<M>>> {
        match pushed {
            Ok(Pushed::Queued) => Ok(()),
            Ok(Pushed::Displaced(oldest)) => {
                self.discard_displaced(oldest);
                Ok(())
            }
            Err(Rejected::Dropped(envelope)) => {
                self.discard(envelope, DeadLetterReason::DroppedNewest);
                Ok(())
            }
            Err(rejected) => Err(rejected),
        }
    }

    /// Queues messages from the front while there is room; those that remain were not queued.
    pub(crate) fn push_all(&self, envelopes: &mut VecDeque<Envelope<M>>) {
        self.discard_displaced(self.queue.push_all(envelopes).displaced);
    }

    /// Queues messages from the front, until one is not queued; those behind it remain.
    pub(crate) fn push_many(
        &self,
        messages: &mut VecDeque<M>,
    ) -> Result<(), Rejected<Envelope<M>>> {
        self.queue.push_many(messages);
        while let Some(message) = messages.pop_front() {
            self.push(Envelope::bare(message))?;
        }
        Ok(())
    }

    /// Discards what made room for others, for the reason that its mailbox wrote on it, if it did.
    fn discard_displaced(&self, displaced: Vec<Envelope<M>>) {
        for envelope in displaced {
            let discard_reason = envelope
                .header
                .get()
                .and_then(|context| context.discard_reason);
            self.discard(
                envelope,
                discard_reason.unwrap_or(DeadLetterReason::DroppedOldest),
            );
        }
    }

    /// Gets in line for room.
    pub(crate) fn join_wait(
        self: &Arc<Self>,
        envelope: Envelope<M>,
        waker: &Waker,
    ) -> Result<Joined, Rejected<Envelope<M>>>
    where
        M: Send + 'static,
    {
        match self.queue.join_wait(envelope, waker) {
            Ok(Joined::Waiting(key)) if key.is_unwatched() => {
                self.core.system.deadlock_detector().watch(self);
                Ok(Joined::Waiting(key))
            }
            Err(Rejected::Dropped(envelope)) => {
                self.discard(envelope, DeadLetterReason::DroppedNewest);
                Ok(Joined::Queued)
            }
            joined => joined,
        }
    }

    /// What to tell a sender whose message was not accepted.
    #[cold]
    pub(crate) fn tell_error(&self, rejected: Rejected<Envelope<M>>) -> TellError<M> {
        match rejected {
            Rejected::Full(envelope)
            | Rejected::Refused(envelope)
            | Rejected::Dropped(envelope) => TellError::Full(envelope.message),
            Rejected::TooHeavy(envelope) => TellError::TooHeavy(envelope.message),
            Rejected::Closed(envelope) => match self.core.state() {
                AddressState::Gone => TellError::Gone(envelope.message),
                AddressState::Running | AddressState::Restarting | AddressState::Stopped => {
                    TellError::Stopped(envelope.message)
                }
            },
        }
    }

    /// An incarnation begins: takes messages, unless it was told to drain before its first turn.
    fn open(&self) {
        let drains = || self.core.orders() & order::DRAIN != 0;
        if !drains() {
            self.queue.reopen();
            if drains() {
                self.queue.close();
            }
        }
    }

    /// Refuses messages from now on, and has those that are queued handled before the end that is ordered.
    pub(crate) fn drain(&self, orders: u32) {
        self.queue.close();
        self.core.give_order(orders | order::DRAIN);
        // An incarnation may have begun in between.
        self.queue.close();
    }

    pub(crate) fn watch(&self, watcher: Arc<dyn Watcher>) {
        self.core.add_watcher(watcher);
        // The address may have ended before the watcher was there to be told. Whoever takes it from the list tells it.
        if self.core.state() == AddressState::Gone {
            self.core.tell_gone();
        }
    }
}
