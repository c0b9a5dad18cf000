//! Subscriptions to events, while nothing fails.

use futures_util::StreamExt;
use tokio::time::{sleep, timeout};
use treewarden::app::{Position, Subscribe, SubscriptionError};
use treewarden::testkit::TestClusterBuilder;

use super::{IDLE, SECOND, assert_quiet, lot, market, metric, receive, start};
use crate::app::simulate_small;

const SENT: &str = "app_subscription_events_sent_total";

#[test]
fn subscriber_gets_stored_and_new_events_after_its_position() {
    simulate_small(async || {
        let app = start(1).await;
        let lot = lot(&app, 0);
        let mut bids = lot.subscribe(0);
        assert_quiet([&mut bids]).await;
        lot.bid(3, 0).await.unwrap();
        // This is virtual time, and less than any period of polling.
        let second = timeout(SECOND / 20, receive(&mut bids, 1..=2)).await;
        let second: Position = second.unwrap().to_string().parse().unwrap();
        let now = lot.current_position().await.unwrap();
        lot.bid(1, 0).await.unwrap();
        receive(&mut lot.subscribe(second), 3..=4).await;
        receive(&mut lot.subscribe(now), 4..=4).await;
        receive(&mut lot.subscribe(1), 2..=4).await;
        receive(&mut bids, 3..=4).await;
        lot.bid_and_fail().await.unwrap_err();
        assert_quiet([&mut bids]).await;
    });
}

#[test]
fn subscribers_of_a_node_share_one_stream() {
    simulate_small(async || {
        let app = start(3).await;
        let mut all: Vec<_> = (0..90)
            .map(|number| lot(&app, number % 3).subscribe(0))
            .collect();
        assert_quiet(&mut all).await;
        lot(&app, 0).bid(5, 0).await.unwrap();
        for bids in &mut all {
            receive(bids, 1..=5).await;
        }
        let each = |name| [0, 1, 2].map(|node| metric(app.system(node), name, "test"));
        assert_eq!(each("app_subscriptions"), [30; 3]);
        assert_eq!(each("app_subscription_streams"), [1; 3]);

        drop(all);
        assert_eq!(each("app_subscription_streams"), [0; 3]);
        sleep(SECOND / 2).await;
        lot(&app, 0).bid(5, 0).await.unwrap();
        sleep(SECOND / 2).await;
        assert_eq!(each(SENT).iter().sum::<usize>(), 3 * 5);
    });
}

#[test]
fn slow_subscriber_delays_no_other_and_catches_up_from_the_journal() {
    simulate_small(async || {
        let app = start(1).await;
        let lot = lot(&app, 0);
        let mut slow = lot.subscribe(0);
        let mut fast = lot.subscribe(0);
        assert_quiet([&mut slow, &mut fast]).await;
        for amount in 1..=20 {
            lot.bid(1, 64 << 10).await.unwrap();
            receive(&mut fast, amount..=amount).await;
        }
        assert_eq!(metric(app.system(0), SENT, "test"), 20);
        receive(&mut slow, 1..=20).await;
        let read_again = metric(app.system(0), SENT, "test") - 20;
        assert!(read_again >= 16, "the node has kept more than 256 KiB");
        lot.bid(1, 0).await.unwrap();
        receive(&mut slow, 21..=21).await;
    });
}

#[test]
fn idle_subscription_does_not_keep_its_entity_active() {
    simulate_small(async || {
        let app = start(1).await;
        let lot = lot(&app, 0);
        let active = || metric(app.system(0), "entities_awake", "auctions");
        let mut bids = lot.subscribe(0);
        lot.bid(1, 0).await.unwrap();
        receive(&mut bids, 1..=1).await;
        assert_eq!(active(), 1);
        timeout(10 * IDLE, bids.recv()).await.unwrap_err();
        assert_eq!(lot.states().recv().await.unwrap().value.bids, 1);
        assert_eq!(active(), 0);
        lot.bid(1, 0).await.unwrap();
        receive(&mut bids, 2..=2).await;
    });
}

#[test]
fn deletion_follows_the_last_events_and_invalidates_positions() {
    simulate_small(async || {
        let app = start(1).await;
        let lot = lot(&app, 0);
        for earlier in [0, 2] {
            lot.bid(earlier, 0).await.unwrap();
            let mut bids = lot.subscribe(earlier);
            assert_quiet([&mut bids]).await;
            lot.bid_and_delete().await.unwrap();
            // The new entity has equal events with the same numbers.
            lot.bid(5, 0).await.unwrap();
            let last = receive(&mut bids, earlier + 1..=earlier + 1).await;
            assert_eq!(bids.recv().await, Err(SubscriptionError::Deleted));
            assert_eq!(bids.next().await, None);
            let resumed = lot.subscribe(last).recv().await;
            assert_eq!(resumed, Err(SubscriptionError::Deleted));

            let mut bids = lot.subscribe(0);
            receive(&mut bids, 1..=5).await;
            app.node(0).auctions.delete("lot").await.unwrap();
            assert_eq!(bids.recv().await, Err(SubscriptionError::Deleted));
        }
        let deleted = metric(app.system(0), "app_subscription_errors_total", "deleted");
        assert_eq!(deleted, 6);
    });
}

#[test]
fn limits_and_a_stop_are_typed_errors() {
    use SubscriptionError::{HistoryLost, InvalidPosition, KeyTooLong, Stopped, TooMany};
    for text in ["", "x", "-1", "1-2", "1-2-3-4-5", "99999999999999999999"] {
        assert_eq!(text.parse::<Position>(), Err(InvalidPosition), "{text}");
    }
    simulate_small(async || {
        let app = TestClusterBuilder::new(1).configure(|config| config.subscriptions_max(1));
        let mut app = app.start(market).await.unwrap();
        let lot = lot(&app, 0);
        let long = app.node(0).auctions.of("k".repeat(1016));
        assert_eq!(long.subscribe(0).recv().await, Err(KeyTooLong(1015)));
        assert_eq!(lot.subscribe(u64::MAX).recv().await, Err(HistoryLost));
        let mut bids = lot.subscribe(0);
        assert_quiet([&mut bids]).await;
        assert_eq!(lot.wait_until(|_| true).await, Err(TooMany(1)));
        app.stop(0).await;
        assert_eq!(bids.recv().await, Err(Stopped));
        assert_eq!(lot.subscribe(0).recv().await, Err(Stopped));
    });
}
