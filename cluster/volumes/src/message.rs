//! What nodes say to each other. New variants go to the end.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::{RemoteMessage, SharedBytes};
use treewarden_consensus::raft::Command as _;
use treewarden_runtime::Reply;

use crate::files::state::{Command, Outcome};
use crate::group::Status;
use crate::planner::Standing;

#[derive(Serialize, Deserialize)]
pub(crate) enum Message {
    /// Who are you?
    Greet { reply: Reply<Greeting> },
    /// From one copy of a volume to another. `None`: it isn't here.
    Peer {
        volume: u16,
        from: u64,
        to: u64,
        request: SharedBytes,
        reply: Reply<Option<SharedBytes>>,
    },
    /// From whoever uses the files.
    Call {
        volume: u16,
        call: Call,
        reply: Reply<Result<Served, NotServed>>,
    },
    /// How are your copies?
    Report { reply: Reply<Vec<(u16, Status)>> },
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
    /// Volumes that its copies lead, with a majority.
    pub(crate) leads: BTreeSet<u16>,
}

/// Any copy that has enough answers a read; all else is for the one that leads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Call {
    Write(Command),
    /// The files as they are now, whoever has written them.
    List {
        folder: String,
    },
    Read {
        folder: String,
        file: String,
        offset: u64,
        length: u32,
        /// The answer has to contain all steps before this one.
        seen: u64,
    },
    /// [`Command::Claim`], answered with the files.
    Claim {
        folder: String,
        floor: u64,
    },
}

/// The longest name of a folder, in bytes.
const FOLDER_BYTES_MAX: usize = 1024;
/// The most bytes that one call reads or writes. Our client sends larger amounts in pieces.
const CALL_BYTES_MAX: usize = 4 << 20;
/// The highest epoch that a claim may ask for. Later claims need room to count up.
const EPOCH_FLOOR_MAX: u64 = u64::MAX - (1 << 32);

/// A limit that a call exceeds.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum LimitError {
    #[error("the folder name has {0} bytes, but the limit is {FOLDER_BYTES_MAX}")]
    Folder(usize),
    #[error("the request has {0} bytes, but the limit is {CALL_BYTES_MAX}")]
    Bytes(usize),
    #[error("the requested epoch is {0}, but the limit is {EPOCH_FLOOR_MAX}")]
    Epoch(u64),
}

impl Call {
    /// Rejects a call that a replica could not store or apply.
    ///
    /// The client checks this to fail fast. The replica checks it too, because an entry that cannot
    /// be written or applied would stop every replica of the volume.
    pub(crate) fn check(&self) -> Result<(), LimitError> {
        let (folder, bytes, floor) = match self {
            Self::Claim { folder, floor } | Self::Write(Command::Claim { folder, floor }) => {
                (folder, 0, *floor)
            }
            Self::Write(write @ Command::Write { folder, .. }) => (folder, write.size(), 0),
            Self::List { folder } => (folder, 0, 0),
            Self::Read { folder, length, .. } => (folder, *length as usize, 0),
        };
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
}

/// `seen`: a copy that has all steps before this one can be read.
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
}

/// A folder as its next writer finds it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Claimed {
    pub(crate) epoch: u64,
    pub(crate) files: Vec<(String, u64)>,
    /// A store has one more file for each time that it was opened, mostly a small one, and looks into all of them when it is opened again. One call for each look
    /// would make each move of a range take longer than the one before.
    pub(crate) small: Vec<(String, SharedBytes)>,
    pub(crate) seen: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum NotServed {
    /// This node has no copy, or another one leads.
    Elsewhere { leader: Option<String> },
    /// It may have been done.
    Unknown { why: String },
    /// There is no such file.
    NotFound,
}
