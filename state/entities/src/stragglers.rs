//! Stragglers: messages that got into the mailbox of a host after their shard had left.
//!
//! A sender looks whether a shard is here and then queues its message. Its thread can be held up in between, for longer than a whole move takes. The
//! host passes such a message on, but the sender's next one, which goes straight to the new owner, would be there first.
//!
//! Rules:
//!
//! - A sender looks again when its message is queued or in line. If the shard is still here, the order to close it comes behind that message. If not,
//!   the sender [notes](Stragglers::note) a straggler.
//! - While one is [pending](Stragglers::pending), nobody goes past the mailbox. They queue a mark there, and go on when the host has come to it.

use std::sync::atomic::{AtomicU64, Ordering};

/// Those of one host.
#[derive(Debug, Default)]
pub(crate) struct Stragglers {
    noted: AtomicU64,
    /// How many of them the host is known to have dealt with.
    passed: AtomicU64,
}

impl Stragglers {
    pub(crate) fn note(&self) {
        self.noted.fetch_add(1, Ordering::Release);
    }

    /// The mark to queue, if one may still be in the mailbox.
    #[inline]
    pub(crate) fn pending(&self) -> Option<u64> {
        let noted = self.noted.load(Ordering::Acquire);
        (self.passed.load(Ordering::Acquire) < noted).then_some(noted)
    }

    /// The host has come to this mark.
    pub(crate) fn pass(&self, mark: u64) {
        self.passed.fetch_max(mark, Ordering::Release);
    }
}
