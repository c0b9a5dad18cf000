//! [`Standstill`] tracks a coordinator that is paused just before it submits its result, until a
//! successor takes over. This happens at most once per job.

use std::time::Duration;

use tokio::time::Instant;

/// Timeout for a successor to take over, and then for the stale result to arrive.
const TIME_MAX: Duration = Duration::from_secs(60);

/// The stage of the injected pause.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum Standstill {
    /// No coordinator has been paused yet.
    #[default]
    Ahead,
    /// This node is paused.
    Stands(usize, Instant),
    /// The node has resumed, and does not yet know that it was superseded.
    Late(usize, Instant),
    /// The node's stale result has arrived, or the node has exited.
    Over(usize),
}

impl Standstill {
    /// Returns whether to pause a coordinator that is about to submit its result. Only a
    /// coordinator without a successor is paused.
    pub(super) fn halts(&mut self, node: usize, is_latest: bool) -> bool {
        let halts = is_latest && matches!(self, Self::Ahead);
        if halts {
            *self = Self::Stands(node, Instant::now());
        }
        halts
    }

    /// Records that a successor has taken over. Returns the node to resume.
    pub(super) fn relieved(&mut self) -> Option<usize> {
        let Self::Stands(node, _) = *self else {
            return None;
        };
        *self = Self::Late(node, Instant::now());
        Some(node)
    }

    /// Records that this node's result was rejected, or that the node has exited.
    pub(super) fn end(&mut self, node: usize) {
        if let Self::Stands(stands, _) | Self::Late(stands, _) = *self
            && stands == node
        {
            *self = Self::Over(node);
        }
    }

    /// Returns the timeout message, start time and timeout of the current wait, if any.
    pub(super) fn waits_for(&self) -> Option<(&'static str, Instant, Duration)> {
        match *self {
            Self::Ahead | Self::Over(_) => None,
            Self::Stands(_, since) => Some((
                "nobody took over from the coordinator that stands still",
                since,
                TIME_MAX,
            )),
            Self::Late(_, since) => Some((
                "the coordinator that had stood still did not hand its result over",
                since,
                TIME_MAX,
            )),
        }
    }

    /// Returns whether the pause explains a change in `observer`'s view of another node.
    pub(super) fn explains(&self, observer: usize, other: Option<usize>) -> bool {
        match *self {
            Self::Ahead => false,
            Self::Stands(node, _) | Self::Late(node, _) | Self::Over(node) => {
                observer == node || other == Some(node)
            }
        }
    }
}
