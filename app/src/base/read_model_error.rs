//! [`ReadModelError`].

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use treewarden_runtime::http::Refusal;

/// The reason why a request to a read model has failed. An axum handler can return it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ReadModelError {
    /// A range cannot be reached, or its part of the read model is not ready. A retry is safe.
    #[error("{0}; a retry is safe")]
    Unavailable(String),
    /// The size of a page is not between 1 and 1,000.
    #[error("invalid page size {0}: it must be from 1 to 1000")]
    InvalidLimit(usize),
    /// This version of the program cannot decode a row or its key.
    #[error("{0}")]
    BadRow(String),
    /// The `after` of an index query is not the [`next`](crate::Page::next) of one of its pages.
    #[error("invalid cursor: it must come from a page of the same query")]
    InvalidCursor,
    /// A text is not that of a [`WriteToken`](crate::WriteToken).
    #[error("invalid write token")]
    InvalidToken,
}

/// The response names no read model or key. The details go to the log.
impl IntoResponse for ReadModelError {
    fn into_response(self) -> Response {
        match self {
            Self::Unavailable(_) => {
                // Health reports the cause, so it is not logged for each request.
                tracing::debug!(
                    target: "treewarden::app",
                    error = %self, "a read model is unavailable"
                );
                Refusal::Busy.into_response()
            }
            Self::InvalidLimit(_) | Self::InvalidCursor | Self::InvalidToken => {
                (StatusCode::BAD_REQUEST, format!("{self}\n")).into_response()
            }
            Self::BadRow(_) => {
                tracing::warn!(
                    target: "treewarden::app",
                    error = %self, "a query of a read model has failed"
                );
                let text = "the request has failed\n";
                (StatusCode::INTERNAL_SERVER_ERROR, text).into_response()
            }
        }
    }
}
