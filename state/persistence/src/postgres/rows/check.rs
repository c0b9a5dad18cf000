//! Verifies the rows of a store in one snapshot of the database. It needs no claim, and only reads.

use std::future::ready;

use tokio_postgres::Client;
use tokio_postgres::types::{ToSql, Type};

use super::{calls, tables};
use crate::common::files::MARKER;
use crate::common::results::Checked;
use crate::postgres::batch::Argument;
use crate::postgres::failure::Failure;
use crate::postgres::link::{Attempt, Link};
use crate::postgres::right::Right;
use crate::postgres::{Postgres, block_on};
use crate::rows;
use crate::rows::findings::damage;
use crate::rows::{Commit, Found, Garbage, Query, Request, RowBackend, RowOptions};
use crate::storage::{StorageError, StorageErrorKind, StorageFuture};

impl Postgres {
    /// Verifies the rows of an app's store, or returns `None` if the store has no rows. It blocks the
    /// thread. Not part of the public API.
    #[doc(hidden)]
    pub fn check_rows_blocking(&self) -> Result<Option<Checked>, StorageError> {
        let check = |Attempt { link, .. }| async move {
            let client = link.server.pool.get().await?;
            if !client.watch(tables::exist(&client, &link.schema)).await? {
                return Ok(Ok(None));
            }
            let checked = client.watch(check(&client, &link)).await;
            // If this fails, the connection is gone, and the transaction with it.
            let rollback = async { Ok(client.batch_execute("ROLLBACK").await?) };
            drop(client.watch(rollback).await);
            checked
        };
        let checked = block_on(async { self.link()?.request(check).await });
        checked.map_err(|failure| self.error(failure, "check the rows"))?
    }
}

/// Checks the rows of a store in one snapshot. Returns `None` if the store does not use rows.
///
/// The outer error is for the caller's retry loop, and the inner one is final. Damage is part of
/// `Checked`, and not an error. The caller must end the transaction.
async fn check(
    client: &Client,
    link: &Link,
) -> Result<Result<Option<Checked>, StorageError>, Failure> {
    client
        .batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        .await?;
    let schema = &link.schema;
    let select = format!(
        "SELECT (SELECT epoch FROM {schema}.log WHERE name = $1),
             EXISTS (SELECT FROM {schema}.file WHERE log = $1 AND name = '{MARKER}'),
             EXISTS (SELECT FROM {schema}.store_head WHERE name = $1 AND is_live)"
    );
    let row = client
        .query_typed_one(&select, &[(&&*link.store, Type::TEXT)])
        .await?;

    // A store that uses rows has an epoch, the marker file and a live head. The marker is created
    // and the head becomes live in the same commit, so one without the other is damage.
    let damaged_table = match (row.try_get(0)?, row.try_get(1)?, row.try_get(2)?) {
        (_, false, false) => return Ok(Ok(None)),
        (Some(epoch), true, true) => {
            // Reads do not check the stamp.
            let right = Right { epoch, stamp: 0 };
            return Ok(rows::check(&Snapshot {
                client,
                link,
                right,
            })
            .await
            .map(Some));
        }
        (None, ..) => "log",
        (_, false, _) => "file",
        (.., false) => "store_head",
    };
    let what = format!("the store's row in the table {damaged_table} is missing; restore a backup");
    Ok(Ok(Some(Checked {
        // The damage concerns the whole store, so its position is 0.
        damages: vec![damage(0, &what)],
        ..Checked::default()
    })))
}

struct Snapshot<'a> {
    client: &'a Client,
    link: &'a Link,
    right: Right,
}

impl Snapshot<'_> {
    /// Runs a query on this connection. A batch would run on another one, outside the snapshot.
    async fn query(&self, request: Request) -> Result<Found, Failure> {
        let Link { schema, store, .. } = self.link;
        // `rows_read` has no action for this request.
        if let Request::Size(key, positions) = request {
            return tables::size(self.client, schema, key, positions).await;
        }

        // The 0 is the number of commits that the server must have, so any number is accepted.
        let (arguments, _) = calls::read(store, (self.right, 0), request);
        let mut values: Vec<(Box<dyn ToSql + Send + Sync>, Type)> =
            vec![(Box::new(schema.to_string()), Type::TEXT)];
        for argument in arguments {
            values.push(match argument {
                Argument::Number(it) => (Box::new(vec![it]), Type::INT8_ARRAY),
                Argument::Numbers(all) => (Box::new(all), Type::INT8_ARRAY),
                Argument::Text(it) => (Box::new(vec![it.to_string()]), Type::TEXT_ARRAY),
                Argument::ByteStrings(all) => (
                    Box::new(all.iter().map(|bytes| bytes.to_vec()).collect::<Vec<_>>()),
                    Type::BYTEA_ARRAY,
                ),
                Argument::Bytes(_) => unreachable!("only writes have them"),
            });
        }
        let values: Vec<(&(dyn ToSql + Sync), Type)> = values
            .iter()
            .map(|(value, of)| (&**value as _, of.clone()))
            .collect();

        // The function takes a batch of requests. This batch has one, with the number 0.
        let select = format!(
            "SELECT * FROM {schema}.rows_read($1, '{{0}}', $2, $3, $4, $5, $6, $7, $8, $9)"
        );
        let rows = self.client.query_typed(&select, &values).await?;
        Ok(calls::found(&rows, self.right)?.0)
    }
}

fn read_only<'a, T: Send + 'a>() -> StorageFuture<'a, T> {
    let error = StorageError::new(StorageErrorKind::Failed, "change the rows during a check");
    Box::pin(ready(Err(error)))
}

impl RowBackend for Snapshot<'_> {
    fn options(&self) -> RowOptions {
        RowOptions {
            is_default: true,
            placement: |_| None,
            segment_bytes: 0,
        }
    }

    fn has_tables(&self) -> StorageFuture<'_, bool> {
        Box::pin(ready(Ok(true)))
    }

    fn create_tables(&self) -> StorageFuture<'_, Result<(), String>> {
        read_only()
    }

    fn read(&self, query: Query) -> StorageFuture<'_, Found> {
        let failed =
            |failure: Failure| failure.into_storage(format!("read rows, in {}", self.link.place()));
        Box::pin(async move { self.query(query.0).await.map_err(failed) })
    }

    fn write(&self, _: Commit) -> StorageFuture<'_, ()> {
        read_only()
    }

    fn delete(&self, _: Garbage) -> StorageFuture<'_, usize> {
        read_only()
    }

    fn revoke(&self, _: StorageErrorKind, _: &str) {}
}
