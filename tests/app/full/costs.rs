//! What a call and a job cost in the database, and what survives with so few rows.

use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::prelude::*;
use treewarden::app::{Admin, App, Entities, EntityOptions};
use treewarden::runtime::{ActionOrder, Failure, MessageContext};
use treewarden::testkit::{NodeFault, TestCluster, TestClusterBuilder};
use treewarden_test_support::temp_dir;

use crate::app::fixtures::bank::back_up;
use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
const URL: &str = "postgres://simulated";
const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
/// The number of requests in a measurement.
const COUNT: u64 = 100;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "job", version = 1)]
struct Job {
    count: u64,
    outcomes: Vec<Outcome<u32>>,
}

#[treewarden::entity(name = "jobs", key = u64)]
impl Job {
    pub fn add(&mut self) -> u64 {
        self.count += 1;
        self.count
    }

    pub fn count(&self) -> u64 {
        self.count
    }

    /// Deletes the entity, and returns its count.
    pub fn close(&self, cx: &mut Context<Self>) -> u64 {
        cx.delete();
        self.count
    }

    pub fn add_later(&self, seconds: u32, cx: &mut Context<Self>) {
        cx.timer("add", seconds * SECOND, cx.myself().ring());
    }

    pub fn ring(&mut self) {
        self.count += 1;
    }

    pub fn start(&self, seconds: u32, cx: &mut Context<Self>) {
        cx.activity("work", work, seconds, JobClient::finish);
    }

    pub fn finish(&mut self, outcome: Outcome<u32>) {
        self.outcomes.push(outcome);
    }
}

/// Returns its input, plus one if it runs in [`TRACE`].
async fn work(_: ActivityContext, seconds: u32) -> Result<u32, ActivityError> {
    sleep(seconds * SECOND).await;
    let context = MessageContext::inherited();
    let is_traced = context.is_some_and(|context| {
        context
            .trace_parent()
            .is_some_and(|parent| parent.contains(TRACE))
    });
    Ok(seconds + u32::from(is_traced))
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "noted", version = 1)]
struct Noted;

#[derive(Clone, Default)]
struct Diary(u64);

#[treewarden::entity(name = "diaries", key = u64, event = Noted)]
impl Diary {
    pub fn note(&self, cx: &mut Context<Self>) {
        cx.persist(Noted);
    }

    fn apply(&mut self, _: &Noted) {
        self.0 += 1;
    }
}

struct Service {
    jobs: Entities<Job>,
    diaries: Entities<Diary>,
    admin: Admin,
}

type Cluster = TestCluster<Service>;

fn build(app: &mut App) -> Result<Service, Failure> {
    app.activity("work", work)?;
    let options = || EntityOptions::new().idle_after(5 * SECOND);
    Ok(Service {
        jobs: app.entities_with(options())?,
        diaries: app.entities_with(options())?,
        admin: app.admin(),
    })
}

async fn single() -> Cluster {
    let builder = TestClusterBuilder::new(1).configure(|config| config.database_url(URL));
    builder.start(build).await.unwrap()
}

async fn replicas(count: usize, level: u32) -> Cluster {
    let builder = TestClusterBuilder::new(count).cluster_on_postgres(URL);
    let builder = builder.configure(move |config| config.format_level_for_tests(level));
    builder.start(build).await.unwrap()
}

/// Returns the numbers of reads, commits, rows and bytes so far.
fn totals(cluster: &Cluster) -> [u64; 4] {
    let mut totals = [0; 4];
    cluster.database().unwrap().damage(|rows| {
        let own = [
            rows.reads(),
            rows.commits(),
            rows.inserted().0,
            rows.inserted().1,
        ];
        for (total, count) in totals.iter_mut().zip(own) {
            *total += count;
        }
    });
    totals
}

/// Checks the average reads, commits, rows and bytes of a request for each of some keys. The limits
/// have space for the sweep, which the simulation runs very often.
async fn check_cost(cluster: &Cluster, first: u64, limits: [f64; 4], request: impl AsyncFn(u64)) {
    let before = totals(cluster);
    for key in first..first + COUNT {
        request(key).await;
    }
    let after = totals(cluster);
    let cost = [0, 1, 2, 3].map(|at| (after[at] - before[at]) as f64 / COUNT as f64);
    let is_within = cost.iter().zip(limits).all(|(cost, limit)| *cost <= limit);
    assert!(
        is_within,
        "{cost:?} reads, commits, rows and bytes; the limits are {limits:?}"
    );
}

async fn outcomes(service: &Service, key: u64) -> Vec<Outcome<u32>> {
    let job = service.jobs.of(key);
    let finished = job.wait_until(|job| !job.outcomes.is_empty()).await;
    finished.unwrap().outcomes
}

/// Runs a job in a trace, as an HTTP request does.
async fn run_job(service: &Service, key: u64) {
    let context =
        MessageContext::new().with_trace_parent(format!("00-{TRACE}-00f067aa0ba902b7-01"));
    let starting = context.scope(async { service.jobs.of(key).start(0).await });
    starting.await.unwrap();
    assert_eq!(outcomes(service, key).await, [Outcome::Done(1)]);
}

fn pending(cluster: &Cluster) -> f64 {
    let mut families = cluster.system(0).metrics().read();
    families.retain(|family| family.name == "app_queue_pending");
    families[0].samples.iter().map(|sample| sample.value).sum()
}

#[test]
fn call_needs_no_read_unless_its_entity_is_stored_and_inactive() {
    simulate_small(async || {
        let mut cluster = single().await;
        let add = async |key| _ = cluster.node(0).jobs.of(key).add().await.unwrap();
        check_cost(&cluster, 0, [0.2, 1.1, 2.1, 25.0], add).await;
        check_cost(&cluster, 0, [0.2, 1.1, 1.0, 25.0], add).await;
        sleep(60 * SECOND).await;
        check_cost(&cluster, 0, [1.2, 1.1, 1.0, 25.0], add).await;

        // The next owner reads every key until its scrubber has listed the stored ones.
        cluster.rolling_restart().await.unwrap();
        let jobs = &cluster.node(0).jobs;
        assert_eq!(jobs.of(0).count().await.unwrap(), 3);
        sleep(120 * SECOND).await;
        let add = async |key| assert_eq!(jobs.of(key).add().await.unwrap(), 1);
        check_cost(&cluster, COUNT, [0.2, 1.1, 2.0, 25.0], add).await;
        let count = async |key| assert_eq!(jobs.of(key).count().await.unwrap(), 3);
        check_cost(&cluster, 0, [1.1, 0.1, 0.0, 0.0], count).await;
    });
}

#[test]
fn events_are_read_once_for_an_activation_and_never_for_a_subscriber() {
    simulate_small(async || {
        let cluster = single().await;
        let diaries = &cluster.node(0).diaries;
        let note = async |key| diaries.of(key).note().await.unwrap();
        for _ in 0..3 {
            check_cost(&cluster, 0, [1.2, 1.1, 2.1, 10.0], note).await;
            sleep(60 * SECOND).await;
        }
        note(0).await;
        let states = tokio::sync::Mutex::new(diaries.of(0).states());
        assert_eq!(states.lock().await.recv().await.unwrap().value.0, 4);
        let follow = async |count| {
            note(0).await;
            assert_eq!(states.lock().await.recv().await.unwrap().value.0, count);
        };
        check_cost(&cluster, 5, [0.2, 1.1, 1.0, 10.0], follow).await;
    });
}

#[test]
fn job_takes_two_commits_and_five_rows() {
    simulate_small(async || {
        let cluster = single().await;
        let run = async |key| run_job(cluster.node(0), key).await;
        join_all((0..COUNT).map(&run)).await;
        check_cost(&cluster, COUNT, [0.3, 2.2, 5.0, 240.0], run).await;
    });
}

#[test]
fn call_ids_of_a_replica_share_a_row() {
    simulate_small(async || {
        let cluster = replicas(1, 3).await;
        let add = async |key: u64| _ = cluster.node(0).jobs.of(key % 4).add().await.unwrap();
        for key in 0..COUNT {
            add(key).await;
        }
        check_cost(&cluster, 0, [0.2, 1.1, 1.1, 45.0], add).await;
    });
}

#[test]
fn finished_activity_stays_finished_although_its_queue_has_no_event_for_that() {
    simulate_small(async || {
        let mut cluster = single().await;
        run_job(cluster.node(0), 0).await;
        assert_eq!(pending(&cluster), 0.0);
        // An attempt would also find that the activity has ended.
        let mut actions = cluster.system(0).actions().all().into_iter();
        let pause =
            actions.find(|action| action.path.ends_with("/deliveries") && action.verb == "pause");
        let order = ActionOrder::by("test").value("activity/work");
        pause.unwrap().act(order).await.unwrap();
        cluster.node(0).jobs.of(1).start(0).await.unwrap();
        cluster.kill(0);
        cluster.restart(0).await.unwrap();
        sleep(SECOND).await;
        // The second job has its record and its timer.
        assert_eq!(pending(&cluster), 2.0);
    });
}

/// The owner commits, and dies before any of its replies has arrived.
#[test]
fn calls_take_effect_once_wherever_their_ids_are() {
    for (calls, level, loses_commits) in
        [(3, 3, false), (20, 3, false), (20, 3, true), (20, 2, false)]
    {
        simulate_small(async || {
            let mut cluster = replicas(2, level).await;
            sleep(10 * SECOND).await;
            let jobs = cluster.node(0).jobs.clone();
            let admin = cluster.node(0).admin.clone();
            let mut keys = (0..).filter(|key| cluster.owner(key) == Some(1));
            let [key, closed] = [(); 2].map(|()| keys.next().unwrap());
            jobs.of(key).add().await.unwrap();
            jobs.of(closed).add().await.unwrap();
            let mut database = cluster.database().unwrap();
            if loses_commits {
                database.stop_replication();
            }
            cluster.inject(1, NodeFault::DatabaseSlow(SECOND / 10));
            let adding = join_all((0..calls).map(async |_| jobs.of(key).add().await.unwrap()));
            let closing = async { jobs.of(closed).close().await.unwrap() };
            let faults = async {
                sleep(SECOND / 20).await;
                admin.upgrade_formats().await.unwrap();
                cluster.inject(1, NodeFault::CannotSendTo(0));
                sleep(SECOND).await;
                cluster.kill(1);
                if loses_commits {
                    database.fail_over();
                }
            };
            let (mut counts, last_count, ()) = tokio::join!(adding, closing, faults);
            counts.sort_unstable();
            assert_eq!(counts, (2..2 + calls).collect::<Vec<_>>());
            assert_eq!(jobs.of(key).count().await.unwrap(), 1 + calls);
            assert_eq!(last_count, 1);
        });
    }
}

#[test]
fn pending_work_survives_an_upgrade_and_a_restore_at_each_level() {
    for level in 1..=3 {
        simulate_small(async || {
            let backups = temp_dir();
            let dir = backups.path().to_owned();
            let builder = TestClusterBuilder::new(2).cluster_on_postgres(URL);
            let builder = builder
                .configure(move |config| config.backup_dir(&dir).format_level_for_tests(level));
            let mut cluster = builder.start(build).await.unwrap();
            let begin = async |service: &Service, keys: std::ops::Range<u64>| {
                for key in keys {
                    service.jobs.of(key).start(60).await.unwrap();
                    service.jobs.of(key).add_later(60).await.unwrap();
                }
            };
            let check = async |service: &Service, keys: std::ops::Range<u64>| {
                sleep(100 * SECOND).await;
                for key in keys {
                    assert_eq!(outcomes(service, key).await, [Outcome::Done(60)]);
                    assert_eq!(service.jobs.of(key).count().await.unwrap(), 1);
                }
            };
            begin(cluster.node(0), 0..8).await;
            back_up(cluster.system(0)).await;
            let service = cluster.node(0);
            let (upgraded, ()) =
                tokio::join!(service.admin.upgrade_formats(), begin(service, 8..16));
            upgraded.unwrap();
            sleep(10 * SECOND).await;
            cluster.kill(1);
            check(cluster.node(0), 0..16).await;
            assert!(cluster.node(0).admin.formats().await.unwrap().is_complete());
            assert_eq!(pending(&cluster), 0.0);
            drop(cluster);

            // A restored service has the newest level, whichever level its backup has.
            let dir = backups.path().to_owned();
            let builder = TestClusterBuilder::new(1);
            let builder = builder.configure(move |config| config.restore_from(&dir));
            let restored = builder.start(build).await.unwrap();
            check(restored.node(0), 0..8).await;
            assert_eq!(restored.node(0).admin.formats().await.unwrap().level, 3);
            drop(restored);

            // The backup records the level that it needs. None of its records needs level 2.
            let builder = TestClusterBuilder::new(1).configure(move |config| {
                config
                    .restore_from(backups.path())
                    .format_level_for_tests(1)
            });
            let restored = builder.start(build).await.unwrap();
            check(restored.node(0), 0..8).await;
            let needed = if level == 3 { 3 } else { 1 };
            assert_eq!(
                restored.node(0).admin.formats().await.unwrap().level,
                needed
            );
        });
    }
}
