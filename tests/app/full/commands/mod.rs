//! The supervision of commands: overload, hung and failing handlers, memory, and orderly stops.

mod failures;
mod hangs;
mod load;
mod logs;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use treewarden::app::{Admin, App, AppConfig, Call, CallError, Context, Entities, Stored};
use treewarden::runtime::{AskError, Failure, System};
use treewarden::testkit::{TestCluster, TestClusterBuilder, simulate};
use treewarden_test_support::{until, until_async};

/// Lets a test see and release the handlers.
#[derive(Clone, Default)]
struct Script {
    started: Arc<Mutex<Vec<String>>>,
    is_released: watch::Sender<bool>,
}

impl Script {
    fn runs(&self, text: &str) -> usize {
        self.started
            .lock()
            .unwrap()
            .iter()
            .filter(|started| *started == text)
            .count()
    }

    fn release(&self) {
        self.is_released.send_replace(true);
    }
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "noted", version = 1)]
struct Noted(String);

#[derive(Default)]
struct Desk(Vec<String>);

#[treewarden::entity(name = "desks", key = String, event = Noted)]
impl Desk {
    /// Stores the text, after doing what it says.
    pub async fn note(&self, text: String, cx: &mut Context<Self>) {
        let script = cx.resource::<Script>().clone();
        script.started.lock().unwrap().push(text.clone());
        cx.persist(Noted(text.clone()));
        if text.starts_with("hang") {
            let _ = script
                .is_released
                .subscribe()
                .wait_for(|is_released| *is_released)
                .await;
        }
        match &*text {
            "panic" => panic!("the handler is told to"),
            "log" => tracing::info!("in the handler"),
            "wait" => tokio::time::sleep(Duration::from_millis(20)).await,
            "compute" => std::thread::sleep(Duration::from_millis(100)),
            "block" => treewarden_test_support::until_blocking("the release", || {
                *script.is_released.borrow()
            }),
            "hang, then look up" => {
                let found = cx.of::<Tally>("t").add();
                let found = if cx.key() == "spawning" {
                    tokio::spawn(found.into_future()).await.unwrap()
                } else {
                    found.await
                };
                cx.persist(Noted(format!("{found:?}")));
            }
            _ => {}
        }
    }

    pub fn send(&self, to: String, texts: Vec<String>, cx: &mut Context<Self>) {
        for text in texts {
            cx.send(cx.of::<Self>(&to).note(text));
        }
    }

    pub fn remind(&self, text: String, cx: &mut Context<Self>) {
        cx.timer("t", Duration::ZERO, cx.myself().note(text));
    }

    pub fn notes(&self) -> Vec<String> {
        self.0.clone()
    }

    fn apply(&mut self, event: &Noted) {
        self.0.push(event.0.clone());
        assert_ne!(event.0, "panic in apply");
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "tally", version = 1)]
struct Tally(u32);

#[treewarden::entity(name = "tallies", key = String)]
impl Tally {
    pub fn add(&mut self) -> u32 {
        self.0 += 1;
        self.0
    }
}

struct Office {
    desks: Entities<Desk>,
    tallies: Entities<Tally>,
    admin: Admin,
}

type Cluster = TestCluster<Office>;

fn office(app: &mut App, script: &Script) -> Result<Office, Failure> {
    app.provide(script.clone());
    Ok(Office {
        desks: app.entities()?,
        tallies: app.entities()?,
        admin: app.admin(),
    })
}

async fn start(nodes: usize, configure: fn(AppConfig) -> AppConfig) -> (Cluster, Script) {
    let script = Script::default();
    let builder = TestClusterBuilder::new(nodes);
    let provided = script.clone();
    let starting = builder
        .configure(configure)
        .start(move |app| office(app, &provided));
    (starting.await.unwrap(), script)
}

fn note(app: &Cluster, key: &str, text: &str) -> Call<Desk, ()> {
    app.node(0).desks.of(key).note(text.into())
}

async fn notes(app: &Cluster, key: &str) -> Vec<String> {
    let call = app.node(0).desks.of(key).notes();
    call.timeout(Duration::from_secs(60)).await.unwrap()
}

fn spawn(call: Call<Desk, ()>) -> JoinHandle<Result<(), CallError>> {
    tokio::spawn(call.into_future())
}

/// Returns the sum of the samples that have this label.
fn metric(system: &System, name: &str, label: &str) -> usize {
    let families = system.metrics().read();
    let samples = families
        .iter()
        .filter(|family| family.name == name)
        .flat_map(|family| &family.samples);
    let samples = samples.filter(|sample| sample.labels.iter().any(|pair| pair.1 == label));
    samples.map(|sample| sample.value as usize).sum()
}

async fn until_queued(app: &Cluster, count: usize) {
    let queued = || metric(app.system(0), "entities_queued_messages", "desks");
    until("the calls are queued", || queued() >= count).await;
}

fn reports(system: &System, text: &str) -> bool {
    let problems = system.health().read();
    problems
        .iter()
        .any(|problem| problem.to_string().contains(text))
}
