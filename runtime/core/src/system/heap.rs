//! Makes the heap grow in fewer steps while many actors are spawned.
//!
//! On every thread except the main one, glibc extends the heap by only the requested amount. That
//! costs a system call for each page, or every ninth actor, which is a fifth of the time of a spawn
//! on a worker. The heap keeps its size after a free, so this module periodically allocates a block
//! and frees it untouched. Its pages do not become resident until they are used.

/// The heap is extended once per this many addresses.
const ADDRESSES: u64 = 64;
/// Enough for `ADDRESSES` supervised children, and below the 64 KiB at which glibc tries to shrink
/// a heap.
const BYTES: usize = 60 * 1024;

/// Called before the address with this number is created.
#[inline]
pub(super) fn grow_ahead(number: u64) {
    if cfg!(all(target_os = "linux", target_env = "gnu")) && number % ADDRESSES == ADDRESSES - 1 {
        grow();
    }
}

#[cold]
fn grow() {
    // The main thread's heap already grows in large steps.
    if std::thread::current().name() != Some("main") {
        drop(std::hint::black_box(Vec::<u8>::with_capacity(BYTES)));
    }
}

/// Makes the allocator merge the small blocks that were freed since the last call.
///
/// glibc postpones that until the next large allocation. After 200 000 actors have stopped, that one
/// allocation would take 40 ms, so an operation that works in slices calls this between them.
pub fn merge_freed_blocks() {
    const LARGE: usize = 4096;
    drop(std::hint::black_box(Vec::<u8>::with_capacity(LARGE)));
}
