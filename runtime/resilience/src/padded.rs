//! A value that shares its cache line with nothing else.

use std::ops::Deref;

/// Aligned to 128 bytes, because x86 prefetches pairs of 64-byte lines and some ARM cores have
/// 128-byte lines.
#[derive(Debug, Default)]
#[repr(align(128))]
pub(crate) struct Padded<T>(pub(crate) T);

impl<T> Deref for Padded<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}
