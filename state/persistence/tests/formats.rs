//! Files of every earlier format can always be opened. Files of a later format are refused and left
//! unchanged.
//!
//! `TREEWARDEN_GOLDEN=DIR` writes a store and its backup in the current format to that directory.
//! Use it when the format gets a new version. The existing files in `golden` must not change.

use std::path::{Path, PathBuf};

use treewarden_persistence::backup::{Backup, Moment};
use treewarden_persistence::storage::{Files, SimulatedDisk};
use treewarden_persistence::{Expected, NewEvent, OpenError, Store, StoreOptions};
use treewarden_test_support::{TempDir, temp_dir};

const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/format-1");
const BACKUP: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/backup-1");

fn open(directory: &Path) -> Store {
    let files = Files::at(directory).file_length(64 << 10);
    StoreOptions::new().open_blocking(files).expect("it opens")
}

fn write_golden(directory: &Path, backup: &Path) {
    let store = open(directory);
    let cart = store.journal("cart-7");
    let events = [
        NewEvent::new("added", 1, b"apples"),
        NewEvent::new("removed", 2, b""),
        NewEvent::new("added", 3, b"pears"),
    ];
    cart.append(Expected::At(0), &events)
        .wait()
        .expect("an append");
    cart.delete_to(1).wait().expect("a deletion");
    let snapshot = NewEvent::new("contents", 1, b"apples, pears");
    cart.save_snapshot(3, snapshot).wait().expect("a snapshot");
    let state = NewEvent::new("profile", 1, b"Ada");
    let mail = [NewEvent::new("sent", 1, b"welcome")];
    store
        .transaction()
        .put(&store.journal("ada"), Expected::At(0), state)
        .append(&store.journal("mail"), Expected::Any, &mail)
        .commit()
        .wait()
        .expect("a transaction");
    store.backup_blocking(backup).expect("a backup");
    store.close_blocking().expect("it closes");
    let files = [directory, backup].map(std::fs::read_dir);
    for entry in files
        .into_iter()
        .flat_map(|files| files.expect("a directory"))
    {
        let entry = entry.expect("a file");
        let name = entry.file_name();
        // The other files describe the directory, and not the data in it.
        if !["log-", "backup-"]
            .iter()
            .any(|begin| name.to_string_lossy().starts_with(begin))
        {
            std::fs::remove_file(entry.path()).expect("a removal");
        }
    }
}

fn copy(from: &str) -> TempDir {
    let directory = temp_dir();
    std::fs::create_dir_all(directory.path()).expect("a directory");
    for entry in std::fs::read_dir(from).expect("golden files").flatten() {
        let copy = directory.path().join(entry.file_name());
        std::fs::copy(entry.path(), copy).expect("a copy");
    }
    directory
}

#[test]
fn files_and_backups_of_format_1_open() {
    if let Some(directory) = std::env::var_os("TREEWARDEN_GOLDEN").map(PathBuf::from) {
        return write_golden(&directory.join("store"), &directory.join("backup"));
    }
    check(&copy(GOLDEN));

    let backup = copy(BACKUP);
    let restored = temp_dir();
    let written = Backup::at(backup.path()).restore(restored.path(), Moment::Newest);
    written.expect("it is restored");
    check(&restored);
}

fn check(directory: &TempDir) {
    let store = open(directory.path());
    let cart = store.journal("cart-7");
    let mut replay = cart.replay(2..);
    let events = replay
        .next_blocking()
        .expect("it reads")
        .expect("some events");
    let events: Vec<_> = events
        .iter()
        .map(|event| {
            (
                event.sequence,
                event.name.to_owned(),
                event.version,
                event.payload.to_vec(),
            )
        })
        .collect();
    let expected = [
        (2, "removed".to_owned(), 2, Vec::new()),
        (3, "added".to_owned(), 3, b"pears".to_vec()),
    ];
    assert_eq!(events, expected);
    let snapshot = cart.snapshot_blocking(u64::MAX).expect("it reads");
    assert_eq!(snapshot.expect("a snapshot").payload, b"apples, pears");
    let ada = store.journal("ada").snapshot_blocking(u64::MAX);
    assert_eq!(ada.expect("it reads").expect("a state").payload, b"Ada");
    assert_eq!(store.journal("mail").last_sequence(), 1);
    store.close_blocking().expect("it closes");
}

#[test]
fn files_of_a_later_format_are_refused_and_not_changed() {
    let disk = SimulatedDisk::seeded(1);
    let options = || StoreOptions::new().inline();
    drop(options().open_blocking(disk.storage()).expect("it opens"));
    let (file, mut bytes) = disk.contents().pop().expect("a file");
    for copy in bytes[..4096].chunks_mut(2048) {
        copy[12] = 3; // the minimum reader version
        let checksum = crc32c::crc32c(&copy[..2044]);
        copy[2044..].copy_from_slice(&checksum.to_le_bytes());
    }
    disk.put(file.clone(), bytes);
    let before = disk.contents();
    let error = options().open_blocking(disk.storage()).unwrap_err();
    assert!(
        matches!(
            &error,
            OpenError::Newer {
                needs: 3,
                understands: 2,
                ..
            }
        ),
        "{error}"
    );
    assert!(error.to_string().contains(file.as_str()), "{error}");
    assert_eq!(disk.contents(), before);
}

#[test]
fn small_event_has_at_most_24_bytes_of_overhead() {
    const COUNT: u64 = 20_000;
    let disk = SimulatedDisk::seeded(1).file_length(64 << 20);
    let store = StoreOptions::new()
        .open_blocking(disk.storage())
        .expect("it opens");
    let journals: Vec<_> = (0..64)
        .map(|name| store.journal(format!("{name}")))
        .collect();
    let event = [NewEvent::new("added", 1, &[7; 100])];
    let appendings: Vec<_> = (0..COUNT)
        .map(|at| journals[at as usize % 64].append(Expected::Any, &event))
        .collect();
    for appending in appendings {
        appending.wait().expect("an append");
    }
    store.close_blocking().expect("it closes");
    let each = disk.used() / COUNT;
    assert!(each <= 124, "{each} bytes for each event of 100");
}
