//! The wire format between voters. New variants go at the end.

use serde::{Deserialize, Serialize};
use treewarden_runtime::wire::codec;

use crate::raft::{Append, Ballot, Position, Transfer, Vote, Voted};
use crate::state::Command;

/// The format that this version sends. A voter rejects newer formats.
pub(crate) const VERSION: u32 = 1;

/// The header of each request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Envelope {
    pub(crate) version: u32,
    /// The ID of the sender's store. Voters of another store, such as the one before a recovery,
    /// are rejected.
    pub(crate) store: Option<u64>,
    pub(crate) to: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Call {
    Append(Append<Command>),
    Vote(Ballot),
    PreVote(Ballot),
    /// A piece of a snapshot. The last piece triggers the installation.
    Snapshot {
        vote: Vote,
        last: Option<Position>,
        offset: u64,
        length: u64,
        bytes: Vec<u8>,
    },
    Transfer(Transfer),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Reply {
    Appended,
    AppendedUpTo(Option<Position>),
    Conflict,
    HigherVote(Vote),
    Voted(Voted),
    Piece,
    Installed(Vote),
    Understood,
    /// The request is invalid or not for this voter, or the voter has stopped.
    Refused(String),
}

crate::impl_raft_conversions!(Call, Reply);

pub(crate) fn read_call(bytes: &[u8]) -> Result<(Envelope, &[u8]), String> {
    let (envelope, rest): (Envelope, _) =
        postcard::take_from_bytes(bytes).map_err(codec::describe)?;
    if envelope.version <= VERSION {
        Ok((envelope, rest))
    } else {
        Err(format!(
            "the request has format {}, but this voter reads only up to format {VERSION}",
            envelope.version
        ))
    }
}

#[cfg(test)]
mod tests {
    use crate::raft::{Content, Entry, Response, encode};

    use super::*;

    #[test]
    fn requests_and_replies_have_the_bytes_of_earlier_releases() {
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
            Command::Expire {
                name: "a".into(),
                touched: 7,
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
            [0, 5, 6, 1, 1, 2, 3, 4, 1, 2, 3, 4, 1, 2, 1, b'a', 7, 0]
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
        assert_eq!(encode(&transfer), [4, 5, 6, 1, 9, 1, 2, 3, 4]);
        let voted = Reply::Voted(Voted {
            vote,
            is_granted: false,
            last,
        });
        assert_eq!(encode(&voted), [4, 5, 6, 1, 0, 1, 2, 3, 4]);
        assert_eq!(reply(Response::TransferReceived), [7]);
    }
}
