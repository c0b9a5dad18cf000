//! Limits the log lines that the stores of a process write for one cause.
//!
//! A node has up to 256 stores. An outage or a lost session makes them all fail at once, and a line
//! for each would bury its cause.

use std::sync::Mutex;
use std::time::Duration;

use treewarden_base::env::{self, PerProcess};
use treewarden_base::log_limit;
use treewarden_base::sync::MutexExt;

/// A call site writes this many lines in each period.
const LINES_MAX: u64 = 3;
const PERIOD: Duration = Duration::from_secs(10);

/// The lines of the current period.
pub(crate) struct LogPeriod(Mutex<log_limit::LogLimit<()>>);

impl Default for LogPeriod {
    fn default() -> Self {
        Self(log_limit::LogLimit::new(LINES_MAX, PERIOD).into())
    }
}

impl LogPeriod {
    /// Counts a line, and returns how many more this period allows, or `None` above the limit.
    pub(crate) fn admit(&self) -> Option<u64> {
        LINES_MAX.checked_sub(self.0.locked().count((), env::now()))
    }
}

/// The limit of one call site. Not part of the public API.
#[doc(hidden)]
pub struct LogLimit(PerProcess<LogPeriod>);

impl LogLimit {
    /// Creates the value of a `static`.
    #[must_use]
    pub const fn unused() -> Self {
        Self(PerProcess::new(LogPeriod::default))
    }

    /// Counts a line, and returns how many more this period allows, or `None` above the limit.
    pub fn admit(&'static self) -> Option<u64> {
        self.0.get().admit()
    }
}

/// Logs at this level, or at `DEBUG` if the call site is above its limit. `within` names a
/// narrower limit. Not part of the public API.
#[doc(hidden)]
#[macro_export]
macro_rules! log_limited {
    (within $limit:expr, $level:ident, $($event:tt)+) => {
        match $limit.admit() {
            Some(left) => {
                let repeats = (left == 0).then_some("logged at level debug for up to 10s");
                tracing::$level!(repeats, $($event)+)
            }
            None => tracing::debug!($($event)+),
        }
    };
    ($level:ident, $($event:tt)+) => {{
        static LIMIT: $crate::LogLimit = $crate::LogLimit::unused();
        $crate::log_limited!(within LIMIT, $level, $($event)+)
    }};
}
