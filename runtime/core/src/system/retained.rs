//! Roots that a program keeps alive until its trees have stopped, such as a cluster node.

use std::{
    future::poll_fn,
    sync::{Arc, Mutex},
    task::Poll,
};

use treewarden_base::sync::MutexExt;

use super::{Root, System};
use crate::Failure;

tokio::task_local! {
    static STARTING: RetainedRoots;
}

/// The roots that have agreed to be [retained](Root::retain) by a program, oldest first.
#[derive(Clone, Default)]
pub struct RetainedRoots(Arc<Mutex<Vec<Arc<dyn Root>>>>);

impl RetainedRoots {
    /// Runs the start of a program, and retains the roots that it attaches to any system.
    pub fn during<F: Future>(&self, start: F) -> impl Future<Output = F::Output> + use<F> {
        STARTING.scope(self.clone(), start)
    }

    /// Retains the roots that are attached to this system now.
    pub fn add_from(&self, system: &System) {
        for root in system.inner.roots.all() {
            self.offer(root);
        }
    }

    /// Resolves when one of the roots that are retained now has [failed](Root::failed).
    pub async fn failed(&self) -> Failure {
        let roots = self.0.locked().clone();
        let mut failures: Vec<_> = roots.iter().map(|root| root.failed()).collect();
        poll_fn(|cx| {
            let mut polls = failures.iter_mut().map(|failure| failure.as_mut().poll(cx));
            polls.find(Poll::is_ready).unwrap_or(Poll::Pending)
        })
        .await
    }

    /// Shuts the roots down, newest first.
    pub async fn shutdown(&self) {
        let roots = std::mem::take(&mut *self.0.locked());
        for root in roots.iter().rev() {
            root.shutdown().await;
        }
    }

    /// Returns the roots of the program that the current task is starting, if there is one.
    pub fn current() -> Option<Self> {
        STARTING.try_with(Self::clone).ok()
    }

    pub(super) fn offer(&self, root: Arc<dyn Root>) {
        if root.retain() {
            self.0.locked().push(root);
        }
    }
}

impl std::fmt::Debug for RetainedRoots {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RetainedRoots").finish_non_exhaustive()
    }
}
