//! The wait-for graph: who waits for whom, and which waits form a cycle. It has no side effects.
//!
//! Most waits are in no cycle, and each probe and each snapshot asks again. The [levels](super::levels)
//! of the waiters answer that without a search, and confine any other search to one level.

use std::{
    collections::{BTreeMap, HashMap, HashSet, VecDeque},
    ops::RangeInclusive,
    sync::Arc,
};

use super::levels::Levels;
use crate::message::scope::Waiter;

/// Identifies a wait. The waits of one waiter sort in the order in which they were added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct WaitId {
    pub(super) waiter: Waiter,
    number: u64,
}

/// The waiters that can end a wait. One of them is enough.
#[derive(Clone, Debug)]
pub(super) enum Awaited {
    /// The handlers of the actors with these addresses. Waits that share the list also share its edges.
    Actors(Arc<[usize]>),
    /// The tasks of an actor from the number `first` on, of which `count` run.
    Tasks {
        actor: usize,
        first: u64,
        count: usize,
    },
}

/// A node of the levels. It may stand for several waiters, so that each wait is a single edge.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Node {
    Handler(usize),
    /// All tasks of an actor.
    Tasks(usize),
    /// The list of actors at this memory address. It has an edge to each of them.
    List(usize),
}

impl Node {
    fn of(waiter: Waiter) -> Self {
        match waiter {
            Waiter::Actor(actor) => Self::Handler(actor),
            Waiter::Task { actor, .. } => Self::Tasks(actor),
        }
    }
}

impl Awaited {
    /// Returns the node at which the wait ends, and the actors to which that node leads as a list.
    fn node(&self) -> (Node, &[usize]) {
        match self {
            Self::Actors(actors) => match **actors {
                [actor] => (Node::Handler(actor), &[]),
                _ => (Node::List(Arc::as_ptr(actors).addr()), actors),
            },
            Self::Tasks { actor, .. } => (Node::Tasks(*actor), &[]),
        }
    }
}

struct Edge<T> {
    awaited: Awaited,
    details: T,
}

/// The reported waits of one system. `T` has the details of a wait, which the graph does not read.
pub(super) struct WaitGraph<T> {
    edges: BTreeMap<WaitId, Edge<T>>,
    levels: Levels<Node>,
    added: u64,
}

impl<T> Default for WaitGraph<T> {
    fn default() -> Self {
        Self {
            edges: BTreeMap::new(),
            levels: Levels::default(),
            added: 0,
        }
    }
}

impl<T> WaitGraph<T> {
    pub(super) fn add(&mut self, waiter: Waiter, awaited: Awaited, details: T) -> WaitId {
        let number = self.added;
        self.added += 1;

        let (end, listed) = awaited.node();
        if !self.levels.has_edge_to(end) {
            for actor in listed {
                self.levels.add_edge(end, Node::Handler(*actor));
            }
        }
        self.levels.add_edge(Node::of(waiter), end);

        let id = WaitId { waiter, number };
        self.edges.insert(id, Edge { awaited, details });
        id
    }

    pub(super) fn remove(&mut self, id: WaitId) -> Option<T> {
        let edge = self.edges.remove(&id)?;
        let (end, listed) = edge.awaited.node();
        self.levels.remove_edge(Node::of(id.waiter), end);
        if !self.levels.has_edge_to(end) {
            for actor in listed {
                self.levels.remove_edge(end, Node::Handler(*actor));
            }
        }
        Some(edge.details)
    }

    /// Returns the details of a wait, which must be in the graph.
    pub(super) fn get(&self, id: WaitId) -> &T {
        &self.edges[&id].details
    }

    /// Returns the details of a wait, which must be in the graph.
    pub(super) fn get_mut(&mut self, id: WaitId) -> &mut T {
        let edge = self.edges.get_mut(&id);
        &mut edge.expect("the wait is in the graph").details
    }

    pub(super) fn contains(&self, id: WaitId) -> bool {
        self.edges.contains_key(&id)
    }

    pub(super) fn waits_of(&self, waiter: Waiter) -> impl Iterator<Item = WaitId> {
        self.waits_between(waiter, waiter)
    }

    fn waits_between(&self, first: Waiter, last: Waiter) -> impl Iterator<Item = WaitId> {
        let id = |waiter, number| WaitId { waiter, number };
        let edges = self.edges.range(id(first, 0)..=id(last, u64::MAX));
        edges.map(|(id, _)| *id)
    }

    /// Returns a shortest cycle that begins with `first`. Each of its waits is for the waiter of the
    /// next one. The search ignores the waits for which `is_blocking` returns `false`.
    ///
    /// A wait that several waiters can end is part of a cycle only if all of them lead back to it.
    pub(super) fn cycle_from(
        &mut self,
        first: WaitId,
        is_blocking: &dyn Fn(&T) -> bool,
    ) -> Option<Vec<WaitId>> {
        // The edge may be flat only because of a cycle that has since ended.
        let start = Node::of(first.waiter);
        let (end, _) = self.edges[&first].awaited.node();
        if self.levels.make_descend(start, end) {
            return None;
        }

        let mut search = Search {
            graph: self,
            level: self.levels.of(start),
            is_blocking,
            excluded: HashSet::new(),
        };

        // Each round excludes a wait that can still end, so the loop is finite.
        while search.follows(first) {
            let mut cycle = vec![first];
            let goal = HashSet::from([first.waiter]);
            cycle.extend(search.path(&self.awaited_by(first), &goal)?);
            match cycle.iter().find(|wait| !search.is_closed(**wait)) {
                Some(open) => search.excluded.insert(*open),
                None => return Some(cycle),
            };
        }
        None
    }

    /// Returns the waiters in `start`, and all those that they wait for, also through others.
    ///
    /// The search calls `follows` for each wait that it reaches, and ignores it if that returns `false`.
    pub(super) fn reach_of(
        &self,
        start: Vec<RangeInclusive<Waiter>>,
        follows: &mut dyn FnMut(&T) -> bool,
    ) -> Vec<RangeInclusive<Waiter>> {
        let mut reached = Vec::new();
        let mut visited = HashSet::new();
        let mut unvisited = start;
        while let Some(waiters) = unvisited.pop() {
            if !visited.insert(*waiters.start()) {
                continue;
            }
            for wait in self.waits_between(*waiters.start(), *waiters.end()) {
                match self.edges[&wait].awaited {
                    _ if !follows(self.get(wait)) => {}
                    Awaited::Actors(ref actors) => {
                        for actor in actors.iter() {
                            unvisited.push(Waiter::handler_of(*actor));
                        }
                    }
                    Awaited::Tasks { actor, first, .. } => {
                        unvisited.push(Waiter::tasks_of(actor, first));
                    }
                }
            }
            reached.push(waiters);
        }
        reached
    }

    /// Returns the waiters that can end a wait. Returns none if one of them is known not to wait.
    fn awaited_by(&self, id: WaitId) -> Vec<Waiter> {
        match self.edges[&id].awaited {
            Awaited::Actors(ref actors) => actors.iter().copied().map(Waiter::Actor).collect(),
            Awaited::Tasks {
                actor,
                first,
                count,
            } => {
                // The graph knows only the tasks that wait.
                let task = |number| Waiter::Task { actor, number };
                let waits = self.waits_between(task(first), task(u64::MAX));
                let mut tasks: Vec<_> = waits.map(|wait| wait.waiter).collect();
                tasks.dedup();
                if tasks.len() < count {
                    tasks.clear();
                }
                tasks
            }
        }
    }
}

struct Search<'a, T> {
    graph: &'a WaitGraph<T>,
    /// The level of the first waiter, which no cycle through it leaves.
    level: Option<i64>,
    is_blocking: &'a dyn Fn(&T) -> bool,
    /// The waits that a waiter outside the cycle can end.
    excluded: HashSet<WaitId>,
}

impl<T> Search<'_, T> {
    fn follows(&self, wait: WaitId) -> bool {
        let edge = &self.graph.edges[&wait];
        let (end, _) = edge.awaited.node();
        self.graph.levels.of(end) == self.level
            && !self.excluded.contains(&wait)
            && (self.is_blocking)(&edge.details)
    }

    /// Returns whether every waiter that can end this wait depends on the wait's own waiter.
    fn is_closed(&self, wait: WaitId) -> bool {
        let awaited = self.graph.awaited_by(wait);
        // The caller has already found the path of a single waiter.
        if awaited.len() == 1 {
            return true;
        }

        // Every waiter on a path leads back as well, so later searches can stop there.
        let mut leading_back = HashSet::from([wait.waiter]);
        for other in awaited {
            let Some(path) = self.path(&[other], &leading_back) else {
                return false;
            };
            leading_back.extend(path.iter().map(|step| step.waiter));
        }
        true
    }

    /// Returns the waits on a shortest path from one of `starts` to one of `goals`, by breadth-first
    /// search.
    fn path(&self, starts: &[Waiter], goals: &HashSet<Waiter>) -> Option<Vec<WaitId>> {
        let mut reached_by: HashMap<Waiter, Option<WaitId>> =
            starts.iter().map(|start| (*start, None)).collect();
        let mut queue: VecDeque<Waiter> = starts.iter().copied().collect();
        let mut found = starts.iter().copied().find(|start| goals.contains(start));

        let goal = loop {
            if let Some(goal) = found {
                break goal;
            }
            let waits = self.graph.waits_of(queue.pop_front()?);
            for wait in waits.filter(|wait| self.follows(*wait)) {
                for next in self.graph.awaited_by(wait) {
                    reached_by.entry(next).or_insert_with(|| {
                        queue.push_back(next);
                        Some(wait)
                    });
                    found = found.or(goals.get(&next).copied());
                }
            }
        };

        let backward = std::iter::successors(reached_by[&goal], |wait| reached_by[&wait.waiter]);
        let mut path: Vec<_> = backward.collect();
        path.reverse();
        Some(path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::hash::mix;

    /// The details say whether a wait is blocking.
    type Graph = WaitGraph<bool>;

    fn wait(graph: &mut Graph, actor: usize, targets: &[usize]) -> WaitId {
        graph.add(Waiter::Actor(actor), Awaited::Actors(targets.into()), true)
    }

    fn cycle(graph: &mut Graph, first: WaitId) -> Option<Vec<WaitId>> {
        graph.cycle_from(first, &|is_blocking| *is_blocking)
    }

    #[test]
    fn cycle_of_any_length_is_found_from_each_of_its_waits() {
        let mut graph = Graph::default();
        let mut ring: Vec<_> = (0..10_000)
            .map(|actor| wait(&mut graph, actor, &[(actor + 1) % 10_000]))
            .collect();
        let incoming = wait(&mut graph, 20_000, &[5]);
        let outgoing = wait(&mut graph, 5, &[30_000]);

        ring.rotate_left(77);
        assert_eq!(cycle(&mut graph, ring[0]).as_ref(), Some(&ring));
        assert_eq!(cycle(&mut graph, incoming), None);
        assert_eq!(cycle(&mut graph, outgoing), None);
        *graph.get_mut(ring[9]) = false;
        assert_eq!(cycle(&mut graph, ring[0]), None);
    }

    #[test]
    fn wait_for_tasks_is_in_a_cycle_only_if_every_task_is() {
        let mut graph = Graph::default();
        let mut task_waits = |number, target| {
            let task = Waiter::Task { actor: 1, number };
            graph.add(task, Awaited::Actors([target].into()), true)
        };
        let first_task = task_waits(0, 2);
        let second_task = task_waits(1, 3);
        let back = wait(&mut graph, 2, &[1]);
        let tasks = |count| Awaited::Tasks {
            actor: 1,
            first: 0,
            count,
        };
        let three_tasks = graph.add(Waiter::Actor(1), tasks(3), true);
        let two_tasks = graph.add(Waiter::Actor(1), tasks(2), true);
        assert_eq!(cycle(&mut graph, back), None, "actor 3 can end a task");

        wait(&mut graph, 3, &[2]);
        assert_eq!(
            cycle(&mut graph, back),
            Some(vec![back, two_tasks, first_task])
        );
        assert_eq!(
            cycle(&mut graph, three_tasks),
            None,
            "a third task is running"
        );
        graph.remove(second_task);
        assert_eq!(cycle(&mut graph, back), None);
    }

    /// A search from each task through all tasks of the other actor would take many minutes.
    #[test]
    fn cycle_through_many_tasks_of_two_actors_is_found() {
        let count = 20_000;
        let mut graph = Graph::default();
        let [first, _] = [(1, 2), (2, 1)].map(|(actor, other)| {
            for number in 0..count as u64 {
                let task = Waiter::Task { actor, number };
                graph.add(task, Awaited::Actors([other].into()), true);
            }
            let tasks = Awaited::Tasks {
                actor,
                first: 0,
                count,
            };
            graph.add(Waiter::Actor(actor), tasks, true)
        });

        assert_eq!(cycle(&mut graph, first).map(|cycle| cycle.len()), Some(4));
    }

    #[test]
    fn waits_without_a_cycle_are_not_searched() {
        let (hub, second_hub) = (10_000, 10_001);
        let workers: Arc<[usize]> = (3000..4000).collect();
        let mut graph = Graph::default();
        let mut waits = Vec::new();
        for number in 0..1000 {
            waits.push(wait(&mut graph, number, &[hub]));
            waits.push(wait(&mut graph, hub, &[1000 + number]));
            waits.push(wait(&mut graph, 1000 + number, &[second_hub]));
            waits.push(wait(&mut graph, second_hub, &[2000 + number]));
            let producer = Waiter::Actor(2000 + number);
            waits.push(graph.add(producer, Awaited::Actors(workers.clone()), true));
        }

        // A cycle beside them, and one through them that has ended, make no difference.
        wait(&mut graph, 3000, &[3001]);
        wait(&mut graph, 3001, &[3000]);
        let closing = wait(&mut graph, second_hub, &[0]);
        assert_eq!(cycle(&mut graph, closing).map(|cycle| cycle.len()), Some(4));
        graph.remove(closing);

        for wait in waits {
            let found = graph.cycle_from(wait, &|_| panic!("a search has started"));
            assert_eq!(found, None);
        }
    }

    #[test]
    fn only_real_cycles_are_found_and_breaking_them_leaves_no_deadlock() {
        for seed in 0..300_u64 {
            let mut random = (1..).map(|turn| mix(mix(seed) ^ turn) as usize);
            let mut draw = |below: usize| random.next().expect("there is no end") % below;
            let actors = 2 + draw(12);
            let mut graph = Graph::default();

            // As in the detector, each new wait is searched, and one wait of its cycle is released.
            for _ in 0..draw(50) {
                let mut known = graph.edges.keys();
                if let Some(&ended) = known.nth(draw(40)) {
                    graph.remove(ended);
                }

                let targets: Vec<_> = (0..1 + draw(4) / 3).map(|_| draw(actors)).collect();
                let added = wait(&mut graph, draw(actors), &targets);
                while let Some(found) = cycle(&mut graph, added) {
                    for (position, wait) in found.iter().enumerate() {
                        let next = found[(position + 1) % found.len()].waiter;
                        assert!(*graph.get(*wait), "seed {seed}");
                        assert!(graph.awaited_by(*wait).contains(&next), "seed {seed}");
                    }
                    *graph.get_mut(found[draw(found.len())]) = false;
                }
                assert_eq!(deadlocked(&graph), [], "seed {seed}");
            }
        }
    }

    /// Returns the waits that never end, by repeatedly removing each one that a free actor can end.
    fn deadlocked(graph: &Graph) -> Vec<WaitId> {
        let mut left: Vec<_> = graph.edges.keys().copied().collect();
        left.retain(|wait| *graph.get(*wait));
        loop {
            let blocked: HashSet<_> = left.iter().map(|wait| wait.waiter).collect();
            let before = left.len();
            left.retain(|wait| {
                graph
                    .awaited_by(*wait)
                    .iter()
                    .all(|other| blocked.contains(other))
            });
            if left.len() == before {
                return left;
            }
        }
    }
}
