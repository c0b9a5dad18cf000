//! The chat as real processes: its launcher, a rolling restart under load, and a kill.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::{fs, thread};

use treewarden::cluster::node::Key;
use treewarden_test_support::{TempDir, free_port, temp_dir, until_blocking};

/// A process of the chat, with all that it has printed.
struct Process {
    child: Child,
    output: Arc<Mutex<Vec<String>>>,
}

impl Process {
    fn start(dir: &Path, node_file: Option<String>) -> Self {
        let mut child = Command::new(env!("CARGO_BIN_EXE_chat"))
            .current_dir(dir)
            .envs(node_file.map(|file| ("TREEWARDEN__NODE_FILE", file)))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();

        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let output = Arc::<Mutex<Vec<String>>>::default();
        let collected = output.clone();
        thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                collected.lock().unwrap().push(line);
            }
        });
        Self { child, output }
    }

    fn type_in(&self, text: &str) {
        let mut input = self.child.stdin.as_ref().unwrap();
        input.write_all(text.as_bytes()).unwrap();
    }

    fn count(&self, text: &str) -> usize {
        let output = self.output.lock().unwrap();
        output.iter().filter(|line| line.contains(text)).count()
    }

    fn wait_for(&self, text: &str, count: usize) {
        until_blocking(text, || self.count(text) >= count);
    }

    fn terminate(&self) {
        let script = format!("kill {}", self.child.id());
        assert!(
            Command::new("sh")
                .args(["-c", &script])
                .status()
                .unwrap()
                .success()
        );
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if thread::panicking() {
            let output = self.output.lock().unwrap();
            let notices: Vec<_> = output
                .iter()
                .filter(|line| !line.starts_with('#'))
                .collect();
            println!("{notices:#?}");
        }
        // A killed launcher would leave its nodes running.
        if self.child.try_wait().unwrap().is_none() {
            self.terminate();
            self.child.wait().unwrap();
        }
    }
}

/// Writes the files `0.toml` to `2.toml`, which all have the same seeds.
fn node_files() -> TempDir {
    let dir = temp_dir();
    fs::write(dir.path().join("key"), Key::generate().unwrap().to_hex()).unwrap();

    let seeds = [(); 3].map(|()| format!("127.0.0.1:{}", free_port()));
    for (node, address) in seeds.iter().enumerate() {
        let settings = format!(
            "cluster = 'chat'\nnode = 'n{node}'\nlisten = {address:?}\nseeds = {seeds:?}\n\
             key_file = 'key'\nplaintext_links_on_loopback = true\n"
        );
        fs::write(dir.path().join(format!("{node}.toml")), settings).unwrap();
    }
    dir
}

/// Waits until a line through each node reaches all rooms.
fn wait_until_connected(nodes: &[Process], round: usize) {
    for (number, sender) in nodes.iter().enumerate() {
        let probe = format!("probe {round} of {number}");
        until_blocking(&probe, || {
            let shown = sender.count(&probe);
            sender.type_in(&format!("{probe}\n"));
            sender.wait_for(&probe, shown + 1);
            nodes.iter().all(|node| node.count(&probe) > 0)
        });
    }
}

#[test]
fn one_command_starts_a_chat_that_outlives_the_counters_node() {
    let dir = temp_dir();
    let mut chat = Process::start(dir.path(), None);
    chat.wait_for("all 3 nodes are ready", 1);
    chat.wait_for("the counter now runs", 1);
    chat.type_in("\thello\n");
    chat.wait_for("#1 <n2> hello", 3);

    // The user presses the key that the notice names.
    let notice = |key| format!("n{key}  | * the counter now runs on this node; press {key} to");
    let is_holder = |key: &u8| chat.count(&notice(*key)) > 0;
    let holder = (1..=3).find(is_holder).unwrap().to_string();
    chat.type_in(&holder);
    chat.wait_for("is unreachable", 1);
    chat.type_in("still here\n");
    chat.wait_for("> still here", 2);
    chat.wait_for("the counter now runs", 2);
    chat.wait_for(&format!("* n{holder} is down"), 2);

    chat.type_in(&holder);
    chat.wait_for("all 3 nodes are ready", 2);
    chat.type_in("/q\n");
    assert!(chat.child.wait().unwrap().success());
}

#[test]
fn rolling_restart_under_load_fails_no_call_and_loses_no_line() {
    /// How many lines each sender keeps in flight.
    const AHEAD: usize = 200;

    let dir = node_files();
    let start = |node: usize| Process::start(dir.path(), Some(format!("{node}.toml")));
    let mut nodes: Vec<Process> = (0..3).map(start).collect();

    for restarted in 0..3 {
        wait_until_connected(&nodes, restarted);
        let mut leaving = nodes.remove(restarted);
        let line = format!("load {restarted}");
        let mut sent = 0;
        let mut keep_busy = || {
            if sent <= nodes[0].count(&line) + AHEAD {
                for sender in &nodes {
                    sender.type_in(&format!("{line}\n").repeat(AHEAD));
                    sent += AHEAD;
                }
            }
        };

        // The leaving node is in the middle of its own lines when the signal arrives.
        let farewell = format!("> farewell {restarted}");
        keep_busy();
        leaving.type_in(&format!("{}\n", &farewell[2..]).repeat(2000));
        leaving.wait_for(&farewell, 1);
        leaving.terminate();
        until_blocking("the node to exit", || {
            keep_busy();
            leaving.child.try_wait().unwrap().is_some()
        });
        assert!(leaving.child.wait().unwrap().success());
        assert_eq!(leaving.count("failed to send"), 0);

        let returned = start(restarted);
        until_blocking("the node to return", || {
            keep_busy();
            returned.count(&line) > 0
        });

        for node in &nodes {
            node.wait_for(&line, sent);
            node.wait_for(&farewell, leaving.count(&farewell));
            assert_eq!(node.count("failed to send"), 0);
            assert_eq!(node.count(&line), sent, "a line was shown twice");
            assert!(node.count("#1 <") <= 1, "the count has begun again");
        }
        nodes.insert(restarted, returned);
    }
}
