//! [`Index`]: finds the rows of a view by secondary keys.

use std::borrow::Borrow;
use std::fmt;
use std::marker::PhantomData;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use treewarden_base::sync::MutexExt;
use treewarden_operate::keys;
use treewarden_persistence::actor::Stored;
use treewarden_runtime::MetricFamily;

use super::query::IndexQuery;
use super::{Indexes, View};
use crate::base::{AppError, add_metrics, check_name};
use crate::features::read_models::handle::ReadModel;
use crate::node::Shared;
use crate::protocol::{Definition, IndexKey, Keys, encoded};

/// The entries of one row must fit into a transaction.
const INDEXES_MAX: usize = 8;

impl<E, Row: Stored> View<E, Row> {
    pub(crate) fn add_index<I: IntoIterator<Item: IndexKey>>(
        &self,
        app: &Arc<Shared>,
        name: &str,
        keys: impl Fn(&Row) -> I + Send + Sync + 'static,
    ) -> Result<Index<E, Row, I::Item>, AppError> {
        let keys: Arc<Keys> = Arc::new(move |row| {
            let keys = keys(&row.decode()?).into_iter();
            Ok(keys.map(|key| encoded(&key)).collect())
        });
        let name = name.to_owned();
        Ok(Index {
            untyped: add_index(app, self, &self.indexes, Definition { name, keys })?,
            types: PhantomData,
        })
    }
}

/// Adds a definition to the `indexes` of a view, and registers its metrics. It is not generic, so
/// it is compiled once for all indexes.
fn add_index(
    app: &Arc<Shared>,
    view: &ReadModel,
    indexes: &Indexes,
    definition: Definition,
) -> Result<Arc<Untyped>, AppError> {
    let name = &definition.name;
    let mut indexes = indexes.locked();
    check_name("index", name)?;

    let refused = |cause: &str| {
        let text = format!("failed to add the index {name} to {}: {cause}", view.name());
        Err(AppError::Invalid(text))
    };
    if !Arc::ptr_eq(&view.shared, app) {
        return refused("the view belongs to another app");
    } else if indexes.iter().any(|index| index.name == *name) {
        return refused("the name is taken; clone the index's handle instead");
    } else if indexes.len() >= INDEXES_MAX {
        return refused(&format!("a view can have {INDEXES_MAX} indexes"));
    }

    indexes.push(definition.clone());
    let untyped = Arc::new(Untyped {
        view: view.clone(),
        definition,
        queries: AtomicU64::new(0),
        failures: AtomicU64::new(0),
        rows: AtomicU64::new(0),
    });
    add_metrics(&app.system, &untyped, Untyped::metrics);
    Ok(untyped)
}

pub(super) struct Untyped {
    pub(super) view: ReadModel,
    pub(super) definition: Definition,
    pub(super) queries: AtomicU64,
    pub(super) failures: AtomicU64,
    pub(super) rows: AtomicU64,
}

impl Untyped {
    fn metrics(&self) -> Vec<MetricFamily> {
        let families = [
            MetricFamily::counter(keys::index_queries::METRIC, "Queries from this process."),
            MetricFamily::counter("app_index_failures_total", "Queries that have failed."),
            MetricFamily::counter("app_index_rows_read_total", "Rows that queries have read."),
        ];
        let counts = [&self.queries, &self.failures, &self.rows];
        let sampled = families.into_iter().zip(counts).map(|(family, count)| {
            let labels = [
                ("app", self.view.shared.name.clone().into()),
                (
                    keys::index_queries::VIEW,
                    self.view.name().to_owned().into(),
                ),
                (
                    keys::index_queries::INDEX,
                    self.definition.name.clone().into(),
                ),
            ];
            family.sample(labels, count.load(Relaxed) as f64)
        });
        sampled.collect()
    }
}

/// The rows of a [`View`] in the order of a secondary key `K`. See
/// [`App::index`](crate::App::index). Any node can query it. Clones are cheap.
///
/// Rows with equal secondary keys are in the order of their entity keys' text.
pub struct Index<E, Row, K> {
    untyped: Arc<Untyped>,
    types: PhantomData<fn(K) -> (E, Row)>,
}

impl<E, Row, K: IndexKey> Index<E, Row, K> {
    /// Selects the rows with this key.
    pub fn find<Q: IndexKey + ?Sized>(&self, key: &Q) -> IndexQuery<E, Row>
    where
        K: Borrow<Q>,
    {
        self.starting_with(encoded(key))
    }

    /// Selects the rows whose keys are in a range, such as `100..=500` or `..`. A row appears once
    /// for each of its keys in the range.
    pub fn range(&self, keys: impl RangeBounds<K>) -> IndexQuery<E, Row> {
        let bounds =
            [keys.start_bound(), keys.end_bound()].map(|bound| bound.map(|key| encoded(key)));
        IndexQuery::new(self.untyped.clone(), bounds)
    }

    fn starting_with(&self, bytes: Vec<u8>) -> IndexQuery<E, Row> {
        let bounds = [bytes.clone(), bytes].map(Bound::Included);
        IndexQuery::new(self.untyped.clone(), bounds)
    }
}

impl<E, Row> Index<E, Row, String> {
    /// Selects the rows whose keys start with this text.
    pub fn prefix(&self, start: &str) -> IndexQuery<E, Row> {
        self.starting_with(encoded(start)[..start.len()].to_vec())
    }
}

macro_rules! prefixes {
    ($(($($rest:ident),*))*) => {$(
        impl<E, Row, A: IndexKey, $($rest: IndexKey),*> Index<E, Row, (A, $($rest),*)> {
            /// Selects the rows whose keys have this first part, in the order of the other parts.
            pub fn prefix<Q: IndexKey + ?Sized>(&self, first: &Q) -> IndexQuery<E, Row>
            where
                A: Borrow<Q>,
            {
                self.starting_with(encoded(first))
            }
        }
    )*};
}
prefixes!((B)(B, C)(B, C, D));

impl<E, Row, K> Clone for Index<E, Row, K> {
    fn clone(&self) -> Self {
        Self {
            untyped: self.untyped.clone(),
            types: PhantomData,
        }
    }
}

impl<E, Row, K> fmt::Debug for Index<E, Row, K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let view = self.untyped.view.name();
        let index = &self.untyped.definition.name;
        write!(f, "Index({view}/{index})")
    }
}
