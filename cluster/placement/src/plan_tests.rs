//! Table tests and seeded simulations of the planner.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use treewarden_cluster::membership::{BootUid, NodeId, NodeName, Rng};

use super::plan::{Assignment, Command, Pace, Planner, Site, Standing, Wanted};

const SECOND: Duration = Duration::from_secs(1);

fn id(name: &str) -> NodeId {
    NodeId {
        name: NodeName::new(name).unwrap(),
        boot: BootUid(1),
    }
}

/// Parses a site. `a1` is a node in zone `a`, and a suffix gives its standing.
fn site(text: &str) -> Site {
    let (name, standing) = match text.split_at(2) {
        (name, "") => (name, Standing::Open),
        (name, "c") => (name, Standing::Cordoned),
        (name, "d") => (name, Standing::Draining),
        (name, "u") => (name, Standing::Unreachable),
        _ => panic!("{text}"),
    };
    Site {
        node: id(name),
        zone: name[..1].to_owned(),
        standing,
    }
}

fn pace() -> Pace {
    Pace {
        settling: Duration::ZERO,
        ..Pace::default()
    }
}

/// Returns the planner's commands in short form, such as `+a1` for a start and `-b2` for a stop.
fn decide(replicas: usize, sites: &str, placed: &str) -> String {
    let sites: Vec<Site> = sites.split_whitespace().map(site).collect();
    let placed = placed
        .split_whitespace()
        .map(|name| ("x".to_owned(), id(name)))
        .collect();
    let wanted = Wanted {
        name: "x".into(),
        replicas,
    };
    let commands = Planner::new(vec![wanted], pace()).observe(Duration::ZERO, &sites, &placed);
    let short = commands.iter().map(|command| match command {
        Command::Start { node, .. } => format!("+{}", node.name),
        Command::Stop { node, .. } => format!("-{}", node.name),
    });
    short.collect::<Vec<_>>().join(" ")
}

#[test]
fn decisions() {
    // Columns: replicas, sites, current placements, expected commands.
    let table = [
        // The desired number of replicas is started, one in each zone.
        (1, "a1", "", "+a1"),
        (3, "a1 b1 c1", "", "+c1 +a1 +b1"),
        (2, "a1 a2 b1", "a1", "+b1"),
        (2, "a1 a2 b1", "b1", "+a1"),
        // A site gets at most one replica, and a zone gets a second only when all zones have one.
        (3, "a1 a2", "", "+a1 +a2"),
        (3, "a1 a2 b1", "a1 b1", "+a2"),
        // Running replicas do not move.
        (1, "a1 b1 c1", "a1", ""),
        (2, "a1 a2 b1", "a2 b1", ""),
        // Unreachable is not down.
        (1, "a1u b1", "a1", ""),
        (2, "a1u b1 c1", "a1 b1", ""),
        // A lost replica is replaced, in the same zone if it has a free site.
        (2, "a2 b1 b2", "b1", "+a2"),
        (2, "b1 b2", "b1", "+b2"),
        // A cordoned site keeps what it has and gets nothing.
        (1, "a1c b1", "a1", ""),
        (1, "a1c b1", "", "+b1"),
        (2, "a1c b1", "b1", ""),
        (2, "a1 a2c b1", "a1 a2 b1", "-a1"),
        (2, "a1c a2 b1", "a1 a2", "+b1"),
        (2, "a1c a2c b1", "a1 a2", ""),
        // A draining site is emptied only when enough replicas run elsewhere.
        (1, "a1d b1", "a1", "+b1"),
        (1, "a1d b1", "a1 b1", "-a1"),
        (1, "a1d", "a1", ""),
        (1, "a1d b1u", "a1 b1", ""),
        // Too many: the most crowded zone loses one.
        (2, "a1 a2 b1", "a1 a2 b1", "-a2"),
        (1, "a1 b1u", "a1 b1", ""),
        // To rebalance, a replica is first started in the emptier zone.
        (2, "a1 a2 b1", "a1 a2", "+b1"),
        (3, "a1 a2 a3 b1 b2", "a1 a2 a3", "+b2"),
        (3, "a1 a2 b1 b2", "a1 a2 b1", ""),
        // Zero replicas are wanted.
        (0, "a1 b1", "a1", "-a1"),
    ];
    for (replicas, sites, placed, expected) in table {
        let decided = decide(replicas, sites, placed);
        assert_eq!(decided, expected, "{replicas} of {sites}, at {placed}");
    }
}

#[test]
fn failed_start_is_never_retried_with_an_infinite_backoff() {
    let wanted = Wanted {
        name: "x".into(),
        replicas: 1,
    };
    let endless = Pace {
        visible_within: Duration::MAX,
        retry_after: Duration::MAX,
        ..pace()
    };
    let sites = [site("a1")];
    let placed = BTreeSet::new();
    let mut planner = Planner::new(vec![wanted], endless);
    let commands = planner.observe(SECOND, &sites, &placed);
    assert_eq!(commands.len(), 1);
    planner.ended(SECOND * 2, &commands[0], false);
    assert_eq!(planner.observe(SECOND * 1000, &sites, &placed), []);
}

#[test]
fn start_is_not_repeated_until_it_should_be_visible() {
    let sites = [site("a1"), site("b1")];
    let wanted = Wanted {
        name: "x".into(),
        replicas: 1,
    };
    let mut planner = Planner::new(vec![wanted], pace());
    let nothing = BTreeSet::new();
    let first = planner.observe(Duration::ZERO, &sites, &nothing);
    assert_eq!(first.len(), 1);
    assert_eq!(planner.observe(SECOND, &sites, &nothing), []);
    planner.ended(SECOND, &first[0], true);
    assert_eq!(planner.observe(10 * SECOND, &sites, &nothing), []);
    assert_eq!(planner.observe(12 * SECOND, &sites, &nothing), first);
}

#[test]
fn pending_start_is_not_duplicated_on_another_site() {
    let sites = [site("a1"), site("b1")];
    let wanted = Wanted {
        name: "x".into(),
        replicas: 1,
    };
    let mut planner = Planner::new(vec![wanted], pace());
    let nothing = BTreeSet::new();
    let first = planner.observe(Duration::ZERO, &sites, &nothing);
    assert_eq!(first.len(), 1);
    for seconds in 1..=59 {
        assert_eq!(planner.observe(seconds * SECOND, &sites, &nothing), []);
    }
    planner.ended(60 * SECOND, &first[0], false);
    let second = planner.observe(60 * SECOND, &sites, &nothing);
    assert_eq!(second.len(), 1);
    assert_ne!(second, first);
}

#[test]
fn site_is_skipped_with_backoff_after_a_failed_start() {
    let sites = [site("a1"), site("b1")];
    let wanted = Wanted {
        name: "x".into(),
        replicas: 1,
    };
    let mut planner = Planner::new(vec![wanted], pace());
    let nothing = BTreeSet::new();
    let mut now = Duration::ZERO;
    let mut starts = Vec::new();
    while now < 60 * SECOND {
        for command in planner.observe(now, &sites, &nothing) {
            planner.ended(now, &command, false);
            starts.push(now);
        }
        now += SECOND / 10;
    }
    // Two sites, each after 1, 2, 4, 8, 16 and 32 seconds.
    assert!((10..=14).contains(&starts.len()), "{starts:?}");
    assert!(
        starts[1] - starts[0] < SECOND,
        "the other one is tried at once"
    );
}

#[test]
fn no_command_is_issued_during_the_settling_period() {
    let wanted = Wanted {
        name: "x".into(),
        replicas: 1,
    };
    let mut planner = Planner::new(vec![wanted], Pace::default());
    let nothing = BTreeSet::new();
    assert_eq!(planner.observe(SECOND, &[site("a1")], &nothing), []);
    assert_eq!(planner.poll_timeout(), Some(3 * SECOND));
    assert_eq!(
        planner.observe(3 * SECOND, &[site("a1")], &nothing).len(),
        1
    );
}

#[test]
fn poll_timeout_skips_deadlines_that_were_already_observed() {
    let wanted = Wanted {
        name: "x".into(),
        replicas: 1,
    };
    let retry_after = SECOND / 10;
    let pace = Pace {
        retry_after,
        ..Pace::default()
    };
    let mut planner = Planner::new(vec![wanted], pace.clone());
    let sites = [site("a1")];
    let nothing = BTreeSet::new();
    planner.observe(Duration::ZERO, &sites, &nothing);

    // The end of settling does not hide the retry.
    let start = planner.observe(pace.settling, &sites, &nothing).remove(0);
    planner.ended(3 * SECOND, &start, false);
    assert_eq!(planner.observe(3 * SECOND, &sites, &nothing), []);
    let retry_at = 3 * SECOND + retry_after;
    assert_eq!(planner.poll_timeout(), Some(retry_at));

    // The retry does not hide the expiry of the second start.
    assert_eq!(planner.observe(retry_at, &sites, &nothing), [start]);
    let expiry = retry_at + pace.started_within + pace.visible_within;
    assert_eq!(planner.poll_timeout(), Some(expiry));

    let placed = BTreeSet::from([("x".to_owned(), id("a1"))]);
    assert_eq!(planner.observe(4 * SECOND, &sites, &placed), []);
    assert_eq!(planner.poll_timeout(), None);
}

/// Simulated nodes that execute commands slowly and unreliably, and a planner with a delayed view.
struct World {
    rng: Rng,
    now: Duration,
    sites: Vec<Site>,
    runs: BTreeSet<Assignment>,
    /// The planner's view, which is a slightly stale copy of `runs`.
    seen: BTreeSet<Assignment>,
    planner: Planner,
    under_way: Vec<(Duration, Command)>,
    commands: usize,
    failing: f64,
}

const ITEMS: usize = 6;

impl World {
    fn new(seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let zones = 1 + rng.below(3);
        let mut sites = Vec::new();
        for zone in ["a", "b", "c"].iter().take(zones) {
            for number in 1..=2 + rng.below(3) {
                sites.push(site(&format!("{zone}{number}")));
            }
        }
        let planner = Planner::new(Self::wanted(), pace());
        Self {
            rng,
            now: Duration::ZERO,
            sites,
            runs: BTreeSet::new(),
            seen: BTreeSet::new(),
            planner,
            under_way: Vec::new(),
            commands: 0,
            failing: 0.1,
        }
    }

    fn wanted() -> Vec<Wanted> {
        (0..ITEMS)
            .map(|number| Wanted {
                name: format!("x{number}"),
                replicas: 1 + number % 3,
            })
            .collect()
    }

    fn step(&mut self) {
        self.now += SECOND / 5;
        let (due, later) = std::mem::take(&mut self.under_way)
            .into_iter()
            .partition::<Vec<_>, _>(|(at, _)| *at <= self.now);
        self.under_way = later;
        for (_, command) in due {
            let (Command::Start { item, node } | Command::Stop { item, node }) = &command;
            let place = (item.clone(), node.clone());
            let is_there = self
                .sites
                .iter()
                .any(|site| site.node == *node && site.standing != Standing::Unreachable);
            let succeeds = is_there && !self.rng.chance(self.failing);
            // The reply may be lost although the command was executed.
            if succeeds || (is_there && self.rng.chance(0.5)) {
                match command {
                    Command::Start { .. } => drop(self.runs.insert(place)),
                    Command::Stop { .. } => drop(self.runs.remove(&place)),
                }
            }
            self.planner.ended(self.now, &command, succeeds);
        }
        if self.rng.chance(0.5) {
            for (item, _) in self.seen.symmetric_difference(&self.runs) {
                self.planner.note_change(item);
            }
            self.seen = self.runs.clone();
        }
        for command in self
            .planner
            .observe_changes(self.now, &self.sites, &self.seen)
        {
            self.commands += 1;
            let at = self.now + self.rng.duration_below(SECOND);
            self.under_way.push((at, command));
        }
    }

    /// Injects a random fault into a node, the replicas or the planner.
    fn disturb(&mut self) {
        match self.rng.below(6) {
            0 if self.sites.len() > 3 => {
                let dies = self.sites.swap_remove(self.rng.below(self.sites.len()));
                self.runs.retain(|(_, node)| *node != dies.node);
            }
            1 => self.planner = Planner::new(Self::wanted(), pace()),
            2 => {
                // A node restarts with another boot, or a new node joins.
                let zone = ["a", "b", "c"][self.rng.below(3)];
                let mut new = site(&format!("{zone}{}", 1 + self.rng.below(6)));
                new.node.boot = BootUid(self.now.as_millis() as u64);
                let before: Vec<NodeId> = self.sites.iter().map(|site| site.node.clone()).collect();
                self.sites.retain(|site| site.node.name != new.node.name);
                self.runs
                    .retain(|(_, node)| node.name != new.node.name || !before.contains(node));
                self.sites.push(new);
            }
            3 => {
                // Some replicas exit, and their hosts do not restart them.
                self.runs.retain(|_| self.rng.chance(0.7));
            }
            _ => {
                let standing =
                    [Standing::Open, Standing::Cordoned, Standing::Unreachable][self.rng.below(3)];
                let index = self.rng.below(self.sites.len());
                self.sites[index].standing = standing;
            }
        }
    }

    fn holders(&self, item: &str) -> Vec<&Site> {
        let runs = |site: &&Site| self.runs.contains(&(item.to_owned(), site.node.clone()));
        self.sites.iter().filter(runs).collect()
    }
}

#[test]
fn placement_converges_and_spreads_over_zones_after_faults() {
    for seed in 0..40 {
        let mut world = World::new(seed);
        for _ in 0..300 {
            if world.rng.chance(0.05) {
                world.disturb();
            }
            world.step();
        }
        // The faults stop, and one node is drained.
        for site in &mut world.sites {
            site.standing = Standing::Open;
        }
        let drained = world.sites[0].node.clone();
        world.sites[0].standing = Standing::Draining;
        world.failing = 0.0;
        for _ in 0..600 {
            world.step();
        }
        let commands = world.commands;
        for _ in 0..200 {
            world.step();
        }
        assert_eq!(
            world.commands, commands,
            "seed {seed}: it never comes to rest"
        );
        let open: Vec<&Site> = world
            .sites
            .iter()
            .filter(|site| site.node != drained)
            .collect();
        let mut capacity: BTreeMap<&str, usize> = BTreeMap::new();
        for site in &open {
            *capacity.entry(&site.zone).or_default() += 1;
        }
        for item in World::wanted() {
            let holders = world.holders(&item.name);
            if open.len() >= item.replicas {
                assert_eq!(holders.len(), item.replicas, "seed {seed}, {}", item.name);
                assert!(
                    holders.iter().all(|site| site.node != drained),
                    "seed {seed}"
                );
            }
            let count = |zone: &str| holders.iter().filter(|site| site.zone == zone).count();
            for (zone, room) in &capacity {
                for other in capacity.keys() {
                    let could_move = count(zone) < *room && count(other) >= count(zone) + 2;
                    assert!(
                        !could_move,
                        "seed {seed}: {} is crowded in {other}",
                        item.name
                    );
                }
            }
        }
    }
}

#[test]
fn the_death_of_a_node_costs_no_more_starts_than_it_had_replicas() {
    for seed in 0..40 {
        let mut world = World::new(seed);
        world.failing = 0.0;
        for _ in 0..300 {
            world.step();
        }
        let dies = world.sites.remove(0);
        let lost = world
            .runs
            .iter()
            .filter(|(_, node)| *node == dies.node)
            .count();
        world.runs.retain(|(_, node)| *node != dies.node);
        let before = world.commands;
        for _ in 0..500 {
            world.step();
        }
        // Each lost replica costs one start. Spreading over zones causes no further move, even if
        // its zone has no free site.
        let cost = world.commands - before;
        assert!(
            cost <= lost,
            "seed {seed}: {cost} commands for {lost} replicas"
        );
        for item in World::wanted() {
            let expected = item.replicas.min(world.sites.len());
            assert_eq!(world.holders(&item.name).len(), expected, "seed {seed}");
        }
    }
}

#[test]
fn surplus_replica_on_the_node_that_has_rejoined_is_stopped() {
    for rejoined in 0..2 {
        let mut sites = [site("a1"), site("a2")];
        sites[rejoined].node.boot = BootUid(2);
        let placed = sites.iter().map(|site| ("x".to_owned(), site.node.clone()));
        let wanted = Wanted {
            name: "x".into(),
            replicas: 1,
        };

        let mut planner = Planner::new(vec![wanted], pace());
        let stop = Command::Stop {
            item: "x".into(),
            node: sites[rejoined].node.clone(),
        };
        assert_eq!(
            planner.observe(Duration::ZERO, &sites, &placed.collect()),
            [stop]
        );
    }
}

#[test]
fn each_item_costs_a_constant_number_of_decisions() {
    let count = 2000;
    let wanted = (0..count).map(|number| Wanted {
        name: format!("x{number}"),
        replicas: 1,
    });
    let mut planner = Planner::new(wanted.collect(), pace());
    let sites = [site("a1"), site("b1")];

    let mut placed = BTreeSet::new();
    while placed.len() < count {
        let commands = planner.observe_changes(Duration::ZERO, &sites, &placed);
        assert_eq!(commands.len(), pace().starts_max);
        for command in commands {
            planner.ended(Duration::ZERO, &command, true);
            let Command::Start { item, node } = command else {
                panic!("{command:?}");
            };
            placed.insert((item, node));
        }
    }
    assert!(planner.decisions <= 4 * count, "{}", planner.decisions);
}

#[test]
fn each_failing_item_costs_a_constant_number_of_decisions() {
    let count = 10_000;
    let wanted = (0..count).map(|number| Wanted {
        name: format!("x{number}"),
        replicas: 1,
    });
    let mut planner = Planner::new(wanted.collect(), pace());
    let sites = [site("a1")];
    let nothing = BTreeSet::new();

    for _ in 0..count / pace().starts_max {
        for command in planner.observe_changes(Duration::ZERO, &sites, &nothing) {
            planner.ended(Duration::ZERO, &command, false);
        }
        assert_eq!(planner.poll_timeout(), Some(SECOND));
    }
    assert!(planner.decisions <= 4 * count, "{}", planner.decisions);
}

#[test]
fn replica_that_has_run_for_a_minute_is_replaced_at_once() {
    for retry_after in [SECOND, Duration::MAX] {
        let wanted = Wanted {
            name: "x".into(),
            replicas: 1,
        };
        let pace = Pace {
            retry_after,
            ..pace()
        };
        let mut planner = Planner::new(vec![wanted], pace);
        let sites = [site("a1")];
        let placed = BTreeSet::from([("x".to_owned(), id("a1"))]);

        for minute in 0..10 {
            let now = minute * 60 * SECOND;
            let commands = planner.observe(now, &sites, &BTreeSet::new());
            assert_eq!(commands.len(), 1, "{retry_after:?}, minute {minute}");
            planner.ended(now, &commands[0], true);
            assert_eq!(planner.observe(now, &sites, &placed), []);
        }
    }
}
