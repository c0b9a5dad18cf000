//! Detects running actors of different types that use the same journal.
//!
//! Two actors of the same type are not refused here, because an incarnation may overlap with its
//! predecessor. The expected sequence of each append detects those.

use std::any::{TypeId, type_name};
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::{Arc, LazyLock, Mutex};

use treewarden_base::sync::MutexExt;

use super::recovery::RecoveryError;
use crate::Journal;

/// The address of an open store, and the name of a journal in it.
type JournalKey = (usize, Arc<str>);

/// The journals that running actors use.
static IN_USE: LazyLock<Mutex<HashMap<JournalKey, Users>>> = LazyLock::new(Mutex::default);

struct Users {
    actor_type: TypeId,
    type_name: &'static str,
    count: usize,
}

/// Reserves a journal for one actor type until it is dropped.
///
/// It keeps the store alive, so no other store can get the same address in the meantime.
pub(super) struct Claim(Journal);

impl Claim {
    /// Reserves `journal` for actors of type `A`.
    pub(super) fn new<A: 'static>(journal: &Journal) -> Result<Self, RecoveryError> {
        let mut in_use = IN_USE.locked();
        let users = in_use.entry(key_of(journal)).or_insert(Users {
            actor_type: TypeId::of::<A>(),
            type_name: type_name::<A>(),
            count: 0,
        });
        if users.actor_type != TypeId::of::<A>() {
            return Err(RecoveryError::InUse {
                journal: journal.name().clone(),
                by: users.type_name,
            });
        }
        users.count += 1;
        Ok(Self(journal.clone()))
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        if let Entry::Occupied(mut users) = IN_USE.locked().entry(key_of(&self.0)) {
            users.get_mut().count -= 1;
            if users.get().count == 0 {
                users.remove();
            }
        }
    }
}

fn key_of(journal: &Journal) -> JournalKey {
    let store = Arc::as_ptr(&journal.store().inner).addr();
    (store, journal.name().clone())
}
