//! The metrics of a store. They are read on demand.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{HealthProblem, MetricFamily, System};
use treewarden_supervisor::keys;

use super::writer::Counters;
use super::{Inner, Stats, Store};
use crate::group::{Group, Member};

/// A store whose metrics are exported.
pub(super) struct Registered {
    store: Weak<Inner>,
    counters: Arc<Counters>,
}

impl Registered {
    /// Returns the store, unless it has been opened again. An idle entity can hold a failed opening
    /// for long, which must not count against its successor.
    fn current(&self) -> Option<Arc<Inner>> {
        let inner = self.store.upgrade()?;
        (!inner.is_superseded.load(Ordering::Relaxed)).then_some(inner)
    }
}

impl Member for Registered {
    type Totals = Stats;

    fn add_to(&self, totals: &mut Stats) {
        let counters = &self.counters;
        totals.appends += counters.appends.load(Ordering::Relaxed);
        totals.refused += counters.refused.load(Ordering::Relaxed);
        totals.commits += counters.commits.load(Ordering::Relaxed);
        totals.index_rebuilds += counters.index_rebuilds;
        totals.commit_time += Duration::from_nanos(counters.commit_ns.load(Ordering::Relaxed));
    }
}

impl Store {
    /// Exports the store's metrics through `system` until its last handle is dropped.
    ///
    /// The metrics are named `treewarden_store_*`, with `name` as the label `store`. The alerts
    /// `StoreNotWriting` and `StoreDamaged` use them. Stores that share a name are summed, and
    /// count as writable only if all of them are. The system's health is degraded while [compaction
    /// fails](Self::compaction_error).
    pub fn register_metrics(&self, system: &System, name: impl Into<Arc<str>>) {
        let name = name.into();
        let mut memberships = self.inner.memberships.locked();
        if memberships.iter().any(|known| known.is_of(system, &name)) {
            return;
        }
        let member = Arc::new(Registered {
            store: Arc::downgrade(&self.inner),
            counters: self.inner.counters.clone(),
        });
        memberships.push(Group::join(system, name, member, |system, group| {
            let checked = Arc::downgrade(&group);
            system
                .health()
                .add(move || Self::problems(&*checked.upgrade()?));
            system.metrics().add(move || Self::group_metrics(&group));
        }));
    }

    /// Returns the metrics that the alerts use.
    #[must_use]
    pub(crate) fn health_figures(
        store: &str,
        is_writable: bool,
        damaged_files: u64,
    ) -> [MetricFamily; 2] {
        let gauge = |name, help, value| {
            let labels = [(keys::store::NAME, store.to_owned().into())];
            MetricFamily::gauge(name, help).sample(labels, value)
        };
        [
            gauge(
                keys::store::WRITABLE,
                "0 if the storage has failed or is full, or another writer has fenced the store.",
                f64::from(is_writable),
            ),
            gauge(
                keys::store::DAMAGED_FILES,
                "Files that are known to be damaged.",
                damaged_files as f64,
            ),
        ]
    }

    fn problems(group: &Group<Registered>) -> Option<Vec<HealthProblem>> {
        let members = group.members();
        let stores = members.iter().filter_map(|member| member.current());
        let stores: Vec<_> = stores.map(|inner| Self { inner }).collect();
        let component = format!("store/{}", group.name);
        let compaction = stores.iter().find_map(Self::compaction_error);
        let compaction = compaction.map(|error| Self::compaction_problem(&component, &error));
        let rows = Self::row_problem(&component, &stores);
        Some(compaction.into_iter().chain(rows).collect())
    }

    fn group_metrics(group: &Group<Registered>) -> Option<Vec<MetricFamily>> {
        let (members, mut stats) = group.read()?;
        let mut is_writable = true;
        for inner in members.iter().filter_map(|member| member.current()) {
            let store = Self { inner };
            let own = store.stats();
            stats.queued_bytes += own.queued_bytes;
            stats.log_bytes += own.log_bytes;
            stats.index_bytes += own.index_bytes;
            stats.loaded_journals += own.loaded_journals;
            stats.damaged_files += own.damaged_files;
            stats.is_alone |= own.is_alone;
            is_writable &= !store.has_failed() && !own.is_full;
        }
        Some(Self::metrics_of(&group.name, &stats, is_writable))
    }

    /// Returns all metrics, for a caller that reports many stores as one.
    #[doc(hidden)]
    #[must_use]
    pub fn metrics_of(store: &str, stats: &Stats, is_writable: bool) -> Vec<MetricFamily> {
        let with = |family: MetricFamily, value| {
            family.sample([("store", store.to_owned().into())], value)
        };
        let counter = |name, help, value| with(MetricFamily::counter(name, help), value);
        let gauge = |name, help, value| with(MetricFamily::gauge(name, help), value);

        let writes = [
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
                "Group commits, each with one sync.",
                stats.commits as f64,
            ),
            counter(
                "store_commit_seconds_total",
                "Total duration of the commits.",
                stats.commit_time.as_secs_f64(),
            ),
            gauge(
                "store_queued_bytes",
                "Size of the pending writes.",
                stats.queued_bytes as f64,
            ),
        ];

        let log_and_index = [
            gauge(
                "store_log_bytes",
                "Bytes in finished files of the log.",
                stats.log_bytes as f64,
            ),
            gauge(
                "store_index_bytes",
                "Size of the index files.",
                stats.index_bytes as f64,
            ),
            gauge(
                "store_loaded_journals",
                "Journals whose index entries are in memory.",
                stats.loaded_journals as f64,
            ),
            counter(
                "store_index_rebuilds_total",
                "Indexes that were unusable and have been rebuilt from the log.",
                stats.index_rebuilds as f64,
            ),
        ];

        let health = Self::health_figures(store, is_writable, stats.damaged_files);
        let alone = gauge(
            "store_alone",
            "1 if the store has stopped waiting for its synchronous standby, because none keeps up.",
            f64::from(stats.is_alone),
        );

        writes
            .into_iter()
            .chain(log_and_index)
            .chain(health)
            .chain([alone])
            .collect()
    }
}
