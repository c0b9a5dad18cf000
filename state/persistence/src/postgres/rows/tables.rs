//! Finds and creates the tables of `rows.sql`.

use std::ops::Range;
use std::sync::Arc;

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use crate::postgres::failure::Failure;
use crate::postgres::format1::{DURABLY, transaction};
use crate::postgres::link::Link;
use crate::postgres::schema::{Format, Schema};
use crate::rows::{Entry, Found};

/// Adds the tables to the first schema of the search path.
pub(in super::super) const ROW_TABLES: &str = include_str!("rows.sql");

pub(in super::super) async fn has_all(
    client: &Client,
    schema: &Schema,
    names: &[&str],
) -> Result<bool, Failure> {
    let select = "SELECT FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace \
                  WHERE n.nspname = $1 AND c.relname = ANY ($2::name[])";
    let values = [
        (&schema.name() as _, Type::TEXT),
        (&names as _, Type::TEXT_ARRAY),
    ];
    Ok(client.execute_typed(select, &values).await? == names.len() as u64)
}

pub(in super::super) async fn exist(client: &Client, schema: &Schema) -> Result<bool, Failure> {
    has_all(client, schema, &["store_head"]).await
}

/// Returns the number of commits of each store that has rows.
pub(in super::super) async fn commits(
    client: &Client,
    schema: &Schema,
) -> Result<Vec<(String, i64)>, Failure> {
    if !exist(client, schema).await? {
        return Ok(Vec::new());
    }
    let rows = client
        .query_typed(
            &format!("SELECT name, commits FROM {schema}.store_head"),
            &[],
        )
        .await?;
    rows.iter()
        .map(|row| Ok((row.try_get(0)?, row.try_get(1)?)))
        .collect()
}

/// Returns the IDs of the transactions that may change heads.
pub(super) async fn writers(link: Arc<Link>) -> Result<Vec<String>, Failure> {
    let select = "SELECT virtualtransaction FROM pg_catalog.pg_locks \
                  WHERE mode = 'RowExclusiveLock' AND relation = $1::regclass AND database = \
                  (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database())";
    let table = format!("{}.store_head", link.schema);
    let client = link.server.pool.get().await?;
    let selecting = async { Ok(client.query_typed(select, &[(&table, Type::TEXT)]).await?) };
    let rows = client.watch(selecting).await?;
    rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
}

/// Returns the size of a store's entries at these positions.
pub(super) async fn size(
    client: &Client,
    schema: &Schema,
    key: u64,
    Range { start, end }: Range<u64>,
) -> Result<Found, Failure> {
    let select = format!(
        "SELECT coalesce(sum({} + length(payload)), 0) FROM {schema}.store_entry \
         WHERE store = {key} AND position > 0 AND position >= {start} AND position < {end}",
        Entry::OVERHEAD
    );
    let size: i64 = client.query_typed_one(&select, &[]).await?.try_get(0)?;
    Ok(Found {
        size: size.cast_unsigned(),
        ..Found::default()
    })
}

/// Replaces the function `rows_read` that the releases up to 0.1.5 have created, which reads more
/// than it needs.
async fn update_functions(client: &Client, schema: &Schema) -> Result<(), Failure> {
    let outdated = "SELECT FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace \
                    WHERE n.nspname = $1 AND p.proname = 'rows_read' AND strpos(p.prosrc, '<<newest_head>>') = 0 \
                    AND pg_has_role(p.proowner, 'USAGE')";
    let name = schema.name();
    if client
        .execute_typed(outdated, &[(&name, Type::TEXT)])
        .await?
        == 0
    {
        return Ok(());
    }
    let function = ROW_TABLES.split_once("CREATE FUNCTION rows_read");
    let function = function.and_then(|(_, rest)| rest.split_inclusive("END $$;").next());
    let function = function.expect("rows.sql has the function");
    let replace = format!(
        "SELECT pg_advisory_xact_lock(hashtextextended('{schema}.store_head', 0)); \
         CREATE OR REPLACE FUNCTION {schema}.rows_read{function}"
    );
    Ok(client.batch_execute(&replace).await?)
}

/// Creates the tables for rows, or updates their functions if they exist. The inner error describes
/// what the operator has to do first.
pub(super) async fn create(link: Arc<Link>) -> Result<Result<(), String>, Failure> {
    let schema = &link.schema;
    let name = link.schema.name();
    if link.layout.current(&link).await? == Some(Format::One) {
        return Ok(Err(format!(
            "the schema has tables of format 1; run `treewarden store migrate --schema {name}`"
        )));
    }

    let client = link.server.pool.get().await?;
    if client.watch(exist(&client, schema)).await? {
        match client.watch(update_functions(&client, schema)).await {
            // The existing function still works, so a permanent rejection is only logged.
            Err(failure) if failure.is_rejection() && !failure.may_pass() => {
                let error = failure.text();
                crate::log_limited!(info, %error, "failed to replace the function rows_read; activations and failovers can be slower");
            }
            updated => updated?,
        }
        return Ok(Ok(()));
    }

    // Several stores and processes can get here at once. The advisory lock and the second check let
    // only the first of them create the tables.
    let creating = transaction(&client, async {
        let lock = format!(
            "SELECT pg_advisory_xact_lock(hashtextextended('{schema}.store_head', 0)), {DURABLY}"
        );
        client.batch_execute(&lock).await?;
        if !exist(&client, schema).await? {
            client
                .batch_execute(&format!("SET LOCAL search_path = {schema}; {ROW_TABLES}"))
                .await?;
        }
        Ok(())
    });

    // A permanent rejection, such as a missing privilege, needs an operator. Other failures are
    // left to the caller's retry loop.
    match client.watch(creating).await {
        Err(failure) if failure.is_rejection() && !failure.may_pass() => Ok(Err(format!(
            "failed to create the tables for rows: {}; apply the output of `treewarden store schema \
             --upgrade --schema {name} --role ROLE` as an administrator",
            failure.text()
        ))),
        created => created.map(Ok),
    }
}
