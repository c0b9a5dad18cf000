//! Rows that are lost or damaged.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use futures_util::FutureExt;
use treewarden_persistence::rows::MemoryRows;
use treewarden_test_support::{temp_dir, until};

use super::fixture::backups;
use super::*;

async fn append(store: &Store, journal: &str) {
    let events = [NewEvent::new("added", 1, b"text")];
    store
        .journal(journal)
        .append(Expected::Any, &events)
        .await
        .unwrap();
}

/// Returns a store with three events in `cart/12`, and two revisions of the state `key/1`. Both are
/// in range 1. `damage` changes the rows while the store is closed.
async fn damaged(damage: impl FnOnce(&mut MemoryRows)) -> (Store, Database) {
    let database = Database::default();
    let store = open(&database).await;
    for _ in 0..3 {
        append(&store, "cart/12").await;
    }
    for _ in 0..2 {
        put_all(&store, 12, 1).await;
    }
    store.close().await.unwrap();
    damage(&mut database.contents().rows);
    (open(&database).await, database)
}

async fn back_up(store: &Store) -> Result<(), String> {
    let dir = temp_dir();
    let taken = backups(store, dir.path()).take().await;
    taken.map(drop).map_err(|error| error.to_string())
}

/// Losses after which each journal looks intact.
const SILENT: [(&str, Option<u64>); 3] =
    [("cart/12", Some(3)), ("key/1", Some(2)), ("key/1", None)];

#[tokio::test]
async fn silent_loss_fails_backups_and_names_its_range_until_it_is_accepted() {
    for (journal, sequence) in SILENT {
        let (store, database) = damaged(|rows| rows.lose(journal, sequence)).await;
        let error = back_up(&store).await.unwrap_err();
        assert!(
            error.contains("range 1 are missing") && error.contains("app/shop accept-loss"),
            "{error}"
        );
        append(&store, "cart/12").await;
        put_all(&store, 12, 1).await;
        store.purge(Duration::ZERO).await.unwrap();

        let store = open(&database).await;
        assert!(
            store
                .check_rows()
                .await
                .unwrap()
                .unwrap()
                .contains("of range 1 are")
        );
        assert_eq!(store.accept_loss().await.unwrap(), None);
        let store = open(&database).await;
        assert_eq!(
            (store.check_rows().await.unwrap(), back_up(&store).await),
            (None, Ok(()))
        );
    }
}

#[tokio::test]
async fn silent_loss_is_found_in_rows_without_totals() {
    for (journal, sequence) in SILENT {
        let (store, database) = damaged(|rows| {
            rows.forget_totals();
            rows.lose(journal, sequence);
        })
        .await;
        assert!(back_up(&store).await.unwrap_err().contains("are missing"));
        store.purge(Duration::ZERO).await.unwrap();
        assert!(open(&database).await.check_rows().await.unwrap().is_some());
    }
}

#[tokio::test]
async fn first_pass_protects_rows_without_totals_from_then_on() {
    let (store, database) = damaged(MemoryRows::forget_totals).await;
    store.purge(Duration::ZERO).await.unwrap();
    assert_eq!(store.check_rows().await.unwrap(), None);
    database.contents().rows.lose("cart/12", Some(3));
    assert!(open(&database).await.check_rows().await.unwrap().is_some());
}

#[tokio::test]
async fn unreadable_journal_is_named_until_it_is_deleted() {
    let damages: [fn(&mut MemoryRows); 2] = [
        |rows| rows.lose("cart/12", Some(2)),
        |rows| rows.flip("cart/12", 2..=2),
    ];
    for damage in damages {
        let (store, _) = damaged(damage).await;
        let found = store.check_rows().await.unwrap().unwrap();
        assert!(
            found.starts_with(r#"entry 2 of the journal "cart/12" in range 1"#),
            "{found}"
        );
        assert!(
            back_up(&store)
                .await
                .unwrap_err()
                .contains("entities/cart delete")
        );
        store
            .journal("cart/12")
            .delete(Expected::Any)
            .await
            .unwrap();
        assert_eq!(
            (store.check_rows().await.unwrap(), back_up(&store).await),
            (None, Ok(()))
        );
    }
}

/// Damages some of 100 events, and checks that a pass reports the journal if the first 80 events
/// are deleted and swept before any one of its queries.
async fn check_pass_beside_a_trim(damaged: &[u64]) {
    for polls in 1..12 {
        let database = Database::default();
        let options = StoreOptions::new().scrub_rate(0);
        let store = options.open(database.storage(true)).await.unwrap();
        let journal = store.journal("cart/12");
        let events = [NewEvent::new("added", 1, b"text"); 100];
        journal.append(Expected::Any, &events).await.unwrap();
        for &event in damaged {
            database.contents().rows.flip("cart/12", event..=event);
        }

        database.contents().yields = true;
        let mut pass = pin!(store.check_rows());
        if (0..polls).any(|_| pass.as_mut().now_or_never().is_some()) {
            continue;
        }
        journal.delete_to(80).await.unwrap();
        store.purge(Duration::ZERO).await.unwrap();

        database.contents().queries = 0;
        match pass.await {
            // The sweep has overtaken the query for the heads.
            Err(error) => assert_eq!(error.kind, StorageErrorKind::InUse),
            Ok(found) => assert!(
                found.as_ref().is_some_and(|text| text.contains("cart/12")),
                "after {polls} polls: {found:?}"
            ),
        }
        let queries = database.contents().queries;
        assert!(queries < 20, "{queries} queries after {polls} polls");
    }
}

#[tokio::test]
async fn pass_reads_the_events_that_remain_after_a_concurrent_trim() {
    check_pass_beside_a_trim(&[81]).await;
    check_pass_beside_a_trim(&[100]).await;
}

#[tokio::test]
async fn pass_finds_later_damage_if_its_first_finding_is_trimmed() {
    check_pass_beside_a_trim(&[2, 90]).await;
}

#[tokio::test]
async fn journal_without_rows_fails_alone_and_can_be_deleted() {
    let (store, _) =
        damaged(|rows| (1..=3).for_each(|sequence| rows.lose("cart/12", Some(sequence)))).await;
    let journal = store.journal("cart/12");
    assert!(journal.replay(..).next().await.unwrap_err().is_damage());
    assert!(
        journal
            .snapshot(u64::MAX)
            .await
            .unwrap_err()
            .error
            .is_damage()
    );
    let appending = journal.append(Expected::Any, &[NewEvent::new("added", 1, b"")]);
    assert!(matches!(appending.await, Err(AppendError::Conflict { .. })));
    journal.delete(Expected::Any).await.unwrap();
    append(&store, "cart/12").await;
}

#[tokio::test]
async fn scrubber_finds_a_loss_that_no_reader_meets() {
    let (store, database) = damaged(|rows| rows.lose("key/1", None)).await;
    store.close().await.unwrap();
    let store = StoreOptions::new()
        .scrub_rate(1 << 30)
        .open(database.storage(true));
    let store = store.await.unwrap();
    until("the scrubber reports it", || {
        store.stats().damaged_files == 1
    })
    .await;
    let problem = Store::row_problem("store", &[store]).unwrap();
    assert!(problem.reason.starts_with("rows of range 1 are"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn passes_beside_writes_deletions_and_purges_find_nothing() {
    let database = Database::default();
    let random = &mut Random::new(3);
    let mut store = open(&database).await;
    let mut model = Model::new(&store).await;
    put_all(&store, 600, 1).await;
    for _ in 0..3 {
        store.close().await.unwrap();
        database.contents().rows.forget_totals();
        store = open(&database).await;
        let is_done = Arc::new(AtomicBool::new(false));
        let checked = store.clone();
        let has_ended = is_done.clone();
        let checking = tokio::spawn(async move {
            while !has_ended.load(Relaxed) {
                match checked.check_rows().await {
                    // A sweep has overtaken the pass.
                    Err(error) => assert_eq!(error.kind, StorageErrorKind::InUse),
                    Ok(found) => assert_eq!(found, None),
                }
                tokio::task::yield_now().await;
            }
        });
        for _ in 0..4 {
            model.write_many(&store, random, 25).await;
            put_all(&store, 600, 1).await;
            model.purge(&store).await;
        }
        is_done.store(true, Relaxed);
        checking.await.unwrap();
        assert_eq!(store.check_rows().await.unwrap(), None);
    }
}
