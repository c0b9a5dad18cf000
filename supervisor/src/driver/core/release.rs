//! Drops the values of a child that will not start again, and reports the work that it leaves.
//!
//! A sibling may be waiting for a channel to close whose sender is in the child's closure. That
//! closure has three owners: the child's kind, the supervisor's specification, and the
//! specifications of all supervisors above. A specification is needed only to restart its
//! supervisor, so it is dropped piece by piece during that supervisor's last incarnation.

use std::sync::atomic::Ordering;

use treewarden_base::sync::MutexExt;

use super::Core;
use crate::driver::SupervisorCell;
use crate::machine::{ChildKey, Restart};

impl Core {
    /// Returns whether a child that stops now can never start again.
    pub(super) fn is_last_stop(&self, cell: &SupervisorCell, key: ChildKey) -> bool {
        let Some(child) = self.machine.child(key) else {
            return false;
        };
        let is_removed = self.is_dynamic() || child.spec().restart == Restart::Temporary;
        let returns_with_supervisor = child.is_specified && !cell.is_last.load(Ordering::SeqCst);
        (is_removed || self.machine.is_finished_with(key)) && !returns_with_supervisor
    }

    /// Drops the values of a child that is not running, if it can never start again.
    pub(super) fn release_if_last(&mut self, cell: &SupervisorCell, key: ChildKey) {
        if self.machine.is_finished_with(key) && self.is_last_stop(cell, key) {
            // The kind goes last, so that it contains and reports a panic of the closure's drop.
            self.release_specification(cell, key);
            self.with(key, |entry| entry.kind.release());
            self.machine.note_release();
        }
    }

    /// Drops the specification of a child, unless a restart of the supervisor may need it.
    pub(super) fn release_specification(&mut self, cell: &SupervisorCell, key: ChildKey) {
        self.release_removed(cell);
        if !self.unreleased.is_empty() {
            self.unreleased.remove(&key);
        }
    }

    /// Drops the specifications of all children, after the supervisor's last incarnation.
    pub(crate) fn release_specifications(&mut self) {
        self.initial.clear();
        self.factory = None;
        self.unreleased.clear();
    }

    /// In the last incarnation, drops the specifications of removed children, and indexes the rest.
    pub(super) fn release_removed(&mut self, cell: &SupervisorCell) {
        if !cell.is_last.load(Ordering::SeqCst) {
            return;
        }
        self.factory = None;
        for (child, key) in std::mem::take(&mut self.initial) {
            if let Some(key) = key.filter(|key| self.machine.child(*key).is_some()) {
                self.unreleased.insert(key, child);
            }
        }
    }

    /// Executes `CancelRestart`. A child without work of its own is reported only if work in flight
    /// has to do without it, which may turn out later.
    pub(super) fn cancel_restart(&mut self, cell: &SupervisorCell, key: ChildKey) {
        self.note_unfinished(cell, key);

        // A plan stops the child on purpose, and a failure drops the work.
        if self.machine.stop_cause().is_none() || self.stops_for_failure(cell) {
            return;
        }
        let Some(entry) = self.machine.child(key).map(|child| child.handle()) else {
            return;
        };

        // Work reaches a child through its address. A group strategy declares a dependency too.
        let has_address = entry.kind.host().is_some() || entry.supervisor().is_some();
        let may_be_used = has_address || self.machine.takes_siblings(key);
        if may_be_used && !entry.is_reported {
            cell.cancelled_restarts.locked().push(entry.path().clone());
            self.report_cancelled_restarts(cell);
        }
    }

    /// If this supervisor has work to drain, reports the children here and above that are down.
    pub(super) fn report_cancelled_restarts(&self, cell: &SupervisorCell) {
        let Some(cell) = cell.myself.upgrade().filter(|_| !self.one_shots.is_empty()) else {
            return;
        };
        for supervisor in cell.lineage() {
            let paths = std::mem::take(&mut *supervisor.cancelled_restarts.locked());
            for path in &paths {
                supervisor.log.note_unfinished(path);
            }
        }
    }

    /// Adds a child that gets no chance to finish to the shutdown report, unless it has no work.
    pub(super) fn note_unfinished(&mut self, cell: &SupervisorCell, key: ChildKey) {
        if let Some(child) = self.machine.child(key)
            && !child.handle().is_reported
            && child.spec().has_time_to_finish()
            && child.handle().kind.may_have_work()
        {
            cell.log.note_unfinished(child.handle().path());
            self.with(key, |entry| entry.is_reported = true);
        }
    }
}
