//! Watches the lists of senders that wait for capacity, and notices those that do not advance.
//!
//! 1. The first sender in a wait list registers the list to be [watched](DeadlockDetector::watch).
//! 2. A task checks all watched lists once per second. An empty list is no longer watched. Each
//!    runtime with a waiting sender gets such a task, because the others may not be driven.
//! 3. If the actor has taken no message, the list is stuck. The actor is probed, and the senders are
//!    woken, so that their waits register. A probe would miss a tell that has a waker of its own,
//!    as in a `FuturesUnordered`. Each sender is woken once, and again after each warning.
//!
//! The list itself does not show progress: a sender may give up at a stuck actor, and a heavy
//! message may wait long at a busy one.

use std::{
    collections::VecDeque,
    sync::{Arc, Weak},
    time::Duration,
};

use tokio::{
    runtime::{Handle, Id},
    time::Instant,
};
use treewarden_base::sync::MutexExt;

use super::{DeadlockDetector, Target};
use crate::{
    actor::cell::{Cell, poll_budget::YieldNow},
    mailbox::WaitersView,
};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The number of lists after which a check yields, so that the actors that it probes never pile up.
const CHECKED_AT_ONCE: usize = 56;
/// How long a list must be stuck before the first warning. The threshold doubles after each
/// warning.
const FIRST_WARNING: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct WatchedLists {
    lists: VecDeque<WatchedList>,
    /// The runtimes that have a checking task.
    runtimes: Vec<Id>,
}

struct WatchedList {
    target: Weak<dyn Target>,
    /// The actor's progress, as of the last check.
    progress: Option<Progress>,
    /// The last ticket whose sender was woken.
    woken: Option<u64>,
    /// The waiting time at which the next warning is logged.
    next_warning: Duration,
}

#[derive(Clone, Copy)]
struct Progress {
    /// The number of messages that the actor has taken.
    handled: u64,
    since: Instant,
}

impl DeadlockDetector {
    /// Starts watching the wait list of `cell`, which is non-empty and unwatched.
    #[cold]
    pub(crate) fn watch<M: Send + 'static>(self: &Arc<Self>, cell: &Arc<Cell<M>>) {
        self.watch_target(Arc::downgrade(cell) as Weak<dyn Target>);
    }

    fn watch_target(self: &Arc<Self>, target: Weak<dyn Target>) {
        self.lists.locked().lists.push_back(WatchedList {
            target: target.clone(),
            progress: None,
            woken: None,
            next_warning: FIRST_WARNING,
        });

        if Handle::try_current().is_ok() {
            self.start_checker();
        } else if self.lists.locked().runtimes.is_empty()
            && let Some(target) = target.upgrade()
        {
            // A plain thread cannot start a task, so the actor does that when it is probed.
            target.probe();
        }
    }

    /// Returns the actors whose wait lists are watched.
    pub(super) fn watched(&self) -> Vec<Arc<dyn Target>> {
        let watched = self.lists.locked();
        let targets = watched.lists.iter().map(|list| list.target.upgrade());
        targets.flatten().collect()
    }

    /// Starts the checking task of the current runtime, unless it runs or no list is watched.
    #[cold]
    pub(crate) fn start_checker(self: &Arc<Self>) {
        let Ok(runtime) = Handle::try_current() else {
            return;
        };
        let mut watched = self.lists.locked();
        if watched.lists.is_empty() || watched.runtimes.contains(&runtime.id()) {
            return;
        }
        watched.runtimes.push(runtime.id());

        // A runtime that shuts down drops the task at once, and the drop takes the lock.
        drop(watched);
        let checker = Checker {
            detector: Arc::downgrade(self),
            runtime: runtime.id(),
        };
        treewarden_base::task::detach_on(&runtime, checker.run());
    }

    /// Checks all lists, and returns whether the task of this runtime must continue.
    async fn check_lists(&self, now: Instant, runtime: Id) -> bool {
        let mut unchecked = self.lists.locked().lists.len();
        while unchecked > 0 {
            // A slice is taken out, so that it is checked without the lock. It returns before the
            // yield, at which this task may be dropped.
            let count = unchecked.min(CHECKED_AT_ONCE);
            let mut slice: Vec<_> = {
                // The task of another runtime may have taken some.
                let lists = &mut self.lists.locked().lists;
                lists.drain(..count.min(lists.len())).collect()
            };
            slice.retain_mut(|list| self.check_list(list, now));
            self.lists.locked().lists.extend(slice);

            unchecked -= count;
            if unchecked > 0 {
                YieldNow::default().await;
            }
        }

        let mut watched = self.lists.locked();
        if !watched.lists.is_empty() {
            return true;
        }
        watched.lists = VecDeque::new();
        watched.runtimes.retain(|other| *other != runtime);
        false
    }

    /// Checks one list, and returns whether it still has senders.
    fn check_list(&self, list: &mut WatchedList, now: Instant) -> bool {
        let Some(target) = list.target.upgrade() else {
            return false;
        };
        let Some(view) = target.waiting_senders() else {
            return false;
        };
        let handled = target.core().handled();
        let Some(Progress { since, .. }) = list.progress.filter(|last| last.handled == handled)
        else {
            list.progress = Some(Progress {
                handled,
                since: now,
            });
            list.next_warning = FIRST_WARNING;
            return true;
        };

        // The task of another runtime may have made the last check a moment ago.
        if now - since < CHECK_INTERVAL {
            return true;
        }

        // The actor may have begun another wait since the last check, so each check probes it.
        target.probe();
        if list.woken < Some(view.last) {
            target.wake_senders(list.woken, view.last);
            list.woken = Some(view.last);
        }

        if now - since >= list.next_warning {
            list.next_warning *= 2;
            // A tell that had not been polled yet has missed its wake-up.
            list.woken = None;
            let first = self.waits.locked().first_sender(target.address());
            Self::warn_of_long_wait(&*target, view, now - since, first);
        }
        true
    }

    fn warn_of_long_wait(
        target: &dyn Target,
        view: WaitersView,
        waited: Duration,
        first: Option<Arc<str>>,
    ) {
        tracing::warn!(
            path = %target.core().path(),
            state = ?target.core().state(),
            waiting = view.count,
            first = first.as_deref().unwrap_or("a task outside of actors"),
            "its mailbox is full, and it has not taken a message for {} s: senders wait",
            waited.as_secs()
        );
    }
}

/// The checking task. If its runtime is dropped, the next watched list starts a new task.
struct Checker {
    detector: Weak<DeadlockDetector>,
    runtime: Id,
}

impl Checker {
    async fn run(mut self) {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let Some(detector) = self.detector.upgrade() else {
                return;
            };
            if !detector.check_lists(Instant::now(), self.runtime).await {
                // Disarm the drop, because a newly watched list may already have started another
                // task.
                self.detector = Weak::new();
                return;
            }
        }
    }
}

impl Drop for Checker {
    fn drop(&mut self) {
        if let Some(detector) = self.detector.upgrade() {
            let mut watched = detector.lists.locked();
            watched.runtimes.retain(|other| *other != self.runtime);
        }
    }
}
