//! Decides whether the writer briefly waits for the callers of the last commit to append again.
//! Sans-I/O.
//!
//! Callers that await each acknowledgement append again within microseconds. If the next sync
//! starts with the first of them, the others miss it. From then on two groups alternate, and each
//! waits for two syncs. The writer therefore spins until the previous callers are back, for at most
//! a fraction of a sync's duration. If that does not help, as with callers that arrive at random,
//! it tries less and less often.

use std::time::Duration;

/// The longest wait. It is short, because the writer spins while it waits.
const WAIT_MAX: Duration = Duration::from_micros(200);
/// The maximum number of commits that skip the wait between two unsuccessful waits.
const SKIPS_MAX: u32 = 128;

/// Decides how long group commit waits for more appends. The benchmarks use it for other databases.
#[derive(Debug, Default)]
pub struct Gathering {
    /// The number of commits to skip after the next unsuccessful wait. It doubles with each
    /// unsuccessful wait, and halves with each successful one.
    skips: u32,
    skips_left: u32,
}

impl Gathering {
    /// Returns how long to wait after a commit that took `took`, or `None` to skip the wait.
    pub(crate) fn wait_limit(&mut self, took: Duration) -> Option<Duration> {
        if self.skips_left > 0 {
            self.skips_left -= 1;
            return None;
        }
        Some((took / 2).min(WAIT_MAX))
    }

    /// Records whether all expected appends arrived during the wait.
    pub fn waited(&mut self, have_all_come: bool) {
        if have_all_come {
            self.skips /= 2;
        } else {
            self.skips_left = self.skips;
            self.skips = (2 * self.skips).clamp(1, SKIPS_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wait_backs_off_while_it_does_not_help() {
        let mut gathering = Gathering::default();
        let mut waits = |helps| {
            let mut group = || {
                gathering
                    .wait_limit(Duration::from_secs(1))
                    .map(|_| gathering.waited(helps))
            };
            (0..1000).filter_map(|_| group()).count()
        };
        assert_eq!(waits(true), 1000);
        assert!(waits(false) < 20);
        assert!(waits(true) > 850);
    }
}
