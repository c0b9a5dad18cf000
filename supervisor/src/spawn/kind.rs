//! The child kind of a spawned future: a task that reports its final exit to its handle.

use std::borrow::Cow;
use std::sync::{Arc, Mutex};

use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{AddressState, ExitReason, Failure};

use super::Address;
use crate::child::{Child, ChildKind, TaskContext, TaskFuture, TaskKind};

/// Reports the final exit to the handle. If it is dropped unused, it reports that the child was
/// never started.
pub(super) struct Ending {
    told: Option<oneshot::Sender<ExitReason>>,
    supervisor: Arc<str>,
    name: Arc<str>,
}

impl Ending {
    pub(super) fn new(
        told: oneshot::Sender<ExitReason>,
        supervisor: Arc<str>,
        name: Arc<str>,
    ) -> Self {
        Ending {
            told: Some(told),
            supervisor,
            name,
        }
    }

    /// `last_exit` is `None` if the child was never started.
    fn tell(&mut self, last_exit: Option<ExitReason>) {
        let Some(told) = self.told.take() else {
            return;
        };
        let reason = last_exit.unwrap_or_else(|| {
            let (path, name) = (&self.supervisor, &self.name);
            tracing::warn!(%path, "{name:?} was spawned and not started: its supervisor has ended, or has as many children as children_max allows");
            ExitReason::Failed(Failure::msg("it was not started"))
        });
        // The send usually fails, because most handles are dropped immediately.
        let _ = told.send(reason);
    }
}

impl Drop for Ending {
    fn drop(&mut self) {
        self.tell(None);
    }
}

#[track_caller]
pub(super) fn child(
    name: Arc<str>,
    make: impl FnMut(TaskContext) -> TaskFuture + Send + 'static,
    ending: Ending,
    address: Arc<Address>,
) -> Child {
    // The child belongs to one supervisor, which builds it once.
    let made_of = Mutex::new(Some((ending, make)));
    Child::custom(name, move |context| {
        let (ending, make) = made_of
            .locked()
            .take()
            .ok_or_else(|| Failure::msg("a spawned child is made once"))?;
        // The child is built only once, so the path is not set yet.
        let _ = address.path.set(context.path().clone());
        let make = Arc::new(Mutex::new(make));
        let task = TaskKind::task(context, make);
        Ok(Box::new(SpawnedKind { task, ending }))
    })
}

struct SpawnedKind {
    task: TaskKind,
    ending: Ending,
}

impl ChildKind for SpawnedKind {
    fn kind(&self) -> Cow<'static, str> {
        "spawned task".into()
    }

    fn start(&mut self, incarnation: u64) {
        self.task.start(incarnation);
    }

    fn stop(&mut self) {
        self.task.stop();
    }

    fn kill(&mut self) {
        self.task.kill();
    }

    fn mark(&mut self, state: AddressState) {
        // The supervisor has exited, and its next incarnation will not have this child.
        if state == AddressState::Stopped {
            self.retire();
        }
    }

    fn retire(&mut self) {
        self.ending.tell(self.task.last_exit());
    }
}
