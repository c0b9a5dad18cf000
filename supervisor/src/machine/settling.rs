//! The one step that every child takes when the supervisor will not start it again.

use std::time::Duration;

use super::{ChildKey, Command, ExitCause, Machine, Mark, Reason, Report, Restart, Status};

/// Why a child is not started again. Only its own end can shut its supervisor down, as in OTP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Settles {
    /// It has exited and is not to be restarted, or its restart has failed permanently.
    ByOwnEnd,
    /// A call or a group restart has stopped it, or it has declined to start.
    Otherwise,
}

impl<H, R: Reason> Machine<H, R> {
    /// Leaves a child without an incarnation: closes its address, removes the child if no call
    /// could start it again, and applies the automatic shutdown.
    pub(super) fn settle(&mut self, key: ChildKey, settles: Settles, now: Duration) {
        self.children.set_status(key, Status::Stopped);
        let Some(child) = self.children.get(key) else {
            return;
        };
        let is_removed = child.spec.restart == Restart::Temporary || self.forgets(key);
        let is_significant = child.spec.significant && settles == Settles::ByOwnEnd;
        let auto_shutdown = self.flags.auto_shutdown;
        let shuts_down = is_significant && auto_shutdown.ends_with(true, self.significant_left());
        let ended_by = shuts_down.then(|| child.spec.id.clone());

        // The report precedes the removal, which invalidates the child's key.
        if !is_removed {
            let mark = Mark::Stopped;
            self.command(Command::Mark { child: key, mark });
        }
        if let Some(id) = ended_by.clone() {
            self.report(key, Report::AutoShutdown { id });
        }
        if is_removed {
            self.remove_child(key);
        }
        if let Some(id) = ended_by {
            self.begin_shutdown(ExitCause::AutoShutdown { id }, now);
        }
    }

    /// Returns the number of significant children that run or are about to. As in OTP, those
    /// that a group restart has yet to start do not count between a failed start and its retry.
    fn significant_left(&self) -> usize {
        let present = self.children.significant_present();
        let awaiting = self.children.significant_awaiting();
        if awaiting > 0 && !self.is_starting_group() && self.is_group_retry_queued() {
            return present;
        }
        present + awaiting
    }
}
