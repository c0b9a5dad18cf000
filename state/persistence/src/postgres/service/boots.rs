//! The latest boot of each node of a cluster with voters.
//!
//! The boots are rows of the table `file` that belong to no store, so they need no migration and no
//! further privilege. Their statements have no guard, because a node needs its peers before it can
//! verify the schema.

use tokio_postgres::types::Type;

use super::PostgresService;
use crate::postgres::failure::Failure;
use crate::postgres::link::{Attempt, Link};
use crate::postgres::schema::Format;
use crate::storage::StorageError;

/// The value of the column `log`.
pub(super) const BOOTS: &str = "$boots";
/// Only this many of the latest boots are kept, because nodes can have new names at each start.
const BOOTS_MAX: usize = 1000;

impl PostgresService {
    /// Stores these boots under their names, and returns all boots. The name `$` is never removed.
    /// While the schema has no tables of format 2, it stores nothing and returns none.
    pub async fn register_boots(
        &self,
        boots: Vec<(String, u64)>,
    ) -> Result<Vec<(String, u64)>, StorageError> {
        let request = move |Attempt { link, .. }| {
            let boots = boots.clone();
            async move { register(&link, &boots).await }
        };
        let registered = self.0.link.request(request).await;
        registered.map_err(|failure| self.0.error(failure))
    }
}

/// Makes one attempt of [`PostgresService::register_boots`]. It is safe to repeat.
async fn register(link: &Link, boots: &[(String, u64)]) -> Result<Vec<(String, u64)>, Failure> {
    // Only format 2 has the column `log`, which separates the boots from the files of stores.
    if link.layout.current(link).await? != Some(Format::Two) {
        return Ok(Vec::new());
    }

    let schema = &link.schema;
    let client = link.server.pool.get().await?;
    let registering = async {
        for (name, boot) in boots {
            // The row '$' is not a node's boot. It tells starting nodes that their peers must be
            // registered here, so it is never pruned. The column `id` has the boot. The row `$1` is
            // not pruned either, because one statement must not both delete and update a row.
            let upsert = format!(
                "WITH pruned AS (
                     DELETE FROM {schema}.file WHERE log = '{BOOTS}' AND name IN (
                         SELECT name FROM {schema}.file WHERE log = '{BOOTS}' AND name NOT IN ('$', $1)
                         ORDER BY id DESC OFFSET {BOOTS_MAX}
                     )
                 )
                 INSERT INTO {schema}.file (log, name, id) VALUES ('{BOOTS}', $1, $2)
                 ON CONFLICT (log, name) DO UPDATE SET id = $2"
            );
            let values = [
                (name as _, Type::TEXT),
                (&boot.cast_signed() as _, Type::INT8),
            ];
            client.execute_typed(&upsert, &values).await?;
        }

        let select = format!("SELECT name, id FROM {schema}.file WHERE log = '{BOOTS}'");
        let mut found = Vec::new();
        for row in client.query_typed(&select, &[]).await? {
            found.push((row.try_get(0)?, row.try_get::<_, i64>(1)?.cast_unsigned()));
        }
        Ok(found)
    };
    client.watch(registering).await
}
