//! Messages that still wait for a mailbox when their link ends.

use std::{ops::Range, sync::Arc};

use tokio::sync::Semaphore;
use tracing::Level;
use treewarden_remote::{LinkConfig, LinkCount};
use treewarden_runtime::{ActorRef, ExitReason, Mailbox, MonitorEvent, SpawnOptions};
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
async fn received_tells_precede_later_ones_once_their_sender_is_gone() {
    for is_graceful in [true, false] {
        let blocked = Blocked::new().await;
        if is_graceful {
            blocked.a.links.shutdown().await;
        }
        blocked.b.links.node_down(&blocked.a.id);
        settle().await;
        assert_eq!(blocked.b.links.incoming(), 0);

        let successor = blocked.network.start("c", LinkConfig::default());
        blocked.send(&successor, 10..12).await;
        assert_eq!(blocked.notes().await, Vec::from_iter(0..12));
        assert_eq!(blocked.discarded(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn received_tells_are_in_the_mailbox_when_a_monitor_reports_the_down() {
    let blocked = Blocked::new().await;
    blocked.a.expose("sender", Recorder::default());
    let mut monitor = blocked.b.remote(&blocked.a, "sender").monitor();
    settle().await;

    blocked.b.links.node_down(&blocked.a.id);
    let event = soon(monitor.next()).await;
    assert!(matches!(
        event,
        Some(MonitorEvent::Gone {
            reason: ExitReason::NodeDown,
            ..
        })
    ));
    assert_eq!(blocked.actor.queue_depth(), 9);
}

#[tokio::test(start_paused = true)]
async fn tells_stay_in_order_across_boots_of_their_sender() {
    let blocked = Blocked::new().await;
    blocked.a.links.shutdown().await;
    let later = blocked
        .network
        .start_boot(id("a", 2), LinkConfig::default());
    blocked.send(&later, 10..20).await;

    assert_eq!(blocked.notes().await, Vec::from_iter(0..20));
}

#[tokio::test(start_paused = true)]
async fn received_tells_outlive_a_failed_connection() {
    let blocked = Blocked::new().await;
    blocked.network.cut();
    settle().await;
    blocked.send(&blocked.a, 10..12).await;

    assert_eq!(blocked.notes().await, Vec::from_iter(0..12));
    assert_eq!(blocked.discarded(), 0);
}

#[tokio::test(start_paused = true)]
async fn backlog_does_not_reach_a_later_boot_of_the_receiver() {
    let blocked = Blocked::new().await;
    blocked.b.links.begin_boot(id("b", 2));
    settle().await;

    assert_eq!(blocked.notes().await, [0, 1]);
    assert_eq!(blocked.discarded(), 8);
}

#[tokio::test(start_paused = true)]
async fn backlog_beyond_the_overdraft_is_discarded_and_reported() {
    const OVERDRAFT: u64 = 16_384;
    const SENT: u64 = 10 + 5 * 3300;
    let blocked = Blocked::new().await;
    let log = LogCapture::start(Level::WARN);
    for first in (10..SENT).step_by(3300) {
        blocked.send(&blocked.a, first..first + 3300).await;
        blocked.network.cut();
        settle().await;
    }

    assert_eq!(blocked.notes().await, Vec::from_iter(0..2 + OVERDRAFT));
    assert_eq!(blocked.discarded(), SENT - 2 - OVERDRAFT);
    let log = format!("{:?}", log.take());
    assert!(log.contains("were discarded"), "{log}");
}
