//! What all copies of a volume agree on (pure): folders with one writer each, and how long their files are.
//!
//! The bytes are not here. Each step says what is to be done with them, and [`Disk`](super::disk::Disk) does it.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::SharedBytes;
use treewarden_consensus::raft;

/// A step. Written to disks and sent to other nodes: new variants go to the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Command {
    /// Somebody begins to write to a folder. Whoever did so before can't any more.
    Claim {
        folder: String,
        /// The new epoch is higher than this.
        floor: u64,
    },
    Write {
        folder: String,
        epoch: u64,
        /// Counts the writes of an epoch from 1 on: one that comes twice is done once.
        number: u64,
        changes: Vec<Change>,
    },
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Claim { folder, .. } => write!(f, "claim {folder}"),
            Self::Write { folder, number, .. } => write!(f, "write {number} to {folder}"),
        }
    }
}

impl raft::Command for Command {
    fn size(&self) -> usize {
        match self {
            Self::Claim { folder, .. } => folder.len(),
            Self::Write {
                folder, changes, ..
            } => folder.len() + changes.iter().map(Change::size).sum::<usize>(),
        }
    }
}

/// A change of one file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    Create {
        file: String,
    },
    Append {
        file: String,
        offset: u64,
        bytes: SharedBytes,
    },
    Cut {
        file: String,
        length: u64,
    },
    Remove {
        file: String,
    },
}

impl Change {
    /// Returns the approximate size of the change in bytes.
    pub(crate) fn size(&self) -> usize {
        const OVERHEAD: usize = 32;
        match self {
            Self::Append { file, bytes, .. } => OVERHEAD + file.len() + bytes.len(),
            Self::Create { file } | Self::Cut { file, .. } | Self::Remove { file } => {
                OVERHEAD + file.len()
            }
        }
    }
}

/// What came of a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// Of what is no step: a leader began, or the copies changed.
    Nothing,
    Claimed {
        epoch: u64,
    },
    Written,
    /// Somebody else writes to the folder now.
    Fenced {
        epoch: u64,
    },
    /// It makes no sense.
    Refused(String),
}

/// What a step means for the bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    Create(u64),
    Write {
        id: u64,
        offset: u64,
        bytes: SharedBytes,
    },
    /// What lies behind this length is gone with the next write.
    Cut {
        id: u64,
        length: u64,
    },
    Remove(u64),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct State {
    folders: BTreeMap<String, Folder>,
    /// Of the last file. None is used twice, so the same one is the same file on every copy.
    last_id: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Folder {
    epoch: u64,
    /// Of the last write in this epoch.
    number: u64,
    /// What was wrong with a write. Nothing more is written in this epoch: its writer doesn't know what there is.
    broken: Option<String>,
    files: BTreeMap<String, FileState>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FileState {
    pub(crate) id: u64,
    pub(crate) length: u64,
    /// How often it was cut. Two copies with the same number have the same bytes, as far as both reach.
    pub(crate) cuts: u64,
}

impl State {
    /// Takes a step, and says what has to be done with the bytes.
    pub(crate) fn apply(&mut self, command: &Command) -> (Outcome, Vec<Effect>) {
        match command {
            Command::Claim { folder, floor } => {
                let found = self.folders.entry(folder.clone()).or_default();
                found.epoch = found.epoch.max(*floor) + 1;
                (found.number, found.broken) = (0, None);
                let epoch = found.epoch;
                (Outcome::Claimed { epoch }, Vec::new())
            }
            Command::Write {
                folder,
                epoch,
                number,
                changes,
            } => {
                let Some(found) = self.folders.get_mut(folder) else {
                    return refused("nobody has claimed the folder");
                };
                if found.epoch != *epoch {
                    let epoch = found.epoch;
                    return (Outcome::Fenced { epoch }, Vec::new());
                }
                if let Some(why) = &found.broken {
                    return refused(why);
                }
                if *number <= found.number {
                    return (Outcome::Written, Vec::new());
                }
                let mut effects = Vec::new();
                let mut written = match *number == found.number + 1 {
                    true => Ok(()),
                    false => Err(format!("write {} is missing", found.number + 1)),
                };
                for change in changes {
                    let effect = written.and_then(|()| found.change(change, &mut self.last_id));
                    written = effect.map(|effect| effects.extend(effect));
                }
                found.number = *number;
                let outcome = match written {
                    Ok(()) => Outcome::Written,
                    Err(why) => {
                        found.broken = Some(why.clone());
                        Outcome::Refused(why)
                    }
                };
                (outcome, effects)
            }
        }
    }

    /// How short these steps would make the files that they cut, at most, by id.
    pub(crate) fn shortest<'c>(
        &self,
        steps: impl Iterator<Item = &'c Command>,
    ) -> BTreeMap<u64, u64> {
        let (mut state, mut shortest) = (self.clone(), BTreeMap::new());
        for effect in steps.flat_map(|step| state.apply(step).1) {
            if let Effect::Cut { id, length } = effect {
                let least = shortest.entry(id).or_insert(length);
                *least = length.min(*least);
            }
        }
        shortest
    }

    /// The files of a folder with their lengths.
    pub(crate) fn list(&self, folder: &str) -> Vec<(String, u64)> {
        let files = self.folders.get(folder).map(|folder| folder.files.iter());
        let files = files.into_iter().flatten();
        files
            .map(|(name, file)| (name.clone(), file.length))
            .collect()
    }

    /// The same with all that tells whether their bytes have changed.
    pub(crate) fn files_of(&self, folder: &str) -> BTreeMap<String, FileState> {
        let files = self.folders.get(folder).map(|folder| folder.files.clone());
        files.unwrap_or_default()
    }

    pub(crate) fn find(&self, folder: &str, file: &str) -> Option<FileState> {
        self.folders.get(folder)?.files.get(file).copied()
    }

    pub(crate) fn files(&self) -> impl Iterator<Item = FileState> {
        self.folders
            .values()
            .flat_map(|folder| folder.files.values().copied())
    }

    /// How many bytes all files have.
    pub(crate) fn bytes(&self) -> u64 {
        self.files().map(|file| file.length).sum()
    }

    pub(crate) fn folders(&self) -> usize {
        self.folders.len()
    }
}

fn refused(why: &str) -> (Outcome, Vec<Effect>) {
    (Outcome::Refused(why.to_owned()), Vec::new())
}

impl Folder {
    fn change(&mut self, change: &Change, last_id: &mut u64) -> Result<Option<Effect>, String> {
        let missing = |file: &str| format!("there is no file {file}");
        match change {
            Change::Create { file } => {
                if self.files.contains_key(file) {
                    return Err(format!("there is a file {file} already"));
                }
                *last_id += 1;
                let created = FileState {
                    id: *last_id,
                    ..FileState::default()
                };
                self.files.insert(file.clone(), created);
                Ok(Some(Effect::Create(created.id)))
            }
            Change::Append {
                file,
                offset,
                bytes,
            } => {
                let found = self.files.get_mut(file).ok_or_else(|| missing(file))?;
                if found.length != *offset {
                    let length = found.length;
                    return Err(format!("{file} ends at {length}, and not at {offset}"));
                }
                found.length += bytes.len() as u64;
                Ok(Some(Effect::Write {
                    id: found.id,
                    offset: *offset,
                    bytes: bytes.clone(),
                }))
            }
            Change::Cut { file, length } => {
                let found = self.files.get_mut(file).ok_or_else(|| missing(file))?;
                if *length >= found.length {
                    return Ok(None);
                }
                found.length = *length;
                found.cuts += 1;
                Ok(Some(Effect::Cut {
                    id: found.id,
                    length: *length,
                }))
            }
            Change::Remove { file } => {
                let found = self.files.remove(file).ok_or_else(|| missing(file))?;
                Ok(Some(Effect::Remove(found.id)))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claim(state: &mut State, floor: u64) -> u64 {
        let folder = "a".to_owned();
        match state.apply(&Command::Claim { folder, floor }) {
            (Outcome::Claimed { epoch }, _) => epoch,
            other => panic!("{other:?}"),
        }
    }

    fn write(state: &mut State, epoch: u64, number: u64, changes: Vec<Change>) -> Outcome {
        let folder = "a".to_owned();
        let command = Command::Write {
            folder,
            epoch,
            number,
            changes,
        };
        state.apply(&command).0
    }

    fn create(file: &str) -> Change {
        Change::Create { file: file.into() }
    }

    fn append(file: &str, offset: u64, bytes: &'static [u8]) -> Change {
        Change::Append {
            file: file.into(),
            offset,
            bytes: bytes.into(),
        }
    }

    #[test]
    fn only_whoever_claimed_a_folder_last_writes_to_it() {
        let mut state = State::default();
        let first = claim(&mut state, 0);
        let second = claim(&mut state, 70);
        assert!(second > 70);
        let late = write(&mut state, first, 1, vec![create("f")]);
        assert_eq!(late, Outcome::Fenced { epoch: second });
        assert_eq!(state.list("a"), []);
        assert_eq!(
            write(&mut state, second, 1, vec![create("f")]),
            Outcome::Written
        );
        assert_eq!(claim(&mut state, 3), second + 1);
    }

    #[test]
    fn a_write_that_arrives_again_changes_nothing() {
        let mut state = State::default();
        let epoch = claim(&mut state, 0);
        let first = || vec![create("f"), append("f", 0, b"one")];
        assert_eq!(write(&mut state, epoch, 1, first()), Outcome::Written);
        let second = vec![append("f", 3, b"two")];
        assert_eq!(write(&mut state, epoch, 2, second), Outcome::Written);
        assert_eq!(write(&mut state, epoch, 1, first()), Outcome::Written);
        assert_eq!(state.list("a"), [("f".into(), 6)]);
    }

    #[test]
    fn after_a_write_that_makes_no_sense_nothing_is_written_until_the_next_claim() {
        let mut state = State::default();
        let epoch = claim(&mut state, 0);
        let gap = || vec![create("f"), append("f", 5, b"!")];
        for _ in 0..2 {
            let refused = write(&mut state, epoch, 1, gap());
            assert!(matches!(refused, Outcome::Refused(_)), "{refused:?}");
        }
        let next = write(&mut state, epoch, 2, vec![create("g")]);
        assert!(matches!(next, Outcome::Refused(_)), "{next:?}");
        let epoch = claim(&mut state, 0);
        assert_eq!(
            write(&mut state, epoch, 1, vec![create("g")]),
            Outcome::Written
        );
        assert!(matches!(
            write(&mut state, epoch, 3, vec![]),
            Outcome::Refused(_)
        ));
    }

    #[test]
    fn a_file_of_the_same_name_is_another_one() {
        let mut state = State::default();
        let epoch = claim(&mut state, 0);
        write(&mut state, epoch, 1, vec![create("f")]);
        let first = state.find("a", "f").unwrap();
        let again = vec![
            Change::Remove { file: "f".into() },
            create("f"),
            append("f", 0, b"new"),
            Change::Cut {
                file: "f".into(),
                length: 1,
            },
        ];
        assert_eq!(write(&mut state, epoch, 2, again), Outcome::Written);
        let second = state.find("a", "f").unwrap();
        assert_ne!(second.id, first.id);
        assert_eq!((second.length, second.cuts), (1, 1));
    }
}
