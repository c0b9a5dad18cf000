//! The internal API for Treewarden's other crates: supervisors, links, cluster routers and test
//! kits.
//!
//! Applications must not use it. It is hidden from the documentation and can change in any version.
//!
//! | where | for |
//! |---|---|
//! | [`host`] | addresses whose incarnations a supervisor starts |
//! | [`guest`] | many lightweight actors inside one actor |
//! | [`injection`] | fault injection for messages |
//! | [`Root`], [`RootAttachment`] | trees in the snapshots and the shutdown of a system |
//! | [`RetainedRoots`] | cluster nodes that outlive the trees of a program |
//! | [`Attendance`], [`QueueStatus`] | jobs that a stop leaves in a work queue |
//! | [`DrainGuard`] | remote senders that a drain waits for |
//! | [`noting_drains`] | retries that outlast the drain of an actor |
//! | [`topics`] | topics whose publishers are on other nodes |
//! | [`waits`] | deadlocks across nodes |
//! | [`relay`] | requests that are repeated if their actor has stopped |
//! | [`routing`] | routers whose targets are not local actors |
//! | [`DirectTell`], [`Withdrawal`] | blocking tells through a name or a router |
//! | `wire` | replies that travel to other nodes; postcard with a limit on nesting |
//! | [`spans`] | subscriber layers that assign span IDs, and code that creates spans |
//! | [`contain`], [`Contained`], [`Deferral`] | running and dropping the values of users |
//! | [`TaskScheduler`] | test kits that choose the order in which tasks run |

pub use crate::{
    actor::{
        blocking::{block_on, is_async_context},
        cell::poll_budget::YieldNow,
        drain_guard::DrainGuard,
        drain_refusal::{Noted, noting_drains},
        host, injection,
        monitor::{MonitorFeed, MonitorRequest},
        recipient::RecipientId,
        withdrawal::{DirectTell, Withdrawal},
    },
    base::{
        erased,
        queue_status::QueueStatus,
        task_scheduler::{Task, TaskScheduler},
    },
    failure::{
        StdOrAnyhowError,
        panics::contain::{Contained, Deferral, Owner, contain, log_drop_panic, when_unlocked},
    },
    mailbox::Standing,
    patterns::work::Attendance,
    system::{RetainedRoots, Root, RootAttachment, heap::merge_freed_blocks},
};

#[cfg(feature = "wire")]
pub use crate::wire;

/// A layer that assigns span IDs calls [`announce`](spans::announce), and the creator of a span
/// [receives](spans::announced) the ID.
pub mod spans {
    pub use crate::adapters::observed::own_parent::{announce, announced};
}

/// Building blocks for routers whose targets are not local actors. Implement the
/// [targets](routing::Target) and the [router](routing::Routes), and this module provides the rest.
/// It also exports the sans-I/O parts, for code that sends no messages.
pub mod routing {
    pub use crate::{
        base::hash::{hash_of, mix},
        patterns::router::{
            AskTerms, Balancer, Candidates, Draw, Health, Latency, Measured, Need, Outcome,
            Refusal, RefusalOf, Routes, Target, Targets, Unrouted, UnroutedOf, Worker, ask,
            broadcast, choose, collect, note, report, tell, tell_until, try_tell,
        },
    };
}

pub use crate::actor::deadlock::on_behalf_of_caller;

/// Requests that return to their asker if a stopped actor has not handled them.
pub mod relay {
    pub use crate::message::relay::{AttemptGuard, Erased, Relay};
}

/// The topics of a cluster node, which get messages from other nodes.
pub mod topics {
    pub use crate::system::topics::{Demand, Source, Topics};
}

/// The waits that leave a system, for the search for deadlocks across nodes.
pub mod waits {
    pub use crate::actor::deadlock::external::{
        Describe, Ending, ExternalWait, FoundWait, IndirectWait, Inspected, Reporting, Subject,
        with_waiting_senders,
    };
}

/// Lightweight actors whose handlers are polled inside an ordinary actor's handler. Each of their
/// handlers gets the same runtime support as an ordinary handler.
pub mod guest {
    pub use crate::actor::cell::detached::DetachedAddress;
    pub use crate::actor::guest::{
        Guest, Travelling, current, discard, give_up, is_outside_its_request, overdraw, pass_on,
        refuse, reject, tell_beyond_capacity, try_pass_on,
    };
}
