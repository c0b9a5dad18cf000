//! The forwarder of a channel: puts into the mailbox what that had no room for, or what takes long to decode.
//!
//! # Rules
//!
//! * There is one at most. The reader starts it with the first message that has to wait, and it ends when the backlog is
//!   empty.
//! * The reader starts it under the lock and sees without one whether it is at work: it may be told too late that one has
//!   ended, never that one has not begun.
//! * What it gives back as credit is entered for the reader before the sender can hear of it.
//! * It ends with its link. What it had then is discarded and counted, and the askers are told.

use std::{
    collections::VecDeque,
    pin::Pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll},
};

use bytes::Bytes;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_runtime::{AskError, MessageContext, Tell, TellError, wire};

use super::mailbox::{Mailbox, Receiver, drop_refused};
use crate::{
    counters::LinkCount,
    credit::{Returns, Window},
    endpoint::Endpoint,
    inbound::Answering,
    shared_bytes::decoding,
};
use treewarden_base::sync::MutexExt;

/// Work that a channel has for its link: to be polled until it ends, or dropped with the link.
pub(crate) type Forwarding = Pin<Box<dyn Future<Output = ()> + Send>>;

pub(super) struct Forwarder<M> {
    pub(super) mailbox: Mailbox<M>,
    /// Changes under the lock, and is made true only by the reader.
    is_at_work: AtomicBool,
    state: Mutex<State<M>>,
}

struct State<M> {
    /// What the forwarder has given to the mailbox.
    returns: Returns,
    /// What it has granted since the reader last looked.
    granted: Option<Window>,
    backlog: VecDeque<Waiting<M>>,
    closed: bool,
}

pub(super) struct Waiting<M> {
    pub(super) message: Message<M>,
    pub(super) context: Option<MessageContext>,
    pub(super) sequence: u64,
    pub(super) bytes: usize,
}

pub(super) enum Message<M> {
    Decoded(M),
    /// Too long to be decoded by the reader.
    Encoded(Bytes, Decode<M>),
}

type Decode<M> = fn(&[u8]) -> Option<M>;

// What the reader uses.
impl<M: Send + 'static> Forwarder<M> {
    pub(super) fn new(mailbox: Mailbox<M>, returns: Returns) -> Arc<Self> {
        Arc::new(Self {
            mailbox,
            is_at_work: AtomicBool::new(false),
            state: Mutex::new(State {
                returns,
                granted: None,
                backlog: VecDeque::new(),
                closed: false,
            }),
        })
    }

    /// Whether something may still be in front of what the reader has.
    pub(super) fn is_at_work(&self) -> bool {
        self.is_at_work.load(Ordering::Acquire)
    }

    /// Takes over messages. Returns the work that begins with them, if none was going on.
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

    /// What was granted since this was last called.
    pub(super) fn take_granted(&self) -> Option<Window> {
        self.state.locked().granted.take()
    }

    /// Nothing more will come.
    pub(super) fn close(&self) {
        let mut state = self.state.locked();
        state.closed = true;
        let is_empty = !self.is_at_work.load(Ordering::Relaxed);
        drop(state);
        if is_empty {
            self.mailbox.say_closed();
        }
    }
}

// The work itself.
impl<M: Send + 'static> Forwarder<M> {
    /// Empties the backlog into the mailbox.
    async fn forward(self: Arc<Self>) {
        loop {
            let (next, closed) = {
                let mut state = self.state.locked();
                let next = state.backlog.pop_front();
                if next.is_none() {
                    // Everything is in the mailbox, for a reader that sees this.
                    self.is_at_work.store(false, Ordering::Release);
                }
                (next, state.closed)
            };
            let Some(mut waiting) = next else {
                if closed {
                    self.mailbox.say_closed();
                }
                return;
            };
            let message = match waiting.message {
                Message::Decoded(message) => message,
                Message::Encoded(payload, decode) => {
                    let decoded = self.decode_elsewhere(payload.clone(), decode).await;
                    let Some((message, has_reply)) = decoded else {
                        self.mailbox.undecodable(waiting.sequence, &payload);
                        self.forwarded(waiting.bytes);
                        continue;
                    };
                    let context = waiting.context.take();
                    waiting.context = context.map(|context| context.from_elsewhere(has_reply));
                    message
                }
            };
            let telling = match (&self.mailbox.target, waiting.context) {
                (Receiver::Actor(actor), None) => actor.tell(message),
                (Receiver::Actor(actor), Some(context)) => actor.tell_with(message, context),
                (Receiver::Endpoint(endpoint), context) => {
                    self.offer(&**endpoint, message, context, waiting.sequence)
                        .await;
                    self.forwarded(waiting.bytes);
                    continue;
                }
            };
            let telling = Telling {
                telling: Some(telling),
                answering: &self.mailbox.answering,
            };
            if let Err(error) = telling.await {
                self.mailbox.not_told(error, waiting.sequence);
            }
            self.forwarded(waiting.bytes);
        }
    }

    /// Offers a message to an endpoint until it is taken or refused.
    async fn offer(
        &self,
        endpoint: &dyn Endpoint<M>,
        message: M,
        context: Option<MessageContext>,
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
        let mut held = Held(Some(message), &self.mailbox.answering);
        while let Some(message) = held.0.take() {
            held.0 = self.mailbox.try_tell(message, context.as_ref(), sequence);
            match held.0 {
                Some(_) => endpoint.capacity().await,
                None => tokio::task::coop::consume_budget().await,
            }
        }
    }

    /// Decodes on a thread of the runtime that may be occupied.
    /// Returns also whether its sender waits for an answer.
    async fn decode_elsewhere(&self, payload: Bytes, decode: Decode<M>) -> Option<(M, bool)> {
        /// Counts a message whose link ends while it is being decoded.
        struct BeingDecoded<'a>(Option<&'a Answering>);
        impl Drop for BeingDecoded<'_> {
            fn drop(&mut self) {
                if let Some(answering) = self.0 {
                    answering.counters().add(LinkCount::MessagesDiscarded, 1);
                }
            }
        }
        let mut being_decoded = BeingDecoded(Some(&self.mailbox.answering));
        let answering = self.mailbox.answering.clone();
        let work = move || {
            let decode = || decoding(payload.clone(), || decode(&payload));
            let (decoded, has_reply) = wire::receive(answering, || wire::has_reply(decode));
            Some((decoded?, has_reply))
        };
        let decoded = spawn_blocking(work).await;
        being_decoded.0 = None;
        decoded.ok().flatten()
    }

    /// A message has left the forwarder's hands.
    fn forwarded(&self, bytes: usize) {
        let mut state = self.state.locked();
        let Some(grant) = state.returns.take(1, bytes) else {
            return;
        };
        // The reader has to know of it before the sender can.
        let granted = state.granted.get_or_insert(Window {
            messages: 0,
            bytes: 0,
        });
        granted.messages = granted.messages.saturating_add(grant.messages);
        granted.bytes = granted.bytes.saturating_add(grant.bytes);
        drop(state);
        self.mailbox.grant(grant);
    }
}

/// A tell that takes its message back when it is dropped with its link, tells its asker why, and counts it.
struct Telling<'a, M: Send + 'static> {
    telling: Option<Tell<'a, M>>,
    answering: &'a Answering,
}

impl<M: Send + 'static> Future for Telling<'_, M> {
    type Output = Result<(), TellError<M>>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let telling = self
            .telling
            .as_mut()
            .expect("a tell is not polled after it has ended");
        let polled = Pin::new(telling).poll(cx);
        if polled.is_ready() {
            self.telling = None;
        }
        polled
    }
}

impl<M: Send + 'static> Drop for Telling<'_, M> {
    fn drop(&mut self) {
        if let Some(message) = self.telling.take().and_then(Tell::cancel) {
            drop_refused(message, AskError::Disconnected);
            self.answering
                .counters()
                .add(LinkCount::MessagesDiscarded, 1);
        }
    }
}

impl<M> Drop for Forwarder<M> {
    fn drop(&mut self) {
        let backlog = std::mem::take(&mut self.state.locked().backlog);
        self.mailbox
            .answering
            .counters()
            .add(LinkCount::MessagesDiscarded, backlog.len() as u64);
        // Their askers have heard that the link is lost.
        for waiting in backlog {
            if let Message::Decoded(message) = waiting.message {
                drop_refused(message, AskError::Disconnected);
            }
        }
    }
}
