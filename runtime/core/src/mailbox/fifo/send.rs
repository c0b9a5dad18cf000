//! The sender side of the FIFO: reserving slots, writing them and waiting for capacity.

use std::collections::VecDeque;
use std::ptr::NonNull;
use std::task::{Poll, Waker};

use super::super::queue::{Joined, apart, wake_all};
use super::super::sync::atomic::Ordering::*;
use super::super::sync::{Backoff, dekker, lock};
use super::super::wait::{WaitKey, Watchable};
use super::block::{Block, SLOTS};
use super::position::{
    CLOSED, INSTALLING, NOBLOCK, ONE, PARKED, WAITERS, number, offset, position,
};
use super::{Denied, Fifo};

/// The conditions under which a send is admitted.
#[derive(Clone, Copy)]
pub(super) enum Entry {
    /// Requires free capacity and no waiting senders.
    Ordinary,
    /// Requires free capacity. The caller holds the wait list's lock.
    FromLine,
    /// Ignores the capacity, because the slot was reserved elsewhere, or because all queued
    /// messages are in such slots.
    Reserved,
}

/// `count` slots of `block`, from `first` on, that the holder must write.
pub(super) struct Reserved<T> {
    block: NonNull<Block<T>>,
    first: usize,
    count: usize,
    /// The number of the first message.
    number: u64,
    /// Whether the consumer is parked. If so, the holder must wake it after writing all slots.
    pub(super) wakes: bool,
}

impl<T> Reserved<T> {
    /// `tail` is the word before the reservation.
    #[inline(always)]
    fn new(block: NonNull<Block<T>>, tail: u64, count: usize) -> Self {
        Self {
            block,
            first: offset(position(tail)),
            count,
            number: number(position(tail)),
            wakes: tail & PARKED != 0,
        }
    }

    /// Writes a message into slot `index` of the reservation.
    ///
    /// # Safety
    ///
    /// `index` is less than the count, and has not been written yet.
    #[inline(always)]
    pub(super) unsafe fn write(&self, index: usize, value: T) {
        let number = self.number + index as u64;
        // SAFETY: the slot is reserved, and the caller writes it for the first time.
        unsafe { Block::write(self.block, self.first + index, number, value) }
    }
}

impl<T> Fifo<T> {
    #[inline(always)]
    pub(in crate::mailbox) fn try_push(&self, value: T) -> Result<(), (Denied, T)> {
        let wakes = match self.reserve_within_block() {
            Some(reserved) => {
                // SAFETY: This thread has reserved exactly one slot, and this is its only write.
                unsafe { reserved.write(0, value) };
                reserved.wakes
            }
            None => self.push(apart(value), Entry::Ordinary)?,
        };
        if wakes {
            self.signal.wake();
        }
        Ok(())
    }

    pub(in crate::mailbox) fn force_push(&self, value: T) -> Result<(), T> {
        let wakes = self
            .push(value, Entry::Reserved)
            .map_err(|(_closed, value)| value)?;
        if wakes {
            self.signal.wake();
        }
        Ok(())
    }

    /// Returns how many messages a sender could push now without waiting, up to `wanted`.
    pub(in crate::mailbox) fn free_slots(&self, wanted: usize) -> usize {
        let tail = self.tail.load(Acquire);
        if tail & (CLOSED | WAITERS) != 0 {
            return 0;
        }

        // As in `reserve`, the consumer's cache line is read only if `published` is not enough.
        let end = number(position(tail));
        let mut free = (self.published.load(SeqCst) + self.capacity).saturating_sub(end);
        if free < wanted as u64 {
            free = (number(self.head.load(Relaxed)) + self.capacity).saturating_sub(end);
        }
        free.min(wanted as u64) as usize
    }

    /// Pushes messages with one reservation per block. Returns how many were pushed, and the reason
    /// if some were not.
    ///
    /// The messages that were not pushed remain in `values`. This never joins the wait list.
    pub(in crate::mailbox) fn push_all<U: Into<T>>(
        &self,
        values: &mut VecDeque<U>,
    ) -> (usize, Option<Denied>) {
        let mut pushed = 0;
        let mut denied = None;
        let mut wakes = false;

        // A reservation ends with its block, so a long batch needs several.
        while !values.is_empty() {
            match self.reserve(values.len(), Entry::Ordinary) {
                Ok(reserved) => {
                    pushed += reserved.count;
                    wakes |= reserved.wakes;
                    for (index, value) in values.drain(..reserved.count).enumerate() {
                        // SAFETY: Each index of the reservation is written once. `reserve` returns
                        // at most one slot for each value, and the conversion only wraps a value,
                        // so no slot is left unwritten.
                        unsafe { reserved.write(index, value.into()) };
                    }
                }
                Err(reason) => {
                    denied = Some(reason);
                    break;
                }
            }
        }

        // The reservation that cleared PARKED owes the wake-up, even if a later one was denied.
        if wakes {
            self.signal.wake();
        }
        (pushed, denied)
    }

    /// Joins the wait list, or queues the message if capacity has become free.
    ///
    /// Returns the message as the error if the queue is closed.
    pub(in crate::mailbox) fn join_wait(&self, value: T, waker: &Waker) -> Result<Joined, T> {
        let wakes = {
            let mut line = lock(&self.line);
            // WAITERS makes ordinary sends fail, and makes the consumer serve the wait list
            // (`line`). The flag is set before the capacity is read again, and the consumer
            // publishes capacity before it reads the flag. At least one side therefore sees the
            // other's write. `dekker` adds a fence only for the model checker.
            let tail = self.tail.fetch_or(WAITERS, SeqCst);
            dekker();
            // A new sender must not overtake senders that are already waiting.
            let is_first = line.is_empty();
            let pushed = if is_first {
                self.push(value, Entry::FromLine)
            } else {
                Err((Denied::Full, value))
            };

            match pushed {
                Err((Denied::Full, value)) => {
                    let key = line.join(value, waker);
                    if is_first {
                        line.set_ahead_end(number(position(tail)));
                    }
                    return Ok(Joined::Waiting(key));
                }
                // The other two results occur only with an empty list, so the flag can be cleared.
                Err((Denied::Closed, value)) => {
                    self.tail.fetch_and(!WAITERS, SeqCst);
                    return Err(value);
                }
                Ok(wakes) => {
                    self.tail.fetch_and(!WAITERS, SeqCst);
                    wakes
                }
            }
        };

        // The wake-up runs the executor's code, so it happens outside the lock.
        if wakes {
            self.signal.wake();
        }
        Ok(Joined::Queued)
    }

    pub(in crate::mailbox) fn poll_wait(
        &self,
        key: &WaitKey,
        waker: &Waker,
    ) -> Poll<Result<(), T>> {
        let (poll, _replaced, next) = {
            let mut line = lock(&self.line);
            let (poll, replaced) = line.poll(key, waker);
            let next = poll.is_ready().then(|| line.next_served());
            (poll, replaced, next.flatten())
        };
        wake_all(next);
        poll
    }

    pub(in crate::mailbox) fn cancel_wait(&self, key: &WaitKey) -> Option<T> {
        let (cancelled, next) = {
            let mut line = lock(&self.line);
            let cancelled = line.cancel(key);
            if line.is_empty() {
                self.tail.fetch_and(!WAITERS, SeqCst);
            }
            let next = cancelled.is_none().then(|| line.next_served());
            (cancelled, next.flatten())
        };
        wake_all(next);
        cancelled.map(|(value, _waker)| value)
    }

    /// Moves as many messages as fit from the wait list into the queue, and wakes the first of
    /// their senders. Returns whether the consumer needs a wake-up, unless it is the caller.
    #[cold]
    pub(super) fn serve(&self) -> bool {
        let mut wakes = false;
        let (late, first) = {
            let mut line = lock(&self.line);
            let late = line.take_served();
            let head = number(self.head.load(Relaxed));
            while !line.is_empty() {
                // Timers can keep the queue full with messages in reserved slots. When only those
                // are left, one sender enters regardless, or it could wait forever.
                let entry = if head >= line.ahead_end() {
                    Entry::Reserved
                } else {
                    Entry::FromLine
                };
                let Ok(reserved) = self.reserve(1, entry) else {
                    break;
                };
                line.set_ahead_end(reserved.number + 1);

                let waiter = line
                    .pop_front()
                    .expect("the wait queue is locked and was not empty");
                // SAFETY: This thread has reserved exactly one slot, and this is its only write.
                unsafe { reserved.write(0, waiter.value) };
                wakes |= reserved.wakes;
                line.put_off(waiter.waker);
            }
            if line.is_empty() {
                self.tail.fetch_and(!WAITERS, SeqCst);
            }
            (late, line.next_served())
        };
        self.owes_wakes.store(true, Relaxed);
        wake_all(late);
        wake_all(first);
        wakes
    }

    pub(in crate::mailbox) fn serve_waiters(&self) {
        if self.serve() {
            self.signal.wake();
        }

        // The consumer may not pause again soon, so it cannot repair a broken chain of wake-ups.
        let served = lock(&self.line).take_served();
        wake_all(served);
    }

    pub(in crate::mailbox) fn with_line<R>(&self, act: impl FnOnce(&mut dyn Watchable) -> R) -> R {
        act(&mut *lock(&self.line))
    }

    /// Pushes one message. Returns whether the caller must wake the consumer.
    #[cold]
    fn push(&self, value: T, entry: Entry) -> Result<bool, (Denied, T)> {
        match self.reserve(1, entry) {
            Ok(reserved) => {
                // SAFETY: This thread has reserved exactly one slot, and this is its only write.
                unsafe { reserved.write(0, value) };
                Ok(reserved.wakes)
            }
            Err(denied) => Err((denied, value)),
        }
    }

    /// The fast path of [`reserve`](Self::reserve), at half the cost. Makes one attempt to reserve
    /// a single slot that is not the last of its block. Returns `None` in every other case.
    #[inline(always)]
    fn reserve_within_block(&self) -> Option<Reserved<T>> {
        let tail = self.tail.load(Acquire);
        if tail & (CLOSED | WAITERS | NOBLOCK) != 0 || offset(position(tail)) + 1 >= SLOTS {
            return None;
        }
        if number(position(tail)) >= self.published.load(SeqCst) + self.capacity {
            return None;
        }
        let block = self.tail_block.load(Acquire);
        self.tail
            .compare_exchange(tail, (tail & !PARKED) + ONE, SeqCst, Relaxed)
            .ok()?;
        // SAFETY: The exchange has succeeded on a tail without NOBLOCK, so `block` is the installed
        // block of the reserved slot and is not null.
        let block = unsafe { NonNull::new_unchecked(block) };
        Some(Reserved::new(block, tail, 1))
    }

    /// Reserves between 1 and `wanted` slots of one block.
    ///
    /// The `tail` word holds the position of the next send and the flags. `published` is the number
    /// of dequeued messages that the consumer has announced. NOBLOCK means that the queue has no
    /// block: it is new, or the consumer has freed its memory.
    pub(super) fn reserve(&self, wanted: usize, entry: Entry) -> Result<Reserved<T>, Denied> {
        let denying_flags = match entry {
            Entry::Ordinary => CLOSED | WAITERS,
            // WAITERS keeps new senders from overtaking those that wait. It applies neither to the
            // wait list itself nor to a message that needs no capacity.
            Entry::FromLine | Entry::Reserved => CLOSED,
        };
        let mut fresh = None;
        let mut backoff = Backoff::new();
        let mut tail = self.tail.load(Acquire);

        let denied = loop {
            if tail & denying_flags != 0 {
                break if tail & CLOSED != 0 {
                    Denied::Closed
                } else {
                    Denied::Full
                };
            }

            // Another sender has filled the block, and is about to link the next one.
            let first = offset(position(tail));
            if first == INSTALLING {
                backoff.wait();
                tail = self.tail.load(Acquire);
                continue;
            }

            let mut count = wanted.min(SLOTS - first);
            // A `Reserved` message, such as that of a timer, has a slot beyond the capacity.
            if !matches!(entry, Entry::Reserved) {
                // With a stale tail, this difference may be negative or too large, but the swap
                // then fails.
                let room_after = |dequeued: u64| {
                    (dequeued + self.capacity).saturating_sub(number(position(tail)))
                };
                let mut room = room_after(self.published.load(SeqCst));

                // `published` lags by up to a block, which must not refuse a message that fits.
                if room < count as u64 {
                    room = room.max(room_after(number(self.head.load(Relaxed))));
                }
                match room {
                    0 => break Denied::Full,
                    room => count = count.min(usize::try_from(room).unwrap_or(usize::MAX)),
                }
            }

            // Allocate before the swap, because all other senders wait while the block is linked.
            let fills_block = first + count == SLOTS;
            if fills_block && fresh.is_none() {
                fresh = Some(self.fresh_block());
            }
            // The pointer is read before the swap, whose success proves that it was current.
            let block = if tail & NOBLOCK == 0 {
                self.tail_block.load(Acquire)
            } else {
                self.first_block()
            };

            // The sender that clears PARKED must wake the consumer. `Reserved::new` reads that from
            // the old tail.
            let moved = (tail & !(NOBLOCK | PARKED)) + ONE * count as u64;
            if let Err(current) = self
                .tail
                .compare_exchange_weak(tail, moved, SeqCst, Acquire)
            {
                tail = current;
                continue;
            }

            // SAFETY: The swap has succeeded, so `block` is the block of the reserved position (see
            // the module documentation). It is not null, because only NOBLOCK allows that.
            let block = unsafe { NonNull::new_unchecked(block) };
            // The consumer has no block either. The sender that cleared NOBLOCK gives it one.
            if tail & NOBLOCK != 0 {
                self.head_block.store(block.as_ptr(), Release);
            }
            match fresh {
                Some(fresh) if fills_block => self.install(block, fresh),
                // An earlier attempt allocated this block and lost its swap. It becomes a spare.
                Some(unneeded) => self.keep(unneeded),
                None => {}
            }
            return Ok(Reserved::new(block, tail, count));
        };

        if let Some(unneeded) = fresh {
            self.keep(unneeded);
        }
        Err(denied)
    }
}
