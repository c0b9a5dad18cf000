//! A read-only view of a log, which works whether or not a process is writing the log.
//!
//! A *survey* reads the log's files and builds its index. The last frame is *unproven* if no later
//! frame shows that it was synced.

use std::sync::{Arc, Mutex, RwLock};

use super::format::header::Header;
use super::scan::Found;
use super::survey::{OnDamage, Segments, Survey, take_over};
use super::verify::verify;
use super::{INTERNAL, Shared};
use crate::common::error::{Damage, OpenError};
use crate::common::identity::StoreId;
use crate::log::format::entry::Entry;
use crate::log::format::frame::HEADER;
use crate::pool::block_on;
use crate::storage::{Storage, StorageErrorKind};

/// The maximum number of attempts to read a log that keeps changing.
const ATTEMPTS_MAX: usize = 20;

/// The contents of a log at one point in time.
pub(crate) struct View {
    pub(crate) shared: Arc<Shared>,
    /// The segments that belong to the log, in order.
    pub(crate) headers: Vec<Header>,
    /// The position after the last entry.
    pub(crate) position: u64,
    /// Bytes of an append that was never finished, or is being written.
    pub(crate) torn: u64,
    /// The damage that was found. The view ends at the damage.
    pub(crate) damages: Vec<Damage>,
}

impl View {
    /// Reads a log. Returns `None` if there is none.
    ///
    /// It does not claim the storage, so it retries if a running writer disturbs it. Damaged
    /// headers and frames are not errors, but are listed in the view.
    pub(crate) fn new(storage: &mut dyn Storage) -> Result<Option<Self>, OpenError> {
        let mut previous_damages = None;
        let mut attempts = 0;
        loop {
            attempts += 1;

            // `Survey::of` reads the high-water mark, which the log must reach. That precedes the
            // listing, so that a running writer cannot move the mark past the listed files.
            let mut survey = block_on(Survey::of(storage, OnDamage::EndThere))?;
            let files = match storage.list() {
                Err(error) if error.kind == StorageErrorKind::NotFound => return Ok(None),
                files => files?,
            };
            // A store that was converted to rows may still have the files of its outdated log.
            crate::common::files::refuse_as_log(&files)?;

            let segments = match block_on(survey.run(&files)) {
                // A file was removed during the survey, so retry.
                Err(OpenError::Storage(error))
                    if error.kind == StorageErrorKind::NotFound && attempts < ATTEMPTS_MAX =>
                {
                    continue;
                }
                run => run?,
            };

            // A frame that is being written can appear damaged. Damage is real if it is found twice
            // in a row.
            let damages_text = format!("{:?}", survey.damages);
            if survey.damages.is_empty()
                || previous_damages.as_ref() == Some(&damages_text)
                || attempts == ATTEMPTS_MAX
            {
                let is_internal = files.iter().any(|file| file.name.as_str() == INTERNAL);
                return Ok(Self::of(survey, segments, is_internal));
            }
            previous_damages = Some(damages_text);
        }
    }

    /// Creates the view from a finished survey. Returns `None` if it has found neither a segment
    /// nor damage.
    fn of(survey: Survey, segments: Segments, is_internal: bool) -> Option<Self> {
        let Survey {
            reader,
            mut index,
            mut types,
            opened,
            damages,
            is_replicated,
            ..
        } = survey;

        let Some(last) = segments.headers.last() else {
            // The log may have nothing left but damaged segments. The store's ID is then unknown,
            // because it comes from their headers.
            let shared = Arc::new(Shared::new(StoreId(0), reader));
            return (!damages.is_empty()).then_some(Self {
                shared,
                headers: Vec::new(),
                position: 0,
                torn: 0,
                damages,
            });
        };

        // The survey leaves out the unproven frame. Its entries may have been acknowledged, and the
        // next open keeps them, so the view includes them.
        let end = segments.end.as_ref();
        if let Some(unproven) = end.and_then(|end| end.unproven.as_ref()) {
            let mut offset = unproven.offset + HEADER as u64;
            let mut body = Found::body(unproven);
            while let Some((entry, length)) = Entry::take(&mut body) {
                let segment = last.segment as u32;
                // This changes only the index and the types in memory. A malformed entry is
                // skipped.
                let _ = take_over(&mut index, &mut types, &entry, segment, offset);
                offset += length as u64;
            }
        }

        let shared = Shared {
            index: Mutex::new(index),
            types: RwLock::new(types),
            histories: last.histories.clone(),
            is_replicated,
            is_internal,
            ..Shared::new(last.store, reader)
        };
        Some(Self {
            shared: Arc::new(shared),
            position: end.map_or(last.position, |end| end.expected.position),
            headers: segments.headers,
            torn: opened.torn,
            damages,
        })
    }

    /// Returns the first position of the segment after the one at index `at`.
    pub(crate) fn bound(&self, at: usize) -> Option<u64> {
        self.headers.get(at + 1).map(|next| next.position)
    }

    /// Returns when the last entry was written, in Unix milliseconds, if there is an entry.
    pub(crate) fn written_ms(&self) -> Option<u64> {
        for (at, header) in self.headers.iter().enumerate().rev() {
            let read = block_on(verify(&self.shared.reader, header, self.bound(at), None));
            match read {
                Ok(read) if read.written_ms == 0 => {}
                Ok(read) => return Some(read.written_ms),
                Err(_) => return None,
            }
        }
        None
    }
}
