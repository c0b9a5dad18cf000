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

use std::{
    any::Any,
    collections::HashSet,
    ops::{Deref, DerefMut},
    ptr,
    sync::{Arc, MutexGuard, atomic::Ordering},
};

use slab::Slab;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

use super::{
    Core, command, finish,
    followers::{Followed, Follower, Followers},
    lifecycle::{Input, Phase},
    moving::StopCause,
    stream_gate::StreamGate,
};
use crate::actor::intake;
use crate::{
    actor::{
        deadlock::RestartGroup,
        host::{Life, Observer, RecyclingStep},
        monitor::{MonitorEvent, Watcher},
        reference::AddressState,
        tasks::Tasks,
        timer::Timers,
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
    /// The address has had an intake.
    pub(super) const HAS_INTAKE: u16 = 1 << 6;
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
    /// The signals of the [intakes](crate::actor::intake): one for each node that exposes the actor,
    /// and one for the cluster topics of a node during a drain.
    intakes: Vec<Arc<intake::Signal>>,
    /// The work queues from which any incarnation has taken items.
    work_queues: Vec<Arc<QueueStatus>>,
    /// When the run loop last parked, and how many messages it had taken by then.
    idle: Option<(Instant, u64)>,
    /// A pending failure request: the incarnation number and the failure.
    failure: Option<(u64, Failure)>,
    deadlock: Option<Box<Deadlock>>,
    /// It applies only while [`command::IN_RESTART_GROUP`] is set.
    restart_group: Option<RestartGroup>,
    own_messages: OwnMessages,
    stop_cause: Option<StopCause>,
    /// [`command::FINISH`] is set while it is here, or with the run loop.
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

    /// Returns whether the current incarnation has recorded a failure or a kill as its exit.
    pub(super) fn has_exited(&self) -> bool {
        self.cold().is_some_and(|cold| {
            let exit = cold.last_exit.as_ref();
            exit.is_some_and(|exit| exit.incarnation == self.incarnation())
        })
    }

    /// Sets the observer. Must be called before the address is hosted.
    pub(crate) fn set_observer(&self, observer: Arc<dyn Observer>) {
        self.make_cold().observer = Some(observer);
    }

    pub(super) fn forget_observer(&self) {
        let observer = self.cold().and_then(|mut cold| cold.observer.take());
        drop(observer);
    }

    fn observer(&self) -> Option<Arc<dyn Observer>> {
        self.cold().and_then(|cold| cold.observer.clone())
    }

    pub(crate) fn is_supervised(&self) -> bool {
        self.observer().is_some()
    }

    pub(crate) fn leave_stop_to_owner(&self) {
        self.marks
            .fetch_or(mark::STOPPED_BY_OWNER, Ordering::SeqCst);
    }

    pub(crate) fn is_stopped_by_owner(&self) -> bool {
        self.is_marked(mark::STOPPED_BY_OWNER)
    }

    /// Returns whether a shutdown may leave this address behind.
    pub(crate) fn may_be_abandoned(&self) -> bool {
        self.observer()
            .is_some_and(|observer| observer.may_abandon())
    }

    pub(super) fn report(&self, life: Life) {
        if let Some(observer) = self.observer() {
            observer.on_life(life);
        }
    }

    /// Returns how long the current stop waits for the actor's tasks, or `None` if it sets no limit.
    pub(super) fn time_for_tasks(&self) -> Option<std::time::Duration> {
        // A supervisor's stop has its own deadline, and a drain waits without one.
        let lifecycle = self.lifecycle();
        if lifecycle.is_shutdown || !lifecycle.stops() {
            return None;
        }
        match self.observer() {
            Some(observer) => observer.time_for_tasks(),
            None => Some(crate::actor::tasks::STOP_TIME),
        }
    }

    /// Tells the observer that the cleanup of an incarnation begins.
    pub(super) fn report_stopping(&self) {
        if let Some(observer) = self.observer() {
            observer.on_stopping();
        }
    }

    #[cold]
    pub(crate) fn report_lost_results(&self) {
        if let Some(observer) = self.observer() {
            observer.on_lost_results();
        }
    }

    pub(super) fn report_recycling(&self, step: RecyclingStep) {
        if let Some(observer) = self.observer() {
            observer.on_recycling(step);
        }
    }

    /// Reports to the observer. The run loop calls this outside user code, and reads `commands`
    /// afterwards. Returns `false` if there is no observer, in which case the address has only one
    /// incarnation.
    pub(super) fn report_at_rest(&self, life: Life) -> bool {
        let Some(observer) = self.observer() else {
            return false;
        };
        self.attend(|| observer.on_life_at_rest(life));
        true
    }

    /// Requests that `incarnation` fails. A later incarnation that has started in the meantime is
    /// not affected. The caller must wake the run loop.
    pub(crate) fn request_failure(&self, incarnation: u64, failure: Failure) {
        // The replaced failure is dropped outside the lock, because its destructor is user code.
        let _before = {
            let mut cold = self.make_cold();
            let known = &mut cold.colder().failure;
            if known
                .as_ref()
                .is_some_and(|(newer, _)| *newer > incarnation)
            {
                return;
            }
            known.replace((incarnation, failure))
        };
        self.send_command(command::FAIL);
    }

    /// Returns whether a failure was requested for the current incarnation.
    pub(super) fn is_to_fail(&self) -> bool {
        self.cold().is_some_and(|cold| {
            let colder = cold.colder.as_ref();
            let failure = colder.and_then(|colder| colder.failure.as_ref());
            failure.is_some_and(|(incarnation, _)| *incarnation == self.incarnation())
        })
    }

    /// Takes the pending failure, and returns it if it is meant for the current incarnation.
    pub(super) fn take_failure(&self) -> Option<Failure> {
        let (incarnation, failure) = self.cold()?.colder.as_mut()?.failure.take()?;
        (incarnation == self.incarnation()).then_some(failure)
    }

    /// Stores a request to finish in place of any earlier one. The caller must wake the run loop.
    pub(super) fn put_finish(&self, request: finish::Request) {
        let mut cold = self.make_cold();
        let earlier = cold.colder().finish.replace(Box::new(request));
        self.send_command(command::FINISH);

        // Dropping a request wakes its host, so that happens outside the lock.
        drop(cold);
        drop(earlier);
    }

    /// Lends the request to finish to the run loop, which must call `return_finish`.
    #[inline]
    pub(super) fn take_finish(&self) -> Option<Box<finish::Request>> {
        if self.commands() & command::FINISH == 0 {
            return None;
        }
        self.make_cold().colder().finish.take()
    }

    /// Keeps a request that is still `open`, unless a later one has arrived.
    pub(super) fn return_finish(&self, open: Option<Box<finish::Request>>) {
        let mut cold = self.make_cold();
        let finish = &mut cold.colder().finish;
        if finish.is_none() {
            *finish = open;
        }
        if finish.is_none() {
            self.take_commands(command::FINISH);
        }
    }

    /// Ends the requests to an incarnation that has exited, or has failed to start.
    pub(super) fn note_exit(&self) {
        self.no_longer_runs();

        // An address without this state has no host, and therefore no further incarnation.
        if self.is_marked(mark::MADE) {
            self.apply(Input::Exit);
            if self.take_finish().is_some() {
                self.return_finish(None);
            }
            self.wake_restart_group();
        }
    }

    pub(super) fn set_stop_cause(&self, cause: Option<StopCause>) {
        self.make_cold().colder().stop_cause = cause;
    }

    pub(super) fn stop_cause(&self) -> Option<StopCause> {
        let cause = self.cold()?.colder.as_ref()?.stop_cause;
        cause.filter(|_| self.lifecycle().is_shutdown)
    }

    pub(super) fn report_dead_letter(&self, reason: crate::DeadLetterReason) {
        use crate::DeadLetterReason::{DroppedNewest, DroppedOldest, OverShare, Shed};
        if let DroppedNewest | DroppedOldest | OverShare | Shed = reason {
            self.tell_followers(Followed::Dropped);
        }
        if let Some(observer) = self.observer() {
            observer.on_dead_letter(reason);
        }
    }

    /// Records that the running handler got a message back because of this cycle.
    pub(crate) fn note_deadlock(&self, cycle: String) {
        let handled = self.handled();
        self.make_cold().colder().deadlock = Some(Box::new(Deadlock { handled, cycle }));
    }

    /// Returns the restart group that the address has joined since its last start.
    #[inline]
    pub(crate) fn restart_group(&self) -> Option<RestartGroup> {
        if self.commands() & command::IN_RESTART_GROUP == 0 {
            return None;
        }
        self.cold()?.colder.as_ref()?.restart_group
    }

    /// Joins a restart group until the next start, and returns whether the group has changed.
    pub(crate) fn join_restart_group(&self, group: RestartGroup) -> bool {
        let current = self.restart_group();
        let joined = Some(group.or_outer(current));
        self.make_cold().colder().restart_group = joined;
        self.send_command(command::IN_RESTART_GROUP);
        joined != current
    }

    /// Returns whether the actor has exited, and starts again only after `group` has stopped.
    #[cold]
    pub(crate) fn awaits_restart_of(&self, group: RestartGroup) -> bool {
        // A start that was requested earlier, or that completes a recycling, waits for nothing.
        self.restart_group() == Some(group)
            && matches!(
                self.state(),
                AddressState::Running | AddressState::Restarting
            )
            && self.commands() & command::START == 0
            && self.lifecycle().phase != Phase::Replacing
            && self.has_exited()
    }

    /// Wakes the members of its restart group that have waited for this address since its exit.
    pub(crate) fn wake_restart_group(&self) {
        if self.restart_group().is_none() {
            return;
        }

        // Between incarnations, these waits are the only resources. The check is under the lock,
        // because the next incarnation may be starting.
        let waits = {
            let mut cold = self.make_cold();
            let exit = cold.last_exit.as_ref();
            if exit.is_none_or(|exit| exit.incarnation != self.incarnation()) {
                return;
            }
            std::mem::take(&mut cold.colder().resources)
        };
        for (_, wait) in waits {
            wait.end();
        }
    }

    /// Adds the cycle to the failure of a handler that got a message back because of a deadlock.
    #[cold]
    pub(super) fn explain(&self, reason: ExitReason) -> ExitReason {
        let deadlock = self
            .cold()
            .and_then(|mut cold| cold.colder.as_mut()?.deadlock.take());
        match (reason, deadlock) {
            (ExitReason::Failed(failure), Some(deadlock)) if deadlock.handled == self.handled() => {
                ExitReason::Failed(failure.with_remark(&format!("deadlock: {}", deadlock.cycle)))
            }
            (reason, _) => reason,
        }
    }

    pub(crate) fn last_exit(&self) -> Option<ExitReason> {
        let told = self
            .cold()
            .and_then(|cold| Some(cold.last_exit.as_ref()?.reason.clone()));
        match told {
            Some(reason) => Some(reason),
            None if self.is_marked(mark::ENDED_NORMALLY) => Some(ExitReason::Normal),
            None if self.is_marked(mark::ENDED_BY_SHUTDOWN) => Some(ExitReason::Shutdown),
            None => None,
        }
    }

    /// Records the exit of an incarnation, and ends the resources that it owns, such as timers. The
    /// watchers are not notified yet.
    pub(super) fn set_last_exit(&self, incarnation: u64, reason: ExitReason) {
        let mark = match reason {
            ExitReason::Normal => Some(mark::ENDED_NORMALLY),
            ExitReason::Shutdown => Some(mark::ENDED_BY_SHUTDOWN),
            _ => None,
        };

        // An orderly exit fits into a bit, so a plain actor ends without allocating the box.
        let cold = match (self.cold(), mark) {
            (None, Some(mark)) => {
                self.marks.fetch_or(mark, Ordering::SeqCst);
                return;
            }
            (cold, _) => cold,
        };

        // If the box exists, even an orderly exit is stored there, because `last_exit` reads the
        // box before the marks.
        let (timers, stream_gate, resources) = {
            let mut cold = cold.unwrap_or_else(|| self.make_cold());
            cold.last_exit = Some(LastExit {
                incarnation,
                reason,
                told: false,
            });
            let mut stream_gate = None;
            let resources = cold.colder.as_mut().map(|colder| {
                // Idleness is only tracked for timers, which end with the incarnation.
                colder.idle = None;
                stream_gate = colder.stream_gate.take();
                std::mem::take(&mut colder.resources)
            });
            (cold.timers.take(), stream_gate, resources)
        };
        self.marks
            .fetch_and(!mark::IDLENESS_WATCHED, Ordering::SeqCst);

        // The resources end outside the lock, because they may unregister themselves.
        if let Some(timers) = timers {
            timers.end();
        }
        if let Some(gate) = stream_gate {
            gate.end();
        }
        for (_, resource) in resources.into_iter().flatten() {
            resource.end();
        }
    }

    /// Ends the resources of a failed incarnation ahead of its exit.
    pub(crate) fn end_resources(&self) {
        let resources = std::mem::take(&mut self.make_cold().colder().resources);
        for (_, resource) in resources {
            resource.end();
        }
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

    /// Registers a resource that ends with the incarnation, and returns its key.
    pub(crate) fn own(&self, resource: Arc<dyn Resource>) -> usize {
        self.make_cold().colder().resources.insert(resource)
    }

    /// Unregisters `what`, which has finished. If its incarnation has ended in the meantime, the
    /// key may belong to a resource of the next incarnation, which is left in place.
    pub(crate) fn disown(&self, key: usize, what: &dyn Resource) -> Option<Arc<dyn Resource>> {
        let mut cold = self.cold()?;
        let resources = &mut cold.colder.as_mut()?.resources;
        let is_it = ptr::addr_eq(Arc::as_ptr(resources.get(key)?), what);
        is_it.then(|| resources.remove(key))
    }

    /// Returns the timers of the current incarnation. `create` runs under the lock if it has none.
    pub(crate) fn timers(&self, create: &dyn Fn() -> Arc<dyn Timers>) -> Arc<dyn Timers> {
        let mut cold = self.cold().unwrap_or_else(|| self.make_cold());
        // A handler that was abandoned while it set a timer can leave a set behind.
        let stale = cold
            .timers
            .take_if(|timers| timers.incarnation() != self.incarnation());
        let timers = cold.timers.get_or_insert_with(create).clone();
        drop(cold);

        if let Some(stale) = stale {
            stale.end();
        }
        timers
    }

    pub(crate) fn has_timers(&self) -> bool {
        let timers = self.cold().and_then(|cold| cold.timers.clone());
        timers.is_some_and(|timers| !timers.is_empty())
    }

    /// Returns the gate for a new stream. `create` runs under the lock if there is none.
    pub(crate) fn make_stream_gate(&self, create: &dyn Fn() -> Arc<StreamGate>) -> Arc<StreamGate> {
        self.marks.fetch_or(mark::HAS_STREAM, Ordering::SeqCst);
        let mut cold = self.make_cold();
        cold.colder().stream_gate.get_or_insert_with(create).clone()
    }

    pub(super) fn stream_gate(&self) -> Option<Arc<StreamGate>> {
        if !self.is_marked(mark::HAS_STREAM) {
            return None;
        }
        self.cold()?.colder.as_ref()?.stream_gate.clone()
    }

    /// Ends the streams for a drain, and returns whether all of their items have been handled.
    pub(super) fn drain_streams(&self) -> bool {
        match self.stream_gate() {
            Some(gate) => gate.drain(),
            None => true,
        }
    }

    /// Returns the task set in order to start a task, creating the set if necessary.
    pub(crate) fn tasks(&self) -> Arc<Tasks> {
        let mut cold = self.make_cold();
        let tasks = cold.colder().tasks.get_or_insert_default().clone();
        drop(cold);
        self.marks.fetch_or(mark::HAS_TASKS, Ordering::SeqCst);
        tasks
    }

    /// Stops counting the tasks of an abandoned incarnation. One of them may be scheduled on the
    /// blocked thread, where it cannot even be aborted.
    pub(super) fn forget_tasks(&self) {
        let mut cold = self.make_cold();
        if let Some(tasks) = &mut cold.colder().tasks {
            let fresh = Arc::<Tasks>::default();
            fresh.set_max(tasks.max());
            *tasks = fresh;
        }
    }

    /// Returns the task set if any task is running.
    #[inline]
    pub(crate) fn running_tasks(&self) -> Option<Arc<Tasks>> {
        if self.is_marked(mark::HAS_TASKS) {
            self.look_for_tasks()
        } else {
            None
        }
    }

    #[cold]
    fn look_for_tasks(&self) -> Option<Arc<Tasks>> {
        let tasks = self.cold()?.colder.as_ref()?.tasks.clone();
        tasks.filter(|tasks| tasks.running() > 0)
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

    /// Returns whether the mailbox refuses messages, or is about to.
    pub(crate) fn is_stopped(&self) -> bool {
        self.is_draining() || self.state() == AddressState::Stopped
    }

    pub(crate) fn add_intake(&self, signal: Arc<intake::Signal>) {
        self.make_cold().colder().intakes.push(signal);
        self.marks.fetch_or(mark::HAS_INTAKE, Ordering::SeqCst);
    }

    pub(crate) fn remove_intake(&self, signal: &Arc<intake::Signal>) {
        let mut cold = self.make_cold();
        let intakes = &mut cold.colder().intakes;
        intakes.retain(|other| !Arc::ptr_eq(other, signal));
    }

    /// Records the release of one intake, and returns whether all have released a held drain.
    pub(crate) fn release_intake(&self, signal: &intake::Signal) -> bool {
        let mut cold = self.make_cold();
        signal.has_released.store(true, Ordering::Relaxed);

        // The hold is read under the lock, because a later drain may have further intakes.
        let mut intakes = cold.colder().intakes.iter();
        self.is_drain_held() && intakes.all(|other| other.has_released.load(Ordering::Relaxed))
    }

    /// Requests a drain that waits for the intakes, and returns `false` if there are none.
    pub(super) fn hold_drain(&self, drain: Input) -> bool {
        if !self.is_draining() {
            self.tell_followers(Followed::Draining);
        }
        if !self.is_marked(mark::HAS_INTAKE) {
            return false;
        }

        // Under the lock, an intake that is being dropped either is gone or will see the hold.
        let mut cold = self.make_cold();
        if cold.colder().intakes.is_empty() {
            return false;
        }
        if !self.is_draining() {
            for signal in &cold.colder().intakes {
                signal.has_released.store(false, Ordering::Relaxed);
            }
        }
        self.apply_held(drain);
        drop(cold);

        self.notify_intakes();
        true
    }

    #[inline]
    pub(crate) fn notify_intakes(&self) {
        self.tell_followers(Followed::Changed);
        if self.is_marked(mark::HAS_INTAKE) {
            let intakes = self.make_cold().colder().intakes.clone();
            intakes
                .iter()
                .for_each(|signal| signal.changed.notify_one());
        }
    }

    /// Reports the events of the address to `follower`, until that has ended.
    pub(crate) fn add_follower(&self, follower: Arc<dyn Follower>) {
        let mut cold = self.make_cold();
        cold.followers.get_or_insert_default().add(follower.clone());
        self.marks.fetch_or(mark::HAS_FOLLOWER, Ordering::SeqCst);
        drop(cold);

        // The follower has missed the events so far.
        follower.tell(if self.is_closed() {
            Followed::Gone
        } else {
            Followed::Changed
        });
    }

    pub(crate) fn note_follower_end(&self) {
        let mut cold = self.make_cold();
        let ended = cold.followers.as_mut().map(|all| all.note_end());
        cold.followers.take_if(|followers| followers.all.is_empty());
        drop(cold);
        drop(ended);
    }

    #[inline]
    pub(super) fn tell_followers(&self, event: Followed) {
        if self.is_marked(mark::HAS_FOLLOWER) {
            std::hint::cold_path();
            let followers = self.make_cold().followers.as_ref().map(|it| it.all.clone());
            for follower in followers.unwrap_or_default() {
                follower.tell(event);
            }
        }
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

    pub(super) fn add_watcher(&self, watcher: Arc<dyn Watcher>) {
        let watchers = {
            let mut cold = self.make_cold();
            let watchers = &mut cold.colder().watchers;
            let is_full = watchers.len() == watchers.capacity();
            watchers.push(watcher);
            if is_full {
                watchers.clone()
            } else {
                return;
            }
        };
        self.forget_who_is_over(watchers);
    }

    /// Removes watchers that have ended. Events also remove them, but there may never be an event.
    /// `add_watcher` therefore calls this whenever the list is full, which happens each time its
    /// length doubles.
    fn forget_who_is_over(&self, mut watchers: Vec<Arc<dyn Watcher>>) {
        // Watchers hold user values, so they are queried and dropped outside the lock.
        watchers.retain(|watcher| watcher.is_over());
        let address = |watcher: &Arc<dyn Watcher>| Arc::as_ptr(watcher).addr();
        let over: HashSet<_> = watchers.iter().map(address).collect();
        if !over.is_empty() {
            let mut cold = self.make_cold();
            let watchers = &mut cold.colder().watchers;
            watchers.retain(|watcher| !over.contains(&address(watcher)));
            watchers.shrink_to(2 * watchers.len() + 2);
        }
    }

    /// Notifies the watchers of the last exit, unless that was already done.
    pub(crate) fn tell_down(&self, restart_follows: bool) {
        let event = {
            let Some(mut cold) = self.cold() else {
                return;
            };
            let Some(exit) = cold.last_exit.as_mut().filter(|exit| !exit.told) else {
                return;
            };
            exit.told = true;
            MonitorEvent::Down {
                incarnation: exit.incarnation,
                reason: exit.reason.clone(),
                restart_follows,
                missed: 0,
            }
        };
        self.tell_watchers(&event);
    }

    /// Returns whether a watcher may learn that the address is gone.
    pub(super) fn is_closed(&self) -> bool {
        self.state.load(Ordering::SeqCst) == super::CLOSED
    }

    /// Notifies the current watchers that the address is gone. Later ones notify themselves.
    pub(super) fn tell_gone(&self) {
        self.state.store(super::CLOSED, Ordering::SeqCst);
        if self.is_marked(mark::MADE) {
            self.tell_followers(Followed::Gone);
            self.tell_watchers(&MonitorEvent::Gone {
                reason: self.last_exit().unwrap_or(ExitReason::Shutdown),
                missed: 0,
            });
        }
    }

    /// Notifies all watchers, and removes those that have ended.
    fn tell_watchers(&self, event: &MonitorEvent) {
        // Notify outside the lock, because a watcher may add another watcher.
        let watchers = self.cold().and_then(|mut cold| {
            let colder = cold.colder.as_mut()?;
            Some(std::mem::take(&mut colder.watchers))
        });
        let Some(mut told) = watchers else {
            return;
        };
        told.retain(|watcher| watcher.tell(event.clone()));
        if !told.is_empty() {
            self.make_cold().colder().watchers.append(&mut told);
        }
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
