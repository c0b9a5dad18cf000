//! Which attempts of activities and outboxes count, and what survives a deploy.

use tokio::time::{Instant, sleep};
use treewarden::app::ActivityOptions;
use treewarden::resilience::backoff::{BackoffConfig, Jitter};
use treewarden::resilience::rate::RateConfig;
use treewarden::testkit::NodeFault;

use super::activities::{Outside, QUEUE, SECOND, Task, activity, build, outcomes, start};
use super::*;
use crate::app::simulate_small;

async fn deploy(app: &mut Cluster) {
    app.stop(0).await;
    app.restart(0).await.unwrap();
}

#[test]
fn requested_delay_survives_restarts_and_compaction_and_uses_no_attempt() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new().attempts_max(2)).await;
        let mails = ["100", "next"].map(|text| Step::DeliverInOrder(text.into()));
        act(&app, "k", [activity("a", Task::Throttled(4, 100))]).await;
        act(&app, "k", mails).await;
        let counts = || (outside.attempts().0, outside.script.runs("100"));
        sleep(10 * SECOND).await;
        deploy(&mut app).await;
        sleep(10 * SECOND).await;
        let purge = app
            .system(0)
            .actions()
            .all()
            .into_iter()
            .find(|action| action.verb == "purge");
        purge.unwrap().act(ActionOrder::by("test")).await.unwrap();
        crash(&mut app).await;
        sleep(60 * SECOND).await;
        assert_eq!(counts(), (1, 1));
        sleep(30 * SECOND).await;
        assert_eq!(counts(), (2, 2));
        crash(&mut app).await;
        sleep(SECOND).await;
        assert!(
            problem(app.system(0), "outbox/texts")
                .unwrap()
                .contains("429")
        );
        assert_eq!(
            operate(&app, QUEUE, "retry", "").await.unwrap(),
            "retried: 1"
        );
        sleep(210 * SECOND).await;
        assert_eq!(notes(&app, "k").await, ["a: Done(\"attempt 5\")"]);
        assert_eq!((counts(), outside.script.runs("next")), ((5, 4), 0));
    });
}

#[test]
fn only_new_progress_resets_the_count_of_attempts() {
    simulate_small(async || {
        let (mut app, _) = start(1, ActivityOptions::new().attempts_max(3)).await;
        let tasks = [("a", vec![1, 1, 2, 2, 3, 3, 4]), ("b", vec![1, 2, 2, 2])];
        act(
            &app,
            "k",
            tasks.map(|(name, values)| activity(name, Task::Saves(values))),
        )
        .await;
        sleep(4 * SECOND).await;
        deploy(&mut app).await;
        assert_eq!(
            outcomes(&app, "k").await,
            ["a: Done(\"attempt 8\")", "b: Failed(\"down\")"]
        );
    });
}

#[test]
fn progress_makes_a_failing_activity_healthy() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new()).await;
        act(&app, "k", [activity("a", Task::Saves(vec![1; 7]))]).await;
        for (attempts, is_failing) in [(7, true), (8, false)] {
            while outside.attempts().0 < attempts {
                sleep(SECOND).await;
            }
            sleep(SECOND).await;
            let named = problem(app.system(0), QUEUE).map(|detail| detail.contains("probes/k"));
            assert_eq!(named, is_failing.then_some(true));
        }
    });
}

#[test]
fn failing_activity_is_reported_during_its_backoff_also_after_a_crash() {
    // The attempts fail at 0, 3, 9, 21 and 45 seconds.
    for crash_at in [None, Some(5), Some(24)] {
        simulate_small(async || {
            let backoff = BackoffConfig::default().first(3 * SECOND);
            let backoff = backoff.cap(60 * SECOND).jitter(Jitter::None);
            let options = ActivityOptions::new().backoff(backoff.build().unwrap());
            let (mut app, outside) = start(1, options).await;
            act(&app, "k", [activity("a", Task::Fails(9))]).await;
            let started = Instant::now();
            if let Some(seconds) = crash_at {
                sleep(seconds * SECOND).await;
                crash(&mut app).await;
            }

            for (seconds, stuck) in [(29, 0.0), (31, 1.0)] {
                tokio::time::sleep_until(started + seconds * SECOND).await;
                assert_eq!(outside.attempts().0, 4);
                assert_eq!(metric(app.system(0), "app_queue_stuck", QUEUE), stuck);
            }
        });
    }
}

#[test]
fn undecodable_progress_waits_for_a_rollback() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new().attempts_max(1)).await;
        act(&app, "k", [activity("a", Task::Counts(10))]).await;
        sleep(SECOND * 9 / 2).await;
        outside
            .script
            .with(|script| script.failing.insert("progress".into()));
        crash(&mut app).await;
        sleep(10 * SECOND).await;
        assert!(problem(app.system(0), QUEUE).unwrap().contains("progress"));
        outside.script.with(|script| script.failing.clear());
        deploy(&mut app).await;
        sleep(10 * SECOND).await;
        assert_eq!(notes(&app, "k").await, ["a: Done(\"from 4\")"]);
    });
}

#[test]
fn total_timeout_has_the_last_error_also_after_a_restart() {
    simulate_small(async || {
        let (mut app, _) = start(1, ActivityOptions::new().total_timeout(20 * SECOND)).await;
        act(&app, "k", [activity("a", Task::Throttled(1, 99))]).await;
        sleep(SECOND).await;
        crash(&mut app).await;
        assert_eq!(
            outcomes(&app, "k").await,
            ["a: Failed(\"the total_timeout has passed; the last error was: 429\")"]
        );
    });
}

#[test]
fn activity_that_every_deploy_interrupts_is_reported() {
    simulate_small(async || {
        let (mut app, _) = start(1, ActivityOptions::new()).await;
        act(&app, "k", [activity("a", Task::Takes(500))]).await;
        act(&app, "advancing", [activity("a", Task::Counts(500))]).await;
        for _ in 0..3 {
            sleep(5 * SECOND).await;
            assert_eq!(problem(app.system(0), QUEUE), None);
            deploy(&mut app).await;
        }
        sleep(5 * SECOND).await;
        let problem = problem(app.system(0), QUEUE).unwrap();
        assert!(
            problem.contains("probes/k") && problem.contains("interrupted"),
            "{problem}"
        );
        assert_eq!(metric(app.system(0), "app_queue_stuck", QUEUE), 1.0);
    });
}

#[test]
fn progress_between_kills_prevents_a_quarantine_but_not_forever() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new()).await;
        act(&app, "k", [activity("a", Task::Counts(500))]).await;
        let mut kills = 0;
        sleep(3 * SECOND).await;
        while outside.running() == 1 && kills < 30 {
            crash(&mut app).await;
            kills += 1;
            sleep(3 * SECOND).await;
        }
        assert_eq!(
            (kills, metric(app.system(0), "app_quarantined", "")),
            (20, 1.0)
        );
    });
}

#[test]
fn activities_continue_if_a_node_is_lost_just_after_a_deploy() {
    simulate_small(async || {
        let outside = Outside::default();
        let builder = TestClusterBuilder::new(3).configure(|config| config.drain_timeout(SECOND));
        let mut app = builder
            .start(build(&outside, ActivityOptions::new()))
            .await
            .unwrap();
        let until_all_run = async || {
            // A cancelled attempt waits up to a minute for a restarted node.
            for _ in 0..70 {
                sleep(SECOND).await;
                if outside.running() == 12 {
                    return;
                }
            }
            panic!("only {} activities are running", outside.running());
        };
        for key in 0..12 {
            act(&app, &key.to_string(), [activity("a", Task::Takes(500))]).await;
        }
        let owner = app.owner(0).unwrap();
        app.stop(owner).await;
        app.restart(owner).await.unwrap();
        until_all_run().await;
        app.kill(app.owner(0).unwrap());
        until_all_run().await;
    });
}

#[test]
fn heartbeat_timeout_ends_only_a_silent_attempt() {
    simulate_small(async || {
        let (app, outside) = start(
            1,
            ActivityOptions::new()
                .heartbeat_timeout(2 * SECOND)
                .attempts_max(2),
        )
        .await;
        let tasks = [
            ("a", Task::Beats(9)),
            ("b", Task::Counts(9)),
            ("c", Task::Takes(9)),
        ];
        act(&app, "k", tasks.map(|(name, task)| activity(name, task))).await;
        assert_eq!(
            outcomes(&app, "k").await,
            [
                "a: Done(\"attempt 1\")",
                "b: Done(\"from 0\")",
                "c: TimedOut"
            ]
        );
        assert_eq!(outside.attempts(), (4, 3));
    });
}

#[test]
fn wait_that_is_no_longer_polled_counts_as_silence() {
    simulate_small(async || {
        let options = ActivityOptions::new().heartbeat_timeout(3 * SECOND);
        let (app, _) = start(1, options.attempts_max(1)).await;
        let tasks = [
            activity("a", Task::Neglects(Some("other".into()))),
            activity("b", Task::Neglects(None)),
        ];
        act(&app, "k", tasks).await;
        sleep(5 * SECOND).await;
        let mut notes = notes(&app, "k").await;
        notes.sort();
        assert_eq!(notes, ["a: TimedOut", "b: TimedOut"]);
    });
}

#[test]
fn waiting_for_a_hung_disk_is_not_silence() {
    simulate_small(async || {
        let options = ActivityOptions::new().heartbeat_timeout(3 * SECOND);
        let (mut app, _) = start(1, options.attempts_max(1)).await;
        let tasks = [
            activity("a", Task::Counts(4)),
            activity("b", Task::CallsOnce("other".into())),
        ];
        act(&app, "k", tasks).await;
        sleep(SECOND / 2).await;
        app.inject(0, NodeFault::DiskHangs);
        sleep(8 * SECOND).await;
        app.repair(0).await.unwrap();
        assert_eq!(
            outcomes(&app, "k").await,
            ["a: Done(\"from 0\")", "b: Done(\"attempt 1\")"]
        );
    });
}

#[test]
fn error_that_reads_like_a_timeout_is_a_failure_also_after_a_restart() {
    simulate_small(async || {
        let options = ActivityOptions::new().total_timeout(20 * SECOND);
        let (mut app, _) = start(1, options.attempt_timeout(SECOND)).await;
        let tasks = [
            activity("a", Task::Says("no result within the hour".into())),
            activity("b", Task::Takes(9)),
        ];
        act(&app, "k", tasks).await;
        sleep(5 * SECOND).await;
        app.kill(0);
        sleep(30 * SECOND).await;
        app.restart(0).await.unwrap();
        assert_eq!(
            outcomes(&app, "k").await,
            [
                "a: Failed(\"the total_timeout has passed; the last error was: no result within \
                 the hour\")",
                "b: TimedOut"
            ]
        );
    });
}

#[test]
fn undecodable_progress_is_recognized_by_the_type_of_the_error() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new().attempts_max(3)).await;
        let tasks = [
            activity("own", Task::Misreads(Some("panic: ".into()))),
            activity("wrapped", Task::Misreads(None)),
        ];
        act(&app, "k", tasks).await;
        sleep(30 * SECOND).await;
        let notes = notes(&app, "k").await;
        assert!(
            notes.len() == 1 && notes[0].starts_with("own: Failed"),
            "{notes:?}"
        );
        assert_eq!(outside.attempts(), (4, 2));
    });
}

fn one_permit_in(period: Duration) -> ActivityOptions {
    let rate = RateConfig::new(1, period).burst(1).build().unwrap();
    ActivityOptions::new().rate_limit(Arc::new(rate))
}

#[test]
fn only_activity_of_an_entity_does_not_wait_for_the_permits_of_a_backlog() {
    simulate_small(async || {
        let (app, _) = start(1, one_permit_in(10 * SECOND)).await;
        act(
            &app,
            "busy",
            [(); 40].map(|()| activity("a", Task::Takes(0))),
        )
        .await;
        sleep(25 * SECOND).await;
        act(&app, "k", [activity("a", Task::Takes(0))]).await;
        sleep(30 * SECOND).await;
        assert_eq!(notes(&app, "k").await.len(), 1);
        assert_eq!(notes(&app, "busy").await.len(), 5);
    });
}

#[test]
fn attempts_keep_their_rate_after_the_process_was_frozen() {
    simulate_small(async || {
        let (mut app, outside) = start(1, one_permit_in(SECOND)).await;
        act(&app, "k", [(); 30].map(|()| activity("a", Task::Takes(0)))).await;
        sleep(SECOND * 5 / 2).await;
        app.inject(0, NodeFault::Pause);
        sleep(20 * SECOND).await;
        assert_eq!(outside.attempts().0, 3);
        let resumed = Instant::now();
        app.repair(0).await.unwrap();
        sleep(SECOND / 2).await;
        let permits = 1 + resumed.elapsed().as_secs() as usize;
        assert_eq!(outside.attempts().0, 3 + permits);
        assert_eq!(outcomes(&app, "k").await.len(), 30);
    });
}
