//! Restarts five processes on loopback one after another, while their keys are under load.
//!
//! ```text
//! usage: rolling_restart [KEYS]      (default: 100000)
//! ```
//!
//! Each key has a state of 1 KiB. The program prints its measurements, and fails if a state or a tell
//! is lost, a call fails or waits too long, or a node stops too slowly. The limits of time are meant
//! for an optimized build.
#![allow(clippy::disallowed_methods, reason = "it spawns as programs do")]

mod node;

use std::io::{BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::process::{Child, ChildStdin, Command, ExitCode, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use treewarden_test_support::free_port;

use self::node::Counts;

const NODES: usize = 5;
const STOP_TIME_MAX: Duration = Duration::from_secs(5);
const CALL_TIME_MAX: Duration = Duration::from_secs(1);

/// The deadline of every step, against hangs.
const SAFETY_NET: Duration = Duration::from_secs(180);

const SECRET: &str = "8c1f0d5be7a24396b0d47c52e91a6f38d20b75c4a9e3168f57c0b2d4e6a81f93";

/// A process that runs [`node::run`]. Dropping it kills the process.
struct Process {
    child: Child,
    input: ChildStdin,
    lines: Receiver<String>,
}

impl Process {
    fn start(place: usize, addresses: &[SocketAddr], keys: u64) -> Self {
        let seeds = Vec::from_iter(addresses.iter().map(SocketAddr::to_string));
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args(["node", &keys.to_string()])
            .env("TREEWARDEN__CLUSTER_SECRET", SECRET)
            .env("TREEWARDEN__CLUSTER_SEEDS", seeds.join(","))
            .env("TREEWARDEN__CLUSTER_LISTEN", &seeds[place])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("failed to start a node");

        let (sender, lines) = mpsc::channel();
        let output = BufReader::new(child.stdout.take().unwrap());
        std::thread::spawn(move || {
            let mut lines = output.lines().map_while(Result::ok);
            lines.try_for_each(|line| sender.send(line))
        });
        Self {
            input: child.stdin.take().unwrap(),
            child,
            lines,
        }
    }

    fn read_counts(&self) -> Counts {
        let line = self.lines.recv_timeout(SAFETY_NET);
        Counts::parse(&line.expect("a node has exited, or does not respond"))
    }

    /// Has the node execute a command, and returns its counts after that.
    fn execute(&mut self, command: &str) -> Counts {
        writeln!(self.input, "{command}").expect("a node has exited");
        self.read_counts()
    }

    /// Waits until the node runs nearly its share of the keys.
    fn wait_for_share(&mut self, keys: u64) {
        let deadline = Instant::now() + SAFETY_NET;
        while self.execute("count").active_keys < keys / NODES as u64 * 4 / 5 {
            assert!(Instant::now() < deadline, "a node does not get its keys");
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Stops the node with `SIGTERM`, and returns its final counts and the time until its exit.
    fn stop(&mut self) -> (Counts, Duration) {
        let began = Instant::now();
        let kill = format!("kill -TERM {}", self.child.id());
        let status = Command::new("sh").args(["-c", &kill]).status();
        assert!(status.unwrap().success(), "failed to signal a node");

        let counts = self.read_counts();
        let status = self.child.wait().unwrap();
        assert!(status.success(), "a node has exited with {status}");
        (counts, began.elapsed())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns the counts of all ten processes, and the longest time of a stop.
fn restart_all(keys: u64) -> (Counts, Duration) {
    let addresses = [(); NODES].map(|()| SocketAddr::from(([127, 0, 0, 1], free_port())));
    let start = |place| Process::start(place, &addresses, keys);
    let mut nodes = Vec::from_iter((0..NODES).map(start));
    nodes[0].execute("create");
    for node in &mut nodes {
        node.wait_for_share(keys);
    }
    for node in &mut nodes {
        node.execute("load");
    }
    std::thread::sleep(Duration::from_secs(2));

    let mut total = Counts::default();
    let mut longest_stop = Duration::ZERO;
    for (place, node) in nodes.iter_mut().enumerate() {
        let held = node.execute("count").active_keys;
        let (counts, time) = node.stop();
        println!("node {place} had {held} keys, and stopped in {time:.2?}");
        total.add(&counts);
        longest_stop = longest_stop.max(time);

        *node = start(place);
        node.execute("load");
        node.wait_for_share(keys);
    }

    for node in &mut nodes {
        node.execute("rest");
    }
    // Each node reads the keys, so that each read follows the tells of that node.
    for node in &mut nodes {
        node.execute("read");
    }
    nodes[0].execute("verify");
    for node in &mut nodes {
        total.add(&node.execute("count"));
    }

    // A node that outlived another one would log its crash.
    for node in &mut nodes {
        node.child.kill().unwrap();
    }
    (total, longest_stop)
}

fn main() -> ExitCode {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let parse = |keys: &str| keys.parse().expect("usage: rolling_restart [KEYS]");
    let keys: u64 = match &arguments[..] {
        [role, keys] if role == "node" => return node::run(parse(keys)),
        [keys, ..] => parse(keys),
        [] => 100_000,
    };
    assert!(keys >= 1000, "fewer than 1000 keys do not spread evenly");

    let (total, longest_stop) = restart_all(keys);
    let longest_call = Duration::from_millis(total.longest_call_ms);
    println!("{total:#?}\nlongest stop: {longest_stop:.2?}\nlongest call: {longest_call:?}");

    let checks = [
        (
            "no state is lost",
            total.new_starts == keys && total.lost_starts == 0 && total.intact_keys == keys,
        ),
        (
            "each accepted tell is handled once",
            total.tells_accepted > 0
                && total.tells_accepted == total.tells_in_states
                && total.sum_accepted == total.sum_in_states,
        ),
        (
            "no call fails",
            total.asks_answered > 0 && total.calls_failed == 0,
        ),
        ("each node stops in time", longest_stop <= STOP_TIME_MAX),
        ("no call waits too long", longest_call <= CALL_TIME_MAX),
    ];
    for (check, holds) in checks {
        println!("{}: {check}", if holds { "ok" } else { "FAILED" });
    }
    ExitCode::from(u8::from(checks.iter().any(|(_, holds)| !holds)))
}
