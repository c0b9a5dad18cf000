//! The invariants of a machine between events. They are checked after each event, only in builds
//! with debug assertions.
//!
//! The cost of a check depends on the number of children that the event changed, which
//! [`Children`](super::children::Children) records. When the supervisor becomes idle, each changed
//! child is checked once more, for the invariants that hold only then.

use super::supervisor::Activity;
use super::{Child, Machine, Reason, Status};

impl<H, R: Reason> Machine<H, R> {
    /// # Panics
    ///
    /// Panics if an invariant is violated, which is a bug in the machine.
    pub(super) fn check_invariants(&mut self) {
        self.assert("the activity waits for a child that starts or stops", |m| {
            m.activity_waits_for_a_child_that_starts_or_stops()
        });
        self.assert("nothing waits while the supervisor is idle", |m| {
            m.nothing_waits_while_idle()
        });
        self.assert("the counts match the existing children", |m| {
            m.children.counts_are_possible()
        });

        // Only the changed children are checked, so that the cost does not grow with their number.
        let is_at_rest = self.is_idle() || self.has_ended();
        let changed = self.children.take_changed(is_at_rest);
        for key in changed {
            // It may have been removed since.
            let Some(child) = self.children.get(key) else {
                continue;
            };
            let holds = |what: &str, holds: bool| {
                let id = &child.spec.id;
                let status = child.status();
                assert!(holds, "{what}: {id} is {status:?} in {:?}", self.activity);
            };

            holds("it is linked in start order", self.children.is_linked(key));
            holds(
                "a running child was started",
                was_started_if_it_lives(child),
            );
            holds(
                "the reason of an end is kept until it is handled",
                keeps_its_reason_until_handled(child),
            );
            holds(
                "only a child that will be restarted waits for a backoff",
                waits_for_a_backoff_only_to_restart(child),
            );
            holds(
                "only a live child has a deadline",
                child.deadline.is_none() || child.status().is_live(),
            );
            holds(
                "a stop ahead of its turn has a cause",
                child.status() != Status::Stopping || !self.is_idle() || self.is_finished_with(key),
            );
            holds(
                "an idle supervisor has no child left to handle",
                !self.is_idle() || is_not_forgotten(child),
            );
        }
    }

    fn assert(&self, what: &str, holds: impl FnOnce(&Self) -> bool) {
        assert!(holds(self), "{what}: {:?}", self.activity);
    }

    fn activity_waits_for_a_child_that_starts_or_stops(&self) -> bool {
        let is = |key, status| self.children.get(key).is_some_and(|c| c.status() == status);
        match self.activity {
            Activity::StartAll { starting: key }
            | Activity::StartGroup { starting: key }
            | Activity::StartForCall { child: key, .. }
            | Activity::RestartOne { child: key } => is(key, Status::Starting),
            Activity::StopGroup { stopping: key, .. }
            | Activity::TerminateForCall { child: key, .. }
            | Activity::StopAll { stopping: key, .. } => is(key, Status::Stopping),
            Activity::StopTogether { left, .. } => (1..=self.children.len()).contains(&left),
            Activity::NotBegun | Activity::Idle | Activity::Drain { .. } | Activity::Ended => true,
        }
    }

    fn nothing_waits_while_idle(&self) -> bool {
        !self.is_idle() || self.is_inbox_empty()
    }
}

fn was_started_if_it_lives<H, R>(child: &Child<H, R>) -> bool {
    !child.status().is_live() || child.generation > 0
}

fn keeps_its_reason_until_handled<H, R>(child: &Child<H, R>) -> bool {
    (child.status() == Status::Ended) == child.ended_with.is_some()
}

fn waits_for_a_backoff_only_to_restart<H, R>(child: &Child<H, R>) -> bool {
    child.pause.is_none() || child.status() == Status::Restarting
}

/// Checks that an idle supervisor has handled the child's exit, and has a timer for its restart.
fn is_not_forgotten<H, R>(child: &Child<H, R>) -> bool {
    match child.status() {
        Status::Ended => false,
        Status::Restarting => child.pause.is_some(),
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};
    use std::time::Duration;

    use treewarden_runtime::ExitReason;

    use super::*;
    use crate::machine::{ChildKey, ChildSpec, Command, Event, Flags, Strategy};

    type TestMachine = Machine<(), ExitReason>;

    /// Returns a machine with two running children.
    fn running() -> (TestMachine, [ChildKey; 2]) {
        let mut machine = TestMachine::new(Flags::new(Strategy::OneForOne), 0);
        let keys = ["a", "b"].map(|id| machine.add(ChildSpec::worker(id), ()).expect("it is new"));
        machine.handle(Event::Begin, Duration::ZERO);
        while let Some(command) = machine.poll_command() {
            if let Command::Start { child, generation } = command {
                machine.handle(Event::Started { child, generation }, Duration::ZERO);
            }
        }
        assert!(machine.is_idle());
        (machine, keys)
    }

    /// Corrupts the machine with `mistake`, and asserts that the next event panics with `expected`.
    #[track_caller]
    fn check(expected: &str, mistake: impl FnOnce(&mut TestMachine, [ChildKey; 2])) {
        let (mut machine, keys) = running();
        mistake(&mut machine, keys);
        // A stale event, which changes nothing.
        let event = Event::Started {
            child: keys[0],
            generation: 0,
        };
        let handled = catch_unwind(AssertUnwindSafe(|| machine.handle(event, Duration::ZERO)));
        let panic = handled.expect_err("the mistake is found");
        let text = panic.downcast_ref::<String>().expect("it is formatted");
        assert!(text.starts_with(expected), "{text}");
    }

    #[test]
    fn invalid_state_is_detected_at_the_next_event() {
        check("an idle supervisor has no child left", |machine, [a, _]| {
            machine.children.set_status(a, Status::Restarting);
        });
        check("a stop ahead of its turn", |machine, [_, b]| {
            machine.children.set_status(b, Status::Stopping);
        });
        check("the reason of an end", |machine, [a, _]| {
            machine.children.set_status(a, Status::Ended);
        });
        check("the activity waits for", |machine, [a, _]| {
            machine.activity = Activity::RestartOne { child: a };
        });
    }
}
