//! Tests of cordoning, retiring and failure drills with a gate, on real loopback sockets.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_cluster::{
    Node,
    membership::{DownReason, Event, NodeId, State},
    remote::{RemoteMessage, RemoteRef},
    singleton::{SingletonCommand, SingletonConfig},
    transport::Gate,
};
use treewarden_runtime::{Actor, Context, Failure, Reply, System};
use treewarden_test_node as test_node;
use treewarden_test_support::soon;

/// A timeout against hangs. Nothing here should take nearly this long.
const SAFETY_NET: Duration = Duration::from_secs(30);

#[derive(Debug, Serialize, Deserialize)]
enum Desk {
    /// A request whose reply is held back until `Open` arrives.
    Ask(Reply<u32>),
    Open,
}

impl RemoteMessage for Desk {
    const NAME: &'static str = "test/desk";
    const VERSION: u32 = 1;
}

#[derive(Default)]
struct Clerk {
    waiting: Vec<Reply<u32>>,
    is_open: bool,
}

impl Actor for Clerk {
    type Msg = Desk;
    type Error = Failure;

    async fn handle(&mut self, msg: Desk, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Desk::Ask(reply) => self.waiting.push(reply),
            Desk::Open => self.is_open = true,
        }
        if self.is_open {
            self.waiting.drain(..).for_each(|reply| reply.send(42));
        }
        Ok(())
    }
}

/// Starts a node with a gate and an exposed `Clerk`, and waits until it has found `seeds`.
async fn start(name: &str, seeds: &[&Node]) -> (Node, Gate) {
    let system = System::new(name);
    let gate = Gate::new();
    let config = test_node::config(name)
        .seeds(seeds.iter().map(|seed| seed.local_addr()))
        .gate(gate.clone());
    let node = Node::start(&system, config).await.unwrap();
    let clerk = system.spawn(Clerk::default());
    node.expose("desk", &clerk).unwrap();
    for seed in seeds {
        sees(&node, seed, |state| state.is_reachable()).await;
        sees(seed, &node, |state| state.is_reachable()).await;
    }
    (node, gate)
}

/// Waits until the state of `other` in the view of `node` satisfies `so`.
async fn sees(node: &Node, other: &Node, so: impl Fn(State) -> bool) {
    let mut events = node.events();
    let name = other.id().name.to_string();
    soon(async {
        while !node.member(&name).is_some_and(|member| so(member.state)) {
            events.next().await;
        }
    })
    .await;
}

async fn sees_health(node: &Node, name: &str, health: u8) {
    let mut events = node.events();
    let is_so = || {
        node.member(name)
            .is_some_and(|member| member.record.metadata.health_percent == health)
    };
    soon(async {
        while !is_so() {
            events.next().await;
        }
    })
    .await;
}

fn desk(from: &Node, on: &NodeId) -> RemoteRef<Desk> {
    from.remote(on, "desk")
}

async fn wait_for_asks_in_hand(node: &Node, asks: u64) {
    soon(async {
        while node.counters().asks_in_hand() != asks {
            tokio::task::yield_now().await;
        }
    })
    .await;
}

async fn sees_cordon(node: &Node, name: &str, is_cordoned: bool) {
    let mut events = node.events();
    let is_so = || {
        let member = node.member(name);
        member.is_some_and(|member| member.record.metadata.is_cordoned() == is_cordoned)
    };
    soon(async {
        while !is_so() {
            events.next().await;
        }
    })
    .await;
}

#[tokio::test]
async fn cordon_and_uncordon_are_visible_to_other_nodes() {
    let (a, _) = start("a", &[]).await;
    let (b, _) = start("b", &[&a]).await;
    b.uncordon().await.unwrap();
    assert!(!b.is_cordoned());
    b.cordon("new disk").await.unwrap();
    b.cordon("a newer disk").await.unwrap();
    assert!(b.is_cordoned());
    sees_cordon(&a, "b", true).await;
    b.uncordon().await.unwrap();
    sees_cordon(&a, "b", false).await;
    assert!(!b.is_cordoned());
}

#[tokio::test]
async fn a_node_that_drains_answers_what_it_was_asked_and_then_leaves() {
    let (a, _) = start("a", &[]).await;
    let (b, _) = start("b", &[&a]).await;
    let mut events = a.events();
    let to_b = desk(&a, &b.id());
    let asking = tokio::spawn({
        let to_b = to_b.clone();
        async move { to_b.ask(Desk::Ask).await }
    });
    wait_for_asks_in_hand(&b, 1).await;
    let draining = tokio::spawn(async move { b.retire(Duration::MAX).await });
    sees_health(&a, "b", 0).await;
    assert!(!draining.is_finished(), "an ask is in hand");
    to_b.tell(Desk::Open).await.unwrap();
    assert_eq!(soon(asking).await.unwrap(), Ok(42));
    assert_eq!(soon(draining).await.unwrap().asks_left, 0);
    let reason = soon(async {
        loop {
            if let Some(Event::MemberDown { reason, .. }) = events.next().await {
                return reason;
            }
        }
    });
    assert_eq!(reason.await, DownReason::Left);
}

#[tokio::test]
async fn a_node_that_drains_waits_no_longer_than_it_was_told_to() {
    let (a, _) = start("a", &[]).await;
    let (b, _) = start("b", &[&a]).await;
    let to_b = desk(&a, &b.id());
    let asking = tokio::spawn(async move { to_b.ask(Desk::Ask).await });
    wait_for_asks_in_hand(&b, 1).await;
    let drained = soon(b.retire(Duration::from_millis(50))).await;
    assert_eq!(drained.asks_left, 1);
    assert!(soon(asking).await.unwrap().is_err());
}

/// Other members wait until the oldest has left, so stopping earlier would leave no holder.
#[tokio::test]
async fn a_node_that_drains_does_the_work_of_its_singletons_until_it_leaves() {
    let (a, _) = start("a", &[]).await;
    let mut election = a.singleton("work", at_once());
    assert!(matches!(
        soon(election.next()).await,
        Some(SingletonCommand::Begin(_))
    ));
    let (b, _) = start("b", &[&a]).await;
    let to_a = desk(&b, &a.id());
    let asking = tokio::spawn({
        let to_a = to_a.clone();
        async move { to_a.ask(Desk::Ask).await }
    });
    wait_for_asks_in_hand(&a, 1).await;
    let draining = tokio::spawn(async move { a.retire(SAFETY_NET).await });
    sees_health(&b, "a", 0).await;
    let stopped = tokio::time::timeout(Duration::from_millis(100), election.next()).await;
    assert!(stopped.is_err(), "{stopped:?} while an ask is in hand");
    to_a.tell(Desk::Open).await.unwrap();
    assert_eq!(soon(asking).await.unwrap(), Ok(42));
    assert_eq!(soon(election.next()).await, Some(SingletonCommand::Stop));
    election.stopped();
    assert_eq!(soon(draining).await.unwrap().asks_left, 0);
}

#[tokio::test]
async fn retiring_node_answers_an_ask_that_arrives_during_its_handover() {
    let (a, _) = start("a", &[]).await;
    let clerk = a.system().spawn(Clerk::default());
    a.expose("late", &clerk).unwrap();
    let mut election = a.singleton("work", at_once());
    soon(election.next()).await;
    let (b, _) = start("b", &[&a]).await;
    let late: RemoteRef<Desk> = b.remote(&a.id(), "late");

    let ask = async {
        assert_eq!(election.next().await, Some(SingletonCommand::Stop));
        let open_after_the_announcement = async {
            wait_for_asks_in_hand(&a, 1).await;
            election.stopped();
            while desk(&b, &a.id()).tell(Desk::Open).await.is_ok() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }

            // A node that does not wait closes its links in this time.
            tokio::time::sleep(Duration::from_millis(200)).await;
            clerk.tell(Desk::Open).await.unwrap();
        };
        tokio::join!(late.ask(Desk::Ask), open_after_the_announcement).0
    };
    let (drained, answer) = soon(async { tokio::join!(a.retire(Duration::MAX), ask) }).await;
    assert_eq!((answer, drained.asks_left), (Ok(42), 0));
}

#[tokio::test]
async fn retiring_node_that_is_never_idle_answers_its_last_asks() {
    let (a, _) = start("a", &[]).await;
    let clerk = a.system().spawn(Clerk::default());
    a.expose("busy", &clerk).unwrap();
    let (b, _) = start("b", &[&a]).await;
    let busy: RemoteRef<Desk> = b.remote(&a.id(), "busy");
    let asking = tokio::spawn(async move { busy.ask(Desk::Ask).await });
    wait_for_asks_in_hand(&a, 1).await;

    // As under steady traffic, an ask is in hand for as long as other nodes can send further ones.
    let open_after_the_announcement = async {
        while desk(&b, &a.id()).tell(Desk::Open).await.is_ok() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }

        // A node that does not wait closes its links in this time.
        tokio::time::sleep(Duration::from_millis(200)).await;
        clerk.tell(Desk::Open).await.unwrap();
    };
    let retiring = a.retire(Duration::from_secs(6));
    let (drained, ()) = soon(async { tokio::join!(retiring, open_after_the_announcement) }).await;
    assert_eq!(drained.asks_left, 0);
    assert_eq!(soon(asking).await.unwrap(), Ok(42));
}

#[tokio::test]
async fn cancelled_leave_restarts_the_singletons() {
    let (a, _) = start("a", &[]).await;
    let mut election = a.singleton("work", at_once());
    assert!(matches!(
        soon(election.next()).await,
        Some(SingletonCommand::Begin(_))
    ));
    soon(async {
        tokio::select! {
            left = a.leave() => panic!("{left:?} before the work has stopped"),
            command = election.next() => assert_eq!(command, Some(SingletonCommand::Stop)),
        }
    })
    .await;
    election.stopped();
    assert!(matches!(
        soon(election.next()).await,
        Some(SingletonCommand::Begin(_))
    ));
}

/// Returns a configuration without a settling period, which tolerates pauses on a busy machine.
fn at_once() -> SingletonConfig {
    let mut config = SingletonConfig::new(SAFETY_NET);
    config.settling = Duration::ZERO;
    config
}

#[tokio::test]
async fn nodes_that_are_cut_from_each_other_are_unreachable_until_the_cut_is_healed() {
    let (a, gate_a) = start("a", &[]).await;
    let (b, gate_b) = start("b", &[&a]).await;
    let to_b = desk(&a, &b.id());
    to_b.tell(Desk::Open).await.unwrap();
    assert_eq!(soon(to_b.ask(Desk::Ask)).await, Ok(42));

    gate_a.cut(b.local_addr());
    gate_b.cut(a.local_addr());
    assert!(gate_a.is_cut(b.local_addr()));
    sees(&a, &b, |state| state == State::Unreachable).await;
    sees(&b, &a, |state| state == State::Unreachable).await;
    let asked = to_b.ask(Desk::Ask).timeout(Duration::from_millis(200));
    assert!(soon(asked).await.is_err());

    gate_a.heal(b.local_addr());
    gate_b.heal_all();
    sees(&a, &b, |state| state.is_reachable()).await;
    sees(&b, &a, |state| state.is_reachable()).await;
    // A link that was closed during the cut is dialed again.
    soon(async { while to_b.ask(Desk::Ask).await != Ok(42) {} }).await;
}
