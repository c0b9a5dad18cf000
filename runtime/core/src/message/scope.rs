//! Thread-local state about the actor that is being polled: its identity, the context that its asks
//! inherit, and the replies that were dropped unanswered.
//!
//! The run loop enters a scope at the start of each poll, and settles all unanswered replies before
//! it leaves the scope at the end. A reply that is dropped inside a scope is kept until it is known
//! whether the handler returns `Ok`, fails or panics. A reply that is dropped while messages are
//! being discarded is settled immediately, with the error for that discard. Polls of actors are
//! never nested.
//!
//! Code that runs in a scope without knowing its actor can [`defer`] a function, which is called
//! with the actor at the end of the poll. This is rare, so a single flag covers both deferred
//! functions and unanswered replies.

use std::{
    cell::{Cell, RefCell},
    ops::RangeInclusive,
    sync::Arc,
};
use tracing::span::EnteredSpan;
use treewarden_base::local::LocalExt;

use crate::base::lifo;
use crate::{
    actor::{cell::Core, deadlock::RestartGroup, watchdog::WatchEntry},
    failure::panics::contain,
    message::{coop, envelope::MessageContext, error::AskError},
};

thread_local! {
    /// The address of the cell being polled, 0 outside.
    static CURRENT: Cell<usize> = const { Cell::new(0) };
    /// The error for the asks of messages that are currently being discarded.
    static DISCARDED_WITH: Cell<Option<AskError>> = const { Cell::new(None) };
    /// The replies of asks in the message that is being discarded, if one is.
    static DISCARDED_ASKS: RefCell<Option<Vec<UnansweredReply>>> = const { RefCell::new(None) };
    /// Whether the replies that are being failed are in another message than their request.
    static IS_OUTSIDE_REQUEST: Cell<bool> = const { Cell::new(false) };
    /// Whether there are unanswered replies, or deferred functions.
    static IS_UNSETTLED: Cell<bool> = const { Cell::new(false) };
    static UNANSWERED: RefCell<Vec<UnansweredReply>> = const { RefCell::new(Vec::new()) };
    static DEFERRED: RefCell<Vec<Deferred>> = const { RefCell::new(Vec::new()) };
    /// Whether the handler was interrupted instead of returning, so its dropped replies count as a
    /// crash and not as forgotten.
    static INTERRUPTED: Cell<bool> = const { Cell::new(false) };
    static PROBE: Cell<Probe> = const { Cell::new(Probe::No) };
    /// The group of the child that is being polled, if its supervisor stops it for a restart.
    static RESTART_GROUP: Cell<Option<RestartGroup>> = const { Cell::new(None) };
    /// The address of the cell whose guest is being polled.
    static HOST: Cell<usize> = const { Cell::new(0) };
    /// The task of an actor that is being polled.
    static TASK: Cell<Option<Waiter>> = const { Cell::new(None) };
    static FENCE: RefCell<Option<Fence>> = const { RefCell::new(None) };
    static INHERITS: Cell<bool> = const { Cell::new(false) };
    static INHERITED: RefCell<Option<Arc<MessageContext>>> = const { RefCell::new(None) };
    /// The sender's span, while the handler of its message is being polled.
    static SENDER_SPAN: RefCell<Option<EnteredSpan>> = const { RefCell::new(None) };
}

/// The watchdog entry of the actor being polled, and the generation of its run loop.
type Fence = (Arc<WatchEntry>, u32);

/// Fails an ask with the given error.
type UnansweredReply = Box<dyn FnOnce(AskError) + Send>;

/// A function that is called with the actor at the end of its poll.
type Deferred = Box<dyn FnOnce(&Core)>;

/// Code of an actor that can wait. The actor is identified by the address of its cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Waiter {
    /// A handler or a hook.
    Actor(usize),
    Task {
        actor: usize,
        number: u64,
    },
}

impl Waiter {
    pub(crate) fn actor(self) -> usize {
        match self {
            Self::Actor(actor) | Self::Task { actor, .. } => actor,
        }
    }

    /// Returns the range that contains only the handler of an actor.
    pub(crate) fn handler_of(actor: usize) -> RangeInclusive<Self> {
        Self::Actor(actor)..=Self::Actor(actor)
    }

    /// Returns the range of an actor's tasks from the number `first` on.
    pub(crate) fn tasks_of(actor: usize, first: u64) -> RangeInclusive<Self> {
        let task = |number| Self::Task { actor, number };
        task(first)..=task(u64::MAX)
    }
}

/// What the pending waits of a poll do for the [deadlock detector](crate::actor::deadlock).
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Probe {
    No,
    /// They register themselves.
    Register,
    /// They register themselves, and probe the actors that they wait for.
    Chase,
}

/// A guard that marks this thread as polling the actor whose cell has the address `current`.
pub(crate) struct Entered {
    outer: usize,
}

#[inline]
pub(crate) fn enter(current: usize) -> Entered {
    coop::reset_budget();
    Entered {
        outer: CURRENT.swap(current),
    }
}

/// Marks this thread as polling a guest of the current actor, until the guard is dropped.
pub(crate) fn enter_guest(guest: usize, context: Option<&Arc<MessageContext>>) -> Entered {
    match context {
        Some(context) => inherit(context),
        None if INHERITS.load() => inherit_nothing(),
        None => {}
    }
    let outer = CURRENT.swap(guest);
    if outer & 1 == 0 {
        HOST.store(outer);
    }
    Entered { outer }
}

/// Changes the identity of the guest that is being polled, until its scope ends.
pub(crate) fn rename_guest(address: usize) {
    if CURRENT.load() & 1 == 1 {
        CURRENT.store(address);
    }
}

impl Drop for Entered {
    #[inline]
    fn drop(&mut self) {
        CURRENT.store(self.outer);
        if INHERITS.load() {
            inherit_nothing();
        }
    }
}

/// Makes asks on this thread inherit `context`. Called before polling a handler whose message has a
/// context.
#[cold]
pub(crate) fn inherit(context: &Arc<MessageContext>) {
    // A monitor message has a context only to hold its reserved slot.
    if context.reservation.is_none() {
        replace_inherited(Some(context.clone()));
        if let Some(span) = context.span() {
            SENDER_SPAN.set(Some(span.clone().entered()));
        }
    }
}

/// Clears the inherited context after a handler was polled. Leaving the scope also clears it, so a
/// panicking handler cannot leak its context.
#[cold]
pub(crate) fn inherit_nothing() {
    replace_inherited(None);
    drop(SENDER_SPAN.take());
}

/// Replaces the context that asks inherit, and returns the previous one.
#[inline]
pub(crate) fn replace_inherited(
    context: Option<Arc<MessageContext>>,
) -> Option<Arc<MessageContext>> {
    // The resilience policies cannot read a context, so they get a copy of its deadline.
    let deadline = context.as_ref().and_then(|context| context.deadline());
    treewarden_base::deadline::set(deadline.map(Into::into));

    INHERITS.store(context.is_some());
    INHERITED.replace(context)
}

/// Returns whether asks on this thread inherit a context.
#[inline]
pub(crate) fn inherits() -> bool {
    INHERITS.load()
}

/// Returns the context that asks on this thread inherit.
pub(crate) fn inherited() -> Option<Arc<MessageContext>> {
    if inherits() {
        INHERITED.with_borrow(Clone::clone)
    } else {
        None
    }
}

/// Applies `probe` to the pending waits of the actor's current poll.
#[cold]
pub(crate) fn begin_probe(probe: Probe) {
    PROBE.store(probe);
    defer(|_| PROBE.store(Probe::No));
}

/// Makes the waits of the actor's current poll count as those of a member of `group`.
#[cold]
pub(crate) fn begin_restart_group(group: RestartGroup) {
    RESTART_GROUP.store(Some(group));
    defer(|_| RESTART_GROUP.store(None));
}

pub(crate) fn replace_restart_group(group: Option<RestartGroup>) -> Option<RestartGroup> {
    RESTART_GROUP.swap(group)
}

#[inline]
pub(crate) fn restart_group() -> Option<RestartGroup> {
    RESTART_GROUP.load()
}

/// Calls `run`, whose waits count as those of `task`.
pub(crate) fn in_task<R>(task: Waiter, probe: Probe, run: impl FnOnce() -> R) -> R {
    struct Restore(Option<Waiter>, Probe);
    impl Drop for Restore {
        fn drop(&mut self) {
            TASK.store(self.0);
            PROBE.store(self.1);
        }
    }
    let _restore = Restore(TASK.swap(Some(task)), PROBE.swap(probe));
    run()
}

/// Calls `run`, and applies `probe` to its pending waits.
pub(crate) fn with_probe<R>(probe: Probe, run: impl FnOnce() -> R) -> R {
    struct Restore(Probe);
    impl Drop for Restore {
        fn drop(&mut self) {
            PROBE.store(self.0);
        }
    }
    let _restore = Restore(PROBE.swap(probe));
    run()
}

pub(crate) fn probe() -> Probe {
    PROBE.load()
}

/// Returns whether the code on this thread is being probed. A guest is not, because its host keeps
/// running while the guest waits for a reply.
#[inline]
pub(crate) fn is_probed() -> bool {
    PROBE.load() != Probe::No && !is_guest()
}

#[inline]
pub(crate) fn is_guest() -> bool {
    current() & 1 == 1
}

#[inline]
pub(crate) fn is_in_task() -> bool {
    TASK.load().is_some()
}

/// Returns the handler or task that is being polled. A guest counts as its host, whose mailbox
/// fills if its guests wait.
pub(crate) fn waiter() -> Option<Waiter> {
    let actor = match current() {
        guest if guest & 1 == 1 => HOST.load(),
        actor => actor,
    };
    if actor == 0 {
        TASK.load()
    } else {
        Some(Waiter::Actor(actor))
    }
}

/// Sets the fence while a handler that the watchdog may abandon is being polled.
pub(crate) fn set_fence(fence: Option<Fence>) {
    lifo::set_may_block(fence.is_some());
    FENCE.set(fence);
}

/// Returns whether the watchdog may abandon the handler on this thread.
#[inline]
pub(crate) fn is_fenced() -> bool {
    lifo::may_block()
}

/// Returns whether the handler on this thread was abandoned, so another run loop has its address.
#[inline]
pub(crate) fn is_given_up() -> bool {
    is_fenced()
        && FENCE.with_borrow(|fence| {
            fence
                .as_ref()
                .is_some_and(|(entry, generation)| entry.generation() != *generation)
        })
}

/// Marks the handler as cancelled or abandoned. Replies that it drops until [`end_interruption`]
/// are attributed to the interruption.
#[cold]
pub(crate) fn begin_interruption() {
    INTERRUPTED.set(true);
}

#[cold]
pub(crate) fn end_interruption() {
    INTERRUPTED.set(false);
}

pub(crate) fn is_interrupted() -> bool {
    INTERRUPTED.get()
}

/// The address of the cell being polled on this thread, 0 if none is.
#[inline]
pub(crate) fn current() -> usize {
    CURRENT.load()
}

/// Whether an actor is being polled on this thread.
pub(crate) fn is_inside() -> bool {
    // No actor is polled while a thread's locals are being destroyed.
    CURRENT.try_with(Cell::get).unwrap_or(0) != 0
}

/// Calls `call` with the current actor at the end of the poll. Returns `false` if no actor is being
/// polled.
#[cold]
pub(crate) fn defer(call: impl FnOnce(&Core) + 'static) -> bool {
    let is_inside = is_inside();
    if is_inside {
        IS_UNSETTLED.store(true);
        DEFERRED.with_borrow_mut(|deferred| deferred.push(Box::new(call)));
    }
    is_inside
}

/// Calls the deferred functions with the actor whose poll is ending.
#[cold]
pub(crate) fn run_deferred(core: &Core) {
    for call in DEFERRED.take() {
        call(core);
    }
    IS_UNSETTLED.store(UNANSWERED.with_borrow(|unanswered| !unanswered.is_empty()));
}

#[inline]
pub(crate) fn is_unsettled() -> bool {
    IS_UNSETTLED.load()
}

/// Fails the asks of all replies that were dropped in this scope. This includes replies that are
/// dropped as a result, because an ask may have been forwarded.
#[cold]
pub(crate) fn settle_unanswered(error: AskError) {
    while IS_UNSETTLED.swap(false) {
        for reply in UNANSWERED.take() {
            fail(reply, error);
        }
    }
    // Keep the flag set if deferred functions must still run at the end of the poll.
    IS_UNSETTLED.store(DEFERRED.with_borrow(|deferred| !deferred.is_empty()));
}

/// Runs `discard`, and fails the asks of any replies that it drops with `error`.
pub(crate) fn discarding<R>(error: AskError, discard: impl FnOnce() -> R) -> R {
    struct Restore(Option<AskError>);
    impl Drop for Restore {
        fn drop(&mut self) {
            DISCARDED_WITH.set(self.0);
        }
    }
    let _restore = Restore(DISCARDED_WITH.replace(Some(error)));
    discard()
}

/// The kind of message in which a reply is discarded.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Carrier {
    /// The message that an ask has sent, before any handler has had it.
    Request,
    /// A tell, a timer's message or a stashed one. A reply gets there only through a handler.
    Other,
}

impl Carrier {
    pub(crate) fn of(is_request: bool) -> Self {
        if is_request {
            Self::Request
        } else {
            Self::Other
        }
    }

    /// Runs `fail`, which fails the replies of a message of this kind.
    pub(crate) fn failing<R>(self, fail: impl FnOnce() -> R) -> R {
        struct Restore(bool);
        impl Drop for Restore {
            fn drop(&mut self) {
                IS_OUTSIDE_REQUEST.store(self.0);
            }
        }
        let _restore = Restore(IS_OUTSIDE_REQUEST.swap(self == Self::Other));
        fail()
    }
}

pub(crate) fn is_outside_its_request() -> bool {
    IS_OUTSIDE_REQUEST.load()
}

/// Like [`discarding`], for the drop of one message. An ask gets an error that is safe to retry only
/// if the message is its own request.
///
/// Nothing can mark the replies inside a message when its handler starts, so this infers which of
/// them were forwarded. If a request has several, they cannot be told apart, and all count as such.
pub(crate) fn discarding_message(error: AskError, carrier: Carrier, discard: impl FnOnce()) {
    /// Fails the asks, also if the destructor of the message panics.
    struct Collecting {
        outer: Option<Vec<UnansweredReply>>,
        error: AskError,
        carrier: Carrier,
    }

    impl Drop for Collecting {
        fn drop(&mut self) {
            let asks = DISCARDED_ASKS
                .replace(self.outer.take())
                .unwrap_or_default();
            let error = match (self.carrier, asks.len()) {
                (Carrier::Request, 1) => self.error,
                _ => self.error.after_forwarding(),
            };
            asks.into_iter().for_each(|reply| fail(reply, error));
        }
    }

    // While a thread's locals are being destroyed, the list may be gone.
    let Ok(outer) = DISCARDED_ASKS.try_with(|asks| asks.replace(Some(Vec::new()))) else {
        return discarding(error.after_forwarding(), discard);
    };
    let _collecting = Collecting {
        outer,
        error,
        carrier,
    };
    carrier.failing(|| discarding(error, discard));
}

/// Fails an ask. This may call a user function, whose panic must not end the run loop.
fn fail(reply: UnansweredReply, error: AskError) {
    if contain(|| reply(error)).is_err() {
        tracing::error!("the function of a reply panicked");
    }
}

/// Handles a reply that was dropped unanswered. `is_of_ask` is `false` for a mere callback.
pub(crate) fn abandon(reply: UnansweredReply, is_of_ask: bool) {
    // There is no scope while a thread's locals are being destroyed.
    let error = DISCARDED_WITH.try_with(Cell::get).ok().flatten();
    let is_collecting = || DISCARDED_ASKS.try_with(|asks| asks.borrow().is_some()) == Ok(true);
    match error {
        Some(_) if is_of_ask && is_collecting() => {
            DISCARDED_ASKS.with_borrow_mut(|asks| asks.get_or_insert_default().push(reply));
        }
        Some(error) => reply(error),
        None if is_inside() => {
            IS_UNSETTLED.store(true);
            UNANSWERED.with_borrow_mut(|unanswered| unanswered.push(reply));
        }
        None => reply(AskError::NoReply),
    }
}
