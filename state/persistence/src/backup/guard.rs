//! Refuses a backup that would lose history, or that could not be restored.
//!
//! A store normally notices its own losses through its high-water mark. These checks do not rely
//! on the mark, because a directory can be rolled back as a whole, and a release without marks may
//! have continued a store after a loss.

use super::BackupError;
use super::copy::SourceEnd;
use super::manifest::Manifest;
use super::reading::{Reading, listed_but_missing};
use crate::common::error::{Damage, DamageKind};
use crate::common::files::file_of;
use crate::common::record::Kind;
use crate::common::varint;
use crate::log::Shared;
use crate::log::format::entry::Entry;
use crate::log::format::header::Header;
use crate::log::scan::Found;
use crate::storage::FileInfo;

/// The number of frames at the end of a backup that a healthy store may replace. A backup can copy
/// a frame before its sync, and a power cut can then drop that frame. On the next start, the store
/// rewrites the frame before it in a new segment.
const REPLACEABLE_FRAMES: usize = 2;

/// Checks that the log with the segments `store` still has everything that the backup has.
///
/// `end` is what is known about the end of that log.
pub(super) fn check_continues(
    backup: &Reading<'_>,
    store: &[Header],
    end: SourceEnd,
) -> Result<(), BackupError> {
    let Some(last) = backup.manifest.segments.last() else {
        return Ok(());
    };
    let file = file_of(last.segment);
    let position = last.end.position;
    let lost = |what: String| Err(BackupError::SourceLostData { what });
    let same = store.iter().find(|header| header.segment == last.segment);
    if let Some(header) = same
        && *header != backup.header(last.segment)?
    {
        return lost(format!("{file} is not the file that was backed up"));
    }

    // A later segment shows where the store has continued. Without one, the store must still have
    // the backup's last segment, and must not end before the backup does.
    match (store.iter().find(|next| next.segment > last.segment), end) {
        // A healthy store can replace the backup's last frames after a power cut: one that was
        // copied before its sync, and the one before it, which the next open writes again.
        (Some(next), _) if frames_from(backup, next.position)? > REPLACEABLE_FRAMES => {
            lost(format!(
                "{} continues at position {}, but the backup reaches {position}",
                file_of(next.segment),
                next.position
            ))
        }
        (Some(_), _) => Ok(()),
        (None, _) if same.is_none() => {
            lost(format!("{file} is in the backup but not in the store"))
        }
        // `AtLeast` is only a lower bound, so it cannot show that the log is too short.
        (None, SourceEnd::Exactly(end)) if end < position => lost(format!(
            "it ends at position {end}, but the backup reaches {position}"
        )),
        (None, _) => Ok(()),
    }
}

/// Counts the frames of the backup that have entries at `position` or later.
fn frames_from(backup: &Reading<'_>, position: u64) -> Result<usize, BackupError> {
    let mut frames = 0;
    let segments = backup.manifest.segments.iter();
    for kept in segments.filter(|kept| kept.end.position > position) {
        backup.scan(kept, &backup.header(kept.segment)?, |found| {
            let head = found.head;
            frames += usize::from(head.count > 0 && head.position >= position);
            Some(())
        })?;
    }
    Ok(frames)
}

/// Checks that the backup still has the segments of the store that it will not copy again.
pub(super) fn check_files(
    manifest: &Manifest,
    files: &[FileInfo],
    store: &[Header],
) -> Result<(), BackupError> {
    let segments = store.iter().map(|header| header.segment);
    for kept in segments.filter_map(|segment| manifest.find(segment)) {
        let name = file_of(kept.segment);
        let damage = match files.binary_search_by(|file| file.name.cmp(&name)) {
            Err(_) => listed_but_missing(kept.segment),
            Ok(at) if files[at].length < kept.end.offset => {
                let what = format!(
                    "it ends there, but the manifest lists {} bytes",
                    kept.end.offset
                );
                Damage::new(kept.segment, files[at].length, &what).of_kind(DamageKind::Truncated)
            }
            Ok(_) => continue,
        };
        return Err(BackupError::Damaged(damage));
    }
    Ok(())
}

/// Refuses a store that is an internal part of one cluster node.
pub(super) fn refuse_internal(store: &Shared) -> Result<(), BackupError> {
    let index = store.index();
    let mut names = index.journals().map(|journal| &*journal.name);
    if store.is_internal || names.any(is_volume_journal) {
        Err(BackupError::Internal)
    } else {
        Ok(())
    }
}

/// Returns whether a frame names a journal that only an internal store has.
pub(super) fn names_internal_journal(frame: &Found) -> bool {
    let mut body = frame.body();
    let mut entries = std::iter::from_fn(|| Entry::take(&mut body));
    entries.any(|(entry, _)| {
        // The name follows the number of deleted events.
        let mut name = entry.records;
        entry.kind == Kind::Journal
            && varint::take(&mut name).is_some()
            && str::from_utf8(name).is_ok_and(is_volume_journal)
    })
}

/// Returns whether `name` has the form `volume/00007-0123456789abcdef`. It identifies the Raft log
/// of volumes in stores and backups that were written before stores had labels.
fn is_volume_journal(name: &str) -> bool {
    let parts = name.strip_prefix("volume/");
    parts
        .and_then(|parts| parts.split_once('-'))
        .is_some_and(|(volume, group)| {
            (volume.len(), group.len()) == (5, 16)
                && volume.bytes().all(|byte| byte.is_ascii_digit())
                && group.bytes().all(|byte| byte.is_ascii_hexdigit())
        })
}
