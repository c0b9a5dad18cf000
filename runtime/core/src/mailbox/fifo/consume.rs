//! Receiving, publishing and giving memory back. Once for each queue at a time: [`Claim`](super::Claim) sees to it.

use std::ptr::{self, NonNull};

use super::super::claim::Claimed;
use super::super::queue::wake_all;
use super::super::sync::atomic::Ordering::*;
use super::super::sync::{Backoff, dekker, lock};
use super::Fifo;
use super::block::{Block, SLOTS};
use super::position::{
    INSTALLING, NEXT, NOBLOCK, PARKED, TO_FIRST_SLOT, WAITERS, at_first_slot, number, offset,
    position, tail_at_first_slot, tail_at_installing,
};
use super::send::Entry;

/// The consumer. A queue has at most one at a time, on which the `SAFETY` comments rely.
pub(in crate::mailbox) struct FifoConsumer<'a, T> {
    pub(super) fifo: &'a Fifo<T>,
    pub(super) _claimed: Claimed<'a>,
}

impl<T> FifoConsumer<'_, T> {
    /// The head and its block, whose slot is ready. `None`: the queue is empty.
    #[inline(always)]
    fn ready(&self) -> Option<(u64, NonNull<Block<T>>)> {
        let head = self.fifo.head.load(Relaxed);
        if offset(head) < SLOTS
            && let Some(block) = NonNull::new(self.fifo.head_block.load(Acquire))
            // SAFETY: Only the single consumer frees `head_block`, so it is live. The offset is
            // below `SLOTS`.
            && unsafe { Block::is_ready(block, offset(head), number(head)) }
        {
            return Some((head, block));
        }
        // An actor that gets one message at a time comes here after each.
        if position(self.fifo.tail.load(SeqCst)) == head {
            return None;
        }
        self.await_ready()
    }

    /// Lets `look` see the oldest message, which stays where it is; if `look` panics it is dropped. `None`: the queue is empty.
    #[inline(always)]
    pub(in crate::mailbox) fn look<R>(&mut self, look: impl FnOnce(&mut T) -> R) -> Option<R> {
        /// Takes the message out: whoever could not bear the sight of it is not to see it again.
        struct Unwinding<'c, 'a, T>(&'c mut FifoConsumer<'a, T>);

        impl<T> Drop for Unwinding<'_, '_, T> {
            fn drop(&mut self) {
                drop(self.0.pop());
            }
        }

        let (head, block) = self.ready()?;
        let unwinding = Unwinding(self);
        // SAFETY: `ready` has returned an initialized slot that the head has not passed. Only the
        // consumer accesses such a slot, so the reference is unique.
        let looked = look(unsafe { Block::at(block, offset(head)).as_mut() });
        std::mem::forget(unwinding);
        Some(looked)
    }

    /// Lets `look` see the message behind the oldest, if it is there and in the same block.
    #[inline(always)]
    pub(in crate::mailbox) fn look_ahead(&self, look: impl FnOnce(&T)) {
        let next = self.fifo.head.load(Relaxed) + NEXT;
        if offset(next) < SLOTS
            && let Some(block) = NonNull::new(self.fifo.head_block.load(Acquire))
            // SAFETY: Only the single consumer frees `head_block`, so it is live. The offset is
            // below `SLOTS`.
            && unsafe { Block::is_ready(block, offset(next), number(next)) }
        {
            // SAFETY: The slot is initialized, and has not been read because the head is before it.
            look(unsafe { Block::at(block, offset(next)).as_ref() });
        }
    }

    /// Where the oldest message lies, which is the caller's now, and stays there until the next look. `None`: the queue is
    /// empty.
    #[inline(always)]
    pub(in crate::mailbox) fn pass(&mut self) -> Option<NonNull<T>> {
        let (head, block) = self.ready()?;
        // After the last slot of a block this is INSTALLING; the block is left at the next look.
        self.fifo.head.store(head + NEXT, Relaxed);
        if self.fifo.publish_each {
            self.publish_in_passing(head + NEXT);
        }
        // SAFETY: `ready` has returned an initialized slot, which the head passes only once.
        Some(unsafe { Block::at(block, offset(head)) })
    }

    /// The oldest message. `None`: the queue is empty.
    pub(in crate::mailbox) fn pop(&mut self) -> Option<T> {
        // SAFETY: `pass` has transferred the initialized message to this caller, which reads it
        // once before its slot can be reused.
        self.pass().map(|at| unsafe { at.read() })
    }

    /// The head is at the end of its block, or its slot is not ready. If it is reserved, waits for its sender.
    #[cold]
    #[inline(never)]
    fn await_ready(&self) -> Option<(u64, NonNull<Block<T>>)> {
        let fifo = self.fifo;
        let head = self.leave_if_spent();
        let mut backoff = Backoff::new();
        loop {
            if let Some(block) = NonNull::new(fifo.head_block.load(Acquire)) {
                // SAFETY: Only the single consumer frees `head_block`, so it is live.
                // `leave_if_spent` returns an offset below `SLOTS`.
                if unsafe { Block::is_ready(block, offset(head), number(head)) } {
                    return Some((head, block));
                }
            }
            if position(fifo.tail.load(SeqCst)) == head {
                return None;
            }
            backoff.wait();
        }
    }

    /// The head, at a slot: leaves the block whose last slot has been read.
    #[inline]
    fn leave_if_spent(&self) -> u64 {
        let head = self.fifo.head.load(Relaxed);
        match offset(head) {
            INSTALLING => self.leave_block(head),
            _ => head,
        }
    }

    #[cold]
    fn leave_block(&self, head: u64) -> u64 {
        let fifo = self.fifo;
        // SAFETY: `head_block` is null only while the head is at a first slot. Here it is past the
        // last.
        let spent = unsafe { NonNull::new_unchecked(fifo.head_block.load(Relaxed)) };
        // SAFETY: `spent` is the consumer's current block, and its last slot has been read.
        let next = unsafe { Block::next(spent) };
        fifo.head_block.store(next.as_ptr(), Relaxed);
        let head = at_first_slot(head);
        fifo.head.store(head, Relaxed);
        // SAFETY: All slots were written and read, and a sender does not access a block after its
        // write. `tail_block` has moved on, so no further slot can be reserved. The pointer came
        // from `Box::into_raw`.
        fifo.keep(unsafe { Box::from_raw(spent.as_ptr()) });
        self.publish_in_passing(head);
        head
    }

    /// Shows senders the room there is, and serves those in line if half of it is free. Misses one that joins meanwhile,
    /// who is seen the next time: there is one, because the consumer does not pause here.
    fn publish_in_passing(&self, head: u64) {
        let fifo = self.fifo;
        fifo.published.store(number(head), Release);
        let tail = fifo.tail.load(Relaxed);
        if tail & WAITERS != 0
            && number(position(tail)).saturating_sub(number(head)) <= fifo.capacity / 2
        {
            self.serve();
        }
    }

    /// Shows senders all the room there is, and serves those in line. The consumer pauses.
    pub(in crate::mailbox) fn publish(&mut self) {
        let fifo = self.fifo;
        fifo.published
            .store(number(fifo.head.load(Relaxed)), SeqCst);
        dekker();
        if fifo.tail.load(SeqCst) & WAITERS != 0 {
            self.serve();
        }
        self.wake_served();
    }

    /// Moves messages from the line into the queue, as far as there is room, and wakes the first of their senders.
    #[cold]
    fn serve(&self) {
        let fifo = self.fifo;
        let (late, first) = {
            let mut line = lock(&fifo.line);
            let late = line.take_served();
            while !line.is_empty()
                && let Ok(reserved) = fifo.reserve(1, Entry::FromLine)
            {
                let waiter = line
                    .pop_front()
                    .expect("the line is locked and was not empty");
                // SAFETY: This thread has reserved exactly one slot, and this is its only write.
                // The consumer is running, so it needs no wake-up.
                unsafe { reserved.write(0, waiter.value) };
                line.put_off(waiter.waker);
            }
            if line.is_empty() {
                fifo.tail.fetch_and(!WAITERS, SeqCst);
            }
            (late, line.next_served())
        };
        fifo.owes_wakes.store(true, Relaxed);
        wake_all(late);
        wake_all(first);
    }

    /// Wakes all who were served and have not been woken by one another.
    #[inline]
    fn wake_served(&self) {
        if self.fifo.owes_wakes.load(Relaxed) {
            self.wake_all_served();
        }
    }

    #[cold]
    fn wake_all_served(&self) {
        self.fifo.owes_wakes.store(false, Relaxed);
        let served = lock(&self.fifo.line).take_served();
        wake_all(served);
    }

    /// `true`: the queue is empty and the next message wakes the consumer.
    ///
    /// Keeps its block: an actor that handles one message for each poll must not allocate for each. The next message goes into the
    /// first slot again, which is still in the caches. Among thousands of actors that walked through their blocks, it would not be.
    #[inline(always)]
    pub(in crate::mailbox) fn park(&mut self) -> bool {
        let fifo = self.fifo;
        let head = self.leave_if_spent();
        fifo.published.store(number(head), Release);
        let mut tail = fifo.tail.load(Acquire);
        while position(tail) == head && tail & WAITERS == 0 {
            let parked = tail_at_first_slot(tail) | PARKED;
            match fifo
                .tail
                .compare_exchange_weak(tail, parked, SeqCst, Acquire)
            {
                Ok(_) => {
                    fifo.head.store(at_first_slot(head), Relaxed);
                    self.wake_served();
                    return true;
                }
                Err(now) => tail = now,
            }
        }
        if tail & WAITERS != 0 {
            self.serve();
        }
        false
    }

    /// If the queue is empty, gives its memory back.
    pub(in crate::mailbox) fn trim(&mut self) {
        let fifo = self.fifo;
        let head = self.leave_if_spent();
        fifo.spares.clear();
        let tail = fifo.tail.load(Acquire);
        if position(tail) != head || tail & (WAITERS | NOBLOCK) != 0 {
            return;
        }
        // From here on senders wait until the tail moves on.
        if fifo
            .tail
            .compare_exchange(tail, tail_at_installing(tail), SeqCst, Relaxed)
            .is_err()
        {
            return;
        }
        let block = fifo.head_block.load(Relaxed);
        fifo.tail_block.store(ptr::null_mut(), Relaxed);
        fifo.head_block.store(ptr::null_mut(), Relaxed);
        fifo.head.store(at_first_slot(head), Relaxed);
        // A subtraction and not a store: flags may have changed. NOBLOCK is not set, so adding sets it.
        fifo.tail.fetch_sub(TO_FIRST_SLOT - NOBLOCK, SeqCst);
        // SAFETY: every slot below the tail that we stopped was written and read, and none above was or will be reserved.
        // The head and the tail were at the same position, so `head_block` was the installed block, which came from a box.
        drop(unsafe { Box::from_raw(block) });
        lock(&fifo.line).trim();
    }
}
