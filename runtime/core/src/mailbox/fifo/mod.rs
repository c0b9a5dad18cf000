//! The block-linked FIFO: one compare-and-swap for each send, none for each receive, no lock on either path.
//!
//! A send reserves a slot by moving the tail, writes the message and marks the slot with its number. The consumer walks through the
//! slots, block by block, and begins its block anew whenever it goes to sleep. Memory comes in blocks: the first is installed by the first
//! send, a spent one is kept as a spare for the next. Only senders that find no room touch a lock (see `wait`).
//!
//! # Who may touch what
//!
//! | field | written by | rules |
//! |---|---|---|
//! | `tail` | senders, consumer, closers | position and flags, see `position`; every change is a read-modify-write |
//! | `tail_block` | whoever moves the tail from or to [`INSTALLING`](position::INSTALLING), and senders under NOBLOCK from null | the block in which the tail stands |
//! | `published` | the consumer | number of messages taken out, as far as senders know |
//! | `head` | the consumer | position of the next message to take; [`INSTALLING`](position::INSTALLING) from the last slot of a block to the next look |
//! | `head_block` | the consumer; when null, the sender of slot 0 | the block in which the head stands |
//! | `spares` | anybody | blocks to be used again, see `spares` |
//! | `owes_wakes` | the consumer | whether `line` may hold wakers of senders that were served |
//! | `line` | holders of its lock | WAITERS is set and cleared only under this lock |
//!
//! # Why it is sound
//!
//! **A slot has one writer.** Positions are handed out by compare-and-swap on `tail`. A sender reads `tail`, then
//! `tail_block`, then swaps `tail`. The word never comes back to what it was before a change of `tail_block` (to the next block, to null),
//! because the number grows with each message, and NOBLOCK stays until there is another one. So if the swap succeeds, the block that was
//! read is the right one. Before that the block is not touched: it may be gone. Afterwards it stays until the reserved slot has been read.
//!
//! **A slot is written again only after it was read.** A consumer that finds its queue empty moves the tail back to the first slot in the same
//! swap that says that it sleeps. All reservations before it have been read then, and all later ones see what it did before. Marks are
//! numbers that only grow, so the old ones in the block are not taken for new ones.
//!
//! **The last slot.** The sender that reserves it leaves the tail at INSTALLING, at which other senders wait. It links the
//! block it has allocated *before*, sets `tail_block`, and moves the tail on; there is no allocation and no foreign code in
//! between. Then it marks its slot ready. A consumer that sees the last slot ready therefore sees the link, and a tail that
//! has moved on.
//!
//! **A block is freed by the consumer alone**, after it has read all slots that were ever reserved: either all of them, or
//! (in [`trim`](FifoConsumer::trim)) all up to a tail that it has moved to INSTALLING at that instant. The head passes a message
//! before it is read, from where it lies; so a block is left not with its last message, but when the consumer looks for
//! another one, sleeps or trims.
//!
//! **NOBLOCK.** Senders install a block in `tail_block` if it is null, then reserve slot 0 by a swap that clears the flag. The
//! one that succeeds sets `head_block`, which is null then: the consumer nulls it before it lets the tail go on.
//!
//! **Capacity** counts from the tail's number to `published`. Admission is checked before the swap, and `published` only grows, so the
//! bound holds when the swap succeeds. The consumer publishes for each message if the capacity is small, else at the end of
//! each block, and when it parks or pauses. Slots that are passed over, by whoever parks or trims, have no numbers and count for nothing.
//!
//! **No lost wake-up.** PARKED lies in the word that senders swap: the consumer sets it only while the tail is where its head is, and the
//! sender that reserves the next slot takes it away, writes its message, and wakes the consumer. A consumer that was woken by somebody else
//! leaves the flag; then one sender wakes it in vain. Whom to wake is the business of the `signal`.
//!
//! **No lost waiter.** A sender joins the line by setting WAITERS and then reading `published`; it stays only if that says full.
//! Before it pauses the consumer writes `published`, then reads WAITERS in `tail`. All are sequentially consistent, so either
//! the consumer sees WAITERS and takes the line's lock, or the sender sees all the room there is. If the sender still finds
//! the queue full, then messages were pushed after the consumer's look, and those pushes wake it. While the line is not
//! empty only the holder of its lock (who serves it in order) and pushes into reserved slots move the tail.
//!
//! **Those who were served come back one after the other.** The consumer wakes only the first; each that hears that its message is
//! queued, or gives up, wakes the next. On the same worker that is quiet and quick, while all at once would call another worker, and
//! have both compete for the tail. At any time one more has been woken than has come back, until all are: so the row ends early only
//! if somebody is woken and does not come. For these the consumer wakes all that are left whenever it
//! pauses, or serves again. A fast consumer does one or the other soon; a slow one pauses after each message.
//!
//! **Closing** sets CLOSED in the same word that sends swap, so no send succeeds afterwards, and nobody begins a line. If there is one
//! already, it happens under its lock, and all who wait get their messages back.
//!
//! **Waiting.** A sender waits for one that installs a block, and the consumer for one that is between reserving and ready:
//! both a few instructions, for which they spin and then yield the thread. In exchange `pop` returns `None` only if the queue
//! is empty, so whoever drains a closed queue has drained it.
//!
//! **A block is begun anew whenever its actor sleeps**, because whoever tells each of ten thousand actors something would otherwise write
//! into ten thousand slots that nobody has touched for long, and the actors would read them from far away: a quarter of the time went
//! there.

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
use super::sync::atomic::{AtomicBool, AtomicPtr, AtomicU64, Ordering::*};
use super::sync::{Mutex, lock};
use super::wait::WaitList;
use block::Block;
use position::{CLOSED, NOBLOCK, TO_FIRST_SLOT, WAITERS, number, position};
use spares::Spares;

pub(super) use consume::FifoConsumer;

/// What "as many as memory holds" is counted as, so that sums with it do not overflow.
const UNBOUNDED: u64 = u64::MAX / 2;
/// Below this capacity each message taken out is published at once: a block of early refusals would be felt.
const PUBLISH_EACH_BELOW: u64 = 64;

/// Up to this capacity all blocks are kept until the queue is trimmed.
const KEEPS_ALL_UP_TO: u64 = 4096;

/// See the [module](self).
///
/// The fields of senders, those for the rare case and those of the consumer come in this order. The middle is longer than
/// a cache line, so the two ends never share one, without the alignment that would make allocating an actor slower.
#[repr(C)]
pub(super) struct Fifo<T> {
    // Senders, for each message.
    tail: AtomicU64,
    tail_block: AtomicPtr<Block<T>>,
    published: AtomicU64,
    capacity: u64,
    signal: Signal,
    // Now and then.
    line: Mutex<WaitList<T>>,
    spares: Spares<T>,
    // The consumer, for each message.
    head: AtomicU64,
    head_block: AtomicPtr<Block<T>>,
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
    /// Whether a block is allocated, as the consumer last left it.
    #[inline]
    pub(super) fn holds_memory(&self) -> bool {
        !self.head_block.load(Relaxed).is_null()
    }

    /// `capacity` is at least 1; `usize::MAX` is unbounded.
    pub(super) fn new(capacity: usize) -> Self {
        // Half the range is more than memory holds, and cannot overflow when added to a number.
        let capacity = (capacity as u64).min(UNBOUNDED);
        Self {
            tail: AtomicU64::new(NOBLOCK),
            tail_block: AtomicPtr::new(ptr::null_mut()),
            published: AtomicU64::new(0),
            capacity,
            signal: Signal::new(),
            line: Mutex::new(WaitList::new()),
            spares: Spares::new(),
            head: AtomicU64::new(0),
            head_block: AtomicPtr::new(ptr::null_mut()),
            publish_each: capacity < PUBLISH_EACH_BELOW,
            owes_wakes: AtomicBool::new(false),
            claim: Claim::new(),
        }
    }

    /// Has the processor fetch the next message while its consumer gets ready: among thousands of actors it lies far away.
    #[inline(always)]
    pub(super) fn prefetch_next(&self) {
        let (head, block) = (self.head.load(Relaxed), self.head_block.load(Relaxed));
        Block::prefetch(block, position::offset(head));
    }

    pub(super) fn signal(&self) -> &Signal {
        &self.signal
    }

    pub(super) fn is_closed(&self) -> bool {
        self.tail.load(SeqCst) & CLOSED != 0
    }

    /// Messages that were sent and not taken out; while both go on, a number that was true a moment ago.
    /// `usize::MAX` if unbounded.
    pub(super) fn capacity(&self) -> usize {
        match self.capacity {
            UNBOUNDED => usize::MAX,
            capacity => capacity as usize,
        }
    }

    pub(super) fn len(&self) -> usize {
        let head = number(self.head.load(SeqCst));
        let tail = number(position(self.tail.load(SeqCst)));
        tail.saturating_sub(head) as usize
    }

    // Blocks.

    /// Puts the next block in. Only for the sender that reserved the last slot, before it writes it.
    #[cold]
    fn install(&self, full: NonNull<Block<T>>, fresh: Box<Block<T>>) {
        // SAFETY: `Box::into_raw` never returns null.
        let next = unsafe { NonNull::new_unchecked(Box::into_raw(fresh)) };
        // SAFETY: The caller has reserved the last slot of `full` and has not written it, so the
        // consumer cannot have freed the block.
        unsafe { Block::link(full, next) };
        self.tail_block.store(next.as_ptr(), Release);
        self.tail.fetch_sub(TO_FIRST_SLOT, SeqCst);
    }

    /// The block for slot 0 under NOBLOCK: that of whoever was first.
    #[cold]
    fn first_block(&self) -> *mut Block<T> {
        let installed = self.tail_block.load(Acquire);
        if !installed.is_null() {
            return installed;
        }
        let ours = Box::into_raw(self.fresh_block());
        match self
            .tail_block
            .compare_exchange(ptr::null_mut(), ours, AcqRel, Acquire)
        {
            Ok(_) => ours,
            Err(theirs) => {
                // SAFETY: The exchange has failed, so the pointer from `Box::into_raw` was never
                // shared.
                self.keep(unsafe { Box::from_raw(ours) });
                theirs
            }
        }
    }

    #[cold]
    fn fresh_block(&self) -> Box<Block<T>> {
        match self.spares.take() {
            Some(spare) => spare,
            None => Block::boxed(),
        }
    }

    /// Keeps a block for another use. A queue that may be long keeps only one, or its longest time would decide what it weighs.
    fn keep(&self, block: Box<Block<T>>) {
        self.spares.put(block, self.capacity > KEEPS_ALL_UP_TO);
    }

    // Life.

    pub(super) fn close(&self) {
        let nobody_waits = |tail| (tail & WAITERS == 0).then_some(tail | CLOSED);
        let closed = self.tail.fetch_update(SeqCst, SeqCst, nobody_waits);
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

    /// Where the fields that senders use for each message end, and where the consumer's begin, in bytes.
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
        // Most have given their memory back, or never had any.
        if self.tail_block.load(Relaxed).is_null() && !self.holds_memory() {
            return self.spares.clear();
        }
        // `consume` fails only if a consumer was forgotten. Then it can do nothing any more.
        self.claim = Claim::new();
        if let Some(mut consumer) = self.consume() {
            while consumer.pop().is_some() {}
            consumer.trim();
        }
        // A first block may have been installed and never used.
        let unused = self.tail_block.load(Relaxed);
        if !unused.is_null() {
            // SAFETY: `&mut self` excludes all senders and the consumer. The pointer came from
            // `Box::into_raw`, and a block that remains after `trim` has no messages.
            drop(unsafe { Box::from_raw(unused) });
        }
    }
}
