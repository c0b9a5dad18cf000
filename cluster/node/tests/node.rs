//! Tests of a node's guarantees, which combine membership and links, on real loopback sockets.

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::{Duration, SystemTime},
};

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use treewarden_base::clock::skew;
use treewarden_certs::Authority;
use treewarden_cluster::datagram::{NONCE_BYTES, opening};
use treewarden_cluster::transport::{Credentials, Identity};
use treewarden_cluster::{
    Node, NodeConfig, NodeError,
    membership::{Event, NodeId},
    node::{Preset, Protocol},
    remote::{Refusal, RemoteAskError, RemoteMessage, RemoteRef, RemoteTellError},
};
use treewarden_runtime::{
    Actor, AskError, Context, EventSink, ExitReason, Failure, MonitorEvent, Reply, System,
    SystemEvent,
};
use treewarden_test_node::config;
use treewarden_test_support::soon;

#[derive(Debug, Serialize, Deserialize)]
enum Greet {
    Name(Reply<String>),
    Note(u64),
    Hold(Reply<()>),
}

impl RemoteMessage for Greet {
    const NAME: &'static str = "test/greet";
    const VERSION: u32 = 1;
}

struct Greeter(String, Vec<Reply<()>>);

impl Actor for Greeter {
    type Msg = Greet;
    type Error = Failure;

    async fn handle(&mut self, msg: Greet, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Greet::Name(reply) => reply.send(self.0.clone()),
            Greet::Note(_) => {}
            Greet::Hold(reply) => self.1.push(reply),
        }
        Ok(())
    }
}

/// A node that exposes a greeter, and has found `seeds`.
async fn start(name: &str, seeds: &[&Node]) -> Node {
    let system = System::new(name);
    let addrs = seeds.iter().map(|seed| seed.local_addr());
    let node = Node::start(&system, config(name).seeds(addrs))
        .await
        .unwrap();
    let greeter = system.spawn(Greeter(name.into(), Vec::new()));
    node.expose("greeter", &greeter).unwrap();
    for seed in seeds {
        knows(&node, seed.id().name.as_str()).await;
        knows(seed, name).await;
    }
    node
}

/// Waits until `node` sees a reachable member with this name.
async fn knows(node: &Node, name: &str) -> NodeId {
    let mut events = node.events();
    soon(async {
        loop {
            match node.member(name) {
                Some(member) if member.state.is_reachable() => return member.id,
                _ => drop(events.next().await),
            }
        }
    })
    .await
}

/// Waits until `node` knows the current boot of `other`.
async fn finds(node: &Node, other: &Node) -> NodeId {
    let mut events = node.events();
    let name = other.id().name;
    while knows(node, name.as_str()).await != other.id() {
        soon(events.next()).await;
    }
    other.id()
}

fn greeter(from: &Node, on: &NodeId) -> RemoteRef<Greet> {
    from.remote(on, "greeter")
}

/// Waits for the monitor's final event, and returns its reason.
async fn gone(monitor: &mut treewarden_cluster::remote::RemoteMonitor) -> ExitReason {
    loop {
        match soon(monitor.next()).await {
            Some(MonitorEvent::Gone { reason, .. }) => return reason,
            Some(_) => {}
            None => panic!("a monitor ends with an event"),
        }
    }
}

#[tokio::test]
async fn nodes_find_each_other_and_their_actors_talk() {
    let a = start("a", &[]).await;
    let b = start("b", &[&a]).await;
    let to_b = greeter(&a, &b.id());
    let to_a = greeter(&b, &a.id());
    assert_eq!(soon(to_b.ask(Greet::Name)).await, Ok("b".into()));
    assert_eq!(soon(to_a.ask(Greet::Name)).await, Ok("a".into()));
    let to_itself = greeter(&a, &a.id());
    assert_eq!(soon(to_itself.ask(Greet::Name)).await, Ok("a".into()));

    let snapshot = a.system().snapshot();
    let seen = snapshot
        .find("/node:a/b")
        .expect("members are in the picture");
    assert_eq!(&*seen.state, "alive");
    soon(a.shutdown()).await;
    soon(b.shutdown()).await;
}

#[tokio::test]
async fn a_node_that_shuts_down_is_down_for_the_monitors_and_references_of_others() {
    let a = start("a", &[]).await;
    let b = start("b", &[&a]).await;
    let to_b = greeter(&a, &b.id());
    let mut monitor = to_b.monitor();
    assert_eq!(soon(to_b.ask(Greet::Name)).await, Ok("b".into()));
    soon(b.shutdown()).await;
    assert!(matches!(gone(&mut monitor).await, ExitReason::NodeDown));
    assert!(matches!(
        to_b.try_tell(Greet::Note(1)),
        Err(RemoteTellError::NodeDown(Greet::Note(1)))
    ));
    assert_eq!(
        soon(to_b.ask(Greet::Name)).await,
        Err(RemoteAskError::NodeDown)
    );
    assert!(matches!(
        greeter(&b, &a.id()).try_tell(Greet::Note(1)),
        Err(RemoteTellError::ShutDown(_))
    ));
}

#[tokio::test]
async fn a_node_that_dies_is_found_and_declared_down() {
    let a = start("a", &[]).await;
    let b = start("b", &[&a]).await;
    let c = start("c", &[&a, &b]).await;
    let to_c = greeter(&a, &c.id());
    let mut monitor = to_c.monitor();
    assert_eq!(soon(to_c.ask(Greet::Name)).await, Ok("c".into()));
    let asking = tokio::spawn({
        let to_c = to_c.clone();
        async move { to_c.ask(Greet::Hold).await }
    });
    assert_eq!(soon(to_c.ask(Greet::Name)).await, Ok("c".into()));
    // Simulate a crash: the node does not leave the cluster.
    drop(c);
    assert_eq!(
        soon(asking).await.unwrap(),
        Err(AskError::Disconnected.into())
    );
    assert!(matches!(
        soon(monitor.next()).await,
        Some(MonitorEvent::Down {
            reason: ExitReason::Unreachable,
            ..
        })
    ));
    assert!(matches!(gone(&mut monitor).await, ExitReason::NodeDown));
}

#[tokio::test]
async fn a_reference_belongs_to_a_boot_and_a_restarted_node_needs_a_new_one() {
    let a = start("a", &[]).await;
    let b = start("b", &[&a]).await;
    let earlier = b.id();
    let to_b = greeter(&a, &earlier);
    assert_eq!(soon(to_b.ask(Greet::Name)).await, Ok("b".into()));
    let mut events = a.events();
    drop(b);
    let b = start("b", &[&a]).await;
    soon(async {
        loop {
            if let Some(Event::MemberJoined(info)) = events.next().await
                && info.id == b.id()
            {
                break;
            }
        }
    })
    .await;
    assert!(b.id().boot > earlier.boot);
    assert_eq!(
        soon(greeter(&a, &b.id()).ask(Greet::Name)).await,
        Ok("b".into())
    );
    soon(async {
        while !matches!(to_b.ask(Greet::Name).await, Err(RemoteAskError::NodeDown)) {
            tokio::task::yield_now().await;
        }
    })
    .await;
}

#[tokio::test]
async fn the_shutdown_of_a_system_ends_its_node_in_order() {
    let a = start("a", &[]).await;
    let b = start("b", &[&a]).await;
    let mut events = a.events();
    soon(b.system().shutdown()).await;
    let left = soon(async {
        loop {
            match events.next().await {
                Some(Event::MemberDown { id, reason, .. }) if id == b.id() => return reason,
                Some(_) => {}
                None => panic!("the agent ended"),
            }
        }
    })
    .await;
    assert_eq!(left, treewarden_cluster::membership::DownReason::Left);
    // Its port is free again.
    TcpListener::bind(b.local_addr()).await.unwrap();
    UdpSocket::bind(b.local_addr()).await.unwrap();
}

#[tokio::test]
async fn a_port_in_use_is_an_error_that_names_address_and_protocol() {
    let system = System::new("test");
    let try_at = |addr: SocketAddr| Node::start(&system, config("a").listen(addr));
    let check = |result: Result<Node, NodeError>, at: SocketAddr, by: Protocol| match result {
        Err(NodeError::AddressInUse { addr, protocol }) => assert_eq!((addr, protocol), (at, by)),
        other => panic!("{other:?}"),
    };
    let tcp = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = tcp.local_addr().unwrap();
    check(try_at(at).await, at, Protocol::Tcp);
    // A port that is free for UDP may be in use for TCP.
    let (at, refused) = soon(async {
        loop {
            let udp = UdpSocket::bind("127.0.0.1:0").await.unwrap();
            let at = udp.local_addr().unwrap();
            match try_at(at).await {
                Err(NodeError::AddressInUse {
                    protocol: Protocol::Tcp,
                    ..
                }) => {}
                refused => break (at, refused),
            }
        }
    })
    .await;
    assert!(
        refused
            .as_ref()
            .is_err_and(|error| error.to_string().contains(&at.to_string()))
    );
    check(refused, at, Protocol::Udp);
}

#[tokio::test]
async fn a_node_does_not_start_without_a_key() {
    let system = System::new("test");
    let refused = Node::start(&system, NodeConfig::new("test", "a")).await;
    assert!(matches!(refused, Err(NodeError::KeyNeeded)));
}

#[tokio::test]
async fn node_does_not_start_without_valid_link_security() {
    let system = System::new("test");
    let plain = || NodeConfig::new("test", "a").key(crate::key());
    let refused = Node::start(&system, plain()).await;
    assert!(matches!(refused, Err(NodeError::LinkSecurityNeeded)));

    let everywhere = "0.0.0.0:0".parse().unwrap();
    let beyond = plain().plaintext_links_on_loopback().listen(everywhere);
    let refused = Node::start(&system, beyond).await;
    assert!(
        matches!(refused, Err(NodeError::PlaintextBeyondLoopback { addr }) if addr == everywhere)
    );

    let authority = Authority::generate("test", 1).unwrap();
    let of_b = authority
        .issue(&Identity::new("test", "b").unwrap(), 1)
        .unwrap();
    let credentials = Credentials::from_pem(
        authority.issued().certificate.as_bytes(),
        of_b.certificate.as_bytes(),
        of_b.key.as_bytes(),
    )
    .unwrap();
    let refused = Node::start(&system, plain().credentials(credentials)).await;
    assert!(matches!(refused, Err(NodeError::WrongCredentials { .. })));
}

/// Records the path, kind and reason of each event.
#[derive(Default)]
struct Heard(Mutex<Vec<String>>);

impl EventSink for Heard {
    fn record(&self, event: SystemEvent) {
        let mut heard = self.0.lock().expect("nobody panics");
        heard.push(format!("{} {} {}", event.path, event.kind, event.reason));
    }
}

/// An expired certificate is dangerous because the node seems healthy until it restarts.
#[tokio::test]
async fn a_node_whose_certificate_has_ended_is_refused_until_it_has_a_new_one() {
    const DAY: Duration = Duration::from_secs(24 * 3600);
    let authority = Authority::generate("test", 1000).unwrap();
    let issue = |name: &str, days| {
        let identity = Identity::new("test", name).unwrap();
        let issued = authority.issue(&identity, days).unwrap();
        Credentials::from_pem(
            authority.issued().certificate.as_bytes(),
            issued.certificate.as_bytes(),
            issued.key.as_bytes(),
        )
        .unwrap()
    };
    let start = async |name: &str, credentials: Credentials, seeds: &[&Node]| {
        let system = System::new(name);
        let heard = Arc::new(Heard::default());
        system.event_sink_or(|| heard.clone());
        let config = NodeConfig::new("test", name)
            .preset(Preset::Local)
            .key(crate::key())
            .credentials(credentials)
            .seeds(seeds.iter().map(|seed| seed.local_addr()));
        let node = Node::start(&system, config).await.unwrap();
        let greeter = system.spawn(Greeter(name.into(), Vec::new()));
        node.expose("greeter", &greeter).unwrap();
        (node, heard)
    };
    let (a, heard) = start("a", issue("a", 300), &[]).await;
    let of_b = issue("b", 30);
    let (b, _) = start("b", of_b.clone(), &[&a]).await;
    let to_b = greeter(&a, &finds(&a, &b).await);
    assert_eq!(soon(to_b.ask(Greet::Name)).await, Ok("b".into()));
    let setups = a.system().read_setups();
    let member = setups.iter().find(|setup| &*setup.path == "member/b");
    let ends = member.and_then(|member| member.moment("certificate_ends"));
    let left = ends.unwrap().duration_since(SystemTime::now()).unwrap();
    assert!(left > 29 * DAY && left < 30 * DAY, "{left:?}");

    // Advance the clock of this thread, on which both nodes run.
    skew::AHEAD.set(31 * DAY);
    assert_eq!(soon(to_b.ask(Greet::Name)).await, Ok("b".into()));
    b.shutdown().await;
    let (b, _) = start("b", of_b, &[&a]).await;
    let to_b = greeter(&a, &finds(&a, &b).await);
    assert!(soon(to_b.ask(Greet::Name)).await.is_err());
    let refused = "member/b link.refused wrong_certificate".to_owned();
    let events = heard.0.lock().unwrap().clone();
    assert!(events.contains(&refused), "{events:?}");
    assert!(a.counters().refused(Refusal::WrongCertificate) > 0);

    b.shutdown().await;
    let (b, _) = start("b", issue("b", 300), &[&a]).await;
    let to_b = greeter(&a, &finds(&a, &b).await);
    assert_eq!(soon(to_b.ask(Greet::Name)).await, Ok("b".into()));
    b.shutdown().await;
    a.shutdown().await;
    skew::AHEAD.set(Duration::ZERO);
}

#[tokio::test]
async fn gossip_streams_share_the_port_of_links() {
    let node = start("a", &[]).await;
    let mut stream = TcpStream::connect(node.local_addr()).await.unwrap();
    stream
        .write_all(&opening(true, &[1; NONCE_BYTES]))
        .await
        .unwrap();
    let mut answer = [0; NONCE_BYTES];
    soon(stream.read_exact(&mut answer)).await.unwrap();
    assert_ne!(answer, [0; NONCE_BYTES]);
    node.shutdown().await;
}

#[tokio::test]
async fn node_that_starts_on_a_closed_system_is_shut_down() {
    let system = System::new("a");
    system.shutdown().await;
    let node = Node::start(&system, config("a")).await.unwrap();
    assert!(node.agent().state().is_down());
    assert!(node.agent().stats().await.is_err());
}

#[tokio::test]
async fn stopped_node_does_not_duplicate_the_reports_of_its_successor() {
    let system = System::new("a");
    let reports = || {
        let metrics = system.metrics().read();
        let samples: usize = metrics.iter().map(|family| family.samples.len()).sum();
        let actions = system.actions().all();
        [samples, actions.len(), system.read_setups().len()]
    };
    let stopped = Node::start(&system, config("a")).await.unwrap();
    let of_one_node = reports();

    stopped.shutdown().await;
    let _successor = Node::start(&system, config("a")).await.unwrap();
    assert_eq!(reports(), of_one_node);
}

#[tokio::test]
async fn secondary_node_emits_no_system_events() {
    let other = start("other", &[]).await;
    let system = System::new("a");
    let heard = Arc::new(Heard::default());
    system.event_sink_or(|| heard.clone());

    let config = config("a").secondary().seeds([other.local_addr()]);
    let node = Node::start(&system, config).await.unwrap();
    soon(node.joined()).await.unwrap();
    node.cordon("test").await.unwrap();
    node.uncordon().await.unwrap();
    node.retire(Duration::ZERO).await;

    let mut heard = heard.0.lock().unwrap().clone();
    let paths = ["node ", "links ", "member/"];
    heard.retain(|event| paths.iter().any(|path| event.starts_with(path)));
    assert!(heard.is_empty(), "{heard:?}");
}
