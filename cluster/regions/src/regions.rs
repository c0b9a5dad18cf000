//! [`Regions`]: a process's part in all regions.
//!
//! Regions meet in a cluster of their own, beside the cluster that each of them may be. It brings addresses, failure detection, TLS and backpressure, and
//! decides nothing: no side of a partition yields.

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

/// The key among the values of a member that says in which region it is.
const REGION: &str = "region";

/// A process's part in entities that all regions have. Clones are the same.
#[derive(Clone)]
pub struct Regions(Arc<Shared>);

pub(crate) struct Shared {
    pub(crate) node: Node,
    pub(crate) config: RegionsConfig,
    pub(crate) statuses: Statuses,
}

/// Whoever is unreachable stays so until it is back, or an operator declares it down.
#[derive(Debug)]
struct KeepAll;

impl PartitionPolicy for KeepAll {
    fn decide(&self, _: &View) -> Verdict {
        Verdict::WaitFor(Duration::from_secs(3600))
    }
}

impl Regions {
    /// Starts this process's node in the cluster in which the regions meet, with the settings of `node` but for its partition policy. It does not wait for others.
    ///
    /// # Errors
    ///
    /// See [`JoinError`].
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
        report::show(system, &shared);
        Ok(Self(shared))
    }

    /// Entities of a region that is this process alone, and the child that runs them and keeps other regions up to date.
    pub fn kind<S: Replicated>(
        &self,
        kind: ReplicatedKind<S>,
        store: &Store,
    ) -> (ReplicatedEntities<S>, Child) {
        let (entities, hosts) = kind.at(Home::Process(store.clone())).child();
        let name = entities.kind().clone();
        let entities = ReplicatedEntities(entities);
        let senders = self.0.config.others().cloned().map(|region| {
            let (shared, name, store) = (self.0.clone(), name.clone(), store.clone());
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

    /// The same for a region that is a cluster: whoever has a range sends what changes in it. The child takes the states of other regions; put it behind that of
    /// `sharding`.
    ///
    /// # Errors
    ///
    /// As [`Sharding::kind`].
    pub fn sharded_kind<S: Replicated<Msg: RemoteMessage>>(
        &self,
        kind: ReplicatedKind<S>,
        sharding: &Sharding,
        stores: &Stores,
    ) -> Result<(ReplicatedEntities<S>, Child), NameError> {
        let entities = sharding.kind_with_stores(kind.at(Home::Cluster(stores.clone())), stores)?;
        for region in self.0.config.others() {
            let (shared, name, region) = (self.0.clone(), entities.kind().clone(), region.clone());
            stores.for_each_range(format!("sending {name} to {region}"), move |_, store| {
                Sender::new(&shared, &name, &region).run(store)
            });
        }
        let entities = ReplicatedEntities(entities);
        let receiver = self.receiver(&entities);
        Ok((entities, receiver))
    }

    fn receiver<S: Replicated>(&self, entities: &ReplicatedEntities<S>) -> Child {
        let (shared, entities) = (self.0.clone(), entities.0.clone());
        Child::actor(format!("{}-from-regions", entities.kind()), move |_| {
            let receiver = Receiver::<S> {
                shared: shared.clone(),
                entities: entities.clone(),
                is_exposed: false,
            };
            async move { Ok(receiver) }
        })
    }

    /// How far other regions are behind this process, and why.
    #[must_use]
    pub fn report(&self) -> Report {
        report::report(&self.0)
    }

    /// The node through which it meets them. Have it [leave](Node::leave) when the tree has ended.
    #[must_use]
    pub fn node(&self) -> &Node {
        &self.0.node
    }
}

impl Shared {
    /// The nodes of a region that can be reached.
    pub(crate) fn nodes(&self, region: &str) -> Vec<NodeId> {
        let mut members = self.node.members();
        members.retain(|member| {
            let theirs = member.record.metadata.values.get(REGION);
            matches!(member.state, State::Alive | State::Suspect)
                && theirs.is_some_and(|theirs| theirs == region)
        });
        members.into_iter().map(|member| member.id).collect()
    }

    /// Any of them.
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
