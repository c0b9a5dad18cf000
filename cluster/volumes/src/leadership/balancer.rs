//! Decides which replica should lead each volume, and when to transfer a volume (sans-I/O).
//!
//! The preferred leaders depend only on the assignment table and on membership, and not on the
//! current leaders. All nodes therefore compute the same result without coordination, and a volume
//! that has reached its preferred leader stays there.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// The delay doubles with each transfer of the same volume, at most this many times.
const DOUBLINGS_MAX: u32 = 6;
/// A volume that has not been transferred for this long gets the initial delay again.
const FORGET_AFTER: Duration = Duration::from_secs(15 * 60);

/// The input from which the preferred leaders follow.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct View {
    /// The replica IDs of each volume. All replicas on one node have the same ID.
    pub(super) replicas: BTreeMap<u16, Vec<u64>>,
    /// The IDs on nodes that are reachable and accept new work.
    pub(super) eligible: BTreeSet<u64>,
}

/// The decisions of one node.
#[derive(Debug, Default)]
pub(super) struct Balancer {
    me: u64,
    delay: Duration,
    view: View,
    preferred: BTreeMap<u16, u64>,
    /// For each volume that this node leads but should not: the preferred leader, and since when.
    misplaced: BTreeMap<u16, (u64, Duration)>,
    /// How often this node has transferred each volume recently, and when it last did.
    transfers: BTreeMap<u16, (u32, Duration)>,
}

impl Balancer {
    /// Creates a balancer that transfers a volume once it has been misplaced for `delay`.
    pub(super) fn new(me: u64, delay: Duration) -> Self {
        Self {
            me,
            delay,
            ..Self::default()
        }
    }

    /// Returns a volume to transfer now, and its next leader. `led` lists the volumes that this
    /// node leads. If the caller cannot transfer the volume, it is returned again after the delay.
    pub(super) fn poll(
        &mut self,
        now: Duration,
        view: View,
        led: &BTreeSet<u16>,
    ) -> Option<(u16, u64)> {
        if view != self.view {
            self.preferred = preferred_leaders(&view);
            self.view = view;
        }
        self.transfers.retain(|_, (_, at)| now - *at < FORGET_AFTER);
        let misplaced = led.iter().filter_map(|volume| {
            let to = *self.preferred.get(volume).filter(|to| **to != self.me)?;
            let known = self.misplaced.get(volume).filter(|(known, _)| *known == to);
            Some((*volume, known.copied().unwrap_or((to, now))))
        });
        self.misplaced = misplaced.collect();
        let (volume, (to, since)) = self.misplaced.iter_mut().find(|(volume, (_, since))| {
            let count = self.transfers.get(volume).map_or(0, |(count, _)| *count);
            now - *since >= self.delay * (1 << count.min(DOUBLINGS_MAX))
        })?;
        *since = now;
        Some((*volume, *to))
    }

    /// Returns the volumes that this node should lead, as of the last poll.
    pub(super) fn own(&self) -> impl Iterator<Item = u16> {
        let own = self.preferred.iter().filter(|(_, id)| **id == self.me);
        own.map(|(volume, _)| *volume)
    }

    /// Records a transfer. A preferred leader that keeps losing the volume gets it ever less often.
    pub(super) fn transferred(&mut self, now: Duration, volume: u16) {
        let (count, at) = self.transfers.entry(volume).or_default();
        *count += 1;
        *at = now;
    }
}

/// The volumes that each replica ID leads.
type Leaders = BTreeMap<u64, BTreeSet<u16>>;

/// Returns the most even assignment of volumes to eligible replicas.
///
/// It starts from the assignment for all replicas, so that the loss of a node mostly moves the
/// volumes of that node. A volume without an eligible replica has no preferred leader.
fn preferred_leaders(view: &View) -> BTreeMap<u16, u64> {
    let mut leaders = Leaders::new();
    for volume in view.replicas.keys() {
        assign(&mut leaders, view, *volume, |_| true);
    }
    let mut orphans = Vec::new();
    leaders.retain(|id, led| {
        let is_eligible = view.eligible.contains(id);
        if !is_eligible {
            orphans.extend(led.iter().copied());
        }
        is_eligible
    });
    for volume in orphans {
        assign(&mut leaders, view, volume, |id| view.eligible.contains(&id));
    }
    let pairs = leaders
        .iter()
        .flat_map(|(id, led)| led.iter().map(|volume| (*volume, *id)));
    pairs.collect()
}

/// Adds a volume so that the assignment stays optimal.
///
/// A replica can take the volume and pass one of its own volumes on, and so on. A breadth-first
/// search finds the shortest such chain that ends at the least loaded replica.
fn assign(leaders: &mut Leaders, view: &View, volume: u16, is_eligible: impl Fn(u64) -> bool) {
    let load = |id: u64| leaders.get(&id).map_or(0, BTreeSet::len);
    // For each replica that was reached: the volume that it would take, and from which replica.
    let mut takes: BTreeMap<u64, (u16, Option<u64>)> = BTreeMap::new();
    let mut queue = VecDeque::from([(volume, None)]);
    let mut end = None;
    while let Some((volume, from)) = queue.pop_front() {
        for &id in &view.replicas[&volume] {
            if is_eligible(id) && !takes.contains_key(&id) {
                takes.insert(id, (volume, from));
                end = end.filter(|end| load(*end) <= load(id)).or(Some(id));
                let led = leaders.get(&id).into_iter().flatten();
                queue.extend(led.map(|volume| (*volume, Some(id))));
            }
        }
    }
    while let Some(id) = end {
        let (volume, from) = takes[&id];
        leaders.entry(id).or_default().insert(volume);
        if let Some(from) = from {
            leaders.entry(from).or_default().remove(&volume);
        }
        end = from;
    }
}

#[cfg(test)]
mod tests {
    use treewarden_base::random::Random;
    use treewarden_test_support::seeds::for_seeds;

    use super::*;
    use crate::planner::{Candidate, Planner, Standing};

    const SECOND: Duration = Duration::from_secs(1);

    /// Returns the view of a cluster whose replicas the planner has placed.
    fn planned(volumes: u16, nodes: u64, random: &mut Random) -> View {
        let candidate = |number| Candidate {
            id: random.next_u64(),
            node: format!("n{number}"),
            zone: String::new(),
            standing: Standing::Active,
            leads: BTreeSet::new(),
        };
        let nodes: Vec<_> = (0..nodes).map(candidate).collect();
        let plan = Planner::new(volumes, 3, SECOND).plan(SECOND, &nodes, &BTreeMap::new(), || 1);
        let replicas = plan
            .into_iter()
            .map(|(volume, one)| (volume, one.replicas.into_keys().collect()));
        View {
            replicas: replicas.collect(),
            eligible: nodes.iter().map(|node| node.id).collect(),
        }
    }

    fn loads(view: &View, leaders: &BTreeMap<u16, u64>) -> Vec<usize> {
        let load = |id| leaders.values().filter(|leader| *leader == id).count();
        let mut loads: Vec<_> = view.eligible.iter().map(load).collect();
        loads.sort_unstable();
        loads
    }

    #[test]
    fn leadership_becomes_even_with_at_most_one_transfer_per_volume() {
        for_seeds(40, |seed| {
            let mut random = Random::new(seed);
            let view = planned(
                [4, 16, 48][random.below(3)],
                3 + random.up_to(9),
                &mut random,
            );
            // The same node wins every election that it can.
            let first = view.replicas.iter().map(|(volume, ids)| (*volume, ids[0]));
            let mut leaders: BTreeMap<u16, u64> = first.collect();
            let balancers = view
                .eligible
                .iter()
                .map(|id| Balancer::new(*id, 5 * SECOND));
            let mut balancers: Vec<_> = balancers.collect();
            let mut moved = BTreeSet::new();
            for now in (0..60).map(|seconds| seconds * SECOND) {
                for balancer in &mut balancers {
                    let led = leaders.iter().filter(|(_, id)| **id == balancer.me);
                    let led = led.map(|(volume, _)| *volume).collect();
                    if let Some((volume, to)) = balancer.poll(now, view.clone(), &led) {
                        assert!(view.replicas[&volume].contains(&to));
                        assert!(moved.insert(volume), "volume {volume} moves twice");
                        leaders.insert(volume, to);
                        balancer.transferred(now, volume);
                    }
                }
            }
            let loads = loads(&view, &leaders);
            assert!(loads[loads.len() - 1] - loads[0] <= 1, "{loads:?}");
        });
    }

    #[test]
    fn the_loss_of_one_of_three_nodes_moves_only_its_volumes() {
        let mut view = planned(16, 3, &mut Random::new(1));
        let before = preferred_leaders(&view);
        let lost = *view.eligible.first().unwrap();
        view.eligible.remove(&lost);
        let after = preferred_leaders(&view);
        assert_eq!(loads(&view, &after), [8, 8]);
        assert!(
            before
                .iter()
                .all(|(volume, id)| *id == lost || after[volume] == *id)
        );
        view.eligible.clear();
        assert_eq!(preferred_leaders(&view), BTreeMap::new());
    }

    #[test]
    fn a_chain_of_volumes_reaches_a_distant_node() {
        let view = View {
            replicas: [(0, vec![2, 3]), (1, vec![1, 2]), (2, vec![1])].into(),
            eligible: [1, 2, 3].into(),
        };
        assert_eq!(preferred_leaders(&view), [(0, 3), (1, 2), (2, 1)].into());
    }

    /// Returns the seconds at which node 2 transfers a volume that always comes back to it.
    fn transfers(seconds: u32, is_eligible: fn(u32) -> bool) -> Vec<u32> {
        let mut balancer = Balancer::new(2, 5 * SECOND);
        let transfers = (0..seconds).filter(|&second| {
            let view = View {
                replicas: [(0, vec![1, 2])].into(),
                eligible: [if is_eligible(second) { 1 } else { 2 }, 2].into(),
            };
            let due = balancer.poll(second * SECOND, view, &[0].into());
            due.inspect(|_| balancer.transferred(second * SECOND, 0))
                .is_some()
        });
        transfers.collect()
    }

    #[test]
    fn a_node_that_keeps_losing_a_volume_gets_it_ever_less_often() {
        assert_eq!(
            transfers(1000, |_| true),
            [5, 15, 35, 75, 155, 315, 635, 955]
        );
    }

    #[test]
    fn a_flapping_node_gets_no_volume() {
        assert_eq!(transfers(1000, |second| second % 5 > 0), [0; 0]);
    }
}
