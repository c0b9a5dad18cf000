//! Runs several processes of a program as a cluster on one machine. This is the implementation of
//! `treewarden dev`, and needs Unix.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! A [`LocalCluster`] gives each process the variables that `Node::from_env` and `App` read. It
//! merges their output, and lets the user kill, restart and add nodes with a key.
//!
//! ```no_run
//! treewarden_dev::LocalCluster::new("target/debug/chat").nodes(5).run()?;
//! # Ok::<(), treewarden_dev::DevError>(())
//! ```
#![cfg(unix)]
#![forbid(unsafe_code)]

mod driver;
mod editor;
mod error;
mod inherited;
mod keys;
mod layout;
mod log;
mod machine;
mod process;

use std::ffi::OsString;
use std::path::PathBuf;

pub use error::DevError;

/// The largest number of nodes. Each node has a digit key.
pub const NODES_MAX: usize = 9;

/// A cluster of processes on this machine.
#[derive(Clone, Debug)]
#[must_use = "a cluster does not start until `run` is called"]
pub struct LocalCluster {
    /// The program and its arguments.
    program: Vec<OsString>,
    nodes: usize,
    storage: Storage,
    has_input: bool,
    dir: PathBuf,
    port: u16,
    dashboard_link: fn(u16) -> Option<String>,
}

/// The place where the nodes of a [`LocalCluster`] keep their durable state.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Storage {
    /// The nodes run plain actors, and have no durable state.
    None,
    /// Each node has a directory, and the first three are the voters of a Raft store.
    Voters,
    /// The nodes are identical replicas on the PostgreSQL server with this URL.
    Postgres(OsString),
}

impl LocalCluster {
    /// Creates a cluster of three processes of `program`, without durable state.
    pub fn new(program: impl Into<OsString>) -> Self {
        Self {
            program: vec![program.into()],
            nodes: 3,
            storage: Storage::None,
            has_input: false,
            dir: ".treewarden/dev".into(),
            port: 8080,
            dashboard_link: |_| None,
        }
    }

    /// Sets the function that returns the link, with a token, to the dashboard at a loopback port.
    #[doc(hidden)]
    pub fn dashboard_link(mut self, link: fn(u16) -> Option<String>) -> Self {
        self.dashboard_link = link;
        self
    }

    /// Adds arguments for the program.
    pub fn args(mut self, args: impl IntoIterator<Item = impl Into<OsString>>) -> Self {
        self.program.extend(args.into_iter().map(Into::into));
        self
    }

    /// Sets the number of nodes, from 1 to [`NODES_MAX`]. With voters, there must be at least 3, and
    /// the nodes of an earlier run start too.
    pub fn nodes(mut self, nodes: usize) -> Self {
        self.nodes = nodes;
        self
    }

    /// Sets where the nodes keep their durable state.
    pub fn storage(mut self, storage: Storage) -> Self {
        self.storage = storage;
        self
    }

    /// Sets whether typed lines go to the standard input of a node, which Tab selects. The letter
    /// keys then become lines such as `/r`. By default, the nodes have no input.
    pub fn input(mut self, has_input: bool) -> Self {
        self.has_input = has_input;
        self
    }

    /// Sets the directory for the nodes' keys, configuration and data. The default is
    /// `.treewarden/dev`.
    pub fn dir(mut self, dir: impl Into<PathBuf>) -> Self {
        self.dir = dir.into();
        self
    }

    /// Sets the HTTP port of the first node, from which all other ports are derived. Ports that are
    /// in use are skipped. The default is 8080.
    pub fn port(mut self, port: u16) -> Self {
        self.port = port;
        self
    }

    /// Runs the cluster in the terminal, and blocks until the user quits.
    ///
    /// # Errors
    ///
    /// See [`DevError`]. No node is left running.
    ///
    /// # Panics
    ///
    /// Panics in async code, because it runs a tokio runtime of its own.
    pub fn run(self) -> Result<(), DevError> {
        if !(1..=NODES_MAX).contains(&self.nodes) {
            return Err(DevError::NodeCount(self.nodes));
        }
        if self.storage == Storage::Voters && self.nodes < 3 {
            return Err(DevError::TooFewNodes);
        }
        inherited::check(match &self.storage {
            Storage::Postgres(url) => Some(url),
            Storage::None | Storage::Voters => None,
        })?;

        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let result = runtime.block_on(driver::run(&self));
        // A readiness probe may still be waiting for its timeout.
        runtime.shutdown_background();
        result
    }
}
