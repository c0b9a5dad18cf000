//! Simulated machines and their processes.
//!
//! Tokio starts each runtime's clock at the real time. The instants of two processes therefore
//! cannot be compared, and the simulator uses durations since the start of the run.

use std::cell::Cell;
use std::future::{pending, poll_fn};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::path::Path;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock};
use std::task::{Poll, Wake, Waker};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures_util::FutureExt;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::{Notify, oneshot};
use tokio::task::{AbortHandle, JoinHandle};
use tokio::time::{Instant, advance, sleep_until};
use treewarden_base::env::fs::FileSystem;
use treewarden_base::env::{self, BoxFuture, Datagrams, Listener, Statics, Stream};
use treewarden_base::random::SharedRandom;
use treewarden_base::sync::MutexExt;
use treewarden_testkit::machines::socket;

use super::disk::{Disk, Mount};
use super::thread::{self, Threads};
use super::world::World;
use crate::base::{drop_in_kill_order, in_kill_order};

/// The wall-clock time at which every run starts: 2030-01-01 00:00 UTC.
const EPOCH: Duration = Duration::from_secs(1_893_456_000);
/// The name of the machine that runs the test.
pub(super) const TEST: &str = "test";
/// The test's clock is this far ahead, so that a deadline that it passes to a node has not expired.
const TEST_AHEAD: Duration = Duration::from_secs(7 * 24 * 3600);

thread_local! {
    static MACHINE: Cell<Option<Arc<str>>> = const { Cell::new(None) };
}

/// Returns the virtual time since the start of the run, as the current process sees it.
pub(super) fn now() -> Duration {
    env::simulated().map_or(Duration::ZERO, |process| process.uptime())
}

/// Returns the name of the machine whose code is running, unless that process has been killed.
pub(super) fn machine_name() -> Option<Arc<str>> {
    let name = MACHINE.take();
    MACHINE.set(name.clone());
    name
}

/// What outlasts the processes of a node.
pub(crate) struct Machine {
    pub(crate) world: Arc<World>,
    pub(crate) name: Arc<str>,
    pub(crate) ip: IpAddr,
    pub(crate) disk: Arc<Disk>,
    /// The seconds by which the wall clock is ahead.
    pub(crate) clock_offset: AtomicI64,
}

impl Machine {
    pub(crate) fn new(world: &Arc<World>, name: &str) -> Arc<Self> {
        Arc::new(Self {
            world: world.clone(),
            name: name.into(),
            ip: world.network.add_machine(),
            disk: Arc::new(Disk::new(name, world.next_seed(), world.trace.clone())),
            clock_offset: AtomicI64::new(0),
        })
    }
}

pub(crate) struct Process {
    machine: Arc<Machine>,
    /// `None` once the process has been killed.
    runtime: Mutex<Option<Runtime>>,
    pub(crate) handle: Handle,
    /// The start of the process, on its own clock and in the run.
    started: (Instant, Duration),
    random: SharedRandom,
    statics: Statics,
    threads: Arc<Threads>,
    mount: Arc<Mount>,
    is_paused: AtomicBool,
    /// Whether the clock has missed rounds.
    is_behind: AtomicBool,
    /// Notified when the process continues or is killed.
    changed: Notify,
}

impl Process {
    /// Starts a process. It runs until it is [killed](Self::kill).
    pub(crate) fn start(machine: &Arc<Machine>) -> Arc<Self> {
        let process = Self::new(machine, Builder::new_current_thread(), Duration::ZERO);
        machine.world.network.set_powered(machine.ip, true);
        machine.world.processes.locked().push(process.clone());
        process
    }

    pub(super) fn of_test(world: &Arc<World>) -> Arc<Self> {
        let machine = &Machine::new(world, TEST);
        let mut builder = Builder::new_current_thread();
        let world = world.clone();
        builder.on_thread_unpark(move || world.test_has_unparked());
        let process = Self::new(machine, builder, TEST_AHEAD);
        process.block_on(advance(TEST_AHEAD));
        process
    }

    fn new(machine: &Arc<Machine>, mut builder: Builder, ahead: Duration) -> Arc<Self> {
        crate::deployment::schema::SIMULATED.get_or_init(|| super::database::simulated_schema);
        let seed = machine.world.next_seed();
        #[cfg(tokio_unstable)]
        builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
        // Without an I/O driver, the process cannot use tokio's real sockets.
        let runtime = builder.enable_time().start_paused(true).build();
        let runtime = runtime.expect("a runtime without I/O needs no resources");
        let origin = {
            let _runtime = runtime.enter();
            Instant::now() + ahead
        };
        let threads = Arc::<Threads>::default();
        Arc::new(Self {
            machine: machine.clone(),
            handle: runtime.handle().clone(),
            runtime: Mutex::new(Some(runtime)),
            started: (origin, whole_millis(now())),
            random: SharedRandom::new(seed),
            statics: Statics::default(),
            mount: Arc::new(Mount::new(machine.disk.clone(), threads.clone())),
            threads,
            is_paused: AtomicBool::new(false),
            is_behind: AtomicBool::new(false),
            changed: Notify::new(),
        })
    }

    /// Calls `work` with the environment and the runtime of this process.
    pub(crate) fn enter<T>(self: &Arc<Self>, work: impl FnOnce() -> T) -> T {
        let _entered = (self.handle.enter(), env::enter(self.clone()));
        let outer = MACHINE.replace((!self.threads.is_killed()).then(|| self.machine.name.clone()));
        let output = work();
        MACHINE.set(outer);
        output
    }

    pub(super) fn block_on<F: Future>(self: &Arc<Self>, future: F) -> F::Output {
        let runtime = self.runtime.locked();
        let runtime = runtime.as_ref().expect("a killed process does not run");
        self.enter(|| runtime.block_on(future))
    }

    /// Returns the time of this process's clock in the run.
    pub(super) fn elapsed(&self) -> Duration {
        let _runtime = self.handle.enter();
        whole_millis(env::Process::uptime(self))
    }

    /// Skips the time before `start`, and then runs until `end`.
    pub(super) fn run_round(self: &Arc<Self>, start: Duration, end: Duration) {
        if self.is_paused() {
            return;
        }
        let instant = |time: Duration| self.started.0 + time.saturating_sub(self.started.1);
        self.block_on(async {
            let skipped = instant(start) - Instant::now();
            if !skipped.is_zero() {
                advance(skipped).await;
            }
            if self.is_behind.swap(false, Relaxed) {
                self.changed.notify_waiters();
            }
            sleep_until(instant(end)).await;
        });
    }

    pub(crate) fn is_paused(&self) -> bool {
        self.is_paused.load(Relaxed)
    }

    pub(crate) fn set_paused(&self, is_paused: bool) {
        self.is_paused.store(is_paused, Relaxed);
        self.is_behind.fetch_or(is_paused, Relaxed);
    }

    /// Ends the process. Its destructors run, but they can neither write nor send.
    pub(crate) fn kill(self: &Arc<Self>) {
        let Some(runtime) = self.runtime.locked().take() else {
            return;
        };
        let Machine {
            world, ip, disk, ..
        } = &*self.machine;
        world
            .processes
            .locked()
            .retain(|process| !Arc::ptr_eq(process, self));
        world.network.close_all(*ip);
        // The first wake-up of a task decides when it runs, so the shutdown must come last.
        self.changed.notify_waiters();
        self.enter(|| {
            MACHINE.take();
            self.threads.kill();
            drop_in_kill_order();
            runtime.shutdown_background();
            self.statics.clear();
        });
        disk.release_locks();
    }

    /// Runs a task of the test in this process. The handle is that of a stand-in on the test's own
    /// runtime, so that a kill ends such handles in a fixed order.
    pub(crate) fn spawn<R: Send + 'static>(
        self: &Arc<Self>,
        task: BoxFuture<'static, R>,
    ) -> JoinHandle<R> {
        let (mut sender, receiver) = oneshot::channel();
        let running = Box::pin(async move {
            tokio::select! {
                biased;
                () = sender.closed() => {}
                ended = AssertUnwindSafe(task).catch_unwind() => drop(sender.send(ended)),
            }
        });
        self.enter(|| self.handle.spawn(in_kill_order(running)));
        let own = Arc::new(OnceLock::<AbortHandle>::new());
        let abort = own.clone();
        let stand_in = tokio::spawn(async move {
            let Ok(ended) = receiver.await else {
                abort.get().inspect(|abort| abort.abort());
                return pending().await;
            };
            ended.unwrap_or_else(|panic| resume_unwind(panic))
        });
        own.get_or_init(|| stand_in.abort_handle());
        stand_in
    }
}

/// Tokio's timers have this resolution.
fn whole_millis(time: Duration) -> Duration {
    Duration::new(time.as_secs(), time.subsec_millis() * 1_000_000)
}

impl env::Process for Process {
    fn now(&self) -> std::time::Instant {
        Instant::now().into_std()
    }

    fn uptime(&self) -> Duration {
        self.started.1 + self.started.0.elapsed()
    }

    fn wall_clock(&self) -> SystemTime {
        let offset = self.machine.clock_offset.load(Relaxed);
        let epoch = Duration::from_secs(EPOCH.as_secs().saturating_add_signed(offset));
        UNIX_EPOCH + epoch + self.uptime()
    }

    fn random(&self) -> u64 {
        self.random.next_u64()
    }

    fn statics(&self) -> &Statics {
        &self.statics
    }

    fn spawn_thread(&self, work: BoxFuture<'static, ()>) {
        self.handle.spawn(self.threads.clone().run(work));
    }

    fn unparker(&self) -> Waker {
        thread::current().expect(thread::TASK_BLOCKS)
    }

    fn park(&self, deadline: Option<std::time::Instant>) {
        self.threads.park(deadline.map(Instant::from_std));
    }

    fn wait_for_lock(&self) {
        self.threads.wait_for_lock();
    }

    fn call(self: Arc<Self>, work: &mut dyn FnMut()) {
        self.enter(work);
    }

    /// Polls `work` in this process on behalf of another one, such as the test. The result also
    /// completes if this process is killed, and `work` is then left unfinished.
    fn run<'a>(self: Arc<Self>, work: BoxFuture<'a, ()>) -> BoxFuture<'a, ()> {
        /// Drops the future in its process.
        struct Visit<'a>(Arc<Process>, BoxFuture<'a, ()>);

        impl Drop for Visit<'_> {
            fn drop(&mut self) {
                self.0.enter(|| self.1 = Box::pin(async {}));
            }
        }

        let mut visit = Visit(self.clone(), work);
        Box::pin(async move {
            let visit = &mut visit;
            let mut changed = pin!(self.changed.notified());
            poll_fn(|cx| {
                // This registers the waker for the next resumption or kill, either of which can end
                // the wait below.
                while changed.as_mut().poll(cx).is_ready() {
                    changed.set(self.changed.notified());
                }
                if self.threads.is_killed() {
                    return Poll::Ready(());
                }

                // A paused process misses rounds. The work waits until the process has resumed and
                // `run_round` has brought its clock up to date.
                if self.is_behind.load(Relaxed) {
                    return Poll::Pending;
                }

                // The work can have effects on this process, so the round ends after one tick.
                self.machine.world.activity.wake_by_ref();
                self.enter(|| visit.1.poll_unpin(cx))
            })
            .await;
        })
    }

    fn file_system(&self, path: &Path) -> Option<Arc<dyn FileSystem>> {
        if !Disk::is_simulated(path) {
            return None;
        }
        assert!(
            &*self.machine.name != TEST,
            "the test cannot open {}; run that code on its node with `TestCluster::spawn`",
            path.display()
        );
        Some(self.mount.clone())
    }

    fn listen(&self, address: SocketAddr) -> io::Result<Box<dyn Listener>> {
        let Machine { world, ip, .. } = &*self.machine;
        socket::listen(&world.network, SocketAddr::new(*ip, address.port()))
    }

    fn connect(&self, to: SocketAddr) -> BoxFuture<'static, io::Result<Arc<dyn Stream>>> {
        let Machine { world, ip, .. } = &*self.machine;
        Box::pin(socket::connect(world.network.clone(), *ip, to))
    }

    fn bind(&self, address: SocketAddr) -> io::Result<Box<dyn Datagrams>> {
        let Machine { world, ip, .. } = &*self.machine;
        socket::bind(&world.network, SocketAddr::new(*ip, address.port()))
    }
}
