//! Decides which children a quiet tree should run, and compares that with the tree.
//!
//! The operations of a round race, so their order is unknown. A child must run unless something in
//! the round may have stopped it, and must stay stopped unless something may have started it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering::SeqCst;

use treewarden_runtime::{ActorRef, AddressState, ExitReason, TreeSnapshot};
use treewarden_supervisor::machine::Strategy;
use treewarden_supervisor::{AutoShutdown, Report, Restart, TreeEvent};

use super::children::{Job, work};
use super::plan::{Kind, Node, Plan, id_of, parent_of};
use super::world::{PARTITIONS, POOL, ROOT, World};
use super::{Fault, require};

/// What has happened to one child since the tree was last quiet.
#[derive(Debug, Default)]
pub(super) struct Round {
    pub(super) may_be_started: bool,
    pub(super) may_be_terminated: bool,
    pub(super) was_terminated: bool,
    /// Whether it was told to return. A group restart then reports a spawned future as stopped.
    pub(super) may_have_returned: bool,
    /// One entry for each resize of a pool. The first has the size of a successful one.
    pub(super) resizes: Vec<Option<usize>>,
    has_started: bool,
    has_failed: bool,
    /// Whether it has exited or failed to start without a restart to follow.
    has_ended_once: bool,
    last_report: Option<Report<ExitReason>>,
    /// Whether this supervisor has yet to end because of a significant child.
    owes_shutdown: bool,
    /// Whether the supervisor, and not a call, is about to start it.
    is_restarting: bool,
}

#[derive(Debug, Default)]
pub(super) struct Facts {
    rounds: BTreeMap<String, Round>,
    /// The children that a call may have deleted, so that their references may be dead.
    pub(super) replaceable: BTreeSet<String>,
    /// The children that were running when the tree was last quiet, with their references.
    running: BTreeMap<String, Option<ActorRef<Job>>>,
    /// The supervisors in which a restart waited for a stopped sibling at that time.
    blocked: BTreeSet<String>,
}

/// Removes the numbers of dynamic children.
fn plain(path: &str) -> String {
    let ids: Vec<_> = path
        .split('/')
        .map(|id| id.split('#').next().unwrap())
        .collect();
    ids.join("/")
}

fn is_permanent(reason: &ExitReason) -> bool {
    matches!(reason, ExitReason::Failed(failure) if failure.is_permanent())
}

fn is_final(node: &Node, reason: &ExitReason) -> bool {
    node.restart == Restart::Temporary || node.restart == Restart::Transient && reason.is_orderly()
}

fn plan_of<'n>(nodes: &'n BTreeMap<String, Node>, path: &str) -> Option<&'n Plan> {
    match &nodes.get(path)?.kind {
        Kind::Subtree(plan) => Some(plan),
        _ => None,
    }
}

impl Facts {
    pub(super) fn of(&mut self, path: &str) -> &mut Round {
        self.rounds.entry(path.into()).or_default()
    }

    pub(super) fn note_event(
        &mut self,
        event: TreeEvent,
        nodes: &BTreeMap<String, Node>,
    ) -> Result<(), Fault> {
        let path = plain(&event.path);
        let Some(node) = nodes.get(&path) else {
            return Ok(());
        };

        let round = self.of(&path);
        let mut has_ended_itself = false;
        match &event.report {
            Report::Started { .. } => {
                round.has_started = true;
                round.is_restarting = false;
            }
            Report::Restarting { .. } | Report::Waiting { .. } => {
                let is_futile = matches!(&round.last_report, Some(Report::StartFailed { reason, .. }) if is_permanent(reason));
                require(!is_futile, "a permanent failure is not retried", &event)?;
                round.has_failed = true;
                round.is_restarting = true;
            }
            Report::Exited { reason, .. } => has_ended_itself = is_final(node, reason),
            Report::StartFailed { reason, .. } => {
                let is_own = std::mem::take(&mut round.is_restarting) && !round.may_be_started;
                has_ended_itself = is_own && is_permanent(reason);
            }
            _ => {}
        }
        if matches!(
            event.report,
            Report::Exited { .. }
                | Report::Stopped { .. }
                | Report::StoppedBadly { .. }
                | Report::StartFailed { .. }
                | Report::Started { .. }
        ) {
            round.owes_shutdown = false;
        }
        round.has_ended_once |= has_ended_itself
            || matches!(&event.report, Report::Ignored { .. })
            || matches!(&event.report, Report::StartFailed { reason, .. } if is_permanent(reason));

        // Lost work is reported in addition to the exit that has lost it.
        if !matches!(event.report, Report::Unfinished { .. }) {
            round.last_report = Some(event.report);
        }

        let parent = parent_of(&path);
        if let Some(plan) = plan_of(nodes, parent)
            && has_ended_itself
            && node.is_significant
        {
            let is_alone = plan
                .children
                .iter()
                .filter(|child| child.is_significant)
                .count()
                == 1;
            self.of(parent).owes_shutdown |=
                is_alone || plan.auto_shutdown == AutoShutdown::AnySignificant;
        }
        Ok(())
    }
}

/// The states that a snapshot shows, by path. The children of a stopped supervisor are omitted.
#[derive(Default)]
struct Shown(BTreeMap<String, String>);

impl Shown {
    fn add_children(&mut self, supervisor: &TreeSnapshot) {
        for child in &supervisor.children {
            self.0.insert(plain(&child.path), child.state.to_string());
            if child.state == "running" {
                self.add_children(child);
            }
        }
    }

    fn runs(&self, path: &str) -> bool {
        path == ROOT || self.0.get(path).is_some_and(|state| state == "running")
    }

    fn is_stopped(&self, path: &str) -> bool {
        self.0.get(path).is_some_and(|state| state == "stopped")
    }

    fn is_settled(&self, path: &str) -> bool {
        self.0
            .get(path)
            .is_none_or(|state| state == "running" || state == "stopped")
    }
}

/// Checks a tree that should be quiet. If it passes, the next round begins.
pub(super) async fn judge(world: &World) -> Result<(), Fault> {
    let mut shown = Shown::default();
    shown.add_children(&world.tree.inspect());

    for (path, probe) in world.probes.all() {
        require(
            !probe.has_overlapped.load(SeqCst),
            "incarnations do not overlap",
            &path,
        )?;
        let is_subtree = plan_of(&world.nodes.lock().unwrap(), &path).is_some();
        let is_live = probe.live.load(SeqCst) > 0;
        require(
            is_subtree || is_live == shown.runs(&path),
            "a snapshot shows what runs",
            &path,
        )?;
    }
    judge_pools(world, &shown)?;
    let (running, blocked) = judge_children(world, &shown)?;

    world.note(|facts| {
        facts.rounds.clear();
        facts.running = running.clone();
        facts.blocked = blocked;
    });
    for (path, actor) in running {
        if let Some(actor) = actor {
            require(work(&actor).await, "a running actor replies", &path)?;
        }
    }
    Ok(())
}

type Running = BTreeMap<String, Option<ActorRef<Job>>>;

/// Returns the running children, and the supervisors in which a restart waits for a sibling.
fn judge_children(world: &World, shown: &Shown) -> Result<(Running, BTreeSet<String>), Fault> {
    let nodes = world.nodes.lock().unwrap();
    let mut facts = world.facts.lock().unwrap();
    for path in nodes.keys() {
        facts.of(path);
    }

    let is_blocked = |node: &&Node| {
        let sibling = |id| format!("{}/{id}", parent_of(&node.path));
        !shown.is_settled(&node.path)
            && node
                .needs
                .as_ref()
                .is_some_and(|id| shown.is_stopped(&sibling(id)))
    };
    let blocked = nodes.values().filter(is_blocked);
    let blocked: BTreeSet<_> = blocked
        .map(|node| parent_of(&node.path).to_owned())
        .collect();

    let mut running = Running::new();
    for (path, node) in nodes.iter() {
        let parent = parent_of(path);
        if shown.runs(parent) && !blocked.contains(parent) {
            require(shown.is_settled(path), "a tree becomes quiet", path)?;
            if !facts.blocked.contains(parent) {
                judge_child(world, node, &nodes, &facts, shown.runs(path))?;
            }
        }
        if shown.runs(path) {
            running.insert(path.clone(), world.tree.actor(path).ok());
        }
    }
    Ok((running, blocked))
}

fn judge_child(
    world: &World,
    node: &Node,
    nodes: &BTreeMap<String, Node>,
    facts: &Facts,
    runs: bool,
) -> Result<(), Fault> {
    let path = &node.path;
    let parent = parent_of(path);
    let plan = plan_of(nodes, parent);
    let round = &facts.rounds[path];
    let mut family = facts
        .rounds
        .iter()
        .filter(|(other, _)| parent_of(other) == parent);
    let seen = format_args!("{path} after {round:?}");

    let is_listed = plan.is_none_or(|plan| plan.children.iter().any(|child| child.path == *path));
    let is_dynamic = plan.is_some_and(|plan| plan.strategy == Strategy::Dynamic);
    let is_group = plan.is_some_and(|plan| plan.strategy.restarts_siblings());
    let parent_restarted = facts
        .rounds
        .get(parent)
        .is_some_and(|round| round.has_started);
    let group_restarted = is_group && family.clone().any(|(_, round)| round.has_failed);

    // Terminating a child in its backoff cancels the restart of its group, as in OTP.
    let group_cancelled = group_restarted && family.any(|(_, round)| round.may_be_terminated);
    let has_ended = match &round.last_report {
        Some(Report::Exited { reason, .. }) => is_final(node, reason),
        // Recycling starts a temporary child again, but a failure of that start is final.
        Some(Report::StartFailed { reason, .. }) => {
            is_permanent(reason) || round.may_be_started || node.restart == Restart::Temporary
        }
        Some(Report::Ignored { .. }) => true,
        _ => false,
    };
    let may_have_stopped = has_ended
        || round.may_be_terminated
        || group_cancelled
        || round.may_have_returned && !is_listed && matches!(node.kind, Kind::Spawned)
        || group_restarted && node.restart == Restart::Temporary
        || parent_restarted && !is_listed;
    let may_have_started = round.may_be_started
        || group_restarted
        || parent_restarted && (is_listed || id_of(path) == "extra");

    let ran_before = facts.running.contains_key(path);
    let has_run = ran_before || round.has_started || parent_restarted && is_listed;
    let has_stopped = !ran_before || round.was_terminated || parent_restarted;
    require(
        runs || !has_run || may_have_stopped,
        "a child that should run does",
        seen,
    )?;
    require(
        !runs || !has_stopped || may_have_started,
        "a stopped child stays stopped",
        seen,
    )?;
    require(
        !round.owes_shutdown,
        "a significant child ends its supervisor",
        seen,
    )?;

    // A child keeps its address unless it, or a supervisor above it, may have been removed.
    let Kind::Actor = node.kind else {
        return Ok(());
    };
    let found = world.tree.actor::<Job>(path);
    let has_path = is_listed || !is_dynamic;
    let is_replaceable = node.restart == Restart::Temporary || facts.replaceable.contains(path);
    if let Some(found) = found
        .as_ref()
        .ok()
        .filter(|_| has_run && is_listed && !is_replaceable)
    {
        let is_waiting = found.state() == AddressState::Restarting;
        require(!is_waiting, "no message waits for a stopped child", seen)?;
    }
    if runs && has_path && world.tree.supervisor(parent).is_ok() {
        require(found.is_ok(), "a running child is found by its path", seen)?;
    }
    let stays = is_listed
        && parent_of(parent) == ROOT
        && !is_replaceable
        && !(is_dynamic && (round.has_ended_once || round.may_be_terminated));
    if let Some(Some(kept)) = facts.running.get(path).filter(|_| runs && stays) {
        require(
            found.is_ok_and(|found| found == *kept),
            "a reference survives restarts",
            seen,
        )?;
    }
    Ok(())
}

fn judge_pools(world: &World, shown: &Shown) -> Result<(), Fault> {
    const AGREE: &str = "a pool's size, router and workers agree";
    let router = world.workers.router().workers().len();
    let found = world
        .pool
        .find::<Job>(&world.tree)
        .map(|found| found.count());
    let counted = world.workers.count();
    require(
        router == counted && found.as_ref().ok() == Some(&counted),
        AGREE,
        format_args!("{counted} counted, {router} routed, {found:?} found"),
    )?;

    for (pool, members) in [
        (POOL, world.workers.all()),
        (PARTITIONS, world.partitions.all()),
    ] {
        let children = shown.0.keys().filter(|path| parent_of(path) == pool);
        let children: Vec<_> = children.collect();
        let seen = format_args!("{members:?} of {children:?}");
        require(children.len() == members.len(), AGREE, seen)?;
        for (number, member) in members.iter().enumerate() {
            let path = format!("{pool}/{number}");
            let is_child = world.tree.actor(&path).is_ok_and(|child| *member == child);
            require(is_child && shown.runs(&path), AGREE, seen)?;
        }

        let mut facts = world.facts.lock().unwrap();
        if let [Some(size)] = facts.of(pool).resizes[..] {
            require(
                members.len() == size,
                "a successful resize has its size",
                seen,
            )?;
        }
    }
    Ok(())
}
