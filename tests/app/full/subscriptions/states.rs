//! Subscriptions to states, and `wait_until`.

use tokio::time::{sleep, timeout};
use treewarden::app::{Stored, Subscribe, SubscriptionError};
use treewarden::persistence::storage::Files;
use treewarden::persistence::{Expected, NewEvent, Store};

use super::{Auction, Bid, Job, SECOND, SNAPSHOT_EVERY, assert_quiet, lot, start};
use crate::app::simulate_small;

#[test]
fn states_start_with_the_current_one_and_show_whole_commands() {
    simulate_small(async || {
        let app = start(1).await;
        let lot = lot(&app, 0);
        let mut counts = lot.states_with(|auction| auction.bids);
        assert_eq!(counts.recv().await.unwrap().value, 0);
        for count in [5, 10] {
            lot.bid(5, 100 << 10).await.unwrap();
            assert_eq!(counts.recv().await.unwrap().value, count);
        }
        lot.bid(1, 0).await.unwrap();
        // These events need several pages.
        assert_eq!(lot.states().recv().await.unwrap().value.bids, 11);
    });
}

#[test]
fn trimmed_events_are_an_error_and_states_use_the_snapshot() {
    simulate_small(async || {
        let app = start(1).await;
        let lot = lot(&app, 0);
        let mut bids = lot.subscribe(0);
        let mut states = lot.states();
        assert_quiet([&mut bids]).await;
        states.recv().await.unwrap();
        for count in [SNAPSHOT_EVERY, SNAPSHOT_EVERY, 1] {
            lot.bid(count, 0).await.unwrap();
            sleep(10 * SECOND).await;
        }
        let first = SNAPSHOT_EVERY + 1;
        assert_eq!(bids.recv().await, Err(SubscriptionError::Trimmed { first }));
        let state = states.recv().await.unwrap().value;
        assert_eq!(state.bids, 2 * SNAPSHOT_EVERY + 1);
    });
}

#[tokio::test]
async fn unknown_snapshot_is_skipped_and_an_unknown_event_is_an_error() {
    let mut app = start(1).await;
    app.stop(0).await;
    let store = Store::open(Files::at(app.data_dir(0).join("store")));
    let store = store.await.unwrap();
    let mut bid = Vec::new();
    let mut state = Vec::new();
    Bid(1, String::new()).encode(&mut bid).unwrap();
    Auction { bids: 1 }.encode(&mut state).unwrap();
    let [known, newer] = ["auctions/lot", "auctions/newer"].map(|name| store.journal(name));
    for write in [
        known.append(Expected::Any, &[NewEvent::new("bid", 1, &bid); 2]),
        newer.append(Expected::Any, &[NewEvent::new("bid", 2, &bid)]),
    ] {
        write.await.unwrap();
    }
    for version in [1, 2] {
        let snapshot = NewEvent::new("auction", version, &state);
        known.save_snapshot(version.into(), snapshot).await.unwrap();
    }
    known.delete_to(1).await.unwrap();
    store.close().await.unwrap();

    app.restart(0).await.unwrap();
    assert_eq!(
        lot(&app, 0).wait_until(|_| true).await,
        Ok(Auction { bids: 2 })
    );
    let unknown = app.node(0).auctions.of("newer").subscribe(0).recv().await;
    assert!(
        matches!(unknown, Err(SubscriptionError::Unreadable(_))),
        "{unknown:?}"
    );
}

#[test]
fn wait_until_returns_the_first_state_that_satisfies_it() {
    simulate_small(async || {
        let app = start(1).await;
        let job = app.node(0).jobs.of(7);
        let mut slow = job.states();
        assert_eq!(slow.recv().await.unwrap().value, Job(0));
        job.set(99).await.unwrap();
        assert_eq!(job.wait_until(|job| job.0 > 90).await, Ok(Job(99)));
        job.set(10).await.unwrap();
        let mut done = job.wait_until(|job| job.0 > 90);
        let mut never = job.wait_until(|_| false);
        timeout(SECOND, &mut done).await.unwrap_err();
        timeout(SECOND, &mut never).await.unwrap_err();
        assert_eq!(slow.recv().await.unwrap().value, Job(10));
        // The job deletes itself in its last command.
        job.set(100).await.unwrap();
        assert_eq!(done.await, Ok(Job(100)));
        assert_eq!(never.await, Err(SubscriptionError::Deleted));
    });
}
