//! Detects running actors of different types that use the same journal.
//!
//! Two actors of the same type are not refused here, because an incarnation may overlap with its
//! predecessor. The expected sequence of each append detects those.

use std::ops::Deref;

use super::recovery::RecoveryError;
use crate::Journal;

/// The journal of an actor. It can be reserved for the actor's type until it is dropped.
pub(super) struct Claim {
    journal: Journal,
    is_reserved: bool,
    /// Whether another actor had the journal at the reservation.
    pub(super) overlaps: bool,
    /// Whether a transaction of the actor may be in the queue of the store.
    pub(super) is_writing: bool,
    /// The outcome of a snapshot is not tracked.
    pub(super) has_saved_snapshot: bool,
}

impl Claim {
    pub(super) fn new(journal: Journal) -> Self {
        Self {
            journal,
            is_reserved: false,
            overlaps: false,
            is_writing: false,
            has_saved_snapshot: false,
        }
    }

    /// Reserves the journal for actors of type `A`.
    pub(super) fn reserve<A: 'static>(&mut self) -> Result<(), RecoveryError> {
        if self.is_reserved {
            return Ok(());
        }

        let name = self.journal.name();
        let users = self.journal.store().inner.users.add::<A>(name);
        let users = users.map_err(|other_type| RecoveryError::InUse {
            journal: name.clone(),
            by: other_type,
        })?;

        // Another user of this type may be a predecessor, whose writes the recovery must await.
        self.overlaps = users > 1;
        self.is_reserved = true;
        Ok(())
    }
}

impl Deref for Claim {
    type Target = Journal;

    fn deref(&self) -> &Journal {
        &self.journal
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        if !self.is_reserved {
            return;
        }
        // This precedes the release, so that a successor notices one of the two.
        if let Some(table) = &self.journal.store().inner.shared.rows
            && (self.is_writing || self.has_saved_snapshot)
        {
            table.note_abandoned();
        }
        self.journal.store().inner.users.remove(self.journal.name());
    }
}
