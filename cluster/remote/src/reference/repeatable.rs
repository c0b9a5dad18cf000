//! Requests that can be sent again after an attempt that was not handled. This is the internal API
//! for calls by name, and can change in any version.
//!
//! An attempt consumes its message, and messages need not be `Clone`. A [`Repeatable`] therefore
//! keeps the encoded request, and decodes a copy for each attempt. The answer to a copy goes through
//! the reply of the original, which knows how to decode it, to the reply of the current attempt.

use std::{
    marker::PhantomData,
    sync::{Arc, Mutex, Weak},
};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    AskError, Reply,
    wire::{self, Import, ReplySource, Site},
};

use crate::{
    error::RemoteAskError,
    links::Shared,
    message::{Exported, Note, RemoteMessage, encode},
    outbound::trial::tried,
};

/// An encoded request of type `M`, whose answer is a `T`.
pub struct Repeatable<M, T: Send + 'static> {
    bytes: Vec<u8>,
    site: Site,
    can_repeat: bool,
    state: Arc<Mutex<State<T>>>,
    message: PhantomData<fn() -> M>,
}

struct State<T: Send + 'static> {
    /// The number of the current attempt.
    attempt: u64,
    /// The reply for which the current attempt waits.
    reply: Option<Reply<T>>,
    /// The replies of the original message that have no answer yet.
    originals: Vec<Exported>,
}

impl<T: Send + 'static> Drop for State<T> {
    fn drop(&mut self) {
        // A dropped sink would report `Disconnected`, although no link has failed.
        for original in self.originals.drain(..) {
            original.sink.fail(AskError::NoReply, None);
        }
    }
}

impl<M: RemoteMessage, T: Send + 'static> Repeatable<M, T> {
    /// Builds and encodes the request.
    ///
    /// # Errors
    ///
    /// Fails if the request cannot be encoded, or is too large.
    pub fn new(
        links: &Shared,
        question: impl FnOnce(Reply<T>) -> M,
    ) -> Result<Self, RemoteAskError> {
        let state = Arc::new(Mutex::new(State {
            attempt: 0,
            reply: None,
            originals: Vec::new(),
        }));

        // The state will own this reply, so a strong reference would form a cycle.
        let weak = Arc::downgrade(&state);
        let original = question(Reply::from_fn(move |answer| {
            let reply = weak.upgrade().and_then(|state| state.locked().reply.take());
            match (reply, answer) {
                (Some(reply), Ok(answer)) => reply.send(answer),
                (Some(reply), Err(error)) => reply.refuse(error),
                // No attempt is waiting any more.
                (None, _) => {}
            }
        }));

        let site = links.site();

        // Encoding takes the replies out of the message, and the note marks it as an ask. No context
        // is needed, because each attempt has its own.
        let note = Some(Note::default());
        let outgoing = encode(&original, None, note, links.config.message_bytes_max, site)
            .and_then(|outgoing| tried::<M>(outgoing, site))
            .map_err(RemoteAskError::from_encode)?;
        let Some(originals) = outgoing.cold.map(|cold| cold.replies) else {
            let error = "the message does not contain its reply".into();
            return Err(RemoteAskError::Unencodable { error });
        };

        // Further replies belong to other askers. A failure is passed on to them, so the request
        // cannot be repeated.
        let can_repeat = originals.len() == 1 && has_own_reply(&state);
        state.locked().originals = originals;

        Ok(Self {
            bytes: outgoing.payload.into_vec(),
            site,
            can_repeat,
            state,
            message: PhantomData,
        })
    }

    /// Returns whether a failed attempt can be followed by another. It cannot if the request also
    /// carries the replies of other askers, because the failure is passed on to them.
    pub fn can_repeat(&self) -> bool {
        self.can_repeat
    }

    /// Returns the question for the next attempt, as `ask` takes it.
    ///
    /// # Errors
    ///
    /// Fails if the message type cannot decode its own encoding.
    pub fn attempt(
        &self,
    ) -> Result<impl FnOnce(Reply<T>) -> M + Send + Unpin + use<M, T>, RemoteAskError> {
        let mut state = self.state.locked();
        state.attempt += 1;
        let attempt = Arc::new_cyclic(|myself| Attempt {
            myself: myself.clone(),
            number: state.attempt,
            site: self.site,
            can_repeat: self.can_repeat,
            state: self.state.clone(),
        });
        drop(state);

        let copy = wire::receive(attempt, || M::decode(&self.bytes));
        let copy = Box::new(copy.map_err(RemoteAskError::from_encode)?);
        let state = self.state.clone();
        Ok(move |reply| {
            // Otherwise no answer can come, and dropping `reply` ends the ask.
            if has_own_reply(&state) {
                let earlier = state.locked().reply.replace(reply);
                drop(earlier);
            }
            *copy
        })
    }
}

/// Returns whether the reply that was passed to the question still exists. It has the only weak
/// reference to the state.
fn has_own_reply<T: Send + 'static>(state: &Arc<Mutex<State<T>>>) -> bool {
    Arc::weak_count(state) > 0
}

/// Receives the answers to one copy of the request. Its replies keep it alive, because a receiver
/// takes a dropped importer for a link that has ended.
struct Attempt<T: Send + 'static> {
    myself: Weak<Self>,
    number: u64,
    site: Site,
    can_repeat: bool,
    state: Arc<Mutex<State<T>>>,
}

impl<T: Send + 'static> Attempt<T> {
    /// Passes on the answer to the copy's reply with this number.
    fn answer(&self, reply_number: u64, answer: Result<Vec<u8>, AskError>) {
        // A copy that was never queued can be dropped after the next attempt has begun.
        let mut state = self.state.locked();
        if state.attempt != self.number {
            return;
        }

        // An error ends only this attempt, and leaves the original's reply for the next one.
        if let Err(error) = answer
            && self.can_repeat
        {
            let reply = state.reply.take();
            drop(state);
            if let Some(reply) = reply {
                reply.refuse(error);
            }
            return;
        }

        // A copy has the same reply numbers as the original, because it was decoded from its bytes.
        let is_meant = |original: &Exported| original.number == reply_number;
        let Some(position) = state.originals.iter().position(is_meant) else {
            return;
        };
        let original = state.originals.swap_remove(position).sink;
        drop(state);
        match answer {
            // If the answer does not decode, the original logs that and fails the ask.
            Ok(bytes) => _ = original.answer(bytes),
            Err(error) => original.fail(error, None),
        }
    }
}

impl<T: Send + 'static> Import for Attempt<T> {
    fn import(&self, number: u64) -> ReplySource {
        let attempt = self.myself.upgrade().expect("the decoder holds it");
        Box::new(move |answer| attempt.answer(number, answer))
    }

    fn site(&self) -> Site {
        self.site
    }
}
