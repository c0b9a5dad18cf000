//! Findings from the metrics of stores and of their replication to other regions.

use super::Finding;
use crate::{
    Reading, keys,
    service::{label, samples},
};

pub(super) fn findings(reading: &Reading) -> Vec<Finding> {
    let mut findings = Vec::new();

    for store in samples(reading, keys::store::WRITABLE).filter(|store| store.value == 0.0) {
        findings.push(Finding::new(
            format!("store/{}", label(store, keys::store::NAME)),
            "rejects all writes",
            "Check the free space and the log; see StoreNotWriting in the runbook.",
        ));
    }

    for store in samples(reading, keys::store::DAMAGED_FILES).filter(|store| store.value > 0.0) {
        findings.push(Finding::new(
            format!("store/{}", label(store, keys::store::NAME)),
            "has damaged data",
            "Restore a backup; see StoreDamaged in the runbook.",
        ));
    }

    let lags = samples(reading, keys::regions_lag::METRIC);
    for lag in lags.filter(|lag| lag.value > keys::regions_lag::LATE_SECONDS) {
        findings.push(Finding::new(
            format!("regions/{}", label(lag, keys::regions_lag::TO)),
            "is more than a minute behind this region",
            "Repair the network or start that region; see RegionBehind in the runbook.",
        ));
    }

    findings
}
