//! The errors, counters and warnings for messages that are not handled.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tokio::sync::{Semaphore, oneshot};
use tracing::Level;
use treewarden_remote::{
    LinkConfig, LinkCount, RemoteAskError, RemoteMessage, repeatable::Repeatable,
};
use treewarden_runtime::{AskError, Mailbox, Reply, SpawnOptions};
use treewarden_testkit::LogCapture;

use super::{
    memory::{Network, settle},
    support::*,
};

#[tokio::test(start_paused = true)]
async fn size_limit_applies_to_the_first_small_messages() {
    let network = Network::new();
    let mut config = LinkConfig::default();
    config.message_bytes_max = 4096;
    let a = network.start("a", LinkConfig::default());
    let b = network.start("b", config);
    b.expose("r", Recorder::default());

    let r = a.remote(&b, "r");
    for length in [1, 5000, 2, 100_000] {
        r.try_tell(Msg::Text("x".repeat(length))).unwrap();
    }
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1, 2]));
    assert_eq!(a.count(LinkCount::MessagesNacked), 2);
}

#[tokio::test(start_paused = true)]
async fn warning_counts_the_only_waiting_message() {
    let log = LogCapture::start(Level::WARN);
    let network = Network::new();
    let (a, b) = network.pair();
    let recorder = Recorder::behind(&Arc::new(Semaphore::new(0)));
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let actor = b.system.spawn_with(options, recorder).unwrap();
    b.links.expose("r", &actor).unwrap();
    for number in 0..3 {
        soon(a.remote(&b, "r").tell(Msg::Note(number)))
            .await
            .unwrap();
    }

    settle().await;
    soon(b.links.shutdown()).await;
    assert_eq!(b.count(LinkCount::MessagesDiscarded), 1);
    let log = format!("{:?}", log.take());
    assert!(log.contains("were discarded"), "{log}");
}

/// The encoding of a variant that [`Msg`] lacks.
#[derive(Serialize, Deserialize)]
struct Unknown(u8, String);

impl RemoteMessage for Unknown {
    const NAME: &'static str = Msg::NAME;
    const VERSION: u32 = Msg::VERSION;
}

#[tokio::test(start_paused = true)]
async fn each_undecodable_message_type_gets_one_warning_on_each_node() {
    #[derive(Serialize, Deserialize)]
    struct Other(u8, String);

    impl RemoteMessage for Other {
        const NAME: &'static str = "test/other";
        const VERSION: u32 = 1;
    }

    /// Has the name of [`Other`], and cannot decode it.
    #[derive(Serialize, Deserialize)]
    struct Flag(bool);

    impl RemoteMessage for Flag {
        const NAME: &'static str = Other::NAME;
        const VERSION: u32 = Other::VERSION;
    }

    impl From<Flag> for Msg {
        fn from(Flag(is_set): Flag) -> Self {
            Self::Note(is_set.into())
        }
    }

    let log = LogCapture::start(Level::WARN);
    let (a, b) = Network::new().pair();
    let actor = b.expose("r", Recorder::default());
    b.links.expose_also::<Flag, Msg>("r", &actor).unwrap();
    for _ in 0..3 {
        let unknown = Unknown(99, String::new());
        a.links.remote(&b.id, "r").try_tell(unknown).unwrap();
        let other = Other(99, String::new());
        a.links.remote(&b.id, "r").try_tell(other).unwrap();
        settle().await;
    }

    let warnings = Vec::from_iter(log.take().iter().map(|line| format!("{line:?}")));
    for text in ["failed to decode a message", "could not decode a message"] {
        for message_type in [Msg::NAME, Other::NAME] {
            let is_meant = |line: &&String| line.contains(text) && line.contains(message_type);
            let count = warnings.iter().filter(is_meant).count();
            assert_eq!(count, 1, "{text}, {message_type}: {warnings:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn undecodable_delivery_is_not_counted_as_a_late_reply() {
    let (a, b) = Network::new().pair();
    b.expose("r", Recorder::default());
    let r = a.links.remote::<Unknown>(&b.id, "r");
    for length in [0, 2 << 20] {
        let error = soon(r.deliver(Unknown(99, "x".repeat(length)))).await;
        assert!(error.unwrap_err().is_safe_to_retry());
    }
    settle().await;
    assert_eq!(a.count(LinkCount::RepliesLate), 0);
}

#[tokio::test(start_paused = true)]
async fn unread_asks_of_any_form_are_safe_to_retry() {
    let (a, b) = Network::new().pair();
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    soon(r.tell(Msg::Text("x".repeat(200_000)))).await.unwrap();

    let unread = async {
        settle().await;
        b.links.close();
        let large = r.ask(|reply| Msg::Echo("x".repeat(200_000), reply));
        tokio::join!(biased; soon(r.ask(Msg::Noted)), soon(large))
    };
    let (read, (plain, large)) = tokio::join!(biased; soon(r.ask(Msg::Hold)), unread);
    assert_eq!(read, Err(AskError::Disconnected.into()));
    assert_eq!(plain, Err(RemoteAskError::NodeDown));
    assert_eq!(large, Err(RemoteAskError::NodeDown));
}

#[tokio::test(start_paused = true)]
async fn forwarded_reply_of_an_abandoned_request_gets_no_reply() {
    #[derive(Serialize, Deserialize)]
    struct Both(Reply<()>, Reply<()>);

    impl RemoteMessage for Both {
        const NAME: &'static str = "test/both";
        const VERSION: u32 = 1;
    }

    let (answered, answer) = oneshot::channel();
    let forwarded = Reply::from_fn(move |result| answered.send(result).unwrap());
    drop(Repeatable::new(|own| Both(own, forwarded)));
    assert_eq!(soon(answer).await, Ok(Err(AskError::NoReply)));
}

#[tokio::test(start_paused = true)]
async fn failing_accept_is_logged_once_in_an_interval() {
    let log = LogCapture::start(Level::WARN);
    let _a = Network::new().exhausted().start("a", LinkConfig::default());
    tokio::time::sleep(std::time::Duration::from_secs(15)).await;

    let lines = log.take();
    assert_eq!(lines.len(), 2);
    let second = format!("{:?}", lines[1]);
    assert!(second.contains("200"), "{second}");
}
