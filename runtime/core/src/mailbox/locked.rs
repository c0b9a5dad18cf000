//! The lock-based queue, for policies that the lock-free FIFO cannot implement.
//!
//! It supports dropping the oldest message, weight limits, custom policies, shedding by waiting
//! time and fairness by key. Each send and each receive takes the lock once. Its
//! [`QueueDiscipline`] decides the order of messages and which ones are displaced.
//!
//! # Rules
//!
//! * All state is under one lock. Foreign code (policy, weighing, wakers, drops of messages) never
//!   runs under it.
//! * Messages pushed by [`force_push`](Locked::force_push) sit in slots reserved elsewhere: they
//!   count neither against capacity nor weight, and are never displaced.
//! * While senders are waiting, other senders are refused or join the end of the wait list.
//! * Waiting senders are served when half the capacity is free, or when the consumer pauses. With a
//!   shedding discipline, senders never wait.
//! * A shed message is marked with the reason. It is returned by [`pop`](LockedConsumer::pop), or
//!   by the push that displaced it.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hasher};
use std::ptr::NonNull;
use std::task::{Poll, Waker};
use std::time::Instant;

use slab::Slab;

use super::claim::{Claim, Claimed};
use super::config::{Accessors, KeyOf, QueueConfig, Weigher};
use super::discipline::{
    Admission, ArrivalQueue, Dequeued, QueueDiscipline, Shortage, Tag, Weighed,
};
use super::fair::FairQueue;
use super::peek_slot::PeekSlot;
use super::policy::{ByClass, MailboxLoad, OnFull, Policy};
use super::queue::{Batch, Joined, Pushed, Rejected, Stop, wake_all};
use super::reserved::Precedence;
use super::signal::Signal;
use super::sync::atomic::{AtomicBool, Ordering::*};
use super::sync::{Mutex, lock};
use super::wait::{WaitKey, WaitList, Watchable};

/// See the [module](self).
pub(super) struct Locked<T> {
    signal: Signal,
    /// Whether the consumer is parked, or is about to check whether it can park.
    parked: AtomicBool,
    claim: Claim,
    capacity: usize,
    policy: Policy,
    weigher: Option<Weigher<T>>,
    key_of: Option<KeyOf<T>>,
    accessors: Accessors<T>,
    state: Mutex<State<T>>,
    /// The next message, if the consumer has peeked at it.
    next: PeekSlot<T>,
}

/// Whether a shedding or fair queue is the last one to which a message is offered.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Offer {
    Final,
    /// The sender may still deliver the message elsewhere. It therefore displaces no other message,
    /// and does not count as refused.
    Probe,
}

struct State<T> {
    messages: Slab<T>,
    /// The order of the `messages`.
    queue: QueueDiscipline,
    /// How many messages are not in a reserved slot.
    ordinary: usize,
    /// The total weight of the queued messages.
    weight_bytes: usize,
    closed: bool,
    waiters: WaitList<Weighed<T>>,
    refused: ByClass,
    shed: ByClass,
}

impl<T> Locked<T> {
    pub(super) fn holds_memory(&self) -> bool {
        lock(&self.state).messages.capacity() > 0
    }

    pub(super) fn new(config: QueueConfig<T>) -> Self {
        let QueueConfig {
            capacity,
            policy,
            weigher,
            key_of,
            accessors,
        } = config;
        let queue = match policy {
            Policy::BuiltIn(_) | Policy::Custom(_) => QueueDiscipline::Arrival(ArrivalQueue::new()),
            Policy::Shed(shedding) => shedding.queue(),
            Policy::Fair => {
                let weight_bytes_max = weigher.as_ref().map(|weigher| weigher.weight_bytes_max);
                QueueDiscipline::Fair(FairQueue::new(weight_bytes_max))
            }
        };

        let state = State {
            messages: Slab::new(),
            queue,
            ordinary: 0,
            weight_bytes: 0,
            closed: false,
            waiters: WaitList::new(),
            refused: ByClass::default(),
            shed: ByClass::default(),
        };

        Self {
            signal: Signal::new(),
            parked: AtomicBool::new(false),
            claim: Claim::new(),
            capacity,
            policy,
            weigher,
            key_of,
            accessors,
            state: Mutex::new(state),
            next: PeekSlot::new(),
        }
    }

    pub(super) fn signal(&self) -> &Signal {
        &self.signal
    }

    /// Wakes the consumer if it is parked. Called after a message was pushed under the lock.
    fn notify(&self) {
        if self.parked.load(Relaxed) && self.parked.swap(false, AcqRel) {
            self.signal.wake();
        }
    }

    // Senders.

    pub(super) fn try_push(&self, value: T) -> Result<Pushed<T>, Rejected<T>> {
        self.offer(value, Offer::Final)
    }

    pub(super) fn probe(&self, value: T) -> Result<Pushed<T>, Rejected<T>> {
        self.offer(value, Offer::Probe)
    }

    fn offer(&self, mut value: T, offer: Offer) -> Result<Pushed<T>, Rejected<T>> {
        if let Some(on_send) = self.accessors.on_send {
            on_send(&mut value);
        }
        let pushed = self.push_if_room(value, offer)?;
        self.notify();
        Ok(pushed)
    }

    /// Queues the message if it fits and no sender is waiting. Otherwise applies the overflow
    /// policy, which may displace queued messages. The caller must wake the consumer.
    fn push_if_room(&self, value: T, offer: Offer) -> Result<Pushed<T>, Rejected<T>> {
        let message = self.weighed(value)?;
        // `None` means that a custom policy has not been called yet. It is called at most once.
        let mut decided = match &self.policy {
            Policy::BuiltIn(overflow) => Some(overflow.decision()),
            Policy::Custom(_) => None,
            Policy::Shed(_) | Policy::Fair => return self.push_if_others_give_way(message, offer),
        };

        loop {
            let mut state = lock(&self.state);
            if state.closed {
                return Err(Rejected::Closed(message.value));
            }
            if state.waiters.is_empty() && self.fits(&state, message.weight_bytes) {
                state.push(message, Tag::Plain);
                return Ok(Pushed::Queued);
            }

            // A custom policy is the user's code, so it runs unlocked. The checks above are then
            // repeated.
            let decision = match (decided, &self.policy) {
                (None, Policy::Custom(policy)) => {
                    let load = self.load(&state);
                    drop(state);
                    decided = Some(policy.on_full(&load));
                    continue;
                }
                // Only a custom policy starts as `None`, so the fallback is never used.
                (decided, _) => decided.unwrap_or(OnFull::Refuse),
            };

            // After `Full`, the sender may join the wait list. `DropOldest` also ends that way if
            // senders are waiting, because a new message must not overtake them.
            return match decision {
                OnFull::DropOldest if state.waiters.is_empty() => {
                    let displaced = self.displace(&mut state, Tag::Plain, message.weight_bytes);
                    state.push(message, Tag::Plain);
                    drop(state);
                    Ok(Pushed::Displaced(displaced))
                }
                OnFull::Wait | OnFull::DropOldest => Err(Rejected::Full(message.value)),
                OnFull::Refuse => Err(Rejected::Refused(message.value)),
                OnFull::DropNewest => Err(Rejected::Dropped(message.value)),
            };
        }
    }

    /// Pushes into a shedding or fair queue, which may refuse the message or displace others.
    fn push_if_others_give_way(
        &self,
        message: Weighed<T>,
        offer: Offer,
    ) -> Result<Pushed<T>, Rejected<T>> {
        // The tag is the arrival time and criticality, or the hash of the fairness key. The key
        // function is the user's code, so it runs before the lock is taken.
        let tag = self.tag(&message.value);
        let criticality = (self.accessors.criticality_of)(&message.value);
        let mut state = lock(&self.state);
        if state.closed {
            return Err(Rejected::Closed(message.value));
        }

        // Decide before displacing anything, so that no message is lost for one that is then
        // refused.
        let shortage = self.shortage(&state, message.weight_bytes);
        let could_have_room = match state.queue.admission(tag, message.weight_bytes, shortage) {
            // The discipline refuses the new message, even if there is capacity.
            Admission::Newcomer => false,
            Admission::Others { .. } if shortage.is_none() => true,
            Admission::Others { .. } if offer == Offer::Probe => false,
            // At most `count` messages of this total weight may be displaced. The new message must
            // fit by count and by weight once they are gone.
            Admission::Others {
                count,
                weight_bytes,
            } => {
                let free_bytes = self.weight_bytes_max() - state.weight_bytes;
                state.ordinary.saturating_sub(count) < self.capacity
                    && message.weight_bytes <= free_bytes.saturating_add(weight_bytes)
            }
        };
        if !could_have_room {
            if offer == Offer::Final {
                state.refused.add(criticality);
            }
            drop(state);
            return Err(Rejected::Refused(message.value));
        }

        let mut displaced = self.displace(&mut state, tag, message.weight_bytes);
        for value in &mut displaced {
            state.shed.add((self.accessors.criticality_of)(value));
        }
        state.push(message, tag);
        drop(state);

        if displaced.is_empty() {
            return Ok(Pushed::Queued);
        }
        // The mark gives each dead letter the policy's reason, instead of `DroppedOldest`.
        for value in &mut displaced {
            self.mark_discarded(value);
        }
        Ok(Pushed::Displaced(displaced))
    }

    /// Marks a message as discarded, with the policy's reason.
    fn mark_discarded(&self, value: &mut T) {
        (self.accessors.mark_discarded)(value, self.policy.discard_reason());
    }

    fn tag(&self, value: &T) -> Tag {
        match (&self.policy, &self.key_of) {
            (Policy::Shed(_), _) => {
                let criticality = (self.accessors.criticality_of)(value);
                Tag::Stamped((self.accessors.now)(), criticality)
            }
            (Policy::Fair, Some(key_of)) => {
                let mut hasher = DefaultHasher::new();
                key_of(value, &mut hasher);
                Tag::Keyed(hasher.finish())
            }
            _ => Tag::Plain,
        }
    }

    pub(super) fn force_push(&self, value: T, precedence: Precedence) -> Result<(), T> {
        {
            let mut state = lock(&self.state);
            if state.closed {
                return Err(value);
            }
            let slot = state.messages.insert(value);
            state.queue.push_reserved(slot, precedence);
        }
        self.notify();
        Ok(())
    }

    pub(super) fn overdraw(&self, value: T) -> Result<(), Rejected<T>> {
        let message = self.weighed(value)?;
        {
            let mut state = lock(&self.state);
            if state.closed {
                return Err(Rejected::Closed(message.value));
            }
            if !self.load(&state).can_overdraw() {
                return Err(Rejected::Full(message.value));
            }
            state.push(message, Tag::Plain);
        }
        self.notify();
        Ok(())
    }

    pub(super) fn push_all(&self, values: &mut VecDeque<T>) -> Batch<T> {
        let mut batch = Batch {
            pushed: 0,
            displaced: Vec::new(),
            stop: None,
        };
        while let Some(value) = values.pop_front() {
            let (stop, value) = match self.try_push(value) {
                Ok(pushed) => {
                    batch.pushed += 1;
                    if let Pushed::Displaced(displaced) = pushed {
                        batch.displaced.extend(displaced);
                    }
                    continue;
                }
                Err(rejected) => Stop::split(rejected),
            };
            values.push_front(value);
            batch.stop = Some(stop);
            break;
        }
        batch
    }

    /// Joins the wait list, or queues the message if capacity has become free. Does not call the
    /// policy again.
    pub(super) fn join_wait(&self, value: T, waker: &Waker) -> Result<Joined, Rejected<T>> {
        let message = self.weighed(value)?;
        {
            let mut state = lock(&self.state);
            if state.closed {
                return Err(Rejected::Closed(message.value));
            }
            if !state.waiters.is_empty() || !self.fits(&state, message.weight_bytes) {
                return Ok(Joined::Waiting(state.waiters.join(message, waker)));
            }
            state.push(message, Tag::Plain);
        }
        self.notify();
        Ok(Joined::Queued)
    }

    pub(super) fn poll_wait(&self, key: &WaitKey, waker: &Waker) -> Poll<Result<(), T>> {
        let (poll, _replaced) = lock(&self.state).waiters.poll(key, waker);
        poll.map_err(|message| message.value)
    }

    pub(super) fn serve_waiters(&self) {
        let wakers = self.serve_in(&mut lock(&self.state));
        if !wakers.is_empty() {
            self.notify();
            wake_all(wakers);
        }
    }

    pub(super) fn cancel_wait(&self, key: &WaitKey) -> Option<T> {
        let ((message, _waker), wakers) = {
            let mut state = lock(&self.state);
            let cancelled = state.waiters.cancel(key)?;
            // A heavy message may have held up lighter ones behind it.
            (cancelled, self.serve_in(&mut state))
        };
        if !wakers.is_empty() {
            self.notify();
            wake_all(wakers);
        }
        Some(message.value)
    }

    pub(super) fn with_line<R>(&self, act: impl FnOnce(&mut dyn Watchable) -> R) -> R {
        act(&mut lock(&self.state).waiters)
    }

    // Lifecycle.

    pub(super) fn close(&self) {
        let wakers = {
            let mut state = lock(&self.state);
            state.closed = true;
            state.waiters.return_all()
        };
        wake_all(wakers);
    }

    pub(super) fn reopen(&self) {
        lock(&self.state).closed = false;
    }

    pub(super) fn is_closed(&self) -> bool {
        lock(&self.state).closed
    }

    pub(super) fn len(&self) -> usize {
        lock(&self.state).queue.len()
    }

    pub(super) fn is_parked(&self) -> bool {
        self.parked.load(Relaxed)
    }

    pub(super) fn sheds_load(&self) -> bool {
        matches!(self.policy, Policy::Shed(_) | Policy::Fair)
    }

    pub(super) fn serves_reserved_first(&self) -> bool {
        match lock(&self.state).queue {
            QueueDiscipline::Arrival(_) | QueueDiscipline::Codel(_) => false,
            QueueDiscipline::Adaptive(_) | QueueDiscipline::Fair(_) => true,
        }
    }

    pub(super) fn consume(&self) -> Option<LockedConsumer<'_, T>> {
        let claimed = self.claim.take()?;
        Some(LockedConsumer {
            locked: self,
            _claimed: claimed,
        })
    }

    // Decisions.

    fn weighed(&self, value: T) -> Result<Weighed<T>, Rejected<T>> {
        let Some(weigher) = &self.weigher else {
            return Ok(Weighed {
                value,
                weight_bytes: 0,
            });
        };
        let weight_bytes = (weigher.weigh)(&value);
        if weight_bytes > weigher.weight_bytes_max {
            return Err(Rejected::TooHeavy(value));
        }
        Ok(Weighed {
            value,
            weight_bytes,
        })
    }

    pub(super) fn weight_bytes_max(&self) -> usize {
        self.weigher
            .as_ref()
            .map_or(usize::MAX, |weigher| weigher.weight_bytes_max)
    }

    fn fits(&self, state: &State<T>, weight_bytes: usize) -> bool {
        self.shortage(state, weight_bytes).is_none()
    }

    fn shortage(&self, state: &State<T>, weight_bytes: usize) -> Option<Shortage> {
        // After an overdraft, the queue can weigh more than its limit.
        let free_bytes = self.weight_bytes_max().checked_sub(state.weight_bytes);
        if free_bytes.is_none_or(|free| weight_bytes > free) {
            return Some(Shortage::Bytes);
        }
        (state.ordinary >= self.capacity).then_some(Shortage::Slot)
    }

    /// Returns whether at least half the capacity is free, by count and by weight. This threshold
    /// wakes senders in batches. An empty queue always meets it.
    fn half_free(&self, state: &State<T>) -> bool {
        state.ordinary <= self.capacity / 2 && state.weight_bytes <= self.weight_bytes_max() / 2
    }

    fn load(&self, state: &State<T>) -> MailboxLoad {
        MailboxLoad {
            len: state.ordinary,
            capacity: self.capacity,
            weight_bytes: state.weight_bytes,
            weight_bytes_max: self.weight_bytes_max(),
            senders_waiting: state.waiters.len(),
            oldest_waited: state
                .queue
                .oldest_since()
                .map(|since| (self.accessors.now)().saturating_duration_since(since)),
            refused: state.refused,
            shed: state.shed,
        }
    }

    pub(super) fn current_load(&self) -> MailboxLoad {
        self.load(&lock(&self.state))
    }

    /// Removes messages until the new one fits, or until the discipline displaces no more.
    fn displace(&self, state: &mut State<T>, tag: Tag, weight_bytes: usize) -> Vec<T> {
        let mut displaced = Vec::new();
        while let Some(shortage) = self.shortage(state, weight_bytes)
            && let Some(message) = state.queue.displace_for(tag, shortage)
        {
            state.ordinary -= 1;
            state.weight_bytes -= message.weight_bytes;
            displaced.push(state.messages.remove(message.value));
        }
        displaced
    }

    /// Returns the current time if the discipline needs it.
    fn now(&self) -> Option<Instant> {
        matches!(self.policy, Policy::Shed(_)).then(self.accessors.now)
    }

    fn serve_in(&self, state: &mut State<T>) -> Vec<Waker> {
        let mut wakers = Vec::new();
        while let Some(next) = state.waiters.front()
            && self.fits(state, next.weight_bytes)
            && let Some(waiter) = state.waiters.pop_front()
        {
            state.push(waiter.value, Tag::Plain);
            wakers.push(waiter.waker);
        }
        wakers
    }
}

/// The consumer.
pub(super) struct LockedConsumer<'a, T> {
    locked: &'a Locked<T>,
    _claimed: Claimed<'a>,
}

// These methods are never inlined, because they share a `match` with the FIFO's hot path.
impl<T> LockedConsumer<'_, T> {
    /// Calls `look` on the next message, which remains the next. If `look` panics, the message is
    /// dropped.
    #[inline(never)]
    #[allow(unsafe_code)]
    pub(super) fn look<R>(&mut self, look: impl FnOnce(&mut T) -> R) -> Option<R> {
        let mut value = self.pop()?;
        let looked = look(&mut value);
        // SAFETY: A queue has one consumer at a time, and `&mut self` is that consumer. `pop` has
        // emptied the slot.
        unsafe { self.locked.next.put(value) };
        Some(looked)
    }

    /// Returns a pointer to the peeked message, which the caller then owns. The pointer is valid
    /// until the next `look`.
    #[inline(never)]
    #[allow(unsafe_code)]
    pub(super) fn pass(&mut self) -> Option<NonNull<T>> {
        // SAFETY: A queue has one consumer at a time, and `&mut self` is that consumer.
        unsafe { self.locked.next.pass() }
    }

    #[inline(never)]
    #[allow(unsafe_code)]
    pub(super) fn pop(&mut self) -> Option<T> {
        if let Some(at) = self.pass() {
            // SAFETY: `pass` has transferred the initialized message to this caller, which reads it
            // once before its slot can be reused.
            return Some(unsafe { at.read() });
        }
        let locked = self.locked;
        let now = locked.now();
        let (mut value, is_shed, wakers) = {
            let mut state = lock(&locked.state);
            let (value, is_shed) = state.pop(now)?;
            if is_shed {
                state.shed.add((locked.accessors.criticality_of)(&value));
            }
            let wakers = if locked.half_free(&state) {
                locked.serve_in(&mut state)
            } else {
                Vec::new()
            };
            (value, is_shed, wakers)
        };
        wake_all(wakers);
        if is_shed {
            locked.mark_discarded(&mut value);
        }
        Some(value)
    }

    /// Moves as many waiting messages into the queue as there is room for.
    #[inline(never)]
    pub(super) fn publish(&mut self) {
        let wakers = self.locked.serve_in(&mut lock(&self.locked.state));
        wake_all(wakers);
    }

    #[inline(never)]
    pub(super) fn park(&mut self) -> bool {
        self.publish();
        let Locked { parked, state, .. } = self.locked;
        let state = lock(state);
        let empty = state.queue.is_empty();
        // This happens under the lock, so any sender that pushes after this check sees the flag.
        parked.swap(empty, AcqRel);
        drop(state);
        empty
    }

    /// Clears the parked flag. A sender that misses this only causes a spurious wake-up.
    pub(super) fn unpark(&mut self) {
        let parked = &self.locked.parked;
        if parked.load(Relaxed) {
            parked.swap(false, AcqRel);
        }
    }

    pub(super) fn trim(&mut self) {
        let mut state = lock(&self.locked.state);
        if state.queue.is_empty() {
            state.queue.trim();
            state.messages = Slab::new();
        }
        state.waiters.trim();
    }
}

impl<T> State<T> {
    fn push(&mut self, message: Weighed<T>, tag: Tag) {
        self.ordinary += 1;
        self.weight_bytes += message.weight_bytes;
        let stored = Weighed {
            value: self.messages.insert(message.value),
            weight_bytes: message.weight_bytes,
        };
        self.queue.push(stored, tag);
    }

    /// The next message, and whether it is to be discarded.
    fn pop(&mut self, now: Option<Instant>) -> Option<(T, bool)> {
        let (message, is_shed) = match self.queue.pop(now)? {
            Dequeued::Served(message) => (message, false),
            Dequeued::Shed(message) => (message, true),
            Dequeued::Reserved(slot) => return Some((self.messages.remove(slot), false)),
        };
        self.ordinary -= 1;
        self.weight_bytes -= message.weight_bytes;
        Some((self.messages.remove(message.value), is_shed))
    }
}
