//! The workloads, shared by all systems.

use std::future::Future;
use std::time::Instant;

use treewarden_bench_support::memory::resident_bytes;

use crate::account::{Msg, all_done, expect};

/// The number of actors that receive tells in turn.
const RUNNING: u64 = 10_000;
/// The size of an account's state.
const STATE_BYTES: f64 = 8.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Workload {
    Bytes,
    First,
    Tell,
    Alive,
    Remote,
    Durable,
    Counter,
    Regions,
}

impl Workload {
    pub(crate) const ALL: [Self; 8] = [
        Self::Bytes,
        Self::First,
        Self::Tell,
        Self::Alive,
        Self::Remote,
        Self::Durable,
        Self::Counter,
        Self::Regions,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Bytes => "bytes",
            Self::First => "first",
            Self::Tell => "tell",
            Self::Alive => "alive",
            Self::Remote => "remote",
            Self::Durable => "durable",
            Self::Counter => "counter",
            Self::Regions => "regions",
        }
    }

    pub(crate) fn unit(self) -> &'static str {
        match self {
            Self::Bytes | Self::Alive => "bytes",
            Self::First | Self::Tell | Self::Remote => "ns",
            Self::Durable | Self::Counter | Self::Regions => "a second",
        }
    }
}

/// Accounts that are addressed by a number, and created on first use.
pub(crate) trait Accounts: Send + 'static {
    /// The number of accounts that may be starting at once.
    const STARTS_MAX: u64 = u64::MAX;

    fn tell(&mut self, key: u64, msg: Msg) -> impl Future<Output = ()> + Send;
}

/// Runs one workload, and returns its result.
pub(crate) async fn measure(mut accounts: impl Accounts, workload: Workload, keys: u64) -> f64 {
    // Warm up, so that the system's one-time costs are not attributed to the accounts.
    start(&mut accounts, u64::MAX - 100..u64::MAX).await;
    match workload {
        Workload::Bytes | Workload::Alive => {
            let before = resident_bytes();
            start(&mut accounts, 0..keys).await;
            let bytes = resident_bytes().saturating_sub(before);
            bytes as f64 / keys as f64 - STATE_BYTES
        }
        Workload::First => {
            let begun = Instant::now();
            start(&mut accounts, 0..keys).await;
            begun.elapsed().as_nanos() as f64 / keys as f64
        }
        Workload::Durable | Workload::Counter | Workload::Regions => {
            unreachable!("these accounts write nothing")
        }
        Workload::Tell | Workload::Remote => {
            start(&mut accounts, 0..RUNNING).await;
            let messages = 10 * keys;
            expect(RUNNING);
            let begun = Instant::now();
            for number in 0..messages {
                accounts.tell(number % RUNNING, Msg::Pay(1)).await;
            }
            for key in 0..RUNNING {
                accounts.tell(key, Msg::PayAndTell(1)).await;
            }
            all_done().await;
            begun.elapsed().as_nanos() as f64 / (messages + RUNNING) as f64
        }
    }
}

/// Sends each account its first message, and waits until all are handled.
async fn start<A: Accounts>(accounts: &mut A, mut keys: std::ops::Range<u64>) {
    while !keys.is_empty() {
        let count = (keys.end - keys.start).min(A::STARTS_MAX);
        expect(count);
        for key in keys.start..keys.start + count {
            accounts.tell(key, Msg::PayAndTell(1)).await;
        }
        all_done().await;
        keys.start += count;
    }
}
