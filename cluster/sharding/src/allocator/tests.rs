//! Tests of the allocator's decisions, and of the convergence of the assignment.

use std::collections::{BTreeMap, BTreeSet};

use super::*;
use crate::table::RANGES;
use crate::table::tests::owner;

const LIMITS: Limits = Limits {
    moves_max: 16,
    step_max: Duration::from_secs(5),
    calm: Duration::from_secs(2),
};

/// Nodes that apply each assignment immediately.
struct Cluster {
    allocator: Allocator,
    table: Table,
    now: Duration,
    members: BTreeMap<&'static str, Member>,
    over: BTreeSet<Owner>,
    /// The highest number of concurrent planned moves.
    moving_max: usize,
    moves: usize,
}

impl Cluster {
    fn new() -> Self {
        Self {
            allocator: Allocator::new(LIMITS),
            table: Table::default(),
            now: Duration::ZERO,
            members: BTreeMap::new(),
            over: BTreeSet::new(),
            moving_max: 0,
            moves: 0,
        }
    }

    fn join(&mut self, name: &'static str, version: &str) {
        let member = Member {
            version: version.into(),
            ..Member::active(owner(name, 1 + self.now.as_millis() as u64))
        };
        self.members.insert(name, member);
    }

    fn member(&mut self, name: &str) -> &mut Member {
        self.members.get_mut(name).unwrap()
    }

    fn lose(&mut self, name: &str) {
        let member = self.members.remove(name).unwrap();
        self.over.insert(member.owner);
    }

    /// Applies one decision, and returns the reasons of its changes.
    fn step(&mut self) -> Vec<Why> {
        let view = View::new(self.members.values().cloned(), self.over.clone());
        let changes = self.allocator.decide(self.now, &self.table, &view);
        let mut ranges: Vec<Range> = changes.iter().map(|change| change.range).collect();
        ranges.sort_unstable();
        ranges.dedup();
        assert_eq!(ranges.len(), changes.len(), "each range changes once");
        if !changes.is_empty() {
            self.table = self.table.changed(&changes, self.table.version() + 1);
        }
        let moving = |place: &crate::table::Ownership| !place.from.is_empty();
        let moving = self
            .table
            .places()
            .filter(|(_, place)| moving(place))
            .count();
        self.moving_max = self.moving_max.max(moving);
        let planned = |change: &&Change| matches!(change.why, Why::Balance | Why::Drain);
        self.moves += changes.iter().filter(planned).count();
        changes.iter().map(|change| change.why).collect()
    }

    /// Lets each node open its ranges.
    fn obey(&mut self) {
        for member in self.members.values_mut() {
            let theirs = |(range, place): (Range, &crate::table::Ownership)| {
                (place.owner.as_ref() == Some(&member.owner)).then_some((range, place.token))
            };
            member.open = self.table.places().filter_map(theirs).collect();
        }
    }

    /// Runs until nothing has changed for longer than `calm`.
    fn rest(&mut self) {
        let mut still = 0;
        for _ in 0..10_000 {
            let changes = self.step();
            self.obey();
            self.now += Duration::from_millis(100);
            still = if changes.is_empty() { still + 1 } else { 0 };
            if still > 30 {
                return;
            }
        }
        panic!("it never comes to rest");
    }

    fn counts(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for (_, place) in self.table.places() {
            let owner = place
                .owner
                .as_ref()
                .map_or("nobody".into(), ToString::to_string);
            *counts.entry(owner).or_default() += 1;
        }
        counts
    }
}

#[test]
fn joining_node_gets_its_share_with_few_concurrent_moves() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.join("b", "1");
    cluster.join("c", "1");
    cluster.rest();
    assert_eq!(cluster.moves, 0, "what nobody has is spread at once");
    cluster.join("d", "1");
    cluster.rest();
    let counts = cluster.counts();
    let most = counts.values().max().unwrap();
    let least = counts.values().min().unwrap();
    assert!(most - least <= 8, "{counts:?}");
    assert_eq!(
        cluster.moves, counts["d"],
        "only what the new node gets has moved"
    );
    assert!(cluster.moving_max <= LIMITS.moves_max);
}

#[test]
fn wave_waits_for_the_previous_one_but_not_for_a_slow_move() {
    let mut cluster = Cluster::of(&["a", "b"]);
    cluster.rest();
    cluster.allocator = Allocator::new(LIMITS).in_waves(true);
    cluster.member("a").availability = Availability::Draining;
    assert_eq!(cluster.step(), [Why::Drain; 2]);

    cluster.obey();
    let is_moving = |range: &Range| !cluster.table.place(*range).from.is_empty();
    let slow = Range::all().find(is_moving).unwrap();
    cluster.member("b").open.remove(&slow);
    assert_eq!(cluster.step(), [Why::Done]);
    cluster.now += WAVE_MAX;
    assert_eq!(cluster.step(), [Why::Drain; 3]);
}

#[test]
fn only_the_ranges_of_a_lost_node_move_and_all_at_once() {
    let mut cluster = Cluster::new();
    for name in ["a", "b", "c", "d"] {
        cluster.join(name, "1");
    }
    cluster.rest();
    let before = cluster.table.clone();
    let had = cluster.counts()["d"];
    cluster.lose("d");
    let changes = cluster.step();
    assert_eq!(changes, vec![Why::Lost; had]);
    for (range, place) in cluster.table.places() {
        let was = before.place(range);
        if was.owner.as_ref().unwrap().node.name.as_str() == "d" {
            assert!(place.token > was.token && place.from.is_empty());
        } else {
            assert_eq!(place, was);
        }
    }
    cluster.obey();
    cluster.rest();
    assert_eq!(cluster.moves, 0);
}

#[test]
fn a_draining_node_is_emptied_and_a_cordoned_one_gets_nothing() {
    let mut cluster = Cluster::new();
    for name in ["a", "b", "c"] {
        cluster.join(name, "1");
    }
    cluster.rest();
    let had = cluster.counts()["b"];
    cluster.member("a").availability = Availability::Draining;
    cluster.member("b").availability = Availability::Cordoned;
    cluster.rest();
    let counts = cluster.counts();
    assert_eq!(
        (counts.get("a"), counts["b"], counts["c"]),
        (None, had, RANGES - had)
    );
    assert!(cluster.moving_max <= LIMITS.moves_max);
}

#[test]
fn last_node_keeps_its_ranges_while_it_drains() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.rest();
    cluster.member("a").availability = Availability::Draining;
    assert_eq!(cluster.step(), []);
    assert_eq!(cluster.counts()["a"], RANGES);
}

#[test]
fn in_a_rolling_update_each_range_moves_at_most_twice() {
    let mut cluster = Cluster::new();
    let names = ["a", "b", "c", "d", "e"];
    for name in names {
        cluster.join(name, "1");
    }
    cluster.rest();
    for name in names {
        cluster.member(name).availability = Availability::Draining;
        cluster.rest();
        cluster.lose(name);
        cluster.rest();
        cluster.join(name, "2");
        cluster.rest();
        if name != "a" && name != "e" {
            // The ranges of the stopped node have moved to a node with the new version, and stay
            // there.
            let old = cluster
                .members
                .values()
                .filter(|member| member.version == "1");
            let olds = old.map(|member| cluster.counts()[&member.owner.to_string()]);
            assert!(olds.sum::<usize>() < RANGES);
        }
    }
    assert!(cluster.moves <= 2 * RANGES, "{} moves", cluster.moves);
    let counts = cluster.counts();
    assert!(
        counts.values().all(|count| *count > RANGES / 5 / 2),
        "{counts:?}"
    );
}

#[test]
fn overdue_move_goes_to_another_node() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.rest();
    cluster.join("b", "1");
    cluster.join("c", "1");
    cluster.now += LIMITS.calm;
    cluster.step();
    cluster.now += LIMITS.calm;
    let moving = cluster.step();
    assert!(moving.contains(&Why::Balance), "{moving:?}");
    let next = |cluster: &Cluster| {
        let (range, place) = cluster
            .table
            .places()
            .find(|(_, place)| !place.from.is_empty())?;
        Some((range, place.owner.clone()?, place.from.clone()))
    };
    let (range, slow, _) = next(&cluster).unwrap();
    assert_eq!(cluster.step(), []);
    cluster.now += LIMITS.step_max - Duration::from_millis(1);
    assert!(!cluster.step().contains(&Why::Overdue));
    cluster.now += Duration::from_millis(1);
    assert!(cluster.step().contains(&Why::Overdue));
    let place = cluster.table.place(range);
    assert_ne!(place.owner.as_ref(), Some(&slow));
    assert!(place.from.contains(&slow), "it may have it all the same");
}

/// Drains `a` while no node opens a range. Returns the time and the node of each attempt at one
/// range.
fn attempts(others: &[&'static str], count: usize) -> Vec<(u64, String)> {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.rest();
    for name in others {
        cluster.join(name, "1");
    }
    cluster.member("a").availability = Availability::Draining;
    let begun = cluster.now;
    let mut token = cluster.table.version();
    let mut attempts = Vec::new();
    while attempts.len() < count {
        cluster.step();
        let place = cluster.table.place(Range(0));
        assert!(place.from.len() <= FROM_MAX);
        let at = (cluster.now - begun).as_secs();
        assert!(at < 1000, "nobody tries after {attempts:?}");
        if std::mem::replace(&mut token, place.token) == place.token {
            cluster.now += Duration::from_secs(1);
        } else {
            attempts.push((at, place.owner.as_ref().unwrap().to_string()));
        }
    }
    attempts
}

#[test]
fn move_timeout_doubles_with_each_attempt_up_to_a_limit() {
    let times: Vec<u64> = attempts(&["b", "c"], 7).iter().map(|(at, _)| *at).collect();
    assert_eq!(times, [0, 5, 15, 35, 75, 155, 235]);
}

#[test]
fn failed_move_goes_to_untried_nodes_and_then_rotates() {
    let attempts = attempts(&["b", "c", "d", "e"], 9);
    let names: Vec<&str> = attempts.iter().map(|(_, name)| &**name).collect();
    assert_eq!(BTreeSet::from_iter(&names[..3]).len(), 3, "{names:?}");
    assert_eq!(names[3..], names[..6]);
}

#[test]
fn busy_ranges_are_spread_and_small_differences_move_nothing() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.join("b", "1");
    cluster.rest();
    let of_a: Vec<Range> = cluster.member("a").open.keys().copied().collect();
    // A difference of less than 20% causes no move.
    cluster.member("a").busy = of_a.iter().map(|range| (*range, 11.0)).collect();
    cluster.member("b").busy = cluster
        .member("b")
        .open
        .keys()
        .map(|range| (*range, 10.0))
        .collect();
    cluster.rest();
    assert_eq!(cluster.moves, 0);
    // One node has all the traffic.
    cluster.member("a").busy = of_a.iter().map(|range| (*range, 1000.0)).collect();
    cluster.member("b").busy.clear();
    cluster.now += Duration::from_secs(1);
    cluster.step();
    assert_eq!(cluster.moves, 0, "it may be a short burst");
    cluster.now += Duration::from_secs(10);
    cluster.step();
    assert!(cluster.moves > 0);
    assert!(cluster.moves <= LIMITS.moves_max);
}

#[test]
fn ranges_prefer_nodes_with_their_data_and_stay_balanced() {
    const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];
    // There are sixteen volumes, each on three consecutive nodes.
    let join = |cluster: &mut Cluster, at: usize| {
        cluster.join(NAMES[at], "1");
        let has_copy = |range: &Range| (range.index() % 16 + at) % 5 < 3;
        cluster.member(NAMES[at]).near = Range::all().filter(has_copy).collect();
    };
    let check = |cluster: &mut Cluster, after: &str| {
        cluster.rest();
        let is_far = |member: &Member, range: &Range| !member.near.contains(range);
        let far = |member: &Member| member.open.keys().filter(|at| is_far(member, at)).count();
        // With random placement, two of five ranges would lack local data.
        let far: usize = cluster.members.values().map(far).sum();
        assert!(far <= RANGES / 10, "{after}: {far}");
        let counts = cluster.counts();
        let least = counts.values().min();
        let most = counts.values().max();
        assert!(
            4 * most.unwrap() <= 5 * least.unwrap(),
            "{after}: {counts:?}"
        );
    };
    let mut cluster = Cluster::new();
    (0..5).for_each(|at| join(&mut cluster, at));
    check(&mut cluster, "the start");
    cluster.lose("b");
    check(&mut cluster, "a loss");
    join(&mut cluster, 1);
    check(&mut cluster, "a join");
    cluster.member("d").availability = Availability::Draining;
    check(&mut cluster, "a drain");
}

impl Cluster {
    /// Spreads 16 volumes of equal size over these leaders in turn. All nodes have all data.
    fn lead(&mut self, leaders: &[&str]) {
        for (name, member) in &mut self.members {
            let leads = |range: &Range| leaders[range.index() / 16 % leaders.len()] == *name;
            member.near = Range::all().collect();
            member.primary = Range::all().filter(leads).collect();
        }
    }

    /// Returns how many ranges are not on their primary.
    fn away(&self) -> usize {
        let away = |member: &Member| {
            let ranges = member.open.keys();
            ranges.filter(|at| !member.primary.contains(at)).count()
        };
        self.members.values().map(away).sum()
    }

    /// Returns the difference between the most and the fewest ranges on a node.
    fn gap(&self) -> usize {
        let counts = self.counts();
        counts.values().max().unwrap() - counts.values().min().unwrap()
    }

    fn of(names: &[&'static str]) -> Self {
        let mut cluster = Self::new();
        names.iter().for_each(|name| cluster.join(name, "1"));
        cluster.rest();
        cluster
    }
}

#[test]
fn ranges_gather_on_their_primaries_and_stay_there() {
    let mut cluster = Cluster::of(&["a", "b", "c"]);
    cluster.lead(&["a", "b", "c"]);
    let away = cluster.away();
    cluster.rest();
    // The primaries have 96, 80 and 80 ranges, which is too uneven.
    assert!(cluster.away() <= 8, "{}", cluster.away());
    assert!(cluster.gap() <= 8, "{:?}", cluster.counts());
    assert_eq!(cluster.moves, away - cluster.away(), "no range moves twice");
    assert!(cluster.moving_max <= LIMITS.moves_max);

    cluster.moves = 0;
    cluster.now += Duration::from_secs(3600);
    cluster.rest();
    assert_eq!(cluster.moves, 0);
}

#[test]
fn a_node_that_joins_gets_the_ranges_of_which_it_is_the_primary() {
    let mut cluster = Cluster::of(&["a"]);
    cluster.join("b", "1");
    cluster.lead(&["a", "b"]);
    cluster.rest();
    assert_eq!((cluster.away(), cluster.moves), (0, RANGES / 2));
}

#[test]
fn balance_takes_precedence_over_primaries() {
    let mut cluster = Cluster::of(&["a", "b", "c"]);
    cluster.lead(&["a"]);
    for _ in 0..3 {
        cluster.rest();
        cluster.now += Duration::from_secs(3600);
    }
    assert!(cluster.gap() <= 8, "{:?}", cluster.counts());
    assert!(cluster.moves <= 8, "{}", cluster.moves);
}

#[test]
fn an_unstable_primary_causes_few_moves() {
    // The number of steps of 100 ms between two changes, and the most moves in a minute.
    for (period, moves_max) in [(10, 0), (100, RANGES)] {
        let mut cluster = Cluster::of(&["a", "b"]);
        for step in 0..600 {
            cluster.lead(&[["a", "b"], ["b", "a"]][step / period % 2]);
            cluster.step();
            cluster.obey();
            cluster.now += Duration::from_millis(100);
        }
        assert!(cluster.moves <= moves_max, "{period}: {}", cluster.moves);
    }
}

#[test]
fn node_with_all_the_data_gets_only_slightly_more_ranges() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.join("b", "1");
    cluster.member("a").near = Range::all().collect();
    cluster.rest();
    assert!((129..=140).contains(&cluster.counts()["a"]));
    assert_eq!(cluster.moves, 0, "it is no reason to balance");
}

#[test]
fn zones_and_health_affect_the_choice_of_an_owner() {
    let mut cluster = Cluster::new();
    for (name, zone, health_percent) in [("a", "x", 100), ("b", "x", 100), ("c", "y", 50)] {
        cluster.join(name, "1");
        let member = cluster.member(name);
        member.zone = zone.into();
        member.health_percent = health_percent;
    }
    cluster.rest();
    let counts = cluster.counts();
    assert!(
        counts["c"] >= 45 && counts["c"] <= 60,
        "half of the others': {counts:?}"
    );
}

#[test]
fn ranges_that_their_new_owner_has_not_measured_yet_keep_their_weight() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.rest();
    cluster.member("a").busy = Range::all().map(|range| (range, 1000.0)).collect();
    cluster.now += Duration::from_secs(300);
    cluster.join("b", "1");
    cluster.step();
    cluster.now += LIMITS.calm;
    while !cluster.step().is_empty() {
        cluster.obey();
    }
    assert!(
        (115..=128).contains(&cluster.counts()["b"]),
        "{:?}",
        cluster.counts()
    );
}

#[test]
fn a_drain_begins_with_two_moves_and_gets_faster_the_longer_it_takes() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.join("b", "1");
    cluster.rest();
    cluster.member("a").availability = Availability::Draining;
    for expected in [2, 4, 8, 16, 32, 64] {
        let moves = cluster.step().into_iter().filter(|why| *why == Why::Drain);
        assert_eq!(moves.count(), LIMITS.moves_max.min(expected));
        cluster.obey();
        cluster.now += Duration::from_secs(1);
    }
}

impl Cluster {
    fn owner_of(&self, range: Range) -> String {
        self.table.place(range).owner.as_ref().unwrap().to_string()
    }
}

#[test]
fn a_refused_range_returns_to_its_previous_owner_and_stays() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.rest();
    cluster.join("b", "1");
    cluster.rest();
    let moved = Range::all()
        .find(|range| cluster.owner_of(*range) == "b")
        .unwrap();
    cluster.member("b").refused = BTreeSet::from([moved]);
    cluster.rest();
    assert_eq!(cluster.owner_of(moved), "a");

    cluster.member("a").availability = Availability::Draining;
    cluster.rest();
    assert_eq!(
        (cluster.owner_of(moved), cluster.counts()["a"]),
        ("a".into(), 1)
    );
}

#[test]
fn a_lost_store_is_assigned_to_a_node_that_reports_the_loss() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.rest();
    cluster.join("new", "1");
    cluster.member("new").refused = Range::all().collect();
    cluster.lose("a");
    cluster.rest();
    assert_eq!(cluster.counts(), BTreeMap::from([("new".into(), RANGES)]));
}

const NAMES: [&str; 7] = ["a", "b", "c", "d", "e", "f", "g"];

impl Cluster {
    /// Runs for 90 seconds with constant message rates, which follow their ranges.
    fn run_with(&mut self, rate: impl Fn(Range) -> f32) {
        for _ in 0..90 {
            for member in self.members.values_mut() {
                let rates = member.open.keys().map(|range| (*range, rate(*range)));
                member.busy = rates.collect();
            }
            self.step();
            self.obey();
            self.now += Duration::from_secs(1);
        }
    }

    #[track_caller]
    fn assert_is_even(&self, names: &[&str]) {
        let counts = self.counts();
        let count = |name: &&str| counts.get(*name).copied().unwrap_or(0) as f32;
        let even = names.iter().map(count).sum::<f32>() / names.len() as f32;
        let is_even = |name| (count(name) - even).abs() <= 0.2 * even;
        assert!(names.iter().all(is_even), "{counts:?}");
    }
}

#[test]
fn ownership_converges_after_one_node_got_all_ranges_and_then_stays() {
    let light = |range: Range| if range.0.is_multiple_of(8) { 2.0 } else { 0.0 };
    for count in [2, 7] {
        let mut cluster = Cluster::new();
        cluster.join("a", "1");
        cluster.rest();
        for name in &NAMES[1..count] {
            cluster.join(name, "1");
        }
        cluster.run_with(light);
        cluster.assert_is_even(&NAMES[..count]);
        let version = cluster.table.version();
        cluster.run_with(light);
        assert_eq!(cluster.table.version(), version, "{count} nodes");
    }
}

#[test]
fn a_joining_node_gets_only_its_share_of_the_active_ranges() {
    let is_active = |range: &Range| range.0.is_multiple_of(8);
    let rate = |range| if is_active(&range) { 0.5 } else { 0.0 };
    let mut cluster = Cluster::new();
    for name in &NAMES[..3] {
        cluster.join(name, "1");
    }
    cluster.run_with(rate);
    cluster.join("d", "1");
    cluster.run_with(rate);
    cluster.assert_is_even(&NAMES[..4]);
    let active = cluster.member("d").open.keys().copied().filter(is_active);
    let active = active.count();
    assert!((7..=9).contains(&active), "{active} of 32");
}

#[test]
fn a_hot_range_does_not_keep_the_other_nodes_from_being_balanced() {
    let rate = |range: Range| if range.0 == 0 { 50_000.0 } else { 0.0 };
    let mut cluster = Cluster::new();
    for name in &NAMES[..3] {
        cluster.join(name, "1");
    }
    cluster.run_with(rate);
    cluster.join("d", "1");
    cluster.run_with(rate);
    let hot = cluster.owner_of(Range(0));
    let others = NAMES[..4].iter().copied().filter(|name| *name != hot);
    cluster.assert_is_even(&others.collect::<Vec<_>>());
}

#[test]
fn a_move_that_waits_for_its_previous_owner_is_not_redirected_at_first() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.rest();
    for name in ["b", "c"] {
        cluster.join(name, "1");
        cluster.member(name).awaited = Range::all().collect();
    }
    cluster.member("a").availability = Availability::Draining;
    let started = cluster.now;
    while !cluster.step().contains(&Why::Overdue) {
        assert!(cluster.now - started < 20 * LIMITS.step_max);
        cluster.now += Duration::from_secs(1);
    }
    assert!(cluster.now - started >= 16 * LIMITS.step_max);
}

#[test]
fn a_node_with_a_broken_link_is_drained_at_full_speed() {
    let mut cluster = Cluster::new();
    cluster.join("a", "1");
    cluster.join("b", "1");
    cluster.rest();
    cluster.member("a").availability = Availability::Draining;
    cluster.member("a").has_broken_link = true;
    assert_eq!(cluster.step(), [Why::Drain; LIMITS.moves_max]);
}
