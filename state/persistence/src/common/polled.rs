//! [`keep_polled`]: lets work continue while its caller does not poll it.

use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};
use std::thread;

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

type Work<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// Runs work that holds or awaits a lock which other callers need.
///
/// A caller can stop polling a future without dropping it, as in the body of a loop over a buffered
/// stream. If the work has to wait, a task of the current tokio runtime therefore polls it too.
/// Unlike a spawned future, the work starts in the caller's first poll and ends when the caller
/// drops it, so the calls of one caller keep their order.
pub fn keep_polled<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> impl Future<Output = T> + Send {
    run(Box::pin(work))
}

async fn run<T: Send + 'static>(mut work: Work<T>) -> T {
    if let Poll::Ready(output) = poll_fn(|cx| Poll::Ready(work.as_mut().poll(cx))).await {
        return output;
    }
    let Ok(runtime) = Handle::try_current() else {
        return work.await;
    };

    // The caller keeps polling too, because it may be blocking the only thread of that runtime.
    let caller = Caller(Arc::new(Joint {
        state: Mutex::new(State::Running(work)),
        wakers: Arc::default(),
    }));
    let joint = caller.0.clone();
    task::spawn_on(&runtime, poll_fn(move |cx| joint.poll(Side::Task, cx)));
    poll_fn(|cx| caller.0.poll(Side::Caller, cx)).await;

    match caller.0.take() {
        State::Ended(output) => output.unwrap_or_else(|panic| resume_unwind(panic)),
        State::Running(_) | State::Taken => unreachable!("only the caller takes the result"),
    }
}

/// Work that is polled from two sides.
struct Joint<T> {
    state: Mutex<State<T>>,
    wakers: Arc<Wakers>,
}

enum State<T> {
    Running(Work<T>),
    Ended(thread::Result<T>),
    Taken,
}

enum Side {
    Caller,
    Task,
}

impl<T> Joint<T> {
    /// Polls the work until it has ended or was taken.
    fn poll(&self, side: Side, cx: &Context<'_>) -> Poll<()> {
        self.wakers.0.locked()[side as usize] = Some(cx.waker().clone());
        let mut state = self.state.locked();
        let State::Running(work) = &mut *state else {
            return Poll::Ready(());
        };

        let both = Waker::from(self.wakers.clone());
        let poll = || work.as_mut().poll(&mut Context::from_waker(&both));
        *state = State::Ended(match catch_unwind(AssertUnwindSafe(poll)) {
            Ok(Poll::Pending) => return Poll::Pending,
            Ok(Poll::Ready(output)) => Ok(output),
            Err(panic) => Err(panic),
        });
        drop(state);
        both.wake();
        Poll::Ready(())
    }

    fn take(&self) -> State<T> {
        std::mem::replace(&mut *self.state.locked(), State::Taken)
    }
}

/// Dropping it drops the work, and ends the task.
struct Caller<T>(Arc<Joint<T>>);

impl<T> Drop for Caller<T> {
    fn drop(&mut self) {
        drop(self.0.take());
        self.0.wakers.wake_by_ref();
    }
}

/// The waker of each [`Side`].
#[derive(Default)]
struct Wakers(Mutex<[Option<Waker>; 2]>);

impl Wake for Wakers {
    fn wake(self: Arc<Self>) {
        let wakers = std::mem::take(&mut *self.0.locked());
        wakers.into_iter().flatten().for_each(Waker::wake);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::{sleep, timeout};

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// Starts work that holds `lock` for a second and then calls `end`, and stops polling it.
    async fn started(lock: &Arc<tokio::sync::Mutex<()>>, end: fn() -> u8) -> Work<u8> {
        let lock = lock.clone();
        let mut work: Work<u8> = Box::pin(keep_polled(async move {
            let _held = lock.lock().await;
            sleep(SECOND).await;
            end()
        }));
        assert!(timeout(SECOND / 2, &mut work).await.is_err());
        work
    }

    #[tokio::test(start_paused = true)]
    async fn work_ends_without_its_caller_and_keeps_its_result() {
        let lock = Arc::default();
        let work = started(&lock, || 7).await;
        assert!(timeout(SECOND, lock.lock()).await.is_ok());
        assert_eq!(work.await, 7);
    }

    #[tokio::test(start_paused = true)]
    async fn dropped_work_ends_at_once_and_leaves_no_task() {
        let lock = Arc::default();
        drop(started(&lock, || 7).await);
        assert!(lock.try_lock().is_ok());
        sleep(SECOND / 10).await;
        assert_eq!(Handle::current().metrics().num_alive_tasks(), 0);
    }

    #[tokio::test(start_paused = true)]
    #[should_panic(expected = "in the work")]
    async fn panic_reaches_the_caller() {
        let work = started(&Arc::default(), || panic!("in the work")).await;
        sleep(SECOND).await;
        work.await;
    }

    #[tokio::test]
    async fn caller_may_block_the_only_thread_of_its_runtime() {
        let (send, receive) = tokio::sync::oneshot::channel();
        let mut work = Box::pin(keep_polled(receive));
        let mut cx = Context::from_waker(Waker::noop());
        assert!(work.as_mut().poll(&mut cx).is_pending());
        send.send(7).unwrap();
        assert_eq!(work.as_mut().poll(&mut cx), Poll::Ready(Ok(7)));
    }
}
