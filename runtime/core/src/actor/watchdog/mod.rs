//! The watchdog, which reports, cancels or abandons handlers that exceed their budget.
//!
//! An address with a [`HandlerBudget`] has a [`WatchEntry`], in which its run loop records entering
//! and leaving a handler. Each [`System`](crate::System) has one watchdog thread, which starts with
//! the first such address and exits with the last. It checks all entries in real time, so it
//! detects a stuck handler even if all workers of the runtime are blocked. Addresses without a
//! budget pay nothing.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the public configuration and reports |
//! | `entry` | the state that a run loop shares with the watchdog, including generations |
//! | `thread` | the thread and its response to an overrun |
//!
//! # Abandoning a handler
//!
//! Rust cannot interrupt a handler that blocks its thread. With [`OnOverrun::GiveUp`], the watchdog
//! takes the address from it. The entry's generation is incremented, the incarnation counts as
//! ended ([`ExitReason::Hung`](crate::ExitReason::Hung)), and a dedicated thread serves the address
//! from then on, with the same queue.
//!
//! A run loop releases the queue before each poll of a handler, and reclaims it only if its
//! generation is still current. When the stuck handler returns, its state is therefore only
//! dropped. Until then, it holds its state, its thread and any locks. That is why this mode is
//! opt-in, and why a system has at most [`hung_max`](crate::SystemBuilder::hung_max) abandoned
//! handlers at a time.

mod entry;
mod thread;

use std::fmt;
use std::panic::Location;
use std::time::Duration;

pub(crate) use entry::{HandlerControl, Unwatched, Watch, WatchEntry};
pub(crate) use thread::{WatchTarget, Watchdog};

/// How long one handler of an actor may take, in real time, and what happens if it takes longer.
///
/// Detection can be late by half of the limit, or two milliseconds if that is more.
///
#[doc = include_str!("../../../docs/watchdog.md")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HandlerBudget {
    pub(crate) limit: Duration,
    pub(crate) on_overrun: OnOverrun,
}

/// The response to a handler that exceeds its budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnOverrun {
    Report,
    Cancel,
    GiveUp,
}

impl HandlerBudget {
    /// Only reports the handler.
    #[must_use]
    pub fn report(limit: Duration) -> Self {
        Self {
            limit,
            on_overrun: OnOverrun::Report,
        }
    }

    /// Cancels the handler at its await: the incarnation fails with [`HandlerOverran`], and its
    /// supervisor decides about a restart as usual. A handler that blocks its thread is reported,
    /// and cancelled if it reaches an await.
    #[must_use]
    pub fn cancel(limit: Duration) -> Self {
        Self {
            limit,
            on_overrun: OnOverrun::Cancel,
        }
    }

    /// Like [`cancel`](Self::cancel), and abandons a handler that blocks its thread: its
    /// incarnation ends as [`ExitReason::Hung`](crate::ExitReason::Hung), and the next one runs on
    /// its own thread. The old handler keeps its thread and state until it returns.
    ///
    /// What the old handler then does through its [`Context`](crate::Context) and its replies, on
    /// its thread, has no effect: its asker gets
    /// [`CrashedWhileHandling`](crate::AskError::CrashedWhileHandling), at the latest when the
    /// handler answers. Other effects (sends, writes, locks) cannot be undone, so use this only for
    /// handlers that may be interrupted at any point.
    #[must_use]
    pub fn give_up(limit: Duration) -> Self {
        Self {
            limit,
            on_overrun: OnOverrun::GiveUp,
        }
    }
}

/// A handler took longer than its budget.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Overrun {
    /// The label of its message; see [`Actor::label`](crate::Actor::label).
    pub label: &'static str,
    /// How long the handler had been running when the overrun was detected. The true time may be
    /// slightly longer.
    pub elapsed: Duration,
    /// Whether the handler was awaiting or blocking.
    pub whereabouts: OverrunLocation,
    /// The watchdog's response.
    pub measure: Measure,
    /// The line at which the child was specified.
    pub specified_at: &'static Location<'static>,
}

/// Where a handler was when it exceeded its budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OverrunLocation {
    /// At an await.
    Awaiting,
    /// In code that blocks its thread.
    Blocking,
}

/// The watchdog's response to an overrun.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Measure {
    /// The handler was only reported.
    Reported,
    /// The handler is cancelled.
    Cancelled,
    /// The handler was abandoned.
    GivenUp,
    /// The handler was not abandoned, because the limit on abandoned handlers is reached or no
    /// thread is available.
    NotGivenUp,
}

impl fmt::Display for Overrun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whereabouts = match self.whereabouts {
            OverrunLocation::Awaiting => "awaits",
            OverrunLocation::Blocking => "blocks its thread",
        };
        let measure = match self.measure {
            Measure::Reported => "",
            Measure::Cancelled => "; cancelled",
            Measure::GivenUp => "; abandoned",
            Measure::NotGivenUp => "; not abandoned, because too many handlers already are",
        };
        write!(
            f,
            "handles {} for {:?} and {whereabouts}{measure} (specified at {})",
            self.label, self.elapsed, self.specified_at
        )
    }
}

/// The error of an incarnation whose handler was cancelled because it took too long.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HandlerOverran {
    /// The label of its message.
    pub label: &'static str,
    /// How long it was allowed to take.
    pub limit: Duration,
}

impl fmt::Display for HandlerOverran {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the handler of {} took longer than {:?} and was cancelled",
            self.label, self.limit
        )
    }
}

impl std::error::Error for HandlerOverran {}
