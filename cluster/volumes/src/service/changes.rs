//! Completes the membership changes of the volumes that this node leads or bootstraps.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::sync::watch;
use tokio::time::sleep;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;

use super::{POLL, write};
use crate::shared::{LocalReplica, LocalReplicas, Shared};
use crate::table::{Assignment, Stage};

/// Carries out the planned changes for the volumes that this node leads or bootstraps.
pub(super) async fn reconcile(shared: Arc<Shared>, local: Arc<LocalReplicas>) {
    let mut reconciling = Vec::new();
    for volume in 0..shared.known_volumes().await {
        let table = shared.table.subscribe();
        let shared = shared.clone();
        let local = local.clone();
        let attempt = move |known| complete(shared.clone(), local.clone(), volume, known);
        reconciling.push(reconcile_volume(table, volume, attempt));
    }
    join_all(reconciling).await;
}

/// Repeats `attempt` until a volume is settled. An attempt is cancelled when its plan is replaced.
async fn reconcile_volume<F: Future<Output = ()>>(
    mut table: watch::Receiver<BTreeMap<u16, (Assignment, u64)>>,
    volume: u16,
    attempt: impl Fn((Assignment, u64)) -> F,
) {
    loop {
        let known = table.borrow().get(&volume).cloned();
        let attempts = async {
            match &known {
                Some(known) if known.0.stage != Stage::Settled => loop {
                    attempt(known.clone()).await;
                    sleep(POLL).await;
                },
                // There is nothing to do until the assignment changes.
                _ => std::future::pending().await,
            }
        };
        // Even after a success, the attempts repeat until the table shows the volume as settled.
        let changes = async {
            let changed = table.wait_for(|table| table.get(&volume) != known.as_ref());
            changed.await.is_ok()
        };

        // A change is polled first, so that no attempt continues with a plan that was replaced.
        let is_table_open = tokio::select! {
            biased;
            is_table_open = changes => is_table_open,
            is_table_open = attempts => is_table_open,
        };
        if !is_table_open {
            return;
        }
    }
}

/// Makes one attempt to carry out an assignment, and records it as settled if that succeeds.
async fn complete(
    shared: Arc<Shared>,
    local: Arc<LocalReplicas>,
    volume: u16,
    (known, revision): (Assignment, u64),
) {
    let present = local.replicas.locked().get(&volume).cloned();
    // A replica of an earlier group with this volume number may still be open.
    let Some(LocalReplica { replica, .. }) = present.filter(|present| present.group == known.group)
    else {
        return;
    };

    let outcome = match known.stage {
        // Only one replica may bootstrap a group, so it is the one with the lowest ID.
        Stage::New if known.replicas.keys().next() == Some(&local.id) => {
            replica.bootstrap(&known.replicas).await.map(|()| true)
        }
        Stage::Changing if replica.leads() => replica.reconfigure(&known.replicas).await,
        // Another replica is responsible for this step.
        _ => Ok(false),
    };

    match outcome {
        Ok(true) => {
            // The revision keeps this write from overwriting a newer plan.
            let written = write(&shared, volume, &known.settled(), Some(revision)).await;
            if let Err(error) = written {
                tracing::debug!(volume, %error, "failed to record a completed change; retrying");
            }
        }
        // A change takes several steps, and `reconcile_volume` repeats the attempt.
        Ok(false) => {}
        Err(error) => {
            tracing::debug!(volume, %error, "failed to change the replicas of a volume; retrying")
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use futures_util::future::join_all;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn new_plan_cancels_a_hung_attempt_only_for_its_volume() {
        let table = watch::Sender::new(BTreeMap::new());
        let plan = |volume: u16, stage, revision: u64| {
            let known = Assignment {
                group: 7,
                count: None,
                replicas: BTreeMap::new(),
                leaving: BTreeMap::new(),
                stage,
            };
            table.send_modify(|table| drop(table.insert(volume, (known, revision))));
            sleep(10 * POLL)
        };
        let attempts = RefCell::new(Vec::new());
        let hangs = |(_, revision): (Assignment, u64)| {
            attempts.borrow_mut().push(revision);
            std::future::pending()
        };
        let reconciling =
            join_all([0, 1].map(|volume| reconcile_volume(table.subscribe(), volume, hangs)));
        let planning = async {
            plan(0, Stage::Changing, 1).await;
            plan(1, Stage::Changing, 2).await;
            plan(0, Stage::Changing, 3).await;
            plan(0, Stage::Settled, 4).await;
        };
        tokio::select! {
            _ = reconciling => unreachable!("the table is still there"),
            () = planning => {}
        }
        assert_eq!(*attempts.borrow(), [1, 2, 3]);
    }
}
