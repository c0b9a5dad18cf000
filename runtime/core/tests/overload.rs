//! Load shedding, fair mailboxes, and the context that asks inherit.

use std::{
    future::poll_fn,
    num::NonZeroU64,
    sync::{Arc, Mutex},
    task::Poll,
    time::Duration,
};

use crate::common::{Log, Msg, Puppet, soon, system};
use futures_util::poll;
use tokio::{sync::Notify, time::Instant};
use treewarden_runtime::{
    Actor, ActorRef, AskError, Context, Criticality, DeadLetterReason, Failure, Mailbox,
    MessageContext, Reply, Shedding, SpawnOptions, System, TellError,
};

/// Spawns a puppet with this mailbox and suspends it in a handler, so that its queue fills up.
async fn suspended(system: &System, mailbox: Mailbox) -> (ActorRef<Msg>, Log, Arc<Notify>) {
    let log = Log::default();
    let actor = system
        .spawn_with(SpawnOptions::new().mailbox(mailbox), Puppet::logging(&log))
        .unwrap();
    let release = Arc::new(Notify::new());
    actor.tell(Msg::Wait(release.clone())).await.unwrap();
    while !log.lines().contains(&"waiting".to_owned()) {
        tokio::task::yield_now().await;
    }
    log.take();
    (actor, log, release)
}

fn of(criticality: Criticality) -> MessageContext {
    MessageContext::new().with_criticality(criticality)
}

#[tokio::test(start_paused = true)]
async fn overdue_message_is_shed_and_its_ask_may_be_retried() {
    let system = system();
    let mailbox = Mailbox::bounded(100).shed(Shedding::adaptive());
    let (actor, log, release) = suspended(&system, mailbox).await;
    let mut dead_letters = system.dead_letters().subscribe();
    let asking = actor.ask(Msg::Total).context(of(Criticality::Sheddable));
    tokio::pin!(asking);
    assert!(poll!(&mut asking).is_pending());
    tokio::time::sleep(Duration::from_millis(200)).await;
    for n in [1, 2] {
        actor.tell(Msg::Note(n)).await.unwrap();
    }
    release.notify_one();
    let error = soon(asking).await.unwrap_err();
    assert_eq!(error, AskError::Shed);
    assert!(error.is_safe_to_retry());

    let dead = dead_letters.recv().await.unwrap();
    assert_eq!(dead.reason, DeadLetterReason::Shed);
    let context = dead.context.unwrap();
    assert_eq!(context.criticality(), Criticality::Sheddable);
    let counted = |class| {
        system
            .dead_letters()
            .count_of(DeadLetterReason::Shed, class)
    };
    assert_eq!(counted(Criticality::Sheddable), 1);
    assert_eq!(counted(Criticality::Default), 0);
    assert_eq!(system.dead_letters().count(DeadLetterReason::Shed), 1);

    soon(actor.ask(Msg::Total)).await.unwrap();
    assert_eq!(log.lines(), ["waited", "note 1", "note 2"]);
    let snapshot = system.snapshot();
    let node = snapshot.find(&actor.path()).unwrap();
    assert_eq!(node.shed.sheddable, 1);
    assert!(snapshot.to_string().contains("1 shed (0 critical)"));
}

#[tokio::test(start_paused = true)]
async fn critical_messages_go_first_and_displace_others() {
    let system = system();
    let mailbox = Mailbox::bounded(2).shed(Shedding::adaptive());
    let (actor, log, release) = suspended(&system, mailbox).await;
    let send = |n, class| actor.try_tell_with(Msg::Note(n), of(class));
    send(1, Criticality::Sheddable).unwrap();
    send(2, Criticality::Default).unwrap();
    send(3, Criticality::Critical).unwrap();
    let refused = send(4, Criticality::Sheddable);
    assert!(matches!(refused, Err(TellError::Full(Msg::Note(4)))));
    let refused = actor
        .tell_with(Msg::Note(5), of(Criticality::Sheddable))
        .await;
    assert!(
        matches!(refused, Err(TellError::Full(Msg::Note(5)))),
        "nobody waits"
    );
    let load = actor.mailbox_load();
    assert_eq!((load.len, load.capacity, load.senders_waiting), (2, 2, 0));
    assert_eq!((load.refused.sheddable, load.shed.sheddable), (2, 1));
    assert_eq!(load.oldest_waited, Some(Duration::ZERO));
    release.notify_one();
    while actor.queue_depth() > 0 {
        tokio::task::yield_now().await;
    }
    soon(actor.ask(Msg::Total)).await.unwrap();
    assert_eq!(log.lines(), ["waited", "note 3", "note 2"]);
}

#[tokio::test(start_paused = true)]
async fn shedding_a_backlog_yields_to_other_tasks() {
    let system = system();
    let mailbox = Mailbox::unbounded().shed(Shedding::adaptive());
    let (actor, _, release) = suspended(&system, mailbox).await;
    for n in 0..2000 {
        actor.try_tell(Msg::Note(n)).unwrap();
    }
    tokio::time::sleep(Duration::from_millis(200)).await;
    release.notify_one();
    let mut turns = 0;
    let neighbour = tokio::spawn(poll_fn(move |cx| {
        // Wake directly, because tokio's `yield_now` waits until the scheduler is idle.
        cx.waker().wake_by_ref();
        turns += 1;
        match actor.queue_depth() {
            0 => Poll::Ready(turns),
            _ => Poll::Pending,
        }
    }));
    let turns = neighbour.await.unwrap();
    assert!(turns > 10, "the neighbour had {turns} turns meanwhile");
    assert_eq!(system.dead_letters().count(DeadLetterReason::Shed), 2000);
}

#[tokio::test(start_paused = true)]
async fn flooding_tenant_is_displaced_by_other_tenants() {
    let system = system();
    let tenant_of = |msg: &Msg| match msg {
        Msg::Note(n) => n / 100,
        _ => u64::MAX,
    };
    let mailbox = Mailbox::bounded(10).fair_by(tenant_of);
    let (actor, log, release) = suspended(&system, mailbox).await;
    for n in 0..10 {
        actor.try_tell(Msg::Note(n)).unwrap();
    }
    assert!(matches!(
        actor.try_tell(Msg::Note(10)),
        Err(TellError::Full(_))
    ));
    actor.try_tell(Msg::Note(100)).unwrap();
    actor.try_tell(Msg::Note(200)).unwrap();
    let over_share = system.dead_letters().count(DeadLetterReason::OverShare);
    assert_eq!(over_share, 2);
    release.notify_one();
    soon(actor.ask(Msg::Total)).await.unwrap();
    assert_eq!(
        log.lines()[..5],
        ["waited", "note 0", "note 100", "note 200", "note 1"]
    );
}

#[tokio::test(start_paused = true)]
async fn overdue_messages_of_a_killed_actor_are_counted_once() {
    let system = system();
    let mailbox = Mailbox::bounded(10).shed(Shedding::adaptive());
    let (actor, _, _release) = suspended(&system, mailbox).await;
    for n in 0..5 {
        actor.try_tell(Msg::Note(n)).unwrap();
    }
    tokio::time::sleep(Duration::from_millis(200)).await;
    actor.kill();
    soon(actor.closed()).await;
    assert_eq!(system.dead_letters().total(), 5, "each is counted once");
}

/// Takes one millisecond per message, and counts by criticality the messages that met their
/// deadline.
struct Service {
    served_in_time: Arc<Mutex<[u64; 3]>>,
}

impl Actor for Service {
    type Msg = (Criticality, Instant);
    type Error = Failure;

    async fn handle(&mut self, msg: Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        let (criticality, deadline) = msg;
        tokio::time::sleep(Duration::from_millis(1)).await;
        if Instant::now() <= deadline {
            self.served_in_time.lock().unwrap()[criticality as usize] += 1;
        }
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn tenfold_overload_keeps_goodput_and_critical_requests() {
    const SECONDS: u64 = 5;
    let served_in_time = Arc::new(Mutex::new([0; 3]));
    let service = Service {
        served_in_time: served_in_time.clone(),
    };
    let mailbox = Mailbox::bounded(1024).shed(Shedding::adaptive());
    let service = system()
        .spawn_with(SpawnOptions::new().mailbox(mailbox), service)
        .unwrap();
    // 10 000 requests a second, with a deadline of 100 ms: 5% critical, 25% default, 70% sheddable.
    for number in 0..10_000 * SECONDS {
        let criticality = match number % 20 {
            0 => Criticality::Critical,
            1..=5 => Criticality::Default,
            _ => Criticality::Sheddable,
        };
        let deadline = Instant::now() + Duration::from_millis(100);
        let context = of(criticality).with_deadline(deadline);
        let _given_up = service.try_tell_with((criticality, deadline), context);
        if number % 10 == 9 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }
    let [sheddable, default, critical] = *served_in_time.lock().unwrap();
    let capacity = 1000 * SECONDS;
    let critical_offered = 500 * SECONDS;
    let goodput = sheddable + default + critical;
    assert!(goodput * 100 >= capacity * 95, "{goodput} of {capacity}");
    assert!(
        critical * 100 >= critical_offered * 99,
        "{critical} of {critical_offered}"
    );
    assert!(
        sheddable * 100 <= capacity,
        "{sheddable} sheddable ones were served"
    );
}

// Inheritance.

/// Asks the next hop, and replies with the context that reached the last one.
struct Hop {
    next: Option<ActorRef<HopMsg>>,
}

enum HopMsg {
    /// Forwarded by an ask in the handler.
    Plain(Reply<Option<MessageContext>>),
    /// Forwarded by an ask with its own timeout.
    WithTimeout(Duration, Reply<Option<MessageContext>>),
    /// Forwarded by an ask with an empty context.
    Detached(Reply<Option<MessageContext>>),
    /// Forwarded after the handler has been suspended once.
    AfterAWait(Reply<Option<MessageContext>>),
    /// Forwarded by a spawned task.
    ByATask(Reply<Option<MessageContext>>),
}

impl Actor for Hop {
    type Msg = HopMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: HopMsg, cx: &mut Context<Self>) -> Result<(), Failure> {
        let Some(next) = self.next.clone() else {
            let (HopMsg::Plain(reply)
            | HopMsg::WithTimeout(_, reply)
            | HopMsg::Detached(reply)
            | HopMsg::AfterAWait(reply)
            | HopMsg::ByATask(reply)) = msg;
            reply.send(cx.message().cloned());
            return Ok(());
        };
        match msg {
            HopMsg::Plain(reply) => reply.send(next.ask(HopMsg::Plain).await?),
            HopMsg::WithTimeout(timeout, reply) => {
                reply.send(next.ask(HopMsg::Plain).timeout(timeout).await?);
            }
            HopMsg::Detached(reply) => {
                let context = MessageContext::new();
                reply.send(next.ask(HopMsg::Plain).context(context).await?);
            }
            HopMsg::AfterAWait(reply) => {
                tokio::time::sleep(Duration::from_millis(1)).await;
                reply.send(next.ask(HopMsg::Plain).await?);
            }
            HopMsg::ByATask(reply) => {
                let task = tokio::spawn(async move { next.ask(HopMsg::Plain).await });
                reply.send(task.await??);
            }
        }
        Ok(())
    }
}

/// Spawns a chain of three hops, and returns the first.
fn chain(system: &System) -> ActorRef<HopMsg> {
    let last = system.spawn(Hop { next: None });
    let middle = system.spawn(Hop { next: Some(last) });
    system.spawn(Hop { next: Some(middle) })
}

fn whole_context(deadline: Instant) -> MessageContext {
    MessageContext::new()
        .with_deadline(deadline)
        .with_criticality(Criticality::Critical)
        .with_attempt(2)
        .with_request_id(NonZeroU64::new(7).unwrap())
        .with_trace_parent("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")
}

#[tokio::test(start_paused = true)]
async fn asks_made_in_a_handler_inherit_its_context_without_the_deadline() {
    let first = chain(&system());
    let deadline = Instant::now() + Duration::from_secs(10);
    type Question = fn(Reply<Option<MessageContext>>) -> HopMsg;
    for question in [HopMsg::Plain as Question, HopMsg::AfterAWait] {
        let asking = first.ask(question).context(whole_context(deadline));
        let arrived = soon(asking).await.unwrap().expect("it has a context");
        assert!(arrived.deadline() > Some(deadline));
        assert_eq!(arrived.criticality(), Criticality::Critical);
        assert_eq!(arrived.attempt(), 2);
        assert_eq!(arrived.request_id(), NonZeroU64::new(7));
        assert_eq!(arrived.trace_parent().map(str::len), Some(55));
        // A later message without a context passes none on.
        assert!(soon(first.ask(question)).await.unwrap().is_none());
    }
}

#[tokio::test(start_paused = true)]
async fn ask_in_a_handler_keeps_its_timeout_and_can_inherit_nothing() {
    let first = chain(&system());
    let now = Instant::now();
    let deadline = now + Duration::from_secs(10);
    let last = first.system().spawn(Hop { next: None });
    let middle = first.system().spawn(Hop { next: Some(last) });
    for timeout in [3, 30].map(Duration::from_secs) {
        let asking = middle.ask(|reply| HopMsg::WithTimeout(timeout, reply));
        let arrived = soon(asking.context(whole_context(deadline))).await.unwrap();
        assert_eq!(arrived.unwrap().deadline(), Some(now + timeout));
    }

    let detached = soon(first.ask(HopMsg::Detached).context(whole_context(deadline))).await;
    assert_eq!(detached.unwrap().unwrap().deadline(), None);
    let by_a_task = soon(first.ask(HopMsg::ByATask).context(whole_context(deadline))).await;
    assert!(by_a_task.unwrap().is_none());
}

#[tokio::test(start_paused = true)]
async fn ask_in_a_handler_gets_the_deadline_only_on_request() {
    struct Front {
        target: ActorRef<Msg>,
        passes_deadline: bool,
    }
    impl Actor for Front {
        type Msg = Reply<Result<u64, AskError>>;
        type Error = Failure;
        async fn handle(
            &mut self,
            reply: Self::Msg,
            cx: &mut Context<Self>,
        ) -> Result<(), Failure> {
            let mut ask = self.target.ask(Msg::Total);
            if self.passes_deadline {
                ask = ask.context(cx.message().cloned().unwrap_or_default());
            }
            reply.send(ask.await);
            Ok(())
        }
    }

    let timeout = Duration::from_millis(500);
    for (passes_deadline, waited) in [(true, timeout), (false, Duration::from_secs(600))] {
        let system = system();
        let (target, _, _release) = suspended(&system, Mailbox::default()).await;
        let front = system.spawn(Front {
            target,
            passes_deadline,
        });
        let begin = Instant::now();
        let context = MessageContext::new().with_deadline(begin + timeout);
        let (answered, answer) = tokio::sync::oneshot::channel();
        let reply = Reply::from_fn(|answer| answered.send(answer).expect("it is awaited"));
        front.tell_with(reply, context).await.unwrap();
        assert_eq!(answer.await.unwrap(), Ok(Err(AskError::Timeout)));
        assert_eq!(begin.elapsed(), waited);
    }
}

#[tokio::test(start_paused = true)]
async fn congestion_ends_when_its_queue_has_been_emptied() {
    let mailbox = Mailbox::bounded(100).shed(Shedding::adaptive());
    let (actor, log, release) = suspended(&system(), mailbox).await;
    let critical = |message| actor.try_tell_with(message, of(Criticality::Critical));

    // The first message is shed, and the second one leaves the congested queue empty.
    critical(Msg::Note(1)).unwrap();
    tokio::time::sleep(Duration::from_millis(200)).await;
    critical(Msg::Wait(release.clone())).unwrap();
    tokio::time::sleep(Duration::from_millis(10)).await;
    release.notify_one();
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert_eq!(log.take(), ["waited", "waiting"]);

    critical(Msg::Note(2)).unwrap();
    critical(Msg::Note(3)).unwrap();
    actor.try_tell(Msg::Note(4)).unwrap();
    tokio::time::sleep(Duration::from_millis(60)).await;
    release.notify_one();
    tokio::time::sleep(Duration::from_millis(1)).await;
    assert_eq!(log.take(), ["waited", "note 2", "note 3", "note 4"]);
}

#[tokio::test(start_paused = true)]
async fn large_weight_limit_does_not_lengthen_the_turn_of_a_key() {
    let mailbox = Mailbox::bounded(1000)
        .weigh(64 << 20, |_: &Msg| 100)
        .fair_by(|message: &Msg| matches!(message, Msg::Note(0)));
    let (actor, log, release) = suspended(&system(), mailbox).await;
    for n in (1..=500).chain([0]) {
        actor.try_tell(Msg::Note(n)).unwrap();
    }
    release.notify_one();
    tokio::time::sleep(Duration::from_millis(1)).await;
    assert_eq!(log.lines()[..4], ["waited", "note 1", "note 0", "note 2"]);
}
