//! The sending side's state for one boot of another node: its channels, credit, pending asks,
//! monitors and link.
//!
//! # Invariants
//!
//! * A peer belongs to a node's name *and boot*. Its messages, asks and monitors never reach
//!   another boot.
//! * One lock protects all state that must change together. Sending queues a message, charges its
//!   credit and registers its asks atomically, and a lost link clears all of them atomically. No
//!   user code runs under the lock. Wake-ups, ask failures and drops are collected in
//!   [`Aftermath`](state::Aftermath) and run after the lock is released.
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
mod frames;
mod leaving;
mod link;
mod locked;
mod pausing;
mod places;
mod releases;
mod sending;
mod state;
mod target;
mod unused;
mod waiting;

use std::{
    fmt,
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
use treewarden_runtime::{AskError, wire::Site};

use super::{monitor::MonitorInbox, ticket::Unsent};
use crate::{
    config::LinkConfig,
    connection::{
        pipe::{HasQueue, Signals, StopSender},
        queue::Queue,
    },
    counters::LinkCounters,
    error::RemoteAskError,
    frame::Frame,
    inbound::deliveries::DeliveryId,
    lane::Lane,
    links::Shared,
    message::next_number,
};
use locked::Locked;
use state::{Phase, State};
use treewarden_base::sync::MutexExt;
use treewarden_membership::swim::{BootUid, NodeId};

pub use draining::Awaiting;
pub(crate) use pausing::Pause;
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
    pub(crate) fn backoff(&self, attempts: u32) -> Duration {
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
}

impl HasQueue for Peer {
    fn with_queue<R>(&self, change: impl FnOnce(&mut Queue) -> R) -> R {
        change(&mut self.locked().queue)
    }

    fn signals(&self) -> &Signals {
        &self.signals
    }
}

impl fmt::Debug for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Peer({} on {:?})", self.id, self.lane)
    }
}
