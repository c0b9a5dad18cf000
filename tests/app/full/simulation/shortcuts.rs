//! The filters that save a read never miss data that exists.

use std::time::Duration;

use futures_util::future::try_join_all;
use tokio::time::sleep;
use treewarden::app::{Entities, EntityOptions};
use treewarden::testkit::{Simulation, TestCluster, TestClusterBuilder};

use super::replicas::Tally;
use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);

async fn start(builder: TestClusterBuilder) -> TestCluster<Entities<Tally>> {
    Simulation::stress_shortcuts(2);
    let options = || EntityOptions::new().idle_after(SECOND);
    let starting = builder.start(move |app| Ok(app.entities_with(options())?));
    starting.await.unwrap()
}

#[test]
fn entity_that_is_recreated_during_the_first_scrub_keeps_its_state() {
    const KEYS: u32 = 120;
    simulate_small(async || {
        let replica = TestClusterBuilder::new(1).cluster_on_postgres("postgres://simulated");
        let mut cluster = start(replica).await;
        for key in 0..KEYS {
            cluster.node(0).of(key).count().await.unwrap();
        }
        cluster.stop(0).await;
        cluster.restart(0).await.unwrap();

        // The scrubber starts after 30 seconds with the oldest entities, and meets these calls.
        sleep(28 * SECOND).await;
        let tallies = cluster.node(0);
        for key in (0..KEYS).rev() {
            let raced = tokio::try_join!(tallies.delete(key), tallies.of(key).count());
            assert_eq!(raced.unwrap().1, 1);
            sleep(SECOND / 10).await;
        }

        sleep(20 * SECOND).await;
        for key in 0..KEYS {
            assert_eq!(tallies.of(key).total().await.unwrap(), 1, "key {key}");
        }
    });
}

#[test]
fn indexed_idempotency_keys_are_found_after_each_restart() {
    simulate_small(async || {
        let mut cluster = start(TestClusterBuilder::new(1)).await;
        // A block of the filter has 256 keys. Each round repeats those of the earlier rounds.
        for keys in [260, 270, 280] {
            let tally = cluster.node(0).of(0);
            let count = async |key: u64| tally.count().idempotency_key(key.to_string()).await;
            try_join_all((0..keys).map(count)).await.unwrap();
            assert_eq!(tally.total().await.unwrap(), keys);

            sleep(SECOND).await;
            cluster.kill(0);
            cluster.restart(0).await.unwrap();
        }
    });
}
