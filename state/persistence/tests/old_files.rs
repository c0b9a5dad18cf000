//! Finished log files that are retired during a read, or are damaged.

use std::sync::{Arc, Mutex};

use treewarden_persistence::storage::{
    Epoch, FileInfo, FileName, Reader, SimulatedDisk, SimulatedStorage, Storage, StorageError,
};
use treewarden_persistence::{Expected, NewEvent, OpenError, ReadError, Store, StoreOptions};

/// Hooks, one of which runs before each of the next reads. It gets the file that is about to be
/// read.
type Before = Arc<Mutex<Vec<Box<dyn FnOnce(&FileName) + Send>>>>;

struct Slow(SimulatedStorage, Before);

struct SlowReader(Arc<dyn Reader>, Before);

impl Reader for SlowReader {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        // Reads that the hook itself causes run no hook.
        let mut before = std::mem::take(&mut *self.1.lock().expect("a lock"));
        if let Some(first) = before.pop() {
            first(file);
            *self.1.lock().expect("a lock") = before;
        }
        self.0.read(file, offset, into)
    }
}

impl Storage for Slow {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        self.0.claim(floor)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        self.0.list()
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        self.0.create(file)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.0.append(file, offset, bytes)
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        self.0.sync()
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.0.truncate(file, length)
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.0.remove(file)
    }

    fn reader(&self) -> Arc<dyn Reader> {
        Arc::new(SlowReader(self.0.reader(), self.1.clone()))
    }
}

fn disk() -> SimulatedDisk {
    SimulatedDisk::seeded(1).file_length(16 << 10)
}

fn append(store: &Store, journal: &str, payload: &[u8]) -> u64 {
    let event = [NewEvent::new("added", 1, payload)];
    let appended = store.journal(journal).append(Expected::Any, &event).wait();
    appended.expect("an append").sequence
}

fn count(store: &Store, journal: &str) -> Result<usize, ReadError> {
    let mut replay = store.journal(journal).replay(..);
    let mut count = 0;
    while let Some(events) = replay.next_blocking()? {
        count += events.iter().count();
    }
    Ok(count)
}

/// Returns a store with an event and a snapshot in a finished file. Each of its next three reads
/// finds its file retired.
fn racing() -> Store {
    let disk = disk();
    let before = Before::default();
    let storage = Slow(disk.storage(), before.clone());
    let store = StoreOptions::new().inline().open_blocking(storage);
    let store = store.expect("it opens");
    append(&store, "kept", b"event");
    let snapshot = NewEvent::new("state", 1, b"snapshot");
    let saved = store.journal("kept").save_snapshot(1, snapshot).wait();
    saved.expect("a snapshot");
    for _ in 0..20 {
        append(&store, "waste", &[7; 1000]);
    }
    for _ in 0..3 {
        let store = store.clone();
        let disk = disk.clone();
        let retire = move |file: &FileName| {
            while disk.contents().iter().any(|(name, _)| name == file) {
                let last = append(&store, "waste", &[7; 1000]);
                assert!(last < 1000, "{file} stays");
                let deleted = store.journal("waste").delete_to(last).wait();
                deleted.expect("a deletion");
            }
        };
        before.lock().expect("a lock").push(Box::new(retire));
    }
    store
}

#[test]
fn a_replay_finds_events_whose_file_is_retired_while_it_reads() {
    assert_eq!(count(&racing(), "kept").expect("it reads"), 1);
}

#[test]
fn snapshot_is_found_if_its_file_is_retired_during_the_read() {
    let found = racing().journal("kept").snapshot_blocking(u64::MAX);
    let found = found.expect("it reads").expect("there is one");
    assert_eq!(found.payload, b"snapshot");
}

/// Returns a closed store whose fourth event is damaged, and the finished file that has the event.
fn damaged() -> (SimulatedDisk, FileName) {
    let disk = disk();
    let open = || StoreOptions::new().inline().check_all();
    let store = open().open_blocking(disk.storage()).expect("it opens");
    for number in 1..=40 {
        append(&store, "kept", &[number; 1000]);
    }
    drop(store);
    drop(open().open_blocking(disk.storage()).expect("it is whole"));
    let (file, bytes) = disk.contents().remove(0);
    let at = bytes.windows(100).position(|bytes| bytes == [4; 100]);
    disk.flip(&file, at.expect("it is there") as u64 + 50, 1);
    (disk, file)
}

#[test]
fn check_all_refuses_damage_in_a_finished_file() {
    let (disk, file) = damaged();
    let before = disk.contents();
    let options = || StoreOptions::new().inline();
    let refused = options().check_all().open_blocking(disk.storage());
    let refused = refused.expect_err("it is damaged");
    let OpenError::Damaged(damage) = &refused else {
        panic!("{refused}");
    };
    let place = format!("{file} is damaged at offset {}", damage.offset);
    let message = refused.to_string();
    assert!(message.contains(&place) && message.contains("Restore a backup"));
    assert_eq!(disk.contents(), before);

    let rest = options().give_up_from(damage.position.expect("it is known"));
    let store = rest.open_blocking(disk.storage()).expect("it opens");
    assert_eq!(count(&store, "kept").expect("it reads"), 3);
}

#[test]
fn damage_that_a_replay_finds_is_counted_and_named() {
    let (disk, file) = damaged();
    let store = StoreOptions::new().inline().open_blocking(disk.storage());
    let store = store.expect("finished files are not read");
    assert_eq!(store.stats().damaged_files, 0);
    for _ in 0..2 {
        let Err(ReadError::Damaged(found)) = count(&store, "kept") else {
            panic!("it is damaged");
        };
        assert_eq!(store.stats().damaged_files, 1);
        let known = store.damages().remove(0);
        assert_eq!((&known.file, known.offset), (&file, found.offset));
    }
    append(&store, "other", b"writing goes on");
}
