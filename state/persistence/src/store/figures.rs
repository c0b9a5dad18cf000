//! Metrics of a store: read when somebody asks.

use std::sync::Arc;

use treewarden_runtime::{MetricFamily, System};

use super::Store;

impl Store {
    /// Shows the store in the metrics of `system`, as `treewarden_store_*` with the label `store`, until its last handle is dropped. The alerts
    /// `StoreNotWriting` and `StoreDamaged` go by them. Give each store a name of its own.
    pub fn show(&self, system: &System, name: impl Into<Arc<str>>) {
        let (inner, name) = (Arc::downgrade(&self.inner), name.into());
        system.metrics().add(move || {
            let inner = inner.upgrade()?;
            Some(Self { inner }.figures(&name))
        });
    }

    /// What the alerts go by, for whoever shows many stores as one.
    #[doc(hidden)]
    #[must_use]
    pub fn health_figures(store: &str, is_writable: bool, damaged_files: u64) -> [MetricFamily; 2] {
        let gauge = |name, help, value| {
            MetricFamily::gauge(name, help).sample([("store", store.to_owned().into())], value)
        };
        [
            gauge(
                "store_writable",
                "0 if its storage has failed or is full, or somebody else has opened it.",
                f64::from(is_writable),
            ),
            gauge(
                "store_damaged_files",
                "Files that are known to be damaged.",
                damaged_files as f64,
            ),
        ]
    }

    fn figures(&self, store: &str) -> Vec<MetricFamily> {
        let stats = self.stats();
        let with = |family: MetricFamily, value| {
            family.sample([("store", store.to_owned().into())], value)
        };
        let counter = |name, help, value| with(MetricFamily::counter(name, help), value);
        let gauge = |name, help, value| with(MetricFamily::gauge(name, help), value);
        let is_writable = !self.has_failed() && !stats.is_full;
        let [writable, damaged] = Self::health_figures(store, is_writable, stats.damaged_files);
        vec![
            counter(
                "store_appends_total",
                "Appends that are durable.",
                stats.appends as f64,
            ),
            counter(
                "store_refused_total",
                "Appends that were refused or failed.",
                stats.refused as f64,
            ),
            counter(
                "store_commits_total",
                "Groups of appends, each with one sync.",
                stats.commits as f64,
            ),
            counter(
                "store_commit_seconds_total",
                "Time that commits took.",
                stats.commit_time.as_secs_f64(),
            ),
            gauge(
                "store_queued_bytes",
                "Bytes that wait to be written.",
                stats.queued_bytes as f64,
            ),
            gauge(
                "store_log_bytes",
                "Bytes in finished files of the log.",
                stats.log_bytes as f64,
            ),
            writable,
            damaged,
            gauge(
                "store_alone",
                "1 if answers should wait for a standby and do not, because none keeps up.",
                f64::from(stats.is_alone),
            ),
        ]
    }
}
