//! A panic in user code that a link runs affects only its own message.

use std::sync::Arc;

use tokio::sync::Semaphore;
use treewarden_remote::{LinkCount, RemoteTellError};
use treewarden_runtime::{Mailbox, Reply, SpawnOptions};

use super::{
    memory::{Network, settle},
    support::*,
};

fn with_panicking_reply() -> Msg {
    Msg::Hold(Reply::from_fn(|_| panic!("the callback panics")))
}

#[tokio::test(start_paused = true)]
async fn reply_that_panics_at_a_refusal_keeps_the_link() {
    let (a, b) = Network::new().pair();
    b.expose("r", Recorder::default());
    let unknown = a.remote(&b, "unknown");
    soon(unknown.tell(with_panicking_reply())).await.unwrap();
    settle().await;
    assert_eq!(soon(a.remote(&b, "r").ask(Msg::Noted)).await, Ok(vec![]));
}

#[tokio::test(start_paused = true)]
async fn reply_that_panics_at_a_loss_does_not_strand_senders() {
    let network = Network::new();
    let (a, b) = network.pair();
    b.expose("r", Recorder::behind(&Arc::new(Semaphore::new(0))));
    let r = a.remote(&b, "r");
    soon(r.tell(with_panicking_reply())).await.unwrap();

    let sender = tokio::spawn(async move {
        loop {
            if let Err(error) = r.tell(Msg::Note(0)).await {
                return error;
            }
        }
    });
    settle().await;
    network.cut();
    settle().await;
    assert!(sender.is_finished());
    assert!(matches!(sender.await, Ok(RemoteTellError::Disconnected(_))));
}

#[tokio::test(start_paused = true)]
async fn mailbox_that_panics_rejects_only_that_message() {
    let (a, b) = Network::new().pair();
    let key = |message: &Msg| assert!(!matches!(message, Msg::Note(0)), "the key panics");
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(64).fair_by(key));
    let actor = b.system.spawn_with(options, Recorder::default()).unwrap();
    b.links.expose("r", &actor).unwrap();
    let r = a.remote(&b, "r");

    // The message arrives alone, in a batch, and through the forwarder.
    for batch in [&[0][..], &[1, 0, 2]] {
        for &number in batch {
            r.try_tell(Msg::Note(number)).unwrap();
        }
        settle().await;
    }
    assert_eq!(a.count(LinkCount::MessagesNacked), 2);
    let delivery = r
        .deliver(Msg::Note(0))
        .timeout(std::time::Duration::from_secs(1));
    assert!(delivery.await.unwrap_err().is_safe_to_retry());

    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![1, 2]));
    assert_eq!(b.count(LinkCount::LinksAccepted), 1);
}
