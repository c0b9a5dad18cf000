//! Leases from a mock of the Kubernetes API server that follows its documentation.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use treewarden_base::lease::{Lease, LeaseError};
use treewarden_leases::Access;
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::kubernetes::Kubernetes;

use super::fixture::Coming;
use super::fixture::certificates::Authority;
use super::fixture::proxy::answers_get_lost;
use super::mock::{Answers, Asked, Mock, Said};

const TTL: Duration = Duration::from_secs(15);
const PATH: &str = "/apis/coordination.k8s.io/v1/namespaces/shop/leases";

struct State {
    version: u64,
    objects: HashMap<String, Value>,
    secret: String,
    /// The number of upcoming requests that are throttled.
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
    mock.with_moving_clock(conformance::run(&mock)).await;
}

#[tokio::test]
async fn retry_recovers_from_a_lost_kubernetes_response() {
    let mock = Mock::start(State::default(), None).await;
    answers_get_lost(mock.port, Duration::from_secs(3), |port| {
        Arc::new(leases(access(port)))
    })
    .await;
}

#[tokio::test]
async fn throttled_request_is_retried_after_the_requested_delay() {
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
    // Releases the lease in the way that client-go does.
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
async fn permission_error_names_the_required_role() {
    let mock = Mock::start(State::default(), None).await;
    let elsewhere = Kubernetes::new(access(mock.port), "kube-system").expect("a good name");
    let refused = elsewhere.acquire("a", "me", TTL).await;
    let Err(LeaseError::Unavailable { why }) = refused else {
        panic!("{refused:?}");
    };
    assert!(why.contains("get, create and update"), "{why}");
}

#[tokio::test]
async fn rotated_token_file_is_used_for_the_next_request() {
    let mock = Mock::start(State::default(), None).await;
    let directory = treewarden_test_support::temp_dir();
    let file = directory.path().join("token");
    std::fs::write(&file, "s3cret\n").expect("a file");
    let access = Access::at(format!("http://127.0.0.1:{}", mock.port)).token_file(&file);
    let leases = leases(access);
    let token = leases.acquire("a", "me", TTL).await.expect("a lease");
    mock.state.lock().expect("no panic").secret = "Bearer new".into();
    let refused = leases.acquire("a", "me", TTL).await;
    assert!(
        matches!(refused, Err(LeaseError::Unavailable { .. })),
        "{refused:?}"
    );
    std::fs::write(&file, "new\n").expect("a file");
    assert_eq!(leases.acquire("a", "me", TTL).await, Ok(token));
}

#[tokio::test]
async fn mutual_tls_works_with_a_shared_authority() {
    let authority = Authority::new();
    let mock = Mock::start(State::default(), Some(authority.acceptor())).await;
    let (certificate, key) = authority.issue("client");
    let trusted = authority.file();
    // The files and the token are as a Windows editor saves them.
    for file in [&certificate, &key, &trusted] {
        let text = std::fs::read_to_string(file).expect("it was written");
        std::fs::write(file, format!("\u{feff}{}", text.replace('\n', "\r\n"))).expect("a file");
    }
    let access = Access::at(format!("https://127.0.0.1:{}", mock.port)).token("\u{feff}s3cret\r\n");
    let short = Duration::from_secs(1);
    for (access, is_good) in [
        (access.clone(), false),
        (access.clone().authorities(&trusted), false),
        (
            access.authorities(&trusted).certificate(&certificate, &key),
            true,
        ),
    ] {
        // A failing request is retried for a third of the TTL.
        let ttl = if is_good { 4 * TTL } else { short };
        let asked = leases(access).acquire("a", "me", ttl).await;
        assert_eq!(asked.is_ok(), is_good, "{asked:?}");
    }
    let open = Access::at("http://127.0.0.1:1").authorities(&trusted);
    let error = Kubernetes::new(open, "shop").expect_err("no TLS");
    assert!(error.to_string().contains("https://"), "{error}");
    let missing = Access::at("https://127.0.0.1:1").authorities(trusted.with_file_name("none.pem"));
    let error = Kubernetes::new(missing, "shop").expect_err("no such file");
    assert!(error.to_string().contains("none.pem"), "{error}");
}
