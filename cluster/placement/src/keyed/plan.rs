//! [`Planner`], the sans-I/O state machine that assigns buckets to hosts.
//!
//! # Invariants
//!
//! * `may_be_open` and `may_run` are upper bounds of a host's buckets. They contain all buckets at
//!   the start of a term, and shrink only with a report, or when the host has certainly stopped.
//! * A bucket is assigned only if it may be open on no host. Each host on which it may still run
//!   becomes a predecessor.
//! * A bucket returns to the host that has closed it only if no other host may have it.

use std::{collections::BTreeMap, time::Duration};

use treewarden_cluster::membership::NodeId;

use super::protocol::{Buckets, Order, Predecessor, Report, each, only};

/// How often a host is asked for a report while its state is about to change, and otherwise.
const POLL_INTERVAL_BUSY: Duration = Duration::from_millis(50);
const POLL_INTERVAL_IDLE: Duration = Duration::from_secs(1);

/// What membership states about a host. The order is that of preference for a vacant bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Standing {
    Available,
    /// It keeps its buckets, and gets further ones only if no host is available.
    Cordoned,
    /// Its buckets move to available hosts.
    Draining,
    /// It keeps its buckets, and gets none: it is unreachable.
    Unreachable,
    /// It gets no buckets, and those that it has move to available hosts.
    WithoutRole,
    /// It was declared down, and may run actors until the margin has passed.
    Down,
    /// It has stopped its actors, and has left or is no longer a host.
    Stopped,
}

#[derive(Debug)]
struct Host {
    standing: Standing,
    /// When a host that is down has certainly stopped.
    stopped_at: Option<Duration>,
    assigned: Buckets,
    may_be_open: Buckets,
    may_run: Buckets,
    /// The buckets that it had open before this term, although another host has them.
    duplicates: Buckets,
    /// The last report of this term.
    report: Option<Report>,
    /// Whether the last order failed.
    is_silent: bool,
    /// The last order, without the fields that [`Planner::plan`] adds.
    sent: Order,
    /// When the next order is due even without a change. It is `None` while one is in flight.
    poll_at: Option<Duration>,
}

impl Host {
    fn new(standing: Standing, buckets: Buckets) -> Self {
        Self {
            standing,
            stopped_at: None,
            assigned: 0,
            may_be_open: buckets,
            may_run: buckets,
            duplicates: 0,
            report: None,
            is_silent: false,
            sent: Order::default(),
            poll_at: Some(Duration::ZERO),
        }
    }

    fn can_serve(&self) -> bool {
        let is_serving = self.report.as_ref().is_some_and(|report| report.is_serving);
        is_serving && !self.is_silent && self.standing < Standing::Unreachable
    }

    fn is_available(&self) -> bool {
        self.can_serve() && self.standing == Standing::Available
    }

    fn load(&self) -> u32 {
        self.assigned.count_ones()
    }
}

/// Each node observes the hosts all the time, so that a new coordinator knows since when a host is
/// down. Only the coordinator plans.
#[derive(Debug)]
pub(super) struct Planner {
    margin: Duration,
    move_interval: Duration,
    hosts: BTreeMap<NodeId, Host>,
    /// The earliest time at which a further bucket with actors moves.
    next_move_at: Duration,
    /// The buckets that no host has had, as far as this node knows.
    unused: Buckets,
    /// Whether this term has assigned a vacant bucket.
    has_assigned: bool,
    epoch: u64,
}

impl Planner {
    pub(super) fn new(margin: Duration, move_interval: Duration) -> Self {
        Self {
            margin,
            move_interval,
            hosts: BTreeMap::new(),
            next_move_at: Duration::ZERO,
            unused: Buckets::MAX,
            has_assigned: false,
            epoch: 0,
        }
    }

    /// Records the standing of all members. A host that is missing counts as down.
    pub(super) fn observe(&mut self, now: Duration, members: &BTreeMap<NodeId, Standing>) {
        // A host gets buckets only after it has settled, so one that appears now has none.
        let may_be_hosts = members.iter().filter(|(_, it)| **it != Standing::Stopped);
        for (node, standing) in may_be_hosts {
            let new_host = || Host::new(*standing, 0);
            self.hosts.entry(node.clone()).or_insert_with(new_host);
        }

        let stopped_at = now.saturating_add(self.margin);
        self.hosts.retain(|node, host| {
            host.standing = members.get(node).copied().unwrap_or(Standing::Down);

            // Only a coordinator knows which buckets a host has taken along.
            if host.standing >= Standing::Down {
                self.unused = 0;
            }
            match host.standing {
                Standing::Down => {
                    // It stays while membership lists it, or its margin would start again.
                    let has_stopped = *host.stopped_at.get_or_insert(stopped_at) <= now;
                    if has_stopped {
                        host.assigned = 0;
                        host.may_be_open = 0;
                        host.may_run = 0;
                    }
                    !has_stopped || members.contains_key(node)
                }
                Standing::Stopped => false,
                _ => {
                    host.stopped_at = None;
                    true
                }
            }
        });
    }

    /// Starts a term, in which each host may have any bucket until it has reported.
    pub(super) fn begin_term(&mut self) {
        self.has_assigned = false;
        for host in self.hosts.values_mut() {
            *host = Host {
                stopped_at: host.stopped_at,
                ..Host::new(host.standing, Buckets::MAX)
            };
        }
    }

    /// Records that some host has opened buckets. Unless this term has assigned them, any bucket may be
    /// among them.
    pub(super) fn note_earlier_hosts(&mut self) {
        if !self.has_assigned {
            self.unused = 0;
        }
    }

    /// Requests a report from each host, because a host has closed a bucket.
    pub(super) fn refresh(&mut self) {
        for host in self.hosts.values_mut() {
            host.poll_at = host.poll_at.map(|_| Duration::ZERO);
        }
    }

    /// Records the result of an order. `None` means that its outcome is unknown.
    pub(super) fn reported(&mut self, now: Duration, node: &NodeId, report: Option<Report>) {
        let assigned_anywhere = self.union(|host| host.assigned);
        let Some(host) = self.hosts.get_mut(node) else {
            return;
        };
        host.is_silent = report.is_none();
        host.poll_at = Some(now + POLL_INTERVAL_BUSY);
        let Some(report) = report.filter(|_| host.standing != Standing::Down) else {
            // The host may have opened its buckets, and may lose them before its next report.
            self.unused &= !host.sent.open;
            return;
        };

        // A host keeps the buckets that it had before this term, unless another host has them too.
        // Later, it loses those that it was ordered to open and does not have.
        if host.report.is_none() {
            host.assigned = report.open & !assigned_anywhere;
            host.duplicates = assigned_anywhere;
        } else {
            host.assigned &= report.open | !host.sent.open;
        }
        host.duplicates &= report.open;
        self.unused &= !report.running;
        self.epoch = self.epoch.max(report.epoch);
        host.may_be_open = report.open | host.assigned;
        host.may_run = report.running | host.assigned;

        if report.is_serving && report.open == host.assigned && report.running == host.assigned {
            host.poll_at = Some(now + POLL_INTERVAL_IDLE);
        }
        host.report = Some(report);
    }

    /// Assigns and moves buckets, and returns the orders to send. Call [`observe`](Self::observe)
    /// first, and [`reported`](Self::reported) for each order.
    pub(super) fn plan(&mut self, now: Duration) -> Vec<(NodeId, Order)> {
        for bucket in each(!self.union(|host| host.may_be_open)) {
            self.assign(bucket);
        }
        if self.union(|host| host.assigned) == Buckets::MAX {
            self.rebalance(now);
        }

        let wanted: Vec<_> = self.hosts.keys().map(|node| self.order_for(node)).collect();
        let mut orders = Vec::new();
        for ((node, host), order) in self.hosts.iter_mut().zip(wanted) {
            let is_due = |poll_at| poll_at <= now || order != host.sent;
            if host.standing != Standing::Down && host.poll_at.is_some_and(is_due) {
                host.poll_at = None;
                host.sent = order.clone();
                let order = Order {
                    revision: host.report.as_ref().map(|report| report.revision),
                    unused: self.unused,
                    epoch: self.epoch,
                    ..order
                };
                orders.push((node.clone(), order));
            }
        }
        orders
    }

    /// Returns when to plan again if nothing happens.
    pub(super) fn poll_timeout(&self, now: Duration) -> Option<Duration> {
        let of_hosts = self.hosts.values().filter_map(|host| match host.standing {
            Standing::Down => host.stopped_at,
            _ => host.poll_at,
        });
        let deadlines = of_hosts.chain([self.next_move_at]);
        deadlines.filter(|deadline| *deadline > now).min()
    }

    /// Returns the hosts that have answered their last order, and are not down.
    pub(super) fn responsive_hosts(&self) -> impl Iterator<Item = &NodeId> {
        self.hosts.iter().filter_map(|(node, host)| {
            let has_answered = host.report.is_some() && !host.is_silent;
            (has_answered && host.standing != Standing::Down).then_some(node)
        })
    }

    fn union(&self, buckets: impl Fn(&Host) -> Buckets) -> Buckets {
        self.hosts.values().fold(0, |all, host| all | buckets(host))
    }

    /// Assigns a vacant bucket to the host with the fewest. A host that still runs it comes last.
    fn assign(&mut self, bucket: usize) {
        // A cordoned host would keep the bucket, so the bucket waits for a host of the best standing.
        let serving = self.hosts.values().filter(|host| host.can_serve());
        let best = serving.map(|host| host.standing).min();

        let may_run = |host: &Host| host.may_run & only(bucket) != 0;
        let is_on_one_host = self.hosts.values().filter(|host| may_run(host)).count() == 1;
        let can_reopen = |host: &Host| {
            let unclaimed = host.report.as_ref().map_or(0, |report| report.unclaimed);
            is_on_one_host && unclaimed & only(bucket) != 0
        };

        let hosts = self.hosts.values_mut();
        let preferred = hosts.filter(|host| host.can_serve() && Some(host.standing) == best);
        let free = preferred.filter(|host| !may_run(host) || can_reopen(host));
        if let Some(host) = free.min_by_key(|host| (may_run(host), host.load())) {
            host.assigned |= only(bucket);
            host.may_be_open |= only(bucket);
            host.may_run |= only(bucket);
            self.has_assigned = true;
        }
    }

    /// Takes buckets from draining hosts, and from those with the most. They are assigned again when
    /// their hosts have closed them.
    fn rebalance(&mut self, now: Duration) {
        let has_available_host = self.hosts.values().any(Host::is_available);
        let mut was_drained = false;
        for host in self.hosts.values_mut() {
            let is_draining = matches!(host.standing, Standing::Draining | Standing::WithoutRole);
            if is_draining && has_available_host {
                was_drained |= std::mem::take(&mut host.assigned) != 0;
            }
        }
        if was_drained {
            return;
        }

        // `loads` already counts each bucket at the host that will get it. That host cannot take a
        // bucket that it still runs.
        let hosts = self.hosts.values_mut();
        let mut hosts: Vec<_> = hosts.filter(|host| host.is_available()).collect();
        let mut loads: Vec<_> = hosts.iter().map(|host| host.load()).collect();
        while now >= self.next_move_at
            && let Some(most) = (0..loads.len()).max_by_key(|index| loads[*index])
            && let Some(fewest) = (0..loads.len()).min_by_key(|index| loads[*index])
            && loads[most] > loads[fewest] + 1
            && let Some(bucket) = each(hosts[most].assigned & !hosts[fewest].may_run).next()
        {
            hosts[most].assigned &= !only(bucket);
            loads[most] -= 1;
            loads[fewest] += 1;

            // A bucket without actors moves at no cost.
            let in_use = hosts[most]
                .report
                .as_ref()
                .map_or(0, |report| report.in_use);
            if in_use & only(bucket) != 0 {
                self.next_move_at = now.saturating_add(self.move_interval);
            }
        }
    }

    fn order_for(&self, node: &NodeId) -> Order {
        let host = &self.hosts[node];
        let others = self.hosts.iter().filter(|(other, _)| *other != node);
        let predecessors = others.map(|(node, other)| Predecessor {
            node: node.clone(),
            revision: other.report.as_ref().map_or(0, |report| report.revision),
            buckets: other.may_run & host.may_run,
        });

        // Only a host that opens a bucket reads the revisions. Without them, a report of one host
        // does not change the orders of the others.
        let opening = host.assigned & !host.report.as_ref().map_or(0, |report| report.open);
        let predecessors = predecessors
            .filter(|other| other.buckets != 0)
            .map(|other| match other.buckets & opening {
                0 => Predecessor {
                    revision: 0,
                    ..other
                },
                _ => other,
            });
        Order {
            open: host.assigned,
            predecessors: predecessors.collect(),
            duplicates: host.duplicates,
            ..Order::default()
        }
    }
}
