//! One request for a lease, and the ways in which it can fail.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use treewarden_base::lease::{LeaseError, Token};

/// The maximum timeout of a request, whatever its TTL.
const ANSWER_MAX: Duration = Duration::from_secs(10);

/// A validated request for a lease.
#[derive(Debug)]
pub(crate) struct Ask<'a> {
    pub(crate) name: &'a str,
    pub(crate) owner: &'a str,
    pub(crate) ttl: Duration,
    /// The highest token that this process has had for the lease. A new token must be higher.
    pub(crate) highest: Token,
    is_uncertain: AtomicBool,
}

/// The reason why an attempt failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    /// Another owner holds the lease.
    Held,
    /// A transient failure. Retry after `after` at the earliest.
    Passing { why: String, after: Duration },
    /// A failure that needs an operator.
    Lasting(String),
}

impl<'a> Ask<'a> {
    pub(crate) fn new(name: &'a str, owner: &'a str, ttl: Duration, highest: Token) -> Self {
        Self {
            name,
            owner,
            ttl,
            highest,
            is_uncertain: AtomicBool::new(false),
        }
    }

    /// Returns the timeout of the request, including retries.
    pub(super) fn time(&self) -> Duration {
        (self.ttl / 3).min(ANSWER_MAX)
    }

    /// Returns the timeout of one round trip, which leaves time to try another member.
    pub(crate) fn time_each(&self) -> Duration {
        self.time() / 2
    }

    /// Records whether the lease may have been granted, and returns the previous value.
    pub(crate) fn set_uncertain(&self, is_uncertain: bool) -> bool {
        self.is_uncertain.swap(is_uncertain, Ordering::Relaxed)
    }

    /// Converts a failure to the caller's error.
    pub(super) fn explain(&self, failure: Failure) -> LeaseError {
        match failure {
            Failure::Held => LeaseError::Held,
            failure if self.is_uncertain.load(Ordering::Relaxed) => LeaseError::Unknown {
                why: failure.text(),
            },
            failure => LeaseError::Unavailable {
                why: failure.text(),
            },
        }
    }
}

impl Failure {
    /// Creates a transient failure without a minimum delay.
    pub(crate) fn passing(why: impl Into<String>) -> Self {
        Self::Passing {
            why: why.into(),
            after: Duration::ZERO,
        }
    }

    pub(crate) fn text(self) -> String {
        match self {
            Self::Held => LeaseError::Held.to_string(),
            Self::Passing { why, .. } | Self::Lasting(why) => why,
        }
    }
}

/// Returns the TTL in whole seconds, rounded up, and at least `least`.
#[cfg(feature = "http")]
pub(crate) fn seconds(ttl: Duration, least: u64) -> u64 {
    (ttl.as_secs() + u64::from(ttl.subsec_nanos() > 0)).max(least)
}
