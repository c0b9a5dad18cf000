use std::{num::NonZeroU64, time::Duration};

use tokio::{sync::mpsc, time::Instant};
use treewarden_remote::RemoteRef;
use treewarden_runtime::{
    Actor, Context, Criticality, Failure, Mailbox, MessageContext, Reply, SpawnOptions,
    plumbing::guest::Travelling,
};

use super::support::*;

/// Replies to an echo with a description of the message's context.
struct Describes;

impl Actor for Describes {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        if let Msg::Echo(_, reply) = msg {
            let description = cx.message().map(|context| {
                format!(
                    "{:?}, attempt {}, request {:?}, deadline: {}",
                    context.criticality(),
                    context.attempt(),
                    context.request_id(),
                    context.deadline().is_some()
                )
            });
            reply.send(description.unwrap_or("nothing".to_owned()));
        }
        Ok(())
    }
}

/// Asks an actor of another node in its handler.
struct Front(RemoteRef<Msg>);

impl Actor for Front {
    type Msg = Reply<String>;
    type Error = Failure;

    async fn handle(&mut self, reply: Reply<String>, _: &mut Context<Self>) -> Result<(), Failure> {
        let described = self.0.ask(|reply| Msg::Echo(String::new(), reply)).await?;
        reply.send(described);
        Ok(())
    }
}

#[tokio::test]
async fn an_ask_made_in_a_handler_inherits_the_context_across_nodes() {
    let (a, b, _) = pair().await;
    let describes = b.system.spawn(Describes);
    b.links.expose("describes", &describes).unwrap();
    let front = a.system.spawn(Front(a.remote(&b, "describes")));
    let context = MessageContext::new()
        .with_deadline(Instant::now() + Duration::from_secs(20))
        .with_criticality(Criticality::Critical)
        .with_attempt(2)
        .with_request_id(NonZeroU64::new(7).unwrap());
    let described = soon(front.ask(|reply| reply).context(context)).await;
    assert_eq!(
        described.unwrap(),
        "Critical, attempt 2, request Some(7), deadline: true"
    );
    let described = soon(front.ask(|reply| reply)).await;
    assert_eq!(described.unwrap(), "nothing");
}

/// Reports for each message whether it counts as the request of an ask.
struct Classifies(mpsc::UnboundedSender<bool>);

impl Actor for Classifies {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, _: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        Ok(self.0.send(Travelling::take(cx).is_request)?)
    }
}

#[tokio::test]
async fn only_an_ask_arrives_as_a_request() {
    // With the small mailbox, most of a batch has to wait.
    for capacity in [1, 100] {
        let (a, b, _) = pair().await;
        let (reports, mut is_request) = mpsc::unbounded_channel();
        let options = SpawnOptions::new().mailbox(Mailbox::bounded(capacity));
        let actor = b.system.spawn_with(options, Classifies(reports)).unwrap();
        b.links.expose("classifies", &actor).unwrap();
        let remote = a.remote(&b, "classifies");

        let long = || "x".repeat(1 << 20);
        remote.try_tell(Msg::Note(0)).unwrap();
        assert_eq!(soon(is_request.recv()).await, Some(false), "alone");
        remote
            .try_tell_with(Msg::Note(0), MessageContext::new())
            .unwrap();
        assert_eq!(soon(is_request.recv()).await, Some(false), "with a context");
        soon(remote.tell(Msg::Text(long()))).await.unwrap();
        assert_eq!(soon(is_request.recv()).await, Some(false), "long");
        let asked = remote.ask(|reply| Msg::Echo(long(), reply));
        soon(asked).await.unwrap_err();
        assert_eq!(soon(is_request.recv()).await, Some(true), "long");

        let forwarded = Msg::Forget(Reply::from_fn(drop));
        remote.try_tell(forwarded).unwrap();
        assert_eq!(soon(is_request.recv()).await, Some(false), "in a tell");

        let batch = [false, true, false, false, true, true, false];
        for has_reply in batch {
            let message = if has_reply {
                Msg::Forget(Reply::from_fn(drop))
            } else {
                Msg::Note(0)
            };
            treewarden_runtime::wire::as_request(|| remote.try_tell(message)).unwrap();
        }
        for has_reply in batch {
            assert_eq!(soon(is_request.recv()).await, Some(has_reply), "{capacity}");
        }
    }
}
