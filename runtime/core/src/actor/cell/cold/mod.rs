//! Rarely used state of an address: watchers, an observer, an incarnation's timers and other
//! resources, a stash, tasks and an unreported exit.
//!
//! The state is boxed behind a lock and allocated on first use. An idle actor without it pays one
//! word, and exits without allocating the box or taking the lock. `marks` records the few facts
//! that are needed when there is no box.
//!
//! * The thread that creates the box sets [`mark::MADE`] under the lock, and then reads `state`
//!   (see [`Cell::watch`](super::Cell::watch)).
//! * When the address ends, the run loop sets `state` to `CLOSED` and then reads [`mark::MADE`].
//!
//! All four operations are sequentially consistent, so at least one side notifies the watcher.
//! Everything else in the box is stored by the supervisor before the address is hosted, or by the
//! task that later reads it.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the boxes and marks; the stash, idleness, work queues and the actor's own messages |
//! | `observer` | reports to the supervisor |
//! | `requests` | requests to fail or finish, and the cause of a stop |
//! | `deadlocks` | the last deadlock, and the restart group |
//! | `resources` | timers, streams, tasks and other resources of an incarnation |
//! | `sources` | drain guards and followers |
//! | `exits` | the last exit, and its watchers |

mod deadlocks;
mod exits;
mod observer;
mod requests;
mod resources;
mod sources;

use std::{
    any::Any,
    ops::{Deref, DerefMut},
    sync::{Arc, MutexGuard, atomic::Ordering},
};

use slab::Slab;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

use super::{Core, finish, followers::Followers, moving::StopCause, stream_gate::StreamGate};
use crate::actor::drain_guard;
use crate::{
    actor::{
        deadlock::RestartGroup, host::Observer, monitor::Watcher, tasks::Tasks, timer::Timers,
    },
    base::queue_status::QueueStatus,
    failure::{Failure, exit::ExitReason},
};

/// Bits of `Core::marks`.
pub(super) mod mark {
    /// The box exists.
    pub(super) const MADE: u16 = 1;
    /// A timer needs to know since when the actor has been idle.
    pub(super) const IDLENESS_WATCHED: u16 = 1 << 1;
    /// The exit reason of the last incarnation, if there was no box at that time.
    pub(super) const ENDED_NORMALLY: u16 = 1 << 2;
    pub(super) const ENDED_BY_SHUTDOWN: u16 = 1 << 3;
    /// The address has had tasks.
    pub(super) const HAS_TASKS: u16 = 1 << 4;
    /// The address has had a stash.
    pub(super) const HAS_STASH: u16 = 1 << 5;
    /// The address has had a drain guard.
    pub(super) const HAS_DRAIN_GUARD: u16 = 1 << 6;
    /// A shutdown of the system leaves the stop of the actor to its owner.
    pub(super) const STOPPED_BY_OWNER: u16 = 1 << 7;
    /// The registry has a name for the address.
    pub(super) const REGISTERED: u16 = 1 << 8;
    /// The owner of the address needs its [`OwnMessages`](super::OwnMessages).
    pub(super) const COUNTS_OWN: u16 = 1 << 9;
    /// The address has taken items from a work queue.
    pub(super) const HAS_WORK_QUEUE: u16 = 1 << 10;
    /// The address has had a stream.
    pub(super) const HAS_STREAM: u16 = 1 << 11;
    /// The address has had a subscription to a topic.
    pub(super) const HAS_FOLLOWER: u16 = 1 << 12;
}

/// See the [module](self). Every supervised address has this state, so the fields that few of them
/// need are in a second box.
#[derive(Default)]
pub(super) struct ColdState {
    /// The supervisor that starts the incarnations. It refers back to the address, so it is
    /// released when the address ends.
    observer: Option<Arc<dyn Observer>>,
    last_exit: Option<LastExit>,
    timers: Option<Arc<dyn Timers>>,
    /// They are not in the second box, which is larger than a subscription.
    followers: Option<Box<Followers>>,
    colder: Option<Box<ColderState>>,
}

#[derive(Default)]
struct ColderState {
    watchers: Vec<Arc<dyn Watcher>>,
    /// The resources that end with the incarnation.
    resources: Slab<Arc<dyn Resource>>,
    /// Messages that were set aside; see [`crate::patterns::stash`].
    stash: Option<Box<dyn Any + Send>>,
    tasks: Option<Arc<Tasks>>,
    /// It exists if the current incarnation has attached a stream.
    stream_gate: Option<Arc<StreamGate>>,
    /// The signals of the [drain guards](drain_guard): one for each node that exposes the actor,
    /// and one for the cluster topics of a node during a drain.
    drain_guards: Vec<Arc<drain_guard::Signal>>,
    /// The work queues from which any incarnation has taken items.
    work_queues: Vec<Arc<QueueStatus>>,
    /// When the run loop last parked, and how many messages it had taken by then.
    idle: Option<(Instant, u64)>,
    /// A pending failure request: the incarnation number and the failure.
    failure: Option<(u64, Failure)>,
    deadlock: Option<Box<Deadlock>>,
    /// It applies only while [`IN_RESTART_GROUP`](super::command::IN_RESTART_GROUP) is set.
    restart_group: Option<RestartGroup>,
    own_messages: OwnMessages,
    stop_cause: Option<StopCause>,
    /// [`FINISH`](super::command::FINISH) is set while it is here, or with the run loop.
    finish: Option<Box<finish::Request>>,
}

/// The work that an actor has caused itself, over all incarnations.
#[derive(Clone, Copy, Default)]
pub(crate) struct OwnMessages {
    /// The messages that it has offered to its own mailbox.
    pub(crate) sent: u64,
    /// The handlers that have not consumed a sent message: they have stashed it, or have run for a
    /// timer or a task result.
    pub(crate) extra_handlers: u64,
}

/// The last deadlock in which a handler's message was refused.
struct Deadlock {
    /// The count of handled messages at that time, which identifies the handler.
    handled: u64,
    cycle: String,
}

impl ColdState {
    /// Returns the second box, allocating it if necessary.
    fn colder(&mut self) -> &mut ColderState {
        self.colder.get_or_insert_default()
    }
}

/// A resource that ends with its incarnation, such as a task or a stream.
pub(crate) trait Resource: Send + Sync {
    /// Called when the incarnation has ended, after the resource was removed from its list.
    fn end(&self);
}

struct LastExit {
    incarnation: u64,
    reason: ExitReason,
    /// Whether the watchers have been notified.
    told: bool,
}

/// A lock guard for a box that exists.
struct ColdGuard<'a>(MutexGuard<'a, Option<Box<ColdState>>>);

impl Deref for ColdGuard<'_> {
    type Target = ColdState;

    fn deref(&self) -> &ColdState {
        self.0.as_ref().expect("the box is never removed")
    }
}

impl DerefMut for ColdGuard<'_> {
    fn deref_mut(&mut self) -> &mut ColdState {
        self.0.as_mut().expect("the box is never removed")
    }
}

/// A lock guard that dereferences to the stash. Both boxes exist.
struct StashGuard<'a>(ColdGuard<'a>);

impl Deref for StashGuard<'_> {
    type Target = Option<Box<dyn Any + Send>>;

    fn deref(&self) -> &Self::Target {
        let colder = self.0.colder.as_ref();
        &colder.expect("it is never removed").stash
    }
}

impl DerefMut for StashGuard<'_> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0.colder().stash
    }
}

impl Core {
    #[inline]
    fn is_marked(&self, mark: u16) -> bool {
        self.marks.load(Ordering::SeqCst) & mark != 0
    }

    /// Locks the box, if it exists.
    #[inline]
    fn cold(&self) -> Option<ColdGuard<'_>> {
        self.is_marked(mark::MADE)
            .then(|| ColdGuard(self.cold.locked()))
    }

    /// Locks the box, allocating it if necessary.
    #[cold]
    fn make_cold(&self) -> ColdGuard<'_> {
        let mut cold = self.cold.locked();
        if cold.is_none() {
            *cold = Some(Box::default());
            self.marks.fetch_or(mark::MADE, Ordering::SeqCst);
        }
        ColdGuard(cold)
    }

    /// Returns whether the address has had a watcher, a resource, a stash, a task or a failure
    /// request, or whether its incarnation has had a timer.
    pub(super) fn has_extras(&self) -> bool {
        self.cold()
            .is_some_and(|cold| cold.colder.is_some() || cold.timers.is_some())
    }

    pub(crate) fn leave_stop_to_owner(&self) {
        self.marks
            .fetch_or(mark::STOPPED_BY_OWNER, Ordering::SeqCst);
    }

    pub(crate) fn is_stopped_by_owner(&self) -> bool {
        self.is_marked(mark::STOPPED_BY_OWNER)
    }

    /// Records that the actor takes items from this work queue.
    pub(crate) fn note_work_queue(&self, queue: &Arc<QueueStatus>) {
        queue.add_to(&mut self.make_cold().colder().work_queues);
        self.marks.fetch_or(mark::HAS_WORK_QUEUE, Ordering::SeqCst);
    }

    pub(crate) fn work_queues(&self) -> Vec<Arc<QueueStatus>> {
        if !self.is_marked(mark::HAS_WORK_QUEUE) {
            return Vec::new();
        }
        self.make_cold().colder().work_queues.clone()
    }

    pub(crate) fn set_registered(&self) {
        self.marks.fetch_or(mark::REGISTERED, Ordering::SeqCst);
    }

    pub(crate) fn is_registered(&self) -> bool {
        self.is_marked(mark::REGISTERED)
    }

    pub(crate) fn count_own_messages(&self) {
        self.marks.fetch_or(mark::COUNTS_OWN, Ordering::SeqCst);
    }

    pub(crate) fn own_messages(&self) -> OwnMessages {
        let read = || Some(self.cold()?.colder.as_ref()?.own_messages);
        read().unwrap_or_default()
    }

    #[cold]
    #[inline(never)]
    pub(super) fn note_sent_to_itself(&self, count: usize) {
        if self.is_marked(mark::COUNTS_OWN) {
            self.make_cold().colder().own_messages.sent += count as u64;
        }
    }

    pub(crate) fn note_extra_handler(&self) {
        if self.is_marked(mark::COUNTS_OWN) {
            self.make_cold().colder().own_messages.extra_handlers += 1;
        }
    }

    #[inline]
    pub(crate) fn has_stash(&self) -> bool {
        self.is_marked(mark::HAS_STASH) && self.look_for_stash()
    }

    #[cold]
    fn look_for_stash(&self) -> bool {
        self.cold().is_some_and(|cold| {
            let colder = cold.colder.as_ref();
            colder.is_some_and(|colder| colder.stash.is_some())
        })
    }

    /// Locks the cold state and returns the stash.
    pub(crate) fn stash(&self) -> impl DerefMut<Target = Option<Box<dyn Any + Send>>> {
        let mut cold = self.make_cold();
        cold.colder();
        if !self.is_marked(mark::HAS_STASH) {
            self.marks.fetch_or(mark::HAS_STASH, Ordering::SeqCst);
        }
        StashGuard(cold)
    }

    /// Records idle times from the next park until the incarnation ends.
    pub(crate) fn watch_idleness(&self) {
        // Create the box: it stores the idle time, and an exit clears this mark only if it exists.
        let _guard = self.make_cold();
        self.marks
            .fetch_or(mark::IDLENESS_WATCHED, Ordering::SeqCst);
    }

    #[inline]
    pub(super) fn is_idleness_watched(&self) -> bool {
        self.marks.load(Ordering::Relaxed) & mark::IDLENESS_WATCHED != 0
    }

    /// Records the start of idleness when the run loop parks. A spurious wake-up does not reset it.
    #[cold]
    pub(super) fn note_idle(&self) {
        let handled = self.handled();
        let mut cold = self.make_cold();
        let idle = &mut cold.colder().idle;
        if idle.is_none_or(|(_, before)| before != handled) {
            *idle = Some((Instant::now(), handled));
        }
    }

    /// Returns when the actor became idle, or `None` if it is busy.
    pub(crate) fn idle_since(&self) -> Option<Instant> {
        let (since, handled) = self.cold()?.colder.as_ref()?.idle?;
        (handled == self.handled()).then_some(since)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Actor, Context, System};

    struct Idle;

    impl Actor for Idle {
        type Msg = ();
        type Error = Failure;

        /// Attaches a stream and drops it again.
        async fn handle(&mut self, (): (), cx: &mut Context<Self>) -> Result<(), Failure> {
            let stream = futures_util::stream::pending::<()>();
            cx.attach(stream, |_| ()).detach();
            Ok(())
        }
    }

    impl Resource for u8 {
        fn end(&self) {}
    }

    #[tokio::test]
    async fn stale_resource_key_does_not_remove_a_newer_resource() {
        let actor = System::new("test").spawn(Idle);
        let core = &actor.cell.core;
        let earlier = Arc::new(1_u8);
        let later = Arc::new(2_u8);
        let key = core.own(earlier.clone());
        core.set_last_exit(1, ExitReason::Killed);
        assert_eq!(core.own(later), key, "otherwise this shows nothing");
        assert!(core.disown(key, &*earlier).is_none());
        assert!(core.make_cold().colder().resources.contains(key));
    }

    #[tokio::test(start_paused = true)]
    async fn detached_stream_is_unregistered() {
        let actor = System::new("test").spawn(Idle);
        for _ in 0..10 {
            actor.tell(()).await.unwrap();
        }
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        let mut cold = actor.cell.core.cold().expect("it had streams");
        assert!(cold.colder().resources.is_empty());
    }
}
