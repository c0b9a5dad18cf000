//! Changes the number of identical children, for both pools and partitions.
//!
//! The supervisor can restart between any two steps, and then runs the children of its
//! specification. Each change of that specification is therefore one call, and the members of the
//! handle follow it: after any error, they are again the children of the specification. Each step is
//! applied to all handles of the supervisor. Handles differ only after `Tree::change` has set a new
//! size, and the next resize aligns them.

use std::any::Any;
use std::sync::{Arc, Weak};

use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_runtime::{ActorRef, ExitReason, LookupError, Panic};

use super::partition::{PartitionSupervisor, actors_by_number};
use crate::driver::PoolHandle;
use crate::driver::core::ChangedBy;
use crate::error::SupervisorError;
use crate::machine::{AdminError, Restart};
use crate::tree::Tree;

/// The children to which a handle sends messages, by number.
pub(super) trait Members: Send + Sync + 'static {
    type Msg: Send + 'static;

    fn resizer(&self) -> &Resizer;

    fn count(&self) -> usize;

    /// Returns the numbers of the members that their supervisor has removed.
    fn gone(&self) -> Vec<usize>;

    /// Replaces the member with this number, or adds it as the last one.
    fn set(&self, number: usize, member: ActorRef<Self::Msg>);

    /// Removes all but the first `size` members of each handle, and resolves when those may be
    /// stopped.
    fn truncate(handles: &[Arc<Self>], size: usize) -> impl Future<Output = ()> + Send;
}

impl<T: Members> PoolHandle for T {
    fn follow_restart(&self) {
        for number in self.gone() {
            // A surplus member of a shrink does not return with the supervisor.
            if let Ok(member) = self.resizer().actor(number) {
                self.set(number, member);
            }
        }
    }
}

pub(super) struct Resizer {
    pub(super) tree: Tree,
    plan: PartitionSupervisor,
}

/// Returns the numbers of the members that are gone.
pub(super) fn gone<M>(members: &[ActorRef<M>]) -> Vec<usize> {
    let numbers = 0..members.len();
    numbers
        .filter(|number| members[*number].is_gone())
        .collect()
}

/// Creates a handle from the current children of `tree`. It follows every later resize.
pub(super) fn new_handle<T: Members>(
    tree: &Tree,
    build: impl FnOnce(Vec<ActorRef<T::Msg>>) -> T,
) -> Result<Arc<T>, LookupError> {
    // With the lock, the handle cannot miss a step of a resize that is in progress.
    let mut handles = tree.cell.pool_handles.locked();
    let handle = Arc::new(build(actors_by_number(tree)?));
    handles.retain(|other| other.strong_count() > 0);
    let weak: Weak<T> = Arc::downgrade(&handle);
    handles.push(weak);
    Ok(handle)
}

/// Resizes in a task on the supervisor's runtime, so that neither a dropped future nor the end of
/// the caller's runtime leaves it half done.
pub(super) async fn resize(
    members: &Arc<impl Members>,
    size: usize,
) -> Result<(), SupervisorError> {
    let runtime = &members.resizer().tree.cell.runtime;
    let members = members.clone();
    let resizing = task::spawn_on(runtime, async move {
        let resizer = members.resizer();
        let _turn = resizer.tree.cell.resize_turn.lock().await;
        resizer.resize(&*members, size.max(1)).await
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
        Resizer { tree, plan }
    }

    fn handles<T: Members>(&self) -> Vec<Arc<T>> {
        let all = self.tree.cell.pool_handles.locked().clone();
        let live = all.iter().filter_map(Weak::upgrade);
        let live = live.map(|handle| -> Arc<dyn Any + Send + Sync> { handle });
        live.filter_map(|handle| handle.downcast().ok()).collect()
    }

    /// Returns the number of members that all handles have.
    fn common_count<T: Members>(&self) -> usize {
        let counts = self.handles::<T>().into_iter().map(|handle| handle.count());
        counts.min().unwrap_or_default()
    }

    /// Makes a child a member of all handles.
    fn admit<T: Members>(&self, number: usize) -> Result<(), SupervisorError> {
        let member = self.actor(number)?;
        for handle in self.handles::<T>() {
            handle.set(number, member.clone());
        }
        Ok(())
    }

    /// Starts the members among the first `size` that have no incarnation to come.
    async fn start_missing<T: Members>(
        &self,
        members: &T,
        size: usize,
    ) -> Result<(), SupervisorError> {
        // These were temporary and have exited. The resize has added them again.
        for number in members.gone().into_iter().filter(|number| *number < size) {
            self.start(number).await?;
            self.admit::<T>(number)?;
        }

        // `Tree::change` has added these, and a handle that was created afterwards has them.
        let known = size.min(self.common_count::<T>());
        let unstarted = self.tree.cell.core.locked().unstarted_members();
        for number in unstarted.into_iter().filter(|number| *number < known) {
            self.start(number).await?;
        }
        Ok(())
    }

    async fn resize<T: Members>(&self, members: &T, size: usize) -> Result<(), SupervisorError> {
        // A dynamic supervisor would restart the drained workers, and cannot start a child by ID.
        if self.tree.cell.is_dynamic() {
            return Err(AdminError::Dynamic);
        }

        let specified = self.tree.cell.core.locked().member_count();
        let counts = self.handles::<T>().into_iter().map(|handle| handle.count());
        let before = counts.fold(specified, usize::max);
        if size < before {
            self.shrink(members, size, before).await?;
            if self.common_count::<T>() >= size {
                return Ok(());
            }
        }
        self.grow(members, size).await
    }

    async fn shrink<T: Members>(
        &self,
        members: &T,
        size: usize,
        before: usize,
    ) -> Result<(), SupervisorError> {
        self.specify(size, before).await?;
        let replaced = self.start_missing(members, size).await;
        T::truncate(&self.handles(), size).await;
        self.remove(size, before).await.and(replaced)
    }

    async fn grow<T: Members>(&self, members: &T, size: usize) -> Result<(), SupervisorError> {
        // This adds the new children without starting them.
        self.specify(size, size).await?;
        let replaced = self.start_missing(members, size).await;

        for number in self.common_count::<T>()..size {
            let started = self.start(number).await;
            if let Err(error) = started.and_then(|()| self.admit::<T>(number)) {
                self.roll_back::<T>(size).await;
                return Err(error);
            }
        }
        replaced
    }

    async fn start(&self, number: usize) -> Result<(), SupervisorError> {
        match self.tree.restart_child(&*number.to_string()).await {
            // A restart of the supervisor or of the group may have started it already.
            Ok(_) | Err(AdminError::Running | AdminError::Restarting) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Removes the children that have not become members. The caller returns its own error.
    async fn roll_back<T: Members>(&self, size: usize) {
        let started = self.common_count::<T>();
        if self.specify(started, size).await.is_ok() {
            let _ = self.remove(started, size).await;
            // A handle that was created during the resize has all the children.
            T::truncate(&self.handles(), started).await;
            return;
        }

        // The supervisor is exiting, and its next incarnation starts all of them.
        let _ = (started..size).try_for_each(|number| self.admit::<T>(number));
    }

    /// Stops and deletes the surplus children. After an error, the supervisor's exit does that.
    async fn remove(&self, size: usize, before: usize) -> Result<(), SupervisorError> {
        for number in (size..before).rev() {
            self.tree.remove_child(&number.to_string()).await?;
        }
        Ok(())
    }

    fn actor<M: Send + 'static>(&self, number: usize) -> Result<ActorRef<M>, SupervisorError> {
        self.tree
            .actor(&number.to_string())
            .map_err(|_| AdminError::NotFound)
    }

    /// Changes the specification to `size` children, followed by the surplus ones up to `before`.
    /// Those are restarted only after a crash, and do not return with the supervisor. All other
    /// settings stay as they are.
    async fn specify(&self, size: usize, before: usize) -> Result<(), SupervisorError> {
        let cell = &self.tree.cell;
        let resized = || {
            let mut supervisor = cell.core.locked().pool_specification(cell);
            supervisor.equal.get_or_insert_with(|| self.plan.factory());
            supervisor.set_size(before);

            let children = supervisor.children.iter_mut();
            for child in children.filter(|child| child.number() >= Some(size)) {
                child.spec.extras_mut().leaves = true;
                child.spec.significant = false;
                if child.spec.restart == Restart::Permanent {
                    child.spec.restart = Restart::Transient;
                }
            }
            supervisor
        };
        self.tree
            .change_to(ChangedBy::Resize, resized)
            .await
            .map(drop)
    }
}
