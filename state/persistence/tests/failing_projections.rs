//! A read model that fails is contained, reported and repairable. The trees here stop at the first
//! crash.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::{CodecError, Stored};
use treewarden_persistence::follow::{
    Cursor, EventId, Follow, FollowError, Followed, Projection, ProjectionError, ProjectionHandle,
    ProjectionOptions,
};
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_runtime::protection::MetricValue;
use treewarden_runtime::{ActionOrder, Failure, System};
use treewarden_supervisor::{Child, Tree};
use treewarden_testkit::LogCapture;

use crate::common::seeds::{Random, for_seeds};
use crate::common::{figure, open_inline, start_strict};

const MINUTE: Duration = Duration::from_secs(60);

const REFUSED: u8 = 200;
const PANICS: u8 = 201;
const UNDECODABLE: u8 = 202;
const HANGS: u8 = 203;

struct Number(u8);

impl Stored for Number {
    fn format(&self) -> (&'static str, u32) {
        ("number", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.push(self.0);
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        match bytes[0] {
            UNDECODABLE => Err("an unknown number".into()),
            number => Ok(Self(number)),
        }
    }
}

#[derive(Default)]
struct Table {
    /// The batches that were committed.
    batches: Vec<Vec<u8>>,
    cursor: Option<String>,
    is_in_memory: bool,
    lacks_reset: bool,
    is_fixed: bool,
    factory_panics: bool,
    resume_hangs: bool,
    instances: u32,
}

#[derive(Clone, Default)]
struct Model(Arc<Mutex<Table>>);

impl Model {
    fn new(is_in_memory: bool) -> Self {
        let model = Self::default();
        model.table().is_in_memory = is_in_memory;
        model.table().lacks_reset = is_in_memory;
        model
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.0.locked()
    }

    fn numbers(&self) -> Vec<u8> {
        self.table().batches.concat()
    }

    fn child(&self, id: &str, store: &Store) -> (Child, ProjectionHandle) {
        let model = self.clone();
        let follow = Follow::all().named("model");
        ProjectionOptions::new().child(id, store, follow, move || {
            let mut table = model.table();
            table.instances += 1;
            if table.factory_panics {
                panic_quietly("a bug in the factory");
            }
            if table.is_in_memory {
                (table.batches, table.cursor) = (Vec::new(), None);
            }
            model.clone()
        })
    }

    async fn start(&self, store: &Store) -> (Tree, ProjectionHandle) {
        let (child, handle) = self.child("model", store);
        (
            start_strict(&System::new("test"), vec![child]).await,
            handle,
        )
    }
}

/// Panics without the cost of a backtrace.
fn panic_quietly(message: &'static str) {
    std::panic::resume_unwind(Box::new(message));
}

impl Projection for Model {
    type Event = Number;
    type Error = Failure;

    async fn resume(&mut self) -> Result<Cursor, Failure> {
        while self.table().resume_hangs {
            sleep(MINUTE).await;
        }
        Ok(self.table().cursor.as_deref().unwrap_or("start").parse()?)
    }

    async fn reset(&mut self, why: FollowError) -> Result<(), Failure> {
        let mut table = self.table();
        if table.lacks_reset {
            return Err(Failure::permanent(why));
        }
        (table.batches, table.cursor) = (Vec::new(), None);
        Ok(())
    }

    async fn handle(
        &mut self,
        events: Vec<Followed<Number>>,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        let numbers: Vec<u8> = events.iter().map(|followed| followed.event.0).collect();
        let is_fixed = self.table().is_fixed;
        for number in numbers.iter().filter(|_| !is_fixed) {
            match *number {
                REFUSED => return Err(Failure::msg("the row is refused")),
                PANICS => panic_quietly("a bug in the handler"),
                HANGS => std::future::pending().await,
                _ => {}
            }
        }
        let mut table = self.table();
        table.batches.push(numbers);
        table.cursor = Some(cursor.to_string());
        Ok(())
    }
}

/// Commits one transaction without yielding, so that consecutive ones arrive in one batch.
fn commit(store: &Store, events: &[(&str, u8)]) {
    let mut transaction = store.transaction();
    for (journal, number) in events {
        let payload = [*number];
        let event = [NewEvent::new("number", 1, &payload)];
        transaction = transaction.append(&store.journal(*journal), Expected::Any, &event);
    }
    transaction.commit().wait().expect("writers continue");
}

fn append(store: &Store, numbers: &[u8]) {
    for number in numbers {
        commit(store, &[("a", *number)]);
    }
}

fn new_store() -> Store {
    open_inline(&SimulatedDisk::seeded(1))
}

/// Asserts that the read model is reported as failing, with a problem that contains `parts`.
#[track_caller]
fn assert_failing(tree: &Tree, parts: &[&str]) {
    let problems = tree.system().health().read();
    assert_eq!(problems.len(), 1, "{problems:?}");
    let text = problems[0].to_string();
    assert!(parts.iter().all(|part| text.contains(part)), "{text}");
    assert!(!problems[0].blocks_readiness);
    let failing = figure(tree.system(), "projection", "failing");
    assert_eq!(failing, MetricValue::Gauge(1.0));
}

#[track_caller]
fn assert_healthy(tree: &Tree) {
    assert_eq!(tree.system().health().read(), []);
    let failing = figure(tree.system(), "projection", "failing");
    assert_eq!(failing, MetricValue::Gauge(0.0));
}

#[tokio::test(start_paused = true)]
async fn a_bad_event_is_isolated_reported_and_can_be_skipped() {
    let causes = [
        (REFUSED, "the row is refused"),
        (PANICS, "a bug in the handler"),
        (UNDECODABLE, "an unknown number"),
    ];
    let setups = [(false, false), (false, true), (true, false), (true, true)];
    for ((bad, cause), (is_in_memory, is_at_start)) in causes
        .into_iter()
        .flat_map(|cause| setups.map(|setup| (cause, setup)))
    {
        let store = new_store();
        let model = Model::new(is_in_memory);
        let events = [1, 2, bad, 3];
        append(&store, if is_at_start { &events } else { &[] });
        let (tree, handle) = model.start(&store).await;
        append(&store, if is_at_start { &[] } else { &events });
        sleep(10 * MINUTE).await;
        assert_failing(&tree, &["projection/model", "at event a#3", cause]);
        assert_eq!(model.numbers(), [1, 2]);
        assert!(model.table().instances < 35, "it backs off");

        let wrong = handle.skip(&EventId::new("a", 4)).await;
        assert!(matches!(wrong, Err(ProjectionError::NotFailingAt(_))));
        handle.skip(&EventId::new("a", 3)).await.unwrap();
        append(&store, &[4]);
        sleep(Duration::from_secs(1)).await;
        assert_healthy(&tree);
        assert_eq!(model.numbers(), [1, 2, 3, 4]);
        let skipped = figure(tree.system(), "projection", "skipped");
        assert_eq!(skipped, MetricValue::Count(1));
    }
}

#[tokio::test(start_paused = true)]
async fn a_failure_a_skip_and_the_recovery_are_each_logged_once() {
    let store = new_store();
    let model = Model::new(true);
    append(&store, &[1]);
    let (_tree, handle) = model.start(&store).await;
    let log = LogCapture::start(tracing::Level::INFO);
    append(&store, &[REFUSED]);
    sleep(60 * MINUTE).await;
    handle.skip(&EventId::new("a", 2)).await.unwrap();
    sleep(MINUTE).await;
    let lines: Vec<_> = log.take().iter().map(ToString::to_string).collect();
    let [failed, skipped, recovered] = &lines[..] else {
        panic!("{lines:#?}");
    };
    assert!(
        failed.contains("at event a#2: the row is refused"),
        "{failed}"
    );
    assert!(
        skipped.contains("skipped") && skipped.contains("a#2"),
        "{skipped}"
    );
    assert!(recovered.contains("recovered"), "{recovered}");
}

#[tokio::test(start_paused = true)]
async fn a_model_that_fails_in_many_stores_does_not_silence_another() {
    let model = Model::new(true);
    let stores = [(); 6].map(|()| new_store());
    let log = LogCapture::start(tracing::Level::WARN);
    let children = (1..6).map(|index| model.child(&format!("part-{index}"), &stores[index]).0);
    let _many = start_strict(&System::new("test"), children.collect()).await;
    let _other = Model::new(true).start(&stores[0]).await;
    for store in &stores[1..] {
        append(store, &[REFUSED]);
    }
    sleep(MINUTE / 60).await;
    assert_eq!(log.take().len(), 3);
    append(&stores[0], &[REFUSED]);
    sleep(MINUTE / 60).await;
    assert_eq!(log.take().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_skip_survives_a_power_cut_and_ends_with_a_rebuild() {
    let disk = SimulatedDisk::seeded(1);
    let model = Model::new(true);
    let store = open_inline(&disk);
    append(&store, &[REFUSED, 1]);
    let (tree, handle) = model.start(&store).await;
    sleep(MINUTE).await;
    handle.skip(&EventId::new("a", 1)).await.unwrap();
    disk.cut_power();
    tree.shutdown().await;
    assert!(matches!(
        handle.rebuild().await,
        Err(ProjectionError::NotRunning)
    ));

    let (tree, handle) = model.start(&open_inline(&disk)).await;
    assert_healthy(&tree);
    assert_eq!(model.numbers(), [1]);
    model.table().is_fixed = true;
    handle.rebuild().await.unwrap();
    sleep(MINUTE).await;
    assert_eq!(model.numbers(), [REFUSED, 1]);
}

#[tokio::test(start_paused = true)]
async fn a_skip_does_not_apply_to_a_new_journal_with_the_same_name() {
    for skips_first in [true, false] {
        let store = new_store();
        let model = Model::new(false);
        let (tree, handle) = model.start(&store).await;
        append(&store, &[1]);
        sleep(MINUTE).await;
        append(&store, &[REFUSED]);
        sleep(MINUTE).await;
        for skips in [skips_first, !skips_first] {
            if skips {
                handle.skip(&EventId::new("a", 2)).await.unwrap();
            } else {
                store.journal("a").delete(Expected::Any).wait().unwrap();
                append(&store, &[2, 3]);
            }
            sleep(MINUTE).await;
        }
        assert_eq!(model.numbers(), [1, 2, 3]);
        assert_healthy(&tree);
    }
}

#[tokio::test(start_paused = true)]
async fn a_rebuild_is_refused_if_followed_events_were_deleted() {
    let store = new_store();
    let model = Model::new(false);
    append(&store, &[1, 2]);
    let (tree, handle) = model.start(&store).await;
    sleep(MINUTE).await;
    store.journal("a").delete_to(1).wait().unwrap();
    let refused = handle.rebuild().await;
    assert!(
        matches!(refused, Err(ProjectionError::Incomplete(_))),
        "{refused:?}"
    );
    sleep(MINUTE).await;
    assert_eq!(model.numbers(), [1, 2]);
    assert_healthy(&tree);
}

#[tokio::test(start_paused = true)]
async fn an_operator_skips_and_rebuilds_through_actions() {
    let store = new_store();
    let model = Model::new(false);
    let (tree, _) = model.start(&store).await;
    let action = |verb: &str| {
        let mut offered = tree.system().actions_at("/app/model").into_iter();
        offered.find(|action| action.verb == verb)
    };
    assert!(action("skip-event").is_none());
    append(&store, &[1, REFUSED, 2]);
    sleep(MINUTE).await;
    let skip = action("skip-event").expect("it is offered");
    assert_eq!(skip.input.as_ref().unwrap().now, "a#2");
    let order = |value| ActionOrder::by("operator").value(value);
    assert!(skip.act(order("a#3")).await.is_err());
    skip.act(order(" a#2 ")).await.unwrap();
    sleep(MINUTE).await;
    assert_eq!(model.numbers(), [1, 2]);

    let rebuild = action("rebuild").expect("it is offered");
    model.table().lacks_reset = true;
    let refused = rebuild.act(order("")).await.unwrap_err().to_string();
    assert!(refused.contains("Projection::reset"), "{refused}");
    sleep(MINUTE).await;
    assert_healthy(&tree);
    assert_eq!(model.numbers(), [1, 2]);

    model.table().lacks_reset = false;
    model.table().is_fixed = true;
    rebuild.act(order("")).await.unwrap();
    sleep(MINUTE).await;
    assert_eq!(model.numbers(), [1, REFUSED, 2]);
}

#[tokio::test(start_paused = true)]
async fn a_failure_before_the_first_event_does_not_fail_the_start() {
    let store = new_store();
    let model = Model::new(false);
    append(&store, &[1]);
    model.table().factory_panics = true;
    let (tree, handle) = model.start(&store).await;
    assert_failing(&tree, &["a bug in the factory"]);
    model.table().factory_panics = false;
    model.table().cursor = Some("garbage".into());
    sleep(MINUTE).await;
    assert_failing(&tree, &["is not a cursor"]);
    handle.rebuild().await.unwrap();
    sleep(MINUTE).await;
    assert_healthy(&tree);
    assert_eq!(model.numbers(), [1]);
}

#[tokio::test(start_paused = true)]
async fn failures_of_the_store_are_reported_and_retried() {
    let disk = SimulatedDisk::seeded(1);
    let model = Model::new(true);
    let store = open_inline(&disk);
    append(&store, &[1, 2]);
    disk.inject(Operation::Read, 0, Fault::Fails);
    let (tree, _) = model.start(&store).await;
    assert_failing(&tree, &["Read"]);
    sleep(MINUTE).await;
    assert_healthy(&tree);
    assert_eq!(model.numbers(), [1, 2]);
    tree.shutdown().await;

    store.journal("a").delete_to(1).await.unwrap();
    let (tree, _) = model.start(&store).await;
    sleep(MINUTE).await;
    assert_failing(&tree, &["Follow::without_deleted"]);
    store.close().await.unwrap();
    sleep(MINUTE).await;
    assert_failing(&tree, &["the store is closed"]);
}

#[tokio::test(start_paused = true)]
async fn a_stalled_read_model_degrades_health_and_does_not_block_the_start() {
    let store = new_store();
    let model = Model::new(false);
    model.table().resume_hangs = true;
    let (tree, handle) = model.start(&store).await;
    assert_failing(&tree, &["stalled", "Projection::resume"]);
    model.table().resume_hangs = false;
    sleep(60 * MINUTE).await;
    assert_healthy(&tree);

    append(&store, &[1, HANGS, 2]);
    sleep(MINUTE).await;
    assert_failing(&tree, &["stalled", "one of 3 events (a#1, a#2, a#3)"]);
    // A restart narrows the stall down to its event.
    tree.terminate_child("model").await.unwrap();
    tree.restart_child("model").await.unwrap();
    sleep(MINUTE).await;
    assert_failing(&tree, &["stalled", "at event a#2"]);
    handle.skip(&EventId::new("a", 2)).await.unwrap();
    sleep(MINUTE).await;
    assert_healthy(&tree);
    assert_eq!(model.numbers(), [1, 2]);
}

#[tokio::test(start_paused = true)]
async fn read_models_of_one_name_are_summed() {
    let children = [REFUSED, 1, PANICS].map(|number| {
        let store = new_store();
        append(&store, &[number]);
        Model::new(true).child(&number.to_string(), &store).0
    });
    let system = System::new("test");
    let _tree = start_strict(&system, children.into()).await;
    assert_eq!(
        figure(&system, "projection", "failing"),
        MetricValue::Gauge(2.0)
    );
    assert_eq!(system.health().read().len(), 2);
}

/// Skipping every bad event leaves exactly the others, and no transaction is ever split.
#[test]
fn isolation_delivers_each_good_event_once_in_whole_transactions() {
    for_seeds(30, |seed| {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().start_paused(true).build().unwrap();
        runtime.block_on(isolate(Random::new(seed)));
    });
}

async fn isolate(mut random: Random) {
    let store = new_store();
    let model = Model::new(false);
    // With a saved cursor, the retries read in commit order instead of journal by journal.
    append(&store, &[100]);
    let (tree, handle) = model.start(&store).await;
    let mut good = vec![100];
    let mut bad = Vec::new();
    // The good events of a transaction have its number.
    for number in 0..12 {
        let mut events = Vec::new();
        for journal in ["a", "b", "c"] {
            match random.below(8) {
                0 => {
                    let sequence = store.journal(journal).last_sequence() + 1;
                    bad.push(EventId::new(journal, sequence));
                    events.push((journal, REFUSED + random.below(3) as u8));
                }
                1..=4 => {
                    good.push(number);
                    events.push((journal, number));
                }
                _ => {}
            }
        }
        commit(&store, &events);
    }
    for _ in &bad {
        sleep(MINUTE).await;
        let events = handle.failure().expect("it is failing").events;
        assert!(events.len() <= 3, "{events:?}");
        let culprit = events.iter().find(|event| bad.contains(event));
        handle.skip(culprit.expect("one is bad")).await.unwrap();
    }
    sleep(MINUTE).await;
    assert_healthy(&tree);
    assert_eq!(model.numbers(), good);
    for number in good {
        let table = model.table();
        let with_it = table.batches.iter().filter(|batch| batch.contains(&number));
        assert_eq!(with_it.count(), 1, "{:?}", table.batches);
    }
}
