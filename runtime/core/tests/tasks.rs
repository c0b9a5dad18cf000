//! Work beside the handlers.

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
    Actor, ActorRef, AskError, Context, Criticality, ExitReason, Failure, Mailbox, MessageContext,
    Panic, Reply, SpawnOptions, System,
};

type Log = Arc<Mutex<Vec<String>>>;

enum Msg {
    Note(&'static str),
    /// Works for so long, and then notes this.
    Work(Duration, &'static str),
    /// Like `Work`, on a thread.
    Block(Duration, &'static str),
    /// Blocks a thread until the sender is dropped.
    BlockUntil(std::sync::mpsc::Receiver<()>),
    Done(&'static str),
    /// Works until told, and says when it was dropped.
    Wait(oneshot::Receiver<()>, SaysWhenDropped),
    Panic,
    TryPanic,
    Panicked(String),
    /// What the work inherits, and what the message that it becomes.
    Inherited(Reply<[Option<MessageContext>; 2]>),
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
            Msg::Work(time, line) => cx.pipe(sleep(time), move |()| Msg::Done(line)).await,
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
            Msg::Panic => cx.spawn(async { panic!("on purpose") }).await,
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
async fn one_task_too_many_waits_in_the_handler_until_another_has_ended() {
    let (worker, log) = worker(2);
    let began = Instant::now();
    for line in ["a", "b", "c"] {
        worker.tell(Msg::Work(SECOND, line)).await.unwrap();
    }
    // Behind the third, which finds no room before a second is over.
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
    // Both places are taken, so the next handler waits, and the mailbox fills behind it.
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
async fn an_actor_that_drains_handles_the_results_of_its_tasks() {
    let (worker, log) = worker(8);
    worker.tell(Msg::Work(SECOND, "result")).await.unwrap();
    worker.tell(Msg::Note("queued")).await.unwrap();
    worker.drain();
    assert!(matches!(worker.closed().await, ExitReason::Normal));
    assert_eq!(lines(&log), ["queued", "result", "stopped"]);
}

#[tokio::test(start_paused = true)]
async fn tasks_are_dropped_before_the_end_of_an_actor_that_failed_is_told() {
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
async fn a_panic_becomes_a_message_if_that_is_wanted() {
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
async fn work_and_its_result_inherit_the_context_of_the_message_but_the_result_no_deadline() {
    let (worker, _) = worker(8);
    let context = MessageContext::new()
        .with_request_id(NonZeroU64::new(3).unwrap())
        .with_criticality(Criticality::Critical)
        .with_deadline(Instant::now() + SECOND);
    let [of_work, of_result] = worker.ask(Msg::Inherited).context(context).await.unwrap();
    for (context, deadline) in [(of_work, Some(SECOND)), (of_result, None)] {
        let context = context.expect("there is one");
        assert_eq!(context.request_id(), NonZeroU64::new(3));
        assert_eq!(context.criticality(), Criticality::Critical);
        assert_eq!(context.deadline().is_some(), deadline.is_some());
    }
}

#[tokio::test(start_paused = true)]
async fn who_waits_for_an_answer_is_told_when_the_task_that_has_it_is_dropped() {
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
async fn blocking_work_takes_one_place() {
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
