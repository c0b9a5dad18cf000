//! The message queue of one actor: many senders, one consumer.
//!
//! [`Queue`] selects the implementation that the configuration requires, together with the
//! [`Signal`] that wakes the consumer. Senders call the queue directly. The receiving side holds
//! the [`Consumer`] for one poll.
//!
//! Every message that is rejected or displaced is returned to the caller. The queue drops messages
//! only when it is dropped itself.

use std::collections::VecDeque;
use std::task::{Poll, Waker};

use super::config::QueueConfig;
use super::fifo::{Denied, Fifo, FifoConsumer};
use super::locked::{Locked, LockedConsumer};
use super::policy::{MailboxLoad, OnFull, Overflow, Policy};
use super::reserved::Precedence;
use super::signal::Signal;
use super::wait::{WaitKey, Watchable};

/// A message was queued.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Pushed<T> {
    Queued,
    /// The messages that were displaced to make room, oldest first.
    Displaced(Vec<T>),
}

/// A message was not queued, and why.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Rejected<T> {
    /// The queue is full or other senders are waiting. The sender may call
    /// [`join_wait`](Queue::join_wait).
    Full(T),
    /// The queue is full, and the policy does not let senders wait.
    Refused(T),
    /// The queue is full, and the policy drops new messages. The caller records a dead letter.
    Dropped(T),
    /// The message exceeds the mailbox's weight limit and can never be queued.
    TooHeavy(T),
    /// The queue is closed.
    Closed(T),
}

/// Why [`Queue::push_all`] stopped: [`Rejected`] without the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    Full,
    Refused,
    Dropped,
    TooHeavy,
    Closed,
}

impl Stop {
    fn of(denied: Denied, overflow: Overflow) -> Stop {
        match denied {
            Denied::Closed => Stop::Closed,
            Denied::Full => match overflow.decision() {
                OnFull::Wait | OnFull::DropOldest => Stop::Full,
                OnFull::Refuse => Stop::Refused,
                OnFull::DropNewest => Stop::Dropped,
            },
        }
    }

    pub(crate) fn with<T>(self, value: T) -> Rejected<T> {
        match self {
            Stop::Full => Rejected::Full(value),
            Stop::Refused => Rejected::Refused(value),
            Stop::Dropped => Rejected::Dropped(value),
            Stop::TooHeavy => Rejected::TooHeavy(value),
            Stop::Closed => Rejected::Closed(value),
        }
    }

    pub(crate) fn split<T>(rejected: Rejected<T>) -> (Stop, T) {
        match rejected {
            Rejected::Full(value) => (Stop::Full, value),
            Rejected::Refused(value) => (Stop::Refused, value),
            Rejected::Dropped(value) => (Stop::Dropped, value),
            Rejected::TooHeavy(value) => (Stop::TooHeavy, value),
            Rejected::Closed(value) => (Stop::Closed, value),
        }
    }
}

/// The result of [`Queue::push_all`].
#[derive(Debug)]
#[allow(dead_code, reason = "read by tests so far")]
pub(crate) struct Batch<T> {
    pub(crate) pushed: usize,
    /// The queued messages that were displaced, oldest first.
    pub(crate) displaced: Vec<T>,
    /// Why the first of the remaining messages was not queued; `None` if none remains.
    pub(crate) stop: Option<Stop>,
}

/// The result of [`Queue::join_wait`].
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Joined {
    /// Capacity had become free, and the message was queued.
    Queued,
    /// The sender is waiting. It must call [`poll_wait`](Queue::poll_wait) until that is ready, or
    /// [`cancel_wait`](Queue::cancel_wait).
    Waiting(WaitKey),
}

/// See the [module](self).
pub(crate) struct Queue<T> {
    kind: Kind<T>,
}

enum Kind<T> {
    /// Bounded by count or not at all, for policies that leave queued messages alone.
    Fifo { fifo: Fifo<T>, overflow: Overflow },
    /// Everything else. Boxed, because it is larger and rarer.
    Locked(Box<Locked<T>>),
}

impl<T> Queue<T> {
    pub(crate) fn new(config: QueueConfig<T>) -> Self {
        let kind = match (&config.policy, &config.weigher) {
            (&Policy::BuiltIn(overflow), None)
                if overflow != Overflow::DropOldest && config.accessors.on_send.is_none() =>
            {
                Kind::Fifo {
                    fifo: Fifo::new(config.capacity),
                    overflow,
                }
            }
            _ => Kind::Locked(Box::new(Locked::new(config))),
        };
        Self { kind }
    }

    // Senders, from any thread.

    /// Queues a message and wakes the consumer, if there is capacity and no sender is waiting.
    #[inline(always)]
    pub(crate) fn try_push(&self, value: T) -> Result<Pushed<T>, Rejected<T>> {
        match &self.kind {
            Kind::Fifo { fifo, overflow } => match fifo.try_push(value) {
                Ok(()) => Ok(Pushed::Queued),
                Err((denied, value)) => Err(Stop::of(denied, *overflow).with(value)),
            },
            Kind::Locked(locked) => rarely(locked).try_push(apart(value)),
        }
    }

    /// Like [`try_push`](Self::try_push), but a shedding or fair queue displaces nothing, and does
    /// not count a returned message as refused.
    pub(crate) fn probe(&self, value: T) -> Result<Pushed<T>, Rejected<T>> {
        match &self.kind {
            Kind::Fifo { .. } => self.try_push(value),
            Kind::Locked(locked) => locked.probe(value),
        }
    }

    /// Queues a message whose slot was reserved elsewhere, ignoring the capacity and the wait list.
    /// Returns the message if the queue is closed.
    pub(crate) fn force_push(&self, value: T) -> Result<(), T> {
        self.push_reserved(value, Precedence::InRounds)
    }

    /// Like [`force_push`](Self::force_push), but a queue that does not serve in arrival order
    /// serves this message before all others.
    pub(crate) fn force_push_urgent(&self, value: T) -> Result<(), T> {
        self.push_reserved(value, Precedence::Urgent)
    }

    fn push_reserved(&self, value: T, precedence: Precedence) -> Result<(), T> {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.force_push(value),
            Kind::Locked(locked) => locked.force_push(value, precedence),
        }
    }

    /// Queues a message beyond the capacity and ahead of the waiting senders.
    /// Returns [`Rejected::Full`] if the [overdraft](MailboxLoad::can_overdraw) is used up.
    pub(crate) fn overdraw(&self, value: T) -> Result<(), Rejected<T>> {
        match &self.kind {
            // Concurrent callers can each exceed the limit by one message.
            Kind::Fifo { .. } if !self.load().can_overdraw() => Err(Rejected::Full(value)),
            Kind::Fifo { fifo, .. } => fifo.force_push(value).map_err(Rejected::Closed),
            Kind::Locked(locked) => locked.overdraw(value),
        }
    }

    /// Queues messages from the front as long as there is room; those that remain in `values` were
    /// not queued. Other senders' messages may come between them.
    pub(crate) fn push_all(&self, values: &mut VecDeque<T>) -> Batch<T> {
        match &self.kind {
            Kind::Fifo { fifo, overflow } => {
                let (pushed, denied) = fifo.push_all(values);
                let stop = denied.map(|denied| Stop::of(denied, *overflow));
                Batch {
                    pushed,
                    displaced: Vec::new(),
                    stop,
                }
            }
            Kind::Locked(locked) => locked.push_all(values),
        }
    }

    /// Returns the length of a batch that would fit now, up to `wanted`. It is 0 unless the queue is a
    /// plain FIFO, because the others decide about each message separately.
    pub(crate) fn batch_len_max(&self, wanted: usize) -> usize {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.free_slots(wanted),
            Kind::Locked(_) => 0,
        }
    }

    /// Queues as many messages from the front as fit, if the queue is a plain FIFO. The caller must
    /// [push](Self::try_push) the remaining ones individually.
    pub(crate) fn push_many<U: Into<T>>(&self, values: &mut VecDeque<U>) {
        if let Kind::Fifo { fifo, .. } = &self.kind {
            fifo.push_all(values);
        }
    }

    /// Joins the wait list after [`Rejected::Full`], or queues the message if capacity has become
    /// free.
    pub(crate) fn join_wait(&self, value: T, waker: &Waker) -> Result<Joined, Rejected<T>> {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.join_wait(value, waker).map_err(Rejected::Closed),
            Kind::Locked(locked) => locked.join_wait(value, waker),
        }
    }

    /// Polls a waiting send. Returns `Ok` once the message is queued, or `Err` with the message if
    /// the queue was closed. Either result invalidates the key.
    pub(crate) fn poll_wait(&self, key: &WaitKey, waker: &Waker) -> Poll<Result<(), T>> {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.poll_wait(key, waker),
            Kind::Locked(locked) => locked.poll_wait(key, waker),
        }
    }

    /// Leaves the wait list. Returns the message, or `None` if it was already queued.
    pub(crate) fn cancel_wait(&self, key: &WaitKey) -> Option<T> {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.cancel_wait(key),
            Kind::Locked(locked) => locked.cancel_wait(key),
        }
    }

    /// Moves as many waiting messages into the queue as fit. The consumer does that only in batches
    /// and before it pauses, so senders can be waiting while there is free capacity.
    pub(crate) fn serve_waiters(&self) {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.serve_waiters(),
            Kind::Locked(locked) => locked.serve_waiters(),
        }
    }

    /// Calls `act` with the wait list, for code that observes the waiting senders. `act` must not
    /// block.
    pub(crate) fn with_line<R>(&self, act: impl FnOnce(&mut dyn Watchable) -> R) -> R {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.with_line(act),
            Kind::Locked(locked) => locked.with_line(act),
        }
    }

    // Lifecycle, from any thread.

    /// Closes the queue, so that every push that starts after this call fails. Queued messages
    /// remain for the consumer, and waiting senders get their messages back. Does not wake the
    /// consumer.
    pub(crate) fn close(&self) {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.close(),
            Kind::Locked(locked) => locked.close(),
        }
    }

    /// Accepts messages again.
    pub(crate) fn reopen(&self) {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.reopen(),
            Kind::Locked(locked) => locked.reopen(),
        }
    }

    pub(crate) fn is_closed(&self) -> bool {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.is_closed(),
            Kind::Locked(locked) => locked.is_closed(),
        }
    }

    /// Returns the number of queued messages, which may be stale under concurrent use.
    pub(crate) fn len(&self) -> usize {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.len(),
            Kind::Locked(locked) => locked.len(),
        }
    }

    /// Returns whether the consumer has parked, and no message has been sent since.
    pub(crate) fn is_parked(&self) -> bool {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.is_parked(),
            Kind::Locked(locked) => locked.is_parked(),
        }
    }

    /// Returns the limit on the total weight of the queued messages.
    pub(crate) fn weight_bytes_max(&self) -> usize {
        match &self.kind {
            Kind::Fifo { .. } => usize::MAX,
            Kind::Locked(locked) => locked.weight_bytes_max(),
        }
    }

    /// Returns whether a message in a [reserved slot](Self::force_push) can overtake others.
    pub(crate) fn serves_reserved_first(&self) -> bool {
        match &self.kind {
            Kind::Fifo { .. } => false,
            Kind::Locked(locked) => locked.serves_reserved_first(),
        }
    }

    /// Returns whether this is a shedding or fair queue, at which no sender waits.
    pub(crate) fn sheds_load(&self) -> bool {
        matches!(&self.kind, Kind::Locked(locked) if locked.sheds_load())
    }

    /// Whether nothing is queued. It can have changed when this returns.
    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns whether [`Consumer::trim`] could free memory.
    #[inline]
    pub(crate) fn holds_memory(&self) -> bool {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.holds_memory(),
            Kind::Locked(locked) => locked.holds_memory(),
        }
    }

    /// Returns the fill level, and the counts of refused and shed messages.
    pub(crate) fn load(&self) -> MailboxLoad {
        match &self.kind {
            Kind::Fifo { fifo, .. } => MailboxLoad::of_plain(fifo.len(), fifo.capacity()),
            Kind::Locked(locked) => locked.current_load(),
        }
    }

    /// Prefetches the next message for the consumer.
    #[inline(always)]
    pub(crate) fn prefetch_next(&self) {
        if let Kind::Fifo { fifo, .. } = &self.kind {
            fifo.prefetch_next();
        }
    }

    #[inline]
    pub(crate) fn signal(&self) -> &Signal {
        match &self.kind {
            Kind::Fifo { fifo, .. } => fifo.signal(),
            Kind::Locked(locked) => rarely(locked).signal(),
        }
    }

    /// Claims the consumer role until the result is dropped. Returns `None` if it is already
    /// claimed.
    ///
    /// Each consumer sees the effects of the previous one. The caller need not be the actor: for
    /// example, it may [`trim`](Consumer::trim) the queue of an idle actor.
    pub(crate) fn consume(&self) -> Option<Consumer<'_, T>> {
        let kind = match &self.kind {
            Kind::Fifo { fifo, .. } => ConsumerKind::Fifo(fifo.consume()?),
            Kind::Locked(locked) => ConsumerKind::Locked(locked.consume()?),
        };
        Some(Consumer { kind })
    }
}

/// The right to take messages out. There is at most one for each queue.
pub(crate) struct Consumer<'a, T> {
    kind: ConsumerKind<'a, T>,
}

enum ConsumerKind<'a, T> {
    Fifo(FifoConsumer<'a, T>),
    Locked(LockedConsumer<'a, T>),
    /// The claim has been released.
    Vacant,
}

impl<'a, T> Consumer<'a, T> {
    /// Releases the claim, so that another caller can [`consume`](Queue::consume). Until
    /// [`resume`](Self::resume) is called, this consumer returns no messages.
    pub(crate) fn vacate(&mut self) {
        self.kind = ConsumerKind::Vacant;
    }

    pub(crate) fn is_vacant(&self) -> bool {
        matches!(self.kind, ConsumerKind::Vacant)
    }

    /// Claims the queue again. Panics if another consumer holds the claim.
    pub(crate) fn resume(&mut self, queue: &'a Queue<T>) {
        *self = queue
            .consume()
            .expect("only an abandoned run loop is replaced as the consumer");
    }
}

impl<T> Consumer<'_, T> {
    /// Calls `look` on the next message, which it may modify. The message remains for
    /// [`pop`](Self::pop), unless `look` panics, which drops it. Returns `None` if the queue is
    /// empty.
    #[inline(always)]
    pub(crate) fn look<R>(&mut self, look: impl FnOnce(&mut T) -> R) -> Option<R> {
        match &mut self.kind {
            ConsumerKind::Fifo(consumer) => consumer.look(look),
            ConsumerKind::Locked(consumer) => rarely(consumer).look(apart(look)),
            ConsumerKind::Vacant => rarely(None),
        }
    }

    /// Like [`look`](Self::look), but returns `None` for a queue that would have to select the
    /// message and release its capacity.
    pub(crate) fn look_in_place<R>(&mut self, look: impl FnOnce(&mut T) -> R) -> Option<R> {
        match &mut self.kind {
            ConsumerKind::Fifo(consumer) => consumer.look(look),
            ConsumerKind::Locked(_) | ConsumerKind::Vacant => None,
        }
    }

    /// Calls `look` on the message after the next one, if that is cheap.
    #[inline(always)]
    pub(crate) fn look_ahead(&self, look: impl FnOnce(&T)) {
        if let ConsumerKind::Fifo(consumer) = &self.kind {
            consumer.look_ahead(look);
        }
    }

    /// Removes the next message, or returns `None` if the queue is empty. Waits for a sender that
    /// is in the middle of a push.
    #[inline(always)]
    pub(crate) fn pop(&mut self) -> Option<T> {
        match &mut self.kind {
            ConsumerKind::Fifo(consumer) => consumer.pop(),
            ConsumerKind::Locked(consumer) => consumer.pop(),
            ConsumerKind::Vacant => None,
        }
    }

    /// Removes the message that [`look`](Self::look) has seen, with a single move from its slot to
    /// the caller.
    #[inline(always)]
    #[allow(unsafe_code)]
    pub(crate) fn take(&mut self) -> T {
        let at = match &mut self.kind {
            ConsumerKind::Fifo(consumer) => consumer.pass(),
            ConsumerKind::Locked(consumer) => rarely(consumer).pass(),
            ConsumerKind::Vacant => rarely(None),
        };
        match at {
            // SAFETY: `pass` has transferred the initialized message to this caller, which reads it
            // once before its slot can be reused.
            Some(at) => unsafe { at.read() },
            None => unreachable!("the inspected message is still in the queue"),
        }
    }

    /// Publishes all free capacity and serves waiting senders. Called before the consumer pauses
    /// with messages still queued.
    pub(crate) fn publish(&mut self) {
        match &mut self.kind {
            ConsumerKind::Fifo(consumer) => consumer.publish(),
            ConsumerKind::Locked(consumer) => consumer.publish(),
            ConsumerKind::Vacant => {}
        }
    }

    /// Publishes the free capacity and tries to park. Returns `true` if the queue is empty and the
    /// next message will wake the registered waker, so the caller may return `Pending`. On `false`,
    /// the caller must continue to consume.
    #[inline(always)]
    pub(crate) fn park(&mut self) -> bool {
        match &mut self.kind {
            ConsumerKind::Fifo(consumer) => consumer.park(),
            ConsumerKind::Locked(consumer) => rarely(consumer).park(),
            ConsumerKind::Vacant => rarely(false),
        }
    }

    /// Marks the consumer as running after [`park`](Self::park), so that senders skip the wake-up.
    /// The sender that woke the consumer may already have done this.
    #[inline]
    pub(crate) fn unpark(&mut self) {
        match &mut self.kind {
            ConsumerKind::Locked(consumer) => rarely(consumer).unpark(),
            ConsumerKind::Fifo(_) | ConsumerKind::Vacant => {}
        }
    }

    /// Frees the queue's memory if it is empty. The next message allocates again, so this is meant
    /// for an actor that has been idle for a while. Parking alone keeps one block.
    pub(crate) fn trim(&mut self) {
        match &mut self.kind {
            ConsumerKind::Fifo(consumer) => consumer.trim(),
            ConsumerKind::Locked(consumer) => consumer.trim(),
            ConsumerKind::Vacant => {}
        }
    }
}

/// Moves the value to a separate stack location.
///
/// A value that is passed by address to a non-inlined call must be in memory on every path. Moving
/// it first on the rare path lets the common path keep it in registers, which saves two copies.
#[inline(always)]
pub(super) fn apart<T>(value: T) -> T {
    let mut held = Some(value);
    held.take().expect("it was just inserted")
}

/// Returns the value and marks the current path as cold, so the common path needs no jump.
#[inline(always)]
fn rarely<T>(value: T) -> T {
    std::hint::cold_path();
    value
}

pub(super) fn wake_all(wakers: impl IntoIterator<Item = Waker>) {
    for waker in wakers {
        waker.wake();
    }
}
