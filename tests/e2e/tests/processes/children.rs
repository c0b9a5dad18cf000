//! OS processes as children. Each process is a small shell script.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::process::Command;
use treewarden_runtime::ExitReason;
use treewarden_supervisor::{
    Child, Output, Process, ProcessFailed, Report, Restart, Shutdown, Supervisor, Tree,
};
use treewarden_test_support::{DEADLINE, temp_dir};

use super::system;
use super::{is_service, lives, service, shell, until_dead};

async fn start(child: Child) -> Tree {
    Supervisor::one_for_one("app")
        .child(child)
        .start(&system())
        .await
        .expect("the tree starts")
}

/// Runs the script as a child, and returns its exit reason.
async fn end_of(script: &'static str) -> ExitReason {
    let child =
        Child::process("p", shell(script).output(Output::Discard)).restart(Restart::Temporary);
    let supervisor = Supervisor::one_for_one("app");
    let tree = supervisor.start(&system()).await.expect("it starts");
    let mut events = tree.events();
    tree.start_child(child).await.expect("the process starts");
    let ended = super::next(&mut events, |report| {
        matches!(report, Report::Exited { .. })
    });
    let event = tokio::time::timeout(DEADLINE, ended)
        .await
        .expect("it ends");
    match event.report {
        Report::Exited { reason, .. } => reason,
        other => panic!("{other:?}"),
    }
}

/// Starts a process that has a child process, and returns the tree and both process IDs.
async fn family(shutdown: Shutdown, trap: &'static str) -> (Tree, [u32; 2]) {
    let ids = Arc::new(Mutex::new(Vec::new()));
    let seen = ids.clone();
    let script: &'static str = match trap {
        "" => "sleep 1000 & echo id $$; echo id $!; echo ready; wait",
        _ => {
            "trap '' TERM; sleep 1000 & echo id $$; echo id $!; echo ready; wait; wait; sleep 1000"
        }
    };
    let process = shell(script).ready_when(move |line| {
        if let Some(id) = line.strip_prefix("id ") {
            let id = id.parse().expect("a number");
            seen.lock().expect("no reader panics").push(id);
        }
        line == "ready"
    });
    let tree = start(Child::process("p", process).shutdown(shutdown)).await;
    let ids = ids.lock().expect("no reader panics").clone();
    (tree, ids.try_into().expect("two ids"))
}

#[tokio::test]
async fn exit_code_and_signal_are_the_exit_reason() {
    assert!(matches!(end_of("exit 0").await, ExitReason::Normal));
    for (script, expected) in [
        ("exit 3", "exit code 3"),
        ("kill -KILL $$", "signal 9"),
        ("kill -TERM $$", "signal 15"),
    ] {
        let ExitReason::Failed(failure) = end_of(script).await else {
            panic!("{script} is no success");
        };
        assert!(failure.downcast_ref::<ProcessFailed>().is_some());
        assert!(failure.to_string().contains(expected), "{failure}");
    }
}

#[tokio::test]
async fn missing_program_is_a_failed_start() {
    let missing = Process::new(|| Command::new("/no/such/program"));
    let refused = Supervisor::one_for_one("app")
        .child(Child::process("p", missing))
        .start(&system())
        .await;
    let error = refused.expect_err("it cannot start").to_string();
    assert!(error.contains("/app/p failed to start"), "{error}");
}

#[tokio::test]
async fn siblings_wait_for_the_readiness_line() {
    let order = Arc::new(Mutex::new(Vec::new()));
    let first = order.clone();
    let second = order.clone();
    let process = shell("echo warming up; echo ready; sleep 1000").ready_when(move |line| {
        first
            .lock()
            .expect("no reader panics")
            .push(line.to_owned());
        line == "ready"
    });
    let tree = Supervisor::one_for_one("app")
        .child(Child::process("p", process))
        .child(Child::future("next", move || {
            second
                .lock()
                .expect("no reader panics")
                .push("next".to_owned());
            std::future::pending()
        }))
        .start(&system())
        .await
        .expect("the tree starts");
    tokio::task::yield_now().await;
    assert!(tree.shutdown().await.is_clean());
    let order = order.lock().expect("no reader panics").clone();
    assert_eq!(order[..2], ["warming up", "ready"]);
    assert!(order[2..].iter().all(|entry| entry == "next"), "{order:?}");
}

#[tokio::test]
async fn shutdown_stops_the_whole_process_group() {
    let (tree, ids) = family(Shutdown::Timeout(Duration::from_secs(20)), "").await;
    assert!(ids.into_iter().all(lives));
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    ids.into_iter().for_each(until_dead);
}

#[tokio::test]
async fn process_ignoring_sigterm_is_killed_and_reported() {
    let (tree, ids) = family(Shutdown::Timeout(Duration::from_millis(50)), "trap").await;
    let report = tree.shutdown().await;
    assert_eq!(report.stalled.len(), 1, "{report}");
    assert_eq!(&*report.stalled[0].path, "/app/p");
    assert!(matches!(report.stalled[0].reason, Some(ExitReason::Killed)));
    ids.into_iter().for_each(until_dead);
}

#[tokio::test]
async fn a_crash_is_restarted_when_the_group_of_the_old_process_is_gone() {
    let ids = Arc::new(Mutex::new(Vec::new()));
    let seen = ids.clone();
    // The second incarnation finds the file, and keeps running.
    let folder = temp_dir();
    let mark = folder.path().join("mark");
    let file = mark.clone();
    let process = Process::new(move || {
        let mut command = Command::new("/bin/sh");
        command
            .args(["-c", "sleep 1000 & echo id $!; echo ready; [ -e \"$MARK\" ] && wait; touch \"$MARK\"; exit 1"])
            .env("MARK", &file)
            .stdin(Stdio::null());
        command
    })
    .ready_when(move |line| {
        if let Some(id) = line.strip_prefix("id ") {
            let id: u32 = id.parse().expect("a number");
            seen.lock().expect("no reader panics").push(id);
        }
        line == "ready"
    });
    let supervisor = Supervisor::one_for_one("app");
    let tree = supervisor.start(&system()).await.expect("it starts");
    let mut events = tree.events();
    tree.start_child(Child::process("p", process))
        .await
        .expect("it starts");
    let restarted = super::next(&mut events, |report| {
        matches!(report, Report::Started { generation: 2, .. })
    });
    tokio::time::timeout(DEADLINE, restarted)
        .await
        .expect("it is restarted");
    let both = ids.lock().expect("no reader panics").clone();
    until_dead(both[0]);
    assert!(lives(both[1]));
    assert!(tree.shutdown().await.is_clean());
    until_dead(both[1]);
}

#[test]
fn no_process_survives_dropping_the_runtime() {
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let (tree, ids) = runtime.block_on(family(Shutdown::Infinity, "trap"));
    drop(runtime);
    ids.into_iter().for_each(until_dead);
    let stat = |id| std::fs::read_to_string(format!("/proc/{id}/stat"));
    assert!(stat(ids[0]).is_err(), "it is no zombie either");
    drop(tree);
}

/// The service that the next test starts and then kills.
fn a_parent_that_waits_to_be_killed() {
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let (_tree, ids) = runtime.block_on(family(Shutdown::Infinity, "trap"));
    println!("\nids {} {}", ids[0], ids[1]);
    std::thread::sleep(DEADLINE * 2);
}

#[test]
fn no_process_survives_sigkill_of_the_parent() {
    if is_service() {
        return a_parent_that_waits_to_be_killed();
    }
    let mut parent = service()
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("the parent starts");
    let stdout = BufReader::new(parent.stdout.take().expect("it is piped"));
    let ids: Vec<u32> = stdout
        .lines()
        .map_while(Result::ok)
        .find_map(|line| {
            let ids = line.strip_prefix("ids ")?;
            Some(
                ids.split(' ')
                    .map(|id| id.parse().expect("a number"))
                    .collect(),
            )
        })
        .expect("the parent says who its children are");
    assert!(ids.iter().copied().all(lives));
    parent.kill().expect("it can be killed");
    parent.wait().expect("it ends");
    ids.into_iter().for_each(until_dead);
}

#[test]
fn a_process_is_not_started_on_a_runtime_without_io() {
    let folder = temp_dir();
    let process = super::shell_in(&folder, "touch started; echo ready; exec sleep 1000");
    let tree = Supervisor::one_for_one("app").child(Child::process("p", process));
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_time().build().expect("a runtime");
    let error = runtime.block_on(tree.start(&system())).unwrap_err();
    assert!(error.to_string().contains("runtime has no I/O"), "{error}");
    assert!(!folder.path().join("started").exists());
}
