//! Helpers for tests with real processes. Each process is a small shell script.
#![cfg_attr(not(target_os = "linux"), allow(dead_code))]

use std::process::Stdio;

use tokio::process::Command;
use treewarden_supervisor::Process;
use treewarden_test_support::{TempDir, skip, this_test, until_blocking};

/// Set in a process that [`service`] started.
const IS_SERVICE: &str = "TREEWARDEN_TEST_SERVICE";

pub(crate) fn shell(script: &'static str) -> Process {
    Process::new(move || command(script))
}

/// Returns a process that runs in `folder`, and is ready when it prints `ready`.
pub(crate) fn shell_in(folder: &TempDir, script: &'static str) -> Process {
    let folder = folder.path().to_owned();
    let process = Process::new(move || {
        let mut command = command(script);
        command.current_dir(&folder);
        command
    });
    process.ready_when(|line| line == "ready")
}

pub(crate) fn command(script: &str) -> Command {
    let mut command = Command::new("/bin/sh");
    command.args(["-c", script]);
    command
}

/// Returns whether a process with this ID exists and is not a zombie.
pub(crate) fn lives(id: u32) -> bool {
    state(id).is_some_and(|state| state != 'Z')
}

/// Returns the state letter of a process, as `ps` shows it.
pub(crate) fn state(id: u32) -> Option<char> {
    let stat = std::fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
    stat.rsplit(") ").next()?.chars().next()
}

pub(crate) fn until_dead(id: u32) {
    until_blocking("a process ends", || !lives(id));
}

/// Returns whether this process was started by [`service`], so that the test plays the service.
pub(crate) fn is_service() -> bool {
    std::env::var_os(IS_SERVICE).is_some()
}

/// Returns a command that runs the current test again, as the service.
pub(crate) fn service() -> std::process::Command {
    let mut command = this_test();
    command.env(IS_SERVICE, "1").stdin(Stdio::null());
    command
}

/// Like [`service`], with signals ignored or blocked by these options of `env`.
pub(crate) fn service_with_signals(options: &[&str]) -> Option<std::process::Command> {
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
    let (mut command, test) = (env(), this_test());
    command.arg(test.get_program()).args(test.get_args());
    Some(command)
}
