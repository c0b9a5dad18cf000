//! Processes that outlive the leader of their process group. Each is a small shell script that runs
//! in its test's directory.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_runtime::ExitReason;
use treewarden_supervisor::{
    Child, GroupKilled, Output, ProcessFailed, Report, Restart, Shutdown, Supervisor, Tree,
    TreeEvent,
};
use treewarden_test_support::{DEADLINE, temp_dir, until_blocking};

use super::system;
use super::{is_service, lives, service, shell, shell_in, state, until_dead};

async fn start(child: Child) -> (Tree, tokio::sync::broadcast::Receiver<TreeEvent>) {
    let supervisor = Supervisor::one_for_one("app");
    let tree = supervisor.start(&system()).await.expect("it starts");
    let events = tree.events();
    tree.start_child(child).await.expect("the child starts");
    (tree, events)
}

async fn next(
    events: &mut tokio::sync::broadcast::Receiver<TreeEvent>,
    is_it: fn(&Report<ExitReason>) -> bool,
) -> TreeEvent {
    let event = tokio::time::timeout(DEADLINE, super::next(events, is_it));
    event.await.expect("it happens")
}

const PATIENT: Shutdown = Shutdown::Timeout(DEADLINE);

#[tokio::test]
async fn survivor_of_the_leader_gets_the_shutdown_timeout() {
    let folder = temp_dir();
    let worker = "(trap 'sleep 0.3; touch saved; exit 0' TERM; echo ready; while :; do sleep 0.01; done) | cat";
    let child = Child::process("p", shell_in(&folder, worker)).shutdown(PATIENT);
    let (tree, _events) = start(child).await;
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    assert!(
        folder.path().join("saved").exists(),
        "the worker was killed while it saved"
    );
}

#[tokio::test]
async fn survivor_is_killed_and_reported_after_the_timeout() {
    let folder = temp_dir();
    let deaf = "trap '' TERM; sleep 1000 & trap - TERM; echo ready; wait";
    // The leader must exit within this time, even on a busy machine.
    let limit = Shutdown::Timeout(Duration::from_secs(4));
    let child = Child::process("p", shell_in(&folder, deaf)).shutdown(limit);
    let (tree, _events) = start(child).await;
    let report = tree.shutdown().await;
    let [stall] = &report.stalled[..] else {
        panic!("{report}");
    };
    let Some(ExitReason::Failed(failure)) = &stall.reason else {
        panic!("{report}");
    };
    let killed = failure.downcast_ref::<GroupKilled>();
    let killed = &killed.expect("it says who was killed").killed;
    assert!(
        killed.len() == 1 && killed[0].starts_with("sleep ("),
        "{report}"
    );
    assert!(report.to_string().contains(&killed[0]), "{report}");
}

#[tokio::test]
async fn restart_waits_for_the_survivors_of_a_crash() {
    let folder = temp_dir();
    let script = "
        if [ -e crashed ]; then [ -e saved ] && echo ready; exec sleep 1000; fi
        (trap 'sleep 0.3; touch saved; exit 0' TERM; touch up; while :; do sleep 0.01; done) &
        until [ -e up ]; do sleep 0.01; done
        echo ready; touch crashed; exit 3";
    let child = Child::process("p", shell_in(&folder, script)).shutdown(PATIENT);
    let (tree, mut events) = start(child).await;
    let exit = next(&mut events, |report| {
        matches!(report, Report::Exited { .. })
    })
    .await;
    let Report::Exited {
        reason: ExitReason::Failed(failure),
        ..
    } = exit.report
    else {
        panic!("{exit}");
    };
    assert!(
        failure.downcast_ref::<ProcessFailed>().is_some(),
        "{failure}"
    );
    // The second incarnation becomes ready only if the worker has saved.
    next(&mut events, |report| {
        matches!(report, Report::Started { generation: 2, .. })
    })
    .await;
    assert!(tree.shutdown().await.is_clean());
}

#[tokio::test]
async fn survivor_ignoring_sigterm_is_killed_before_the_restart() {
    let folder = temp_dir();
    let script = "
        if [ -e crashed ]; then echo ready; exec sleep 1000; fi
        trap '' TERM; sleep 1000 &
        echo $! > id; echo ready; touch crashed; exit 3";
    let soon = Shutdown::Timeout(Duration::from_millis(200));
    let child = Child::process("p", shell_in(&folder, script)).shutdown(soon);
    let (tree, mut events) = start(child).await;
    next(&mut events, |report| {
        matches!(report, Report::Exited { .. })
    })
    .await;
    let id = std::fs::read_to_string(folder.path().join("id")).expect("it was written");
    let id = id.trim().parse().expect("a number");
    assert!(!lives(id), "two incarnations at once");
    next(&mut events, |report| {
        matches!(report, Report::Started { generation: 2, .. })
    })
    .await;
    tree.shutdown().await;
}

#[tokio::test]
async fn kill_interrupts_the_wait_for_survivors_of_a_crash() {
    let script = "trap '' TERM; sleep 1000 & echo ready; exit 3";
    let process = shell(script).ready_when(|line| line == "ready");
    let child = Child::process("p", process).shutdown(Shutdown::Infinity);
    let (tree, _events) = start(child).await;
    tree.kill();
    let ended = tokio::time::timeout(DEADLINE, tree.wait());
    assert!(matches!(ended.await, Ok(ExitReason::Killed)));
}

#[tokio::test]
async fn suspended_process_stops_gracefully() {
    let ids = Arc::new(Mutex::new(None));
    let seen = ids.clone();
    let script = "trap 'exit 0' TERM; echo id $$; kill -STOP $$; while :; do sleep 0.01; done";
    let process = shell(script).ready_when(move |line| {
        let id = line
            .strip_prefix("id ")
            .and_then(|id| id.parse::<u32>().ok());
        *seen.lock().expect("no reader panics") = id;
        id.is_some()
    });
    let (tree, _events) = start(Child::process("p", process).shutdown(PATIENT)).await;
    let id = ids.lock().expect("no reader panics").expect("it said so");
    until_blocking("it is suspended", || state(id) == Some('T'));
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    until_dead(id);
}

/// The service that the next test starts. It adopts orphans, as process 1 of a container does.
#[tokio::main(flavor = "current_thread")]
async fn a_service_that_gets_orphans() {
    nix::sys::prctl::set_child_subreaper(true).expect("Linux knows it");
    // One orphan exits immediately on `SIGTERM`, and the other slightly later.
    let script = "(trap 'sleep 0.02; exit 0' TERM; while :; do sleep 0.01; done) &
        sleep 1000 & sleep 0.02; exit 1";
    let process = shell(script).output(Output::Discard);
    let tree = Supervisor::one_for_one("app")
        .intensity(5, DEADLINE)
        .child(Child::process("p", process))
        .start(&system())
        .await
        .expect("it starts");
    tree.wait().await;
    let myself = std::process::id().to_string();
    let zombies = std::fs::read_dir("/proc")
        .expect("it is there")
        .filter_map(|entry| std::fs::read_to_string(entry.ok()?.path().join("stat")).ok())
        .filter(|stat| {
            let mut fields = stat.rsplit(") ").next().unwrap_or("").split(' ');
            fields.next() == Some("Z") && fields.next() == Some(&myself)
        });
    assert_eq!(zombies.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn a_service_that_is_process_1_keeps_no_zombies_of_its_children() {
    if is_service() {
        return a_service_that_gets_orphans();
    }
    let service = service().output();
    let service = service.expect("it runs");
    assert!(service.status.success(), "{service:?}");
}

#[tokio::test]
async fn job_with_a_background_process_exits_normally() {
    let child = Child::process("p", shell("sleep 1000 & echo id $!; exit 0"));
    let (tree, mut events) = start(child.restart(Restart::Transient)).await;
    let exit = next(&mut events, |report| {
        matches!(report, Report::Exited { .. })
    })
    .await;
    assert!(
        matches!(
            &exit.report,
            Report::Exited {
                reason: ExitReason::Normal,
                ..
            }
        ),
        "{exit}"
    );
    assert!(tree.shutdown().await.is_clean());
}
