//! Counts the ejected targets of a router, without inspecting all targets at each failure.

use std::collections::{BTreeSet, HashMap};

use tokio::time::Instant;

use super::{
    target::{Measured, Target},
    targets::Targets,
};

/// The ejections among one list of targets. The balancer records each change of an ejection or of
/// that list here.
#[derive(Debug, Default)]
pub(super) struct Census {
    /// The version of the list that was counted.
    counted: Option<u64>,
    /// The end of each target's latest ejection, by the address of its measurements.
    members: HashMap<usize, Option<End>>,
    /// The ejections that are not known to be over.
    ejections: BTreeSet<(End, usize)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum End {
    At(Instant),
    Readmission,
}

fn address(measured: &Measured) -> usize {
    std::ptr::from_ref(measured).addr()
}

/// The caller of these methods must not hold the lock of any target's health.
impl Census {
    /// Recounts the ejections, unless `targets` is the list that was counted.
    pub(super) fn follow<T: Target>(&mut self, targets: &Targets<T>) {
        if self.counted == Some(targets.version()) {
            return;
        }

        *self = Self::default();
        self.counted = Some(targets.version());
        for target in targets.iter() {
            self.add(target.measured());
        }
    }

    pub(super) fn insert<T: Target + Clone>(
        &mut self,
        targets: &mut Targets<T>,
        index: usize,
        target: T,
    ) {
        let is_counted = self.counted == Some(targets.version());
        targets.insert(index, target);
        if is_counted {
            self.counted = Some(targets.version());
            self.add(targets[index].measured());
        }
    }

    pub(super) fn remove<T: Target + Clone>(
        &mut self,
        targets: &mut Targets<T>,
        index: usize,
    ) -> T {
        let is_counted = self.counted == Some(targets.version());
        let removed = targets.remove(index);
        if is_counted {
            self.counted = Some(targets.version());
            let address = address(removed.measured());
            if let Some(Some(end)) = self.members.remove(&address) {
                self.ejections.remove(&(end, address));
            }
        }
        removed
    }

    fn add(&mut self, measured: &Measured) {
        self.members.entry(address(measured)).or_default();
        if measured.has_history() {
            self.record(measured);
        }
    }

    /// Records the latest ejection of a target, which may be over already.
    pub(super) fn record(&mut self, measured: &Measured) {
        // A target that has left the router may still fail an ask.
        let address = address(measured);
        let Some(recorded) = self.members.get_mut(&address) else {
            return;
        };

        let end = measured.health(|health| match health.ejection_end() {
            Some(end) => Some(End::At(end)),
            None => health
                .is_ejected(Instant::now())
                .then_some(End::Readmission),
        });
        if let Some(earlier) = std::mem::replace(recorded, end) {
            self.ejections.remove(&(earlier, address));
        }
        self.ejections.extend(end.map(|end| (end, address)));
    }

    pub(super) fn ejected(&mut self, now: Instant) -> usize {
        let is_over = |(end, _): &(End, usize)| *end <= End::At(now);
        while self.ejections.first().is_some_and(is_over) {
            self.ejections.pop_first();
        }
        self.ejections.len()
    }
}
