//! [`Ages`]: how long the backups of an archive are known to have existed. Sans-I/O.
//!
//! The time in a backup's ID comes from a wall clock, which can be wrong by any amount. Retention
//! therefore counts only the time that a process has measured on its monotonic clock. Processes
//! share their measurements through a file in the archive. Each measurement is a lower bound, so
//! the larger of two is one as well, and losing the file only keeps backups for longer.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use super::names::Id;

/// The age of each backup at some instant.
#[derive(Default)]
pub(super) struct Ages(BTreeMap<Id, (Duration, Instant)>);

impl Ages {
    /// Notes that exactly these backups existed before `now`.
    pub(super) fn observe(&mut self, ids: &BTreeSet<Id>, now: Instant) {
        self.0.retain(|id, _| ids.contains(id));
        for id in ids {
            self.0.entry(*id).or_insert((Duration::ZERO, now));
        }
    }

    pub(super) fn of(&self, id: Id, now: Instant) -> Duration {
        self.0
            .get(&id)
            .map_or(Duration::ZERO, |&(age, at)| age.saturating_add(now - at))
    }

    /// Adopts the higher ages of a file that was read before `now`. A damaged file has none.
    pub(super) fn merge(&mut self, file: &[u8], now: Instant) {
        for (id, age) in decode(file).into_iter().flatten() {
            if self.0.contains_key(&id) && age > self.of(id, now) {
                self.0.insert(id, (age, now));
            }
        }
    }

    /// Returns a checksum line, and a line `ID MILLISECONDS` for each backup.
    pub(super) fn encode(&self, now: Instant) -> String {
        let line = |id: &Id| format!("{id} {}\n", self.of(*id, now).as_millis());
        let lines: String = self.0.keys().map(line).collect();
        format!("{}\n{lines}", header(&lines))
    }
}

fn header(lines: &str) -> String {
    format!("ages 1 {:08x}", crc32c::crc32c(lines.as_bytes()))
}

fn decode(file: &[u8]) -> Option<Vec<(Id, Duration)>> {
    let (first, lines) = str::from_utf8(file).ok()?.split_once('\n')?;
    let entry = |line: &str| {
        let (id, age_ms) = line.split_once(' ')?;
        Some((Id::parse(id)?, Duration::from_millis(age_ms.parse().ok()?)))
    };
    (first == header(lines)).then(|| lines.lines().map(entry).collect())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damaged_file_adds_no_age() {
        let id = Id {
            number: 1,
            at_ms: 5,
        };
        let start = Instant::now();
        let after_merging = |file: &[u8]| {
            let mut ages = Ages::default();
            ages.observe(&[id].into(), start);
            ages.merge(file, start);
            ages
        };
        let age = Duration::from_secs(100);
        let file = after_merging(b"").encode(start + age).into_bytes();
        assert_eq!(after_merging(&file).of(id, start), age);
        for index in 0..file.len() {
            let mut damaged = file.clone();
            damaged[index] ^= 8;
            assert_eq!(after_merging(&damaged).of(id, start), Duration::ZERO);
            assert_eq!(after_merging(&file[..index]).of(id, start), Duration::ZERO);
        }
    }
}
