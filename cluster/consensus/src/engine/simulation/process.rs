//! Simulated processes that can be paused, as by SIGSTOP, swapping or a live migration. Their tasks
//! stop while their clocks continue.

use std::cell::RefCell;
use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use openraft::{AsyncRuntime, OptionalSend};
use treewarden_base::sync::MutexExt;

use super::runtime::SimRuntime;

/// Clones refer to the same process.
#[derive(Clone, Default)]
pub(super) struct Process(Arc<Mutex<Pause>>);

#[derive(Default)]
struct Pause {
    is_on: bool,
    /// The tasks that were polled during the pause.
    waiting: Vec<Waker>,
}

thread_local! {
    /// The process whose task is being polled.
    static CURRENT: RefCell<Option<Process>> = const { RefCell::new(None) };
}

impl Process {
    pub(super) fn pause(&self) {
        self.0.locked().is_on = true;
    }

    pub(super) fn resume(&self) {
        let waiting = {
            let mut pause = self.0.locked();
            pause.is_on = false;
            std::mem::take(&mut pause.waiting)
        };
        waiting.into_iter().for_each(Waker::wake);
    }

    /// Runs a future, and all tasks that it spawns, in this process.
    pub(super) fn run<F: Future>(&self, future: F) -> Within<F> {
        Within {
            process: self.clone(),
            future: Box::pin(future),
        }
    }

    fn holds(&self, cx: &Context<'_>) -> bool {
        let mut pause = self.0.locked();
        if pause.is_on && !pause.waiting.iter().any(|one| one.will_wake(cx.waker())) {
            pause.waiting.push(cx.waker().clone());
        }
        pause.is_on
    }
}

/// A future in a process.
pub(super) struct Within<F> {
    process: Process,
    future: Pin<Box<F>>,
}

impl<F: Future> Future for Within<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        if self.process.holds(cx) {
            return Poll::Pending;
        }
        let outer = CURRENT.replace(Some(self.process.clone()));
        let polled = self.future.as_mut().poll(cx);
        CURRENT.set(outer);
        polled
    }
}

/// The simulated runtime of the voters. Each task belongs to the process that spawned it.
#[derive(Debug)]
pub(super) struct Processes(SimRuntime);

impl AsyncRuntime for Processes {
    type JoinError = <SimRuntime as AsyncRuntime>::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = <SimRuntime as AsyncRuntime>::JoinHandle<T>;
    type Sleep = <SimRuntime as AsyncRuntime>::Sleep;
    type Instant = <SimRuntime as AsyncRuntime>::Instant;
    type TimeoutError = <SimRuntime as AsyncRuntime>::TimeoutError;
    type Timeout<R, T: Future<Output = R> + OptionalSend> =
        <SimRuntime as AsyncRuntime>::Timeout<R, T>;
    type ThreadLocalRng = <SimRuntime as AsyncRuntime>::ThreadLocalRng;
    type Mpsc = <SimRuntime as AsyncRuntime>::Mpsc;
    type Watch = <SimRuntime as AsyncRuntime>::Watch;
    type Oneshot = <SimRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: OptionalSend + 'static> = <SimRuntime as AsyncRuntime>::Mutex<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        match CURRENT.with_borrow(Clone::clone) {
            Some(process) => SimRuntime::spawn(process.run(future)),
            None => SimRuntime::spawn(future),
        }
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        SimRuntime::sleep(duration)
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        SimRuntime::sleep_until(deadline)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(
        duration: Duration,
        future: F,
    ) -> Self::Timeout<R, F> {
        SimRuntime::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(
        deadline: Self::Instant,
        future: F,
    ) -> Self::Timeout<R, F> {
        SimRuntime::timeout_at(deadline, future)
    }

    fn is_panic(error: &Self::JoinError) -> bool {
        SimRuntime::is_panic(error)
    }

    fn thread_rng() -> Self::ThreadLocalRng {
        SimRuntime::thread_rng()
    }

    fn new(threads: usize) -> Self {
        Self(SimRuntime::new(threads))
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T {
        self.0.block_on(future)
    }
}
