//! Messages that are sent until they are acknowledged.

use std::{
    collections::HashSet,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    task::Waker,
    time::Duration,
};

use tokio::{
    sync::{Semaphore, mpsc},
    time::{Instant, sleep},
};
use treewarden_remote::{DeliveryError, LinkConfig, LinkCount, Location, RemoteAskError};
use treewarden_runtime::{
    Actor, AskError, Context, Failure, Mailbox, MessageContext, Reply, SpawnOptions,
};

use super::memory::Network;
use super::support::*;

#[tokio::test]
async fn a_delivery_ends_when_the_handler_has_returned_ok() {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let b = Node::start(&world, "b").await;
    let gate = Arc::new(Semaphore::new(0));
    b.expose(
        "r",
        Recorder {
            gate: Some(gate.clone()),
            ..Recorder::default()
        },
    );
    let r = a.remote(&b, "r");
    let mut delivery = std::pin::pin!(r.deliver(Msg::Note(7)).into_future());
    let too_early = tokio::time::timeout(Duration::from_millis(50), &mut delivery).await;
    assert!(too_early.is_err(), "the handler has not returned");
    gate.add_permits(1);
    assert_eq!(soon(delivery).await, Ok(()));
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![7]));
}

/// Fails `failures_left` times, and then succeeds.
struct Flaky {
    failures_left: Arc<AtomicU32>,
    handled: Arc<AtomicU32>,
}

impl Actor for Flaky {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, _: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        let left = self.failures_left.load(Ordering::SeqCst);
        if left > 0 {
            self.failures_left.store(left - 1, Ordering::SeqCst);
            return Err(Failure::msg("not yet"));
        }
        self.handled.fetch_add(1, Ordering::SeqCst);
        Ok(())
    }
}

#[tokio::test]
async fn delivery_retries_after_handler_failure_and_unknown_name() {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let b = Node::start(&world, "b").await;
    let failures_left = Arc::new(AtomicU32::new(2));
    let handled = Arc::new(AtomicU32::new(0));
    let flaky = || Flaky {
        failures_left: failures_left.clone(),
        handled: handled.clone(),
    };
    let r = a.remote(&b, "flaky");
    let delivering = tokio::spawn(async move { r.deliver(Msg::Note(1)).await });
    until(|| a.count(LinkCount::MessagesNacked) >= 1).await;
    for _ in 0..2 {
        let actor = b.system.spawn(flaky());
        b.links.expose("flaky", &actor).unwrap();
        soon(actor.closed()).await;
    }
    b.links
        .expose("flaky", &b.system.spawn(flaky()))
        .expect("the name of an actor that is gone is free");
    assert_eq!(soon(delivering).await.unwrap(), Ok(()));
    assert_eq!(handled.load(Ordering::SeqCst), 1);
    assert_eq!(failures_left.load(Ordering::SeqCst), 0);
}

#[tokio::test]
async fn delivery_is_handled_once_when_its_link_is_cut() {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let b = Node::start(&world, "b").await;
    let gate = Arc::new(Semaphore::new(0));
    let recorder = b.expose(
        "r",
        Recorder {
            gate: Some(gate.clone()),
            ..Recorder::default()
        },
    );
    let wire = Wire::to(&b).await;
    let r = a.remote(&b, "r");
    let delivering = tokio::spawn(async move { r.deliver(Msg::Note(7)).await });
    until(|| b.count(LinkCount::LinksAccepted) == 1).await;
    wire.cut();
    until(|| a.count(LinkCount::LinksLost) == 1).await;
    wire.mend();
    until(|| b.count(LinkCount::DuplicatesDropped) >= 1 || delivering.is_finished()).await;
    gate.add_permits(10);
    assert_eq!(soon(delivering).await.unwrap(), Ok(()));
    assert_eq!(soon(recorder.ask(Msg::Noted)).await, Ok(vec![7]));
}

/// A process that was declared down rejoins in this way. See `Event::Rejoined`.
#[tokio::test]
async fn delivery_is_handled_once_when_its_sender_rejoins() {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let b = Node::start(&world, "b").await;
    let gate = Arc::new(Semaphore::new(0));
    let recorder = b.expose(
        "r",
        Recorder {
            gate: Some(gate.clone()),
            ..Recorder::default()
        },
    );
    let r = a.remote(&b, "r");
    let mut delivering = tokio::task::JoinSet::new();
    for n in 0..5 {
        let r = r.clone();
        delivering.spawn(async move { r.deliver(Msg::Note(n)).await });
    }
    until(|| recorder.queue_depth() == 4).await;
    a.links.begin_boot(id("a", 2));
    until(|| b.count(LinkCount::DuplicatesDropped) == 5 || recorder.queue_depth() > 4).await;
    gate.add_permits(10);
    while let Some(delivered) = soon(delivering.join_next()).await {
        assert_eq!(delivered.unwrap(), Ok(()));
    }
    let mut noted = soon(recorder.ask(Msg::Noted)).await.unwrap();
    noted.sort_unstable();
    assert_eq!(noted, [0, 1, 2, 3, 4], "once each");
}

#[tokio::test]
async fn deliveries_over_a_flapping_link_are_handled_once() {
    const MESSAGES: u64 = 500;
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let b = Node::start(&world, "b").await;
    let recorder = b.expose("r", Recorder::default());
    let wire = Wire::to(&b).await;
    let r = a.remote(&b, "r");
    let mut delivering = tokio::task::JoinSet::new();
    for n in 0..MESSAGES {
        let r = r.clone();
        delivering.spawn(async move {
            tokio::time::sleep(Duration::from_millis(n / 5)).await;
            r.deliver(Msg::Note(n)).await
        });
    }
    let cutting = async {
        loop {
            tokio::time::sleep(Duration::from_millis(7)).await;
            wire.cut();
            tokio::time::sleep(Duration::from_millis(3)).await;
            wire.mend();
        }
    };
    let all = async {
        // Stop cutting when most deliveries are done, so that the rest finish on a slow machine.
        while delivering.len() > MESSAGES as usize / 10 {
            delivering.join_next().await.unwrap().unwrap().unwrap();
        }
    };
    tokio::select! {
        () = cutting => {}
        () = soon(all) => {}
    }
    wire.mend();
    while let Some(delivered) = soon(delivering.join_next()).await {
        delivered.unwrap().unwrap();
    }
    let noted = soon(recorder.ask(Msg::Noted)).await.unwrap();
    let distinct: HashSet<_> = noted.iter().collect();
    assert_eq!((noted.len(), distinct.len()), (500, 500), "once each");
    assert!(a.count(LinkCount::LinksLost) > 0, "it was cut");
}

#[tokio::test]
async fn failed_delivery_reports_whether_a_retry_is_safe() {
    let (a, b, r) = pair().await;
    let nobody = a.remote(&b, "nobody");
    let mut patience = Duration::from_millis(100);
    loop {
        match soon(nobody.deliver(Msg::Note(1)).timeout(patience)).await {
            Err(error @ DeliveryError::NotHandled { attempts, .. }) if attempts >= 2 => {
                assert!(error.is_safe_to_retry(), "{error}");
                break;
            }
            // On a busy machine, the timeout can expire before the last attempt has a response.
            Err(_) => patience *= 2,
            Ok(()) => panic!("there is nobody"),
        }
    }
    let has_reply = soon(async { r.deliver(Msg::Noted(Reply::from_fn(drop))).await });
    assert_eq!(has_reply.await, Err(DeliveryError::HasReply));

    let gate = Arc::new(Semaphore::new(0));
    b.expose(
        "slow",
        Recorder {
            gate: Some(gate),
            ..Recorder::default()
        },
    );
    let slow = a.remote(&b, "slow");
    let unknown = soon(slow.deliver(Msg::Note(1)).timeout(patience)).await;
    assert!(
        matches!(&unknown, Err(error @ DeliveryError::Unknown { .. }) if !error.is_safe_to_retry()),
        "{unknown:?}"
    );
    a.links.node_down(&b.id);
    let down = soon(slow.deliver(Msg::Note(2))).await;
    let reason = RemoteAskError::NodeDown;
    assert_eq!(
        down,
        Err(DeliveryError::NotHandled {
            attempts: 1,
            reason
        })
    );
}

/// The receiver remembers at most 65,536 deliveries of one boot of a node.
#[tokio::test]
async fn acknowledged_deliveries_do_not_fill_the_receiver() {
    const MESSAGES: u64 = 66_000;
    let (_a, _b, r) = pair().await;
    let mut delivering = tokio::task::JoinSet::new();
    for n in 0..MESSAGES {
        let r = r.clone();
        delivering.spawn(async move { r.deliver(Msg::Note(n)).timeout(Duration::MAX).await });
    }
    while let Some(delivered) = soon(delivering.join_next()).await {
        assert_eq!(delivered.unwrap(), Ok(()));
    }
    let mut noted = soon(r.ask(Msg::Noted)).await.unwrap();
    noted.sort_unstable();
    assert!(noted.into_iter().eq(0..MESSAGES), "once each");
}

#[tokio::test]
async fn delivery_above_the_limit_of_the_receiver_is_not_repeated() {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let mut small = Spec::default();
    small.config.message_bytes_max = 8192;
    let b = Node::start_with(&world, id("b", 1), small).await;
    b.expose("r", Recorder::default());

    // There is no link yet, so only the first attempt reveals the limit.
    let r = a.remote(&b, "r");
    let delivery = r.deliver(Msg::Text("x".repeat(200_000)));
    assert_eq!(
        soon(delivery.timeout(Duration::from_secs(10))).await,
        Err(DeliveryError::NotHandled {
            attempts: 1,
            reason: RemoteAskError::TooLarge { bytes_max: 8192 }
        })
    );
}

/// Starts two nodes. The backoff of the first exceeds the timeout of a delivery.
async fn pair_without_retries() -> (Node, Node) {
    let world = World::default();
    let mut spec = Spec::default();
    spec.config.backoff_min = Duration::from_secs(3600);
    spec.config.backoff_max = spec.config.backoff_min;
    let a = Node::start_with(&world, id("a", 1), spec).await;
    (a, Node::start(&world, "b").await)
}

#[tokio::test]
async fn delivery_that_the_mailbox_rejects_is_not_handled() {
    let (a, b) = pair_without_retries().await;
    let weight = |message: &Msg| if let Msg::Note(_) = message { 101 } else { 1 };
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(8).weigh(100, weight));
    let actor = b.system.spawn_with(options, Recorder::default()).unwrap();
    b.links.expose("r", &actor).unwrap();
    let r = a.remote(&b, "r");
    let not_handled = |error: AskError| DeliveryError::NotHandled {
        attempts: 1,
        reason: error.into(),
    };

    let too_heavy = soon(r.deliver(Msg::Note(1))).await;
    assert_eq!(too_heavy, Err(not_handled(AskError::Refused)));

    soon(r.deliver(Msg::Stop)).await.unwrap();
    soon(actor.closed()).await;
    let gone = soon(r.deliver(Msg::Stop)).await;
    assert_eq!(gone, Err(not_handled(AskError::Dead)));
    assert_eq!(a.count(LinkCount::RepliesLate), 0);
}

#[tokio::test]
async fn delivery_on_a_refused_link_is_not_handled() {
    let (a, b) = pair_without_retries().await;
    b.expose("r", Recorder::default());

    // The other node completes the handshake, and refuses the link only after it.
    b.world.place(&a.id, Location::Down);
    let refused = soon(a.remote(&b, "r").deliver(Msg::Note(1))).await;
    assert!(
        matches!(refused, Err(DeliveryError::NotHandled { .. })),
        "{refused:?}"
    );
}

#[tokio::test]
async fn endless_backoff_ends_a_delivery_after_one_attempt() {
    let world = World::default();
    let mut spec = Spec::default();
    spec.config.backoff_min = Duration::MAX;
    spec.config.backoff_max = Duration::MAX;
    let a = Node::start_with(&world, id("a", 1), spec).await;
    let b = Node::start(&world, "b").await;

    let delivered = soon(a.remote(&b, "nobody").deliver(Msg::Note(0))).await;
    assert!(matches!(
        delivered,
        Err(DeliveryError::NotHandled { attempts: 1, .. })
    ));
}

#[tokio::test(start_paused = true)]
async fn delivery_is_retried_until_shortly_before_its_deadline() {
    let network = Network::new();
    let a = network.start("a", LinkConfig::default());
    let b = network.start("b", LinkConfig::default());
    let late = a.remote(&b, "late");
    let deliver = || late.deliver(Msg::Note(1)).timeout(Duration::from_secs(3));

    // The last attempt leaves time for its refusal to arrive.
    let refused = deliver().await;
    assert!(
        matches!(refused, Err(DeliveryError::NotHandled { .. })),
        "{refused:?}"
    );

    let expose = async {
        sleep(Duration::from_millis(2700)).await;
        b.expose("late", Recorder::default());
    };
    assert_eq!(tokio::join!(deliver().into_future(), expose).0, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn delivery_is_retried_until_the_receiver_has_a_free_channel() {
    let network = Network::new();
    let a = network.start("a", LinkConfig::default());
    let mut one_channel = LinkConfig::default();
    one_channel.channels_max = 1;
    let b = network.start("b", one_channel);
    let [first, second] = ["first", "second"].map(|name| {
        b.expose(name, Recorder::default());
        a.remote(&b, name)
    });
    first.deliver(Msg::Note(1)).await.unwrap();

    let free_channel = async {
        sleep(Duration::from_millis(300)).await;
        drop(first);
    };
    let delivery = second.deliver(Msg::Note(2)).into_future();
    assert_eq!(tokio::join!(delivery, free_channel).0, Ok(()));
}

/// Sends the first attempt of a delivery, and drops it.
fn abandon(delivery: impl IntoFuture) {
    let delivery = std::pin::pin!(delivery.into_future());
    let polled = delivery.poll(&mut std::task::Context::from_waker(Waker::noop()));
    assert!(polled.is_pending());
}

#[tokio::test(start_paused = true)]
async fn ended_deliveries_with_a_long_timeout_leave_the_receiver() {
    const REMEMBERED_MAX: u64 = 65_536;
    let network = Network::new();
    let a = network.start("a", LinkConfig::default());
    let b = network.start("b", LinkConfig::default());
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    let endless = |number| r.deliver(Msg::Note(number)).timeout(Duration::MAX);
    r.ask(Msg::Noted).await.unwrap();

    // The first is dropped. The second loses its acknowledgement, and the third its release.
    abandon(endless(0));
    r.ask(Msg::Noted).await.unwrap();
    let cut = async {
        sleep(Duration::from_millis(15)).await;
        network.cut();
    };
    assert_eq!(tokio::join!(endless(1).into_future(), cut).0, Ok(()));
    assert_eq!(b.count(LinkCount::DuplicatesDropped), 1);
    assert_eq!(endless(2).await, Ok(()));
    network.cut();
    sleep(Duration::from_secs(1)).await;
    assert_eq!(r.ask(Msg::Noted).await, Ok(vec![0, 1, 2]));
    sleep(Duration::from_secs(90)).await;

    // The last of these is refused if the receiver still remembers one of the three.
    for number in 1..REMEMBERED_MAX {
        abandon(r.deliver(Msg::Note(number)));
        if number % 1000 == 0 {
            r.ask(|reply| Msg::Echo(String::new(), reply))
                .await
                .unwrap();
        }
    }
    assert_eq!(r.deliver(Msg::Note(0)).await, Ok(()));
}

/// Reports whether its handler, and then its task, inherit a deadline.
struct Heir(mpsc::UnboundedSender<bool>);

impl Actor for Heir {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, _: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        let reports = self.0.clone();
        let report = move || {
            let deadline = MessageContext::inherited().and_then(|context| context.deadline());
            reports.send(deadline.is_some()).unwrap();
        };
        report();
        cx.spawn(async move { report() }).await;
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn receiver_inherits_no_deadline() {
    let (a, b) = Network::new().pair();
    let (reports, mut reported) = mpsc::unbounded_channel();
    let heir = b.system.spawn(Heir(reports));
    b.links.expose("heir", &heir).unwrap();
    let heir = a.remote(&b, "heir");
    let deliver = || heir.deliver(Msg::Note(1));
    let timeout = Duration::from_secs(5);
    let limited = MessageContext::new().with_deadline(Instant::now() + timeout);

    for delivery in [
        deliver(),
        deliver().timeout(timeout),
        deliver().context(limited),
    ] {
        delivery.await.unwrap();
        assert_eq!(reported.recv().await, Some(false), "the handler");
        assert_eq!(reported.recv().await, Some(false), "its task");
    }
}

#[tokio::test(start_paused = true)]
async fn delivery_expires_in_the_mailbox_after_its_timeout() {
    let (a, b) = Network::new().pair();
    let gate = Arc::new(Semaphore::new(0));
    b.expose("r", Recorder::behind(&gate));
    let r = a.remote(&b, "r");
    r.tell(Msg::Note(1)).await.unwrap();

    let timeout = Duration::from_secs(1);
    r.deliver(Msg::Note(2)).timeout(timeout).await.unwrap_err();
    sleep(timeout).await;
    gate.add_permits(2);
    assert_eq!(r.ask(Msg::Noted).await, Ok(vec![1]));
}
