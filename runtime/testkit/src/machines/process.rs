//! A simulated process. It has its own paused tokio runtime, so it can be paused and killed.

use std::future::poll_fn;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::runtime::{Builder, Runtime};
use tokio::time::{Instant, advance, sleep_until};
use treewarden_base::env::fs::FileSystem;
use treewarden_base::env::{self, BoxFuture, Datagrams, Listener, Statics, Stream};
use treewarden_base::random::SharedRandom;

use super::network::Network;
use super::socket;

/// The wall-clock time at which every run starts: 2030-01-01 00:00 UTC.
const EPOCH: Duration = Duration::from_secs(1_893_456_000);

/// The length of a round while packets are in flight, and so the latency of the network.
const BUSY_ROUND: Duration = Duration::from_millis(5);
const IDLE_ROUND: Duration = Duration::from_millis(40);

/// Delivers the packets that are due, and returns the end of the round that begins `now`.
pub fn begin_round(network: &Network, now: Duration) -> Duration {
    let traffic = network.deliver(now);
    let is_busy = traffic.has_delivered || traffic.next_in < IDLE_ROUND;
    now + if is_busy { BUSY_ROUND } else { IDLE_ROUND }
}

/// Returns the virtual time since the start of the run, as the current process sees it.
pub fn now() -> Duration {
    env::simulated().map_or(Duration::ZERO, |process| process.uptime())
}

/// Dropping a process kills it.
pub struct Process {
    /// `None` only during the drop.
    runtime: Option<Runtime>,
    os: Arc<OperatingSystem>,
}

/// The operating system of a process.
struct OperatingSystem {
    network: Arc<Network>,
    ip: IpAddr,
    /// The start of the process on its runtime's clock.
    origin: Instant,
    /// The start of the process in the run.
    started_at: Duration,
    random: SharedRandom,
    statics: Statics,
}

impl Process {
    pub fn start(network: &Arc<Network>, ip: IpAddr, now: Duration, seed: u64) -> Self {
        let mut builder = Builder::new_current_thread();
        #[cfg(tokio_unstable)]
        builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
        let runtime = builder.enable_time().start_paused(true).build().unwrap();

        let os = OperatingSystem {
            network: network.clone(),
            ip,
            origin: runtime.block_on(async { Instant::now() }),
            started_at: now,
            random: SharedRandom::new(seed),
            statics: Statics::default(),
        };
        Self {
            runtime: Some(runtime),
            os: Arc::new(os),
        }
    }

    /// Runs a future in this process. No other process runs in the meantime.
    pub fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        let _entered = env::enter(self.os.clone());

        // Without the erased type, each test would compile tokio's scheduler again.
        let mut output = None;
        let erased: Pin<Box<dyn Future<Output = ()> + '_>> =
            Box::pin(async { output = Some(future.await) });
        self.runtime.as_ref().unwrap().block_on(erased);
        output.unwrap()
    }

    /// Runs from `start` to `end`. After a pause, the clock first jumps to `start`.
    pub fn run_round(&self, start: Duration, end: Duration) {
        self.run_round_with(start, end, &mut |_| {});
    }

    /// Like [`run_round`](Self::run_round), and calls `poll` at the start and after each wake-up.
    pub fn run_round_with(
        &self,
        start: Duration,
        end: Duration,
        poll: &mut dyn FnMut(&mut Context<'_>),
    ) {
        let instant = |time: Duration| self.os.origin + (time - self.os.started_at);
        self.block_on(async {
            let missed = instant(start) - Instant::now();
            if !missed.is_zero() {
                advance(missed).await;
            }

            let mut round = pin!(sleep_until(instant(end)));
            poll_fn(|cx| {
                poll(cx);
                round.as_mut().poll(cx)
            })
            .await;
        });
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let runtime = self.runtime.take().unwrap();
        let handle = runtime.handle().clone();
        let _runtime = handle.enter();
        let _entered = env::enter(self.os.clone());

        // The sockets close first, so that destructors cannot send anything.
        self.os.network.close_all(self.os.ip);
        runtime.shutdown_background();
        self.os.statics.clear();
    }
}

const NEVER_BLOCKS: &str = "a simulated node of plain actors cannot block a thread";
const SHARES_NO_HANDLES: &str = "the handles of a simulated node work only on that node";

impl env::Process for OperatingSystem {
    fn now(&self) -> std::time::Instant {
        Instant::now().into_std()
    }

    fn uptime(&self) -> Duration {
        self.started_at + self.origin.elapsed()
    }

    fn wall_clock(&self) -> SystemTime {
        UNIX_EPOCH + EPOCH + self.uptime()
    }

    fn random(&self) -> u64 {
        self.random.next_u64()
    }

    fn statics(&self) -> &Statics {
        &self.statics
    }

    fn spawn_thread(&self, work: BoxFuture<'static, ()>) {
        // Threads only decode large messages, so a task can stand in.
        tokio::spawn(work);
    }

    fn unparker(&self) -> Waker {
        panic!("{NEVER_BLOCKS}")
    }

    fn park(&self, _: Option<std::time::Instant>) {
        panic!("{NEVER_BLOCKS}")
    }

    fn wait_for_lock(&self) {
        // The holder is another run, on another thread of the test program.
        std::thread::yield_now();
    }

    fn call(self: Arc<Self>, _: &mut dyn FnMut()) {
        panic!("{SHARES_NO_HANDLES}")
    }

    fn run<'a>(self: Arc<Self>, _: BoxFuture<'a, ()>) -> BoxFuture<'a, ()> {
        panic!("{SHARES_NO_HANDLES}")
    }

    fn file_system(&self, _: &Path) -> Option<Arc<dyn FileSystem>> {
        None
    }

    fn listen(&self, address: SocketAddr) -> io::Result<Box<dyn Listener>> {
        socket::listen(&self.network, address)
    }

    fn connect(&self, to: SocketAddr) -> BoxFuture<'static, io::Result<Arc<dyn Stream>>> {
        Box::pin(socket::connect(self.network.clone(), self.ip, to))
    }

    fn bind(&self, address: SocketAddr) -> io::Result<Box<dyn Datagrams>> {
        socket::bind(&self.network, address)
    }
}
