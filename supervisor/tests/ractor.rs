//! Actors of the ractor crate as children, tested against the real crate.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef, ActorRuntime, SpawnErr};
use tokio::sync::mpsc;
use treewarden_runtime::{Dispatcher, ExitReason, System};
use treewarden_supervisor::{Child, Restart, Shutdown, Supervisor, Tree};

/// A `String` is a valid message with and without ractor's `cluster` feature, so these tests run
/// with both.
type Msg = String;

type Lines = mpsc::UnboundedSender<String>;

/// An actor that executes text commands and reports its lifecycle.
struct Puppet;

// The macro lets these tests run with and without ractor's feature `async-trait`.
#[ractor::actor(message = Msg, state = Lines, arguments = (Lines, bool))]
impl Puppet {
    async fn pre_start(
        &self,
        _: ActorRef<Msg>,
        (lines, fails): (Lines, bool),
    ) -> Result<Lines, ActorProcessingErr> {
        if fails {
            return Err("no database".into());
        }
        lines.send("started".to_owned())?;
        Ok(lines)
    }

    async fn handle(
        &self,
        myself: ActorRef<Msg>,
        msg: Msg,
        lines: &mut Lines,
    ) -> Result<(), ActorProcessingErr> {
        match msg.as_str() {
            "panic" => panic!("ouch"),
            "fail" => return Err("no luck".into()),
            "stop" => myself.stop(None),
            "block" => {
                lines.send("blocking".to_owned())?;
                std::thread::sleep(Duration::from_millis(300));
            }
            "sleep" => {
                tokio::time::sleep(Duration::from_millis(500)).await;
                lines.send(msg)?;
            }
            "hang" => {
                lines.send("hanging".to_owned())?;
                std::future::pending::<()>().await;
            }
            _ => lines.send(msg)?,
        }
        Ok(())
    }

    async fn post_stop(
        &self,
        _: ActorRef<Msg>,
        lines: &mut Lines,
    ) -> Result<(), ActorProcessingErr> {
        lines.send("stopped".to_owned())?;
        Ok(())
    }
}

async fn linked(lines: Lines, parent: ActorCell) -> Result<ActorRef<Msg>, SpawnErr> {
    Ok(Puppet::spawn_linked(None, Puppet, (lines, false), parent)
        .await?
        .0)
}

struct World {
    tree: Tree,
    lines: mpsc::UnboundedReceiver<String>,
    newest: Arc<Mutex<Option<ActorRef<Msg>>>>,
}

impl World {
    async fn with(shape: impl FnOnce(Child) -> Child) -> Self {
        Self::spawning(shape, linked).await
    }

    async fn spawning<F>(
        shape: impl FnOnce(Child) -> Child,
        spawn: fn(Lines, ActorCell) -> F,
    ) -> Self
    where
        F: Future<Output = Result<ActorRef<Msg>, SpawnErr>> + Send + 'static,
    {
        let (sender, lines) = mpsc::unbounded_channel();
        let newest = Arc::new(Mutex::new(None));
        let place = newest.clone();
        let child = Child::ractor("puppet", move |parent: ActorCell| {
            let spawning = spawn(sender.clone(), parent);
            let place = place.clone();
            async move {
                let actor = spawning.await?;
                *place.lock().unwrap() = Some(actor.clone());
                Ok::<_, SpawnErr>(actor.get_cell())
            }
        });
        let tree = Supervisor::one_for_one("app")
            .intensity(3, Duration::from_secs(5))
            .child(shape(child))
            .start(&System::new("test"))
            .await
            .unwrap();
        let mut world = Self {
            tree,
            lines,
            newest,
        };
        assert_eq!(world.next().await, "started");
        world
    }

    fn tell(&self, msg: &str) {
        let actor = self.newest.lock().unwrap().clone().unwrap();
        actor.cast(msg.to_owned()).unwrap();
    }

    async fn next(&mut self) -> String {
        tokio::time::timeout(Duration::from_secs(60), self.lines.recv())
            .await
            .expect("it happens soon")
            .unwrap()
    }

    fn last_exit(&self) -> Option<ExitReason> {
        let node = self.tree.system().snapshot();
        node.find("/app/puppet")?.last_exits.last().cloned()
    }
}

#[tokio::test]
async fn a_crash_is_a_failure_with_its_text_and_is_restarted() {
    for (msg, text) in [("panic", "ouch"), ("fail", "no luck")] {
        let mut world = World::with(|child| child).await;
        world.tell(msg);
        assert_eq!(world.next().await, "started");
        world.tell("note 1");
        assert_eq!(world.next().await, "note 1");
        let exit = world.last_exit().unwrap();
        assert_eq!(exit.kind(), "failed");
        assert!(exit.to_string().contains(text), "{exit}");
        assert!(world.tree.shutdown().await.is_clean());
    }
}

#[tokio::test]
async fn self_stop_has_the_exit_reason_normal() {
    let mut world = World::with(|child| child.restart(Restart::Permanent)).await;
    world.tell("stop");
    assert_eq!(world.next().await, "stopped");
    assert_eq!(world.next().await, "started");
    assert_eq!(world.last_exit().unwrap().kind(), "normal");
    assert!(world.tree.shutdown().await.is_clean());
}

#[tokio::test]
async fn shutdown_runs_cleanup_and_optionally_drains() {
    for drain in [false, true] {
        let mut world = World::with(|child| child.drain(drain)).await;
        world.tell("note 1");
        assert!(world.tree.shutdown().await.is_clean());
        let mut rest = Vec::new();
        while let Ok(line) = world.lines.try_recv() {
            rest.push(line);
        }
        assert_eq!(rest.last().map(String::as_str), Some("stopped"));
        if drain {
            assert_eq!(rest, ["note 1", "stopped"]);
        }
    }
}

#[tokio::test]
async fn hanging_actor_is_killed_at_its_deadline() {
    let deadline = Shutdown::Timeout(Duration::from_millis(50));
    let mut world = World::with(|child| child.shutdown(deadline)).await;
    world.tell("hang");
    assert_eq!(world.next().await, "hanging");
    let report = world.tree.shutdown().await;
    assert!(!report.is_clean(), "{report}");
    assert!(
        world.lines.try_recv().is_err(),
        "it had no time to clean up"
    );
}

#[tokio::test]
async fn a_start_that_fails_fails_the_tree() {
    let (sender, _lines) = mpsc::unbounded_channel();
    let child = Child::ractor("puppet", move |parent: ActorCell| {
        let sender: Lines = sender.clone();
        async move {
            let (actor, _) = Puppet::spawn_linked(None, Puppet, (sender, true), parent).await?;
            Ok::<_, SpawnErr>(actor.get_cell())
        }
    });
    let tree = Supervisor::one_for_one("app").child(child);
    let error = tree.start(&System::new("test")).await.unwrap_err();
    assert!(format!("{error:#}").contains("puppet"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn actor_that_the_factory_does_not_link_is_supervised() {
    let unlinked = |lines, _| async { Ok(Puppet::spawn(None, Puppet, (lines, false)).await?.0) };
    let mut world = World::spawning(|child| child, unlinked).await;
    world.tell("fail");
    assert_eq!(world.next().await, "started");
    assert!(world.last_exit().unwrap().to_string().contains("no luck"));
    assert!(world.tree.shutdown().await.is_clean());
}

#[tokio::test(start_paused = true)]
async fn instant_spawn_that_fails_in_pre_start_is_a_failure() {
    let (lines, _received) = mpsc::unbounded_channel();
    let child = Child::ractor("puppet", move |parent| {
        let spawned =
            ActorRuntime::spawn_linked_instant(None, Puppet, (lines.clone(), true), parent);
        std::future::ready(spawned.map(|(actor, _)| actor.get_cell()))
    });
    let tree = Supervisor::one_for_one("app").child(child);
    let tree = tree.launch(&System::new("test")).unwrap();
    let end = tokio::time::timeout(Duration::from_secs(60), tree.wait()).await;
    assert!(end.unwrap().to_string().contains("pre_start"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restart_waits_until_a_busy_descendant_has_released_its_name() {
    let with_leaf = |lines: Lines, parent| async move {
        let top = linked(lines.clone(), parent).await?;
        Puppet::spawn_linked(Some("leaf".into()), Puppet, (lines, false), top.get_cell()).await?;
        Ok(top)
    };
    let mut world = World::spawning(|child| child, with_leaf).await;
    assert_eq!(world.next().await, "started");
    let leaf = ractor::registry::where_is("leaf").unwrap();
    leaf.send_message("block".to_owned()).unwrap();
    assert_eq!(world.next().await, "blocking");

    world.tell("fail");
    assert_eq!([world.next().await, world.next().await], ["started"; 2]);
    assert_eq!(world.tree.inspect().children[0].last_exits.len(), 1);
    assert!(world.tree.shutdown().await.is_clean());
}

#[tokio::test(start_paused = true)]
async fn failure_of_a_second_linked_actor_restarts_the_child() {
    let with_helper = |lines: Lines, parent: ActorCell| async move {
        let helper = Some("helper".into());
        Puppet::spawn_linked(helper, Puppet, (lines.clone(), false), parent.clone()).await?;
        linked(lines, parent).await
    };
    let mut world = World::spawning(|child| child, with_helper).await;
    assert_eq!(world.next().await, "started");
    let helper = ractor::registry::where_is("helper").unwrap();
    helper.send_message("fail".to_owned()).unwrap();

    assert_eq!(
        [world.next().await, world.next().await],
        ["stopped", "started"]
    );
    assert!(world.last_exit().unwrap().to_string().contains("no luck"));
    assert!(world.tree.shutdown().await.is_clean());
}

#[tokio::test(start_paused = true)]
async fn recycled_actor_handles_its_queue_first() {
    let recycle = treewarden_supervisor::Recycle::new().age(Duration::from_secs(2));
    let mut world = World::with(|child| child.recycle(recycle)).await;
    let first = world.newest.lock().unwrap().clone().unwrap();
    for _ in 0..10 {
        first.cast("sleep".to_owned()).unwrap();
    }
    for expected in ["sleep"; 10].into_iter().chain(["stopped", "started"]) {
        assert_eq!(world.lines.recv().await.unwrap(), expected);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn busy_descendant_gets_the_shutdown_time_of_a_change() {
    let with_twig = |lines: Lines, parent| async move {
        let top = linked(lines.clone(), parent).await?;
        Puppet::spawn_linked(Some("twig".into()), Puppet, (lines, false), top.get_cell()).await?;
        Ok(top)
    };
    let mut patient = None;
    let hasty = |child: Child| {
        let time = Duration::from_secs(30);
        patient = Some(child.clone().shutdown(Shutdown::Timeout(time)));
        child.shutdown(Shutdown::Timeout(Duration::ZERO))
    };
    let mut world = World::spawning(hasty, with_twig).await;
    assert_eq!(world.next().await, "started");
    let app = Supervisor::one_for_one("app").children(patient);
    world.tree.change(app).await.unwrap();

    let twig = ractor::registry::where_is("twig").unwrap();
    twig.send_message("block".to_owned()).unwrap();
    assert_eq!(world.next().await, "blocking");
    world.tell("fail");
    assert_eq!([world.next().await, world.next().await], ["started"; 2]);
    assert_eq!(world.tree.inspect().children[0].last_exits.len(), 1);
    assert!(world.tree.shutdown().await.is_clean());
}

/// Drains the actors below it when it stops.
struct Parent;

#[ractor::actor(message = Msg, state = (), arguments = ())]
impl Parent {
    async fn pre_start(&self, _: ActorRef<Msg>, _arguments: ()) -> Result<(), ActorProcessingErr> {
        Ok(())
    }

    async fn post_stop(
        &self,
        myself: ActorRef<Msg>,
        _state: &mut (),
    ) -> Result<(), ActorProcessingErr> {
        myself.get_cell().drain_children_and_wait(None).await;
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn descendant_that_drains_is_killed_at_the_deadline() {
    let with_worker = |lines: Lines, parent| async move {
        let (top, _) = Parent::spawn_linked(None, Parent, (), parent).await?;
        let name = Some("worker".into());
        Puppet::spawn_linked(name, Puppet, (lines, false), top.get_cell()).await?;
        Ok(top)
    };
    let mut world = World::spawning(|child| child, with_worker).await;
    let worker = ractor::registry::where_is("worker").unwrap();
    worker.send_message("hang".to_owned()).unwrap();
    assert_eq!(world.next().await, "hanging");

    let began = tokio::time::Instant::now();
    world.tree.terminate_child("puppet").await.unwrap();
    assert_eq!(began.elapsed(), Duration::from_secs(5));
    world.tree.restart_child("puppet").await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn hanging_actor_is_killed_after_the_failure_of_its_helper() {
    let with_helper = |lines: Lines, parent: ActorCell| async move {
        let helper = Some("assistant".into());
        Puppet::spawn_linked(helper, Puppet, (lines.clone(), false), parent.clone()).await?;
        linked(lines, parent).await
    };
    let mut world = World::spawning(|child| child, with_helper).await;
    assert_eq!(world.next().await, "started");
    world.tell("hang");
    assert_eq!(world.next().await, "hanging");

    let helper = ractor::registry::where_is("assistant").unwrap();
    helper.send_message("fail".to_owned()).unwrap();
    assert_eq!(world.next().await, "started");
    assert!(world.last_exit().unwrap().to_string().contains("no luck"));
}

#[test]
fn abandoned_start_never_calls_its_factory() {
    let paused_runtime = || {
        let mut builder = tokio::runtime::Builder::new_current_thread();
        builder.enable_all().start_paused(true).build().unwrap()
    };
    let (main, stalled) = (paused_runtime(), paused_runtime());
    let was_called = Arc::new(AtomicBool::new(false));
    let note = was_called.clone();
    let child = Child::ractor("puppet", move |_: ActorCell| {
        note.store(true, Ordering::SeqCst);
        std::future::pending::<Result<ActorCell, SpawnErr>>()
    })
    .dispatcher(Dispatcher::Dispatcher("stalled".into()));

    // No thread drives the child's runtime yet, so the shutdown abandons the start before it has begun.
    main.block_on(async {
        let system = System::builder("test")
            .dispatcher("stalled", stalled.handle().clone())
            .build();
        let supervisor = Supervisor::one_for_one("app")
            .report_hung_after(Duration::from_secs(1))
            .abandon_hung_on_shutdown();
        let tree = supervisor.start(&system).await.unwrap();
        let starting = tokio::time::timeout(Duration::from_secs(1), tree.start_child(child));
        assert!(starting.await.is_err());
        let stopping = tokio::time::timeout(Duration::from_secs(60), tree.shutdown());
        assert!(!stopping.await.unwrap().is_clean());
    });

    stalled.block_on(async { tokio::time::sleep(Duration::from_secs(60)).await });
    assert!(!was_called.load(Ordering::SeqCst));
}
