//! Projections: followers as children of a supervisor.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_persistence::actor::{CodecError, Stored};
use treewarden_persistence::backup::{Backup, Moment};
use treewarden_persistence::follow::{
    Cursor, Follow, FollowError, Followed, Projection, ProjectionChild, ProjectionOptions,
};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::{Expected, Journal, NewEvent, Store, StoreOptions};
use treewarden_runtime::protection::{MetricValue, ProtectionSnapshot};
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::{Child, Supervisor, Tree};

#[derive(Clone, Debug)]
struct Paid(u64);

impl Stored for Paid {
    fn format(&self) -> (&'static str, u32) {
        ("paid", 2)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.push(self.0 as u8);
        Ok(())
    }

    fn decode(_: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        match version {
            1 => Ok(Self(100 * u64::from(bytes[0]))), // version 1 stored whole euros
            2 => Ok(Self(u64::from(bytes[0]))),
            _ => Err("a later version has written it".into()),
        }
    }
}

/// A simulated database. Its totals and its cursor outlive the projection.
#[derive(Clone, Debug, Default)]
struct Table {
    cursor: Option<String>,
    totals: BTreeMap<String, u64>,
    is_away: bool,
    can_reset: bool,
}

#[derive(Clone, Default)]
struct Database(Arc<Mutex<Table>>);

impl Projection for Database {
    type Event = Paid;
    type Error = Failure;

    async fn resume(&mut self) -> Result<Cursor, Failure> {
        match &self.0.lock().unwrap().cursor {
            Some(cursor) => Ok(cursor.parse()?),
            None => Ok(Cursor::start()),
        }
    }

    async fn reset(&mut self, why: FollowError) -> Result<(), Failure> {
        let mut table = self.0.lock().unwrap();
        if table.can_reset {
            *table = Table::default();
        } else {
            return Err(Failure::permanent(why));
        }
        Ok(())
    }

    async fn handle(
        &mut self,
        events: Vec<Followed<Paid>>,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        let mut table = self.0.lock().unwrap();
        if table.is_away {
            return Err(Failure::msg("the database is away"));
        }
        for paid in events {
            *table.totals.entry(paid.journal.to_string()).or_default() += paid.event.0;
        }
        table.cursor = Some(cursor.to_string());
        Ok(())
    }
}

fn open(disk: &SimulatedDisk) -> Store {
    let options = StoreOptions::new().inline();
    options.open_blocking(disk.storage()).expect("it opens")
}

async fn pay(store: &Store, journal: &str, version: u32, amount: u8) {
    let payload = [amount];
    let event = [NewEvent::new("paid", version, &payload)];
    let paying = store.journal(journal).append(Expected::Any, &event);
    paying.await.expect("it is written");
}

fn app(store: &Store, database: &Database) -> Supervisor {
    let database = database.clone();
    let totals = Child::projection("totals", store, Follow::journals("account/"), move || {
        database.clone()
    });
    Supervisor::one_for_one("app").child(totals)
}

async fn start(store: &Store, database: &Database) -> Tree {
    let tree = app(store, database).start(&System::new("test")).await;
    tree.expect("the tree starts")
}

/// Returns the projection's entry in the snapshot of the system.
fn shown(tree: &Tree) -> ProtectionSnapshot {
    let protections = tree.system().protections().snapshot();
    let mut shown = protections.into_iter();
    let shown = shown.find(|shown| shown.kind == "projection");
    shown.expect("it is shown")
}

fn total(database: &Database, journal: &str) -> u64 {
    database.0.lock().unwrap().totals[journal]
}

#[tokio::test(start_paused = true)]
async fn started_projection_has_read_existing_events_of_all_versions() {
    let store = open(&SimulatedDisk::seeded(1));
    pay(&store, "account/anna", 1, 2).await;
    pay(&store, "account/anna", 2, 5).await;
    let database = Database::default();
    let _tree = start(&store, &database).await;
    assert_eq!(total(&database, "account/anna"), 205);
}

#[tokio::test(start_paused = true)]
async fn projection_resumes_after_an_outage_and_after_a_crash() {
    let disk = SimulatedDisk::seeded(1);
    let database = Database::default();
    for round in 1..=3 {
        let store = open(&disk);
        pay(&store, "account/anna", 2, 5).await;
        let tree = start(&store, &database).await;
        database.0.lock().unwrap().is_away = true;
        pay(&store, "account/anna", 2, 5).await;
        tokio::time::sleep(Duration::from_secs(3600)).await;
        let failing = shown(&tree);
        assert_eq!(&*failing.state, "failing");
        assert!(
            failing
                .figures
                .contains(&("appends", MetricValue::Gauge(1.0)))
        );
        database.0.lock().unwrap().is_away = false;
        tokio::time::sleep(Duration::from_secs(30)).await;
        assert_eq!(&*shown(&tree).state, "up to date");
        assert_eq!(total(&database, "account/anna"), 10 * round);
        disk.kill();
        tree.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn an_undecodable_event_is_named_and_not_skipped() {
    let store = open(&SimulatedDisk::seeded(1));
    let database = Database::default();
    let tree = start(&store, &database).await;
    pay(&store, "account/anna", 2, 5).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    pay(&store, "account/anna", 3, 5).await;
    tokio::time::sleep(Duration::from_secs(600)).await;
    let snapshot = tree.system().health().read()[0].to_string();
    let expected = "event 2 of journal \"account/anna\", \"paid\" version 3, cannot be read";
    assert!(snapshot.contains(expected), "{snapshot}");
    assert_eq!(total(&database, "account/anna"), 5);
}

#[tokio::test(start_paused = true)]
async fn read_model_ahead_of_a_restored_store_is_rebuilt_or_reported() {
    let [disk, backup, restored] = [1, 2, 3].map(SimulatedDisk::seeded);
    let store = open(&disk);
    pay(&store, "account/anna", 2, 5).await;
    let newer = Database::default();
    let tree = start(&store, &newer).await;
    let as_old = Database(Arc::new(Mutex::new(newer.0.lock().unwrap().clone())));
    let backing_up = store.backup(Backup::on(backup.storage()));
    backing_up.await.expect("a backup");
    pay(&store, "account/anna", 2, 7).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(total(&newer, "account/anna"), 12);
    tree.shutdown().await;

    let mut backup = Backup::on(backup.storage());
    let restoring = backup.restore_to(restored.storage(), Moment::Newest);
    restoring.expect("it is restored");
    let store = open(&restored);
    // This payment reuses the position of the one that was lost.
    pay(&store, "account/anna", 2, 9).await;
    let tree = start(&store, &newer).await;
    let refused = tree.system().health().read()[0].to_string();
    tree.shutdown().await;
    let hint = "newer than the backup that was restored";
    assert!(refused.contains(hint), "{refused}");
    assert_eq!(total(&newer, "account/anna"), 12);

    newer.0.lock().unwrap().can_reset = true;
    // A read model that was restored to the same point continues without a rebuild.
    for database in [newer, as_old] {
        let tree = start(&store, &database).await;
        assert_eq!(total(&database, "account/anna"), 14);
        tree.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn the_lag_of_a_projection_is_in_the_snapshot_of_the_system() {
    let store = open(&SimulatedDisk::seeded(1));
    let database = Database::default();
    let tree = start(&store, &database).await;
    assert_eq!(
        (&*shown(&tree).name, &*shown(&tree).state),
        ("totals", "up to date")
    );
    pay(&store, "account/anna", 2, 5).await;
    assert_eq!(shown(&tree).state, "reading");
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(shown(&tree).state, "up to date");
}

/// Writes the sum of all payments to a journal of the same store.
struct Sums(Store);

impl Sums {
    fn journals(&self) -> (Journal, Journal) {
        (self.0.journal("sums"), self.0.journal("sums.cursor"))
    }
}

impl Projection for Sums {
    type Event = Paid;
    type Error = Failure;

    async fn resume(&mut self) -> Result<Cursor, Failure> {
        match self.journals().1.snapshot(u64::MAX).await? {
            Some(saved) => Ok(String::from_utf8(saved.payload)?.parse()?),
            None => Ok(Cursor::start()),
        }
    }

    async fn handle(
        &mut self,
        events: Vec<Followed<Paid>>,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        let (sums, saved) = self.journals();
        let sum = [events.iter().map(|paid| paid.event.0 as u8).sum()];
        let cursor = cursor.to_string();
        let transaction = self.0.transaction();
        let transaction = transaction
            .append(&sums, Expected::Any, &[NewEvent::new("sum", 1, &sum)])
            .put(
                &saved,
                Expected::Any,
                NewEvent::new("cursor", 1, cursor.as_bytes()),
            );
        transaction.commit().await?;
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn projection_into_the_same_store_counts_once_after_power_cuts() {
    for cut_after in 0..40 {
        let disk = SimulatedDisk::seeded(cut_after);
        for is_last in [false, true] {
            let store = open(&disk);
            let reader = store.clone();
            let follow = Follow::journals("account/");
            let sums = Child::projection("sums", &store, follow, move || Sums(reader.clone()));
            let app = Supervisor::one_for_one("app").child(sums);
            let tree = app.start(&System::new("test")).await.expect("it starts");
            if !is_last {
                disk.cut_power_after(cut_after);
            }
            for _ in 0..10 {
                let event = [NewEvent::new("paid", 2, &[1])];
                let paying = store.journal("account/anna").append(Expected::Any, &event);
                if paying.await.is_err() {
                    break;
                }
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            tree.shutdown().await;
            if !is_last {
                disk.cut_power();
                disk.cut_power_after(u64::MAX / 2);
                continue;
            }
            let paid = store.journal("account/anna").last_sequence();
            let mut sums = store.journal("sums").replay(..);
            let mut sum = 0;
            while let Some(events) = sums.next().await.expect("it reads") {
                sum += events
                    .iter()
                    .map(|event| u64::from(event.payload[0]))
                    .sum::<u64>();
            }
            assert_eq!(sum, paid, "cut after {cut_after}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_interval_bounds_the_commits_and_an_idle_projection_writes_nothing() {
    let store = open(&SimulatedDisk::seeded(1));
    let system = System::new("test");
    let options = ProjectionOptions::new().interval(Duration::from_millis(500));
    let follow = Follow::journals("account/");
    let reader = store.clone();
    let sums = move || Sums(reader.clone());
    let (run, handle) = options.run(
        &system,
        "sums".into(),
        "sums/0".into(),
        &store,
        follow,
        sums,
    );
    let running = tokio::spawn(run);
    handle.caught_up().await.expect("it runs");
    for _ in 0..200 {
        pay(&store, "account/anna", 2, 1).await;
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let batches = store.journal("sums").last_sequence();
    assert!((3..=5).contains(&batches), "{batches}");

    pay(&store, "account/anna", 2, 1).await;
    let asked = tokio::time::Instant::now();
    handle.caught_up().await.expect("it runs");
    assert!(asked.elapsed() < Duration::from_millis(10));
    assert_eq!(store.journal("sums").last_sequence(), batches + 1);
    let commits = store.stats().commits;
    tokio::time::sleep(Duration::from_secs(3600)).await;
    assert_eq!(store.stats().commits, commits);
    assert!(system.actions().all().is_empty());

    // Commits to other journals are read once per interval too.
    for _ in 0..20 {
        pay(&store, "other", 2, 1).await;
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    assert_eq!(handle.lag().expect("it runs").appends, 19);

    running.abort();
    assert!(running.await.is_err() && handle.caught_up().await.is_err());
}

#[tokio::test(start_paused = true)]
async fn a_read_model_is_not_cleared_if_deleted_events_prevent_its_rebuild() {
    let store = open(&SimulatedDisk::seeded(1));
    pay(&store, "account/anna", 2, 5).await;
    let database = Database::default();
    start(&store, &database).await.shutdown().await;
    database.0.lock().unwrap().can_reset = true;

    let other = open(&SimulatedDisk::seeded(2));
    pay(&other, "account/anna", 2, 5).await;
    other.journal("account/anna").delete_to(1).await.unwrap();
    let tree = start(&other, &database).await;
    let problem = tree.system().health().read()[0].to_string();
    assert!(problem.contains("was not cleared"), "{problem}");
    assert_eq!(total(&database, "account/anna"), 5);
}

#[tokio::test(start_paused = true)]
async fn many_failing_projections_of_one_name_are_summarized_in_health() {
    let system = System::new("test");
    let database = Database::default();
    database.0.lock().unwrap().is_away = true;
    for seed in 0..10 {
        let store = open(&SimulatedDisk::seeded(seed));
        let database = database.clone();
        pay(&store, "account/anna", 2, 5).await;
        let path = format!("totals/{seed}").into();
        let factory = move || database.clone();
        let options = ProjectionOptions::new();
        tokio::spawn(
            options
                .run(
                    &system,
                    "totals".into(),
                    path,
                    &store,
                    Follow::all(),
                    factory,
                )
                .0,
        );
    }
    tokio::time::sleep(Duration::from_secs(1)).await;
    let problems = system.health().read();
    let is_summary = |problem: &_| format!("{problem}").contains("in 7 more of its stores");
    assert!(
        problems.len() == 4 && problems.iter().any(is_summary),
        "{problems:?}"
    );
}
