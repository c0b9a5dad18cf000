//! Pauses by an operator, and orderly stops and moves.

use super::*;
use crate::app::simulate_small;

const PENDING: &str = "app_queue_pending";

async fn start(nodes: usize, configure: fn(AppConfig) -> AppConfig) -> (Cluster, Script) {
    let script = Script::default();
    let builder = TestClusterBuilder::new(nodes);
    let provided = script.clone();
    let starting = builder.configure(configure).start(move |app| {
        let outside = provided.clone();
        let options = treewarden::app::SenderOptions::new().timeout(Duration::from_secs(600));
        app.outbox_with::<Text>("texts", options, async move |delivery| {
            outside.run(&delivery.message.0).await;
            Ok(())
        })?;
        probes(app, &provided)
    });
    (starting.await.unwrap(), script)
}

async fn deliveries(app: &Cluster, verb: &str, value: &str) -> String {
    operate(app, "deliveries", verb, value).await.unwrap()
}

/// Gives a delivery that wrongly runs the time to show.
async fn linger() {
    tokio::time::sleep(Duration::from_millis(200)).await;
}

#[test]
fn pause_survives_a_crash_and_keeps_the_order() {
    simulate_small(async || {
        for scope in ["entities/probes/b", "entities/probes"] {
            let (mut app, script) = start(1, |config| config).await;
            deliveries(&app, "pause", scope).await;
            act(&app, "a", [1, 2, 3].map(|n| send("b", [note(n)]))).await;
            let timer = |(name, delay): (&str, _)| Step::Timer(name.into(), delay, vec![run(name)]);
            act(&app, "b", [("x", 30), ("y", 20), ("z", 10)].map(timer)).await;
            crash(&mut app).await;
            act(&app, "a", [send("b", [note(4)]), send("c", [note("free")])]).await;
            if scope != "entities/probes" {
                until_notes(&app, "c", 1).await;
            }
            linger().await;
            assert!(
                notes(&app, "b").await.is_empty() && script.with(|script| script.runs.is_empty())
            );
            assert_eq!(
                deliveries(&app, "list", "").await,
                format!("paused: 1\n{scope}")
            );
            assert!(
                problem(app.system(0), "deliveries")
                    .unwrap()
                    .contains(scope)
            );
            assert_eq!(metric(app.system(0), "app_deliveries_paused", ""), 1.0);
            assert_eq!(metric(app.system(0), "app_queue_stuck", ""), 0.0);

            deliveries(&app, "resume", scope).await;
            assert_eq!(until_notes(&app, "b", 4).await, ["1", "2", "3", "4"]);
            until_metric(&app, PENDING, "", 0).await;
            assert_eq!(script.with(|script| script.runs.clone()), ["z", "y", "x"]);
            assert_eq!(app.system(0).health().read(), []);
        }
    });
}

#[test]
fn paused_outbox_finishes_its_call_and_starts_no_other() {
    simulate_small(async || {
        let (mut app, script) = start(1, |config| config).await;
        script.with(|script| script.held.insert("1".into()));
        act(
            &app,
            "a",
            ["1", "2", "3"].map(|text| Step::DeliverInOrder(text.into())),
        )
        .await;
        until("the first call", || script.runs("1") == 1).await;
        deliveries(&app, "pause", "outbox/texts").await;
        script.with(|script| script.held.clear());
        until_metric(&app, PENDING, "outbox/texts", 2).await;
        crash(&mut app).await;
        linger().await;
        assert_eq!(script.runs("2"), 0);
        deliveries(&app, "resume", "outbox/texts").await;
        until("the last call", || script.runs("3") == 1).await;
        assert_eq!(script.with(|script| script.runs.clone()), ["1", "2", "3"]);
    });
}

#[test]
fn unknown_deliveries_cannot_be_paused_or_resumed() {
    simulate_small(async || {
        let (app, _) = start(1, |config| config).await;
        for scope in [
            "",
            "probes",
            "entities/probe",
            "entities/probe/1",
            "outbox/text",
        ] {
            for verb in ["pause", "resume"] {
                operate(&app, "deliveries", verb, scope).await.unwrap_err();
            }
        }
    });
}

#[test]
fn all_messages_to_a_paused_entity_can_be_discarded() {
    simulate_small(async || {
        let (app, _) = start(1, |config| config).await;
        deliveries(&app, "pause", "entities/probes").await;
        act(&app, "a", ["b", "b", "c"].map(|to| send(to, [note(1)]))).await;
        until_metric(&app, PENDING, "messages", 3).await;
        let discarded = operate(&app, "messages", "discard", "entities/probes/b").await;
        assert_eq!(discarded.unwrap(), "discarded: 2");
        deliveries(&app, "resume", "entities/probes").await;
        act(&app, "a", [send("b", [note(2)])]).await;
        assert_eq!(until_notes(&app, "b", 1).await, ["2"]);
        assert_eq!(until_notes(&app, "c", 1).await, ["1"]);
    });
}

/// Stops a node, and lets the outside calls finish only after its keys have been served.
async fn stop_during_calls(app: &mut Cluster, node: usize, script: &Script) {
    let probes = app.node(0).clone();
    let finishing = async {
        linger().await;
        for key in 0..24 {
            probes.of(key.to_string()).act(vec![note(1)]).await.unwrap();
        }
        script.with(|script| script.held.clear());
    };
    tokio::join!(app.stop(node), finishing);
}

/// Starts 24 outside calls that do not finish yet, each with another one behind it.
async fn start_calls(app: &Cluster, script: &Script) {
    script.with(|script| script.held.insert("slow".into()));
    for key in 0..24 {
        act(
            app,
            &key.to_string(),
            ["slow", "next"].map(|text| Step::DeliverInOrder(text.into())),
        )
        .await;
    }
    until("the calls", || script.runs("slow") == 24).await;
}

fn patient(config: AppConfig) -> AppConfig {
    config.drain_timeout(Duration::from_secs(60))
}

#[test]
fn orderly_stop_finishes_outside_calls_and_serves_meanwhile() {
    simulate_small(async || {
        let (mut app, script) = start(1, patient).await;
        start_calls(&app, &script).await;
        stop_during_calls(&mut app, 0, &script).await;
        app.restart(0).await.unwrap();
        until("the next calls", || script.runs("next") == 24).await;
        assert_eq!(script.runs("slow"), 24);
    });
}

#[test]
fn stop_cancels_a_hanging_call_and_never_counts_as_a_crash() {
    simulate_small(async || {
        let (mut app, script) =
            start(1, |config| config.drain_timeout(Duration::from_millis(10))).await;
        script.with(|script| script.held.insert("hang".into()));
        act(&app, "a", [Step::Deliver("hang".into())]).await;
        for count in 1..=6 {
            until("the call", || script.runs("hang") == count).await;
            app.stop(0).await;
            app.restart(0).await.unwrap();
        }
    });
}

#[tokio::test]
async fn normal_deliveries_and_restarts_record_no_suspect() {
    let (mut app, script) = start(1, |config| config).await;
    for round in 1..=2 {
        let timer = Step::Timer("t".into(), 1, vec![Step::Deliver("x".into())]);
        act(&app, "a", [send("b", [timer])]).await;
        until("the call", || script.runs("x") == round).await;
        app.stop(0).await;
        let store = Store::open(Files::at(app.data_dir(0).join("store")))
            .await
            .unwrap();
        assert!(
            !store
                .journals("$range/")
                .iter()
                .any(|name| name.ends_with("/holds"))
        );
        store.close().await.unwrap();
        app.restart(0).await.unwrap();
    }
}

#[test]
fn moves_repeat_no_outside_call_and_keep_pauses() {
    simulate_small(async || {
        let (mut app, script) = start(3, patient).await;
        let owners = |app: &Cluster| (0..24).map(|key| app.owner(key)).collect::<Vec<_>>();
        deliveries(&app, "pause", "entities/probes").await;
        let steps = (0..24).map(|key| send(&key.to_string(), [run("paused")]));
        act(&app, "a", steps.collect::<Vec<_>>()).await;
        start_calls(&app, &script).await;

        let before = owners(&app);
        app.add().await.unwrap();
        until("a range with a call moves", || owners(&app) != before).await;
        app.ready().await;
        assert_eq!(["slow", "next"].map(|text| script.runs(text)), [24, 0]);
        stop_during_calls(&mut app, 1, &script).await;
        until("the next calls", || script.runs("next") >= 24).await;
        assert_eq!(
            ["slow", "next", "paused"].map(|text| script.runs(text)),
            [24, 24, 0]
        );

        script.with(|script| script.failing.insert("paused".into()));
        operate_on(app.system(3), "deliveries", "resume", "entities/probes")
            .await
            .unwrap();
        for node in app.running() {
            treewarden_test_support::until_async("each node lists the failures", async || {
                let list = operate_on(app.system(node), "messages", "list", "")
                    .await
                    .unwrap();
                list.matches("from \"probes/a\"").count() == 24
            })
            .await;
        }
    });
}

#[test]
fn suspects_wait_holds_interrupted_calls_until_the_node_is_back() {
    simulate_small(async || {
        let (mut app, script) = start(3, |config| config.suspects_wait(true)).await;
        script.with(|script| script.held.insert("x".into()));
        act(&app, "a", [Step::Deliver("x".into())]).await;
        until("the call", || script.runs("x") == 1).await;
        let killed = app.owner("a").unwrap();
        app.kill(killed);
        let waits = |node| metric(app.system(node), "app_suspects_waiting", "") == 1.0;
        until("the call waits", || app.running().into_iter().any(waits)).await;
        assert_eq!(script.runs("x"), 1);
        app.restart(killed).await.unwrap();
        until("the repetition", || script.runs("x") == 2).await;
    });
}
