use crate::app::simulate_small;
use treewarden::runtime::ActionOrder;

use super::*;

fn is_cancelled(result: &Result<(), CallError>) -> bool {
    matches!(result, Err(error @ CallError::Cancelled(_)) if !error.is_safe_to_retry())
}

#[tokio::test]
async fn hung_handler_is_reported_and_stores_nothing_once_cancelled() {
    let (app, script) = start(1, |config| config.call_timeout(Duration::from_secs(2))).await;
    // After a computation, a blocked handler does not keep its worker's other tasks.
    let long = Duration::from_secs(100);
    note(&app, "a", "compute").timeout(long).await.unwrap();
    for text in ["hang", "block"] {
        let call = spawn(note(&app, "a", text).timeout(long));
        let report = "hung handlers: 1: \"a\" is in the call note";
        until("it is reported", || reports(app.system(0), report)).await;
        assert_eq!(metric(app.system(0), "app_handlers_hung", "desks"), 1);
        let cancelled = app.node(0).admin.cancel("desks", "a").await.unwrap();
        assert_eq!(cancelled.as_deref(), Some("call note"));
        if text == "block" {
            script.release();
        }
        assert!(is_cancelled(&call.await.unwrap()));
    }
    assert_eq!(notes(&app, "a").await, ["compute"]);
    assert_eq!(app.system(0).health().read(), []);
}

#[test]
fn handler_timeout_cancels_calls_and_retries_messages_and_timers() {
    simulate_small(async || {
        let (app, script) = start(1, |config| {
            config.handler_timeout(Duration::from_millis(50))
        })
        .await;
        assert!(is_cancelled(&note(&app, "a", "hang").await));
        let desks = &app.node(0).desks;
        let texts = ["hang in a message", "next"];
        desks
            .of("b")
            .send("a".into(), texts.map(Into::into).into())
            .await
            .unwrap();
        desks
            .of("b")
            .remind("hang in a timer".into())
            .await
            .unwrap();
        until("both are retried", || {
            script.runs(texts[0]) > 1 && script.runs("hang in a timer") > 1
        })
        .await;
        assert!(notes(&app, "a").await.is_empty() && notes(&app, "b").await.is_empty());
        script.release();
        until_async("each takes effect once", async || {
            notes(&app, "a").await == texts && notes(&app, "b").await == ["hang in a timer"]
        })
        .await;
    });
}

#[test]
fn hung_handler_is_cancelled_after_ten_minutes_by_default() {
    simulate_small(async || {
        let (app, _) = start(1, |config| config).await;
        let began = tokio::time::Instant::now();
        let call = note(&app, "a", "hang").timeout(Duration::from_secs(3600));
        assert!(is_cancelled(&call.await));
        assert_eq!(began.elapsed().as_secs() / 60, 10);
        assert!(notes(&app, "a").await.is_empty());
    });
}

#[test]
fn retries_share_the_outcome_of_the_attempt_in_progress() {
    simulate_small(async || {
        let (app, script) = start(1, |config| config).await;
        let attempt = || spawn(note(&app, "a", "hang").idempotency_key("k"));
        let first = attempt();
        until("it runs", || script.runs("hang") == 1).await;
        let calls = [first, attempt(), attempt()];
        until_queued(&app, 2).await;
        app.node(0).admin.cancel("desks", "a").await.unwrap();
        script.release();
        for call in calls {
            assert!(is_cancelled(&call.await.unwrap()));
        }
        assert_eq!(script.runs("hang"), 1);
        assert_eq!(attempt().await.unwrap(), Ok(()), "the key is not used up");
    });
}

#[test]
fn operator_cancels_a_command_from_another_node() {
    simulate_small(async || {
        let (app, script) = start(3, |config| config).await;
        let mut keys = (0..).map(|key: u32| key.to_string());
        let key = keys.find(|key| app.owner(key) == Some(1)).unwrap();
        let call = spawn(note(&app, &key, "hang"));
        until("it runs", || script.runs("hang") == 1).await;
        let actions = app.system(2).actions().all();
        let cancel = actions
            .iter()
            .find(|action| (&*action.path, action.verb) == ("entities/desks", "cancel"));
        let done = cancel
            .unwrap()
            .act(ActionOrder::by("test").value(&key))
            .await;
        assert_eq!(
            done.unwrap(),
            "the call note is cancelled, and stores nothing"
        );
        assert!(is_cancelled(&call.await.unwrap()));
        assert!(notes(&app, &key).await.is_empty());
        let admin = &app.node(2).admin;
        assert_eq!(admin.cancel("desks", &key).await.unwrap(), None);
        assert!(admin.cancel("chairs", &key).await.is_err());
    });
}

#[test]
fn stop_refuses_a_hung_command_and_those_behind_it() {
    simulate(async || {
        let (mut app, script) = start(1, |config| config).await;
        let calls =
            ["hang", "behind"].map(|text| app.spawn(0, note(&app, "a", text).into_future()));
        until("it runs", || script.runs("hang") == 1).await;
        app.stop(0).await;
        for (call, is_safe) in calls.into_iter().zip([false, true]) {
            assert_eq!(call.await.unwrap().unwrap_err().is_safe_to_retry(), is_safe);
        }
        app.restart(0).await.unwrap();
        assert!(notes(&app, "a").await.is_empty());
    });
}
