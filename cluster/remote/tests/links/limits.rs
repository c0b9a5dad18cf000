//! The limit of channels and monitors refuses only the excess, and the link stays open.

use treewarden_remote::{LinkCount, OpenRefusal, RemoteAskError, RemoteRef, RemoteTellError};
use treewarden_runtime::{AskError, ExitReason, MonitorEvent};

use super::support::*;

const LIMIT: usize = 3;
const ROOMY: usize = 100;

/// Starts two nodes with these limits. Returns references from the first to more actors of the
/// second than `LIMIT` allows.
async fn limited(sender: usize, receiver: usize) -> (Node, Node, Vec<RemoteRef<Msg>>) {
    let world = World::default();
    let start = |name, channels_max| {
        let mut spec = Spec::default();
        spec.config.channels_max = channels_max;
        // Each message fills the queue, so that all but the first have to wait for it.
        spec.config.queue_bytes_max = 1;
        Node::start_with(&world, id(name, 1), spec)
    };
    let a = start("a", sender).await;
    let b = start("b", receiver).await;

    let reference = |number| {
        let name = format!("r{number}");
        b.expose(&name, Recorder::default());
        a.remote(&b, &name)
    };
    let actors = (0..LIMIT + 2).map(reference).collect();
    (a, b, actors)
}

#[tokio::test]
async fn sender_gets_the_tells_beyond_the_limit_back() {
    let (a, b, mut actors) = limited(LIMIT, LIMIT).await;

    let tells = actors.iter().map(|actor| actor.tell(Msg::Note(7)));
    let results = soon(treewarden_base::join::join_all(tells)).await;
    for (actor, result) in actors.iter().zip(&results).take(LIMIT) {
        assert!(result.is_ok());
        assert_eq!(soon(actor.ask(Msg::Noted)).await, Ok(vec![7]));
    }
    for result in &results[LIMIT..] {
        assert!(matches!(result, Err(RemoteTellError::Full(Msg::Note(7)))));
    }

    // A channel without a reference gives way at once.
    actors.remove(0);
    assert_eq!(soon(actors[LIMIT].ask(Msg::Noted)).await, Ok(vec![]));
    assert_eq!(a.count(LinkCount::MessagesNacked), 0);
    assert_eq!(b.count(LinkCount::LinksAccepted), 1);
}

#[tokio::test]
async fn waiting_ask_beyond_the_limit_is_refused() {
    let (_a, _b, actors) = limited(LIMIT, LIMIT).await;

    let asks = actors.iter().map(|actor| actor.ask(Msg::Noted));
    let asks = asks.map(IntoFuture::into_future);
    let results = soon(treewarden_base::join::join_all(asks)).await;
    for result in &results[LIMIT..] {
        assert_eq!(*result, Err(AskError::Refused.into()));
    }
}

#[tokio::test]
async fn receiver_with_a_lower_limit_refuses_only_further_channels() {
    let (_a, b, actors) = limited(ROOMY, LIMIT).await;
    let refused = RemoteAskError::NotOpened(OpenRefusal::TooManyChannels);

    for _ in 0..2 {
        for (number, actor) in actors.iter().enumerate() {
            let error = soon(actor.ask(Msg::Noted)).await.err();
            assert_eq!(error, (number >= LIMIT).then(|| refused.clone()));
        }
    }
    assert_eq!(b.count(LinkCount::LinksAccepted), 1);
}

#[tokio::test]
async fn monitor_beyond_the_limit_fails_and_the_others_work() {
    let (_a, _b, actors) = limited(LIMIT, LIMIT).await;
    let mut monitors: Vec<_> = actors.iter().map(RemoteRef::monitor).collect();

    for monitor in &mut monitors[LIMIT..] {
        let event = soon(monitor.next()).await.unwrap();
        let reason = event.reason().to_string();
        assert!(reason.contains("channels_max"), "{reason}");
    }

    soon(actors[0].tell(Msg::Stop)).await.unwrap();
    let event = soon(monitors[0].next()).await;
    let Some(MonitorEvent::Gone { reason, missed: 0 }) = event else {
        panic!("{event:?}");
    };
    assert!(matches!(reason, ExitReason::Normal), "{reason}");
}
