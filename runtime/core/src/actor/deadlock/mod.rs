//! Detects actors that deadlock on each other's full mailboxes, and senders that wait for a long
//! time.
//!
//! An actor that waits in a handler does not consume from its own mailbox. If that mailbox is also
//! full and the target is waiting for it, neither can make progress. Detection must add no cost to
//! a tell, even to one that waits. Wait lists are therefore checked only periodically, and their
//! senders identify themselves only if the list has not advanced since the last check.
//!
//! 1. The first sender in a wait list registers the list to be [watched](DeadlockDetector::watch).
//! 2. A task checks all watched lists once per second. An empty list is no longer watched.
//! 3. If the first sender is unchanged, the senders that were present at the last check are woken.
//!    A tell or ask in a handler that is polled and must still wait [reports itself](waits_on).
//! 4. If these waits form a cycle that has not advanced by the next check, it is a deadlock. The
//!    wait that closed the cycle is refused and its message is returned to the sender, as for an
//!    actor that tells itself. The cycle is logged.
//!
//! The `cycle` module finds the cycles. The `asks` module reports actors that wait for replies.

pub(crate) mod asks;
mod cycle;

use std::{
    collections::{HashMap, HashSet},
    mem,
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::{runtime::Handle, time::Instant};
use treewarden_base::sync::MutexExt;

use self::cycle::{Wait, cycles};
use crate::{
    actor::cell::{Cell, Core},
    base::insertion_map::InsertionMap,
    mailbox::{WaitKey, WaitersView},
    message::scope,
};

/// The interval between checks of the wait lists.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// The time that woken senders have to identify themselves.
const ANSWER_TIME: Duration = Duration::from_millis(100);
/// How long a list must be stuck before the first warning. The threshold doubles after each
/// warning.
const LONG: Duration = Duration::from_secs(10);
/// A recurring cycle is logged at most once in this period.
const TOLD_AGAIN_AFTER: Duration = Duration::from_secs(60);

/// Watches the wait lists of one system. See the [module](self).
#[derive(Default)]
pub(crate) struct DeadlockDetector {
    state: Mutex<State>,
    pub(crate) asks: asks::PendingAsks,
}

#[derive(Default)]
struct State {
    lines: Vec<WatchedLine>,
    /// The waiting actors, by target and ticket, in the order in which they reported.
    waits: InsertionMap<(usize, u64), Waiting>,
    /// The waits that must be refused, by target and ticket.
    refused: HashSet<(usize, u64)>,
    is_looking: bool,
}

struct WatchedLine {
    line: Weak<dyn WaitLine>,
    /// The last snapshot, and since when the same sender has been at the front.
    seen: Option<(WaitersView, Instant)>,
    /// The last ticket whose sender was woken to identify itself.
    asked: Option<u64>,
    /// The waiting time at which the next warning is logged.
    told_after: Duration,
}

/// An actor that has reported a wait.
struct Waiting {
    who: usize,
    path: Arc<str>,
}

/// A wait list as of the latest check.
struct Seen {
    line: Arc<dyn WaitLine>,
    /// Whether the list has not advanced since the previous check.
    is_stuck: bool,
}

struct Cycle {
    /// The wait that closed it.
    refused: (usize, u64),
    actors: Vec<usize>,
    /// The paths in cycle order, starting with the actor that closed it.
    paths: Vec<Arc<str>>,
}

/// The senders that wait for capacity in one mailbox.
trait WaitLine: Send + Sync {
    fn core(&self) -> &Core;
    /// Returns a snapshot, or `None` if the list is empty. The next sender then restarts the watch.
    fn look(&self) -> Option<WaitersView>;
    /// Wakes the senders with tickets greater than `after`, up to and including `last`.
    fn wake(&self, after: Option<u64>, last: u64);
    fn holds(&self, ticket: u64) -> bool;
}

impl<M: Send + 'static> WaitLine for Cell<M> {
    fn core(&self) -> &Core {
        &self.core
    }

    fn look(&self) -> Option<WaitersView> {
        self.queue.with_line(|line| line.look())
    }

    fn wake(&self, after: Option<u64>, last: u64) {
        let wakers = self.queue.with_line(|line| line.wakers(after, last));
        for waker in wakers {
            waker.wake();
        }
    }

    fn holds(&self, ticket: u64) -> bool {
        self.queue.with_line(|line| line.holds(ticket))
    }
}

/// Reports a sender that was polled and still waits at `key`. Returns `true` if it must withdraw
/// its message because of a deadlock.
#[cold]
pub(crate) fn waits_on<M>(cell: &Cell<M>, key: &WaitKey) -> bool {
    let target = address(&cell.core);
    let ticket = key.ticket();
    let detector = cell.core.system.deadlock_detector();
    if detector.state.locked().refused.remove(&(target, ticket)) {
        return true;
    }
    let detector = detector.clone();
    scope::defer(move |me| {
        let waiting = || Waiting {
            who: address(me),
            path: me.path(),
        };
        detector.state.locked().waits.add((target, ticket), waiting);
    });
    false
}

/// Returns a number that is unique among live addresses.
fn address(core: &Core) -> usize {
    std::ptr::from_ref(core).addr()
}

impl DeadlockDetector {
    /// Starts watching the wait list of `cell`, which is non-empty and unwatched. The checking task
    /// can start only inside a tokio runtime.
    #[cold]
    pub(crate) fn watch<M: Send + 'static>(self: &Arc<Self>, cell: &Arc<Cell<M>>) {
        self.watch_line(Arc::downgrade(cell) as Weak<dyn WaitLine>);
    }

    fn watch_line(self: &Arc<Self>, line: Weak<dyn WaitLine>) {
        let watched = WatchedLine {
            line,
            seen: None,
            asked: None,
            told_after: LONG,
        };
        let mut state = self.state.locked();
        state.lines.push(watched);
        if !state.is_looking
            && let Ok(runtime) = Handle::try_current()
        {
            state.is_looking = true;
            // A runtime that shuts down drops the task at once, and the drop takes the lock.
            drop(state);
            let looking = Looking(Arc::downgrade(self));
            runtime.spawn(crate::base::erased(looking.run()));
        }
    }

    /// Checks all lists. Returns the delay until the next check, or `None` if no lists remain.
    ///
    /// `told` has the time at which each recent cycle was logged, keyed by its sorted actors.
    fn look(&self, now: Instant, told: &mut HashMap<Vec<usize>, Instant>) -> Option<Duration> {
        // The lists are taken out, so that they are checked without holding the lock of the state.
        let mut lines = mem::take(&mut self.state.locked().lines);
        // Dropped while no lock is held, because it may hold the last reference to a cell.
        let mut seen: HashMap<usize, Seen> = HashMap::new();
        let mut has_woken_senders = false;

        lines.retain_mut(|watched| {
            let Some(line) = watched.line.upgrade() else {
                return false;
            };
            let Some(view) = line.look() else {
                return false;
            };

            // A list is stuck if the same sender is still at its front.
            let is_stuck = match watched.seen {
                Some((before, since)) if before.front == view.front => {
                    watched.seen = Some((view, since));
                    // Each sender that was already waiting at the last check is woken once. Its
                    // poll reports which actor is waiting.
                    if watched.asked < Some(before.last) {
                        line.wake(watched.asked, before.last);
                        watched.asked = Some(before.last);
                        has_woken_senders = true;
                    }
                    if now - since >= watched.told_after {
                        watched.told_after *= 2;
                        self.tell_of_long_wait(&*line, view, now - since);
                    }
                    true
                }
                _ => {
                    watched.seen = Some((view, now));
                    watched.told_after = LONG;
                    false
                }
            };
            seen.insert(address(line.core()), Seen { line, is_stuck });
            true
        });

        self.break_cycles(&seen, now, told);

        // Other threads may have added lists in the meantime.
        let mut state = self.state.locked();
        state.lines.append(&mut lines);
        if state.lines.is_empty() {
            // This also clears `is_looking`, so the next watched list starts a new task.
            *state = State::default();
            return None;
        }
        // Woken senders report their waits promptly, so the next check can come early.
        Some(if has_woken_senders {
            ANSWER_TIME
        } else {
            LOOK_INTERVAL
        })
    }

    /// Finds the cycles among the reported waits, and refuses the wait that closed each one. `seen`
    /// has the non-empty wait lists, by the address of their actor.
    fn break_cycles(
        &self,
        seen: &HashMap<usize, Seen>,
        now: Instant,
        told: &mut HashMap<Vec<usize>, Instant>,
    ) {
        let mut state = self.state.locked();
        let still_waits = |(target, ticket): (usize, u64)| {
            let seen: Option<&Seen> = seen.get(&target);
            seen.is_some_and(|seen| seen.line.holds(ticket))
        };
        state.waits.retain(|key, _| still_waits(key));
        // An earlier refusal that is still recorded belongs to a sender that has cancelled.
        state.refused.clear();
        // A list that has advanced is not deadlocked. The index cannot fail, because only waits
        // whose target is in `seen` were retained.
        let all = state.waits.iter();
        let stuck: Vec<_> = all
            .filter(|((target, _), _)| seen[target].is_stuck)
            .collect();
        let wait = |&((target, _), waiting): &((usize, u64), &Waiting)| Wait {
            who: waiting.who,
            target,
        };
        let cycles = cycles(&stuck.iter().map(wait).collect::<Vec<_>>());
        let cycles: Vec<Cycle> = cycles
            .iter()
            .map(|cycle| Cycle {
                refused: stuck[cycle[0]].0,
                actors: cycle.iter().map(|&at| stuck[at].1.who).collect(),
                paths: cycle.iter().map(|&at| stuck[at].1.path.clone()).collect(),
            })
            .collect();
        let refused = cycles.iter().map(|cycle| cycle.refused);
        state.refused.extend(refused);
        drop(state);

        told.retain(|_, at| now - *at < TOLD_AGAIN_AFTER);
        for mut cycle in cycles {
            // Sorting gives a cycle the same key, whichever actor has closed it.
            cycle.actors.sort_unstable();
            told.entry(cycle.actors).or_insert_with(|| {
                tell_of_cycle(&cycle.paths);
                now
            });

            // Only the refused sender is woken. Its poll finds the refusal in `waits_on`, and
            // withdraws its message. The lower bound of `wake` is exclusive.
            let (target, ticket) = cycle.refused;
            seen[&target].line.wake(ticket.checked_sub(1), ticket);
        }
    }

    fn tell_of_long_wait(&self, line: &dyn WaitLine, view: WaitersView, waited: Duration) {
        let target = address(line.core());
        let path = line.core().path();
        let first = {
            let state = self.state.locked();
            let here = state.waits.iter().filter(|((to, _), _)| *to == target);
            let first = here.min_by_key(|((_, ticket), _)| *ticket);
            first.map(|(_, waiting)| waiting.path.clone())
        };
        tracing::warn!(
            %path,
            state = ?line.core().state(),
            waiting = view.count,
            first = first.as_deref().unwrap_or("a task outside of actors"),
            "its mailbox is full, and it has not taken a message for {} s: senders wait",
            waited.as_secs()
        );
    }
}

fn tell_of_cycle(paths: &[Arc<str>]) {
    let first = &paths[0];
    let next = &paths[1 % paths.len()];
    let circle = [paths, &paths[..1]].concat().join(" -> ");
    tracing::warn!(
        %circle,
        "deadlock: each of these actors waits in a handler for capacity in the full mailbox of the next one. The message of {first} to {next} is \
         handed back (TellError::Full). To avoid this, let one of them use try_tell, or tell from a task of its own"
    );
}

/// The checking task. If its runtime is dropped, the next watched list starts a new task.
struct Looking(Weak<DeadlockDetector>);

impl Looking {
    async fn run(mut self) {
        let mut told = HashMap::new();
        let mut pause = LOOK_INTERVAL;
        loop {
            tokio::time::sleep(pause).await;
            let next = self
                .0
                .upgrade()
                .and_then(|detector| detector.look(Instant::now(), &mut told));
            let Some(next) = next else {
                // Disarm the drop, because a newly watched list may already have started another
                // task.
                self.0 = Weak::new();
                return;
            };
            pause = next;
        }
    }
}

impl Drop for Looking {
    fn drop(&mut self) {
        if let Some(detector) = self.0.upgrade() {
            detector.state.locked().is_looking = false;
        }
    }
}
