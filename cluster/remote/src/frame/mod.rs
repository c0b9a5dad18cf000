//! The frames of the link protocol, and a sans-I/O codec for them.
//!
//! ```text
//! frame = length:u32 (little-endian, of what follows)  framing:u8  kind:u8  body
//! ```
//!
//! The body contains the frame's fields in postcard's encoding, except for [`Frame::Tells`], which
//! has its own encoding. The kind is the number of the variant. It never changes its meaning, so
//! new kinds are added at the end.
//!
//! * The decoder checks the length against the limit before it allocates. Its buffer grows with the
//!   bytes that have arrived, and not with the claimed length. As an exception, it may allocate up
//!   to 129 KiB at once for a frame that is within the link's limit.
//! * A frame borrows from the read buffer, so decoding copies nothing. A large frame has a buffer
//!   of its own, which the receiver can keep.
//! * Invalid input is a [`FrameError`]. The link is then closed, because the start of the next
//!   frame is unknown.

mod decoder;
mod encoding;
mod messages;
mod raw;

use std::fmt;

use serde::{Deserialize, Serialize};

use super::lane::Lane;

pub use decoder::Decoder;
pub use encoding::encode;
pub(crate) use encoding::{encode_fragment_head, encode_reply_fragment_head, encode_tell_head};
pub use messages::{Messages, MessagesIter};
pub(crate) use messages::{Run, SHARED_CHANNEL, varint};

/// The pseudo-channel of a [`Frame::Credit`] with which an acceptor announces its shutdown. `bytes`
/// is the number of [`Frame::TellWith`] that it has read.
///
/// `messages` has the lower 31 bits of the number of all messages that it has read, and the bit
/// [`HAS_COUNT`], which is always set.
pub(crate) const SHUTDOWN_CHANNEL: u32 = SHARED_CHANNEL - 1;
pub(crate) const HAS_COUNT: u32 = 1 << 31;

/// The bit of a [`Frame::Demonitor`] whose other bits are the number of an acknowledged delivery,
/// which the acceptor can forget.
pub(crate) const RELEASES_DELIVERY: u64 = 1 << 63;

/// The version of the framing. Every frame contains it, so that a misaligned stream is detected.
pub const FRAMING: u8 = 1;

/// The size of a frame's length prefix in bytes.
pub const LENGTH_BYTES: usize = 4;

/// The maximum size of a handshake frame in bytes, without the length prefix.
pub const HANDSHAKE_FRAME_BYTES_MAX: usize = 1024;

/// The most bytes of a message or reply in one frame. Larger ones are fragmented.
pub const FRAGMENT_BYTES: usize = 128 * 1024;

/// The maximum size of a frame after the handshake in bytes, without the length prefix. It holds a
/// fragment and its header.
pub const FRAME_BYTES_MAX: usize = FRAGMENT_BYTES + 1024;

/// The number of frame kinds. Every valid kind is below it.
const KINDS: u8 = 24;

/// A frame of the link protocol. The order of the variants is the wire format.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Frame<'a> {
    /// The first handshake frame, which names both nodes and contains a challenge.
    #[serde(borrow)]
    Hello(Hello<'a>),
    /// The second handshake frame, in which the acceptor proves that it has the key.
    Welcome {
        /// An encoded [`Welcome`].
        #[serde(with = "raw")]
        body: &'a [u8],
        /// The acceptor's proof: a nonce and an authentication tag.
        #[serde(with = "raw")]
        proof: &'a [u8],
    },
    /// The third handshake frame, in which the dialer proves that it has the key.
    Confirm {
        /// The dialer's proof: a nonce and an authentication tag.
        #[serde(with = "raw")]
        proof: &'a [u8],
    },
    /// Refuses the link. It can replace any handshake frame after the first.
    Refuse {
        /// The reason for the refusal.
        reason: Refusal,
    },
    /// Opens a channel for one actor and one message type.
    Open {
        /// The number of the channel. It is reused only after all other numbers.
        channel: u32,
        /// The name under which the actor is exposed.
        target: &'a str,
        /// [`RemoteMessage::NAME`](super::RemoteMessage::NAME).
        message: &'a str,
        /// [`RemoteMessage::VERSION`](super::RemoteMessage::VERSION).
        version: u32,
    },
    /// Closes a channel. No more messages follow on it.
    Close {
        /// The number of the channel.
        channel: u32,
    },
    /// Confirms that all messages of a closed channel are in the mailbox or were rejected. The
    /// sender may now open another channel to the same actor.
    Closed {
        /// The number of the channel.
        channel: u32,
    },
    /// A message that fits into one fragment.
    Tell {
        /// The channel of the target actor.
        channel: u32,
        /// The message, in postcard's encoding.
        #[serde(with = "raw")]
        payload: &'a [u8],
    },
    /// A message with a context, such as an ask with a deadline.
    TellWith {
        /// The channel of the target actor.
        channel: u32,
        /// The context of the message.
        context: WireContext<'a>,
        /// The message, in postcard's encoding.
        #[serde(with = "raw")]
        payload: &'a [u8],
    },
    /// Grants more credit on a channel, because its mailbox has accepted messages.
    Credit {
        /// The number of the channel.
        channel: u32,
        /// The additional messages that may be sent.
        messages: u32,
        /// The additional payload bytes that may be sent.
        bytes: u64,
    },
    /// Reports that a message was not accepted.
    Nack {
        /// The number of the channel.
        channel: u32,
        /// The position of the message in the channel, starting at 0.
        sequence: u64,
        /// The reason for the rejection.
        reason: Nack,
    },
    /// Reports that a channel was not opened.
    ///
    /// One frame refuses one message, starting with the channel's first. The acceptor tries to open
    /// the channel again for each further message.
    OpenRefused {
        /// The number of the channel.
        channel: u32,
        /// The reason for the refusal.
        reason: OpenRefusal,
    },
    /// The reply to an ask.
    Reply {
        /// The number that the asking node assigned to the reply.
        number: u64,
        /// The reply, in postcard's encoding.
        #[serde(with = "raw")]
        payload: &'a [u8],
    },
    /// Reports that an ask will get no reply.
    ReplyError {
        /// The number that the asking node assigned to the reply.
        number: u64,
        /// The reason why there is no reply.
        error: NoAnswer,
    },
    /// Starts monitoring an actor.
    Monitor {
        /// The number of the monitor, chosen by the monitoring node. It is never reused on a link.
        number: u64,
        /// The name under which the actor is exposed.
        target: &'a str,
    },
    /// Stops monitoring an actor.
    Demonitor {
        /// The number of the monitor.
        number: u64,
    },
    /// Reports that a monitored actor has exited.
    Down {
        /// The number of the monitor.
        number: u64,
        /// The details of the exit.
        exit: WireExit<'a>,
    },
    /// A heartbeat.
    Ping,
    /// The last frame of a link that is closed gracefully.
    Goodbye,
    /// Starts a message that is larger than one fragment.
    TellBegin {
        /// The channel of the target actor.
        channel: u32,
        /// The size of the whole message in bytes.
        bytes: u32,
        /// The context of the message.
        context: Option<WireContext<'a>>,
    },
    /// The next [`FRAGMENT_BYTES`] of a fragmented message, or its remainder.
    Fragment {
        /// The channel of the target actor.
        channel: u32,
        /// Part of the message, in postcard's encoding.
        #[serde(with = "raw")]
        payload: &'a [u8],
    },
    /// Starts a reply that is larger than one fragment.
    ReplyBegin {
        /// The number that the asking node assigned to the reply.
        number: u64,
        /// The size of the whole reply in bytes.
        bytes: u32,
    },
    /// The next [`FRAGMENT_BYTES`] of a fragmented reply, or its remainder.
    ReplyFragment {
        /// The number that the asking node assigned to the reply.
        number: u64,
        /// Part of the reply, in postcard's encoding.
        #[serde(with = "raw")]
        payload: &'a [u8],
    },
    /// A batch of small messages for one mailbox, in the order in which they were sent.
    #[serde(skip)]
    Tells {
        /// The channel of the target actor.
        channel: u32,
        /// The messages. There is at least one.
        messages: Messages<'a>,
    },
}

/// The dialer's first frame.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hello<'a> {
    /// The oldest protocol version that the dialer supports.
    pub protocol_min: u8,
    /// The newest protocol version that the dialer supports.
    pub protocol_max: u8,
    /// The name of the dialer's cluster.
    pub cluster: &'a str,
    /// The name of the dialer.
    pub from_name: &'a str,
    /// The boot of the dialer.
    pub from_boot: u64,
    /// The name of the target node.
    pub to_name: &'a str,
    /// The boot of the target node.
    pub to_boot: u64,
    /// The number of this link. It increases with each link of the dialer's boot.
    pub link: u64,
    /// The lane of this link.
    pub lane: Lane,
    /// The largest message or reply that the dialer accepts, in bytes.
    pub message_bytes_max: u32,
    /// Random bytes that the acceptor's proof has to cover.
    pub challenge: [u8; 32],
}

/// The part of the acceptor's first frame that its proof covers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Welcome {
    /// The protocol version of this link.
    pub protocol: u8,
    /// The largest message or reply that the acceptor accepts, in bytes.
    pub message_bytes_max: u32,
    /// Random bytes that the dialer's proof has to cover.
    pub challenge: [u8; 32],
}

/// The reason why a link was refused. Both nodes count it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Refusal {
    /// The nodes belong to different clusters.
    WrongCluster,
    /// The nodes have no protocol version in common.
    WrongProtocol,
    /// One of the nodes does not have the cluster key.
    WrongKey,
    /// Another node, or another boot of the target node, listens at this address.
    WrongNode,
    /// There is a newer link between the same two boots.
    Outdated,
    /// The dialer has been declared down, and must rejoin under a new boot.
    DialerDown,
    /// The peer sent data that is not a handshake.
    NotAHandshake,
    /// The handshake timed out.
    TooSlow,
    /// Too many handshakes are in progress, or the node is shutting down.
    Busy,
    /// The certificate is missing, expired, issued by another CA, or issued for another node.
    WrongCertificate,
}

impl OpenRefusal {
    /// Returns whether the refusal may be temporary.
    pub(crate) fn may_pass(self) -> bool {
        match self {
            Self::UnknownTarget | Self::TooManyChannels => true,
            Self::WrongType | Self::WrongVersion { .. } => false,
        }
    }
}

impl Refusal {
    /// All reasons, in the order of the counters.
    pub const ALL: [Self; 10] = [
        Self::WrongCluster,
        Self::WrongProtocol,
        Self::WrongKey,
        Self::WrongNode,
        Self::Outdated,
        Self::DialerDown,
        Self::NotAHandshake,
        Self::TooSlow,
        Self::Busy,
        Self::WrongCertificate,
    ];

    /// Returns the name of the reason in logs and metric labels.
    pub fn kind(self) -> &'static str {
        match self {
            Self::WrongCluster => "wrong_cluster",
            Self::WrongProtocol => "wrong_protocol",
            Self::WrongKey => "wrong_key",
            Self::WrongNode => "wrong_node",
            Self::Outdated => "outdated",
            Self::DialerDown => "dialer_down",
            Self::NotAHandshake => "not_a_handshake",
            Self::TooSlow => "too_slow",
            Self::Busy => "busy",
            Self::WrongCertificate => "wrong_certificate",
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::WrongCluster => "the nodes belong to different clusters",
            Self::WrongProtocol => {
                "the nodes have no version of the protocol in common; upgrade the older node"
            }
            Self::WrongKey => "one of the nodes does not have the key of the cluster",
            Self::WrongNode => "another node, or another boot of the node, has this address",
            Self::Outdated => "there is a newer link between the same nodes",
            Self::DialerDown => "the dialing node was declared down and must rejoin",
            Self::NotAHandshake => "the peer sent data that is not a handshake",
            Self::TooSlow => "the handshake took too long",
            Self::Busy => "too many handshakes at once, or the node is shutting down",
            Self::WrongCertificate => {
                "the certificate is missing, expired, from another CA, or issued for another node"
            }
        })
    }
}

/// The reason why the peer did not accept a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Nack {
    /// The message could not be decoded as its declared type.
    Undecodable,
    /// The mailbox was full, and its policy is to reject messages.
    Full,
    /// The message weighs more than the mailbox can hold.
    TooHeavy,
    /// The actor is stopped; its supervisor may start it again.
    Stopped,
    /// The actor is gone.
    Gone,
}

/// The reason why a channel was not opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum OpenRefusal {
    /// Nothing is exposed under this name.
    UnknownTarget,
    /// The actor accepts another message type.
    WrongType,
    /// The actor accepts another version of the message type.
    WrongVersion {
        /// The version that the actor accepts.
        takes: u32,
    },
    /// The link has reached the receiver's [`channels_max`](crate::LinkConfig::channels_max).
    TooManyChannels,
}

/// The wire form of an [`AskError`](treewarden_runtime::AskError).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum NoAnswer {
    /// The `AskError` of the same name.
    Refused,
    /// The `AskError` of the same name.
    Expired,
    /// The `AskError` of the same name.
    Timeout,
    /// The `AskError` of the same name.
    Dead,
    /// The `AskError` of the same name.
    CrashedBeforeHandling,
    /// The `AskError` of the same name.
    CrashedWhileHandling,
    /// The `AskError` of the same name.
    NoReply,
    /// The `AskError` of the same name.
    SelfAsk,
    /// The `AskError` of the same name. The actor had forwarded the ask to a third node.
    Disconnected,
    /// The reply exceeds the size limit of the asking node, or too many replies are queued for that
    /// node.
    TooLarge {
        /// The size of the reply in bytes.
        bytes: u64,
    },
}

/// The wire form of a message context.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WireContext<'a> {
    /// The time until the deadline when the frame was created, in microseconds.
    pub remaining_us: Option<u64>,
    /// The criticality: 0 is sheddable, 1 is the default, and 2 is critical.
    pub criticality: u8,
    /// The number of the attempt, starting at 0.
    pub attempt: u32,
    /// The ID of the request that the message belongs to, or 0 for none.
    pub request_id: u64,
    /// W3C `traceparent`.
    pub trace_parent: Option<&'a str>,
    /// Present if the message must be acknowledged.
    pub delivery: Option<WireDelivery>,
}

/// One attempt of a message that is resent until it is acknowledged. The acknowledgement is an
/// empty [`Frame::Reply`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WireDelivery {
    /// The sender's boot at the first attempt. It stays the same if the sender rejoins under a new
    /// boot.
    pub boot: u64,
    /// The number of the delivery, which is unique within that boot and the same for all attempts.
    pub delivery: u64,
    /// The reply number under which this attempt is acknowledged.
    pub number: u64,
}

/// The wire form of an actor's exit.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WireExit<'a> {
    /// The incarnation that exited, or `None` if the address itself is gone.
    pub incarnation: Option<u64>,
    /// Whether the supervisor restarts the actor.
    pub restart_follows: bool,
    /// The number of earlier exits that were merged into this one.
    pub missed: u64,
    /// [`ExitReason::kind`](treewarden_runtime::ExitReason::kind), or `unknown_target`.
    pub kind: &'a str,
    /// A human-readable description of the failure.
    pub text: &'a str,
}

/// The reason why bytes are not a valid frame. The link cannot be used afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum FrameError {
    /// The frame's length prefix exceeds the limit.
    #[error("the frame has {bytes} bytes, but the limit is {bytes_max}")]
    TooLong {
        /// The claimed length in bytes.
        bytes: usize,
        /// The limit in bytes.
        bytes_max: usize,
    },
    /// The frame is too short for its framing byte and kind.
    #[error("the frame is too short to have a kind")]
    TooShort,
    /// The framing byte has the wrong value.
    #[error("the frame has framing version {found} instead of {FRAMING}")]
    Framing {
        /// The value that was received.
        found: u8,
    },
    /// This version does not know the frame's kind.
    #[error("frame kind {kind} is unknown")]
    UnknownKind {
        /// The number of the kind.
        kind: u8,
    },
    /// The body is not valid for the frame's kind.
    #[error("the frame of kind {kind} is malformed")]
    Malformed {
        /// The number of the kind.
        kind: u8,
    },
}

#[cfg(test)]
mod tests;
