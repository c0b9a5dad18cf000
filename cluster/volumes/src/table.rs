//! The assignment table, which has one entry in the Raft store for each volume (sans-I/O).

use std::collections::BTreeMap;
use std::num::NonZeroU16;

use serde::{Deserialize, Serialize};
use treewarden_runtime::wire::codec;

/// The newest format that this version reads.
const VERSION: u32 = 2;
/// The number of volumes in a new set, unless it is configured.
pub(crate) const DEFAULT_VOLUMES: u16 = 3;
/// The default of release 0.1.1, whose sets do not record the number.
const UNRECORDED_VOLUMES: u16 = 16;

/// The assignments by volume, with their revisions.
pub(crate) type Table = BTreeMap<u16, (Assignment, u64)>;

/// Returns the number of volumes, or `None` until it is known. Volume 0 decides, because it is
/// created first and with a conditional write.
pub(crate) fn volumes(configured: Option<u16>, table: &Table) -> Option<u16> {
    configured.or_else(|| {
        let count = table.get(&0)?.0.count;
        Some(count.unwrap_or(UNRECORDED_VOLUMES))
    })
}

/// Returns the number of volumes that each assignment records. A set that was created without that
/// record never gets one.
pub(crate) fn count_to_record(configured: Option<u16>, table: &Table) -> Option<u16> {
    if table.is_empty() {
        return Some(configured.unwrap_or(DEFAULT_VOLUMES));
    }
    table.get(&0)?.0.count
}

/// The replicas of a volume, as node names by replica ID. Stored: add new fields at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Assignment {
    /// The ID of the Raft group. It differs between volumes that had the same number.
    pub(crate) group: u64,
    pub(crate) replicas: BTreeMap<u64, String>,
    /// The previous replicas, which keep running until their replacements have all data.
    pub(crate) leaving: BTreeMap<u64, String>,
    pub(crate) stage: Stage,
    /// The number of volumes in the set. It is stored after the other fields: always in format 2,
    /// and optionally in format 1.
    #[serde(skip)]
    pub(crate) count: Option<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Stage {
    /// The group has not been bootstrapped, so it holds no data.
    New,
    /// The membership is being changed to the listed replicas.
    Changing,
    Settled,
}

impl Assignment {
    pub(crate) fn has(&self, id: u64) -> bool {
        self.replicas.contains_key(&id) || self.leaving.contains_key(&id)
    }

    pub(crate) fn node(&self, id: u64) -> Option<&str> {
        let node = self.replicas.get(&id).or_else(|| self.leaving.get(&id));
        node.map(String::as_str)
    }

    /// Returns whether the volume still lists a replica on `node` that the node no longer has,
    /// because its replicas now have the ID `id`.
    pub(crate) fn has_lost_replica(&self, node: &str, id: u64) -> bool {
        let mut replicas = self.replicas.iter().chain(&self.leaving);
        replicas.any(|(other, name)| name == node && *other != id)
    }

    /// Returns this assignment with its change completed.
    pub(crate) fn settled(&self) -> Self {
        Self {
            leaving: BTreeMap::new(),
            stage: Stage::Settled,
            ..self.clone()
        }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let encoded = match self.count {
            None => postcard::to_vec(&(1_u32, self)),
            Some(count) => postcard::to_vec(&(VERSION, self, count)),
        };
        encoded.expect("it can be written")
    }

    /// Rejects a configured number of volumes that differs from the recorded one.
    pub(crate) fn check_count(&self, configured: Option<u16>) -> Result<(), TableError> {
        match (configured, self.count) {
            (Some(configured), Some(recorded)) if configured != recorded => {
                Err(TableError::OtherCount {
                    configured,
                    recorded,
                })
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, TableError> {
        let unreadable = |error| TableError::Unreadable(codec::describe(error));
        let (version, rest): (u32, _) = postcard::take_from_bytes(bytes).map_err(unreadable)?;
        if version > VERSION {
            return Err(TableError::Newer { found: version });
        }
        let (assignment, rest): (Self, _) = postcard::take_from_bytes(rest).map_err(unreadable)?;
        if rest.is_empty() && version < 2 {
            return Ok(assignment);
        }
        let volumes: NonZeroU16 = postcard::from_bytes(rest).map_err(unreadable)?;
        let count = Some(volumes.get());
        Ok(Self {
            count,
            ..assignment
        })
    }
}

/// What a node does with a replica that it has on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Used,
    /// The volume has moved to other nodes, so the replica is deleted.
    Removed,
    /// The volume was recreated as another group. The replica is kept, because its data may exist
    /// nowhere else.
    Kept,
    /// The table has no such volume, which means that the table was lost.
    Unknown,
}

/// Returns the fate of a replica. It is deleted only if the table lists other replicas for the same
/// group.
pub(crate) fn fate(known: Option<&Assignment>, group: u64, id: u64) -> Fate {
    match known {
        None => Fate::Unknown,
        Some(known) if known.group != group => Fate::Kept,
        Some(known) if known.has(id) => Fate::Used,
        Some(_) => Fate::Removed,
    }
}

/// The reason why an assignment cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TableError {
    #[error(
        "a volume assignment has format {found}, but this version reads only up to format \
         {VERSION}; upgrade this node"
    )]
    Newer { found: u32 },
    #[error("failed to decode a volume assignment in the Raft store: {0}")]
    Unreadable(String),
    #[error(
        "the configuration has {configured} volumes, but the set was created with {recorded}, and \
         the number cannot be changed; call `VolumesConfig::volumes({recorded})`"
    )]
    OtherCount { configured: u16, recorded: u16 },
}

/// Returns the prefix of the keys of all assignments.
pub(crate) fn prefix(name: &str) -> String {
    format!("volumes/{name}/")
}

pub(crate) fn key(name: &str, volume: u16) -> String {
    format!("{}{volume:05}", prefix(name))
}

pub(crate) fn volume_of(name: &str, found: &str) -> Option<u16> {
    let volume = found.strip_prefix(&prefix(name))?.parse().ok()?;
    (key(name, volume) == found).then_some(volume)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replica_is_deleted_only_if_its_volume_has_other_replicas() {
        let known = Assignment {
            group: 7,
            count: None,
            replicas: BTreeMap::from([(1, "a".into())]),
            leaving: BTreeMap::from([(2, "b".into())]),
            stage: Stage::Changing,
        };
        assert_eq!(fate(Some(&known), 7, 1), Fate::Used);
        assert_eq!(fate(Some(&known), 7, 2), Fate::Used);
        assert_eq!(fate(Some(&known), 7, 3), Fate::Removed);
        assert_eq!(fate(Some(&known), 6, 3), Fate::Kept);
        assert_eq!(fate(None, 7, 1), Fate::Unknown);
    }

    fn table_with(count: Option<u16>) -> Table {
        let first = Assignment {
            group: 7,
            replicas: BTreeMap::new(),
            leaving: BTreeMap::new(),
            stage: Stage::Settled,
            count,
        };
        Table::from([(0, (Assignment::decode(&first.encode()).unwrap(), 1))])
    }

    #[test]
    fn a_set_of_an_earlier_release_keeps_its_number_of_volumes() {
        assert_eq!(volumes(None, &Table::new()), None);
        let unrecorded = table_with(None);
        assert_eq!(unrecorded[&0].0.encode(), [1, 7, 0, 0, 2]);
        assert_eq!(volumes(None, &unrecorded), Some(16));
        assert_eq!(volumes(Some(4), &unrecorded), Some(4));
        assert_eq!(count_to_record(None, &unrecorded), None);
    }

    #[test]
    fn a_new_set_records_its_number_of_volumes_and_rejects_another() {
        assert_eq!(count_to_record(Some(5), &Table::new()), Some(5));
        let new = table_with(count_to_record(None, &Table::new()));
        assert_eq!(volumes(None, &new), Some(3));
        assert_eq!(count_to_record(None, &new), Some(3));
        assert_eq!(new[&0].0.encode(), [2, 7, 0, 0, 2, 3]);
        assert!(Assignment::decode(&[2, 7, 0, 0, 2]).is_err());
        assert!(Assignment::decode(&[2, 7, 0, 0, 2, 0]).is_err());
        new[&0].0.check_count(Some(3)).unwrap();
        let error = new[&0].0.check_count(Some(16)).unwrap_err().to_string();
        assert!(error.contains("volumes(3)"), "{error}");

        // Releases up to 0.1.7 stored a configured number in format 1.
        assert_eq!(Assignment::decode(&[1, 7, 0, 0, 2, 3]).unwrap(), new[&0].0);
    }

    #[test]
    fn assignment_round_trips_and_later_formats_are_reported() {
        let assignment = Assignment {
            group: 7,
            count: None,
            replicas: BTreeMap::from([(1, "a".into())]),
            leaving: BTreeMap::from([(2, "b".into())]),
            stage: Stage::Changing,
        };
        // Stored assignments have these bytes, so every later version must read them.
        let written = [1, 7, 1, 1, 1, b'a', 1, 2, 1, b'b', 1];
        assert_eq!(assignment.encode(), written);
        assert_eq!(Assignment::decode(&written).as_ref(), Ok(&assignment));
        let newer = Assignment::decode(&[3, 7]);
        assert_eq!(newer, Err(TableError::Newer { found: 3 }));
        assert_eq!(volume_of("shop", &key("shop", 12)), Some(12));
    }
}
