//! Subscriptions during moves, failovers and losses of data.

use tokio::time::{sleep, timeout};
use treewarden::app::{Position, Subscribe, SubscriptionError};
use treewarden::testkit::{NodeFault, TestClusterBuilder};
use treewarden_test_support::temp_dir;

use super::{SECOND, assert_quiet, lot, market, metric, receive, start};
use crate::app::simulate_small;

#[test]
fn subscription_continues_across_moves_and_failovers() {
    simulate_small(async || {
        let mut app = start(3).await;
        let mut position = Position::default();
        let mut last = 0;
        for fault in [None, Some(NodeFault::Kill), Some(NodeFault::PowerLoss)] {
            let owner = app.owner("lot").unwrap();
            let lot = lot(&app, (owner + 1) % 3);
            let mut bids = lot.subscribe(position);
            assert_quiet([&mut bids]).await;
            let amounts = last + 1..=last + 20;
            let bidding = async {
                for amount in amounts.clone() {
                    let bid = || lot.bid(1, 0).idempotency_key(amount.to_string());
                    while bid().await.is_err() {}
                    sleep(SECOND / 10).await;
                }
            };
            let failing = async {
                sleep(SECOND / 2).await;
                match fault {
                    None => app.stop(owner).await,
                    Some(fault) => app.inject(owner, fault),
                }
            };
            position = tokio::join!(receive(&mut bids, amounts.clone()), bidding, failing).0;
            last = position.sequence();
            app.repair(owner).await.unwrap();
            app.ready().await;
            assert_quiet([&mut bids]).await;
        }
    });
}

#[test]
fn outage_is_reported_until_the_subscription_continues() {
    simulate_small(async || {
        let mut app = start(3).await;
        let owner = app.owner("lot").unwrap();
        let node = (owner + 1) % 3;
        let mut bids = lot(&app, node).subscribe(0);
        let system = app.system(node).clone();
        let reported = || {
            let mut problems = system.health().read().into_iter();
            let is_degraded = problems.any(|problem| problem.component.ends_with("/subscriptions"));
            let interrupted = metric(&system, "app_subscriptions_interrupted", "auctions");
            (interrupted, is_degraded)
        };
        assert_quiet([&mut bids]).await;
        app.partition(&[node]);
        timeout(30 * SECOND, bids.recv()).await.unwrap_err();
        assert_eq!(reported(), (1, true));
        lot(&app, owner).bid(2, 0).await.unwrap();
        app.heal();
        receive(&mut bids, 1..=2).await;
        assert_eq!(reported(), (0, false));
    });
}

#[test]
fn event_is_not_sent_before_it_is_durable() {
    simulate_small(async || {
        let mut app = start(1).await;
        let lot = lot(&app, 0);
        let mut bids = lot.subscribe(0);
        lot.bid(1, 0).await.unwrap();
        receive(&mut bids, 1..=1).await;
        app.inject(0, NodeFault::DiskSlow(4 * SECOND));
        lot.bid(1, 0).timeout(SECOND).await.unwrap_err();
        assert_quiet([&mut bids, &mut lot.subscribe(1)]).await;
        receive(&mut bids, 2..=2).await;
    });
}

#[test]
fn commits_that_the_database_has_lost_are_reported() {
    simulate_small(async || {
        let app = TestClusterBuilder::new(1)
            .configure(|config| config.database_url("postgres://simulated"));
        let app = app.start(market).await.unwrap();
        let lot = lot(&app, 0);
        let mut database = app.database().unwrap();
        let mut bids = lot.subscribe(0);
        lot.bid(1, 0).await.unwrap();
        let kept = receive(&mut bids, 1..=1).await;
        database.stop_replication();
        lot.bid(1, 0).await.unwrap();
        let lost = receive(&mut bids, 2..=2).await;
        database.fail_over();
        assert_eq!(bids.recv().await, Err(SubscriptionError::HistoryLost));
        lot.bid(3, 0).idempotency_key("later").await.unwrap();
        let resumed = lot.subscribe(lost).recv().await;
        assert_eq!(resumed, Err(SubscriptionError::HistoryLost));
        receive(&mut lot.subscribe(kept), 2..=4).await;
    });
}

#[test]
fn restore_keeps_the_events_and_invalidates_positions() {
    simulate_small(async || {
        let backups = temp_dir();
        let dir = backups.path().to_owned();
        let app = TestClusterBuilder::new(1)
            .configure(move |config| config.backup_dir(&dir).backup_every(10 * SECOND));
        let app = app.start(market).await.unwrap();
        lot(&app, 0).bid(2, 0).await.unwrap();
        sleep(35 * SECOND).await;
        let position = lot(&app, 0).current_position().await.unwrap();
        drop(app);

        let app =
            TestClusterBuilder::new(1).configure(move |config| config.restore_from(backups.path()));
        let app = app.start(market).await.unwrap();
        lot(&app, 0).bid(2, 0).await.unwrap();
        let resumed = lot(&app, 0).subscribe(position).recv().await;
        assert_eq!(resumed, Err(SubscriptionError::HistoryLost));
        receive(&mut lot(&app, 0).subscribe(0), 1..=4).await;
    });
}
