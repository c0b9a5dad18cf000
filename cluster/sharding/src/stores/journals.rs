//! The journals of entities that write their own events.

use std::any::TypeId;

use treewarden_base::lease::Token;
use treewarden_entities::{Key, ShardId};
use treewarden_persistence::{Journal, OpenError, Store};

use super::keys::KeyType;
use super::{Stores, failed};
use crate::table::Range;

impl Stores {
    /// Returns the journal `KIND/KEY` of an entity of the type `kind`. Call it when the entity
    /// starts, with the entity's [fencing token](treewarden_entities::EntityContext::token).
    ///
    /// # Errors
    ///
    /// Returns [`OpenError::Fenced`] if the range has a newer owner; this entity is then about to
    /// be stopped. Returns another [`OpenError`] if the store cannot be opened, if `kind` was not
    /// added with these stores, or if the entity has data that [`journal`](Self::journal) named.
    pub async fn journal_of<K: Key>(
        &self,
        kind: &str,
        key: &K,
        token: Token,
    ) -> Result<Journal, OpenError> {
        let store = self.store(ShardId::of(key), token).await?;
        let journal = store.journal(format!("{kind}/{}", key.text()));

        // Stores that no sharding uses have no guard, and so no entity types to check against.
        let Some((guard, _)) = self.guard() else {
            return Ok(journal);
        };
        let is_meant =
            |key_type: &&KeyType| *key_type.kind == *kind && key_type.id == TypeId::of::<K>();
        let Some(key_type) = guard.types.iter().find(is_meant) else {
            let cause = format!("no entity type {kind:?} with this key type uses these stores");
            return Err(refused(key, cause));
        };
        check_key(key_type, &store, key).await?;

        // An entity whose journal is named by its key alone would start empty under the new name.
        // The stores are named after their first entity type, and only that type can have used them
        // alone.
        if guard.name() == Some(kind)
            && journal.last_sequence() == 0
            && store.journal(&*key.text()).last_sequence() > 0
        {
            let cause = format!(
                "an entity of {kind:?} has a journal that is named by its key alone; keep that \
                 name with Stores::store and Store::journal"
            );
            return Err(refused(key, cause));
        }
        Ok(journal)
    }

    /// Returns the journal that is named by an entity's key alone. Prefer
    /// [`journal_of`](Self::journal_of), whose names cannot collide between entity types.
    ///
    /// # Errors
    ///
    /// Returns the errors of [`journal_of`](Self::journal_of) for the store. Also returns an error
    /// if the name could belong to another entity type of these stores: if several of them are not
    /// persistent types, or if the key starts with the name of another type and a slash.
    pub async fn journal(&self, key: &impl Key, token: Token) -> Result<Journal, OpenError> {
        let store = self.store(ShardId::of(key), token).await?;
        if let Some((guard, _)) = self.guard()
            && let Some(own) = caller(&guard.types, key)?
        {
            check_key(own, &store, key).await?;
        }
        Ok(store.journal(&*key.text()))
    }
}

/// Returns the type to which a journal without a prefix belongs.
fn caller<'t, K: Key>(types: &'t [KeyType], key: &K) -> Result<Option<&'t KeyType>, OpenError> {
    let mut callers = types
        .iter()
        .filter(|own| !own.has_named_journals || types.len() == 1);
    let own = callers.next();
    let second = callers.next();
    let is_prefix = |other: &&KeyType| {
        own.is_none_or(|own| own.kind != other.kind)
            && (key.text().strip_prefix(&*other.kind)).is_some_and(|rest| rest.starts_with('/'))
    };
    match second.or_else(|| types.iter().find(is_prefix)) {
        None => Ok(own.filter(|own| own.id == TypeId::of::<K>())),
        Some(other) => Err(refused(
            key,
            format!(
                "a journal that is named by its key alone can collide with the entity type {:?}; \
                 use Stores::journal_of for new types, and keep existing names with Stores::store \
                 and Store::journal",
                other.kind
            ),
        )),
    }
}

/// Checks and records the key type, as the persistent entity types do themselves.
async fn check_key<K: Key>(own: &KeyType, store: &Store, key: &K) -> Result<(), OpenError> {
    let checked = own.check.run::<K, ()>(store, key).await;
    checked.map_err(|error| refused(key, error))
}

fn refused(key: &impl Key, cause: impl std::fmt::Display) -> OpenError {
    failed(Range::of(ShardId::of(key)), cause)
}
