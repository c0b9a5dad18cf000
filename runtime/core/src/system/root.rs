//! Roots: the trees and standalone actors that a system includes in snapshots and shuts down.

use std::{
    any::Any,
    future::Future,
    pin::Pin,
    sync::{Arc, Weak},
    time::Duration,
};

use super::{RetainedRoots, System};
use crate::{
    Failure,
    actor::{
        cell::{Cell, command, lifecycle::Input},
        host::{self, HostHandle},
        reference::{ActorRef, AddressState},
    },
    monitoring::{
        action::Action,
        setup::Setup,
        snapshot::{Inspect, Reader, Slice, Totals, TotalsByGroup, TreeSnapshot},
    },
    system::roots::Counted,
};

/// How long [`System::shutdown`] waits for a standalone actor to stop before killing it.
const ACTOR_SHUTDOWN_TIME_MAX: Duration = Duration::from_secs(5);

/// How many roots are read in one slice.
const ROOTS_AT_ONCE: usize = 256;

/// A tree or a standalone actor, which a system includes in snapshots and shuts down.
pub trait Root: Inspect {
    /// Stops the root in an orderly way, and resolves when it has ended.
    fn shutdown(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>>;

    /// Asks the root to keep running without its handles, because the caller will shut it down after
    /// the program's trees. Returns `false` if the root declines, or is already retained.
    #[doc(hidden)]
    fn retain(&self) -> bool {
        false
    }

    /// Returns whether a child of another root stops this root as part of its own stop. A shutdown of
    /// the system then leaves it running until all other roots have ended.
    #[doc(hidden)]
    fn is_owned_by_child(&self) -> bool {
        false
    }

    /// Resolves if a retained root has failed permanently, so that the program must end.
    #[doc(hidden)]
    fn failed(&self) -> Pin<Box<dyn Future<Output = Failure> + Send + '_>> {
        Box::pin(std::future::pending())
    }

    /// Returns the [`ActorRef`] at this path and the name of its message type. The path may be
    /// outside this root.
    fn find(self: Arc<Self>, path: &str) -> Option<(Box<dyn Any + Send>, &'static str)> {
        let _ = path;
        None
    }

    /// Returns the operator actions for the child at this path, excluding [registered
    /// ones](System::actions).
    fn actions(self: Arc<Self>, path: &str) -> Vec<Action> {
        let _ = path;
        Vec::new()
    }

    /// Returns the configuration of the root and its descendants. Children with the same
    /// configuration are listed once.
    fn setups(self: Arc<Self>) -> Vec<Setup> {
        Vec::new()
    }

    /// Returns the handle that controls the actor at this path.
    fn host(self: Arc<Self>, path: &str) -> Option<HostHandle> {
        let _ = path;
        None
    }

    /// Kills the child at this path as if it had crashed. Returns `false` if there is none.
    fn kill(self: Arc<Self>, path: &str) -> bool {
        let _ = path;
        false
    }

    /// Returns the counters of the root and its descendants. They are read when the root is
    /// detached, so that sums do not decrease.
    fn totals(self: Arc<Self>) -> TotalsByGroup {
        TotalsByGroup::default()
    }

    /// Returns the root's path, which must never change. [`find`](Self::find) is called only for
    /// this path and its descendants. With `None`, it is called for every path.
    fn found_at(&self) -> Option<Arc<str>> {
        None
    }
}

/// Keeps a root attached to its system. Dropping it detaches the root.
#[derive(Debug)]
pub struct RootAttachment {
    system: System,
    key: usize,
}

impl Drop for RootAttachment {
    fn drop(&mut self) {
        self.system.detach_tree(self.key);
    }
}

impl System {
    /// Makes a tree part of this system's snapshots and of its shutdown, for as long as the
    /// attachment lives.
    ///
    /// This is for implementing supervisors.
    #[doc(hidden)]
    pub fn attach_root(&self, root: Weak<dyn Root>) -> RootAttachment {
        if let Some(retained) = RetainedRoots::current()
            && let Some(root) = root.upgrade()
        {
            retained.offer(root);
        }

        let number = self.inner.ids.next();
        let path = root.upgrade().and_then(|root| root.found_at());
        RootAttachment {
            system: self.clone(),
            key: self.inner.roots.insert(number, root, || path),
        }
    }

    /// Makes an actor outside any tree part of snapshots and of the shutdown.
    pub(super) fn attach_cell<M: Send + 'static>(&self, cell: &Arc<Cell<M>>) -> ActorRef<M> {
        let weak: Weak<dyn Root> = Arc::downgrade(cell) as Weak<dyn Root>;
        let path = || Some(cell.core.path());
        let key = self.inner.roots.insert(cell.core.id.get(), weak, path);
        cell.core.set_root_key(key);
        if self.is_closed() {
            // The system has been shut down, so the actor stops before its first message.
            cell.core.apply(Input::ShutDown { drains: false });
        }
        ActorRef { cell: cell.clone() }
    }

    fn detach_tree(&self, key: usize) {
        let root = self.inner.roots.get(key);
        let totals = root.map(Root::totals).unwrap_or_default();
        if self.inner.roots.remove_tree(key, totals) {
            self.inner.idle.add(&self.inner.roots);
        }
    }

    fn detach(&self, key: usize, counted: Counted) {
        if self.inner.roots.remove(key, counted) {
            self.inner.idle.add(&self.inner.roots);
        }
    }

    /// Removes an ended address from the roots, the registry and its groups.
    pub(crate) fn forget<M: Send + 'static>(&self, cell: &Cell<M>) {
        let core = &cell.core;
        if let Some(key) = core.root_key() {
            let counted = Counted {
                handled: core.handled(),
                shed: cell.queue.load().given_up(),
            };
            self.detach(key, counted);
        }
        if core.is_registered() {
            self.inner.registry.forget(core.id);
            self.inner.groups.forget(core.id);
        }
    }
}

/// The top node for a reader of the system, whose children are the roots.
struct Top {
    roots: Vec<Arc<dyn Root>>,
    /// The totals of standalone actors that have ended.
    ended: Totals,
    ended_trees: TotalsByGroup,
}

impl Inspect for Top {
    fn inspect(&self) -> TreeSnapshot {
        TreeSnapshot {
            children: self.roots.iter().map(|root| root.inspect()).collect(),
            ..TreeSnapshot::new("/", "system", "running")
        }
    }

    fn read(&self, from: usize) -> Slice {
        let mut slice = Slice::of("/".into());
        if from == 0 {
            slice.left = self.ended;
            slice.left_below = self.ended_trees.clone();
        }
        let last = self.roots.len().min(from + ROOTS_AT_ONCE);
        for root in &self.roots[from..last] {
            slice.nodes.push(root.figures());
            if root.is_parent() {
                slice.add_parent(root.clone());
            }
        }
        if last < self.roots.len() {
            slice.set_next(last);
        }
        slice
    }
}

impl System {
    /// Returns an incremental reader of the metrics of all trees and unsupervised actors.
    pub fn read(&self) -> Reader {
        let (roots, ended, ended_trees) = self.inner.roots.all_with_ended();
        Reader::below(Arc::new(Top {
            roots,
            ended,
            ended_trees,
        }))
    }
}

impl System {
    /// Returns the operator actions at this path: those of a supervised child, and those
    /// [registered](Self::actions) for the path.
    pub fn actions_at(&self, path: &str) -> Vec<Action> {
        let roots = self.inner.roots.that_may_have(path);
        let children = roots.into_iter().flat_map(|root| root.actions(path));
        let offered = self.actions().all().into_iter();
        children
            .chain(offered.filter(|action| *action.path == *path))
            .collect()
    }
}

impl System {
    pub(crate) fn setups_of_roots(&self) -> Vec<Setup> {
        let roots = self.inner.roots.all();
        roots.into_iter().flat_map(Root::setups).collect()
    }
}

impl<M: Send + 'static> Inspect for Cell<M> {
    fn inspect(&self) -> TreeSnapshot {
        host::inspect(self)
    }

    fn is_parent(&self) -> bool {
        false
    }
}

impl<M: Send + 'static> Root for Cell<M> {
    fn found_at(&self) -> Option<Arc<str>> {
        Some(self.core.path())
    }

    fn find(self: Arc<Self>, path: &str) -> Option<(Box<dyn Any + Send>, &'static str)> {
        let is_it = *self.core.path() == *path;
        let reference: ActorRef<M> = ActorRef { cell: self };
        is_it.then(|| -> (Box<dyn Any + Send>, _) {
            (Box::new(reference), std::any::type_name::<M>())
        })
    }

    fn host(self: Arc<Self>, path: &str) -> Option<HostHandle> {
        (*self.core.path() == *path).then(|| HostHandle::new(self))
    }

    fn kill(self: Arc<Self>, path: &str) -> bool {
        let is_it = *self.core.path() == *path;
        if is_it {
            HostHandle::new(self).kill();
        }
        is_it
    }

    fn shutdown(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async move {
            if self.core.is_stopped_by_owner() {
                return;
            }

            let (mut monitor, inbox) = crate::actor::monitor::Monitor::new();
            self.watch(inbox);
            self.core.apply(Input::ShutDown { drains: false });
            self.queue.signal().wake();
            let ended = async {
                while self.core.state() != AddressState::Gone && monitor.next().await.is_some() {}
            };
            tokio::pin!(ended);
            if tokio::time::timeout(ACTOR_SHUTDOWN_TIME_MAX, &mut ended)
                .await
                .is_err()
            {
                tracing::warn!(path = %self.core.path(), "did not stop in time; killed");
                self.core.send_command(command::KILL);
                self.queue.signal().wake();
                ended.await;
            }
        })
    }
}
