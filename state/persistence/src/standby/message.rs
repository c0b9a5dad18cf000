//! The messages between a replica and its source. Numbers are little-endian, and the first byte is
//! the protocol version.

use super::StandbyError;
use crate::common::identity::StoreId;
use crate::log::format::{u32_at, u64_at, u128_at};
use crate::log::scan::Expected;

const VERSION: u8 = 1;
const ASK_EMPTY: usize = 17;
const ASK: usize = ASK_EMPTY + 16 + 5 * 8 + 4 + 1;

/// A replica's request for the next part of the log, with its current position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Ask {
    /// The random ID of the replica, which lasts as long as the replica is open.
    pub(super) copy: u64,
    /// Everything before this position is durable on the replica.
    pub(super) synced: u64,
    /// `None` if the replica has no segment yet.
    pub(super) at: Option<At>,
}

/// The position of a replica in its current segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct At {
    pub(super) store: StoreId,
    pub(super) segment: u64,
    /// The epoch of the writer that created the segment. `history` is that writer's history.
    pub(super) epoch: u64,
    pub(super) history: u64,
    /// The expected location of the next frame.
    pub(super) expected: Expected,
    /// Whether the replica has the whole segment.
    pub(super) is_finished: bool,
}

/// The next part of the log for a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// There is no new data yet.
    Nothing,
    /// A new segment starts with this header.
    Segment(Vec<u8>),
    /// The next bytes of the segment. If `is_end` is set, they complete the segment, and their last
    /// frame is its table, if it has one.
    Frames { bytes: Vec<u8>, is_end: bool },
    /// The segment ends at this position. The replica's later entries were never durable on the
    /// source, or were written again in the next segment.
    Void { position: u64 },
    /// The replica and the source have different events from this position on.
    Diverged { position: u64 },
}

/// A response, with the current state of the source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Answer {
    /// The position after the last entry.
    pub(super) position: u64,
    /// Segments before this one are no longer needed.
    pub(super) oldest: u64,
    pub(super) next: Next,
}

impl Ask {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION];
        bytes.extend_from_slice(&self.copy.to_le_bytes());
        bytes.extend_from_slice(&self.synced.to_le_bytes());
        let Some(at) = &self.at else {
            return bytes;
        };
        bytes.extend_from_slice(&at.store.0.to_le_bytes());
        let offset = at.expected.offset;
        let position = at.expected.position;
        for number in [at.segment, at.epoch, at.history, offset, position] {
            bytes.extend_from_slice(&number.to_le_bytes());
        }
        bytes.extend_from_slice(&at.expected.previous.to_le_bytes());
        bytes.push(at.is_finished.into());
        bytes
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, StandbyError> {
        let is_known = bytes.first() == Some(&VERSION) && [ASK_EMPTY, ASK].contains(&bytes.len());
        if !is_known {
            return Err(StandbyError::NotUnderstood);
        }
        let at = bytes.get(ASK_EMPTY..).filter(|at| !at.is_empty());
        Ok(Self {
            copy: u64_at(bytes, 1),
            synced: u64_at(bytes, 9),
            at: at.map(|at| At {
                store: StoreId(u128_at(at, 0)),
                segment: u64_at(at, 16),
                epoch: u64_at(at, 24),
                history: u64_at(at, 32),
                expected: Expected {
                    offset: u64_at(at, 40),
                    position: u64_at(at, 48),
                    previous: u32_at(at, 56),
                },
                is_finished: at[60] != 0,
            }),
        })
    }
}

/// The size of a response's header: the version, the kind, `position` and `oldest`.
const ANSWER: usize = 18;

impl Answer {
    pub(super) fn encode(self) -> Vec<u8> {
        let (kind, body) = match self.next {
            Next::Nothing => (0, Vec::new()),
            Next::Segment(header) => (1, header),
            Next::Frames { bytes, is_end } => (2 + u8::from(is_end), bytes),
            Next::Void { position } => (4, position.to_le_bytes().to_vec()),
            Next::Diverged { position } => (5, position.to_le_bytes().to_vec()),
        };
        let mut bytes = Vec::with_capacity(ANSWER + body.len());
        bytes.extend_from_slice(&[VERSION, kind]);
        bytes.extend_from_slice(&self.position.to_le_bytes());
        bytes.extend_from_slice(&self.oldest.to_le_bytes());
        bytes.extend_from_slice(&body);
        bytes
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, StandbyError> {
        if bytes.len() < ANSWER || bytes[0] != VERSION {
            return Err(StandbyError::NotUnderstood);
        }
        let body = &bytes[ANSWER..];
        let next = match (bytes[1], body.len()) {
            (0, 0) => Next::Nothing,
            (1, _) => Next::Segment(body.to_vec()),
            (kind @ (2 | 3), _) => Next::Frames {
                bytes: body.to_vec(),
                is_end: kind == 3,
            },
            (4, 8) => Next::Void {
                position: u64_at(body, 0),
            },
            (5, 8) => Next::Diverged {
                position: u64_at(body, 0),
            },
            _ => return Err(StandbyError::NotUnderstood),
        };
        Ok(Self {
            position: u64_at(bytes, 2),
            oldest: u64_at(bytes, 10),
            next,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_round_trip_and_malformed_ones_are_rejected() {
        let at = At {
            store: StoreId(1 << 100 | 7),
            segment: 3,
            epoch: 4,
            history: u64::MAX,
            expected: Expected {
                offset: 4096,
                position: 12,
                previous: 99,
            },
            is_finished: true,
        };
        for at in [None, Some(at)] {
            let ask = Ask {
                copy: 5,
                synced: 11,
                at,
            };
            let bytes = ask.encode();
            assert_eq!(Ask::decode(&bytes).unwrap(), ask);
            for length in 0..bytes.len() {
                // The only valid prefix of a request is the request of an empty replica, which has
                // no `at`.
                assert_eq!(Ask::decode(&bytes[..length]).is_ok(), length == ASK_EMPTY);
            }
        }
        for next in [
            Next::Nothing,
            Next::Segment(vec![1, 2]),
            Next::Frames {
                bytes: vec![3],
                is_end: false,
            },
            Next::Frames {
                bytes: Vec::new(),
                is_end: true,
            },
            Next::Void { position: 7 },
            Next::Diverged { position: 8 },
        ] {
            let answer = Answer {
                position: 20,
                oldest: 2,
                next,
            };
            let mut bytes = answer.clone().encode();
            assert_eq!(Answer::decode(&bytes).unwrap(), answer);
            bytes[0] += 1;
            assert!(matches!(
                Answer::decode(&bytes),
                Err(StandbyError::NotUnderstood)
            ));
        }
        assert!(Answer::decode(&[]).is_err());
    }
}
