//! [`ReadModel`]: inspects and rebuilds a read model on all nodes.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::join::{join_all, try_join_all};
use treewarden_base::random::fresh_seed;
use treewarden_base::task;
use treewarden_runtime::{Action, Failure};

use super::parts::{Part, Parts, Target};
use super::status::{ReadModelStatus, why_behind};
use crate::base::{Layout, Range, ReadModelError};
use crate::node::{RangeServices, Shared};
use crate::protocol::{PartStatus, WriteToken};

/// How long an owner waits for its projection to catch up before it responds with the reason.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// A read model of an app, on all nodes. Clones are cheap.
///
#[doc = include_str!("../../../docs/read-models.md")]
#[derive(Clone)]
pub struct ReadModel {
    pub(super) shared: Arc<Shared>,
    name: Arc<str>,
    pub(super) layout: Layout,
}

impl ReadModel {
    pub(super) fn new(shared: Arc<Shared>, name: Arc<str>, layout: Layout) -> Self {
        Self {
            shared,
            name,
            layout,
        }
    }

    /// Returns the read model's name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Asks the owners of all ranges for their lag and failures. It waits for an unreachable range
    /// until the app's `call_timeout`.
    pub async fn status(&self) -> ReadModelStatus {
        let ask = |home| async move { (home, self.call(home, "status", &()).await) };
        let mut status = ReadModelStatus::default();
        for (home, part) in join_all(self.layout.homes().map(ask)).await {
            status.add(home, part);
        }
        status
    }

    /// Waits until the read model has all events that were durable when this was called.
    ///
    /// It sends a request to each range and forces an update there. Use it in tests and after a
    /// rebuild. Before a query, use [`wait_for`](Self::wait_for) instead.
    ///
    /// # Errors
    ///
    /// Fails if a range has not caught up after the app's `call_timeout`. The error has the reason.
    pub async fn caught_up(&self) -> Result<(), ReadModelError> {
        self.catch_up(self.layout.homes().collect()).await
    }

    /// Waits until the read model has the writes of a token, so that a later query sees them.
    ///
    /// It asks only the ranges that were written. They update at once, up to their latest events. An
    /// empty token costs nothing.
    ///
    /// # Errors
    ///
    /// See [`caught_up`](Self::caught_up).
    pub async fn wait_for(&self, token: &WriteToken) -> Result<(), ReadModelError> {
        let written = Range::all().filter(|range| token.0.contains(range));
        let homes = written.map(|range| self.layout.home(range)).collect();
        self.catch_up(homes).await
    }

    /// Returns the [version](super::EntityChange::version) below which the documents of a feed's
    /// target belong to no existing entity. It waits until the feed has caught up.
    ///
    /// The result rises with each rebuild and restore. Delete those documents whenever it has.
    ///
    /// # Errors
    ///
    /// Fails if this is not a feed, and like [`caught_up`](Self::caught_up).
    pub async fn stale_below(&self) -> Result<u64, ReadModelError> {
        self.caught_up().await?;
        let ask = |home| self.call::<u64>(home, "first-version", &());
        let firsts = try_join_all(self.layout.homes().map(ask)).await;
        let firsts = firsts.map_err(|error| self.unavailable("read the versions of", &error))?;

        // A build may have started in the meantime.
        self.caught_up().await?;
        Ok(firsts.into_iter().min().unwrap_or_default())
    }

    async fn catch_up(&self, homes: BTreeSet<Range>) -> Result<(), ReadModelError> {
        let started = Instant::now();
        let wait = |home| async move {
            loop {
                match self.call::<()>(home, "catch-up", &()).await {
                    Err(_) if started.elapsed() < self.shared.call_timeout => {
                        sleep(RETRY_PAUSE).await;
                    }
                    result => return result,
                }
            }
        };
        let waited = try_join_all(homes.into_iter().map(wait)).await;
        waited.map_err(|error| self.unavailable("wait for", &error))?;
        Ok(())
    }

    /// Empties the read model, and delivers all events to it again, including skipped ones. It
    /// returns once each range has started to rebuild; see [`caught_up`](Self::caught_up).
    ///
    /// The table of an export and the target of a feed are not emptied.
    ///
    /// # Errors
    ///
    /// Fails if a range cannot be reached or reset. The other ranges are rebuilt, so repeat the
    /// request.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, only some of the ranges may be rebuilt.
    pub async fn rebuild(&self) -> Result<(), ReadModelError> {
        let id = fresh_seed().cast_signed();
        let service = self.service("rebuild");
        let ask = |home| self.shared.call_range::<()>(home, &service, &id);
        let results = join_all(self.layout.homes().map(ask)).await;
        let stores = results.len();
        let mut errors = results.into_iter().filter_map(Result::err);
        let Some(first) = errors.next() else {
            return Ok(());
        };
        let operation = format!("rebuild {} of {stores} stores of", errors.count() + 1);
        Err(self.unavailable(&operation, &first))
    }

    pub(super) async fn call<R: DeserializeOwned>(
        &self,
        range: Range,
        operation: &str,
        request: &impl Serialize,
    ) -> Result<R, Failure> {
        let service = self.service(operation);
        self.shared.query_range(range, &service, request).await
    }

    pub(super) fn unavailable(&self, operation: &str, cause: &Failure) -> ReadModelError {
        let name = &self.name;
        let text = format!("failed to {operation} the read model {name}: {cause:#}");
        ReadModelError::Unavailable(text)
    }

    fn service(&self, operation: &str) -> String {
        format!("read-model/{}/{operation}", self.name)
    }

    /// Adds the function that the owner of a range runs for a [`call`](Self::call).
    pub(super) fn add_service<T, Q, R, F>(
        &self,
        services: &mut RangeServices,
        parts: &Arc<Parts<T>>,
        operation: &str,
        serve: impl Fn(Arc<Part<T>>, Q) -> F + Copy + Send + Sync + 'static,
    ) where
        T: Target,
        Q: DeserializeOwned + Send + 'static,
        R: Serialize,
        F: Future<Output = Result<R, Failure>> + Send + 'static,
    {
        let parts = parts.clone();
        services.add(self.service(operation), move |range, _, request| {
            let parts = parts.clone();
            async move {
                let part = parts.get(range).await?;
                serve(part, request).await
            }
        });
    }

    /// Serves the requests of this handle on all nodes, and offers the action `rebuild`.
    pub(super) fn serve<T: Target>(&self, services: &mut RangeServices, parts: &Arc<Parts<T>>) {
        self.add_service(services, parts, "status", |part, ()| async move {
            PartStatus::of(&part.projection)
        });
        self.add_service(services, parts, "catch-up", |part, ()| catch_up(part));
        self.add_service(services, parts, "rebuild", |part, id| async move {
            part.target.expect_rebuild(id);
            Ok(part.projection.rebuild().await?)
        });
        let shared = Arc::downgrade(&self.shared);
        let name = self.name.clone();
        let layout = self.layout;
        self.shared.system.actions().add(move || {
            let read_model = Self::new(shared.upgrade()?, name.clone(), layout);
            Some(vec![read_model.rebuild_action()])
        });
    }

    fn rebuild_action(self) -> Action {
        let effect = "Empties the read model on all nodes, and delivers all events to it again, \
                      including skipped ones. Queries fail or see incomplete data until it has \
                      caught up. An export or a feed is not emptied. No event is changed.";
        let path = format!("read-model/{}", self.name);
        Action::new(path, "rebuild", effect, move |_| {
            let read_model = self.clone();
            async move {
                // The task reaches all ranges even if the operator disconnects.
                task::spawn(async move { read_model.rebuild().await }).await??;
                Ok("the read model was emptied and is being rebuilt".to_owned())
            }
        })
        .destructive()
    }
}

async fn catch_up<T: Target>(part: Arc<Part<T>>) -> Result<(), Failure> {
    let catching_up = async {
        if part.target.has_changed().await? {
            part.projection.resume().await?;
        }
        Ok(part.projection.caught_up().await?)
    };
    let caught_up = timeout(CATCH_UP_TIMEOUT, catching_up).await;
    caught_up.unwrap_or_else(|_| Err(Failure::msg(why_behind(&part.projection))))
}

impl fmt::Debug for ReadModel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ReadModel({})", self.name)
    }
}
