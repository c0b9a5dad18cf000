//! A ledger of plain calls. Each message has an entry, in which its sender and its handler record
//! what they saw. At the end, the entries must satisfy the rules of `docs/concepts/calls.md`.
//!
//! | File | Subject | Extend it with |
//! |---|---|---|
//! | `book` | The entries, and the rules | A further rule |
//! | `actors` | The message, its handler, and the actors of a node | The actors behind a new route |
//! | `callers` | The routes, and the random calls | A variant of `Route` |
//! | `faults` | What happens to the cluster in the meantime | A row of `FAULTS` |
//! | `keys`, `topics` | The actors of a `Keyed` and the subscribers of a topic, with their own rules | |
//! | `presence` | The members of a few topics, with their own rules | |
//! | `scaling` | Runs of those three, from one node to five and back, with pauses and partitions | |
//! | `states` | Deploys without a crash, which must lose no tell and no state | |

mod actors;
mod book;
mod callers;
mod faults;
mod keys;
mod presence;
mod scaling;
mod states;
mod topics;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use treewarden_base::random::Random;
use treewarden_cluster::remote::Window;
use treewarden_runtime::{Mailbox, Overflow};
use treewarden_test_support::seeds::for_seeds;

use self::actors::{FRONTS, SINGLETON, Site};
use self::book::{Book, Severity};
use super::cluster::{Cluster, Kind, SECOND};

/// The time within which every call must end once the faults are over.
const ENDING_TIME: Duration = Duration::from_secs(40);

/// The choices of a seed that hold for the whole run.
#[derive(Clone, Debug)]
struct Plan {
    machines: usize,
    severity: Severity,
    /// `None` leaves the actors' mailboxes, drains, idle timeouts and intensities at their defaults.
    settings: Option<Settings>,
    /// Whether a worker has been restarted. The default intensity allows that once.
    has_restarted: Arc<AtomicBool>,
    /// How long a tree still runs after its actors have stopped.
    cleanup: Duration,
}

#[derive(Clone, Debug)]
struct Settings {
    mailbox: Mailbox,
    drains: bool,
}

impl Plan {
    fn new(seed: u64, random: &mut Random) -> Self {
        // Consecutive seeds cover all severities and sizes.
        let severity = [Severity::Graceful, Severity::Abrupt, Severity::Fatal][seed as usize % 3];
        let machines = [3, 2, 3, 1][seed as usize % 4];

        let is_graceful = severity == Severity::Graceful;
        let overflows = [Overflow::Refuse, Overflow::DropNewest, Overflow::DropOldest];
        let overflow = if is_graceful || random.one_in(2) {
            Overflow::Wait
        } else {
            overflows[random.below(overflows.len())]
        };
        let settings = Settings {
            mailbox: Mailbox::bounded([1, 4, 64][random.below(3)]).overflow(overflow),
            drains: is_graceful || random.one_in(2),
        };
        Self {
            machines,
            severity,
            settings: (seed / 4).is_multiple_of(2).then_some(settings),
            has_restarted: Arc::default(),
            cleanup: random.duration_below(SECOND / 2),
        }
    }

    /// Returns whether a worker may exit without ending its tree.
    fn take_restart(&self) -> bool {
        self.settings.is_some() || !self.has_restarted.swap(true, Ordering::Relaxed)
    }
}

struct Run {
    cluster: Cluster,
    plan: Plan,
    book: Arc<Book>,
    /// The running program of each machine.
    sites: Vec<Option<Site>>,
}

impl Run {
    fn new(seed: u64) -> Self {
        Self::with_plan(seed, Plan::new(seed, &mut Random::new(seed)))
    }

    fn with_plan(seed: u64, plan: Plan) -> Self {
        let mut cluster = Cluster::new(seed, plan.machines, Duration::ZERO);
        cluster.note(format!("{plan:?}"));
        let has_defaults = plan.settings.is_none();
        (cluster.journal.has_default_intensity).store(has_defaults, Ordering::Relaxed);

        // With the smallest window, a few calls fill a channel.
        if !cluster.random.one_in(4) {
            cluster.links.window = Window::INITIAL;
        }
        Self {
            cluster,
            book: Arc::new(Book::new(plan.severity)),
            sites: vec![None; plan.machines],
            plan,
        }
    }

    fn site(&self, machine: usize) -> Site {
        self.sites[machine].clone().expect("the machine runs")
    }

    fn start(&mut self, machine: usize) {
        self.cluster.start(machine, Kind::Plain);
        let plan = self.plan.clone();
        let book = self.book.clone();
        let start = move |program| Site::start(machine, program, plan, book);
        self.sites[machine] = Some(self.cluster.on(machine, start));
    }

    fn start_caller(&mut self, machine: usize) {
        let random = Random::new(self.cluster.random.next_u64());
        let calling = callers::call_at_random(self.site(machine), random);
        drop(self.cluster.spawn(machine, calling));
    }

    /// Waits until each node knows the singleton and the actors of all nodes.
    fn until_known(&mut self) {
        let sites: Vec<_> = self.sites.iter().flatten().collect();
        let knows_all = |site: &&Site| {
            let groups = site.program.node.groups();
            groups.addresses(FRONTS).len() == sites.len() && groups.whereis(SINGLETON).is_some()
        };
        self.cluster
            .run_until("all actors are known", |_| sites.iter().all(knows_all));
    }

    fn run_below(&mut self, limit: Duration) {
        let time = self.cluster.random.duration_below(limit);
        self.cluster.run_for(time);
    }

    /// Stops the callers, and waits for the calls that are under way.
    fn finish(&mut self) {
        self.sites.iter().flatten().for_each(Site::stop_calling);
        let deadline = self.cluster.now + ENDING_TIME;
        while self.book.has_open_calls() && self.cluster.now < deadline {
            self.cluster.run_for(SECOND / 5);
        }

        // A singleton that has crashed repeatedly keeps its tells through a backoff of seconds.
        let counted =
            |sites: &[Option<Site>]| sites.iter().flatten().map(Site::counted_losses).sum();
        while self.book.has_uncounted_tells(counted(&self.sites)) && self.cluster.now < deadline {
            self.cluster.run_for(SECOND);
        }

        // Tells have no end that their senders see, so they get time until nothing changes.
        let mut handled = None;
        while handled.replace(self.book.handled()) != Some(self.book.handled()) {
            self.cluster.run_for(SECOND);
        }
        for site in self.sites.iter().flatten() {
            self.book.add_counted(site.counted_losses());
        }
    }
}

#[test]
fn every_call_ends_once_and_its_error_tells_the_truth() {
    for_seeds(24, |seed| {
        let mut run = Run::new(seed);
        let machines = 0..run.plan.machines;
        machines.clone().for_each(|machine| run.start(machine));
        run.until_known();
        let is_slow = run.cluster.random.one_in(3);
        for machine in machines {
            run.start_caller(machine);
            if is_slow {
                run.delay_packets(machine);
            }
        }

        for _ in 0..3 {
            run.run_below(SECOND / 2);
            run.inject_fault();
        }
        run.run_below(SECOND / 2);
        run.finish();

        let violations = run.book.violations();
        assert!(violations.is_empty(), "{}", violations.join("\n"));
    });
}
