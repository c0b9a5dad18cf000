//! Which node has which volume: an entry of the replicated store for each of them (pure).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// What this version writes. Greater ones are not read.
const VERSION: u32 = 1;

/// Who has copies of a volume, by their ids and nodes. New fields go to the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Assignment {
    /// Which volume this is, of all that ever had its number.
    pub(crate) group: u64,
    pub(crate) copies: BTreeMap<u64, String>,
    /// Those that had one before. They go on until the others have everything.
    pub(crate) leaving: BTreeMap<u64, String>,
    pub(crate) stage: Stage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Stage {
    /// It was not founded yet, so nothing can be in it.
    New,
    /// The copies are about to be these.
    Changing,
    Settled,
}

impl Assignment {
    pub(crate) fn has(&self, id: u64) -> bool {
        self.copies.contains_key(&id) || self.leaving.contains_key(&id)
    }

    pub(crate) fn node(&self, id: u64) -> Option<&str> {
        let node = self.copies.get(&id).or_else(|| self.leaving.get(&id));
        node.map(String::as_str)
    }

    /// Returns whether the volume still lists a replica on `node` that the node no longer has,
    /// because its replicas now have the ID `id`.
    pub(crate) fn has_lost_replica(&self, node: &str, id: u64) -> bool {
        let mut replicas = self.copies.iter().chain(&self.leaving);
        replicas.any(|(other, name)| name == node && *other != id)
    }

    /// Everything is as it should be.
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

/// What becomes of a copy that a node has on its disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Used,
    /// Others have everything.
    Removed,
    /// The volume began anew meanwhile. Nobody says that others have what is in this one.
    Kept,
    /// Nobody knows of the volume, so the table was lost, and not the copy.
    Unknown,
}

/// Copies are removed for one reason alone: the table names others for the same volume.
pub(crate) fn fate(known: Option<&Assignment>, group: u64, id: u64) -> Fate {
    match known {
        None => Fate::Unknown,
        Some(known) if known.group != group => Fate::Kept,
        Some(known) if known.has(id) => Fate::Used,
        Some(_) => Fate::Removed,
    }
}

/// An entry that this node can't read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TableError {
    #[error(
        "a volume assignment has format {found}, but this version reads only up to format {VERSION}; upgrade this node"
    )]
    Newer { found: u32 },
    #[error("failed to decode a volume assignment in the Raft store: {0}")]
    Unreadable(String),
}

/// Under which keys they are.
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
            copies: BTreeMap::from([(1, "a".into())]),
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
            copies: BTreeMap::from([(1, "a".into())]),
            leaving: BTreeMap::from([(2, "b".into())]),
            stage: Stage::Changing,
        };
        // Nodes of this version write it so; others have to read it for ever.
        let written = [1, 7, 1, 1, 1, b'a', 1, 2, 1, b'b', 1];
        assert_eq!(assignment.encode(), written);
        assert_eq!(Assignment::decode(&written).as_ref(), Ok(&assignment));
        let newer = Assignment::decode(&[2, 7]);
        assert_eq!(newer, Err(TableError::Newer { found: 2 }));
        assert_eq!(volume_of("shop", &key("shop", 12)), Some(12));
    }
}
