//! The fields that follow those of a body, and describe the sender's view.
//!
//! A packet has none if its sender is not up, or if its body belongs to anti-entropy.

use super::primitives::Reader;

const FLAG_PROVISIONAL: u8 = 0b01;
const FLAG_ROSTER: u8 = 0b10;
const FLAG_FORMER_VIEW: u8 = 0b100;
const FLAG_BALLOT: u8 = 0b1000;
const FLAG_ESTABLISHED: u8 = 0b1_0000;
const FLAG_VOTED_OUT: u8 = 0b10_0000;

/// The sender's standing in its cluster, for rejoins and for the vote of a partition policy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Standing {
    /// Whether the sender's view may be only a small part of the cluster. That is so if it knows no
    /// other member, or has rejoined and knows no majority of its previous view.
    pub(crate) is_provisional: bool,
    /// Whether the sender has rejoined, and still applies its previous view. A process that has
    /// restarted does not know that view.
    pub(crate) has_former_view: bool,
    /// Whether the response to this ping is a vote to declare the unreachable members down.
    pub(crate) is_ballot: bool,
    /// Whether a majority of the seeds has founded the sender's cluster, and it still has a quorum.
    pub(crate) is_established: bool,
    /// Whether the sender has just voted to declare the receiver down.
    pub(crate) has_voted_out: bool,
    /// The fingerprint of the members, their reachability and their roles. It is sent only while a
    /// member is unreachable.
    pub(crate) roster: Option<u32>,
}

impl Standing {
    pub(super) fn put(self, out: &mut Vec<u8>) {
        let flags = [
            (self.is_provisional, FLAG_PROVISIONAL),
            (self.roster.is_some(), FLAG_ROSTER),
            (self.has_former_view, FLAG_FORMER_VIEW),
            (self.is_ballot, FLAG_BALLOT),
            (self.is_established, FLAG_ESTABLISHED),
            (self.has_voted_out, FLAG_VOTED_OUT),
        ];
        let set = flags.into_iter().filter(|(is_set, _)| *is_set);
        out.push(set.fold(0, |all, (_, flag)| all | flag));
        out.extend(self.roster.into_iter().flat_map(u32::to_le_bytes));
    }

    /// Reads the rest of a body. Unknown flags and further bytes are skipped.
    pub(super) fn read(mut rest: Reader<'_>) -> Option<Self> {
        let flags = rest.u8().ok()?;
        let roster = match flags & FLAG_ROSTER {
            0 => None,
            _ => Some(rest.u32().ok()?),
        };
        Some(Self {
            is_provisional: flags & FLAG_PROVISIONAL != 0,
            has_former_view: flags & FLAG_FORMER_VIEW != 0,
            is_ballot: flags & FLAG_BALLOT != 0,
            is_established: flags & FLAG_ESTABLISHED != 0,
            has_voted_out: flags & FLAG_VOTED_OUT != 0,
            roster,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Body, Header, Packet, PacketWriter, Phase, Versions};
    use super::*;
    use crate::swim::{BootUid, NodeId, NodeName};

    #[test]
    fn standing_is_a_byte_of_flags_and_the_roster() {
        type Change = fn(&mut Standing);
        let cases: [(Change, &[u8]); 6] = [
            (|standing| standing.is_provisional = true, &[0b1]),
            (
                |standing| standing.roster = Some(0x0403_0201),
                &[0b10, 1, 2, 3, 4],
            ),
            (|standing| standing.has_former_view = true, &[0b100]),
            (|standing| standing.is_ballot = true, &[0b1000]),
            (|standing| standing.is_established = true, &[0b1_0000]),
            (|standing| standing.has_voted_out = true, &[0b10_0000]),
        ];
        for (set, expected) in cases {
            let mut standing = Standing::default();
            set(&mut standing);
            let mut bytes = Vec::new();
            standing.put(&mut bytes);
            assert_eq!(bytes, expected);
        }
    }

    #[test]
    fn standing_round_trips_and_leaves_the_packet_unchanged() {
        let header = Header {
            version: 1,
            versions: Versions::SUPPORTED,
            from: NodeId {
                name: NodeName::new("a").unwrap(),
                boot: BootUid(1),
            },
            phase: Phase::Up,
            introduce: false,
            quorate: true,
            digest: 7,
        };
        let standings = [
            (true, false, None),
            (true, true, None),
            (false, false, Some(u32::MAX)),
        ];
        for body in [Body::Ping { seq: 300 }, Body::Gossip] {
            let plain = PacketWriter::new(&header, &body, 100).finish();
            let plain = Packet::receive(&plain).unwrap();
            assert_eq!(plain.standing, None);

            for (is_provisional, has_former_view, roster) in standings {
                let standing = Some(Standing {
                    is_provisional,
                    has_former_view,
                    is_ballot: roster.is_some(),
                    is_established: !is_provisional,
                    has_voted_out: has_former_view,
                    roster,
                });
                let bytes = PacketWriter::with_standing(&header, &body, standing, 100).finish();
                let received = Packet::receive(&bytes).unwrap();
                assert_eq!(received.standing, standing);
                assert_eq!(received.packet, plain.packet);
            }
        }
    }
}
