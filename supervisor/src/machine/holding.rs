//! Holds, which keep a child stopped for a shutdown plan or after an abort.
//!
//! A plain `TerminateChild` follows OTP: it waits for its turn, and a restart of the child's group
//! or supervisor starts the child again. For a held child, two things differ:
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

/// How long a child is held.
#[derive(Clone, Debug)]
pub(crate) enum Hold {
    Permanent,
    /// The hold ends when the owner drops this value.
    While(Weak<()>),
}

#[derive(Debug, Default)]
pub(super) struct Holds {
    held: HashMap<ChildKey, Hold>,
    /// The children that were asked to stop ahead of their turn, each with its call.
    asked: HashMap<ChildKey, CallId>,
}

impl<H, R: Reason> Machine<H, R> {
    /// Holds a child. A `TerminateChild` with its key must follow.
    pub(crate) fn hold(&mut self, key: ChildKey, hold: Hold) {
        if self.children.get(key).is_some() {
            self.holds.held.insert(key, hold);
        }
    }

    /// Passes the hold of a removed child on to the child that restores it.
    pub(crate) fn pass_hold(&mut self, removed: ChildKey, restored: ChildKey) {
        if let Some(hold) = self.holds.held.remove(&removed) {
            self.hold(restored, hold);
        }
    }

    pub(super) fn lift_hold(&mut self, key: ChildKey) {
        if !self.holds.held.is_empty() {
            self.holds.held.remove(&key);
        }
    }

    pub(super) fn is_held(&self, key: ChildKey) -> bool {
        self.holds.held.get(&key).is_some_and(|hold| match hold {
            Hold::Permanent => true,
            Hold::While(owner) => owner.strong_count() > 0,
        })
    }

    /// Returns whether a shutdown plan holds the child. The hold of an abort is permanent.
    pub(super) fn is_held_by_plan(&self, key: ChildKey) -> bool {
        matches!(self.holds.held.get(&key), Some(Hold::While(_))) && self.is_held(key)
    }

    /// Asks a held child to stop, if the call that terminates it cannot be handled now.
    pub(super) fn stop_ahead_of_turn(&mut self, key: ChildKey, call: CallId, now: Duration) {
        if !self.is_idle() && self.is_held(key) && self.is_running(key) {
            self.holds.asked.insert(key, call);
            self.begin_stop(key, Restart::Temporary, now);
            self.command_drain(DrainCommand::StopConnections { child: key, call });
        }
    }

    /// Handles the exit of a child that may have been asked ahead of its turn.
    pub(super) fn answer_ahead_of_turn(&mut self, key: ChildKey) {
        if !self.holds.asked.is_empty()
            && let Some(call) = self.holds.asked.remove(&key)
        {
            self.close_address(key);
            self.reply(call, Ok(Answer::Done));
        }
    }
}
