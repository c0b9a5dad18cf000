//! [`Selection`].

use std::fmt;
use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use super::Selected;

/// The stored entities of the type `E` that a [bulk operation](crate::Context::bulk) visits.
///
/// An [`IndexQuery`](crate::IndexQuery) converts into one. It can be the argument of a command.
#[derive(Serialize, Deserialize)]
#[serde(transparent, bound = "")]
pub struct Selection<E> {
    pub(crate) selected: Selected,
    #[serde(skip)]
    entity: PhantomData<fn() -> E>,
}

impl<E> Selection<E> {
    /// Selects all entities.
    #[must_use]
    pub fn all() -> Self {
        Self::prefix("")
    }

    /// Selects the entities whose keys start with this text. A [derived key](macro@crate::EntityKey)
    /// has functions that return its prefixes.
    pub fn prefix(start: impl Into<String>) -> Self {
        Self::new(Selected::Prefix(start.into()))
    }

    pub(crate) fn new(selected: Selected) -> Self {
        let entity = PhantomData;
        Self { selected, entity }
    }
}

impl<E> Clone for Selection<E> {
    fn clone(&self) -> Self {
        Self::new(self.selected.clone())
    }
}

impl<E> fmt::Debug for Selection<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.selected.fmt(f)
    }
}
