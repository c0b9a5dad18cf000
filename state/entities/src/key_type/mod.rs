//! Detects a key type that would hide the stored data of an entity type.
//!
//! The text of a key selects the journal, and with a store per range its bytes select the store. If
//! either changes, an entity finds no journal and would start empty.

mod check;
mod evidence;
mod record;

use std::fmt;

use treewarden_persistence::{AppendError, Store};

pub use self::check::KeyCheck;
pub use self::evidence::KeyEvidence;
use self::record::Record;
use crate::key::Key;

/// Records that the entity type `kind` uses keys of type `K` in `store` from now on.
///
/// Call it before the entities start, to confirm a change of the key type that would otherwise be
/// refused with a [`KeyTypeError`]. Journals that no key of the new type selects stay in the store,
/// but no entity reads them.
///
/// # Errors
///
/// Returns an error if the record cannot be written. A retry is safe.
#[cfg(feature = "persistence")]
pub async fn accept_key_type<K: Key>(store: &Store, kind: &str) -> Result<(), AppendError> {
    Record::new::<K>(None).write(store, kind).await
}

/// The reason why a persistent entity was not activated: its key does not fit the stored data.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
#[cfg(feature = "persistence")]
pub struct KeyTypeError(String);

impl KeyTypeError {
    fn hidden<K: Key>(kind: &str, evidence: impl fmt::Display) -> Self {
        Self(format!(
            "entity type {kind:?} cannot use {} keys, because stored entities would be hidden: \
             {evidence}; restore the previous key type, return its name from Key::encoding if only \
             the Rust type changed, or copy the data to an entity type with a new name",
            K::encoding()
        ))
    }

    fn shared(kind: &str, key: &str, other: &str) -> Self {
        let key = crate::key::abbreviated(key);
        Self(format!(
            "entity type {kind:?} cannot use the key {key:?}, because its journal belongs to the \
             entity type {other:?}; use another key, or give the types separate names or stores"
        ))
    }

    fn unknown_record(kind: &str) -> Self {
        Self(format!(
            "journal {:?} holds a record that this version cannot read; run the version that wrote it",
            record::journal_of(kind)
        ))
    }
}
