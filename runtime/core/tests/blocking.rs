//! Tells and asks from synchronous code.

use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};
use tokio::sync::Notify;
use tokio::task::{block_in_place, spawn_blocking};
use treewarden_runtime::{
    Actor, ActorRef, AskError, BlockingAskError, BlockingTellError, Context, DeadLetterReason,
    Ejection, Failure, Mailbox, MessageContext, Reply, Router, Routing, SpawnOptions, System,
    TellError,
};

use crate::common::{Msg, Puppet};

/// A timeout that only a hang reaches.
const LONG: Duration = Duration::from_secs(60);
const SHORT: Duration = Duration::from_millis(5);
/// A timeout that lets a busy machine send a request before its deadline.
const TIME_TO_SEND: Duration = Duration::from_millis(500);

/// Returns an actor with one slot in its mailbox. It runs only while the runtime is driven.
fn idle_runtime() -> (Runtime, ActorRef<Msg>) {
    let runtime = Builder::new_current_thread().enable_time().build().unwrap();
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let spawn = async { System::new("test").spawn_with(options, Puppet::default()) };
    let actor = runtime.block_on(spawn).unwrap();
    (runtime, actor)
}

fn add_and_read(actor: &ActorRef<Msg>) -> u64 {
    for _ in 0..200 {
        actor.blocking_tell(Msg::Add(1), LONG).unwrap();
    }
    actor.blocking_ask(Msg::Total, Duration::MAX).unwrap()
}

fn assert_refused(actor: &ActorRef<Msg>) {
    let told = actor.blocking_tell(Msg::Add(1), LONG);
    assert!(matches!(told, Err(BlockingTellError::InAsyncContext(_))));
    let asked = actor.blocking_ask(Msg::Total, LONG);
    assert_eq!(asked, Err(BlockingAskError::InAsyncContext));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn threads_that_may_block_wait_for_capacity_and_replies() {
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let actor = System::new("test")
        .spawn_with(options, Puppet::default())
        .unwrap();
    let on_thread = std::thread::scope(|scope| scope.spawn(|| add_and_read(&actor)).join());
    assert_eq!(on_thread.unwrap(), 200);
    let in_pool = actor.clone();
    let in_pool = spawn_blocking(move || add_and_read(&in_pool));
    assert_eq!(in_pool.await.unwrap(), 400);
    let in_place = tokio::spawn(async move { block_in_place(|| add_and_read(&actor)) });
    assert_eq!(in_place.await.unwrap(), 600);
}

#[test]
fn async_code_gets_an_error_and_sends_nothing() {
    let mut threaded = Builder::new_multi_thread();
    threaded.worker_threads(1);
    for mut builder in [Builder::new_current_thread(), threaded] {
        builder.enable_time().build().unwrap().block_on(async {
            let actor = System::new("test").spawn(Puppet::default());
            assert_refused(&actor);
            assert!(tokio::task::coop::has_budget_remaining());
            let in_task = actor.clone();
            let in_task = tokio::spawn(async move { assert_refused(&in_task) });
            in_task.await.unwrap();
            assert_eq!(actor.ask(Msg::Total).await, Ok(0));
        });
    }
}

#[test]
fn timeouts_expire_while_the_runtime_stands_still() {
    let (runtime, actor) = idle_runtime();
    let queued = actor.blocking_ask(Msg::Total, TIME_TO_SEND);
    assert_eq!(queued, Err(BlockingAskError::Failed(AskError::Timeout)));
    let waiting = actor.blocking_ask(Msg::Total, TIME_TO_SEND);
    assert_eq!(waiting, Err(BlockingAskError::Failed(AskError::Expired)));
    let told = actor.blocking_tell(Msg::Add(7), Duration::ZERO);
    assert!(matches!(told, Err(BlockingTellError::Timeout(Msg::Add(7)))));

    assert_eq!(runtime.block_on(actor.ask(Msg::Total)), Ok(0));
    let dead_letters = actor.system().dead_letters();
    assert_eq!(dead_letters.count(DeadLetterReason::Expired), 1);
}

#[test]
fn calls_fail_at_once_when_the_runtime_is_gone() {
    let (runtime, actor) = idle_runtime();
    drop(runtime);
    // Rejections also spend the budget of tells, which must not look like a timeout.
    for _ in 0..2000 {
        let told = actor.blocking_tell(Msg::Wait(Arc::new(Notify::new())), Duration::ZERO);
        assert!(matches!(
            told,
            Err(BlockingTellError::Rejected(TellError::Gone(_)))
        ));
    }
    let asked = actor.blocking_ask(Msg::Total, LONG);
    assert_eq!(asked, Err(BlockingAskError::Failed(AskError::Dead)));
}

/// Calls another actor from its handler, first directly and then in `block_in_place`.
struct Caller(ActorRef<Msg>);

impl Actor for Caller {
    type Msg = Reply<u64>;
    type Error = Failure;

    async fn handle(&mut self, reply: Reply<u64>, cx: &mut Context<Self>) -> Result<(), Failure> {
        assert_refused(&self.0);
        let to_myself = block_in_place(|| cx.myself().blocking_ask(|reply| reply, LONG));
        assert_eq!(to_myself, Err(BlockingAskError::Failed(AskError::SelfAsk)));
        reply.send(block_in_place(|| add_and_read(&self.0)));
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn handler_may_block_only_in_block_in_place() {
    let system = System::new("test");
    let caller = system.spawn(Caller(system.spawn(Puppet::default())));
    assert_eq!(caller.ask(|reply| reply).await, Ok(200));
}

#[tokio::test]
async fn router_spreads_blocking_calls_and_keeps_a_key_on_one_worker() {
    let system = System::new("test");
    let router = Router::new(Routing::RoundRobin);
    for _ in 0..2 {
        let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
        router.add(system.spawn_with(options, Puppet::default()).unwrap());
    }
    let in_async = router.blocking_tell(Msg::Add(1), LONG);
    assert!(matches!(
        in_async,
        Err(BlockingTellError::InAsyncContext(_))
    ));

    let calls = spawn_blocking(move || {
        for _ in 0..20 {
            router.blocking_tell_by("key", Msg::Add(1), LONG).unwrap();
        }
        assert_eq!(router.blocking_ask_by("key", Msg::Total, LONG), Ok(20));
        router.blocking_tell(Msg::Add(1), LONG).unwrap();
        let total = || router.blocking_ask(Msg::Total, LONG).unwrap();
        assert_eq!(total() + total(), 21);
    });
    calls.await.unwrap();
}

#[test]
fn empty_or_full_router_returns_the_message() {
    let router = Router::new(Routing::RoundRobin);
    let told = router.blocking_tell(Msg::Add(1), LONG);
    assert!(matches!(
        told,
        Err(BlockingTellError::NobodyEligible(Msg::Add(1)))
    ));
    assert_eq!(
        router.blocking_ask(Msg::Total, LONG),
        Err(BlockingAskError::NotEligible)
    );

    let (_runtime, actor) = idle_runtime();
    router.add(actor);
    router.blocking_tell(Msg::Add(1), SHORT).unwrap();
    let told = router.blocking_tell(Msg::Add(2), SHORT);
    assert!(matches!(told, Err(BlockingTellError::Timeout(Msg::Add(2)))));
}

#[test]
fn blocking_ask_gives_up_at_an_earlier_deadline() {
    for is_in_context in [true, false] {
        let (_runtime, actor) = idle_runtime();
        let began = tokio::time::Instant::now();
        let ask = actor.ask(Msg::Total);
        let ask = if is_in_context {
            ask.context(MessageContext::new().with_deadline(began + TIME_TO_SEND))
        } else {
            ask.deadline(began + TIME_TO_SEND)
        };
        let answer = ask.blocking(LONG);
        assert_eq!(answer, Err(BlockingAskError::Failed(AskError::Timeout)));
        assert!(began.elapsed() < LONG);
    }
}

#[test]
fn blocking_ask_without_time_does_not_eject_its_worker() {
    let cases = [(Duration::ZERO, false), (TIME_TO_SEND, true)];
    for (timeout, is_ejected) in cases {
        let (_runtime, actor) = idle_runtime();
        let ejection = Ejection::after(1).share_max(1.0);
        let router = Router::builder(Routing::RoundRobin).eject(ejection).build();
        router.add(actor);

        let asked = router.blocking_ask(Msg::Total, timeout);
        assert_eq!(asked, Err(BlockingAskError::Failed(AskError::Timeout)));
        assert_eq!(router.workers()[0].is_ejected, is_ejected, "{timeout:?}");
    }
}
