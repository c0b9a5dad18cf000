//! One voter of the Raft store, on any network. [`Consensus`](crate::Consensus) runs it on a node.
//!
//! This module is internal. The volumes share its network traits, and tests run it directly.
//!
//! A few voters replicate the same [`State`] with Raft. Each keeps it in memory and on its own
//! disk. An [`Engine`] is one voter. It sends its requests through [`Peers`], and the receiving
//! side passes them to [`Engine::receive`].
//!
//! # Guarantees
//!
//! | Failure | Result |
//! |---|---|
//! | Voters crash, or all lose power | Acknowledged changes are available once a majority is back. |
//! | The network is partitioned | A majority continues. The others return [`NoMajority`](Refusal::NoMajority) immediately and grant nothing. |
//! | A reply is lost | The result is [`Unknown`](Refusal::Unknown). A retry returns the same [fencing token](treewarden_base::lease::Token). |
//! | The leader fails | The next leader gives every lease its full TTL again. |
//! | Clocks run fast or slow | A lease has at most one holder, up to [`Timing::drift`]. |
//! | A disk fails | Its voter stops and reports the error. The others continue. |
//! | A log is damaged or shortened | Its voter does not open. [Replace](Engine::change_voters) it with a voter that has a new [`VoterId`]. |
//! | A disk is full | Its voter waits for free space. The others continue. |
//!
//! A leader that is partitioned does not know that it has been replaced. It therefore confirms its
//! leadership with a majority after each read or renewal has arrived.
//!
//! Lease renewals are not logged. The leader times a lease from when it *received* the request, and
//! the holder from when it *sent* it.

mod applied;
mod confirmation;
mod contacts;
mod core;
mod machine;
mod maintenance;
mod network;
mod observe;
mod options;
mod receive;
mod recover;
mod request;
#[cfg(test)]
mod simulation;
mod status;
#[cfg(test)]
mod tests;
mod timers;
mod voters;
mod wire;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use openraft::AsyncRuntime;
use tokio::sync::watch;
use tokio::time::Instant;
use treewarden_base::clock::wall_clock;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::random::fresh_seed;

use self::core::{Core, Environment, LOG_BOUNDS};
pub use self::options::{Call, EngineOptions, PeerError, Peers, Timing, VoterId};
pub(crate) use self::recover::recover_from;
pub use self::recover::{Recovered, recover};
pub use self::request::{Answer, Refusal, Request};
pub use self::status::{NoMajority, Role, Status};
pub use self::voters::VoterChange;
pub use crate::log::OpenError;
use crate::log::{self, Journal};
use crate::raft::TokioRuntime;
use crate::state::State;
pub use crate::state::{Expected, Limit, VALUE_MAX};

/// One voter of the Raft store.
///
/// Clones refer to the same voter. It stops when it is [closed](Self::close) or its last clone is
/// dropped.
#[derive(Clone)]
pub struct Engine {
    core: Core<TokioRuntime>,
}

impl Engine {
    /// Starts a voter from the files in its storage.
    ///
    /// The voter takes part immediately, so pass requests to [`receive`](Self::receive) from now
    /// on. This needs a tokio runtime with timers.
    ///
    /// # Errors
    ///
    /// See [`OpenError`]. The files are unchanged.
    pub async fn open(options: EngineOptions) -> Result<Self, OpenError> {
        let EngineOptions {
            me,
            storage,
            peers,
            timing,
            writes_in_task,
            must_exist,
        } = options;

        // Only `reopen` counts a missing log as damage. `open` creates an empty one, with which a
        // voter that has run before would forget its votes and entries.
        let open = move || {
            if must_exist {
                Journal::reopen(storage, me.0)
            } else {
                Journal::open(storage, me.0)
            }
        };

        let begun = Instant::now();
        let environment = Environment {
            me,
            peers,
            timing,
            clock: Arc::new(move || begun.elapsed()),
            bounds: LOG_BOUNDS,
            build: crate::raft::build_on_tokio,
        };

        // This mode is for tests with paused time. It uses no other thread, even to open the log.
        if writes_in_task {
            let journal = open()?;
            let core = Core::open(environment, journal, |journal| {
                // The last argument is the simulated latency of the disk.
                let (disk, task) =
                    log::run_in_task(journal, tokio::time::sleep, || std::time::Duration::ZERO);
                TokioRuntime::spawn(task);
                Ok(disk)
            });
            return Ok(Self { core: core.await? });
        }

        let opened = spawn_blocking(open).await;
        let journal = opened.map_err(|error| OpenError::Failed(error.to_string()))??;
        let core = Core::open(environment, journal, |journal| {
            log::run_in_thread(journal).map_err(|error| OpenError::Failed(error.to_string()))
        });
        Ok(Self { core: core.await? })
    }

    /// Handles a request that another voter has sent through its [`Peers`], and returns the
    /// response.
    pub async fn receive(&self, from: VoterId, request: &[u8]) -> Vec<u8> {
        self.core.receive(from, request).await
    }

    /// Bootstraps a new store with these voters and their names. This voter must be among them.
    ///
    /// Call it on one voter, and only when **all** voters are known to be empty and to have the
    /// same list. Otherwise two stores can result. Fencing tokens start at the wall-clock time in
    /// milliseconds since 1970.
    ///
    /// # Errors
    ///
    /// See [`InitializeError`].
    pub async fn initialize(
        &self,
        voters: BTreeMap<VoterId, String>,
    ) -> Result<(), InitializeError> {
        let now = wall_clock().as_millis() as u64;
        self.core.initialize(voters, fresh_seed() | 1, now).await
    }

    /// Executes a request, and returns once a majority has it on disk.
    ///
    /// # Errors
    ///
    /// See [`Refusal`]. The call fails immediately if there is no majority, or as soon as the
    /// majority is lost.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the request may still take effect, as after [`Refusal::Unknown`].
    pub async fn propose(&self, request: Request) -> Result<Answer, Refusal> {
        self.core.propose(request).await
    }

    /// Reads the state linearizably: it includes every change that was acknowledged before this
    /// call. Only the leader can do this.
    ///
    /// `look` blocks all commands while it runs, so it should only copy what it needs.
    ///
    /// # Errors
    ///
    /// See [`Refusal`].
    pub async fn read<T>(&self, look: impl FnOnce(&State) -> T) -> Result<T, Refusal> {
        self.core.read(look).await
    }

    /// Reads the state that this voter has applied, which may be stale.
    ///
    /// A follower lags by up to one heartbeat interval, and a partitioned voter by any amount.
    /// `look` blocks all commands while it runs, so it should only copy what it needs.
    pub fn read_stale<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        self.core.read_stale(look)
    }

    /// Subscribes to the index of the last applied entry. It increases with each change of the
    /// state, and sometimes without one.
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.core.changes()
    }

    /// Returns the current status of this voter.
    pub fn status(&self) -> Status {
        self.core.status()
    }

    /// Subscribes to the status. Changes of [`Status::applied`] and [`NoMajority::since`] alone do
    /// not notify the receiver.
    pub fn status_changes(&self) -> watch::Receiver<Status> {
        self.core.status_changes()
    }

    /// Returns whether this voter has ever voted or stored an entry. Unlike the
    /// [status](Self::status), the result is accurate as soon as the engine is open.
    pub(crate) fn has_history(&self) -> bool {
        self.core.parts().group.log.has_history()
    }

    /// Returns whether this voter has applied everything that was committed when it first heard
    /// from a leader after it opened.
    pub(crate) fn has_caught_up(&self) -> bool {
        self.core.has_caught_up()
    }

    /// Describes why this voter has [stopped](Role::Stopped).
    pub(crate) fn stop_cause(&self) -> String {
        self.core.parts().stop_cause()
    }

    /// Returns whether a committed and completed membership change lists this voter.
    pub(crate) fn is_confirmed_voter(&self) -> bool {
        let (_, voters) = self.core.confirmed_voters().unwrap_or_default();
        voters.contains(&self.core.parts().me.0)
    }

    /// Changes the voters. Only the leader can do this.
    ///
    /// New voters first catch up as learners. Then all additions and removals take effect together.
    ///
    /// # Errors
    ///
    /// Returns [`Refusal::Voters`] if the change is not possible. A new voter must respond within
    /// 10 seconds, and keep responding.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the change may or may not take effect. The leader completes a
    /// change that was interrupted halfway.
    pub async fn change_voters(&self, change: VoterChange) -> Result<(), Refusal> {
        self.core.change_voters(change).await
    }

    /// Transfers leadership to another voter, if this voter is the leader.
    ///
    /// Call it before stopping, while the others can still reach this voter, so that clients need
    /// not wait for an election timeout.
    pub async fn hand_over(&self) {
        self.core.hand_over().await;
    }

    /// See [`Group::resign`](crate::raft::Group::resign).
    pub(crate) async fn resign(&self, is_healthy: impl Fn(&str) -> bool) {
        self.core.parts().group.resign(is_healthy).await;
    }

    /// Stops this voter. Its files can be opened again afterwards.
    pub async fn close(self) {
        self.core.close().await;
    }
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Engine").field(&self.status()).finish()
    }
}

/// The error of [`Engine::initialize`]. No store was created.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum InitializeError {
    /// This voter already belongs to a store.
    #[error("this voter already belongs to a store")]
    NotEmpty,
    /// This voter is not in the list of voters.
    #[error("voter {me} is not in the list of initial voters")]
    NotAmongThem {
        /// The ID of this voter.
        me: VoterId,
    },
    /// The log could not be written.
    #[error("failed to bootstrap the store: {0}")]
    Failed(String),
}
