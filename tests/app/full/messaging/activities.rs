//! Activities, in virtual time.

use tokio::time::{Instant, sleep};
use treewarden::app::{
    ActivityContext, ActivityError, ActivityOptions, CallError, Deliveries, NotDelivered, Outcome,
    ProgressError, SenderOptions,
};
use treewarden::resilience::breaker::BreakerConfig;
use treewarden::testkit::NodeFault;
use treewarden_test_support::until_some;

use super::*;
use crate::app::simulate_small;

pub(super) const SECOND: Duration = Duration::from_secs(1);
pub(super) const QUEUE: &str = "activity/work";

/// What an activity does.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Task {
    /// Takes this many seconds.
    Takes(u32),
    /// Fails in this many attempts.
    Fails(u32),
    Refuses,
    /// Runs this text of the script.
    Runs(String),
    /// Saves its progress each second up to this number, and returns the number it has started at.
    Counts(u32),
    ExceedsLimits,
    /// In this many attempts, it is told to wait for this many seconds.
    Throttled(u32, u32),
    /// Saves the next of these values in each attempt, and then fails. It finally takes a minute.
    Saves(Vec<u32>),
    /// Keeps calling the entity with this key.
    Calls(String),
    /// Sends a heartbeat in each of this many seconds.
    Beats(u32),
    /// Calls the entity with this key after a second.
    CallsOnce(String),
    /// Polls a call to the entity with this key once, or else a write of its progress, and hangs.
    Neglects(Option<String>),
    /// Fails with this text.
    Says(String),
    /// Saves a number, and reads it as a text in the next attempt. It then fails with this error, or
    /// else with a `Failure` that wraps the error of that read.
    Misreads(Option<String>),
}

/// What the outside system sees. It outlives the nodes.
#[derive(Clone, Default)]
pub(super) struct Outside {
    /// The idempotency key of each attempt, and the number of attempts that were then running.
    attempts: Arc<Mutex<Vec<(String, usize)>>>,
    #[expect(
        clippy::redundant_allocation,
        reason = "only attempts clone the inner one"
    )]
    running: Arc<Arc<()>>,
    pub(super) script: Script,
}

impl Outside {
    pub(super) fn running(&self) -> usize {
        Arc::strong_count(&*self.running) - 1
    }

    /// Returns the number of attempts, and of their distinct keys.
    pub(super) fn attempts(&self) -> (usize, usize) {
        let attempts = self.attempts.lock().unwrap();
        (
            attempts.len(),
            attempts
                .iter()
                .map(|attempt| &attempt.0)
                .collect::<BTreeSet<_>>()
                .len(),
        )
    }

    fn peak(&self) -> Option<usize> {
        self.attempts
            .lock()
            .unwrap()
            .iter()
            .map(|attempt| attempt.1)
            .max()
    }
}

pub(super) async fn work(cx: ActivityContext, task: Task) -> Result<String, ActivityError> {
    let outside = cx.resource::<Outside>();
    let _running = Arc::clone(&*outside.running);
    let attempt = (cx.idempotency_key().to_string(), outside.running());
    outside.attempts.lock().unwrap().push(attempt);
    match task {
        Task::Takes(seconds) => sleep(seconds * SECOND).await,
        Task::Fails(times) if cx.attempt() <= times => Err(std::io::Error::other("down"))?,
        Task::Fails(_) => {}
        Task::Refuses => Err(Failure::permanent("refused"))?,
        Task::Runs(text) => cx.resource::<Script>().run(&text).await,
        Task::Throttled(times, seconds) if cx.attempt() <= times => {
            return Err(ActivityError::transient("429").retry_after(seconds * SECOND));
        }
        Task::Throttled(..) => {}
        Task::Beats(seconds) => {
            for _ in 0..seconds {
                sleep(SECOND).await;
                cx.heartbeat();
            }
        }
        Task::Saves(values) => {
            let value = values.get(cx.attempt() as usize - 1);
            cx.save_progress(&value.copied()).await?;
            value.map_or(Ok(()), |_| Err("down"))?;
            sleep(60 * SECOND).await;
        }
        Task::Calls(key) => loop {
            outside.script.run("call").await;
            cx.of::<Probe>(&key).act(vec![note("called")]).await?;
        },
        Task::Counts(_)
            if outside
                .script
                .with(|script| script.failing.contains("progress")) =>
        {
            cx.progress::<String>()?;
        }
        Task::Counts(end) => {
            let start = cx.progress()?.unwrap_or(0);
            for done in start + 1..=end {
                sleep(SECOND).await;
                cx.save_progress(&done).await?;
            }
            return Ok(format!("from {start}"));
        }
        Task::CallsOnce(key) => {
            sleep(SECOND).await;
            cx.of::<Probe>(&key).act(vec![note("called")]).await?;
        }
        Task::Neglects(key) => {
            let mut wait = std::pin::pin!(async {
                match key {
                    Some(key) => _ = cx.of::<Probe>(&key).act(vec![]).await,
                    None => _ = cx.save_progress(&1).await,
                }
            });
            assert!(futures_util::poll!(&mut wait).is_pending());
            std::future::pending::<()>().await;
        }
        Task::Says(text) => return Err(text.into()),
        Task::Misreads(_) if cx.attempt() == 1 => {
            cx.save_progress(&7).await?;
            return Err("down".into());
        }
        Task::Misreads(other) => {
            let error = cx.progress::<String>().unwrap_err();
            return Err(match other {
                Some(text) => ActivityError::permanent(format!("{text}{error}")),
                None => Failure::from(error).into(),
            });
        }
        Task::ExceedsLimits => {
            let saved = cx.save_progress(&"x".repeat(64 << 10)).await;
            assert!(matches!(saved, Err(ProgressError::TooLarge { .. })));
            return Ok("x".repeat(1 << 20));
        }
    }
    Ok(format!("attempt {}", cx.attempt()))
}

pub(super) fn build(
    outside: &Outside,
    options: ActivityOptions,
) -> impl Fn(&mut App) -> Result<Entities<Probe>, Failure> + use<> {
    let outside = outside.clone();
    move |app| {
        app.provide(outside.clone());
        app.activity_with("work", options.clone(), work)?;
        let script = outside.script.clone();
        let sender = SenderOptions::new().attempts_max(2).concurrency(2);
        // A text that is a number is told to wait for that many seconds.
        app.outbox_with::<Text>("texts", sender, async move |delivery| {
            sleep(SECOND).await;
            script.run(&delivery.message.0).await;
            match delivery.message.0.parse::<u32>() {
                Ok(seconds) => Err(NotDelivered::transient("429").retry_after(seconds * SECOND)),
                Err(_) => Ok(()),
            }
        })?;
        probes(app, &outside.script)
    }
}

pub(super) async fn start(nodes: usize, options: ActivityOptions) -> (Cluster, Outside) {
    let outside = Outside::default();
    (
        TestCluster::start(nodes, build(&outside, options))
            .await
            .unwrap(),
        outside,
    )
}

pub(super) fn activity(name: &str, task: Task) -> Step {
    Step::Activity(name.into(), task)
}

fn cancel(name: &str) -> Step {
    Step::CancelActivity(name.into())
}

/// Returns an entity's notes in sorted order, once nothing is pending.
pub(super) async fn outcomes(app: &Cluster, key: &str) -> Vec<String> {
    let is_busy = |node| metric(app.system(node), "app_queue_pending", "") > 0.0;
    sleep(SECOND).await;
    while app.running().into_iter().any(is_busy) {
        sleep(SECOND).await;
    }
    let mut notes = notes(app, key).await;
    notes.sort();
    notes
}

pub(super) async fn until_outcomes(app: &Cluster, keys: usize) {
    for key in 0..keys {
        while !app
            .node(0)
            .of(key.to_string())
            .notes()
            .await
            .is_ok_and(|notes| !notes.is_empty())
        {
            sleep(SECOND).await;
        }
    }
}

#[test]
fn each_way_to_end_returns_exactly_one_outcome() {
    simulate_small(async || {
        let (app, outside) = start(
            1,
            ActivityOptions::new()
                .attempts_max(3)
                .attempt_timeout(5 * SECOND),
        )
        .await;
        outside
            .script
            .with(|script| script.failing.insert("x".into()));
        let tasks = [
            (Task::Takes(4), "Done(\"attempt 1\")", 1),
            (Task::Fails(2), "Done(\"attempt 3\")", 3),
            (Task::Fails(3), "Failed(\"down\")", 3),
            (Task::Refuses, "Failed(\"refused\")", 1),
            (Task::Runs("x".into()), "Failed(\"panic: x is scripted", 3),
            (Task::Takes(6), "TimedOut", 3),
            (Task::ExceedsLimits, "Failed(\"the result has", 1),
        ];
        for (key, (task, outcome, attempts)) in tasks.into_iter().enumerate() {
            act(&app, &key.to_string(), [activity("a", task)]).await;
            let notes = outcomes(&app, &key.to_string()).await;
            assert!(notes.len() == 1 && notes[0].contains(outcome), "{notes:?}");
            assert_eq!(outside.attempts(), (attempts, 1), "{outcome}");
            outside.attempts.lock().unwrap().clear();
        }
        let count = |outcome| metric(app.system(0), "app_activity_outcomes_total", outcome);
        assert_eq!(
            ["done", "failed", "timed_out", "cancelled"].map(count),
            [2.0, 4.0, 1.0, 0.0]
        );
        assert_eq!(
            metric(app.system(0), "app_activity_failed_attempts_total", QUEUE),
            13.0
        );
    });
}

#[test]
fn activity_runs_for_an_hour_beside_its_entity_and_is_not_late() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new().attempt_timeout(7200 * SECOND)).await;
        act(&app, "k", [activity("a", Task::Takes(3600))]).await;
        app.advance(3590 * SECOND).await;
        act(&app, "k", [note("served")]).await;
        let report = report(&app, "k").await;
        let shown = [
            "/problems",
            "/outgoing/listed/0/name",
            "/outgoing/listed/0/stage",
            "/timers/total",
        ]
        .map(|path| report.pointer(path).unwrap().to_string());
        assert_eq!(shown.join(" "), r#"[] "a" "running" 0"#);
        let read = |name| metric(app.system(0), name, QUEUE);
        assert_eq!(
            ["app_activity_running", "app_queue_oldest_seconds"].map(read),
            [1.0, 0.0]
        );
        assert_eq!(
            outcomes(&app, "k").await,
            ["a: Done(\"attempt 1\")", "served"]
        );
        assert_eq!(outside.attempts(), (1, 1));
    });
}

#[test]
fn cancellation_stops_running_retrying_and_unstarted_activities() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new()).await;
        let slow = || activity("a", Task::Takes(500));
        act(
            &app,
            "k",
            [
                slow(),
                activity("a", Task::Fails(9)),
                activity("b", Task::Takes(9)),
            ],
        )
        .await;
        sleep(5 * SECOND).await;
        // The second command runs before the first one is durable.
        tokio::join!(biased; act(&app, "k", [slow()]), act(&app, "k", [slow(), cancel("a"), cancel("a")]));
        sleep(SECOND / 10).await;
        let attempts = outside.attempts();
        assert_eq!(
            (
                outside.running(),
                metric(app.system(0), "app_queue_pending", QUEUE)
            ),
            (1, 1.0)
        );
        let notes = outcomes(&app, "k").await;
        assert_eq!(notes[..4], ["a: Cancelled"; 4]);
        assert_eq!(notes[4..], ["b: Done(\"attempt 1\")"]);
        assert_eq!(outside.attempts(), attempts);
    });
}

#[test]
fn result_waits_durably_for_a_paused_entity_unless_it_is_cancelled() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new().total_timeout(10 * SECOND)).await;
        operate(&app, "deliveries", "pause", "entities/probes")
            .await
            .unwrap();
        act(
            &app,
            "k",
            [("a", 1), ("b", 1), ("c", 99)].map(|(name, time)| activity(name, Task::Takes(time))),
        )
        .await;
        sleep(11 * SECOND).await;
        assert_eq!((outside.running(), notes(&app, "k").await.len()), (0, 0));
        crash(&mut app).await;
        act(&app, "k", [cancel("b")]).await;
        operate(&app, "deliveries", "resume", "entities/probes")
            .await
            .unwrap();
        assert_eq!(
            outcomes(&app, "k").await,
            ["a: Done(\"attempt 1\")", "b: Cancelled", "c: TimedOut"]
        );
        assert_eq!(outside.attempts(), (3, 3));
    });
}

#[test]
fn deletion_cancels_activities_without_an_outcome() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new()).await;
        act(&app, "k", [note("old"), activity("a", Task::Takes(500))]).await;
        sleep(SECOND).await;
        assert_eq!(outside.running(), 1);
        app.node(0).delete("k").await.unwrap();
        sleep(SECOND).await;
        assert_eq!((outside.running(), outcomes(&app, "k").await.len()), (0, 0));
    });
}

#[test]
fn next_attempt_has_the_key_and_the_progress_after_a_crash() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new()).await;
        act(&app, "k", [activity("a", Task::Counts(10))]).await;
        sleep(SECOND * 9 / 2).await;
        crash(&mut app).await;
        // The clock jumps between two writes of the progress, which come once per second.
        sleep(SECOND * 3 / 2).await;
        app.inject(0, NodeFault::ClockJump(400 * 24 * 3600));
        assert_eq!(outcomes(&app, "k").await, ["a: Done(\"from 4\")"]);
        assert_eq!(outside.attempts(), (2, 1));
    });
}

#[test]
fn paused_activities_keep_their_total_timeouts_or_are_discarded() {
    simulate_small(async || {
        let (mut app, outside) = start(
            1,
            ActivityOptions::new()
                .total_timeout(10 * SECOND)
                .attempts_max(99),
        )
        .await;
        operate(
            &app,
            "deliveries",
            "pause",
            &Deliveries::to_activity("work").to_string(),
        )
        .await
        .unwrap();
        act(&app, "slow", [activity("a", Task::Takes(500))]).await;
        for key in ["resumed", "orphan"] {
            act(&app, key, [activity("a", Task::Takes(0))]).await;
        }
        sleep(90 * SECOND).await;
        crash(&mut app).await;
        sleep(90 * SECOND).await;
        // This leaves a record without its timer, which stored data can also have.
        operate(&app, "timers", "discard", "pending:entities/probes/orphan")
            .await
            .unwrap();
        operate(&app, "deliveries", "resume", QUEUE).await.unwrap();
        assert_eq!(outcomes(&app, "resumed").await, ["a: Done(\"attempt 1\")"]);
        assert_eq!(notes(&app, "slow").await, ["a: TimedOut"]);
        assert_eq!(outside.attempts(), (2, 2));
    });
}

#[test]
fn release_without_the_function_reports_it_and_uses_no_attempt() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new()).await;
        act(
            &app,
            "k",
            [activity("a", Task::Takes(5)), activity("b", Task::Takes(5))],
        )
        .await;
        app.kill(0);
        app.restart_with(0, |app| probes(app, &Script::default()))
            .await
            .unwrap();
        sleep(10 * SECOND).await;
        assert!(
            problem(app.system(0), QUEUE)
                .unwrap()
                .contains("no such activity")
        );
        let started = app
            .node(0)
            .of("k")
            .act(vec![activity("c", Task::Refuses)])
            .await;
        assert!(
            matches!(started, Err(CallError::Rejected(cause)) if cause.contains("App::activity"))
        );
        let list = operate(&app, QUEUE, "list", "").await.unwrap();
        assert!(
            list.contains(r#"from "probes/k", content: {"Takes":5}"#),
            "{list}"
        );
        let first = list.lines().nth(1).and_then(|line| line.split(' ').next());
        operate(&app, QUEUE, "discard", first.unwrap())
            .await
            .unwrap();
        app.stop(0).await;
        app.restart_with(0, build(&outside, ActivityOptions::new()))
            .await
            .unwrap();
        assert_eq!(
            outcomes(&app, "k").await,
            ["a: Cancelled", "b: Done(\"attempt 1\")"]
        );
    });
}

#[test]
fn open_breaker_spares_the_outside_system_and_the_attempts() {
    simulate_small(async || {
        let breaker = BreakerConfig::default()
            .last_calls(2)
            .min_calls(2)
            .probes(1)
            .open_for(10 * SECOND);
        let options = ActivityOptions::new().breaker(Arc::new(breaker.build().unwrap()));
        let (app, outside) = start(1, options.attempts_max(2).concurrency(1)).await;
        outside
            .script
            .with(|script| script.failing.insert("x".into()));
        act(&app, "k", vec![activity("a", Task::Runs("x".into())); 20]).await;
        sleep(35 * SECOND).await;
        assert!(
            (3..=5).contains(&outside.attempts().0),
            "{:?}",
            outside.attempts()
        );
        outside.script.with(|script| script.failing.clear());
        assert_eq!(
            outcomes(&app, "k")
                .await
                .iter()
                .filter(|outcome| outcome.contains("Done"))
                .count(),
            20
        );
    });
}

#[test]
fn invalid_activity_rejects_its_command_or_its_registration() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new()).await;
        for (mut steps, expected) in [
            (
                vec![activity(&"n".repeat(256), Task::Refuses)],
                "the limit is 255",
            ),
            (
                vec![activity("a", Task::Runs("x".repeat(1 << 20)))],
                "the input of the activity",
            ),
            (
                vec![activity("a", Task::Refuses); 1001],
                "the limit is 1000",
            ),
            (vec![Step::ActivityWithoutOutcome], "once and unchanged"),
        ] {
            steps.push(note("stored"));
            let called = app.node(0).of("k").act(steps).await;
            assert!(
                matches!(&called, Err(CallError::Rejected(it)) if it.contains(expected)),
                "{called:?}"
            );
        }
        assert_eq!(
            (outcomes(&app, "k").await.len(), outside.attempts().0),
            (0, 0)
        );
        let registering = TestCluster::start(1, |app| {
            app.activity_with(
                "work",
                ActivityOptions::new().cluster_concurrency(1001),
                work,
            )
            .unwrap_err();
            app.activity("work", work)?;
            app.activity("again", work).unwrap_err();
            probes(app, &Script::default())
        });
        registering.await.unwrap();
    });
}

/// Starts an activity whose command ignores the outcome.
pub(super) fn start_without_outcome(cx: &mut Context<Probe>) {
    cx.activity("a", work, Task::Refuses, |probe, _| {
        probe.ended(Outcome::Cancelled, "a".into())
    });
}

#[test]
fn stop_lets_a_short_attempt_finish_and_repeats_a_long_one() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new()).await;
        act(
            &app,
            "k",
            [
                activity("a", Task::Takes(5)),
                activity("a", Task::Takes(30)),
            ],
        )
        .await;
        sleep(SECOND).await;
        app.stop(0).await;
        app.restart(0).await.unwrap();
        assert_eq!(outcomes(&app, "k").await, ["a: Done(\"attempt 1\")"; 2]);
        assert_eq!(outside.attempts(), (3, 2));
    });
}

#[test]
fn cluster_limit_holds_while_a_node_is_cut_off() {
    const KEYS: usize = 24;
    simulate_small(async || {
        let (mut app, outside) = start(3, ActivityOptions::new().cluster_concurrency(4)).await;
        for key in 0..KEYS {
            act(&app, &key.to_string(), [activity("a", Task::Takes(4))]).await;
        }
        // One of the nodes keeps the slots.
        for node in 0..3 {
            sleep(2 * SECOND).await;
            app.partition(&[node]);
            sleep(10 * SECOND).await;
            app.heal();
        }
        until_outcomes(&app, KEYS).await;
        assert_eq!((outside.peak(), outside.attempts().1), (Some(4), KEYS));
    });
}

#[test]
fn attempt_outlasts_a_range_move_and_can_still_be_cancelled() {
    const KEYS: usize = 24;
    simulate_small(async || {
        let (mut app, outside) =
            start(3, ActivityOptions::new().cluster_concurrency(2 * KEYS)).await;
        for key in 0..KEYS {
            act(
                &app,
                &key.to_string(),
                [
                    activity("a", Task::Takes(60)),
                    activity("b", Task::Takes(500)),
                ],
            )
            .await;
        }
        sleep(2 * SECOND).await;
        let started = Instant::now();
        let added = app.add().await.unwrap();
        app.inject(added, NodeFault::ClockJump(3600));
        while !(0..KEYS).any(|key| app.owner(key) == Some(added)) {
            sleep(SECOND).await;
        }
        assert!(
            started.elapsed() < 25 * SECOND,
            "the attempts must outlast their handovers"
        );
        until_outcomes(&app, KEYS).await;
        for key in 0..KEYS {
            act(&app, &key.to_string(), [cancel("b")]).await;
        }
        for key in 0..KEYS {
            until_notes(&app, &key.to_string(), 2).await;
        }
        // No outcome has arrived before its function has stopped.
        assert_eq!((outside.running(), outside.attempts().0), (0, 2 * KEYS));
        for key in 0..KEYS {
            assert_eq!(
                notes(&app, &key.to_string()).await,
                ["a: Done(\"attempt 1\")", "b: Cancelled"]
            );
        }
    });
}

#[test]
fn unrelated_crashes_do_not_quarantine_a_long_activity() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new()).await;
        act(&app, "k", [activity("a", Task::Takes(500))]).await;
        for _ in 0..6 {
            sleep(35 * SECOND).await;
            assert_eq!(outside.running(), 1);
            crash(&mut app).await;
        }
    });
}

#[test]
fn activity_that_kills_its_process_late_is_quarantined_alone() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new()).await;
        outside
            .script
            .with(|script| script.held.insert("late".into()));
        act(&app, "fatal", [activity("a", Task::Runs("late".into()))]).await;
        act(&app, "innocent", [activity("a", Task::Takes(50))]).await;
        let mut crashes = 0;
        for _ in 0..150 {
            sleep(SECOND).await;
            if outside.script.runs("late") > crashes {
                crashes += 1;
                assert!(crashes <= 7, "the activity keeps killing its process");
                sleep(35 * SECOND).await;
                crash(&mut app).await;
            }
        }
        assert_eq!(metric(app.system(0), "app_quarantined", ""), 1.0);
        assert_eq!(notes(&app, "innocent").await, ["a: Done(\"attempt 1\")"]);
    });
}

#[test]
fn hung_entity_keeps_its_results_and_does_not_block_its_range() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new().concurrency(1)).await;
        act(&app, "k", vec![activity("a", Task::Takes(1)); 40]).await;
        act(&app, "k", [send("k", [Step::Sleep(120)])]).await;
        for key in 0..32 {
            act(&app, &key.to_string(), [activity("a", Task::Takes(0))]).await;
        }
        sleep(110 * SECOND).await;
        assert_eq!(outside.attempts(), (72, 72));
        assert!(
            problem(app.system(0), QUEUE)
                .unwrap()
                .contains("failed to report")
        );
        assert_eq!(outcomes(&app, "k").await, ["a: Done(\"attempt 1\")"; 40]);
        assert_eq!(outside.attempts(), (72, 72));
    });
}

#[test]
fn call_of_an_activity_does_not_bring_its_deleted_entity_back() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new()).await;
        act(&app, "k", [activity("a", Task::Calls("k".into()))]).await;
        until_notes(&app, "k", 3).await;
        // The next call waits behind the deletion.
        act(&app, "k", [Step::Sleep(1), Step::Delete]).await;
        assert_eq!((outcomes(&app, "k").await.len(), outside.running()), (0, 0));
    });
}

/// Starts 16 activities that are about to call other entities, and adds node 3. Returns the key of
/// an entity that has moved there.
async fn start_moved_caller() -> (Cluster, Outside, String) {
    let (mut app, outside) = start(3, ActivityOptions::new()).await;
    outside
        .script
        .with(|script| script.held.insert("call".into()));
    for key in 0..16 {
        let task = Task::Calls(format!("receiver {key}"));
        act(&app, &key.to_string(), [activity("a", task)]).await;
    }
    let added = app.add().await.unwrap();
    let moved = until_some("a move", async || {
        (0..16).find(|key| app.owner(key) == Some(added))
    });
    let moved = moved.await.to_string();
    (app, outside, moved)
}

async fn allow_calls_briefly(outside: &Outside) {
    outside.script.with(|script| script.held.clear());
    sleep(SECOND / 20).await;
    outside
        .script
        .with(|script| script.held.insert("call".into()));
}

#[test]
fn call_of_an_activity_outlives_the_owner_of_its_own_entity() {
    simulate_small(async || {
        let (mut app, outside, moved) = start_moved_caller().await;
        app.ready().await;
        app.inject(3, NodeFault::PowerLoss);
        allow_calls_briefly(&outside).await;
        sleep(8 * SECOND).await;
        assert_eq!(notes(&app, &format!("receiver {moved}")).await, ["called"]);
    });
}

#[test]
fn cancelled_activity_on_an_earlier_owner_cannot_call_other_entities() {
    simulate_small(async || {
        let (app, outside, moved) = start_moved_caller().await;
        // A renewal that waits for the range to open could follow the cancellation, and would stop
        // the attempt before its call.
        notes(&app, &moved).await;
        sleep(SECOND / 4).await;

        act(&app, &moved, [cancel("a")]).await;
        assert_eq!(outside.running(), 16);
        allow_calls_briefly(&outside).await;
        sleep(2 * SECOND).await;
        for key in (0..16).map(|number| number.to_string()) {
            let calls = notes(&app, &format!("receiver {key}")).await;
            assert_eq!(calls.is_empty(), key == moved, "{key}");
        }
    });
}

#[test]
fn cleanup_of_a_deleting_command_runs_and_has_no_outcome() {
    simulate_small(async || {
        let (mut app, outside) = start(1, ActivityOptions::new().total_timeout(30 * SECOND)).await;
        let tasks = [
            Task::Takes(0),
            Task::Fails(3),
            Task::Throttled(1, 99),
            Task::Calls("k".into()),
        ];
        let mut steps = vec![activity("a", Task::Refuses), cancel("a"), Step::Delete];
        steps.extend(tasks.map(|task| activity("a", task)));
        act(&app, "k", steps).await;
        act(&app, "k", [cancel("a"), Step::Delete]).await;
        crash(&mut app).await;
        assert_eq!(
            (outcomes(&app, "k").await.len(), outside.attempts().1),
            (0, 4)
        );
        assert!(outside.attempts().0 >= 10, "{:?}", outside.attempts());
    });
}

#[test]
fn short_activity_takes_two_commits_and_waits_for_no_timer() {
    simulate_small(async || {
        let (app, outside) = start(1, ActivityOptions::new()).await;
        let appends = || metric(app.system(0), "store_appends_total", "");
        // The first round also starts the dispatchers.
        for round in 0..5 {
            assert_eq!(notes(&app, "k").await.len(), round);
            let before = appends();
            act(&app, "k", [activity("a", Task::Fails(0))]).await;
            let started_at = Instant::now();
            sleep(SECOND).await;
            let waited = outside.script.with(|script| script.ended_at).unwrap() - started_at;
            if round > 0 {
                assert_eq!((appends() - before, waited), (2.0, Duration::ZERO));
            }
        }
        assert_eq!(
            metric(app.system(0), "app_activity_outcomes_total", "done"),
            5.0
        );

        // If the handler refuses the result, it is stored, and the function does not run again.
        operate(&app, "deliveries", "pause", "entities/probes")
            .await
            .unwrap();
        act(&app, "paused", [activity("a", Task::Fails(0))]).await;
        sleep(SECOND).await;
        assert_eq!(metric(app.system(0), "app_queue_pending", QUEUE), 0.0);
        operate(&app, "deliveries", "resume", "entities/probes")
            .await
            .unwrap();
        assert_eq!(
            (outcomes(&app, "paused").await.len(), outside.attempts().0),
            (1, 6)
        );
    });
}

#[test]
fn advance_skips_no_time_during_a_short_activity() {
    simulate_small(async || {
        let (app, _) = start(1, ActivityOptions::new()).await;
        act(&app, "k", [activity("a", Task::Counts(20))]).await;
        app.advance(7 * 24 * 3600 * SECOND).await;
        assert_eq!(notes(&app, "k").await, ["a: Done(\"from 0\")"]);
    });
}
