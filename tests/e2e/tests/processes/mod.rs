//! Operating system processes as supervised children. Each process is a small shell script.

mod children;
mod groups;
mod inherited;
mod signals;

use std::process::Stdio;

use tokio::process::Command;
use tokio::sync::broadcast;
use treewarden_runtime::{ExitReason, System};
use treewarden_supervisor::{Process, Report, TreeEvent};
use treewarden_test_support::{TempDir, skip, this_test, until_blocking};

/// Set in a process that [`service`] started.
const IS_SERVICE: &str = "TREEWARDEN_TEST_SERVICE";

fn shell(script: &'static str) -> Process {
    Process::new(move || command(script))
}

/// Returns a process that runs in `folder`, and is ready when it prints `ready`.
fn shell_in(folder: &TempDir, script: &'static str) -> Process {
    let folder = folder.path().to_owned();
    let process = Process::new(move || {
        let mut command = command(script);
        command.current_dir(&folder);
        command
    });
    process.ready_when(|line| line == "ready")
}

fn command(script: &str) -> Command {
    let mut command = Command::new("/bin/sh");
    command.args(["-c", script]);
    command
}

/// Returns whether a process with this ID exists and is not a zombie.
fn lives(id: u32) -> bool {
    state(id).is_some_and(|state| state != 'Z')
}

/// Returns the state letter of a process, as `ps` shows it.
fn state(id: u32) -> Option<char> {
    let stat = std::fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
    stat.rsplit(") ").next()?.chars().next()
}

fn until_dead(id: u32) {
    until_blocking("a process ends", || !lives(id));
}

/// Returns whether this process was started by [`service`], so that the test plays the service.
fn is_service() -> bool {
    std::env::var_os(IS_SERVICE).is_some()
}

/// Returns a command that runs the current test again, as the service.
fn service() -> std::process::Command {
    let mut command = this_test();
    command.env(IS_SERVICE, "1").stdin(Stdio::null());
    command
}

/// Like [`service`], with signals ignored or blocked by these options of `env`.
fn service_with_signals(options: &[&str]) -> Option<std::process::Command> {
    let env = || {
        let mut env = std::process::Command::new("env");
        env.args(options).env(IS_SERVICE, "1").stdin(Stdio::null());
        env
    };
    let probe = env().arg("true").output();
    if !probe.is_ok_and(|output| output.status.success()) {
        skip("`env` of GNU coreutils 8.31 or later");
        return None;
    }
    let mut command = env();
    let test = this_test();
    command.arg(test.get_program()).args(test.get_args());
    Some(command)
}

fn system() -> System {
    System::new("test")
}

/// Waits for the next event whose report satisfies `wanted`.
async fn next(
    events: &mut broadcast::Receiver<TreeEvent>,
    wanted: fn(&Report<ExitReason>) -> bool,
) -> TreeEvent {
    loop {
        let event = events.recv().await.expect("no test is that far behind");
        if wanted(&event.report) {
            return event;
        }
    }
}
