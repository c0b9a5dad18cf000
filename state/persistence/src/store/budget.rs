//! [`CompactionBudget`]: one limit for the garbage of many stores.
//!
//! On its own, a store compacts once it has three finished files. That is too much garbage for each
//! of hundreds of stores. The *excess* of a store is the part of its log above twice its live data.
//! While the excess of all stores is above the budget, one task compacts those with the most.
//!
//! The task starts a round only after writes, so it costs an idle process nothing.

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::{Duration, Instant};

use tokio::sync::watch;
use treewarden_base::env;
use treewarden_base::sync::MutexExt;

use super::queue::Queue;
use super::tidier::{Queued, until_due};
use crate::common::error::AppendError;
use crate::log::Shared;
use crate::log::tidy::{self, Stopped};
use crate::pool::{self, Lane, Task};

/// The pause between two rounds. It limits how often a busy store starts a new file.
const PAUSE: Duration = Duration::from_millis(500);
/// How long a store is left alone after its compaction has failed.
const FAILURE_PAUSE: Duration = Duration::from_secs(60);
/// A smaller excess is not worth a new file.
const EXCESS_MIN: u64 = 16 << 10;
/// A log is measured again when its size has changed by this fraction. A round is due when this
/// fraction of the budget has been written.
const FRACTION: u64 = 8;

/// A limit for the garbage of the stores that are opened with it. Not part of the public API.
#[derive(Clone)]
pub struct CompactionBudget(Arc<Budget>);

struct Budget {
    bytes: u64,
    /// The bytes that were written since the task was last notified.
    written: AtomicU64,
    /// The stores that the task does not have yet.
    joined: Arc<Mutex<Vec<Member>>>,
    /// The task starts when it is first needed, and stops with this sender.
    notify: OnceLock<watch::Sender<()>>,
}

struct Member {
    shared: Weak<Shared>,
    queue: Weak<Queue>,
    /// The size of the log when its excess was measured.
    measured: u64,
    excess: u64,
    failed_at: Option<Instant>,
}

impl CompactionBudget {
    /// Lets the logs together exceed twice their live data by about this many bytes.
    #[must_use]
    pub fn new(bytes: u64) -> Self {
        Self(Arc::new(Budget {
            bytes,
            written: AtomicU64::new(0),
            joined: Arc::default(),
            notify: OnceLock::new(),
        }))
    }

    /// Adds a store until it is closed. The holds of its followers must exist by now.
    pub(super) fn join(&self, shared: &Arc<Shared>, queue: &Arc<Queue>) {
        let mut joined = self.0.joined.locked();
        joined.retain(|member| member.queue.strong_count() > 0);
        joined.push(Member::new(shared, queue));
        drop(joined);
        let bytes = shared.index().bytes();
        self.count(bytes);
    }

    /// Counts bytes that were added to a log.
    pub(super) fn count(&self, bytes: u64) {
        let budget = &self.0;
        if budget.written.fetch_add(bytes, Relaxed) + bytes > budget.bytes / FRACTION {
            budget.written.store(0, Relaxed);
            budget
                .notify
                .get_or_init(|| budget.start())
                .send_replace(());
        }
    }
}

impl Budget {
    fn start(&self) -> watch::Sender<()> {
        let (notify, mut notified) = watch::channel(());
        let joined = self.joined.clone();
        let bytes = self.bytes;
        Task::spawn(Lane::Background, async move {
            let mut members = Vec::new();
            let mut retries = 0;
            while until_due(&mut notified, retries).await {
                members.append(&mut joined.locked());
                // Boxed, so that the task is small while it waits.
                retries = match Box::pin(round(&mut members, bytes)).await {
                    Round::Within => 0,
                    Round::Wrote => 1,
                    Round::Blocked => retries + 1,
                };
                pool::sleep(PAUSE).await;
            }
        });
        notify
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Round {
    /// The stores were within the budget.
    Within,
    Wrote,
    /// Readers or failures have prevented all compaction.
    Blocked,
}

async fn round(members: &mut Vec<Member>, budget: u64) -> Round {
    members.retain_mut(|member| member.measure().is_some());
    members.sort_by_key(|member| std::cmp::Reverse(member.excess));
    let mut excess: u64 = members.iter().map(|member| member.excess).sum();
    if excess <= budget {
        return Round::Within;
    }
    let mut outcome = Round::Blocked;
    for member in members {
        if excess <= budget {
            break;
        }
        // Also if it stays. The other stores must not be compacted continuously in its place.
        excess -= member.excess;
        if member.compact().await {
            outcome = Round::Wrote;
        }
    }
    outcome
}

impl Member {
    fn new(shared: &Arc<Shared>, queue: &Arc<Queue>) -> Self {
        Self {
            shared: Arc::downgrade(shared),
            queue: Arc::downgrade(queue),
            measured: 0,
            excess: 0,
            failed_at: None,
        }
    }

    fn if_open(&self) -> Option<(Arc<Shared>, Arc<Queue>)> {
        let queue = self.queue.upgrade().filter(|queue| !queue.is_closed())?;
        Some((self.shared.upgrade()?, queue))
    }

    /// Updates the excess, or returns `None` if the store has closed.
    fn measure(&mut self) -> Option<()> {
        let (shared, _) = self.if_open()?;
        let bytes = shared.index().bytes();
        // Measuring visits every journal.
        if bytes.abs_diff(self.measured) >= self.measured / FRACTION {
            let excess = tidy::excess(&shared);
            self.excess = if excess < EXCESS_MIN { 0 } else { excess };
            self.measured = bytes;
        }
        Some(())
    }

    /// Returns whether the log has changed.
    async fn compact(&mut self) -> bool {
        let is_paused = self
            .failed_at
            .is_some_and(|at| env::since(at) < FAILURE_PAUSE);
        let Some((shared, queue)) = self.if_open().filter(|_| !is_paused) else {
            return false;
        };
        // Otherwise the store is already being compacted or purged.
        let Ok(_compacting) = shared.compacting.try_lock() else {
            return false;
        };
        let files = shared.files();
        match tidy::shrink(&shared, &mut Queued(queue)).await {
            Ok(()) => self.measured = 0,
            Err(Stopped::Held | Stopped::Append(AppendError::Closed)) => {}
            // If the cause lasts, the store's own compaction reports it as a health problem.
            Err(error) => {
                crate::log_limited!(warn, store = %shared.store, %error, "failed to compact the log; it will be retried");
                self.failed_at = Some(env::now());
            }
        }
        shared.files() != files
    }
}

// `StoreOptions` contains a budget, and has been released with these traits.
impl UnwindSafe for CompactionBudget {}
impl RefUnwindSafe for CompactionBudget {}

impl fmt::Debug for CompactionBudget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("CompactionBudget")
            .field(&self.0.bytes)
            .finish()
    }
}

#[cfg(test)]
mod tests {
    use treewarden_test_support::until;

    use super::*;
    use crate::follow::{Cursor, Follow};
    use crate::storage::{Fault, Operation, SimulatedDisk};
    use crate::{Expected, NewEvent, Store, StoreOptions};

    const STATE: usize = 4000;

    fn disk() -> SimulatedDisk {
        SimulatedDisk::seeded(1).file_length(1 << 20)
    }

    async fn overwrite(store: &Store, times: u8) {
        for byte in 1..=times {
            let journal = store.journal("a");
            let payload = [byte; STATE];
            let put = journal.put(Expected::Any, NewEvent::new("state", 1, &payload));
            put.await.unwrap();
        }
    }

    fn bytes(store: &Store) -> usize {
        store.inner.shared.index().bytes() as usize
    }

    /// Returns a store that only the test's own rounds compact.
    async fn member() -> (Store, Member) {
        let store = Store::open(disk().storage()).await.unwrap();
        let member = Member::new(&store.inner.shared, &store.inner.queue);
        (store, member)
    }

    /// Runs rounds until the stores are within the budget.
    async fn settle(members: &mut Vec<Member>, budget: u64) {
        let mut compactions = 0;
        treewarden_test_support::soon(async {
            loop {
                match round(members, budget).await {
                    Round::Within => return,
                    Round::Wrote => compactions += 1,
                    Round::Blocked => tokio::task::yield_now().await,
                }
            }
        })
        .await;
        assert!(compactions <= 2, "{compactions} compactions");
    }

    #[tokio::test]
    async fn stores_share_one_budget_before_any_has_finished_a_file() {
        let options = StoreOptions::new().compaction_budget(CompactionBudget::new(100_000));
        let disks = [(); 8].map(|()| disk());
        let mut stores = Vec::new();
        for disk in &disks {
            let store = options.clone().open(disk.storage()).await.unwrap();
            overwrite(&store, 50).await;
            stores.push(store);
        }
        let total = || stores.iter().map(bytes).sum::<usize>();
        until("1.6 MB have shrunk", || total() < 400_000).await;
        for disk in disks {
            disk.cut_power();
            let store = Store::open(disk.storage()).await.unwrap();
            let state = store.journal("a").snapshot(u64::MAX).await.unwrap();
            assert_eq!(state.unwrap().payload, [50; STATE]);
        }
    }

    #[tokio::test]
    async fn only_the_stores_with_the_most_garbage_are_compacted() {
        let (small, a) = member().await;
        let (large, b) = member().await;
        overwrite(&small, 20).await;
        overwrite(&large, 40).await;
        settle(&mut vec![a, b], 100_000).await;
        assert!(bytes(&small) > 20 * STATE && bytes(&large) < 2 * STATE);
    }

    #[tokio::test]
    async fn tiny_live_values_are_not_compacted_again_and_again() {
        let (store, member) = member().await;
        let event = [NewEvent::new("added", 1, b"")];
        let mut transaction = store.transaction();
        for key in 0..3000 {
            let journal = store.journal(key.to_string());
            transaction = transaction.append(&journal, Expected::Any, &event);
        }
        transaction.commit().await.unwrap();
        overwrite(&store, 100).await;
        settle(&mut vec![member], 0).await;
        assert!(bytes(&store) < 150_000);
    }

    #[tokio::test]
    async fn forgotten_follower_can_return_also_to_the_next_owner() {
        let disk = disk();
        let follow = Follow::journals("a").with_states().named("view");
        let mut store = Store::open(disk.storage()).await.unwrap();
        let mut follower = follow.open(&store, Cursor::start()).unwrap();
        let cursor = follower.page().await.unwrap().cursor().clone();
        drop(follower);
        store.forget_follower("view").await.unwrap();
        overwrite(&store, 20).await;
        for _ in 0..2 {
            let member = Member::new(&store.inner.shared, &store.inner.queue);
            assert_eq!(round(&mut vec![member], 0).await, Round::Blocked);
            store.close().await.unwrap();
            store = Store::open(disk.storage()).await.unwrap();
        }
        let mut follower = follow.open(&store, cursor).unwrap();
        assert_eq!(follower.page().await.unwrap().len(), 20);
    }

    #[tokio::test]
    async fn bookmark_that_was_not_written_is_retried() {
        let disk = disk();
        let open = async || {
            StoreOptions::new()
                .inline()
                .open(disk.storage())
                .await
                .unwrap()
        };
        let store = open().await;
        let follow = Follow::journals("a").named("view");
        let mut follower = follow.open(&store, Cursor::start()).unwrap();
        disk.inject(Operation::Append, 0, Fault::IsFull);
        for _ in 0..2 {
            follower.page().await.unwrap();
        }
        disk.cut_power();
        assert_eq!(open().await.followers().len(), 1);
    }

    #[tokio::test]
    async fn lagging_follower_misses_nothing_and_causes_one_new_file() {
        let (store, member) = member().await;
        let follow = Follow::journals("a").with_states();
        let mut follower = follow.open(&store, Cursor::start()).unwrap();
        let mut members = vec![member];
        for _ in 0..4 {
            overwrite(&store, 10).await;
            round(&mut members, 0).await;
        }
        assert!(store.inner.shared.files().len() <= 2);
        let mut seen = 0;
        while seen < 40 {
            seen += follower.next().await.unwrap().unwrap().len();
        }
        drop(follower);
        settle(&mut members, 0).await;
        assert!(bytes(&store) < 2 * STATE);
    }
}
