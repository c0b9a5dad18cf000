//! Feeds: read models whose target is a function of the program.
//!
//! The cursor is saved in the followed store after each batch, so a batch can be repeated. Its
//! journal is among those of views, which backups omit.
//!
//! Versions are reserved in the store before they are used, so those of a former owner are lower.
//! Each reservation starts at the time in microseconds or later, because a restore loses it.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use treewarden_persistence::follow::{
    Change, Cursor, DELETED, Follow, FollowError, Followed, Projection, Undecoded,
};
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_persistence::{Expected, Journal, NewEvent, Store};
use treewarden_runtime::Failure;

use super::change::EntityChange;
use super::guard::{Handling, Steps};
use super::handle::ReadModel;
use super::options::ReadModelOptions;
use super::parts::Target;
use super::{Followee, ReadModels, key_text, parse_key};
use crate::base::{AppError, Range, Ranges};
use crate::deployment::Wiring;
use crate::entity::DurableEntity;
use crate::node::Agreement;
use crate::protocol::Record;
use crate::protocol::feed::FeedBuild;

/// The name of the state with the text of a cursor. Its version is that of the feed.
const CURSOR: &str = "feed-cursor";
/// The number of versions that one write reserves for later batches.
const RESERVED: u64 = 10_000;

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
    journals: Journals,
    handler: Handler<E>,
    agreement: Arc<dyn Agreement>,
    range: Range,
}

struct FeedProjection<E: DurableEntity> {
    target: Arc<FeedTarget<E>>,
    build: FeedBuild,
    next_version: u64,
    is_at_start: bool,
    /// The end of the log when this instance resumed. A build that it starts begins no earlier.
    resumed_at: Cursor,
}

struct Journals {
    cursor: Journal,
    build: Journal,
    /// The version of the feed's code.
    version: u32,
}

impl Journals {
    async fn load_cursor(&self) -> Result<Cursor, Failure> {
        // A write of the previous instance may still be pending.
        self.cursor.store().transaction().commit().await?;
        let Some(saved) = self.cursor.snapshot(u64::MAX).await? else {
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

    async fn save_cursor(&self, cursor: &Cursor) -> Result<(), Failure> {
        let text = cursor.to_string();
        let state = NewEvent::new(CURSOR, self.version, text.as_bytes());
        self.cursor.put(Expected::Any, state).await?;
        Ok(())
    }

    async fn load_build(&self) -> Result<FeedBuild, Failure> {
        let Some(saved) = self.build.snapshot(u64::MAX).await? else {
            return Ok(FeedBuild::default());
        };
        FeedBuild::decode(&saved.name, saved.version, &saved.payload).map_err(Failure::boxed)
    }

    async fn save_build(&self, build: &FeedBuild) -> Result<(), Failure> {
        let payload = build.encode();
        let state = NewEvent::new(FeedBuild::NAME, 1, &payload);
        self.build.put(Expected::Any, state).await?;
        Ok(())
    }

    /// Returns to the start, and remembers the cursor for the deletions after it.
    async fn reset(&self) -> Result<(), Failure> {
        let mut build = self.load_build().await?;
        if let Some(saved) = self.cursor.snapshot(u64::MAX).await? {
            build
                .abandoned
                .get_or_insert(String::from_utf8(saved.payload)?);
            self.save_build(&build).await?;
        }
        self.save_cursor(&Cursor::start()).await
    }
}

impl<E: DurableEntity> Target for FeedTarget<E> {
    type Projection = FeedProjection<E>;

    fn projection(self: Arc<Self>) -> Self::Projection {
        FeedProjection {
            target: self,
            build: FeedBuild::default(),
            next_version: 0,
            is_at_start: false,
            resumed_at: Cursor::start(),
        }
    }
}

impl<E: DurableEntity> FeedProjection<E> {
    /// Gives each change a rising version, and passes the changes to the handler. An empty batch
    /// does not reach the handler.
    async fn deliver(&mut self, events: Vec<Followed<Change<E::Event>>>) -> Result<(), Failure> {
        let count = events.len() as u64;

        // The reservation is durable before the handler gets any of its versions. A build always
        // starts with a new one, so that `first_version` is above all versions of earlier builds.
        if self.is_at_start || self.next_version + count > self.build.reserved_to {
            self.next_version = self.build.reserved_to.max(now_ms() * 1000);
            self.build.reserved_to = self.next_version + count + RESERVED;
            if std::mem::take(&mut self.is_at_start) {
                self.build.first_version = self.next_version;
            }
            self.target.journals.save_build(&self.build).await?;
        }

        let mut changes = Vec::with_capacity(events.len());
        for (followed, version) in events.into_iter().zip(self.next_version..) {
            let key = key_text::<E>(&followed.journal);
            match parse_key::<E>(key) {
                // Deletion is the only remedy for an entity with an invalid key, so it must not
                // fail the feed. Any other change of such an entity does.
                Err(_) if matches!(followed.event, Change::Deleted) => tracing::warn!(
                    target: "treewarden::app",
                    entity_type = E::NAME, key,
                    "a feed omits the deletion of an entity whose key no longer parses"
                ),
                key => changes.push(EntityChange {
                    version,
                    ..EntityChange::new(key?, followed)
                }),
            }
        }
        self.next_version += count;

        if !changes.is_empty() {
            (self.target.handler)(changes).await?;
        }
        Ok(())
    }

    /// Delivers the deletions that the previous build has left. The new build has begun, so it
    /// gets each later one, and each entity that was created again.
    async fn deliver_deletions(&mut self, after: Cursor) -> Result<(), Failure> {
        let follow = Follow::journals(format!("{}/", E::NAME)).events([DELETED]);
        let follow = follow.with_states().with_deletions().without_deleted();
        let mut follower = follow.open(self.target.journals.cursor.store(), after)?;
        loop {
            let batch = follower.page().await?;
            let deletions = batch.read()?;
            self.deliver(deletions).await?;
            if batch.is_last() {
                return Ok(());
            }
        }
    }
}

impl<E: DurableEntity> Steps for FeedProjection<E> {
    fn apply<'a>(&'a mut self, events: Undecoded, cursor: &'a Cursor) -> Handling<'a> {
        Box::pin(self.handle_undecoded(events, cursor))
    }
}

impl<E: DurableEntity> Projection for FeedProjection<E> {
    type Event = Change<E::Event>;
    type Error = Failure;

    async fn resume(&mut self) -> Result<Cursor, Failure> {
        let range = self.target.range;
        self.target.agreement.until_exclusive(range).await;

        let cursor = self.target.journals.load_cursor().await?;
        self.build = self.target.journals.load_build().await?;
        self.next_version = self.build.reserved_to;
        self.is_at_start = cursor == Cursor::start();
        let store = self.target.journals.cursor.store();
        self.resumed_at = Cursor::log(store.opening(), Cursor::end_of(store));
        Ok(cursor)
    }

    async fn reset(&mut self, _: FollowError) -> Result<(), Failure> {
        self.target.journals.reset().await?;
        self.resume().await.map(drop)
    }

    async fn handle(
        &mut self,
        events: Vec<Followed<Self::Event>>,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        // Later in a build, a deletion could follow the new entity with its key.
        let is_first_batch = self.is_at_start;
        if let Some(abandoned) = self.build.abandoned.clone().filter(|_| is_first_batch)
            && let Err(error) = self.deliver_deletions(abandoned.parse()?).await
        {
            if !error.downcast_ref().is_some_and(FollowError::is_permanent) {
                return Err(error);
            }
            tracing::warn!(target: "treewarden::app", %error, "a feed may have missed deletions; see ReadModel::stale_below");
        }

        // Until its cursor is saved, an error or a crash abandons this build. The next build omits
        // the entities that are deleted in the meantime, although the handler may have stored them.
        if is_first_batch && !events.is_empty() {
            self.build.abandoned = Some(self.resumed_at.to_string());
            self.target.journals.save_build(&self.build).await?;
        }

        self.deliver(events).await?;
        self.target.journals.save_cursor(cursor).await?;
        if self.build.abandoned.take().is_some() {
            self.target.journals.save_build(&self.build).await?;
        }
        Ok(())
    }

    /// A store without events starts a build too.
    fn needs_batch(&self) -> bool {
        self.is_at_start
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
        let agreement = wiring.shared.agreement.clone();
        let target = move |ranges: Ranges, store: Store| FeedTarget::<E> {
            journals: Journals {
                cursor: store.journal(ranges.home().journal(&name)),
                build: store.journal(ranges.home().journal(&format!("{name}-build"))),
                version,
            },
            handler: handler.clone(),
            agreement: agreement.clone(),
            range: ranges.home(),
        };
        let followee = Followee::of::<E>().with_times();
        let (read_model, parts) = self.add(wiring, followee, &options, target)?;

        let services = &mut wiring.services;
        read_model.add_service(services, &parts, "first-version", |part, ()| async move {
            Ok(part.target.journals.load_build().await?.first_version)
        });
        parts.report_lag(&wiring.shared.system, &options);
        Ok(read_model)
    }
}
