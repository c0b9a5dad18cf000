//! What an operator sees of a ledger.

use super::{Kind, Ledger};
use crate::messaging::activities::records as activity;
use crate::messaging::listing::Stage;

impl Ledger {
    /// Returns what a letter is doing, and its last error if it is stuck.
    pub(in crate::messaging) fn stage(&self, id: u64) -> (Stage, Option<&str>) {
        let tried = self.tried.get(&id);
        let stage = match tried {
            Some(tried) if tried.is_parked => Stage::Paused,
            Some(tried) if tried.stuck.is_some() => Stage::Failing,
            Some(tried) if tried.is_in_flight && self.run(id).is_none_or(|it| it.is_running()) => {
                Stage::Running
            }
            _ if self.queue.attempts(id) > 0 => Stage::Retrying,
            _ => Stage::Waiting,
        };
        (stage, tried.and_then(|it| it.stuck.as_deref()))
    }

    /// Returns whether a stuck letter only waits for other deliveries or for the cluster.
    pub(in crate::messaging) fn is_waiting(&self, id: u64) -> bool {
        self.tried.get(&id).is_some_and(|tried| tried.is_waiting)
    }

    pub(in crate::messaging) fn stuck_count(&self) -> usize {
        self.stuck
    }

    /// Returns the IDs and the last errors of the stuck letters, the oldest first.
    pub(in crate::messaging) fn stuck(&self) -> impl Iterator<Item = (u64, &str)> {
        let tried = self.tried.iter();
        tried.filter_map(|(&id, tried)| Some((id, tried.stuck.as_deref()?)))
    }

    /// Names the receiver of a letter for an operator.
    pub(in crate::messaging) fn target(&self, id: u64) -> String {
        match (&self.kind, self.timer_names.get(&id), self.queue.order(id)) {
            (_, Some((entity, name)), _) => {
                format!("timer {:?} of {entity:?}", activity::TimerName::shown(name))
            }
            (Kind::Messages, _, Some(receiver)) => format!("message to {receiver:?}"),
            _ if self.kind.is_activity() => self.kind.name().into(),
            _ => format!("message in {}", self.kind.name()),
        }
    }

    /// Returns when the oldest message was sent, or when the most overdue timer was due. An
    /// activity counts only while it is neither running nor being retried.
    pub(in crate::messaging) fn oldest_ms(&self) -> Option<u64> {
        if self.kind.is_activity() {
            let oldest = self
                .queue
                .ids()
                .find(|&id| self.stage(id).0 == Stage::Waiting);
            return self.queue.queued_ms(oldest?);
        }
        if self.kind != Kind::Timers {
            return self.queue.oldest_ms();
        }
        let due = self.tried.keys().filter_map(|&id| self.queue.queued_ms(id));
        due.min()
    }
}
