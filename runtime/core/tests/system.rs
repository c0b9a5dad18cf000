//! The system's registry, snapshots, dispatchers and shutdown.

use std::sync::Arc;

use crate::common::{Log, Msg, Puppet, soon, system};
use futures_util::poll;
use tokio::runtime::Runtime;
use treewarden_runtime::{
    Actor, Context, Dispatcher, Failure, HealthProblem, LookupError, Mailbox, NameTaken, Reply,
    SpawnError, SpawnOptions, System,
};

#[tokio::test(start_paused = true)]
async fn a_name_finds_its_actor_until_the_actor_is_gone() {
    let system = system();
    let actor = system.spawn_named("puppet", Puppet::default()).unwrap();
    assert_eq!(&*actor.path(), "/puppet");
    assert_eq!(system.registry().lookup::<Msg>("puppet").unwrap(), actor);
    let taken = system.spawn_named("puppet", Puppet::default());
    assert_eq!(
        taken.unwrap_err(),
        NameTaken {
            name: "puppet".into()
        }
    );
    let other_type = system.registry().lookup::<u8>("puppet").unwrap_err();
    assert!(matches!(other_type, LookupError::OtherType { .. }));
    assert!(other_type.to_string().contains("u8"));

    system.registry().register("alias", &actor).unwrap();
    actor.stop();
    soon(actor.closed()).await;
    for name in ["puppet", "alias"] {
        let not_found = system.registry().lookup::<Msg>(name).unwrap_err();
        assert!(matches!(not_found, LookupError::NotFound { .. }));
    }
    system.spawn_named("puppet", Puppet::default()).unwrap();
}

#[tokio::test(start_paused = true)]
async fn name_is_free_as_soon_as_a_caller_learns_that_its_actor_is_gone() {
    let system = system();
    let actor = system.spawn_named("puppet", Puppet::default()).unwrap();

    // The function of a reply runs as early as an asker on another thread can.
    let (respawned, successor) = tokio::sync::oneshot::channel();
    let of_caller = system.clone();
    let reply = Reply::from_fn(move |_| {
        let successor = of_caller.spawn_named("puppet", Puppet::default());
        respawned.send(successor).unwrap();
    });
    actor.try_tell(Msg::Total(reply)).unwrap();
    actor.stop();

    let successor = soon(successor).await.unwrap().unwrap();
    soon(actor.closed()).await;
    assert_eq!(system.registry().lookup("puppet"), Ok(successor));
}

#[tokio::test(start_paused = true)]
async fn name_is_not_found_once_a_caller_learns_that_its_actor_is_gone() {
    let system = system();
    let actor = system.spawn_named("puppet", Puppet::default()).unwrap();

    let (report, seen) = tokio::sync::oneshot::channel();
    let reply = Reply::from_fn(move |_| {
        let registry = system.registry();
        let found = registry.lookup::<Msg>("puppet");
        report.send((found, registry.names())).unwrap();
    });
    actor.try_tell(Msg::Total(reply)).unwrap();
    actor.stop();

    let (found, names) = soon(seen).await.unwrap();
    assert!(matches!(found, Err(LookupError::NotFound { .. })));
    assert!(names.is_empty(), "{names:?}");
}

#[tokio::test(start_paused = true)]
async fn name_that_looks_like_a_number_gets_a_path_of_its_own() {
    let system = system();
    let unnamed = system.spawn(Puppet::default());
    let number = unnamed.id().to_string();
    let names = [number.clone(), format!("#{number}"), "#general".to_owned()];
    let named = names.map(|name| system.spawn_named(name, Puppet::default()).unwrap());

    assert_eq!(&*named[2].path(), "/#general");
    for actor in named.iter().chain([&unnamed]) {
        assert_eq!(&system.actor::<Msg>(&actor.path()).unwrap(), actor);
    }
}

#[tokio::test(start_paused = true)]
async fn two_systems_know_nothing_of_each_other() {
    let one = System::new("one");
    let other = System::new("other");
    one.spawn_named("puppet", Puppet::default()).unwrap();
    other.spawn_named("puppet", Puppet::default()).unwrap();
    assert_eq!(one.snapshot().roots.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_shows_state_queue_and_ends() {
    let system = system();
    let actor = system.spawn_named("puppet", Puppet::default()).unwrap();
    actor.tell(Msg::Wait(Arc::default())).await.unwrap();
    tokio::task::yield_now().await;
    actor.tell(Msg::Add(1)).await.unwrap();
    let snapshot = system.snapshot();
    let node = snapshot.find("/puppet").unwrap();
    assert_eq!((&*node.kind, &*node.state), ("actor", "running"));
    assert_eq!((node.queue_depth, node.handled), (Some(1), Some(1)));
    assert_eq!(
        snapshot.to_string(),
        "test (0 dead letters)\n└─ puppet [actor] running, 1 queued, 1 handled\n"
    );
}

#[tokio::test(start_paused = true)]
async fn shutdown_stops_newest_first_and_kills_on_timeout() {
    let system = system();
    let log = Log::default();
    let first = system.spawn(Puppet::logging(&log));
    let second = system.spawn(Puppet::logging(&log));
    second.tell(Msg::Wait(Arc::default())).await.unwrap();
    tokio::task::yield_now().await;
    let began = tokio::time::Instant::now();
    system.shutdown().await;
    assert_eq!(began.elapsed().as_secs(), 5);
    assert!(first.is_gone() && second.is_gone());
    assert_eq!(
        log.lines(),
        [
            "started 1",
            "started 1",
            "waiting",
            "dropped",
            "stopped shutdown",
            "dropped"
        ]
    );
    let late = system.spawn(Puppet::logging(&log));
    late.try_tell(Msg::Note(1)).ok();
    assert_eq!(soon(late.closed()).await.kind(), "shutdown");
    assert!(!log.lines().contains(&"note 1".to_owned()));
    assert!(system.snapshot().roots.is_empty());
}

/// Blocks its thread in each message until it is released.
struct Blocks(std::sync::mpsc::Receiver<()>);

impl Actor for Blocks {
    type Msg = Reply<std::thread::ThreadId>;
    type Error = Failure;

    async fn handle(&mut self, msg: Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        self.0.recv()?;
        msg.send(std::thread::current().id());
        Ok(())
    }
}

#[tokio::test]
async fn blocking_on_another_dispatcher_does_not_block_neighbors() {
    let own = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .unwrap();
    let system = System::builder("test")
        .dispatcher("slow", own.handle().clone())
        .build();
    for dispatcher in [Dispatcher::Dispatcher("slow".into()), Dispatcher::OwnThread] {
        let (release, blocked) = std::sync::mpsc::channel();
        let options = SpawnOptions::new().dispatcher(dispatcher.clone());
        let blocks = system.spawn_with(options, Blocks(blocked)).unwrap();
        let ask = blocks.ask(|reply| reply);
        tokio::pin!(ask);
        assert!(poll!(&mut ask).is_pending());
        // This test has one thread. If the blocking handler ran on it, this ask would never be
        // answered.
        let neighbour = system.spawn(Puppet::default());
        assert_eq!(neighbour.ask(Msg::Total).await, Ok(0));
        release.send(()).unwrap();
        assert_ne!(
            ask.await.unwrap(),
            std::thread::current().id(),
            "{dispatcher:?}"
        );
        blocks.stop();
        assert_eq!(blocks.closed().await.kind(), "normal");
    }
    own.shutdown_background();
}

#[test]
fn an_actor_on_a_thread_of_its_own_ends_with_its_runtime() {
    let runtime = || Runtime::new().unwrap();
    let its_own = runtime();
    let other = runtime();
    let actor = its_own.block_on(async {
        // This name is not a valid thread name.
        let options = SpawnOptions::new().name("own\0thread");
        let options = options.dispatcher(Dispatcher::OwnThread);
        let actor = system().spawn_with(options, Puppet::default()).unwrap();
        assert_eq!(actor.ask(Msg::Total).await, Ok(0));
        actor
    });
    drop(its_own);
    let reason = other.block_on(soon(actor.closed()));
    assert_eq!(reason.kind(), "killed");
}

#[tokio::test(start_paused = true)]
async fn key_function_of_a_replaced_policy_is_ignored() {
    let fair = Mailbox::bounded(8).fair_by(|byte: &u8| *byte);
    let mailbox = fair.overflow(treewarden_runtime::Overflow::Wait);
    let options = SpawnOptions::new().mailbox(mailbox);
    assert!(system().spawn_with(options, Puppet::default()).is_ok());
}

#[tokio::test(start_paused = true)]
async fn spawn_errors_name_their_cause() {
    let system = system();
    let unknown = system.spawn_with(
        SpawnOptions::new().dispatcher(Dispatcher::Dispatcher("gpu".into())),
        Puppet::default(),
    );
    assert!(matches!(unknown, Err(SpawnError::NoSuchDispatcher { .. })));
    let mailbox = Mailbox::bounded(8).weigh(100, |_: &u8| 1);
    let wrong = system.spawn_with(SpawnOptions::new().mailbox(mailbox), Puppet::default());
    assert!(matches!(wrong, Err(SpawnError::WeighsOtherMessages(_))));
    assert!(system.snapshot().roots.is_empty());
}

#[tokio::test(start_paused = true)]
async fn unregistered_name_is_not_retained() {
    let system = system();
    let actor = system.spawn(Puppet::default());
    let name: Arc<str> = "leader".into();
    for _ in 0..100 {
        system.registry().register(name.clone(), &actor).unwrap();
        assert!(system.registry().unregister(&name));
    }
    assert_eq!(Arc::strong_count(&name), 1);
}

/// An actor that shuts down its own system.
struct Ender;

impl Actor for Ender {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), cx: &mut Context<Self>) -> Result<(), Failure> {
        cx.system().shutdown().await;
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn shutdown_continues_after_killing_its_caller() {
    let system = system();
    let older = system.spawn(Puppet::default());
    let ender = system.spawn(Ender);
    ender.tell(()).await.unwrap();
    assert_eq!(soon(ender.closed()).await.kind(), "killed");
    assert_eq!(soon(older.closed()).await.kind(), "shutdown");
}

#[test]
fn default_seed_is_not_the_process_id_that_containers_share() {
    let seed = System::new("a").seed();
    assert_ne!(seed, u64::from(std::process::id()));
    assert_eq!(System::new("b").seed(), seed);
}

/// A search among all ended sources for each source would take minutes.
#[test]
fn many_ended_monitoring_sources_are_removed_by_one_read() {
    let system = system();
    let captured = Arc::new(());
    fn ended<T>(captured: &Arc<()>) -> impl Fn() -> Option<T> + use<T> {
        let captured = captured.clone();
        move || {
            let _ = &captured;
            None
        }
    }
    for _ in 0..100_000 {
        system.metrics().add(ended(&captured));
        system.health().add(ended(&captured));
        system.actions().add(ended(&captured));
        system.setups().add(ended(&captured));
    }
    let problem = HealthProblem::degraded("disk", "almost full");
    system.health().add(move || Some(vec![problem.clone()]));

    system.metrics().read();
    system.health().read();
    system.actions().all();
    system.read_setups();
    assert_eq!(Arc::strong_count(&captured), 1);
    assert!(
        system
            .health()
            .read()
            .iter()
            .any(|problem| problem.component == "disk")
    );
}
