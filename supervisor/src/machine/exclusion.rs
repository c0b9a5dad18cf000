//! Exclusions, which keep a child stopped for a shutdown plan or after an abort.
//!
//! A plain `TerminateChild` follows OTP: it waits for its turn, and a restart of the child's group
//! or supervisor starts the child again. For an excluded child, two things differ:
//!
//! - The restart of its group or supervisor leaves it out. A group that waits for its restart
//!   starts without it.
//! - If the supervisor is busy, that call asks the child to stop at once, and is answered at the
//!   child's exit. The call still takes its turn, which settles the child.
//!   The driver ignores the second reply.

use std::collections::HashMap;
use std::sync::Weak;
use std::time::Duration;

use super::draining::DrainCommand;
use super::{Answer, CallId, ChildKey, Machine, Reason, Restart};

/// How long a child is excluded from restarts.
#[derive(Clone, Debug)]
pub(crate) enum Exclusion {
    Permanent,
    /// The exclusion ends when the owner drops this value.
    While(Weak<()>),
}

#[derive(Debug, Default)]
pub(super) struct Exclusions {
    excluded: HashMap<ChildKey, Exclusion>,
    /// The children that were asked to stop ahead of their turn, each with its call.
    asked: HashMap<ChildKey, CallId>,
}

impl<H, R: Reason> Machine<H, R> {
    /// Excludes a child from restarts. A `TerminateChild` with its key must follow.
    pub(crate) fn exclude(&mut self, key: ChildKey, exclusion: Exclusion) {
        if self.children.get(key).is_some() {
            self.exclusions.excluded.insert(key, exclusion);
        }
    }

    /// Passes the exclusion of a removed child on to the child that restores it.
    pub(crate) fn pass_exclusion(&mut self, removed: ChildKey, restored: ChildKey) {
        if let Some(exclusion) = self.exclusions.excluded.remove(&removed) {
            self.exclude(restored, exclusion);
        }
    }

    pub(super) fn lift_exclusion(&mut self, key: ChildKey) {
        if !self.exclusions.excluded.is_empty() {
            self.exclusions.excluded.remove(&key);
        }
    }

    pub(super) fn is_excluded(&self, key: ChildKey) -> bool {
        self.exclusions
            .excluded
            .get(&key)
            .is_some_and(|exclusion| match exclusion {
                Exclusion::Permanent => true,
                Exclusion::While(owner) => owner.strong_count() > 0,
            })
    }

    /// Returns whether a shutdown plan excludes the child. The exclusion of an abort is permanent.
    pub(super) fn is_excluded_by_plan(&self, key: ChildKey) -> bool {
        matches!(
            self.exclusions.excluded.get(&key),
            Some(Exclusion::While(_))
        ) && self.is_excluded(key)
    }

    /// Asks an excluded child to stop, if the call that terminates it cannot be handled now.
    pub(super) fn stop_ahead_of_turn(&mut self, key: ChildKey, call: CallId, now: Duration) {
        if !self.is_idle() && self.is_excluded(key) && self.is_running(key) {
            self.exclusions.asked.insert(key, call);
            self.begin_stop(key, Restart::Temporary, now);
            self.command_drain(DrainCommand::StopConnections { child: key, call });
        }
    }

    /// Handles the exit of a child that may have been asked ahead of its turn.
    pub(super) fn answer_ahead_of_turn(&mut self, key: ChildKey) {
        if !self.exclusions.asked.is_empty()
            && let Some(call) = self.exclusions.asked.remove(&key)
        {
            self.close_address(key);
            self.reply(call, Ok(Answer::Done));
        }
    }
}
