//! [`Suspect`]: the message that an incarnation was handling when it crashed.

use std::sync::Arc;

use super::envelope::MessageContext;

/// The message that was in the handler when an incarnation crashed.
///
/// The handler has consumed the message, so only this metadata remains. The message is never
/// delivered again.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Suspect {
    /// The position of the message among all messages that this address has started to handle,
    /// counted from 1.
    pub sequence: u64,
    /// The [`Actor::label`](crate::Actor::label) of the message.
    pub label: &'static str,
    /// The context that travelled with it.
    pub context: Option<Arc<MessageContext>>,
}
