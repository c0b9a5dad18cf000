//! Applies events to the rows of a view.

use std::collections::BTreeMap;
use std::sync::Arc;

use treewarden_persistence::follow::{Change, Cursor, FollowError, Followed, Projection};
use treewarden_runtime::Failure;

use super::row::{RowData, RowId};
use super::table::Table;
use crate::read_models::parts::Target;
use crate::read_models::{key_text, parse_key};
use crate::{DurableEntity, Model, Stored};

pub(super) type Update<E, Row> = dyn Fn(&mut Option<Row>, &<E as DurableEntity>::Key, &<E as DurableEntity>::Event)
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
}

impl<E: DurableEntity, Row: Stored> ViewTarget<E, Row> {
    /// Returns the row of an entity after its events.
    fn apply(
        &self,
        key_text: &str,
        before: Option<&RowData>,
        events: &[Change<E::Event>],
    ) -> Result<Option<RowData>, Failure> {
        let key = parse_key::<E>(key_text)?;
        let mut row = before.map(RowData::decode).transpose()?;
        for event in events {
            match event {
                Change::Event(event) => (self.update)(&mut row, &key, event),
                Change::Deleted => row = None,
            }
        }
        row.map(|row| RowData::encode(key_text, &row)).transpose()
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
        let mut by_entity = BTreeMap::<_, Vec<_>>::new();
        for Followed { journal, event, .. } in events {
            by_entity.entry(journal).or_default().push(event);
        }
        let id_of = |journal: &Arc<str>| RowId::of(key_text::<E>(journal));
        let ids: Vec<_> = by_entity.keys().map(id_of).collect();
        let rows = self.0.table.current(ids.clone()).await?;
        let (mut changes, mut deleted) = (Vec::new(), Vec::new());
        for ((id, before), (journal, events)) in ids.into_iter().zip(rows).zip(by_entity) {
            let after = (self.0).apply(key_text::<E>(&journal), before.as_ref(), &events)?;
            if after.is_none() && events.iter().any(|it| matches!(it, Change::Deleted)) {
                deleted.push(id);
            } else if after != before {
                changes.push((id, after));
            }
        }
        // A state that was replaced during the build arrives only after the existing ones.
        let is_built = cursor.is_past_existing() && E::MODEL == Model::EventSourced;
        self.0
            .table
            .commit(changes, deleted, cursor, is_built)
            .await
    }
}
