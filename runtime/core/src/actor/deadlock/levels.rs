//! An incremental topological order, which proves without a search that an edge is in no cycle.
//!
//! Each node has a level, and **no edge leads to a higher level**. All nodes of a cycle therefore have
//! the same level, and an edge that descends is in no cycle. Removing an edge keeps this invariant.
//!
//! If a new edge does not descend, either its end is lowered or its start is raised, together with
//! the nodes that are in the way. Both moves are tried with a budget of steps that doubles, so the
//! cheaper one determines the cost. A move also leaves a gap in proportion to its budget, which
//! spares the next edges from moving the same nodes again.

use std::collections::{BTreeMap, BinaryHeap};

/// The budget of the first attempt to move a node.
const FIRST_BUDGET: i64 = 8;

/// The levels of the nodes of a directed graph. A node exists while it has an edge.
pub(super) struct Levels<N> {
    nodes: BTreeMap<N, Node<N>>,
}

struct Node<N> {
    level: i64,
    /// The number of edges to each successor.
    below: BTreeMap<N, usize>,
    /// The number of edges from each predecessor.
    above: BTreeMap<N, usize>,
}

#[derive(Clone, Copy)]
enum Direction {
    Down,
    Up,
}

/// How the ends of an edge must lie after a move.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Slope {
    Descending,
    Flat,
}

/// Why an attempt to move a node has changed nothing.
enum Obstacle {
    Budget,
    /// The other end of the edge would have to move too.
    Cycle,
}

impl<N> Default for Levels<N> {
    fn default() -> Self {
        Self {
            nodes: BTreeMap::new(),
        }
    }
}

impl<N: Copy + Ord> Levels<N> {
    /// Returns the level of a node, or `None` if it has no edge.
    pub(super) fn of(&self, node: N) -> Option<i64> {
        Some(self.nodes.get(&node)?.level)
    }

    pub(super) fn has_edge_to(&self, node: N) -> bool {
        let node = self.nodes.get(&node);
        node.is_some_and(|node| !node.above.is_empty())
    }

    pub(super) fn add_edge(&mut self, from: N, to: N) {
        let above_end = self.of(to).map_or(0, |level| level + 1);
        let start = self.node_or_new(from, above_end);
        let below_start = start.level - 1;
        *start.below.entry(to).or_default() += 1;
        let end = self.node_or_new(to, below_start);
        *end.above.entry(from).or_default() += 1;

        if !self.make_descend(from, to) && self.of(from) < self.of(to) {
            self.move_an_end(from, to, Slope::Flat);
        }
    }

    /// Removes an edge, which must exist.
    pub(super) fn remove_edge(&mut self, from: N, to: N) {
        for (end, direction, other) in [(from, Direction::Down, to), (to, Direction::Up, from)] {
            let node = self.nodes.get_mut(&end).expect("the edge exists");
            let edges = match direction {
                Direction::Down => &mut node.below,
                Direction::Up => &mut node.above,
            };
            match edges.get_mut(&other) {
                Some(count) if *count > 1 => *count -= 1,
                _ => drop(edges.remove(&other)),
            }
            if node.below.is_empty() && node.above.is_empty() {
                self.nodes.remove(&end);
            }
        }
    }

    /// Makes an existing edge descend. Returns `false` if that is impossible, because the edge is in
    /// a cycle.
    pub(super) fn make_descend(&mut self, from: N, to: N) -> bool {
        self.of(from) > self.of(to) || (from != to && self.move_an_end(from, to, Slope::Descending))
    }

    fn node_or_new(&mut self, node: N, level: i64) -> &mut Node<N> {
        self.nodes.entry(node).or_insert_with(|| Node {
            level,
            below: BTreeMap::new(),
            above: BTreeMap::new(),
        })
    }

    /// Moves the cheaper end of an edge. Returns `false` if a cycle prevents that slope.
    fn move_an_end(&mut self, from: N, to: N, slope: Slope) -> bool {
        let mut budget = FIRST_BUDGET;
        loop {
            for (end, direction, other) in [(to, Direction::Down, from), (from, Direction::Up, to)]
            {
                match self.plan_move(end, direction, other, slope, budget) {
                    Ok(positions) => {
                        for (node, position) in positions {
                            self.node_or_new(node, 0).level = direction.position(position);
                        }
                        return true;
                    }
                    Err(Obstacle::Cycle) => return false,
                    Err(Obstacle::Budget) => {}
                }
            }
            budget *= 2;
        }
    }

    /// Returns the new [positions](Direction::position) of `end` and of the nodes that it pushes
    /// ahead, if `end` moves to or past `other`. Each edge that it follows costs one step of `budget`.
    fn plan_move(
        &self,
        end: N,
        direction: Direction,
        other: N,
        slope: Slope,
        budget: i64,
    ) -> Result<BTreeMap<N, i64>, Obstacle> {
        let old_position = |node| direction.position(self.nodes[&node].level);
        let gap = if slope == Slope::Flat {
            0
        } else {
            budget / FIRST_BUDGET
        };
        let mut positions = BTreeMap::from([(end, old_position(other) - gap)]);

        // In the old order, a node comes after all those that push it, except within a cycle.
        let mut pushed = BinaryHeap::from([(old_position(end), end)]);
        let mut steps = 0;
        while let Some((old, node)) = pushed.pop() {
            while pushed.peek() == Some(&(old, node)) {
                pushed.pop();
            }

            let new = positions[&node];
            for &next in direction.ahead_of(&self.nodes[&node]).keys() {
                steps += 1;
                if steps > budget {
                    return Err(Obstacle::Budget);
                }

                // An edge that has descended keeps doing so, unless it may be in the new cycle.
                let next_old = old_position(next);
                let limit = new - i64::from(slope == Slope::Descending && next_old < old);
                if *positions.get(&next).unwrap_or(&next_old) <= limit {
                    continue;
                }
                if next == other {
                    return Err(Obstacle::Cycle);
                }
                positions.insert(next, limit);
                pushed.push((next_old, next));
            }
        }
        Ok(positions)
    }
}

impl Direction {
    /// Converts a level to a number that falls in this direction, or such a number back to a level.
    fn position(self, level: i64) -> i64 {
        match self {
            Self::Down => level,
            Self::Up => -level,
        }
    }

    fn ahead_of<N>(self, node: &Node<N>) -> &BTreeMap<N, usize> {
        match self {
            Self::Down => &node.below,
            Self::Up => &node.above,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{cell::Cell, cmp::Ordering};

    use treewarden_base::random::Random;

    use super::*;

    type Edges = Vec<(usize, usize)>;

    fn leads(edges: &Edges, from: usize, to: usize) -> bool {
        let mut reached = vec![from];
        let mut visited = 0;
        while let Some(&node) = reached.get(visited) {
            visited += 1;
            for &(start, end) in edges {
                if start == node && !reached.contains(&end) {
                    reached.push(end);
                }
            }
        }
        reached.contains(&to)
    }

    #[test]
    fn no_edge_ascends_and_only_those_of_cycles_stay_flat() {
        for seed in 0..100 {
            let mut random = Random::new(seed);
            let nodes = 2 + random.below(40);
            let mut levels = Levels::default();
            let mut edges = Edges::new();
            for _ in 0..150 {
                if random.below(2 * nodes) < edges.len() {
                    let (from, to) = edges.swap_remove(random.below(edges.len()));
                    levels.remove_edge(from, to);
                } else {
                    let (from, to) = (random.below(nodes), random.below(nodes));
                    edges.push((from, to));
                    levels.add_edge(from, to);
                }

                if let Some(&(from, to)) = edges.get(random.below(nodes)) {
                    let is_in_cycle = leads(&edges, to, from);
                    assert_eq!(levels.make_descend(from, to), !is_in_cycle, "seed {seed}");
                }
                for &(from, to) in &edges {
                    assert!(levels.of(from) >= levels.of(to), "seed {seed}");
                }
            }

            for (from, to) in edges {
                levels.remove_edge(from, to);
            }
            assert!(levels.nodes.is_empty(), "seed {seed}");
        }
    }

    thread_local! {
        static COMPARISONS: Cell<u64> = const { Cell::new(0) };
    }

    /// A node that counts its comparisons, of which each step makes some.
    #[derive(Clone, Copy, PartialEq, Eq)]
    struct Counted(usize);

    impl Ord for Counted {
        fn cmp(&self, other: &Self) -> Ordering {
            COMPARISONS.set(COMPARISONS.get() + 1);
            self.0.cmp(&other.0)
        }
    }

    impl PartialOrd for Counted {
        fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
            Some(self.cmp(other))
        }
    }

    /// Returns graphs without a cycle, whose numbers of edges are in proportion to `size`.
    fn shapes(size: usize) -> Vec<(&'static str, Edges)> {
        let (hub, second_hub) = (9 * size, 9 * size + 1);
        let each = |edges: &dyn Fn(usize) -> Edges| (0..size).flat_map(edges).collect::<Edges>();
        let callers = each(&|n| vec![(4 * size + n, hub)]);
        let workers = each(&|n| vec![(second_hub, 2 * size + n)]);
        let around_hubs = |between| [callers.clone(), workers.clone(), between].concat();

        let layers = |width: usize| {
            let mut random = Random::new(1);
            let edges = (0..3 * size).map(|edge| {
                let next_layer = (edge / 3 / width + 1) * width;
                (edge / 3, next_layer + random.below(width))
            });
            edges.collect()
        };
        let relays = each(&|n| vec![(hub, n), (n, 3 * size + n), (3 * size + n, second_hub)]);
        let ladder = each(&|n| vec![(hub, n), (n, second_hub), (n, n + 1)]);
        vec![
            ("chain", each(&|n| vec![(n, n + 1)])),
            ("relays between hubs", around_hubs(relays)),
            ("chain between hubs", around_hubs(ladder)),
            ("wide layers", layers(size / 8)),
            ("square layers", layers(size.isqrt())),
            ("narrow layers", layers(4)),
        ]
    }

    #[test]
    fn work_is_not_quadratic_for_any_shape_or_order() {
        let comparisons = |mut edges: Edges, order: &str| {
            match order {
                "forward" => {}
                "backward" => edges.reverse(),
                _ => Random::new(2).shuffle(&mut edges),
            }
            COMPARISONS.set(0);
            let mut levels = Levels::default();
            for (from, to) in edges {
                levels.add_edge(Counted(from), Counted(to));
            }
            COMPARISONS.get()
        };

        // Eight times the size would take 64 times as long if the work were quadratic.
        for ((shape, small), (_, large)) in shapes(128).into_iter().zip(shapes(1024)) {
            for order in ["forward", "backward", "random"] {
                let small = comparisons(small.clone(), order);
                let large = comparisons(large.clone(), order);
                assert!(large < 32 * small, "{shape}, {order}: {small}, {large}");
            }
        }
    }
}
