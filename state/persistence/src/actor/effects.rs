//! [`Effects`]: what a handler wants to happen, once its events are durable.

use std::fmt;

use treewarden_runtime::{ActorRef, AskError, Context, Reply};

use super::event_sourced::EventSourced;
use super::held::Effect;
use super::persistent::Persistent;
use crate::{Expected, Journal, Store};

/// What a handler can use: events to write, answers and messages that wait for them, and the [`Context`] of every actor.
///
/// Effects happen in the order in which they were called for, also across messages.
pub struct Effects<'c, A: EventSourced> {
    context: &'c mut Context<Persistent<A>>,
    /// The store to which the events of this message are written.
    pub(crate) store: &'c Store,
    pub(super) wanted: Wanted<A>,
}

/// What a handler has called for.
pub(super) struct Wanted<A: EventSourced> {
    pub(super) events: Vec<A::Event>,
    pub(super) beside: Vec<Beside>,
    pub(super) effects: Vec<Later<A::State>>,
    /// Reverts changes in memory, the last one first, if the message is rejected.
    pub(super) undo: Vec<Box<dyn FnOnce() + Send>>,
}

/// Events of another journal that are written together with those of the actor.
pub(super) struct Beside {
    pub(super) journal: Journal,
    pub(super) expected: Expected,
    pub(super) name: String,
    pub(super) version: u32,
    pub(super) payload: Vec<u8>,
}

/// An effect that may need the state as it is after the events of its message.
pub(super) enum Later<S> {
    Ready(Effect),
    WithState(Box<dyn FnOnce(&S) -> Effect + Send>),
}

impl<'c, A: EventSourced> Effects<'c, A> {
    pub(super) fn new(context: &'c mut Context<Persistent<A>>, store: &'c Store) -> Self {
        Self {
            context,
            store,
            wanted: Wanted {
                events: Vec::new(),
                beside: Vec::new(),
                effects: Vec::new(),
                undo: Vec::new(),
            },
        }
    }

    /// Writes an event. All events of one message become durable together or not at all.
    pub fn persist(&mut self, event: A::Event) {
        self.wanted.events.push(event);
    }

    /// Writes an event to another journal, together with those of this actor: for queues and indexes that must not miss one.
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
            name: event.name.into(),
            version: event.version,
            payload: event.payload.into(),
        });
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

    /// Answers when everything that this actor has written so far is durable. If it can't be written, the asker gets
    /// [`CrashedWhileHandling`](AskError::CrashedWhileHandling).
    pub fn reply<T: Send + 'static>(&mut self, reply: Reply<T>, answer: T) {
        self.wanted
            .effects
            .push(Later::Ready(answer_with(reply, answer)));
    }

    /// The same with an answer made from the state after the events of this message.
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

    /// Sends a message when everything that this actor has written so far is durable. It waits for room in the mailbox, and so do the effects
    /// behind it. A crash in between loses it: what must arrive belongs into an outbox.
    pub fn tell<M: Send + 'static>(&mut self, to: &ActorRef<M>, message: M) {
        let to = to.clone();
        let telling = async move {
            if let Err(error) = to.tell(message).await {
                tracing::debug!(path = %to.path(), reason = ?error.map(drop), "an effect of a persistent actor was not delivered");
            }
        };
        self.wanted
            .effects
            .push(Later::Ready(Effect::Wait(Box::pin(telling))));
    }

    /// Calls a function when everything that this actor has written so far is durable. It must not block.
    pub fn then(&mut self, function: impl FnOnce() + Send + 'static) {
        self.wanted
            .effects
            .push(Later::Ready(Effect::then(function)));
    }

    /// The context that every actor has: its reference, the system, timers, monitors, ways to stop. What is done with it happens at once.
    pub fn context(&mut self) -> &mut Context<Persistent<A>> {
        self.context
    }
}

fn answer_with<T: Send + 'static>(reply: Reply<T>, answer: T) -> Effect {
    Effect::Run(Box::new(move |is_durable| match is_durable {
        true => reply.send(answer),
        false => reply.refuse(AskError::CrashedWhileHandling),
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
