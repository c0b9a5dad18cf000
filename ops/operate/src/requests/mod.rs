//! Requests from outside: how many, with which outcome, and how long they took. The only figures that are counted as they happen, and only for
//! services that ask for it.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

/// The bounds of the histogram, in seconds.
pub const BOUNDS: [f64; 10] = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0];

/// What became of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// It was answered.
    Ok,
    /// It was turned away, because there is too much to do.
    Refused,
    /// It failed here, or behind this service.
    Error,
    /// It was wrong itself.
    ClientError,
}

impl Outcome {
    const ALL: [Self; 4] = [Self::Ok, Self::Refused, Self::Error, Self::ClientError];

    /// That of an HTTP status: 429 and 503 are refused, 5xx errors, 4xx errors of the client.
    pub fn of_status(status: u16) -> Self {
        match status {
            429 | 503 => Self::Refused,
            500.. => Self::Error,
            400.. => Self::ClientError,
            _ => Self::Ok,
        }
    }

    /// One word for labels.
    pub fn kind(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Refused => "refused",
            Self::Error => "error",
            Self::ClientError => "client_error",
        }
    }
}

/// Counts the requests of one service. Cheap to clone.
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

    /// A request has been answered.
    pub fn note(&self, outcome: Outcome, took: Duration) {
        let seconds = took.as_secs_f64();
        let bucket = BOUNDS.iter().position(|bound| seconds <= *bound);
        let add = |count: &AtomicU64, by| count.fetch_add(by, Ordering::Relaxed);
        add(&self.0.buckets[bucket.unwrap_or(BOUNDS.len())], 1);
        add(&self.0.outcomes[outcome as usize], 1);
        add(&self.0.micros, took.as_micros() as u64);
    }

    /// The name of the service.
    pub fn service(&self) -> &Arc<str> {
        &self.0.service
    }

    /// What has been counted so far.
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

/// The requests of one service since the start.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct RequestsReading {
    /// Its name.
    pub service: Arc<str>,
    outcomes: [u64; 4],
    /// How many took how long, by [`BOUNDS`]; the last is for all that took longer.
    pub buckets: [u64; BOUNDS.len() + 1],
    /// All together.
    pub took: Duration,
}

impl RequestsReading {
    /// How many had this outcome.
    pub fn count(&self, outcome: Outcome) -> u64 {
        self.outcomes[outcome as usize]
    }

    pub(crate) fn by_outcome(&self) -> [(&'static str, u64); 4] {
        Outcome::ALL.map(|outcome| (outcome.kind(), self.count(outcome)))
    }
}
