//! Behavior that can only be tested on real files.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::mpsc;

use treewarden_persistence::storage::{Files, StorageErrorKind};
use treewarden_persistence::{
    AppendError, DamageKind, Expected, NewEvent, OpenError, Store, StoreOptions,
};
use treewarden_test_support::{DEADLINE, TempDir, temp_dir};

fn open(directory: &TempDir) -> Result<Store, OpenError> {
    let files = Files::at(directory.path()).file_length(64 << 10);
    StoreOptions::new().open_blocking(files)
}

#[test]
fn second_writer_is_refused_or_fences_one_that_lost_its_lock() {
    let directory = temp_dir();
    let first = open(&directory).expect("it opens");
    let append = |store: &Store| {
        let event = [NewEvent::new("added", 1, b"one")];
        store.journal("a").append(Expected::Any, &event).wait()
    };
    append(&first).expect("an append");
    let refused = open(&directory).unwrap_err();
    assert!(
        matches!(&refused, OpenError::Storage(error) if error.kind == StorageErrorKind::InUse),
        "{refused}"
    );
    append(&first).expect("it was not disturbed");

    // This simulates a file system whose locks do not work.
    fs::remove_file(directory.path().join("LOCK")).expect("a removal");
    let second = open(&directory).expect("it opens");
    assert!(matches!(append(&first), Err(AppendError::Fenced(_))));
    assert_eq!(append(&second).expect("an append").sequence, 3);
    second.close_blocking().expect("it closes");
}

#[test]
fn store_dropped_with_pending_writes_reopens_at_once() {
    const EACH: u64 = 50;
    let directory = temp_dir();
    for round in 1..=20 {
        let store = open(&directory).expect("its storage is free, or will be in a moment");
        let journal = store.journal("a");
        let events = (0..EACH).map(|_| [NewEvent::new("added", 1, &[7; 2000])]);
        let appending: Vec<_> = events
            .map(|event| journal.append(Expected::Any, &event))
            .collect();
        drop((store, journal));
        let appended = appending.into_iter().map(|appending| appending.wait());
        assert_eq!(
            appended.last().expect("some").expect("an append").sequence,
            round * EACH
        );
    }
}

#[test]
fn blocking_wait_works_in_a_task_without_coop_budget() {
    use tokio::task::coop::{consume_budget, has_budget_remaining};

    let directory = temp_dir();
    let store = open(&directory).expect("it opens");
    let (done, is_done) = mpsc::channel();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .build()
            .expect("a runtime");
        let task = runtime.spawn(async move {
            while has_budget_remaining() {
                consume_budget().await;
            }
            let event = [NewEvent::new("added", 1, b"one")];
            store.journal("a").append(Expected::Any, &event).wait()
        });
        done.send(runtime.block_on(task)).expect("somebody waits");
    });
    let appended = is_done
        .recv_timeout(DEADLINE)
        .expect("it does not wait for ever");
    let appended = appended.expect("no panic").expect("an append");
    assert_eq!(appended.sequence, 1);
}

#[cfg(target_os = "linux")]
#[test]
fn few_files_are_open_however_many_were_written() {
    use treewarden_persistence::storage::{Epoch, FileName, Storage};

    let directory = temp_dir();
    let mut files = Files::at(directory.path()).unreserved();
    files.claim(Epoch(0)).unwrap();
    let names = (0..100).map(|number| FileName::new(&format!("f-{number}")).unwrap());
    let names: Vec<_> = names.collect();
    for name in &names {
        files.create(name).unwrap();
        files.append(name, 0, b"one").unwrap();
    }
    files.remove(&names[0]).unwrap();
    for name in &names[1..] {
        files.append(name, 3, b"two").unwrap();
        let mut read = [0; 6];
        files.reader().read(name, 0, &mut read).unwrap();
        assert_eq!(&read, b"onetwo");
    }
    files.sync().unwrap();
    let here = directory.path().canonicalize().unwrap();
    let all = fs::read_dir("/proc/self/fd").unwrap().flatten();
    let paths = all.filter_map(|open| open.path().read_link().ok());
    let open = paths.filter(|path| path.starts_with(&here)).count();
    assert!((1..=33).contains(&open), "{open}");
}

/// Writes a closed store with 30 events in several files, and returns their paths in order.
fn fill(directory: &TempDir) -> Vec<PathBuf> {
    let store = open(directory).expect("it opens");
    for _ in 0..30 {
        let event = [NewEvent::new("added", 1, &[7; 5000])];
        let appended = store.journal("a").append(Expected::Any, &event).wait();
        appended.expect("an append");
    }
    store.close_blocking().expect("it closes");
    let paths = (1..).map(|number| directory.path().join(format!("log-{number:010}")));
    paths.take_while(|path| path.exists()).collect()
}

fn assert_missing(directory: &TempDir, path: &Path) {
    let Err(OpenError::Damaged(damage)) = open(directory) else {
        panic!("{} is missing", path.display());
    };
    assert!(path.ends_with(damage.file.as_str()), "{damage}");
    assert_eq!(damage.kind, DamageKind::Missing);
}

#[test]
fn a_directory_without_one_or_all_of_its_log_files_does_not_open() {
    let directory = temp_dir();
    let files = fill(&directory);
    assert!(files.len() > 2);
    let aside = directory.path().join("ASIDE");
    for file in &files {
        fs::rename(file, &aside).expect("a rename");
        assert_missing(&directory, file);
        fs::rename(&aside, file).expect("a rename");
    }
    for file in &files {
        fs::remove_file(file).expect("a removal");
    }
    assert_missing(&directory, files.last().expect("there are some"));
    // The directory of an earlier release has no mark, but it has the file HOME.
    fs::remove_file(directory.path().join("END")).expect("a removal");
    if cfg!(unix) {
        assert_missing(&directory, &files[0]);
    }
}

#[test]
fn a_damaged_mark_and_unrelated_files_do_not_keep_a_store_from_opening() {
    let directory = temp_dir();
    fill(&directory);
    fs::write(directory.path().join("backup-notes.txt"), "notes").expect("a file");
    for mark in [&[][..], &[0xFF; 200]] {
        fs::write(directory.path().join("END"), mark).expect("a file");
        let store = open(&directory).expect("it opens");
        assert_eq!(store.journal("a").last_sequence(), 30);
        store.close_blocking().expect("it closes");
    }
}

#[cfg(unix)]
#[test]
fn a_symlinked_log_file_is_read_and_a_broken_link_is_named() {
    let directory = temp_dir();
    let elsewhere = temp_dir();
    let newest = fill(&directory).pop().expect("there are some");
    fs::remove_file(directory.path().join("END")).expect("a removal");
    let moved = elsewhere.path().join("a");
    let unmounted = elsewhere.path().join("b");
    fs::rename(&newest, &unmounted).expect("a rename");
    std::os::unix::fs::symlink(&moved, &newest).expect("a link");
    let message = open(&directory).unwrap_err().to_string();
    assert!(message.contains(&*newest.to_string_lossy()), "{message}");

    fs::rename(&unmounted, &moved).expect("a rename");
    let store = open(&directory).expect("it opens");
    assert_eq!(store.journal("a").last_sequence(), 30);
}
