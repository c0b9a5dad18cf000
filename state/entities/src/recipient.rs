//! An entity as a [`Recipient`], for actors, topics and libraries that do not know its type.

use std::sync::Arc;

use treewarden_runtime::{Deliver, Recipient, RecipientTell, TellError};

use crate::handle::Entities;
use crate::key::Key;

struct One<K, M> {
    entities: Entities<K, M>,
    key: K,
}

impl<K: Key, M: Send + 'static> Entities<K, M> {
    /// Returns the entity with this key as a [`Recipient`] of any `T` that converts into its
    /// messages.
    #[must_use]
    pub fn recipient<T>(&self, key: &K) -> Recipient<T>
    where
        T: Send + 'static,
        M: From<T>,
    {
        Recipient::of(One {
            entities: self.clone(),
            key: key.clone(),
        })
    }
}

impl<T, K, M> Deliver<T> for One<K, M>
where
    T: Send + 'static,
    K: Key,
    M: From<T> + Send + 'static,
{
    fn try_deliver(&self, message: T) -> Result<(), TellError<()>> {
        let told = self.entities.try_tell(&self.key, message.into());
        told.map_err(|error| error.map(drop))
    }

    fn deliver(&self, message: T) -> RecipientTell<'_> {
        let telling = self.entities.tell(&self.key, message.into());
        Box::pin(async move { telling.await.map_err(|error| error.map(drop)) })
    }

    fn path(&self) -> Arc<str> {
        self.entities.path_of(&self.key)
    }
}
