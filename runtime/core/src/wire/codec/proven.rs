//! The types and [places](super::places) whose values need no further [trial](super::trial).
//!
//! Serde offers no way to list the parts of a type, so the encoder looks up each type and each enum
//! variant as it meets them. A type inside an `Option` or a collection is therefore found with the
//! first message that contains it.

use std::{any::type_name, cell::Cell};

/// The capacity of the table. A key that is evicted from it only needs another trial.
const SLOTS: usize = 2048;
/// The number of consecutive slots in which a key can be.
const PROBES: usize = 16;

const ODD_FACTOR: usize = 0x9E37_79B9_7F4A_7C15_u64 as usize;

thread_local! {
    /// A hash set of keys with open addressing. Each thread has its own, which needs no
    /// synchronization and costs each thread one trial for each type.
    static PROVEN: [Cell<usize>; SLOTS] = const { [const { Cell::new(0) }; SLOTS] };
}

/// Identifies a type or one of its variants in one encoding, or a place. Zero marks a free slot.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Key(usize);

impl Key {
    /// Returns the key of a type, or `None` for a primitive or a text, which is always proven.
    /// A `TypeId` exists only for `'static` types, so the key is the address of the name.
    /// The compiler may emit several copies of a name, each of which then gets one trial.
    #[inline(always)]
    pub(super) fn of<T: ?Sized>(is_named: bool) -> Option<Self> {
        let name = type_name::<T>();
        let is_leaf = match name {
            "alloc::string::String" | "&alloc::string::String" => true,
            _ => name.len() <= "&str".len() && !name.starts_with('['),
        };
        (!is_leaf).then(|| Self(name.as_ptr().addr() + usize::from(is_named)))
    }

    /// Returns the key of this struct or variant without a field that `skip_serializing_if` has
    /// omitted. That field needs a default.
    pub(super) fn without(self, field: &'static str) -> Self {
        self.variant(field.as_ptr().addr() as u32 | 1 << 31)
    }

    #[inline(always)]
    pub(super) fn variant(self, index: u32) -> Self {
        // The odd factor spreads the variants of one type over all keys.
        let offset = (index as usize).wrapping_add(1).wrapping_mul(ODD_FACTOR);
        Self(self.0.wrapping_add(offset) | 1 << (usize::BITS - 1))
    }

    /// Returns the place that follows this one after a step.
    #[inline(always)]
    pub(super) fn then(self, step: usize) -> Self {
        // The rotation moves the well-mixed bits to where they choose the slot.
        Self((self.0 ^ step).wrapping_mul(ODD_FACTOR).rotate_left(26))
    }

    #[inline(always)]
    pub(super) fn then_key(self, key: Self) -> Self {
        self.then(key.0)
    }

    /// Like [`then`](Self::then), with the address and the length of a constant as the step.
    #[inline(always)]
    pub(super) fn then_name(self, name: &str) -> Self {
        self.then(name.as_ptr().addr() ^ name.len().rotate_right(8))
    }

    /// Switches between the place of a map's keys and that of its values.
    #[inline(always)]
    pub(super) fn flipped(self) -> Self {
        Self(!self.0)
    }

    /// Returns whether the key is in its first slot, where nearly all proven keys are.
    #[inline(always)]
    pub(super) fn is_in_first_slot(self) -> bool {
        PROVEN.try_with(|slots| slots[self.0 % SLOTS].get()) == Ok(self.0)
    }

    /// Returns whether the key is proven. If so, it moves to its first slot for the next lookup.
    pub(super) fn is_proven(self) -> bool {
        PROVEN.with(|slots| {
            let slot = self.slot(slots);
            let is_proven = slot.get() == self.0;
            if is_proven {
                slot.swap(&slots[self.0 % SLOTS]);
            }
            is_proven
        })
    }

    pub(super) fn prove(self) {
        PROVEN.with(|slots| self.slot(slots).set(self.0));
    }

    /// Returns the slot that has this key, or else a free one, or else the first one.
    fn slot(self, slots: &[Cell<usize>; SLOTS]) -> &Cell<usize> {
        let mut probed = (0..PROBES).map(|probe| &slots[self.0.wrapping_add(probe) % SLOTS]);
        let found = probed.find(|slot| slot.get() == self.0 || slot.get() == 0);
        found.unwrap_or(&slots[self.0 % SLOTS])
    }
}
