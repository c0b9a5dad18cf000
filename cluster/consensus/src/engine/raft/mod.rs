//! openraft, behind types of our own. Nothing of it is seen outside this folder and [`core`](super::core).
//!
//! | file | subject |
//! |---|---|
//! | `mod` | its types, and ours for them |
//! | `convert` | from one to the other |
//! | `store` | the log as it reads and writes it: all entries are in memory too |
//! | `machine` | applies commands, makes and installs snapshots |
//! | `network` | sends its requests, in the format of `wire` |
//! | `batches` | writes go together |
//! | `piggyback` | news of a commit waits for the next entries |
//! | `wire` | what voters send each other |

pub(super) mod batches;
pub(crate) mod convert;
pub(super) mod machine;
pub(super) mod network;
pub(super) mod piggyback;
pub(super) mod store;
#[cfg(test)]
mod tests;
pub(super) mod wire;

use std::cmp::Ordering;
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use openraft::impls::leader_id_adv::LeaderId;
use openraft::impls::{BoxedErrorSource, InlineBatch, OneshotResponder};
use openraft::{AppData, AppDataResponse, AsyncRuntime, OptionalSend, RaftTypeConfig};

use crate::log::Member;
use crate::state::{Command, Outcome};

/// A term, and who leads in it.
pub type Leader = LeaderId<u64, u64>;
/// Whom a voter has voted for, or follows.
pub type Vote = openraft::impls::Vote<Leader>;
/// Where an entry is, and which leader put it there.
pub type LogId = openraft::LogId<Leader>;
pub(super) type Payload = openraft::EntryPayload<Proposal, u64, Member>;
pub(super) type Entry = openraft::Entry<Leader, Payload>;
/// Who decides.
pub type Membership = openraft::Membership<u64, Member>;
/// The same, and by which entry.
pub type StoredMembership = openraft::StoredMembership<Leader, u64, Member>;
pub(super) type SnapshotMeta = openraft::SnapshotMeta<Leader, u64, Member>;
/// A snapshot as bytes.
pub(super) type SnapshotBytes = Arc<Vec<u8>>;
pub(super) type Snapshot = openraft::Snapshot<Leader, u64, Member, SnapshotBytes>;

/// A command on its way. It is in the log, in memory, and in several queues at once, so all share it.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Proposal(pub(super) Arc<Command>);

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Values may be long, and secret.
        match &*self.0 {
            Command::Grant { name, owner, .. } => write!(f, "grant {name} to {owner}"),
            Command::Release { name, owner, .. } => write!(f, "release {name} by {owner}"),
            Command::Expire { name, .. } => write!(f, "expire {name}"),
            Command::Put { key, .. } => write!(f, "put {key}"),
            Command::Delete { key, .. } => write!(f, "delete {key}"),
        }
    }
}

/// The types, on a runtime: tokio, or a simulated one.
pub(super) type Types<R> = TypesOf<R, Proposal, Outcome>;

/// Those of any group, whose proposals are `D` and have the outcome `O`.
pub struct TypesOf<R, D, O>(PhantomData<fn(R, D, O)>);

impl<R: AsyncRuntime, D: AppData, O: AppDataResponse> RaftTypeConfig for TypesOf<R, D, O> {
    type D = D;
    type R = O;
    type NodeId = u64;
    type Node = Member;
    type Term = u64;
    type LeaderId = Leader;
    type Vote = Vote;
    type Payload = openraft::EntryPayload<D, u64, Member>;
    type Entry = openraft::Entry<Leader, Self::Payload>;
    type AsyncRuntime = R;
    type Responder<T>
        = OneshotResponder<Self, T>
    where
        T: OptionalSend + 'static;
    type Batch<T>
        = InlineBatch<T>
    where
        T: OptionalSend + 'static;
    type ErrorSource = BoxedErrorSource;
}

// Derived, these would ask the same of `R`.
impl<R, D, O> fmt::Debug for TypesOf<R, D, O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Types")
    }
}

impl<R, D, O> Clone for TypesOf<R, D, O> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<R, D, O> Copy for TypesOf<R, D, O> {}

impl<R, D, O> Default for TypesOf<R, D, O> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<R, D, O> PartialEq for TypesOf<R, D, O> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<R, D, O> Eq for TypesOf<R, D, O> {}

impl<R, D, O> PartialOrd for TypesOf<R, D, O> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<R, D, O> Ord for TypesOf<R, D, O> {
    fn cmp(&self, _: &Self) -> Ordering {
        Ordering::Equal
    }
}
