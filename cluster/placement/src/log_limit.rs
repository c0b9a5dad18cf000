//! [`LogLimit`], for events whose one cause can affect all keys or items at once.

use std::{collections::BTreeMap, sync::Mutex};

use treewarden_base::sync::MutexExt;

/// Each kind of event gets this many lines in a period.
const LINES_MAX: u64 = 3;

/// Limits the lines for each kind of event.
#[derive(Default)]
pub(crate) struct LogLimit(Mutex<BTreeMap<&'static str, u64>>);

impl LogLimit {
    /// Counts an event, and returns whether it may be logged.
    pub(crate) fn admits(&self, event: &'static str) -> bool {
        let mut counts = self.0.locked();
        let count = counts.entry(event).or_default();
        *count += 1;
        *count <= LINES_MAX
    }

    /// Begins the next period, and returns how many lines of each event were omitted in the last.
    pub(crate) fn take_omitted(&self) -> BTreeMap<&'static str, u64> {
        let counts = std::mem::take(&mut *self.0.locked()).into_iter();
        let excessive = counts.filter(|(_, count)| *count > LINES_MAX);
        excessive
            .map(|(event, count)| (event, count - LINES_MAX))
            .collect()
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
