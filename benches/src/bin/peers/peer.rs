//! The trait that a Rust actor system implements to be measured, and the actors' shared state.
//!
//! Each system's file has its own send loops, written as its users would write them. A shared
//! helper around one `tell` would add a future to every message. The actors' work is shared, so
//! that only the systems differ.

use std::future::Future;
use std::hint;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use tokio::task::JoinHandle;

use crate::goal::Goal;
use crate::workload::RuntimeKind;

/// A message's content.
pub(crate) trait Payload: Copy + Send + Sync + 'static {
    fn new(number: u64) -> Self;
    fn number(&self) -> u64;
}

impl Payload for u64 {
    fn new(number: u64) -> u64 {
        number
    }

    fn number(&self) -> u64 {
        *self
    }
}

/// A 64-byte payload.
#[derive(Clone, Copy)]
pub(crate) struct Wide([u64; 8]);

impl Payload for Wide {
    fn new(number: u64) -> Wide {
        Wide([number; 8])
    }

    fn number(&self) -> u64 {
        self.0[7]
    }
}

/// The state of a counting actor. It arrives at its goal after every `batch` messages.
pub(crate) struct Tally {
    total: u64,
    batch: u64,
    left: u64,
    is_slow: bool,
    work: Duration,
    goal: Goal,
}

impl Tally {
    pub(crate) fn new(batch: u64, goal: Goal) -> Tally {
        Tally {
            total: 0,
            batch,
            left: batch,
            is_slow: false,
            work: Duration::ZERO,
            goal,
        }
    }

    /// Makes the actor compute for `work` on every message.
    pub(crate) fn slow(self, work: Duration) -> Tally {
        Tally {
            is_slow: true,
            work,
            ..self
        }
    }

    /// Handles a tell. It does as little as possible, because its cost is part of every result.
    #[inline(always)]
    pub(crate) fn count(&mut self, payload: &impl Payload) {
        self.total = self.total.wrapping_add(payload.number());
        if self.is_slow {
            self.compute();
        }
        self.left -= 1;
        if self.left == 0 {
            self.end_batch();
        }
    }

    #[cold]
    fn compute(&self) {
        let start = Instant::now();
        while start.elapsed() < self.work {
            hint::spin_loop();
        }
    }

    #[cold]
    fn end_batch(&mut self) {
        self.left = self.batch;
        self.goal.arrive();
    }

    /// Handles an ask.
    pub(crate) fn answer(&mut self, payload: &impl Payload) -> u64 {
        self.total = self.total.wrapping_add(payload.number());
        self.total
    }
}

/// The goals at which an idle actor reports its start and its stop.
#[derive(Clone)]
pub(crate) struct Life {
    pub(crate) started: Goal,
    pub(crate) stopped: Goal,
}

/// An actor system under measurement. If the system has bounded mailboxes, they hold
/// [`CAPACITY`](crate::workload::CAPACITY) messages, and sends wait for capacity.
pub(crate) trait Peer: Sized + 'static {
    /// A reference to an actor with a [`Tally`].
    type Counter<P: Payload>: Clone + Send + Sync + 'static;
    /// A reference to an actor that forwards a message until its hops are used up.
    type Relay: Clone + Send + Sync + 'static;
    /// A handle that keeps an idle actor alive.
    type Idle: Send + 'static;
    /// A handle that keeps a supervisor alive.
    type Keep: Send + 'static;

    /// Runs `body` where this system's actors can be spawned.
    fn run<F>(kind: RuntimeKind, body: F) -> F::Output
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        tokio_runtime(kind).block_on(async {
            // Run on a worker, because waking the blocked thread would go through the operating
            // system.
            match tokio::spawn(body).await {
                Ok(output) => output,
                Err(ended) => std::panic::resume_unwind(ended.into_panic()),
            }
        })
    }

    /// Spawns a client task within `run`, in the way that this system's users would.
    fn client(task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
        tokio::spawn(task)
    }

    fn counter<P: Payload>(tally: Tally) -> impl Future<Output = Self::Counter<P>> + Send;
    /// Sends `count` tells to `to`, waiting for mailbox capacity.
    fn tells<P: Payload>(to: Self::Counter<P>, count: u64) -> impl Future<Output = ()> + Send;
    /// Asks `to` `count` times, each time waiting for the answer.
    fn asks(to: Self::Counter<u64>, count: u64) -> impl Future<Output = ()> + Send;
    /// Tells each of `to` one message.
    fn fan_out(to: &[Self::Counter<u64>]) -> impl Future<Output = ()> + Send;

    /// Starts a relay that has no neighbour yet. It arrives at `goal` when a message has no hops
    /// left.
    fn relay(goal: Goal) -> impl Future<Output = Self::Relay> + Send;
    fn link(from: &Self::Relay, to: Self::Relay) -> impl Future<Output = ()> + Send;
    fn pass(to: &Self::Relay, hops: u64) -> impl Future<Output = ()> + Send;

    fn idle(life: Life) -> impl Future<Output = Self::Idle> + Send;
    /// Starts stopping an idle actor.
    fn stop(idle: Self::Idle) -> impl Future<Output = ()> + Send;

    /// Crashes a supervised actor `count` times, and returns the time from each crash until the
    /// next incarnation replies. Returns `None` if the system does not restart an actor that
    /// panicked.
    fn crashes(count: usize) -> impl Future<Output = Option<Vec<Duration>>> + Send {
        let _ = count;
        async { None }
    }

    /// Starts a supervised actor that fails `count` times, each time as soon as it has started. Its
    /// next start arrives at `goal`. The returned handle keeps it alive.
    fn restarts(count: u64, goal: Goal) -> impl Future<Output = Option<Self::Keep>> + Send {
        let _ = (count, goal);
        async { None }
    }

    /// Starts one supervisor with a child for each of `lives`.
    fn family(lives: Vec<Life>) -> impl Future<Output = Option<Self::Keep>> + Send {
        let _ = lives;
        async { None }
    }

    /// Starts stopping the supervisor and its children.
    fn disband(family: Self::Keep) -> impl Future<Output = ()> + Send {
        let _ = family;
        async {}
    }
}

/// The number of failures that an actor has left, shared by its incarnations. The actor fails with
/// an error and not a panic, because unwinding costs the same in all Rust systems and would
/// dominate the measurement.
#[derive(Clone)]
pub(crate) struct Doom {
    left: Arc<AtomicU64>,
    goal: Goal,
}

impl Doom {
    pub(crate) fn new(crashes: u64, goal: Goal) -> Doom {
        Doom {
            left: Arc::new(AtomicU64::new(crashes)),
            goal,
        }
    }

    /// Returns whether the incarnation that is starting should fail.
    pub(crate) fn strikes(&self) -> bool {
        let left = self.left.load(Ordering::Relaxed);
        if left == 0 {
            self.goal.arrive();
            return false;
        }
        self.left.store(left - 1, Ordering::Relaxed);
        true
    }
}

/// Reports an actor's start when it is created, and its stop when it is dropped for any reason.
pub(crate) struct Alive(Life);

impl Alive {
    pub(crate) fn begin(life: Life) -> Alive {
        life.started.arrive();
        Alive(life)
    }
}

impl Drop for Alive {
    fn drop(&mut self) {
        self.0.stopped.arrive();
    }
}

/// The runtime of every system that does not bring its own.
pub(crate) fn tokio_runtime(kind: RuntimeKind) -> tokio::runtime::Runtime {
    let mut builder = match kind {
        RuntimeKind::Multi | RuntimeKind::Multi4 | RuntimeKind::Multi16 => {
            tokio::runtime::Builder::new_multi_thread()
        }
        RuntimeKind::Current => tokio::runtime::Builder::new_current_thread(),
    };
    // Enable all drivers, as `#[tokio::main]` does. Without the I/O driver, a parked worker waits
    // on a lock, which adds 80 ns to each hop between two actors.
    builder
        .worker_threads(kind.workers())
        .enable_all()
        .build()
        .expect("the runtime needs threads of the system")
}
