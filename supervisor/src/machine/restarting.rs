//! Handles a child that exited without being asked to (OTP: `do_restart/3` and `restart/2`).

use std::time::Duration;

use super::needs::Until;
use super::settling::Settles;
use super::supervisor::{Activity, AfterGroupStop};
use super::{
    ChildKey, Command, Exceeded, ExitCause, ExitClass, Intensity, Machine, QueueFate, Reason,
    Report, RestartDecision, Status,
};

impl<H, R: Reason> Machine<H, R> {
    /// Applies the restart policy to a child that exited without being asked to.
    pub(super) fn decide_about_exit(&mut self, key: ChildKey, now: Duration) {
        let winds_down = self.winds_down;
        let Some(child) = self.visit(key) else { return };
        let Some(reason) = child.ended_with.take() else {
            return;
        };
        let class = reason.class();

        // While the whole program shuts down, a permanent child is treated as transient.
        let decision = child.spec.restart.in_force(winds_down).decide(class);

        // The history also has orderly exits that cause a restart, because they can explain why the
        // supervisor gives up. `give_up` takes its reason from there.
        if decision == RestartDecision::Restart
            || !matches!(class, ExitClass::Normal | ExitClass::Shutdown)
        {
            child.record_failure(now, reason.clone());
        }
        let id = child.spec.id.clone();
        let generation = child.generation;
        self.report(
            key,
            Report::Exited {
                id,
                generation,
                reason,
            },
        );

        if decision == RestartDecision::Restart {
            if let Some(child) = self.visit(key) {
                child.count_failure(now);
            }
            self.await_restart(key, Status::Restarting);
            self.discard_queue_if(key, |spec| spec.queue_on_own_restart);
            return self.restart_when_possible(key, now);
        }

        self.settle(key, Settles::ByOwnEnd, now);
    }

    /// Returns whether the child has an unhandled exit that no restart will follow.
    pub(super) fn has_final_exit(&self, key: ChildKey) -> bool {
        self.children.get(key).is_some_and(|child| {
            let restart = child.spec.restart.in_force(self.winds_down);
            let exit = child.ended_with.as_ref();
            exit.is_some_and(|reason| restart.decide(reason.class()) != RestartDecision::Restart)
        })
    }

    /// Counts a restart, and then restarts the child immediately or after its backoff, or gives up.
    pub(super) fn restart_or_give_up(&mut self, key: ChildKey, now: Duration) {
        // `admits` also counts this restart. A child that stands alone skips the call, so it does
        // not use up the intensity of its siblings.
        let intensity = self.intensity();
        let within_intensity = self.stands_alone(key) || self.restart_log.admits(intensity, now);
        let random = self.random.next_u64();
        let Some(child) = self.visit(key) else { return };
        let failures_in_a_row = child.failures_in_a_row();
        let failing_for = child.failing_for();
        let backoff = child.spec.backoff.clone();
        let most_in_a_row = backoff.as_ref().and_then(|backoff| backoff.max_consecutive);
        let longest = backoff.as_ref().and_then(|backoff| backoff.give_up_after);

        // The intensity is shared by all children. The other two limits are the child's own.
        if !within_intensity {
            let Intensity { limit, period, .. } = intensity;
            let restarts = limit;
            return self.give_up(key, Exceeded::Intensity { restarts, period }, now);
        }

        // The count includes this failure, and `max_consecutive` failures are still allowed.
        if let Some(failures) = most_in_a_row.filter(|most| failures_in_a_row > *most) {
            return self.give_up(key, Exceeded::Consecutive { failures }, now);
        }
        if let Some(unhealthy) = longest.filter(|longest| failing_for >= *longest) {
            return self.give_up(key, Exceeded::Time { unhealthy }, now);
        }

        let delay = backoff.map_or(Duration::ZERO, |backoff| {
            backoff.delay(failures_in_a_row, random)
        });
        let id = self.id_of(key);
        self.report(
            key,
            Report::Restarting {
                id,
                after: delay,
                failures_in_a_row,
            },
        );

        if delay.is_zero() {
            return self.attempt_restart(key, now);
        }
        self.pause(key, now.saturating_add(delay), None, Until::Start);
        if self.takes_siblings(key) {
            // Stop the whole group during the delay, so that it never runs partially.
            self.stop_group(key, AfterGroupStop::Wait, now);
        }
    }

    /// Returns the intensity that applies to the current children.
    pub(crate) fn intensity(&self) -> Intensity {
        self.flags.intensity_with(self.children.len())
    }

    /// Makes one attempt to restart the child and the siblings that the strategy selects.
    pub(super) fn attempt_restart(&mut self, key: ChildKey, now: Duration) {
        self.cancel_backoff(key);
        if self.takes_siblings(key) {
            return self.stop_group(key, AfterGroupStop::Start, now);
        }
        self.restart_alone(key, now);
    }

    /// Restarts only this child. If the supervisor is busy, that start is out of turn.
    pub(super) fn restart_alone(&mut self, key: ChildKey, now: Duration) {
        if self.is_idle() {
            self.activity = Activity::RestartOne { child: key };
        }
        if let Some(child) = self.visit(key) {
            child.restarts += 1;
        }
        self.start(key, now);
    }

    fn give_up(&mut self, key: ChildKey, exceeded: Exceeded, now: Duration) {
        let Some(child) = self.visit(key) else { return };
        let id = child.spec.id.clone();
        let Some(reason) = child.failures().last().map(|failed| failed.reason.clone()) else {
            return;
        };
        self.children.set_status(key, Status::Stopped);
        let limit = exceeded.limit();
        self.report(
            key,
            Report::LimitExceeded {
                id: id.clone(),
                exceeded,
            },
        );
        self.report(
            key,
            Report::Escalated {
                id: id.clone(),
                limit,
                reason: reason.clone(),
            },
        );
        self.begin_shutdown(ExitCause::Escalated { id, limit, reason }, now);
    }

    /// Notes that the run of a child ends now, for any reason. Resets the consecutive failures if
    /// the child has run long enough since the last one to count as healthy.
    pub(super) fn note_end_of_run(&mut self, key: ChildKey, now: Duration) {
        let intensity_period = self.flags.intensity.period;
        let Some(child) = self.children.get_mut(key) else {
            return;
        };
        let healthy = child
            .spec
            .backoff
            .as_ref()
            .map_or(intensity_period, |backoff| backoff.reset_after);
        child.add_run(now, healthy);
    }

    pub(super) fn discard_queue_if(
        &mut self,
        key: ChildKey,
        fate: impl FnOnce(&super::ChildSpec) -> QueueFate,
    ) {
        if self
            .visit(key)
            .is_some_and(|child| fate(&child.spec) == QueueFate::DeadLetters)
        {
            self.command(Command::DiscardQueue { child: key });
        }
    }

    pub(super) fn cancel_backoff(&mut self, key: ChildKey) {
        if let Some(pause) = self.visit(key).and_then(|child| child.pause.take()) {
            let timer = pause.timer;
            self.command(Command::CancelTimer { timer });
        }
    }

    pub(super) fn id_of(&mut self, key: ChildKey) -> std::sync::Arc<str> {
        self.visit(key)
            .map_or_else(|| "".into(), |child| child.spec.id.clone())
    }
}
