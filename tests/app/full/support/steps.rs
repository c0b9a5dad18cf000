//! The steps of an activity, and the saga of the book.

use treewarden::resilience::IdempotencyKey as Key;

use super::trip::{Trip, book};
use super::*;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "mail", version = 1)]
pub(super) struct Mail(pub(super) String);

impl World {
    pub(super) async fn book(&self, supplier: &str, key: Key) -> Result<bool, ActivityError> {
        self.call(supplier, key).await
    }

    pub(super) async fn cancel(&self, supplier: &str, key: Key) -> Result<bool, ActivityError> {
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
    for (cents, end, effects) in [
        (500, Trip::Confirmed, "flight, hotel, car, charge 500"),
        (999, Trip::Cancelled, declined),
    ] {
        // The kill comes during the outside call, or at the moment when its result is stored.
        for delay in [SECOND / 2, SECOND] {
            simulate_small(async || {
                let (mut app, world) = agency().await;
                app.node(0).of(1).place(cents).await.unwrap();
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
                    .wait_until(|trip| *trip != Trip::Booking)
                    .await;
                assert_eq!(ended.unwrap(), end);
                assert_eq!(world.effects().join(", "), effects);
                assert!(
                    world.calls().len() <= 2 * steps,
                    "a finished step has run again"
                );
            });
        }
    }
}

#[test]
fn approval_expires_and_cannot_be_given_later() {
    simulate_small(async || {
        let (app, world) = agency().await;
        app.node(0).of(1).place(500).await.unwrap();
        app.advance(4 * DAY).await;
        assert_eq!(
            app.node(0).of(1).decide(true).await.unwrap(),
            Err(Trip::Cancelled)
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
        Script::TooLarge => _ = text(70_000).await?,
        Script::Retyped if cx.attempt() == 1 => _ = step("a").await?,
        Script::Retyped => _ = text(1).await,
        Script::Unfinished => _ = tokio::join!(step("bank"), step("a")).0?,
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
fn misuse_of_steps_fails_with_its_cause() {
    for (script, cause) in [
        (Script::SameName, "an earlier step has this name"),
        (Script::Mixed, "cannot use both"),
        (Script::TooLarge, "the limit is 65536"),
    ] {
        simulate_small(async || {
            let (app, _) = run(script).await;
            assert_has(format!("{:?}", outcomes(&app, "k").await), cause);
        });
    }
}

#[test]
fn step_with_another_type_waits_beyond_the_total_timeout() {
    simulate_small(async || {
        let (app, _) = run(Script::Retyped).await;
        app.advance(2 * DAY).await;
        assert_has(
            row(&app, "k").await,
            "failed to decode its progress: the step",
        );
        assert_eq!(outcomes(&app, "k").await, []);
    });
}

#[test]
fn finished_step_resets_the_failures_but_not_the_number_of_the_attempt() {
    simulate_small(async || {
        let (app, _) = run(Script::Counting).await;
        assert_eq!(outcomes(&app, "k").await, [Outcome::Done(30)]);
    });
}
