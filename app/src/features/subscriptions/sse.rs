//! [`ServerSentEvents`].

use std::convert::Infallible;
use std::fmt;
use std::future::ready;
use std::time::Duration;

use axum::extract::FromRequestParts;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::sleep;
use treewarden_operate::edge::ShutdownSignal;

use super::Broadcasts;
use super::typed::{Subscription, to_json};
use crate::base::SubscriptionError;
use crate::entity::{Call, DurableEntity};
use crate::protocol::Position;

/// The ID of the last event of a stream that cannot be resumed.
const END: &str = "end";
/// How long a browser waits before it reconnects.
const RECONNECT_AFTER: Duration = Duration::from_secs(1);

type Encoded = BoxStream<'static, Result<Event, SubscriptionError>>;
type Replies = Box<dyn Fn() -> BoxFuture<'static, Option<String>> + Send>;

/// An axum extractor that responds with a [`Subscription`] as server-sent events:
/// `sse.stream(auctions.of(id).subscribe(0))`.
///
/// Each update is a message with its value as JSON and its position as the ID. If the request has a
/// `Last-Event-ID`, a subscription to events continues after it. The response ends at the
/// [`ShutdownSignal`], and a browser then reconnects.
///
/// An update that JSON cannot express is counted as an error, and becomes an event named `skipped`.
/// A subscription that fails sends a last event named `deleted`, `lost`, `unreadable` or `stopped`.
/// After the first two, the next request gets status 204, which stops a browser from reconnecting.
/// A request with an invalid ID gets status 400.
#[must_use = "call `stream`"]
pub struct ServerSentEvents {
    after: Option<Position>,
    has_ended: bool,
    shutdown: ShutdownSignal,
    extras: Vec<BoxStream<'static, Event>>,
}

impl ServerSentEvents {
    /// Returns the response that sends each update. If the subscription was refused, it returns the
    /// response of that error.
    pub fn stream<T: Serialize + 'static>(self, subscription: Subscription<T>) -> Response {
        self.stream_with(subscription, Some)
    }

    /// Like [`stream`](Self::stream), and sends only what `select` returns. Use it to hide events or
    /// fields from the client.
    pub fn stream_with<T: 'static, U: Serialize>(
        self,
        mut subscription: Subscription<T>,
        mut select: impl FnMut(T) -> Option<U> + Send + 'static,
    ) -> Response {
        if let Some(error) = subscription.refusal() {
            return error.into_response();
        }
        let start = subscription.resume(self.after);
        let counts = subscription.counts.clone();
        let encoded = subscription.map(move |update| {
            let update = update?;
            let event = Event::default().id(update.position.to_string());
            Ok(
                match select(update.value).map(|value| to_json(&value, counts.as_deref())) {
                    Some(Some(json)) => event.data(json),
                    Some(None) => event.event("skipped").data("null"),
                    // A browser takes the ID of an event without data, and does not dispatch it.
                    None => event,
                },
            )
        });
        self.respond(start, encoded.boxed())
    }

    /// Also makes a call at once and after each `period`, while the client is connected. Each reply
    /// that differs from the previous one is sent as an event with this name. A failed call sends
    /// nothing.
    ///
    /// Use it as the heartbeat of a [`Presence`](crate::Presence). The calls keep their entity active.
    ///
    /// # Panics
    ///
    /// Panics if the name has a line break.
    pub fn every<E: DurableEntity, R: Serialize + DeserializeOwned + 'static>(
        mut self,
        period: Duration,
        name: &str,
        call: impl Fn() -> Call<E, R> + Send + 'static,
    ) -> Self {
        let replies: Replies = Box::new(move || {
            let call = call().into_future();
            Box::pin(async { to_json(&call.await.ok()?, None) })
        });
        self.extras.push(periodic(period, name, replies));
        self
    }

    /// Also sends each [`Broadcast`](crate::Broadcast) as JSON, in an event with this name. A client
    /// that has reconnected first gets a gap.
    ///
    /// # Panics
    ///
    /// Panics if the name has a line break.
    pub fn with_broadcasts<T: Serialize + 'static>(
        mut self,
        name: &str,
        broadcasts: Broadcasts<T>,
    ) -> Self {
        let named = Event::default().event(name);
        let gap = || r#""gap""#.to_owned();
        let items = broadcasts.map(move |broadcast| to_json(&broadcast, None).unwrap_or_else(gap));
        let items = stream::iter(self.after.map(|_| gap())).chain(items);
        self.extras
            .push(items.map(move |json| named.clone().data(json)).boxed());
        self
    }

    fn respond(self, start: Option<Position>, updates: Encoded) -> Response {
        if self.has_ended {
            return StatusCode::NO_CONTENT.into_response();
        }
        // A client that reconnects before its first update must get the same start again.
        let mut first = Event::default().retry(RECONNECT_AFTER);
        if let Some(start) = start {
            first = first.id(start.to_string());
        }
        let periodic = stream::select_all(self.extras).map(Ok);
        let events = stream::select(updates, periodic);
        let events = stream::unfold(Some(Box::new(events)), |events| async {
            let mut events = events?;
            Some(match events.next().await? {
                Ok(event) => (event, Some(events)),
                Err(error) => (last_event(&error), None),
            })
        });
        let events = stream::once(ready(first)).chain(events.take_until(self.shutdown.wait()));
        let events = Sse::new(events.map(Ok::<_, Infallible>)).keep_alive(KeepAlive::new());
        // Without this header, nginx holds events back until its buffer is full.
        ([("x-accel-buffering", "no")], events).into_response()
    }
}

fn last_event(error: &SubscriptionError) -> Event {
    use SubscriptionError::{Deleted, HistoryLost, Trimmed};
    let event = Event::default().event(error.reason()).data("null");
    match error {
        Deleted | Trimmed { .. } | HistoryLost => event.id(END),
        _ => event,
    }
}

fn periodic(period: Duration, name: &str, replies: Replies) -> BoxStream<'static, Event> {
    let named = Event::default().event(name);
    let mut last = None;
    let pauses = stream::once(ready(())).chain(stream::repeat(period).then(sleep));
    let events = pauses
        .filter_map(move |()| replies())
        .filter_map(move |json| {
            let is_new = last.as_ref() != Some(&json);
            ready(is_new.then(|| named.clone().data(last.insert(json))))
        });
    events.boxed()
}

impl<S: Sync> FromRequestParts<S> for ServerSentEvents {
    type Rejection = SubscriptionError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, SubscriptionError> {
        let Ok(shutdown) = ShutdownSignal::from_request_parts(parts, state).await;
        let id = (parts.headers.get("last-event-id")).map_or(Ok(""), |id| id.to_str());
        let id = id.map_err(|_| SubscriptionError::InvalidPosition)?;
        Ok(Self {
            after: match id {
                "" | END => None,
                id => Some(id.parse()?),
            },
            has_ended: id == END,
            shutdown,
            extras: Vec::new(),
        })
    }
}

impl fmt::Debug for ServerSentEvents {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ServerSentEvents")
            .field("after", &self.after)
            .finish_non_exhaustive()
    }
}
