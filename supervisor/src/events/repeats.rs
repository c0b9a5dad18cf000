//! Limits the warnings about children of one name, of which a server has thousands.
//!
//! In each period, the first few warnings of a kind are logged, and the rest are counted. The count
//! is logged at each power of ten, with the first warning of the next period, and when the tree
//! ends. This needs no timer. Events and counters are not limited.

use std::sync::Mutex;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

const PERIOD: Duration = Duration::from_secs(60);
/// The number of warnings of one kind that are logged in each period.
const LOGGED_MAX: u64 = 10;
/// The number of kinds that are counted in each period. A further kind replaces one that has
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
pub(crate) struct Repeats(Mutex<Vec<Repeated>>);

#[derive(Clone)]
struct Repeated {
    path: String,
    what: &'static str,
    since: Instant,
    count: u64,
}

impl Repeated {
    fn is_at_power_of_ten(&self) -> bool {
        self.count == 10_u64.pow(self.count.ilog10())
    }

    fn log(&self) {
        let Repeated {
            path, what, count, ..
        } = self;
        if *count > LOGGED_MAX {
            tracing::warn!(
                path,
                count,
                "{path} {what} {count} times within a minute; only the first {LOGGED_MAX} were logged"
            );
        }
    }
}

impl Repeats {
    /// Counts a warning, and returns whether the caller should log it.
    ///
    /// A *kind* of warning is the pair of `what` and the path without its numbers.
    pub(crate) fn admit(&self, path: &str, what: &'static str) -> bool {
        // All kinds share one period, which begins with the oldest entry.
        let is_over = |oldest: &Repeated| oldest.since.elapsed() >= PERIOD;
        if self.0.locked().first().is_some_and(is_over) {
            self.summarize();
        }

        let path = without_numbers(path);
        let mut kinds = self.0.locked();
        let Some(known) = kinds
            .iter_mut()
            .find(|known| known.what == what && known.path == path)
        else {
            // The first entry stays, because it marks the beginning of the period.
            if kinds.len() == KINDS_MAX
                && let Some(single) = (1..KINDS_MAX).find(|at| kinds[*at].count == 1)
            {
                kinds.remove(single);
            }
            if kinds.len() < KINDS_MAX {
                kinds.push(Repeated {
                    path,
                    what,
                    since: Instant::now(),
                    count: 1,
                });
            }
            return true;
        };
        known.count += 1;

        // A subscriber is the user's code, so it runs outside the lock.
        let known = known.clone();
        drop(kinds);
        if known.is_at_power_of_ten() {
            known.log();
        }
        known.count <= LOGGED_MAX
    }

    /// Logs the counts that have not been logged yet, and begins a new period.
    pub(crate) fn summarize(&self) {
        let kinds = std::mem::take(&mut *self.0.locked());
        for kind in kinds.iter().filter(|kind| !kind.is_at_power_of_ten()) {
            kind.log();
        }
    }
}
