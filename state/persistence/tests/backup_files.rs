//! Backups on real files, concurrently with writes to the store.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use treewarden_persistence::backup::{Backup, Moment, StoreFiles};
use treewarden_persistence::storage::Files;
use treewarden_persistence::{Expected, NewEvent, OpenError, Store, StoreOptions};
use treewarden_test_support::{DEADLINE, TempDir, temp_dir, until_blocking};

fn open(directory: &std::path::Path) -> Result<Store, OpenError> {
    let files = Files::at(directory).file_length(64 << 10);
    StoreOptions::new().open_blocking(files)
}

/// Checks that the payloads of a journal count up from 1, and returns the number of its events.
fn count(store: &Store, journal: &str) -> u64 {
    let journal = store.journal(journal);
    let mut replay = journal.replay(..);
    let mut count = 0_u64;
    while let Some(events) = replay.next_blocking().expect("it reads") {
        for event in events.iter() {
            count += 1;
            assert_eq!(event.payload[..8], count.to_le_bytes());
        }
    }
    count
}

#[test]
fn backups_are_consistent_during_writes_and_compaction() {
    let directory = temp_dir();
    let inside = temp_dir();
    let outside = temp_dir();
    let store = open(directory.path()).expect("it opens");
    let is_over = AtomicBool::new(false);
    let answered = AtomicU64::new(0);
    let has_first_file = || directory.path().join("log-0000000001").exists();
    std::thread::scope(|scope| {
        // Each transaction appends to both `a` and `b`. The events of `c` are deleted at once,
        // which causes compaction.
        scope.spawn(|| {
            let a = store.journal("a");
            let b = store.journal("b");
            let c = store.journal("c");
            for number in 1_u64.. {
                if is_over.load(Ordering::Relaxed) {
                    return;
                }
                let payload = number.to_le_bytes();
                let event = [NewEvent::new("counted", 1, &payload)];
                let both = store.transaction().append(&a, Expected::Any, &event);
                let both = both.append(&b, Expected::Any, &event).commit();
                both.wait().expect("an append");
                answered.store(number, Ordering::Release);
                let big = [NewEvent::new("counted", 1, &[7; 8000])];
                let sequence = c
                    .append(Expected::Any, &big)
                    .wait()
                    .expect("an append")
                    .sequence;
                c.delete_to(sequence).wait().expect("a deletion");
            }
        });
        let begun = Instant::now();
        let mut rounds = 0;
        // On a slow disk, it takes longer until the first file is retired.
        let awaits_compaction = || has_first_file() && begun.elapsed() < DEADLINE;
        while rounds < 4 || begun.elapsed() < Duration::from_secs(1) || awaits_compaction() {
            rounds += 1;
            let before = answered.load(Ordering::Acquire);
            store.backup_blocking(inside.path()).expect("a backup");
            let made = StoreFiles::at(directory.path()).backup(outside.path());
            made.expect("a backup");
            for backup in [&inside, &outside] {
                let copy = temp_dir();
                let restored = Backup::at(backup.path()).restore(copy.path(), Moment::Newest);
                restored.expect("it is restored");
                let copy = open(copy.path()).expect("it opens");
                let a = count(&copy, "a");
                let b = count(&copy, "b");
                assert!(a == b && a >= before, "{a}, {b}, {before}");
            }
        }
        is_over.store(true, Ordering::Relaxed);
    });
    assert!(
        !has_first_file(),
        "nothing was compacted, so this shows nothing"
    );
}

fn close(store: Store) {
    store.close_blocking().expect("it closes");
}

fn copy(from: &std::path::Path, to: &std::path::Path) {
    std::fs::create_dir_all(to).expect("a directory");
    for file in std::fs::read_dir(from).expect("a directory").flatten() {
        // The preallocated next file can be renamed during the copy.
        if let Err(error) = std::fs::copy(file.path(), to.join(file.file_name())) {
            assert_eq!(error.kind(), std::io::ErrorKind::NotFound);
        }
    }
}

#[cfg(unix)]
#[test]
fn copy_of_a_store_opens_only_if_the_original_is_not_running() {
    let directory = temp_dir();
    let copied = temp_dir();
    let store = open(directory.path()).expect("it opens");
    let payload = 1_u64.to_le_bytes();
    let event = [NewEvent::new("counted", 1, &payload)];
    store
        .journal("a")
        .append(Expected::Any, &event)
        .wait()
        .expect("an append");
    copy(directory.path(), copied.path());
    let refused = open(copied.path())
        .expect_err("both would do the same")
        .to_string();
    assert!(refused.contains("is a copy of"), "{refused}");
    assert!(refused.contains("treewarden store restore"), "{refused}");

    let histories = |directory: &TempDir| {
        let look = StoreFiles::at(directory.path()).view();
        look.expect("a store").histories().len()
    };
    close(store);
    // A copy opens if the original is stopped, gone or replaced by it. That is taken to be
    // deliberate.
    let store = open(copied.path()).expect("it opens");
    assert_eq!(count(&store, "a"), 1);
    close(store);
    assert_eq!((histories(&directory), histories(&copied)), (1, 2));
    std::fs::remove_dir_all(directory.path()).expect("a removal");
    copy(copied.path(), directory.path());
    let store = open(directory.path()).expect("it opens");
    assert_eq!(count(&store, "a"), 1);
    close(store);
    assert_eq!(histories(&directory), 3);

    // The open has recorded the new location, so the next one starts no new history.
    close(open(directory.path()).expect("it opens"));
    assert_eq!(histories(&directory), 3);
    let moved = temp_dir();
    std::fs::rename(directory.path(), moved.path()).expect("it moves");
    close(open(moved.path()).expect("it opens"));
    assert_eq!(
        histories(&moved),
        3,
        "a move within a file system is no copy"
    );
}

#[test]
fn store_that_is_sealed_after_each_append_is_intact() {
    let directory = temp_dir();
    let files = Files::at(directory.path()).file_length(64 << 10);
    // An empty frame follows each append, also the last one of each file.
    let options = StoreOptions::new().seal_after(Duration::ZERO);
    let store = options.open_blocking(files).expect("it opens");
    let journal = store.journal("a");
    for _ in 0..60 {
        let event = [NewEvent::new("counted", 1, &[7; 8000])];
        journal
            .append(Expected::Any, &event)
            .wait()
            .expect("an append");
        std::thread::yield_now();
    }
    let checked = StoreFiles::at(directory.path()).check(&mut |_| {});
    let checked = checked.expect("it is readable");
    assert!(
        checked.files > 5 && checked.damages.is_empty(),
        "{checked:?}"
    );
}

#[test]
fn scrubber_finds_damage_in_an_unread_file() {
    let directory = temp_dir();
    let store = open(directory.path()).expect("it opens");
    let journal = store.journal("a");
    for _ in 0..40 {
        let event = [NewEvent::new("counted", 1, &[7; 8000])];
        journal
            .append(Expected::Any, &event)
            .wait()
            .expect("an append");
    }
    close(store);
    let old = directory.path().join("log-0000000001");
    let mut bytes = std::fs::read(&old).expect("a file");
    bytes[9000] ^= 1;
    std::fs::write(&old, bytes).expect("a file");

    let store = open(directory.path()).expect("it opens, since it does not read old events");
    until_blocking("the scrub finds it", || store.stats().damaged_files > 0);
    let checked = StoreFiles::at(directory.path()).check(&mut |_| {});
    let checked = checked.expect("it is readable");
    assert!(checked.opens);
    assert_eq!(checked.damages[0].file.as_str(), "log-0000000001");
}
