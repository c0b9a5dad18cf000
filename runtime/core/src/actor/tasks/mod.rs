//! Tasks of an actor: work that runs while the actor handles other messages, and whose result is
//! delivered as a message.
//!
//! [`Context::pipe`] and related methods start them. These rules apply:
//!
//! - An actor has a [limit](Context::set_tasks_max) on concurrent tasks. A handler that starts one
//!   more waits, so the mailbox fills and senders get backpressure.
//! - A result is handled before queued messages and needs no mailbox capacity. A full mailbox
//!   therefore neither delays nor loses a result.
//! - Tasks end with their incarnation. An orderly exit waits for them within its time limit.
//!   After a failure they are dropped, and the next incarnation starts when they are gone. Only
//!   the tasks of an incarnation that the watchdog has abandoned are not waited for.
//! - Their asks inherit the same context as the handler's asks.
//!
//! Results are delivered through the same queue as [unstashed](crate::patterns::stash) messages.

mod counter;
mod handle;
pub(crate) mod owned;
#[cfg(test)]
mod tests;
mod with_guard;

use std::{
    future::{Future, poll_fn},
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    pin::{Pin, pin},
    sync::{Arc, Weak},
    task::{Context as TaskContext, Poll},
    time::Duration,
};

use pin_project_lite::pin_project;
use tokio::{runtime::Handle, sync::oneshot};
use treewarden_base::env::{self, thread::spawn_blocking};

pub(crate) use self::counter::Tasks;
pub use self::handle::TaskHandle;
use self::{counter::Entered, with_guard::WithGuard};
use crate::{
    actor::{Actor, cell::Cell, context::Context, deadlock::RestartGroup, tasks::owned::OwnedTask},
    failure::{
        Failure,
        exit::Panic,
        panics::{self, Contained, Owner, contain},
    },
    message::{
        envelope::{Envelope, MessageContext, ReservationGuard},
        scope,
    },
};

/// How long the stop of an actor without a supervisor waits for its tasks.
pub(crate) const STOP_TIME: Duration = Duration::from_secs(5);

impl<A: Actor> Context<A> {
    /// Runs `work` in a task while the actor handles other messages. `message` converts its output
    /// into a message, which is handled before those in the mailbox. If results keep arriving, the
    /// mailbox gets a turn after every 16 of them, or after all that were waiting if there were
    /// more.
    ///
    /// If `work` panics, this actor fails. It is dropped when the incarnation ends, unless the exit
    /// is orderly: then it is waited for, within the child's `shutdown` time, or for five seconds
    /// if the actor has no supervisor. The returned handle cancels it earlier.
    ///
    /// A drain handles the result. So does an actor that its supervisor stops for a restart, which
    /// follows a chain of up to 16 tasks. The supervisor reports a result that its stop discards.
    ///
    /// This waits only if the actor already has its [maximum number](Self::set_tasks_max) of tasks,
    /// until one of them ends. A task must therefore not wait for a reply from its own actor: if
    /// all tasks did that, none could end, and the log would report a deadlock.
    ///
    /// Cancel safe: `work` is dropped if it was not started.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use treewarden_runtime::{Actor, Context, Failure, Reply, System};
    /// # use tokio::time::{Instant, sleep};
    /// # async fn look_up(name: String) -> Option<u64> {
    /// #     sleep(Duration::from_secs(1)).await;
    /// #     (name == "tea").then_some(3)
    /// # }
    /// struct Prices;
    ///
    /// enum Msg {
    ///     Price(String, Reply<Option<u64>>),
    ///     Found(Option<u64>, Reply<Option<u64>>),
    /// }
    ///
    /// impl Actor for Prices {
    ///     type Msg = Msg;
    ///     type Error = Failure;
    ///
    ///     async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
    ///         match msg {
    ///             Msg::Price(name, reply) => {
    ///                 cx.pipe(look_up(name), |price| Msg::Found(price, reply)).await;
    ///             }
    ///             Msg::Found(price, reply) => reply.send(price),
    ///         }
    ///         Ok(())
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let prices = system.spawn(Prices);
    /// let price = |name: &'static str| prices.ask(move |reply| Msg::Price(name.into(), reply));
    ///
    /// // Each lookup takes a second, and the two run concurrently.
    /// let start = Instant::now();
    /// assert_eq!(tokio::try_join!(price("tea"), price("gold"))?, (Some(3), None));
    /// assert_eq!(start.elapsed().as_secs(), 1);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "pipeToSelf")]
    pub async fn pipe<F>(
        &mut self,
        work: F,
        message: impl FnOnce(F::Output) -> A::Msg + Send + 'static,
    ) -> TaskHandle
    where
        F: Future<Output: Send> + Send + 'static,
    {
        let place = self.free_place().await;
        self.start(place, work, |output| {
            output.map(|output| Some(message(output)))
        })
    }

    /// Runs work in a task, and passes a panic to `message` instead of failing this actor.
    pub async fn try_pipe<F>(
        &mut self,
        work: F,
        message: impl FnOnce(Result<F::Output, Panic>) -> A::Msg + Send + 'static,
    ) -> TaskHandle
    where
        F: Future<Output: Send> + Send + 'static,
    {
        let place = self.free_place().await;
        self.start(place, work, |output| Ok(Some(message(output))))
    }

    /// Runs blocking work on tokio's blocking pool, and delivers its output as a message. It uses
    /// the pool of the actor's [dispatcher](crate::Dispatcher), if there is one.
    ///
    /// Blocking work cannot be cancelled, so even a failed incarnation waits for it before it
    /// exits. Tokio also waits for its pool when the runtime is dropped. Below a supervisor with
    /// `abandon_hung_on_shutdown`, the work therefore runs on a dedicated thread, which does not
    /// keep the program from exiting.
    pub async fn pipe_blocking<T: Send + 'static>(
        &mut self,
        work: impl FnOnce() -> T + Send + 'static,
        message: impl FnOnce(T) -> A::Msg + Send + 'static,
    ) {
        let place = self.free_place().await;
        let waiter = place.tasks().next_waiter(self.cell.address());
        let context = self
            .message
            .as_ref()
            .and_then(MessageContext::inherited_context);
        let run = move || {
            if let Some(context) = &context {
                scope::inherit(context);
            }
            // Only this thread knows the location of a panic.
            let output = contain(|| scope::in_task(waiter, scope::Probe::No, work));
            scope::inherit_nothing();
            output
        };

        // The other thread may have the work or its output after the task has been dropped, so it
        // also holds the slot.
        let run = WithGuard::new(run, place.clone());
        let blocking = move || run.map(|run| run());
        let is_detached = self.cell.core.may_be_abandoned() && !env::is_simulated();
        let work = async move {
            let output = if is_detached {
                on_detached_thread(Box::new(blocking)).await
            } else {
                Blocking(spawn_blocking(blocking)).await
            };
            output.into_value()
        };
        self.start(place, work, |output| {
            output?.map(|output| Some(message(output)))
        });
    }

    /// Runs work without a result in a task. Otherwise it behaves like [`pipe`](Self::pipe).
    pub async fn spawn(&mut self, work: impl Future<Output = ()> + Send + 'static) -> TaskHandle {
        let place = self.free_place().await;
        self.start(place, work, |output| output.map(|()| None))
    }

    /// Sets the maximum number of concurrent tasks of this actor, at least 1. The default is 64.
    /// Running tasks continue.
    pub fn set_tasks_max(&mut self, tasks_max: usize) {
        if !scope::is_given_up() {
            self.cell.core.tasks().set_max(tasks_max.max(1));
        }
    }

    /// Waits until the task limit allows another task, and takes its slot.
    async fn free_place(&mut self) -> Arc<Entered> {
        let tasks = self.cell.core.tasks();
        if tasks.running() >= tasks.max() {
            Box::pin(tasks.clone().wait_below(tasks.max(), self.cell.clone())).await;
        }
        Arc::new(tasks.enter())
    }

    /// Spawns `work` as a task of this incarnation. `place` is its slot under the task limit.
    ///
    /// `done` receives the output or the panic of `work`. It returns the message for the actor,
    /// `Ok(None)` if there is none, or an error that fails the actor.
    fn start<F>(
        &mut self,
        place: Arc<Entered>,
        work: F,
        done: impl FnOnce(Result<F::Output, Panic>) -> Result<Option<A::Msg>, Panic> + Send + 'static,
    ) -> TaskHandle
    where
        F: Future<Output: Send> + Send + 'static,
    {
        let tasks = place.tasks().clone();
        let waiter = tasks.next_waiter(self.cell.address());
        let running = Running {
            entered: Some(place),
            cell: self.cell.clone(),
        };

        // The task is part of the current request, so its asks inherit the message's context.
        let context = self
            .message
            .as_ref()
            .and_then(MessageContext::inherited_context);
        // The task can be aborted at any time. `Contained` and `Caught` then drop the user's
        // values, and report a panic of their destructors against this actor.
        let owner = Arc::downgrade(&self.cell);
        let done = Contained::new(done, owner.clone());
        let output = Caught {
            work: Some(work),
            context: context.clone(),
            owner,
        };

        let cell = self.cell.clone();
        let run = |task: Arc<OwnedTask>| async move {
            let output = {
                let mut output = pin!(output);
                let mut probed = pin!(tasks.probed());
                poll_fn(|cx| {
                    let probe = tasks.poll_probe(&cell.core, probed.as_mut(), cx);
                    RestartGroup::enter(cell.core.restart_group(), || {
                        scope::in_task(waiter, probe, || output.as_mut().poll(cx))
                    })
                })
                .await
            };

            // Converting the output also runs user code.
            let result = catch_unwind(AssertUnwindSafe(|| done.into_inner()(output)));
            match result.unwrap_or_else(|payload| Err(panics::describe(payload))) {
                Ok(None) => {}
                Ok(Some(message)) => cell.give_result(message, context, task),
                Err(panic) => cell.fail_by_panic(task.incarnation(), "a task", &panic),
            }
        };

        // The task counts as running until the user's values are dropped.
        let task = OwnedTask::spawn(&self.cell, |task| WithGuard::new(run(task), running));
        TaskHandle { task }
    }
}

/// A guard that a task holds. Dropping it wakes a run loop that waits for the last task.
struct Running<M: Send + 'static> {
    entered: Option<Arc<Entered>>,
    cell: Arc<Cell<M>>,
}

impl<M: Send + 'static> Drop for Running<M> {
    fn drop(&mut self) {
        drop(self.entered.take());
        if self.cell.core.awaits_tasks() {
            self.cell.queue.signal().wake();
        }
    }
}

impl<M: Send + 'static> Cell<M> {
    /// Fails an incarnation because its code has panicked outside of a handler.
    pub(crate) fn fail_by_panic(&self, incarnation: u64, place: &str, panic: &Panic) {
        let text = format!("{place} of this actor panicked: {panic}");
        let failure = Failure::passed_on_boxed(text.into());
        self.core.request_failure(incarnation, failure);
        self.queue.signal().wake();
    }

    /// Schedules the result of a task ahead of the mailbox.
    fn give_result(&self, message: M, context: Option<Arc<MessageContext>>, task: Arc<OwnedTask>) {
        let mut context = context.as_deref().cloned().unwrap_or_default();
        context.reservation = Some(ReservationGuard(task));
        self.replay(Envelope::with(message, context));
    }
}

pin_project! {
    /// A future that inherits a context, and returns a panic as its output.
    struct Caught<F, M: 'static> {
        #[pin]
        work: Option<F>,
        context: Option<Arc<MessageContext>>,
        owner: Weak<Cell<M>>,
    }

    impl<F, M: 'static> PinnedDrop for Caught<F, M> {
        fn drop(this: Pin<&mut Self>) {
            let mut this = this.project();
            if let Err(panic) = contain(|| this.work.set(None)) {
                this.owner.blame(panic);
            }
        }
    }
}

impl<F: Future, M> Future for Caught<F, M> {
    type Output = Result<F::Output, Panic>;

    fn poll(self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<Self::Output> {
        let mut this = self.project();
        if let Some(context) = this.context {
            scope::inherit(context);
        }
        let polled = catch_unwind(AssertUnwindSafe(|| {
            let work = this.work.as_mut().as_pin_mut();
            let polled = work.expect("it is not polled after completion").poll(cx);
            if polled.is_ready() {
                // Drop it inside `catch_unwind`, because its destructor may also panic.
                this.work.set(None);
            }
            polled
        }));
        if this.context.is_some() {
            scope::inherit_nothing();
        }
        match polled {
            Ok(polled) => polled.map(Ok),
            Err(payload) => Poll::Ready(Err(panics::describe(payload))),
        }
    }
}

/// Runs blocking work on a new thread, for which neither the runtime nor the process waits.
async fn on_detached_thread<T: Send + 'static>(work: Box<dyn FnOnce() -> T + Send>) -> T {
    let (sender, result) = oneshot::channel();
    let runtime = Handle::current();
    let spawned = env::thread::spawn("pipe-blocking", move || {
        let _runtime = runtime.enter();
        // The send fails if the incarnation has ended, and then the result is not needed.
        let _ = sender.send(work());
    });
    // Like `spawn_blocking`, which panics if it has no thread.
    spawned.expect("failed to start a thread for blocking work");
    result.await.expect("the thread sends a result")
}

/// Work on the blocking pool. Dropping this cancels the work if it has not started.
struct Blocking<T>(treewarden_base::task::Task<T>);

impl<T: 'static> Future for Blocking<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<T> {
        match std::task::ready!(Pin::new(&mut self.0).poll(cx)) {
            Ok(output) => Poll::Ready(output),
            Err(error) => match error.try_into_panic() {
                Ok(payload) => resume_unwind(payload),
                // The runtime is shutting down, and will drop this task.
                Err(_) => Poll::Pending,
            },
        }
    }
}

impl<T> Drop for Blocking<T> {
    fn drop(&mut self) {
        self.0.abort();
    }
}
