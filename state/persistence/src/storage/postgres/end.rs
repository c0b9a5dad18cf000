//! The [`DurableEnd`] of the log, stored as the only row of the template table `bytes`.
//!
//! The server does not lose part of a transaction, and a failover rolls the mark back together
//! with the log. The mark therefore only has to detect tables that were emptied or restored in
//! part. Releases without marks never read this table, so the layout keeps its version.

use tokio_postgres::types::Type;

use super::change::Change;
use super::failure::Failure;
use crate::storage::DurableEnd;

/// Replaces the mark, unless this writer has been fenced.
pub(super) async fn record(change: Change, end: DurableEnd) -> Result<(), Failure> {
    let schema = &change.schema;
    let upsert = format!(
        "INSERT INTO {schema}.bytes (at, bytes) \
         SELECT 0, $2 WHERE EXISTS (SELECT FROM {schema}.store WHERE stamp = $1 FOR UPDATE) \
         ON CONFLICT (at) DO UPDATE SET bytes = excluded.bytes"
    );
    let bytes = end.encode().to_vec();
    let parameters = [
        (&change.right.stamp as _, Type::INT8),
        (&bytes as _, Type::BYTEA),
    ];
    change.client.execute_typed(&upsert, &parameters).await?;
    Ok(())
}

pub(super) async fn read(change: Change) -> Result<Option<DurableEnd>, Failure> {
    let (client, schema) = (&change.client, &change.schema);
    if !schema.is_prepared(client).await? {
        return Ok(None);
    }
    let select = format!("SELECT bytes FROM {schema}.bytes WHERE at = 0");
    match client.query_typed_opt(&select, &[]).await? {
        Some(row) => Ok(DurableEnd::decode(row.try_get(0)?)),
        None => Ok(None),
    }
}
