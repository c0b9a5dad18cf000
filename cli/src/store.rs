//! `treewarden store`: looks at the durable state of a service, checks it, backs it up and restores it.
//!
//! | file | subject |
//! |---|---|
//! | `order` | what was asked for, from the arguments |
//! | `place` | where a store is: in a directory, or in PostgreSQL |
//! | `report` | what was found out, for people and for programs |
//! | `dump` | the events of a store |
//! | `text` | text of users, sizes and durations, as a terminal can show them |
//! | `progress` | how far it has come |
//!
//! Whatever a command says of a store, it only reads it: also one that is damaged, and one that a running process writes.

mod dump;
mod order;
mod place;
mod progress;
mod report;
mod text;

use std::ffi::OsStr;
use std::fmt;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use treewarden_persistence::backup::{Backup, BackupError};

use self::order::{Order, Verb};
use self::place::{StoreLocation, is_address};
use self::progress::Shown;

/// What `treewarden store --help` says.
pub const HELP: &str = "\
treewarden store: the durable state of a service, and its backups. DIR is the directory of a store, or the address of one
in PostgreSQL. Commands that look at a store only read it, also while a process writes it.

  treewarden store info DIR          what there is: identity, size, times; also of a backup
  treewarden store check DIR         reads everything, and names what is damaged; also in a backup
  treewarden store dump DIR          prints the events, as far as they are whole
    --journal NAME   only of this journal; with several, of each
    --from N         from this sequence on
    --limit N        at most so many events

  treewarden store backup DIR BACKUP     copies to the directory BACKUP what is new; the service may run
  treewarden store restore BACKUP DIR    writes a store into DIR, which has to be new or empty
    --to MOMENT      newest (default), a time with its zone as 2026-12-21T03:15:00Z, or a position: what was written before it
  treewarden store drill BACKUP          restores into a temporary directory, reads everything, removes it, and says how
                                         long it took
    --live DIR       compares with the store, and says what the backup has not
    --scratch DIR    where to restore, a directory that does not exist (default: one in that for temporary files)

  --json             one JSON object for each answer, or each event
  --schema NAME      where in PostgreSQL the store is (default: treewarden)

A store in PostgreSQL is given as postgres://user@host/database. Put its password into the environment, as PGPASSWORD: other
users of the machine can read arguments. BACKUP is always a directory.

Exit codes: 0 all is well; 1 a problem was found, or something failed on the way; 2 what was asked for makes no sense, or
cannot be read.
";

/// How a command ended that was carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// All is well.
    Fine,
    /// It has found problems, and said which.
    WithProblems,
}

/// Why a command was not carried out.
#[derive(Debug)]
#[non_exhaustive]
pub enum StoreError {
    /// What was asked for makes no sense.
    Usage(String),
    /// A directory of the command cannot be used.
    Directory {
        /// Which.
        path: PathBuf,
        /// Why.
        what: String,
    },
    /// It was begun, and not finished.
    Backup {
        /// What it was about.
        path: PathBuf,
        /// Why.
        source: BackupError,
    },
    /// The answer cannot be written.
    Output(io::Error),
}

impl StoreError {
    /// Whether the help says how to do better.
    #[must_use]
    pub fn is_usage(&self) -> bool {
        matches!(self, Self::Usage(_))
    }

    /// See [`HELP`].
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Usage(_) | Self::Directory { .. } => 2,
            Self::Backup { source, .. } if source.is_of_input() => 2,
            Self::Backup { .. } | Self::Output(_) => 1,
        }
    }
}

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Usage(what) => f.write_str(what),
            Self::Directory { path, what } => write!(f, "{}: {what}", path.display()),
            Self::Backup { path, source } => write!(f, "{}: {source}", path.display()),
            Self::Output(error) => write!(f, "cannot write what there is to say: {error}"),
        }
    }
}

impl std::error::Error for StoreError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Backup { source, .. } => Some(source),
            Self::Output(source) => Some(source),
            Self::Usage(_) | Self::Directory { .. } => None,
        }
    }
}

impl From<lexopt::Error> for StoreError {
    fn from(error: lexopt::Error) -> Self {
        use lexopt::Error::{NonUnicodeValue, ParsingFailed, UnexpectedArgument, UnexpectedValue};
        let value = match &error {
            UnexpectedArgument(value) | UnexpectedValue { value, .. } | NonUnicodeValue(value) => {
                value.as_os_str()
            }
            ParsingFailed { value, .. } => value.as_ref(),
            _ => OsStr::new(""),
        };
        Self::Usage(match is_address(value) {
            true => "there is an address where none belongs".into(),
            false => error.to_string(),
        })
    }
}

impl From<io::Error> for StoreError {
    fn from(error: io::Error) -> Self {
        Self::Output(error)
    }
}

/// Carries out what the arguments after `store` say, and writes the answer to `out`.
///
/// # Errors
///
/// See [`StoreError`].
pub fn run(args: lexopt::Parser, out: &mut dyn Write) -> Result<Ended, StoreError> {
    let Order { verb, json } = match order::parse(args)? {
        Some(order) => order,
        None => {
            out.write_all(HELP.as_bytes())?;
            return Ok(Ended::Fine);
        }
    };
    let answer = match verb {
        Verb::Info { place } => info(&place)?,
        Verb::Check { place } => check(&place)?,
        Verb::Dump { place, wanted } => {
            let look = place.files()?.look();
            let look = look.map_err(about(place.shown()))?;
            return dump::write(&look, &wanted, json, out);
        }
        Verb::Backup { place, backup } => {
            let mut files = place.files()?;
            must_be_apart(place.shown(), &backup)?;
            let shown = Shown::new("copied");
            let to = Backup::at(&backup).on_progress(shown.teller());
            let made = files.backup(to);
            shown.end();
            let subject = match &made {
                Err(BackupError::NoStore | BackupError::Internal | BackupError::Open(_)) => {
                    place.shown()
                }
                _ => &backup,
            };
            report::backup(&made.map_err(about(subject))?)
        }
        Verb::Restore {
            backup,
            place,
            moment,
        } => {
            must_exist(&backup)?;
            let shown = Shown::new("restored");
            let from = Backup::at(&backup).on_progress(shown.teller());
            let restored = place.restore(from, moment);
            shown.end();
            report::restore(&restored?.map_err(about(&backup))?, place.shown())
        }
        Verb::Drill {
            backup,
            live,
            scratch,
        } => {
            must_exist(&backup)?;
            let mut live = live.map(|live| live.files()).transpose()?;
            let scratch = scratch.unwrap_or_else(|| {
                std::env::temp_dir().join(format!("treewarden-drill-{}", std::process::id()))
            });
            if scratch.exists() {
                let what = "it exists; a drill removes what it has restored, so it needs a directory of its own";
                return Err(directory_error(&scratch, what));
            }
            let shown = Shown::new("restored");
            let mut from = Backup::at(&backup).on_progress(shown.teller());
            let drill = from.drill(&scratch, live.as_mut());
            shown.end();
            report::drill(&drill.map_err(about(&backup))?)
        }
    };
    let text = match json {
        true => text::json(&answer.json) + "\n",
        false => answer.text,
    };
    out.write_all(text.as_bytes())?;
    out.flush()?;
    Ok(answer.ended)
}

fn info(place: &StoreLocation) -> Result<report::Answer, StoreError> {
    let mut files = place.files()?;
    match place.backup().map(|mut backup| backup.info()) {
        Some(Ok(info)) => return Ok(report::info_of_backup(&info)),
        None | Some(Err(BackupError::NoBackup)) => {}
        Some(Err(error)) => return Err(about(place.shown())(error)),
    }
    let look = files.look();
    Ok(report::info(&look.map_err(about(place.shown()))?))
}

fn check(place: &StoreLocation) -> Result<report::Answer, StoreError> {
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

fn must_be_empty(directory: &Path) -> Result<(), StoreError> {
    match std::fs::read_dir(directory).map(|mut entries| entries.next()) {
        Ok(None) => Ok(()),
        Ok(Some(_)) => {
            let what = "it has files already, and nothing is ever overwritten: choose a directory that is new or empty";
            Err(directory_error(directory, what))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(directory_error(directory, error.to_string())),
    }
}

/// A backup in the store's own directory would be neither.
fn must_be_apart(directory: &Path, backup: &Path) -> Result<(), StoreError> {
    let same = |a: &Path, b: &Path| matches!((a.canonicalize(), b.canonicalize()), (Ok(a), Ok(b)) if a == b);
    match same(directory, backup) {
        true => Err(directory_error(
            backup,
            "this is the store itself; choose a directory on another disk",
        )),
        false => Ok(()),
    }
}
