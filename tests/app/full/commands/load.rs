use crate::app::simulate_small;
use futures_util::future::{join_all, try_join_all};
use treewarden::entities::ShardId;
use treewarden::runtime::Criticality;

use super::*;

#[test]
fn queued_call_does_not_start_after_the_default_timeout() {
    simulate_small(async || {
        let (app, script) =
            start(1, |config| config.call_timeout(Duration::from_millis(200))).await;
        let _first = spawn(note(&app, "a", "hang").timeout(Duration::from_secs(100)));
        until("it runs", || script.runs("hang") == 1).await;
        assert!(note(&app, "a", "late").await.is_err());
        script.release();
        assert_eq!(notes(&app, "a").await, ["hang"]);
    });
}

#[test]
fn callers_that_give_up_before_the_timeout_degrade_health() {
    simulate(async || {
        let (app, script) = start(1, |config| config).await;
        for (seconds, is_reported) in [(1, false), (6, false), (6, true)] {
            let call = note(&app, "a", "hang");
            let timeout = Duration::from_secs(seconds);
            tokio::time::timeout(timeout, call).await.unwrap_err();
            assert_eq!(reports(app.system(0), "callers give up"), is_reported);
        }
        assert_eq!(metric(app.system(0), "app_calls_total", "abandoned"), 2);
        script.release();
        tokio::time::sleep(Duration::from_secs(10)).await;
        assert!(!reports(app.system(0), "callers give up"));
    });
}

#[test]
fn more_critical_calls_are_served_first() {
    simulate_small(async || {
        let (app, script) = start(1, |config| config).await;
        let mut calls = vec![spawn(note(&app, "a", "hang"))];
        until("it runs", || script.runs("hang") == 1).await;
        for class in [
            Criticality::Sheddable,
            Criticality::Default,
            Criticality::Critical,
        ] {
            calls.push(spawn(
                note(&app, "a", &format!("{class:?}")).criticality(class),
            ));
        }
        until_queued(&app, 3).await;
        script.release();
        join_all(calls).await;
        assert_eq!(
            notes(&app, "a").await,
            ["hang", "Critical", "Default", "Sheddable"]
        );
    });
}

#[test]
fn overload_refuses_calls_without_an_effect_and_spares_messages() {
    simulate(async || {
        let (app, script) = start(1, |config| config).await;
        let texts: Vec<String> = (0..10).map(|n| n.to_string()).collect();
        let mut calls = Vec::new();
        // Five times the capacity of 50 calls per second, for six seconds.
        let mut arrivals = tokio::time::interval(Duration::from_millis(4));
        for number in 0..1500 {
            arrivals.tick().await;
            let key = (number % 2 == 0).then(|| number.to_string());
            calls.push(spawn(note(&app, "a", "wait").idempotency_key(key)));
            if number == 1000 {
                let sender = app.node(0).desks.of("b");
                sender.send("a".into(), texts.clone()).await.unwrap();
            }
        }
        assert_eq!(script.runs("9"), 1, "the messages have not starved");
        assert!(reports(app.system(0), "because of overload"));
        let results = tokio::time::timeout(Duration::from_secs(2), try_join_all(calls)).await;
        let results = results.expect("the queue is gone").unwrap();
        let mut errors = results.iter().filter_map(|result| result.clone().err());
        assert!(errors.all(|error| error == AskError::Shed.into()));
        let (waits, received): (Vec<_>, Vec<_>) = notes(&app, "a")
            .await
            .into_iter()
            .partition(|note| note == "wait");
        assert!(waits.len() >= 285, "{}", waits.len());
        assert_eq!(
            (waits.len(), received),
            (results.iter().flatten().count(), texts)
        );
        assert_eq!(
            metric(app.system(0), "app_calls_total", "shed"),
            results.len() - waits.len()
        );
        tokio::time::sleep(Duration::from_secs(12)).await;
        assert_eq!(app.system(0).health().read(), []);
    });
}

#[tokio::test]
async fn computing_handlers_leave_the_runtime_to_other_tasks() {
    let (app, script) = start(1, |config| config).await;
    let on_all = |text| {
        (0..8)
            .map(|key| spawn(note(&app, &key.to_string(), text)))
            .collect::<Vec<_>>()
    };
    join_all(on_all("compute")).await;
    let blocked = on_all("block");
    until("as many block as the node has workers", || {
        script.runs("block") >= 2
    })
    .await;
    let other = app.node(0).tallies.of("t").add().await;
    script.release();
    assert_eq!(other, Ok(1));
    assert!(
        try_join_all(blocked)
            .await
            .unwrap()
            .iter()
            .all(Result::is_ok)
    );
}

#[tokio::test]
async fn overloaded_host_refuses_calls_although_each_entity_has_only_one() {
    let (app, _) = start(1, |config| config.call_timeout(Duration::from_secs(3600))).await;
    for key in keys_of_one_host().take(1000) {
        spawn(note(&app, &key, "compute"));
        tokio::time::sleep(Duration::from_millis(20)).await;
        if metric(app.system(0), "entities_shed_total", "desks") > 0 {
            return;
        }
    }
    panic!("no call was refused");
}

#[test]
fn burst_beyond_the_queues_capacity_succeeds() {
    simulate_small(async || {
        let (app, _) = start(1, |config| config).await;
        let tally = app.node(0).tallies.of("a");
        let totals = try_join_all((0..1000).map(|_| tally.add().into_future())).await;
        assert_eq!(totals.unwrap().into_iter().max(), Some(1000));
    });
}

#[test]
fn memory_budget_evicts_entities_without_data_first() {
    simulate_small(async || {
        let (app, _) = start(1, |config| config.entity_memory_mib(1)).await;
        let read = |name| metric(app.system(0), name, "desks");
        let is_within_budget = || read("entities_memory_bytes") <= 1 << 20;
        note(&app, "kept", "data").await.unwrap();
        for round in 0..30 {
            let keys = (0..100).map(|key| format!("{round}/{key}"));
            join_all(keys.map(async |key| notes(&app, &key).await)).await;
        }
        until("the budget is met", is_within_budget).await;
        assert_eq!(notes(&app, "kept").await, ["data"]);
        assert_eq!(read("entities_started_total"), 3001);

        let large = "x".repeat(2000);
        let writes = (0..600).map(|key| note(&app, &key.to_string(), &large).into_future());
        try_join_all(writes).await.unwrap();
        until("large entities are evicted", || {
            read("entities_awake") < 300
        })
        .await;
        assert_eq!(notes(&app, "0").await, [large]);
    });
}

#[test]
fn large_entities_of_one_host_stay_active_below_the_budget() {
    simulate(async || {
        let (app, _) = start(1, |config| config.entity_memory_mib(1)).await;
        let keys: Vec<_> = keys_of_one_host().take(2).collect();
        for key in keys.iter().cycle().take(6) {
            note(&app, key, &"x".repeat(40_000)).await.unwrap();
        }
        assert_eq!(metric(app.system(0), "entities_started_total", "desks"), 2);
    });
}

fn keys_of_one_host() -> impl Iterator<Item = String> {
    let keys = (0..).map(|key: u32| key.to_string());
    keys.filter(|key| ShardId::of(key).get().is_multiple_of(1024))
}
