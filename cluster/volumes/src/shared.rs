//! What all parts of a node know: who has which volume, and the copies that this node has.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use openraft_rt_tokio::TokioRuntime;
use tokio::runtime::Handle;
use tokio::sync::watch;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{NodeId, State};
use treewarden_cluster::remote::RemoteRef;
use treewarden_persistence::Store;

use crate::config::VolumesConfig;
use crate::group::{NotDone, Replica, Status};
use crate::maintenance::Totals;
use crate::message::{Call, Greeting, Message, NotServed, Served};
use crate::planner::Standing;
use crate::table::{Assignment, Stage};

pub(crate) struct Shared {
    pub(crate) node: Arc<Node>,
    pub(crate) config: VolumesConfig,
    /// Where calls are made for threads that may block.
    pub(crate) handle: Handle,
    /// Entries of the replicated store, with their revisions.
    pub(crate) table: watch::Sender<BTreeMap<u16, (Assignment, u64)>>,
    /// While the child runs.
    place: Mutex<Option<Arc<LocalCopies>>>,
    /// Who answered last, for each volume.
    leaders: Mutex<HashMap<u16, String>>,
    /// Nodes that left a call without an answer.
    pub(crate) suspects: Mutex<HashSet<String>>,
    /// The error with which the child last ended, until it runs again.
    pub(crate) failure: Mutex<Option<String>>,
    pub(crate) totals: Totals,
}

/// The copies of this node.
pub(crate) struct LocalCopies {
    pub(crate) id: u64,
    pub(crate) store: Store,
    pub(crate) copies: Mutex<BTreeMap<u16, Copy>>,
    /// Why replicas that this node should have were not opened.
    pub(crate) unopened: Mutex<BTreeMap<u16, String>>,
    /// Whether it has read who has what. Before that it has no say in who gets what.
    pub(crate) is_current: AtomicBool,
}

#[derive(Clone)]
pub(crate) struct Copy {
    pub(crate) group: u64,
    pub(crate) replica: Replica<TokioRuntime>,
}

impl Shared {
    pub(crate) fn new(node: Arc<Node>, config: VolumesConfig) -> Self {
        Self {
            node,
            config,
            handle: Handle::current(),
            table: watch::Sender::default(),
            place: Mutex::default(),
            leaders: Mutex::default(),
            suspects: Mutex::default(),
            failure: Mutex::default(),
            totals: Totals::default(),
        }
    }

    /// Returns the name under which operators see events, actions and health problems.
    pub(crate) fn path(&self) -> String {
        format!("volumes/{}", self.config.name)
    }

    pub(crate) fn target(&self) -> String {
        format!("treewarden/volumes/{}", self.config.name)
    }

    pub(crate) fn place(&self) -> Option<Arc<LocalCopies>> {
        self.place.locked().clone()
    }

    pub(crate) fn set_place(&self, place: Option<Arc<LocalCopies>>) {
        *self.place.locked() = place;
    }

    pub(crate) fn assignment(&self, volume: u16) -> Option<Assignment> {
        let table = self.table.borrow();
        table.get(&volume).map(|(assignment, _)| assignment.clone())
    }

    pub(crate) fn copy(&self, volume: u16) -> Option<Copy> {
        self.place()?.copies.locked().get(&volume).cloned()
    }

    pub(crate) fn leader(&self, volume: u16) -> Option<String> {
        self.leaders.locked().get(&volume).cloned()
    }

    pub(crate) fn set_leader(&self, volume: u16, leader: Option<String>) {
        let mut leaders = self.leaders.locked();
        match leader {
            Some(leader) => drop(leaders.insert(volume, leader)),
            None => drop(leaders.remove(&volume)),
        }
    }

    /// The way to a node, as far as it can be reached.
    pub(crate) fn remote(&self, node: &str) -> Result<RemoteRef<Message>, &'static str> {
        let member = self.node.member(node).ok_or("it was not met yet")?;
        match member.state {
            State::Alive | State::Suspect => Ok(self.remote_to(&member.id)),
            State::Unreachable => Err("its node is unreachable"),
            State::Down(_) => Err("its node is down"),
        }
    }

    pub(crate) fn remote_to(&self, node: &NodeId) -> RemoteRef<Message> {
        self.node.remote(node, &self.target())
    }

    /// `None`: this node can't have copies yet.
    pub(crate) fn greeting(&self) -> Option<Greeting> {
        let place = self.place()?;
        if !place.is_current.load(Ordering::Acquire) {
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
        let copies = place.copies.locked();
        let led = copies
            .iter()
            .filter(|(_, copy)| copy.replica.leads_a_majority(silent_max));
        Some(Greeting {
            leads: led.map(|(volume, _)| *volume).collect(),
            id: place.id,
            zone: metadata.zone,
            standing,
        })
    }

    /// How the copies of this node are.
    pub(crate) async fn statuses(&self) -> Vec<(u16, Status)> {
        let Some(place) = self.place() else {
            return Vec::new();
        };
        let copies = place.copies.locked().clone();
        let mut statuses = Vec::new();
        for (volume, copy) in copies {
            statuses.push((volume, copy.replica.status().await));
        }
        statuses
    }

    /// Answers a call with the copy of this node.
    pub(crate) async fn serve(&self, volume: u16, call: Call) -> Result<Served, NotServed> {
        let elsewhere = NotServed::Elsewhere { leader: None };
        let (copy, known) = (self.copy(volume), self.assignment(volume));
        let (Some(Copy { replica, .. }), Some(known)) = (copy, known) else {
            return Err(elsewhere);
        };
        if known.stage == Stage::New {
            return Err(elsewhere);
        }
        replica.serve(call).await.map_err(|error| match error {
            NotDone::Follows { leader } => NotServed::Elsewhere {
                leader: leader.and_then(|id| known.node(id).map(str::to_owned)),
            },
            NotDone::Unknown { why } => NotServed::Unknown { why },
            NotDone::NotFound => NotServed::NotFound,
        })
    }
}
