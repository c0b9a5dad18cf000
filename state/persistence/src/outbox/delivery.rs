//! [`Delivery`]: one attempt, as the function sees it that makes it; and [`NotDelivered`], how it says that it failed.

use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use treewarden_resilience::IdempotencyKey;
use treewarden_resilience::retry::{Class, Failed};

/// A message to be delivered now.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Delivery<T> {
    /// What was queued.
    pub message: T,
    /// The same at every attempt, after restarts and on other machines too. Send it along: the receiver knows repetitions by it.
    pub key: IdempotencyKey,
    /// Which attempt this is, from 1. A crash can have one counted twice.
    pub attempt: u32,
    /// When the message was queued.
    pub queued_at: SystemTime,
    /// The text given to [`in_order`](super::Outgoing::in_order), if any.
    pub order: Option<Arc<str>>,
}

/// An attempt failed. Any standard error becomes one with `?`, and is tried again.
///
/// As [`Failure`](treewarden_runtime::Failure), it is no standard error itself: that is what makes the conversion possible.
#[derive(Debug)]
pub struct NotDelivered {
    pub(super) failed: Failed,
    pub(super) reason: String,
}

impl NotDelivered {
    /// It would fail each time: bad input, no such receiver. The message becomes a dead letter at once.
    pub fn for_good(reason: impl fmt::Display) -> Self {
        Self::new(Class::Permanent, &reason)
    }

    /// It may work later.
    pub fn for_now(reason: impl fmt::Display) -> Self {
        Self::new(Class::MaybeHandled, &reason)
    }

    /// The receiver asks to be left alone for so long, at most a day. It is added to the usual wait.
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
        Self::for_now(error)
    }
}
