use super::*;
use crate::app::simulate_small;

const PENDING: &str = "app_queue_pending";
const HOUR: u64 = 3_600_000;

fn timer(name: &str, delay_ms: u64, steps: impl Into<Vec<Step>>) -> Step {
    Step::Timer(name.into(), delay_ms, steps.into())
}

fn cancel(name: &str) -> Step {
    Step::Cancel(name.into())
}

#[tokio::test]
async fn timer_activates_its_entity_once_after_a_crash() {
    let (mut app, script) = start().await;
    let begun = std::time::Instant::now();
    let soon = timer("soon", 400, [run("fired"), note("fired")]);
    act(&app, "a", [soon, timer("far", HOUR, [note("far")])]).await;
    crash(&mut app).await;
    until("the timer fires", || script.runs("fired") > 0).await;
    assert!(begun.elapsed() >= Duration::from_millis(400));
    until_notes(&app, "a", 1).await;

    crash(&mut app).await;
    act(&app, "a", [timer("last", 0, [note("last")])]).await;
    assert_eq!(until_notes(&app, "a", 2).await, ["fired", "last"]);
    until_metric(&app, PENDING, "timers", 1).await;
    let active = || metric(app.system(0), "entities_awake", "probes");
    until("the entity is passivated", || active() == 0.0).await;
}

#[test]
fn timer_in_flight_has_no_effect_once_cancelled_or_replaced() {
    simulate_small(async || {
        for (change, expected) in [
            (cancel("t"), &["end"][..]),
            (timer("t", 0, [note("new")]), &["new", "end"]),
        ] {
            let (app, script) = start().await;
            script.with(|script| script.held.extend(["set".into(), "busy".into()]));
            // The timer becomes due and is queued while the entity handles the second command.
            let entity = app.node(0).of("a");
            let set = entity.act(vec![run("set"), timer("t", 100, [note("old")])]);
            let change = entity.act(vec![run("busy"), change]);
            let release = async {
                // Both commands are queued now, so the timer cannot overtake the second one.
                script.with(|script| script.held.remove("set"));
                let overdue = || metric(app.system(0), "app_queue_oldest_seconds", "timers");
                until("the timer is in flight", || overdue() > 0.05).await;
                script.with(|script| script.held.clear());
            };
            let (set, changed, ()) =
                tokio::join!(biased; set.into_future(), change.into_future(), release);
            assert_eq!((set, changed), (Ok(()), Ok(())));
            until_notes(&app, "a", expected.len() - 1).await;
            act(&app, "a", [timer("end", 0, [note("end")])]).await;
            assert_eq!(until_notes(&app, "a", expected.len()).await, expected);
        }
    });
}

#[test]
fn periodic_timer_fires_until_it_is_cancelled() {
    simulate_small(async || {
        let (mut app, _) = start().await;
        act(
            &app,
            "a",
            [Step::Periodic("p".into(), 20, vec![note("tick")])],
        )
        .await;
        until_notes(&app, "a", 3).await;
        crash(&mut app).await;
        until_notes(&app, "a", notes(&app, "a").await.len() + 3).await;
        act(
            &app,
            "a",
            [
                cancel("p"),
                note("cancelled"),
                timer("end", 100, [note("end")]),
            ],
        )
        .await;

        // A timer can also cancel itself.
        let once = vec![note("tick"), cancel("p"), timer("end", 100, [note("end")])];
        act(&app, "b", [Step::Periodic("p".into(), 1, once)]).await;
        assert_eq!(until_notes(&app, "b", 2).await, ["tick", "end"]);
        treewarden_test_support::until_async("the last timer", async || {
            notes(&app, "a").await.contains(&"end".into())
        })
        .await;
        assert!(
            notes(&app, "a")
                .await
                .ends_with(&["cancelled".into(), "end".into()])
        );
    });
}

#[test]
fn failing_timer_is_retried_and_can_be_discarded() {
    simulate_small(async || {
        let (mut app, script) = start().await;
        script.with(|script| script.failing.insert("bad".into()));
        act(
            &app,
            "a",
            [
                timer("bad", 0, [run("bad")]),
                timer("good", 0, [note("good")]),
            ],
        )
        .await;
        assert_eq!(until_notes(&app, "a", 1).await, ["good"]);
        until("a retry", || script.runs("bad") > 1).await;
        let list = operate(&app, "timers", "list", "").await.unwrap();
        assert!(list.contains(r#"timer "bad" of "probes/a""#), "{list}");
        operate(&app, "timers", "discard", "all").await.unwrap();
        until_metric(&app, PENDING, "timers", 0).await;

        script.with(|script| (script.failing.clear(), script.runs.clear()));
        crash(&mut app).await;
        act(&app, "a", [timer("end", 0, [note("end")])]).await;
        until_notes(&app, "a", 2).await;
        assert_eq!(script.runs("bad"), 0);
    });
}
