//! The cache of the last good response, and a value type that records its source.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

/// A value, and where it comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Answer<T> {
    /// The value.
    pub value: T,
    /// Where it comes from.
    pub source: Source,
}

/// Where a value comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// A fresh value from the primary.
    Primary,
    /// A cached value from the primary.
    Stale {
        /// The age of the value.
        age: Duration,
    },
    /// From the fallback.
    Fallback,
}

impl<T> Answer<T> {
    /// Returns `true` unless the value is a fresh one from the primary.
    #[must_use]
    pub fn is_degraded(&self) -> bool {
        self.source != Source::Primary
    }
}

/// A cache of the last successful response to one request. Built by
/// [`LastGoodConfig::build`](super::LastGoodConfig::build).
#[derive(Debug)]
pub struct LastGood<T> {
    age_max: Duration,
    answer: Mutex<Option<(Arc<T>, Instant)>>,
}

impl<T: Clone> LastGood<T> {
    pub(super) fn new(age_max: Duration) -> Self {
        Self {
            age_max,
            answer: Mutex::new(None),
        }
    }

    /// Stores a response that was good at `now`, unless the cached one is newer.
    pub fn store(&self, value: T, now: Instant) {
        let value = Arc::new(value);
        let unused = {
            let mut answer = self.answer.locked();
            match &*answer {
                Some((_, at)) if *at > now => Some((value, now)),
                _ => answer.replace((value, now)),
            }
        };
        // The value's `Drop` is user code, so it runs without the lock.
        drop(unused);
    }

    /// Returns the cached response, unless there is none or it is too old at `now`.
    pub fn get(&self, now: Instant) -> Option<Answer<T>> {
        // Clone only the `Arc` under the lock, because the value's `Clone` is user code.
        let (value, at) = self.answer.locked().clone()?;
        let age = now.saturating_duration_since(at);
        (age <= self.age_max).then(|| Answer {
            value: T::clone(&value),
            source: Source::Stale { age },
        })
    }
}
