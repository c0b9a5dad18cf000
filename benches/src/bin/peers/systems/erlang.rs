//! The same workloads written in Erlang, and compiled when the benchmark runs.
//!
//! For `multi`, the VM has as many schedulers as the tokio runtime has workers. For `current`, it
//! has one.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs, io, process};

use crate::workload::{Measurement, RuntimeKind, Scale};

/// The Erlang construct that represents an actor.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Variant {
    /// A bare process with a receive loop. It uses no OTP, and is the fastest option.
    Bare,
    /// `gen_server`, with `supervisor` for crashes, as applications use them.
    GenServer,
}

impl Variant {
    fn name(self) -> &'static str {
        match self {
            Variant::Bare => "bare",
            Variant::GenServer => "gen",
        }
    }
}

/// The compiled workloads; their directory is removed when this is dropped.
#[derive(Debug)]
pub(crate) struct Compiled {
    directory: PathBuf,
}

impl Compiled {
    /// Compiles the workloads. Returns `None` if Erlang is not installed.
    ///
    /// # Errors
    ///
    /// The source could not be written or compiled.
    pub(crate) fn new() -> io::Result<Option<Compiled>> {
        if !is_installed() {
            return Ok(None);
        }
        let directory = env::temp_dir().join(format!("treewarden-peers-{}", process::id()));
        fs::create_dir_all(&directory)?;
        let compiled = Compiled { directory };
        let source = compiled.directory.join("peers.erl");
        fs::write(&source, include_str!("../../../../erlang/peers.erl"))?;
        let status = Command::new("erlc")
            .arg("-o")
            .arg(&compiled.directory)
            .arg(&source)
            .status()?;
        if !status.success() {
            return Err(io::Error::other(format!("erlc ended with {status}")));
        }
        Ok(Some(compiled))
    }

    fn directory(&self) -> &Path {
        &self.directory
    }

    /// Returns the command that runs one measurement.
    pub(crate) fn command(
        &self,
        variant: Variant,
        measurement: Measurement,
        kind: RuntimeKind,
        scale: Scale,
    ) -> Command {
        let schedulers = kind.workers();
        let mut command = Command::new("erl");
        command.args([
            "-noinput",
            "+P",
            "4000000",
            "+S",
            &format!("{schedulers}:{schedulers}"),
        ]);
        command.arg("-pa").arg(self.directory());
        command.args(["-run", "peers", "main", variant.name(), measurement.name()]);
        command.args([
            scale.budget.as_millis().to_string(),
            scale.idle_actors.to_string(),
            scale.crashes.to_string(),
            scale.slow_messages.to_string(),
            scale.children.to_string(),
        ]);
        command
    }
}

impl Drop for Compiled {
    fn drop(&mut self) {
        // Leftover temporary files are harmless.
        let _ = fs::remove_dir_all(&self.directory);
    }
}

fn is_installed() -> bool {
    // `erl` alone comes without the compiler on some systems.
    ["erl", "erlc"].into_iter().all(|program| {
        env::var_os("PATH").is_some_and(|path| {
            env::split_paths(&path).any(|folder| folder.join(program).is_file())
        })
    }) && Command::new("erlc")
        .arg("-help")
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok()
}
