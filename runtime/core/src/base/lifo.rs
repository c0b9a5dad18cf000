//! Keeps woken tasks out of tokio's LIFO slot on a worker that may block.
//!
//! Tokio keeps a worker's latest task in that slot, from which no other worker steals. A handler that
//! blocks would hold up the task there, such as the driver of all timers, a supervisor, or the
//! receiver of the handler's last message.

use std::cell::Cell;

use tokio::runtime::Handle;
use treewarden_base::{local::LocalExt, task};

thread_local! {
    static MAY_BLOCK: Cell<bool> = const { Cell::new(false) };
}

/// Sets whether this thread runs a handler that the watchdog may abandon.
pub(crate) fn set_may_block(may_block: bool) {
    MAY_BLOCK.store(may_block);
}

#[inline]
pub(crate) fn may_block() -> bool {
    MAY_BLOCK.load()
}

/// Lets any worker run the task that the caller has just woken or spawned. An empty task takes the
/// slot instead.
#[inline(never)]
pub(crate) fn share_woken_task() {
    if has_other_workers() {
        task::detach(async {});
    }
}

pub(crate) fn has_other_workers() -> bool {
    Handle::try_current().is_ok_and(|runtime| runtime.metrics().num_workers() > 1)
}
