//! The [`DurableEnd`] of the log, stored as the only row of the template table `bytes`.

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use crate::postgres::failure::Failure;
use crate::postgres::right::Right;
use crate::postgres::schema::Schema;
use crate::storage::DurableEnd;

/// Replaces the mark, unless this writer has been fenced.
pub(super) async fn record(
    client: &Client,
    schema: &Schema,
    right: Right,
    end: &DurableEnd,
) -> Result<(), Failure> {
    let upsert = format!(
        "INSERT INTO {schema}.bytes (at, bytes) \
         SELECT 0, $2 WHERE EXISTS (SELECT FROM {schema}.store WHERE stamp = $1 FOR UPDATE) \
         ON CONFLICT (at) DO UPDATE SET bytes = excluded.bytes"
    );
    let bytes = end.encode().to_vec();
    let parameters = [(&right.stamp as _, Type::INT8), (&bytes as _, Type::BYTEA)];
    client.execute_typed(&upsert, &parameters).await?;
    Ok(())
}

pub(super) async fn read(client: &Client, schema: &Schema) -> Result<Option<DurableEnd>, Failure> {
    let select = format!("SELECT bytes FROM {schema}.bytes WHERE at = 0");
    match client.query_typed_opt(&select, &[]).await? {
        Some(row) => Ok(DurableEnd::decode(row.try_get(0)?)),
        None => Ok(None),
    }
}
