//! A termination signal that is sent to all processes of a service at once, as service managers do
//! by default.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use treewarden_runtime::{ExitReason, Failure};
use treewarden_supervisor::{Child, Report, Shutdown, Supervisor, terminated};
use treewarden_test_support::{DEADLINE, temp_dir};

use super::system;
use super::{is_service, service, service_with_signals, shell_in};

/// Returns the children of a process, with their command lines.
fn children_of(id: u32) -> Vec<(u32, String)> {
    let processes = std::fs::read_dir("/proc").expect("it is there");
    let ids = processes.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    ids.filter_map(|child: u32| {
        let stat = std::fs::read_to_string(format!("/proc/{child}/stat")).ok()?;
        let parent = stat.rsplit(") ").next()?.split(' ').nth(1)?;
        let line = std::fs::read_to_string(format!("/proc/{child}/cmdline")).ok()?;
        (parent == id.to_string()).then_some((child, line))
    })
    .collect()
}

fn reapers() -> usize {
    let children = children_of(std::process::id());
    let is_reaper = |(_, line): &&(u32, String)| line.contains("treewarden-reaper");
    children.iter().filter(is_reaper).count()
}

/// Waits for a signal. Calls `listening` once the handler is installed.
async fn signal_after(listening: impl FnOnce()) {
    let signal = terminated();
    tokio::pin!(signal);
    // The first poll installs the handler.
    assert!(futures_util::poll!(&mut signal).is_pending());
    listening();
    signal.await.expect("it is handled");
}

/// The service that the next test starts and terminates.
#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn a_service_that_drains_before_it_stops() {
    let patient = Shutdown::Timeout(DEADLINE);
    let folder = temp_dir();
    let server = |script| shell_in(&folder, script);
    // Ignores the signal, like a database that still has clients, and crashes later.
    let busy = "
        if [ -e crash ]; then echo ready; exec sleep 1000; fi
        trap '' TERM; echo ready
        until [ -e crash ]; do sleep 0.01; done; exit 1";
    let tree = Supervisor::one_for_one("app")
        .child(Child::process(
            "plain",
            server("echo ready; exec sleep 1000"),
        ))
        .child(Child::process(
            "neat",
            server("trap 'exit 0' TERM; echo ready; while :; do sleep 0.01; done"),
        ))
        .child(Child::process(
            "java",
            server("trap 'exit 143' TERM; echo ready; while :; do sleep 0.01; done"),
        ))
        .child(Child::process("busy", server(busy)).shutdown(patient))
        .child(Child::task("listener", |cx| async move {
            signal_after(|| cx.ready()).await;
            Ok::<(), Failure>(())
        }))
        .child(Child::blocking("poller", |cx| {
            let signal = signal_after(|| cx.ready());
            tokio::runtime::Handle::current().block_on(signal);
            Ok::<(), Failure>(())
        }))
        .start(&system())
        .await
        .expect("it starts");
    let mut events = tree.events();
    assert_eq!(reapers(), 4);
    signal_after(|| println!("\nup")).await;
    // Standard input closes once all processes were signaled. A process that crashed earlier could
    // not have been signaled.
    let read = std::io::stdin().read_line(&mut String::new());
    assert_eq!(read.expect("it can be read"), 0);
    std::fs::write(folder.path().join("crash"), "").expect("it can be written");
    // Drain until all children have exited, and the crashed one has restarted.
    let mut ended = Vec::new();
    let mut up_again = false;
    while ended.len() < 6 || !up_again {
        let event = tokio::time::timeout(DEADLINE, events.recv()).await;
        let event = event.expect("something happens").expect("the tree lives");
        match &event.report {
            Report::Exited { id, reason, .. } => ended.push((id.to_string(), reason.clone())),
            Report::Restarting { id, .. } => assert_eq!(&**id, "busy", "{event}"),
            Report::Started { id, .. } => up_again |= &**id == "busy",
            _ => panic!("{event}"),
        }
    }
    for (id, reason) in ended {
        let is_crash = matches!(reason, ExitReason::Failed(_));
        assert_eq!(is_crash, id == "busy", "{id}: {reason}");
    }
    assert_eq!(reapers(), 4, "each is needed until this process has ended");
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[test]
fn after_the_signal_only_crashed_children_are_restarted() {
    if is_service() {
        return a_service_that_drains_before_it_stops();
    }
    let mut service = service();
    let service = service.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut service = service.spawn().expect("it starts");
    let mut lines = BufReader::new(service.stdout.take().expect("it is piped")).lines();
    let is_up = lines
        .by_ref()
        .map_while(Result::ok)
        .any(|line| line == "up");
    assert!(is_up, "it ends before it is up");
    let children = children_of(service.id()).into_iter().map(|(id, _)| id);
    let all = [service.id()]
        .into_iter()
        .chain(children)
        .map(|id| id.to_string());
    let kill = std::process::Command::new("kill")
        .args(["-s", "TERM"])
        .args(all)
        .status();
    assert!(kill.expect("there is a kill").success());
    drop(service.stdin.take());
    let rest: Vec<_> = lines.map_while(Result::ok).collect();
    let status = service.wait().expect("it ends");
    assert!(status.success(), "{}", rest.join("\n"));
}

/// The service that the next test starts and terminates.
#[tokio::main(flavor = "current_thread")]
async fn a_service_that_waits_for_its_signal() {
    let signal = signal_after(|| println!("\nup"));
    tokio::time::timeout(DEADLINE, signal)
        .await
        .expect("it comes");
}

#[test]
fn initially_blocked_or_ignored_signal_is_still_received() {
    if is_service() {
        return a_service_that_waits_for_its_signal();
    }
    let Some(mut service) = service_with_signals(&["--ignore-signal=TERM", "--block-signal=TERM"])
    else {
        return;
    };
    let mut service = service.stdout(Stdio::piped()).spawn().expect("it starts");
    let mut lines = BufReader::new(service.stdout.take().expect("it is piped")).lines();
    assert!(
        lines
            .by_ref()
            .map_while(Result::ok)
            .any(|line| line == "up")
    );
    let id = service.id().to_string();
    let kill = std::process::Command::new("kill")
        .args(["-s", "TERM", &id])
        .status();
    assert!(kill.expect("there is a kill").success());
    let rest: Vec<_> = lines.map_while(Result::ok).collect();
    let status = service.wait().expect("it ends");
    assert!(status.success(), "{}", rest.join("\n"));
}
