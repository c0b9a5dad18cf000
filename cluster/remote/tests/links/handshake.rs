use std::time::Duration;

use tokio::{
    io::AsyncWriteExt,
    net::TcpStream,
    time::{Instant, sleep},
};
use treewarden_remote::{
    Lane, LinkConfig, LinkCount, Location, PROTOCOL, Refusal,
    frame::{self, Decoder, Frame, HANDSHAKE_FRAME_BYTES_MAX, Hello},
};
use treewarden_runtime::AskError;

use super::memory::Network;
use super::support::*;

/// Asks a default node from a node with the spec `caller`, and expects both to count a refusal.
async fn check(caller: Spec, why: Refusal, refused_by_the_dialer: bool) {
    let world = World::default();
    let a = Node::start_with(&world, id("a", 1), caller).await;
    let b = Node::start(&world, "b").await;
    b.expose("r", Recorder::default());
    let answer = soon(a.remote(&b, "r").ask(Msg::Noted)).await;
    assert_eq!(answer, Err(AskError::Disconnected.into()));
    let (refuses, is_refused) = if refused_by_the_dialer {
        (&a, &b)
    } else {
        (&b, &a)
    };
    until(|| refuses.links.counters().refused(why) == 1).await;
    until(|| is_refused.links.counters().was_refused(why) == 1).await;
    assert_eq!(a.count(LinkCount::LinksDialed), 0);
    assert_eq!(b.count(LinkCount::LinksAccepted), 0);
}

#[tokio::test]
async fn a_node_of_another_cluster_is_refused() {
    let other = Spec {
        cluster: "other",
        ..Spec::default()
    };
    check(other, Refusal::WrongCluster, false).await;
}

#[tokio::test]
async fn a_node_with_another_key_is_refused() {
    let other = Spec {
        secret: 2,
        ..Spec::default()
    };
    // The acceptor sends its proof first, so the dialer detects the mismatch.
    check(other, Refusal::WrongKey, true).await;
}

#[tokio::test]
async fn a_node_that_was_declared_down_is_refused_until_it_has_a_new_boot() {
    let world = World::default();
    let a = Node::start(&world, "a").await;
    let b = Node::start(&world, "b").await;
    b.expose("r", Recorder::default());
    world.place(&a.id, Location::Down);
    assert!(soon(a.remote(&b, "r").ask(Msg::Noted)).await.is_err());
    until(|| b.links.counters().refused(Refusal::DialerDown) == 1).await;
    let again = Node::start_with(&world, id("a", 2), Spec::default()).await;
    assert_eq!(
        soon(again.remote(&b, "r").ask(Msg::Noted)).await,
        Ok(vec![])
    );
}

/// An unauthenticated raw connection to a node.
pub(crate) struct Stranger(pub(crate) TcpStream, Decoder);

impl Stranger {
    pub(crate) async fn at(node: &Node) -> Self {
        let stream = TcpStream::connect(node.links.local_addr()).await.unwrap();
        Self(stream, Decoder::new())
    }

    pub(crate) async fn say(&mut self, frame: &Frame<'_>) {
        let mut bytes = Vec::new();
        frame::encode(&mut bytes, frame);
        self.0.write_all(&bytes).await.unwrap();
    }

    /// The reason of the refusal that comes next; `None` if something else comes.
    async fn refusal(&mut self) -> Option<Refusal> {
        soon(async {
            loop {
                match self.1.next(HANDSHAKE_FRAME_BYTES_MAX).unwrap() {
                    Some(Frame::Refuse { reason }) => return Some(reason),
                    Some(_) => return None,
                    None => {}
                }
                if self.1.read_from(&mut self.0).await.unwrap() == 0 {
                    return None;
                }
            }
        })
        .await
    }
}

pub(crate) fn hello(to: &Node) -> Hello<'_> {
    Hello {
        protocol_min: PROTOCOL,
        protocol_max: PROTOCOL,
        cluster: "test",
        from_name: "stranger",
        from_boot: 1,
        to_name: to.id.name.as_str(),
        to_boot: to.id.boot.0,
        link: 1,
        lane: Lane::Data,
        message_bytes_max: 1 << 20,
        challenge: [0; 32],
    }
}

#[tokio::test]
async fn invalid_handshakes_are_refused_with_their_reason() {
    let world = World::default();
    let mut config = Spec::default().config;
    config.connect_timeout = Duration::from_millis(1500);
    config.handshakes_max = 2;
    let impatient = Spec {
        config,
        ..Spec::default()
    };
    let b = Node::start_with(&world, id("b", 1), impatient).await;
    let refused = |why| b.links.counters().refused(why);

    for protocol in [PROTOCOL - 1, PROTOCOL + 1] {
        let mut foreign = Stranger::at(&b).await;
        let greeting = Hello {
            protocol_min: protocol,
            protocol_max: protocol,
            ..hello(&b)
        };
        foreign.say(&Frame::Hello(greeting)).await;
        assert_eq!(foreign.refusal().await, Some(Refusal::WrongProtocol));
    }

    let mut astray = Stranger::at(&b).await;
    astray
        .say(&Frame::Hello(Hello {
            to_boot: 7,
            ..hello(&b)
        }))
        .await;
    assert_eq!(astray.refusal().await, Some(Refusal::WrongNode));

    let mut guessing = Stranger::at(&b).await;
    guessing.say(&Frame::Hello(hello(&b))).await;
    assert_eq!(guessing.refusal().await, None, "it is welcomed");
    guessing.say(&Frame::Confirm { proof: &[0; 40] }).await;
    assert_eq!(guessing.refusal().await, Some(Refusal::WrongKey));

    let mut rude = Stranger::at(&b).await;
    rude.say(&Frame::Ping).await;
    assert_eq!(rude.refusal().await, Some(Refusal::NotAHandshake));

    let mut lost = Stranger::at(&b).await;
    lost.0.write_all(b"GET / HTTP/1.1\r\n\r\n").await.unwrap();
    assert_eq!(lost.refusal().await, Some(Refusal::NotAHandshake));

    let _slow = (Stranger::at(&b).await, Stranger::at(&b).await);
    let mut late = Stranger::at(&b).await;
    assert_eq!(late.refusal().await, Some(Refusal::Busy));
    until(|| refused(Refusal::TooSlow) == 2).await;
    assert_eq!(b.count(LinkCount::LinksAccepted), 0);
    for why in [Refusal::WrongNode, Refusal::WrongKey, Refusal::Busy] {
        assert_eq!(refused(why), 1, "{why}");
    }
    assert_eq!(refused(Refusal::WrongProtocol), 2);
    assert_eq!(refused(Refusal::NotAHandshake), 2);
}

#[tokio::test(start_paused = true)]
async fn link_to_a_boot_that_ends_during_the_handshake_is_refused() {
    for after_ms in (5..50).step_by(10) {
        let network = Network::new();
        let a = network.start("a", LinkConfig::default());
        let b = network.start("b", LinkConfig::default());
        b.expose("r", Recorder::default());
        let r = a.remote(&b, "r");

        r.try_tell(Msg::Note(1)).unwrap();
        sleep(Duration::from_millis(after_ms)).await;
        b.links.begin_boot(id("b", 2));
        sleep(Duration::from_secs(1)).await;

        let noted = r.ask(Msg::Noted).await;
        assert!(noted.is_err(), "{noted:?} after {after_ms} ms");
    }
}

#[tokio::test(start_paused = true)]
async fn silent_connection_does_not_delay_a_shutdown() {
    let network = Network::new();
    let b = network.start("b", LinkConfig::default());
    let _silent = network.connect(b.links.local_addr()).unwrap();
    sleep(Duration::from_millis(100)).await;

    let began = Instant::now();
    b.links.shutdown().await;
    assert_eq!(began.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn burst_of_dials_above_handshakes_max_loses_no_tell() {
    let network = Network::new();
    let mut config = LinkConfig::default();
    config.handshakes_max = 2;
    let b = network.start("b", config);
    let recorder = b.expose("r", Recorder::default());

    let start = |number| network.start(&format!("a{number}"), LinkConfig::default());
    let senders: Vec<_> = (0..10).map(start).collect();
    for sender in &senders {
        sender.remote(&b, "r").try_tell(Msg::Note(1)).unwrap();
    }
    sleep(Duration::from_secs(1)).await;
    assert_eq!(recorder.ask(Msg::Noted).await, Ok(vec![1; 10]));
}
