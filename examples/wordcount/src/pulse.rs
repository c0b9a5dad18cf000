//! [`Pulse`] detects a stalled job.

use std::time::Duration;

use tokio::time::Instant;

/// How long the nodes may take to find each other.
pub(super) const START_TIME_MAX: Duration = Duration::from_secs(30);

/// Maximum time without a counted chunk or a piece of the result.
pub(super) const STALL_TIME_MAX: Duration = Duration::from_secs(60);

/// The current stage of an unfinished job, and the time of its last progress.
///
/// Submitting a large result can take longer than the stall timeout. Each piece of the result
/// therefore counts as progress, like each counted chunk.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pulse {
    stage: Stage,
    last: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Gathering,
    Counting,
    HandingOver,
}

impl Pulse {
    /// Creates the state for nodes that are starting now.
    pub(super) fn new() -> Self {
        Self::at(Stage::Gathering)
    }

    fn at(stage: Stage) -> Self {
        let last = Instant::now();
        Self { stage, last }
    }

    /// Records that a coordinator has started, or that more input was counted.
    pub(super) fn counts(&mut self) {
        *self = Self::at(Stage::Counting);
    }

    /// Records that part of the result has arrived.
    pub(super) fn hands_over(&mut self) {
        *self = Self::at(Stage::HandingOver);
    }

    /// Whether a coordinator has begun.
    pub(super) fn has_begun(&self) -> bool {
        self.stage != Stage::Gathering
    }

    /// Returns the message for a timeout, the time of the last progress, and the timeout.
    pub(super) fn waits_for(&self) -> (&'static str, Instant, Duration) {
        let (what, max) = match self.stage {
            Stage::Gathering => ("the nodes did not find each other", START_TIME_MAX),
            Stage::Counting => ("no chunk was counted", STALL_TIME_MAX),
            Stage::HandingOver => ("nothing more of the result came", STALL_TIME_MAX),
        };
        (what, self.last, max)
    }
}
