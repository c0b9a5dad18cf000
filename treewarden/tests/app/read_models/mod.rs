//! Read models of an app, in views and in PostgreSQL.

mod indexes;
mod postgres;
mod views;

use std::fmt::Debug;
use std::fs;
use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use treewarden::app::{Context, Entities, Stored};
use treewarden::persistence::storage::Files;
use treewarden::persistence::{Expected, NewEvent, Store};
use treewarden::runtime::ActionOrder;
use treewarden::testkit::TestCluster;
use treewarden_test_support::until_some;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "account", version = 1)]
enum AccountEvent {
    Deposited(i64),
    Closed,
}

#[derive(Default)]
struct Account;

#[treewarden::entity(name = "accounts", key = String, event = AccountEvent)]
impl Account {
    fn apply(&mut self, _: &AccountEvent) {}

    pub fn deposit(&self, cx: &mut Context<Self>, cents: i64) {
        cx.persist(AccountEvent::Deposited(cents));
    }

    pub fn close(&self, cx: &mut Context<Self>) {
        cx.persist(AccountEvent::Closed);
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "profile", version = 1)]
struct Profile(String);

#[treewarden::entity(name = "profiles", key = u64)]
impl Profile {
    pub fn rename(&mut self, name: String) {
        self.0 = name;
    }
}

fn keys(count: usize) -> Vec<String> {
    (0..count).map(|number| format!("a{number:03}")).collect()
}

/// Repeats a request until it succeeds. On a busy machine, a node can lose its ranges at any time.
async fn retry<T, E: Debug, F>(request: impl Fn() -> F) -> T
where
    F: IntoFuture<Output = Result<T, E>>,
{
    let attempt = async || {
        let result = request().await;
        result
            .inspect_err(|error| eprintln!("retrying: {error:?}"))
            .ok()
    };
    until_some("a request succeeds", attempt).await
}

async fn deposit(accounts: &Entities<Account>, keys: &[String], cents: i64) {
    static CALLS: AtomicU64 = AtomicU64::new(0);
    let id = &CALLS.fetch_add(1, Ordering::Relaxed).to_string();
    let call = |key| retry(move || accounts.of(key).deposit(cents).idempotency_key(id));
    join_all(keys.iter().map(call)).await;
}

/// Runs an operator's action on node 0.
async fn act<T: Send + 'static>(app: &TestCluster<T>, path: &str, verb: &str, value: &str) {
    let mut offered = app.system(0).actions_at(path).into_iter();
    let action = offered.find(|action| action.verb == verb).expect(verb);
    let order = ActionOrder::by("operator").value(value);
    action.act(order).await.unwrap();
}

/// Opens the store of a single process that is stopped.
async fn open_store<T: Send + 'static>(app: &TestCluster<T>) -> Store {
    let dir = app.data_dir(0).join("store");
    Store::open(Files::at(dir)).await.unwrap()
}

/// Replaces the store of a single process with a new one that has the same journals, except `lost`.
/// This is what a restore of a logical backup does.
async fn restore_without<T: Send + 'static>(app: &mut TestCluster<T>, lost: &str) {
    app.stop(0).await;
    let (dir, aside) = (app.data_dir(0).join("store"), app.data_dir(0).join("old"));
    fs::rename(&dir, &aside).unwrap();
    let old = Store::open(Files::at(aside)).await.unwrap();
    let new = open_store(app).await;
    for name in old.journals("").into_iter().filter(|name| &**name != lost) {
        let (from, to) = (old.journal(name.clone()), new.journal(name));
        if let Some(state) = from.snapshot(u64::MAX).await.unwrap() {
            let state = NewEvent::new(&state.name, state.version, &state.payload);
            to.put(Expected::Any, state).await.unwrap();
            continue;
        }
        let mut replay = from.replay(..);
        while let Some(events) = replay.next().await.unwrap() {
            let events = events.iter();
            let events: Vec<_> = events
                .map(|it| NewEvent::new(it.name, it.version, it.payload))
                .collect();
            to.append(Expected::Any, &events).await.unwrap();
        }
    }
    old.close().await.unwrap();
    new.close().await.unwrap();
    app.restart(0).await.unwrap();
}
