//! The exit reasons of an incarnation, and how monitors observe them.

use std::sync::Arc;

use crate::common::{Log, Msg, Puppet, describe, soon, system};
use tokio::sync::Notify;
use treewarden_runtime::{
    Actor, ActorRef, AddressState, Context, ExitReason, Failure, Mailbox, MonitorEvent,
    SpawnOptions, TellError,
};

type Act = fn(&ActorRef<Msg>);

#[tokio::test(start_paused = true)]
async fn each_kind_of_exit_has_its_reason_and_cleanup() {
    let cases: [(&str, Act, &str, &[&str]); 7] = [
        (
            "stop from outside",
            |a| a.stop(),
            "normal",
            &["started 1", "stopped normal", "dropped"],
        ),
        (
            "stop from inside",
            |a| a.try_tell(Msg::Stop).unwrap(),
            "normal",
            &["started 1", "stopped normal", "dropped"],
        ),
        (
            "drain",
            |a| {
                a.try_tell(Msg::Note(1)).unwrap();
                a.try_tell(Msg::Note(2)).unwrap();
                a.drain();
            },
            "normal",
            &["started 1", "note 1", "note 2", "stopped normal", "dropped"],
        ),
        (
            "an error",
            |a| a.try_tell(Msg::Fail("no")).unwrap(),
            "failed: no",
            &["started 1", "stopped failed", "dropped"],
        ),
        (
            "a panic",
            |a| a.try_tell(Msg::PanicWith("ouch")).unwrap(),
            "panicked: ouch",
            &["started 1", "dropped"],
        ),
        (
            "a kill while idle",
            |a| a.try_tell(Msg::Note(1)).unwrap(),
            "killed",
            &["started 1", "note 1", "dropped"],
        ),
        (
            "a kill in a handler",
            |a| a.try_tell(Msg::Wait(Arc::new(Notify::new()))).unwrap(),
            "killed",
            &["started 1", "waiting", "dropped"],
        ),
    ];
    for (what, act, reason, lines) in cases {
        let log = Log::default();
        let actor = system().spawn(Puppet::logging(&log));
        act(&actor);
        if what.starts_with("a kill") {
            while log.lines().len() < 2 {
                tokio::task::yield_now().await;
            }
            actor.kill();
        }
        assert_eq!(soon(actor.closed()).await.to_string(), reason, "{what}");
        assert_eq!(log.lines(), lines, "{what}");
        assert_eq!(actor.state(), AddressState::Gone, "{what}");
        assert!(
            matches!(actor.try_tell(Msg::Add(1)), Err(TellError::Gone(_))),
            "{what}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn stop_overtakes_the_queue_and_drain_rejects_new_messages() {
    let log = Log::default();
    let actor = system().spawn(Puppet::logging(&log));
    for n in 0..10 {
        actor.try_tell(Msg::Note(n)).unwrap();
    }
    actor.stop();
    soon(actor.closed()).await;
    assert_eq!(log.lines(), ["started 1", "stopped normal", "dropped"]);

    let log = Log::default();
    let actor = system().spawn(Puppet::logging(&log));
    actor.try_tell(Msg::Drain).unwrap();
    actor.try_tell(Msg::Note(1)).unwrap();
    tokio::task::yield_now().await;
    assert!(matches!(
        actor.try_tell(Msg::Note(2)),
        Err(TellError::Stopped(_) | TellError::Gone(_))
    ));
    soon(actor.closed()).await;
    assert_eq!(
        log.lines(),
        ["started 1", "note 1", "stopped normal", "dropped"]
    );
}

#[tokio::test(start_paused = true)]
async fn only_a_stop_from_outside_cuts_a_drain_short() {
    let log = Log::default();
    let actor = system().spawn(Puppet::logging(&log));
    let gate = Arc::new(Notify::new());
    let backlog = [Msg::Stop, Msg::Wait(gate.clone()), Msg::Note(1)];
    assert!(actor.tell_all(backlog).await.is_ok());
    actor.drain();
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    assert_eq!(log.take(), ["started 1", "waiting"]);

    actor.stop();
    gate.notify_one();
    soon(actor.closed()).await;
    assert_eq!(log.take(), ["waited", "stopped normal", "dropped"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn name_is_free_when_closed_returns() {
    /// A message whose drop blocks the exit of its actor until the test releases it.
    struct Backlog {
        began: Arc<Notify>,
        released: std::sync::mpsc::Receiver<()>,
    }
    impl Drop for Backlog {
        fn drop(&mut self) {
            self.began.notify_one();
            let _ = self.released.recv();
        }
    }
    struct Stops(Option<Backlog>);
    impl Actor for Stops {
        type Msg = Backlog;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            if let Some(backlog) = self.0.take() {
                cx.myself().try_tell(backlog).unwrap();
            }
            cx.stop();
            Ok(())
        }

        async fn handle(&mut self, _: Backlog, _: &mut Context<Self>) -> Result<(), Failure> {
            unreachable!("it stops first")
        }
    }

    let system = system();
    let began = Arc::new(Notify::new());
    let (release, released) = std::sync::mpsc::channel();
    let backlog = Backlog {
        began: began.clone(),
        released,
    };
    let actor = system.spawn_named("only", Stops(Some(backlog))).unwrap();
    began.notified().await;

    let respawn = async {
        actor.closed().await;
        system.spawn_named("only", Stops(None)).map(drop)
    };
    let (respawned, ()) = tokio::join!(biased; respawn, async { drop(release) });
    assert!(respawned.is_ok(), "{respawned:?}");
}

#[tokio::test(start_paused = true)]
async fn panic_in_cleanup_replaces_only_an_orderly_exit_reason() {
    let cases: [(Puppet, Act, &str); 3] = [
        (
            Puppet::that(|p| p.panic_in_stopped = true),
            |a| a.stop(),
            "panicked: in stopped",
        ),
        (
            Puppet::that(|p| p.panic_in_drop = true),
            |a| a.stop(),
            "panicked: in drop",
        ),
        (
            Puppet::that(|p| p.panic_in_drop = true),
            |a| a.try_tell(Msg::Fail("first")).unwrap(),
            "failed: first",
        ),
    ];
    for (puppet, act, reason) in cases {
        let actor = system().spawn(puppet);
        act(&actor);
        assert_eq!(soon(actor.closed()).await.to_string(), reason);
    }
}

#[tokio::test(start_paused = true)]
async fn a_failed_start_ends_the_address_with_its_reason() {
    let actor = system().spawn(Puppet::that(|p| p.fail_start = Some("no database")));
    assert_eq!(
        soon(actor.closed()).await.to_string(),
        "failed: no database"
    );
}

#[tokio::test(start_paused = true)]
async fn early_and_late_monitors_get_the_exit_once() {
    let actor = system().spawn(Puppet::default());
    let mut early = actor.monitor();
    actor.kill();
    let event = soon(early.next()).await.unwrap();
    assert_eq!(describe(&event), "gone killed missed:0");
    assert!(soon(early.next()).await.is_none());
    let mut late = actor.monitor();
    let event = soon(late.next()).await.unwrap();
    assert_eq!(describe(&event), "gone killed missed:0");
}

#[tokio::test(start_paused = true)]
async fn monitor_event_arrives_after_the_subjects_messages() {
    /// Sends three notes to its listener and fails.
    struct Subject(ActorRef<Msg>);
    impl Actor for Subject {
        type Msg = ();
        type Error = Failure;
        async fn handle(&mut self, _: (), _: &mut Context<Self>) -> Result<(), Failure> {
            for n in 1..=3 {
                self.0.tell(Msg::Note(n)).await?;
            }
            Err(Failure::msg("done"))
        }
    }
    /// Spawns a subject and monitors it.
    struct Listener(Puppet);
    impl Actor for Listener {
        type Msg = Msg;
        type Error = Failure;
        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            let subject = cx.system().spawn(Subject(cx.myself()));
            cx.monitor(&subject, Msg::Seen);
            subject.tell(()).await?;
            Ok(())
        }
        async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
            match msg {
                Msg::Note(n) => self.0.log.push(format!("note {n}")),
                Msg::Seen(event) => {
                    self.0.log.push(format!("seen {}", describe(&event)));
                    cx.stop();
                }
                _ => {}
            }
            Ok(())
        }
    }
    let log = Log::default();
    // With a capacity of 1, the last notes and the monitor's message fit only because the monitor
    // has a reserved slot.
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let listener = system()
        .spawn_with(options, Listener(Puppet::logging(&log)))
        .unwrap();
    soon(listener.closed()).await;
    assert_eq!(
        log.lines(),
        [
            "note 1",
            "note 2",
            "note 3",
            "seen gone failed missed:0",
            "dropped"
        ]
    );
}

#[test]
fn dropping_the_runtime_kills_actors_and_notifies_monitors() {
    let system = system();
    let log = Log::default();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .unwrap();
    let (actor, mut monitor) = runtime.block_on(async {
        let actor = system.spawn(Puppet::logging(&log));
        actor.tell(Msg::Wait(Arc::default())).await.unwrap();
        tokio::task::yield_now().await;
        actor.tell(Msg::Note(1)).await.unwrap();
        let monitor = actor.monitor();
        (actor, monitor)
    });
    drop(runtime);
    assert!(actor.is_gone());
    assert_eq!(log.lines(), ["started 1", "waiting", "dropped"]);
    assert_eq!(system.dead_letters().total(), 1);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap();
    let event = runtime.block_on(monitor.next()).unwrap();
    assert!(matches!(
        event,
        MonitorEvent::Gone {
            reason: ExitReason::Killed,
            ..
        }
    ));
}

#[test]
fn an_actor_whose_task_was_never_polled_ends_with_its_runtime() {
    let system = system();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap();
    let actor = {
        let _entered = runtime.enter();
        system.spawn_named("never", Puppet::default()).unwrap()
    };
    actor.try_tell(Msg::Note(1)).unwrap();
    drop(runtime);
    assert!(actor.is_gone());
    assert_eq!(system.dead_letters().total(), 1);
    assert!(system.registry().names().is_empty());
}

#[tokio::test(start_paused = true)]
async fn ended_monitors_are_released_while_the_subject_runs() {
    /// A short-lived actor that monitors another actor.
    struct Session(ActorRef<Msg>, Arc<()>);

    impl Actor for Session {
        type Msg = ();
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            let held = self.1.clone();
            let ended = cx.monitor(&self.0, move |_| drop(held.clone()));
            if Arc::strong_count(&self.1).is_multiple_of(2) {
                ended.cancel();
            }
            cx.stop();
            Ok(())
        }

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    let system = system();
    let subject = system.spawn(Puppet::default());
    let held = Arc::new(());
    for _ in 0..1000 {
        let session = system.spawn(Session(subject.clone(), held.clone()));
        soon(session.closed()).await;
    }
    assert!(
        Arc::strong_count(&held) < 20,
        "{}",
        Arc::strong_count(&held)
    );
}

#[tokio::test(start_paused = true)]
async fn drain_before_the_first_poll_rejects_later_messages() {
    let log = Log::default();
    let actor = system().spawn(Puppet::logging(&log));
    let release = Arc::new(Notify::new());
    actor.try_tell(Msg::Wait(release.clone())).unwrap();
    actor.drain();
    while !log.lines().contains(&"waiting".to_owned()) {
        tokio::task::yield_now().await;
    }
    assert!(matches!(
        actor.try_tell(Msg::Note(1)),
        Err(TellError::Stopped(_))
    ));
    release.notify_one();
    soon(actor.closed()).await;
}

#[tokio::test(start_paused = true)]
async fn an_incarnation_can_be_failed_from_outside_its_handlers() {
    struct Watching(Option<Failure>);

    impl Actor for Watching {
        type Msg = ();
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            let handle = cx.failure_handle();
            let failure = self.0.take();
            tokio::spawn(async move { handle.fail(failure.expect("it starts once")) });
            Ok(())
        }

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    let actor = system().spawn(Watching(Some(Failure::msg("the disk is gone"))));
    let reason = soon(actor.closed()).await;
    assert_eq!(reason.to_string(), "failed: the disk is gone");
}
