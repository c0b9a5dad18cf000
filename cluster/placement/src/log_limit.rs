//! [`LogLimit`], for events whose one cause can affect all keys or items at once.

use std::{collections::BTreeMap, sync::Mutex, time::Duration};

use treewarden_base::{env, log_limit, sync::MutexExt};

/// Each kind of event gets this many lines in a period.
const LINES_MAX: u64 = 3;

/// Limits the lines for each kind of event, until the next summary.
pub(crate) struct LogLimit(Mutex<log_limit::LogLimit<&'static str>>);

impl Default for LogLimit {
    fn default() -> Self {
        Self(log_limit::LogLimit::new(LINES_MAX, Duration::MAX).into())
    }
}

impl LogLimit {
    /// Counts an event, and returns whether it may be logged.
    pub(crate) fn admits(&self, event: &'static str) -> bool {
        self.0.locked().admits(event, env::now())
    }

    /// Begins the next period, and returns how many lines of each event were omitted in the last.
    pub(crate) fn take_omitted(&self) -> BTreeMap<&'static str, u64> {
        self.0.locked().end_period()
    }
}

/// Logs an event within the [`LogLimit`] that is the field `log` of the first argument.
macro_rules! log_limited {
    ($owner:expr, $level:ident, $event:literal, $($fields:tt)+) => {
        if $owner.log.admits($event) {
            tracing::$level!($($fields)+, $event);
        }
    };
}
pub(crate) use log_limited;
