//! The generic cell rate algorithm (GCRA) on one atomic word.
//!
//! The word accounts for the permits of all callers, including those that are still waiting. A
//! caller that is admitted immediately only updates the word. A caller that starts or stops waiting
//! updates both the word and the queue under the queue's lock.

use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, OnceLock};
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

use super::pace::Pace;
#[cfg(feature = "tokio")]
use super::queue::Ticket;
use super::queue::WaitQueue;
use crate::bounds::{Bounds, ConfigError};
use crate::padded::Padded;

/// A rate limit, shared by reference. Built by [`RateConfig::build`](super::RateConfig::build).
#[derive(Debug)]
pub struct Rate {
    /// The time in which one permit is replenished.
    permit_ns: u64,
    burst: u32,
    /// When the burst is full again, in nanoseconds since the epoch ("theoretical arrival time").
    /// Wraps after 584 years.
    full_at_ns: AtomicU64,
    /// The latest time at which permits were taken. It is written before `full_at_ns`.
    taken_at_ns: AtomicU64,
    /// The first `now`.
    epoch: OnceLock<Instant>,
    /// Whether the rate was ever changed. Until then, `pace` is not read.
    is_changed: AtomicBool,
    pace: Mutex<Pace>,
    refused: Padded<AtomicU64>,
    /// The waiting callers. Only the async driver adds callers that can be cancelled.
    queue: Mutex<WaitQueue>,
}

/// Permits that were taken from the word.
struct Taken {
    weight_ns: u64,
    /// The time at which the burst is full again after these permits.
    full_at_ns: u64,
    wait_ns: u64,
}

impl Rate {
    pub(super) fn new(permit_ns: u64, burst: u32) -> Self {
        Self {
            permit_ns,
            burst,
            full_at_ns: AtomicU64::new(0),
            taken_at_ns: AtomicU64::new(0),
            epoch: OnceLock::new(),
            is_changed: AtomicBool::new(false),
            pace: Mutex::new(Pace::USUAL),
            refused: Padded::default(),
            queue: Mutex::new(WaitQueue::new(permit_ns * u64::from(burst))),
        }
    }

    /// Takes permits of this weight at `now`, or none. A weight of 0 is always admitted.
    pub fn try_acquire(&self, weight: u32, now: Instant) -> Result<(), Limited> {
        self.reserve(weight, Duration::ZERO, now).map(drop)
    }

    /// Reserves permits of this weight if they are available within `wait_max` of `now`, and
    /// returns how long to wait for them. Otherwise it takes none.
    ///
    /// Use it only if the call will certainly be made, because a reservation cannot be returned.
    /// While a reservation is queued, cancelling a waiter takes time in proportion to the number of
    /// waiters ahead of that reservation.
    #[cfg_attr(
        feature = "tokio",
        doc = "A caller that may be cancelled should use [`acquire`](Rate::acquire), which returns it."
    )]
    pub fn reserve(
        &self,
        weight: u32,
        wait_max: Duration,
        now: Instant,
    ) -> Result<Duration, Limited> {
        let taken = self.take_in_order(weight, wait_max, now, |queue, taken| {
            queue.reserve(taken.weight_ns, taken.full_at_ns);
        });
        taken.map(|(taken, _)| Duration::from_nanos(self.pace().length(taken.wait_ns)))
    }

    /// Returns the number of permits that are replenished per second.
    #[must_use]
    pub fn per_second(&self) -> f64 {
        self.pace().speed() * 1e9 / self.permit_ns as f64
    }

    /// Changes the number of permits per second from `now` on, to between a hundredth and a hundred
    /// times the original rate.
    ///
    /// The burst is unchanged. Waiting callers keep their order, and are admitted at the new rate.
    /// A caller whose turn no longer comes within its `wait_max` fails at the end of that time.
    ///
    /// # Errors
    ///
    /// Fails if the value is out of bounds. Nothing is changed then.
    pub fn set_per_second(&self, per_second: f64, now: Instant) -> Result<(), ConfigError> {
        let built = 1e9 / self.permit_ns as f64;
        let bounds = Bounds("rate");
        bounds.within("per_second", per_second, built / 100.0..=built * 100.0)?;
        let now_ns = self.real_ns(now);
        {
            let mut pace = self.pace.locked();
            *pace = pace.change(per_second / built, now_ns);
            self.is_changed.store(true, Ordering::Release);
        }
        // Their timers were computed at the previous rate.
        let waiting = self.queue.locked().wakers();
        waiting.into_iter().for_each(std::task::Waker::wake);
        Ok(())
    }

    fn pace(&self) -> Pace {
        if self.is_changed.load(Ordering::Acquire) {
            *self.pace.locked()
        } else {
            Pace::USUAL
        }
    }

    /// Takes one permit if it is available now. A caller that gets none is not counted as refused.
    #[cfg(feature = "tokio")]
    pub(crate) fn take_if_free(&self, now: Instant) -> bool {
        self.take(1, Duration::ZERO, now).is_ok()
    }

    /// Takes permits, or queues the caller if they become available within `wait_max`.
    #[cfg(feature = "tokio")]
    pub(super) fn enter(
        &self,
        weight: u32,
        wait_max: Duration,
        now: Instant,
    ) -> Result<Option<Ticket>, Limited> {
        let taken = self.take_in_order(weight, wait_max, now, |queue, taken| {
            queue.enter(taken.weight_ns, taken.full_at_ns)
        });
        taken.map(|(_, ticket)| ticket)
    }

    /// Takes permits that are available now. Otherwise takes those that are available within
    /// `wait_max`, and calls `enter` under the queue's lock.
    fn take_in_order<T>(
        &self,
        weight: u32,
        wait_max: Duration,
        now: Instant,
        enter: impl FnOnce(&mut WaitQueue, &Taken) -> T,
    ) -> Result<(Taken, Option<T>), Limited> {
        let taken = match self.take(weight, Duration::ZERO, now) {
            Err(Limited::NotYet { .. }) if !wait_max.is_zero() => {
                let mut queue = self.queue.locked();
                let taken = self.take(weight, wait_max, now);
                taken.map(|taken| {
                    let entered = (taken.wait_ns > 0).then(|| enter(&mut queue, &taken));
                    (taken, entered)
                })
            }
            taken => taken.map(|taken| (taken, None)),
        };
        if taken.is_err() {
            self.refused.fetch_add(1, Ordering::Relaxed);
        }
        taken
    }

    /// Removes a caller from the queue, and moves the later callers up.
    #[cfg(feature = "tokio")]
    pub(super) fn leave(&self, ticket: Ticket, now: Instant) {
        let now_ns = self.ns(now);
        let mut waker = None;
        self.change(now_ns, |queue| {
            let sooner_ns = queue.leave(ticket, now_ns, &mut waker);
            self.full_at_ns.fetch_sub(sooner_ns, Ordering::Relaxed);
        });
    }

    /// Changes the queue, and wakes the callers whose turn has moved earlier.
    #[cfg(feature = "tokio")]
    pub(super) fn change<T>(&self, now_ns: u64, change: impl FnOnce(&mut WaitQueue) -> T) -> T {
        let (changed, early) = {
            let mut queue = self.queue.locked();
            (change(&mut queue), queue.early(now_ns))
        };
        early.into_iter().for_each(std::task::Waker::wake);
        changed
    }

    /// Converts nanoseconds on this rate's clock to a real instant.
    #[cfg(feature = "tokio")]
    pub(super) fn instant(&self, ns: u64) -> Instant {
        let epoch = *self.epoch.get_or_init(Instant::now);
        epoch + Duration::from_nanos(self.pace().time(ns))
    }

    /// Returns the number of permits that are available at `now`.
    pub(crate) fn permits_left(&self, now: Instant) -> u32 {
        let now_ns = self.ns(now);
        let full_at_ns = self.full_at_ns.load(Ordering::Relaxed);
        let missing = full_at_ns.saturating_sub(now_ns).div_ceil(self.permit_ns);
        self.burst
            .saturating_sub(u32::try_from(missing).unwrap_or(u32::MAX))
    }

    /// Returns whether every permit that was taken has been replenished at `now`.
    pub(crate) fn has_whole_burst(&self, now: Instant) -> bool {
        self.permits_left(now) == self.burst
    }

    /// Returns the number of callers in the queue.
    pub(crate) fn waiting(&self) -> usize {
        self.queue.locked().waiting()
    }

    /// Returns the total number of refused requests.
    pub(crate) fn refused(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }

    /// Nanoseconds since the epoch, by the clock of this rate.
    pub(super) fn ns(&self, now: Instant) -> u64 {
        self.pace().own_time(self.real_ns(now))
    }

    fn real_ns(&self, now: Instant) -> u64 {
        let epoch = *self.epoch.get_or_init(|| now);
        saturating_ns(now.saturating_duration_since(epoch))
    }

    /// Takes permits from the word if they are available within `wait_max`, and otherwise changes
    /// nothing. It does not update the queue.
    fn take(&self, weight: u32, wait_max: Duration, now: Instant) -> Result<Taken, Limited> {
        let burst = self.burst;
        if weight > burst {
            return Err(Limited::TooHeavy { weight, burst });
        }

        // The word uses a virtual time, which runs at the speed of the pace. `own_length` converts
        // a real duration to that time, and `length` converts it back.
        let now_ns = self.ns(now);

        // A weight of 0 needs no permit, so it does not wait for those that others have reserved.
        if weight == 0 {
            return Ok(Taken {
                weight_ns: 0,
                full_at_ns: self.full_at_ns.load(Ordering::Relaxed),
                wait_ns: 0,
            });
        }

        let wait_max_ns = self.pace().own_length(saturating_ns(wait_max));
        // The builder limits this to a million hours, which is a fifth of `u64::MAX` nanoseconds.
        let burst_ns = self.permit_ns * u64::from(burst);
        let weight_ns = self.permit_ns * u64::from(weight);

        let mut full_at_ns = self.full_at_ns.load(Ordering::Acquire);
        loop {
            // Another thread may have read the clock later, and taken its permits first. From this
            // caller's time, the rest of the burst would appear to be in the future.
            let now_ns = now_ns.max(self.taken_at_ns.load(Ordering::Relaxed));

            // An idle rate saves up at most one burst, so a full time in the past counts as now.
            let new_full_at_ns = full_at_ns.max(now_ns).saturating_add(weight_ns);
            // The permits are available once the new full time is at most one burst away.
            let wait_ns = new_full_at_ns
                .saturating_sub(now_ns)
                .saturating_sub(burst_ns);
            if wait_ns > wait_max_ns {
                // A retry may again wait for `wait_max`, so only the excess has to pass.
                let retry_after = self.pace().length(wait_ns - wait_max_ns);
                let retry_after = Duration::from_nanos(retry_after);
                return Err(Limited::NotYet { retry_after });
            }

            // Release: a thread that sees the new word also sees its time.
            self.taken_at_ns.fetch_max(now_ns, Ordering::Relaxed);
            match self.full_at_ns.compare_exchange_weak(
                full_at_ns,
                new_full_at_ns,
                Ordering::AcqRel,
                Ordering::Acquire,
            ) {
                Ok(_) => {
                    return Ok(Taken {
                        weight_ns,
                        full_at_ns: new_full_at_ns,
                        wait_ns,
                    });
                }
                Err(newer) => full_at_ns = newer,
            }
        }
    }
}

fn saturating_ns(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

/// The reason why a rate limit rejected a request. No permit was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Limited {
    /// Not enough permits are available yet.
    NotYet {
        /// The time after which the same request would be admitted, if no other request arrived.
        retry_after: Duration,
    },
    /// The weight exceeds the burst. Split the request, or raise the burst.
    TooHeavy {
        /// The requested weight.
        weight: u32,
        /// The size of the burst.
        burst: u32,
    },
}

impl fmt::Display for Limited {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Limited::NotYet { retry_after } => {
                write!(f, "the rate limit is reached: try again in {retry_after:?}")
            }
            Limited::TooHeavy { weight, burst } => write!(
                f,
                "a weight of {weight} is above the burst of {burst} and can never be admitted: split the request"
            ),
        }
    }
}

impl std::error::Error for Limited {}
