//! The forwarder of a channel. It delivers messages that found the mailbox full or that are slow to
//! decode.
//!
//! # Invariants
//!
//! * A channel has one forwarder for each Rust message type that its name has had. The reader starts
//!   it for the first message that has to wait, and it stops when the backlog is empty.
//! * The credit of a message is returned once: when a mailbox takes it, or when the name has passed to
//!   an actor of another type. Each change of the type can therefore add one window to the backlogs.
//! * The reader starts it under the lock, but checks whether it is running without the lock. The
//!   reader may therefore see a stopped forwarder as running, but never a running one as stopped.
//! * It records the credit that it grants for the reader before the sender can receive the grant.
//! * It stops with its link, which can first let it overdraw the mailbox. Its remaining messages are
//!   discarded and counted, and their asks fail.

use std::{
    collections::VecDeque,
    ops::ControlFlow,
    pin::{Pin, pin},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
};

use bytes::Bytes;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_runtime::{AskError, MessageContext, wire};

use super::{
    inlet::{Interruption, Waited},
    mailbox::{Mailbox, Receiver, Succession, drop_refused},
};
use crate::{
    codec::{CodecError, shared_bytes::decoding},
    counters::LinkCount,
    credit::{Returns, Window},
    frame::Frame,
    inbound::{Answering, endpoint::Endpoint, exposed::Backlog, receipts::Outcome},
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
    pub(super) common: Arc<Mutex<Common>>,
    state: Mutex<State<M>>,
}

/// The state that the forwarders of one channel share.
pub(super) struct Common {
    /// Credit to return for the messages that the forwarders have delivered.
    returns: Returns,
    /// Credit that the forwarders have granted and the reader has not yet collected.
    granted: Option<Window>,
    /// The number of running forwarders.
    at_work: usize,
    is_closed: bool,
}

impl Common {
    pub(super) fn new(returns: Returns) -> Arc<Mutex<Self>> {
        Arc::new(Mutex::new(Self {
            returns,
            granted: None,
            at_work: 0,
            is_closed: false,
        }))
    }
}

struct State<M> {
    backlog: VecDeque<Waiting<M>>,
    /// The receiver of the message that has left the backlog, and has not reached a mailbox.
    in_hand: Option<Arc<Mailbox<M>>>,
    /// The [`credit`](Waiting::credit) of that message.
    credit_in_hand: Option<usize>,
}

pub(super) struct Waiting<M> {
    /// The receiver that had the name when the message arrived.
    pub(super) mailbox: Arc<Mailbox<M>>,
    pub(super) message: Message<M>,
    pub(super) context: Option<MessageContext>,
    /// Present if the message must be acknowledged.
    pub(super) outcome: Option<Arc<Outcome>>,
    pub(super) sequence: u64,
    /// Its size in bytes, until its credit is returned.
    pub(super) credit: Option<usize>,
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
        common: Arc<Mutex<Common>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            number,
            answering,
            is_at_work: AtomicBool::new(false),
            common,
            state: Mutex::new(State {
                backlog: VecDeque::new(),
                in_hand: None,
                credit_in_hand: None,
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
        let mailbox = state.backlog.front().map(|first| first.mailbox.clone());
        drop(state);
        self.common.locked().at_work += 1;

        let holder = mailbox.as_ref().and_then(|mailbox| mailbox.holder.as_ref());
        let backlog = holder.map(|holder| Backlog::begin(&self.answering.exposures, holder));
        Some(Box::pin(self.clone().forward(backlog)))
    }

    /// Returns the credit that was granted since the last call.
    pub(super) fn take_granted(&self) -> Option<Window> {
        self.common.locked().granted.take()
    }

    /// Marks the channel as closed. `Closed` is sent as soon as all its backlogs are delivered.
    pub(super) fn close(&self) {
        self.change_and_confirm(|common| common.is_closed = true);
    }

    pub(super) fn grant(&self, grant: Window) {
        self.answering.send(&Frame::Credit {
            channel: self.number,
            messages: grant.messages,
            bytes: grant.bytes,
        });
    }

    /// Changes the shared state, and sends `Closed` if that is due. This frame promises that all
    /// messages have reached their mailboxes.
    fn change_and_confirm(&self, change: impl FnOnce(&mut Common)) {
        let mut common = self.common.locked();
        change(&mut common);
        let is_due = common.is_closed && common.at_work == 0;
        drop(common);
        if is_due {
            self.answering.send(&Frame::Closed {
                channel: self.number,
            });
        }
    }

    /// Returns the credit of the messages that still wait, after the name has passed to an actor of
    /// another type. They could otherwise fill the window, and so block that actor.
    pub(super) fn release_credit(&self) {
        let mut state = self.state.locked();
        let in_hand = state.credit_in_hand.take();

        // The messages that an earlier call has released are at the front.
        let newest_first = state.backlog.iter_mut().rev();
        let sizes = newest_first.map_while(|waiting| waiting.credit.take());
        let sizes = Vec::from_iter(sizes.chain(in_hand));
        drop(state);
        self.return_credit(sizes.len() as u32, sizes.iter().sum());
    }
}

// The forwarding task.
impl<M: Send + 'static> Forwarder<M> {
    /// Empties the backlog into the mailbox.
    async fn forward(self: Arc<Self>, _backlog: Option<Backlog>) {
        loop {
            let next = {
                let mut state = self.state.locked();
                let next = state.backlog.pop_front();
                state.in_hand = next.as_ref().map(|next| next.mailbox.clone());
                state.credit_in_hand = next.as_ref().and_then(|next| next.credit);
                if next.is_none() {
                    // A reader that sees this store also sees all messages in the mailbox.
                    self.is_at_work.store(false, Ordering::Release);
                }
                next
            };
            let Some(mut waiting) = next else {
                return self.change_and_confirm(|common| common.at_work -= 1);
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
                            self.forwarded();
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
                    let telling = self.tell(
                        mailbox.clone(),
                        message,
                        context,
                        has_reply,
                        outcome,
                        waiting.sequence,
                    );
                    // The rest is discarded too, so that the actor sees no gap in the messages.
                    if telling.await.is_break() {
                        return;
                    }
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
            self.forwarded();
        }
    }

    /// Waits until the actor that has the name has taken or refused a message. Breaks if the
    /// overdraft is used up.
    async fn tell(
        &self,
        mut mailbox: Arc<Mailbox<M>>,
        mut message: M,
        mut context: Option<MessageContext>,
        has_reply: bool,
        outcome: Option<Arc<Outcome>>,
        sequence: u64,
    ) -> ControlFlow<()> {
        loop {
            if let Succession::SameType(successor) = mailbox.succession() {
                mailbox = successor;
            }
            let Receiver::Actor(actor) = &mailbox.target else {
                unreachable!("only an actor succeeds an actor");
            };

            // A withdrawn message comes back without its context, and a copy has no receipt.
            let copy = context.as_ref().map(MessageContext::once_more);
            let until = pin!(self.until_interrupted(&mailbox));
            let telling = actor.tell(message, context, has_reply, &mailbox.answering, until);
            message = match telling.await {
                Waited::Withdrawn(message) => message,
                Waited::Discarded => return ControlFlow::Break(()),
                Waited::Told(Ok(())) => return ControlFlow::Continue(()),
                Waited::Told(Err(error)) => {
                    if let Some(outcome) = outcome {
                        outcome.reject(&error);
                    }
                    mailbox.not_told(error, sequence);
                    return ControlFlow::Continue(());
                }
                Waited::Panicked => {
                    Outcome::nacked(outcome);
                    mailbox.panicked(sequence);
                    return ControlFlow::Continue(());
                }
            };
            context = match &outcome {
                Some(outcome) => copy.map(|copy| copy.with_receipt(outcome.receipt())),
                None => copy,
            };
        }
    }

    /// Waits until the name has passed to an actor that can take decoded messages, or the message may
    /// overdraw the mailbox.
    async fn until_interrupted(&self, mailbox: &Mailbox<M>) -> Interruption {
        loop {
            let added = self.answering.exposures.added.notified();
            let overdraft_started = self.answering.overdraft_started.notified();
            match mailbox.succession() {
                Succession::SameType(_) => return Interruption::Withdraw,
                // The reader learns of this only from a message, for which the sender needs credit.
                Succession::OtherType(..) => self.release_credit(),
                Succession::None | Succession::Incompatible => {}
            }
            if self.answering.must_overdraw() {
                return Interruption::Overdraw;
            }
            if let Some(holder) = &mailbox.holder
                && let Some(overdraft) =
                    holder.overdraft(&self.answering.exposures, &self.answering.caller)
            {
                return Interruption::EndDeadlock(overdraft);
            }

            tokio::select! {
                biased;
                () = added => {}
                () = overdraft_started => {}
            }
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
        struct Waiting<'a, M>(Option<M>, &'a Answering);
        impl<M> Drop for Waiting<'_, M> {
            fn drop(&mut self) {
                if let Some(message) = self.0.take() {
                    drop_refused(message, AskError::Disconnected);
                    self.1.counters().add(LinkCount::MessagesDiscarded, 1);
                }
            }
        }
        let mut waiting = Waiting(Some(message), &mailbox.answering);
        while let Some(message) = waiting.0.take() {
            waiting.0 = mailbox.try_tell(message, context.as_ref(), has_reply, sequence);
            match waiting.0 {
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
            let (decoded, has_reply) = answering.importing(|| wire::has_reply(decode));
            Ok((decoded?, has_reply))
        };
        let decoded = spawn_blocking(work).await;
        being_decoded.0 = None;
        decoded.unwrap_or_else(|error| Err(CodecError::Failed(error.to_string())))
    }

    /// Returns the credit of the message in hand, which has been delivered or rejected.
    fn forwarded(&self) {
        let credit = self.state.locked().credit_in_hand.take();
        if let Some(bytes) = credit {
            self.return_credit(1, bytes);
        }
    }

    fn return_credit(&self, messages: u32, bytes: usize) {
        let mut common = self.common.locked();
        let Some(grant) = common.returns.take(messages, bytes) else {
            return;
        };
        // Record the grant for the reader before the sender can use it.
        let granted = common.granted.get_or_insert(Window {
            messages: 0,
            bytes: 0,
        });
        granted.messages = granted.messages.saturating_add(grant.messages);
        granted.bytes = granted.bytes.saturating_add(grant.bytes);
        drop(common);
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
