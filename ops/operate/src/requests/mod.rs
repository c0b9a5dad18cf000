//! Counts requests by outcome and latency.
//!
//! These are the only metrics that are updated on a hot path, and only for services that opt in.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

/// The upper bounds of the latency histogram's buckets, in seconds.
pub const BOUNDS: [f64; 10] = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0];

/// The outcome of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The request succeeded.
    Ok,
    /// The request was rejected because of overload.
    Refused,
    /// The service or one of its dependencies failed.
    Error,
    /// The request was invalid.
    ClientError,
}

impl Outcome {
    const ALL: [Self; 4] = [Self::Ok, Self::Refused, Self::Error, Self::ClientError];

    /// Classifies an HTTP status: 429 and 503 are refused, other 5xx are errors, and other 4xx are
    /// client errors.
    pub fn of_status(status: u16) -> Self {
        match status {
            429 | 503 => Self::Refused,
            500.. => Self::Error,
            400.. => Self::ClientError,
            _ => Self::Ok,
        }
    }

    /// Returns the value of the `outcome` label.
    pub fn kind(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Refused => "refused",
            Self::Error => "error",
            Self::ClientError => "client_error",
        }
    }
}

/// The request counters of one service. It is cheap to clone.
#[derive(Clone, Debug)]
pub struct Requests(Arc<Counted>);

#[derive(Debug)]
struct Counted {
    service: Arc<str>,
    outcomes: [AtomicU64; 4],
    buckets: [AtomicU64; BOUNDS.len() + 1],
    micros: AtomicU64,
}

impl Requests {
    pub(crate) fn new(service: Arc<str>) -> Self {
        Self(Arc::new(Counted {
            service,
            outcomes: Default::default(),
            buckets: Default::default(),
            micros: AtomicU64::new(0),
        }))
    }

    /// Records a completed request.
    pub fn record(&self, outcome: Outcome, took: Duration) {
        let seconds = took.as_secs_f64();
        let bucket = BOUNDS.iter().position(|bound| seconds <= *bound);
        let add = |count: &AtomicU64, by| count.fetch_add(by, Ordering::Relaxed);
        add(&self.0.buckets[bucket.unwrap_or(BOUNDS.len())], 1);
        add(&self.0.outcomes[outcome as usize], 1);
        add(&self.0.micros, took.as_micros() as u64);
    }

    /// Returns the name of the service.
    pub fn service(&self) -> &Arc<str> {
        &self.0.service
    }

    /// Returns the current values.
    pub fn reading(&self) -> RequestsReading {
        let load = |count: &AtomicU64| count.load(Ordering::Relaxed);
        RequestsReading {
            service: self.0.service.clone(),
            outcomes: self.0.outcomes.each_ref().map(load),
            buckets: self.0.buckets.each_ref().map(load),
            took: Duration::from_micros(load(&self.0.micros)),
        }
    }
}

/// The cumulative request counters of one service.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct RequestsReading {
    /// The name of the service.
    pub service: Arc<str>,
    outcomes: [u64; 4],
    /// The number of requests in each bucket of [`BOUNDS`]. The last bucket has all slower
    /// requests.
    pub buckets: [u64; BOUNDS.len() + 1],
    /// The total duration of all requests.
    pub took: Duration,
}

impl RequestsReading {
    /// Returns the number of requests with this outcome.
    pub fn count(&self, outcome: Outcome) -> u64 {
        self.outcomes[outcome as usize]
    }

    pub(crate) fn by_outcome(&self) -> [(&'static str, u64); 4] {
        Outcome::ALL.map(|outcome| (outcome.kind(), self.count(outcome)))
    }
}
