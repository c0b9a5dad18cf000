//! Tests of seeded schedules.

use std::{collections::BTreeSet, panic::catch_unwind, pin::Pin, time::Duration};

use tokio::task::JoinHandle;
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Recipient, Reply, System};
use treewarden_supervisor::{Backoff, Child, Supervisor};
use treewarden_testkit::{Crash, Env, Failed, Probe, Run, Seeds, When, run};

const SECOND: Duration = Duration::from_secs(1);

/// A stock of items. Clerks that check before they take race with each other.
struct Stock(i64);

enum StockMsg {
    Left(Reply<i64>),
    Take(Reply<i64>),
    TakeIfAny(Reply<bool>),
}

impl Actor for Stock {
    type Msg = StockMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: StockMsg, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            StockMsg::Left(reply) => reply.send(self.0),
            StockMsg::Take(reply) => {
                self.0 -= 1;
                reply.send(self.0);
            }
            StockMsg::TakeIfAny(reply) => {
                let is_any = self.0 > 0;
                self.0 -= i64::from(is_any);
                reply.send(is_any);
            }
        }
        Ok(())
    }
}

struct Clerk {
    stock: ActorRef<StockMsg>,
    is_careful: bool,
}

impl Actor for Clerk {
    type Msg = Reply<bool>;
    type Error = Failure;

    async fn handle(&mut self, sold: Reply<bool>, _: &mut Context<Self>) -> Result<(), Failure> {
        if self.is_careful {
            sold.send(self.stock.ask(StockMsg::TakeIfAny).await?);
        } else if self.stock.ask(StockMsg::Left).await? > 0 {
            self.stock.ask(StockMsg::Take).await?;
            sold.send(true);
        } else {
            sold.send(false);
        }
        Ok(())
    }
}

type Customer = Pin<Box<dyn Future<Output = bool> + Send>>;

/// Two customers arrive at different times for one item in stock. Returns how many were sold.
async fn shop(
    system: &System,
    spawn: impl Fn(Customer) -> JoinHandle<bool>,
    is_careful: bool,
) -> usize {
    let stock = system.spawn(Stock(1));
    let customers = [0, 1].map(|number| {
        let stock = stock.clone();
        let clerk = system.spawn(Clerk { stock, is_careful });
        spawn(Box::pin(async move {
            // The second comes when the first has usually been served.
            for _ in 0..8 * number {
                tokio::task::yield_now().await;
            }
            clerk.ask(|reply| reply).await.unwrap()
        }))
    });
    let mut sold = 0;
    for customer in customers {
        sold += usize::from(customer.await.unwrap());
    }
    sold
}

async fn shop_in(env: Env, is_careful: bool) {
    let sold = shop(env.system(), |customer| env.spawn(customer), is_careful).await;
    assert_eq!(sold, 1, "sold as often as it was there");
}

#[test]
fn a_planted_race_is_found_and_replays() {
    let careless = |env| shop_in(env, false);
    let found = Seeds::first(100).find_failure(careless);
    let found = found.expect("100 seeds find it");
    let Some(Failed::Panicked(text)) = &found.failed else {
        panic!("{found:?}")
    };
    assert!(text.contains("sold as often as it was there"), "{text}");
    for _ in 0..3 {
        let only = Seeds::range(found.seed..found.seed + 1);
        assert_eq!(only.find_failure(careless).as_ref(), Some(&found));
    }
    // Only some schedules trigger the race.
    let runs = Seeds::first(100).runs(careless);
    let failed = runs.filter(|run| run.failed.is_some()).count();
    println!("{failed} of 100 seeds find it");
    assert!((1..50).contains(&failed), "{failed}");
}

#[tokio::test]
async fn tokios_default_schedule_misses_the_race() {
    for _ in 0..100 {
        let system = System::new("test");
        assert_eq!(
            shop(&system, |customer| tokio::spawn(customer), false).await,
            1
        );
    }
}

#[test]
fn without_the_race_no_seed_fails() {
    run(300, |env| shop_in(env, true));
}

#[test]
fn a_failure_names_the_seed_and_how_to_replay_it() {
    let failure = catch_unwind(|| {
        Seeds::first(100).run(|env| async move {
            let number = env.random() % 4;
            env.note(format!("drew {number}"));
            panic!("it does not like {number}");
        });
    });
    let text = *failure.unwrap_err().downcast::<String>().unwrap();
    assert!(text.contains("it does not like "), "{text}");
    assert!(text.contains("\n  noted: drew "), "{text}");
    assert!(text.contains("it replays: TREEWARDEN_SEED="), "{text}");
    assert!(
        text.ends_with("cargo test schedules::a_failure_names_the_seed_and_how_to_replay_it"),
        "{text}"
    );
}

#[test]
fn nondeterministic_failure_is_reported_as_not_replaying() {
    let runs = std::sync::atomic::AtomicU32::new(0);
    let failure = catch_unwind(|| {
        Seeds::first(1).run(|_| {
            let run = runs.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
            async move { assert_ne!(run, 0, "only the first") }
        });
    });
    let text = *failure.unwrap_err().downcast::<String>().unwrap();
    assert!(text.contains("it did not replay"), "{text}");
}

struct Counter(Recipient<(usize, u32)>, usize);

impl Actor for Counter {
    type Msg = u32;
    type Error = Failure;

    async fn handle(&mut self, n: u32, _: &mut Context<Self>) -> Result<(), Failure> {
        self.0.tell((self.1, n)).await?;
        Ok(())
    }
}

/// Records the order in which the messages of three actors arrive at a probe.
fn interleaving(seed: u64) -> Run {
    let body = |env: Env| async move {
        let mut probe = Probe::nameless(env.system());
        let actors = [0, 1, 2].map(|id| env.system().spawn(Counter(probe.recipient(), id)));
        for actor in &actors {
            actor.tell_all(0..3).await.unwrap();
        }
        for _ in 0..9 {
            let (id, n) = probe.expect(SECOND).await;
            env.note(format!("{id}.{n}"));
        }
    };
    let mut runs: Vec<_> = Seeds::range(seed..seed + 1).runs(body).collect();
    runs.remove(0)
}

#[test]
fn the_same_seed_gives_the_same_order_and_other_seeds_give_others() {
    let mut orders = BTreeSet::new();
    let mut fingerprints = BTreeSet::new();
    for seed in 0..100 {
        let run = interleaving(seed);
        assert_eq!(run, interleaving(seed));
        assert_eq!(run.failed, None);
        fingerprints.insert(run.fingerprint);
        orders.insert(run.notes.join(" "));
        // The messages of each sender arrive in order under every schedule.
        for id in 0..3 {
            let own: Vec<_> = run
                .notes
                .iter()
                .filter(|note| note.starts_with(&format!("{id}.")))
                .collect();
            assert_eq!(
                own,
                [&format!("{id}.0"), &format!("{id}.1"), &format!("{id}.2")]
            );
        }
    }
    assert!(orders.len() > 40, "{}", orders.len());
    assert!(fingerprints.len() > 90, "{}", fingerprints.len());
}

/// A tree whose child crashes, waits for its backoff with jitter, and starts again.
async fn crashing_tree(env: Env) {
    let mut probe = Probe::<(usize, u32)>::nameless(env.system());
    let ear = probe.recipient();
    let plan = env.faults().crash(When::chance(0.2), Crash::Panic);
    let factory = plan.factory(move |_| {
        let ear = ear.clone();
        async move { Ok(Counter(ear, 0)) }
    });
    let backoff = Backoff::exponential(SECOND / 100, SECOND);
    let tree = Supervisor::one_for_one("app")
        .intensity(100, SECOND)
        .child(Child::actor("counter", factory).backoff(backoff))
        .child(Child::future("other", || async {
            tokio::time::sleep(SECOND / 7).await
        }))
        .start(env.system())
        .await
        .unwrap();
    let counter = tree.actor::<u32>("counter").unwrap();
    for n in 0..20 {
        counter.tell(n).await.unwrap();
    }
    tokio::time::sleep(60 * SECOND).await;
    let crashes = plan.count(|_| true);
    let arrived = std::iter::from_fn(|| probe.take()).count();
    env.note(format!(
        "{crashes} crashes after {:?}",
        plan.injected()
            .iter()
            .map(|one| one.nth)
            .collect::<Vec<_>>()
    ));
    assert_eq!(crashes + arrived, 20, "each was handled or crashed on");
    tree.shutdown().await;
}

#[test]
fn a_tree_with_restarts_and_jitter_replays_too() {
    for seed in 0..20 {
        let mut twice = (0..2).flat_map(|_| Seeds::range(seed..seed + 1).runs(crashing_tree));
        let first = twice.next().unwrap();
        let second = twice.next().unwrap();
        assert_eq!(first, second);
        assert_eq!(first.failed, None);
    }
}

#[test]
fn hanging_or_spinning_run_fails() {
    let failed = |body: fn(Env) -> Pin<Box<dyn Future<Output = ()> + Send>>| {
        let seeds = Seeds::first(1).time_max(60 * SECOND).turns_max(10_000);
        seeds.find_failure(body).and_then(|run| run.failed)
    };
    assert_eq!(
        failed(|_| Box::pin(std::future::pending())),
        Some(Failed::OutOfTime(60 * SECOND))
    );
    assert_eq!(
        failed(|env| Box::pin(async move {
            loop {
                env.yield_now().await;
            }
        })),
        Some(Failed::OutOfTurns(10_000))
    );
}

#[test]
fn a_task_that_panics_fails_the_run_and_an_actor_that_panics_does_not() {
    let failed = Seeds::first(1).find_failure(|env| async move {
        drop(env.spawn(async { panic!("nobody joins it") }));
        std::future::pending().await
    });
    assert_eq!(
        failed.and_then(|run| run.failed),
        Some(Failed::TaskPanicked("nobody joins it".into()))
    );
    run(10, |env| async move {
        let plan = env.faults().crash(When::nth(1), Crash::Panic);
        let probe = Probe::<u8>::nameless(env.system());
        let way = plan.between(env.system(), &probe.actor_ref());
        way.tell(1).await.unwrap();
        assert_eq!(way.closed().await.kind(), "panicked");
    });
}

#[test]
fn only_env_systems_have_a_task_scheduler() {
    run(1, |env| async move {
        assert!(env.system().has_task_scheduler() && env.another_system().has_task_scheduler());
        assert!(!System::new("other").has_task_scheduler());
    });
}

#[test]
fn tasks_that_a_watch_channel_wakes_replay() {
    // The channel wakes its receivers in an order that tokio chooses at random.
    let body = |env: Env| async move {
        let (sender, receiver) = tokio::sync::watch::channel(());
        let wait = |mut receiver: tokio::sync::watch::Receiver<()>| {
            env.spawn(async move { receiver.changed().await.unwrap() })
        };
        let tasks: Vec<_> = (0..4).map(|_| wait(receiver.clone())).collect();
        tokio::time::sleep(SECOND).await;
        sender.send(()).unwrap();
        for task in tasks {
            task.await.unwrap();
        }
    };
    for seed in 0..10 {
        let runs = (0..10).flat_map(|_| Seeds::range(seed..seed + 1).runs(body));
        let fingerprints: BTreeSet<_> = runs.map(|run| run.fingerprint).collect();
        assert_eq!(fingerprints.len(), 1, "seed {seed}");
    }
}
