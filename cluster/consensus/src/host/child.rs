//! Releases the resources of a child even if the child is killed.
//!
//! A supervisor kills a task by dropping its future. That is not enough for a Raft member, whose
//! tasks and threads hold file locks until it has been closed asynchronously. The future of a
//! killed child therefore moves to a task of its own, where it is told to stop. The next child
//! with the same directory waits for that task.

use std::future::poll_fn;
use std::path::PathBuf;
use std::sync::Mutex;

use futures_util::future::BoxFuture;
use tokio::runtime::Handle;
use tokio::sync::watch;
use treewarden_base::env::PerProcess;
use treewarden_base::sync::MutexExt;
use treewarden_base::task::erased;
use treewarden_runtime::Failure;
use treewarden_supervisor::TaskContext;

/// The directories of killed children. Each channel closes when its child has finished.
static CLOSING: PerProcess<Mutex<Vec<Killed>>> = PerProcess::new(Mutex::default);

type Killed = (PathBuf, watch::Sender<bool>);

/// Tells a child when to stop.
pub struct Stop {
    pub cx: TaskContext,
    killed: watch::Receiver<bool>,
}

impl Stop {
    /// Waits until the child is to shut down, or has been killed. Cancel safe.
    pub async fn requested(&self) {
        let mut killed = self.killed.clone();
        tokio::select! {
            () = self.cx.cancelled() => {}
            _ = killed.wait_for(|killed| *killed) => {}
        }
    }

    /// Returns whether the child has been killed. It should then only release its resources.
    pub fn is_killed(&self) -> bool {
        *self.killed.borrow()
    }
}

/// Runs a child that keeps its data in `dir`. If this future is dropped, `child` continues in the
/// background, and must return once [`Stop::requested`] does.
pub async fn run_with_cleanup<F>(
    cx: TaskContext,
    dir: PathBuf,
    child: impl FnOnce(Stop) -> F,
) -> Result<(), Failure>
where
    F: Future<Output = Result<(), Failure>> + Send + 'static,
{
    // A killed child holds the file locks of this directory until it has finished.
    let predecessors: Vec<_> = {
        let closing = CLOSING.get();
        let mut closing = closing.locked();
        closing.retain(|(_, child)| !child.is_closed());
        let same = closing.iter().filter(|(other, _)| *other == dir);
        same.map(|(_, child)| child.clone()).collect()
    };
    for predecessor in predecessors {
        tracing::info!(dir = %dir.display(), "waiting for a killed child to close its files");
        tokio::select! {
            () = predecessor.closed() => {}
            () = cx.cancelled() => return Ok(()),
        }
    }

    // `unfinished` keeps the channel open until the child returns, even if it drops its `Stop`.
    let (kill, killed) = watch::channel(false);
    let unfinished = killed.clone();
    let child = child(Stop { cx, killed });

    // The future is stored in `running` instead of being awaited directly. If this function is
    // dropped, the destructor of `running` can then move the future to a task.
    let mut running = Running {
        dir,
        kill,
        child: Some(Box::pin(async move {
            let result = child.await;
            drop(unfinished);
            result
        })),
    };

    poll_fn(|context| {
        // The future is put back only if it can be polled again, and not after a panic.
        let mut child = running.child.take().expect("polled after completion");
        let polled = child.as_mut().poll(context);
        running.child = polled.is_pending().then_some(child);
        polled
    })
    .await
}

struct Running {
    dir: PathBuf,
    kill: watch::Sender<bool>,
    child: Option<BoxFuture<'static, Result<(), Failure>>>,
}

impl Drop for Running {
    fn drop(&mut self) {
        // Without a runtime, the child's other tasks are gone too.
        if let (Some(child), Ok(runtime)) = (self.child.take(), Handle::try_current()) {
            self.kill.send_replace(true);
            CLOSING
                .get()
                .locked()
                .push((self.dir.clone(), self.kill.clone()));
            runtime.spawn(erased(child));
        }
    }
}
