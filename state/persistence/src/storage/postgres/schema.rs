//! The tables of a store, and the version of their layout.
//!
//! | Table | Contents |
//! |---|---|
//! | `store` | One row with the layout's version, the epoch, the stamp and the server's identity |
//! | `file` | The name and the number of each file |
//! | `bytes_<number>` | The bytes of one file, in consecutive rows |
//! | `bytes` | The template for these tables. Its only row is the high-water mark of the log |
//!
//! Each file has its own table, so removing it frees its space immediately, without a vacuum.

use std::fmt;
use std::sync::Arc;

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use super::failure::Failure;
use crate::storage::StorageErrorKind::{Failed, NotFound};

/// The version of this layout.
const FORMAT: i32 = 1;

/// The name of a schema, which is safe in a statement as it is.
#[derive(Clone, Debug)]
pub(super) struct Schema(Arc<str>);

impl Schema {
    /// How long PostgreSQL allows a name to be.
    const LENGTH_MAX: usize = 63;

    /// # Errors
    ///
    /// What is wrong with the name.
    pub(super) fn new(name: &str) -> Result<Self, String> {
        let is_allowed = |c: u8| matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'_');
        let is_good = (1..=Self::LENGTH_MAX).contains(&name.len())
            && name.bytes().all(is_allowed)
            && !name.starts_with(|first: char| first.is_ascii_digit())
            && !name.starts_with("pg_");
        match is_good {
            true => Ok(Self(name.into())),
            false => Err(format!(
                "invalid schema name {name:?}: use up to {} of the characters a to z, 0 to 9 and _, \
                 and do not start with a digit or pg_",
                Self::LENGTH_MAX
            )),
        }
    }

    /// The table of the file with this number.
    pub(super) fn bytes(&self, number: i64) -> String {
        format!("{self}.bytes_{number}")
    }

    /// Creates the tables unless they exist.
    ///
    /// # Errors
    ///
    /// Returns an error if a later version created them, or if the role lacks the privilege.
    pub(super) async fn prepare(&self, client: &Client) -> Result<(), Failure> {
        if self.is_prepared(client).await? {
            return Ok(());
        }
        match self.create(client).await {
            // Another process may have created the same store concurrently.
            Err(failure) if failure.is_duplicate() => match self.is_prepared(client).await? {
                true => Ok(()),
                false => Err(failure),
            },
            created => created,
        }
    }

    /// Whether the tables are there.
    pub(super) async fn is_prepared(&self, client: &Client) -> Result<bool, Failure> {
        match self.format(client).await? {
            Some(FORMAT) => Ok(true),
            Some(format) => {
                let text = format!(
                    "the tables in the schema {self} need a version that reads format {format}; this one reads {FORMAT}"
                );
                Err(Failure::found(Failed, text))
            }
            None => Ok(false),
        }
    }

    /// The version of the tables, if there are any.
    async fn format(&self, client: &Client) -> Result<Option<i32>, Failure> {
        let found = "SELECT FROM pg_catalog.pg_class c \
                     JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace \
                     WHERE n.nspname = $1 AND c.relname = 'store'";
        if client
            .execute_typed(found, &[(&&*self.0, Type::TEXT)])
            .await?
            == 0
        {
            return Ok(None);
        }
        let format = format!("SELECT format FROM {self}.store");
        let row = client.query_typed_opt(&format, &[]).await?;
        match row {
            Some(row) => Ok(Some(row.try_get(0)?)),
            None => {
                let text = format!("the table {self}.store is empty; restore a backup");
                Err(Failure::found(Failed, text))
            }
        }
    }

    async fn create(&self, client: &Client) -> Result<(), Failure> {
        let exists = "SELECT FROM pg_catalog.pg_namespace WHERE nspname = $1";
        let exists = client
            .execute_typed(exists, &[(&&*self.0, Type::TEXT)])
            .await?
            > 0;
        let schema = match exists {
            // A role that may not create schemas can still use an existing one.
            true => String::new(),
            false => format!("CREATE SCHEMA {self};"),
        };
        // The batch is one transaction. Rows of bytes are short and read in order, so they are
        // neither compressed nor stored out of line.
        let tables = format!(
            "{schema}
             CREATE TABLE {self}.store (
                 one boolean PRIMARY KEY DEFAULT true CHECK (one),
                 format int NOT NULL,
                 epoch bigint NOT NULL,
                 stamp bigint NOT NULL,
                 home text NOT NULL DEFAULT ''
             );
             CREATE TABLE {self}.file (
                 name text PRIMARY KEY,
                 number bigint NOT NULL GENERATED ALWAYS AS IDENTITY
             );
             CREATE TABLE {self}.bytes (at bigint PRIMARY KEY, bytes bytea NOT NULL);
             ALTER TABLE {self}.bytes ALTER bytes SET STORAGE PLAIN;
             INSERT INTO {self}.store (format, epoch, stamp) VALUES ({FORMAT}, 0, 0);"
        );
        Ok(client.batch_execute(&tables).await?)
    }

    /// The number of a file.
    ///
    /// # Errors
    ///
    /// [`NotFound`] if there is none of that name.
    pub(super) async fn number(&self, client: &Client, file: &str) -> Result<i64, Failure> {
        let number = format!("SELECT number FROM {self}.file WHERE name = $1");
        let row = client
            .query_typed_opt(&number, &[(&file, Type::TEXT)])
            .await?;
        match row {
            Some(row) => Ok(row.try_get(0)?),
            None => Err(Failure::found(NotFound, "there is no such file")),
        }
    }
}

impl fmt::Display for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{}\"", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_schema_cannot_leave_its_quotes() {
        for name in [
            "",
            "a\"b",
            "a;b",
            "a b",
            "a.b",
            "1a",
            "pg_temp",
            "ä",
            &"x".repeat(64),
        ] {
            assert!(Schema::new(name).is_err(), "{name:?}");
        }
        let schema = Schema::new("order_7").expect("a good name");
        assert_eq!(schema.bytes(12), "\"order_7\".bytes_12");
    }
}
