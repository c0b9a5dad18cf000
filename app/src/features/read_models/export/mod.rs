//! Exports: read models in PostgreSQL whose rows have states, events or the rows of a view as JSON.
//!
//! Only the conversions to JSON are compiled for each type. The rest is compiled once, in a program
//! that has an export.

mod json;
mod table;
mod values;

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use serde::Serialize;
use tokio_postgres::Transaction;
use treewarden_base::join::try_join_all;
use treewarden_persistence::Store;
use treewarden_persistence::actor::{Model, Stored};
use treewarden_persistence::follow::{BatchTooLarge, Change, Followed};
use treewarden_runtime::{Failure, MetricFamily};

use self::table::{Rows, Table};
use self::values::{Encoded, Recent, State, Value, event_json, row_json, state_json};
use super::handle::ReadModel;
use super::options::ReadModelOptions;
use super::postgres::{PostgresTarget, Sweep, Writer};
use super::view::{View, latest_rows};
use super::{Followee, ReadModels};
use crate::base::{AppError, add_metrics};
use crate::deployment::Wiring;
use crate::entity::DurableEntity;
use crate::protocol::{RowData, WriteToken};

/// The size of the JSON that one batch may write, apart from that of its last entities.
const BATCH_BYTES: usize = 4 << 20;
/// The number of entities whose values are read together.
const READ_TOGETHER: usize = 64;
/// The number of states that an export keeps in memory, in all its stores.
const KEPT_STATES: usize = 2048;

/// The origin of an export's values.
pub(crate) enum Source {
    Events(fn(&Encoded) -> Result<String, String>),
    StoredStates(fn(&Encoded) -> Result<String, String>),
    /// The function creates the state before the first event.
    FoldedStates(fn() -> Box<dyn State>),
    /// The changes of the entities only show which rows to read from the view.
    View(ReadModel, fn(&RowData) -> Result<String, String>),
}

impl Source {
    pub(crate) fn events<Event: Stored + Serialize>() -> Self {
        Self::Events(event_json::<Event>)
    }

    pub(crate) fn states<E: DurableEntity + Serialize>() -> Self {
        if const { matches!(E::MODEL, Model::StateStored) } {
            Self::StoredStates(state_json::<E>)
        } else {
            Self::FoldedStates(|| Box::new(E::default()))
        }
    }

    pub(crate) fn view<E, Row: Stored + Serialize>(view: &View<E, Row>) -> Self {
        Self::View(ReadModel::clone(view), row_json::<Row>)
    }
}

impl ReadModelOptions {
    /// Makes the version rise with that of a view.
    pub(crate) fn after<E, Row>(mut self, view: &View<E, Row>) -> Self {
        self.version = self.version.saturating_add(view.version);
        self
    }
}

struct Export {
    table: Table,
    source: Source,
    /// The share of one store in [`KEPT_STATES`].
    kept_max: usize,
    unreadable: Arc<AtomicU64>,
}

/// The changes of one entity in a batch.
struct Changed {
    key: String,
    /// The index of its first change.
    first: usize,
    was_deleted: bool,
    /// Its events after its last deletion.
    events: Vec<Followed<Encoded>>,
}

impl Export {
    fn by_entity(&self, recent: &Recent, changes: Vec<Followed<Change<Encoded>>>) -> Vec<Changed> {
        let mut places = HashMap::new();
        let mut entities = Vec::new();
        for (index, change) in changes.into_iter().enumerate() {
            let journal = change.journal.clone();
            let place = *places.entry(journal.clone()).or_insert(entities.len());
            if place == entities.len() {
                entities.push(Changed {
                    key: journal[self.table.entity_type.len() + 1..].into(),
                    first: index,
                    was_deleted: false,
                    events: Vec::new(),
                });
            }
            let entity = &mut entities[place];
            if let Some(event) = change.into_event() {
                entity.events.push(event);
            } else {
                recent.forget(&journal);
                entity.was_deleted = true;
                entity.events.clear();
            }
        }
        entities
    }

    /// Adds the rows of some entities, each of which has events.
    async fn add_rows(
        &self,
        recent: &Recent,
        store: &Store,
        entities: &[Changed],
        rows: &mut Rows,
    ) -> Result<(), Failure> {
        let values = match &self.source {
            Source::Events(json) | Source::StoredStates(json) => {
                let has_all = matches!(self.source, Source::Events(_));
                for Changed { key, events, .. } in entities {
                    let first = if has_all { 0 } else { events.len() - 1 };
                    for followed in &events[first..] {
                        let event = &followed.event;
                        rows.put(key, followed, Value::new(Some(event), &|| json(event)));
                    }
                }
                return Ok(());
            }
            Source::FoldedStates(new) => {
                let states = entities.iter();
                let states = states
                    .map(|entity| recent.state_after(store, &entity.events, *new, self.kept_max));
                try_join_all(states).await?
            }
            Source::View(view, json) => {
                let keys: Vec<_> = entities.iter().map(|entity| &*entity.key).collect();
                let found = latest_rows(view, &keys).await?;
                let mut values = Vec::new();
                for key in keys {
                    let row = found.iter().find(|row| row.key() == key);
                    values.push(row.map(|row| Value::new(None, &|| json(row))));
                    if row.is_none() {
                        rows.delete(key);
                    }
                }
                values
            }
        };
        for (entity, value) in entities.iter().zip(values) {
            if let (Some(last), Some(value)) = (entity.events.last(), value) {
                rows.put(&entity.key, last, value);
            }
        }
        Ok(())
    }
}

impl Writer for Export {
    type Event = Encoded;
    type Batch = Rows;
    type Cache = Recent;
    const SWEEPS: bool = true;

    async fn reset(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        self.table.create(transaction).await
    }

    async fn sweep(
        &self,
        transaction: &Transaction<'_>,
        store: &Store,
        sweep: Sweep,
    ) -> Result<Option<Sweep>, Failure> {
        self.table.sweep(transaction, store, sweep).await
    }

    async fn prepare(
        &self,
        recent: &Recent,
        store: &Store,
        changes: Vec<Followed<Change<Encoded>>>,
    ) -> Result<Rows, Failure> {
        let mut entities = self.by_entity(recent, changes);
        let mut rows = Rows::default();
        for entity in entities.iter().filter(|entity| entity.was_deleted) {
            rows.delete(&entity.key);
        }
        entities.retain(|entity| !entity.events.is_empty());
        if let (Source::View(view, _), Some(entity)) = (&self.source, entities.first()) {
            view.wait_for(&WriteToken::of(&entity.key)).await?;
        }
        for entities in entities.chunks(READ_TOGETHER) {
            if rows.bytes > BATCH_BYTES {
                return Err(BatchTooLarge(entities[0].first).into());
            }
            self.add_rows(recent, store, entities, &mut rows).await?;
        }
        Ok(rows)
    }

    async fn write(&self, transaction: &Transaction<'_>, rows: Rows) -> Result<(), Failure> {
        self.table.write(transaction, &rows).await?;
        for (key, error) in rows.unreadable() {
            let count = self.unreadable.fetch_add(1, Ordering::Relaxed) + 1;
            if count.is_power_of_two() {
                tracing::warn!(
                    target: "treewarden::app",
                    entity_type = self.table.entity_type, key, error, count,
                    "failed to convert a value for an export; the column `error` marks such rows"
                );
            }
        }
        Ok(())
    }
}

impl ReadModels {
    /// It is inlined so that only a program with an export compiles its projection.
    #[inline]
    pub(crate) fn add_export(
        &mut self,
        wiring: &mut Wiring,
        followee: Followee,
        mut options: ReadModelOptions,
        target: &PostgresTarget,
        source: Source,
    ) -> Result<ReadModel, AppError> {
        let has_events = matches!(source, Source::Events(_));
        // A state does not need the events before its snapshot.
        options.without_deleted |= !has_events;
        let app = wiring.shared.name.clone();
        let name = options.name.clone();
        let unreadable = Arc::<AtomicU64>::default();
        let export = Export {
            table: Table::new(&app, &name, followee.name, has_events),
            source,
            kept_max: KEPT_STATES / wiring.shared.profile.layout.homes().count(),
            unreadable: unreadable.clone(),
        };
        // It must not continue from the cursors of another kind of read model with this name.
        let kind = if has_events { "events" } else { "states" };
        let cursors = format!("{name}/{kind}/{}", followee.name);
        let read_model = self.add_writer(wiring, followee, &options, cursors, target, export)?;
        add_metrics(&wiring.shared.system, &unreadable, move |count| {
            let family = MetricFamily::counter(
                "app_export_unreadable_total",
                "Rows that an export has written with an error.",
            );
            let labels = [("app", app.clone().into()), ("name", name.clone().into())];
            vec![family.sample(labels, count.load(Ordering::Relaxed) as f64)]
        });
        Ok(read_model)
    }
}
