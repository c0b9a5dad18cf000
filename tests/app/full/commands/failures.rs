use crate::app::simulate_small;
use treewarden::persistence::storage::Files;
use treewarden::persistence::{Expected, NewEvent, Store};

use super::*;

#[test]
fn panics_fail_only_their_own_commands_and_degrade_health() {
    simulate_small(async || {
        let (app, _) = start(1, |config| config).await;
        note(&app, "a", "first").await.unwrap();
        for text in ["panic", "panic in apply"].repeat(10) {
            let failed = note(&app, "a", text).await;
            assert_eq!(failed, Err(AskError::CrashedWhileHandling.into()));
            assert_eq!(notes(&app, "a").await, ["first"]);
        }
        assert!(reports(app.system(0), "entities/desks: many calls fail"));
        assert!(app.system(0).health().is_ready());
        for _ in 0..100 {
            notes(&app, "a").await;
        }
        assert_eq!(app.system(0).health().read(), []);
    });
}

#[tokio::test]
async fn unreadable_entity_is_reported_refuses_commands_and_can_be_deleted() {
    let (mut app, script) = start(1, |config| config).await;
    note(&app, "a", "old").await.unwrap();
    app.stop(0).await;
    let store = Store::open(Files::at(app.data_dir(0).join("store")))
        .await
        .unwrap();
    let unknown = NewEvent::new("unknown", 9, b"?");
    store
        .journal("desks/a")
        .append(Expected::Any, &[unknown])
        .await
        .unwrap();
    store
        .journal("tallies/a")
        .put(Expected::Any, unknown)
        .await
        .unwrap();
    store.close().await.unwrap();
    app.restart(0).await.unwrap();

    let Office { desks, tallies, .. } = app.node(0);
    for refused in [
        note(&app, "a", "lost").await,
        tallies.of("a").add().await.map(drop),
    ] {
        assert!(
            matches!(refused, Err(CallError::Unreadable(_))),
            "{refused:?}"
        );
    }
    assert_eq!(script.runs("lost"), 0);
    assert!(reports(app.system(0), "desks: unreadable entities: 1"));
    desks.delete("a").await.unwrap();
    tallies.delete("a").idempotency_key("k").await.unwrap();
    assert_eq!(app.system(0).health().read(), []);
    note(&app, "a", "new").await.unwrap();
    app.kill(0);
    app.restart(0).await.unwrap();
    assert_eq!(notes(&app, "a").await, ["new"]);
    assert_eq!(app.node(0).tallies.of("a").add().await, Ok(1));
}

#[test]
fn commands_in_flight_at_a_stop_can_call_a_type_that_was_added_later() {
    simulate(async || {
        let (mut app, script) = start(1, |config| config).await;
        let keys = ["a", "a", "spawning"];
        let _calls = keys.map(|key| spawn(note(&app, key, "hang, then look up")));
        until("two run", || script.runs("hang, then look up") == 2).await;
        tokio::join!(app.stop(0), async {
            tokio::time::sleep(Duration::from_secs(5)).await;
            script.release();
        });
        app.restart(0).await.unwrap();
        let stored = [notes(&app, "a").await, notes(&app, "spawning").await].concat();
        assert_eq!(
            stored
                .iter()
                .filter(|result| result.starts_with("Ok"))
                .count(),
            3,
            "{stored:?}"
        );
    });
}

#[test]
fn handler_that_outlasts_its_caller_can_still_call_entities() {
    simulate(async || {
        let (app, script) = start(1, |config| config).await;
        note(&app, "a", "hang, then look up").await.unwrap_err();
        script.release();
        assert_eq!(notes(&app, "a").await[1], "Ok(1)");
    });
}

#[test]
fn running_handler_can_call_into_its_own_range_while_its_node_stops() {
    simulate_small(async || {
        let (mut app, script) = start(3, |config| config).await;
        // A new cluster first moves its ranges to the leaders of their volumes.
        tokio::time::sleep(Duration::from_secs(8)).await;
        // Entities with equal keys are in one range.
        let key = "t";
        let owner = app.owner("t").unwrap();
        let _call = spawn(note(&app, key, "hang, then look up"));
        until("it runs", || script.runs("hang, then look up") == 1).await;
        let remote = app
            .node((owner + 1) % 3)
            .desks
            .of(key)
            .notes()
            .idempotency_key("k");
        assert_eq!(
            remote.timeout(Duration::from_secs(1)).await,
            Err(AskError::Shed.into())
        );
        tokio::join!(app.stop(owner), async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            script.release();
        });
        let stored = app
            .node((owner + 1) % 3)
            .desks
            .of(key)
            .notes()
            .await
            .unwrap();
        assert_eq!(stored[1], "Ok(1)");
    });
}
