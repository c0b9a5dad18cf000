//! A three-node shop for incident practice. Simulated customers place orders, and the experiments
//! in `days` inject faults.
//!
//! ```console
//! $ cargo run -p treewarden-gamedays                                   # the shop; Ctrl-C ends it
//! $ treewarden chaos run examples/gamedays/days/poisoned_message.toml  # in another terminal
//! ```
//!
//! | file | shows |
//! |---|---|
//! | `main` | three processes under one supervisor, which restarts them when they are killed |
//! | `node` | one node: its dashboard, its cluster membership, and its faults |
//! | `certificates` | the nodes' certificates, and one that has expired |
//! | `payments` | workers behind a breaker |
//! | `neighbours` | a custom fault |
//! | `customers` | the load, retries and metrics |
#![forbid(unsafe_code)]

mod certificates;
mod customers;
mod neighbours;
mod node;
mod payments;

use std::{fs::File, path::PathBuf, process::ExitCode, time::Duration};

use lexopt::prelude::*;
use tokio::process::Command;
use tracing_subscriber::{layer::SubscriberExt, util::SubscriberInitExt};
use treewarden::{operate::logs::Logs, prelude::*, supervisor::Process};

const HELP: &str = "\
gamedays [--pages PORT,PORT,PORT]

  A shop on the nodes a, b and c of this machine, with a dashboard each (default 9465,9475,9485), to practise on.
";

/// The arguments of one process.
struct Arguments {
    /// The node that this process runs. With `None`, it starts the nodes.
    node: Option<String>,
    /// The neighbor that this process runs, if it is not a node of the shop.
    neighbour: Option<String>,
    pages: Vec<u16>,
    dir: PathBuf,
}

#[tokio::main]
async fn main() -> ExitCode {
    let arguments = match arguments() {
        Ok(Some(arguments)) => arguments,
        Ok(None) => {
            print!("{HELP}");
            return ExitCode::SUCCESS;
        }
        Err(error) => {
            eprintln!("gamedays: {error}\n\n{HELP}");
            return ExitCode::from(2);
        }
    };

    match run(arguments).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            eprintln!("gamedays: {failure:#}");
            ExitCode::FAILURE
        }
    }
}

/// Runs this process in its role. The nodes and their neighbors are copies of this program.
async fn run(arguments: Arguments) -> Result<(), Failure> {
    let Arguments {
        node,
        neighbour,
        pages,
        dir,
    } = arguments;
    match (node, neighbour) {
        (Some(name), _) => node::run(&name, pages[0], &dir).await,
        (None, Some(name)) => neighbours::run(&name, &dir).await,
        (None, None) => supervise_nodes(&pages, dir).await,
    }
}

/// Reads the command line. Returns `None` if it asks for help.
fn arguments() -> Result<Option<Arguments>, lexopt::Error> {
    let dir_name = format!("treewarden-gamedays-{}", std::process::id());
    let mut arguments = Arguments {
        node: None,
        neighbour: None,
        pages: vec![9465, 9475, 9485],
        dir: std::env::temp_dir().join(dir_name),
    };

    let mut parser = lexopt::Parser::from_env();
    while let Some(argument) = parser.next()? {
        match argument {
            Short('h') | Long("help") => return Ok(None),
            Long("pages") => {
                let text = parser.value()?.string()?;
                let ports: Result<Vec<u16>, _> = text.split(',').map(str::parse).collect();
                arguments.pages = ports
                    .ok()
                    .filter(|ports| matches!(ports.len(), 1 | 3))
                    .ok_or_else(|| format!("--pages is {text:?}; it has to be three ports"))?;
            }
            // The program passes these three to its own copies, so the help omits them.
            Long("node") => arguments.node = Some(parser.value()?.string()?),
            Long("neighbour") => arguments.neighbour = Some(parser.value()?.string()?),
            Long("dir") => arguments.dir = parser.value()?.into(),
            other => return Err(other.unexpected()),
        }
    }

    // A single port is valid only for a node, which gets it from the supervising process.
    if arguments.node.is_none() && arguments.pages.len() != 3 {
        return Err("--pages needs three ports, one for each node".into());
    }
    Ok(Some(arguments))
}

/// Runs three nodes, and restarts each one that exits. `pages` has the ports of their dashboards.
async fn supervise_nodes(pages: &[u16], dir: PathBuf) -> Result<(), Failure> {
    std::fs::create_dir_all(&dir)?;
    // Each node appends its address to the seed file, but does not create the file.
    std::fs::write(node::seeds(&dir), "")?;
    certificates::make(&dir)?;

    let log = dir.join("log");
    let logs = Logs::builder("gamedays").to(File::create(&log)?).start()?;
    tracing_subscriber::registry().with(logs.layer()).init();

    // The experiments kill nodes on purpose, so the supervisor tolerates many restarts.
    let program = std::env::current_exe()?;
    let nodes = ["a", "b", "c"]
        .into_iter()
        .zip(pages)
        .map(|(name, page)| node_process(name, *page, program.clone(), dir.clone()));
    let tree = Supervisor::one_for_one("gamedays")
        .intensity(100, Duration::from_secs(60))
        .children(nodes)
        .start(&System::new("gamedays"))
        .await?;

    for (name, page) in ["a", "b", "c"].iter().zip(pages) {
        println!("{name}: http://127.0.0.1:{page}/");
    }
    println!("log: {}", log.display());
    println!("certificates: {}", certificates::folder(&dir).display());
    println!("the shop is open");

    // The directory is removed even if the tree has failed.
    let ended = tree.run_until(treewarden::supervisor::terminated()).await;
    std::fs::remove_dir_all(&dir)?;
    ended?;
    Ok(())
}

/// Returns the child that runs one node, with its dashboard on the port `page`.
fn node_process(name: &'static str, page: u16, program: PathBuf, dir: PathBuf) -> Child {
    let page = page.to_string();
    let process = Process::new(move || {
        let mut command = Command::new(&program);
        command
            .args(["--node", name, "--pages", &page, "--dir"])
            .arg(&dir);
        command
    });

    Child::process(name, process.ready_when(|line| line.contains("is open")))
        .backoff(Backoff::exponential(
            Duration::from_millis(100),
            Duration::from_secs(1),
        ))
        .shutdown(Shutdown::Timeout(Duration::from_secs(10)))
}
