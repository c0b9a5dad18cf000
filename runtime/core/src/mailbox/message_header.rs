//! The one-word header of a message, which holds its context, a prefetch hint or nothing.
//!
//! The reply slot and the asker's task, which the reply wakes, are both in the cache of the asker's
//! core. Fetching them takes longer than all the other work that an actor does for a short ask. An
//! ask without a context therefore carries their addresses as a hint, and the processor prefetches
//! them while the actor is still handling the previous message.
//!
//! # Rules
//!
//! | word | means |
//! |---|---|
//! | null | nothing |
//! | even | a context pointer from [`Arc::into_raw`], with the bit [`REQUEST`] for a request |
//! | odd | a hint: the numbers of two cache lines, in [`FIELDS`] |
//!
//! * A *request* is the message that an ask has sent, before any handler has had it. Only a request
//!   has a hint.
//! * A hint is passed only to [`prefetch_to_write`]. The ask may have completed long ago, and the
//!   memory may have been reused.
//! * The word is too small for two full addresses, so the upper bits are taken from the header's
//!   own address. Heaps are rarely more than 128 GB apart. If they are, the hint has no effect.

#![allow(unsafe_code)]

use std::marker::PhantomData;
use std::mem::ManuallyDrop;
use std::ptr;
use std::sync::Arc;

use super::prefetch::prefetch_to_write;

const HINT: usize = 1;
/// Marks a context pointer as that of a request. The alignment of an `Arc` leaves this bit free.
const REQUEST: usize = 2;

/// A cache line has 64 bytes.
const LINE_BITS: u32 = 6;
/// The bit offset and the width of each cache line number in the word.
const FIELDS: [(u32, u32); 2] = [(1, usize::BITS / 2 - 1), (usize::BITS / 2, usize::BITS / 2)];

/// See the [module](self).
pub(crate) struct MessageHeader<C> {
    word: *const C,
    _context: PhantomData<Arc<C>>,
}

// SAFETY: The word is either an owned `Arc<C>`, which is `Send` under these bounds, or an address
// that is never dereferenced.
unsafe impl<C: Send + Sync> Send for MessageHeader<C> {}
// SAFETY: A shared reference exposes at most a `&C`, as `Arc<C>` does under these bounds.
unsafe impl<C: Send + Sync> Sync for MessageHeader<C> {}

impl<C> MessageHeader<C> {
    fn of(word: *const C) -> Self {
        Self {
            word,
            _context: PhantomData,
        }
    }

    /// Creates a header without a context or hint.
    #[inline(always)]
    pub(crate) fn empty() -> Self {
        Self::of(ptr::null())
    }

    pub(crate) fn context(context: Option<Arc<C>>) -> Self {
        Self::of(context.map_or(ptr::null(), Arc::into_raw))
    }

    /// Creates the header of a request that has no addresses for a hint.
    pub(crate) fn request(context: Option<Arc<C>>) -> Self {
        match context {
            Some(context) => Self::of(Arc::into_raw(context).map_addr(|address| address | REQUEST)),
            None => Self::hint([ptr::null(); 2]),
        }
    }

    /// Creates a hint for two addresses that handling the message will write to.
    #[inline(always)]
    pub(crate) fn hint(at: [*const (); 2]) -> Self {
        let [first, second] = std::array::from_fn(|which| {
            let (from, bits) = FIELDS[which];
            (at[which].addr() >> LINE_BITS & ones(bits)) << from
        });
        Self::of(ptr::without_provenance(HINT | first | second))
    }

    #[inline(always)]
    pub(crate) fn is_empty(&self) -> bool {
        self.word.is_null()
    }

    #[inline(always)]
    pub(crate) fn is_hint(&self) -> bool {
        self.word.addr() & HINT != 0
    }

    pub(crate) fn is_request(&self) -> bool {
        self.word.addr() & (HINT | REQUEST) != 0
    }

    fn context_pointer(&self) -> *const C {
        self.word.map_addr(|address| address & !REQUEST)
    }

    /// Changes the context, after creating it if there is none. A request stays a request.
    pub(crate) fn change_context(&mut self, change: impl FnOnce(&mut Arc<C>))
    where
        C: Default,
    {
        let is_request = self.is_request();
        let mut context = self.take().unwrap_or_default();
        change(&mut context);
        *self = if is_request {
            Self::request(Some(context))
        } else {
            Self::context(Some(context))
        };
    }

    /// Prefetches the hinted addresses, if there are any.
    #[inline(always)]
    pub(crate) fn prefetch(&self) {
        if self.is_hint() {
            for at in self.hinted() {
                prefetch_to_write(at);
            }
        }
    }

    #[inline(always)]
    fn hinted(&self) -> [*const (); 2] {
        let word = self.word.addr();
        let near = ptr::from_ref(self).addr();
        FIELDS.map(|(from, bits)| {
            let number = word >> from & ones(bits);
            let above = near >> LINE_BITS & !ones(bits);
            ptr::without_provenance((above | number) << LINE_BITS)
        })
    }

    pub(crate) fn get(&self) -> Option<&C> {
        if self.is_empty() || self.is_hint() {
            return None;
        }
        // SAFETY: Any other word came from `Arc::into_raw`, apart from the bit that is cleared here,
        // and `self` holds its reference count.
        Some(unsafe { &*self.context_pointer() })
    }

    /// Takes the context and leaves the header empty.
    pub(crate) fn take(&mut self) -> Option<Arc<C>> {
        let taken = ManuallyDrop::new(std::mem::replace(self, Self::empty()));
        taken.get()?;
        // SAFETY: The pointer came from `Arc::into_raw`. `taken` is not dropped, so its reference
        // count moves to the result.
        Some(unsafe { Arc::from_raw(taken.context_pointer()) })
    }
}

impl<C> Drop for MessageHeader<C> {
    #[inline]
    fn drop(&mut self) {
        if !self.is_empty() {
            drop(self.take());
        }
    }
}

/// Returns a mask of the lowest `bits` bits.
const fn ones(bits: u32) -> usize {
    (1 << bits) - 1
}

#[cfg(all(test, not(any(treewarden_loom, treewarden_shuttle))))]
mod tests {
    use super::*;

    #[test]
    fn a_context_is_owned() {
        let context = Arc::new(7u8);
        let mut header = MessageHeader::context(Some(context.clone()));
        assert_eq!((header.get(), header.is_hint()), (Some(&7), false));
        assert_eq!(Arc::strong_count(&context), 2);
        assert_eq!(header.take().as_deref(), Some(&7));
        assert!(header.is_empty() && header.take().is_none());
        drop(MessageHeader::context(Some(context.clone())));
        assert_eq!(Arc::strong_count(&context), 1);
    }

    #[test]
    fn request_keeps_its_mark_and_owns_its_context() {
        let context = Arc::new(7u8);
        for given in [None, Some(context.clone())] {
            let mut header = MessageHeader::request(given);
            header.change_context(|context| *Arc::make_mut(context) = 8);
            assert_eq!((header.get(), header.is_request()), (Some(&8), true));
        }
        assert_eq!(Arc::strong_count(&context), 1);
        assert!(!MessageHeader::context(Some(context)).is_request());
    }

    #[test]
    fn hint_resolves_to_cache_lines_of_nearby_addresses() {
        let near = [[0u8; 100]; 2];
        let header =
            MessageHeader::<u8>::hint(near.each_ref().map(|message| ptr::from_ref(message).cast()));
        assert!(header.is_hint() && header.get().is_none());
        for (hinted, near) in header.hinted().iter().zip(&near) {
            assert_eq!(hinted.addr(), ptr::from_ref(near).addr() & !63);
        }
        header.prefetch();
    }
}
