//! Hosted addresses, whose incarnations start on command: the effect of each command, and the state
//! that survives a restart.

use std::{
    panic::Location,
    sync::{Arc, Mutex, OnceLock},
    time::Duration,
};

use crate::common::{Events, Log, Msg, Puppet, describe, events, life, soon, system};
use futures_util::{FutureExt, poll};
use tokio::{
    runtime::Handle,
    sync::{
        Notify,
        mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel},
    },
};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, AskError, Context, DeadLetterReason, Dispatcher, Failure,
    HandlerBudget, Init, MessageContext, System, TellError,
    host::{HostHandle, HostSpec, Life, Observer},
    plumbing::guest::Travelling,
};

struct Hosted {
    system: System,
    actor: ActorRef<Msg>,
    handle: HostHandle,
    life: UnboundedReceiver<Life>,
    log: Log,
}

impl Hosted {
    fn with<F, Fut>(factory: F) -> Self
    where
        F: Fn(Init<Msg>, Log) -> Fut + Send + 'static,
        Fut: Future<Output = Result<Option<Puppet>, Failure>> + Send + 'static,
    {
        let system = system();
        let log = Log::default();
        let (observer, life): (Arc<Events>, _) = events();
        let for_factory = log.clone();
        let (actor, handle) = system
            .host(
                HostSpec::new("/app/puppet"),
                move |init| factory(init, for_factory.clone()),
                observer,
            )
            .unwrap();
        Self {
            system,
            actor,
            handle,
            life,
            log,
        }
    }

    fn puppet() -> Self {
        Self::with(|_, log| async move { Ok(Some(Puppet::logging(&log))) })
    }

    async fn next(&mut self) -> String {
        life(&soon(self.life.recv()).await.unwrap())
    }

    async fn start(&mut self) {
        self.handle.start();
        assert!(self.next().await.starts_with("started"));
    }
}

#[tokio::test(start_paused = true)]
async fn restart_keeps_address_and_queue_but_not_the_crashed_message() {
    let mut hosted = Hosted::puppet();
    hosted.start().await;
    let mut monitor = hosted.actor.monitor();
    for msg in [Msg::Note(1), Msg::PanicWith("ouch"), Msg::Note(2)] {
        hosted.actor.tell(msg).await.unwrap();
    }
    assert_eq!(
        hosted.next().await,
        "exited 1: panicked: ouch, suspect #2 PanicWith"
    );
    hosted.handle.mark(AddressState::Restarting);
    assert_eq!(hosted.actor.state(), AddressState::Restarting);
    assert_eq!(
        describe(&soon(monitor.next()).await.unwrap()),
        "down 1 panicked restart:true missed:0"
    );
    // Messages are queued between two incarnations.
    hosted.actor.tell(Msg::Note(3)).await.unwrap();
    hosted.start().await;
    assert_eq!(soon(hosted.actor.ask(Msg::Incarnation)).await, Ok(2));
    assert_eq!(
        hosted.log.lines(),
        [
            "started 1",
            "note 1",
            "dropped",
            "started 2",
            "note 2",
            "note 3"
        ]
    );
    assert_eq!(hosted.actor.incarnation(), 2);
    assert_eq!(hosted.system.dead_letters().total(), 0);
}

#[tokio::test(start_paused = true)]
async fn ask_queued_during_a_crash_reaches_the_next_incarnation() {
    let mut hosted = Hosted::puppet();
    hosted.start().await;
    let actor = hosted.actor.clone();
    actor.tell(Msg::PanicWith("ouch")).await.unwrap();
    let ask = actor.ask(Msg::Incarnation);
    tokio::pin!(ask);
    assert!(poll!(&mut ask).is_pending());
    hosted.next().await;
    hosted.handle.mark(AddressState::Restarting);
    hosted.handle.start();
    assert_eq!(soon(ask).await, Ok(2));
}

#[tokio::test(start_paused = true)]
async fn group_restart_discards_the_queue_and_asks_may_retry() {
    let mut hosted = Hosted::puppet();
    hosted.start().await;
    hosted.actor.tell(Msg::PanicWith("ouch")).await.unwrap();
    let actor = hosted.actor.clone();
    actor.tell(Msg::Note(1)).await.unwrap();
    let ask = actor.ask(Msg::Total);
    tokio::pin!(ask);
    assert!(poll!(&mut ask).is_pending());
    hosted.next().await;
    hosted.handle.mark(AddressState::Restarting);
    hosted.handle.discard_queue(DeadLetterReason::GroupRestart);
    hosted.start().await;
    assert_eq!(soon(ask).await, Err(AskError::CrashedBeforeHandling));
    assert_eq!(
        hosted
            .system
            .dead_letters()
            .count(DeadLetterReason::GroupRestart),
        2
    );
    assert_eq!(soon(actor.ask(Msg::Total)).await, Ok(0));
}

#[tokio::test(start_paused = true)]
async fn discard_of_a_stopped_address_takes_no_later_message() {
    let mut hosted = Hosted::puppet();
    hosted.actor.try_tell(Msg::Add(100)).unwrap();
    hosted.handle.mark(AddressState::Stopped);
    hosted.handle.mark(AddressState::Restarting);
    let early = hosted.actor.try_tell(Msg::Add(1));
    tokio::task::yield_now().await;
    hosted.actor.try_tell(Msg::Add(10)).unwrap();

    hosted.start().await;
    let accepted = 10 + u64::from(early.is_ok());
    assert_eq!(soon(hosted.actor.ask(Msg::Total)).await, Ok(accepted));
    assert_eq!(hosted.system.dead_letters().total(), 1);
}

#[tokio::test(start_paused = true)]
async fn last_mark_decides_whether_the_mailbox_is_open() {
    let hosted = Hosted::puppet();
    hosted.handle.mark(AddressState::Stopped);
    hosted.handle.mark(AddressState::Restarting);
    hosted.handle.mark(AddressState::Stopped);
    tokio::task::yield_now().await;
    assert!(hosted.actor.try_tell(Msg::Add(1)).is_err());

    // The discard is complete, so the mailbox opens at once.
    hosted.handle.mark(AddressState::Restarting);
    assert!(hosted.actor.try_tell(Msg::Add(1)).is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_stopped_address_refuses_messages_and_opens_again_with_the_next_start() {
    let mut hosted = Hosted::puppet();
    hosted.start().await;
    hosted.actor.tell(Msg::Wait(Arc::default())).await.unwrap();
    tokio::task::yield_now().await;
    hosted.actor.tell(Msg::Note(1)).await.unwrap();
    hosted.handle.kill();
    assert_eq!(hosted.next().await, "exited 1: killed, suspect #1 Wait");
    hosted.handle.mark(AddressState::Stopped);
    let refused = hosted.actor.tell(Msg::Note(2)).await;
    assert!(matches!(refused, Err(TellError::Stopped(Msg::Note(2)))));
    assert_eq!(hosted.actor.ask(Msg::Total).await, Err(AskError::Dead));
    tokio::task::yield_now().await;
    assert_eq!(
        hosted
            .system
            .dead_letters()
            .count(DeadLetterReason::Stopped),
        1
    );
    hosted.start().await;
    assert_eq!(soon(hosted.actor.ask(Msg::Incarnation)).await, Ok(2));
}

#[tokio::test(start_paused = true)]
async fn an_orderly_stop_is_a_shutdown_with_or_without_the_queue() {
    for (drain, lines) in [
        (
            false,
            &[
                "started 1",
                "waiting",
                "waited",
                "stopped shutdown",
                "dropped",
            ][..],
        ),
        (
            true,
            &[
                "started 1",
                "waiting",
                "waited",
                "note 1",
                "stopped shutdown",
                "dropped",
            ][..],
        ),
    ] {
        let mut hosted = Hosted::puppet();
        hosted.start().await;
        let release = Arc::new(Notify::new());
        hosted.actor.tell(Msg::Wait(release.clone())).await.unwrap();
        tokio::task::yield_now().await;
        hosted.actor.tell(Msg::Note(1)).await.unwrap();
        hosted.handle.stop(drain);
        release.notify_one();
        assert_eq!(hosted.next().await, "exited 1: shutdown");
        assert_eq!(hosted.log.lines(), lines, "drain: {drain}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_kill_interrupts_a_slow_start() {
    let mut hosted = Hosted::with(|_, _| async { std::future::pending().await });
    hosted.handle.start();
    tokio::task::yield_now().await;
    hosted.handle.kill();
    assert_eq!(hosted.next().await, "start failed 1: killed");
}

#[tokio::test(start_paused = true)]
async fn a_start_can_fail_panic_or_be_ignored_and_watchers_see_it() {
    type Outcome = fn() -> Result<Option<Puppet>, Failure>;
    let cases: [(Outcome, &str); 3] = [
        (
            || Err(Failure::msg("no port")),
            "start failed 1: failed: no port",
        ),
        (|| panic!("oops"), "start failed 1: panicked: oops"),
        (|| Ok(None), "ignored 1"),
    ];
    for (outcome, expected) in cases {
        let mut hosted = Hosted::with(move |_, _| async move { outcome() });
        let mut monitor = hosted.actor.monitor();
        hosted.handle.start();
        assert_eq!(hosted.next().await, expected);
        hosted.handle.mark(AddressState::Stopped);
        if expected.starts_with("start failed") {
            let event = soon(monitor.next()).await.unwrap();
            assert!(describe(&event).starts_with("down 1"), "{event:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn factory_sees_the_incarnation_and_the_last_exit_reason() {
    let told = Arc::new(Mutex::new(Vec::new()));
    let for_factory = told.clone();
    let mut hosted = Hosted::with(move |init, log| {
        let last = init.last_exit().map(|reason| reason.kind());
        for_factory.lock().unwrap().push((init.incarnation(), last));
        async move { Ok(Some(Puppet::logging(&log))) }
    });
    hosted.start().await;
    hosted.actor.tell(Msg::Fail("x")).await.unwrap();
    hosted.next().await;
    hosted.handle.mark(AddressState::Restarting);
    hosted.start().await;
    assert_eq!(*told.lock().unwrap(), [(1, None), (2, Some("failed"))]);
}

#[tokio::test(start_paused = true)]
async fn the_old_instance_is_cleaned_up_before_its_exit_is_reported() {
    let mut hosted = Hosted::puppet();
    hosted.start().await;
    hosted.actor.tell(Msg::Fail("x")).await.unwrap();
    hosted.next().await;
    assert_eq!(
        hosted.log.lines(),
        ["started 1", "stopped failed", "dropped"]
    );
}

#[tokio::test(start_paused = true)]
async fn commands_for_an_earlier_incarnation_do_not_affect_the_next() {
    let mut hosted = Hosted::puppet();
    hosted.start().await;
    hosted.actor.tell(Msg::Fail("x")).await.unwrap();
    hosted.next().await;
    hosted.handle.stop(false);
    hosted.handle.kill();
    hosted.handle.mark(AddressState::Restarting);
    hosted.start().await;
    assert_eq!(soon(hosted.actor.ask(Msg::Incarnation)).await, Ok(2));
}

#[tokio::test(start_paused = true)]
async fn drain_continues_after_a_crash_and_ends_only_one_incarnation() {
    for crash in [Msg::Fail("x"), Msg::PanicWith("x")] {
        let mut hosted = Hosted::puppet();
        hosted.start().await;
        hosted.actor.try_tell(crash).unwrap();
        hosted.actor.try_tell(Msg::Note(1)).unwrap();
        hosted.actor.drain();
        hosted.next().await;
        hosted.handle.mark(AddressState::Restarting);
        hosted.log.take();

        hosted.start().await;
        assert!(hosted.actor.try_tell(Msg::Note(2)).is_err());
        assert_eq!(hosted.next().await, "exited 2: normal");
        assert_eq!(
            hosted.log.take(),
            ["started 2", "note 1", "stopped normal", "dropped"]
        );

        hosted.handle.mark(AddressState::Restarting);
        hosted.start().await;
        assert_eq!(soon(hosted.actor.ask(Msg::Incarnation)).await, Ok(3));
    }
}

#[tokio::test(start_paused = true)]
async fn drain_during_a_backoff_applies_to_the_next_incarnation() {
    let mut hosted = Hosted::puppet();
    hosted.start().await;
    hosted.actor.try_tell(Msg::Fail("x")).unwrap();
    hosted.next().await;
    hosted.handle.mark(AddressState::Restarting);
    hosted.actor.try_tell(Msg::Note(1)).unwrap();
    hosted.actor.drain();

    hosted.start().await;
    assert_eq!(hosted.next().await, "exited 2: normal");
    assert!(hosted.log.lines().contains(&"note 1".to_owned()));
}

#[tokio::test(start_paused = true)]
async fn drain_is_over_once_the_cleanup_begins_or_the_address_is_stopped() {
    let mut hosted = Hosted::with(|_, _| async {
        Ok(Some(Puppet::that(|puppet| puppet.panic_in_stopped = true)))
    });
    hosted.start().await;
    hosted.actor.drain();
    assert_eq!(hosted.next().await, "exited 1: panicked: in stopped");
    hosted.handle.mark(AddressState::Restarting);
    hosted.start().await;
    assert_eq!(soon(hosted.actor.ask(Msg::Incarnation)).await, Ok(2));

    hosted.actor.try_tell(Msg::PanicWith("x")).unwrap();
    hosted.actor.drain();
    hosted.next().await;
    hosted.handle.mark(AddressState::Stopped);
    hosted.actor.drain();
    hosted.start().await;
    assert_eq!(soon(hosted.actor.ask(Msg::Incarnation)).await, Ok(3));
}

#[tokio::test(start_paused = true)]
async fn unread_monitor_events_are_merged_and_counted() {
    let mut hosted = Hosted::puppet();
    let mut monitor = hosted.actor.monitor();
    for _ in 0..3 {
        hosted.start().await;
        hosted.actor.tell(Msg::Fail("x")).await.unwrap();
        hosted.next().await;
        hosted.handle.mark(AddressState::Restarting);
    }
    // Let the address's task run, because it notifies the monitors.
    tokio::task::yield_now().await;
    let event = soon(monitor.next()).await.unwrap();
    assert_eq!(describe(&event), "down 3 failed restart:true missed:2");
    hosted.handle.retire();
    let event = soon(monitor.next()).await.unwrap();
    assert_eq!(describe(&event), "gone failed missed:0");
    assert!(hosted.actor.is_gone());
}

#[tokio::test(start_paused = true)]
async fn idle_monitoring_actor_receives_each_exit() {
    struct Listener(ActorRef<Msg>, Log);
    impl Actor for Listener {
        type Msg = treewarden_runtime::MonitorEvent;
        type Error = Failure;
        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            cx.monitor(&self.0, |event| event);
            Ok(())
        }
        async fn handle(&mut self, event: Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
            self.1.push(describe(&event));
            Ok(())
        }
    }
    let mut hosted = Hosted::puppet();
    hosted.start().await;
    let log = Log::default();
    hosted
        .system
        .spawn(Listener(hosted.actor.clone(), log.clone()));
    tokio::task::yield_now().await;
    for _ in 0..3 {
        hosted.actor.tell(Msg::Fail("told to")).await.unwrap();
        hosted.next().await;
        hosted.handle.mark(AddressState::Restarting);
        for _ in 0..10 {
            tokio::task::yield_now().await;
        }
        hosted.start().await;
    }
    assert_eq!(
        log.lines(),
        [
            "down 1 failed restart:true missed:0",
            "down 2 failed restart:true missed:0",
            "down 3 failed restart:true missed:0"
        ]
    );
}

#[tokio::test(start_paused = true)]
async fn reply_callback_may_panic_on_a_crash_error() {
    let mut hosted = Hosted::puppet();
    hosted.start().await;
    let reply = treewarden_runtime::Reply::from_fn(|answer: Result<u64, AskError>| {
        answer.expect("it is answered");
    });
    hosted.actor.tell(Msg::AskedToPanic(reply)).await.unwrap();
    assert_eq!(
        hosted.next().await,
        "exited 1: panicked: asked to, suspect #1 other"
    );
    hosted.handle.mark(AddressState::Restarting);
    hosted.handle.start();
    assert_eq!(hosted.next().await, "started 2");
}

/// A resource, such as a connection, whose destructor needs a tokio runtime.
struct Connection(UnboundedSender<bool>);

impl Drop for Connection {
    fn drop(&mut self) {
        let _ = self.0.send(Handle::try_current().is_ok());
    }
}

#[tokio::test]
async fn watched_factory_is_dropped_in_its_task_not_by_the_watchdog() {
    let (closed, mut is_closed) = unbounded_channel();
    let connection = Connection(closed);
    let factory = move |_| {
        let _ = &connection;
        async { Ok::<_, Failure>(Some(Puppet::default())) }
    };
    let budget = HandlerBudget::report(Duration::from_secs(1));
    let spec = HostSpec::new("/app/puppet").budget(budget, Location::caller());
    let (_, handle) = system()
        .host::<Puppet, _, _>(spec, factory, events().0)
        .unwrap();
    handle.retire();
    assert_eq!(soon(is_closed.recv()).await, Some(true));
}

/// An actor whose messages are their own handlers.
struct Runner;

type Run = Box<dyn FnOnce(&mut Context<Runner>) + Send>;

impl Actor for Runner {
    type Msg = Run;
    type Error = Failure;

    async fn handle(&mut self, run: Run, cx: &mut Context<Self>) -> Result<(), Failure> {
        run(cx);
        Ok(())
    }
}

fn runner(spec: HostSpec, observer: Arc<dyn Observer>) -> (ActorRef<Run>, HostHandle) {
    let factory = |_| async { Ok(Some(Runner)) };
    let (actor, handle) = system().host(spec, factory, observer).unwrap();
    handle.start();
    (actor, handle)
}

/// Returns the result of `read` in the handler of an ask.
async fn read(actor: &ActorRef<Run>, read: fn(&mut Context<Runner>) -> bool) -> bool {
    let asking = actor.ask(|reply| -> Run { Box::new(move |cx| reply.send(read(cx))) });
    soon(asking).await.unwrap()
}

/// Restarts its address within the poll in which it exits, as a supervisor without a backoff does.
#[derive(Default)]
struct RestartsAtOnce(OnceLock<HostHandle>);

impl Observer for RestartsAtOnce {
    fn on_life(&self, event: Life) {
        if let (Life::Exited { .. }, Some(handle)) = (event, self.0.get()) {
            handle.mark(AddressState::Restarting);
            handle.start();
        }
    }
}

#[tokio::test(start_paused = true)]
async fn next_incarnation_does_not_inherit_the_crashed_messages_deadline() {
    let observer = Arc::new(RestartsAtOnce::default());
    let (actor, handle) = runner(HostSpec::new("/runner"), observer.clone());
    observer.0.set(handle).unwrap();

    let deadline = tokio::time::Instant::now() + Duration::from_secs(1);
    let context = MessageContext::new().with_deadline(deadline);
    let crash: Run = Box::new(|_| panic!("on purpose"));
    actor.try_tell_with(crash, context).unwrap();
    assert!(read(&actor, |_| MessageContext::inherited().is_none()).await);
}

#[tokio::test(start_paused = true)]
async fn fault_injection_still_tells_requests_from_other_messages() {
    let (actor, handle) = runner(HostSpec::new("/runner"), events().0);
    handle.inject(true);
    assert!(read(&actor, |cx| Travelling::take(cx).is_request).await);

    let (told, is_request) = tokio::sync::oneshot::channel();
    let report: Run = Box::new(|cx| told.send(Travelling::take(cx).is_request).unwrap());
    actor.try_tell(report).unwrap();
    assert_eq!(soon(is_request).await, Ok(false));
}

#[tokio::test]
async fn abandoned_handler_cannot_fail_the_next_incarnation() {
    let budget = HandlerBudget::give_up(Duration::from_millis(20));
    let spec = HostSpec::new("/runner")
        .budget(budget, Location::caller())
        .dispatcher(Dispatcher::OwnThread);
    let (observer, mut lives) = events();
    let (actor, handle) = runner(spec, observer);
    let (release, released) = std::sync::mpsc::channel::<()>();
    let (done, is_done) = tokio::sync::oneshot::channel();
    let hang: Run = Box::new(move |cx| {
        let _ = released.recv();
        cx.failure_handle().fail(Failure::msg("too late"));
        done.send(()).unwrap();
    });
    actor.try_tell(hang).unwrap();
    while !matches!(soon(lives.recv()).await, Some(Life::Exited { .. })) {}
    handle.mark(AddressState::Restarting);
    handle.start();
    assert_eq!(life(&soon(lives.recv()).await.unwrap()), "started 2");

    drop(release);
    soon(is_done).await.unwrap();
    actor.stop();
    assert_eq!(life(&soon(lives.recv()).await.unwrap()), "exited 2: normal");
}

#[tokio::test(start_paused = true)]
async fn start_that_a_retirement_overtakes_is_reported_as_failed() {
    let mut hosted = Hosted::puppet();
    hosted.handle.start();
    hosted.handle.retire();
    assert_eq!(hosted.next().await, "start failed 1: killed");
}

#[tokio::test(start_paused = true)]
async fn release_that_follows_a_pending_start_drops_the_factory_after_the_exit() {
    let (captured, mut is_dropped) = unbounded_channel::<()>();
    let mut hosted = Hosted::with(move |_, log| {
        let _ = &captured;
        async move { Ok(Some(Puppet::logging(&log))) }
    });
    hosted.handle.start();
    hosted.handle.release();
    assert_eq!(hosted.next().await, "started 1");

    hosted.handle.stop(false);
    assert_eq!(soon(is_dropped.recv()).await, None);
}

#[tokio::test(start_paused = true)]
async fn killed_incarnation_takes_no_further_message() {
    let observer = Arc::new(RestartsAtOnce::default());
    let (actor, handle) = runner(HostSpec::new("/runner"), observer.clone());
    observer.0.set(handle).unwrap();

    let kill: Run = Box::new(|cx| cx.myself().kill());
    actor.try_tell(kill).unwrap();
    assert!(read(&actor, |cx| cx.incarnation() == 2).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 3)]
async fn task_of_an_abandoned_handler_does_not_delay_later_exits() {
    let budget = HandlerBudget::give_up(Duration::from_millis(200));
    let spec = HostSpec::new("/runner").budget(budget, Location::caller());
    let (observer, mut lives) = events();
    let (actor, handle) = runner(spec, observer);

    // The new task can run only on the thread that the handler then blocks.
    let (_release, released) = std::sync::mpsc::channel::<()>();
    let hang: Run = Box::new(move |cx| {
        cx.spawn(async {}).now_or_never().unwrap();
        let _ = released.recv();
    });
    actor.try_tell(hang).unwrap();
    while !matches!(soon(lives.recv()).await, Some(Life::Exited { .. })) {}
    handle.mark(AddressState::Restarting);
    handle.start();
    assert_eq!(life(&soon(lives.recv()).await.unwrap()), "started 2");

    actor.stop();
    assert_eq!(life(&soon(lives.recv()).await.unwrap()), "exited 2: normal");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 3)]
async fn handler_that_may_be_abandoned_does_not_hold_up_whom_it_wakes() {
    for is_reply in [false, true] {
        let budget = HandlerBudget::give_up(Duration::from_secs(600));
        let spec = HostSpec::new("/blocking").budget(budget, Location::caller());
        let (blocking, _handle) = runner(spec, events().0);
        let other = system().spawn(Runner);
        assert!(read(&other, |_| true).await);

        let (_release, released) = std::sync::mpsc::channel::<()>();
        let woken = tokio::spawn(async move {
            let (done, is_done) = tokio::sync::oneshot::channel();
            let asking = blocking.ask(|reply| -> Run {
                Box::new(move |_| {
                    if is_reply {
                        reply.send(());
                    } else {
                        let report: Run = Box::new(move |_| _ = done.send(()));
                        other.try_tell(report).unwrap();
                    }
                    let _ = released.recv();
                })
            });
            tokio::select! {
                _ = asking => {}
                _ = is_done => {}
            }
        });
        soon(woken).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn monitor_ends_if_its_function_panics_for_a_merged_event() {
    struct SlowWatcher(ActorRef<Msg>, Log);

    impl Actor for SlowWatcher {
        type Msg = ();
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            let calls = self.1.clone();
            cx.monitor(&self.0, move |_| {
                calls.push("call");
                assert!(calls.lines().len() != 2, "on purpose");
            });
            tokio::time::sleep(Duration::from_secs(1)).await;
            Ok(())
        }

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    let mut watched = Hosted::puppet();
    let calls = Log::default();
    let watcher = SlowWatcher(watched.actor.clone(), calls.clone());
    watched.system.spawn(watcher);

    // The second exit comes while the event of the first is queued.
    for pause_ms in [10, 2000, 10] {
        watched.start().await;
        watched.handle.kill();
        watched.next().await;
        watched.handle.mark(AddressState::Restarting);
        tokio::time::sleep(Duration::from_millis(pause_ms)).await;
    }
    assert_eq!(calls.lines().len(), 2);
}

/// Monitors an actor with a function that holds `captured`, and fails at its first message.
struct Watching {
    subject: ActorRef<Msg>,
    captured: Option<Arc<Log>>,
    is_cancelled: bool,
}

impl Actor for Watching {
    type Msg = ();
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        let calls = self.captured.take().unwrap();
        let monitor = cx.monitor(&self.subject, move |_| calls.push("call"));
        if self.is_cancelled {
            monitor.cancel();
        }
        Ok(())
    }

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
}

#[tokio::test(start_paused = true)]
async fn monitor_releases_its_function_when_it_ends() {
    for is_cancelled in [true, false] {
        let system = system();
        let subject = system.spawn(Puppet::default());
        let calls = Arc::new(Log::default());
        let watching = Watching {
            subject: subject.clone(),
            captured: Some(calls.clone()),
            is_cancelled,
        };
        let watcher = system.spawn(watching);
        if !is_cancelled {
            watcher.tell(()).await.unwrap();
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(Arc::strong_count(&calls), 1, "{is_cancelled}");

        subject.stop();
        subject.closed().await;
        assert!(calls.lines().is_empty());
    }
}
