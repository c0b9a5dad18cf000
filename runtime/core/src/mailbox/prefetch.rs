//! Memory prefetching. These functions do nothing on unsupported targets.

#![allow(unsafe_code)]

/// Fetches the cache line of an address, which need not be valid, for reading.
#[inline(always)]
pub(crate) fn prefetch<T>(at: *const T) {
    #[cfg(all(target_arch = "x86_64", not(miri)))]
    {
        use std::arch::x86_64::{_MM_HINT_T0, _mm_prefetch};
        // SAFETY: A prefetch does not access memory, so it is valid for any address.
        unsafe { _mm_prefetch::<_MM_HINT_T0>(at.cast()) };
    }
    #[cfg(not(all(target_arch = "x86_64", not(miri))))]
    let _ = at;
}

/// Prefetches all cache lines of a value in parallel. The pointer may dangle. Without this, atomic
/// operations between the accesses would serialize the cache misses.
#[inline(always)]
pub(crate) fn prefetch_all<T>(value: *const T) {
    lines_of(value).for_each(prefetch);
}

/// [`prefetch_all`] for a value that is going to be written to.
#[inline(always)]
pub(crate) fn prefetch_all_to_write<T>(value: *const T) {
    lines_of(value).for_each(prefetch_to_write);
}

/// Returns one address in each cache line of a value.
#[inline(always)]
fn lines_of<T>(value: *const T) -> impl Iterator<Item = *const u8> {
    const LINE: usize = 64;
    let first = value.cast::<u8>();
    let lines = 0..size_of::<T>().div_ceil(LINE) + 1;
    lines.map(move |line| first.wrapping_add((line * LINE).min(size_of::<T>())))
}

/// [`prefetch`] for an address that is going to be written to.
#[inline(always)]
pub(super) fn prefetch_to_write<T>(at: *const T) {
    #[cfg(all(target_arch = "x86_64", not(miri)))]
    {
        // The intrinsic prefetches only for reading, unless the whole program is built for newer
        // processors.
        // SAFETY: A prefetch does not access memory, so it is valid for any address. Processors
        // without this instruction ignore it.
        unsafe {
            std::arch::asm!("prefetchw [{}]", in(reg) at, options(nostack, preserves_flags, readonly));
        }
    }
    #[cfg(not(all(target_arch = "x86_64", not(miri))))]
    let _ = at;
}
