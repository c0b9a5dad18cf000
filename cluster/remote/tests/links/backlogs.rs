//! Messages that still wait for a mailbox when their link ends.

use std::{ops::Range, sync::Arc};

use tokio::sync::Semaphore;
use tracing::Level;
use treewarden_remote::{LinkConfig, LinkCount};
use treewarden_runtime::{ActorRef, Mailbox, SpawnOptions};
use treewarden_testkit::LogCapture;

use super::{
    memory::{Network, settle},
    support::*,
};

/// Two nodes. The second has a blocked actor, which has taken two of the ten notes of the first.
struct Blocked {
    network: Network,
    a: Node,
    b: Node,
    actor: ActorRef<Msg>,
    gate: Arc<Semaphore>,
}

impl Blocked {
    async fn new() -> Self {
        let network = Network::new();
        let (a, b) = network.pair();
        let gate = Arc::new(Semaphore::new(0));
        let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
        let actor = b
            .system
            .spawn_with(options, Recorder::behind(&gate))
            .unwrap();
        b.links.expose("r", &actor).unwrap();

        let blocked = Self {
            network,
            a,
            b,
            actor,
            gate,
        };
        blocked.send(&blocked.a, 0..10).await;
        blocked
    }

    async fn send(&self, sender: &Node, notes: Range<u64>) {
        let r = sender.remote(&self.b, "r");
        for number in notes {
            soon(r.tell(Msg::Note(number))).await.unwrap();
        }
        settle().await;
    }

    /// Unblocks the actor, and returns all notes that it receives.
    async fn notes(&self) -> Vec<u64> {
        self.gate.add_permits(Semaphore::MAX_PERMITS);
        settle().await;
        soon(self.actor.ask(Msg::Noted)).await.unwrap()
    }

    fn discarded(&self) -> u64 {
        self.b.count(LinkCount::MessagesDiscarded)
    }
}

#[tokio::test(start_paused = true)]
async fn received_tells_are_delivered_after_their_sender_is_gone() {
    for is_graceful in [true, false] {
        let blocked = Blocked::new().await;
        if is_graceful {
            blocked.a.links.shutdown().await;
        }
        blocked.b.links.node_down(&blocked.a.id);
        settle().await;

        assert_eq!(blocked.b.links.incoming(), 0);
        assert_eq!(blocked.notes().await, Vec::from_iter(0..10));
        assert_eq!(blocked.discarded(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn later_boot_waits_for_the_backlog_of_the_same_actor_only() {
    let blocked = Blocked::new().await;
    blocked.a.links.shutdown().await;
    let later = blocked
        .network
        .start_boot(id("a", 2), LinkConfig::default());
    blocked.send(&later, 10..20).await;

    blocked.b.expose("other", Recorder::default());
    let other = later.remote(&blocked.b, "other");
    assert_eq!(soon(other.ask(Msg::Noted)).await, Ok(vec![]));
    assert_eq!(blocked.notes().await, Vec::from_iter(0..20));
}

#[tokio::test(start_paused = true)]
async fn newer_link_of_the_same_boot_replaces_the_backlog() {
    let blocked = Blocked::new().await;
    blocked.network.cut();
    settle().await;
    blocked.send(&blocked.a, 10..12).await;

    assert_eq!(blocked.notes().await, [0, 1, 10, 11]);
    assert_eq!(blocked.discarded(), 8);
}

#[tokio::test(start_paused = true)]
async fn backlog_does_not_reach_a_later_boot_of_the_receiver() {
    for has_link_ended in [true, false] {
        let blocked = Blocked::new().await;
        if has_link_ended {
            blocked.a.links.shutdown().await;
        }
        blocked.b.links.begin_boot(id("b", 2));
        settle().await;

        assert_eq!(blocked.notes().await, [0, 1]);
        assert_eq!(blocked.discarded(), 8);
    }
}

#[tokio::test(start_paused = true)]
async fn backlog_that_outlasts_its_sender_and_its_actor_is_reported() {
    let blocked = Blocked::new().await;
    blocked.a.links.shutdown().await;
    assert_eq!(blocked.discarded(), 0);

    // The handler fails at the closed gate.
    let log = LogCapture::start(Level::WARN);
    blocked.gate.close();
    settle().await;
    assert_eq!(blocked.discarded(), 8);
    let log = format!("{:?}", log.take());
    assert!(log.contains("were discarded"), "{log}");
}

#[tokio::test(start_paused = true)]
async fn oldest_backlog_is_discarded_beyond_64_ended_links() {
    let blocked = Blocked::new().await;
    blocked.a.links.shutdown().await;
    for boot in 2..=65 {
        assert_eq!(blocked.discarded(), 0);
        let later = blocked
            .network
            .start_boot(id("a", boot), LinkConfig::default());
        blocked.send(&later, boot..boot + 1).await;
        drop(later);
        settle().await;
    }

    assert_eq!(blocked.discarded(), 8);
    assert_eq!(blocked.notes().await, Vec::from_iter(0..=65));
}
