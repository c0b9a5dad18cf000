//! Detects a log that lost its end, by comparing it with its [`DurableEnd`].
//!
//! A segment names its predecessor, so only the newest segment needs this check. The mark is
//! recorded after a sync, and every writer starts a new segment before it changes an older one.
//! A log that ends before its mark has therefore lost durable data, whatever crashes came between.

use super::format::header::{self, Header};
use crate::common::error::{Damage, DamageKind};
use crate::common::files::{file_of, segment_of};
use crate::common::identity::StoreId;
use crate::storage::{DurableEnd, Epoch, FileInfo, FileName, Storage};

/// Records marks. A failure only weakens the detection of later losses, so it is logged once and
/// does not fail the commit, which is already durable.
#[derive(Debug, Default)]
pub(crate) struct Recorder {
    has_warned: bool,
}

impl Recorder {
    /// Records that the first `length` bytes of a segment, created in `epoch`, were synced.
    pub(crate) async fn record(
        &mut self,
        storage: &mut dyn Storage,
        (store, epoch): (StoreId, Epoch),
        file: &FileName,
        length: u64,
    ) {
        let end = DurableEnd::new(file.clone(), length).written_by(store.0, epoch);
        match storage.io().record_end(&end).await {
            Ok(()) => self.has_warned = false,
            Err(_) if self.has_warned => {}
            Err(error) => {
                self.has_warned = true;
                tracing::warn!(%error, "failed to record the end of the log; a loss of its newest events would not be detected");
            }
        }
    }
}

/// Returns whether a log reaches `mark`. Its newest segment has `header`, and its valid frames end
/// at `offset`.
pub(crate) fn reaches(mark: &DurableEnd, header: &Header, offset: u64) -> bool {
    // A release that does not record marks may have written the files since.
    let is_obsolete = (mark.log_id != 0 && mark.log_id != header.store.0)
        || (mark.epoch.0 != 0 && mark.epoch.0 < header.epoch);
    is_obsolete
        || segment_of(&mark.file)
            .is_none_or(|segment| (header.segment, offset) >= (segment, mark.length))
}

/// Returns what a log has lost, if it ends before `mark`. `newest` is its newest segment with the
/// offset at which the valid frames end, or `None` if no segment has a valid frame.
pub(crate) fn loss(
    mark: &DurableEnd,
    files: &[FileInfo],
    newest: Option<(&Header, u64)>,
) -> Option<Damage> {
    let segment = segment_of(&mark.file)?;
    let offset = match newest {
        Some((header, offset)) if reaches(mark, header, offset) => return None,
        Some((header, offset)) if header.segment == segment => offset,
        _ => header::LENGTH,
    };
    let length = mark.length;
    Some(if files.iter().any(|file| file.name == mark.file) {
        let what = format!("its valid data ends there, but {length} bytes had been synced");
        Damage::new(segment, offset, &what).of_kind(DamageKind::Truncated)
    } else {
        let what = format!("it was the newest log file, and {length} bytes had been synced");
        Damage::new(segment, 0, &what).of_kind(DamageKind::Missing)
    })
}

/// The loss of a store that was opened before, and now has neither a usable segment nor a mark.
pub(super) fn total_loss(files: &[FileInfo]) -> Damage {
    let segments = files.iter().filter_map(|file| segment_of(&file.name));
    match segments.max() {
        Some(segment) => {
            let what = "no log file has valid data, but this store was opened before";
            Damage::new(segment, 0, what).of_kind(DamageKind::Truncated)
        }
        None => {
            let what = "there are no log files at all, but this store was opened before";
            Damage::in_file(file_of(1), 0, what).of_kind(DamageKind::Missing)
        }
    }
}
