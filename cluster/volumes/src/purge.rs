//! Removes the bytes of removed files from the disks of all nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

use treewarden_base::env::fs;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::join::try_join_all;
use treewarden_cluster::membership::NodeId;
use treewarden_persistence::storage::{Replicas, StorageError, StorageErrorKind, StorageFuture};
use treewarden_runtime::Failure;

use crate::group::Status;
use crate::message::Message;
use crate::set_aside;
use crate::shared::Shared;

/// How long a node may take to report its replicas.
const REPORT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a replica may take to catch up, and to write its checkpoint.
const REPLICA_TIMEOUT: Duration = Duration::from_secs(120);

impl Replicas for Shared {
    fn purge(&self, timeout: Duration) -> StorageFuture<'_, ()> {
        Box::pin(async move {
            everywhere(self, timeout).await.map_err(|error| {
                let attempt = format!("purge the volumes {}: {error:#}", self.config.name);
                StorageError::new(StorageErrorKind::Failed, attempt)
            })
        })
    }
}

pub(crate) async fn everywhere(shared: &Shared, timeout: Duration) -> Result<(), Failure> {
    let mut nodes = shared.peers();
    nodes.push(shared.node.id());
    let holders = holders(shared);
    let is_alive = |name: &String| nodes.iter().any(|node| node.name.as_str() == name);
    if let Some(name) = holders.iter().find(|name| !is_alive(name)) {
        return Err(Failure::msg(format!(
            "the node {name} has replicas and is not reachable; start it, or replace it"
        )));
    }
    // Every acknowledged write has been applied by at least one replica.
    let mut reports = Vec::new();
    let mut applied = BTreeMap::new();
    for node in &nodes {
        reports.push(statuses(shared, node));
    }
    for (volume, status) in try_join_all(reports).await?.into_iter().flatten() {
        let index = applied.entry(volume).or_insert(0);
        *index = status.applied.max(*index);
    }
    let mut purges = Vec::new();
    for node in &nodes {
        purges.push(on(shared, node, applied.clone(), timeout));
    }
    try_join_all(purges).await?;
    Ok(())
}

/// Returns the names of the nodes that have replicas.
fn holders(shared: &Shared) -> BTreeSet<String> {
    let table = shared.table.borrow();
    let replicas = table
        .values()
        .flat_map(|(known, _)| known.replicas.values().chain(known.leaving.values()));
    replicas.cloned().collect()
}

async fn statuses(shared: &Shared, node: &NodeId) -> Result<Vec<(u16, Status)>, Failure> {
    if *node == shared.node.id() {
        return Ok(shared.statuses().await);
    }
    let remote = shared.remote_to(node);
    let ask = remote.ask(|reply| Message::Report { reply });
    let report = ask.timeout(REPORT_TIMEOUT).await;
    report.map_err(|error| Failure::msg(format!("node {}: {error}", node.name)))
}

async fn on(
    shared: &Shared,
    node: &NodeId,
    applied: BTreeMap<u16, u64>,
    timeout: Duration,
) -> Result<(), Failure> {
    let purged = if *node == shared.node.id() {
        let purged = tokio::time::timeout(timeout, here(shared, applied)).await;
        purged.unwrap_or_else(|elapsed| Err(elapsed.to_string()))
    } else {
        let remote = shared.remote_to(node);
        let ask = remote.ask(|reply| Message::Purge { applied, reply });
        let purged = ask.timeout(timeout).await;
        purged.unwrap_or_else(|error| Err(error.to_string()))
    };
    purged.map_err(|cause| Failure::msg(format!("node {}: {cause}", node.name)))
}

/// Purges the replicas of this node, each after it has applied the entries before its index, and
/// then the store that holds their logs.
pub(crate) async fn here(shared: &Shared, mut applied: BTreeMap<u16, u64>) -> Result<(), String> {
    let local = shared.local().ok_or("the volumes child is not running")?;
    if !local.is_current.load(Ordering::Acquire) {
        return Err("the replicas are not open yet".into());
    }
    // No node reports a volume whose replicas are all closed, but its files exist.
    for volume in 0..shared.expected_volumes() {
        applied.entry(volume).or_insert(0);
    }
    let mut purges = Vec::new();
    for (volume, index) in applied {
        purges.push(replica(shared, volume, index));
    }
    try_join_all(purges).await?;
    let purged = local.store.purge(REPLICA_TIMEOUT).await;
    purged.map_err(|error| error.to_string())?;
    check_no_old_replicas(shared).await
}

/// Fails while this node keeps replicas that it does not run. They cannot be purged.
async fn check_no_old_replicas(shared: &Shared) -> Result<(), String> {
    let dir = shared.config.dir.clone();
    let list = move || {
        // A group that was abandoned before its bootstrap has left a directory without data.
        let replicas = set_aside::replicas(&dir)?.into_iter();
        let with_data: Vec<_> = replicas.filter(|(_, path)| has_data(path)).collect();
        io::Result::Ok((set_aside::damaged(&dir)?, with_data))
    };
    let listed = spawn_blocking(list).await;
    let listed = listed.map_err(|error| error.to_string())?;
    let (old, replicas) =
        listed.map_err(|error| format!("failed to list the volumes directory: {error}"))?;
    for ((volume, group), path) in replicas {
        if shared
            .local_replica(volume)
            .is_none_or(|present| present.group != group)
        {
            return Err(format!(
                "{} has a replica that is not in use; retry, and delete the directory if it remains",
                path.display()
            ));
        }
    }
    match old.first() {
        None => Ok(()),
        Some((_, path)) => Err(format!(
            "{} still has old replicas, which are deleted once their volumes are rebuilt; retry then",
            path.display()
        )),
    }
}

fn has_data(replica: &Path) -> bool {
    let files = fs::read_dir(replica);
    files.is_ok_and(|files| files.flatten().any(|file| file.file_name() != "LOCK"))
}

async fn replica(shared: &Shared, volume: u16, index: u64) -> Result<(), String> {
    let Some(present) = shared.local_replica(volume) else {
        let me = shared.node.id().name.to_string();
        let assigned = shared.assignment(volume);
        return if assigned
            .is_some_and(|known| known.replicas.values().any(|replica| *replica == me))
        {
            Err(format!("the replica of volume {volume} is not open"))
        } else {
            Ok(())
        };
    };
    match tokio::time::timeout(REPLICA_TIMEOUT, present.replica.purge(index)).await {
        Ok(purged) => purged.map_err(|error| format!("volume {volume}: {error:#}")),
        Err(_) => Err(format!("the replica of volume {volume} did not catch up")),
    }
}
