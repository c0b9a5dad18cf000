//! The views of a stateful service: entity types, queues, read models, the cluster map and backups.
//!
//! This crate does not depend on those components. It reads what they register with the system:
//! their metrics, their setups, and their action `overview`, which returns lines of tab-separated
//! fields. A component that is absent, or that does not respond in time, leaves its view empty.

mod backups;
mod cluster;
mod directory;
mod entities;
mod overviews;
pub(crate) mod peers;
mod whole;
mod work;

use std::time::{Duration, Instant};

use serde::Serialize;
use treewarden_runtime::Sample;

pub(crate) use self::entities::{look_up, status};
use self::overviews::Overviews;
use crate::{Operate, Reading};

/// All viewers share one result for this long.
const SHARED_FOR: Duration = Duration::from_secs(2);
/// The maximum number of rows in a view.
const ROWS_MAX: usize = 100;

/// The section `service` of `/api/state`.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Service {
    entities: Vec<entities::EntityType>,
    queues: Vec<work::Queue>,
    read_models: Vec<work::ReadModel>,
    #[serde(flatten)]
    cluster: cluster::Map,
    directory: directory::Directory,
    backups: Vec<backups::Backup>,
    /// The entity types that have a page for each entity.
    entity_pages: Vec<String>,
    /// The sums of all nodes, if they exchange reports.
    whole: Option<whole::Whole>,
}

impl Service {
    pub(crate) fn has_peers(&self) -> bool {
        self.whole.is_some()
    }

    /// Extends this node's verdict to the whole cluster.
    pub(crate) fn complete(&self, verdict: &mut serde_json::Value) {
        if let (Some(whole), Some(findings)) = (&self.whole, verdict["findings"].as_array_mut()) {
            whole.complete(findings);
            if !findings.is_empty() {
                verdict["last"].take();
            }
        }
    }
}

/// The latest result, from which the next one computes its rates.
#[derive(Default)]
pub(crate) struct Cache {
    latest: Option<Latest>,
    backups: backups::Cache,
}

struct Latest {
    finished: Instant,
    /// The time of the reading that the counters are from.
    counted: Instant,
    service: Service,
}

impl Operate {
    /// Returns the views of this node, and their sums over all nodes if those exchange reports.
    pub(crate) async fn service(&self) -> Service {
        // The lock is held throughout, so that concurrent callers share one result.
        let mut cache = self.shared.service.lock().await;
        if let Some(latest) = &cache.latest
            && latest.finished.elapsed() < SHARED_FOR
        {
            return latest.service.clone();
        }

        // The empty prefix selects the overviews of all components.
        let (reading, overviews, replies, backups) = tokio::join!(
            self.reading(),
            Overviews::collect(self, ""),
            peers::collect(self),
            cache.backups.read(self.system())
        );

        let before = cache.latest.as_ref().map(|latest| {
            let elapsed = reading.instant.saturating_duration_since(latest.counted);
            (elapsed, &latest.service.entities[..])
        });
        let mut service = Service {
            entities: entities::types(&reading, &overviews, before),
            queues: work::queues(&reading),
            read_models: work::read_models(&reading),
            cluster: cluster::Map::of(&reading, &overviews),
            directory: directory::Directory::of(&overviews),
            backups,
            entity_pages: entities::with_pages(self).map(|(name, _)| name).collect(),
            whole: None,
        };
        service.whole = replies.and_then(|replies| whole::Whole::of(&service, &replies));

        cache.latest = Some(Latest {
            finished: Instant::now(),
            counted: reading.instant,
            service: service.clone(),
        });
        service
    }
}

/// Returns the samples of a metric that a component has registered.
pub(crate) fn samples<'r>(reading: &'r Reading, name: &'r str) -> impl Iterator<Item = &'r Sample> {
    let families = reading.parts.iter();
    let families = families.filter(move |family| family.name == name);
    families.flat_map(|family| &family.samples)
}

/// Returns the value of a label, or an empty text if the sample lacks it.
pub(crate) fn label<'s>(sample: &'s Sample, name: &str) -> &'s str {
    let found = sample.labels.iter().find(|(label, _)| *label == name);
    found.map_or("", |(_, value)| value)
}

/// Returns the values of a metric's samples that have all of these labels.
fn values<'r>(
    reading: &'r Reading,
    name: &'r str,
    labels: &'r [(&str, &str)],
) -> impl Iterator<Item = f64> {
    let has_labels = |sample: &&Sample| labels.iter().all(|(l, value)| label(sample, l) == *value);
    samples(reading, name)
        .filter(has_labels)
        .map(|sample| sample.value)
}

fn count(reading: &Reading, name: &str, labels: &[(&str, &str)]) -> u64 {
    values(reading, name, labels).sum::<f64>() as u64
}
