//! An operator calls commands, and completes, retries and discards activities.

use treewarden::testkit::{LogCapture, NodeFault};

use super::deploys::problems;
use super::*;

#[test]
fn wrong_call_gets_its_cause_and_changes_nothing() {
    simulate_small(async || {
        let (app, _) = start(single(), hourly()).await;
        for (input, cause) in [
            ("k pay", "for operators are credit(cents)"),
            ("k credit", "missing field `cents`"),
            (r#"k credit {"cents": "5"}"#, "expected u64"),
            (
                r#"k credit {"cents": 5, "cnets": 5}"#,
                "unknown field `cnets`",
            ),
            (r#"k credit {"cents": 5}, "pay": {}"#, "not JSON"),
            (
                &format!(r#"{:01100} credit {{"cents": 5}}"#, 0),
                "not a valid key",
            ),
        ] {
            assert_has(
                act(&app, "entities/bills", "call", input)
                    .await
                    .unwrap_err(),
                cause,
            );
        }
        assert_eq!(timeline(&app, "k").await, [""; 0]);

        let input = r#""a b" credit {"cents": 18446744073709551615}"#;
        let reply = act(&app, "entities/bills", "call", input).await.unwrap();
        assert_eq!(reply, u64::MAX.to_string());
        assert_eq!(timeline(&app, "a b").await, ["credit operator eve"]);
    });
}

#[test]
fn call_takes_effect_once_although_its_reply_is_lost() {
    simulate_small(async || {
        let replicas = TestClusterBuilder::new(2).cluster_on_postgres("postgres://simulated");
        let (mut app, _) = start(replicas, hourly()).await;
        sleep(10 * SECOND).await;
        let key = (0..100)
            .find(|key| app.owner(key) == Some(1))
            .unwrap()
            .to_string();
        bill(&app, &key).credit(1).await.unwrap();

        app.inject(1, NodeFault::CannotSendTo(0));
        let mut actions = app.system(0).actions_at("entities/bills").into_iter();
        let call = actions.find(|action| action.verb == "call").unwrap();
        let order = ActionOrder::by("eve").value(format!(r#"{key} credit {{"cents": 5}}"#));
        let (reply, ()) = tokio::join!(call.act(order), async {
            sleep(SECOND).await;
            app.kill(1);
        });
        assert_eq!(reply.unwrap(), "6");
        assert_eq!(
            timeline(&app, &key).await,
            ["credit call", "credit operator eve"]
        );
    });
}

#[test]
fn only_one_completion_of_an_activity_is_accepted() {
    simulate_small(async || {
        let (app, world) = start(single(), hourly()).await;
        world.set_down(&[]);
        bill(&app, "k").pay().await.unwrap();
        sleep(SECOND / 2).await;
        let id = row(&app, "k").await["id"].take();
        let complete = async |json| act(&app, CHARGES, "complete", &format!("{id} {json}")).await;

        assert_has(complete("true").await.unwrap_err(), "does not fit");
        assert_has(complete("{").await.unwrap_err(), "the result is invalid");
        assert_has(
            act(&app, CHARGES, "complete", "999:1 7").await.unwrap_err(),
            "enter an ID",
        );

        // Two operators race with each other, and with the running attempt.
        let (first, second) = tokio::join!(complete("1"), complete("2"));
        assert_ne!(first.is_ok(), second.is_ok());
        sleep(10 * SECOND).await;
        assert_eq!(
            outcomes(&app, "k").await,
            [Outcome::Done(first.map_or(2, |_| 1))]
        );
        assert_eq!(
            timeline(&app, "k").await,
            [
                "pay call",
                "complete activity/charge operator eve",
                "paid activity charge done"
            ]
        );
    });
}

#[test]
fn retries_of_an_operator_leave_the_attempts_and_the_schedule() {
    simulate_small(async || {
        let (mut app, world) = start(single(), hourly().attempts_max(2)).await;
        bill(&app, "k").pay().await.unwrap();
        sleep(5 * SECOND).await;
        let before = row(&app, "k").await;
        assert_eq!(before["idempotency_key"], world.calls()[0].1);
        // The activity's internal timeout is not listed as a timer.
        assert_eq!(report(&app, "k").await["timers"]["listed"], json!([]));

        for verb in ["retry", "retry-one"].repeat(4) {
            act(&app, CHARGES, verb, before["id"].as_str().unwrap())
                .await
                .unwrap();
            sleep(5 * SECOND).await;
        }
        app.rolling_restart().await.unwrap();
        let after = row(&app, "k").await;
        let [planned, next] = [&before, &after].map(|row| row["next_at"].as_u64().unwrap());
        assert!(planned.abs_diff(next) < 1000, "{before} {after}");
        assert_eq!(after["attempts_left"], 1);
        assert_eq!(world.calls().len(), 9);

        app.advance(2 * HOUR).await;
        assert_eq!(
            (world.calls().len(), outcomes(&app, "k").await.len()),
            (10, 1)
        );
    });
}

#[test]
fn activity_is_discarded_by_its_entity_which_the_log_names() {
    simulate_small(async || {
        let logs = LogCapture::start(tracing::Level::WARN);
        let (app, _) = start(single(), ActivityOptions::new()).await;
        for key in ["a", "b"] {
            bill(&app, key).pay().await.unwrap();
        }
        sleep(90 * SECOND).await;
        assert_has(&logs.take()[0], "retried within the limits of its options");

        act(&app, CHARGES, "discard", "entities/bills/a")
            .await
            .unwrap();
        assert_has(&logs.take()[0], r#"entities={"bills/a"}"#);
        sleep(SECOND).await;
        assert_eq!(outcomes(&app, "a").await, [Outcome::Cancelled]);
        assert_eq!(outcomes(&app, "b").await, []);
        let timeline = timeline(&app, "a").await;
        assert_eq!(timeline[1], "discard activity/charge operator eve");
    });
}

#[test]
fn retry_for_outlasts_an_outage_that_ends_the_defaults() {
    simulate_small(async || {
        let (app, world) = start(single(), ActivityOptions::new().retry_for(HOUR)).await;
        bill(&app, "k").pay().await.unwrap();
        sleep(600 * SECOND).await;
        world.set_down(&[]);
        sleep(70 * SECOND).await;
        assert_eq!(outcomes(&app, "k").await, [Outcome::Done(500)]);
    });
}

#[test]
fn retry_of_a_paused_activity_names_the_pause() {
    simulate_small(async || {
        let (app, _) = start(single(), hourly()).await;
        bill(&app, "k").pay().await.unwrap();
        sleep(5 * SECOND).await;
        act(&app, "app/test/deliveries", "pause", "activity/charge")
            .await
            .unwrap();

        let id = row(&app, "k").await["id"].take();
        let retried = act(&app, CHARGES, "retry-one", id.as_str().unwrap()).await;
        assert_has(
            retried.unwrap_err(),
            "it is paused; use the action resume of app/test/deliveries",
        );
    });
}

#[test]
fn discarding_the_timers_of_an_entity_leaves_its_activities() {
    simulate_small(async || {
        let (app, world) = start(single(), hourly()).await;
        bill(&app, "k").pay().await.unwrap();
        bill(&app, "k").plan(1, HOUR / 2).await.unwrap();
        sleep(5 * SECOND).await;

        let discard = || act(&app, "app/test/timers", "discard", "entities/bills/k");
        assert_eq!(discard().await.unwrap(), "discarded: 1");
        assert_has(discard().await.unwrap_err(), "no delivery matches");

        world.set_down(&[]);
        act(&app, CHARGES, "retry", "").await.unwrap();
        sleep(5 * SECOND).await;
        assert_eq!(outcomes(&app, "k").await, [Outcome::Done(500)]);
    });
}

#[test]
fn discard_keeps_the_space_at_the_end_of_a_key() {
    simulate_small(async || {
        let (app, _) = start(single(), hourly()).await;
        for key in ["k", "k "] {
            bill(&app, key).pay().await.unwrap();
        }
        sleep(5 * SECOND).await;

        act(&app, CHARGES, "discard", "entities/bills/k ")
            .await
            .unwrap();
        sleep(5 * SECOND).await;
        assert_eq!(outcomes(&app, "k ").await, [Outcome::Cancelled]);
        assert_eq!(outcomes(&app, "k").await, []);
    });
}

#[test]
fn quarantined_activity_offers_its_release_and_ends_without_a_record() {
    for verb in ["release", "complete", "discard"] {
        simulate_small(async || {
            let (mut app, world) = start(single(), hourly()).await;
            world.set_down(&[]);
            bill(&app, "k").pay().await.unwrap();
            for attempt in 1..=4 {
                while world.calls().len() < attempt {
                    sleep(SECOND / 10).await;
                }
                app.kill(0);
                app.restart(0).await.unwrap();
            }
            sleep(10 * SECOND).await;
            assert_has(problems(&app), "quarantine");

            let row = row(&app, "k").await;
            let retried = act(&app, CHARGES, "retry-one", row["id"].as_str().unwrap()).await;
            assert_has(retried.unwrap_err(), "it is quarantined");
            assert_eq!(act(&app, CHARGES, "retry", "").await.unwrap(), "retried: 0");
            assert!(!row["actions"].to_string().contains("retry-one"));

            let mut actions = row["actions"].as_array().unwrap().iter();
            let action = actions.find(|action| action["verb"] == verb).unwrap();
            let [path, id] = ["path", "value"].map(|field| action[field].as_str().unwrap());
            let result = if verb == "complete" { " 7" } else { "" };
            act(&app, path, verb, &[id, result].concat()).await.unwrap();
            sleep(10 * SECOND).await;
            assert_eq!(outcomes(&app, "k").await.len(), 1);
            assert_eq!(problems(&app), "[]");
        });
    }
}
