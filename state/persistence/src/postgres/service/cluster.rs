//! The [table](crate::storage::cluster_table) of an app's replicas in PostgreSQL.
//!
//! Its statements have a dedicated connection and thread, so a renewal never waits behind commits.
//! If that connection is silent, they are [repeated](super::repetition) on one of the stores.
//! Like those of the stores, they run only on the database that the service has verified.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures_util::future::join3;
use tokio::time::timeout;
use tokio_postgres::Client;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;
use treewarden_base::sync::MutexExt;

use super::repetition::Batch;
use super::{Guard, PostgresService, RECORD, Service};
use crate::postgres::failure::Failure;
use crate::postgres::format1::{DURABLY, transaction};
use crate::postgres::link::Link;
use crate::postgres::pool::Limits;
use crate::postgres::rows::tables::has_all;
use crate::postgres::schema::Schema;
use crate::postgres::server::Server;
use crate::storage::StorageError;
use crate::storage::StorageErrorKind::Failed;
use crate::storage::cluster_table::{Entry, Request, SECRETS, Verb};

/// Adds the tables to the first schema of the search path, or updates them while replicas run.
pub(in super::super) const CLUSTER_TABLE: &str = include_str!("cluster.sql");

const LIMITS: Limits = Limits {
    connections: 1,
    idle_timeout: Duration::from_secs(600),
};
const BEGIN: &str =
    "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = '2s'";
/// A statement that takes longer is cancelled.
pub(super) const STATEMENT_TIMEOUT: Duration = Duration::from_secs(5);

impl PostgresService {
    /// Verifies the schema, and creates or updates the table. `url` is that of the service.
    pub async fn open_cluster_table(&self, url: &str) -> Result<(), StorageError> {
        let server = Server::dedicated(url, LIMITS).map_err(|failure| self.0.error(failure))?;
        self.0.cluster_server.get_or_init(|| server);
        let service = self.0.clone();
        let opening = self.0.link.request(move |_| {
            let service = service.clone();
            async move {
                service.verified().await?;
                create(&service.link).await
            }
        });
        opening.await.map_err(|failure| self.0.error(failure))
    }

    /// Executes the requests in one statement, and returns the entries of each. `highest` is the
    /// highest revision that this process has seen. After an error, the outcome is unknown.
    pub async fn exchange(
        &self,
        requests: Vec<Request>,
        highest: u64,
    ) -> Result<Vec<Vec<Entry>>, StorageError> {
        let closed = || Failure::found(Failed, "the table of the replicas is not open");
        let dedicated = self.0.cluster_server.get();
        let dedicated = dedicated.ok_or_else(|| self.0.error(closed()))?;
        let trusted = self.0.state.locked().trusted_guard();
        if trusted.is_none() {
            self.check().await?;
        }

        let batch = Arc::new(Batch {
            service: self.0.clone(),
            requests,
            highest,
        });
        let result = batch.execute(dedicated).await;
        result.map_err(|failure| self.0.error(failure))
    }
}

impl Service {
    /// Makes one attempt to execute the requests on a connection of `server`, and returns the
    /// entries of each. New revisions exceed `highest`. It fails if the database has not been
    /// verified.
    pub(super) async fn exchange(
        &self,
        server: &Server,
        requests: &[Request],
        highest: u64,
    ) -> Result<Vec<Vec<Entry>>, Failure> {
        let guard = self.state.locked().trusted_guard().ok_or_else(changed)?;
        let client = server.pool.get().await?;
        let calling = async {
            let schema = &self.link.schema;
            let alone = || call(&client, schema, &guard, requests, highest);
            // A statement alone has the server's default isolation level. After a serialization
            // failure, this batch and all later ones run in a `READ COMMITTED` transaction.
            if !self.needs_isolation.load(Relaxed) {
                match alone().await {
                    // The statement was rolled back, so it can be repeated below.
                    Err(failure) if failure.is(&SqlState::T_R_SERIALIZATION_FAILURE) => {}
                    result => return result,
                }
                self.needs_isolation.store(true, Relaxed);
            }
            // The three statements are sent together, so no lock waits for this process.
            let (begun, replies, committed) = join3(
                client.batch_execute(BEGIN),
                alone(),
                client.batch_execute("COMMIT"),
            )
            .await;
            // The errors are checked in the order of the statements, so the first one is reported.
            begun?;
            let replies = replies?;
            committed?;
            Ok(replies)
        };
        let silent = |_| Failure::Unready("the server does not respond".into());
        let result = timeout(STATEMENT_TIMEOUT, client.watch(calling))
            .await
            .map_err(silent)?;

        // The doubt makes the next request verify the database. It does not apply to a guard that
        // has replaced this one in the meantime.
        if let Err(Failure::Unverified(_)) = result {
            let mut state = self.state.locked();
            state.is_doubted |= state
                .guard
                .as_ref()
                .is_some_and(|held| Arc::ptr_eq(held, &guard));
        }
        result
    }
}

fn changed() -> Failure {
    Failure::Unverified("the database was restarted or replaced".into())
}

/// Calls `cluster_exchange`, and returns the entries of each request. It has no effect unless the
/// server instance and the timeline are those of `guard`.
async fn call(
    client: &Client,
    schema: &Schema,
    guard: &Guard,
    requests: &[Request],
    highest: u64,
) -> Result<Vec<Vec<Entry>>, Failure> {
    // Only the guard for tables of format 1 has no condition.
    let Some(instance) = &guard.instance else {
        return Err(Failure::found(
            Failed,
            "the schema has tables of format 1; run `treewarden store migrate`",
        ));
    };

    // The function recognizes the statements of dead replicas by the start of this text.
    let select = format!(
        "SELECT * FROM {schema}.cluster_exchange($1, {DURABLY} AND {instance} AND \
         $2 = (SELECT stamp FROM {schema}.log WHERE name = '{RECORD}'), $2, $3, $4, $5, $6, $7, $8)"
    );

    // The function takes one array for each field of the requests.
    let each = || requests.iter();
    let verbs: Vec<_> = each()
        .map(|request| match request.verb {
            // An eviction is sent as a release without a revision. A schema can still have a
            // function without evictions, which ignores that request. For an unknown verb, it would
            // fail the batch or give the lease away.
            Verb::Evict => "Release".into(),
            verb => format!("{verb:?}"),
        })
        .collect();
    let names: Vec<_> = each().map(|request| &*request.name).collect();
    let contents: Vec<_> = each().map(|request| &*request.value).collect();
    let revisions: Vec<_> = each()
        .map(|request| request.revision.map(u64::cast_signed))
        .collect();
    // Rounding up keeps a lease from ending earlier than its holder expects.
    let millis: Vec<_> = each()
        .map(|request| request.ttl.as_micros().div_ceil(1000) as i64)
        .collect();
    let values = [
        (&schema.name() as _, Type::TEXT),
        (&guard.timeline as _, Type::INT8),
        (&highest.cast_signed() as _, Type::INT8),
        (&verbs as _, Type::TEXT_ARRAY),
        (&names as _, Type::TEXT_ARRAY),
        (&contents as _, Type::BYTEA_ARRAY),
        (&revisions as _, Type::INT8_ARRAY),
        (&millis as _, Type::INT8_ARRAY),
    ];

    // The last row confirms that the batch has run. The function returns no rows if the server
    // instance or the timeline differs from the guard's.
    let rows = client.query_typed(&select, &values).await?;
    let (_confirmation, rows) = rows.split_last().ok_or_else(changed)?;

    // A request can have any number of rows. Each row has its request's number, counted from 1.
    let mut replies = vec![Vec::new(); requests.len()];
    for row in rows {
        replies[row.try_get::<_, i64>(0)? as usize - 1].push(Entry {
            name: row.try_get(1)?,
            revision: row.try_get::<_, i64>(2)?.cast_unsigned(),
            value: row.try_get(3)?,
        });
    }
    Ok(replies)
}

async fn exists(client: &Client, schema: &Schema) -> Result<bool, Failure> {
    has_all(client, schema, &["cluster_entry"]).await
}

/// Returns whether the schema has both tables, a function that supports evictions, and the policy
/// that hides the secrets.
async fn is_current(client: &Client, schema: &Schema) -> Result<bool, Failure> {
    let select = "SELECT FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace \
                  JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid AND c.relname = 'cluster_entry' \
                  WHERE n.nspname = $1 AND p.proname = 'cluster_exchange' AND p.prosrc ~ '<<eviction>>' \
                  AND c.relrowsecurity";
    let name = [(&schema.name() as _, Type::TEXT)];
    Ok(client.execute_typed(select, &name).await? > 0
        && has_all(client, schema, &["cluster_entry", "cluster_renewal"]).await?)
}

/// Creates or updates the tables and the function of `cluster.sql`. If the server permanently
/// rejects an update, the existing ones are used.
async fn create(link: &Link) -> Result<(), Failure> {
    let schema = &link.schema;
    let client = link.server.pool.get().await?;

    // Replicas can start at the same time. The lock precedes the check, so that only the first
    // replica changes the schema.
    let creating = transaction(&client, async {
        let lock = format!(
            "SELECT pg_advisory_xact_lock(hashtextextended('{schema}.cluster_entry', 0)), {DURABLY}"
        );
        client.batch_execute(&lock).await?;
        if !is_current(&client, schema).await? {
            let create = format!("SET LOCAL search_path = {schema}; {CLUSTER_TABLE}");
            client.batch_execute(&create).await?;
        }
        Ok(())
    });

    // A permanent rejection, such as a missing privilege, is an error only if there is no table.
    match client.watch(creating).await {
        Err(failure) if failure.is_rejection() && !failure.may_pass() => {
            let reason = format!(
                "{}; apply the output of `treewarden store schema --replicas --schema {} --role \
                 ROLE` as an administrator",
                failure.text(),
                schema.name()
            );
            if !client.watch(exists(&client, schema)).await? {
                let text = format!("failed to create the table for replicas: {reason}");
                return Err(Failure::Refused(text));
            }

            // Every stored version of the function has the same arguments and results.
            tracing::warn!(
                "failed to update the table for replicas, which may therefore lack evictions, and \
                 show the cluster's secrets to every role that can read it: {reason}"
            );
            Ok(())
        }
        created => created,
    }
}

/// Deletes the secrets, so that the next owner of the schema shares none with the previous one.
pub(super) async fn forget_secrets(client: &Client, schema: &Schema) -> Result<(), Failure> {
    if exists(client, schema).await? {
        let delete = format!("DELETE FROM {schema}.cluster_entry WHERE name = '{SECRETS}'");
        client.batch_execute(&delete).await?;
    }
    Ok(())
}
