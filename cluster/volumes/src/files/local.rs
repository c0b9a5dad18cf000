//! One file on the disk of a replica: writing it, and reading it with verification.

use std::ops::Range;
use std::sync::Arc;

use treewarden_persistence::storage::{FileName, Reader, Storage, StorageError, StorageErrorKind};

use super::checksums::{BLOCK, Block, Check, Checksums, CutNote};
use super::state::FileState;

pub(super) struct LocalFile {
    pub(super) edition: u64,
    pub(super) name: FileName,
    /// Where the file ends on disk. `None` after a failed write.
    pub(super) end: Option<u64>,
    /// How often the file was truncated, as in [`FileState::cuts`].
    pub(super) cuts: u64,
    pub(super) checksums: Checksums,
    /// The last bytes of the file, until they are [flushed](Self::flush).
    buffer: Vec<u8>,
    /// The length of a truncation that the disk may already reflect, until it has been replayed.
    pub(super) pending_cut: Option<u64>,
}

impl LocalFile {
    /// Describes an empty file, without touching the disk.
    pub(super) fn new(file: FileState, edition: u64) -> Self {
        let name = format!("f-{:012}-{edition}", file.id);
        Self {
            edition,
            name: FileName::new(&name).expect("letters and digits"),
            end: Some(0),
            cuts: file.cuts,
            checksums: Checksums::default(),
            buffer: Vec::new(),
            pending_cut: None,
        }
    }

    /// Returns whether `name` is the name of a data file, as opposed to an unrelated file.
    pub(super) fn is_name(name: &FileName) -> bool {
        let numbers = name
            .as_str()
            .strip_prefix("f-")
            .and_then(|rest| rest.split_once('-'));
        numbers.is_some_and(|(id, edition)| {
            id.len() >= 12 && id.parse::<u64>().is_ok() && edition.parse::<u64>().is_ok()
        })
    }

    /// Returns whether the disk may have newer bytes than the state in this block. That is not
    /// damage.
    pub(super) fn may_be_newer(&self, block: Block) -> bool {
        !block.check.is_crc() && self.pending_cut.is_some_and(|cut| block.end > cut)
    }

    /// Appends to the buffer at `offset`, the end of the file.
    pub(super) fn append(&mut self, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        let length = self.checksums.length();
        if offset != length {
            let attempt = format!(
                "append at {offset} to {}, which ends at {length}",
                self.name
            );
            return Err(StorageError::new(StorageErrorKind::Failed, attempt));
        }
        self.checksums.append(bytes);
        self.buffer.extend_from_slice(bytes);
        Ok(())
    }

    /// Returns the number of bytes that have not been flushed.
    pub(super) fn buffered(&self) -> usize {
        self.buffer.len()
    }

    /// Returns the offset of the first buffered byte.
    pub(super) fn flushed(&self) -> u64 {
        self.checksums.length() - self.buffer.len() as u64
    }

    /// Writes the buffer, and drops bytes that the disk has beyond it. After an error it can be
    /// repeated.
    pub(super) fn flush(&mut self, storage: &mut dyn Storage) -> Result<(), StorageError> {
        if self.buffer.is_empty() {
            return Ok(());
        }
        let offset = self.flushed();
        let end = self.end.take();
        if end.is_none_or(|end| end > offset) {
            storage.truncate(&self.name, offset)?;
        }
        let mut end = end.unwrap_or(offset).min(offset);
        // A replayed entry may find the file shorter than it was, because a later one truncated it.
        while end < offset {
            let zeros = vec![0; BLOCK.min(offset - end) as usize];
            storage.append(&self.name, end, &zeros)?;
            end += zeros.len() as u64;
        }
        storage.append(&self.name, offset, &self.buffer)?;
        self.end = Some(self.checksums.length());
        self.buffer = Vec::new();
        Ok(())
    }

    /// Shortens the file in memory. If `length` splits a block, `split` returns the check of the
    /// kept part.
    pub(super) fn truncate(&mut self, length: u64, split: impl FnOnce(Block) -> Check) {
        let kept = length.saturating_sub(self.flushed());
        self.checksums.truncate(length, split);
        self.buffer.truncate(kept as usize);
    }

    /// Replaces the bytes that a truncation has dropped with zeros, because the disk may no longer
    /// have them. The file must not be served until that truncation has been replayed.
    pub(super) fn blank(&mut self, cut: &CutNote) {
        let zeros = vec![0; (self.checksums.length() - cut.length) as usize];
        self.truncate(cut.length, |block| match cut.last {
            Some((start, check)) if start == block.start => check,
            _ => Check::Unconfirmed,
        });
        self.checksums.append_apart(&zeros);
        self.buffer = zeros;
    }

    /// Overwrites a block in place with its right bytes.
    ///
    /// This relies on `append` being a positioned write, as it is on files and on the simulated
    /// disk. An interrupted overwrite does no harm: the block fails verification again.
    pub(super) fn overwrite(
        &mut self,
        storage: &mut dyn Storage,
        block: Block,
        bytes: &[u8],
    ) -> Result<(), StorageError> {
        self.flush(storage)?;
        // First, because a failed write may extend the file too.
        let end = self.end.take();
        storage.append(&self.name, block.start, bytes)?;
        self.end = end.map(|end| end.max(block.end));
        Ok(())
    }

    /// Returns a reader of this file as it is now, including its buffer.
    pub(super) fn reader(&self, disk: &Arc<dyn Reader>) -> Arc<dyn Reader> {
        if self.buffer.is_empty() {
            disk.clone()
        } else {
            Arc::new(BufferedReader {
                disk: disk.clone(),
                flushed: self.flushed(),
                buffer: self.buffer.clone(),
            })
        }
    }

    /// Returns a handle for the part of `range` that the file has.
    pub(super) fn range(&self, disk: &Arc<dyn Reader>, range: Range<u64>) -> FileRange {
        FileRange {
            reader: self.reader(disk),
            file: self.name.clone(),
            blocks: self.checksums.covering(range.clone()).collect(),
            range,
        }
    }
}

/// Reads one file from the disk up to the offset `flushed`, and from its buffer beyond that.
struct BufferedReader {
    disk: Arc<dyn Reader>,
    flushed: u64,
    buffer: Vec<u8>,
}

impl Reader for BufferedReader {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        let on_disk = self.flushed.saturating_sub(offset).min(into.len() as u64) as usize;
        let (front, back) = into.split_at_mut(on_disk);
        if on_disk > 0 {
            let read = self.disk.read(file, offset, front)?;
            if read < on_disk {
                return Ok(read);
            }
        }
        let from = offset.saturating_sub(self.flushed) as usize;
        let buffered = self.buffer.get(from..).unwrap_or_default();
        let length = buffered.len().min(back.len());
        back[..length].copy_from_slice(&buffered[..length]);
        Ok(on_disk + length)
    }
}

/// The result of reading one block.
pub(super) enum Content {
    Verified(Vec<u8>),
    Unconfirmed(Vec<u8>),
    /// The bytes are wrong, or the file ends before the block does.
    Wrong,
    Unreadable(StorageError),
}

pub(super) fn read_block(reader: &dyn Reader, file: &FileName, block: Block) -> Content {
    let mut bytes = vec![0; block.length()];
    match (reader.read(file, block.start, &mut bytes), block.check) {
        (Err(error), _) => Content::Unreadable(error),
        (Ok(read), _) if read < bytes.len() => Content::Wrong,
        (Ok(_), Check::Unconfirmed) => Content::Unconfirmed(bytes),
        (Ok(_), check) if check == Check::of(&bytes) => Content::Verified(bytes),
        (Ok(_), _) => Content::Wrong,
    }
}

/// Whether a read may return bytes that have no checksum.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Accept {
    Verified,
    Unconfirmed,
}

/// A range of a file that can be read from any thread, while the replica continues to write.
pub(crate) struct FileRange {
    reader: Arc<dyn Reader>,
    file: FileName,
    blocks: Vec<Block>,
    range: Range<u64>,
}

impl FileRange {
    /// Returns whether all blocks of the range have a checksum.
    pub(crate) fn has_checksums(&self) -> bool {
        self.blocks.iter().all(|block| block.check.is_crc())
    }

    /// Returns the bytes, or the start offset of the first block that is not acceptable.
    ///
    /// A failure is not proof of damage, because the file may have been truncated or replaced since
    /// the handle was made. [`Disk::inspect`](super::disk::Disk::inspect) decides.
    pub(crate) fn read(&self, accept: Accept) -> Result<Vec<u8>, u64> {
        let mut all = Vec::new();
        for block in &self.blocks {
            let bytes = match read_block(&*self.reader, &self.file, *block) {
                Content::Verified(bytes) => bytes,
                Content::Unconfirmed(bytes) if accept == Accept::Unconfirmed => bytes,
                _ => return Err(block.start),
            };
            let from = self.range.start.max(block.start) - block.start;
            let to = self.range.end.min(block.end) - block.start;
            all.extend_from_slice(&bytes[from as usize..to as usize]);
        }
        Ok(all)
    }
}
