//! Records which app, node and deployment a data directory belongs to.
//!
//! The deployments lay out their data differently, so another one would find no entities and start
//! empty. The record is written once the deployment has opened its data, so that a first start with
//! wrong settings leaves nothing to clean up.

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use treewarden_base::env::fs::{self, File};
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::text;

use super::{AppError, NEWEST, OLDEST};

const FILE: &str = "app.json";
/// The subdirectories of the single store, of the Raft store and of the volumes.
pub(crate) const STORE: &str = "store";
pub(crate) const CONSENSUS: &str = "consensus";
pub(crate) const VOLUMES: &str = "volumes";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Mode {
    Directory,
    Postgres,
    Cluster,
    ClusterOnPostgres,
}

impl Mode {
    /// Describes the problem with data that another deployment has written.
    pub(crate) fn conflict_with(self, found: Self) -> String {
        format!(
            "was written by {}, but the settings select {}; correct the settings, or move the data \
             with a backup and a restore",
            found.describe(),
            self.describe()
        )
    }

    fn describe(self) -> &'static str {
        match self {
            Self::Directory => "one process with a directory (no database_url and no node_file)",
            Self::Postgres => "one process on PostgreSQL (database_url and no node_file)",
            Self::Cluster => "a cluster with volumes (node_file and no database_url)",
            Self::ClusterOnPostgres => {
                "a cluster on PostgreSQL (database_url, and cluster or node_file)"
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    /// The format level of the service.
    format: u32,
    app: String,
    mode: Mode,
    node: Option<String>,
}

/// A data directory that is new, or belongs to this app, node and deployment.
#[derive(Clone, Debug)]
pub(crate) struct DataDir {
    pub(crate) path: PathBuf,
    record: Record,
}

impl DataDir {
    /// Checks the directory without changing it.
    pub(crate) fn check(
        path: PathBuf,
        app: &str,
        mode: Mode,
        node: Option<&str>,
    ) -> Result<Self, AppError> {
        let record = Record {
            format: OLDEST,
            app: app.to_owned(),
            mode,
            node: node.map(str::to_owned),
        };
        let dir = Self { path, record };
        match dir.read()? {
            Some(found) => dir.compare(&found)?,
            None => dir.check_unrecorded()?,
        }
        Ok(dir)
    }

    pub(crate) fn record_file(&self) -> PathBuf {
        self.path.join(FILE)
    }

    fn read(&self) -> Result<Option<Record>, AppError> {
        let path = self.record_file();
        let text = match text::read(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(AppError::Io { path, error }),
        };
        let problem = match serde_json::from_str::<Record>(&text) {
            Ok(record) if (OLDEST..=NEWEST).contains(&record.format) => return Ok(Some(record)),
            Ok(record) => format!("has format {}; use a newer release", record.format),
            Err(error) => format!(
                "is damaged: {error}; if the settings are those of the last start, delete this file"
            ),
        };
        Err(AppError::OtherData(format!("{} {problem}", path.display())))
    }

    fn compare(&self, found: &Record) -> Result<(), AppError> {
        let own = &self.record;
        if found.app != own.app {
            return Err(self.refuse(format_args!(
                "belongs to the app {:?}, not {:?}; set another data_dir",
                found.app, own.app
            )));
        }
        if found.mode != own.mode {
            return Err(self.other_mode(found.mode));
        }
        if let (Some(found), Some(own)) = (&found.node, &own.node)
            && found != own
        {
            return Err(self.refuse(format_args!(
                "belongs to the node {found:?}, not {own:?}; each node needs its own data_dir"
            )));
        }
        // A node gets lost data back from its peers, but a single process has the only copy.
        if own.mode == Mode::Directory && !self.has_files_in(STORE) {
            return Err(self.refuse(format_args!(
                "has lost its store; restore a backup into a new data_dir with `treewarden \
                 restore`, or delete {FILE} to start with no entities"
            )));
        }
        Ok(())
    }

    /// Infers the deployment from the subdirectories, for a directory without a record.
    fn check_unrecorded(&self) -> Result<(), AppError> {
        let mode = self.record.mode;
        let is_cluster = matches!(mode, Mode::Cluster | Mode::ClusterOnPostgres);
        if self.has_files_in(STORE) && mode != Mode::Directory {
            return Err(self.other_mode(Mode::Directory));
        }
        if self.has_files_in(VOLUMES) && mode != Mode::Cluster {
            return Err(self.other_mode(Mode::Cluster));
        }
        if self.has_files_in(CONSENSUS) && !is_cluster {
            return Err(self.other_mode(Mode::ClusterOnPostgres));
        }
        let mut entries = fs::read_dir(&self.path).into_iter().flatten().flatten();
        if entries.any(|entry| entry.file_name().to_string_lossy().starts_with("log-0")) {
            return Err(self.refuse(format_args!(
                "is itself a store; to use it in an app, move its files to {STORE}/"
            )));
        }
        Ok(())
    }

    /// Returns whether the store of a single process has files.
    pub(crate) async fn has_store(&self) -> Result<bool, AppError> {
        let dir = self.clone();
        let found = spawn_blocking(move || dir.has_files_in(STORE)).await;
        found.map_err(|error| AppError::Io {
            path: self.path.clone(),
            error: io::Error::other(error),
        })
    }

    fn has_files_in(&self, subdirectory: &str) -> bool {
        match fs::read_dir(self.path.join(subdirectory)) {
            Ok(mut entries) => entries.next().is_some(),
            // Any other error is reported by the component that opens the subdirectory.
            Err(error) => error.kind() != io::ErrorKind::NotFound,
        }
    }

    fn other_mode(&self, found: Mode) -> AppError {
        self.refuse(format_args!("{}", self.record.mode.conflict_with(found)))
    }

    fn refuse(&self, problem: std::fmt::Arguments<'_>) -> AppError {
        let path = self.path.display();
        AppError::OtherData(format!("the data directory {path} {problem}"))
    }

    /// Writes the record durably, unless it exists.
    pub(crate) async fn record(&self) -> Result<(), AppError> {
        let dir = self.clone();
        let path = self.record_file();
        let write_once = move || {
            if fs::exists(&dir.record_file()) {
                return Ok(());
            }
            write(&dir.path, &dir.record)
        };
        let written = spawn_blocking(write_once).await;
        let written = written.unwrap_or_else(|error| Err(io::Error::other(error)));
        written.map_err(|error| AppError::Io { path, error })
    }
}

/// Raises the level in the record of a directory. A program that does not know that level then
/// refuses to start in it.
pub(crate) async fn record_level(dir: PathBuf, format: u32) -> io::Result<()> {
    let raise = move || {
        let record: Record = serde_json::from_str(&text::read(&dir.join(FILE))?)?;
        if record.format < format {
            write(&dir, &Record { format, ..record })
        } else {
            Ok(())
        }
    };
    spawn_blocking(raise).await.map_err(io::Error::other)?
}

fn write(dir: &Path, record: &Record) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    let temporary = dir.join(format!("{FILE}.new"));
    let mut file = File::create(&temporary)?;
    writeln!(file, "{}", serde_json::to_string_pretty(record)?)?;
    file.sync_all()?;
    fs::rename(temporary, dir.join(FILE))?;
    #[cfg(unix)]
    File::open(dir)?.sync_all()?;
    Ok(())
}
