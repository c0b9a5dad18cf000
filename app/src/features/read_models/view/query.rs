//! [`IndexQuery`]: merges the entries of all stores, and then reads only the rows of its page.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::marker::PhantomData;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use axum::extract::{FromRequestParts, Query};
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use futures_util::future::{BoxFuture, try_join_all};
use serde::{Deserialize, Serialize};
use treewarden_entities::admin::Merge;
use treewarden_persistence::actor::Stored;
use treewarden_runtime::Failure;

use super::index::Untyped;
use super::{Encoded, Page, bad_row, check_limit, decode_page, fetch_all};
use crate::base::{Range, ReadModelError};
use crate::entity::DurableEntity;
use crate::features::read_models::handle::ReadModel;
use crate::protocol::{
    HIGHEST, IndexRange, KEY_BYTES_MAX, RowId, Selected, Selection, Span, WriteToken, hex,
};

const DEFAULT_LIMIT: usize = 100;
/// A page ends with the row that exceeds this size. It can have one row many times.
const PAGE_BYTES: usize = 16 << 20;

/// The page that an HTTP client asks for, to pass to [`IndexQuery::page`].
///
/// As an axum extractor, it reads the optional query parameters `after` and `limit`, and the
/// request's [`WriteToken`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct PageRequest {
    /// The [`next`](Page::next) of the previous page.
    pub after: Option<String>,
    /// The most rows to return.
    pub limit: Option<usize>,
    /// The writes that the page must include.
    #[serde(skip)]
    pub token: WriteToken,
}

impl<S: Sync> FromRequestParts<S> for PageRequest {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Response> {
        let token = WriteToken::from_request_parts(parts, state).await;
        let token = token.map_err(IntoResponse::into_response)?;
        let Query(request) =
            Query::try_from_uri(&parts.uri).map_err(|rejection| rejection.into_response())?;
        Ok(Self { token, ..request })
    }
}

/// Responds with the JSON `{"rows": [[key, row], …], "next": …}`.
impl<Key: Serialize, Row: Serialize> IntoResponse for Page<Key, Row> {
    fn into_response(self) -> Response {
        axum::Json(self).into_response()
    }
}

/// A query of an [`Index`](crate::Index). Await it to get one [`Page`].
///
/// The pages are not a snapshot, but a row that keeps its key throughout is returned exactly once.
/// A page omits a row whose key changes during the query, and ends after 16 MiB, so only
/// [`next`](Page::next) shows whether it is the last one. If a range cannot be reached or is being
/// built, the query fails.
///
/// Only the first 256 bytes of a key decide the order. A page of a query with a longer key also omits
/// the rows whose keys only start with the same bytes.
#[must_use = "a query does nothing until it is awaited"]
pub struct IndexQuery<E, Row> {
    plan: Plan,
    types: PhantomData<fn() -> (E, Row)>,
}

struct Plan {
    index: Arc<Untyped>,
    /// Each bound stands for all keys that start with its bytes.
    bounds: [Bound<Vec<u8>>; 2],
    is_descending: bool,
    request: PageRequest,
}

impl<E, Row> IndexQuery<E, Row> {
    pub(super) fn new(index: Arc<Untyped>, bounds: [Bound<Vec<u8>>; 2]) -> Self {
        let plan = Plan {
            index,
            bounds,
            is_descending: false,
            request: PageRequest::default(),
        };
        let types = PhantomData;
        Self { plan, types }
    }

    /// Sets the size of the page, from 1 to 1,000 rows. The default is 100.
    pub fn limit(mut self, rows: usize) -> Self {
        self.plan.request.limit = Some(rows);
        self
    }

    /// Continues after the page of the same query that had this [`next`](Page::next). `None` selects
    /// the first page.
    pub fn after(mut self, next: Option<&str>) -> Self {
        self.plan.request.after = next.map(Into::into);
        self
    }

    /// Starts with the highest key.
    pub fn descending(mut self) -> Self {
        self.plan.is_descending = true;
        self
    }

    /// First [waits](ReadModel::wait_for) until the view has the writes of a token.
    pub fn including(mut self, token: &WriteToken) -> Self {
        self.plan.request.token.merge(token);
        self
    }

    /// Applies the cursor and the token of an HTTP request, and its limit if it has one.
    pub fn page(mut self, request: PageRequest) -> Self {
        let own = &mut self.plan.request;
        own.after = request.after;
        own.limit = request.limit.or(own.limit);
        self.including(&request.token)
    }
}

impl<E: DurableEntity, Row: Stored + 'static> IntoFuture for IndexQuery<E, Row> {
    type Output = Result<Page<E::Key, Row>, ReadModelError>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    fn into_future(self) -> Self::IntoFuture {
        let plan = self.plan;
        Box::pin(async move { decode_page::<E, Row>(&plan.index.view, plan.run().await?).await })
    }
}

/// An entry, which is ordered by its cursor.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Hit {
    cursor: String,
    place: String,
    id: RowId,
}

impl AsRef<str> for Hit {
    fn as_ref(&self) -> &str {
        &self.cursor
    }
}

impl Plan {
    fn run(&self) -> BoxFuture<'_, Result<Encoded, ReadModelError>> {
        Box::pin(async move {
            let page = self.read(self.span()?).await;
            self.index.queries.fetch_add(1, Relaxed);
            self.index.failures.fetch_add(page.is_err().into(), Relaxed);
            page
        })
    }

    fn span(&self) -> Result<Span, ReadModelError> {
        let lowest = |key: &[u8]| hex(key.iter().copied().take(KEY_BYTES_MAX + 1));
        let span = Span {
            index: self.index.definition.name.clone(),
            above: match &self.bounds[0] {
                Bound::Excluded(key) if key.len() <= KEY_BYTES_MAX => lowest(key) + HIGHEST,
                Bound::Included(key) | Bound::Excluded(key) => lowest(key),
                Bound::Unbounded => String::new(),
            },
            below: match &self.bounds[1] {
                Bound::Excluded(key) if key.len() <= KEY_BYTES_MAX => lowest(key),
                Bound::Included(key) | Bound::Excluded(key) => lowest(key) + HIGHEST,
                Bound::Unbounded => HIGHEST.into(),
            },
            is_descending: self.is_descending,
            limit: self.request.limit.unwrap_or(DEFAULT_LIMIT),
        };
        check_limit(span.limit)?;
        match self.request.after.as_deref() {
            None | Some("") => Ok(span),
            Some(cursor) => span.after(cursor).ok_or(ReadModelError::InvalidCursor),
        }
    }

    /// Returns the rows of one page, and the cursor for the next one.
    ///
    /// The *place* of an entry is its position in the index, which consists of the secondary key
    /// and the entity's key.
    async fn read(&self, span: Span) -> Result<Encoded, ReadModelError> {
        let index = &*self.index;
        let view = &self.index.view;
        let failed = |error| view.unavailable("query", &error);
        view.wait_for(&self.request.token).await?;

        // Any store can have the next entries. Rows are fetched only for the merged page. The span
        // already starts after the request's cursor, so the merge needs none.
        let mut merge = Merge::new(view.layout.homes(), None, span.limit);
        while let Some(requests) = merge.requests() {
            let asks = requests
                .into_iter()
                .map(|(home, (after, limit))| hits(view, &span, home, after, limit));
            merge.add(try_join_all(asks).await.map_err(failed)?);
        }
        let (hits, next) = merge.finish();
        let ids = hits.iter().map(|hit| hit.id.clone()).collect();
        let fetched = fetch_all(view, ids).await.map_err(failed)?;
        index.rows.fetch_add(hits.len() as u64, Relaxed);

        // A row may have changed since its entry was read. So its places are computed again, and
        // only the hits that it still has are returned.
        let wanted: BTreeSet<_> = hits.iter().map(|hit| &hit.place).collect();
        let mut row_by_place = BTreeMap::new();
        for row in fetched.values() {
            let places = match index
                .definition
                .places(row, |key| contains(&self.bounds, key))
            {
                Ok(places) => places,
                Err(error) => return Err(bad_row(view, row, error).await),
            };
            row_by_place.extend(
                places
                    .iter()
                    .filter_map(|place| Some((*wanted.get(place)?, row))),
            );
        }

        // A page of large rows ends early, and the next one continues after its last row.
        let mut rows = Vec::new();
        let mut bytes = 0;
        for hit in &hits {
            if let Some(&row) = row_by_place.get(&hit.place) {
                bytes += row.size();
                rows.push(row.clone());
            }

            // After the last hit, only the merge knows whether another page follows.
            if bytes >= PAGE_BYTES && hits.last() != Some(hit) {
                return Ok((rows, Some(hit.cursor.clone())));
            }
        }
        Ok((rows, next))
    }
}

pub(super) fn contains(bounds: &[Bound<Vec<u8>>; 2], key: &[u8]) -> bool {
    let sides = [Ordering::Greater, Ordering::Less];
    bounds.iter().zip(sides).all(|(bound, side)| match bound {
        Bound::Included(bound) => key.starts_with(bound) || key.cmp(bound) == side,
        Bound::Excluded(bound) => !key.starts_with(bound) && key.cmp(bound) == side,
        Bound::Unbounded => true,
    })
}

/// Selects the entities whose rows match the query, whatever its order, limit and cursor.
///
/// The operation waits for the view to catch up, and then reads all its rows in the order of their
/// entities. A row with several keys, or whose key the command changes, is therefore visited once.
///
/// Just before its command, each entity waits for the view to have its latest writes, and is
/// [skipped](crate::BulkCounts::skipped) unless its row still matches.
impl<E, Row> From<IndexQuery<E, Row>> for Selection<E> {
    fn from(IndexQuery { plan, .. }: IndexQuery<E, Row>) -> Self {
        Self::new(Selected::Index(IndexRange {
            view: plan.index.view.name().into(),
            index: plan.index.definition.name.clone(),
            bounds: plan.bounds,
        }))
    }
}

async fn hits(
    view: &ReadModel,
    span: &Span,
    home: Range,
    after: Option<String>,
    limit: usize,
) -> Result<Vec<Hit>, Failure> {
    let rest = after.map_or_else(|| Some(span.clone()), |cursor| span.after(&cursor));
    let rest = rest.ok_or(ReadModelError::InvalidCursor)?;
    let entries: Vec<(String, RowId)> = view.call(home, "entries", &Span { limit, ..rest }).await?;
    let hits = entries.into_iter().map(|(place, id)| Hit {
        cursor: span.cursor(&place),
        place,
        id,
    });
    Ok(hits.collect())
}

impl<E, Row> fmt::Debug for IndexQuery<E, Row> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("IndexQuery")
            .field("index", &self.plan.index.definition.name)
            .field("request", &self.plan.request)
            .finish_non_exhaustive()
    }
}
