//! Leases from a mock of Consul that follows Consul's documentation.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::Instant;
use treewarden_base::lease::{Lease, LeaseError};
use treewarden_leases::Access;
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::consul::{Consul, TTL_MAX};

use super::fixture::Coming;
use super::fixture::proxy::answers_get_lost;
use super::mock::{Answers, Asked, Mock, Said};

const SECRET: &str = "s3cret";
const TTL: Duration = Duration::from_secs(10);

#[derive(Default)]
struct State {
    index: u64,
    sessions: HashMap<String, Session>,
    keys: HashMap<String, Key>,
    /// The end of the lock delay of each key.
    delayed: HashMap<String, Instant>,
    /// The number of upcoming requests that fail because there is no leader.
    leaderless: u32,
}

struct Session {
    ttl: Duration,
    lock_delay: Duration,
    ends: Instant,
}

#[derive(Clone)]
struct Key {
    value: Value,
    session: Option<String>,
    created: u64,
    modified: u64,
    locked: u64,
}

impl Answers for State {
    const SECRET: &'static str = "x-consul-token";

    fn answer(&mut self, asked: Asked) -> Said {
        if asked.secret.as_deref() != Some(SECRET) {
            return Said::text(403, "Permission denied");
        }
        if self.leaderless > 0 {
            self.leaderless -= 1;
            return Said::text(500, "No cluster leader");
        }
        self.index += 1;
        self.end_sessions();
        let (path, _) = asked.path.split_once('?').unwrap_or((&asked.path, ""));
        match path
            .trim_start_matches("/v1/")
            .split('/')
            .collect::<Vec<_>>()[..]
        {
            ["txn"] => self.transaction(&asked.body[0]["KV"]),
            ["session", "create"] => self.create(&asked.body),
            ["session", "renew", id] => match self.sessions.get_mut(id) {
                Some(session) => {
                    session.ends = Instant::now() + 2 * session.ttl;
                    let ttl = format!("{}s", session.ttl.as_secs());
                    Said::json(
                        200,
                        &json!([{ "ID": id, "TTL": ttl, "Behavior": "delete" }]),
                    )
                }
                None => Said::text(404, format!("Session id '{id}' not found")),
            },
            ["session", "destroy", id] => {
                self.end(id, Instant::now());
                Said::text(200, "true")
            }
            _ => Said::text(404, "Invalid URL path: not a recognized HTTP API endpoint"),
        }
    }
}

/// Parses a Consul duration. Only whole seconds are supported.
fn seconds(text: &Value) -> Duration {
    let seconds = text
        .as_str()
        .and_then(|text| text.strip_suffix('s')?.parse().ok());
    Duration::from_secs(seconds.expect("a duration in seconds"))
}

impl State {
    fn create(&mut self, body: &Value) -> Said {
        let ttl = seconds(&body["TTL"]);
        let lock_delay = seconds(&body["LockDelay"]);
        if !(10..=86_400).contains(&ttl.as_secs()) || !(1..=60).contains(&lock_delay.as_secs()) {
            return Said::text(400, "Invalid Session TTL or lock delay");
        }
        assert_eq!(
            (&body["Behavior"], &body["NodeChecks"]),
            (&json!("delete"), &json!([]))
        );
        let id = format!("session-{}", self.index);
        let session = Session {
            ttl,
            lock_delay,
            // Consul may double a session's TTL.
            ends: Instant::now() + 2 * ttl,
        };
        self.sessions.insert(id.clone(), session);
        Said::json(200, &json!({ "ID": id }))
    }

    /// Ends a session, deletes its keys, and starts their lock delay.
    fn end(&mut self, id: &str, at: Instant) {
        let Some(session) = self.sessions.remove(id) else {
            return;
        };
        let is_held = |key: &Key| key.session.as_deref() == Some(id);
        for (name, _) in self.keys.extract_if(|_, key| is_held(key)) {
            self.delayed.insert(name, at + session.lock_delay);
        }
    }

    fn end_sessions(&mut self) {
        let now = Instant::now();
        let over = self
            .sessions
            .iter()
            .filter(|(_, session)| session.ends <= now);
        let over: Vec<_> = over
            .map(|(id, session)| (id.clone(), session.ends))
            .collect();
        for (id, at) in over {
            self.end(&id, at);
        }
    }

    fn transaction(&mut self, operation: &Value) -> Said {
        let name = operation["Key"].as_str().expect("a key").to_owned();
        let found = self.keys.get(&name).cloned();
        let done = match operation["Verb"].as_str().expect("a verb") {
            "get" => found.ok_or_else(|| format!("key {name:?} doesn't exist")),
            "lock" => self.lock(&name, found, operation),
            "delete-cas" => match found {
                Some(key) if operation["Index"] == key.modified => {
                    self.keys.remove(&name);
                    return Said::json(200, &json!({ "Results": [], "Errors": null }));
                }
                _ => Err(format!("failed to delete key {name:?}, index is stale")),
            },
            verb => Err(format!("unknown verb {verb}")),
        };
        match done {
            Ok(key) => {
                let mut entry = json!({
                    "LockIndex": key.locked, "Key": name, "Flags": 0, "Value": key.value,
                    "CreateIndex": key.created, "ModifyIndex": key.modified,
                });
                if let Some(session) = key.session {
                    entry["Session"] = session.into();
                }
                if operation["Verb"] != "get" {
                    entry["Value"] = Value::Null;
                }
                Said::json(
                    200,
                    &json!({ "Results": [{ "KV": entry }], "Errors": null }),
                )
            }
            Err(what) => {
                let errors = json!([{ "OpIndex": 0, "What": what }]);
                Said::json(409, &json!({ "Results": null, "Errors": errors }))
            }
        }
    }

    fn lock(&mut self, name: &str, found: Option<Key>, operation: &Value) -> Result<Key, String> {
        let session = operation["Session"].as_str().expect("a session");
        if self
            .delayed
            .get(name)
            .is_some_and(|until| *until > Instant::now())
        {
            return Err(format!("failed to lock key {name:?} due to lock delay"));
        }
        if !self.sessions.contains_key(session) {
            return Err(format!("invalid session {session:?}"));
        }
        let index = self.index;
        let (created, locked) = match found {
            Some(Key {
                session: Some(_), ..
            }) => {
                return Err(format!("failed to lock key {name:?}, lock is already held"));
            }
            Some(key) => (key.created, key.locked + 1),
            None => (index, 1),
        };
        let key = Key {
            value: operation["Value"].clone(),
            session: Some(session.to_owned()),
            created,
            modified: index,
            locked,
        };
        self.keys.insert(name.to_owned(), key.clone());
        Ok(key)
    }
}

fn leases(port: u16) -> Consul {
    let access = Access::at(format!("http://127.0.0.1:{port}")).token(SECRET);
    Consul::new(access).expect("a good address")
}

impl Subject for Mock<State> {
    fn client(&self) -> Arc<dyn Lease> {
        Arc::new(leases(self.port))
    }

    fn ttl(&self) -> Duration {
        TTL
    }

    fn ttl_max(&self) -> Duration {
        TTL_MAX
    }

    fn slack(&self) -> Duration {
        // A session lasts twice its TTL, and the lock delay follows.
        2 * TTL
    }

    is_a_mock!();

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        let mut state = self.state.lock().expect("no panic");
        let deleted = state.keys.remove(&format!("treewarden/leases/{name}"));
        Box::pin(async move { deleted.is_some() })
    }
}

#[tokio::test(start_paused = true)]
async fn consul_conforms() {
    let mock = Mock::start(State::default(), None).await;
    mock.with_moving_clock(conformance::run(&mock)).await;
}

#[tokio::test]
async fn retry_recovers_from_a_lost_consul_response() {
    let mock = Mock::start(State::default(), None).await;
    answers_get_lost(mock.port, TTL, |port| Arc::new(leases(port))).await;
}

#[tokio::test]
async fn lock_delay_applies_to_an_ended_session_but_not_to_a_release() {
    let mock = Mock::start(State::default(), None).await;
    let leases = leases(mock.port);
    let token = leases.acquire("a", "me", TTL).await.expect("a lease");
    leases.release("a", "me", token).await.expect("released");
    leases.acquire("a", "you", TTL).await.expect("a lease");
    {
        let mut state = mock.state.lock().expect("no panic");
        assert_eq!(state.sessions.len(), 1, "a session is left behind");
        // The session ends long before its TTL, as when an operator destroys it or its node leaves.
        let sessions: Vec<_> = state.sessions.keys().cloned().collect();
        for session in sessions {
            state.end(&session, Instant::now());
        }
    }
    assert_eq!(leases.acquire("a", "me", TTL).await, Err(LeaseError::Held));
}

#[tokio::test(start_paused = true)]
async fn granted_ttl_is_protected_when_the_session_ends_early() {
    let mock = Mock::start(State::default(), None).await;
    let leases = leases(mock.port);
    mock.with_moving_clock(async {
        for seconds in [10, 60, 61, 120] {
            let name = seconds.to_string();
            let ttl = Duration::from_secs(seconds);
            let asked = Instant::now();
            match leases.acquire(&name, "me", ttl).await {
                Err(LeaseError::Unavailable { why }) if seconds > 60 => {
                    assert!(why.contains("use at most 60s"), "{why}");
                }
                granted => {
                    granted.expect("a lease");
                    let mut state = mock.state.lock().expect("no panic");
                    let key = format!("treewarden/leases/{name}");
                    let session = state.keys[&key].session.clone().expect("it is locked");
                    state.end(&session, asked);
                    assert!(state.delayed[&key] >= asked + ttl, "{ttl:?}");
                }
            }
        }
    })
    .await;
}

#[tokio::test]
async fn request_is_retried_during_a_leader_election() {
    let mock = Mock::start(State::default(), None).await;
    let leases = leases(mock.port);
    mock.state.lock().expect("no panic").leaderless = 3;
    leases.acquire("a", "me", TTL).await.expect("a lease");
}

#[test]
fn a_password_is_refused_and_not_ignored() {
    let access = Access::at("http://127.0.0.1:1").password("app", "s3cret");
    let error = Consul::new(access).expect_err("no tokens").to_string();
    assert!(
        error.contains("give a token") && !error.contains("s3cret"),
        "{error}"
    );
}

#[tokio::test]
async fn token_without_permissions_gets_a_clear_error() {
    let mock = Mock::start(State::default(), None).await;
    let access = Access::at(format!("http://127.0.0.1:{}", mock.port)).token("wr0ng");
    let leases = Consul::new(access).expect("a good address");
    let refused = leases.acquire("a", "me", TTL).await;
    let Err(LeaseError::Unavailable { why }) = refused else {
        panic!("{refused:?}");
    };
    assert!(
        why.contains("needs write") && !why.contains("wr0ng"),
        "{why}"
    );
}
