//! An Erlang module that is compiled when a benchmark runs.

use std::process::Command;
use std::{fs, io};

use tempfile::TempDir;

/// A compiled module, in a directory that is removed on drop.
pub struct ErlangModule(TempDir);

impl ErlangModule {
    /// Compiles the module `name`. Returns `None` if Erlang is not installed.
    pub fn compile(name: &str, source: &str) -> io::Result<Option<Self>> {
        let directory = TempDir::new()?;
        let file = directory.path().join(format!("{name}.erl"));
        fs::write(&file, source)?;

        let mut erlc = Command::new("erlc");
        match erlc.arg("-o").arg(directory.path()).arg(&file).status() {
            Ok(status) if status.success() => Ok(Some(Self(directory))),
            Ok(status) => Err(io::Error::other(format!("erlc ended with {status}"))),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns an `erl` command that finds the module, and has neither a shell nor a crash dump.
    pub fn erl(&self) -> Command {
        let mut erl = Command::new("erl");
        erl.env("ERL_CRASH_DUMP_SECONDS", "0");
        erl.args(["-noshell", "-pa"]).arg(self.0.path());
        erl
    }
}
