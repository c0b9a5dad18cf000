//! Changes the number of identical children, for both pools and partitions.
//!
//! The supervisor can restart between any two steps, and then runs the children of its
//! specification. A new member therefore enters the specification and all handles once it has
//! started, and a surplus member leaves the specification before it drains.

use std::any::Any;
use std::sync::{Arc, Weak};

use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_runtime::{ActorRef, ExitReason, LookupError, Panic};

use super::partition::actors_by_number;
use crate::driver::PoolHandle;
use crate::error::SupervisorError;
use crate::machine::{AdminError, Answer, Request};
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
    pub(super) fn new(tree: Tree) -> Self {
        Resizer { tree }
    }

    fn handles<T: Members>(&self) -> Vec<Arc<T>> {
        let all = self.tree.cell.pool_handles.locked().clone();
        let live = all.iter().filter_map(Weak::upgrade);
        let live = live.map(|handle| -> Arc<dyn Any + Send + Sync> { handle });
        live.filter_map(|handle| handle.downcast().ok()).collect()
    }

    async fn resize<T: Members>(&self, members: &T, size: usize) -> Result<(), SupervisorError> {
        // A dynamic supervisor would restart the drained workers, and cannot find a child by ID.
        if self.tree.cell.is_dynamic() {
            return Err(AdminError::Dynamic);
        }
        let before = members.count();
        self.tree.cell.core.locked().unlist_members(size)?;

        // The members that are gone were temporary, and are replaced.
        let gone = members.gone().into_iter().filter(|number| *number < size);
        let added = self.add_all::<T>(gone.chain(before..size)).await;
        self.tree.cell.core.locked().restore_order();

        // After an error, the supervisor's exit removes the surplus children.
        if size < before {
            T::truncate(&self.handles(), size).await;
        }
        for number in (size..before).rev() {
            self.tree.remove_child(&number.to_string()).await?;
        }
        added
    }

    async fn add_all<T: Members>(
        &self,
        numbers: impl Iterator<Item = usize>,
    ) -> Result<(), SupervisorError> {
        for number in numbers {
            if let Err(error) = self.add::<T>(number).await {
                // The child may have started, or have declined to, without becoming a member.
                let _ = self.tree.remove_child(&number.to_string()).await;
                return Err(error);
            }
        }
        Ok(())
    }

    /// Starts a new child, and makes it a member of all handles.
    async fn add<T: Members>(&self, number: usize) -> Result<(), SupervisorError> {
        // The factory is the program's code, so it runs without the core's lock.
        let cell = &self.tree.cell;
        let factory = cell.core.locked().factory();
        let mut child = (factory.ok_or(AdminError::ShuttingDown)?.make)(number);
        let handle = cell.build_added(&mut child)?;

        let spec = Box::new(child.spec.clone());
        let Answer::Started(key) = cell.call(Request::StartChild { spec, handle }).await? else {
            return Err(AdminError::Declined);
        };
        let member: ActorRef<T::Msg> = self.actor(number)?;

        // The specification comes first, because a handle that is created in between reads it.
        cell.core.locked().list_member(child, key)?;
        for handle in self.handles::<T>() {
            handle.set(number, member.clone());
        }
        Ok(())
    }

    fn actor<M: Send + 'static>(&self, number: usize) -> Result<ActorRef<M>, SupervisorError> {
        self.tree
            .actor(&number.to_string())
            .map_err(|_| AdminError::NotFound)
    }
}
