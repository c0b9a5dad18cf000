//! Reminders: duplicates, failures, cancellation, invalid input and compaction.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep};
use treewarden_base::lease::Token;
use treewarden_entities::{Entities, Entity, EntityContext, Key, Kind, Reminders, ShardId};
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, Stored};
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_runtime::{ActionOrder, AskError, DeadLetterReason, Failure, Reply, System};
use treewarden_supervisor::Tree;

use crate::common::{Log, SECOND, metric};
use crate::durable::{Paid, open, start};
use crate::shards::Others;

const HOUR: Duration = Duration::from_secs(3600);

/// The stored message. The handler fails for `poison`, and takes a minute for `slow`.
struct Note(String);

fn note(text: &str) -> Note {
    Note(text.into())
}

impl Stored for Note {
    fn format(&self) -> (&'static str, u32) {
        ("note", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        if self.0 == "unencodable" {
            return Err("this note cannot be encoded".into());
        }
        into.extend(self.0.as_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        match bytes {
            b"undecodable" => Err("this note cannot be decoded".into()),
            bytes => Ok(note(str::from_utf8(bytes)?)),
        }
    }
}

enum Msg {
    Note(Note),
    Ping(Reply<()>),
}

impl From<Note> for Msg {
    fn from(note: Note) -> Self {
        Self::Note(note)
    }
}

/// Logs each note when its handler starts. It serves as a plain and as a persistent entity.
#[derive(Clone, Default)]
struct Reader {
    log: Log,
    is_fixed: Arc<AtomicBool>,
}

impl Reader {
    async fn read(&self, msg: Msg) -> Result<(), Failure> {
        let text = match msg {
            Msg::Note(Note(text)) => text,
            Msg::Ping(reply) => {
                reply.send(());
                return Ok(());
            }
        };
        self.log.add(text.clone());
        match &*text {
            "poison" if !self.is_fixed.load(Ordering::SeqCst) => {
                return Err(Failure::permanent("poisoned"));
            }
            "slow" => sleep(60 * SECOND).await,
            "brief" => sleep(SECOND).await,
            _ => {}
        }
        Ok(())
    }
}

impl Entity for Reader {
    type Key = u32;
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut EntityContext<Self>) -> Result<(), Failure> {
        self.read(msg).await
    }
}

impl EventSourced for Reader {
    type Msg = Msg;
    type Event = Paid;
    type State = ();
    type Error = Failure;

    fn apply((): &mut (), _: &Paid) {}

    async fn handle(
        &mut self,
        msg: Msg,
        (): &(),
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        cx.persist(Paid(1));
        self.read(msg).await
    }
}

#[derive(Clone, Copy, Debug)]
enum Model {
    Plain,
    Persistent,
}

const MODELS: [Model; 2] = [Model::Plain, Model::Persistent];

struct App {
    reader: Reader,
    entities: Entities<u32, Msg>,
    reminders: Reminders<u32, Note>,
    store: Store,
    system: System,
    tree: Tree,
}

impl App {
    async fn new(model: Model) -> Self {
        Self::on(model, &SimulatedDisk::seeded(1)).await
    }

    async fn on(model: Model, disk: &SimulatedDisk) -> Self {
        Self::in_store(model, open(disk).await).await
    }

    async fn in_store(model: Model, store: Store) -> Self {
        let reader = Reader::default();
        let made = reader.clone();
        let (entities, child) = match model {
            Model::Plain => Kind::new("readers", move |_| made.clone()).child(),
            Model::Persistent => {
                let factory = move |_, _| std::future::ready(Ok(made.clone()));
                Kind::persistent("readers", &store, factory).child()
            }
        };
        let (reminders, scheduler) = Reminders::new("readers", &store, &entities);
        let (system, tree) = start([child, scheduler]).await;
        Self {
            reader,
            entities,
            reminders,
            store,
            system,
            tree,
        }
    }

    /// Sets a reminder that is due now, and lets it reach its entity.
    async fn set(&self, key: u32, name: &str, text: &str) {
        let set = self.reminders.set(&key, name, Duration::ZERO, note(text));
        set.await.unwrap();
        sleep(SECOND / 100).await;
    }

    async fn pending(&self) -> usize {
        self.reminders.pending().await.unwrap().len()
    }

    async fn stop(self) -> Vec<String> {
        assert!(self.tree.shutdown().await.is_clean());
        self.store.close().await.unwrap();
        self.reader.log.take()
    }
}

#[tokio::test(start_paused = true)]
async fn reminders_that_are_due_at_once_are_delivered_once_each() {
    // More than may be in flight at once.
    const COUNT: u32 = 5000;
    let app = App::new(Model::Plain).await;
    let reminders = &app.reminders;
    let set = async |key: u32| {
        reminders
            .set(&key, "n", SECOND, Note(key.to_string()))
            .await
    };
    let results = join_all((0..COUNT).map(set)).await;
    assert!(results.iter().all(Result::is_ok));
    sleep(HOUR).await;
    assert_eq!(app.pending().await, 0);
    let mut read: Vec<u32> = app
        .stop()
        .await
        .iter()
        .flat_map(|text| text.parse())
        .collect();
    read.sort_unstable();
    assert!(read.into_iter().eq(0..COUNT));
}

#[tokio::test(start_paused = true)]
async fn busy_entity_gets_each_reminder_once_and_delays_no_other() {
    for model in MODELS {
        let app = App::new(model).await;
        for name in 0..40 {
            app.set(1, &name.to_string(), "slow").await;
        }
        app.set(2, "other", "other").await;
        assert_eq!(app.reader.log.take(), ["slow", "other"]);
        sleep(HOUR).await;
        assert_eq!(app.pending().await, 0);
        assert_eq!(app.stop().await, ["slow"; 39], "{model:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn queued_reminder_is_not_delivered_after_cancel_or_set() {
    for model in MODELS {
        let app = App::new(model).await;
        app.set(1, "running", "slow").await;
        app.set(1, "cancelled", "cancelled").await;
        app.set(1, "replaced", "old").await;
        assert_eq!(app.reminders.cancel(&1, "running").await, Ok(false));
        assert_eq!(app.reminders.cancel(&1, "cancelled").await, Ok(true));
        app.set(1, "replaced", "new").await;
        sleep(HOUR).await;
        assert_eq!(app.reminders.cancel(&1, "replaced").await, Ok(false));
        assert_eq!(app.stop().await, ["slow", "new"], "{model:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn failing_reminders_back_off_and_leave_their_entity_available() {
    for model in MODELS {
        let app = App::new(model).await;
        for name in 0..10 {
            app.set(1, &name.to_string(), "poison").await;
        }
        for _ in 0..100 {
            assert_eq!(app.entities.ask(&1, Msg::Ping).await, Ok(()), "{model:?}");
            sleep(SECOND).await;
        }
        // After 0, 1, 3, 7, 15, 31 and 63 seconds.
        assert_eq!(app.stop().await.len(), 10 * 7);
    }
}

#[tokio::test(start_paused = true)]
async fn failing_reminder_becomes_a_dead_letter_that_can_be_retried() {
    let disk = SimulatedDisk::seeded(1);
    let app = App::on(Model::Persistent, &disk).await;
    app.set(1, "bad", "poison").await;
    sleep(24 * HOUR).await;
    assert_eq!(
        app.system.dead_letters().count(DeadLetterReason::Expired),
        1
    );
    assert_eq!(metric(&app.system, "entities_reminders_failed_total"), 16.0);
    assert_eq!(app.stop().await.len(), 16);

    let app = App::on(Model::Persistent, &disk).await;
    sleep(24 * HOUR).await;
    let dead = app.reminders.dead_letters().await.unwrap();
    assert_eq!((&*dead[0].name, dead[0].failures), ("bad", 16));
    assert_eq!(app.pending().await, 0);
    assert_eq!(metric(&app.system, "entities_reminders_dead"), 1.0);
    assert_eq!(app.system.health().read()[0].component, "reminders/readers");

    app.reader.is_fixed.store(true, Ordering::SeqCst);
    let actions = app.system.actions().all();
    let retry = actions.iter().find(|action| action.verb == "retry-dead");
    let done = retry.unwrap().act(ActionOrder::by("operator")).await;
    assert_eq!(done.unwrap(), "reminders retried: 1");
    sleep(SECOND).await;
    assert_eq!(app.system.health().read(), []);
    assert_eq!(app.stop().await, ["poison"]);
}

#[tokio::test(start_paused = true)]
async fn orderly_shutdown_causes_no_duplicate() {
    for model in MODELS {
        let disk = SimulatedDisk::seeded(1);
        let app = App::on(model, &disk).await;
        app.set(1, "running", "brief").await;
        app.set(1, "queued", "queued").await;
        assert_eq!(app.stop().await, ["brief"]);
        let app = App::on(model, &disk).await;
        sleep(HOUR).await;
        assert_eq!(app.stop().await, ["queued"], "{model:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn restarted_scheduler_waits_for_the_deliveries_in_flight() {
    let app = App::new(Model::Persistent).await;
    app.set(1, "running", "slow").await;
    app.set(1, "queued", "queued").await;
    // A second writer makes the next append of the scheduler fail.
    let journal = app.store.journal("$reminders/readers");
    let gone = [NewEvent::new("gone", 1, &[0xff; 8])];
    journal.append(Expected::Any, &gone).await.unwrap();
    app.reminders.remember(&2).await.unwrap_err();
    sleep(HOUR).await;
    assert_eq!(app.tree.inspect().children[1].restarts, 1);
    assert_eq!(app.pending().await, 0);
    assert_eq!(app.stop().await, ["slow", "queued"]);
}

/// Uses the same calls as sharding, which has one scheduler for the store of each range.
#[tokio::test(start_paused = true)]
async fn moving_shard_takes_its_reminders_along_once() {
    let reader = Reader::default();
    let others = Others::default();
    let made = reader.clone();
    let kind = Kind::new("readers", move |_| made.clone());
    let (entities, child) = kind.child_with(Arc::new(others.clone()));
    let (system, _tree) = start([child]).await;
    let shards = entities.shards();
    let shard = ShardId::of(&1u32);
    let disk = SimulatedDisk::seeded(1);
    for (token, expected) in [(1, "brief"), (2, "queued")] {
        shards.open(shard, Token(token)).await.unwrap();
        let store = open(&disk).await;
        let (reminders, running) = Reminders::spawn("readers", &store, &entities, &system);
        for text in ["brief", "queued"].into_iter().filter(|_| token == 1) {
            reminders
                .set(&1, text, Duration::ZERO, note(text))
                .await
                .unwrap();
        }
        sleep(SECOND / 2).await;
        shards.close(shard, Instant::now() + HOUR).await;
        drop(running);
        store.close().await.unwrap();
        assert_eq!(reader.log.take(), [expected]);
    }
    assert!(others.take().is_empty());
}

#[tokio::test(start_paused = true)]
async fn metrics_sum_the_schedulers_of_an_entity_type() {
    let app = App::new(Model::Plain).await;
    let other = open(&SimulatedDisk::seeded(2)).await;
    let (second, running) = Reminders::spawn("readers", &other, &app.entities, &app.system);
    for (reminders, key) in [(&app.reminders, 1), (&second, 2), (&second, 3)] {
        reminders.set(&key, "n", HOUR, note("n")).await.unwrap();
    }
    let families = app.system.metrics().read();
    let family = families
        .iter()
        .find(|family| family.name == "entities_reminders");
    assert_eq!(family.unwrap().samples.len(), 1);
    assert_eq!(metric(&app.system, "entities_reminders"), 3.0);
    drop(running);
    sleep(SECOND).await;
    assert_eq!(metric(&app.system, "entities_reminders"), 1.0);
}

#[tokio::test(start_paused = true)]
async fn invalid_reminder_is_the_error_of_its_caller() {
    let app = App::new(Model::Plain).await;
    let set = async |text: &str| app.reminders.set(&1, "n", HOUR, note(text)).await;
    for _ in 0..10 {
        assert_eq!(set("unencodable").await, Err(AskError::NotEncoded));
        assert_eq!(set("undecodable").await, Err(AskError::NotEncoded));
    }
    let bytes_max = (16 << 20) - 1024;
    let longest = "x".repeat(bytes_max as usize - "1nnote".len());
    assert_eq!(set(&longest).await, Ok(()));
    let too_large = set(&(longest + "x")).await;
    assert_eq!(too_large, Err(AskError::TooLarge { bytes_max }));
    let never = app.reminders.set(&1, "n", Duration::MAX, note("never"));
    assert_eq!(never.await, Ok(()));
    assert_eq!(app.pending().await, 1);
    assert_eq!(app.tree.inspect().children[1].restarts, 0);
}

#[tokio::test(start_paused = true)]
async fn reminder_for_a_key_that_cannot_be_parsed_is_rejected() {
    #[derive(Clone, Debug, PartialEq, Eq)]
    struct Opaque;

    impl Key for Opaque {
        fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
            read(b"")
        }

        fn text(&self) -> Cow<'_, str> {
            "opaque".into()
        }
    }

    let store = open(&SimulatedDisk::seeded(1)).await;
    let factory = |_: Opaque, _| async { Ok(Reader::default()) };
    let (entities, child) = Kind::persistent("readers", &store, factory).child();
    let (reminders, scheduler) = Reminders::new("readers", &store, &entities);
    let _running = start([child, scheduler]).await;
    let set = reminders.set(&Opaque, "n", SECOND, note("n")).await;
    assert_eq!(set, Err(AskError::NotEncoded));
    assert_eq!(reminders.remember(&Opaque).await, Err(AskError::NotEncoded));
}

#[tokio::test(start_paused = true)]
async fn full_disk_pauses_reminders_without_a_restart() {
    let disk = SimulatedDisk::seeded(1).file_length(16 << 10);
    let app = App::on(Model::Plain, &disk).await;
    app.reminders
        .set(&1, "n", 5 * SECOND, note("due"))
        .await
        .unwrap();
    disk.set_capacity(disk.used());
    let large = || note(&"x".repeat(64 << 10));
    app.reminders.set(&2, "n", HOUR, large()).await.unwrap_err();
    for _ in 0..10 {
        let refused = app.reminders.set(&3, "n", HOUR, large()).await;
        assert_eq!(refused, Err(AskError::Refused));
        sleep(SECOND).await;
    }
    disk.set_capacity(u64::MAX);
    sleep(5 * SECOND).await;
    assert_eq!(app.reminders.cancel(&3, "n").await, Ok(false));
    assert_eq!(app.tree.inspect().children[1].restarts, 0);
    assert_eq!(app.stop().await, ["due"]);
}

#[tokio::test(start_paused = true)]
async fn journal_is_compacted_when_the_reminders_exceed_one_append() {
    const COUNT: u32 = 70;
    let disk = SimulatedDisk::seeded(1);
    let app = App::on(Model::Plain, &disk).await;
    let text = "x".repeat(256 << 10);
    app.reminders.remember(&7).await.unwrap();
    for key in (0..COUNT).chain(0..COUNT * 2 / 3) {
        let set = app.reminders.set(&key, "n", HOUR, note(&text));
        set.await.unwrap();
    }
    sleep(SECOND).await;
    let journal = app.store.journal("$reminders/readers");
    assert!(journal.first_sequence() > u64::from(COUNT));
    let before = app.reminders.pending().await.unwrap();
    app.stop().await;

    let app = App::on(Model::Plain, &disk).await;
    assert_eq!(app.reminders.pending().await.unwrap(), before);
    assert_eq!(before.len(), COUNT as usize);
    sleep(SECOND).await;
    assert_eq!(
        metric(&app.system, "entities_awake"),
        1.0,
        "it is remembered"
    );
}

/// Returns a disk with overdue reminders for the key 1, in the format of release 0.1.1.
async fn disk_of_release_0_1_1() -> SimulatedDisk {
    let number = |number: u64| number.to_le_bytes().to_vec();
    let text = |text: &str| [number(text.len() as u64), text.into()].concat();
    // The id, key, name, due time, format, version and message of an overdue reminder.
    let set = |id, name: &str| {
        let head = [number(id), text("1"), text(name), number(id)];
        [head.concat(), text("note"), number(1), text(name)].concat()
    };
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let journal = store.journal("$reminders/readers");
    let payloads = [set(1, "kept"), set(2, "gone"), number(2), set(3, "later")];
    let events = ["set", "set", "gone", "set"].iter().zip(&payloads);
    let events = events.map(|(name, payload)| NewEvent::new(name, 1, payload));
    let events: Vec<_> = events.collect();
    journal.append(Expected::At(0), &events).await.unwrap();
    let state = [number(2), number(2), set(1, "kept"), set(2, "gone")].concat();
    let snapshot = NewEvent::new("reminders", 1, &state);
    journal.save_snapshot(2, snapshot).await.unwrap();
    journal.delete_to(2).await.unwrap();
    store.close().await.unwrap();
    disk
}

#[tokio::test(start_paused = true)]
async fn journal_of_release_0_1_1_with_a_snapshot_is_recovered() {
    let disk = disk_of_release_0_1_1().await;
    let app = App::on(Model::Plain, &disk).await;
    sleep(SECOND).await;
    assert_eq!(app.pending().await, 0);
    assert_eq!(app.stop().await, ["kept", "later"]);
}

#[tokio::test(start_paused = true)]
async fn failed_read_of_a_snapshot_is_not_taken_for_damage() {
    let disk = disk_of_release_0_1_1().await;
    let store = open(&disk).await;
    disk.inject(Operation::Read, 0, Fault::Fails);
    let app = App::in_store(Model::Plain, store).await;
    sleep(60 * SECOND).await;
    assert_eq!(app.stop().await, ["kept", "later"]);
}

#[tokio::test(start_paused = true)]
async fn purge_removes_finished_reminders_and_the_snapshot_of_release_0_1_1() {
    let disk = disk_of_release_0_1_1().await;
    let app = App::on(Model::Plain, &disk).await;
    sleep(SECOND).await;
    for (key, name) in [(2, "cancelled"), (2, "cancelled too"), (3, "pending")] {
        let set = app.reminders.set(&key, name, HOUR, note(name));
        set.await.unwrap();
    }
    assert_eq!(app.reminders.cancel_all(&2).await, Ok(2));
    app.reminders.purge().await.unwrap();

    let journal = app.store.journal("$reminders/readers");
    assert_eq!(journal.first_sequence(), journal.last_sequence());
    let mut at_most = u64::MAX;
    while let Some(snapshot) = journal.snapshot(at_most).await.unwrap() {
        assert!(!String::from_utf8_lossy(&snapshot.payload).contains("kept"));
        at_most = snapshot.sequence - 1;
    }
    app.stop().await;

    let app = App::on(Model::Plain, &disk).await;
    sleep(2 * HOUR).await;
    assert_eq!(app.stop().await, ["pending"]);
}
