//! Fills a real file system of 2 MiB. The test needs root to mount it in a private namespace.

use std::path::{Path, PathBuf};
use std::process::Command;

use treewarden_persistence::storage::{Files, StorageErrorKind};
use treewarden_persistence::{
    AppendError, Expected, Journal, NewEvent, OpenError, Store, StoreOptions,
};
use treewarden_test_support::{skip, temp_dir};

const DIRECTORY: &str = "TREEWARDEN_FULL_DISK";
const IS_SKIPPED: i32 = 77;

/// The mount disappears when the process exits.
const MOUNT: &str = r#"mount -t tmpfs -o size=2m none "$0" || exit 77; exec "$@""#;

#[test]
fn full_disk_refuses_appends_without_damage_and_recovers() {
    let directory = temp_dir();
    let program = std::env::current_exe().expect("this program");
    let ran = Command::new("unshare")
        .args(["--mount", "sh", "-c", MOUNT])
        .arg(directory.path())
        .arg(program)
        .args(["--exact", "full_disk::on_a_small_disk", "--nocapture"])
        .env(DIRECTORY, directory.path())
        .output();
    let Ok(ran) = ran else {
        return skip("the program `unshare`");
    };
    let said = String::from_utf8_lossy(&ran.stderr);
    let may_not = said.contains("unshare") && !ran.status.success();
    if ran.status.code() == Some(IS_SKIPPED) || may_not {
        return skip(&format!("permission to mount a tmpfs ({})", said.trim()));
    }
    assert!(ran.status.success(), "{said}");
    let said = String::from_utf8_lossy(&ran.stdout);
    assert!(said.contains("1 passed"), "{said}");
}

fn open(directory: &Path) -> Result<Store, OpenError> {
    let files = Files::at(directory.join("data")).file_length(128 << 10);
    StoreOptions::new().open_blocking(files)
}

fn append(journal: &Journal) -> Result<u64, AppendError> {
    let event = [NewEvent::new("written", 1, &[7; 1000])];
    let appended = journal.append(Expected::Any, &event).wait()?;
    Ok(appended.sequence)
}

/// Appends until the disk is certainly full, and returns the last acknowledged sequence number. A
/// single refusal is not enough, because it may be caused by a preallocated file that then frees
/// its space.
fn fill(journal: &Journal) -> u64 {
    let mut refusals = 0;
    while refusals < 20 {
        match append(journal) {
            Ok(_) => refusals = 0,
            Err(AppendError::Full(_)) => refusals += 1,
            Err(error) => panic!("{error}"),
        }
    }
    journal.last_sequence()
}

fn count(journal: &Journal) -> u64 {
    let mut replay = journal.replay(..);
    let mut count = 0;
    while let Some(events) = replay.next_blocking().expect("it reads") {
        for event in events.iter() {
            count += 1;
            assert_eq!((event.sequence, event.payload), (count, &[7; 1000][..]));
        }
    }
    count
}

/// Creates an unrelated file, which the test removes later to free space.
fn others(directory: &Path, name: &str) -> PathBuf {
    let path = directory.join(name);
    std::fs::write(&path, vec![1; 400 << 10]).expect("there is room");
    path
}

#[test]
fn on_a_small_disk() {
    let Some(directory) = std::env::var_os(DIRECTORY).map(PathBuf::from) else {
        return;
    };
    let removed = ["first", "second"].map(|name| others(&directory, name));
    let store = open(&directory).expect("it opens");
    let journal = store.journal("orders");
    let answered = fill(&journal);
    assert!(answered > 500, "{answered}");
    assert!(store.stats().refused >= 20);
    assert_eq!(count(&journal), answered, "reading goes on");

    std::fs::remove_file(&removed[0]).expect("a removal");
    assert_eq!(append(&journal).expect("there is room"), answered + 1);
    let answered = fill(&journal);
    drop((store, journal));

    // Whether a store opens on a full disk depends on a few bytes. If it fails, the error must be
    // `Full`.
    match open(&directory) {
        Ok(store) => assert_eq!(count(&store.journal("orders")), answered),
        Err(OpenError::Storage(error)) => assert_eq!(error.kind, StorageErrorKind::Full, "{error}"),
        Err(error) => panic!("{error}"),
    }
    std::fs::remove_file(&removed[1]).expect("a removal");
    let store = open(&directory).expect("it opens");
    let journal = store.journal("orders");
    assert_eq!(count(&journal), answered);
    assert_eq!(append(&journal).expect("there is room"), answered + 1);
}
