//! What supervision knows about one entity.

use std::time::Duration;

use treewarden_base::sync::MutexExt;

use super::{Command, EntityType};

impl EntityType {
    /// Returns the command that an entity is handling, and for how long.
    pub(crate) fn running(&self, key: &str) -> Option<(Command, Duration)> {
        let mut running = self.handlers.running_for(Duration::ZERO).into_iter();
        running.find(|(command, _)| command.key() == key)
    }

    /// Returns the error of an entity's recovery, if that has recently failed.
    pub(crate) fn recovery_error(&self, key: &str) -> Option<String> {
        Some(self.unreadable.locked().get(key)?.1.clone())
    }
}
