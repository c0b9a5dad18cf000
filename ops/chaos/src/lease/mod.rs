//! The sans-I/O state machine that decides when faults expire.
//!
//! - Every fault has a fixed deadline, which cannot be extended.
//! - A fault of a run (an experiment) also ends if it is not renewed for [`RENEWED_WITHIN`].
//! - A run excludes all other faults, because they would distort its result.
//! - The number of active faults is limited.
//!
//! This state is never persisted, so a new process has no faults.

#[cfg(test)]
mod tests;

use std::{
    collections::BTreeMap,
    fmt,
    sync::Arc,
    time::{Duration, Instant},
};

/// The time within which a run must renew its faults. It does so every second.
pub(crate) const RENEWED_WITHIN: Duration = Duration::from_secs(5);

/// The ID of a fault, unique within its system.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FaultId(pub(crate) u64);

impl fmt::Display for FaultId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Why a fault has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    /// It reached its deadline.
    Over,
    /// Its run did not renew it.
    Abandoned,
    /// An operator or its run ended it.
    Ordered,
}

impl End {
    pub(crate) fn kind(self) -> &'static str {
        match self {
            Self::Over => "over",
            Self::Abandoned => "abandoned",
            Self::Ordered => "ordered",
        }
    }
}

/// Why a fault may not begin now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Refused {
    TooMany {
        max: usize,
    },
    TooLong {
        max: Duration,
    },
    /// An active fault belongs to another run, or only one of the two faults belongs to a run.
    Busy {
        by: Arc<str>,
    },
}

#[derive(Clone, Debug)]
struct Lease {
    run: Option<Arc<str>>,
    by: Arc<str>,
    latest_end: Instant,
    /// For a fault of a run, the time at which it expires unless it is renewed.
    renewed_until: Option<Instant>,
}

impl Lease {
    fn end(&self) -> Instant {
        match self.renewed_until {
            Some(until) => until.min(self.latest_end),
            None => self.latest_end,
        }
    }
}

/// The leases of the active faults.
#[derive(Debug)]
pub(crate) struct Leases {
    count_max: usize,
    time_max: Duration,
    active: BTreeMap<FaultId, Lease>,
    last: u64,
}

impl Leases {
    pub(crate) fn new(count_max: usize, time_max: Duration) -> Self {
        Self {
            count_max,
            time_max,
            active: BTreeMap::new(),
            last: 0,
        }
    }

    /// Registers a fault that lasts at most `lasts`.
    pub(crate) fn begin(
        &mut self,
        run: Option<Arc<str>>,
        by: Arc<str>,
        lasts: Duration,
        now: Instant,
    ) -> Result<FaultId, Refused> {
        if lasts > self.time_max {
            return Err(Refused::TooLong { max: self.time_max });
        }
        if let Some(other) = self.active.values().find(|other| other.run != run) {
            let by = other.by.clone();
            return Err(Refused::Busy { by });
        }
        if self.active.len() >= self.count_max {
            return Err(Refused::TooMany {
                max: self.count_max,
            });
        }
        self.last += 1;
        let lease = Lease {
            renewed_until: run.is_some().then(|| now + RENEWED_WITHIN),
            run,
            by,
            latest_end: now + lasts,
        };
        self.active.insert(FaultId(self.last), lease);
        Ok(FaultId(self.last))
    }

    /// Renews the faults of a run, and returns their number.
    pub(crate) fn renew(&mut self, run: &str, now: Instant) -> usize {
        let mut count = 0;
        for lease in self.active.values_mut() {
            if lease.run.as_deref() == Some(run) && lease.end() > now {
                lease.renewed_until = Some(now + RENEWED_WITHIN);
                count += 1;
            }
        }
        count
    }

    /// Removes a fault. Returns `false` if it has already ended.
    pub(crate) fn end(&mut self, id: FaultId) -> bool {
        self.active.remove(&id).is_some()
    }

    /// Removes the faults of a run, or all faults if `run` is `None`.
    pub(crate) fn end_all(&mut self, run: Option<&str>) -> Vec<FaultId> {
        let is_meant = |lease: &Lease| run.is_none() || lease.run.as_deref() == run;
        self.take(is_meant)
    }

    /// Removes the expired faults, and returns each with the reason.
    pub(crate) fn over(&mut self, now: Instant) -> Vec<(FaultId, End)> {
        let over = self.active.iter().filter(|(_, lease)| lease.end() <= now);
        let over = over.map(|(id, lease)| {
            if lease.latest_end <= now {
                (*id, End::Over)
            } else {
                (*id, End::Abandoned)
            }
        });
        let over: Vec<_> = over.collect();
        for (id, _) in &over {
            self.active.remove(id);
        }
        over
    }

    /// Returns the time of the next expiry.
    pub(crate) fn next_end(&self) -> Option<Instant> {
        self.active.values().map(Lease::end).min()
    }

    #[cfg(test)]
    fn is_active(&self, id: FaultId) -> bool {
        self.active.contains_key(&id)
    }

    fn take(&mut self, is_meant: impl Fn(&Lease) -> bool) -> Vec<FaultId> {
        let meant = self.active.iter().filter(|(_, lease)| is_meant(lease));
        let meant: Vec<_> = meant.map(|(id, _)| *id).collect();
        for id in &meant {
            self.active.remove(id);
        }
        meant
    }
}
