//! The files of one replica, in a [`Storage`] that belongs to this replica alone.
//!
//! Appends are buffered in memory and are not synced one by one, because the Raft log has them. A
//! [`flush`](Disk::flush) and a [`sync`](Disk::sync) precede each checkpoint. After a crash, the
//! files may contain any part of what was written since the checkpoint, and the replica replays the
//! log:
//!
//! - Bytes have a fixed position, so writing them again changes nothing.
//! - Bytes beyond the length in the [state](super::state) are never read.
//! - A file may be shorter than at the last sync, but only through a truncation that is in the log.
//!   A [`CutNote`] in the log verifies the part that the truncation has kept.
//! - A removed file stays on disk until the removal can no longer be replayed.
//!
//! All reads are verified against [checksums](super::checksums). A block that fails is recorded as
//! a suspect until [`restore`](Disk::restore) receives its right bytes.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use treewarden_persistence::storage::{
    Epoch, FileName, Reader, Storage, StorageError, StorageErrorKind,
};

use super::checksums::{Block, Check, Checksums, CutNote, FileChecksums};
use super::local::{Content, FileRange, LocalFile, read_block};
use super::state::{Effect, FileState, State};
use super::suspects::{BlockCounters, BlockId, Suspects};

/// Which edition of a file holds its bytes, for files that came in a snapshot.
pub(crate) type Editions = BTreeMap<u64, u64>;

/// The size of all buffers above which they must be flushed.
const BUFFERED_MAX: usize = 256 << 10;

/// The truncations in the log after a checkpoint.
#[derive(Default)]
pub(crate) struct Cuts {
    /// The shortest length to which the entries truncate each file, committed or not.
    pub(crate) shortest: BTreeMap<u64, u64>,
    /// The truncations that the replica has applied.
    pub(crate) notes: Vec<CutNote>,
}

pub(crate) struct Disk {
    storage: Writer,
    reader: Arc<dyn Reader>,
    files: BTreeMap<u64, LocalFile>,
    /// The files of a snapshot that is being received.
    incoming: BTreeMap<u64, LocalFile>,
    /// The files of that snapshot that this replica has already.
    unchanged: BTreeSet<u64>,
    /// The edition of the latest snapshot.
    edition: u64,
    /// The removed files that are still on disk, with their lengths.
    removed: Vec<(FileName, u64)>,
    suspects: Suspects,
    /// The files that may have buffered bytes, and an upper bound of those bytes.
    unflushed: BTreeSet<u64>,
    buffered: usize,
    /// Whether the last flush has failed.
    is_stuck: bool,
    /// The files match the state only after the entries before this index have been replayed.
    whole_from: u64,
}

/// The right to change the files, until the replica is closed.
struct Writer(Option<Box<dyn Storage>>);

impl Writer {
    fn get(&mut self) -> Result<&mut dyn Storage, StorageError> {
        let closed = || StorageError::new(StorageErrorKind::Failed, "change a closed replica");
        self.0.as_deref_mut().ok_or_else(closed)
    }
}

/// A block whose bytes this replica cannot vouch for.
pub(crate) struct Suspect {
    pub(crate) id: u64,
    /// Identifies the content of the file, as [`FileState::cuts`] does.
    pub(crate) cuts: u64,
    pub(crate) block: Block,
    /// The local bytes, unless they are known to be wrong.
    pub(crate) own: Option<Vec<u8>>,
    edition: u64,
}

impl Disk {
    /// Opens the files of a checkpoint. Other data files were written after it, and are removed.
    ///
    /// A file that is missing, or shorter than `cuts` can have made it, is damaged, and its missing
    /// blocks become suspects. So do all blocks of a file that has no entry in `checksums`.
    pub(crate) fn open(
        mut storage: Box<dyn Storage>,
        state: &State,
        editions: &Editions,
        mut checksums: FileChecksums,
        cuts: &Cuts,
    ) -> Result<Self, StorageError> {
        // The claim grants the right to write. The epoch is not used here, so it needs no floor.
        storage.claim(Epoch(0))?;
        let on_disk = storage.list()?.into_iter();
        let mut on_disk: BTreeMap<_, _> = on_disk.map(|file| (file.name, file.length)).collect();

        let mut disk = Self {
            reader: storage.reader(),
            storage: Writer(Some(storage)),
            files: BTreeMap::new(),
            incoming: BTreeMap::new(),
            unchanged: BTreeSet::new(),
            // The next snapshot gets a higher edition, so its file names differ from all of these.
            edition: editions.values().copied().max().unwrap_or_default(),
            removed: Vec::new(),
            suspects: Suspects::default(),
            unflushed: BTreeSet::new(),
            buffered: 0,
            is_stuck: false,
            whole_from: 0,
        };

        for expected in state.files() {
            let edition = editions.get(&expected.id).copied().unwrap_or_default();
            let mut file = LocalFile::new(expected, edition);
            file.checksums = checksums
                .remove(&expected.id)
                .filter(|checksums| checksums.length() == expected.length)
                .unwrap_or_else(|| Checksums::unconfirmed(expected.length));
            // A missing file is created empty, so that a repair can write to it. `adopt` records
            // the loss.
            match on_disk.remove(&file.name) {
                Some(length) => file.end = Some(length),
                None => drop(disk.storage.get()?.create(&file.name)?),
            }

            // The shortest truncation since the checkpoint may already be on disk. The file then
            // matches the state only after that entry has been replayed.
            let notes = cuts.notes.iter();
            let notes = notes.filter(|note| (note.id, note.edition) == (expected.id, edition));
            if let Some(note) = notes.min_by_key(|note| (note.length, note.index))
                && note.length < expected.length
            {
                // Zeros stand in for the truncated bytes until then.
                file.blank(note);
                disk.unflushed.insert(expected.id);
                disk.buffered += file.buffered();
                disk.whole_from = disk.whole_from.max(note.index + 1);
            }

            disk.adopt(expected, file, cuts.shortest.get(&expected.id).copied());
        }

        for stray in on_disk.keys().filter(|name| LocalFile::is_name(name)) {
            disk.storage.get()?.remove(stray)?;
        }
        Ok(disk)
    }

    /// Returns the index before which all entries must be replayed before the files are served.
    pub(crate) fn whole_from(&self) -> u64 {
        self.whole_from
    }

    /// Adds a file of the checkpoint, and records the blocks that cannot be verified.
    ///
    /// `cut` is the shortest length to which the log after the checkpoint truncates the file.
    fn adopt(&mut self, expected: FileState, mut file: LocalFile, cut: Option<u64>) {
        let id = expected.id;
        let length_on_disk = file.end.unwrap_or_default();
        // The bytes beyond a truncation may be gone or overwritten already, which is not damage.
        let required_length = cut.map_or(expected.length, |cut| cut.min(expected.length));
        file.pending_cut = cut;

        let blocks: Vec<Block> = file.checksums.covering(0..expected.length).collect();
        let reader = file.reader(&self.reader);
        let is_verified = |block| {
            matches!(
                read_block(&*reader, &file.name, block),
                Content::Verified(_)
            )
        };
        // Only the blocks that a truncation may have changed are read here. The others are verified
        // when they are used.
        for mut block in blocks {
            if block.end > required_length && block.check.is_crc() && !is_verified(block) {
                // An earlier release may have truncated the file without a note.
                block.check = Check::Unconfirmed;
                file.checksums.set(block.start, block.check);
            }
            match block.check {
                Check::Crc(_) => {}
                Check::Unconfirmed => self.suspects.add_unconfirmed((id, block.start)),
                Check::Lost => drop(self.suspects.add_damaged((id, block.start))),
            }
        }

        if length_on_disk < required_length {
            let file = file.name.as_str();
            tracing::warn!(
                file,
                length = length_on_disk,
                expected = required_length,
                "{FILE_IS_SHORT}"
            );
        }
        self.files.insert(id, file);
        // If the file is too short, this marks its missing blocks as damaged.
        self.lose(id, length_on_disk..required_length);
    }

    /// Records that the disk does not have this range of a file.
    fn lose(&mut self, id: u64, range: Range<u64>) {
        let Some(file) = self.files.get_mut(&id) else {
            return;
        };
        let blocks: Vec<Block> = file.checksums.covering(range).collect();
        for block in blocks {
            if !block.check.is_crc() {
                file.checksums.set(block.start, Check::Lost);
            }
            self.suspects.add_damaged((id, block.start));
        }
    }

    /// Replaces a file that has disappeared from the disk with an empty one.
    fn recreate(&mut self, id: u64) -> Result<(), StorageError> {
        let file = self.files.get_mut(&id).ok_or_else(|| unknown(id))?;
        let name = file.name.as_str();
        let expected = file.flushed();
        tracing::warn!(file = name, length = 0, expected, "{FILE_IS_SHORT}");
        // This closes handles that still refer to the deleted file.
        remove(self.storage.get()?, &file.name)?;
        self.storage.get()?.create(&file.name)?;
        file.end = Some(0);
        self.lose(id, 0..expected);
        Ok(())
    }

    /// Changes a file. If the file has disappeared, recreates it and tries once more.
    fn change(
        &mut self,
        id: u64,
        change: impl Fn(&mut LocalFile, &mut dyn Storage) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let attempt = |disk: &mut Self| {
            let file = disk.files.get_mut(&id).ok_or_else(|| unknown(id))?;
            change(file, disk.storage.get()?)
        };
        match attempt(self) {
            Err(error) if error.kind == StorageErrorKind::NotFound => {
                self.recreate(id)?;
                attempt(self)
            }
            changed => changed,
        }
    }

    /// Applies an effect to the files. After an error it can be repeated.
    ///
    /// After a truncation, the caller must make its [note](Self::cut_note) durable before the next
    /// flush.
    pub(crate) fn perform(&mut self, effect: &Effect<'_>) -> Result<(), StorageError> {
        match *effect {
            Effect::Create(id) => {
                if !self.files.contains_key(&id) {
                    let length = 0;
                    let cuts = 0;
                    let file = LocalFile::new(FileState { id, length, cuts }, 0);
                    self.storage.get()?.create(&file.name)?;
                    self.files.insert(id, file);
                }
                Ok(())
            }
            Effect::Write { id, offset, bytes } => {
                let file = self.files.get_mut(&id).ok_or_else(|| unknown(id))?;
                file.append(offset, bytes)?;
                self.unflushed.insert(id);
                self.buffered += bytes.len();
                Ok(())
            }
            Effect::Cut { id, length } => self.cut(id, length),
            Effect::Remove(id) => {
                let file = self.files.remove(&id);
                self.removed
                    .extend(file.map(|file| (file.name, file.checksums.length())));
                self.suspects.forget(id, 0);
                Ok(())
            }
        }
    }

    /// Shortens the checksums of a file. The bytes on disk are dropped by the next flush.
    fn cut(&mut self, id: u64, length: u64) -> Result<(), StorageError> {
        let file = self.files.get_mut(&id).ok_or_else(|| unknown(id))?;
        let reader = file.reader(&self.reader);
        let name = file.name.clone();
        let suspects = &mut self.suspects;
        file.truncate(length, |block| {
            if !block.check.is_crc() {
                return block.check;
            }
            // The new checksum may only be computed from bytes that match the old one.
            match read_block(&*reader, &name, block) {
                Content::Verified(bytes) => Check::of(&bytes[..(length - block.start) as usize]),
                Content::Unreadable(_) | Content::Unconfirmed(_) => {
                    suspects.add_unconfirmed((id, block.start));
                    Check::Unconfirmed
                }
                Content::Wrong => {
                    report(suspects, id, &name, block, &MISMATCH);
                    Check::Lost
                }
            }
        });
        file.cuts += 1;
        file.pending_cut.take_if(|cut| length <= *cut);
        self.suspects.forget(id, length);
        Ok(())
    }

    /// Describes a file that the entry at `index` has just truncated.
    pub(crate) fn cut_note(&self, index: u64, id: u64) -> Option<CutNote> {
        let file = self.files.get(&id)?;
        let length = file.checksums.length();
        let last = length
            .checked_sub(1)
            .and_then(|last| file.checksums.at(last));
        Some(CutNote {
            index,
            id,
            edition: file.edition,
            length,
            last: last.map(|block| (block.start, block.check)),
        })
    }

    pub(crate) fn has_buffers(&self) -> bool {
        !self.unflushed.is_empty()
    }

    /// Returns whether the buffers must be flushed before they take more bytes.
    pub(crate) fn needs_flush(&self) -> bool {
        self.buffered > BUFFERED_MAX || self.is_stuck
    }

    /// Returns whether the last flush has failed.
    pub(crate) fn is_stuck(&self) -> bool {
        self.is_stuck
    }

    /// Writes the buffers of all files to the page cache. After an error it can be repeated.
    pub(crate) fn flush(&mut self) -> Result<(), StorageError> {
        self.is_stuck = true;
        while let Some(&id) = self.unflushed.first() {
            if self.files.contains_key(&id) {
                self.change(id, LocalFile::flush)?;
            }
            self.unflushed.remove(&id);
        }
        self.buffered = 0;
        self.is_stuck = false;
        Ok(())
    }

    /// Makes all changes up to the last flush durable.
    pub(crate) fn sync(&mut self) -> Result<(), StorageError> {
        self.storage.get()?.sync()
    }

    /// Releases the directory. Tasks that still hold the replica can no longer change it.
    pub(crate) fn close(&mut self) {
        self.storage = Writer(None);
    }

    /// Returns how many removed files are still on disk.
    pub(crate) fn removed(&self) -> usize {
        self.removed.len()
    }

    /// Returns the size of the removed files that are still on disk.
    pub(crate) fn removed_bytes(&self) -> u64 {
        self.removed.iter().map(|(_, length)| length).sum()
    }

    /// Returns the name of the latest removed file that is still on disk.
    pub(crate) fn last_removed(&self) -> Option<FileName> {
        self.removed.last().map(|(name, _)| name.clone())
    }

    pub(crate) fn awaits_sweep(&self, name: &FileName) -> bool {
        self.removed.iter().any(|(other, _)| other == name)
    }

    /// Deletes the first `count` removed files, whose removal can no longer be replayed.
    pub(crate) fn sweep(&mut self, count: usize) -> Result<(), StorageError> {
        let count = count.min(self.removed.len());
        for (file, _) in &self.removed[..count] {
            remove(self.storage.get()?, file)?;
        }
        // After an error they stay listed, so the next sweep tries again.
        self.removed.drain(..count);
        Ok(())
    }

    pub(crate) fn editions(&self) -> Editions {
        let newer = self.files.iter().filter(|(_, file)| file.edition > 0);
        newer.map(|(id, file)| (*id, file.edition)).collect()
    }

    pub(crate) fn checksums(&self) -> FileChecksums {
        let files = self.files.iter();
        let checksums = files.map(|(id, file)| (*id, file.checksums.clone()));
        checksums.collect()
    }

    /// Returns a handle for the part of `range` that the file has, or `None` if it was removed.
    pub(crate) fn range(&self, id: u64, range: Range<u64>) -> Option<FileRange> {
        Some(self.files.get(&id)?.range(&self.reader, range))
    }

    /// Returns whether the file was truncated `cuts` times and has at least `length` bytes.
    pub(crate) fn has(&self, id: u64, cuts: u64, length: u64) -> bool {
        let file = self.files.get(&id);
        file.is_some_and(|file| file.cuts == cuts && file.checksums.length() >= length)
    }

    // Verification and repair.

    pub(crate) fn counters(&self) -> Arc<BlockCounters> {
        self.suspects.counters.clone()
    }

    /// Returns the first suspect at `from` or after it, wrapping around at the end.
    pub(crate) fn next_suspect(&self, from: BlockId) -> Option<BlockId> {
        self.suspects.next(from)
    }

    /// Returns the first block that contains `from` or comes after it, with its file ID.
    pub(crate) fn next_block(&self, from: BlockId) -> Option<(u64, Block)> {
        self.files.range(from.0..).find_map(|(id, file)| {
            let offset = if *id == from.0 { from.1 } else { 0 };
            Some((*id, file.checksums.at(offset)?))
        })
    }

    /// Verifies a block. Returns `None` if the block is intact or no longer exists.
    pub(crate) fn inspect(&mut self, (id, offset): BlockId) -> Option<Suspect> {
        let file = self.files.get(&id)?;
        let block = file.checksums.at(offset)?;
        let mut suspect = Suspect {
            id,
            cuts: file.cuts,
            block,
            own: None,
            edition: file.edition,
        };
        let suspects = &mut self.suspects;
        match read_block(&*file.reader(&self.reader), &file.name, block) {
            Content::Verified(_) => {
                suspects.resolve((id, block.start));
                return None;
            }
            Content::Unconfirmed(bytes) => suspect.own = Some(bytes),
            Content::Wrong if file.may_be_newer(block) => {}
            Content::Wrong => report(suspects, id, &file.name, block, &MISMATCH),
            Content::Unreadable(error) => {
                report(suspects, id, &file.name, block, &error);
                if error.kind == StorageErrorKind::NotFound {
                    // If this fails, so does the repair, which reports the error.
                    let _ = self.recreate(id);
                }
            }
        }
        Some(suspect)
    }

    /// Gives a suspect block its right bytes. Does nothing if the file has changed in the meantime.
    pub(crate) fn restore(&mut self, suspect: &Suspect, bytes: &[u8]) -> Result<(), StorageError> {
        let Suspect { id, block, .. } = *suspect;
        let is_same =
            |file: &&LocalFile| (file.edition, file.cuts) == (suspect.edition, suspect.cuts);
        let Some(file) = self.files.get(&id).filter(is_same) else {
            return Ok(());
        };

        // If the other replicas have confirmed the local bytes, only the checksum is missing.
        if suspect.own.as_deref() != Some(bytes) {
            // A block beyond a truncation that is still to be replayed may hold newer bytes, which
            // is not damage.
            if suspect.own.is_some() && !file.may_be_newer(block) {
                report(&mut self.suspects, id, &file.name, block, &OUTVOTED);
            }
            self.change(id, |file, storage| file.overwrite(storage, block, bytes))?;
        }

        let file = self.files.get_mut(&id).ok_or_else(|| unknown(id))?;
        // Only a block without a checksum gets one. A block that has a checksum may have grown
        // since it was inspected, so `bytes` may not be all of it.
        if file
            .checksums
            .at(block.start)
            .is_some_and(|now| !now.check.is_crc())
        {
            file.checksums.set(block.start, Check::of(bytes));
        }

        // Only a block that can be read back counts as repaired.
        match self.inspect((id, block.start)) {
            None => Ok(()),
            Some(_) => {
                let attempt = format!("read back the block at {} of file {id}", block.start);
                Err(StorageError::new(StorageErrorKind::Failed, attempt))
            }
        }
    }

    // Receiving a snapshot.

    /// Starts to receive the files of a snapshot, and returns from which offset each is needed.
    ///
    /// A file that has not changed stays in place with its checksums, so the work does not grow
    /// with the size of the volume. Of other files, bytes that this replica already has are copied
    /// locally, as far as they pass verification.
    pub(crate) fn begin_incoming(
        &mut self,
        theirs: &State,
    ) -> Result<Vec<(u64, u64)>, StorageError> {
        // A new transfer replaces an unfinished one. The edition is part of a file's name, so the
        // current files stay usable until the snapshot is installed.
        self.drop_incoming()?;
        self.edition += 1;

        let mut needed = Vec::new();
        for file in theirs.files() {
            if self.is_unchanged(file) {
                self.unchanged.insert(file.id);
                continue;
            }

            let coming = LocalFile::new(file, self.edition);
            self.storage.get()?.create(&coming.name)?;
            let coming = self.incoming.entry(file.id).or_insert(coming);

            // With the same number of truncations, both files have the same bytes up to the shorter
            // length.
            if let Some(own) = self.files.get(&file.id).filter(|own| own.cuts == file.cuts) {
                let reader = own.reader(&self.reader);
                for block in own.checksums.covering(0..file.length) {
                    let Content::Verified(mut bytes) = read_block(&*reader, &own.name, block)
                    else {
                        break;
                    };
                    bytes.truncate((file.length - block.start) as usize);
                    coming.append(block.start, &bytes)?;
                    coming.flush(self.storage.get()?)?;
                }
            }

            // The local copy ends at the first block that fails verification. The sender supplies
            // the rest.
            let offset = coming.checksums.length();
            if offset < file.length {
                needed.push((file.id, offset));
            }
        }
        Ok(needed)
    }

    /// Returns whether this replica has exactly this file, and knows of no problem with it.
    fn is_unchanged(&self, theirs: FileState) -> bool {
        let own = self.files.get(&theirs.id);
        own.is_some_and(|own| (own.cuts, own.checksums.length()) == (theirs.cuts, theirs.length))
            && !self.suspects.has_any(theirs.id)
    }

    pub(crate) fn take_incoming(
        &mut self,
        id: u64,
        offset: u64,
        bytes: &[u8],
    ) -> Result<(), StorageError> {
        let file = self.incoming.get_mut(&id).ok_or_else(|| unknown(id))?;
        file.append(offset, bytes)?;
        file.flush(self.storage.get()?)
    }

    /// Switches to the received files. The old ones stay until they are [swept](Self::sweep).
    pub(crate) fn install_incoming(&mut self) {
        let old = std::mem::replace(&mut self.files, std::mem::take(&mut self.incoming));
        for (id, file) in old {
            if self.unchanged.remove(&id) {
                self.files.insert(id, file);
            } else {
                self.suspects.forget(id, 0);
                self.removed.push((file.name, file.checksums.length()));
            }
        }
    }

    /// Deletes the files of an unfinished snapshot transfer.
    pub(crate) fn drop_incoming(&mut self) -> Result<(), StorageError> {
        self.unchanged.clear();
        for file in std::mem::take(&mut self.incoming).into_values() {
            remove(self.storage.get()?, &file.name)?;
        }
        Ok(())
    }
}

const FILE_IS_SHORT: &str =
    "a file of a volume replica is missing or too short; it will be repaired from other replicas";
const MISMATCH: &str = "its bytes are not the ones that were written";
const OUTVOTED: &str = "its bytes differ from those of the other replicas";

/// Records a damaged block, and logs it the first time.
fn report(
    suspects: &mut Suspects,
    id: u64,
    file: &FileName,
    block: Block,
    cause: &dyn std::fmt::Display,
) {
    if suspects.add_damaged((id, block.start)) {
        tracing::warn!(
            %file,
            offset = block.start,
            %cause,
            "a block of a volume replica is damaged; it will be repaired from other replicas"
        );
    }
}

/// Removes a file, if it exists.
fn remove(storage: &mut dyn Storage, file: &FileName) -> Result<(), StorageError> {
    match storage.remove(file) {
        Err(error) if error.kind == StorageErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

fn unknown(id: u64) -> StorageError {
    StorageError::new(StorageErrorKind::NotFound, format!("find file {id}"))
}
