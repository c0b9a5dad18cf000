//! Replaces the working links to a node without losing a tell.
//!
//! A *pause* [closes](super::closing) the channels with [user data](super::TargetKey::has_user_data). Their
//! senders wait until the pause ends, also if the link ends in the meantime.

use std::sync::Arc;

use tokio::time::Instant;

use super::{
    Peer,
    state::{Aftermath, Phase, State},
};

/// Pauses the channels of these peers until it is dropped. A peer can have one pause at a time.
pub(crate) struct Pause(Vec<Arc<Peer>>);

impl Pause {
    /// Starts a pause, unless a channel still awaits its confirmation. Its actor is slow then, and the
    /// pause would delay the other channels in vain.
    pub(crate) fn start(peers: Vec<Arc<Peer>>) -> Option<Self> {
        let is_closing = |peer: &Arc<Peer>| {
            let mut state = peer.locked();
            let mut channels = state.channels.values_mut();
            channels.any(|channel| channel.is_closing && channel.key.has_user_data())
        };
        if peers.iter().any(is_closing) {
            return None;
        }
        peers.iter().for_each(|peer| peer.locked().pause());
        Some(Self(peers))
    }

    /// Waits until no paused channel is open.
    pub(crate) async fn confirmed(&self) {
        for peer in &self.0 {
            peer.until_none(|channel| channel.is_paused && channel.number.is_some())
                .await;
        }
    }

    /// Waits until the links that were open at `time` have ended.
    pub(crate) async fn links_ended(&self, time: Instant) {
        for peer in &self.0 {
            peer.until(|state| !matches!(state.phase, Phase::Open { since } if since <= time))
                .await;
        }
    }
}

impl Drop for Pause {
    fn drop(&mut self) {
        self.0.iter().for_each(Peer::end_pause);
    }
}

impl Peer {
    fn end_pause(self: &Arc<Self>) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        state.is_pausing = false;
        for slot in state.slots() {
            state.channel(slot).is_paused = false;
            state.serve_channel(slot, &self.config, &mut aftermath);
        }
        if !state.slot_of_number.is_empty() {
            self.want_link(&mut state);
        }
        drop(state);
        aftermath.settle();
    }
}

impl State {
    fn pause(&mut self) {
        self.is_pausing = true;
        for channel in self.channels.values_mut() {
            channel.is_paused = channel.key.has_user_data();
        }
        if self.close_all(|channel| channel.is_paused) {
            // New messages wait for the confirmations, so the route must notice a broken connection.
            self.silence.get_or_insert(0);
        }
    }
}
