//! Opens and closes the channels of an inbound link, and delivers whole or fragmented messages.

use tokio::time::Instant;

use super::{
    InboundLink,
    channel::{Forwarding, Inbound, Start},
    exposed::Holder,
};
use crate::{
    counters::LinkCount,
    credit::{Overrun, Window},
    error::LinkError,
    frame::{Frame, Messages, OpenRefusal, WireContext, varint},
    message::is_of_application,
};

/// The number of refused channels that a dialer may leave unclosed. It exceeds what a dialer with
/// the default limit can open before it reads the refusals.
const REFUSED_CHANNELS_MAX: usize = 1 << 20;

/// A channel that the dialer has opened and not closed yet.
pub(super) enum IncomingChannel {
    Open(OpenChannel),
    Refused(Box<RefusedChannel>),
}

/// A channel without a receiver, whose messages are dropped and counted.
pub(super) struct RefusedChannel {
    target: String,
    message: String,
    version: u32,
    /// The credit that the sender has spent on the dropped messages.
    spent: Window,
}

const NOTHING: Window = Window {
    messages: 0,
    bytes: 0,
};

/// A channel that delivers its messages to an actor or an endpoint.
pub(super) struct OpenChannel {
    pub(super) inbound: Box<dyn Inbound>,
    /// Whether it carries the application's messages to an actor.
    is_of_application: bool,
}

/// An owned copy of a frame's context. The time until the last fragment arrives is subtracted from
/// its deadline.
pub(super) struct OwnedContext {
    came_at: Instant,
    context: WireContext<'static>,
    trace_parent: Option<String>,
}

impl OwnedContext {
    fn new(wire: &WireContext<'_>) -> Self {
        Self {
            came_at: Instant::now(),
            context: WireContext {
                trace_parent: None,
                ..*wire
            },
            trace_parent: wire.trace_parent.map(str::to_owned),
        }
    }

    fn as_wire(&self) -> WireContext<'_> {
        let since_us = u64::try_from(self.came_at.elapsed().as_micros()).unwrap_or(u64::MAX);
        let remaining_us = self.context.remaining_us;
        WireContext {
            remaining_us: remaining_us.map(|us| us.saturating_sub(since_us)),
            trace_parent: self.trace_parent.as_deref(),
            ..self.context
        }
    }
}

impl InboundLink<'_> {
    /// Removes a channel. A close in the middle of a fragmented message means that the channel was
    /// refused, so the partial message is discarded.
    pub(super) fn close(&mut self, channel: u32) -> Option<IncomingChannel> {
        if self.messages.forget(&channel) {
            let counters = &self.answering.counters;
            counters.add(LinkCount::MessagesMisdirected, 1);
        }
        let removed = self.channels.remove(&channel.into());
        self.refused_channels -= usize::from(matches!(removed, Some(IncomingChannel::Refused(_))));
        removed
    }

    /// Starts the reassembly of a fragmented message.
    pub(super) fn begin(
        &mut self,
        channel: u32,
        bytes: u32,
        context: Option<&WireContext<'_>>,
    ) -> Result<(), LinkError> {
        if !self.channels.contains_key(&channel.into()) {
            return Err(LinkError::Rules("it sent on a channel that is not open"));
        }
        let context = context.map(OwnedContext::new);
        self.messages
            .begin(channel, bytes, self.config.message_bytes_max, context)
            .map_err(|_| LinkError::Rules("it announced a message of an invalid size"))
    }

    /// Adds a fragment, and delivers the message if it is complete.
    pub(super) fn add(&mut self, channel: u32, fragment: &[u8]) -> Result<(), LinkError> {
        let added = self.messages.add(&channel, fragment);
        match added.map_err(|_| LinkError::Rules("it sent a message fragment of the wrong size"))? {
            None => Ok(()),
            Some((payload, context)) => {
                let context = context.as_ref().map(OwnedContext::as_wire);
                let bytes = payload.len();
                self.deliver_by(
                    channel,
                    1,
                    || bytes,
                    |open| open.deliver_long(payload, context.as_ref()),
                )
            }
        }
    }

    pub(super) fn deliver(
        &mut self,
        channel: u32,
        payload: &[u8],
        context: Option<&WireContext<'_>>,
    ) -> Result<(), LinkError> {
        let bytes = || payload.len();
        self.deliver_by(channel, 1, bytes, |open| open.deliver(payload, context))
    }

    /// Delivers the messages of a frame that several channels share.
    pub(super) fn deliver_shared(&mut self, messages: Messages<'_>) -> Result<(), LinkError> {
        for message in messages {
            let Some((channel, payload)) = varint(message) else {
                return Err(LinkError::Rules("it sent a message without a channel"));
            };
            if self.messages.has(&channel) {
                return Err(LinkError::Rules("it sent a message within a message"));
            }
            self.deliver(channel, payload, None)?;
        }
        Ok(())
    }

    /// Passes the channel to `deliver`, or refuses its messages. `bytes` returns their total size.
    pub(super) fn deliver_by(
        &mut self,
        channel: u32,
        messages: usize,
        bytes: impl FnOnce() -> usize,
        deliver: impl FnOnce(&mut dyn Inbound) -> Result<Option<Forwarding>, Overrun>,
    ) -> Result<(), LinkError> {
        self.answering.pipe.note_read(messages);
        if self.refused_channels > 0
            && let Some(IncomingChannel::Refused(_)) = self.channels.get(&channel.into())
        {
            self.open_or_refuse(channel, messages, bytes());
        }

        let open = match self.channels.get_mut(&channel.into()) {
            Some(IncomingChannel::Open(open)) => open,
            Some(IncomingChannel::Refused(_)) => return Ok(()),
            None => return Err(LinkError::Rules("it sent on a channel that is not open")),
        };
        if let Some(successor) = open.inbound.follow_name() {
            open.inbound = successor;
        }
        match deliver(&mut *open.inbound) {
            Ok(None) => {}
            Ok(Some(forwarding)) if open.is_of_application => {
                self.forwarders.spawn(forwarding);
            }
            Ok(Some(forwarding)) => drop(self.tasks.spawn(forwarding)),
            Err(_overrun) => return Err(LinkError::Rules("it exceeded its credit")),
        }
        Ok(())
    }

    /// Opens a refused channel if it has a receiver by now, and otherwise refuses these messages.
    #[cold]
    fn open_or_refuse(&mut self, channel: u32, messages: usize, bytes: usize) {
        let Some(IncomingChannel::Refused(mut refused)) = self.channels.remove(&channel.into())
        else {
            unreachable!("the caller has found the refused channel");
        };
        self.refused_channels -= 1;

        let RefusedChannel {
            target,
            message,
            version,
            spent,
        } = &*refused;
        let reason = match self.connect(channel, target, message, *version, *spent) {
            Ok(open) => {
                let open = IncomingChannel::Open(open);
                self.channels.insert(channel.into(), open);
                return;
            }
            Err(reason) => reason,
        };
        for _ in 0..messages {
            self.answering.send(&Frame::OpenRefused { channel, reason });
        }

        // Treewarden's own protocols learn from a refusal that a node lacks a component.
        if is_of_application(&refused.message) || reason != OpenRefusal::UnknownTarget {
            let counters = &self.answering.counters;
            counters.add(LinkCount::MessagesMisdirected, messages as u64);
        }

        // Only a sender that ignores its credit can reach the largest number.
        refused.spent.messages = refused.spent.messages.saturating_add(messages as u32);
        refused.spent.bytes += bytes as u64;
        self.refused_channels += 1;
        let refused = IncomingChannel::Refused(refused);
        self.channels.insert(channel.into(), refused);
    }

    pub(super) fn open(
        &mut self,
        channel: u32,
        target: &str,
        message: &str,
        version: u32,
    ) -> Result<(), LinkError> {
        if self.refused_channels >= REFUSED_CHANNELS_MAX {
            return Err(LinkError::Rules("it does not close its refused channels"));
        }

        let entry = match self.connect(channel, target, message, version, NOTHING) {
            Ok(open) => IncomingChannel::Open(open),
            Err(reason) => {
                tracing::debug!(target, message, version, ?reason, "a channel was refused");
                self.refused_channels += 1;
                IncomingChannel::Refused(Box::new(RefusedChannel {
                    target: target.to_owned(),
                    message: message.to_owned(),
                    version,
                    spent: NOTHING,
                }))
            }
        };
        match self.channels.insert(channel.into(), entry) {
            None => Ok(()),
            Some(_) => Err(LinkError::Rules("it opened a channel twice")),
        }
    }

    /// Connects a channel to the actor or the endpoint that takes its messages. `refused` is the
    /// credit of the messages that the channel has dropped until now.
    fn connect(
        &mut self,
        channel: u32,
        target: &str,
        message: &str,
        version: u32,
        refused: Window,
    ) -> Result<OpenChannel, OpenRefusal> {
        if self.channels.len() - self.refused_channels >= self.config.channels_max {
            self.report_limit("channels");
            return Err(OpenRefusal::TooManyChannels);
        }

        let start = |holder| Start::new(channel, holder, refused, self.answering.clone());
        match self.exposures.find_for(target, message, version) {
            Ok(actor) => {
                let holder = Holder::new(target.into(), &actor);
                Ok(OpenChannel {
                    inbound: actor.open(start(Some(holder))),
                    is_of_application: is_of_application(message),
                })
            }
            Err(OpenRefusal::UnknownTarget) => {
                let endpoint = self.exposures.find_endpoint(target, message, version)?;
                self.answering.invite_shared_frames();
                Ok(OpenChannel {
                    inbound: endpoint.open(start(None)),
                    is_of_application: false,
                })
            }
            Err(reason) => Err(reason),
        }
    }
}
