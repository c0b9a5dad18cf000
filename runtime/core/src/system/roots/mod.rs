//! The roots of a system: its trees, and its actors outside any tree.
//!
//! Every start and exit of a standalone actor updates this table, from any worker, so the table is
//! sharded with one lock per shard. A thread uses the same shard for [`RUN`] consecutive starts.
//! Roots that were created together usually end together, so the worker that ends them finds the
//! lock and the entries in its cache. No foreign code runs under a lock.
//!
//! An ended root leaves only the allocation of its address. That stays in its entry until another
//! root reuses the entry or the [idle](crate::actor::idle) sweeper frees it. Otherwise, workers that end
//! thousands of actors would contend for the allocator's lock, which takes half of their time.
//!
//! The `index` module maps paths to entries, starting with the first lookup by path.
//!
//! Splitting an address into two blocks that glibc can free without its lock is slower on a single
//! thread.

mod index;

use std::{
    cell::Cell,
    collections::VecDeque,
    mem,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
};

use treewarden_base::env::PerProcess;
use treewarden_base::sync::MutexExt;

use self::index::{Index, Wanted};
use crate::{
    actor::idle::MemoryOwner,
    mailbox::ByClass,
    monitoring::snapshot::{Totals, TotalsByGroup},
    system::Root,
};

/// The number of shards, a power of two. Up to half as many workers rarely contend.
const SHARDS: usize = 16;
/// How many roots in a row a thread puts into the same shard.
const RUN: usize = 64;
/// The number of addresses that the sweeper frees before it yields. That takes some tens of
/// microseconds.
const GIVEN_BACK_AT_ONCE: usize = 512;

/// See the [module](self).
#[derive(Default)]
pub(crate) struct Roots {
    shards: [Shard; SHARDS],
    /// Whether the table is on the idle sweeper's list.
    is_listed: AtomicBool,
    /// Whether all shards have their index.
    is_indexed: AtomicBool,
    /// Held while the indexes are built.
    indexing: Mutex<()>,
    /// The totals of trees that have ended. Locked before any shard.
    ended_trees: Mutex<TotalsByGroup>,
}

/// Aligned so that shards do not share a cache line.
#[derive(Default)]
#[repr(align(64))]
struct Shard(Mutex<RootTable>);

#[derive(Default)]
struct RootTable {
    all: Vec<RootEntry>,
    /// Entries whose root has ended and that still hold the allocation of its address.
    left: VecDeque<u32>,
    /// Entries that hold nothing.
    empty: Vec<u32>,
    index: Option<Box<Index>>,
    /// The totals of standalone actors that have ended.
    ended: Counted,
}

/// The counters of a standalone actor. Each exit adds them under a shard's lock, so they are kept
/// minimal.
#[derive(Clone, Copy, Default)]
pub(crate) struct Counted {
    pub(crate) handled: u64,
    pub(crate) shed: ByClass,
}

struct RootEntry {
    /// The root's creation order, which the reused entry index does not show, or [`ENDED`].
    number: u64,
    root: Option<Weak<dyn Root>>,
}

const ENDED: u64 = u64::MAX;

impl Roots {
    /// Adds a root and returns its key. `number` must be unique, and greater than those of all
    /// earlier roots. `path` returns the root's path, if it has one.
    pub(crate) fn insert(
        &self,
        number: u64,
        root: Weak<dyn Root>,
        path: impl FnOnce() -> Option<Arc<str>>,
    ) -> usize {
        let shard = shard_of_this_thread();
        let root = Some(root);
        let mut table = self.shards[shard].0.locked();
        let (entry, left) = table.take(RootEntry { number, root });
        if let Some(index) = &mut table.index {
            index.add(number, entry, path());
        }
        drop(table);
        drop(left);
        entry as usize * SHARDS + shard
    }

    /// Removes an ended tree and records its totals. See [`remove`](Self::remove).
    #[must_use]
    pub(crate) fn remove_tree(&self, key: usize, totals: TotalsByGroup) -> bool {
        let mut ended = self.ended_trees.locked();
        ended.add_all(totals);
        self.remove(key, Counted::default())
    }

    /// The root with this key, if it is in memory.
    pub(crate) fn get(&self, key: usize) -> Option<Arc<dyn Root>> {
        let table = self.shards[key % SHARDS].0.locked();
        table.all.get(key / SHARDS)?.root.as_ref()?.upgrade()
    }

    /// Removes an ended root and records its counters. Returns `true` if the caller must add the
    /// table to the idle sweeper's list.
    #[must_use]
    pub(crate) fn remove(&self, key: usize, counted: Counted) -> bool {
        let entry = (key / SHARDS) as u32;
        self.shards[key % SHARDS].0.locked().leave(entry, counted);
        !self.is_listed.load(Ordering::Relaxed) && !self.is_listed.swap(true, Ordering::SeqCst)
    }

    /// Returns the live roots in creation order.
    pub(crate) fn all(&self) -> Vec<Arc<dyn Root>> {
        let mut numbered = Vec::new();
        for shard in &self.shards {
            numbered.extend(shard.0.locked().living());
        }
        in_order(numbered)
    }

    /// Returns the live roots and the totals of the ended ones. No root is counted in both.
    pub(crate) fn all_with_ended(&self) -> (Vec<Arc<dyn Root>>, Totals, TotalsByGroup) {
        let ended_trees = self.ended_trees.locked();
        let mut ended = Totals::default();
        let mut numbered = Vec::new();
        for shard in &self.shards {
            let table = shard.0.locked();
            ended.handled += table.ended.handled;
            ended.shed += table.ended.shed;
            numbered.extend(table.living());
        }
        (in_order(numbered), ended, ended_trees.clone())
    }

    /// Returns the roots that may contain this path, in creation order. That is usually one,
    /// regardless of the number of roots.
    pub(crate) fn that_may_have(&self, path: &str) -> Vec<Arc<dyn Root>> {
        if !self.is_indexed.load(Ordering::Acquire) {
            self.make_index();
        }
        let wanted = Wanted::new(path);
        let mut numbered = Vec::new();
        for shard in &self.shards {
            let table = shard.0.locked();
            let index = table.index.iter();
            let found = index.flat_map(|index| index.find(&wanted));
            numbered.extend(found.filter_map(|entry| {
                let entry = &table.all[entry as usize];
                Some((entry.number, entry.root.as_ref()?.upgrade()?))
            }));
        }
        in_order(numbered)
    }

    /// Builds the path index of every shard. The first lookup by path calls this.
    #[cold]
    fn make_index(&self) {
        // Concurrent lookups wait here, and then find that the first one has built the index.
        let _turn = self.indexing.locked();
        if self.is_indexed.load(Ordering::Acquire) {
            return;
        }

        for shard in &self.shards {
            // From now on, new roots are indexed on insertion. Existing roots are asked for their
            // paths outside the lock, because other crates can implement `found_at`.
            let living: Vec<_> = {
                let mut table = shard.0.locked();
                table.index = Some(Box::default());
                let all = table.all.iter().enumerate();
                let living = all.filter(|(_, entry)| entry.number != ENDED);
                living
                    .filter_map(|(at, entry)| {
                        Some((at, entry.number, entry.root.as_ref()?.upgrade()?))
                    })
                    .collect()
            };
            let paths: Vec<_> = living.iter().map(|(.., root)| root.found_at()).collect();

            // A root may have ended in the meantime, and another may have taken its slot.
            let mut table = shard.0.locked();
            for ((at, number, _), path) in living.iter().zip(paths) {
                let is_there = table
                    .all
                    .get(*at)
                    .is_some_and(|root| root.number == *number);
                if is_there && let Some(index) = &mut table.index {
                    index.add(*number, *at as u32, path);
                }
            }
        }

        // This is set last, because a lookup in a partial index would miss existing roots.
        self.is_indexed.store(true, Ordering::Release);
    }
}

fn in_order(mut numbered: Vec<(u64, Arc<dyn Root>)>) -> Vec<Arc<dyn Root>> {
    numbered.sort_by_key(|(number, _)| *number);
    numbered.into_iter().map(|(_, root)| root).collect()
}

impl RootTable {
    /// Stores a root. Returns its entry, and the allocation that the previous root left there.
    fn take(&mut self, taken: RootEntry) -> (u32, Option<Weak<dyn Root>>) {
        if let Some(entry) = self.left.pop_back().or_else(|| self.empty.pop()) {
            let before = mem::replace(&mut self.all[entry as usize], taken);
            return (entry, before.root);
        }
        let entry = u32::try_from(self.all.len()).expect("a system has fewer than 2^32 roots");
        self.all.push(taken);
        // Reserve now, so that an exit never allocates. Before a large allocation, glibc sorts all
        // freed memory, which would stall thousands of exiting actors.
        self.left.reserve(self.all.len());
        (entry, None)
    }

    fn living(&self) -> impl Iterator<Item = (u64, Arc<dyn Root>)> {
        let living = self.all.iter().filter(|entry| entry.number != ENDED);
        living.filter_map(|entry| Some((entry.number, entry.root.as_ref()?.upgrade()?)))
    }

    fn leave(&mut self, entry: u32, counted: Counted) {
        let number = mem::replace(&mut self.all[entry as usize].number, ENDED);
        // An exit may be reported twice. Listing the entry twice would assign it to two roots.
        if number != ENDED {
            self.ended.handled += counted.handled;
            self.ended.shed += counted.shed;
            self.left.push_back(entry);
            if let Some(index) = &mut self.index {
                index.remove(number, entry);
            }
        }
    }

    /// Removes a batch of leftover allocations, oldest first. Resets the table once all entries are
    /// empty.
    fn clear_some(&mut self) -> Vec<Weak<dyn Root>> {
        let count = self.left.len().min(GIVEN_BACK_AT_ONCE);
        let mut memory = Vec::with_capacity(count);
        for entry in self.left.drain(..count) {
            memory.extend(self.all[entry as usize].root.take());
            self.empty.push(entry);
        }
        if self.empty.len() == self.all.len() {
            *self = Self {
                index: self.index.as_ref().map(|_| Box::default()),
                ended: self.ended,
                ..Self::default()
            };
        }
        memory
    }
}

/// The allocations of ended addresses are freed at the next sweep, regardless of recent activity.
impl MemoryOwner for Roots {
    fn handled(&self) -> u64 {
        0
    }

    fn leave_list(&self) {
        self.is_listed.store(false, Ordering::SeqCst);
    }

    fn trim(&self) -> bool {
        self.shards.iter().all(|shard| {
            let memory = shard.0.locked().clear_some();
            memory.is_empty()
        })
    }
}

/// Threads start at different shards, so concurrent spawns rarely contend.
fn shard_of_this_thread() -> usize {
    static THREADS: PerProcess<AtomicUsize> = PerProcess::new(|| AtomicUsize::new(0));
    thread_local! {
        static INSERTED: Cell<usize> =
            Cell::new(5 * RUN * THREADS.get().fetch_add(1, Ordering::Relaxed));
    }
    // An exiting thread has lost this counter, but may still spawn.
    let inserted = INSERTED.try_with(|inserted| inserted.replace(inserted.get().wrapping_add(1)));
    inserted.unwrap_or(0) / RUN % SHARDS
}

#[cfg(test)]
mod tests {
    use std::{any::Any, future::Future, pin::Pin, time::Duration};

    use super::*;
    use crate::{Actor, ActorRef, AddressState, Context, Failure, Inspect, System, TreeSnapshot};

    struct Idle;

    impl Actor for Idle {
        type Msg = ();
        type Error = Failure;

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    /// A system, and some of its actors.
    struct Scene {
        system: System,
        actors: Vec<ActorRef<()>>,
    }

    impl Scene {
        fn of(actors: usize) -> Self {
            let system = System::new("test");
            let actors = (0..actors).map(|_| system.spawn(Idle)).collect();
            Self { system, actors }
        }

        fn root(&self, index: usize) -> Weak<dyn Root> {
            Arc::downgrade(&self.actors[index].cell) as Weak<dyn Root>
        }

        /// Returns the number of addresses whose allocation an entry still holds.
        fn kept(&self) -> usize {
            let cells = self.actors.iter().map(|actor| Arc::weak_count(&actor.cell));
            cells.sum()
        }

        async fn end_all(&self) {
            for actor in &self.actors {
                actor.stop();
            }
            for actor in &self.actors {
                while actor.cell.core.state() != AddressState::Gone {
                    tokio::task::yield_now().await;
                }
            }
            assert!(self.system.snapshot().roots.is_empty());
        }
    }

    #[tokio::test]
    async fn new_root_reuses_last_freed_entry_and_returns_its_leftover() {
        let scene = Scene::of(4);
        let entry = |index| RootEntry {
            number: index as u64,
            root: Some(scene.root(index)),
        };
        let mut table = RootTable::default();
        for index in 0..3 {
            assert_eq!(table.take(entry(index)).0, index as u32);
        }
        table.leave(0, Counted::default());
        table.leave(1, Counted::default());
        let (taken, left) = table.take(entry(3));
        assert_eq!(taken, 1);
        assert!(left.is_some_and(|left| left.ptr_eq(&scene.root(1))));

        // The leftover allocation is freed, and the entries remain while any of them holds a root.
        assert_eq!(table.clear_some().len(), 1);
        assert_eq!(table.clear_some().len(), 0);
        let (taken, left) = table.take(entry(0));
        assert_eq!((taken, left.is_some()), (0, false));
        for entry in [0, 1, 1, 2] {
            table.leave(entry, Counted::default());
        }
        assert_eq!(table.clear_some().len(), 3);
        assert_eq!(table.all.capacity(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn the_memory_of_ended_addresses_is_given_back_within_five_seconds() {
        let mut scene = Scene::of(0);
        // First more than one batch, and then a few actors to show that the sweep repeats.
        for count in [2 * SHARDS * GIVEN_BACK_AT_ONCE, 3] {
            let actors = (0..count).map(|_| scene.system.spawn(Idle));
            scene.actors = actors.collect();
            scene.end_all().await;
            assert_eq!(scene.kept(), count);
            tokio::time::sleep(Duration::from_secs(5)).await;
            while scene.kept() > 0 {
                tokio::task::yield_now().await;
            }
        }
    }

    /// A root that counts its lookups.
    struct Asked {
        path: Option<Arc<str>>,
        times: AtomicUsize,
    }

    impl Inspect for Asked {
        fn inspect(&self) -> TreeSnapshot {
            unreachable!("nobody looks")
        }
    }

    impl Root for Asked {
        fn shutdown(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
            Box::pin(async {})
        }

        fn find(self: Arc<Self>, _: &str) -> Option<(Box<dyn Any + Send>, &'static str)> {
            self.times.fetch_add(1, Ordering::Relaxed);
            None
        }

        fn found_at(&self) -> Option<Arc<str>> {
            self.path.clone()
        }
    }

    #[tokio::test]
    async fn a_look_up_by_path_asks_only_the_roots_that_may_have_it() {
        let system = System::new("test");
        let asked = |path: Option<&str>| {
            let root = Arc::new(Asked {
                path: path.map(Into::into),
                times: AtomicUsize::new(0),
            });
            let attachment = system.attach_root(Arc::downgrade(&root) as Weak<dyn Root>);
            (root, attachment)
        };
        let before: Vec<_> = (0..100)
            .map(|number| asked(Some(&format!("/tree-{number}"))))
            .collect();
        let somewhere = asked(None);
        let times = || {
            let times = before
                .iter()
                .map(|(root, _)| root.times.swap(0, Ordering::Relaxed));
            times
                .enumerate()
                .filter(|(_, times)| *times > 0)
                .collect::<Vec<_>>()
        };
        let look = |path| assert!(system.actor::<()>(path).is_err());
        // The first lookup indexes the existing roots. Later lookups also find roots added since.
        look("/tree-7/a/b");
        assert_eq!(times(), [(7, 1)]);
        let after = asked(Some("/tree-x/y"));
        look("/tree-x/y/z");
        look("/tree-x");
        look("/tree-x/yz");
        assert_eq!(times(), []);
        assert_eq!(after.0.times.load(Ordering::Relaxed), 1);
        assert_eq!(somewhere.0.times.load(Ordering::Relaxed), 4);
    }

    #[tokio::test]
    async fn actors_are_found_by_path_until_they_end() {
        let scene = Scene::of(3);
        let is_found = |actor: &ActorRef<()>| scene.system.actor::<()>(&actor.path()).is_ok();
        assert!(scene.actors.iter().all(is_found));
        let named = || {
            scene
                .system
                .spawn_named("same", Idle)
                .expect("the name is free")
        };
        let first = named();
        // Of two actors with the same path, the older is found until it ends, and then the newer.
        scene.system.registry().unregister("same");
        let second = named();
        assert_eq!(scene.system.actor::<()>("/same"), Ok(first.clone()));
        for gone in [&first, &scene.actors[1]] {
            gone.stop();
            gone.closed().await;
        }
        assert_eq!(scene.system.actor::<()>("/same"), Ok(second));
        assert!(!is_found(&scene.actors[1]) && is_found(&scene.actors[2]));
        assert!(is_found(&scene.system.spawn(Idle)));
    }
}
