//! A channel on the receiving side: messages of one node for one mailbox of this one.
//!
//! The reader of a link hands every message to its channel and goes on: it never waits for a mailbox. What the mailbox has
//! no room for goes to the backlog of a [forwarder](forwarder), which the sender's credit bounds. So a slow actor fills its
//! own window and nothing else.
//!
//! The order is kept because there is one reader, and it goes around the backlog only when no forwarder is at work. When
//! the link ends, its forwarders end first and what is in the backlogs is discarded and counted: a newer link from the
//! same node starts with nothing in front of it.
//!
//! | file | subject |
//! |---|---|
//! | here | the reader's side: what came is counted, decoded, and tried |
//! | `forwarder` | what has to wait, or takes long to decode |
//! | `mailbox` | what both do with the mailbox, and tell the sender of it |

mod forwarder;
mod mailbox;

use std::{
    collections::VecDeque,
    marker::PhantomData,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use tokio::time::Instant;
use treewarden_runtime::{ActorRef, MessageContext, TellError, wire};

use super::{
    credit::{Overrun, ReceiveCredit, Returns},
    frame::{Messages, MessagesIter, Nack, WireContext},
    inbound::Answering,
    message::{RemoteMessage, context_from_wire},
    shared_bytes::decoding,
};
use forwarder::{Forwarder, Message, Waiting};
use mailbox::Mailbox;

pub(crate) use forwarder::Forwarding;
pub(crate) use mailbox::{Receiver, verdict_over};

/// A channel, whatever its messages. Messages are delivered under the link's port for replies: [`wire::receive`].
pub(crate) trait Inbound: Send {
    /// Takes messages that came together. A future that is returned has to be polled along.
    fn deliver_all(&mut self, messages: Messages<'_>) -> Result<Option<Forwarding>, Overrun>;

    /// Takes one message.
    fn deliver(
        &mut self,
        payload: &[u8],
        context: Option<&WireContext<'_>>,
    ) -> Result<Option<Forwarding>, Overrun>;

    /// Takes one message that came in parts. It is decoded on a thread for such work if that takes long, so that nobody waits for it.
    fn deliver_long(
        &mut self,
        payload: Vec<u8>,
        context: Option<&WireContext<'_>>,
    ) -> Result<Option<Forwarding>, Overrun>;

    /// Nothing more will come. Says so to the other side when the mailbox has everything.
    fn close(self: Box<Self>);
}

/// Messages arrive as `W` and go to the mailbox as `M`: the same type, or a later version of it.
pub(crate) struct Channel<W, M> {
    /// It has the mailbox, too.
    forwarder: Arc<Forwarder<M>>,
    arrives: PhantomData<fn(W)>,
    /// Messages that have come.
    received: u64,
    credit: ReceiveCredit,
    /// What the reader itself has given to the mailbox.
    returns: Returns,
}

/// From this length on a message is not decoded by the reader, in bytes. Below it, handing it to another thread takes longer.
pub(crate) const LONG_BYTES: usize = 1024 * 1024;

/// So many short messages go into the mailbox at once. More gain little, and memory for more is not to be had as fast.
const TOGETHER: usize = 16;

/// A message that has been let in, but for its content.
struct Arrived {
    context: Option<MessageContext>,
    has_receipt: bool,
    sequence: u64,
    was_forwarding: bool,
}

impl<W: RemoteMessage, M: From<W> + Send + 'static> Channel<W, M> {
    #[inline]
    fn mailbox(&self) -> &Mailbox<M> {
        &self.forwarder.mailbox
    }

    /// Enters a message in the books. `None`: it is a copy of one that came before.
    fn arrive(
        &mut self,
        bytes: usize,
        context: Option<&WireContext<'_>>,
    ) -> Result<Option<Arrived>, Overrun> {
        let sequence = self.received;
        self.received += 1;
        self.charge(1, 0, bytes)?;
        // Nobody but this reader starts a forwarder; one that is at work may end meanwhile.
        let was_forwarding = self.forwarder.is_at_work();
        let mut arrived = Arrived {
            context: None,
            has_receipt: false,
            sequence,
            was_forwarding,
        };
        let Some(wire) = context else {
            return Ok(Some(arrived));
        };
        let now = Instant::now();
        let mut context = context_from_wire(wire, now);
        if let Some(attempt) = wire.delivery {
            let deadline = now + Duration::from_micros(wire.remaining_us.unwrap_or(0));
            let Some(receipt) = self.mailbox().answering.receive(attempt, deadline) else {
                self.taken(1, bytes);
                return Ok(None);
            };
            context = context.with_receipt(receipt);
            arrived.has_receipt = true;
        }
        arrived.context = Some(context);
        Ok(Some(arrived))
    }

    /// Charges so many messages to the sender's credit: `last` bytes for the last, and `before_last` for the others.
    fn charge(&mut self, messages: u32, before_last: usize, last: usize) -> Result<(), Overrun> {
        let charged = self.credit.receive(messages, before_last, last);
        charged.or_else(|Overrun| {
            let granted = self.forwarder.take_granted();
            self.credit.granted(granted.ok_or(Overrun)?);
            self.credit.receive(messages, before_last, last)
        })
    }

    /// Decodes the next [`TOGETHER`], or as many as there are. False: the one behind those cannot be decoded.
    fn decode_some(messages: &mut MessagesIter<'_>, decoded: &mut VecDeque<M>) -> bool {
        // A `Deserialize` is foreign code, and its panic must not end the link of others.
        let are_good = catch_unwind(AssertUnwindSafe(|| {
            messages
                .take(TOGETHER)
                .all(|payload| match W::decode(payload) {
                    Ok(message) => {
                        decoded.push_back(message.into());
                        true
                    }
                    Err(_) => false,
                })
        }));
        are_good.unwrap_or(false)
    }

    /// Gives the mailbox what was decoded, as far as it takes or refuses it at once.
    fn hand_in(&self, actor: &ActorRef<M>, decoded: &mut VecDeque<M>) {
        // Nobody but this reader starts a forwarder; one that is at work has something that comes first.
        if self.forwarder.is_at_work() {
            return;
        }
        while let Err(error) = actor.try_tell_all(decoded) {
            match error {
                // Whether its policy is to wait is found out by waiting.
                TellError::Full(message) => return decoded.push_front(message),
                error => {
                    let sequence = self.received - decoded.len() as u64 - 1;
                    self.mailbox().not_told(error, sequence);
                }
            }
        }
    }

    pub(crate) fn new(number: u32, target: Receiver<M>, answering: Arc<Answering>) -> Self {
        let (credit, returns, extra) = ReceiveCredit::new(answering.window());
        let mailbox = Mailbox {
            number,
            target,
            answering,
        };
        if let Some(extra) = extra {
            mailbox.grant(extra);
        }
        Self {
            forwarder: Forwarder::new(mailbox, returns.clone()),
            arrives: PhantomData,
            received: 0,
            credit,
            returns,
        }
    }

    /// Messages have left the reader's hands, and no forwarder has them.
    fn taken(&mut self, messages: u32, bytes: usize) {
        if let Some(grant) = self.returns.take(messages, bytes) {
            self.credit.granted(grant);
            self.mailbox().grant(grant);
        }
    }
}

impl<W: RemoteMessage, M: From<W> + Send + 'static> Inbound for Channel<W, M> {
    fn deliver_all(&mut self, messages: Messages<'_>) -> Result<Option<Forwarding>, Overrun> {
        if messages.count() == 1 || matches!(self.mailbox().target, Receiver::Endpoint(_)) {
            let mut forwarding = None;
            for payload in messages {
                forwarding = self.deliver(payload, None)?.or(forwarding);
            }
            return Ok(forwarding);
        }
        let (before_last, last) = messages.bytes();
        self.charge(messages.count() as u32, before_last, last)?;
        let mut lengths = messages.iter().map(<[u8]>::len);
        let (mut rest, mut forwarding) = (messages.iter(), None);
        let (mut left, mut decoded) = (messages.count(), VecDeque::with_capacity(TOGETHER));
        while left > 0 {
            let are_good = Self::decode_some(&mut rest, &mut decoded);
            let count = decoded.len();
            left -= count;
            self.received += count as u64;
            if let Receiver::Actor(actor) = &self.mailbox().target {
                self.hand_in(actor, &mut decoded);
            }
            let taken = count - decoded.len();
            self.taken(taken as u32, lengths.by_ref().take(taken).sum());
            if !decoded.is_empty() {
                let first = self.received - decoded.len() as u64;
                let waiting = decoded.drain(..).zip(first..).zip(&mut lengths);
                let waiting = waiting.map(|((message, sequence), bytes)| Waiting {
                    message: Message::Decoded(message),
                    context: None,
                    sequence,
                    bytes,
                });
                forwarding = self.forwarder.line_up(waiting).or(forwarding);
            }
            if !are_good {
                self.mailbox().refused(self.received, Nack::Undecodable);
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
        let sequence = arrived.sequence;
        let decoded = decode_with(&mut arrived.context, || {
            self.mailbox().decoding(|| decode::<W, M>(payload))
        });
        let Some(message) = decoded else {
            self.mailbox().undecodable(sequence, payload);
            self.taken(1, bytes);
            return Ok(None);
        };
        // A receipt goes into the mailbox with its message or not at all, so that message is not tried first.
        let message = if arrived.was_forwarding || arrived.has_receipt {
            message
        } else {
            match self
                .mailbox()
                .try_tell(message, arrived.context.as_ref(), sequence)
            {
                Some(message) => message,
                None => {
                    self.taken(1, bytes);
                    return Ok(None);
                }
            }
        };
        Ok(self.forwarder.line_up([Waiting {
            message: Message::Decoded(message),
            context: arrived.context,
            sequence,
            bytes,
        }]))
    }

    fn deliver_long(
        &mut self,
        payload: Vec<u8>,
        context: Option<&WireContext<'_>>,
    ) -> Result<Option<Forwarding>, Overrun> {
        let bytes = payload.len();
        if bytes < LONG_BYTES {
            let payload = Bytes::from(payload);
            return decoding(payload.clone(), || self.deliver(&payload, context));
        }
        let arrived = self.arrive(bytes, context)?;
        Ok(arrived.and_then(|arrived| {
            self.forwarder.line_up([Waiting {
                message: Message::Encoded(payload.into(), decode::<W, M>),
                context: arrived.context,
                sequence: arrived.sequence,
                bytes,
            }])
        }))
    }

    fn close(self: Box<Self>) {
        self.forwarder.close();
    }
}

/// Decodes a message, and writes on its context whether its sender waits for an answer.
fn decode_with<R>(context: &mut Option<MessageContext>, decode: impl FnOnce() -> R) -> R {
    let Some(arrived) = context.take() else {
        return decode();
    };
    let (decoded, has_reply) = wire::has_reply(decode);
    *context = Some(arrived.from_elsewhere(has_reply));
    decoded
}

/// Under the port through which replies in the message go back.
fn decode<W: RemoteMessage, M: From<W>>(payload: &[u8]) -> Option<M> {
    // A `Deserialize` is foreign code, and its panic must not end the link of others.
    let decoded = catch_unwind(AssertUnwindSafe(|| W::decode(payload).map(M::from)));
    match decoded {
        Ok(Ok(message)) => Some(message),
        Ok(Err(_)) | Err(_) => None,
    }
}
