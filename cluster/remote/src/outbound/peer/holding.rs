//! Replaces the working links to a node without losing a tell.
//!
//! A *hold* [closes](super::closing) the channels with [user data](super::TargetKey::has_user_data). Their
//! senders wait until the hold ends, also if the link ends in the meantime.

use std::sync::Arc;

use tokio::time::Instant;

use super::{
    Peer,
    state::{Aftermath, Phase, State},
};

/// Holds the channels of these peers until it is dropped. A peer can have one hold at a time.
pub(crate) struct Hold(Vec<Arc<Peer>>);

impl Hold {
    /// Starts a hold, unless a channel still awaits its confirmation. Its actor is slow then, and the
    /// hold would delay the other channels in vain.
    pub(crate) fn start(peers: Vec<Arc<Peer>>) -> Option<Self> {
        let is_closing = |peer: &Arc<Peer>| {
            let mut state = peer.locked();
            let mut channels = state.channels.values_mut();
            channels.any(|channel| channel.is_closing && channel.key.has_user_data())
        };
        if peers.iter().any(is_closing) {
            return None;
        }
        peers.iter().for_each(|peer| peer.locked().hold());
        Some(Self(peers))
    }

    /// Waits until no held channel is open.
    pub(crate) async fn confirmed(&self) {
        for peer in &self.0 {
            peer.until_none(|channel| channel.is_held && channel.number.is_some())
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

impl Drop for Hold {
    fn drop(&mut self) {
        self.0.iter().for_each(Peer::end_hold);
    }
}

impl Peer {
    fn end_hold(self: &Arc<Self>) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        state.is_holding = false;
        for slot in state.slots() {
            state.channel(slot).is_held = false;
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
    fn hold(&mut self) {
        self.is_holding = true;
        for channel in self.channels.values_mut() {
            channel.is_held = channel.key.has_user_data();
        }
        if self.close_all(|channel| channel.is_held) {
            // New messages wait for the confirmations, so the route must notice a broken connection.
            self.silence.get_or_insert(0);
        }
    }
}
