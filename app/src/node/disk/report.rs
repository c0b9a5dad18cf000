//! The health check, the metrics and the log messages of the disk. None of them touches the disk.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::env;
use treewarden_base::sync::MutexExt;
use treewarden_operate::keys;
use treewarden_runtime::{HealthProblem, MetricFamily, Severity, System, SystemEvent};

use super::space::MIB;
use super::{Disk, Fault, HANGS_AFTER};
use crate::base::{add_check, add_metrics};

const LOG_POLL: Duration = Duration::from_secs(1);

/// Registers the check and the metrics for as long as `disk` exists.
pub(super) fn register(system: &System, disk: &Arc<Disk>) {
    add_check(system, disk, |disk| {
        problem(disk).into_iter().collect::<Vec<_>>()
    });
    add_metrics(system, disk, metrics);
}

fn component(disk: &Disk) -> String {
    format!("disk/{}", disk.app)
}

/// Returns the problem that the last probe has found, if any.
///
/// A process with a full disk stays ready for reads and deletions. A node of a cluster stays ready
/// with any fault, because it forwards calls, and because all nodes can have the same fault.
fn problem(disk: &Disk) -> Option<HealthProblem> {
    let found = disk.findings.locked().clone();
    let free = found.space.map_or(0, |space| space.free / MIB);
    let (reason, detail, serves) = match found.fault(env::now()) {
        Some(Fault::Full) => {
            let needed = found.needed?.div_ceil(MIB);
            let detail = format!(
                "{free} MiB are free, and {needed} MiB are needed; add space or quota, or delete \
                 entities and purge"
            );
            ("the disk is full", detail, true)
        }
        Some(Fault::Hanging) => {
            let detail =
                format!("a write has not finished within {HANGS_AFTER:?}; check the device");
            ("the disk hangs", detail, false)
        }
        Some(Fault::Failing) => ("the disk returns errors", found.error?, false),
        None if found.space?.is_low() => (
            "the disk is almost full",
            format!("{free} MiB are free"),
            true,
        ),
        None => return None,
    };

    let stays_ready = serves || !disk.is_only_copy;
    let problem = if stays_ready {
        HealthProblem::degraded(component(disk), reason)
    } else {
        HealthProblem::not_ready(component(disk), reason)
    };
    Some(problem.with_detail(format_args!("{}: {detail}", disk.dir.display())))
}

/// Logs the start and the end of a problem, and emits an event for each.
pub(super) async fn log_changes(system: &System, disk: &Disk) -> Infallible {
    let mut before = None;
    loop {
        tokio::time::sleep(LOG_POLL).await;
        let after = problem(disk);
        log_change(system, disk, before, after.clone());
        before = after;
    }
}

fn log_change(
    system: &System,
    disk: &Disk,
    before: Option<HealthProblem>,
    after: Option<HealthProblem>,
) {
    match (before, after) {
        (None, None) => {}
        (Some(before), Some(after)) if before.reason == after.reason => {}
        (_, Some(problem)) => {
            tracing::warn!(target: "treewarden::app", "{problem}");
            let event = SystemEvent::new(component(disk), "disk.faulty", problem.reason);
            system.emit_event(|| event.severity(Severity::Warn));
        }
        (Some(problem), None) => {
            let text = format!("resolved: {}", problem.reason);
            tracing::info!(target: "treewarden::app", dir = %disk.dir.display(), "{text}");
            system.emit_event(|| SystemEvent::new(component(disk), "disk.recovered", text));
        }
    }
}

fn metrics(disk: &Disk) -> Vec<MetricFamily> {
    let found = disk.findings.locked().clone();
    let gauge = |name: &'static str, help, value: u64| {
        MetricFamily::gauge(name, help).sample([("app", disk.app.clone().into())], value as f64)
    };

    let mut families = vec![gauge(
        keys::disk::WRITABLE,
        "0 if the disk of the data directory is full, hangs or returns errors.",
        found.fault(env::now()).is_none().into(),
    )];

    // Without a measurement these gauges are absent, because 0 would look like a full disk.
    if let Some(space) = found.space {
        families.extend([
            gauge(
                keys::disk::FREE_BYTES,
                "Free space on the disk of the data directory.",
                space.free,
            ),
            gauge(
                keys::disk::SIZE_BYTES,
                "Size of the disk of the data directory.",
                space.total,
            ),
            gauge(
                "disk_reserve_bytes",
                "Space that is held back for a full disk.",
                found.reserved,
            ),
        ]);
    }
    families
}
