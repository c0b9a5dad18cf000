//! The forwarder of a channel. It delivers messages that found the mailbox full or that are slow to
//! decode.
//!
//! # Invariants
//!
//! * At most one forwarder runs per channel. The reader starts it for the first message that has to
//!   wait, and it stops when the backlog is empty.
//! * The reader starts it under the lock, but checks whether it is running without the lock. The
//!   reader may therefore see a stopped forwarder as running, but never a running one as stopped.
//! * It records the credit that it grants for the reader before the sender can receive the grant.
//! * It stops with its link. Its remaining messages are discarded and counted, and their asks fail.

use std::{
    collections::VecDeque,
    convert::Infallible,
    pin::{Pin, pin},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
};

use bytes::Bytes;
use tokio::sync::oneshot;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_runtime::{AskError, MessageContext, wire};

use super::{
    inlet::Waited,
    mailbox::{Mailbox, Receiver, Succession, drop_refused},
};
use crate::{
    codec::{CodecError, shared_bytes::decoding},
    counters::LinkCount,
    credit::{Returns, Window},
    frame::Frame,
    inbound::{Answering, endpoint::Endpoint, receipts::Outcome},
};
use treewarden_base::sync::MutexExt;

/// A forwarder's future. The link must poll it to completion, or drop it when the link ends.
pub(crate) type Forwarding = Pin<Box<dyn Future<Output = ()> + Send>>;

pub(super) struct Forwarder<M> {
    /// The number of the channel.
    number: u32,
    answering: Arc<Answering>,
    /// Whether the forwarder is running. It is written under the lock, and only the reader sets it.
    is_at_work: AtomicBool,
    /// The forwarder of a later actor of the name shares these, while this one may still run.
    pub(super) grants: Arc<Mutex<Grants>>,
    state: Mutex<State<M>>,
}

/// Resolves when a forwarder is gone.
pub(crate) type Ended = oneshot::Receiver<Infallible>;

pub(super) struct Grants {
    /// Credit to return for the messages that the forwarder has delivered.
    returns: Returns,
    /// Credit that the forwarder has granted and the reader has not yet collected.
    granted: Option<Window>,
}

impl Grants {
    pub(super) fn new(returns: Returns) -> Arc<Mutex<Self>> {
        let granted = None;
        Arc::new(Mutex::new(Self { returns, granted }))
    }
}

struct State<M> {
    backlog: VecDeque<Waiting<M>>,
    /// The receiver of the message that has left the backlog, and has not reached a mailbox.
    in_hand: Option<Arc<Mailbox<M>>>,
    closed: bool,
    /// Dropping it resolves [`Ended`].
    alive: Option<oneshot::Sender<Infallible>>,
}

pub(super) struct Waiting<M> {
    /// The receiver that had the name when the message arrived.
    pub(super) mailbox: Arc<Mailbox<M>>,
    pub(super) message: Message<M>,
    pub(super) context: Option<MessageContext>,
    /// Present if the message must be acknowledged.
    pub(super) outcome: Option<Arc<Outcome>>,
    pub(super) sequence: u64,
    pub(super) bytes: usize,
}

pub(super) enum Message<M> {
    Decoded {
        message: M,
        has_reply: bool,
    },
    /// A message that is too large for the reader to decode.
    Encoded(Bytes, Decode<M>),
}

type Decode<M> = fn(&[u8]) -> Result<M, CodecError>;

// Methods for the reader.
impl<M: Send + 'static> Forwarder<M> {
    pub(super) fn new(
        number: u32,
        answering: Arc<Answering>,
        grants: Arc<Mutex<Grants>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            number,
            answering,
            is_at_work: AtomicBool::new(false),
            grants,
            state: Mutex::new(State {
                backlog: VecDeque::new(),
                in_hand: None,
                closed: false,
                alive: None,
            }),
        })
    }

    /// Returns whether earlier messages may still be waiting to enter the mailbox.
    pub(super) fn is_at_work(&self) -> bool {
        self.is_at_work.load(Ordering::Acquire)
    }

    /// Adds messages to the backlog. Returns the forwarder's future if none was running.
    pub(super) fn line_up(
        self: &Arc<Self>,
        waiting: impl IntoIterator<Item = Waiting<M>>,
    ) -> Option<Forwarding> {
        let mut state = self.state.locked();
        state.backlog.extend(waiting);
        if self.is_at_work.load(Ordering::Relaxed) {
            return None;
        }
        self.is_at_work.store(true, Ordering::Relaxed);
        drop(state);
        Some(Box::pin(self.clone().forward()))
    }

    /// Returns a future for the end of a running forwarder. Its channel must be dropped for that.
    pub(super) fn ended(&self) -> Option<Ended> {
        self.is_at_work().then(|| {
            let (alive, ended) = oneshot::channel();
            self.state.locked().alive = Some(alive);
            ended
        })
    }

    /// Starts a new forwarder, which delivers nothing until the `earlier` one has ended.
    pub(super) fn start_after(self: &Arc<Self>, earlier: Ended) -> Forwarding {
        self.is_at_work.store(true, Ordering::Relaxed);
        let forwarder = self.clone();
        Box::pin(async move {
            let Err(_ended) = earlier.await;
            forwarder.forward().await;
        })
    }

    /// Returns the credit that was granted since the last call.
    pub(super) fn take_granted(&self) -> Option<Window> {
        self.grants.locked().granted.take()
    }

    /// Marks the channel as closed. `Closed` is sent as soon as the backlog is delivered.
    pub(super) fn close(&self) {
        let mut state = self.state.locked();
        state.closed = true;
        let is_empty = !self.is_at_work.load(Ordering::Relaxed);
        drop(state);
        if is_empty {
            self.say_closed();
        }
    }

    pub(super) fn grant(&self, grant: Window) {
        self.answering.send(&Frame::Credit {
            channel: self.number,
            messages: grant.messages,
            bytes: grant.bytes,
        });
    }

    fn say_closed(&self) {
        self.answering.send(&Frame::Closed {
            channel: self.number,
        });
    }
}

// The forwarding task.
impl<M: Send + 'static> Forwarder<M> {
    /// Empties the backlog into the mailbox.
    async fn forward(self: Arc<Self>) {
        loop {
            let (next, closed) = {
                let mut state = self.state.locked();
                let next = state.backlog.pop_front();
                state.in_hand = next.as_ref().map(|next| next.mailbox.clone());
                if next.is_none() {
                    // A reader that sees this store also sees all messages in the mailbox.
                    self.is_at_work.store(false, Ordering::Release);
                }
                (next, state.closed)
            };
            let Some(mut waiting) = next else {
                // `close` leaves the confirmation to a running forwarder, because `Closed` promises
                // that all messages have reached the mailbox.
                if closed {
                    self.say_closed();
                }
                return;
            };

            let mailbox = &waiting.mailbox;
            let (message, has_reply) = match waiting.message {
                Message::Decoded { message, has_reply } => (message, has_reply),
                Message::Encoded(payload, decode) => {
                    let decoded = self.decode_elsewhere(payload.clone(), decode).await;
                    let (message, has_reply) = match decoded {
                        Ok(decoded) => decoded,
                        Err(error) => {
                            Outcome::nacked(waiting.outcome);
                            mailbox.undecodable(waiting.sequence, &payload, &error);
                            self.forwarded(waiting.bytes);
                            continue;
                        }
                    };

                    // Only the decoding reveals whether the sender waits for a reply.
                    let context = waiting.context.take();
                    waiting.context = context.map(|context| context.from_elsewhere(has_reply));
                    (message, has_reply)
                }
            };

            // Credit returns only after the mailbox has taken the message, which bounds the
            // backlog.
            match &mailbox.target {
                Receiver::Actor(_) => {
                    let context = waiting.context;
                    let outcome = waiting.outcome;
                    Self::tell(
                        mailbox.clone(),
                        message,
                        context,
                        has_reply,
                        outcome,
                        waiting.sequence,
                    )
                    .await;
                }
                // An endpoint has no waiting `tell`, so the message is offered repeatedly.
                Receiver::Endpoint(endpoint) => {
                    let context = waiting.context;
                    Self::offer(
                        mailbox,
                        &**endpoint,
                        message,
                        context,
                        has_reply,
                        waiting.sequence,
                    )
                    .await;
                }
            }
            self.forwarded(waiting.bytes);
        }
    }

    /// Waits until the actor that has the name has taken or refused a message.
    async fn tell(
        mut mailbox: Arc<Mailbox<M>>,
        mut message: M,
        mut context: Option<MessageContext>,
        has_reply: bool,
        outcome: Option<Arc<Outcome>>,
        sequence: u64,
    ) {
        loop {
            if let Succession::SameType(successor) = mailbox.succession() {
                mailbox = successor;
            }
            let Receiver::Actor(actor) = &mailbox.target else {
                unreachable!("only an actor succeeds an actor");
            };

            // A withdrawn message comes back without its context, and a copy has no receipt.
            let copy = context.as_ref().map(MessageContext::once_more);
            let until = pin!(mailbox.succeeded());
            let telling = actor.tell(message, context, has_reply, &mailbox.answering, until);
            message = match telling.await {
                Waited::Withdrawn(message) => message,
                Waited::Told(Ok(())) => return,
                Waited::Told(Err(error)) => {
                    if let Some(outcome) = outcome {
                        outcome.reject(&error);
                    }
                    return mailbox.not_told(error, sequence);
                }
                Waited::Panicked => {
                    Outcome::nacked(outcome);
                    return mailbox.panicked(sequence);
                }
            };
            context = match &outcome {
                Some(outcome) => copy.map(|copy| copy.with_receipt(outcome.receipt())),
                None => copy,
            };
        }
    }

    /// Offers a message to an endpoint until it is taken or refused.
    async fn offer(
        mailbox: &Mailbox<M>,
        endpoint: &dyn Endpoint<M>,
        message: M,
        context: Option<MessageContext>,
        has_reply: bool,
        sequence: u64,
    ) {
        /// Counts a message whose link ends while it waits.
        struct Held<'a, M>(Option<M>, &'a Answering);
        impl<M> Drop for Held<'_, M> {
            fn drop(&mut self) {
                if let Some(message) = self.0.take() {
                    drop_refused(message, AskError::Disconnected);
                    self.1.counters().add(LinkCount::MessagesDiscarded, 1);
                }
            }
        }
        let mut held = Held(Some(message), &mailbox.answering);
        while let Some(message) = held.0.take() {
            held.0 = mailbox.try_tell(message, context.as_ref(), has_reply, sequence);
            match held.0 {
                Some(_) => endpoint.capacity().await,
                None => tokio::task::coop::consume_budget().await,
            }
        }
    }

    /// Decodes a message on a blocking thread. Also returns whether its sender waits for a reply.
    async fn decode_elsewhere(
        &self,
        payload: Bytes,
        decode: Decode<M>,
    ) -> Result<(M, bool), CodecError> {
        /// Counts a message whose link ends while it is being decoded.
        struct BeingDecoded<'a>(Option<&'a Answering>);
        impl Drop for BeingDecoded<'_> {
            fn drop(&mut self) {
                if let Some(answering) = self.0 {
                    answering.counters().add(LinkCount::MessagesDiscarded, 1);
                }
            }
        }
        let mut being_decoded = BeingDecoded(Some(&self.answering));
        let answering = self.answering.clone();
        let work = move || {
            let decode = || decoding(payload.clone(), || decode(&payload));
            let (decoded, has_reply) = wire::receive(answering, || wire::has_reply(decode));
            Ok((decoded?, has_reply))
        };
        let decoded = spawn_blocking(work).await;
        being_decoded.0 = None;
        decoded.unwrap_or_else(|error| Err(CodecError::Failed(error.to_string())))
    }

    /// Returns credit for a message that the forwarder has delivered or rejected.
    fn forwarded(&self, bytes: usize) {
        let mut grants = self.grants.locked();
        let Some(grant) = grants.returns.take(1, bytes) else {
            return;
        };
        // Record the grant for the reader before the sender can use it.
        let granted = grants.granted.get_or_insert(Window {
            messages: 0,
            bytes: 0,
        });
        granted.messages = granted.messages.saturating_add(grant.messages);
        granted.bytes = granted.bytes.saturating_add(grant.bytes);
        drop(grants);
        self.grant(grant);
    }
}

impl<M> Drop for Forwarder<M> {
    fn drop(&mut self) {
        let mut state = self.state.locked();
        let backlog = std::mem::take(&mut state.backlog);
        let in_hand = state.in_hand.take();
        drop(state);

        // The message in hand was counted when its future was dropped, but has no warning yet.
        self.answering
            .counters()
            .add(LinkCount::MessagesDiscarded, backlog.len() as u64);
        let messages = backlog.len() + usize::from(in_hand.is_some());
        let first = backlog.front().map(|first| &first.mailbox);
        if let Some(mailbox) = in_hand.as_ref().or(first)
            && let Receiver::Actor(actor) = &mailbox.target
        {
            tracing::warn!(
                path = %actor.path(), node = %self.answering.caller, messages,
                "messages from another node were discarded: their link ended while the mailbox was full"
            );
        }

        // The sending node fails these asks when it loses the link.
        for waiting in backlog {
            if let Message::Decoded { message, .. } = waiting.message {
                drop_refused(message, AskError::Disconnected);
            }
        }
    }
}
