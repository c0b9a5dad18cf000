//! The workloads in Erlang, which are compiled when the benchmark runs.

use std::process::Command;
use std::{fs, io};

use tempfile::TempDir;

use crate::workload::Workload;

/// The directory with the compiled module.
pub(crate) struct Compiled(TempDir);

impl Compiled {
    /// Compiles the workloads. Returns `None` if Erlang is not installed.
    pub(crate) fn new() -> io::Result<Option<Compiled>> {
        let directory = TempDir::new()?;
        let source = directory.path().join("savina.erl");
        fs::write(&source, include_str!("../../../erlang/savina.erl"))?;

        let mut erlc = Command::new("erlc");
        match erlc.arg("-o").arg(directory.path()).arg(&source).status() {
            Ok(status) if status.success() => Ok(Some(Compiled(directory))),
            Ok(status) => Err(io::Error::other(format!("erlc ended with {status}"))),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns the command for one run. It checks the result, and prints the line of `measure`.
    pub(crate) fn command(&self, workload: Workload, size: u64, workers: Option<usize>) -> Command {
        let expected = workload.expected(size);
        let mut erl = Command::new("erl");
        erl.env("ERL_CRASH_DUMP_SECONDS", "0");
        if let Some(workers) = workers {
            erl.args(["+S", &workers.to_string()]);
        }
        erl.args(["-noshell", "-pa"]).arg(self.0.path());
        erl.args(["-run", "savina", "main", workload.name]);
        erl.args([size, expected.operations, expected.result].map(|number| number.to_string()));
        erl
    }
}
