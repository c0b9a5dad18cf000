//! A release changes the type of a reply for which a request waits.

use super::deploys::{pending, problems};
use super::*;

/// The next version of [`Bill`]. Its `credit` returns text, which only `gathered` accepts.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "bill", version = 1)]
struct Retyped {
    credit: u64,
    outcomes: Vec<Outcome<u64>>,
}

#[treewarden::entity(name = "bills", key = String)]
impl Retyped {
    pub fn credit(&mut self, cents: u64) -> String {
        self.credit += cents;
        self.credit.to_string()
    }

    pub fn paid(&self, _outcome: Outcome<u64>) {}

    pub fn gathered(&mut self, outcome: Outcome<Vec<String>>) {
        self.outcomes
            .extend(outcome.into_result().err().map(Outcome::Failed));
    }
}

fn retyped(app: &mut App) -> Built {
    app.entities::<Retyped>()?;
    Ok(None)
}

async fn deliveries(app: &Cluster, verb: &str, key: &str) {
    let scope = format!("entities/bills/{key}");
    act(app, "app/test/deliveries", verb, &scope).await.unwrap();
    sleep(5 * SECOND).await;
}

async fn roll_back(app: &mut Cluster, world: &World) {
    deploy(app, world, add_bills).await;
    sleep(10 * SECOND).await;
    assert_eq!(pending(app).await, "no work is pending");
    assert_eq!(bill(app, "x").get().await.unwrap().credit, 1);
}

#[test]
fn request_whose_reply_would_not_fit_waits_for_the_rollback() {
    simulate_small(async || {
        let (mut app, world) = start(single(), hourly()).await;
        deliveries(&app, "pause", "x").await;
        bill(&app, "k").ask("x".into()).await.unwrap();

        deploy(&mut app, &world, retyped).await;
        deliveries(&app, "resume", "x").await;
        let reported = problems(&app);

        roll_back(&mut app, &world).await;
        assert_eq!(outcomes(&app, "k").await, [Outcome::Done(1)]);
        assert_has(reported, "does not fit");
    });
}

#[test]
fn stored_replies_that_do_not_fit_are_reported_and_wait() {
    simulate_small(async || {
        let (mut app, world) = start(single(), hourly()).await;
        deliveries(&app, "pause", "k").await;
        bill(&app, "k").ask_all().await.unwrap();
        sleep(SECOND).await;

        deploy(&mut app, &world, retyped).await;
        deliveries(&app, "resume", "k").await;
        assert_has(pending(&app).await, "$answer 2 2");

        roll_back(&mut app, &world).await;
        assert_has(&timeline(&app, "k").await[1], "gathered request");
    });
}

#[test]
fn replies_of_two_types_end_their_request_as_failed() {
    simulate_small(async || {
        let (mut app, world) = start(single(), hourly()).await;
        deliveries(&app, "pause", "x").await;
        bill(&app, "k").ask_all().await.unwrap();
        sleep(SECOND).await;

        deploy(&mut app, &world, retyped).await;
        deliveries(&app, "resume", "x").await;

        roll_back(&mut app, &world).await;
        let outcomes = outcomes(&app, "k").await;
        assert_has(format!("{outcomes:?}"), "their reply type changed");
    });
}
