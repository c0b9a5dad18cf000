//! The words of the FIFO.
//!
//! A *position* has two parts: its *number*, which is how many messages were sent before it, and its *offset*, which is a slot of its
//! block, or [`INSTALLING`]. Both grow by one with each message; the offset goes back to 0 where a block begins, and wherever the
//! consumer says so. The tail word is the position of the next send above four flags. That leaves 55 bits for the number: 36 years at 30
//! million messages a second, so nothing here wraps.

use super::block::SLOTS;

/// Nothing more is taken.
pub(super) const CLOSED: u64 = 1;
/// Senders wait in line, others must not overtake.
pub(super) const WAITERS: u64 = 1 << 1;
/// No block is installed; the offset is 0.
pub(super) const NOBLOCK: u64 = 1 << 2;
/// The consumer sleeps. Whoever reserves the next slot takes the flag away, and wakes it.
pub(super) const PARKED: u64 = 1 << 3;

const FLAGS: u32 = 4;
const PLACES: u64 = SLOTS as u64 + 1;
const _: () = assert!(PLACES.is_power_of_two(), "the offset is a mask");

/// One message, as it is added to a position.
pub(super) const NEXT: u64 = PLACES + 1;
/// One message, as it is added to the tail word.
pub(super) const ONE: u64 = NEXT << FLAGS;
/// The offset at which no slot is. The tail stands there while its block changes, and the head until the consumer leaves its block.
pub(super) const INSTALLING: usize = SLOTS;
/// From [`INSTALLING`] to the first slot, as it is subtracted from the tail word.
pub(super) const TO_FIRST_SLOT: u64 = (INSTALLING as u64) << FLAGS;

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

/// The position of the same number at the first slot of a block.
pub(super) const fn at_first_slot(position: u64) -> u64 {
    position & !(PLACES - 1)
}

/// The tail word whose position is [`at_first_slot`].
pub(super) const fn tail_at_first_slot(tail: u64) -> u64 {
    tail & !((PLACES - 1) << FLAGS)
}

/// The tail word whose offset is [`INSTALLING`].
pub(super) const fn tail_at_installing(tail: u64) -> u64 {
    tail | (PLACES - 1) << FLAGS
}
