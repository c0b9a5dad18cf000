//! Staggers the expiry dates of the certificates in one directory.

use std::{fs, path::Path, time::Duration};

use treewarden_base::{clock::wall_clock, text};
use treewarden_remote::transport::{ends, pem};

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
        let files = fs::read_dir(dir).into_iter().flatten().flatten();
        let taken = files.filter_map(|file| {
            let name = file.file_name().into_string().ok()?;
            let is_of_node = name != "ca.pem" && !name.ends_with("-key.pem");
            let path = (is_of_node && name.ends_with(".pem")).then(|| file.path())?;
            let bytes = text::read_bytes(&path, text::FILE_BYTES_MAX).ok()?;
            ends::end_of(pem::certificates(&bytes).ok()?.first()?)
        });
        Self {
            taken: taken.collect(),
            now: wall_clock(),
        }
    }

    /// Returns the validity of the next certificate in days. It is up to a tenth less than `days`,
    /// to avoid a day on which another certificate expires.
    pub(super) fn next(&mut self, days: u32) -> u32 {
        let end = |days: u32| self.now + days * DAY;
        let is_free = |days: &u32| {
            let mut taken = self.taken.iter();
            taken.all(|taken| taken.abs_diff(end(*days)) >= DAY / 2)
        };
        let free = (days - days / 10..=days).rev().find(is_free);
        let days = free.unwrap_or(days);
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
}
