//! Watches the lists of senders that wait for capacity, and notices those that do not advance.
//!
//! 1. The first sender in a wait list registers the list to be [watched](DeadlockDetector::watch).
//! 2. A task checks all watched lists once per second. An empty list is no longer watched.
//! 3. If the first sender is unchanged, the list is stuck. Its actor is probed, and its senders are
//!    woken once, so that their waits register. A probe would miss a tell that has a waker of its
//!    own, as in a `FuturesUnordered`.

use std::{
    cell::OnceCell,
    mem,
    sync::{Arc, Weak},
    time::Duration,
};

use tokio::{runtime::Handle, time::Instant};
use treewarden_base::sync::MutexExt;

use super::{DeadlockDetector, Target, waits::FirstSenders};
use crate::{actor::cell::Cell, mailbox::WaitersView};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long a list must be stuck before the first warning. The threshold doubles after each
/// warning.
const FIRST_WARNING: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct WatchedLists {
    lists: Vec<WatchedList>,
    has_task: bool,
}

struct WatchedList {
    target: Weak<dyn Target>,
    /// The sender at the front, as of the last check.
    front: Option<Front>,
    /// The last ticket whose sender was woken.
    woken: Option<u64>,
    /// The waiting time at which the next warning is logged.
    next_warning: Duration,
}

#[derive(Clone, Copy)]
struct Front {
    ticket: u64,
    since: Instant,
}

impl DeadlockDetector {
    /// Starts watching the wait list of `cell`, which is non-empty and unwatched. The checking task
    /// can start only inside a tokio runtime.
    #[cold]
    pub(crate) fn watch<M: Send + 'static>(self: &Arc<Self>, cell: &Arc<Cell<M>>) {
        self.watch_target(Arc::downgrade(cell) as Weak<dyn Target>);
    }

    fn watch_target(self: &Arc<Self>, target: Weak<dyn Target>) {
        let mut watched = self.lists.locked();
        watched.lists.push(WatchedList {
            target,
            front: None,
            woken: None,
            next_warning: FIRST_WARNING,
        });
        if !watched.has_task
            && let Ok(runtime) = Handle::try_current()
        {
            watched.has_task = true;
            // A runtime that shuts down drops the task at once, and the drop takes the lock.
            drop(watched);
            let checker = Checker(Arc::downgrade(self));
            treewarden_base::task::detach_on(&runtime, checker.run());
        }
    }

    /// Checks all lists, and returns whether any remain.
    fn check_lists(&self, now: Instant) -> bool {
        // The lists are taken out, so that they are checked without the lock.
        let mut lists = mem::take(&mut self.lists.locked().lists);
        let first_senders = OnceCell::new();
        lists.retain_mut(|list| self.check_list(list, now, &first_senders));

        // Other threads may have added lists in the meantime.
        let mut watched = self.lists.locked();
        watched.lists.append(&mut lists);
        if watched.lists.is_empty() {
            // This also clears `has_task`, so the next watched list starts a new task.
            *watched = WatchedLists::default();
        }
        watched.has_task
    }

    /// Checks one list, and returns whether it still has senders.
    fn check_list(
        &self,
        list: &mut WatchedList,
        now: Instant,
        first_senders: &OnceCell<FirstSenders>,
    ) -> bool {
        let Some(target) = list.target.upgrade() else {
            return false;
        };
        let Some(view) = target.waiting_senders() else {
            return false;
        };
        let Some(Front { since, .. }) = list.front.filter(|front| front.ticket == view.front)
        else {
            list.front = Some(Front {
                ticket: view.front,
                since: now,
            });
            list.next_warning = FIRST_WARNING;
            return true;
        };

        // The actor may have begun another wait since the last check, so each check probes it.
        target.probe();
        if list.woken < Some(view.last) {
            target.wake_senders(list.woken, view.last);
            list.woken = Some(view.last);
        }

        if now - since >= list.next_warning {
            list.next_warning *= 2;
            let first_senders = first_senders.get_or_init(|| self.waits.locked().first_senders());
            let first = first_senders.get(&target.address());
            Self::warn_of_long_wait(&*target, view, now - since, first.cloned());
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
struct Checker(Weak<DeadlockDetector>);

impl Checker {
    async fn run(mut self) {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let detector = self.0.upgrade();
            if !detector.is_some_and(|detector| detector.check_lists(Instant::now())) {
                // Disarm the drop, because a newly watched list may already have started another
                // task.
                self.0 = Weak::new();
                return;
            }
        }
    }
}

impl Drop for Checker {
    fn drop(&mut self) {
        if let Some(detector) = self.0.upgrade() {
            detector.lists.locked().has_task = false;
        }
    }
}
