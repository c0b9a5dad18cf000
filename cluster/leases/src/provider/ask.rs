//! One request, and why it came to nothing.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use treewarden_base::lease::{LeaseError, Token};

/// No answer takes longer, however long the ttl is.
const ANSWER_MAX: Duration = Duration::from_secs(10);

/// Somebody asks for a lease. Its parts are within the limits.
#[derive(Debug)]
pub(crate) struct Ask<'a> {
    pub(crate) name: &'a str,
    pub(crate) owner: &'a str,
    pub(crate) ttl: Duration,
    /// The highest token that this process had for the lease. A new one has to be higher.
    pub(crate) highest: Token,
    is_uncertain: AtomicBool,
}

/// Why a request came to nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    /// Somebody else has the lease.
    Held,
    /// It may succeed later without anybody's help, after this time at the earliest.
    Passing { why: String, after: Duration },
    /// Somebody has to do something.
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

    /// How long the answer may take.
    pub(super) fn time(&self) -> Duration {
        (self.ttl / 3).min(ANSWER_MAX)
    }

    /// How long a single request to the server may take, so that another one of its members can be asked in time.
    pub(crate) fn time_each(&self) -> Duration {
        self.time() / 2
    }

    /// Whether a request may have granted the lease, and nobody knows. Returns what was true before.
    pub(crate) fn set_uncertain(&self, is_uncertain: bool) -> bool {
        self.is_uncertain.swap(is_uncertain, Ordering::Relaxed)
    }

    /// What a failure means for whoever asked.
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
    /// It may succeed at once.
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

/// Whole seconds, rounded up: what some servers count in.
#[cfg(feature = "http")]
pub(crate) fn seconds(ttl: Duration, least: u64) -> u64 {
    (ttl.as_secs() + u64::from(ttl.subsec_nanos() > 0)).max(least)
}
