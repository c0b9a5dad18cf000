//! Figures of parts of a system that nothing else reads: of links, members, pools, or of the application.
//!
//! Like [protections](crate::protection), they are read when somebody asks, and nothing runs in between.

use std::{
    borrow::Cow,
    fmt,
    sync::{Arc, Mutex},
};

use treewarden_base::sync::MutexExt;

/// Whether a figure can fall.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MetricKind {
    /// It rises and falls.
    Gauge,
    /// It only rises, from 0 at the start.
    Counter,
}

/// A figure with all its samples, which differ by their labels.
///
/// Its name is in `snake_case` and ends with its unit (`seconds`, `bytes`, `ratio`) if it has one, that of a counter with `total`. Show all
/// samples from the beginning, with 0: a counter that appears with 1 is never seen to rise. And never make a label of what is without
/// bound: a path, an id, a user.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MetricFamily {
    /// Without a prefix.
    pub name: Cow<'static, str>,
    /// One line that says what it is.
    pub help: &'static str,
    /// Whether it can fall.
    pub kind: MetricKind,
    /// By labels.
    pub samples: Vec<Sample>,
}

/// One value of a [`MetricFamily`].
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Sample {
    /// Names and values.
    pub labels: Vec<(&'static str, Cow<'static, str>)>,
    /// The figure.
    pub value: f64,
}

impl MetricFamily {
    /// A figure that can fall, without samples.
    pub fn gauge(name: impl Into<Cow<'static, str>>, help: &'static str) -> Self {
        Self {
            name: name.into(),
            help,
            kind: MetricKind::Gauge,
            samples: Vec::new(),
        }
    }

    /// A figure that only rises, without samples.
    pub fn counter(name: impl Into<Cow<'static, str>>, help: &'static str) -> Self {
        Self {
            kind: MetricKind::Counter,
            ..Self::gauge(name, help)
        }
    }

    /// The same with one more sample.
    pub fn sample(
        mut self,
        labels: impl IntoIterator<Item = (&'static str, Cow<'static, str>)>,
        value: f64,
    ) -> Self {
        self.push(labels, value);
        self
    }

    /// Adds a sample.
    pub fn push(
        &mut self,
        labels: impl IntoIterator<Item = (&'static str, Cow<'static, str>)>,
        value: f64,
    ) {
        let labels = labels.into_iter().collect();
        self.samples.push(Sample { labels, value });
    }
}

type Read = dyn Fn() -> Option<Vec<MetricFamily>> + Send + Sync;

/// The figures of one [`System`](crate::System) that parts of it have shown.
#[derive(Default)]
pub struct Metrics {
    sources: Mutex<Vec<Arc<Read>>>,
}

impl Metrics {
    /// Shows figures for as long as `read` returns them. `None` says that their subject is gone, for good.
    ///
    /// `read` must not block, and should hold its subject weakly.
    pub fn add(&self, read: impl Fn() -> Option<Vec<MetricFamily>> + Send + Sync + 'static) {
        self.sources.locked().push(Arc::new(read));
    }

    /// All figures as they are now. Families of the same name are one, with the samples of all who show it.
    pub fn read(&self) -> Vec<MetricFamily> {
        let sources = self.sources.locked().clone();
        let mut families: Vec<MetricFamily> = Vec::new();
        let mut over = Vec::new();
        for source in sources {
            let Some(read) = source() else {
                over.push(source);
                continue;
            };
            for family in read {
                match families.iter_mut().find(|known| known.name == family.name) {
                    Some(known) => known.samples.extend(family.samples),
                    None => families.push(family),
                }
            }
        }
        if !over.is_empty() {
            let is_over = |source: &Arc<Read>| over.iter().any(|gone| Arc::ptr_eq(gone, source));
            self.sources.locked().retain(|source| !is_over(source));
        }
        families
    }
}

impl fmt::Debug for Metrics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.read()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn families_of_one_name_are_joined_and_who_is_gone_is_forgotten() {
        let metrics = Metrics::default();
        let pools = [Arc::new("a"), Arc::new("b")];
        for pool in &pools {
            let pool = Arc::downgrade(pool);
            metrics.add(move || {
                let labels = [("pool", (*pool.upgrade()?).into())];
                Some(vec![
                    MetricFamily::gauge("pool_workers", "Workers.").sample(labels, 2.0),
                ])
            });
        }
        let seen = metrics.read();
        assert_eq!((seen.len(), seen[0].samples.len()), (1, 2));
        drop(pools);
        assert!(metrics.read().is_empty());
        assert!(metrics.sources.locked().is_empty());
    }
}
