//! Validates a reminder in the caller's task, so that the scheduler gets only what it can store
//! and deliver.

use std::sync::Arc;

use treewarden_persistence::actor::Stored;
use treewarden_runtime::AskError;

use super::record::BYTES_MAX;
use crate::handle::Entities;
use crate::key::{Key, abbreviated};

/// The input checks for the reminders of one entity type.
#[derive(Clone, Debug)]
pub struct ReminderCheck {
    kind: Arc<str>,
    key_max: usize,
}

impl ReminderCheck {
    /// Creates the checks for `entities`.
    #[must_use]
    pub fn new<K, M>(entities: &Entities<K, M>) -> Self {
        Self {
            kind: entities.inner.kind.clone(),
            key_max: entities.inner.key_max.min(BYTES_MAX),
        }
    }

    /// Returns the text under which `key` is stored.
    ///
    /// # Errors
    ///
    /// Returns an error if the key is too long, or cannot be restored from its text.
    pub fn key<K: Key>(&self, key: &K) -> Result<String, AskError> {
        let text = key.text();
        if text.len() > self.key_max {
            return Err(too_large(self.key_max));
        }
        if K::parse(&text).as_ref() != Some(key) {
            tracing::warn!(
                kind = %self.kind, key = %abbreviated(&text),
                "rejected a reminder: Key::parse does not restore its key; implement that method"
            );
            return Err(AskError::NotEncoded);
        }
        Ok(text.into_owned())
    }

    /// Returns the encoded message of a reminder. `key` is the result of [`key`](Self::key).
    ///
    /// # Errors
    ///
    /// Returns an error if the reminder is too large, or its message fails to encode or decode.
    pub fn message<R: Stored>(
        &self,
        key: &str,
        name: &str,
        message: &R,
    ) -> Result<Vec<u8>, AskError> {
        let reject = |error| {
            tracing::warn!(
                kind = %self.kind, key = %abbreviated(key), name = %abbreviated(name), %error,
                "rejected a reminder: its message failed to encode, or to decode again"
            );
            AskError::NotEncoded
        };
        let mut bytes = Vec::new();
        let (format, version) = message.format();
        message.encode(&mut bytes).map_err(reject)?;
        if key.len() + name.len() + format.len() + bytes.len() > BYTES_MAX {
            return Err(too_large(BYTES_MAX));
        }
        R::decode(format, version, &bytes).map_err(reject)?;
        Ok(bytes)
    }
}

fn too_large(bytes_max: usize) -> AskError {
    let bytes_max = bytes_max as u32;
    AskError::TooLarge { bytes_max }
}
