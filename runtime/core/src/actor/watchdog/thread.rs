//! The thread of the watchdog.
//!
//! The thread checks each entry several times per budget and measures the time itself, while run
//! loops only increment counters. A reported duration is therefore too short by at most one check
//! interval.
//!
//! Reading a clock costs 25 ns, and incrementing a counter costs 1 to 2 ns.

use std::sync::{
    Arc, Condvar, Mutex, Weak,
    atomic::{AtomicUsize, Ordering},
};
use std::time::{Duration, Instant};

use treewarden_base::env;
use treewarden_base::sync::MutexExt;

use super::entry::{HandlerView, WatchEntry};
use super::{Measure, OnOverrun, Overrun, OverrunLocation};

/// The number of checks per budget.
const LOOKS: u32 = 4;
const PAUSE_MIN: Duration = Duration::from_millis(1);
/// The longest pause, which also bounds how long an ended address stays on the list.
const PAUSE_MAX: Duration = Duration::from_millis(250);

/// A type-erased address that the watchdog can act on.
pub(crate) trait WatchTarget: Send + Sync {
    fn path(&self) -> Arc<str>;
    /// Reports an overrun to the supervisor. Never blocks.
    fn report(&self, overrun: Overrun);
    /// Wakes the run loop.
    fn wake(&self);
    /// Starts a thread that serves the address if `take` returns `true`, and then reports `overrun`
    /// and the exit of the incarnation. Returns `false`, and reports nothing, if `take` refuses or
    /// no thread can be started.
    fn rescue(self: Arc<Self>, overrun: &Overrun, take: &dyn Fn() -> bool) -> bool;
}

struct Tracked {
    entry: Arc<WatchEntry>,
    /// A weak reference, because the run loops own the address and the user values in it.
    address: Weak<dyn WatchTarget>,
    seen: Option<Observation>,
}

/// A running handler, with the times at which it and its current poll were first seen.
struct Observation {
    view: HandlerView,
    handler_since: Instant,
    poll_since: Instant,
    /// The last report about this handler.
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

    /// Returns the number of abandoned handlers that have not returned.
    pub(crate) fn hung(&self) -> usize {
        self.hung.load(Ordering::Relaxed)
    }

    /// Records that an abandoned handler has returned.
    pub(crate) fn returned(&self) {
        self.hung.fetch_sub(1, Ordering::Relaxed);
    }

    /// Runs the watchdog's thread until no address is left to watch. `watch` then starts a new one.
    fn run(&self) {
        let mut all: Vec<Tracked> = Vec::new();
        loop {
            // The shortest handler budget sets the pace of the checks.
            let pause = all
                .iter()
                .map(|tracked| tracked.entry.budget.limit / LOOKS)
                .min()
                .unwrap_or(PAUSE_MAX)
                .clamp(PAUSE_MIN, PAUSE_MAX);

            // A simulated thread cannot wait on a condition variable. `all` is empty only in the
            // first iteration, in which a new entry is already waiting.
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
                // The flag is cleared under the lock that `watch` holds to add an entry, so a new
                // entry is either seen above or starts a new thread.
                if all.is_empty() {
                    list.runs = false;
                    return;
                }
            }

            for tracked in &mut all {
                // An address may end concurrently, so that its user values are dropped here. Their
                // panic must not stop the watch of the others.
                if crate::failure::panics::contain(|| self.look(tracked)).is_err() {
                    tracing::error!("a panic while the watchdog checked an address");
                }
            }
        }
    }

    /// Checks one address, and responds if its current handler has exceeded its time budget.
    fn look(&self, tracked: &mut Tracked) {
        // There is no view while no handler is running.
        let Some(view) = tracked.entry.look() else {
            tracked.seen = None;
            return;
        };

        // A handler is timed from the first check that sees it, so the run loop never reads a
        // clock. The time is read for each address, because the reports of earlier ones can be slow.
        let now = env::now();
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
        // A new poll, or the end of one, shows that the handler has released its thread.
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

        // A handler blocks its thread only if one single poll has lasted for the whole budget.
        let blocks = view.in_poll && now - seen.poll_since >= limit;
        let overrun = |whereabouts, measure| Overrun {
            label: view.label,
            elapsed,
            whereabouts,
            measure,
            specified_at: tracked.entry.specified_at,
        };

        match self.act(tracked, &address, view, blocks, &overrun) {
            // The address reported this overrun when it was given up, so it is only logged.
            Some((_, Measure::GivenUp)) => {
                log(
                    &address,
                    &overrun(OverrunLocation::Blocking, Measure::GivenUp),
                );
                tracked.seen = None; // the next run loop is timed from the start
            }
            Some((whereabouts, measure)) => {
                let overrun = overrun(whereabouts, measure);
                log(&address, &overrun);
                address.report(overrun);
                // A cancellation takes effect only at the next poll of the handler.
                if measure == Measure::Cancelled {
                    address.wake();
                }
                if let Some(seen) = &mut tracked.seen {
                    // `act` reads this, so that each check does not repeat the same report.
                    seen.told = Some((whereabouts, measure));
                }
            }
            None => {}
        }
    }

    /// Responds to an overrun and returns the response, or `None` if there is nothing new to do.
    ///
    /// `blocks` is `true` if one poll has lasted for the whole budget. To *give up* means to leave
    /// the handler on its blocked thread, and to serve the address from a new thread.
    fn act(
        &self,
        tracked: &Tracked,
        address: &Arc<dyn WatchTarget>,
        view: HandlerView,
        blocks: bool,
        overrun: &dyn Fn(OverrunLocation, Measure) -> Overrun,
    ) -> Option<(OverrunLocation, Measure)> {
        let last_report = tracked.seen.as_ref()?.told;
        match (tracked.entry.budget.on_overrun, blocks, last_report) {
            // A handler that was reported at an await is reported once more if it then blocks.
            (
                OnOverrun::Report | OnOverrun::Cancel,
                true,
                Some((OverrunLocation::Awaiting, measure)),
            ) => Some((OverrunLocation::Blocking, measure)),

            (OnOverrun::Report, _, Some(_)) => None,
            (OnOverrun::Report, true, None) => Some((OverrunLocation::Blocking, Measure::Reported)),
            (OnOverrun::Report, false, None) => {
                Some((OverrunLocation::Awaiting, Measure::Reported))
            }

            // The cancellation is already requested, and takes effect at the next poll. If the
            // handler blocks instead, `GiveUp` still applies in the last arm.
            (OnOverrun::Cancel, _, Some((_, Measure::Cancelled)))
            | (OnOverrun::GiveUp, false, Some((_, Measure::Cancelled))) => None,
            // A handler that awaits can be cancelled, so `GiveUp` needs no new thread for it.
            (OnOverrun::Cancel | OnOverrun::GiveUp, false, _) => {
                // The cancellation fails if the handler has ended since `view` was taken.
                if !tracked.entry.cancel(view) {
                    return None;
                }
                Some((OverrunLocation::Awaiting, Measure::Cancelled))
            }

            // A blocked thread cannot be cancelled. It can only be reported or abandoned. The
            // cancellation is requested now, because the next await may end between two checks.
            (OnOverrun::Cancel, true, Some(_)) => None,
            (OnOverrun::Cancel, true, None) => {
                tracked.entry.cancel(view);
                Some((OverrunLocation::Blocking, Measure::Reported))
            }
            // `give_up` fails at the limit of hung threads, or if no thread can be started. Each
            // check tries it again, but the failure is reported only once.
            (OnOverrun::GiveUp, true, last_report) => {
                if self.give_up(&tracked.entry, address, view, overrun) {
                    return Some((OverrunLocation::Blocking, Measure::GivenUp));
                }

                tracked.entry.cancel(view);
                if tracked.entry.look() != Some(view) {
                    // If the poll has just ended, there is nothing to report.
                    None
                } else {
                    let report = Some((OverrunLocation::Blocking, Measure::NotGivenUp));
                    if last_report == report { None } else { report }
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
        // Only this thread increments the count, so the check cannot race.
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

/// Logs on the watchdog's thread, which works even if all workers of the runtime are blocked.
fn log(address: &Arc<dyn WatchTarget>, overrun: &Overrun) {
    tracing::warn!(path = %address.path(), "{overrun}");
}
