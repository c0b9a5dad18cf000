//! Limits the warnings about children of one name, of which a server has thousands.
//!
//! In each period, the first few warnings of a kind are logged, and the rest are counted. The count
//! is logged at each power of ten, with the first warning of the next period, and when the tree
//! ends. This needs no timer. Events and counters are not limited.

use std::sync::Mutex;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::log_limit::LogLimit;
use treewarden_base::sync::MutexExt;

const PERIOD: Duration = Duration::from_secs(60);
/// The number of warnings of one kind that are logged in each period.
const LOGGED_MAX: u64 = 10;

/// Returns whether the child or one of its ancestors is one of many with the same name.
pub(crate) fn is_numbered(path: &str) -> bool {
    path.contains('#')
}

/// Returns a path without the numbers that tell children of one name apart.
pub(crate) fn without_numbers(path: &str) -> String {
    let names = path.split('/').map(|name| match name.rsplit_once('#') {
        Some((name, number)) if number.parse::<u64>().is_ok() => name,
        _ => name,
    });
    names.collect::<Vec<_>>().join("/")
}

/// The recent warnings of one tree.
pub(crate) struct Repeats(Mutex<LogLimit<Kind>>);

impl Default for Repeats {
    fn default() -> Self {
        Self(Mutex::new(LogLimit::new(LOGGED_MAX, PERIOD)))
    }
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

impl Repeats {
    /// Counts a warning, and returns whether the caller should log it.
    pub(crate) fn admit(&self, path: &str, what: &'static str) -> bool {
        let now = Instant::now().into_std();
        if self.0.locked().has_expired(now) {
            self.summarize();
        }

        let path = without_numbers(path);
        let kind = Kind { path, what };
        let count = self.0.locked().count(kind.clone(), now);

        // A subscriber is the user's code, so it runs outside the lock.
        if is_power_of_ten(count) {
            kind.log(count);
        }
        count <= LOGGED_MAX
    }

    /// Logs the counts that have not been logged yet, and begins a new period.
    pub(crate) fn summarize(&self) {
        let omitted = self.0.locked().end_period();
        for (kind, omitted) in omitted {
            let count = LOGGED_MAX + omitted;
            if !is_power_of_ten(count) {
                kind.log(count);
            }
        }
    }
}
