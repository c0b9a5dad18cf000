//! The rows of the dashboard's tree: the children of one path, or the results of a search.
//!
//! Each row includes the totals of its subtree. At most 50 rows are returned, ordered by failures,
//! then by [`Class`], and then by load.
//!
//! Treewarden's own actors outside any tree have paths such as `/$sharding/shop/control#3`. They
//! share one row for each component, here `/$sharding`, which opens like a supervisor.

use std::{
    borrow::Cow,
    cmp::Reverse,
    collections::HashMap,
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
    time::Instant,
};

use treewarden_runtime::{NodeReading, Slice, System, Totals};

/// The maximum number of rows in a result.
pub(crate) const ROWS_MAX: usize = 50;

/// A query for rows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Wanted {
    /// The path of a supervisor; empty or `/` for all trees.
    pub(crate) below: String,
    /// If not empty, selects all paths that contain it. Lower-case letters match both cases.
    pub(crate) search: String,
}

/// The category of a row. Rows are listed in the order of the variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Class {
    /// A tree or one of its children.
    Supervised,
    /// An actor that the user has spawned outside any tree.
    Unsupervised,
    /// One of Treewarden's own actors, or a cluster node.
    Internal,
}

impl Class {
    fn is_internal(path: &str) -> bool {
        path.contains("/$") || path.starts_with("/node:")
    }

    fn of(node: &NodeReading) -> Self {
        if Self::is_internal(&node.path) {
            Self::Internal
        } else if node.kind == "actor" && node.path.rfind('/') == Some(0) {
            Self::Unsupervised
        } else {
            Self::Supervised
        }
    }
}

/// Returns the path of the component, if this is one of Treewarden's own actors outside any tree.
fn component_of(path: &str) -> Option<&str> {
    let (name, _) = path.strip_prefix("/$")?.split_once('/')?;
    Some(&path[..name.len() + 2])
}

/// A child, with the totals of its subtree.
#[derive(Clone, Debug)]
pub(crate) struct Row {
    pub(crate) path: Arc<str>,
    pub(crate) kind: Cow<'static, str>,
    pub(crate) state: Cow<'static, str>,
    class: Class,
    /// Whether the row is internal and healthy, and the viewer has not asked for it.
    pub(crate) is_collapsed: bool,
    /// The number of descendants, and how many are neither running nor permanently stopped.
    pub(crate) below: u64,
    pub(crate) waiting: u64,
    pub(crate) queued: u64,
    pub(crate) fullness: f64,
    pub(crate) totals: Totals,
    /// Messages per second since the previous read.
    pub(crate) rate: Option<f64>,
}

impl Row {
    fn of(node: &NodeReading) -> Self {
        let mut row = Self {
            path: node.path.clone(),
            kind: node.kind.clone(),
            state: node.state.clone(),
            class: Class::of(node),
            is_collapsed: false,
            below: 0,
            waiting: 0,
            queued: 0,
            fullness: 0.0,
            totals: Totals::default(),
            rate: None,
        };
        row.add(node);
        row
    }

    fn component(path: &str) -> Self {
        Self::of(&NodeReading::new(path, "component", "running"))
    }

    fn add(&mut self, node: &NodeReading) {
        self.waiting += u64::from(!matches!(
            &*node.state,
            "running" | "alive" | "stopped" | "ended" | "gone"
        ));
        let queued = node.queued.unwrap_or(0);
        self.queued += queued as u64;
        if let Some(capacity) = node.capacity.filter(|capacity| *capacity > 0) {
            self.fullness = self.fullness.max(queued as f64 / capacity as f64);
        }
        self.totals += node.totals;
    }

    fn add_below(&mut self, slice: &Slice) {
        for node in &slice.nodes {
            self.add(node);
        }
        self.below += slice.nodes.len() as u64;
        self.totals += slice.left;
        self.totals += slice.left_below.sum();
    }

    fn trouble(&self) -> u8 {
        u8::from(self.waiting > 0) * 2 + u8::from(self.fullness >= 0.9)
    }

    /// Returns the sort key: failures come first, then the user's rows, then the busiest.
    fn rank(&self) -> impl Ord + use<> {
        let load = self.rate.map_or(0, |rate| (rate * 10.0) as u64);
        Reverse((
            self.trouble(),
            Reverse(self.class),
            load,
            self.queued,
            self.totals.restarts,
            self.totals.handled,
        ))
    }
}

/// The result of a query.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rows {
    pub(crate) rows: Vec<Row>,
    /// The number of matching rows, including those that are omitted.
    pub(crate) all: u64,
}

/// Remembers the message counts between reads, to compute rates for an open dashboard.
#[derive(Default)]
pub(crate) struct Lookout {
    before: Option<(Instant, HashMap<u64, u64>)>,
}

impl Lookout {
    /// Reads the rows. With many actors, this blocks for some milliseconds.
    pub(crate) fn look(&mut self, system: &System, wanted: &Wanted) -> Rows {
        let mut table = Table {
            now: Instant::now(),
            before: self.before.take(),
            handled: HashMap::new(),
            found: Rows::default(),
        };
        let below = wanted.below.trim_end_matches('/');
        let search = wanted.search.as_bytes();

        // These rows enter the table last, because later slices add to their totals.
        let mut parents: HashMap<Arc<str>, Row> = HashMap::new();
        for slice in system.read() {
            if !search.is_empty() {
                let is_match = |node: &&NodeReading| contains(node.path.as_bytes(), search);
                for node in slice.nodes.iter().filter(is_match) {
                    table.add(Row::of(node));
                }
                continue;
            }

            // A slice has some of the children of the path `slice.path`. After trimming, the top
            // level is the empty path.
            let slice_parent = slice.path.trim_end_matches('/');
            if slice_parent.is_empty() && below.starts_with("/$") {
                // A component is only a grouping of top-level actors, so it has no slice of its
                // own.
                let is_part = |node: &&NodeReading| component_of(&node.path) == Some(below);
                for node in slice.nodes.iter().filter(is_part) {
                    table.add(Row::of(node));
                }
            } else if slice_parent == below {
                for node in &slice.nodes {
                    if let Some(path) = component_of(&node.path).filter(|_| slice_parent.is_empty())
                    {
                        let row = parents.entry(path.into());
                        let row = row.or_insert_with(|| Row::component(path));
                        row.add(node);
                        row.below += 1;
                    } else if node.kind.starts_with("supervisor") {
                        parents.insert(node.path.clone(), Row::of(node));
                    } else {
                        table.add(Row::of(node));
                    }
                }
            } else if let Some(rest) = slice_parent
                .strip_prefix(below)
                .and_then(|rest| rest.strip_prefix('/'))
            {
                // A deeper slice counts toward the row of the child that it is under.
                let name = rest.split('/').next().unwrap_or(rest);
                let child = &slice_parent[..slice_parent.len() - rest.len() + name.len()];
                if let Some(row) = parents.get_mut(child) {
                    row.add_below(&slice);
                }
            }
        }

        parents.into_values().for_each(|row| table.add(row));
        table.keep_first();
        // A viewer who searches or has opened an internal path has asked for the internal rows.
        if search.is_empty() && !Class::is_internal(below) {
            for row in &mut table.found.rows {
                row.is_collapsed = row.class == Class::Internal && row.trouble() == 0;
            }
        }

        self.before = Some((table.now, table.handled));
        table.found
    }
}

struct Table {
    now: Instant,
    before: Option<(Instant, HashMap<u64, u64>)>,
    handled: HashMap<u64, u64>,
    found: Rows,
}

impl Table {
    fn add(&mut self, mut row: Row) {
        let mut hasher = DefaultHasher::new();
        row.path.hash(&mut hasher);
        let key = hasher.finish();
        let handled = row.totals.handled;
        if let Some((at, before)) = &self.before
            && let Some(before) = before.get(&key)
        {
            let seconds = self.now.duration_since(*at).as_secs_f64().max(0.001);
            row.rate = Some(handled.saturating_sub(*before) as f64 / seconds);
        }
        self.handled.insert(key, handled);
        self.found.all += 1;
        self.found.rows.push(row);
        if self.found.rows.len() >= 8 * ROWS_MAX {
            self.keep_first();
        }
    }

    fn keep_first(&mut self) {
        self.found
            .rows
            .sort_by(|a, b| a.rank().cmp(&b.rank()).then_with(|| a.path.cmp(&b.path)));
        self.found.rows.truncate(ROWS_MAX);
    }
}

/// Returns whether `text` contains `wanted`. Lower-case letters in `wanted` match both cases.
fn contains(text: &[u8], wanted: &[u8]) -> bool {
    let is_same = |(a, b): (&u8, &u8)| a == b || a.to_ascii_lowercase() == *b;
    text.windows(wanted.len())
        .any(|window| window.iter().zip(wanted).all(is_same))
}
