//! [`KnownTypes`]: the record by which a start recognizes a renamed entity type.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Record;

/// The entity types of all releases that have started. It never forgets a name, so a rollback adds
/// no type.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct KnownTypes {
    pub(crate) active: BTreeSet<String>,
    /// The types that were removed on purpose.
    pub(crate) retired: BTreeSet<String>,
}

impl Record for KnownTypes {
    const NAME: &str = "entity-types";
}

impl KnownTypes {
    /// Returns the record after the start of a release with the types of `release`.
    pub(crate) fn with(&self, release: &Self) -> Self {
        Self {
            active: &(&self.active - &release.retired) | &release.active,
            retired: &(&self.retired | &release.retired) - &release.active,
        }
    }

    fn has(&self, name: &str) -> bool {
        self.active.contains(name) || self.retired.contains(name)
    }

    /// Refuses a release that both drops one of the `stored` types and adds a type. If that is a
    /// rename, all its entities would start empty.
    pub(crate) fn check(&self, release: &Self, stored: &BTreeSet<String>) -> Result<(), String> {
        let is_dropped = |name: &&String| !release.has(name) && !self.retired.contains(*name);
        let is_added = |name: &&String| !self.has(name) && !stored.contains(*name);
        let dropped = stored.iter().find(is_dropped);
        let added = release.active.iter().find(is_added);
        let Some((dropped, added)) = dropped.zip(added) else {
            return Ok(());
        };
        Err(format!(
            "this release drops the entity type {dropped:?} and adds {added:?}, whose entities \
             would start empty; if it is the same type, keep name = {dropped:?}, and otherwise call \
             App::retire_entities({dropped:?})"
        ))
    }
}
