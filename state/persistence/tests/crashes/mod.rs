//! Crash safety of the real store, tested on more than 10 000 simulated disks.
//!
//! `TREEWARDEN_SEED=17` runs only that seed, and `TREEWARDEN_SEEDS=1000000` runs that many seeds.

mod losses;

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use crate::common::seeds::{Random, for_seeds};
use treewarden_persistence::backup::StoreFiles;
use treewarden_persistence::storage::{
    Fault, Operation, SimulatedDisk, SimulatedStorage, StorageErrorKind,
};
use treewarden_persistence::{
    AppendError, Expected, IndexCache, Journal, NewEvent, OpenError, ReadError, Store, StoreOptions,
};

/// The bytes that follow the number in a payload.
const FILLING: [u8; 1200] = [0xAB; 1200];

/// A model of the store, built from the outcomes that its callers have seen.
#[derive(Debug, Default)]
struct Callers {
    journals: BTreeMap<String, Known>,
    next_payload: u64,
    /// The payloads of the last acknowledged append.
    last: Vec<u64>,
}

/// The model of one journal.
#[derive(Debug, Default)]
struct Known {
    /// The acknowledged payloads, in sequence order.
    events: Vec<u64>,
    /// The append that was in flight when the store failed. It is either complete or absent.
    unknown: Vec<u64>,
}

fn open(storage: SimulatedStorage) -> Result<Store, OpenError> {
    StoreOptions::new().inline().open_blocking(storage)
}

/// Like [`open`], but one seed in five keeps nearly all of the index in files.
fn opener(seed: u64) -> impl Fn(SimulatedStorage) -> Result<Store, OpenError> + Copy {
    move |storage| match seed % 5 {
        0 => StoreOptions::new()
            .inline()
            .index_cache(IndexCache::new(2500))
            .open_blocking(storage),
        _ => open(storage),
    }
}

fn payloads(journal: &Journal) -> Vec<u64> {
    let mut replay = journal.replay(..);
    let mut payloads = Vec::new();
    while let Some(events) = replay.next_blocking().expect("it reads") {
        for event in events.iter() {
            assert_eq!(event.sequence, payloads.len() as u64 + 1);
            assert_eq!(event.payload[8..], FILLING[..event.payload.len() - 8]);
            let payload = event.payload[..8].try_into().expect("eight bytes");
            payloads.push(u64::from_le_bytes(payload));
        }
    }
    payloads
}

impl Callers {
    /// Makes `appends` appends to random journals, or fewer if the store fails.
    fn work(&mut self, store: &Store, random: &mut Random, appends: u64) {
        for _ in 0..appends {
            let name = format!("journal {}", random.below(4));
            let payloads: Vec<u64> = (0..1 + random.below(4))
                .map(|_| {
                    self.next_payload += 1;
                    self.next_payload
                })
                .collect();
            let filling = random.below(600) as usize * random.below(3) as usize;
            let encoded: Vec<Vec<u8>> = payloads
                .iter()
                .map(|payload| [&payload.to_le_bytes(), &FILLING[..filling]].concat())
                .collect();
            let events: Vec<NewEvent<'_>> = encoded
                .iter()
                .map(|payload| NewEvent::new(["added", "removed"][payload.len() % 2], 1, payload))
                .collect();
            let journal = store.journal(name.clone());
            let known = self.journals.entry(name).or_default();
            let expected = Expected::At(known.events.len() as u64);
            match journal.append(expected, &events).wait() {
                Ok(appended) => {
                    known.events.extend(&payloads);
                    self.last = payloads;
                    assert_eq!(appended.sequence, known.events.len() as u64);
                }
                Err(error) if error.is_certain() => {
                    if !matches!(error, AppendError::Full(_)) {
                        return;
                    }
                }
                Err(_) => {
                    known.unknown = payloads;
                    return;
                }
            }
        }
    }

    /// Asserts that each journal has exactly the acknowledged events, optionally followed by the
    /// whole append whose outcome was unknown.
    fn check(&mut self, store: &Store) {
        for (name, known) in &mut self.journals {
            let found = payloads(&store.journal(name.clone()));
            let unknown = std::mem::take(&mut known.unknown);
            if found != known.events {
                known.events.extend(unknown);
                assert_eq!(found, known.events, "{name}");
            }
        }
    }
}

/// Opens a store on a disk whose power may be cut again while it opens.
fn open_at_last(
    disk: &SimulatedDisk,
    random: &mut Random,
    open: impl Fn(SimulatedStorage) -> Result<Store, OpenError>,
) -> Store {
    while random.one_in(2) {
        disk.cut_power_after(random.below(12));
        match open(disk.storage()) {
            // The removal of an obsolete index file may fail without failing the open.
            Ok(_) if disk.is_down() => {}
            Ok(store) => return store,
            Err(error) => assert!(disk.is_down(), "{error}"),
        }
    }
    disk.cut_power_after(u64::MAX / 2);
    open(disk.storage()).expect("it opens")
}

#[test]
fn acknowledged_appends_survive_power_cuts_at_any_operation() {
    for_seeds(500, |seed| {
        let open = opener(seed);
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let mut callers = Callers::default();
        for _ in 0..1 + random.below(6) {
            let store = open_at_last(&disk, &mut random, open);
            callers.check(&store);
            disk.cut_power_after(random.below(60));
            callers.work(&store, &mut random, 40);
            match random.below(4) {
                0 => drop(store.close_blocking()),
                1 => disk.kill(),
                _ => disk.cut_power(),
            }
        }
        disk.cut_power_after(u64::MAX / 2);
        let store = open(disk.storage()).expect("it opens");
        callers.check(&store);
    });
}

#[test]
fn nothing_is_acknowledged_after_a_failed_sync() {
    for_seeds(200, |seed| {
        // The index can refer to a table that a failed sync has lost. A read then fails the store.
        let open = |storage: SimulatedStorage| {
            let store = opener(seed)(storage.clone())?;
            for name in store.journals("") {
                drop(store.journal(name).replay(..).next_blocking());
            }
            if !store.has_failed() {
                return Ok(store);
            }
            drop(store);
            opener(seed)(storage)
        };
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let mut callers = Callers::default();
        for _ in 0..3 {
            let store = open(disk.storage()).expect("it opens");
            callers.check(&store);
            disk.inject(Operation::Sync, random.below(20), Fault::Fails);
            callers.work(&store, &mut random, 30);
            let journal = store.journal("late");
            if callers
                .journals
                .values()
                .any(|known| !known.unknown.is_empty())
            {
                let late = journal.append(Expected::Any, &[NewEvent::new("added", 1, b"")]);
                assert!(matches!(late.wait(), Err(AppendError::Failed(_))));
            }
            drop(store);
            // The next process reads from the page cache and writes, and then the power is cut. The
            // data that it relied on must survive.
            disk.kill();
            let store = open(disk.storage()).expect("it opens");
            callers.check(&store);
            callers.work(&store, &mut random, 3);
            disk.cut_power();
        }
        let store = open(disk.storage()).expect("it opens");
        callers.check(&store);
    });
}

#[test]
fn full_disk_refuses_appends_until_there_is_space() {
    for_seeds(200, |seed| {
        let open = opener(seed);
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let store = open(disk.storage()).expect("it opens");
        let mut callers = Callers::default();
        callers.work(&store, &mut random, 10);
        disk.set_capacity(disk.used() + random.below(40_000));
        callers.work(&store, &mut random, 200);
        let refused = store.stats().refused;
        assert!(refused > 0);
        callers.check(&store);
        if random.one_in(2) {
            disk.set_capacity(u64::MAX);
            callers.work(&store, &mut random, 20);
            assert_eq!(store.stats().refused, refused);
        }
        disk.cut_power();
        disk.set_capacity(u64::MAX);
        let store = open(disk.storage()).expect("it opens");
        callers.check(&store);
        callers.work(&store, &mut random, 5);
        callers.check(&store);
    });
}

#[test]
fn any_failing_operation_leaves_a_store_that_opens_again() {
    const OPERATIONS: [Operation; 7] = [
        Operation::Claim,
        Operation::Create,
        Operation::Append,
        Operation::Sync,
        Operation::Truncate,
        Operation::Remove,
        Operation::Read,
    ];
    for_seeds(400, |seed| {
        let open = opener(seed);
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let mut callers = Callers::default();
        for _ in 0..4 {
            let operation = OPERATIONS[random.below(7) as usize];
            let fault = [Fault::Fails, Fault::IsFull][random.below(2) as usize];
            disk.inject(operation, random.below(10), fault);
            if let Ok(store) = open(disk.storage()) {
                callers.work(&store, &mut random, 20);
            }
            if random.one_in(2) {
                disk.kill();
            } else {
                disk.cut_power();
            }
            let store = open(disk.storage()).expect("it opens");
            callers.check(&store);
        }
    });
}

#[test]
fn opening_a_store_fences_the_previous_writer() {
    for_seeds(200, |seed| {
        let open = opener(seed);
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let mut callers = Callers::default();
        let mut before: Option<Store> = None;
        for _ in 0..4 {
            let store = open(disk.storage()).expect("it opens");
            if let Some(before) = before.replace(store.clone()) {
                // The fenced writer's bytes reach the disk, but are never acknowledged or read.
                let late = before.journal("journal 0");
                let late = late.append(Expected::Any, &[NewEvent::new("late", 1, &[1; 700])]);
                assert!(matches!(late.wait(), Err(AppendError::Fenced(_))));
            }
            callers.check(&store);
            callers.work(&store, &mut random, 15);
        }
        disk.cut_power();
        callers.check(&open(disk.storage()).expect("it opens"));
    });
}

/// Returns a disk with a store of several segments. The store was closed if `is_closed` is set.
fn written(seed: u64, is_closed: bool) -> (SimulatedDisk, Callers) {
    let disk = SimulatedDisk::seeded(seed);
    let store = open(disk.storage()).expect("it opens");
    let mut callers = Callers::default();
    callers.work(&store, &mut Random::new(seed), 60);
    if is_closed {
        store.close_blocking().expect("it closes");
    }
    disk.kill();
    (disk, callers)
}

#[test]
fn corrupt_byte_is_dropped_with_the_tail_or_reported() {
    for_seeds(500, |seed| {
        let mut random = Random::new(seed);
        let (disk, callers) = written(seed / 50, seed % 2 == 0);
        let files = disk.contents();
        let (file, bytes) = &files[random.below(files.len() as u64) as usize];
        let offset = random.below(bytes.len() as u64);
        disk.flip(file, offset, 1 << random.below(8));
        if seed % 4 == 1 {
            disk.delete_end();
        }
        let store = match open(disk.storage()) {
            Ok(store) => store,
            Err(OpenError::Damaged(damage)) => return assert_eq!(&damage.file, file),
            Err(error) => panic!("{error}"),
        };
        // Without the mark, nothing proves the last append of a store that was not closed.
        let may_be_torn = seed % 4 == 1 && *file == files[files.len() - 1].0;
        for (name, known) in &callers.journals {
            match known.unread(&store.journal(name.clone())) {
                Ok([]) => {}
                Ok(lost) => assert!(may_be_torn && lost == callers.last, "{name}: {lost:?}"),
                Err(ReadError::Damaged(damage)) => assert_eq!(&damage.file, file),
                Err(error) => panic!("{error}"),
            }
        }
    });
}

impl Known {
    /// Reads a journal, which must have a prefix of these events. Returns the events that it lacks.
    fn unread(&self, journal: &Journal) -> Result<&[u64], ReadError> {
        let mut replay = journal.replay(..);
        let mut read = 0;
        while let Some(events) = replay.next_blocking()? {
            for event in events.iter() {
                assert_eq!(event.payload[..8], self.events[read].to_le_bytes());
                assert_eq!(event.payload[8..], FILLING[..event.payload.len() - 8]);
                read += 1;
            }
        }
        Ok(&self.events[read..])
    }
}

#[test]
fn ignored_syncs_lose_only_their_data_or_are_reported_as_damage() {
    for_seeds(200, |seed| {
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let store = open(disk.storage()).expect("it opens");
        let mut callers = Callers::default();
        callers.work(&store, &mut random, 10);
        let safe = callers.next_payload;
        for _ in 0..40 {
            disk.inject(Operation::Sync, 0, Fault::Lies);
        }
        let appends = 1 + random.below(20);
        callers.work(&store, &mut random, appends);
        if random.one_in(5) {
            // The page cache still has everything.
            disk.kill();
            return callers.check(&open(disk.storage()).expect("it opens"));
        }
        disk.cut_power();
        let store = match open(disk.storage()) {
            Ok(store) => store,
            Err(OpenError::Damaged(_)) => return,
            Err(error) => panic!("{error}"),
        };
        for (name, known) in &callers.journals {
            match known.unread(&store.journal(name.clone())) {
                Ok(lost) => assert!(lost.iter().all(|lost| *lost > safe), "{name}: {lost:?}"),
                Err(ReadError::Damaged(_)) => {}
                Err(error) => panic!("{error}"),
            }
        }
    });
}

#[test]
fn store_on_a_full_disk_does_not_open_but_can_be_read() {
    for_seeds(100, |seed| {
        let (disk, mut callers) = written(seed, seed % 2 == 0);
        disk.set_capacity(disk.used() + seed % 3 * 1000);
        let refused = open(disk.storage()).expect_err("it needs a new file");
        assert!(
            matches!(&refused, OpenError::Storage(error) if error.kind == StorageErrorKind::Full),
            "{refused}"
        );
        let look = StoreFiles::on(disk.storage()).view().expect("it reads");
        for (name, known) in &callers.journals {
            let mut found = Vec::new();
            let read = look.read(name, 1, |event| {
                let payload = event.payload[..8].try_into().expect("eight bytes");
                found.push(u64::from_le_bytes(payload));
                ControlFlow::Continue(())
            });
            read.expect("it reads");
            assert_eq!(found, known.events, "{name}");
        }
        disk.set_capacity(u64::MAX);
        callers.check(&open(disk.storage()).expect("it opens"));
    });
}

#[test]
fn compaction_retires_old_segments_and_keeps_live_data() {
    for_seeds(100, |seed| {
        let open = opener(seed);
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed).file_length(16 << 10);
        // Journal 0 is written once and never again; the others keep their last few events.
        let mut kept: BTreeMap<u64, (u64, Vec<u64>)> = BTreeMap::new();
        let mut store = open(disk.storage()).expect("it opens");
        for step in 0..150_u64 {
            let number = if step < 4 { 0 } else { 1 + random.below(3) };
            let journal = store.journal(format!("{number}"));
            let (deleted, events) = kept.entry(number).or_default();
            let payload = [&step.to_le_bytes(), &FILLING[..random.below(900) as usize]].concat();
            let last = *deleted + events.len() as u64;
            let event = [NewEvent::new(["a", "b"][step as usize % 2], 1, &payload)];
            journal
                .append(Expected::At(last), &event)
                .wait()
                .expect("an append");
            events.push(step);
            if number > 0 && events.len() > 5 {
                let gone = 1 + random.below(5);
                journal
                    .delete_to(*deleted + gone)
                    .wait()
                    .expect("a deletion");
                events.drain(..gone as usize);
                *deleted += gone;
            }
            if random.one_in(40) {
                drop(store);
                match random.below(3) {
                    0 => disk.cut_power(),
                    _ => disk.kill(),
                }
                store = open(disk.storage()).expect("it opens");
            }
        }
        for (number, (deleted, events)) in &kept {
            let mut replay = store.journal(format!("{number}")).replay(deleted + 1..);
            let mut found = Vec::new();
            while let Some(read) = replay.next_blocking().expect("it reads") {
                found.extend(read.iter().map(|event| {
                    assert_eq!(event.name, ["a", "b"][event.payload[0] as usize % 2]);
                    u64::from(event.payload[0])
                }));
            }
            assert_eq!(&found, events, "journal {number}");
        }
        assert!(disk.used() < 200 << 10, "{} bytes", disk.used());
    });
}

#[test]
fn damaged_store_gives_up_only_the_requested_data() {
    let mut damaged = 0;
    for seed in 0..300 {
        let mut random = Random::new(seed);
        let (disk, callers) = written(seed, false);
        let files = disk.contents();
        let (file, bytes) = files.last().expect("there are some");
        let used = bytes.iter().rposition(|&byte| byte != 0).expect("some");
        disk.flip(file, 4096 + random.below(used as u64 - 4096), 1);
        let before = disk.contents();
        let Err(OpenError::Damaged(damage)) = open(disk.storage()) else {
            continue;
        };
        assert_eq!(
            disk.contents(),
            before,
            "a store that is refused is not changed"
        );
        damaged += 1;
        let position = damage.position.expect("it is known here");
        let options = || StoreOptions::new().inline();
        let other = options().give_up_from(position + 1);
        assert!(other.open_blocking(disk.storage()).is_err());
        let store = options().give_up_from(position);
        let store = store.open_blocking(disk.storage()).expect("it opens");
        let mut kept = 0;
        for (name, known) in &callers.journals {
            let found = payloads(&store.journal(name.clone()));
            assert!(known.events.starts_with(&found), "{name}");
            kept += found.len();
        }
        assert!(position == 0 || kept > 0);
        drop(store);
        open(disk.storage()).expect("it opens as any other from now on");
    }
    assert!(damaged > 50, "{damaged}");
}

#[test]
fn hold_retains_files_up_to_its_limit() {
    let disk = SimulatedDisk::seeded(1).file_length(16 << 10);
    let store = open(disk.storage()).expect("it opens");
    let journal = store.journal("a");
    let write = |bytes: u64| {
        for _ in 0..bytes / 1000 {
            let event = [NewEvent::new("added", 1, &[7; 1000])];
            let appended = journal.append(Expected::Any, &event).wait();
            let last = appended.expect("an append").sequence;
            journal.delete_to(last).wait().expect("a deletion");
        }
    };
    let first = || disk.contents()[0].0.to_string();
    write(100_000);
    let oldest = first();
    assert_ne!(oldest, "log-0000000001", "nobody needs it");
    let hold = store.hold(200_000);
    write(100_000);
    assert_eq!((first(), hold.is_cut()), (oldest.clone(), false));
    write(200_000);
    assert!(hold.is_cut());
    assert_ne!(first(), oldest);
}
