//! Reads the tables of finished segments while the log is open.

use crate::common::files::file_of;
use crate::log::Shared;
use crate::log::format::frame::{self, FrameKind};
use crate::log::format::table::{self, Mention};
use crate::log::format::{ChecksumSeed, header};
use crate::log::scan::{Expected, Found, frame_at, scan};
use crate::log::source::Buffered;
use crate::log::survey::PIECE;
use crate::storage::StorageError;

impl Shared {
    fn source(&self, segment: u32) -> (ChecksumSeed, Buffered) {
        let source = Buffered::new(self.reader.clone(), file_of(segment.into()), PIECE);
        (ChecksumSeed::new(self.store, segment.into()), source)
    }

    async fn table(&self, segment: u32) -> Result<Option<Found>, StorageError> {
        let Some(frame_bytes) = self.index().finished.get(&segment).copied() else {
            return Ok(None);
        };
        let (place, mut source) = self.source(segment);
        let found = frame_at(place, &mut source, header::LENGTH + frame_bytes).await?;
        Ok(found.filter(|found| found.head.kind == FrameKind::Table))
    }

    /// Visits what the table of a finished segment mentions, if it has an intact one.
    pub(crate) async fn mentions(
        &self,
        segment: u32,
        visit: &mut (dyn FnMut(Mention) + Send),
    ) -> Result<(), StorageError> {
        if let Some(found) = self.table(segment).await? {
            table::mentions(found.offset + frame::HEADER as u64, found.body(), visit);
        }
        Ok(())
    }

    /// Treats a damaged table as a damaged index, if the entries of its segment are intact.
    ///
    /// An open from a checkpoint does not read the tables, but a rebuild repairs them.
    pub(crate) async fn table_damage(&self, segment: u32) -> Option<StorageError> {
        let (disk, position, bound) = {
            let index = self.index();
            let disk = &index.paging.files.as_ref()?.disk;
            let begun = &index.begun;
            (
                disk.clone(),
                *begun.get(&segment)?,
                *begun.range(segment + 1..).next()?.1,
            )
        };
        if self.table(segment).await.ok()?.is_some() {
            return None;
        }
        let (place, mut source) = self.source(segment);
        let start = Expected {
            offset: header::LENGTH,
            position,
            previous: 0,
        };
        scan(place, &mut source, start, Some(bound), |_| {})
            .await
            .ok()?;
        let file = file_of(segment.into());
        Some(disk.damaged(format_args!("the table in {file} is damaged")))
    }
}
