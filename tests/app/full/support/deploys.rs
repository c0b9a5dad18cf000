//! Work that a release cannot run is reported, and waits.

use treewarden::testkit::LogCapture;

use super::*;

/// The next version of [`Bill`], without `remind`.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "bill", version = 1)]
struct Reduced {}

#[treewarden::entity(name = "bills", key = String)]
impl Reduced {
    pub fn paid(&self, _outcome: Outcome<u64>) {}
}

/// A version of [`Bill`] that cannot decode the stored state.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "bill", version = 1)]
struct Unreadable {
    credit: String,
}

#[treewarden::entity(name = "bills", key = String)]
impl Unreadable {
    pub fn paid(&self, _outcome: Outcome<u64>) {}
}

async fn charge_slowly(cx: ActivityContext, cents: u64) -> Result<u64, ActivityError> {
    // This activates the entity.
    cx.save_progress(&1).await?;
    sleep(*cx.resource::<Duration>()).await;
    Ok(cents)
}

fn options() -> ActivityOptions {
    ActivityOptions::new().retry_for(300 * SECOND)
}

fn original(app: &mut App) -> Built {
    app.activity_with("charge", options(), charge)?;
    add_bills(app)
}

fn renamed(app: &mut App) -> Built {
    app.activity("debit", charge)?;
    add_bills(app)
}

fn other_input(app: &mut App) -> Built {
    app.activity("charge", |_, _: String| async { Ok::<u64, Failure>(0) })?;
    add_bills(app)
}

fn other_result(app: &mut App) -> Built {
    app.activity("charge", |_, _: u64| async {
        Ok::<String, Failure>("5 EUR".into())
    })?;
    add_bills(app)
}

fn retired(app: &mut App) -> Built {
    app.retire_entities("bills");
    Ok(None)
}

fn reduced(app: &mut App) -> Built {
    app.activity("charge", charge)?;
    app.entities::<Reduced>()?;
    Ok(None)
}

pub(super) fn problems(app: &Cluster) -> String {
    format!("{:?}", app.system(0).health().read())
}

async fn with_failing_activity() -> (Cluster, World) {
    let (app, world) = start(single(), options()).await;
    bill(&app, "k").pay().await.unwrap();
    sleep(2 * SECOND).await;
    (app, world)
}

#[test]
fn activity_that_a_release_cannot_run_waits_for_the_rollback() {
    for release in [renamed, other_input, other_result, retired] {
        for is_paused in [false, true] {
            simulate_small(async || {
                let (mut app, world) = with_failing_activity().await;
                let path = "app/test/deliveries";
                if is_paused {
                    act(&app, path, "pause", "activity/charge").await.unwrap();
                }
                deploy(&mut app, &world, release).await;
                sleep(10 * SECOND).await;
                app.advance(2 * DAY).await;
                assert_has(problems(&app), "activity/charge");

                world.set_down(&[]);
                deploy(&mut app, &world, original).await;
                if is_paused {
                    act(&app, path, "resume", "activity/charge").await.unwrap();
                }
                sleep(60 * SECOND).await;
                assert_eq!(outcomes(&app, "k").await, [Outcome::Done(500)]);
                assert_eq!(problems(&app), "[]");
            });
        }
    }
}

#[test]
fn unreadable_entity_keeps_the_result_of_its_activity() {
    // An unreadable entity repeats its recovery after a minute.
    for seconds in [30, 90] {
        simulate_small(async || {
            let (mut app, world) = with_failing_activity().await;
            bill(&app, "k").credit(5).await.unwrap();
            app.stop(0).await;
            let restarting = app.restart_with(0, move |app| {
                app.provide(seconds * SECOND);
                app.activity("charge", charge_slowly)?;
                app.entities::<Unreadable>()?;
                Ok(None)
            });
            restarting.await.unwrap();
            sleep(20 * SECOND).await;
            assert_has(problems(&app), "unreadable entities");
            sleep(100 * SECOND).await;

            // The bank is still down, so only the stored result can end the activity with a value.
            deploy(&mut app, &world, original).await;
            sleep(10 * SECOND).await;
            assert_eq!(outcomes(&app, "k").await, [Outcome::Done(500)]);
        });
    }
}

#[test]
fn total_timeout_starts_again_after_the_rollback() {
    simulate_small(async || {
        let (mut app, world) = with_failing_activity().await;
        deploy(&mut app, &world, renamed).await;
        sleep(280 * SECOND).await;
        deploy(&mut app, &world, original).await;

        sleep(280 * SECOND).await;
        assert_eq!(outcomes(&app, "k").await, []);
        let logs = LogCapture::start(tracing::Level::WARN);
        sleep(40 * SECOND).await;
        assert_has(&logs.take()[0], "total_timeout");
        assert!(matches!(
            outcomes(&app, "k").await[..],
            [Outcome::Failed(_)]
        ));
    });
}

#[test]
fn alias_runs_the_activities_of_the_former_name_with_their_keys() {
    simulate_small(async || {
        let (mut app, world) = with_failing_activity().await;
        deploy(&mut app, &world, |app| {
            app.activity_with("debit", options().alias("charge"), charge)?;
            assert_has(other_input(app).err().unwrap(), "already has this name");
            add_bills(app)
        })
        .await;
        world.set_down(&[]);

        sleep(60 * SECOND).await;
        assert_eq!(outcomes(&app, "k").await, [Outcome::Done(500)]);
        assert_eq!(world.effects(), ["bank"]);
        assert_eq!(problems(&app), "[]");
    });
}

#[test]
fn operator_completes_an_activity_that_the_release_cannot_run() {
    for release in [renamed, other_result] {
        simulate_small(async || {
            let (mut app, world) = with_failing_activity().await;
            deploy(&mut app, &world, release).await;
            sleep(10 * SECOND).await;

            let input = format!("{} 7", row(&app, "k").await["id"]);
            act(&app, CHARGES, "complete", &input).await.unwrap();
            sleep(SECOND).await;
            assert_eq!(outcomes(&app, "k").await, [Outcome::Done(7)]);
        });
    }
}

pub(super) async fn pending(app: &Cluster) -> String {
    let table = act(app, "app/test/pending", "list", "").await.unwrap();
    table.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn timers_that_cannot_run_are_reported_long_before_they_are_due() {
    for (builder, release) in [single, on_postgres].into_iter().zip([reduced, retired]) {
        simulate_small(async || {
            let (mut app, world) = start(builder(), options()).await;
            // The distant timers fill more than one page on disk.
            bill(&app, "far").plan(300, 30 * DAY).await.unwrap();
            bill(&app, "near").plan(2, HOUR / 2).await.unwrap();
            sleep(300 * SECOND).await;
            assert_has(pending(&app).await, "bills timer remind 302 0");

            deploy(&mut app, &world, release).await;
            assert_eq!(problems(&app), "[]", "the start does not wait for the pass");
            sleep(60 * SECOND).await;
            assert_has(problems(&app), "this release cannot run: 302");
            assert_has(pending(&app).await, "bills timer remind 302 302");

            for entity in ["entities/bills/far", "entities/bills/near"] {
                act(&app, "app/test/timers", "discard", entity)
                    .await
                    .unwrap();
            }
            sleep(60 * SECOND).await;
            assert_eq!(problems(&app), "[]");
            assert_eq!(pending(&app).await, "no work is pending");
        });
    }
}

#[test]
fn report_on_an_entity_names_the_work_that_cannot_run() {
    for (release, subject) in [reduced, other_input]
        .into_iter()
        .zip(["timers", "from it"])
    {
        simulate_small(async || {
            let (mut app, world) = start(single(), hourly()).await;
            bill(&app, "k").plan(1, 30 * DAY).await.unwrap();
            bill(&app, "k").pay().await.unwrap();
            sleep(5 * SECOND).await;

            deploy(&mut app, &world, release).await;
            let problems = report(&app, "k").await["problems"].to_string();
            assert_has(&problems, &format!("{subject} cannot run in this release"));
            assert_eq!(problems.matches("cannot run").count(), 1);
        });
    }
}

#[test]
fn pending_work_of_all_nodes_is_counted() {
    simulate_small(async || {
        let (app, _) = start(TestClusterBuilder::new(3), hourly()).await;
        act(&app, "app/test/deliveries", "pause", "entities/bills/x")
            .await
            .unwrap();
        for key in ["a", "b", "c", "d", "e"] {
            bill(&app, key).pay().await.unwrap();
            bill(&app, key).ask("x".into()).await.unwrap();
        }
        assert_has(
            pending(&app).await,
            "bills activity charge 5 0 bills message credit 5 0 bills outcome paid 10 0",
        );

        // The report shows the timer of a request in the row of that request.
        let report = report(&app, "a").await;
        assert_eq!(report["timers"]["listed"], json!([]));
        let rows = report["outgoing"]["listed"].as_array().unwrap();
        let request = rows.iter().find(|row| row["name"] == "credit").unwrap();
        assert_eq!(request["timeout_at"], Value::Null);
    });
}

#[test]
fn pause_covers_each_name_of_a_function() {
    for paused in ["activity/charge", "activity/debit"] {
        simulate_small(async || {
            let (mut app, world) = with_failing_activity().await;
            deploy(&mut app, &world, |app| {
                app.activity_with("debit", options().alias("charge"), charge)?;
                add_bills(app)
            })
            .await;
            act(&app, "app/test/deliveries", "pause", paused)
                .await
                .unwrap();
            let calls = world.calls();
            bill(&app, "k").pay().await.unwrap();
            sleep(400 * SECOND).await;
            assert_eq!(world.calls(), calls);

            // Each row leads to the paused name, whichever queue has the activity.
            let listed = report(&app, "k").await["outgoing"]["listed"].take();
            let rows = listed.as_array().unwrap();
            assert!(!rows.is_empty());
            for row in rows {
                assert_eq!(row["stage"], "paused", "{row}");
                let mut actions = row["actions"].as_array().unwrap().iter();
                let resume = actions.find(|action| action["verb"] == "resume").unwrap();
                assert_eq!(resume["value"], paused);

                let path = format!("app/test/{}", row["queue"].as_str().unwrap());
                let retried = act(&app, &path, "retry-one", row["id"].as_str().unwrap()).await;
                assert_has(retried.unwrap_err(), &format!("deliveries with {paused}"));
            }

            world.set_down(&[]);
            act(&app, "app/test/deliveries", "resume", paused)
                .await
                .unwrap();
            sleep(10 * SECOND).await;
            assert_eq!(outcomes(&app, "k").await, vec![Outcome::Done(500); 2]);
        });
    }
}

#[test]
fn pause_of_an_alias_holds_attempts_that_wait_for_a_cluster_slot() {
    simulate_small(async || {
        let options = hourly().alias("debit").cluster_concurrency(1);
        let (app, world) = start(TestClusterBuilder::new(3), options).await;
        world.set_down(&[]);
        for key in 0..24 {
            bill(&app, &key.to_string()).pay().await.unwrap();
        }
        sleep(2 * SECOND).await;

        act(&app, "app/test/deliveries", "pause", "activity/debit")
            .await
            .unwrap();
        sleep(SECOND / 10).await;
        let calls = world.calls().len();
        sleep(30 * SECOND).await;
        assert_eq!(world.calls().len(), calls);

        act(&app, "app/test/deliveries", "resume", "activity/debit")
            .await
            .unwrap();
        sleep(120 * SECOND).await;
        assert_eq!(world.effects().len(), 24);
    });
}

#[test]
fn stored_work_is_counted_just_after_a_kill() {
    simulate_small(async || {
        let replicas = TestClusterBuilder::new(2).cluster_on_postgres("postgres://simulated");
        let (mut app, _) = start(replicas, hourly()).await;
        app.ready().await;
        bill(&app, "k").pay().await.unwrap();
        sleep(5 * SECOND).await;

        app.kill(1);
        let counted = act(&app, "app/test/pending", "list", "").await;
        assert_has(counted.unwrap(), "charge");
    });
}
