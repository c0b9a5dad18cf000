//! What nodes say to each other. New variants go to the end.

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::{RemoteMessage, SharedBytes};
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
    const VERSION: u32 = 1;
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Greeting {
    pub(crate) id: u64,
    pub(crate) zone: String,
    pub(crate) standing: Standing,
}

/// `seen`: the answer has to contain all steps before this one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Call {
    Write(Command),
    List {
        folder: String,
        seen: u64,
    },
    Read {
        folder: String,
        file: String,
        offset: u64,
        length: u32,
        seen: u64,
    },
    /// The newest small files of a folder, each as a whole.
    ReadSmall {
        folder: String,
        seen: u64,
    },
}

impl Call {
    /// `None`: it writes.
    pub(crate) fn seen(&self) -> Option<u64> {
        match self {
            Self::Write(_) => None,
            Self::List { seen, .. } | Self::Read { seen, .. } | Self::ReadSmall { seen, .. } => {
                Some(*seen)
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Served {
    /// Behind which step the outcome can be seen.
    Written {
        outcome: Outcome,
        seen: u64,
    },
    Files(Vec<(String, u64)>),
    Bytes(SharedBytes),
    Small(Vec<(String, SharedBytes)>),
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
