//! [`Deadlines`], a set of assignments that expire.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::plan::Assignment;

/// Assignments with one deadline each. The expired ones are found without a visit to the others.
#[derive(Debug, Default)]
pub(super) struct Deadlines {
    by_place: BTreeMap<Assignment, Duration>,
    by_time: BTreeSet<(Duration, Assignment)>,
}

impl Deadlines {
    pub(super) fn len(&self) -> usize {
        self.by_place.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_place.is_empty()
    }

    pub(super) fn contains(&self, place: &Assignment) -> bool {
        self.by_place.contains_key(place)
    }

    /// Sets the deadline of an assignment, replacing its earlier one.
    pub(super) fn insert(&mut self, place: Assignment, deadline: Duration) {
        self.remove(&place);
        self.by_place.insert(place.clone(), deadline);
        self.by_time.insert((deadline, place));
    }

    pub(super) fn remove(&mut self, place: &Assignment) {
        if let Some((place, deadline)) = self.by_place.remove_entry(place) {
            self.by_time.remove(&(deadline, place));
        }
    }

    pub(super) fn retain(&mut self, is_kept: &dyn Fn(&Assignment) -> bool) {
        self.by_place.retain(|place, _| is_kept(place));
        self.by_time.retain(|(_, place)| is_kept(place));
    }

    pub(super) fn earliest(&self) -> Option<Duration> {
        self.by_time.first().map(|(deadline, _)| *deadline)
    }

    /// Removes and returns an assignment whose deadline is not after `now`.
    pub(super) fn pop_expired(&mut self, now: Duration) -> Option<Assignment> {
        self.earliest().filter(|deadline| *deadline <= now)?;
        let (_, place) = self.by_time.pop_first()?;
        self.by_place.remove(&place);
        Some(place)
    }
}
