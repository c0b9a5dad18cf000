//! Counters of link activity, including every lost message and refused link.

use std::{
    fmt,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use treewarden_base::log_limit::LogLimit;
use treewarden_membership::swim::NodeId;

use super::frame::Refusal;

/// The shortest time between two warnings about the same problem.
pub(crate) const WARNING_INTERVAL: Duration = Duration::from_secs(10);

/// Returns a limit of one warning for each message type, so that a frequent type does not hide the
/// others.
pub(crate) const fn warning_limit() -> LogLimit<&'static str> {
    LogLimit::new(1, WARNING_INTERVAL)
}

/// A counter of a node's links.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum LinkCount {
    /// Outgoing links that were established.
    LinksDialed,
    /// Incoming links that were established.
    LinksAccepted,
    /// Connection attempts that failed for any reason.
    DialsFailed,
    /// Incoming connections that the peer closed before the handshake was complete or refused.
    CallsLost,
    /// Links that ended without a graceful close.
    LinksLost,
    /// Links that were closed because the peer violated the protocol, for example with an invalid
    /// frame or by exceeding its credit.
    RulesBroken,
    /// Links that were closed because a frame was incomplete after the
    /// [`frame_timeout`](super::LinkConfig::frame_timeout).
    FramesTooSlow,
    /// Queued messages that had not been written when their link was lost or failed to connect,
    /// that exceeded the size limit of a new peer, or that the peer had not read when it shut down.
    /// They do not count if the link has carried only Treewarden's own protocols, which repeat them.
    MessagesUnsent,
    /// Messages that the peer did not accept.
    MessagesNacked,
    /// Incoming messages for a name that is not exposed, or of a type or version that the actor
    /// does not accept.
    MessagesMisdirected,
    /// Incoming messages and replies that could not be decoded.
    MessagesUndecodable,
    /// Incoming messages that the mailbox rejected, or whose actor was stopped or gone.
    MessagesRefused,
    /// Incoming messages that were waiting for mailbox capacity when their link ended, and that
    /// did not enter the mailbox as an overdraft.
    MessagesDiscarded,
    /// Retries of a delivery that arrived when the message was already in the mailbox or handled.
    DuplicatesDropped,
    /// Replies that arrived after their ask had ended.
    RepliesLate,
    /// Replies of local actors that could not be sent: the link had ended, too many were queued, or
    /// the reply was too large or could not be encoded.
    RepliesUnsent,
}

impl LinkCount {
    /// All counters.
    pub const ALL: [Self; 16] = [
        Self::LinksDialed,
        Self::LinksAccepted,
        Self::DialsFailed,
        Self::CallsLost,
        Self::LinksLost,
        Self::RulesBroken,
        Self::FramesTooSlow,
        Self::MessagesUnsent,
        Self::MessagesNacked,
        Self::MessagesMisdirected,
        Self::MessagesUndecodable,
        Self::MessagesRefused,
        Self::MessagesDiscarded,
        Self::DuplicatesDropped,
        Self::RepliesLate,
        Self::RepliesUnsent,
    ];

    /// Returns the name of the counter in logs and metric labels.
    pub fn kind(self) -> &'static str {
        match self {
            Self::LinksDialed => "links_dialed",
            Self::LinksAccepted => "links_accepted",
            Self::DialsFailed => "dials_failed",
            Self::CallsLost => "calls_lost",
            Self::LinksLost => "links_lost",
            Self::RulesBroken => "rules_broken",
            Self::FramesTooSlow => "frames_too_slow",
            Self::MessagesUnsent => "messages_unsent",
            Self::MessagesNacked => "messages_nacked",
            Self::MessagesMisdirected => treewarden_runtime::keys::link_events::MISDIRECTED,
            Self::MessagesUndecodable => "messages_undecodable",
            Self::MessagesRefused => "messages_refused",
            Self::MessagesDiscarded => "messages_discarded",
            Self::DuplicatesDropped => "duplicates_dropped",
            Self::RepliesLate => "replies_late",
            Self::RepliesUnsent => "replies_unsent",
        }
    }
}

/// The counters of a node's links since the node started.
///
#[doc = include_str!("counters.md")]
#[derive(Default)]
pub struct LinkCounters {
    counts: [AtomicU64; LinkCount::ALL.len()],
    refused: [AtomicU64; Refusal::ALL.len()],
    was_refused: [AtomicU64; Refusal::ALL.len()],
    asks_in_hand: AtomicU64,
    link_changes: AtomicU64,
    listener: OnceLock<Box<Listener>>,
    refusal_listener: OnceLock<Box<RefusalListener>>,
}

type Listener = dyn Fn(LinkCount, u64) + Send + Sync;
type RefusalListener = dyn Fn(&NodeId, Refused) + Send + Sync;

/// Which node refused an outgoing link, and why.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(clippy::exhaustive_enums, reason = "a link has two ends")]
pub enum Refused {
    /// This node refused the link.
    ByUs(Refusal),
    /// The peer refused the link.
    ByThem(Refusal),
}

impl LinkCounters {
    /// Registers a listener for every later increment of a counter. Only the first listener is
    /// kept. It must not block.
    #[doc(hidden)]
    pub fn listen(&self, listener: impl Fn(LinkCount, u64) + Send + Sync + 'static) {
        let _ = self.listener.set(Box::new(listener));
    }

    /// Registers a listener for refused outgoing links. Only the first listener is kept. It must
    /// not block.
    #[doc(hidden)]
    pub fn listen_to_refusals(&self, listener: impl Fn(&NodeId, Refused) + Send + Sync + 'static) {
        let _ = self.refusal_listener.set(Box::new(listener));
    }

    /// Returns the value of a counter.
    pub fn count(&self, what: LinkCount) -> u64 {
        self.counts[what as usize].load(Ordering::Relaxed)
    }

    /// Returns how many incoming and outgoing links this node refused for this reason.
    pub fn refused(&self, why: Refusal) -> u64 {
        self.refused[why as usize].load(Ordering::Relaxed)
    }

    /// Returns how many links of this node the peer refused for this reason.
    pub fn was_refused(&self, why: Refusal) -> u64 {
        self.was_refused[why as usize].load(Ordering::Relaxed)
    }

    /// Returns how many asks from other nodes have no reply yet, including those in mailboxes.
    /// Unlike the other values, this is a gauge.
    pub fn asks_in_hand(&self) -> u64 {
        self.asks_in_hand.load(Ordering::Acquire)
    }

    /// Returns a number that increases when an outgoing link or dial fails, and when the link works
    /// again.
    #[doc(hidden)]
    pub fn link_changes(&self) -> u64 {
        self.link_changes.load(Ordering::Acquire)
    }

    pub(crate) fn note_link_change(&self) {
        self.link_changes.fetch_add(1, Ordering::Release);
    }

    #[doc(hidden)]
    pub fn add(&self, what: LinkCount, by: u64) {
        self.counts[what as usize].fetch_add(by, Ordering::Relaxed);
        if let Some(listener) = self.listener.get() {
            listener(what, by);
        }
    }

    /// Counts the refusal of an outgoing link to `to`, and notifies the listener.
    pub(crate) fn note_refusal(&self, to: &NodeId, refused: Refused) {
        match refused {
            Refused::ByUs(why) => self.note_refused(why),
            Refused::ByThem(why) => self.note_was_refused(why),
        }
        if let Some(listener) = self.refusal_listener.get() {
            listener(to, refused);
        }
    }

    pub(crate) fn note_refused(&self, why: Refusal) {
        self.refused[why as usize].fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn note_was_refused(&self, why: Refusal) {
        self.was_refused[why as usize].fetch_add(1, Ordering::Relaxed);
    }
}

/// A guard that counts an ask from another node as pending, until it is replied to or abandoned.
pub(crate) struct InHand(Arc<LinkCounters>);

impl InHand {
    pub(crate) fn new(counters: Arc<LinkCounters>) -> Self {
        counters.asks_in_hand.fetch_add(1, Ordering::Relaxed);
        Self(counters)
    }

    pub(crate) fn counters(&self) -> &LinkCounters {
        &self.0
    }
}

impl Drop for InHand {
    fn drop(&mut self) {
        self.0.asks_in_hand.fetch_sub(1, Ordering::Release);
    }
}

impl fmt::Debug for LinkCounters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut map = f.debug_map();
        map.entries(LinkCount::ALL.map(|what| (what.kind(), self.count(what))));
        for why in Refusal::ALL {
            map.entry(&("refused", why.kind()), &self.refused(why));
            map.entry(&("was_refused", why.kind()), &self.was_refused(why));
        }
        map.entry(&"asks_in_hand", &self.asks_in_hand());
        map.finish()
    }
}
