//! The report on an entity, in a simulation.

use treewarden::testkit::NodeFault;

use super::*;
use crate::operate::common::app;

/// Returns a long key in the range of another one.
fn key_beside(other: &str) -> String {
    let range = |key: &String| treewarden::sharding::range_of(key);
    let mut keys = (0..).map(|number| format!("{number}{}", "é".repeat(400)));
    keys.find(|key| range(key) == range(&other.into())).unwrap()
}

#[test]
fn any_node_reports_a_hung_entity_and_names_a_silent_node() {
    simulate(async || {
        let (mut cluster, script) = start(3).await;
        let key = key_on(&cluster, 1, "a").await;
        let other = key_on(&cluster, 2, "b").await;
        let steps = [
            note("secret state"),
            send(&other, mail("far")),
            send(&other, note("bad secret")),
            mail("bad secret mail"),
            Step::Every(3_600_000, vec![note("secret timer")]),
        ];
        let request = trace::request(cluster.node(0).clone(), key.clone(), steps.into());
        cluster.spawn(0, request).await.unwrap();
        work(
            &cluster,
            &other,
            &[send(&key, Step::Hang), send(&key, note("later"))],
        )
        .await;
        pass(6).await;
        // The trace has crossed all three nodes.
        assert_eq!(trace::traced(&script, "far"), [true]);

        let system = &cluster.system(0).clone();
        let report = inspect(system, &key).await;
        assert_eq!(
            (&report["owner"], &report["gaps"]),
            (&json!("node n1"), &json!([]))
        );
        assert_has(
            &report["problems"],
            &["message work has run", "keeps failing", "dead letter"],
        );
        assert_has(&report["stored"]["state"], &["secret state"]);
        assert_has(&report["running"], &["Hang"]);
        assert_has(&report["timers"], &["remind", "secret timer"]);
        assert_has(
            &report["outgoing"],
            &["no such", "bad secret mail", "address is unknown"],
        );
        assert_has(
            &report["incoming"]["listed"][1],
            &[&format!("carts/{other}"), "later"],
        );
        let status = act(system, "entities/carts", "status", &key).await.unwrap();
        assert!(
            status.contains("no such") && !status.contains("secret") && !status.contains("Hang")
        );

        choose(system, &report["incoming"]["listed"][0], "discard").await;
        choose(system, &report["running"], "cancel").await;
        choose(system, &report["timers"]["listed"][0], "discard").await;
        pass(1).await;
        choose(system, &report, "pause").await;
        let report = inspect(system, &key).await;
        assert_has(&report["stored"], &["later"]);
        assert_eq!(report["timers"]["total"], 0);
        choose(system, &report["problems"][0], "resume").await;

        cluster.inject(1, NodeFault::Pause);
        let asked = tokio::time::Instant::now();
        let (report, peers) = tokio::join!(inspect(system, &key), inspect(system, &other));
        assert!(asked.elapsed() < Duration::from_secs(6));
        assert_has(&report["gaps"], &["its owner (node n1) did not answer"]);
        assert_has(&peers["gaps"], &["ranges on node n1"]);
        assert!(report["timers"].is_null() && peers["activity"].is_string());
    });
}

#[test]
fn unreadable_entity_shows_its_error_and_its_latest_events() {
    simulate(async || {
        let carts = TestCluster::start(1, |config| {
            Ok((Some(app::build(config, Arc::default())?), None))
        });
        let mut cluster = carts.await.unwrap();
        for _ in 0..12 {
            cluster
                .node(0)
                .0
                .as_ref()
                .unwrap()
                .of("a")
                .add()
                .await
                .unwrap();
        }
        cluster.stop(0).await;
        let baskets = cluster.restart_with(0, |config| {
            Ok((None, Some(build(config, Script::default())?)))
        });
        baskets.await.unwrap();
        for key in ["a", "unknown"] {
            let report = inspect(cluster.system(0), key).await;
            assert_eq!(
                (&report["activity"], &report["gaps"]),
                (&json!("not in memory"), &json!([]))
            );
        }
        cluster
            .node(0)
            .1
            .as_ref()
            .unwrap()
            .of("a")
            .work(vec![])
            .await
            .unwrap_err();

        let report = inspect(cluster.system(0), "a").await;
        assert_has(&report["problems"], &["unreadable"]);
        let events = report["stored"]["events"].as_array().unwrap();
        assert_eq!((events.len(), &events[0]["sequence"]), (10, &json!(12)));
    });
}

#[test]
fn one_of_many_dead_letters_is_found_by_its_sender_and_retried_alone() {
    simulate(async || {
        let (mut cluster, script) = start(1).await;
        let key = key_beside("noisy");
        work(&cluster, "noisy", &vec![mail("bad noise"); 120]).await;
        pass(5).await;
        work(&cluster, &key, &[mail("bad one")]).await;
        pass(5).await;
        cluster.kill(0);
        cluster.restart(0).await.unwrap();

        let system = cluster.system(0);
        let list = act(system, "app/test/outbox/mail", "list", "")
            .await
            .unwrap();
        assert_has(
            &list,
            &[r#": "the address is unknown", from "carts/noisy", content: "bad noise""#],
        );
        let report = inspect(system, &key).await;
        assert_eq!(report["outgoing"]["total"], 1);
        script.repair();
        assert_eq!(
            choose(system, &report["outgoing"]["listed"][0], "retry-one").await,
            "retried: 1"
        );
        pass(5).await;
        assert_eq!(script.runs("bad one").len(), 1);
        let noise = &inspect(system, "noisy").await["outgoing"];
        assert_eq!(
            (&noise["total"], noise["listed"].as_array().unwrap().len()),
            (&json!(120), 20)
        );
    });
}

#[test]
fn message_behind_that_of_another_sender_is_reported_as_late() {
    simulate(async || {
        let (cluster, _) = start(1).await;
        let key = key_beside("first");
        work(&cluster, "first", &[send("stock", note("bad"))]).await;
        work(
            &cluster,
            &key,
            &[send("free", note("done")), send("stock", note("good"))],
        )
        .await;
        pass(1).await;
        assert_eq!(
            inspect(cluster.system(0), &key).await["problems"],
            json!([])
        );
        pass(30).await;
        let report = inspect(cluster.system(0), &key).await;
        assert_has(&report["problems"], &["A delivery from it is", "late"]);
        assert_eq!(report["outgoing"]["total"], 1);
    });
}

#[test]
fn failing_message_to_a_paused_receiver_is_shown_as_paused() {
    simulate(async || {
        let (cluster, _) = start(1).await;
        let system = cluster.system(0);
        let key = key_beside("stock");
        work(&cluster, &key, &[send("stock", note("bad"))]).await;
        pass(5).await;
        choose(system, &inspect(system, "stock").await, "pause").await;
        pass(120).await;
        let outgoing = &inspect(system, &key).await["outgoing"];
        assert_eq!(outgoing["total"], 1);
        assert_eq!(outgoing["listed"][0]["stage"], "paused");
    });
}
