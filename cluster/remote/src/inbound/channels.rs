//! Opens and closes the channels of an inbound link, and delivers whole or fragmented messages.

use tokio::time::Instant;

use super::{
    InboundLink,
    channel::{Forwarding, Inbound, Start},
    exposed::Holder,
};
use crate::{
    counters::LinkCount,
    credit::Overrun,
    error::LinkError,
    frame::{Frame, Messages, OpenRefusal, WireContext, varint},
    message::is_of_application,
};

/// The number of refused channels that a dialer may leave unclosed. It exceeds what a dialer with
/// the default limit can open before it reads the refusals.
const REFUSED_CHANNELS_MAX: usize = 1 << 20;

/// A channel that was not refused.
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
    pub(super) fn close(&mut self, channel: u32) -> Option<Option<OpenChannel>> {
        if self.messages.forget(&channel) {
            let counters = &self.answering.counters;
            counters.add(LinkCount::MessagesMisdirected, 1);
        }
        let removed = self.channels.remove(&channel.into());
        self.refused_channels -= usize::from(matches!(removed, Some(None)));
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
                self.deliver_by(channel, 1, |open| {
                    open.deliver_long(payload, context.as_ref())
                })
            }
        }
    }

    pub(super) fn deliver(
        &mut self,
        channel: u32,
        payload: &[u8],
        context: Option<&WireContext<'_>>,
    ) -> Result<(), LinkError> {
        self.deliver_by(channel, 1, |open| open.deliver(payload, context))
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

    pub(super) fn deliver_by(
        &mut self,
        channel: u32,
        messages: usize,
        deliver: impl FnOnce(&mut dyn Inbound) -> Result<Option<Forwarding>, Overrun>,
    ) -> Result<(), LinkError> {
        self.answering.pipe.note_read(messages);
        match self.channels.get_mut(&channel.into()) {
            Some(Some(open)) => {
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
            }
            Some(None) => self
                .answering
                .counters
                .add(LinkCount::MessagesMisdirected, messages as u64),
            None => return Err(LinkError::Rules("it sent on a channel that is not open")),
        }
        Ok(())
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

        let is_full = self.channels.len() - self.refused_channels >= self.config.channels_max;
        let answering = self.answering.clone();
        let opened = match self.exposures.find_for(target, message, version) {
            _ if is_full => {
                self.report_limit("channels");
                Err(OpenRefusal::TooManyChannels)
            }
            Err(OpenRefusal::UnknownTarget) => {
                let found = self.exposures.find_endpoint(target, message, version);
                found.map(|endpoint| OpenChannel {
                    inbound: endpoint.open(channel, answering),
                    is_of_application: false,
                })
            }
            found => found.map(|actor| {
                let holder = Holder::new(target.into(), &actor);
                OpenChannel {
                    inbound: actor.open(Start::new(channel, Some(holder), answering)),
                    is_of_application: is_of_application(message),
                }
            }),
        };
        if let Err(reason) = opened {
            tracing::debug!(target, message, version, ?reason, "a channel was refused");
            self.answering.send(&Frame::OpenRefused { channel, reason });
            self.refused_channels += 1;
        }
        match self.channels.insert(channel.into(), opened.ok()) {
            None => Ok(()),
            Some(_) => Err(LinkError::Rules("it opened a channel twice")),
        }
    }
}
