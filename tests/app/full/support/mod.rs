//! Deploys with pending work, the history of an entity, an operator's repairs, and workflows.

mod comparison;
mod deploys;
mod history;
mod input;
mod repairs;
mod replies;
mod steps;
#[allow(
    unreachable_pub,
    reason = "the book shows it as a program would write it"
)]
mod trip;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::sleep;
use treewarden::app::prelude::*;
use treewarden::resilience::backoff::{BackoffConfig, Jitter};
use treewarden::runtime::ActionOrder;
use treewarden::testkit::{TestCluster, TestClusterBuilder};

use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);
const DAY: Duration = Duration::from_secs(86_400);
const CHARGES: &str = "app/test/activity/charge";

/// The outside systems. They outlive the nodes.
#[derive(Clone, Default)]
struct World(Arc<Mutex<Outside>>);

#[derive(Default)]
struct Outside {
    /// Each request with its idempotency key.
    calls: Vec<(String, String)>,
    down: BTreeSet<&'static str>,
}

impl World {
    /// Takes a second. Returns `false` if the request is declined.
    async fn call(&self, request: &str, key: impl ToString + Send) -> Result<bool, ActivityError> {
        self.0
            .lock()
            .unwrap()
            .calls
            .push((request.into(), key.to_string()));
        sleep(SECOND).await;
        if self.0.lock().unwrap().down.contains(request) {
            return Err(format!("{request} answered 503").into());
        }
        Ok(request != "charge 999")
    }

    fn set_down(&self, requests: &[&'static str]) {
        self.0.lock().unwrap().down = requests.iter().copied().collect();
    }

    fn calls(&self) -> Vec<(String, String)> {
        self.0.lock().unwrap().calls.clone()
    }

    /// Returns the requests that a receiver acts on, which ignores a repeated key.
    fn effects(&self) -> Vec<String> {
        let mut keys = BTreeSet::new();
        let first = self
            .calls()
            .into_iter()
            .filter(|(_, key)| keys.insert(key.clone()));
        first.map(|(request, _)| request).collect()
    }
}

async fn charge(cx: ActivityContext, cents: u64) -> Result<u64, ActivityError> {
    cx.resource::<World>()
        .call("bank", cx.idempotency_key())
        .await?;
    Ok(cents)
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "bill", version = 1)]
struct Bill {
    credit: u64,
    outcomes: Vec<Outcome<u64>>,
}

#[treewarden::entity(name = "bills", key = String)]
impl Bill {
    pub fn pay(&self, cx: &mut Context<Self>) {
        cx.activity("payment", charge, 500, BillClient::paid);
    }

    pub fn pay_as(&self, cx: &mut Context<Self>, name: String) {
        cx.activity(name, charge, 500, BillClient::paid);
    }

    pub fn pay_in_steps(&self, cx: &mut Context<Self>) {
        cx.activity("payment", steps::hang_in_charge, 500, BillClient::paid);
    }

    pub fn cancel_payment(&self, cx: &mut Context<Self>) {
        cx.cancel_activity("payment");
    }

    pub fn paid(&mut self, outcome: Outcome<u64>) {
        self.outcomes.push(outcome);
    }

    pub fn credit(&mut self, cents: u64) -> u64 {
        self.credit += cents;
        self.credit
    }

    pub fn ask(&self, cx: &mut Context<Self>, other: String) {
        cx.request(cx.of::<Self>(other).credit(1), BillClient::paid);
    }

    pub fn ask_all(&self, cx: &mut Context<Self>) {
        let calls = ["x", "y"].map(|other| cx.of::<Self>(other).credit(1));
        cx.request_all(calls, BillClient::gathered);
    }

    pub fn gathered(&self, _outcome: Outcome<Vec<u64>>) {}

    pub fn render(&self, bytes: usize) -> String {
        "x".repeat(bytes)
    }

    pub fn fetch(&self, cx: &mut Context<Self>, bytes: usize) {
        cx.request(cx.of::<Self>("x").render(bytes), BillClient::fetched);
    }

    pub fn fetched(&self, _outcome: Outcome<String>) {}

    pub fn plan(&self, cx: &mut Context<Self>, count: u32, delay: Duration) {
        for number in 0..count {
            cx.timer(format!("t{number}"), delay, cx.myself().remind());
        }
    }

    pub fn remind(&self) {}

    pub fn get(&self) -> Self {
        self.clone()
    }
}

/// Some releases do not have this type of bills.
type Cluster = TestCluster<Option<Entities<Bill>>>;
type Built = Result<Option<Entities<Bill>>, Failure>;

fn add_bills(app: &mut App) -> Built {
    let bills = app.entities_with(EntityOptions::new().command_history(true))?;
    app.expose_to_operators(&bills, "credit")?;
    app.expose_to_operators(&bills, "get")?;
    Ok(Some(bills))
}

/// Starts an app while the bank is down.
async fn start(builder: TestClusterBuilder, options: ActivityOptions) -> (Cluster, World) {
    let world = World::default();
    world.set_down(&["bank"]);
    let provided = world.clone();
    let starting = builder.start(move |app| {
        app.provide(provided.clone());
        app.activity_with("charge", options.clone(), charge)?;
        add_bills(app)
    });
    (starting.await.unwrap(), world)
}

fn single() -> TestClusterBuilder {
    TestClusterBuilder::new(1)
}

fn on_postgres() -> TestClusterBuilder {
    single().configure(|config| config.database_url("postgres://simulated"))
}

/// Returns options with exactly an hour between the attempts.
fn hourly() -> ActivityOptions {
    let backoff = BackoffConfig::default()
        .first(HOUR)
        .cap(HOUR)
        .jitter(Jitter::None);
    ActivityOptions::new().backoff(backoff.build().unwrap())
}

async fn deploy(app: &mut Cluster, world: &World, release: fn(&mut App) -> Built) {
    let world = world.clone();
    app.stop(0).await;
    let restarting = app.restart_with(0, move |app| {
        app.provide(world.clone());
        release(app)
    });
    restarting.await.unwrap();
}

fn bill(app: &Cluster, key: &str) -> BillClient {
    app.node(0).as_ref().unwrap().of(key)
}

async fn outcomes(app: &Cluster, key: &str) -> Vec<Outcome<u64>> {
    bill(app, key).get().await.unwrap().outcomes
}

async fn act(app: &Cluster, path: &str, verb: &str, value: &str) -> Result<String, Failure> {
    let mut actions = app.system(0).actions_at(path).into_iter();
    let action = actions.find(|action| action.verb == verb).unwrap();
    action.act(ActionOrder::by("eve").value(value)).await
}

async fn report(app: &Cluster, key: &str) -> Value {
    let report: Value = act(app, "entities/bills", "status", key)
        .await
        .unwrap()
        .parse()
        .unwrap();
    assert_eq!(report["gaps"], json!([]));
    report
}

/// Returns the row of an entity's only activity.
async fn row(app: &Cluster, key: &str) -> Value {
    report(app, key).await["outgoing"]["listed"][0].take()
}

/// Returns a line for each entry of a history, the oldest first.
async fn timeline(app: &Cluster, key: &str) -> Vec<String> {
    let line = |entry: &Value| {
        let fields = ["name", "origin", "source", "outcome", "error"].iter();
        fields
            .filter_map(|field| entry[field].as_str())
            .collect::<Vec<_>>()
            .join(" ")
    };
    report(app, key).await["history"]
        .as_array()
        .unwrap()
        .iter()
        .rev()
        .map(line)
        .collect()
}

#[track_caller]
fn assert_has(whole: impl ToString, part: &str) {
    let whole = whole.to_string();
    assert!(whole.contains(part), "{part:?} is missing in {whole}");
}
