//! A failover of the database undoes work that other nodes have already seen.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use treewarden::app::prelude::*;
use treewarden::testkit::{NodeFault, TestClusterBuilder};

use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
const JOBS: u64 = 16;
const WORK: Duration = Duration::from_secs(15);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "job", version = 1)]
struct Job(Vec<Outcome<()>>);

#[treewarden::entity(name = "jobs", key = u64)]
impl Job {
    pub fn start(&self, cx: &mut Context<Self>) {
        cx.activity("work", work, (), JobClient::finish);
    }

    pub fn finish(&mut self, outcome: Outcome<()>) {
        self.0.push(outcome);
    }
}

async fn work(_: ActivityContext, (): ()) -> Result<(), ActivityError> {
    sleep(WORK).await;
    Ok(())
}

#[test]
fn moved_activity_runs_again_if_a_failover_has_lost_its_outcome() {
    simulate_small(async || {
        let builder = TestClusterBuilder::new(1).cluster_on_postgres("postgres://db");
        let starting = builder.start(|app| {
            app.activity("work", work)?;
            Ok(app.entities::<Job>()?)
        });
        let mut cluster = starting.await.unwrap();
        let jobs = cluster.node(0).clone();
        let ends = Instant::now() + WORK;
        for key in 0..JOBS {
            jobs.of(key).start().await.unwrap();
        }
        let added = cluster.add().await.unwrap();
        sleep_until(ends - SECOND / 4).await;
        assert!((0..JOBS).any(|key| cluster.owner(key) == Some(added)));

        // The new owner stores the outcomes, and its acknowledgements arrive only after the failover.
        let mut database = cluster.database().unwrap();
        database.stop_replication();
        cluster.inject(added, NodeFault::CannotSendTo(0));
        sleep(SECOND).await;
        database.fail_over();
        cluster.repair(added).await.unwrap();
        sleep(2 * SECOND).await;
        for key in 0..JOBS {
            let finished =
                timeout(8 * WORK, jobs.of(key).wait_until(|job| !job.0.is_empty())).await;
            let job = finished.unwrap_or_else(|_| panic!("job {key} is lost"));
            assert_eq!(job.unwrap().0, [Outcome::Done(())]);
        }
    });
}
