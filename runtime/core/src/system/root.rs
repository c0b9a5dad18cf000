//! What a system pictures and shuts down: trees, and actors outside any tree.

use std::{
    any::Any,
    future::Future,
    pin::Pin,
    sync::{Arc, Weak},
    time::Duration,
};

use super::System;
use crate::{
    action::Action,
    cell::{Cell, order},
    host::{HostHandle, Hosted},
    reference::{ActorRef, AddressState},
    roots::Counted,
    setup::Setup,
    snapshot::{Inspect, Reader, Slice, Totals, TotalsByGroup, TreeSnapshot},
};

/// How long [`System::shutdown`] lets a single actor come to its end before it is killed.
const ACTOR_SHUTDOWN_TIME_MAX: Duration = Duration::from_secs(5);

/// How many roots are read in one slice.
const ROOTS_AT_ONCE: usize = 256;

/// A tree, or an actor outside any tree: what a system pictures and shuts down.
pub trait Root: Inspect {
    /// Ends it in order, and resolves when it has ended.
    fn shutdown(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>>;

    /// The actor at this path, which may be anywhere: an [`ActorRef`], and the name of its type of
    /// messages.
    fn find(self: Arc<Self>, path: &str) -> Option<(Box<dyn Any + Send>, &'static str)> {
        let _ = path;
        None
    }

    /// What people can do to what is at this path. Not asked for what [others
    /// offer](System::actions).
    fn actions(self: Arc<Self>, path: &str) -> Vec<Action> {
        let _ = path;
        Vec::new()
    }

    /// How it and all below it are set up. What was started alike is told once.
    fn setups(self: Arc<Self>) -> Vec<Setup> {
        Vec::new()
    }

    /// The orders of the actor at this path.
    fn host(self: Arc<Self>, path: &str) -> Option<HostHandle> {
        let _ = path;
        None
    }

    /// Ends what runs at this path as a crash would. False: there is nothing.
    fn kill(self: Arc<Self>, path: &str) -> bool {
        let _ = path;
        false
    }

    /// What it has counted, with all that is below it: asked when it is detached, so that sums do
    /// not fall.
    fn totals(self: Arc<Self>) -> TotalsByGroup {
        TotalsByGroup::default()
    }

    /// Where it is: [`find`](Self::find) is asked for this path and for what is below it, and for
    /// nothing else. It never changes. `None`: `find` is asked whatever is looked for.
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
    /// For those who build supervisors.
    #[doc(hidden)]
    pub fn attach_root(&self, root: Weak<dyn Root>) -> RootAttachment {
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
            // Spawned after the shutdown: its first order is to stop before its first message.
            cell.core.give_order(order::SHUTDOWN);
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

    /// An address of this system has ended.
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

/// What a system reads: its roots.
struct Top {
    roots: Vec<Arc<dyn Root>>,
    /// What single actors have counted that have ended.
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
        Hosted::inspect(self)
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
            Hosted::kill(&*self);
        }
        is_it
    }

    fn shutdown(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async move {
            let (mut monitor, inbox) = crate::monitor::Monitor::new();
            self.watch(inbox);
            self.stop(false);
            let ended = async {
                while self.core.state() != AddressState::Gone && monitor.next().await.is_some() {}
            };
            tokio::pin!(ended);
            if tokio::time::timeout(ACTOR_SHUTDOWN_TIME_MAX, &mut ended)
                .await
                .is_err()
            {
                tracing::warn!(path = %self.core.path(), "did not stop in time; killed");
                self.kill();
                ended.await;
            }
        })
    }
}
