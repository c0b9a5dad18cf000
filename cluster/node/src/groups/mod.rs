//! Names and groups of the cluster: who is there for what, on whichever node.
//!
//! | file | subject |
//! |---|---|
//! | `entry`, `change` | what is entered, within which bounds; what is told of it |
//! | `versioned_entries` | the entries of one node, in versions; pure |
//! | `replica` | one node's copy of everything; pure |
//! | `gossip`, `task` | what copies tell each other, and the shell that carries it |
//! | `fuzz` | what the fuzz target `groups` does (feature `fuzzing`) |
//! | `handle`, `reference`, `ask`, `router/`, `route_error` | what applications use |
//!
//! # Rules
//!
//! * Each node owns its entries, in versions that it alone raises; the others hold copies. So copies are compared, and never merged.
//! * A change is told at once to every member that can be reached. Whatever is lost on the way is made good by comparison: about each second a
//!   node sends the versions that it has to another one, drawn by lot, and each gives the other what that lacks, of third nodes as well; so it does when a member
//!   is new or can be reached again. (Demers et al., "Epidemic algorithms for replicated database maintenance", 1987.)
//! * What is entered is found, on every node that stays in contact with the others, after that; until then nodes may see different things.
//! * Entries of a node that is *unreachable* stay, and are marked; those of one that is *down* go. In a partition each side goes on with what it knows,
//!   and what it enters. The side that goes down comes back under new boots, and enters what it has anew.
//! * A name has one holder. Of two claims the older holds, when they meet.
//!
//! This is eventually consistent, as Erlang's `pg` and Pekko's receptionist are. It is nothing to base mutual exclusion on.

mod ask;
mod change;
mod entry;
#[cfg(feature = "fuzzing")]
#[doc(hidden)]
pub mod fuzz;
mod gossip;
mod handle;
mod reference;
mod replica;
mod route_error;
mod router;
mod task;
#[cfg(test)]
mod tests;
mod versioned_entries;

pub use ask::ClusterAsk;
pub use change::Change;
pub use entry::{Address, ENTRIES_MAX, Found, GroupError, TOPIC_BYTES_MAX};
pub(crate) use handle::Directory;
pub use handle::{Changes, ClusterGroups};
pub use reference::{ClusterRef, ClusterTellError};

pub(crate) use replica::Replica;
pub use route_error::{GroupAskError, GroupRouteError};
pub use router::{
    GroupAsk, GroupGather, GroupGathered, GroupRouter, GroupRouterBuilder, GroupTooFew, MemberLoad,
};
pub(crate) use task::{DirectoryActor, Look, SYNC_INTERVAL, TARGET, run};
