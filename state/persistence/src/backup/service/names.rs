//! The names of a backup's files, and which of them have expired. Sans-I/O.
//!
//! A *chain* is a full backup and the incremental ones that build on it. Its directory is named
//! after the full backup, and holds `ID.manifest` and `ID.N.pack` for each of its backups. The
//! manifest is written last, so a backup without one is unfinished.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use crate::backup::{Moment, Utc};

/// The files of an unfinished backup are removed after this time, if a later one has finished.
const ABANDONED_AFTER: Duration = Duration::from_secs(24 * 3600);

/// The ID of a backup, such as `000042-20261221T031500.250Z`. The number orders the backups,
/// whatever the clocks do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id {
    pub(super) number: u64,
    /// When the backup started. It has every write that was acknowledged before.
    pub(super) at_ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Manifest,
    Pack(u32),
    /// A file that is being written, with a random number.
    Temporary(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name {
    pub(super) id: Id,
    pub(super) chain: Id,
    pub(super) kind: Kind,
}

impl Id {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (number, time) = text.split_once('-')?;
        let fields = [0..4, 4..6, 6..11, 11..13, 13..time.len()].map(|field| time.get(field));
        let [
            Some(year),
            Some(month),
            Some(day_hour),
            Some(minute),
            Some(rest),
        ] = fields
        else {
            return None;
        };
        let time = format!("{year}-{month}-{day_hour}:{minute}:{rest}");
        let (Ok(number), Ok(Moment::Time(at_ms))) = (number.parse::<u32>(), time.parse()) else {
            return None;
        };
        let number = number.into();
        Some(Self { number, at_ms }).filter(|id| id.to_string() == text)
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = Utc(self.at_ms).to_string().replace(" UTC", "");
        let time = time.replace(['-', ':'], "").replace(' ', "T");
        write!(f, "{:06}-{time}.{:03}Z", self.number, self.at_ms % 1000)
    }
}

impl Name {
    pub(super) fn parse(chain: Id, file: &str) -> Option<Self> {
        let (id, rest) = file.split_at(file.find("Z.")? + 1);
        let kind = match rest[1..].split_once('.') {
            None if rest == ".manifest" => Kind::Manifest,
            Some((number, "pack")) => Kind::Pack(number.parse().ok()?),
            Some((number, "tmp")) => Kind::Temporary(number.parse().ok()?),
            _ => return None,
        };
        let id = Id::parse(id)?;
        Some(Self { id, chain, kind })
    }

    pub(super) fn with(self, kind: Kind) -> Self {
        Self { kind, ..self }
    }

    pub(super) fn path(self) -> PathBuf {
        PathBuf::from(self.chain.to_string()).join(match self.kind {
            Kind::Manifest => format!("{}.manifest", self.id),
            Kind::Pack(number) => format!("{}.{number}.pack", self.id),
            Kind::Temporary(number) => format!("{}.{number}.tmp", self.id),
        })
    }
}

/// Returns the files to remove, in an order that keeps every remaining backup complete.
///
/// A chain expires as a whole once its last backup is older than `keep`. The chain with the
/// newest backup never expires.
pub(super) fn expired(files: &[Name], age: impl Fn(Id) -> Duration, keep: Duration) -> Vec<Name> {
    let manifests = files.iter().filter(|file| file.kind == Kind::Manifest);
    let Some(newest) = manifests.clone().max() else {
        return Vec::new();
    };
    let finished: BTreeSet<Id> = manifests.clone().map(|file| file.id).collect();
    let mut latest = BTreeMap::new();
    for file in manifests {
        let id = latest.entry(file.chain).or_insert(file.id);
        *id = file.id.max(*id);
    }
    let is_expired = |file: &Name| {
        if finished.contains(&file.id) {
            let latest = latest.get(&file.chain);
            file.chain != newest.chain && latest.is_some_and(|id| age(*id) > keep)
        } else {
            file.id < newest.id && age(file.id) > ABANDONED_AFTER.min(keep)
        }
    };
    let mut expired: Vec<_> = files.iter().copied().filter(is_expired).collect();
    expired.sort_by_key(|file| (file.kind != Kind::Manifest, std::cmp::Reverse(file.id)));
    expired
}
