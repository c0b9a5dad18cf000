//! The types whose values need no further [trial](super::trial).
//!
//! Serde offers no way to list the parts of a type, so the encoder looks up each type and each enum
//! variant as it meets them. A type inside an `Option` or a collection is therefore found with the
//! first message that contains it.

use std::{
    any::type_name,
    sync::atomic::{AtomicUsize, Ordering},
};

use treewarden_base::env::PerProcess;

/// The capacity of the table. A type that finds no slot only needs a trial for each of its values.
const SLOTS: usize = 4096;
/// The number of consecutive slots in which a key can be.
const PROBES: usize = 16;

pub(super) static PROVEN: PerProcess<Proven> =
    PerProcess::new(|| Proven([const { AtomicUsize::new(0) }; SLOTS]));

/// Identifies a type or one of its variants, in one encoding. It is never zero.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Key(usize);

impl Key {
    /// Returns the key of a type, or `None` for a primitive such as `u8` or `&str`, which is always
    /// proven. A `TypeId` exists only for `'static` types, so the key is the address of the name.
    /// The compiler may emit several copies of a name, each of which then gets one trial.
    #[inline(always)]
    pub(super) fn of<T: ?Sized>(is_named: bool) -> Option<Self> {
        let name = type_name::<T>();
        (name.len() > "&str".len()).then(|| Self(name.as_ptr().addr() + usize::from(is_named)))
    }

    /// Returns the key of a field that `skip_serializing_if` has omitted, which needs a default.
    pub(super) fn of_omitted(field: &'static str) -> Self {
        Self(field.as_ptr().addr())
    }

    #[inline(always)]
    pub(super) fn variant(self, index: u32) -> Self {
        // The odd factor spreads the variants of one type over all keys.
        let offset = (index as usize + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15_u64 as usize);
        Self(self.0.wrapping_add(offset) | 1 << (usize::BITS - 1))
    }
}

/// A hash set of keys with open addressing. Keys are never removed.
pub(super) struct Proven([AtomicUsize; SLOTS]);

impl Proven {
    /// Returns whether the key is in its first slot, where nearly all keys are.
    #[inline(always)]
    pub(super) fn has_first(&self, key: Key) -> bool {
        self.0[key.0 % SLOTS].load(Ordering::Relaxed) == key.0
    }

    pub(super) fn contains(&self, key: Key) -> bool {
        let stored = self.slots(key).map(|slot| slot.load(Ordering::Relaxed));
        stored
            .take_while(|stored| *stored != 0)
            .any(|stored| stored == key.0)
    }

    pub(super) fn insert(&self, key: Key) {
        for slot in self.slots(key) {
            let exchanged = slot.compare_exchange(0, key.0, Ordering::Relaxed, Ordering::Relaxed);
            if exchanged.is_ok() || exchanged == Err(key.0) {
                return;
            }
        }
    }

    fn slots(&self, key: Key) -> impl Iterator<Item = &AtomicUsize> {
        (0..PROBES).map(move |probe| &self.0[key.0.wrapping_add(probe) % SLOTS])
    }
}
