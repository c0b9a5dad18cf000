//! Runs the measurements. Each run starts three nodes, kills the primary and reads their output.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::{Duration, Instant};

use crate::Outcome;
use crate::node::Settings;

const NODES: usize = 3;
/// The timeout of each step.
const TIMEOUT: Duration = Duration::from_secs(60);
/// How long the cluster runs before the kill.
const CALM: Duration = Duration::from_secs(2);

/// The result of one failover.
struct Run {
    took: Duration,
    answered: u64,
    lost: u64,
}

pub(crate) fn run(runs: usize, parent: &Path) -> Outcome {
    println!(
        "who takes over, answers      not written, s: median, most    lost events: median, most    answered/s"
    );
    for by_itself in [false, true] {
        for waits in [false, true] {
            let mut all = Vec::new();
            for _ in 0..runs {
                all.push(take_over(parent, by_itself, waits)?);
            }
            report(by_itself, waits, &mut all);
        }
    }
    Ok(())
}

fn report(by_itself: bool, waits: bool, runs: &mut [Run]) {
    let who = ["by hand", "by itself"][usize::from(by_itself)];
    let answers = ["at once", "wait for a copy"][usize::from(waits)];
    let middle = runs.len() / 2;
    let last = runs.len() - 1;
    runs.sort_by_key(|run| run.lost);
    let lost = [runs[middle].lost, runs[last].lost];
    runs.sort_by_key(|run| run.answered);
    let rate = runs[middle].answered as f64 / CALM.as_secs_f64();
    runs.sort_by_key(|run| run.took);
    let [median, most] = [middle, last].map(|at| runs[at].took.as_secs_f64());
    println!(
        "{who:<10} {answers:<16} {median:>16.3} {most:>9.3} {:>20} {:>9} {rate:>21.0}",
        lost[0], lost[1]
    );
}

/// Measures one failover. With `by_itself`, a singleton chooses the primary, and otherwise this
/// function does. With `waits`, replication is synchronous.
fn take_over(parent: &Path, by_itself: bool, waits: bool) -> Outcome<Run> {
    let mut nodes = Nodes::start(parent, by_itself, waits)?;
    if !by_itself {
        // The first node becomes the primary in epoch 1. Its successor needs a higher epoch.
        nodes.open(0, 1)?;
    }
    let (writer, _) = nodes.wait("answered", |_| true)?;
    while nodes.copies(writer).count() < NODES - 1 {
        nodes.next("follows")?;
    }

    // The events that are acknowledged during `CALM` give the write rate.
    let before_calm = nodes.last_answered(writer, Duration::ZERO)?;
    let after_calm = nodes.last_answered(writer, CALM)?;

    nodes.children[writer].kill()?;
    let begun = Instant::now();
    if !by_itself {
        let copy = nodes.copies(writer).next().ok_or("there is no standby")?;
        nodes.open(copy, 2)?;
    }

    // The successor prints "has" with its last event. Acknowledged events beyond that are lost.
    // Output of the killed node may still arrive.
    let mut answered = after_calm;
    let (successor, successor_has) = loop {
        let heard = nodes.next("has or answered")?;
        match heard.what.as_str() {
            "answered" if heard.node == writer => answered = heard.number,
            "has" if heard.node != writer => break (heard.node, heard.number),
            _ => {}
        }
    };

    nodes.wait("answered", |node| node == successor)?;
    Ok(Run {
        took: nodes.heard_at - begun,
        answered: after_calm - before_calm,
        lost: answered.saturating_sub(successor_has),
    })
}

/// A line of a node's output.
struct Heard {
    node: usize,
    at: Instant,
    what: String,
    number: u64,
    rest: String,
}

/// All processes of a run, with their files.
struct Nodes {
    children: Vec<Child>,
    heard: Receiver<Heard>,
    heard_at: Instant,
    following: Vec<usize>,
    directory: std::path::PathBuf,
}

impl Nodes {
    /// Starts the processes one after another, each with a directory under `parent`.
    fn start(parent: &Path, by_itself: bool, waits: bool) -> Outcome<Self> {
        let directory = parent.join(format!("take-over-{}", std::process::id()));
        std::fs::create_dir(&directory)?;
        let (sender, heard) = mpsc::channel();
        // This value exists before the first process, so that an error below drops it, which kills
        // the processes and removes the directory.
        let mut nodes = Self {
            children: Vec::new(),
            heard,
            heard_at: Instant::now(),
            following: Vec::new(),
            directory,
        };

        let mut seed = None;
        for node in 0..NODES {
            let name = format!("node-{node}");
            let settings = Settings {
                directory: nodes.directory.join(&name),
                name,
                waits,
                by_itself,
                seed,
            };

            let mut child = Command::new(std::env::current_exe()?)
                .args(settings.to_args())
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .spawn()?;
            let output = child.stdout.take().ok_or("no output")?;
            nodes.children.push(child);
            let sender = sender.clone();
            std::thread::spawn(move || listen(node, output, &sender));

            // The address of the first node is the seed of the others.
            let at = nodes.find("at", |other| other == node)?;
            seed = seed.or(Some(at.rest.parse()?));
        }
        Ok(nodes)
    }

    /// Makes a node the primary.
    fn open(&mut self, node: usize, epoch: u64) -> Outcome {
        let orders = self.children[node].stdin.as_mut().ok_or("no input")?;
        Ok(writeln!(orders, "{epoch}")?)
    }

    /// The nodes that follow this one.
    fn copies(&self, writer: usize) -> impl Iterator<Item = usize> {
        let following = self.following.iter().copied();
        following.filter(move |&node| node != writer)
    }

    fn next(&mut self, what: &str) -> Outcome<Heard> {
        let heard = self.heard.recv_timeout(TIMEOUT);
        let heard = heard.map_err(|_| format!("no node printed {what:?} within {TIMEOUT:?}"))?;
        self.heard_at = heard.at;
        self.following
            .extend((heard.what == "follows").then_some(heard.node));
        Ok(heard)
    }

    fn find(&mut self, what: &str, is_wanted: impl Fn(usize) -> bool) -> Outcome<Heard> {
        let begun = Instant::now();
        while begun.elapsed() < TIMEOUT {
            let heard = self.next(what)?;
            if heard.what == what && is_wanted(heard.node) {
                return Ok(heard);
            }
        }
        Err(format!("no node printed {what:?} within {TIMEOUT:?}").into())
    }

    fn wait(&mut self, what: &str, is_wanted: impl Fn(usize) -> bool) -> Outcome<(usize, u64)> {
        let found = self.find(what, is_wanted)?;
        Ok((found.node, found.number))
    }

    /// Returns the last event that this node has acknowledged after this time.
    fn last_answered(&mut self, writer: usize, after: Duration) -> Outcome<u64> {
        let until = Instant::now() + after;
        loop {
            let heard = self.find("answered", |node| node == writer)?;
            if heard.at >= until {
                return Ok(heard.number);
            }
        }
    }
}

impl Drop for Nodes {
    fn drop(&mut self) {
        for child in &mut self.children {
            let _ = child.kill();
            let _ = child.wait();
        }
        if let Err(error) = std::fs::remove_dir_all(&self.directory) {
            eprintln!("failed to remove {}: {error}", self.directory.display());
        }
    }
}

fn listen(node: usize, output: impl std::io::Read, sender: &Sender<Heard>) {
    for line in BufReader::new(output).lines().map_while(Result::ok) {
        let (what, rest) = line.split_once(' ').unwrap_or((&line, ""));
        let heard = Heard {
            node,
            at: Instant::now(),
            what: what.to_owned(),
            number: rest.parse().unwrap_or_default(),
            rest: rest.to_owned(),
        };
        if sender.send(heard).is_err() {
            return;
        }
    }
}
