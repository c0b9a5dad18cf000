//! The lock guard for the state of a peer.

use std::{
    ops::{Deref, DerefMut},
    sync::MutexGuard,
};

use super::{Peer, state::State};

/// A guard whose drop releases the lock, and then wakes the link's writer if new data is queued,
/// and the tasks that [wait](Peer::until) for a change.
pub(super) struct Locked<'p> {
    /// Always `Some` until the guard is dropped.
    pub(super) state: Option<MutexGuard<'p, State>>,
    pub(super) peer: &'p Peer,
    pub(super) wakes_waiters: bool,
}

const HELD: &str = "it is held until it is dropped";

impl Deref for Locked<'_> {
    type Target = State;

    #[inline]
    fn deref(&self) -> &State {
        self.state.as_deref().expect(HELD)
    }
}

impl DerefMut for Locked<'_> {
    #[inline]
    fn deref_mut(&mut self) -> &mut State {
        self.state.as_deref_mut().expect(HELD)
    }
}

impl Drop for Locked<'_> {
    #[inline]
    fn drop(&mut self) {
        let Some(mut state) = self.state.take() else {
            return;
        };
        let has_news = state.queue.take_news();
        let has_waiters = self.wakes_waiters && std::mem::take(&mut state.has_waiters);
        drop(state);

        if has_news {
            self.peer.signals.work.notify_one();
        }
        if has_waiters {
            self.peer.changed.notify_waiters();
        }
    }
}
