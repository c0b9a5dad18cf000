//! The faults of a simulated [`TestCluster`], scripted or chosen by the seed.

use std::ops::Range;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::Failure;

use super::cluster::{TestCluster, VOTERS};
use super::database::TestDatabase;
use super::simulation::{Condition, DatabaseRoute, Simulation, World};

/// Random faults add no node to a cluster of this size.
const NODES_MAX: usize = 5;

/// A fault of one simulated node. It lasts until the node is [repaired](TestCluster::repair).
///
/// # Examples
///
/// ```
/// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
/// # use treewarden_app::testkit::*;
/// # fn main() {
/// simulate(async || {
///     let mut cluster = TestCluster::start(1, Shop::new).await.unwrap();
///     cluster.inject(0, NodeFault::Kill);
///     assert!(cluster.running().is_empty());
/// });
/// # }
/// ```
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum NodeFault {
    /// The process is killed. Its machine closes its connections, and keeps unsynced writes.
    Kill,
    /// The machine stops without closing its connections. Unsynced writes are lost or torn.
    PowerLoss,
    /// The process does not run, while its clocks do, as after `SIGSTOP`.
    Pause,
    /// No packet reaches or leaves the node.
    Isolated,
    /// The node receives packets, but none of its own arrive.
    CannotSend,
    /// The node's packets arrive, but it receives none.
    CannotReceive,
    /// The node's packets do not arrive at this other node.
    CannotSendTo(usize),
    /// TCP between the node and all other nodes is dropped. UDP, and therefore gossip, still works.
    NoTcp,
    /// TCP between the node and this other node is dropped. UDP still works.
    NoTcpTo(usize),
    /// The node's packets are delayed, reordered, duplicated and lost.
    BadNetwork {
        /// The longest delay.
        delay: Duration,
        /// The share of lost packets, from 0 to 1. TCP repeats such a packet after 200 ms.
        loss: f64,
    },
    /// Another program takes all free space. The node can reuse the space that it frees later.
    DiskFull,
    /// Each sync takes this long.
    DiskSlow(Duration),
    /// No disk operation returns.
    DiskHangs,
    /// Each write and each sync returns an error.
    DiskFails,
    /// One bit flips in a file of a store, a volume or the Raft store, if the node has any. A
    /// repair does not undo it.
    DiskCorrupt,
    /// Each request of the node to the database takes this much longer.
    DatabaseSlow(Duration),
    /// The node cannot reach the database.
    NoDatabase,
    /// The node's stores cannot reach the database. A replica can still renew its session, which
    /// has a dedicated connection.
    NoDatabasePool,
    /// The wall clock jumps by this many seconds. A repair sets it right again.
    ClockJump(i64),
    /// A firewall resets and refuses the TCP connections between the node and all other nodes, as if
    /// its process had died. UDP still works.
    RejectsTcp,
}

/// Draws a number in a non-empty range from the stream that only the faults use.
pub(super) fn random(range: Range<u64>) -> u64 {
    let world = World::expect();
    range.start + world.faults.locked().up_to(range.end - range.start - 1)
}

pub(super) fn below(end: usize) -> usize {
    random(0..end as u64) as usize
}

pub(super) fn pick<T: Copy>(items: &[T]) -> T {
    items[below(items.len())]
}

/// Returns a duration that is about as often too short to be noticed as long enough for a failover.
pub(super) fn random_span() -> Duration {
    Duration::from_millis(random(1..pick(&[500, 4_000, 10_000, 25_000])))
}

pub(super) fn random_fault(peers: &[usize]) -> NodeFault {
    let millis = |range| Duration::from_millis(random(range));
    let mut faults = vec![
        NodeFault::Kill,
        NodeFault::PowerLoss,
        NodeFault::Pause,
        NodeFault::DiskFull,
        NodeFault::DiskSlow(millis(10..500)),
        NodeFault::DiskHangs,
        NodeFault::DiskFails,
        NodeFault::ClockJump(pick(&[-1, 1]) * pick(&[5, 3600, 400 * 24 * 3600])),
    ];
    if !peers.is_empty() {
        faults.extend([
            NodeFault::Isolated,
            NodeFault::CannotSend,
            NodeFault::CannotReceive,
            NodeFault::CannotSendTo(pick(peers)),
            NodeFault::BadNetwork {
                delay: millis(0..200),
                loss: pick(&[0.0, 0.02, 0.2]),
            },
        ]);
    }
    pick(&faults)
}

/// These methods panic outside a [`Simulation`].
impl<T: Send + 'static> TestCluster<T> {
    /// Starts a fault on a node. A node can have several faults.
    ///
    /// [`ready`](Self::ready) and [`owner`](Self::owner) ignore a node that is paused, cannot send
    /// or receive, has lost TCP or the database, or has a disk that is full, hangs or fails.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::*;
    /// # fn main() {
    /// simulate(async || {
    ///     let mut cluster = TestCluster::start(1, Shop::new).await.unwrap();
    ///     cluster.node(0).stock.of("tea").add(5).await.unwrap();
    ///
    ///     cluster.inject(0, NodeFault::PowerLoss);
    ///     cluster.repair(0).await.unwrap();
    ///     cluster.ready().await;
    ///     assert_eq!(cluster.node(0).stock.of("tea").count().await, Ok(5));
    /// });
    /// # }
    /// ```
    #[track_caller]
    pub fn inject(&mut self, node: usize, fault: NodeFault) {
        let machine = self.machine(node).clone();
        let network = &machine.world.network;
        let disk = &machine.disk;
        Simulation::note(format_args!("node {node}: {fault:?}"));

        match fault {
            NodeFault::Kill => self.set_running(node, None),
            NodeFault::PowerLoss => {
                // The kill closes the connections. The power is cut afterwards, which discards
                // those packets, so the peers receive nothing.
                self.set_running(node, None);
                network.set_powered(machine.ip, false);
                disk.lose_power();
            }
            NodeFault::Pause => self.running_node(node).set_paused(true),
            // These take effect below, together with the other faults of the node.
            NodeFault::Isolated
            | NodeFault::CannotSend
            | NodeFault::CannotReceive
            | NodeFault::NoTcp
            | NodeFault::RejectsTcp
            | NodeFault::DatabaseSlow(_)
            | NodeFault::NoDatabase
            | NodeFault::NoDatabasePool => {}
            NodeFault::CannotSendTo(peer) | NodeFault::NoTcpTo(peer) => {
                assert!(peer < self.nodes.len(), "there is no node {peer}")
            }
            NodeFault::BadNetwork { delay, loss } => network.impair(machine.ip, delay, loss),
            NodeFault::DiskFull => disk.set_full(true),
            NodeFault::DiskSlow(latency) => disk.set_condition(Condition::Slow(latency)),
            NodeFault::DiskHangs => disk.set_condition(Condition::Hanging),
            NodeFault::DiskFails => disk.set_condition(Condition::Failing),
            NodeFault::DiskCorrupt => {
                if let Some((file, offset)) = disk.corrupt() {
                    Simulation::note(format_args!(
                        "node {node}: damaged {file} at offset {offset}"
                    ));
                }
            }
            NodeFault::ClockJump(seconds) => _ = machine.clock_offset.fetch_add(seconds, Relaxed),
        }

        // The links and the route to the database are computed from all faults in this list.
        self.nodes[node].faults.push(fault);
        self.apply_partition();
        self.apply_database_faults(node);
    }

    fn apply_database_faults(&self, node: usize) {
        let mut route = DatabaseRoute::default();
        for fault in &self.nodes[node].faults {
            if let NodeFault::DatabaseSlow(latency) = fault {
                route.latency = *latency;
            }
            route.lacks_pool |= matches!(fault, NodeFault::NoDatabase | NodeFault::NoDatabasePool);
            route.lacks_dedicated |= *fault == NodeFault::NoDatabase;
        }
        let machine = self.machine(node);
        let mut database = machine.world.database.locked();
        database.set_route(&machine.name, route);
    }

    /// Starts a fault that the seed chooses, on a running node, and returns both. The fault is
    /// never [`DiskCorrupt`](NodeFault::DiskCorrupt), which can destroy the last copy of some data.
    #[track_caller]
    pub fn inject_random(&mut self) -> (usize, NodeFault) {
        let mut peers = self.running();
        let node = peers.remove(below(peers.len()));
        let fault = random_fault(&peers);
        self.inject(node, fault);
        (node, fault)
    }

    /// Ends the faults of a node. If its process is not running or its app has failed, it is
    /// started again. This does not wait until the node is [ready](Self::ready).
    ///
    /// # Errors
    ///
    /// Fails if the node cannot start.
    pub async fn repair(&mut self, node: usize) -> Result<(), Failure> {
        Simulation::note(format_args!("node {node}: repaired"));
        let machine = self.machine(node);
        machine
            .world
            .network
            .impair(machine.ip, Duration::ZERO, 0.0);
        machine.disk.set_full(false);
        machine.disk.set_condition(Condition::Healthy);
        machine.clock_offset.store(0, Relaxed);
        self.nodes[node].faults.clear();
        self.apply_partition();
        self.apply_database_faults(node);
        match &self.nodes[node].running {
            Some(running) if !running.has_exited() => running.set_paused(false),
            _ => {
                self.set_running(node, None);
                self.restart(node).await?;
            }
        }
        Ok(())
    }

    /// Injects and repairs faults that the seed chooses, for at least this long, and then waits
    /// until the cluster is [ready](Self::ready). Run a workload beside it, with a
    /// [`client`](Self::client).
    ///
    /// It uses every [`NodeFault`] except those of TCP and the database, on one or two nodes at a
    /// time. It also cuts the power of all nodes, restarts them in turn, adds and removes nodes, and
    /// stops the database. It corrupts a disk only while the other replicas are intact, so the app
    /// must lose no acknowledged data.
    ///
    /// # Panics
    ///
    /// Panics if a node cannot start, or if the cluster does not recover.
    pub async fn random_faults(&mut self, duration: Duration) {
        let started = Instant::now();
        while started.elapsed() < duration {
            sleep(random_span() / 2).await;
            if let Err(error) = self.random_episode().await {
                panic!("the cluster has not recovered from a fault: {error:#}");
            }
        }
        self.ready().await;
    }

    /// Runs one randomly chosen fault or operation, and ends every fault that it has injected. A
    /// draw that does not apply to this cluster falls through to a fault of one node.
    async fn random_episode(&mut self) -> Result<(), Failure> {
        let nodes = self.running();
        let is_cluster = nodes.len() >= VOTERS;
        let last = nodes[nodes.len() - 1];

        // An arm either runs a whole episode and returns, or leaves faulty nodes to repair below.
        let mut faulty = Vec::new();
        match below(16) {
            0 => {
                self.ready().await;
                return self.rolling_restart().await;
            }
            1 if is_cluster && nodes.len() < NODES_MAX => return self.add().await.map(drop),
            // The first `VOTERS` nodes are the Raft voters, and are never removed.
            2 | 3 if is_cluster && last >= VOTERS && nodes.len() > VOTERS => {
                self.ready().await;
                return self.remove(last).await;
            }
            4 if is_cluster => {
                // The cluster must be ready first, so that the other replicas are intact. A node
                // checks its files when it starts, so the restart leaves no damage for a later
                // episode.
                self.ready().await;
                let node = pick(&nodes);
                self.inject(node, NodeFault::DiskCorrupt);
                sleep(random_span()).await;
                self.inject(node, NodeFault::Kill);
                self.repair(node).await?;
                self.ready().await;
                return Ok(());
            }
            5 => {
                faulty = nodes;
                for &node in &faulty {
                    self.inject(node, NodeFault::PowerLoss);
                }
            }
            6 | 7 if self.database().is_some() => {
                self.database().inspect(TestDatabase::stop);
                sleep(random_span()).await;
                self.database().inspect(TestDatabase::resume);
                return Ok(());
            }
            _ => faulty.push(self.inject_random().0),
        }
        sleep(random_span()).await;

        // A second fault overlaps the first in a third of these episodes.
        if !self.running().is_empty() && below(3) == 0 {
            faulty.push(self.inject_random().0);
            faulty.dedup();
            sleep(random_span()).await;
        }

        for node in faulty {
            self.repair(node).await?;
        }
        Ok(())
    }
}

impl NodeFault {
    /// Returns whether the other nodes are expected to take over the work.
    pub(super) fn disables(&self) -> bool {
        matches!(
            self,
            Self::Pause
                | Self::Isolated
                | Self::CannotSend
                | Self::CannotReceive
                | Self::NoTcp
                | Self::RejectsTcp
                | Self::NoDatabase
                | Self::NoDatabasePool
                | Self::DiskFull
                | Self::DiskHangs
                | Self::DiskFails
        )
    }

    pub(super) fn blocks_sending_to(&self, peer: usize) -> bool {
        matches!(self, Self::Isolated | Self::CannotSend) || *self == Self::CannotSendTo(peer)
    }

    pub(super) fn blocks_tcp_with(&self, peer: usize) -> bool {
        matches!(self, Self::NoTcp | Self::RejectsTcp) || *self == Self::NoTcpTo(peer)
    }

    pub(super) fn blocks_receiving(&self) -> bool {
        matches!(self, Self::Isolated | Self::CannotReceive)
    }
}
