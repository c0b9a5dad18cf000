//! Exports: read models in PostgreSQL whose rows have states, events or the rows of a view as JSON.
//!
//! Only the conversions to JSON are compiled for each type. The rest is compiled once, in a program
//! that has an export.

mod json;
mod repair;
mod table;
mod values;

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use serde::Serialize;
use tokio_postgres::Transaction;
use treewarden_base::join::try_join_all;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_persistence::actor::{Model, Stored};
use treewarden_persistence::follow::{BatchTooLarge, Change, Followed};
use treewarden_postgres::scripts::ExportTable;
use treewarden_runtime::{Failure, HealthProblem, MetricFamily};
use treewarden_supervisor::Child;

use self::repair::maintain;
use self::table::{Origin, Row, Table};
use self::values::{Encoded, Recent, State, Value, event_json, row_json, state_json};
use super::handle::ReadModel;
use super::options::ReadModelOptions;
use super::postgres::{Cursors, Database, PostgresPart, PostgresTarget, Writer};
use super::view::{View, latest_rows};
use super::{Followee, ReadModels};
use crate::base::{AppError, add_check, add_metrics};
use crate::deployment::{StartOrder, Wiring};
use crate::entity::DurableEntity;
use crate::protocol::{RowData, WriteToken};

/// The size of the JSON that one batch may write, apart from that of its last entities.
const BATCH_BYTES: usize = 4 << 20;
/// The number of entities whose values are read together.
const READ_TOGETHER: usize = 64;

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
    entity_type: &'static str,
    stores: usize,
    unreadable: AtomicU64,
    /// The number of batches with a refused row.
    refusals: AtomicU64,
    /// Describes the rows of this process that the database still refuses.
    refused: Mutex<Option<String>>,
    /// Why the last check of the table has failed.
    unchecked: Mutex<Option<String>>,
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
                    key: journal[self.entity_type.len() + 1..].into(),
                    first: index,
                    was_deleted: false,
                    events: Vec::new(),
                });
            }
            let entity = &mut entities[place];
            if let Some(event) = change.into_event() {
                entity.events.push(event);
            } else {
                recent.take(&journal);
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
        rows: &mut Vec<Row>,
    ) -> Result<(), Failure> {
        let row = |key: &str, cause: &Followed<Encoded>, value| Row {
            key: key.into(),
            sequence: cause.sequence,
            time: cause.committed_at,
            value: Some(value),
        };

        let values = match &self.source {
            Source::Events(json) | Source::StoredStates(json) => {
                // An export of events has a row for each event. The "events" of a state-stored
                // entity are whole states, of which only the last one counts.
                let has_all = matches!(self.source, Source::Events(_));
                for Changed { key, events, .. } in entities {
                    let first = if has_all { 0 } else { events.len() - 1 };
                    for followed in &events[first..] {
                        rows.push(row(key, followed, followed.event.value(*json)));
                    }
                }
                return Ok(());
            }
            Source::FoldedStates(new) => {
                let states = entities.iter();
                let states = states
                    .map(|entity| recent.state_after(store, &entity.events, *new, self.stores));
                try_join_all(states).await?
            }
            Source::View(view, json) => {
                let keys: Vec<_> = entities.iter().map(|entity| &*entity.key).collect();
                let view_rows = latest_rows(view, &keys).await?;
                let mut values = Vec::new();
                for key in keys {
                    let row = view_rows.iter().find(|row| row.key() == key);
                    values.push(row.map(|row| Value::new(None, &|| json(row))));

                    // Sequence numbers start at 1, so a deletion after 0 removes any exported row.
                    if row.is_none() {
                        rows.push(Row::delete_after(key, 0));
                    }
                }
                values
            }
        };

        // An entity without a value has no row, or a later change that brings one.
        for (entity, value) in entities.iter().zip(values) {
            if let (Some(last), Some(value)) = (entity.events.last(), value) {
                rows.push(row(&entity.key, last, value));
            }
        }
        Ok(())
    }

    fn problems(&self, path: &str) -> Vec<HealthProblem> {
        let problem = |reason: &'static str| HealthProblem::degraded(path.to_owned(), reason);
        let mut problems = Vec::new();
        if let Some(error) = &*self.unchecked.locked() {
            problems.push(problem("the export cannot check its table").with_detail(error));
        }
        if let Some(detail) = &*self.refused.locked() {
            problems.push(problem("the database refuses rows of the export").with_detail(detail));
        }
        problems
    }
}

impl Writer for Export {
    type Event = Encoded;
    type Item = Row;
    type Cache = Recent;
    const IS_EXPORT: bool = true;

    async fn start(&self) -> Result<(), Failure> {
        self.table.check(true).await
    }

    async fn before(&self, part: &PostgresPart<Self>) -> Result<(), Failure> {
        if let Source::View(view, _) = &self.source {
            view.wait_for(&WriteToken::of(&part.ranges.home().key()))
                .await?;
        }
        if part.is_at_start() {
            self.sweep(part).await?;
        }
        Ok(())
    }

    async fn prepare(
        &self,
        recent: &Recent,
        store: &Store,
        changes: Vec<Followed<Change<Encoded>>>,
    ) -> Result<Vec<Row>, Failure> {
        let mut entities = self.by_entity(recent, changes);
        let mut rows = Vec::new();
        for entity in entities.iter().filter(|entity| entity.was_deleted) {
            rows.push(Row::delete_after(&entity.key, 0));
        }
        entities.retain(|entity| !entity.events.is_empty());

        for entities in entities.chunks(READ_TOGETHER) {
            if rows.iter().map(Row::size).sum::<usize>() > BATCH_BYTES {
                return Err(BatchTooLarge(entities[0].first).into());
            }
            self.add_rows(recent, store, entities, &mut rows).await?;
        }
        Ok(rows)
    }

    async fn write(&self, transaction: &Transaction<'_>, rows: Vec<Row>) -> Result<(), Failure> {
        let refused = self
            .table
            .write(transaction, &rows, Origin::Changes)
            .await?;
        if let Some(error) = refused.first()
            && (self.refusals.fetch_add(1, Ordering::Relaxed) + 1).is_power_of_two()
        {
            let table = &self.table.definition.name;
            tracing::warn!(target: "treewarden::app", table, error, "the database has refused a row of an export; retrying");
        }

        for Row { key, value, .. } in &rows {
            let Some(error) = value.as_ref().and_then(|value| value.error.as_ref()) else {
                continue;
            };
            let count = self.unreadable.fetch_add(1, Ordering::Relaxed) + 1;
            if count.is_power_of_two() {
                tracing::warn!(
                    target: "treewarden::app",
                    entity_type = self.entity_type, key, error, count,
                    "failed to convert a value for an export; the column `error` marks such rows"
                );
            }
        }
        Ok(())
    }
}

impl ReadModels {
    /// Adds an export with its health check, its metric, and the child that maintains its table.
    /// `followee` is the entity type whose changes it follows.
    ///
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

        // It must not continue from the cursors of another kind of read model with this name.
        let kind = if has_events { "events" } else { "states" };
        let cursors = format!("{name}/{kind}/{}", followee.name);
        let cursors = Arc::new(Cursors::new(wiring, &options, cursors, target));
        let export = Export {
            table: Table {
                cursors: cursors.clone(),
                definition: ExportTable::new(&app, &name, has_events),
                has_events,
                schema: Default::default(),
            },
            source,
            entity_type: followee.name,
            stores: wiring.shared.profile.layout.homes().count(),
            unreadable: 0.into(),
            refusals: 0.into(),
            refused: Mutex::default(),
            unchecked: Mutex::default(),
        };
        let database = Arc::new(Database::new(cursors, export, options.interval));
        let (read_model, parts) = self.add_writer(wiring, followee, &options, database.clone())?;

        let system = &wiring.shared.system;
        let path = format!("read-model/{name}");
        parts.report_lag(system, &options);
        add_check(system, &database, move |database| {
            database.writer.problems(&path)
        });
        add_metrics(system, &database, move |database| {
            let count = &database.writer.unreadable;
            let family = MetricFamily::counter(
                "app_export_unreadable_total",
                "Rows that an export has written with an error.",
            );
            let labels = [("app", app.clone().into()), ("name", name.clone().into())];
            vec![family.sample(labels, count.load(Ordering::Relaxed) as f64)]
        });

        let id = format!("read-model-{}-table", options.name);
        let child = Child::future(id, move || maintain(database.clone(), parts.clone()));
        wiring.add_child(StartOrder::Program, child);
        Ok(read_model)
    }
}
