//! The receiving side of a channel, which carries one node's messages to one local mailbox.
//!
//! The reader of a link passes each message to its channel and never waits for a mailbox. If the
//! mailbox is full, the message goes to the backlog of a [forwarder], which the sender's
//! credit bounds. A slow actor therefore fills only its own window.
//!
//! Messages stay in order because there is one reader, and it bypasses the backlog only when no
//! forwarder is running. When the link ends, its forwarders stop first. Their backlogs enter the
//! mailboxes as an overdraft, or are discarded and counted. A newer link from the same node
//! therefore starts with empty backlogs.
//!
//! A channel belongs to a name. When the name passes to another actor, the messages that have not
//! entered a mailbox go to that actor, like those that are still in transit. Only a backlog that was
//! decoded as another Rust type stays with the earlier actor, and later messages do not wait for it.
//!
//! | File | Subject |
//! |---|---|
//! | `mod` | The reader's side: charges credit, decodes, and tries the mailbox |
//! | `decoder` | Runs the user's decoder, and handles the replies that it drops |
//! | `forwarder` | Messages that have to wait or are slow to decode |
//! | `mailbox` | Mailbox access for both, and the nacks sent back |
//! | `inlet` | The address of the actor, behind a trait |

mod decoder;
mod forwarder;
mod inlet;
mod mailbox;

use std::{
    any::Any,
    collections::VecDeque,
    marker::PhantomData,
    sync::{Arc, Mutex},
    time::Duration,
};

use bytes::Bytes;
use tokio::time::Instant;
use treewarden_runtime::{MessageContext, TellError, wire};

use super::{
    Answering,
    exposed::{Exposed, Holder},
    receipts::Outcome,
};
use crate::{
    codec::{CodecError, LONG_BYTES, shared_bytes::decoding},
    credit::{Overrun, ReceiveCredit, Returns, Window},
    frame::{Frame, Messages, MessagesIter, Nack, WireContext},
    message::{RemoteMessage, context_from_wire},
};
use decoder::decode;
use forwarder::{Common, Forwarder, Message, Waiting};
use inlet::Inlet;
use mailbox::{Mailbox, Succession, offering};

pub(crate) use decoder::{defer_dropped, is_deferring_dropped};
pub(crate) use forwarder::Forwarding;
pub(crate) use mailbox::{Receiver, verdict_over};

/// A type-erased channel. Call its methods inside [`Answering::importing`].
pub(crate) trait Inbound: Send {
    /// Continues with the actor that has taken over the name, if there is one. A dialer keeps a
    /// channel open across references, so even a new reference would otherwise reach the previous
    /// actor. If that takes another channel, the caller must replace this one.
    fn follow_name(&mut self) -> Option<Box<dyn Inbound>>;

    /// Delivers a batch of messages. The caller must poll a returned future.
    fn deliver_all(&mut self, messages: Messages<'_>) -> Result<Option<Forwarding>, Overrun>;

    /// Delivers one message.
    fn deliver(
        &mut self,
        payload: &[u8],
        context: Option<&WireContext<'_>>,
    ) -> Result<Option<Forwarding>, Overrun>;

    /// Delivers a reassembled message. A very large one is decoded on a blocking thread, so that it
    /// does not delay other channels.
    fn deliver_long(
        &mut self,
        payload: Vec<u8>,
        context: Option<&WireContext<'_>>,
    ) -> Result<Option<Forwarding>, Overrun>;

    /// Closes the channel. The sender is notified once all messages are in the mailbox.
    fn close(self: Box<Self>);
}

/// The forwarders of a channel, one for each Rust message type that its name has had.
type Forwarders = Vec<Arc<dyn Any + Send + Sync>>;

/// The state with which a channel starts, or continues that of an earlier actor.
pub(crate) struct Start {
    number: u32,
    holder: Option<Holder>,
    answering: Arc<Answering>,
    received: u64,
    credit: ReceiveCredit,
    returns: Returns,
    common: Arc<Mutex<Common>>,
    forwarders: Forwarders,
}

impl Start {
    /// Returns the state of a new channel, and grants its window. An endpoint has no `holder`.
    ///
    /// `refused` is the credit of the messages that were dropped before the channel had a receiver.
    /// The sender gets it back.
    pub(super) fn new(
        number: u32,
        holder: Option<Holder>,
        refused: Window,
        answering: Arc<Answering>,
    ) -> Self {
        let (credit, returns, extra) = ReceiveCredit::new(answering.window());
        let refund = (refused.messages > 0).then_some(refused);
        for grant in extra.into_iter().chain(refund) {
            answering.send(&Frame::Credit {
                channel: number,
                messages: grant.messages,
                bytes: grant.bytes,
            });
        }
        Self {
            number,
            holder,
            answering,
            received: refused.messages.into(),
            credit,
            common: Common::new(returns.clone()),
            forwarders: Vec::new(),
            returns,
        }
    }
}

/// Messages arrive as `W` and go to the mailbox as `M`: the same type, or a later version of it.
pub(crate) struct Channel<W, M> {
    /// The receiver of the messages that arrive now.
    mailbox: Arc<Mailbox<M>>,
    forwarder: Arc<Forwarder<M>>,
    /// The forwarders for other types than `M`.
    other_forwarders: Forwarders,
    arrives: PhantomData<fn(W)>,
    /// Whether the name has passed to an actor that does not take `W`.
    is_superseded: bool,
    /// The number of messages received.
    received: u64,
    credit: ReceiveCredit,
    /// Credit to return for the messages that the reader has delivered directly.
    returns: Returns,
}

/// The number of small messages that enter the mailbox in one batch. Larger batches gain little,
/// and their memory is slower to allocate.
const TOGETHER: usize = 16;

/// The metadata of a message that has been admitted but not yet decoded.
struct Arrived {
    context: Option<MessageContext>,
    /// Present if the message must be acknowledged.
    outcome: Option<Arc<Outcome>>,
    sequence: u64,
    was_forwarding: bool,
}

impl<W: RemoteMessage, M: From<W> + Send + 'static> Channel<W, M> {
    /// Numbers a message and charges its credit. Returns `None` for a delivery attempt that must
    /// not enter the mailbox, such as a duplicate.
    fn arrive(
        &mut self,
        bytes: usize,
        context: Option<&WireContext<'_>>,
    ) -> Result<Option<Arrived>, Overrun> {
        // The sender counts its messages in the same way, so a rejection can name one by this
        // number.
        let sequence = self.received;
        self.received += 1;

        // This is a batch of one message, with no bytes before its last message.
        self.charge(1, 0, bytes)?;

        // Only this reader starts a forwarder, but a running one may stop at any time.
        let was_forwarding = self.forwarder.is_at_work();
        let mut arrived = Arrived {
            context: None,
            outcome: None,
            sequence,
            was_forwarding,
        };
        let Some(wire) = context else {
            return Ok(Some(arrived));
        };

        let now = Instant::now();
        let mut context = context_from_wire(wire, now);
        if let Some(attempt) = wire.delivery {
            // A delivery always has a deadline. It determines how long duplicates are recognized.
            let deadline = now + Duration::from_micros(wire.remaining_us.unwrap_or(0));

            // The receipt acknowledges the message when its handler has returned. Without an
            // outcome, `receive` has taken care of the reply, and only the credit must be returned.
            let Some(outcome) = self.mailbox.answering.receive(attempt, deadline) else {
                self.taken(1, bytes);
                return Ok(None);
            };
            context = context.with_receipt(outcome.receipt());
            arrived.outcome = Some(outcome);
        }
        arrived.context = Some(context);
        Ok(Some(arrived))
    }

    /// Returns the reason for which a message of this size is rejected before it is decoded.
    fn refusal(&self, bytes: usize) -> Option<Nack> {
        if self.is_superseded {
            // The sender opens a new channel, whose refusal names the cause.
            return Some(Nack::Gone);
        }
        // The sender queues its first messages before it knows the limit.
        (bytes > self.mailbox.answering.message_bytes_max).then_some(Nack::TooHeavy)
    }

    /// Charges messages to the sender's credit. `last` is the size of the last message in bytes,
    /// and `before_last` is the total size of the others.
    fn charge(&mut self, messages: u32, before_last: usize, last: usize) -> Result<(), Overrun> {
        let charged = self.credit.receive(messages, before_last, last);
        charged.or_else(|Overrun| {
            let granted = self.forwarder.take_granted();
            self.credit.granted(granted.ok_or(Overrun)?);
            self.credit.receive(messages, before_last, last)
        })
    }

    /// Decodes up to [`TOGETHER`] messages, and stops after an undecodable one. Records for each
    /// whether it has a reply.
    fn decode_some(
        messages: &mut MessagesIter<'_>,
        decoded: &mut VecDeque<M>,
        has_reply: &mut [bool; TOGETHER],
    ) -> Result<(), CodecError> {
        for (has_reply, payload) in has_reply.iter_mut().zip(messages) {
            let message;
            (message, *has_reply) = wire::has_reply(|| decode::<W, M>(payload));
            decoded.push_back(message?);
        }
        Ok(())
    }

    /// Passes decoded messages to the mailbox until it is full. The rest stay in `decoded`.
    fn hand_in(&self, actor: &dyn Inlet<M>, decoded: &mut VecDeque<M>, has_reply: &[bool]) {
        // Only this reader starts a forwarder. A running one holds earlier messages.
        if self.forwarder.is_at_work() {
            return;
        }
        let of_last = |count: usize| &has_reply[has_reply.len() - count..];
        loop {
            let told = offering(|| actor.try_tell_all(decoded, of_last(decoded.len())));

            // A message that is rejected has left `decoded`.
            let sequence = || self.received - decoded.len() as u64 - 1;
            match told {
                Some(Ok(())) => return,
                Some(Err(TellError::Full(message))) if !actor.is_full_final() => {
                    return decoded.push_front(message);
                }
                Some(Err(error)) => self.mailbox.not_told(error, sequence()),
                None => self.mailbox.panicked(sequence()),
            }
        }
    }

    pub(crate) fn new(start: Start, target: Receiver<M>) -> Self {
        // If the name returns to an earlier type, new messages must follow the backlog of that type.
        let mut other_forwarders = start.forwarders;
        let earlier = other_forwarders
            .iter()
            .position(|other| other.is::<Forwarder<M>>())
            .and_then(|place| other_forwarders.swap_remove(place).downcast().ok());
        let new_forwarder = || Forwarder::new(start.number, start.answering.clone(), start.common);

        Self {
            forwarder: earlier.unwrap_or_else(new_forwarder),
            other_forwarders,
            mailbox: Arc::new(Mailbox {
                number: start.number,
                target,
                holder: start.holder,
                answering: start.answering,
            }),
            arrives: PhantomData,
            is_superseded: false,
            received: start.received,
            credit: start.credit,
            returns: start.returns,
        }
    }

    /// Returns a channel to `actor` that continues the numbering and the credit of this one.
    fn continue_with(&mut self, actor: &dyn Exposed, holder: Holder) -> Box<dyn Inbound> {
        // The backlog is decoded for the earlier actor, so it cannot pass on.
        self.forwarder.release_credit();
        let mut forwarders = std::mem::take(&mut self.other_forwarders);
        forwarders.push(self.forwarder.clone());

        actor.open(Start {
            number: self.mailbox.number,
            holder: Some(holder),
            answering: self.mailbox.answering.clone(),
            received: self.received,
            credit: self.credit.clone(),
            returns: self.returns.clone(),
            common: self.forwarder.common.clone(),
            forwarders,
        })
    }

    /// Nacks a message without offering it to the mailbox, and returns its credit.
    fn reject(&mut self, arrived: Arrived, bytes: usize, reason: Nack) {
        Outcome::nacked(arrived.outcome);
        self.mailbox.refused(arrived.sequence, reason);
        self.taken(1, bytes);
    }

    /// Returns credit for messages that the reader has delivered or rejected directly.
    fn taken(&mut self, messages: u32, bytes: usize) {
        if let Some(grant) = self.returns.take(messages, bytes) {
            self.credit.granted(grant);
            self.forwarder.grant(grant);
        }
    }
}

impl<W: RemoteMessage, M: From<W> + Send + 'static> Inbound for Channel<W, M> {
    fn follow_name(&mut self) -> Option<Box<dyn Inbound>> {
        match self.mailbox.succession() {
            Succession::None => {}
            Succession::Incompatible => self.is_superseded = true,
            Succession::SameType(mailbox) => {
                self.mailbox = mailbox;
                self.is_superseded = false;
            }
            Succession::OtherType(actor, holder) => {
                return Some(self.continue_with(&*actor, holder));
            }
        }
        None
    }

    fn deliver_all(&mut self, messages: Messages<'_>) -> Result<Option<Forwarding>, Overrun> {
        // Batching gains nothing for one message, an endpoint takes messages only one at a time,
        // and only `deliver` rejects messages unread. The messages of a batch have no context.
        let (before_last, last) = messages.bytes();
        let bytes_max = self.mailbox.answering.message_bytes_max;
        let has_oversized = before_last + last > bytes_max
            && messages.iter().any(|payload| payload.len() > bytes_max);
        if messages.count() == 1
            || matches!(self.mailbox.target, Receiver::Endpoint(_))
            || self.is_superseded
            || has_oversized
        {
            let mut forwarding = None;
            for payload in messages {
                forwarding = self.deliver(payload, None)?.or(forwarding);
            }
            return Ok(forwarding);
        }
        self.charge(messages.count() as u32, before_last, last)?;

        // Credit is returned by encoded size. `lengths` advances by one for each message that is
        // delivered, added to the backlog or undecodable.
        let mut lengths = messages.iter().map(<[u8]>::len);
        let mut rest = messages.iter();
        let mut forwarding = None;
        let mut left = messages.count();
        let mut decoded = VecDeque::with_capacity(TOGETHER);
        while left > 0 {
            let mut has_reply = [false; TOGETHER];
            let decoding = Self::decode_some(&mut rest, &mut decoded, &mut has_reply);
            let count = decoded.len();
            left -= count;
            self.received += count as u64;
            if let Receiver::Actor(actor) = &self.mailbox.target {
                self.hand_in(&**actor, &mut decoded, &has_reply[..count]);
            }

            // The mailbox has accepted or rejected these messages. The rest go to the backlog, and
            // the forwarder returns their credit.
            let taken = count - decoded.len();
            self.taken(taken as u32, lengths.by_ref().take(taken).sum());
            if !decoded.is_empty() {
                let first = self.received - decoded.len() as u64;
                let messages = decoded.drain(..).zip(&has_reply[taken..]);
                let waiting = messages
                    .map(|(message, &has_reply)| Message::Decoded { message, has_reply })
                    .zip(first..)
                    .zip(&mut lengths);
                let waiting = waiting.map(|((message, sequence), bytes)| Waiting {
                    mailbox: self.mailbox.clone(),
                    message,
                    context: None,
                    outcome: None,
                    sequence,
                    credit: Some(bytes),
                });
                forwarding = self.forwarder.line_up(waiting).or(forwarding);
            }

            // The undecodable message comes after those that were decoded, so it is numbered last.
            if let Err(error) = decoding {
                // Only an endpoint needs the payload, and its messages are not batched.
                self.mailbox.undecodable(self.received, &[], &error);
                self.received += 1;
                self.taken(1, lengths.next().unwrap_or(0));
                left -= 1;
            }
        }
        Ok(forwarding)
    }

    fn deliver(
        &mut self,
        payload: &[u8],
        context: Option<&WireContext<'_>>,
    ) -> Result<Option<Forwarding>, Overrun> {
        let bytes = payload.len();
        let Some(mut arrived) = self.arrive(bytes, context)? else {
            return Ok(None);
        };
        if let Some(reason) = self.refusal(bytes) {
            self.reject(arrived, bytes, reason);
            return Ok(None);
        }

        let sequence = arrived.sequence;
        let (decoded, has_reply) =
            wire::has_reply(|| self.mailbox.decoding(|| decode::<W, M>(payload)));
        if let Some(context) = arrived.context.take() {
            arrived.context = Some(context.from_elsewhere(has_reply));
        }
        let message = match decoded {
            Ok(message) => message,
            Err(error) => {
                Outcome::nacked(arrived.outcome);
                self.mailbox.undecodable(sequence, payload, &error);
                self.taken(1, bytes);
                return Ok(None);
            }
        };

        // A message must not overtake the backlog. One with a receipt also goes to the forwarder,
        // because `try_tell` copies the context, and a copy has no receipt.
        let message = if arrived.was_forwarding || arrived.outcome.is_some() {
            message
        } else {
            match self
                .mailbox
                .try_tell(message, arrived.context.as_ref(), has_reply, sequence)
            {
                // The mailbox is full.
                Some(message) => message,
                None => {
                    self.taken(1, bytes);
                    return Ok(None);
                }
            }
        };
        Ok(self.forwarder.line_up([Waiting {
            mailbox: self.mailbox.clone(),
            message: Message::Decoded { message, has_reply },
            context: arrived.context,
            outcome: arrived.outcome,
            sequence,
            credit: Some(bytes),
        }]))
    }

    fn deliver_long(
        &mut self,
        payload: Vec<u8>,
        context: Option<&WireContext<'_>>,
    ) -> Result<Option<Forwarding>, Overrun> {
        // A `SharedBytes` can keep this allocation, so it must have no spare capacity.
        let payload = Bytes::from(payload.into_boxed_slice());
        let bytes = payload.len();
        if bytes < LONG_BYTES || self.is_superseded {
            return decoding(payload.clone(), || self.deliver(&payload, context));
        }
        let arrived = self.arrive(bytes, context)?;
        Ok(arrived.and_then(|arrived| {
            self.forwarder.line_up([Waiting {
                mailbox: self.mailbox.clone(),
                message: Message::Encoded(payload, decode::<W, M>),
                context: arrived.context,
                outcome: arrived.outcome,
                sequence: arrived.sequence,
                credit: Some(bytes),
            }])
        }))
    }

    fn close(self: Box<Self>) {
        self.forwarder.close();
    }
}
