//! [`Gauge`]: counts the values of some kind that currently exist.

use std::sync::Arc;

#[derive(Default)]
pub(crate) struct Gauge(Arc<()>);

/// Counts in its gauge until it is dropped.
pub(crate) struct Counted {
    _share: Arc<()>,
}

impl Gauge {
    pub(crate) fn enter(&self) -> Counted {
        Counted {
            _share: self.0.clone(),
        }
    }

    pub(crate) fn get(&self) -> usize {
        Arc::strong_count(&self.0) - 1
    }
}
