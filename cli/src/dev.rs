//! `treewarden dev`: runs several processes of a program as a local cluster.

use std::ffi::OsString;
use std::path::PathBuf;

use treewarden_dev::{DevError, LocalCluster, NODES_MAX, Storage};

/// Run a program as a local cluster
///
/// Starts PROGRAM once for each node, with the variables that make an App or
/// Node::from_env join the cluster, and merges the logs. All traffic stays on
/// loopback. The data is kept for the next run.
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
    /// Configure no voters, so that a program without an App can run on fewer than 3 nodes
    #[arg(long, conflicts_with = "database_url")]
    no_voters: bool,
    /// Send typed lines to a node's standard input; letter keys become lines such as /r
    #[arg(long)]
    input: bool,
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

pub(crate) fn execute(args: &Args) -> Result<(), DevError> {
    let storage = match &args.database_url {
        Some(url) => Storage::Postgres(url.clone()),
        None if args.no_voters => Storage::None,
        None => Storage::Voters,
    };

    // Clap requires the program.
    LocalCluster::new(&args.program[0])
        .args(&args.program[1..])
        .nodes(args.nodes.into())
        .storage(storage)
        .input(args.input)
        .dir(&args.dir)
        .port(args.port)
        .dashboard_link(dashboard_link)
        .run()
}

/// Returns the link that signs a browser in, unless the output may be stored as a log.
fn dashboard_link(port: u16) -> Option<String> {
    let is_terminal = std::io::IsTerminal::is_terminal(&std::io::stdout());
    is_terminal.then(|| treewarden_operate::api_client::link(&port.to_string()).ok())?
}
