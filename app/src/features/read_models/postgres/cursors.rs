//! The table `treewarden_read_models`, which has a row for each read model and store.
//!
//! A batch locks its own row before it touches the user's tables, and a reset locks all rows of the
//! read model. So a reset waits for running batches, and later batches see its new *generation*.
//!
//! No statement is prepared outside a transaction, because a pooler could execute it on another
//! connection.

use std::collections::BTreeMap;

use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Error, Row, Transaction};

use crate::base::Range;

const CREATE: &str = "CREATE TABLE treewarden_read_models (
    app text NOT NULL,
    name text NOT NULL,
    store integer NOT NULL,
    stores integer NOT NULL,
    version bigint NOT NULL,
    generation bigint NOT NULL,
    cursor text NOT NULL,
    PRIMARY KEY (app, name, store)
)";
const SELECT: &str = "SELECT store, stores, version, generation, cursor
    FROM treewarden_read_models WHERE app = $1 AND name = $2";
/// The key of the advisory lock that serializes resets: "twrdmodl" in ASCII.
const RESET_LOCK: i64 = 0x7477_7264_6d6f_646c;

/// The rows of one read model, and what this process would write to them.
pub(super) struct Cursors {
    pub(super) app: String,
    pub(super) name: String,
    pub(super) version: i64,
    pub(super) stores: i32,
}

/// A row of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Saved {
    pub(super) store: i32,
    pub(super) stores: i32,
    pub(super) version: i64,
    /// A random number that identifies the last reset.
    pub(super) generation: i64,
    pub(super) cursor: String,
}

impl Saved {
    fn read(row: &Row) -> Result<Self, Error> {
        Ok(Self {
            store: row.try_get(0)?,
            stores: row.try_get(1)?,
            version: row.try_get(2)?,
            generation: row.try_get(3)?,
            cursor: row.try_get(4)?,
        })
    }
}

impl Cursors {
    /// Returns the row of a store. If there is none, returns that of store 0, which every
    /// deployment has.
    pub(super) async fn load(&self, client: &Client, home: Range) -> Result<Option<Saved>, Error> {
        let query = format!("{SELECT} AND store IN (0, $3) ORDER BY store DESC LIMIT 1");
        let store = i32::from(home.0);
        let values = [
            (&self.app as _, Type::TEXT),
            (&self.name as _, Type::TEXT),
            (&store as _, Type::INT4),
        ];
        let rows = client.query_typed(&query, &values).await;
        Ok(read_rows(rows)?.pop())
    }

    pub(super) async fn load_all(&self, client: &Client) -> Result<BTreeMap<i32, Saved>, Error> {
        let values = [(&self.app as _, Type::TEXT), (&self.name as _, Type::TEXT)];
        let rows = read_rows(client.query_typed(SELECT, &values).await)?;
        Ok(rows.into_iter().map(|row| (row.store, row)).collect())
    }

    /// Locks the row of a store, and returns whether it still equals `saved`.
    pub(super) async fn lock(
        &self,
        transaction: &Transaction<'_>,
        saved: &Saved,
    ) -> Result<bool, Error> {
        let query = format!("{SELECT} AND store = $3 FOR UPDATE");
        let rows = transaction
            .query(&query, &[&self.app, &self.name, &saved.store])
            .await;
        Ok(read_rows(rows)?.first() == Some(saved))
    }

    pub(super) async fn save(
        &self,
        transaction: &Transaction<'_>,
        saved: &Saved,
    ) -> Result<(), Error> {
        let update = "UPDATE treewarden_read_models SET cursor = $4
            WHERE app = $1 AND name = $2 AND store = $3";
        let Saved { store, cursor, .. } = saved;
        transaction
            .execute(update, &[&self.app, &self.name, store, cursor])
            .await?;
        Ok(())
    }

    /// Waits for other resets, creates the table if necessary, and returns the current generation.
    pub(super) async fn lock_for_reset(
        &self,
        transaction: &Transaction<'_>,
    ) -> Result<Option<i64>, Error> {
        let lock = format!("SELECT pg_advisory_xact_lock({RESET_LOCK})");
        transaction.batch_execute(&lock).await?;
        // `IF NOT EXISTS` would need the right to create tables even if this one exists.
        let exists = "SELECT to_regclass('treewarden_read_models') IS NOT NULL";
        if !transaction.query_one(exists, &[]).await?.try_get(0)? {
            transaction.batch_execute(CREATE).await?;
        }
        let query = format!("{SELECT} LIMIT 1");
        let rows = read_rows(transaction.query(&query, &[&self.app, &self.name]).await)?;
        Ok(rows.first().map(|row| row.generation))
    }

    /// Deletes the rows of all stores, once their running batches have ended.
    pub(super) async fn delete_all(&self, transaction: &Transaction<'_>) -> Result<(), Error> {
        let delete = "DELETE FROM treewarden_read_models WHERE app = $1 AND name = $2";
        transaction
            .execute(delete, &[&self.app, &self.name])
            .await?;
        Ok(())
    }

    /// Inserts rows like `first` for all stores.
    pub(super) async fn insert_all(
        &self,
        transaction: &Transaction<'_>,
        first: &Saved,
    ) -> Result<(), Error> {
        let insert = "INSERT INTO treewarden_read_models
            (app, name, store, stores, version, generation, cursor)
            SELECT $1, $2, generate_series(0, $3::integer - 1), $3, $4, $5, $6";
        let Saved {
            stores,
            version,
            generation,
            cursor,
            ..
        } = first;
        transaction
            .execute(
                insert,
                &[&self.app, &self.name, stores, version, generation, cursor],
            )
            .await?;
        Ok(())
    }
}

/// A missing table has no rows. The read model is then built from the start.
fn read_rows(rows: Result<Vec<Row>, Error>) -> Result<Vec<Saved>, Error> {
    match rows {
        Err(error) if error.code() == Some(&SqlState::UNDEFINED_TABLE) => Ok(Vec::new()),
        rows => rows?.iter().map(Saved::read).collect(),
    }
}
