//! Group commit, which writes many transactions as one frame with one sync.
//!
//! A frame is *composed* in memory, written and synced, and only then *published* to readers. Its
//! *marks* are the changes that its entries make to the index. A *seal* is a frame without entries.

use std::borrow::Borrow;

use treewarden_base::sync::MutexExt;

use super::Log;
use super::compose::Composer;
use super::format::ERASING_VERSION;
use super::format::entry::Entry;
use super::format::frame::{FrameHead, FrameKind, HEADER};
use super::index::Mark;
use crate::common::error::AppendError;
use crate::common::record::Kind;
use crate::common::transaction::Ended;
use crate::common::transaction::Kept;
use crate::common::transaction::{Committed, Outcome, Target, Transaction, Write};
use crate::storage::{StorageError, StorageErrorKind};

impl Write {
    pub(super) fn entry(&self, subject: u64, sequence: u64, is_more: bool) -> Entry<'_> {
        Entry {
            kind: self.kind,
            is_copy: matches!(self.target, Target::Copy { .. }),
            is_more,
            subject,
            sequence,
            count: self.count,
            records: &self.records,
        }
    }
}

impl Log {
    /// Writes these transactions as one frame, and returns when it is durable, with one outcome for
    /// each.
    pub(crate) async fn commit<T: Borrow<Transaction>>(
        &mut self,
        transactions: &[T],
    ) -> Vec<Outcome> {
        if self.ended.is_none()
            && let Some(damage) = self.shared.index_damage().cloned()
        {
            // The files may be missing because another writer has taken over.
            self.end(damage).await;
        }
        let mut outcomes = self.commit_writes(transactions).await;
        for (at, outcome) in outcomes.iter_mut().enumerate() {
            if let Transaction::Index(step) = transactions[at].borrow() {
                *outcome = Box::pin(self.run_step(step)).await;
            }
        }
        if let (None, Some(indexer)) = (&self.ended, &mut self.indexer)
            && indexer.has_obsolete()
        {
            Box::pin(indexer.sweep_or_warn(&mut *self.storage)).await;
        }
        outcomes
    }

    /// Takes a checkpoint if the index needs too much memory, and loads what the writes change.
    async fn prepare_index<T: Borrow<Transaction>>(
        &mut self,
        transactions: &[T],
    ) -> Result<(), StorageError> {
        if self.is_checkpoint_due() && self.segment.has_entries {
            let format = self.shared.index().format;
            match Box::pin(self.roll(format)).await {
                // The writes may still fit into this segment, and may free space.
                Err(error) if error.kind == StorageErrorKind::Full => {}
                rolled => rolled?,
            }
        }
        if self.indexer.is_some() && self.shared.index().has_files() {
            for transaction in transactions {
                for write in transaction.borrow().writes() {
                    if !self.is_prepared(write) {
                        Box::pin(self.prepare(write)).await?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Does the part of [`commit`](Self::commit) that writes to the log: it starts a new segment if
    /// necessary, and then composes, writes and publishes one frame.
    async fn commit_writes<T: Borrow<Transaction>>(&mut self, transactions: &[T]) -> Vec<Outcome> {
        if let Some(ended) = &self.ended {
            return refuse_all(transactions, &ended.refusal());
        }
        let size: usize = transactions.iter().map(|one| one.borrow().size()).sum();
        if size == 0 {
            // Empty transactions only wait for earlier ones, and need no disk space.
            return vec![Ok(Committed::NOTHING); transactions.len()];
        }

        // Failed removals of retired files are retried whenever these writes need a new segment. If
        // they fail again, only the transactions that request a new segment report it.
        let new_segment_format = self.next_segment_for(transactions, size);
        let removal_error = match new_segment_format {
            Some(_) => self.remove_retired(Vec::new()).await.err(),
            None => None,
        };
        if let Some(format) = new_segment_format
            && let Err(error) = self.roll(format).await
        {
            // A full disk does not stop the log, which can continue once there is space.
            if error.kind == StorageErrorKind::Full {
                return refuse_writes(transactions, &AppendError::Full(error));
            }
            // `end` stops the log, so all later writes are refused too.
            let refusal = self.end(error).await.refusal();
            return refuse_all(transactions, &refusal);
        }

        // Composing locks the index and cannot do I/O, so the journals are loaded first.
        if let Err(error) = self.prepare_index(transactions).await {
            let refusal = self.end(error).await.refusal();
            return refuse_all(transactions, &refusal);
        }

        let mut marks = std::mem::take(&mut self.marks);
        // The appends whose events their journal's handle caches once they are durable.
        let mut to_cache = Vec::new();
        let mut outcomes = self.compose(transactions, &mut marks, &mut to_cache);
        // No entry was added, for example because every transaction was refused.
        if marks.is_empty() {
            return outcomes;
        }

        match self.write_frame((self.now_ms)()).await {
            Ok(()) => self.publish(&marks, to_cache).await,
            Err(error) => {
                // `compose` has already changed the index, for example the tails of the journals.
                self.revert(&marks);
                self.fail_accepted(transactions, &mut outcomes, error);
            }
        }
        // The vector is put back only to reuse its allocation.
        marks.clear();
        self.marks = marks;

        if let Some(error) = removal_error {
            // A purge, which requests a new segment, must not report success while an obsolete file
            // exists.
            for (outcome, transaction) in outcomes.iter_mut().zip(transactions) {
                if matches!(transaction.borrow(), Transaction::InNewSegment(_)) {
                    *outcome = Err(AppendError::Failed(error.clone()));
                }
            }
        }

        outcomes
    }

    /// Fails the accepted transactions after the write of their frame has failed.
    fn fail_accepted<T: Borrow<Transaction>>(
        &self,
        transactions: &[T],
        outcomes: &mut [Outcome],
        error: StorageError,
    ) {
        // The log is still running only if the disk was full and the frame was removed again.
        let error = match &self.ended {
            None => AppendError::Full(error),
            Some(Ended::Fenced(_)) => AppendError::Fenced(error),
            Some(_) => AppendError::Unknown(error),
        };

        // An empty transaction needs no space, so it fails only if the log has stopped.
        let is_lost = |one: &Transaction| self.ended.is_some() || !one.writes().is_empty();
        for (outcome, transaction) in outcomes.iter_mut().zip(transactions) {
            let transaction = transaction.borrow();
            if outcome.is_ok() && is_lost(transaction) {
                *outcome = transaction.refuse(&error);
            }
        }
    }

    /// Returns the format of a new segment, if these transactions need one.
    fn next_segment_for<T: Borrow<Transaction>>(&self, all: &[T], size: usize) -> Option<u32> {
        let mut erases = false;
        let mut is_requested = false;
        for transaction in all.iter().map(T::borrow) {
            is_requested |= matches!(transaction, Transaction::InNewSegment(_));
            erases |= (transaction.writes().iter()).any(|write| write.kind == Kind::Erased);
        }
        let is_due = is_requested || !self.segment.has_room((size + HEADER) as u64);
        if !is_due && !erases {
            return None;
        }
        let format = self.shared.index().format;
        if erases && format < ERASING_VERSION {
            Some(ERASING_VERSION)
        } else {
            is_due.then_some(format)
        }
    }

    /// Writes an empty frame to prove that the last events are durable, unless another frame does.
    pub(crate) async fn seal(&mut self) {
        if self.is_unproven() {
            self.frame.begin(self.segment.place, self.segment.end);
            if let Err(error) = self.write_frame((self.now_ms)()).await {
                crate::log_limited!(warn, %error, "failed to seal the last events of the log");
                // Do not retry. The next frame with events will prove these.
                self.is_unproven = false;
            }
        }
    }

    /// Returns whether the last frame still needs a later frame to prove that it is durable.
    pub(crate) fn is_unproven(&self) -> bool {
        self.is_unproven && self.ended.is_none()
    }

    /// Closes the log for writing. It writes the table of the current segment, so that the next
    /// open needs no scan.
    pub(crate) async fn close(&mut self) -> Result<(), StorageError> {
        Box::pin(self.discard_distrusted_index()).await;
        match &self.ended {
            Some(Ended::Closed) => return Ok(()),
            Some(Ended::Failed(error) | Ended::Fenced(error)) => return Err(error.clone()),
            None => self.ended = Some(Ended::Closed),
        }
        self.finish_segment().await?;
        Box::pin(self.close_index()).await?;
        self.storage.io().sync().await
    }

    /// Adds the transactions that pass their checks to the frame. The outcomes of the others are
    /// final.
    ///
    /// `marks` receives the index change of each entry, and `kept` the appends whose events are to
    /// be cached. Both are for [`publish`](Self::publish).
    fn compose<'t, T: Borrow<Transaction>>(
        &mut self,
        transactions: &'t [T],
        marks: &mut Vec<Mark>,
        kept: &mut Vec<Kept<'t>>,
    ) -> Vec<Outcome> {
        let shared = &self.shared;
        let mut index = shared.index();
        self.frame.begin(self.segment.place, self.segment.end);
        let segment = self.segment.number as u32;
        let mut composer = Composer::new(segment, self.position, &mut self.frame, marks);

        // A type is given its number before its first event is submitted, so it is listed here. Its
        // entry comes first, so that it is durable no later than the events that use the number.
        for (number, name) in shared.types().unwritten() {
            composer.push(&Entry {
                kind: Kind::Type,
                is_copy: false,
                is_more: false,
                subject: number.into(),
                sequence: 0,
                count: 0,
                records: name.as_bytes(),
            });
        }

        let mut outcomes = Vec::with_capacity(transactions.len());
        for transaction in transactions {
            let transaction = transaction.borrow();
            let added = composer.add(&mut index, transaction, kept);
            outcomes.push(added.or_else(|error| transaction.refuse(&error)));
        }

        outcomes
    }

    /// Writes the frame that was composed, and syncs it.
    ///
    /// # Errors
    ///
    /// After an error, the log has stopped, unless the error is a full disk.
    pub(super) async fn write_frame(&mut self, time_ms: u64) -> Result<(), StorageError> {
        let count = self.frame.count();
        // `finish` computes the checksum and the length.
        let head = FrameHead {
            checksum: 0,
            length: 0,
            count,
            position: self.position,
            epoch: self.epoch.0,
            previous: self.segment.previous,
            kind: FrameKind::Entries,
            time_ms,
        };
        let (bytes, checksum) = self.frame.finish(head);

        let file = &self.segment.file;
        let end = self.segment.end;
        if let Err(error) = self.storage.io().append(file, end, bytes).await {
            // A partly written frame must not stay in front of the next frame. The log continues
            // only after a full disk, and only if the partial frame is removed.
            let is_cut = error.kind == StorageErrorKind::Full
                && self.storage.io().truncate(file, end).await.is_ok();
            if !is_cut {
                self.end(error.clone()).await;
            }
            return Err(error);
        }
        if let Err(error) = self.storage.io().sync().await {
            // Never retry a failed sync. The retry might succeed without writing anything.
            self.ended = Some(Ended::new(error.clone()));
            return Err(error);
        }

        // The recorder keeps a high-water mark, by which an open detects a lost end of the log. It
        // is set only after the sync. Otherwise a crash could leave it beyond the durable frames,
        // and the next open would report lost data.
        self.segment.end = end + bytes.len() as u64;
        let writer = (self.shared.store, self.epoch);
        let segment = &self.segment;
        self.recorder
            .record(&mut *self.storage, writer, &segment.file, segment.end)
            .await;

        self.segment.previous = checksum;
        self.segment.has_entries |= count > 0;
        self.position += u64::from(count);
        // After a crash, only a later frame or segment proves that these entries were durable.
        self.is_unproven = count > 0;
        Ok(())
    }

    /// Makes the entries of the last frame visible to readers, now that they are durable.
    async fn publish(&mut self, marks: &[Mark], kept: Vec<Kept<'_>>) {
        let retired = {
            let mut index = self.shared.index();
            for mark in marks {
                index.apply(*mark);
            }
            for (recent, write, last) in kept {
                recent.locked().add(write, last);
            }
            index.advance(self.position, self.segment.end);
            if index.erased_bytes >= self.segment.length {
                index.erased_bytes = 0;
                self.has_finished = true;
            }
            index.take_retired()
        };
        if !retired.is_empty()
            && let Err(error) = self.remove_retired(retired).await
        {
            tracing::warn!(%error, "failed to delete an obsolete log file; it will be retried");
        }
        // Type entries come first in a frame.
        for mark in marks.iter().take_while(|mark| mark.kind == Kind::Type) {
            self.shared
                .types_mut()
                .wrote(mark.subject as u32, mark.segment);
        }
    }

    /// Reverts the index changes of the last frame, whose write has failed.
    fn revert(&mut self, marks: &[Mark]) {
        let mut index = self.shared.index();
        for mark in marks.iter().filter(|mark| mark.kind.is_of_a_journal()) {
            let Some(journal) = index.journal_mut(mark.subject) else {
                continue;
            };
            journal.tail = journal.last;
            journal.is_erasing = false;
            if mark.kind == Kind::Journal {
                journal.home = 0;
                let name = journal.name.clone();
                if index.find(&name) != Some(mark.subject) {
                    // The failed frame has created this journal.
                    index.remove(mark.subject);
                }
            }
        }
    }

    /// Stops the log after a failure of an operation other than a sync.
    pub(super) async fn end(&mut self, error: StorageError) -> &Ended {
        // The cause may be a new owner that has created or removed the file. A sync reveals whether
        // this writer is fenced. Its success is not relied on.
        let fenced = self.storage.io().sync().await.err();
        let fenced = fenced.filter(|other| other.kind == StorageErrorKind::Fenced);
        self.ended.insert(Ended::new(fenced.unwrap_or(error)))
    }
}

fn refuse_all<T: Borrow<Transaction>>(transactions: &[T], error: &AppendError) -> Vec<Outcome> {
    let outcome = |one: &T| one.borrow().refuse(error);
    transactions.iter().map(outcome).collect()
}

/// Refuses the transactions that have writes. The empty ones succeed.
fn refuse_writes<T: Borrow<Transaction>>(transactions: &[T], error: &AppendError) -> Vec<Outcome> {
    let outcome = |one: &T| match one.borrow().writes() {
        [] => Ok(Committed::NOTHING),
        _ => one.borrow().refuse(error),
    };
    transactions.iter().map(outcome).collect()
}
