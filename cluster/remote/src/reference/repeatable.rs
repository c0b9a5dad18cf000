//! Requests that can be sent again after an attempt that was not handled. This is the internal API
//! for calls by name, and can change in any version.
//!
//! Messages need not be `Clone`, so a [`Repeatable`] has only one. A local actor gets the message
//! itself, and returns it through the [`Relay`] if it stops first. A link gets the encoding, and
//! only borrows the reply.

use std::sync::Arc;

use treewarden_runtime::{
    ActorRef, MessageContext, Reply,
    plumbing::{
        relay::{AttemptGuard, Erased, Relay},
        routing::AskTerms,
    },
    wire,
};

use super::{
    RemoteRef,
    ask::{Exchange, fail_at_once},
};
use crate::{
    error::RemoteAskError,
    message::{RemoteMessage, hand_over},
};

/// A request of type `M`. Its answer has the type that [`new`](Self::new) was called with.
pub struct Repeatable<M> {
    /// `None` once an attempt has consumed it.
    message: Option<M>,
    asker: Asker,
}

/// Closes the relay when the request ends.
struct Asker(Arc<Relay>);

impl<M: Send + 'static> Repeatable<M> {
    /// Builds the request.
    pub fn new<T: Send + 'static>(question: impl FnOnce(Reply<T>) -> M) -> Self {
        let relay = Arc::<Relay>::default();
        Self {
            message: Some(question(relay.reply())),
            asker: Asker(relay),
        }
    }

    /// Wraps the message in another one.
    pub fn map<W>(self, wrap: impl FnOnce(M) -> W) -> Repeatable<W> {
        Repeatable {
            message: self.message.map(wrap),
            asker: self.asker,
        }
    }

    /// Returns the message, unless an attempt has consumed it.
    pub fn message_mut(&mut self) -> Option<&mut M> {
        self.message.as_mut()
    }

    /// Returns whether a failed attempt can be followed by another. `restore` gets a message that
    /// a local actor has returned, which can be the content of the message that was sent.
    pub fn can_repeat(&mut self, restore: impl FnOnce(Erased) -> Option<M>) -> bool {
        if let Some(returned) = self.asker.0.take_returned() {
            self.message = restore(returned);
        }
        self.message.is_some() && !self.asker.0.is_settled()
    }

    /// Makes an attempt with an actor of this process. `guard` is dropped when the attempt ends.
    ///
    /// # Errors
    ///
    /// Fails like [`ActorRef::ask`].
    pub async fn ask_local(
        &mut self,
        actor: &ActorRef<M>,
        terms: AskTerms,
        guard: Option<AttemptGuard>,
    ) -> Result<Erased, RemoteAskError> {
        let relay = &self.asker.0;
        let context = terms.context.or_else(MessageContext::inherited);
        let context = context.unwrap_or_default().with_relay(relay.clone());

        let question = |reply| {
            relay.begin(reply, guard);
            self.message.take().expect("an attempt has a message")
        };
        let mut ask = actor.ask(question).context(context);
        if let Some(deadline) = terms.deadline {
            ask = ask.deadline(deadline);
        }
        Ok(ask.await?)
    }
}

impl<M: RemoteMessage> Repeatable<M> {
    /// Makes an attempt through a link.
    ///
    /// # Errors
    ///
    /// Fails like [`RemoteRef::ask`], and with [`RemoteAskError::NotConnected`].
    pub async fn ask_remote(
        &mut self,
        actor: &RemoteRef<M>,
        terms: AskTerms,
    ) -> Result<Erased, RemoteAskError> {
        let (exchange, context, reply) = match Exchange::begin(&actor.target, terms) {
            Ok(begun) => begun,
            Err(error) => return fail_at_once(error).await,
        };
        let relay = &self.asker.0;
        relay.begin(reply, None);

        let message = self.message.as_ref().expect("an attempt has a message");
        let mut outgoing = match wire::as_request(|| actor.target.encode(message, context, None)) {
            Ok(outgoing) => outgoing,
            Err(error) => return fail_at_once(RemoteAskError::from_encode(error)).await,
        };
        outgoing.note_errors_in(exchange.note());

        match outgoing.replies_mut() {
            [] => {
                let error = "the message does not contain its reply".into();
                return fail_at_once(RemoteAskError::Unencodable { error }).await;
            }
            [own] if !relay.is_settled() => own.sink.lend_from(relay.clone()),
            // Further replies belong to other askers. A failure is passed on to them, so the
            // request cannot be repeated.
            _ => hand_over(self.message.take()),
        }
        exchange.finish(outgoing, || {}).await
    }
}

impl Drop for Asker {
    fn drop(&mut self) {
        self.0.close();
    }
}
