//! A deterministic scheduler that polls one ready task at a time, chosen by a seed.
//!
//! Tokio's scheduler cannot be replaced, so each task is wrapped. When tokio polls a wrapped task,
//! the task only registers for a turn. The [runner](Scheduler::run), itself an ordinary task, gives
//! a turn to one registered task, waits until that task has been polled once, and repeats. A
//! `current_thread` runtime polls tasks in wake order, so after the runner has yielded, all
//! previously woken tasks have registered.
//!
//! There are two strategies. For two thirds of the seeds, the choice among the registered tasks is
//! uniform. For one third, each task has a random priority that lasts for several turns, as in PCT
//! (Burckhardt and others, "A randomized scheduler with probabilistic guarantees of finding bugs",
//! ASPLOS 2010). This can stall one task for a long time while the others run.
//!
//! A custom executor would have to provide timers, a paused clock, and everything else that a task
//! may call. Random pauses before each handler would only vary delays, and would not stall one task
//! while twenty others run.

use std::{
    collections::HashMap,
    fmt,
    future::{Future, poll_fn},
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll, Waker},
};

use treewarden_base::{
    random::{Random, mix},
    sync::MutexExt,
};
use treewarden_runtime::plumbing::{Task, TaskScheduler};

/// The average number of turns for which a priority lasts.
const PRIORITY_TURNS: usize = 16;

/// Decides which task is polled next.
pub(crate) struct Scheduler {
    state: Mutex<State>,
}

struct State {
    random: Random,
    /// The priority of each task, if this run uses priorities.
    priorities: Option<HashMap<u64, u64>>,
    tasks: u64,
    /// Sorted by task number, because the order of registration can be random: a tokio `watch`
    /// channel wakes its receivers in a random order.
    waiting: Vec<(u64, Waker)>,
    turn: Turn,
    runner: Option<Waker>,
    given: u64,
    given_max: u64,
    /// A hash of the sequence of turns.
    fingerprint: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Turn {
    Nobody,
    /// The task was woken for its turn, and has not been polled yet.
    Given(u64),
    Taken(u64),
}

impl Scheduler {
    pub(crate) fn new(seed: u64, given_max: u64) -> Arc<Self> {
        let mut random = Random::new(mix(seed));
        let priorities = (random.below(3) == 0).then(HashMap::new);
        Arc::new(Self {
            state: Mutex::new(State {
                random,
                priorities,
                tasks: 0,
                waiting: Vec::new(),
                turn: Turn::Nobody,
                runner: None,
                given: 0,
                given_max,
                fingerprint: 0,
            }),
        })
    }

    /// Returns the number of turns so far.
    pub(crate) fn given(&self) -> u64 {
        self.state.locked().given
    }

    pub(crate) fn fingerprint(&self) -> u64 {
        self.state.locked().fingerprint
    }

    pub(crate) fn random(&self) -> u64 {
        self.state.locked().random.next_u64()
    }

    /// Gives out turns, and completes when the turn limit is reached.
    pub(crate) fn run(self: Arc<Self>) -> impl Future<Output = ()> + Send {
        let mut has_let_others_join = false;
        poll_fn(move |cx| {
            let mut state = self.state.locked();
            if state.given >= state.given_max {
                return Poll::Ready(());
            }
            state.runner = Some(cx.waker().clone());
            if state.turn != Turn::Nobody || state.waiting.is_empty() {
                return Poll::Pending;
            }
            has_let_others_join = !has_let_others_join;
            if has_let_others_join {
                // Yield, so that the tasks woken by the last turn can register first.
                cx.waker().wake_by_ref();
            } else if let Some(waker) = state.give() {
                drop(state);
                waker.wake();
            }
            Poll::Pending
        })
    }

    /// Wraps `future`, so that it is polled only when it has a turn.
    pub(crate) fn wrap<F: Future>(self: &Arc<Self>, future: F) -> Waiting<F> {
        let mut state = self.state.locked();
        state.tasks += 1;
        Waiting {
            number: state.tasks,
            future: Box::pin(future),
            scheduler: self.clone(),
        }
    }

    /// Returns `true` if the task has the turn. Otherwise registers it for one.
    fn join(&self, number: u64, waker: &Waker) -> bool {
        let mut state = self.state.locked();
        if state.turn == Turn::Given(number) {
            state.turn = Turn::Taken(number);
            return true;
        }
        match state.waiting.binary_search_by_key(&number, |(n, _)| *n) {
            Ok(index) => state.waiting[index].1.clone_from(waker),
            Err(index) => state.waiting.insert(index, (number, waker.clone())),
        }
        state.wake_runner();
        false
    }

    fn end_turn(&self, number: u64) {
        let mut state = self.state.locked();
        if state.turn == Turn::Taken(number) || state.turn == Turn::Given(number) {
            state.turn = Turn::Nobody;
            state.wake_runner();
        }
    }

    fn leave(&self, number: u64) {
        self.end_turn(number);
        let mut state = self.state.locked();
        state.waiting.retain(|(n, _)| *n != number);
        if let Some(priorities) = &mut state.priorities {
            priorities.remove(&number);
        }
    }
}

impl State {
    fn give(&mut self) -> Option<Waker> {
        if self.waiting.is_empty() {
            return None;
        }
        let chosen = match &mut self.priorities {
            None => self.random.below(self.waiting.len()),
            Some(priorities) => {
                let mut best = (0, 0);
                for (index, (number, _)) in self.waiting.iter().enumerate() {
                    let priority = *priorities
                        .entry(*number)
                        .or_insert_with(|| self.random.next_u64());
                    best = best.max((priority, index));
                }
                if self.random.below(PRIORITY_TURNS) == 0 {
                    priorities.insert(self.waiting[best.1].0, self.random.next_u64());
                }
                best.1
            }
        };
        let (number, waker) = self.waiting.remove(chosen);
        self.turn = Turn::Given(number);
        self.given += 1;
        self.fingerprint = mix(self.fingerprint ^ number);
        Some(waker)
    }

    fn wake_runner(&self) {
        if let Some(runner) = &self.runner {
            runner.wake_by_ref();
        }
    }
}

/// The task scheduler of a system whose tasks wait for turns.
#[derive(Debug)]
pub(crate) struct ScheduledTasks(pub(crate) Arc<Scheduler>);

impl TaskScheduler for ScheduledTasks {
    fn pass(&self, task: Task) -> Task {
        Box::pin(self.0.wrap(task))
    }
}

impl fmt::Debug for Scheduler {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Scheduler")
            .field("given", &self.given())
            .finish_non_exhaustive()
    }
}

/// A task that is polled when it has a turn.
pub(crate) struct Waiting<F> {
    number: u64,
    future: Pin<Box<F>>,
    scheduler: Arc<Scheduler>,
}

impl<F: Future> Future for Waiting<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        if !self.scheduler.join(self.number, cx.waker()) {
            return Poll::Pending;
        }
        let this = &mut *self;
        // The guard ends the turn even if the poll panics.
        let _turn = TakenTurn(&this.scheduler, this.number);
        this.future.as_mut().poll(cx)
    }
}

impl<F> Drop for Waiting<F> {
    fn drop(&mut self) {
        self.scheduler.leave(self.number);
    }
}

struct TakenTurn<'a>(&'a Scheduler, u64);

impl Drop for TakenTurn<'_> {
    fn drop(&mut self) {
        self.0.end_turn(self.1);
    }
}
