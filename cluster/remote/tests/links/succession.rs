//! A name that gets its first actor, or passes to another one, while a channel to it is open.

use std::{sync::Arc, time::Duration};

use serde::{Deserialize, Serialize};
use tokio::{sync::Semaphore, time::sleep};
use treewarden_base::random::Random;
use treewarden_remote::{LinkCount, OpenRefusal, RemoteAskError, RemoteMessage, Window};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Mailbox, SpawnOptions};
use treewarden_test_support::seeds::seeds;

use super::{
    memory::{Network, settle},
    support::*,
};

/// The next version of [`Msg`].
#[derive(Serialize, Deserialize)]
struct Next(Msg);

impl RemoteMessage for Next {
    const NAME: &'static str = Msg::NAME;
    const VERSION: u32 = 2;
}

impl From<Msg> for Next {
    fn from(message: Msg) -> Self {
        Self(message)
    }
}

struct Upgraded(Vec<u64>);

impl Actor for Upgraded {
    type Msg = Next;
    type Error = Failure;

    async fn handle(&mut self, Next(msg): Next, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Note(number) => self.0.push(number),
            Msg::Noted(reply) => reply.send(self.0.clone()),
            _ => {}
        }
        Ok(())
    }
}

fn upgrade(node: &Node) -> ActorRef<Next> {
    let upgraded = node.system.spawn(Upgraded(Vec::new()));
    node.links.withdraw("r");
    node.links.expose("r", &upgraded).unwrap();
    upgraded
}

/// Exposes an actor that takes two notes, and further ones only after its gate has opened.
fn expose_blocked(node: &Node) -> (ActorRef<Msg>, Arc<Semaphore>) {
    let gate = Arc::new(Semaphore::new(0));
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let actor = node
        .system
        .spawn_with(options, Recorder::behind(&gate))
        .unwrap();
    node.links.expose("r", &actor).unwrap();
    (actor, gate)
}

#[tokio::test(start_paused = true)]
async fn tells_follow_a_name_to_an_actor_of_another_type() {
    for backlog in [0, 1000] {
        let (a, b) = Network::new().pair();
        let (first, gate) = expose_blocked(&b);
        let r = a.remote(&b, "r");
        for number in 0..=backlog {
            soon(r.tell(Msg::Note(number))).await.unwrap();
        }
        settle().await;

        b.links.expose_also::<Msg, Next>("r", &upgrade(&b)).unwrap();
        soon(r.tell(Msg::Note(0))).await.unwrap();
        settle().await;
        gate.add_permits(Semaphore::MAX_PERMITS);

        // These take more than a window, so the credit must have passed on too.
        for number in 1..10_000 {
            soon(r.tell(Msg::Note(number))).await.unwrap();
        }
        assert!(soon(r.ask(Msg::Noted)).await == Ok((0..10_000).collect()));
        assert!(soon(first.ask(Msg::Noted)).await == Ok((0..=backlog).collect()));
        assert_eq!(b.count(LinkCount::LinksAccepted), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn successor_that_does_not_take_the_type_refuses_the_channel() {
    let (a, b) = Network::new().pair();
    b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    soon(r.ask(Msg::Noted)).await.unwrap();

    let _upgraded = upgrade(&b);
    assert!(
        soon(r.ask(Msg::Noted))
            .await
            .unwrap_err()
            .is_safe_to_retry()
    );
    let refused = RemoteAskError::NotOpened(OpenRefusal::WrongVersion { takes: 2 });
    assert_eq!(soon(r.ask(Msg::Noted)).await, Err(refused));
}

#[tokio::test(start_paused = true)]
async fn backlog_of_a_blocked_actor_passes_to_its_successor() {
    let window = u64::from(treewarden_remote::LinkConfig::default().window.messages);
    for tells in [Window::INITIAL.messages.into(), window] {
        let (a, b) = Network::new().pair();
        let (first, gate) = expose_blocked(&b);
        let r = a.remote(&b, "r");
        for number in 0..tells {
            soon(r.tell(Msg::Note(number))).await.unwrap();
        }
        settle().await;

        b.links.withdraw("r");
        b.expose("r", Recorder::default());
        assert!(soon(r.ask(Msg::Noted)).await == Ok((2..tells).collect()));
        gate.add_permits(2);
        assert_eq!(soon(first.ask(Msg::Noted)).await, Ok(vec![0, 1]));
    }
}

#[tokio::test(start_paused = true)]
async fn waiting_delivery_is_acknowledged_by_the_successor() {
    let (a, b) = Network::new().pair();
    let _first = expose_blocked(&b);
    let r = a.remote(&b, "r");
    for number in 0..2 {
        soon(r.tell(Msg::Note(number))).await.unwrap();
    }

    let replace = async {
        settle().await;
        b.links.withdraw("r");
        b.expose("r", Recorder::default());
    };
    let (delivered, ()) = tokio::join!(soon(r.deliver(Msg::Note(2))), replace);
    assert_eq!(delivered, Ok(()));
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![2]));
}

#[tokio::test(start_paused = true)]
async fn late_refusal_does_not_discard_a_large_tell_to_the_successor() {
    const BYTES: u64 = 1 << 20;
    let (a, b) = Network::new().pair();
    let first = b.expose("r", Recorder::default());
    let r = a.remote(&b, "r");
    soon(r.tell(Msg::Stop)).await.unwrap();
    soon(first.closed()).await;
    settle().await;

    // The successor is exposed while the refusal of this note is on its way back.
    soon(r.tell(Msg::Note(0))).await.unwrap();
    sleep(Duration::from_millis(15)).await;
    assert_eq!(b.count(LinkCount::MessagesRefused), 1);
    assert_eq!(a.count(LinkCount::MessagesNacked), 0);
    b.expose("r", Recorder::default());

    let large = Msg::Text("x".repeat(BYTES as usize));
    soon(r.tell(large)).await.unwrap();
    soon(r.tell(Msg::Note(1))).await.unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![BYTES, 1]));
    assert_eq!(a.count(LinkCount::MessagesNacked), 1);
}

#[tokio::test(start_paused = true)]
async fn blocked_actor_does_not_delay_a_successor_of_another_type() {
    let window = u64::from(treewarden_remote::LinkConfig::default().window.messages);
    for tells in [10, window] {
        let (a, b) = Network::new().pair();
        let (first, gate) = expose_blocked(&b);
        let r = a.remote(&b, "r");
        for number in 0..tells {
            soon(r.tell(Msg::Note(number))).await.unwrap();
        }
        settle().await;

        b.links.expose_also::<Msg, Next>("r", &upgrade(&b)).unwrap();
        for number in 0..2 * window {
            soon(r.tell(Msg::Note(number))).await.unwrap();
        }
        assert!(soon(r.ask(Msg::Noted)).await == Ok((0..2 * window).collect()));

        // The sender's shutdown still waits for the backlog of the earlier actor.
        let unblock = async {
            settle().await;
            gate.add_permits(Semaphore::MAX_PERMITS);
        };
        tokio::join!(soon(a.links.shutdown()), unblock);
        assert!(soon(first.ask(Msg::Noted)).await == Ok((0..tells).collect()));
    }
}

#[tokio::test(start_paused = true)]
async fn name_that_returns_to_a_blocked_actor_keeps_its_order_and_window() {
    let window = u64::from(treewarden_remote::LinkConfig::default().window.messages);
    let (a, b) = Network::new().pair();
    let (first, gate) = expose_blocked(&b);
    let r = a.remote(&b, "r");
    for number in 0..window {
        soon(r.tell(Msg::Note(number))).await.unwrap();
    }
    settle().await;
    b.links.expose_also::<Msg, Next>("r", &upgrade(&b)).unwrap();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));

    b.links.withdraw("r");
    b.links.expose("r", &first).unwrap();
    let mut sent = window;
    for _ in 0..3 {
        settle().await;
        while r.try_tell(Msg::Note(sent)).is_ok() {
            sent += 1;
        }
    }
    assert!(sent <= 2 * window, "{sent}");

    // The first backlog has returned its credit already, so its delivery grants none.
    gate.add_permits(window as usize);
    settle().await;
    assert!(r.try_tell(Msg::Note(sent)).is_err());

    gate.add_permits(Semaphore::MAX_PERMITS / 2);
    assert!(soon(r.ask(Msg::Noted)).await == Ok((0..sent).collect()));
}

/// Why the receiver refuses the first messages.
#[derive(Clone, Copy, Debug)]
enum Obstacle {
    UnknownName,
    OtherVersion,
}

#[tokio::test(start_paused = true)]
async fn only_messages_that_arrive_before_their_actor_are_refused() {
    const MESSAGES: u64 = 300;
    for seed in seeds(200) {
        let mut random = Random::new(seed);
        let (a, b) = Network::new().pair();
        let obstacle = [Obstacle::UnknownName, Obstacle::OtherVersion][random.below(2)];
        let upgraded = b.system.spawn(Upgraded(Vec::new()));
        let refusal = match obstacle {
            Obstacle::UnknownName => OpenRefusal::UnknownTarget,
            Obstacle::OtherVersion => {
                b.links.expose("r", &upgraded).unwrap();
                OpenRefusal::WrongVersion { takes: 2 }
            }
        };

        // An ask shows its own outcome, and takes its place among the tells when it is polled.
        let r = a.remote(&b, "r");
        let exposed_from = random.below(MESSAGES as usize / 2) as u64;
        let mut refused_before = 0;
        let mut asks = Vec::new();
        for number in 0..MESSAGES {
            if number == exposed_from {
                refused_before = b.count(LinkCount::MessagesMisdirected);
                b.links.expose("r", &upgraded).unwrap();
                b.links.expose_also::<Msg, Next>("r", &upgraded).unwrap();
            }
            if random.one_in(8) {
                let r = r.clone();
                asks.push(tokio::spawn(async move { r.ask(Msg::Noted).await }));
            }
            soon(r.tell(Msg::Note(number))).await.unwrap();
            if random.one_in(4) {
                sleep(random.duration_below(Duration::from_millis(10))).await;
            }
        }

        let mut refused_asks = 0;
        for ask in asks {
            if let Err(error) = soon(ask).await.unwrap() {
                assert_eq!(error, RemoteAskError::NotOpened(refusal), "seed {seed}");
                refused_asks += 1;
            }
        }
        let noted = soon(r.ask(Msg::Noted)).await.unwrap();
        let refused_tells = MESSAGES - noted.len() as u64;
        assert!(noted.into_iter().eq(refused_tells..MESSAGES), "seed {seed}");
        assert_eq!(refused_tells + refused_asks, refused_before, "seed {seed}");
        assert_eq!(a.count(LinkCount::MessagesNacked), refused_before);
        assert_eq!(b.count(LinkCount::MessagesMisdirected), refused_before);
        assert_eq!(b.count(LinkCount::RulesBroken), 0, "seed {seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn large_tell_reaches_a_name_that_is_exposed_during_its_transfer() {
    const BYTES: u64 = 1 << 20;
    let (a, b) = Network::new().pair();
    let r = a.remote(&b, "r");
    soon(r.tell(Msg::Note(0))).await.unwrap();
    let large = Msg::Text("x".repeat(BYTES as usize));
    soon(r.tell(large)).await.unwrap();

    until(|| a.count(LinkCount::MessagesNacked) > 0).await;
    b.expose("r", Recorder::default());
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![BYTES]));
    assert_eq!(a.count(LinkCount::MessagesNacked), 1);
}
