//! What an engine is given: who it is, a disk, a way to the others, and times.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_persistence::storage::Storage;

/// One voter with its disk. A voter that lost its disk comes back as another one: the number is never used again, since others could take it for one that
/// still knows what it promised.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct VoterId(pub u64);

impl fmt::Display for VoterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Carries requests to other voters, and their answers back.
///
/// A request is at most about 1 MiB long. It may be lost, arrive late or twice; the engine expects that.
pub trait Peers: Send + Sync + 'static {
    /// Has `to` [receive](super::Engine::receive) the request, and returns its answer, within `limit`.
    fn call(&self, to: VoterId, request: Vec<u8>, limit: Duration) -> Call<'_>;
}

/// An answer of another voter that is still to come.
pub type Call<'p> = Pin<Box<dyn Future<Output = Result<Vec<u8>, PeerError>> + Send + 'p>>;

/// Why there is no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PeerError {
    /// There is no connection, so trying again at once is of no use.
    Unreachable(String),
    /// None came in time.
    TimedOut,
}

impl fmt::Display for PeerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreachable(why) => write!(f, "unreachable: {why}"),
            Self::TimedOut => f.write_str("no answer in time"),
        }
    }
}

impl std::error::Error for PeerError {}

impl PeerError {
    /// Creates the error for a response that does not match its request.
    #[doc(hidden)]
    pub fn unexpected(response: &dyn fmt::Debug) -> Self {
        Self::Unreachable(format!("unexpected response: {response:?}"))
    }
}

/// Times that all voters of a store have in common.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Timing {
    /// How often a leader shows that it is there. Default: 150 ms.
    pub heartbeat: Duration,
    /// A voter that hears of no leader stands for election after a random time between these two. Slow syncs of a disk must fit in several times.
    /// Default: 1 to 1.5 s.
    pub election: (Duration, Duration),
    /// By which share the clock of a machine may run fast or slow. A lease is over `ttl x (1 + drift)` after its owner was last heard of; its owner counts
    /// `ttl x (1 - drift)` from when it asked. Default: 0.1.
    pub drift: f64,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            heartbeat: Duration::from_millis(150),
            election: (Duration::from_millis(1000), Duration::from_millis(1500)),
            drift: 0.1,
        }
    }
}

impl Timing {
    /// For how long the owner of a lease may act, from when it **sent** the request.
    #[must_use]
    pub fn owner_has(&self, ttl: Duration) -> Duration {
        ttl.mul_f64(1.0 - self.drift)
    }

    /// After which time nobody acts on a lease any more, from when the request was **received**.
    #[must_use]
    pub fn store_waits(&self, ttl: Duration) -> Duration {
        ttl.mul_f64(1.0 + self.drift)
    }

    /// The setting that is wrong, and what it must be.
    pub(crate) fn check(&self) -> Result<(), &'static str> {
        let (least, most) = self.election;
        if self.heartbeat < Duration::from_millis(5) {
            return Err("timing.heartbeat must be at least 5 ms");
        }
        if least < self.heartbeat * 3 {
            return Err("timing.election must begin at 3 times timing.heartbeat at least");
        }
        if most < least + Duration::from_millis(1) {
            return Err("timing.election must be a span: from less to more");
        }
        if !(0.0..=0.5).contains(&self.drift) {
            return Err("timing.drift must be from 0 to 0.5");
        }
        Ok(())
    }
}

/// What an engine needs.
pub struct EngineOptions {
    pub(super) me: VoterId,
    pub(super) storage: Box<dyn Storage>,
    pub(super) peers: Arc<dyn Peers>,
    pub(super) timing: Timing,
    pub(super) writes_in_task: bool,
    pub(super) must_exist: bool,
}

impl EngineOptions {
    /// A voter with the usual times. The storage is its own: nobody else writes there.
    pub fn new(me: VoterId, storage: impl Storage, peers: Arc<dyn Peers>) -> Self {
        Self {
            me,
            storage: Box::new(storage),
            peers,
            timing: Timing::default(),
            writes_in_task: false,
            must_exist: false,
        }
    }

    /// Other times.
    #[must_use]
    pub fn timing(mut self, timing: Timing) -> Self {
        self.timing = timing;
        self
    }

    /// Sets whether the storage must already hold this voter's log. The default is `false`.
    ///
    /// Set it for every start after the first. Opening then fails with
    /// [`OpenError::Damaged`](super::OpenError::Damaged) if the whole log is gone, instead of
    /// starting a voter that has forgotten its entries and votes.
    #[must_use]
    pub fn must_exist(mut self, must_exist: bool) -> Self {
        self.must_exist = must_exist;
        self
    }

    /// Writes in a task instead of a thread of its own, which blocks a thread of the runtime at each sync. For tests with paused time, where nothing may
    /// happen outside the runtime.
    #[must_use]
    pub fn write_in_task(mut self) -> Self {
        self.writes_in_task = true;
        self
    }
}

impl fmt::Debug for EngineOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EngineOptions")
            .field("me", &self.me)
            .field("timing", &self.timing)
            .finish_non_exhaustive()
    }
}
