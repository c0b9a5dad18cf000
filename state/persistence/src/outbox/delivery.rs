//! The argument and the error of a delivery function: [`Delivery`] and [`NotDelivered`].

use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use treewarden_resilience::IdempotencyKey;
use treewarden_resilience::retry::{Class, Failed};

/// One attempt to deliver a message.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Delivery<T> {
    /// The message that was queued.
    pub message: T,
    /// The idempotency key. It is the same in every attempt, also after a restart or on another
    /// machine. Send it to the receiver, which can then discard duplicates.
    pub key: IdempotencyKey,
    /// The number of this attempt, starting at 1. After a crash, a number can repeat.
    pub attempt: u32,
    /// When the message was queued.
    pub queued_at: SystemTime,
    /// The [ordering key](super::Outgoing::in_order), if any.
    pub order: Option<Arc<str>>,
}

/// The error of a delivery attempt. With `?`, any standard error converts into a transient one,
/// which is retried.
///
/// Like [`Failure`](treewarden_runtime::Failure), it does not implement `Error`, because that would
/// conflict with the conversion.
#[derive(Debug)]
pub struct NotDelivered {
    pub(super) failed: Failed,
    pub(super) reason: String,
}

impl NotDelivered {
    /// Creates an error that a retry cannot fix, such as invalid input or an unknown receiver. The
    /// message becomes a dead letter at once.
    pub fn permanent(reason: impl fmt::Display) -> Self {
        Self::new(Class::Permanent, &reason)
    }

    /// Creates an error after which the message is retried.
    pub fn transient(reason: impl fmt::Display) -> Self {
        Self::new(Class::MaybeHandled, &reason)
    }

    /// Adds a delay that the receiver has requested, of at most one day, to the usual backoff.
    #[must_use]
    pub fn retry_after(mut self, wait: Duration) -> Self {
        self.failed.retry_after = Some(wait);
        self
    }

    fn new(class: Class, reason: &dyn fmt::Display) -> Self {
        Self {
            failed: class.into(),
            reason: reason.to_string(),
        }
    }
}

impl<E: Error> From<E> for NotDelivered {
    fn from(error: E) -> Self {
        Self::transient(error)
    }
}
