//! [`DeadLetterReason`]: why a mailbox or a run loop discarded a message.

use std::fmt;

/// Why a message was not handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum DeadLetterReason {
    /// The mailbox was full, and its policy drops the newest message.
    DroppedNewest,
    /// The mailbox was full, and its policy drops the oldest message.
    DroppedOldest,
    /// Its deadline had passed when its turn came.
    Expired,
    /// It was queued when the address was stopped.
    Stopped,
    /// It was queued when the address ended, or was sent after that.
    Gone,
    /// It was queued at a sibling of the child that crashed, and the group was restarted.
    GroupRestart,
    /// It is the reply to an ask whose caller had stopped waiting. The request itself was handled.
    ReplyDiscarded,
    /// The message came from a cancelled timer or task, or from a monitor, timer or stream of an
    /// incarnation that has exited. Or an abandoned handler stashed it.
    Stale,
    /// The message was published to a subscriber that was full or gone.
    SlowSubscriber,
    /// It was in the stash when its actor stopped permanently, or when the queue was discarded.
    Stashed,
    /// An overloaded mailbox shed the message, because it had waited too long or a more critical
    /// message needed its slot.
    Shed,
    /// Its mailbox was full, its key had the most messages there, and another key needed a slot.
    OverShare,
}

impl DeadLetterReason {
    /// Every reason, in the order of the counters.
    pub const ALL: [Self; 12] = [
        Self::DroppedNewest,
        Self::DroppedOldest,
        Self::Expired,
        Self::Stopped,
        Self::Gone,
        Self::GroupRestart,
        Self::ReplyDiscarded,
        Self::Stale,
        Self::SlowSubscriber,
        Self::Stashed,
        Self::Shed,
        Self::OverShare,
    ];

    /// One word for logs and metric labels.
    pub fn kind(self) -> &'static str {
        match self {
            Self::DroppedNewest => "dropped_newest",
            Self::DroppedOldest => "dropped_oldest",
            Self::Expired => "expired",
            Self::Stopped => "stopped",
            Self::Gone => "gone",
            Self::GroupRestart => "group_restart",
            Self::ReplyDiscarded => "reply_discarded",
            Self::Stale => "stale",
            Self::SlowSubscriber => "slow_subscriber",
            Self::Stashed => "stashed",
            Self::Shed => "shed",
            Self::OverShare => "over_share",
        }
    }
}

impl fmt::Display for DeadLetterReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind())
    }
}
