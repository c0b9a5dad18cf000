//! [`Timer`], and its stored form.
//!
//! A schedule is a timer for its next run, which stores the expression and the time zone. The
//! transaction of each run sets the next timer. A schedule of the app is a timer of the entity that
//! it calls, which the owner of that entity's range keeps in place.

use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{Awaited, CauseId, Record, Refusal, TimerSet, Trace};
use crate::base::DELAY_MAX;

/// A clock that goes back by more than this was wrong, and schedules start again from its new time.
pub(crate) const CORRECTION_MS: u64 = 3 * 3600 * 1000;

/// The stored command of a schedule's timer: a CBOR map that lacks its value. These bytes are part
/// of the stored format, and keep a program without schedules from firing the timer only once.
const UNDECODABLE: Bytes = Bytes::from_static(b"\xa1\x78\x1ea schedule needs release 0.1.3");

#[derive(Clone, Default)]
pub(crate) struct Timer {
    pub(crate) delay: Duration,
    /// A Unix time that replaces the delay.
    pub(crate) at_ms: Option<u64>,
    pub(crate) cron: Option<Box<Cron>>,
    pub(crate) period: Option<Duration>,
    pub(crate) command: Bytes,
    pub(crate) trace: Option<Trace>,
    pub(crate) activity: Option<Awaited>,
    pub(crate) cause: Option<CauseId>,
}

impl Timer {
    pub(crate) fn after(delay: Duration, command: Bytes) -> Self {
        Self {
            delay,
            command,
            ..Self::default()
        }
    }

    /// Returns the payload of its `queued` event. `is_compact` needs format level 3.
    ///
    /// `replaces` is whether the entity had a timer of this name, which may be on disk.
    pub(crate) fn queued(
        mut self,
        entity: String,
        name: String,
        replaces: bool,
        now_ms: u64,
        is_compact: bool,
    ) -> Vec<u8> {
        // The clock is rounded down, and a timer must not fire early. So a delay gets one more
        // millisecond, unless the timer is to fire at once.
        let is_due = self.delay.is_zero() && self.period.is_none();
        let delay_ms = millis(self.delay) + u64::from(!is_due);

        // A schedule has the real command, and the timer has an undecodable one in its place.
        let schedule = self.cron.map(|cron| Recurring {
            cron: *cron,
            set_ms: now_ms,
            command: std::mem::replace(&mut self.command, UNDECODABLE),
        });
        let set = TimerSet {
            entity,
            name,
            period_ms: self.period.map(millis),
            delay_ms: self.at_ms.is_none().then_some(delay_ms),
            is_absolute: self.at_ms.is_some(),
            schedule,
            command: self.command,
            trace: self.trace,
            activity: self.activity,
            replaces,
            // A round time and a sequence number can be the same in two apps.
            cause: self.cause.or_else(|| self.at_ms.map(|_| CauseId::random())),
        };

        let due_ms = self.at_ms.unwrap_or(now_ms + delay_ms);

        // Only the timer of an activity can have the compact form. Any other gets the long one.
        let compact = is_compact.then(|| set.compact(due_ms)).flatten();
        compact.unwrap_or_else(|| set.queued("", due_ms))
    }
}

fn millis(duration: Duration) -> u64 {
    duration.min(DELAY_MAX).as_nanos().div_ceil(1_000_000) as u64
}

/// A cron expression and a time zone, as they are stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cron {
    pub(super) expression: String,
    pub(super) zone: String,
}

impl Cron {
    /// Returns the timer for the first run after this Unix time.
    pub(crate) fn next_run(&self, after_ms: u64, command: Bytes) -> Result<Timer, Refusal> {
        let at_ms = self.next_ms(after_ms);
        Ok(Timer {
            at_ms: Some(at_ms.map_err(|error| Refusal::rejected(error.to_string()))?),
            cron: Some(Box::new(self.clone())),
            command,
            ..Timer::default()
        })
    }

    #[cfg(not(feature = "cron"))]
    fn next_ms(&self, _: u64) -> Result<u64, &'static str> {
        Err("a schedule needs treewarden's Cargo feature app-cron; rebuild the program with it")
    }
}

impl fmt::Display for Cron {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.expression, self.zone)
    }
}

/// The part of a stored timer that makes it a schedule.
#[derive(Serialize, Deserialize)]
pub(crate) struct Recurring {
    pub(crate) cron: Cron,
    /// When the next run was computed.
    set_ms: u64,
    pub(crate) command: Bytes,
}

impl Recurring {
    /// Returns the time below which the clock shows that the next run was computed wrongly.
    pub(crate) fn valid_from_ms(&self) -> u64 {
        self.set_ms.saturating_sub(CORRECTION_MS)
    }
}
