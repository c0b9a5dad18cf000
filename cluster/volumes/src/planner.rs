//! Decides which nodes have replicas of which volume (sans-I/O).
//!
//! - The replicas of a volume go to different zones where possible, and to the nodes with the
//!   fewest replicas.
//! - Replicas that had to share a zone move when another zone appears. This takes precedence over
//!   evening out the nodes, which never undoes it, so the moves come to an end.
//! - Only one replica of a volume changes at a time, and only a few volumes at once.
//! - A volume without a majority cannot change. It is left alone and does not hold up other
//!   volumes.
//! - A silent node keeps its replicas for a while, because most nodes come back.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::table::{Assignment, Stage};

/// The limit of volumes that change at the same time.
const CHANGES_MAX: usize = 2;

/// A node that has responded to a greeting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Candidate {
    /// The ID of its replicas. A node with a new disk has a new ID.
    pub(crate) id: u64,
    pub(crate) node: String,
    pub(crate) zone: String,
    pub(crate) standing: Standing,
    /// The volumes that it leads with a responding majority.
    pub(crate) leads: BTreeSet<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) enum Standing {
    Active,
    /// The node keeps its replicas and gets no new ones.
    Cordoned,
    /// The node's replicas move to other nodes.
    Draining,
}

#[derive(Debug)]
pub(crate) struct Planner {
    pub(crate) volumes: u16,
    pub(crate) replicas: usize,
    pub(crate) replace_after: Duration,
    /// When each missing replica ID was first found to be missing.
    missed: BTreeMap<u64, Duration>,
}

impl Planner {
    pub(crate) fn new(volumes: u16, replicas: usize, replace_after: Duration) -> Self {
        Self {
            volumes,
            replicas,
            replace_after,
            missed: BTreeMap::new(),
        }
    }

    /// Returns the assignments to write. `fresh` returns an unused group ID.
    ///
    /// `table` has the current assignment of each volume, and `nodes` are the nodes that respond.
    /// `now` is measured from any fixed instant, and times how long a node has been silent.
    pub(crate) fn plan(
        &mut self,
        now: Duration,
        nodes: &[Candidate],
        table: &BTreeMap<u16, Assignment>,
        mut fresh: impl FnMut() -> u64,
    ) -> Vec<(u16, Assignment)> {
        let led: BTreeSet<u16> = nodes.iter().flat_map(|node| &node.leads).copied().collect();
        let mut nodes = Nodes::new(nodes, table);
        // The replicas on a draining node also count as gone.
        let gone = self.gone(now, &nodes, table);

        // A change without a leader makes no progress, so it does not count against the limit.
        let is_changing = |(volume, assignment): &(&u16, &Assignment)| {
            assignment.stage == Stage::Changing && led.contains(volume)
        };
        let mut changes_left = CHANGES_MAX.saturating_sub(table.iter().filter(is_changing).count());

        let mut changes = Vec::new();
        for volume in 0..self.volumes {
            let assignment = table.get(&volume);
            match assignment {
                // A volume without a majority cannot change its replicas.
                Some(known) if known.stage != Stage::New && !led.contains(&volume) => {}
                Some(known) if known.stage != Stage::New => {
                    if let Some(next) = self.repair(known, &gone, &mut nodes, &mut changes_left) {
                        changes.push((volume, next));
                    }
                }
                // A new volume starts once all its nodes are present.
                Some(known) if known.replicas.keys().all(|id| nodes.is_there(*id)) => {}
                // The volume has no assignment, or it is new and one of its nodes is missing. In
                // both cases it is planned from scratch, with a fresh group ID. That loses nothing,
                // because a new volume holds no data.
                _ => {
                    let replicas = nodes.choose(self.replicas, &BTreeMap::new(), volume);
                    // With too few nodes, the volume waits instead of starting with fewer replicas.
                    if replicas.len() == self.replicas {
                        let new = Assignment {
                            group: fresh(),
                            count: None,
                            replicas,
                            leaving: BTreeMap::new(),
                            stage: Stage::New,
                        };
                        changes.push((volume, new));
                    }
                }
            }
        }

        // Balancing is optional, so it waits until no other change is planned or running.
        if changes.is_empty() && changes_left == CHANGES_MAX {
            changes.extend(nodes.improve(table));
        }
        changes
    }

    /// Returns the IDs of replicas that are lost or must leave.
    fn gone(
        &mut self,
        now: Duration,
        nodes: &Nodes<'_>,
        table: &BTreeMap<u16, Assignment>,
    ) -> BTreeSet<u64> {
        let replicas = table.values().flat_map(|assignment| &assignment.replicas);
        let replicas: BTreeMap<u64, &String> = replicas.map(|(id, node)| (*id, node)).collect();
        self.missed
            .retain(|id, _| replicas.contains_key(id) && !nodes.is_there(*id));
        let mut gone = BTreeSet::new();
        for (id, node) in replicas {
            let is_gone = match nodes.by_id.get(&id) {
                Some(found) => found.standing == Standing::Draining,
                None => {
                    let since = *self.missed.entry(id).or_insert(now);
                    let has_new_disk = nodes.by_id.values().any(|other| other.node == *node);
                    has_new_disk || now.saturating_sub(since) >= self.replace_after
                }
            };
            gone.extend(is_gone.then_some(id));
        }
        gone
    }

    /// Replaces a lost replica, or adds one if the volume has too few.
    ///
    /// Returns the next assignment, or `None` if nothing is needed or possible now. A change that
    /// starts is deducted from `changes_left`.
    fn repair(
        &self,
        known: &Assignment,
        gone: &BTreeSet<u64>,
        nodes: &mut Nodes<'_>,
        changes_left: &mut usize,
    ) -> Option<Assignment> {
        let lost = known.replicas.keys().find(|id| gone.contains(id)).copied();
        let is_changing = known.stage == Stage::Changing;
        // A lost replica is replaced even during a change, but a volume grows only between changes.
        if lost.is_none() && (known.replicas.len() >= self.replicas || is_changing) {
            return None;
        }
        // A change whose new replica was lost continues with another node.
        // That change is already counted, so the limit does not apply to it.
        if !is_changing && *changes_left == 0 {
            return None;
        }

        // A leaving replica keeps running, if it can, until its replacement has all data.
        let mut next = known.clone();
        if let Some(lost) = lost
            && let Some(node) = next.replicas.remove(&lost)
        {
            next.leaving.insert(lost, node);
        }
        let others = next.replicas.clone();
        next.replicas = nodes.choose(others.len() + 1, &others, known.group as u16);
        // If no node is free, the volume keeps its assignment, including any lost replica.
        if next.replicas.len() == others.len() {
            return None;
        }

        // The chosen node may be one that an earlier plan had marked as leaving.
        next.leaving.retain(|id, _| !next.replicas.contains_key(id));
        next.stage = Stage::Changing;
        *changes_left = changes_left.saturating_sub(usize::from(!is_changing));
        Some(next)
    }
}

/// A possible move of one replica. The fields are compared in order, and the greatest move is best.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Move {
    /// How many fewer replicas of the volume it shares a zone with afterwards.
    spreads: usize,
    /// How many more replicas the source node has than the target.
    evens: isize,
    volume: Reverse<u16>,
    from: u64,
    to: u64,
}

struct Nodes<'n> {
    by_id: BTreeMap<u64, &'n Candidate>,
    /// The number of replicas on each node.
    load: BTreeMap<u64, usize>,
}

impl<'n> Nodes<'n> {
    fn new(nodes: &'n [Candidate], table: &BTreeMap<u16, Assignment>) -> Self {
        let mut load: BTreeMap<u64, usize> = nodes.iter().map(|node| (node.id, 0)).collect();
        for id in table
            .values()
            .flat_map(|assignment| assignment.replicas.keys())
        {
            *load.entry(*id).or_default() += 1;
        }
        Self {
            by_id: nodes.iter().map(|node| (node.id, node)).collect(),
            load,
        }
    }

    fn is_there(&self, id: u64) -> bool {
        self.by_id.contains_key(&id)
    }

    fn zone(&self, id: u64) -> &'n str {
        self.by_id.get(&id).map_or("", |node| &node.zone)
    }

    /// Adds nodes to `chosen` until there are `count`, or no node is left.
    ///
    /// It prefers the zone with the fewest chosen nodes, and then the node with the fewest
    /// replicas. `salt` differs between volumes, and breaks the remaining ties.
    fn choose(
        &mut self,
        count: usize,
        chosen: &BTreeMap<u64, String>,
        salt: u16,
    ) -> BTreeMap<u64, String> {
        let mut chosen = chosen.clone();
        while chosen.len() < count {
            let in_zone = |zone: &str| chosen.keys().filter(|id| self.zone(**id) == zone).count();
            // Names are compared too, because a node with a new disk has a new ID, and must not get
            // a second replica of the volume.
            let free = self.by_id.values().filter(|node| {
                node.standing == Standing::Active
                    && !chosen.contains_key(&node.id)
                    && !chosen.values().any(|name| *name == node.node)
            });

            // The multiplication scatters the bits of the ID, and the rotation varies the order of
            // the nodes between volumes.
            let next = free.min_by_key(|node| {
                let tie_breaker = node
                    .id
                    .wrapping_mul(0x9E37_79B9_7F4A_7C15)
                    .rotate_left(salt.into());
                (in_zone(&node.zone), self.load[&node.id], tie_breaker)
            });
            let Some(next) = next else {
                break;
            };

            // The other volumes of the same plan must see this replica, or all would pick one node.
            *self.load.entry(next.id).or_default() += 1;
            chosen.insert(next.id, next.node.clone());
        }
        chosen
    }

    /// Moves one replica to a zone with fewer replicas of its volume. Failing that, moves one to a
    /// node with at least two fewer replicas, without crowding any zone.
    fn improve(&self, table: &BTreeMap<u16, Assignment>) -> Option<(u16, Assignment)> {
        // A cordoned node neither gives nor takes a replica, and `repair` empties a draining one.
        let active = self
            .by_id
            .values()
            .filter(|node| node.standing == Standing::Active);
        let mut best = None;
        for (volume, known) in table {
            // The zone of a silent replica is unknown, and its volume needs the other replicas to
            // stay.
            if known.stage != Stage::Settled || !known.replicas.keys().all(|id| self.is_there(*id))
            {
                continue;
            }

            let (sources, targets): (Vec<&Candidate>, Vec<_>) = active
                .clone()
                .copied()
                .partition(|node| known.replicas.contains_key(&node.id));
            for from in sources {
                let in_zone = |zone: &str| {
                    let others = known.replicas.keys().filter(|id| **id != from.id);
                    others.filter(|id| self.zone(**id) == zone).count()
                };
                let crowd = in_zone(&from.zone);
                for to in &targets {
                    // A replica never moves to a zone where it would share the zone with more
                    // replicas of its volume.
                    let Some(spreads) = crowd.checked_sub(in_zone(&to.zone)) else {
                        continue;
                    };
                    let evens = self.load[&from.id] as isize - self.load[&to.id] as isize;
                    // With a difference of one, the two nodes would only swap their loads.
                    if spreads > 0 || evens >= 2 {
                        best = best.max(Some(Move {
                            spreads,
                            evens,
                            volume: Reverse(*volume),
                            from: from.id,
                            to: to.id,
                        }));
                    }
                }
            }
        }

        let Move {
            volume: Reverse(volume),
            from,
            to,
            ..
        } = best?;
        let mut next = table[&volume].clone();
        if let Some(node) = next.replicas.remove(&from) {
            next.leaving.insert(from, node);
        }
        next.replicas.insert(to, self.by_id[&to].node.clone());
        next.stage = Stage::Changing;
        Some((volume, next))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn node(id: u64, zone: &str) -> Candidate {
        Candidate {
            id,
            node: format!("n{id}"),
            zone: zone.into(),
            standing: Standing::Active,
            leads: (0..8).collect(),
        }
    }

    struct World {
        planner: Planner,
        table: BTreeMap<u16, Assignment>,
        now: Duration,
        next: u64,
    }

    impl World {
        fn new() -> Self {
            Self {
                planner: Planner::new(8, 3, 60 * SECOND),
                table: BTreeMap::new(),
                now: Duration::ZERO,
                next: 0,
            }
        }

        /// Plans until nothing changes, and completes each change immediately.
        fn settle(&mut self, nodes: &[Candidate]) {
            for _ in 0..200 {
                for assignment in self.table.values_mut() {
                    *assignment = assignment.settled();
                }
                if self.plan(nodes) == 0 {
                    return;
                }
            }
            panic!("it never ends: {:?}", self.table);
        }

        fn plan(&mut self, nodes: &[Candidate]) -> usize {
            let next = &mut self.next;
            let fresh = || {
                *next += 1;
                *next
            };
            let changes = self.planner.plan(self.now, nodes, &self.table, fresh);
            let count = changes.len();
            self.table.extend(changes);
            count
        }

        fn load(&self, id: u64) -> usize {
            let has = |assignment: &&Assignment| assignment.replicas.contains_key(&id);
            self.table.values().filter(has).count()
        }
    }

    #[test]
    fn volumes_wait_for_enough_nodes_and_are_then_spread_evenly() {
        let mut world = World::new();
        let nodes: Vec<_> = (1..=5).map(|id| node(id, "")).collect();
        assert_eq!(world.plan(&nodes[..2]), 0);
        world.settle(&nodes);
        assert_eq!(world.table.len(), 8);
        for id in 1..=5 {
            assert!((4..=5).contains(&world.load(id)), "{:?}", world.table);
        }
    }

    #[test]
    fn no_zone_has_two_replicas_while_there_are_enough_zones() {
        let mut world = World::new();
        let zones = ["x", "x", "x", "y", "z"];
        let nodes: Vec<_> = (1..).zip(zones).map(|(id, zone)| node(id, zone)).collect();
        world.settle(&nodes);
        for assignment in world.table.values() {
            let zones: BTreeSet<&str> = assignment
                .replicas
                .keys()
                .map(|id| zones[*id as usize - 1])
                .collect();
            assert_eq!(zones.len(), 3, "{assignment:?}");
        }
    }

    #[test]
    fn lost_node_is_replaced_after_a_delay_a_few_volumes_at_a_time() {
        let mut world = World::new();
        let nodes: Vec<_> = (1..=4).map(|id| node(id, "")).collect();
        world.settle(&nodes);
        let before = world.table.clone();
        assert_eq!(world.plan(&nodes[1..]), 0);
        world.now += 59 * SECOND;
        assert_eq!(world.plan(&nodes[1..]), 0);
        assert_eq!(world.table, before);
        world.now += SECOND;
        assert_eq!(world.plan(&nodes[1..]), CHANGES_MAX);
        // The old replicas count as members until the new ones have all data.
        assert!(world.table.values().any(|one| one.leaving.contains_key(&1)));
        world.settle(&nodes[1..]);
        assert_eq!(world.load(1), 0);
        assert!(world.table.values().all(|one| one.replicas.len() == 3));
    }

    #[test]
    fn volumes_without_a_majority_do_not_block_other_repairs() {
        let mut world = World::new();
        let mut nodes: Vec<_> = (1..=5).map(|id| node(id, "")).collect();
        world.settle(&nodes);
        nodes.truncate(3);
        world.plan(&nodes);
        world.now += 60 * SECOND;
        assert_eq!(world.plan(&nodes), CHANGES_MAX);
        // The two volumes that have started to change lose their majority, and stay as they are.
        let is_changing = |(_, one): &(&u16, &Assignment)| one.stage == Stage::Changing;
        let stuck = world.table.iter().filter(is_changing);
        let stuck: BTreeMap<_, _> = stuck.map(|(volume, one)| (*volume, one.clone())).collect();
        for node in &mut nodes {
            node.leads.retain(|volume| !stuck.contains_key(volume));
        }
        while world.plan(&nodes) > 0 {
            let others = world
                .table
                .iter_mut()
                .filter(|(at, _)| !stuck.contains_key(at));
            others.for_each(|(_, one)| *one = one.settled());
        }
        for (volume, one) in &world.table {
            match stuck.get(volume) {
                Some(before) => assert_eq!(one, before),
                None => assert!(one.replicas.keys().eq(&[1, 2, 3]), "{one:?}"),
            }
        }
    }

    #[test]
    fn a_node_that_comes_back_with_another_disk_is_replaced_at_once() {
        let mut world = World::new();
        let mut nodes: Vec<_> = (1..=4).map(|id| node(id, "")).collect();
        world.settle(&nodes);
        nodes[0].id = 9;
        assert!(world.plan(&nodes) > 0);
        world.settle(&nodes);
        assert_eq!(world.load(1), 0);
        assert!(world.load(9) > 0);
    }

    #[test]
    fn a_drained_node_is_emptied_and_a_cordoned_one_gets_nothing() {
        let mut world = World::new();
        let mut nodes: Vec<_> = (1..=4).map(|id| node(id, "")).collect();
        world.settle(&nodes);
        nodes[0].standing = Standing::Draining;
        nodes.push(Candidate {
            standing: Standing::Cordoned,
            ..node(5, "")
        });
        world.settle(&nodes);
        assert_eq!((world.load(1), world.load(5)), (0, 0));
    }

    #[test]
    fn a_new_node_gets_its_share() {
        let mut world = World::new();
        let mut nodes: Vec<_> = (1..=3).map(|id| node(id, "")).collect();
        world.settle(&nodes);
        nodes.push(node(4, ""));
        world.settle(&nodes);
        assert_eq!(world.load(4), 6);
    }

    /// Three nodes in one zone, and one in each of two others.
    fn uneven_zones() -> Vec<Candidate> {
        let zones = (1..).zip(["x", "x", "x", "y", "z"]);
        zones.map(|(id, zone)| node(id, zone)).collect()
    }

    fn assert_spread(world: &World) {
        let loads: Vec<usize> = (1..=5).map(|id| world.load(id)).collect();
        assert_eq!(loads[3..], [8, 8], "{:?}", world.table);
        assert!(
            loads[..3].iter().all(|load| (2..=3).contains(load)),
            "{loads:?}"
        );
    }

    #[test]
    fn replicas_in_one_zone_spread_when_other_zones_appear() {
        let mut world = World::new();
        let nodes = uneven_zones();
        world.settle(&nodes[..3]);
        world.settle(&nodes);
        assert_spread(&world);
    }

    #[test]
    fn returning_zone_gets_its_replicas_back() {
        let mut world = World::new();
        let nodes = uneven_zones();
        world.settle(&nodes);
        world.settle(&nodes[..4]);
        world.now += 60 * SECOND;
        world.settle(&nodes[..4]);
        assert_eq!(world.load(5), 0);
        world.settle(&nodes);
        assert_spread(&world);
    }

    #[test]
    fn no_replica_moves_while_another_of_its_volume_is_silent() {
        let mut world = World::new();
        let nodes = uneven_zones();
        world.settle(&nodes[..3]);
        assert_eq!(world.plan(&nodes[1..]), 0);
    }

    #[test]
    fn replicas_end_up_in_all_zones_for_any_join_order() {
        for seed in 0..200 {
            let mut random = treewarden_base::random::Random::new(seed);
            let mut world = World::new();
            let mut nodes = Vec::new();
            for id in 1..=8 {
                nodes.push(node(id, ["w", "x", "y", "z"][random.below(4)]));
                world.settle(&nodes);
                let zones: BTreeSet<_> = nodes.iter().map(|node| &node.zone).collect();
                for assignment in world.table.values() {
                    let ids = assignment.replicas.keys();
                    let used: BTreeSet<_> = ids.map(|id| &nodes[*id as usize - 1].zone).collect();
                    assert_eq!(used.len(), zones.len().min(3), "seed {seed}");
                }
            }
        }
    }
}
