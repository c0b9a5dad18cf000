//! [`Lanes`]: decides when the timers on disk are due (sans-I/O).
//!
//! Rows are ordered by Unix time, but a running owner waits for a delay on the monotonic clock. A
//! *lane* has the timers for which the two clocks have the same offset, so its order stays right
//! when the wall clock is set. A range normally has one lane for delays, and one for the timers that
//! follow the wall clock. A timer that fits no lane stays in memory.

use std::collections::BTreeMap;
use std::fmt;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::{Record, TimerSet};
use crate::base::{DELAY_MAX, Now};

/// Half of them are kept for the current offset.
const LANES_MAX: usize = 32;
/// Offsets that differ by no more than this count as equal.
const DRIFT_MAX_MS: u64 = 1000;

/// A timer that is due later than this can move to disk.
pub(crate) const DISTANT: Duration = Duration::from_secs(3600);
/// The most timers in one move.
pub(crate) const MOVED_MAX: usize = 256;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Lanes {
    lanes: BTreeMap<u8, Lane>,
    /// The rows that have failed to return, by ID.
    #[serde(skip)]
    pub(crate) unreadable: BTreeMap<u64, Unreadable>,
}

#[derive(Clone)]
pub(crate) struct Unreadable {
    pub(crate) place: Place,
    pub(crate) retry_at: Instant,
    pub(crate) error: String,
}

impl Record for Lanes {
    const NAME: &str = "timer-lanes";
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Lane {
    is_absolute: bool,
    count: u64,
    /// No row is due before this time.
    pub(crate) first_ms: u64,
    /// If the wall clock is before this time, some of the timers are from a clock that was ahead.
    valid_from_ms: u64,
    /// The reading from which delays are measured.
    #[serde(skip)]
    anchor: Option<Now>,
    /// How much earlier a timer can be due, because a new owner waits at most its whole delay.
    #[serde(skip)]
    lead_ms: u64,
    /// Until then, only unreadable rows are due.
    #[serde(skip)]
    idle_until: Option<Instant>,
}

fn between(from_ms: u64, to_ms: u64) -> Duration {
    Duration::from_millis(to_ms.saturating_sub(from_ms)).min(DELAY_MAX)
}

impl Lane {
    /// Returns the time on this lane's clock.
    fn unix_ms(&self, now: Now) -> u64 {
        let steady = self.anchor.filter(|_| !self.is_absolute).map(|anchor| {
            anchor.unix_ms
                + now
                    .instant
                    .saturating_duration_since(anchor.instant)
                    .as_millis() as u64
        });
        steady
            .filter(|steady_ms| steady_ms.abs_diff(now.unix_ms) > DRIFT_MAX_MS)
            .unwrap_or(now.unix_ms)
    }

    pub(crate) fn deadline(&self, due_ms: u64, now: Now) -> Instant {
        // This owner has started with a clock that was far behind, and that is right by now.
        let is_corrected =
            Duration::from_millis(self.lead_ms) > DISTANT && now.unix_ms >= self.valid_from_ms;
        now.instant
            + between(
                if is_corrected {
                    now.unix_ms
                } else {
                    self.unix_ms(now)
                },
                due_ms,
            )
    }

    /// Returns how long a row is certain not to be due.
    pub(crate) fn wait(&self, due_ms: u64, now: Now) -> Duration {
        if self.is_absolute {
            if now.unix_ms < self.valid_from_ms {
                // The scheduler finds the schedules that must start again.
                Duration::ZERO
            } else {
                between(now.unix_ms, due_ms)
            }
        } else {
            between(self.unix_ms(now) + self.lead_ms, due_ms)
        }
    }
}

impl Lanes {
    /// Continues with stored lanes. Those of earlier owners get the clock of the moment `opened`.
    pub(crate) fn adopt(&mut self, mut stored: Self, opened: Now) {
        for (number, lane) in &mut stored.lanes {
            if let Some(known) = self.lanes.get(number) {
                lane.anchor = known.anchor;
                lane.lead_ms = known.lead_ms;
            } else {
                lane.anchor = Some(opened);
                lane.lead_ms = lane.valid_from_ms.saturating_sub(opened.unix_ms);
            }
        }
        *self = stored;
    }

    /// Adds a lane whose record is lost. Its timers are due by the wall clock of this owner.
    pub(crate) fn restore(&mut self, first: Place, count: u64, is_absolute: bool) {
        let lane = Lane {
            is_absolute,
            count,
            first_ms: first.due_ms,
            valid_from_ms: 0,
            anchor: None,
            lead_ms: 0,
            idle_until: None,
        };
        self.lanes.insert(first.lane, lane);
    }

    pub(crate) fn count(&self) -> u64 {
        self.lanes.values().map(|lane| lane.count).sum()
    }

    /// Returns for how many milliseconds the most overdue row has been due.
    pub(crate) fn overdue_ms(&self, now: Now) -> Option<u64> {
        let used = self.lanes.values().filter(|lane| lane.first_ms > 0);
        used.filter_map(|lane| lane.unix_ms(now).checked_sub(lane.first_ms))
            .max()
    }

    pub(crate) fn follows_wall_clock(&self) -> bool {
        self.lanes.values().any(|lane| lane.is_absolute)
    }

    /// Returns the lane that can be due first, and the time until then.
    pub(crate) fn next(&self, now: Now) -> Option<((u8, Lane), Duration)> {
        let waits = self.lanes.iter().map(|(&number, &lane)| {
            let idle = lane
                .idle_until
                .unwrap_or(now.instant)
                .saturating_duration_since(now.instant);
            ((number, lane), lane.wait(lane.first_ms, now).max(idle))
        });
        waits.min_by_key(|(_, wait)| *wait)
    }

    /// Counts a timer that the scheduler would fire at `deadline`, and returns its lane.
    ///
    /// Returns `None` if the timer must stay in memory, because it is due too soon or no lane is
    /// free.
    pub(crate) fn add(
        &mut self,
        timer: &TimerSet,
        due_ms: u64,
        deadline: Instant,
        now: Now,
    ) -> Option<u8> {
        let left_ms = deadline.saturating_duration_since(now.instant).as_millis() as u64;

        // This is the lane that the timer would have alone. Its anchor makes the lane's clock reach
        // `due_ms` at `deadline`.
        let own = Lane {
            is_absolute: timer.is_absolute,
            count: 0,
            first_ms: due_ms,
            // For a delay, this is the time at which it was set. A fixed time is valid on any
            // clock.
            valid_from_ms: match &timer.schedule {
                Some(schedule) => schedule.valid_from_ms(),
                None => timer
                    .delay_ms
                    .map_or(0, |delay_ms| due_ms.saturating_sub(delay_ms)),
            },
            anchor: Some(Now {
                unix_ms: due_ms.saturating_sub(left_ms),
                ..now
            }),
            lead_ms: 0,
            idle_until: None,
        };

        let fits = |lane: &Lane| {
            lane.is_absolute == own.is_absolute
                && lane.unix_ms(now).abs_diff(own.unix_ms(now)) <= DRIFT_MAX_MS
                && lane.wait(due_ms, now) > DISTANT / 2
        };

        // Half of the lanes are reserved for timers that agree with the current wall clock.
        let agrees_with_clock = own.unix_ms(now) == now.unix_ms;
        let lanes_max = if agrees_with_clock {
            LANES_MAX
        } else {
            LANES_MAX / 2
        };
        let number = match self.lanes.iter().find(|(_, lane)| fits(lane)) {
            // A timer fails to fit its own lane only if it is due too soon to be moved to disk.
            _ if !fits(&own) => return None,
            Some((&number, _)) => number,
            None => (0..lanes_max as u8).find(|lane| !self.lanes.contains_key(lane))?,
        };

        let lane = self.lanes.entry(number).or_insert(own);
        lane.count += 1;
        lane.first_ms = lane.first_ms.min(due_ms);
        lane.valid_from_ms = lane.valid_from_ms.max(own.valid_from_ms);
        Some(number)
    }

    /// Counts a deleted row. Only a scan ends a lane, so a wrong count cannot lose a timer.
    pub(crate) fn remove(&mut self, place: Place) {
        self.unreadable.remove(&place.id);
        if let Some(lane) = self.lanes.get_mut(&place.lane) {
            lane.count = lane.count.saturating_sub(1);
            if lane.count == 0 {
                lane.first_ms = 0;
            }
        }
    }

    /// Notes when the next row of a lane is due, or that a scan has found none. Its unreadable rows
    /// count as due after `pause`.
    pub(crate) fn continue_at(
        &mut self,
        number: u8,
        next_ms: Option<u64>,
        pause: Duration,
        now: Now,
    ) {
        let unreadable = self
            .unreadable
            .values()
            .filter(|timer| timer.place.lane == number);
        let unreadable_ms = unreadable.map(|timer| timer.place.due_ms).min();
        let first_ms = next_ms.into_iter().chain(unreadable_ms).min();
        let Some((lane, first_ms)) = self.lanes.get_mut(&number).zip(first_ms) else {
            self.lanes.remove(&number);
            return;
        };
        let idle = next_ms.map_or(pause, |due_ms| lane.wait(due_ms, now).min(pause));
        lane.idle_until = unreadable_ms.map(|_| now.instant + idle);
        lane.first_ms = first_ms;
        lane.count = lane.count.max(1);
    }
}

/// The position of a row, which is part of the names of its journals.
#[derive(Clone, Copy)]
pub(crate) struct Place {
    pub(crate) lane: u8,
    pub(crate) due_ms: u64,
    pub(crate) id: u64,
    /// The size of the record.
    pub(crate) bytes: usize,
}

impl Place {
    pub(crate) fn of(journal: &str) -> Option<Self> {
        let mut parts = journal.rsplit('/').next()?.split('.');
        let mut next = || u64::from_str_radix(parts.next()?, 16).ok();
        Some(Self {
            lane: next()?.try_into().ok()?,
            due_ms: next()?,
            id: next()?,
            bytes: next()?.try_into().ok()?,
        })
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:x}.{:016x}.{:x}.{:x}",
            self.lane, self.due_ms, self.id, self.bytes
        )
    }
}
