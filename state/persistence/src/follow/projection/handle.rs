//! Lets a program or an operator repair a projection.

use std::fmt;
use std::sync::{Arc, Mutex, Weak};

use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_runtime::Failure;

use super::status::{EventId, ProjectionFailure, Status};
use crate::follow::Lag;

/// Inspects and repairs a running projection. Clones refer to the same child.
///
/// [`ProjectionOptions::child`](super::ProjectionOptions::child) returns the handle. It stays valid
/// when the child restarts. Operators have the same functions as the actions `skip-event` and
/// `rebuild`, on the dashboard and in `treewarden act`.
#[derive(Clone)]
pub struct ProjectionHandle(Arc<Mutex<Weak<Status>>>);

/// An error from a [`ProjectionHandle`].
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ProjectionError {
    /// The child has not started, or it stopped before it completed the request.
    #[error("the projection is not running")]
    NotRunning,
    /// The event is not among the [events of the current failure](ProjectionFailure::events).
    #[error("event {0} was not skipped, because the projection is not failing at that event")]
    NotFailingAt(EventId),
    /// The projection has a saved cursor, but does not implement
    /// [`reset`](super::Projection::reset). Nothing was changed.
    #[error(
        "the read model was not rebuilt, because it does not implement Projection::reset; stop \
         the child, clear the read model and its cursor, and start the child again"
    )]
    NoReset,
    /// Some of the followed events were deleted, so a rebuild could not restore the read model.
    /// Nothing was changed.
    #[error("the read model was not cleared, because it could not be rebuilt: {0}")]
    Incomplete(crate::follow::FollowError),
    /// The projection or the store returned an error. The request can be repeated.
    #[error("the request failed, and can be repeated: {0:#}")]
    Failed(Failure),
}

/// A request to the task of a projection.
pub(super) struct Command {
    pub(super) request: Request,
    pub(super) reply: oneshot::Sender<Result<(), ProjectionError>>,
}

pub(super) enum Request {
    Skip(EventId),
    Rebuild,
    Resume,
}

impl ProjectionHandle {
    pub(super) fn new() -> Self {
        Self(Arc::default())
    }

    pub(super) fn attach(&self, status: &Arc<Status>) {
        *self.0.locked() = Arc::downgrade(status);
    }

    fn status(&self) -> Result<Arc<Status>, ProjectionError> {
        self.0.locked().upgrade().ok_or(ProjectionError::NotRunning)
    }

    /// Returns why the projection is failing or stalled. Returns `None` if it is healthy, or if the
    /// child is not running.
    #[must_use]
    pub fn failure(&self) -> Option<ProjectionFailure> {
        self.status().ok()?.failure()
    }

    /// Returns how far the projection is behind the writers, or `None` if it is not running.
    #[must_use]
    pub fn lag(&self) -> Option<Lag> {
        let status = self.status().ok()?;
        let store = status.store.upgrade()?;
        Some(status.progress.lag(&store))
    }

    /// Waits until the projection has processed all events that were durable when this was called.
    /// It keeps waiting while the projection is failing, so apply a timeout.
    ///
    /// # Errors
    ///
    /// Fails if the projection is not running, or stops.
    pub async fn caught_up(&self) -> Result<(), ProjectionError> {
        let (mut reached, end) = {
            let status = self.status()?;
            let store = status.store.upgrade().ok_or(ProjectionError::NotRunning)?;
            let end = Some(store.index().position);
            if *status.reached.borrow() < end {
                status.hurry.notify_one();
            }
            (status.reached.subscribe(), end)
        };
        let waited = reached.wait_for(|reached| *reached >= end).await;
        waited.map(drop).map_err(|_| ProjectionError::NotRunning)
    }

    /// Replaces the instance with a new one, which [resumes](super::Projection::resume) at once.
    /// Use it after another process has changed the saved cursor.
    ///
    /// # Errors
    ///
    /// Fails if the projection is not running.
    pub async fn resume(&self) -> Result<(), ProjectionError> {
        self.status()?.request(Request::Resume).await
    }

    /// Skips one of the [events of the current failure](ProjectionFailure::events), and retries at
    /// once. The event stays in its journal, but the read model will lack its effect.
    ///
    /// The decision is recorded in the store under the projection's name. It applies after restarts
    /// too, until the next [`rebuild`](Self::rebuild). A skipped event is logged, and counted in
    /// `treewarden_projection_skipped_total`. A stalled call of the projection is cancelled.
    ///
    /// # Errors
    ///
    /// Fails if the projection is not failing at `event`, or if the decision cannot be stored.
    pub async fn skip(&self, event: &EventId) -> Result<(), ProjectionError> {
        self.status()?.request(Request::Skip(event.clone())).await
    }

    /// Empties the read model with [`reset`](super::Projection::reset), and delivers all events
    /// again, including those that were skipped. It returns once the read model is empty.
    ///
    /// A call of the projection that is in progress completes first, unless it has stalled. A read
    /// model without a saved cursor needs no `reset`: it is replaced by a new instance.
    ///
    /// # Errors
    ///
    /// Fails if `reset` fails, or is needed and not implemented. The projection then resumes from
    /// its saved cursor.
    pub async fn rebuild(&self) -> Result<(), ProjectionError> {
        self.status()?.request(Request::Rebuild).await
    }
}

impl Status {
    pub(super) async fn request(&self, request: Request) -> Result<(), ProjectionError> {
        // The task checks again. This check avoids interrupting a healthy projection.
        if let Request::Skip(event) = &request {
            self.check_failing_at(event)?;
        }
        let (reply, outcome) = oneshot::channel();
        let sent = self.commands.send(Command { request, reply }).await;
        sent.map_err(|_| ProjectionError::NotRunning)?;
        let outcome = task::reply_unless_closed(outcome, self.commands.closed()).await;
        outcome.ok_or(ProjectionError::NotRunning)?
    }

    pub(super) fn check_failing_at(&self, event: &EventId) -> Result<(), ProjectionError> {
        match self.failure() {
            Some(failure) if failure.events.contains(event) => Ok(()),
            _ => Err(ProjectionError::NotFailingAt(event.clone())),
        }
    }
}

impl fmt::Debug for ProjectionHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = f.debug_struct("ProjectionHandle");
        debug.field("failure", &self.failure()).finish()
    }
}
