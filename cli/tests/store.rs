//! Tests of `treewarden store`, including on a store that another process has open.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::Value;
use treewarden_persistence::storage::{DurableEnd, Epoch, FileName, Files, Storage};
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_test_support::{TempDir, temp_dir};

use crate::common::{self, path_in};

struct Said {
    code: i32,
    out: String,
    error: String,
}

impl Said {
    fn json(&self) -> Value {
        serde_json::from_str(&self.out).unwrap_or_else(|_| panic!("{}{}", self.out, self.error))
    }
}

fn store(args: &[&str]) -> Said {
    let command = common::command().arg("store").args(args).output().unwrap();
    Said {
        code: command.status.code().unwrap(),
        out: String::from_utf8(command.stdout).unwrap(),
        error: String::from_utf8(command.stderr).unwrap(),
    }
}

fn open(directory: &str) -> Store {
    let files = Files::at(directory).file_length(64 << 10);
    // Delay sealing, so that the store writes only when the test does.
    let options = StoreOptions::new().seal_after(Duration::from_secs(3600));
    options.open_blocking(files).unwrap()
}

fn append(store: &Store, journal: &str, payload: &[u8]) -> u64 {
    let event = [NewEvent::new("added", 1, payload)];
    let appended = store.journal(journal).append(Expected::Any, &event).wait();
    appended.unwrap().position
}

/// The names and bytes of all files.
fn files(directory: &str) -> Vec<(PathBuf, Vec<u8>)> {
    let entries = fs::read_dir(directory).unwrap().flatten();
    let file = |entry: fs::DirEntry| (entry.path(), fs::read(entry.path()).unwrap());
    let mut files: Vec<_> = entries.map(file).collect();
    files.sort();
    files
}

#[test]
fn a_store_is_backed_up_restored_and_drilled_while_a_process_writes_it() {
    let directory = temp_dir();
    let data = path_in(&directory, "data");
    let backup = path_in(&directory, "backup");
    let live = open(&data);
    for _ in 0..30 {
        append(&live, "cart-7", &[b'x'; 5000]);
    }
    let before = append(&live, "cart-7", b"wrong");

    let said = store(&["backup", &data, &backup, "--json"]);
    assert_eq!(said.code, 0, "{}", said.error);
    assert_eq!(said.json()["position"], before + 1);
    let said = store(&["backup", &data, &backup]);
    assert!(said.out.starts_with("copied 0 bytes"), "{}", said.out);

    let said = store(&[
        "drill",
        &backup,
        "--live",
        &data,
        "--scratch",
        &path_in(&directory, "scratch"),
    ]);
    assert_eq!(said.code, 0, "{}", said.error);
    assert!(
        said.out.contains("reading 31 events of 1 journal "),
        "{}",
        said.out
    );
    assert!(
        said.out.contains("has all that the store has"),
        "{}",
        said.out
    );
    assert!(!Path::new(&path_in(&directory, "scratch")).exists());

    let restored = path_in(&directory, "restored");
    let said = store(&["restore", &backup, &restored, "--to", &before.to_string()]);
    assert_eq!(said.code, 0, "{}", said.error);
    assert_eq!(open(&restored).journal("cart-7").last_sequence(), 30);
    let again = store(&["restore", &backup, &restored]);
    assert_eq!(again.code, 2);
    assert!(
        again.error.contains("nothing is ever overwritten"),
        "{}",
        again.error
    );

    for command in ["info", "check", "dump"] {
        for place in [&data, &backup] {
            assert_eq!(store(&[command, place]).code, 0, "{command} {place}");
        }
    }
    append(&live, "cart-7", b"it goes on");
}

/// Creates a store with one event and its backup, and returns the backup's path.
fn small_backup(directory: &TempDir) -> String {
    let data = path_in(directory, "data");
    let backup = path_in(directory, "backup");
    let live = open(&data);
    append(&live, "cart", b"tea");
    live.close_blocking().unwrap();
    assert_eq!(store(&["backup", &data, &backup]).code, 0);
    backup
}

#[test]
fn restore_accepts_times_and_positions_as_they_are_printed() {
    let directory = temp_dir();
    let backup = small_backup(&directory);
    let info = store(&["info", &backup]).out;
    let made = info
        .lines()
        .find_map(|line| line.strip_prefix("made"))
        .unwrap();
    let (time, position) = made.split_once(", up to ").unwrap();
    let restore = |name, to| store(&["restore", &backup, &path_in(&directory, name), "--to", to]);
    let said = restore("a", position);
    assert_eq!(said.code, 0, "{}", said.error);
    // The printed time is rounded down, so it may lie before the first event.
    let said = restore("b", time);
    assert!(
        said.code == 0 || said.error.contains("does not reach"),
        "{}",
        said.error
    );
    let said = restore("c", "2001-02-03 04:05:06 UTC");
    assert!(
        said.error
            .contains("does not reach 2001-02-03 04:05:06 UTC"),
        "{}",
        said.error
    );
}

#[test]
fn restore_tolerates_unrelated_files_in_its_target() {
    let directory = temp_dir();
    let backup = small_backup(&directory);
    let target = path_in(&directory, "mount");
    fs::create_dir_all(Path::new(&target).join("lost+found")).unwrap();
    fs::write(Path::new(&target).join("notes.txt"), "mine").unwrap();
    let said = store(&["restore", &backup, &target]);
    assert_eq!(said.code, 0, "{}", said.error);
    assert_eq!(open(&target).journal("cart").last_sequence(), 1);
    assert_eq!(
        fs::read(Path::new(&target).join("notes.txt")).unwrap(),
        b"mine"
    );
}

#[cfg(unix)]
#[test]
fn backups_and_restored_stores_are_private_and_a_drill_leaves_nothing() {
    use std::os::unix::fs::PermissionsExt;
    let directory = temp_dir();
    let backup = small_backup(&directory);
    let restored = path_in(&directory, "restored");
    assert_eq!(store(&["restore", &backup, &restored]).code, 0);
    let temporary = temp_dir();
    let mut drill = common::command();
    drill
        .args(["store", "drill", &backup])
        .env("TMPDIR", temporary.path());
    assert!(drill.output().unwrap().status.success());
    assert_eq!(fs::read_dir(&temporary).unwrap().count(), 0);
    for place in [backup, restored] {
        let paths = files(&place).into_iter().map(|(path, _)| path);
        for path in paths.chain([place.into()]) {
            let mode = fs::metadata(&path).unwrap().permissions().mode();
            assert_eq!(mode & 0o077, 0, "{} has mode {mode:o}", path.display());
        }
    }
}

#[test]
fn dump_filters_events_and_escapes_control_characters() {
    let directory = temp_dir();
    let data = path_in(&directory, "data");
    let live = open(&data);
    for payload in [&b"apples"[..], b"\x1b[2J", b"\xff\x00", "Käse".as_bytes()] {
        append(&live, "cart\u{1b}7", payload);
    }
    append(&live, "other", b"pears");
    live.close_blocking().unwrap();

    let said = store(&["dump", &data]);
    let lines = "cart\\u{1b}7 1 added v1 apples\ncart\\u{1b}7 2 added v1 0x1b5b324a\ncart\\u{1b}7 3 added v1 0xff00\n\
                 cart\\u{1b}7 4 added v1 Käse\nother 1 added v1 pears\n";
    assert_eq!((said.out.as_str(), said.code), (lines, 0));
    let said = store(&[
        "dump",
        &data,
        "--journal",
        "cart\u{1b}7",
        "--from=3",
        "--limit=1",
        "--json",
    ]);
    let event = said.json();
    assert_eq!(
        (&event["sequence"], &event["hex"]),
        (&3.into(), &"ff00".into())
    );
    assert_eq!(event["journal"], "cart\u{1b}7");
    assert!(!said.out.contains('\u{1b}'));
    let printed = store(&["dump", &data, "--journal", "cart\\u{1b}7"]);
    assert_eq!(printed.out.lines().count(), 4, "{}", printed.error);
    let said = store(&["dump", &data, "--journal", "cart"]);
    assert_eq!(said.code, 2);
    assert!(
        said.error.contains("there is no journal cart"),
        "{}",
        said.error
    );
}

#[test]
fn corruption_is_reported_and_intact_events_are_dumped() {
    let directory = temp_dir();
    let data = path_in(&directory, "data");
    let backup = path_in(&directory, "backup");
    let live = open(&data);
    for _ in 0..12 {
        append(&live, "large", &[b'x'; 8000]);
    }
    append(&live, "small", b"whole");
    live.close_blocking().unwrap();
    assert_eq!(store(&["backup", &data, &backup]).code, 0);

    for place in [&data, &backup] {
        let file = Path::new(place).join("log-0000000001");
        let mut bytes = fs::read(&file).unwrap();
        bytes[30_000] ^= 1;
        fs::write(file, bytes).unwrap();
        let unchanged = files(place);
        let said = store(&["check", place]);
        assert_eq!(said.code, 1, "{}", said.error);
        assert!(
            said.out.starts_with("log-0000000001 is damaged at offset "),
            "{}",
            said.out
        );
        assert!(said.out.contains("What to do: "), "{}", said.out);
        let damages = &store(&["check", place, "--json"]).json()["damages"];
        assert_eq!(damages[0]["file"], "log-0000000001");
        assert!(files(place) == unchanged, "looking changes nothing");
    }
    let said = store(&["dump", &data]);
    assert_eq!(said.code, 1);
    assert!(
        said.out.starts_with("large 1 added v1 xxx"),
        "{:.80}",
        said.out
    );
    assert!(
        said.out.contains("\n! large stops at sequence 4: "),
        "{:.80}",
        said.out
    );
    assert!(said.out.ends_with("\nsmall 1 added v1 whole\n"));
    let said = store(&[
        "drill",
        &backup,
        "--scratch",
        &path_in(&directory, "scratch"),
    ]);
    assert_eq!(said.code, 1);
    assert!(said.error.contains("log-0000000001"), "{}", said.error);
}

#[test]
fn invalid_store_arguments_are_rejected_with_a_remedy() {
    let directory = temp_dir();
    let data = path_in(&directory, "data");
    let missing = path_in(&directory, "missing");
    let empty = path_in(&directory, "empty");
    open(&data).close_blocking().unwrap();
    fs::create_dir(&empty).unwrap();
    let cases: [(&[&str], &str); 13] = [
        (&[], "missing subcommand"),
        (&["look", &data], "unrecognized subcommand 'look'"),
        (&["info"], "<STORE>"),
        (&["info", &missing], "missing: No such file"),
        (&["info", &empty], "there is no store here"),
        (&["check", &empty], "there is no store here"),
        (&["info", &data, "--from", "3"], "--from"),
        (&["dump", &data, "--from", "x"], "x"),
        (&["backup", &data], "<BACKUP>"),
        (
            &["backup", &data, &data],
            "choose a directory on another disk",
        ),
        (&["restore", &empty, &missing], "there is no backup here"),
        (
            &["restore", &data, &missing, "--to", "yesterday"],
            "write newest, a position",
        ),
        (&["drill", &data], "there is no backup here"),
    ];
    for (args, complaint) in cases {
        let said = store(args);
        assert_eq!(said.code, 2, "{args:?}: {}{}", said.out, said.error);
        assert!(said.error.contains(complaint), "{args:?}: {}", said.error);
    }
    assert!(!Path::new(&missing).exists(), "nothing is left behind");
    assert!(store(&["--help"]).out.contains("Usage: treewarden store"));
}

#[test]
fn missing_newest_file_fails_check_and_keeps_the_backup_intact() {
    let directory = temp_dir();
    let data = path_in(&directory, "data");
    let backup = path_in(&directory, "backup");
    let live = open(&data);
    for _ in 0..12 {
        append(&live, "large", &[b'x'; 8000]);
    }
    live.close_blocking().unwrap();
    assert_eq!(store(&["backup", &data, &backup]).code, 0);
    fs::remove_file(Path::new(&data).join("log-0000000002")).unwrap();

    let said = store(&["check", &data]);
    assert_eq!(said.code, 1, "{}", said.error);
    assert!(
        said.out.starts_with("log-0000000002 is missing"),
        "{}",
        said.out
    );
    assert!(said.out.contains("The store does not open"), "{}", said.out);
    let damages = &store(&["check", &data, "--json"]).json()["damages"];
    assert_eq!(damages[0]["kind"], "missing");

    let unchanged = files(&backup);
    for has_mark in [true, false] {
        if !has_mark {
            fs::remove_file(Path::new(&data).join("END")).unwrap();
        }
        let said = store(&["backup", &data, &backup]);
        assert_eq!(said.code, 1, "{}", said.out);
        assert!(said.error.contains("log-0000000002"), "{}", said.error);
        assert!(files(&backup) == unchanged);
    }
}

#[test]
fn the_files_of_one_cluster_node_are_not_reported_as_a_store_or_a_backup() {
    let directory = temp_dir();
    let out = path_in(&directory, "out");
    let log = path_in(&directory, "volumes/log");
    let live = open(&log);
    append(&live, "volume/00000-00000000000000af", b"raft");
    live.close_blocking().unwrap();
    let replica = path_in(&directory, "volumes/files/00000-00000000000000af");
    let voter = path_in(&directory, "voter/log-00000000000000af");
    for (place, file) in [(&replica, "f-000000000001-0"), (&voter, "raft-0000000001")] {
        let mut files = Files::at(place).unreserved();
        let file = FileName::new(file).unwrap();
        files.claim(Epoch(0)).unwrap();
        files.create(&file).unwrap();
        files.append(&file, 0, b"bytes").unwrap();
        files.sync().unwrap();
        files.record_end(&DurableEnd::new(file, 5)).unwrap();
    }
    let volumes = path_in(&directory, "volumes");
    let voters = path_in(&directory, "voter");
    for place in [&log, &replica, &voter, &volumes, &voters] {
        let complaint = if *place == log {
            "internal Raft log"
        } else {
            "not stores"
        };
        for args in [&["check", place][..], &["backup", place, &out]] {
            let said = store(args);
            assert_eq!(said.code, 2, "{args:?}: {}", said.out);
            assert!(said.error.contains(complaint), "{args:?}: {}", said.error);
        }
        assert_eq!(store(&["drill", place]).code, 2, "{place}");
        assert!(!Path::new(&out).exists());
    }
}
