//! The wire format between the replicas of a volume. New variants go at the end.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::SharedBytes;
use treewarden_consensus::raft::{Append, Ballot, Content, Entry, Position, Transfer, Vote, Voted};
use treewarden_runtime::wire::codec;

use crate::files::state::Command;
use crate::files::tally::Offer;
use crate::group::record::Checkpoint;

/// The newest format that this version reads. A replica refuses requests with a greater one.
const VERSION: u32 = 4;

/// The header of each request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Envelope {
    pub(crate) version: u32,
    /// The ID of the Raft group.
    pub(crate) group: u64,
    pub(crate) to: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Call {
    Append(Append<Command>),
    Vote(Ballot),
    PreVote(Ballot),
    Transfer(Transfer),
    /// Starts the transfer of a snapshot, because the leader's log no longer reaches back far
    /// enough.
    Begin {
        /// Identifies all requests of this transfer.
        transfer: u64,
        checkpoint: Box<Checkpoint>,
    },
    Piece {
        transfer: u64,
        id: u64,
        offset: u64,
        bytes: SharedBytes,
    },
    /// Ends the transfer, and installs the snapshot.
    Finish {
        transfer: u64,
        vote: Vote,
        /// The index that the sender had reached by the end of the transfer.
        whole_from: u64,
    },
    /// Asks for a block, in order to repair or confirm it.
    Fetch(Fetch),
    /// Asks whether the disk of a replica is prompt enough for it to lead.
    IsFit,
}

impl Call {
    /// Returns the format that the envelope states, which is the lowest one that has this request.
    pub(crate) fn version(&self) -> u32 {
        let is_batch = |entry: &Entry<Command>| match &entry.content {
            Content::Command(command) => matches!(**command, Command::Batch(_)),
            Content::Blank | Content::Membership(_) => false,
        };
        match self {
            Self::Fetch(_) => 2,
            Self::IsFit => 3,
            Self::Append(append) if append.entries.iter().any(is_batch) => 4,
            _ => 1,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Fetch {
    pub(crate) id: u64,
    /// How often the file has been truncated. Only replicas that agree have the same bytes.
    pub(crate) cuts: u64,
    pub(crate) range: Range<u64>,
    /// The next log index that the requesting replica will apply.
    pub(crate) seen: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Reply {
    Appended,
    AppendedUpTo(Option<Position>),
    Conflict,
    HigherVote(Vote),
    Voted(Voted),
    Understood,
    /// The IDs of the files that the receiver needs, each with the offset to start from.
    Needs(Vec<(u64, u64)>),
    Installed(Vote),
    /// The request is invalid or not for this replica, or the replica has stopped.
    Refused(String),
    Offer(Offer),
    IsFit(bool),
}

treewarden_consensus::impl_raft_conversions!(Call, Reply);

pub(crate) fn read_call(bytes: &[u8]) -> Result<(Envelope, &[u8]), String> {
    let (envelope, rest): (Envelope, _) =
        postcard::take_from_bytes(bytes).map_err(codec::describe)?;
    if envelope.version <= VERSION {
        Ok((envelope, rest))
    } else {
        Err(format!(
            "the request has format {}, but this replica reads only up to format {VERSION}",
            envelope.version
        ))
    }
}

#[cfg(test)]
mod tests {
    use treewarden_consensus::raft::{Response, encode};

    use super::*;

    #[test]
    fn requests_and_replies_have_fixed_bytes() {
        let vote = Vote {
            term: 5,
            candidate: 6,
            is_elected: true,
        };
        let at = Position {
            term: 2,
            leader: 3,
            index: 4,
        };
        let last = Some(at);
        let committed = None;
        let content = Content::Command(
            Command::Claim {
                folder: "a".into(),
                floor: 7,
            }
            .into(),
        );
        let entries = vec![Entry { at, content }];
        let append = Call::Append(Append {
            vote,
            previous: last,
            entries,
            committed,
        });
        assert_eq!(
            encode(&append),
            [0, 5, 6, 1, 1, 2, 3, 4, 1, 2, 3, 4, 1, 0, 1, b'a', 7, 0]
        );
        let ballot = Call::PreVote(Ballot {
            vote,
            last,
            is_transfer: false,
        });
        assert_eq!(encode(&ballot), [2, 5, 6, 1, 1, 2, 3, 4, 0]);
        let ballot = Call::Vote(Ballot {
            vote,
            last,
            is_transfer: true,
        });
        assert_eq!(encode(&ballot), [1, 5, 6, 1, 1, 2, 3, 4, 1]);
        let reply = |response: Response| encode(&Reply::from(response));
        assert_eq!(reply(Response::Appended), [0]);
        assert_eq!(reply(Response::AppendedUpTo(last)), [1, 1, 2, 3, 4]);
        assert_eq!(reply(Response::Conflict), [2]);
        assert_eq!(reply(Response::HigherVote(vote)), [3, 5, 6, 1]);
        let transfer = Call::Transfer(Transfer {
            vote,
            next: 9,
            last,
        });
        assert_eq!(encode(&transfer), [3, 5, 6, 1, 9, 1, 2, 3, 4]);
        let voted = Reply::Voted(Voted {
            vote,
            is_granted: false,
            last,
        });
        assert_eq!(encode(&voted), [4, 5, 6, 1, 0, 1, 2, 3, 4]);
        assert_eq!(reply(Response::TransferReceived), [5]);
    }
}
