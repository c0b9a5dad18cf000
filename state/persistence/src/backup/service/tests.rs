use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use treewarden_base::random::Random;
use treewarden_runtime::System;
use treewarden_supervisor::Supervisor;
use treewarden_test_support::seeds::seeds;
use treewarden_test_support::{TempDir, temp_dir, until, until_async};

use super::internal::{Cut, Mark, OneStore, PartId, Source};
use super::location::{Location, Pending};
use super::names::{Id, Kind, Name, expired};
use super::*;
use crate::storage::SimulatedDisk;
use crate::{Expected, NewEvent, Snapshot, Store};

/// A service with four ranges in one store.
struct Service {
    disk: SimulatedDisk,
    store: Arc<Mutex<Store>>,
    dir: TempDir,
    system: System,
}

/// Opens a store that keeps only a few journals in memory.
async fn open(disk: &SimulatedDisk) -> Store {
    let options = crate::StoreOptions::new().index_cache(crate::IndexCache::new(4000));
    options.open(disk.storage()).await.unwrap()
}

impl Service {
    async fn start(file_length: u64) -> Self {
        let disk = SimulatedDisk::seeded(1).file_length(file_length);
        Self {
            store: Arc::new(Mutex::new(open(&disk).await)),
            disk,
            dir: temp_dir(),
            system: System::new("test"),
        }
    }

    fn store(&self) -> Store {
        self.store.lock().unwrap().clone()
    }

    async fn reopen(&self) {
        self.store().close().await.unwrap();
        *self.store.lock().unwrap() = open(&self.disk).await;
    }

    fn source(&self) -> OneStore {
        let store = self.store.clone();
        OneStore {
            store: Box::new(move || Some(store.lock().unwrap().clone())),
            stores: "all",
            ranges: 4,
            placement: |name| Some(name.bytes().map(u16::from).sum::<u16>() % 4),
        }
    }

    fn config(&self) -> BackupConfig {
        BackupConfig::new(self.dir.path())
    }

    fn backups(&self) -> Backups {
        Backups::new(&self.system, "shop", Some(self.config()), self.source())
    }

    fn archive(&self) -> Archive {
        Archive::at(self.dir.path())
    }

    async fn append(&self, journal: &str, payloads: &[&[u8]]) {
        let events: Vec<_> = payloads
            .iter()
            .map(|payload| NewEvent::new("added", 1, payload))
            .collect();
        let journal = self.store().journal(journal);
        journal.append(Expected::Any, &events).await.unwrap();
    }

    /// Makes a random change to one of a few journals, with few different values.
    async fn change(&self, random: &mut Random) {
        let name = random.below(8);
        let journal = self.store().journal(format!("j{name}"));
        let payload = vec![random.below(2) as u8; 200];
        let value = NewEvent::new("value", 2, &payload);
        let last = journal.last_sequence();
        let written = match random.below(8) {
            0 => journal.delete(Expected::Any),
            // One journal is migrated from events to a state.
            _ if name < 2 || name == 2 && last >= 3 => journal.put(Expected::Any, value),
            1 if last > 0 => journal.save_snapshot(last, value),
            2 if last > 0 => journal.delete_to(last - random.up_to(1)),
            _ => journal.append(Expected::Any, &vec![value; 1 + random.below(2)]),
        };
        written.await.unwrap();
    }
}

type Dump = BTreeMap<Arc<str>, (u64, u64, Vec<(u64, String, u32, Vec<u8>)>, Vec<Snapshot>)>;

async fn dump(store: &Store) -> Dump {
    let mut all = Dump::new();
    for name in store
        .journals("")
        .into_iter()
        .filter(|name| !name.starts_with('$'))
    {
        let journal = store.journal(name.clone());
        let mut events = vec![];
        let mut snapshots = vec![];
        let mut replay = journal.replay(journal.first_sequence()..);
        while let Some(batch) = replay.next().await.unwrap() {
            let batch = batch.iter();
            events.extend(batch.map(|event| {
                (
                    event.sequence,
                    event.name.into(),
                    event.version,
                    event.payload.into(),
                )
            }));
        }
        for at_most in [Some(u64::MAX), journal.older_snapshot()]
            .into_iter()
            .flatten()
        {
            snapshots.extend(journal.snapshot(at_most).await.unwrap());
        }
        all.insert(
            name,
            (
                journal.first_sequence(),
                journal.last_sequence(),
                events,
                snapshots,
            ),
        );
    }
    all
}

/// Restores a backup, and reads the store after opening it again.
async fn restored(archive: &Archive, id: Option<&str>) -> Result<Dump, ServiceBackupError> {
    let backup = archive.open(id).await?;
    let disk = SimulatedDisk::seeded(2).file_length(64 << 10);
    let store = Store::open(disk.storage()).await.unwrap();
    backup.restore_into(&store, |_, _| true).await?;
    store.close().await.unwrap();
    Ok(dump(&Store::open(disk.storage()).await.unwrap()).await)
}

fn files(dir: &Path) -> Vec<PathBuf> {
    let entries = |dir: &Path| fs::read_dir(dir).into_iter().flatten();
    let chains = entries(dir).map(|chain| chain.unwrap().path());
    let files = chains.flat_map(|chain| entries(&chain));
    files.map(|file| file.unwrap().path()).collect()
}

fn metric(system: &System, name: &str) -> Option<f64> {
    let families = system.metrics().read();
    let family = families.iter().find(|family| family.name == name)?;
    Some(family.samples[0].value)
}

#[tokio::test]
async fn every_backup_of_a_random_history_restores_exactly() {
    for seed in seeds(2) {
        let service = Service::start(if seed % 2 == 0 { 8 << 10 } else { 256 << 10 }).await;
        let backups = service.backups();
        let mut random = Random::new(seed);
        let mut taken = Vec::new();
        for _ in 0..12 {
            for _ in 0..random.below(60) {
                service.change(&mut random).await;
            }
            if random.one_in(4) {
                service.reopen().await;
            }
            taken.push((backups.take().await.unwrap(), dump(&service.store()).await));
        }
        for (at, (info, expected)) in taken.iter().enumerate() {
            assert_eq!(
                (info.is_full, info.journals),
                (at == 0, expected.len() as u64)
            );
            let found = restored(&service.archive(), Some(&info.id)).await.unwrap();
            assert!(found == *expected, "seed {seed}, backup {at}");
        }
    }
}

#[tokio::test]
async fn journal_that_was_deleted_and_written_again_is_copied_again() {
    let service = Service::start(1 << 20).await;
    let backups = service.backups();
    for first in [b"old", b"new"] {
        service
            .store()
            .journal("a")
            .delete(Expected::Any)
            .await
            .unwrap();
        service.append("a", &[first, b"same"]).await;
        backups.take().await.unwrap();
    }
    let found = restored(&service.archive(), None).await.unwrap();
    assert_eq!(found["a"].2[0].3, b"new");
}

#[tokio::test]
async fn incremental_backup_copies_only_changes_also_of_long_journals() {
    let service = Service::start(1 << 20).await;
    let backups = service.backups();
    for byte in 0..36 {
        service.append("long", &[&vec![byte; 100_000]]).await;
    }
    let mut transaction = service.store().transaction();
    for key in 0..4400 {
        let journal = service.store().journal(format!("key/{key}"));
        transaction = transaction.put(&journal, Expected::Any, NewEvent::new("state", 1, b"x"));
    }
    transaction.commit().await.unwrap();
    assert!(backups.take().await.unwrap().bytes > 3_600_000);
    assert_eq!(backups.take().await.unwrap().bytes, 0);
    service.append("long", &[b"one more"]).await;
    assert!((1..100).contains(&backups.take().await.unwrap().bytes));
    let found = restored(&service.archive(), None).await.unwrap();
    assert!(found == dump(&service.store()).await);
}

#[tokio::test]
async fn damage_in_any_file_is_found_and_never_restored() {
    let service = Service::start(1 << 20).await;
    let backups = service.backups();
    let archive = service.archive();
    let scratch = temp_dir();
    for payload in [b"first", b"other"] {
        service.append("a", &[payload]).await;
        backups.take().await.unwrap();
    }
    let id = archive.list().await.unwrap().pop();
    let scratch = scratch.path().join("drill");
    let verify = async || archive.open(id.as_deref()).await?.verify(|_| {}).await;
    let drill = async || archive.open(None).await?.drill(&scratch, |_, _| {}).await;
    assert_eq!(files(service.dir.path()).len(), 4);
    for file in files(service.dir.path()) {
        let intact = fs::read(&file).unwrap();
        let is_named = |error: ServiceBackupError| matches!(error, ServiceBackupError::Damaged { file: named, .. } if named == file);
        for at in 0..intact.len() {
            let mut flipped = intact.clone();
            flipped[at] ^= 1;
            for damaged in [&intact[..at], &flipped] {
                fs::write(&file, damaged).unwrap();
                assert!(is_named(verify().await.unwrap_err()), "{file:?} at {at}");
            }
        }
        assert!(is_named(restored(&archive, None).await.unwrap_err()));
        assert!(is_named(drill().await.unwrap_err()));
        fs::remove_file(&file).unwrap();
        verify().await.unwrap_err();
        fs::write(&file, intact).unwrap();
    }
    assert_eq!(archive.drilled_at().await, None);
    drill().await.unwrap();
    assert!(archive.drilled_at().await.is_some() && !scratch.exists());

    let mut packs = files(service.dir.path());
    packs.retain(|file| {
        file.extension()
            .is_some_and(|extension| extension == "pack")
    });
    fs::remove_file(&packs[0]).unwrap();
    assert!(backups.take().await.unwrap().is_full);
    assert!(restored(&archive, None).await.unwrap() == dump(&service.store()).await);
}

/// A read-only directory that passes for object storage, and counts its reads.
#[derive(Debug)]
struct Remote(Arc<dyn Location>, AtomicUsize);

impl Location for Remote {
    fn is_remote(&self) -> bool {
        true
    }

    fn list(&self) -> Pending<'_, Vec<Name>> {
        self.0.list()
    }

    fn length<'a>(&'a self, file: &'a Path) -> Pending<'a, u64> {
        self.0.length(file)
    }

    fn read<'a>(&'a self, file: &'a Path, range: Range<u64>) -> Pending<'a, Vec<u8>> {
        self.1.fetch_add(1, Relaxed);
        self.0.read(file, range)
    }

    fn create(&self, _: Id) -> Pending<'_, ()> {
        unreachable!()
    }

    fn write(&self, _: Name, _: Bytes) -> Pending<'_, ()> {
        unreachable!()
    }

    fn write_note<'a>(&'a self, _: &'a Path, _: Bytes) -> Pending<'a, ()> {
        unreachable!()
    }

    fn remove(&self, _: Name) -> Pending<'_, ()> {
        unreachable!()
    }
}

#[tokio::test]
async fn object_storage_gets_a_few_requests_for_each_pack() {
    let service = Service::start(1 << 20).await;
    let source = OneStore {
        ranges: 32,
        placement: |name| name.parse().ok(),
        ..service.source()
    };
    let backups = Backups::new(&service.system, "shop", Some(service.config()), source);
    // The first pack has two windows, and a block that is in both.
    for size in [40_000, 10, 10] {
        for range in 0..32_u8 {
            service
                .append(&range.to_string(), &[&vec![range; size]])
                .await;
        }
        backups.take().await.unwrap();
    }
    let mut archive = service.archive();
    let remote = Arc::new(Remote(archive.location.clone().unwrap(), 0.into()));
    archive.location = Ok(remote.clone());
    let expected = dump(&service.store()).await;
    let manifests = 3;
    assert!(restored(&archive, None).await.unwrap() == expected);
    // A slow machine may see the windows expire.
    let requests = remote.1.swap(0, Relaxed);
    assert!(requests <= manifests + 2 * 4, "{requests} requests");
    let backup = archive.open(None).await.unwrap();
    backup.verify(|_| {}).await.unwrap();
    assert_eq!(remote.1.load(Relaxed), manifests + 3);

    // Damaged bytes do not stay in the cache.
    let pack = archive.path(backup.blocks(0)[0].0);
    let intact = fs::read(&pack).unwrap();
    let copy = Service::start(1 << 20).await.store();
    fs::write(&pack, vec![0; intact.len()]).unwrap();
    backup.restore_into(&copy, |_, _| true).await.unwrap_err();
    fs::write(&pack, intact).unwrap();
    backup.restore_into(&copy, |_, _| true).await.unwrap();
    assert!(dump(&copy).await == expected);
}

/// Changes the store before each cut, and fails the last range of the first cuts.
struct Flaky(Arc<Service>, AtomicUsize);

struct FlakyCut(Box<dyn Cut>, bool);

impl Source for Flaky {
    fn cut(&self) -> BoxFuture<'_, Result<Box<dyn Cut>, String>> {
        Box::pin(async move {
            let left = self.1.fetch_sub(1, Relaxed);
            let mut random = Random::new(left as u64);
            for _ in 0..30 {
                self.0.change(&mut random).await;
            }
            Ok(Box::new(FlakyCut(self.0.source().cut().await?, left > 0)) as _)
        })
    }

    fn is_scheduler(&self) -> bool {
        false
    }
}

impl Cut for FlakyCut {
    fn marks(&self) -> BTreeMap<PartId, Mark> {
        self.0.marks()
    }

    fn call<'a>(
        &'a self,
        part: &'a PartId,
        request: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, String>> {
        if self.1 && part.range == 3 {
            Box::pin(async { Err("its node has died".into()) })
        } else {
            self.0.call(part, request)
        }
    }
}

#[tokio::test]
async fn interrupted_backup_continues_with_a_new_cut_or_leaves_nothing() {
    let service = Arc::new(Service::start(8 << 10).await);
    let with_failures = |count| {
        let source = Flaky(service.clone(), AtomicUsize::new(count));
        Backups::new(&service.system, "shop", Some(service.config()), source)
    };
    let failing = with_failures(100);
    let error = failing.take().await.unwrap_err().to_string();
    assert_eq!(error, "range 3: its node has died");
    assert!(files(service.dir.path()).is_empty());
    assert_eq!(service.system.health().read().len(), 1);

    with_failures(3).take().await.unwrap();
    let found = restored(&service.archive(), None).await.unwrap();
    assert!(found == dump(&service.store()).await);
}

#[tokio::test]
async fn interrupted_restore_is_marked_as_unfinished_and_continues() {
    let service = Service::start(8 << 10).await;
    let mut random = Random::new(1);
    for _ in 0..3 {
        for _ in 0..40 {
            service.change(&mut random).await;
        }
        service.backups().take().await.unwrap();
    }
    let backup = service.archive().open(None).await.unwrap();
    let expected = dump(&service.store()).await;
    let mut unfinished = 0;
    for changes in 0.. {
        let disk = SimulatedDisk::seeded(changes).file_length(16 << 10);
        let store = Store::open(disk.storage()).await.unwrap();
        disk.cut_power_after(changes);
        if backup.restore_into(&store, |_, _| true).await.is_ok() {
            break;
        }
        drop(store.close().await);
        let store = Store::open(disk.storage()).await.unwrap();
        match RestoreState::of(&store).await.unwrap() {
            None => assert!(dump(&store).await.is_empty()),
            Some(state) if state.is_finished => assert!(dump(&store).await == expected),
            Some(_) => unfinished += 1,
        }
        backup.restore_into(&store, |_, _| true).await.unwrap();
        assert!(dump(&store).await == expected, "after {changes} changes");
    }
    assert!(unfinished > 2);
}

#[tokio::test]
async fn nothing_is_overwritten_and_services_are_never_mixed() {
    let service = Service::start(1 << 20).await;
    let copy = Service::start(1 << 20).await;
    service.append("a", &[b"first"]).await;
    let older = service.backups().take().await.unwrap().id;
    service.backups().take().await.unwrap();
    let archive = service.archive();
    let before = files(service.dir.path());
    let older = archive.open(Some(&older)).await;
    let newest = archive.open(None).await;
    let older = older.unwrap();
    let newest = newest.unwrap();
    newest
        .restore_into(&copy.store(), |_, _| true)
        .await
        .unwrap();
    for store in [service.store(), copy.store()] {
        let error = older.restore_into(&store, |_, _| true).await.unwrap_err();
        assert!(matches!(error, ServiceBackupError::NotEmpty(_)), "{error}");
    }
    for (name, source) in [("shop", copy.source()), ("bank", service.source())] {
        let system = System::new(name);
        let backups = Backups::new(&system, name, Some(service.config()), source);
        let error = backups.take_full().await.unwrap_err();
        assert!(
            matches!(error, ServiceBackupError::OtherService(_)),
            "{error}"
        );
        assert_eq!(metric(&system, "backup_overdue"), Some(1.0));
    }
    assert_eq!(files(service.dir.path()), before);
    newest.source().open("bank").await.unwrap_err();
}

#[tokio::test]
async fn schedule_takes_backups_removes_old_ones_and_survives_a_restart() {
    let service = Service::start(1 << 20).await;
    let archive = service.archive();
    let notes = service.dir.path().join("notes.txt");
    fs::write(&notes, "not a backup").unwrap();
    let start = async |config: BackupConfig| {
        let system = System::new("test");
        let backups = Backups::new(&system, "shop", Some(config), service.source());
        let tree = Supervisor::one_for_one("app").child(backups.child());
        (tree.start(&system).await.unwrap(), system)
    };
    let often = Duration::from_millis(1);
    let (tree, _) = start(service.config().every(often).keep(often)).await;
    until_async("only a later backup remains", async || {
        let ids = archive.list().await.unwrap();
        ids.len() == 1 && Id::parse(&ids[0]).unwrap().number > 2
    })
    .await;
    tree.shutdown().await;

    let (_tree, system) = start(service.config().every(Duration::from_secs(3600))).await;
    until("the age is known", || {
        metric(&system, "backup_age_seconds").is_some()
    })
    .await;
    assert_eq!(metric(&system, "backup_overdue"), Some(0.0));
    assert!(notes.exists());
}

#[tokio::test]
async fn wrong_clock_expires_no_backup() {
    if !treewarden_test_support::in_own_process() {
        return;
    }
    const YEAR_MS: i64 = 365 * 24 * 3600 * 1000;
    let service = Service::start(1 << 20).await;
    for ahead_ms in [-YEAR_MS, 0, YEAR_MS, 0] {
        let _wrong = treewarden_base::clock::set_off(ahead_ms);
        service.backups().take_full().await.unwrap();
    }
    assert_eq!(service.archive().list().await.unwrap().len(), 4);
}

#[tokio::test]
async fn running_time_of_several_processes_expires_a_backup() {
    let service = Service::start(1 << 20).await;
    let first = service.backups().take_full().await.unwrap().id;
    for is_kept in [true, true, false] {
        // Two nodes run at the same time, which counts once.
        let nodes = [service.backups(), service.backups()];
        for days in [0, 3] {
            tokio::time::pause();
            tokio::time::advance(Duration::from_secs(days * 24 * 3600)).await;
            tokio::time::resume();
            for node in &nodes {
                node.take_full().await.unwrap();
            }
        }
        assert_eq!(
            service.archive().list().await.unwrap().contains(&first),
            is_kept
        );
    }
}

#[tokio::test]
async fn failure_to_remove_expired_backups_degrades_health() {
    let service = Service::start(1 << 20).await;
    let config = service.config().keep(Duration::from_nanos(1));
    let backups = Backups::new(&service.system, "shop", Some(config), service.source());
    let id = backups.take_full().await.unwrap().id;
    let obstacle = service.dir.path().join(&id).join(format!("{id}.99.pack"));
    fs::create_dir(&obstacle).unwrap();
    backups.take_full().await.unwrap();
    let problems = service.system.health().read();
    assert_eq!(problems[0].reason, "expired backups cannot be removed");

    fs::remove_dir(obstacle).unwrap();
    backups.take_full().await.unwrap();
    assert!(service.system.health().read().is_empty());
}

#[tokio::test]
async fn largest_values_are_compacted_backed_up_and_restored() {
    let service = Service::start(64 << 20).await;
    let store = service.store();
    let small = vec![1; 150_000];
    let large = vec![2; crate::common::transaction::TRANSACTION_MAX - 64];
    for (name, payload) in [("small", &small), ("large", &large)] {
        let state = NewEvent::new("state", 1, payload);
        store.journal(name).put(Expected::Any, state).await.unwrap();
    }
    for payload in [&small, &large, &small] {
        service.append("events", &[payload]).await;
    }
    let before = dump(&store).await;
    store.purge(Duration::from_secs(60)).await.unwrap();
    service.reopen().await;
    service.backups().take().await.unwrap();

    let copy = Service::start(64 << 20).await;
    let backup = service.archive().open(None).await.unwrap();
    backup
        .restore_into(&copy.store(), |_, _| true)
        .await
        .unwrap();
    assert!(dump(&copy.store()).await == before);
}

#[test]
fn chains_expire_as_a_whole_but_never_the_newest() {
    let id = |number: u64| Id {
        number,
        at_ms: number * 100,
    };
    let file = |chain, number, kind| Name {
        chain: id(chain),
        id: id(number),
        kind,
    };
    let finished =
        |chain, number| [Kind::Pack(0), Kind::Manifest].map(|kind| file(chain, number, kind));
    let mut files = [finished(1, 1), finished(1, 2), finished(4, 4)].concat();
    let abandoned = file(1, 3, Kind::Pack(0));
    let running = file(4, 5, Kind::Temporary(7));
    files.extend([abandoned, running]);
    let ms = Duration::from_millis;
    let expired_at = |now_ms| expired(&files, |id| ms(now_ms - id.at_ms), ms(350));
    assert_eq!(expired_at(550), []);
    let order = [files[3], files[1], abandoned, files[2], files[0]];
    assert_eq!(expired_at(100_000), order);
    for file in files {
        let path = file.path();
        assert_eq!(
            Name::parse(file.chain, path.file_name().unwrap().to_str().unwrap()),
            Some(file)
        );
    }
    for text in [
        "",
        "1-2",
        "Z.",
        "000001-19700101T000000.100Z.txt",
        "000001-197ß0101T000000.1Z.0.pack",
    ] {
        assert_eq!(Name::parse(id(1), text), None);
    }
}

#[tokio::test]
async fn restore_of_newer_journals_ends_with_an_upgraded_store() {
    let service = Service::start(64 << 10).await;
    for (journal, level) in [
        ("$range/1/timers", 1),
        ("$range/1/timers@2", 2),
        ("$range/1/level@3", 3),
    ] {
        service.append(journal, &[b"x"]).await;
        service.backups().take().await.unwrap();
        let backup = service.archive().open(None).await;
        let store = open(&SimulatedDisk::seeded(2)).await;
        backup
            .unwrap()
            .restore_into(&store, |_, _| true)
            .await
            .unwrap();
        assert_eq!(internal::level_of(&store).await.unwrap(), level);
        assert!(RestoreState::of(&store).await.unwrap().unwrap().is_finished);
    }
}

/// A cut with the marks that release 0.1.3 has stored in its backups.
struct Released(Box<dyn Cut>, u64);

impl Cut for Released {
    fn marks(&self) -> BTreeMap<PartId, Mark> {
        let marks = self.0.marks().into_iter();
        marks
            .map(|(part, mark)| {
                (
                    part,
                    Mark {
                        history: self.1,
                        ..mark
                    },
                )
            })
            .collect()
    }

    fn call<'a>(
        &'a self,
        part: &'a PartId,
        request: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, String>> {
        self.0.call(part, request)
    }
}

struct ReleasedSource(OneStore);

impl Source for ReleasedSource {
    fn cut(&self) -> BoxFuture<'_, Result<Box<dyn Cut>, String>> {
        let opening = (self.0.store)().unwrap().opening();
        Box::pin(async move { Ok(Box::new(Released(self.0.cut().await?, opening)) as _) })
    }

    fn is_scheduler(&self) -> bool {
        false
    }
}

#[tokio::test]
async fn chain_with_marks_of_an_earlier_release_is_not_extended() {
    let service = Service::start(1 << 20).await;
    service.append("a", &[b"one"]).await;
    let source = ReleasedSource(service.source());
    let released = Backups::new(&service.system, "shop", Some(service.config()), source);
    let current = service.backups();
    let mut are_full = Vec::new();
    for backups in [&released, &released, &current, &current] {
        are_full.push(backups.take().await.unwrap().is_full);
    }
    assert_eq!(are_full, [true, true, true, false]);
}
