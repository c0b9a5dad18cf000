//! Handovers of singletons whose handlers wait for an actor that calls the singleton.

use std::convert::identity;
use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use treewarden_cluster::ActorHandle;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_placement::keyed::Keyed;
use treewarden_placement::singleton::Singleton;
use treewarden_runtime::{Actor, Context, ExitReason, Failure, Mailbox, Reply, SpawnOptions};
use treewarden_supervisor::Child;

use super::cluster::{Cluster, Kind, SECOND, Stop};
use super::program::Program;

/// The backlog of each singleton.
const JOBS: usize = 20;

/// The machine that can take over both singletons.
const SPARE: usize = 2;

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Call {
    Tell,
    Ask,
    /// An ask whose handler tells the asker before it replies.
    AskWithProgress,
}

#[derive(Serialize, Deserialize)]
enum Msg {
    /// Takes 20 ms, and then calls the peer.
    Job(Call),
    /// Takes 20 ms, and is then sent to the same singleton again.
    Repeat,
    /// Outlasts the time for which a moving singleton handles its mailbox.
    Delay,
    Notice,
    Ping(Reply<()>),
    PingWithProgress(Reply<()>),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/partner";
    const VERSION: u32 = 1;
}

#[derive(Clone)]
struct Partner {
    myself: ActorHandle<Msg>,
    peer: ActorHandle<Msg>,
    /// The number of jobs whose call has succeeded.
    jobs: Arc<AtomicUsize>,
}

impl Actor for Partner {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::Job(call) => {
                sleep(SECOND / 50).await;
                let has_succeeded = match call {
                    Call::Tell => self.peer.tell(Msg::Notice).await.is_ok(),
                    Call::Ask => self.peer.ask(Msg::Ping).await.is_ok(),
                    Call::AskWithProgress => self.peer.ask(Msg::PingWithProgress).await.is_ok(),
                };
                self.jobs.fetch_add(has_succeeded.into(), Ordering::Relaxed);
            }
            Msg::Repeat => {
                sleep(SECOND / 50).await;
                let _ = self.myself.tell(Msg::Repeat).await;
            }
            Msg::Delay => sleep(2 * SECOND + SECOND / 5).await,
            Msg::Notice => {}
            Msg::Ping(reply) => reply.send(()),
            Msg::PingWithProgress(reply) => {
                if self.peer.tell(Msg::Notice).await.is_ok() {
                    reply.send(());
                }
            }
        }
        Ok(())
    }
}

/// Three nodes with the singletons `x` and `y`, each of which has the other as its peer.
struct Pair {
    cluster: Cluster,
    jobs: Arc<AtomicUsize>,
}

impl Pair {
    /// Runs `x` on the first machine, and `y` on the given one.
    fn new(machine_of_y: usize) -> Self {
        let mut pair = Self::without_spare(machine_of_y);
        pair.declare(SPARE, "x", "y");
        pair.declare(SPARE, "y", "x");
        pair
    }

    fn without_spare(machine_of_y: usize) -> Self {
        let mut cluster = Cluster::new(0, 3, Duration::ZERO);
        for machine in 0..3 {
            cluster.start(machine, Kind::Plain);
            cluster.run_for(SECOND);
        }

        let mut pair = Self {
            cluster,
            jobs: Arc::default(),
        };
        pair.declare(0, "x", "y");
        pair.declare(machine_of_y, "y", "x");
        pair
    }

    fn declare(&mut self, machine: usize, name: &'static str, peer: &'static str) {
        let jobs = self.jobs.clone();
        self.cluster.on(machine, async move |program| {
            let groups = program.node.groups();
            let partner = Partner {
                myself: groups.named(name),
                peer: groups.named(peer),
                jobs,
            };
            let factory = move |_| ready(Ok(partner.clone()));
            let singleton = Singleton::new(name, &program.node, factory);
            program.tree.start_child(singleton).await.unwrap();
        });
        self.cluster.run_for(5 * SECOND);
    }

    fn send_backlog(&mut self, machine: usize, name: &'static str, call: Call) {
        self.cluster.on(machine, async move |program| {
            let partner = program.node.groups().named(name);
            for _ in 0..JOBS {
                assert!(partner.tell(Msg::Job(call)).await.is_ok());
            }
        });
    }

    /// Sends a backlog that a singleton which stops now passes to its heir.
    fn send_late_backlog(&mut self, machine: usize, name: &'static str, call: Call) {
        self.cluster.on(machine, async move |program| {
            let partner = program.node.groups().named(name);
            assert!(partner.tell(Msg::Delay).await.is_ok());
        });
        self.send_backlog(machine, name, call);
    }

    /// Stops these machines together, and returns the number of jobs that have succeeded.
    fn stop(&mut self, machines: &[usize], order: Stop) -> usize {
        self.cluster.stop_together(machines, order);
        self.cluster.run_for(8 * SECOND);
        self.jobs.load(Ordering::Relaxed)
    }
}

const ORDERS: [Stop; 3] = [Stop::TreeFirst, Stop::NodeFirst, Stop::System];

#[test]
fn singleton_that_asks_a_sender_finishes_its_backlog() {
    for order in ORDERS {
        let mut pair = Pair::new(0);
        pair.send_backlog(0, "x", Call::Tell);
        pair.send_backlog(0, "y", Call::Ask);
        assert_eq!(pair.stop(&[0], order), 2 * JOBS, "{order:?}");
    }
}

#[test]
fn singleton_whose_remote_worker_reports_progress_finishes_its_backlog() {
    for order in ORDERS {
        let mut pair = Pair::new(1);
        pair.send_backlog(0, "x", Call::AskWithProgress);
        assert_eq!(pair.stop(&[0], order), JOBS, "{order:?}");
    }
}

#[test]
fn singletons_of_two_stopping_nodes_can_tell_each_other() {
    for order in ORDERS {
        let mut pair = Pair::new(1);
        pair.send_backlog(0, "x", Call::Tell);
        pair.send_backlog(1, "y", Call::Tell);
        assert_eq!(pair.stop(&[0, 1], order), 2 * JOBS, "{order:?}");
    }
}

#[test]
fn local_sender_continues_if_the_old_holder_waits_for_it() {
    // Each backlog outlasts the time for which the old holder handles it.
    for call in [Call::Ask, Call::AskWithProgress] {
        for order in ORDERS {
            let mut pair = Pair::new(0);
            for _ in 0..8 {
                pair.send_backlog(0, "x", Call::Tell);
                pair.send_backlog(0, "y", call);
            }
            let jobs = pair.stop(&[0], order);
            assert_eq!(jobs, 16 * JOBS, "{call:?}, {order:?}");
        }
    }
}

#[test]
fn remote_sender_continues_if_the_old_holder_waits_for_it() {
    for call in [Call::Ask, Call::AskWithProgress] {
        for order in ORDERS {
            let mut pair = Pair::new(1);
            pair.send_late_backlog(1, "y", Call::Tell);
            pair.send_late_backlog(0, "x", call);
            let jobs = pair.stop(&[0], order);
            assert_eq!(jobs, 2 * JOBS, "{call:?}, {order:?}");
        }
    }
}

#[test]
fn singletons_without_their_names_on_two_nodes_can_tell_each_other() {
    for order in ORDERS {
        let mut pair = Pair::new(1);
        pair.send_late_backlog(0, "x", Call::Tell);
        pair.send_late_backlog(1, "y", Call::Tell);
        assert_eq!(pair.stop(&[0, 1], order), 2 * JOBS, "{order:?}");
    }
}

/// Tells its singleton a notice for each message, before any reply.
struct Reflector(ActorHandle<Msg>);

impl Actor for Reflector {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        assert!(self.0.tell(Msg::Notice).await.is_ok());
        if let Msg::Ping(reply) = message {
            reply.send(());
        }
        Ok(())
    }
}

/// Returns the partner of the singleton `z`. Its peer is a local [`Reflector`] with a small mailbox.
fn partner_of_reflector(program: &Program, jobs: Arc<AtomicUsize>) -> Partner {
    let myself = program.node.groups().named("z");
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(2));
    let system = program.node.system();
    let reflector = system.spawn_with(options, Reflector(myself.clone()));
    Partner {
        myself,
        peer: reflector.unwrap().into(),
        jobs,
    }
}

#[test]
fn old_holder_that_fills_the_mailbox_of_a_sender_finishes_its_backlog() {
    let mut pair = Pair::new(0);
    for machine in [0, SPARE] {
        let jobs = pair.jobs.clone();
        pair.cluster.on(machine, async move |program| {
            let partner = partner_of_reflector(&program, jobs);
            let singleton = Singleton::new("z", &program.node, move |_| ready(Ok(partner.clone())));
            program.tree.start_child(singleton).await.unwrap();
        });
        pair.cluster.run_for(5 * SECOND);
    }

    for _ in 0..8 {
        pair.send_backlog(0, "z", Call::Tell);
    }
    assert_eq!(pair.stop(&[0], Stop::TreeFirst), 8 * JOBS);
}

/// Asks the next actor for each message, before any reply.
struct Relay(ActorHandle<Msg>);

impl Actor for Relay {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        self.0.ask(Msg::Ping).await?;
        if let Msg::Ping(reply) = message {
            reply.send(());
        }
        Ok(())
    }
}

impl Pair {
    /// Runs the singleton `z` on the first machine, and lets the spare one take it over.
    fn declare_z<A: Actor<Msg = Msg, Error = Failure>>(
        &mut self,
        peer: fn(&Program) -> ActorHandle<Msg>,
        actor: fn(Partner) -> A,
    ) {
        for machine in [0, SPARE] {
            let jobs = self.jobs.clone();
            self.cluster.on(machine, async move |program| {
                let partner = Partner {
                    myself: program.node.groups().named("z"),
                    peer: peer(&program),
                    jobs,
                };
                let factory = move |_| ready(Ok(actor(partner.clone())));
                let singleton = Singleton::new("z", &program.node, factory);
                program.tree.start_child(singleton).await.unwrap();
            });
            self.cluster.run_for(5 * SECOND);
        }
    }

    /// Registers an actor that calls the name `callee`.
    fn register<A: Actor<Msg = Msg>>(
        &mut self,
        machine: usize,
        name: &'static str,
        callee: &'static str,
        actor: fn(ActorHandle<Msg>) -> A,
    ) {
        self.cluster.on(machine, async move |program| {
            let groups = program.node.groups();
            let actor = program.node.system().spawn(actor(groups.named(callee)));
            groups.register(name, &actor).unwrap();
        });
    }
}

#[test]
fn old_holder_can_wait_for_a_sender_through_several_nodes() {
    let mut pair = Pair::new(0);
    pair.register(1, "first", "second", Relay);
    pair.register(1, "second", "third", Relay);
    pair.register(SPARE, "third", "z", Reflector);
    pair.declare_z(|program| program.node.groups().named("first"), identity);
    pair.send_late_backlog(0, "z", Call::Ask);
    assert_eq!(pair.stop(&[0], Stop::TreeFirst), JOBS);
}

#[test]
fn actor_of_a_key_continues_if_the_old_holder_waits_for_it() {
    for host in [0, 1] {
        let mut pair = Pair::new(0);
        for machine in [host, SPARE] {
            pair.cluster.on(machine, async |program| {
                let groups = program.node.groups();
                let factory = move |_| ready(Ok(Reflector(groups.named("z"))));
                let keyed = Keyed::new("keys", &program.node, factory);
                program.tree.start_child(keyed).await.unwrap();
            });
        }
        let key = |program: &Program| program.node.groups().keyed("keys").of(7);
        pair.declare_z(key, identity);
        pair.send_late_backlog(0, "z", Call::Ask);
        assert_eq!(pair.stop(&[0], Stop::TreeFirst), JOBS, "host {host}");
    }
}

/// Asks its peer before it handles any message.
struct Starter(Partner);

impl Actor for Starter {
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(self.0.peer.ask(Msg::Ping).await?)
    }

    async fn handle(&mut self, _: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        self.0.jobs.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }
}

#[test]
fn local_sender_reaches_a_singleton_whose_start_waits_for_it() {
    let mut pair = Pair::new(0);
    let handled = pair.jobs.clone();
    pair.cluster.on(0, async move |program| {
        let partner = partner_of_reflector(&program, handled);

        // The reflector is already waiting when the singleton starts.
        assert!(partner.peer.tell(Msg::Notice).await.is_ok());
        sleep(SECOND).await;
        let factory = move |_| ready(Ok(Starter(partner.clone())));
        let singleton = Singleton::new("z", &program.node, factory);
        program.tree.start_child(singleton).await.unwrap();
    });

    pair.cluster.run_for(5 * SECOND);
    assert_eq!(pair.jobs.load(Ordering::Relaxed), 2);
}

#[test]
fn remote_sender_reaches_a_singleton_whose_start_waits_for_it() {
    let mut pair = Pair::new(0);
    pair.register(1, "worker", "z", Reflector);
    pair.declare_z(|program| program.node.groups().named("worker"), Starter);
    assert_eq!(pair.jobs.load(Ordering::Relaxed), 1);
}

/// Asks its peer after its last message.
struct Finisher(Partner);

impl Actor for Finisher {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, _: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        self.0.jobs.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        if self.0.peer.ask(Msg::Ping).await.is_ok() {
            self.0.jobs.fetch_add(1, Ordering::Relaxed);
        }
    }
}

#[test]
fn tell_reaches_the_next_holder_if_the_last_stopped_waits_for_it() {
    for drains in [false, true] {
        let mut pair = Pair::new(0);
        for machine in [0, SPARE] {
            let handled = pair.jobs.clone();
            pair.cluster.on(machine, async move |program| {
                let partner = partner_of_reflector(&program, handled);
                let factory = move |_| ready(Ok(Finisher(partner.clone())));
                let singleton = Singleton::new("z", &program.node, factory)
                    .configure_actor(move |child| child.drain(drains));
                program.tree.start_child(singleton).await.unwrap();
            });
            pair.cluster.run_for(5 * SECOND);
        }

        pair.cluster
            .on(0, async |program| program.tree.shutdown().await);
        pair.cluster.run_for(5 * SECOND);
        assert_eq!(pair.jobs.load(Ordering::Relaxed), 2, "drains: {drains}");
    }
}

#[test]
fn overloaded_singleton_loses_no_tell_in_its_move() {
    let mut pair = Pair::new(1);
    let groups = pair.cluster.program(0).node.groups();
    let producer = pair.cluster.spawn(0, async move {
        // The singleton handles a fifth of these jobs in the same time.
        let partner = groups.named("x");
        for _ in 0..25 * JOBS {
            assert!(partner.tell(Msg::Job(Call::Tell)).await.is_ok());
            sleep(SECOND / 250).await;
        }
    });

    pair.cluster.run_for(SECOND / 10);
    pair.cluster.on(0, async |program| {
        program.tree.terminate_child("x").await.unwrap()
    });
    pair.cluster.join(producer);
    pair.cluster.run_for(20 * SECOND);
    assert_eq!(pair.jobs.load(Ordering::Relaxed), 25 * JOBS);
}

#[test]
fn singleton_that_is_never_idle_moves_within_two_seconds() {
    let time = Pair::new(1).cluster.on(0, async |program| {
        let partner = program.node.groups().named("x");
        assert!(partner.tell(Msg::Repeat).await.is_ok());

        let began = Instant::now();
        program.tree.shutdown().await;
        began.elapsed()
    });
    assert!(time < 2 * SECOND, "{time:?}");
}

#[test]
fn singletons_without_heirs_can_tell_each_other() {
    for order in ORDERS {
        let mut pair = Pair::without_spare(1);
        pair.send_backlog(0, "x", Call::Tell);
        pair.send_backlog(1, "y", Call::Tell);

        // The singleton that finishes first cannot get the last tell of the other.
        let jobs = pair.stop(&[0, 1], order);
        assert!(jobs >= 2 * JOBS - 2, "{jobs}, {order:?}");
    }
}

#[test]
fn singleton_without_an_heir_gets_the_progress_of_its_worker() {
    for order in ORDERS {
        let mut pair = Pair::without_spare(1);
        pair.send_backlog(0, "x", Call::AskWithProgress);
        assert_eq!(pair.stop(&[0], order), JOBS, "{order:?}");
    }
}

/// Tells its peer for each message, and replies whether or not that succeeds.
struct Reporter(ActorHandle<Msg>);

impl Actor for Reporter {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        let _ = self.0.tell(Msg::Notice).await;
        if let Msg::Ping(reply) = message {
            reply.send(());
        }
        Ok(())
    }
}

#[test]
fn actor_without_an_heir_finishes_a_backlog_that_outlasts_its_name() {
    for is_key in [false, true] {
        let handle = move |program: &Program| {
            if is_key {
                program.node.groups().keyed("z").of(7)
            } else {
                program.node.groups().named("z")
            }
        };
        let mut pair = Pair::without_spare(1);
        pair.cluster.on(1, async move |program| {
            let reporter = program.node.system().spawn(Reporter(handle(&program)));
            program.node.groups().register("peer", &reporter).unwrap();
        });

        let jobs = pair.jobs.clone();
        pair.cluster.on(0, async move |program| {
            let partner = Partner {
                myself: handle(&program),
                peer: program.node.groups().named("peer"),
                jobs,
            };
            let (node, myself) = (&program.node, partner.myself.clone());
            let build = move || ready(Ok(partner.clone()));
            let child: Child = if is_key {
                Keyed::new("z", node, move |_| build()).into()
            } else {
                Singleton::new("z", node, move |_| build()).into()
            };
            program.tree.start_child(child).await.unwrap();

            assert!(myself.ask(Msg::Ping).await.is_ok());
            assert!(myself.tell(Msg::Delay).await.is_ok());
            for _ in 0..JOBS {
                assert!(myself.tell(Msg::Job(Call::Ask)).await.is_ok());
            }
        });
        assert_eq!(pair.stop(&[0], Stop::TreeFirst), JOBS, "key: {is_key}");
    }
}
