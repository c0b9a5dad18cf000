//! `treewarden backup` and `treewarden restore`: backups of a whole service.
//!
//! The service writes its backups itself, and restores one when it starts. The other subcommands
//! only read the directory of the backups.

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, UNIX_EPOCH};

use serde_json::json;
use treewarden_operate::api_client::{self as client, ADDR};
use treewarden_persistence::backup::Utc;
use treewarden_persistence::backup::service::{Archive, ServiceBackup, ServiceBackupError};

use crate::act::{self, ActError, data};
use crate::command::{ADDRESS_HELP, address};
use crate::escape;
use crate::store::text::{duration, size};

const POLL_EVERY: Duration = Duration::from_millis(200);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// How often progress is printed if the standard error is not a terminal.
const LOG_EVERY: Duration = Duration::from_secs(10);

/// Back up a running service, or inspect its backups
///
/// Without a subcommand, the node at --at takes one consistent backup of the whole
/// service, and the command waits for it. The node writes to the directory in its
/// setting backup_dir. Only exit code 0 means that the backup has finished.
#[derive(clap::Args)]
#[command(verbatim_doc_comment, after_help = ADDRESS_HELP, args_conflicts_with_subcommands = true)]
pub(crate) struct BackupArgs {
    #[command(subcommand)]
    command: Option<Command>,
    /// The address of the dashboard of any node
    #[arg(long, value_name = "ADDR", default_value = ADDR, value_parser = address)]
    at: String,
    /// Copy everything, instead of building on the last backup
    #[arg(long)]
    full: bool,
    /// The name of the app or sharding, if the process has several
    #[arg(long, value_name = "NAME")]
    service: Option<String>,
}

#[derive(clap::Subcommand)]
enum Command {
    /// List the finished backups in a directory
    List {
        /// The directory of the backups, or s3://BUCKET/PREFIX
        backups: PathBuf,
    },
    /// Read a backup and verify its checksums
    Verify(Selection),
    /// Restore a backup into a temporary directory, and compare the result
    Drill {
        #[command(flatten)]
        backup: Selection,
        /// Where to put the temporary directory [default: the system's]
        #[arg(long, value_name = "DIR")]
        scratch: Option<PathBuf>,
    },
}

#[derive(clap::Args)]
struct Selection {
    /// The directory of the backups, or s3://BUCKET/PREFIX
    backups: PathBuf,
    /// The ID of the backup [default: the newest]
    #[arg(long, value_name = "ID")]
    id: Option<String>,
}

/// Make an app start with the data of a backup
///
/// The command verifies the backup, and records it in new data directories. Then
/// start the app with those, as one process or as a cluster, with or without
/// PostgreSQL. It restores the data before it becomes ready, and must be able to
/// read BACKUPS at the same path. Existing data is never overwritten.
#[derive(clap::Args)]
#[command(verbatim_doc_comment)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    backup: Selection,
    /// The app's setting data_dir, which must be new or empty; one for each local node
    #[arg(required = true, value_name = "DATA_DIR")]
    data_dirs: Vec<PathBuf>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error(transparent)]
    Act(#[from] ActError),
    #[error(transparent)]
    Backup(#[from] ServiceBackupError),
    #[error("the backup has failed: {0}")]
    Failed(String),
    #[error(
        "lost contact with the node ({0}); `treewarden backup list` shows whether the backup has finished"
    )]
    Lost(String),
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl Error {
    pub(crate) fn is_of_input(&self) -> bool {
        match self {
            Self::Act(error) => error.is_usage(),
            Self::Backup(error) => error.is_of_input(),
            Self::Failed(_) | Self::Lost(_) | Self::Io(_) => false,
        }
    }
}

fn block_on(work: impl Future<Output = Result<(), Error>>) -> Result<(), Error> {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_all().build()?.block_on(work)
}

impl BackupArgs {
    pub(crate) fn run(&self, out: &mut dyn Write) -> Result<(), Error> {
        match &self.command {
            None => self.take(out),
            Some(Command::List { backups }) => block_on(list(backups, out)),
            Some(Command::Verify(backup)) => block_on(async { backup.verify(out).await.map(drop) }),
            Some(Command::Drill { backup, scratch }) => {
                block_on(backup.drill(scratch.as_deref(), out))
            }
        }
    }

    /// Starts a backup on the node, and polls its progress until it has finished.
    fn take(&self, out: &mut dyn Write) -> Result<(), Error> {
        // Each service offers its actions at `backup/NAME`. Exactly one must be selected.
        let mut services = act::subjects(&self.at, "backup/", "start")?;
        let all = escape::line(&services.join(", ")).to_string();
        services.retain(|name| self.service.as_ref().is_none_or(|wanted| wanted == name));
        let [service] = &services[..] else {
            return Err(ActError::Usage(if all.is_empty() {
                "the service has no app, and no sharding that is set up for backups; for \
                         a single store, use `treewarden store backup`"
                    .into()
            } else {
                format!("choose one of these with --service: {all}")
            })
            .into());
        };

        let path = format!("backup/{service}");
        let by = act::user_or("treewarden backup");
        let act = |verb: &str, value: &str| {
            let order = json!({ "path": path, "verb": verb, "value": value, "by": by }).to_string();
            let response = client::request(&self.at, "/api/actions", Some(&order), REQUEST_TIMEOUT);
            let response = response.map_err(|error| Error::Lost(error.to_string()))?;
            data::of(&response).map_err(Error::Failed)
        };

        let started = Instant::now();
        let mut line = ProgressLine::new();
        let kind = if self.full { "full" } else { "incremental" };
        let reply = act("start.json", kind)?;
        let run = reply["run"].as_str().unwrap_or_default();

        loop {
            // A failed backup is an error of the action.
            let progress = act("progress.json", run)?;
            let text = data::shown(&progress["text"]);
            let copied = size(progress["bytes"].as_u64().unwrap_or_default());
            if progress["is_done"] == true {
                // This erases the progress line before the result is printed.
                drop(line);
                let took = duration(started.elapsed());
                let journals = &progress["journals"];
                writeln!(out, "{text} in {}", data::shown(&progress["dir"]))?;
                return Ok(writeln!(
                    out,
                    "copied {copied} in {took}; journals: {journals}"
                )?);
            }

            if progress["parts"] == 0 {
                line.show(|| "waiting for all ranges".into());
            } else {
                line.show(|| format!("{text}, {copied}"));
            }
            std::thread::sleep(POLL_EVERY);
        }
    }
}

async fn list(dir: &Path, out: &mut dyn Write) -> Result<(), Error> {
    let archive = Archive::at(dir);
    let ids = archive.list().await?;
    let mut outcome = Ok(());
    if ids.is_empty() {
        archive.open(None).await?;
    }
    for id in ids {
        match archive.info(&id).await {
            Ok(info) => {
                let kind = if info.is_full { "full" } else { "incremental" };
                let size = size(info.bytes);
                let journals = info.journals;
                writeln!(out, "{id}  {kind:<11}  {size:>10}  journals: {journals}")?;
            }
            Err(error) => {
                writeln!(out, "{id}  unreadable")?;
                outcome = Err(error.into());
            }
        }
    }
    outcome
}

impl Selection {
    async fn open(&self, out: &mut dyn Write) -> Result<ServiceBackup, Error> {
        let archive = Archive::at_absolute(&self.backups)?;
        let backup = archive.open(self.id.as_deref()).await?;
        let info = backup.info();
        let since_epoch = info.started.duration_since(UNIX_EPOCH).unwrap_or_default();
        let service = &info.service;
        let started = Utc(since_epoch.as_millis() as u64);
        let age = duration(info.started.elapsed().unwrap_or_default());
        writeln!(out, "backup    {} of {service:?}", info.id)?;
        writeln!(out, "taken     {started} ({age} ago)")?;
        writeln!(
            out,
            "contents  journals: {}, events: {}",
            info.journals, info.events
        )?;
        Ok(backup)
    }

    async fn verify(&self, out: &mut dyn Write) -> Result<ServiceBackup, Error> {
        let backup = self.open(out).await?;
        let all = size(backup.size());
        let mut line = ProgressLine::new();
        let progress = |bytes| line.show(|| format!("verified {} of {all}", size(bytes)));
        backup.verify(progress).await?;
        drop(line);
        writeln!(out, "verified  {all} without damage")?;
        Ok(backup)
    }

    async fn drill(&self, scratch: Option<&Path>, out: &mut dyn Write) -> Result<(), Error> {
        let backup = self.open(out).await?;
        let parent = scratch.map_or_else(std::env::temp_dir, Path::to_owned);
        let scratch = tempfile::tempdir_in(parent)?;
        let started = Instant::now();
        let mut line = ProgressLine::new();
        let progress = |done, all| line.show(|| format!("restored {done} of {all} ranges"));
        backup
            .drill(&scratch.path().join("store"), progress)
            .await?;
        drop(line);
        let all = size(backup.size());
        let took = duration(started.elapsed());
        Ok(writeln!(
            out,
            "restored  {all} and read it again in {took}"
        )?)
    }
}

impl RestoreArgs {
    pub(crate) fn run(&self, out: &mut dyn Write) -> Result<(), Error> {
        block_on(async {
            let source = self.backup.verify(out).await?.source();
            for dir in &self.data_dirs {
                source.request_in(dir)?;
                writeln!(out, "prepared  {}", dir.display())?;
            }
            let next =
                "start the app with this data_dir; the restore has finished when it is ready";
            Ok(writeln!(out, "{next}")?)
        })
    }
}

/// Progress on the standard error. A terminal shows one line, which is removed on drop.
struct ProgressLine {
    is_terminal: bool,
    shown_at: Instant,
}

impl ProgressLine {
    fn new() -> Self {
        Self {
            is_terminal: io::stderr().is_terminal(),
            shown_at: Instant::now(),
        }
    }

    fn show(&mut self, text: impl FnOnce() -> String) {
        let (every, start, end) = if self.is_terminal {
            (POLL_EVERY, "\r\x1b[K", "")
        } else {
            (LOG_EVERY, "", "\n")
        };
        if self.shown_at.elapsed() >= every {
            self.shown_at = Instant::now();
            // A failed write only loses the progress.
            let _ = write!(io::stderr(), "{start}{}{end}", text());
        }
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        if self.is_terminal {
            let _ = write!(io::stderr(), "\r\x1b[K");
        }
    }
}
