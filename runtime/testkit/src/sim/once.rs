//! One run with one seed.

use std::{
    fmt,
    future::Future,
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

use super::{
    env::{Env, text_of},
    scheduler::Scheduler,
};

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Run {
    /// The seed of the run.
    pub seed: u64,
    /// How many times a task was chosen and polled.
    pub turns: u64,
    /// A fingerprint of the schedule. Runs with the same choices have the same value, and other
    /// runs almost certainly do not.
    pub fingerprint: u64,
    /// The notes that the body [recorded](Env::note).
    pub notes: Vec<String>,
    /// The failure, if the run failed.
    pub failed: Option<Failed>,
}

/// How a run failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Failed {
    /// The body panicked.
    Panicked(String),
    /// A task from [`Env::spawn`] panicked.
    TaskPanicked(String),
    /// The body did not end before this time had passed in the run.
    OutOfTime(Duration),
    /// The body did not end within this many turns.
    OutOfTurns(u64),
}

impl fmt::Display for Failed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Panicked(text) => f.write_str(text),
            Self::TaskPanicked(text) => write!(f, "a task panicked: {text}"),
            Self::OutOfTime(time) => write!(
                f,
                "it did not end within {time:?} of simulated time: it waits for something that never happens"
            ),
            Self::OutOfTurns(turns) => {
                write!(
                    f,
                    "it did not end within {turns} turns: a task may be in an endless loop"
                )
            }
        }
    }
}

/// The time and turn limits of a run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    pub(super) time: Duration,
    pub(super) turns: u64,
}

/// Runs `body` on a new runtime with a paused clock, in the task order that `seed` determines.
pub(super) fn run_once<F, Fut>(seed: u64, limits: Limits, body: &F) -> Run
where
    F: Fn(Env) -> Fut,
    Fut: Future<Output = ()> + Send + 'static,
{
    let runtime = tokio::runtime::Builder::new_current_thread()
        // No I/O: it could not be replayed.
        .enable_time()
        .start_paused(true)
        // Tokio wakes tasks that called `yield_now` when it checks for events. Check after every
        // poll, or those tasks would always run last.
        .event_interval(1)
        .build()
        .expect("failed to create a tokio runtime");

    let scheduler = Scheduler::new(seed, limits.turns);
    let env = Env::new(seed, scheduler.clone());
    let failed = runtime.block_on(async {
        // The closure itself can panic, before it has returned a future for a task.
        let body = match catch_unwind(AssertUnwindSafe(|| body(env.clone()))) {
            Ok(future) => future,
            Err(payload) => return Some(Failed::Panicked(text_of(&*payload))),
        };

        // The scheduler gives one task at a time a *turn*, which is one poll. Its own task ends
        // only at the limit of turns.
        let runner = tokio::spawn(scheduler.clone().run());
        let body_task = tokio::spawn(scheduler.wrap(body));
        tokio::select! {
            biased;
            // Check this first, because the body often panics when it joins the panicked task.
            text = env.panicked() => Some(Failed::TaskPanicked(text)),
            ended = body_task => match ended {
                Ok(()) => None,
                // Nothing aborts this task, so its error is always a panic.
                Err(error) => Some(Failed::Panicked(text_of(&*error.into_panic()))),
            },
            _ = runner => Some(Failed::OutOfTurns(limits.turns)),
            // The paused clock jumps ahead when all tasks wait, so a deadlock fails at once.
            () = tokio::time::sleep(limits.time) => Some(Failed::OutOfTime(limits.time)),
        }
    });

    // The result is taken first, because dropping the runtime runs the destructors of the remaining
    // tasks, which are not part of the run.
    let run = Run {
        seed,
        turns: scheduler.given(),
        fingerprint: scheduler.fingerprint(),
        notes: env.notes(),
        failed,
    };
    drop(runtime);
    run
}
