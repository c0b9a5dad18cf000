//! [`TestCluster`].

use std::fmt::{self, Display};
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tempfile::TempDir;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::NodeConfig;
use treewarden_cluster::node::{ConsensusSettings, Key};
use treewarden_cluster::transport::Gate;
use treewarden_runtime::{ActionOrder, Failure, System};

use super::faults::NodeFault;
use super::node::{Build, Running};
use super::simulation::{Machine, Simulation, World};
use crate::app::App;
use crate::base::AppConfig;

/// How long a cluster may take to become ready. It only guards against hangs.
const READY_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_EVERY: Duration = Duration::from_millis(100);
/// Unoptimized nodes on a busy machine would keep losing sessions of the default length.
const SESSION: Duration = Duration::from_secs(10);
pub(super) const VOTERS: usize = 3;
const SIMULATED_PORT: u16 = 7000;

/// Is called when a node starts or stops.
type Observer<T> = Box<dyn Fn(usize, Option<&T>) + Send + Sync>;
type Configure = Box<dyn Fn(AppConfig) -> AppConfig + Send + Sync>;

/// Several nodes of an [`App`] in one process, which a test can kill, restart and partition.
///
/// Each node has its own tokio runtime, system and temporary directory. The nodes run the
/// production code, with real files and loopback sockets, so every message between them is
/// serialized. They use the real clock; do not pause tokio's.
///
/// Inside a [`Simulation`], the same code runs on simulated machines instead. The test can then
/// [advance](Self::advance) time and [inject](Self::inject) many more faults.
///
/// `T` is what the test's `build` function returns on each node, usually the handles of its entity
/// types. Nodes are numbered from 0. A method panics if it is given a node that does not exist or
/// is in the wrong state. Dropping the cluster kills its nodes and deletes their data.
///
/// [Testing](https://github.com/treewarden/treewarden/blob/main/docs/guides/testing.md) has an example.
#[doc(alias = "TestWorkflowEnvironment", alias = "MultiNodeSpec")]
pub struct TestCluster<T> {
    pub(super) nodes: Vec<Slot<T>>,
    pub(super) observers: Vec<Observer<T>>,
    build: Build<T>,
    configure: Configure,
    disk_size: Option<u64>,
    /// The names of the Raft voters. A single process and replicas have none.
    voters: Vec<String>,
    /// The database through which replicas coordinate.
    pub(super) replicas_url: Option<String>,
    key: [u8; 32],
    /// The nodes that are cut off from the others.
    pub(super) isolated: Vec<usize>,
    /// Declared last, so that it is deleted after the nodes have stopped.
    dir: TempDir,
}

pub(super) struct Slot<T> {
    /// `None` outside a simulation.
    machine: Option<Arc<Machine>>,
    pub(super) faults: Vec<NodeFault>,
    pub(super) running: Option<Running<T>>,
    build: Build<T>,
    address: Option<SocketAddr>,
    /// The name at the latest start, and the number of starts. A replica never repeats a name.
    name: Option<String>,
    starts: u32,
    /// A process of another service that uses the machine until this node starts again.
    stranger: Option<Running<()>>,
    gate: Gate,
}

/// The configuration of a [`TestCluster`].
#[must_use = "call `start`"]
pub struct TestClusterBuilder {
    nodes: usize,
    replicas_url: Option<String>,
    configure: Configure,
    disk_size: Option<u64>,
}

impl TestClusterBuilder {
    /// Creates the configuration of a cluster with this many nodes. One node runs as a single
    /// process, without a network. Otherwise there must be at least three, and the first three are
    /// the Raft voters.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::*;
    /// # fn main() {
    /// simulate(async || {
    ///     let builder = TestClusterBuilder::new(1).configure(|config| config.disk_reserve_mib(0));
    ///     let cluster = builder.start(Shop::new).await.unwrap();
    ///     assert_eq!(cluster.node(0).stock.of("tea").add(5).await, Ok(5));
    /// });
    /// # }
    /// ```
    pub fn new(nodes: usize) -> Self {
        let configure = Box::new(|config| config);
        Self {
            nodes,
            replicas_url: None,
            configure,
            disk_size: None,
        }
    }

    /// Makes the nodes [identical replicas](AppConfig::cluster_on_postgres) on this database. There
    /// can then be any number of them. In a simulation, any URL selects the simulated database.
    pub fn cluster_on_postgres(mut self, database_url: impl Into<String>) -> Self {
        self.replicas_url = Some(database_url.into());
        self
    }

    /// Changes each node's configuration, for example to set a
    /// [database](AppConfig::database_url). The app's name is `test`, and its
    /// [session](AppConfig::session) lasts 10 seconds, except in a simulation.
    pub fn configure(
        mut self,
        configure: impl Fn(AppConfig) -> AppConfig + Send + Sync + 'static,
    ) -> Self {
        self.configure = Box::new(configure);
        self
    }

    /// Sets the size of each simulated disk in bytes, so that the app's own data can fill it.
    ///
    /// # Panics
    ///
    /// Panics outside a [`Simulation`].
    #[track_caller]
    pub fn disk_size(mut self, bytes: u64) -> Self {
        World::expect();
        self.disk_size = Some(bytes);
        self
    }

    /// Starts the nodes, and waits until they are [ready](TestCluster::ready). `build` runs at each
    /// start of a node.
    ///
    /// # Errors
    ///
    /// Fails if the number of nodes is 0, if it is 2 with voters, or if a node cannot start.
    pub async fn start<T: Send + 'static>(
        self,
        build: impl Fn(&mut App) -> Result<T, Failure> + Send + Sync + 'static,
    ) -> Result<TestCluster<T>, Failure> {
        let voters = match self.nodes {
            1.. if self.replicas_url.is_some() => Vec::new(),
            1 => Vec::new(),
            VOTERS.. => (0..VOTERS).map(name).collect(),
            _ => return Err(Failure::msg("a test cluster has 1 node, or at least 3")),
        };
        let mut cluster = TestCluster {
            nodes: Vec::new(),
            observers: Vec::new(),
            build: Arc::new(build),
            configure: self.configure,
            disk_size: self.disk_size,
            voters,
            replicas_url: self.replicas_url,
            key: Key::generate()?.to_bytes(),
            isolated: Vec::new(),
            dir: tempfile::Builder::new().prefix("treewarden-").tempdir()?,
        };
        for _ in 0..self.nodes {
            cluster.push().await?;
        }
        cluster.ready().await;
        Ok(cluster)
    }
}

fn name(node: usize) -> String {
    format!("n{node}")
}

impl<T: Send + 'static> TestCluster<T> {
    /// Starts a cluster with the default configuration. See [`TestClusterBuilder`].
    ///
    /// # Errors
    ///
    /// See [`TestClusterBuilder::start`].
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::TestCluster;
    /// # #[tokio::main]
    /// # async fn main() -> Result<(), Failure> {
    /// let cluster = TestCluster::start(1, |app| Ok(app.entities::<Stock>()?)).await?;
    /// let stock = cluster.node(0);
    /// assert_eq!(stock.of("tea").add(5).await?, 5);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn start(
        nodes: usize,
        build: impl Fn(&mut App) -> Result<T, Failure> + Send + Sync + 'static,
    ) -> Result<Self, Failure> {
        TestClusterBuilder::new(nodes).start(build).await
    }

    /// Returns what `build` has returned at this node's latest start.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::*;
    /// # fn main() {
    /// simulate(async || {
    ///     let cluster = TestCluster::start(1, Shop::new).await.unwrap();
    ///     let shop: &Shop = cluster.node(0);
    ///     assert_eq!(shop.stock.of("tea").add(5).await, Ok(5));
    /// });
    /// # }
    /// ```
    #[track_caller]
    pub fn node(&self, node: usize) -> &T {
        &self.running_node(node).parts().built
    }

    /// Returns a node's system, for its health, metrics and operator actions.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::*;
    /// # fn main() {
    /// simulate(async || {
    ///     let cluster = TestCluster::start(1, Shop::new).await.unwrap();
    ///     assert!(cluster.system(0).health().is_ready());
    /// });
    /// # }
    /// ```
    #[track_caller]
    pub fn system(&self, node: usize) -> &System {
        &self.running_node(node).parts().system
    }

    /// Returns a node's data directory. In a simulation, only that node can open it.
    pub fn data_dir(&self, node: usize) -> PathBuf {
        match self.nodes.get(node).and_then(|slot| slot.machine.as_ref()) {
            Some(machine) => machine.disk.home.clone(),
            None => self.dir.path().join(name(node)),
        }
    }

    /// Returns the numbers of the running nodes.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::*;
    /// # fn main() {
    /// simulate(async || {
    ///     let cluster = TestCluster::start(1, Shop::new).await.unwrap();
    ///     assert_eq!(cluster.running(), [0]);
    /// });
    /// # }
    /// ```
    pub fn running(&self) -> Vec<usize> {
        let all = 0..self.nodes.len();
        all.filter(|&node| self.nodes[node].running.is_some())
            .collect()
    }

    /// Returns the node that owns a key, according to the first running node that is not isolated.
    /// Returns `None` while the key has no owner.
    pub fn owner(&self, key: impl Display) -> Option<usize> {
        let observer = *self.connected().first()?;
        let Some(sharding) = &self.running_node(observer).parts().sharding else {
            return Some(observer);
        };
        let owner = self
            .running_node(observer)
            .inspect(|_| sharding.locate(&key.to_string()))
            .owner?;
        (0..self.nodes.len()).find(|&node| self.is_named(&owner, node))
    }

    /// Stops a node at once, as if its process had been killed. It hands over no ranges and does
    /// not leave the cluster. Its files stay, including writes that were not synced.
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
    ///     cluster.kill(0);
    ///     cluster.restart(0).await.unwrap();
    ///     cluster.ready().await;
    ///     assert_eq!(cluster.node(0).stock.of("tea").count().await, Ok(5));
    /// });
    /// # }
    /// ```
    #[track_caller]
    pub fn kill(&mut self, node: usize) {
        Simulation::note(format_args!("node {node}: Kill"));
        drop(self.take(node));
    }

    /// Stops a node gracefully, as `SIGTERM` would. Its ranges move to the other nodes.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::*;
    /// # fn main() {
    /// simulate(async || {
    ///     let mut cluster = TestCluster::start(1, Shop::new).await.unwrap();
    ///     cluster.stop(0).await;
    ///     assert!(cluster.running().is_empty());
    /// });
    /// # }
    /// ```
    pub async fn stop(&mut self, node: usize) {
        Simulation::note(format_args!("node {node}: stopping"));
        self.take(node).stop().await;
    }

    /// Starts a node that was killed or stopped, with its data. It does not wait until the node is
    /// [ready](Self::ready).
    ///
    /// # Errors
    ///
    /// Fails if the node cannot start.
    pub async fn restart(&mut self, node: usize) -> Result<(), Failure> {
        assert!(self.nodes[node].running.is_none(), "node {node} is running");
        Simulation::note(format_args!("node {node}: starting"));
        let config = self.config(node)?;
        let slot = &mut self.nodes[node];
        slot.stranger = None;
        let running = Running::start(
            &name(node),
            slot.machine.as_ref(),
            config,
            slot.build.clone(),
        )
        .await?;
        slot.address = running.address();
        slot.name = running.name();
        slot.starts += 1;
        slot.faults.retain(|fault| *fault != NodeFault::Pause);
        self.set_running(node, Some(running));
        self.apply_partition();
        Ok(())
    }

    /// Like [`restart`](Self::restart), with another version of the program. Use it to test a
    /// rolling upgrade. Later restarts of this node use that version too.
    ///
    /// # Errors
    ///
    /// Fails if the node cannot start.
    pub async fn restart_with(
        &mut self,
        node: usize,
        build: impl Fn(&mut App) -> Result<T, Failure> + Send + Sync + 'static,
    ) -> Result<(), Failure> {
        self.nodes[node].build = Arc::new(build);
        self.restart(node).await
    }

    /// Starts another node, and returns its number.
    ///
    /// # Errors
    ///
    /// Fails if the node cannot start, or if the app runs as a single process.
    pub async fn add(&mut self) -> Result<usize, Failure> {
        if !self.is_cluster() {
            return Err(Failure::msg("a single process cannot be given more nodes"));
        }
        self.push().await
    }

    /// Removes a running node permanently, as `treewarden nodes remove` does, and then stops it.
    ///
    /// # Errors
    ///
    /// Fails if the other nodes cannot take its work, or have not done so after two minutes.
    pub async fn remove(&mut self, node: usize) -> Result<(), Failure> {
        Simulation::note(format_args!("node {node}: removing"));
        if self.replicas_url.is_none() {
            remove(self.system(node).clone(), name(node)).await?;
        }
        self.stop(node).await;
        Ok(())
    }

    /// Stops and restarts each running node in turn, and waits until the cluster is
    /// [ready](Self::ready) after each.
    ///
    /// # Errors
    ///
    /// Fails if a node cannot start.
    pub async fn rolling_restart(&mut self) -> Result<(), Failure> {
        for node in self.running() {
            self.stop(node).await;
            self.restart(node).await?;
            self.ready().await;
        }
        Ok(())
    }

    /// Runs a task in a node's process, until it finishes or the node stops.
    ///
    /// In a simulation, use it for code that needs the node's clock, disk or network. Entity calls,
    /// views, `Admin`, health checks, metrics and operator actions do not need it.
    #[track_caller]
    pub fn spawn<R: Send + 'static>(
        &self,
        node: usize,
        task: impl Future<Output = R> + Send + 'static,
    ) -> JoinHandle<R> {
        self.running_node(node).spawn(Box::pin(task))
    }

    /// Cuts the network between these nodes and all others, in both directions. It replaces the
    /// previous partition.
    pub fn partition(&mut self, nodes: &[usize]) {
        assert!(nodes.iter().all(|&node| node < self.nodes.len()));
        Simulation::note(format_args!("isolated nodes: {nodes:?}"));
        self.isolated = nodes.to_vec();
        self.apply_partition();
    }

    /// Ends the partition.
    pub fn heal(&mut self) {
        self.partition(&[]);
    }

    /// Waits until all running nodes that are not isolated are ready, and own all ranges between
    /// them with their stores open and no move in progress.
    ///
    /// # Panics
    ///
    /// Panics with the remaining problems after two minutes.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::*;
    /// # fn main() {
    /// Simulation::new().ranges(&[8]).run(async || {
    ///     let mut cluster = TestCluster::start(3, Shop::new).await.unwrap();
    ///     let owner = cluster.owner("tea").expect("the cluster is ready");
    ///     let tea = cluster.node((owner + 1) % 3).stock.of("tea");
    ///     tea.add(5).await.unwrap();
    ///
    ///     cluster.kill(owner);
    ///     cluster.ready().await;
    ///     assert_eq!(tea.count().await, Ok(5));
    /// });
    /// # }
    /// ```
    pub async fn ready(&self) {
        let deadline = Instant::now() + READY_TIMEOUT;
        loop {
            let problems = self.problems();
            if problems.is_empty() {
                return;
            }
            let is_in_time = Instant::now() < deadline;
            assert!(is_in_time, "the cluster is not ready: {problems:#?}");
            sleep(POLL_EVERY).await;
        }
    }

    /// Returns the reasons why the cluster is not [ready](Self::ready). It checks only the
    /// connected nodes: those that run, and that neither a partition nor a fault disables.
    fn problems(&self) -> Vec<String> {
        let connected = self.connected();
        let mut problems = Vec::new();
        for &node in &connected {
            let running = self.running_node(node);
            let parts = running.parts();
            let unready = parts.system.health().read().into_iter();
            let unready = unready.filter(|problem| problem.blocks_readiness);
            problems.extend(unready.map(|problem| format!("node {node}: {problem}")));

            // Each node must see that exactly the connected nodes own ranges, and that none moves.
            let report = running.inspect(|parts| Some(parts.sharding.as_ref()?.report()));
            // A single process has no sharding.
            let Some(report) = report else {
                continue;
            };
            let owners = report.nodes.iter().filter(|(_, node)| node.ranges > 0);
            let owners: Vec<&String> = owners.map(|(owner, _)| owner).collect();
            let owns = |&node: &usize| owners.iter().any(|owner| self.is_named(owner, node));
            let is_settled = report.has_session
                && report.unowned == 0
                && report.nodes.values().all(|node| node.arriving == 0)
                && owners.len() == connected.len()
                && connected.iter().all(owns);
            if !is_settled {
                problems.push(format!("node {node}: {report}"));
            }

            // A node owns a range before it has opened the store of that range.
            let own = report
                .ranges
                .iter()
                .filter(|range| range.owner.as_ref() == Some(&report.node));
            let own = own.map(|range| range.range);
            if let Some(stores) = &parts.stores
                && !stores.are_open(own)
            {
                problems.push(format!("node {node}: some of its stores are not open"));
            }
        }

        problems
    }

    /// Copies the database of identical replicas, and starts another service on the copy. Its first
    /// replica gets the address of the stopped `node`. It has the same secrets, the same names of
    /// nodes, and default settings. Drop it before you restart `node`.
    ///
    /// # Errors
    ///
    /// Fails if the nodes are not identical replicas, or if the new replica cannot start.
    ///
    /// # Panics
    ///
    /// Panics outside a [`Simulation`], or if `node` is running.
    pub async fn start_copy(&self, node: usize) -> Result<Self, Failure> {
        self.start_copy_with(node, self.build.clone()).await
    }

    /// Like [`start_copy`](Self::start_copy), without the app's code, whose effects a test observes.
    pub(super) async fn give_address_to_copy(&mut self, node: usize) -> Result<(), Failure> {
        let mut copy = self.start_copy_with(node, Arc::new(|_| Ok(()))).await?;
        self.nodes[node].stranger = copy.nodes[0].running.take();
        Ok(())
    }

    async fn start_copy_with<U: Send + 'static>(
        &self,
        node: usize,
        build: Build<U>,
    ) -> Result<TestCluster<U>, Failure> {
        assert!(self.nodes[node].running.is_none(), "node {node} is running");
        let Some(url) = &self.replicas_url else {
            return Err(Failure::msg("only identical replicas can be copied"));
        };
        Simulation::note(format_args!("node {node}: a copy gets its address"));
        let machine = self.machine(node).clone();
        let url = machine.world.database.locked().copy(url);
        let mut copy = TestCluster {
            nodes: Vec::new(),
            observers: Vec::new(),
            build,
            configure: Box::new(|config| config),
            disk_size: None,
            voters: Vec::new(),
            replicas_url: Some(url),
            key: self.key,
            isolated: Vec::new(),
            dir: tempfile::Builder::new().prefix("treewarden-").tempdir()?,
        };
        copy.push_on(Some(machine)).await?;
        Ok(copy)
    }

    async fn push(&mut self) -> Result<usize, Failure> {
        let node = self.nodes.len();
        let machine = World::current().map(|world| Machine::new(&world, &name(node)));
        self.push_on(machine.inspect(|machine| machine.disk.set_size(self.disk_size)))
            .await
    }

    async fn push_on(&mut self, machine: Option<Arc<Machine>>) -> Result<usize, Failure> {
        let node = self.nodes.len();
        self.nodes.push(Slot {
            machine,
            faults: Vec::new(),
            running: None,
            build: self.build.clone(),
            address: None,
            name: None,
            starts: 0,
            stranger: None,
            gate: Gate::new(),
        });
        self.restart(node).await.map(|()| node)
    }

    pub(super) fn is_cluster(&self) -> bool {
        !self.voters.is_empty() || self.replicas_url.is_some()
    }

    fn is_named(&self, owner: &str, node: usize) -> bool {
        self.nodes[node].name.as_deref() == Some(owner)
    }

    /// Returns the configuration for the next start of a node. The test's `configure` is applied
    /// last, so that it can override every setting.
    fn config(&self, node: usize) -> Result<AppConfig, Failure> {
        let dir = self.data_dir(node);
        let mut config = AppConfig::new("test").data_dir(&dir);
        if !self.is_cluster() {
            return Ok((self.configure)(config));
        }

        let slot = &self.nodes[node];
        // A real node is a seed only while it runs, because another program can take its address.
        // That cannot happen in a simulation, where all other nodes are seeds.
        let is_seed = |other: &&Slot<T>| {
            other.running.is_some() || other.machine.is_some() && other.address != slot.address
        };
        let others = self.nodes.iter().filter(is_seed);
        let settings = if let Some(url) = &self.replicas_url {
            // Replicas find each other through the database, so they need no seeds.
            config = config.database_url(url).cluster_on_postgres();
            // A replica never repeats a name, so each start gets a new one.
            NodeConfig::new("test", format!("{}-{}", name(node), slot.starts))
        } else {
            NodeConfig::new("test", name(node))
                .seeds(others.filter_map(|slot| slot.address))
                .consensus(ConsensusSettings::new(&self.voters, dir.join("consensus"))?)
        };
        let mut settings = settings
            .key(Key::from_bytes(self.key))
            .plaintext_links_on_loopback();

        // The simulated network applies partitions itself, and virtual time does not depend on the
        // load. A simulated node thus needs neither a gate nor a longer session.
        if let Some(machine) = &slot.machine {
            let settings = settings.listen(SocketAddr::new(machine.ip, SIMULATED_PORT));
            return Ok((self.configure)(config.node(settings)));
        }

        // A node keeps its address, unless another program has taken it.
        let is_free = |&address: &SocketAddr| {
            TcpListener::bind(address).is_ok() && UdpSocket::bind(address).is_ok()
        };
        if let Some(address) = slot.address.filter(is_free) {
            settings = settings.listen(address);
        }
        config = config
            .node(settings.gate(slot.gate.clone()))
            .session(SESSION);
        Ok((self.configure)(config))
    }

    /// Sets each direction of each link according to the partition and the faults of both nodes. It
    /// also heals the links that are no longer affected.
    pub(super) fn apply_partition(&self) {
        for (node, slot) in self.nodes.iter().enumerate() {
            for (other, peer) in self.nodes.iter().enumerate() {
                let is_cut = self.isolated.contains(&node) != self.isolated.contains(&other);
                // Only simulated nodes have machines and faults. A node always reaches itself.
                if let Some(from) = &slot.machine
                    && let Some(to) = &peer.machine
                {
                    let is_cut = is_cut
                        || slot
                            .faults
                            .iter()
                            .any(|fault| fault.blocks_sending_to(other))
                        || peer.faults.iter().any(NodeFault::blocks_receiving);
                    let lacks_tcp = slot.faults.iter().any(|fault| fault.blocks_tcp_with(other))
                        || peer.faults.iter().any(|fault| fault.blocks_tcp_with(node));
                    let network = &from.world.network;
                    network.set_cut(from.ip, to.ip, is_cut && node != other);
                    network.set_tcp_cut(from.ip, to.ip, lacks_tcp && node != other);
                    let mut faults = slot.faults.iter().chain(&peer.faults);
                    let is_rejected = faults.any(|fault| *fault == NodeFault::RejectsTcp);
                    network.set_rejected(from.ip, to.ip, is_rejected && node != other);
                    continue;
                }

                // Outside a simulation, a node's gate blocks the addresses of its peers. A peer
                // that has not started yet has no address, and its start calls this function again.
                match peer.address {
                    Some(address) if is_cut => slot.gate.cut(address),
                    Some(address) => slot.gate.heal(address),
                    None => {}
                }
            }
        }
    }

    fn connected(&self) -> Vec<usize> {
        let mut nodes = self.running();
        nodes.retain(|node| !self.isolated.contains(node));
        let disables = |fault: &NodeFault| match fault {
            NodeFault::DiskFull | NodeFault::DiskHangs | NodeFault::DiskFails => {
                self.replicas_url.is_none()
            }
            other => other.disables(),
        };
        nodes.retain(|&node| !self.nodes[node].faults.iter().any(disables));
        nodes
    }

    #[track_caller]
    pub(super) fn running_node(&self, node: usize) -> &Running<T> {
        match &self.nodes[node].running {
            Some(running) => running,
            None => panic!("node {node} is not running"),
        }
    }

    #[track_caller]
    pub(super) fn machine(&self, node: usize) -> &Arc<Machine> {
        let machine = self.nodes[node].machine.as_ref();
        machine.expect("this works only in a simulation; run the test with `simulate`")
    }

    /// Replaces a node's process, and kills the previous one.
    pub(super) fn set_running(&mut self, node: usize, running: Option<Running<T>>) {
        let built = running.as_ref().map(|running| &running.parts().built);
        self.observers
            .iter()
            .for_each(|observe| observe(node, built));
        self.nodes[node].running = running;
    }

    #[track_caller]
    fn take(&mut self, node: usize) -> Running<T> {
        let running = self.nodes[node].running.take();
        self.set_running(node, None);
        match running {
            Some(running) => running,
            None => panic!("node {node} is not running"),
        }
    }
}

async fn remove(system: System, node: String) -> Result<(), Failure> {
    let act = |verb| {
        let mut actions = system.actions().all().into_iter();
        let action = actions.find(|action| &*action.path == "nodes" && action.verb == verb);
        let action = action.ok_or_else(|| Failure::msg("a single process cannot be removed"));
        action.map(|action| action.act(ActionOrder::by("test").value(&node)))
    };
    act("remove")?.await?;
    let deadline = Instant::now() + READY_TIMEOUT;
    loop {
        let progress: serde_json::Value = serde_json::from_str(&act("progress.json")?.await?)?;
        if progress["is_done"] == true {
            return Ok(());
        }
        if Instant::now() >= deadline {
            let text = progress["text"].as_str().unwrap_or_default();
            return Err(Failure::msg(format!("failed to remove {node}: {text}")));
        }
        sleep(POLL_EVERY).await;
    }
}

impl<T> fmt::Debug for TestCluster<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TestCluster")
            .field("nodes", &self.nodes.len())
            .field("dir", &self.dir.path())
            .finish_non_exhaustive()
    }
}

impl fmt::Debug for TestClusterBuilder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TestClusterBuilder")
            .field("nodes", &self.nodes)
            .finish_non_exhaustive()
    }
}
