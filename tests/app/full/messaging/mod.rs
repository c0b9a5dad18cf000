//! Durable messages, idempotency keys, timers and outboxes.

mod activities;
mod attempts;
mod bulkheads;
mod clocks;
mod damage;
mod deploys;
mod distant;
mod fatal;
mod idempotency;
mod interventions;
mod messages;
mod outbox;
mod pauses;
mod pipelining;
mod schedules;
mod shares;
mod timers;

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{
    App, AppConfig, Context, Entities, EntityOptions, Outcome, Schedule, Stored, View,
};
use treewarden::persistence::Store;
use treewarden::persistence::storage::Files;
use treewarden::runtime::{ActionOrder, Failure, System};
use treewarden::testkit::{TestCluster, TestClusterBuilder};
use treewarden_test_support::until;

type Cluster = TestCluster<Entities<Probe>>;

/// Lets a test see and steer the handlers. It outlives the nodes.
#[derive(Clone, Default)]
struct Script(Arc<Mutex<Scripted>>);

#[derive(Default)]
struct Scripted {
    /// Each run of a handler, also one without an effect.
    runs: Vec<String>,
    failing: BTreeSet<String>,
    held: BTreeSet<String>,
    /// When the last outcome of an activity was handled.
    ended_at: Option<tokio::time::Instant>,
}

impl Script {
    fn with<R>(&self, change: impl FnOnce(&mut Scripted) -> R) -> R {
        change(&mut self.0.lock().unwrap())
    }

    fn runs(&self, text: &str) -> usize {
        self.with(|script| script.runs.iter().filter(|run| *run == text).count())
    }

    async fn run(&self, text: &str) {
        fatal::trip(text);
        self.with(|script| script.runs.push(text.into()));
        while self.with(|script| script.held.contains(text)) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let fails = self.with(|script| script.failing.contains(text));
        assert!(!fails, "{text} is scripted to fail");
    }
}

/// One effect of [`Probe::act`].
#[derive(Clone, Serialize, Deserialize)]
enum Step {
    Run(String),
    Note(String),
    /// Occupies the entity for this many seconds.
    Sleep(u64),
    Send(String, Vec<Step>),
    /// Sends itself twice: to new entities if this is true, or else to the same one.
    Multiply(bool),
    SendToLater(String),
    SendBytes(usize),
    SendUndecodable,
    /// It does not decode if `items` is empty, because the field is left out and has no default.
    Undecodable {
        #[serde(skip_serializing_if = "Vec::is_empty")]
        items: Vec<u8>,
    },
    Timer(String, u64, Vec<Step>),
    Periodic(String, u64, Vec<Step>),
    TimerForAnother,
    /// The timer runs `NoteTime`.
    TimerAt(String, std::time::SystemTime),
    Schedule(String, Schedule, Vec<Step>),
    NoteTime,
    Cancel(String),
    Deliver(String),
    DeliverInOrder(String),
    Activity(String, activities::Task),
    ActivityWithoutOutcome,
    CancelActivity(String),
    Delete,
    Tenant(String),
}

fn run(text: &str) -> Step {
    Step::Run(text.into())
}

fn note(text: impl ToString) -> Step {
    Step::Note(text.to_string())
}

fn send(to: &str, steps: impl Into<Vec<Step>>) -> Step {
    Step::Send(to.into(), steps.into())
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "text", version = 1)]
struct Text(#[serde(deserialize_with = "fatal::decode")] String);

#[derive(Default)]
struct Probe {
    notes: Vec<String>,
}

#[treewarden::entity(name = "probes", key = String, event = Text)]
impl Probe {
    pub async fn act(&self, steps: Vec<Step>, cx: &mut Context<Self>) {
        let ms = Duration::from_millis;
        for step in steps {
            match step {
                Step::Run(text) => cx.resource::<Script>().clone().run(&text).await,
                Step::Sleep(seconds) => tokio::time::sleep(Duration::from_secs(seconds)).await,
                Step::Note(text) => cx.persist(Text(text)),
                Step::Send(to, steps) => cx.send(cx.of::<Self>(to).act(steps)),
                Step::Multiply(spreads) => {
                    for suffix in if spreads { ["0", "1"] } else { [""; 2] } {
                        let to = cx.of::<Self>(format!("{}{suffix}", cx.key()));
                        cx.send(to.act(vec![Step::Multiply(spreads)]));
                    }
                }
                Step::SendToLater(to) => cx.send(cx.of::<Later>(to).count()),
                Step::SendBytes(count) => cx.send(cx.myself().act(vec![run(&"x".repeat(count))])),
                Step::SendUndecodable => {
                    let items = Vec::new();
                    cx.send(cx.myself().act(vec![Step::Undecodable { items }]));
                }
                Step::Undecodable { .. } => {}
                Step::Timer(name, delay, steps) => {
                    cx.timer(name, ms(delay), cx.myself().act(steps))
                }
                Step::Periodic(name, period, steps) => {
                    cx.periodic_timer(name, ms(period), cx.myself().act(steps));
                }
                Step::TimerForAnother => cx.timer("t", ms(1), cx.of::<Self>("other").act(vec![])),
                Step::TimerAt(name, time) => {
                    cx.timer_at(name, time, cx.myself().act(vec![Step::NoteTime]))
                }
                Step::Schedule(name, schedule, steps) => {
                    cx.schedule(name, &schedule, cx.myself().act(steps))
                }
                Step::NoteTime => cx.persist(Text(schedules::times(cx))),
                Step::Cancel(name) => cx.cancel_timer(name),
                Step::Deliver(text) => cx.deliver(Text(text)),
                Step::DeliverInOrder(text) => cx.deliver_in_order(Text(text)),
                Step::Activity(name, task) => {
                    cx.activity(name.clone(), activities::work, task, |probe, outcome| {
                        probe.ended(outcome, name)
                    })
                }
                Step::ActivityWithoutOutcome => activities::start_without_outcome(cx),
                Step::CancelActivity(name) => cx.cancel_activity(name),
                Step::Delete => cx.delete(),
                Step::Tenant(tenant) => cx.set_tenant(tenant),
            }
        }
    }

    pub fn ended(&self, outcome: Outcome<String>, name: String, cx: &mut Context<Self>) {
        cx.resource::<Script>()
            .with(|script| script.ended_at = Some(tokio::time::Instant::now()));
        cx.persist(Text(format!("{name}: {outcome:?}")));
    }

    /// Adds a note, and returns their number.
    pub fn append(&self, fields: HashMap<u32, u32>, cx: &mut Context<Self>) -> usize {
        cx.persist(Text(fields.len().to_string()));
        self.notes.len() + 1
    }

    pub fn notes(&self) -> Vec<String> {
        self.notes.clone()
    }

    fn apply(&mut self, event: &Text) {
        fatal::trip(&format!("apply {}", event.0));
        self.notes.push(event.0.clone());
    }
}

/// An entity type that only a later version of the program has.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "later", version = 1)]
struct Later(u32);

#[treewarden::entity(name = "later", key = String)]
impl Later {
    pub fn count(&mut self, cx: &mut Context<Self>) {
        self.0 += 1;
        cx.send(cx.of::<Probe>(cx.key()).act(vec![note(self.0)]));
    }
}

/// Adds probes that are passivated almost at once.
fn probes(app: &mut App, script: &Script) -> Result<Entities<Probe>, Failure> {
    app.provide(script.clone());
    Ok(app.entities_with(EntityOptions::new().idle_after(Duration::from_millis(50)))?)
}

/// Adds a view of each probe's notes. The note `wide` adds a mebibyte.
fn joined_notes(app: &mut App, probes: &Entities<Probe>) -> Result<View<Probe, Text>, Failure> {
    Ok(
        app.view(probes, "notes", |row: &mut Option<Text>, _, Text(note)| {
            fatal::trip(&format!("view of {note}"));
            let times = if note == "wide" { 1 << 18 } else { 1 };
            row.get_or_insert(Text(String::new())).0 += &note.repeat(times);
        })?,
    )
}

async fn start() -> (Cluster, Script) {
    start_with(|config| config).await
}

async fn start_with(configure: fn(AppConfig) -> AppConfig) -> (Cluster, Script) {
    let script = Script::default();
    let builder = TestClusterBuilder::new(1);
    let provided = script.clone();
    let starting = builder
        .configure(configure)
        .start(move |app| probes(app, &provided));
    (starting.await.unwrap(), script)
}

async fn act(app: &Cluster, key: &str, steps: impl Into<Vec<Step>>) {
    app.node(0).of(key).act(steps.into()).await.unwrap();
}

async fn notes(app: &Cluster, key: &str) -> Vec<String> {
    app.node(0).of(key).notes().await.unwrap()
}

async fn crash(app: &mut Cluster) {
    app.kill(0);
    app.restart(0).await.unwrap();
}

/// Returns the sum of a metric's samples for one queue, or of all samples if `queue` is empty.
fn metric(system: &System, name: &str, queue: &str) -> f64 {
    let families = system.metrics().read();
    let family = families.iter().find(|family| family.name == name).unwrap();
    let samples = family.samples.iter();
    let samples = samples
        .filter(|sample| queue.is_empty() || sample.labels.iter().any(|label| label.1 == queue));
    samples.map(|sample| sample.value).sum()
}

async fn until_metric(app: &Cluster, name: &str, queue: &str, value: u32) {
    let what = format!("{name} of {queue} is {value}");
    until(&what, || {
        metric(app.system(0), name, queue) == f64::from(value)
    })
    .await;
}

async fn until_notes(app: &Cluster, key: &str, count: usize) -> Vec<String> {
    treewarden_test_support::until_some("the notes", async || {
        Some(notes(app, key).await).filter(|notes| notes.len() >= count)
    })
    .await
}

async fn operate(app: &Cluster, queue: &str, verb: &str, value: &str) -> Result<String, Failure> {
    operate_on(app.system(0), queue, verb, value).await
}

/// Returns the details of the health problems of a part of the app.
fn problem(system: &System, part: &str) -> Option<String> {
    let mut problems = system.health().read();
    problems.retain(|problem| problem.component == format!("app/test/{part}"));
    (!problems.is_empty()).then(|| {
        problems
            .into_iter()
            .filter_map(|problem| problem.detail)
            .collect()
    })
}

async fn operate_on(
    system: &System,
    queue: &str,
    verb: &str,
    value: &str,
) -> Result<String, Failure> {
    let actions = system.actions().all();
    let path = format!("app/test/{queue}");
    let action = actions
        .iter()
        .find(|action| *action.path == path && action.verb == verb);
    let order = ActionOrder::by("test").value(value);
    action.expect("the action is offered").act(order).await
}

/// Returns the report that an entity's page shows.
async fn report(app: &Cluster, key: &str) -> serde_json::Value {
    let actions = app.system(0).actions().all();
    let action = actions
        .iter()
        .find(|action| &*action.path == "entities/probes" && action.verb == "status");
    let report = action
        .unwrap()
        .act(ActionOrder::by("test").value(key))
        .await;
    serde_json::from_str(&report.unwrap()).unwrap()
}

/// Stops the process, and counts the events in the journals of all ranges with this name.
async fn stored_events(app: &mut Cluster, name: &str) -> u64 {
    app.stop(0).await;
    let files = Files::at(app.data_dir(0).join("store"));
    let store = Store::open(files).await.unwrap();
    let journals = store.journals("$range/").into_iter();
    let journals = journals.filter(|journal| journal.ends_with(name));
    let journals: Vec<_> = journals.map(|name| store.journal(name)).collect();
    assert!(!journals.is_empty(), "no journal is named {name}");
    let events = journals.iter();
    let events = events.map(|journal| journal.last_sequence() + 1 - journal.first_sequence());
    let events = events.sum();
    store.close().await.unwrap();
    app.restart(0).await.unwrap();
    events
}
