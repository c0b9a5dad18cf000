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
    /// The number of leaves in progress. While it is above zero, the node runs no singletons.
    pub(super) leaving: watch::Sender<usize>,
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
        Self {
            system: system.clone(),
            cluster: cluster.to_owned(),
            agent: agent.clone(),
            founds,
            has_joined,
            leaving: watch::Sender::new(0),
            candidacies: Candidacies::publish(agent.clone()),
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
        *self.leaving.borrow() > 0
    }

    pub(super) fn next_number(&self) -> u64 {
        self.created.fetch_add(1, Ordering::Relaxed)
    }

    /// Stops the singletons, so that other members can start them as soon as they learn of the
    /// leave.
    pub(crate) async fn hand_over(&self) -> HandedOver<'_> {
        self.leaving.send_modify(|leaving| *leaving += 1);
        let handed_over = HandedOver(self);

        self.active_trees.all_stopped().await;
        let stopped = timeout(HAND_OVER_TIME_MAX, self.active_work.all_stopped()).await;
        if stopped.is_err() {
            tracing::warn!("a singleton did not stop in time; the node is leaving anyway");
        }
        handed_over
    }

    /// Reverts one handover, because the node does not leave after all.
    pub(crate) fn resume(&self) {
        self.leaving.send_modify(|leaving| *leaving -= 1);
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

    /// Resolves when no singleton is running.
    async fn all_stopped(&self) {
        let mut changed = self.changed.subscribe();
        loop {
            let is_empty = {
                let working = self.working.locked();
                working.is_empty()
            };
            if is_empty || changed.changed().await.is_err() {
                return;
            }
        }
    }
}
