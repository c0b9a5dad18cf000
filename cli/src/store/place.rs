//! Where a store is: in a directory, or in a schema of a PostgreSQL server.

use std::ffi::{OsStr, OsString};
use std::fmt;
use std::path::{Path, PathBuf};

use treewarden_persistence::backup::{Backup, BackupError, Moment, Restored, StoreFiles};
use treewarden_persistence::storage::Postgres;
use treewarden_postgres::Address;

use super::{StoreError, must_be_directory_or_new, must_exist};

/// The schema of a store that was given no other.
const SCHEMA: &str = "treewarden";

/// How long PostgreSQL allows the name of a schema to be.
const SCHEMA_LENGTH_MAX: usize = 63;

#[derive(Clone, PartialEq, Eq)]
pub(super) enum StoreLocation {
    Directory(PathBuf),
    Postgres {
        /// With the password, if there is one.
        url: String,
        schema: String,
        /// Without it.
        shown: PathBuf,
    },
}

impl StoreLocation {
    /// Parses an argument.
    pub(super) fn new(place: OsString, schema: Option<&str>) -> Result<Self, StoreError> {
        if !is_address(&place) {
            return match schema {
                None => Ok(Self::Directory(place.into())),
                Some(_) => Err(StoreError::Usage(format!(
                    "--schema is for a store in PostgreSQL, and {} is a directory",
                    named(&place)
                ))),
            };
        }
        // Messages show a store as `URL, schema NAME`.
        let printed = place.to_str().and_then(|url| url.rsplit_once(", schema "));
        if let (Some((url, printed)), None) = (printed, schema) {
            return Self::new(url.into(), Some(printed));
        }
        let schema = schema.unwrap_or(SCHEMA).to_owned();
        if !is_schema(&schema) {
            return Err(StoreError::Usage(format!(
                "--schema is {}; it has to have 1 to {SCHEMA_LENGTH_MAX} of the characters a to z, 0 to 9 and _, and must not start with a digit or pg_",
                named(schema.as_ref())
            )));
        }
        let wrong = |what: String| StoreError::Usage(format!("the address of the store: {what}"));
        let url = place
            .into_string()
            .map_err(|_| wrong("what is not ASCII in it has to be written as %C3%A4".into()))?;
        let address = Address::parse(&url).map_err(|error| StoreError::Usage(error.to_string()))?;
        let shown = format!("{}, schema {schema}", address.place()).into();
        Ok(Self::Postgres { url, schema, shown })
    }

    /// For messages.
    pub(super) fn shown(&self) -> &Path {
        match self {
            Self::Directory(directory) => directory,
            Self::Postgres { shown, .. } => shown,
        }
    }

    /// The store that is there.
    pub(super) fn files(&self) -> Result<StoreFiles, StoreError> {
        match self {
            Self::Directory(directory) => {
                must_exist(directory)?;
                Ok(StoreFiles::at(directory))
            }
            Self::Postgres { url, schema, .. } => Ok(StoreFiles::on(postgres(url, schema))),
        }
    }

    /// The backup that is there. None is in PostgreSQL.
    pub(super) fn backup(&self) -> Option<Backup> {
        match self {
            Self::Directory(directory) => Some(Backup::at(directory)),
            Self::Postgres { .. } => None,
        }
    }

    /// Writes a store to here.
    pub(super) fn restore(
        &self,
        mut from: Backup,
        moment: Moment,
    ) -> Result<Result<Restored, BackupError>, StoreError> {
        Ok(match self {
            Self::Directory(directory) => {
                must_be_directory_or_new(directory)?;
                from.restore(directory, moment)
            }
            Self::Postgres { url, schema, .. } => from.restore_to(postgres(url, schema), moment),
        })
    }
}

impl fmt::Debug for StoreLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.shown().fmt(f)
    }
}

/// Returns whether an argument looks like a server address, even a malformed one. It may contain a
/// password.
pub(super) fn is_address(argument: &OsStr) -> bool {
    let text = argument.to_string_lossy();
    let begins = |scheme| text.starts_with(scheme);
    text.contains("://")
        || text.contains("password=")
        || begins("postgres:")
        || begins("postgresql:")
}

/// An argument, as a message can repeat it.
pub(super) fn named(argument: &OsStr) -> String {
    match is_address(argument) {
        true => "an address".into(),
        false => format!("{:?}", argument.to_string_lossy()),
    }
}

/// What [`Postgres::schema`] takes.
fn is_schema(name: &str) -> bool {
    let is_allowed = |c: u8| matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'_');
    (1..=SCHEMA_LENGTH_MAX).contains(&name.len())
        && name.bytes().all(is_allowed)
        && !name.starts_with(|first: char| first.is_ascii_digit())
        && !name.starts_with("pg_")
}

fn postgres(url: &str, schema: &str) -> Postgres {
    Postgres::at(url).schema(schema)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(place: &str, schema: Option<&str>) -> Result<StoreLocation, StoreError> {
        StoreLocation::new(place.into(), schema)
    }

    #[test]
    fn location_is_shown_without_its_password() {
        let found = place("postgres://app:s3cret@db/shop", Some("carts")).expect("it is valid");
        assert_eq!(
            found.shown(),
            Path::new("postgres://db:5432/shop, schema carts")
        );
    }

    #[test]
    fn a_location_is_accepted_as_it_is_printed() {
        let printed = "postgres://db:5432/shop, schema carts";
        assert_eq!(
            place(printed, None).expect(printed).shown(),
            Path::new(printed)
        );
    }

    #[test]
    fn what_makes_no_sense_is_said_without_a_password() {
        for (given, schema, hint) in [
            ("data", Some("carts"), "--schema"),
            ("postgresqll://app:s3cret@db/shop", None, "postgres://"),
            ("postgres:/app:s3cret@db/shop", None, "postgres://"),
            ("host=db password=s3cret", None, "postgres://"),
            ("postgres://db/shop", Some(""), "1 to 63"),
            ("postgres://db/shop", Some("pg_carts"), "pg_"),
            (
                "postgres://db/shop",
                Some("postgres://app:s3cret@db/shop"),
                "--schema",
            ),
            ("postgres://app:s3cret@/shop", None, "?host="),
        ] {
            let error = place(given, schema).expect_err(given);
            assert!(error.is_usage(), "{error}");
            let error = error.to_string();
            assert!(error.contains(hint) && !error.contains("s3cret"), "{error}");
        }
        assert_eq!(
            place("data", None).expect("a directory"),
            StoreLocation::Directory("data".into())
        );
    }
}
