//! Calls through the handle of a [`Singleton`] while it moves.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::ActorHandle;
use treewarden_cluster::remote::{RemoteAskError, RemoteMessage};
use treewarden_placement::singleton::Singleton;
use treewarden_runtime::{Actor, Context, Failure, Reply};
use treewarden_supervisor::{Child, Supervisor};
use treewarden_test_support::seeds::for_seeds;

use super::cluster::{Cluster, Kind, SECOND, Stop};
use super::process::now;

/// The machine that only calls the singleton.
const CALLER: usize = 3;

#[derive(Serialize, Deserialize)]
struct Record {
    number: u32,
    /// Gets the holder's machine.
    reply: Option<Reply<usize>>,
}

impl RemoteMessage for Record {
    const NAME: &'static str = "test/record";
    const VERSION: u32 = 1;
}

struct Handled {
    number: u32,
    machine: usize,
    at: Duration,
}

#[derive(Clone)]
struct Recorder {
    machine: usize,
    delay: Duration,
    handled: Arc<Mutex<Vec<Handled>>>,
}

impl Actor for Recorder {
    type Msg = Record;
    type Error = Failure;

    async fn handle(&mut self, record: Record, _: &mut Context<Self>) -> Result<(), Failure> {
        self.handled.locked().push(Handled {
            number: record.number,
            machine: self.machine,
            at: now(),
        });
        sleep(self.delay).await;
        if let Some(reply) = record.reply {
            reply.send(self.machine);
        }
        Ok(())
    }
}

struct Service {
    cluster: Cluster,
    recorder: Recorder,
}

impl Service {
    /// Starts three candidates and the caller. The singleton takes `delay` for each message.
    fn new(seed: u64, delay: Duration) -> Self {
        let mut service = Self {
            cluster: Cluster::new(seed, 4, Duration::ZERO),
            recorder: Recorder {
                machine: 0,
                delay,
                handled: Arc::default(),
            },
        };
        service.cluster.start(CALLER, Kind::Plain);
        (0..CALLER).for_each(|machine| service.start(machine));
        service.cluster.run_for(3 * SECOND);
        service
    }

    fn start(&mut self, machine: usize) {
        self.cluster.start(machine, Kind::Plain);
        let recorder = Recorder {
            machine,
            ..self.recorder.clone()
        };
        self.cluster.on(machine, async move |program| {
            let factory = move |_term| std::future::ready(Ok(recorder.clone()));
            let singleton = Singleton::new("recorder", &program.node, factory);
            program.tree.start_child(singleton).await.unwrap();
        });

        let pause = SECOND / 10 + self.cluster.random.duration_below(2 * SECOND);
        self.cluster.run_for(pause);
    }

    fn handle(&self) -> ActorHandle<Record> {
        self.cluster.program(CALLER).node.groups().named("recorder")
    }

    fn tell_all(&mut self, count: u32) {
        let handle = self.handle();
        self.cluster.on(CALLER, async move |_| {
            for number in 0..count {
                tell(&handle, number).await;
            }
        });
    }

    fn ask(&mut self, number: u32) -> usize {
        let handle = self.handle();
        self.cluster
            .on(CALLER, async move |_| ask(&handle, number).await)
    }

    fn assert_handled_once_in_order(&self, count: u32) {
        let handled = self.recorder.handled.locked();
        assert_eq!(handled.len(), count as usize);
        assert!(handled.iter().map(|handled| handled.number).eq(0..count));
    }
}

async fn tell(handle: &ActorHandle<Record>, number: u32) {
    handle
        .tell(Record {
            number,
            reply: None,
        })
        .await
        .unwrap();
}

async fn ask(handle: &ActorHandle<Record>, number: u32) -> usize {
    handle
        .ask(|reply| Record {
            number,
            reply: Some(reply),
        })
        .await
        .unwrap()
}

#[test]
fn rolling_restart_handles_each_tell_and_ask_once() {
    for_seeds(3, |seed| {
        let mut service = Service::new(seed, Duration::ZERO);
        let handle = service.handle();
        let is_over = Arc::new(AtomicBool::new(false));
        let seen_by_load = is_over.clone();
        let load = service.cluster.spawn(CALLER, async move {
            let mut sent = 0;
            while !seen_by_load.load(Ordering::Relaxed) {
                tell(&handle, sent).await;
                ask(&handle, sent + 1).await;
                sent += 2;
            }
            sent
        });

        for machine in 0..CALLER {
            let order = [Stop::TreeFirst, Stop::NodeFirst][service.cluster.random.below(2)];
            service.cluster.stop(machine, order);
            service.start(machine);
        }
        is_over.store(true, Ordering::Relaxed);
        let sent = service.cluster.join(load);
        service.assert_handled_once_in_order(sent);
    });
}

#[test]
fn handover_works_off_more_tells_than_the_mailbox_holds() {
    for order in [Stop::TreeFirst, Stop::NodeFirst] {
        let mut service = Service::new(0, Duration::from_millis(1));
        service.tell_all(2000);
        service.cluster.stop(0, order);
        service.assert_handled_once_in_order(2000);
    }
}

#[test]
fn ask_behind_a_backlog_that_outlasts_the_handover_goes_to_the_next_holder() {
    let mut service = Service::new(0, SECOND);
    service.tell_all(60);
    let handle = service.handle();
    let asking = service
        .cluster
        .spawn(CALLER, async move { ask(&handle, 60).await });

    service.cluster.run_for(SECOND);
    service.cluster.stop(0, Stop::TreeFirst);
    assert_eq!(service.cluster.join(asking), 1);
}

#[test]
fn call_after_a_kill_succeeds_within_four_seconds() {
    for_seeds(3, |seed| {
        let mut service = Service::new(seed, Duration::ZERO);
        assert_eq!(service.ask(0), 0);

        let killed_at = service.cluster.now;
        service.cluster.kill(0);
        service.cluster.run_for(SECOND / 10);
        assert_eq!(service.ask(1), 1);
        assert!(service.cluster.now - killed_at < 4 * SECOND);
        service.assert_handled_once_in_order(2);
    });
}

#[test]
fn isolated_holder_stops_within_the_margin_despite_its_backlog() {
    let mut service = Service::new(0, SECOND / 10);
    service.tell_all(500);
    service.cluster.run_for(SECOND);

    let cut_at = service.cluster.now;
    service.cluster.partition(&[0]);
    service.cluster.run_for(15 * SECOND);
    assert_eq!(service.ask(500), 1);

    let handled = service.recorder.handled.locked();
    let last = handled
        .iter()
        .rfind(|handled| handled.machine == 0)
        .unwrap();
    assert!(last.at < cut_at + 2 * SECOND, "{:?}", last.at - cut_at);
}

#[test]
fn failing_factory_stops_no_node_and_is_retried_until_it_succeeds() {
    let mut service = Service::new(0, Duration::ZERO);
    let recorder = service.recorder.clone();
    let repaired_at = service.cluster.now + 20 * SECOND;
    let factory = move |_term| {
        let recorder = (now() >= repaired_at).then(|| recorder.clone());
        std::future::ready(recorder.ok_or(Failure::msg("no database")))
    };

    service.cluster.on(0, async move |program| {
        let singleton = Singleton::new("loader", &program.node, factory);
        let handle = singleton.handle();
        program.tree.start_child(singleton).await.unwrap();
        sleep(20 * SECOND).await;
        ask(&handle, 0).await;
    });
    assert_eq!(service.ask(1), 0, "its sibling has not moved");
}

#[test]
fn singleton_that_cannot_start_on_the_oldest_node_moves_soon() {
    let mut service = Service::new(0, Duration::ZERO);
    for machine in [0, 1] {
        let recorder = Recorder {
            machine,
            ..service.recorder.clone()
        };
        let factory = move |_term| {
            let recorder = (machine != 0).then(|| recorder.clone());
            std::future::ready(recorder.ok_or(Failure::msg("no database")))
        };
        service.cluster.on(machine, async move |program| {
            let singleton = Singleton::new("loader", &program.node, factory);
            program.tree.start_child(singleton).await.unwrap();
        });
    }

    let began = service.cluster.now;
    let groups = service.cluster.program(1).node.groups();
    let is_held = |_: &Cluster| groups.whereis("loader").is_some();
    service.cluster.run_until("the next node holds it", is_held);
    let time = service.cluster.now - began;
    assert!(time < 5 * SECOND, "{time:?}");

    // The oldest node keeps trying, which does not disturb the holder.
    let holder = groups.whereis("loader");
    service.cluster.run_for(20 * SECOND);
    assert_eq!(groups.whereis("loader"), holder);
}

/// Handles the number 0 until a handover has withdrawn its name, and then tells the number 1 to it.
#[derive(Clone)]
struct SelfCaller {
    name: ActorHandle<Record>,
    /// The numbers that were handled or returned.
    outcomes: Arc<Mutex<Vec<Result<u32, u32>>>>,
}

impl Actor for SelfCaller {
    type Msg = Record;
    type Error = Failure;

    async fn handle(&mut self, record: Record, _: &mut Context<Self>) -> Result<(), Failure> {
        self.outcomes.locked().push(Ok(record.number));
        if record.number == 0 {
            sleep(3 * SECOND).await;
            let next = Record {
                number: 1,
                reply: None,
            };
            if let Err(error) = self.name.tell(next).await {
                self.outcomes
                    .locked()
                    .push(Err(error.into_message().number));
            }
        }
        Ok(())
    }
}

#[test]
fn holder_that_tells_its_own_name_does_not_delay_its_handover() {
    let with_backlog = (vec![0, 2, 3], vec![Ok(0), Err(1), Ok(2), Ok(3)]);
    let without_backlog = (vec![0], vec![Ok(0), Err(1)]);
    for (numbers, expected) in [with_backlog, without_backlog] {
        let mut service = Service::new(0, Duration::ZERO);
        service.cluster.on(0, async move |program| {
            let actor = SelfCaller {
                name: program.node.groups().named("caller"),
                outcomes: Arc::default(),
            };
            let SelfCaller { name, outcomes } = actor.clone();
            let factory = move |_term| std::future::ready(Ok(actor.clone()));
            let singleton = Singleton::new("caller", &program.node, factory);
            program.tree.start_child(singleton).await.unwrap();
            for number in numbers {
                tell(&name, number).await;
            }
            sleep(SECOND / 10).await;

            let began = now();
            program.tree.terminate_child("caller").await.unwrap();
            assert_eq!(*outcomes.locked(), expected);
            assert!(now() - began < 4 * SECOND);
        });
    }
}

#[test]
fn draining_actor_gets_a_tell_to_its_own_name_back_at_once() {
    let mut service = Service::new(0, Duration::ZERO);
    service.cluster.on(0, async |program| {
        let groups = program.node.groups();
        let outcomes = Arc::<Mutex<Vec<_>>>::default();
        let actor = program.node.system().spawn(SelfCaller {
            name: groups.named("caller"),
            outcomes: outcomes.clone(),
        });
        groups.register("caller", &actor).unwrap();
        tell(&groups.named("caller"), 0).await;

        let began = now();
        actor.drain();
        actor.closed().await;
        assert_eq!(*outcomes.locked(), [Ok(0), Err(1)]);
        assert!(now() - began < 4 * SECOND);
    });
}

#[test]
fn local_call_by_name_follows_the_restart_of_its_holder() {
    let mut service = Service::new(0, Duration::ZERO);
    let recorder = service.recorder.clone();
    service.cluster.on(0, async move |program| {
        let child = Child::actor("desk", move |_| std::future::ready(Ok(recorder.clone())));
        let started = program.tree.start_child(child).await.unwrap();
        let groups = program.node.groups();
        let holder = started.actor::<Record>().unwrap();
        groups.register("desk", &holder).unwrap();
        let name = groups.named::<Record>("desk");
        program.tree.terminate_child("desk").await.unwrap();

        let began = now();
        let record = |reply| Record { number: 0, reply };
        let restart = async {
            sleep(SECOND / 5).await;
            program.tree.restart_child("desk").await.unwrap();
        };
        let ask = name.ask(|reply| record(Some(reply)));
        let (told, asked, ()) = tokio::join!(name.tell(record(None)), ask, restart);
        assert_eq!((told.is_ok(), asked.is_ok()), (true, true));
        assert!(now() - began < SECOND);
    });
}

#[test]
fn singleton_starts_only_with_a_name_that_can_be_called() {
    let mut cluster = Cluster::new(1, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    for (bytes, is_valid) in [(0, false), (1, true), (200, true), (201, false)] {
        cluster.on(0, async move |program| {
            let recorder = Recorder {
                machine: 0,
                delay: Duration::ZERO,
                handled: Arc::default(),
            };
            let factory = move |_term| std::future::ready(Ok(recorder.clone()));
            let singleton = Singleton::new(&"n".repeat(bytes), &program.node, factory);
            let handle = singleton.handle();

            let started = program.tree.start_child(singleton).await;
            assert_eq!(started.is_ok(), is_valid, "{bytes} bytes");
            match started {
                Ok(_) => assert_eq!(ask(&handle, 0).await, 0),
                Err(error) => assert!(format!("{error:?}").contains("1 to 200 bytes")),
            }
        });
    }
}

/// Keeps the replies of its asks, and fails at a tell.
#[derive(Clone, Default)]
struct Hoarder(Arc<Mutex<Vec<Reply<usize>>>>);

impl Actor for Hoarder {
    type Msg = Record;
    type Error = Failure;

    async fn handle(&mut self, record: Record, _: &mut Context<Self>) -> Result<(), Failure> {
        let reply = record.reply.ok_or(Failure::msg("no reply"))?;
        self.0.locked().push(reply);
        Ok(())
    }
}

fn request(reply: Reply<usize>) -> Record {
    Record {
        number: 0,
        reply: Some(reply),
    }
}

fn one_node() -> Cluster {
    let mut cluster = Cluster::new(1, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster
}

#[test]
fn local_ask_by_name_is_abandoned_after_its_timeout() {
    one_node().on(0, async |program| {
        let hoarder = Hoarder::default();
        let groups = program.node.groups();
        let actor = program.node.system().spawn(hoarder.clone());
        groups.register("desk", &actor).unwrap();

        let name = groups.named("desk");
        let is_abandoned_after = async |time| {
            sleep(time).await;
            hoarder.0.locked()[0].is_abandoned()
        };
        let (_, early, late) = tokio::join!(
            name.ask(request).timeout(2 * SECOND),
            is_abandoned_after(SECOND),
            is_abandoned_after(3 * SECOND),
        );
        assert_eq!([early, late], [false, true]);
    });
}

#[test]
fn singleton_is_degraded_while_its_actor_does_not_start() {
    for (hangs, has_run) in [(false, false), (true, false), (false, true), (true, true)] {
        let mut cluster = one_node();
        let is_broken = Arc::new(AtomicBool::new(!has_run));
        let for_factory = is_broken.clone();
        let factory = move |_term| {
            let is_broken = for_factory.clone();
            async move {
                while is_broken.load(Ordering::Relaxed) {
                    if !hangs {
                        return Err(Failure::msg("no database"));
                    }
                    sleep(SECOND).await;
                }
                Ok(Hoarder::default())
            }
        };
        let handle = cluster.on(0, async move |program| {
            let singleton = Singleton::new("loader", &program.node, factory);
            let handle = singleton.handle();
            program.tree.start_child(singleton).await.unwrap();
            handle
        });
        let problems_after = |cluster: &mut Cluster, time| {
            cluster.run_for(time);
            cluster.problems(0, "singleton/loader").len()
        };
        assert_eq!(problems_after(&mut cluster, 5 * SECOND), 0);

        is_broken.store(true, Ordering::Relaxed);
        if has_run {
            cluster.on(0, async move |_| tell(&handle, 0).await);
        }
        assert_eq!(problems_after(&mut cluster, 20 * SECOND), 1);

        is_broken.store(false, Ordering::Relaxed);
        assert_eq!(problems_after(&mut cluster, 20 * SECOND), 0);
    }
}

#[test]
fn call_fails_at_once_after_a_stop_during_the_backoff() {
    one_node().on(0, async |program| {
        let factory = |_term| std::future::ready(Err::<Hoarder, _>(Failure::msg("no database")));
        let singleton = Singleton::new("loader", &program.node, factory);
        let handle = singleton.handle();
        program.tree.start_child(singleton).await.unwrap();
        sleep(45 * SECOND).await;
        program.tree.terminate_child("loader").await.unwrap();

        let began = now();
        let answer = handle.ask(request).await;
        assert!(matches!(answer, Err(RemoteAskError::NoReceiver { .. })));
        assert!(now() - began < SECOND);
    });
}

#[test]
fn second_singleton_with_the_same_name_fails_its_start() {
    one_node().on(0, async |program| {
        let start_below = async |parent: &str| {
            let factory = |_term| std::future::ready(Ok(Hoarder::default()));
            let singleton = Singleton::new("loader", &program.node, factory);
            let parent = Supervisor::one_for_one(parent).child(singleton);
            program.tree.start_child(parent).await.map(drop)
        };
        start_below("first").await.unwrap();
        let error = start_below("second").await.unwrap_err();
        assert!(format!("{error:?}").contains("already runs"), "{error:?}");

        program.tree.terminate_child("first").await.unwrap();
        start_below("third").await.unwrap();
    });
}
