//! Read models in the user's PostgreSQL tables.

mod cursors;
mod pool;
mod projection;

use std::fmt;
use std::sync::Arc;

use tokio_postgres::Transaction;
use treewarden_postgres::Address;
use treewarden_runtime::Failure;
use treewarden_supervisor::Child;

use self::cursors::Cursors;
use self::pool::Pool;
use self::projection::{Database, PostgresPart, watch_cursors};
use super::ReadModels;
use super::handle::ReadModel;
use super::options::ReadModelOptions;
use crate::base::AppError;
use crate::deployment::{StartOrder, Wiring};
use crate::entity::DurableEntity;

/// A read model in PostgreSQL tables, for
/// [`App::postgres_read_model`](crate::App::postgres_read_model).
///
/// The app commits each batch of events in one transaction with its cursor, so each event takes
/// effect exactly once. Batches of different ranges run concurrently, at `READ COMMITTED`. After an
/// error or a panic, the transaction is rolled back and retried with backoff.
pub trait PostgresReadModel: Send + Sync + 'static {
    /// The entity type whose events it receives.
    type Entity: DurableEntity;

    /// Leaves the read model's tables empty and in their current shape, for example by dropping and
    /// creating them.
    ///
    /// It runs once for the whole cluster: before the first event, and at each rebuild. No batch
    /// runs at the same time.
    fn reset(
        &self,
        transaction: &Transaction<'_>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Applies an event, or a whole state of a state-stored entity. The events of one entity arrive
    /// in order.
    fn apply(
        &self,
        transaction: &Transaction<'_>,
        key: &<Self::Entity as DurableEntity>::Key,
        event: <Self::Entity as DurableEntity>::Event,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Removes the rows of an entity that was deleted. Later events with its key belong to a new
    /// entity. After a rebuild, the entity may have no rows.
    ///
    /// The default fails, so that a deletion is never ignored by accident.
    fn delete(
        &self,
        transaction: &Transaction<'_>,
        key: &<Self::Entity as DurableEntity>::Key,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        let _ = (transaction, key);
        let error = "an entity was deleted; implement PostgresReadModel::delete to remove its rows";
        std::future::ready(Err(Failure::msg(error)))
    }

    /// Like [`delete`](Self::delete), for an entity of an earlier release whose key no longer parses.
    ///
    /// The default logs a warning with the key's text, and leaves the rows until the next rebuild.
    fn delete_unparsed(
        &self,
        transaction: &Transaction<'_>,
        key: &str,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        let _ = transaction;
        tracing::warn!(
            target: "treewarden::app",
            entity_type = Self::Entity::NAME, key,
            "a read model may still have rows of a deleted entity whose key no longer parses; \
             remove them, or rebuild the read model"
        );
        std::future::ready(Ok(()))
    }
}

/// A bounded pool of connections to the database of read models. Clones share the pool.
#[derive(Clone)]
pub struct PostgresTarget(Pool);

impl PostgresTarget {
    /// Creates a pool of up to 4 connections. It connects on first use.
    ///
    /// # Errors
    ///
    /// Fails if the URL is invalid.
    pub fn new(url: &str) -> Result<Self, AppError> {
        Self::with_connections(url, 4)
    }

    /// Creates a pool of up to `connections` connections.
    ///
    /// # Errors
    ///
    /// Fails if the URL is invalid, or if `connections` is 0.
    pub fn with_connections(url: &str, connections: usize) -> Result<Self, AppError> {
        if connections == 0 {
            let error = "a PostgresTarget needs at least one connection";
            return Err(AppError::invalid(error));
        }
        let address = Address::parse(url).map_err(AppError::invalid)?;
        Ok(Self(Pool::new(address, connections)))
    }
}

impl fmt::Debug for PostgresTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PostgresTarget").finish_non_exhaustive()
    }
}

impl ReadModels {
    pub(crate) fn add_postgres<M: PostgresReadModel>(
        &mut self,
        wiring: &mut Wiring,
        options: ReadModelOptions,
        target: &PostgresTarget,
        model: M,
    ) -> Result<ReadModel, AppError> {
        let database = Arc::new(Database {
            cursors: Cursors {
                app: wiring.shared.name.clone(),
                name: options.name.clone(),
                version: options.version.into(),
                stores: wiring.shared.profile.layout.homes().count() as i32,
            },
            pool: target.0.clone(),
            model,
        });
        let shared = database.clone();
        let part = move |ranges, store| PostgresPart::new(shared.clone(), ranges, store);
        let (read_model, parts) = self.add::<M::Entity, _>(wiring, &options, part)?;
        let id = format!("read-model-{}-cursors", options.name);
        let child = Child::future(id, move || watch_cursors(database.clone(), parts.clone()));
        wiring.add_child(StartOrder::Program, child);
        Ok(read_model)
    }
}
