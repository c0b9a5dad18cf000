//! The keys and the values in index files.
//!
//! | First byte | Rest of the key | Value |
//! |---|---|---|
//! | 0 | the name of a resident journal | its number, and whether it has been written to |
//! | 1 | any other name | the same |
//! | 2 | a number | the journal |
//! | 3 | a number, a sequence number and a level | the runs of a [group](super::groups) |

use std::sync::Arc;

use super::files::{Files, Found, OnMiss};
use super::{Entries, Filed, Journal, Located, Run};
use crate::common::names::is_resident;
use crate::common::varint::{put, put_bytes, take, take_bytes, take_u32};
use crate::storage::StorageError;
use crate::storage::scan::Scan;

const RESIDENT: u8 = 0;
const NAME: u8 = 1;
const JOURNAL: u8 = 2;
const GROUP: u8 = 3;

pub(super) fn name_key(name: &str) -> Vec<u8> {
    let tag = if is_resident(name) { RESIDENT } else { NAME };
    [&[tag], name.as_bytes()].concat()
}

pub(super) fn journal_key(number: u64) -> Vec<u8> {
    ordered(JOURNAL, &[number])
}

pub(super) fn group_key(number: u64, group: &Run) -> Vec<u8> {
    ordered(GROUP, &[number, group.first, group.level().into()])
}

/// Encodes each number as its length and its big-endian bytes, which preserves the order.
fn ordered(tag: u8, numbers: &[u64]) -> Vec<u8> {
    let mut key = Vec::with_capacity(16);
    key.push(tag);
    for number in numbers {
        let zeros = number.leading_zeros() as usize / 8;
        key.push(8 - zeros as u8);
        key.extend_from_slice(&number.to_be_bytes()[zeros..]);
    }
    key
}

pub(super) fn put_name(into: &mut Vec<u8>, number: u64, filed: Filed) {
    put(into, number);
    put(into, filed as u64);
}

/// Returns the name, the number, and whether the journal has been written to.
fn take_name(found: &Found) -> Option<(&str, u64, bool)> {
    let name = str::from_utf8(&found.key()[1..]).ok()?;
    let value = &mut found.value();
    Some((name, take(value)?, take(value)? == Filed::Written as u64))
}

pub(super) fn put_journal(into: &mut Vec<u8>, journal: &Journal, filed: Filed, runs: &[Run]) {
    put_bytes(into, journal.name.as_bytes());
    put(into, filed as u64);
    put(into, journal.last);
    put(into, journal.deleted);
    put(into, journal.home.into());
    put(into, journal.snapshots.iter().flatten().count() as u64);
    for located in journal.snapshots.iter().flatten() {
        put(into, located.sequence);
        put(into, located.segment.into());
        put(into, located.offset.into());
        put(into, located.length.into());
        put(into, located.is_state.into());
    }
    put_runs(into, runs);
}

pub(super) fn take_journal(mut bytes: &[u8]) -> Option<Journal> {
    let bytes = &mut bytes;
    let mut journal = Journal {
        name: str::from_utf8(take_bytes(bytes)?).ok()?.into(),
        filed: match take(bytes)? {
            1 => Filed::Unnamed,
            2 => Filed::Empty,
            3 => Filed::Written,
            _ => return None,
        },
        last: take(bytes)?,
        deleted: take(bytes)?,
        home: take_u32(bytes)?,
        ..Journal::default()
    };
    for snapshot in journal.snapshots.get_mut(..take(bytes)? as usize)? {
        *snapshot = Some(Located {
            sequence: take(bytes)?,
            segment: take_u32(bytes)?,
            offset: take_u32(bytes)?,
            length: take_u32(bytes)?,
            is_state: take(bytes)? == 1,
        });
    }
    journal.tail = journal.last;
    journal.runs = take_runs(bytes)?;
    Some(journal)
}

pub(super) fn put_runs(into: &mut Vec<u8>, runs: &[Run]) {
    put(into, runs.len() as u64);
    for run in runs {
        let (kind, number, offsets) = match &run.entries {
            Entries::InTable(at) => (0, u64::from(*at), &[][..]),
            Entries::Group(level) => (1, u64::from(*level), &[][..]),
            Entries::Here(offsets) => (2, offsets.len() as u64, &offsets[..]),
        };
        put(into, kind << 1 | u64::from(run.is_cut));
        put(into, run.first);
        put(into, run.end - run.first);
        put(into, run.segment.into());
        put(into, run.bytes.into());
        put(into, number);
        for &offset in offsets {
            put(into, offset.into());
        }
    }
}

fn take_runs(mut bytes: &[u8]) -> Option<Vec<Run>> {
    let bytes = &mut bytes;
    let count = take(bytes)? as usize;
    let mut runs = Vec::with_capacity(count.min(bytes.len()));
    for _ in 0..count {
        let flags = take(bytes)?;
        let first = take(bytes)?;
        runs.push(Run {
            first,
            end: first.checked_add(take(bytes)?)?,
            segment: take_u32(bytes)?,
            bytes: take_u32(bytes)?,
            is_cut: flags & 1 == 1,
            entries: match (flags >> 1, take_u32(bytes)?) {
                (0, at) => Entries::InTable(at),
                (1, level) => Entries::Group(level.try_into().ok()?),
                (2, count) => {
                    Entries::Here((0..count).map(|_| take_u32(bytes)).collect::<Option<_>>()?)
                }
                _ => return None,
            },
        });
    }
    Some(runs)
}

impl Files {
    fn require<T>(&self, value: Option<T>) -> Result<T, StorageError> {
        value.ok_or_else(|| self.disk.damaged("an entry is missing or malformed"))
    }

    pub(super) async fn journal(&self, number: u64) -> Result<Option<Journal>, StorageError> {
        let found = self.get(&journal_key(number)).await?;
        found
            .map(|found| self.require(take_journal(found.value())))
            .transpose()
    }

    pub(super) async fn named(&self, name: &str) -> Result<Option<(u64, Journal)>, StorageError> {
        match self.get(&name_key(name)).await? {
            Some(found) => self.journal_of(&found).await.map(Some),
            None => Ok(None),
        }
    }

    async fn journal_of(&self, name: &Found) -> Result<(u64, Journal), StorageError> {
        let (name, number, _) = self.require(take_name(name))?;
        let journal = self.journal(number).await?;
        Ok((
            number,
            self.require(journal.filter(|journal| *journal.name == *name))?,
        ))
    }

    pub(super) async fn members(&self, number: u64, group: &Run) -> Result<Vec<Run>, StorageError> {
        let found = self.get(&group_key(number, group)).await?;
        self.require(found.and_then(|found| take_runs(found.value())))
    }

    pub(super) async fn resident(self) -> Result<Vec<(u64, Journal)>, StorageError> {
        let mut walk = self.seek(&[RESIDENT], false).await?;
        let mut journals = Vec::new();
        while let Some(found) = walk
            .next()
            .await?
            .filter(|entry| entry.key()[0] == RESIDENT)
        {
            if !found.value().is_empty() {
                journals.push(walk.files.journal_of(&found).await?);
            }
        }
        Ok(journals)
    }

    /// Returns up to `limit` journals from the number `first` on.
    pub(super) async fn journals(
        self,
        first: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Journal)>, StorageError> {
        let files = self.on_miss(OnMiss::ReadAhead);
        let mut walk = files.seek(&journal_key(first), false).await?;
        let mut journals = Vec::new();
        while journals.len() < limit
            && let Some(found) = walk.next().await?.filter(|entry| entry.key()[0] == JOURNAL)
        {
            if !found.value().is_empty() {
                let digits = found.key().iter().skip(2);
                let number = digits.fold(0, |number, byte| number << 8 | u64::from(*byte));
                journals.push((number, walk.files.require(take_journal(found.value()))?));
            }
        }
        Ok(journals)
    }

    /// Returns a page of the journals that have been written to and are not resident.
    pub(super) async fn names(self, scan: &Scan) -> Result<Vec<Arc<str>>, StorageError> {
        let key = |name: &String| [&[NAME], name.as_bytes()].concat();
        let start = key(&scan.start);
        let end = scan.end.as_ref().map_or(vec![NAME + 1], key);
        let from = if scan.is_backward { &end } else { &start };
        let mut walk = self.seek(from, scan.is_backward).await?;
        let mut names = Vec::new();
        while names.len() < scan.limit
            && let Some(found) = walk.next().await?
            && (&start[..]..&end[..]).contains(&found.key())
        {
            if !found.value().is_empty()
                && let (name, _, true) = walk.files.require(take_name(&found))?
            {
                names.push(name.into());
            }
        }
        Ok(names)
    }
}
