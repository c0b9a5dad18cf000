//! An operator finds, retries and discards work that is running.

use tokio::time::sleep;
use treewarden::app::ActivityOptions;

use super::activities::{QUEUE, SECOND, Task, activity, outcomes, start};
use super::*;
use crate::app::simulate_small;

/// Returns the ID of the first delivery in a part of an entity's report.
async fn first_id(app: &Cluster, key: &str, part: &str) -> String {
    report(app, key).await[part]["listed"][0]["id"]
        .as_str()
        .unwrap()
        .into()
}

#[test]
fn list_has_the_activities_of_all_nodes_with_the_oldest_first() {
    simulate_small(async || {
        let (app, _) = start(3, ActivityOptions::new()).await;
        let tasks = [Task::Takes(500), Task::Counts(500), Task::Throttled(1, 500)];
        for key in 0..6 {
            act(
                &app,
                &key.to_string(),
                [activity("a", tasks[key % 3].clone())],
            )
            .await;
            sleep(SECOND).await;
        }
        let list = operate(&app, QUEUE, "list", "").await.unwrap();
        assert!(list.starts_with("listed: 6 of 6"), "{list}");
        for (key, line) in list.lines().skip(1).enumerate() {
            let fact = ["running, attempt 1", "last progress", "last error: \"429\""][key % 3];
            assert!(
                line.contains(&format!("probes/{key}")) && line.contains(fact),
                "{list}"
            );
        }
    });
}

#[test]
fn activity_whose_attempts_hang_is_a_problem_of_its_entity() {
    simulate_small(async || {
        let (app, _) = start(1, ActivityOptions::new().attempt_timeout(10 * SECOND)).await;
        act(&app, "k", [activity("a", Task::Takes(500))]).await;
        sleep(15 * SECOND).await;
        let problems = report(&app, "k").await["problems"].to_string();
        assert!(problems.contains("attempt_timeout"), "{problems}");
    });
}

#[test]
fn retry_and_discard_interrupt_a_running_attempt_of_each_kind() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new()).await;
        for (queue, part, step) in [
            (QUEUE, "outgoing", activity("a", Task::Runs(QUEUE.into()))),
            (
                "outbox/texts",
                "outgoing",
                Step::Deliver("outbox/texts".into()),
            ),
            ("messages", "outgoing", send("k", [run("messages")])),
            (
                "timers",
                "timers",
                Step::Timer("t".into(), 1, vec![run("timers")]),
            ),
        ] {
            outside
                .script
                .with(|script| script.held.insert(queue.into()));
            act(&app, "k", [step]).await;
            sleep(2 * SECOND).await;
            let id = first_id(&app, "k", part).await;
            operate(&app, queue, "retry-one", &id).await.unwrap();
            sleep(2 * SECOND).await;
            assert_eq!(outside.script.runs(queue), 2, "{queue}");
            operate(&app, queue, "discard", &id).await.unwrap();
            assert_eq!(outcomes(&app, "k").await, ["a: Cancelled"], "{queue}");
        }
    });
}

#[test]
fn discarding_all_failing_timers_frees_an_entity_that_is_reported_as_hung() {
    simulate_small(async || {
        let (app, _) = start_with(|config| config.call_timeout(5 * SECOND)).await;
        act(
            &app,
            "k",
            [Step::Timer("t".into(), 1, vec![Step::Sleep(9999)])],
        )
        .await;
        while app.system(0).health().read().is_empty() {
            sleep(SECOND / 10).await;
        }
        assert_eq!(
            operate(&app, "timers", "discard", "all").await.unwrap(),
            "discarded: 1"
        );
        act(&app, "k", [note("served")]).await;
    });
}
