//! Encoding and decoding of whole packets: header, body, updates and notices.

use super::notice::{NOTICE, put_notice, read_notice};
use super::primitives::{PacketError, Reader, put_text, put_varint};
use super::standing::Standing;
use super::update::{ITEM_BYTES_MAX, put_update, read_update};
use super::versions::Versions;
use super::{BUCKETS, VERSION_OF_NOTICES};
use crate::swim::claim::Update;
use crate::swim::identity::NodeId;
use crate::swim::notice::Notice;

/// The maximum size of a body: all bucket digests, plus space for future fields.
const BODY_BYTES_MAX: usize = BUCKETS * 4 + 256;

const KIND_PING: u8 = 1;
const KIND_ACK: u8 = 2;
const KIND_PING_REQUEST: u8 = 3;
const KIND_NACK: u8 = 4;
const KIND_RELAYED_ACK: u8 = 5;
const KIND_GOSSIP: u8 = 6;
const KIND_SYNC_REQUEST: u8 = 7;
const KIND_SYNC_REPLY: u8 = 8;

const FLAG_INTRODUCE: u8 = 0b100;
const FLAG_QUORATE: u8 = 0b1000;
const FLAGS_PHASE: u8 = 0b011;

/// The lifecycle phase of the sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// The sender is an active member.
    Up,
    /// The sender has announced its leave, and is about to stop.
    Leaving,
    /// The sender knows that its boot is down, and waits for a chance to rejoin.
    Downed,
}

/// The header of every packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Header {
    /// The protocol version of this packet.
    pub version: u8,
    /// The versions that the sender reads.
    pub versions: Versions,
    /// The sender.
    pub from: NodeId,
    /// The sender's lifecycle phase.
    pub phase: Phase,
    /// Whether the receiver is asked to respond with its own record.
    pub introduce: bool,
    /// Whether the sender sees more reachable than unreachable members. A downed member may rejoin
    /// through a live member only if this is set. In an ack to a downed member, it is clear unless
    /// the sender supports that rejoin.
    pub quorate: bool,
    /// The fingerprint of the sender's whole view, which is 4 bytes for any cluster size.
    pub digest: u32,
}

/// The request or response that a packet carries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Body {
    /// Asks for an ack.
    Ping {
        /// The sequence number, which the ack echoes.
        seq: u64,
    },
    /// Answers a ping.
    Ack {
        /// The sequence number of the ping.
        seq: u64,
    },
    /// Asks the receiver to ping `target` and to relay its ack.
    ///
    /// The target is a member, whose address the relay looks up itself. A requester therefore
    /// cannot make a relay send to an arbitrary address.
    PingRequest {
        /// The sequence number, which the response echoes.
        seq: u64,
        /// The member to ping.
        target: NodeId,
        /// The time in milliseconds after which the relay sends a nack if it has no ack.
        nack_after_ms: u32,
    },
    /// Reports that the relay is alive, but the target has not responded yet.
    Nack {
        /// The sequence number of the request.
        seq: u64,
    },
    /// The target answered the relay.
    RelayedAck {
        /// The sequence number of the request.
        seq: u64,
    },
    /// Carries updates only.
    Gossip,
    /// Asks for the rows of those buckets whose digests differ.
    SyncRequest {
        /// The sender's digest of each bucket.
        buckets: Box<[u32; BUCKETS]>,
    },
    /// The last packet of a sync response. The rows are sent as updates, in this and earlier
    /// packets.
    SyncReply {
        /// One bit for each bucket that differed.
        differing: u64,
        /// The responder's digests of those buckets, lowest bucket first.
        digests: Vec<u32>,
        /// Whether some rows did not fit into the response.
        more: bool,
    },
}

/// A decoded packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Packet {
    /// The sender and the fingerprint of its view.
    pub header: Header,
    /// The request or response.
    pub body: Body,
    /// The piggybacked membership updates.
    pub updates: Vec<Update>,
    /// The piggybacked application messages. There are none before [`VERSION_OF_NOTICES`].
    pub notices: Vec<Notice>,
}

/// A decoded packet, with the fields that only the state machine reads.
#[derive(Debug)]
pub(crate) struct Received {
    pub(crate) packet: Packet,
    pub(crate) standing: Option<Standing>,
}

impl Packet {
    /// Decodes a packet in any version that this build reads. The cost is linear in its size.
    ///
    /// # Errors
    /// Returns a [`PacketError`] if the packet is invalid or its version is not supported.
    pub fn decode(bytes: &[u8]) -> Result<Self, PacketError> {
        Self::receive(bytes).map(|received| received.packet)
    }

    /// Like [`decode`](Self::decode), but also returns the sender's standing.
    pub(crate) fn receive(bytes: &[u8]) -> Result<Received, PacketError> {
        let mut from = Reader::new(bytes);

        // The first byte is the version of this packet, which determines the rest of the format.
        // The second is the range of versions that the sender reads.
        let [version, min_and_max] = from.array()?;
        if !Versions::SUPPORTED.contain(version) {
            return Err(PacketError::Version { version });
        }
        let versions = Versions::from_byte(min_and_max)?;

        let kind_and_flags = from.u8()?;
        let kind = kind_and_flags >> 4;
        let flags = kind_and_flags & 0x0f;
        let phase = match flags & FLAGS_PHASE {
            0 => Phase::Up,
            1 => Phase::Leaving,
            2 => Phase::Downed,
            _ => return Err(PacketError::Value),
        };

        let sender = NodeId {
            name: from.name()?,
            boot: from.boot()?,
        };
        let digest = from.u32()?;
        let introduce = flags & FLAG_INTRODUCE != 0;
        let quorate = flags & FLAG_QUORATE != 0;
        let header = Header {
            version,
            versions,
            from: sender,
            phase,
            introduce,
            quorate,
            digest,
        };

        let mut part = from.part(BODY_BYTES_MAX)?;
        let body = read_body(kind, &mut part)?;
        let standing = Standing::read(part);

        let mut updates = Vec::new();
        let mut notices = Vec::new();
        while let Some(item) = next_item(&mut from)? {
            // An update starts with the length of a name, which is never 0, so `NOTICE` is
            // unambiguous. In a version without notices, `read_update` rejects such an item.
            let is_notice = item.rest().first() == Some(&NOTICE) && version >= VERSION_OF_NOTICES;
            if is_notice {
                notices.push(read_notice(item)?);
            } else {
                // An update with a claim from a newer version is `None`, and is skipped.
                updates.extend(read_update(item)?);
            }
        }

        let packet = Self {
            header,
            body,
            updates,
            notices,
        };
        Ok(Received { packet, standing })
    }
}

/// Reads the next item, or returns `None` after the last one.
fn next_item<'a>(from: &mut Reader<'a>) -> Result<Option<Reader<'a>>, PacketError> {
    if from.is_empty() {
        return Ok(None);
    }
    let item = from.part(ITEM_BYTES_MAX)?;
    Ok((!item.is_empty()).then_some(item))
}

/// Decodes a body of the given kind. Bytes may remain in `part`, so that a newer version can
/// append fields.
fn read_body(kind: u8, part: &mut Reader<'_>) -> Result<Body, PacketError> {
    Ok(match kind {
        KIND_PING => Body::Ping {
            seq: part.varint()?,
        },
        KIND_ACK => Body::Ack {
            seq: part.varint()?,
        },
        KIND_PING_REQUEST => Body::PingRequest {
            seq: part.varint()?,
            target: NodeId {
                name: part.name()?,
                boot: part.boot()?,
            },
            nack_after_ms: part.u32()?,
        },
        KIND_NACK => Body::Nack {
            seq: part.varint()?,
        },
        KIND_RELAYED_ACK => Body::RelayedAck {
            seq: part.varint()?,
        },

        KIND_GOSSIP => Body::Gossip,
        KIND_SYNC_REQUEST => {
            let mut buckets = Box::new([0; BUCKETS]);
            for bucket in buckets.iter_mut() {
                *bucket = part.u32()?;
            }
            Body::SyncRequest { buckets }
        }
        KIND_SYNC_REPLY => {
            let more = part.u8()? != 0;
            let differing = part.u64()?;

            // There is no length field: one digest follows for each bit that is set.
            let digests = (0..differing.count_ones())
                .map(|_| part.u32())
                .collect::<Result<_, _>>()?;
            Body::SyncReply {
                differing,
                digests,
                more,
            }
        }

        unknown => return Err(PacketError::Kind(unknown)),
    })
}

/// Builds a packet: header and body first, then as many items as fit.
#[derive(Debug)]
pub struct PacketWriter {
    version: u8,
    out: Vec<u8>,
    bytes_max: usize,
    updates: usize,
}

impl PacketWriter {
    /// Starts a packet of at most `bytes_max` bytes. The header and body must fit into that size.
    pub fn new(header: &Header, body: &Body, bytes_max: usize) -> Self {
        Self::with_standing(header, body, None, bytes_max)
    }

    /// Like [`new`](Self::new), but appends the sender's standing to the body.
    pub(crate) fn with_standing(
        header: &Header,
        body: &Body,
        standing: Option<Standing>,
        bytes_max: usize,
    ) -> Self {
        let mut out = Vec::with_capacity(256);
        let phase = match header.phase {
            Phase::Up => 0,
            Phase::Leaving => 1,
            Phase::Downed => 2,
        };
        let introduce = if header.introduce { FLAG_INTRODUCE } else { 0 };
        let quorate = if header.quorate { FLAG_QUORATE } else { 0 };
        let flags = phase | introduce | quorate;
        out.extend_from_slice(&[
            header.version,
            header.versions.to_byte(),
            kind_of(body) << 4 | flags,
        ]);
        put_text(&mut out, header.from.name.as_str());
        out.extend_from_slice(&header.from.boot.0.to_le_bytes());
        out.extend_from_slice(&header.digest.to_le_bytes());
        let mut encoded = Vec::with_capacity(32);
        put_body(&mut encoded, body);
        if let Some(standing) = standing {
            standing.put(&mut encoded);
        }
        put_varint(&mut out, encoded.len() as u64);
        out.extend_from_slice(&encoded);
        Self {
            version: header.version,
            out,
            bytes_max,
            updates: 0,
        }
    }

    /// Appends an update. Returns `false` and changes nothing if it does not fit.
    pub fn push(&mut self, update: &Update) -> bool {
        let fits = self.put(|out| put_update(out, update));
        self.updates += usize::from(fits);
        fits
    }

    /// Appends a notice. Returns `false` and changes nothing if it does not fit, or if the packet's
    /// version does not support notices.
    pub fn push_notice(&mut self, notice: &Notice) -> bool {
        self.has_notices() && self.put(|out| put_notice(out, notice))
    }

    /// Returns whether the packet's version supports notices.
    pub fn has_notices(&self) -> bool {
        self.version >= VERSION_OF_NOTICES
    }

    fn put(&mut self, put: impl FnOnce(&mut Vec<u8>)) -> bool {
        let before = self.out.len();
        put(&mut self.out);
        let fits = self.out.len() <= self.bytes_max;
        if !fits {
            self.out.truncate(before);
        }
        fits
    }

    /// Returns the number of updates in the packet.
    pub fn updates(&self) -> usize {
        self.updates
    }

    /// Returns the remaining capacity in bytes.
    pub fn room(&self) -> usize {
        self.bytes_max.saturating_sub(self.out.len())
    }

    /// Returns the encoded packet.
    pub fn finish(self) -> Vec<u8> {
        self.out
    }
}

fn kind_of(body: &Body) -> u8 {
    match body {
        Body::Ping { .. } => KIND_PING,
        Body::Ack { .. } => KIND_ACK,
        Body::PingRequest { .. } => KIND_PING_REQUEST,
        Body::Nack { .. } => KIND_NACK,
        Body::RelayedAck { .. } => KIND_RELAYED_ACK,
        Body::Gossip => KIND_GOSSIP,
        Body::SyncRequest { .. } => KIND_SYNC_REQUEST,
        Body::SyncReply { .. } => KIND_SYNC_REPLY,
    }
}

/// Encodes the fields of a body. The caller writes its kind into the header, and its length in
/// front of it.
fn put_body(out: &mut Vec<u8>, body: &Body) {
    match body {
        Body::Ping { seq } | Body::Ack { seq } | Body::Nack { seq } | Body::RelayedAck { seq } => {
            put_varint(out, *seq)
        }
        Body::PingRequest {
            seq,
            target,
            nack_after_ms,
        } => {
            put_varint(out, *seq);
            put_text(out, target.name.as_str());
            out.extend_from_slice(&target.boot.0.to_le_bytes());
            out.extend_from_slice(&nack_after_ms.to_le_bytes());
        }
        Body::Gossip => {}

        // Neither list needs a length: a request has all buckets, and a reply has one digest for
        // each bit of `differing`.
        Body::SyncRequest { buckets } => {
            for digest in buckets.iter() {
                out.extend_from_slice(&digest.to_le_bytes());
            }
        }
        Body::SyncReply {
            differing,
            digests,
            more,
        } => {
            out.push(u8::from(*more));
            out.extend_from_slice(&differing.to_le_bytes());
            for digest in digests {
                out.extend_from_slice(&digest.to_le_bytes());
            }
        }
    }
}
