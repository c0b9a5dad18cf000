//! Adds read models to an [`App`].

use std::sync::Arc;

#[cfg(feature = "postgres")]
use serde::Serialize;
use treewarden_persistence::actor::Stored;

use super::App;
use crate::base::AppError;
use crate::entity::{DurableEntity, Entities};
#[cfg(feature = "postgres")]
use crate::features::read_models::export::Source;
use crate::features::read_models::{FeedHandler, Index, ReadModel, ReadModelOptions, View};
#[cfg(feature = "postgres")]
use crate::features::read_models::{Followee, PostgresReadModel, PostgresTarget};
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
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_app(place_order, |mut app| Box::pin(async move {
    /// let stock = app.entities::<Stock>()?;
    /// let low = app.view(&stock, "low", |row, _item, state| {
    ///     *row = (state.count < 3).then_some(Level { count: state.count });
    /// })?;
    /// start(app).await?; // as shown for `App::child`
    ///
    /// stock.of("tea").add(5).await?;
    /// stock.of("coffee").add(2).await?;
    /// low.caught_up().await?;
    /// assert_eq!(low.get("coffee").await?, Some(Level { count: 2 }));
    /// assert_eq!(low.get("tea").await?, None);
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "projection")]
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
    /// block. A new index is built from the existing rows. If a release changes the function, the
    /// index is rebuilt, or repaired by a background pass over all rows.
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or taken, or if the view already has 8 indexes.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_app(place_order, |mut app| Box::pin(async move {
    /// # let stock = app.entities::<Stock>()?;
    /// let levels = app.view(&stock, "levels", |row, _item, state| {
    ///     *row = Some(Level { count: state.count });
    /// })?;
    /// let by_count = app.index(&levels, "count", |level| level.count)?;
    /// start(app).await?; // as shown for `App::child`
    ///
    /// stock.of("tea").add(5).await?;
    /// stock.of("coffee").add(2).await?;
    /// levels.caught_up().await?;
    /// assert_eq!(levels.list(None, 100).await?.rows.len(), 2);
    /// assert_eq!(by_count.find(&5_u64).await?.rows, [("tea".to_owned(), Level { count: 5 })]);
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "search_attributes")]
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

    /// Adds a feed: a read model that passes batches of changes to an async function, for a target
    /// such as Kafka or a search index.
    ///
    /// The function gets each change at least once, and those of one entity in order. A batch is
    /// repeated after an error, a panic or a failover, and a rebuild repeats all stored changes. In a
    /// cluster, each range has its own batches, which run concurrently.
    ///
    /// # Errors
    ///
    /// See [`view`](Self::view).
    pub fn feed<E: DurableEntity>(
        &mut self,
        _entities: &Entities<E>,
        options: impl Into<ReadModelOptions>,
        handler: impl FeedHandler<E::Key, E::Event>,
    ) -> Result<ReadModel, AppError> {
        self.read_models.add_feed::<E>(
            &mut self.wiring,
            options.into(),
            Arc::new(move |changes| {
                let handler = handler.clone();
                Box::pin(async move { handler.handle(changes).await })
            }),
        )
    }

    /// Adds an export: a read model that keeps the current state of each entity in a PostgreSQL
    /// table, as `jsonb`.
    ///
    /// The table has the name of the export, with `_` for `-`, and is created in the target's
    /// [schema](PostgresTarget::schema). Its columns are `key`, `state`, `sequence`, `committed_at`,
    /// `error` and `key_range`. A rebuild updates it in place. See [the guide](https://github.com/treewarden/treewarden/blob/main/docs/guides/sql.md).
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or taken.
    #[cfg(feature = "postgres")]
    pub fn export<E: DurableEntity + Serialize>(
        &mut self,
        _entities: &Entities<E>,
        options: impl Into<ReadModelOptions>,
        target: &PostgresTarget,
    ) -> Result<ReadModel, AppError> {
        self.add_export::<E>(options.into(), target, Source::states::<E>())
    }

    /// Like [`export`](Self::export), with a row for each event in the column `event`.
    ///
    /// # Errors
    ///
    /// See [`view`](Self::view).
    #[cfg(feature = "postgres")]
    pub fn export_events<E: DurableEntity<Event: Serialize>>(
        &mut self,
        _entities: &Entities<E>,
        options: impl Into<ReadModelOptions>,
        target: &PostgresTarget,
    ) -> Result<ReadModel, AppError> {
        self.add_export::<E>(options.into(), target, Source::events::<E::Event>())
    }

    /// Like [`export`](Self::export), for the rows of a view. Raising the view's version rebuilds the
    /// export too.
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or taken, for example by the view.
    #[cfg(feature = "postgres")]
    pub fn export_view<E: DurableEntity, Row: Stored + Serialize>(
        &mut self,
        view: &View<E, Row>,
        options: impl Into<ReadModelOptions>,
        target: &PostgresTarget,
    ) -> Result<ReadModel, AppError> {
        self.add_export::<E>(options.into().after(view), target, Source::view(view))
    }

    #[cfg(feature = "postgres")]
    fn add_export<E: DurableEntity>(
        &mut self,
        options: ReadModelOptions,
        target: &PostgresTarget,
        source: Source,
    ) -> Result<ReadModel, AppError> {
        let followee = Followee::of::<E>();
        self.read_models
            .add_export(&mut self.wiring, followee, options, target, source)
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
