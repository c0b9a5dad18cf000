//! Opens a log for writing.
//!
//! 1. Claim the storage, which fences the previous writer. A caller with a fencing token is refused
//!    first if the store has seen a higher token.
//! 2. Find the segments, and load their tables. Scan the segments without a table, which after a
//!    crash includes the last one.
//! 3. Start a new segment. If no later frame proves that the last frame is durable, it may be only
//!    in the page cache, and after a failed sync it may never reach the disk. Its entries are
//!    therefore written again. The old frame is then void, because the new segment records where
//!    the old one ends.
//! 4. Only then clean up: truncate the torn tail, write the missing tables, and remove obsolete
//!    files.
//!
//! A crash at any point leaves a log that opens in the same way.
//!
//! An *epoch* numbers the claims of a storage. A *history* identifies one line of entries: a copied
//! or shortened log starts a new one, so that cursors into the old one are recognized. A *table* is
//! the summary at the end of a finished segment.

use std::sync::{Arc, Mutex, RwLock};

use treewarden_base::lease::Token;

use super::end::Recorder;
use super::format::FIRST_VERSION;
use super::format::entry::Entry;
use super::format::frame::FrameBuilder;
use super::format::header::{self, Header};
use super::index::IndexCache;
use super::scan::Found;
use super::segment::Finished;
use super::survey::{OnDamage, Opened, Survey, Untabled, take_over};
use super::{Log, Shared, batch, gap, segment};
use crate::common::error::OpenError;
use crate::common::files::refuse_as_log;
use crate::common::files::segment_of;
use crate::common::files::{RESTORING, check, manifest_of};
use crate::common::identity::new_store_id;
use crate::common::token::epoch_floor;
use crate::common::transaction::now_ms;
use crate::common::{history, token};
use crate::pool::block_on;
use crate::storage::closing::{Cancellation, claim_unless};
use crate::storage::{Epoch, FileName, Storage, StorageError, StorageErrorKind};

/// The options for opening a log.
#[derive(Clone, Debug)]
pub(crate) struct Opening {
    pub(crate) on_damage: OnDamage,
    /// Whether to verify the checksums of finished segments first.
    pub(crate) reads_all: bool,
    /// Whether to start a new history, so that later entries cannot be mistaken for those that
    /// another writer puts at the same positions.
    pub(crate) begins_history: bool,
    /// Whether the caller is the restore that has created the `restoring` marker.
    pub(crate) is_restoring: bool,
    /// Whether to label the store as [internal](crate::StoreOptions::internal).
    pub(crate) is_internal: bool,
    /// The caller's fencing token, if it has one.
    pub(crate) token: Option<Token>,
    /// It is set if the index is kept on disk.
    pub(crate) index_cache: Option<IndexCache>,
}

/// The name of the marker file of a standby replica that has not taken over yet.
pub(crate) const STANDBY: &str = "standby";
/// The name of an empty file that labels a store as [internal](crate::StoreOptions::internal).
pub(crate) const INTERNAL: &str = "internal";

/// Returns whether a store, a standby or a backup could have created `file`. All other files are
/// ignored and left alone.
pub(crate) fn is_own(file: &FileName) -> bool {
    segment_of(file).is_some()
        || manifest_of(file).is_some()
        || file.is_index()
        || token::of_file(file).is_some()
        || gap::of_marker(file).is_some()
        || [RESTORING, STANDBY, INTERNAL, crate::common::files::MARKER].contains(&file.as_str())
}

impl Log {
    /// Opens the log in `storage`, or creates one if there is none. Blocks the current thread.
    pub(crate) fn open(
        storage: Box<dyn Storage>,
        opening: Opening,
    ) -> Result<(Self, Opened), OpenError> {
        block_on(Self::open_unless(
            &Cancellation::default(),
            storage,
            opening,
        ))
    }

    /// Like [`open`](Self::open), but stops reading soon after a cancellation.
    pub(crate) async fn open_unless(
        cancellation: &Cancellation,
        mut storage: Box<dyn Storage>,
        opening: Opening,
    ) -> Result<(Self, Opened), OpenError> {
        // Run the checks before changing anything, so that a refused open does not fence the
        // running writer. A restore skips them, because they would reject its own marker.
        if !opening.is_restoring {
            match storage.io().list().await {
                // The storage does not exist yet, and the claim creates it.
                Err(error) if error.kind == StorageErrorKind::NotFound => {}
                files => {
                    let files = files?;
                    check(&files)?;
                    opening
                        .token
                        .map_or(Ok(()), |token| token::check(&files, token))?;
                }
            }
        }

        // The claim fences the previous owner.
        let floor = epoch_floor(opening.token);
        let mut epoch = claim_unless(cancellation, &mut *storage, floor).await?;
        // A standby replica may have left an unfinished batch or a gap. Settling them truncates or
        // removes segments.
        batch::settle(&mut *storage).await?;
        let files = gap::settle(&mut *storage).await?;
        // The previous owner may have converted the store since the first listing.
        refuse_as_log(&files)?;
        if let Some(token) = opening.token {
            // The check is repeated, because an owner with a higher token may have opened the store
            // between the first check and the claim.
            token::check(&files, token)?;
            // This records the fencing token in the storage, for the checks of later opens.
            token::leave(&mut *storage, &files, token).await?;
        }
        let mut survey = Survey::of(&mut *storage, opening.on_damage).await?;
        survey.expects_log = storage.was_settled();
        survey.reads_all = opening.reads_all;
        survey.cancellation = cancellation.clone();
        let standby = files.iter().find(|file| file.name.as_str() == STANDBY);
        let (segments, mut indexer) = match opening.index_cache {
            None => (survey.run(&files).await?, None),
            Some(cache) => {
                // Resuming from a checkpoint skips the segments that it covers, so it could not
                // find damage in them.
                let may_resume = opening.on_damage == OnDamage::Refuse
                    && !opening.reads_all
                    && standby.is_none();
                let run = survey.run_indexed(&mut *storage, &files, cache, may_resume);
                let (segments, indexer) = Box::pin(run).await?;
                (segments, Some(Box::new(indexer)))
            }
        };
        let headers = &segments.headers;
        let end = &segments.end;
        // The last frame is *unproven* if no later frame shows that it was synced. It may be only
        // in the page cache, so `write_first_frame` writes its entries again.
        let unproven = end.as_ref().and_then(|end| end.unproven.as_ref());

        let newest = headers.iter().map(|header| header.epoch).max();
        if newest.is_some_and(|newest| newest >= epoch.0) {
            // The storage's record of epochs was removed, so claim again above the log's epoch.
            // Sync first, because a claim may discard changes that are not durable, such as the
            // token.
            storage.io().sync().await?;
            epoch = storage
                .io()
                .claim(Epoch(newest.unwrap_or_default()))
                .await?;
        }

        // The new segment starts at the unproven frame, which makes the old copy of that frame
        // void. Otherwise it starts at the end of the log, or at 0 in a new one.
        let position = match (unproven, end) {
            (Some(unproven), _) => unproven.head.position,
            (None, Some(end)) => end.expected.position,
            (None, None) => 0,
        };
        // A last segment without entries is replaced by ours, so that repeated opens do not pile up
        // empty files.
        let last = headers.last();
        let replaced = last.filter(|last| last.position == position && headers.len() > 1);
        let mut header = Header {
            format: survey.index.format.max(FIRST_VERSION),
            store: match last {
                Some(last) => last.store,
                None => new_store_id()?,
            },
            // This is above the stray segments too, whose files still exist.
            segment: segments.highest + 1,
            previous: match replaced {
                Some(replaced) => replaced.previous,
                None => last.map_or(0, |last| last.segment),
            },
            position,
            epoch: epoch.0,
            oldest: survey.index.oldest,
            histories: last.map_or_else(Vec::new, |last| last.histories.clone()),
        };

        let is_copy = storage.is_copy();
        // A storage with timelines logs a new one once for all its stores.
        if is_copy && survey.reader.revocable().is_none() {
            crate::log_limited!(warn, store = %header.store, "this store was moved or copied, so it starts a new history");
        }
        // In each of these cases, another writer may have put other entries at the next positions.
        // The same holds if the survey has given up a damaged end of the log.
        let begins_history = opening.begins_history || is_copy || standby.is_some();
        // The entries that are written again keep their positions in the previous opening.
        let rewritten = unproven.map_or(0, |unproven| unproven.head.count.into());
        let start = (position + rewritten, survey.has_given_up || begins_history);
        history::open(&mut header.histories, start, history::LOG_OPENINGS)?;

        let is_labeled = files.iter().any(|file| file.name.as_str() == INTERNAL);
        if opening.is_internal && !is_labeled {
            let label = FileName::new(INTERNAL).expect("a valid name");
            storage.io().create(&label).await?;
            storage.io().truncate(&label, 0).await?;
        }

        // Unused index files must not take the space of the new segment, also after a rollback.
        if let Some(indexer) = &mut indexer {
            indexer.sweep_or_warn(&mut *storage).await;
        }
        let segment = segment::begin(&mut *storage, &header).await;

        // This open still fails. Removing the files of an unfinished index rebuild frees space for
        // the next one.
        if let (Err(error), Some(indexer)) = (&segment, &mut indexer)
            && error.kind == StorageErrorKind::Full
        {
            indexer.remove_all(&mut *storage).await?;
        }
        let segment = segment?;

        // The header must be durable before any frame. An unreadable header that is followed by
        // data counts as damage.
        storage.io().barrier().await?;

        let Survey {
            reader,
            mut index,
            types,
            untabled,
            opened,
            is_replicated,
            ..
        } = survey;
        index.format = header.format;
        let mut log = Self {
            storage,
            shared: Arc::new(Shared {
                store: header.store,
                reader,
                index: Mutex::new(index),
                disk: indexer.as_ref().map(|indexer| indexer.disk.clone()),
                types: RwLock::new(types),
                holds: Mutex::default(),
                unheld_at: Mutex::default(),
                damaged: Mutex::default(),
                unpinned: Default::default(),
                is_converted: Default::default(),
                compaction_error: Default::default(),
                compacting: tokio::sync::Mutex::default(),
                histories: header.histories.clone(),
                is_replicated,
                is_internal: opening.is_internal || is_labeled,
            }),
            epoch,
            frame: FrameBuilder::new(segment.place),
            marks: Vec::new(),
            segment,
            position,
            is_unproven: false,
            // This makes a compaction due after each open.
            has_finished: true,
            unremoved: Vec::new(),
            ended: None,
            recorder: Recorder::default(),
            indexer,
            now_ms,
        };
        log.write_first_frame(unproven).await?;

        // These segments are removed only after the first frame is durable, because only that frame
        // makes the new segment a part of the log.
        let mut remove = segments.strays;
        remove.extend(segments.given_up);
        remove.extend(log.shared.index().take_retired());
        if let Some(replaced) = replaced {
            log.shared.index().drop_finished(replaced.segment as u32);
            remove.push(replaced.segment);
        }
        log.tidy_up(untabled, remove).await?;
        Box::pin(log.open_index(&files)).await?;

        // The marker is removed only after the new history is written. If the process crashes
        // earlier, the next open still starts a new history.
        if let Some(marker) = standby {
            log.remove_file(&marker.name).await?;
        }
        // From here on, the storage no longer reports these files as a copy. Like the removal of
        // the marker, that must follow the write of the new history.
        if let Err(error) = log.storage.io().settle().await {
            tracing::warn!(%error, "failed to record the location of the store; a copy of it may not be recognized");
        }
        Ok((log, opened))
    }

    /// Writes the entries of the unproven frame again, or else an empty frame. From then on, the
    /// new segment is part of the log.
    async fn write_first_frame(&mut self, unproven: Option<&Found>) -> Result<(), StorageError> {
        self.frame.begin(self.segment.place, self.segment.end);
        let mut entries = Vec::new();
        let mut body = unproven.map(Found::body).unwrap_or_default();
        while let Some((entry, _)) = Entry::take(&mut body) {
            entries.push((entry, self.frame.push(&entry)));
        }
        let time_ms = match unproven {
            // Keep the original timestamp of the events.
            Some(unproven) => unproven.head.time_ms,
            None => (self.now_ms)(),
        };
        let first = self.position;
        self.write_frame(time_ms).await?;
        let mut index = self.shared.index();
        let mut types = self.shared.types_mut();
        index.begin(self.segment.number as u32, first);
        index.position = self.position;
        for (entry, offset) in entries {
            let segment = self.segment.number as u32;
            let _ = take_over(&mut index, &mut types, &entry, segment, offset);
        }
        Ok(())
    }

    /// Writes missing tables and removes obsolete segments. This only speeds up the next open and
    /// frees space.
    ///
    /// `untabled` has the segments that the survey had to scan, and `remove` the numbers of the
    /// obsolete ones.
    async fn tidy_up(
        &mut self,
        untabled: Vec<Untabled>,
        remove: Vec<u64>,
    ) -> Result<(), StorageError> {
        for segment in untabled {
            if remove.contains(&segment.number) {
                continue;
            }

            // The runs that `write_table` returns are ignored, so the index keeps its offsets in
            // memory. The previous owner may still be running, and could overwrite the table before
            // it notices that it is fenced.
            let finished = Finished {
                number: segment.number,
                place: segment.place,
                end: segment.end,
                touched: &segment.touched,
            };
            let epoch = self.epoch.0;
            segment::write_table(&mut *self.storage, &self.shared, &finished, epoch).await?;

            if let Some(indexer) = &mut self.indexer {
                // An index on disk reads this table later, and finds it by the size of the frames.
                // The survey's size may include an unproven frame, which the table has replaced.
                let number = segment.number as u32;
                let bytes = segment.end.offset - header::LENGTH;
                self.shared.index().finish(number, bytes);
                indexer.scanned.push(number);
            }
        }

        self.remove(remove).await
    }
}
