//! Whether the writer waits a moment for those whom it has just answered (pure).
//!
//! Writers that wait for each answer are back within microseconds. If the next sync begins with the first of them, the others miss it, and from then on two halves
//! take turns, each waiting for two syncs. So the writer stays awake until as many are there as before, for a small part of what a sync takes. Where that is in vain,
//! as with writers that come at random, it tries less and less often.

use std::time::Duration;

/// It keeps a processor busy meanwhile.
const WAIT_MAX: Duration = Duration::from_micros(200);
/// So many groups lie between two attempts that were in vain, at most.
const SKIPS_MAX: u32 = 128;

/// Decides how long group commit waits for more appends. The benchmarks use it for other databases.
#[derive(Debug, Default)]
pub struct Gathering {
    /// Rises with each wait in vain, and falls with each other one.
    skips: u32,
    skips_left: u32,
}

impl Gathering {
    /// Returns how long to wait after a commit that took `took`, or `None` to skip the wait.
    pub fn wait_limit(&mut self, took: Duration) -> Option<Duration> {
        if self.skips_left > 0 {
            self.skips_left -= 1;
            return None;
        }
        Some((took / 2).min(WAIT_MAX))
    }

    /// Records whether all expected appends arrived during the wait.
    pub fn waited(&mut self, have_all_come: bool) {
        match have_all_come {
            true => self.skips /= 2,
            false => {
                self.skips_left = self.skips;
                self.skips = (2 * self.skips).clamp(1, SKIPS_MAX);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_waits_each_time_while_that_helps_and_seldom_while_it_does_not() {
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
