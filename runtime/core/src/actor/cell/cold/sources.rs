//! The sources of messages that follow the state of an address: drain guards and followers.

use std::sync::{Arc, atomic::Ordering};

use super::mark;
use crate::actor::{
    cell::{
        Core,
        followers::{Followed, Follower},
        lifecycle::Input,
    },
    drain_guard,
    reference::AddressState,
};

impl Core {
    /// Returns whether the mailbox refuses messages, or is about to.
    pub(crate) fn is_stopped(&self) -> bool {
        self.is_draining() || self.state() == AddressState::Stopped
    }

    pub(crate) fn add_drain_guard(&self, signal: Arc<drain_guard::Signal>) {
        self.make_cold().colder().drain_guards.push(signal);
        self.marks.fetch_or(mark::HAS_DRAIN_GUARD, Ordering::SeqCst);
    }

    pub(crate) fn remove_drain_guard(&self, signal: &Arc<drain_guard::Signal>) {
        let mut cold = self.make_cold();
        let guards = &mut cold.colder().drain_guards;
        guards.retain(|other| !Arc::ptr_eq(other, signal));
    }

    /// Records the release of one guard, and returns whether all have released a delayed drain.
    pub(crate) fn release_drain_guard(&self, signal: &drain_guard::Signal) -> bool {
        let mut cold = self.make_cold();
        signal.has_released.store(true, Ordering::Relaxed);

        // The delay is read under the lock, because a later drain may have further guards.
        let mut guards = cold.colder().drain_guards.iter();
        self.is_drain_delayed() && guards.all(|other| other.has_released.load(Ordering::Relaxed))
    }

    /// Requests a drain that waits for the guards, and returns `false` if there are none.
    pub(in crate::actor::cell) fn delay_drain(&self, drain: Input) -> bool {
        if !self.is_draining() {
            self.tell_followers(Followed::Draining);
        }
        if !self.is_marked(mark::HAS_DRAIN_GUARD) {
            return false;
        }

        // Under the lock, a guard that is being dropped either is gone or will see the delay.
        let mut cold = self.make_cold();
        if cold.colder().drain_guards.is_empty() {
            return false;
        }
        if !self.is_draining() {
            for signal in &cold.colder().drain_guards {
                signal.has_released.store(false, Ordering::Relaxed);
            }
        }
        self.apply_delayed(drain);
        drop(cold);

        self.notify_drain_guards();
        true
    }

    #[inline]
    pub(crate) fn notify_drain_guards(&self) {
        self.tell_followers(Followed::Changed);
        if self.is_marked(mark::HAS_DRAIN_GUARD) {
            let guards = self.make_cold().colder().drain_guards.clone();
            guards.iter().for_each(|signal| signal.changed.notify_one());
        }
    }

    /// Reports the events of the address to `follower`, until that has ended.
    pub(crate) fn add_follower(&self, follower: Arc<dyn Follower>) {
        let mut cold = self.make_cold();
        cold.followers.get_or_insert_default().add(follower.clone());
        self.marks.fetch_or(mark::HAS_FOLLOWER, Ordering::SeqCst);
        drop(cold);

        // The follower has missed the events so far.
        follower.tell(if self.is_closed() {
            Followed::Gone
        } else {
            Followed::Changed
        });
    }

    pub(crate) fn note_follower_end(&self) {
        let mut cold = self.make_cold();
        let ended = cold.followers.as_mut().map(|all| all.note_end());
        cold.followers.take_if(|followers| followers.all.is_empty());
        drop(cold);
        drop(ended);
    }

    #[inline]
    pub(in crate::actor::cell) fn tell_followers(&self, event: Followed) {
        if self.is_marked(mark::HAS_FOLLOWER) {
            std::hint::cold_path();
            let followers = self.make_cold().followers.as_ref().map(|it| it.all.clone());
            for follower in followers.unwrap_or_default() {
                follower.tell(event);
            }
        }
    }
}
