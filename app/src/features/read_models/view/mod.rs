//! [`View`]: a read model with up to one row for each entity, kept in the entity's own store.

mod checks;
mod index;
mod journals;

mod projection;
mod query;
mod repair;
pub(super) mod selection;

mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;
use std::sync::{Arc, Mutex};

use futures_util::future::{BoxFuture, try_join_all};
use serde::Serialize;
use treewarden_base::sync::MutexExt;
use treewarden_entities::admin::Merge;
use treewarden_persistence::actor::Stored;
use treewarden_runtime::Failure;

pub use self::index::Index;
use self::projection::{Update, ViewTarget};
pub use self::query::{IndexQuery, PageRequest};
use self::table::Table;
use super::handle::ReadModel;
use super::options::ReadModelOptions;
use super::{Followee, ReadModels, parse_key};
use crate::base::{AppError, Range, ReadModelError, add_check};
use crate::deployment::Wiring;
use crate::entity::{DurableEntity, IndexCheck, IntoKey};
use crate::protocol::{Definition, RowData, RowId, Span};

const PAGE_MAX: usize = 1000;

/// The indexes of a view. They no longer change once the app has started.
type Indexes = Arc<Mutex<Vec<Definition>>>;
/// The rows of a page, and its [`next`](Page::next).
type Encoded = (Vec<RowData>, Option<String>);

impl ReadModels {
    /// Adds a view with the services through which any node queries it, and with its health check.
    /// `update` applies an event to the row of its entity.
    pub(crate) fn add_view<E: DurableEntity, Row: Stored + 'static>(
        &mut self,
        wiring: &mut Wiring,
        options: ReadModelOptions,
        update: Arc<Update<E, Row>>,
    ) -> Result<View<E, Row>, AppError> {
        let name = Arc::<str>::from(&*options.name);
        let version = options.version;
        let indexes = Indexes::default();
        let defined = indexes.clone();
        let pacing = Arc::<tokio::sync::Mutex<()>>::default();

        // This closure runs when a store is opened, so it sees the indexes that are added to the
        // view after this function has returned.
        let target = move |ranges, store| ViewTarget::<E, Row> {
            table: Table::new(
                ranges,
                store,
                name.clone(),
                version,
                defined.locked().clone(),
                pacing.clone(),
            ),
            update: update.clone(),
        };
        let (read_model, parts) = self.add(wiring, Followee::of::<E>(), &options, target)?;

        // The owner responds with the reason before the caller's own timeout.
        let services = &mut wiring.services;
        let wait = wiring.shared.call_timeout / 2;

        // Only a query of entries waits for an index. The others pass `None`, and need only the
        // rows.
        read_model.add_service(services, &parts, "ids", move |part, request| async move {
            let (after, limit) = request;
            let table = &part.target.table;
            let generation = table.built(&part.projection, None, wait).await?;
            table.ids(generation, after, limit).await
        });
        read_model.add_service(services, &parts, "rows", move |part, ids| async move {
            let table = &part.target.table;
            let generation = table.built(&part.projection, None, wait).await?;
            table.rows(generation, ids).await
        });
        read_model.add_service(services, &parts, "entries", move |part, span| async move {
            let Span { index, .. } = &span;
            let table = &part.target.table;
            let generation = table.built(&part.projection, Some(index), wait).await?;
            table.entries(generation, &span).await
        });

        // A caller that cannot decode a row asks whether the owner can. That distinguishes a bad
        // row from one of another release. See `bad_row`.
        read_model.add_service(services, &parts, "decodes", |_, row: RowData| {
            std::future::ready(Ok(
                parse_key::<E>(row.key()).is_ok() && row.decode::<Row>().is_ok()
            ))
        });

        // Bulk operations find the view by its name, and check their selection against it.
        let running = parts.clone();
        let check: IndexCheck = Box::new(move |store, key, range| {
            let mut all = running.all().into_iter();
            let part = all.find(|part| part.target.table.is_in(&store));
            Box::pin(async move {
                let part = part.ok_or_else(|| Failure::msg("the view is not running"))?;
                selection::is_in_range(&part.target.table, &part.projection, &key, &range).await
            })
        });
        let name = options.name;
        self.index_checks.0.push((name.clone(), check));
        self.indexes.0.insert(name.clone(), indexes.clone());

        // An index *sets aside* a row that it cannot list under its keys. One example is reported.
        add_check(&wiring.shared.system, &parts, move |parts| {
            let aside = parts
                .all()
                .iter()
                .find_map(|part| part.target.table.aside());
            aside
                .map(|aside| checks::problem(&name, &aside))
                .into_iter()
                .collect::<Vec<_>>()
        });

        Ok(View {
            read_model,
            version,
            indexes,
            types: PhantomData,
        })
    }
}

/// The rows that [`App::view`](crate::App::view) maintains. Any node can query them. Clones are
/// cheap.
///
/// Queries are eventually consistent: they may lack the latest events. It dereferences to
/// [`ReadModel`], which has the status, `wait_for`, `caught_up` and `rebuild`.
pub struct View<E, Row> {
    read_model: ReadModel,
    pub(super) version: u32,
    indexes: Indexes,
    types: PhantomData<fn() -> (E, Row)>,
}

/// Consecutive rows of a [`View`] or an [`Index`]. An axum handler can return it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Page<Key, Row> {
    /// The rows with their keys.
    pub rows: Vec<(Key, Row)>,
    /// The `after` argument for the next page, or `None` if this is the last page.
    pub next: Option<String>,
}

impl<E: DurableEntity, Row: Stored> View<E, Row> {
    /// Returns the row of an entity, if it has one.
    ///
    /// # Errors
    ///
    /// Fails if the entity's range cannot be reached, if it is still being built after half of the
    /// app's `call_timeout`, or if the row cannot be decoded.
    pub fn get(
        &self,
        key: impl IntoKey<E::Key>,
    ) -> impl Future<Output = Result<Option<Row>, ReadModelError>> + Send {
        let read_model = &self.read_model;
        let id = RowId::of(&key.into_text());
        async move {
            let rows = fetch(read_model, id.range, vec![id]).await;
            let rows = rows.map_err(|error| read_model.unavailable("query", &error))?;
            let Some((_, row)) = rows.first() else {
                return Ok(None);
            };
            let error = match row.decode() {
                Ok(row) => return Ok(Some(row)),
                Err(error) => error,
            };
            Err(bad_row(read_model, row, error).await)
        }
    }

    /// Returns up to `limit` rows in the order of their keys' text. Pass `None` for the first page,
    /// and then each page's [`next`](Page::next).
    ///
    /// The pages are not a snapshot, but a row that exists throughout is returned exactly once. All
    /// ranges are asked concurrently, so a page usually takes two or three round trips.
    ///
    /// # Errors
    ///
    /// Fails if `limit` is not from 1 to 1,000, or for the reasons of [`get`](Self::get) in any
    /// range. It never returns a page that lacks the rows of a range.
    pub async fn list(
        &self,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<E::Key, Row>, ReadModelError> {
        check_limit(limit)?;
        let read_model = &self.read_model;
        let page = page(read_model, after, limit).await;
        let page = page.map_err(|error| read_model.unavailable("list", &error))?;
        decode_page::<E, Row>(read_model, page).await
    }
}

fn check_limit(limit: usize) -> Result<(), ReadModelError> {
    match limit {
        1..=PAGE_MAX => Ok(()),
        _ => Err(ReadModelError::InvalidLimit(limit)),
    }
}

async fn decode_page<E: DurableEntity, Row: Stored>(
    view: &ReadModel,
    (rows, next): Encoded,
) -> Result<Page<E::Key, Row>, ReadModelError> {
    let decode = |row: &RowData| Ok::<_, Failure>((parse_key::<E>(row.key())?, row.decode()?));
    let (row, error) = match rows
        .iter()
        .map(|row| decode(row).map_err(|error| (row, error)))
        .collect()
    {
        Ok(rows) => return Ok(Page { rows, next }),
        Err(failed) => failed,
    };
    Err(bad_row(view, row, error).await)
}

/// Finds the IDs of a page, and then reads only those rows.
async fn page(view: &ReadModel, after: Option<&str>, limit: usize) -> Result<Encoded, Failure> {
    let mut merge = Merge::<_, RowId>::new(view.layout.homes(), after, limit);
    while let Some(requests) = merge.requests() {
        let ask = |(home, request)| async move { view.call(home, "ids", &request).await };
        merge.add(try_join_all(requests.into_iter().map(ask)).await?);
    }
    let (ids, next) = merge.finish();
    let rows = fetch_all(view, ids.into_iter().collect()).await?;
    Ok((rows.into_values().collect(), next))
}

/// Returns the rows of those entities that have one.
#[cfg(feature = "postgres")]
pub(super) async fn latest_rows(view: &ReadModel, keys: &[&str]) -> Result<Vec<RowData>, Failure> {
    let ids = keys.iter().copied().map(RowId::of).collect();
    Ok(fetch_all(view, ids).await?.into_values().collect())
}

async fn fetch_all(
    view: &ReadModel,
    ids: BTreeSet<RowId>,
) -> Result<BTreeMap<RowId, RowData>, Failure> {
    let mut by_home = BTreeMap::<_, Vec<_>>::new();
    for id in ids {
        let home = view.layout.home(id.range);
        by_home.entry(home).or_default().push(id);
    }
    let fetches = by_home.into_iter();
    let found = try_join_all(fetches.map(|(home, ids)| fetch(view, home, ids))).await?;
    Ok(found.into_iter().flatten().collect())
}

/// Returns those of the rows that exist. The owner splits large responses.
async fn fetch(
    view: &ReadModel,
    home: Range,
    mut ids: Vec<RowId>,
) -> Result<Vec<(RowId, RowData)>, Failure> {
    let mut found = Vec::new();
    while !ids.is_empty() {
        let rows: Vec<Option<RowData>> = view.call(home, "rows", &ids).await?;
        let returned = ids.drain(..rows.len()).zip(rows);
        found.extend(returned.filter_map(|(id, row)| Some((id, row?))));
    }
    Ok(found)
}

/// Returns the error for a row that this program cannot decode. It can be retried, unless the
/// row's owner cannot decode it either.
fn bad_row<'a>(
    view: &'a ReadModel,
    row: &'a RowData,
    cause: Failure,
) -> BoxFuture<'a, ReadModelError> {
    Box::pin(async move {
        match view.call(RowId::of(row.key()).range, "decodes", row).await {
            Ok(false) => {
                ReadModelError::BadRow(format!("failed to read {}: {cause:#}", view.name()))
            }
            Err(error) => view.unavailable("query", &error),
            Ok(true) => view.unavailable(
                "query",
                &Failure::msg(
                    "another release has some of its rows, until the rollout has finished",
                ),
            ),
        }
    })
}

impl<E, Row> Deref for View<E, Row> {
    type Target = ReadModel;

    fn deref(&self) -> &ReadModel {
        &self.read_model
    }
}

impl<E, Row> Clone for View<E, Row> {
    fn clone(&self) -> Self {
        Self {
            read_model: self.read_model.clone(),
            version: self.version,
            indexes: self.indexes.clone(),
            types: PhantomData,
        }
    }
}

impl<E, Row> fmt::Debug for View<E, Row> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "View({})", self.name())
    }
}
