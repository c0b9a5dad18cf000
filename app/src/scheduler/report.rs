//! What an operator sees of a scheduler.

use super::{Pending, Scheduler, running_activity};
use crate::protocol::inspection::Stage;

impl Pending {
    /// Returns what a record is doing. `is_running` is false if its attempt is only waiting.
    pub(crate) fn stage(&self, id: u64, is_running: bool) -> Stage {
        match self.tried.get(&id) {
            Some(tried) if tried.is_parked => Stage::Paused,
            Some(tried) if tried.stuck.is_some() => Stage::Failing,
            Some(tried) if tried.is_in_flight && is_running => Stage::Running,
            _ if self.records.attempts(id) > 0 => Stage::Retrying,
            _ => Stage::Waiting,
        }
    }

    /// Returns whether a stuck record only waits for other deliveries or for the cluster.
    pub(crate) fn is_waiting(&self, id: u64) -> bool {
        self.tried.get(&id).is_some_and(|tried| tried.is_waiting)
    }

    /// Returns the records that have had an attempt, and are not stuck.
    pub(crate) fn unstuck(&self) -> impl Iterator<Item = u64> {
        self.tried
            .iter()
            .filter(|entry| entry.1.stuck.is_none())
            .map(|entry| *entry.0)
    }

    pub(crate) fn stuck_count(&self) -> usize {
        self.stuck
    }

    /// Returns the IDs and the last errors of the stuck records, the oldest first.
    pub(crate) fn stuck(&self) -> impl Iterator<Item = (u64, &str)> {
        let tried = self.tried.iter();
        tried.filter_map(|(&id, tried)| Some((id, tried.stuck.as_deref()?)))
    }
}

impl Scheduler {
    pub(crate) fn stage(&self, id: u64) -> Stage {
        self.pending.stage(id, self.is_running(id))
    }

    pub(crate) fn is_running(&self, id: u64) -> bool {
        self.tried.get(&id).is_some_and(|tried| tried.is_in_flight)
            && self.policy.is_running(&self.pending, id)
    }

    /// Returns whether a timer only keeps an activity pending. An operator sees it in the
    /// activity's row, and as a timer only once it has been tried.
    pub(crate) fn is_part_of_activity(&self, id: u64) -> bool {
        self.timers().name(id).and_then(running_activity).is_some() && !self.is_tried(id)
    }

    pub(crate) fn last_error(&self, id: u64) -> Option<String> {
        let stuck = || Some(self.tried.get(&id)?.stuck.as_deref()?.into());
        self.policy
            .last_error(&self.pending, id)
            .or_else(stuck)
            .or_else(|| self.attempt_error(id))
    }

    /// Returns the unfinished steps of an activity, or `None` if only an earlier owner knows them.
    pub(crate) fn open_steps(&self, id: u64) -> Option<Vec<String>> {
        let is_new = id > self.inherited.last_id;
        let open = self.policy.open_steps(&self.pending, id);
        open.or(is_new.then(Vec::new))
    }

    pub(crate) fn target(&self, id: u64) -> String {
        self.policy.target(&self.pending, id)
    }

    pub(crate) fn oldest_ms(&self) -> Option<u64> {
        self.policy.oldest_ms(&self.pending)
    }
}
