//! A store in PostgreSQL is backed up to files and restored like any other.

use std::sync::atomic::{AtomicBool, Ordering};

use treewarden_persistence::backup::{Backup, BackupError, Moment, StoreFiles};
use treewarden_persistence::storage::Files;
use treewarden_persistence::{Expected, Journal, Store};

use super::server::Server;
use super::{append, open, payloads};

fn write(journal: &Journal) -> u64 {
    let next = journal.last_sequence() + 1;
    let payload = next.to_le_bytes().repeat(100);
    let appended = append(journal, Expected::At(next - 1), &payload);
    appended.expect("an append").sequence
}

/// Checks the payload of each event, and returns the number of events.
fn check(store: &Store) -> u64 {
    let payloads = payloads(&store.journal("orders"));
    for (number, payload) in (1_u64..).zip(&payloads) {
        assert_eq!(*payload, number.to_le_bytes().repeat(100));
    }
    payloads.len() as u64
}

#[test]
fn live_store_is_backed_up_and_restored_to_either_storage() {
    let Some(server) = Server::shared() else {
        return;
    };
    let directory = treewarden_test_support::temp_dir();
    let directory = directory.path();
    let backup = || Backup::at(directory.join("backup"));
    let store = open(super::in_schema(server, "copied"));
    let orders = store.journal("orders");
    let is_over = AtomicBool::new(false);
    let answered = std::thread::scope(|scope| {
        // Write several files, some of them finished, and keep a writer running.
        for _ in 0..200 {
            write(&orders);
        }
        let writer = scope.spawn(|| {
            while !is_over.load(Ordering::Relaxed) {
                write(&orders);
            }
        });
        let first = store.backup_blocking(backup()).expect("a backup");
        assert!(first.files > 1, "{first:?}");
        let answered = write_beside(&store, &orders);
        // Back up from outside the writing process, as the CLI does.
        let mut outside = StoreFiles::on(super::in_schema(server, "copied"));
        let second = outside.backup(backup()).expect("a backup");
        assert!(
            second.bytes < second.bytes_all,
            "only what is new: {second:?}"
        );
        is_over.store(true, Ordering::Relaxed);
        writer.join().expect("no panic");
        answered
    });

    let mut live = StoreFiles::on(super::in_schema(server, "copied"));
    assert!(
        live.check(&mut |_| {})
            .expect("it reads")
            .damages
            .is_empty()
    );
    let drill = backup().drill(&directory.join("drill"), Some(&mut live));
    assert!(drill.expect("it can be restored").events >= answered);

    let restored = super::in_schema(server, "restored");
    backup()
        .restore_to(restored, Moment::Newest)
        .expect("it is restored");
    let copy = open(super::in_schema(server, "restored"));
    assert!((answered..=orders.last_sequence()).contains(&check(&copy)));
    write(&copy.journal("orders"));
    let again = backup().restore_to(super::in_schema(server, "restored"), Moment::Newest);
    assert!(
        matches!(again, Err(BackupError::NotEmpty { .. })),
        "{again:?}"
    );
    assert_eq!(check(&copy), copy.journal("orders").last_sequence());

    let files = || Files::at(directory.join("files")).file_length(64 << 10);
    backup()
        .restore_to(files(), Moment::Newest)
        .expect("it is restored");
    assert_eq!(check(&open(files())) + 1, check(&copy));
}

/// Waits until another thread has written more. Returns a sequence number that is certainly
/// acknowledged.
fn write_beside(store: &Store, orders: &Journal) -> u64 {
    let before = orders.last_sequence();
    while orders.last_sequence() < before + 20 {
        store.transaction().commit().wait().expect("it is written");
    }
    before
}

#[test]
fn viewing_a_missing_store_fails_and_creates_no_tables() {
    let Some(server) = Server::shared() else {
        return;
    };
    let looked = StoreFiles::on(super::in_schema(server, "nowhere")).view();
    assert!(matches!(looked, Err(BackupError::NoStore)), "{looked:?}");
    let schemas = "SELECT count(*) FROM pg_namespace WHERE nspname = 'nowhere'";
    assert_eq!(server.sql(schemas), "0");
}
