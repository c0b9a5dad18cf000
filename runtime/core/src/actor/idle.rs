//! Frees memory that was kept for immediate reuse and has stayed unused.
//!
//! A mailbox allocates its first block for its first message and keeps it between messages.
//! Otherwise an actor that receives one request at a time would allocate for each. An actor that
//! parks with a block joins its system's idle list. The [roots](crate::system::roots) table also joins when
//! a root has ended and the memory of its address remains. The list is swept every
//! [`SWEEP_INTERVAL`]: an entry that has handled no message since the previous sweep frees its
//! memory and leaves the list. The sweeper task runs only while the list is not empty.
//!
//! An actor that takes no messages may also be stuck, so the sweep starts the search for
//! [deadlocks](crate::actor::deadlock).

use std::{
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;

use crate::actor::cell::{Cell, command};

/// An idle actor frees its memory after at most two intervals, and a cycle of asks is reported
/// within the same time.
const SWEEP_INTERVAL: Duration = Duration::from_secs(4);

/// The memory holders of one system that may have memory to free.
#[derive(Default)]
pub(crate) struct IdleList {
    state: Mutex<IdleState>,
}

#[derive(Default)]
struct IdleState {
    listed: Vec<Listed>,
    is_swept: bool,
}

struct Listed {
    holder: Weak<dyn MemoryHolder>,
    /// How many messages had been handled at the last sweep.
    handled: u64,
}

/// An owner of memory that may no longer be needed.
pub(crate) trait MemoryHolder: Send + Sync {
    /// Returns a count of activity. The holder is idle if it is unchanged since the last sweep.
    fn handled(&self) -> u64;
    /// Records that the holder has left the list. It rejoins when it next holds memory.
    fn leave_list(&self);
    /// Frees memory. Returns `false` if more remains, in which case the sweeper yields and calls it
    /// again.
    fn trim(&self) -> bool;
}

impl<M: Send + 'static> MemoryHolder for Cell<M> {
    fn handled(&self) -> u64 {
        self.core.handled()
    }

    fn leave_list(&self) {
        self.core.set_listed(false);
    }

    /// Asks the run loop to free the block, which the run loop owns.
    fn trim(&self) -> bool {
        self.core.send_command(command::TRIM | command::PROBE);
        self.queue.signal().wake();
        true
    }
}

impl<M: Send + 'static> Cell<M> {
    /// Adds this address to its system's list, unless it is listed already.
    #[cold]
    pub(crate) fn join_idle_list(self: &Arc<Self>) {
        if !self.core.set_listed(true) {
            self.core.system.idle_list().add(self);
        }
    }
}

impl IdleList {
    /// Adds a holder, which must not be listed already. If no sweeper is running and there is no
    /// tokio runtime to start one, the holder stays unlisted.
    pub(crate) fn add<H: MemoryHolder + 'static>(self: &Arc<Self>, holder: &Arc<H>) {
        let listed = Listed {
            holder: Arc::downgrade(holder) as Weak<dyn MemoryHolder>,
            handled: holder.handled(),
        };
        let mut state = self.state.locked();
        if state.is_swept {
            state.listed.push(listed);
        } else if let Ok(runtime) = Handle::try_current() {
            state.listed.push(listed);
            state.is_swept = true;
            // A runtime that shuts down drops the task at once, and the sweeper's drop takes the
            // lock.
            drop(state);
            let sweeper = Sweeper {
                list: Arc::downgrade(self),
            };
            treewarden_base::task::detach_on(&runtime, sweeper.run());
        } else {
            holder.leave_list();
        }
    }

    /// Moves idle holders from the list into `idle`. Returns whether any holders remain.
    fn sweep(&self, idle: &mut Vec<Arc<dyn MemoryHolder>>) -> bool {
        let mut state = self.state.locked();
        state.listed.retain_mut(|listed| {
            let Some(holder) = listed.holder.upgrade() else {
                return false;
            };
            let handled = holder.handled();
            if handled == listed.handled {
                holder.leave_list();
                idle.push(holder);
                return false;
            }
            listed.handled = handled;
            true
        });
        if state.listed.is_empty() {
            state.listed = Vec::new();
            state.is_swept = false;
        }
        state.is_swept
    }
}

/// The sweeper task. If its runtime is dropped, the next holder that is added starts a new task.
struct Sweeper {
    list: Weak<IdleList>,
}

impl Sweeper {
    async fn run(mut self) {
        loop {
            tokio::time::sleep(SWEEP_INTERVAL).await;
            let mut idle = Vec::new();
            let goes_on = self.sweep(&mut idle);
            // Trim outside the lock, because waking runs the executor's code.
            for holder in idle {
                while !holder.trim() {
                    tokio::task::yield_now().await;
                }
            }
            if !goes_on {
                return;
            }
        }
    }

    /// Returns `false` if the list is empty or gone. This task then detaches from it, because a new
    /// entry may already have started another task.
    fn sweep(&mut self, idle: &mut Vec<Arc<dyn MemoryHolder>>) -> bool {
        let goes_on = self.list.upgrade().is_some_and(|list| list.sweep(idle));
        if !goes_on {
            self.list = Weak::new();
        }
        goes_on
    }
}

impl Drop for Sweeper {
    fn drop(&mut self) {
        if let Some(list) = self.list.upgrade() {
            list.state.locked().is_swept = false;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::*;
    use crate::{Actor, Context, Failure, System};

    struct Idle;

    impl Actor for Idle {
        type Msg = ();
        type Error = Failure;

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    struct IsListed(AtomicBool);

    impl MemoryHolder for IsListed {
        fn handled(&self) -> u64 {
            0
        }

        fn leave_list(&self) {
            self.0.store(false, Ordering::SeqCst);
        }

        fn trim(&self) -> bool {
            true
        }
    }

    #[tokio::test]
    async fn adding_during_runtime_shutdown_does_not_deadlock() {
        let system = System::new("test");
        let actor = system.spawn(Idle);
        // Use another thread, like an actor on a dedicated one, because a runtime cannot be dropped
        // inside another runtime.
        let added = std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().build();
            let runtime = runtime.expect("one thread");
            let handle = runtime.handle().clone();
            drop(runtime);
            let _entered = handle.enter();
            system.idle_list().add(&actor.cell);
            let state = system.idle_list().state.locked();
            (state.listed.len(), state.is_swept)
        });
        assert_eq!(added.join().expect("no panic"), (1, false));
    }

    #[test]
    fn holder_stays_unlisted_without_a_runtime() {
        let system = System::new("test");
        let holder = Arc::new(IsListed(AtomicBool::new(true)));
        system.idle_list().add(&holder);
        assert!(!holder.0.load(Ordering::SeqCst));
        assert!(system.idle_list().state.locked().listed.is_empty());
    }

    #[tokio::test]
    async fn exiting_sweeper_does_not_disable_its_successor() {
        let system = System::new("test");
        let list = system.idle_list();
        let actor = system.spawn(Idle);
        list.add(&actor.cell);
        let mut last = Sweeper {
            list: Arc::downgrade(list),
        };
        assert!(!last.sweep(&mut Vec::new()), "nobody is left");
        list.add(&actor.cell);
        drop(last);
        assert!(list.state.locked().is_swept);
    }
}
