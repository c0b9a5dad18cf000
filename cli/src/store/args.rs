//! The arguments of `treewarden store`. The doc comments are the help text.

use std::{ffi::OsString, path::PathBuf};

use clap::{
    Subcommand,
    builder::{OsStringValueParser, TypedValueParser},
};
use treewarden_persistence::backup::{Moment, MomentError};

use super::{HELP, place::is_address};

/// Inspect, verify, back up and restore stores
#[derive(clap::Args)]
#[command(after_help = HELP)]
pub(crate) struct Args {
    #[command(subcommand)]
    pub(super) verb: Verb,
    /// Print one JSON object for each result or event
    #[arg(long, global = true, display_order = 100)]
    pub(super) json: bool,
    /// The PostgreSQL schema of the store [default: treewarden, except for take-over]
    #[arg(long, global = true, value_name = "NAME", display_order = 100)]
    pub(super) schema: Option<String>,
    /// The name of the store in that schema [default: its default store]
    #[arg(long, global = true, value_name = "NAME", display_order = 101)]
    pub(super) name: Option<String>,
}

#[derive(Subcommand)]
pub(super) enum Verb {
    /// Show the identity, size and times of a store or a backup
    Info {
        /// A directory, or a PostgreSQL URL
        store: OsString,
    },
    /// Read a whole store or backup, and report any damage
    Check {
        /// A directory, or a PostgreSQL URL
        store: OsString,
    },
    /// Print the intact events of a store
    Dump {
        /// A directory, or a PostgreSQL URL
        store: OsString,
        #[command(flatten)]
        wanted: Wanted,
    },
    /// Copy what is new in a store to its backup; the service may be running
    Backup {
        /// A directory, or a PostgreSQL URL
        store: OsString,
        /// The backup's directory
        #[arg(value_parser = directory())]
        backup: PathBuf,
    },
    /// Create a store from a backup; nothing is overwritten
    Restore {
        /// The backup's directory
        #[arg(value_parser = directory())]
        backup: PathBuf,
        /// A directory or a PostgreSQL URL that has no store yet
        store: OsString,
        /// A time such as 2026-12-21T03:15:00Z, or a position
        #[arg(long, value_name = "MOMENT", default_value = "newest", value_parser = moment)]
        to: Moment,
    },
    /// Test a backup by restoring and reading a temporary copy, and time it
    Drill {
        /// The backup's directory
        #[arg(value_parser = directory())]
        backup: PathBuf,
        /// Report what this store has that the backup lacks
        #[arg(long, value_name = "STORE")]
        live: Option<OsString>,
        /// Restore into this new directory [default: a temporary directory]
        #[arg(long, value_name = "DIR", value_parser = directory())]
        scratch: Option<PathBuf>,
    },
    /// List the stores of a PostgreSQL schema; an empty line is the default store
    List {
        /// A PostgreSQL URL
        url: OsString,
    },
    /// Print the SQL that creates the tables of a PostgreSQL schema
    Schema {
        /// Also grant this role the privileges that a service needs
        #[arg(long, value_name = "ROLE")]
        role: Option<String>,
        /// Print only the tables for rows and for identical replicas, to add them to an existing schema
        #[arg(long)]
        upgrade: bool,
        /// Print only the tables for identical replicas, to add them to an existing schema
        #[arg(long, conflicts_with = "upgrade")]
        replicas: bool,
        #[command(flatten)]
        objects: TargetObjects,
    },
    /// Convert PostgreSQL tables from format 1 to format 2
    Migrate {
        /// A PostgreSQL URL
        url: OsString,
        /// Convert all schemas of the database that the role can write to
        #[arg(long)]
        all: bool,
    },
    /// Give a PostgreSQL schema to an app, and lock its previous owner out
    ///
    /// Stop the previous owner first. The new owner accepts the stores as they are,
    /// even if they are older than it remembers. The default schema is the app's.
    /// With --target, the default is every schema, and a running owner keeps its objects.
    #[command(verbatim_doc_comment)]
    TakeOver {
        /// A PostgreSQL URL
        url: OsString,
        /// The name of the app
        #[arg(long)]
        app: String,
        /// The name of the app's cluster, or postgres for identical replicas; omit it for a single process
        #[arg(long)]
        cluster: Option<String>,
        /// Free the app's SQL inbox, exports and read models in this database instead of its stores
        #[arg(long, conflicts_with = "cluster")]
        target: bool,
    },
}

#[derive(clap::Args)]
#[group(conflicts_with_all = ["upgrade", "replicas"])]
pub(super) struct TargetObjects {
    /// Print the objects of an SQL inbox instead
    #[arg(long)]
    pub(super) inbox: bool,
    /// Print the table with the cursors of read models instead [default schema: public]
    #[arg(long)]
    pub(super) read_models: bool,
    /// Like --read-models, with the table of this export of states or of a view; repeat it for more
    #[arg(long, value_name = "NAME", requires = "app")]
    pub(super) export: Vec<String>,
    /// Like --export, for an export of events
    #[arg(long, value_name = "NAME", requires = "app")]
    pub(super) export_events: Vec<String>,
    /// The name of the app that has the exports
    #[arg(long)]
    pub(super) app: Option<String>,
}

impl TargetObjects {
    pub(super) fn has_cursors(&self) -> bool {
        self.read_models || !self.export.is_empty() || !self.export_events.is_empty()
    }
}

#[derive(clap::Args)]
pub(super) struct Wanted {
    /// Print only this journal; repeat it for more
    #[arg(long = "journal", value_name = "NAME")]
    pub(super) journals: Vec<String>,
    /// Start at this sequence number
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(super) from: u64,
    /// Print at most this many events
    #[arg(long, value_name = "N")]
    pub(super) limit: Option<u64>,
}

fn directory() -> impl TypedValueParser<Value = PathBuf> {
    OsStringValueParser::new().try_map(|path| {
        if is_address(&path) {
            Err("this is always a directory, and cannot be a URL")
        } else {
            Ok(PathBuf::from(path))
        }
    })
}

/// Also accepts what `store info` prints: `2026-12-21 03:15:00 UTC (3 min 2 s ago)` and
/// `position 4711`.
fn moment(text: &str) -> Result<Moment, MomentError> {
    let text = text
        .split_once('(')
        .map_or(text, |(time, _age)| time)
        .trim();
    match text.strip_suffix(" UTC") {
        Some(time) => format!("{time}Z").parse(),
        None => text.strip_prefix("position ").unwrap_or(text).parse(),
    }
}
