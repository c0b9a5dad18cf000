//! Each fault has its documented effect. Otherwise the other simulations would prove nothing.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, timeout};
use treewarden::app::Stored;
use treewarden::cluster::membership::State;
use treewarden::testkit::{NodeFault, TestCluster, TestClusterBuilder, simulate};
use treewarden_base::env::fs::{self, File};
use treewarden_base::env::net::TcpStream;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_test_support::until;

const SECOND: Duration = Duration::from_secs(1);

type Cluster = TestCluster<Option<SocketAddr>>;

async fn start(nodes: usize) -> Cluster {
    let starting = TestCluster::start(nodes, |app| Ok(app.node().map(|node| node.local_addr())));
    starting.await.unwrap()
}

/// Accesses a file on a thread of node 0.
async fn with_file<T: Send + 'static>(
    app: &Cluster,
    access: fn(&Path) -> io::Result<T>,
) -> io::Result<T> {
    let path = app.data_dir(0).join("file");
    let accessing = async move { spawn_blocking(move || access(&path)).await };
    app.spawn(0, accessing).await??
}

/// Writes ones durably, and then overwrites the second half with twos.
fn write(path: &Path) -> io::Result<()> {
    let file = File::create(path)?;
    file.write_all_at(&[1; 10_000], 0)?;
    file.sync_all()?;
    File::open(path.parent().unwrap())?.sync_all()?;
    file.write_all_at(&[2; 5_000], 5_000)
}

#[test]
fn kill_keeps_unsynced_bytes_and_a_power_loss_drops_or_tears_them() {
    simulate(async || {
        let mut app = start(1).await;
        let mut twos_after = async |fault| {
            with_file(&app, write).await.unwrap();
            app.inject(0, fault);
            app.repair(0).await.unwrap();
            let bytes = with_file(&app, |path| fs::read(path)).await.unwrap();
            assert_eq!((&bytes[..5_000], bytes.len()), (&[1; 5_000][..], 10_000));
            bytes.iter().filter(|&&byte| byte == 2).count()
        };
        assert_eq!(twos_after(NodeFault::Kill).await, 5_000);
        let mut kept = BTreeSet::new();
        while !kept.contains(&0) || kept.range(1..5_000).count() == 0 {
            kept.insert(twos_after(NodeFault::PowerLoss).await);
            // This reaches the time limit after 60 attempts.
            sleep(60 * SECOND).await;
        }
    });
}

#[test]
fn disk_faults_affect_writes_and_health_until_they_are_repaired() {
    simulate(async || {
        let mut app = start(1).await;
        sleep(SECOND / 2).await;
        for (fault, error, reason) in [
            (
                NodeFault::DiskFull,
                Some(ErrorKind::StorageFull),
                "the disk is full",
            ),
            (
                NodeFault::DiskFails,
                Some(ErrorKind::Other),
                "the disk returns errors",
            ),
            (NodeFault::DiskHangs, None, "the disk hangs"),
            (NodeFault::DiskSlow(10 * SECOND), None, "the disk hangs"),
        ] {
            app.inject(0, fault);
            let written = timeout(5 * SECOND, with_file(&app, write)).await;
            assert_eq!(written.ok().map(|result| result.unwrap_err().kind()), error);
            sleep(2 * SECOND).await;
            let problems = app.system(0).health().read();
            assert!(
                problems.iter().any(|problem| problem.reason == reason),
                "{problems:?}"
            );
            app.repair(0).await.unwrap();
            sleep(15 * SECOND).await;
            assert_eq!(app.system(0).health().read(), []);
            with_file(&app, write).await.unwrap();
        }
    });
}

#[test]
fn corruption_flips_one_bit() {
    fn stored(path: &Path) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        for entry in fs::read_dir(path.with_file_name("store"))? {
            bytes.extend(fs::read(entry?.path())?);
        }
        Ok(bytes)
    }

    simulate(async || {
        let mut app = start(1).await;
        sleep(10 * SECOND).await;
        let before = with_file(&app, stored).await.unwrap();
        app.inject(0, NodeFault::DiskCorrupt);
        let after = with_file(&app, stored).await.unwrap();
        let flipped = before
            .iter()
            .zip(after)
            .map(|(old, new)| (old ^ new).count_ones());
        assert_eq!(flipped.sum::<u32>(), 1);
    });
}

#[test]
fn network_faults_decide_whether_a_connection_opens() {
    /// Returns `None` if node 0 gets no response.
    async fn connect(cluster: &Cluster, to: SocketAddr) -> Option<Result<(), ErrorKind>> {
        let connecting = timeout(SECOND / 10, cluster.spawn(0, TcpStream::connect(to)));
        Some(
            connecting
                .await
                .ok()?
                .unwrap()
                .map(drop)
                .map_err(|error| error.kind()),
        )
    }

    crate::app::simulate_small(async || {
        let mut cluster = start(3).await;
        let to = cluster.node(1).unwrap();
        let bad = |delay, loss| NodeFault::BadNetwork { delay, loss };
        for (node, fault, expected) in [
            (0, NodeFault::CannotSendTo(2), Some(Ok(()))),
            (0, NodeFault::CannotSendTo(1), None),
            (0, NodeFault::NoTcpTo(2), Some(Ok(()))),
            (1, NodeFault::NoTcpTo(0), None),
            (1, NodeFault::NoTcp, None),
            (0, bad(Duration::ZERO, 1.0), None),
            (0, bad(1_000_000 * SECOND, 0.0), None),
            (1, NodeFault::CannotSend, None),
            (1, NodeFault::CannotReceive, None),
            (1, NodeFault::Isolated, None),
            (1, NodeFault::Pause, Some(Ok(()))),
            (1, NodeFault::Kill, Some(Err(ErrorKind::ConnectionRefused))),
            (1, NodeFault::PowerLoss, None),
        ] {
            cluster.inject(node, fault);
            assert_eq!(connect(&cluster, to).await, expected, "{fault:?}");
            cluster.repair(node).await.unwrap();
            assert_eq!(connect(&cluster, to).await, Some(Ok(())), "after {fault:?}");
        }
    });
}

#[test]
fn gossip_continues_without_tcp() {
    crate::app::simulate_small(async || {
        let starting = TestCluster::start(3, |app| Ok(app.node().unwrap().clone()));
        let mut cluster = starting.await.unwrap();
        cluster.inject(1, NodeFault::NoTcp);
        sleep(10 * SECOND).await;
        let members = cluster.node(0).members();
        let states: Vec<_> = members.iter().map(|member| member.state).collect();
        assert_eq!(states, [State::Alive; 2]);
    });
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter(u64);

#[treewarden::entity(name = "counters", key = u64)]
impl Counter {
    pub(crate) fn add(&mut self) {
        self.0 += 1;
    }
}

#[test]
fn database_faults_affect_the_stores_and_the_session_of_a_replica() {
    crate::app::simulate_small(async || {
        let builder = TestClusterBuilder::new(1).cluster_on_postgres("postgres://db");
        let starting =
            builder.start(|app| Ok((app.entities::<Counter>()?, app.sharding().unwrap().clone())));
        let mut cluster = starting.await.unwrap();
        let (counters, sharding) = cluster.node(0).clone();
        let latency = SECOND / 5;
        let is_slow = async || {
            let begun = Instant::now();
            counters.of(1).add().await.unwrap();
            begun.elapsed() >= latency
        };
        counters.of(1).add().await.unwrap();
        assert!(!is_slow().await);
        cluster.database().unwrap().set_latency(latency);
        assert!(is_slow().await);
        cluster.database().unwrap().set_latency(Duration::ZERO);
        cluster.inject(0, NodeFault::DatabaseSlow(latency));
        assert!(is_slow().await);

        for (fault, has_session) in [
            (NodeFault::NoDatabasePool, true),
            (NodeFault::NoDatabase, false),
        ] {
            cluster.inject(0, fault);
            sleep(5 * SECOND).await;
            assert!(counters.of(1).add().timeout(SECOND).await.is_err());
            assert_eq!(sharding.report().has_session, has_session, "{fault:?}");
            cluster.repair(0).await.unwrap();
            counters.of(1).add().await.unwrap();
        }
        assert!(!is_slow().await);
    });
}

#[test]
fn added_node_can_be_removed() {
    crate::app::simulate_small(async || {
        let mut cluster = start(3).await;
        let added = cluster.add().await.unwrap();
        until("it owns a key", || {
            (0..20).any(|key| cluster.owner(key) == Some(added))
        })
        .await;
        cluster.remove(added).await.unwrap();
        cluster.ready().await;
        assert_eq!(cluster.running(), [0, 1, 2]);
    });
}
