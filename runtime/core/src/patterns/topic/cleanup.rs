//! Completes the work that a dropped publish leaves behind. A destructor cannot yield, so a task
//! does that work in slices.

use tokio::runtime::Handle;

use crate::actor::cell::poll_budget::YieldNow;

/// Does a slice of the work, and returns whether more remains. It may be called again after the end.
type Slice = Box<dyn FnMut() -> bool + Send>;

/// Dropping it does the remaining work at once.
struct Cleanup(Slice);

impl Cleanup {
    async fn run(mut self) {
        while (self.0)() {
            YieldNow::default().await;
        }
    }
}

impl Drop for Cleanup {
    fn drop(&mut self) {
        while (self.0)() {}
    }
}

/// Calls `slice` until the work is done, also if there is no runtime or it shuts down.
pub(super) fn clean_up(slice: Slice) {
    let cleanup = Cleanup(slice);
    if let Ok(runtime) = Handle::try_current() {
        treewarden_base::task::detach_on(&runtime, cleanup.run());
    }
}
