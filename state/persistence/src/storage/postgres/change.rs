//! The SQL that reads and changes files.

use std::sync::Arc;

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use super::failure::Failure;
use super::right::{DURABLY, Right, lost};
use super::schema::Schema;
use crate::storage::StorageErrorKind::NotFound;
use crate::storage::{FileInfo, FileName};

/// The bytes per row. Two rows fill one PostgreSQL page.
const ROW: usize = 4000;
/// The maximum number of tables that one statement reads.
const TABLES_MAX: usize = 100;

/// One attempt to read or change something.
pub(super) struct Change {
    pub(super) client: Arc<Client>,
    pub(super) schema: Schema,
    pub(super) right: Right,
    /// Whether an earlier attempt may have done it.
    pub(super) is_again: bool,
}

/// A change of the files themselves.
#[derive(Clone, Debug)]
pub(super) enum Restructuring {
    Create(FileName),
    /// The file with this number, to this length.
    Truncate(i64, i64),
    Remove(FileName),
}

impl Change {
    /// Writes bytes to the end of a file, which is at `offset`: in one statement, which is a transaction.
    pub(super) async fn append(&self, file: i64, offset: i64, bytes: &[u8]) -> Result<(), Failure> {
        let rows: Vec<&[u8]> = bytes.chunks(ROW).collect();
        let (schema, table) = (&self.schema, self.schema.bytes(file));
        // The row of the store stays locked until the commit, so a claimant waits for it.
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
        self.right.check(&self.client, schema).await?;
        let end = format!("SELECT {}", end_of(&table));
        let end: i64 = self.client.query_typed_one(&end, &[]).await?.try_get(0)?;
        match self.is_again && end == offset + bytes.len() as i64 {
            true => Ok(()),
            false => Err(lost(&format!("bytes of a file (it now ends at {end})"))),
        }
    }

    /// Creates, cuts or removes a file. Returns the right that holds afterwards, with the stamp `next`.
    pub(super) async fn restructure(
        &self,
        what: &Restructuring,
        next: i64,
    ) -> Result<Right, Failure> {
        let (client, schema) = (&*self.client, &self.schema);
        let work = async {
            match what {
                Restructuring::Create(file) => create(client, schema, file).await,
                Restructuring::Truncate(file, length) => {
                    truncate(client, &schema.bytes(*file), *length).await
                }
                Restructuring::Remove(file) => {
                    let remove = format!("DELETE FROM {schema}.file WHERE name = $1");
                    let name = file.as_str();
                    match client
                        .execute_typed(&remove, &[(&name, Type::TEXT)])
                        .await?
                    {
                        0 => Err(Failure::found(NotFound, "there is no such file")),
                        _ => Ok(()),
                    }
                }
            }
        };
        self.right.change(client, schema, next, work).await
    }

    /// Drops the tables of removed files.
    ///
    /// A running `pg_dump` blocks this. The tables are then dropped with the next removal, or when
    /// the store is opened.
    pub(super) async fn drop_removed(&self) {
        if let Err(failure) = self.try_drop_removed().await {
            let error = failure.text();
            tracing::info!(%error, "failed to drop the tables of removed files; they will be dropped later");
        }
    }

    async fn try_drop_removed(&self) -> Result<(), Failure> {
        let schema = &self.schema;
        let removed = format!(
            "SELECT substr(c.relname, 7)::bigint FROM pg_catalog.pg_class c \
             WHERE c.relnamespace = $1::text::regnamespace AND c.relkind = 'r' AND c.relname ~ '^bytes_[0-9]+$' \
             AND NOT EXISTS (SELECT FROM {schema}.file f WHERE c.relname = 'bytes_' || f.number)"
        );
        let parameters = [(&schema.to_string() as _, Type::TEXT)];
        for row in self.client.query_typed(&removed, &parameters).await? {
            let table = schema.bytes(row.try_get(0)?);
            let remove = format!("SET LOCAL lock_timeout = 200; DROP TABLE IF EXISTS {table}");
            self.client.batch_execute(&remove).await?;
        }
        Ok(())
    }

    /// All files, with their lengths.
    pub(super) async fn list(&self) -> Result<Vec<FileInfo>, Failure> {
        let (client, schema) = (&self.client, &self.schema);
        if !schema.is_prepared(client).await? {
            return Err(Failure::found(
                NotFound,
                format!("there is no store in the schema {schema}"),
            ));
        }
        let files = format!("SELECT name, number FROM {schema}.file");
        let mut found = Vec::new();
        for row in client.query_typed(&files, &[]).await? {
            let name: &str = row.try_get(0)?;
            let number: i64 = row.try_get(1)?;
            match FileName::new(name) {
                Some(name) => found.push((name, number)),
                None => {
                    let text = format!("{schema}.file contains an invalid file name: {name:?}");
                    return Err(Failure::Refused(text));
                }
            }
        }
        found.sort();
        let mut files = Vec::with_capacity(found.len());
        for some in found.chunks(TABLES_MAX) {
            let ends = some
                .iter()
                .map(|(_, number)| end_of(&schema.bytes(*number)));
            let lengths = format!(
                "SELECT unnest(ARRAY[{}])",
                ends.collect::<Vec<_>>().join(",")
            );
            let lengths = client.query_typed(&lengths, &[]).await?;
            for ((name, _), length) in some.iter().zip(lengths) {
                let length: i64 = length.try_get(0)?;
                files.push(FileInfo {
                    name: name.clone(),
                    length: length as u64,
                });
            }
        }
        Ok(files)
    }
}

/// Where a file ends, as an expression.
fn end_of(table: &str) -> String {
    format!("coalesce((SELECT at + length(bytes) FROM {table} ORDER BY at DESC LIMIT 1), 0)")
}

async fn create(client: &Client, schema: &Schema, file: &FileName) -> Result<(), Failure> {
    let insert = format!(
        "INSERT INTO {schema}.file (name) VALUES ($1) ON CONFLICT DO NOTHING RETURNING number"
    );
    let parameters = [(&file.as_str() as _, Type::TEXT)];
    let Some(row) = client.query_typed_opt(&insert, &parameters).await? else {
        return Err(Failure::Refused("it already exists".into()));
    };
    let table = schema.bytes(row.try_get(0)?);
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
