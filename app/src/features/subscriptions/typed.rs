//! [`Subscribe`] and [`Subscription`]: decodes the pages of a reader.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_persistence::actor::{Model, Stored};

use super::broadcasts::{Broadcasts, listen};
use super::monitor::Counts;
use super::reader::Reader;
use crate::base::SubscriptionError;
use crate::entity::{DurableEntity, EntityRef};
use crate::protocol::Position;
use crate::protocol::subscriptions::{Page, Record, Start};

type Result<T> = std::result::Result<T, SubscriptionError>;
type Updates<T> = BoxStream<'static, Result<Update<T>>>;
type Open<T> = Box<dyn FnOnce(Box<Reader>) -> Updates<T> + Send>;

/// A committed event or state of an entity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Update<T> {
    /// The position from which another subscription continues, on any node.
    pub position: Position,
    /// The event or the state.
    pub value: T,
}

/// Adds subscriptions to the client of every entity: `auctions.of(id).subscribe(0)`.
///
/// They work on any node, continue across moves and failovers, and never activate or delay the
/// entity. They wait during an outage, so apply a timeout if you need one. See
/// [Subscriptions and presence](https://github.com/treewarden/treewarden/blob/main/docs/guides/subscriptions.md).
///
/// If the entity has a command of the same name, write `Subscribe::subscribe(&client, 0)`.
pub trait Subscribe<E: DurableEntity>: AsRef<EntityRef<E>> {
    /// Returns the stored and future events after a position, in order and without gaps or
    /// duplicates. Pass 0 for all events.
    ///
    /// The events of a state-stored entity are its states. Only the latest one is stored, so the
    /// subscription can skip states.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_shop(place_order, |Shop { orders, .. }| Box::pin(async move {
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let mut events = order.subscribe(0);
    /// assert_eq!(events.recv().await?.value, OrderEvent::Placed { cents: 500 });
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "eventsByPersistenceId")]
    fn subscribe(&self, after: impl Into<Position>) -> Subscription<E::Event> {
        let open = |reader| stream::try_unfold((reader, None), next_event).boxed();
        let mut subscription = Subscription::new(reader(self.as_ref()), Box::new(open));
        subscription.resume(Some(after.into()));
        subscription
    }

    /// Returns the current state, and then the latest state after each change. It skips states that
    /// follow each other quickly, and never shows a part of a command.
    ///
    /// Each subscription applies the events to its own copy of the state.
    fn states(&self) -> Subscription<E>
    where
        E: Clone,
    {
        self.states_with(E::clone)
    }

    /// Like [`states`](Self::states), and returns a value that is derived from each state.
    fn states_with<T: 'static>(
        &self,
        select: impl FnMut(&E) -> T + Send + 'static,
    ) -> Subscription<T> {
        let open = |reader| {
            let start = (Replica::<E>::new(reader), select);
            let states = stream::try_unfold(start, |(mut replica, mut select)| async move {
                replica.advance().await?;
                let position = replica.reader.position;
                let value = select(&replica.state);
                Ok(Some((Update { position, value }, (replica, select))))
            });
            states.boxed()
        };
        Subscription::new(reader(self.as_ref()), Box::new(open))
    }

    /// Returns the first of the entity's [states](Self::states) that satisfies a condition, without
    /// polling. A condition that holds only briefly can be missed. An entity that was deleted before the
    /// wait has started is in its default state, like any other that does not exist.
    ///
    /// # Errors
    ///
    /// Fails if the subscription ends first, for example because the entity was deleted.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.persist(OrderEvent::Placed { cents: 500 });
    /// cx.timer("expire", Duration::from_millis(10), cx.myself().expire());
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { orders, .. }| Box::pin(async move {
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.is_expired).await?;
    /// assert_eq!(state.cents, 500);
    /// # Ok(()) })) }
    /// ```
    fn wait_until<'a>(
        &self,
        mut condition: impl FnMut(&E) -> bool + Send + 'a,
    ) -> BoxFuture<'a, Result<E>> {
        let reader = reader(self.as_ref());
        Box::pin(async move {
            let mut replica = Replica::new(reader?);
            loop {
                replica.advance().await?;
                if condition(&replica.state) {
                    return Ok(replica.state);
                }
            }
        })
    }

    /// Subscribes to the values that the entity's [commands](crate::Context::broadcast) and
    /// [activities](crate::ActivityContext::broadcast) broadcast after this future has resolved.
    ///
    /// The owner buffers them for at least 10 seconds, up to 1 MiB for each entity and 64 MiB in all.
    /// Entities without a subscriber share another 16 MiB.
    ///
    /// A value that is lost, or does not decode as a `T`, becomes a [gap](crate::Broadcast::Gap). A
    /// subscriber that has missed the start of an attempt gets a gap before that attempt's next value.
    /// Values have no order relative to the events of a subscription. Each subscriber polls the owner
    /// separately, so share one stream among a large audience.
    ///
    /// # Errors
    ///
    /// Fails if a subscription would be refused, or if the app stops.
    fn broadcasts<T: DeserializeOwned + 'static>(
        &self,
    ) -> BoxFuture<'static, Result<Broadcasts<T>>> {
        let reader = reader(self.as_ref());
        Box::pin(async move { listen(reader?).await.map(Broadcasts::new) })
    }

    /// Returns the position after the last committed event, to subscribe only to later events.
    ///
    /// # Errors
    ///
    /// Fails if a subscription would be refused, or if the app stops.
    fn current_position(&self) -> BoxFuture<'static, Result<Position>> {
        let reader = reader(self.as_ref());
        Box::pin(async move { Ok(reader?.read(Start::End).await?.position) })
    }
}

impl<E: DurableEntity, C: AsRef<EntityRef<E>>> Subscribe<E> for C {}

fn reader<E: DurableEntity>(entity: &EntityRef<E>) -> Result<Box<Reader>> {
    let is_state = E::MODEL == Model::StateStored;
    Reader::new(entity.shared(), E::NAME, entity.key(), is_state)
}

fn decode<T: Stored>(reader: &Reader, record: &Record) -> Result<T> {
    T::decode(&record.name, record.version, &record.payload).map_err(|error| {
        SubscriptionError::Unreadable(format!(
            "this program cannot decode event {} of {:?}, {:?} version {}: {error}",
            record.sequence, reader.source.journal, record.name, record.version
        ))
    })
}

/// A reader, and its unfinished page with the last sequence number that was returned.
type Events = (Box<Reader>, Option<(u64, Arc<Page>)>);

async fn next_event<T: Stored>((mut reader, rest): Events) -> Result<Option<(Update<T>, Events)>> {
    let (after, page) = match rest {
        Some(rest) => rest,
        None => (
            reader.position.sequence,
            reader.next().await.map_err(|error| reader.ended(error))?,
        ),
    };
    let record = &page.after(after)[0];
    let value = decode(&reader, record).map_err(|error| reader.ended(error))?;
    let position = page.position.at(record.sequence);
    let rest = (position != page.position).then_some((position.sequence, page));
    Ok(Some((Update { position, value }, (reader, rest))))
}

/// A subscriber's copy of an entity's state.
struct Replica<E> {
    reader: Box<Reader>,
    state: E,
    /// It is set if the next step loads a snapshot, and has its highest sequence number.
    load_up_to: Option<u64>,
}

impl<E: DurableEntity> Replica<E> {
    fn new(reader: Box<Reader>) -> Self {
        Self {
            reader,
            state: E::default(),
            load_up_to: Some(u64::MAX),
        }
    }

    /// Loads the current state, or waits for the next one.
    async fn advance(&mut self) -> Result<()> {
        loop {
            let position = self.reader.position;
            let has_more = if let Some(up_to) = self.load_up_to.take() {
                self.reader.leave();
                let page = self.reader.read(Start::Snapshot(position, up_to)).await;
                page.and_then(|page| self.load(&page))
            } else {
                let page = self.reader.next().await;
                page.and_then(|page| self.apply(&page, position.sequence))
            };
            match has_more {
                Ok(false) => return Ok(()),
                Ok(true) => {}
                Err(SubscriptionError::Trimmed { .. }) => self.load_up_to = Some(u64::MAX),
                Err(error) => return Err(self.reader.ended(error)),
            }
        }
    }

    /// Applies the events of a page, and returns whether more are stored.
    fn apply(&mut self, page: &Page, after: u64) -> Result<bool> {
        for record in page.after(after) {
            self.state.apply_owned(decode(&self.reader, record)?);
        }
        Ok(page.has_more)
    }

    /// Starts from a snapshot if a recovery would, and returns whether events follow.
    fn load(&mut self, page: &Page) -> Result<bool> {
        if self.reader.source.is_state {
            return self.apply(page, 0);
        }
        let decode =
            |record: &Record| E::snapshots().decode(&record.name, record.version, &record.payload);
        match page.records.first().and_then(decode) {
            Some((state, is_complete)) if is_complete || page.is_trimmed => self.state = state,
            None if page.position.sequence > 0 => {
                self.load_up_to = Some(page.position.sequence - 1);
                return Ok(true);
            }
            _ if page.is_trimmed => {
                return Err(SubscriptionError::Unreadable(format!(
                    "this program cannot use the snapshot of {:?}, and its events were deleted",
                    self.reader.source.journal
                )));
            }
            _ if page.records.is_empty() => self.state = E::default(),
            _ => {
                self.reader.leave();
                self.state = E::default();
                self.reader.position.sequence = 0;
                return Ok(true);
            }
        }
        Ok(page.has_more)
    }
}

/// A stream of the committed events or states of one entity. See [`Subscribe`].
///
/// It starts when it is first polled, and ends only after an error. Drop it to unsubscribe.
///
#[doc = include_str!("../../../docs/subscriptions.md")]
#[must_use = "a subscription does nothing until it is polled"]
pub struct Subscription<T> {
    unopened: Option<Result<(Box<Reader>, Open<T>)>>,
    updates: Option<Updates<T>>,
    pub(super) counts: Option<Arc<Counts>>,
}

impl<T> Subscription<T> {
    fn new(reader: Result<Box<Reader>>, open: Open<T>) -> Self {
        Self {
            counts: reader.as_ref().ok().map(|reader| reader.counts()),
            unopened: Some(reader.map(|reader| (reader, open))),
            updates: None,
        }
    }

    /// Waits for the next update. This is an alternative to the `Stream` interface.
    ///
    /// # Errors
    ///
    /// Fails when the subscription ends. Later calls return [`SubscriptionError::Stopped`].
    ///
    /// # Cancel safety
    ///
    /// No update is lost if the future is dropped.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_shop(place_order, |Shop { stock, .. }| Box::pin(async move {
    /// let tea = stock.of("tea");
    /// tea.add(5).await?;
    /// let mut states = tea.states();
    /// assert_eq!(states.recv().await?.value.count, 5);
    /// # Ok(()) })) }
    /// ```
    pub async fn recv(&mut self) -> Result<Update<T>> {
        self.next().await.unwrap_or(Err(SubscriptionError::Stopped))
    }

    /// Returns each update as JSON text, for example for a WebSocket:
    /// `{"position":"…","value":…}`. The last text has the reason for the end, such as
    /// `{"error":"deleted"}`. A value that JSON cannot express becomes `{"position":"…","skipped":true}`.
    pub fn into_json(self) -> BoxStream<'static, String>
    where
        T: Serialize + 'static,
    {
        let texts = stream::unfold(Some(self), |updates| async {
            let mut updates = updates?;
            Some(match updates.recv().await {
                Ok(update) => {
                    let skipped =
                        || format!(r#"{{"position":"{}","skipped":true}}"#, update.position);
                    (
                        to_json(&update, updates.counts.as_deref()).unwrap_or_else(skipped),
                        Some(updates),
                    )
                }
                Err(error) => (format!(r#"{{"error":"{}"}}"#, error.reason()), None),
            })
        });
        texts.boxed()
    }

    /// Replaces the start of a subscription that has not been polled, and returns the start.
    pub(super) fn resume(&mut self, after: Option<Position>) -> Option<Position> {
        let (reader, _) = self.unopened.as_mut()?.as_mut().ok()?;
        reader.position = after.unwrap_or(reader.position);
        Some(reader.position)
    }

    pub(super) fn refusal(&self) -> Option<SubscriptionError> {
        self.unopened.as_ref()?.as_ref().err().cloned()
    }
}

/// Encodes a value for a client, or counts and logs that JSON cannot express it.
pub(super) fn to_json<T: Serialize>(value: &T, counts: Option<&Counts>) -> Option<String> {
    let report = |error: &serde_json::Error| {
        let cause = format!(
            "failed to encode {} as JSON, so it is skipped: {error}",
            std::any::type_name::<T>()
        );
        match counts {
            Some(counts) => drop(counts.ended(SubscriptionError::Unreadable(cause))),
            None => tracing::warn!(target: "treewarden::app", "{cause}"),
        }
    };
    serde_json::to_string(value).inspect_err(report).ok()
}

impl<T> Stream for Subscription<T> {
    type Item = Result<Update<T>>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if let Some((reader, open)) = self.unopened.take().transpose()? {
            self.updates = Some(open(reader));
        }
        match &mut self.updates {
            Some(updates) => updates.poll_next_unpin(cx),
            None => Poll::Ready(None),
        }
    }
}

impl<T> fmt::Debug for Subscription<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Subscription").finish_non_exhaustive()
    }
}
