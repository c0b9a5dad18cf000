//! What deadlock detection stores in an address: its last deadlock and its restart group.

use super::Deadlock;
use crate::{
    actor::{
        cell::{Core, command, lifecycle::Phase},
        deadlock::RestartGroup,
        reference::AddressState,
    },
    failure::exit::ExitReason,
};

impl Core {
    /// Records that the running handler got a message back because of this cycle.
    pub(crate) fn note_deadlock(&self, cycle: String) {
        let handled = self.handled();
        self.make_cold().colder().deadlock = Some(Box::new(Deadlock { handled, cycle }));
    }

    /// Returns the restart group that the address has joined since its last start.
    #[inline]
    pub(crate) fn restart_group(&self) -> Option<RestartGroup> {
        if self.commands() & command::IN_RESTART_GROUP == 0 {
            return None;
        }
        self.cold()?.colder.as_ref()?.restart_group
    }

    /// Joins a restart group until the next start, and returns whether the group has changed.
    pub(crate) fn join_restart_group(&self, group: RestartGroup) -> bool {
        let current = self.restart_group();
        let joined = Some(group.or_outer(current));
        self.make_cold().colder().restart_group = joined;
        self.send_command(command::IN_RESTART_GROUP);
        joined != current
    }

    /// Returns whether the actor has exited, and starts again only after `group` has stopped.
    #[cold]
    pub(crate) fn awaits_restart_of(&self, group: RestartGroup) -> bool {
        // A start that was requested earlier, or that completes a recycling, waits for nothing.
        self.restart_group() == Some(group)
            && matches!(
                self.state(),
                AddressState::Running | AddressState::Restarting
            )
            && self.commands() & command::START == 0
            && self.lifecycle().phase != Phase::Replacing
            && self.has_exited()
    }

    /// Wakes the members of its restart group that have waited for this address since its exit.
    pub(crate) fn wake_restart_group(&self) {
        if self.restart_group().is_none() {
            return;
        }

        // Between incarnations, these waits are the only resources. The check is under the lock,
        // because the next incarnation may be starting.
        let waits = {
            let mut cold = self.make_cold();
            let exit = cold.last_exit.as_ref();
            if exit.is_none_or(|exit| exit.incarnation != self.incarnation()) {
                return;
            }
            std::mem::take(&mut cold.colder().resources)
        };
        for (_, wait) in waits {
            wait.end();
        }
    }

    /// Adds the cycle to the failure of a handler that got a message back because of a deadlock.
    #[cold]
    pub(in crate::actor::cell) fn explain(&self, reason: ExitReason) -> ExitReason {
        let deadlock = self
            .cold()
            .and_then(|mut cold| cold.colder.as_mut()?.deadlock.take());
        match (reason, deadlock) {
            (ExitReason::Failed(failure), Some(deadlock)) if deadlock.handled == self.handled() => {
                ExitReason::Failed(failure.with_remark(&format!("deadlock: {}", deadlock.cycle)))
            }
            (reason, _) => reason,
        }
    }
}
