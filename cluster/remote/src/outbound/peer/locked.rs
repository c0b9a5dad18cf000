//! The lock guard for the state of a peer.

use std::{
    ops::{Deref, DerefMut},
    sync::MutexGuard,
};

use super::state::State;
use crate::connection::pipe::Signals;

/// A guard whose drop releases the lock, and then wakes the link's writer if new data is queued.
pub(super) struct Locked<'p> {
    /// Always `Some` until the guard is dropped.
    pub(super) state: Option<MutexGuard<'p, State>>,
    pub(super) signals: &'p Signals,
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
        let released = self.state.take();
        if released.is_some_and(|mut state| state.queue.take_news()) {
            self.signals.work.notify_one();
        }
    }
}
