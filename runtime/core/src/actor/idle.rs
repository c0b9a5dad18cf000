//! Frees memory that was kept for immediate reuse and has stayed unused.
//!
//! A mailbox allocates its first block for its first message and keeps it between messages.
//! Otherwise an actor that receives one request at a time would allocate for each. An actor that
//! parks with a block joins its system's idle list. The [roots](crate::system::roots) table also joins when
//! a root has ended and the memory of its address remains. The list is swept every
//! [`SWEEP_INTERVAL`]: an entry that has handled no message since the previous sweep frees its
//! memory and leaves the list. The sweeper task runs only while the list is not empty.
//!
//! An entry keeps the allocation of an address that has ended. A shard therefore drops such entries
//! whenever its length has doubled, so that they never outnumber the live ones by much.
//!
//! An actor that takes no messages may also be stuck, so the sweep starts the search for
//! [deadlocks](crate::actor::deadlock).

use std::{
    collections::VecDeque,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;

use crate::actor::cell::{Cell, command};

/// An idle actor frees its memory after at most two intervals, and a cycle of asks is reported
/// within the same time.
const SWEEP_INTERVAL: Duration = Duration::from_secs(4);
/// An actor's ID selects its shard, so the order of a sweep does not depend on threads.
const SHARDS: usize = 16;
/// The number of entries that the sweeper checks before it yields.
const SWEPT_AT_ONCE: usize = 256;
/// The length below which a shard keeps the entries of ended addresses until the next sweep.
const PURGED_FROM: usize = 32;

/// The memory owners of one system that may have memory to free.
#[derive(Default)]
pub(crate) struct IdleList {
    shards: [Shard; SHARDS],
    /// Whether a sweeper is running.
    is_swept: AtomicBool,
}

/// Aligned so that shards do not share a cache line.
#[derive(Default)]
#[repr(align(64))]
struct Shard(Mutex<Entries>);

#[derive(Default)]
struct Entries {
    listed: Vec<Listed>,
    /// The entries that the current sweep has not reached.
    unswept: VecDeque<Listed>,
    /// The length of `listed` after the entries of ended addresses were last dropped.
    purged_len: usize,
}

struct Listed {
    owner: Weak<dyn MemoryOwner>,
    /// How many messages had been handled at the last sweep.
    handled: u64,
}

/// An owner of memory that may no longer be needed.
pub(crate) trait MemoryOwner: Send + Sync {
    /// Returns a number that spreads the owners over the shards.
    fn spread(&self) -> u64 {
        0
    }
    /// Returns a count of activity. The owner is idle if it is unchanged since the last sweep.
    fn handled(&self) -> u64;
    /// Records that the owner has left the list. It rejoins when it next holds memory.
    fn leave_list(&self);
    /// Frees memory. Returns `false` if more remains, in which case the sweeper yields and calls it
    /// again.
    fn trim(&self) -> bool;
}

impl<M: Send + 'static> MemoryOwner for Cell<M> {
    fn spread(&self) -> u64 {
        self.core.id.get()
    }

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
    /// Adds an owner, which must not be listed already. If no sweeper is running and there is no
    /// tokio runtime to start one, the owner stays unlisted.
    pub(crate) fn add<H: MemoryOwner + 'static>(self: &Arc<Self>, owner: &Arc<H>) {
        let listed = Listed {
            owner: Arc::downgrade(owner) as Weak<dyn MemoryOwner>,
            handled: owner.handled(),
        };
        if !self.insert(owner.spread(), listed) {
            owner.leave_list();
        }
    }

    /// Returns `false`, without adding the entry, if no task could sweep it.
    fn insert(self: &Arc<Self>, spread: u64, listed: Listed) -> bool {
        if !self.is_swept.load(Ordering::SeqCst) && Handle::try_current().is_err() {
            return false;
        }
        self.shards[spread as usize % SHARDS]
            .0
            .locked()
            .push(listed);

        // An exiting sweeper clears the flag and then checks the shards, so either it sees this
        // entry, or this thread sees the cleared flag.
        if !self.is_swept.load(Ordering::SeqCst)
            && let Ok(runtime) = Handle::try_current()
            && !self.is_swept.swap(true, Ordering::SeqCst)
        {
            let sweeper = Sweeper {
                list: Arc::downgrade(self),
            };
            treewarden_base::task::detach_on(&runtime, sweeper.run());
        }
        true
    }

    fn is_empty(&self) -> bool {
        let mut shards = self.shards.iter();
        shards.all(|shard| shard.0.locked().listed.is_empty())
    }
}

impl Entries {
    fn push(&mut self, listed: Listed) {
        if self.listed.len() >= PURGED_FROM.max(2 * self.purged_len) {
            self.listed.retain(|listed| listed.owner.strong_count() > 0);
            self.purged_len = self.listed.len();
        }
        self.listed.push(listed);
    }

    /// Marks all entries as unswept. Some may be already, if a sweeper was dropped with its runtime.
    fn begin_sweep(&mut self) {
        let interrupted = std::mem::take(&mut self.unswept);
        self.unswept = std::mem::take(&mut self.listed).into();
        self.unswept.extend(interrupted);
        self.purged_len = 0;
    }

    fn take_slice(&mut self) -> Vec<Listed> {
        if self.unswept.len() <= SWEPT_AT_ONCE {
            return std::mem::take(&mut self.unswept).into();
        }
        self.unswept.drain(..SWEPT_AT_ONCE).collect()
    }
}

impl Shard {
    /// Trims and unlists the idle owners. The lock is not held meanwhile, because waking runs the
    /// executor's code, and this task may hold the last reference to an address.
    async fn sweep(&self) {
        self.0.locked().begin_sweep();
        loop {
            let mut slice = self.0.locked().take_slice();
            let is_last = slice.len() < SWEPT_AT_ONCE;

            let mut idle = Vec::new();
            slice.retain_mut(|listed| listed.is_active(&mut idle));
            self.keep(slice);

            for owner in idle {
                while !owner.trim() {
                    tokio::task::yield_now().await;
                }
            }
            if is_last {
                return;
            }
            tokio::task::yield_now().await;
        }
    }

    fn keep(&self, active: Vec<Listed>) {
        let mut entries = self.0.locked();
        entries.purged_len += active.len();
        entries.listed.extend(active);
    }
}

impl Listed {
    /// Returns whether the owner was active since the last sweep. An idle one leaves the list, and
    /// is added to `idle`.
    fn is_active(&mut self, idle: &mut Vec<Arc<dyn MemoryOwner>>) -> bool {
        let Some(owner) = self.owner.upgrade() else {
            return false;
        };
        let handled = owner.handled();
        let is_active = std::mem::replace(&mut self.handled, handled) != handled;
        if !is_active {
            owner.leave_list();
            idle.push(owner);
        }
        is_active
    }
}

/// The sweeper task. If its runtime is dropped, the next owner that is added starts a new task.
struct Sweeper {
    list: Weak<IdleList>,
}

impl Sweeper {
    async fn run(mut self) {
        loop {
            tokio::time::sleep(SWEEP_INTERVAL).await;
            if !self.sweep().await {
                return;
            }
        }
    }

    /// Returns `false` if the list is empty or gone. This task then detaches from it, because a new
    /// entry may already have started another task.
    async fn sweep(&mut self) -> bool {
        let Some(list) = self.list.upgrade() else {
            return false;
        };
        for shard in &list.shards {
            shard.sweep().await;
        }
        if !list.is_empty() {
            return true;
        }

        // An owner that was added since the check may still have seen the flag.
        list.is_swept.store(false, Ordering::SeqCst);
        let goes_on = !list.is_empty() && !list.is_swept.swap(true, Ordering::SeqCst);
        if !goes_on {
            self.list = Weak::new();
        }
        goes_on
    }
}

impl Drop for Sweeper {
    fn drop(&mut self) {
        if let Some(list) = self.list.upgrade() {
            list.is_swept.store(false, Ordering::SeqCst);
        }
    }
}

#[cfg(test)]
mod tests {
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

    impl MemoryOwner for IsListed {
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
            let list = system.idle_list();
            (len(list), list.is_swept.load(Ordering::SeqCst))
        });
        assert_eq!(added.join().expect("no panic"), (1, false));
    }

    #[test]
    fn owner_stays_unlisted_without_a_runtime() {
        let system = System::new("test");
        let owner = Arc::new(IsListed(AtomicBool::new(true)));
        system.idle_list().add(&owner);
        assert!(!owner.0.load(Ordering::SeqCst));
        assert!(system.idle_list().is_empty());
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
        assert!(!last.sweep().await, "the list is empty");
        list.add(&actor.cell);
        drop(last);
        assert!(list.is_swept.load(Ordering::SeqCst));
    }

    #[tokio::test(start_paused = true)]
    async fn ended_actors_free_their_memory() {
        let system = System::new("test");
        for _ in 0..500 {
            let actors = [(); 16].map(|()| system.spawn(Idle));
            for actor in &actors {
                actor.try_tell(()).unwrap();
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
            assert!(actors.iter().all(|actor| actor.cell.core.is_listed()));
            actors.iter().for_each(|actor| actor.stop());
        }

        // No sweep has run, and each entry keeps the allocation of an address.
        let kept = len(system.idle_list());
        assert!(kept <= SHARDS * PURGED_FROM, "{kept} of 8000");
    }

    #[tokio::test(start_paused = true)]
    async fn sweep_of_many_owners_yields_to_other_tasks() {
        let list = Arc::<IdleList>::default();
        let owners: Vec<_> = (0..10 * SWEPT_AT_ONCE)
            .map(|_| Arc::new(IsListed(AtomicBool::new(true))))
            .collect();
        owners.iter().for_each(|owner| list.add(owner));

        let mut sweep = std::pin::pin!(list.shards[0].sweep());
        let mut cx = std::task::Context::from_waker(std::task::Waker::noop());
        for slices in 1..=10 {
            assert!(sweep.as_mut().poll(&mut cx).is_pending());
            let swept = owners.iter().filter(|it| !it.0.load(Ordering::SeqCst));
            assert_eq!(swept.count(), slices * SWEPT_AT_ONCE);
        }
        assert!(sweep.poll(&mut cx).is_ready() && list.is_empty());
    }

    fn len(list: &IdleList) -> usize {
        let shards = list.shards.iter();
        shards.map(|shard| shard.0.locked().listed.len()).sum()
    }
}
