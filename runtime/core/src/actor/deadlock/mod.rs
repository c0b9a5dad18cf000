//! Finds actors that wait for each other, and lets them continue where that is possible.
//!
//! A handler can wait for capacity in a mailbox, for a reply, for one of its tasks to end, or for
//! the workers of a work queue. A task can wait in the same ways. All these waits are edges of one
//! [graph](graph). Waits must stay cheap, so they enter the graph only after a sign of trouble. The
//! search is edge chasing, as in the algorithm of Chandy, Misra and Haas:
//!
//! 1. An actor is *probed* if its [senders make no progress](stuck), or if the sweep of
//!    [idle actors](crate::actor::idle) finds that it takes no messages. A probe polls it once.
//! 2. Each wait that is pending in that poll [registers itself](waits), and probes the actors or the
//!    tasks that it waits for.
//! 3. If a wait closes a cycle that has a wait for capacity, the full mailbox or work queue accepts
//!    that message as an *overdraft*. Once the overdraft is used up, the message is returned to its sender.
//! 4. Such a cycle usually closes again with the next message. Its actors are therefore *traced* from
//!    then on: each of their waits registers at once, so the cycle never holds them up again.
//!
//! A cycle without a wait for capacity is reported at once. Another branch of a `select!` or a deferred
//! reply may still end it, so only after a further minute does one of its asks without a timeout fail.
//!
//! A cycle through a supervisor needs no search; see [`restart`]. Other crates search for the cycles
//! that have an [external] wait.
//!
//! The lock of the graph is taken before that of a mailbox. Nothing is woken or logged under it.

mod cycle;
pub(crate) mod external;
mod graph;
mod levels;
mod restart;
mod stuck;
mod waits;

use std::{
    future::poll_fn,
    pin::pin,
    sync::{Arc, Mutex},
};

pub use self::restart::RestartGroup;
pub(crate) use self::{
    restart::{ExitWatch, blocks_restart_of},
    waits::{
        Question, Registration, Wait, Workers, begin_capacity_wait, overdraw, poll_capacity_wait,
    },
};
use crate::{
    actor::cell::{Cell, Core, command},
    mailbox::WaitersView,
    message::scope::{self, Probe},
};

/// Finds the deadlocks of one system. See the [module](self).
#[derive(Default)]
pub(crate) struct DeadlockDetector {
    waits: Mutex<waits::Waits>,
    lists: Mutex<stuck::WatchedLists>,
}

/// Lets the waits of `work` count as those of the current handler or task, which spawns `work` and
/// awaits it.
pub fn on_behalf_of_caller<F: Future>(work: F) -> impl Future<Output = F::Output> {
    let waiter = scope::waiter();
    async move {
        let mut work = pin!(work);
        poll_fn(|cx| match waiter {
            Some(waiter) => scope::in_task(waiter, Probe::No, || work.as_mut().poll(cx)),
            None => work.as_mut().poll(cx),
        })
        .await
    }
}

/// An actor that others wait for, without its message type.
pub(crate) trait Target: Send + Sync {
    fn core(&self) -> &Core;
    /// Returns the address that identifies the actor as a waiter.
    fn address(&self) -> usize;
    /// Polls the actor once, so that its pending waits register.
    fn probe(&self);
    /// Has the actor probed if it takes no message for some seconds.
    fn expect_probe(self: Arc<Self>);
    /// Returns a snapshot of the senders that wait for capacity, or `None` if there are none. The
    /// next sender then restarts the watch.
    fn waiting_senders(&self) -> Option<WaitersView>;
    fn has_waiting_senders(&self) -> bool;
    /// Wakes the senders with tickets greater than `after`, up to and including `last`.
    fn wake_senders(&self, after: Option<u64>, last: u64);
    fn is_sender_waiting(&self, ticket: u64) -> bool;
    fn can_overdraw(&self) -> bool;
}

impl<M: Send + 'static> Target for Cell<M> {
    fn core(&self) -> &Core {
        &self.core
    }

    fn address(&self) -> usize {
        Cell::address(self)
    }

    fn probe(&self) {
        self.core.send_command(command::PROBE);
        self.queue.signal().wake();
    }

    fn expect_probe(self: Arc<Self>) {
        self.join_idle_list();
    }

    fn waiting_senders(&self) -> Option<WaitersView> {
        self.queue.with_line(|line| line.look())
    }

    fn has_waiting_senders(&self) -> bool {
        self.queue.with_line(|line| line.has_senders())
    }

    fn wake_senders(&self, after: Option<u64>, last: u64) {
        let wakers = self.queue.with_line(|line| line.wakers(after, last));
        for waker in wakers {
            waker.wake();
        }
    }

    fn is_sender_waiting(&self, ticket: u64) -> bool {
        self.queue.with_line(|line| line.holds(ticket))
    }

    fn can_overdraw(&self) -> bool {
        self.queue.load().can_overdraw()
    }
}
