//! [`CallError`].

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use treewarden_runtime::AskError;
use treewarden_runtime::http::Refusal;

/// The reason why a [`Call`](crate::Call) to a durable entity has no reply. An axum handler can
/// return it.
///
/// An `Err` that the entity's method returns is a reply, and not a `CallError`. The changes of that
/// method are discarded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CallError {
    /// The entity was not reached, did not reply in time, or has failed. A call that cannot start
    /// in time, because of overload or a stalled handler or storage, is refused with
    /// [`AskError::Shed`], which has HTTP status 503 and `Retry-After`.
    #[error("{}", describe(.0))]
    Ask(AskError),
    /// The call is invalid, and nothing was changed. For example, an argument or the reply would
    /// not decode as it was encoded. A retry fails again. HTTP status 500.
    #[error("{0}; nothing was changed")]
    Rejected(String),
    /// The node that owns the entity does not know the command. During a rolling upgrade, it may
    /// still run the previous version.
    #[error(
        "{0}; the entity's node may run another version; nothing was changed, and a retry is safe"
    )]
    UnknownCommand(String),
    /// The command has taken effect, but its reply cannot be decoded.
    #[error("the command has taken effect, but its reply cannot be decoded: {0}")]
    BadReply(String),
    /// The entity's node cannot accept the command now, for example because too many messages wait
    /// for one of its receivers. HTTP status 503.
    #[error("{0}; nothing was changed, and a later retry is safe")]
    Busy(String),
    /// The idempotency key is empty, too long or malformed. HTTP status 400.
    #[error("invalid idempotency key: {0}")]
    InvalidKey(String),
    /// The idempotency key was already used with another command. HTTP status 422.
    #[error("the idempotency key was already used for a different request; nothing was changed")]
    KeyReused,
    /// An [operator](crate::Admin::cancel) or the [handler
    /// timeout](crate::EntityOptions::handler_timeout) has cancelled the handler. HTTP status 504.
    ///
    /// The entity has stored nothing, but calls that the handler has made may have taken effect.
    #[error("{0}; the entity has stored nothing")]
    Cancelled(String),
    /// The entity's node cannot recover its stored data. Deploy a version that can read the data,
    /// or [delete](crate::Entities::delete) the entity. HTTP status 502.
    #[error("failed to recover the entity: {0}; nothing was changed")]
    Unreadable(String),
}

/// Unlike a plain actor, an entity also sheds calls without any overload.
fn describe(error: &AskError) -> &dyn std::fmt::Display {
    match error {
        AskError::Shed => {
            &"the call could not start in time, because of overload or a stalled handler or \
              storage; it was not handled, try later"
        }
        other => other,
    }
}

impl From<AskError> for CallError {
    fn from(error: AskError) -> Self {
        Self::Ask(error)
    }
}

impl CallError {
    /// Returns whether the command has not taken effect, and another attempt may succeed.
    #[must_use]
    pub fn is_safe_to_retry(&self) -> bool {
        match self {
            Self::Ask(error) => error.is_safe_to_retry(),
            Self::UnknownCommand(_) | Self::Busy(_) | Self::Unreadable(_) => true,
            Self::Cancelled(_)
            | Self::Rejected(_)
            | Self::BadReply(_)
            | Self::InvalidKey(_)
            | Self::KeyReused => false,
        }
    }
}

/// The response names no entity or type. The details of an internal error go to the log.
impl IntoResponse for CallError {
    fn into_response(self) -> Response {
        match self {
            Self::Ask(error) => error.into_response(),
            Self::UnknownCommand(_) | Self::Busy(_) => Refusal::Busy.into_response(),
            Self::Cancelled(_) => Refusal::TooLate.into_response(),
            Self::Unreadable(_) => Refusal::Gone.into_response(),
            Self::InvalidKey(_) => (StatusCode::BAD_REQUEST, format!("{self}\n")).into_response(),
            Self::KeyReused => {
                (StatusCode::UNPROCESSABLE_ENTITY, format!("{self}\n")).into_response()
            }
            Self::Rejected(_) | Self::BadReply(_) => {
                tracing::warn!(
                    target: "treewarden::app",
                    error = %self, "a call to an entity has failed"
                );
                (
                    StatusCode::INTERNAL_SERVER_ERROR,
                    "the request has failed\n",
                )
                    .into_response()
            }
        }
    }
}
