//! Replies inside messages that are returned, refused, or decoded as another type.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::{sync::oneshot, time::sleep};
use treewarden_remote::{
    CodecError, Payload, RemoteAskError, RemoteMessage, RemoteTellError, from_message_pack,
};
use treewarden_runtime::{AskError, Reply};
use treewarden_testkit::Probe;

use super::{
    memory::{Network, settle},
    support::*,
};

const LIMIT: Duration = Duration::from_secs(60);

fn reply<T: Send + 'static>() -> (Reply<T>, oneshot::Receiver<Result<T, AskError>>) {
    let (answered, answer) = oneshot::channel();
    (Reply::from_fn(|result| drop(answered.send(result))), answer)
}

#[tokio::test]
async fn message_that_is_returned_many_times_keeps_its_reply() {
    let (a, b, r) = pair().await;
    a.links.node_down(&b.id);
    let (reply, answer) = reply();

    // A chain of this length would overflow the stack.
    let mut message = Msg::Echo("again".into(), reply);
    for _ in 0..20_000 {
        message = r.try_tell(message).unwrap_err().into_message();
    }

    let c = Node::start(&a.world, "c").await;
    c.expose("r", Recorder::default());
    soon(a.remote(&c, "r").tell(message)).await.unwrap();
    assert_eq!(soon(answer).await, Ok(Ok("again".into())));
}

#[tokio::test]
async fn reply_of_a_cancelled_tell_can_be_sent_refused_or_dropped() {
    let (_a, _b, r) = pair().await;
    // The link cannot open before this task yields, so the channel runs out of credit.
    while r.try_tell(Msg::Note(0)).is_ok() {}

    type End = fn(Reply<u64>);
    let ends: [(End, _); 3] = [
        (|reply| reply.send(7), Ok(7)),
        (|reply| reply.refuse(AskError::Shed), Err(AskError::Shed)),
        (drop, Err(AskError::NoReply)),
    ];
    for (end, expected) in ends {
        let (reply, mut answer) = reply();
        let Err(RemoteTellError::Full(message)) = r.try_tell(Msg::Hold(reply)) else {
            panic!("the channel is full");
        };
        let Some(Msg::Hold(reply)) = r.tell(message).cancel() else {
            panic!("the tell waits");
        };
        assert!(answer.try_recv().is_err());
        end(reply);
        assert_eq!(answer.try_recv(), Ok(expected));
    }
}

/// Two versions of a message whose decoder skips unknown fields.
#[derive(Debug, Serialize, Deserialize)]
struct Older {
    data: treewarden_remote::SharedBytes,
    first: Option<Reply<u64>>,
}

#[derive(Serialize, Deserialize)]
struct Newer {
    first: Option<Reply<u64>>,
    second: Option<Reply<u64>>,
    data: treewarden_remote::SharedBytes,
}

macro_rules! self_describing {
    ($($message:ty),*) => {$(
        impl RemoteMessage for $message {
            const NAME: &'static str = "test/versioned";
            const VERSION: u32 = 1;
            const IS_SELF_DESCRIBING: bool = true;

            fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
                out.message_pack(self)
            }

            fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
                from_message_pack(bytes)
            }
        }
    )*};
}
self_describing!(Older, Newer);

#[tokio::test]
async fn ask_whose_reply_the_receiver_skips_fails_and_others_do_not() {
    let (a, b, _) = pair().await;
    let mut older = Probe::<Older>::nameless(&b.system);
    b.links.expose("older", &older.actor_ref()).unwrap();
    let r = a.links.remote::<Newer>(&b.id, "older");

    // The sizes take the paths of a small, a fragmented and a very large message.
    for bytes in [0, 200_000, 2_000_000] {
        let (first, answer) = reply();
        let skipped = r.ask(|second| Newer {
            first: Some(first),
            second: Some(second),
            data: vec![7; bytes].into(),
        });
        let skipped = soon(async { skipped.await }).await;
        assert_eq!(skipped, Err(AskError::NoReply.into()));

        older.expect(LIMIT).await.first.unwrap().send(1);
        assert_eq!(soon(answer).await, Ok(Ok(1)));
    }
}

#[tokio::test]
async fn data_that_looks_like_a_list_of_replies_fails_no_ask() {
    let (a, b, _) = pair().await;
    let mut older = Probe::<Older>::nameless(&b.system);
    b.links.expose("older", &older.actor_ref()).unwrap();
    let r = a.links.remote::<Newer>(&b.id, "older");

    let data = [&u64::MAX.to_le_bytes()[..], &1u32.to_le_bytes(), b"\xc1ask"].concat();
    let message = Newer {
        first: None,
        second: None,
        data: data.clone().into(),
    };
    soon(r.tell(message)).await.unwrap();
    assert_eq!(&older.expect(LIMIT).await.data[..], data);

    // An error for that number would have arrived before this reply.
    soon(a.remote(&b, "r").ask(Msg::Noted)).await.unwrap();
    assert_eq!(a.count(treewarden_remote::LinkCount::RepliesLate), 0);
}

#[tokio::test]
async fn reply_that_is_forwarded_in_a_remote_ask_is_not_safe_to_retry() {
    let (a, b, _) = pair().await;
    let r = a.links.remote::<Newer>(&b.id, "unknown");
    let mut forwarder = Probe::<Reply<u64>>::nameless(&a.system);
    let front = forwarder.actor_ref();

    let forward = async {
        let first = Some(forwarder.expect(LIMIT).await);
        let asking = r.ask(|second| Newer {
            first,
            second: Some(second),
            data: Vec::new().into(),
        });
        asking.await
    };
    let (outer, inner) = soon(async { tokio::join!(front.ask(|reply| reply), forward) }).await;
    assert_eq!(outer, Err(AskError::NoReply));
    assert!(matches!(inner, Err(RemoteAskError::NotOpened(_))));
}

#[tokio::test]
async fn repeatable_ask_without_its_own_reply_ends_at_once() {
    let (_a, _b, r) = pair().await;
    let (other, answer) = reply();
    let question = |_own: Reply<()>| Msg::Noted(other);
    let mut request = treewarden_remote::repeatable::Repeatable::new(question);

    let asked = soon(request.ask_remote(&r, Default::default())).await;
    assert_eq!(asked.err(), Some(AskError::NoReply.into()));
    assert_eq!(soon(answer).await.unwrap(), Ok(vec![]));
}

#[tokio::test(start_paused = true)]
async fn reply_is_abandoned_when_its_link_has_ended() {
    // The larger request is decoded on a blocking thread.
    for bytes in [1, 2 << 20] {
        let network = Network::new();
        let (a, b) = network.pair();
        let mut probe = Probe::<Msg>::nameless(&b.system);
        b.links.expose("r", &probe.actor_ref()).unwrap();
        let r = a.remote(&b, "r");

        let asking = r.ask(|reply| Msg::Echo("x".repeat(bytes), reply));
        let keeping = async {
            sleep(LIMIT).await;
            let Msg::Echo(_, reply) = probe.expect(LIMIT).await else {
                panic!("another message has arrived");
            };
            let is_abandoned_early = reply.is_abandoned();
            network.cut();
            settle().await;
            [is_abandoned_early, reply.is_abandoned()]
        };
        let (answer, is_abandoned) = tokio::join!(asking.into_future(), keeping);
        assert_eq!(answer, Err(AskError::Disconnected.into()));
        assert_eq!(is_abandoned, [false, true]);
    }
}
