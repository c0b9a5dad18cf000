//! [`Simulation`]: the [environment](treewarden_base::env) of a whole cluster, on one thread.
//!
//! | File | Subject |
//! |---|---|
//! | `world` | the state of one run, and the loop that moves its time |
//! | `process` | machines, and processes with their tokio runtimes |
//! | `thread` | threads that can block, as coroutines |
//! | `disk`, `content` | file systems, and what a power loss leaves of a file |
//! | `database`, `database_storage` | the stand-in for PostgreSQL, and one store in it |
//! | `panics` | the detection of panics on the nodes |
//! | `trace` | the fingerprint, the timeline and the log |
//!
//! Everything runs on one real thread, so no lock here is ever contended. The locks exist because
//! the production code requires `Send`. None is held while a simulated thread blocks.

mod content;
mod database;
mod database_storage;
mod database_table;
mod disk;
mod panics;
mod process;
mod thread;
mod trace;
mod world;

use std::fmt::Display;
use std::ops::Range;
use std::panic::resume_unwind;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use treewarden_base::sync::MutexExt;
use treewarden_entities::SHARDS;
use treewarden_entities::internal::set_simulated_shards;
use treewarden_sharding::RANGES;

pub(super) use self::database::{Contents, DatabaseRoute};

pub(super) use self::disk::Condition;
pub(super) use self::process::{Machine, Process};
pub(super) use self::world::World;

/// Unoptimized futures are large, and the nodes share the stack of the test.
const STACK_BYTES: usize = 32 << 20;
/// Each node of a cluster must be able to own a range.
const RANGES_MIN: usize = 8;

type Test<'a> = &'a (dyn Fn() -> LocalBoxFuture<'a, ()> + Sync);

/// Runs a test in a deterministic simulation, with one seed. See [`Simulation`].
///
/// # Panics
///
/// Panics if the test does.
///
/// # Examples
///
/// This is the body of a plain `#[test]`.
///
/// ```
/// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
/// # use treewarden_app::testkit::*;
/// # fn main() {
/// simulate(async || {
///     let cluster = TestCluster::start(1, Shop::new).await.unwrap();
///     assert_eq!(cluster.node(0).stock.of("tea").add(5).await, Ok(5));
/// });
/// # }
/// ```
#[track_caller]
pub fn simulate(test: impl AsyncFn() + Sync) {
    Simulation::new().run(test);
}

/// Runs a test with simulated clocks, networks and disks, on one thread and from a seed.
///
/// A [`TestCluster`](super::TestCluster) that the test starts runs the production code on
/// simulated machines. Time is virtual: a sleep costs only the work that the nodes do during it.
/// Call [`run`](Self::run) from a plain `#[test]`.
///
/// A seed repeats its run exactly if the test is built with `--cfg tokio_unstable`. Without that
/// flag, a seed repeats its sequence of faults, but the order of tasks and the timing can differ.
/// [Deterministic simulation](https://github.com/treewarden/treewarden/blob/main/docs/guides/simulation.md) has examples.
///
/// | Variable | Effect |
/// |---|---|
/// | `TREEWARDEN_SEED=7` | Runs only this seed |
/// | `TREEWARDEN_SEEDS=100` | Runs this many seeds |
/// | `TREEWARDEN_SEEDS=100..200` | Runs the seeds from 100 to 199 |
/// | `TREEWARDEN_TEST_COMMAND` | Replaces `cargo test` and its options in the command that replays a failure |
/// | `TREEWARDEN_SIMULATION_LOG=info` | Prints the nodes' logs; `trace` adds packets and writes |
///
#[doc = include_str!("../../../docs/simulation.md")]
#[derive(Clone, Debug)]
#[must_use = "call `run`"]
pub struct Simulation {
    seeds: Range<u64>,
    is_fixed: bool,
    time_limit: Duration,
    ranges: Vec<usize>,
}

/// The result of one seed that has passed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SimulationRun {
    /// The seed.
    pub seed: u64,
    /// The virtual time that the test took.
    pub elapsed: Duration,
    /// A hash of the time, place and size of each packet and disk write, and of the timeline. If it
    /// differs between two runs of a seed, the test is not deterministic.
    pub fingerprint: u64,
    /// The number of warnings and errors that the nodes have logged.
    pub warnings: u64,
}

impl Default for Simulation {
    fn default() -> Self {
        Self {
            seeds: 0..1,
            is_fixed: false,
            time_limit: Duration::from_secs(3600),
            ranges: vec![RANGES],
        }
    }
}

impl Simulation {
    /// Creates a simulation that runs the seed 0.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::*;
    /// # fn main() {
    /// Simulation::new().seeds(2).run(async || {
    ///     let cluster = TestCluster::start(1, Shop::new).await.unwrap();
    ///     let amount = Simulation::random(1..100);
    ///     Simulation::note(format_args!("adding {amount}"));
    ///     assert_eq!(cluster.node(0).stock.of("tea").add(amount).await, Ok(amount));
    /// });
    /// # }
    /// ```
    pub fn new() -> Self {
        Self::default()
    }

    /// Runs the seeds below `count`, unless an environment variable selects others.
    pub fn seeds(self, count: u64) -> Self {
        self.seed_range(0..count)
    }

    /// Runs these seeds, unless an environment variable selects others.
    pub fn seed_range(mut self, seeds: Range<u64>) -> Self {
        self.seeds = seeds;
        self.is_fixed = false;
        self
    }

    /// Runs only this seed, and ignores the variables that select seeds.
    pub fn seed(mut self, seed: u64) -> Self {
        self.seeds = seed..seed;
        self.is_fixed = true;
        self
    }

    /// Sets the virtual time after which a test counts as hanging, and fails. Time that
    /// [`advance`](super::TestCluster::advance) skips does not count. The default is one hour.
    pub fn time_limit(mut self, limit: Duration) -> Self {
        self.time_limit = limit;
        self
    }

    /// Sets the numbers of ranges, which successive seeds use in turn. The default is 256, as in
    /// production.
    ///
    /// A cluster has one store for each range, so it is much faster with few ranges. More keys then
    /// share a store. Use at least as many ranges as nodes.
    ///
    /// # Panics
    ///
    /// Panics if the list is empty, or if a number is not a power of two from 8 to 256.
    #[track_caller]
    pub fn ranges(mut self, counts: &[usize]) -> Self {
        let is_valid =
            |count: &usize| count.is_power_of_two() && (RANGES_MIN..=RANGES).contains(count);
        assert!(
            !counts.is_empty() && counts.iter().all(is_valid),
            "invalid numbers of ranges {counts:?}: use powers of two from {RANGES_MIN} to {RANGES}"
        );
        self.ranges = counts.to_vec();
        self
    }

    /// Runs the test once for each seed.
    ///
    /// # Panics
    ///
    /// Panics at the first seed that fails. The message has the seed, the timeline of the faults,
    /// the nodes' last warnings, and the command that replays the run.
    #[track_caller]
    pub fn run(&self, test: impl AsyncFn() + Sync) -> Vec<SimulationRun> {
        self.run_erased(&|| Box::pin(test()))
    }

    #[track_caller]
    #[allow(clippy::disallowed_methods, reason = "starts the simulator itself")]
    fn run_erased(&self, test: Test<'_>) -> Vec<SimulationRun> {
        let name = std::thread::current().name().unwrap_or("").to_owned();
        let mut runs = Vec::new();
        for seed in self.selected_seeds() {
            // On a new thread, no thread-local carries over from an earlier run.
            let thread = std::thread::Builder::new().name(name.clone());
            let result = std::thread::scope(|scope| {
                let run = || {
                    let ranges = self.ranges[seed as usize % self.ranges.len()];
                    set_simulated_shards(SHARDS / RANGES * ranges);
                    World::run(seed, self.time_limit, test)
                };
                let running = thread.stack_size(STACK_BYTES).spawn_scoped(scope, run);
                running.expect("failed to start a thread").join()
            });
            match result.unwrap_or_else(|panic| resume_unwind(panic)) {
                Ok(run) => runs.push(run),
                Err(report) => panic!("{report}\n{}", replay_hint(seed, &name)),
            }
        }
        runs
    }

    fn selected_seeds(&self) -> Vec<u64> {
        if self.is_fixed {
            vec![self.seeds.start]
        } else {
            treewarden_base::seeds::selected(self.seeds.clone()).collect()
        }
    }

    /// Returns a number in this range that follows from the seed. These numbers have no influence on
    /// the choice of random faults.
    ///
    /// # Panics
    ///
    /// Panics outside a simulation, or if the range is empty.
    #[track_caller]
    pub fn random(range: Range<u64>) -> u64 {
        assert!(!range.is_empty(), "the range {range:?} is empty");
        let world = World::expect();
        range.start + world.random.locked().up_to(range.end - range.start - 1)
    }

    /// Makes every later panic on a node fail this run, even if tokio or a supervisor catches it.
    ///
    /// It installs a panic hook in front of the existing one. A hook that is installed later must
    /// call its predecessor.
    ///
    /// # Panics
    ///
    /// Panics outside a simulation.
    #[track_caller]
    pub fn forbid_panics() {
        World::expect();
        panics::forbid();
    }

    /// Limits the internal pages and caches of this run to a number of items, and verifies each
    /// filter with the read that it saves. Not part of the public API.
    #[doc(hidden)]
    pub fn stress_shortcuts(items_max: usize) {
        Self::note(format_args!("pages and caches have {items_max} items"));
        treewarden_persistence::shortcuts::stress(items_max);
    }

    /// Adds a line to the timeline that a failure prints. It does nothing outside a simulation.
    pub fn note(text: impl Display) {
        if let Some(world) = World::current() {
            world.trace.note(text.to_string());
        }
    }
}

fn variable<T: std::str::FromStr<Err: Display>>(name: &str) -> Option<T> {
    let value = std::env::var(name).ok()?;
    let parsed = value.parse();
    Some(parsed.unwrap_or_else(|error| panic!("{name}={value} is invalid: {error}")))
}

/// The test harness names each thread after its test.
fn replay_hint(seed: u64, thread: &str) -> String {
    let flags = if cfg!(tokio_unstable) {
        "RUSTFLAGS='--cfg tokio_unstable' "
    } else {
        ""
    };
    let command = variable("TREEWARDEN_TEST_COMMAND").unwrap_or_else(|| {
        match variable::<String>("CARGO_PKG_NAME") {
            Some(package) => format!("cargo test -p {package} --all-features"),
            None => "cargo test".to_owned(),
        }
    });
    let mut hint = format!("replay it with:\n  {flags}TREEWARDEN_SEED={seed} {command}");
    if !matches!(thread, "" | "main") {
        hint += &format!(" -- --exact {thread}");
    }
    if !cfg!(tokio_unstable) {
        hint += "\nthe replay may differ, because this build lacks `--cfg tokio_unstable`";
    }
    hint
}
