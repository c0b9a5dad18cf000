//! Reports whether this node can serve its keys, and what holds the cluster up.
//!
//! The health check reads the current state. Problems that take time to show are found by
//! [`monitor`], which also logs each problem when it starts and when it ends.

mod monitor;
mod refusals;

use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_runtime::{HealthProblem, System};

pub(crate) use self::monitor::{Findings, monitor};
pub(crate) use self::refusals::accept_store_loss;
use crate::kind::{AnyKind, Obstacle};
use crate::shared::Shared;
use crate::state::NodeState;
use crate::table::Range;

/// How many ranges or nodes a health problem lists.
const LISTED_MAX: usize = 16;
/// The number of failing stores from which a node can be unready. Stores open on demand, so a
/// single damaged store can be the only one that a node has tried.
const FAILING_STORES_MIN: usize = 3;

/// Identifies a problem of a component while its numbers and details change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    NoSession,
    Unreachable,
    Stuck,
    Misdirected,
    Rejected,
    Shards,
    Stores,
    Fenced,
    Refusals,
    Compaction,
    Rows,
}

/// Registers the health check, which lasts as long as the sharding.
pub(crate) fn register(system: &System, shared: &Arc<Shared>) {
    let shared = Arc::downgrade(shared);
    system.health().add(move || {
        let problems = problems(&*shared.upgrade()?);
        Some(problems.into_iter().map(|(_, problem)| problem).collect())
    });
}

fn problems(shared: &Shared) -> Vec<(Cause, HealthProblem)> {
    let findings = shared.findings.locked().clone();
    let name = shared.state.control_name();
    let mut problems = vec![
        (Cause::NoSession, session(shared, &name)),
        (Cause::Unreachable, unreachable(shared, &name)),
        (Cause::Stuck, stuck(shared, &name, &findings.stuck)),
        (Cause::Misdirected, misdirected(&name, &findings)),
    ];
    for kind in shared.kinds() {
        let name = format!("{name}/{}", kind.name());
        let kind = &*kind;
        problems.extend([
            (Cause::Refusals, refusals::problem(kind, &name)),
            (Cause::Stores, stores(kind, &name)),
            (Cause::Fenced, fenced(kind, &name)),
            (Cause::Compaction, compaction(kind, &name)),
            (Cause::Rows, rows(kind, &name)),
            (Cause::Shards, shards(kind, &name)),
            (Cause::Rejected, rejected(kind, &name)),
        ]);
    }
    let present = |(cause, problem): (Cause, Option<HealthProblem>)| Some((cause, problem?));
    problems.into_iter().filter_map(present).collect()
}

/// Returns the problem of a node that has no session, the lease that it needs to own ranges.
fn session(shared: &Shared, name: &str) -> Option<HealthProblem> {
    let state = &shared.state;
    if state.session().is_some() {
        return None;
    }

    // These are the owners and previous owners in the latest assignment that this node knows.
    let owners = state.table().nodes();
    let is_running = shared.is_running.load(Ordering::Relaxed);
    let has_ranges = owners.iter().any(|node| node.name == state.name);
    let mut members = owners
        .iter()
        .map(|owner| state.node.member(owner.name.as_str()));
    let can_forward =
        members.all(|member| member.is_some_and(|member| member.state.is_reachable()));

    // While the sharding child is not running, the lack of a session is expected. It is a problem
    // only if the assignment still names this node.
    if !is_running {
        let reason = "the sharding child is not running, but this node is assigned ranges";
        return has_ranges.then(|| HealthProblem::not_ready(name, reason));
    }

    let reason = "this node has no session and cannot serve its keys";
    let problem = if owners.is_empty() {
        // No owner is known, so this node cannot forward messages either.
        HealthProblem::not_ready(name, reason)
    } else if !has_ranges && can_forward {
        HealthProblem::degraded(name, "this node has no session and only forwards messages")
    } else if state.config.is_on_database() && reaches_most_owners(state) {
        // Either the others take its ranges over, or they have lost the database too. An outage of
        // the database ends all sessions, and must not make all nodes unready.
        HealthProblem::degraded(name, reason)
    } else {
        HealthProblem::not_ready(name, reason)
    };

    Some(problem.with_detail(if state.config.is_on_database() {
        "check the database, and the way to it"
    } else {
        "check the Raft store or the lease provider, and the way to it"
    }))
}

/// Returns whether this node and the owners that it reaches outnumber those that it does not reach.
fn reaches_most_owners(state: &NodeState) -> bool {
    let mut reached = 1;
    let mut unreached = 0;
    let owners = state.table().nodes();
    for owner in owners.iter().filter(|owner| owner.name != state.name) {
        match state.node.member(owner.name.as_str()) {
            Some(member) if member.state.is_reachable() => reached += 1,
            Some(member) if member.state.is_down() => {}
            _ => unreached += 1,
        }
    }
    reached > unreached
}

fn unreachable(shared: &Shared, name: &str) -> Option<HealthProblem> {
    let nodes = shared.state.peers.unreachable(&shared.state.node);
    nodes.first()?;
    let reason = format!("members that this node cannot reach: {}", nodes.len());
    let detail = format!("{}; check the network between the nodes", list(&nodes));
    Some(HealthProblem::degraded(name, reason).with_detail(detail))
}

fn stuck(shared: &Shared, name: &str, ranges: &[Range]) -> Option<HealthProblem> {
    let first = ranges.first()?;
    let failed = shared.kinds().into_iter().find_map(|kind| {
        let obstacles = kind.obstacles();
        ranges.iter().find_map(|range| match obstacles.get(range)? {
            Obstacle::Failed(error) => Some(format!("range {range} of {}: {error}", kind.name())),
            Obstacle::Handoff => None,
        })
    });
    let cause = failed.unwrap_or_else(|| {
        let table = shared.state.table();
        let place = table.place(*first);
        match &place.owner {
            None => format!(
                "range {first} has no owner; check that a node has a session and is not cordoned"
            ),
            Some(owner) if place.from.is_empty() => {
                format!("range {first} is assigned to {owner}, and does not open or close here")
            }
            Some(owner) => format!(
                "range {first} is moving from {} to {owner}; see the health of these nodes",
                list(&place.from)
            ),
        }
    });
    let reason = format!("ranges that are stuck: {}", ranges.len());
    let detail = format!("ranges {}; {cause}", list(ranges));
    Some(HealthProblem::degraded(name, reason).with_detail(detail))
}

fn misdirected(name: &str, findings: &Findings) -> Option<HealthProblem> {
    let reason = "this node keeps receiving misdirected or undecodable messages";
    let detail = "other nodes use an entity type, an actor name or a message version that this \
                  node does not have; finish or roll back the update";
    let problem = || HealthProblem::degraded(name, reason).with_detail(detail);
    findings.is_misdirected.then(problem)
}

fn rejected(kind: &dyn AnyKind, name: &str) -> Option<HealthProblem> {
    let detail = kind.rejection()?;
    let reason = "an owner of ranges rejects the messages of this entity type";
    Some(HealthProblem::degraded(name, reason).with_detail(detail))
}

fn shards(kind: &dyn AnyKind, name: &str) -> Option<HealthProblem> {
    let error = kind.open_error()?;
    let reason = "this node cannot open the shards of its ranges";
    Some(HealthProblem::not_ready(name, reason).with_detail(error))
}

fn fenced(kind: &dyn AnyKind, name: &str) -> Option<HealthProblem> {
    let stores = kind.reported_stores()?;
    let owned = kind.open().into_iter().map(|(range, _)| range);
    let fenced: Vec<Range> = owned.filter(|range| stores.is_fenced(*range)).collect();
    fenced.first()?;
    let reason = format!(
        "another writer has fenced {} of this node",
        crate::report::counted_ranges(fenced.len())
    );
    let detail = format!(
        "ranges {}; check whether another cluster uses the same storage, and see the runbook \
         on how to take it back",
        list(&fenced)
    );
    Some(HealthProblem::not_ready(name, reason).with_detail(detail))
}

fn compaction(kind: &dyn AnyKind, name: &str) -> Option<HealthProblem> {
    let error = kind.reported_stores()?.health().compaction_error?;
    Some(Store::compaction_problem(name, &error))
}

fn rows(kind: &dyn AnyKind, name: &str) -> Option<HealthProblem> {
    Store::row_problem(name, &kind.reported_stores()?.with_damaged_rows())
}

fn stores(kind: &dyn AnyKind, name: &str) -> Option<HealthProblem> {
    let stores = kind.reported_stores()?;
    let owned = kind.open();
    let mut failing = Vec::new();
    let mut working = 0;
    for (range, _) in &owned {
        match stores.open_error(*range) {
            Some(error) => failing.push((*range, error)),
            None => working += usize::from(stores.was_opened(*range)),
        }
    }
    let (first, error) = failing.first()?;
    let count = failing.len();
    let reason = format!("{count} of {} stores in use fail to open", count + working);
    // An unavailable database fails the stores of all nodes.
    let is_own = |(range, _): &&(Range, String)| !stores.awaits_server(*range);
    let own = failing.iter().filter(is_own).count();
    let problem = if own > working && own >= FAILING_STORES_MIN.min(owned.len()) {
        HealthProblem::not_ready(name, reason)
    } else {
        HealthProblem::degraded(name, reason)
    };
    let ranges = list(failing.iter().map(|(range, _)| range));
    Some(problem.with_detail(format!("ranges {ranges}; range {first}: {error}")))
}

/// Joins the first [`LISTED_MAX`] items with commas.
fn list(items: impl IntoIterator<Item: Display>) -> String {
    let mut items = items.into_iter().map(|item| item.to_string());
    let mut listed: Vec<_> = items.by_ref().take(LISTED_MAX).collect();
    listed.extend(items.next().map(|_| "...".to_owned()));
    listed.join(", ")
}
