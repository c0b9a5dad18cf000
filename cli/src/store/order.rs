//! What was asked for, from the arguments.

use std::path::PathBuf;

use lexopt::prelude::*;
use treewarden_persistence::backup::Moment;

use super::StoreError;
use super::place::{StoreLocation, directory, named};
use crate::words;

/// What is to be done, and how it is answered.
#[derive(Debug)]
pub(super) struct Order {
    pub(super) verb: Verb,
    pub(super) json: bool,
}

#[derive(Debug)]
pub(super) enum Verb {
    Info {
        place: StoreLocation,
    },
    Check {
        place: StoreLocation,
    },
    Dump {
        place: StoreLocation,
        wanted: Wanted,
    },
    Backup {
        place: StoreLocation,
        backup: PathBuf,
    },
    Restore {
        backup: PathBuf,
        place: StoreLocation,
        moment: Moment,
    },
    Drill {
        backup: PathBuf,
        live: Option<StoreLocation>,
        scratch: Option<PathBuf>,
    },
}

/// Which events are dumped.
#[derive(Debug)]
pub(super) struct Wanted {
    /// None: all.
    pub(super) journals: Vec<String>,
    pub(super) from: u64,
    pub(super) limit: u64,
}

const VERBS: &str = "info, check, dump, backup, restore, drill";

/// `None`: the help is wanted.
pub(super) fn parse(args: lexopt::Parser) -> Result<Option<Order>, StoreError> {
    let (mut json, mut moment, mut live, mut scratch) = (false, None, None, None);
    let mut schema = None;
    let mut wanted = Wanted {
        journals: Vec::new(),
        from: 1,
        limit: u64::MAX,
    };
    let words = words::read(args, |verb, name, args| -> Result<bool, StoreError> {
        match (verb, name) {
            (_, "json") => json = true,
            (_, "schema") => schema = Some(args.value()?.string()?),
            ("dump", "journal") => wanted.journals.push(args.value()?.string()?),
            ("dump", "from") => wanted.from = args.value()?.parse()?,
            ("dump", "limit") => wanted.limit = args.value()?.parse()?,
            ("restore", "to") => moment = Some(args.value()?.parse::<Moment>()?),
            ("drill", "live") => live = Some(args.value()?),
            ("drill", "scratch") => {
                scratch = Some(directory(args.value()?, "what --scratch names")?);
            }
            _ => return Ok(false),
        }
        Ok(true)
    })?;
    let Some(words) = words else {
        return Ok(None);
    };
    let mut places = words.into_iter();
    let Some(verb) = places.next() else {
        let what = format!("store needs to know what to do: {VERBS}");
        return Err(StoreError::Usage(what));
    };
    let verb = verb.to_string_lossy().into_owned();
    if verb == "drill" && schema.is_some() && live.is_none() {
        let what = "--schema says where the store of --live is, and there is no --live";
        return Err(StoreError::Usage(what.into()));
    }
    let password = std::env::var("PGPASSWORD").ok();
    let place = |place| StoreLocation::new(place, schema.as_deref(), password.as_deref());
    let backup = |place| directory(place, "a backup");
    let mut next = |what: &str| {
        let needed = || StoreError::Usage(format!("store {verb} needs {what}"));
        places.next().ok_or_else(needed)
    };
    let store = "the directory of a store";
    let order = match verb.as_str() {
        "info" => Verb::Info {
            place: place(next(store)?)?,
        },
        "check" => Verb::Check {
            place: place(next(store)?)?,
        },
        "dump" => Verb::Dump {
            place: place(next(store)?)?,
            wanted,
        },
        "backup" => Verb::Backup {
            place: place(next(store)?)?,
            backup: backup(next("the directory of the backup after that of the store")?)?,
        },
        "restore" => Verb::Restore {
            backup: backup(next("the directory of a backup")?)?,
            place: place(next("a new directory after that of the backup")?)?,
            moment: moment.unwrap_or_default(),
        },
        "drill" => Verb::Drill {
            backup: backup(next("the directory of a backup")?)?,
            live: live.map(place).transpose()?,
            scratch,
        },
        other => {
            let what = format!("store cannot do {}; it can: {VERBS}", named(other.as_ref()));
            return Err(StoreError::Usage(what));
        }
    };
    match places.next() {
        Some(more) => Err(StoreError::Usage(format!(
            "store {verb} has no use for {}",
            named(&more)
        ))),
        None => Ok(Some(Order { verb: order, json })),
    }
}
