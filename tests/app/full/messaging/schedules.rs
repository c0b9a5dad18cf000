//! Absolute timers and cron schedules, in virtual time.

use std::time::{SystemTime, UNIX_EPOCH};

use tokio::time::sleep;
use treewarden::testkit::NodeFault;

use super::activities::{Outside, Task, activity, work};
use super::*;
use crate::app::simulate_small;

const YEAR: i64 = 365 * 24 * 3600;

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// Returns the note of [`Step::NoteTime`]: the due time and the current one, in Unix seconds.
pub(super) fn times(cx: &Context<Probe>) -> String {
    let unix = |time: SystemTime| time.duration_since(UNIX_EPOCH).unwrap().as_secs();
    format!("{} {}", unix(cx.due_at()), unix(cx.now()))
}

/// Returns the due time of each run in seconds since `start`, and its delay.
async fn runs(app: &Cluster, key: &str, start: i64) -> Vec<(i64, i64)> {
    let parse = |note: &String| {
        let (due, now) = note.split_once(' ')?;
        let due: i64 = due.parse().ok()?;
        let now: i64 = now.parse().ok()?;
        Some((due - start, now - due))
    };
    notes(app, key).await.iter().filter_map(parse).collect()
}

async fn due(app: &Cluster, start: i64) -> Vec<i64> {
    runs(app, "k", start)
        .await
        .iter()
        .map(|run| run.0)
        .collect()
}

fn cron(expression: &str) -> Schedule {
    Schedule::cron(expression, "Asia/Kolkata").unwrap()
}

fn build(
    expression: Option<&'static str>,
) -> impl Fn(&mut App) -> Result<Entities<Probe>, Failure> {
    move |app| {
        let probes = probes(app, &Script::default())?;
        app.provide(Outside::default());
        app.activity("work", work)?;
        if let Some(schedule) = expression.map(cron) {
            let call = || probes.of("k").act(vec![Step::NoteTime]);
            app.schedule("report", &schedule, call())?;
            app.schedule("report", &schedule, call()).unwrap_err();
        }
        Ok(probes)
    }
}

/// Starts an app, and waits until a second after a full minute. Also returns that minute.
async fn start() -> (Cluster, i64) {
    let app = TestCluster::start(1, build(None)).await.unwrap();
    act(&app, "clock", [Step::NoteTime]).await;
    let now = runs(&app, "clock", 0).await[0].0;
    sleep(seconds(61 - now as u64 % 60)).await;
    (app, now - now % 60 + 60)
}

fn every_minute(steps: impl Into<Vec<Step>>) -> [Step; 1] {
    [Step::Schedule("s".into(), cron("* * * * *"), steps.into())]
}

#[test]
fn absolute_timer_follows_a_clock_that_is_set() {
    simulate_small(async || {
        let (mut app, start) = start().await;
        let at = |offset: i64| {
            Step::TimerAt(
                offset.to_string(),
                UNIX_EPOCH + seconds((start + offset) as u64),
            )
        };
        act(&app, "k", [-5, 10, 30, YEAR].map(at)).await;
        crash(&mut app).await;
        sleep(seconds(15)).await;
        app.inject(0, NodeFault::ClockJump(-100));
        sleep(seconds(120)).await;
        assert_eq!(runs(&app, "k", start).await[1..], [(10, 0), (30, 0)]);
        app.inject(0, NodeFault::ClockJump(YEAR));
        sleep(seconds(61)).await;
        assert_eq!(due(&app, start).await, [-5, 10, 30, YEAR]);
    });
}

#[test]
fn schedule_runs_at_its_local_time_until_it_is_cancelled() {
    simulate_small(async || {
        let (app, _) = start().await;
        act(
            &app,
            "k",
            [Step::Schedule(
                "s".into(),
                cron("0 6 * * *"),
                vec![Step::NoteTime],
            )],
        )
        .await;
        app.advance(seconds(3 * 86_400)).await;
        let listed = &report(&app, "k").await["timers"]["listed"][0];
        assert_eq!(
            [&listed["name"], &listed["schedule"]],
            ["act", "0 6 * * * (Asia/Kolkata)"]
        );
        act(&app, "k", [Step::Cancel("s".into())]).await;
        app.advance(seconds(86_400)).await;
        let in_utc = runs(&app, "k", 0)
            .await
            .into_iter()
            .map(|(due, late)| (due % 86_400, late));
        assert_eq!(in_utc.collect::<Vec<_>>(), [(1800, 0); 3]);
    });
}

#[test]
fn missed_runs_become_one_run_with_the_first_missed_time() {
    simulate_small(async || {
        let (mut app, start) = start().await;
        act(&app, "k", every_minute([Step::NoteTime])).await;
        app.kill(0);
        sleep(seconds(200)).await;
        app.restart(0).await.unwrap();
        sleep(seconds(110)).await;
        assert_eq!(due(&app, start).await, [60, 240, 300]);
        let read = |name| metric(app.system(0), name, "");
        assert_eq!(
            ["app_schedule_runs_total", "app_schedule_late_runs_total"].map(read),
            [3.0, 1.0]
        );
    });
}

#[test]
fn run_is_skipped_while_an_activity_of_its_name_is_pending() {
    simulate_small(async || {
        let (app, start) = start().await;
        act(
            &app,
            "k",
            every_minute([
                Step::NoteTime,
                activity("s", Task::Takes(130)),
                activity("other", Task::Takes(500)),
            ]),
        )
        .await;
        sleep(seconds(250)).await;
        assert_eq!(due(&app, start).await, [60, 240]);
        assert_eq!(
            metric(app.system(0), "app_schedule_overlaps_total", ""),
            2.0
        );
    });
}

#[test]
fn schedule_repeats_no_run_after_a_step_back_and_survives_a_wrong_year() {
    simulate_small(async || {
        let (mut app, start) = start().await;
        act(&app, "k", every_minute([Step::NoteTime])).await;
        sleep(seconds(70)).await;
        app.inject(0, NodeFault::ClockJump(-60));
        sleep(seconds(120)).await;
        assert_eq!(runs(&app, "k", start).await, [(60, 0), (120, 0)]);
        app.inject(0, NodeFault::ClockJump(YEAR));
        sleep(seconds(120)).await;
        app.inject(0, NodeFault::ClockJump(-YEAR));
        sleep(seconds(180)).await;
        assert_eq!(due(&app, start).await[2..], [180, YEAR + 240, 360, 420]);
    });
}

#[test]
fn schedule_of_an_app_follows_its_releases_and_outlives_a_deletion() {
    simulate_small(async || {
        let (mut app, start) = start().await;
        let deploy = async |app: &mut Cluster, downtime, expression| {
            app.stop(0).await;
            sleep(seconds(downtime)).await;
            app.restart_with(0, build(expression)).await.unwrap();
            sleep(seconds(1)).await;
        };
        deploy(&mut app, 0, Some("30 * * * * *")).await;
        app.node(0).delete("k").await.unwrap();
        deploy(&mut app, 60, Some("30 * * * * *")).await;
        deploy(&mut app, 0, Some("45 * * * * *")).await;
        sleep(seconds(60)).await;
        deploy(&mut app, 0, None).await;
        sleep(seconds(60)).await;
        assert_eq!(due(&app, start).await, [30, 105]);
        assert_eq!(metric(app.system(0), "app_queue_pending", ""), 0.0);
    });
}

#[test]
fn schedule_of_an_app_runs_once_in_a_cluster_across_a_failover() {
    simulate_small(async || {
        let mut app = TestCluster::start(3, build(Some("*/20 * * * * *")))
            .await
            .unwrap();
        sleep(seconds(21)).await;
        let owner = app.owner("k").unwrap();
        app.kill(owner);
        sleep(seconds(40)).await;
        app.restart(owner).await.unwrap();
        app.ready().await;
        let due = due(&app, 0).await;
        assert!(
            due.len() >= 3 && due.windows(2).all(|pair| pair[1] == pair[0] + 20),
            "{due:?}"
        );
    });
}

#[test]
fn overdue_run_uses_the_new_command_and_a_removed_type_leaves_no_timer() {
    simulate_small(async || {
        let first = TestCluster::start(1, |app| {
            let later = app.entities::<Later>()?;
            app.schedule("removed", &cron("* * * * *"), later.of("other").count())?;
            build(Some("* * * * *"))(app)
        });
        let mut app = first.await.unwrap();
        sleep(seconds(1)).await;
        app.node(0).delete("k").await.unwrap();
        app.stop(0).await;
        sleep(seconds(70)).await;
        let second = app.restart_with(0, |app| {
            let probes = build(None)(app)?;
            app.schedule(
                "report",
                &cron("0 0 29 2 *"),
                probes.of("k").act(vec![note("new")]),
            )?;
            Ok(probes)
        });
        second.await.unwrap();
        sleep(seconds(5)).await;
        assert_eq!(notes(&app, "k").await, ["new"]);
        assert_eq!(metric(app.system(0), "app_queue_pending", "timers"), 1.0);
    });
}

#[test]
fn timer_can_have_a_name_that_looks_like_an_internal_one() {
    simulate_small(async || {
        let mut app = TestCluster::start(1, build(Some("0 0 29 2 *")))
            .await
            .unwrap();
        let names = ["$activity/running/work/0/a", "$schedule/report"];
        let timers = names.map(|name| Step::Timer(name.into(), 100_000, vec![note(name)]));
        for key in ["k", "deleted"] {
            act(&app, key, timers.clone()).await;
        }
        act(&app, "k", [Step::CancelActivity("a".into())]).await;
        app.node(0).delete("deleted").await.unwrap();
        crash(&mut app).await;
        sleep(seconds(90)).await;
        assert_eq!(notes(&app, "k").await, [""; 0]);
        sleep(seconds(20)).await;
        assert_eq!(notes(&app, "k").await, names);
        assert_eq!(notes(&app, "deleted").await, [""; 0]);
        act(&app, "k", names.map(|name| Step::Cancel(name.into()))).await;
        assert_eq!(report(&app, "k").await["timers"]["total"], 1);
    });
}

#[test]
fn setting_an_unchanged_schedule_keeps_its_due_run() {
    simulate_small(async || {
        let (mut app, start) = start().await;
        let [set] = every_minute([Step::NoteTime]);
        act(&app, "k", [set.clone()]).await;
        sleep(seconds(55)).await;
        act(&app, "k", [Step::Sleep(10), set.clone(), set]).await;
        sleep(seconds(5)).await;
        assert_eq!(due(&app, start).await, [60]);

        // So many distant timers move to disk.
        act(&app, "k", [Step::Cancel("s".into())]).await;
        let daily =
            |name: u32| Step::Schedule(name.to_string(), cron("0 18 * * *"), vec![note("ran")]);
        act(&app, "daily", (0..40).map(daily).collect::<Vec<_>>()).await;
        until_metric(&app, "app_timers_on_disk", "", 40).await;
        app.inject(0, NodeFault::ClockJump(24 * 3600));
        act(&app, "daily", (0..40).map(daily).collect::<Vec<_>>()).await;
        sleep(seconds(70)).await;
        assert_eq!(notes(&app, "daily").await.len(), 40);
    });
}

#[test]
fn schedule_that_keeps_skipping_runs_is_named_until_its_activity_ends() {
    simulate_small(async || {
        let (app, _) = start().await;
        act(&app, "k", every_minute([activity("s", Task::Takes(200))])).await;
        sleep(seconds(245)).await;
        let named = problem(app.system(0), "schedules").unwrap();
        assert!(named.contains(r#""s" of "probes/k""#), "{named}");
        sleep(seconds(20)).await;
        assert_eq!(problem(app.system(0), "schedules"), None);
    });
}

#[test]
fn weekdays_can_have_full_names_and_wrap_around() {
    let runs = |days: &str| {
        let schedule = cron(&format!("0 9 * * {days}"));
        std::iter::successors(Some(UNIX_EPOCH), |at| schedule.next_after(*at))
            .take(9)
            .collect::<Vec<_>>()
    };
    for (days, same) in [
        ("FRI-MON", "5,6,0,1"),
        ("Monday-friday", "1-5"),
        ("wednesday,Saturday-1", "0,1,3,6"),
        ("FRI-TUE/2", "5,0,2"),
        ("Sunday#2", "0#2"),
    ] {
        assert_eq!(runs(days), runs(same), "{days}");
    }
}

#[test]
fn step_that_exceeds_its_field_causes_a_warning() {
    let log = treewarden::testkit::LogCapture::start(tracing::Level::WARN);
    for (expression, warnings) in [
        ("*/90 * * * *", 1),
        ("0 0 */36 * * *", 1),
        ("*/30 */12 * * *", 0),
    ] {
        cron(expression);
        assert_eq!(log.take().len(), warnings, "{expression}");
    }
}
