//! The state that the run loop of one address shares with the watchdog.
//!
//! # Rules
//!
//! * One lock protects the state, and is held for only a few instructions.
//! * The run loop of the current generation calls `enter` before each poll of a handler and `leave`
//!   after it. It does not access the queue between the two calls.
//! * The watchdog can abandon the run loop only between those calls, by incrementing the
//!   generation. The address then belongs to the next generation, and `leave` tells the old run
//!   loop to exit without accessing it.
//! * The watchdog cancels a handler by setting a flag that the next `enter` reads.

use std::panic::Location;
use std::sync::{
    Arc, Mutex,
    atomic::{AtomicBool, Ordering},
};

use treewarden_base::sync::MutexExt;

use super::{HandlerBudget, HandlerOverran, OnOverrun, Watchdog};
use crate::{base::lifo, message::scope};

/// See the [module](self).
pub(crate) struct WatchEntry {
    watchdog: Arc<Watchdog>,
    pub(super) budget: HandlerBudget,
    pub(super) specified_at: &'static Location<'static>,
    state: Mutex<HandlerState>,
    /// The address has ended.
    retired: AtomicBool,
}

#[derive(Default)]
struct HandlerState {
    generation: u32,
    /// Counters of handlers and polls, which distinguish consecutive ones.
    handlers: u64,
    polls: u64,
    /// The label of the message that is being handled.
    handling: Option<&'static str>,
    in_poll: bool,
    is_cancelled: bool,
}

/// A snapshot of a running handler.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct HandlerView {
    pub(super) handler: u64,
    pub(super) poll: u64,
    pub(super) in_poll: bool,
    pub(super) label: &'static str,
}

impl WatchEntry {
    pub(crate) fn new(
        watchdog: Arc<Watchdog>,
        budget: HandlerBudget,
        specified_at: &'static Location<'static>,
    ) -> Self {
        Self {
            watchdog,
            budget,
            specified_at,
            state: Mutex::default(),
            retired: AtomicBool::new(false),
        }
    }

    /// Returns the watch for the run loop of the current generation.
    pub(crate) fn take(self: &Arc<Self>) -> Watched {
        Watched {
            generation: self.generation(),
            label: "",
            entry: self.clone(),
        }
    }

    pub(crate) fn generation(&self) -> u32 {
        self.state.locked().generation
    }

    pub(super) fn is_retired(&self) -> bool {
        self.retired.load(Ordering::Acquire)
    }

    pub(super) fn look(&self) -> Option<HandlerView> {
        let state = self.state.locked();
        state.handling.map(|label| HandlerView {
            handler: state.handlers,
            poll: state.polls,
            in_poll: state.in_poll,
            label,
        })
    }

    /// Cancels the handler at its next poll. Returns `false` if it has already ended.
    pub(super) fn cancel(&self, view: HandlerView) -> bool {
        let mut state = self.state.locked();
        let is_at_work = state.handling.is_some() && state.handlers == view.handler;
        state.is_cancelled |= is_at_work;
        is_at_work
    }

    /// Takes the address from its run loop. Returns `false` if the poll has already ended.
    pub(super) fn give_up(&self, view: HandlerView) -> bool {
        let mut state = self.state.locked();
        let is_stuck = state.in_poll && state.polls == view.poll;
        if is_stuck {
            state.generation += 1;
            state.handling = None;
            state.in_poll = false;
            state.is_cancelled = false;
        }
        is_stuck
    }
}

/// The run loop's side of a watched address.
pub(crate) struct Watched {
    entry: Arc<WatchEntry>,
    generation: u32,
    /// The label of the current or next message.
    label: &'static str,
}

/// Whether a run loop may continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HandlerControl {
    Continue,
    /// This handler is to be cancelled.
    Cancel,
    /// The watchdog has given the address to another run loop.
    GivenUp,
}

/// The run loop's interface to the watchdog. [`Unwatched`] implements it at no cost by doing
/// nothing.
pub(crate) trait Watch: Send {
    /// Whether this implementation reports to a watchdog.
    const IS_WATCHED: bool = true;

    /// Returns whether the run loop must release the queue while it polls a handler.
    fn lets_go(&self) -> bool;
    /// Before a handler.
    fn begin(&mut self, label: Option<&'static str>);
    /// Before each poll of a handler.
    fn enter(&self) -> HandlerControl;
    /// After each poll of a handler.
    fn leave(&self, has_ended: bool) -> HandlerControl;
    /// The error of a handler that was cancelled.
    fn overran(&self) -> HandlerOverran;
    /// Returns whether the address still belongs to this run loop, after a poll that panicked.
    fn remains(&self) -> bool;
    /// Reports that this abandoned run loop is about to exit.
    fn returned(&self);
    /// Reports that the address has ended.
    fn retire(&self);
}

/// For addresses without a budget.
pub(crate) struct Unwatched;

impl Watch for Unwatched {
    const IS_WATCHED: bool = false;

    #[inline]
    fn lets_go(&self) -> bool {
        false
    }

    #[inline]
    fn begin(&mut self, _: Option<&'static str>) {}

    #[inline]
    fn enter(&self) -> HandlerControl {
        HandlerControl::Continue
    }

    #[inline]
    fn leave(&self, _: bool) -> HandlerControl {
        HandlerControl::Continue
    }

    fn overran(&self) -> HandlerOverran {
        unreachable!("only a watched handler is cancelled")
    }

    #[inline]
    fn remains(&self) -> bool {
        true
    }

    fn returned(&self) {}

    fn retire(&self) {}
}

impl Watch for Watched {
    fn lets_go(&self) -> bool {
        self.entry.budget.on_overrun == OnOverrun::GiveUp
    }

    fn begin(&mut self, label: Option<&'static str>) {
        self.label = label.unwrap_or_default();
    }

    fn enter(&self) -> HandlerControl {
        let mut state = self.entry.state.locked();
        if state.handling.is_none() {
            state.handling = Some(self.label);
            state.handlers += 1;
        }
        if std::mem::take(&mut state.is_cancelled) {
            state.handling = None;
            return HandlerControl::Cancel;
        }
        state.polls += 1;
        state.in_poll = true;
        drop(state);
        if self.lets_go() {
            scope::set_fence(Some((self.entry.clone(), self.generation)));
            // This run loop may have woken its supervisor or a waiting sender in the same poll.
            lifo::share_woken_task();
        }
        HandlerControl::Continue
    }

    fn leave(&self, has_ended: bool) -> HandlerControl {
        if self.lets_go() {
            scope::set_fence(None);
        }
        let mut state = self.entry.state.locked();
        if state.generation != self.generation {
            return HandlerControl::GivenUp;
        }
        state.in_poll = false;
        if has_ended {
            state.handling = None;
            state.is_cancelled = false;
        }
        HandlerControl::Continue
    }

    fn remains(&self) -> bool {
        self.leave(true) == HandlerControl::Continue
    }

    fn returned(&self) {
        self.entry.watchdog.returned();
    }

    fn overran(&self) -> HandlerOverran {
        HandlerOverran {
            label: self.label,
            limit: self.entry.budget.limit,
        }
    }

    fn retire(&self) {
        self.entry.retired.store(true, Ordering::Release);
    }
}

/// For a run loop that serves addresses both with and without a budget.
impl Watch for Option<Watched> {
    #[inline]
    fn lets_go(&self) -> bool {
        self.as_ref().is_some_and(Watched::lets_go)
    }

    #[inline]
    fn begin(&mut self, label: Option<&'static str>) {
        if let Some(watched) = self {
            watched.begin(label);
        }
    }

    #[inline]
    fn enter(&self) -> HandlerControl {
        self.as_ref()
            .map_or(HandlerControl::Continue, Watched::enter)
    }

    #[inline]
    fn leave(&self, has_ended: bool) -> HandlerControl {
        self.as_ref()
            .map_or(HandlerControl::Continue, |watched| watched.leave(has_ended))
    }

    fn overran(&self) -> HandlerOverran {
        self.as_ref()
            .map_or_else(|| Unwatched.overran(), Watched::overran)
    }

    fn remains(&self) -> bool {
        self.as_ref().is_none_or(Watched::remains)
    }

    fn returned(&self) {
        if let Some(watched) = self {
            watched.returned();
        }
    }

    fn retire(&self) {
        if let Some(watched) = self {
            watched.retire();
        }
    }
}
