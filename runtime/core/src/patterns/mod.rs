//! Patterns on top of actors: routers, topics, work queues, the stash, streams and shared reads.

pub(crate) mod router;
pub(crate) mod shared;
pub(crate) mod stash;
pub(crate) mod stream;
pub(crate) mod topic;
pub(crate) mod work;
