//! Applies events to the rows of a view.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::TryStreamExt;
use futures_util::future::BoxFuture;
use treewarden_persistence::actor::{Model, Stored};
use treewarden_persistence::follow::{
    BatchTooLarge, Change, Cursor, FollowError, Followed, Projection, Undecoded,
};
use treewarden_runtime::Failure;

use super::journals::RowChange;
use super::table::Table;
use crate::entity::DurableEntity;
use crate::features::read_models::guard::{Handling, Steps};
use crate::features::read_models::parts::Target;
use crate::features::read_models::{key_text, parse_key};
use crate::protocol::{RowData, RowId};

/// The size of the rows and index entries that one batch may write, unless it has only one row.
const BATCH_BYTES: usize = 4 << 20;

pub(crate) type Update<E, Row> = dyn Fn(&mut Option<Row>, &<E as DurableEntity>::Key, &<E as DurableEntity>::Event)
    + Send
    + Sync;

pub(super) struct ViewTarget<E: DurableEntity, Row> {
    pub(super) table: Table,
    pub(super) update: Arc<Update<E, Row>>,
}

pub(super) struct ViewProjection<E: DurableEntity, Row>(Arc<ViewTarget<E, Row>>);

impl<E: DurableEntity, Row: Stored + 'static> Target for ViewTarget<E, Row> {
    type Projection = ViewProjection<E, Row>;

    fn projection(self: Arc<Self>) -> Self::Projection {
        ViewProjection(self)
    }

    fn upkeep(&self) -> BoxFuture<'_, ()> {
        self.table.repair_indexes()
    }
}

impl<E: DurableEntity, Row: Stored> ViewTarget<E, Row> {
    /// Returns the row of an entity after its events.
    fn apply(
        &self,
        key_text: &str,
        before: Option<&RowData>,
        events: &[Change<E::Event>],
    ) -> Result<Option<RowData>, Failure> {
        // This also removes the row of an entity whose key no longer parses.
        if let Some(Change::Deleted) = events.last() {
            return Ok(None);
        }
        let key = parse_key::<E>(key_text)?;
        let (mut row, unknown) = before.map(RowData::decode_keeping).transpose()?.unzip();
        let mut unknown = unknown.flatten();
        let mut with_unknown = None;
        for event in events {
            match event {
                Change::Event(event) => (self.update)(&mut row, &key, event),
                Change::Deleted => row = None,
            }

            // Each event counts as one write, so that the size of a batch changes no result. The
            // removal of a row removes its unknown fields.
            with_unknown = None;
            if let Some((row, fields)) = row.as_ref().zip(unknown.take()) {
                let data = with_unknown.insert(RowData::encode(key_text, row)?);
                unknown = Some(data.keep(&fields)?);
            }
        }
        if with_unknown.is_some() {
            return Ok(with_unknown);
        }
        row.map(|row| RowData::encode(key_text, &row)).transpose()
    }
}

impl<E: DurableEntity, Row: Stored + 'static> Steps for ViewProjection<E, Row> {
    fn apply<'a>(&'a mut self, events: Undecoded, cursor: &'a Cursor) -> Handling<'a> {
        Box::pin(self.handle_undecoded(events, cursor))
    }
}

impl<E: DurableEntity, Row: Stored + 'static> Projection for ViewProjection<E, Row> {
    type Event = Change<E::Event>;
    type Error = Failure;

    async fn resume(&mut self) -> Result<Cursor, Failure> {
        self.0.table.resume().await
    }

    async fn reset(&mut self, _: FollowError) -> Result<(), Failure> {
        self.0.table.reset().await
    }

    async fn handle(
        &mut self,
        events: Vec<Followed<Self::Event>>,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        // The entities in the order of their first events, each with the index of that event.
        let mut places = BTreeMap::new();
        let mut entities = Vec::new();
        for (index, Followed { journal, event, .. }) in events.into_iter().enumerate() {
            let place = *places.entry(journal.clone()).or_insert(entities.len());
            if place == entities.len() {
                entities.push((index, journal, Vec::new()));
            }
            entities[place].2.push(event);
        }

        // Each row is read and written once, however many events it has.
        let ids: Vec<_> = entities
            .iter()
            .map(|(_, journal, _)| RowId::of(key_text::<E>(journal)))
            .collect();
        let mut rows = self.0.table.current(ids.clone());
        let mut changes = Vec::new();
        let mut bytes = 0;
        for (id, (first, journal, events)) in ids.into_iter().zip(entities) {
            let before = rows.try_next().await?.expect("each ID has a result");
            let after = (self.0).apply(key_text::<E>(&journal), before.as_ref(), &events)?;
            if after == before {
                continue;
            }

            // The first row is written whatever its size, so that the view makes progress.
            let change = RowChange::new(&self.0.table.indexes, id, before.as_ref(), after)?;
            bytes += change.size();
            if bytes > BATCH_BYTES && first > 0 {
                // Nothing has been written. The projection retries with at most `first` events,
                // which are those before this entity's first one.
                return Err(BatchTooLarge(first).into());
            }
            changes.push(change);
        }

        // A state that was replaced during the build arrives only after the existing ones. So the
        // view of a state-stored entity is built only once it has caught up. See `Table::built`.
        let is_built = cursor.is_past_existing() && E::MODEL == Model::EventSourced;
        self.0.table.commit(changes, cursor, is_built).await
    }
}
