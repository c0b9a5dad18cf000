//! [`Writer`]: the part of a read model in PostgreSQL that knows its tables.

use std::future::ready;

use tokio_postgres::Transaction;
use treewarden_persistence::Store;
use treewarden_persistence::actor::Stored;
use treewarden_persistence::follow::{Change, Followed};
use treewarden_runtime::Failure;

use super::projection::PostgresPart;

pub(crate) trait Writer: Sized + Send + Sync + 'static {
    type Event: Stored + Send + 'static;
    /// The unit of what a batch writes.
    type Item: Send + 'static;
    /// What the projection of one store remembers until it fails or is reset.
    type Cache: Default + Send + Sync;
    /// Whether each row belongs to one store, and `write` runs no code of the program. Stores then
    /// share their commits, and each one rebuilds its rows in place.
    const IS_EXPORT: bool = false;

    /// Checks the tables, before this process reads its first cursor.
    fn start(&self) -> impl Future<Output = Result<(), Failure>> + Send {
        ready(Ok(()))
    }

    fn reset(&self, _: &Transaction<'_>) -> impl Future<Output = Result<(), Failure>> + Send {
        ready(Ok(()))
    }

    /// Does the work that must precede the next batch of a store.
    fn before(&self, _: &PostgresPart<Self>) -> impl Future<Output = Result<(), Failure>> + Send {
        ready(Ok(()))
    }

    /// Does the work that needs no connection.
    fn prepare(
        &self,
        cache: &Self::Cache,
        store: &Store,
        changes: Vec<Followed<Change<Self::Event>>>,
    ) -> impl Future<Output = Result<Vec<Self::Item>, Failure>> + Send;

    fn write(
        &self,
        transaction: &Transaction<'_>,
        items: Vec<Self::Item>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;
}
