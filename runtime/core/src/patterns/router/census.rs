//! Counts the ejected targets of a router, without inspecting all targets at each failure.

use std::{
    any::Any,
    cmp::Reverse,
    collections::{BinaryHeap, HashSet},
    sync::{Arc, Weak},
};

use tokio::time::Instant;

use super::{
    balancer::Targets,
    target::{Measured, Target},
};

/// The ejections among one list of targets. It stays valid while the balancer records each new
/// ejection here, and must be replaced after a manual change.
#[derive(Debug, Default)]
pub(super) struct Census {
    /// A `Weak<[T]>` of the list that was counted. It keeps another list from reusing the address.
    counted: Option<Box<dyn Any + Send>>,
    /// The addresses of the measurements in that list.
    members: HashSet<usize>,
    ends: BinaryHeap<Reverse<Instant>>,
    /// The number of ejections that last until a readmission.
    without_end: usize,
}

impl Census {
    /// Recounts the ejections if the list of targets has been replaced. The caller must not hold
    /// the lock of any target's health.
    pub(super) fn follow<T: Target>(&mut self, targets: &Targets<T>) {
        let list = Arc::downgrade(targets);
        let counted = self
            .counted
            .as_ref()
            .and_then(|counted| counted.downcast_ref());
        if counted.is_some_and(|counted: &Weak<[T]>| counted.ptr_eq(&list)) {
            return;
        }

        *self = Self::default();
        self.counted = Some(Box::new(list));
        for measured in targets.iter().map(Target::measured) {
            self.members.insert(std::ptr::from_ref(measured).addr());
            self.record(measured);
        }
    }

    /// Records the latest ejection of a target, which may be over already.
    pub(super) fn record(&mut self, measured: &Measured) {
        // A target that has left the router may still fail an ask.
        if !measured.has_history() || !self.members.contains(&std::ptr::from_ref(measured).addr()) {
            return;
        }
        measured.health(|health| match health.ejection_end() {
            Some(end) => self.ends.push(Reverse(end)),
            None => self.without_end += usize::from(health.is_ejected(Instant::now())),
        });
    }

    pub(super) fn ejected(&mut self, now: Instant) -> usize {
        while self.ends.peek().is_some_and(|Reverse(end)| *end <= now) {
            self.ends.pop();
        }
        self.ends.len() + self.without_end
    }
}
