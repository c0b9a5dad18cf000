//! Measures the peak memory that a workload uses for its data.
//!
//! The kernel's resident size counter can be off by dozens of pages per core, so this module
//! repeatedly counts pages in the page tables instead. The program's code is excluded. Erlang's
//! result does use the kernel's counter, because that result is a thousand times larger.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use treewarden_bench_support::memory::bytes_in;

/// The sampling interval. A full mailbox stays full for longer than this.
const LOOK_INTERVAL: Duration = Duration::from_millis(2);

/// See the [module](self).
pub(crate) struct Growth {
    end: mpsc::Sender<()>,
    watcher: JoinHandle<u64>,
}

impl Growth {
    /// Starts sampling, with the current memory use as the baseline.
    pub(crate) fn watch() -> Self {
        let (end, ended) = mpsc::channel();
        let (begin, begun) = mpsc::channel();
        let watcher = thread::spawn(move || {
            // Sample once first, so that the sampler's own memory is part of the baseline.
            anonymous_bytes();
            let before = anonymous_bytes();
            let mut largest = before;
            let _ = begin.send(());
            while ended.recv_timeout(LOOK_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                largest = largest.max(anonymous_bytes());
            }
            largest - before
        });
        begun.recv().expect("the watcher says when it has begun");
        Self { end, watcher }
    }

    /// Stops sampling, and returns the peak number of bytes above the baseline.
    pub(crate) fn largest(self) -> u64 {
        drop(self.end);
        self.watcher.join().expect("the watcher does not panic")
    }
}

/// Heap and stacks, counted from the page tables.
fn anonymous_bytes() -> u64 {
    bytes_in("/proc/self/smaps_rollup", "Anonymous:")
}
