//! How activities and outbox calls share their slots.

use tokio::time::sleep;
use treewarden::app::ActivityOptions;
use treewarden::resilience::rate::RateConfig;

use super::activities::{SECOND, Task, activity, start};
use super::*;
use crate::app::simulate_small;

#[test]
fn busy_entities_do_not_delay_the_work_of_others() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new().concurrency(2)).await;
        for busy in ["x", "y"] {
            act(&app, busy, vec![activity("a", Task::Takes(2)); 100]).await;
            act(&app, busy, vec![Step::Deliver("busy".into()); 100]).await;
        }
        // Some of them share a range with a busy one.
        for key in 0..16 {
            act(
                &app,
                &key.to_string(),
                [
                    activity("a", Task::Runs("quick".into())),
                    Step::Deliver("other".into()),
                ],
            )
            .await;
        }
        sleep(20 * SECOND).await;
        assert_eq!(
            ["quick", "other"].map(|text| outside.script.runs(text)),
            [16, 16]
        );
    });
}

#[test]
fn entities_of_a_tenant_have_one_share_also_after_a_restart() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new().concurrency(2)).await;
        for key in 0..60 {
            act(
                &app,
                &key.to_string(),
                [activity("a", Task::Takes(2)), Step::Tenant("large".into())],
            )
            .await;
        }
        crash(&mut app).await;
        sleep(SECOND).await;
        act(
            &app,
            "k",
            vec![activity("a", Task::Runs("small".into())); 5],
        )
        .await;
        sleep(3 * SECOND).await;
        assert_eq!(outside.script.runs("small"), 5);
    });
}

#[test]
fn rate_limit_spaces_attempts_without_using_their_timeouts() {
    simulate_small(async || {
        let rate = Arc::new(RateConfig::new(1, 2 * SECOND).build().unwrap());
        let (app, outside) = start(
            1,
            ActivityOptions::new()
                .rate_limit(rate)
                .attempt_timeout(SECOND),
        )
        .await;
        act(&app, "k", vec![activity("a", Task::Takes(0)); 10]).await;
        sleep(9 * SECOND).await;
        assert_eq!(outside.attempts().0, 5);
        sleep(10 * SECOND).await;
        assert_eq!(notes(&app, "k").await, ["a: Done(\"attempt 1\")"; 10]);
    });
}
