//! [`ReplicatedKind`]: the name and configuration of a replicated entity type.

use std::fmt;
use std::sync::Arc;

use treewarden_entities::Kind;

use crate::entity::{Home, ReplicatedEntity};
use crate::replicated::Replicated;

type Plain<S> = Kind<ReplicatedEntity<S>>;

/// An entity type that exists in all regions under the same name.
#[must_use = "an entity type does nothing until it is added to `Regions`"]
pub struct ReplicatedKind<S: Replicated> {
    name: Arc<str>,
    settings: Box<dyn FnOnce(Plain<S>) -> Plain<S> + Send>,
}

impl<S: Replicated> ReplicatedKind<S> {
    /// Creates an entity type whose journals are `NAME/KEY`.
    ///
    /// No other journal in the store may have a name with that prefix.
    pub fn new(name: impl Into<Arc<str>>) -> Self {
        Self {
            name: name.into(),
            settings: Box::new(|kind| kind),
        }
    }

    /// Changes the configuration of the entities, as in `.with(|kind| kind.active_max(100_000))`.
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
