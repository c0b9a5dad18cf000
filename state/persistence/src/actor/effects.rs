//! [`Effects`]: collects a handler's writes, and the actions to run once they are durable.

use std::borrow::Cow;
use std::fmt;

use treewarden_runtime::{ActorRef, AskError, Context, Reply};

use super::deferred::Effect;
use super::event_sourced::EventSourced;
use super::host::Host;
use super::persistent::Persistent;
use crate::{Expected, Journal, Store};

/// The context of a persistent handler. It collects the events to write, and the replies and
/// messages that must wait for them.
///
/// Effects take place in the order in which they were requested, also across messages.
pub struct Effects<'c, A: EventSourced> {
    host: &'c mut dyn Host<A>,
    /// The store to which the events of this message are written.
    pub(crate) store: &'c Store,
    /// The name of the actor's journal.
    pub(crate) journal: &'c str,
    pub(super) wanted: Wanted<A>,
}

/// The writes and effects that a handler has requested.
pub(super) struct Wanted<A: EventSourced> {
    pub(super) events: Vec<A::Event>,
    /// An event that is applied but not stored.
    pub(super) transient: Option<Box<A::Event>>,
    pub(super) beside: Vec<Beside>,
    /// Whether the actor's journal is deleted after the events.
    pub(super) deletes: bool,
    /// Other journals that are deleted, before the events in `beside` are written.
    pub(super) deleted_beside: Vec<Journal>,
    pub(super) effects: Vec<Later<A::State>>,
    /// Reverts changes in memory, the last one first, if the message is rejected.
    pub(super) undo: Vec<Box<dyn FnOnce() + Send>>,
}

/// Events of another journal that are written together with those of the actor.
pub(super) struct Beside {
    pub(super) journal: Journal,
    pub(super) expected: Expected,
    pub(super) name: Cow<'static, str>,
    pub(super) version: u32,
    pub(super) payload: Vec<u8>,
    /// The events up to this sequence number are deleted. With 0, none is.
    pub(super) deletes_to: u64,
}

/// An effect that may need the state as it is after the events of its message.
pub(super) enum Later<S> {
    Ready(Effect),
    WithState(Box<dyn FnOnce(&S) -> Effect + Send>),
}

impl<'c, A: EventSourced> Effects<'c, A> {
    pub(super) fn new(host: &'c mut dyn Host<A>, journal: &'c Journal) -> Self {
        Self {
            host,
            store: journal.store(),
            journal: journal.name(),
            wanted: Wanted {
                events: Vec::new(),
                transient: None,
                beside: Vec::new(),
                deletes: false,
                deleted_beside: Vec::new(),
                effects: Vec::new(),
                undo: Vec::new(),
            },
        }
    }

    /// Writes an event. All events of one message are written atomically.
    ///
    /// If they exceed 16 MiB together or fail to encode, the message is
    /// [rejected](super#rejected-messages).
    pub fn persist(&mut self, event: A::Event) {
        self.wanted.events.push(event);
    }

    /// Applies an event that changes nothing that is stored. Not part of the public API.
    #[doc(hidden)]
    pub fn apply_transient(&mut self, event: Box<A::Event>) {
        self.wanted.transient = Some(event);
    }

    /// Writes an event to another journal, atomically with the actor's own events. Use it for
    /// queues and indexes that must not miss an event.
    ///
    /// The journal must belong to the store of this actor. Otherwise nothing of this message is
    /// written, and the actor fails with [`OtherStore`](crate::AppendError::OtherStore).
    pub fn persist_beside(
        &mut self,
        journal: &Journal,
        expected: Expected,
        event: crate::NewEvent<'_>,
    ) {
        self.wanted.beside.push(Beside {
            journal: journal.clone(),
            expected,
            name: Cow::Owned(event.name.into()),
            version: event.version,
            payload: event.payload.into(),
            deletes_to: 0,
        });
    }

    /// Appends an event of version 1 to another journal, and deletes that journal's events up to
    /// `deletes_to`, which must exist. Not part of the public API.
    #[doc(hidden)]
    pub fn append_and_trim(
        &mut self,
        journal: Journal,
        name: &'static str,
        payload: Vec<u8>,
        deletes_to: u64,
    ) {
        self.wanted.beside.push(Beside {
            journal,
            expected: Expected::Any,
            name: name.into(),
            version: 1,
            payload,
            deletes_to,
        });
    }

    /// [Deletes](Journal::delete) this actor's events, state and snapshots, atomically with the
    /// other writes of this message.
    ///
    /// The deletion comes after all events of this message, so followers still receive them. The
    /// next message finds the default state, and its first event has the sequence number 1.
    ///
    /// Queued outbox messages are still delivered. If the actor has durable timers, also call
    /// [`delete_timers`](Self::delete_timers).
    pub fn delete(&mut self) {
        self.wanted.deletes = true;
    }

    /// Deletes another journal, atomically with the actor's own events. Events that this message
    /// has [added to it](Self::persist_beside) so far are discarded, and later ones start it again.
    pub fn delete_beside(&mut self, journal: &Journal) {
        self.forget_beside(journal);
        self.wanted.deleted_beside.push(journal.clone());
    }

    /// Removes the events that this message has added to `journal` so far.
    pub(crate) fn forget_beside(&mut self, journal: &Journal) {
        let is_other = |beside: &Beside| beside.journal.name() != journal.name();
        self.wanted.beside.retain(is_other);
    }

    /// Calls `undo` if this message is rejected.
    pub(crate) fn on_rejection(&mut self, undo: impl FnOnce() + Send + 'static) {
        self.wanted.undo.push(Box::new(undo));
    }

    /// Sends a reply once everything that this actor has written so far is durable. If a write
    /// fails, the caller gets [`CrashedWhileHandling`](AskError::CrashedWhileHandling).
    pub fn reply<T: Send + 'static>(&mut self, reply: Reply<T>, answer: T) {
        self.wanted
            .effects
            .push(Later::Ready(answer_with(reply, answer)));
    }

    /// Replies like [`reply`](Self::reply), with a value that is computed from the state after the
    /// events of this message.
    pub fn reply_with<T: Send + 'static>(
        &mut self,
        reply: Reply<T>,
        answer: impl FnOnce(&A::State) -> T + Send + 'static,
    ) {
        let with_state = move |state: &A::State| answer_with(reply, answer(state));
        self.wanted
            .effects
            .push(Later::WithState(Box::new(with_state)));
    }

    /// Sends a message once everything that this actor has written so far is durable.
    ///
    /// If the mailbox is full, this effect and all later ones wait. A crash before the send loses
    /// the message, so use an outbox for messages that must arrive.
    pub fn tell<M: Send + 'static>(&mut self, to: &ActorRef<M>, message: M) {
        let to = to.clone();
        let telling = async move {
            if let Err(error) = to.tell(message).await {
                tracing::debug!(path = %to.path(), reason = ?error.map(drop), "failed to deliver a message of a persistent actor");
            }
        };
        self.wanted
            .effects
            .push(Later::Ready(Effect::Wait(Box::pin(telling))));
    }

    /// Calls a function once everything that this actor has written so far is durable. The function
    /// must not block.
    pub fn then(&mut self, function: impl FnOnce() + Send + 'static) {
        self.wanted
            .effects
            .push(Later::Ready(Effect::then(function)));
    }

    /// Returns the ordinary actor context. Operations on it take effect immediately.
    ///
    /// A persistent entity has no task or mailbox until it needs one. It gets both, and uses about
    /// 2 KB more until it is passivated, if the handler keeps a reference to the actor or uses its
    /// timers, monitors, streams, tasks or stash. Reading from the context does not have this
    /// effect.
    pub fn context(&mut self) -> &mut Context<Persistent<A>> {
        self.host.context()
    }
}

fn answer_with<T: Send + 'static>(reply: Reply<T>, answer: T) -> Effect {
    Effect::Run(Box::new(move |is_durable| {
        if is_durable {
            reply.send(answer)
        } else {
            reply.refuse(AskError::CrashedWhileHandling)
        }
    }))
}

impl<A: EventSourced> fmt::Debug for Effects<'_, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Effects")
            .field("events", &self.wanted.events.len())
            .field("effects", &self.wanted.effects.len())
            .finish_non_exhaustive()
    }
}
