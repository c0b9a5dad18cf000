//! Tests that `steps` runs multi-step operations to completion.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden::{
    prelude::*,
    runtime::{Criticality, MessageContext, Shedding},
    steps,
};

/// An actor that replies, sleeps or crashes on request.
struct Clerk;

enum Msg {
    Settle(Reply<Criticality>),
    Work(Duration, Reply<()>),
    Rest,
    Crash(Reply<()>),
}

impl Actor for Clerk {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Settle(reply) => {
                let context = cx.message().cloned().unwrap_or_default();
                reply.send(context.criticality());
            }
            Msg::Work(time, reply) => {
                sleep(time).await;
                reply.send(());
            }
            Msg::Rest => sleep(Duration::from_secs(10)).await,
            Msg::Crash(_reply) => return Err(Failure::msg("as told")),
        }
        Ok(())
    }
}

async fn office() -> (Tree, ActorRef<Msg>) {
    let refuses = Mailbox::bounded(1).overflow(Overflow::Refuse);
    let clerk = Child::actor("clerk", |_| async { Ok(Clerk) }).mailbox(refuses);
    let tree = Supervisor::one_for_one("office").intensity(10, Duration::from_secs(10));
    let tree = tree.child(clerk).start(&System::new("test")).await.unwrap();
    let clerk = tree.actor("clerk").unwrap();
    (tree, clerk)
}

#[tokio::test(start_paused = true)]
async fn finish_continues_after_its_caller_is_dropped() {
    let (done, mut is_done) = tokio::sync::oneshot::channel();
    let deadline = Instant::now() + Duration::from_secs(60);
    let work = async move {
        sleep(Duration::from_secs(2)).await;
        let context = MessageContext::inherited();
        done.send(context.and_then(|context| context.deadline()))
    };
    let request = MessageContext::new().with_deadline(deadline);
    let request = request.scope(steps::finish(work));
    assert!(timeout(Duration::from_secs(1), request).await.is_err());
    assert!(is_done.try_recv().is_err());
    let inherited = is_done.await.unwrap();
    assert_eq!(
        inherited,
        Some(deadline),
        "what it asks has the deadline of the request"
    );
}

#[tokio::test(start_paused = true)]
async fn insist_retries_until_the_mailbox_has_capacity() {
    let (_tree, clerk) = office().await;
    clerk.tell(Msg::Rest).await.unwrap();
    tokio::task::yield_now().await;
    clerk.tell(Msg::Rest).await.unwrap();
    assert!(matches!(
        clerk.ask(Msg::Settle).await,
        Err(AskError::Refused)
    ));
    let late = MessageContext::new().with_deadline(Instant::now());
    let done = late.scope(steps::insist(|| clerk.ask(Msg::Settle))).await;
    assert_eq!(done, Ok(Criticality::Critical));
}

#[tokio::test(start_paused = true)]
async fn insist_does_not_retry_after_a_crash_or_on_a_dead_actor() {
    let (tree, clerk) = office().await;
    let crashed = steps::insist(|| clerk.ask(Msg::Crash)).await;
    assert_eq!(crashed, Err(AskError::CrashedWhileHandling));
    assert!(steps::insist(|| clerk.ask(Msg::Settle)).await.is_ok());
    tree.shutdown().await;
    let gone = steps::insist(|| clerk.ask(Msg::Settle)).await;
    assert_eq!(gone, Err(AskError::Dead));
}

#[tokio::test(start_paused = true)]
async fn a_rejected_request_is_not_retried() {
    let too_large = AskError::TooLarge { bytes_max: 16 };
    let too_many = AskError::TooMany { count_max: 16 };
    for error in [too_large, too_many, AskError::NotEncoded] {
        let asked = steps::insist(|| std::future::ready(Err::<(), _>(error)));
        assert_eq!(treewarden_test_support::soon(asked).await, Err(error));
    }
}

#[tokio::test(start_paused = true)]
async fn insist_returns_the_reply_of_a_slow_step() {
    let sheds = Mailbox::default().shed(Shedding::adaptive());
    for mailbox in [Mailbox::default(), sheds] {
        let options = SpawnOptions::new().mailbox(mailbox);
        let clerk = System::new("test").spawn_with(options, Clerk).unwrap();
        for step in [Duration::from_millis(1500), Duration::from_secs(100)] {
            let insisted = steps::insist(|| clerk.ask(|reply| Msg::Work(step, reply)));
            assert_eq!(timeout(10 * step, insisted).await, Ok(Ok(())), "{step:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn insisted_steps_all_return_after_a_burst() {
    const STEP: Duration = Duration::from_millis(100);
    let clerk = System::new("test").spawn(Clerk);
    let mut callers = tokio::task::JoinSet::new();
    for _ in 0..200 {
        let clerk = clerk.clone();
        callers.spawn(
            async move { steps::insist(|| clerk.ask(|reply| Msg::Work(STEP, reply))).await },
        );
        sleep(STEP / 4).await;
    }
    let replies = timeout(3 * 200 * STEP, callers.join_all()).await;
    assert_eq!(replies, Ok(vec![Ok(()); 200]));
}

#[tokio::test(start_paused = true)]
async fn ask_above_the_weight_limit_is_too_large_and_not_retried() {
    let mailbox = Mailbox::bounded(16).weigh(1000, |_: &Msg| 1001);
    let options = SpawnOptions::new().mailbox(mailbox);
    let clerk = System::new("test").spawn_with(options, Clerk).unwrap();
    let insisted = steps::insist(|| clerk.ask(Msg::Settle));
    let too_large = AskError::TooLarge { bytes_max: 1000 };
    assert_eq!(
        treewarden_test_support::soon(insisted).await,
        Err(too_large)
    );
}

#[tokio::test(start_paused = true)]
async fn insist_waits_for_the_end_of_a_drain() {
    for (restart, expected) in [
        (Restart::Permanent, Ok(Criticality::Critical)),
        (Restart::Transient, Err(AskError::Dead)),
    ] {
        let clerk = Child::actor("clerk", |_| async { Ok(Clerk) }).restart(restart);
        let tree = Supervisor::one_for_one("office").child(clerk);
        let tree = tree.start(&System::new("test")).await.unwrap();
        let clerk: ActorRef<Msg> = tree.actor("clerk").unwrap();
        clerk.tell(Msg::Rest).await.unwrap();
        clerk.drain();
        assert_eq!(steps::insist(|| clerk.ask(Msg::Settle)).await, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn insist_gives_up_on_a_reply_that_is_always_dropped() {
    let insisted = steps::insist(|| std::future::ready(Err::<(), _>(AskError::NoReply)));
    let insisted = timeout(Duration::from_secs(10), insisted).await;
    assert_eq!(insisted, Ok(Err(AskError::NoReply)));
}

#[tokio::test(start_paused = true)]
async fn finished_work_can_fill_the_mailbox_of_its_waiting_caller() {
    use treewarden::prelude::*;

    struct Caller;

    impl Actor for Caller {
        type Msg = Option<Reply<()>>;
        type Error = Failure;

        async fn handle(
            &mut self,
            start: Self::Msg,
            cx: &mut Context<Self>,
        ) -> Result<(), Failure> {
            if let Some(reply) = start {
                let myself = cx.myself();
                let notes = (0..2000).map(|_| None);
                let work = async move { myself.tell_all(notes).await.is_ok() };
                assert!(treewarden::steps::finish(work).await?);
                reply.send(());
            }
            Ok(())
        }
    }

    let caller = System::new("test").spawn(Caller);
    let answer = caller
        .ask(Some)
        .timeout(std::time::Duration::from_secs(5))
        .await;
    assert_eq!(answer, Ok(()));
}
