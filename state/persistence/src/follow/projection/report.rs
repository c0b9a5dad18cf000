//! Reports projections to operators: metrics, health problems and actions.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use treewarden_runtime::protection::{MetricValue, Passage, ProtectionSnapshot};
use treewarden_runtime::{Action, ActionOrder, Failure, HealthProblem, System};
use treewarden_supervisor::keys;

use super::handle::Request;
use super::status::Status;
use crate::follow::Lag;
use crate::group::{Group, Member, Membership};

/// Health lists at most this many failing projections of one name separately.
const PROBLEMS_SHOWN: usize = 3;

impl Member for Status {
    type Totals = u64;

    fn add_to(&self, skipped: &mut u64) {
        *skipped += self.skipped.load(Ordering::Relaxed);
    }
}

/// Reports a projection until the result is dropped. Its metrics are summed with those of other
/// projections of the same name.
pub(super) fn register(system: &System, name: Arc<str>, status: Arc<Status>) -> Membership<Status> {
    Group::join(system, name, status, |system, group| {
        let health = group.clone();
        let actions = group.clone();
        system.protections().add(move || snapshot(&group));
        system.health().add(move || {
            let (members, _) = health.read()?;
            let problem = |status: &Arc<Status>| problem(&health.name, status);
            let mut problems = members.iter().filter_map(problem);
            let mut shown: Vec<_> = problems.by_ref().take(PROBLEMS_SHOWN).collect();
            if let others @ 1.. = problems.count() {
                let component = format!("projection/{}", health.name);
                let problem = HealthProblem::degraded(component, "the read model is failing");
                shown.push(problem.with_detail(format_args!("in {others} more of its stores")));
            }
            Some(shown)
        });
        system.actions().add(move || {
            let (members, _) = actions.read()?;
            let offered = members
                .iter()
                .filter(|one| one.is_child || one.failure().is_some())
                .flat_map(|one| [skip(one), Some(rebuild(one))]);
            Some(offered.flatten().collect())
        });
    })
}

/// Returns the combined state and metrics of the projections of one name, or `None` once none of
/// them is running, which unregisters the group.
fn snapshot(group: &Group<Status>) -> Option<ProtectionSnapshot> {
    let (members, skipped) = group.read()?;
    let mut lag = Lag::default();
    let mut failing = 0;
    let mut stalled = 0;
    for status in members {
        if let Some(store) = status.store.upgrade() {
            let own = status.progress.lag(&store);
            lag.existing += own.existing;
            lag.appends += own.appends;
            lag.age = lag.age.max(own.age);
        }
        if let Some(failure) = status.failure() {
            failing += 1;
            stalled += u32::from(failure.is_stalled);
        }
    }
    // The worst state wins. `failing` includes the stalled projections, so it exceeds `stalled`
    // only if one has failed with an error or a panic.
    let (state, passage) = match lag {
        _ if failing > stalled => ("failing", Passage::Blocked),
        _ if stalled > 0 => ("stalled", Passage::Blocked),
        Lag { existing: 1.., .. } => ("building", Passage::Limited),
        Lag { appends: 0, .. } if lag.age.is_zero() => ("up to date", Passage::Free),
        _ => ("reading", Passage::Free),
    };
    let snapshot =
        ProtectionSnapshot::new(group.name.clone(), keys::projection::KIND, state, passage)
            .metric(
                keys::projection::EXISTING,
                MetricValue::Gauge(lag.existing as f64),
            )
            .metric(
                keys::projection::APPENDS,
                MetricValue::Gauge(lag.appends as f64),
            )
            .metric(
                keys::projection::AGE_SECONDS,
                MetricValue::Gauge(lag.age.as_secs() as f64),
            )
            .metric("failing", MetricValue::Gauge(failing.into()))
            .metric("skipped", MetricValue::Count(skipped));
    Some(snapshot)
}

fn problem(name: &str, status: &Status) -> Option<HealthProblem> {
    let failure = status.failure()?;
    let reason = if failure.is_stalled {
        "the read model is stalled"
    } else {
        "the read model is failing"
    };
    let (first, actions) = if failure.events.is_empty() {
        ("rebuild", "rebuild")
    } else {
        ("skip-event", "skip-event or rebuild")
    };
    let path = &status.path;
    let problem = HealthProblem::degraded(format!("projection/{name}"), reason);
    let problem = problem.with_action(path.to_string(), first);
    Some(problem.with_detail(format_args!(
        "{failure}; fix the cause, or use the action {actions} on {path}"
    )))
}

fn skip(status: &Arc<Status>) -> Option<Action> {
    let failure = status.failure()?;
    let first = failure.events.first()?.clone();
    let effect = format!(
        "Skips one event. It stays in its journal, but this read model lacks its effect until it is \
         rebuilt. The read model has stopped {failure}"
    );
    let shared = status.clone();
    let act = move |order: ActionOrder| {
        let status = shared.clone();
        async move {
            let events = status.failure().into_iter().flat_map(|now| now.events);
            let named: Vec<_> = events
                .filter(|event| event.to_string().trim() == order.value.trim())
                .collect();
            let [event] = &named[..] else {
                return Err(Failure::msg(
                    "no event was skipped: the value must name one of the events at which the read \
                     model is failing, as JOURNAL#SEQUENCE",
                ));
            };
            status.request(Request::Skip(event.clone())).await?;
            Ok(format!("the read model skips event {event}"))
        }
    };
    let action = Action::new(status.path.clone(), "skip-event", effect, act);
    Some(
        action
            .input("the event, as JOURNAL#SEQUENCE", first)
            .destructive(),
    )
}

fn rebuild(status: &Arc<Status>) -> Action {
    let effect = "Empties the read model and delivers all events to it again, including skipped \
                  ones. Queries see incomplete data until it has caught up. No event is changed.";
    let shared = status.clone();
    Action::new(status.path.clone(), "rebuild", effect, move |_| {
        let status = shared.clone();
        async move {
            status.request(Request::Rebuild).await?;
            Ok("the read model was emptied and is being rebuilt".to_owned())
        }
    })
    .destructive()
}
