//! What the programs of all systems share: sizes, the work of a message, and ways to report.

use std::hint::black_box;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};
use tokio::sync::Notify;

pub(crate) const RING: u64 = 100;
pub(crate) const WORKERS: u64 = 60;
pub(crate) const CREATURES: u64 = 100;
pub(crate) const NEIGHBORS: u64 = 120;
pub(crate) const PRODUCERS: u64 = 40;
pub(crate) const BUFFER: usize = 50;
pub(crate) const PHILOSOPHERS: usize = 20;
pub(crate) const ACCOUNTS: u64 = 1000;
pub(crate) const BATCH: u64 = 50_000;
pub(crate) const STAGES: u64 = 4;
pub(crate) const SUBSCRIBERS: u64 = 10_000;
pub(crate) const NEWS: &str = "the price has changed";
pub(crate) const CLIENTS: u64 = 64;
pub(crate) const USERS: u64 = 1000;
pub(crate) const TIMEOUT: Duration = Duration::from_secs(30);
pub(crate) const PERIOD: Duration = Duration::from_secs(1);

/// Adds up the results of a known number of actors.
#[derive(Clone, Copy)]
pub(crate) struct Latch(&'static Arrivals);

struct Arrivals {
    missing: AtomicU64,
    sum: AtomicU64,
    complete: Notify,
}

impl Latch {
    pub(crate) fn new(count: u64) -> Latch {
        Latch(Box::leak(Box::new(Arrivals {
            missing: AtomicU64::new(count),
            sum: AtomicU64::new(0),
            complete: Notify::new(),
        })))
    }

    pub(crate) fn arrive(self, value: u64) {
        self.0.sum.fetch_add(value, Ordering::Relaxed);
        if self.0.missing.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.0.complete.notify_one();
        }
    }

    pub(crate) async fn wait(self) -> u64 {
        self.0.complete.notified().await;
        self.0.sum.load(Ordering::Relaxed)
    }
}

/// Arrives at a latch when it is dropped.
pub(crate) struct Alive(pub(crate) Latch);

impl Drop for Alive {
    fn drop(&mut self) {
        self.0.arrive(1);
    }
}

/// The generator of the Savina suite, which is also cheap in Erlang.
pub(crate) struct Random(pub(crate) u64);

impl Random {
    pub(crate) fn below(&mut self, limit: u64) -> u64 {
        self.0 = (self.0 * 1309 + 13849) & 65535;
        (self.0 * limit) >> 16
    }

    /// A source, a target and an amount. The source is lower, so nested asks cannot form a cycle.
    pub(crate) fn transfer(&mut self) -> (usize, usize, i64) {
        let from = self.below(ACCOUNTS * 8 / 10);
        let to = from + 1 + self.below(ACCOUNTS - from - 1);
        (from as usize, to as usize, 1 + self.below(1000) as i64)
    }
}

/// The sizes of the batches in which a teller starts `count` transfers.
pub(crate) fn batches(count: u64) -> impl Iterator<Item = u64> + Send {
    (0..count)
        .step_by(BATCH as usize)
        .map(move |done| BATCH.min(count - done))
}

pub(crate) fn compute() {
    let sine = black_box(37.2_f64).sin();
    assert!(sine * sine > 0.0);
}

pub(crate) fn complement(one: u8, other: u8) -> u8 {
    if one == other { one } else { 3 - one - other }
}

/// The forks on the table of the philosophers.
#[derive(Default)]
pub(crate) struct Forks {
    is_taken: [bool; PHILOSOPHERS],
}

pub(crate) static DENIED: AtomicU64 = AtomicU64::new(0);

impl Forks {
    pub(crate) fn take(&mut self, seat: usize) -> bool {
        let right = (seat + 1) % PHILOSOPHERS;
        if self.is_taken[seat] || self.is_taken[right] {
            DENIED.store(DENIED.load(Ordering::Relaxed) + 1, Ordering::Relaxed);
            return false;
        }
        (self.is_taken[seat], self.is_taken[right]) = (true, true);
        true
    }

    pub(crate) fn put_back(&mut self, seat: usize) {
        (
            self.is_taken[seat],
            self.is_taken[(seat + 1) % PHILOSOPHERS],
        ) = (false, false);
    }
}

/// A message of 1 KiB, on the heap or inline.
pub(crate) trait Payload: Send + Unpin + 'static {
    fn new() -> Self;
    fn bytes(&mut self) -> &mut [u8];

    /// Reads each cache line, and adds one to the first byte.
    fn process(&mut self) -> u64 {
        let bytes = self.bytes();
        bytes[0] += 1;
        black_box(bytes.iter().step_by(64).map(|&byte| u64::from(byte)).sum())
    }
}

impl Payload for Vec<u8> {
    fn new() -> Self {
        vec![1; 1024]
    }

    fn bytes(&mut self) -> &mut [u8] {
        self
    }
}

impl Payload for [u8; 1024] {
    fn new() -> Self {
        [1; 1024]
    }

    fn bytes(&mut self) -> &mut [u8] {
        self
    }
}

pub(crate) static NOTES: Mutex<Vec<(&'static str, f64)>> = Mutex::new(Vec::new());

/// Adds a result to the line that the program prints.
pub(crate) fn note(name: &'static str, value: f64) {
    NOTES.lock().unwrap().push((name, value));
}

pub(crate) fn note_since(name: &'static str, since: Instant) {
    note(name, since.elapsed().as_secs_f64() * 1e3);
}

/// The CPU time of all threads of this process.
pub(crate) fn cpu_time() -> Duration {
    let time = clock_gettime(ClockId::ProcessCPUTime);
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

pub(crate) static TICKS: AtomicU64 = AtomicU64::new(0);

pub(crate) fn tick() {
    TICKS.fetch_add(1, Ordering::Relaxed);
}

/// Asks a quiet actor once per millisecond, for one period and then until there have been as many
/// ticks as `sessions`.
///
/// `ask` is the time of the ask alone. `late` counts from the planned time, so it includes a late
/// wake-up, and up to 2 ms of rounding.
pub(crate) async fn probe<F: Future<Output = u64>>(
    sessions: u64,
    mut ask: impl FnMut() -> F,
) -> u64 {
    let start = tokio::time::Instant::now();
    let cpu = cpu_time();
    let before = TICKS.load(Ordering::Relaxed);
    let mut asks = Vec::new();
    let mut lates = Vec::new();
    let mut planned = start;
    while planned < start + PERIOD || TICKS.load(Ordering::Relaxed) - before < sessions {
        planned += Duration::from_millis(1);
        tokio::time::sleep_until(planned).await;
        let asked = Instant::now();
        assert_eq!(ask().await, asks.len() as u64 + 1);
        asks.push(asked.elapsed());
        lates.push(planned.elapsed());
    }
    note(
        "cpu_ns_per_tick",
        (cpu_time() - cpu).as_nanos() as f64 / (TICKS.load(Ordering::Relaxed) - before) as f64,
    );
    asks.sort();
    lates.sort();
    let at = |times: &[Duration], share: f64| {
        times[((times.len() - 1) as f64 * share) as usize].as_secs_f64() * 1e6
    };
    note("ask_p50_us", at(&asks, 0.5));
    note("ask_p99_us", at(&asks, 0.99));
    note("ask_max_us", at(&asks, 1.0));
    note("late_p99_us", at(&lates, 0.99));
    sessions
}
