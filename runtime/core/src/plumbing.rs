//! What the other crates of Treewarden are built from: supervisors, links to other nodes, routers over a cluster, test kits.
//!
//! No part of the interface for applications: it is left out of the documentation, and can change with any version.
//!
//! | where | for |
//! |---|---|
//! | [`host`] | addresses whose incarnations a supervisor starts |
//! | [`guest`] | many small actors in one |
//! | [`injection`] | messages that go wrong on purpose |
//! | [`Root`], [`RootAttachment`] | trees in the snapshots and the shutdown of a system |
//! | [`routing`] | routers over other things than local actors |
//! | `wire` | replies that travel to other nodes; postcard with a limit on nesting |
//! | [`spans`] | layers of a subscriber that give identities to spans, and those who make spans |
//! | [`TaskScheduler`] | test kits that choose the order in which tasks run |

pub use crate::{
    cell::poll_budget::YieldNow,
    host, injection,
    mailbox::Standing,
    system::{Root, RootAttachment},
    task_scheduler::{Task, TaskScheduler},
};

/// Erases the type of a task that generic code spawns outside its hot path.
///
/// Tokio compiles about a hundred functions for each type of task. Erased tasks share them.
pub fn erased<T>(
    task: impl Future<Output = T> + Send + 'static,
) -> std::pin::Pin<Box<dyn Future<Output = T> + Send>> {
    Box::pin(task)
}

#[cfg(feature = "wire")]
pub use crate::wire;

/// Layers that give identities to spans [`announce`](spans::announce) them; whoever makes a span [listens](spans::announced).
pub mod spans {
    pub use crate::observed::own_parent::{announce, announced};
}

/// Routers over other things than local actors: whoever has the [targets](routing::Target) of a [router](routing::Routes) gets the
/// rest here. And the pure parts, for those who do not send messages.
pub mod routing {
    pub use crate::router::{
        AskTerms, Balancer, Candidates, Draw, Health, Latency, Measured, Need, Outcome, Refusal,
        RefusalOf, Routes, Target, Targets, Unrouted, UnroutedOf, ask, broadcast, choose, collect,
        hash_of, mix, note, tell, try_tell,
    };
}

/// Small actors that live in an ordinary one: their handlers are polled within its own, and what the runtime does around a handler is done
/// around each of theirs.
pub mod guest {
    pub use crate::cell::detached::DetachedAddress;
    pub use crate::guest::{Guest, Travelling, current, discard, refuse, reject};
}
