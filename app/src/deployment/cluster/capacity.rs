//! Warns when a cluster has more nodes than its volumes can use.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;
use treewarden_cluster::Node;
use treewarden_runtime::{Severity, SystemEvent};
use treewarden_supervisor::Child;
use treewarden_volumes::Volumes;

const CHECK_EVERY: Duration = Duration::from_secs(30);

pub(super) fn child(node: Arc<Node>, volumes: Volumes, replicas: usize) -> Child {
    Child::future("$capacity", move || {
        watch(node.clone(), volumes.clone(), replicas)
    })
}

/// Checks each size that the cluster has not had before.
async fn watch(node: Arc<Node>, volumes: Volumes, replicas: usize) {
    let mut checked = replicas;
    loop {
        sleep(CHECK_EVERY).await;
        let nodes = 1 + node
            .members()
            .iter()
            .filter(|member| member.state.is_reachable())
            .count();
        if nodes <= checked {
            continue;
        }
        let places = volumes.report().await.volumes.len() * replicas;
        if places == 0 {
            continue;
        }
        checked = nodes.max(places);
        if nodes > places {
            let text = format!(
                "the cluster has outgrown its volumes: only {places} of {nodes} nodes can store \
                 data; restore a backup into a cluster with the setting volumes = {nodes}"
            );
            tracing::warn!(target: "treewarden::app", "{text}");
            let event =
                || SystemEvent::new("volumes", "volumes.outgrown", text).severity(Severity::Warn);
            node.system().emit_event(event);
        }
    }
}
