//! The sending side's state for one boot of another node: its channels, credit, pending asks,
//! monitors and link.
//!
//! # Invariants
//!
//! * A peer belongs to a node's name *and boot*. Its messages, asks and monitors never reach
//!   another boot.
//! * One lock protects all state that must change together. Sending queues a message, charges its
//!   credit and registers its asks atomically, and a lost link clears all of them atomically. No
//!   user code runs under the lock. Wake-ups, ask failures and drops are collected in [`Aftermath`]
//!   and run after the lock is released.
//! * A message is queued for the link only if its channel has credit and the link's queue has
//!   capacity. Otherwise it enters the channel's FIFO wait queue, so a channel keeps the order of
//!   sending. A channel without credit delays no other channel.
//! * Links are opened on demand, by the first message, ask or monitor. When a link is lost, all
//!   operations that depend on it are notified. The next operation dials again, after a backoff
//!   that grows with the number of failures.

mod asks;
mod channel;
mod closing;
mod draining;
mod holding;
mod leaving;
mod locked;
mod places;
mod releases;
mod sending;
mod state;
mod target;
mod unused;
mod waiting;

use std::{
    fmt,
    ops::RangeInclusive,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use tokio::{
    sync::{Notify, watch},
    time::Instant,
};
use treewarden_base::env::thread::spawn_blocking;
use treewarden_runtime::{AskError, wire::Site};

use super::{monitor::MonitorInbox, ticket::Unsent};
use crate::{
    codec::LONG_BYTES,
    config::LinkConfig,
    connection::{
        handshake::Greeted,
        pipe::{HasQueue, Signals, StopReceiver, StopSender},
        queue::Queue,
    },
    counters::{LinkCount, LinkCounters},
    error::{LinkError, RemoteAskError},
    frame::{Frame, Nack, OpenRefusal, SHARED_CHANNEL, SHUTDOWN_CHANNEL},
    inbound::deliveries::DeliveryId,
    lane::Lane,
    links::Shared,
    message::{error_from_wire, next_number},
};
use asks::AskInFlight;
use leaving::AtStake;
use locked::Locked;
use state::{Aftermath, Phase, State};
use treewarden_base::sync::MutexExt;
use treewarden_membership::swim::{BootUid, NodeId};

pub use draining::Awaiting;
pub(crate) use holding::Hold;
pub(crate) use target::{Target, TargetKey};

/// The number of the monitor in an [echo request](Peer::echo). Real monitors are numbered from 1.
const ECHO: u64 = 0;

pub(crate) struct Peer {
    pub(crate) id: NodeId,
    pub(crate) lane: Lane,
    /// The site of this node.
    pub(crate) site: Site,
    /// Whether the peer is a boot of this node.
    has_own_name: bool,
    payload_bytes_max: AtomicUsize,
    config: LinkConfig,
    counters: Arc<LinkCounters>,
    links: Weak<Shared>,
    stop: StopSender,
    signals: Signals,
    echoed: Notify,
    /// Wakes the tasks in [`until`](Self::until).
    changed: Notify,
    state: Mutex<State>,
    /// When unsent messages were last logged as a warning.
    warned_at: Mutex<Option<Instant>>,
}

impl Peer {
    pub(crate) fn new(
        (id, lane): (NodeId, Lane),
        config: &LinkConfig,
        counters: &Arc<LinkCounters>,
        links: Weak<Shared>,
    ) -> Arc<Self> {
        let own_id = links.upgrade().map(|links| links.id());
        Arc::new(Self {
            has_own_name: own_id.is_some_and(|own| own.name == id.name),
            id,
            lane,
            site: links.upgrade().map_or(Site::NONE, |links| links.site()),
            payload_bytes_max: AtomicUsize::new(config.message_bytes_max),
            config: config.clone(),
            counters: counters.clone(),
            links,
            stop: watch::Sender::new(None),
            signals: Signals::default(),
            echoed: Notify::new(),
            changed: Notify::new(),
            state: Mutex::new(State::new()),
            warned_at: Mutex::default(),
        })
    }

    #[inline]
    fn locked(&self) -> Locked<'_> {
        Locked {
            state: Some(self.state.locked()),
            peer: self,
            wakes_waiters: true,
        }
    }

    // Methods for references.

    /// Returns the peer for the same node on another lane, or `self` if the links were dropped.
    pub(crate) fn on(self: &Arc<Self>, lane: Lane) -> Arc<Self> {
        match self.links.upgrade() {
            Some(links) if lane != self.lane => links.peer(&self.id, lane),
            _ => self.clone(),
        }
    }

    /// Returns the unique target for this name and message type.
    pub(crate) fn target(self: &Arc<Self>, key: TargetKey) -> Arc<Target> {
        // A peer that was created after its node went down has missed that event. It would accept
        // tells until its first dial.
        let is_idle = || matches!(self.locked().phase, Phase::Idle);
        if key.is_of_application() && is_idle() && self.is_down() {
            self.end(Unsent::NodeDown);
        }

        let mut state = self.locked();
        let slot = match state.slot_of_key(&key) {
            Some(slot) => slot,
            None => state.add_channel(key.clone()),
        };
        if let Some(target) = state.channel(slot).target.upgrade() {
            return target;
        }

        let target = Arc::new(Target {
            peer: self.clone(),
            key,
            slot,
        });
        state.attach(slot, &target);
        target
    }

    /// Returns the links of this node, unless they were dropped.
    pub(crate) fn links(&self) -> Option<Arc<Shared>> {
        self.links.upgrade()
    }

    /// Returns the current boot of this node, unless its links were dropped.
    pub(crate) fn local_boot(&self) -> Option<BootUid> {
        Some(self.links()?.id().boot)
    }

    /// Dials unless there is a link or a dial.
    pub(crate) fn dial(self: &Arc<Self>) {
        self.want_link(&mut self.locked());
    }

    /// Returns whether the last link or dial has failed, and no link has opened since.
    pub(crate) fn is_broken(&self) -> bool {
        self.locked().is_broken
    }

    /// Returns whether membership has declared the other node down. Call it with no lock held.
    pub(crate) fn is_down(&self) -> bool {
        self.links().is_some_and(|links| links.is_down(&self.id))
    }

    /// Returns whether the link is established, and the other node is not leaving.
    pub(crate) fn is_open(&self) -> bool {
        let state = self.locked();
        matches!(state.phase, Phase::Open { .. }) && state.leaves == 0
    }

    /// Returns whether the last link has failed and no new one is open. In that case, dials again.
    pub(crate) fn redial_if_broken(self: &Arc<Self>) -> bool {
        let mut state = self.locked();
        if state.is_broken {
            self.want_link(&mut state);
        }
        state.is_broken
    }

    /// Returns a delivery ID that is unique within this boot. If the links were dropped, nothing
    /// can be delivered, so a dummy ID is returned.
    pub(crate) fn next_delivery(&self) -> DeliveryId {
        let nobody = DeliveryId {
            boot: BootUid(0),
            number: 0,
        };
        let links = self.links.upgrade();
        links.map_or(nobody, |links| links.next_delivery())
    }

    /// Returns the delay after this many failed attempts.
    pub(crate) fn pause(&self, attempts: u32) -> Duration {
        self.config.backoff(attempts)
    }

    /// Returns the error for an ask whose message was not sent.
    pub(crate) fn ask_error(&self, unsent: Unsent) -> RemoteAskError {
        match unsent {
            Unsent::TooManyAsks => RemoteAskError::TooManyAsks {
                asks_max: self.asks_max(),
            },
            Unsent::Full | Unsent::TooManyChannels => AskError::Refused.into(),
            Unsent::TooLarge { bytes_max } => RemoteAskError::TooLarge { bytes_max },
            // The request was never sent, regardless of how the link ended.
            Unsent::Disconnected => RemoteAskError::NotConnected,
            Unsent::NodeDown => RemoteAskError::NodeDown,
            Unsent::ShutDown => RemoteAskError::ShutDown,
        }
    }

    /// Returns the size limit of an encoded message in bytes.
    #[inline]
    pub(crate) fn payload_bytes_max(&self) -> usize {
        self.payload_bytes_max.load(Ordering::Relaxed)
    }

    /// Returns the maximum number of pending asks.
    pub(crate) fn asks_max(&self) -> usize {
        self.config.asks_max
    }

    /// Removes an ask whose asker has stopped waiting.
    pub(crate) fn forget_ask(&self, number: u64) {
        let forgotten = self.locked().asks.remove(number);
        if let Some(ask) = forgotten {
            ask.sink.disarm();
        }
    }

    /// Reports an actor's exits to `inbox`, until [`demonitor`](Self::demonitor) is called or the
    /// link is lost.
    pub(crate) fn monitor(
        self: &Arc<Self>,
        target: &str,
        inbox: &Arc<MonitorInbox>,
    ) -> Result<u64, Unsent> {
        let mut state = self.locked();
        if let Phase::Ended(cause) = state.phase {
            return Err(cause);
        }
        let number = next_number();
        state.queue.push(&Frame::Monitor { number, target });
        state.monitors.insert(number, inbox.clone());
        self.want_link(&mut state);
        Ok(number)
    }

    pub(crate) fn demonitor(&self, number: u64) {
        let mut state = self.locked();
        if state.monitors.remove(&number).is_some() {
            state.queue.push(&Frame::Demonitor { number });
        }
    }

    /// Dials if there is no link.
    fn want_link(self: &Arc<Self>, state: &mut State) {
        if !matches!(state.phase, Phase::Idle) {
            return;
        }
        let Some(links) = self.links.upgrade() else {
            return;
        };
        state.phase = Phase::Dialing;
        state.silence.get_or_insert(0);
        let waited = state.failed_at.map_or(Duration::ZERO, |at| at.elapsed());
        let pause = self.config.backoff(state.failures).saturating_sub(waited);
        links.spawn_dial(self.clone(), pause);
    }

    // Methods for the route.

    /// Returns whether a reply has been outstanding since the previous check, and none has arrived.
    pub(crate) fn check_silence(&self) -> bool {
        let mut state = self.locked();
        state.silence = state.silence.map(|checks| checks.saturating_add(1));
        state.silence > Some(1)
    }

    pub(crate) fn end_silence(&self) {
        self.locked().silence = None;
    }

    /// Waits for a round trip that involves no actor. It stays pending if the link is lost.
    pub(crate) async fn echo(self: &Arc<Self>) {
        let echoed = self.echoed.notified();
        {
            // The peer replies at once that nothing is exposed under the empty name.
            let mut state = self.locked();
            let number = ECHO;
            let target = "";
            state.queue.push(&Frame::Monitor { number, target });
            self.want_link(&mut state);
        }
        echoed.await;
    }

    // Methods for the link.

    pub(crate) fn stop_receiver(&self) -> StopReceiver {
        self.stop.subscribe()
    }

    /// Returns whether monitors or messages of the application wait for a dial that follows no
    /// failure.
    pub(crate) fn has_first_calls(&self) -> bool {
        let state = self.locked();
        let slots = state.slot_of_number.values();
        let mut open = slots.filter_map(|slot| state.channels.get(*slot));
        !state.is_broken
            && (!state.monitors.is_empty() || open.any(|channel| channel.key.is_of_application()))
    }

    /// Records that the link is established.
    pub(crate) fn opened(&self, link: &Greeted) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        let message_bytes_max = link.message_bytes_max.min(self.config.message_bytes_max);
        self.payload_bytes_max
            .store(message_bytes_max, Ordering::Relaxed);
        state.message_bytes_max = message_bytes_max;
        let oversized = state.withdraw_oversized(&self.config, &mut aftermath);

        state.repeat_releases();
        state.read_at_shutdown = None;
        if std::mem::take(&mut state.is_broken) {
            self.counters.note_link_change();
        }
        if let Phase::Dialing = state.phase {
            state.phase = Phase::Open {
                since: Instant::now(),
            };
        }
        for inbox in state.monitors.values() {
            inbox.reachable();
        }
        drop(state);

        if oversized > 0 {
            self.counters.add(LinkCount::MessagesUnsent, oversized);
            tracing::warn!(
                node = %self.id, messages = oversized, message_bytes_max,
                "messages were not sent: they exceed the size limit of the other node"
            );
        }
        aftermath.settle();
    }

    /// Serves waiting senders after the writer has taken the queued frames.
    pub(crate) fn serve_waiting_senders(&self) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        for channel in state.queue.take_finished() {
            state.resume_after_large(channel, &self.config, &mut aftermath);
        }
        state.serve_those_who_wait_for_room(&self.config, &mut aftermath);
        drop(state);
        aftermath.settle();
    }

    /// Fails all pending operations after the link has ended or failed to connect.
    pub(crate) fn lost(&self, why: &LinkError) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        let unread = state.take_unread(why);
        if let Phase::Ended(_) = state.phase {
            let messages = unread + state.queue.end();
            let at_stake = state.at_stake_at_end;
            let is_ending = true;
            drop(state);
            self.note_unsent(messages, why, at_stake, is_ending);
            return;
        }
        // An acceptor can refuse a link after the dialer has opened it.
        let has_worked =
            matches!(state.phase, Phase::Open { .. }) && !matches!(why, LinkError::WasRefused(_));
        state.failures = match state.phase {
            Phase::Open { since } if since.elapsed() >= self.config.backoff_max => 0,
            _ => state.failures.saturating_add(1),
        };
        state.failed_at = Some(Instant::now());
        state.return_unread(&mut aftermath);
        state.return_unsent_asks(&mut aftermath);
        state.phase = Phase::Idle;
        state.is_broken = true;
        self.counters.note_link_change();
        let at_stake = state.at_stake();
        let is_ending = state.is_peer_ending();
        let messages = unread + state.queue.end();
        state.queue = Queue::default();
        let monitors = state.clear(Unsent::Disconnected, &mut aftermath);
        // Reset the signal under the lock, so that a stop request for the next link is not lost.
        self.stop.send_replace(None);
        drop(state);
        self.note_unsent(messages, why, at_stake, is_ending);
        aftermath.settle();
        for inbox in monitors {
            inbox.link_lost(has_worked);
        }
        tracing::debug!(node = %self.id, %why, "a link was closed or failed to connect");
    }

    /// Ends the peer permanently, because its boot is down or this node is shutting down. On
    /// shutdown, queued frames may still be written.
    pub(crate) fn end(&self, cause: Unsent) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        if let Phase::Ended(_) = state.phase {
            return;
        }

        // The phase shows whether the asks were ever written, so they are returned before it
        // changes.
        if cause == Unsent::NodeDown {
            state.return_unread(&mut aftermath);
            state.return_unsent_asks(&mut aftermath);
        }

        // On shutdown, an existing link still writes the queue, and `lost` counts what remains.
        // Otherwise the queue is discarded here.
        let had_link = !matches!(state.phase, Phase::Idle);
        state.phase = Phase::Ended(cause);
        let unsent_messages = if cause == Unsent::NodeDown || !had_link {
            state.queue.end()
        } else {
            0
        };
        let at_stake = state.at_stake();
        state.at_stake_at_end = at_stake;
        let monitors = state.clear(cause, &mut aftermath);
        let why = match cause {
            Unsent::NodeDown => LinkError::NodeDown,
            _ => LinkError::ShutDown,
        };
        self.stop.send_replace(Some(why.clone()));

        // Failing an ask can run user code, which must not run under the lock.
        drop(state);
        let is_ending = true;
        self.note_unsent(unsent_messages, &why, at_stake, is_ending);
        aftermath.settle();
        for inbox in monitors {
            inbox.ended(cause);
        }
    }

    /// Counts and logs queued messages that the other node will not read. `is_ending` says that one
    /// of the two nodes is known to end.
    fn note_unsent(&self, messages: u64, why: &LinkError, at_stake: AtStake, is_ending: bool) {
        if messages == 0 {
            return;
        }
        if at_stake > AtStake::OwnProtocols {
            self.counters.add(LinkCount::MessagesUnsent, messages);
        }

        // Without the warning, only counters would reveal a link that never connects. A member that
        // only gossips has no address.
        let is_expected = match at_stake {
            AtStake::OwnProtocols => is_ending || matches!(why, LinkError::Unlocated),
            AtStake::Asks => is_ending,
            AtStake::Tells => false,
        };

        // Every failed dial ends here, so a lost node would fill the log.
        const WARN_EVERY: Duration = Duration::from_secs(60);
        const TEXT: &str = "messages were not sent: there is no link";
        let mut warned_at = self.warned_at.locked();
        let is_due = !is_expected && warned_at.is_none_or(|at| at.elapsed() >= WARN_EVERY);
        if is_due {
            *warned_at = Some(Instant::now());
        }
        drop(warned_at);
        if is_due {
            tracing::warn!(node = %self.id, messages, %why, "{TEXT}");
        } else {
            tracing::debug!(node = %self.id, messages, %why, "{TEXT}");
        }
    }

    /// Closes the current link, if there is one.
    pub(crate) fn break_link(&self) {
        let state = self.locked();
        match state.phase {
            Phase::Dialing | Phase::Open { .. } => {
                self.stop.send_replace(Some(LinkError::Replaced));
            }
            Phase::Idle | Phase::Ended(_) => {}
        }
    }

    /// Notifies the monitors that membership cannot reach the node. The link relies on its own
    /// timeouts.
    pub(crate) fn unreachable(&self) {
        let monitors: Vec<_> = self.locked().monitors.values().cloned().collect();
        for inbox in monitors {
            inbox.unreachable();
        }
    }

    /// Notifies the monitors that membership can reach the node again.
    pub(crate) fn reachable(&self) {
        for inbox in self.locked().monitors.values() {
            inbox.reachable();
        }
    }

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

    /// See [`State::close_gone`]. Call this before failing the channel's asks, so that a caller's next
    /// ask opens a new channel.
    fn close_gone(&self, channel: u32) -> Option<u64> {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        let unfinished = state.close_gone(channel, &self.config, &mut aftermath);
        drop(state);
        aftermath.settle();
        unfinished
    }
}

impl HasQueue for Peer {
    fn with_queue<R>(&self, change: impl FnOnce(&mut Queue) -> R) -> R {
        change(&mut self.locked().queue)
    }

    fn signals(&self) -> &Signals {
        &self.signals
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

impl fmt::Debug for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Peer({} on {:?})", self.id, self.lane)
    }
}
