//! Timers on disk, in virtual time. A range evicts its distant timers once it has 32 of them.

use std::time::UNIX_EPOCH;

use tokio::time::sleep;
use treewarden::persistence::{Expected, NewEvent};
use treewarden::testkit::{NodeFault, Simulation};
use treewarden_test_support::{temp_dir, until_async};

use super::*;
use crate::app::deletion::{SECRET, files_with_secret};
use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);
const YEAR: i64 = 365 * 24 * 3600;

fn timer(name: impl ToString, delay: Duration, step: Step) -> Step {
    Step::Timer(name.to_string(), delay.as_millis() as u64, vec![step])
}

/// Returns timers that note their numbers.
fn timers(count: u32, delay: Duration) -> Vec<Step> {
    (0..count)
        .map(|number| timer(number, delay, note(number)))
        .collect()
}

/// Waits until this many timers are in memory and on disk.
async fn until_placed(app: &Cluster, in_memory: u32, on_disk: u32) {
    until_metric(app, "app_timers_on_disk", "", on_disk).await;
    until_metric(app, "app_queue_pending", "timers", in_memory + on_disk).await;
}

async fn fired(app: &Cluster, key: &str) -> usize {
    notes(app, key).await.len()
}

async fn run_action(app: &Cluster, path: &str, verb: &str) -> String {
    let mut actions = app.system(0).actions().all().into_iter();
    let action = actions.find(|action| *action.path == *path && action.verb == verb);
    action.unwrap().act(ActionOrder::by("test")).await.unwrap()
}

#[test]
fn distant_timers_stay_on_disk_until_they_fire_on_time() {
    simulate_small(async || {
        let (mut app, _) = start().await;
        let set = (0..40).map(|number| {
            timer(
                format!("/\0é{number}"),
                (2 + number % 4) * HOUR,
                Step::NoteTime,
            )
        });
        act(&app, "k", set.collect::<Vec<_>>()).await;
        until_placed(&app, 0, 40).await;
        crash(&mut app).await;
        until_placed(&app, 0, 40).await;
        app.advance(HOUR * 5 / 2).await;
        until_placed(&app, 0, 30).await;
        app.advance(3 * HOUR).await;
        assert_eq!(fired(&app, "k").await, 40);
        for note in notes(&app, "k").await {
            let times: Vec<u64> = note.split(' ').flat_map(str::parse).collect();
            assert!((times[0]..times[0] + 5).contains(&times[1]), "{note}");
        }
        until_placed(&app, 0, 0).await;
    });
}

#[test]
fn timers_on_disk_are_replaced_cancelled_and_limited() {
    simulate_small(async || {
        let (mut app, _) = start().await;
        act(&app, "k", timers(1000, 2 * HOUR)).await;
        until_placed(&app, 0, 1000).await;
        let refused = app.node(0).of("k").act(vec![timer("more", HOUR, note(""))]);
        assert!(
            refused
                .await
                .unwrap_err()
                .to_string()
                .contains("1001 timers")
        );
        act(
            &app,
            "k",
            [
                timer(0, SECOND, note("sooner")),
                timer(1, 3 * HOUR, note("later")),
            ],
        )
        .await;
        crash(&mut app).await;
        act(
            &app,
            "k",
            (3..1000)
                .map(|number| Step::Cancel(number.to_string()))
                .collect::<Vec<_>>(),
        )
        .await;
        crash(&mut app).await;
        until_placed(&app, 1, 1).await;
        app.advance(4 * HOUR).await;
        assert_eq!(notes(&app, "k").await, ["sooner", "2", "later"]);
    });
}

#[test]
fn timers_that_change_while_they_move_fire_once_or_never() {
    Simulation::new().seeds(3).ranges(&[8]).run(async || {
        let (mut app, _) = start().await;
        let cancel_some = async |app: &mut Cluster, numbers: std::ops::Range<u32>| {
            for number in numbers {
                act(app, "k", [Step::Cancel(number.to_string())]).await;
                if Simulation::random(0..10) == 0 {
                    crash(app).await;
                }
            }
        };
        // Each cancellation is queued behind the command that causes an eviction.
        for number in 0..5 {
            tokio::join!(biased; act(&app, "k", timers(60, 2 * HOUR)), act(&app, "k", [Step::Cancel(number.to_string())]));
        }
        cancel_some(&mut app, 0..15).await;
        // The start returns the timers.
        app.inject(0, NodeFault::ClockJump(2 * 3600 - 55));
        crash(&mut app).await;
        cancel_some(&mut app, 15..30).await;
        sleep(60 * SECOND).await;
        let mut notes = notes(&app, "k").await;
        notes.sort();
        assert_eq!(notes, (30..60).map(|number| number.to_string()).collect::<Vec<_>>());
        until_placed(&app, 0, 0).await;
    });
}

#[test]
fn overdue_timers_return_only_as_fast_as_they_fire() {
    simulate_small(async || {
        let (mut app, _) = start().await;
        let keys = (0..)
            .map(|number: u32| number.to_string())
            .filter(|key| treewarden::sharding::range_of(key) == 0);
        let keys = app
            .spawn(0, async { keys.take(800).collect::<Vec<_>>() })
            .await
            .unwrap();
        let set = keys
            .iter()
            .map(|key| act(&app, key, [timer("t", 2 * HOUR, Step::Sleep(5))]));
        futures_util::future::join_all(set).await;
        sleep(SECOND).await;
        app.inject(0, NodeFault::ClockJump(YEAR));
        crash(&mut app).await;
        sleep(3 * SECOND).await;
        assert!((200.0..700.0).contains(&metric(app.system(0), "app_timers_on_disk", "")));
        sleep(200 * SECOND).await;
        until_placed(&app, 0, 0).await;
    });
}

#[test]
fn operator_sees_discards_and_purges_timers_on_disk() {
    simulate_small(async || {
        let (app, _) = start().await;
        act(&app, "k", timers(40, 2 * HOUR)).await;
        act(&app, SECRET, timers(40, 2 * HOUR)).await;
        until_placed(&app, 0, 80).await;
        let shown = report(&app, "k").await["timers"].take();
        assert_eq!(shown["total"], 40);
        let one = format!("pending:{}", shown["listed"][0]["id"].as_str().unwrap());
        for (wanted, result) in [
            (&*one, "discarded: 1"),
            ("entities/probes/k", "discarded: 39"),
        ] {
            assert_eq!(
                operate(&app, "timers", "discard", wanted).await.unwrap(),
                result
            );
        }
        app.node(0).delete(SECRET).await.unwrap();
        run_action(&app, "app/test", "purge").await;
        let dir = app.data_dir(0);
        assert_eq!(
            app.spawn(0, async move { files_with_secret(&dir) })
                .await
                .unwrap(),
            [""; 0]
        );
        until_placed(&app, 0, 0).await;
    });
}

#[test]
fn delays_on_disk_ignore_a_clock_that_is_set() {
    simulate_small(async || {
        let (mut app, _) = start().await;
        for jump in [YEAR, -2 * YEAR, 0] {
            let set =
                (0..40).map(|number| timer(format!("{jump} {number}"), 2 * HOUR, note(number)));
            act(&app, "k", set.collect::<Vec<_>>()).await;
            app.inject(0, NodeFault::ClockJump(jump));
        }
        app.advance(2 * HOUR - 90 * SECOND).await;
        until_placed(&app, 0, 120).await;
        sleep(80 * SECOND).await;
        assert_eq!(fired(&app, "k").await, 0);
        sleep(20 * SECOND).await;
        assert_eq!(fired(&app, "k").await, 120);
    });
}

#[test]
fn timers_on_disk_recover_from_a_clock_that_was_ahead() {
    simulate_small(async || {
        let (mut app, _) = start().await;
        app.inject(0, NodeFault::ClockJump(YEAR));
        act(&app, "clock", [Step::NoteTime]).await;
        let now: u64 = notes(&app, "clock").await[0]
            .split(' ')
            .next()
            .unwrap()
            .parse()
            .unwrap();
        let daily = Schedule::cron(&format!("0 {} * * *", (now / 3600 + 4) % 24), "UTC").unwrap();
        let schedules = (0..40)
            .map(|number| Step::Schedule(number.to_string(), daily.clone(), vec![note(number)]));
        let at = UNIX_EPOCH + Duration::from_secs(now) + 2 * HOUR;
        act(&app, "delays", timers(40, 2 * HOUR)).await;
        act(&app, "schedules", schedules.collect::<Vec<_>>()).await;
        act(
            &app,
            "absolute",
            (0..40)
                .map(|number| Step::TimerAt(number.to_string(), at))
                .collect::<Vec<_>>(),
        )
        .await;
        until_placed(&app, 0, 120).await;
        app.kill(0);
        app.repair(0).await.unwrap();
        let all = async |app: &Cluster| {
            [
                fired(app, "delays").await,
                fired(app, "schedules").await,
                fired(app, "absolute").await,
            ]
        };
        app.advance(2 * HOUR - 30 * SECOND).await;
        assert_eq!(all(&app).await, [0; 3]);
        app.advance(3 * HOUR).await;
        assert_eq!(all(&app).await, [40, 40, 0]);
        app.inject(0, NodeFault::ClockJump(YEAR));
        sleep(70 * SECOND).await;
        assert_eq!(all(&app).await, [40, 80, 40]);
    });
}

#[test]
fn timers_move_to_disk_only_after_the_upgrade_and_despite_kills() {
    simulate_small(async || {
        let (mut app, _) = start_with(|config| config.format_level_for_tests(1)).await;
        act(&app, "k", timers(600, 2 * HOUR)).await;
        sleep(10 * SECOND).await;
        until_placed(&app, 600, 0).await;
        run_action(&app, "formats/test", "upgrade").await;
        let status = run_action(&app, "formats/test", "status").await;
        assert!(status.contains("timers to move to disk: "), "{status}");
        for _ in 0..4 {
            crash(&mut app).await;
            sleep(Duration::from_millis(Simulation::random(0..10))).await;
        }
        let is_done = async || {
            run_action(&app, "formats/test", "status")
                .await
                .ends_with("has format level 3")
        };
        until_async("the migration is done", is_done).await;
        until_placed(&app, 0, 600).await;
        app.advance(3 * HOUR).await;
        assert_eq!(fired(&app, "k").await, 600);
    });
}

#[test]
fn backup_with_timers_on_disk_restores_into_a_cluster_and_upgrades_it() {
    simulate_small(async || {
        let backups = temp_dir();
        let build = |app: &mut App| probes(app, &Script::default());
        let dir = backups.path().to_owned();
        let app = TestClusterBuilder::new(1).configure(move |config| config.backup_dir(&dir));
        let app = app.start(build).await.unwrap();
        act(&app, "k", timers(40, 2 * HOUR)).await;
        until_placed(&app, 0, 40).await;
        act(&app, "k", [Step::Cancel("0".into())]).await;
        crate::app::fixtures::bank::back_up(app.system(0)).await;
        drop(app);

        let app = TestClusterBuilder::new(3).configure(move |config| {
            config
                .restore_from(backups.path())
                .format_level_for_tests(1)
        });
        let app = app.start(build).await.unwrap();
        until_metric(&app, "app_format_level", "", 2).await;
        app.advance(2 * HOUR + 10 * SECOND).await;
        assert_eq!(fired(&app, "k").await, 39);
    });
}

#[tokio::test]
async fn start_has_no_event_of_a_distant_timer_to_read() {
    let (mut app, _) = start().await;
    act(&app, "k", timers(40, 2 * HOUR)).await;
    until_placed(&app, 0, 40).await;
    // The dispatcher fires this after it has deleted the events of the others.
    act(&app, "k", [timer("now", Duration::ZERO, note(""))]).await;
    until_notes(&app, "k", 1).await;
    assert!(stored_events(&mut app, "timers").await <= 2);
    until_placed(&app, 0, 40).await;
}

#[test]
fn unreadable_timer_is_reported_and_holds_back_no_other() {
    simulate_small(async || {
        let (mut app, _) = start().await;
        act(&app, "k", timers(40, 2 * HOUR)).await;
        until_placed(&app, 0, 40).await;
        let system = app.system(0).clone();
        let dir = app.data_dir(0).join("store");
        let damage = async move {
            system.shutdown().await;
            let store = Store::open(Files::at(dir)).await.unwrap();
            let row = store
                .journals("$range/")
                .into_iter()
                .find(|name| name.contains("/timer/due/"));
            store
                .journal(row.unwrap())
                .put(Expected::Any, NewEvent::new("timer", 1, b"\xff"))
                .await
                .unwrap();
            store.close().await.unwrap();
        };
        app.spawn(0, damage).await.unwrap();
        app.inject(0, NodeFault::ClockJump(3 * 3600));
        for _ in 0..2 {
            crash(&mut app).await;
            sleep(30 * SECOND).await;
            assert_eq!(fired(&app, "k").await, 39);
            assert!(
                problem(app.system(0), "timers")
                    .unwrap()
                    .contains("failed to read")
            );
        }
        assert!(metric(app.system(0), "app_queue_oldest_seconds", "timers") > 3600.0);
        let list = operate(&app, "timers", "list", "").await.unwrap();
        let id = list.lines().nth(1).unwrap().split(' ').next().unwrap();
        operate(&app, "timers", "discard", id).await.unwrap();
        until_placed(&app, 0, 0).await;
        assert_eq!(problem(app.system(0), "timers"), None);
    });
}
