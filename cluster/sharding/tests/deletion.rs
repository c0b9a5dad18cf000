//! Listing, inspecting, deleting and purging the entities of a cluster that is assembled by hand.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures_util::TryFutureExt;
use serde::{Deserialize, Serialize};
use treewarden_base::lease::Token;
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_entities::{Entities, Kind, ShardId};
use treewarden_persistence::actor::{
    CodecError, Effects, EventSourced, PersistentOptions, StateEffects, StateStored, Stored,
};
use treewarden_persistence::storage::{SimulatedDisk, Storage};
use treewarden_persistence::timers::Timers;
use treewarden_runtime::{ActionOrder, Failure, Init, Reply};
use treewarden_sharding::{AdminError, ShardedReminders, Sharding, Stores};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_support::temp_dir;
use treewarden_volumes::{Volumes, VolumesConfig};

use crate::lab::{Counter, Lab, SAFETY_NET, drain, soon, start_node, until};

const LATER: Duration = Duration::from_secs(24 * 3600);
/// An event with this text can be written, but not read.
const UNREADABLE: &str = "unreadable";

struct Diary(Timers<Msg>);

#[derive(Serialize, Deserialize)]
enum Msg {
    /// Also sets a timer.
    Write(String, Reply<()>),
    /// Returns the notes and the number of timers.
    Read(Reply<(Vec<String>, usize)>),
    Crash,
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/diary";
    const VERSION: u32 = 1;
}

#[derive(Clone, Default)]
struct Note(String);

impl From<Note> for Msg {
    fn from(_: Note) -> Self {
        Self::Crash
    }
}

impl Stored for Note {
    fn format(&self) -> (&'static str, u32) {
        ("note", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend(self.0.as_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        match str::from_utf8(bytes)? {
            UNREADABLE => Err("the test cannot read this note".into()),
            text => Ok(Self(text.into())),
        }
    }
}

impl EventSourced for Diary {
    type Msg = Msg;
    type Event = Note;
    type State = Vec<String>;
    type Error = Failure;

    fn apply(notes: &mut Vec<String>, note: &Note) {
        notes.push(note.0.clone());
    }

    async fn handle(
        &mut self,
        msg: Msg,
        notes: &Vec<String>,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Write(text, reply) => {
                cx.timer(&mut self.0, &*text, LATER)?;
                cx.persist(Note(text));
                cx.reply(reply, ());
            }
            Msg::Read(reply) => cx.reply(reply, (notes.clone(), self.0.pending().len())),
            Msg::Crash => return Err(Failure::msg("the test crashes on purpose")),
        }
        Ok(())
    }
}

/// Like a [`Diary`], but it stores only its latest note.
struct Profile(Timers<Msg>);

impl StateStored for Profile {
    type Msg = Msg;
    type State = Note;
    type Error = Failure;

    async fn handle(
        &mut self,
        msg: Msg,
        note: &Note,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Write(text, reply) => {
                cx.timer(&mut self.0, &*text, LATER)?;
                cx.persist(Note(text));
                cx.reply(reply, ());
            }
            Msg::Read(reply) => cx.reply(reply, (vec![note.0.clone()], self.0.pending().len())),
            Msg::Crash => unreachable!("no test crashes a profile"),
        }
        Ok(())
    }
}

struct Part {
    node: Arc<Node>,
    sharding: Sharding,
    diaries: Entities<u64, Msg>,
    profiles: Entities<u64, Msg>,
    reminders: ShardedReminders<u64, Note>,
    tree: Tree,
}

impl Part {
    async fn start<S: Storage>(
        lab: &Lab,
        node: Arc<Node>,
        storage: impl Fn(u16) -> S + Send + Sync + 'static,
    ) -> Self {
        let config = lab.config(&Arc::default()).hand_over_within(SAFETY_NET);
        let sharding = Sharding::new(node.clone(), config).unwrap();
        let stores = Stores::new(storage);
        let of_timers = stores.clone();
        let locator = sharding.clone();
        let timers = move |key: u64, name: String, init: Init<Msg>| {
            let stores = of_timers.clone();
            let token = Token(locator.locate(&key).token);
            async move {
                let store = stores.store(ShardId::of(&key), token).await?;
                let timers = Timers::load(&store, &name, init.myself(), |_| Msg::Crash);
                Ok::<_, Failure>(timers.await?)
            }
        };
        let load = timers.clone();
        let make = move |key, init| load(key, format!("profiles/{key}"), init).map_ok(Profile);
        let kind = Kind::state_stored_in("profiles", stores.by_shard(), make);
        let profiles = sharding.kind_with_stores(kind, &stores).unwrap();
        let make = move |key, init| timers(key, format!("diary-{key}"), init).map_ok(Diary);
        let options = PersistentOptions::new();
        let kind = Kind::persistent_in("diaries", stores.by_shard(), options, make);
        let diaries = sharding.kind_with_stores(kind, &stores).unwrap();
        sharding.timers_named(&diaries, |key| format!("diary-{key}"));
        let reminders = sharding.reminders(&diaries, &stores);
        let tree = Supervisor::one_for_one("diaries").child(sharding.child());
        Self {
            tree: tree.start(node.system()).await.unwrap(),
            node,
            sharding,
            diaries,
            profiles,
            reminders,
        }
    }

    async fn write(&self, key: u64, text: &str) {
        let writing = self.diaries.ask(&key, |to| Msg::Write(text.into(), to));
        soon(writing).await.unwrap();
    }

    async fn read(&self, key: u64) -> (Vec<String>, usize) {
        soon(self.diaries.ask(&key, Msg::Read)).await.unwrap()
    }

    async fn act(&self, subject: &str, verb: &str, value: &str) -> String {
        let actions = self.node.system().actions().all();
        let mut actions = actions.iter();
        let action = actions.find(|action| *action.path == *subject && action.verb == verb);
        let order = ActionOrder::by("test").value(value);
        soon(action.unwrap().act(order)).await.unwrap()
    }
}

/// Starts `a`, which has no ranges and sends every request to `b`.
async fn client_and_owner() -> (Part, Part) {
    let lab = Lab::calm();
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    let storage = move |range: u16| disks[usize::from(range)].storage();
    let a = Part::start(&lab, start_node("a", None).await, storage.clone()).await;
    let b = Part::start(&lab, start_node("b", Some(&a.node)).await, storage).await;
    until(async || a.sharding.report().nodes.contains_key("b").then_some(())).await;
    drain(&a.sharding).await;
    (a, b)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn entities_are_listed_inspected_and_deleted_through_any_node() {
    let (a, b) = client_and_owner().await;
    for key in 1..=12 {
        a.write(key, "a").await;
        let note = Note("later".into());
        a.reminders.set(&key, "later", LATER, note).await.unwrap();
    }
    a.write(3, "b").await;
    let admin = a.sharding.admin();
    let first = admin.keys("diaries", None, 5).await.unwrap();
    assert_eq!(first.keys, ["1", "10", "11", "12", "2"]);
    let rest = admin.keys("diaries", first.next.as_deref(), 7).await;
    let rest = rest.unwrap();
    assert_eq!(rest.keys, ["3", "4", "5", "6", "7", "8", "9"]);
    assert_eq!(rest.next, None);
    let page = admin.events("diaries", "3", 2, 10).await.unwrap();
    assert_eq!(page.events.len(), 1);
    assert_eq!(page.events[0].payload, "b");

    admin.delete("diaries", "3").await.unwrap();
    b.sharding.admin().delete("diaries", "4").await.unwrap();
    a.act("entities/diaries", "delete", "5").await;
    admin.delete("diaries", "99").await.unwrap();
    for key in [3, 4, 5] {
        assert_eq!(a.read(key).await, (vec![], 0));
        assert!(!a.reminders.cancel(&key, "later").await.unwrap());
    }
    assert_eq!(a.read(6).await, (vec!["a".into()], 1));
    assert!(a.reminders.cancel(&6, "later").await.unwrap());
    a.reminders.cancel_all(&8).await.unwrap();
    assert!(!a.reminders.cancel(&8, "later").await.unwrap());
    a.write(3, "c").await;
    assert_eq!(a.read(3).await, (vec!["c".into()], 1));
    let listed = a.act("entities/diaries", "keys", "2").await;
    assert_eq!(listed, "\"3\"\n\"6\"\n\"7\"\n\"8\"\n\"9\"");
    let page = a.act("entities/diaries", "keys.json", "7").await;
    assert_eq!(page, r#"{"lines":["\"8\"","\"9\""],"next":null}"#);

    // An entity that cannot recover is deleted too.
    a.write(7, UNREADABLE).await;
    a.diaries.tell(&7, Msg::Crash).await.unwrap();
    soon(a.diaries.ask(&7, Msg::Read)).await.unwrap_err();
    admin.delete("diaries", "7").await.unwrap();
    assert_eq!(a.read(7).await, (vec![], 0));
    soon(async { tokio::join!(a.tree.shutdown(), b.tree.shutdown()) }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn states_that_are_deleted_during_a_move_stay_deleted_after_a_power_failure() {
    let lab = Lab::calm();
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    let shared = disks.clone();
    let storage = move |range: u16| shared[usize::from(range)].storage();
    let a = Part::start(&lab, start_node("a", None).await, storage.clone()).await;
    for key in 10..30 {
        let writing = a.profiles.ask(&key, |to| Msg::Write("a".into(), to));
        soon(writing).await.unwrap();
    }
    let b = Part::start(&lab, start_node("b", Some(&a.node)).await, storage.clone()).await;
    until(async || a.sharding.report().nodes.contains_key("b").then_some(())).await;
    let admin = a.sharding.admin();
    let deleting = async {
        for key in 10..28 {
            // A deletion that a move interrupts returns an error, and is repeated.
            until(async || admin.delete("profiles", &key.to_string()).await.ok()).await;
        }
    };
    tokio::join!(drain(&a.sharding), deleting);
    disks.iter().for_each(SimulatedDisk::cut_power);
    soon(async { tokio::join!(a.tree.shutdown(), b.tree.shutdown()) }).await;
    tokio::join!(a.node.shutdown(), b.node.shutdown());

    let c = Part::start(&lab, start_node("c", None).await, storage).await;
    let listed = c.sharding.admin().keys("profiles", None, 100).await;
    assert_eq!(listed.unwrap().keys, ["28", "29"]);
    for key in 10..30 {
        let (note, timers) = if key < 28 { ("", 0) } else { ("a", 1) };
        let read = soon(c.profiles.ask(&key, Msg::Read)).await;
        assert_eq!(read, Ok((vec![note.into()], timers)), "key {key}");
    }
    soon(c.tree.shutdown()).await;
}

#[tokio::test]
async fn unsupported_and_unanswered_requests_are_errors() {
    let lab = Lab::calm();
    let config = lab.config(&Arc::default());
    let config = config.delivery_timeout(Duration::from_millis(50));
    let sharding = Sharding::new(start_node("a", None).await, config).unwrap();
    let stores = Stores::new(|range| SimulatedDisk::seeded(range.into()).storage());
    let make = |_: u64, _| async { Ok(crate::ledger::Ledger("a")) };
    let kind = Kind::persistent_in("ledgers", stores.by_shard(), PersistentOptions::new(), make);
    sharding.kind_with_stores(kind, &stores).unwrap();
    let counter = move |key: &u64| Counter::new(lab.record.clone(), "a".into(), *key);
    let kind = Kind::new("counters", counter);
    sharding.kind_with_stores(kind, &stores).unwrap();

    let admin = sharding.admin();
    for (kind, key, expected) in [
        ("carts", "1", "is not part of this sharding"),
        ("counters", "1", "writes its own journals"),
        ("ledgers", "alice", "is not a valid key"),
    ] {
        let error = admin.delete(kind, key).await.unwrap_err();
        assert!(matches!(&error, AdminError::Unsupported(text) if text.contains(expected)));
    }
    let error = admin.keys("ledgers", None, 0).await.unwrap_err();
    assert_eq!(error, AdminError::InvalidLimit(0));
    // The sharding has not started, so no range has an owner.
    let errors = [
        admin.keys("ledgers", None, 10).await.unwrap_err(),
        admin.delete("ledgers", "1").await.unwrap_err(),
        admin.purge().await.unwrap_err(),
    ];
    for error in errors {
        assert!(matches!(error, AdminError::Unavailable(_)), "{error}");
    }
}

fn has_bytes(path: &Path, text: &str) -> bool {
    match std::fs::read_dir(path) {
        Ok(entries) => entries
            .flatten()
            .any(|entry| has_bytes(&entry.path(), text)),
        Err(_) => String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).contains(text),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn purge_removes_events_timers_and_reminders_from_the_volumes() {
    const SECRETS: [&str; 2] = ["a secret event", "a secret reminder"];
    let dir = temp_dir();
    let node = start_node("a", None).await;
    let voters = ConsensusConfig::new(["a"], dir.path().join("voter"));
    let consensus = Consensus::new(node.clone(), voters).unwrap();
    let config = VolumesConfig::new("diaries", &consensus, dir.path().join("volumes"));
    let volumes = Volumes::new(node.clone(), config.replicas(1).volumes(2));
    let tree = Supervisor::one_for_one("app").children([consensus.child(), volumes.child()]);
    let tree = tree.start(node.system()).await.unwrap();
    let storage = move |range| volumes.storage(format!("diaries/{range}"));
    let a = Part::start(&Lab::calm(), node, storage).await;
    let range = |key: u64| a.sharding.locate(&key).range;
    let neighbor = (2..).find(|key| range(*key) == range(1)).unwrap();
    for (key, [event, reminder]) in [(1, SECRETS), (neighbor, ["kept", "kept too"])] {
        a.write(key, event).await;
        let note = Note(reminder.into());
        a.reminders.set(&key, "later", LATER, note).await.unwrap();
    }
    a.sharding.admin().delete("diaries", "1").await.unwrap();
    assert!(SECRETS.iter().all(|text| has_bytes(dir.path(), text)));

    a.act("sharding/test", "purge", "").await;
    assert!(!SECRETS.iter().any(|text| has_bytes(dir.path(), text)));
    assert!(has_bytes(dir.path(), "kept too"));
    assert_eq!(a.read(neighbor).await, (vec!["kept".into()], 1));
    assert!(a.reminders.cancel(&neighbor, "later").await.unwrap());
    soon(a.tree.shutdown()).await;
    soon(tree.shutdown()).await;
}
