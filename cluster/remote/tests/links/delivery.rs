use std::{
    future::poll_fn,
    pin::{Pin, pin},
    sync::{Arc, Mutex},
    task::{Context, Wake, Waker},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use treewarden_remote::{
    ExposeError, LinkCount, OpenRefusal, RemoteAskError, RemoteMessage, RemoteRef, RemoteTellError,
};
use treewarden_runtime::{
    AskError, Init, Mailbox, Overflow, Reply, SpawnOptions, System,
    host::{HostSpec, Life, Observer},
};

use super::support::*;

#[tokio::test]
async fn a_message_is_told_and_an_ask_is_answered() {
    let (_a, _b, r) = pair().await;
    soon(r.tell(Msg::Note(7))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![7]));
    assert_eq!(
        soon(r.ask(|reply| Msg::Echo("hello".into(), reply))).await,
        Ok("hello".into())
    );
}

#[tokio::test]
async fn both_nodes_can_call_each_other_at_once() {
    let (a, b, to_b) = pair().await;
    a.expose("r", Recorder::default());
    let to_a = b.remote(&a, "r");
    let (there, back) = soon(async {
        tokio::join!(
            to_b.ask(|reply| Msg::Echo("there".into(), reply))
                .into_future(),
            to_a.ask(|reply| Msg::Echo("back".into(), reply))
                .into_future(),
        )
    })
    .await;
    assert_eq!((there, back), (Ok("there".into()), Ok("back".into())));
}

#[tokio::test]
async fn ask_above_the_weight_limit_of_the_mailbox_is_too_large() {
    let (a, b, _) = pair().await;
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(8).weigh(100, |_: &Msg| 101));
    let actor = b.system.spawn_with(options, Recorder::default()).unwrap();
    b.links.expose("small", &actor).unwrap();
    let small = a.remote(&b, "small");
    let too_large = AskError::TooLarge { bytes_max: 100 };
    assert_eq!(soon(small.ask(Msg::Noted)).await, Err(too_large.into()));
}

#[tokio::test]
async fn a_node_can_call_itself() {
    let (_, b, _) = pair().await;
    let r = b.remote(&b, "r");
    assert_eq!(
        soon(r.ask(|reply| Msg::Echo("me".into(), reply))).await,
        Ok("me".into())
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ten_thousand_messages_arrive_once_and_in_the_order_of_sending() {
    let (_a, _b, r) = pair().await;
    let again = r.clone();
    for number in 0..10_000 {
        // Both references use the same channel.
        let r = if number % 2 == 0 { &r } else { &again };
        soon(r.tell(Msg::Note(number))).await.unwrap();
    }
    assert_eq!(
        soon(r.ask(Msg::Noted)).await.unwrap(),
        (0..10_000).collect::<Vec<_>>()
    );
}

#[tokio::test]
async fn try_tell_keeps_the_order_of_messages() {
    let (_a, _b, r) = pair().await;
    let mut sent = Vec::new();
    for number in 0..2000 {
        match r.try_tell(Msg::Note(number)) {
            Ok(()) => sent.push(number),
            Err(RemoteTellError::Full(Msg::Note(back))) => {
                assert_eq!(back, number);
                tokio::task::yield_now().await;
            }
            Err(error) => panic!("{error}"),
        }
    }
    assert!(sent.len() > 64, "{}", sent.len());
    assert_eq!(soon(r.ask(Msg::Noted)).await.unwrap(), sent);
}

#[tokio::test]
async fn dropped_reply_fails_the_ask_with_no_reply() {
    let (_a, _b, r) = pair().await;
    assert_eq!(
        soon(r.ask(Msg::Forget)).await,
        Err(AskError::NoReply.into())
    );
}

#[tokio::test]
async fn handler_crash_is_reported_to_the_asker() {
    let (_a, _b, r) = pair().await;
    assert_eq!(
        soon(r.ask(Msg::Crash)).await,
        Err(AskError::CrashedWhileHandling.into())
    );
}

#[tokio::test]
async fn an_ask_ends_at_its_deadline() {
    let (a, _b, r) = pair().await;
    let ask = r.ask(Msg::Hold).timeout(Duration::from_millis(30));
    assert_eq!(soon(ask).await, Err(AskError::Timeout.into()));
    // The actor still holds the reply. Stopping it drops the reply, which arrives late.
    soon(r.tell(Msg::Stop)).await.unwrap();
    until(|| a.count(LinkCount::RepliesLate) == 1).await;
}

#[tokio::test]
async fn a_request_whose_deadline_passes_in_the_remote_mailbox_is_not_handled() {
    let (a, b, _) = pair().await;
    let gate = Arc::new(tokio::sync::Semaphore::new(0));
    let actor = b.expose(
        "slow",
        Recorder {
            gate: Some(gate.clone()),
            ..Recorder::default()
        },
    );
    let slow = a.remote(&b, "slow");
    // Establish the link, and keep the handler busy.
    assert_eq!(soon(slow.ask(Msg::Noted)).await, Ok(vec![]));
    actor.tell(Msg::Note(1)).await.unwrap();
    until(|| actor.queue_depth() == 0).await;
    let ask = slow.ask(Msg::Hold).timeout(Duration::from_millis(20));
    assert_eq!(soon(ask).await, Err(AskError::Timeout.into()));
    // The request has less than 20 ms left when it arrives, so wait longer than that.
    until(|| actor.queue_depth() == 1).await;
    tokio::time::sleep(Duration::from_millis(40)).await;
    gate.add_permits(1);
    assert_eq!(soon(slow.ask(Msg::Noted)).await, Ok(vec![1]));
    let expired = treewarden_runtime::DeadLetterReason::Expired;
    assert_eq!(b.system.dead_letters().count(expired), 1);
}

#[tokio::test]
async fn an_unknown_name_is_an_error_for_asks_and_counted_for_tells() {
    let (a, b, r) = pair().await;
    let nobody = a.remote(&b, "nobody");
    soon(nobody.tell(Msg::Note(1))).await.unwrap();
    assert_eq!(
        soon(nobody.ask(Msg::Noted)).await,
        Err(RemoteAskError::NotOpened(OpenRefusal::UnknownTarget))
    );
    until(|| a.count(LinkCount::MessagesNacked) == 2).await;
    until(|| b.count(LinkCount::MessagesMisdirected) == 2).await;
    // The link is still open.
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    assert_eq!(b.count(LinkCount::LinksAccepted), 1);
}

/// Sends a second ask from the waker of the first one, and returns its result. No caller on another
/// thread could retry sooner.
async fn ask_and_retry_at_once(remote: RemoteRef<Msg>) -> Result<(), RemoteAskError> {
    struct Retry<F>(Mutex<Pin<Box<F>>>, tokio::sync::Notify);
    impl<F: Future> Wake for Retry<F> {
        fn wake(self: Arc<Self>) {
            let mut cx = Context::from_waker(Waker::noop());
            assert!(self.0.lock().unwrap().as_mut().poll(&mut cx).is_pending());
            self.1.notify_one();
        }
    }
    let ask = |remote: RemoteRef<Msg>| async move { remote.ask(Msg::Noted).await.map(drop) };
    let mut first = pin!(ask(remote.clone()));
    let retry = Arc::new(Retry(Mutex::new(Box::pin(ask(remote))), <_>::default()));
    let waker = Waker::from(retry.clone());
    let mut cx = Context::from_waker(&waker);
    assert!(first.as_mut().poll(&mut cx).is_pending());
    soon(retry.1.notified()).await;
    soon(first).await.unwrap_err();
    soon(poll_fn(|cx| retry.0.lock().unwrap().as_mut().poll(cx))).await
}

#[tokio::test]
async fn immediate_retry_to_an_unknown_name_is_refused_too() {
    let (a, b, _) = pair().await;
    assert_eq!(
        ask_and_retry_at_once(a.remote(&b, "unknown")).await,
        Err(RemoteAskError::NotOpened(OpenRefusal::UnknownTarget))
    );
}

#[tokio::test]
async fn existing_reference_reaches_a_name_exposed_later() {
    let (a, b, _) = pair().await;
    let later = a.remote(&b, "later");
    assert!(soon(later.ask(Msg::Noted)).await.is_err());
    b.expose("later", Recorder::default());
    assert_eq!(soon(later.ask(Msg::Noted)).await, Ok(vec![]));
}

/// Defines a message type with the given wire name and version.
macro_rules! other_message {
    ($type:ident, $name:literal, $version:literal) => {
        #[derive(Debug, Serialize, Deserialize)]
        struct $type(u64, Reply<u64>);
        impl RemoteMessage for $type {
            const NAME: &'static str = $name;
            const VERSION: u32 = $version;
        }
    };
}
other_message!(OtherType, "test/other", 1);
other_message!(NextVersion, "test/msg", 2);
other_message!(Impostor, "test/msg", 1);

#[tokio::test]
async fn a_message_of_another_type_or_version_is_an_error_at_the_sender() {
    let (a, b, r) = pair().await;
    let other = a.links.remote::<OtherType>(&b.id, "r");
    assert_eq!(
        soon(other.ask(|reply| OtherType(1, reply))).await,
        Err(RemoteAskError::NotOpened(OpenRefusal::WrongType))
    );
    let next = a.links.remote::<NextVersion>(&b.id, "r");
    assert_eq!(
        soon(next.ask(|reply| NextVersion(1, reply))).await,
        Err(RemoteAskError::NotOpened(OpenRefusal::WrongVersion {
            takes: 1
        }))
    );
    until(|| b.count(LinkCount::MessagesMisdirected) == 2).await;
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
}

#[tokio::test]
async fn undecodable_message_fails_without_closing_the_link() {
    let (a, b, r) = pair().await;
    let impostor = a.links.remote::<Impostor>(&b.id, "r");
    // The receiver reads this as variant 99 of `Msg`, which does not exist.
    assert_eq!(
        soon(impostor.ask(|reply| Impostor(99, reply))).await,
        Err(RemoteAskError::Undecodable)
    );
    assert_eq!(b.count(LinkCount::MessagesUndecodable), 1);
    assert_eq!(a.count(LinkCount::MessagesNacked), 1);
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
}

/// Decodes as the `Msg` variant with the given index, containing a number.
#[derive(Serialize, Deserialize)]
struct Forged(u8, u64);

impl RemoteMessage for Forged {
    const NAME: &'static str = Msg::NAME;
    const VERSION: u32 = Msg::VERSION;
}

#[tokio::test]
async fn undecodable_messages_do_not_disturb_the_order() {
    let (a, b, r) = pair().await;
    let forger = a.links.remote::<Forged>(&b.id, "r");
    // Several messages are in flight at once, so they share frames.
    for n in 0..1000 {
        let variant = if n % 10 == 3 { 99 } else { 0 };
        soon(forger.tell(Forged(variant, n))).await.unwrap();
    }
    until(|| b.count(LinkCount::MessagesUndecodable) == 100).await;
    until(|| a.count(LinkCount::MessagesNacked) == 100).await;
    soon(forger.tell(Forged(0, 1000))).await.unwrap();
    let expected: Vec<u64> = (0..=1000).filter(|n| n % 10 != 3).collect();
    soon(async { while r.ask(Msg::Noted).await.unwrap() != expected {} }).await;
}

#[tokio::test]
async fn oversized_message_is_returned_to_its_sender() {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let mut config = Spec::default().config;
    config.message_bytes_max = 8192;
    let small = Spec {
        config,
        ..Spec::default()
    };
    let b = Node::start_with(&world, id("b", 1), small).await;
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    // Establish the link, so that the sender learns the receiver's size limit.
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    match soon(r.tell(Msg::Blob(vec![0; 9000]))).await {
        Err(RemoteTellError::TooLarge {
            message: Msg::Blob(bytes),
            bytes_max,
        }) => assert!(bytes.len() == 9000 && bytes_max == 8192),
        other => panic!("{other:?}"),
    }
    let text = "x".repeat(9000);
    let ask = soon(r.ask(|reply| Msg::Echo(text, reply))).await;
    assert!(
        matches!(ask, Err(RemoteAskError::TooLarge { .. })),
        "{ask:?}"
    );
    // A caller that retries refusals must not take this for one.
    let local = AskError::from(ask.unwrap_err());
    assert_eq!(local, AskError::TooLarge { bytes_max: 8192 });
    soon(r.tell(Msg::Blob(vec![0; 8000]))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![8000]));
}

#[tokio::test]
async fn oversized_reply_fails_without_closing_the_link() {
    let world = World::default();
    let mut config = Spec::default().config;
    config.message_bytes_max = 8192;
    let small = Spec {
        config,
        ..Spec::default()
    };
    let a = Node::start_with(&world, id("a", 1), small).await;
    let b = Node::start(&world, "b").await;
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    assert!(matches!(
        soon(r.ask(|reply| Msg::Big(9000, reply))).await,
        Err(RemoteAskError::AnswerTooLarge { bytes: 9002 })
    ));
    assert_eq!(b.count(LinkCount::RepliesUnsent), 1);
    let answer = soon(r.ask(|reply| Msg::Big(100, reply))).await.unwrap();
    assert_eq!(answer.len(), 100);
}

#[tokio::test]
async fn mailbox_rejection_fails_asks_and_is_counted_for_tells() {
    let (a, b, _) = pair().await;
    let gate = Arc::new(tokio::sync::Semaphore::new(0));
    let recorder = Recorder {
        gate: Some(gate.clone()),
        ..Recorder::default()
    };
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1).overflow(Overflow::Refuse));
    let actor = b.system.spawn_with(options, recorder).unwrap();
    b.links.expose("refuses", &actor).unwrap();
    let refuses = a.remote(&b, "refuses");
    // One message is in the handler, and one is in the mailbox.
    soon(refuses.tell(Msg::Note(1))).await.unwrap();
    until(|| actor.queue_depth() == 0).await;
    soon(refuses.tell(Msg::Note(2))).await.unwrap();
    soon(refuses.tell(Msg::Note(3))).await.unwrap();
    assert_eq!(
        soon(refuses.ask(Msg::Noted)).await,
        Err(AskError::Refused.into())
    );
    assert_eq!(a.count(LinkCount::MessagesNacked), 2);
    assert_eq!(b.count(LinkCount::MessagesRefused), 2);
    gate.add_permits(2);
}

#[tokio::test]
async fn ask_to_a_stopped_actor_fails_as_safe_to_retry() {
    let (_a, _b, r) = pair().await;
    soon(r.tell(Msg::Stop)).await.unwrap();
    let asked = soon(async {
        loop {
            // The ask fails with `Dead` until the name is removed, and with `NotOpened` afterwards.
            match r.ask(Msg::Noted).await {
                Err(error) if error.is_safe_to_retry() => return error,
                Err(_) | Ok(_) => {}
            }
        }
    })
    .await;
    assert!(
        matches!(
            asked,
            RemoteAskError::Ask(AskError::Dead)
                | RemoteAskError::NotOpened(OpenRefusal::UnknownTarget)
        ),
        "{asked:?}"
    );
}

#[tokio::test]
async fn a_restart_under_its_host_keeps_a_remote_reference_valid() {
    struct Restarts(tokio::sync::mpsc::UnboundedSender<Life>);
    impl Observer for Restarts {
        fn on_life(&self, event: Life) {
            let _ = self.0.send(event);
        }
    }
    let (a, b, _) = pair().await;
    let (lives, mut life) = tokio::sync::mpsc::unbounded_channel();
    let factory = |_: Init<Msg>| async { Ok(Some(Recorder::default())) };
    let (actor, host) = b
        .system
        .host::<Recorder, _, _>(HostSpec::new("/app/r"), factory, Arc::new(Restarts(lives)))
        .unwrap();
    b.links.expose("hosted", &actor).unwrap();
    host.start();
    let hosted = a.remote(&b, "hosted");
    soon(hosted.tell(Msg::Note(1))).await.unwrap();
    let crash = soon(hosted.ask(Msg::Crash)).await;
    assert_eq!(crash, Err(AskError::CrashedWhileHandling.into()));
    while !matches!(soon(life.recv()).await, Some(Life::Exited { .. })) {}
    host.mark(treewarden_runtime::AddressState::Restarting);
    // A message that is sent between two incarnations waits for the next one.
    soon(hosted.tell(Msg::Note(2))).await.unwrap();
    host.start();
    assert_eq!(soon(hosted.ask(Msg::Noted)).await, Ok(vec![2]));
    host.stop(false);
    host.retire();
}

#[tokio::test]
async fn a_reply_can_be_passed_on_to_another_node() {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let b = Node::start(&world, "b").await;
    let c = Node::start(&world, "c").await;
    c.expose("last", Recorder::default());
    struct PassOn(treewarden_remote::RemoteRef<Msg>);
    impl treewarden_runtime::Actor for PassOn {
        type Msg = Msg;
        type Error = treewarden_runtime::Failure;
        async fn handle(
            &mut self,
            msg: Msg,
            _: &mut treewarden_runtime::Context<Self>,
        ) -> Result<(), treewarden_runtime::Failure> {
            Ok(self.0.tell(msg).await?)
        }
    }
    let middle = b.system.spawn(PassOn(b.remote(&c, "last")));
    b.links.expose("middle", &middle).unwrap();
    let r = a.remote(&b, "middle");
    assert_eq!(
        soon(r.ask(|reply| Msg::Echo("around".into(), reply))).await,
        Ok("around".into())
    );
    assert_eq!(
        soon(r.ask(Msg::Forget)).await,
        Err(AskError::NoReply.into())
    );
}

#[tokio::test]
async fn a_name_belongs_to_one_actor_until_it_is_gone() {
    let (_, b, _) = pair().await;
    let other = b.system.spawn(Recorder::default());
    assert_eq!(
        b.links.expose("r", &other),
        Err(ExposeError::NameTaken { name: "r".into() })
    );
    assert_eq!(
        b.links.expose("", &other),
        Err(ExposeError::NameLength { bytes: 0 })
    );
    b.links.expose("other", &other).unwrap();
    b.links.expose("other", &other).unwrap();
    other.stop();
    soon(other.closed()).await;
    let third = System::new("third").spawn(Recorder::default());
    b.links.expose("other", &third).unwrap();
}

#[tokio::test]
async fn actor_of_another_system_with_the_same_id_does_not_take_a_name() {
    let (_a, b, _) = pair().await;
    let (one, two) = (System::new("one"), System::new("two"));
    let first = one.spawn(Recorder::default());
    let second = two.spawn(Recorder::default());
    assert_eq!(first.id(), second.id());

    b.links.expose("p", &first).unwrap();
    assert_eq!(
        b.links.expose("p", &second),
        Err(ExposeError::NameTaken { name: "p".into() })
    );
}

#[tokio::test]
async fn existing_reference_follows_a_name_to_a_new_actor() {
    let (a, b, _) = pair().await;
    let first = b.expose("s", Recorder::default());
    let s = a.remote(&b, "s");
    soon(s.tell(Msg::Note(1))).await.unwrap();
    soon(s.tell(Msg::Stop)).await.unwrap();
    soon(first.closed()).await;
    b.expose("s", Recorder::default());
    assert_eq!(soon(s.ask(Msg::Noted)).await, Ok(vec![]));
}

#[tokio::test]
async fn tells_reach_the_actor_that_has_taken_over_a_name() {
    let (a, b, _) = pair().await;
    let first = b.expose("s", Recorder::default());
    soon(a.remote(&b, "s").tell(Msg::Stop)).await.unwrap();
    soon(first.closed()).await;
    b.expose("s", Recorder::default());

    // The channel of the first reference is still open.
    let s = a.remote(&b, "s");
    for n in 0..3 {
        soon(s.tell(Msg::Note(n))).await.unwrap();
    }
    assert_eq!(soon(s.ask(Msg::Noted)).await, Ok(vec![0, 1, 2]));
}

/// A request that the receiver rejects only after it has decoded the reply.
#[derive(Serialize, Deserialize)]
struct Late(Reply<()>, Even);

#[derive(Serialize, Deserialize)]
#[serde(try_from = "u8")]
struct Even(u8);

impl TryFrom<u8> for Even {
    type Error = &'static str;

    fn try_from(number: u8) -> Result<Self, Self::Error> {
        match number % 2 {
            0 => Ok(Self(number)),
            _ => Err("the number is odd"),
        }
    }
}

impl RemoteMessage for Late {
    const NAME: &'static str = "test/late";
    const VERSION: u32 = 1;
}

/// The conversion drops the reply.
impl From<Late> for Msg {
    fn from(Late(_reply, Even(number)): Late) -> Self {
        Self::Note(number.into())
    }
}

#[tokio::test]
async fn ask_that_fails_to_decode_after_its_reply_is_safe_to_retry() {
    let (a, b, _) = pair().await;
    let actor = b.expose("s", Recorder::default());
    b.links.expose_also::<Late, Msg>("s", &actor).unwrap();
    let s = a.links.remote::<Late>(&b.id, "s");
    let ask = |number| soon(s.ask(move |reply| Late(reply, Even(number))));
    let rejected = Err(RemoteAskError::Undecodable);
    let handled = Err(AskError::NoReply.into());

    assert_eq!(ask(1).await, rejected);
    assert_eq!(ask(2).await, handled);

    // These three share a frame.
    let together = tokio::join!(ask(4), ask(5), ask(6));
    assert_eq!(together, (handled.clone(), rejected, handled));
    assert_eq!(a.count(LinkCount::RepliesLate), 0);
}

#[tokio::test]
async fn tells_follow_a_name_that_was_withdrawn_and_exposed_again() {
    let (a, b, r) = pair().await;
    soon(r.tell(Msg::Note(1))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1]));

    assert!(b.links.withdraw("r"));
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1]), "still open");

    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    soon(r.tell(Msg::Note(2))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![2]));
}

#[tokio::test]
async fn messages_to_the_next_actor_of_a_name_stay_in_order() {
    let (a, b, r) = pair().await;
    let first = b.expose("name", Recorder::default());
    let named = a.remote(&b, "name");
    soon(named.tell(Msg::Stop)).await.unwrap();
    soon(first.closed()).await;

    // The next actor takes the name between a rejected message and the following ones.
    let gate = Arc::new(tokio::sync::Semaphore::new(0));
    let recorder = Recorder {
        gate: Some(gate.clone()),
        ..Recorder::default()
    };
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let next = b.system.spawn_with(options, recorder).unwrap();
    let links = b.links.weak();
    b.links.counters().listen(move |what, _| {
        if what == LinkCount::MessagesRefused {
            links.upgrade().unwrap().expose("name", &next).unwrap();
        }
    });
    let own_frame = treewarden_runtime::MessageContext::new();
    named.try_tell_with(Msg::Note(0), own_frame).unwrap();
    for number in 1..10 {
        named.try_tell(Msg::Note(number)).unwrap();
    }
    until(|| a.count(LinkCount::MessagesNacked) == 1).await;

    // The last message is sent while the others wait for the mailbox.
    let last = named.tell(Msg::Note(10));
    soon(r.ask(Msg::Noted)).await.unwrap();
    gate.add_permits(10);
    soon(last).await.unwrap();
    assert_eq!(soon(named.ask(Msg::Noted)).await, Ok((1..=10).collect()));
}

#[tokio::test]
async fn name_that_is_exposed_again_or_withdrawn_leaves_no_task() {
    let b = Node::start(&World::default(), "b").await;
    let actor = b.system.spawn(Recorder::default());
    soon(actor.ask(Msg::Noted)).await.unwrap();
    let metrics = tokio::runtime::Handle::current().metrics();
    let before = metrics.num_alive_tasks();

    for number in 0..100 {
        let name = format!("r{number}");
        b.links.expose(&name, &actor).unwrap();
        b.links.expose(&name, &actor).unwrap();
        b.links.withdraw(&name);
    }
    until(|| metrics.num_alive_tasks() <= before).await;
}
