//! The same entity in each deployment, under kills, restarts and partitions.

use treewarden::testkit::TestCluster;

use crate::app::fixtures::counter::{add, build, total};
use crate::app::simulate_small;

#[tokio::test]
async fn single_process_keeps_its_entities_after_a_kill() {
    let mut app = TestCluster::start(1, build).await.unwrap();
    assert_eq!(add(app.node(0), 1, 5).await, Ok(5));
    app.kill(0);
    app.restart(0).await.unwrap();
    assert_eq!(add(app.node(0), 1, 2).await, Ok(7));
    app.stop(0).await;
    app.restart(0).await.unwrap();
    assert_eq!(total(app.node(0), 1).await, 7);
}

#[test]
fn cluster_keeps_its_entities_after_a_kill_and_a_partition() {
    simulate_small(async || {
        let mut cluster = TestCluster::start(3, build).await.unwrap();
        for node in 0..3 {
            assert_eq!(add(cluster.node(node), 1, 1).await, Ok(node as u64 + 1));
        }

        let killed = cluster.owner(1).unwrap();
        cluster.kill(killed);
        cluster.ready().await;
        assert_ne!(cluster.owner(1), Some(killed));
        assert_eq!(total(cluster.node((killed + 1) % 3), 1).await, 3);
        cluster.restart(killed).await.unwrap();
        cluster.ready().await;

        let isolated = cluster.owner(1).unwrap();
        let other = (isolated + 1) % 3;
        cluster.partition(&[isolated]);
        cluster.ready().await;
        assert_eq!(total(cluster.node(other), 1).await, 3);
        assert_eq!(add(cluster.node(other), 1, 1).await, Ok(4));
        cluster.heal();
        cluster.ready().await;
        assert_eq!(total(cluster.node(isolated), 1).await, 4);
    });
}
