//! The types whose values need no further [trial](super::trial).
//!
//! Serde offers no way to list the parts of a type, so the encoder looks up each type and each enum
//! variant as it meets them. A type inside an `Option` or a collection is therefore found with the
//! first message that contains it.

use std::{any::type_name, cell::Cell};

/// The capacity of the table. A key that is evicted from it only needs another trial.
const SLOTS: usize = 1024;
/// The number of consecutive slots in which a key can be.
const PROBES: usize = 16;

thread_local! {
    /// A hash set of keys with open addressing. Each thread has its own, which needs no
    /// synchronization and costs each thread one trial for each type.
    static PROVEN: [Cell<usize>; SLOTS] = const { [const { Cell::new(0) }; SLOTS] };
}

/// Identifies a type or one of its variants, in one encoding. It is never zero.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Key(usize);

impl Key {
    /// Stands for any struct with a flattened field, and is never proven. The decoder of such a struct
    /// accepts any value, but shows that only if the flattened part is not empty.
    pub(super) const FLATTENED: Self = Self(1);

    /// Returns the key of a type, or `None` for a primitive such as `u8` or `&str`, which is always
    /// proven. A `TypeId` exists only for `'static` types, so the key is the address of the name.
    /// The compiler may emit several copies of a name, each of which then gets one trial.
    #[inline(always)]
    pub(super) fn of<T: ?Sized>(is_named: bool) -> Option<Self> {
        let name = type_name::<T>();
        (name.len() > "&str".len()).then(|| Self(name.as_ptr().addr() + usize::from(is_named)))
    }

    /// Returns the key of this struct or variant without a field that `skip_serializing_if` has
    /// omitted. That field needs a default.
    pub(super) fn without(self, field: &'static str) -> Self {
        self.variant(field.as_ptr().addr() as u32 | 1 << 31)
    }

    #[inline(always)]
    pub(super) fn variant(self, index: u32) -> Self {
        // The odd factor spreads the variants of one type over all keys.
        let offset = (index as usize)
            .wrapping_add(1)
            .wrapping_mul(0x9E37_79B9_7F4A_7C15_u64 as usize);
        Self(self.0.wrapping_add(offset) | 1 << (usize::BITS - 1))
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
        if self != Self::FLATTENED {
            PROVEN.with(|slots| self.slot(slots).set(self.0));
        }
    }

    /// Returns the slot that has this key, or else a free one, or else the first one.
    fn slot(self, slots: &[Cell<usize>; SLOTS]) -> &Cell<usize> {
        let mut probed = (0..PROBES).map(|probe| &slots[self.0.wrapping_add(probe) % SLOTS]);
        let found = probed.find(|slot| slot.get() == self.0 || slot.get() == 0);
        found.unwrap_or(&slots[self.0 % SLOTS])
    }
}
