//! The permissions of a store's files, and unrelated files in its directories.

use std::fs;
#[cfg(unix)]
use std::path::Path;

use treewarden_base::lease::Token;
use treewarden_persistence::backup::{Backup, Moment, StoreFiles};
use treewarden_persistence::storage::Files;
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_test_support::temp_dir;

/// Opens a store and appends enough to fill several files.
fn fill(files: Files) -> Store {
    let options = StoreOptions::new().token(Token(3));
    let store = options.open_blocking(files.file_length(64 << 10));
    let store = store.expect("it opens");
    for _ in 0..5 {
        let event = [NewEvent::new("added", 1, &[7; 40_000])];
        let appending = store.journal("a").append(Expected::Any, &event);
        appending.wait().expect("an append");
    }
    store
}

const STRAY_FILES: [&str; 16] = [
    ".DS_Store",
    "Thumbs.db",
    "notes.txt",
    "log",
    "log-1",
    "log-0000000001~",
    "log-0000000001.bak",
    ".log-0000000001.swp",
    "backup-notes.txt",
    "backup-20261226",
    "backup-0000000001.old",
    "token-0099",
    "gap-01",
    "EPOCH.01",
    "AHEAD-of-time.txt",
    "AHEAD.1.next.bak",
];
const STRAY_DIRECTORIES: [&str; 4] = ["lost+found", "old", ".snapshot", "AHEAD"];

#[test]
fn unrelated_files_are_tolerated_and_left_alone() {
    let places = [temp_dir(), temp_dir(), temp_dir()];
    let [data, backup, target] = places.each_ref().map(|place| place.path());
    for place in [data, backup, target] {
        for name in STRAY_FILES {
            fs::write(place.join(name), name).unwrap();
        }
        for name in STRAY_DIRECTORIES {
            fs::create_dir(place.join(name)).unwrap();
        }
    }
    for _ in 0..2 {
        let store = fill(Files::at(data));
        store.backup_blocking(backup).expect("a backup");
        store.close_blocking().unwrap();
    }
    let checked = StoreFiles::at(data).check(&mut |_| {}).unwrap();
    assert!(checked.damages.is_empty());
    assert!(Backup::at(backup).check().unwrap().damages.is_empty());
    Backup::at(backup).restore(target, Moment::Newest).unwrap();
    assert_eq!(fill(Files::at(target)).journal("a").last_sequence(), 15);
    for place in [data, backup, target] {
        for name in STRAY_FILES {
            assert_eq!(fs::read_to_string(place.join(name)).unwrap(), name);
        }
        assert!(
            STRAY_DIRECTORIES
                .iter()
                .all(|name| place.join(name).is_dir())
        );
    }
}

/// Returns the modes of a directory and of its files, without duplicates.
#[cfg(unix)]
fn modes(directory: &Path) -> (u32, Vec<u32>) {
    use std::os::unix::fs::PermissionsExt;
    let mode = |path: &Path| Some(fs::metadata(path).ok()?.permissions().mode() & 0o777);
    let entries = fs::read_dir(directory).unwrap();
    let mut files: Vec<_> = entries
        .filter_map(|entry| mode(&entry.unwrap().path()))
        .collect();
    files.dedup();
    (mode(directory).unwrap(), files)
}

#[cfg(unix)]
#[test]
fn stores_backups_restores_and_drills_are_owner_only() {
    let root = temp_dir();
    let place = |name: &str| root.path().join(name);
    let private = (0o700, vec![0o600]);
    let store = fill(Files::at(place("new/data")));
    store.backup_blocking(place("backup")).unwrap();
    let _unreserved = fill(Files::at(place("unreserved")).unreserved());
    let mut backup = Backup::at(place("backup"));
    backup.restore(place("restored"), Moment::Newest).unwrap();

    // An interrupted drill leaves its copy as it is at this point.
    let (seen, during_drill) = std::sync::mpsc::channel();
    let scratch = place("scratch");
    let mut backup = backup.on_progress(move |_| seen.send(modes(&scratch)).unwrap());
    backup.drill(&place("scratch"), None).unwrap();
    assert_eq!(during_drill.try_recv().unwrap(), private);

    assert_eq!(modes(&place("new")).0, 0o700);
    for name in ["new/data", "unreserved", "backup", "restored"] {
        assert_eq!(modes(&place(name)), private, "{name}");
    }
}

#[cfg(unix)]
#[test]
fn a_store_and_its_backup_can_be_shared_with_a_group() {
    let root = temp_dir();
    let place = |name: &str| root.path().join(name);
    fs::create_dir(place("default")).unwrap();
    let allowed_by_umask = modes(&place("default")).0;
    let store = fill(Files::at(place("data")).mode(0o640));
    let backup = Files::at(place("backup")).mode(0o640);
    store.backup_blocking(backup).unwrap();
    let shared = (0o750 & allowed_by_umask, vec![0o640 & allowed_by_umask]);
    assert_eq!(modes(&place("data")), shared);
    assert_eq!(modes(&place("backup")), shared);
}
