//! Handles the frames that the acceptor sends back: replies, credit, refusals and exits.

use std::{
    ops::RangeInclusive,
    panic::{AssertUnwindSafe, catch_unwind},
};

use treewarden_base::env::thread::spawn_blocking;
use treewarden_membership::swim::NodeId;
use treewarden_runtime::AskError;

use super::{
    ECHO, Peer,
    asks::AskInFlight,
    state::{Aftermath, Phase},
};
use crate::{
    codec::LONG_BYTES,
    counters::{LinkCount, LinkCounters},
    error::{LinkError, RemoteAskError},
    frame::{Frame, Nack, OpenRefusal, SHARED_CHANNEL, SHUTDOWN_CHANNEL},
    message::error_from_wire,
};

impl Peer {
    /// Handles a frame from the acceptor.
    ///
    /// An error ends the link.
    pub(crate) fn handle(&self, frame: Frame<'_>) -> Result<(), LinkError> {
        match frame {
            Frame::Reply { number, payload } => self.answered(number, Ok(payload.to_vec()), None),
            Frame::ReplyBegin { number, bytes } => {
                let mut state = self.locked();
                // Reassemble the reply even if its ask has ended, because the fragments still
                // arrive.
                let bytes_max = self.config.message_bytes_max;
                let begun = state.answers.begin(number, bytes, bytes_max, ());
                begun.map_err(|_| LinkError::Rules("it announced a reply of an invalid size"))?;
            }
            Frame::ReplyFragment { number, payload } => {
                let added = self.locked().answers.add(&number, payload);
                let whole = added
                    .map_err(|_| LinkError::Rules("it sent a reply fragment of the wrong size"))?;
                match whole {
                    // Decode a very large reply on a blocking thread, so that only its asker waits.
                    Some((answer, ())) if answer.len() >= LONG_BYTES => {
                        if let Some(ask) = self.take_ask(number) {
                            let node = self.id.clone();
                            let counters = self.counters.clone();
                            spawn_blocking(move || {
                                settle(&node, &counters, ask, Ok(answer), None);
                            });
                        }
                    }
                    Some((answer, ())) => self.answered(number, Ok(answer), None),
                    None => {}
                }
            }
            Frame::ReplyError { number, error } => {
                let (error, note) = error_from_wire(error);
                self.answered(number, Err(error), note);
            }

            // The next two frames grant no credit. With the first, the acceptor announces that it
            // reads frames that several channels share. With the second, it announces its shutdown,
            // and how much it has read.
            Frame::Credit {
                channel: SHARED_CHANNEL,
                ..
            } => self.locked().queue.can_share = true,
            Frame::Credit {
                channel: SHUTDOWN_CHANNEL,
                messages,
                bytes: read,
            } => self.locked().note_shutdown(messages, read),
            Frame::Credit {
                channel,
                messages,
                bytes,
            } => {
                let mut aftermath = Aftermath::default();
                let mut state = self.locked();

                // Credit can still arrive for a channel that was refused and has been removed.
                if let Some(&slot) = state.slot_of_number.get(&channel) {
                    if let Some(open) = state.channels.get_mut(slot) {
                        open.credit.add(messages, bytes);
                    }
                    state.serve_channel(slot, &self.config, &mut aftermath);
                }
                drop(state);
                aftermath.settle();
            }

            Frame::Nack {
                channel,
                sequence,
                reason,
            } => {
                let lacks_receiver = matches!(reason, Nack::Stopped | Nack::Gone);
                self.count_nacked(1, lacks_receiver);
                let (mut error, note) = RemoteAskError::from_nack(reason);

                // `note_undecodable` logs the failure, and returns whether the receiver is an
                // endpoint.
                if reason == Nack::Undecodable && self.note_undecodable(channel) {
                    error = AskError::Incompatible;
                }

                // Another actor may have the name by now, so the next message reopens the channel.
                // A message that is cut short by that gets no nack of its own.
                let unfinished = match reason {
                    Nack::Gone => self.close_gone(channel),
                    _ => None,
                };
                if unfinished.is_some() {
                    self.count_nacked(1, lacks_receiver);
                }

                // A nack names its message by the position on the channel. For a tell, no ask
                // matches.
                for sequence in [sequence].into_iter().chain(unfinished) {
                    self.fail_asks(channel, sequence..=sequence, error, note.as_ref());
                }
            }
            Frame::Closed { channel } => {
                let mut aftermath = Aftermath::default();
                let mut state = self.locked();
                state.closed(channel, &self.config, &mut aftermath);
                drop(state);
                aftermath.settle();
            }
            Frame::OpenRefused { channel, reason } => self.not_opened(channel, reason),

            // This is the reply to `echo`, which sends a monitor request with a reserved number.
            Frame::Down { number: ECHO, .. } => self.echoed.notify_waiters(),
            Frame::Down { number, exit } => {
                let mut state = self.locked();
                let inbox = if exit.incarnation.is_some() {
                    state.monitors.get(&number).cloned()
                } else {
                    // This was the final event, so the other node can release the number.
                    state.queue.push(&Frame::Demonitor { number });
                    state.monitors.remove(&number)
                };
                drop(state);
                if let Some(inbox) = inbox {
                    inbox.exit(&exit);
                }
            }

            Frame::Ping => {}
            Frame::Goodbye => return Err(LinkError::Goodbye),
            // The dialer does not wait after its `Confirm`, so a refusal of the handshake can
            // arrive here. The acceptor has then read no message, as if the dial had failed.
            Frame::Refuse { reason } => {
                let mut state = self.locked();
                if let Phase::Open { .. } = state.phase {
                    state.phase = Phase::Dialing;
                }
                return Err(LinkError::WasRefused(reason));
            }
            Frame::Hello(_)
            | Frame::Welcome { .. }
            | Frame::Confirm { .. }
            | Frame::Open { .. }
            | Frame::Close { .. }
            | Frame::Tell { .. }
            | Frame::Tells { .. }
            | Frame::TellWith { .. }
            | Frame::TellBegin { .. }
            | Frame::Fragment { .. }
            | Frame::Monitor { .. }
            | Frame::Demonitor { .. } => {
                return Err(LinkError::Rules("an acceptor does not send this frame"));
            }
        }
        Ok(())
    }

    /// Logs that the other side could not decode a message, because the sender of a tell has no
    /// other way to learn that. Returns whether the message was for an endpoint.
    fn note_undecodable(&self, channel: u32) -> bool {
        let mut state = self.locked();
        let Some(&slot) = state.slot_of_number.get(&channel) else {
            return false;
        };
        let key = state.channel(slot).key.clone();

        let now = tokio::time::Instant::now().into_std();
        if state.undecodable_warnings.admits(key.message, now) {
            drop(state);
            tracing::warn!(
                node = %self.id, receiver = &*key.name, message_type = key.message,
                "another node could not decode a message, and has not handled it; either the \
                 nodes have different versions of the type, or its encoding does not support it, \
                 as with a JSON value in postcard; that node logs the cause"
            );
        }
        key.is_endpoint
    }

    fn answered(
        &self,
        number: u64,
        answer: Result<Vec<u8>, AskError>,
        note: Option<RemoteAskError>,
    ) {
        if let Some(ask) = self.take_ask(number) {
            settle(&self.id, &self.counters, ask, answer, note);
        }
    }

    /// Removes and returns a pending ask. If the ask has ended, its reply is counted as late.
    fn take_ask(&self, number: u64) -> Option<AskInFlight> {
        let mut state = self.locked();
        state.silence = None;
        let ask = state.asks.remove(number);
        drop(state);
        if ask.is_none() {
            self.counters.add(LinkCount::RepliesLate, 1);
        }
        ask
    }

    /// Fails the asks in the messages with these positions on a channel.
    fn fail_asks(
        &self,
        channel: u32,
        sequences: RangeInclusive<u64>,
        error: AskError,
        note: Option<&RemoteAskError>,
    ) {
        let failed = self.locked().asks.remove_in(channel, sequences);
        for ask in failed {
            ask.sink.fail(error, note.cloned());
        }
    }

    /// Counts a message that the receiver has refused for lack of a channel, and fails its asks.
    fn not_opened(&self, channel: u32, reason: OpenRefusal) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        let refused = state.note_not_opened(channel, &self.config, &mut aftermath);

        // As at this node's own limit, a channel without a reference gives way. It would otherwise
        // stay open, and each retry would be refused too.
        if reason == OpenRefusal::TooManyChannels {
            state.close_longest_idle();
        }
        drop(state);
        aftermath.settle();

        let Some(position) = refused else {
            return;
        };
        let lacks_receiver = reason == OpenRefusal::UnknownTarget;
        self.count_nacked(1, lacks_receiver);

        // Replies can carry only an `AskError`. A remote ask returns the more precise note instead.
        let note = RemoteAskError::NotOpened(reason);
        self.fail_asks(channel, position..=position, AskError::Dead, Some(&note));
    }

    /// Counts refused messages. Treewarden's own protocols expect that a component is missing or stops.
    fn count_nacked(&self, messages: u64, lacks_receiver: bool) {
        let is_expected = lacks_receiver && self.locked().has_only_own_protocols();
        if !is_expected {
            self.counters.add(LinkCount::MessagesNacked, messages);
        }
    }

    /// See [`State::close_gone`](super::State::close_gone). Call this before failing the channel's
    /// asks, so that a caller's next ask opens a new channel.
    fn close_gone(&self, channel: u32) -> Option<u64> {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        let unfinished = state.close_gone(channel, &self.config, &mut aftermath);
        drop(state);
        aftermath.settle();
        unfinished
    }
}

/// Completes an ask. The reply's `Deserialize` is user code, and its panic must not close the
/// shared link.
fn settle(
    node: &NodeId,
    counters: &LinkCounters,
    ask: AskInFlight,
    answer: Result<Vec<u8>, AskError>,
    note: Option<RemoteAskError>,
) {
    let is_decoded = catch_unwind(AssertUnwindSafe(|| match answer {
        Ok(payload) => ask.sink.answer(payload),
        Err(error) => {
            ask.sink.fail(error, note);
            true
        }
    }));
    let is_decoded = is_decoded.unwrap_or_else(|_panic| {
        tracing::error!(%node, "decoding a reply panicked");
        false
    });
    if !is_decoded {
        counters.add(LinkCount::MessagesUndecodable, 1);
    }
}
