//! [`Lane`]: a bounded group of threads for one kind of work.
//!
//! Threads start on demand and exit when they are idle. A thread that is stuck in one call is
//! replaced by a spare thread, so that a hanging storage does not stop the other stores.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::Wake;
use std::thread::{self, Thread, ThreadId};
use std::time::{Duration, Instant};

use treewarden_base::env::{self, PerProcess};
use treewarden_base::sync::MutexExt;

use super::{Task, timer};

/// A thread exits after it has been idle for this long.
pub(super) const KEEP_ALIVE: Duration = Duration::from_secs(2);
/// A thread that spends this long in one poll no longer counts toward the size of its lane.
const STUCK_AFTER: Duration = Duration::from_millis(250);
/// The number of stuck threads that a lane replaces.
const SPARES_MAX: usize = 32;

static CORES: PerProcess<usize> =
    PerProcess::new(|| env::cores().map_or(2, |cores| cores.clamp(2, 16)));

/// Returns how many threads the reads of one store may occupy. One thread is left for the others.
pub(crate) fn reads_per_store() -> usize {
    *CORES.get()
}

/// A kind of work. Lanes share no threads, so work in one lane never queues behind another's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lane {
    Commit,
    Open,
    Read,
    /// Compaction, scrubbing and preallocation.
    Background,
    /// The opens, commits and reads of [internal](crate::StoreOptions::internal) stores. Threads of
    /// the other lanes may be blocked on a storage that is built on such a store.
    Internal,
}

struct State {
    queue: VecDeque<Arc<Task>>,
    threads: usize,
    /// The last one is woken first, so that surplus threads stay idle and exit.
    idle: Vec<Thread>,
    /// When each busy thread began its current poll.
    busy: Vec<(ThreadId, Instant)>,
    /// Whether the timer will check for stuck threads.
    is_watched: bool,
}

static LANES: [Mutex<State>; 5] = [const {
    Mutex::new(State {
        queue: VecDeque::new(),
        threads: 0,
        idle: Vec::new(),
        busy: Vec::new(),
        is_watched: false,
    })
}; 5];

impl Lane {
    fn size(self) -> usize {
        match self {
            Self::Commit | Self::Open | Self::Internal => *CORES.get() + 2,
            Self::Read => reads_per_store() + 1,
            Self::Background => *CORES.get() / 2,
        }
    }

    fn thread_name(self) -> &'static str {
        match self {
            Self::Commit => "store-commit",
            Self::Open => "store-open",
            Self::Read => "store-read",
            Self::Background => "store-upkeep",
            Self::Internal => "store-internal",
        }
    }

    fn state(self) -> MutexGuard<'static, State> {
        LANES[self as usize].locked()
    }

    /// Returns whether tasks are waiting for a thread.
    pub(crate) fn has_backlog(self) -> bool {
        !self.state().queue.is_empty()
    }

    pub(super) fn push(self, task: Arc<Task>) {
        let mut state = self.state();
        state.queue.push_back(task);
        match state.idle.pop() {
            Some(thread) => {
                drop(state);
                thread.unpark();
            }
            None => self.grow(&mut state, 1),
        }
    }

    /// Starts up to `wanted` threads. If that is not possible now, tries again later.
    fn grow(self, state: &mut State, wanted: usize) {
        let now = Instant::now();
        let is_stuck = |(_, since): &&(_, Instant)| now - *since >= STUCK_AFTER;
        let spares = state.busy.iter().filter(is_stuck).count().min(SPARES_MAX);
        let mut started = 0;
        while started < wanted && state.threads < self.size() + spares {
            let thread = thread::Builder::new().name(self.thread_name().into());
            if let Err(error) = thread.spawn(move || self.work()) {
                tracing::error!(%error, "failed to start a thread for stores; it will be retried");
                break;
            }
            state.threads += 1;
            started += 1;
        }
        if started < wanted && !std::mem::replace(&mut state.is_watched, true) {
            timer::wake_at(now + STUCK_AFTER, Arc::new(Watch(self)).into());
        }
    }

    fn work(self) {
        let thread = thread::current();
        let id = thread.id();
        let mut state = self.state();
        loop {
            while let Some(task) = state.queue.pop_front() {
                state.busy.push((id, Instant::now()));
                drop(state);
                let again = task.run();
                state = self.state();
                state.busy.retain(|(other, _)| *other != id);
                // A busy store keeps this thread unless other tasks are waiting.
                state.queue.extend(again);
            }
            state.idle.push(thread.clone());
            let until = Instant::now() + KEEP_ALIVE;
            while let Some(at) = state.idle.iter().position(|idle| idle.id() == id) {
                let Some(left) = until.checked_duration_since(Instant::now()) else {
                    state.idle.remove(at);
                    state.threads -= 1;
                    return;
                };
                drop(state);
                thread::park_timeout(left);
                state = self.state();
            }
        }
    }
}

/// Replaces the stuck threads of a lane that has a backlog.
struct Watch(Lane);

impl Wake for Watch {
    fn wake(self: Arc<Self>) {
        let mut state = self.0.state();
        state.is_watched = false;
        let waiting = state.queue.len();
        self.0.grow(&mut state, waiting);
    }
}
