//! The actors, peers and payloads that the workloads share. This file has the two actors of most rows.
//!
//! - `channel`, `on_ractor`: the same actor as a tokio task, and on ractor
//! - `listener`, `witness`: a subscriber of a topic, and a watcher of its presence
//! - `payload`, `floor`: messages of realistic types, and the least that sending them costs

use std::sync::Arc;

use treewarden::prelude::*;

use self::payload::Payload;

pub(crate) mod channel;
pub(crate) mod floor;
pub(crate) mod listener;
#[cfg(feature = "ractor")]
pub(crate) mod on_ractor;
pub(crate) mod payload;
pub(crate) mod witness;

/// The argument of a small message.
pub(crate) const WORD: &str = "a word of 18 bytes";
pub(crate) const WORD_BYTES: u64 = WORD.len() as u64;

/// A local actor that adds up the lengths of words.
pub(crate) struct Counter(pub(crate) u64);

#[treewarden::actor]
impl Counter {
    #[tell]
    pub(crate) fn add(&mut self, word: String) {
        self.0 += word.len() as u64;
    }

    #[ask]
    pub(crate) async fn length(&mut self, word: String) -> u64 {
        word.len() as u64
    }

    /// Returns the total, and resets it.
    #[ask]
    pub(crate) fn take(&mut self) -> u64 {
        std::mem::take(&mut self.0)
    }

    /// Returns the total, and stops.
    #[ask]
    pub(crate) fn finish(&mut self, cx: &mut Context<Self>) -> u64 {
        cx.stop();
        self.0
    }
}

/// Returns a [`Counter`] for a supervisor.
pub(crate) fn counter_child(id: impl Into<Arc<str>>, total: u64) -> Child {
    Child::actor(id, move |_| async move { Ok(Counter(total)) })
}

/// A counter that other nodes can call, and that also accepts payloads.
#[derive(Default)]
pub(crate) struct Sink(u64);

#[treewarden::actor(remote = "features/sink")]
impl Sink {
    #[tell]
    pub(crate) fn add(&mut self, word: String) {
        self.0 += word.len() as u64;
    }

    #[ask]
    pub(crate) fn length(&mut self, word: String) -> u64 {
        word.len() as u64
    }

    /// Returns the total, and resets it.
    #[ask]
    pub(crate) fn take(&mut self) -> u64 {
        std::mem::take(&mut self.0)
    }

    #[tell]
    pub(crate) fn put(&mut self, load: Payload) {
        self.0 += load.weight();
    }

    #[ask]
    pub(crate) fn echo(&mut self, load: Payload) -> Payload {
        load
    }

    /// Calls [`listener::received_by`] in this actor's process.
    #[ask]
    pub(crate) async fn received(&mut self, subscribers: u64) -> u64 {
        listener::received_by(subscribers).await
    }
}
