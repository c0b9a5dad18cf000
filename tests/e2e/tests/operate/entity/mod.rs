//! "Why is this entity stuck?", answered from any node: its report, its page and its trace.

mod page;
pub(super) mod repair;
mod report;
mod trace;

use std::{
    collections::BTreeMap,
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    sync::{Arc, Mutex},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use treewarden::{
    app::{App, Context, Delivery, Entities, NotDelivered, Stored},
    testkit::{TestCluster, simulate},
};
use treewarden_runtime::{ActionOrder, Failure, MessageContext, System};
use treewarden_test_support::{until, until_async, until_some};

type Cluster = TestCluster<Entities<Basket>>;

/// Lets a test see and steer the handlers. It outlives the nodes.
#[derive(Default)]
struct World {
    is_repaired: bool,
    /// The context of each successful run, by its text.
    runs: BTreeMap<String, Vec<MessageContext>>,
}

#[derive(Clone, Default)]
struct Script(Arc<Mutex<World>>);

impl Script {
    /// Returns whether the run succeeds.
    fn run(&self, text: &str) -> bool {
        let mut world = self.0.lock().unwrap();
        let succeeds = world.is_repaired || !text.starts_with("bad");
        let context = succeeds.then(|| MessageContext::inherited().unwrap_or_default());
        world.runs.entry(text.into()).or_default().extend(context);
        succeeds
    }

    fn runs(&self, text: &str) -> Vec<MessageContext> {
        self.0
            .lock()
            .unwrap()
            .runs
            .get(text)
            .cloned()
            .unwrap_or_default()
    }

    fn repair(&self) {
        self.0.lock().unwrap().is_repaired = true;
    }
}

#[derive(Clone, Serialize, Deserialize)]
enum Step {
    /// Stores the text. It panics if that starts with `bad`.
    Note(String),
    Send(String, Vec<Step>),
    Every(u64, Vec<Step>),
    /// It becomes a dead letter if it starts with `bad`.
    Mail(String),
    /// Sends itself this many times in a row.
    Loop(u32),
    Hang,
}

fn note(text: &str) -> Step {
    Step::Note(text.into())
}

fn mail(text: &str) -> Step {
    Step::Mail(text.into())
}

fn send(to: &str, step: Step) -> Step {
    Step::Send(to.into(), vec![step])
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "mail", version = 1)]
struct Mail(String);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "basket", version = 1)]
struct Basket {
    notes: Vec<String>,
}

/// It has the name of the carts of the other tests, which cannot read its data.
#[treewarden::entity(name = "carts", key = String)]
impl Basket {
    pub async fn work(&mut self, steps: Vec<Step>, cx: &mut Context<Self>) {
        for step in steps {
            match step {
                Step::Note(text) => {
                    if !cx.resource::<Script>().run(&text) {
                        // Unlike `panic!`, this prints no backtrace at each attempt.
                        std::panic::resume_unwind(Box::new("no such <img> item"));
                    }
                    self.notes.push(text);
                }
                Step::Send(to, steps) => cx.send(cx.of::<Self>(to).work(steps)),
                Step::Every(ms, steps) => {
                    cx.periodic_timer("remind", Duration::from_millis(ms), cx.myself().work(steps))
                }
                Step::Mail(text) => cx.deliver(Mail(text)),
                Step::Loop(0) => {}
                Step::Loop(left) => {
                    cx.send(cx.myself().work(vec![note("loop"), Step::Loop(left - 1)]))
                }
                Step::Hang => std::future::pending().await,
            }
        }
    }
}

fn build(app: &mut App, script: Script) -> Result<Entities<Basket>, Failure> {
    app.provide(script.clone());
    app.outbox("mail", async move |mail: Delivery<Mail>| {
        if script.run(&mail.message.0) {
            Ok(())
        } else {
            Err(NotDelivered::permanent("the address is unknown"))
        }
    })?;
    Ok(app.entities()?)
}

async fn start(nodes: usize) -> (Cluster, Script) {
    let script = Script::default();
    let provided = script.clone();
    let cluster = TestCluster::start(nodes, move |app| build(app, provided.clone()));
    (cluster.await.unwrap(), script)
}

async fn key_on(cluster: &Cluster, node: usize, prefix: &str) -> String {
    until_some("the node owns a key", async || {
        let mut keys = (0..100).map(|number| format!("{prefix}{number}"));
        keys.find(|key| cluster.owner(key) == Some(node))
    })
    .await
}

/// Runs the steps once, also on a machine that is too busy for the first attempt.
async fn work(cluster: &Cluster, key: &str, steps: &[Step]) {
    let once = BuildHasherDefault::<DefaultHasher>::new().hash_one(json!(steps));
    let call = || {
        cluster
            .node(0)
            .of(key)
            .work(steps.into())
            .idempotency_key(once.to_string())
    };
    until_async("the call succeeds", async || call().await.is_ok()).await;
}

async fn act(system: &System, path: &str, verb: &str, value: &str) -> Result<String, Failure> {
    let action = system
        .actions_at(path)
        .into_iter()
        .find(|action| action.verb == verb);
    action
        .expect("it is offered")
        .act(ActionOrder::by("test").value(value))
        .await
}

async fn inspect(system: &System, key: &str) -> Value {
    act(system, "entities/carts", "inspect", key)
        .await
        .unwrap()
        .parse()
        .unwrap()
}

/// Runs an action that a report offers for one of its items.
async fn choose(system: &System, item: &Value, verb: &str) -> String {
    let mut actions = item["actions"].as_array().unwrap().iter();
    let action = actions.find(|action| action["verb"] == verb).unwrap();
    let [path, value] = ["path", "value"].map(|field| action[field].as_str().unwrap());
    act(system, path, verb, value).await.unwrap()
}

/// Lets virtual time pass.
async fn pass(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

#[track_caller]
fn assert_has(whole: &impl ToString, parts: &[&str]) {
    let whole = whole.to_string();
    for part in parts {
        assert!(whole.contains(part), "{part} is missing in {whole}");
    }
}
