//! Tests that files from an earlier release stay readable, and keep their meaning.

use std::{
    collections::BTreeSet,
    fs, future, io,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
    time::Duration,
};

use treewarden_certs as certs;
use treewarden_cluster::{
    NodeConfig,
    agent::{Agent, DatagramTransport, ResolveFuture, Resolver},
    datagram::Key,
    membership::{Config, Lifeguard, Metadata},
    node::{Preset, Rejoin, Seed},
    partition::{
        DownAfter, DownAll, KeepMajority, KeepOldest, LeaseMajority, OfTwo, OnFlapping,
        StabilityWindow, StaticQuorum,
    },
    remote::LinkConfig,
    transport::Credentials,
};

const GOSSIP_KEY: &str = "52a4e721385fb7e3d76fc997852b2fce9081f3932d8371e4a6e23ee94628bfeb";

fn released() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/released/0.1.0/files")
}

/// Builds the configuration that `node.toml` describes.
fn node_a(dir: &Path) -> NodeConfig {
    let mut membership = Config::wan();
    membership.probe_interval = Duration::from_secs(2);
    membership.probe_timeout = Duration::from_millis(700);
    membership.indirect_probes = 4;
    membership.stream_fallback = false;
    membership.gossip_interval = Duration::from_millis(300);
    membership.gossip_fanout = 5;
    membership.retransmit_factor = 6;
    membership.suspicion_alpha = 2.0;
    membership.suspicion_beta = 8.5;
    membership.suspicion_confirmations = 2;
    membership.health_max = 7;
    membership.sync_interval = Duration::from_secs(6);
    membership.sync_packets_max = 9;
    membership.contact_interval = Duration::from_secs(4);
    membership.pause_threshold = Duration::from_millis(600);
    membership.tombstone_for = Duration::from_secs(7200);
    membership.leave_linger = Duration::from_secs(3);
    membership.packet_bytes_max = 1300;
    membership.members_max = 1000;
    membership.lifeguard = Lifeguard::NONE;
    let mut links = LinkConfig::default();
    links.window.messages = 100;
    links.window.bytes = 65_536;
    links.message_bytes_max = 1_048_576;
    links.queue_bytes_max = 131_072;
    links.asks_max = 200;
    links.channels_max = 300;
    links.connect_timeout = Duration::from_secs(6);
    links.handshakes_max = 32;
    links.ping_interval = Duration::from_secs(3);
    links.silence_max = Duration::from_secs(12);
    links.frame_timeout = Duration::from_secs(60);
    links.backoff_min = Duration::from_millis(60);
    links.backoff_max = Duration::from_secs(4);
    links.close_timeout = Duration::from_secs(1);
    let mut patience = StabilityWindow::new(Duration::from_secs(9));
    patience.restless = OnFlapping::DownAll;
    let majority = KeepMajority::new(patience).of_two(OfTwo::KeepOldest);
    NodeConfig::new("prod", "a")
        .preset(Preset::Wan)
        .listen("10.0.0.1:7946".parse().unwrap())
        .advertise("203.0.113.7:7946".parse().unwrap())
        .seeds([
            Seed::Addr("10.0.0.2:7946".parse().unwrap()),
            Seed::Host("nodes.example:7946".to_owned()),
            Seed::File(dir.join("seeds")),
        ])
        .key(Key::from_hex(GOSSIP_KEY).unwrap())
        .credentials(Credentials::from_dir(dir.join("certs"), "a").unwrap())
        .rejoin(Rejoin::Never)
        .metadata(Metadata {
            zone: "rack-3".to_owned(),
            roles: vec!["orders".to_owned(), "Zürich".to_owned()],
            values: [("version".to_owned(), "3.1".to_owned())].into(),
            health_percent: 50,
            ..Metadata::default()
        })
        .membership(membership)
        .links(links)
        .policy(majority.role("orders"))
}

/// A transport without a network, which records the destinations of datagrams.
#[derive(Clone, Default)]
struct Nowhere(Arc<Mutex<BTreeSet<SocketAddr>>>);

impl DatagramTransport for Nowhere {
    async fn readable(&self) -> io::Result<()> {
        future::pending().await
    }

    fn try_recv_from(&self, _buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        Err(io::ErrorKind::WouldBlock.into())
    }

    fn try_send_to(&self, datagram: &[u8], to: SocketAddr) -> io::Result<usize> {
        self.0.lock().unwrap().insert(to);
        Ok(datagram.len())
    }

    fn is_open(&self, _to: SocketAddr) -> bool {
        false
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok("10.0.0.1:7946".parse().unwrap())
    }
}

/// A resolver that maps each name to an address whose last byte is the name's length.
#[derive(Debug)]
struct Names;

impl Resolver for Names {
    fn resolve<'r>(&'r self, host_and_port: &'r str) -> ResolveFuture<'r> {
        let addr = SocketAddr::from(([10, 9, 9, host_and_port.len() as u8], 7946));
        Box::pin(future::ready(Ok(vec![addr])))
    }
}

/// Checks that a node with this configuration contacts exactly the `expected` seed addresses.
async fn tried(config: NodeConfig, expected: &BTreeSet<SocketAddr>) {
    let mut config = config.into_membership_alone().unwrap();
    config.resolver = Arc::new(Names);
    // The timing of the file is compared elsewhere. With it, trying all seeds takes seconds.
    config.membership = Config::local();
    let network = Nowhere::default();
    let agent = Agent::start_on(network.clone(), config).unwrap();
    let all_are_tried = async {
        while *network.0.lock().unwrap() != *expected {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    let in_time = tokio::time::timeout(Duration::from_secs(60), all_are_tried).await;
    assert!(in_time.is_ok(), "{:?}", network.0.lock().unwrap());
    assert_eq!(agent.stats().await.unwrap().seeds_failed, 0);
    agent.shutdown().await;
}

#[tokio::test]
async fn files_of_release_780f076_are_read_with_the_same_meaning() {
    let dir = released();
    let read = |name: &str| NodeConfig::from_file(dir.join(name)).unwrap();
    assert_eq!(
        format!("{:?}", read("node.toml")),
        format!("{:?}", node_a(&dir))
    );

    let plain = || {
        NodeConfig::new("prod", "b")
            .membership(Config::lan())
            .plaintext_links_on_loopback()
    };
    let patience = Preset::Lan.stable_after();
    let minute = Duration::from_secs(60);
    for (name, expected) in [
        (
            "static_quorum",
            plain().policy(StaticQuorum::new(3, patience).role("orders")),
        ),
        (
            "keep_oldest",
            plain().policy(KeepOldest::new(minute).even_if_alone()),
        ),
        (
            "lease_majority",
            plain().policy(LeaseMajority::new(patience).minority_waits(Duration::from_secs(3))),
        ),
        ("down_all", plain().policy(DownAll::new(24 * 60 * minute))),
        ("down_after", plain().policy(DownAfter::new(patience))),
    ] {
        let found = read(&format!("{name}.toml"));
        assert_eq!(format!("{found:?}"), format!("{expected:?}"), "{name}");
    }

    let seeds = [
        "10.0.0.2",
        "10.9.9.18",
        "10.0.0.3",
        "10.0.0.4",
        "::1",
        "10.9.9.17",
    ];
    let seeds = seeds.map(|ip| SocketAddr::new(ip.parse().unwrap(), 7946));
    tried(read("node.toml"), &seeds.into()).await;

    // The release's CA can issue a certificate for an additional node.
    let directory = treewarden_test_support::temp_dir();
    let scratch = directory.path().to_owned();
    for file in fs::read_dir(dir.join("certs")).unwrap() {
        let file = file.unwrap();
        fs::copy(file.path(), scratch.join(file.file_name())).unwrap();
    }
    let plan = certs::Plan {
        dir: scratch.clone(),
        cluster: None,
        nodes: vec!["a".to_owned(), "b".to_owned(), "c".to_owned()],
        days: 1,
    };
    let written = certs::write(&plan).unwrap();
    assert_eq!(
        written,
        ["c-key.pem", "c.pem"].map(|name| scratch.join(name))
    );
    for node in ["a", "b", "c"] {
        let credentials = Credentials::from_dir(&scratch, node).unwrap();
        assert_eq!(
            credentials.identity().uri(),
            format!("treewarden://prod/{node}")
        );
    }
}
