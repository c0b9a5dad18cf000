//! The word that lies beside a message: its context, or where its answer is going to be needed, or nothing.
//!
//! What an asker has used last lies in the caches of its own core: the slot of the answer, and its task, which the answer wakes. To fetch
//! both from there takes longer than everything else that an actor does for a short question. So a question without a context says where
//! they are, and the processor fetches them while the actor still handles the question before.
//!
//! # Rules
//!
//! | word | means |
//! |---|---|
//! | null | nothing |
//! | even | a context, as [`Arc::into_raw`] left it |
//! | odd | a hint: the numbers of two cache lines, in [`FIELDS`] |
//!
//! * A hint is for [`prefetch_to_write`] alone: who was asked may have answered long ago, and the memory may be another's.
//! * There is no room for whole addresses. The upper bits are those of the place where the word itself lies: heaps are seldom further apart
//!   than 128 GB, and where they are, the hint is in vain.

#![allow(unsafe_code)]

use std::marker::PhantomData;
use std::mem::ManuallyDrop;
use std::ptr;
use std::sync::Arc;

use super::prefetch::prefetch_to_write;

const HINT: usize = 1;

/// A cache line has 64 bytes.
const LINE_BITS: u32 = 6;
/// From which bit on a number lies in the word, and how many of its bits there is room for.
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

    /// Nothing.
    #[inline(always)]
    pub(crate) fn empty() -> Self {
        Self::of(ptr::null())
    }

    pub(crate) fn context(context: Option<Arc<C>>) -> Self {
        Self::of(context.map_or(ptr::null(), Arc::into_raw))
    }

    /// What is going to be written to when the message is handled.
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

    /// Has the processor fetch what a hint says.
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
        let (word, near) = (self.word.addr(), ptr::from_ref(self).addr());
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
        // SAFETY: Any other word came from `Arc::into_raw`, and `self` holds its reference count.
        Some(unsafe { &*self.word })
    }

    /// Takes the context, and leaves nothing.
    pub(crate) fn take(&mut self) -> Option<Arc<C>> {
        let taken = ManuallyDrop::new(std::mem::replace(self, Self::empty()));
        taken.get()?;
        // SAFETY: The pointer came from `Arc::into_raw`. `taken` is not dropped, so its reference
        // count moves to the result.
        Some(unsafe { Arc::from_raw(taken.word) })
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

/// So many bits, from the lowest on.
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
    fn a_hint_leads_to_the_cache_lines_of_what_is_near() {
        let near = [[0u8; 100]; 2];
        let header = MessageHeader::<u8>::hint(near.each_ref().map(|it| ptr::from_ref(it).cast()));
        assert!(header.is_hint() && header.get().is_none());
        for (hinted, near) in header.hinted().iter().zip(&near) {
            assert_eq!(hinted.addr(), ptr::from_ref(near).addr() & !63);
        }
        header.prefetch();
    }
}
