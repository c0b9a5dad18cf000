//! [`ReplicatedKind`]: the name and the settings of replicated entities.

use std::fmt;
use std::sync::Arc;

use treewarden_entities::Kind;

use crate::entity::{Home, ReplicatedEntity};
use crate::replicated::Replicated;

type Plain<S> = Kind<ReplicatedEntity<S>>;

/// Entities of one type that all regions have, under the same name.
#[must_use = "a kind does nothing until it is given to the regions"]
pub struct ReplicatedKind<S: Replicated> {
    name: Arc<str>,
    settings: Box<dyn FnOnce(Plain<S>) -> Plain<S> + Send>,
}

impl<S: Replicated> ReplicatedKind<S> {
    /// Their journals are `NAME/KEY`. Nothing else in the store may have a name that begins so.
    pub fn new(name: impl Into<Arc<str>>) -> Self {
        Self {
            name: name.into(),
            settings: Box::new(|kind| kind),
        }
    }

    /// The settings that all entities have: `.with(|kind| kind.awake_max(100_000))`.
    pub fn with(self, settings: impl FnOnce(Plain<S>) -> Plain<S> + Send + 'static) -> Self {
        let before = self.settings;
        Self {
            name: self.name,
            settings: Box::new(|kind| settings(before(kind))),
        }
    }

    pub(crate) fn at(self, home: Home) -> Plain<S> {
        let home = Arc::new(home);
        let kind = Kind::new(self.name, move |_| ReplicatedEntity::new(home.clone()));
        (self.settings)(kind.with_journals())
    }
}

impl<S: Replicated> fmt::Debug for ReplicatedKind<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ReplicatedKind({})", self.name)
    }
}
