//! Files that were deleted, shortened or zeroed: a store has everything, or refuses to open.

use std::sync::Arc;

use treewarden_persistence::storage::{
    Epoch, Fault, FileInfo, FileName, Operation, Reader, SimulatedDisk, SimulatedStorage, Storage,
    StorageError,
};
use treewarden_persistence::{
    Damage, DamageKind, Expected, NewEvent, OpenError, ReadError, Store, StoreOptions,
};

use super::{Callers, Random, StoreFiles, for_seeds, open, open_at_last, payloads, written};

/// The size of the header of a log file.
const HEADER: u64 = 4096;

fn refused(opened: Result<Store, OpenError>) -> (Damage, String) {
    let error = opened.expect_err("the store has lost data");
    let OpenError::Damaged(damage) = &error else {
        panic!("{error}");
    };
    (damage.clone(), error.to_string())
}

/// Returns the name of the newest log file, and its length without trailing zeros.
fn newest(disk: &SimulatedDisk) -> (FileName, u64) {
    let (file, bytes) = disk.contents().pop().expect("there is a file");
    let used = bytes.iter().rposition(|&byte| byte != 0);
    (file, used.expect("it has a header") as u64 + 1)
}

/// Deletes, shortens or zeroes a file.
fn lose(disk: &SimulatedDisk, file: &FileName, from: u64, random: &mut Random) {
    assert!(match random.below(3) {
        0 => disk.delete(file),
        1 => disk.truncate(file, from),
        _ => disk.zero(file, from..u64::MAX),
    });
}

#[test]
fn no_acknowledged_event_is_lost_silently_with_part_of_a_file() {
    for_seeds(400, |seed| {
        let mut random = Random::new(seed);
        let (disk, callers) = written(seed / 8, seed % 2 == 0);
        let files = disk.contents();
        let (file, bytes) = &files[random.below(files.len() as u64) as usize];
        lose(&disk, file, random.below(bytes.len() as u64), &mut random);
        let before = disk.contents();
        let checked = StoreFiles::on(disk.storage()).check(&mut |_| {});
        let checked = checked.expect("the files can be read");
        match open(disk.storage()) {
            Ok(store) => {
                assert!(checked.opens);
                for (name, known) in &callers.journals {
                    assert_eq!(payloads(&store.journal(name.clone())), known.events);
                }
            }
            opened => {
                let (damage, message) = refused(opened);
                assert_eq!(&damage.file, file, "{message}");
                assert!(message.contains(file.as_str()), "{message}");
                assert!(!checked.opens && checked.damages[0].file == *file);
                assert_eq!(disk.contents(), before, "a refused store is not changed");
            }
        }
    });
}

#[test]
fn a_lost_newest_file_is_detected_after_any_power_cuts() {
    for_seeds(200, |seed| {
        let mut random = Random::new(seed);
        let (disk, mut callers) = written(seed, false);
        let store = open_at_last(&disk, &mut random, open);
        callers.work(&store, &mut random, 10);
        disk.cut_power();
        // The power cut may have torn the mark. The next start records it again.
        let store = open_at_last(&disk, &mut random, open);
        callers.check(&store);
        disk.cut_power();
        let (file, _) = newest(&disk);
        disk.delete(&file);
        let (damage, _) = refused(open(disk.storage()));
        assert_eq!((damage.file, damage.kind), (file, DamageKind::Missing));
    });
}

#[test]
fn an_operator_can_accept_the_loss_of_the_end() {
    for_seeds(200, |seed| {
        let mut random = Random::new(seed);
        let (disk, callers) = written(seed / 4, false);
        let history = StoreFiles::on(disk.storage()).view().expect("a store");
        let history = history.histories().last().expect("a history").id;
        let (file, used) = newest(&disk);
        lose(
            &disk,
            &file,
            HEADER + random.below(used - HEADER),
            &mut random,
        );
        let (damage, message) = refused(open(disk.storage()));
        let position = damage.position.expect("the rest is a complete log");
        assert!(message.contains(&format!("give_up_from({position})")));

        let accept = |position| {
            let options = StoreOptions::new().inline().give_up_from(position);
            options.open_blocking(disk.storage())
        };
        refused(accept(position + 1));
        let operation = [Operation::Append, Operation::Sync][random.below(2) as usize];
        disk.inject(operation, random.below(3), Fault::Fails);
        drop(accept(position));
        disk.kill();
        drop(accept(position).expect("it opens, even if an attempt was interrupted"));
        disk.cut_power();
        let store = open(disk.storage()).expect("it opens without the option from now on");
        assert_eq!(store.position(), position);
        assert_ne!(store.history(), history);
        for (name, known) in &callers.journals {
            let found = payloads(&store.journal(name.clone()));
            assert!(known.events.starts_with(&found), "{name}");
        }
    });
}

#[test]
fn a_store_without_log_files_is_not_a_new_store() {
    for has_mark in [true, false] {
        let (disk, _) = written(1, true);
        for (file, _) in disk.contents() {
            disk.delete(&file);
        }
        if !has_mark {
            disk.delete_end();
        }
        let (damage, message) = refused(open(disk.storage()));
        assert_eq!(
            (damage.kind, damage.position),
            (DamageKind::Missing, Some(0))
        );
        assert!(message.contains("give_up_from(0) deletes everything"));
        let options = StoreOptions::new().inline().give_up_from(0);
        let store = options.open_blocking(disk.storage()).expect("it opens");
        assert_eq!(store.position(), 0);
    }
}

/// A storage without marks, as in an earlier release. It can also claim to be replicated.
struct Unmarked {
    inner: SimulatedStorage,
    is_replicated: bool,
}

impl Storage for Unmarked {
    fn is_replicated(&self) -> bool {
        self.is_replicated
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        let length = self.inner.create(file)?;
        if self.is_replicated {
            // It has no preallocated space.
            self.inner.truncate(file, 0)?;
        }
        Ok(length)
    }

    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        self.inner.claim(floor)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        self.inner.list()
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.inner.append(file, offset, bytes)
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        self.inner.sync()
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.inner.truncate(file, length)
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.inner.remove(file)
    }

    fn reader(&self) -> Arc<dyn Reader> {
        self.inner.reader()
    }
}

fn open_unmarked(disk: &SimulatedDisk, is_replicated: bool) -> Result<Store, OpenError> {
    StoreOptions::new().inline().open_blocking(Unmarked {
        inner: disk.storage(),
        is_replicated,
    })
}

#[test]
fn a_rollback_to_a_release_without_marks_raises_no_alarm() {
    for_seeds(200, |seed| {
        let mut random = Random::new(seed);
        let (disk, mut callers) = written(seed, seed % 2 == 0);
        // The operator may even start over, or continue without the newest file.
        let files = disk.contents();
        let deleted = [0, 1, files.len()][random.below(3) as usize];
        for (file, _) in &files[files.len() - deleted..] {
            disk.delete(file);
        }
        let earlier = open_unmarked(&disk, false).expect("it does not notice");
        if deleted > 0 {
            callers = Callers::default();
            for name in earlier.journals("") {
                let known = callers.journals.entry(name.to_string()).or_default();
                known.events = payloads(&earlier.journal(name));
            }
        }
        disk.cut_power_after(random.below(20));
        callers.work(&earlier, &mut random, 5);
        disk.cut_power();
        callers.check(&open(disk.storage()).expect("it opens"));
    });
}

/// A store on a replicated storage whose writer was killed. Returns where its last frame starts.
fn replicated(seed: u64) -> (SimulatedDisk, Callers, u64) {
    let disk = SimulatedDisk::seeded(seed).file_length(1 << 20);
    let store = open_unmarked(&disk, true).expect("it opens");
    let mut callers = Callers::default();
    let mut random = Random::new(seed);
    callers.work(&store, &mut random, seed % 3);
    let last_frame = disk.used();
    callers.work(&store, &mut random, 1);
    disk.kill();
    (disk, callers, last_frame)
}

#[test]
fn replicated_bytes_are_never_taken_for_a_torn_tail() {
    for_seeds(600, |seed| {
        let mut random = Random::new(seed);
        let (disk, _, last_frame) = replicated(seed);
        let (file, used) = newest(&disk);
        match random.below(4) {
            // The head of the frame, which includes its length.
            0 => disk.flip(&file, last_frame + random.below(16), 1 << random.below(8)),
            1 => disk.flip(&file, last_frame + random.below(used - last_frame), 1),
            2 => disk.zero(&file, (used - 1) / 512 * 512..u64::MAX),
            _ => disk.zero(
                &file,
                [0, HEADER, last_frame][seed as usize / 3 % 3]..u64::MAX,
            ),
        };
        let before = disk.contents();
        let (damage, message) = refused(open_unmarked(&disk, true));
        assert_eq!(damage.file, file);
        assert!(message.contains("replica") && message.contains("Volumes guide"));
        assert!(!message.contains("give_up_from") && !message.contains("treewarden store"));
        assert_eq!(disk.contents(), before, "nothing is truncated");
    });
}

#[test]
fn a_prefix_of_a_replicated_append_is_dropped() {
    for_seeds(300, |seed| {
        let mut random = Random::new(seed);
        let (disk, callers, last_frame) = replicated(seed);
        let (file, used) = newest(&disk);
        let within = [60, used - last_frame][random.below(2) as usize];
        disk.truncate(&file, last_frame + random.below(within));
        let store = open_unmarked(&disk, true).expect("it opens");
        let lost = callers.journals.iter().map(|(name, known)| {
            let lost = known.unread(&store.journal(name.clone()))?;
            Ok::<_, ReadError>(lost.to_vec())
        });
        let lost: Result<Vec<_>, _> = lost.collect();
        assert_eq!(lost.expect("it reads").concat(), callers.last);
    });
}

#[test]
fn a_loss_that_would_leave_gaps_in_journals_cannot_be_accepted() {
    let disk = SimulatedDisk::seeded(1).file_length(16 << 10);
    let store = open(disk.storage()).expect("it opens");
    let event = [NewEvent::new("added", 1, &[7; 1000])];
    let kept = store.journal("kept").append(Expected::Any, &event);
    kept.wait().expect("it writes");
    // Compaction moves the kept event into the newest file, and deletes the first file.
    let (first, _) = newest(&disk);
    while disk.contents()[0].0 == first {
        let journal = store.journal("deleted");
        let appended = journal.append(Expected::Any, &event).wait();
        let deleted = journal.delete_to(appended.expect("it writes").sequence);
        deleted.wait().expect("it writes");
    }
    disk.kill();
    let (file, _) = newest(&disk);
    // Only the frame that preceded the compaction remains.
    disk.truncate(&file, HEADER + 1120);
    let (damage, message) = refused(open(disk.storage()));
    assert_eq!((damage.file, damage.position), (file, None));
    assert!(message.contains("not a complete log"), "{message}");
    for position in 0..=store.position() {
        let options = StoreOptions::new().inline().give_up_from(position);
        refused(options.open_blocking(disk.storage()));
    }
}
