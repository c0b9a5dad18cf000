//! [`Outgoing`]: an outbox message with its delivery options.

use treewarden_resilience::IdempotencyKey;

/// A message for an [`Outbox`](super::Outbox), with its delivery options. A plain message converts
/// into it.
#[derive(Clone, Debug)]
#[must_use = "it is not sent before it is given to an outbox"]
pub struct Outgoing<T> {
    pub(super) message: T,
    pub(super) order: String,
    pub(super) key: Option<IdempotencyKey>,
}

impl<T> Outgoing<T> {
    /// Creates a message that is delivered in any order, with a random idempotency key.
    pub fn new(message: T) -> Self {
        Self {
            message,
            order: String::new(),
            key: None,
        }
    }

    /// Sets the ordering key, such as a customer ID. Messages with the same ordering key are
    /// delivered one at a time, in the order in which they were written.
    ///
    /// While a message waits for a retry, the later ones wait too. They continue if it becomes a
    /// dead letter.
    pub fn in_order(mut self, of: impl Into<String>) -> Self {
        self.order = of.into();
        self
    }

    /// Sets the idempotency key. Use it to repeat a send whose outcome is unknown.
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
