//! A cycle of waits as users see it: in the log, in a snapshot and in the failure of an actor.

use std::{fmt, sync::Arc};

use super::{Target, waits::Wait};
use crate::message::scope::Waiter;

/// One wait of a cycle.
pub(super) struct Step {
    pub(super) waiter: Waiter,
    /// The actor that waits, or whose task waits.
    pub(super) actor: Arc<dyn Target>,
    pub(super) wait: Wait,
}

/// Waits in cycle order: each is for the waiter of the next one.
pub(super) struct Cycle(pub(super) Vec<Step>);

impl Cycle {
    /// Returns the paths in the form `/a -> /b -> /a`.
    fn paths(&self) -> String {
        let steps = self.0.iter().chain(self.0.first());
        let paths: Vec<_> = steps.map(|step| step.actor.core().path()).collect();
        paths.join(" -> ")
    }

    /// Adds this cycle to the failure of its first waiter, if that is a handler and then fails.
    pub(super) fn explain_failure(&self) {
        let first = &self.0[0];
        if matches!(first.waiter, Waiter::Actor(_)) {
            first.actor.core().note_deadlock(self.to_string());
        }
    }

    pub(super) fn warn_of_overdraft(&self) {
        tracing::warn!(
            circle = %self.paths(),
            "deadlock: {self}. A full queue of this cycle now accepts its messages beyond the \
             capacity, up to a limit. To remove the cycle, return results as replies and ask in \
             `Context::pipe`, or let one actor use `try_tell` or an unbounded mailbox"
        );
    }

    pub(super) fn warn_of_refusal(&self) {
        tracing::warn!(
            circle = %self.paths(),
            "deadlock: {self}. The queue has used up its overdraft, so the first of these messages \
             is returned to its sender (`TellError::Full` or `AskError::Refused`). Send less in one \
             handler, or give one actor an unbounded mailbox"
        );
    }

    pub(super) fn warn_of_endless_wait(&self) {
        tracing::warn!(
            circle = %self.paths(),
            "deadlock: {self}. No mailbox can end this cycle, so its actors keep waiting until an \
             ask times out, which takes a minute for one without a timeout. Let one of them use \
             `tell` instead of an ask"
        );
    }
}

impl fmt::Display for Cycle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, step) in self.0.iter().enumerate() {
            if position > 0 {
                f.write_str(", ")?;
            }
            if matches!(step.waiter, Waiter::Task { .. }) {
                f.write_str("a task of ")?;
            }

            let path = step.actor.core().path();
            let next = self.0[(position + 1) % self.0.len()].actor.core().path();
            match &step.wait {
                Wait::Capacity { .. } => write!(f, "{path} waits for capacity in {next}"),
                Wait::Reply(question) => write!(f, "{path} asks {next} ({question})"),
                Wait::Tasks { .. } => write!(f, "{path} waits for one of its tasks to end"),
                Wait::Workers(_) => write!(f, "{path} waits for a work queue of {next}"),
                Wait::Indirect { .. } => {
                    write!(f, "{path} waits for {next} through a key or a link")
                }
            }?;
        }
        Ok(())
    }
}
