//! Selects the groups that get their own series: the largest at the first reading, then new ones.
//!
//! A group keeps its series permanently, because moving its counts would corrupt two series.
//! Supervisors add the counts of removed children to their group, so counters do not decrease. If
//! one still does (beyond 64 groups under removed children), its last value is kept.

use std::{cmp::Reverse, collections::HashMap, sync::Arc};

use treewarden_runtime::{NodeReading, Slice, Totals, group_of};

use super::GroupReading;

/// The maximum number of named groups. With `other`, there are 30 groups.
const NAMED_MAX: usize = 29;

/// The name of the group that combines all remaining groups.
const OTHER: &str = "other";

/// The groups of one reading, without a limit.
#[derive(Default)]
pub(super) struct Found(HashMap<Arc<str>, GroupReading>);

impl Found {
    pub(super) fn add(&mut self, slice: &Slice) {
        let group = self.group(&group_of(&slice.path));
        for node in &slice.nodes {
            add_node(group, node);
        }
        group.totals += slice.left;
        for (name, totals) in slice.left_below.iter() {
            self.group(name).totals += *totals;
        }
    }

    fn group(&mut self, name: &str) -> &mut GroupReading {
        if !self.0.contains_key(name) {
            let name: Arc<str> = name.into();
            let group = GroupReading::new(name.clone());
            self.0.insert(name, group);
        }
        self.0.get_mut(name).expect("it was inserted")
    }
}

fn add_node(group: &mut GroupReading, node: &NodeReading) {
    match &*node.state {
        "running" => group.running += 1,
        "stopped" | "ended" | "gone" => group.stopped += 1,
        _ => group.waiting += 1,
    }
    if let Some(queued) = node.queued {
        group.queued += queued as u64;
        if let Some(capacity) = node.capacity.filter(|capacity| *capacity > 0) {
            let fullness = queued as f64 / capacity as f64;
            group.queue_fullness = group.queue_fullness.max(fullness.min(1.0));
        }
    }
    group.oldest_wait = group
        .oldest_wait
        .max(node.oldest_waited.unwrap_or_default());
    group.totals += node.totals;
}

/// The groups that have their own series. They are kept between readings.
#[derive(Default)]
pub(super) struct Groups {
    /// The groups in the order in which they appeared, followed by `other` if it exists.
    shown: Vec<GroupReading>,
}

impl Groups {
    /// Returns the groups that have their own series, with the values of this reading. A group that
    /// has disappeared stays listed, and new groups beyond the limit are added to `other`.
    pub(super) fn update(&mut self, found: Found) -> Vec<GroupReading> {
        let mut current: Vec<_> = self
            .shown
            .iter()
            .map(|group| GroupReading::new(group.name.clone()))
            .collect();

        // The largest groups go first, so they get the remaining series.
        let mut found: Vec<_> = found.0.into_values().collect();
        found.sort_by(|a, b| {
            let key = |group: &GroupReading| Reverse(group.children());
            key(a).cmp(&key(b)).then_with(|| a.name.cmp(&b.name))
        });
        for group in found {
            let position_of = |name: &str| current.iter().position(|shown| *shown.name == *name);
            let named_count = current.iter().filter(|shown| *shown.name != *OTHER).count();
            let name = match position_of(&group.name) {
                None if named_count >= NAMED_MAX => OTHER.into(),
                _ => group.name.clone(),
            };
            let index = position_of(&name).unwrap_or_else(|| {
                current.push(GroupReading::new(name));
                current.len() - 1
            });
            current[index].add(&group);
        }

        // New groups were appended, so the earlier ones have the same positions in both lists.
        for (group, before) in current.iter_mut().zip(&self.shown) {
            group.totals = no_less(group.totals, &before.totals);
        }
        self.shown = current;
        self.shown.clone()
    }
}

fn no_less(mut now: Totals, before: &Totals) -> Totals {
    now.handled = now.handled.max(before.handled);
    now.restarts = now.restarts.max(before.restarts);
    now.shed.sheddable = now.shed.sheddable.max(before.shed.sheddable);
    now.shed.default = now.shed.default.max(before.shed.default);
    now.shed.critical = now.shed.critical.max(before.shed.critical);
    now.exits.failed = now.exits.failed.max(before.exits.failed);
    now.exits.panicked = now.exits.panicked.max(before.exits.panicked);
    now.exits.killed = now.exits.killed.max(before.exits.killed);
    now.exits.hung = now.exits.hung.max(before.exits.hung);
    now.exits.escalated = now.exits.escalated.max(before.exits.escalated);
    now.exits.lost = now.exits.lost.max(before.exits.lost);
    now.escalations = now.escalations.max(before.escalations);
    now.overruns = now.overruns.max(before.overruns);
    now
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(groups: impl IntoIterator<Item = (String, usize, u64)>) -> Found {
        let mut found = Found::default();
        for (path, children, handled) in groups {
            let mut slice = Slice::of(path.clone().into());
            let node = |number| NodeReading::new(format!("{path}/{number}"), "actor", "running");
            slice.nodes = (0..children).map(node).collect();
            slice.left.handled = handled;
            found.add(&slice);
        }
        found
    }

    #[test]
    fn largest_groups_keep_their_names_and_counters_never_decrease() {
        let mut groups = Groups::default();
        let all = (0..1000).map(|number| (format!("/app/{number}"), number, 1));
        let shown = groups.update(found(all));
        assert_eq!(shown.len(), 30);
        assert!(shown.iter().any(|group| &*group.name == "/app/999"));
        let sum: u64 = shown.iter().map(|group| group.totals.handled).sum();
        assert_eq!(sum, 1000);
        // Now a different group is the largest, one group is empty, and one has been removed.
        let all = (0..999).map(|number| (format!("/app/{number}"), 1000 - number, 2));
        let later = groups.update(found(all));
        let names = |groups: &[GroupReading]| -> Vec<_> {
            groups.iter().map(|group| group.name.clone()).collect()
        };
        assert_eq!(names(&later), names(&shown));
        for (later, before) in later.iter().zip(&shown) {
            assert!(later.totals.handled >= before.totals.handled);
        }
    }
}
