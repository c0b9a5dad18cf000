//! [`Broadcasts`]: a long poll of the entity's owner for each subscriber.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use serde::de::DeserializeOwned;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use treewarden_persistence::actor::cbor;

use super::link::Failures;
use super::reader::Reader;
use crate::base::SubscriptionError;
use crate::deployment::Wiring;
use crate::protocol::broadcasts::{Broadcast, Cursor, Item, LISTEN, PUBLISH};
use crate::tables::Channels;

/// A poll returns after this time even without an item, so that it follows a move.
const POLL_MAX: Duration = Duration::from_secs(2);

pub(super) fn serve(wiring: &mut Wiring) {
    let channels = Arc::new(Channels::new());
    wiring.provide(channels.clone());
    let published = channels.clone();
    wiring.services.add(PUBLISH, move |_, store, request| {
        published.publish(&store, request);
        std::future::ready(Ok(()))
    });
    wiring.services.add(
        LISTEN,
        move |_, store, (entity, cursor): (String, Option<Cursor>)| {
            let mut buffer = channels.listen(&store, &entity);
            async move {
                drop(timeout(POLL_MAX, buffer.wait_for(|buffer| buffer.has_news(cursor))).await);
                let buffer = buffer.borrow();
                Ok(buffer.since(cursor))
            }
        },
    );
}

/// Starts a task that polls the entity's owner, and returns the stream of its items.
///
/// The future completes once the owner has responded, so the stream has the broadcasts from then
/// on. The reader reads no journal here. It only names the entity, and holds the subscriber's place
/// in the limit.
pub(super) fn listen(
    reader: Box<Reader>,
) -> BoxFuture<'static, Result<BoxStream<'static, Item>, SubscriptionError>> {
    let (pages, mut received) = mpsc::channel(1);
    reader.hub.clone().spawn(Box::pin(async move {
        // A request without a cursor asks for the current position.
        let mut request = (&reader.source.journal, None::<Cursor>);
        let mut failures = Failures::default();

        // Capacity is reserved first, so that a slow subscriber stops the polling.
        while let Ok(permit) = pages.reserve().await {
            let polled = tokio::select! {
                polled = reader.hub.shared.query_range::<(Cursor, Vec<Item>)>(reader.range, LISTEN, &request) => polled,
                () = pages.closed() => return,
            };

            match polled {
                Ok((cursor, items)) => {
                    failures = Failures::default();
                    // The first response is passed on even if it is empty: `listen` waits for it.
                    let is_first = request.1.replace(cursor).is_none();
                    if is_first || !items.is_empty() {
                        permit.send(items);
                    }
                }
                Err(error) => {
                    reader.hub.counts.note_outage(&error);
                    sleep(failures.add()).await;
                }
            }
        }
    }));

    Box::pin(async move {
        // The first response only confirms the subscription, and has no items.
        received.recv().await.ok_or(SubscriptionError::Stopped)?;
        Ok(stream::poll_fn(move |cx| received.poll_recv(cx))
            .flat_map(stream::iter)
            .boxed())
    })
}

/// A stream of the transient [broadcasts](crate::Subscribe::broadcasts) of one entity. It ends when
/// the app stops. Drop it to unsubscribe.
#[must_use = "a stream does nothing until it is polled"]
pub struct Broadcasts<T>(BoxStream<'static, Broadcast<T>>);

impl<T: DeserializeOwned + 'static> Broadcasts<T> {
    pub(super) fn new(items: BoxStream<'static, Item>) -> Self {
        let mut has_warned = false;
        let decode = move |item| {
            match item {
            Item::Value(bytes) => cbor::decode(&bytes).map(Broadcast::Value).unwrap_or_else(|error| {
                if !std::mem::replace(&mut has_warned, true) {
                    tracing::warn!(target: "treewarden::app", %error, "failed to decode a broadcast; its subscriber gets a gap");
                }
                Broadcast::Gap
            }),
            Item::Started { activity } => Broadcast::Started { activity },
            Item::Gap => Broadcast::Gap,
        }
        };
        Self(items.map(decode).boxed())
    }

    /// Waits for the next item. This is an alternative to the `Stream` interface, and is cancel safe.
    pub async fn recv(&mut self) -> Option<Broadcast<T>> {
        self.next().await
    }
}

impl<T> Stream for Broadcasts<T> {
    type Item = Broadcast<T>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.poll_next_unpin(cx)
    }
}

impl<T> fmt::Debug for Broadcasts<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Broadcasts").finish_non_exhaustive()
    }
}
