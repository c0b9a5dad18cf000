//! Has the heap grow in fewer steps while many actors are started.
//!
//! glibc extends the heap of each thread but the first by just what is asked for: a system call for
//! each page, or for every ninth actor, which is a fifth of a spawn on a worker. What was asked for
//! once stays there, so now and then a block is taken and given back untouched. No page of it is
//! resident before it is used.

/// After so many addresses room is made for as many more.
const ADDRESSES: u64 = 64;
/// Enough for so many supervised children, and less than the 64 KiB from which glibc tries to
/// shrink a heap.
const BYTES: usize = 60 * 1024;

/// The address with this number is about to be made.
#[inline]
pub(super) fn grow_ahead(number: u64) {
    if cfg!(all(target_os = "linux", target_env = "gnu")) && number % ADDRESSES == ADDRESSES - 1 {
        grow();
    }
}

#[cold]
fn grow() {
    // That heap grows in large steps anyway.
    if std::thread::current().name() != Some("main") {
        drop(std::hint::black_box(Vec::<u8>::with_capacity(BYTES)));
    }
}
