//! The SQL that changes a store.
//!
//! In table format 1, each file has its own table. The *stamp* in the table `store` is a random
//! number that only the current writer knows, so a statement that requires it is fenced.

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use super::transaction::{DURABLY, transaction};
use super::{end, end_of, table, table_ids};
use crate::postgres::failure::Failure;
use crate::postgres::operations::{Append, Change};
use crate::postgres::right::{Right, lost};
use crate::postgres::schema::Schema;
use crate::storage::FileName;

/// The bytes per row. Two rows fill one PostgreSQL page.
const ROW: usize = 4000;

/// One attempt to make a change.
pub(super) struct Writer<'a> {
    pub(super) client: &'a Client,
    pub(super) schema: &'a Schema,
    pub(super) right: Right,
    /// Whether an earlier attempt may have been executed.
    pub(super) is_again: bool,
}

impl Writer<'_> {
    pub(super) async fn change(&self, change: &Change, next: i64) -> Result<(), Failure> {
        let client = self.client;
        let schema = self.schema;
        match change {
            Change::Append(Append { id, offset, bytes }) => self.append(*id, *offset, bytes).await,
            Change::Create(file) => self.restructure(next, create(client, schema, file)).await,
            Change::Truncate { id, length, .. } => {
                let table = table(schema, *id);
                self.restructure(next, truncate(client, &table, *length))
                    .await
            }
            Change::Remove { file, .. } => {
                self.restructure(next, remove(client, schema, file)).await?;
                drop_removed(client, schema).await;
                Ok(())
            }
            Change::Settle(here) => self.settle(here).await,
            Change::Mark(mark) => end::record(client, schema, self.right, mark).await,
            Change::Check => self.check(self.right.stamp).await,
        }
    }

    /// Appends to a file that ends at `offset`, in one statement.
    async fn append(&self, file: i64, offset: i64, bytes: &[u8]) -> Result<(), Failure> {
        let rows: Vec<&[u8]> = bytes.chunks(ROW).collect();
        let schema = self.schema;
        let table = table(self.schema, file);
        // The row of the store stays locked until the commit, so a claimant waits for it. `DURABLY`
        // is always true, and keeps `synchronous_commit` from being off.
        let insert = format!(
            "INSERT INTO {table} (at, bytes) \
             SELECT $2 + (nth - 1) * {ROW}, part FROM unnest($3) WITH ORDINALITY AS parts (part, nth) \
             WHERE EXISTS (SELECT FROM {schema}.store WHERE stamp = $1 AND {DURABLY} FOR UPDATE) \
             AND $2 = {}",
            end_of(&table)
        );
        let parameters = [
            (&self.right.stamp as _, Type::INT8),
            (&offset as _, Type::INT8),
            (&rows as _, Type::BYTEA_ARRAY),
        ];

        let inserted = self.client.execute_typed(&insert, &parameters).await;
        match inserted.map_err(Failure::from) {
            Ok(inserted) if inserted == rows.len() as u64 => return Ok(()),
            Ok(_) => {}
            // An earlier attempt was still in flight, and has committed.
            Err(failure) if self.is_again && failure.is_duplicate() => {}
            Err(failure) => return Err(failure),
        }

        // This attempt has inserted nothing. Either the stamp has changed, an earlier attempt has
        // committed, or the file does not end where it should. The check also waits until such an
        // earlier attempt is durable.
        self.check(self.right.stamp).await?;
        let select_end = format!("SELECT {}", end_of(&table));
        let end: i64 = self
            .client
            .query_typed_one(&select_end, &[])
            .await?
            .try_get(0)?;
        // The writer is not fenced, so only its own earlier attempt can have added these bytes.
        if self.is_again && end == offset + bytes.len() as i64 {
            Ok(())
        } else {
            Err(lost(&format!("bytes of a file (it now ends at {end})")))
        }
    }

    /// Creates, truncates or removes a file in one transaction, and replaces the stamp with `next`.
    async fn restructure(
        &self,
        next: i64,
        work: impl Future<Output = Result<(), Failure>>,
    ) -> Result<(), Failure> {
        let client = self.client;
        let schema = self.schema;
        let stamp = format!("UPDATE {schema}.store SET stamp = $2 WHERE stamp = $1 AND {DURABLY}");
        let changed = transaction(client, async {
            let parameters = [
                (&self.right.stamp as _, Type::INT8),
                (&next as _, Type::INT8),
            ];
            if client.execute_typed(&stamp, &parameters).await? == 0 {
                return Ok(false);
            }
            work.await?;
            Ok(true)
        });
        if changed.await? {
            Ok(())
        } else {
            // Either an earlier attempt has made the change, or the right is lost.
            self.check(next).await
        }
    }

    async fn settle(&self, here: &str) -> Result<(), Failure> {
        let settle = format!(
            "UPDATE {}.store SET home = $2 WHERE stamp = $1",
            self.schema
        );
        let parameters = [
            (&self.right.stamp as _, Type::INT8),
            (&here as _, Type::TEXT),
        ];
        match self.client.execute_typed(&settle, &parameters).await? {
            0 => self.check(self.right.stamp).await,
            _ => Ok(()),
        }
    }

    /// Checks that the store has this stamp, and that all earlier changes are durable.
    async fn check(&self, stamp: i64) -> Result<(), Failure> {
        // Locking the row makes this a writing transaction, so its commit waits until earlier ones
        // are on disk and on synchronous standbys.
        let schema = self.schema;
        let current = format!("SELECT epoch, stamp FROM {schema}.store WHERE {DURABLY} FOR UPDATE");
        let row = self.client.query_typed_one(&current, &[]).await?;
        if row.try_get::<_, i64>(1)? == stamp {
            Ok(())
        } else {
            Err(self.right.superseded(row.try_get(0)?))
        }
    }
}

/// Drops the tables of removed files.
///
/// A running `pg_dump` blocks this. The tables are then dropped with the next removal, or when the
/// store is opened.
pub(super) async fn drop_removed(client: &Client, schema: &Schema) {
    let removed =
        format!("NOT EXISTS (SELECT FROM {schema}.file f WHERE c.relname = 'bytes_' || f.number)");
    let dropped = async {
        for id in table_ids(client, schema, &removed).await? {
            let table = table(schema, id);
            let drop = format!("SET LOCAL lock_timeout = 200; DROP TABLE IF EXISTS {table}");
            client.batch_execute(&drop).await?;
        }
        Ok::<_, Failure>(())
    };
    if let Err(failure) = dropped.await {
        let error = failure.text();
        tracing::info!(%error, "failed to drop the tables of removed files; they will be dropped later");
    }
}

async fn remove(client: &Client, schema: &Schema, file: &FileName) -> Result<(), Failure> {
    let remove = format!("DELETE FROM {schema}.file WHERE name = $1");
    let parameters = [(&file.as_str() as _, Type::TEXT)];
    match client.execute_typed(&remove, &parameters).await? {
        0 => Err(Failure::no_file()),
        _ => Ok(()),
    }
}

async fn create(client: &Client, schema: &Schema, file: &FileName) -> Result<(), Failure> {
    let insert = format!(
        "INSERT INTO {schema}.file (name) VALUES ($1) ON CONFLICT DO NOTHING RETURNING number"
    );
    let parameters = [(&file.as_str() as _, Type::TEXT)];
    let Some(row) = client.query_typed_opt(&insert, &parameters).await? else {
        return Err(Failure::file_exists());
    };
    let table = table(schema, row.try_get(0)?);
    let create = format!("CREATE TABLE {table} (LIKE {schema}.bytes INCLUDING ALL)");
    Ok(client.batch_execute(&create).await?)
}

async fn truncate(client: &Client, table: &str, length: i64) -> Result<(), Failure> {
    let behind = format!("DELETE FROM {table} WHERE at >= $1");
    let across = format!(
        "UPDATE {table} SET bytes = substr(bytes, 1, ($1 - at)::int) \
         WHERE at = (SELECT max(at) FROM {table}) AND at + length(bytes) > $1"
    );
    for statement in [behind, across] {
        client
            .execute_typed(&statement, &[(&length, Type::INT8)])
            .await?;
    }
    Ok(())
}
