//! Runs a test of this binary as a child process, and kills it.
//!
//! `TREEWARDEN_KILLS=1000` sets the number of kills.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const DIRECTORY: &str = "TREEWARDEN_KILLED_STORE";
const RUN: &str = "TREEWARDEN_KILLED_RUN";

/// Returns how often a process is killed.
pub(crate) fn times() -> u64 {
    std::env::var("TREEWARDEN_KILLS").map_or(12, |kills| kills.parse().expect("a number"))
}

/// In the child process, returns the directory of its store and the number of earlier runs. Returns
/// `None` in an ordinary test run.
pub(crate) fn order() -> Option<(PathBuf, u64)> {
    let directory = std::env::var_os(DIRECTORY)?;
    let run = std::env::var(RUN).expect("it comes with the directory");
    Some((directory.into(), run.parse().expect("a number")))
}

/// In the child process, reports a line to the parent.
pub(crate) fn say(what: impl std::fmt::Display) {
    let line = format!("\n[{what}]\n");
    let said = std::io::stdout().write_all(line.as_bytes());
    said.expect("somebody listens");
}

/// Runs the test `name` as a process, and kills it once it has reported `enough` lines. Returns all
/// lines that it has reported.
pub(crate) fn run_and_kill(name: &str, directory: &Path, run: u64, enough: u64) -> Vec<String> {
    let program = std::env::current_exe().expect("this program");
    let mut child = Command::new(program)
        .args(["--exact", name, "--nocapture", "--test-threads=1"])
        .env(DIRECTORY, directory)
        .env(RUN, run.to_string())
        .stdout(Stdio::piped())
        .stderr(Stdio::inherit())
        .spawn()
        .expect("it starts");
    let lines = BufReader::new(child.stdout.take().expect("it is piped")).lines();
    let mut said = Vec::new();
    for line in lines.map_while(Result::ok) {
        // The last line may be cut off.
        let whole = line
            .strip_prefix('[')
            .and_then(|line| line.strip_suffix(']'));
        said.extend(whole.map(str::to_owned));
        if said.len() as u64 == enough {
            child.kill().expect("it can be killed");
        }
    }
    let ended = child.wait().expect("it ends");
    assert_eq!(
        ended.code(),
        None,
        "it ended before it was killed: {said:?}"
    );
    said
}
