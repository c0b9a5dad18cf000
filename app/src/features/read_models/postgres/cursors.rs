//! The table `treewarden_read_models`, which has a row for each read model and store.
//!
//! A batch locks its own row before it touches the user's tables, and a reset locks all rows of the
//! read model. So a reset waits for running batches, and later batches see its new *generation*.
//!
//! Rows whose names start with `$` are *notes*, such as the owner.
//!
//! No statement is prepared outside a transaction, because a pooler could execute it on another
//! connection.

use std::collections::BTreeMap;

use tokio::sync::OnceCell;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Error, Row, Transaction};
use treewarden_persistence::Store;
use treewarden_persistence::follow::Cursor;
use treewarden_postgres::pool::{Share, Work};
use treewarden_postgres::scripts::{self, CURSORS, OWNER_PREFIX};
use treewarden_runtime::Failure;

use super::PostgresTarget;
use super::owner::{Owned, OwnerRow, Ownership};
use crate::base::Range;
use crate::deployment::Wiring;
use crate::features::read_models::ReadModelOptions;

/// The key of the advisory lock that serializes resets: "twrdmodl" in ASCII.
const RESET_LOCK: i64 = 0x7477_7264_6d6f_646c;

/// The rows of one read model, and what this process would write to them.
///
/// The names of apps, read models and entity types need no escape in SQL.
pub(crate) struct Cursors {
    pub(crate) app: String,
    pub(crate) name: String,
    pub(super) version: i64,
    pub(super) stores: i32,
    pub(crate) pool: Share,
    pub(super) ownership: Ownership,
    /// The name of the owner's note. It outlasts a change of the kind of read model.
    owner: String,
    /// The quoted schema that the target names.
    named_schema: Option<String>,
    schema: OnceCell<String>,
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
    fn read(row: &Row) -> Result<Self, Failure> {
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
    /// `name` is the name under which the database has the cursors.
    pub(crate) fn new(
        wiring: &Wiring,
        options: &ReadModelOptions,
        name: String,
        target: &PostgresTarget,
    ) -> Self {
        let object = format!("read-model/{}", options.name);
        Self {
            app: wiring.shared.name.clone(),
            name,
            version: options.version.into(),
            stores: wiring.shared.profile.layout.homes().count() as i32,
            pool: target.pool.share(),
            ownership: Ownership::new(wiring, &object, &target.pool, &target.spare),
            owner: format!("{OWNER_PREFIX}{}", options.name),
            named_schema: target.schema.clone(),
            schema: OnceCell::new(),
        }
    }

    /// Runs `work` in a transaction, and commits it.
    pub(crate) async fn transact<'a, T: Send>(
        &'a self,
        work: impl for<'t> FnOnce(&'t Transaction<'t>, &'t &'a ()) -> Work<'t, T, Failure> + Send,
    ) -> Result<T, Failure> {
        self.pool.get().await?.transact(work).await
    }

    pub(crate) async fn query(&self, select: &str) -> Result<Vec<Row>, Failure> {
        let client = self.pool.get().await?;
        Ok(client.watch(client.query_typed(select, &[])).await??)
    }

    /// Returns the schema that has a table, or will get it. A process asks once, so a later change
    /// of the search path has no effect.
    pub(crate) async fn locate(&self, table: &str) -> Result<String, Failure> {
        if let Some(schema) = &self.named_schema {
            return Ok(schema.clone());
        }
        let select = format!(
            "SELECT coalesce(min(relnamespace::regnamespace::text), quote_ident(current_schema))
            FROM pg_catalog.pg_class WHERE oid = to_regclass('{table}')"
        );
        let schema: Option<String> = self.query(&select).await?[0].try_get(0)?;
        schema.ok_or_else(|| Failure::msg("the search path is empty; use PostgresTarget::schema"))
    }

    /// Returns the qualified name of the table.
    pub(crate) fn table(&self) -> Result<String, Failure> {
        Ok(format!("{}.{CURSORS}", located(&self.schema)?))
    }

    /// Returns the condition for the rows of all stores.
    pub(crate) fn own(&self) -> String {
        format!("app = '{}' AND name = '{}'", self.app, self.name)
    }

    fn owner_row(&self) -> Result<OwnerRow, Failure> {
        let app = &self.app;
        Ok(OwnerRow {
            table: self.table()?,
            column: "cursor",
            condition: format!("app = '{app}' AND name = '{}'", self.owner),
            neighbors: format!("app = '{app}' AND starts_with(name, '{OWNER_PREFIX}')"),
        })
    }

    async fn select(&self, client: &Client, rest: &str) -> Result<Vec<Saved>, Failure> {
        let columns = "store, stores, version, generation, cursor";
        let table = self.table()?;
        let select = format!("SELECT {columns} FROM {table} WHERE {} {rest}", self.own());
        match client.query_typed(&select, &[]).await {
            // The read model is then built from the start.
            Err(error) if error.code() == Some(&SqlState::UNDEFINED_TABLE) => Ok(Vec::new()),
            rows => rows?.iter().map(Saved::read).collect(),
        }
    }

    /// Returns the row of a store. If there is none, returns that of store 0, which every
    /// deployment has.
    pub(super) async fn load(&self, home: Range) -> Result<Option<Saved>, Failure> {
        let client = self.pool.get().await?;
        let rest = format!("AND store IN (0, {home}) ORDER BY store");
        Ok(client.watch(self.select(&client, &rest)).await??.pop())
    }

    pub(super) async fn load_all(&self) -> Result<BTreeMap<i32, Saved>, Failure> {
        let client = self.pool.get().await?;
        let rows = client.watch(self.select(&client, "")).await??;
        Ok(rows.into_iter().map(|row| (row.store, row)).collect())
    }

    /// Locks and returns the rows of some stores. Fails if another service owns the read model.
    pub(super) async fn lock(
        &self,
        transaction: &Transaction<'_>,
        stores: &[i32],
    ) -> Result<Vec<Saved>, Failure> {
        let client = transaction.client();
        let rest = format!("AND store = ANY (ARRAY{stores:?}::int[]) ORDER BY store FOR UPDATE");
        let rows = self.select(client, &rest).await?;
        if !rows.is_empty() {
            self.ownership.verify(client, &self.owner_row()?).await?;
        }
        Ok(rows)
    }

    /// Writes the cursors of locked rows, with the version of this process.
    pub(super) async fn save(
        &self,
        transaction: &Transaction<'_>,
        rows: &[Saved],
    ) -> Result<(), Failure> {
        let table = self.table()?;
        let update = format!(
            "UPDATE {table} SET cursor = next, version = {}
            FROM unnest($1, $2) AS saved (number, next) WHERE {} AND store = number",
            self.version,
            self.own()
        );
        let stores: Vec<_> = rows.iter().map(|row| row.store).collect();
        let cursors: Vec<_> = rows.iter().map(|row| &*row.cursor).collect();
        let values = [
            (&stores as _, Type::INT4_ARRAY),
            (&cursors as _, Type::TEXT_ARRAY),
        ];
        transaction.execute_typed(&update, &values).await?;
        Ok(())
    }

    /// Waits for other resets, creates the table if necessary, and returns the current generation.
    pub(super) async fn lock_for_reset(
        &self,
        transaction: &Transaction<'_>,
    ) -> Result<Option<i64>, Failure> {
        let create = scripts::cursors(located(&self.schema)?);
        let lock = format!("SELECT pg_advisory_xact_lock({RESET_LOCK}); {create}");
        transaction
            .batch_execute(&lock)
            .await
            .map_err(script_failure)?;
        let rows = self.select(transaction.client(), "LIMIT 1").await?;
        Ok(rows.first().map(|row| row.generation))
    }

    /// Puts all stores at the start, once their running batches have ended.
    pub(crate) async fn restart(
        &self,
        transaction: &Transaction<'_>,
        generation: i64,
    ) -> Result<(), Failure> {
        // A commit for several stores locks them in the same order.
        let client = transaction.client();
        self.select(client, "ORDER BY store FOR UPDATE").await?;
        self.ownership.verify(client, &self.owner_row()?).await?;

        let Self { app, name, .. } = self;
        let stores = self.stores;
        let version = self.version;
        let table = self.table()?;
        let replace = format!(
            "DELETE FROM {table} WHERE {};
            INSERT INTO {table} (app, name, store, stores, version, generation, cursor)
            SELECT '{app}', '{name}', generate_series(0, {stores} - 1), {stores}, {version}, {generation}, '{}'",
            self.own(),
            Cursor::start()
        );
        Ok(transaction.batch_execute(&replace).await?)
    }

    /// Adds a note unless it exists. Its number and text are in the columns `generation` and `cursor`.
    pub(crate) async fn add_note(
        &self,
        transaction: &Transaction<'_>,
        name: &str,
        range: Range,
        number: u64,
        text: &str,
    ) -> Result<(), Failure> {
        let insert = format!(
            "INSERT INTO {} (app, name, store, stores, version, generation, cursor)
            VALUES ('{}', '{name}', {range}, 0, 0, {number}, $1) ON CONFLICT DO NOTHING",
            self.table()?,
            self.app
        );
        let values = [(&text as _, Type::TEXT)];
        transaction.execute_typed(&insert, &values).await?;
        Ok(())
    }

    pub(crate) async fn remove_note(
        &self,
        transaction: &Transaction<'_>,
        name: &str,
    ) -> Result<(), Failure> {
        let delete = format!(
            "DELETE FROM {} WHERE app = '{}' AND name = '{name}'",
            self.table()?,
            self.app
        );
        Ok(transaction.batch_execute(&delete).await?)
    }
}

impl Owned for Cursors {
    fn ownership(&self) -> &Ownership {
        &self.ownership
    }

    fn prepare(&self) -> Work<'_, OwnerRow, Failure> {
        Box::pin(async {
            self.schema.get_or_try_init(|| self.locate(CURSORS)).await?;

            // A start does not wait for the reset of another read model.
            let row = self.owner_row()?;
            let found = self.query(&row.select(&row.condition)).await;
            if found.unwrap_or_default().is_empty() {
                let creating = self.transact(|transaction, _| {
                    Box::pin(async {
                        self.lock_for_reset(transaction).await?;
                        self.add_note(transaction, &self.owner, Range(0), 0, "")
                            .await
                    })
                });
                creating.await?;
            }
            Ok(row)
        })
    }

    fn has_other_history<'a>(&'a self, store: &'a Store) -> Work<'a, bool, Failure> {
        Box::pin(async {
            let Some(saved) = self.load(Range(0)).await? else {
                return Ok(false);
            };
            Ok(saved.stores != self.stores || !saved.cursor.parse::<Cursor>()?.belongs_to(store))
        })
    }
}

/// Adds the remedy to the error of a role that cannot create a table.
pub(crate) fn script_failure(error: Error) -> Failure {
    if error.code() != Some(&SqlState::INSUFFICIENT_PRIVILEGE) {
        return error.into();
    }
    Failure::msg(format!(
        "{}; apply the output of `treewarden store schema` with --read-models or --export as an \
         administrator",
        treewarden_postgres::describe(&error)
    ))
}

/// Returns a schema, or fails if the start has not [located](Cursors::locate) it yet.
pub(crate) fn located(schema: &OnceCell<String>) -> Result<&String, Failure> {
    let early = || Failure::msg("the read model has not found its tables yet");
    schema.get().ok_or_else(early)
}
