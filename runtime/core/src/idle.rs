//! Giving back memory that is kept because it may be needed again at once, and was not.
//!
//! A mailbox takes its first block at its first message and keeps it between messages, because an actor that is asked one
//! question after the other would otherwise allocate for each. An actor that parks with a block gets on the list of its
//! system; so do its [roots](crate::roots) when one has ended and left the memory of its address. Every
//! [`SWEEP_INTERVAL`] the list is gone through: who has handled nothing since the sweep before gives its memory back, and
//! leaves the list. There is a sweeping task only while there is a list.

use std::{
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;

use crate::cell::{Cell, order};

/// Who has become idle gives its memory back after two intervals at most.
const SWEEP_INTERVAL: Duration = Duration::from_secs(5);

/// Those of one system who may have memory to give back.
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

/// Who holds memory that may not be needed.
pub(crate) trait MemoryHolder: Send + Sync {
    /// Unchanged since the last sweep: it is idle.
    fn handled(&self) -> u64;
    /// It is off the list from here on, and gets on it again when it next holds memory.
    fn leave_list(&self);
    /// Gives memory back. False: there is more, and others have their turn before it is called again.
    fn trim(&self) -> bool;
}

impl<M: Send + 'static> MemoryHolder for Cell<M> {
    fn handled(&self) -> u64 {
        self.core.handled()
    }

    fn leave_list(&self) {
        self.core.set_listed(false);
    }

    /// The block is its run loop's to give back.
    fn trim(&self) -> bool {
        self.core.give_order(order::TRIM);
        self.queue.signal().wake();
        true
    }
}

impl IdleList {
    /// Puts somebody on the list. The caller has made sure that it is not on it. If nobody sweeps and there is no tokio runtime here to
    /// do so, it stays off it.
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
            // A runtime that shuts down drops the task at once, and the sweeper's drop takes the lock.
            drop(state);
            let sweeper = Sweeper {
                list: Arc::downgrade(self),
            };
            runtime.spawn(sweeper.run());
        } else {
            holder.leave_list();
        }
    }

    /// Takes those off the list who are idle. True: somebody is still on it.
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

/// The sweeping task. If its runtime is dropped, the next one that gets on the list starts another task.
struct Sweeper {
    list: Weak<IdleList>,
}

impl Sweeper {
    async fn run(mut self) {
        loop {
            tokio::time::sleep(SWEEP_INTERVAL).await;
            let mut idle = Vec::new();
            let goes_on = self.sweep(&mut idle);
            // Outside the lock: waking is the executor's code.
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

    /// False: there is no list any more. The next one may have its own task already, so this one lets go of it.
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
    async fn an_actor_that_parks_while_its_runtime_shuts_down_gets_on_the_list_and_goes_on() {
        let system = System::new("test");
        let actor = system.spawn(Idle);
        // From outside, as on a thread of its own: a runtime cannot be dropped inside another one.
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
    fn where_nobody_can_sweep_one_stays_off_the_list_and_can_get_on_it_later() {
        let system = System::new("test");
        let holder = Arc::new(IsListed(AtomicBool::new(true)));
        system.idle_list().add(&holder);
        assert!(!holder.0.load(Ordering::SeqCst));
        assert!(system.idle_list().state.locked().listed.is_empty());
    }

    #[tokio::test]
    async fn an_actor_that_parks_while_the_last_task_ends_has_one_that_goes_on() {
        let system = System::new("test");
        let (list, actor) = (system.idle_list(), system.spawn(Idle));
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
