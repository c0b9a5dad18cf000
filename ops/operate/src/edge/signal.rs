//! [`ShutdownSignal`]: lets a route end its stream when the server stops.

use std::{convert::Infallible, fmt, sync::Arc};

use axum::{extract::FromRequestParts, http::request::Parts};

use super::leave::{Shared, Stage};

/// An extractor that tells a long-running route that its server is shutting down.
///
/// The signal fires when the [notice](super::Edge::notice) period ends, so a client that reconnects
/// reaches another node. In a router without an [`Edge`](super::Edge), it never fires.
///
/// ```
/// use std::convert::Infallible;
///
/// use axum::response::{IntoResponse, Sse, sse::Event};
/// use futures_util::StreamExt;
/// use treewarden_operate::edge::ShutdownSignal;
///
/// async fn events(shutdown: ShutdownSignal) -> impl IntoResponse {
///     let events = futures_util::stream::pending::<Result<Event, Infallible>>();
///     Sse::new(events.take_until(shutdown.wait()))
/// }
/// ```
#[derive(Clone)]
pub struct ShutdownSignal(pub(super) Arc<Shared>);

impl ShutdownSignal {
    /// Returns a future that resolves when the signal fires, or at once if it has fired.
    pub fn wait(&self) -> impl Future<Output = ()> + Send + use<> {
        self.0.clone().reached(Stage::Closes)
    }
}

impl<S: Sync> FromRequestParts<S> for ShutdownSignal {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        let signal = parts.extensions.get::<Self>().cloned();
        Ok(signal.unwrap_or_else(|| Self(Arc::default())))
    }
}

impl fmt::Debug for ShutdownSignal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ShutdownSignal")
    }
}
