//! [`Projection`]: a reader as a child of a supervisor.

use std::future::Future;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_runtime::Failure;
use treewarden_runtime::protection::{Figure, Passage, ProtectionSnapshot};
use treewarden_supervisor::{Child, TaskContext};

use super::lag::{Lag, Progress};
use super::{Cursor, Follow, FollowError, Followed, Follower};
use crate::actor::Stored;
use crate::{AppendError, Store};
use treewarden_base::sync::MutexExt;

/// Builds a read model from events.
///
/// One in memory begins with the first event each time: implement [`handle`](Self::handle) alone. One in a database keeps its cursor there, and says
/// in [`resume`](Self::resume) where it is.
///
/// After an error, a new instance resumes, soon at first and then at longer intervals. Siblings and writers don't notice.
pub trait Projection: Send + 'static {
    /// What it reads.
    type Event: Stored + Send + 'static;
    /// The error type of its functions.
    type Error: Into<Failure> + Send;

    /// Where to go on: the cursor that was saved last. Runs first in each instance.
    fn resume(&mut self) -> impl Future<Output = Result<Cursor, Self::Error>> + Send {
        async { Ok(Cursor::start()) }
    }

    /// Empties the read model, cursor included: all events come again, from the first one on.
    ///
    /// Called if the store no longer has what follows the cursor: it was restored from an older backup ([`FollowError::OtherHistory`]), or the reader
    /// was away for too long ([`FollowError::Gone`]). Unless this is implemented, the projection stops for good then, with `why`.
    fn reset(&mut self, why: FollowError) -> impl Future<Output = Result<(), Failure>> + Send {
        async move { Err(Failure::permanent(why)) }
    }

    /// Takes over some events. The cursor is behind them: save it with what you make of them, in one transaction.
    ///
    /// Now and then there are no events, and only the cursor is to be saved.
    fn handle(
        &mut self,
        events: Vec<Followed<Self::Event>>,
        cursor: &Cursor,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;
}

/// Adds [`Child::projection`](Self::projection).
pub trait ProjectionChild: Sized {
    /// A [`Projection`] as a child. `factory` builds an instance at the start, and after each failure. The child has started when it has read all
    /// events that were there.
    ///
    /// An event that it can't read is a failure that no restart mends: the child stays stopped, and its siblings keep their restarts.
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
        let (id, store) = (id.into(), store.clone());
        let follow = match follow.name {
            Some(_) => follow,
            None => follow.named(id.clone()),
        };
        let factory = Arc::new(Mutex::new(factory));
        Child::task(id, move |context| {
            let factory = factory.clone();
            let reader = Reader {
                store: store.clone(),
                follow: follow.clone(),
                progress: Arc::default(),
                context,
                is_ready: false,
                pause: PAUSE_MIN,
            };
            reader.run(move || factory.locked()())
        })
    }
}

/// A failed projection is tried again after so long, then after twice as long, and so on.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// The task of a projection.
struct Reader {
    store: Store,
    follow: Follow,
    progress: Arc<Progress>,
    context: TaskContext,
    is_ready: bool,
    pause: Duration,
}

impl Reader {
    /// Runs one projection after the other, until the task is told to stop. A database that is away for an hour must not use up the restarts of the
    /// supervisor; so only what no other attempt would mend ends the task, and what fails before it has started.
    async fn run<P: Projection>(mut self, mut factory: impl FnMut() -> P) -> Result<(), Failure> {
        let _shown = self.show();
        loop {
            let failure = match self.read(factory()).await {
                Ok(()) => return Ok(()),
                Err(failure) if !self.is_ready || failure.is_permanent() => return Err(failure),
                Err(failure) => failure,
            };
            self.progress.has_failed(true);
            let again_in = self.pause;
            self.pause = (again_in * 2).min(PAUSE_MAX);
            tracing::warn!(path = %self.context.path(), %failure, ?again_in, "a projection has failed, and goes on from its cursor");
            tokio::select! {
                () = self.context.cancelled() => return Ok(()),
                () = tokio::time::sleep(again_in) => {}
            }
        }
    }

    async fn read<P: Projection>(&mut self, mut projection: P) -> Result<(), Failure> {
        let there = *self.store.durable().borrow();
        let cursor = projection.resume().await.map_err(Into::into)?;
        let mut follower = match self.follow.open(&self.store, cursor) {
            Err(why @ FollowError::OtherHistory { .. }) => self.anew(&mut projection, why).await?,
            opened => self.watched(opened)?,
        };
        let mut has_read = false;
        loop {
            let next = async {
                match self.is_ready && has_read {
                    true => follower.next().await,
                    false => follower.page().await.map(Some),
                }
            };
            let next = tokio::select! {
                biased;
                () = self.context.cancelled() => return Ok(()),
                next = next => next,
            };
            let batch = match next {
                // It was too slow. Where it resumes, there may be more.
                Err(error @ FollowError::Gone { .. }) if has_read => return Err(error.into()),
                Err(why @ FollowError::Gone { .. }) => {
                    follower = self.anew(&mut projection, why).await?;
                    has_read = true;
                    continue;
                }
                next => next.map_err(failure)?,
            };
            let batch = batch.ok_or_else(|| Failure::permanent(AppendError::Closed))?;
            has_read = true;
            if !batch.is_empty() || batch.is_milestone {
                let events = batch.read().map_err(failure)?;
                let handled = projection.handle(events, batch.cursor()).await;
                handled.map_err(Into::into)?;
            }
            self.progress.has_failed(false);
            self.pause = PAUSE_MIN;
            if !self.is_ready && follower.has_reached(there) {
                self.is_ready = true;
                self.context.ready();
            }
        }
    }

    /// From the first event on, if the projection can do that.
    async fn anew<P: Projection>(
        &self,
        projection: &mut P,
        why: FollowError,
    ) -> Result<Follower, Failure> {
        let text = why.to_string();
        projection.reset(why).await?;
        tracing::warn!(path = %self.context.path(), why = text, "a read model is built anew");
        self.watched(self.follow.open(&self.store, Cursor::start()))
    }

    fn watched(&self, opened: Result<Follower, FollowError>) -> Result<Follower, Failure> {
        let mut follower = opened.map_err(failure)?;
        follower.progress = self.progress.clone();
        Ok(follower)
    }

    /// Shows how far it is, among the protections of the system, for as long as the value lives that is returned.
    fn show(&self) -> Arc<()> {
        let running = Arc::new(());
        let is_running = Arc::downgrade(&running);
        let name = self.follow.name.clone().unwrap_or_default();
        let shared = Arc::downgrade(&self.store.inner.shared);
        let progress = self.progress.clone();
        self.context.system().protections().add(move || {
            is_running.upgrade()?;
            let lag = progress.lag(&*shared.upgrade()?);
            Some(picture(&name, lag, progress.is_failing()))
        });
        running
    }
}

fn failure(error: FollowError) -> Failure {
    match error.is_permanent() {
        true => Failure::permanent(error),
        false => error.into(),
    }
}

fn picture(name: &Arc<str>, lag: Lag, is_failing: bool) -> ProtectionSnapshot {
    let (state, passage) = match lag {
        _ if is_failing => ("failing", Passage::Blocked),
        Lag { existing: 1.., .. } => ("building", Passage::Limited),
        Lag { appends: 0, .. } if lag.age.is_zero() => ("up to date", Passage::Free),
        _ => ("reading", Passage::Free),
    };
    ProtectionSnapshot::new(name.clone(), "projection", state, passage)
        .figure("existing", Figure::Gauge(lag.existing as f64))
        .figure("appends", Figure::Gauge(lag.appends as f64))
        .figure("age_s", Figure::Gauge(lag.age.as_secs() as f64))
}
