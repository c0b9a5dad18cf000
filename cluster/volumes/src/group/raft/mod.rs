//! openraft, behind types of our own.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | its types |
//! | `convert` | entries as they are written and sent |
//! | `store` | the log as it reads and writes it |
//! | `machine` | steps that were agreed on, checkpoints, and taking over from another copy |
//! | `network`, `wire` | its requests to other copies; whole copies, piece by piece |

#[cfg(test)]
mod conformance;
pub(super) mod convert;
pub(super) mod machine;
pub(super) mod network;
mod store;
pub(super) mod wire;

use std::fmt;
use std::sync::Arc;

use treewarden_consensus::plumbing::{Leader, Member, TypesOf};

use crate::files::state::{Command, Outcome};

pub(super) type Payload = openraft::EntryPayload<Proposal, u64, Member>;
pub(super) type Entry = openraft::Entry<Leader, Payload>;
pub(super) type SnapshotMeta = openraft::SnapshotMeta<Leader, u64, Member>;
pub(super) type Snapshot = openraft::Snapshot<Leader, u64, Member, machine::Image>;

/// A step on its way. It is in the log, in memory, and in several queues at once, so all share it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Proposal(pub(crate) Arc<Command>);

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &*self.0 {
            Command::Claim { folder, .. } => write!(f, "claim {folder}"),
            Command::Write { folder, number, .. } => write!(f, "write {number} to {folder}"),
        }
    }
}

/// The types, on a runtime: tokio, or a simulated one.
pub(crate) type Types<R> = TypesOf<R, Proposal, Outcome>;
