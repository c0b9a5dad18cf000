//! The readiness, recycling and release of an OS process. The other tests of processes are
//! end-to-end tests.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::process::Command;
use tokio::time::timeout;
use treewarden_runtime::ExitReason;
use treewarden_supervisor::{
    Child, Process, Recycle, Report, Restart, Shutdown, StartError, Supervisor, Tree,
};

use crate::common::{next, system};

#[tokio::test]
async fn recycling_kills_the_processes_that_outlive_their_leader() {
    let process = Process::new(|| {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "(trap '' TERM; echo ready; exec sleep 600) & wait"]);
        command
    });
    let child = Child::process("shell", process.ready_when(|line| line == "ready"))
        .shutdown(Shutdown::Timeout(Duration::from_millis(100)))
        .recycle(Recycle::new().age(Duration::from_secs(1)));

    // With this intensity, the tree ends if the recycling counts as a failure.
    let app = Supervisor::one_for_one("app").intensity(0, Duration::from_secs(1));
    let tree = app.child(child).launch(&system()).unwrap();
    let mut events = tree.events();
    let is_replaced = |report: &Report<_>| matches!(report, Report::Started { generation: 2, .. });
    let replaced = timeout(Duration::from_secs(20), next(&mut events, is_replaced)).await;

    tree.shutdown().await;
    replaced.expect("the process is replaced");
}

#[tokio::test]
async fn stopped_process_releases_its_closures() {
    let (channel, held) = tokio::sync::watch::channel(());
    let process = Process::new(move || {
        let _ = &held;
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "exec sleep 600"]);
        command
    });
    let writer = Child::task("writer", move |_| {
        let channel = channel.clone();
        async move {
            channel.closed().await;
            Ok::<(), std::io::Error>(())
        }
    });
    let writer = writer.shutdown(Shutdown::Timeout(Duration::from_secs(20)));

    let app = Supervisor::one_for_one("app").children([writer, Child::process("shell", process)]);
    let report = app.start(&system()).await.unwrap().shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test]
async fn survivors_of_a_crash_get_the_shutdown_time_of_a_change() {
    // The leader exits when its input closes.
    let (input, open) = std::io::pipe().unwrap();
    let process = Process::new(move || {
        let mut command = Command::new("/bin/sh");
        let script = "(trap '' TERM; echo ready; exec sleep 600) & read line";
        command.args(["-c", script]);
        command.stdin(input.try_clone().unwrap());
        command
    });
    let child = Child::process("shell", process.ready_when(|line| line == "ready"));
    let child = child.restart(Restart::Temporary);
    let app = |shutdown| Supervisor::one_for_one("app").child(child.clone().shutdown(shutdown));
    let tree = app(Shutdown::Infinity).start(&system()).await.unwrap();
    tree.change(app(Shutdown::BrutalKill)).await.unwrap();

    let mut events = tree.events();
    drop(open);
    let has_exited = |report: &Report<_>| matches!(report, Report::Exited { .. });
    let exited = timeout(Duration::from_secs(20), next(&mut events, has_exited)).await;
    tree.shutdown().await;
    exited.expect("the survivor is killed");
}

#[tokio::test]
async fn recycling_kills_a_process_that_outlasts_its_shutdown_time() {
    let process = Process::new(|| {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "trap '' TERM; echo ready; exec sleep 600"]);
        command
    });
    let child = Child::process("shell", process.ready_when(|line| line == "ready"))
        .shutdown(Shutdown::Timeout(Duration::from_millis(100)))
        .recycle(Recycle::new().age(Duration::from_secs(1)));

    // With this intensity, the tree ends if the kill counts as a failure.
    let app = Supervisor::one_for_one("app").intensity(0, Duration::from_secs(1));
    let tree = app.child(child).launch(&system()).unwrap();
    let mut events = tree.events();
    let is_replaced = |report: &Report<_>| matches!(report, Report::Started { generation: 2, .. });
    let replaced = timeout(Duration::from_secs(20), next(&mut events, is_replaced)).await;

    tree.shutdown().await;
    replaced.expect("the process is replaced");
}

#[tokio::test]
async fn piped_input_stays_open() {
    // `cat` is still reading when `timeout` ends it, unless its input is closed.
    let process = Process::new(|| {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "timeout 0.5 cat || echo open"]);
        command.stdin(std::process::Stdio::piped());
        command
    });
    let (seen, was_open) = std::sync::mpsc::channel();
    let process = process.ready_when(move |line| seen.send(line == "open").is_ok());
    let child = Child::process("cat", process).restart(Restart::Temporary);
    let app = Supervisor::one_for_one("app").child(child);
    app.start(&system()).await.unwrap().shutdown().await;
    assert_eq!(was_open.try_recv(), Ok(true));
}

/// Starts a tree that runs `script` once, and waits for its readiness.
async fn start_script(
    script: &'static str,
    is_ready: fn(&str) -> bool,
) -> Result<Tree, StartError> {
    let process = Process::new(move || {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]);
        command
    });
    let child = Child::process("shell", process.ready_when(is_ready)).restart(Restart::Temporary);
    let app = Supervisor::one_for_one("app").child(child);
    let started = timeout(Duration::from_secs(20), app.start(&system())).await;
    started.expect("the start ends")
}

#[tokio::test]
async fn panic_of_the_readiness_condition_fails_the_start() {
    for script in ["echo; exec sleep 600", "echo"] {
        let started = start_script(script, |_| panic!("on purpose")).await;
        let Err(StartError::Child { reason, .. }) = started else {
            panic!("`{script}` has started");
        };
        assert!(matches!(reason, ExitReason::Panicked(_)), "{reason}");
    }
}

#[tokio::test]
async fn readiness_condition_is_not_called_after_readiness() {
    static CALLS: AtomicUsize = AtomicUsize::new(0);
    let is_ready = |_: &str| CALLS.fetch_add(1, Ordering::SeqCst) == 0;
    let tree = start_script(r"printf 'ready\nmore\n'; exec sleep 600", is_ready).await;
    tree.unwrap().shutdown().await;
    assert_eq!(CALLS.load(Ordering::SeqCst), 1);
}

#[tokio::test]
async fn readiness_line_is_found_after_a_progress_bar() {
    let script = r"printf '%9000s\r%9000s\rready\n' 1 2; exec sleep 600";
    let tree = start_script(script, |line| line == "ready").await;
    tree.unwrap().shutdown().await;
}

#[tokio::test]
async fn process_gets_only_the_secrets_that_its_command_sets() {
    const INHERITED: &str = "inherited-s3cret";
    if std::env::var("TREEWARDEN_TOKEN").as_deref() != Ok(INHERITED) {
        let names = [
            "TREEWARDEN_TOKEN",
            "TREEWARDEN__DATABASE_URL_FILE",
            "PGPASSWORD",
            "OTHER",
        ];
        let mut with_secrets = treewarden_test_support::this_test();
        with_secrets.envs(names.map(|name| (name, INHERITED)));
        let output = with_secrets.output().unwrap();
        return assert!(output.status.success(), "{output:?}");
    }

    let process = Process::new(|| {
        let script = "echo $TREEWARDEN_TOKEN,$TREEWARDEN__DATABASE_URL_FILE,$PGPASSWORD,$OTHER";
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]).env("PGPASSWORD", "own");
        command
    });
    let (seen, line) = std::sync::mpsc::channel();
    let process = process.ready_when(move |line| seen.send(line.to_owned()).is_ok());
    let child = Child::process("echo", process).restart(Restart::Temporary);
    let app = Supervisor::one_for_one("app").child(child);
    app.start(&system()).await.unwrap().shutdown().await;
    assert_eq!(line.try_recv(), Ok(format!(",,own,{INHERITED}")));
}
