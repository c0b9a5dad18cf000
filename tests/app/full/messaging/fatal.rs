//! Work that kills its process. Each test runs itself again as the processes of an app.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::OnceLock;

use treewarden::app::{Admin, CallError, View};
use treewarden::supervisor::{Supervisor, Tree};
use treewarden_test_support::{DEADLINE, temp_dir, this_test, until_async};

use super::activities::{Outside, Task, activity};
use super::*;
use crate::app::simulate_small;

const ARGUMENTS: &str = "TREEWARDEN_TEST_FATAL";
/// The exit code of a process that ends without a signal, as if it was killed for its memory.
const KILLED: i32 = 77;

/// The text that kills this process, and whether it overflows the stack.
static FATAL: OnceLock<(String, bool)> = OnceLock::new();

pub(super) fn trip(text: &str) {
    fn recurse(depth: u64) -> u64 {
        depth
            .checked_add(1)
            .map_or(0, |deeper| std::hint::black_box(recurse(deeper)) + 1)
    }
    match FATAL.get().filter(|fatal| fatal.0 == text) {
        Some((_, true)) => drop(recurse(0)),
        Some((_, false)) => std::process::exit(KILLED),
        None => {}
    }
}

pub(super) fn decode<'de, D: serde::Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    String::deserialize(from).inspect(|text| trip(&format!("decode {text}")))
}

struct Process(Child);

impl Process {
    fn start(dir: &Path, arguments: &str) -> Self {
        let test = this_test();
        let mut shell = Command::new("sh");
        shell
            .args(["-c", "ulimit -c 0; exec \"$@\"", "sh"])
            .arg(test.get_program())
            .args(test.get_args());
        shell.env(ARGUMENTS, format!("{}\n{arguments}", dir.display()));
        let log = std::fs::File::options()
            .create(true)
            .append(true)
            .open(dir.join("log"));
        Self(
            shell
                .stdout(Stdio::null())
                .stderr(log.unwrap())
                .spawn()
                .unwrap(),
        )
    }

    /// Returns the directory and the arguments, in a process that a test has started.
    fn arguments() -> Option<(PathBuf, Vec<String>)> {
        let text = std::env::var(ARGUMENTS).ok()?;
        let (dir, words) = text.split_once('\n')?;
        Some((dir.into(), words.split(' ').map(Into::into).collect()))
    }

    /// Waits longer than the process does, so that its log names a condition that was never met.
    async fn exit(&mut self) -> Option<ExitStatus> {
        let start = std::time::Instant::now();
        while !self.has_ended() && start.elapsed() < 2 * DEADLINE {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        self.0.try_wait().unwrap()
    }

    fn has_ended(&mut self) -> bool {
        self.0.try_wait().unwrap().is_some()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.0.kill().and_then(|()| self.0.wait()));
    }
}

fn read(dir: &Path, file: &str) -> String {
    std::fs::read_to_string(dir.join(file)).unwrap_or_default()
}

struct Service {
    system: System,
    tree: Tree,
    admin: Admin,
    probes: Entities<Probe>,
    view: View<Probe, Text>,
    script: Script,
}

async fn serve(config: AppConfig) -> Service {
    let system = System::new("test");
    let script = Script::default();
    let mut app = App::open(&system, config).await.unwrap();
    let probes = probes(&mut app, &script).unwrap();
    let outside = script.clone();
    let added = app.outbox::<Text>("texts", async move |delivery| {
        // An innocent call is in flight during the first crashes.
        let millis = if delivery.message.0 == "innocent" {
            300
        } else {
            0
        };
        tokio::time::sleep(Duration::from_millis(millis)).await;
        outside.run(&delivery.message.0).await;
        Ok(())
    });
    added.unwrap();
    app.provide(Outside::default());
    app.activity("work", activities::work).unwrap();
    let view = joined_notes(&mut app, &probes).unwrap();
    let admin = app.admin();
    let tree = Supervisor::one_for_one("main").child(app.child());
    let tree = tree.start(&system).await.unwrap();
    Service {
        system,
        tree,
        admin,
        probes,
        view,
        script,
    }
}

/// One life of a single process. It ends normally once the work is quarantined or repaired.
async fn live(dir: &Path, kind: &str, life: &str, aborts: bool) {
    let fatal = match (kind, life) {
        (_, "fixed") => "nothing",
        ("view", _) => "view of done",
        ("decoding", "first") => "view of done",
        ("decoding", _) => "decode done",
        ("recovery", "later" | "deleted") => "apply done",
        _ => "fatal",
    };
    FATAL.set((fatal.into(), aborts)).unwrap();
    if aborts && (kind, life) != ("recovery", "first") {
        App::record_aborts().unwrap();
    }
    let app = serve(AppConfig::new("test").data_dir(dir.join("data"))).await;
    let work = vec![run("fatal"), note("done")];
    let entity = app.probes.of("a");
    if life == "deleted" {
        app.probes.delete("a").await.unwrap();
        assert!(!entity.notes().await.unwrap().contains(&"done".into()));
        assert_eq!(metric(&app.system, "app_quarantined", ""), 0.0);
        return;
    }
    if life == "fixed" {
        let mut suspects = app.admin.suspects().await.unwrap().into_iter();
        let id = suspects.find(|suspect| suspect.is_quarantined).unwrap().id;
        operate_on(&app.system, "quarantine", "release", &id)
            .await
            .unwrap();
    }
    if kind == "call" {
        match entity.act(work).await {
            Err(CallError::Rejected(error)) => assert!(error.contains("is quarantined"), "{error}"),
            other => assert_eq!((other, life), (Ok(()), "fixed")),
        }
    } else if life == "first" {
        let mut steps = match kind {
            "message" => vec![send("a", work)],
            "timer" => vec![Step::Timer("t".into(), 1, work)],
            "outbox" => vec![note("done"), Step::Deliver("fatal".into())],
            "activity" => vec![activity("a", Task::Runs("fatal".into()))],
            "recovery" => vec![note("done"), send("a", [run("fatal")])],
            _ => vec![note("done")],
        };
        steps.extend([
            Step::Deliver("innocent".into()),
            send("b", [note("innocent")]),
        ]);
        entity.act(steps).await.unwrap();
    }
    match life {
        "fixed" => expect_repaired(&app, kind).await,
        _ => expect_quarantined(&app, kind).await,
    }
    app.tree.shutdown().await;
}

async fn expect_quarantined(app: &Service, kind: &str) {
    let left = match kind {
        "view" | "decoding" | "call" => 0.0,
        // It also has a timer.
        "activity" => 2.0,
        _ => 1.0,
    };
    until("only the fatal work is left", || {
        let quarantined = metric(&app.system, "app_quarantined", "");
        assert!(
            quarantined <= 1.0,
            "{:?}",
            problem(&app.system, "quarantine")
        );
        quarantined == 1.0 && metric(&app.system, "app_queue_pending", "") == left
    })
    .await;
    let target = match kind {
        "outbox" => "outbox/texts",
        "activity" => "activity/work",
        "view" | "decoding" => "read-model/notes",
        _ => "entities/probes/a",
    };
    let list = operate_on(&app.system, "quarantine", "list", "")
        .await
        .unwrap();
    let lines: Vec<_> = list
        .lines()
        .filter(|line| line.contains("quarantined"))
        .collect();
    assert!(lines.len() == 1 && lines[0].contains(target), "{list}");
    assert!(problem(&app.system, "quarantine").unwrap().contains(target));
    if !matches!(kind, "recovery" | "decoding") {
        app.probes.of("a").notes().await.unwrap();
    }
}

async fn expect_repaired(app: &Service, kind: &str) {
    until_async("the work is done", async || {
        drop(operate_on(&app.system, "messages", "retry", "").await);
        drop(operate_on(&app.system, "timers", "retry", "").await);
        let row = app.view.get("a").await.ok().flatten();
        row.is_some() && (matches!(kind, "view" | "decoding") || app.script.runs("fatal") > 0)
    })
    .await;
    let note = if kind == "activity" {
        "a: Done(\"attempt 1\")"
    } else {
        "done"
    };
    assert_eq!(app.probes.of("a").notes().await.unwrap(), [note]);
    until("no suspect", || {
        problem(&app.system, "quarantine").is_none()
    })
    .await;
}

/// Restarts a process until it survives, and then once more with a fix.
async fn check_crash_loops(kinds: &[&str], aborts: bool, crashes_max: usize) {
    if let Some((dir, words)) = Process::arguments() {
        return live(&dir, &words[0], &words[1], aborts).await;
    }
    let check = async |kind: &&str| {
        let dir = temp_dir();
        let survives = async |life| {
            let mut process = Process::start(dir.path(), &format!("{kind} {life}"));
            let status = process.exit().await;
            let status = status.unwrap_or_else(|| panic!("{kind} {life} hangs"));
            let is_expected = matches!(status.code(), None | Some(0 | KILLED));
            assert!(is_expected, "{kind} {life}: {}", read(dir.path(), "log"));
            status.success()
        };
        assert!(!survives("first").await, "{kind}");
        let mut crashes = 1;
        while !survives("later").await {
            crashes += 1;
            assert!(
                crashes <= crashes_max,
                "{kind}: {}",
                read(dir.path(), "log")
            );
        }
        assert!(survives("later").await, "{kind} stays in quarantine");
        let remedy = if aborts && *kind == "recovery" {
            "deleted"
        } else {
            "fixed"
        };
        assert!(survives(remedy).await, "{kind}");
    };
    futures_util::future::join_all(kinds.iter().map(check)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn work_that_kills_its_process_is_quarantined_until_released() {
    check_crash_loops(
        &[
            "message", "timer", "outbox", "activity", "view", "decoding", "recovery",
        ],
        false,
        5,
    )
    .await;
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stack_overflow_is_recorded_by_the_aborting_process() {
    check_crash_loops(&["call", "message", "outbox", "view", "recovery"], true, 4).await;
}

#[tokio::test]
async fn timeout_does_not_clear_a_suspect_whose_handler_still_runs() {
    let (mut app, script) =
        start_with(|config| config.call_timeout(Duration::from_millis(200))).await;
    script.with(|script| script.held.insert("slow".into()));
    let sending = app.node(0).of("a").act(vec![send("b", [run("slow")])]);
    sending.timeout(Duration::from_secs(60)).await.unwrap();
    let is_quarantined = |app: &Cluster| problem(app.system(0), "quarantine").is_some();
    for life in 1..=4 {
        until("the handler", || {
            script.runs("slow") == life || is_quarantined(&app)
        })
        .await;
        tokio::time::sleep(Duration::from_millis(300)).await;
        crash(&mut app).await;
    }
    until("the quarantine", || is_quarantined(&app)).await;
}

#[test]
fn slow_death_does_not_quarantine_other_work_that_has_more_crashes() {
    simulate_small(async || {
        let (mut app, script) = start().await;
        script.with(|script| script.held.extend(["innocent".into(), "culprit".into()]));
        let started = async |text, runs| until(text, || script.runs(text) == runs).await;
        let switch_innocent = async |app: &Cluster, verb| {
            operate(app, "deliveries", verb, "entities/probes/b")
                .await
                .unwrap();
        };
        // The innocent message gets two recorded crashes, and the culprit gets one.
        act(&app, "a", [send("b", [run("innocent")])]).await;
        started("innocent", 1).await;
        crash(&mut app).await;
        started("innocent", 2).await;
        act(&app, "a", [send("c", [run("culprit")])]).await;
        started("culprit", 1).await;
        crash(&mut app).await;
        started("innocent", 3).await;
        started("culprit", 2).await;
        switch_innocent(&app, "pause").await;
        crash(&mut app).await;

        // The culprit starts first, and takes a while to kill the process.
        started("culprit", 3).await;
        switch_innocent(&app, "resume").await;
        tokio::time::sleep(Duration::from_secs(10)).await;
        app.kill(0);
        script.with(|script| script.held.clear());
        app.restart(0).await.unwrap();
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert_eq!(problem(app.system(0), "quarantine"), None);
        until_metric(&app, "app_queue_pending", "", 0).await;
    });
}
