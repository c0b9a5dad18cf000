//! [`Task`]: a future that runs on a [`Lane`], or on a tokio runtime for as long as that is safe.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Wake, Waker};

use tokio::runtime::Handle;
use treewarden_base::env;
use treewarden_base::sync::MutexExt;

use super::{Lane, round};

type BoxFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// A spawned future. It keeps running when its handles are dropped.
pub(crate) struct Task {
    lane: Lane,
    /// A simulated task stays with its [`Proxy`], and ends with its process.
    is_simulated: bool,
    /// The runtime whose [rounds](round) poll the task, instead of a [`Proxy`].
    rounds_on: Option<Handle>,
    state: Mutex<State>,
    /// Locked only by the thread that has set [`Phase::Running`].
    future: Mutex<Option<BoxFuture>>,
}

struct State {
    phase: Phase,
    is_on_runtime: bool,
    /// Wakes the [`Proxy`], once that has been polled.
    proxy: Option<Waker>,
    is_aborted: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Waiting,
    Scheduled,
    Running,
    /// It was woken while it was running.
    RunningAgain,
    Finished,
}

impl Task {
    fn new(lane: Lane, is_on_runtime: bool, future: BoxFuture) -> Self {
        Self {
            lane,
            rounds_on: None,
            is_simulated: env::is_simulated(),
            state: Mutex::new(State {
                phase: Phase::Scheduled,
                is_on_runtime,
                proxy: None,
                is_aborted: false,
            }),
            future: Mutex::new(Some(future)),
        }
    }

    /// Runs a future, which may block, on the threads of `lane`.
    pub(crate) fn spawn(
        lane: Lane,
        future: impl Future<Output = ()> + Send + 'static,
    ) -> Arc<Self> {
        let process = env::simulated();
        let task = Arc::new(Self::new(lane, process.is_some(), Box::pin(future)));
        match process {
            Some(process) => process.spawn_thread(Box::pin(Proxy(task.clone()))),
            None => lane.push(task.clone()),
        }
        task
    }

    /// Runs a future that never blocks on `runtime`. It continues on `lane` if the runtime shuts
    /// down, or after [`leave_runtime`](Self::leave_runtime).
    pub(crate) fn spawn_on(
        runtime: &Handle,
        lane: Lane,
        future: impl Future<Output = ()> + Send + 'static,
    ) -> Arc<Self> {
        let task = Arc::new(Self::new(lane, true, Box::pin(future)));
        runtime.spawn(Proxy(task.clone()));
        task
    }

    /// Like [`spawn_on`](Self::spawn_on), for a task that is usually woken together with others.
    pub(crate) fn spawn_in_rounds(
        runtime: &Handle,
        lane: Lane,
        future: impl Future<Output = ()> + Send + 'static,
    ) -> Arc<Self> {
        let task = Arc::new(Self {
            rounds_on: Some(runtime.clone()),
            ..Self::new(lane, true, Box::pin(future))
        });
        round::join(runtime, &task);
        task
    }

    /// Moves the task to its lane permanently. A thread calls this before it blocks on the task,
    /// because the runtime may need that very thread to poll it.
    pub(crate) fn leave_runtime(self: &Arc<Self>) {
        let mut state = self.state.locked();
        if self.is_simulated || !std::mem::take(&mut state.is_on_runtime) {
            return;
        }
        let proxy = state.proxy.take();
        let phase = state.phase;
        drop(state);
        match phase {
            Phase::Scheduled => self.lane.push(self.clone()),
            // If the task has yielded to the runtime, the caller's thread may hold its waker.
            _ => self.wake_by_ref(),
        }
        proxy.into_iter().for_each(Waker::wake);
    }

    /// Returns whether the future has completed or panicked, and has been dropped.
    pub(crate) fn is_finished(&self) -> bool {
        self.state.locked().phase == Phase::Finished
    }

    /// Polls the future on a thread of its lane. Returns the task if it must be polled again.
    pub(super) fn run(self: Arc<Self>) -> Option<Arc<Self>> {
        let phase = self.poll(self.state.locked()).phase;
        (phase == Phase::Scheduled).then_some(self)
    }

    /// Polls the future in a round, unless it has left the runtime.
    pub(super) fn run_on_runtime(self: &Arc<Self>) {
        let state = self.state.locked();
        if state.is_on_runtime {
            let state = self.poll(state);
            if state.phase == Phase::Scheduled {
                self.dispatch(state);
            }
        }
    }

    /// Polls the future if it is scheduled.
    fn poll<'t>(self: &'t Arc<Self>, mut state: MutexGuard<'t, State>) -> MutexGuard<'t, State> {
        if state.phase != Phase::Scheduled {
            return state;
        }
        state.phase = Phase::Running;
        let is_aborted = state.is_aborted;
        drop(state);
        let waker = Waker::from(self.clone());
        let mut slot = self.future.locked();
        // The panic hook reports a panic. Its waiters notice that their channels were dropped.
        let _ = catch_unwind(AssertUnwindSafe(|| {
            let mut cx = Context::from_waker(&waker);
            if let Some(mut future) = slot.take()
                && !is_aborted
                && future.as_mut().poll(&mut cx).is_pending()
            {
                *slot = Some(future);
            }
        }));
        let is_finished = slot.is_none();
        drop(slot);
        let mut state = self.state.locked();
        state.phase = match state.phase {
            _ if is_finished => Phase::Finished,
            Phase::RunningAgain => Phase::Scheduled,
            _ => Phase::Waiting,
        };
        state
    }

    fn dispatch(self: &Arc<Self>, state: MutexGuard<'_, State>) {
        let is_on_runtime = state.is_on_runtime;
        let proxy = state.proxy.clone();
        drop(state);
        if !is_on_runtime {
            self.lane.push(self.clone());
        } else if let Some(runtime) = &self.rounds_on {
            round::join(runtime, self);
        } else {
            proxy.into_iter().for_each(Waker::wake);
        }
    }
}

impl Wake for Task {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        let mut state = self.state.locked();
        match state.phase {
            Phase::Waiting => {
                state.phase = Phase::Scheduled;
                self.dispatch(state);
            }
            Phase::Running => state.phase = Phase::RunningAgain,
            Phase::Scheduled | Phase::RunningAgain | Phase::Finished => {}
        }
    }
}

/// The tokio task that polls a [`Task`].
struct Proxy(Arc<Task>);

impl Future for Proxy {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let task = &self.0;
        let mut state = task.state.locked();
        if !state.is_on_runtime {
            return Poll::Ready(());
        }
        let proxy = state.proxy.get_or_insert_with(|| cx.waker().clone());
        proxy.clone_from(cx.waker());
        let state = task.poll(state);
        match state.phase {
            Phase::Finished => return Poll::Ready(()),
            Phase::Scheduled => task.dispatch(state),
            _ => {}
        }
        Poll::Pending
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        if self.0.is_simulated {
            let future = self.0.future.locked().take();
            drop(future);
        }
        self.0.leave_runtime();
    }
}

/// Drops the future of a task at its next `await` when it is dropped.
pub(crate) struct AbortOnDrop(pub(crate) Arc<Task>);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.state.locked().is_aborted = true;
        self.0.wake_by_ref();
    }
}

#[cfg(test)]
mod tests {
    use treewarden_test_support::DEADLINE;

    use super::*;

    #[tokio::test]
    async fn task_that_has_yielded_continues_while_its_runtime_is_blocked() {
        let (yields, has_yielded) = tokio::sync::oneshot::channel();
        let (done, is_done) = std::sync::mpsc::channel();
        let task = Task::spawn_on(&Handle::current(), Lane::Commit, async move {
            yields.send(()).unwrap();
            tokio::task::yield_now().await;
            done.send(()).unwrap();
        });
        let blocking = tokio::spawn(async move {
            has_yielded.await.unwrap();
            task.leave_runtime();
            is_done.recv_timeout(DEADLINE)
        });
        assert_eq!(blocking.await.unwrap(), Ok(()));
    }
}
