//! Records the last exit of an address, and notifies its watchers.

use std::{
    collections::HashSet,
    sync::{Arc, atomic::Ordering},
};

use super::{LastExit, mark};
use crate::{
    actor::{
        cell::{CLOSED, Core, followers::Followed},
        monitor::{MonitorEvent, Watcher},
    },
    failure::exit::ExitReason,
};

impl Core {
    /// Returns whether the current incarnation has recorded a failure or a kill as its exit.
    pub(in crate::actor::cell) fn has_exited(&self) -> bool {
        self.cold().is_some_and(|cold| {
            let exit = cold.last_exit.as_ref();
            exit.is_some_and(|exit| exit.incarnation == self.incarnation())
        })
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
    pub(in crate::actor::cell) fn set_last_exit(&self, incarnation: u64, reason: ExitReason) {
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

    pub(in crate::actor::cell) fn add_watcher(&self, watcher: Arc<dyn Watcher>) {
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
    pub(in crate::actor::cell) fn is_closed(&self) -> bool {
        self.state.load(Ordering::SeqCst) == CLOSED
    }

    /// Notifies the current watchers that the address is gone. Later ones notify themselves.
    pub(in crate::actor::cell) fn tell_gone(&self) {
        self.state.store(CLOSED, Ordering::SeqCst);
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
