//! [`TestCluster`], for a cluster of plain actors: names, keys, singletons and topics without an app.

use std::cell::Cell;
use std::fmt;
use std::net::SocketAddr;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use treewarden_base::random::Random;
use treewarden_cluster::membership::State;
use treewarden_cluster::node::Key;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_runtime::{Failure, System};
use treewarden_testkit::machines::network::Network;
use treewarden_testkit::machines::process::{Process, begin_round};

/// The virtual time after which a wait fails the test.
const WAIT_MAX: Duration = Duration::from_mins(10);
const PORT: u16 = 7000;
const SEED: u64 = 1;

type Work<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;
type Build<T> = Rc<dyn Fn(Arc<Node>) -> Work<'static, Result<T, Failure>>>;

/// Several [`Node`]s in virtual time, which a test can kill, restart and partition.
///
/// Each node runs the production code with the default configuration, on its own paused tokio runtime
/// and a simulated network. The nodes run only during the calls of this type, so use it in a plain
/// `#[test]`. Their actors cannot open real sockets or use dedicated threads.
///
/// `T` is what the test's `build` function returns on each node, usually some handles. Use them only
/// [on](Self::on) their own node. Nodes are numbered from 0, and named `n0`, `n1` and so on.
///
/// # Panics
///
/// A method panics if it is given a node that does not exist or is in the wrong state, or if it has
/// waited for ten minutes of virtual time.
///
/// # Examples
///
/// ```
/// use treewarden::{prelude::*, testkit::plain::TestCluster};
///
/// # fn main() -> Result<(), Failure> {
/// let mut cluster = TestCluster::start(3, async |node| Ok(node))?;
/// cluster.kill(2);
/// cluster.restart(2)?;
/// cluster.ready();
/// assert!(cluster.on(0, async |node| node.member("n2").is_some()));
/// # Ok(())
/// # }
/// ```
pub struct TestCluster<T> {
    machines: Vec<Machine<T>>,
    network: Arc<Network>,
    now: Cell<Duration>,
    random: Random,
    build: Build<T>,
    /// The nodes that are cut off from the others.
    isolated: Vec<usize>,
}

struct Machine<T> {
    address: SocketAddr,
    /// This is dropped before the program, so that dropping its handles sends nothing.
    process: Option<Process>,
    program: Option<Program<T>>,
}

struct Program<T> {
    node: Arc<Node>,
    built: T,
}

impl<T: 'static> TestCluster<T> {
    /// Starts the nodes together, and waits until they are [ready](Self::ready). `build` runs at each
    /// start of a node, and starts the node's trees in [its system](Node::system).
    ///
    /// # Errors
    ///
    /// Fails if `nodes` is 0, if the caller is in a tokio runtime, or if a node cannot start.
    #[track_caller]
    pub fn start(
        nodes: usize,
        build: impl AsyncFn(Arc<Node>) -> Result<T, Failure> + 'static,
    ) -> Result<Self, Failure> {
        if nodes == 0 {
            return Err(Failure::msg("a test cluster needs at least 1 node"));
        }
        if tokio::runtime::Handle::try_current().is_ok() {
            return Err(Failure::msg(
                "a test cluster has its own runtimes; use `#[test]` instead of `#[tokio::test]`",
            ));
        }

        let network = Arc::new(Network::new(SEED, |_, _, _| {}));
        let machine = |_| Machine {
            address: SocketAddr::new(network.add_machine(), PORT),
            process: None,
            program: None,
        };
        let build = Rc::new(build);
        let mut cluster = Self {
            machines: (0..nodes).map(machine).collect(),
            network,
            now: Cell::default(),
            random: Random::new(SEED),
            build: Rc::new(move |node| {
                let build = build.clone();
                Box::pin(async move { build(node).await })
            }),
            isolated: Vec::new(),
        };

        cluster.start_together(&Vec::from_iter(0..nodes))?;
        cluster.ready();
        Ok(cluster)
    }

    /// Runs `task` on a node with what `build` has returned there, while all nodes keep running.
    #[track_caller]
    pub fn on<R>(&self, node: usize, task: impl AsyncFnOnce(&T) -> R) -> R {
        let built = &self.program(node).built;
        let work: Work<'_, R> = Box::pin(async move { task(built).await });
        self.finish(vec![(node, work)]).remove(0)
    }

    /// Lets all nodes run for this much virtual time, rounded up by at most 40 ms.
    pub fn advance(&self, time: Duration) {
        let end = self.now.get().saturating_add(time);
        while self.now.get() < end {
            self.run_round(|_, _| {});
        }
    }

    /// Waits until the running nodes that are not cut off are ready, and have exactly each other as
    /// members. Keys and singletons may still be moving, and calls wait for them as usual.
    #[track_caller]
    pub fn ready(&self) {
        let deadline = self.now.get() + WAIT_MAX;
        while let Some(problem) = self.problem() {
            assert!(
                self.now.get() < deadline,
                "the cluster is not ready: {problem}"
            );
            self.run_round(|_, _| {});
        }
    }

    /// Stops a node at once, as if its process had been killed.
    #[track_caller]
    pub fn kill(&mut self, node: usize) {
        self.program(node);
        self.machines[node].process = None;
        self.machines[node].program = None;
    }

    /// Stops a node gracefully: it shuts its system down, and leaves the cluster.
    #[track_caller]
    pub fn stop(&mut self, node: usize) {
        let stopping = self.program(node).node.clone();
        let work: Work<'_, ()> = Box::pin(async move {
            stopping.system().shutdown().await;
            stopping.shutdown().await;
        });
        self.finish(vec![(node, work)]);
        self.kill(node);
    }

    /// Starts a node that was killed or stopped. It does not wait until the node is
    /// [ready](Self::ready).
    ///
    /// # Errors
    ///
    /// Fails if the node cannot start.
    #[track_caller]
    pub fn restart(&mut self, node: usize) -> Result<(), Failure> {
        assert!(
            self.machines[node].program.is_none(),
            "node {node} is running"
        );
        self.start_together(&[node])
    }

    /// Cuts these nodes off from the others, in place of any earlier partition. They still reach each
    /// other.
    #[track_caller]
    pub fn partition(&mut self, nodes: &[usize]) {
        let exists = |node: &usize| *node < self.machines.len();
        assert!(nodes.iter().all(exists), "not all of {nodes:?} are nodes");

        self.isolated = nodes.to_vec();
        for (one, from) in self.machines.iter().enumerate() {
            for (other, to) in self.machines.iter().enumerate() {
                let is_cut = nodes.contains(&one) != nodes.contains(&other);
                self.network
                    .set_cut(from.address.ip(), to.address.ip(), is_cut);
            }
        }
    }

    /// Ends the partition.
    pub fn heal(&mut self) {
        self.partition(&[]);
    }

    /// Starts these nodes at the same time, because `build` may wait for other members.
    #[track_caller]
    fn start_together(&mut self, nodes: &[usize]) -> Result<(), Failure> {
        let mut starts = Vec::new();
        for &node in nodes {
            let ip = self.machines[node].address.ip();
            let seed = self.random.next_u64();
            let process = Process::start(&self.network, ip, self.now.get(), seed);
            self.machines[node].process = Some(process);

            let config = self.config(node);
            let build = self.build.clone();
            let start: Work<'_, Result<_, Failure>> = Box::pin(async move {
                let node = Arc::new(Node::start(&System::new("test"), config).await?);
                let built = build(node.clone()).await?;
                Ok(Program { node, built })
            });
            starts.push((node, start));
        }

        let mut result = Ok(());
        for (&node, started) in nodes.iter().zip(self.finish(starts)) {
            match started {
                Ok(program) => self.machines[node].program = Some(program),
                Err(failure) => {
                    self.machines[node].process = None;
                    result = result.and(Err(failure));
                }
            }
        }
        result
    }

    fn config(&self, node: usize) -> NodeConfig {
        let config = NodeConfig::new("test", format!("n{node}"))
            .listen(self.machines[node].address)
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback();

        // A node that has seeds is not ready while it is alone.
        if self.machines.len() == 1 {
            return config;
        }
        config.seeds(self.machines.iter().map(|machine| machine.address))
    }

    #[track_caller]
    fn program(&self, node: usize) -> &Program<T> {
        match &self.machines[node].program {
            Some(program) => program,
            None => panic!("node {node} is not running"),
        }
    }

    /// Returns the first reason why the cluster is not [ready](Self::ready).
    fn problem(&self) -> Option<String> {
        let connected = || {
            let machines = self.machines.iter().enumerate();
            machines
                .filter(|(number, _)| !self.isolated.contains(number))
                .filter_map(|(_, machine)| machine.process.as_ref().zip(machine.program.as_ref()))
        };

        connected().find_map(|(process, Program { node, .. })| {
            let id = node.id();
            let ids = connected().map(|(_, other)| other.node.id());
            let others = Vec::from_iter(ids.filter(|other| *other != id));
            let mut members = node.members();
            members.retain(|member| !member.state.is_down());
            let knows_the_others = members.len() == others.len()
                && members
                    .iter()
                    .all(|member| member.state == State::Alive && others.contains(&member.id));
            if !knows_the_others {
                return Some(format!("{id} has the members {members:?}"));
            }

            // Health checks read the node's clock.
            let problems = process.block_on(async { node.system().health().read() });
            let problem = problems.iter().find(|problem| problem.blocks_readiness)?;
            Some(format!("{id}: {problem}"))
        })
    }

    /// Polls each future on its node until all have finished, and returns their outputs in order.
    #[track_caller]
    fn finish<R>(&self, mut works: Vec<(usize, Work<'_, R>)>) -> Vec<R> {
        let mut outputs = Vec::from_iter(works.iter().map(|_| None));
        let deadline = self.now.get() + WAIT_MAX;

        while let Some(pending) = outputs.iter().position(Option::is_none) {
            let node = works[pending].0;
            assert!(
                self.now.get() < deadline,
                "the task on node {node} has not finished in {WAIT_MAX:?}"
            );

            self.run_round(|running, cx| {
                for ((node, work), output) in works.iter_mut().zip(&mut outputs) {
                    if *node == running
                        && output.is_none()
                        && let Poll::Ready(value) = work.as_mut().poll(cx)
                    {
                        *output = Some(value);
                    }
                }
            });
        }
        outputs.into_iter().flatten().collect()
    }

    /// Runs each node for one round. `poll` runs inside each, with the node's number.
    fn run_round(&self, mut poll: impl FnMut(usize, &mut std::task::Context<'_>)) {
        let start = self.now.get();
        let end = begin_round(&self.network, start);
        for (node, machine) in self.machines.iter().enumerate() {
            if let Some(process) = &machine.process {
                process.run_round_with(start, end, &mut |cx| poll(node, cx));
            }
        }
        self.now.set(end);
    }
}

impl<T> fmt::Debug for TestCluster<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TestCluster")
            .field("nodes", &self.machines.len())
            .field("now", &self.now.get())
            .finish_non_exhaustive()
    }
}
