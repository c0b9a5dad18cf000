//! `Context::bulk` and `bulk_delete`.

use futures_util::future::try_join_all;
use treewarden_test_support::temp_dir;

use super::*;
use crate::app::fixtures::bank::{back_up, from};

async fn create(office: &Office, keys: impl IntoIterator<Item = impl ToString>, total: u64) {
    let calls = keys
        .into_iter()
        .map(|key| office.items.of(key.to_string()).set(total).into_future());
    try_join_all(calls).await.unwrap();
}

async fn totals(office: &Office) -> Vec<u64> {
    let keys = office.items.keys(None, 1000).await.unwrap().keys;
    try_join_all(
        keys.iter()
            .map(|key| office.items.of(key).total().into_future()),
    )
    .await
    .unwrap()
}

#[test]
fn bulk_counts_each_entity_and_creates_none() {
    simulate_small(async || {
        let (app, office, desk) = start(1).await;
        for (key, total) in [("a", 13), ("b", 7), ("c", 1), ("d", 1), ("e", 1)] {
            create(&office, [key], total).await;
        }
        desk.raise(Selection::all()).await.unwrap();
        sleep(SECOND / 5).await;
        office.items.delete("e").await.unwrap();
        sleep(10 * SECOND).await;
        let list = operate(&app, "activity/visit", "list", "").await;
        assert!(
            list.contains("2 handled, 1 declined, 1 skipped, 0 discarded, 1 pending"),
            "{list}"
        );
        discard_stuck(&app).await;
        assert_eq!(notes(&desk, 1).await, ["Ok([2, 1, 1, 1])"]);
        assert_eq!(totals(&office).await, [13, 7, 101, 101]);
    });
}

#[test]
fn bulk_deletes_exactly_the_keys_with_a_prefix() {
    simulate_small(async || {
        let (_app, office, desk) = start(1).await;
        create(&office, ["a", "a.z", "a/", "a/1", "a/2", "a0", "b/1"], 1).await;
        desk.erase(Selection::prefix("a/")).await.unwrap();
        assert_eq!(notes(&desk, 1).await, ["Ok([3, 0, 0, 0])"]);
        assert_eq!(
            office.items.keys(None, 10).await.unwrap().keys,
            ["a", "a.z", "a0", "b/1"]
        );
    });
}

#[test]
fn entity_with_two_index_keys_that_move_ahead_is_visited_once() {
    simulate_small(async || {
        let (_app, office, desk) = start(1).await;
        create(&office, ["a", "c"], 20).await;
        create(&office, ["b"], 1).await;
        desk.raise(office.by_total.range(10..).into())
            .await
            .unwrap();
        assert_eq!(notes(&desk, 1).await, ["Ok([2, 0, 0, 0])"]);
        assert_eq!(totals(&office).await, [120, 1, 120]);
    });
}

#[test]
fn bulk_obeys_its_rate_a_pause_and_a_cancellation() {
    simulate_small(async || {
        let (_app, office, desk) = start(1).await;
        create(&office, 0..80, 0).await;
        let visited = async || totals(&office).await.iter().sum::<u64>() / 100;
        desk.raise(Selection::all()).await.unwrap();
        sleep(2 * SECOND).await;
        let paused = Deliveries::to_activity("visit");
        office.admin.pause(&paused).await.unwrap();
        sleep(20 * SECOND).await;
        assert!((15..=22).contains(&visited().await));
        office.admin.resume(&paused).await.unwrap();
        sleep(4 * SECOND).await;
        desk.cancel("visit".into()).await.unwrap();
        assert!(notes(&desk, 1).await[0].contains("cancelled"));
        sleep(20 * SECOND).await;
        assert!((30..=64).contains(&visited().await));
    });
}

#[test]
fn bulk_and_requests_take_effect_once_under_random_faults() {
    for nodes in [1, 3] {
        simulate_small(async || {
            let (mut cluster, office, desk) = start(nodes).await;
            create(&office, 0..100, 0).await;
            desk.raise(Selection::all()).await.unwrap();
            office.desks.of(2).ask_all(100).await.unwrap();
            cluster.random_faults(15 * SECOND).await;
            let office = cluster.node(0);
            assert_eq!(notes(&office.desks.of(1), 1).await, ["Ok([100, 0, 0, 0])"]);
            assert_eq!(notes(&office.desks.of(2), 1).await.len(), 1);
            let mut totals = totals(office).await;
            totals.sort_unstable();
            assert_eq!(totals, Vec::from_iter((1..=100).map(|it| 100 * it)));
        });
    }
}

#[test]
fn bulk_continues_after_a_restore_into_a_cluster_and_a_rolling_restart() {
    simulate_small(async || {
        let dir = temp_dir();
        let path = dir.path().to_owned();
        let builder = TestClusterBuilder::new(1).configure(move |it| it.backup_dir(&path));
        let app = builder.start(build).await.unwrap();
        create(app.node(0), 0..80, 0).await;
        app.node(0)
            .desks
            .of(1)
            .raise(Selection::all())
            .await
            .unwrap();
        sleep(SECOND).await;
        back_up(app.system(0)).await;
        drop(app);

        let restore = from(dir.path());
        let builder = TestClusterBuilder::new(3)
            .configure(move |it| restore(it).database_url("postgres://db"));
        let mut cluster = builder.start(build).await.unwrap();
        assert!(totals(cluster.node(0)).await.contains(&0));
        cluster.rolling_restart().await.unwrap();
        assert_eq!(
            notes(&cluster.node(0).desks.of(1), 1).await,
            ["Ok([80, 0, 0, 0])"]
        );
        assert_eq!(totals(cluster.node(0)).await, [100; 80]);
    });
}
