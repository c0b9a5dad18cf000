//! Adds health checks and metrics that last as long as their state.

use std::sync::Arc;

use treewarden_runtime::{HealthProblem, MetricFamily, System};

#[track_caller]
pub(crate) fn add_check<T: Send + Sync + 'static>(
    system: &System,
    state: &Arc<T>,
    check: impl Fn(&T) -> Vec<HealthProblem> + Send + Sync + 'static,
) {
    let state = Arc::downgrade(state);
    let health = system.health();
    health.add(move || Some(check(&*state.upgrade()?)));
}

#[track_caller]
pub(crate) fn add_metrics<T: Send + Sync + 'static>(
    system: &System,
    state: &Arc<T>,
    read: impl Fn(&T) -> Vec<MetricFamily> + Send + Sync + 'static,
) {
    let state = Arc::downgrade(state);
    let metrics = system.metrics();
    metrics.add(move || Some(read(&*state.upgrade()?)));
}
