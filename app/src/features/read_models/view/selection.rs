//! Lists the entities in a range of an index for a bulk operation, and checks each at its turn.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::time::timeout;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::follow::ProjectionHandle;
use treewarden_persistence::shortcuts;
use treewarden_runtime::Failure;

use super::query::contains;
use super::table::Table;
use super::{Indexes, page};
use crate::features::read_models::handle::ReadModel;
use crate::features::read_models::status::why_behind;
use crate::node::Shared;
use crate::protocol::{Definition, IndexRange, RowData, RowId};

const PAGE: usize = 500;
/// How long an entity waits for its view to be built. It then serves its other commands until the
/// next attempt.
const BUILD_TIMEOUT: Duration = Duration::from_millis(200);
/// How long an entity waits for a view that is built to catch up.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);

/// The indexes of each view.
#[derive(Default)]
pub(crate) struct AllIndexes(pub(super) BTreeMap<String, Indexes>);

/// Returns the matching keys in one page of the view, and the key after which the next page starts.
///
/// It reads the rows instead of the index, so that an entity is visited once, even if it has
/// several secondary keys or the command changes them. The list can be empty although a page
/// follows.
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
    let definition = indexes.and_then(|indexes| {
        indexes
            .locked()
            .iter()
            .find(|definition| definition.name == *index)
            .cloned()
    });
    let definition = definition.ok_or_else(|| no_index(view, index))?;

    // The selection must include the writes that preceded the operation.
    let view = ReadModel::new(shared.clone(), view.as_str().into(), shared.profile.layout);
    if after.is_none() {
        view.caught_up().await?;
    }

    // A *slot* is the form of a key by which the rows are stored and ordered.
    let mut slot = after.map(|key| RowId::of(&key).slot);
    let mut keys = Vec::new();
    loop {
        let (rows, next) = page(&view, slot.as_deref(), shortcuts::sized(PAGE)).await?;
        for row in &rows {
            if has_key_within(&definition, row, bounds)? {
                keys.push(row.key().to_owned());
            }
        }

        // All rows of a page can have been deleted since it was listed. Such a page gives the
        // caller no key to continue after, so the next page is read here.
        if next.is_none() || !rows.is_empty() {
            return Ok((keys, next.and(rows.last()).map(|row| row.key().into())));
        }
        slot = next;
    }
}

/// Returns whether an entity is in a range, once its row has all the entity's earlier writes.
pub(super) fn is_in_range<'a>(
    table: &'a Table,
    projection: &'a ProjectionHandle,
    key: &'a str,
    range: &'a IndexRange,
) -> BoxFuture<'a, Result<bool, Failure>> {
    Box::pin(async move {
        let definition = table.indexes.iter().find(|index| index.name == range.index);
        let definition = definition.ok_or_else(|| no_index(&range.view, &range.index))?;
        let behind = || {
            let why = why_behind(projection);
            Failure::msg(format!("the view {} must catch up, and {why}", range.view))
        };
        if projection.failure().is_some() {
            return Err(behind());
        }
        let generation = table.built(projection, None, BUILD_TIMEOUT).await?;
        // An empty commit waits for the writes that are not durable yet.
        table.transaction().commit().await?;
        let caught_up = timeout(CATCH_UP_TIMEOUT, projection.caught_up()).await;
        caught_up.map_err(|_| behind())??;
        let rows = table.rows(generation, vec![RowId::of(key)]).await?;
        match rows.first() {
            Some(Some(row)) => has_key_within(definition, row, &range.bounds),
            _ => Ok(false),
        }
    })
}

fn has_key_within(
    index: &Definition,
    row: &RowData,
    bounds: &[Bound<Vec<u8>>; 2],
) -> Result<bool, Failure> {
    let keys = index.keys_of(row)?;
    Ok(keys.is_ok_and(|keys| keys.iter().any(|key| contains(bounds, key))))
}

fn no_index(view: &str, index: &str) -> Failure {
    Failure::msg(format!("this program has no index {view}/{index}"))
}
