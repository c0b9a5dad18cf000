//! Executes the commands of the [`Machine`]: starts and stops processes, and prints.

use std::collections::BTreeMap;
use std::io::{self, IsTerminal, Write};
use std::time::Duration;

use rustix::process::Signal;
use rustix::termios::tcgetwinsize;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

use crate::layout::Layout;
use crate::machine::{Command, Event, Machine};
use crate::process::Process;
use crate::{DevError, LocalCluster, keys, log};

/// How many events may wait. Nodes that log faster than the terminal prints wait for it.
const EVENTS_MAX: usize = 1024;
/// How long a node may take to stop before it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(20);
/// Erases the terminal's current line.
const ERASE_LINE: &str = "\r\x1b[K";

/// Runs the cluster until the machine commands an exit. Keys, signals and the node processes all
/// send their events to one channel.
pub(crate) async fn run(cluster: &LocalCluster) -> Result<(), DevError> {
    let (events, mut inbox) = mpsc::channel(EVENTS_MAX);
    quit_on_signals(&events)?;

    let mut layout = Layout::open(&cluster.dir, cluster.port, cluster.storage.clone())?;
    // The nodes of an earlier run may hold replicas, so they start too.
    let nodes = cluster.nodes.max(layout.earlier_nodes());
    layout.grow_to(nodes)?;
    // This guard restores the mode of the terminal when the function returns.
    let _terminal = keys::listen(events.clone());
    let has_prompt = cluster.has_input && io::stdout().is_terminal();

    // After any error, such as a terminal that is gone, dropping these kills the nodes.
    let mut processes: BTreeMap<usize, Process> = BTreeMap::new();
    let (mut machine, mut commands) = Machine::new(nodes, cluster.has_input);
    loop {
        let mut out = io::stdout();
        // The prompt is erased before any output and drawn again below it, so it stays the last
        // line.
        if has_prompt {
            write!(out, "{ERASE_LINE}")?;
        }

        for command in commands {
            match command {
                Command::Start(node) => {
                    layout.prepare(node)?;
                    processes.insert(node, Process::start(cluster, &layout, node, &events)?);
                }
                // Indexing cannot fail: the machine names only nodes that it has started, and their
                // entries stay after they exit.
                Command::Kill(node) => processes[&node].signal(Signal::KILL),
                Command::Stop(node) => processes[&node].stop(STOP_TIMEOUT),
                Command::Input(node, line) => {
                    if !processes[&node].send(line) {
                        writeln!(
                            out,
                            "dev | n{node} is not reading its input; the line was not sent"
                        )?;
                    }
                }
                Command::Print(text) => writeln!(out, "dev | {text}")?,
                Command::Log(node, line) => writeln!(out, "n{node}  | {}", log::format(&line))?,
                Command::ShowNodes(states) => {
                    writeln!(out, "{}", layout.describe(&states, cluster.dashboard_link))?;
                }
                Command::Exit { is_failure: false } => return Ok(()),
                Command::Exit { is_failure: true } => return Err(DevError::AllExited),
            }
        }

        if has_prompt {
            // A terminal that does not know its size may report a width of 0.
            let columns = tcgetwinsize(&out).map_or(80, |size| size.ws_col.max(20));
            write!(out, "{}", machine.prompt(columns.into()))?;
            out.flush()?;
        }

        let event = inbox.recv().await.expect("this function holds a sender");
        commands = machine.handle(event);
    }
}

fn quit_on_signals(events: &mpsc::Sender<Event>) -> io::Result<()> {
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
    Ok(())
}
