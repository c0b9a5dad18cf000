//! [`Outgoing`]: a message with what an outbox should know about it.

use treewarden_resilience::IdempotencyKey;

/// A message for an [`Outbox`](super::Outbox). A plain message becomes one by itself.
#[derive(Clone, Debug)]
#[must_use = "it is not sent before it is given to an outbox"]
pub struct Outgoing<T> {
    pub(super) message: T,
    pub(super) order: String,
    pub(super) key: Option<IdempotencyKey>,
}

impl<T> Outgoing<T> {
    /// A message to be delivered in any order, with a key of its own.
    pub fn new(message: T) -> Self {
        Self {
            message,
            order: String::new(),
            key: None,
        }
    }

    /// Messages with the same text here, such as the name of a customer, are delivered one after the other, in the order in which they were
    /// written. While one waits for its next attempt, those behind it wait too; when it has become a dead letter, they go on without it.
    pub fn in_order(mut self, of: impl Into<String>) -> Self {
        self.order = of.into();
        self
    }

    /// Uses this key, instead of a random one: to repeat a send of which you don't know whether it was written.
    pub fn key(mut self, key: IdempotencyKey) -> Self {
        self.key = Some(key);
        self
    }
}

impl<T> From<T> for Outgoing<T> {
    fn from(message: T) -> Self {
        Self::new(message)
    }
}
