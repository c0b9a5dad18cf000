//! [`Parts`]: the projections of one read model that run in this process.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::watch;
use tokio::time::timeout;
use treewarden_persistence::follow::{Projection, ProjectionHandle};
use treewarden_runtime::{Failure, HealthProblem, System};

use super::guard::Steps;
use super::options::ReadModelOptions;
use crate::base::{Layout, Range, Ranges, add_check};

/// How long a request waits for a projection to start on a range that has just arrived.
const START_TIMEOUT: Duration = Duration::from_secs(5);

/// Keeps the data and the cursor that a read model derives from one store.
pub(super) trait Target: Send + Sync + 'static {
    type Projection: Projection + Steps;

    fn projection(self: Arc<Self>) -> Self::Projection;

    /// Returns the work that runs once beside the projection.
    fn upkeep(&self) -> BoxFuture<'_, ()> {
        Box::pin(std::future::ready(()))
    }

    /// Announces the rebuild that the next reset belongs to. All stores get the same ID.
    fn expect_rebuild(&self, _id: i64) {}

    /// Returns whether another process has changed the cursor since the projection saved it.
    fn has_changed(&self) -> impl Future<Output = Result<bool, Failure>> + Send {
        async { Ok(false) }
    }
}

/// The read model of one store.
pub(super) struct Part<T> {
    pub(super) target: Arc<T>,
    pub(super) projection: ProjectionHandle,
}

pub(super) struct Parts<T> {
    pub(super) layout: Layout,
    by_home: watch::Sender<BTreeMap<Range, Arc<Part<T>>>>,
}

/// Removes a part when its projection stops.
pub(super) struct Listed<T> {
    parts: Arc<Parts<T>>,
    home: Range,
    part: Arc<Part<T>>,
}

impl<T> Parts<T> {
    pub(super) fn new(layout: Layout) -> Self {
        Self {
            layout,
            by_home: watch::Sender::default(),
        }
    }

    /// Returns a receiver that is notified when a part starts or stops.
    pub(super) fn changes(&self) -> watch::Receiver<BTreeMap<Range, Arc<Part<T>>>> {
        self.by_home.subscribe()
    }

    pub(super) fn insert(
        self: &Arc<Self>,
        ranges: Ranges,
        target: Arc<T>,
        projection: ProjectionHandle,
    ) -> Listed<T> {
        let home = ranges.home();
        let part = Arc::new(Part { target, projection });
        self.by_home.send_modify(|parts| {
            parts.insert(home, part.clone());
        });
        let parts = self.clone();
        Listed { parts, home, part }
    }

    /// Returns the part that covers a range of this process.
    pub(super) async fn get(&self, range: Range) -> Result<Arc<Part<T>>, Failure> {
        let home = self.layout.home(range);
        let mut by_home = self.by_home.subscribe();
        let started = by_home.wait_for(|parts| parts.contains_key(&home));
        match timeout(START_TIMEOUT, started).await {
            Ok(Ok(parts)) => Ok(parts[&home].clone()),
            _ => Err(Failure::msg("the read model is not running on its owner")),
        }
    }

    pub(super) fn all(&self) -> Vec<Arc<Part<T>>> {
        self.by_home.borrow().values().cloned().collect()
    }
}

impl<T: Target> Parts<T> {
    /// Degrades the health while the read model makes progress, but is far behind.
    pub(super) fn report_lag(self: &Arc<Self>, system: &System, options: &ReadModelOptions) {
        let name = format!("read-model/{}", options.name);
        let limit = options.stall_timeout.saturating_add(options.interval);
        add_check(system, self, move |parts| {
            let parts = parts.all();
            let projections = parts.iter().map(|part| &part.projection);
            let working = projections.filter(|projection| projection.failure().is_none());
            let ages = working.filter_map(|projection| Some(projection.lag()?.age));
            let Some(age) = ages.max().filter(|age| *age > limit) else {
                return Vec::new();
            };
            let problem = HealthProblem::degraded(name.clone(), "the read model is behind");
            vec![problem.with_detail(format_args!(
                "it is applying changes from {} s ago; check the speed of its target",
                age.as_secs()
            ))]
        });
    }
}

impl<T> Drop for Listed<T> {
    fn drop(&mut self) {
        self.parts.by_home.send_modify(|parts| {
            // The range may have returned before the old projection was dropped.
            let listed = parts.get(&self.home);
            if listed.is_some_and(|part| Arc::ptr_eq(part, &self.part)) {
                parts.remove(&self.home);
            }
        });
    }
}
