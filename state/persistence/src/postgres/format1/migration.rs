//! Converts a schema from format 1 to format 2, in place and in one transaction.
//!
//! The migration drops every table of format 1, and `store` becomes a view that reports format 2.
//! A process that knows only format 1 therefore cannot write afterwards, and refuses to open the
//! store. The store keeps its epoch, its file ids, its mark and its home, so it is not a copy.

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use super::transaction::{DURABLY, transaction};
use super::{end, table, table_ids};
use crate::postgres::failure::Failure;
use crate::postgres::schema::{Format, Schema, TABLES};
use crate::storage::DurableEnd;

/// Returns `false` if the schema does not have format 1.
pub(in crate::postgres) async fn migrate(
    client: &Client,
    schema: &Schema,
) -> Result<bool, Failure> {
    if schema.format(client).await? != Some(Format::One) {
        return Ok(false);
    }
    transaction(client, convert(client, schema)).await
}

/// Replaces the tables of format 1 with those of format 2. Returns `false` if the schema does not
/// have format 1.
async fn convert(client: &Client, schema: &Schema) -> Result<bool, Failure> {
    // Each file has its own table, and the condition `true` selects all of them. An append locks
    // its file's table before the store, so this order avoids a deadlock with it.
    let ids = table_ids(client, schema, "true").await?;
    let tables: String = ids.iter().map(|id| table(schema, *id) + ", ").collect();
    let lock = format!("LOCK TABLE {tables} {schema}.store, {schema}.file");
    client.batch_execute(&lock).await?;

    // The caller has checked the format without the locks, so the check is repeated.
    if schema.format(client).await? != Some(Format::One) {
        return Ok(false);
    }

    // The new tables get the same owner, even if an administrator runs the migration.
    let store = format!(
        "SELECT epoch, home, set_config('role', pg_get_userbyid(c.relowner), true) \
         FROM {schema}.store s JOIN pg_catalog.pg_class c ON c.oid = s.tableoid WHERE {DURABLY}"
    );
    let store = client.query_typed_one(&store, &[]).await?;
    let epoch: i64 = store.try_get(0)?;
    let home: &str = store.try_get(1)?;

    // The *mark* records the durable end of the log, and the *home* is the server on which the
    // store was last opened. Both must be read before their tables are dropped.
    let mark = end::read(client, schema).await?;
    let mark = mark.as_ref().map(DurableEnd::encode).map(Vec::from);
    let files = format!("SELECT name, number FROM {schema}.file");
    let files = client.query_typed(&files, &[]).await?;

    // Format 2 reuses the names `store` and `file`. The tables of the files stay until their bytes
    // have been copied.
    let replace = format!(
        "DROP TABLE {schema}.store, {schema}.file, {schema}.bytes; \
         SET LOCAL search_path = {schema}; {TABLES}"
    );
    client.batch_execute(&replace).await?;

    // The schema's only store gets the empty name. The stamp 0 belongs to no writer, so the store
    // must be claimed again before it can change.
    let insert = "INSERT INTO log (name, epoch, stamp, home, mark) VALUES ('', $1, 0, $2, $3)";
    let parameters = [
        (&epoch as _, Type::INT8),
        (&home as _, Type::TEXT),
        (&mark as _, Type::BYTEA),
    ];
    client.execute_typed(insert, &parameters).await?;

    for file in &files {
        let name: &str = file.try_get(0)?;
        let id: i64 = file.try_get(1)?;
        let copy = format!(
            "WITH listed AS (INSERT INTO file (log, name, id) VALUES ('', $1, $2)) \
             INSERT INTO chunk (file, at, bytes) SELECT $2, at, bytes FROM {} ORDER BY at",
            table(schema, id)
        );
        let parameters = [(&name as _, Type::TEXT), (&id as _, Type::INT8)];
        client.execute_typed(&copy, &parameters).await?;
    }

    // The tables are listed again, because `ids` predates the locks. Unlike `files`, the list
    // includes the tables of removed files that were not dropped yet.
    for id in table_ids(client, schema, "true").await? {
        let drop = format!("DROP TABLE {}", table(schema, id));
        client.batch_execute(&drop).await?;
    }
    Ok(true)
}
