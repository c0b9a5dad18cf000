//! The workloads in Erlang, which are compiled when the benchmark runs.

use std::io;
use std::process::Command;

use treewarden_bench_support::ErlangModule;

use crate::workload::Workload;

/// The compiled workloads.
pub(crate) struct Compiled(ErlangModule);

impl Compiled {
    /// Compiles the workloads. Returns `None` if Erlang is not installed.
    pub(crate) fn new() -> io::Result<Option<Compiled>> {
        let source = include_str!("../../../erlang/savina.erl");
        Ok(ErlangModule::compile("savina", source)?.map(Compiled))
    }

    /// Returns the command for one run. It checks the result, and prints the line of `measure`.
    pub(crate) fn command(&self, workload: Workload, size: u64, workers: Option<usize>) -> Command {
        let expected = workload.expected(size);
        let mut erl = self.0.erl();
        if let Some(workers) = workers {
            erl.args(["+S", &workers.to_string()]);
        }
        erl.args(["-run", "savina", "main", workload.name]);
        erl.args([size, expected.operations, expected.result].map(|number| number.to_string()));
        erl
    }
}
