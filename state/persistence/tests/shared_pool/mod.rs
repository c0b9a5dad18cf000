//! Stores share a few threads, and a slow or idle store costs the others nothing.

mod asynchronous;
mod gated;
#[cfg(target_os = "linux")]
mod idle;

use std::time::Duration;

use tokio::task::JoinSet;
use treewarden_persistence::storage::{SimulatedDisk, Storage};
use treewarden_persistence::{AppendError, Appending, Expected, NewEvent, Store, StoreOptions};
use treewarden_test_support::{in_own_process, soon, until};

use self::gated::Gate;

fn disk(seed: u64) -> SimulatedDisk {
    SimulatedDisk::seeded(seed).file_length(16 << 10)
}

/// Opens a store that calls its storage only when the test makes it.
async fn open_quiet(storage: impl Storage) -> Store {
    let options = StoreOptions::new().scrub_rate(0).seal_after(Duration::MAX);
    soon(options.open(storage)).await.expect("it opens")
}

fn append(store: &Store, bytes: usize) -> Appending {
    let payload = vec![7; bytes];
    let event = [NewEvent::new("added", 1, &payload)];
    store.journal("a").append(Expected::Any, &event)
}

async fn count(store: Store) -> u64 {
    let mut replay = store.journal("a").replay(..);
    let mut count = 0;
    while let Some(events) = replay.next().await.expect("it reads") {
        count += events.iter().len() as u64;
    }
    count
}

/// Opens, writes, reads and closes a new store.
async fn use_a_store(options: StoreOptions) {
    let store = soon(options.open(disk(0).storage())).await.unwrap();
    soon(append(&store, 10)).await.unwrap();
    assert_eq!(soon(count(store.clone())).await, 1);
    soon(store.close()).await.unwrap();
}

#[tokio::test]
async fn hanging_blocking_stores_do_not_stall_the_others() {
    if !in_own_process() {
        return;
    }
    let gate = Gate::default();
    let mut stores = Vec::new();
    // More than there are threads for commits or for reads, on any machine.
    for seed in 0..20 {
        let store = open_quiet(gate.blocking(&disk(seed))).await;
        append(&store, 10).await.unwrap();
        stores.push(store);
    }
    gate.shut();
    let appends: Vec<_> = stores.iter().map(|store| append(store, 10)).collect();
    // One store has more pending reads than the pool could ever have threads.
    let reads: JoinSet<_> = (0..100).map(|_| count(stores[0].clone())).collect();
    until("the calls hang", || gate.state().calls >= 22).await;
    use_a_store(StoreOptions::new()).await;

    gate.open();
    for append in appends {
        assert_eq!(soon(append).await.unwrap().sequence, 2);
    }
    assert!(soon(reads.join_all()).await.iter().all(|&count| count > 0));
}

#[tokio::test]
async fn an_internal_store_works_when_all_commit_threads_hang() {
    if !in_own_process() {
        return;
    }
    let gate = Gate::default();
    let mut stores = Vec::new();
    for seed in 0..60 {
        stores.push(open_quiet(gate.blocking(&disk(seed))).await);
    }
    gate.shut();
    let _pending: Vec<_> = stores.iter().map(|store| append(store, 10)).collect();
    use_a_store(StoreOptions::new().internal()).await;
    gate.open();
}

#[tokio::test]
async fn commits_and_reads_go_on_when_all_background_threads_hang() {
    if !in_own_process() {
        return;
    }
    let gate = Gate::default();
    let mut stores = Vec::new();
    for seed in 0..60 {
        let options = StoreOptions::new().scrub_rate(2 << 20);
        stores.push(options.open(gate.blocking(&disk(seed))).await.unwrap());
    }
    gate.shut();
    until("a scrub hangs", || gate.state().calls > 0).await;
    assert_eq!(gate.state().thread, "store-upkeep");
    use_a_store(StoreOptions::new()).await;
    gate.open();
}

#[tokio::test]
async fn a_panicking_storage_fails_its_own_store_only() {
    let gate = Gate::default();
    let store = open_quiet(gate.blocking(&disk(1))).await;
    gate.state().panics = true;
    let failed = soon(append(&store, 10)).await;
    assert!(matches!(failed, Err(AppendError::Unknown(_))), "{failed:?}");
    assert!(soon(store.close()).await.is_err());
    assert!(soon(append(&store, 10)).await.is_err());
    assert!(soon(Store::open(gate.blocking(&disk(2)))).await.is_err());
    use_a_store(StoreOptions::new()).await;
}

#[tokio::test(start_paused = true)]
async fn a_paused_clock_does_not_jump_ahead_during_an_open_or_a_read() {
    let gate = Gate::default();
    let disk = disk(1);
    let open_later = || {
        gate.shut();
        let gate = gate.clone();
        std::thread::spawn(move || {
            std::thread::sleep(Duration::from_millis(50));
            gate.open();
        });
    };
    open_later();
    let store = open_quiet(gate.blocking(&disk)).await;
    append(&store, 10).await.unwrap();
    open_later();
    assert_eq!(soon(count(store)).await, 1);
}

/// Returns the storage calls of an open and of an append, after `events` were written to a log, and
/// the number of files that the log had.
async fn costs(events: usize, file_length: u64) -> (usize, usize, usize) {
    let gate = Gate::default();
    let disk = disk(1).file_length(file_length);
    let store = open_quiet(disk.storage()).await;
    for _ in 0..events / 20 {
        let appends: Vec<_> = (0..20).map(|_| append(&store, 100)).collect();
        for append in appends {
            append.await.unwrap();
        }
    }
    store.close().await.unwrap();
    let files = disk.contents().len();
    let store = open_quiet(gate.blocking(&disk)).await;
    let open = gate.state().calls;
    append(&store, 100).await.unwrap();
    let calls = gate.state().calls;
    (open, calls - open, files)
}

#[tokio::test]
async fn storage_calls_grow_with_files_and_not_with_events() {
    let (open, append, _) = costs(200, 1 << 20).await;
    assert_eq!(append, 3, "an append, a sync and the high-water mark");
    assert_eq!(costs(2000, 1 << 20).await, (open, append, 1));

    let (longer, append, files) = costs(2000, 16 << 10).await;
    assert!(files > 10, "{files}");
    assert_eq!(append, 3);
    // The header and the table of each further file.
    assert!(
        longer <= open + 2 * (files - 1),
        "{longer}, {open}, {files}"
    );
}

#[tokio::test]
async fn closed_store_is_no_longer_scrubbed() {
    let open = async |disk: SimulatedDisk| {
        let store = open_quiet(disk.storage()).await;
        for _ in 0..20 {
            append(&store, 10_000).await.unwrap();
        }
        store.close().await.unwrap();
        // At this rate, the first pass starts after two seconds.
        let options = StoreOptions::new().scrub_rate(512 << 10);
        options.open(disk.storage()).await.unwrap()
    };
    let closed = open(disk(1)).await;
    closed.close().await.unwrap();
    let before = closed.stats().scrubbed_bytes;
    let later = open(disk(2)).await;
    until("a later store is scrubbed", || {
        later.stats().scrubbed_bytes > 150_000
    })
    .await;
    assert_eq!(closed.stats().scrubbed_bytes, before);
}
