//! What the run loop of one address and the watchdog know of each other.
//!
//! # Rules
//!
//! * All is under one lock, held for a few instructions.
//! * The run loop of the current generation enters before each poll of a handler and leaves after
//!   it. Between the two it does not touch the queue.
//! * Only between the two can the watchdog give it up, by moving the generation on. From then on
//!   the address belongs to the next generation, and a run loop that leaves learns that it has to
//!   end without touching anything.
//! * The watchdog cancels a handler by a flag that is read at the next enter.

use std::panic::Location;
use std::sync::{
    Arc, Mutex,
    atomic::{AtomicBool, Ordering},
};

use treewarden_base::sync::MutexExt;

use super::{HandlerBudget, HandlerOverran, OnOverrun, Watchdog};
use crate::scope;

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
    /// How many handlers and polls there have been, to tell one from the next.
    handlers: u64,
    polls: u64,
    /// The label of the message that is being handled.
    handling: Option<&'static str>,
    in_poll: bool,
    is_cancelled: bool,
}

/// What the watchdog sees of a handler at work.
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

    /// The run loop that serves the address from now on.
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

    /// Cancels the handler at its next poll; false if it has ended.
    pub(super) fn cancel(&self, view: HandlerView) -> bool {
        let mut state = self.state.locked();
        let is_at_work = state.handling.is_some() && state.handlers == view.handler;
        state.is_cancelled |= is_at_work;
        is_at_work
    }

    /// Takes the address from its run loop; false if the poll has ended.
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

/// What the run loop of a watched address holds.
pub(crate) struct Watched {
    entry: Arc<WatchEntry>,
    generation: u32,
    /// Of the message whose handler is next, or is at work.
    label: &'static str,
}

/// Whether a run loop may go on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HandlerControl {
    Continue,
    /// This handler is to be cancelled.
    Cancel,
    /// The address belongs to another.
    GivenUp,
}

/// What a run loop says about its handlers, and learns. [`Unwatched`] says nothing, at no cost.
pub(crate) trait Watch: Send {
    /// Whether it says anything.
    const IS_WATCHED: bool = true;

    /// Whether it is to let go of the queue while a handler is polled.
    fn lets_go(&self) -> bool;
    /// Before a handler.
    fn begin(&mut self, label: Option<&'static str>);
    /// Before each poll of a handler.
    fn enter(&self) -> HandlerControl;
    /// After each poll of a handler.
    fn leave(&self, has_ended: bool) -> HandlerControl;
    /// The error of a handler that was cancelled.
    fn overran(&self) -> HandlerOverran;
    /// Whether the address still belongs to this run loop, after a poll that was left by a panic.
    fn remains(&self) -> bool;
    /// This run loop was given up, and is about to end.
    fn returned(&self);
    /// The address has ended.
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
        unreachable!("nothing is cancelled that is not watched")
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
