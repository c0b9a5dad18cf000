//! The two inputs that decide whether a retry is safe: the class of the failure, and the
//! idempotency of the operation.

use std::time::Duration;

use treewarden_base::attempts::Effect;

use crate::IdempotencyKey;

/// The classification of a failure, which decides whether it is retried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// A retry would fail again, as after invalid input, a missing permission or a missing
    /// resource. A `Dependency` assumes that the attempt had no effect.
    Permanent,
    /// The receiver has certainly not started the request, as when it was rejected or shed, or
    /// there was no connection. A retry is always safe.
    NotHandled,
    /// The receiver may have handled the request, as after a timeout, a lost connection or a crash
    /// in the handler. Only an idempotent operation is retried.
    MaybeHandled,
}

impl Class {
    /// Adds the minimum delay that the receiver has requested before a retry.
    ///
    /// Use it for every response that reports overload, with a delay of zero if the response names
    /// none. A `Dependency` then throttles its calls instead of opening its breaker.
    #[must_use]
    pub fn after(self, retry_after: Duration) -> Failed {
        Failed {
            class: self,
            retry_after: Some(retry_after),
        }
    }

    /// Marks a response with which the receiver forbids a retry, even of an idempotent operation.
    ///
    /// This is an endless [delay](Self::after), so a `Dependency` counts it as overload.
    #[must_use]
    pub fn without_retry(self) -> Failed {
        self.after(Duration::MAX)
    }

    pub(crate) fn effect(self) -> Effect {
        match self {
            Self::Permanent | Self::NotHandled => Effect::None,
            Self::MaybeHandled => Effect::Possible,
        }
    }
}

/// A failed attempt, classified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(clippy::exhaustive_structs, reason = "classifiers construct it")]
pub struct Failed {
    /// The class of the failure.
    pub class: Class,
    /// The delay that the receiver requested, if any. It may exceed the backoff's cap, but not the
    /// deadline.
    pub retry_after: Option<Duration>,
}

impl Failed {
    /// Returns whether the receiver has [forbidden a retry](Class::without_retry).
    #[must_use]
    pub fn forbids_retry(self) -> bool {
        self.retry_after == Some(Duration::MAX)
    }
}

impl From<Class> for Failed {
    fn from(class: Class) -> Self {
        Self {
            class,
            retry_after: None,
        }
    }
}

/// Whether repeating an operation has the same effect as running it once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Idempotency {
    /// The operation is not idempotent, so it is not retried if it may have been handled.
    #[default]
    No,
    /// The operation is inherently idempotent, such as a read or "set to 5".
    Natural,
    /// The receiver deduplicates by this key, for as long as its store keeps the key
    /// ([`idempotency`](crate::idempotency)).
    Key(IdempotencyKey),
}

impl Idempotency {
    /// Returns the key, if any, which must be sent with every attempt.
    #[must_use]
    pub fn key(self) -> Option<IdempotencyKey> {
        match self {
            Idempotency::Key(key) => Some(key),
            Idempotency::No | Idempotency::Natural => None,
        }
    }
}
