//! `treewarden dev`: runs several processes of an app as a local cluster.
//!
//! The nodes listen on loopback only. Each runs in its own process group, so a signal also reaches
//! the processes that it has started, and Ctrl-C in the terminal reaches only this command.

mod inherited;
mod keys;
mod layout;
mod log;
mod machine;
mod process;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Duration;

use rustix::process::Signal;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

use self::layout::Layout;
use self::machine::{Command, Event, Machine, NODES_MAX};
use self::process::Process;

/// How many events may wait. Nodes that log faster than the terminal prints wait for it.
const EVENTS_MAX: usize = 1024;
/// How long a node may take to stop before it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(20);

/// Run an app as a local cluster
///
/// Starts PROGRAM once for each node, with the variables that make an App join
/// the cluster, and merges the logs. All traffic stays on loopback. The data is
/// kept for the next run.
///
/// Keys:
///   1 to 9  Kill that node, or start it again
///   r       Restart the nodes one at a time
///   a       Add a node
///   s       Show the nodes and their addresses
///   q       Stop all nodes and quit, like Ctrl-C
#[derive(clap::Args)]
#[command(
    verbatim_doc_comment,
    after_help = "Example:\n  treewarden dev --nodes 3 -- target/debug/shop"
)]
pub(crate) struct Args {
    /// The number of nodes, up to 9; with voters at least 3, and those of an earlier run start too
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=NODES_MAX as i64))]
    nodes: u8,
    /// Run identical replicas on this PostgreSQL server, instead of voters
    #[arg(long, value_name = "URL")]
    database_url: Option<OsString>,
    /// The directory for the nodes' keys, configuration and data
    #[arg(long, default_value = ".treewarden/dev")]
    dir: PathBuf,
    /// The HTTP port of the first node; ports that are in use are skipped
    #[arg(long, default_value_t = 8080, value_parser = clap::value_parser!(u16).range(1..))]
    port: u16,
    /// The program and its arguments
    #[arg(last = true, required = true, value_name = "PROGRAM")]
    program: Vec<OsString>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum DevError {
    #[error("failed to use {}: {error}", path.display())]
    Dir { path: PathBuf, error: io::Error },
    #[error("another `treewarden dev` is using {}; stop it, or pass another --dir", .0.display())]
    InUse(PathBuf),
    #[error("there is no free port from {0} upward; pass another --port")]
    NoPort(u16),
    #[error("failed to start {program:?}: {error}")]
    Spawn { program: OsString, error: io::Error },
    #[error("a cluster with voters needs at least 3 nodes; raise --nodes, or pass --database-url")]
    TooFewNodes,
    #[error("{} sets database_url; pass --database-url, or unset TREEWARDEN_CONFIG", .0.display())]
    DatabaseInFile(PathBuf),
    #[error(
        "TREEWARDEN__DATABASE_URL is set, so this shell may have the settings of a deployment; \
         unset them, or pass that URL as --database-url"
    )]
    DatabaseInShell,
    #[error("all nodes have exited; their last lines are above")]
    AllExited,
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl DevError {
    pub(crate) fn is_of_input(&self) -> bool {
        matches!(
            self,
            Self::Spawn { .. }
                | Self::TooFewNodes
                | Self::DatabaseInFile(_)
                | Self::DatabaseInShell
        )
    }
}

pub(crate) fn execute(args: &Args) -> Result<(), DevError> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let result = runtime.block_on(run(args));
    // A readiness probe may still be waiting for its timeout.
    runtime.shutdown_background();
    result
}

async fn run(args: &Args) -> Result<(), DevError> {
    let (events, mut inbox) = mpsc::channel(EVENTS_MAX);
    for kind in [
        SignalKind::interrupt(),
        SignalKind::terminate(),
        SignalKind::hangup(),
        SignalKind::quit(),
    ] {
        let mut signals = signal(kind)?;
        let events = events.clone();
        tokio::spawn(async move {
            while signals.recv().await.is_some() && events.send(Event::Quit).await.is_ok() {}
        });
    }
    let replicas_url = args.database_url.clone();
    if replicas_url.is_none() && args.nodes < 3 {
        return Err(DevError::TooFewNodes);
    }
    inherited::check(replicas_url.as_deref())?;
    let mut layout = Layout::open(&args.dir, args.port, replicas_url)?;
    let nodes = usize::from(args.nodes).max(layout.earlier_nodes());
    layout.grow_to(nodes)?;
    let _terminal = keys::listen(events.clone());

    let mut processes: BTreeMap<usize, Process> = BTreeMap::new();
    let (mut machine, mut commands) = Machine::new(nodes);
    loop {
        for command in commands {
            let text = match command {
                Command::Start(node) => {
                    layout.grow_to(node)?;
                    let process = Process::start(&args.program, &layout, node, &events)?;
                    processes.insert(node, process);
                    continue;
                }
                Command::Kill(node) => {
                    processes[&node].signal(Signal::KILL);
                    continue;
                }
                Command::Stop(node) => {
                    processes[&node].stop(STOP_TIMEOUT);
                    continue;
                }
                Command::Print(text) => format!("dev | {text}"),
                Command::Log(node, line) => format!("n{node}  | {}", log::format(&line)),
                Command::ShowNodes(states) => layout.describe(&states),
                Command::Exit { is_failure: false } => return Ok(()),
                Command::Exit { is_failure: true } => return Err(DevError::AllExited),
            };
            // If the terminal is gone, dropping `processes` kills the nodes.
            writeln!(io::stdout(), "{text}")?;
        }
        let event = inbox.recv().await.expect("this function holds a sender");
        commands = machine.handle(event);
    }
}
