//! [`DurableEnd`]: the high-water mark of a log, and its encoding.

use super::{Epoch, FileName};

/// A high-water mark: the newest file of a log, and how many of its bytes were synced.
///
/// A log cannot tell from its own files that it lost its end, because the remainder is a valid
/// log. The mark is kept outside those files. It can lag behind the log, but it is never ahead of
/// it, so a log that ends before its mark has lost durable data. See
/// [`Storage::record_end`](super::Storage::record_end).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DurableEnd {
    /// The newest file of the log.
    pub file: FileName,
    /// The number of bytes of that file that were synced.
    pub length: u64,
    /// The identity of the log, or 0 if the writer does not provide one.
    pub log_id: u128,
    /// The epoch in which the file was created, or 0 if the writer does not provide one.
    pub epoch: Epoch,
}

const MAGIC: &[u8; 8] = b"treeend1";
/// The offset of the checksum. The magic, the length, the epoch, the identity and the file name,
/// padded with zeros, precede it. Numbers are little-endian.
const CHECKSUM_AT: usize = 40 + FileName::LENGTH_MAX;

impl DurableEnd {
    /// The size of an encoded mark. It fits into one disk sector.
    pub(crate) const ENCODED: usize = CHECKSUM_AT + 4;

    /// Creates a mark for the first `length` bytes of `file`.
    #[must_use]
    pub fn new(file: FileName, length: u64) -> Self {
        Self {
            file,
            length,
            log_id: 0,
            epoch: Epoch(0),
        }
    }

    /// Adds the identity of the log and the epoch of the file. With them, a log can recognize a
    /// mark that is obsolete because a release without marks has written the files since.
    #[must_use]
    pub(crate) fn written_by(mut self, log_id: u128, epoch: Epoch) -> Self {
        self.log_id = log_id;
        self.epoch = epoch;
        self
    }

    pub(crate) fn encode(&self) -> [u8; Self::ENCODED] {
        let mut bytes = [0; Self::ENCODED];
        let name = self.file.as_str().as_bytes();
        bytes[..8].copy_from_slice(MAGIC);
        bytes[8..16].copy_from_slice(&self.length.to_le_bytes());
        bytes[16..24].copy_from_slice(&self.epoch.0.to_le_bytes());
        bytes[24..40].copy_from_slice(&self.log_id.to_le_bytes());
        bytes[40..40 + name.len()].copy_from_slice(name);
        let checksum = crc32c::crc32c(&bytes[..CHECKSUM_AT]);
        bytes[CHECKSUM_AT..].copy_from_slice(&checksum.to_le_bytes());
        bytes
    }

    /// Returns `None` if the bytes are torn or damaged.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (body, rest) = bytes.split_at_checked(CHECKSUM_AT)?;
        if crc32c::crc32c(body).to_le_bytes() != *rest.first_chunk()? {
            return None;
        }
        let (length, body) = body.strip_prefix(MAGIC)?.split_first_chunk()?;
        let (epoch, body) = body.split_first_chunk()?;
        let (log_id, name) = body.split_first_chunk()?;
        Some(Self {
            file: FileName::new(str::from_utf8(name).ok()?.trim_end_matches('\0'))?,
            length: u64::from_le_bytes(*length),
            log_id: u128::from_le_bytes(*log_id),
            epoch: Epoch(u64::from_le_bytes(*epoch)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_torn_or_damaged_mark_reads_as_absent() {
        let file = FileName::new(&"x".repeat(FileName::LENGTH_MAX)).unwrap();
        let end = DurableEnd::new(file, 4711).written_by(u128::MAX - 1, Epoch(9));
        let bytes = end.encode();
        assert_eq!(DurableEnd::decode(&bytes), Some(end));
        assert_eq!(DurableEnd::decode(&[0; DurableEnd::ENCODED]), None);
        for at in 0..bytes.len() {
            let mut damaged = bytes;
            damaged[at] ^= 0x10;
            assert_eq!(DurableEnd::decode(&damaged), None, "byte {at}");
            assert_eq!(DurableEnd::decode(&bytes[..at]), None, "{at} bytes");
        }
    }
}
