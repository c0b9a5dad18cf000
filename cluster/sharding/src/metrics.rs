//! The metrics of a sharding, which are computed when they are read.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_runtime::{MetricFamily, System};
use treewarden_supervisor::keys;

use crate::kind::Counts;
use crate::report;
use crate::shared::Shared;

type Read = fn(&Counts) -> &AtomicU64;

const COUNTERS: [(&str, &str, Read); 6] = [
    (
        "sharding_messages_sent_total",
        "Messages sent to entities on other nodes.",
        |counts| &counts.sent,
    ),
    (
        "sharding_messages_passed_on_total",
        "Messages from other nodes that were forwarded because their range had moved.",
        |counts| &counts.passed_on,
    ),
    (
        "sharding_messages_refused_total",
        "Messages from other nodes that were not accepted by an entity.",
        |counts| &counts.refused,
    ),
    (
        "sharding_messages_unowned_total",
        "Messages returned to their sender because their range was unavailable for too long.",
        |counts| &counts.unowned,
    ),
    (
        "sharding_messages_lost_total",
        "Messages that an entity had accepted and that did not reach the next owner of their range.",
        |counts| &counts.lost,
    ),
    (
        "sharding_messages_incompatible_total",
        "Messages that were not sent or not decoded, because two nodes run different versions of the program.",
        |counts| &counts.incompatible,
    ),
];

/// Registers the metrics, which last as long as the sharding.
pub(crate) fn register(system: &System, shared: &Arc<Shared>) {
    // The reference is weak, so that the system's metrics do not keep the sharding alive.
    let shared = Arc::downgrade(shared);
    system.metrics().add(move || {
        let shared = shared.upgrade()?;
        let report = report::report(&shared);
        let sharding = || -> (&'static str, Cow<'static, str>) {
            (keys::ranges_unowned::SHARDING, report.name.clone().into())
        };

        let mut ranges = MetricFamily::gauge(
            "sharding_ranges",
            "Ranges assigned to a node, as this node sees them.",
        );
        let mut moving = MetricFamily::gauge(
            "sharding_ranges_moving",
            "Ranges that are moving to a node.",
        );
        for (node, assigned) in &report.nodes {
            let labels = || [sharding(), ("owner", node.clone().into())];
            ranges.push(labels(), assigned.ranges as f64);
            moving.push(labels(), assigned.arriving as f64);
        }

        let unowned = MetricFamily::gauge(keys::ranges_unowned::METRIC, "Ranges without an owner.")
            .sample([sharding()], report.unowned as f64);
        let session = MetricFamily::gauge(
            "sharding_session",
            "1 if this node has a session and can own ranges, otherwise 0.",
        )
        .sample([sharding()], f64::from(u8::from(report.has_session)));
        let stuck = MetricFamily::gauge(
            keys::ranges_stuck::METRIC,
            "Ranges that have been moving or without an owner for too long, as this node sees them.",
        )
        .sample([sharding()], shared.findings.locked().stuck.len() as f64);
        let mut families = vec![ranges, moving, unowned, stuck, session];

        for (name, help, read) in COUNTERS {
            let mut family = MetricFamily::counter(name, help);
            for kind in shared.kinds() {
                let labels = [sharding(), ("kind", kind.name().to_owned().into())];
                let count = read(kind.counts()).load(Ordering::Relaxed);
                family.push(labels, count as f64);
            }
            families.push(family);
        }

        // Of the entity types that share their stores, only one reports them, so no store is
        // counted twice.
        for kind in shared.kinds() {
            if let Some(stores) = kind.reported_stores() {
                let name = format!("{}/{}", report.name, kind.name());
                let is_writable = stores.health().unwritable == 0;
                families.extend(Store::metrics_of(&name, &stores.stats(), is_writable));
            }
        }
        Some(families)
    });
}
