//! The location of a store: a directory, or a schema of a PostgreSQL server.

use std::ffi::{OsStr, OsString};
use std::fmt;
use std::path::{Path, PathBuf};

use treewarden_base::escape::escaped;
use treewarden_persistence::backup::{Backup, BackupError, Moment, Restored, StoreFiles};
use treewarden_persistence::storage::Postgres;
use treewarden_postgres::Address;

use super::{StoreError, must_be_directory_or_new, must_exist};

/// The default schema.
const SCHEMA: &str = "treewarden";

/// PostgreSQL's limit on the length of a schema name.
const SCHEMA_LENGTH_MAX: usize = 63;

#[derive(Clone, PartialEq, Eq)]
pub(super) enum StoreLocation {
    Directory(PathBuf),
    Postgres {
        /// The URL, including any password.
        url: String,
        schema: String,
        name: String,
        /// The server and the database, without credentials.
        server: String,
        shown: PathBuf,
    },
}

/// A store as messages show it: `URL, schema SCHEMA` or `URL, schema SCHEMA, name NAME`. Commands
/// accept both forms, so that an operator can copy them.
struct Printed<'a> {
    url: &'a str,
    schema: &'a str,
    name: Option<&'a str>,
}

impl<'a> Printed<'a> {
    fn parse(place: &'a OsStr) -> Option<Self> {
        let (url, rest) = place.to_str()?.split_once(", schema ")?;
        let (schema, name) = match rest.split_once(", name ") {
            Some((schema, name)) => (schema, Some(name)),
            None => (rest, None),
        };
        Some(Self { url, schema, name })
    }
}

/// Returns the URL of `place`, and the schema from the option `--schema` or else from `place`.
pub(super) fn with_schema(place: OsString, schema: Option<String>) -> (OsString, Option<String>) {
    match Printed::parse(&place) {
        Some(printed) => (printed.url.into(), schema.or(Some(printed.schema.into()))),
        None => (place, schema),
    }
}

impl StoreLocation {
    /// Parses an argument that is a directory or a PostgreSQL URL. `schema` and `name` are the
    /// options `--schema` and `--name`, which select one store in the database.
    pub(super) fn new(
        place: OsString,
        schema: Option<&str>,
        name: Option<&str>,
    ) -> Result<Self, StoreError> {
        if !is_address(&place) {
            return match schema.map(|_| "--schema").or(name.map(|_| "--name")) {
                None => Ok(Self::Directory(place.into())),
                Some(option) => Err(StoreError::Usage(format!(
                    "{option} is for a store in PostgreSQL, and {} is a directory",
                    named(&place)
                ))),
            };
        }

        if let (Some(printed), None) = (Printed::parse(&place), schema) {
            let name = name.or(printed.name);
            return Self::new(printed.url.into(), Some(printed.schema), name);
        }

        let schema = checked_schema(schema)?;

        // The empty name selects the default store of the schema. Messages show the name, so it
        // must not be an address, which may contain a password.
        let name = name.unwrap_or_default();
        if is_address(name.as_ref()) {
            return Err(StoreError::Usage("--name is an address".into()));
        }

        let wrong = |what: String| StoreError::Usage(format!("the address of the store: {what}"));
        let url = place.into_string().map_err(|_| {
            wrong("non-ASCII characters must be percent-encoded, as in %C3%A4".into())
        })?;
        let address = Address::parse(&url).map_err(|error| StoreError::Usage(error.to_string()))?;
        Ok(Self::in_postgres(&url, address.place(), schema, name))
    }

    fn in_postgres(url: &str, server: &str, schema: &str, name: &str) -> Self {
        let shown = match name {
            "" => format!("{server}, schema {schema}"),
            _ => format!("{server}, schema {schema}, name {}", escaped(name)),
        };
        Self::Postgres {
            url: url.into(),
            schema: schema.into(),
            name: name.into(),
            server: server.into(),
            shown: shown.into(),
        }
    }

    /// Returns the default store of another schema in the same database.
    pub(super) fn with_schema(&self, schema: &str) -> Self {
        match self {
            Self::Directory(_) => self.clone(),
            Self::Postgres { url, server, .. } => Self::in_postgres(url, server, schema, ""),
        }
    }

    pub(super) fn postgres(&self) -> Result<Postgres, StoreError> {
        match self {
            Self::Directory(directory) => Err(StoreError::Usage(format!(
                "this command needs a PostgreSQL URL, and {} is a directory",
                named(directory.as_ref())
            ))),
            Self::Postgres {
                url, schema, name, ..
            } => Ok(Postgres::at(url).schema(schema).store(name)),
        }
    }

    /// Returns the location for messages, without credentials.
    pub(super) fn shown(&self) -> &Path {
        match self {
            Self::Directory(directory) => directory,
            Self::Postgres { shown, .. } => shown,
        }
    }

    /// Returns the files of the store at this location.
    pub(super) fn files(&self) -> Result<StoreFiles, StoreError> {
        match self {
            Self::Directory(directory) => {
                must_exist(directory)?;
                Ok(StoreFiles::at(directory))
            }
            Self::Postgres { .. } => Ok(StoreFiles::on(self.postgres()?)),
        }
    }

    /// Returns the backup at this location, or `None` for PostgreSQL, which cannot hold one.
    pub(super) fn backup(&self) -> Option<Backup> {
        match self {
            Self::Directory(directory) => Some(Backup::at(directory)),
            Self::Postgres { .. } => None,
        }
    }

    /// Restores a backup to this location.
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
            Self::Postgres { .. } => from.restore_to(self.postgres()?, moment),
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
        || text.to_ascii_lowercase().contains("password=")
        || begins("postgres:")
        || begins("postgresql:")
}

/// Returns an argument in a form that is safe to quote in a message.
pub(super) fn named(argument: &OsStr) -> String {
    if is_address(argument) {
        "an address".into()
    } else {
        format!("{:?}", argument.to_string_lossy())
    }
}

/// Returns whether [`Postgres::schema`] accepts this name.
fn is_schema(name: &str) -> bool {
    let is_allowed = |c: u8| matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'_');
    (1..=SCHEMA_LENGTH_MAX).contains(&name.len())
        && name.bytes().all(is_allowed)
        && !name.starts_with(|first: char| first.is_ascii_digit())
        && !name.starts_with("pg_")
}

/// Validates the value of `--schema`, or returns its default.
pub(super) fn checked_schema(schema: Option<&str>) -> Result<&str, StoreError> {
    match schema.unwrap_or(SCHEMA) {
        schema if is_schema(schema) => Ok(schema),
        schema => Err(StoreError::Usage(format!(
            "--schema is {}; it has to have 1 to {SCHEMA_LENGTH_MAX} of the characters a to z, 0 to 9 and _, and must not start with a digit or pg_",
            named(schema.as_ref())
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(place: &str, schema: Option<&str>) -> Result<StoreLocation, StoreError> {
        StoreLocation::new(place.into(), schema, None)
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
        for printed in [
            "postgres://db:5432/shop, schema carts",
            "postgres://db:5432/shop, schema carts, name ranges/17",
        ] {
            let found = place(printed, None).expect(printed);
            assert_eq!(found.shown(), Path::new(printed));
        }
    }

    #[test]
    fn invalid_location_is_reported_without_its_password() {
        for (given, schema, hint) in [
            ("data", Some("carts"), "--schema"),
            ("postgresqll://app:s3cret@db/shop", None, "postgres://"),
            ("postgres:/app:s3cret@db/shop", None, "postgres://"),
            ("host=db password=s3cret", None, "postgres://"),
            ("Host=db;Password=s3cret", None, "postgres://"),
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
            assert!(matches!(error, StoreError::Usage(_)), "{error}");
            let error = error.to_string();
            assert!(error.contains(hint) && !error.contains("s3cret"), "{error}");
        }
        assert_eq!(
            place("data", None).expect("a directory"),
            StoreLocation::Directory("data".into())
        );
    }
}
