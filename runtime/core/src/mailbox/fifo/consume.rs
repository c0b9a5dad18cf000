//! The consumer side of the FIFO: receiving, publishing free capacity and freeing memory.
//! [`Claim`](super::Claim) ensures that a queue has only one consumer at a time.

use std::ptr::{self, NonNull};

use super::super::claim::Claimed;
use super::super::queue::wake_all;
use super::super::sync::atomic::Ordering::*;
use super::super::sync::{Backoff, dekker, lock};
use super::Fifo;
use super::block::{Block, OwnedBlock, SHORT_START, SLOTS};
use super::position::{
    EMPTY, INSTALLING, NEXT, NOBLOCK, PARKED, TO_FIRST_SLOT, WAITERS, at_slot, number, offset,
    position, tail_at_installing, tail_at_slot,
};

/// The consumer. A queue has at most one at a time, on which the `SAFETY` comments rely.
pub(in crate::mailbox) struct FifoConsumer<'a, T> {
    pub(super) fifo: &'a Fifo<T>,
    pub(super) _claimed: Claimed<'a>,
}

impl<T> FifoConsumer<'_, T> {
    /// Returns the head position and its block once that slot is ready, or `None` if the queue is
    /// empty.
    #[inline(always)]
    fn ready(&self) -> Option<(u64, NonNull<Block<T>>)> {
        let head = self.fifo.head.load(Relaxed);
        if offset(head) < SLOTS
            && let Some(block) = NonNull::new(self.fifo.head_block.load(Acquire))
            // SAFETY: Only the single consumer frees `head_block`, so it is live. The offset is
            // the head's, and is below `SLOTS`.
            && unsafe { Block::is_ready(block, offset(head), number(head)) }
        {
            return Some((head, block));
        }
        // An actor that receives one message at a time reaches this check after each message.
        if position(self.fifo.tail.load(SeqCst)) == head {
            return None;
        }
        self.await_ready()
    }

    /// Calls `look` on the oldest message without removing it. If `look` panics, the message is
    /// dropped. Returns `None` if the queue is empty.
    #[inline(always)]
    pub(in crate::mailbox) fn look<R>(&mut self, look: impl FnOnce(&mut T) -> R) -> Option<R> {
        /// Drops the message during a panic, so that it cannot cause the same panic again.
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

    /// Calls `look` on the second-oldest message, if it is ready and in the same block.
    #[inline(always)]
    pub(in crate::mailbox) fn look_ahead(&self, look: impl FnOnce(&T)) {
        let head = self.fifo.head.load(Relaxed);
        let next = head + NEXT;
        if offset(head) + 1 < SLOTS
            && let Some(block) = NonNull::new(self.fifo.head_block.load(Acquire))
            // SAFETY: Only the single consumer frees `head_block`, so it is live. The offset is
            // not below the head's, and is below `SLOTS`.
            && unsafe { Block::is_ready(block, offset(next), number(next)) }
        {
            // SAFETY: The slot is initialized, and has not been read because the head is before it.
            look(unsafe { Block::at(block, offset(next)).as_ref() });
        }
    }

    /// Advances the head and returns a pointer to the oldest message, or `None` if the queue is
    /// empty. The caller owns the message. The pointer is valid until the consumer's next
    /// operation.
    #[inline(always)]
    pub(in crate::mailbox) fn pass(&mut self) -> Option<NonNull<T>> {
        let (head, block) = self.ready()?;
        // After a block's last slot, the offset is INSTALLING. The next operation leaves the block.
        self.fifo.head.store(head + NEXT, Relaxed);
        if self.fifo.publish_each {
            self.publish_in_passing(head + NEXT);
        }
        // SAFETY: `ready` has returned an initialized slot, which the head passes only once.
        Some(unsafe { Block::at(block, offset(head)) })
    }

    /// Removes the oldest message. Returns `None` if the queue is empty.
    pub(in crate::mailbox) fn pop(&mut self) -> Option<T> {
        // SAFETY: `pass` has transferred the initialized message to this caller, which reads it
        // once before its slot can be reused.
        self.pass().map(|at| unsafe { at.read() })
    }

    /// The slow path for a head that is at the end of its block or at a slot that is not ready. If
    /// the slot is reserved, waits for its sender to write it.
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

    /// Returns the head, after moving it to the next block if the current block has been fully
    /// read.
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
        fifo.head_start.store(0, Relaxed);
        let head = at_slot(head, 0);
        fifo.head.store(head, Relaxed);
        // SAFETY: All slots were written and read, and a sender does not access a block after its
        // write. `tail_block` has moved on, so no further slot can be reserved. The pointer came
        // from `into_raw`.
        fifo.keep(unsafe { OwnedBlock::from_raw(spent.as_ptr()) });
        self.publish_in_passing(head);
        head
    }

    /// Publishes the free capacity, and serves waiting senders if at least half of it is free. This
    /// can miss a sender that starts waiting concurrently. The consumer does not pause here, so it
    /// publishes again later and sees that sender then.
    fn publish_in_passing(&self, head: u64) {
        let fifo = self.fifo;
        fifo.published.store(number(head), Release);
        let tail = fifo.tail.load(Relaxed);
        if tail & WAITERS != 0
            && number(position(tail)).saturating_sub(number(head)) <= fifo.capacity / 2
        {
            fifo.serve();
        }
    }

    /// Publishes all free capacity and serves waiting senders. Called before the consumer pauses.
    pub(in crate::mailbox) fn publish(&mut self) {
        let fifo = self.fifo;
        fifo.published
            .store(number(fifo.head.load(Relaxed)), SeqCst);
        dekker();
        if fifo.tail.load(SeqCst) & WAITERS != 0 {
            fifo.serve();
        }
        self.wake_served();
    }

    /// Wakes all served senders that another sender has not woken yet.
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

    /// Tries to park. Returns `true` if the queue is empty and the next message will wake the
    /// consumer.
    ///
    /// The block is kept, so an actor that handles one message per poll does not allocate for each.
    /// The next message reuses the first slot, which is still cached. With thousands of actors that
    /// each advanced through their blocks, the next slot would not be cached.
    #[inline(always)]
    pub(in crate::mailbox) fn park(&mut self) -> bool {
        let fifo = self.fifo;
        let head = self.leave_if_spent();
        fifo.published.store(number(head), Release);
        let start = usize::from(fifo.head_start.load(Relaxed));
        let mut tail = fifo.tail.load(Acquire);
        while position(tail) == head && tail & WAITERS == 0 {
            let parked = tail_at_slot(tail, start) | PARKED;
            match fifo
                .tail
                .compare_exchange_weak(tail, parked, SeqCst, Acquire)
            {
                Ok(_) => {
                    fifo.head.store(at_slot(head, start), Relaxed);
                    self.wake_served();
                    return true;
                }
                Err(now) => tail = now,
            }
        }
        if tail & WAITERS != 0 {
            fifo.serve();
        }
        false
    }

    /// Frees the queue's memory if it is empty.
    pub(in crate::mailbox) fn trim(&mut self) {
        let fifo = self.fifo;
        let head = self.leave_if_spent();
        fifo.spares.clear();
        let tail = fifo.tail.load(Acquire);
        if position(tail) != head || tail & (WAITERS | NOBLOCK) != 0 {
            return;
        }
        // After this exchange, senders wait until the tail leaves INSTALLING.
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
        fifo.head_start.store(SHORT_START as u8, Relaxed);
        fifo.head.store(at_slot(head, SHORT_START), Relaxed);
        // Subtract instead of storing, because flags may have changed. NOBLOCK is clear, so adding
        // `EMPTY` sets it, along with the offset.
        fifo.tail.fetch_sub(TO_FIRST_SLOT - EMPTY, SeqCst);
        // SAFETY: Every slot below the stopped tail has been written and read, and no slot above it
        // was or will be reserved. The head and the tail were at the same position, so `head_block`
        // was the installed block, which came from `into_raw`.
        drop(unsafe { OwnedBlock::from_raw(block) });
        lock(&fifo.line).trim();
    }
}
