//! A cluster of simulated machines. Every node has the same seeds, which by default are all machines.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::Instant;
use treewarden_base::random::{Random, mix};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::NodeConfig;
use treewarden_cluster::agent::{Agent, AgentHandle, ResolveFuture, Resolver, Seed};
use treewarden_cluster::membership::{Config, State};
use treewarden_cluster::node::{Key, Preset};
use treewarden_cluster::remote::LinkConfig;
use treewarden_runtime::MessageContext;
use treewarden_runtime::plumbing::YieldNow;
use treewarden_testkit::machines::network::Network;

use super::process::{Process, begin_round};
use super::program::{Job, Journal, LEADER, Program, Term, WORKERS, Worker};

pub(super) const SECOND: Duration = Duration::from_secs(1);
/// The virtual time after which a wait fails the test.
const WAIT_MAX: Duration = Duration::from_secs(120);

/// Runs a task as a handler does after the deadline of its message has passed.
pub(super) async fn past_deadline<T>(task: impl Future<Output = T>) -> T {
    let context = MessageContext::new().with_deadline(Instant::now());
    context.scope(task).await
}

/// What a machine runs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Kind {
    Candidate,
    /// A node that lacks the singleton's child.
    Plain,
    /// A member that only gossips, like `treewarden member`.
    Watcher,
}

/// The order of a graceful stop.
#[derive(Clone, Copy, Debug)]
pub(super) enum Stop {
    /// The order of `supervisor::run`.
    TreeFirst,
    NodeFirst,
    /// The order of `System::shutdown`, which stops the newest tree or actor first.
    System,
}

/// The seeds of all nodes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Seeds {
    /// The addresses of up to this many machines, from the first one on.
    First(usize),
    /// A name that lists each machine from its start until its graceful stop.
    Name,
}

/// The addresses of that name.
#[derive(Debug, Default)]
struct Name(Mutex<BTreeSet<SocketAddr>>);

impl Resolver for Name {
    fn resolve<'r>(&'r self, _: &'r str) -> ResolveFuture<'r> {
        Box::pin(async { Ok(self.0.locked().iter().copied().collect()) })
    }
}

struct Member {
    /// This is dropped first, so that dropping the handles sends nothing.
    process: Process,
    agent: AgentHandle,
    /// `None` for a watcher.
    program: Option<Program>,
    is_paused: bool,
}

pub(super) struct Cluster {
    pub(super) random: Random,
    pub(super) now: Duration,
    pub(super) journal: Arc<Journal>,
    /// The settings of the nodes that start from now on.
    pub(super) links: LinkConfig,
    pub(super) preset: Preset,
    pub(super) seeds: Seeds,
    pub(super) members_min: Option<usize>,
    pub(super) leave_linger: Option<Duration>,
    /// Whether the next node starts without seeds, and so founds the cluster.
    pub(super) founds: bool,
    network: Arc<Network>,
    addresses: Vec<SocketAddr>,
    name: Arc<Name>,
    members: Vec<Option<Member>>,
    /// The machines whose links are stalled, each with the end of its stall.
    stalls: Vec<(usize, Duration)>,
    timeline: Vec<String>,
}

impl Cluster {
    /// Creates machines on which nothing runs yet. The singleton takes `cleanup` to stop.
    pub(super) fn new(seed: u64, machines: usize, cleanup: Duration) -> Self {
        let network = Arc::new(Network::new(seed, |_, _, _| {}));
        let address = |_| SocketAddr::new(network.add_machine(), 7001);
        Self {
            random: Random::new(mix(seed)),
            now: Duration::ZERO,
            journal: Arc::new(Journal {
                cleanup,
                ..Journal::default()
            }),
            links: LinkConfig::default(),
            preset: Preset::Lan,
            seeds: Seeds::First(machines),
            name: Arc::default(),
            members_min: None,
            leave_linger: None,
            founds: false,
            addresses: (0..machines).map(address).collect(),
            members: (0..machines).map(|_| None).collect(),
            network,
            stalls: Vec::new(),
            timeline: vec![format!("seed {seed}, cleanup {cleanup:?}")],
        }
    }

    pub(super) fn note(&mut self, event: String) {
        self.timeline.push(format!("{:?}: {event}", self.now));
    }

    fn member(&self, machine: usize) -> &Member {
        self.members[machine].as_ref().expect("the machine runs")
    }

    pub(super) fn program(&self, machine: usize) -> &Program {
        let program = self.member(machine).program.as_ref();
        program.expect("the machine is not a watcher")
    }

    /// Returns the machines that have a process.
    pub(super) fn running(&self) -> Vec<usize> {
        let machines = 0..self.members.len();
        machines
            .filter(|machine| self.members[*machine].is_some())
            .collect()
    }

    /// Returns the running machines, except for watchers.
    pub(super) fn nodes(&self) -> Vec<usize> {
        let mut machines = self.running();
        machines.retain(|machine| self.member(*machine).program.is_some());
        machines
    }

    // Time.

    fn run_round(&mut self) {
        while let Some(position) = self.stalls.iter().position(|(_, end)| *end <= self.now) {
            let (machine, _) = self.stalls.remove(position);
            self.stall_links(machine, false);
        }

        let end = begin_round(&self.network, self.now);
        for member in self.members.iter().flatten() {
            if !member.is_paused {
                member.process.run_round(self.now, end);
            }
        }
        self.now = end;

        let terms = self.journal.terms.locked();
        let is_holder = |term: &&Term| term.ended_at.is_none() && !term.may_overlap;
        assert!(terms.iter().filter(is_holder).count() <= 1, "two holders");
        assert!(terms.iter().all(|term| term.has_name), "the name was taken");
    }

    #[track_caller]
    pub(super) fn run_until(&mut self, what: &str, mut is_done: impl FnMut(&Self) -> bool) {
        let deadline = self.now + WAIT_MAX;
        while !is_done(self) {
            assert!(self.now < deadline, "timed out waiting until {what}");
            self.run_round();
        }
    }

    pub(super) fn run_for(&mut self, time: Duration) {
        let end = self.now + time;
        while self.now < end {
            self.run_round();
        }
    }

    /// Starts a task on a machine. Pass the result to [`join`](Self::join).
    pub(super) fn spawn<T: Send + 'static>(
        &self,
        machine: usize,
        task: impl Future<Output = T> + Send + 'static,
    ) -> oneshot::Receiver<T> {
        let (send_output, output) = oneshot::channel();
        self.member(machine).process.block_on(async {
            treewarden_base::task::spawn(async { send_output.send(task.await).is_ok() });
        });
        output
    }

    #[track_caller]
    pub(super) fn join<T>(&mut self, mut output: oneshot::Receiver<T>) -> T {
        self.run_until("a task has finished", |_| !output.is_empty());
        output.try_recv().unwrap()
    }

    /// Runs a task in the program of a machine, while the whole cluster keeps running.
    #[track_caller]
    pub(super) fn on<F>(&mut self, machine: usize, task: impl FnOnce(Program) -> F) -> F::Output
    where
        F: Future<Output: Send> + Send + 'static,
    {
        let output = self.spawn(machine, task(self.program(machine).clone()));
        self.join(output)
    }

    /// Runs a function in the program of a machine. No time passes.
    pub(super) fn inspect<T>(&self, machine: usize, read: impl FnOnce(&Program) -> T) -> T {
        let process = &self.member(machine).process;
        process.block_on(async { read(self.program(machine)) })
    }

    /// Returns the health problems that a machine reports for a component.
    pub(super) fn problems(&self, machine: usize, component: &str) -> Vec<String> {
        let problems = self.inspect(machine, |program| program.node.system().health().read());
        let problems = problems
            .iter()
            .filter(|problem| &*problem.component == component);
        problems.map(|problem| format!("{problem:?}")).collect()
    }

    // Operations and faults.

    pub(super) fn start(&mut self, machine: usize, kind: Kind) {
        self.note(format!("start {machine} as {kind:?}"));
        let address = self.addresses[machine];
        // A node that has seeds runs no singleton while it is alone.
        let has_peers = self.addresses.len() > 1 && !std::mem::take(&mut self.founds);
        let seeds = match self.seeds {
            _ if !has_peers => Vec::new(),
            Seeds::First(count) => {
                Vec::from_iter(self.addresses[..count].iter().copied().map(Seed::Addr))
            }
            Seeds::Name => vec![Seed::Host("nodes:7001".to_owned())],
        };
        self.name.0.locked().insert(address);

        let mut config = NodeConfig::new("test", format!("n{machine}"))
            .listen(address)
            .seeds(seeds)
            .resolver(self.name.clone())
            .preset(self.preset)
            .links(self.links.clone())
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback();
        if let Some(members) = self.members_min {
            config = config.members_min(members);
        }
        if let Some(leave_linger) = self.leave_linger {
            let mut membership = Config::default();
            membership.leave_linger = leave_linger;
            config = config.membership(membership);
        }

        let seed = self.random.next_u64();
        let process = Process::start(&self.network, address.ip(), self.now, seed);
        let (agent, program) = process.block_on(async {
            if kind == Kind::Watcher {
                let config = config.into_membership_alone().unwrap();
                return (Agent::start(config).await.unwrap(), None);
            }
            let program = Program::start(machine, config, self.journal.clone()).await;
            if kind == Kind::Candidate {
                program.clone().add_singleton().await;
            }
            (program.node.agent().clone(), Some(program))
        });

        self.members[machine] = Some(Member {
            process,
            agent,
            program,
            is_paused: false,
        });
    }

    /// Stops a machine gracefully, and checks that its singleton has finished its cleanup.
    pub(super) fn stop(&mut self, machine: usize, order: Stop) {
        self.stop_together(&[machine], order);
    }

    /// Begins the stops of these machines at the same time, and waits for all of them.
    pub(super) fn stop_together(&mut self, machines: &[usize], order: Stop) {
        let terms = self.journal.terms.locked().clone();
        let is_affected = |term: &Term| machines.contains(&term.machine) && term.ended_at.is_none();
        let affected = Vec::from_iter((0..terms.len()).filter(|term| is_affected(&terms[*term])));

        let begin = |machine: &usize| self.begin_stop(*machine, order);
        let stops: Vec<_> = machines.iter().map(begin).collect();
        for (machine, stopping) in machines.iter().zip(stops) {
            self.end_stop(*machine, stopping);
        }

        let terms = self.journal.terms.locked().clone();
        let has_cleaned_up = affected.into_iter().all(|term| terms[term].has_cleaned_up);
        assert!(has_cleaned_up, "the cleanup was cut short");
    }

    pub(super) fn end_stop(&mut self, machine: usize, stopping: oneshot::Receiver<()>) {
        self.join(stopping);
        self.members[machine] = None;
        self.name.0.locked().remove(&self.addresses[machine]);
    }

    pub(super) fn begin_stop(&mut self, machine: usize, order: Stop) -> oneshot::Receiver<()> {
        self.note(format!("stop {machine}, {order:?}"));
        let agent = self.member(machine).agent.clone();
        let program = self.member(machine).program.clone();
        self.spawn(machine, async move {
            let Some(program) = program else {
                return agent.leave().await.unwrap();
            };
            match order {
                Stop::TreeFirst => {}
                Stop::NodeFirst => program.node.shutdown().await,
                Stop::System => program.node.system().shutdown().await,
            }
            program.tree.shutdown().await;
            program.node.shutdown().await;
        })
    }

    pub(super) fn kill(&mut self, machine: usize) {
        self.note(format!("kill {machine}"));
        self.members[machine] = None;
        self.with_open_terms(machine, |term| term.ended_at = Some(self.now));
    }

    pub(super) fn pause(&mut self, machine: usize, time: Duration) {
        self.note(format!("pause {machine} for {time:?}"));
        self.with_open_terms(machine, |term| term.may_overlap = true);
        self.members[machine].as_mut().unwrap().is_paused = true;
        self.run_for(time);
        self.members[machine].as_mut().unwrap().is_paused = false;
    }

    /// Cuts these machines off from the others. An empty list heals the network.
    pub(super) fn partition(&mut self, side: &[usize]) {
        self.note(format!("cut off {side:?}"));
        for (one, from) in self.addresses.iter().enumerate() {
            for (other, to) in self.addresses.iter().enumerate() {
                let is_cut = side.contains(&one) != side.contains(&other);
                self.network.set_cut(from.ip(), to.ip(), is_cut);
                self.network.set_rejected(from.ip(), to.ip(), false);
            }
        }
    }

    /// Like [`partition`](Self::partition), with a firewall that resets and rejects connections.
    pub(super) fn reject(&mut self, side: &[usize]) {
        self.partition(side);
        self.note("the firewall rejects".to_owned());
        for (one, from) in self.addresses.iter().enumerate() {
            for (other, to) in self.addresses.iter().enumerate() {
                let is_cut = side.contains(&one) != side.contains(&other);
                self.network.set_rejected(from.ip(), to.ip(), is_cut);
            }
        }
    }

    /// Holds back or releases the TCP traffic of a machine. Gossip is not affected.
    pub(super) fn stall_links(&mut self, machine: usize, is_stalled: bool) {
        for to in &self.addresses {
            let from = self.addresses[machine].ip();
            self.network.set_tcp_cut(from, to.ip(), is_stalled);
        }
    }

    /// Returns the sockets of all current TCP connections.
    pub(super) fn sockets(&self) -> Vec<u64> {
        self.network.sockets()
    }

    /// Resets the connections of these sockets.
    pub(super) fn reset(&mut self, sockets: &[u64]) {
        self.network.reset(sockets);
    }

    /// Cuts or repairs the path between two machines. Gossip finds a way around it, and links do not.
    pub(super) fn cut_path(&mut self, machines: [usize; 2], is_cut: bool) {
        self.note(format!("the path {machines:?} is cut: {is_cut}"));
        let [one, other] = machines.map(|machine| self.addresses[machine].ip());
        self.network.set_cut(one, other, is_cut);
        self.network.set_cut(other, one, is_cut);
    }

    /// Holds back the TCP traffic of a machine for `time`, and returns at once.
    pub(super) fn stall_links_for(&mut self, machine: usize, time: Duration) {
        self.stall_links(machine, true);
        self.stalls.push((machine, self.now + time));
    }

    /// Delays each packet that a machine sends by up to `delay`.
    pub(super) fn delay_packets(&mut self, machine: usize, delay: Duration) {
        self.note(format!("delay the packets of {machine} by {delay:?}"));
        let loss = 0.0;
        self.network
            .impair(self.addresses[machine].ip(), delay, loss);
    }

    /// Keeps the worker of `to` busy for a while, and sends it `count` tells from `from`.
    pub(super) fn send_backlog(&mut self, from: usize, to: usize, busy: Duration, count: u64) {
        self.note(format!("{count} tells from {from} to {to}, busy {busy:?}"));
        let receiver = self.program(to).node.id();
        self.on(from, async move |program| {
            let worker = program.node.remote(&receiver, WORKERS);
            worker.tell(Job::Sleep(busy)).await.unwrap();
            for _ in 0..count {
                worker.tell(Job::Count).await.unwrap();
            }
        });
    }

    // Checks.

    fn with_open_terms(&self, machine: usize, change: impl FnMut(&mut Term)) {
        let mut terms = self.journal.terms.locked();
        let is_open = |term: &&mut Term| term.machine == machine && term.ended_at.is_none();
        terms.iter_mut().filter(is_open).for_each(change);
    }

    /// Returns the machine that runs the singleton, unless there is none or a handover is under way.
    pub(super) fn holder(&self) -> Option<usize> {
        let terms = self.journal.terms.locked();
        let mut open = terms.iter().filter(|term| term.ended_at.is_none());
        let first = open.next()?;
        (!first.is_stopping && open.next().is_none()).then_some(first.machine)
    }

    /// Waits until all members agree on the membership, the group and the singleton, and checks that
    /// each node can call the singleton. Returns the holder.
    #[track_caller]
    pub(super) fn until_serving(&mut self) -> usize {
        self.run_until("the cluster has converged", Self::has_converged);
        self.note("converged".to_owned());

        let term = self.journal.terms.locked().len() - 1;
        for machine in self.nodes() {
            let reply = self.on(machine, Program::call_singleton);
            assert_eq!(reply, Some(Ok(term)), "the call from {machine}");
        }
        self.holder().expect("the singleton keeps running")
    }

    fn has_converged(&self) -> bool {
        let Some(holder) = self.holder() else {
            return false;
        };
        let holder = self.member(holder).agent.id();
        let running = || self.members.iter().flatten();

        let knows_the_members = |member: &Member| {
            let mut view = member.agent.members();
            view.retain(|other| !other.state.is_down());
            let ids = running().map(|other| other.agent.id());
            let others = ids.filter(|id| *id != member.agent.id());
            member.agent.state() == State::Alive
                && view.iter().all(|other| other.state == State::Alive)
                && others.eq(view.into_iter().map(|other| other.id))
        };
        let knows_the_actors = |machine: usize| {
            let groups = self.program(machine).node.groups();
            let leader = groups.whereis(LEADER);
            leader.is_some_and(|found| found.address.node == holder)
                && groups.addresses(WORKERS).len() == self.nodes().len()
        };
        running().all(knows_the_members) && self.nodes().into_iter().all(knows_the_actors)
    }

    /// Waits until the workers have handled this many tells since the last call.
    #[track_caller]
    pub(super) fn until_counted(&mut self, count: u64) {
        self.run_until("all accepted tells are handled", |cluster| {
            cluster.journal.counted.load(Ordering::Relaxed) >= count
        });
        assert_eq!(self.journal.counted.swap(0, Ordering::Relaxed), count);
    }

    /// Checks that the name and the group membership of an actor end with `closed`.
    pub(super) fn check_name_reuse(&mut self, machine: usize) {
        self.on(machine, async move |program| {
            let groups = program.node.groups();
            let name = format!("session-{machine}");
            for _ in 0..3 {
                let session = program.node.system().spawn(Worker(program.journal.clone()));
                groups.register(&name, &session).unwrap();
                groups.join(&name, &session).unwrap();

                session.stop();
                // `closed` can resolve from this moment, before any task of the directory has run.
                while !session.is_gone() {
                    YieldNow::default().await;
                }
                assert_eq!(groups.whereis(&name), None);
                assert_eq!(groups.addresses(&name), []);
            }
        });
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }
        self.note("failed".to_owned());
        eprintln!("{}", self.timeline.join("\n"));
        for term in self.journal.terms.locked().iter() {
            eprintln!("{term:?}");
        }
    }
}
