//! [`Header`]: all that a new owner needs to continue a store. Each commit replaces it.
//!
//! It is encoded as a checksum and a sequence of varints, the first of which is the format. The
//! totals come last, and are optional.

use super::gathered::Gathered;
use super::totals::Totals;
use super::{Commit, Query, Request, RowBackend};
use crate::common::error::OpenError;
use crate::common::identity::{History, StoreId, random};
use crate::common::varint;
use crate::storage::{StorageError, StorageErrorKind};

const FORMAT: u64 = 1;
/// The gathered events precede the totals.
const WITH_GATHERED: u64 = 2;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Header {
    pub(crate) store: u128,
    /// See [`Commit`].
    pub(crate) key: u64,
    pub(crate) version: u64,
    /// The position of the next transaction.
    pub(crate) position: u64,
    pub(crate) next_journal: u64,
    /// The number of journals that are not erased.
    pub(crate) journals: u64,
    /// The garbage of the entries below this position has been deleted.
    pub(crate) swept: u64,
    pub(crate) histories: Vec<History>,
    /// The oldest first. The list is empty until a conversion has finished.
    pub(crate) segments: Vec<Segment>,
    pub(crate) gathered: Gathered,
    pub(crate) totals: Option<Totals>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Segment {
    pub(crate) number: u32,
    pub(crate) first: u64,
    pub(crate) bytes: u64,
    /// The estimated size of what its entries have replaced or deleted. Only this counts against
    /// the limit of a hold, because the other entries stay anyway.
    pub(crate) garbage: u64,
}

impl Segment {
    pub(crate) fn new(number: u32, first: u64) -> Self {
        Self {
            number,
            first,
            bytes: 0,
            garbage: 0,
        }
    }
}

impl Header {
    pub(crate) fn new(store: StoreId, position: u64) -> Result<Self, OpenError> {
        Ok(Self {
            store: store.0,
            key: random()? >> 1,
            position,
            swept: position,
            ..Self::default()
        })
    }

    pub(crate) async fn read(backend: &dyn RowBackend) -> Result<Option<Self>, StorageError> {
        let attempt = "decode the store's row in store_head, which is damaged or of a later \
                       release; restore a backup, or deploy that release";
        let unreadable = || StorageError::new(StorageErrorKind::Failed, attempt);
        let found = backend.read(Query(Request::Header)).await?.header;
        found
            .map(|bytes| Self::decode(&bytes).ok_or_else(unreadable))
            .transpose()
    }

    /// Makes this a copy of `source` in its own buffers, except for the totals.
    pub(crate) fn reset_to(&mut self, source: &Self) {
        let mut histories = std::mem::take(&mut self.histories);
        let mut segments = std::mem::take(&mut self.segments);
        let mut payloads = std::mem::take(&mut self.gathered.payloads);
        histories.clone_from(&source.histories);
        segments.clone_from(&source.segments);
        payloads.clone_from(&source.gathered.payloads);
        let journal = source.gathered.journal.clone();
        *self = Self {
            histories,
            segments,
            gathered: Gathered { journal, payloads },
            totals: self.totals.take(),
            ..*source
        };
    }

    /// Counts a commit, and returns it without any rows.
    pub(crate) fn next_commit(&mut self) -> Commit {
        self.version += 1;
        Commit {
            key: self.key,
            version: self.version,
            header: self.encode(),
            is_beside_log: self.segments.is_empty(),
            ..Commit::default()
        }
    }

    /// Returns the stored form of the header. [`decode`](Self::decode) reads the fields in the same
    /// order.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(256 + self.gathered.payloads.len());
        // The checksum replaces these bytes at the end.
        bytes.extend([0; 4]);
        let mut put = |numbers: &[u64]| {
            numbers
                .iter()
                .for_each(|number| varint::put(&mut bytes, *number))
        };

        // *Gathered* events are small ones that wait in the header until they fill a row. The
        // format shows whether the header has any.
        let has_gathered = !self.gathered.payloads.is_empty();
        put(&[
            if has_gathered { WITH_GATHERED } else { FORMAT },
            // A varint has at most 64 bits, so the store's ID takes two.
            (self.store >> 64) as u64,
            self.store as u64,
            self.key,
            self.version,
        ]);
        put(&[self.position, self.next_journal, self.journals, self.swept]);

        put(&[self.histories.len() as u64]);
        for history in &self.histories {
            put(&[history.id, history.first]);
        }
        put(&[self.segments.len() as u64]);
        for segment in &self.segments {
            put(&[
                segment.number.into(),
                segment.first,
                segment.bytes,
                segment.garbage,
            ]);
        }

        if has_gathered {
            varint::put_bytes(&mut bytes, self.gathered.journal.as_bytes());
            varint::put_bytes(&mut bytes, &self.gathered.payloads);
        }
        // The totals, which are sums that reveal lost rows, must come last. Only the remaining
        // bytes show that they are present.
        if let Some(totals) = &self.totals {
            totals.encode(&mut bytes);
        }

        let checksum = crc32c::crc32c(&bytes[4..]);
        bytes[..4].copy_from_slice(&checksum.to_le_bytes());
        bytes
    }

    /// Returns `None` if the bytes are damaged, or have the format of a later release.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (checksum, mut bytes) = bytes.split_first_chunk()?;
        let is_intact = *checksum == crc32c::crc32c(bytes).to_le_bytes();
        let mut take = || varint::take(&mut bytes);
        let format = take()?;
        if !is_intact || !matches!(format, FORMAT | WITH_GATHERED) {
            return None;
        }

        let mut header = Self {
            store: u128::from(take()?) << 64 | u128::from(take()?),
            key: take()?,
            version: take()?,
            position: take()?,
            next_journal: take()?,
            journals: take()?,
            swept: take()?,
            ..Self::default()
        };

        for _ in 0..take()? {
            let id = take()?;
            let first = take()?;
            header.histories.push(History { id, first });
        }
        for _ in 0..take()? {
            header.segments.push(Segment {
                number: take()?.try_into().ok()?,
                first: take()?,
                bytes: take()?,
                garbage: take()?,
            });
        }

        if format == WITH_GATHERED {
            header.gathered = Gathered {
                journal: str::from_utf8(varint::take_bytes(&mut bytes)?).ok()?.into(),
                payloads: varint::take_bytes(&mut bytes)?.into(),
            };
        }

        // Release 0.1.3 and conversions write no totals.
        if !bytes.is_empty() {
            header.totals = Some(Totals::decode(bytes)?);
        }
        Some(header)
    }
}
