//! Group routers, names and drains, beside nodes that are dead or hang.

use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::groups::{GroupError, WaitLimits};
use treewarden_cluster::membership::Metadata;
use treewarden_cluster::remote::{OpenRefusal, RemoteAskError, RemoteRef};
use treewarden_placement::singleton::Singleton;
use treewarden_runtime::{Actor, Context, Failure, Mailbox, Reply, Routing, SpawnOptions};
use treewarden_supervisor::{Backoff, Child, Supervisor};

use super::cluster::{Cluster, Kind, SECOND};
use super::program::{Job, LEADER, WORKERS, WhichTerm, Worker};

pub(super) fn three_nodes() -> Cluster {
    let mut cluster = Cluster::new(0, 3, Duration::ZERO);
    (0..3).for_each(|machine| cluster.start(machine, Kind::Candidate));
    cluster.until_serving();
    cluster
}

/// Starts three nodes that have not called each other's actors, so only their control lanes are open.
fn three_idle_nodes() -> Cluster {
    let mut cluster = Cluster::new(0, 3, Duration::ZERO);
    (0..3).for_each(|machine| cluster.start(machine, Kind::Plain));
    cluster.run_for(3 * SECOND);
    cluster
}

/// Sends tells through `router` from the first machine, and checks that all are handled.
fn count_through(cluster: &mut Cluster, router: &treewarden_cluster::groups::GroupRouter<Job>) {
    let router = router.clone();
    cluster.on(0, async move |_| {
        for _ in 0..30 {
            router.tell(Job::Count).await.unwrap();
            sleep(SECOND / 100).await;
        }
    });
    cluster.until_counted(30);
}

#[test]
fn router_accepts_no_tell_for_a_killed_node() {
    let mut cluster = three_nodes();
    let groups = cluster.program(0).node.groups();
    let router = groups.router(WORKERS, Routing::RoundRobin);
    count_through(&mut cluster, &router);

    cluster.kill(2);
    cluster.run_for(SECOND / 10);
    count_through(&mut cluster, &router);
}

#[test]
fn router_returns_to_a_member_whose_link_works_again() {
    let mut cluster = three_nodes();
    let groups = cluster.program(0).node.groups();
    let router = groups.router(WORKERS, Routing::RoundRobin);
    count_through(&mut cluster, &router);

    cluster.on(2, async |program| program.node.links().break_all());
    cluster.run_for(SECOND / 10);
    count_through(&mut cluster, &router);
    let members = cluster.on(0, async move |_| router.members());
    assert!(members.iter().all(|member| member.is_eligible));
}

#[test]
fn call_by_name_with_another_type_fails_at_once_on_every_node() {
    let mut cluster = three_nodes();
    cluster.on(0, async |program| {
        let worker = program.node.system().spawn(Worker(program.journal));
        program.node.groups().register("worker", &worker).unwrap();
    });

    for machine in [0, 1] {
        let answer = cluster.on(machine, async |program| {
            let handle = program.node.groups().named("worker");
            handle.ask(WhichTerm).timeout(SECOND).await
        });
        assert_eq!(
            answer,
            Err(RemoteAskError::NotOpened(OpenRefusal::WrongType))
        );
    }
}

#[test]
fn drain_waits_three_seconds_for_a_node_whose_links_hang() {
    let mut cluster = three_nodes();
    cluster.stall_links(2, true);
    let took = cluster.on(0, async |program| {
        let worker = program.node.system().spawn(Worker(program.journal));
        program.node.groups().join("others", &worker).unwrap();

        let began = Instant::now();
        worker.drain();
        assert!(worker.closed().await.is_orderly());
        began.elapsed()
    });
    assert_eq!(took.as_secs(), 3);
}

#[test]
fn drain_handles_the_backlog_of_a_remote_reference() {
    let mut cluster = three_nodes();
    let (node, worker) = cluster.on(1, async |program| {
        let worker = program.node.system().spawn(Worker(program.journal));
        program.node.expose("draining", &worker).unwrap();
        (program.node.id(), worker)
    });

    // The backlog exceeds the mailbox, and lasts longer than the wait for a node that hangs.
    cluster.on(0, async move |program| {
        let remote = program.node.remote(&node, "draining");
        remote.tell(Job::Sleep(4 * SECOND)).await.unwrap();
        for _ in 0..1500 {
            remote.tell(Job::Count).await.unwrap();
        }
    });
    cluster.on(1, async move |_| {
        worker.drain();
        worker.closed().await;
    });
    cluster.until_counted(1500);
}

#[test]
fn stop_waits_for_a_backlog_behind_a_mailbox_that_runs_empty() {
    for does_node_leave in [false, true] {
        let mut cluster = three_idle_nodes();
        let (node, worker) = cluster.on(1, async |program| {
            let options = SpawnOptions::new().mailbox(Mailbox::bounded(2));
            let worker = Worker(program.journal);
            let worker = program.node.system().spawn_with(options, worker).unwrap();
            program.node.expose("draining", &worker).unwrap();
            (program.node.id(), worker)
        });

        // The worker empties its mailbox after each pause. The pauses add up to seven seconds.
        cluster.on(0, async move |program| {
            let remote = program.node.remote(&node, "draining");
            for pause_ms in [3, 11, 1, 28].repeat(160) {
                let pause = Duration::from_millis(pause_ms);
                remote.tell(Job::Sleep(pause)).await.unwrap();
                for _ in 0..4 {
                    remote.tell(Job::Count).await.unwrap();
                }
            }
        });
        cluster.on(1, async move |program| {
            if does_node_leave {
                program.node.shutdown().await;
            }
            worker.drain();
            worker.closed().await;
        });
        cluster.until_counted(4 * 4 * 160);
    }
}

#[test]
fn drain_handles_the_backlog_of_a_sender_that_leaves() {
    for has_left in [true, false] {
        let mut cluster = three_idle_nodes();
        let (node, worker) = cluster.on(1, async |program| {
            let options = SpawnOptions::new().mailbox(Mailbox::bounded(2));
            let worker = Worker(program.journal);
            let worker = program.node.system().spawn_with(options, worker).unwrap();
            program.node.expose("draining", &worker).unwrap();
            (program.node.id(), worker)
        });

        // The worker is blocked for longer than the leave waits for it.
        cluster.on(0, async move |program| {
            let remote = program.node.remote(&node, "draining");
            remote.tell(Job::Sleep(30 * SECOND)).await.unwrap();
            for _ in 0..400 {
                remote.tell(Job::Count).await.unwrap();
            }
        });
        cluster.run_for(SECOND);
        if !has_left {
            let worker = worker.clone();
            cluster.on(1, async move |_| worker.drain());
        }
        cluster.on(0, async |program| program.node.shutdown().await);
        cluster.on(1, async move |_| worker.drain());
        cluster.run_for(30 * SECOND);
        cluster.until_counted(400);
    }
}

#[test]
fn drain_does_not_wait_for_the_backlog_of_a_successor() {
    let mut cluster = three_idle_nodes();
    let (node, earlier) = cluster.on(1, async |program| {
        let [earlier, successor] = [(); 2].map(|()| {
            let options = SpawnOptions::new().mailbox(Mailbox::bounded(2));
            let worker = Worker(program.journal.clone());
            program.node.system().spawn_with(options, worker).unwrap()
        });
        program.node.expose("desk", &earlier).unwrap();
        program.node.withdraw("desk");
        program.node.expose("desk", &successor).unwrap();
        (program.node.id(), earlier)
    });

    cluster.on(0, async move |program| {
        let remote = program.node.remote(&node, "desk");
        for _ in 0..10 {
            remote.tell(Job::Sleep(3600 * SECOND)).await.unwrap();
        }
    });
    cluster.on(1, async move |_| {
        earlier.drain();
        timeout(4 * SECOND, earlier.closed()).await.unwrap();
    });
}

#[test]
fn other_nodes_avoid_an_actor_that_is_stopped_during_its_backoff() {
    let mut cluster = three_idle_nodes();
    cluster.on(1, async |program| {
        let journal = program.journal;
        let child = Child::actor("desk", move |_| ready(Ok(Worker(journal.clone()))));
        let child = child.backoff(Backoff::exponential(5 * SECOND, 5 * SECOND));
        let started = program.tree.start_child(child).await.unwrap();
        let worker = started.actor::<Job>().unwrap();
        program.node.groups().register("desk", &worker).unwrap();
        program.node.groups().join(WORKERS, &worker).unwrap();

        worker.stop();
        sleep(SECOND).await;
        program.tree.terminate_child("desk").await.unwrap();
    });
    cluster.run_for(SECOND);

    let groups = cluster.program(0).node.groups();
    let router = groups.router(WORKERS, Routing::RoundRobin);
    cluster.on(0, async |program| {
        let desk = program.node.groups().named("desk");
        desk.tell(Job::Count).await.unwrap_err();
    });
    count_through(&mut cluster, &router);
}

#[test]
fn call_by_name_that_is_no_longer_polled_blocks_no_other() {
    let mut cluster = three_nodes();
    let calling = cluster.program(0).node.groups().named::<Job>("late");
    let calling = cluster.spawn(0, async move {
        let mut neglected = calling.tell(Job::Count);
        timeout(SECOND / 10, &mut neglected).await.unwrap_err();

        let told = timeout(5 * SECOND, calling.tell(Job::Count)).await;
        assert!(matches!(told, Ok(Ok(()))), "{told:?}");
        neglected.await.unwrap();
    });

    cluster.run_for(SECOND);
    cluster.on(1, async |program| {
        let worker = program.node.system().spawn(Worker(program.journal));
        program.node.groups().register("late", &worker).unwrap();
    });
    cluster.join(calling);
    cluster.until_counted(2);
}

#[test]
fn tree_with_the_name_of_a_singleton_takes_no_name_from_another_node() {
    let mut cluster = three_nodes();
    let holder = cluster.journal.terms.locked()[0].machine;
    cluster.on((holder + 1) % 3, async |program| {
        let worker = program.node.system().spawn(Worker(program.journal));
        program.node.groups().register("taken", &worker).unwrap();
    });
    cluster.run_for(SECOND);

    let registered = cluster.on(holder, async |program| {
        let journal = program.journal;
        let worker = Child::actor("worker", move |_| ready(Ok(Worker(journal.clone()))));
        let tree = Supervisor::one_for_one(LEADER).child(worker);
        let tree = tree.start(program.node.system()).await.unwrap();

        let worker = tree.actor::<Job>("worker").unwrap();
        program.node.groups().register("taken", &worker)
    });
    assert!(
        matches!(registered, Err(GroupError::NameTaken { .. })),
        "{registered:?}"
    );
}

#[test]
fn call_by_name_that_may_not_wait_still_opens_the_link() {
    let mut cluster = three_idle_nodes();
    cluster.on(1, async |program| {
        let worker = program.node.system().spawn(Worker(program.journal));
        program.node.groups().register("worker", &worker).unwrap();
    });
    cluster.run_for(SECOND);

    cluster.on(2, async |program| {
        let limits = WaitLimits::default().calls(0);
        let worker = program.node.groups().named_with("worker", limits);
        assert!(worker.tell(Job::Count).await.unwrap_err().is_full());

        sleep(SECOND).await;
        worker.tell(Job::Count).await.unwrap();
    });
    cluster.until_counted(1);
}

#[test]
fn router_skips_the_members_of_its_own_node_right_after_a_cordon() {
    let mut cluster = three_nodes();
    cluster.on(0, async |program| {
        let node = program.node;
        let router = node.groups().router::<Job>(WORKERS, Routing::RoundRobin);
        let eligible = || router.members().iter().filter(|m| m.is_eligible).count();
        sleep(SECOND).await;

        for _ in 0..3 {
            node.cordon("new disk").await.unwrap();
            sleep(SECOND / 100).await;
            assert_eq!(eligible(), 2);

            node.uncordon().await.unwrap();
            sleep(SECOND / 100).await;
            assert_eq!(eligible(), 3);
        }
    });
}

#[test]
fn node_stays_callable_after_its_metadata_was_replaced() {
    let mut cluster = three_idle_nodes();
    let host = cluster.on(1, async |program| {
        let agent = program.node.agent();
        agent.set_metadata(Metadata::default()).await.unwrap();
        program.node.id()
    });
    cluster.run_for(3 * SECOND);

    cluster.on(2, async move |program| {
        let worker = program.node.remote(&host, WORKERS);
        worker.tell(Job::Count).await.unwrap();
    });
    cluster.until_counted(1);
}

#[test]
fn singleton_names_its_own_actor_beside_a_root_with_its_name() {
    let mut cluster = Cluster::new(0, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.on(0, async |program| {
        let namesake = Child::actor("actor", |_| ready(Ok(Worker(Arc::default()))));
        let root = Supervisor::one_for_one("counter").child(namesake);
        let _root = root.start(program.node.system()).await.unwrap();

        let factory = move |_| ready(Ok(Worker(program.journal.clone())));
        let singleton = Singleton::new("counter", &program.node, factory);
        let counter = singleton.handle();
        program.tree.start_child(singleton).await.unwrap();
        counter.tell(Job::Count).await.unwrap();
    });
    cluster.until_counted(1);
}

#[test]
fn calls_wait_for_an_actor_that_restarts_after_a_drain() {
    let mut cluster = three_idle_nodes();
    cluster.on(1, async |program| {
        let journal = program.journal;
        let child = Child::actor("desk", move |_| ready(Ok(Worker(journal.clone()))));
        let child = child.backoff(Backoff::exponential(5 * SECOND, 5 * SECOND));
        let started = program.tree.start_child(child).await.unwrap();
        let worker = started.actor::<Job>().unwrap();
        program.node.groups().register("desk", &worker).unwrap();
        program.node.groups().join("desks", &worker).unwrap();
        worker.drain();
    });
    cluster.run_for(SECOND / 4);

    cluster.on(0, async |program| {
        let groups = program.node.groups();
        let router = groups.router("desks", Routing::RoundRobin);
        router.tell(Job::Count).await.unwrap();
        groups.named("desk").tell(Job::Count).await.unwrap();
    });
    cluster.until_counted(2);
}

#[test]
fn first_scrape_has_the_current_gossip_counters() {
    let cluster = three_idle_nodes();
    let metrics = cluster.inspect(0, |program| program.node.system().metrics().read());
    let gossip = metrics.iter().find(|family| family.name == "gossip_total");
    assert!(gossip.unwrap().samples[0].value > 0.0);
}

#[test]
fn router_uses_a_worker_that_has_just_been_spawned() {
    let mut cluster = three_idle_nodes();
    cluster.on(0, async |program| {
        let worker = program.node.system().spawn(Worker(program.journal));
        let groups = program.node.groups();
        groups.join("new", &worker).unwrap();
        let router = groups.router("new", Routing::RoundRobin);
        router.try_tell(Job::Count).unwrap();
    });
    cluster.until_counted(1);
}

#[test]
fn reply_that_a_full_link_has_returned_knows_its_asker() {
    struct Dispatcher(RemoteRef<WhichTerm>, UnboundedSender<WhichTerm>);

    impl Actor for Dispatcher {
        type Msg = WhichTerm;
        type Error = Failure;

        async fn handle(&mut self, job: WhichTerm, _: &mut Context<Self>) -> Result<(), Failure> {
            if let Err(error) = self.0.try_tell(job) {
                assert!(self.1.send(error.into_message()).is_ok());
            }
            Ok(())
        }
    }

    let mut cluster = three_nodes();
    let other = cluster.program(1).node.id();
    cluster.stall_links(1, true);
    cluster.on(0, async move |program| {
        let (sender, mut returned) = unbounded_channel();
        let remote = program.node.remote(&other, "anything");
        while remote.try_tell(WhichTerm(Reply::from_fn(|_| {}))).is_ok() {}

        let dispatcher = program.node.system().spawn(Dispatcher(remote, sender));
        assert!(
            dispatcher
                .ask(WhichTerm)
                .timeout(SECOND / 10)
                .await
                .is_err()
        );
        assert!(returned.recv().await.unwrap().0.is_abandoned());
    });
}
