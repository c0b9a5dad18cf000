//! [`Shared`]: an actor whose reads run concurrently.
//!
//! A read is a [task](crate::actor::tasks) of the actor that shares the state with other reads. A write
//! waits in its handler until all reads have ended, and then has exclusive access. Messages are
//! handled in order, so a read sees all earlier writes and no later ones.
//!
//! The state has no lock. A semaphore counts the reads, and holding all its permits guarantees
//! exclusive access.

use std::{
    any::type_name,
    fmt,
    future::{Future, poll_fn},
    pin::pin,
    sync::Arc,
};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::{
    actor::{Actor, context::Context, deadlock::Target},
    failure::{Failure, exit::ExitReason},
};

/// The default limit on concurrent reads.
const READS_MAX: u32 = 16;

/// The number of tasks that writes may start, in addition to the reads.
const OTHER_TASKS_MAX: u32 = 64;

/// State that messages read or change. [`Shared`] makes an actor of it.
///
/// It pays off when reads await something: a cache that asks a database, an index on disk. Each
/// read costs a task, about a microsecond, so for reads that return at once a plain [`Actor`] is
/// faster.
///
/// ```
/// use std::collections::HashMap;
/// use treewarden_runtime::{Access, Context, Failure, Reply, Shared, SharedState, System};
///
/// #[derive(Default)]
/// struct Prices(HashMap<String, u64>);
///
/// struct Get(String, Reply<Option<u64>>);
/// struct Set(String, u64);
///
/// impl SharedState for Prices {
///     type Read = Get;
///     type Write = Set;
///     type Error = Failure;
///
///     async fn read(&self, Get(name, reply): Get) -> Result<(), Failure> {
///         reply.send(self.0.get(&name).copied());
///         Ok(())
///     }
///
///     async fn write(&mut self, Set(name, cents): Set, _cx: &mut Context<Shared<Self>>) -> Result<(), Failure> {
///         self.0.insert(name, cents);
///         Ok(())
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// let prices = System::new("demo").spawn(Shared::new(Prices::default()));
/// prices.tell(Access::Write(Set("tea".into(), 450))).await?;
/// let price = prices.ask(|reply| Access::Read(Get("tea".into(), reply))).await?;
/// assert_eq!(price, Some(450));
/// # Ok(())
/// # }
/// ```
pub trait SharedState: Sized + Send + Sync + 'static {
    /// The messages that only read.
    type Read: Send + 'static;
    /// The messages that change something.
    type Write: Send + 'static;
    /// The error type of both.
    type Error: Into<Failure> + Send;

    /// Handles a message that only reads, concurrently with other reads. An error or a panic fails
    /// the actor.
    fn read(&self, message: Self::Read) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Handles a message that changes the state, with exclusive access. As [`Actor::handle`].
    fn write(
        &mut self,
        message: Self::Write,
        cx: &mut Context<Shared<Self>>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Runs once, before the first message. As [`Actor::started`].
    fn started(
        &mut self,
        cx: &mut Context<Shared<Self>>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send {
        let _ = cx;
        async { Ok(()) }
    }

    /// Runs once, after the last message. As [`Actor::stopped`].
    fn stopped(
        &mut self,
        reason: &ExitReason,
        cx: &mut Context<Shared<Self>>,
    ) -> impl Future<Output = ()> + Send {
        let _ = (reason, cx);
        async {}
    }

    /// A name for the message in reports. As [`Actor::label`].
    fn label(message: &Access<Self::Read, Self::Write>) -> &'static str {
        match message {
            Access::Read(_) => type_name::<Self::Read>(),
            Access::Write(_) => type_name::<Self::Write>(),
        }
    }
}

/// A message to a [`Shared`] actor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access<R, W> {
    /// A read, which runs concurrently with other reads.
    Read(R),
    /// A write, which has exclusive access to the state.
    Write(W),
}

/// An actor whose reads run concurrently, and whose writes run alone, in the order of the mailbox.
/// See [`SharedState`].
///
/// - Up to 16 reads run [at a time](Self::reads_max). One more waits in the handler, so that the
///   mailbox fills, and senders get backpressure.
/// - A write waits until the reads before it have ended; the reads after it wait for the write.
/// - Reads follow the rules for [tasks](Context::pipe): their asks inherit the context of the
///   message, an orderly stop waits for them, and those of an incarnation that failed are dropped.
pub struct Shared<S> {
    state: Arc<S>,
    reads: Arc<Semaphore>,
    reads_max: u32,
    /// The task number from which on all running tasks are reads. Other tasks start only while no
    /// read runs, so their numbers are lower.
    first_read: u64,
}

impl<S: SharedState> Shared<S> {
    /// An actor with this state.
    pub fn new(state: S) -> Self {
        Self {
            state: Arc::new(state),
            reads: Arc::new(Semaphore::new(READS_MAX as usize)),
            reads_max: READS_MAX,
            first_read: 0,
        }
    }

    /// How many reads run at a time, at least 1.
    #[must_use]
    pub fn reads_max(mut self, reads_max: u32) -> Self {
        self.reads_max = reads_max.clamp(1, u32::MAX >> 4);
        self.reads = Arc::new(Semaphore::new(self.reads_max as usize));
        self
    }

    /// Takes `count` permits, and waits for reads to end if too few are free.
    async fn permits(&self, count: u32, cx: &mut Context<Self>) -> OwnedSemaphorePermit {
        match self.reads.clone().try_acquire_many_owned(count) {
            Ok(permits) => permits,
            Err(_) => Box::pin(self.wait_for_permits(count, cx.cell.clone())).await,
        }
    }

    /// Waits for `count` permits. The reads that hold them may be waiting for their own actor, so
    /// the deadlock detector must see this as a wait for their tasks.
    async fn wait_for_permits(&self, count: u32, actor: Arc<dyn Target>) -> OwnedSemaphorePermit {
        let mut acquiring = pin!(self.reads.clone().acquire_many_owned(count));
        let tasks = actor.core().tasks();
        let running = || self.running_reads();
        // With a limit of 0, this wait never completes.
        let mut reporting = pin!(tasks.wait_for_newest(self.first_read, running, 0, actor.clone()));

        let permits = poll_fn(|cx| {
            let polled = acquiring.as_mut().poll(cx);
            if polled.is_pending() {
                let _ = reporting.as_mut().poll(cx);
            }
            polled
        });
        permits.await.expect("it is never closed")
    }

    fn running_reads(&self) -> usize {
        Arc::strong_count(&self.state) - 1
    }

    async fn begin_read(&mut self, cx: &mut Context<Self>) -> Reading<S> {
        if self.running_reads() == 0 {
            self.first_read = cx.cell.core.tasks().next_number();
        }

        // The state is shared only afterwards, so that this read does not count during the wait.
        let permit = self.permits(1, cx).await;
        Reading {
            state: self.state.clone(),
            _permit: permit,
        }
    }

    /// Waits until all reads have ended, and returns the state exclusively.
    async fn alone(&mut self, cx: &mut Context<Self>) -> (&mut S, OwnedSemaphorePermit) {
        let all = self.permits(self.reads_max, cx).await;
        let state = Arc::get_mut(&mut self.state);
        (
            state.expect("holding all permits gives exclusive access"),
            all,
        )
    }
}

/// A running read. The field order releases the state before the permit.
struct Reading<S> {
    state: Arc<S>,
    _permit: OwnedSemaphorePermit,
}

impl<S: SharedState> Reading<S> {
    /// Takes `self` by value, because an async block that captured only the state would release the
    /// permit early.
    async fn handle(self, message: S::Read) -> Result<(), S::Error> {
        self.state.read(message).await
    }
}

impl<S: SharedState> Actor for Shared<S> {
    type Msg = Access<S::Read, S::Write>;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        cx.set_tasks_max((self.reads_max + OTHER_TASKS_MAX) as usize);
        let (state, _all) = self.alone(cx).await;
        state.started(cx).await.map_err(Into::into)
    }

    async fn handle(&mut self, message: Self::Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Access::Read(message) => {
                let reading = self.begin_read(cx).await;
                let failure = cx.failure_handle();
                let read = async move {
                    if let Err(error) = reading.handle(message).await {
                        failure.fail(error.into());
                    }
                };
                cx.spawn(read).await;
                Ok(())
            }
            Access::Write(message) => {
                let (state, _all) = self.alone(cx).await;
                state.write(message, cx).await.map_err(Into::into)
            }
        }
    }

    async fn stopped(&mut self, reason: &ExitReason, cx: &mut Context<Self>) {
        // The cleanup needs the state alone, and must not wait for the reads after a failure.
        if !reason.is_orderly() && self.running_reads() > 0 {
            cx.cell.core.end_resources();
        }
        let (state, _all) = self.alone(cx).await;
        state.stopped(reason, cx).await;
    }

    fn label(message: &Self::Msg) -> &'static str {
        S::label(message)
    }
}

impl<S> fmt::Debug for Shared<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Shared")
            .field("reads_max", &self.reads_max)
            .finish_non_exhaustive()
    }
}
