//! The systems under test. Those in this program and those in `benches/store-peers` run the same
//! jobs.

mod plain_file;
mod postgres;
mod store_peers;
mod treewarden;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use self::plain_file::PlainFile;
use self::postgres::Server;
use crate::group;
use crate::load::{self, Figure, Job, Outcome, Task};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum System {
    /// The baseline: a preallocated file.
    File,
    /// The baseline for stores that do not overwrite their data: a growing file.
    GrowingFile,
    Treewarden,
    Redb,
    Fjall,
    Sqlite,
    Postgres,
}

impl System {
    pub(crate) const ALL: [Self; 7] = [
        Self::File,
        Self::GrowingFile,
        Self::Treewarden,
        Self::Redb,
        Self::Fjall,
        Self::Sqlite,
        Self::Postgres,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::File => "file",
            Self::GrowingFile => "growing-file",
            Self::Treewarden => "treewarden",
            Self::Redb => "redb",
            Self::Fjall => "fjall",
            Self::Sqlite => "sqlite",
            Self::Postgres => "postgres",
        }
    }

    fn is_peer(self) -> bool {
        !matches!(self, Self::File | Self::GrowingFile | Self::Treewarden)
    }
}

/// A system that is ready to be measured.
pub(crate) struct Ready {
    pub(crate) system: System,
    program: PathBuf,
    /// The directory of the system's stores or of its server.
    home: PathBuf,
    _server: Option<Server>,
}

impl Ready {
    /// Builds and starts the system's prerequisites.
    ///
    /// # Errors
    ///
    /// Fails if a prerequisite is missing.
    pub(crate) fn new(system: System, directory: &Path) -> Outcome<Self> {
        let program = if system.is_peer() {
            store_peers::program()?
        } else {
            std::env::current_exe()?
        };
        let home = directory.join(system.name());
        fs::create_dir(&home)?;
        let server = match system {
            System::Postgres => Some(Server::start(&home)?),
            _ => None,
        };
        Ok(Self {
            system,
            program,
            home: server.as_ref().map_or(home, |server| server.socket.clone()),
            _server: server,
        })
    }

    /// Runs one measurement in a new process.
    pub(crate) fn measure(&self, mut job: Job) -> Outcome<Vec<Figure>> {
        let is_loaded = matches!(job.task, Task::Load | Task::Read);
        job.directory = match self.system {
            System::Postgres => self.home.clone(),
            _ if is_loaded => self.home.join("loaded"),
            _ => self.home.join("written"),
        };
        let mut command = Command::new(&self.program);
        command.args(["--job", self.system.name()]);
        command.args(job.to_args()).stderr(Stdio::inherit());
        let output = command.output()?;
        let lines = String::from_utf8(output.stdout)?;
        let figures: Vec<_> = lines.lines().filter_map(load::parse).collect();
        if !output.status.success() || figures.is_empty() {
            return Err(format!("{} has failed in {job:?}", self.system.name()).into());
        }
        if self.system != System::Postgres && !is_loaded {
            fs::remove_dir_all(&job.directory)?;
        }
        Ok(figures)
    }
}

/// Runs a job in this process, for `--job`.
pub(crate) fn run(system: System, job: &Job) -> Outcome<Vec<Figure>> {
    match system {
        System::File => group::measure::<PlainFile<false>>(job),
        System::GrowingFile => group::measure::<PlainFile<true>>(job),
        System::Treewarden => treewarden::measure(job),
        _ => Err("this is a job for store-peers".into()),
    }
}
