//! The commands that generate files: `new`, `completions` and `man`.

use std::{fs, path::PathBuf};

use clap::Args;
use clap_complete::Shell;

use super::{FAILED, Failure, definition, print};
use crate::new::{self, Source};

/// Generate a new service
///
/// The service is an actor behind HTTP, with configuration, tests, a Dockerfile and
/// a systemd unit or a Kubernetes manifest. It is named after its directory.
#[derive(Args)]
#[command(verbatim_doc_comment)]
pub(crate) struct New {
    /// The directory to create
    dir: PathBuf,
    /// Generate durable entities that run alone, on PostgreSQL or as a cluster
    #[arg(long)]
    durable: bool,
    /// Generate a cluster of identical nodes with one actor for each key, and no disks
    #[arg(long, conflicts_with = "durable")]
    cluster: bool,
    /// Depend on this Git repository
    #[arg(long, value_name = "URL")]
    git: Option<String>,
    /// Use this commit, branch or tag of the repository
    #[arg(long)]
    rev: Option<String>,
    /// Depend on a local checkout [default: the one that this command was built from]
    #[arg(long, value_name = "CHECKOUT", conflicts_with_all = ["git", "rev", "version"])]
    path: Option<PathBuf>,
    /// Depend on this version from crates.io
    #[arg(long, conflicts_with_all = ["git", "rev"])]
    version: Option<String>,
}

impl New {
    pub(super) fn run(self) -> Result<(), Failure> {
        let source = match (self.path, self.version, self.git) {
            (Some(path), ..) => Source::Path(path),
            (_, Some(version), _) => Source::Version(version),
            (.., Some(url)) => Source::Git { url, rev: self.rev },
            (None, None, None) => Source::of_this_build(self.rev).ok_or_else(|| {
                let message = "the checkout that this command was built from is not on this \
                               machine; name Treewarden's source with --path, --git or --version";
                Failure::of(true, message)
            })?,
        };
        let written = if self.durable {
            new::write_durable(&self.dir, &source)
        } else if self.cluster {
            new::write_cluster(&self.dir, &source)
        } else {
            new::write(&self.dir, &source)
        };
        print(written.map_err(|error| Failure::of(error.is_of_input(), error))?)
    }
}

/// Print a completion script for a shell
#[derive(Args)]
#[command(after_help = "Example:\n  source <(treewarden completions bash)")]
pub(crate) struct Completions {
    /// The shell
    shell: Shell,
}

impl Completions {
    pub(super) fn run(self) -> Result<(), Failure> {
        // The generator panics if a write fails, so it writes to memory.
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut definition(), "treewarden", &mut script);
        print(script)
    }
}

/// Print the man page, or write the pages of all commands
#[derive(Args)]
#[command(after_help = "Example:\n  treewarden man --dir ~/.local/share/man/man1")]
pub(crate) struct Man {
    /// Write one page per command into this directory
    #[arg(long)]
    dir: Option<PathBuf>,
}

impl Man {
    pub(super) fn run(self) -> Result<(), Failure> {
        let Some(dir) = self.dir else {
            let mut page = Vec::new();
            let rendered = clap_mangen::Man::new(definition()).render(&mut page);
            rendered.map_err(Failure::output)?;
            return print(page);
        };
        let written =
            fs::create_dir_all(&dir).and_then(|()| clap_mangen::generate_to(definition(), &dir));
        written.map_err(|error| {
            Failure::new(
                FAILED,
                format_args!("cannot write to {}: {error}", dir.display()),
            )
        })
    }
}
