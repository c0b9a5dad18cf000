//! The steps of an activity, and the saga of the book.

use std::pin::pin;

use futures_util::future::join;
use futures_util::{StreamExt, stream};
use treewarden::resilience::IdempotencyKey as Key;
use treewarden::testkit::LogCapture;

use super::trip::{Stage, Trip, book};
use super::*;

pub(super) type Customer = u128;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "mail", version = 1)]
pub(super) struct Mail(pub(super) String);

impl World {
    pub(super) async fn book(
        &self,
        supplier: &str,
        _trip: u64,
        key: Key,
    ) -> Result<bool, ActivityError> {
        self.call(supplier, key).await
    }

    pub(super) async fn cancel(
        &self,
        supplier: &str,
        _trip: u64,
        key: Key,
    ) -> Result<bool, ActivityError> {
        self.call(&format!("cancel {supplier}"), key).await
    }

    pub(super) async fn charge(&self, cents: u64, key: Key) -> Result<bool, ActivityError> {
        self.call(&format!("charge {cents}"), key).await
    }
}

async fn agency() -> (TestCluster<Entities<Trip>>, World) {
    let world = World::default();
    let provided = world.clone();
    let starting = TestCluster::start(1, move |app| {
        app.provide(provided.clone());
        app.outbox::<Mail>("mail", async |_| Ok(()))?;
        app.activity_with("book", ActivityOptions::new().retry_forever(), book)?;
        Ok(app.entities()?)
    });
    (starting.await.unwrap(), world)
}

#[test]
fn saga_is_exact_although_it_is_killed_in_every_step() {
    let declined = "flight, hotel, car, charge 999, cancel car, cancel hotel, cancel flight";
    let undone = "flight, hotel, cancel hotel, cancel flight";
    for (cents, down, end, effects) in [
        (500, "", Stage::Confirmed, "flight, hotel, car, charge 500"),
        (999, "", Stage::Cancelled, declined),
        (500, "hotel", Stage::Cancelled, undone),
    ] {
        // The kill comes during the outside call, or at the moment when its result is stored.
        for delay in [SECOND / 2, SECOND] {
            simulate_small(async || {
                let (mut app, world) = agency().await;
                world.set_down(&[down]);
                app.node(0).of(1).place(7, cents).await.unwrap();
                app.node(0).of(1).decide(true).await.unwrap().unwrap();

                let steps = effects.split(", ").count();
                for step in 1..=steps {
                    while world.effects().len() < step {
                        sleep(SECOND / 1000).await;
                    }
                    sleep(delay).await;
                    app.kill(0);
                    app.restart(0).await.unwrap();
                }

                let ended = app
                    .node(0)
                    .of(1)
                    .wait_until(|trip| trip.stage != Stage::Booking)
                    .await;
                assert_eq!(ended.unwrap().stage, end);
                assert_eq!(world.effects().join(", "), effects);
                assert!(
                    world.calls().iter().filter(|call| call.0 != down).count() <= 2 * steps,
                    "a finished step has run again"
                );
            });
        }
    }
}

#[test]
fn saga_gives_up_a_supplier_but_neither_a_charge_nor_a_cancellation() {
    for (down, end, hotel_calls) in [
        (["hotel", "cancel flight"], Stage::Cancelled, 10),
        (["charge 500", ""], Stage::Confirmed, 1),
    ] {
        simulate_small(async || {
            let (app, world) = agency().await;
            world.set_down(&down);
            let trip = app.node(0).of(1);
            trip.place(7, 500).await.unwrap();
            trip.decide(true).await.unwrap().unwrap();
            sleep(HOUR / 4).await;
            assert_eq!(trip.get().await.unwrap().stage, Stage::Booking);

            world.set_down(&[]);
            sleep(70 * SECOND).await;
            assert_eq!(trip.get().await.unwrap().stage, end);
            let calls = world.calls().into_iter();
            assert_eq!(calls.filter(|call| call.0 == "hotel").count(), hotel_calls);
        });
    }
}

#[test]
fn approval_expires_and_cannot_be_given_later() {
    simulate_small(async || {
        let (app, world) = agency().await;
        app.node(0).of(1).place(7, 500).await.unwrap();
        app.advance(4 * DAY).await;
        assert_eq!(
            app.node(0).of(1).decide(true).await.unwrap(),
            Err(Stage::Cancelled)
        );
        assert_eq!(world.calls(), []);
    });
}

/// What [`scripted`] does.
#[derive(Clone, Copy)]
enum Script {
    Concurrent,
    Refused,
    SameName,
    Mixed,
    TooLarge,
    Retyped,
    Unfinished,
    Counting,
    Null,
    InLoop,
    Suspended,
    Renamed,
    GivesUp,
    Declined,
}

async fn scripted(cx: ActivityContext, _: u64) -> Result<u64, ActivityError> {
    let world = cx.resource::<World>();
    let step = |name: &'static str| cx.step(name, move |key| world.call(name, key));
    let text = |bytes| {
        cx.step(
            "a",
            move |_| async move { Ok::<_, Failure>("x".repeat(bytes)) },
        )
    };
    match cx.resource::<Script>() {
        Script::Concurrent => _ = tokio::try_join!(step("a"), step("b"))?,
        Script::Refused => {
            let refused = cx.step("a", async |key| {
                world.call("a", key).await?;
                Err::<(), _>(ActivityError::permanent("sold out"))
            });
            assert!(refused.await.unwrap_err().is_permanent());
        }
        Script::SameName => _ = (step("a").await?, step("a").await?),
        Script::Mixed => {
            cx.save_progress(&1).await?;
            step("a").await?;
        }
        Script::TooLarge => _ = text(70_000).await,
        Script::Null => {
            let field = cx.step("a", async |_| Ok::<_, Failure>(Some(Value::Null)));
            return Ok(field.await?.is_some().into());
        }
        Script::Retyped if cx.attempt() == 1 => _ = step("a").await?,
        Script::Retyped => _ = text(1).await,
        Script::Unfinished => _ = tokio::join!(step("bank"), step("a")).0?,
        Script::InLoop => {
            let named = async |name: String| cx.step(&name, |key| world.call(&name, key)).await;
            let uploads = stream::iter(0..6).map(|number| named(format!("upload {number}")));
            let mut uploads = uploads.buffer_unordered(3).enumerate();
            while let Some((number, upload)) = uploads.next().await {
                upload?;
                named(format!("record {number}")).await?;
            }
            return Ok(0);
        }
        Script::Suspended => {
            let instant = |name| cx.step(name, async |_| Ok::<_, Failure>(()));
            let mut suspended = pin!(join(instant("a"), cx.broadcast(&1)));
            assert!(futures_util::poll!(&mut suspended).is_pending());
            instant("b").await?;
            cx.broadcast(&2).await?;
            let (step, broadcast) = suspended.await;
            return step.and(broadcast).map(|()| 0);
        }
        Script::Renamed if cx.attempt() == 1 => _ = step("charge").await?,
        Script::Renamed => return step("pay").await.map(u64::from),
        Script::GivesUp => _ = (step("b").await?, step("a").await?),
        Script::Declined => {
            step("a").await?;
            let decline = async |_| Err(ActivityError::permanent("sold out"));
            return cx.step("ship", decline).await;
        }
        Script::Counting if cx.failures() < 2 => Err("not yet")?,
        Script::Counting => {
            step("a").await?;
            return Ok((10 * cx.attempt() + cx.failures()).into());
        }
    }
    step("bank").await?;
    Ok(0)
}

/// Runs an activity until its last step has failed a few times.
async fn run(script: Script) -> (Cluster, World) {
    let (mut app, world) = start(single(), hourly()).await;
    act(&app, "app/test/deliveries", "pause", "activity/charge")
        .await
        .unwrap();
    bill(&app, "k").pay().await.unwrap();

    let provided = world.clone();
    app.stop(0).await;
    let restarting = app.restart_with(0, move |app| {
        app.provide(provided.clone());
        app.provide(script);
        app.activity("charge", scripted)?;
        add_bills(app)
    });
    restarting.await.unwrap();
    act(&app, "app/test/deliveries", "resume", "activity/charge")
        .await
        .unwrap();
    sleep(20 * SECOND).await;
    (app, world)
}

#[test]
fn concurrent_and_refused_steps_do_not_run_again() {
    for (script, finished) in [
        (Script::Concurrent, 2),
        (Script::Refused, 1),
        (Script::Unfinished, 2),
    ] {
        simulate_small(async || {
            let (app, world) = run(script).await;
            let later = world.calls().split_off(finished);
            assert!(
                later.len() > 2 && later.iter().all(|call| *call == later[0]),
                "{later:?}"
            );

            let row = row(&app, "k").await;
            assert_eq!([&row["step"], &row["step_key"]], ["bank", &later[0].1]);
        });
    }
}

#[test]
fn broken_step_waits_for_another_release_beyond_the_total_timeout() {
    for (script, cause) in [
        (Script::SameName, "an earlier step has this name"),
        (Script::Mixed, "cannot use both"),
        (Script::TooLarge, "the limit is 65536"),
        (Script::Retyped, "failed to store or read the step"),
    ] {
        simulate_small(async || {
            let logs = LogCapture::start(tracing::Level::WARN);
            let (app, _) = run(script).await;
            app.advance(2 * DAY).await;
            assert_has(row(&app, "k").await, cause);
            assert_eq!(outcomes(&app, "k").await, []);
            assert_has(format!("{:?}", logs.take()), "it waits for a release");
        });
    }
}

#[test]
fn result_that_changes_in_storage_is_returned_with_a_warning() {
    simulate_small(async || {
        let logs = LogCapture::start(tracing::Level::WARN);
        let (app, _) = run(Script::Null).await;
        assert_eq!(outcomes(&app, "k").await, [Outcome::Done(0)]);
        assert_has(format!("{:?}", logs.take()), "returns a changed result");
    });
}

#[test]
fn finished_step_resets_the_failures_but_not_the_number_of_the_attempt() {
    simulate_small(async || {
        let (app, _) = run(Script::Counting).await;
        assert_eq!(outcomes(&app, "k").await, [Outcome::Done(30)]);
    });
}

#[test]
fn future_that_is_not_polled_holds_up_no_other_step_or_broadcast() {
    for (script, calls) in [(Script::InLoop, 12), (Script::Suspended, 0)] {
        simulate_small(async || {
            let (app, world) = run(script).await;
            assert_eq!(outcomes(&app, "k").await, [Outcome::Done(0)]);
            assert_eq!(world.calls().len(), calls);
        });
    }
}

#[test]
fn attempt_that_skips_a_stored_step_logs_a_warning() {
    for (script, is_logged) in [(Script::Renamed, true), (Script::GivesUp, false)] {
        simulate_small(async || {
            let logs = LogCapture::start(tracing::Level::WARN);
            let (app, world) = run(script).await;
            world.set_down(&[]);
            sleep(60 * SECOND).await;
            assert_eq!(outcomes(&app, "k").await.len(), 1);

            let logs = format!("{:?}", logs.take());
            assert_eq!(logs.contains("has not asked for"), is_logged, "{logs}");
        });
    }
}

#[test]
fn report_and_history_name_the_finished_and_the_failed_steps() {
    let steps = |shown: &Value| json!([shown["finished_steps"], shown["failed_steps"]]);
    for (script, is_discarded, shown) in [
        (Script::GivesUp, false, json!(["a, b", "bank"])),
        (Script::GivesUp, true, json!(["a, b", "bank"])),
        (Script::Declined, false, json!(["a", "ship"])),
    ] {
        simulate_small(async || {
            let (mut app, _) = run(script).await;
            if let Script::GivesUp = script {
                let row = row(&app, "k").await;
                assert_eq!([&row["finished_steps"], &row["step"]], ["a, b", "bank"]);
                if is_discarded {
                    let id = format!("pending:{}", row["id"].as_str().unwrap());
                    act(&app, CHARGES, "discard", &id).await.unwrap();
                }
            }

            sleep(HOUR / 6).await;
            app.kill(0);
            app.restart(0).await.unwrap();
            let report = report(&app, "k").await;
            assert_eq!(steps(&report["history"][0]), shown, "{report}");
        });
    }
}

pub(super) async fn hang_in_charge(cx: ActivityContext, _: u64) -> Result<u64, ActivityError> {
    cx.step("reserve", async |_| Ok::<_, Failure>(())).await?;
    let hang = |_| std::future::pending::<Result<u64, Failure>>();
    cx.step("charge", hang).await
}

async fn start_hanging(builder: TestClusterBuilder) -> Cluster {
    let starting = builder.start(|app| {
        app.activity("charge", hang_in_charge)?;
        add_bills(app)
    });
    starting.await.unwrap()
}

/// Returns the failed or interrupted steps that the history has for a cancelled payment.
async fn steps_after_cancellation(app: &Cluster, key: &str) -> Value {
    bill(app, key).cancel_payment().await.unwrap();
    sleep(30 * SECOND).await;
    let mut entry = report(app, key).await["history"][0].take();
    assert_eq!(entry["outcome"], "cancelled");
    assert_eq!(entry["finished_steps"], "reserve");
    entry["failed_steps"].take()
}

#[test]
fn history_names_the_step_that_a_cancellation_has_interrupted() {
    simulate_small(async || {
        let app = start_hanging(single()).await;
        bill(&app, "k").pay_in_steps().await.unwrap();
        sleep(SECOND).await;
        assert_eq!(steps_after_cancellation(&app, "k").await, "charge");
    });
}

#[test]
fn step_of_an_attempt_on_the_previous_owner_is_shown_as_unknown() {
    simulate_small(async || {
        let mut app = start_hanging(TestClusterBuilder::new(3)).await;
        let keys: Vec<_> = (0..40).map(|key| key.to_string()).collect();
        for key in &keys {
            bill(&app, key).pay_in_steps().await.unwrap();
        }
        let added = app.add().await.unwrap();
        sleep(60 * SECOND).await;

        let moved = keys.iter().find(|key| app.owner(key) == Some(added));
        let moved = moved.unwrap();
        let unknown = "unknown: an attempt is in flight";
        assert_has(&row(&app, moved).await["step"], unknown);
        let unknown = "unknown: an attempt was in flight";
        assert_has(steps_after_cancellation(&app, moved).await, unknown);
    });
}

#[test]
fn step_that_a_crash_has_interrupted_is_shown_as_unknown() {
    simulate_small(async || {
        let mut app = start_hanging(single()).await;
        bill(&app, "k").pay_in_steps().await.unwrap();
        sleep(SECOND).await;
        let pausing = act(&app, "app/test/deliveries", "pause", "activity/charge");
        pausing.await.unwrap();
        app.kill(0);
        app.restart(0).await.unwrap();
        assert_has(steps_after_cancellation(&app, "k").await, "unknown");
    });
}
