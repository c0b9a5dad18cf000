//! The recycling and the release of an OS process. The other tests of processes are end-to-end tests.

use std::time::Duration;

use tokio::process::Command;
use tokio::time::timeout;
use treewarden_supervisor::{Child, Process, Recycle, Report, Restart, Shutdown, Supervisor};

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
