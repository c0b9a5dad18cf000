//! Applies the failure policy to an entity, and reports its failures.

use std::sync::Arc;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::{DeadLetterReason, ExitReason, Severity, System, SystemEvent};

use super::handlers::{Done, Task, Work};
use super::lifecycle::{Deferred, Lifecycle};
use super::resident::{Resident, Stage};
use crate::contain::{self, ContainedKey};
use crate::context::EntityContext;
use crate::entity::Entity;
use crate::failures::{Recovery, is_outage};

impl<E, F, R> Lifecycle<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>>,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F,
{
    /// Handles the failure of an entity whose state is already dropped.
    ///
    /// `work` is the task that has failed. Depending on the failure policy, the entity restarts at
    /// its next message, retries after a pause, or is down and rejects messages for a period.
    #[cold]
    pub(super) fn failed(&mut self, resident: &mut Resident<E>, work: Work, reason: ExitReason) {
        let limit = self.config.failures;
        let is_permanent = matches!(&reason, ExitReason::Failed(failure) if failure.is_permanent());
        let now = Instant::now();
        let was_starting = work == Work::Starting;
        let path = self.entities().path_of(&resident.key);
        let is_outage = is_outage(&reason);

        let extra = resident.extra();
        let recovery = match work {
            // A full or unavailable storage is not the fault of the entity, so it counts neither
            // toward the failure limit nor in the metric.
            _ if is_outage => extra.failures.note_outage(was_starting),
            // A reminder has its own limit, and must not make the entity unavailable.
            Work::Reminding(_) => Recovery::Restart,
            _ => extra.failures.note(now, limit, was_starting, is_permanent),
        };
        self.metrics().failed.add(u64::from(!is_outage));

        // After `rest`, a timer calls `end_rest`. An entity that can restart at once needs that
        // call too, so that its old failures are forgotten.
        let rest = match recovery {
            Recovery::Restart => {
                resident.stage = Stage::Passivated;
                limit.within
            }
            Recovery::RetryAfter(pause) => {
                extra.rests_until = Some(now + pause);
                resident.stage = Stage::Retrying;
                pause
            }
            Recovery::Down(time) => {
                extra.rests_until = Some(now + time);
                resident.stage = Stage::Down;
                // This discards the queued messages, and rejects further ones.
                self.take_down(resident);
                time
            }
        };
        report_failure(&self.system, path, work, reason, recovery);

        let key = ContainedKey::new(resident.key.clone());
        let rest_timer = Deferred::RestFor(rest, resident.hash, key);
        self.deferred.push(rest_timer);
    }

    /// Rejects the queued and further messages of an entity that has failed too often.
    fn take_down(&mut self, resident: &mut Resident<E>) {
        self.gates().shut(resident.hash);
        self.metrics().down.add(1);
        let queue = resident.extra().take_queue();
        resident.extra().is_full = false;
        self.note_dequeued(queue.len());
        self.discard_all(queue, DeadLetterReason::Stopped);
    }

    /// Forgets the failures of an inactive entity whose shard is closing. They would keep its entry
    /// in the table, and so the shard open, until the deadline.
    pub(super) fn forget_failures(&mut self, resident: &mut Resident<E>) {
        match resident.stage {
            Stage::Idle(_) | Stage::Waiting => return,
            Stage::Down => {
                self.gates().open(resident.hash);
                self.metrics().down.subtract(1);
            }
            Stage::Passivated | Stage::Retrying => {}
        }
        resident.stage = Stage::Passivated;
        let path = || self.entities().path_of(&resident.key);
        contain::drop_value(&path, resident.extra.take());
    }

    /// Ends the pause or the downtime of a failed entity, if it is over.
    pub(super) fn end_rest(&mut self, resident: &mut Resident<E>, token: Token) {
        let now = Instant::now();
        let limit = self.config.failures;
        let extra = resident.extra();
        // It has failed again since then, and a later timer is set.
        if extra.rests_until.is_some_and(|until| now < until) {
            return;
        }
        extra.rests_until = None;
        extra.failures.forget(now, limit);
        match resident.stage {
            Stage::Down => {
                self.gates().open(resident.hash);
                self.metrics().down.subtract(1);
                resident.stage = Stage::Passivated;
            }
            Stage::Retrying => {
                resident.stage = Stage::Passivated;
                // The failures outlast the pause, and keep the entry until they are forgotten.
                let key = ContainedKey::new(resident.key.clone());
                let rest_timer = Deferred::RestFor(limit.within, resident.hash, key);
                self.deferred.push(rest_timer);
            }
            Stage::Passivated | Stage::Idle(_) | Stage::Waiting => {}
        }
        self.serve(resident, token, None);
    }
}

/// Logs the failure of an entity with its consequence, and emits the event `entity.failed`.
fn report_failure(
    system: &System,
    path: Arc<str>,
    work: Work,
    reason: ExitReason,
    recovery: Recovery,
) {
    let (phase, label) = match work {
        Work::Starting => ("while it started", None),
        Work::Handling(label) | Work::Reminding(label) => ("in a handler", Some(label)),
        Work::Ending | Work::Evicting => ("while it stopped", None),
    };
    let consequence = match recovery {
        Recovery::Restart => "its next message restarts it".into(),
        Recovery::RetryAfter(pause) => format!("it is retried in {pause:?}"),
        Recovery::Down(time) if is_outage(&reason) => {
            format!("its storage is unavailable, and it rejects messages for {time:?}")
        }
        Recovery::Down(time) => {
            format!("it failed too often and rejects messages for {time:?}")
        }
    };

    let kind = reason.kind();
    // The error is a value of the user, whose `Display` and destructor may panic.
    let described = contain::attempt(|| reason.to_string());
    contain::drop_value(&|| path.clone(), reason);
    let reason = described.unwrap_or_else(|panic| format!("its error's text panicked: {panic}"));

    tracing::warn!(%path, %reason, handling = label, "an entity failed {phase}; {consequence}");
    system.emit_event(|| {
        let text = format!("{reason}; {consequence}");
        let mut event = SystemEvent::new(path, "entity.failed", text)
            .severity(Severity::Warn)
            .reason(kind);
        event.handling = label;
        event
    });
}
