//! The cell: what all references to one address share, and the run loop that serves it.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Cell`]: the mailbox and the [`Core`], as senders use them |
//! | `command` | the control lane: commands as bits of one word |
//! | `lifecycle` | the requests to stop, drain or recycle, as a pure state machine |
//! | `finish`, `recycling` | when an actor has finished its work; the replacement of its instance |
//! | `moving` | passing unhandled messages to another address |
//! | `guarded` | polling user code, with kill checks, panic handling and the actor's scope |
//! | `cold/` | rarely used state: watchers, an observer, resources, a stash |
//! | `followers` | the subscriptions to topics, which follow the life of the address |
//! | `address` | the task of an address, and the memory that an idle actor frees |
//! | `detached` | an address without a task, for a guest |
//! | `run` | the lifecycle of an address: a sequence of incarnations |
//! | `serve`, `handling`, `park` | the message loop; polling one handler; parking |
//! | `poll_budget` | how long one poll of the run loop lasts |
//! | `starter` | creation of actor instances |
//! | `thread` | a run loop on a dedicated thread |
//! | `watched` | addresses that the [watchdog](crate::actor::watchdog) may take from a stuck run loop |
//!
//! Senders modify the queue and read the core. A single task (see `run`) dequeues messages, changes
//! `incarnation` and `handled`, and runs the user's code. `state` is changed by that task and by
//! the supervisor's host handle. The two never act concurrently, because the supervisor acts only
//! between an exit and the next start.
//!
//! # The path of a message
//!
//! 1. A tell adds a header to the message, with its context if it has one. It reserves a slot with
//!    one compare-and-swap on the queue's tail, and writes the message into the slot.
//! 2. If the tail word that it replaced shows a parked consumer, the sender wakes the consumer.
//! 3. The run loop checks for control requests and inspects the envelope in place. It takes the
//!    context if there is one, and records which message is being handled. It then moves the
//!    message from its slot into the handler's future, and polls that future in place.
//! 4. The run loop continues with the next message in the same poll, until the `poll_budget` is
//!    spent.
//! 5. When the queue is empty, the actor parks. If it handled several messages in this poll, it
//!    first yields once to the other tasks of its worker. If many tasks ask the same actor, their
//!    next requests then arrive as a batch.
//!
//! If the mailbox is full, the sender joins a wait list, and the consumer moves its message into
//! the queue when there is capacity. There are no permits, so a cancelled sender cannot leak one,
//! and a later sender cannot overtake.
//!
//! One `catch_unwind` surrounds each poll, not each message. Replies that are dropped unanswered
//! are settled once it is known how the handler ended.
//!
//! | data | accessed by |
//! |---|---|
//! | `commands` | any thread sets bits; the run loop takes them |
//! | state, last exit | the run loop; the supervisor's handle between an exit and the next start |
//! | the cold state | the holder of its lock; its existence is visible without the lock |
//! | the actor and its context | the run loop, inside a guarded poll |
//!
//! # Deliberate omissions
//!
//! There is no work stealing between actors and no "caller runs" mode: the actor's own task handles
//! each message. An ask without a deadline has no timer. Waiting senders are not registered
//! anywhere outside the mailbox.
//!
//! An idle actor consists of a 128-byte task, a cell and its state. The test
//! `any_actor_fits_into_the_smallest_task` enforces this.

pub(crate) mod address;
mod cold;
pub(crate) mod command;
pub(crate) mod detached;
pub(crate) mod finish;
pub(crate) mod followers;
pub(crate) mod guarded;
mod handling;
mod injected;
pub(crate) mod lifecycle;
pub(crate) mod moving;
mod park;
pub(crate) mod poll_budget;
mod recycling;
mod run;
mod serve;
mod serve_guard;
pub(crate) mod starter;
pub(crate) mod stream_gate;
pub(crate) mod thread;
pub(crate) mod watched;

pub(crate) use self::recycling::TaskResults;
use std::{
    any::type_name,
    collections::VecDeque,
    mem::ManuallyDrop,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, AtomicU8, AtomicU16, AtomicU32, AtomicU64, Ordering},
    },
    task::{Poll, Wake, Waker},
};

use cold::ColdState;

pub(crate) use cold::Resource;

use crate::{
    actor::{monitor::Watcher, reference::AddressState},
    base::{criticality::Criticality, dead_letter_reason::DeadLetterReason, id::ActorId},
    failure::{exit::Panic, panics::Owner},
    mailbox::{Joined, Pushed, Queue, Rejected},
    message::{
        dead_letter::DeadLetter,
        envelope::{Envelope, MessageContext},
        error::{AskError, TellError},
        reply::Answer,
        scope::{self, Carrier},
    },
    system::System,
};

/// One address: its mailbox and its metadata.
pub(crate) struct Cell<M> {
    pub(crate) queue: Queue<Envelope<M>>,
    pub(crate) core: Core,
}

/// The part of an address that is independent of the message type.
///
/// This and the queue make up most of an idle actor's memory, so rarely used state is in `cold`.
pub(crate) struct Core {
    pub(crate) id: ActorId,
    /// The full path, if the address has a name.
    name: Option<Arc<str>>,
    pub(crate) system: System,
    /// Twice the number of messages that were taken into a handler, over all incarnations. The
    /// lowest bit is [`HANDLING`].
    handled: AtomicU64,
    cold: Mutex<Option<Box<ColdState>>>,
    commands: AtomicU32,
    /// The key among the system's roots, or [`NO_ROOT`] if the address is in a tree.
    root_key: AtomicU32,
    incarnation: AtomicU32,
    state: AtomicU8,
    /// Whether the address is on the list of actors that may have mailbox memory to free.
    listed: AtomicBool,
    /// Facts that are readable without the lock of `cold`; see [`cold::mark`].
    marks: AtomicU16,
}

const NO_ROOT: u32 = u32::MAX;

/// The value of `Core::state` once a gone address has discarded its messages and freed its names.
const CLOSED: u8 = u8::MAX;

/// Set from the start of a handler until the mailbox is empty. It shares a word with the counter, so
/// that a message costs a single store.
const HANDLING: u64 = 1;

impl Core {
    pub(crate) fn new(id: ActorId, name: Option<Arc<str>>, system: System, commands: u32) -> Self {
        Self {
            id,
            name,
            system,
            handled: AtomicU64::new(0),
            cold: Mutex::new(None),
            commands: AtomicU32::new(commands),
            root_key: AtomicU32::new(NO_ROOT),
            incarnation: AtomicU32::new(0),
            state: AtomicU8::new(AddressState::Restarting as u8),
            listed: AtomicBool::new(false),
            marks: AtomicU16::new(0),
        }
    }

    pub(crate) fn path(&self) -> Arc<str> {
        match &self.name {
            Some(name) => name.clone(),
            None => format!("/{}", self.id).into(),
        }
    }

    #[inline]
    pub(crate) fn is_listed(&self) -> bool {
        self.listed.load(Ordering::Relaxed)
    }

    /// Sets whether the address is on the idle list, and returns the previous value.
    pub(crate) fn set_listed(&self, listed: bool) -> bool {
        self.listed.swap(listed, Ordering::Relaxed)
    }

    /// Sets the root key. Must be called before the address is hosted.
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

    #[inline]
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

    /// Sets the state on behalf of a supervisor. Returns `false` if the address is gone, which is
    /// permanent.
    pub(crate) fn mark(&self, state: AddressState) -> bool {
        let gone = AddressState::Gone as u8;
        let change = |before| (before != gone && before != CLOSED).then_some(state as u8);
        let changed = self
            .state
            .try_update(Ordering::SeqCst, Ordering::SeqCst, change);
        changed.is_ok()
    }

    /// Marks the address as restarting after an incarnation has ended. The supervisor decides later
    /// whether another one follows, and until then callers should not rely on the address.
    pub(crate) fn no_longer_runs(&self) {
        let running = AddressState::Running as u8;
        let restarting = AddressState::Restarting as u8;
        // If the supervisor has stopped the address in the meantime, keep that state.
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
        self.handled.load(Ordering::Relaxed) >> 1
    }

    /// Returns whether a handler is running. It is also true between two queued messages.
    #[inline]
    pub(crate) fn is_handling(&self) -> bool {
        self.handled.load(Ordering::Relaxed) & HANDLING != 0
    }

    /// Counts a message. Only the run loop writes the counter, so no read-modify-write is needed.
    #[inline]
    fn begin_handling(&self) {
        let word = self.handled.load(Ordering::Relaxed);
        self.handled.store((word | HANDLING) + 2, Ordering::Relaxed);
    }

    /// Records that the run loop has no message to handle.
    #[inline]
    fn end_handling(&self) {
        let word = self.handled.load(Ordering::Relaxed);
        self.handled.store(word & !HANDLING, Ordering::Relaxed);
    }

    /// Increments the incarnation number. Only the run loop calls this.
    fn begin_incarnation(&self) {
        let number = self.incarnation.load(Ordering::Relaxed).saturating_add(1);
        self.incarnation.store(number, Ordering::Relaxed);
    }
}

/// A waker that counts a reply whose asker has stopped waiting. It copies the data that it needs
/// instead of referring to the cell, because it may be stored in that cell's mailbox.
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
    /// Returns the cell's memory address, which is unique among live cells.
    #[inline]
    pub(crate) fn address(&self) -> usize {
        std::ptr::from_ref(self).addr()
    }

    /// Returns the error of an ask that weighs more than the mailbox may hold.
    pub(crate) fn too_heavy(&self) -> AskError {
        let bytes_max = u32::try_from(self.queue.weight_bytes_max()).unwrap_or(u32::MAX);
        AskError::TooLarge { bytes_max }
    }

    pub(crate) fn record_dead(&self, reason: DeadLetterReason, context: Option<&MessageContext>) {
        self.core.report_dead_letter(reason);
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
}

impl<M: Send + 'static> Cell<M> {
    /// Drops a message that will not be handled, counts it as a dead letter and fails its ask.
    #[cold]
    pub(crate) fn discard(&self, envelope: Envelope<M>, reason: DeadLetterReason) {
        self.record_dead(reason, envelope.header.get());
        let error = reason.told_to_asker();
        let carrier = Carrier::of(envelope.header.is_request());

        // The drop of a message is the user's code.
        let dropped = catch_unwind(AssertUnwindSafe(|| envelope.give_up(error, carrier)));
        if let Err(payload) = dropped {
            let panic = crate::failure::panics::describe(payload);
            tracing::error!(path = %self.core.path(), %panic, "the drop of a discarded message panicked");
        }
    }

    /// Counts the reply to an abandoned ask as a dead letter, either now or when it arrives.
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

    /// Counts offered messages if their sender is the actor itself.
    #[inline(always)]
    fn note_sender(&self, count: usize) {
        if scope::current() == self.address() {
            self.core.note_sent_to_itself(count);
        }
    }

    /// Queues a message. Messages that the policy displaces or drops become dead letters.
    #[inline(always)]
    pub(crate) fn push(&self, envelope: Envelope<M>) -> Result<(), Rejected<Envelope<M>>> {
        self.note_sender(1);

        // `Queued` needs no drop, but the compiler does not always detect that.
        let pushed = ManuallyDrop::new(self.queue.try_push(envelope));
        match *pushed {
            Ok(Pushed::Queued) => Ok(()),
            _ => self.pushed_otherwise(ManuallyDrop::into_inner(pushed)),
        }
    }

    /// Like [`push`](Self::push), but a shedding or fair mailbox displaces nothing, and does not
    /// count a returned message as refused.
    pub(crate) fn probe(&self, envelope: Envelope<M>) -> Result<(), Rejected<Envelope<M>>> {
        self.pushed_otherwise(self.queue.probe(envelope))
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

    /// Queues messages from the front while there is room, and returns the result of the first that
    /// is not queued. Those behind it remain.
    pub(crate) fn push_all(
        &self,
        envelopes: &mut VecDeque<Envelope<M>>,
    ) -> Result<(), Rejected<Envelope<M>>> {
        self.note_sender(envelopes.len());
        let batch = self.queue.push_all(envelopes);
        self.discard_displaced(batch.displaced);
        if let Some(stop) = batch.stop
            && let Some(envelope) = envelopes.pop_front()
        {
            return self.pushed_otherwise(Err(stop.with(envelope)));
        }
        Ok(())
    }

    /// Queues messages from the front, until one is not queued; those behind it remain.
    pub(crate) fn push_many(
        &self,
        messages: &mut VecDeque<M>,
    ) -> Result<(), Rejected<Envelope<M>>> {
        let offered = messages.len();
        self.queue.push_many(messages);
        self.note_sender(offered - messages.len());

        while let Some(message) = messages.pop_front() {
            self.push(Envelope::bare(message))?;
        }
        Ok(())
    }

    /// Discards displaced messages, with the reason that the mailbox marked on them, if any.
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

    /// Joins the list of senders that wait for capacity.
    pub(crate) fn join_wait(
        self: &Arc<Self>,
        envelope: Envelope<M>,
        waker: &Waker,
    ) -> Result<Joined, Rejected<Envelope<M>>> {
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

    /// Returns the error for a sender whose message was rejected.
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
}

impl<M> Cell<M> {
    /// Opens the mailbox for a new incarnation, unless a drain was requested before its first poll.
    fn open(&self) {
        if !self.core.is_draining() {
            self.queue.reopen();
            if self.core.is_draining() {
                self.queue.close();
            }
        }
    }

    /// Applies a request to drain, and closes the mailbox unless a drain guard keeps it open. The
    /// caller must wake the run loop.
    pub(crate) fn drain(&self, request: lifecycle::Input) {
        if self.core.delay_drain(request) {
            return;
        }
        self.queue.close();
        self.core.apply(request);
        // An incarnation may have begun in between.
        self.queue.close();
    }

    pub(crate) fn watch(&self, watcher: Arc<dyn Watcher>) {
        self.core.add_watcher(watcher);
        // The address may have ended before the watcher was added. The thread that takes the
        // watcher from the list notifies it.
        if self.core.is_closed() {
            self.core.tell_gone();
        }
    }
}

impl<M: 'static> Owner for Weak<Cell<M>> {
    fn blame(&self, panic: Panic) {
        match self.upgrade() {
            Some(cell) => cell.core.path().blame(panic),
            None => "an actor that has ended".blame(panic),
        }
    }
}
