//! The coordinator that is stopped with its result in hand, until another one has taken over: [`Standstill`]. It happens once in a job.

use std::time::Duration;

use tokio::time::Instant;

/// How long it may take until another one coordinates, and until the late result has come afterwards.
const TIME_MAX: Duration = Duration::from_secs(60);

/// How far it is.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum Standstill {
    /// Nobody has been stopped.
    #[default]
    Ahead,
    /// This node stands still.
    Stands(usize, Instant),
    /// It goes on, and does not know yet that its time is over.
    Late(usize, Instant),
    /// Its result has come.
    Over(usize),
}

impl Standstill {
    /// A coordinator is about to hand its result over. Returns whether it is to be stopped before. Only one that nobody has followed yet is.
    pub(super) fn halts(&mut self, node: usize, is_latest: bool) -> bool {
        let halts = is_latest && matches!(self, Self::Ahead);
        if halts {
            *self = Self::Stands(node, Instant::now());
        }
        halts
    }

    /// Another one coordinates. Returns the node that may go on now.
    pub(super) fn relieved(&mut self) -> Option<usize> {
        let Self::Stands(node, _) = *self else {
            return None;
        };
        *self = Self::Late(node, Instant::now());
        Some(node)
    }

    /// A result of this node was refused, or it has ended.
    pub(super) fn is_over(&mut self, node: usize) {
        if let Self::Stands(stands, _) | Self::Late(stands, _) = *self
            && stands == node
        {
            *self = Self::Over(node);
        }
    }

    /// Since when something is waited for, and how long that may take.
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

    /// Whether what one node sees of another comes from that.
    pub(super) fn explains(&self, observer: usize, other: Option<usize>) -> bool {
        match *self {
            Self::Ahead => false,
            Self::Stands(node, _) | Self::Late(node, _) | Self::Over(node) => {
                observer == node || other == Some(node)
            }
        }
    }
}
