//! The start or stop of one child, and its deadline.
//!
//! Each child owns its operation. The supervisor's activity only orders the operations, so it can be
//! abandoned without changing a child, and a child can start or stop [out of turn](super::out_of_turn).
//!
//! A child has at most one deadline. A stop that meets a start keeps the earlier of the two.

use std::time::Duration;

use super::command::TimerSubject;
use super::supervisor::Activity;
use super::{ChildKey, Command, Machine, Reason, Report, Restart, Shutdown, Status, Timer};

/// How long a start without a timeout may continue during a shutdown, before the child is stopped
/// ahead of its turn. The documentation of `Child::start_timeout` states it.
const START_TIME_IN_SHUTDOWN: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug)]
pub(super) struct Deadline {
    pub(super) timer: Timer,
    pub(super) purpose: Purpose,
    pub(super) waited: Duration,
}

/// What has taken too long when a deadline expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// A start. If a stop has begun in the meantime, its deadline applies once the child has started.
    Start {
        stop_began: Option<Duration>,
    },
    /// A start without a timeout, during a shutdown.
    Interrupt,
    Stop,
    /// The exit after a kill.
    Hung,
}

/// Whether the supervisor has killed the current incarnation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kill {
    No,
    Ordered,
    /// The incarnation has been reported as hung.
    Ignored,
}

impl<H, R: Reason> Machine<H, R> {
    /// Commands the start of the next incarnation.
    pub(super) fn start(&mut self, key: ChildKey, now: Duration) {
        self.children.set_status(key, Status::Starting);
        let generation = self.begin_generation(key, now);
        self.command(Command::Start {
            child: key,
            generation,
        });
    }

    /// Records that the child's next incarnation starts, and returns its number. The driver calls
    /// this if it replaces an incarnation itself, which leaves the child's status unchanged.
    pub(crate) fn begin_generation(&mut self, key: ChildKey, now: Duration) -> u64 {
        let Some(child) = self.visit(key) else {
            return 0;
        };
        child.generation += 1;
        child.is_unready = true;
        let generation = child.generation;
        if child.status() == Status::Starting {
            child.kill = Kill::No;
            child.has_failed_permanently = false;
            child.has_declined = false;
            child.awaits_deleted = false;
        }

        // A stop that has begun keeps its terms.
        if child.status() != Status::Stopping {
            let timeout = child.spec.start_timeout;
            let restart = child.spec.restart;
            self.tell_own_restart(key, restart);
            self.set_deadline(key, Purpose::Start { stop_began: None }, timeout, now);
        }
        if self.exit_cause().is_some() {
            self.limit_start(key, now);
        }
        generation
    }

    /// Ends the deadline of a start that has succeeded.
    pub(super) fn end_start_deadline(&mut self, key: ChildKey) {
        let child = self.children.get(key);
        match child.and_then(|child| Some(child.deadline.as_ref()?.purpose)) {
            Some(Purpose::Start {
                stop_began: Some(began),
            }) => self.set_deadline(key, Purpose::Stop, self.stop_time(key), began),
            Some(Purpose::Start { .. } | Purpose::Interrupt) => self.clear_deadline(key),
            Some(Purpose::Stop | Purpose::Hung) | None => {}
        }
    }

    /// Gives a deadline to each start that has none, after a shutdown has begun. The cleanup of a
    /// later child may wait for a hung start, whose turn to stop would then never come.
    pub(super) fn limit_starts(&mut self, now: Duration) {
        let children = self.children.iter_in_start_order();
        let unready = children.filter(|(_, child)| child.is_unready);
        for key in unready.map(|(key, _)| key).collect::<Vec<_>>() {
            self.limit_start(key, now);
        }
    }

    fn limit_start(&mut self, key: ChildKey, now: Duration) {
        let is_unlimited = self.children.get(key).is_some_and(|child| {
            matches!(child.status(), Status::Starting | Status::Running)
                && child.kill == Kill::No
                && child.deadline.is_none()
        });
        if is_unlimited {
            self.set_deadline(key, Purpose::Interrupt, Some(START_TIME_IN_SHUTDOWN), now);
        }
    }

    /// Returns the children that are starting, and have not been killed.
    pub(super) fn starting_children(&self) -> Vec<ChildKey> {
        if self.children.all_run() {
            return Vec::new();
        }
        let children = self.children.iter_in_start_order();
        let starting = children
            .filter(|(_, child)| child.status() == Status::Starting && child.kill == Kill::No);
        starting.map(|(key, _)| key).collect()
    }

    /// Stops or kills a live child according to its specification. If its stop has begun already,
    /// only `restart_after` changes, which is the restart type that applies to this exit.
    pub(super) fn begin_stop(&mut self, key: ChildKey, restart_after: Restart, now: Duration) {
        self.tell_own_restart(key, restart_after);
        let Some(status) = self.visit(key).map(|child| child.status()) else {
            return;
        };
        if status != Status::Stopping {
            self.command_end(key, now);
        }

        let stop_time = self.stop_time(key);
        let abandons = self.flags.abandon_hung;
        let Some(child) = self.children.get_mut(key) else {
            return;
        };
        let deadline = child.deadline.as_deref_mut();
        match (child.kill, deadline) {
            (Kill::Ordered, Some(deadline)) if deadline.purpose == Purpose::Hung => {}
            (Kill::Ordered, _) => self.expect_exit(key, now),
            // The child was reported as hung before this stop, which may now abandon it.
            (Kill::Ignored, None) if abandons => self.expect_exit(key, now),
            (Kill::Ignored, _) => {}
            (Kill::No, _) if status == Status::Stopping => {}
            (Kill::No, Some(start))
                if matches!(start.purpose, Purpose::Start { .. })
                    && stop_time.is_none_or(|time| start.timer.at <= now.saturating_add(time)) =>
            {
                start.purpose = Purpose::Start {
                    stop_began: Some(now),
                };
            }
            (Kill::No, _) => self.set_deadline(key, Purpose::Stop, stop_time, now),
        }
    }

    /// Commands a stop or a kill, as the child's specification demands, and sets no deadline.
    pub(super) fn command_end(&mut self, key: ChildKey, now: Duration) {
        // A long run resets the backoff, even though it ends with a stop.
        if self.is_running(key) {
            self.note_end_of_run(key, now);
        }
        self.children.set_status(key, Status::Stopping);

        let Some(child) = self.visit(key) else { return };
        let generation = child.generation;
        match child.spec.shutdown {
            Shutdown::BrutalKill => self.command_kill(key),
            Shutdown::Timeout(_) | Shutdown::Infinity => self.command(Command::Stop {
                child: key,
                generation,
            }),
        }
    }

    /// Returns how long a stop of this child may take before a kill, if there is such a time.
    pub(super) fn stop_time(&self, key: ChildKey) -> Option<Duration> {
        match self.children.get(key)?.spec.shutdown {
            Shutdown::Timeout(time) => Some(time),
            Shutdown::BrutalKill | Shutdown::Infinity => None,
        }
    }

    pub(super) fn command_kill(&mut self, key: ChildKey) {
        let Some(child) = self.visit(key) else { return };
        child.kill = Kill::Ordered;
        let generation = child.generation;
        self.command(Command::Kill {
            child: key,
            generation,
        });
    }

    fn expect_exit(&mut self, key: ChildKey, now: Duration) {
        self.set_deadline(key, Purpose::Hung, self.flags.hung_after, now);
    }

    /// Replaces the child's deadline with one that expires `after` the time `from`, or with none.
    fn set_deadline(
        &mut self,
        key: ChildKey,
        purpose: Purpose,
        after: Option<Duration>,
        from: Duration,
    ) {
        self.clear_deadline(key);
        let Some(waited) = after else { return };
        let timer = self.set_timer(TimerSubject::Deadline(key), from.saturating_add(waited));
        if let Some(child) = self.children.get_mut(key) {
            child.deadline = Some(Box::new(Deadline {
                timer,
                purpose,
                waited,
            }));
        }
    }

    pub(super) fn clear_deadline(&mut self, key: ChildKey) {
        let child = self.children.get_mut(key);
        if let Some(deadline) = child.and_then(|child| child.deadline.take()) {
            let timer = deadline.timer;
            self.command(Command::CancelTimer { timer });
        }
    }

    pub(super) fn handle_deadline(&mut self, key: ChildKey, timer: Timer, now: Duration) {
        let Some(child) = self.visit(key) else { return };
        let Some(deadline) = child.deadline.take_if(|set| set.timer == timer) else {
            return;
        };

        match deadline.purpose {
            Purpose::Start { .. } | Purpose::Stop => {
                self.kill_overdue(key, &deadline);
                self.expect_exit(key, now);
            }
            Purpose::Interrupt => {
                if let Some(cause) = self.exit_cause() {
                    self.begin_stop(key, self.restart_after_end(key, cause), now);
                }
            }
            Purpose::Hung => self.report_hung(key, now),
        }
    }

    /// Reports a child that has missed `deadline`, and kills it.
    pub(super) fn kill_overdue(&mut self, key: ChildKey, deadline: &Deadline) {
        let Some(child) = self.visit(key) else { return };
        let stalled = Report::Stalled {
            id: child.spec.id.clone(),
            generation: child.generation,
            waited: deadline.waited,
            starting: matches!(deadline.purpose, Purpose::Start { .. }),
        };
        self.report(key, stalled);
        self.command_kill(key);
    }

    /// Reports a killed child that has not exited. If a shutdown waits for it and may abandon it, it
    /// then counts as stopped without its exit.
    pub(super) fn report_hung(&mut self, key: ChildKey, now: Duration) {
        let abandoned = self.flags.abandon_hung
            && match self.activity {
                Activity::StopAll { stopping, .. } => stopping == key,
                Activity::StopTogether { .. } => true,
                _ => false,
            };
        let Some(child) = self.visit(key) else { return };
        child.kill = Kill::Ignored;
        let hung = Report::Hung {
            id: child.spec.id.clone(),
            generation: child.generation,
            abandoned,
        };

        self.report(key, hung);
        if abandoned {
            self.proceed_after_stop(key, None, now);
        }
    }
}
