//! The state that the handle, the child and the storages of a node share.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use dashmap::{DashMap, DashSet};
use openraft_rt_tokio::TokioInstant;
use tokio::runtime::Handle;
use tokio::sync::watch;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{NodeId, State};
use treewarden_cluster::remote::RemoteRef;
use treewarden_consensus::raft::TokioRuntime;
use treewarden_persistence::Store;

use crate::commit::Committer;
use crate::config::VolumesConfig;
use crate::group::pool::Pool;
use crate::group::{Replica, ReplicaError, Status};
use crate::maintenance::Totals;
use crate::message::{Call, Greeting, Message, NotServed, Served};
use crate::planner::Standing;
use crate::table::{self, Assignment, Stage, Table};

pub(crate) struct Shared {
    pub(crate) node: Arc<Node>,
    pub(crate) config: VolumesConfig,
    /// The runtime that executes the calls of stores.
    pub(crate) handle: Handle,
    pub(crate) committer: Committer,
    /// The name under which the nodes expose their replicas.
    pub(crate) target: String,
    /// The assignments from the Raft store, with their revisions.
    pub(crate) table: watch::Sender<Table>,
    /// Set while the child runs.
    local: Mutex<Option<Arc<LocalReplicas>>>,
    /// The node that last served a call as the leader of each volume.
    leaders: DashMap<u16, String>,
    /// The nodes whose last call got no response.
    pub(crate) suspects: DashSet<String>,
    /// The error with which the child last ended, until it runs again.
    pub(crate) failure: Mutex<Option<String>>,
    pub(crate) totals: Totals,
}

/// The replicas of this node.
pub(crate) struct LocalReplicas {
    pub(crate) id: u64,
    pub(crate) store: Store,
    pub(crate) replicas: Mutex<BTreeMap<u16, LocalReplica>>,
    /// Why replicas that this node should have were not opened.
    pub(crate) unopened: Mutex<BTreeMap<u16, String>>,
    /// Whether the node has read the assignment table. Until then, it is no candidate for replicas.
    pub(crate) is_current: AtomicBool,
    /// The volumes of which this node is the preferred leader.
    pub(crate) preferred: Mutex<BTreeSet<u16>>,
    pub(crate) pool: Pool,
    /// The origin of the replicas' periodic work.
    pub(crate) origin: TokioInstant,
}

#[derive(Clone)]
pub(crate) struct LocalReplica {
    pub(crate) group: u64,
    pub(crate) replica: Replica<TokioRuntime>,
}

impl Shared {
    pub(crate) fn new(node: Arc<Node>, config: VolumesConfig) -> Self {
        Self {
            node,
            target: format!("treewarden/volumes/{}", config.name),
            config,
            committer: Committer::default(),
            handle: Handle::current(),
            table: watch::Sender::default(),
            local: Mutex::default(),
            leaders: DashMap::new(),
            suspects: DashSet::new(),
            failure: Mutex::default(),
            totals: Totals::default(),
        }
    }

    /// Returns the name under which operators see events, actions and health problems.
    pub(crate) fn path(&self) -> String {
        format!("volumes/{}", self.config.name)
    }

    pub(crate) fn local(&self) -> Option<Arc<LocalReplicas>> {
        self.local.locked().clone()
    }

    pub(crate) fn set_local(&self, local: Option<Arc<LocalReplicas>>) {
        *self.local.locked() = local;
    }

    /// Returns the number of volumes, or `None` until it is known.
    pub(crate) fn volumes(&self) -> Option<u16> {
        table::volumes(self.config.volumes, &self.table.borrow())
    }

    /// Waits until the number of volumes is known.
    pub(crate) async fn known_volumes(&self) -> u16 {
        let mut table = self.table.subscribe();
        loop {
            if let Some(volumes) = self.volumes() {
                return volumes;
            }
            // The sender lives as long as `self`.
            let _ = table.changed().await;
        }
    }

    /// Returns the number of volumes that reports show.
    pub(crate) fn expected_volumes(&self) -> u16 {
        self.volumes().unwrap_or(table::DEFAULT_VOLUMES)
    }

    pub(crate) fn assignment(&self, volume: u16) -> Option<Assignment> {
        let table = self.table.borrow();
        table.get(&volume).map(|(assignment, _)| assignment.clone())
    }

    /// Returns the node that has the replica `id` of a volume.
    pub(crate) fn node_of(&self, volume: u16, id: u64) -> Option<String> {
        let table = self.table.borrow();
        table.get(&volume)?.0.node(id).map(str::to_owned)
    }

    pub(crate) fn local_replica(&self, volume: u16) -> Option<LocalReplica> {
        self.local()?.replicas.locked().get(&volume).cloned()
    }

    pub(crate) fn leader(&self, volume: u16) -> Option<String> {
        self.leaders.get(&volume).as_deref().cloned()
    }

    pub(crate) fn set_leader(&self, volume: u16, leader: Option<String>) {
        match leader {
            Some(leader) => drop(self.leaders.insert(volume, leader)),
            None => drop(self.leaders.remove(&volume)),
        }
    }

    /// Returns a reference to a node, if membership considers it reachable.
    pub(crate) fn remote(&self, node: &str) -> Result<RemoteRef<Message>, &'static str> {
        let member = self
            .node
            .member(node)
            .ok_or("this node has not discovered it yet")?;
        match member.state {
            State::Alive | State::Suspect => Ok(self.remote_to(&member.id)),
            State::Unreachable => Err("its node is unreachable"),
            State::Down(_) => Err("its node is down"),
        }
    }

    /// Returns the other nodes that may respond. That includes suspects, because one lost probe is
    /// enough to suspect a healthy node.
    pub(crate) fn peers(&self) -> Vec<NodeId> {
        let mut members = self.node.members();
        members.retain(|member| matches!(member.state, State::Alive | State::Suspect));
        members.into_iter().map(|member| member.id).collect()
    }

    pub(crate) fn remote_to(&self, node: &NodeId) -> RemoteRef<Message> {
        self.node.remote(node, &self.target)
    }

    /// Returns this node's greeting, or `None` if it cannot take replicas yet.
    pub(crate) fn greeting(&self) -> Option<Greeting> {
        let local = self.local()?;
        if !local.is_current.load(Ordering::Acquire) {
            return None;
        }
        let metadata = self.node.agent().metadata();
        let standing = if metadata.is_draining() {
            Standing::Draining
        } else if metadata.is_cordoned() {
            Standing::Cordoned
        } else {
            Standing::Active
        };
        let silent_max = 2 * self.config.timing.election.1;
        let replicas = local.replicas.locked();
        let led = replicas
            .iter()
            .filter(|(_, present)| present.replica.leads_a_majority(silent_max));
        Some(Greeting {
            leads: led.map(|(volume, _)| *volume).collect(),
            id: local.id,
            zone: metadata.zone,
            standing,
            accepts_batches: true,
        })
    }

    /// Returns the status of each replica on this node.
    pub(crate) async fn statuses(&self) -> Vec<(u16, Status)> {
        let Some(local) = self.local() else {
            return Vec::new();
        };
        let replicas = local.replicas.locked().clone();
        let mut statuses = Vec::new();
        for (volume, present) in replicas {
            statuses.push(async move { (volume, present.replica.status().await) });
        }
        join_all(statuses).await
    }

    /// Serves a call with the replica on this node.
    pub(crate) async fn serve(&self, volume: u16, call: Call) -> Result<Served, NotServed> {
        let stage = self.table.borrow().get(&volume).map(|known| known.0.stage);
        let has_started = stage.is_some_and(|stage| stage != Stage::New);
        let Some(LocalReplica { replica, .. }) = self.local_replica(volume).filter(|_| has_started)
        else {
            return Err(NotServed::Elsewhere { leader: None });
        };
        replica.serve(call).await.map_err(|error| match error {
            ReplicaError::Follows { leader } => NotServed::Elsewhere {
                leader: leader.and_then(|id| self.node_of(volume, id)),
            },
            ReplicaError::Unknown { why } => NotServed::Unknown { why },
            ReplicaError::NotFound => NotServed::NotFound,
        })
    }
}
