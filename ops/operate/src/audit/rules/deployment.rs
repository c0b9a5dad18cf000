//! Rules about the deployment: the dashboard's address, and the manifest if one was given.

use super::{Found, in_words};
use crate::audit::inventory::Inventory;

pub(super) fn strict_liveness(inventory: &Inventory) -> Found {
    let Some(deployment) = inventory.deployment else {
        return Found::new();
    };
    let times = (deployment.killed_after, deployment.left_alone_after);
    let reason = match times {
        _ if deployment.is_killed_unready => "its liveness probe uses /readyz".to_owned(),
        (Some(killed), Some(left_alone)) if killed <= left_alone => format!(
            "its liveness probe fails after {}, and its readiness probe after {}",
            in_words(killed),
            in_words(left_alone)
        ),
        _ => return Found::new(),
    };
    vec![("deployment".into(), reason)]
}

pub(super) fn short_grace(inventory: &Inventory) -> Found {
    let Some(grace) = inventory.deployment.and_then(|deployment| deployment.grace) else {
        return Found::new();
    };
    let late = inventory.children.iter().filter_map(|child| {
        let time = child.stop_time.filter(|time| *time >= grace)?;
        let reason = format!(
            "it has {} to stop, and the process is killed after {}",
            in_words(time),
            in_words(grace)
        );
        Some((child.path.clone(), reason))
    });
    late.collect()
}

pub(super) fn open_dashboard(inventory: &Inventory) -> Found {
    let found = inventory.public_dashboards.iter().map(|address| {
        let reason = format!("it listens on {address} without TLS");
        ("dashboard".into(), reason)
    });
    found.collect()
}
