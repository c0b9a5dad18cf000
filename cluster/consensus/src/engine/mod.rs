//! The engine: one voter of a small replicated store.
//!
//! A few voters keep the same [`State`], in memory and each on its own disk, and decide by majority. An [`Engine`] is one of them. It knows no
//! network: [`Peers`] carries its requests to the others, and whoever gets one there calls [`Engine::receive`].
//!
//! # What it promises
//!
//! | what happens | what follows |
//! |---|---|
//! | voters crash, the power of all fails at once | whatever was answered is there as soon as a majority is back |
//! | the network is cut | a majority goes on; everybody else answers [`NoMajority`](Refusal::NoMajority) at once, and grants nothing |
//! | an answer is lost | [`Unknown`](Refusal::Unknown), and asking again gives the same [token](treewarden_base::lease::Token) |
//! | the leader fails | another is elected, and gives every lease its full time again |
//! | clocks run fast or slow | no two owners at a time, up to [`Timing::drift`] |
//! | a disk fails | its voter ends, and says why; the others go on |
//! | a log is damaged or shortened | its voter does not open; [replace](Engine::change_voters) it with one that has a new [`VoterId`] |
//! | a disk is full | its voter waits for room; the others go on |
//!
//! # Files
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the engine, as services use it |
//! | `options`, `request`, `status` | what it is given, what it is asked and answers, what it knows |
//! | `core` | the same on any runtime: opening, proposals, reads |
//! | `proof`, `observe` | proofs of leadership, which many share; what a voter knows of itself |
//! | `tenure` | how long leases last, as the leader counts (pure) |
//! | `contacts` | who was heard of, and whether that is a majority (pure) |
//! | `applied` | the state, with the leader's counts beside it |
//! | `hand_over` | another leader, before this one ends |
//! | `keeper`, `upkeep` | leases that run out, a disk that hangs; how long the log gets (pure) |
//! | `receive`, `voters`, `recover` | requests of other voters; other voters; a store from one survivor |
//! | `raft/` | openraft behind types of our own |
//! | `simulation/` | a cluster from a seed, and whether its history was right |
//!
//! # Rules
//!
//! - Whatever depends on being the leader is proven by a majority after the request came: a leader that was cut off doesn't know yet that it is none.
//! - Renewals are not in the log. The leader counts, from when a request was *received*; owners count from when they *sent* it.

mod applied;
mod contacts;
mod core;
mod keeper;
mod machine;
mod network;
mod observe;
mod options;
mod proof;
mod receive;
mod recover;
mod request;
#[cfg(test)]
mod simulation;
mod status;
mod tenure;
#[cfg(test)]
mod tests;
mod voters;
mod wire;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use openraft::AsyncRuntime;
use openraft_rt_tokio::TokioRuntime;
use tokio::sync::watch;
use tokio::time::Instant;
use treewarden_base::random::fresh_seed;

use self::core::{Core, LOG_BOUNDS, Surroundings};
pub use self::options::{Call, EngineOptions, PeerError, Peers, Timing, VoterId};
pub(crate) use self::recover::recover_from;
pub use self::recover::{Recovered, recover};
pub use self::request::{Answer, Refusal, Request};
pub use self::status::{NoMajority, Role, Status};
pub use self::voters::VoterChange;
pub use crate::log::OpenError;
use crate::log::{self, Journal};
use crate::state::State;

/// One voter. Copies are the same one; it ends with [`close`](Self::close), or when the last copy is gone.
#[derive(Clone)]
pub struct Engine {
    core: Core<TokioRuntime>,
}

impl Engine {
    /// Starts a voter with what is on its disk.
    ///
    /// It begins to take part at once, so [`receive`](Self::receive) should be called for requests from now on. Must be called on a tokio runtime with time.
    ///
    /// # Errors
    ///
    /// See [`OpenError`]. The files are as they were.
    pub async fn open(options: EngineOptions) -> Result<Self, OpenError> {
        let EngineOptions {
            me,
            storage,
            peers,
            timing,
            writes_in_task,
            must_exist,
        } = options;
        let open = move || match must_exist {
            true => Journal::reopen(storage, me.0),
            false => Journal::open(storage, me.0),
        };
        let begun = Instant::now();
        let surroundings = Surroundings {
            me,
            peers,
            timing,
            clock: Arc::new(move || begun.elapsed()),
            bounds: LOG_BOUNDS,
            build: crate::raft::build_on_tokio,
        };
        if writes_in_task {
            let journal = open()?;
            let core = Core::open(surroundings, journal, |journal| {
                let (disk, task) =
                    log::run_in_task(journal, tokio::time::sleep, || std::time::Duration::ZERO);
                TokioRuntime::spawn(task);
                Ok(disk)
            });
            return Ok(Self { core: core.await? });
        }
        let opened = tokio::task::spawn_blocking(open).await;
        let journal = opened.map_err(|error| OpenError::Failed(error.to_string()))??;
        let core = Core::open(surroundings, journal, |journal| {
            log::run_in_thread(journal).map_err(|error| OpenError::Failed(error.to_string()))
        });
        Ok(Self { core: core.await? })
    }

    /// Answers a request that another voter has sent through its [`Peers`].
    pub async fn receive(&self, from: VoterId, request: &[u8]) -> Vec<u8> {
        self.core.receive(from, request).await
    }

    /// Founds the store, with these voters and their names. This one must be among them.
    ///
    /// To be called on one voter, and only when **all** of them are known to be empty and to agree: otherwise there may be two stores. Tokens begin at the
    /// time of day, in milliseconds since 1970.
    ///
    /// # Errors
    ///
    /// See [`InitializeError`].
    pub async fn initialize(
        &self,
        voters: BTreeMap<VoterId, String>,
    ) -> Result<(), InitializeError> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        let now = now.map_or(0, |now| now.as_millis() as u64);
        self.core.initialize(voters, fresh_seed() | 1, now).await
    }

    /// Has the request carried out, and returns when a majority has it on disk.
    ///
    /// Cancel safe: if the future is dropped, the request may have been carried out, as after [`Refusal::Unknown`].
    ///
    /// # Errors
    ///
    /// See [`Refusal`]. It comes without delay if there is no majority, and when one is lost meanwhile.
    pub async fn propose(&self, request: Request) -> Result<Answer, Refusal> {
        self.core.propose(request).await
    }

    /// Looks at the state as it is now: everything is in it that was answered, anywhere, before this call. Only the leader can do that.
    ///
    /// `look` holds up all commands, so let it copy what it needs.
    ///
    /// # Errors
    ///
    /// See [`Refusal`].
    pub async fn read<T>(&self, look: impl FnOnce(&State) -> T) -> Result<T, Refusal> {
        self.core.read(look).await
    }

    /// Looks at what this voter has applied, which may be old: up to the heartbeat while it follows a leader, and without a limit while it is cut off.
    ///
    /// `look` holds up all commands, so let it copy what it needs.
    pub fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        self.core.look(look)
    }

    /// The index of the last entry that this voter has applied. It rises with each change of the state, and sometimes without one.
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.core.changes()
    }

    /// What this voter knows of itself and the others.
    pub fn status(&self) -> Status {
        self.core.status()
    }

    /// The same, whenever something changes that is neither the time without a majority nor the number of applied entries.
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

    /// Changes the voters, on the leader: new ones follow until they know everything, then all changes take effect in one step.
    ///
    /// Cancel safe in that the store stays whole; the change may take effect or not. A leader completes
    /// a change that was interrupted halfway.
    ///
    /// # Errors
    ///
    /// [`Refusal::Voters`] says why it can't be. A new voter must answer within 10 s, and keep answering.
    pub async fn change_voters(&self, change: VoterChange) -> Result<(), Refusal> {
        self.core.change_voters(change).await
    }

    /// Has another voter lead, if this one does. To be called before it ends, while others can still reach it: then nobody waits for an election.
    pub async fn hand_over(&self) {
        self.core.hand_over().await;
    }

    /// Ends this voter, after which its files can be opened again.
    pub async fn close(self) {
        self.core.close().await;
    }
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Engine").field(&self.status()).finish()
    }
}

/// Why a store was not founded. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum InitializeError {
    /// This voter belongs to a store already.
    NotEmpty,
    /// This voter is not in the list.
    NotAmongThem {
        /// Who this is.
        me: VoterId,
    },
    /// It could not be written.
    Failed(String),
}

impl fmt::Display for InitializeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotEmpty => f.write_str("this voter belongs to a store already"),
            Self::NotAmongThem { me } => write!(f, "voter {me} is not among the first voters"),
            Self::Failed(why) => write!(f, "the store could not be founded: {why}"),
        }
    }
}

impl std::error::Error for InitializeError {}
