//! Runs a test body with many seeds, and reports the first failure.

use std::{fmt::Write, future::Future, ops::Range, time::Duration};

use super::{
    env::Env,
    once::{Limits, Run, run_once},
};

/// Runs `body` once for each seed in `0..seeds`. Each run has its own tokio runtime with a paused
/// clock, and its seed decides which task is polled next. See [`Seeds`].
///
/// # Panics
///
/// Panics at the first failing seed, and prints the command that replays it.
#[track_caller]
pub fn run<F, Fut>(seeds: u64, body: F)
where
    F: Fn(Env) -> Fut,
    Fut: Future<Output = ()> + Send + 'static,
{
    Seeds::first(seeds).run(body);
}

/// The seeds that a test runs with, and the limits of each run.
///
/// Environment variables override the seeds: `TREEWARDEN_SEED=17` runs only that seed,
/// `TREEWARDEN_SEEDS=10000` runs that many, and `TREEWARDEN_SEEDS=100..200` runs a range.
#[derive(Clone, Debug)]
#[must_use = "seeds do nothing until something is run with them"]
pub struct Seeds {
    seeds: Range<u64>,
    limits: Limits,
}

impl Seeds {
    /// Selects the seeds `0..count`.
    pub fn first(count: u64) -> Self {
        Self::range(0..count)
    }

    /// Selects this range of seeds.
    pub fn range(seeds: Range<u64>) -> Self {
        Self {
            seeds,
            limits: Limits {
                time: Duration::from_secs(24 * 3600),
                turns: 1_000_000,
            },
        }
    }

    /// Sets the time limit of a run on its paused clock. The default is one day.
    pub fn time_max(mut self, time: Duration) -> Self {
        self.limits.time = time;
        self
    }

    /// Sets the maximum number of turns of a run. The default is one million.
    ///
    /// The polls of a task from [`tokio::spawn`] are not turns; see [`Env::spawn`].
    pub fn turns_max(mut self, turns: u64) -> Self {
        self.limits.turns = turns;
        self
    }

    /// Runs `body` with each seed, or with those that the environment names.
    ///
    /// # Panics
    ///
    /// Panics at the first failing seed. That seed is run a second time, so that the message can
    /// report whether the failure replays.
    #[track_caller]
    pub fn run<F, Fut>(self, body: F)
    where
        F: Fn(Env) -> Fut,
        Fut: Future<Output = ()> + Send + 'static,
    {
        let seeds = Self::range(treewarden_base::seeds::selected(self.seeds));
        let seeds = Self {
            limits: self.limits,
            ..seeds
        };
        if let Some(run) = seeds.find_failure(&body) {
            let again = run_once(run.seed, self.limits, &body);
            panic!("{}", report(&run, again == run));
        }
    }

    /// Returns the first failing run, if any. It ignores the environment variables.
    pub fn find_failure<F, Fut>(&self, body: F) -> Option<Run>
    where
        F: Fn(Env) -> Fut,
        Fut: Future<Output = ()> + Send + 'static,
    {
        self.runs(&body).find(|run| run.failed.is_some())
    }

    /// Returns a lazy iterator with one run for each seed. It ignores the environment variables.
    pub fn runs<F, Fut>(&self, body: F) -> impl Iterator<Item = Run> + use<F, Fut>
    where
        F: Fn(Env) -> Fut,
        Fut: Future<Output = ()> + Send + 'static,
    {
        let limits = self.limits;
        self.seeds
            .clone()
            .map(move |seed| run_once(seed, limits, &body))
    }
}

fn report(run: &Run, replays: bool) -> String {
    let mut text = String::new();
    if let Some(failed) = &run.failed {
        let _ = writeln!(text, "{failed}");
    }
    let _ = writeln!(text, "  with seed {}, after {} turns", run.seed, run.turns);
    for note in &run.notes {
        let _ = writeln!(text, "  noted: {note}");
    }
    // The test harness names the thread after the test.
    let thread = std::thread::current();
    let test = thread.name().unwrap_or_default();
    let seed = run.seed;
    let _ = if replays {
        write!(
            text,
            "  it replays: TREEWARDEN_SEED={seed} cargo test {test}"
        )
    } else {
        write!(
            text,
            "  it did not replay: a second run with TREEWARDEN_SEED={seed} behaved differently, so the test depends on \
             something beside its seed, such as a thread, the real clock or the order of a hash map"
        )
    };
    text
}
