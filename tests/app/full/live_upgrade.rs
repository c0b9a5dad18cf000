//! Activities, subscriptions, schedules and indexes together, in a rolling upgrade and its rollback.

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};
use treewarden::app::Position;
use treewarden::app::prelude::*;
use treewarden::testkit::{Simulation, TestCluster};

const JOBS_PER_RESTART: u64 = 3;
/// Each step takes a second, so a job outlasts the drain timeout.
const STEPS: u32 = 20;
const PERIOD: Duration = Duration::from_secs(2);
/// An attempt that a stop has cancelled waits up to a minute for a restarted node.
const TIMEOUT: Duration = Duration::from_secs(100);

async fn export(cx: ActivityContext, id: u64) -> Result<u64, ActivityError> {
    for step in cx.progress()?.unwrap_or(0)..STEPS {
        sleep(Duration::from_secs(1)).await;
        cx.save_progress(&(step + 1)).await?;
    }
    Ok(id)
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "job", version = 1)]
struct Job {
    outcomes: Vec<Result<u64, String>>,
}

#[treewarden::entity(name = "jobs", key = u64)]
impl Job {
    pub fn start(&mut self, cx: &mut Context<Self>) {
        cx.activity("export", export, *cx.key(), JobClient::finish);
    }

    pub fn finish(&mut self, outcome: Outcome<u64>) {
        self.outcomes.push(outcome.into_result());
    }
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "tick", version = 1)]
struct Tick(SystemTime);

#[derive(Default)]
struct Clock;

#[treewarden::entity(name = "clocks", key = u64, event = Tick)]
impl Clock {
    pub fn tick(&self, cx: &mut Context<Self>) {
        cx.persist(Tick(cx.due_at()));
    }

    fn apply(&mut self, _: &Tick) {}
}

struct Service {
    jobs: Entities<Job>,
    clock: ClockClient,
    by_outcomes: Index<Job, Job, u64>,
}

/// The two releases have different indexes, and describe the same schedule differently.
fn release(is_new: bool) -> impl Fn(&mut App) -> Result<Service, Failure> {
    let (index, cron) = if is_new {
        ("new", "0-58/2 * * * * *")
    } else {
        ("old", "*/2 * * * * *")
    };
    move |app| {
        let jobs = app.entities::<Job>()?;
        let clock = app.entities::<Clock>()?.of(0);
        app.activity("export", export)?;
        app.schedule("tick", &Schedule::cron(cron, "UTC")?, clock.tick())?;
        let view = app.view(&jobs, "all", |row, _, job| *row = Some(job.clone()))?;
        let by_outcomes = app.index(&view, index, |job| job.outcomes.len() as u64)?;
        Ok(Service {
            jobs,
            clock,
            by_outcomes,
        })
    }
}

/// Checks that each job has exactly one outcome, and that the index has it.
async fn check_jobs(service: &Service, count: u64) {
    for id in 0..count {
        let finished = service
            .jobs
            .of(id)
            .wait_until(|job| !job.outcomes.is_empty());
        assert_eq!(
            timeout(TIMEOUT, finished).await.unwrap().unwrap().outcomes,
            [Ok(id)]
        );
    }
    sleep(PERIOD).await;
    let rows = service.by_outcomes.find(&1).await.unwrap().rows;
    assert_eq!(rows.len() as u64, count);
}

#[test]
fn running_work_survives_an_upgrade_and_its_rollback() {
    Simulation::new().ranges(&[8]).seeds(1).run(async || {
        let mut cluster = TestCluster::start(3, release(false)).await.unwrap();
        let mut jobs = 0;
        let mut position = Position::default();
        let mut ticks = Vec::new();
        for is_new in [true, false] {
            for node in 0..3 {
                let other = (node + 1) % 3;
                for id in jobs..jobs + JOBS_PER_RESTART {
                    cluster.node(other).jobs.of(id).start().await.unwrap();
                }
                jobs += JOBS_PER_RESTART;
                let mut subscription = cluster.node(other).clock.subscribe(position);
                let mut next = async || {
                    timeout(TIMEOUT, subscription.recv())
                        .await
                        .unwrap()
                        .unwrap()
                };
                ticks.push(next().await.value.0);

                cluster.stop(node).await;
                cluster.restart_with(node, release(is_new)).await.unwrap();
                cluster.ready().await;

                // The subscriber catches up, and then gets a tick from after the restart.
                let end = cluster.node(other).clock.current_position().await.unwrap();
                while position.sequence() <= end.sequence() {
                    let update = next().await;
                    ticks.push(update.value.0);
                    position = update.position;
                }
                assert_eq!(position.sequence(), ticks.len() as u64);
            }
            check_jobs(cluster.node(0), jobs).await;
        }
        assert!(ticks.is_sorted_by(|a, b| *a + PERIOD <= *b), "{ticks:?}");
    });
}
