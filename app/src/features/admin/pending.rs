//! Counts the stored work for `treewarden pending`, and reports what this release cannot run.
//!
//! A release can run whatever it stores itself, so a node checks each store when it becomes the owner.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_runtime::{Action, Failure, HealthProblem};

use super::{Admin, deliveries, unavailable};
use crate::base::{Range, Ranges, add_check};
use crate::delivery::census;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::PENDING_WORK;
use crate::protocol::inspection::{Census, WorkGroup};
use crate::tables::{Messaging, serve_range};

/// The first pass waits for this long, so that it does not compete with a start or a failover.
const DELAY: Duration = Duration::from_secs(30);
/// The pause of a pass for each record.
const PACE: Duration = Duration::from_micros(100);
/// The pause before a range is checked again is this multiple of the duration of the pass.
const REST_FACTOR: u32 = 20;
/// The number of ranges that count for an operator at a time, and the timeout of each.
const CONCURRENT_RANGES: usize = 8;
const RANGE_TIMEOUT: Duration = Duration::from_secs(120);

const REMEDY: &str = "it is kept; roll back, deploy a release that can run it, or discard it";

pub(super) fn install(wiring: &mut Wiring) {
    serve_range(wiring, PENDING_WORK, |shared, state, (): ()| async move {
        census::take(&shared, &state, Duration::ZERO).await
    });

    let shared = wiring.shared.clone();
    add_check(&shared.system, &shared, problems);
    let logged = Arc::<Mutex<_>>::default();
    let work = move |ranges, store| check(shared.clone(), logged.clone(), ranges, store);
    wiring.deployment.for_each_store("stored work", work);
}

/// Checks the ranges of a store, and repeats that for each until it has no unsupported work.
///
/// `logged` has the groups of work that this node has already warned about, in any of its stores.
async fn check(
    shared: Arc<Shared>,
    logged: Arc<Mutex<BTreeSet<WorkGroup>>>,
    ranges: Ranges,
    store: Store,
) -> Result<(), Failure> {
    let mut remaining: Vec<Range> = ranges.iter().collect();
    let mut took = Duration::ZERO;
    while !remaining.is_empty() {
        // The pause grows with the duration of the previous pass, which limits the load that a
        // large store causes.
        sleep(DELAY + REST_FACTOR * took).await;

        // The lock also makes the stores of a node take turns.
        let started = Instant::now();
        let mut logged = logged.lock().await;
        for range in std::mem::take(&mut remaining) {
            let state = shared.get::<Messaging>().range(range, &store);
            // The store reports its own outages and damage.
            let counted = Box::pin(census::take(&shared, &state, PACE)).await;

            // The census stores its findings in the range, where the health check also reads them.
            // After an error, these are the findings of the previous pass.
            let unsupported = state.unsupported.locked().clone();
            if counted.is_err() || !unsupported.0.is_empty() {
                remaining.push(range);
            }

            for (group, count) in unsupported.0 {
                if logged.insert(group.clone()) {
                    tracing::warn!(
                        target: "treewarden::app",
                        kind = group.kind, name = group.name, example = count.example,
                        "found stored work that this release cannot run; {REMEDY}"
                    );
                }
            }
        }
        took = started.elapsed();
    }
    Ok(())
}

fn problems(shared: &Shared) -> Vec<HealthProblem> {
    let mut all = Census::default();
    for state in shared.try_get().into_iter().flat_map(Messaging::served) {
        all.merge(state.unsupported.locked().clone());
    }
    let Some((WorkGroup { kind, name, .. }, first)) = all.0.first_key_value() else {
        return Vec::new();
    };

    let total: u64 = all.0.values().map(|count| count.unsupported).sum();
    let example = first.example.as_deref().unwrap_or_default();
    let path = format!("app/{}/pending", shared.name);
    let reason = format!("stored work that this release cannot run: {total}");
    let detail = format!("{kind} {name} of {example}; {REMEDY}");
    vec![
        HealthProblem::degraded(path.clone(), reason)
            .with_detail(&detail)
            .with_action(path, "list"),
    ]
}

pub(super) fn action(admin: &Arc<Admin>) -> Action {
    let effect = "Counts the stored work of all nodes by entity type and command. Changes nothing.";
    deliveries::action(admin, "pending", "list", effect, list).read_only()
}

async fn list(admin: Arc<Admin>, _: String) -> Result<String, Failure> {
    // A partial count could suggest that a command is no longer needed, so any error ends this.
    let mut all = Census::default();
    let ask = |&range: &Range| {
        admin
            .shared
            .query_range_within(range, PENDING_WORK, &(), RANGE_TIMEOUT)
    };
    for ranges in Range::all().collect::<Vec<_>>().chunks(CONCURRENT_RANGES) {
        for counted in join_all(ranges.iter().map(ask)).await {
            all.merge(counted.map_err(|cause| unavailable("count the stored work", &cause))?);
        }
    }

    if all.0.is_empty() {
        return Ok("no work is pending".into());
    }

    let mut lines = vec![line(["TYPE", "KIND", "NAME"], "PENDING", "CANNOT RUN")];
    for (group, count) in all.0 {
        let names = [&*group.entity_type, &group.kind, &group.name];
        lines.push(line(names, count.pending, count.unsupported));
        lines.extend(count.example.map(|text| format!("  for example {text}")));
    }
    Ok(lines.join("\n"))
}

fn line<T: Display>([entity_type, kind, name]: [&str; 3], pending: T, unsupported: T) -> String {
    format!("{entity_type:<16} {kind:<8} {name:<24} {pending:>9} {unsupported:>11}")
}
