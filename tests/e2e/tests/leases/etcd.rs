//! Leases from a real etcd, through its JSON gateway and over gRPC with client certificates.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use base64::{Engine as _, engine::general_purpose::STANDARD as BASE64};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use treewarden_base::lease::{Lease, LeaseError};
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::etcd::Etcd;
use treewarden_leases::{Access, TOKENS_FROM};
use treewarden_test_support::process::{Process, installed, quoted};
use treewarden_test_support::{free_port, skip};

use super::fixture::certificates::Authority;
use super::fixture::proxy::answers_get_lost;
use super::fixture::{Coming, eventually};

const TTL: Duration = Duration::from_secs(60);

struct Server {
    process: Process,
    port: u16,
    /// This port requires a client certificate.
    tls_port: u16,
    authority: Authority,
}

impl Server {
    fn start() -> Option<Self> {
        let Some(etcd) = installed("/usr/bin/etcd") else {
            skip("etcd");
            return None;
        };
        let etcd = quoted(&etcd);
        let port = free_port();
        let tls_port = free_port();
        let peers = free_port();
        let authority = Authority::new();
        let (certificate, key) = authority.issue("etcd");
        let files = [("ca", authority.file()), ("pem", certificate), ("key", key)];
        let copy = |(name, file)| {
            let text = std::fs::read_to_string(file).expect("it was written");
            format!("echo '{text}' >$folder/{name}\n")
        };
        let clients = format!("http://127.0.0.1:{port},https://127.0.0.1:{tls_port}");
        let peers = format!("http://127.0.0.1:{peers}");
        // Short elections allow a TTL of one second.
        let server = format!(
            "{etcd} --data-dir $folder/data --heartbeat-interval 50 --election-timeout 500 \
             --listen-client-urls {clients} --advertise-client-urls {clients} \
             --listen-peer-urls {peers} --initial-advertise-peer-urls {peers} \
             --initial-cluster default={peers} --bcrypt-cost 4 --client-cert-auth \
             --trusted-ca-file $folder/ca --cert-file $folder/pem --key-file $folder/key"
        );
        Some(Self {
            process: Process::start(&files.map(copy).concat(), &server, "KILL"),
            port,
            tls_port,
            authority,
        })
    }

    /// Returns the server that most tests share.
    fn shared() -> Option<&'static Self> {
        static SHARED: OnceLock<Option<Server>> = OnceLock::new();
        match SHARED.get_or_init(Self::start) {
            Some(server) => Some(server),
            // This reports the skip for each test.
            None => Self::start().and(None),
        }
    }

    /// Returns access to a TLS port with a certificate that has this common name.
    fn certified(&self, port: u16, name: &str) -> Access {
        let (certificate, key) = self.authority.issue(name);
        let access = Access::at(format!("https://127.0.0.1:{port}"));
        access
            .authorities(self.authority.file())
            .certificate(certificate, key)
    }

    /// Sends an operator's request to the gateway, and returns the response.
    async fn post(&self, path: &str, token: &str, body: Value) -> Value {
        let body = body.to_string();
        let length = body.len();
        let mut response = String::new();
        let token = if token.is_empty() {
            ""
        } else {
            &format!("Authorization: {token}\r\n")
        };
        let request = format!(
            "POST /v3/{path} HTTP/1.0\r\nHost: 127.0.0.1\r\n{token}Content-Length: {length}\r\n\r\n{body}"
        );
        let mut stream = TcpStream::connect(("127.0.0.1", self.port))
            .await
            .expect(path);
        stream.write_all(request.as_bytes()).await.expect(path);
        stream.read_to_string(&mut response).await.expect(path);
        let (head, body) = response.split_once("\r\n\r\n").expect(path);
        assert!(head.contains(" 200 "), "{path}: {response}");
        serde_json::from_str(body).expect(path)
    }

    /// Creates the user `app` with the role from the book, and `guest` without a role.
    async fn enable_authentication(&self) {
        eventually(&leases(access(self.port)), "started").await;
        let key = BASE64.encode("treewarden/leases/");
        let end = BASE64.encode("treewarden/leases0");
        let permission = json!({ "permType": "READWRITE", "key": key, "range_end": end });
        for (path, body) in [
            ("user/add", json!({ "name": "root", "password": "r00t" })),
            ("user/add", json!({ "name": "app", "password": "s3cret" })),
            ("user/add", json!({ "name": "guest", "password": "s3cret" })),
            ("role/add", json!({ "name": "root" })),
            ("role/add", json!({ "name": "leases" })),
            (
                "role/grant",
                json!({ "name": "leases", "perm": permission }),
            ),
            ("user/grant", json!({ "user": "root", "role": "root" })),
            ("user/grant", json!({ "user": "app", "role": "leases" })),
            ("enable", json!({})),
        ] {
            self.post(&format!("auth/{path}"), "", body).await;
        }
    }
}

fn access(port: u16) -> Access {
    Access::at(format!("http://127.0.0.1:{port}"))
}

fn leases(access: Access) -> Etcd {
    Etcd::new(access).expect("a good address")
}

/// A server whose clients all use one configuration.
struct Configured {
    server: Server,
    access: Access,
    is_authenticated: bool,
}

impl Subject for Configured {
    fn client(&self) -> Arc<dyn Lease> {
        Arc::new(leases(self.access.clone()))
    }

    fn ttl(&self) -> Duration {
        // A round trip may take a sixth of this, including a TLS handshake or a login.
        Duration::from_secs(if self.is_authenticated { 4 } else { 1 })
    }

    fn set_running(&self, is_running: bool) -> Coming<'_, bool> {
        self.server.process.set_running(is_running);
        Box::pin(async { true })
    }

    fn slack(&self) -> Duration {
        // etcd checks for expired leases twice a second.
        Duration::from_millis(1500)
    }

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        Box::pin(async move {
            let root = json!({ "name": "root", "password": "r00t" });
            let login = if self.is_authenticated {
                self.server.post("auth/authenticate", "", root).await
            } else {
                Value::Null
            };
            let token = login["token"].as_str().unwrap_or_default();
            let key = json!({ "key": BASE64.encode(format!("treewarden/leases/{name}")) });
            self.server.post("kv/deleterange", token, key).await;
            true
        })
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn etcd_conforms() {
    let Some(server) = Server::start() else {
        return;
    };
    let access = access(server.port);
    let is_authenticated = false;
    eventually(&leases(access.clone()), "started").await;
    conformance::run(&Configured {
        server,
        access,
        is_authenticated,
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn etcd_conforms_with_the_user_from_a_client_certificate() {
    let Some(server) = Server::start() else {
        return;
    };
    server.enable_authentication().await;
    let access = server.certified(server.tls_port, "app");
    let is_authenticated = true;
    conformance::run(&Configured {
        server,
        access,
        is_authenticated,
    })
    .await;
}

#[tokio::test]
async fn retry_recovers_from_a_lost_etcd_response() {
    if let Some(server) = Server::shared() {
        answers_get_lost(server.port, Duration::from_secs(3), |port| {
            Arc::new(leases(access(port)))
        })
        .await;
    }
}

#[tokio::test]
async fn client_fails_over_from_a_down_or_silent_member() {
    let Some(server) = Server::shared() else {
        return;
    };
    // This member accepts connections and never responds.
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let silent = listener.local_addr().expect("an address").port();
    let (certificate, key) = server.authority.issue("failover");
    let list = |scheme, port| {
        [free_port(), silent, port]
            .map(|port| format!("{scheme}://127.0.0.1:{port}"))
            .join(",")
    };
    let grpc = Access::at(list("https", server.tls_port)).authorities(server.authority.file());
    for (name, access) in [
        ("gateway", Access::at(list("http", server.port))),
        ("grpc", grpc.certificate(certificate, key)),
    ] {
        let leases = leases(access);
        let acquire = async || {
            leases
                .acquire(name, "me", Duration::from_secs(3))
                .await
                .is_ok()
        };
        treewarden_test_support::until_async("the last member is reached", acquire).await;
    }
}

#[tokio::test]
async fn client_certificate_works_through_a_proxy_without_grpc() {
    let Some(server) = Server::shared() else {
        return;
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let proxy = listener.local_addr().expect("an address").port();
    let acceptor = server.authority.acceptor();
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let accepting = acceptor.accept(client);
            tokio::spawn(async move {
                let mut etcd = TcpStream::connect(("127.0.0.1", server.port)).await?;
                tokio::io::copy_bidirectional(&mut accepting.await?, &mut etcd).await
            });
        }
    });
    let token = eventually(&leases(server.certified(proxy, "proxied")), "proxied").await;
    // Both protocols see the same lease.
    let grpc = leases(server.certified(server.tls_port, "direct"));
    assert_eq!(eventually(&grpc, "proxied").await, token);
}

#[tokio::test]
async fn user_needs_the_right_role_and_errors_say_so() {
    let Some(server) = Server::start() else {
        return;
    };
    let certified = server.certified(server.tls_port, "guest");
    // A password is harmless while authentication is disabled. It overrides the common name.
    let clients = [access(server.port), certified.clone()];
    let clients = clients.map(|access| leases(access.password("app", "s3cret")));
    for client in &clients {
        eventually(client, "before").await;
    }
    server.enable_authentication().await;
    for (client, name) in clients.iter().zip(["gateway", "grpc"]) {
        let token = client.acquire(name, "me", TTL).await.expect(name);
        // A restart invalidates all logins.
        server.process.set_running(false);
        server.process.set_running(true);
        assert_eq!(eventually(client, name).await, token);
        client.release(name, "me", token).await.expect(name);
        let shown = format!("{client:?}");
        assert!(
            shown.contains("a login") && !shown.contains("s3cret"),
            "{shown}"
        );
    }
    for (access, hint) in [
        (access(server.port), "give a user"),
        (access(server.port).password("guest", "s3cret"), "role"),
        (
            access(server.port).password("app", "wr0ng"),
            "check the user",
        ),
        (certified.clone(), "common name"),
        (certified.password("app", "wr0ng"), "check the user"),
    ] {
        let refused = leases(access).acquire("third", "me", TTL).await;
        let Err(LeaseError::Unavailable { why }) = refused else {
            panic!("{refused:?}");
        };
        assert!(why.contains(hint) && !why.contains("wr0ng"), "{why}");
    }
}

#[tokio::test]
async fn tokens_from_compensates_for_lowered_revisions() {
    let Some(server) = Server::shared() else {
        return;
    };
    let before = leases(access(server.port)).tokens_from(TOKENS_FROM + 1000);
    let token = eventually(&before, "raised").await;
    let after = leases(access(server.port)).tokens_from(TOKENS_FROM + 2000);
    assert_eq!(eventually(&after, "raised").await.0, token.0 + 1000);
}
