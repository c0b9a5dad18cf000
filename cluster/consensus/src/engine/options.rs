//! The configuration of an engine: its ID, storage, network and timing.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_persistence::storage::Storage;

/// The ID of one voter and its log.
///
/// A voter that has lost its disk returns with a new ID. An ID is never reused, because the other
/// voters would assume that it still remembers its votes and entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct VoterId(pub u64);

impl fmt::Display for VoterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The network through which a voter reaches the other voters.
///
/// A request has at most about 1 MiB. The engine tolerates requests that are lost, delayed or
/// duplicated.
pub trait Peers: Send + Sync + 'static {
    /// Passes `request` to [`Engine::receive`](super::Engine::receive) on the voter `to`, and
    /// returns the response. `limit` is the timeout.
    fn call(&self, to: VoterId, request: Vec<u8>, limit: Duration) -> Call<'_>;
}

/// The future that [`Peers::call`] returns.
pub type Call<'p> = Pin<Box<dyn Future<Output = Result<Vec<u8>, PeerError>> + Send + 'p>>;

/// The reason why another voter did not respond.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PeerError {
    /// There is no connection, so an immediate retry is pointless.
    #[error("unreachable: {0}")]
    Unreachable(String),
    /// No response arrived within the timeout.
    #[error("the request timed out")]
    TimedOut,
}

impl PeerError {
    /// Creates the error for a response that does not match its request.
    #[doc(hidden)]
    pub fn unexpected(response: &dyn fmt::Debug) -> Self {
        Self::Unreachable(format!("unexpected response: {response:?}"))
    }
}

/// The Raft timing, which must be the same on all voters of a store.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Timing {
    /// The interval between the leader's heartbeats. The default is 150 ms.
    pub heartbeat: Duration,
    /// The range of the random election timeout. It must be several times as long as a slow disk
    /// sync. The default is 1 to 1.5 seconds.
    pub election: (Duration, Duration),
    /// The fraction by which a clock may run fast or slow. The default is 0.1.
    ///
    /// The store expires a lease `ttl * (1 + drift)` after the last request of its holder. The
    /// holder may use it for `ttl * (1 - drift)` after it sent that request.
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
    /// Returns how long the holder may use a lease, from when it **sent** the request.
    #[must_use]
    #[cfg(test)]
    pub(crate) fn holder_ttl(&self, ttl: Duration) -> Duration {
        ttl.mul_f64(1.0 - self.drift)
    }

    /// Returns how long the store keeps a lease, from when it **received** the request.
    #[must_use]
    pub(crate) fn store_ttl(&self, ttl: Duration) -> Duration {
        ttl.mul_f64(1.0 + self.drift)
    }

    /// Validates the settings. The error names the setting and its bound.
    pub(crate) fn check(&self) -> Result<(), &'static str> {
        let (least, most) = self.election;
        if self.heartbeat < Duration::from_millis(5) {
            return Err("timing.heartbeat must be at least 5 ms");
        }
        if least < self.heartbeat * 3 {
            return Err("timing.election must start at 3 times timing.heartbeat or more");
        }
        if most < least + Duration::from_millis(1) {
            return Err("timing.election must be a range from a shorter to a longer timeout");
        }
        if !(0.0..=0.5).contains(&self.drift) {
            return Err("timing.drift must be from 0 to 0.5");
        }
        Ok(())
    }
}

/// The options for [`Engine::open`](super::Engine::open).
pub struct EngineOptions {
    pub(super) me: VoterId,
    pub(super) storage: Box<dyn Storage>,
    pub(super) peers: Arc<dyn Peers>,
    pub(super) timing: Timing,
    pub(super) writes_in_task: bool,
    pub(super) must_exist: bool,
}

impl EngineOptions {
    /// Creates options with the default timing. No other writer may use `storage`.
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

    /// Sets the Raft timing.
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

    /// Writes the log in a task instead of a dedicated thread, so each sync blocks a thread of the
    /// runtime. This is for tests with paused time.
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
