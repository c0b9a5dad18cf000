//! The sources of messages that follow the state of an address: intakes and followers.

use std::sync::{Arc, atomic::Ordering};

use super::mark;
use crate::actor::{
    cell::{
        Core,
        followers::{Followed, Follower},
        lifecycle::Input,
    },
    intake,
    reference::AddressState,
};

impl Core {
    /// Returns whether the mailbox refuses messages, or is about to.
    pub(crate) fn is_stopped(&self) -> bool {
        self.is_draining() || self.state() == AddressState::Stopped
    }

    pub(crate) fn add_intake(&self, signal: Arc<intake::Signal>) {
        self.make_cold().colder().intakes.push(signal);
        self.marks.fetch_or(mark::HAS_INTAKE, Ordering::SeqCst);
    }

    pub(crate) fn remove_intake(&self, signal: &Arc<intake::Signal>) {
        let mut cold = self.make_cold();
        let intakes = &mut cold.colder().intakes;
        intakes.retain(|other| !Arc::ptr_eq(other, signal));
    }

    /// Records the release of one intake, and returns whether all have released a held drain.
    pub(crate) fn release_intake(&self, signal: &intake::Signal) -> bool {
        let mut cold = self.make_cold();
        signal.has_released.store(true, Ordering::Relaxed);

        // The hold is read under the lock, because a later drain may have further intakes.
        let mut intakes = cold.colder().intakes.iter();
        self.is_drain_held() && intakes.all(|other| other.has_released.load(Ordering::Relaxed))
    }

    /// Requests a drain that waits for the intakes, and returns `false` if there are none.
    pub(in crate::actor::cell) fn hold_drain(&self, drain: Input) -> bool {
        if !self.is_draining() {
            self.tell_followers(Followed::Draining);
        }
        if !self.is_marked(mark::HAS_INTAKE) {
            return false;
        }

        // Under the lock, an intake that is being dropped either is gone or will see the hold.
        let mut cold = self.make_cold();
        if cold.colder().intakes.is_empty() {
            return false;
        }
        if !self.is_draining() {
            for signal in &cold.colder().intakes {
                signal.has_released.store(false, Ordering::Relaxed);
            }
        }
        self.apply_held(drain);
        drop(cold);

        self.notify_intakes();
        true
    }

    #[inline]
    pub(crate) fn notify_intakes(&self) {
        self.tell_followers(Followed::Changed);
        if self.is_marked(mark::HAS_INTAKE) {
            let intakes = self.make_cold().colder().intakes.clone();
            intakes
                .iter()
                .for_each(|signal| signal.changed.notify_one());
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
