//! Finished files of the log: they go while they are read, or go bad. Each test's name is the promise.

use std::sync::{Arc, Mutex};

use treewarden_persistence::storage::{
    Epoch, FileInfo, FileName, Reader, SimulatedDisk, SimulatedStorage, Storage, StorageError,
};
use treewarden_persistence::{Expected, NewEvent, ReadError, Store, StoreOptions};

/// What happens before each of the next reads, with the file that is about to be read.
type Before = Arc<Mutex<Vec<Box<dyn FnOnce(&FileName) + Send>>>>;

struct Slow(SimulatedStorage, Before);

struct SlowReader(Arc<dyn Reader>, Before);

impl Reader for SlowReader {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        // Reads that happen meanwhile are left alone.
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
    let (mut replay, mut count) = (store.journal(journal).replay(..), 0);
    while let Some(events) = replay.next_blocking()? {
        count += events.iter().count();
    }
    Ok(count)
}

/// A store with an event and a snapshot in a finished file. Each of its next three reads finds its file retired.
fn racing() -> Store {
    let (disk, before) = (disk(), Before::default());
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
        let (store, disk) = (store.clone(), disk.clone());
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
fn a_snapshot_is_found_although_its_file_is_retired_while_it_is_read() {
    let found = racing().journal("kept").snapshot_blocking(u64::MAX);
    let found = found.expect("it reads").expect("there is one");
    assert_eq!(found.payload, b"snapshot");
}
