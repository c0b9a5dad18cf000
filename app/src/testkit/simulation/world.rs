//! [`World`]: the state of one run, and the loop that moves its time.
//!
//! Each process has its own paused tokio runtime, so that it can be killed and paused. Tokio does
//! not reveal a runtime's next timer, so time moves in rounds. In each round, the network delivers
//! the packets that are due, the test runs until its clock moves, and each node then runs up to
//! that time. Timers are exact, and only an effect on another process waits for the next round.
//! Rounds grow longer while there are no such effects.

use std::cell::RefCell;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use futures_util::task::AtomicWaker;
use tokio::time::{Instant, sleep_until};
use treewarden_base::random::{Random, mix};
use treewarden_base::sync::MutexExt;
use treewarden_testkit::machines::network::Network;

use super::database::Database;
use super::process::Process;
use super::trace::Trace;
use super::{SimulationRun, Test};

/// The longest round while any node listens on the network.
const NETWORKED_ROUND_MAX: Duration = Duration::from_millis(20);
/// The longest round while no node listens on the network.
const OFFLINE_ROUND_MAX: Duration = Duration::from_millis(250);

thread_local! {
    static CURRENT: RefCell<Option<Arc<World>>> = const { RefCell::new(None) };
}

pub(crate) struct World {
    /// The numbers for the test and the seeds of the machines.
    pub(super) random: Mutex<Random>,
    /// The numbers that choose faults. Without `--cfg tokio_unstable`, the order in which tasks draw
    /// from `random` varies between runs, so the faults need their own stream.
    pub(crate) faults: Mutex<Random>,
    pub(crate) network: Arc<Network>,
    pub(crate) database: Mutex<Database>,
    pub(super) trace: Arc<Trace>,
    /// The processes of the nodes.
    pub(super) processes: Mutex<Vec<Arc<Process>>>,
    /// The length of a busy round. It is the least latency between two processes.
    tick: Duration,
    /// Set when the test has used a node.
    pub(super) activity: Arc<Flag>,
    /// The time of the test's clock at the start of the round.
    round_start: Mutex<Option<Instant>>,
}

/// Interrupts the test's part of a round.
#[derive(Default)]
pub(super) struct Flag {
    is_set: AtomicBool,
    round: AtomicWaker,
}

impl Flag {
    fn take(&self, cx: &Context<'_>) -> bool {
        self.round.register(cx.waker());
        self.is_set.swap(false, Relaxed)
    }
}

impl Wake for Flag {
    fn wake(self: Arc<Self>) {
        self.is_set.store(true, Relaxed);
        self.round.wake();
    }
}

impl World {
    pub(crate) fn current() -> Option<Arc<Self>> {
        CURRENT.with_borrow(Clone::clone)
    }

    #[track_caller]
    pub(crate) fn expect() -> Arc<Self> {
        Self::current().expect("this works only in a simulation; run the test with `simulate`")
    }

    /// Runs one seed on this thread, for at most `limit` of virtual time that is not skipped. The
    /// error is the report of the failure.
    pub(super) fn run(seed: u64, limit: Duration, test: Test<'_>) -> Result<SimulationRun, String> {
        let mut random = Random::new(mix(seed));
        let trace = Arc::new(Trace::new());
        let packets = trace.clone();
        let record = move |operation: &str, socket, size| packets.record(operation, socket, size);
        let _log = trace.capture_log();
        let world = Arc::new(Self {
            network: Arc::new(Network::new(random.next_u64(), record)),
            tick: Duration::from_millis(1 + random.up_to(3)),
            random: Mutex::new(random),
            faults: Mutex::new(Random::new(mix(!seed))),
            database: Mutex::default(),
            trace: trace.clone(),
            processes: Mutex::default(),
            activity: Arc::default(),
            round_start: Mutex::default(),
        });
        CURRENT.set(Some(world.clone()));

        // The driver is the process of the test itself. The nodes follow its clock.
        let driver = Process::of_test(&world);
        let mut future = Box::pin(async { test().await }) as LocalBoxFuture<'_, ()>;
        let result = catch_unwind(AssertUnwindSafe(|| {
            world.drive(&driver, &mut future, limit)
        }));

        // The result is taken before the teardown, which must not appear in the trace.
        let elapsed = driver.elapsed();
        let result = match result {
            Ok(()) => Ok(SimulationRun {
                seed,
                elapsed,
                fingerprint: trace.fingerprint(),
                warnings: trace.warning_count(),
            }),
            Err(panic) => Err(trace.report(seed, elapsed, &*panic)),
        };

        // Destructors can still use the runtime and the world, so the world is removed last.
        driver.enter(|| drop(future));
        // The list is copied, because each kill removes its process from it.
        let nodes = world.processes.locked().clone();
        nodes.iter().chain([&driver]).for_each(Process::kill);
        CURRENT.take();
        result
    }

    /// Runs rounds until the test finishes. It panics if the test does, if a node has a forbidden
    /// panic, or if the rounds exceed `limit`.
    fn drive(&self, driver: &Arc<Process>, test: &mut LocalBoxFuture<'_, ()>, limit: Duration) {
        // This flag is the waker of the test. It starts set, so that the test gets its first poll.
        let woken = Arc::<Flag>::default();
        woken.wake_by_ref();
        let mut now = Duration::ZERO;
        let mut active_at = Duration::ZERO;
        let mut spent = Duration::ZERO;

        loop {
            let traffic = self.network.deliver(now);
            let longest = if traffic.has_listeners {
                NETWORKED_ROUND_MAX
            } else {
                OFFLINE_ROUND_MAX
            };
            if traffic.has_delivered {
                active_at = now;
            }

            // Rounds grow while nothing happens, so that idle time is cheap to simulate.
            let length = traffic.next_in.min(now - active_at);
            let round = self.run_test(test, &woken, length.clamp(self.tick, longest));
            // `None` means that the test has finished.
            let Some(was_active) = driver.block_on(round) else {
                return super::panics::check();
            };

            let end = driver.elapsed();
            // No round is this long, so the test has called tokio's `advance`. The nodes then skip
            // that time too, instead of running through it.
            let is_leap = end - now > 2 * longest;
            if was_active || is_leap {
                active_at = end;
            }
            let start = if is_leap { end } else { now };
            let nodes = self.processes.locked().clone();
            for node in nodes {
                node.run_round(start, end);
            }
            super::panics::check();

            // Skipped time does not count toward the limit.
            now = end;
            spent += end - start;
            assert!(
                spent <= limit,
                "the test has not finished within {limit:?} of virtual time; if it does not hang, \
                 skip time with `TestCluster::advance`, or raise `Simulation::time_limit`"
            );
        }
    }

    /// Runs the test and its tasks until their clock moves, by at most `length`. Returns whether
    /// the test has done anything, or `None` once it has finished.
    async fn run_test(
        &self,
        test: &mut LocalBoxFuture<'_, ()>,
        woken: &Arc<Flag>,
        length: Duration,
    ) -> Option<bool> {
        let start = Instant::now();
        let mut was_active = false;
        *self.round_start.locked() = Some(start);
        let mut end = pin!(sleep_until(start + length));
        let waker = Waker::from(woken.clone());

        poll_fn(|cx| {
            // The clock has moved, and the nodes must catch up before the test continues.
            if Instant::now() > start {
                return Poll::Ready(Some(was_active));
            }

            // The test has its own waker, so that its wake-ups can be told from those of the round.
            let is_woken = woken.take(cx);
            if is_woken
                && test
                    .as_mut()
                    .poll(&mut Context::from_waker(&waker))
                    .is_ready()
            {
                return Poll::Ready(None);
            }

            // Activity shortens the round to one tick, so that the nodes react promptly.
            let is_active = self.activity.take(cx) || is_woken;
            if is_active && !was_active {
                was_active = true;
                end.as_mut().reset(start + self.tick);
            }
            end.as_mut().poll(cx).map(|()| Some(was_active))
        })
        .await
    }

    /// Ends the test's part of a round if its clock has moved. The tasks whose timers have fired
    /// then run only after the nodes have caught up.
    pub(super) fn test_has_unparked(&self) {
        if *self.round_start.locked() != Some(Instant::now()) {
            self.activity.round.wake();
        }
    }

    pub(crate) fn next_seed(&self) -> u64 {
        self.random.locked().next_u64()
    }
}
