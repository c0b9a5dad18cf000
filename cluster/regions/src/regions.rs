//! [`Regions`]: connects a process to the other regions.
//!
//! The regions form a separate cluster, in addition to any cluster within a region. It provides
//! addresses, failure detection, TLS and backpressure. It never downs either side of a partition.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::random::{below, fresh_seed};
use treewarden_cluster::membership::{NodeId, State};
use treewarden_cluster::partition::{PartitionPolicy, Verdict, View};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_persistence::Store;
use treewarden_runtime::System;
use treewarden_sharding::{NameError, Sharding, Stores};
use treewarden_supervisor::{Child, Supervisor};

use crate::config::{JoinError, RegionsConfig};
use crate::entity::Home;
use crate::handle::ReplicatedEntities;
use crate::kind::ReplicatedKind;
use crate::receiver::Receiver;
use crate::replicated::Replicated;
use crate::report::{self, Report, Statuses};
use crate::sender::Sender;

/// The key of the member value that holds the name of its region.
const REGION: &str = "region";

/// The connection of this process to the other regions. Clones share it.
#[derive(Clone)]
pub struct Regions(Arc<Shared>);

pub(crate) struct Shared {
    pub(crate) node: Node,
    pub(crate) config: RegionsConfig,
    pub(crate) statuses: Statuses,
}

/// Keeps an unreachable member until it returns or an operator declares it down.
#[derive(Debug)]
struct KeepAll;

impl PartitionPolicy for KeepAll {
    fn decide(&self, _: &View) -> Verdict {
        Verdict::WaitFor(Duration::from_secs(3600))
    }
}

impl Regions {
    /// Starts this process's node in the cluster of all regions, without waiting for other nodes.
    ///
    /// The node uses the configuration `node`, except for its partition policy.
    ///
    /// # Errors
    ///
    /// Returns an error if the configuration is invalid or the node does not start.
    pub async fn join(
        system: &System,
        node: NodeConfig,
        config: RegionsConfig,
    ) -> Result<Self, JoinError> {
        config.check()?;
        let node = node
            .secondary()
            .policy(KeepAll)
            .value(REGION, &config.region);
        let node = Node::start(system, node).await.map_err(JoinError::Node)?;
        let statuses = Statuses::new(config.others());
        let shared = Arc::new(Shared {
            node,
            config,
            statuses,
        });
        report::register(system, &shared);
        Ok(Self(shared))
    }

    /// Adds an entity type in a region that consists of this process alone.
    ///
    /// Returns the handle of the entities, and the child that runs and replicates them.
    pub fn kind<S: Replicated>(
        &self,
        kind: ReplicatedKind<S>,
        store: &Store,
    ) -> (ReplicatedEntities<S>, Child) {
        let (entities, hosts) = kind.at(Home::Process(store.clone())).child();
        let name = entities.kind().clone();
        let entities = ReplicatedEntities(entities);
        let senders = self.0.config.others().cloned().map(|region| {
            let shared = self.0.clone();
            let name = name.clone();
            let store = store.clone();
            Child::task(format!("to-{region}"), move |cx| {
                let sending = Sender::new(&shared, &name, &region).run(store.clone());
                async move {
                    cx.ready();
                    tokio::select! {
                        ended = sending => ended,
                        () = cx.cancelled() => Ok(()),
                    }
                }
            })
        });
        let all = Supervisor::one_for_one(format!("regions-{name}"))
            .child(hosts)
            .child(self.receiver(&entities))
            .children(senders);
        (entities, all.into())
    }

    /// Adds an entity type in a region that is a cluster. The owner of each range sends its
    /// changes.
    ///
    /// The returned child receives the states of other regions. Add it to the tree after the child
    /// of `sharding`.
    ///
    /// # Errors
    ///
    /// Returns the errors of [`Sharding::kind`].
    pub fn sharded_kind<S: Replicated<Msg: RemoteMessage>>(
        &self,
        kind: ReplicatedKind<S>,
        sharding: &Sharding,
        stores: &Stores,
    ) -> Result<(ReplicatedEntities<S>, Child), NameError> {
        let entities = sharding.kind_with_stores(kind.at(Home::Cluster(stores.clone())), stores)?;
        for region in self.0.config.others() {
            let shared = self.0.clone();
            let name = entities.kind().clone();
            let region = region.clone();
            stores.for_each_range(format!("sending {name} to {region}"), move |_, store| {
                Sender::new(&shared, &name, &region).run(store)
            });
        }
        let entities = ReplicatedEntities(entities);
        let receiver = self.receiver(&entities);
        Ok((entities, receiver))
    }

    fn receiver<S: Replicated>(&self, entities: &ReplicatedEntities<S>) -> Child {
        let shared = self.0.clone();
        let entities = entities.0.clone();
        Child::actor(format!("{}-from-regions", entities.kind()), move |_| {
            let receiver = Receiver::<S> {
                shared: shared.clone(),
                entities: entities.clone(),
                is_exposed: false,
            };
            async move { Ok(receiver) }
        })
    }

    /// Returns the replication lag from this process to each other region, and its cause.
    #[must_use]
    pub fn report(&self) -> Report {
        report::report(&self.0)
    }

    /// Returns the node that connects to other regions. Call [`Node::leave`] after the tree stops.
    #[must_use]
    pub fn node(&self) -> &Node {
        &self.0.node
    }
}

impl Shared {
    /// Returns the reachable nodes of a region.
    pub(crate) fn nodes(&self, region: &str) -> Vec<NodeId> {
        let mut members = self.node.members();
        members.retain(|member| {
            let theirs = member.record.metadata.values.get(REGION);
            matches!(member.state, State::Alive | State::Suspect)
                && theirs.is_some_and(|theirs| theirs == region)
        });
        members.into_iter().map(|member| member.id).collect()
    }

    /// Returns a random reachable node of a region.
    pub(crate) fn pick(&self, region: &str) -> Option<NodeId> {
        let mut nodes = self.nodes(region);
        (!nodes.is_empty()).then(|| nodes.swap_remove(below(fresh_seed(), nodes.len())))
    }
}

impl fmt::Debug for Regions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Regions({})", self.0.config.region)
    }
}
