//! The commands that set up a cluster: `secret`, `certs`, `check` and `member`.

use std::{io, net::SocketAddr, path::PathBuf};

use clap::{Args, ValueEnum};
use treewarden_certs as certs;
use treewarden_cluster::agent::{AgentError, Preset, Seed, seeds_from_env};
use treewarden_operate::address;

use super::{Failure, INVALID, print, up_to};
use crate::{
    check,
    member::{self, MemberError},
};

/// Print a new secret for a cluster without certificate files
///
/// Give it to all nodes in the variable TREEWARDEN__CLUSTER_SECRET. They derive
/// the gossip key and their certificates from it.
#[derive(Args)]
#[command(verbatim_doc_comment)]
pub(crate) struct Secret {}

impl Secret {
    pub(super) fn run(self) -> Result<(), Failure> {
        let secret = certs::ClusterSecret::generate().map_err(|error| Failure::of(false, error))?;
        print(format!("{secret}\n"))
    }
}

/// Create a cluster's CA, node certificates and gossip key
///
/// Writes ca.pem, ca-key.pem, gossip.key, and NODE.pem and NODE-key.pem for each
/// node. Existing files are kept, so run it again to add nodes. Each certificate
/// may expire up to 10% early, so that no two expire on the same day.
#[derive(Args)]
#[command(verbatim_doc_comment)]
pub(crate) struct Certs {
    /// The directory for the files
    dir: PathBuf,
    /// The nodes' names, each 1 to 64 letters, digits or -._~
    #[arg(long, value_name = "A,B,C", value_delimiter = ',', required = true)]
    nodes: Vec<String>,
    /// The cluster's name [default: the one recorded in DIR, or dev]
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// The validity of the certificates, from 1 to 3650 days
    #[arg(long, value_name = "N", default_value_t = 365, value_parser = up_to(3650))]
    days: u32,
}

impl Certs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let plan = certs::Plan {
            dir: self.dir,
            cluster: self.cluster,
            nodes: self.nodes,
            days: self.days,
        };
        let written =
            certs::write(&plan).map_err(|error| Failure::of(error.is_of_input(), error))?;
        if written.is_empty() {
            return print("all files already exist\n");
        }
        let mut written = written.iter();
        written.try_for_each(|path| print(format!("wrote {}\n", path.display())))
    }
}

/// Validate a node's configuration file without starting the node
///
/// The key and certificate files that it names are validated too.
#[derive(Args)]
#[command(verbatim_doc_comment, override_usage = "treewarden check <FILE>...")]
pub(crate) struct Check {
    /// The configuration files, in TOML
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
}

impl Check {
    pub(super) fn run(self) -> Result<(), Failure> {
        if self.files.is_empty() {
            let message = "check needs a file, as in `treewarden check node.toml`";
            return Err(Failure::new(INVALID, message));
        }
        let mut messages = Vec::new();
        for file in self.files {
            match check::file(&file) {
                Ok(verdict) => print(verdict)?,
                Err(error) => messages.push(error.to_string()),
            }
        }
        if messages.is_empty() {
            Ok(())
        } else {
            Err(Failure {
                code: INVALID,
                messages,
            })
        }
    }
}

const MEMBER_USAGE: &str = "\
treewarden member --node <NAME> --bind <ADDR> <--key <FILE>|--plaintext> [OPTIONS]
       treewarden member --config <FILE> [--seed <SEED>]...";

/// Join a cluster without actors, and print its membership events
///
/// Prints one JSON object per line, and warnings to the standard error. The member
/// leaves the cluster on SIGINT or SIGTERM.
///
/// A seed is ADDR:PORT, HOST:PORT (all addresses of the name) or file:PATH (a list
/// that is reread). The seeds in the variable TREEWARDEN_JOIN are used too.
#[derive(Args)]
#[command(verbatim_doc_comment, override_usage = MEMBER_USAGE)]
pub(crate) struct Member {
    /// Read the node's configuration from a TOML file that has a key_file
    #[arg(long, value_name = "FILE")]
    #[arg(conflicts_with_all = ["node", "bind", "advertise", "key", "plaintext", "cluster", "preset"])]
    config: Option<PathBuf>,
    /// The member's name
    #[arg(long, value_name = "NAME", required_unless_present = "config")]
    node: Option<String>,
    /// The address to listen on, such as 10.0.0.1:7946
    #[arg(long, value_name = "ADDR", required_unless_present = "config", value_parser = address::parse)]
    bind: Option<SocketAddr>,
    /// The address at which others reach the member [default: the bound one]
    #[arg(long, value_name = "ADDR", value_parser = address::parse)]
    advertise: Option<SocketAddr>,
    /// Where to find the cluster; repeat it, or separate seeds with commas
    #[arg(long, value_delimiter = ',')]
    seed: Vec<Seed>,
    /// The gossip key, as written by `treewarden certs`
    #[arg(long, value_name = "FILE", required_unless_present_any = ["config", "plaintext"])]
    key: Option<PathBuf>,
    /// Do not encrypt gossip; only for loopback and trusted networks
    #[arg(long, conflicts_with = "key")]
    plaintext: bool,
    /// The cluster's name
    #[arg(long, value_name = "NAME", default_value = "dev")]
    cluster: String,
    /// The timing of failure detection
    #[arg(long, value_name = "NAME", default_value = "lan")]
    preset: Network,
}

#[derive(Clone, Copy, ValueEnum)]
enum Network {
    Local,
    Lan,
    Wan,
}

impl Member {
    pub(super) fn run(self) -> Result<(), Failure> {
        let failure = |error: MemberError| Failure::of(is_invalid_input(&error), error);
        let mut seeds = seeds_from_env("TREEWARDEN_JOIN")
            .map_err(|error| Failure::new(INVALID, format_args!("TREEWARDEN_JOIN: {error}")))?;
        seeds.extend(self.seed);
        let config = match (self.config, self.node.zip(self.bind)) {
            (Some(file), _) => member::config_from_file(&file).map(|mut config| {
                config.seeds.extend(seeds);
                config
            }),
            (None, Some((node, bind))) => member::Plan {
                node,
                cluster: self.cluster,
                bind,
                advertise: self.advertise,
                seeds,
                key: self.key,
                preset: match self.preset {
                    Network::Local => Preset::Local,
                    Network::Lan => Preset::Lan,
                    Network::Wan => Preset::Wan,
                },
            }
            .into_config(),
            (None, None) => unreachable!("clap requires --config, or --node and --bind"),
        };
        member::run(config.map_err(failure)?, &mut io::stdout()).map_err(failure)
    }
}

/// Returns whether the same arguments would fail at any time and on any machine.
fn is_invalid_input(error: &MemberError) -> bool {
    match error {
        MemberError::File(_) | MemberError::KeyFile { .. } | MemberError::Key { .. } => true,
        MemberError::Agent(error) => matches!(
            error,
            AgentError::Name(_)
                | AgentError::Settings(_)
                | AgentError::AdvertiseNeeded { .. }
                | AgentError::LeaseNeeded
        ),
        _ => false,
    }
}
