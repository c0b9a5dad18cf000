//! Leases from a real ZooKeeper.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use treewarden_base::lease::{Lease, LeaseError};
use treewarden_leases::Access;
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::zookeeper::ZooKeeper;

use super::fixture::proxy::answers_get_lost;
use super::fixture::{Coming, eventually};
use treewarden_test_support::process::{Process, installed, quoted};
use treewarden_test_support::{free_port, skip};

const TTL: Duration = Duration::from_secs(60);

struct Server {
    process: Process,
    port: u16,
    /// The Java command line, to which the caller appends a ZooKeeper main class.
    java: String,
}

impl Server {
    fn start() -> Option<Self> {
        let jar = installed("/usr/share/java/zookeeper.jar");
        let Some((jar, java)) = jar.zip(installed("/usr/bin/java")) else {
            skip("ZooKeeper");
            return None;
        };
        let jars = jar.parent().expect("a folder");
        // ZooKeeper's jar refers to the other jars by their installed paths. Unpacked jars are in
        // its own directory instead, so they are listed explicitly.
        let classes = [
            "zookeeper",
            "zookeeper-jute",
            "slf4j-api",
            "slf4j-nop",
            "metrics-core",
            "snappy-java",
            "netty-handler",
            "netty-transport",
            "netty-buffer",
            "netty-common",
            "commons-cli",
            "commons-io",
        ];
        let classes = classes.map(|class| jars.join(format!("{class}.jar")).display().to_string());
        let port = free_port();
        let prepare = format!(
            "printf 'tickTime=500\\ndataDir=%s/data\\nclientPortAddress=127.0.0.1\\nclientPort={port}\\nadmin.enableServer=false\\n' $folder >$folder/zoo.cfg"
        );
        let java = format!(
            "{} -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '{}' org.apache.zookeeper",
            quoted(&java),
            classes.join(":")
        );
        let server = format!("{java}.server.ZooKeeperServerMain $folder/zoo.cfg");
        let process = Process::start(&prepare, &server, "KILL");
        Some(Self {
            process,
            port,
            java,
        })
    }

    /// The server that most tests share.
    fn shared() -> Option<&'static Self> {
        static SHARED: OnceLock<Option<Server>> = OnceLock::new();
        match SHARED.get_or_init(Self::start) {
            Some(server) => Some(server),
            // This reports the skip for each test.
            None => Self::start().and(None),
        }
    }
}

fn access(port: u16) -> Access {
    Access::at(format!("127.0.0.1:{port}"))
}

fn leases(access: Access) -> ZooKeeper {
    ZooKeeper::new(access).expect("a good address")
}

impl Subject for Server {
    fn client(&self) -> Arc<dyn Lease> {
        Arc::new(leases(access(self.port)))
    }

    fn ttl(&self) -> Duration {
        Duration::from_secs(1)
    }

    fn set_running(&self, is_running: bool) -> Coming<'_, bool> {
        self.process.set_running(is_running);
        Box::pin(async { true })
    }

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        let java = &self.java;
        let port = self.port;
        let node = name.replace('/', "%2F");
        let delete = format!(
            "exec {java}.ZooKeeperMain -server 127.0.0.1:{port} delete '/treewarden/leases/{node}'"
        );
        Box::pin(async move {
            let deleted = tokio::process::Command::new("sh")
                .args(["-c", &delete])
                .output()
                .await;
            deleted.expect("a shell").status.success()
        })
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn zookeeper_conforms() {
    if let Some(server) = Server::start() {
        eventually(&leases(access(server.port)), "started").await;
        conformance::run(&server).await;
    }
}

#[tokio::test]
async fn retry_recovers_from_a_lost_zookeeper_response() {
    if let Some(server) = Server::shared() {
        answers_get_lost(server.port, Duration::from_secs(3), |port| {
            Arc::new(leases(access(port)))
        })
        .await;
    }
}

#[tokio::test]
async fn other_users_cannot_access_the_leases_of_a_user() {
    let Some(server) = Server::shared() else {
        return;
    };
    let leases = |access| leases(access).folder("/closed").expect("a good path");
    let own = leases(access(server.port).password("app", "s3cret"));
    eventually(&own, "a").await;
    let refused = leases(access(server.port)).acquire("a", "me", TTL).await;
    let Err(LeaseError::Unavailable { why }) = refused else {
        panic!("{refused:?}");
    };
    assert!(why.contains("belongs to the user"), "{why}");
    let again = leases(access(server.port).password("app", "s3cret"));
    again.acquire("a", "me", TTL).await.expect("a lease");
}

#[tokio::test]
async fn chroot_prefixes_all_paths_and_must_exist() {
    let Some(server) = Server::shared() else {
        return;
    };
    let address = format!(
        "127.0.0.1:{},127.0.0.1:{}/apps/shop",
        free_port(),
        server.port
    );
    let inside = leases(Access::at(address));
    let outside = leases(access(server.port));
    eventually(&outside, "chrooted").await;
    let refused = inside.acquire("chrooted", "inside", TTL).await;
    let Err(LeaseError::Unavailable { why }) = refused else {
        panic!("{refused:?}");
    };
    assert!(
        why.contains("the chroot /apps/shop does not exist"),
        "{why}"
    );

    let at = |path| leases(access(server.port)).folder(path).expect(path);
    eventually(&at("/apps/shop"), "creates the chroot").await;
    let token = inside
        .acquire("chrooted", "me", TTL)
        .await
        .expect("a lease");
    let same = at("/apps/shop/treewarden/leases");
    assert_eq!(same.acquire("chrooted", "me", TTL).await, Ok(token));
    assert_eq!(
        same.acquire("chrooted", "you", TTL).await,
        Err(LeaseError::Held)
    );
}
