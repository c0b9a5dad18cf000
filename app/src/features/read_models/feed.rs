//! Feeds: read models whose target is a function of the program.
//!
//! The cursor is saved in the followed store after each batch, so a batch can be repeated. Its
//! journal is among those of views, which backups omit.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use treewarden_persistence::follow::{Change, Cursor, FollowError, Followed, Projection};
use treewarden_persistence::{Expected, Journal, NewEvent, Store};
use treewarden_runtime::Failure;

use super::change::EntityChange;
use super::handle::ReadModel;
use super::options::ReadModelOptions;
use super::parts::Target;
use super::{Followee, ReadModels, key_text, parse_key};
use crate::base::{AppError, Ranges};
use crate::deployment::Wiring;
use crate::entity::DurableEntity;

/// The name of the state with the text of a cursor. Its version is that of the feed.
const CURSOR: &str = "feed-cursor";

/// An async function or closure that handles one batch of a [feed](crate::App::feed). It is cloned
/// for each batch, like an axum handler.
pub trait FeedHandler<Key, Event>:
    AsyncFnOnce(Vec<EntityChange<Key, Event>>) -> Result<(), Failure> + Clone + Send + Sync + 'static
{
    /// Calls the function. Unlike a direct call, this returns a future that is known to be `Send`.
    fn handle(
        self,
        changes: Vec<EntityChange<Key, Event>>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;
}

impl<Key, Event, F, Fut> FeedHandler<Key, Event> for F
where
    F: AsyncFnOnce(Vec<EntityChange<Key, Event>>) -> Result<(), Failure>,
    F: FnOnce(Vec<EntityChange<Key, Event>>) -> Fut + Clone + Send + Sync + 'static,
    Fut: Future<Output = Result<(), Failure>> + Send,
{
    fn handle(
        self,
        changes: Vec<EntityChange<Key, Event>>,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        fn call<A, R>(function: impl FnOnce(A) -> R, argument: A) -> R {
            function(argument)
        }
        call(self, changes)
    }
}

type Changes<E> = Vec<EntityChange<<E as DurableEntity>::Key, <E as DurableEntity>::Event>>;
type Handler<E> = Arc<dyn Fn(Changes<E>) -> BoxFuture<'static, Result<(), Failure>> + Send + Sync>;

struct FeedTarget<E: DurableEntity> {
    cursor: SavedCursor,
    handler: Handler<E>,
}

struct FeedProjection<E: DurableEntity>(Arc<FeedTarget<E>>);

struct SavedCursor {
    journal: Journal,
    version: u32,
}

impl SavedCursor {
    async fn load(&self) -> Result<Cursor, Failure> {
        // A write of the previous instance may still be pending.
        self.journal.store().transaction().commit().await?;
        let Some(saved) = self.journal.snapshot(u64::MAX).await? else {
            return Ok(Cursor::start());
        };
        let old = saved.version;
        let new = self.version;
        if old != new {
            let reason = format!("its version has changed from {old} to {new}");
            return Err(FollowError::Outdated(reason).into());
        }
        Ok(str::from_utf8(&saved.payload)?.parse()?)
    }

    async fn save(&self, cursor: &Cursor) -> Result<(), Failure> {
        let text = cursor.to_string();
        let state = NewEvent::new(CURSOR, self.version, text.as_bytes());
        self.journal.put(Expected::Any, state).await?;
        Ok(())
    }
}

impl<E: DurableEntity> Target for FeedTarget<E> {
    type Projection = FeedProjection<E>;

    fn projection(self: Arc<Self>) -> Self::Projection {
        FeedProjection(self)
    }
}

impl<E: DurableEntity> Projection for FeedProjection<E> {
    type Event = Change<E::Event>;
    type Error = Failure;

    async fn resume(&mut self) -> Result<Cursor, Failure> {
        self.0.cursor.load().await
    }

    async fn reset(&mut self, _: FollowError) -> Result<(), Failure> {
        self.0.cursor.save(&Cursor::start()).await
    }

    async fn handle(
        &mut self,
        events: Vec<Followed<Self::Event>>,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        let mut changes = Vec::with_capacity(events.len());
        for followed in events {
            let key = key_text::<E>(&followed.journal);
            match parse_key::<E>(key) {
                Err(_) if matches!(followed.event, Change::Deleted) => tracing::warn!(
                    target: "treewarden::app",
                    entity_type = E::NAME, key,
                    "a feed omits the deletion of an entity whose key no longer parses"
                ),
                key => changes.push(EntityChange::new(key?, followed)),
            }
        }
        if !changes.is_empty() {
            (self.0.handler)(changes).await?;
        }
        self.0.cursor.save(cursor).await
    }
}

impl ReadModels {
    pub(crate) fn add_feed<E: DurableEntity>(
        &mut self,
        wiring: &mut Wiring,
        options: ReadModelOptions,
        handler: Handler<E>,
    ) -> Result<ReadModel, AppError> {
        let name = format!("view/{}.feed", options.name);
        let version = options.version;
        let target = move |ranges: Ranges, store: Store| FeedTarget::<E> {
            cursor: SavedCursor {
                journal: store.journal(ranges.home().journal(&name)),
                version,
            },
            handler: handler.clone(),
        };
        let followee = Followee::of::<E>().with_times();
        let (read_model, parts) = self.add(wiring, followee, &options, target)?;
        parts.report_lag(&wiring.shared.system, &options);
        Ok(read_model)
    }
}
