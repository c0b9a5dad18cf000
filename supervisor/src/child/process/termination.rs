//! A sans-I/O state machine that terminates a process group. It takes events and the current time,
//! and returns the signals to send.
//!
//! A group receives `SIGTERM` once: on a stop command, or when its leader exits unprompted. It then
//! has the child's [`Shutdown`] timeout to exit. After a stop command, the supervisor tracks that
//! deadline and sends a kill command. Otherwise this state machine tracks it, from the leader's
//! exit, or from the stop command for recycling, for which the supervisor sets no deadline.

use std::process::ExitStatus;

use tokio::time::Instant;
use treewarden_runtime::{ExitReason, Failure};

use super::failure::{GroupKilled, ProcessFailed, was_killed, was_terminated};
use crate::child::command::ChildCommand;
use crate::machine::Shutdown;

/// A signal for the whole group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum GroupSignal {
    /// `SIGTERM`.
    Terminate,
    /// `SIGKILL`.
    Kill,
}

/// The termination of one incarnation.
#[derive(Debug)]
pub(super) struct Termination {
    last_command: ChildCommand,
    was_asked: bool,
    is_recycled: bool,
    /// Whether this state machine has killed the group, because its time was over.
    is_time_over: bool,
    /// The leader's exit status, and the command in effect when it exited.
    leader: Option<(ExitStatus, ChildCommand)>,
    kill_at: Option<Instant>,
}

impl Termination {
    pub(super) fn new() -> Self {
        Termination {
            last_command: ChildCommand::Run,
            was_asked: false,
            is_recycled: false,
            is_time_over: false,
            leader: None,
            kill_at: None,
        }
    }

    /// Returns the strongest command received so far.
    pub(super) fn last_command(&self) -> ChildCommand {
        self.last_command
    }

    /// Returns whether the leader exited unprompted, with a status that satisfies `how`.
    pub(super) fn ended_by_itself(&self, how: impl Fn(ExitStatus) -> bool) -> bool {
        let ended = self.leader;
        ended.is_some_and(|(status, command)| command == ChildCommand::Run && how(status))
    }

    /// Returns when [`handle_time_over`](Self::handle_time_over) must be called.
    pub(super) fn kill_at(&self) -> Option<Instant> {
        self.kill_at
    }

    /// Handles a stop command that is for recycling. `shutdown` is the time that the group has.
    pub(super) fn handle_recycling(
        &mut self,
        shutdown: Shutdown,
        now: Instant,
    ) -> Option<GroupSignal> {
        self.last_command = ChildCommand::Stop;
        self.is_recycled = true;
        self.ask_within(shutdown, now)
    }

    /// Returns whether the supervisor kills the group if it takes too long.
    fn is_timed_by_supervisor(&self) -> bool {
        match self.last_command {
            ChildCommand::Run => false,
            ChildCommand::Stop => !self.is_recycled,
            ChildCommand::Kill => true,
        }
    }

    /// Handles a command from the supervisor.
    pub(super) fn handle_command(&mut self, command: ChildCommand) -> Option<GroupSignal> {
        self.last_command = command;
        match command {
            ChildCommand::Kill => Some(GroupSignal::Kill),
            // Many programs treat a second `SIGTERM` as a request to exit immediately.
            ChildCommand::Stop | ChildCommand::Run => self.ask(),
        }
    }

    /// Records the leader's exit.
    pub(super) fn handle_leader_end(&mut self, status: ExitStatus) {
        self.leader = Some((status, self.last_command));
    }

    /// Handles members of the group that outlived the leader. `shutdown` is the time that they have
    /// to exit if the leader has exited unprompted.
    pub(super) fn handle_left_over(
        &mut self,
        shutdown: Shutdown,
        now: Instant,
    ) -> Option<GroupSignal> {
        if self.is_timed_by_supervisor() {
            return None;
        }
        self.ask_within(shutdown, now)
    }

    /// Asks the group to exit, and sets its deadline unless it has one.
    fn ask_within(&mut self, shutdown: Shutdown, now: Instant) -> Option<GroupSignal> {
        match shutdown {
            Shutdown::BrutalKill => return Some(self.handle_time_over()),
            // On overflow, there is no deadline.
            Shutdown::Timeout(after) => self.kill_at = self.kill_at.or(now.checked_add(after)),
            Shutdown::Infinity => {}
        }
        self.ask()
    }

    /// Handles the expiry of the deadline.
    pub(super) fn handle_time_over(&mut self) -> GroupSignal {
        self.kill_at = None;
        self.is_time_over = true;
        GroupSignal::Kill
    }

    fn ask(&mut self) -> Option<GroupSignal> {
        let asks = !std::mem::replace(&mut self.was_asked, true);
        asks.then_some(GroupSignal::Terminate)
    }

    /// Returns the exit reason once the group is empty.
    ///
    /// `killed` lists the members that were killed after the leader exited. `service_ends` means
    /// that the `SIGTERM` that stops the service may have reached the child process too.
    pub(super) fn reason(&self, killed: Option<Vec<String>>, service_ends: bool) -> ExitReason {
        let Some((status, last_command)) = self.leader else {
            return ExitReason::Killed;
        };
        if let Some(killed) = killed
            && self.is_timed_by_supervisor()
        {
            return ExitReason::Failed(Failure::passed_on(GroupKilled { status, killed }));
        }
        let was_terminated = was_terminated(status);
        match last_command {
            ChildCommand::Run if was_terminated && service_ends => ExitReason::Shutdown,
            ChildCommand::Run if status.success() => ExitReason::Normal,
            ChildCommand::Stop | ChildCommand::Kill if status.success() || was_terminated => {
                ExitReason::Shutdown
            }
            // The kill has completed the recycling, which must not count as a failure.
            ChildCommand::Stop if self.is_time_over && was_killed(status) => ExitReason::Shutdown,
            ChildCommand::Kill if was_killed(status) => ExitReason::Killed,
            _ => ExitReason::Failed(Failure::passed_on(ProcessFailed { status })),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;
    use std::time::Duration;

    use super::*;

    const GRANTED: Duration = Duration::from_secs(20);
    const SIGTERM: i32 = 15;

    fn termination() -> Termination {
        Termination::new()
    }

    fn exit_code(code: i32) -> ExitStatus {
        ExitStatus::from_raw(code << 8)
    }

    #[test]
    fn survivors_of_a_crash_get_sigterm_then_sigkill() {
        let mut termination = termination();
        let now = Instant::now();
        termination.handle_leader_end(exit_code(1));
        assert_eq!(
            termination.handle_left_over(Shutdown::Timeout(GRANTED), now),
            Some(GroupSignal::Terminate)
        );
        assert_eq!(termination.kill_at(), Some(now + GRANTED));
        assert_eq!(termination.handle_time_over(), GroupSignal::Kill);
        assert_eq!(termination.kill_at(), None);
    }

    #[test]
    fn survivors_of_a_stop_get_no_signal_until_the_kill() {
        let mut termination = termination();
        assert_eq!(
            termination.handle_command(ChildCommand::Stop),
            Some(GroupSignal::Terminate)
        );
        termination.handle_leader_end(ExitStatus::from_raw(SIGTERM));
        assert_eq!(
            termination.handle_left_over(Shutdown::Timeout(GRANTED), Instant::now()),
            None
        );
        assert_eq!(termination.kill_at(), None);
        assert_eq!(
            termination.handle_command(ChildCommand::Kill),
            Some(GroupSignal::Kill)
        );
    }

    #[test]
    fn stop_after_a_crash_sends_no_second_sigterm() {
        let mut termination = termination();
        let now = Instant::now();
        termination.handle_leader_end(exit_code(1));
        assert_eq!(
            termination.handle_left_over(Shutdown::Timeout(GRANTED), now),
            Some(GroupSignal::Terminate)
        );
        assert_eq!(termination.handle_command(ChildCommand::Stop), None);
        assert_eq!(termination.kill_at(), Some(now + GRANTED));
    }

    #[test]
    fn shutdown_timeout_may_be_zero_or_infinite() {
        let left_over = |shutdown| {
            let mut termination = Termination::new();
            termination.handle_leader_end(exit_code(0));
            (
                termination.handle_left_over(shutdown, Instant::now()),
                termination.kill_at(),
            )
        };
        assert_eq!(
            left_over(Shutdown::BrutalKill),
            (Some(GroupSignal::Kill), None)
        );
        for endless in [Shutdown::Infinity, Shutdown::Timeout(Duration::MAX)] {
            assert_eq!(left_over(endless), (Some(GroupSignal::Terminate), None));
        }
    }

    #[test]
    fn exit_reason_depends_on_status_and_last_command() {
        let terminated = [ExitStatus::from_raw(SIGTERM), exit_code(128 + SIGTERM)];
        let kind = |command, status, service_ends| {
            let mut termination = termination();
            if command != ChildCommand::Run {
                termination.handle_command(command);
            }
            termination.handle_leader_end(status);
            termination.reason(None, service_ends).kind()
        };
        assert_eq!(kind(ChildCommand::Run, exit_code(0), false), "normal");
        assert_eq!(kind(ChildCommand::Run, exit_code(1), true), "failed");
        assert_eq!(kind(ChildCommand::Stop, exit_code(0), false), "shutdown");
        assert_eq!(kind(ChildCommand::Stop, exit_code(1), false), "failed");
        assert_eq!(
            kind(ChildCommand::Kill, ExitStatus::from_raw(9), false),
            "killed"
        );
        for status in terminated {
            assert_eq!(kind(ChildCommand::Run, status, false), "failed");
            assert_eq!(kind(ChildCommand::Run, status, true), "shutdown");
            assert_eq!(kind(ChildCommand::Stop, status, false), "shutdown");
        }
    }

    #[test]
    fn killed_members_are_reported_unless_the_leader_crashed() {
        let killed = || Some(vec!["worker (12)".to_owned()]);
        let mut stopped = termination();
        stopped.handle_command(ChildCommand::Stop);
        stopped.handle_leader_end(exit_code(0));
        stopped.handle_command(ChildCommand::Kill);
        let reason = stopped.reason(killed(), false).to_string();
        assert!(reason.contains("worker (12)"), "{reason}");

        let mut crashed = termination();
        crashed.handle_leader_end(exit_code(3));
        let ExitReason::Failed(failure) = crashed.reason(killed(), false) else {
            panic!("a crash is a failure");
        };
        assert!(failure.downcast_ref::<ProcessFailed>().is_some());
    }
}
