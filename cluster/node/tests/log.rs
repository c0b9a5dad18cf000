//! Tests of the log messages about links.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tracing::Level;
use treewarden_cluster::{
    Node,
    membership::{BootUid, NodeId, NodeName},
    remote::{LinkCount, RemoteAskError, RemoteMessage},
};
use treewarden_runtime::Reply;
use treewarden_test_node as test_node;
use treewarden_test_support::until;
use treewarden_testkit::LogCapture;

#[derive(Serialize, Deserialize)]
struct Note;

impl RemoteMessage for Note {
    const NAME: &'static str = "test/note";
    const VERSION: u32 = 1;
}

#[derive(Serialize, Deserialize)]
struct Question(Reply<()>);

impl RemoteMessage for Question {
    const NAME: &'static str = "test/question";
    const VERSION: u32 = 1;
}

/// Starts two nodes, and waits until the second has accepted a link from the first. The dialer's link
/// is open before that, but only an accepted one carries the notice of a shutdown.
async fn start_linked() -> (Node, Node) {
    let a = test_node::start("a", &[]).await;
    let b = test_node::start("b", &[&a]).await;
    let is_accepted = || a.links().status(&b.id()).is_open && b.links().status(&a.id()).is_called;
    until("the link is accepted", is_accepted).await;
    (a, b)
}

#[tokio::test]
async fn log_explains_why_messages_were_not_sent() {
    let log = LogCapture::start(Level::WARN);
    let node = test_node::start("a", &[]).await;
    let nowhere = NodeId {
        name: NodeName::new("nowhere").unwrap(),
        boot: BootUid(1),
    };
    node.remote(&nowhere, "r").try_tell(Note).unwrap();
    while node.counters().count(LinkCount::MessagesUnsent) == 0 {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    let warned = format!("{log:?}");
    let why = "the address of the node is unknown";
    assert!(warned.contains(why), "{warned}");
}

#[tokio::test]
async fn update_of_names_for_a_node_that_is_leaving_is_no_loss() {
    let log = LogCapture::start(Level::WARN);
    let (a, b) = start_linked().await;

    // This is the moment of a shutdown at which the links are closed, and the leave is not known.
    b.links().shutdown().await;
    until("the link has ended", || !a.links().status(&b.id()).is_open).await;

    // Anti-entropy keeps sending to the member.
    let dials = || a.counters().count(LinkCount::DialsFailed);
    let before = dials();
    until("a dial has failed", || dials() > before + 1).await;
    assert_eq!(a.counters().count(LinkCount::MessagesUnsent), 0);
    let warned = format!("{log:?}");
    assert!(!warned.contains("there is no link"), "{warned}");
}

#[tokio::test]
async fn only_a_lost_tell_to_a_node_that_is_leaving_is_a_warning() {
    let log = LogCapture::start(Level::WARN);
    let has_warned = || format!("{log:?}").contains("there is no link");
    let (a, b) = start_linked().await;

    // The first ask opens the link of the application's messages.
    let there = a.remote(&b.id(), "r");
    let error = there.ask(Question).await.unwrap_err();
    assert!(matches!(error, RemoteAskError::NotOpened(_)), "{error}");
    b.links().shutdown().await;
    until("the link has ended", || !a.links().status(&b.id()).is_open).await;

    let error = there.ask(Question).await.unwrap_err();
    assert!(error.is_safe_to_retry(), "{error}");
    assert!(!has_warned(), "{log:?}");

    a.remote(&b.id(), "r").try_tell(Note).unwrap();
    until("the tell is reported", has_warned).await;
}
