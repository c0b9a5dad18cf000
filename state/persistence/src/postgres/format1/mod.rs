//! Format 1: one store in a schema, with a table for each file.
//!
//! | Table | Contents |
//! |---|---|
//! | `store` | One row with the format, the epoch, the stamp and the server's identity |
//! | `file` | The name and the id of each file |
//! | `bytes_<id>` | The bytes of one file, in consecutive rows |
//! | `bytes` | The template for these tables. Its only row is the high-water mark of the log |
//!
//! Release 0.1.1 has created such tables. A migration needs the rights of their owner and space for
//! a second copy, so a store keeps this format until an operator migrates it. Its changes are not
//! batched.

mod change;
mod end;
mod migration;
mod transaction;

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use self::change::Writer;
pub(super) use self::migration::migrate;
pub(super) use self::transaction::{DURABLY, transaction};
use super::batch::by_request;
use super::failure::Failure;
use super::home::Home;
use super::link::{Attempt, Link};
use super::operations::{Change, Chunks, Listing, Read};
use super::right::Right;
use super::schema::Schema;
use crate::storage::{DurableEnd, FileInfo};

/// Selects the names of the schemas in this format that the role can write to.
pub(super) const SCHEMAS: &str = "
    SELECT n.nspname::text FROM pg_catalog.pg_class c
    JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relname = 'store' AND c.relkind = 'r' AND has_table_privilege(c.oid, 'UPDATE')
    AND 4 = (SELECT count(*) FROM pg_catalog.pg_attribute
             WHERE attrelid = c.oid AND attname IN ('one', 'format', 'epoch', 'stamp'))";

/// The maximum number of tables that one statement reads.
const TABLES_MAX: usize = 100;

/// Returns the table of a file.
fn table(schema: &Schema, id: i64) -> String {
    format!("{schema}.bytes_{id}")
}

/// Returns an expression for the length of a file.
fn end_of(table: &str) -> String {
    format!("coalesce((SELECT at + length(bytes) FROM {table} ORDER BY at DESC LIMIT 1), 0)")
}

/// Returns the ids of all tables of bytes that match `condition`, in which `c` is their `pg_class`.
async fn table_ids(client: &Client, schema: &Schema, condition: &str) -> Result<Vec<i64>, Failure> {
    let ids = format!(
        "SELECT substr(c.relname, 7)::bigint FROM pg_catalog.pg_class c \
         WHERE c.relnamespace = $1::text::regnamespace AND c.relkind = 'r' \
         AND c.relname ~ '^bytes_[0-9]+$' AND {condition}"
    );
    let parameters = [(&schema.to_string() as _, Type::TEXT)];
    let rows = client.query_typed(&ids, &parameters).await?;
    rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
}

pub(super) async fn claim(link: &Link, floor: i64, stamp: i64) -> Result<(Right, Home), Failure> {
    let client = link.server.pool.get().await?;
    let schema = &link.schema;
    let raise = format!(
        "UPDATE {schema}.store SET epoch = greatest(epoch, $1) + 1, stamp = $2 WHERE {DURABLY} \
         RETURNING epoch, home"
    );
    let claim = async {
        let parameters = [(&floor as _, Type::INT8), (&stamp as _, Type::INT8)];
        let raising = async {
            if let Some(member) = link.reclaiming_member() {
                let row = format!("{schema}.store");
                member.check_not_replaced(&client, &row, stamp).await?;
            }
            Ok(client.query_typed_one(&raise, &parameters).await?)
        };
        let row = transaction(&client, raising).await?;
        let epoch = row.try_get(0)?;
        let home = Home::new(here(&client, schema).await?, row.try_get(1)?);
        change::drop_removed(&client, schema).await;
        Ok((Right { epoch, stamp }, home))
    };
    client.watch(claim).await
}

/// Returns the identity of the schema, as `log_change` in `schema.sql` does.
pub(super) async fn here(client: &Client, schema: &Schema) -> Result<String, Failure> {
    let here = "SELECT concat_ws('/', system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8), \
                d.oid, $1::text::regnamespace::oid) \
                FROM pg_control_system(), pg_database d WHERE d.datname = current_database()";
    let parameters = [(&schema.to_string() as _, Type::TEXT)];
    match client.query_typed_one(here, &parameters).await {
        Ok(row) => Ok(row.try_get(0)?),
        Err(error) if error.as_db_error().is_some() => Ok(String::new()),
        Err(error) => Err(error.into()),
    }
}

/// Makes a change, and replaces the stamp with `next`.
pub(super) async fn change(
    attempt: &Attempt,
    right: Right,
    change: &Change,
    next: i64,
) -> Result<(), Failure> {
    let client = attempt.link.server.pool.get().await?;
    let writer = Writer {
        client: &client,
        schema: &attempt.link.schema,
        right,
        is_again: attempt.is_again,
    };
    client.watch(writer.change(change, next)).await
}

pub(super) async fn list(link: &Link) -> Result<Listing, Failure> {
    let client = link.server.pool.get().await?;
    let schema = &link.schema;
    let list = async {
        let select = format!("SELECT name, number FROM {schema}.file");
        let mut files = Listing::new();
        for row in client.query_typed(&select, &[]).await? {
            let name = schema.file_name(row.try_get(0)?)?;
            files.push((FileInfo { name, length: 0 }, row.try_get(1)?));
        }
        for files in files.chunks_mut(TABLES_MAX) {
            let end = |(_, id): &(FileInfo, i64)| end_of(&table(schema, *id));
            let ends: Vec<String> = files.iter().map(end).collect();
            let lengths = format!("SELECT unnest(ARRAY[{}])", ends.join(","));
            let lengths = client.query_typed(&lengths, &[]).await?;
            for ((file, _), length) in files.iter_mut().zip(lengths) {
                file.length = length.try_get::<_, i64>(0)? as u64;
            }
        }
        Ok(files)
    };
    client.watch(list).await
}

pub(super) async fn recorded_end(link: &Link) -> Result<Option<DurableEnd>, Failure> {
    let client = link.server.pool.get().await?;
    client.watch(end::read(&client, &link.schema)).await
}

/// Reads ranges of one file.
pub(super) async fn read(link: &Link, reads: &[Read]) -> Result<Vec<Chunks>, Failure> {
    let client = link.server.pool.get().await?;
    let table = table(&link.schema, reads[0].id);
    let chunk = Chunks::trimmed(("at", "bytes"), ("r.start", "r.stop"));
    // The first row may begin before the range. The offset keeps the planner from a join that
    // scans the whole table.
    let select = format!(
        "SELECT r.number - 1, {chunk} \
         FROM unnest($1, $2) WITH ORDINALITY r (start, stop, number), LATERAL ( \
         SELECT at, bytes FROM {table} \
         WHERE at >= (SELECT max(at) FROM {table} WHERE at <= r.start) AND at < r.stop OFFSET 0) c"
    );
    let (starts, stops): (Vec<_>, Vec<_>) = reads.iter().map(|read| read.range).unzip();
    let parameters = [
        (&starts as _, Type::INT8_ARRAY),
        (&stops as _, Type::INT8_ARRAY),
    ];
    let read = async { Ok(client.query_typed(&select, &parameters).await?) };
    let rows = by_request(client.watch(read).await?, reads.len())?;
    Ok(rows.into_iter().map(Chunks).collect())
}
