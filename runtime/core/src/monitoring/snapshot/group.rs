//! Metrics by group, which combines the children of a supervisor and of all supervisors with the
//! same path pattern.

use std::{borrow::Cow, sync::Arc};

use super::{Inspect, Reader, Totals};

/// The maximum number of named groups for removed children. Only children with unbounded names
/// exceed it.
const GROUPS_MAX: usize = 64;

/// The group that collects all groups beyond the limit.
const OTHER: &str = "other";

/// Returns the group name for the children of the supervisor at this path. Each dynamic child in
/// the path is replaced by `*`, because their number is unbounded.
///
/// ```
/// use treewarden_runtime::group_of;
///
/// assert_eq!(group_of("/app/sessions"), "/app/sessions");
/// assert_eq!(group_of("/app/sessions/session#17/carts"), "/app/sessions/*/carts");
/// ```
pub fn group_of(path: &str) -> Cow<'_, str> {
    if !path.contains('#') {
        return path.into();
    }
    let segments = path
        .split('/')
        .map(|segment| if is_dynamic(segment) { "*" } else { segment });
    segments.collect::<Vec<_>>().join("/").into()
}

/// Returns whether a dynamic supervisor generated this name, which then ends with `#` and a number.
fn is_dynamic(segment: &str) -> bool {
    let number = segment.rsplit_once('#').map(|(_, number)| number);
    number.is_some_and(|number| {
        !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit())
    })
}

/// Counters by group. Up to 64 groups are kept by name, and all further ones are summed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TotalsByGroup(Vec<(Arc<str>, Totals)>);

impl TotalsByGroup {
    /// Returns the counters of everything below this node.
    pub fn below(node: Arc<dyn Inspect>) -> Self {
        let mut all = Self::default();
        for slice in Reader::below(node) {
            all.add(&group_of(&slice.path), slice.totals_here());
            all.add_all(slice.left_below);
        }
        all
    }

    /// Adds to one group.
    pub fn add(&mut self, group: &str, totals: Totals) {
        if totals == Totals::default() {
            return;
        }
        let known = |name: &str| self.0.iter().position(|(known, _)| **known == *name);
        let (index, name) = match known(group) {
            None if self.0.len() >= GROUPS_MAX => (known(OTHER), OTHER),
            index => (index, group),
        };
        match index {
            Some(index) => self.0[index].1 += totals,
            None => self.0.push((name.into(), totals)),
        }
    }

    /// Adds to all these groups.
    pub fn add_all(&mut self, others: Self) {
        for (group, totals) in others.0 {
            self.add(&group, totals);
        }
    }

    /// Iterates over the groups with their counters.
    pub fn iter(&self) -> impl Iterator<Item = (&Arc<str>, &Totals)> {
        self.0.iter().map(|(group, totals)| (group, totals))
    }

    /// Returns the sum of all groups.
    pub fn sum(&self) -> Totals {
        let mut sum = Totals::default();
        for (_, totals) in self.iter() {
            sum += *totals;
        }
        sum
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_has_a_star_for_each_dynamic_child_and_nothing_else() {
        for (path, group) in [
            ("/app", "/app"),
            ("/app/a#b", "/app/a#b"),
            ("/app/a#", "/app/a#"),
            ("/pool/worker#12", "/pool/*"),
            ("/pool/x#1#2/y", "/pool/*/y"),
        ] {
            assert_eq!(group_of(path), group);
        }
    }

    #[test]
    fn beyond_the_limit_groups_are_counted_together_and_no_count_is_lost() {
        let mut groups = TotalsByGroup::default();
        let one = Totals {
            handled: 1,
            ..Totals::default()
        };
        for _ in 0..2 {
            for number in 0..1000 {
                groups.add(&format!("/app/{number}"), one);
            }
        }
        assert_eq!(groups.iter().count(), GROUPS_MAX + 1);
        assert_eq!(groups.sum().handled, 2000);
        assert_eq!(groups.0[0].1.handled, 2);
    }
}
