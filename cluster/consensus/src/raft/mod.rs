//! The binding to openraft, shared by the Raft store and by `treewarden-volumes`.
//!
//! This is an internal API that can change in any version.
//!
//! A [`Group`] is one member of a Raft group. Its owner supplies three parts: a [`LogWriter`], a
//! [`StateMachine`] and a [`Transport`]. They work with our own [stored and wire types](Entry), so
//! no format depends on the version of openraft.
//!
//! The parts are trait objects, and commands, outcomes and snapshots are type-erased. All groups
//! therefore share one instantiation of openraft's generic code, which is slow to compile. A group
//! only ever contains values of its owner's types, so the downcasts cannot fail.

mod batches;
mod compaction;
mod format;
mod group;
mod lateness;
mod log;
mod machine;
mod network;
mod piggyback;
mod resign;
mod runtime;
mod stall;
#[cfg(test)]
mod tests;
mod types;

pub use self::compaction::{Compaction, LogBounds};
pub use self::format::{
    Append, Ballot, Content, Entry, Member, Membership, Position, Transfer, Vote, Voted, shared,
};
pub use self::group::{Build, Group, GroupError, Setup, build_on_tokio};
pub use self::log::{Done, LogChange, LogStore, LogWriter, REQUEST_BYTES};
pub use self::machine::{MachineAdapter, Outcome, Progress, Snapshot, StateMachine};
pub use self::network::{Request, Response, Transport, encode};
pub use self::runtime::TokioRuntime;
pub use self::types::{Command, Leader, Proposal, Types};
