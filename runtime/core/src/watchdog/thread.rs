//! The thread of the watchdog.
//!
//! It looks at each entry several times within its budget, and takes the time itself: run loops
//! only count. So what it says about a duration is too short by at most the time between two looks.
//!
//! A clock costs 25 ns for each look, a counter one or two.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{
    Arc, Condvar, Mutex, Weak,
    atomic::{AtomicUsize, Ordering},
};
use std::time::{Duration, Instant};

use treewarden_base::env;
use treewarden_base::sync::MutexExt;

use super::entry::{HandlerView, WatchEntry};
use super::{Measure, OnOverrun, Overrun, OverrunLocation};

/// Looks within one budget.
const LOOKS: u32 = 4;
const PAUSE_MIN: Duration = Duration::from_millis(1);
/// Also how long an address that has ended may stay on the list.
const PAUSE_MAX: Duration = Duration::from_millis(250);

/// An address that the watchdog can act upon, whatever its messages.
pub(crate) trait WatchTarget: Send + Sync {
    fn path(&self) -> Arc<str>;
    /// Tells its supervisor. Never blocks.
    fn report(&self, overrun: Overrun);
    /// Polls its run loop.
    fn wake(&self);
    /// Starts a thread that serves the address if `take` says that it may, reports `overrun` and
    /// then the end of the incarnation. False: it may not, or there is no thread; nothing was
    /// reported.
    fn rescue(self: Arc<Self>, overrun: &Overrun, take: &dyn Fn() -> bool) -> bool;
}

struct Tracked {
    entry: Arc<WatchEntry>,
    /// Belongs to its run loops, and so does what the user put there.
    address: Weak<dyn WatchTarget>,
    seen: Option<Observation>,
}

/// A handler at work, and since when.
struct Observation {
    view: HandlerView,
    handler_since: Instant,
    poll_since: Instant,
    /// What was told about it.
    told: Option<(OverrunLocation, Measure)>,
}

/// The watchdog of a system.
pub(crate) struct Watchdog {
    list: Mutex<List>,
    added: Condvar,
    hung: AtomicUsize,
    hung_max: usize,
}

#[derive(Default)]
struct List {
    new: Vec<Tracked>,
    runs: bool,
}

impl Watchdog {
    pub(crate) fn new(hung_max: usize) -> Self {
        Self {
            list: Mutex::default(),
            added: Condvar::new(),
            hung: AtomicUsize::new(0),
            hung_max,
        }
    }

    /// Watches an address until it has ended.
    pub(crate) fn watch(
        self: &Arc<Self>,
        entry: Arc<WatchEntry>,
        address: Weak<dyn WatchTarget>,
    ) -> std::io::Result<()> {
        let mut list = self.list.locked();
        if !list.runs {
            let watchdog = self.clone();
            env::thread::spawn("treewarden watchdog", move || watchdog.run())?;
            list.runs = true;
        }
        list.new.push(Tracked {
            entry,
            address,
            seen: None,
        });
        self.added.notify_one();
        Ok(())
    }

    /// How many handlers were given up and have not come back.
    pub(crate) fn hung(&self) -> usize {
        self.hung.load(Ordering::Relaxed)
    }

    /// A handler that was given up has come back.
    pub(crate) fn returned(&self) {
        self.hung.fetch_sub(1, Ordering::Relaxed);
    }

    fn run(&self) {
        let mut all: Vec<Tracked> = Vec::new();
        loop {
            let pause = all
                .iter()
                .map(|tracked| tracked.entry.budget.limit / LOOKS)
                .min()
                .unwrap_or(PAUSE_MAX)
                .clamp(PAUSE_MIN, PAUSE_MAX);
            // A simulated thread cannot wait on a condition variable.
            let is_simulated = env::is_simulated();
            if is_simulated && !all.is_empty() {
                env::thread::sleep(pause);
            }
            {
                let mut list = self.list.locked();
                if list.new.is_empty() && !is_simulated {
                    let waited = self.added.wait_timeout(list, pause);
                    list = waited.unwrap_or_else(|poisoned| poisoned.into_inner()).0;
                }
                all.append(&mut list.new);
                all.retain(|tracked| !tracked.entry.is_retired());
                if all.is_empty() {
                    list.runs = false;
                    return;
                }
            }
            let now = env::now();
            for tracked in &mut all {
                // An address may end just now, and what its user gave it be dropped here. The
                // others are still to be watched.
                if catch_unwind(AssertUnwindSafe(|| self.look(tracked, now))).is_err() {
                    tracing::error!("a panic while the watchdog checked an address");
                }
            }
        }
    }

    fn look(&self, tracked: &mut Tracked, now: Instant) {
        let Some(view) = tracked.entry.look() else {
            tracked.seen = None;
            return;
        };
        let fresh = Observation {
            view,
            handler_since: now,
            poll_since: now,
            told: None,
        };
        let seen = match &mut tracked.seen {
            Some(seen) if seen.view.handler == view.handler => seen,
            other => {
                *other = Some(fresh);
                return;
            }
        };
        if (seen.view.poll, seen.view.in_poll) != (view.poll, view.in_poll) {
            seen.poll_since = now;
            seen.view = view;
        }
        let limit = tracked.entry.budget.limit;
        let elapsed = now - seen.handler_since;
        if elapsed < limit {
            return;
        }
        let Some(address) = tracked.address.upgrade() else {
            return;
        };
        let blocks = view.in_poll && now - seen.poll_since >= limit;
        let overrun = |whereabouts, measure| Overrun {
            label: view.label,
            elapsed,
            whereabouts,
            measure,
            specified_at: tracked.entry.specified_at,
        };
        match self.act(tracked, &address, view, blocks, &overrun) {
            Some((_, Measure::GivenUp)) => {
                log(
                    &address,
                    &overrun(OverrunLocation::Blocking, Measure::GivenUp),
                );
                tracked.seen = None; // its successor begins anew
            }
            Some((whereabouts, measure)) => {
                let overrun = overrun(whereabouts, measure);
                log(&address, &overrun);
                address.report(overrun);
                if measure == Measure::Cancelled {
                    address.wake();
                }
                if let Some(seen) = &mut tracked.seen {
                    seen.told = Some((whereabouts, measure));
                }
            }
            None => {}
        }
    }

    /// What is done, if there is anything to do that was not done before.
    fn act(
        &self,
        tracked: &Tracked,
        address: &Arc<dyn WatchTarget>,
        view: HandlerView,
        blocks: bool,
        overrun: &dyn Fn(OverrunLocation, Measure) -> Overrun,
    ) -> Option<(OverrunLocation, Measure)> {
        let told = tracked.seen.as_ref()?.told;
        match (tracked.entry.budget.on_overrun, blocks, told) {
            (OnOverrun::Report, _, Some(_)) => None,
            (OnOverrun::Report, true, None) => Some((OverrunLocation::Blocking, Measure::Reported)),
            (OnOverrun::Report, false, None) => {
                Some((OverrunLocation::Awaiting, Measure::Reported))
            }
            // One that is to be cancelled at its next await may never come to it.
            (OnOverrun::Cancel, _, Some((_, Measure::Cancelled)))
            | (OnOverrun::GiveUp, false, Some((_, Measure::Cancelled))) => None,
            (OnOverrun::Cancel | OnOverrun::GiveUp, false, _) => {
                if !tracked.entry.cancel(view) {
                    return None;
                }
                Some((OverrunLocation::Awaiting, Measure::Cancelled))
            }
            (OnOverrun::Cancel, true, Some(_)) => None,
            (OnOverrun::Cancel, true, None) => Some((OverrunLocation::Blocking, Measure::Reported)),
            (OnOverrun::GiveUp, true, told) => {
                match self.give_up(&tracked.entry, address, view, overrun) {
                    true => Some((OverrunLocation::Blocking, Measure::GivenUp)),
                    // It may have come back in this moment; then there is nothing to tell.
                    false if tracked.entry.look() != Some(view) => None,
                    false if told == Some((OverrunLocation::Blocking, Measure::NotGivenUp)) => None,
                    false => Some((OverrunLocation::Blocking, Measure::NotGivenUp)),
                }
            }
        }
    }

    fn give_up(
        &self,
        entry: &WatchEntry,
        address: &Arc<dyn WatchTarget>,
        view: HandlerView,
        overrun: &dyn Fn(OverrunLocation, Measure) -> Overrun,
    ) -> bool {
        // This thread alone adds to the number.
        if self.hung() >= self.hung_max {
            return false;
        }
        let take = || {
            let taken = entry.give_up(view);
            if taken {
                self.hung.fetch_add(1, Ordering::Relaxed);
            }
            taken
        };
        let overrun = overrun(OverrunLocation::Blocking, Measure::GivenUp);
        address.clone().rescue(&overrun, &take)
    }
}

/// Also when nobody else can: the workers of the runtime may all be blocked.
fn log(address: &Arc<dyn WatchTarget>, overrun: &Overrun) {
    tracing::warn!(path = %address.path(), "{overrun}");
}
