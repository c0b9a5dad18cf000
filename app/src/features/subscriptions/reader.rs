//! [`Reader`]: one subscriber, without its Rust types.
//!
//! It has only a position. It takes pages from the window of its entity's feed, and asks the owner
//! for those that the window lacks. Its first page always comes from the owner, so it is current.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::{oneshot, watch};
use tokio::time::{sleep, timeout};

use super::Hub;
use super::link::Failures;
use super::monitor::Counts;
use super::window::{Step, Window};
use crate::base::{Counted, Range, SubscriptionError};
use crate::node::Shared;
use crate::protocol::subscriptions::{End, Page, Source, Start};
use crate::protocol::{ADDRESS_BYTES_MAX, Position, READ};

/// A subscriber that has waited this long for its turn to read counts as interrupted.
const QUEUED_MAX: Duration = Duration::from_secs(30);

type Reading<'a> = BoxFuture<'a, Result<Arc<Page>, SubscriptionError>>;

pub(super) struct Reader {
    pub(super) hub: Arc<Hub>,
    entity_type: &'static str,
    pub(super) range: Range,
    pub(super) source: Source,
    /// The position after the last page.
    pub(super) position: Position,
    feed: Option<(u64, watch::Receiver<Window>)>,
    /// The version that the window had before a read that reached the end of the journal.
    read_at: Option<u64>,
    _counted: Counted,
}

impl Reader {
    pub(super) fn new(
        shared: &Shared,
        entity_type: &'static str,
        key: &str,
        is_state: bool,
    ) -> Result<Box<Self>, SubscriptionError> {
        let hub = Hub::of(shared);
        let hub = hub.filter(|hub| hub.counts.types.contains_key(entity_type));
        let hub = hub.ok_or(SubscriptionError::Stopped)?;
        let key_max = ADDRESS_BYTES_MAX - entity_type.len() - 1;
        if key.len() > key_max {
            return Err(hub.counts.ended(SubscriptionError::KeyTooLong(key_max)));
        }
        let too_many = |_| hub.counts.ended(SubscriptionError::TooMany(hub.limit));
        hub.places.try_acquire().map_err(too_many)?.forget();
        let journal = [entity_type, "/", key].concat().into();
        Ok(Box::new(Self {
            _counted: hub.counts.types[entity_type].open.enter(),
            hub,
            entity_type,
            range: Range::of(&key.to_owned()),
            source: Source { journal, is_state },
            position: Position::default(),
            feed: None,
            read_at: None,
        }))
    }

    /// Waits for a page with records after the position. It may also have earlier ones.
    pub(super) fn next(&mut self) -> Reading<'_> {
        Box::pin(async move {
            loop {
                // This is the version of the window that has sent the reader to the owner, if any.
                let mut version = None;
                if let Some((_, window)) = &mut self.feed {
                    // The block releases the window's lock before any wait.
                    let (step, seen) = {
                        let window = window.borrow_and_update();
                        (window.step(&self.position), Some(window.version))
                    };
                    match step {
                        Step::Take(page) => {
                            self.position = page.position;
                            return Ok(page);
                        }
                        Step::Deleted => return Err(SubscriptionError::Deleted),
                        // The window gets no further pages. The read below finds the reason, or
                        // joins a new feed.
                        Step::Leave => self.leave(),
                        Step::Read if self.read_at != seen => version = seen,
                        // The subscriber is up to date, or has already read to the end for this
                        // version.
                        Step::Read | Step::Wait => match window.changed().await {
                            Ok(()) => continue,
                            Err(_) => return Err(SubscriptionError::Stopped),
                        },
                    }
                }

                // The window cannot serve this position, so the owner is asked. A read that reaches
                // the end is not repeated until the window has changed.
                let page = self.read(Start::After(self.position)).await?;
                self.read_at = version.filter(|_| !page.has_more);
                if !page.records.is_empty() {
                    return Ok(page);
                }
            }
        })
    }

    /// Gets a page from the owner. At the end of the journal, the reader joins the feed.
    pub(super) fn read(&mut self, start: Start) -> Reading<'_> {
        let (mut sender, receiver) = oneshot::channel();

        let fetching = fetch(
            self.hub.clone(),
            self.entity_type,
            self.range,
            self.source.clone(),
            start,
        );

        // A task makes the request, so that a subscriber that stops polling cannot keep one of the
        // store's read permits. The task also does not inherit the deadline of a request.
        self.hub.spawn(Box::pin(async move {
            tokio::select! {
                biased;
                () = sender.closed() => {}
                page = fetching => drop(sender.send(page)),
            }
        }));
        Box::pin(async move {
            // The task drops the sender without a page only when the app stops.
            let page = receiver.await.map_err(|_| SubscriptionError::Stopped)?;
            if let Some(end) = page.end {
                return Err(end.into());
            }
            self.position = page.position;
            // `Start::End` only asks for the current position, and no subscription follows it.
            if self.feed.is_none() && !page.has_more && !matches!(start, Start::End) {
                let link = self.hub.link(self.range);
                self.feed = Some(link.join(&self.hub, &self.source, self.position)?);
            }
            Ok(Arc::new(page))
        })
    }

    /// Leaves the feed, so that the next page comes from the owner.
    pub(super) fn leave(&mut self) {
        self.read_at = None;
        if let Some((id, _)) = self.feed.take() {
            self.hub.link(self.range).leave(id);
        }
    }

    pub(super) fn counts(&self) -> Arc<Counts> {
        self.hub.counts.clone()
    }

    /// Counts the error that ends this subscription.
    pub(super) fn ended(&self, error: SubscriptionError) -> SubscriptionError {
        self.hub.counts.ended(error)
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.leave();
        self.hub.places.add_permits(1);
    }
}

/// Repeats a request until an owner returns a page, or a permanent reason why none follows. An
/// interrupted read is repeated too.
///
/// The subscriber counts in the gauge `retrying` once its failures amount to an outage, or it has
/// waited [`QUEUED_MAX`] for a permit.
async fn fetch(
    hub: Arc<Hub>,
    entity_type: &str,
    range: Range,
    source: Source,
    start: Start,
) -> Page {
    let mut failures = Failures::default();

    // These two guards end with the request: the entry in the gauge, and the permit to read.
    let mut counted_as_retrying = None;
    let mut permit = None;
    let retrying = &hub.counts.types[entity_type].retrying;
    let request = (source, start);

    loop {
        // The future outlives each timeout, so that the request keeps its place in the queue.
        let mut turn = pin!(hub.link(range).reads.acquire());
        while permit.is_none() {
            match timeout(QUEUED_MAX, &mut turn).await {
                Ok(acquired) => permit = Some(acquired),
                Err(_) => _ = counted_as_retrying.get_or_insert_with(|| retrying.enter()),
            }
        }

        let call = (hub.shared).read_range_within(range, READ, &request, failures.timeout());
        // The box keeps the many requests that wait for a permit small.
        match Box::pin(call).await {
            // Other entities of the store can still be read, so they get the permit.
            Ok(Page {
                end: Some(End::Interrupted(cause)),
                ..
            }) => {
                hub.counts.note_outage(&cause);
                permit = None;
            }
            Ok(page) => return page,
            // This error concerns the whole store. The permit is kept during the pause, which
            // limits the number of subscribers that retry.
            Err(error) => hub.counts.note_outage(&error),
        }

        let pause = failures.add();
        if failures.is_outage() {
            counted_as_retrying.get_or_insert_with(|| retrying.enter());
        }
        sleep(pause).await;
    }
}
