use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use treewarden_test_support::seeds::{Random, for_seeds};
use treewarden_test_support::until;

use super::pinned::Pinned;
use super::{Entries, IndexCache, Journal, Run};
use crate::common::error::{OpenError, ReadError};
use crate::common::transaction::Transaction;
use crate::follow::{Cursor, Follow};
use crate::log::survey::{OnDamage, Survey};
use crate::log::view::View;
use crate::pool::block_on;
use crate::storage::scan::Scan;
use crate::storage::{Fault, FileName, Operation, Reader, SimulatedDisk, Storage, StorageError};
use crate::{Appending, Expected, NewEvent, PurgeError, Store, StoreOptions};

fn options(cache: u64) -> StoreOptions {
    StoreOptions::new().index_cache(IndexCache::new(cache))
}

fn open(disk: &SimulatedDisk, cache: u64) -> Store {
    options(cache)
        .inline()
        .open_blocking(disk.storage())
        .unwrap()
}

fn index_files(disk: &SimulatedDisk) -> Vec<(FileName, Vec<u8>)> {
    disk.contents()
        .into_iter()
        .filter(|(name, _)| name.is_index())
        .collect()
}

/// Opens a store like a release that ignores index files.
fn open_ignoring_index(disk: &SimulatedDisk) -> Store {
    let files = index_files(disk);
    let store = StoreOptions::new().inline().open_blocking(disk.storage());
    assert!(index_files(disk).is_empty());
    files
        .into_iter()
        .for_each(|(name, bytes)| disk.put(name, bytes));
    store.unwrap()
}

/// Returns a closed store in which each of the journals `key/N` has one event.
fn filled(keys: u64, cache: u64) -> SimulatedDisk {
    let disk = SimulatedDisk::seeded(1).file_length(32 << 10);
    let store = open(&disk, cache);
    for first in (0..keys).step_by(10) {
        let mut transaction = store.transaction();
        for key in first..first + 10 {
            let journal = store.journal(format!("key/{key}"));
            transaction = transaction.append(&journal, Expected::At(0), &[event(b"x")]);
        }
        transaction.commit().wait().unwrap();
        assert!(store.stats().loaded_journals as u64 <= 10 + cache / 500);
    }
    disk
}

fn event(payload: &[u8]) -> NewEvent<'_> {
    NewEvent::new(["a", "b", "c"][payload.len() % 3], 1, payload)
}

/// A journal, with the first byte of each payload.
#[derive(Clone, Debug, Default, PartialEq)]
struct Content {
    last: u64,
    events: Vec<(u64, u8)>,
    snapshot: Option<(u64, u8)>,
}

async fn content(store: &Store, name: &str) -> Result<Content, ReadError> {
    let journal = store.journal(name);
    let mut events = Vec::new();
    let last = journal.load().await?;
    let mut replay = journal.replay(journal.first_sequence()..);
    while let Some(batch) = replay.next().await? {
        assert!(
            batch
                .iter()
                .all(|record| record.name == event(record.payload).name)
        );
        events.extend(
            batch
                .iter()
                .map(|record| (record.sequence, record.payload[0])),
        );
    }
    let snapshot = journal
        .snapshot(u64::MAX)
        .await
        .map_err(|failure| failure.error)?;
    let snapshot = snapshot.map(|snapshot| (snapshot.sequence, snapshot.payload[0]));
    Ok(Content {
        last,
        events,
        snapshot,
    })
}

#[derive(Default)]
struct Model {
    journals: BTreeMap<String, Content>,
    /// A write whose outcome is unknown.
    pending: Option<(String, Content)>,
    /// Open handles, which keep some journals in memory.
    handles: [Option<crate::Journal>; 2],
}

impl Model {
    /// Makes a random change to a journal whose name has this suffix.
    async fn change(&mut self, store: &Store, random: &mut Random, suffix: &str) {
        let is_long = random.one_in(2);
        let name = if is_long {
            format!("{}{suffix}", ["long", "$long"][random.below(2) as usize])
        } else {
            format!(
                "{}/{}{suffix}",
                ["events", "state"][random.below(2) as usize],
                random.below(12)
            )
        };
        let journal = store.journal(&*name);
        let byte = random.below(256) as u8;
        let payload = vec![byte; 1 + random.below(if is_long { 9 } else { 900 }) as usize];
        let mut new = self.journals.entry(name.clone()).or_default().clone();
        let expected = Expected::At(new.last);
        let value = event(&payload);
        let written = match random.below(if is_long { 80 } else { 7 }) {
            0 => {
                new = Content::default();
                journal.delete(expected)
            }
            1 => {
                new.last = 1;
                new.events = Vec::new();
                new.snapshot = Some((1, byte));
                let deletion = store.transaction().delete(&journal, expected);
                if name.starts_with("state") {
                    deletion.put(&journal, expected, value).commit()
                } else {
                    new.events.extend(new.snapshot.take());
                    deletion.append(&journal, expected, &[value]).commit()
                }
            }
            _ if name.starts_with("state") => {
                new.last += 1;
                new.snapshot = Some((new.last, byte));
                journal.put(expected, value)
            }
            2 if new.last > 0 => {
                new.snapshot = Some((new.last, byte));
                journal.save_snapshot(new.last, value)
            }
            3 | 4 if new.last > 0 => {
                let up_to = 1 + random.below(new.last);
                new.events.retain(|(sequence, _)| *sequence > up_to);
                journal.delete_to(up_to)
            }
            _ => {
                new.events
                    .extend([(new.last + 1, byte), (new.last + 2, byte)]);
                new.last += 2;
                journal.append(expected, &[value, value])
            }
        };
        match written.await {
            Ok(_) => drop(self.journals.insert(name, new)),
            Err(error @ crate::AppendError::Conflict { .. }) => panic!("{error}"),
            Err(error) if error.is_certain() => {}
            Err(_) => self.pending = Some((name, new)),
        }
        if let Some(handle) = self.handles.get_mut(random.below(8) as usize) {
            *handle = Some(journal);
        }
    }

    async fn check(&mut self, store: &Store, random: &mut Random, suffix: &str) {
        if let Some((name, new)) = self.pending.take()
            && content(store, &name).await.unwrap() == new
        {
            self.journals.insert(name, new);
        }
        let names = self.journals.keys().map(|name| name.as_str().into());
        let states = store.states(names.collect()).await.unwrap();
        assert_eq!(states.len(), self.journals.len());
        for ((name, expected), state) in self.journals.iter().zip(states) {
            assert_eq!(content(store, name).await.unwrap(), *expected, "{name}");
            let state = state.map(|state| (state.sequence, state.payload[0]));
            assert_eq!(state, expected.snapshot, "{name}");
        }
        let mut scan = Scan::prefix("", 1 + random.below(9) as usize);
        let mut names = Vec::new();
        scan.is_backward = random.one_in(2);
        loop {
            let page = store.scan(scan.clone()).await.unwrap();
            names.extend(
                page.iter()
                    .filter(|name| name.ends_with(suffix))
                    .map(|name| name.to_string()),
            );
            scan = match page.get(scan.limit - 1) {
                Some(last) if scan.is_backward => scan.before(last),
                Some(last) => scan.after(last),
                None => break,
            };
        }
        if scan.is_backward {
            names.reverse();
        }
        let existing = self.journals.iter().filter(|(_, journal)| journal.last > 0);
        assert_eq!(
            names,
            existing.map(|(name, _)| name.clone()).collect::<Vec<_>>()
        );
    }
}

/// Compares the index with one that is built from the log alone.
fn compare_with_log(store: &Store, disk: &SimulatedDisk) {
    let shared = &store.inner.shared;
    let view = View::new(&mut disk.storage()).unwrap().unwrap();
    let expected = view.shared.index().clone();
    let mut usage = super::usage::Usage::default();
    assert_eq!(store.stats().journals, expected.len());
    assert!(
        store
            .journals("")
            .iter()
            .eq(expected.journals().map(|journal| &journal.name))
    );
    let places = |journal: &Journal| {
        let runs = journal
            .runs
            .iter()
            .filter(|run| run.end > journal.deleted + 1);
        let runs = runs.map(|run| (run.first.max(journal.deleted + 1), run.end, run.segment));
        (
            journal.last,
            journal.deleted,
            journal.snapshots,
            runs.collect::<Vec<_>>(),
        )
    };
    for (number, expected) in expected.journals_from(0) {
        let found = block_on(shared.with_journal(number, &|_| true, Journal::clone));
        let found = found.unwrap().unwrap();
        assert_eq!(places(&found), places(expected), "{}", found.name);
        usage.count(super::usage::Sign::Plus, &found);
    }
    assert_eq!(shared.index().usage(), usage);
}

#[test]
fn index_matches_the_log_after_crashes_full_disks_and_older_releases() {
    for_seeds(12, |seed| {
        let random = &mut Random::new(seed);
        let disk = SimulatedDisk::seeded(seed).file_length(12 << 10);
        let mut model = Model::default();
        let cache = [1, 3000, 20_000][seed as usize % 3];
        for _ in 0..8 {
            if random.one_in(3) {
                disk.cut_power_after(random.below(40));
                let opened = options(cache).inline().open_blocking(disk.storage());
                assert!(opened.is_ok() || disk.is_down());
                disk.cut_power();
            }
            disk.cut_power_after(u64::MAX / 2);
            let store = if random.one_in(5) {
                open_ignoring_index(&disk)
            } else {
                open(&disk, cache)
            };
            block_on(model.check(&store, random, ""));
            compare_with_log(&store, &disk);
            let operation = [
                Operation::Create,
                Operation::Append,
                Operation::Sync,
                Operation::Remove,
            ];
            let fault = random.below(8);
            let operation = operation[random.below(4) as usize];
            match fault {
                0 | 1 => disk.cut_power_after(random.below(400)),
                2 => disk.set_capacity(disk.used() + random.below(30_000)),
                3 => disk.inject(operation, random.below(40), Fault::Fails),
                4 => (0..9)
                    .for_each(|_| disk.inject(Operation::Append, random.below(150), Fault::IsFull)),
                _ => {}
            }
            for _ in 0..random.below(100) {
                block_on(model.change(&store, random, ""));
                if random.one_in(150) {
                    assert!(block_on(store.purge(Duration::ZERO)).is_ok() || fault < 5);
                }
            }
            if fault > 1 && !store.has_failed() {
                block_on(model.check(&store, random, ""));
            }
            match random.below(3) {
                0 => drop(store.close_blocking()),
                1 => disk.kill(),
                _ => disk.cut_power(),
            }
            disk.kill();
            disk.set_capacity(u64::MAX);
            for (file, _) in index_files(&disk) {
                assert!(!random.one_in(30) || disk.delete(&file));
            }
        }
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn readers_are_right_during_checkpoints_merges_and_compaction() {
    let disk = SimulatedDisk::seeded(1).file_length(32 << 10);
    let store = options(16_000).open(disk.storage()).await.unwrap();
    let tasks = (0..4).map(|task| {
        let store = store.clone();
        tokio::spawn(async move {
            let mut model = Model::default();
            let random = &mut Random::new(task);
            for step in 1..=200 {
                model.change(&store, random, &task.to_string()).await;
                if step % 40 == 0 {
                    model.check(&store, random, &task.to_string()).await;
                }
            }
        })
    });
    for task in tasks.collect::<Vec<_>>() {
        task.await.unwrap();
    }
    store.close().await.unwrap();
    let store = open(&disk, 16_000);
    assert_eq!(store.stats().index_rebuilds, 0);
    compare_with_log(&store, &disk);
}

struct Counting(Arc<dyn Reader>, AtomicU64);

impl Reader for Counting {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        let read = self.0.read(file, offset, into)?;
        self.1.fetch_add(read as u64, Relaxed);
        Ok(read)
    }
}

#[test]
fn open_reads_about_the_same_for_ten_times_the_keys() {
    let [few, many] = [500, 5000].map(|keys| {
        let mut storage = filled(keys, 80_000).storage();
        let reader = Arc::new(Counting(storage.reader(), 0.into()));
        let mut survey = Survey::new(reader.clone(), OnDamage::Refuse);
        let files = storage.list().unwrap();
        block_on(survey.run_indexed(&mut storage, &files, IndexCache::new(80_000), true)).unwrap();
        assert_eq!(
            (survey.index.len() as u64, survey.index.loaded()),
            (keys, 0)
        );
        assert!(files.iter().filter(|file| file.name.is_index()).count() < 12);
        reader.1.load(Relaxed)
    });
    assert!(many < 2 * few, "{few} and {many} bytes");
}

#[test]
fn small_store_has_no_index_files() {
    assert!(index_files(&filled(100, 128 << 20)).is_empty());
}

#[test]
fn long_history_keeps_few_runs_in_memory() {
    let disk = SimulatedDisk::seeded(1).file_length(8 << 10);
    let store = open(&disk, 100_000);
    let journal = store.journal("long");
    let hold = store.hold(u64::MAX);
    for byte in 0..200 {
        journal
            .append(Expected::Any, &[event(&[byte])])
            .wait()
            .unwrap();
        Appending::new(&store, Transaction::new_segment())
            .wait()
            .unwrap();
    }
    assert_eq!(journal.number(), Some(0));
    assert!(store.inner.shared.index().journal(0).unwrap().runs.len() < 10);
    let check = |first| {
        let events = block_on(content(&store, "long")).unwrap().events;
        assert!(events.iter().map(|(_, byte)| *byte).eq(first..200));
        compare_with_log(&store, &disk);
    };
    check(0);
    journal.delete_to(70).wait().unwrap();
    check(70);
    drop(hold);
    block_on(store.purge(Duration::ZERO)).unwrap();
    check(70);
}

#[test]
fn offsets_of_a_crashed_segment_do_not_stay_in_the_index() {
    let disk = SimulatedDisk::seeded(1).file_length(64 << 10);
    let journal = open(&disk, 100_000).journal("hot");
    for _ in 0..300 {
        journal
            .append(Expected::Any, &[event(b"x")])
            .wait()
            .unwrap();
    }
    disk.kill();
    let store = open(&disk, 100_000);
    assert!((1..200).contains(&store.stats().index_bytes));
    assert_eq!(block_on(content(&store, "hot")).unwrap().events.len(), 300);
}

#[test]
fn damaged_index_is_reported_and_rebuilt_and_hides_no_journal() {
    for_seeds(30, |seed| {
        let mut random = Random::new(seed);
        let disk = filled(40, 8000);
        let files = index_files(&disk);
        let (file, bytes) = &files[random.below(files.len() as u64) as usize];
        let offset = random.below(bytes.len() as u64);
        assert!(match seed % 5 {
            0 => disk.delete(file),
            1 => disk.truncate(file, offset),
            _ => disk.flip(file, offset, 1 << random.below(8)),
        });
        let read_all = |store: &Store| {
            (0..40).all(|key| {
                let last = block_on(store.journal(format!("key/{key}")).load());
                last.map(|last| assert_eq!(last, 1)).is_ok()
            })
        };
        let mut store = open(&disk, 8000);
        if !read_all(&store) {
            assert!(store.has_failed());
            store
                .journal("new")
                .put(Expected::Any, event(b"x"))
                .wait()
                .unwrap_err();
            store.close_blocking().unwrap_err();
            store = open(&disk, 8000);
        }
        assert_eq!(
            (store.stats().index_rebuilds, store.stats().loaded_journals),
            (1, 0)
        );
        assert!(read_all(&store));
    });
}

#[tokio::test]
async fn scrubber_finds_damage_in_an_index_file() {
    let disk = filled(10, 8000);
    let (file, _) = index_files(&disk).pop().unwrap();
    let store = options(8000).scrub_rate(1 << 30);
    let damaged = disk
        .contents()
        .into_iter()
        .find(|(name, _)| *name == file)
        .unwrap()
        .1;
    let in_last_leaf = damaged
        .windows(5)
        .rposition(|window| window == b"key/8")
        .unwrap();
    disk.flip(&file, in_last_leaf as u64, 1);
    let store = store.open(disk.storage()).await.unwrap();
    until("the store has failed", || store.has_failed()).await;
}

#[test]
fn damaged_table_is_repaired_like_a_damaged_index() {
    let disk = filled(40, 8000);
    let file = crate::common::files::file_of(1);
    let store = open(&disk, 8000);
    let (_, frame_bytes) = store.inner.shared.index().finished().next().unwrap();
    disk.zero(
        &file,
        crate::log::format::header::LENGTH + frame_bytes..u64::MAX,
    );
    let read = block_on(content(&store, "key/0"));
    assert!(matches!(read, Err(ReadError::Storage(_))) && store.has_failed());
    drop(store);
    assert_eq!(
        block_on(content(&open(&disk, 8000), "key/0"))
            .unwrap()
            .events
            .len(),
        1
    );
}

#[test]
fn index_file_that_stays_unreadable_is_rebuilt() {
    for failures in [1, 2] {
        let disk = filled(20, 8000);
        let store = open(&disk, 8000);
        disk.inject(Operation::Read, 0, Fault::Fails);
        block_on(store.journal("key/7").load()).unwrap_err();
        if failures == 2 {
            disk.inject(Operation::Read, 0, Fault::Fails);
        }
        drop(store);
        assert_eq!(open(&disk, 8000).stats().index_rebuilds, failures - 1);
    }
}

#[test]
fn leftover_of_a_merge_does_not_prevent_an_open_on_a_full_disk() {
    let disk = filled(20, 8000);
    disk.put(super::tree::file_of(7), vec![1; 100_000]);
    disk.set_capacity(disk.used());
    assert_eq!(open(&disk, 8000).stats().journals, 20);
}

#[test]
fn rebuild_that_fills_the_disk_gives_the_space_back() {
    let disk = filled(300, 8000).file_length(5000);
    assert!(index_files(&disk).iter().all(|(name, _)| disk.delete(name)));
    disk.set_capacity(disk.used() + 8000);
    assert_eq!(open(&disk, 8000).stats().journals, 300);
}

#[test]
fn checkpoint_does_not_hide_a_truncated_log_file() {
    let disk = filled(40, 8000);
    let store = open(&disk, 8000);
    store
        .journal("new")
        .put(Expected::Any, event(b"x"))
        .wait()
        .unwrap();
    assert!(disk.truncate(&crate::common::files::file_of(2), 4200));
    drop(store);
    let opened = options(8000).inline().open_blocking(disk.storage());
    assert!(matches!(opened, Err(OpenError::Damaged(_))), "{opened:?}");
}

#[test]
fn index_of_another_store_is_not_used() {
    let disk = filled(20, 8000);
    assert!(index_files(&disk).iter().all(|(name, _)| disk.delete(name)));
    for (name, bytes) in index_files(&filled(10, 8000)) {
        disk.put(name, bytes);
    }
    let stats = open(&disk, 8000).stats();
    assert_eq!((stats.index_rebuilds, stats.journals), (1, 20));
}

#[test]
fn index_does_not_hide_a_missing_log_file() {
    let disk = filled(40, 8000);
    assert!(disk.delete(&crate::common::files::file_of(2)));
    let opened = options(8000).inline().open_blocking(disk.storage());
    assert!(matches!(opened, Err(OpenError::Damaged(_))), "{opened:?}");
}

#[test]
fn writes_of_an_older_release_need_no_rebuild() {
    let disk = filled(40, 8000);
    open_ignoring_index(&disk)
        .journal("key/7")
        .delete(Expected::At(1))
        .wait()
        .unwrap();
    let store = open(&disk, 8000);
    assert_eq!(
        (store.stats().index_rebuilds, store.stats().journals),
        (0, 39)
    );
    assert_eq!(store.journal("key/7").last_sequence(), 0);
}

#[test]
fn purge_removes_a_name_from_the_index_files() {
    let disk = filled(40, 100_000);
    let has_name = || {
        disk.contents()
            .iter()
            .any(|(_, bytes)| bytes.windows(6).any(|window| window == b"key/17"))
    };
    let store = open(&disk, 100_000);
    let reader = Pinned::new(&store.inner.shared);
    store
        .journal("key/17")
        .delete(Expected::Any)
        .wait()
        .unwrap();
    let purged = block_on(store.purge(Duration::ZERO));
    assert!(matches!(purged, Err(PurgeError::Retained { .. })) && has_name());
    drop(reader);
    block_on(store.purge(Duration::ZERO)).unwrap();
    disk.cut_power();
    assert!(!has_name());
}

#[test]
fn pin_keeps_its_moment_across_checkpoints() {
    for_seeds(6, |seed| {
        let random = &mut Random::new(seed);
        let mut model = Model::default();
        let store = open(&SimulatedDisk::seeded(seed), 5000);
        for _ in 0..8 {
            (0..15).for_each(|_| block_on(model.change(&store, random, "")));
            let expected = model
                .journals
                .iter()
                .filter(|(_, journal)| journal.last > 0);
            let expected: Vec<_> = expected
                .map(|(name, journal)| (name.clone(), journal.last))
                .collect();
            let pinned = Pinned::new(&store.inner.shared);
            let mut found = Vec::new();
            let mut next = Some(0);
            while let Some(first) = next {
                (0..4).for_each(|_| block_on(model.change(&store, random, "")));
                let mut add =
                    |_, journal: &Journal| found.push((journal.name.to_string(), journal.last));
                next = block_on(pinned.page(first, &mut add)).unwrap();
            }
            found.sort();
            assert_eq!(found, expected);
        }
    });
}

#[tokio::test]
async fn new_follower_gets_each_event_once_while_journals_change() {
    const KEYS: u64 = 30;
    let store = open(&filled(KEYS, 4000), 4000);
    let mut random = Random::new(1);
    // A batch then has only a few journals.
    let payload = vec![0; 100 << 10];
    for key in 0..KEYS {
        store
            .journal(format!("key/{key}"))
            .append(Expected::Any, &[event(&payload)])
            .await
            .unwrap();
    }
    let mut follower = Follow::all()
        .with_deletions()
        .open(&store, Cursor::default())
        .unwrap();
    let mut seen = BTreeMap::<Arc<str>, u64>::new();
    let mut rounds = 0;
    loop {
        let batch = follower.page().await.unwrap();
        for (name, event) in batch.iter() {
            let last = seen.remove(name).unwrap_or(0);
            if !event.payload.is_empty() {
                assert_eq!(event.sequence, last + 1, "{name}");
                seen.insert(name.clone(), event.sequence);
            }
        }
        if batch.is_last() {
            break;
        }
        rounds += 1;
        for _ in 0..30 {
            let journal = store.journal(format!("key/{}", random.below(KEYS + 5)));
            let written = if random.one_in(6) {
                journal.delete(Expected::Any)
            } else {
                journal.append(Expected::Any, &[event(b"x")])
            };
            written.await.unwrap();
        }
    }
    let stored = store
        .journals("")
        .into_iter()
        .map(|name| (name.clone(), store.journal(name).last_sequence()));
    assert_eq!(seen, stored.collect::<BTreeMap<_, _>>());
    assert!(rounds > 1);
}

fn run(first: u64, end: u64, segment: u32) -> Run {
    Run {
        first,
        end,
        segment,
        bytes: 100,
        is_cut: false,
        entries: Entries::InTable(0),
    }
}

fn check(runs: &[Run], deleted: u64, expected: &[(u64, u64, u32)]) {
    let mut journal = Journal {
        deleted,
        ..Journal::default()
    };
    for run in runs {
        journal.add_run(run.clone());
    }
    let found = journal
        .runs
        .iter()
        .map(|run| (run.first, run.end, run.segment));
    assert!(found.eq(expected.iter().copied()), "{:?}", journal.runs);
}

#[test]
fn copied_run_replaces_the_original() {
    check(&[run(1, 5, 1), run(5, 9, 2)], 0, &[(1, 5, 1), (5, 9, 2)]);
    check(
        &[run(1, 5, 1), run(5, 9, 2), run(1, 5, 3)],
        0,
        &[(1, 5, 3), (5, 9, 2)],
    );
    check(&[run(1, 9, 1), run(1, 4, 2)], 0, &[(1, 4, 2), (4, 9, 1)]);
}

#[test]
fn copy_of_the_middle_of_a_run_keeps_its_undeleted_ends() {
    let runs = [run(1, 9, 1), run(3, 6, 2)];
    check(&runs, 0, &[(1, 3, 1), (3, 6, 2), (6, 9, 1)]);
    check(&runs, 2, &[(3, 6, 2), (6, 9, 1)]);
}
