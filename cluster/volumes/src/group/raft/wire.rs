//! What copies of a volume send each other. New variants go to the end.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::SharedBytes;
use treewarden_consensus::plumbing::{Position, Vote};

use crate::files::tally::Offer;
use crate::group::record::{Checkpoint, Entry};

/// The newest format that this version reads. A replica refuses requests with a greater one.
const VERSION: u32 = 2;

/// What comes before each request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Envelope {
    pub(crate) version: u32,
    /// Which volume is meant, of all that ever had its number.
    pub(crate) group: u64,
    pub(crate) to: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Call {
    Append {
        vote: Vote,
        previous: Option<Position>,
        entries: Vec<Entry>,
        committed: Option<Position>,
    },
    Vote(Ballot),
    /// Whether a vote would be granted. It changes nothing.
    PreVote(Ballot),
    /// The leader hands over to `next`. All hear of it, and the others wait.
    TakeOver {
        vote: Vote,
        next: u64,
        last: Option<Position>,
    },
    /// A whole copy is about to come, because the log doesn't reach back far enough.
    Begin {
        /// The same for all that belongs to it.
        transfer: u64,
        checkpoint: Box<Checkpoint>,
    },
    Piece {
        transfer: u64,
        id: u64,
        offset: u64,
        bytes: SharedBytes,
    },
    /// Everything has come.
    Finish {
        transfer: u64,
        vote: Vote,
        /// Up to where the sender had gone on meanwhile.
        whole_from: u64,
    },
    /// Asks for a block, in order to repair or confirm it.
    Fetch(Fetch),
}

impl Call {
    /// Returns the oldest format that has this request, so that older replicas accept the others.
    pub(crate) fn version(&self) -> u32 {
        match self {
            Self::Fetch(_) => 2,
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
pub(crate) struct Ballot {
    pub(crate) vote: Vote,
    pub(crate) last: Option<Position>,
    pub(crate) is_handed_over: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Reply {
    Appended,
    AppendedUpTo(Option<Position>),
    Conflict,
    HigherVote(Vote),
    Voted {
        vote: Vote,
        is_granted: bool,
        last: Option<Position>,
    },
    Understood,
    /// These files, each from this offset on.
    Needs(Vec<(u64, u64)>),
    Installed(Vote),
    /// The request is not for this copy, or it can't answer.
    Refused(String),
    Offer(Offer),
}

/// Returns whether a refusal is the one with which a replica of format 1 rejects newer requests.
pub(crate) fn is_from_version_1(refusal: &str) -> bool {
    refusal.ends_with("and this copy reads up to 1")
}

pub(crate) fn write<T: Serialize>(value: &T) -> Vec<u8> {
    postcard::to_extend(value, Vec::new()).expect("what is sent can be written")
}

pub(crate) fn read_call(bytes: &[u8]) -> Result<(Envelope, &[u8]), String> {
    let (envelope, rest): (Envelope, _) =
        postcard::take_from_bytes(bytes).map_err(|error| error.to_string())?;
    match envelope.version <= VERSION {
        true => Ok((envelope, rest)),
        false => Err(format!(
            "the request has format {}, and this copy reads up to {VERSION}",
            envelope.version
        )),
    }
}
