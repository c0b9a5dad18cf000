//! Custom metrics of a system's components, such as links, members, pools or the application.
//!
//! Like [protections](crate::protection), metrics are read on demand, and nothing runs in between.

use std::{
    borrow::Cow,
    fmt,
    sync::{Arc, Mutex},
};

use treewarden_base::env::Home;
use treewarden_base::sync::MutexExt;

/// The type of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MetricKind {
    /// A value that can increase and decrease.
    Gauge,
    /// A value that starts at 0 and only increases.
    Counter,
}

/// A metric with all its samples, which differ by their labels.
///
/// The name is in `snake_case`. It ends with the unit (`seconds`, `bytes`, `ratio`) if there is
/// one, and a counter's name ends with `total`. Report every sample from the start, with 0, because
/// a counter that first appears with 1 is never seen to increase. Never use an unbounded value,
/// such as a path, an ID or a user, as a label.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MetricFamily {
    /// The name of the metric, without a prefix.
    pub name: Cow<'static, str>,
    /// A one-line description of the metric.
    pub help: &'static str,
    /// Whether the metric is a gauge or a counter.
    pub kind: MetricKind,
    /// The samples, one for each label set.
    pub samples: Vec<Sample>,
}

/// One value of a [`MetricFamily`].
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Sample {
    /// The names and values of the labels.
    pub labels: Vec<(&'static str, Cow<'static, str>)>,
    /// The value.
    pub value: f64,
}

impl MetricFamily {
    /// Creates a gauge without samples.
    pub fn gauge(name: impl Into<Cow<'static, str>>, help: &'static str) -> Self {
        Self {
            name: name.into(),
            help,
            kind: MetricKind::Gauge,
            samples: Vec::new(),
        }
    }

    /// Creates a counter without samples.
    pub fn counter(name: impl Into<Cow<'static, str>>, help: &'static str) -> Self {
        Self {
            kind: MetricKind::Counter,
            ..Self::gauge(name, help)
        }
    }

    /// Adds a sample, and returns the family.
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

/// The metrics that the components of one [`System`](crate::System) have registered.
#[derive(Default)]
pub struct Metrics {
    sources: Mutex<Vec<Arc<Read>>>,
    home: Home,
}

impl Metrics {
    /// Registers a source of metrics. It is removed permanently when `read` returns `None`.
    ///
    /// `read` must not block, and should hold only a weak reference to its subject.
    pub fn add(&self, read: impl Fn() -> Option<Vec<MetricFamily>> + Send + Sync + 'static) {
        self.sources.locked().push(Arc::new(read));
    }

    /// Returns the current values of all metrics. Families with the same name are merged into one
    /// with the samples of all.
    pub fn read(&self) -> Vec<MetricFamily> {
        self.home.call(|| self.collect())
    }

    fn collect(&self) -> Vec<MetricFamily> {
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
        super::unregister(&self.sources, &over, |source| source);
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
    fn same_name_families_merge_and_ended_sources_are_removed() {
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
