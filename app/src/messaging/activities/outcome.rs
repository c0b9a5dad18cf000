//! [`Outcome`]. The names of its variants are stored in commands.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::cbor;

/// How an [activity](crate::Context::activity) has ended.
///
/// Only `Done` tells what the function has done. After any other outcome, an attempt may still have
/// taken effect in the outside system.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome<T> {
    /// The function has returned this value.
    Done(T),
    /// The function has failed permanently, or in its last attempt. This is the start of the error.
    Failed(String),
    /// The total timeout has passed, or the last attempt has timed out.
    TimedOut,
    /// The entity has cancelled the activity, or an operator has discarded it.
    Cancelled,
}

impl<T> Outcome<T> {
    /// Returns the function's value.
    ///
    /// # Errors
    ///
    /// Returns a description of any other outcome.
    pub fn into_result(self) -> Result<T, String> {
        match self {
            Self::Done(value) => Ok(value),
            Self::Failed(error) => Err(error),
            Self::TimedOut => Err("the activity has timed out".into()),
            Self::Cancelled => Err("the activity was cancelled".into()),
        }
    }
}

impl Outcome<()> {
    /// An outcome without a value has the same encoding for every `T`.
    pub(crate) fn encoded(&self) -> Bytes {
        let mut bytes = Vec::new();
        cbor::encode(self, &mut bytes).expect("plain data can be encoded");
        bytes.into()
    }
}
