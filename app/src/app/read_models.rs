//! Adds read models to an [`App`].

use std::sync::Arc;

use treewarden_persistence::actor::Stored;

use super::App;
use crate::base::AppError;
use crate::entity::{DurableEntity, Entities};
use crate::features::read_models::{Index, ReadModelOptions, View};
#[cfg(feature = "postgres")]
use crate::features::read_models::{PostgresReadModel, PostgresTarget, ReadModel};
use crate::protocol::IndexKey;

impl App {
    /// Adds a view: a read model with up to one row for each entity, which needs no database.
    ///
    /// `update` gets the entity's row, its key and its next event, and creates, changes or removes
    /// the row. For a state-stored entity, each event is a whole state. The function must be
    /// deterministic and must not block. If it panics, the view is reported as failing at that event.
    /// The row of a deleted entity is removed. To find rows by other keys, add an [index](Self::index).
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or taken, or if the entity type deletes its events and the
    /// options do not [accept that](ReadModelOptions::without_deleted).
    pub fn view<E, Row>(
        &mut self,
        _entities: &Entities<E>,
        options: impl Into<ReadModelOptions>,
        update: impl Fn(&mut Option<Row>, &E::Key, &E::Event) + Send + Sync + 'static,
    ) -> Result<View<E, Row>, AppError>
    where
        E: DurableEntity,
        Row: Stored + 'static,
    {
        self.read_models
            .add_view(&mut self.wiring, options.into(), Arc::new(update))
    }

    /// Adds an index to a view: `app.index(&lots, "seller", |lot| lot.seller.clone())`.
    ///
    /// The function returns the secondary key of a row. It must be deterministic and must not
    /// block. A new index is built from the existing rows. A changed function causes a rebuild if a
    /// sample of the rows shows the change. **To be certain, also change the index's name.**
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or taken, or if the view already has 8 indexes.
    pub fn index<E, Row: Stored, K: IndexKey>(
        &mut self,
        view: &View<E, Row>,
        name: &str,
        key: impl Fn(&Row) -> K + Send + Sync + 'static,
    ) -> Result<Index<E, Row, K>, AppError> {
        self.index_many(view, name, move |row| [key(row)])
    }

    /// Like [`index`](Self::index), for any number of keys in each row, such as its tags or an
    /// `Option`. The index omits a row with more than 1,000 keys, or for which the function panics,
    /// and the health names that row until it is corrected.
    ///
    /// # Errors
    ///
    /// See [`index`](Self::index).
    pub fn index_many<E, Row: Stored, I: IntoIterator<Item: IndexKey>>(
        &mut self,
        view: &View<E, Row>,
        name: &str,
        keys: impl Fn(&Row) -> I + Send + Sync + 'static,
    ) -> Result<Index<E, Row, I::Item>, AppError> {
        view.add_index(&self.wiring.shared, name, keys)
    }

    /// Adds a read model in PostgreSQL. It works in every deployment, and the entities keep working
    /// while its database is down.
    ///
    /// The cursors are kept in the table `treewarden_read_models`, which is created if it is missing.
    ///
    /// # Errors
    ///
    /// See [`view`](Self::view).
    #[cfg(feature = "postgres")]
    pub fn postgres_read_model<M: PostgresReadModel>(
        &mut self,
        _entities: &Entities<M::Entity>,
        options: impl Into<ReadModelOptions>,
        target: &PostgresTarget,
        model: M,
    ) -> Result<ReadModel, AppError> {
        self.read_models
            .add_postgres(&mut self.wiring, options.into(), target, model)
    }
}
