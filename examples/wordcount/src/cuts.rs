//! [`Cuts`] tracks a node that the launcher has cut off from the others, until the node is back.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

use tokio::time::Instant;

use super::protocol::{Control, Standing};

/// Minimum duration of a cut.
pub(super) const CUT_TIME_MIN: Duration = Duration::from_secs(3);

/// Timeout for the other nodes to detect the cut, and for the node to return after it is healed.
const NOTICE_TIME_MAX: Duration = Duration::from_secs(30);

/// The state of the injected partitions. At most one node is cut off at a time.
#[derive(Debug, Default)]
pub(super) struct Cuts {
    addresses: BTreeMap<usize, SocketAddr>,
    parted: Option<Parted>,
    count: u32,
}

/// A node that is cut off from the others, and not back yet.
#[derive(Clone, Copy, Debug)]
struct Parted {
    node: usize,
    since: Instant,
    is_noticed: bool,
    healed_at: Option<Instant>,
}

impl Cuts {
    /// Records a node's listen address.
    pub(super) fn listens(&mut self, node: usize, address: SocketAddr) {
        self.addresses.insert(node, address);
    }

    /// Records that a node has exited. If it was cut off, its return is no longer awaited.
    pub(super) fn ended(&mut self, node: usize) {
        self.parted = self.parted.filter(|parted| parted.node != node);
    }

    /// Returns the number of cuts so far.
    pub(super) fn count(&self) -> u32 {
        self.count
    }

    /// Returns the start time and the timeout of the current wait, if any.
    pub(super) fn waits_for(&self) -> Option<(Instant, Duration)> {
        let parted = self.parted?;
        Some((parted.healed_at.unwrap_or(parted.since), NOTICE_TIME_MAX))
    }

    /// Returns when to heal the cut, or else when the current wait times out.
    pub(super) fn deadline(&self) -> Option<Instant> {
        let (since, max) = self.waits_for()?;
        let is_to_be_healed = self
            .parted
            .is_some_and(|parted| parted.is_noticed && parted.healed_at.is_none());
        Some(since + if is_to_be_healed { CUT_TIME_MIN } else { max })
    }

    /// Cuts `node` off from all nodes that have not exited. Returns the control message for each
    /// node, or nothing if another node is already cut off.
    pub(super) fn cut(&mut self, node: usize, ended: &BTreeSet<usize>) -> Vec<(usize, Control)> {
        let Some(&address) = self.addresses.get(&node).filter(|_| self.parted.is_none()) else {
            return Vec::new();
        };
        self.count += 1;
        self.parted = Some(Parted {
            node,
            since: Instant::now(),
            is_noticed: false,
            healed_at: None,
        });
        let others = |other: &usize| *other != node && !ended.contains(other);
        let others: Vec<usize> = self.addresses.keys().copied().filter(others).collect();
        let theirs = others.iter().map(|other| self.addresses[other]).collect();
        let mut controls: Vec<_> = others
            .into_iter()
            .map(|other| (other, Control::Cut(vec![address])))
            .collect();
        controls.push((node, Control::Cut(theirs)));
        controls
    }

    /// Returns whether the cut has been detected and has lasted for its minimum duration.
    pub(super) fn is_time_to_heal(&self) -> bool {
        self.parted.is_some_and(|parted| {
            let is_long = parted.since.elapsed() >= CUT_TIME_MIN;
            parted.healed_at.is_none() && parted.is_noticed && is_long
        })
    }

    /// Marks the cut as healed. Returns the node that was cut off, if any.
    pub(super) fn heal(&mut self) -> Option<usize> {
        let parted = self.parted.as_mut()?;
        let node = parted.node;
        if parted.healed_at.replace(Instant::now()).is_some() {
            return None;
        }
        if !parted.is_noticed {
            // No node detected the cut, so none will report that the node is back.
            self.parted = None;
        }
        Some(node)
    }

    /// Records `observer`'s view of another node, and returns whether the cut explains it.
    pub(super) fn explains(
        &mut self,
        observer: usize,
        other: Option<usize>,
        standing: Standing,
    ) -> bool {
        let Some(parted) = &mut self.parted else {
            return false;
        };
        if Some(parted.node) != other {
            return observer == parted.node;
        }
        match standing {
            Standing::Unreachable | Standing::Down => parted.is_noticed = true,
            Standing::Joined | Standing::Back if parted.healed_at.is_some() => self.parted = None,
            _ => {}
        }
        true
    }
}
