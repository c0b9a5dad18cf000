//! Background tasks that an actor runs alongside its handlers.

use std::{
    num::NonZeroU64,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::{
    sync::oneshot,
    time::{Instant, sleep, timeout},
};
use treewarden_runtime::{
    Actor, ActorRef, AskError, Context, Criticality, Dispatcher, ExitReason, Failure, Mailbox,
    MessageContext, Panic, Reply, SpawnOptions, System,
};

type Log = Arc<Mutex<Vec<String>>>;

enum Msg {
    Note(&'static str),
    /// Starts a task that takes this long, and then logs this line.
    Work(Duration, &'static str),
    /// Like `Work`, on a thread.
    Block(Duration, &'static str),
    /// Blocks a thread until the sender is dropped.
    BlockUntil(std::sync::mpsc::Receiver<()>),
    Done(&'static str),
    /// Starts a task that waits for a signal, and logs when it is dropped.
    Wait(oneshot::Receiver<()>, SaysWhenDropped),
    Panic,
    TryPanic,
    Panicked(String),
    /// Replies with the context that a task inherits, and the context of its result message.
    Inherited(Reply<[Option<MessageContext>; 2]>),
    /// The same for blocking work.
    InheritedBlocking(Reply<[Option<MessageContext>; 2]>),
    GiveInherited(Option<MessageContext>, Reply<[Option<MessageContext>; 2]>),
    Fail,
    /// Starts a task whose result is the next `Poll`, and then works for 5 ms.
    Poll,
    Ask(Reply<u32>),
    /// Answered after a second.
    AskLater(Reply<u32>),
}

struct SaysWhenDropped(Log, &'static str);

impl Drop for SaysWhenDropped {
    fn drop(&mut self) {
        note(&self.0, self.1);
    }
}

struct Worker {
    log: Log,
    tasks_max: usize,
}

fn note(log: &Log, line: impl Into<String>) {
    log.lock().unwrap().push(line.into());
}

impl Actor for Worker {
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        cx.set_tasks_max(self.tasks_max);
        Ok(())
    }

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Note(line) | Msg::Done(line) => note(&self.log, line),
            Msg::Work(time, line) => {
                cx.pipe(sleep(time), move |()| Msg::Done(line)).await;
            }
            Msg::Block(time, line) => {
                let work = move || std::thread::sleep(time);
                cx.pipe_blocking(work, move |()| Msg::Done(line)).await;
            }
            Msg::BlockUntil(released) => {
                let work = move || {
                    let _ = released.recv();
                };
                cx.pipe_blocking(work, |()| Msg::Done("released")).await;
            }
            Msg::Wait(told, says) => {
                let work = async move {
                    let _says = says;
                    let _ = told.await;
                };
                cx.spawn(work).await;
            }
            Msg::Panic => {
                cx.spawn(async { panic!("on purpose") }).await;
            }
            Msg::TryPanic => {
                let work = async { panic!("on purpose") };
                let message =
                    |panicked: Result<(), Panic>| Msg::Panicked(panicked.unwrap_err().to_string());
                cx.try_pipe(work, message).await;
            }
            Msg::Panicked(text) => note(&self.log, text),
            Msg::Inherited(reply) => {
                let work = async {
                    tokio::task::yield_now().await;
                    MessageContext::inherited()
                };
                cx.pipe(work, |context| Msg::GiveInherited(context, reply))
                    .await;
            }
            Msg::InheritedBlocking(reply) => {
                let message = |context| Msg::GiveInherited(context, reply);
                cx.pipe_blocking(MessageContext::inherited, message).await;
            }
            Msg::GiveInherited(context, reply) => reply.send([context, cx.message().cloned()]),
            Msg::Poll => {
                cx.pipe(async {}, |()| Msg::Poll).await;
                sleep(Duration::from_millis(5)).await;
            }
            Msg::Fail => return Err(Failure::msg("on purpose")),
            Msg::Ask(reply) => reply.send(7),
            Msg::AskLater(reply) => {
                let work = async move {
                    sleep(SECOND).await;
                    reply.send(7);
                };
                cx.spawn(work).await;
            }
        }
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        note(&self.log, "stopped");
    }
}

fn worker(tasks_max: usize) -> (ActorRef<Msg>, Log) {
    let log = Log::default();
    let worker = Worker {
        log: log.clone(),
        tasks_max,
    };
    let options = SpawnOptions::default().mailbox(Mailbox::bounded(4));
    let worker = System::new("test").spawn_with(options, worker);
    (worker.unwrap(), log)
}

fn lines(log: &Log) -> Vec<String> {
    log.lock().unwrap().clone()
}

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn an_actor_handles_messages_while_its_tasks_work_and_gets_their_results() {
    let (worker, log) = worker(8);
    worker.tell(Msg::Work(2 * SECOND, "slow")).await.unwrap();
    worker.tell(Msg::Work(SECOND, "quick")).await.unwrap();
    worker.tell(Msg::Note("meanwhile")).await.unwrap();
    sleep(3 * SECOND).await;
    assert_eq!(lines(&log), ["meanwhile", "quick", "slow"]);
}

#[tokio::test(start_paused = true)]
async fn task_above_the_limit_waits_in_the_handler_for_a_slot() {
    let (worker, log) = worker(2);
    let began = Instant::now();
    for line in ["a", "b", "c"] {
        worker.tell(Msg::Work(SECOND, line)).await.unwrap();
    }
    // This ask is queued behind the third task, which has to wait one second for a free slot.
    assert_eq!(worker.ask(Msg::Ask).await, Ok(7));
    assert_eq!(began.elapsed(), SECOND);
    sleep(2 * SECOND).await;
    assert_eq!(lines(&log), ["a", "b", "c"]);
}

#[tokio::test(start_paused = true)]
async fn a_result_is_handled_before_a_full_mailbox() {
    let (worker, log) = worker(8);
    let (free, told) = oneshot::channel();
    worker.tell(Msg::Work(SECOND, "result")).await.unwrap();
    // While the first task still runs, start one task that waits and one that completes at once.
    worker
        .tell(Msg::Wait(told, SaysWhenDropped(log.clone(), "freed")))
        .await
        .unwrap();
    worker
        .tell(Msg::Block(Duration::ZERO, "blocked"))
        .await
        .unwrap();
    sleep(2 * SECOND).await;
    assert_eq!(lines(&log), ["blocked", "result"]);
    drop(free);
}

#[tokio::test(start_paused = true)]
async fn an_actor_that_stops_waits_for_its_tasks() {
    let (worker, log) = worker(8);
    let (tell, told) = oneshot::channel();
    worker
        .tell(Msg::Wait(told, SaysWhenDropped(log.clone(), "ended")))
        .await
        .unwrap();
    assert_eq!(worker.ask(Msg::Ask).await, Ok(7));
    worker.stop();
    sleep(SECOND).await;
    assert_eq!(lines(&log), [""; 0]);
    tell.send(()).unwrap();
    assert!(matches!(worker.closed().await, ExitReason::Normal));
    assert_eq!(lines(&log), ["ended", "stopped"]);
}

#[tokio::test(start_paused = true)]
async fn orderly_exit_waits_for_a_task_that_its_cleanup_starts() {
    struct Flusher(Log);
    impl Actor for Flusher {
        type Msg = Reply<()>;
        type Error = Failure;

        async fn handle(
            &mut self,
            reply: Reply<()>,
            cx: &mut Context<Self>,
        ) -> Result<(), Failure> {
            reply.send(());
            cx.stop();
            Ok(())
        }

        async fn stopped(&mut self, _: &ExitReason, cx: &mut Context<Self>) {
            let log = self.0.clone();
            let flush = async move {
                sleep(2 * SECOND).await;
                let inherits = MessageContext::inherited().is_some();
                note(&log, format!("flushed, inherits: {inherits}"));
            };
            cx.spawn(flush).await;
        }
    }

    // The deadline of the last message must not limit the asks of the task.
    let log = Log::default();
    let flusher = System::new("test").spawn(Flusher(log.clone()));
    flusher.ask(|reply| reply).timeout(SECOND).await.unwrap();
    assert!(matches!(flusher.closed().await, ExitReason::Normal));
    assert_eq!(lines(&log), ["flushed, inherits: false"]);
}

#[tokio::test(start_paused = true)]
async fn an_actor_that_drains_handles_the_results_of_its_tasks() {
    let (worker, log) = worker(8);
    worker.tell(Msg::Work(SECOND, "result")).await.unwrap();
    worker.tell(Msg::Note("queued")).await.unwrap();
    worker.drain();
    assert!(matches!(worker.closed().await, ExitReason::Normal));
    assert_eq!(lines(&log), ["queued", "result", "stopped"]);
}

#[tokio::test(start_paused = true)]
async fn stop_ends_a_drain_that_waits_for_an_endless_chain_of_tasks() {
    let (worker, _) = worker(8);
    worker.tell(Msg::Poll).await.unwrap();
    worker.drain();
    assert!(timeout(SECOND, worker.closed()).await.is_err());

    worker.stop();
    let reason = timeout(SECOND, worker.closed()).await;
    assert!(matches!(reason, Ok(ExitReason::Normal)));
}

#[tokio::test]
async fn drain_handles_a_result_that_arrives_just_as_it_checks() {
    struct Piper;
    impl Actor for Piper {
        /// A large result takes longer to deliver, which widens the race.
        type Msg = [u8; 4096];
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            let myself = cx.myself();
            // Each call wakes the actor's thread, which checks again whether the drain is over.
            let work = async move { (0..300).for_each(|_| myself.drain()) };
            cx.pipe(work, |()| [0; 4096]).await;
            Ok(())
        }

        async fn handle(&mut self, _: Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    let system = System::new("test");
    for round in 0..1000 {
        let options = SpawnOptions::new().dispatcher(Dispatcher::OwnThread);
        system.spawn_with(options, Piper).unwrap().closed().await;
        assert_eq!(system.dead_letters().total(), 0, "in round {round}");
    }
}

#[tokio::test(start_paused = true)]
async fn tasks_are_dropped_before_a_failure_is_reported() {
    let (worker, log) = worker(8);
    let (_tell, told) = oneshot::channel();
    worker
        .tell(Msg::Wait(told, SaysWhenDropped(log.clone(), "dropped")))
        .await
        .unwrap();
    worker.tell(Msg::Fail).await.unwrap();
    assert_eq!(worker.closed().await.to_string(), "failed: on purpose");
    assert_eq!(lines(&log), ["stopped", "dropped"]);
}

#[tokio::test]
async fn blocking_work_is_waited_for_also_when_the_actor_has_failed() {
    static IS_OVER: AtomicBool = AtomicBool::new(false);
    struct Blocks;
    impl Actor for Blocks {
        type Msg = std::sync::mpsc::Receiver<()>;
        type Error = Failure;
        async fn handle(&mut self, told: Self::Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
            let (say, began) = oneshot::channel();
            let work = move || {
                say.send(()).unwrap();
                told.recv().unwrap();
                IS_OVER.store(true, Ordering::SeqCst);
            };
            cx.pipe_blocking(work, |()| unreachable!("it has failed"))
                .await;
            began.await?;
            Err(Failure::msg("on purpose"))
        }
    }
    let actor = System::new("test").spawn(Blocks);
    let (tell, told) = std::sync::mpsc::channel();
    actor.tell(told).await.unwrap();
    let mut closed = Box::pin(actor.closed());
    assert!(
        timeout(Duration::from_millis(50), &mut closed)
            .await
            .is_err()
    );
    tell.send(()).unwrap();
    assert_eq!(closed.await.to_string(), "failed: on purpose");
    assert!(IS_OVER.load(Ordering::SeqCst));
}

#[tokio::test(start_paused = true)]
async fn a_task_that_panics_fails_its_actor() {
    let (worker, log) = worker(8);
    worker.tell(Msg::Panic).await.unwrap();
    let reason = worker.closed().await.to_string();
    assert!(
        reason.contains("a task of this actor panicked") && reason.contains("on purpose"),
        "{reason}"
    );
    assert_eq!(lines(&log), ["stopped"]);
}

#[tokio::test(start_paused = true)]
async fn try_pipe_turns_a_panic_into_a_message() {
    let (worker, log) = worker(8);
    worker.tell(Msg::TryPanic).await.unwrap();
    sleep(SECOND).await;
    assert_eq!(worker.ask(Msg::Ask).await, Ok(7));
    let lines = lines(&log);
    assert!(
        lines.len() == 1 && lines[0].contains("on purpose"),
        "{lines:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn task_and_its_result_inherit_the_context_without_the_deadline() {
    let (worker, _) = worker(8);
    let context = MessageContext::new()
        .with_request_id(NonZeroU64::new(3).unwrap())
        .with_criticality(Criticality::Critical)
        .with_deadline(Instant::now() + SECOND);
    let [of_work, of_result] = worker.ask(Msg::Inherited).context(context).await.unwrap();
    for context in [of_work, of_result] {
        let context = context.expect("there is one");
        assert_eq!(context.request_id(), NonZeroU64::new(3));
        assert_eq!(context.criticality(), Criticality::Critical);
        assert_eq!(context.deadline(), None);
    }
}

#[tokio::test(start_paused = true)]
async fn ask_fails_when_the_task_with_its_reply_is_dropped() {
    let (worker, _) = worker(8);
    let asked = tokio::spawn({
        let worker = worker.clone();
        async move { worker.ask(Msg::AskLater).await }
    });
    sleep(SECOND / 2).await;
    worker.kill();
    assert_eq!(asked.await.unwrap(), Err(AskError::NoReply));
}

#[tokio::test]
async fn blocking_work_uses_one_task_slot() {
    let (worker, _) = worker(2);
    let (_release, released) = std::sync::mpsc::channel();
    worker.tell(Msg::BlockUntil(released)).await.unwrap();
    assert_eq!(worker.ask(Msg::Ask).await, Ok(7));
    sleep(Duration::from_millis(100)).await;
    let text = worker.system().snapshot().to_string();
    assert!(text.contains("1 of 2 running"), "{text}");
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_shows_the_tasks_that_run() {
    let (worker, _) = worker(8);
    worker.tell(Msg::Work(SECOND, "a")).await.unwrap();
    assert_eq!(worker.ask(Msg::Ask).await, Ok(7));
    let text = worker.system().snapshot().to_string();
    assert!(text.contains("tasks [tasks] 1 of 8 running"), "{text}");
    sleep(2 * SECOND).await;
    let text = worker.system().snapshot().to_string();
    assert!(!text.contains("tasks"), "{text}");
}

#[tokio::test(start_paused = true)]
async fn endless_task_results_do_not_starve_the_mailbox() {
    for pollers in [1, 16, 100] {
        let (worker, _) = worker(8);
        for _ in 0..pollers {
            worker.tell(Msg::Poll).await.unwrap();
        }
        sleep(Duration::from_secs(60)).await;
        let asked = worker.ask(Msg::Ask).timeout(Duration::from_secs(1)).await;
        assert!(asked.is_ok(), "{pollers} pollers: {asked:?}");
        worker.stop();
    }
}

#[tokio::test]
async fn blocking_work_inherits_the_context() {
    let (worker, _) = worker(8);
    let context = MessageContext::new().with_criticality(Criticality::Critical);
    let asking = worker.ask(Msg::InheritedBlocking).context(context);
    let [of_work, _] = asking.await.unwrap();
    assert_eq!(of_work.unwrap().criticality(), Criticality::Critical);
}

#[tokio::test(start_paused = true)]
async fn task_that_panics_during_the_cleanup_fails_the_actor() {
    struct SlowCleanup;

    impl Actor for SlowCleanup {
        type Msg = ();
        type Error = Failure;

        async fn handle(&mut self, (): (), cx: &mut Context<Self>) -> Result<(), Failure> {
            cx.stop();
            Ok(())
        }

        async fn stopped(&mut self, _: &ExitReason, cx: &mut Context<Self>) {
            cx.spawn(async { panic!("on purpose") }).await;
            sleep(SECOND).await;
        }
    }

    let actor = System::new("test").spawn(SlowCleanup);
    actor.tell(()).await.unwrap();
    assert!(matches!(actor.closed().await, ExitReason::Failed(_)));
}
