//! Converts actor errors into axum responses, so that a handler can return `Result<_, AskError>`.

use ::http::header::RETRY_AFTER;
use axum_core::response::{IntoResponse, Response};

use super::{Refusal, refusal::RETRY_AFTER_SECS};
use crate::{AskError, PushError, RouteError, RoutedAskError, TellError};

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let mut response = (self.status(), format!("{self}\n")).into_response();
        if self.asks_for_retry() {
            response.headers_mut().insert(RETRY_AFTER, RETRY_AFTER_SECS);
        }
        response.extensions_mut().insert(self);
        response
    }
}

impl IntoResponse for AskError {
    fn into_response(self) -> Response {
        Refusal::from(self).into_response()
    }
}

impl IntoResponse for RoutedAskError {
    fn into_response(self) -> Response {
        Refusal::from(self).into_response()
    }
}

impl<M> IntoResponse for TellError<M> {
    fn into_response(self) -> Response {
        Refusal::from(self).into_response()
    }
}

impl<M> IntoResponse for RouteError<M> {
    fn into_response(self) -> Response {
        Refusal::from(self).into_response()
    }
}

impl<T> IntoResponse for PushError<T> {
    fn into_response(self) -> Response {
        Refusal::from(self).into_response()
    }
}
