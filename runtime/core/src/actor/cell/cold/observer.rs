//! Reports the events of an address to its observer, which is its supervisor.

use std::sync::Arc;

use crate::actor::{
    cell::{Core, followers::Followed},
    host::{Life, Observer, RecyclingStep},
};

impl Core {
    /// Sets the observer. Must be called before the address is hosted.
    pub(crate) fn set_observer(&self, observer: Arc<dyn Observer>) {
        self.make_cold().observer = Some(observer);
    }

    pub(in crate::actor::cell) fn forget_observer(&self) {
        let observer = self.cold().and_then(|mut cold| cold.observer.take());
        drop(observer);
    }

    fn observer(&self) -> Option<Arc<dyn Observer>> {
        self.cold().and_then(|cold| cold.observer.clone())
    }

    pub(crate) fn is_supervised(&self) -> bool {
        self.observer().is_some()
    }

    /// Returns whether a shutdown may leave this address behind.
    pub(crate) fn may_be_abandoned(&self) -> bool {
        self.observer()
            .is_some_and(|observer| observer.may_abandon())
    }

    pub(in crate::actor::cell) fn report(&self, life: Life) {
        if let Some(observer) = self.observer() {
            observer.on_life(life);
        }
    }

    /// Returns how long the current stop waits for the actor's tasks, or `None` if it sets no limit.
    pub(in crate::actor::cell) fn time_for_tasks(&self) -> Option<std::time::Duration> {
        // A supervisor's stop has its own deadline, and a drain waits without one.
        let lifecycle = self.lifecycle();
        if lifecycle.is_shutdown || !lifecycle.stops() {
            return None;
        }
        match self.observer() {
            Some(observer) => observer.time_for_tasks(),
            None => Some(crate::actor::tasks::STOP_TIME),
        }
    }

    /// Tells the observer that the cleanup of an incarnation begins.
    pub(in crate::actor::cell) fn report_stopping(&self) {
        if let Some(observer) = self.observer() {
            observer.on_stopping();
        }
    }

    #[cold]
    pub(crate) fn report_lost_results(&self) {
        if let Some(observer) = self.observer() {
            observer.on_lost_results();
        }
    }

    pub(in crate::actor::cell) fn report_recycling(&self, step: RecyclingStep) {
        if let Some(observer) = self.observer() {
            observer.on_recycling(step);
        }
    }

    /// Reports to the observer. The run loop calls this outside user code, and reads `commands`
    /// afterwards. Returns `false` if there is no observer, in which case the address has only one
    /// incarnation.
    pub(in crate::actor::cell) fn report_at_rest(&self, life: Life) -> bool {
        let Some(observer) = self.observer() else {
            return false;
        };
        self.attend(|| observer.on_life_at_rest(life));
        true
    }

    pub(in crate::actor::cell) fn report_dead_letter(&self, reason: crate::DeadLetterReason) {
        use crate::DeadLetterReason::{DroppedNewest, DroppedOldest, OverShare, Shed};
        if let DroppedNewest | DroppedOldest | OverShare | Shed = reason {
            self.tell_followers(Followed::Dropped);
        }
        if let Some(observer) = self.observer() {
            observer.on_dead_letter(reason);
        }
    }
}
