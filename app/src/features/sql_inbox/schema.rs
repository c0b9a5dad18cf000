//! [`Inbox`]: creates the tables, and records which commands the app's processes expose.
//!
//! Every statement is unnamed and has a transaction with a fixed isolation level, so a pooler and
//! the role's defaults make no difference.

use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use tokio::time::timeout;
use tokio_postgres::Transaction;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;
use treewarden_persistence::Store;
use treewarden_postgres::describe;
use treewarden_postgres::pool::{Share, Work};
use treewarden_postgres::scripts::{self, OWNER_LANE};
use treewarden_runtime::Failure;

use super::commands::Exposed;
use super::monitor::{Monitor, Task};
use super::receipts;
use super::transfer::range_of;
use crate::base::{Layout, Range};
use crate::features::read_models::postgres::{Owned, OwnerRow, Ownership};

/// The number of lanes, which `inbox.sql` has too.
pub(super) const LANES: u16 = 16;
/// After this time, a statement is cancelled.
pub(super) const TIMEOUT: Duration = Duration::from_secs(15);
/// The key of the advisory lock that serializes registrations: "twrdinbx" in ASCII.
const REGISTER_LOCK: i64 = 0x7477_7264_696e_6278;

pub(super) struct Inbox {
    pub(super) app: String,
    /// The quoted name. It has no character that needs an escape.
    pub(super) schema: String,
    /// A random number that identifies this process in `inbox_command`.
    pub(super) process: i64,
    pub(super) layout: Layout,
    pub(super) pool: Share,
    pub(super) ownership: Ownership,
    pub(super) commands: Vec<Exposed>,
    pub(super) monitor: Arc<Monitor>,
}

impl Inbox {
    /// Runs `work` in a transaction, and commits it.
    pub(super) async fn transact<'a, T: Send>(
        &'a self,
        work: impl for<'t> FnOnce(&'t Transaction<'t>, &'t &'a ()) -> Work<'t, T, Failure> + Send,
    ) -> Result<T, Failure> {
        // With one timeout for both, a busy process would cancel transactions that have just begun.
        let late = |_| Failure::msg(format!("a transaction has not ended within {TIMEOUT:?}"));
        let mut client = timeout(TIMEOUT, self.pool.get()).await.map_err(late)??;
        timeout(TIMEOUT, client.transact(work))
            .await
            .map_err(late)?
    }

    /// Creates the objects if they are missing, and renews the commands of this process.
    ///
    /// The commands of a process that has stopped remain until another one registers, so `send`
    /// works while the app is down.
    pub(super) async fn register(&self) -> Result<(), Failure> {
        self.prepare().await?;
        self.ownership.confirm().await?;
        self.transact(|transaction, _| Box::pin(self.renew(transaction)))
            .await
    }

    pub(super) fn owner_row(&self) -> OwnerRow {
        OwnerRow {
            table: format!("{}.inbox_lane", self.schema),
            column: "app",
            condition: format!("lane = {OWNER_LANE}"),
            neighbors: format!("lane = {OWNER_LANE}"),
        }
    }

    /// Creates, repairs and upgrades the objects.
    ///
    /// It also adds the missing lanes, and fails if the schema has the inbox of another app.
    async fn set_up(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        let schema = &self.schema;
        let script = scripts::inbox(schema);
        let script =
            format!("SELECT pg_advisory_xact_lock({REGISTER_LOCK}); SAVEPOINT script; {script}");

        // Outdated objects keep working for a role that cannot change them.
        let denied = match transaction.batch_execute(&script).await {
            Err(error) if error.code() == Some(&SqlState::INSUFFICIENT_PRIVILEGE) => {
                transaction.batch_execute("ROLLBACK TO script").await?;
                Some(Failure::msg(format!(
                    "its objects are missing or outdated: {}; apply the output of `treewarden store \
                     schema --inbox --schema {schema} --role ROLE` as an administrator",
                    describe(&error)
                )))
            }
            applied => applied.map(|()| None)?,
        };
        self.monitor.note(Task::Script, denied.as_ref());

        // A copy of only the schema has no lanes. `OWNER_LANE` is no real lane. Its column `app`
        // has the record of the owning service, which starts empty.
        let lanes = format!(
            "WITH added AS (
                INSERT INTO {schema}.inbox_lane
                SELECT lane, CASE lane WHEN {OWNER_LANE} THEN '' ELSE $1 END, 0
                FROM generate_series({OWNER_LANE}, {LANES} - 1) AS lane
                WHERE lane NOT IN (SELECT lane FROM {schema}.inbox_lane)
            )
            SELECT (SELECT app FROM {schema}.inbox_lane WHERE lane = 0), {}",
            scripts::hidden_table(schema, true)
        );
        let app = [(&self.app as _, Type::TEXT)];
        let row = transaction.query_typed_one(&lanes, &app).await?;

        // A schema with the name of a role heads that role's search path. A migration can then
        // create an empty table in it, which *hides* the user's table of the same name.
        if let Some(table) = row.try_get(1)? {
            scripts::warn_of_hidden_table(schema, table);
        }

        // The `SELECT` does not see the lanes that its own statement has inserted, so `None` means
        // that they were just created.
        match row.try_get::<_, Option<&str>>(0)? {
            // A new inbox accepts messages before range 0 has claimed it.
            None => self.renew(transaction).await,
            Some(app) if app == self.app => Ok(()),
            Some(other) => Err(Failure::msg(format!(
                "the schema {schema} has the inbox of the app {other}; select another one with \
                 SqlInbox::schema"
            ))),
        }
    }

    async fn renew(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        let schema = &self.schema;
        let lock = format!("SELECT pg_advisory_xact_lock({REGISTER_LOCK})");
        transaction.batch_execute(&lock).await?;

        let renew = format!(
            "WITH expired AS (
                DELETE FROM {schema}.inbox_command WHERE expires_at < now() AND process <> $1
            )
            INSERT INTO {schema}.inbox_command
            SELECT entity_type, command, $1, arguments, now() + interval '15 minutes'
            FROM jsonb_to_recordset($2::jsonb) AS own (entity_type text, command text, arguments text[])
            ON CONFLICT (entity_type, command, process) DO UPDATE SET expires_at = excluded.expires_at"
        );
        let rows = Value::Array(self.commands.iter().map(Exposed::row).collect()).to_string();
        let values = [(&self.process as _, Type::INT8), (&rows as _, Type::TEXT)];
        transaction.execute_typed(&renew, &values).await?;
        Ok(())
    }

    /// Lets the next registration remove the commands of this process.
    pub(super) async fn retire(&self) -> Result<(), Failure> {
        let schema = &self.schema;
        let expire = format!(
            "UPDATE {schema}.inbox_command SET expires_at = '-infinity' WHERE process = $1"
        );
        self.transact(|transaction, _| {
            Box::pin(async {
                let process = [(&self.process as _, Type::INT8)];
                transaction.execute_typed(&expire, &process).await?;
                Ok(())
            })
        })
        .await
    }
}

impl Owned for Inbox {
    fn ownership(&self) -> &Ownership {
        &self.ownership
    }

    fn prepare(&self) -> Work<'_, OwnerRow, Failure> {
        Box::pin(async {
            self.transact(|transaction, _| Box::pin(self.set_up(transaction)))
                .await?;
            Ok(self.owner_row())
        })
    }

    fn has_other_history<'a>(&'a self, store: &'a Store) -> Work<'a, bool, Failure> {
        Box::pin(async {
            // This service does not poll before its claim, so a recent poll is that of another one.
            let schema = &self.schema;
            let select = format!(
                "SELECT lane, receipt, EXISTS (
                    SELECT FROM pg_catalog.pg_stat_activity
                    WHERE datname = current_database() AND query_start > now() - interval '5 s'
                    AND starts_with(query, 'SELECT (SELECT count(*) FROM (SELECT FROM {schema}.inbox_dead')
                ) FROM {schema}.inbox_lane WHERE lane >= 0"
            );
            let client = self.pool.get().await?;
            let lanes = client.watch(client.query_typed(&select, &[])).await??;

            for row in lanes {
                let lane = row.try_get::<_, i16>(0)?.cast_unsigned();
                let confirmed = row.try_get::<_, i64>(1)?.cast_unsigned();
                let is_polled: bool = row.try_get(2)?;
                let is_in_store = self.layout.home(range_of(lane)) == Range(0);
                if is_polled
                    || is_in_store && confirmed > receipts::journal(store, lane).load().await?
                {
                    return Ok(true);
                }
            }
            Ok(false)
        })
    }
}
