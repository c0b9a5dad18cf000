//! Dead letters: messages that will not be handled. They are counted by reason and published to
//! subscribers.
//!
//! A message that is returned to its sender is not a dead letter: the sender has it.

use std::{
    fmt,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
};

use tokio::sync::broadcast;

use crate::{
    base::{criticality::Criticality, dead_letter_reason::DeadLetterReason},
    message::{envelope::MessageContext, error::AskError},
};

impl DeadLetterReason {
    /// Returns the error for an ask whose request was discarded for this reason.
    pub(crate) fn told_to_asker(self) -> AskError {
        match self {
            Self::DroppedNewest | Self::DroppedOldest => AskError::Refused,
            Self::Expired => AskError::Expired,
            Self::Shed | Self::OverShare => AskError::Shed,
            Self::GroupRestart => AskError::CrashedBeforeHandling,
            Self::Stashed => AskError::CrashedWhileHandling,
            Self::Stopped
            | Self::Gone
            | Self::Stale
            | Self::SlowSubscriber
            | Self::ReplyDiscarded => AskError::Dead,
        }
    }
}

/// One message that was not handled. The message itself has been dropped.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DeadLetter {
    /// The address for which it was meant.
    pub path: Arc<str>,
    /// The type of the message.
    pub message_type: &'static str,
    /// The reason why the message was not handled.
    pub reason: DeadLetterReason,
    /// The context that travelled with it.
    pub context: Option<MessageContext>,
}

/// The dead letters of one [`System`](crate::System).
pub struct DeadLetters {
    /// By reason and class.
    counts: [[AtomicU64; 3]; DeadLetterReason::ALL.len()],
    /// Created by the first subscription. Until then, a dead letter costs only an increment.
    feed: OnceLock<broadcast::Sender<DeadLetter>>,
}

/// How many dead letters a subscriber can be behind before it misses some.
const FEED_CAPACITY: usize = 1024;

impl DeadLetters {
    pub(crate) fn new() -> Self {
        Self {
            counts: Default::default(),
            feed: OnceLock::new(),
        }
    }

    /// How many messages were not handled for this reason since the system began.
    pub fn count(&self, reason: DeadLetterReason) -> u64 {
        self.counts[reason as usize]
            .iter()
            .map(|count| count.load(Ordering::Relaxed))
            .sum()
    }

    /// How many messages of one class were not handled for this reason since the system began.
    pub fn count_of(&self, reason: DeadLetterReason, criticality: Criticality) -> u64 {
        self.counts[reason as usize][criticality as usize].load(Ordering::Relaxed)
    }

    /// How many messages were not handled, for any reason.
    pub fn total(&self) -> u64 {
        DeadLetterReason::ALL
            .map(|reason| self.count(reason))
            .iter()
            .sum()
    }

    /// A feed of the dead letters from now on. A subscriber that is more than 1024 behind misses
    /// the oldest, and learns how many ([`broadcast::error::RecvError::Lagged`]); the counters
    /// miss none.
    pub fn subscribe(&self) -> broadcast::Receiver<DeadLetter> {
        self.feed
            .get_or_init(|| broadcast::channel(FEED_CAPACITY).0)
            .subscribe()
    }

    pub(crate) fn record(
        &self,
        reason: DeadLetterReason,
        criticality: Criticality,
        describe: impl FnOnce() -> DeadLetter,
    ) {
        self.counts[reason as usize][criticality as usize].fetch_add(1, Ordering::Relaxed);
        if let Some(feed) = self.feed.get()
            && feed.receiver_count() > 0
        {
            // Fails only if the last subscriber left just now.
            let _ = feed.send(describe());
        }
    }
}

impl fmt::Debug for DeadLetters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map()
            .entries(DeadLetterReason::ALL.map(|reason| (reason.kind(), self.count(reason))))
            .finish()
    }
}
