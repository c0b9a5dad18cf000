//! Deleting whole journals, and purging their bytes.

use std::collections::BTreeMap;
use std::time::Duration;

use treewarden_persistence::backup::{Backup, Moment, StoreFiles};
use treewarden_persistence::follow::{Cursor, DELETED, Follow, Follower};
use treewarden_persistence::standby::{Source, StoreReplica};
use treewarden_persistence::storage::{Files, SimulatedDisk};
use treewarden_persistence::{
    AppendError, Appending, Expected, Journal, NewEvent, PurgeError, ReadError, Store, StoreOptions,
};
use treewarden_test_support::{soak, temp_dir};

use crate::common::open_inline;
use crate::common::seeds::{Random, for_seeds};

const SECRET: &str = "secret-of-alice";

fn disk(seed: u64) -> SimulatedDisk {
    SimulatedDisk::seeded(seed).file_length(16 << 10)
}

fn note(text: &str) -> NewEvent<'_> {
    NewEvent::new("note", 1, text.as_bytes())
}

fn append(journal: &Journal, text: &str) -> Appending {
    journal.append(Expected::Any, &[note(text)])
}

fn notes(journal: &Journal) -> Vec<String> {
    let mut replay = journal.replay(..);
    let mut notes = Vec::new();
    while let Some(events) = replay.next_blocking().unwrap() {
        let texts = events
            .iter()
            .map(|event| String::from_utf8_lossy(event.payload));
        notes.extend(texts.map(String::from));
    }
    notes
}

fn contents(store: &Store) -> BTreeMap<String, Vec<String>> {
    let names = store.journals("").into_iter();
    let journals = names.map(|name| (name.to_string(), notes(&store.journal(name))));
    journals.collect()
}

fn has(disk: &SimulatedDisk, text: &str) -> bool {
    let mut files = disk.contents().into_iter();
    files.any(|(_, bytes)| String::from_utf8_lossy(&bytes).contains(text))
}

/// Returns the format version that the newest log file demands of a reader.
fn format(disk: &SimulatedDisk) -> u8 {
    let files = disk.contents().into_iter();
    let logs = files.filter(|(name, _)| name.as_str().starts_with("log-"));
    logs.max().unwrap().1[12]
}

/// Returns a store in which a journal with the secret in its name and data has been deleted.
async fn with_deleted_secret(disk: &SimulatedDisk) -> Store {
    let store = open_inline(disk);
    let alice = store.journal(SECRET);
    append(&alice, SECRET).await.unwrap();
    append(&store.journal("bob"), "hello").await.unwrap();
    alice.save_snapshot(1, note(SECRET)).await.unwrap();
    alice.delete(Expected::At(1)).await.unwrap();
    store
}

async fn read(follower: &mut Follower) -> Vec<String> {
    let mut seen = Vec::new();
    loop {
        let batch = follower.page().await.unwrap();
        let events = batch.iter();
        seen.extend(
            events.map(|(name, event)| format!("{name} {} {}", event.sequence, event.name)),
        );
        if batch.is_last() {
            return seen;
        }
    }
}

#[tokio::test]
async fn a_deleted_journal_is_gone_and_its_name_starts_again() {
    let disk = disk(1);
    let store = with_deleted_secret(&disk).await;
    let profile = store.journal("profile");
    profile.put(Expected::At(0), note("old")).await.unwrap();
    profile.delete(Expected::Any).await.unwrap();
    assert_eq!(store.stats().journals, 1);
    store.close().await.unwrap();

    let store = open_inline(&disk);
    assert_eq!(store.journals(""), ["bob".into()]);
    for name in [SECRET, "profile"] {
        let journal = store.journal(name);
        assert_eq!(journal.snapshot(u64::MAX).await.unwrap(), None);
        let appended = journal.append(Expected::At(0), &[note("new")]).await;
        assert_eq!(appended.unwrap().sequence, 1);
        assert_eq!(notes(&journal), ["new"]);
    }
}

#[tokio::test]
async fn a_deletion_commits_with_its_transaction_or_not_at_all() {
    let store = open_inline(&disk(1));
    let a = store.journal("a");
    let b = store.journal("b");
    append(&a, "old").await.unwrap();
    let transaction = |expected| {
        let transaction = store.transaction().delete(&a, Expected::At(1));
        let transaction = transaction.append(&a, Expected::At(1), &[note("new")]);
        transaction.append(&b, expected, &[note("b")]).commit()
    };
    transaction(Expected::At(7)).await.unwrap_err();
    assert_eq!(notes(&a), ["old"]);
    transaction(Expected::At(0)).await.unwrap();
    assert_eq!([notes(&a), notes(&b)], [["new"], ["b"]]);
}

#[tokio::test]
async fn appends_that_are_queued_behind_a_deletion_go_to_the_new_journal() {
    let store = Store::open(disk(1).storage()).await.unwrap();
    let journal = store.journal("a");
    let mut pending = Vec::new();
    for round in 0..100 {
        pending.push(journal.delete(Expected::At(2 * u64::from(round > 0))));
        for at in 0..2 {
            pending.push(journal.append(Expected::At(at), &[note(&format!("{round}"))]));
        }
    }
    for appending in pending {
        appending.await.unwrap();
    }
    assert_eq!(notes(&journal), ["99", "99"]);
}

#[tokio::test]
async fn a_stale_handle_does_not_mistake_the_new_journal_for_the_old_one() {
    let store = open_inline(&disk(1));
    let stale = store.journal("a");
    let other = store.journal("a");
    append(&stale, "old").await.unwrap();
    let mut replay = stale.replay(..);
    replay.next().await.unwrap();
    other.delete(Expected::Any).await.unwrap();
    append(&other, "new").await.unwrap();

    assert!(replay.wait().await);
    assert!(matches!(
        replay.next().await,
        Err(ReadError::JournalDeleted)
    ));
    stale.save_snapshot(1, note("old")).await.unwrap_err();
    stale.delete_to(1).await.unwrap_err();
    let refused = stale.append(Expected::At(1), &[note("late")]).await;
    assert!(matches!(refused, Err(AppendError::Conflict { .. })));
    assert_eq!(notes(&stale), ["new"]);
    let expected = Expected::At(stale.last_sequence());
    stale.append(expected, &[note("next")]).await.unwrap();
}

#[tokio::test]
async fn a_store_keeps_format_1_until_its_first_deletion() {
    let disk = disk(1);
    let store = open_inline(&disk);
    append(&store.journal("a"), "a").await.unwrap();
    store.journal("a").delete_to(1).await.unwrap();
    store.purge(Duration::ZERO).await.unwrap();
    assert_eq!(format(&disk), 1);
    store.journal("a").delete(Expected::Any).await.unwrap();
    assert_eq!(format(&disk), 2);
    store.close().await.unwrap();
    open_inline(&disk).close().await.unwrap();
    assert_eq!(format(&disk), 2);
}

#[tokio::test]
async fn a_purge_removes_deleted_names_and_bytes_from_the_store_and_its_standby() {
    let here = disk(1);
    let there = disk(2);
    let store = with_deleted_secret(&here).await;
    let source = Source::new(&store);
    let mut replica = StoreReplica::open(there.storage()).unwrap();
    for is_purged in [false, true] {
        let mut ask = Vec::new();
        while ask != replica.ask() {
            ask = replica.ask();
            let answer = source.answer(&ask, Duration::ZERO).await.unwrap();
            replica.take(&answer).unwrap();
        }
        assert_eq!([has(&here, SECRET), has(&there, SECRET)], [!is_purged; 2]);
        store.purge(Duration::ZERO).await.unwrap();
    }
    drop(replica);
    here.cut_power();
    for disk in [&here, &there] {
        let bob = ("bob".to_owned(), vec!["hello".to_owned()]);
        assert_eq!(contents(&open_inline(disk)), [bob].into());
    }
    assert!(!has(&here, SECRET));
}

#[tokio::test(start_paused = true)]
async fn a_purge_waits_for_a_follower_and_names_one_that_is_behind() {
    let disk = disk(1);
    let store = with_deleted_secret(&disk).await;
    let follow = Follow::all().named("search");
    let mut follower = follow.open(&store, Cursor::start()).unwrap();
    let error = store.purge(Duration::from_secs(1)).await.unwrap_err();
    assert!(matches!(error, PurgeError::Retained { .. }));
    assert!(error.to_string().contains("search"), "{error}");
    tokio::spawn(async move { while follower.next().await.unwrap().is_some() {} });
    store.purge(Duration::from_secs(1)).await.unwrap();
    assert!(!has(&disk, SECRET));
}

#[tokio::test]
async fn a_follower_that_is_behind_reads_the_events_of_a_deleted_journal() {
    let disk = disk(1);
    let store = open_inline(&disk);
    let follow = Follow::journals("a").named("reader");
    let mut follower = follow.open(&store, Cursor::start()).unwrap();
    read(&mut follower).await;
    let cursor = follower.cursor().clone();
    drop(follower);
    for name in ["a", "b", "a"] {
        append(&store.journal(name), "first").await.unwrap();
        append(&store.journal(name), "second").await.unwrap();
        store.journal(name).delete(Expected::Any).await.unwrap();
    }
    store.close().await.unwrap();

    let store = open_inline(&disk);
    let life = ["a 1 note", "a 2 note", &format!("a 3 {DELETED}")];
    let follow = follow.with_deletions();
    let mut follower = follow.open(&store, cursor.clone()).unwrap();
    assert_eq!(read(&mut follower).await, life.repeat(2));
    let mut plain = Follow::journals("a").open(&store, cursor).unwrap();
    assert_eq!(read(&mut plain).await, life[..2].repeat(2));
}

#[tokio::test]
async fn a_journal_that_is_deleted_during_the_first_pass_is_skipped() {
    let store = open_inline(&disk(1));
    let a = store.journal("a");
    let b = store.journal("b");
    // The first batch ends with these events.
    a.append(Expected::Any, &[note(""); 8192]).await.unwrap();
    append(&b, "old").await.unwrap();
    let follow = Follow::all().with_deletions();
    let mut follower = follow.open(&store, Cursor::start()).unwrap();
    assert_eq!(follower.page().await.unwrap().len(), 8192);
    append(&b, "later").await.unwrap();
    b.delete(Expected::Any).await.unwrap();
    append(&b, "new").await.unwrap();
    assert_eq!(read(&mut follower).await, ["b 3 $deleted", "b 1 note"]);
}

#[tokio::test]
async fn backups_restore_to_before_and_after_a_deletion() {
    let here = disk(1);
    let kept = disk(2);
    let store = open_inline(&here);
    let a = store.journal("a");
    let b = store.journal("b");
    let backup = || Backup::on(kept.storage());
    append(&a, "old").await.unwrap();
    append(&b, "old").await.unwrap();
    store.backup(backup()).await.unwrap();
    let before = (Moment::Position(store.position()), contents(&store));
    a.delete(Expected::Any).await.unwrap();
    b.delete(Expected::Any).await.unwrap();
    append(&b, "new").await.unwrap();
    let scratch = disk(3);
    let mut live = StoreFiles::on(here.storage());
    let drill = backup().drill_on(|| scratch.storage(), Some(&mut live));
    drill.unwrap();

    for purges in [false, true] {
        if purges {
            store.purge(Duration::ZERO).await.unwrap();
        }
        store.backup(backup()).await.unwrap();
        for (moment, expected) in [before.clone(), (Moment::Newest, contents(&store))] {
            let restored = disk(4);
            backup().restore_to(restored.storage(), moment).unwrap();
            assert_eq!(contents(&open_inline(&restored)), expected, "{moment}");
        }
    }
}

#[test]
fn deletions_and_purges_survive_power_cuts_at_any_operation() {
    let runtime = tokio::runtime::Builder::new_current_thread().build();
    let runtime = runtime.unwrap();
    for_seeds(100, |seed| {
        let mut random = Random::new(seed);
        let disk = disk(seed);
        // The contents before and after the last operation.
        let mut allowed = [BTreeMap::new(), BTreeMap::new()];
        for round in 0..8 {
            disk.cut_power_after(random.below(120));
            let Ok(store) = StoreOptions::new().inline().open_blocking(disk.storage()) else {
                assert!(disk.is_down());
                continue;
            };
            if disk.is_down() {
                continue;
            }
            let mut model = contents(&store);
            assert!(allowed.contains(&model), "{model:?} {allowed:?}");
            for step in 0.. {
                let name = format!("journal {}", random.below(5));
                let journal = store.journal(&*name);
                let before = model.clone();
                let text = format!("{round} {step} {}", "x".repeat(random.below(900) as usize));
                let is_done = match random.below(12) {
                    0 => runtime.block_on(store.purge(Duration::ZERO)).is_ok(),
                    1 | 2 => {
                        model.remove(&name);
                        journal.delete(Expected::Any).wait().is_ok()
                    }
                    3 => {
                        model.insert(name, vec![text.clone()]);
                        let deletion = store.transaction().delete(&journal, Expected::Any);
                        let both = deletion.append(&journal, Expected::Any, &[note(&text)]);
                        both.commit().wait().is_ok()
                    }
                    _ => {
                        model.entry(name).or_default().push(text.clone());
                        append(&journal, &text).wait().is_ok()
                    }
                };
                if !is_done {
                    assert!(disk.is_down());
                    allowed = [before, model];
                    break;
                }
            }
        }
    });
}

#[tokio::test]
async fn journals_are_listed_in_pages() {
    let store = open_inline(&disk(1));
    for name in ["b/2", "a/1", "b/", "b/é", "b/10", "c/1", "b/gone"] {
        append(&store.journal(name), "").await.unwrap();
    }
    store.journal("b/gone").delete(Expected::Any).await.unwrap();
    let page = |after| store.journals_after("b/", after, 2).join(" ");
    assert_eq!([page(None), page(Some("a"))], ["b/ b/10"; 2]);
    assert_eq!(page(Some("b/10")), "b/2 b/é");
    assert_eq!([page(Some("b/é")), page(Some("z"))], [""; 2]);
}

/// Opening a store reads only its files, so their size also bounds the time and memory of a start.
#[tokio::test]
async fn deleted_keys_cost_no_disk_space() {
    let (keys, file_length) = soak((10_000, 128 << 10), (1_000_000, 16 << 20));
    let directory = temp_dir();
    let files = || Files::at(directory.path()).file_length(file_length);
    let store = Store::open(files()).await.unwrap();
    let journal = |key: usize| store.journal(format!("sessions/{key:032x}"));
    for deletes in [false, true] {
        for first in (0..keys).step_by(1000) {
            let writes = (first..first + 1000).map(|key| {
                if deletes {
                    journal(key).delete(Expected::At(1))
                } else {
                    append(&journal(key), SECRET)
                }
            });
            for appending in writes.collect::<Vec<_>>() {
                appending.await.unwrap();
            }
        }
        assert_eq!(store.stats().journals, if deletes { 0 } else { keys });
    }
    // Compaction may leave two finished files, and one large frame can exceed the file length.
    let is_compacted = || store.stats().log_bytes <= 4 * file_length;
    treewarden_test_support::until("the log is compacted", is_compacted).await;
    store.purge(Duration::ZERO).await.unwrap();
    store.close().await.unwrap();
    let entries = std::fs::read_dir(directory.path()).unwrap();
    let sizes = entries.map(|entry| entry.unwrap().metadata().unwrap().len());
    let bytes: u64 = sizes.sum();
    assert!(bytes <= 16 << 10, "{bytes} bytes");
    assert_eq!(Store::open(files()).await.unwrap().stats().journals, 0);
}

#[tokio::test(start_paused = true)]
async fn many_small_journals_are_not_compacted_again_and_again() {
    let disk = SimulatedDisk::seeded(1).file_length(16 << 10);
    let store = crate::common::open_inline(&disk);
    for key in 0..1000 {
        let journal = store.journal(format!("counters/{key:032x}"));
        let state = NewEvent::new("total", 1, b"7");
        journal.put(Expected::Any, state).await.unwrap();
    }
    // Each compaction retires a file, so the numbers of the files show how much was written.
    let number = |name: String| name.strip_prefix("log-")?.parse::<usize>().ok();
    let files = disk.contents().into_iter();
    let numbers: Vec<_> = files
        .filter_map(|(name, _)| number(name.to_string()))
        .collect();
    assert!(numbers.len() > 4, "{numbers:?}");
    assert!(
        numbers.iter().all(|number| *number <= 3 * numbers.len()),
        "{numbers:?}"
    );
}
