//! Cluster-wide names and groups of actors, like Erlang's `pg` and Pekko's receptionist.
//!
//! Start with [`ClusterGroups`]. A [`GroupRouter`] distributes messages over the members of a
//! group.
//!
//! # Guarantees
//!
//! The directory of names and groups is eventually consistent. Do not use it for mutual exclusion.
//!
//! * Each node owns its entries, and is the only one to increase their versions. Other nodes hold
//!   replicas, so no conflicting updates need to be merged.
//! * A node sends each change to all reachable members immediately. Anti-entropy repairs lost
//!   updates (Demers et al., "Epidemic algorithms for replicated database maintenance", 1987).
//!   About once a second, a node compares versions with one of a few members, and both send what
//!   the other lacks, including the entries of third nodes. It does the same when a member joins or
//!   becomes reachable again.
//! * Every node that stays connected eventually sees every entry. Until then, views can differ.
//! * The entries of an *unreachable* node stay and are marked. The entries of a node that is *down*
//!   are removed. So are those of a node that is [cut off](crate::membership::Metadata::is_cut_off),
//!   until its links work again.
//! * During a partition, each side keeps its known entries and can add new ones. The side that goes
//!   down rejoins under new boots, and publishes its entries again.
//! * A name has one holder. If two claims conflict, the older one wins, with the
//!   exceptions that [`ClusterGroups::register`] lists.
//!
#![doc = include_str!("../../docs/groups.md")]

// | File | Subject |
// |---|---|
// | `entry`, `change` | Addresses, keys, limits and errors; the change events |
// | `replica/` | The replicated directory as a sans-I/O state machine, with its tests and fuzzer |
// | `task` | The driver of the replica |
// | `directory/`, `local` | The node's shared state and `ClusterGroups`; the local actors in it |
// | `subscription`, `snapshot`, `watch`, `recent` | Following all changes, a list, one lookup, or a group |
// | `reference`, `ask` | `ClusterRef` and its asks |
// | `calls/` | `ActorHandle`, and calls by name and by key |
// | `router/`, `route_error` | Group routers and their errors |
// | `drain` | Stopping an actor or a node without losing accepted messages |
// | `marks` | Facts about singletons and buckets, as reserved groups |
// | `cycles/` | The search for deadlocks across nodes |

mod ask;
pub(crate) mod calls;
mod change;
pub(crate) mod cycles;
mod directory;
pub(crate) mod drain;
mod entry;
mod local;
pub(crate) mod marks;
mod recent;
mod reference;
mod replica;
mod route_error;
mod router;
mod snapshot;
mod subscription;
mod task;
mod watch;

pub use ask::ClusterAsk;
pub use calls::{
    BlockingCallError, ClusterMonitor, HandleAsk, HandleTell, KeyedHandle, WaitLimits,
};
pub use change::Change;
pub use directory::ClusterGroups;
pub(crate) use directory::Directory;
pub(crate) use entry::ENTRIES_CEILING;
pub use entry::{Address, ENTRIES_MAX, Found, GroupError, TOPIC_BYTES_MAX};
pub use reference::{ClusterRef, ClusterTellError};

pub(crate) use replica::Replica;
#[cfg(feature = "fuzzing")]
#[doc(hidden)]
pub use replica::fuzz;
pub use route_error::{GroupAskError, GroupRouteError};
pub use router::{
    GroupAsk, GroupGather, GroupGathered, GroupRouter, GroupRouterBuilder, GroupTooFew, MemberLoad,
};
pub use snapshot::{DirectorySnapshot, DirectoryUpdate, DirectoryWatch};
pub use subscription::Changes;
pub(crate) use task::{Look, SYNC_INTERVAL, TARGET, run, server};
