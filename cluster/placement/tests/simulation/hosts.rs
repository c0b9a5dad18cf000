//! Hosts and keepers through shutdowns and deploys, and with many items.

use std::future::{pending, ready};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_cluster::ActorHandle;
use treewarden_cluster::singleton::SingletonConfig;
use treewarden_placement::singleton::Singleton;
use treewarden_placement::{Kinds, Refusal, StartError, drain, host, singleton, start};
use treewarden_runtime::{Actor, Context, ExitReason, Failure};
use treewarden_supervisor::{Child, Restart, Supervisor};
use treewarden_test_support::lease_server::{Fault, Server};

use super::cluster::{Cluster, Kind, SECOND, Stop};
use super::program::{Job, Worker};
use super::rooms::Rooms;

/// Counts the cleanups that have finished.
#[derive(Clone, Default)]
struct Tidy(Arc<AtomicUsize>);

impl Tidy {
    fn child(&self, id: &str) -> Child {
        let tidy = self.clone();
        Child::actor(id, move |_| ready(Ok(tidy.clone())))
    }
}

impl Actor for Tidy {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, job: Job, _: &mut Context<Self>) -> Result<(), Failure> {
        if let Job::Sleep(time) = job {
            sleep(time).await;
        }
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        sleep(SECOND).await;
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

#[test]
fn shutdown_of_the_system_stops_hosts_and_singletons_in_order() {
    for is_singleton in [false, true] {
        let mut cluster = Cluster::new(0, 1, Duration::ZERO);
        cluster.start(0, Kind::Plain);
        let tidy = Tidy::default();
        let cleanups = tidy.0.clone();

        let reason = cluster.on(0, async move |program| {
            let node = program.node;
            let child = if is_singleton {
                let tree = move |_| Supervisor::one_for_one("one").child(tidy.child("a"));
                singleton::child("one", node.clone(), SingletonConfig::default(), tree)
            } else {
                let kinds = Kinds::new().actor::<Job, ()>("tidy", move |id, ()| tidy.child(id));
                host("host", node.clone(), kinds)
            };
            let strict = Supervisor::one_for_one("strict").intensity(0, SECOND);
            let tree = strict.child(child).start(node.system()).await.unwrap();
            if !is_singleton {
                let me = node.id();
                let started = start::<Job>(&node, &me, "tidy", "a", &(), SECOND).await;
                started.unwrap();
            }
            sleep(3 * SECOND).await;

            node.system().shutdown().await;
            tree.wait().await
        });
        let outcome = (cleanups.load(Ordering::Relaxed), reason.is_orderly());
        assert_eq!(outcome, (1, true), "singleton: {is_singleton}, {reason}");
    }
}

#[test]
fn singleton_that_loses_its_lease_in_a_handover_still_cleans_up() {
    for order in [Stop::TreeFirst, Stop::NodeFirst] {
        let mut cluster = Cluster::new(0, 1, Duration::ZERO);
        cluster.start(0, Kind::Plain);
        let tidy = Tidy::default();
        let cleanups = tidy.0.clone();
        cluster.on(0, async move |program| {
            let server = Server::new();
            let config = SingletonConfig::default().exclusive(server.clone());
            let singleton = Singleton::new("one", &program.node, move |_| ready(Ok(tidy.clone())));
            let handle = singleton.handle();
            let singleton = singleton.config(config.ttl(5 * SECOND));
            program.tree.start_child(singleton).await.unwrap();

            for _ in 0..100 {
                handle.tell(Job::Sleep(SECOND / 10)).await.unwrap();
            }
            server.set(Some(Fault::Hangs));
        });

        cluster.stop(0, order);
        assert_eq!(cleanups.load(Ordering::Relaxed), 1, "{order:?}");
    }
}

#[test]
fn child_that_has_exited_does_not_count_against_the_limit() {
    let mut cluster = Cluster::new(0, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.on(0, async |program| {
        let make = |id: &str, ()| Tidy::default().child(id).restart(Restart::Transient);
        let kinds = Kinds::new().actor::<Job, ()>("tidy", make).children_max(1);
        let node = program.node;
        let host = host("host", node.clone(), kinds);
        program.tree.start_child(host).await.unwrap();

        let me = node.id();
        start::<Job>(&node, &me, "tidy", "a", &(), SECOND)
            .await
            .unwrap();
        let refused = start::<Job>(&node, &me, "tidy", "b", &(), SECOND).await;
        let too_many = Refusal::TooMany { children_max: 1 };
        assert_eq!(refused.err(), Some(StartError::Refused(too_many)));

        let first = ActorHandle::from(node.groups().members::<Job>("tidy").remove(0));
        first.local().unwrap().stop();
        first.local().unwrap().closed().await;
        start::<Job>(&node, &me, "tidy", "b", &(), SECOND)
            .await
            .unwrap();
    });
}

#[test]
fn drain_counts_a_child_that_is_starting() {
    for limit in [Duration::ZERO, SECOND, 5 * SECOND] {
        let mut cluster = Cluster::new(0, 1, Duration::ZERO);
        cluster.start(0, Kind::Plain);
        cluster.on(0, async move |program| {
            let slowly = |_| async {
                sleep(3 * SECOND).await;
                Ok(Tidy::default())
            };
            let kinds =
                Kinds::new().actor::<Job, ()>("slow", move |id, ()| Child::actor(id, slowly));
            let node = program.node;
            let host = host("host", node.clone(), kinds);
            program.tree.start_child(host).await.unwrap();

            let me = node.id();
            let starting = start::<Job>(&node, &me, "slow", "a", &(), 10 * SECOND);
            let draining = async {
                sleep(SECOND).await;
                drain(&node, limit).await
            };
            let (started, remaining) = tokio::join!(starting, draining);
            assert_eq!((started.is_ok(), remaining), (true, Ok(1)), "{limit:?}");
        });
    }
}

#[test]
fn drain_does_not_count_a_start_that_has_panicked() {
    let mut cluster = Cluster::new(0, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.on(0, async |program| {
        let kinds = Kinds::new().actor::<Job, ()>("faulty", |_, ()| panic!("no such child"));
        let node = program.node;
        let host = host("host", node.clone(), kinds);
        program.tree.start_child(host).await.unwrap();

        let started = start::<Job>(&node, &node.id(), "faulty", "a", &(), SECOND).await;
        assert!(started.is_err());
        assert_eq!(drain(&node, SECOND).await, Ok(0));
        assert_eq!(drain(&node, Duration::MAX).await, Ok(0));
    });
}

#[test]
fn keeper_places_many_items() {
    let count = treewarden_test_support::soak(1000, 20_000);
    let mut cluster = Cluster::new(0, 2, Duration::ZERO);
    let rooms = Rooms::default();
    for machine in 0..2 {
        cluster.start(machine, Kind::Plain);
        rooms.add_with_count(&mut cluster, machine, count);
    }
    cluster.run_until("all items run", |_| rooms.count() >= count);
    cluster.run_for(2 * SECOND);
    assert_eq!(rooms.count(), count);
}

#[test]
fn rolling_deploy_that_removes_items_stops_only_those() {
    let mut cluster = Cluster::new(0, 3, Duration::ZERO);
    let rooms = Rooms::default();
    for machine in 0..3 {
        cluster.start(machine, Kind::Plain);
        rooms.add_with_count(&mut cluster, machine, 12);
    }
    cluster.run_until("all items run", |_| rooms.count() == 12);

    for machine in 0..3 {
        cluster.stop(machine, Stop::TreeFirst);
        cluster.start(machine, Kind::Plain);
        rooms.add_with_count(&mut cluster, machine, 4);
        if machine == 0 {
            cluster.on(0, async |program| {
                let me = program.node.id();
                let manual = start::<Job>(&program.node, &me, "room", "manual", &(), SECOND).await;
                manual.unwrap();
            });
        }
        cluster.run_for(8 * SECOND);
    }

    let names = cluster.program(0).node.groups().snapshot().names;
    let expected = ["manual", "room/0", "room/1", "room/2", "room/3"];
    assert_eq!(Vec::from_iter(names.keys()), expected);
    assert_eq!(rooms.count(), expected.len());
}

#[test]
fn drain_needs_no_link_to_its_own_node() {
    let mut cluster = Cluster::new(0, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.on(0, async |program| {
        let never = |_| pending::<Result<Tidy, Failure>>();
        let kinds = Kinds::new().actor::<Job, ()>("slow", move |id, ()| Child::actor(id, never));
        let node = program.node;
        let host = host("host", node.clone(), kinds);
        program.tree.start_child(host).await.unwrap();

        let started = start::<Job>(&node, &node.id(), "slow", "a", &(), SECOND).await;
        assert!(matches!(started, Err(StartError::NoAnswer(_))));
    });

    cluster.stall_links(0, true);
    cluster.on(0, async |program| {
        let remaining = timeout(SECOND + SECOND / 2, drain(&program.node, SECOND)).await;
        assert_eq!(remaining, Ok(Ok(1)));
    });
}

#[test]
fn repeated_start_of_a_running_child_is_not_refused_by_a_busy_host() {
    let mut cluster = Cluster::new(0, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.on(0, async |program| {
        let kinds = Kinds::new().actor::<Job, Duration>("slow", |id, time| {
            Child::actor(id, move |_| async move {
                sleep(time).await;
                Ok(Tidy::default())
            })
        });
        let node = program.node;
        let host = host("host", node.clone(), kinds);
        program.tree.start_child(host).await.unwrap();

        let me = node.id();
        let error_of = async |id, time: Duration, limit| {
            let started = start::<Job>(&node, &me, "slow", id, &time, limit).await;
            started.unwrap_err()
        };
        for (id, time) in [("x", 2 * SECOND), ("y", 10 * SECOND)] {
            let error = error_of(id, time, SECOND).await;
            assert!(matches!(error, StartError::NoAnswer(_)), "{error}");
            sleep(2 * SECOND).await;
        }

        // `x` runs, and `y` is still starting.
        let error = error_of("z", SECOND, SECOND).await;
        let is_refused = matches!(error, StartError::Refused(Refusal::Failed { .. }));
        assert!(is_refused, "{error}");
        let error = error_of("x", SECOND, SECOND).await;
        assert!(matches!(error, StartError::NoAnswer(_)), "{error}");
        let error = error_of("x", SECOND, 8 * SECOND).await;
        let runs = matches!(error, StartError::Refused(Refusal::AlreadyRunning { .. }));
        assert!(runs, "{error}");
    });
}

#[test]
fn arguments_of_a_placed_child_can_contain_a_client() {
    let mut cluster = Cluster::new(0, 2, Duration::ZERO);
    (0..2).for_each(|machine| cluster.start(machine, Kind::Plain));
    cluster.on(1, async |program| {
        let kinds = Kinds::new().actor::<Job, ActorHandle<Job>>("tidy", |id, client| {
            client.try_tell(Job::Count).unwrap();
            Tidy::default().child(id)
        });
        let host = host("host", program.node, kinds);
        program.tree.start_child(host).await.unwrap();
    });
    cluster.run_for(3 * SECOND);

    let other = cluster.program(1).node.id();
    cluster.on(0, async move |program| {
        let worker = program.node.system().spawn(Worker(program.journal));
        let client = ActorHandle::from(worker);
        let started = start::<Job>(&program.node, &other, "tidy", "a", &client, SECOND);
        started.await.unwrap();
    });
    cluster.until_counted(1);
}
