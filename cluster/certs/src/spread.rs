//! Staggers the expiry dates of the certificates in one directory.

use std::{path::Path, time::Duration};

use treewarden_base::clock::wall_clock;
use treewarden_remote::transport::ends;

use super::node_certificates;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// The expiry times of certificates, as time since the Unix epoch.
#[derive(Debug, Default)]
pub(super) struct Spread {
    taken: Vec<Duration>,
    now: Duration,
}

impl Spread {
    /// Collects the expiry times of the node certificates in `dir`. Unreadable files are ignored.
    pub(super) fn of(dir: &Path) -> Self {
        let taken = node_certificates(dir).filter_map(|(_, der)| ends::end_of(&der.into()));
        Self {
            taken: taken.collect(),
            now: wall_clock(),
        }
    }

    /// Returns the validity of the next certificate in days. It is up to a tenth less than `days`,
    /// and ends on the latest of the days on which the fewest certificates expire.
    pub(super) fn next(&mut self, days: u32) -> u32 {
        let end = |days: u32| self.now + days * DAY;
        let expiring = |days: &u32| {
            let is_near = |taken: &&Duration| taken.abs_diff(end(*days)) < DAY / 2;
            self.taken.iter().filter(is_near).count()
        };

        // One more day than there are certificates includes a free one.
        let candidates = (days - days / 10..=days).rev().take(self.taken.len() + 1);
        let days = candidates.min_by_key(expiring).unwrap_or(days);
        self.taken.push(end(days));
        days
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificates_expire_on_different_days_where_possible() {
        let mut spread = Spread {
            taken: vec![364 * DAY + DAY / 3],
            now: Duration::ZERO,
        };
        assert_eq!([0; 3].map(|_| spread.next(365)), [365, 363, 362]);
        assert_eq!([0; 4].map(|_| spread.next(20)), [20, 19, 18, 20]);
        assert_eq!([0; 2].map(|_| spread.next(1)), [1, 1]);
    }

    #[test]
    fn more_certificates_than_days_are_spread_evenly() {
        let mut spread = Spread::default();
        assert_eq!([0; 6].map(|_| spread.next(20)), [20, 19, 18, 20, 19, 18]);
    }
}
