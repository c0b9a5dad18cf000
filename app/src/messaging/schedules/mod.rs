//! Timers that follow the wall clock, and cron schedules.
//!
//! A schedule is a timer for its next run, which stores the expression and the time zone. The
//! transaction of each run sets the next timer. A schedule of the app is a timer of the entity that
//! it calls, which the owner of that entity's range [keeps in place](declared).

#[cfg(feature = "cron")]
mod cron;
mod declared;
mod wall;

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

#[cfg(feature = "cron")]
pub use self::cron::{Schedule, ScheduleError};
pub(crate) use self::declared::{Schedules, declared_name, install};
pub(super) use self::wall::{CHECK_CLOCK_EVERY, WallTimers};
use super::Timer;

/// A clock that goes back by more than this was wrong, and schedules start again from its new time.
pub(super) const CORRECTION_MS: u64 = 3 * 3600 * 1000;

/// The stored command of a schedule's timer: a CBOR map that lacks its value. Release 0.1.2 would
/// run the real command once and drop the schedule. It retries this one, and reports its text.
pub(super) const UNDECODABLE: Bytes =
    Bytes::from_static(b"\xa1\x78\x1ea schedule needs release 0.1.3");

/// A cron expression and a time zone, as they are stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cron {
    expression: String,
    zone: String,
}

impl Cron {
    /// Returns the timer for the first run after this Unix time.
    pub(crate) fn timer(&self, after_ms: u64, command: Bytes) -> Result<Timer, String> {
        Ok(Timer {
            at_ms: Some(self.next_ms(after_ms).map_err(|error| error.to_string())?),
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
pub(super) struct Recurring {
    pub(super) cron: Cron,
    /// When the next run was computed.
    pub(super) set_ms: u64,
    pub(super) command: Bytes,
}

impl Recurring {
    /// Returns the time below which the clock shows that the next run was computed wrongly.
    pub(super) fn valid_from_ms(&self) -> u64 {
        self.set_ms.saturating_sub(CORRECTION_MS)
    }
}

#[cfg(test)]
mod tests {
    use treewarden_persistence::actor::cbor;

    use super::*;
    use crate::messaging::records::letter;

    #[test]
    fn release_0_1_2_keeps_a_schedule_and_reports_why_it_cannot_run() {
        #[derive(Deserialize)]
        struct Released {
            command: Bytes,
        }
        #[derive(Debug, Deserialize)]
        enum Command {
            Run,
        }
        let cron = Cron {
            expression: "@daily".into(),
            zone: "UTC".into(),
        };
        let timer = Timer {
            cron: Some(Box::new(cron)),
            command: "\x63Run".into(),
            ..Timer::default()
        };
        cbor::decode::<Command>(&timer.command).unwrap();
        let queued = timer.queued("t/1".into(), "n".into(), false, 0);
        let Released { command } = cbor::decode(letter(&queued).unwrap().payload).unwrap();
        let error = cbor::decode::<Command>(&command).unwrap_err().to_string();
        assert!(error.contains("a schedule needs release 0.1.3"), "{error}");
    }
}
