//! Kubernetes: a mock that answers as its documentation says.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use serde_json::{Value, json};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{RootCertStore, ServerConfig, crypto::ring};
use treewarden_base::lease::{Lease, LeaseError};
use treewarden_leases::Access;
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::kubernetes::Kubernetes;

use crate::Coming;
use crate::mock::{Answers, Asked, Mock, Said, with_moving_clock};
use crate::proxy::answers_get_lost;

const TTL: Duration = Duration::from_secs(15);
const PATH: &str = "/apis/coordination.k8s.io/v1/namespaces/shop/leases";

struct State {
    version: u64,
    objects: HashMap<String, Value>,
    secret: String,
    /// So many requests are too many.
    busy: u32,
}

impl Default for State {
    fn default() -> Self {
        Self {
            version: 40,
            objects: HashMap::new(),
            secret: "Bearer s3cret".into(),
            busy: 0,
        }
    }
}

fn status(code: u16, reason: &str, message: &str, kind: &str) -> Said {
    let body = json!({
        "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure",
        "message": message, "reason": reason, "details": { "kind": kind }, "code": code,
    });
    Said::json(code, &body)
}

impl Answers for State {
    const SECRET: &'static str = "authorization";

    fn answer(&mut self, asked: Asked) -> Said {
        if asked.secret.as_deref() != Some(&self.secret) {
            return status(401, "Unauthorized", "Unauthorized", "");
        }
        if self.busy > 0 {
            self.busy -= 1;
            let mut said = status(429, "TooManyRequests", "too many requests", "");
            said.retry_after = Some(1);
            return said;
        }
        let Some(name) = asked.path.strip_prefix(PATH) else {
            return status(403, "Forbidden", "leases is forbidden", "leases");
        };
        let name = match asked.method.as_str() {
            "POST" => asked.body["metadata"]["name"].as_str().expect("a name"),
            _ => name.trim_start_matches('/'),
        };
        let found = self.objects.get(name);
        match (asked.method.as_str(), found) {
            ("GET", Some(object)) => Said::json(200, object),
            ("GET" | "PUT", None) => status(404, "NotFound", "not found", "leases"),
            ("POST", Some(_)) => status(409, "AlreadyExists", "already exists", "leases"),
            ("PUT", Some(object))
                if object["metadata"]["resourceVersion"]
                    != asked.body["metadata"]["resourceVersion"] =>
            {
                status(409, "Conflict", "the object has been modified", "leases")
            }
            ("POST" | "PUT", _) => self.store(name.to_owned(), asked.body),
            (method, _) => status(405, "MethodNotAllowed", method, ""),
        }
    }
}

impl State {
    fn store(&mut self, name: String, mut object: Value) -> Said {
        let spec = &object["spec"];
        let is_good_name = name.len() <= 253
            && name
                .bytes()
                .all(|c| matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.'));
        let is_good_time = spec["leaseDurationSeconds"]
            .as_i64()
            .is_none_or(|seconds| seconds > 0);
        if !is_good_name || !is_good_time {
            return status(422, "Invalid", "the object is invalid", "leases");
        }
        self.version += 1;
        object["metadata"]["resourceVersion"] = self.version.to_string().into();
        let said = Said::json(200, &object);
        self.objects.insert(name, object);
        said
    }
}

fn access(port: u16) -> Access {
    Access::at(format!("http://127.0.0.1:{port}")).token("s3cret")
}

fn leases(access: Access) -> Kubernetes {
    Kubernetes::new(access, "shop").expect("a good address")
}

impl Subject for Mock<State> {
    fn client(&self) -> Arc<dyn Lease> {
        Arc::new(leases(access(self.port)))
    }

    fn ttl(&self) -> Duration {
        TTL
    }

    is_a_mock!();

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        let mut state = self.state.lock().expect("no panic");
        let is_it = |object: &Value| object["metadata"]["annotations"]["treewarden/lease"] == name;
        let before = state.objects.len();
        state.objects.retain(|_, object| !is_it(object));
        let is_deleted = state.objects.len() < before;
        Box::pin(async move { is_deleted })
    }
}

#[tokio::test(start_paused = true)]
async fn kubernetes_conforms() {
    let mock = Mock::start(State::default(), None).await;
    with_moving_clock(conformance::run(&mock)).await;
}

#[tokio::test]
async fn an_answer_of_kubernetes_that_got_lost_is_found_again() {
    let mock = Mock::start(State::default(), None).await;
    answers_get_lost(mock.port, Duration::from_secs(6), |port| {
        Arc::new(leases(access(port)))
    })
    .await;
}

#[tokio::test]
async fn a_server_that_has_too_many_requests_is_asked_again_when_it_wants() {
    let mock = Mock::start(State::default(), None).await;
    mock.state.lock().expect("no panic").busy = 1;
    let start = std::time::Instant::now();
    leases(access(mock.port))
        .acquire("a", "me", TTL)
        .await
        .expect("a lease");
    assert!(start.elapsed() >= Duration::from_secs(1));
}

#[tokio::test]
async fn the_lease_of_another_program_is_respected() {
    let mock = Mock::start(State::default(), None).await;
    let foreign = json!({
        "metadata": { "name": "controller", "labels": { "team": "b" } },
        "spec": { "holderIdentity": "pod-1", "leaseDurationSeconds": 15 },
    });
    let store = |object| {
        mock.state
            .lock()
            .expect("no panic")
            .store("controller".into(), object)
    };
    store(foreign.clone());
    let leases = leases(access(mock.port)).prefix("").expect("a good prefix");
    assert_eq!(
        leases.acquire("controller", "me", TTL).await,
        Err(LeaseError::Held)
    );
    // As client-go gives a lease back.
    let mut free = foreign;
    free["spec"]["holderIdentity"] = "".into();
    store(free);
    leases
        .acquire("controller", "me", TTL)
        .await
        .expect("a lease");
    let state = mock.state.lock().expect("no panic");
    let object = &state.objects["controller"];
    assert_eq!(object["spec"]["holderIdentity"], "me");
    assert_eq!(object["metadata"]["labels"]["team"], "b");
}

#[tokio::test]
async fn missing_rights_are_told_with_the_role_that_is_needed() {
    let mock = Mock::start(State::default(), None).await;
    let elsewhere = Kubernetes::new(access(mock.port), "kube-system").expect("a good name");
    let refused = elsewhere.acquire("a", "me", TTL).await;
    let Err(LeaseError::Unavailable { why }) = refused else {
        panic!("{refused:?}");
    };
    assert!(why.contains("get, create and update"), "{why}");
}

/// A folder that is removed with it.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let folder = std::env::temp_dir().join(format!("treewarden-{name}-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("a folder");
        Self(folder)
    }

    fn write(&self, name: &str, text: &str) -> PathBuf {
        let file = self.0.join(name);
        std::fs::write(&file, text).expect("a file");
        file
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

#[tokio::test]
async fn a_token_that_is_replaced_in_its_file_is_used_from_then_on() {
    let mock = Mock::start(State::default(), None).await;
    let folder = Folder::new("token");
    let file = folder.write("token", "s3cret\n");
    let access = Access::at(format!("http://127.0.0.1:{}", mock.port)).token_file(&file);
    let leases = leases(access);
    let token = leases.acquire("a", "me", TTL).await.expect("a lease");
    mock.state.lock().expect("no panic").secret = "Bearer new".into();
    let refused = leases.acquire("a", "me", TTL).await;
    assert!(
        matches!(refused, Err(LeaseError::Unavailable { .. })),
        "{refused:?}"
    );
    folder.write("token", "new\n");
    assert_eq!(leases.acquire("a", "me", TTL).await, Ok(token));
}

#[tokio::test]
async fn a_server_and_a_client_show_certificates_of_an_authority_that_both_know() {
    let mut authority = CertificateParams::new([]).expect("no names");
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let key = KeyPair::generate().expect("a key");
    let authority = CertifiedIssuer::self_signed(authority, key).expect("an authority");
    let issue = |name: &str| {
        let key = KeyPair::generate().expect("a key");
        let params = CertificateParams::new([name.to_owned()]).expect("a name");
        let certificate = params.signed_by(&key, &authority).expect("a certificate");
        (certificate, key)
    };
    let mut roots = RootCertStore::empty();
    roots.add(authority.der().clone()).expect("a root");
    let provider = Arc::new(ring::default_provider());
    let clients = WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone());
    let (certificate, key) = issue("127.0.0.1");
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_client_cert_verifier(clients.build().expect("a verifier"))
        .with_single_cert(
            vec![certificate.der().clone()],
            PrivateKeyDer::try_from(key.serialize_der()).expect("a key"),
        )
        .expect("a certificate");
    let mock = Mock::start(State::default(), Some(TlsAcceptor::from(Arc::new(config)))).await;

    let folder = Folder::new("tls");
    let (certificate, key) = issue("client");
    let certificate = folder.write("client.pem", &certificate.pem());
    let key = folder.write("client.key", &key.serialize_pem());
    let trusted = folder.write("ca.pem", &authority.pem());
    let access = Access::at(format!("https://127.0.0.1:{}", mock.port)).token("s3cret");
    let short = Duration::from_secs(3);
    for (access, is_good) in [
        (access.clone(), false),
        (access.clone().authorities(&trusted), false),
        (
            access.authorities(&trusted).certificate(&certificate, &key),
            true,
        ),
    ] {
        // Those that fail are tried again for a third of the ttl; the good one may need as long.
        let ttl = if is_good { 2 * TTL } else { short };
        let asked = leases(access).acquire("a", "me", ttl).await;
        assert_eq!(asked.is_ok(), is_good, "{asked:?}");
    }
    let open = Access::at("http://127.0.0.1:1").authorities(&trusted);
    let error = Kubernetes::new(open, "shop").expect_err("no TLS");
    assert!(error.to_string().contains("https://"), "{error}");
    let missing = Access::at("https://127.0.0.1:1").authorities(folder.0.join("none.pem"));
    let error = Kubernetes::new(missing, "shop").expect_err("no such file");
    assert!(error.to_string().contains("none.pem"), "{error}");
}
