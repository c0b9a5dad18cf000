//! The outputs of the state machine: datagrams, stream requests, events and counters.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::claim::{DownReason, State};
use super::identity::{NodeId, NodeName};
use super::metadata::Record;
use crate::partition::Undecided;

/// A datagram to send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transmit {
    /// The destination.
    pub to: SocketAddr,
    /// The packet, of at most [`packet_bytes_max`](super::Config::packet_bytes_max) bytes.
    pub bytes: Vec<u8>,
}

/// A request to open a gossip stream.
///
/// The driver connects, sends the packet, passes each response to
/// [`handle_stream`](super::Machine::handle_stream), and sends the packets that it returns. A
/// failure to connect is not an error; the datagram probes then decide.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamCall {
    /// The member's stream address, or its datagram address if it has published none.
    pub to: SocketAddr,
    /// The first packet, of at most [`packet_bytes_max`](super::Config::packet_bytes_max) bytes.
    pub packet: Vec<u8>,
    /// The timeout, after which a response is too late.
    pub within: Duration,
}

/// An entry of the member table.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MemberInfo {
    /// The name and boot of the member.
    pub id: NodeId,
    /// The state of the member in this node's view.
    pub state: State,
    /// The incarnation number, which only the member itself increases.
    pub incarnation: u64,
    /// The member's address and metadata.
    pub record: Arc<Record>,
    /// When the member entered this state, in the state machine's running time.
    pub since: Duration,
}

/// A change of the membership view. The events of one member are in order.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Event {
    /// A boot was seen for the first time.
    MemberJoined(MemberInfo),
    /// The address or metadata of a member changed.
    MemberUpdated(MemberInfo),
    /// A member did not respond to a probe. It still counts as working.
    MemberSuspected {
        /// The suspected member.
        id: NodeId,
        /// The member that probed.
        accuser: NodeName,
    },
    /// A probed member responded only over TCP. It is not suspected, but datagrams between the two
    /// nodes are being lost, which an operator should investigate.
    AnsweredByStreamAlone {
        /// The member.
        id: NodeId,
    },
    /// A suspicion was refuted before its timeout, or this member found that it had been unable to
    /// receive the response itself.
    SuspicionRefuted {
        /// The member that was suspected.
        id: NodeId,
    },
    /// A suspicion timed out. The member can still become reachable again.
    MemberUnreachable {
        /// The unreachable member.
        id: NodeId,
        /// The member on which the suspicion timed out.
        accuser: NodeName,
    },
    /// An unreachable member has refuted the suspicion, and is reachable again.
    MemberReachable {
        /// The member.
        id: NodeId,
    },
    /// A boot is permanently down.
    MemberDown {
        /// The member.
        id: NodeId,
        /// The reason.
        reason: DownReason,
        /// The member that decided.
        decider: NodeName,
    },
    /// A member that has long been down was removed from the table.
    MemberForgotten {
        /// The member.
        id: NodeId,
    },
    /// This boot has made contact with another member for the first time.
    Joined {
        /// The other member.
        via: NodeId,
    },
    /// This member was suspected, and refuted the suspicion with a greater incarnation.
    Refuted {
        /// The new incarnation.
        incarnation: u64,
        /// The member that suspected it.
        accuser: NodeName,
    },
    /// This boot is down, and no longer takes part. Unless it left, it waits for a chance to
    /// rejoin.
    ///
    /// If a later process replaces a boot that the policy has declared down, the event is emitted
    /// again with [`DownReason::Replaced`].
    SelfDown {
        /// The reason.
        reason: DownReason,
        /// The member that decided.
        decider: NodeName,
    },
    /// The partition policy leaves the decision to an operator. The members stay unreachable until
    /// they return or are declared down. This event occurs once for each change of the view.
    PartitionUndecided {
        /// The reason.
        reason: Undecided,
    },
    /// The policy needs a [lease](crate::partition::Lease). The agent requests it.
    LeaseWanted {
        /// The number of this request.
        number: u64,
        /// The owner to request the lease for, which is the oldest member of this side.
        owner: NodeId,
    },
    /// After [`Event::SelfDown`], the surviving part of the cluster is reachable. The agent then
    /// rejoins under a greater boot, unless it is configured to [stay down](crate::agent::Rejoin).
    RejoinPossible,
    /// Other members remember a stopped process with this name and a greater boot, because that
    /// process's clock was ahead.
    ///
    /// This member switches to a boot above it, and [`Event::Rejoined`] follows. If the process
    /// with the greater boot is still running, the event is [`Event::SelfDown`] instead.
    PredecessorAhead {
        /// The remembered process.
        id: NodeId,
    },
    /// This member has rejoined under a new boot. Its previous view of other members is discarded.
    Rejoined {
        /// The new name and boot.
        id: NodeId,
    },
    /// The leave has been gossiped, and the driver may stop.
    LeaveComplete,
    /// Timers fired late, because the process was paused. No member is suspected because of the
    /// lost time.
    Paused {
        /// The delay of the timers.
        late: Duration,
    },
}

/// The counters of a state machine since its creation. They never decrease.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stats {
    /// Packets that were sent.
    pub packets_sent: u64,
    /// Bytes that were sent.
    pub bytes_sent: u64,
    /// Valid packets that were received.
    pub packets_received: u64,
    /// Packets that were rejected, without an effect on the state.
    pub packets_refused: u64,
    /// Rejected packets whose protocol version this member does not support.
    pub versions_refused: u64,
    /// Probes that got no response.
    pub probes_failed: u64,
    /// Streams that this member requested because a datagram got no response.
    pub stream_calls: u64,
    /// Probes that were answered only over a stream, which indicates lost datagrams.
    pub stream_answers: u64,
    /// Suspicions of this member that it refuted.
    pub refutations: u64,
    /// Anti-entropy exchanges that this member started.
    pub syncs_started: u64,
    /// Members that were rejected because the table was full.
    pub members_refused: u64,
    /// Pauses of this process that were detected.
    pub pauses: u64,
    /// Notices that this member posted.
    pub notices_posted: u64,
    /// Distinct notices that arrived from other members.
    pub notices_arrived: u64,
    /// Notices that were duplicates, or arrived too late to be checked for duplicates.
    pub notices_repeated: u64,
    /// Notices that were dropped because a newer one with the same origin and name was queued, or a
    /// newer process of their origin had posted.
    pub notices_superseded: u64,
    /// Queued notices that were replaced by a newer one with the same origin and name.
    pub notices_replaced: u64,
    /// Notices that were sent fewer times than planned, because too many were queued or this boot
    /// ended.
    pub notices_cut_short: u64,
    /// Notices that were rejected because too many origins had posted recently. A later copy may
    /// still arrive.
    pub notices_refused: u64,
    /// Notices that were dropped because the driver did not poll them in time.
    pub notices_unread: u64,
}
