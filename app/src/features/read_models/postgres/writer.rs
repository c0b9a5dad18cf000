//! [`Writer`]: the part of a read model in PostgreSQL that knows its tables.

use tokio_postgres::Transaction;
use treewarden_persistence::Store;
use treewarden_persistence::actor::Stored;
use treewarden_persistence::follow::{Change, Followed};
use treewarden_runtime::Failure;

/// The next key that a sweep checks, and the last range of its store.
pub(crate) struct Sweep {
    pub(crate) range: i16,
    pub(crate) key: String,
    pub(crate) last_range: i16,
}

pub(crate) trait Writer: Send + Sync + 'static {
    type Event: Stored + Send + 'static;
    type Batch: Send;
    /// What the projection of one store remembers until it fails or is reset.
    type Cache: Default + Send + Sync;
    /// Whether `reset` leaves rows, which each store [sweeps](Self::sweep) before its first batch.
    const SWEEPS: bool = false;

    fn reset(
        &self,
        transaction: &Transaction<'_>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Takes one step of a sweep, and returns the next one.
    fn sweep(
        &self,
        _: &Transaction<'_>,
        _: &Store,
        _: Sweep,
    ) -> impl Future<Output = Result<Option<Sweep>, Failure>> + Send {
        std::future::ready(Ok(None))
    }

    /// Does the work that needs no connection.
    fn prepare(
        &self,
        cache: &Self::Cache,
        store: &Store,
        changes: Vec<Followed<Change<Self::Event>>>,
    ) -> impl Future<Output = Result<Self::Batch, Failure>> + Send;

    fn write(
        &self,
        transaction: &Transaction<'_>,
        batch: Self::Batch,
    ) -> impl Future<Output = Result<(), Failure>> + Send;
}
