//! [`EntityOptions`].

use std::time::Duration;

use treewarden_entities::{Entity, Kind};

/// The limits of an entity type on each node, for [`App::entities_with`](crate::App::entities_with).
/// The defaults are those of [`Kind`].
///
#[doc = include_str!("../../docs/entities.md")]
#[derive(Clone, Debug, Default)]
#[must_use = "pass them to App::entities_with"]
pub struct EntityOptions {
    idle_after: Option<Option<Duration>>,
    active_max: Option<usize>,
    queue: Option<usize>,
    pub(crate) handler_timeout: Option<Duration>,
    pub(crate) has_command_history: bool,
}

impl EntityOptions {
    /// Creates the default options.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the time after which an idle entity is passivated. See [`Kind::idle_after`].
    #[doc(alias = "passivation", alias = "CollectionAge")]
    pub fn idle_after(mut self, idle: impl Into<Option<Duration>>) -> Self {
        self.idle_after = Some(idle.into());
        self
    }

    /// Limits the number of active entities. See [`Kind::active_max`].
    pub fn active_max(mut self, entities: usize) -> Self {
        self.active_max = Some(entities);
        self
    }

    /// Cancels a handler that is still waiting after this time. The default is the app's
    /// [`handler_timeout`](crate::AppConfig::handler_timeout).
    ///
    /// See [`Admin::cancel`](crate::Admin::cancel) for the outcome of a cancelled command.
    pub fn handler_timeout(mut self, timeout: Duration) -> Self {
        self.handler_timeout = Some(timeout);
        self
    }

    /// Limits the calls that wait for an entity that is overloaded or has stalled. The default is
    /// 256. An entity that makes progress also accepts a burst of up to 32,768 calls.
    pub fn queue(mut self, commands: usize) -> Self {
        self.queue = Some(commands);
        self
    }

    /// Keeps each entity's last 20 commands for `treewarden entity` and the dashboard. It is off by
    /// default.
    ///
    /// An entry has the time, the command's name, its origin, its trace ID and the error of a failed
    /// activity, but no arguments or reply. It commits with its command, so a command that stores
    /// nothing has no entry. The history is deleted with its entity.
    pub fn command_history(mut self, is_kept: bool) -> Self {
        self.has_command_history = is_kept;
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
