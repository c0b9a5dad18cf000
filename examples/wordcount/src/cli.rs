//! The launcher's command-line options, read by [`parse`].

use std::{ffi::OsString, fmt, path::PathBuf};

use super::{
    chaos::Chaos,
    hosts::HostKind,
    leases::{LeaseKind, UnknownLease},
};

/// The most nodes that one launcher starts.
pub const NODES_MAX: u32 = 32;

/// The text that `--help` prints.
pub const HELP: &str = "\
Counts the words of text files on a cluster of local processes, while parts of it crash and are killed.

usage: cluster [--nodes N] [--input PATH...] [--chaos MODE] [--hosts KIND] [--lease KIND] [--interactive]
               [--plaintext] [--output FILE] [--json]

  --nodes N        number of node processes, 1 to 32 (default 3)
  --input PATH...  files and folders to count (default: this repository's sources and documents)
  --chaos MODE     what to break (default all; none with --interactive):
                     none         nothing
                     actors       workers crash
                     node         one node is killed
                     coordinator  the coordinator's node is killed
                     partition    one node is cut off for a while
                     pause        the coordinator's process is stopped when it has the result, and wakes up when another node
                                  coordinates: its result comes too late, and is refused
                     all          actors and coordinator; with 4 nodes or more then a partition, with 5 or more
                                  another kill before
                   all modes except none and actors need at least 3 nodes
  --hosts KIND     where nodes run: loopback (default), or netns: each in its own network namespace, where a node is cut
                   off by pulling its cable; needs Linux, root and iproute2, and removes the namespaces at the end
  --lease KIND     who grants a lease to the coordinator, so that no two coordinate at the same time:
                     none                nobody: the oldest node coordinates (default)
                     raft                the nodes themselves, by a majority; needs no server
                     etcd=HOST:PORT      an etcd server
                     postgres=URL        a PostgreSQL server, postgres://USER:PASSWORD@HOST/DATABASE
  --interactive    work slowly, show members and trees, and let keys kill, stop, cut off and crash them; needs a terminal
  --plaintext      do not encrypt links (default: mutual TLS, with certificates made for this run)
  --output FILE    write the counts to FILE, one count<TAB>word per line, sorted by word as bytes
  --json           print a line of JSON at the end
  --help           print this

One node coordinates. If it dies, another takes over and reuses what has been counted.

exit codes: 0 the count is exact, 1 it is not or the job failed, 2 invalid arguments, 130 interrupted
";

/// The options of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// How many node processes to start, from 1 to [`NODES_MAX`].
    pub nodes: u32,
    /// The files and directories to count. If empty, the repository is counted.
    pub input: Vec<PathBuf>,
    /// The faults to inject.
    pub chaos: Chaos,
    /// Where the nodes run.
    pub hosts: HostKind,
    /// The backend that grants the coordinator's lease.
    pub lease: LeaseKind,
    /// Whether the user injects faults from the keyboard.
    pub interactive: bool,
    /// Whether links are unencrypted.
    pub plaintext: bool,
    /// The file to write the counts to.
    pub output: Option<PathBuf>,
    /// Whether to end with a line of JSON.
    pub json: bool,
}

/// A parsed command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Run the job.
    Run(Options),
    /// Print [`HELP`].
    Help,
}

/// The command line is invalid. Nothing was started.
#[derive(Debug)]
#[non_exhaustive]
pub enum CliError {
    /// An unknown flag, a missing value or an unexpected positional argument.
    Syntax(lexopt::Error),
    /// The node count is not a number in the allowed range.
    Nodes(String),
    /// The chaos mode is unknown.
    Chaos(String),
    /// The host kind is unknown.
    Hosts(String),
    /// The lease backend is unknown, or its address is invalid.
    Lease(UnknownLease),
    /// Nodes in network namespaces cannot reach an external lease server.
    ServerBeyondNamespaces,
    /// Unencrypted links are allowed only on loopback.
    PlaintextBeyondLoopback,
    /// `--input` without a path.
    NoInput,
    /// The cluster is too small for a node to be killed or cut off.
    TooFewToKill {
        /// The requested number of nodes.
        nodes: u32,
        /// The requested chaos mode.
        chaos: Chaos,
    },
}

impl From<lexopt::Error> for CliError {
    fn from(error: lexopt::Error) -> Self {
        Self::Syntax(error)
    }
}

impl fmt::Display for CliError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Syntax(error) => write!(f, "{error}; see --help"),
            Self::Nodes(text) => write!(
                f,
                "--nodes must be a number from 1 to {NODES_MAX}, not {text:?}"
            ),
            Self::Chaos(text) => {
                write!(
                    f,
                    "--chaos must be none, actors, node, coordinator, partition, pause or all, not {text:?}"
                )
            }
            Self::Hosts(text) => {
                write!(f, "--hosts must be loopback or netns, not {text:?}")
            }
            Self::Lease(error) => error.fmt(f),
            Self::ServerBeyondNamespaces => f.write_str(
                "nodes of --hosts netns reach no server: use --lease raft, or --hosts loopback",
            ),
            Self::PlaintextBeyondLoopback => f.write_str(
                "--plaintext is for --hosts loopback alone: links in the clear stay there",
            ),
            Self::NoInput => f.write_str("--input needs at least one file or folder"),
            Self::TooFewToKill { nodes, chaos } => write!(
                f,
                "--chaos {chaos} takes a node away, and what is left of {nodes} would be no majority: use at least --nodes 3, or --chaos actors"
            ),
        }
    }
}

impl std::error::Error for CliError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Syntax(error) => Some(error),
            Self::Nodes(_)
            | Self::Chaos(_)
            | Self::Hosts(_)
            | Self::Lease(_)
            | Self::ServerBeyondNamespaces
            | Self::PlaintextBeyondLoopback
            | Self::NoInput
            | Self::TooFewToKill { .. } => None,
        }
    }
}

/// Parses the arguments that follow the program name.
///
/// # Errors
///
/// Returns the first problem found in the arguments.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Request, CliError> {
    use lexopt::prelude::*;

    let mut options = Options {
        nodes: 3,
        input: Vec::new(),
        chaos: Chaos::All,
        hosts: HostKind::Loopback,
        lease: LeaseKind::None,
        interactive: false,
        plaintext: false,
        output: None,
        json: false,
    };
    let mut chaos = None;
    let mut parser = lexopt::Parser::from_args(arguments);
    while let Some(argument) = parser.next()? {
        match argument {
            Long("nodes") => options.nodes = nodes(&parser.value()?)?,
            Long("input") => {
                // `values` fails if there is no value, but its error is less specific.
                let paths = parser.values().map_err(|_| CliError::NoInput)?;
                options.input.extend(paths.map(PathBuf::from));
            }
            Long("chaos") => {
                let text = parser.value()?.to_string_lossy().into_owned();
                chaos = Some(text.parse().map_err(|_| CliError::Chaos(text))?);
            }
            Long("hosts") => {
                let text = parser.value()?.to_string_lossy().into_owned();
                options.hosts = text.parse().map_err(|_| CliError::Hosts(text))?;
            }
            Long("lease") => {
                let text = parser.value()?.to_string_lossy().into_owned();
                options.lease = text.parse().map_err(CliError::Lease)?;
            }
            Long("output") => options.output = Some(parser.value()?.into()),
            Long("interactive") => options.interactive = true,
            Long("plaintext") => options.plaintext = true,
            Long("json") => options.json = true,
            Long("help") | Short('h') => return Ok(Request::Help),
            _ => return Err(argument.unexpected().into()),
        }
    }
    options.chaos = match chaos {
        Some(chaos) => chaos,
        None if options.interactive => Chaos::None,
        None => Chaos::All,
    };
    let Options { nodes, chaos, .. } = options;
    if chaos.needs_a_majority() && nodes < 3 {
        return Err(CliError::TooFewToKill { nodes, chaos });
    }
    if options.plaintext && options.hosts == HostKind::Netns {
        return Err(CliError::PlaintextBeyondLoopback);
    }
    if options.hosts == HostKind::Netns && matches!(options.lease, LeaseKind::Server(_)) {
        return Err(CliError::ServerBeyondNamespaces);
    }
    Ok(Request::Run(options))
}

fn nodes(text: &OsString) -> Result<u32, CliError> {
    let text = text.to_string_lossy();
    match text.parse() {
        Ok(nodes) if (1..=NODES_MAX).contains(&nodes) => Ok(nodes),
        _ => Err(CliError::Nodes(text.into_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(line: &str) -> Result<Request, CliError> {
        parse(line.split_whitespace().map(OsString::from))
    }

    #[test]
    fn without_flags_three_nodes_count_the_repository_under_all_chaos() {
        let expected = Options {
            nodes: 3,
            input: vec![],
            chaos: Chaos::All,
            hosts: HostKind::Loopback,
            lease: LeaseKind::None,
            interactive: false,
            plaintext: false,
            output: None,
            json: false,
        };
        assert_eq!(typed("").unwrap(), Request::Run(expected));
    }

    #[test]
    fn flags_are_read() {
        let line = "--nodes 5 --input a b --chaos node --input=c --output out --plaintext --json --lease raft";
        let expected = Options {
            nodes: 5,
            input: vec!["a".into(), "b".into(), "c".into()],
            chaos: Chaos::Node,
            hosts: HostKind::Loopback,
            lease: LeaseKind::Raft,
            interactive: false,
            plaintext: true,
            output: Some("out".into()),
            json: true,
        };
        assert_eq!(typed(line).unwrap(), Request::Run(expected));
        assert_eq!(typed("--nodes 0x --help").ok(), None);
        assert_eq!(typed("--help --nonsense").unwrap(), Request::Help);
    }

    #[test]
    fn invalid_arguments_produce_one_line_errors() {
        let check = |line: &str, expected: &str| {
            let text = typed(line).unwrap_err().to_string();
            assert!(text.contains(expected), "{line}: {text}");
            assert!(!text.contains('\n'), "{line}: {text}");
        };
        check("--nodes 0", "from 1 to 32, not \"0\"");
        check("--nodes -1", "not \"-1\"");
        check("--nodes 33", "not \"33\"");
        check("--nodes three", "not \"three\"");
        check("--nodes", "--nodes");
        check("--chaos some", "not \"some\"");
        check("--nodes 1", "at least --nodes 3");
        check("--nodes 2 --chaos all", "--chaos all takes a node away");
        check("--nodes 2 --chaos node", "--chaos node takes a node");
        check("--nodes 2 --chaos coordinator", "--chaos coordinator takes");
        check("--hosts moon", "loopback or netns, not \"moon\"");
        check("--hosts", "--hosts");
        check("--lease zookeeper", "not \"zookeeper\"");
        check("--lease etcd", "etcd=HOST:PORT");
        check("--hosts netns --lease etcd=etcd-0:2379", "--lease raft");
        check("--nodes 2 --chaos pause", "--chaos pause takes a node away");
        check("--hosts netns --plaintext", "--hosts loopback alone");
        check("--input --json", "--input needs");
        check("--nonsense", "--nonsense");
        check("alone", "alone");
    }

    #[test]
    fn interactive_mode_defaults_to_no_chaos() {
        let chaos = |line| match typed(line) {
            Ok(Request::Run(options)) => (options.interactive, options.chaos),
            other => panic!("{other:?}"),
        };
        assert_eq!(chaos("--interactive"), (true, Chaos::None));
        assert_eq!(chaos("--interactive --chaos node"), (true, Chaos::Node));
    }

    #[test]
    fn hosts_are_loopback_unless_namespaces_are_asked_for() {
        let hosts = |line| match typed(line) {
            Ok(Request::Run(options)) => options.hosts,
            other => panic!("{other:?}"),
        };
        assert_eq!(hosts(""), HostKind::Loopback);
        assert_eq!(hosts("--hosts loopback"), HostKind::Loopback);
        assert_eq!(hosts("--hosts netns"), HostKind::Netns);
    }

    #[test]
    fn small_clusters_run_without_killing_nodes() {
        assert!(typed("--nodes 1 --chaos none").is_ok());
        assert!(typed("--nodes 2 --chaos actors").is_ok());
    }
}
