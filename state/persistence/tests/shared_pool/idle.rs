//! What idle stores hold, according to `/proc`.

use std::fs;
use std::path::Path;

use tokio::task::JoinSet;
use treewarden_persistence::storage::{Files, StorageErrorKind};
use treewarden_persistence::{OpenError, Store, StoreOptions};
use treewarden_test_support::{in_own_process, soon, temp_dir, until};

use super::{append, count, disk};

/// Returns the names of the threads of the pool.
fn threads() -> Vec<String> {
    let tasks = fs::read_dir("/proc/self/task").unwrap().flatten();
    let names = tasks.filter_map(|task| fs::read_to_string(task.path().join("comm")).ok());
    let names = names.filter(|name| name.starts_with("store"));
    names.map(|name| name.trim().into()).collect()
}

fn open_files(directory: &Path) -> Vec<String> {
    let directory = directory.canonicalize().unwrap();
    let all = fs::read_dir("/proc/self/fd").unwrap().flatten();
    let paths = all.filter_map(|open| open.path().read_link().ok());
    let name =
        |path: std::path::PathBuf| Some(path.strip_prefix(&directory).ok()?.to_str()?.into());
    paths.filter_map(name).collect()
}

fn size(directory: &Path) -> u64 {
    let entries = fs::read_dir(directory).unwrap().flatten();
    let found = entries.filter_map(|entry| entry.metadata().ok());
    found.map(|found| found.len()).sum()
}

#[tokio::test]
async fn many_stores_share_a_few_threads_and_idle_ones_keep_only_the_timer() {
    if !in_own_process() {
        return;
    }
    let working = (0..256).map(|seed| async move {
        let store = Store::open(disk(seed).storage()).await.unwrap();
        for _ in 0..3 {
            append(&store, 7000).await.unwrap();
        }
        assert_eq!(count(store.clone()).await, 3);
        store
    });
    let stores = soon(working.collect::<JoinSet<_>>().join_all()).await;
    // The pool has 13 threads on two cores and 62 on the largest machine, plus spares if the
    // machine is overloaded.
    assert!(threads().len() < stores.len() / 2, "{:?}", threads());
    until("only the timer is left", || threads() == ["store-timer"]).await;
    drop(stores);
    until("no thread is left", || threads().is_empty()).await;
}

#[tokio::test]
async fn an_idle_directory_keeps_only_its_lock_and_its_data() {
    const LENGTH: u64 = 1 << 20;
    let directory = temp_dir();
    let files = || Files::at(directory.path()).file_length(LENGTH);
    let store = Store::open(files()).await.unwrap();
    for _ in 0..60 {
        append(&store, 10_000).await.unwrap();
    }
    assert_eq!(count(store.clone()).await, 60);
    let is_released = || open_files(directory.path()) == ["LOCK"];
    until("the files are closed", is_released).await;
    let released = size(directory.path());
    assert!((600_000..620_000).contains(&released), "{released}");
    let refused = Store::open(files()).await;
    assert!(matches!(refused, Err(OpenError::Storage(e)) if e.kind == StorageErrorKind::InUse));

    // A busy store preallocates again, and continues into the next file.
    let mut small = 0;
    while size(directory.path()) <= released + 100_000 {
        assert!(small < 500, "the store does not preallocate");
        append(&store, 10).await.unwrap();
        small += 1;
    }
    for _ in 0..60 {
        append(&store, 10_000).await.unwrap();
    }
    store.close().await.unwrap();
    let options = StoreOptions::new().check_all();
    assert_eq!(
        count(options.open(files()).await.unwrap()).await,
        120 + small
    );
}
