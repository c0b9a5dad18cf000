//! A run loop on a thread of its own, for as long as its runtime lives.
//!
//! A runtime that shuts down drops its tasks, but knows nothing of such a thread, whose handlers would go on without timers and sockets. So a
//! task waits beside it, and its drop ends the address.

use std::{
    future::Future,
    sync::{Arc, Weak},
};

use tokio::{runtime::Handle, sync::oneshot};

use super::{Cell, order};
use crate::plumbing::erased;

/// A thread with the path of an address as its name. A NUL, which no such name may have, is left out.
pub fn thread_of(path: &str) -> std::thread::Builder {
    std::thread::Builder::new().name(path.replace('\0', ""))
}

/// Polls the run loop `host` of `cell` on this thread, until it ends.
pub(crate) fn serve<M: Send + 'static>(
    runtime: &Handle,
    cell: &Arc<Cell<M>>,
    host: impl Future<Output = ()>,
) {
    let (over, is_over) = oneshot::channel();
    let guard = RuntimeGuard(Arc::downgrade(cell));
    runtime.spawn(erased(guard.hold(is_over)));
    runtime.block_on(host);
    let _: Result<(), ()> = over.send(());
}

/// Its drop ends the address at the next await.
struct RuntimeGuard<M: Send + 'static>(Weak<Cell<M>>);

impl<M: Send + 'static> RuntimeGuard<M> {
    async fn hold(mut self, is_over: oneshot::Receiver<()>) {
        let _ = is_over.await;
        // The address may have another run loop by now.
        self.0 = Weak::new();
    }
}

impl<M: Send + 'static> Drop for RuntimeGuard<M> {
    fn drop(&mut self) {
        if let Some(cell) = self.0.upgrade() {
            cell.core.give_order(order::KILL | order::RETIRE);
            cell.queue.signal().wake();
        }
    }
}
