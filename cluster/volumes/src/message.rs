//! The messages between nodes. New variants go at the end.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::{RemoteMessage, SharedBytes};
use treewarden_consensus::raft::Command as _;
use treewarden_runtime::Reply;

use crate::files::state::{Command, Outcome, SharedCommand};
use crate::group::Status;
use crate::planner::Standing;

#[derive(Serialize, Deserialize)]
pub(crate) enum Message {
    /// Asks a node for its replica ID, zone and standing.
    Greet { reply: Reply<Greeting> },
    /// A request between two replicas of a volume. The reply is `None` if the replica `to` is not
    /// on this node.
    Peer {
        volume: u16,
        from: u64,
        to: u64,
        request: SharedBytes,
        reply: Reply<Option<SharedBytes>>,
    },
    /// A call from a store.
    Call {
        volume: u16,
        call: Call,
        reply: Reply<Result<Served, NotServed>>,
    },
    /// Asks a node for the status of its replicas.
    Report { reply: Reply<Vec<(u16, Status)>> },
    /// Asks a node to purge its replicas, each after it has applied the entries before an index.
    Purge {
        applied: BTreeMap<u16, u64>,
        reply: Reply<Result<(), String>>,
    },
}

impl RemoteMessage for Message {
    const NAME: &'static str = "treewarden/volumes";
    const VERSION: u32 = 2;
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Greeting {
    pub(crate) id: u64,
    pub(crate) zone: String,
    pub(crate) standing: Standing,
    /// The volumes that this node leads with a responding majority.
    pub(crate) leads: BTreeSet<u16>,
    /// Always `true`. The protocol has a node announce that it decodes [`Call::Writes`].
    pub(crate) accepts_batches: bool,
}

/// A client's request. Any replica that is recent enough serves a read. All other calls need the
/// leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Call {
    Write(Command),
    /// Lists the current files of a folder, linearizably.
    List {
        folder: String,
    },
    Read {
        folder: String,
        file: String,
        offset: u64,
        length: u32,
        /// The replica must have applied all entries before this index.
        seen: u64,
    },
    /// Commits a [`Command::Claim`], and returns the files.
    Claim {
        folder: String,
        floor: u64,
    },
    /// Commits the writes of several folders together. Each has its own outcome.
    Writes(Vec<SharedCommand>),
}

/// The longest name of a folder, in bytes.
const FOLDER_BYTES_MAX: usize = 64 << 10;
/// The most bytes that one call reads or writes. Our client sends larger amounts in pieces.
const CALL_BYTES_MAX: usize = 4 << 20;
/// The highest epoch that a claim may ask for. Later claims need room to count up.
const EPOCH_FLOOR_MAX: u64 = u64::MAX - (1 << 32);

/// A limit that a call exceeds.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum LimitError {
    #[error("the directory name has {0} bytes, but the limit is {FOLDER_BYTES_MAX}")]
    Folder(usize),
    #[error("the request has {0} bytes, but the limit is {CALL_BYTES_MAX}")]
    Bytes(usize),
    #[error("the requested epoch is {0}, but the limit is {EPOCH_FLOOR_MAX}")]
    Epoch(u64),
    #[error("the request has a batch instead of a single command")]
    Batch,
}

impl Call {
    /// Rejects a call that a replica could not store or apply.
    ///
    /// The client checks this to fail fast. The replica checks it too, because an entry that cannot
    /// be written or applied would stop every replica of the volume.
    pub(crate) fn check(&self) -> Result<(), LimitError> {
        match self {
            Self::Write(command) => check_command(command),
            Self::List { folder } => check(folder, 0, 0),
            Self::Read { folder, length, .. } => check(folder, *length as usize, 0),
            Self::Claim { folder, floor } => check(folder, 0, *floor),
            Self::Writes(all) => all.iter().try_for_each(|one| check_command(&one.0)),
        }
    }
}

fn check_command(command: &Command) -> Result<(), LimitError> {
    match command {
        Command::Claim { folder, floor } => check(folder, 0, *floor),
        Command::Write { folder, .. } => check(folder, command.size(), 0),
        Command::Batch(_) => Err(LimitError::Batch),
    }
}

fn check(folder: &str, bytes: usize, floor: u64) -> Result<(), LimitError> {
    if folder.len() > FOLDER_BYTES_MAX {
        Err(LimitError::Folder(folder.len()))
    } else if bytes > CALL_BYTES_MAX {
        Err(LimitError::Bytes(bytes))
    } else if floor > EPOCH_FLOOR_MAX {
        Err(LimitError::Epoch(floor))
    } else {
        Ok(())
    }
}

/// The result of a call. A replica that has applied all entries before `seen` can serve later
/// reads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Served {
    Written {
        outcome: Outcome,
        seen: u64,
    },
    Files {
        files: Vec<(String, u64)>,
        seen: u64,
    },
    Bytes(SharedBytes),
    Claimed(Claimed),
    /// The `outcome` and `seen` of each write in a [`Call::Writes`], in order.
    AllWritten(Vec<(Outcome, u64)>),
}

/// The state of a folder when it was claimed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Claimed {
    pub(crate) epoch: u64,
    pub(crate) files: Vec<(String, u64)>,
    /// The content of small files. Each opening of a store adds a file, usually a small one, and
    /// reads from all earlier ones. With one call per file, each move of a range would take longer
    /// than the previous one.
    pub(crate) small: Vec<(String, SharedBytes)>,
    pub(crate) seen: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum NotServed {
    /// This node has no replica, or its replica is not the leader.
    Elsewhere { leader: Option<String> },
    /// The call may have taken effect.
    Unknown { why: String },
    /// There is no such file.
    NotFound,
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use treewarden_runtime::wire::codec::take_from_bytes;

    use super::*;

    #[test]
    fn sorted_maps_have_the_encoding_of_standard_maps() {
        let entries = [(300_u16, 1_u64), (2, 70_000), (9, 0)];
        let standard = postcard::to_vec(&BTreeMap::from(entries)).unwrap();
        let sorted = BTreeMap::from(entries);
        assert_eq!(postcard::to_vec(&sorted).unwrap(), standard);
        assert_eq!(postcard::from_bytes(&standard), Ok(sorted));
    }

    #[test]
    fn a_greeting_has_fixed_bytes() {
        let greeting = Greeting {
            id: 7,
            zone: "x".into(),
            standing: Standing::Active,
            leads: [3].into(),
            accepts_batches: true,
        };
        let bytes = [7, 1, b'x', 0, 1, 3, 1];
        assert_eq!(postcard::to_vec(&greeting).unwrap(), bytes);
        assert_eq!(take_from_bytes::<Greeting>(&bytes).unwrap().0, greeting);
    }
}
