//! What a thread knows of the actor that it is polling: whose turn it is, which context its asks inherit, and which replies
//! were dropped unanswered.
//!
//! Rules. The run loop enters a scope at the beginning of each poll and leaves it at the end; it settles all unanswered
//! replies before it leaves. A reply that is dropped inside a scope is not settled at once, because whether its handler will
//! return `Ok`, fail or panic is not known yet; it is kept until then. A reply that is dropped while messages are being
//! discarded is settled at once with the error that its asker gets for that. Actors are never polled inside each other's polls.
//!
//! Who runs inside a scope and does not know which actor it is may [`defer`] a function to the end of the poll, which is called
//! with the actor. That is rare, so one flag says whether there is either.

use std::{
    cell::{Cell, RefCell},
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};
use treewarden_base::local::LocalExt;

use crate::{ask::AskError, cell::Core, coop, envelope::MessageContext, watchdog::WatchEntry};

thread_local! {
    /// The address of the cell being polled, 0 outside.
    static CURRENT: Cell<usize> = const { Cell::new(0) };
    /// What to tell the askers of messages that are dropped just now.
    static DISCARDED_WITH: Cell<Option<AskError>> = const { Cell::new(None) };
    /// Whether there are unanswered replies, or deferred functions.
    static IS_UNSETTLED: Cell<bool> = const { Cell::new(false) };
    static UNANSWERED: RefCell<Vec<UnansweredReply>> = const { RefCell::new(Vec::new()) };
    static DEFERRED: RefCell<Vec<Deferred>> = const { RefCell::new(Vec::new()) };
    /// Whether an end of a handler just now was no return of it, so that the replies it drops were not forgotten.
    static INTERRUPTED: Cell<bool> = const { Cell::new(false) };
    static IS_FENCED: Cell<bool> = const { Cell::new(false) };
    static FENCE: RefCell<Option<Fence>> = const { RefCell::new(None) };
    static INHERITS: Cell<bool> = const { Cell::new(false) };
    static INHERITED: RefCell<Option<Arc<MessageContext>>> = const { RefCell::new(None) };
}

/// The entry of the actor being polled at its watchdog, and the generation of its run loop.
type Fence = (Arc<WatchEntry>, u32);

/// Tells an asker why there is no answer.
type UnansweredReply = Box<dyn FnOnce(AskError) + Send>;

/// Is called with the actor at the end of its poll.
type Deferred = Box<dyn FnOnce(&Core)>;

/// While it lives, this thread polls the actor whose cell has the address `current`.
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

/// While it lives, this thread polls a guest of the actor that it polls anyway.
pub(crate) fn enter_guest(guest: usize, context: Option<&Arc<MessageContext>>) -> Entered {
    match context {
        Some(context) => inherit(context),
        None if INHERITS.load() => inherit_nothing(),
        None => {}
    }
    Entered {
        outer: CURRENT.swap(guest),
    }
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

/// Asks made on this thread inherit `context` from now on: before a handler whose message has one is polled.
#[cold]
pub(crate) fn inherit(context: &Arc<MessageContext>) {
    // A monitor's message has a context for its slot's sake alone.
    if context.reservation.is_none() {
        INHERITS.store(true);
        INHERITED.set(Some(context.clone()));
    }
}

/// Asks inherit nothing any more: when the handler has been polled. The end of the scope does this as well, so that a panic in
/// the handler leaves nothing behind.
#[cold]
pub(crate) fn inherit_nothing() {
    INHERITS.store(false);
    INHERITED.set(None);
}

/// Asks inherit `context` from now on. Returns what they inherited before.
#[cold]
pub(crate) fn replace_inherited(
    context: Option<Arc<MessageContext>>,
) -> Option<Arc<MessageContext>> {
    INHERITS.store(context.is_some());
    INHERITED.replace(context)
}

/// Whether asks inherit anything here.
#[inline]
pub(crate) fn inherits() -> bool {
    INHERITS.load()
}

/// What an ask inherits here.
pub(crate) fn inherited() -> Option<Arc<MessageContext>> {
    match inherits() {
        false => None,
        true => INHERITED.with_borrow(Clone::clone),
    }
}

/// For handlers that may be given up, while they are polled.
pub(crate) fn set_fence(fence: Option<Fence>) {
    IS_FENCED.store(fence.is_some());
    FENCE.set(fence);
}

/// Whether the handler that runs on this thread may be given up.
#[inline]
pub(crate) fn is_fenced() -> bool {
    IS_FENCED.load()
}

/// Whether the handler that runs on this thread was given up: the address belongs to another.
#[inline]
pub(crate) fn is_given_up() -> bool {
    is_fenced()
        && FENCE.with_borrow(|fence| {
            fence
                .as_ref()
                .is_some_and(|(entry, generation)| entry.generation() != *generation)
        })
}

/// The handler was cancelled or given up: what it drops until [`end_interruption`] was never answered because of that.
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
    // While a thread's locals are torn down there is none either.
    CURRENT.try_with(Cell::get).unwrap_or(0) != 0
}

/// Has `call` called at the end of the poll, with the actor that is being polled. False: no actor is.
#[cold]
pub(crate) fn defer(call: impl FnOnce(&Core) + 'static) -> bool {
    let is_inside = is_inside();
    if is_inside {
        IS_UNSETTLED.store(true);
        DEFERRED.with_borrow_mut(|deferred| deferred.push(Box::new(call)));
    }
    is_inside
}

/// Calls what was deferred, with the actor whose poll ends here.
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

/// Tells the askers of all replies that were dropped in this scope, and of those that are dropped because of that: an ask may
/// have been passed on.
#[cold]
pub(crate) fn settle_unanswered(error: AskError) {
    while IS_UNSETTLED.swap(false) {
        for reply in UNANSWERED.take() {
            // It may call a function of the user's. The run loop is not to end with that.
            if catch_unwind(AssertUnwindSafe(|| reply(error))).is_err() {
                tracing::error!("the function of a reply panicked");
            }
        }
    }
    // For the end of the poll.
    IS_UNSETTLED.store(DEFERRED.with_borrow(|deferred| !deferred.is_empty()));
}

/// Runs `discard`, and tells `error` to the askers of what it drops.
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

/// Where a reply goes that is dropped unanswered.
pub(crate) fn abandon(reply: UnansweredReply) {
    // While a thread's locals are torn down there is no scope either.
    let error = DISCARDED_WITH.try_with(Cell::get).ok().flatten();
    match error {
        Some(error) => reply(error),
        None if is_inside() => {
            IS_UNSETTLED.store(true);
            UNANSWERED.with_borrow_mut(|unanswered| unanswered.push(reply));
        }
        None => reply(AskError::NoReply),
    }
}
