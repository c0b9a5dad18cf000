//! A disk or a database that is rolled back in place while its store is closed.

use treewarden_persistence::backup::service::RestoreSource;
use treewarden_persistence::backup::{Backup, BackupError};
use treewarden_test_support::temp_dir;

use super::fixture::backups;
use super::*;

async fn write(store: &Store, text: &str, count: usize) {
    for key in 0..count {
        let journal = store.journal(format!("key/{key}"));
        let event = NewEvent::new("set", 1, text.as_bytes());
        journal.append(Expected::Any, &[event]).await.unwrap();
    }
}

async fn reopen(store: Store, database: &Database) -> Store {
    store.close().await.unwrap();
    Store::open(database.storage(store.has_rows()))
        .await
        .unwrap()
}

/// Calls `observe` at the end of a history that is then lost. Returns the store after it has grown
/// past that end again.
async fn rolled_back<T>(has_rows: bool, observe: impl AsyncFnOnce(&Store) -> T) -> (Store, T) {
    let database = Database::default();
    let store = Store::open(database.storage(has_rows)).await.unwrap();
    write(&store, "before", 100).await;
    let store = reopen(store, &database).await;
    let snapshot = database.copy();
    write(&store, "lost", 100).await;
    let store = reopen(store, &database).await;
    let observed = observe(&store).await;
    let store = reopen(store, &snapshot).await;
    write(&store, "after", 400).await;
    (reopen(store, &snapshot).await, observed)
}

async fn end_of(store: &Store) -> Cursor {
    let mut follower = Follow::all().open(store, Cursor::start()).unwrap();
    while !follower.page().await.unwrap().is_last() {}
    follower.cursor().to_string().parse().unwrap()
}

#[tokio::test]
async fn backup_after_a_rollback_starts_a_new_chain() {
    for has_rows in [false, true] {
        let dir = temp_dir();
        let take = async |store: &Store| backups(store, dir.path()).take().await.unwrap();
        let (store, _) = rolled_back(has_rows, take).await;
        let after = take(&store).await;
        let next = take(&store).await;
        let backup = RestoreSource::new(dir.path()).open("shop").await.unwrap();
        let restored = open(&Database::default()).await;
        backup.restore_into(&restored, |_, _| true).await.unwrap();
        let mut second = restored.journal("key/7").replay(2..);
        let events = second.next().await.unwrap().unwrap();
        assert_eq!(events.iter().next().unwrap().payload, b"after");
        assert!(after.is_full && !next.is_full);
    }
}

#[tokio::test]
async fn cursor_of_a_lost_history_is_refused() {
    for has_rows in [false, true] {
        let (store, cursor) = rolled_back(has_rows, end_of).await;
        let refused = Follow::all().open(&store, cursor);
        assert!(
            matches!(refused, Err(FollowError::OtherHistory { .. })),
            "{refused:?}"
        );
    }
}

#[tokio::test]
async fn cursor_and_history_survive_more_openings_than_a_header_lists() {
    for has_rows in [false, true] {
        let database = Database::default();
        let store = Store::open(database.storage(has_rows)).await.unwrap();
        let mut store = reopen(store, &database).await;
        write(&store, "first", 1).await;
        let cursor = end_of(&store).await;
        let history = store.history();
        for _ in 0..130 {
            store = reopen(store, &database).await;
            write(&store, "later", 1).await;
        }
        assert!(cursor.belongs_to(&store));
        assert_eq!(store.history(), history);
    }
}

#[tokio::test]
async fn backup_of_files_is_refused_after_a_rollback() {
    let target = SimulatedDisk::seeded(1);
    let take = async |store: &Store| store.backup(Backup::on(target.storage())).await;
    let (store, first) = rolled_back(false, take).await;
    first.unwrap();
    let refused = take(&store).await;
    assert!(
        matches!(refused, Err(BackupError::SourceLostData { .. })),
        "{refused:?}"
    );
}
