//! The block-linked FIFO: one compare-and-swap for each send, none for each receive, no lock on
//! either path.
//!
//! A sender reserves a slot by advancing the tail, writes the message and marks the slot with the
//! message's number. The consumer reads the slots block by block, and rewinds to the start of its
//! block whenever it parks. Memory is allocated in blocks. The first send installs a short block,
//! all further blocks are full ones, and a fully read full block is kept as a spare. Only senders
//! that find the queue full take a lock (see `wait`).
//!
//! # Field access
//!
//! * `tail` holds a position and flags (see `position`). Senders, the consumer and `close` change
//!   it, always with a read-modify-write operation.
//! * `tail_block` is the block that contains the tail. It is written by the thread that moves the
//!   tail from or to [`INSTALLING`](position::INSTALLING). Under NOBLOCK, senders also set it if it
//!   is null.
//! * `published` is the number of dequeued messages that senders know of. The consumer writes it.
//! * `head` is the position of the next message to dequeue. The consumer writes it. After the last
//!   slot of a block, it is at [`INSTALLING`](position::INSTALLING) until the next operation.
//! * `head_block` is the block that contains the head. The consumer writes it. If it is null, the
//!   sender of the first slot sets it.
//! * `head_start` is the first slot of `head_block`, or of the short block that will become it. The
//!   consumer writes it.
//! * `spares` holds blocks for reuse (see `spares`). Any thread may change it.
//! * `owes_wakes` is set if `line` may hold wakers of served senders. The thread that has served
//!   them sets it, and the consumer clears it.
//! * `line` is the wait list. WAITERS is set and cleared only under its lock.
//!
//! # Why it is sound
//!
//! **A slot has one writer.** Positions are assigned by compare-and-swap on `tail`. A sender reads
//! `tail`, then `tail_block`, and then swaps `tail`. After `tail_block` changes (to the next block
//! or to null), `tail` never returns to an earlier value: the number increases with each message,
//! and NOBLOCK stays set until the next message. If the swap succeeds, the sender has therefore
//! read the right block. It does not access the block before the swap, because the block may have
//! been freed. After the swap, the block lives until the reserved slot has been read.
//!
//! **A slot is rewritten only after it has been read.** A consumer that finds the queue empty
//! rewinds the tail to the first slot, in the same swap that sets PARKED. All earlier reservations
//! have been read by then, and all later ones happen after those reads. Marks only increase, so old
//! marks in the block are not mistaken for new ones.
//!
//! **The last slot.** The sender that reserves it leaves the tail at INSTALLING, which makes other
//! senders wait. The sender links a block that it allocated *beforehand*, sets `tail_block` and
//! advances the tail. No allocation or foreign code runs between these steps. It then marks its
//! slot ready. A consumer that sees the last slot ready therefore also sees the link and the
//! advanced tail.
//!
//! **Only the consumer frees a block**, after it has read every reserved slot. These are either all
//! slots of the block or, in [`trim`](FifoConsumer::trim), all slots below a tail that it has just
//! moved to INSTALLING. The head advances past a message before the message is read in place. The
//! consumer therefore does not leave a block with its last message, but when it next checks for a
//! message, parks or trims.
//!
//! **NOBLOCK.** A sender installs a short block in `tail_block` if that is null, and then reserves
//! its first slot with a swap that clears the flag. The sender that succeeds sets `head_block`,
//! which is null at that point, because the consumer clears it before it releases the tail.
//!
//! **No offset is below its block's first slot.** A short block is installed only under NOBLOCK, when
//! the head and the tail are at `SHORT_START`. Offsets decrease only at the change to a linked block,
//! which is never short, and in a rewind, which stops at `head_start`.
//!
//! **Capacity** limits the difference between the tail's number and `published`. A sender checks it
//! before the swap, and uses the number of `head` instead if the queue seems full. Both only
//! increase, so the bound still holds when the swap succeeds. No access to a slot depends on them.
//! The consumer publishes after each message if the capacity is small, and otherwise at the end of
//! each block. It also publishes when it parks or pauses. Slots that parking or trimming skips have
//! no numbers and do not count.
//!
//! **No lost wake-up.** PARKED is part of the word that senders swap. The consumer sets it only
//! while the tail equals the head. The sender that reserves the next slot clears the flag, writes
//! its message and wakes the consumer. A consumer that is woken for another reason leaves the flag
//! set. The next sender then causes one spurious wake-up. `signal` stores the waker.
//!
//! **No lost waiter.** A sender joins the wait list by setting WAITERS and then reading
//! `published`. It stays only if the queue is still full. Before the consumer pauses, it writes
//! `published` and then reads WAITERS in `tail`. All four operations are sequentially consistent,
//! so either the consumer sees WAITERS and locks the wait list, or the sender sees all free
//! capacity. If the sender still finds the queue full, messages were pushed after the consumer's
//! check, and those pushes wake the consumer. While senders wait, the tail is advanced only by the
//! holder of the list's lock, which serves them in order, and by pushes into reserved slots.
//!
//! **Served senders wake each other in a chain.** The consumer wakes only the first. Each sender
//! that sees its message queued, or that cancels, wakes the next. This is cheap on one worker
//! thread. Waking all at once would wake another worker, and both would contend for the tail. Until
//! all are woken, one more sender has been woken than has resumed, so the chain breaks only if a
//! woken sender is never polled. To cover that case, the consumer wakes all remaining senders
//! whenever it pauses or serves again. A fast consumer soon does one or the other, and a slow one
//! pauses after each message.
//!
//! **Closing** sets CLOSED in the word that senders swap, so no later send succeeds and no sender
//! starts waiting. If senders are already waiting, the flag is set under the wait list's lock, and
//! all of them get their messages back.
//!
//! **Spinning.** A sender waits for another sender that is installing a block. The consumer waits
//! for a sender that has reserved a slot but not yet marked it. Both waits last a few instructions,
//! so the thread spins and then yields. In exchange, `pop` returns `None` only if the queue is
//! empty, so draining a closed queue is guaranteed to remove every message.
//!
//! **Parking rewinds the block** to avoid cache misses. Otherwise, sending one message to each of
//! ten thousand actors would write to ten thousand cold slots, which the actors would then have to
//! fetch. Those misses take a quarter of the time in such a workload.

#![allow(unsafe_code)]

mod block;
mod consume;
mod position;
mod send;
mod spares;

use std::ptr::{self, NonNull};

use super::claim::Claim;
use super::queue::wake_all;
use super::signal::Signal;
use super::sync::atomic::{AtomicBool, AtomicPtr, AtomicU8, AtomicU64, Ordering::*};
use super::sync::{Mutex, lock};
use super::wait::WaitList;
use block::{Block, OwnedBlock, SHORT_START};
use position::{CLOSED, EMPTY, PARKED, TO_FIRST_SLOT, WAITERS, number, position};
use spares::Spares;

pub(super) use consume::FifoConsumer;

/// The capacity of an unbounded queue. It is small enough that sums with it do not overflow.
const UNBOUNDED: u64 = u64::MAX / 2;
/// Below this capacity, each dequeue is published immediately. Publishing once per block would
/// serve waiting senders noticeably late.
const PUBLISH_EACH_BELOW: u64 = 64;

/// Up to this capacity all blocks are kept until the queue is trimmed.
const KEEPS_ALL_UP_TO: u64 = 4096;

/// See the [module](self).
///
/// The senders' fields come first, then the rarely used fields, then the consumer's. The middle
/// group is longer than a cache line, so the other two never share one. This needs no extra
/// alignment, which would make allocating an actor slower.
#[repr(C)]
pub(super) struct Fifo<T> {
    // Used by senders for each message.
    tail: AtomicU64,
    tail_block: AtomicPtr<Block<T>>,
    published: AtomicU64,
    capacity: u64,
    signal: Signal,
    // Rarely used.
    line: Mutex<WaitList<T>>,
    spares: Spares<T>,
    // Used by the consumer for each message.
    head: AtomicU64,
    head_block: AtomicPtr<Block<T>>,
    head_start: AtomicU8,
    publish_each: bool,
    /// Whether senders may have been served and not woken.
    owes_wakes: AtomicBool,
    claim: Claim,
}

/// Why no slot was reserved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Denied {
    Full,
    Closed,
}

impl<T> Fifo<T> {
    /// Returns whether a block is allocated, as of the consumer's last operation.
    #[inline]
    pub(super) fn holds_memory(&self) -> bool {
        !self.head_block.load(Relaxed).is_null()
    }

    /// `capacity` is at least 1; `usize::MAX` is unbounded.
    pub(super) fn new(capacity: usize) -> Self {
        // Half the range is more than memory holds, and cannot overflow when added to a number.
        let capacity = (capacity as u64).min(UNBOUNDED);
        Self {
            tail: AtomicU64::new(EMPTY),
            tail_block: AtomicPtr::new(ptr::null_mut()),
            published: AtomicU64::new(0),
            capacity,
            signal: Signal::new(),
            line: Mutex::new(WaitList::new()),
            spares: Spares::new(),
            head: AtomicU64::new(position(EMPTY)),
            head_block: AtomicPtr::new(ptr::null_mut()),
            head_start: AtomicU8::new(SHORT_START as u8),
            publish_each: capacity < PUBLISH_EACH_BELOW,
            owes_wakes: AtomicBool::new(false),
            claim: Claim::new(),
        }
    }

    /// Prefetches the next message while the consumer prepares to run. With thousands of actors,
    /// the message is unlikely to be cached.
    #[inline(always)]
    pub(super) fn prefetch_next(&self) {
        let head = self.head.load(Relaxed);
        let block = self.head_block.load(Relaxed);
        Block::prefetch(block, position::offset(head));
    }

    pub(super) fn signal(&self) -> &Signal {
        &self.signal
    }

    pub(super) fn is_closed(&self) -> bool {
        self.tail.load(SeqCst) & CLOSED != 0
    }

    /// Returns the capacity in messages, or `usize::MAX` if the queue is unbounded.
    pub(super) fn capacity(&self) -> usize {
        match self.capacity {
            UNBOUNDED => usize::MAX,
            capacity => capacity as usize,
        }
    }

    /// Returns the number of queued messages, which may be stale under concurrent use.
    pub(super) fn len(&self) -> usize {
        let head = number(self.head.load(SeqCst));
        let tail = number(position(self.tail.load(SeqCst)));
        tail.saturating_sub(head) as usize
    }

    pub(super) fn is_parked(&self) -> bool {
        self.tail.load(SeqCst) & PARKED != 0
    }

    // Blocks.

    /// Installs the next block. Only the sender that reserved the last slot may call this, before
    /// it writes that slot.
    #[cold]
    fn install(&self, full: NonNull<Block<T>>, fresh: OwnedBlock<T>) {
        let next = fresh.into_raw();
        // SAFETY: The caller has reserved the last slot of `full` and has not written it, so the
        // consumer cannot have freed the block.
        unsafe { Block::link(full, next) };
        self.tail_block.store(next.as_ptr(), Release);
        self.tail.fetch_sub(TO_FIRST_SLOT, SeqCst);
    }

    /// Returns the short block under NOBLOCK. If senders race to install one, the first wins.
    #[cold]
    fn first_block(&self) -> *mut Block<T> {
        let installed = self.tail_block.load(Acquire);
        if !installed.is_null() {
            return installed;
        }
        let ours = OwnedBlock::short().into_raw().as_ptr();
        match self
            .tail_block
            .compare_exchange(ptr::null_mut(), ours, AcqRel, Acquire)
        {
            Ok(_) => ours,
            Err(theirs) => {
                // SAFETY: The exchange has failed, so the pointer from `into_raw` was never
                // shared.
                drop(unsafe { OwnedBlock::from_raw(ours) });
                theirs
            }
        }
    }

    #[cold]
    fn fresh_block(&self) -> OwnedBlock<T> {
        match self.spares.take() {
            Some(spare) => spare,
            None => OwnedBlock::full(),
        }
    }

    /// Keeps a full block for reuse. A queue with a large capacity keeps only one spare, so that it
    /// does not retain its peak memory.
    fn keep(&self, block: OwnedBlock<T>) {
        if !block.is_short() {
            self.spares.put(block, self.capacity > KEEPS_ALL_UP_TO);
        }
    }

    // Lifecycle.

    pub(super) fn close(&self) {
        let nobody_waits = |tail| (tail & WAITERS == 0).then_some(tail | CLOSED);
        let closed = self.tail.try_update(SeqCst, SeqCst, nobody_waits);
        if closed.is_ok() && !self.owes_wakes.load(Relaxed) {
            return;
        }
        let wakers = {
            let mut line = lock(&self.line);
            self.tail.fetch_or(CLOSED, SeqCst);
            let wakers = line.return_all();
            self.tail.fetch_and(!WAITERS, SeqCst);
            wakers
        };
        wake_all(wakers);
    }

    pub(super) fn reopen(&self) {
        self.tail.fetch_and(!CLOSED, SeqCst);
    }

    /// Returns the byte offsets at which the senders' hot fields end and the consumer's begin.
    #[cfg(all(test, not(any(treewarden_loom, treewarden_shuttle))))]
    pub(super) fn hot_fields() -> (usize, usize) {
        (
            std::mem::offset_of!(Self, capacity) + size_of::<u64>(),
            std::mem::offset_of!(Self, head),
        )
    }

    pub(super) fn consume(&self) -> Option<FifoConsumer<'_, T>> {
        let claimed = self.claim.take()?;
        Some(FifoConsumer {
            fifo: self,
            _claimed: claimed,
        })
    }
}

impl<T> Drop for Fifo<T> {
    fn drop(&mut self) {
        // Most queues have already freed their memory, or never allocated any.
        if self.tail_block.load(Relaxed).is_null() && !self.holds_memory() {
            return self.spares.clear();
        }
        // The claim is still taken only if a consumer was leaked, and that consumer can no longer
        // run.
        self.claim = Claim::new();
        if let Some(mut consumer) = self.consume() {
            while consumer.pop().is_some() {}
            consumer.trim();
        }
        // A first block may have been installed and never used.
        let unused = self.tail_block.load(Relaxed);
        if !unused.is_null() {
            // SAFETY: `&mut self` excludes all senders and the consumer. The pointer came from
            // `into_raw`, and a block that remains after `trim` has no messages.
            drop(unsafe { OwnedBlock::from_raw(unused) });
        }
    }
}
