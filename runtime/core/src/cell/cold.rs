//! What most addresses never have: watchers, an observer, resources of an incarnation, a stash, tasks, an exit to be told.
//!
//! It lies in a box behind a lock, made when it is first needed. An idle actor without it pays for a word, and its end for
//! neither the box nor the lock: `marks` says what there is to know of a box that is not there.
//!
//! | who | does | then |
//! |---|---|---|
//! | whoever makes the box | sets [`mark::MADE`], under the lock | looks at `state` (see [`Cell::watch`](super::Cell::watch)) |
//! | the run loop, at the end | sets `state` | looks at [`mark::MADE`] |
//!
//! All four are sequentially consistent, so a watcher is told by one side at least. Everything else in the box is put there
//! by the supervisor before the address is hosted, or by the task that looks for it.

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

use super::{Core, order};
use crate::{
    exit::ExitReason,
    failure::Failure,
    host::{Life, Observer},
    monitor::{MonitorEvent, Watcher},
    tasks::Tasks,
};

/// Bits of `Core::marks`.
pub(super) mod mark {
    /// There is a box.
    pub(super) const MADE: u8 = 1;
    /// A timer wants to know since when there is nothing to do.
    pub(super) const IDLENESS_WATCHED: u8 = 1 << 1;
    /// How the last incarnation ended, if there was no box then.
    pub(super) const ENDED_NORMALLY: u8 = 1 << 2;
    pub(super) const ENDED_BY_SHUTDOWN: u8 = 1 << 3;
    /// It has had tasks.
    pub(super) const HAS_TASKS: u8 = 1 << 4;
    /// It has had a stash.
    pub(super) const HAS_STASH: u8 = 1 << 5;
}

/// See the [module](self). Each address in a tree has it, so what few of those need lies in a box of its own.
#[derive(Default)]
pub(super) struct ColdState {
    /// Who starts its incarnations. It is let go when the address ends, because it knows the address in turn.
    observer: Option<Arc<dyn Observer>>,
    last_exit: Option<LastExit>,
    colder: Option<Box<ColderState>>,
}

#[derive(Default)]
struct ColderState {
    watchers: Vec<Arc<dyn Watcher>>,
    /// What ends with the incarnation.
    resources: Slab<Arc<dyn Resource>>,
    /// Messages that were set aside; see [`crate::stash`].
    stash: Option<Box<dyn Any + Send>>,
    tasks: Option<Arc<Tasks>>,
    /// When it last parked, and how many messages it had taken by then.
    idle: Option<(Instant, u64)>,
    /// Why an incarnation is to end, if it is to end as a failure.
    failure: Option<(u64, Failure)>,
}

impl ColdState {
    /// What few addresses have, made if it is not there.
    fn colder(&mut self) -> &mut ColderState {
        self.colder.get_or_insert_default()
    }
}

/// Something that belongs to an incarnation and ends with it: a timer, a stream.
pub(crate) trait Resource: Send + Sync {
    /// The incarnation has ended. It is off the list.
    fn end(&self);

    fn is_timer(&self) -> bool {
        false
    }
}

struct LastExit {
    incarnation: u64,
    reason: ExitReason,
    /// Whether the watchers know.
    told: bool,
}

/// The lock of a box that is there.
struct ColdGuard<'a>(MutexGuard<'a, Option<Box<ColdState>>>);

impl Deref for ColdGuard<'_> {
    type Target = ColdState;

    fn deref(&self) -> &ColdState {
        self.0.as_ref().expect("a box stays once it is made")
    }
}

impl DerefMut for ColdGuard<'_> {
    fn deref_mut(&mut self) -> &mut ColdState {
        self.0.as_mut().expect("a box stays once it is made")
    }
}

/// The lock of the box, at the stash, for which there is a place.
struct StashGuard<'a>(ColdGuard<'a>);

impl Deref for StashGuard<'_> {
    type Target = Option<Box<dyn Any + Send>>;

    fn deref(&self) -> &Self::Target {
        let colder = self.0.colder.as_ref();
        &colder.expect("it stays once it is made").stash
    }
}

impl DerefMut for StashGuard<'_> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0.colder().stash
    }
}

impl Core {
    #[inline]
    fn is_marked(&self, mark: u8) -> bool {
        self.marks.load(Ordering::SeqCst) & mark != 0
    }

    /// The box, if there is one.
    #[inline]
    fn cold(&self) -> Option<ColdGuard<'_>> {
        self.is_marked(mark::MADE)
            .then(|| ColdGuard(self.cold.locked()))
    }

    /// The box, made if there is none.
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
    /// request.
    pub(super) fn has_extras(&self) -> bool {
        self.cold().is_some_and(|cold| cold.colder.is_some())
    }

    /// Returns whether the current incarnation has recorded a failure or a kill as its exit.
    pub(super) fn has_exited(&self) -> bool {
        self.cold().is_some_and(|cold| {
            let exit = cold.last_exit.as_ref();
            exit.is_some_and(|exit| exit.incarnation == self.incarnation())
        })
    }

    /// Before the address is hosted.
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

    pub(super) fn report(&self, life: Life) {
        if let Some(observer) = self.observer() {
            observer.on_life(life);
        }
    }

    /// By the run loop, between what it runs of the user's. It reads its orders next. False: nobody starts incarnations here, so there is
    /// one alone.
    pub(super) fn report_at_rest(&self, life: Life) -> bool {
        let Some(observer) = self.observer() else {
            return false;
        };
        self.attend(|| observer.on_life_at_rest(life));
        true
    }

    /// Orders the end of an incarnation as a failure. Another one, which may have begun meanwhile, goes on. The caller wakes the run loop.
    pub(crate) fn order_failure(&self, incarnation: u64, failure: Failure) {
        // Dropped without the lock: an error is the user's.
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
        self.give_order(order::FAIL);
    }

    /// By whoever has found the order.
    pub(super) fn is_to_fail(&self) -> bool {
        self.cold().is_some_and(|cold| {
            let colder = cold.colder.as_ref();
            let failure = colder.and_then(|colder| colder.failure.as_ref());
            failure.is_some_and(|(incarnation, _)| *incarnation == self.incarnation())
        })
    }

    /// Why the incarnation ends now, if it was told to fail.
    pub(super) fn take_failure(&self) -> Option<Failure> {
        let (incarnation, failure) = self.cold()?.colder.as_mut()?.failure.take()?;
        (incarnation == self.incarnation()).then_some(failure)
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

    pub(super) fn set_last_exit(&self, incarnation: u64, reason: ExitReason) {
        let mark = match reason {
            ExitReason::Normal => Some(mark::ENDED_NORMALLY),
            ExitReason::Shutdown => Some(mark::ENDED_BY_SHUTDOWN),
            _ => None,
        };
        let cold = match (self.cold(), mark) {
            (None, Some(mark)) => {
                self.marks.fetch_or(mark, Ordering::SeqCst);
                return;
            }
            (cold, _) => cold,
        };
        let resources = {
            let mut cold = cold.unwrap_or_else(|| self.make_cold());
            cold.last_exit = Some(LastExit {
                incarnation,
                reason,
                told: false,
            });
            cold.colder.as_mut().map(|colder| {
                colder.idle = None;
                std::mem::take(&mut colder.resources)
            })
        };
        self.marks
            .fetch_and(!mark::IDLENESS_WATCHED, Ordering::SeqCst);
        for (_, resource) in resources.into_iter().flatten() {
            resource.end();
        }
    }

    /// Takes something on that ends with the incarnation.
    pub(crate) fn own(&self, resource: Arc<dyn Resource>) -> usize {
        self.make_cold().colder().resources.insert(resource)
    }

    /// `what` has ended by itself. If its incarnation ended meanwhile, its key may belong to another one of the next.
    pub(crate) fn disown(&self, key: usize, what: &dyn Resource) -> Option<Arc<dyn Resource>> {
        let mut cold = self.cold()?;
        let resources = &mut cold.colder.as_mut()?.resources;
        let is_it = ptr::addr_eq(Arc::as_ptr(resources.get(key)?), what);
        is_it.then(|| resources.remove(key))
    }

    pub(crate) fn has_timers(&self) -> bool {
        self.cold().is_some_and(|cold| {
            let mut resources = cold.colder.iter().flat_map(|colder| &colder.resources);
            resources.any(|(_, resource)| resource.is_timer())
        })
    }

    /// Its tasks, to start one.
    pub(crate) fn tasks(&self) -> Arc<Tasks> {
        let mut cold = self.make_cold();
        let tasks = cold.colder().tasks.get_or_insert_default().clone();
        drop(cold);
        self.marks.fetch_or(mark::HAS_TASKS, Ordering::SeqCst);
        tasks
    }

    /// Its tasks, if some are running.
    #[inline]
    pub(crate) fn running_tasks(&self) -> Option<Arc<Tasks>> {
        match self.is_marked(mark::HAS_TASKS) {
            true => self.look_for_tasks(),
            false => None,
        }
    }

    #[cold]
    fn look_for_tasks(&self) -> Option<Arc<Tasks>> {
        let tasks = self.cold()?.colder.as_ref()?.tasks.clone();
        tasks.filter(|tasks| tasks.running() > 0)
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

    /// The lock of what few addresses have, at the stash.
    pub(crate) fn stash(&self) -> impl DerefMut<Target = Option<Box<dyn Any + Send>>> {
        let mut cold = self.make_cold();
        cold.colder();
        if !self.is_marked(mark::HAS_STASH) {
            self.marks.fetch_or(mark::HAS_STASH, Ordering::SeqCst);
        }
        StashGuard(cold)
    }

    /// From the next park on, until the incarnation ends.
    pub(crate) fn watch_idleness(&self) {
        // In the box lies since when, and the end of the incarnation looks there.
        let _guard = self.make_cold();
        self.marks
            .fetch_or(mark::IDLENESS_WATCHED, Ordering::SeqCst);
    }

    #[inline]
    pub(super) fn is_idleness_watched(&self) -> bool {
        self.marks.load(Ordering::Relaxed) & mark::IDLENESS_WATCHED != 0
    }

    /// By the run loop, when it parks. Being woken for nothing is no interruption.
    #[cold]
    pub(super) fn note_idle(&self) {
        let handled = self.handled();
        let mut cold = self.make_cold();
        let idle = &mut cold.colder().idle;
        if idle.is_none_or(|(_, before)| before != handled) {
            *idle = Some((Instant::now(), handled));
        }
    }

    /// Since when it has had nothing to do; `None` if it is busy.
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
            match is_full {
                true => watchers.clone(),
                false => return,
            }
        };
        self.forget_who_is_over(watchers);
    }

    /// Before an event only those who come find out who no longer watches, and there may never be an event. They look whenever the
    /// list is full, which it is again when there are twice as many.
    fn forget_who_is_over(&self, mut watchers: Vec<Arc<dyn Watcher>>) {
        // Asked and dropped outside the lock: what a watcher holds is the user's.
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

    /// Tells the watchers of the last exit, if they do not know yet.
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

    pub(super) fn tell_gone(&self) {
        if self.is_marked(mark::MADE) {
            self.tell_watchers(&MonitorEvent::Gone {
                reason: self.last_exit().unwrap_or(ExitReason::Shutdown),
                missed: 0,
            });
        }
    }

    /// Tells all watchers, and forgets those who are done.
    fn tell_watchers(&self, event: &MonitorEvent) {
        // Told outside the lock: a watcher may add a watcher.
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
    async fn what_ended_with_an_earlier_incarnation_takes_nothing_from_the_next() {
        let actor = System::new("test").spawn(Idle);
        let core = &actor.cell.core;
        let (earlier, later) = (Arc::new(1_u8), Arc::new(2_u8));
        let key = core.own(earlier.clone());
        core.set_last_exit(1, ExitReason::Killed);
        assert_eq!(core.own(later), key, "otherwise this shows nothing");
        assert!(core.disown(key, &*earlier).is_none());
        assert!(core.make_cold().colder().resources.contains(key));
    }

    #[tokio::test(start_paused = true)]
    async fn a_stream_that_was_detached_belongs_to_nobody() {
        let actor = System::new("test").spawn(Idle);
        for _ in 0..10 {
            actor.tell(()).await.unwrap();
        }
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        let mut cold = actor.cell.core.cold().expect("it had streams");
        assert!(cold.colder().resources.is_empty());
    }
}
