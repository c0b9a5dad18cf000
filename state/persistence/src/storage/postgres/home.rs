//! Detects tables that were copied from elsewhere: a restored backup, or a promoted standby.
//!
//! A copy still records the identity of the server that it came from.

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use super::failure::Failure;
use super::right::Right;
use super::schema::Schema;

/// Where tables are, and where they say that they belong.
#[derive(Clone, Debug, Default)]
pub(super) struct Home {
    here: String,
    recorded: String,
}

impl Home {
    pub(super) async fn find(client: &Client, schema: &Schema) -> Result<Self, Failure> {
        // The first digits of a WAL file name are the timeline, which changes with each promotion
        // and each restore.
        let here = "SELECT concat_ws('/', system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8), d.oid, $1::text::regnamespace::oid) \
                    FROM pg_control_system(), pg_database d WHERE d.datname = current_database()";
        let here = client
            .query_typed_one(here, &[(&schema.to_string(), Type::TEXT)])
            .await;
        let here = match here {
            Ok(row) => row.try_get(0)?,
            Err(error) if error.as_db_error().is_some() => {
                tracing::debug!(%error, "failed to read the server's identity, so restored copies are not detected");
                String::new()
            }
            Err(error) => return Err(error.into()),
        };
        let recorded = format!("SELECT home FROM {schema}.store");
        let recorded = client.query_typed_one(&recorded, &[]).await?.try_get(0)?;
        Ok(Self { here, recorded })
    }

    pub(super) fn is_copy(&self) -> bool {
        ![&self.here, &self.recorded]
            .iter()
            .any(|home| home.is_empty())
            && self.here != self.recorded
    }

    pub(super) fn is_settled(&self) -> bool {
        self.here == self.recorded
    }

    /// From now on the tables belong here.
    pub(super) async fn settle(
        mut self,
        client: &Client,
        schema: &Schema,
        right: Right,
    ) -> Result<Self, Failure> {
        let settle = format!("UPDATE {schema}.store SET home = $2 WHERE stamp = $1");
        let parameters = [
            (&right.stamp as _, Type::INT8),
            (&self.here as _, Type::TEXT),
        ];
        if client.execute_typed(&settle, &parameters).await? == 0 {
            right.check(client, schema).await?;
        }
        self.recorded.clone_from(&self.here);
        Ok(self)
    }
}
