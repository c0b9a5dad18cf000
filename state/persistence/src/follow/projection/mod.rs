//! Projections: readers that run as children of a supervisor.
//!
//! A projection's task only exits when it is told to stop. The task handles every failure itself,
//! so a read model never uses restart intensity and never fails the start of its tree.

mod environment;
mod handle;
mod isolation;
mod report;
mod runner;
mod skipped;
mod status;

use std::future::Future;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::Child;

use self::environment::Environment;
pub use self::handle::{ProjectionError, ProjectionHandle};
use self::runner::Runner;
pub use self::status::{EventId, ProjectionFailure};
use super::{Batch, Cursor, Follow, FollowError, Followed};
use crate::Store;
use crate::actor::Stored;

/// Builds a read model from events.
///
/// An in-memory read model implements only [`handle`](Self::handle), and each instance starts from
/// the first event. A read model in a database saves its cursor there, and returns it from
/// [`resume`](Self::resume).
///
/// # Failures
///
/// After an error or a panic, a new instance resumes from the saved cursor. The delay between
/// attempts doubles from 100 ms to 30 s. Writers and sibling children are not affected. Until it
/// recovers, the projection is reported as failing in the log, in the system's health and in the
/// metric `treewarden_projection_failing`.
///
/// The events of a failed batch are retried one transaction at a time, to find the event that
/// causes the failure. An operator can skip that event or rebuild the read model; see
/// [`ProjectionHandle`].
pub trait Projection: Send + 'static {
    /// The type of the events that it reads.
    type Event: Stored + Send + 'static;
    /// The error type of its methods.
    type Error: Into<Failure> + Send;

    /// Returns the cursor that was saved last. Each instance calls this before it handles events.
    fn resume(&mut self) -> impl Future<Output = Result<Cursor, Self::Error>> + Send {
        async { Ok(Cursor::start()) }
    }

    /// Empties the read model and its cursor. All events are then delivered again.
    ///
    /// This is called when the store no longer has the events after the cursor, because it was
    /// restored from an older backup ([`FollowError::OtherHistory`]) or the reader fell too far
    /// behind ([`FollowError::Gone`]). It is also called on a new instance, before `resume`, when
    /// an operator requests a rebuild ([`FollowError::RebuildRequested`]), and after `resume` has
    /// returned [`FollowError::Outdated`]. It is not called if deleted events prevent a rebuild.
    ///
    /// The default implementation fails with `why`.
    fn reset(&mut self, why: FollowError) -> impl Future<Output = Result<(), Failure>> + Send {
        async move { Err(Failure::permanent(why)) }
    }

    /// Applies a batch of events. Save `cursor`, the position after them, in the same transaction.
    ///
    /// A batch can be empty. In that case, only save the cursor.
    fn handle(
        &mut self,
        events: Vec<Followed<Self::Event>>,
        cursor: &Cursor,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Decodes and handles a batch, so that a wrapper can supervise both steps. Not part of the
    /// public API.
    #[doc(hidden)]
    fn handle_undecoded(
        &mut self,
        events: Undecoded,
        cursor: &Cursor,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        async move {
            let events = events.decode()?;
            self.handle(events, cursor).await.map_err(Into::into)
        }
    }

    /// Returns how many events the next batch may have. A transaction is never split. Not part of
    /// the public API.
    #[doc(hidden)]
    fn batch_events_max(&self) -> usize {
        usize::MAX
    }

    /// Returns whether the next batch must be delivered even if it is empty. Not part of the public
    /// API.
    #[doc(hidden)]
    fn needs_batch(&self) -> bool {
        false
    }

    /// Notes that this instance has handled all events that existed at its start. Not part of the
    /// public API.
    #[doc(hidden)]
    fn on_caught_up(&self) {}
}

/// The events that a projection is about to decode. Not part of the public API.
pub struct Undecoded {
    batch: Arc<Batch>,
    indices: Vec<usize>,
}

impl Undecoded {
    /// Returns the ID of the first event.
    #[must_use]
    pub fn first(&self) -> Option<EventId> {
        Some(skipped::Skip::at(&self.batch, *self.indices.first()?).id)
    }

    /// Returns the number of events.
    #[must_use]
    pub fn count(&self) -> usize {
        self.indices.len()
    }

    fn decode<E: Stored>(self) -> Result<Vec<Followed<E>>, FollowError> {
        let indices = self.indices.into_iter();
        indices.map(|index| self.batch.decode(index)).collect()
    }
}

/// The error with which a projection that has changed nothing asks for at most this many events at
/// a time. Not part of the public API.
#[derive(Debug, thiserror::Error)]
#[error("the events of one transaction are too large for the read model")]
pub struct BatchTooLarge(pub usize);

/// Adds [`Child::projection`](Self::projection).
pub trait ProjectionChild: Sized {
    /// Creates a child that runs a [`Projection`] with the default [`ProjectionOptions`].
    ///
    /// `factory` creates an instance at the start and after each failure. The child counts as
    /// started once it has processed all existing events, or as soon as it fails or stalls.
    fn projection<P, F>(id: impl Into<Arc<str>>, store: &Store, follow: Follow, factory: F) -> Self
    where
        P: Projection,
        F: FnMut() -> P + Send + 'static;
}

impl ProjectionChild for Child {
    #[track_caller]
    fn projection<P, F>(id: impl Into<Arc<str>>, store: &Store, follow: Follow, factory: F) -> Self
    where
        P: Projection,
        F: FnMut() -> P + Send + 'static,
    {
        ProjectionOptions::new().child(id, store, follow, factory).0
    }
}

/// The configuration of a [`Projection`] child.
#[derive(Clone, Debug)]
#[must_use = "options do nothing until a child is made with them"]
pub struct ProjectionOptions {
    stall_timeout: Duration,
    interval: Duration,
}

impl ProjectionOptions {
    /// Creates the default options.
    pub fn new() -> Self {
        Self {
            stall_timeout: Duration::from_secs(30),
            interval: Duration::ZERO,
        }
    }

    /// Sets how long one call of the projection, or one read from the store, may take before the
    /// projection is reported as stalled. The call is not cancelled. The default is 30 seconds.
    pub fn stall_timeout(mut self, timeout: Duration) -> Self {
        self.stall_timeout = timeout;
        self
    }

    /// Sets the pause after a batch that has reached the end of the log. The default is zero.
    ///
    /// A pause collects the events of a busy store into fewer, larger batches, at the cost of that
    /// much lag. The first event after the store was idle is not delayed, nor is a backlog. The
    /// pause is limited to one day.
    pub fn interval(mut self, interval: Duration) -> Self {
        self.interval = interval;
        self
    }

    /// Creates a future that runs the projection until it is dropped, and its handle. Use it where
    /// there is no supervisor, such as in `Stores::for_each_range`.
    ///
    /// The projection is reported under `name`, together with all others of that name. `path`
    /// identifies this one in the log and in its actions, which it offers only while it is failing.
    pub fn run<P, F>(
        self,
        system: &System,
        name: Arc<str>,
        path: Arc<str>,
        store: &Store,
        follow: Follow,
        factory: F,
    ) -> (
        impl Future<Output = ()> + Send + use<P, F>,
        ProjectionHandle,
    )
    where
        P: Projection,
        F: FnMut() -> P + Send + 'static,
    {
        let follow = match follow.name {
            Some(_) => follow,
            None => follow.named(name.clone()),
        };
        let environment = Environment::Future(system.clone(), path);
        let runner = Runner::new(environment, store, &follow, name, &self, &Arc::default());
        let handle = ProjectionHandle::new();
        handle.attach(runner.status());
        (runner.run(factory), handle)
    }

    /// Creates the child, as [`Child::projection`](ProjectionChild::projection) does, and a handle
    /// to inspect and repair it.
    #[track_caller]
    pub fn child<P, F>(
        self,
        id: impl Into<Arc<str>>,
        store: &Store,
        follow: Follow,
        factory: F,
    ) -> (Child, ProjectionHandle)
    where
        P: Projection,
        F: FnMut() -> P + Send + 'static,
    {
        let id = id.into();
        let store = store.clone();

        // The store retains the log for a stopped reader only if that reader has a name.
        let name = follow.name.clone().unwrap_or_else(|| id.clone());
        let follow = follow.named(name.clone());

        let factory = Arc::new(Mutex::new(factory));
        let handle = ProjectionHandle::new();
        let shared = handle.clone();
        // Shared by the incarnations, so that a restart after a stall isolates the event too.
        let suspects = Arc::default();

        let child = Child::task(id, move |context| {
            let environment = Environment::Child(Arc::new(context));
            let runner = Runner::new(environment, &store, &follow, name.clone(), &self, &suspects);
            // Each incarnation has its own status, so the handle is attached at each start.
            shared.attach(runner.status());
            let factory = factory.clone();
            async move {
                runner.run(move || factory.locked()()).await;
                Ok::<_, Failure>(())
            }
        });
        (child, handle)
    }
}

impl Default for ProjectionOptions {
    fn default() -> Self {
        Self::new()
    }
}
