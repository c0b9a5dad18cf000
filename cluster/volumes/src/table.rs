//! The assignment table, which has one entry in the Raft store for each volume (sans-I/O).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The format that this version writes. It rejects newer formats.
const VERSION: u32 = 1;

/// The replicas of a volume, as node names by replica ID. Stored: add new fields at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Assignment {
    /// The ID of the Raft group. It differs between volumes that had the same number.
    pub(crate) group: u64,
    pub(crate) replicas: BTreeMap<u64, String>,
    /// The previous replicas, which keep running until their replacements have all data.
    pub(crate) leaving: BTreeMap<u64, String>,
    pub(crate) stage: Stage,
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
        postcard::to_allocvec(&(VERSION, self)).expect("it can be written")
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, TableError> {
        let unreadable = |error: postcard::Error| TableError::Unreadable(error.to_string());
        let (version, rest): (u32, _) = postcard::take_from_bytes(bytes).map_err(unreadable)?;
        if version > VERSION {
            return Err(TableError::Newer { found: version });
        }
        postcard::from_bytes(rest).map_err(unreadable)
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

/// The reason why an assignment could not be decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TableError {
    #[error(
        "a volume assignment has format {found}, but this version reads only up to format \
         {VERSION}; upgrade this node"
    )]
    Newer { found: u32 },
    #[error("failed to decode a volume assignment in the Raft store: {0}")]
    Unreadable(String),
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
    fn a_copy_is_removed_only_when_others_have_its_volume() {
        let known = Assignment {
            group: 7,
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

    #[test]
    fn an_assignment_is_read_as_it_was_written_and_later_formats_are_named() {
        let assignment = Assignment {
            group: 7,
            replicas: BTreeMap::from([(1, "a".into())]),
            leaving: BTreeMap::from([(2, "b".into())]),
            stage: Stage::Changing,
        };
        // Released nodes write these bytes, so every later version must read them.
        let written = [1, 7, 1, 1, 1, b'a', 1, 2, 1, b'b', 1];
        assert_eq!(assignment.encode(), written);
        assert_eq!(Assignment::decode(&written).as_ref(), Ok(&assignment));
        let newer = Assignment::decode(&[2, 7]);
        assert_eq!(newer, Err(TableError::Newer { found: 2 }));
        assert_eq!(volume_of("shop", &key("shop", 12)), Some(12));
    }
}
