//! Work pulling: workers take items from a queue when they are free, so no router has to estimate
//! their load.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`WorkQueue`]: the queued items and the waiting workers |
//! | `held` | [`Work`]: an item that a worker holds, and its outcome |
//! | `pull` | how an actor requests an item, which arrives as a message |
//! | `attendance` | how a queue learns that a worker is a supervised task, and when that task ends |
//! | `unread` | the limit for a worker that keeps dropping an item without accessing it |
//!
//! No user code runs while the state is locked. Each item is in exactly one state (queued, held by
//! a worker, done or lost), and each state is counted. An item that a worker returns needs no
//! capacity, so returning it never waits. The number of items is therefore bounded by the capacity
//! plus the items that workers hold, and the overdraft that ends a deadlock.

mod attendance;
mod held;
mod pull;
mod unread;

use std::{
    collections::{HashMap, VecDeque},
    fmt,
    future::poll_fn,
    pin::pin,
    sync::{Arc, Mutex, Weak},
    task::{Poll, Waker, ready},
};

use tokio::{
    sync::{Notify, Semaphore, TryAcquireError},
    task::coop::consume_budget,
};
use treewarden_base::sync::MutexExt;

pub use self::attendance::Attendance;
pub use self::held::Work;
use self::held::{Custody, Handover};
use self::pull::{Pull, Received, WorkerId};
use self::unread::{UnreadDrops, Worker};
use crate::{
    actor::deadlock::{Registration, Target, Wait, Workers},
    base::{insertion_map::InsertionMap, queue_status::QueueStatus},
    mailbox::OVERDRAFT_MAX,
    message::scope,
};

/// A bounded queue from which workers take items when they are free. Producers wait while it is
/// full.
///
/// A worker is a task that awaits [`next`](Self::next), or an actor that [pulls](Self::pull). If it
/// crashes while it has an item, that is counted. The item is given to another worker only if you
/// [choose so](WorkQueueBuilder::redeliver), because it may have been partly done.
///
/// Cheap to clone; all clones are the same queue.
///
/// ```
/// use treewarden_runtime::{Actor, Context, Failure, System, Work, WorkQueue};
///
/// struct Worker {
///     queue: WorkQueue<u64>,
/// }
///
/// enum Msg {
///     Work(Work<u64>),
/// }
///
/// impl Actor for Worker {
///     type Msg = Msg;
///     type Error = Failure;
///
///     async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
///         self.queue.pull(cx, Msg::Work);
///         Ok(())
///     }
///
///     async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
///         match msg {
///             Msg::Work(work) => {
///                 println!("{} squared is {}", *work, *work * *work);
///                 work.done();
///                 self.queue.pull(cx, Msg::Work);
///             }
///         }
///         Ok(())
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// let system = System::new("demo");
/// let queue = WorkQueue::builder(16).redeliver(2).build();
/// for _ in 0..4 {
///     system.spawn(Worker { queue: queue.clone() });
/// }
/// for n in 0..100 {
///     queue.push(n).await?; // waits while 16 are waiting
/// }
/// queue.close();
/// queue.finished().await;
/// assert_eq!(queue.counts().done, 100);
/// # Ok(())
/// # }
/// ```
///
#[doc = include_str!("../../../docs/work-queues.md")]
pub struct WorkQueue<T> {
    inner: Arc<Inner<T>>,
}

struct Inner<T> {
    capacity: usize,
    /// The maximum number of attempts for an item.
    attempts: u32,
    on_lost: Option<LostFn<T>>,
    /// One permit for each item that may still be pushed.
    room: Semaphore,
    /// Tasks that wait for an item.
    available: Notify,
    /// Tasks that wait for the queue to finish.
    over: Notify,
    state: Mutex<State<T>>,
}

type LostFn<T> = Box<dyn Fn(T) + Send + Sync>;

struct State<T> {
    items: VecDeque<Item<T>>,
    /// Actors that wait for an item, longest-waiting first.
    pulls: InsertionMap<WorkerId, Arc<dyn Pull<T>>>,
    /// The actors in `pulls`, and those whose item is still in their mailbox.
    pulling: InsertionMap<WorkerId, ()>,
    /// The running actors that have ever pulled. A producer that waits for capacity waits for them.
    workers: InsertionMap<WorkerId, Weak<dyn Target>>,
    /// The copy of `workers` that the waiting producers share. It is reset when they change.
    awaited: Weak<Workers>,
    /// The items that each running actor may still hold, in case the watchdog abandons it.
    received: HashMap<WorkerId, Vec<Received<T>>>,
    /// The number of supervised tasks that have called `next`, and still run.
    supervised_tasks: usize,
    /// Whether any other code has called `next`. The queue cannot tell when such a worker ends.
    has_unknown_workers: bool,
    status: Arc<QueueStatus>,
    /// The number of items that have been added.
    added: u64,
    /// The value of `added` when the last workers began to drain. They take no later item, so that a
    /// producer that keeps pushing does not keep them from stopping.
    drain_cutoff: Option<u64>,
    held: usize,
    /// The number of held items whose workers the watchdog has abandoned.
    abandoned: usize,
    is_closed: bool,
    done: u64,
    crashed: u64,
    redelivered: u64,
    lost: u64,
}

impl<T> State<T> {
    /// Updates the status, after items were queued or taken, or the workers have changed. A report
    /// must not rely on an unknown worker, which may have ended.
    fn review_workers(&self) {
        let has_workers = self.supervised_tasks > 0 || self.workers.len() > 0;
        let is_unattended = !has_workers && !self.items.is_empty();
        self.status.set_unattended(is_unattended);
    }

    /// Returns the workers, or none if one is a task, whose waits the deadlock detector cannot see.
    fn visible_workers(&self) -> impl Iterator<Item = Arc<dyn Target>> {
        let workers = self.workers.values();
        let visible = workers.take_while(|_| !self.has_task_workers());
        visible.filter_map(Weak::upgrade)
    }

    fn has_task_workers(&self) -> bool {
        self.supervised_tasks > 0 || self.has_unknown_workers
    }

    fn is_over(&self) -> bool {
        self.is_closed && self.items.is_empty() && self.held == 0
    }
}

impl<T> Drop for State<T> {
    fn drop(&mut self) {
        self.status.set_unattended(!self.items.is_empty());
        self.status.note_drop();
    }
}

thread_local! {
    /// The address of the queue whose items this thread is delivering, or 0.
    static GIVING_OUT: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

struct RestoreGivingOut(usize);

impl Drop for RestoreGivingOut {
    fn drop(&mut self) {
        GIVING_OUT.set(self.0);
    }
}

/// How a producer's wait for capacity ends.
enum Admission {
    Room,
    /// The item exceeds the capacity, because the workers wait for its producer.
    Overdraft,
    Refused,
    Closed,
}

/// An item and its delivery state.
struct Item<T> {
    value: T,
    /// The position among all added items, starting at 1.
    number: u64,
    /// The attempt number, starting at 1.
    attempt: u32,
    /// How often each worker has dropped the item without an access.
    unread_drops: UnreadDrops,
    /// Whether the item uses capacity, which it does until it is first given out.
    has_room: bool,
    /// The worker that last crashed with the item. Other workers are preferred for it.
    crashed_with: Option<Worker>,
}

/// Builds a [`WorkQueue`] with a custom configuration.
#[must_use = "a builder does nothing until `build` is called"]
pub struct WorkQueueBuilder<T> {
    capacity: usize,
    attempts: u32,
    on_lost: Option<LostFn<T>>,
}

impl<T: Send + 'static> WorkQueueBuilder<T> {
    /// Gives out an item again after its worker crashed, up to this many times. It goes behind all
    /// waiting items, so that one that crashes every worker does not block the rest. Default:
    /// never.
    pub fn redeliver(mut self, times: u32) -> Self {
        self.attempts = times.saturating_add(1);
        self
    }

    /// Called with each lost item: its worker crashed, and it is not given out again. Must not
    /// block.
    pub fn on_lost(mut self, lost: impl Fn(T) + Send + Sync + 'static) -> Self {
        self.on_lost = Some(Box::new(lost));
        self
    }

    /// The queue.
    pub fn build(self) -> WorkQueue<T> {
        WorkQueue {
            inner: Arc::new(Inner {
                capacity: self.capacity.max(1),
                attempts: self.attempts,
                on_lost: self.on_lost,
                room: Semaphore::new(self.capacity.clamp(1, Semaphore::MAX_PERMITS)),
                available: Notify::new(),
                over: Notify::new(),
                state: Mutex::new(State {
                    items: VecDeque::new(),
                    pulls: InsertionMap::default(),
                    pulling: InsertionMap::default(),
                    workers: InsertionMap::default(),
                    awaited: Weak::new(),
                    received: HashMap::new(),
                    supervised_tasks: 0,
                    has_unknown_workers: false,
                    status: Arc::default(),
                    added: 0,
                    drain_cutoff: None,
                    held: 0,
                    abandoned: 0,
                    is_closed: false,
                    done: 0,
                    crashed: 0,
                    redelivered: 0,
                    lost: 0,
                }),
            }),
        }
    }
}

impl<T> fmt::Debug for WorkQueueBuilder<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WorkQueueBuilder")
            .field("capacity", &self.capacity)
            .field("attempts", &self.attempts)
            .finish_non_exhaustive()
    }
}

/// An item that was not accepted. It is returned.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum PushError<T> {
    /// The queue is full. [`push`](WorkQueue::push) returns this only to end a deadlock.
    Full(T),
    /// The queue is closed.
    Closed(T),
}

impl<T> PushError<T> {
    /// The item.
    pub fn into_item(self) -> T {
        match self {
            Self::Full(item) | Self::Closed(item) => item,
        }
    }
}

impl<T> fmt::Display for PushError<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Full(_) => "the work queue is full; the item was not queued",
            Self::Closed(_) => "the work queue is closed; the item was not queued",
        })
    }
}

impl<T> fmt::Debug for PushError<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Full(_) => "Full(..)",
            Self::Closed(_) => "Closed(..)",
        })
    }
}

impl<T> std::error::Error for PushError<T> {}

/// The item counters of a [`WorkQueue`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct WorkCounts {
    /// The number of queued items.
    pub waiting: usize,
    /// The number of items that workers hold, or that are in transit to them.
    pub held: usize,
    /// The number of completed items.
    pub done: u64,
    /// How often a worker crashed with an item, or dropped it.
    pub crashed: u64,
    /// How often such an item was queued again.
    pub redelivered: u64,
    /// The number of such items that were not queued again.
    pub lost: u64,
}

impl<T: Send + 'static> WorkQueue<T> {
    /// Creates a queue for `capacity` items, which never redelivers an item. A capacity of 0 counts
    /// as 1. Items that are returned, or requeued after a crash, can exceed it.
    #[must_use]
    pub fn new(capacity: usize) -> Self {
        Self::builder(capacity).build()
    }

    /// Returns a builder for a queue with a custom configuration.
    pub fn builder(capacity: usize) -> WorkQueueBuilder<T> {
        WorkQueueBuilder {
            capacity,
            attempts: 1,
            on_lost: None,
        }
    }

    /// Adds an item, and waits while the queue is full. Waiting producers are served in order.
    ///
    /// # Errors
    ///
    /// Fails if the queue is closed. If all workers wait for this producer, as when they push to
    /// their own queue, the queue takes up to 16,384 items beyond its capacity, and is then
    /// [full](PushError::Full).
    ///
    /// Cancel safety: dropping the future drops the item, unless it was added.
    pub async fn push(&self, item: T) -> Result<(), PushError<T>> {
        let mut acquiring = pin!(self.inner.room.acquire());
        let mut registration = None;
        let admission = poll_fn(|cx| match acquiring.as_mut().poll(cx) {
            Poll::Ready(Ok(permit)) => {
                permit.forget();
                Poll::Ready(Admission::Room)
            }
            Poll::Ready(Err(_closed)) => Poll::Ready(Admission::Closed),
            Poll::Pending => self.inner.poll_deadlock(&mut registration, cx.waker()),
        });

        match admission.await {
            Admission::Room => self.inner.add(item, true),
            Admission::Overdraft => self.inner.add(item, false),
            Admission::Refused => Err(PushError::Full(item)),
            Admission::Closed => Err(PushError::Closed(item)),
        }
    }

    /// Adds an item if the queue has capacity. It never waits, and does not overtake waiting
    /// producers.
    ///
    /// # Errors
    ///
    /// See [`PushError`].
    pub fn try_push(&self, item: T) -> Result<(), PushError<T>> {
        match self.inner.room.try_acquire() {
            Ok(permit) => {
                permit.forget();
                self.inner.add(item, true)
            }
            Err(TryAcquireError::NoPermits) => Err(PushError::Full(item)),
            Err(TryAcquireError::Closed) => Err(PushError::Closed(item)),
        }
    }

    /// The next item, for a worker that is a task. Waits until there is one; `None` when the queue
    /// is closed and all items are done or lost.
    ///
    /// Cancel safe: an item is taken only by a call that returns it.
    pub async fn next(&self) -> Option<Work<T>> {
        // A worker that always finds an item would keep the other tasks from its thread.
        consume_budget().await;

        let inner = &self.inner;
        loop {
            let available = inner.available.notified();
            tokio::pin!(available);
            available.as_mut().enable();
            {
                let mut state = inner.state.locked();
                inner.note_caller(&mut state);
                if let Some(item) = inner.take(&mut state) {
                    return Some(Work::new(item, inner.clone(), Worker::current_task()));
                }
                if state.is_over() {
                    return None;
                }
            }
            available.await;
        }
    }

    /// Closes the queue to new items. Queued items are still given out.
    pub fn close(&self) {
        self.inner.room.close();
        let mut state = self.inner.state.locked();
        state.is_closed = true;
        self.inner.finish_if_over(&mut state);
    }

    /// Waits until the queue is closed and all items are done or lost.
    pub async fn finished(&self) {
        loop {
            let over = self.inner.over.notified();
            tokio::pin!(over);
            over.as_mut().enable();
            if self.inner.state.locked().is_over() {
                return;
            }
            over.await;
        }
    }

    /// Returns the item counters.
    #[must_use]
    pub fn counts(&self) -> WorkCounts {
        let state = self.inner.state.locked();
        WorkCounts {
            waiting: state.items.len(),
            held: state.held,
            done: state.done,
            crashed: state.crashed,
            redelivered: state.redelivered,
            lost: state.lost,
        }
    }
}

impl<T: Send + 'static> Inner<T> {
    /// Adds an item. With `has_room`, the caller has taken its capacity permit.
    fn add(self: &Arc<Self>, value: T, has_room: bool) -> Result<(), PushError<T>> {
        let mut state = self.state.locked();
        if state.is_closed {
            return Err(PushError::Closed(value));
        }
        state.added += 1;
        let number = state.added;
        state.items.push_back(Item {
            value,
            number,
            attempt: 1,
            unread_drops: UnreadDrops::default(),
            has_room,
            crashed_with: None,
        });
        state.review_workers();
        drop(state);
        self.give_out();
        Ok(())
    }

    /// Records the caller of `next` as a worker.
    fn note_caller(self: &Arc<Self>, state: &mut State<T>) {
        if attendance::join(self, state) {
            return;
        }
        state.has_unknown_workers = true;

        // In a handler, the actor's supervisor can still report the items that remain.
        if scope::is_inside() {
            let status = state.status.clone();
            scope::defer(move |core| core.note_work_queue(&status));
        }
    }

    /// Reports a producer's wait to the deadlock detector, and ends the wait if that breaks a cycle.
    #[cold]
    fn poll_deadlock(
        &self,
        registration: &mut Option<Box<Registration>>,
        waker: &Waker,
    ) -> Poll<Admission> {
        if scope::is_probed() {
            if let Some(workers) = self.awaited_workers() {
                let targets = workers.targets();
                Registration::report(registration, Wait::Workers(workers), targets, waker);
            }
        } else if scope::waiter().is_some() {
            // A cycle includes all workers, so a probe of any one of them finds it.
            let first = self.state.locked().visible_workers().next();
            first.into_iter().for_each(Target::expect_probe);
        }

        let Some(registration) = registration else {
            return Poll::Pending;
        };
        let can_overdraw =
            || self.state.locked().items.len() < self.capacity.saturating_add(OVERDRAFT_MAX);
        if ready!(registration.poll_break(waker, can_overdraw)) {
            Poll::Ready(Admission::Overdraft)
        } else {
            Poll::Ready(Admission::Refused)
        }
    }

    /// Returns the workers for which a producer waits, unless the detector cannot see their waits.
    fn awaited_workers(&self) -> Option<Arc<Workers>> {
        let mut state = self.state.locked();
        if state.has_task_workers() {
            return None;
        }

        let workers = state.awaited.upgrade().unwrap_or_else(|| {
            let workers = state.visible_workers().collect();
            Arc::new(Workers::new(workers))
        });
        state.awaited = Arc::downgrade(&workers);
        Some(workers)
    }

    /// Returns whether a draining worker must take the item with this number, because no other
    /// worker remains for it.
    fn is_left_to_drain(&self, number: u64) -> bool {
        let mut state = self.state.locked();
        if state.drain_cutoff.is_none() {
            // A worker leaves this list before its run loop releases it, so none is dropped here.
            let remains = |worker: Arc<dyn Target>| !worker.core().is_ending();
            if state.has_task_workers()
                || state
                    .workers
                    .values()
                    .filter_map(Weak::upgrade)
                    .any(remains)
            {
                return false;
            }
            state.drain_cutoff = Some(state.added);
        }
        Some(number) <= state.drain_cutoff
    }

    /// Takes the first item, and releases its capacity to the next producer.
    fn take(&self, state: &mut State<T>) -> Option<Item<T>> {
        let mut item = state.items.pop_front()?;
        if std::mem::take(&mut item.has_room) {
            self.room.add_permits(1);
        }
        state.held += 1;
        state.review_workers();
        Some(item)
    }

    /// Delivers queued items to waiting actors, and wakes a task if items remain.
    fn give_out(self: &Arc<Self>) {
        // A pull function that drops its item, as in a panic, returns here. The outer call continues
        // with the next worker, because the recursion could be as deep as there are workers.
        let address = Arc::as_ptr(self).addr();
        if GIVING_OUT.get() == address {
            return self.available.notify_one();
        }
        let _outer = RestoreGivingOut(GIVING_OUT.replace(address));

        let mut passed_over = 0;
        loop {
            let mut state = self.state.locked();
            let Some(first) = state.items.front() else {
                return;
            };
            let Some(worker) = choose(&state.pulls, first.crashed_with) else {
                return self.available.notify_one();
            };
            let pull = state.pulls.remove(worker);
            let other_workers = state.pulls.len();
            let item = self.take(&mut state);
            drop(state);
            let (Some(pull), Some(item)) = (pull, item) else {
                unreachable!("both were checked above");
            };

            // A paused worker is chosen last. It keeps its pull, because its recycling may be
            // deferred.
            if passed_over < other_workers && pull.is_paused() {
                passed_over += 1;
                self.release(|state| {
                    state.items.push_front(item);
                    if state.pulling.contains(worker) {
                        state.pulls.add(worker, || pull.clone());
                    }
                });
                continue;
            }
            passed_over = 0;

            // A worker that takes no more messages has not begun the item.
            let number = item.number;
            let work = Work::new(item, self.clone(), Some(Worker::Actor(worker)));
            if let Err(mut work) = pull.deliver(work, number) {
                let item = work.take_item();
                self.release(|state| state.items.push_front(item));
            }
        }
    }

    /// Records that a worker has released an item, and gives out those that are queued.
    fn settle(self: &Arc<Self>, settle: impl FnOnce(&mut State<T>)) {
        self.release(settle);
        self.give_out();
    }

    fn release(&self, settle: impl FnOnce(&mut State<T>)) {
        let mut state = self.state.locked();
        state.held -= 1;
        settle(&mut state);
        state.review_workers();
        self.finish_if_over(&mut state);
    }

    /// Returns an item to the front of the queue, unless its worker has accessed it.
    fn take_back(self: &Arc<Self>, handover: &Handover<T>) {
        let item = handover.unopened.locked().take();
        if let Some(item) = item {
            self.settle(|state| state.items.push_front(item));
        }
    }

    /// Counts the crash of a worker whose handler was abandoned, unless it has released its item.
    /// The handler may still be using the item, which therefore stays held.
    fn abandon(&self, handover: &Handover<T>) {
        // The claim is made under the lock, so that `reclaim` finds the item counted.
        let mut state = self.state.locked();
        if handover.claim() {
            state.crashed += 1;
            state.abandoned += 1;
            self.finish_if_over(&mut state);
        }
    }

    /// Begins a worker's release of an item. Unless the item was written off, the queue does not
    /// finish before the caller has settled it.
    fn reclaim(&self, handover: &Handover<T>) -> Custody {
        if handover.claim() {
            return Custody::Held;
        }

        let mut state = self.state.locked();
        if state.is_over() {
            return Custody::WrittenOff;
        }
        state.abandoned -= 1;
        Custody::Abandoned
    }

    /// Records that a worker has dropped an item that it had begun, or that is dropped too often.
    fn crashed(self: &Arc<Self>, mut item: Item<T>, worker: Option<Worker>, custody: Custody) {
        let new_crashes = u64::from(custody != Custody::Abandoned);
        if item.attempt < self.attempts {
            item.attempt += 1;
            item.crashed_with = worker;
            return self.settle(|state| {
                state.crashed += new_crashes;
                state.redelivered += 1;
                state.items.push_back(item);
            });
        }

        {
            let mut state = self.state.locked();
            state.crashed += new_crashes;
            state.lost += 1;
        }
        self.report_lost(item);
        attendance::note_lost_item();

        // The item is held until now, so that the queue does not finish before the callback.
        self.settle(|_| {});
    }

    /// Passes a lost item to the callback.
    fn report_lost(&self, item: Item<T>) {
        // This can run during unwinding, so a second panic must not escape.
        let told = crate::failure::panics::contain(|| match &self.on_lost {
            Some(on_lost) => on_lost(item.value),
            None => drop(item),
        });
        if told.is_err() {
            tracing::error!("the callback for lost work panicked");
        }
    }

    fn finish_if_over(&self, state: &mut State<T>) {
        // An abandoned handler may never return, so the queue does not wait for its item alone.
        if state.is_closed && state.items.is_empty() && state.held == state.abandoned {
            state.lost += state.abandoned as u64;
            state.held = 0;
            state.abandoned = 0;
        }

        if state.is_over() {
            self.available.notify_waiters();
            self.over.notify_waiters();
        }
    }
}

/// Selects the longest-waiting worker, but avoids `crashed_with` if another worker is waiting.
fn choose<P>(pulls: &InsertionMap<WorkerId, P>, crashed_with: Option<Worker>) -> Option<WorkerId> {
    let another = pulls
        .keys()
        .find(|worker| Some(Worker::Actor(*worker)) != crashed_with);
    another.or_else(|| pulls.keys().next())
}

impl<T> Clone for WorkQueue<T> {
    fn clone(&self) -> Self {
        Self {
            inner: self.inner.clone(),
        }
    }
}

impl<T: Send + 'static> fmt::Debug for WorkQueue<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("WorkQueue").field(&self.counts()).finish()
    }
}
