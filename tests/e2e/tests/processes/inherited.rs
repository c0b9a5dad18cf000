//! A service may inherit ignored signals, blocked signals and standard input. Its child processes
//! must not be affected.

use std::io::Write;
use std::process::Stdio;
use std::sync::{Arc, Mutex};

use tokio::process::Command;
use treewarden_runtime::ExitReason;
use treewarden_supervisor::{Child, Process, Report, Restart, Shutdown, Supervisor};
use treewarden_test_support::DEADLINE;

use super::system;
use super::{command, is_service, service, service_with_signals, shell};

/// Runs the command as a child, and returns its first line of output.
async fn first_line(command: impl FnMut() -> Command + Send + 'static) -> String {
    let first = Arc::new(Mutex::new(None));
    let seen = first.clone();
    let process = Process::new(command).ready_when(move |line| {
        let mut first = seen.lock().expect("no reader panics");
        first.get_or_insert_with(|| line.to_owned());
        true
    });
    let tree = Supervisor::one_for_one("app")
        .child(Child::process("p", process).restart(Restart::Transient))
        .start(&system())
        .await
        .expect("it starts");
    tree.shutdown().await;
    let line = first.lock().expect("no reader panics").take();
    line.expect("it wrote a line")
}

/// The service that the next test starts with signals ignored and blocked.
#[tokio::main(flavor = "current_thread")]
async fn a_service_with_signals_ignored_and_blocked() {
    let status = std::fs::read_to_string("/proc/thread-self/status").expect("it is there");
    assert!(!status.contains("SigBlk:\t0000000000000000"), "{status}");
    let tree = Supervisor::one_for_one("app").start(&system()).await;
    let tree = tree.expect("it starts");
    let mut events = tree.events();
    let job = Child::process("job", shell("sleep 0.05; exit 0")).restart(Restart::Transient);
    let server = Child::process(
        "server",
        shell("echo up; exec sleep 1000").ready_when(|_| true),
    );
    let server = server.shutdown(Shutdown::Timeout(DEADLINE));
    tree.start_child(server).await.expect("it starts");
    tree.start_child(job).await.expect("it starts");
    let exited = |report: &Report<ExitReason>| matches!(report, Report::Exited { .. });
    let exit = super::next(&mut events, exited).await;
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
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    let blocked = first_line(|| command("grep SigBlk /proc/self/status")).await;
    assert_eq!(blocked, "SigBlk:\t0000000000000000");
}

#[test]
fn inherited_signal_state_does_not_affect_children() {
    if is_service() {
        return a_service_with_signals_ignored_and_blocked();
    }
    let Some(mut service) =
        service_with_signals(&["--ignore-signal=CHLD,TERM", "--block-signal=CHLD,TERM,HUP"])
    else {
        return;
    };
    let service = service.output();
    let service = service.expect("it runs");
    assert!(service.status.success(), "{service:?}");
}

/// The service that the next test starts with data on its standard input.
#[tokio::main(flavor = "current_thread")]
async fn a_service_with_something_to_read() {
    const READS: &str = "if read -r line; then echo \"read $line\"; else echo nothing; fi";
    assert_eq!(first_line(|| command(READS)).await, "nothing");
    let file = || {
        let mut command = command(READS);
        command.stdin(std::fs::File::open("/proc/self/comm").expect("it is there"));
        command
    };
    assert!(first_line(file).await.starts_with("read "));
    let inherits = || {
        let mut command = command(READS);
        command.stdin(Stdio::inherit());
        command
    };
    assert_eq!(first_line(inherits).await, "read of the service");
}

#[test]
fn stdin_is_empty_unless_the_command_sets_it() {
    if is_service() {
        return a_service_with_something_to_read();
    }
    let mut service = service();
    let service = service
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut service = service.spawn().expect("it starts");
    let mut input = service.stdin.take().expect("it is piped");
    input.write_all(b"of the service\n").expect("it is open");
    let service = service.wait_with_output().expect("it ends");
    assert!(service.status.success(), "{service:?}");
}
