//! The contents of a mailbox slot: a message and its context.

use std::{fmt, future::Future, num::NonZeroU64, sync::Arc, time::Duration};

use tokio::time::Instant;
use tracing::Span;

use crate::{
    base::{criticality::Criticality, dead_letter_reason::DeadLetterReason},
    mailbox::MessageHeader,
    message::{
        error::AskError,
        receipt::Receipt,
        relay::Relay,
        scope::{self, Carrier},
        with_context::Scoped,
    },
};

/// The timeout of a handler's ask that has none; see [`MessageContext::deadline_of_ask`].
const HANDLER_ASK_TIMEOUT: Duration = Duration::from_secs(600);

/// A message and its header. Without a context, the header costs one word.
pub(crate) struct Envelope<M> {
    pub(crate) message: M,
    pub(crate) header: MessageHeader<MessageContext>,
}

impl<M> Envelope<M> {
    pub(crate) fn bare(message: M) -> Self {
        Self {
            message,
            header: MessageHeader::empty(),
        }
    }

    pub(crate) fn with(message: M, context: MessageContext) -> Self {
        Self {
            message,
            header: MessageHeader::context(Some(Arc::new(context))),
        }
    }

    /// Wraps a message whose replies no handler of this node has had.
    pub(crate) fn request(message: M, context: Option<MessageContext>) -> Self {
        Self {
            message,
            header: MessageHeader::request(context.map(Arc::new)),
        }
    }

    /// Returns the criticality of the message.
    pub(crate) fn criticality(&self) -> Criticality {
        let context = self.header.get();
        context.map_or_else(Criticality::default, |context| context.criticality)
    }

    /// Marks the message to be discarded when it is dequeued.
    pub(crate) fn mark_discarded(&mut self, reason: DeadLetterReason) {
        // The context may be shared with asks that inherited it; then this makes a copy.
        self.header
            .change_context(|context| Arc::make_mut(context).discard_reason = Some(reason));
    }
}

impl<M: Send + 'static> Envelope<M> {
    /// Drops a message that no handler gets, and fails its asks with `error`. A request with a
    /// [`Relay`] returns to its asker instead, if the cause is that its actor has stopped.
    pub(crate) fn give_up(self, error: AskError, carrier: Carrier) {
        let can_return = error == AskError::Dead && self.header.is_request();
        let relay = self.header.get().and_then(|context| context.relay.as_ref());
        match relay {
            Some(relay) if can_return => relay.give_back(Box::new(self.message)),
            _ => scope::discarding_message(error, carrier, || drop(self)),
        }
    }
}

/// Adds the sender's span to a message that has none.
pub(crate) fn attach_span(header: &mut MessageHeader<MessageContext>) {
    if header.get().is_some_and(|context| context.span.is_some()) {
        return;
    }

    // A handler's tell passes on the span that the handler has received. With the current span,
    // an endless chain of tells would nest its spans without a limit.
    let received = scope::inherited().and_then(|context| context.span.clone());
    let Some(span) = received.or_else(current_span) else {
        return;
    };

    header.change_context(|context| context.set_span(span));
}

fn current_span() -> Option<Arc<Span>> {
    let span = Span::current();
    (!span.is_disabled()).then(|| Arc::new(span))
}

impl<M> From<M> for Envelope<M> {
    fn from(message: M) -> Self {
        Self::bare(message)
    }
}

/// Optional metadata of a message: deadline, criticality, attempt number, request id, trace parent,
/// receipt.
///
/// A message without it costs one null word. Asks made in a handler inherit the context of the
/// current message without its deadline; see [`Ask::context`](crate::Ask::context).
#[derive(Default)]
pub struct MessageContext {
    deadline: Option<Instant>,
    /// Whether a handler has inherited this context from a message that had a deadline.
    had_deadline: bool,
    criticality: Criticality,
    attempt: u32,
    request_id: Option<NonZeroU64>,
    trace_parent: Option<Arc<str>>,
    trace_state: Option<Arc<str>>,
    /// The sender's span; see [`SystemBuilder::propagate_spans`](crate::SystemBuilder).
    span: Option<Arc<Span>>,
    sender: Sender,
    /// Notified of the message's outcome.
    receipt: Option<Receipt>,
    /// Takes this request back if its actor stops before it is handled.
    relay: Option<Arc<Relay>>,
    /// Set only on monitor and timer messages. Releases the reserved slot when the message is
    /// dequeued.
    pub(crate) reservation: Option<ReservationGuard>,
    /// Set by a mailbox that shed or displaced the message, which is then discarded when it is
    /// dequeued.
    pub(crate) discard_reason: Option<DeadLetterReason>,
}

/// Whether the sender waits for the message. If it does, its span encloses the handler's span.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Sender {
    /// The sender does not wait.
    #[default]
    Tells,
    /// The sender waits for the reply.
    Asks,
    /// The sender waits for the reply on another node.
    AsksFromElsewhere,
}

/// A slot beyond the capacity of a mailbox, reserved for one message at a time.
pub(crate) trait Reservation: Send + Sync {
    /// Which incarnation the message is for.
    fn incarnation(&self) -> u64;
    /// Whether it was cancelled. The run loop asks once, when it takes the message, and passes the
    /// number of messages that its actor has handled.
    fn is_void(&self, _handled: u64) -> bool {
        false
    }
    /// Whether the next incarnation handles the message, if it is left in the stash at a recycling.
    fn outlasts_recycling(&self) -> bool {
        true
    }
    fn is_of_timer(&self) -> bool {
        false
    }
    /// The message has left the mailbox.
    fn release(self: Arc<Self>);
}

/// Stored in the context of a message with a reserved slot. Dropping it releases the slot.
pub(crate) struct ReservationGuard(pub(crate) Arc<dyn Reservation>);

impl Drop for ReservationGuard {
    fn drop(&mut self) {
        self.0.clone().release();
    }
}

impl MessageContext {
    /// An empty context.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets a deadline. After the deadline, the message becomes a dead letter instead of being
    /// handled. A handler that has started is not limited by it.
    pub fn with_deadline(mut self, deadline: Instant) -> Self {
        self.deadline = Some(deadline);
        self
    }

    /// Sets the criticality.
    pub fn with_criticality(mut self, criticality: Criticality) -> Self {
        self.criticality = criticality;
        self
    }

    /// Sets the attempt number. The first `attempt` is 0.
    pub fn with_attempt(mut self, attempt: u32) -> Self {
        self.attempt = attempt;
        self
    }

    /// Sets the request ID.
    pub fn with_request_id(mut self, id: NonZeroU64) -> Self {
        self.request_id = Some(id);
        self
    }

    /// Sets the W3C `traceparent`.
    pub fn with_trace_parent(mut self, parent: impl Into<Arc<str>>) -> Self {
        self.trace_parent = Some(parent.into());
        self
    }

    /// Sets the W3C `tracestate` that accompanies the trace parent, from the values of its headers.
    ///
    /// Entries beyond 512 bytes are dropped. The state is inherited within this process, and is not
    /// sent to other nodes.
    pub fn with_trace_state<'a>(mut self, headers: impl IntoIterator<Item = &'a str>) -> Self {
        let entries = headers.into_iter().flat_map(|header| header.split(','));
        let mut state = String::new();
        for entry in entries.map(str::trim).filter(|entry| !entry.is_empty()) {
            let separator = if state.is_empty() { "" } else { "," };
            if state.len() + separator.len() + entry.len() > 512 {
                break;
            }
            state.extend([separator, entry]);
        }
        self.trace_state = (!state.is_empty()).then(|| state.into());
        self
    }

    /// Adds a receipt, which is notified of the message's outcome. An earlier receipt is notified
    /// that the message was not handled.
    pub fn with_receipt(mut self, receipt: Receipt) -> Self {
        self.receipt = Some(receipt);
        self
    }

    /// Runs `future` as a part of the request that this context describes: asks that are first
    /// polled in it inherit the context, as those in the handler of a message do. Use it for
    /// requests that do not originate in a message, and for tasks that a handler spawns:
    ///
    /// ```
    /// # use treewarden_runtime::{ActorRef, MessageContext, Reply};
    /// # fn later(store: ActorRef<Reply<u64>>) {
    /// // In a handler.
    /// let context = MessageContext::inherited().unwrap_or_default();
    /// tokio::spawn(context.scope(async move { store.ask(|reply| reply).await }));
    /// # }
    /// ```
    pub fn scope<F: Future>(self, future: F) -> impl Future<Output = F::Output> {
        Scoped::new(Some(Arc::new(self)), future)
    }

    /// Marks the message as coming from another node, and records whether its sender waits for a
    /// reply.
    #[doc(hidden)]
    pub fn from_elsewhere(mut self, has_reply: bool) -> Self {
        self.sender = if has_reply {
            Sender::AsksFromElsewhere
        } else {
            Sender::Tells
        };
        self
    }

    /// Returns a copy of the context for another delivery attempt of the same message.
    #[doc(hidden)]
    pub fn once_more(&self) -> Self {
        Self {
            sender: self.sender,
            relay: self.relay.clone(),
            ..self.clone()
        }
    }

    /// Lets the request of an ask with this context return to `relay`.
    #[doc(hidden)]
    pub fn with_relay(mut self, relay: Arc<Relay>) -> Self {
        self.relay = Some(relay);
        self
    }

    /// Returns whether the context exists only to hold a relay, so the sender has given none.
    pub(crate) fn is_only_relay(&self) -> bool {
        self.relay.is_some()
            && self.deadline.is_none()
            && !self.had_deadline
            && !self.describes_request()
    }

    /// Returns the tag of the receipt, if it has one of this type.
    #[doc(hidden)]
    pub fn receipt_tag<T: Send + Sync + 'static>(&self) -> Option<Arc<T>> {
        self.receipt.as_ref()?.tag.clone()?.downcast().ok()
    }

    pub(crate) fn has_receipt(&self) -> bool {
        self.receipt.is_some()
    }

    pub(crate) fn span(&self) -> Option<&Span> {
        self.span.as_deref()
    }

    fn set_span(self: &mut Arc<Self>, span: Arc<Span>) {
        // A shared context is cloned here, which resets its sender.
        let sender = self.sender;
        let context = Arc::make_mut(self);
        context.sender = sender;
        context.span = Some(span);
    }

    pub(crate) fn sender(&self) -> Sender {
        self.sender
    }

    /// Returns the context for an ask. It is marked as an ask only if it has a trace parent, so
    /// that untraced asks need no copy.
    pub(crate) fn of_ask(mut self: Arc<Self>) -> Arc<Self> {
        // The asker may have entered further spans inside the one that it has received.
        if self.span.is_some()
            && let Some(span) = current_span()
        {
            self.set_span(span);
        }

        if self.sender == Sender::Asks || self.trace_parent.is_none() {
            return self;
        }
        Arc::make_mut(&mut self).sender = Sender::Asks;
        self
    }

    /// Returns the context for asks that this message's handler makes inside the span with trace
    /// parent `span`.
    pub(crate) fn within(&self, span: Arc<str>) -> Arc<Self> {
        let mut context = self.inheritable();
        context.trace_parent = Some(span);
        context.sender = Sender::Asks;
        Arc::new(context)
    }

    /// Returns the context that the handler's asks and tasks inherit.
    pub(crate) fn inherited_context(self: &Arc<Self>) -> Option<Arc<Self>> {
        thread_local! {
            /// Saves an allocation for each ask that has only a timeout.
            static AFTER_TIMEOUT: Arc<MessageContext> = Arc::new(MessageContext {
                had_deadline: true,
                ..MessageContext::default()
            });
        }

        if self.is_only_relay() {
            return None;
        }
        Some(match self.deadline {
            Some(_) if !self.describes_request() => AFTER_TIMEOUT.with(Arc::clone),
            None if self.receipt.is_none() && self.relay.is_none() => self.clone(),
            _ => Arc::new(self.inheritable()),
        })
    }

    /// Returns a copy without the receipt and the deadline, which apply only to this message. A
    /// handler that inherited the deadline could be cut off between two of its steps.
    fn inheritable(&self) -> Self {
        Self {
            had_deadline: self.had_deadline || self.deadline.is_some(),
            deadline: None,
            ..self.clone()
        }
    }

    /// Returns whether the context has anything to inherit.
    fn describes_request(&self) -> bool {
        self.criticality != Criticality::Default
            || self.attempt != 0
            || self.request_id.is_some()
            || self.trace_parent.is_some()
            || self.trace_state.is_some()
            || self.span.is_some()
    }

    /// Returns the deadline of an ask that has this context, and `own` as its own deadline.
    ///
    /// A caller that has set a timeout does not expect handlers to wait for each other forever, so
    /// their asks get a generous timeout if they have none.
    #[doc(hidden)]
    pub fn deadline_of_ask(&self, own: Option<Instant>) -> Option<Instant> {
        let earliest = own.into_iter().chain(self.deadline).min();
        earliest.or_else(|| {
            self.had_deadline
                .then(|| Instant::now() + HANDLER_ASK_TIMEOUT)
        })
    }

    /// Returns the context for this message when it is deferred. The receipt moves to the result,
    /// so other holders of the old context can no longer settle it.
    pub(crate) fn put_aside(self: Arc<Self>) -> Arc<Self> {
        match &self.receipt {
            None => self,
            Some(receipt) => Arc::new(Self {
                receipt: Some(receipt.take()),
                sender: self.sender,
                ..(*self).clone()
            }),
        }
    }

    /// Returns the context without its reservation, or `None` if it held nothing but a reservation.
    pub(crate) fn without_reservation(self: Arc<Self>) -> Option<Arc<Self>> {
        if self.reservation.is_none() {
            return Some(self);
        }
        let is_bare = self.deadline.is_none() && !self.describes_request();
        (!is_bare).then(|| Arc::new((*self).clone()))
    }

    /// Reports the message's outcome to its receipt, if it has one that is not yet settled.
    pub(crate) fn settle(&self, handled: bool) {
        if let Some(receipt) = &self.receipt {
            receipt.settle(handled);
        }
    }

    /// Returns the context that an ask would inherit here: that of the message whose handler is
    /// being polled on this thread, without its deadline.
    ///
    /// Returns `None` outside a handler, or if the message has no context. Use it to forward a
    /// request by other means than an ask.
    pub fn inherited() -> Option<Self> {
        scope::inherited().map(|context| (*context).clone())
    }

    /// Returns the deadline of the message.
    pub fn deadline(&self) -> Option<Instant> {
        self.deadline
    }

    /// Returns the criticality of the message.
    pub fn criticality(&self) -> Criticality {
        self.criticality
    }

    /// Which attempt this is; the first is 0.
    pub fn attempt(&self) -> u32 {
        self.attempt
    }

    /// The request that this message belongs to.
    pub fn request_id(&self) -> Option<NonZeroU64> {
        self.request_id
    }

    /// The W3C `traceparent` of the span that sent it.
    pub fn trace_parent(&self) -> Option<&str> {
        self.trace_parent.as_deref()
    }

    /// Returns the W3C `tracestate` of the request that the message belongs to.
    pub fn trace_state(&self) -> Option<&str> {
        self.trace_state.as_deref()
    }
}

impl Clone for MessageContext {
    /// Copies the metadata. A reserved slot, a receipt, a relay and the flag for a waiting sender
    /// stay with the original message.
    fn clone(&self) -> Self {
        Self {
            deadline: self.deadline,
            had_deadline: self.had_deadline,
            criticality: self.criticality,
            attempt: self.attempt,
            request_id: self.request_id,
            trace_parent: self.trace_parent.clone(),
            trace_state: self.trace_state.clone(),
            span: self.span.clone(),
            sender: Sender::Tells,
            receipt: None,
            relay: None,
            reservation: None,
            discard_reason: None,
        }
    }
}

impl fmt::Debug for MessageContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MessageContext")
            .field("deadline", &self.deadline)
            .field("criticality", &self.criticality)
            .field("attempt", &self.attempt)
            .field("request_id", &self.request_id)
            .field("trace_parent", &self.trace_parent)
            .finish()
    }
}
