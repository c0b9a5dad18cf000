//! Seeded simulations of directory replicas on a network with loss, delays and partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::Replica;
use super::gossip::Gossip;
use super::versioned_entries::{CHANGES_PER_BATCH, CHANGES_PER_DELTA};
use crate::groups::change::Change;
use crate::groups::entry::{Address, GroupError, Standing};
use crate::membership::{BootUid, Metadata, NodeId, NodeName, Rng};

const INTERVAL: Duration = Duration::from_secs(1);
const STEP: Duration = Duration::from_millis(100);

/// A group whose members never leave.
const STABLE: &str = "stable";

fn id(number: usize) -> NodeId {
    NodeId {
        name: NodeName::new(&format!("n{number}")).unwrap(),
        boot: BootUid(number as u64 + 1),
    }
}

fn standing(is_reachable: bool) -> Standing {
    Standing::new(is_reachable, &Metadata::default())
}

/// Simulated nodes, and the messages in flight between them.
struct World {
    nodes: Vec<Replica>,
    alive: Vec<bool>,
    /// Nodes of different sides cannot reach each other.
    side: Vec<usize>,
    on_the_way: Vec<(Duration, usize, usize, Gossip)>,
    loss: f64,
    /// The size limit of the links, as a number of changes in one message.
    changes_max: usize,
    rng: Rng,
    now: Duration,
    /// Each node's group members, reconstructed from its change events.
    told: Vec<BTreeSet<(String, Address)>>,
    names_told: Vec<BTreeMap<String, Address>>,
    lost_names: usize,
}

impl World {
    fn new(count: usize, seed: u64) -> Self {
        let node = |number| Replica::new(id(number), INTERVAL, seed ^ number as u64);
        Self {
            nodes: (0..count).map(node).collect(),
            alive: vec![true; count],
            side: vec![0; count],
            on_the_way: Vec::new(),
            loss: 0.0,
            changes_max: usize::MAX,
            rng: Rng::new(seed),
            now: Duration::ZERO,
            told: vec![BTreeSet::new(); count],
            names_told: vec![BTreeMap::new(); count],
            lost_names: 0,
        }
    }

    /// Simulates ideal membership: dead nodes are down, and nodes on another side are unreachable.
    fn observe(&mut self) {
        for me in 0..self.nodes.len() {
            let others = (0..self.nodes.len()).filter(|&other| other != me && self.alive[other]);
            let seen: Vec<_> = others
                .map(|other| (id(other), standing(self.side[other] == self.side[me])))
                .collect();
            self.nodes[me].observe(standing(true), seen);
        }
    }

    fn step(&mut self) {
        self.now += STEP;
        let (due, later) = std::mem::take(&mut self.on_the_way)
            .into_iter()
            .partition(|(at, ..)| *at <= self.now);
        self.on_the_way = later;
        for (_, from, to, gossip) in due {
            let _: usize = from;
            if self.alive[to] && self.side[from] == self.side[to] {
                self.nodes[to].receive(gossip);
            }
        }
        for me in 0..self.nodes.len() {
            if !self.alive[me] {
                continue;
            }
            self.nodes[me].handle_timeout(self.now);
            while let Some((to, gossip)) = self.nodes[me].poll_transmit() {
                if changes_in(&gossip) > self.changes_max {
                    let parts = self.nodes[me].replace_oversized(&to, &gossip);
                    assert!(
                        parts.is_none_or(|parts| parts.is_empty()),
                        "only whole sets"
                    );
                    continue;
                }
                let to = (0..self.nodes.len())
                    .find(|&other| id(other) == to)
                    .unwrap();
                if !self.rng.chance(self.loss) {
                    let at = self.now + self.rng.duration_below(STEP * 3);
                    self.on_the_way.push((at, me, to, gossip));
                }
            }
            while let Some(change) = self.nodes[me].poll_change() {
                match change {
                    Change::Joined { group, member } => {
                        let is_new = self.told[me].insert((group, member));
                        assert!(is_new, "who joins was not there");
                    }
                    Change::Left { group, member } => {
                        assert_ne!(group, STABLE, "{member:?} has not left");
                        assert!(
                            self.told[me].remove(&(group, member)),
                            "who leaves was there"
                        );
                    }
                    Change::Name {
                        name,
                        holder: Some(holder),
                    } => {
                        self.names_told[me].insert(name, holder);
                    }
                    Change::Name { name, holder: None } => {
                        self.names_told[me].remove(&name);
                    }
                    Change::NameLost { .. } => self.lost_names += 1,
                    Change::Unreachable { .. } | Change::Reachable { .. } => {}
                }
            }
        }
    }

    /// Adds or removes a random entry on a random node.
    fn act(&mut self) {
        let me = self.rng.below(self.nodes.len());
        if !self.alive[me] {
            return;
        }
        let topic = format!("t{}", self.rng.below(6));
        let target = format!("~{}", self.rng.below(4));
        let node = &mut self.nodes[me];
        match self.rng.below(5) {
            0 | 1 => node.join(&topic, &target).unwrap(),
            2 => drop(node.leave(&topic, &target)),
            3 => drop(node.register(&topic, &target, self.now.as_millis() as u64)),
            _ => drop(node.unregister(&topic)),
        }
    }

    fn groups(&self, me: usize) -> BTreeSet<(String, Address)> {
        let topics = (0..6).map(|topic| format!("t{topic}"));
        topics
            .flat_map(|topic| {
                let found = self.nodes[me].group(&topic);
                found
                    .into_iter()
                    .map(move |found| (topic.clone(), found.address))
            })
            .collect()
    }

    fn names(&self, me: usize) -> BTreeMap<String, Address> {
        let topics = (0..6).map(|topic| format!("t{topic}"));
        topics
            .filter_map(|topic| {
                let found = self.nodes[me].name(&topic)?;
                Some((topic, found.address))
            })
            .collect()
    }
}

#[test]
fn replicas_and_events_converge_after_loss_and_partitions() {
    let mut lost_names = 0;
    for seed in 0..80 {
        let mut world = World::new(6, seed);
        world.observe();
        world.loss = 0.3;
        for _ in 0..400 {
            if world.rng.chance(0.3) {
                world.act();
            }
            if world.rng.chance(0.02) {
                for side in &mut world.side {
                    *side = world.rng.below(2);
                }
                world.observe();
            }
            if world.rng.chance(0.002) {
                let dies = world.rng.below(5);
                world.alive[dies] = false;
                world.observe();
            }
            world.step();
        }
        world.side.fill(0);
        world.loss = 0.0;
        world.observe();
        for _ in 0..100 {
            world.step();
        }
        let expected = (world.groups(5), world.names(5));
        for me in (0..6).filter(|&me| world.alive[me]) {
            assert_eq!(
                (world.groups(me), world.names(me)),
                expected,
                "seed {seed}, node {me}"
            );
            assert_eq!(world.told[me], expected.0, "seed {seed}, node {me}");
            assert_eq!(world.names_told[me], expected.1, "seed {seed}, node {me}");
        }
        let is_alive = |node: &NodeId| (0..6).any(|me| world.alive[me] && id(me) == *node);
        assert!(
            expected.0.iter().all(|(_, member)| is_alive(&member.node)),
            "seed {seed}"
        );
        lost_names += world.lost_names;
    }
    assert!(
        lost_names > 0,
        "no two nodes ever claimed a name at the same time"
    );
}

#[test]
fn untouched_members_stay_while_replicas_catch_up_with_bursts() {
    const MEMBERS: usize = CHANGES_PER_DELTA + 50;
    for seed in 0..8 {
        let mut world = World::new(4, seed);
        world.changes_max = CHANGES_PER_DELTA;
        world.observe();
        for number in 0..MEMBERS {
            world.nodes[0].join(STABLE, &format!("~{number}")).unwrap();
        }

        // Each burst has more removals than a replica remembers.
        world.loss = 0.2;
        for burst in 0..4 {
            world.nodes[0].join("t0", &format!("~{burst}")).unwrap();
            for _ in 0..world.rng.below(60) {
                world.step();
            }
            world.nodes[0].leave("t0", &format!("~{burst}"));
            for _ in 0..1100 {
                world.nodes[0].join("t1", "~brief").unwrap();
                world.nodes[0].leave("t1", "~brief");
            }
        }

        world.loss = 0.0;
        for _ in 0..300 {
            world.step();
        }
        for me in 0..4 {
            assert_eq!(
                world.nodes[me].entry_count(),
                MEMBERS,
                "seed {seed}, node {me}"
            );
            assert_eq!(world.told[me].len(), MEMBERS, "seed {seed}, node {me}");
        }
    }
}

#[test]
fn without_loss_a_change_is_everywhere_after_one_message() {
    let mut world = World::new(5, 1);
    world.observe();
    world.step();
    world.nodes[2].join("g", "~1").unwrap();
    for _ in 0..5 {
        world.step();
    }
    for (me, node) in world.nodes[..5].iter().enumerate() {
        assert_eq!(node.group("g").len(), 1, "node {me}");
    }
}

#[test]
fn entries_are_marked_when_unreachable_and_removed_when_down() {
    let mut world = World::new(3, 2);
    world.observe();
    world.nodes[2].join("g", "~1").unwrap();
    world.nodes[2].register("name", "~1", 5).unwrap();
    for _ in 0..5 {
        world.step();
    }
    world.side[2] = 1;
    world.observe();
    let seen = world.nodes[0].group("g");
    assert!(seen.len() == 1 && !seen[0].is_reachable);
    let taken = world.nodes[0].register("name", "~9", 9);
    assert!(
        matches!(taken, Err(GroupError::NameTaken { .. })),
        "{taken:?}"
    );
    world.alive[2] = false;
    world.observe();
    assert_eq!(world.nodes[0].group("g"), []);
    assert_eq!(world.nodes[0].register("name", "~9", 9), Ok(()));
}

#[test]
fn older_name_claim_wins_and_the_loser_is_notified() {
    let mut world = World::new(3, 3);
    world.side = vec![0, 1, 0];
    world.observe();
    world.step();
    world.nodes[0].register("name", "~1", 20).unwrap();
    world.nodes[1].register("name", "~2", 10).unwrap();
    world.side.fill(0);
    world.observe();
    for _ in 0..40 {
        world.step();
    }
    let holder = Address {
        node: id(1),
        target: "~2".into(),
    };
    for (me, node) in world.nodes[..3].iter().enumerate() {
        assert_eq!(node.name("name").unwrap().address, holder, "node {me}");
    }
    assert_eq!(world.lost_names, 1);
}

#[test]
fn rejoined_node_publishes_its_entries_again() {
    let mut world = World::new(2, 4);
    world.observe();
    world.nodes[1].join("t0", "~1").unwrap();
    for _ in 0..5 {
        world.step();
    }
    let again = NodeId {
        boot: BootUid(77),
        ..id(1)
    };
    world.nodes[1].begin_boot(again.clone());
    world.nodes[1].observe(standing(true), [(id(0), standing(true))]);
    world.nodes[0].observe(standing(true), [(again.clone(), standing(true))]);
    assert_eq!(world.nodes[0].group("t0"), [], "the boot before is down");
    world.nodes[1].handle_timeout(Duration::from_secs(10));
    while let Some((_, gossip)) = world.nodes[1].poll_transmit() {
        world.nodes[0].receive(gossip);
    }
    assert_eq!(world.nodes[0].group("t0")[0].address.node, again);
}

#[test]
fn exceeded_limit_returns_the_matching_error() {
    let mut node = Replica::new(id(0), INTERVAL, 0).with_entries_max(10);
    for (topic, bytes) in [(String::new(), 0), ("x".repeat(201), 201)] {
        assert_eq!(
            node.join(&topic, "~1"),
            Err(GroupError::NameLength { bytes })
        );
        assert_eq!(
            node.register(&topic, "~1", 0),
            Err(GroupError::NameLength { bytes })
        );
    }
    for number in 0..10 {
        node.join("g", &format!("~{number}")).unwrap();
    }
    assert_eq!(node.join("g", "~0"), Ok(()), "it is there already");
    assert_eq!(node.join("g", "~x"), Err(GroupError::TooManyEntries));
    assert_eq!(node.register("n", "~x", 0), Err(GroupError::TooManyEntries));
}

#[test]
fn withdraw_removes_only_that_actors_entries() {
    let mut replica = Replica::new(id(0), INTERVAL, 0);
    for target in ["a", "b"] {
        for group in ["g", "h", "left"] {
            replica.join(group, target).unwrap();
        }
        replica
            .register(&format!("name of {target}"), target, 1)
            .unwrap();
        assert!(replica.leave("left", target));
    }
    replica.withdraw("a");
    replica.withdraw("a");
    let members = |group| {
        let found = replica.group(group).into_iter();
        found.map(|found| found.address.target).collect::<Vec<_>>()
    };
    assert_eq!(
        [members("g"), members("h"), members("left")],
        [vec!["b"], vec!["b"], vec![]]
    );
    assert!(replica.name("name of a").is_none() && replica.name("name of b").is_some());
}

#[test]
fn replica_of_a_large_cluster_syncs_with_few_members() {
    let mut replica = Replica::new(id(150), INTERVAL, 0);
    let others = (100..200).filter(|&number| number != 150);
    replica.observe(
        standing(true),
        others.map(|other| (id(other), standing(true))),
    );
    while replica.poll_transmit().is_some() {}
    (0..300).for_each(|round| replica.handle_timeout(INTERVAL * round));
    let partners = std::iter::from_fn(|| replica.poll_transmit()).map(|(to, _)| to);
    let expected = [151, 152, 153, 154, 155, 156, 158, 166, 182, 114];
    assert_eq!(
        partners.collect::<BTreeSet<_>>(),
        BTreeSet::from(expected.map(id))
    );
}

/// Drains a replica's messages, and returns how many changes they had.
fn changes_sent(replica: &mut Replica) -> usize {
    std::iter::from_fn(|| replica.poll_transmit())
        .map(|(_, gossip)| changes_in(&gossip))
        .sum()
}

fn changes_in(gossip: &Gossip) -> usize {
    match gossip {
        Gossip::Deltas { deltas, .. } => deltas.iter().map(|delta| delta.changes()).sum(),
        Gossip::Digest { .. } => 0,
    }
}

/// Returns a replica with 10,000 entries and one other member, which has nothing left to send.
fn large_replica() -> Replica {
    let mut replica = Replica::new(id(0), INTERVAL, 0);
    for number in 0..10_000 {
        replica.join("g", &format!("~{number}")).unwrap();
    }
    replica.handle_timeout(Duration::ZERO);
    replica.observe(standing(true), [(id(1), standing(true))]);
    assert_eq!(changes_sent(&mut replica), 0);
    replica
}

#[test]
fn burst_of_removals_does_not_resend_the_other_entries() {
    let mut replica = large_replica();
    for number in 0..2000 {
        replica.withdraw(&format!("~{number}"));
    }
    replica.handle_timeout(Duration::ZERO);
    assert_eq!(changes_sent(&mut replica), 2000);
}

#[test]
fn repeated_request_gets_one_batch_in_each_round() {
    let mut replica = large_replica();
    for round in 1..3 {
        for _ in 0..10 {
            replica.receive(Gossip::Digest {
                from: id(1),
                versions: vec![(id(0), 0)],
                is_answer: true,
            });
        }
        assert_eq!(changes_sent(&mut replica), CHANGES_PER_BATCH);
        replica.handle_timeout(2 * round * INTERVAL);
    }
}

#[test]
fn stop_is_announced_although_the_limit_of_entries_is_reached() {
    let mut replica = Replica::new(id(0), INTERVAL, 0).with_entries_max(1);
    replica.register("a", "~1", 1).unwrap();
    assert_eq!(replica.join("b", "~1"), Err(GroupError::TooManyEntries));
    assert_eq!(replica.join(crate::groups::drain::STOPPED, "~1"), Ok(()));
}
