//! `treewarden voters`: shows and changes the voters of a cluster's Raft store.
//!
//! The commands use a socket in the voter's directory, so they must run on its machine and as its
//! user. They need no certificate, and work during a network outage.

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use serde_json::json;
use treewarden_cluster::node::{NodeConfig, NodeFileError};
use treewarden_consensus::control::{self, ControlError, Order};
use treewarden_consensus::{RecoverError, Recovered, Report};

/// The notes at the end of `treewarden voters --help`.
pub(crate) const HELP: &str = "\
Run the command on a voter's machine, as the voter's user, with --config or --dir. It
uses a socket in the voter's directory, so it needs no certificate, adds no member to
the cluster, and works during a network outage. See docs/concepts/consensus.md.

Examples:
  treewarden voters status --config node.toml
  treewarden voters replace c d --config node.toml

Exit codes:
  0  The change was made, or the Raft store is healthy
  1  The change failed, or the Raft store needs attention
  2  The arguments are invalid, or no voter runs here";

/// Show and change the voters of a cluster's Raft store
#[derive(clap::Args)]
#[command(after_help = HELP)]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    /// The voter's configuration file, which names its directory
    #[arg(long, global = true, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The voter's directory, instead of --config
    #[arg(long, global = true)]
    dir: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long, global = true)]
    json: bool,
    /// Confirms `recover`, whose help describes it.
    #[arg(long, global = true, hide = true)]
    i_lost_the_majority: bool,
}

#[derive(clap::Subcommand)]
enum Verb {
    /// Show the leader, the missing voters and what to do about them
    Status,
    /// Make a node a voter; first start it with its name in the list of voters
    Add {
        /// The node's name
        node: String,
    },
    /// Remove a node from the voters
    Remove {
        /// The node's name
        node: String,
    },
    /// Replace a voter in one step
    Replace {
        /// The voter to replace
        old: String,
        /// Its replacement; omit it if OLD has a new disk
        new: Option<String>,
    },
    /// Make this stopped voter the only one, after losing the majority permanently
    ///
    /// Data that only the lost voters had is gone. New fencing tokens are higher than
    /// all earlier ones. Confirm this with --i-lost-the-majority.
    #[command(verbatim_doc_comment)]
    #[command(override_usage = "treewarden voters recover --i-lost-the-majority [OPTIONS]")]
    Recover,
}

/// The result of a command that ran to completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ended {
    /// The change was made, or the Raft store is healthy.
    Fine,
    /// The Raft store needs attention. The output says why.
    WithProblems,
}

/// The reason why a command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum VotersError {
    /// The arguments are invalid.
    #[error("{0}")]
    Usage(String),
    /// The configuration file is invalid.
    #[error("{0}")]
    File(#[source] NodeFileError),
    /// The configuration file has no `[consensus]` table.
    #[error("{}: there is no section [consensus], so this node is not a voter; use a voter's file, or --dir", .0.display())]
    NoSection(PathBuf),
    /// The voter cannot be reached.
    #[error("{0}")]
    Control(#[source] ControlError),
    /// The voter rejected the change, for this reason.
    #[error("{0}")]
    Refused(String),
    /// The recovery failed.
    #[error("{0}")]
    Recover(#[source] RecoverError),
    /// The output cannot be written.
    #[error("failed to write to stdout: {0}")]
    Output(#[source] io::Error),
}

impl VotersError {
    /// Returns the exit code of the command, as described in [`HELP`].
    #[must_use]
    pub(crate) fn exit_code(&self) -> u8 {
        match self {
            Self::Usage(_) | Self::File(_) | Self::NoSection(_) => 2,
            Self::Control(ControlError::NoVoter { .. }) => 2,
            Self::Recover(error) if error.is_usage_error() => 2,
            Self::Control(_) | Self::Refused(_) | Self::Recover(_) | Self::Output(_) => 1,
        }
    }
}

/// Runs a parsed command, and writes the resulting state of the Raft store to `out`.
pub(crate) fn execute(args: Args, out: &mut dyn Write) -> Result<Ended, VotersError> {
    let order = match &args.verb {
        Verb::Status => Order::Status,
        Verb::Add { node } => Order::Add { node: node.clone() },
        Verb::Remove { node } => Order::Remove { node: node.clone() },
        Verb::Replace { old, new } => Order::Replace {
            old: old.clone(),
            // Without a new name, the node is replaced by itself with a new disk.
            new: new.as_ref().unwrap_or(old).clone(),
        },
        Verb::Recover if !args.i_lost_the_majority => {
            let what = "recover discards the data that only the other voters have; if more than \
                half of the voters are permanently lost, confirm it with --i-lost-the-majority";
            return Err(VotersError::Usage(what.into()));
        }
        Verb::Recover => {
            // Recovery works on the directory itself, and does not use the voter's socket.
            let dir = directory(&args)?;
            let recovered = treewarden_consensus::recover(&dir).map_err(VotersError::Recover)?;
            return tell_recovered(&recovered, &dir, args.json, out);
        }
    };

    let dir = directory(&args)?;

    // The outer error is a failure to reach the voter, and the inner one is the voter's refusal.
    let report = control::order(&dir, &order).map_err(VotersError::Control)?;
    let report = report.map_err(VotersError::Refused)?;
    let ended = tell(&report, args.json, out)?;

    // Only `status` reports the health of the store in its exit code. A change has succeeded even
    // if the report has problems, such as configurations that still list the old voters.
    Ok(if order == Order::Status {
        ended
    } else {
        Ended::Fine
    })
}

/// Returns the voter's directory.
fn directory(args: &Args) -> Result<PathBuf, VotersError> {
    match (&args.dir, &args.config) {
        (Some(dir), None) => Ok(dir.clone()),
        (None, Some(file)) => {
            let config = NodeConfig::from_file(file).map_err(VotersError::File)?;
            let settings = config.consensus_settings();
            let settings = settings.ok_or_else(|| VotersError::NoSection(file.clone()))?;
            Ok(settings.dir().to_owned())
        }
        (Some(_), Some(_)) => Err(VotersError::Usage(
            "--dir and --config both select the voter; use one of them".into(),
        )),
        (None, None) => Err(VotersError::Usage(
            "no voter is selected; pass its configuration file with --config, or its directory with --dir".into(),
        )),
    }
}

fn tell(report: &Report, as_json: bool, out: &mut dyn Write) -> Result<Ended, VotersError> {
    let is_well = report.is_healthy();
    let text = if as_json {
        let mut all = serde_json::to_value(report).unwrap_or_default();
        all["is_well"] = json!(is_well);
        format!("{all}\n")
    } else {
        report.to_string()
    };
    write(&text, out)?;
    Ok(if is_well {
        Ended::Fine
    } else {
        Ended::WithProblems
    })
}

fn tell_recovered(
    recovered: &Recovered,
    dir: &Path,
    as_json: bool,
    out: &mut dyn Write,
) -> Result<Ended, VotersError> {
    let text = if as_json {
        format!("{}\n", serde_json::to_value(recovered).unwrap_or_default())
    } else {
        format!("{}: {recovered}\n", dir.display())
    };
    write(&text, out)?;
    Ok(Ended::Fine)
}

fn write(text: &str, out: &mut dyn Write) -> Result<(), VotersError> {
    let written = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    written.map_err(VotersError::Output)
}
