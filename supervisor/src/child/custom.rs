//! Isolates a user's [`ChildKind`], whose methods run with the supervisor's core locked.

use std::borrow::Cow;
use std::sync::Arc;

use tokio::runtime::Handle;
use treewarden_runtime::host::{HostHandle, Life, Observer};
use treewarden_runtime::plumbing::contain;
use treewarden_runtime::{
    AddressState, Dispatcher, ExitReason, Failure, NodeReading, TreeSnapshot,
};

use crate::machine::{Restart, Shutdown};
use crate::spec::{ChildContext, ChildKind, Found, warn_of_ignored};

/// Forwards every call, and reports a panic against the child.
pub(super) struct CustomKind {
    inner: Box<dyn ChildKind>,
    path: Arc<str>,
    observer: Arc<dyn Observer>,
    incarnation: u64,
    /// The runtime of a named dispatcher. The kind is built and started in its context.
    runtime: Option<Handle>,
}

impl CustomKind {
    pub(super) fn build(
        context: ChildContext,
        blueprint: &dyn Fn(ChildContext) -> Result<Box<dyn ChildKind>, Failure>,
    ) -> Result<Box<dyn ChildKind>, Failure> {
        let path = context.path.clone();
        let observer = context.observer.clone();
        let runtime = match &context.options.dispatcher {
            named @ Dispatcher::Dispatcher(_) => {
                let runtime = context.system.runtime(named);
                runtime
                    .inspect_err(|error| {
                        warn_of_ignored(&context.log, &path, "dispatcher", &error.to_string())
                    })
                    .ok()
            }
            _ => None,
        };
        let inner = {
            let _entered = runtime.as_ref().map(Handle::enter);
            blueprint(context)?
        };
        Ok(Box::new(CustomKind {
            inner,
            runtime,
            path,
            observer,
            incarnation: 0,
        }))
    }

    /// Gives a command to exit. If it panics, no exit may follow, so the panic counts as the exit.
    fn end(&mut self, command: fn(&mut dyn ChildKind)) {
        if let Err(panic) = contain(|| command(&mut *self.inner)) {
            self.observer.on_life(Life::Exited {
                incarnation: self.incarnation,
                reason: ExitReason::Panicked(panic),
                suspect: None,
            });
            logged(&self.path, || self.inner.kill());
        }
    }
}

/// Calls a method. If it panics, logs the panic and returns the default.
fn logged<T: Default>(path: &str, method: impl FnOnce() -> T) -> T {
    contain(method).unwrap_or_else(|panic| {
        tracing::error!(path, %panic, "a method of a custom child kind panicked");
        T::default()
    })
}

impl ChildKind for CustomKind {
    fn kind(&self) -> Cow<'static, str> {
        logged(&self.path, || self.inner.kind())
    }

    // The supervisor treats a panic of `configure` or `start` as a failed start.
    fn configure(&mut self, restart: Restart, shutdown: Shutdown) {
        self.inner.configure(restart, shutdown);
    }

    fn start(&mut self, incarnation: u64) {
        self.incarnation = incarnation;
        let _entered = self.runtime.as_ref().map(Handle::enter);
        self.inner.start(incarnation);
    }

    fn stop(&mut self) {
        self.end(|kind| kind.stop());
    }

    fn renew(&mut self) {
        self.end(|kind| kind.renew());
    }

    fn memory(&self) -> Option<u64> {
        logged(&self.path, || self.inner.memory())
    }

    fn kill(&mut self) {
        self.end(|kind| kind.kill());
    }

    fn mark(&mut self, state: AddressState) {
        logged(&self.path, || self.inner.mark(state));
    }

    fn discard_queue(&mut self) {
        logged(&self.path, || self.inner.discard_queue());
    }

    fn release(&mut self) {
        logged(&self.path, || self.inner.release());
    }

    fn retire(&mut self) {
        logged(&self.path, || self.inner.retire());
    }

    fn inspect(&self, node: &mut TreeSnapshot) {
        logged(&self.path, || self.inner.inspect(node));
    }

    fn figures(&self, node: &mut NodeReading) {
        logged(&self.path, || self.inner.figures(node));
    }

    fn is_gone(&self) -> bool {
        logged(&self.path, || self.inner.is_gone())
    }

    fn host(&self) -> Option<HostHandle> {
        logged(&self.path, || self.inner.host())
    }

    fn find(&self, path_below: &str) -> Option<Found> {
        logged(&self.path, || self.inner.find(path_below))
    }
}
