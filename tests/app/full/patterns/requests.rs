//! `Context::request` and `request_all`.

use super::*;

#[test]
fn request_follows_earlier_messages_and_returns_even_a_declined_reply() {
    simulate_small(async || {
        let (_app, _, desk) = start(1).await;
        desk.set_and_ask("a", 1).await.unwrap();
        notes(&desk, 1).await;
        desk.set_and_ask("a", 7).await.unwrap();
        assert_eq!(notes(&desk, 2).await, ["Done(Ok(2))", "Done(Err(()))"]);
    });
}

#[test]
fn late_reply_is_dropped_after_a_timeout_a_cancellation_or_a_deletion() {
    simulate_small(async || {
        let (app, office, desk) = start(1).await;
        let paused = Deliveries::to_type::<Item>();
        office.admin.pause(&paused).await.unwrap();
        desk.ask("a", SECOND).await.unwrap();
        notes(&desk, 1).await;
        desk.ask("a", Duration::MAX).await.unwrap();
        desk.cancel("add".into()).await.unwrap();
        office.desks.of(2).ask("a", Duration::MAX).await.unwrap();
        office.desks.delete(2).await.unwrap();
        office.admin.resume(&paused).await.unwrap();
        office
            .items
            .of("a")
            .wait_until(|item| item.0 == 3)
            .await
            .unwrap();
        assert_eq!(notes(&desk, 2).await, ["TimedOut", "Cancelled"]);
        assert_eq!(office.desks.keys(None, 10).await.unwrap().keys, ["1"]);
        assert!(app.system(0).health().read().is_empty());
    });
}

#[test]
fn discarded_request_is_cancelled() {
    simulate_small(async || {
        let (app, _, desk) = start(1).await;
        desk.set_and_ask("a", 13).await.unwrap();
        sleep(10 * SECOND).await;
        discard_stuck(&app).await;
        assert_eq!(notes(&desk, 1).await, ["Cancelled"]);
    });
}

#[test]
fn replies_are_gathered_in_the_order_of_their_calls_across_a_crash() {
    simulate_small(async || {
        let (mut app, office, desk) = start(1).await;
        assert!(
            desk.ask_all(101)
                .await
                .unwrap_err()
                .to_string()
                .contains("100 calls")
        );
        desk.ask_all(0).await.unwrap();
        let paused = Deliveries::to_entity::<Item>("0");
        office.admin.pause(&paused).await.unwrap();
        desk.ask_all(3).await.unwrap();
        assert_eq!(notes(&desk, 1).await, ["Done([])"]);
        app.inject(0, NodeFault::PowerLoss);
        app.repair(0).await.unwrap();
        app.node(0).admin.resume(&paused).await.unwrap();
        assert_eq!(
            notes(&app.node(0).desks.of(1), 2).await[1..],
            ["Done([Ok(0), Ok(100), Ok(200)])"]
        );
    });
}
