//! `treewarden member`: joins a cluster without actors, and prints one membership event per line.
//!
//! It shows how the cluster looks from one machine. It opens no links, and cannot control other
//! members.

use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use treewarden_cluster::agent::{Agent, AgentConfig, AgentError, Preset, Security, Seed};
use treewarden_cluster::datagram::{Key, KeyError, KeyFileError, Keyring};
use treewarden_cluster::membership::{Event, NodeId};
use treewarden_cluster::node::{NodeConfig, NodeFileError, Wrong};

/// The timeout for leaving the cluster, after which the process exits anyway.
const LEAVE_WITHIN: Duration = Duration::from_secs(10);

/// The configuration of a member that has no configuration file.
#[derive(Debug)]
pub(crate) struct Plan {
    /// The member's name.
    pub(crate) node: String,
    /// The cluster's name.
    pub(crate) cluster: String,
    /// The address to listen on.
    pub(crate) bind: SocketAddr,
    /// The address at which others reach the member, if it differs from `bind`.
    pub(crate) advertise: Option<SocketAddr>,
    /// The seeds through which to join the cluster.
    pub(crate) seeds: Vec<Seed>,
    /// The file with the gossip key. Without one, gossip is not encrypted.
    pub(crate) key: Option<PathBuf>,
    /// The timing of failure detection.
    pub(crate) preset: Preset,
}

impl Plan {
    /// Converts the plan into the configuration of a membership agent.
    ///
    /// # Errors
    /// Fails if the key cannot be read.
    pub(crate) fn into_config(self) -> Result<AgentConfig, MemberError> {
        let security = match &self.key {
            Some(path) => Security::Keyring(read_keys(path)?),
            None => Security::PlaintextForLoopback,
        };
        // The constructor needs a key, which `security` replaces.
        let key = Key::from_bytes([0; 32]);
        let mut config = AgentConfig::new(&self.cluster, &self.node, self.bind, key, self.preset);
        config.advertise = self.advertise;
        config.seeds = self.seeds;
        config.security = security;
        Ok(config)
    }
}

/// Reads the membership settings from a node's configuration file. The link settings are validated,
/// but not used.
///
/// # Errors
/// Returns [`MemberError::File`] if the file is invalid or has no `key_file`.
pub(crate) fn config_from_file(path: &Path) -> Result<AgentConfig, MemberError> {
    let config = NodeConfig::from_file(path).map_err(MemberError::File)?;
    config.into_membership_alone().map_err(|_| {
        MemberError::File(NodeFileError {
            file: Some(path.to_owned()),
            field: "key_file".to_owned(),
            wrong: Wrong::Missing,
        })
    })
}

/// The reason why a member failed. Except for [`Output`](Self::Output), it has not contacted the
/// cluster.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MemberError {
    /// The configuration file is invalid.
    #[error("{0}")]
    File(#[source] NodeFileError),
    /// The key file cannot be read.
    #[error("cannot read the key in {}: {source}", path.display())]
    KeyFile {
        /// The file's path.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The key file does not contain a key.
    #[error("{}: {source}", path.display())]
    Key {
        /// The file's path.
        path: PathBuf,
        /// The reason why its contents are not a key.
        source: KeyError,
    },
    /// The membership agent did not start.
    #[error("{0}")]
    Agent(#[source] AgentError),
    /// The signal handlers or the runtime cannot be created.
    #[error("{0}")]
    System(#[source] io::Error),
    /// The output cannot be written. The member has left the cluster.
    #[error("failed to write to stdout: {0}")]
    Output(#[source] io::Error),
}

/// Runs a member until SIGINT or SIGTERM, and then leaves the cluster. Writes one JSON object per
/// line to `out`.
///
/// # Errors
/// Fails if the member cannot start, or if `out` cannot be written.
pub(crate) fn run(config: AgentConfig, out: &mut impl Write) -> Result<(), MemberError> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(MemberError::System)?;
    runtime.block_on(speak(config, out))
}

/// Joins the cluster and prints its events, until a signal arrives or the output fails.
async fn speak(config: AgentConfig, out: &mut impl Write) -> Result<(), MemberError> {
    use tokio::signal::unix::{SignalKind, signal};

    // The handlers come first, so that a signal during the start also leads to a graceful leave.
    let mut interrupt = signal(SignalKind::interrupt()).map_err(MemberError::System)?;
    let mut terminate = signal(SignalKind::terminate()).map_err(MemberError::System)?;

    let member = Agent::start(config).await.map_err(MemberError::Agent)?;
    let mut events = member.subscribe();
    let started = json!({"event": "started", "addr": member.addr().to_string()});
    let mut written = line(out, about(started, &member.id()));

    let mut missed = 0;
    while written.is_ok() {
        tokio::select! {
            event = events.next() => match event {
                Some(event) => {
                    // The stream drops events if the output is slow, and counts them in total.
                    if events.missed() > missed {
                        written = line(out, json!({"event": "missed", "count": events.missed() - missed}));
                        missed = events.missed();
                    }
                    written = written.and_then(|()| line(out, describe(&event)));
                }
                // The agent has stopped, so it cannot leave any more.
                None => return Ok(()),
            },
            _ = interrupt.recv() => break,
            _ = terminate.recv() => break,
        }
    }

    // The member leaves even if the output has failed, so that the others need not detect a crash.
    let left = tokio::time::timeout(LEAVE_WITHIN, member.leave()).await;
    written.map_err(MemberError::Output)?;
    // `told` is false if the graceful leave has failed or timed out.
    let told = matches!(left, Ok(Ok(())));
    line(out, json!({"event": "left", "told": told})).map_err(MemberError::Output)
}

fn read_keys(path: &Path) -> Result<Keyring, MemberError> {
    Keyring::from_file(path).map_err(|error| match error {
        KeyFileError::Read { path, source } => MemberError::KeyFile { path, source },
        KeyFileError::Key { path, source } => MemberError::Key { path, source },
    })
}

/// Writes an event as one line of JSON, and adds the wall-clock time as `at_ms`.
fn line(out: &mut impl Write, mut said: Value) -> io::Result<()> {
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or(Duration::ZERO);
    said["at_ms"] = json!(now.as_millis() as u64);
    writeln!(out, "{said}")?;
    out.flush()
}

fn about(mut said: Value, id: &NodeId) -> Value {
    said["node"] = json!(id.name.as_str());
    said["boot"] = json!(id.boot.0);
    said
}

fn describe(event: &Event) -> Value {
    match event {
        // Events about other members.
        Event::MemberJoined(info) => about(
            json!({"event": "joined", "addr": info.record.addr.to_string()}),
            &info.id,
        ),
        Event::MemberUpdated(info) => about(
            json!({"event": "updated", "addr": info.record.addr.to_string()}),
            &info.id,
        ),
        Event::MemberSuspected { id, accuser } => about(
            json!({"event": "suspected", "accuser": accuser.as_str()}),
            id,
        ),
        Event::SuspicionRefuted { id } => about(json!({"event": "suspicion_refuted"}), id),
        Event::MemberUnreachable { id, accuser } => about(
            json!({"event": "unreachable", "accuser": accuser.as_str()}),
            id,
        ),
        Event::MemberReachable { id } => about(json!({"event": "reachable"}), id),
        Event::MemberDown {
            id,
            reason,
            decider,
        } => about(
            json!({"event": "down", "reason": format!("{reason:?}"), "decider": decider.as_str()}),
            id,
        ),
        Event::MemberForgotten { id } => about(json!({"event": "forgotten"}), id),
        Event::AnsweredByStreamAlone { id } => {
            about(json!({"event": "answered_by_stream_alone"}), id)
        }

        // Events about this node and its side of a partition.
        Event::Joined { via } => about(json!({"event": "found_cluster"}), via),
        Event::Refuted {
            incarnation,
            accuser,
        } => json!({"event": "refuted", "incarnation": incarnation, "accuser": accuser.as_str()}),
        Event::SelfDown { reason, decider } => json!({
            "event": "self_down", "reason": format!("{reason:?}"), "decider": decider.as_str()
        }),
        Event::PartitionUndecided { reason } => {
            json!({"event": "partition_undecided", "reason": format!("{reason:?}")})
        }
        Event::LeaseWanted { number, owner } => {
            about(json!({"event": "lease_wanted", "number": number}), owner)
        }
        Event::RejoinPossible => json!({"event": "rejoin_possible"}),
        Event::Rejoined { id } => about(json!({"event": "rejoined"}), id),
        Event::LeaveComplete => json!({"event": "leave_complete"}),
        Event::Paused { late } => json!({"event": "paused", "late_ms": late.as_millis() as u64}),

        // Events from a later version of the library are printed in their `Debug` form.
        other => json!({"event": "other", "text": format!("{other:?}")}),
    }
}
