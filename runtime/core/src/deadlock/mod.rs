//! Deadlocks of actors that wait for room in each other's mailboxes, and senders that wait for long.
//!
//! An actor that waits in a handler takes nothing out of its own mailbox. If that is full as well and whoever has room to give waits for it,
//! nothing will ever move. To see that must cost a tell nothing, not even one that has to wait: so a line of waiting senders is looked at
//! only now and then, and its senders are asked who they are only when it has not moved since the last look.
//!
//! 1. The first who waits in a line has it [watched](DeadlockDetector::watch).
//! 2. Once a second a task looks at all lines that are watched. A line without senders is watched no more.
//! 3. If the sender at the front is still the same, those that were there at the last look are woken. A tell or ask that is polled
//!    and still waits, in a handler, [says so](waits_on).
//! 4. If that makes a cycle that has not moved at the next look, it never will. The wait that closed it is refused: its message goes back to
//!    its sender, as that of an actor that tells itself does. The cycle is told to the log.
//!
//! `cycle`: finding cycles; pure.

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
    cell::{Cell, Core},
    insertion_map::InsertionMap,
    mailbox::{WaitKey, WaitersView},
    scope,
};

/// How often lines are looked at.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// How long senders have to say who they are.
const ANSWER_TIME: Duration = Duration::from_millis(100);
/// After how long without a move a line is told of for the first time; then after twice as long.
const LONG: Duration = Duration::from_secs(10);
/// The same cycle is told of once in this time, should it close again.
const TOLD_AGAIN_AFTER: Duration = Duration::from_secs(60);

/// Looks after the lines of waiting senders of one system. See the [module](self).
#[derive(Default)]
pub(crate) struct DeadlockDetector {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    lines: Vec<WatchedLine>,
    /// Actors that wait, by target and ticket, in the order in which they said so.
    waits: InsertionMap<(usize, u64), Waiting>,
    /// Waits that are to end without room, by target and ticket.
    refused: HashSet<(usize, u64)>,
    is_looking: bool,
}

struct WatchedLine {
    line: Weak<dyn WaitLine>,
    /// What was seen last, and since when the same sender is at the front.
    seen: Option<(WaitersView, Instant)>,
    /// Up to which ticket the senders were asked.
    asked: Option<u64>,
    /// After how long it is told next.
    told_after: Duration,
}

/// An actor that said that it waits.
struct Waiting {
    who: usize,
    path: Arc<str>,
}

/// A line as the last look found it.
struct Seen {
    line: Arc<dyn WaitLine>,
    /// Whether it has not moved since the look before.
    is_stuck: bool,
}

struct Cycle {
    /// The wait that closed it.
    refused: (usize, u64),
    actors: Vec<usize>,
    /// In order, from the one that closed it.
    paths: Vec<Arc<str>>,
}

/// The senders that wait for room in one mailbox.
trait WaitLine: Send + Sync {
    fn core(&self) -> &Core;
    /// `None`: nobody waits, and the next who does has it watched.
    fn look(&self) -> Option<WaitersView>;
    /// Wakes those with the tickets `after..=last`.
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

/// A sender was polled, and still waits at `key`. True: it is to take its message back, because there will never be room.
#[cold]
pub(crate) fn waits_on<M>(cell: &Cell<M>, key: &WaitKey) -> bool {
    let (target, ticket) = (address(&cell.core), key.ticket());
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

/// A number that no other living address has.
fn address(core: &Core) -> usize {
    std::ptr::from_ref(core).addr()
}

impl DeadlockDetector {
    /// Looks after the line of `cell`, in which somebody waits and which nobody watches. Without a tokio runtime here nobody can.
    #[cold]
    pub(crate) fn watch<M: Send + 'static>(self: &Arc<Self>, cell: &Arc<Cell<M>>) {
        let watched = WatchedLine {
            line: Arc::downgrade(cell) as Weak<dyn WaitLine>,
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
            runtime.spawn(looking.run());
        }
    }

    /// Looks at all lines. Returns when to look again; `None`: there are none.
    fn look(&self, now: Instant, told: &mut HashMap<Vec<usize>, Instant>) -> Option<Duration> {
        let mut lines = mem::take(&mut self.state.locked().lines);
        // Dropped when no lock is held: it may be the last reference.
        let mut seen: HashMap<usize, Seen> = HashMap::new();
        let mut has_asked = false;
        lines.retain_mut(|watched| {
            let Some(line) = watched.line.upgrade() else {
                return false;
            };
            let Some(view) = line.look() else {
                return false;
            };
            let is_stuck = match watched.seen {
                Some((before, since)) if before.front == view.front => {
                    watched.seen = Some((view, since));
                    if watched.asked < Some(before.last) {
                        line.wake(watched.asked, before.last);
                        watched.asked = Some(before.last);
                        has_asked = true;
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
        let mut state = self.state.locked();
        state.lines.append(&mut lines);
        if state.lines.is_empty() {
            *state = State::default();
            return None;
        }
        Some(if has_asked {
            ANSWER_TIME
        } else {
            LOOK_INTERVAL
        })
    }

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
        // What was refused before and not taken back was given up.
        state.refused.clear();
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
            cycle.actors.sort_unstable();
            told.entry(cycle.actors).or_insert_with(|| {
                tell_of_cycle(&cycle.paths);
                now
            });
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
    let (first, next) = (&paths[0], &paths[1 % paths.len()]);
    let circle = [paths, &paths[..1]].concat().join(" -> ");
    tracing::warn!(
        %circle,
        "deadlock: each of these actors waits in a handler for capacity in the full mailbox of the next one. The message of {first} to {next} is \
         handed back (TellError::Full). To avoid this, let one of them use try_tell, or tell from a task of its own"
    );
}

/// The task that looks. If its runtime is dropped, the next line that is watched starts another one.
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
                // The next line may have its own task already.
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
