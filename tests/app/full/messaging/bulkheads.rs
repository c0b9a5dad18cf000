//! Backpressure, runaway loops, and fairness between deliveries.

use crate::app::simulate_small;
use treewarden::app::{CallError, SenderOptions};
use treewarden::resilience::backoff::BackoffConfig;
use treewarden_test_support::{until_async, until_some};

use super::*;

const PENDING: &str = "app_queue_pending";

#[test]
fn hanging_receivers_do_not_starve_a_healthy_one() {
    simulate_small(async || {
        let (app, script) =
            start_with(|config| config.call_timeout(Duration::from_millis(300))).await;
        script.with(|script| script.held.insert("hang".into()));
        script.with(|script| script.failing.insert("arrived".into()));
        let hanging = (0..70).map(|n| send(&n.to_string(), [run("hang")]));
        let steps = hanging.chain([send("healthy", [run("arrived")])]).collect();
        let sending = app.node(0).of("a").act(steps);
        sending.timeout(Duration::from_secs(60)).await.unwrap();
        until("the healthy message", || script.runs("arrived") >= 1).await;
        until("its retry", || script.runs("arrived") >= 2).await;
    });
}

#[test]
fn hanging_retries_of_an_outbox_leave_slots_for_first_attempts() {
    simulate_small(async || {
        let script = Script::default();
        script.with(|script| script.held.insert("hang".into()));
        let provided = script.clone();
        let app = TestCluster::start(1, move |app| {
            let backoff = BackoffConfig::default().first(Duration::from_millis(1));
            let options = SenderOptions::new()
                .concurrency(4)
                .backoff(backoff.build()?);
            let options = options.timeout(Duration::from_secs(3600));
            let outside = provided.clone();
            app.outbox_with::<Text>("texts", options, async move |delivery| {
                if delivery.message.0 == "hang" && delivery.attempt == 1 {
                    outside.run("refused").await;
                    Err(std::io::Error::other("refused"))?;
                }
                outside.run(&delivery.message.0).await;
                Ok(())
            })?;
            probes(app, &provided)
        });
        let app = app.await.unwrap();
        for key in 0..8 {
            act(&app, &key.to_string(), [Step::Deliver("hang".into())]).await;
        }
        until("the retries", || {
            script.runs("refused") == 8 && script.runs("hang") >= 3
        })
        .await;
        act(&app, "a", [Step::Deliver("fine".into())]).await;
        until("the first attempt", || script.runs("fine") == 1).await;
        assert_eq!(script.runs("hang"), 3);
    });
}

#[test]
fn stuck_second_step_pushes_back_only_on_its_senders() {
    simulate_small(async || {
        let (app, script) = start_with(|config| config.backlog_max(64)).await;
        script.with(|script| script.held.insert("hang".into()));
        let mut accepted = 0;
        let error = loop {
            let relay = accepted.to_string();
            let saga = send(
                &relay,
                [
                    run(&relay),
                    note("relayed"),
                    send("stuck", [run("hang"), note(accepted)]),
                ],
            );
            if let Err(error) = app.node(0).of("client").act(vec![saga]).await {
                break error;
            }
            until("the first step", || script.runs(&relay) > 0).await;
            accepted += 1;
        };
        assert!(matches!(error, CallError::Busy(_)), "{error:?}");
        let last = notes(&app, &(accepted - 1).to_string()).await;
        assert!(last.is_empty(), "the first step is blocked");
        assert!(problem(app.system(0), "backlog").is_some());
        assert!(metric(app.system(0), "app_backlog_refusals_total", "") > 0.0);
        act(&app, "x", [send("y", [send("z", [note("unrelated")])])]).await;
        until_notes(&app, "z", 1).await;

        script.with(|script| script.held.clear());
        assert_eq!(until_notes(&app, "stuck", accepted).await.len(), accepted);
    });
}

#[test]
fn backpressure_in_a_cycle_does_not_deadlock() {
    simulate_small(async || {
        let (app, _) = start_with(|config| config.backlog_max(10)).await;
        let pair = [("a", "b"), ("b", "a")].map(|(to, next)| send(to, [send(next, [note(1)])]));
        act(
            &app,
            "hub",
            pair.into_iter().cycle().take(40).collect::<Vec<_>>(),
        )
        .await;
        for key in ["a", "b"] {
            assert_eq!(until_notes(&app, key, 20).await.len(), 20);
        }
    });
}

#[test]
fn runaway_loop_is_contained_reported_and_can_be_ended() {
    simulate_small(async || {
        for spreads in [false, true] {
            let (app, _) = start_with(|config| config.backlog_max(200)).await;
            act(&app, "loop", [Step::Multiply(spreads)]).await;
            let id = until_some("the loop is stopped", async || {
                let list = operate(&app, "messages", "list", "").await.unwrap();
                Some(list[list.find("loop:")?..][..13].to_owned())
            })
            .await;
            assert_eq!(metric(app.system(0), "app_runaway_loops", ""), 1.0);
            assert!(problem(app.system(0), "messages").unwrap().contains(&id));
            if !spreads {
                act(&app, "x", [send("y", [note("unrelated")])]).await;
                until_notes(&app, "y", 1).await;
            }
            operate(&app, "messages", "discard", &id).await.unwrap();
            until_metric(&app, PENDING, "messages", 0).await;
            assert_eq!(app.system(0).health().read(), []);
        }
    });
}

#[test]
fn view_splits_a_batch_whose_rows_exceed_a_transaction() {
    simulate_small(async || {
        let app = TestCluster::start(1, |app| probes(app, &Script::default()));
        let mut app = app.await.unwrap();
        for key in 0..20 {
            act(&app, &key.to_string(), [note("wide"), note(key)]).await;
        }
        app.stop(0).await;
        let (built, views) = std::sync::mpsc::channel();
        let with_view = move |app: &mut App| {
            let probes = probes(app, &Script::default())?;
            built.send(joined_notes(app, &probes)?).unwrap();
            Ok(probes)
        };
        app.restart_with(0, with_view).await.unwrap();
        let view = views.recv().unwrap();
        until_async("the build", async || {
            assert_eq!(app.system(0).health().read(), []);
            view.get("0").await.is_ok()
        })
        .await;
        for key in [0, 3, 4, 19] {
            let row = view.get(key.to_string()).await.unwrap().unwrap();
            assert_eq!(row.0[1 << 20..], key.to_string());
        }
    });
}
