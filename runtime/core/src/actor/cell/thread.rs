//! A run loop on a dedicated thread, which ends with its runtime.
//!
//! A runtime that shuts down drops its tasks but does not stop such a thread, whose handlers would
//! continue without timers and sockets. A guard task therefore waits on the runtime, and dropping
//! that task ends the address.

use std::{
    future::Future,
    sync::{Arc, Weak},
};

use tokio::{runtime::Handle, sync::oneshot};

use super::{Cell, command};
use crate::base::erased;

/// Returns a builder for a thread named after `path`. NUL characters are removed, because thread
/// names cannot contain them.
pub fn thread_of(path: &str) -> std::thread::Builder {
    std::thread::Builder::new().name(path.replace('\0', ""))
}

/// The work of an actor's thread. It is boxed, so that threads are compiled only once.
pub(crate) type Serve = Box<dyn FnOnce() + Send>;

/// Starts a thread that is named after `path`.
pub(crate) fn start(path: &str, serve: Serve) -> std::io::Result<()> {
    thread_of(path).spawn(serve).map(drop)
}

/// Returns work that polls the run loop `host` of `cell` on its thread, until it ends.
pub(crate) fn serve<M: Send + 'static>(
    runtime: Handle,
    cell: Arc<Cell<M>>,
    host: impl Future<Output = ()> + Send + 'static,
) -> Serve {
    let host = erased(host);
    Box::new(move || {
        let (over, is_over) = oneshot::channel();
        let guard = RuntimeGuard(Arc::downgrade(&cell));
        treewarden_base::task::detach_on(&runtime, guard.hold(is_over));
        runtime.block_on(host);
        let _: Result<(), ()> = over.send(());
    })
}

/// Dropping this guard ends the address at its next await.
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
            cell.core.send_command(command::KILL | command::RETIRE);
            cell.queue.signal().wake();
        }
    }
}
