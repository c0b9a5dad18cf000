//! What a host tells operators: its health check, and the limit of its log.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::internal::{BUCKETS, bucket_name};
use treewarden_runtime::HealthProblem;

use super::Settings;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A bucket is reported after this many checks in a row, which outlast a move and a usual failover.
const CHECKS_TOLERATED: u32 = 5;

/// The length of a period of the log's limit.
const CHECKS_PER_SUMMARY: u64 = 10;

const REASONS: [&str; 2] = [
    "buckets of keys have no reachable host",
    "the host is near its limit of active keys",
];

/// Maintains the health check, and summarizes the log. Never returns.
pub(super) async fn run(settings: &Settings) {
    let keyed = &*settings.name;
    let reported = Arc::new(Mutex::new([None::<String>, None]));
    let weak = Arc::downgrade(&reported);
    let component = format!("keyed/{keyed}");
    settings.node.system().health().add(move || {
        let causes = weak.upgrade()?.locked().clone();
        let problems = REASONS
            .into_iter()
            .zip(causes)
            .filter_map(|(reason, cause)| {
                Some(HealthProblem::degraded(&component, reason).with_detail(cause?))
            });
        Some(problems.collect())
    });

    let mut failed_checks = [0; BUCKETS];
    let mut check = 0_u64;
    loop {
        check += 1;
        sleep(CHECK_INTERVAL).await;
        let causes = [
            check_buckets(settings, &mut failed_checks),
            check_keys(settings),
        ];
        let earlier = std::mem::replace(&mut *reported.locked(), causes.clone());
        for (reason, change) in REASONS.into_iter().zip(earlier.into_iter().zip(causes)) {
            if let (None, Some(cause)) = change {
                tracing::warn!(keyed, cause, "{reason}");
            }
        }
        if check.is_multiple_of(CHECKS_PER_SUMMARY) {
            settings.provider.summarize_log();
        }
    }
}

/// Describes the number of active keys if it is near the limit.
fn check_keys(settings: &Settings) -> Option<String> {
    let (active, max) = (settings.active_keys(), settings.keys_max);
    (active >= max - max / 5).then(|| {
        format!(
            "{active} of {max} are active, and further ones will be refused; set an `idle_timeout`, \
             add nodes or raise `keys_max`"
        )
    })
}

/// Describes the buckets that have lacked a reachable host for too long, if there are any.
fn check_buckets(settings: &Settings, failed_checks: &mut [u32; BUCKETS]) -> Option<String> {
    let groups = settings.node.groups();
    let (mut vacant, mut unreachable) = (0, 0);
    let mut hosts = BTreeSet::new();
    for (number, failed) in failed_checks.iter_mut().enumerate() {
        let holder = groups.whereis(&bucket_name(&settings.name, number));
        let is_served = holder.as_ref().is_some_and(|holder| holder.is_reachable);
        *failed = if is_served {
            0
        } else {
            failed.saturating_add(1)
        };
        match holder {
            _ if *failed <= CHECKS_TOLERATED => {}
            Some(holder) => {
                unreachable += 1;
                hosts.insert(holder.address.node.name.to_string());
            }
            None => vacant += 1,
        }
    }

    let mut causes = Vec::new();
    if unreachable > 0 {
        let hosts = Vec::from_iter(hosts).join(" and ");
        causes.push(format!(
            "{unreachable} of {BUCKETS} are on {hosts}, and move when that unreachable host is \
             declared down; that needs a majority, or with two nodes `of_two` or an operator"
        ));
    }
    if vacant > 0 {
        causes.push(format!(
            "{vacant} of {BUCKETS} are not assigned; that needs a coordinator, and a host that has \
             the role and contact with a majority"
        ));
    }
    (!causes.is_empty()).then(|| causes.join("; "))
}
