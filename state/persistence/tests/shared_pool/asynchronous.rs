//! Stores on an asynchronous storage.

use std::sync::mpsc;
use std::thread;

use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinSet;
use treewarden_persistence::follow::{Cursor, Follow};
use treewarden_persistence::{NewEvent, Store, StoreOptions, conformance};
use treewarden_test_support::{DEADLINE, soon, until};

use super::gated::Gate;
use super::{append, count, disk, open_quiet, use_a_store};

#[test]
fn an_asynchronous_storage_conforms() {
    conformance::run(|case| {
        let disk = treewarden_persistence::storage::SimulatedDisk::seeded(case);
        move || Gate::default().asynchronous(&disk)
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn no_path_of_a_store_calls_a_blocking_method() {
    let gate = Gate::default();
    let disk = disk(1);
    for _ in 0..2 {
        let options = StoreOptions::new().scrub_rate(1 << 30).check_all();
        let store = options.open(gate.asynchronous(&disk)).await.unwrap();
        let journal = store.journal("a");
        for _ in 0..100 {
            append(&store, 1000).await.unwrap();
        }
        let last = journal.last_sequence();
        let snapshot = NewEvent::new("state", 1, b"snapshot");
        journal.save_snapshot(last, snapshot).await.unwrap();
        assert_eq!(
            journal.snapshot(last).await.unwrap().unwrap().sequence,
            last
        );
        assert_eq!(count(store.clone()).await, last);
        let mut follower = Follow::journal("a")
            .open(&store, Cursor::default())
            .unwrap();
        assert_eq!(follower.next().await.unwrap().unwrap().len() as u64, last);
        store.close().await.unwrap();
    }
    let options = StoreOptions::new().scrub_rate(1 << 30);
    let store = options.open(gate.asynchronous(&disk)).await.unwrap();
    until("it is scrubbed", || store.stats().scrubbed_bytes > 150_000).await;
    let journal = store.journal("a");
    journal.delete_to(199).await.unwrap();
    until("it is compacted", || store.stats().log_bytes < 50_000).await;
    let mut replay = journal.replay(200..);
    assert_eq!(replay.next().await.unwrap().unwrap().iter().len(), 1);
    store.close().await.unwrap();
    assert_eq!(gate.state().blocking_calls, 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn any_number_of_waiting_stores_stall_nothing() {
    // More than any lane can have threads.
    const EACH: u64 = 60;
    let gate = Gate::default();
    let mut stores = Vec::new();
    for seed in 0..2 * EACH {
        let store = open_quiet(gate.asynchronous(&disk(seed))).await;
        append(&store, 10).await.unwrap();
        stores.push(store);
    }
    gate.shut();
    let mut waiting = JoinSet::new();
    for pair in stores.chunks(2) {
        let appending = append(&pair[0], 10);
        let read = count(pair[0].clone());
        let closed = pair[1].clone();
        let storage = gate.asynchronous(&disk(0));
        waiting.spawn(async { appending.await.is_ok() });
        waiting.spawn(async { read.await > 0 });
        waiting.spawn(async move { closed.close().await.is_ok() });
        waiting.spawn(async { Store::open(storage).await.is_ok() });
    }
    until("all wait", || gate.state().calls == waiting.len()).await;
    use_a_store(StoreOptions::new()).await;
    gate.open();
    assert!(!soon(waiting.join_all()).await.contains(&false));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn acknowledged_appends_survive_a_power_cut_at_any_change() {
    for changes in 0..80 {
        let gate = Gate::default();
        let disk = disk(changes);
        let store = Store::open(gate.asynchronous(&disk)).await.unwrap();
        disk.cut_power_after(changes);
        let mut acknowledged = 0;
        while let Ok(appended) = append(&store, 2000).await {
            acknowledged = appended.sequence;
        }
        assert!(store.close().await.is_err());
        let store = Store::open(gate.asynchronous(&disk)).await.unwrap();
        let found = count(store).await;
        assert!(
            (acknowledged..=acknowledged + 1).contains(&found),
            "{changes}"
        );
    }
}

fn one_worker() -> Runtime {
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(1).thread_name("worker");
    builder.enable_time().build().unwrap()
}

/// Fails instead of hanging if `test` deadlocks.
fn finishes(test: impl FnOnce() + Send + 'static) {
    let (done, is_done) = mpsc::channel();
    thread::spawn(move || {
        test();
        done.send(()).unwrap();
    });
    is_done.recv_timeout(DEADLINE).expect("it finishes");
}

#[test]
fn commits_run_on_the_runtime_and_go_on_after_its_shutdown() {
    finishes(|| {
        let gate = Gate::default();
        let runtime = one_worker();
        let store = runtime.block_on(async { open_quiet(gate.asynchronous(&disk(1))).await });
        runtime.block_on(append(&store, 10)).unwrap();
        assert_eq!(gate.state().thread, "worker");

        gate.shut();
        let interrupted = append(&store, 10);
        treewarden_test_support::until_blocking("it waits", || gate.state().calls > 0);
        drop(runtime);
        gate.open();
        assert_eq!(one_worker().block_on(interrupted).unwrap().sequence, 2);
        store.close_blocking().unwrap();
    });
}

#[test]
fn blocking_methods_work_on_the_only_thread_of_a_runtime() {
    finishes(|| {
        let current_thread = Builder::new_current_thread().enable_time().build();
        for runtime in [one_worker(), current_thread.unwrap()] {
            let task = runtime.spawn(async {
                let store = open_quiet(Gate::default().asynchronous(&disk(1))).await;
                append(&store, 10).wait().unwrap();
                let store = open_quiet(Gate::default().asynchronous(&disk(2))).await;
                let pending = append(&store, 10);
                store.close_blocking().unwrap();
                pending.await.unwrap();
            });
            runtime.block_on(task).unwrap();
        }
    });
}

#[test]
fn an_inline_store_uses_the_blocking_methods() {
    let gate = Gate::default();
    let store = StoreOptions::new()
        .inline()
        .open_blocking(gate.asynchronous(&disk(1)));
    let store = store.unwrap();
    append(&store, 10).wait().unwrap();
    assert!(
        store
            .journal("a")
            .replay(..)
            .next_blocking()
            .unwrap()
            .is_some()
    );
    let state = gate.state();
    assert_eq!(state.calls, state.blocking_calls);
}
