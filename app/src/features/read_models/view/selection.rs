//! Lists the entities in a range of an index, for a bulk operation.

use std::collections::BTreeMap;
use std::sync::Arc;

use treewarden_base::sync::MutexExt;
use treewarden_runtime::Failure;

use super::query::contains;
use super::{Indexes, page};
use crate::features::read_models::handle::ReadModel;
use crate::node::Shared;
use crate::protocol::{IndexRange, RowId};

const PAGE: usize = 500;

/// The indexes of each view.
#[derive(Default)]
pub(crate) struct AllIndexes(pub(super) BTreeMap<String, Indexes>);

/// Returns the matching keys in one page of the view, and the key after which the next page starts.
pub(crate) async fn keys_in_range(
    shared: &Arc<Shared>,
    IndexRange {
        view,
        index,
        bounds,
    }: &IndexRange,
    after: Option<String>,
) -> Result<(Vec<String>, Option<String>), Failure> {
    let indexes = shared.get::<AllIndexes>().0.get(view);
    let definition =
        indexes.and_then(|it| it.locked().iter().find(|it| it.name == *index).cloned());
    let definition = definition
        .ok_or_else(|| Failure::msg(format!("this program has no index {view}/{index}")))?;
    let view = ReadModel::new(shared.clone(), view.as_str().into(), shared.profile.layout);
    if after.is_none() {
        view.caught_up().await?;
    }
    let mut slot = after.map(|key| RowId::of(&key).slot);
    let mut keys = Vec::new();
    loop {
        let (rows, next) = page(&view, slot.as_deref(), PAGE).await?;
        for row in &rows {
            if definition
                .keys_of(row)?
                .is_ok_and(|it| it.iter().any(|key| contains(bounds, key)))
            {
                keys.push(row.key().to_owned());
            }
        }
        // All rows of a page can have been deleted since it was listed.
        if next.is_none() || !rows.is_empty() {
            return Ok((keys, next.and(rows.last()).map(|row| row.key().into())));
        }
        slot = next;
    }
}
