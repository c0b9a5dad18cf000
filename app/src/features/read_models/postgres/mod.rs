//! Read models in the user's PostgreSQL tables.

mod claimant;
mod cursors;
mod database;
mod owner;
mod projection;
mod writer;

use std::fmt;
use std::sync::Arc;

use tokio_postgres::Transaction;
use treewarden_persistence::Store;
use treewarden_persistence::follow::{Change, Followed};
use treewarden_postgres::Address;
use treewarden_postgres::pool::{Pool, Purpose};
use treewarden_runtime::Failure;
use treewarden_supervisor::Child;

pub(super) use self::cursors::{Cursors, located, script_failure};
pub(super) use self::database::Database;
pub(crate) use self::owner::{Owned, OwnerRow, Ownership, Rivals, keep_claim};
pub(super) use self::projection::PostgresPart;
use self::projection::watch_cursors;
pub(super) use self::writer::Writer;
use super::change::EntityChange;
use super::handle::ReadModel;
use super::options::ReadModelOptions;
use super::parts::Parts;
use super::{Followee, ReadModels, key_text, parse_key};
use crate::base::{AppError, check_name};
use crate::deployment::{StartOrder, Wiring};
use crate::entity::DurableEntity;

/// A read model in PostgreSQL tables, for
/// [`App::postgres_read_model`](crate::App::postgres_read_model).
///
/// The app commits each batch of events in one transaction with its cursor, so each event takes
/// effect exactly once. Batches of different ranges run concurrently, at `READ COMMITTED`. After an
/// error or a panic, the transaction is rolled back and retried with backoff.
#[cfg(feature = "postgres")]
pub trait PostgresReadModel: Send + Sync + 'static {
    /// The entity type whose events it receives.
    type Entity: DurableEntity;

    /// Leaves the read model's tables empty and in their current shape. Prefer `CREATE TABLE IF
    /// NOT EXISTS` and `DELETE` to dropping a table, which loses its grants and fails under a view.
    ///
    /// It runs once for the whole cluster: before the first event, and at each rebuild. No batch
    /// runs at the same time.
    fn reset(
        &self,
        transaction: &Transaction<'_>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Applies an event, or a whole state of a state-stored entity. The events of one entity arrive
    /// in order.
    ///
    /// The default fails. Implement either this method or [`apply_change`](Self::apply_change).
    fn apply(
        &self,
        transaction: &Transaction<'_>,
        key: &<Self::Entity as DurableEntity>::Key,
        event: <Self::Entity as DurableEntity>::Event,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        let _ = (transaction, key, event);
        let error = "implement PostgresReadModel::apply or PostgresReadModel::apply_change";
        std::future::ready(Err(Failure::msg(error)))
    }

    /// Applies an event or a deletion, with its sequence number and its commit time.
    ///
    /// The default calls [`apply`](Self::apply) or [`delete`](Self::delete).
    fn apply_change(
        &self,
        transaction: &Transaction<'_>,
        change: EntityChange<
            <Self::Entity as DurableEntity>::Key,
            <Self::Entity as DurableEntity>::Event,
        >,
    ) -> impl Future<Output = Result<(), Failure>> + Send {
        async move {
            match change.event {
                Some(event) => self.apply(transaction, &change.key, event).await,
                None => self.delete(transaction, &change.key).await,
            }
        }
    }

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

    /// Like [`delete`](Self::delete), for an entity whose stored key no longer parses.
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

/// Writes each change through the program's own [`PostgresReadModel`].
struct Custom<M>(M);

impl<M: PostgresReadModel> Writer for Custom<M> {
    type Event = <M::Entity as DurableEntity>::Event;
    type Item = Followed<Change<Self::Event>>;
    type Cache = ();

    async fn reset(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        self.0.reset(transaction).await
    }

    async fn prepare(
        &self,
        (): &(),
        _: &Store,
        batch: Vec<Self::Item>,
    ) -> Result<Vec<Self::Item>, Failure> {
        Ok(batch)
    }

    async fn write(
        &self,
        transaction: &Transaction<'_>,
        batch: Vec<Self::Item>,
    ) -> Result<(), Failure> {
        for followed in batch {
            let text = key_text::<M::Entity>(&followed.journal);
            let key = parse_key::<M::Entity>(text);
            if key.is_err() && matches!(followed.event, Change::Deleted) {
                self.0.delete_unparsed(transaction, text).await?;
            } else {
                let change = EntityChange::new(key?, followed);
                self.0.apply_change(transaction, change).await?;
            }
        }
        Ok(())
    }
}

/// A bounded pool of connections to the database of read models. Clones share the pool.
///
/// It is separate from the pool of the stores, so a slow read model cannot delay a commit. If several
/// read models share two or more connections, none of them takes all. While a statement is silent
/// for over three seconds, one more connection checks whether the server is working on it.
/// If all connections stay in use for a second, one node opens a spare connection for the
/// heartbeats that keep other services out.
#[derive(Clone)]
#[cfg(feature = "postgres")]
pub struct PostgresTarget {
    pub(crate) pool: Pool,
    /// One connection for the heartbeats of all objects, while their pools are exhausted.
    pub(crate) spare: Pool,
    /// The quoted name.
    schema: Option<String>,
}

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
        Ok(Self {
            pool: Pool::new(address.clone(), connections, Purpose::Statements),
            spare: Pool::new(address, 1, Purpose::Statements),
            schema: None,
        })
    }

    /// Returns a target with the same pool, whose exports and cursors are in this schema. The app
    /// creates the schema if it is missing. By default, it uses the connection's search path.
    ///
    /// An inbox has [its own setting](crate::SqlInbox::schema).
    ///
    /// # Errors
    ///
    /// Fails if the name breaks the [rules for an app's name](crate::AppConfig::new).
    pub fn schema(&self, name: &str) -> Result<Self, AppError> {
        check_name("schema", name)?;
        Ok(Self {
            schema: Some(format!("\"{name}\"")),
            ..self.clone()
        })
    }
}

impl fmt::Debug for PostgresTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PostgresTarget").finish_non_exhaustive()
    }
}

pub(super) type PostgresParts<W> = Arc<Parts<PostgresPart<W>>>;

impl ReadModels {
    pub(crate) fn add_postgres<M: PostgresReadModel>(
        &mut self,
        wiring: &mut Wiring,
        options: ReadModelOptions,
        target: &PostgresTarget,
        model: M,
    ) -> Result<ReadModel, AppError> {
        let followee = Followee::of::<M::Entity>();
        let cursors = Cursors::new(wiring, &options, options.name.clone(), target);
        let database = Database::new(cursors.into(), Custom(model), options.interval);
        let (read_model, _) = self.add_writer(wiring, followee, &options, database.into())?;
        Ok(read_model)
    }

    pub(super) fn add_writer<W: Writer>(
        &mut self,
        wiring: &mut Wiring,
        followee: Followee,
        options: &ReadModelOptions,
        database: Arc<Database<W>>,
    ) -> Result<(ReadModel, PostgresParts<W>), AppError> {
        let shared = database.clone();
        let part = move |ranges, store| PostgresPart::new(shared.clone(), ranges, store);
        let (read_model, parts) = self.add(wiring, followee.with_times(), options, part)?;
        keep_claim(wiring, self.rivals.clone(), database.cursors.clone());

        let id = format!("read-model-{}-cursors", options.name);
        let watched = parts.clone();
        let child = Child::future(id, move || watch_cursors(database.clone(), watched.clone()));
        wiring.add_child(StartOrder::Program, child);
        Ok((read_model, parts))
    }
}
