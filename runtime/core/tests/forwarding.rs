//! The error of an ask whose reply is discarded, before or after a handler has had it.

use std::{future::pending, time::Duration};

use tokio::time::sleep;
use treewarden_runtime::{Actor, ActorRef, AskError, Context, Failure, Reply, System};

const SECOND: Duration = Duration::from_secs(1);

enum Msg {
    Hang,
    /// Its handler passes the reply on in this way.
    Pass(Way, Reply<()>),
    Passed(#[expect(dead_code, reason = "it is discarded")] Vec<Reply<()>>),
}

#[derive(Clone, Copy, Debug)]
enum Way {
    Tell,
    TellItself,
    TellFromTask,
    Ask,
    AskStoppedActor,
    TellStoppedActor,
    Timer,
}

/// Passes replies to an actor that hangs.
struct Relay(Option<ActorRef<Msg>>);

impl Actor for Relay {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        let (Msg::Pass(way, reply), Some(next)) = (message, self.0.clone()) else {
            return pending().await;
        };
        match way {
            Way::Tell => next.tell(Msg::Passed(vec![reply])).await?,
            Way::TellItself => {
                cx.myself().try_tell(Msg::Passed(vec![reply]))?;
                cx.stop();
            }
            Way::TellFromTask => {
                tokio::spawn(async move { next.tell(Msg::Passed(vec![reply])).await });
            }
            Way::Ask => _ = next.ask(|own| Msg::Passed(vec![own, reply])).await,
            Way::AskStoppedActor => {
                next.closed().await;
                let own = next.ask(|own| Msg::Passed(vec![own, reply])).await;
                assert_eq!(own, Err(AskError::Dead));
            }
            Way::TellStoppedActor => {
                next.closed().await;
                next.tell(Msg::Passed(vec![reply])).await?;
            }
            Way::Timer => {
                cx.send_after(SECOND / 2, Msg::Passed(vec![reply]));
                sleep(SECOND).await;
                cx.stop();
            }
        }
        Ok(())
    }
}

/// Returns an actor that handles nothing, and is killed after a second.
fn doomed(system: &System) -> ActorRef<Msg> {
    let actor = system.spawn(Relay(None));
    actor.try_tell(Msg::Hang).unwrap();
    let killed = actor.clone();
    tokio::spawn(async move {
        sleep(SECOND).await;
        killed.kill();
    });
    actor
}

#[tokio::test(start_paused = true)]
async fn forwarded_reply_that_is_discarded_is_not_safe_to_retry() {
    use Way::*;
    for way in [Tell, TellItself, TellFromTask, Ask, AskStoppedActor, Timer] {
        let system = System::new("test");
        let relay = system.spawn(Relay(Some(doomed(&system))));
        let answer = relay.ask(|reply| Msg::Pass(way, reply)).await;
        assert_eq!(answer, Err(AskError::NoReply), "{way:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn request_that_is_discarded_is_safe_to_retry() {
    let actor = doomed(&System::new("test"));
    let ask = || actor.ask(|reply| Msg::Pass(Way::Tell, reply));
    let answers = tokio::join!(ask(), ask().timeout(9 * SECOND));
    assert_eq!(answers, (Err(AskError::Dead), Err(AskError::Dead)));
}

#[tokio::test(start_paused = true)]
async fn reply_in_the_error_of_a_failed_handler_ends_its_ask() {
    let system = System::new("test");
    let relay = system.spawn(Relay(Some(doomed(&system))));
    let asked = relay.ask(|reply| Msg::Pass(Way::TellStoppedActor, reply));
    let error = asked.timeout(60 * SECOND).await.unwrap_err();
    assert_eq!(error, AskError::CrashedWhileHandling);
}

#[test]
fn failure_drops_the_message_that_an_error_returns() {
    use std::sync::Arc;

    use treewarden_runtime::{BlockingTellError, PushError, RouteError, TellError};

    let message = Arc::new(());
    let failures = [
        Failure::from(TellError::Full(message.clone())),
        Failure::from(BlockingTellError::Timeout(message.clone())),
        Failure::from(RouteError::TooHeavy(message.clone())),
        Failure::from(PushError::Full(message.clone())),
    ];
    assert_eq!(Arc::strong_count(&message), 1);
    assert_eq!(failures[0].to_string(), TellError::Full(()).to_string());

    let without_message = Failure::from(TellError::Full(()));
    assert!(without_message.downcast_ref::<TellError<()>>().is_some());
}
