//! [`KeyEvidence`]: checks a key type against the stores of all ranges.
//!
//! A changed key type sends an entity to another range, whose store may be empty or may not exist.
//! That store cannot reveal the change, so the stores of other ranges are inspected.

use std::collections::HashMap;
use std::sync::Arc;

use treewarden_persistence::backup::StoreView;

use super::KeyTypeError;
use super::record::{Record, journal_of, key_of};
use crate::key::{Key, ShardId};

/// This many journals in the expected range confirm a key type that no store records.
const CONFIRMATIONS: usize = 8;
/// A key type is rejected if misplaced journals outnumber the others by this factor. With a changed
/// key type, one journal in 256 is in the expected range by chance.
const MISPLACED_FACTOR: usize = 4;

/// What the stores inspected so far reveal about the key type of one entity type.
#[derive(Debug)]
pub struct KeyEvidence {
    kind: Arc<str>,
    /// The verdict of a store that has a record.
    recorded: Option<Result<(), KeyTypeError>>,
    /// The number of journals that are in the store that their key selects.
    placed: usize,
    /// The other journals, with the number of stores that have each. An entity has a journal in one
    /// store only, so a name that repeats belongs to something else, such as a read model.
    misplaced: HashMap<Arc<str>, usize>,
}

impl KeyEvidence {
    /// Starts without evidence.
    #[must_use]
    pub fn new(kind: Arc<str>) -> Self {
        Self {
            kind,
            recorded: None,
            placed: 0,
            misplaced: HashMap::new(),
        }
    }

    /// Inspects one store. `has_shard` returns whether the store is responsible for a shard.
    pub fn add<K: Key>(&mut self, store: &StoreView, has_shard: &dyn Fn(ShardId) -> bool) {
        if let Ok(Some(stored)) = store.snapshot(&journal_of(&self.kind)) {
            let record = Record::decode(&self.kind, &stored);
            let verdict = record.and_then(|record| record.check::<K>(&self.kind, true));
            self.recorded.get_or_insert(verdict);
            return;
        }
        // A name that does not parse is evidence only if the type can parse keys at all.
        let can_parse = K::parse("1")
            .or_else(|| K::parse(&"0".repeat(32)))
            .is_some();
        let prefix = format!("{}/", self.kind);
        for journal in store.journals() {
            let Some(text) = journal.name.strip_prefix(&prefix) else {
                continue;
            };
            match key_of::<K>(text) {
                Some(key) if has_shard(ShardId::of(&key)) => self.placed += 1,
                None if !can_parse => {}
                _ if text.contains('/') => {}
                _ => *self.misplaced.entry(journal.name).or_default() += 1,
            }
        }
    }

    /// Returns whether further stores need not be inspected.
    #[must_use]
    pub fn is_conclusive(&self) -> bool {
        self.recorded.is_some() || self.placed >= CONFIRMATIONS.max(self.misplaced.len())
    }

    /// Returns the verdict on `K`.
    ///
    /// # Errors
    ///
    /// Returns an error if the stores were written with another key type.
    pub fn verdict<K: Key>(&self) -> Result<(), KeyTypeError> {
        if let Some(verdict) = &self.recorded {
            return verdict.clone();
        }
        let misplaced = self.misplaced.iter().filter(|(_, stores)| **stores == 1);
        let misplaced: Vec<_> = misplaced.map(|(name, _)| name).collect();
        match misplaced.iter().min() {
            Some(name) if misplaced.len() > MISPLACED_FACTOR * self.placed => {
                let evidence = format!("no such key selects the journal {name:?} in its store");
                Err(KeyTypeError::hidden::<K>(&self.kind, evidence))
            }
            _ => Ok(()),
        }
    }
}
