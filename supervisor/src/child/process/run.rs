//! Runs one incarnation: spawns the process, sends the signals that its
//! [termination](super::termination) state machine requests, and waits until its group is empty.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::net::UnixStream;
use tokio::process::{Child, Command};
use tokio::time::Instant;
use treewarden_base::drivers::MissingDriver;
use treewarden_base::secret;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{ExitReason, Panic};

use super::failure::was_terminated;
use super::group::Group;
use super::inherited::{chooses_input, stop_ignoring_signals, with_no_signal_blocked};
use super::output::Lines;
use super::reaper::Reaper;
use super::termination::{GroupSignal, Termination};
use super::{Output, Process};
use crate::child::command::{ChildCommand, CommandReceiver};
use crate::child::incarnation::{IncarnationReporter, is_killed, next_command};
use crate::machine::{Restart, Shutdown};
use crate::program;

/// A service manager may send `SIGTERM` to a service and its children at the same time. This is how
/// long to wait, after a child's exit, for this process to observe the same signal.
const SAME_SIGNAL: Duration = Duration::from_millis(200);

/// The parameters of an incarnation.
pub(super) struct Begin {
    pub(super) process: Process,
    pub(super) path: Arc<str>,
    pub(super) terms: Arc<Mutex<(Restart, Shutdown)>>,
    pub(super) reaper: Option<Arc<Reaper>>,
    pub(super) commands: CommandReceiver,
    /// Whether a stop command is for recycling.
    pub(super) is_recycled: Arc<AtomicBool>,
    /// Holds the process ID while the process runs.
    pub(super) id: Arc<Mutex<Option<u32>>>,
}

pub(super) async fn run(begin: Begin, reporter: &mut IncarnationReporter) -> ExitReason {
    if is_killed(&begin.commands) {
        return ExitReason::Killed;
    }

    let made = catch_unwind(AssertUnwindSafe(|| (begin.process.factory.locked())()));
    let command = match made {
        Ok(command) => command,
        Err(payload) => return ExitReason::Panicked(Panic::from_payload(payload)),
    };
    let mut child = match spawn(command, &begin) {
        Ok(child) => child,
        Err(error) => return ExitReason::Failed(error.into()),
    };
    let mut group = Group::of(&child, begin.path.clone(), begin.reaper.clone());
    *begin.id.locked() = child.id();
    let mut lines = Lines::of(&mut child, &begin.path, begin.process.ready_when.clone());
    if begin.process.ready_when.is_none() {
        reporter.started();
    }

    // Tokio's `wait` would close a piped input, at whose end many programs exit.
    let _input = child.stdin.take();
    let reason = follow(&mut child, &mut group, &mut lines, begin, reporter).await;
    match lines.finish().await {
        // The process reported readiness, even if it exited right afterwards.
        Some(Ok(())) => reporter.started(),
        Some(Err(panic)) => return ExitReason::Panicked(panic),
        None => {}
    }
    if reason.is_orderly() {
        // An orderly exit implies a successful start, even without a readiness line.
        reporter.started();
    }
    reason
}

fn spawn(mut command: Command, begin: &Begin) -> std::io::Result<Child> {
    // Without the I/O driver, tokio would panic after spawning the process and leave it running.
    drop(MissingDriver::Io.detect(UnixStream::pair)??);
    let output = match begin.process.ready_when {
        Some(_) => Output::Events,
        None => begin.process.output,
    };
    let stdio = || match output {
        Output::Events => Stdio::piped(),
        Output::Inherit => Stdio::inherit(),
        Output::Discard => Stdio::null(),
    };
    if chooses_input(&command) == Some(false) {
        command.stdin(Stdio::null());
    }
    secret::withhold(command.as_std_mut());
    command
        .stdout(stdio())
        .stderr(stdio())
        .process_group(0)
        .kill_on_drop(true);
    stop_ignoring_signals()?;
    with_no_signal_blocked(|| {
        if let Some(reaper) = &begin.reaper {
            reaper.prepare();
        }
        command.spawn()
    })
}

/// Supervises the process from its start until its group is empty.
///
/// The *leader* is the spawned process. Its process group also contains the processes that it has
/// started. `termination` decides which signals the group gets.
async fn follow(
    child: &mut Child,
    group: &mut Group,
    lines: &mut Lines,
    begin: Begin,
    reporter: &mut IncarnationReporter,
) -> ExitReason {
    let commands = begin.commands;
    let mut termination = Termination::new();
    let mut leader_runs = true;
    let mut failed_wait = None;

    // These are the names of the members that had to be killed after the leader's exit.
    let mut killed = None;

    // The child has exited only when its whole group has, so the loop outlasts the leader.
    loop {
        let signal = tokio::select! {
            biased;
            ended = child.wait(), if leader_runs => {
                leader_runs = false;
                match ended {
                    Ok(status) => termination.handle_leader_end(status),
                    Err(error) => failed_wait = Some(error),
                }
                if group.is_gone() {
                    break;
                }

                // Other members have outlived the leader. If no stop is under way, they are stopped
                // now.
                let (_, shutdown) = *begin.terms.locked();
                termination.handle_left_over(shutdown, Instant::now())
            }
            () = group.gone(), if !leader_runs => break,
            command = next_command(&commands, termination.last_command()) => {
                if command == ChildCommand::Stop && begin.is_recycled.load(Ordering::SeqCst) {
                    let (_, shutdown) = *begin.terms.locked();
                    termination.handle_recycling(shutdown, Instant::now())
                } else {
                    termination.handle_command(command)
                }
            }
            () = at(termination.kill_at()) => {
                if leader_runs {
                    let path = &*begin.path;
                    tracing::warn!(path, "{path} did not exit for recycling within its shutdown timeout; killed");
                }
                Some(termination.handle_time_over())
            }
            verdict = lines.verdict() => match verdict {
                Ok(()) => {
                    reporter.started();
                    None
                }
                // The condition has panicked, so the process can never become ready.
                Err(_) => Some(GroupSignal::Kill),
            }
        };

        match signal {
            None => {}
            Some(GroupSignal::Terminate) => group.terminate(),
            Some(GroupSignal::Kill) if leader_runs => group.kill(),
            Some(GroupSignal::Kill) => killed = Some(group.kill_left_over()),
        }
    }

    if let Some(error) = failed_wait {
        return ExitReason::Failed(error.into());
    }

    // A service manager may signal the process just before this program. That is no failure.
    let (restart, _) = *begin.terms.locked();
    let may_be_the_signal =
        |status| was_terminated(status) || (status.success() && restart == Restart::Permanent);

    // A process that handles the signal may exit successfully. That matters only for a permanent
    // child, which would be restarted. The wait lets this program receive the signal before the
    // supervisor handles the exit.
    let service_ends =
        termination.ended_by_itself(may_be_the_signal) && program::ends_within(SAME_SIGNAL).await;
    termination.reason(killed, service_ends)
}

async fn at(instant: Option<Instant>) {
    match instant {
        Some(instant) => tokio::time::sleep_until(instant).await,
        None => std::future::pending().await,
    }
}
