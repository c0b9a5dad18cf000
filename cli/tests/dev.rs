//! `treewarden dev`, with shell scripts as nodes. The workspace's tests run it with a real app.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdout, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use treewarden_cluster::NodeConfig;
use treewarden_test_support::{TempDir, free_port, temp_dir, until_blocking};

use crate::common::{command, path_in, said};

/// A node that has a child of its own, and prints that child's ID.
const WRAPPER: &str = "sleep 600 & echo \"child $! of $TREEWARDEN__DATA_DIR\"; wait";

struct Dev {
    process: Child,
    output: BufReader<ChildStdout>,
}

fn dev(dir: &TempDir, script: &str) -> std::process::Command {
    let mut dev = command();
    dev.args(["dev", "--dir", &path_in(dir, "a cluster")]);
    dev.args(["--port", &free_port().to_string(), "--", "sh", "-c", script]);
    dev
}

impl Dev {
    fn start(dir: &TempDir) -> Self {
        let mut dev = dev(dir, WRAPPER);
        let process = dev.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut process = process.unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        Self { process, output }
    }

    fn line_with(&mut self, text: &str) -> String {
        let mut lines = (&mut self.output).lines().map(Result::unwrap);
        lines.find(|line| line.contains(text)).expect(text)
    }

    /// Returns the node and the ID of the next grandchild that starts.
    fn next_child(&mut self) -> (String, u32) {
        let line = self.line_with("| child ");
        let words: Vec<&str> = line.split_whitespace().collect();
        assert!(line.ends_with(&format!("a cluster/{}", words[0])), "{line}");
        (words[0].to_owned(), words[3].parse().unwrap())
    }

    fn press(&mut self, key: &str) {
        let input = self.process.stdin.as_mut().unwrap();
        input.write_all(key.as_bytes()).unwrap();
    }
}

impl Drop for Dev {
    fn drop(&mut self) {
        if let Ok(None) = self.process.try_wait() {
            kill_process(Pid::from_child(&self.process), Signal::TERM).unwrap();
            self.process.wait().unwrap();
        }
    }
}

fn wait_until_gone(pid: u32) {
    until_blocking("a process to exit", || {
        let state = fs::read_to_string(format!("/proc/{pid}/stat"));
        state.map_or(true, |state| state.contains(") Z "))
    });
}

#[test]
fn keys_kill_restart_and_add_nodes_and_ctrl_c_leaves_no_process() {
    let dir = temp_dir();
    let mut dev = Dev::start(&dir);
    let mut children: Vec<_> = (0..3).map(|_| dev.next_child()).collect();
    children.sort();

    dev.press("2");
    dev.line_with("n2 has exited");
    wait_until_gone(children[1].1);
    for (key, node) in [("2", "n2"), ("a", "n4")] {
        dev.press(key);
        children.push(dev.next_child());
        assert_eq!(children.last().unwrap().0, node);
    }
    let node = NodeConfig::from_file(dir.path().join("a cluster/n4.toml")).unwrap();
    node.check().unwrap();

    kill_process(Pid::from_child(&dev.process), Signal::INT).unwrap();
    assert!(dev.process.wait().unwrap().success());
    for (_, pid) in children {
        wait_until_gone(pid);
    }
}

#[test]
fn directory_is_used_by_one_command_at_a_time() {
    let dir = temp_dir();
    let mut first = Dev::start(&dir);
    first.next_child();
    let (text, code) = said(&dev(&dir, "true").output().unwrap());
    assert!(text.contains("another `treewarden dev` is using"), "{text}");
    assert_eq!(code, Some(1));
}

#[test]
fn program_that_fails_at_once_ends_the_command_with_its_output() {
    let dir = temp_dir();
    let (text, code) = said(&dev(&dir, "echo bad setting >&2; exit 2").output().unwrap());
    assert!(text.contains("n3  | bad setting"), "{text}");
    assert!(text.contains("all nodes have exited"), "{text}");
    assert_eq!(code, Some(1));
}

#[test]
fn missing_program_is_an_invalid_argument() {
    let dir = temp_dir();
    let args = [
        "dev",
        "--dir",
        &path_in(&dir, "c"),
        "--",
        "./no-such-program",
    ];
    let (text, code) = said(&command().args(args).output().unwrap());
    assert!(
        text.contains("failed to start \"./no-such-program\""),
        "{text}"
    );
    assert_eq!(code, Some(2));
}

#[test]
fn one_node_needs_a_database_and_gets_no_node_file() {
    let dir = temp_dir();
    let run = |options: &[&str]| {
        let mut dev = command();
        dev.args(["dev", "--nodes", "1", "--dir", &path_in(&dir, "c")])
            .args(options);
        said(
            &dev.args(["--", "sh", "-c", "env | grep ^TREEWARDEN__"])
                .output()
                .unwrap(),
        )
    };
    let (text, code) = run(&[]);
    assert!(text.contains("--database-url") && code == Some(2), "{text}");
    let (text, _) = run(&["--database-url", "postgres://db"]);
    for variable in [
        "CLUSTER=postgres",
        "URL=postgres://db",
        "CLUSTER_LISTEN=127.0.0.1:",
    ] {
        assert!(text.contains(variable), "{text}");
    }
    assert!(
        !text.contains("NODE_FILE") && !text.contains("n2 "),
        "{text}"
    );
}

#[test]
fn database_of_the_shell_is_never_used() {
    let dir = temp_dir();
    let run = |variables: &[(&str, &str)]| {
        let mut dev = dev(&dir, "env | grep ^TREEWARDEN__");
        said(&dev.envs(variables.iter().copied()).output().unwrap())
    };
    let (text, code) = run(&[("TREEWARDEN__DATABASE_URL", "postgres://production")]);
    assert!(text.contains("--database-url") && code == Some(2), "{text}");
    assert!(!text.contains("production"), "{text}");

    let file = path_in(&dir, "shop.toml");
    std::fs::write(&file, "database_url = 'postgres://production'").unwrap();
    let (text, code) = run(&[("TREEWARDEN_CONFIG", &file)]);
    assert!(
        text.contains("sets database_url") && code == Some(2),
        "{text}"
    );
}

#[test]
fn each_voter_has_its_own_directory() {
    let dir = temp_dir();
    let script = "echo \"file $TREEWARDEN__NODE_FILE\"";
    let (text, _) = said(&dev(&dir, script).output().unwrap());

    let (_, file) = text.split_once("| file ").expect(&text);
    let file = std::path::Path::new(file.lines().next().unwrap());
    let config = treewarden_cluster::NodeConfig::from_file(file).unwrap();
    let own = file.with_file_name(config.name()).join("consensus");
    assert_eq!(config.consensus_settings().unwrap().dir(), own);
}
