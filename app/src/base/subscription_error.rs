//! [`SubscriptionError`].

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use treewarden_runtime::http::Refusal;

/// The reason why a subscription has ended. An axum handler can return it.
///
/// An outage is not an error: a subscription waits until the entity's owner responds again.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SubscriptionError {
    /// The entity was deleted. Its key may already belong to a new entity. HTTP status 410.
    #[error("the entity was deleted")]
    Deleted,
    /// The next events were [deleted after a snapshot](crate::Snapshots::delete_events). HTTP
    /// status 410.
    #[error("the events before number {first} were deleted; subscribe to the states instead")]
    Trimmed {
        /// The sequence number of the first remaining event.
        first: u64,
    },
    /// The subscriber may have received events that the entity no longer has, because a backup was
    /// restored or the database has lost commits. HTTP status 410.
    #[error("the position is not in the entity's current history; subscribe from the start")]
    HistoryLost,
    /// The stored data is damaged, or this version of the program cannot decode it. HTTP status 502.
    #[error("failed to read the entity: {0}")]
    Unreadable(String),
    /// The process has reached its [limit](crate::AppConfig::subscriptions_max). HTTP status 503.
    #[error("this process already has {0} subscriptions; retry later, or raise subscriptions_max")]
    TooMany(usize),
    /// The app is not running in this process. HTTP status 503.
    #[error("the app is not running; resume the subscription on another node, or after its start")]
    Stopped,
    /// A text is not that of a [`Position`](crate::Position). HTTP status 400.
    #[error("invalid position: expected a sequence number, or the position of an update")]
    InvalidPosition,
    /// No entity can have the key, because it has more than this many bytes. HTTP status 400.
    #[error("the key is too long; the limit is {0} bytes")]
    KeyTooLong(usize),
}

/// The values of [`SubscriptionError::reason`].
pub(crate) const REASONS: [&str; 6] = [
    "deleted",
    "lost",
    "unreadable",
    "limit",
    "stopped",
    "invalid",
];

impl SubscriptionError {
    /// Returns the word that metrics and clients get.
    pub(crate) fn reason(&self) -> &'static str {
        match self {
            Self::Deleted => "deleted",
            Self::Trimmed { .. } | Self::HistoryLost => "lost",
            Self::Unreadable(_) => "unreadable",
            Self::TooMany(_) => "limit",
            Self::Stopped => "stopped",
            Self::InvalidPosition | Self::KeyTooLong(_) => "invalid",
        }
    }
}

/// The response names no entity or type.
impl IntoResponse for SubscriptionError {
    fn into_response(self) -> Response {
        let status = match self {
            Self::Deleted | Self::Trimmed { .. } | Self::HistoryLost => StatusCode::GONE,
            Self::InvalidPosition | Self::KeyTooLong(_) => StatusCode::BAD_REQUEST,
            Self::TooMany(_) | Self::Stopped => return Refusal::Busy.into_response(),
            Self::Unreadable(_) => return Refusal::Gone.into_response(),
        };
        (status, format!("{self}\n")).into_response()
    }
}
