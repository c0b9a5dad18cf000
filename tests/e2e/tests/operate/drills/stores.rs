//! Alerts for stores.

use treewarden::app::{App, AppConfig};
use treewarden_persistence::backup::service::internal::OneStore;
use treewarden_persistence::backup::service::{BackupConfig, Backups};
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_runtime::System;
use treewarden_supervisor::Supervisor;

use super::watch::{Watch, figures, figures_when, system};

fn open(disk: &SimulatedDisk, system: &System) -> Store {
    let store = StoreOptions::new().inline().open_blocking(disk.storage());
    let store = store.expect("it opens");
    store.register_metrics(system, "orders");
    store
}

async fn is_written(store: &Store, byte: u8) -> bool {
    let event = [byte; 1000];
    let event = [NewEvent::new("ordered", 1, &event)];
    let journal = store.journal("orders");
    journal.append(Expected::Any, &event).await.is_ok()
}

async fn fires(system: &System, alert: &str) -> bool {
    let mut watch = Watch::new();
    watch.pass(2, &figures(system).await);
    watch.fires(alert)
}

#[tokio::test]
async fn failing_store_raises_an_alert_until_it_can_write_again() {
    let disk = SimulatedDisk::seeded(1);
    let system = system("shop");
    let store = open(&disk, &system);
    assert!(is_written(&store, 1).await && !fires(&system, "StoreNotWriting").await);

    disk.set_capacity(disk.used());
    while is_written(&store, 2).await {}
    // The recovery of an actor commits an empty transaction, which needs no space.
    store.transaction().commit().await.unwrap();
    assert!(fires(&system, "StoreNotWriting").await);
    disk.set_capacity(u64::MAX);
    assert!(is_written(&store, 3).await && !fires(&system, "StoreNotWriting").await);

    disk.inject(Operation::Sync, 0, Fault::Fails);
    assert!(!is_written(&store, 4).await && fires(&system, "StoreNotWriting").await);
    drop(store);
    let store = open(&disk, &system);
    assert!(is_written(&store, 5).await && !fires(&system, "StoreNotWriting").await);
}

#[tokio::test]
async fn damaged_store_raises_an_alert_until_it_is_restored() {
    let disk = SimulatedDisk::seeded(1).file_length(16 << 10);
    let system = system("shop");
    let store = open(&disk, &system);
    for byte in 1..=40 {
        assert!(is_written(&store, byte).await);
    }
    assert!(!fires(&system, "StoreDamaged").await);
    let (file, bytes) = disk.contents().remove(0);
    let at = bytes.windows(100).position(|bytes| bytes == [4; 100]);
    let at = at.expect("the fourth event is in the first file") as u64 + 50;
    disk.flip(&file, at, 1);
    let mut replay = store.journal("orders").replay(..);
    while let Ok(Some(_)) = replay.next().await {}
    assert!(fires(&system, "StoreDamaged").await);

    // Undoes the damage, as restoring a backup would.
    drop((replay, store));
    disk.flip(&file, at, 1);
    let _store = open(&disk, &system);
    assert!(!fires(&system, "StoreDamaged").await);
}

#[tokio::test]
async fn a_missing_backup_is_reported_until_one_is_taken() {
    let root = treewarden_test_support::temp_dir();
    let system = system("shop");
    let store = open(&SimulatedDisk::seeded(1), &system);
    let source = OneStore {
        store: Box::new(move || Some(store.clone())),
        stores: "orders",
        ranges: 1,
        placement: |_| Some(0),
    };
    let config = BackupConfig::new(root.path().join("mount/shop"));
    let backups = Backups::new(&system, "shop", Some(config), source);
    let is_firing = async || {
        let mut watch = Watch::new();
        watch.pass(20, &figures(&system).await);
        watch.fires("BackupOverdue")
    };
    assert!(backups.take().await.is_err() && is_firing().await);
    std::fs::create_dir(root.path().join("mount")).expect("it is new");
    assert!(backups.take().await.is_ok() && !is_firing().await);
}

#[tokio::test]
async fn a_filling_or_failing_disk_is_reported() {
    let dir = treewarden_test_support::temp_dir();
    let system = system("shop");
    let probe = dir.path().join("disk.probe");
    std::fs::create_dir(&probe).unwrap();
    let app = App::open(&system, AppConfig::new("shop").data_dir(dir.path()))
        .await
        .unwrap();
    let tree = Supervisor::one_for_one("app").child(app.child());
    let tree = tree.start(&system).await.unwrap();
    let series = |name| format!("treewarden_disk_{name}{{app=\"shop\"}}");

    figures_when(&system, &series("writable"), |value| value == 0.0).await;
    assert!(fires(&system, "DiskNotWriting").await);
    std::fs::remove_dir(probe).unwrap();
    let text = figures_when(&system, &series("writable"), |value| value == 1.0).await;
    assert!(!fires(&system, "DiskNotWriting").await);

    // The test cannot fill the machine's disk, so it changes the scrape.
    let samples = crate::operate::common::samples(&text);
    let free = series("free_bytes");
    for (share, is_low) in [(0.2, false), (0.1, true)] {
        let line = |bytes: f64| format!("{free} {bytes}\n");
        let changed = line(share * samples[&*series("size_bytes")]);
        let mut watch = Watch::new();
        watch.pass(6, &text.replace(&line(samples[&*free]), &changed));
        assert_eq!(watch.fires("DiskSpaceLow"), is_low);
    }
    tree.shutdown().await;
}
