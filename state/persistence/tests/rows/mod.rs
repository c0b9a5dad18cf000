//! The row engine on a database in memory. `postgres::rows` runs it on PostgreSQL.

mod activation;
mod damage;
mod fixture;
mod rollback;
mod unpolled;

use std::time::Duration;

use treewarden_persistence::backup::service::internal::Source;
use treewarden_persistence::follow::{Cursor, Follow, FollowError};
use treewarden_persistence::storage::{SimulatedDisk, StorageErrorKind};
use treewarden_persistence::{AppendError, Expected, NewEvent, Store, StoreOptions};
use treewarden_test_support::seeds::{Random, for_seeds};
use treewarden_test_support::until_async;

use self::fixture::memory::{Database, Fault};
use self::fixture::model::{self, Model};
use self::fixture::{check_backup_of_an_earlier_cut, open, put_all, source};

fn for_some_seeds(test: impl AsyncFn(u64) + Sync) {
    for_seeds(6, |seed| {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build();
        runtime.unwrap().block_on(test(seed));
    });
}

#[test]
fn log_follows_the_model() {
    for_some_seeds(async |seed| {
        let disk = SimulatedDisk::seeded(seed).file_length(64 << 10);
        model::run(seed, &|| Box::new(disk.storage())).await;
    });
}

#[test]
fn new_and_converted_rows_follow_the_model() {
    for_some_seeds(async |seed| {
        for starts_with_rows in [true, false] {
            let database = Database::default();
            model::run(seed, &|| database.storage(starts_with_rows)).await;
        }
    });
}

#[tokio::test]
async fn failed_commit_is_whole_or_absent() {
    for (seed, fault) in
        (0..30).zip([Fault::Full, Fault::KilledBefore, Fault::KilledAfter].repeat(10))
    {
        let database = Database::default();
        let random = &mut Random::new(seed);
        let mut store = open(&database).await;
        // The model's follower holds all segments, so no sweep can meet the fault.
        let mut model = Model::new(&store).await;
        database.contents().fault = Some((seed as usize, fault));
        for _ in 0..40 {
            match (model.try_write(&store, random).await, fault) {
                (Ok(()), _) | (Err((AppendError::Full(_), _)), Fault::Full) => {}
                (Err((AppendError::Unknown(_), _)), Fault::KilledBefore) => {
                    store = open(&database).await
                }
                (Err((AppendError::Unknown(_), written)), Fault::KilledAfter) => {
                    (store, model) = (open(&database).await, *written)
                }
                (Err((error, _)), _) => panic!("{fault:?}: {error}"),
            }
        }
        assert_eq!(database.contents().fault, None);
        model.check(&store).await;
        model.catch_up(&store).await;
    }
}

#[tokio::test]
async fn conversion_survives_a_kill_at_every_change() {
    let original = Database::default();
    let random = &mut Random::new(1);
    let store = Store::open(original.storage(false)).await.unwrap();
    let mut before = Model::new(&store).await;
    before.write_many(&store, random, 30).await;
    before.purge(&store).await;
    put_all(&store, 6, 100_000).await;
    before.write_many(&store, random, 5).await;
    store.close().await.unwrap();

    for changes in 0.. {
        for fault in [Fault::KilledBefore, Fault::KilledAfter] {
            let database = original.copy();
            let mut model = before.clone();
            let store = open(&database).await;
            database.contents().fault = Some((changes, fault));
            if store.convert_to_rows().await.is_ok() {
                drop(Store::open(database.storage(true)).await);
            }
            if database.contents().fault.take().is_some() {
                return assert!(changes > 3);
            }
            let store = open(&database).await;
            model.write_many(&store, random, 3).await;
            store.convert_to_rows().await.unwrap();
            let store = open(&database).await;
            until_async("only the marker is left", async || {
                database.contents().files.len() == 1
            })
            .await;
            model.check(&store).await;
            model.catch_up(&store).await;
        }
    }
}

#[tokio::test]
async fn recent_state_is_the_current_one_or_absent() {
    let database = Database::default();
    let store = open(&database).await;
    let journal = store.journal("job");
    let put = |payload: &[u8]| journal.put(Expected::Any, NewEvent::new("state", 1, payload));
    let recent = || journal.recent_state().map(|state| state.payload);
    tokio::try_join!(put(b"first"), put(b"second")).unwrap();
    assert_eq!(recent().unwrap(), b"second");
    put(&[7; 4096]).await.unwrap();
    assert_eq!(recent(), None);
    tokio::try_join!(put(b"last"), journal.delete(Expected::Any)).unwrap();
    assert_eq!(recent(), None);
}

/// Opens a log that makes no changes when it is idle.
async fn open_quiet_log(database: &Database) -> Store {
    let options = StoreOptions::new().seal_after(Duration::MAX);
    options.open(database.storage(false)).await.unwrap()
}

#[tokio::test]
async fn converted_log_is_not_written_again() {
    let database = Database::default();
    let store = open_quiet_log(&database).await;
    put_all(&store, 3, 10).await;
    store.convert_to_rows().await.unwrap();
    let files = database.contents().files.clone();
    store.close().await.unwrap();
    assert!(database.contents().files == files);
}

#[tokio::test]
async fn takeover_during_the_switch_is_reported_as_fencing() {
    for changes in 0.. {
        let database = Database::default();
        let store = open_quiet_log(&database).await;
        put_all(&store, 3, 10).await;
        database.contents().fault = Some((changes, Fault::TakenOver));
        store.convert_to_rows().await.unwrap_err();
        if let Some(kind) = database.contents().revoked {
            return assert_eq!(kind, StorageErrorKind::Fenced);
        }
    }
}

#[tokio::test]
async fn switch_to_rows_waits_for_a_running_backup() {
    let database = Database::default();
    let store = Store::open(database.storage(false)).await.unwrap();
    put_all(&store, 3, 10).await;
    let cut = source(&store).cut().await.unwrap();
    let backup = async {
        until_async("the copy", async || database.contents().rows.count() > 0).await;
        until_async("the wait", async || store.conversion_waits_for_backup()).await;
        // A switch would make these writes fail.
        for keys in 1..=100 {
            put_all(&store, keys, 10).await;
        }
        assert_eq!(database.contents().revoked, None);
        drop(cut);
    };
    tokio::join!(store.convert_to_rows(), backup).0.unwrap();
    let store = open(&database).await;
    assert!(store.has_rows());
    assert_eq!(store.journals("key/").len(), 100);
}

#[tokio::test]
async fn conversion_is_ready_to_switch_when_a_backup_ends() {
    let database = Database::default();
    let store = open_quiet_log(&database).await;
    put_all(&store, 3, 10).await;
    let cut = source(&store).cut().await.unwrap();
    let waits_after = async |rows| {
        until_async("the copy", async || {
            database.contents().rows.count() >= rows
        })
        .await;
        until_async("the wait", async || store.conversion_waits_for_backup()).await;
    };
    let backup = async {
        waits_after(3).await;
        let state = NewEvent::new("state", 1, b"new");
        let journals = (0..500).map(|key| store.journal(format!("new/{key}")));
        let writes = journals.fold(store.transaction(), |all, journal| {
            all.put(&journal, Expected::Any, state)
        });
        writes.commit().await.unwrap();
        waits_after(500).await;
        database.contents().queries = 0;
        drop(cut);
    };
    tokio::join!(store.convert_to_rows(), backup).0.unwrap();
    assert_eq!(database.contents().queries, 1, "only the header is read");
    assert_eq!(open(&database).await.journals("").len(), 503);
}

#[tokio::test]
async fn purge_removes_the_rows_of_an_interrupted_conversion() {
    let database = Database::default();
    let store = Store::open(database.storage(false)).await.unwrap();
    put_all(&store, 3, 10).await;
    while database.contents().rows.count() == 0 {
        // The fault can also hit a write of the log.
        let store = open(&database).await;
        database.contents().fault = Some((0, Fault::KilledAfter));
        store.convert_to_rows().await.unwrap_err();
    }
    let store = open(&database).await;
    store.purge(Duration::ZERO).await.unwrap();
    assert_eq!(database.contents().rows.count(), 0);
    store.convert_to_rows().await.unwrap();
    assert_eq!(open(&database).await.journals("").len(), 3);
}

#[tokio::test]
async fn replaced_states_are_swept_and_a_late_follower_gets_an_error() {
    let database = Database::default();
    let store = open(&database).await;
    let cursor = Cursor::log(store.history(), store.position());
    for _ in 0..100 {
        put_all(&store, 10, 1000).await;
    }
    until_async("the sweep", async || database.contents().rows.count() <= 40).await;
    let late = Follow::all().open(&store, cursor).unwrap().page().await;
    assert!(matches!(late, Err(FollowError::Gone { .. })), "{late:?}");
}

#[tokio::test]
async fn only_journals_with_a_handle_are_in_memory() {
    let store = open(&Database::default()).await;
    put_all(&store, 1000, 1).await;
    let held = store.journal("key/7");
    assert_eq!(held.load().await.unwrap(), 1);
    store.close().await.unwrap();
    assert_eq!(
        (store.stats().journals, store.stats().loaded_journals),
        (1000, 1)
    );
}

#[tokio::test]
async fn new_follower_gets_each_state_once_while_states_are_replaced() {
    let store = open(&Database::default()).await;
    put_all(&store, 2100, 1).await;
    let follow = Follow::all().with_states().named("view");
    let mut cursor = Cursor::start();
    let mut seen = Vec::new();
    for page in 0.. {
        // Another selection cannot use the previous follower's memory.
        let mut follower = follow
            .clone()
            .keep(u64::MAX - page)
            .open(&store, cursor)
            .unwrap();
        let batch = follower.page().await.unwrap();
        seen.extend(batch.iter().map(|(_, state)| state.sequence));
        cursor = batch.cursor().clone();
        if page < 2 {
            put_all(&store, 2100, 1).await;
        } else if batch.is_last() {
            break;
        }
    }
    assert!(seen == [[1; 2100], [2; 2100], [3; 2100]].concat());
}

#[tokio::test]
async fn backup_has_the_content_of_its_cut() {
    check_backup_of_an_earlier_cut(&open(&Database::default()).await).await;
}

#[tokio::test]
async fn only_replaced_data_counts_against_the_limit_of_a_follower() {
    let store = open(&Database::default()).await;
    let mut follower = Follow::all()
        .named("view")
        .keep(50_000)
        .open(&store, Cursor::start())
        .unwrap();
    follower.page().await.unwrap();
    put_all(&store, 100, 1000).await;
    store.purge(Duration::ZERO).await.unwrap_err();
    put_all(&store, 100, 1000).await;
    store.purge(Duration::ZERO).await.unwrap();
    assert!(matches!(
        follower.page().await,
        Err(FollowError::Gone { .. })
    ));
}

#[tokio::test]
async fn purge_removes_a_state_that_a_snapshot_has_replaced() {
    let database = Database::default();
    let store = open(&database).await;
    put_all(&store, 1, 1).await;
    store
        .journal("key/0")
        .save_snapshot(1, NewEvent::new("snapshot", 1, b""))
        .await
        .unwrap();
    store.purge(Duration::ZERO).await.unwrap();
    assert_eq!(
        database.contents().rows.count(),
        2,
        "the journal and the snapshot"
    );
}

#[tokio::test]
async fn conversion_overtakes_a_writer_that_never_pauses() {
    let database = Database::default();
    let store = Store::open(database.storage(false)).await.unwrap();
    put_all(&store, 300, 2000).await;
    let write = || {
        let journals = (0..300).map(|key| store.journal(format!("key/{key}")));
        let state = NewEvent::new("state", 1, &[7; 2000]);
        journals
            .fold(store.transaction(), |all, journal| {
                all.put(&journal, Expected::Any, state)
            })
            .commit()
    };
    let writing = async {
        let mut pending = std::collections::VecDeque::from([write(), write()]);
        let mut last = 1;
        while let Ok(appended) = pending.pop_front().unwrap().await {
            last = appended.sequence;
            pending.push_back(write());
        }
        last
    };
    let (converted, last) = tokio::join!(
        treewarden_test_support::soon(store.convert_to_rows()),
        writing
    );
    converted.unwrap();
    assert_eq!(
        open(&database).await.journal("key/0").load().await.unwrap(),
        last
    );
}
