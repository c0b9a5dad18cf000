//! [`EntityOptions`].

use std::time::Duration;

use treewarden_entities::{Entity, Kind};

/// The limits of an entity type on each node, for [`App::entities_with`](crate::App::entities_with).
/// The defaults are those of [`Kind`].
#[derive(Clone, Debug, Default)]
#[must_use = "pass them to App::entities_with"]
pub struct EntityOptions {
    idle_after: Option<Option<Duration>>,
    active_max: Option<usize>,
    queue: Option<usize>,
}

impl EntityOptions {
    /// Creates the default options.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the time after which an idle entity is passivated. See [`Kind::idle_after`].
    pub fn idle_after(mut self, idle: impl Into<Option<Duration>>) -> Self {
        self.idle_after = Some(idle.into());
        self
    }

    /// Limits the number of active entities. See [`Kind::active_max`].
    pub fn active_max(mut self, entities: usize) -> Self {
        self.active_max = Some(entities);
        self
    }

    /// Limits the commands that wait for one entity. See [`Kind::queue`].
    pub fn queue(mut self, commands: usize) -> Self {
        self.queue = Some(commands);
        self
    }

    pub(crate) fn apply<E: Entity>(self, mut kind: Kind<E>) -> Kind<E> {
        if let Some(idle) = self.idle_after {
            kind = kind.idle_after(idle);
        }
        if let Some(entities) = self.active_max {
            kind = kind.active_max(entities);
        }
        if let Some(commands) = self.queue {
            kind = kind.queue(commands);
        }
        kind
    }
}
