//! Opens a voter's files, and replaces the voter automatically if they are damaged.
//!
//! A damaged voter may have forgotten entries and votes, so it never runs again. To Raft it has
//! crashed permanently. Its node starts an empty successor with a new id, and asks the leader to
//! swap the two in an ordinary membership change.
//!
//! This needs no safety argument beyond Raft's own. The successor has promised nothing, requests
//! for the old id are not answered, and the change commits only with a majority of the old voters,
//! in which the damaged one cannot take part. A stale leader cannot commit it. The identity file
//! records the recovery before the successor starts, so a crash merely resumes it. The damaged
//! files are never deleted.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::storage::Files;
use treewarden_runtime::{Failure, Severity, SystemEvent};

use super::error::ConsensusError;
use super::handle::Consensus;
use super::identity::{self, Found, Identity, log_dir};
use super::message::Call;
use super::peers::NodePeers;
use super::voter::Voter;
use crate::engine::{Engine, EngineOptions, OpenError, Role, VoterId};

/// How long one request for the replacement may take. The leader continues after this timeout.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause between two requests.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// How often a successor checks whether it has replaced the damaged voter.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A recovery that is in progress.
pub(super) struct Recovery {
    /// The id of the damaged voter, if it is known.
    replaces: Option<u64>,
    /// Why the last request for the replacement failed.
    last_error: Option<String>,
}

impl Recovery {
    pub(super) fn of(identity: &Identity) -> Option<Self> {
        identity.is_recovering.then_some(Self {
            replaces: identity.replaces,
            last_error: None,
        })
    }

    pub(super) fn describe(&self) -> String {
        let state = "its files were damaged, and it is waiting for a majority of the other voters \
                     to accept it as a new voter";
        match &self.last_error {
            Some(error) => format!("{state} (last attempt: {error})"),
            None => state.to_owned(),
        }
    }
}

/// Opens the voter in the node's directory, or a successor if that voter is damaged.
pub(super) async fn open(
    consensus: &Consensus,
) -> Result<(Identity, Engine, Arc<NodePeers>), Failure> {
    let inner = &consensus.inner;
    let name = inner.node.id().name.to_string();
    // A sole voter has no other voter to recover from, so its directory is left as it is.
    let is_alone = inner.voters.len() == 1;

    let dir = inner.dir.clone();
    let node = name.clone();
    let mut identity = match spawn_blocking(move || identity::read_own(&dir, &node)).await?? {
        Found::Identity(identity) => identity,
        Found::Nothing => store(consensus, Identity::new(&name, fresh_seed())).await?,
        Found::Damaged(damage) if is_alone => return Err(identity::unusable(&damage).into()),
        // The ID of the damaged voter was lost with the identity file, hence `None`.
        Found::Damaged(damage) => retire(consensus, None, &damage).await?,
    };

    let (engine, peers) = match open_engine(consensus, &identity).await {
        Err(damage @ OpenError::Damaged { .. }) => {
            let damage = format!("{}: {damage}", log_dir(&inner.dir, identity.id).display());
            if is_alone {
                return Err(Failure::msg(format!(
                    "{damage}; it is the only voter, so run `treewarden voters recover \
                     --i-lost-the-majority` to continue with the readable part of its log"
                )));
            }
            // This durably gives the node a new voter ID. The damaged files are kept.
            identity = retire(consensus, Some(&identity), &damage).await?;
            open_engine(consensus, &identity).await?
        }
        opened => opened?,
    };

    // The log exists now. Once the identity file records that, a missing log counts as damage.
    if identity.is_new {
        identity.is_new = false;
        if let Err(failure) = store(consensus, identity.clone()).await {
            // Closing releases the files, so that the next attempt can open them.
            engine.close().await;
            return Err(failure);
        }
    }
    Ok((identity, engine, peers))
}

async fn open_engine(
    consensus: &Consensus,
    identity: &Identity,
) -> Result<(Engine, Arc<NodePeers>), OpenError> {
    let inner = &consensus.inner;
    let id = VoterId(identity.id);
    let peers = Arc::new(NodePeers::new(id, inner.node.clone()));
    let options = EngineOptions::new(id, Files::at(log_dir(&inner.dir, id.0)), peers.clone())
        .timing(inner.timing)
        .must_exist(!identity.is_new);
    let engine = Engine::open(options).await?;
    peers.learn_from(engine.status_changes());
    Ok((engine, peers))
}

/// Durably switches the directory from a damaged voter to its successor, and reports the damage.
async fn retire(
    consensus: &Consensus,
    damaged: Option<&Identity>,
    damage: &str,
) -> Result<Identity, Failure> {
    let node = &consensus.inner.node;
    let text = format!("{damage}; this node rejoins as a new voter and keeps the damaged files");
    tracing::error!("{text}");
    let event = SystemEvent::new("consensus", "voter.damaged", text).severity(Severity::Error);
    node.system().emit_event(|| event);
    let successor = Identity::successor(node.id().name.as_str(), fresh_seed(), damaged);
    store(consensus, successor).await
}

async fn store(consensus: &Consensus, identity: Identity) -> Result<Identity, Failure> {
    let dir = consensus.inner.dir.clone();
    Ok(spawn_blocking(move || identity.write(&dir).map(|()| identity)).await??)
}

impl Voter {
    /// Returns when this voter has replaced its damaged predecessor, or its engine has stopped.
    /// Returns immediately if there is no such predecessor.
    ///
    /// It fails only if the identity file cannot be written. The caller detects a stopped engine
    /// itself.
    pub(super) async fn rejoin(&self, consensus: &Consensus) -> Result<(), Failure> {
        let Some(replaces) = self.recovery.locked().as_ref().map(|one| one.replaces) else {
            return Ok(());
        };

        // The recovery ends only when this voter also has the committed entries. Until then,
        // `treewarden voters recover` may need the damaged log, which the identity file still
        // names.
        let replaced = async {
            while !(self.engine.is_confirmed_voter() && self.engine.has_caught_up()) {
                if self.engine.status().role == Role::Stopped {
                    return false;
                }
                sleep(POLL_INTERVAL).await;
            }
            true
        };
        let is_replaced = tokio::select! {
            is_replaced = replaced => is_replaced,
            never = self.request_replacement(consensus) => match never {},
        };
        if !is_replaced {
            return Ok(());
        }

        // Until this write, a restart resumes the recovery.
        store(consensus, Identity::existing(&self.name(), self.id.0)).await?;
        *consensus.inner.recovered_at.locked() = Some(Instant::now());
        *self.recovery.locked() = None;

        let dir = &consensus.inner.dir;

        // The ID of the predecessor is unknown if its identity file was damaged.
        let unused = match replaces {
            Some(id) => log_dir(dir, id).display().to_string(),
            None => format!(
                "every log directory except {}",
                log_dir(dir, self.id.0).display()
            ),
        };
        let text = format!("this node has caught up and votes again; {unused} can be deleted");
        tracing::info!("{text}");
        let event = SystemEvent::new("consensus", "voter.recovered", text);
        self.node.system().emit_event(|| event);
        Ok(())
    }

    /// Keeps asking the leader to replace the voter that has this node's name with this one.
    async fn request_replacement(&self, consensus: &Consensus) -> std::convert::Infallible {
        loop {
            // Once the change is in the log, the leader completes it without another request.
            if !self.engine.status().voters.contains_key(&self.id) {
                let call = Call::Voters {
                    remove: Some(self.name()),
                    add: Some((self.id.0, self.name())),
                };
                if let Err(error) = consensus.call_within(call, REQUEST_TIMEOUT).await {
                    self.note_failed_attempt(error);
                }
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    fn note_failed_attempt(&self, error: ConsensusError) {
        let error = match error {
            // The details would quote this voter's own description, or that of another successor.
            ConsensusError::Unserved(_) => "no leader could be reached".to_owned(),
            other => other.to_string(),
        };
        if let Some(recovery) = &mut *self.recovery.locked()
            && recovery.last_error.as_ref() != Some(&error)
        {
            tracing::warn!(%error, "failed to replace the damaged voter; retrying");
            recovery.last_error = Some(error);
        }
    }
}
