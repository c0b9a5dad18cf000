//! The names and sizes of the workloads, and their correct results.

use crate::common::{
    CLIENTS, NEIGHBORS, NEWS, PHILOSOPHERS, PRODUCERS, RING, Random, STAGES, SUBSCRIBERS, USERS,
    WORKERS,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Workload {
    pub(crate) name: &'static str,
    /// The operation whose time is reported.
    pub(crate) unit: &'static str,
    pub(crate) size: Size,
}

/// The parameter `n` of a workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Size {
    /// The cost of an operation depends on the size, so all systems have the same one.
    Fixed(u64),
    /// The workload repeats an operation. A trial of this size decides how often each system does.
    Trial(u64),
}

/// What a run of some size must do.
pub(crate) struct Expected {
    pub(crate) operations: u64,
    pub(crate) result: u64,
}

impl Workload {
    /// In the order of the report.
    pub(crate) const ALL: [Workload; 19] = [
        Workload::new("pingpong", "message", Size::Trial(20_000)),
        Workload::new("ring", "hop", Size::Trial(40_000)),
        Workload::new("counting", "message", Size::Trial(80_000)),
        Workload::new("throughput", "message", Size::Trial(1000)),
        Workload::new("creation", "actor", Size::Fixed(50_000)),
        Workload::new("skynet", "actor", Size::Fixed(100_000)),
        Workload::new("chameneos", "meeting", Size::Trial(10_000)),
        Workload::new("big", "message", Size::Trial(160)),
        Workload::new("buffer", "item", Size::Trial(200)),
        Workload::new("philosophers", "meal", Size::Trial(200)),
        Workload::new("banking", "transfer", Size::Fixed(100_000)),
        Workload::new("pipeline", "item", Size::Trial(10_000)),
        Workload::new("pipeline-inline", "item", Size::Trial(10_000)),
        Workload::new("broadcast", "delivery", Size::Fixed(40)),
        Workload::new("deadlines", "ask", Size::Trial(200)),
        Workload::new("timers", "reset", Size::Trial(12)),
        Workload::new("churn", "child", Size::Trial(40)),
        Workload::new("sessions", "tick", Size::Fixed(100_000)),
        Workload::new("supervisor", "child", Size::Fixed(100_000)),
    ];

    const fn new(name: &'static str, unit: &'static str, size: Size) -> Self {
        Workload { name, unit, size }
    }

    /// Returns the largest valid size up to `size`, and at least 1.
    pub(crate) fn valid_size(self, size: u64) -> u64 {
        match self.name {
            // Each node has ten children.
            "skynet" => 10_u64.pow(size.max(1).ilog10()),
            _ => size.max(1),
        }
    }

    pub(crate) fn expected(self, n: u64) -> Expected {
        let (operations, result) = match self.name {
            "pingpong" => (2 * n, n),
            "ring" => (n, n % RING),
            "counting" | "sessions" | "supervisor" => (n, n),
            "throughput" => (WORKERS * n, WORKERS * n),
            "creation" => (n, n * (n - 1) / 2),
            "skynet" => ((10 * n - 1) / 9, n * (n - 1) / 2),
            "chameneos" => (n, 2 * n),
            "big" => (2 * NEIGHBORS * n, NEIGHBORS * n),
            "buffer" => (PRODUCERS * n, PRODUCERS * n * (n - 1) / 2),
            "philosophers" => (PHILOSOPHERS as u64 * n, PHILOSOPHERS as u64 * n),
            "banking" => (n, weighted_balances(n)),
            "pipeline" | "pipeline-inline" => (n, n * (16 + STAGES)),
            "broadcast" => (SUBSCRIBERS * n, SUBSCRIBERS * n * NEWS.len() as u64),
            "deadlines" | "churn" => (CLIENTS * n, CLIENTS * n * (n + 1) / 2),
            "timers" => (USERS * n, USERS * n),
            _ => unreachable!("`ALL` has only these names"),
        };
        Expected { operations, result }
    }
}

/// Returns the sum of each account's number times its balance, after this many transfers.
fn weighted_balances(transfers: u64) -> u64 {
    let mut random = Random(1);
    let transfers = (0..transfers).map(|_| random.transfer());
    transfers
        .map(|(from, to, amount)| (to - from) as u64 * amount as u64)
        .sum()
}
