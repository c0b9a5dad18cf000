//! Subscriptions to states, and `wait_until`.

use tokio::time::{sleep, timeout};
use treewarden::app::{Subscribe, SubscriptionError};

use super::{Job, SECOND, SNAPSHOT_EVERY, assert_quiet, lot, start};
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
        let (mut bids, mut states) = (lot.subscribe(0), lot.states());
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
