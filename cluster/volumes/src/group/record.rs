//! The events in which a replica stores its Raft log, and their replay (sans-I/O).
//!
//! Events before the last [`Record::Checkpoint`] are deleted, except for entries that other
//! replicas may still need. A checkpoint therefore holds all state that is not in later events.
//!
//! Checksums follow the encoded [`Record`] in the same event, as a [`Trailer`]. A log that release
//! 0.1.1 wrote has no trailers.

use std::collections::VecDeque;
use std::mem::take;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_consensus::raft::{self, Content, Membership, Position, Progress, Vote, shared};
use treewarden_runtime::wire::codec;

use crate::files::checksums::{CutNote, FileChecksums};
use crate::files::disk::Editions;
use crate::files::state::{Command, State};

/// An event of the journal. Stored on disk: add new variants at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Record {
    Vote(Vote),
    /// Adds entries after the last one.
    Entries(Vec<Entry>),
    /// Removes the entries after this index, or all entries for `None`.
    Truncate(Option<u64>),
    /// Removes the entries up to and including this one.
    Purge(Position),
    Checkpoint {
        vote: Option<Vote>,
        purged: Option<Position>,
        #[serde(with = "shared")]
        checkpoint: Arc<Checkpoint>,
    },
}

pub(crate) type Entry = raft::Entry<Command>;

/// The state of a volume after an entry, without the file contents. Those are synced before the
/// checkpoint is written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Checkpoint {
    pub(crate) last: Option<Position>,
    pub(crate) membership: (Option<Position>, Membership),
    pub(crate) state: State,
    /// Local to this replica.
    pub(crate) editions: Editions,
    /// Files that were received in a snapshot may reflect entries up to this index. They are not
    /// read until it has been applied.
    pub(crate) whole_from: u64,
}

impl Checkpoint {
    pub(crate) fn progress(&self) -> Progress {
        Progress {
            last: self.last,
            membership: self.membership.clone(),
        }
    }
}

/// How many blocks one [`Trailer`] covers, roughly. An event of the journal has a size limit.
const PART_BLOCKS: usize = 64 << 10;

/// What follows a record in its event. Stored on disk: add new variants at the end.
///
/// The checksums of a checkpoint come in one or more parts. The last part is attached to the
/// checkpoint itself. All other trailers are attached to empty [`Record::Entries`].
#[derive(Debug, Serialize, Deserialize)]
enum Trailer {
    NextPart(FileChecksums),
    FirstPart(FileChecksums),
    Cut(CutNote),
}

fn encode(record: &Record, trailer: Trailer) -> Vec<u8> {
    raft::encode(&(record, trailer))
}

/// Encodes a checkpoint with its checksums, as one or more events.
pub(crate) fn checkpoint_events(checkpoint: &Record, checksums: FileChecksums) -> Vec<Vec<u8>> {
    let trailer = |events: &[Vec<u8>], part| match events {
        [] => Trailer::FirstPart(part),
        _ => Trailer::NextPart(part),
    };
    let mut events = Vec::new();
    let mut part = FileChecksums::new();
    let mut blocks = 0;
    for (id, file) in checksums {
        if blocks >= PART_BLOCKS {
            let trailer = trailer(&events, take(&mut part));
            events.push(encode(&Record::Entries(Vec::new()), trailer));
            blocks = 0;
        }
        blocks += file.block_count() + 1;
        part.insert(id, file);
    }
    events.push(encode(checkpoint, trailer(&events, part)));
    events
}

pub(crate) fn cut_event(note: CutNote) -> Vec<u8> {
    encode(&Record::Entries(Vec::new()), Trailer::Cut(note))
}

/// The state that results from replaying a journal.
#[derive(Debug, Default)]
pub(crate) struct Replayed {
    pub(crate) vote: Option<Vote>,
    pub(crate) purged: Option<Position>,
    pub(crate) checkpoint: Option<Arc<Checkpoint>>,
    /// The first event that belongs to the checkpoint.
    pub(crate) checkpoint_event: u64,
    /// The checksums of the checkpoint. Empty if it was written by a version without checksums.
    pub(crate) checksums: FileChecksums,
    /// The first event and the content of checksum parts whose checkpoint is still to come.
    parts: Option<(u64, FileChecksums)>,
    /// The truncations that were applied. After [`finish`](Self::finish), only those that the
    /// checkpoint does not include.
    pub(crate) cuts: Vec<CutNote>,
    /// The entries, each with the number of the event that holds it.
    pub(crate) entries: VecDeque<(u64, Entry)>,
}

impl Replayed {
    /// Decodes and takes the next event.
    pub(crate) fn take_encoded(&mut self, event: u64, payload: &[u8]) -> Result<(), String> {
        let undecodable = |error| format!("event {event}: {}", codec::describe(error));
        let (record, rest): (Record, _) =
            postcard::take_from_bytes(payload).map_err(undecodable)?;
        let earlier = self.parts.take();
        if !rest.is_empty() {
            match postcard::from_bytes(rest).map_err(undecodable)? {
                Trailer::FirstPart(part) => self.parts = Some((event, part)),
                Trailer::NextPart(part) => {
                    let (first, mut files) = earlier.unwrap_or((event, FileChecksums::new()));
                    files.extend(part);
                    self.parts = Some((first, files));
                }
                Trailer::Cut(note) => self.cuts.push(note),
            }
        }
        self.take(event, record)
    }

    /// Applies the next event. An error means that the journal is damaged or has an unknown format.
    fn take(&mut self, event: u64, record: Record) -> Result<(), String> {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Entries(entries) => {
                for entry in entries {
                    entry.check()?;
                    let last = self.entries.back().map(|(_, last)| last.at.index);
                    let found = entry.at.index;
                    // The first entry can have any index, because older events are deleted.
                    // `finish` checks it.
                    if last.is_some_and(|last| last + 1 != found) {
                        return Err(format!("entry {found} does not follow {last:?}"));
                    }
                    self.entries.push_back((event, entry));
                }
            }
            Record::Truncate(last) => {
                while let Some((_, entry)) = self.entries.back()
                    && Some(entry.at.index) > last
                {
                    self.entries.pop_back();
                }
            }
            // `finish` drops the purged entries.
            Record::Purge(upto) => self.purged = self.purged.max(Some(upto)),
            Record::Checkpoint {
                vote,
                purged,
                checkpoint,
            } => {
                // The events of the vote and of earlier purges may have been deleted.
                self.vote = vote;
                self.purged = self.purged.max(purged);

                // An installed snapshot replaces a log that ends before it.
                let last = checkpoint.last.map_or(0, |last| last.index);
                if let Some((_, entry)) = self.entries.back()
                    && entry.at.index < last
                {
                    self.entries.clear();
                }

                self.checkpoint = Some(checkpoint);

                // The caller has collected the checksums from the trailers. They can span several
                // events, so the checkpoint starts at the first of them.
                let parts = self.parts.take();
                let (first_event, checksums) = parts.unwrap_or((event, FileChecksums::new()));
                self.checkpoint_event = first_event;
                self.checksums = checksums;
            }
        }
        Ok(())
    }

    /// Returns the index of the last entry that the checkpoint includes.
    fn checkpoint_index(&self) -> Option<u64> {
        Some(self.checkpoint.as_ref()?.last?.index)
    }

    /// Returns the commands that the checkpoint does not include.
    pub(crate) fn commands_after_checkpoint(&self) -> impl Iterator<Item = &Command> {
        let last = self.checkpoint_index();
        self.entries
            .iter()
            .filter_map(move |(_, entry)| match &entry.content {
                Content::Command(command) if Some(entry.at.index) > last => Some(&**command),
                _ => None,
            })
    }

    /// Completes the replay after the last event.
    pub(crate) fn finish(&mut self) -> Result<(), String> {
        let last = self.checkpoint_index();
        self.cuts.retain(|note| Some(note.index) > last);
        let purged = self.purged.map_or(0, |purged| purged.index + 1);
        while let Some((_, entry)) = self.entries.front()
            && entry.at.index < purged
        {
            self.entries.pop_front();
        }
        match self.entries.front() {
            Some((_, entry)) if entry.at.index != purged => Err(format!(
                "the log starts with entry {} instead of entry {purged}",
                entry.at.index
            )),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::checksums::{BLOCK, Check, Checksums};

    fn at(index: u64) -> Position {
        Position {
            term: 1,
            leader: 1,
            index,
        }
    }

    fn entries(indexes: std::ops::Range<u64>) -> Record {
        let entry = |index| Entry {
            at: at(index),
            content: Content::Blank,
        };
        Record::Entries(indexes.map(entry).collect())
    }

    fn checkpoint(last: u64, purged: Option<u64>) -> Record {
        let checkpoint = Checkpoint {
            last: Some(at(last)),
            ..Checkpoint::default()
        };
        Record::Checkpoint {
            vote: None,
            purged: purged.map(at),
            checkpoint: Arc::new(checkpoint),
        }
    }

    fn found(events: impl IntoIterator<Item = Record>) -> Result<Replayed, String> {
        let mut found = Replayed::default();
        for (event, record) in events.into_iter().enumerate() {
            found.take(event as u64 + 1, record)?;
        }
        found.finish()?;
        Ok(found)
    }

    fn indexes(found: &Replayed) -> Vec<u64> {
        let indexes = found.entries.iter().map(|(_, entry)| entry.at.index);
        indexes.collect()
    }

    #[test]
    fn log_with_a_deleted_start_keeps_the_entries_after_the_purge() {
        // The earlier events were deleted. The first entries of this batch have already been
        // purged.
        let events = [
            entries(7..10),
            Record::Purge(at(8)),
            checkpoint(9, Some(8)),
            entries(10..12),
        ];
        let found = found(events).unwrap();
        assert_eq!(indexes(&found), [9, 10, 11]);
        assert_eq!(found.checkpoint_event, 3);
    }

    #[test]
    fn entries_that_a_new_leader_replaced_are_gone() {
        let events = [entries(0..5), Record::Truncate(Some(2)), entries(3..4)];
        assert_eq!(indexes(&found(events).unwrap()), [0, 1, 2, 3]);
        let events = [entries(0..5), Record::Truncate(None)];
        assert_eq!(indexes(&found(events).unwrap()), [0; 0]);
    }

    #[test]
    fn installed_checkpoint_replaces_a_log_that_ends_before_it() {
        let events = [
            entries(0..5),
            checkpoint(100, None),
            Record::Purge(at(100)),
            entries(101..103),
        ];
        assert_eq!(indexes(&found(events).unwrap()), [101, 102]);
    }

    #[test]
    fn stored_record_format_stays_readable() {
        let command = Command::Claim {
            folder: "a".into(),
            floor: 7,
        };
        let entry = Entry {
            at: at(3),
            content: Content::Command(command.into()),
        };
        let record = Record::Entries(vec![entry]);
        let written = [1, 1, 1, 1, 3, 1, 0, 1, b'a', 7];
        assert_eq!(postcard::to_vec(&record).unwrap(), written);
        assert_eq!(postcard::from_bytes::<Record>(&written).unwrap(), record);
    }

    /// Checksums that need three events.
    fn many_checksums() -> FileChecksums {
        let file = Checksums::unconfirmed(PART_BLOCKS as u64 * BLOCK);
        (1..=3).map(|id| (id, file.clone())).collect()
    }

    fn decoded(events: &[Vec<u8>]) -> Replayed {
        let mut found = Replayed::default();
        for (event, payload) in (1..).zip(events) {
            found.take_encoded(event, payload).unwrap();
        }
        found
    }

    #[test]
    fn checksums_belong_to_the_last_complete_checkpoint() {
        let first = checkpoint_events(&checkpoint(5, None), many_checksums());
        assert_eq!(first.len(), 3);
        let small = FileChecksums::from([(9, Checksums::unconfirmed(1))]);
        let second = checkpoint_events(&checkpoint(6, None), small.clone());

        let interrupted = [&first[..], &first[..2]].concat();
        let found = decoded(&interrupted);
        assert!(found.checksums == many_checksums());
        assert_eq!(found.checkpoint_event, 1);

        let found = decoded(&[interrupted, second].concat());
        assert_eq!((found.checkpoint_event, found.checksums), (6, small));
    }

    #[test]
    fn a_version_without_checksums_can_read_and_continue_the_log() {
        let mut events = checkpoint_events(&checkpoint(5, None), many_checksums());
        // This is how that version decodes events.
        let read = events
            .iter()
            .map(|event| postcard::from_bytes(event).unwrap());
        let read = found(read).unwrap();
        assert_eq!(read.checkpoint.unwrap().last, Some(at(5)));
        events.push(postcard::to_vec(&checkpoint(6, None)).unwrap());
        assert!(decoded(&events).checksums.is_empty());
    }

    #[test]
    fn notes_of_truncations_count_until_a_checkpoint_includes_them() {
        let note = |index| CutNote {
            index,
            id: 1,
            edition: 0,
            length: 2,
            last: Some((0, Check::Crc(9))),
        };
        let mut events = Vec::from([5, 6].map(|index| cut_event(note(index))));
        assert_eq!(events[0], [1, 0, 2, 5, 1, 0, 2, 1, 0, 0, 9]);
        // A version without checksums reads a note as an empty list of entries.
        assert_eq!(postcard::from_bytes(&events[0]), Ok(entries(0..0)));
        events.extend(checkpoint_events(
            &checkpoint(5, None),
            FileChecksums::new(),
        ));
        let mut found = decoded(&events);
        found.finish().unwrap();
        assert_eq!(found.cuts, [note(6)]);
    }

    #[test]
    fn a_gap_in_the_log_is_an_error() {
        found([entries(0..2), entries(3..4)]).unwrap_err();
        found([entries(2..4)]).unwrap_err();
    }
}
