//! The periodic check, the metrics and the health problems.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_operate::keys;
use treewarden_runtime::{HealthProblem, MetricFamily};
use treewarden_supervisor::Child;

use super::calls::{ABANDONED_AFTER, OUTCOMES, Outcome};
use super::handlers::CANCELLATIONS;
use super::{Supervision, UNREADABLE_FOR, uses_real_time};
use crate::base::{add_check, add_metrics, memory};
use crate::deployment::{StartOrder, Wiring};
use crate::node::Shared;

const CHECK_EVERY: Duration = Duration::from_secs(1);
/// A handler counts as hung after the app's `call_timeout`, but not before this time.
const HUNG_AFTER_MIN: Duration = Duration::from_secs(1);
/// A handler counts as hung after this time, even if the `call_timeout` is longer.
const HUNG_AFTER_MAX: Duration = Duration::from_secs(30);
/// The most hung handlers of one type that are named in its health, or logged by one check.
const NAMED_MAX: usize = 10;

pub(super) fn install(wiring: &mut Wiring, supervision: &mut Supervision) {
    let system = &wiring.shared.system;
    let budget = match wiring.config.settings.entity_memory_mib {
        Some(mebibytes) => mebibytes.saturating_mul(1 << 20),
        None if uses_real_time(system) => memory::default_budget(),
        None => memory::FALLBACK,
    };
    supervision.memory_budget = budget;
    add_metrics(system, &wiring.shared, metrics);
    add_check(system, &wiring.shared, problems);
    let shared = wiring.shared.clone();
    let child = Child::future("$commands", move || run(shared.clone()));
    wiring.add_child(StartOrder::Monitors, child);
}

pub(crate) fn hung_after(shared: &Shared) -> Duration {
    shared.call_timeout.clamp(HUNG_AFTER_MIN, HUNG_AFTER_MAX)
}

async fn run(shared: Arc<Shared>) {
    let supervision = shared.get::<Supervision>();
    loop {
        let mut is_active = supervision.is_active.swap(false, Ordering::Relaxed);
        for (name, entity_type) in &supervision.types {
            let hung = entity_type.handlers.newly_running_for(hung_after(&shared));
            for (command, elapsed) in hung.iter().take(NAMED_MAX) {
                tracing::warn!(
                    target: "treewarden::app",
                    entity = format_args!("{name}/{}", command.key()), %command, ?elapsed,
                    "a handler has not returned and blocks its entity; use the action cancel, or \
                     lower handler_timeout"
                );
            }
            let mut unreadable = entity_type.unreadable.locked();
            unreadable.retain(|_, (at, _)| at.elapsed() < 2 * UNREADABLE_FOR);
            is_active |= entity_type.calls.check();
            is_active |= !entity_type.handlers.is_empty() || !unreadable.is_empty();
        }
        divide_memory(&shared);
        if !is_active {
            supervision.activated.notified().await;
        }
        sleep(CHECK_EVERY).await;
    }
}

fn divide_memory(shared: &Shared) {
    let supervision = shared.get::<Supervision>();
    let types = supervision
        .types
        .values()
        .map(|entity_type| &entity_type.requests);
    let used: Vec<u64> = types
        .clone()
        .map(|entity_type| entity_type.memory_bytes())
        .collect();
    let mut budget = supervision.memory_budget;
    let total = used.iter().sum::<u64>();
    // The estimate is too high for small states with long histories. The entities cannot use more
    // than their whole process does.
    if total > budget / 2
        && uses_real_time(&shared.system)
        && let Some(resident) = memory::resident()
    {
        budget = budget.saturating_add(total.saturating_sub(resident));
    }
    for (requests, bytes) in types.zip(memory::divide(budget, &used)) {
        requests.set_memory_budget(bytes);
    }
}

/// Returns the metrics of the calls and handlers of each entity type, and of the node's limits.
fn metrics(shared: &Shared) -> Vec<MetricFamily> {
    // This function is registered before the state is provided, so it can run without it.
    let Some(supervision) = shared.try_get::<Supervision>() else {
        return Vec::new();
    };

    let mut calls =
        MetricFamily::counter("app_calls_total", "Calls from this process, by outcome.");
    let mut cancelled = MetricFamily::counter(
        "app_handlers_cancelled_total",
        "Handlers that were cancelled, by reason.",
    );
    let mut retries = MetricFamily::counter("app_call_retries_total", "Further attempts of calls.");
    let mut delayed = MetricFamily::counter(
        "app_call_retries_delayed_total",
        "Attempts that were postponed because the retry budget was spent.",
    );
    let mut failed = MetricFamily::counter(
        keys::app_entities::HANDLERS_FAILED,
        "Handlers that have failed or panicked.",
    );
    let mut hung = MetricFamily::gauge(
        keys::app_entities::HANDLERS_HUNG,
        "Handlers that are running for too long.",
    );
    let mut unreadable = MetricFamily::gauge(
        keys::app_entities::UNREADABLE,
        "Entities whose stored data has recently failed to recover.",
    );
    let mut transients = MetricFamily::gauge(
        keys::app_entities::TRANSIENT_STATES,
        "Active entities that have transient state.",
    );

    let app = || ("app", shared.name.clone().into());
    let read = |count: &AtomicU64| count.load(Ordering::Relaxed) as f64;
    for (&name, entity_type) in &supervision.types {
        let kind = || (keys::entities::TYPE, name.into());
        for (outcome, count) in OUTCOMES.into_iter().zip(entity_type.calls.counts()) {
            calls.push([app(), kind(), ("outcome", outcome.into())], count as f64);
        }
        for (reason, count) in CANCELLATIONS
            .into_iter()
            .zip(&entity_type.handlers.cancelled)
        {
            cancelled.push([app(), kind(), ("reason", reason.into())], read(count));
        }

        let labels = || [app(), kind()];
        retries.push(labels(), read(&entity_type.calls.retries));
        delayed.push(labels(), read(&entity_type.calls.delayed_retries));
        failed.push(labels(), read(&entity_type.handlers.failed));
        let hung_count = entity_type.handlers.running_for(hung_after(shared)).len();
        hung.push(labels(), hung_count as f64);
        unreadable.push(labels(), entity_type.unreadable.locked().len() as f64);
        transients.push(labels(), entity_type.transients.get() as f64);
    }

    let budget = MetricFamily::gauge(
        "app_entity_memory_budget_bytes",
        "The memory that active entities may use.",
    );
    let saturated = MetricFamily::gauge(
        "app_node_saturated",
        "1 while this node limits new requests because its runtime is saturated.",
    );
    vec![
        retries,
        delayed,
        failed,
        hung,
        unreadable,
        transients,
        saturated.sample([app()], f64::from(supervision.admission.is_limited())),
        calls,
        cancelled,
        budget.sample([app()], supervision.memory_budget as f64),
    ]
}

/// Returns the health problems of each entity type.
///
/// None of the problems makes the node unready, because other nodes would have them too.
fn problems(shared: &Shared) -> Vec<HealthProblem> {
    // This function is registered before the state is provided, so it can run without it.
    let Some(supervision) = shared.try_get::<Supervision>() else {
        return Vec::new();
    };

    let mut problems = Vec::new();
    for (name, entity_type) in &supervision.types {
        let path = format!("entities/{name}");
        let problem = |reason: String, detail: String| {
            HealthProblem::degraded(&path, reason).with_detail(detail)
        };

        let hung = entity_type.handlers.running_for(hung_after(shared));
        if !hung.is_empty() {
            let named = hung.iter().take(NAMED_MAX).map(|(command, elapsed)| {
                format!(
                    "{:?} is in the {command} for {elapsed:.0?}; ",
                    command.key()
                )
            });
            let hung = problem(
                format!("hung handlers: {}", hung.len()),
                named.collect::<String>() + "use the action cancel",
            );
            problems.push(hung.with_action(&path, "cancel"));
        }

        let mut add = |reason: String, detail: String| problems.push(problem(reason, detail));
        let unreadable = entity_type.unreadable.locked();
        // The error of the first entity serves as an example for all.
        if let Some((_, (_, error))) = unreadable.first_key_value() {
            add(
                format!("unreadable entities: {}", unreadable.len()),
                format!("{error}; deploy a version that can read the entity, or delete it"),
            );
        }

        if let Some(key) = entity_type.calls.abandoned() {
            add(
                "callers give up on slow calls".into(),
                format!("a call to {key:?} had no reply for at least {ABANDONED_AFTER:?}"),
            );
        }
        for (outcome, reason) in [
            (Outcome::Failed, "many calls fail"),
            (Outcome::Shed, "many calls are refused because of overload"),
        ] {
            if let Some((percent, key, error)) = entity_type.calls.frequent(outcome) {
                add(
                    reason.into(),
                    format!("{percent}% of the recent calls, such as one to {key:?}: {error}"),
                );
            }
        }
    }
    problems
}
