//! Stragglers: messages that entered a host's mailbox after their shard had left.
//!
//! A sender checks that a shard is local, and then queues its message. Its thread can be suspended
//! between these steps for longer than a whole move takes. The host forwards such a message, but
//! the sender's next message goes directly to the new owner and could overtake it.
//!
//! The protocol:
//!
//! - A sender checks again after its message is queued or waiting for the mailbox. If the shard is
//!   still local, the command to close it is behind that message. Otherwise the sender
//!   [records](Stragglers::note) a straggler.
//! - While a straggler is [pending](Stragglers::pending), no sender bypasses the mailbox. Senders
//!   queue a mark there, and continue when the host has reached it.

use std::sync::atomic::{AtomicU64, Ordering};

/// The stragglers of one host.
#[derive(Debug, Default)]
pub(crate) struct Stragglers {
    noted: AtomicU64,
    /// The number of stragglers that the host is known to have forwarded.
    passed: AtomicU64,
}

impl Stragglers {
    pub(crate) fn note(&self) {
        self.noted.fetch_add(1, Ordering::Release);
    }

    /// Returns the mark to queue, if a straggler may still be in the mailbox.
    #[inline]
    pub(crate) fn pending(&self) -> Option<u64> {
        let noted = self.noted.load(Ordering::Acquire);
        (self.passed.load(Ordering::Acquire) < noted).then_some(noted)
    }

    /// Records that the host has reached this mark.
    pub(crate) fn pass(&self, mark: u64) {
        self.passed.fetch_max(mark, Ordering::Release);
    }
}
