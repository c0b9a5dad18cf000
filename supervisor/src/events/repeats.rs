//! Limits the warnings about children of one name, of which a server has thousands.
//!
//! In each period, the first few warnings of a kind are logged, and the rest are counted. The count
//! is logged at each power of ten, with the first warning of the next period, and when the tree
//! ends. This needs no timer. Events and counters are not limited.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

const PERIOD: Duration = Duration::from_secs(60);
/// The number of warnings of one kind that are logged in each period.
const LOGGED_MAX: u64 = 10;
/// The number of kinds that are counted in each period. A further kind replaces those that have
/// not repeated. If all have, it is always logged.
const KINDS_MAX: usize = 256;

/// Returns a path without the numbers that tell children of one name apart.
pub(crate) fn without_numbers(path: &str) -> String {
    let names = path.split('/').map(|name| match name.rsplit_once('#') {
        Some((name, number)) if number.parse::<u64>().is_ok() => name,
        _ => name,
    });
    names.collect::<Vec<_>>().join("/")
}

/// The recent warnings of one tree.
#[derive(Default)]
pub(crate) struct Repeats(Mutex<Period>);

#[derive(Default)]
struct Period {
    /// The time of the first warning. All kinds share one period.
    since: Option<Instant>,
    counts: BTreeMap<Kind, u64>,
}

/// The warnings that are counted together.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Kind {
    /// The path without its numbers.
    path: String,
    what: &'static str,
}

impl Kind {
    fn log(&self, count: u64) {
        let Kind { path, what } = self;
        if count > LOGGED_MAX {
            tracing::warn!(
                path,
                count,
                "{path} {what} {count} times within a minute; only the first {LOGGED_MAX} were logged"
            );
        }
    }
}

fn is_power_of_ten(count: u64) -> bool {
    count == 10_u64.pow(count.ilog10())
}

impl Period {
    /// Counts a warning, and returns the count of its kind.
    fn count(&mut self, kind: &Kind) -> u64 {
        self.since.get_or_insert_with(Instant::now);
        if let Some(count) = self.counts.get_mut(kind) {
            *count += 1;
            return *count;
        }

        if self.counts.len() == KINDS_MAX {
            self.counts.retain(|_, count| *count > 1);
        }
        if self.counts.len() < KINDS_MAX {
            self.counts.insert(kind.clone(), 1);
        }
        1
    }
}

impl Repeats {
    /// Counts a warning, and returns whether the caller should log it.
    pub(crate) fn admit(&self, path: &str, what: &'static str) -> bool {
        let since = self.0.locked().since;
        if since.is_some_and(|since| since.elapsed() >= PERIOD) {
            self.summarize();
        }

        let path = without_numbers(path);
        let kind = Kind { path, what };
        let count = self.0.locked().count(&kind);

        // A subscriber is the user's code, so it runs outside the lock.
        if is_power_of_ten(count) {
            kind.log(count);
        }
        count <= LOGGED_MAX
    }

    /// Logs the counts that have not been logged yet, and begins a new period.
    pub(crate) fn summarize(&self) {
        let period = std::mem::take(&mut *self.0.locked());
        for (kind, count) in period.counts {
            if !is_power_of_ten(count) {
                kind.log(count);
            }
        }
    }
}
