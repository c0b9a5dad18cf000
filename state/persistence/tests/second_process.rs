//! Two real processes on one store.

use std::process::Command;

use treewarden_persistence::storage::{Files, StorageErrorKind};
use treewarden_persistence::{Expected, NewEvent, OpenError, Store, StoreOptions};
use treewarden_test_support::temp_dir;

const DIRECTORY: &str = "TREEWARDEN_SECOND_PROCESS";

fn open(directory: impl Into<std::path::PathBuf>) -> Result<Store, OpenError> {
    StoreOptions::new().open_blocking(Files::at(directory).file_length(64 << 10))
}

fn append(store: &Store) -> u64 {
    let event = [NewEvent::new("added", 1, b"one")];
    let appended = store.journal("a").append(Expected::Any, &event).wait();
    appended.expect("an append").sequence
}

/// The second process. It prints the outcome of its attempt to write.
#[test]
fn second() {
    let Some(directory) = std::env::var_os(DIRECTORY) else {
        return;
    };
    match open(directory) {
        Ok(store) => println!("[wrote {}]", append(&store)),
        Err(OpenError::Storage(error)) if error.kind == StorageErrorKind::InUse => {
            println!("[in use]");
        }
        Err(error) => panic!("{error}"),
    }
}

#[test]
fn another_process_is_refused_until_the_first_has_closed_the_store() {
    let directory = temp_dir();
    let second_says = |expected: &str| {
        let ran = Command::new(std::env::current_exe().expect("this program"))
            .args(["--exact", "second_process::second", "--nocapture"])
            .env(DIRECTORY, directory.path())
            .output();
        let ran = ran.expect("it starts");
        let said = String::from_utf8_lossy(&ran.stdout);
        assert!(said.contains(expected), "{ran:?}");
    };
    let store = open(directory.path()).expect("it opens");
    assert_eq!(append(&store), 1);
    second_says("[in use]");
    assert_eq!(append(&store), 2, "it was not disturbed");
    store.close_blocking().expect("it closes");
    second_says("[wrote 3]");
}
