//! Damaged and lost rows of the journals of a range, in the simulated database.

use std::ops::RangeInclusive;

use tokio::time::sleep;
use treewarden::app::{CallError, NotDelivered};
use treewarden::persistence::rows::MemoryRows;
use treewarden_test_support::temp_dir;

use super::*;
use crate::app::fixtures::bank;
use crate::app::simulate_small;

const MINUTE: Duration = Duration::from_secs(60);
const ALL: RangeInclusive<u64> = 1..=u64::MAX;

/// Starts an app whose outbox fails permanently for the text `dead`.
async fn start(nodes: usize, backups: &std::path::Path) -> (Cluster, Script) {
    let script = Script::default();
    let backups = backups.to_owned();
    let provided = script.clone();
    let builder = TestClusterBuilder::new(nodes).configure(move |config| {
        let config = config.database_url("postgres://simulated");
        config
            .backup_dir(&backups)
            .idempotency_retention(10 * MINUTE)
    });
    let starting = builder.start(move |app| {
        let script = provided.clone();
        app.outbox::<Text>("texts", async move |delivery| {
            script.run(&delivery.message.0).await;
            match &*delivery.message.0 {
                "dead" => Err(NotDelivered::permanent("it is dead")),
                _ => Ok(()),
            }
        })?;
        probes(app, &provided)
    });
    (starting.await.unwrap(), script)
}

/// Changes the first journal whose name contains `part`. Returns its name for `discard-damaged`.
fn change(app: &Cluster, part: &str, change: impl Fn(&mut MemoryRows, &str)) -> String {
    let mut changed = None;
    app.database().unwrap().damage(|rows| {
        let name = rows.names().find(|name| name.contains(part)).cloned();
        if let Some(name) = name.filter(|_| changed.is_none()) {
            change(rows, &name);
            changed = Some(name.trim_start_matches("$range/").to_owned());
        }
    });
    changed.expect("the journal exists")
}

fn flip(app: &Cluster, part: &str, sequences: RangeInclusive<u64>) -> String {
    change(app, part, |rows, name| rows.flip(name, sequences.clone()))
}

async fn run_action(app: &Cluster, verb: &str, value: &str) {
    let actions = app.system(0).actions().all();
    let action = actions
        .iter()
        .find(|action| &*action.path == "app/test" && action.verb == verb);
    action
        .unwrap()
        .act(ActionOrder::by("test").value(value))
        .await
        .unwrap();
}

async fn append(app: &Cluster, entity: &str, key: impl ToString) -> Result<usize, CallError> {
    let call = app.node(0).of(entity).append(HashMap::new());
    call.idempotency_key(key.to_string()).await
}

fn health(app: &Cluster) -> String {
    let problems = app
        .running()
        .into_iter()
        .flat_map(|node| app.system(node).health().read());
    problems.filter_map(|problem| problem.detail).collect()
}

/// Checks that the database has no damage left.
async fn check_repaired(app: &Cluster) {
    sleep(MINUTE).await;
    assert_eq!(health(app), "");
    bank::back_up(app.system(0)).await;
}

#[test]
fn damaged_key_refuses_only_possible_repetitions_until_it_expires() {
    simulate_small(async || {
        let dir = temp_dir();
        let (mut app, _) = start(1, dir.path()).await;
        append(&app, "a", "first").await.unwrap();
        flip(&app, "/idempotency", 1..=1);
        crash(&mut app).await;
        for entity in 0..40 {
            assert_eq!(append(&app, &entity.to_string(), "other").await, Ok(1));
        }
        append(&app, "a", "first").await.unwrap_err();
        assert_eq!(notes(&app, "a").await.len(), 1);
        sleep(12 * MINUTE).await;
        assert_eq!(append(&app, "a", "first").await, Ok(2));
        check_repaired(&app).await;
    });
}

#[test]
fn discarding_a_damaged_key_keeps_the_other_keys() {
    simulate_small(async || {
        let dir = temp_dir();
        let (mut app, _) = start(1, dir.path()).await;
        for key in 1..=300 {
            append(&app, "a", key).await.unwrap();
        }
        // The key ends a block of digests.
        let journal = flip(&app, "/idempotency", 256..=256);
        crash(&mut app).await;
        assert_eq!(append(&app, "a", "new").await, Ok(301));
        sleep(MINUTE).await;
        assert!(health(&app).contains(&format!("discard-damaged {journal} ")));
        run_action(&app, "discard-damaged", &journal).await;
        for key in [1, 255, 257, 300] {
            assert_eq!(append(&app, "a", key).await, Ok(key));
        }
        assert_eq!(append(&app, "a", 256).await, Ok(302));
        check_repaired(&app).await;
    });
}

#[test]
fn derived_records_are_rebuilt_on_disk() {
    simulate_small(async || {
        let dir = temp_dir();
        let (mut app, _) = start(1, dir.path()).await;
        for key in 1..=520 {
            append(&app, "a", key).await.unwrap();
        }
        let timers = (0..40)
            .map(|number| Step::Timer(number.to_string(), 2 * 3_600_000, vec![note(number)]));
        act(&app, "b", timers.collect::<Vec<_>>()).await;
        sleep(MINUTE).await;
        until_metric(&app, "app_timers_on_disk", "", 40).await;
        flip(&app, "/key-digests", 1..=1);
        for journal in ["/key-ages", "/timer-lanes", "/timer/of/"] {
            flip(&app, journal, ALL);
        }
        crash(&mut app).await;
        check_repaired(&app).await;
        for key in [1, 257, 520] {
            assert_eq!(append(&app, "a", key).await, Ok(key));
        }
        app.advance(121 * MINUTE).await;
        until_notes(&app, "b", 40).await;
    });
}

#[test]
fn backup_omits_damaged_digests_and_ages_and_its_restore_has_all_keys() {
    simulate_small(async || {
        let dir = temp_dir();
        let (mut app, script) = start(1, dir.path()).await;
        for key in 1..=520 {
            append(&app, "a", key).await.unwrap();
        }
        sleep(MINUTE).await;
        flip(&app, "/key-digests", 1..=1);
        flip(&app, "/key-ages", ALL);
        crash(&mut app).await;
        let started = bank::act(app.system(0), "start", "full").await.unwrap();
        sleep(MINUTE / 6).await;
        let run = started.rsplit(' ').next().unwrap();
        let progress = bank::act(app.system(0), "progress.json", run)
            .await
            .unwrap();
        assert!(progress.contains(r#""is_done":true"#), "{progress}");
        drop(app);

        let builder = TestClusterBuilder::new(1).configure(bank::from(dir.path()));
        let starting = builder.start(move |app| probes(app, &script));
        let restored = starting.await.unwrap();
        for key in [1, 257, 520, 521] {
            assert_eq!(append(&restored, "a", key).await, Ok(key));
        }
    });
}

#[test]
fn discarding_a_damaged_timer_keeps_the_other_timers() {
    simulate_small(async || {
        let dir = temp_dir();
        let (mut app, _) = start(1, dir.path()).await;
        for name in ["1", "2", "3"] {
            act(
                &app,
                "a",
                [Step::Timer(name.into(), 300_000, vec![note(name)])],
            )
            .await;
        }
        let journal = flip(&app, "/timers", 2..=2);
        crash(&mut app).await;
        sleep(MINUTE).await;
        assert!(health(&app).contains(&format!("discard-damaged {journal} ")));
        run_action(&app, "discard-damaged", &journal).await;
        check_repaired(&app).await;
        sleep(5 * MINUTE).await;
        assert_eq!(notes(&app, "a").await, ["1", "3"]);
    });
}

#[test]
fn damaged_dead_letter_stops_no_delivery_and_is_discarded_alone() {
    simulate_small(async || {
        let dir = temp_dir();
        let (mut app, script) = start(1, dir.path()).await;
        act(
            &app,
            "a",
            ["dead"; 3].map(|text| Step::Deliver(text.into())),
        )
        .await;
        sleep(MINUTE).await;
        let journal = flip(&app, "/dead-letters/", 2..=2);
        crash(&mut app).await;
        act(&app, "a", [Step::Deliver("live".into())]).await;
        until("the outbox delivers", || script.runs("live") == 1).await;
        run_action(&app, "discard-damaged", &journal).await;
        let listed = operate(&app, "outbox/texts", "list", "").await.unwrap();
        assert_eq!(
            listed.matches("dead letter, attempts").count(),
            2,
            "{listed}"
        );
        bank::back_up(app.system(0)).await;
    });
}

#[test]
fn receipts_and_holds_are_repaired_from_memory_or_else_discarded() {
    for is_in_memory in [true, false] {
        simulate_small(async || {
            let dir = temp_dir();
            let (mut app, _) = start(1, dir.path()).await;
            act(&app, "a", [send("b", [note(1)])]).await;
            until_notes(&app, "b", 1).await;
            operate(&app, "deliveries", "pause", "outbox/texts")
                .await
                .unwrap();
            // The first pass of the scrubber has not started yet.
            let journals = ["/received", "/holds"].map(|journal| flip(&app, journal, ALL));
            if is_in_memory {
                sleep(MINUTE).await;
            } else {
                crash(&mut app).await;
                for journal in journals {
                    run_action(&app, "discard-damaged", &journal).await;
                }
            }
            operate(&app, "deliveries", "resume", "outbox/texts")
                .await
                .unwrap();
            act(&app, "a", [send("b", [note(2)])]).await;
            assert_eq!(until_notes(&app, "b", 2).await[0], "1");
            check_repaired(&app).await;
        });
    }
}

#[test]
fn lost_write_degrades_the_health_of_a_cluster_until_it_is_accepted() {
    simulate_small(async || {
        let dir = temp_dir();
        let (mut app, _) = start(3, dir.path()).await;
        for text in 1..=2 {
            act(&app, "a", [note(text)]).await;
        }
        change(&app, "probes/a", |rows, name| rows.lose(name, Some(2)));
        app.rolling_restart().await.unwrap();
        sleep(MINUTE).await;
        let health = health(&app);
        assert!(
            health.contains("rows of range ") && health.contains("accept-loss"),
            "{health}"
        );
        run_action(&app, "accept-loss", "").await;
        bank::back_up(app.system(0)).await;
    });
}
