//! [`RangeReader`], for storages that read many byte ranges in one round trip.

use super::{FileName, StorageFuture};

/// A byte range of a file. Not part of the public API.
#[derive(Clone, Debug)]
pub struct FileRange {
    /// The file.
    pub file: FileName,
    /// The offset of the first byte.
    pub offset: u64,
    /// The number of bytes.
    pub length: usize,
}

/// Reads many ranges at once. Not part of the public API.
pub trait RangeReader: Send + Sync {
    /// Returns the bytes of each range, as [`Reader::read`](super::Reader::read) would.
    fn read_ranges<'a>(&'a self, ranges: &'a [FileRange]) -> StorageFuture<'a, Vec<Vec<u8>>>;
}
