//! The replicated state of a volume: its folders, their writers and the lengths of their files
//! (sans-I/O).
//!
//! The file contents are not part of it. Applying a command returns effects, which
//! [`Disk`](super::disk::Disk) performs.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize};
use smol_str::SmolStr;
use treewarden_cluster::remote::SharedBytes;
use treewarden_consensus::raft;

/// The size limit of a [`Command::Batch`]. The log keeps a fixed number of entries for replicas
/// that lag, and they must fit into its memory. Larger writes gain nothing from sharing an entry.
const BATCH_BYTES: usize = 8 << 10;

/// A command in the Raft log. Stored and sent between nodes: add new variants at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Command {
    /// Makes the caller the writer of a folder, and fences the previous writer.
    Claim {
        folder: String,
        /// The new epoch is higher than this.
        floor: u64,
    },
    /// A replica keeps thousands of writes in memory, so short names are stored inline.
    Write {
        folder: SmolStr,
        epoch: u64,
        /// Numbers the writes of an epoch from 1, so that a repeated write is applied only once.
        number: u64,
        changes: Vec<Change>,
    },
    /// Applies commands in order, each with its own outcome. Only a leader creates a batch.
    Batch(Vec<SharedCommand>),
}

impl Command {
    /// Combines commands into as few log entries as their sizes allow.
    pub(crate) fn batches(commands: Vec<SharedCommand>) -> Vec<Arc<Self>> {
        let mut rest = commands.into_iter();
        let mut entries = Vec::new();
        while rest.len() > 0 {
            let mut bytes = 0;
            let fitting = rest.as_slice().iter().take_while(|one| {
                bytes += one.size();
                bytes <= BATCH_BYTES
            });
            match fitting.count() {
                0 | 1 => entries.extend(rest.next().map(|one| one.0)),
                count => entries.push(Arc::new(Self::Batch(rest.by_ref().take(count).collect()))),
            }
        }
        entries
    }
}

/// A command other than a batch, which retries and the log can hold without copying it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct SharedCommand(#[serde(with = "raft::shared")] pub(crate) Arc<Command>);

impl SharedCommand {
    fn size(&self) -> usize {
        size_of::<Command>() + raft::Command::size(&*self.0)
    }
}

/// Rejects a batch, because deeply nested batches would overflow the stack.
impl<'de> Deserialize<'de> for SharedCommand {
    fn deserialize<D: Deserializer<'de>>(bytes: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(remote = "Command")]
        enum Single {
            Claim {
                folder: String,
                floor: u64,
            },
            Write {
                folder: SmolStr,
                epoch: u64,
                number: u64,
                changes: Vec<Change>,
            },
        }
        Single::deserialize(bytes).map(|command| Self(Arc::new(command)))
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Claim { folder, .. } => write!(f, "claim {folder}"),
            Self::Write { folder, number, .. } => write!(f, "write {number} to {folder}"),
            Self::Batch(all) => write!(f, "batch of {} commands", all.len()),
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
            Self::Batch(all) => all.iter().map(SharedCommand::size).sum(),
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
        file: SmolStr,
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

/// The result of applying an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// The entry was blank or a membership change.
    Nothing,
    Claimed {
        epoch: u64,
    },
    Written,
    /// Another writer has claimed the folder.
    Fenced {
        epoch: u64,
    },
    /// The write is invalid.
    Refused(String),
    /// The outcomes of a batch. The leader sends them one by one.
    #[serde(skip)]
    Batch(Vec<Outcome>),
}

/// A change to the file contents that follows from a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Effect<'c> {
    Create(u64),
    Write {
        id: u64,
        offset: u64,
        bytes: &'c [u8],
    },
    /// Truncates a file. The next write drops the bytes beyond this length.
    Cut {
        id: u64,
        length: u64,
    },
    Remove(u64),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct State {
    folders: BTreeMap<String, Folder>,
    /// The ID of the newest file. IDs are never reused, so an ID means the same file on every
    /// replica.
    last_id: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Folder {
    epoch: u64,
    /// The number of the last write in this epoch.
    number: u64,
    /// The error of an invalid write. The rest of the epoch is rejected, because the writer no
    /// longer knows the state of its files.
    broken: Option<String>,
    files: BTreeMap<String, FileState>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FileState {
    pub(crate) id: u64,
    pub(crate) length: u64,
    /// How often the file was truncated. Two replicas with the same count have the same bytes, up
    /// to the shorter length.
    pub(crate) cuts: u64,
}

impl State {
    /// Applies a command, and returns its effects on the file contents.
    pub(crate) fn apply<'c>(&mut self, command: &'c Command) -> (Outcome, Vec<Effect<'c>>) {
        match command {
            // A new epoch fences the previous writer, and restarts the numbering of writes.
            Command::Claim { folder, floor } => {
                let claimed = self.folders.entry(folder.clone()).or_default();
                claimed.epoch = claimed.epoch.max(*floor) + 1;
                claimed.number = 0;
                claimed.broken = None;
                let epoch = claimed.epoch;
                (Outcome::Claimed { epoch }, Vec::new())
            }

            Command::Write {
                folder,
                epoch,
                number,
                changes,
            } => {
                let Some(claimed) = self.folders.get_mut(folder.as_str()) else {
                    return refused("the directory has not been claimed");
                };
                claimed.write(*epoch, *number, changes, &mut self.last_id)
            }

            // A batch is not atomic: each command has its own outcome.
            Command::Batch(all) => {
                let mut effects = Vec::with_capacity(all.len());
                let outcomes = all.iter().map(|one| {
                    let (outcome, more) = self.apply(&one.0);
                    effects.extend(more);
                    outcome
                });
                (Outcome::Batch(outcomes.collect()), effects)
            }
        }
    }

    /// Returns the shortest length to which these commands truncate each file, by file ID.
    pub(crate) fn shortest<'c>(
        &self,
        steps: impl Iterator<Item = &'c Command>,
    ) -> BTreeMap<u64, u64> {
        let mut state = self.clone();
        let mut shortest = BTreeMap::new();
        for effect in steps.flat_map(|step| state.apply(step).1) {
            if let Effect::Cut { id, length } = effect {
                let least = shortest.entry(id).or_insert(length);
                *least = length.min(*least);
            }
        }
        shortest
    }

    /// Returns the files of a folder with their lengths.
    pub(crate) fn list(&self, folder: &str) -> Vec<(String, u64)> {
        let files = self.folders.get(folder).map(|folder| folder.files.iter());
        let files = files.into_iter().flatten();
        files
            .map(|(name, file)| (name.clone(), file.length))
            .collect()
    }

    /// Returns the files of a folder with enough state to detect any change of their bytes.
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

    /// Returns the total size of all files.
    pub(crate) fn bytes(&self) -> u64 {
        self.files().map(|file| file.length).sum()
    }

    /// Returns how many commands make up for the cost of a checkpoint, which syncs about one
    /// file in each folder, and lists all files with their checksums.
    pub(crate) fn checkpoint_cost(&self) -> u64 {
        const PER_SYNC: u64 = 128;
        let listing: u64 = self.files().map(|file| 1 + (file.length >> 20)).sum();
        PER_SYNC * self.folders.len() as u64 + listing
    }

    pub(crate) fn folders(&self) -> usize {
        self.folders.len()
    }
}

fn refused(why: &str) -> (Outcome, Vec<Effect<'static>>) {
    (Outcome::Refused(why.to_owned()), Vec::new())
}

impl Folder {
    /// Applies the write with this number, unless it is fenced or has been applied already.
    ///
    /// `last_id` is the ID of the newest file in the whole volume.
    fn write<'c>(
        &mut self,
        epoch: u64,
        number: u64,
        changes: &'c [Change],
        last_id: &mut u64,
    ) -> (Outcome, Vec<Effect<'c>>) {
        if self.epoch != epoch {
            return (Outcome::Fenced { epoch: self.epoch }, Vec::new());
        }
        // After an invalid write, the directory refuses all writes until it is claimed again.
        if let Some(why) = &self.broken {
            return refused(why);
        }

        // A client repeats a write whose response was lost.
        if number <= self.number {
            return (Outcome::Written, Vec::new());
        }

        // The changes before an invalid one stay applied, so their effects are returned too.
        let mut effects = Vec::new();
        let mut written = if number == self.number + 1 {
            Ok(())
        } else {
            Err(format!("write {} is missing", self.number + 1))
        };
        // After a gap in the numbers or an invalid change, `and_then` skips the remaining changes.
        for change in changes {
            let effect = written.and_then(|()| self.change(change, last_id));
            written = effect.map(|effect| effects.extend(effect));
        }

        self.number = number;
        let outcome = match written {
            Ok(()) => Outcome::Written,
            Err(why) => {
                self.broken = Some(why.clone());
                Outcome::Refused(why)
            }
        };
        (outcome, effects)
    }

    /// Applies one change, and returns its effect on the file contents, if it has one. An error
    /// describes why the change is invalid.
    fn change<'c>(
        &mut self,
        change: &'c Change,
        last_id: &mut u64,
    ) -> Result<Option<Effect<'c>>, String> {
        let missing = |file: &str| format!("the file {file} does not exist");
        match change {
            Change::Create { file } => {
                if self.files.contains_key(file) {
                    return Err(format!("the file {file} already exists"));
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
                let target = self.files.get_mut(&**file).ok_or_else(|| missing(file))?;
                if target.length != *offset {
                    let length = target.length;
                    return Err(format!(
                        "cannot append at offset {offset} to {file}, which ends at {length}"
                    ));
                }

                target.length += bytes.len() as u64;
                Ok(Some(Effect::Write {
                    id: target.id,
                    offset: *offset,
                    bytes,
                }))
            }
            Change::Cut { file, length } => {
                let target = self.files.get_mut(file).ok_or_else(|| missing(file))?;
                // A truncation never extends a file. One that removes nothing does not count in
                // `cuts`, because the bytes stay the same.
                if *length >= target.length {
                    return Ok(None);
                }

                target.length = *length;
                target.cuts += 1;
                Ok(Some(Effect::Cut {
                    id: target.id,
                    length: *length,
                }))
            }
            Change::Remove { file } => {
                let target = self.files.remove(file).ok_or_else(|| missing(file))?;
                Ok(Some(Effect::Remove(target.id)))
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
        let folder = "a".into();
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
    fn small_commands_share_an_entry_and_keep_their_order() {
        let third = BATCH_BYTES / 3;
        let all = [third, third, third, BATCH_BYTES, 1, 2, 3].map(|length| {
            let folder = "a".repeat(length);
            let floor = 0;
            SharedCommand(Arc::new(Command::Claim { folder, floor }))
        });
        let batch = |some: &[SharedCommand]| Arc::new(Command::Batch(some.into()));
        let expected = [
            batch(&all[..2]),
            all[2].0.clone(),
            all[3].0.clone(),
            batch(&all[4..]),
        ];
        assert_eq!(Command::batches(all.into()), expected);
    }

    #[test]
    fn batch_keeps_its_encoding_and_cannot_be_nested() {
        let batch = |one| Command::Batch(vec![SharedCommand(Arc::new(one))]);
        let flat = batch(Command::Write {
            folder: "a".into(),
            epoch: 7,
            number: 8,
            changes: vec![create("f")],
        });
        let bytes = [2, 1, 1, 1, b'a', 7, 8, 1, 0, 1, b'f'];
        assert_eq!(raft::encode(&flat), bytes);
        assert_eq!(postcard::from_bytes(&bytes), Ok(flat.clone()));
        postcard::from_bytes::<Command>(&raft::encode(&batch(flat))).unwrap_err();
    }

    #[test]
    fn only_the_latest_claim_can_write_to_a_folder() {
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
    fn invalid_write_blocks_all_writes_until_the_next_claim() {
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
    fn recreated_file_is_distinct_from_its_predecessor() {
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
