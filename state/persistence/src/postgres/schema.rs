//! The name of a schema, the format of its tables, and their creation.

use std::fmt;
use std::sync::Arc;
use std::time::Instant;

use tokio::sync::Mutex;
use tokio_postgres::Client;
use tokio_postgres::types::Type;
use treewarden_postgres::scripts;

use super::failure::Failure;
use super::link::Link;
use crate::storage::FileName;
use crate::storage::StorageErrorKind::Failed;

/// Creates the tables of format 2 in the first schema of the search path.
pub(super) const TABLES: &str = include_str!("schema.sql");

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    One,
    Two,
}

/// The format that a schema was last seen to have. All stores of the schema share it.
#[derive(Default)]
pub(super) struct Layout(Mutex<Option<Seen>>);

struct Seen {
    /// `None` if the schema has no tables.
    format: Result<Option<Format>, Failure>,
    /// The result also answers the callers that were waiting at this time.
    at: Instant,
}

impl Layout {
    /// Returns the format, or `None` if the schema has no tables.
    ///
    /// Concurrent callers share a query. Format 2 is remembered until a statement finds that the
    /// tables have changed.
    pub(super) async fn current(&self, link: &Link) -> Result<Option<Format>, Failure> {
        let arrived = Instant::now();
        Self::refresh(&mut *self.0.lock().await, link, arrived, &[Format::Two]).await
    }

    /// Like [`current`](Self::current), but also remembers format 1.
    pub(super) async fn last_seen(&self, link: &Link) -> Result<Option<Format>, Failure> {
        let arrived = Instant::now();
        let all = [Format::One, Format::Two];
        Self::refresh(&mut *self.0.lock().await, link, arrived, &all).await
    }

    /// Returns the format, and creates the tables unless they exist.
    pub(super) async fn prepare(&self, link: &Link) -> Result<Format, Failure> {
        let arrived = Instant::now();
        let mut seen = self.0.lock().await;
        if let Some(format) = Self::refresh(&mut seen, link, arrived, &[Format::Two]).await? {
            return Ok(format);
        }
        let created = async {
            let client = link.server.pool.get().await?;
            client.watch(link.schema.create(&client)).await
        };
        let created = created.await;
        let format = created.clone().map(Some);
        let at = Instant::now();
        *seen = Some(Seen { format, at });
        created
    }

    pub(super) async fn forget(&self) {
        *self.0.lock().await = None;
    }

    /// Queries the format, unless it is one of `remembered` or was seen after the caller arrived.
    async fn refresh(
        seen: &mut Option<Seen>,
        link: &Link,
        arrived: Instant,
        remembered: &[Format],
    ) -> Result<Option<Format>, Failure> {
        if let Some(Seen { format, at }) = seen
            && (*at > arrived || matches!(format, Ok(Some(it)) if remembered.contains(it)))
        {
            return format.clone();
        }
        let started = Instant::now();
        let format = async {
            let client = link.server.pool.get().await?;
            client.watch(link.schema.format(&client)).await
        };
        let format = format.await;
        // Waiting callers share a failure, so that they do not wait for a timeout one by one.
        let at = format.as_ref().map_or_else(|_| Instant::now(), |_| started);
        let seen = seen.insert(Seen { format, at });
        seen.format.clone()
    }
}

/// A validated schema name, which is safe to use in a statement without escaping.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Schema(Arc<str>);

impl Schema {
    /// The maximum length of a name in PostgreSQL.
    const LENGTH_MAX: usize = 63;

    /// # Errors
    ///
    /// Returns a description of why the name is invalid.
    pub(super) fn new(name: &str) -> Result<Self, String> {
        let is_allowed = |c: u8| matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'_');
        let is_good = (1..=Self::LENGTH_MAX).contains(&name.len())
            && name.bytes().all(is_allowed)
            && !name.starts_with(|first: char| first.is_ascii_digit())
            && !name.starts_with("pg_");
        if is_good {
            Ok(Self(name.into()))
        } else {
            Err(format!(
                "invalid schema name {name:?}: use up to {} of the characters a to z, 0 to 9 and _, \
                 and do not start with a digit or pg_",
                Self::LENGTH_MAX
            ))
        }
    }

    /// Returns the name without quotes.
    pub(super) fn name(&self) -> &str {
        &self.0
    }

    /// Validates a name from the table `file`.
    pub(super) fn file_name(&self, name: &str) -> Result<FileName, Failure> {
        FileName::new(name).ok_or_else(|| {
            Failure::Refused(format!(
                "{self}.file contains an invalid file name: {name:?}"
            ))
        })
    }

    /// Returns the format of the tables, if there are any.
    pub(super) async fn format(&self, client: &Client) -> Result<Option<Format>, Failure> {
        // A schema with the name of a role heads that role's search path. The role's own migrations
        // can then create empty tables here, which *hide* their tables in other schemas. With
        // `false`, only the roles of the current user count.
        let hidden = scripts::hidden_table(&self.to_string(), false);
        let find_store = format!(
            "SELECT {hidden} FROM pg_catalog.pg_class c \
             JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace \
             WHERE n.nspname = $1 AND c.relname = 'store'"
        );
        let name = [(&self.name() as _, Type::TEXT)];
        let Some(found) = client.query_typed_opt(&find_store, &name).await? else {
            return Ok(None);
        };
        // The store is not affected, and the schema exists already, so this is only a warning.
        if let Some(table) = found.try_get(0)? {
            scripts::warn_of_hidden_table(&self.to_string(), table);
        }

        let select_format = format!("SELECT format FROM {self}.store LIMIT 1");
        let row = client.query_typed_opt(&select_format, &[]).await?;
        let text = match row.map(|row| row.try_get::<_, i32>(0)).transpose()? {
            Some(1) => return Ok(Some(Format::One)),
            Some(2) => return Ok(Some(Format::Two)),
            // The view reports 3 once a store keeps its journals in rows. The tables of format 2
            // are unchanged. Without the tables for rows, 3 stands for an unknown format.
            Some(3) if super::rows::tables::exist(client, self).await? => {
                return Ok(Some(Format::Two));
            }
            Some(format) => format!(
                "the tables in the schema {self} need a version that reads format {format}; \
                 this one reads 1 and 2, and 3 with the table store_head"
            ),
            None => format!("the table {self}.store is empty; restore a backup"),
        };
        Err(Failure::found(Failed, text))
    }

    /// Returns the SQL that creates the schema if it is missing. `is_granted` is whether a role with
    /// the same name gets access to it.
    pub(super) fn script(&self, is_granted: bool) -> String {
        let setting = "the setting database_schema, or with Postgres::schema";
        scripts::schema(&self.to_string(), is_granted, setting)
    }

    /// Creates the tables, and returns their format.
    async fn create(&self, client: &Client) -> Result<Format, Failure> {
        // The statements are one transaction.
        let schema = self.script(false);
        let create = format!("{schema} SET LOCAL search_path = {self}; {TABLES}");
        match client.batch_execute(&create).await.map_err(Failure::from) {
            Ok(()) => Ok(Format::Two),
            // Another process may have created the tables concurrently.
            Err(failure) if failure.is_duplicate() => self.format(client).await?.ok_or(failure),
            Err(failure) => Err(failure),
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
        let schema = Schema::new("order_7").expect("a valid name");
        assert_eq!(schema.to_string(), "\"order_7\"");
    }
}
