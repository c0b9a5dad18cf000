//! `treewarden store`: inspects, verifies, backs up and restores stores.
//!
//! Except for `migrate` and `take-over`, the commands only read an existing store, so it may be
//! damaged or in use by a running service.

mod args;
mod dump;
mod place;
mod progress;
mod report;
mod schemas;
mod targets;
pub(crate) mod text;

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use treewarden_persistence::backup::{Backup, BackupError, Moment};

pub(crate) use self::args::Args;
use self::args::Verb;
use self::place::StoreLocation;
use self::progress::Shown;

/// The notes at the end of `treewarden store --help`.
pub(crate) const HELP: &str = "\
Except for migrate and take-over, the commands only read an existing store, so its
service may be running.

A store is a directory, or a URL such as postgres://user@host/database. Put the
password in PGPASSWORD, because other users can read a command's arguments. A backup
is always a directory.

Examples:
  treewarden store check data
  treewarden store backup data /mnt/backup/orders
  treewarden store restore /mnt/backup/orders restored --to 2026-12-21T03:15:00Z
  treewarden store drill /mnt/backup/orders --live data
  treewarden store info postgres://app@db/shop --schema shop --name ranges/17

Exit codes:
  0  Success
  1  A problem was found, or the command failed
  2  The arguments are invalid, or there is no store or backup to read";

/// The result of a command that ran to completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ended {
    /// The command succeeded and found no problems.
    Fine,
    /// The command found problems, and printed them.
    WithProblems,
}

/// The reason why a command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    /// The arguments are invalid.
    #[error("{0}")]
    Usage(String),
    /// A directory cannot be used.
    #[error("{}: {what}", path.display())]
    Directory {
        /// The directory's path.
        path: PathBuf,
        /// The cause and the remedy.
        what: String,
    },
    /// Reading, backing up or restoring failed.
    #[error("{}: {source}", path.display())]
    Backup {
        /// The store or backup that the error is about.
        path: PathBuf,
        /// The cause.
        source: BackupError,
    },
    /// The output cannot be written.
    #[error("failed to write to stdout: {0}")]
    Output(#[from] io::Error),
}

impl StoreError {
    /// Returns the exit code of the command, as described in [`HELP`].
    #[must_use]
    pub(crate) fn exit_code(&self) -> u8 {
        match self {
            Self::Usage(_) | Self::Directory { .. } => 2,
            Self::Backup { source, .. } if source.is_of_input() => 2,
            Self::Backup { .. } | Self::Output(_) => 1,
        }
    }
}

/// Runs a parsed subcommand, and writes its result as text or JSON.
///
/// `--schema` and `--name` select a store within a PostgreSQL database. They are accepted with
/// every subcommand, so the combinations that make no sense are rejected here.
pub(crate) fn execute(args: Args, out: &mut dyn Write) -> Result<Ended, StoreError> {
    let Args {
        verb,
        json,
        schema,
        name,
    } = args;
    let locate = |store| StoreLocation::new(store, schema.as_deref(), name.as_deref());

    let answer = match verb {
        Verb::List { .. } | Verb::Schema { .. } | Verb::Migrate { .. } | Verb::TakeOver { .. }
            if name.is_some() =>
        {
            let what = "this command applies to a whole schema, so it takes no --name";
            return Err(StoreError::Usage(what.into()));
        }
        Verb::List { url } => schemas::list(&locate(url)?)?,
        // These options select the SQL for the targets of an app, such as an inbox or read models,
        // instead of that for its stores.
        Verb::Schema { role, objects, .. } if objects.inbox || objects.has_cursors() => {
            targets::sql(schema.as_deref(), role.as_deref(), &objects)?
        }
        Verb::Schema {
            role,
            upgrade,
            replicas,
            ..
        } => schemas::sql(schema.as_deref(), role.as_deref(), upgrade, replicas)?,
        Verb::Migrate { all: true, .. } if schema.is_some() => {
            return Err(StoreError::Usage("give either --all or --schema".into()));
        }
        // Like `dump` below, this writes its output as it proceeds.
        Verb::Migrate { url, all } => return schemas::migrate(&locate(url)?, all, json, out),
        Verb::TakeOver {
            url,
            app,
            target: true,
            ..
        } => {
            let (url, schema) = place::with_schema(url, schema.clone());
            targets::take_over(&url.to_string_lossy(), schema.as_deref(), &app)?
        }
        Verb::TakeOver {
            url, app, cluster, ..
        } => {
            let (url, schema) = place::with_schema(url, schema.clone());
            // This is the schema that an app uses by default.
            let schema = schema.unwrap_or_else(|| app.replace('-', "_"));
            let place = StoreLocation::new(url, Some(&schema), None)?;
            schemas::take_over(&place, &app, cluster.as_deref())?
        }

        Verb::Info { store } => info(&locate(store)?)?,
        Verb::Check { store } => check(&locate(store)?)?,
        Verb::Dump { store, wanted } => {
            let place = locate(store)?;
            let look = place.files()?.view();
            let look = look.map_err(about(place.shown()))?;
            return dump::write(&look, &wanted, json, out);
        }
        Verb::Backup { store, backup } => back_up(&locate(store)?, &backup)?,
        Verb::Restore { backup, store, to } => restore(&backup, &locate(store)?, to)?,
        Verb::Drill { live: None, .. } if schema.is_some() || name.is_some() => {
            let what = "--schema and --name apply to the store of --live, but there is no --live";
            return Err(StoreError::Usage(what.into()));
        }
        Verb::Drill {
            backup,
            live,
            scratch,
        } => drill(&backup, live.map(locate).transpose()?, scratch)?,
    };

    let text = if json {
        text::json(&answer.json) + "\n"
    } else {
        answer.text
    };
    out.write_all(text.as_bytes())?;
    out.flush()?;
    Ok(answer.ended)
}

fn back_up(place: &StoreLocation, backup: &Path) -> Result<report::Answer, StoreError> {
    let mut files = place.files()?;
    must_be_apart(place.shown(), backup)?;
    let shown = Shown::new("copied");
    let made = files.backup(Backup::at(backup).on_progress(shown.teller()));
    shown.end();
    let subject = match &made {
        Err(BackupError::NoStore | BackupError::Internal | BackupError::Open(_)) => place.shown(),
        _ => backup,
    };
    Ok(report::backup(&made.map_err(about(subject))?))
}

fn restore(backup: &Path, place: &StoreLocation, to: Moment) -> Result<report::Answer, StoreError> {
    must_exist(backup)?;
    let shown = Shown::new("restored");
    let restored = place.restore(Backup::at(backup).on_progress(shown.teller()), to);
    shown.end();
    let restored = restored?;
    let subject = match &restored {
        Err(BackupError::NotEmpty { .. } | BackupError::Store(_)) => place.shown(),
        _ => backup,
    };
    Ok(report::restore(
        &restored.map_err(about(subject))?,
        place.shown(),
    ))
}

fn drill(
    backup: &Path,
    live: Option<StoreLocation>,
    scratch: Option<PathBuf>,
) -> Result<report::Answer, StoreError> {
    must_exist(backup)?;
    let mut live = live.map(|live| live.files()).transpose()?;
    let temporary;
    let scratch = match scratch {
        Some(scratch) if scratch.exists() => {
            let what = "it already exists; a drill deletes its directory, so choose a new one";
            return Err(directory_error(&scratch, what));
        }
        Some(scratch) => scratch,
        None => {
            temporary = private_directory()?;
            temporary.path().join("store")
        }
    };
    let shown = Shown::new("restored");
    let mut from = Backup::at(backup).on_progress(shown.teller());
    let drill = from.drill(&scratch, live.as_mut());
    shown.end();
    Ok(report::drill(&drill.map_err(about(backup))?))
}

/// Creates a temporary directory that only its owner can enter, even if the command is killed.
fn private_directory() -> Result<tempfile::TempDir, StoreError> {
    let mut builder = tempfile::Builder::new();
    builder.prefix("treewarden-drill-");
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
    builder.tempdir().map_err(|error| {
        let what = format!("{error}; choose another directory with --scratch");
        directory_error(&std::env::temp_dir(), what)
    })
}

fn info(place: &StoreLocation) -> Result<report::Answer, StoreError> {
    let mut files = place.files()?;
    match place.backup().map(|mut backup| backup.info()) {
        Some(Ok(info)) => return Ok(report::info_of_backup(&info)),
        None | Some(Err(BackupError::NoBackup)) => {}
        Some(Err(error)) => return Err(about(place.shown())(error)),
    }
    let look = files.view();
    Ok(report::info(&look.map_err(about(place.shown()))?))
}

fn check(place: &StoreLocation) -> Result<report::Answer, StoreError> {
    if let StoreLocation::Postgres { .. } = place {
        let checked = place
            .postgres()?
            .check_rows_blocking()
            .map_err(BackupError::Store);
        if let Some(checked) = checked.map_err(about(place.shown()))? {
            return Ok(report::check_of_rows(&checked));
        }
    }
    let mut files = place.files()?;
    let shown = Shown::new("checked");
    let backup = place.backup();
    let checked = backup.map(|backup| backup.on_progress(shown.teller()).check());
    let (checked, is_backup) = match checked {
        None | Some(Err(BackupError::NoBackup)) => (files.check(&mut shown.teller()), false),
        Some(checked) => (checked, true),
    };
    shown.end();
    let checked = checked.map_err(about(place.shown()))?;
    Ok(report::check(&checked, is_backup))
}

fn about(path: &Path) -> impl FnOnce(BackupError) -> StoreError {
    let path = path.to_owned();
    |source| StoreError::Backup { path, source }
}

fn directory_error(path: &Path, what: impl Into<String>) -> StoreError {
    StoreError::Directory {
        path: path.to_owned(),
        what: what.into(),
    }
}

fn must_exist(directory: &Path) -> Result<(), StoreError> {
    match std::fs::read_dir(directory) {
        Ok(_) => Ok(()),
        Err(error) => Err(directory_error(directory, error.to_string())),
    }
}

/// The restore itself refuses to overwrite a store, and ignores unrelated files.
fn must_be_directory_or_new(directory: &Path) -> Result<(), StoreError> {
    match std::fs::read_dir(directory) {
        Ok(_) => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(directory_error(directory, error.to_string())),
    }
}

/// Rejects a backup into the store's own directory.
fn must_be_apart(directory: &Path, backup: &Path) -> Result<(), StoreError> {
    let same = |a: &Path, b: &Path| matches!((a.canonicalize(), b.canonicalize()), (Ok(a), Ok(b)) if a == b);
    if same(directory, backup) {
        Err(directory_error(
            backup,
            "this is the store itself; choose a directory on another disk",
        ))
    } else {
        Ok(())
    }
}
