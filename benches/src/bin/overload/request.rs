//! The requests, and the ledger that records their outcomes.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;

/// How long a sender waits for its answer.
pub(crate) const DEADLINE: Duration = Duration::from_millis(100);

/// The service time of a request. In virtual time it is exact, and must be a whole number of
/// milliseconds to match the clock's resolution.
pub(crate) const SERVICE: Duration = Duration::from_millis(1);

/// The criticality of a request, from lowest to highest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    Sheddable,
    Default,
    Critical,
}

impl Class {
    /// The class of a request, from a number that is uniform in 0..100: 5 % critical, 25 % default,
    /// 70 % sheddable.
    pub(crate) fn of_percent(percent: u32) -> Self {
        match percent {
            0..5 => Class::Critical,
            5..30 => Class::Default,
            _ => Class::Sheddable,
        }
    }
}

/// How the worker spends the service time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Work {
    /// It sleeps, as if waiting for I/O.
    Sleep,
    /// It keeps its core busy.
    Spin,
}

/// A request. If it is dropped unserved, it was rejected, shed or expired. The sender is not
/// notified, because senders do not wait in an open loop.
pub(crate) struct Request {
    /// The scheduled send time. Using it keeps a late driver from improving the results.
    pub(crate) sent: Instant,
    pub(crate) class: Class,
    pub(crate) work: Work,
    pub(crate) ledger: Arc<Ledger>,
    /// In a closed loop, the permit whose release admits the next request.
    pub(crate) _place: Option<OwnedSemaphorePermit>,
}

impl Request {
    pub(crate) fn deadline(&self) -> Instant {
        self.sent + DEADLINE
    }

    /// Serves the request.
    pub(crate) async fn serve(self) {
        match self.work {
            Work::Sleep => tokio::time::sleep(SERVICE).await,
            Work::Spin => {
                let end = std::time::Instant::now() + SERVICE;
                while std::time::Instant::now() < end {
                    std::hint::spin_loop();
                }
            }
        }
        self.ledger.served(self.class, self.sent.elapsed());
    }
}

/// Records the outcomes of one run's requests.
pub(crate) struct Ledger {
    /// When the load ends. Requests served later do not count as goodput, even if they meet their
    /// deadline.
    end: Instant,
    entries: Mutex<Entries>,
}

#[derive(Clone, Default)]
pub(crate) struct Entries {
    /// Requests offered, by class.
    pub(crate) offered: [u64; 3],
    /// Requests served within the deadline, by class.
    pub(crate) served_in_time: [u64; 3],
    /// Served within the deadline, and before the end of the load.
    pub(crate) goodput: u64,
    pub(crate) served_late: u64,
    /// The latencies of the requests served in time, in microseconds.
    pub(crate) latencies_us: Vec<u32>,
}

impl Ledger {
    pub(crate) fn until(end: Instant) -> Arc<Self> {
        Arc::new(Self {
            end,
            entries: Mutex::default(),
        })
    }

    pub(crate) fn offered(&self, class: Class) {
        self.entries(|entries| entries.offered[class as usize] += 1);
    }

    fn served(&self, class: Class, latency: Duration) {
        let before_the_end = Instant::now() <= self.end;
        self.entries(|entries| {
            if latency > DEADLINE {
                entries.served_late += 1;
            } else {
                entries.served_in_time[class as usize] += 1;
                entries.goodput += u64::from(before_the_end);
                entries.latencies_us.push(latency.as_micros() as u32);
            }
        });
    }

    pub(crate) fn close(&self) -> Entries {
        self.entries(std::mem::take)
    }

    fn entries<R>(&self, change: impl FnOnce(&mut Entries) -> R) -> R {
        change(&mut self.entries.lock().expect("nobody panics with the ledger"))
    }
}

impl Entries {
    pub(crate) fn served(&self) -> u64 {
        self.served_in_time.iter().sum::<u64>() + self.served_late
    }

    /// Returns the fraction of this class's requests that were served in time.
    pub(crate) fn share(&self, class: Class) -> f64 {
        self.served_in_time[class as usize] as f64 / (self.offered[class as usize].max(1)) as f64
    }

    /// Returns the p99 latency of the requests served in time, or `None` if there were none.
    pub(crate) fn p99_ms(&self) -> Option<f64> {
        let mut latencies_us = self.latencies_us.clone();
        latencies_us.sort_unstable();
        let index = (latencies_us.len() * 99).div_ceil(100).checked_sub(1)?;
        Some(f64::from(latencies_us[index]) / 1000.0)
    }
}
