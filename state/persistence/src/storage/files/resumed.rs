//! Preallocates the current file again after an idle store has given its space back.
//!
//! Only the writer may write zeros there, because any other thread could overwrite an append. It
//! does so in small steps, and only once the store is busy again.

use treewarden_base::env::fs::File;

use super::ahead::{Filled, write_zeros};
use crate::storage::FileName;

/// The number of appends after which a store counts as busy.
const BUSY_AFTER: u64 = 32;
/// The bytes that are preallocated at a time.
const STEP: u64 = 128 << 10;

/// A file whose preallocated space was released.
#[derive(Debug)]
pub(super) struct Resumed {
    pub(super) file: FileName,
    /// The length that the file had before the release.
    pub(super) limit: u64,
    /// The length that it was cut to.
    start: u64,
    reserved_to: u64,
    appends: u64,
}

impl Resumed {
    pub(super) fn new(file: FileName, start: u64, limit: u64) -> Self {
        Self {
            file,
            limit,
            start,
            reserved_to: start,
            appends: 0,
        }
    }

    /// Follows an append of `bytes` that ends at `end`. Returns how far the rest of the file is
    /// filled, so that one append does not bring back the whole next file.
    pub(super) fn appended(&mut self, file: &File, end: u64, bytes: u64) -> Filled {
        self.appends += 1;
        if self.appends > BUSY_AFTER && end >= self.reserved_to && bytes < STEP / 4 {
            self.reserved_to = self.limit.min(end + STEP);
            // The zeros only make later syncs faster. The next append or sync reports a bad disk.
            let _ = write_zeros(file, end, self.reserved_to);
        }
        Filled {
            bytes: end.saturating_sub(self.start),
            length: self.limit.saturating_sub(self.start),
            appends: self.appends,
        }
    }
}
