//! The state that all elections of one node share, and the handover before the node leaves.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::timeout;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::System;

use super::candidates::{Candidacies, Participation};
use crate::agent::AgentHandle;
use crate::membership::{Candidacy, NodeId};

/// How long a leave waits for work that no supervisor stops.
const HAND_OVER_TIME_MAX: Duration = Duration::from_secs(10);

/// Dropping this value ends the node's elections.
pub(crate) struct Elections {
    pub(super) system: System,
    pub(super) cluster: String,
    pub(super) agent: AgentHandle,
    /// Whether the node is a cluster by itself, and need not meet another member.
    pub(super) founds: bool,
    /// Whether this process has [joined](crate::Node::joined) its cluster.
    pub(super) has_joined: watch::Receiver<bool>,
    pub(super) leaves: watch::Sender<Leaves>,
    pub(super) candidacies: Candidacies,
    /// Work that the application stops, and releases of leases.
    pub(super) active_work: Arc<ActiveWork>,
    /// Supervision trees, whose children have their own shutdown timeouts.
    pub(super) active_trees: Arc<ActiveWork>,
    created: AtomicU64,
    /// The name of each election, for as long as that exists.
    names: Mutex<Vec<Weak<str>>>,
}

impl Elections {
    pub(crate) fn new(
        system: &System,
        cluster: &str,
        agent: &AgentHandle,
        founds: bool,
        has_joined: watch::Receiver<bool>,
    ) -> Self {
        let candidacies = Candidacies::publish(agent.clone());
        Self {
            system: system.clone(),
            cluster: cluster.to_owned(),
            agent: agent.clone(),
            founds,
            has_joined,
            leaves: watch::Sender::default(),
            candidacies,
            active_work: Arc::default(),
            active_trees: Arc::default(),
            created: AtomicU64::new(0),
            names: Mutex::default(),
        }
    }

    /// Lists an election for operators until the result is dropped.
    pub(super) fn list(&self, name: &str) -> Arc<str> {
        let name = Arc::from(name);
        let mut names = self.names.locked();
        names.retain(|other| other.strong_count() > 0);
        names.push(Arc::downgrade(&name));
        name
    }

    /// Returns the members that run each singleton for which this node has an election. Internal
    /// singletons, whose names start with `~`, are omitted.
    pub(crate) fn holders(&self) -> BTreeMap<String, Vec<NodeId>> {
        let names: Vec<_> = self
            .names
            .locked()
            .iter()
            .filter_map(Weak::upgrade)
            .collect();
        let members = self.agent.members();
        let holders_of = |name: &Arc<str>| {
            let singleton = Candidacy::hash(name);
            let others = members.iter().filter(|member| {
                let participation = Participation::of(&member.record, singleton);
                !member.state.is_down() && participation == Participation::Running
            });
            let mut holders: Vec<_> = others.map(|member| member.id.clone()).collect();
            holders.extend(self.candidacies.runs(singleton).then(|| self.agent.id()));
            (name.to_string(), holders)
        };
        let public = names.iter().filter(|name| !name.starts_with('~'));
        public.map(holders_of).collect()
    }

    pub(crate) fn is_leaving(&self) -> bool {
        self.leaves.borrow().are_in_progress()
    }

    pub(super) fn next_number(&self) -> u64 {
        self.created.fetch_add(1, Ordering::Relaxed)
    }

    pub(crate) fn leave_turn(&self) -> LeaveTurn {
        LeaveTurn {
            number: self.next_number(),
            leaves: self.leaves.subscribe(),
            active: self.active_trees.clone(),
        }
    }

    /// Stops the singletons, so that other members can start them as soon as they learn of the
    /// leave.
    pub(crate) async fn hand_over(&self) -> HandedOver<'_> {
        self.leaves.send_modify(|leaves| leaves.count += 1);
        let handed_over = HandedOver(self);

        // The trees stop one at a time and newest first, like the children of a supervisor. A call
        // to a stopping tree waits until that tree has stopped, so two trees that stopped together
        // and called each other would deadlock.
        while let Some(newest) = self.active_trees.newest() {
            self.leaves.send_modify(|leaves| leaves.advance_to(newest));
            self.active_trees.stopped(newest).await;
        }

        let stopped = timeout(HAND_OVER_TIME_MAX, self.active_work.all_stopped()).await;
        if stopped.is_err() {
            tracing::warn!("a singleton did not stop in time; the node is leaving anyway");
        }
        handed_over
    }

    /// Reverts one handover, because the node does not leave after all.
    pub(crate) fn resume(&self) {
        self.leaves.send_modify(Leaves::cancel_one);
    }
}

/// The leaves of a node that are in progress. While there is one, the node starts no singletons.
#[derive(Debug, Default)]
pub(super) struct Leaves {
    count: usize,
    /// The number of the oldest election whose tree has been told to stop.
    turn: Option<u64>,
}

impl Leaves {
    pub(super) fn are_in_progress(&self) -> bool {
        self.count > 0
    }

    /// Returns whether the tree of the election with this number must stop.
    pub(super) fn have_reached(&self, number: u64) -> bool {
        self.turn.is_some_and(|turn| turn <= number)
    }

    fn advance_to(&mut self, number: u64) {
        if !self.have_reached(number) {
            self.turn = Some(number);
        }
    }

    fn cancel_one(&mut self) {
        self.count -= 1;
        if self.count == 0 {
            self.turn = None;
        }
    }
}

/// A step of each leave, which follows the trees of all elections that are created later.
#[derive(Debug)]
pub struct LeaveTurn {
    number: u64,
    leaves: watch::Receiver<Leaves>,
    active: Arc<ActiveWork>,
}

impl LeaveTurn {
    /// Lets the current leave continue, and waits for the turn in the next one. That leave waits until
    /// this is called again or dropped. Returns `false` if the node was dropped.
    pub async fn next(&mut self) -> bool {
        let number = self.number;
        self.active.set(number, false);
        let is_cancelled = |leaves: &Leaves| !leaves.have_reached(number);
        if self.leaves.wait_for(is_cancelled).await.is_err() {
            return false;
        }

        self.active.set(number, true);
        let is_reached = |leaves: &Leaves| leaves.have_reached(number);
        self.leaves.wait_for(is_reached).await.is_ok()
    }
}

impl Drop for LeaveTurn {
    fn drop(&mut self) {
        self.active.set(self.number, false);
    }
}

/// A guard that keeps this node from running singletons. Dropping it lets the node resume them.
pub(crate) struct HandedOver<'e>(&'e Elections);

impl HandedOver<'_> {
    pub(crate) fn make_permanent(self) {
        std::mem::forget(self);
    }
}

impl Drop for HandedOver<'_> {
    fn drop(&mut self) {
        self.0.resume();
    }
}

/// The singletons of a node that must stop before it can leave.
#[derive(Debug, Default)]
pub(super) struct ActiveWork {
    working: Mutex<Vec<u64>>,
    changed: watch::Sender<()>,
}

impl ActiveWork {
    pub(super) fn set(&self, number: u64, works: bool) {
        let mut working = self.working.locked();
        working.retain(|other| *other != number);
        if works {
            working.push(number);
        }
        drop(working);
        self.changed.send_replace(());
    }

    /// Returns the number of the newest election whose singleton is running.
    fn newest(&self) -> Option<u64> {
        self.working.locked().iter().copied().max()
    }

    /// Resolves when the singleton of this election is not running.
    async fn stopped(&self, number: u64) {
        self.until(&|working| !working.contains(&number)).await;
    }

    /// Resolves when no singleton is running.
    async fn all_stopped(&self) {
        self.until(&<[u64]>::is_empty).await;
    }

    async fn until(&self, condition: &(dyn Fn(&[u64]) -> bool + Sync)) {
        let mut changed = self.changed.subscribe();
        loop {
            let is_met = condition(&self.working.locked());
            if is_met || changed.changed().await.is_err() {
                return;
            }
        }
    }
}
