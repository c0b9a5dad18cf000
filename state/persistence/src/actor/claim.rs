//! Detects running actors of different types that use the same journal.
//!
//! Two actors of the same type are not refused here, because an incarnation may overlap with its
//! predecessor. The expected sequence of each append detects those.

use std::any::{TypeId, type_name};
use std::collections::HashMap;
use std::ops::Deref;
use std::sync::{Arc, LazyLock, Mutex};

use treewarden_base::sync::MutexExt;

use super::recovery::RecoveryError;
use crate::Journal;

/// The journals that running actors use, by the address of their open store.
static IN_USE: LazyLock<Mutex<HashMap<usize, Vec<Users>>>> = LazyLock::new(Mutex::default);

/// The running actors of one type in one store.
struct Users {
    actor_type: TypeId,
    type_name: &'static str,
    /// The number of actors that use each journal.
    journals: HashMap<Arc<str>, u32>,
}

/// The journal of an actor. It can be reserved for the actor's type until it is dropped.
///
/// It keeps the store alive, so no other store can get the same address in the meantime.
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

        // The check and the reservation share one lock, so that two types cannot both pass.
        let name = self.journal.name();
        let actor_type = TypeId::of::<A>();
        let mut in_use = IN_USE.locked();
        let types = in_use.entry(self.store_address()).or_default();
        let mut others = types.iter().filter(|users| users.actor_type != actor_type);
        if let Some(users) = others.find(|users| users.journals.contains_key(name)) {
            return Err(RecoveryError::InUse {
                journal: name.clone(),
                by: users.type_name,
            });
        }

        let own = types
            .iter()
            .position(|users| users.actor_type == actor_type);
        let own = own.unwrap_or_else(|| {
            types.push(Users {
                actor_type,
                type_name: type_name::<A>(),
                journals: HashMap::new(),
            });
            types.len() - 1
        });

        // Another user of this type may be a predecessor, whose writes the recovery must await.
        let users = types[own].journals.entry(name.clone()).or_default();
        *users += 1;
        self.overlaps = *users > 1;
        self.is_reserved = true;
        Ok(())
    }

    fn store_address(&self) -> usize {
        Arc::as_ptr(&self.journal.store().inner).addr()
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
        let store = self.store_address();
        let name = self.journal.name();
        let mut in_use = IN_USE.locked();
        let Some(types) = in_use.get_mut(&store) else {
            return;
        };
        types.retain_mut(|users| users.release(name));
        if types.is_empty() {
            in_use.remove(&store);
        }
    }
}

impl Users {
    /// Removes one user of `journal`, if this type has one. Returns whether any actors remain.
    fn release(&mut self, journal: &str) -> bool {
        let journals = &mut self.journals;
        match journals.get_mut(journal) {
            Some(1) => {
                journals.remove(journal);
                if journals.len() < journals.capacity() / 8 {
                    journals.shrink_to(2 * journals.len());
                }
            }
            Some(count) => *count -= 1,
            None => {}
        }
        !journals.is_empty()
    }
}
