//! Closes a link that is not used, without losing or reordering a message.
//!
//! The first check that finds the link unused [closes](super::closing) its channels. A later check closes
//! the link itself. From that moment, new frames wait for the next link.

use std::sync::Arc;

use super::{Peer, state::Phase};
use crate::connection::queue::Queue;

impl Peer {
    /// Takes the next step to close the link, unless it was used since the last call.
    pub(crate) fn close_if_unused(&self) {
        let mut state = self.locked();
        if state.queue.take_used()
            || !matches!(state.phase, Phase::Open { .. })
            || !state.asks.is_empty()
            || state.releases.is_waiting()
            || !state.monitors.is_empty()
            || (state.channels.values_mut())
                .any(|channel| channel.is_closing || !channel.line.is_empty())
        {
            return;
        }
        if !state.close_all(|_| true) {
            state.phase = Phase::Dialing;
            state.queue = Queue::for_next_link();
            return;
        }
        // New messages wait for the confirmations, so the route must notice a broken connection.
        state.silence.get_or_insert(0);
    }

    /// Returns whether the link that has just ended was closed as unused. In that case, it dials
    /// again if frames are waiting.
    pub(crate) fn resume(self: &Arc<Self>) -> bool {
        let mut state = self.locked();
        if !state.queue.is_for_next_link || matches!(state.phase, Phase::Ended(_)) {
            return false;
        }
        state.queue.is_for_next_link = false;
        state.phase = Phase::Idle;
        state.failures = 0;
        state.answers.clear();
        self.stop.send_replace(None);
        if state.queue.bytes() > 0 {
            self.want_link(&mut state);
        }
        true
    }
}
