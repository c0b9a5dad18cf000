//! Changes the number of identical children, for both pools and partitions.
//!
//! The supervisor can restart between any two steps, and then runs the children of its
//! specification. Each change of that specification is therefore one call, and the members of the
//! handle follow it: after any error, they are again the children of the specification.

use std::sync::Arc;

use treewarden_base::task;
use treewarden_runtime::{ActorRef, ExitReason, Panic};

use super::partition::PartitionSupervisor;
use crate::error::CallError;
use crate::machine::{AdminError, Restart};
use crate::spec::Supervisor;
use crate::tree::Tree;

/// The children to which a handle sends messages, by number.
pub(super) trait Members: Send + Sync + 'static {
    type Msg: Send + 'static;

    fn resizer(&self) -> &Resizer;

    fn count(&self) -> usize;

    fn push(&self, member: ActorRef<Self::Msg>);

    /// Removes all but the first `size` members, and resolves when those may be stopped.
    fn truncate(&self, size: usize) -> impl Future<Output = ()> + Send;
}

pub(super) struct Resizer {
    pub(super) tree: Tree,
    plan: PartitionSupervisor,
    /// Serializes resizes.
    turn: tokio::sync::Mutex<()>,
}

/// Resizes in a task on the supervisor's runtime, so that neither a dropped future nor the end of
/// the caller's runtime leaves it half done.
pub(super) async fn resize(members: &Arc<impl Members>, size: usize) -> Result<(), CallError> {
    let runtime = &members.resizer().tree.cell.runtime;
    let members = members.clone();
    let resizing = task::spawn_on(runtime, async move {
        let resizer = members.resizer();
        let _turn = resizer.turn.lock().await;
        let size = size.max(1);
        if size < members.count() {
            resizer.shrink(&*members, size).await
        } else {
            resizer.grow(&*members, size).await
        }
    });

    // The program's factory may panic. The task is aborted only when its runtime shuts down.
    resizing
        .await
        .unwrap_or_else(|error| match error.try_into_panic() {
            Ok(payload) => Err(AdminError::StartFailed(ExitReason::Panicked(
                Panic::from_payload(payload),
            ))),
            Err(_) => Err(AdminError::ShuttingDown),
        })
}

impl Resizer {
    pub(super) fn new(tree: Tree, plan: PartitionSupervisor) -> Self {
        Resizer {
            tree,
            plan,
            turn: tokio::sync::Mutex::default(),
        }
    }

    async fn shrink(&self, members: &impl Members, size: usize) -> Result<(), CallError> {
        let before = members.count();
        self.tree.change(self.shrunk(size, before)).await?;
        members.truncate(size).await;
        self.remove(size, before).await
    }

    async fn grow(&self, members: &impl Members, size: usize) -> Result<(), CallError> {
        // This adds the new children without starting them.
        self.tree.change(self.plan.of_size(size)).await?;

        for number in members.count()..size {
            match self.start(number).await {
                Ok(()) => members.push(self.actor(number)?),
                Err(error) => {
                    self.roll_back(members, size).await;
                    return Err(error);
                }
            }
        }
        Ok(())
    }

    async fn start(&self, number: usize) -> Result<(), CallError> {
        match self.tree.restart_child(&*number.to_string()).await {
            // A restart of the supervisor or of the group may have started it already.
            Ok(_) | Err(AdminError::Running | AdminError::Restarting) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Removes the children that have not become members. The caller returns its own error.
    async fn roll_back(&self, members: &impl Members, size: usize) {
        let started = members.count();
        if self.tree.change(self.shrunk(started, size)).await.is_ok() {
            let _ = self.remove(started, size).await;
            return;
        }

        // The supervisor is exiting, and its next incarnation starts all of them.
        for member in (started..size).map_while(|number| self.actor(number).ok()) {
            members.push(member);
        }
    }

    /// Stops and deletes the surplus children. After an error, the supervisor's exit does that.
    async fn remove(&self, size: usize, before: usize) -> Result<(), CallError> {
        for number in (size..before).rev() {
            self.tree.remove_child(&number.to_string()).await?;
        }
        Ok(())
    }

    fn actor<M: Send + 'static>(&self, number: usize) -> Result<ActorRef<M>, CallError> {
        self.tree
            .actor(&number.to_string())
            .map_err(|_| AdminError::NotFound)
    }

    /// Returns a specification of `size` children, followed by the surplus ones up to `before`.
    /// Those are restarted only after a crash, and do not return with the supervisor.
    fn shrunk(&self, size: usize, before: usize) -> Supervisor {
        let surplus = (size..before).map(|number| {
            let mut child = self.plan.partition(number);
            child.spec.extras_mut().leaves = true;
            child.spec.significant = false;
            if child.spec.restart == Restart::Permanent {
                child.spec.restart = Restart::Transient;
            }
            child
        });
        self.plan.of_size(size).children(surplus)
    }
}
