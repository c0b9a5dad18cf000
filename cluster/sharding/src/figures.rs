//! Metrics: read when somebody asks.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use treewarden_persistence::Store;
use treewarden_runtime::{MetricFamily, System};

use crate::kind::Counts;
use crate::report;
use crate::shared::Shared;
use crate::stores::Stores;

type Read = fn(&Counts) -> &AtomicU64;

const COUNTERS: [(&str, &str, Read); 5] = [
    (
        "sharding_messages_sent_total",
        "Messages that went from here to entities on other nodes.",
        |counts| &counts.sent,
    ),
    (
        "sharding_messages_passed_on_total",
        "Messages of other nodes that came after their range had gone elsewhere, and were passed on.",
        |counts| &counts.passed_on,
    ),
    (
        "sharding_messages_refused_total",
        "Messages of other nodes that their entities did not take.",
        |counts| &counts.refused,
    ),
    (
        "sharding_messages_unowned_total",
        "Messages that were handed back because their range had no owner for too long.",
        |counts| &counts.unowned,
    ),
    (
        "sharding_messages_lost_total",
        "Messages that an entity had accepted and that did not reach the next owner of their range.",
        |counts| &counts.lost,
    ),
];

/// Shows them for as long as the share exists.
pub(crate) fn show(system: &System, shared: &Arc<Shared>) {
    let shared = Arc::downgrade(shared);
    system.metrics().add(move || {
        let shared = shared.upgrade()?;
        let report = report::report(&shared);
        let sharding =
            || -> (&'static str, Cow<'static, str>) { ("sharding", report.name.clone().into()) };
        let mut ranges = MetricFamily::gauge(
            "sharding_ranges",
            "Ranges of shards that a node has, as this one knows it.",
        );
        let mut moving = MetricFamily::gauge(
            "sharding_ranges_moving",
            "Ranges of shards that are on their way to a node.",
        );
        for (node, has) in &report.nodes {
            let labels = || [sharding(), ("owner", node.clone().into())];
            ranges.push(labels(), has.ranges as f64);
            moving.push(labels(), has.arriving as f64);
        }
        let unowned = MetricFamily::gauge("sharding_ranges_unowned", "Ranges that no node has.")
            .sample([sharding()], report.unowned as f64);
        let session = MetricFamily::gauge(
            "sharding_session",
            "Whether this node can have ranges (1), or has lost the lease for that (0).",
        )
        .sample([sharding()], f64::from(u8::from(report.has_session)));
        let mut families = vec![ranges, moving, unowned, session];
        for (name, help, read) in COUNTERS {
            let mut family = MetricFamily::counter(name, help);
            for kind in shared.kinds() {
                let labels = [sharding(), ("kind", kind.name().to_owned().into())];
                let count = read(kind.counts()).load(Ordering::Relaxed);
                family.push(labels, count as f64);
            }
            families.push(family);
        }
        for kind in shared.kinds() {
            if let Some(health) = kind.stores().map(Stores::health) {
                let name = format!("{}/{}", report.name, kind.name());
                let is_writable = health.unwritable == 0;
                families.extend(Store::health_figures(
                    &name,
                    is_writable,
                    health.damaged_files,
                ));
            }
        }
        Some(families)
    });
}
