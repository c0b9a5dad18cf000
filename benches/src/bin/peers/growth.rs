//! How much memory a workload takes for its data at most.
//!
//! The kernel's account of the resident size may be wrong by some dozens of pages for each core. So this counts pages from the
//! page tables, again and again. Pages of the program itself do not count. Erlang's figure is the kernel's account: it is a
//! thousand times as large.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use treewarden_bench_support::memory::bytes_in;

/// How often it looks: a full mailbox stays full for longer.
const LOOK_INTERVAL: Duration = Duration::from_millis(2);

/// See the [module](self).
pub(crate) struct Growth {
    end: mpsc::Sender<()>,
    watcher: JoinHandle<u64>,
}

impl Growth {
    /// From now on.
    pub(crate) fn watch() -> Self {
        let (end, ended) = mpsc::channel();
        let (begin, begun) = mpsc::channel();
        let watcher = thread::spawn(move || {
            // What the looking needs itself is there before it counts.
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

    /// Ends it. The largest number of bytes above the start.
    pub(crate) fn largest(self) -> u64 {
        drop(self.end);
        self.watcher.join().expect("the watcher does not panic")
    }
}

/// Heap and stacks, counted from the page tables.
fn anonymous_bytes() -> u64 {
    bytes_in("/proc/self/smaps_rollup", "Anonymous:")
}
