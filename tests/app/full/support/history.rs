//! The history of an entity's commands, and what it costs.

use futures_util::future::join_all;
use treewarden::persistence::Store;
use treewarden::persistence::storage::Files;
use treewarden::runtime::MessageContext;

use super::*;

fn without_history(app: &mut App) -> Built {
    Ok(Some(app.entities()?))
}

async fn credit(app: &Cluster, key: &str, times: usize) {
    for _ in 0..times {
        bill(app, key).credit(1).await.unwrap();
    }
}

#[test]
fn history_shows_why_an_activity_gave_up_also_after_a_crash() {
    const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
    for builder in [single, on_postgres] {
        simulate_small(async || {
            let (mut app, _) = start(builder(), ActivityOptions::new()).await;
            let context =
                MessageContext::new().with_trace_parent(format!("00-{TRACE}-00f067aa0ba902b7-01"));
            context
                .scope(async { bill(&app, "k").pay().await })
                .await
                .unwrap();
            bill(&app, "k").get().await.unwrap();
            bill(&app, "k").plan(1, SECOND).await.unwrap();
            bill(&app, "k").ask("secret".into()).await.unwrap();
            sleep(300 * SECOND).await;
            assert!(report(&app, "k").await["stored"]["state"]["at"].is_u64());
            app.kill(0);
            app.restart(0).await.unwrap();

            let expected = [
                "pay call",
                "plan call",
                "ask call",
                "paid request credit done",
                "remind timer t0",
                "paid activity charge failed bank answered 503",
            ];
            assert_eq!(timeline(&app, "k").await, expected);
            assert_eq!(timeline(&app, "secret").await, ["credit message"]);

            let report = report(&app, "k").await;
            assert_eq!(
                [0, 5].map(|index| &report["history"][index]["trace"]),
                [TRACE; 2]
            );
            assert_has(&report["problems"], "has given up: bank answered 503");
            assert!(!report.to_string().contains("secret"));

            // A query is not a repair.
            for (call, is_repaired) in [("k get", false), (r#"k credit {"cents": 1}"#, true)] {
                act(&app, "entities/bills", "call", call).await.unwrap();
                let problems = super::report(&app, "k").await["problems"].take();
                assert_eq!(problems == json!([]), is_repaired);
            }
        });
    }
}

#[test]
fn only_the_success_of_the_same_activity_clears_its_failure() {
    simulate_small(async || {
        let (app, world) = start(single(), ActivityOptions::new().attempts_max(1)).await;
        let bill = bill(&app, "k");
        let is_failure_listed = async || {
            sleep(5 * SECOND).await;
            let problems = report(&app, "k").await["problems"].to_string();
            problems.contains("has given up")
        };
        bill.pay().await.unwrap();
        assert!(is_failure_listed().await);

        world.set_down(&[]);
        bill.pay_as("sibling".into()).await.unwrap();
        assert!(is_failure_listed().await);

        bill.pay().await.unwrap();
        bill.cancel_payment().await.unwrap();
        assert!(is_failure_listed().await);

        bill.pay().await.unwrap();
        assert!(!is_failure_listed().await);
    });
}

#[test]
fn history_shows_why_a_request_has_failed() {
    simulate_small(async || {
        let (app, _) = start(single(), hourly()).await;
        bill(&app, "k").fetch(2 << 20).await.unwrap();
        sleep(5 * SECOND).await;
        let failed = "fetched request render failed the command has taken effect, but its reply";
        assert_has(&timeline(&app, "k").await[1], failed);
    });
}

#[test]
fn history_is_deleted_with_its_entity_even_after_it_was_turned_off() {
    for builder in [single, on_postgres] {
        simulate_small(async || {
            let (mut app, world) = start(builder(), hourly()).await;
            credit(&app, "k", 70).await;
            assert_eq!(timeline(&app, "k").await.len(), 20);

            // These commands follow the deletion before it is durable.
            let bills = app.node(0).clone().unwrap();
            let credits = join_all((0..45).map(async |_| bills.of("k").credit(1).await.unwrap()));
            tokio::join!(biased; async { bills.delete("k").await.unwrap() }, credits);
            assert_eq!(bills.of("k").credit(0).await.unwrap(), 45);

            bills.delete("k").await.unwrap();
            bills
                .of("k")
                .remind()
                .idempotency_key("late")
                .await
                .unwrap();
            credit(&app, "k", 1).await;
            assert_eq!(timeline(&app, "k").await, ["credit call"]);

            deploy(&mut app, &world, without_history).await;
            act(&app, "entities/bills", "delete", "k").await.unwrap();
            credit(&app, "k", 1).await;
            assert_eq!(timeline(&app, "k").await, [""; 0]);
        });
    }
}

#[test]
fn history_adds_a_row_but_no_commit_and_no_read() {
    simulate_small(async || {
        let totals = |app: &Cluster| {
            let mut totals = [0; 3];
            app.database()
                .unwrap()
                .damage(|rows| totals = [rows.commits(), rows.reads(), rows.inserted().0]);
            totals
        };
        // The median leaves out the sweep, which a simulation runs very often.
        let cost = async |app: &Cluster| {
            let mut costs = Vec::new();
            for _ in 0..61 {
                let before = totals(app);
                credit(app, "k", 1).await;
                let after = totals(app);
                costs.push([0, 1, 2].map(|index| after[index] - before[index]));
            }
            costs.sort_unstable();
            costs[30]
        };

        let (mut app, world) = start(on_postgres(), hourly()).await;
        assert_eq!(cost(&app).await, [1, 0, 2]);
        deploy(&mut app, &world, without_history).await;
        assert_eq!(cost(&app).await, [1, 0, 1]);
    });
}

#[tokio::test]
async fn old_entries_leave_the_store_without_a_commit_of_their_own() {
    let (mut app, _) = start(single(), hourly()).await;
    let appends = |app: &Cluster| {
        let mut families = app.system(0).metrics().read();
        families.retain(|family| family.name == "store_appends_total");
        families[0].samples[0].value
    };
    credit(&app, "k", 20).await;
    let before = appends(&app);
    credit(&app, "k", 80).await;
    assert_eq!(appends(&app) - before, 80.0);

    app.stop(0).await;
    let store = Store::open(Files::at(app.data_dir(0).join("store")))
        .await
        .unwrap();
    let mut names = store.journals("$range/").into_iter();
    let journal = store.journal(
        names
            .find(|name| name.contains("/commands/bills/"))
            .unwrap(),
    );
    assert_eq!(
        (journal.first_sequence(), journal.last_sequence()),
        (80, 100)
    );
}
