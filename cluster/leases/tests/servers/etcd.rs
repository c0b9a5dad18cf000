//! etcd: a server of our own.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use treewarden_base::lease::{Lease, LeaseError};
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::etcd::Etcd;
use treewarden_leases::{Access, TOKENS_FROM};

use crate::proxy::answers_get_lost;
use crate::{Coming, eventually};
use treewarden_test_support::process::{Process, installed, quoted};
use treewarden_test_support::{free_port, skip};

const TTL: Duration = Duration::from_secs(60);

struct Server {
    process: Process,
    port: u16,
}

impl Server {
    fn start() -> Option<Self> {
        let Some(etcd) = installed("/usr/bin/etcd") else {
            skip("etcd");
            return None;
        };
        let (etcd, port, peers) = (quoted(&etcd), free_port(), free_port());
        // Short elections allow a ttl of a second.
        let server = format!(
            "{etcd} --data-dir $folder/data --listen-client-urls http://127.0.0.1:{port} --advertise-client-urls http://127.0.0.1:{port} \
             --listen-peer-urls http://127.0.0.1:{peers} --initial-advertise-peer-urls http://127.0.0.1:{peers} \
             --initial-cluster default=http://127.0.0.1:{peers} --heartbeat-interval 50 --election-timeout 500"
        );
        let process = Process::start("true", &server, "KILL");
        Some(Self { process, port })
    }

    /// The server that most tests share.
    fn shared() -> Option<&'static Self> {
        static SHARED: OnceLock<Option<Server>> = OnceLock::new();
        SHARED.get_or_init(Self::start).as_ref()
    }

    /// A request of somebody else, as `curl` makes it.
    async fn post(&self, path: &str, body: &str) {
        let url = format!("http://127.0.0.1:{}{path}", self.port);
        let mut curl = tokio::process::Command::new("curl");
        let curl = curl.args([
            "--noproxy",
            "*",
            "-sS",
            "--fail-with-body",
            &url,
            "-d",
            body,
        ]);
        let output = curl.output().await.expect("curl runs");
        let said = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "{path}: {said}");
    }
}

fn access(port: u16) -> Access {
    Access::at(format!("http://127.0.0.1:{port}"))
}

fn leases(access: Access) -> Etcd {
    Etcd::new(access).expect("a good address")
}

impl Subject for Server {
    fn client(&self) -> Arc<dyn Lease> {
        Arc::new(leases(access(self.port)))
    }

    is_a_process!();

    fn slack(&self) -> Duration {
        // It looks for leases that are over twice a second.
        Duration::from_millis(1500)
    }

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        Box::pin(async move {
            use base64::Engine as _;
            let key = base64::engine::general_purpose::STANDARD
                .encode(format!("treewarden/leases/{name}"));
            self.post("/v3/kv/deleterange", &format!(r#"{{"key":"{key}"}}"#))
                .await;
            true
        })
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn etcd_conforms() {
    if let Some(server) = Server::start() {
        conformance::run(&server).await;
    }
}

#[tokio::test]
async fn an_answer_of_etcd_that_got_lost_is_found_again() {
    if let Some(server) = Server::shared() {
        answers_get_lost(server.port, Duration::from_secs(6), |port| {
            Arc::new(leases(access(port)))
        })
        .await;
    }
}

#[tokio::test]
async fn a_member_that_is_away_or_silent_is_left_for_the_next() {
    let Some(server) = Server::shared() else {
        return;
    };
    eventually(&leases(access(server.port)), "a member there").await;
    // Takes connections and never answers.
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0")
        .await
        .expect("a port");
    let silent = silent.local_addr().expect("an address").port();
    let (away, port) = (free_port(), server.port);
    let places =
        format!("http://127.0.0.1:{away},http://127.0.0.1:{silent},http://127.0.0.1:{port}");
    let leases = leases(Access::at(places));
    let ttl = Duration::from_secs(12);
    let mut tries = 0;
    let token = loop {
        tries += 1;
        match leases.acquire("a member away", "me", ttl).await {
            Ok(token) => break token,
            Err(error) => assert!(tries < 4, "{error}"),
        }
    };
    assert_eq!(leases.acquire("a member away", "me", ttl).await, Ok(token));
}

#[tokio::test]
async fn a_user_with_the_right_role_gets_leases_and_others_are_told_why_not() {
    let Some(server) = Server::start() else {
        return;
    };
    let open = leases(access(server.port));
    eventually(&open, "first").await;
    // A user is no harm while the server wants none.
    let known = || leases(access(server.port).password("app", "s3cret"));
    known().acquire("second", "me", TTL).await.expect("a lease");
    let prefix = r#""key":"dHJlZXdhcmRlbi9sZWFzZXMv","range_end":"dHJlZXdhcmRlbi9sZWFzZXMw""#;
    for (path, body) in [
        (
            "/v3/auth/user/add",
            r#"{"name":"root","password":"r00t"}"#.to_owned(),
        ),
        ("/v3/auth/role/add", r#"{"name":"root"}"#.to_owned()),
        (
            "/v3/auth/user/grant",
            r#"{"user":"root","role":"root"}"#.to_owned(),
        ),
        (
            "/v3/auth/user/add",
            r#"{"name":"app","password":"s3cret"}"#.to_owned(),
        ),
        (
            "/v3/auth/user/add",
            r#"{"name":"guest","password":"s3cret"}"#.to_owned(),
        ),
        ("/v3/auth/role/add", r#"{"name":"leases"}"#.to_owned()),
        (
            "/v3/auth/role/grant",
            format!(r#"{{"name":"leases","perm":{{"permType":"READWRITE",{prefix}}}}}"#),
        ),
        (
            "/v3/auth/user/grant",
            r#"{"user":"app","role":"leases"}"#.to_owned(),
        ),
        ("/v3/auth/enable", "{}".to_owned()),
    ] {
        server.post(path, &body).await;
    }
    let known = known();
    let token = known.acquire("third", "me", TTL).await.expect("a lease");
    // Logins are gone with the server.
    server.process.set_running(false);
    server.process.set_running(true);
    assert_eq!(eventually(&known, "third").await, token);
    known.release("third", "me", token).await.expect("released");
    let shown = format!("{known:?}");
    assert!(
        shown.contains("a login") && !shown.contains("s3cret"),
        "{shown}"
    );
    let guest = access(server.port).password("guest", "s3cret");
    let wrong = access(server.port).password("app", "wr0ng");
    for (access, hint) in [
        (access(server.port), "give a user"),
        (guest, "role"),
        (wrong, "check the user"),
    ] {
        let refused = leases(access).acquire("third", "me", TTL).await;
        let Err(LeaseError::Unavailable { why }) = refused else {
            panic!("{refused:?}");
        };
        assert!(why.contains(hint) && !why.contains("wr0ng"), "{why}");
    }
}

#[tokio::test]
async fn tokens_that_fell_are_raised_by_a_setting() {
    let Some(server) = Server::shared() else {
        return;
    };
    let before = leases(access(server.port)).tokens_from(TOKENS_FROM + 1000);
    let token = eventually(&before, "raised").await;
    // As after a restored backup: the same revision, lower than what was seen.
    let after = leases(access(server.port)).tokens_from(TOKENS_FROM + 2000);
    let raised = after.acquire("raised", "me", TTL).await.expect("a lease");
    assert_eq!(raised.0, token.0 + 1000);
}
