//! [`JournalUsers`]: the running actors that use each journal of a store.

use std::any::{TypeId, type_name};
use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;

/// Counts the users of each journal, which must all have one type.
#[derive(Default)]
pub(crate) struct JournalUsers(Mutex<Vec<UsersOfType>>);

/// The running actors of one type.
struct UsersOfType {
    actor_type: TypeId,
    type_name: &'static str,
    /// The number of actors that use each journal.
    journals: HashMap<Arc<str>, u32>,
}

impl JournalUsers {
    /// Adds an actor of type `A` to the users of `journal`, and returns their number. If actors of
    /// another type use the journal, the error is the name of that type.
    pub(crate) fn add<A: 'static>(&self, journal: &Arc<str>) -> Result<u32, &'static str> {
        self.add_of_type(TypeId::of::<A>(), type_name::<A>(), journal)
    }

    fn add_of_type(
        &self,
        actor_type: TypeId,
        type_name: &'static str,
        journal: &Arc<str>,
    ) -> Result<u32, &'static str> {
        // The check and the reservation share one lock, so that two types cannot both pass.
        let mut types = self.0.locked();
        let mut others = types.iter().filter(|users| users.actor_type != actor_type);
        if let Some(users) = others.find(|users| users.journals.contains_key(journal)) {
            return Err(users.type_name);
        }

        let own = types
            .iter()
            .position(|users| users.actor_type == actor_type);
        let own = own.unwrap_or_else(|| {
            types.push(UsersOfType {
                actor_type,
                type_name,
                journals: HashMap::new(),
            });
            types.len() - 1
        });

        let count = types[own].journals.entry(journal.clone()).or_default();
        *count += 1;
        Ok(*count)
    }

    /// Removes one user of `journal`.
    pub(crate) fn remove(&self, journal: &str) {
        self.0.locked().retain_mut(|users| users.release(journal));
    }
}

impl UsersOfType {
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
