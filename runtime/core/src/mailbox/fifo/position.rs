//! The bit layout of the FIFO's head and tail words.
//!
//! A *position* has two parts. Its *number* is the count of messages sent before it. Its *offset*
//! is a slot index in its block, or [`INSTALLING`]. Both increase by one with each message. The
//! offset returns to the first slot in a new block, and when the consumer rewinds it. The tail word
//! holds the position of the next send above four flag bits. That leaves 55 bits for the number,
//! which lasts 36 years at 30 million messages per second, so wrapping is not handled.

use super::block::{SHORT_START, SLOTS};

/// The queue accepts no more messages.
pub(super) const CLOSED: u64 = 1;
/// Senders are waiting for capacity, and other senders must not overtake them.
pub(super) const WAITERS: u64 = 1 << 1;
/// No block is installed; the offset is that of a short block's first slot.
pub(super) const NOBLOCK: u64 = 1 << 2;
/// The consumer is parked. The sender that reserves the next slot clears the flag and wakes it.
pub(super) const PARKED: u64 = 1 << 3;

const FLAGS: u32 = 4;
const PLACES: u64 = SLOTS as u64 + 1;
const _: () = assert!(PLACES.is_power_of_two(), "the offset is a mask");

/// The increment of a position for one message.
pub(super) const NEXT: u64 = PLACES + 1;
/// The increment of the tail word for one message.
pub(super) const ONE: u64 = NEXT << FLAGS;
/// The offset past the last slot. The tail has it while its block is being replaced, and the head
/// has it until the consumer leaves its block.
pub(super) const INSTALLING: usize = SLOTS;
/// Subtracting this from the tail word moves it from [`INSTALLING`] to the first slot of a full
/// block.
pub(super) const TO_FIRST_SLOT: u64 = (INSTALLING as u64) << FLAGS;
/// The tail word of a new queue.
pub(super) const EMPTY: u64 = (SHORT_START as u64) << FLAGS | NOBLOCK;

/// The position in a tail word.
pub(super) const fn position(tail: u64) -> u64 {
    tail >> FLAGS
}

/// The slot of a position within its block, or [`INSTALLING`].
pub(super) const fn offset(position: u64) -> usize {
    (position & (PLACES - 1)) as usize
}

/// How many messages were sent before a position.
pub(super) const fn number(position: u64) -> u64 {
    position / PLACES
}

/// The position of the same number at slot `start`.
pub(super) const fn at_slot(position: u64, start: usize) -> u64 {
    position & !(PLACES - 1) | start as u64
}

/// The tail word whose position is [`at_slot`].
pub(super) const fn tail_at_slot(tail: u64, start: usize) -> u64 {
    tail & !((PLACES - 1) << FLAGS) | (start as u64) << FLAGS
}

/// The tail word whose offset is [`INSTALLING`].
pub(super) const fn tail_at_installing(tail: u64) -> u64 {
    tail | (PLACES - 1) << FLAGS
}
