//! Backups that are refused, because they would lose history or could not be restored.

use std::path::Path;

use treewarden_persistence::DamageKind;
use treewarden_persistence::storage::{Fault, FileName, Operation};

use super::*;

/// Returns a store with several files, and a complete backup of it.
fn backed_up(seed: u64) -> (Store, SimulatedDisk, SimulatedDisk, Known) {
    let disk = SimulatedDisk::seeded(seed).file_length(16 << 10);
    let target = SimulatedDisk::seeded(!seed);
    let store = open(disk.storage());
    let mut known = Known::default();
    known.work(&store, &mut Random::new(seed), 80);
    let made = store.backup_blocking(Backup::on(target.storage()));
    made.expect("a backup");
    (store, disk, target, known)
}

fn back_up(disk: &SimulatedDisk, target: &SimulatedDisk) -> Result<(), BackupError> {
    let made = StoreFiles::on(disk.storage()).backup(Backup::on(target.storage()));
    made.map(drop)
}

fn last_file(disk: &SimulatedDisk) -> (FileName, Vec<u8>) {
    disk.contents().pop().expect("there is a file")
}

#[test]
fn a_backup_never_loses_history_because_its_source_did() {
    for_seeds(150, |seed| {
        let mut random = Random::new(seed);
        let (store, disk, target, mut known) = backed_up(seed);
        // More frames in the newest file than a crash can replace.
        let marker = store.journal("marker");
        let mut starts = Vec::new();
        while starts.len() < 4 {
            let (file, bytes) = last_file(&disk);
            let used = bytes.iter().rposition(|&byte| byte != 0).expect("a header");
            let event = [NewEvent::new("added", 1, &[7; 8])];
            marker
                .append(Expected::Any, &event)
                .wait()
                .expect("it writes");
            starts.push(used as u64 + 1);
            if last_file(&disk).0 != file {
                starts.clear();
            }
        }
        back_up(&disk, &target).expect("a backup");
        disk.kill();
        let (file, _) = last_file(&disk);
        match random.below(3) {
            0 => disk.delete(&file),
            1 => disk.truncate(&file, starts[0]),
            _ => disk.zero(&file, starts[0]..u64::MAX),
        };
        // Without its mark, the store itself does not notice, and may continue.
        let mut continued = None;
        if random.below(3) > 0 {
            disk.delete_end();
            if random.one_in(2) {
                continued = StoreOptions::new()
                    .inline()
                    .open_blocking(disk.storage())
                    .ok();
            }
        }
        let before = target.contents();
        let saved = std::mem::take(&mut known.contents);
        for _ in 0..3 {
            let mut refusals = vec![back_up(&disk, &target)];
            if let Some(store) = &continued {
                let event = [NewEvent::new("added", 1, &[7; 3000])];
                for _ in 0..3 {
                    let appended = store.journal("later").append(Expected::Any, &event);
                    appended.wait().expect("it writes");
                }
                let made = store.backup_blocking(Backup::on(target.storage()));
                refusals.push(made.map(drop));
            }
            for refusal in refusals {
                let error = refusal.expect_err("the source has lost events");
                assert!(
                    matches!(error, BackupError::SourceLostData { .. }),
                    "{error}"
                );
                assert!(!error.is_of_input());
            }
            assert_eq!(target.contents(), before, "the backup is unchanged");
        }
        let restored = restore(&target, Moment::Newest).expect("it is restored");
        assert_eq!(read(&restored, &saved), saved);
    });
}

#[test]
fn a_backup_continues_after_a_crash_drops_a_frame_that_it_copied() {
    for_seeds(150, |seed| {
        let (store, disk, target, mut known) = backed_up(seed);
        // The backup reads an append whose sync never succeeds.
        disk.inject(Operation::Sync, 0, Fault::Fails);
        let event = [NewEvent::new("added", 1, &[7; 2000])];
        let appending = store.journal("unsynced").append(Expected::Any, &event);
        appending.wait().expect_err("the sync fails");
        back_up(&disk, &target).expect("a backup");
        disk.cut_power();
        known.work(&open(disk.storage()), &mut Random::new(seed), seed % 3);
        back_up(&disk, &target).expect("the store has lost nothing that it acknowledged");
        let restored = restore(&target, Moment::Newest).expect("it is restored");
        assert_eq!(read(&restored, &known.contents), known.contents);
    });
}

#[test]
fn the_first_backup_of_a_store_with_a_missing_file_is_refused() {
    let disk = SimulatedDisk::seeded(1).file_length(16 << 10);
    let store = open(disk.storage());
    for _ in 0..50 {
        let event = [NewEvent::new("added", 1, &[7; 1000])];
        let appended = store.journal("kept").append(Expected::Any, &event);
        appended.wait().expect("it writes");
    }
    disk.kill();
    let files = disk.contents();
    assert!(files.len() > 2);
    for (file, bytes) in files {
        let target = SimulatedDisk::seeded(2);
        disk.delete(&file);
        let error = back_up(&disk, &target).expect_err("a file is missing");
        assert!(
            error.to_string().contains(&format!("{file} is missing")),
            "{error}"
        );
        assert_eq!(target.contents(), []);
        disk.put(file, bytes);
    }
}

#[test]
fn a_running_store_whose_file_was_shortened_is_not_backed_up() {
    let (store, disk, _, _) = backed_up(1);
    let (file, bytes) = last_file(&disk);
    let used = bytes.iter().rposition(|&byte| byte != 0).expect("a header");
    disk.truncate(&file, used as u64);
    let made = store.backup_blocking(Backup::on(SimulatedDisk::seeded(2).storage()));
    assert!(
        matches!(made, Err(BackupError::SourceLostData { .. })),
        "{made:?}"
    );
}

#[test]
fn a_lost_file_can_be_put_back_from_the_backup() {
    let (_store, disk, target, known) = backed_up(1);
    disk.kill();
    let (file, bytes) = last_file(&target);
    disk.delete(&file);
    disk.put(file, bytes);
    assert_eq!(read(&open(disk.storage()), &known.contents), known.contents);
}

#[test]
fn a_backup_that_lost_a_file_is_not_reported_as_complete() {
    for kind in [DamageKind::Missing, DamageKind::Truncated] {
        let (_store, disk, target, _) = backed_up(1);
        let (file, bytes) = last_file(&target);
        match kind {
            DamageKind::Missing => target.delete(&file),
            _ => target.truncate(&file, bytes.len() as u64 - 8),
        };
        let Err(BackupError::Damaged(damage)) = back_up(&disk, &target) else {
            panic!("the backup cannot be restored");
        };
        assert_eq!((damage.file, damage.kind), (file, kind));
    }
}

#[test]
fn a_check_passes_only_what_can_be_restored_or_opened() {
    let (store, _, complete, _) = backed_up(1);
    for changes in 0..25 {
        let target = SimulatedDisk::seeded(changes);
        target.cut_power_after(changes);
        drop(store.backup_blocking(Backup::on(target.storage())));
        target.kill();
        if Backup::on(target.storage())
            .check()
            .is_ok_and(|checked| checked.opens)
        {
            restore(&target, Moment::Newest).expect("a backup that passed is restored");
        }

        let disk = SimulatedDisk::seeded(changes);
        disk.cut_power_after(changes);
        drop(Backup::on(complete.storage()).restore_to(disk.storage(), Moment::Newest));
        disk.kill();
        let checked = StoreFiles::on(disk.storage()).check(&mut |_| {});
        if checked.is_ok_and(|checked| checked.opens) {
            open(disk.storage());
        }
    }
}

#[test]
fn an_internal_store_is_neither_backed_up_nor_reported_as_sound() {
    let labeled = SimulatedDisk::seeded(1);
    let earlier = SimulatedDisk::seeded(2);
    let options = StoreOptions::new().inline().internal();
    drop(options.open_blocking(labeled.storage()).expect("it opens"));
    // Earlier releases wrote no label, but their journals have recognizable names.
    let journal = open(earlier.storage()).journal("volume/00003-00000000000000af");
    let event = [NewEvent::new("entry", 1, b"raft")];
    journal
        .append(Expected::Any, &event)
        .wait()
        .expect("it writes");
    drop(journal);
    for disk in [labeled, earlier] {
        let target = SimulatedDisk::seeded(3);
        let from_inside = open(disk.storage()).backup_blocking(Backup::on(target.storage()));
        let checked = StoreFiles::on(disk.storage()).check(&mut |_| {});
        for outcome in [
            from_inside.map(drop),
            back_up(&disk, &target),
            checked.map(drop),
        ] {
            assert!(matches!(outcome, Err(BackupError::Internal)), "{outcome:?}");
        }
        assert_eq!(target.contents(), []);
    }
}

#[test]
fn an_earlier_backup_of_an_internal_store_is_not_reported_as_restorable() {
    let disk = SimulatedDisk::seeded(1);
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/backup-of-volumes-log");
    for entry in std::fs::read_dir(golden).expect("it is there") {
        let entry = entry.expect("it is there");
        let name = FileName::new(&entry.file_name().to_string_lossy());
        let bytes = std::fs::read(entry.path()).expect("it reads");
        disk.put(name.expect("a valid name"), bytes);
    }
    let backup = || Backup::on(disk.storage());
    let scratch = SimulatedDisk::seeded(2);
    for outcome in [
        backup().check().map(drop),
        backup().drill_on(|| scratch.storage(), None).map(drop),
        restore(&disk, Moment::Newest).map(drop),
    ] {
        assert!(matches!(outcome, Err(BackupError::Internal)), "{outcome:?}");
    }
}
