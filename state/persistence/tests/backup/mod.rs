//! Backups and restores of the real store on simulated disks.
//!
//! `TREEWARDEN_SEED=17` runs only that seed, and `TREEWARDEN_SEEDS=1000000` runs that many seeds.

mod refusals;

use std::collections::BTreeMap;
use std::time::{SystemTime, UNIX_EPOCH};

use crate::common::seeds::{Random, for_seeds};
use treewarden_persistence::backup::{Backup, BackupError, Moment, StoreFiles};
use treewarden_persistence::storage::{SimulatedDisk, SimulatedStorage};
use treewarden_persistence::{Expected, NewEvent, OpenError, Store, StoreOptions};

/// For each journal, the number of deleted events and the payloads of the remaining ones.
type Contents = BTreeMap<String, (u64, Vec<u64>)>;

/// The acknowledged contents, and the contents before each append.
#[derive(Default)]
struct Known {
    contents: Contents,
    before: Vec<(u64, Contents)>,
    next: u64,
}

fn open(storage: SimulatedStorage) -> Store {
    let options = StoreOptions::new().inline();
    options.open_blocking(storage).expect("it opens")
}

fn read(store: &Store, like: &Contents) -> Contents {
    let journal = |name: &String| {
        let journal = store.journal(name.clone());
        let deleted = like[name].0;
        let mut replay = journal.replay(deleted + 1..);
        let mut payloads = Vec::new();
        while let Some(events) = replay.next_blocking().expect("it reads") {
            payloads.extend(events.iter().map(|event| {
                assert_eq!(event.name, "added");
                u64::from_le_bytes(event.payload[..8].try_into().expect("eight bytes"))
            }));
        }
        (name.clone(), (deleted, payloads))
    };
    like.keys().map(journal).collect()
}

impl Known {
    /// Appends to random journals, sometimes to two in one transaction, and deletes some events.
    fn work(&mut self, store: &Store, random: &mut Random, appends: u64) {
        for _ in 0..appends {
            let names: Vec<String> = (0..1 + random.below(2))
                .map(|more| format!("journal {}", random.below(3) * 2 + more))
                .collect();
            let before = self.contents.clone();
            let mut transaction = store.transaction();
            for name in &names {
                self.next += 1;
                let mut payload = self.next.to_le_bytes().to_vec();
                payload.resize(8 + random.below(700) as usize, 7);
                let (deleted, events) = self.contents.entry(name.clone()).or_default();
                let last = *deleted + events.len() as u64;
                events.push(self.next);
                let event = [NewEvent::new("added", 1, &payload)];
                transaction =
                    transaction.append(&store.journal(name.clone()), Expected::At(last), &event);
            }
            let appended = transaction.commit().wait().expect("an append");
            self.before.push((appended.position, before));
            let (deleted, events) = self.contents.get_mut(&names[0]).expect("it was written to");
            if events.len() > 8 && random.one_in(2) {
                let gone = 1 + random.below(6);
                let journal = store.journal(names[0].clone());
                let deletion = journal.delete_to(*deleted + gone).wait();
                deletion.expect("a deletion");
                events.drain(..gone as usize);
                *deleted += gone;
            }
        }
    }
}

/// Restores a backup to a new disk, and opens it.
fn restore(backup: &SimulatedDisk, moment: Moment) -> Result<Store, BackupError> {
    let disk = SimulatedDisk::seeded(3);
    Backup::on(backup.storage()).restore_to(disk.storage(), moment)?;
    Ok(open(disk.storage()))
}

#[test]
fn restored_store_has_acknowledged_writes_and_a_new_identity() {
    for_seeds(100, |seed| {
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let target = SimulatedDisk::seeded(seed + 1);
        let mut known = Known::default();
        let mut store = open(disk.storage());
        for _ in 0..1 + random.below(4) {
            known.work(&store, &mut random, 40);
            let backup = Backup::on(target.storage());
            match random.below(3) {
                0 => drop(
                    StoreFiles::on(disk.storage())
                        .backup(backup)
                        .expect("a backup"),
                ),
                1 => drop(store.backup_blocking(backup).expect("a backup")),
                _ => {
                    disk.kill();
                    store = open(disk.storage());
                    store.backup_blocking(backup).expect("a backup");
                }
            }
        }
        let saved = known.contents.clone();
        known.work(&store, &mut random, 5);
        let restored = restore(&target, Moment::Newest).expect("it is restored");
        assert_eq!(read(&restored, &saved), saved);
        assert_ne!(restored.id(), store.id());

        // The restored store continues independently, and cannot use the original's backup.
        let mut own = Known {
            contents: saved,
            next: 1 << 40,
            ..Known::default()
        };
        own.work(&restored, &mut random, 20);
        assert_eq!(read(&restored, &own.contents), own.contents);
        let mixed = restored.backup_blocking(Backup::on(target.storage()));
        assert!(matches!(mixed, Err(BackupError::OtherStore { .. })));
    });
}

#[test]
fn any_transaction_can_be_undone_by_restoring_to_its_position() {
    for_seeds(100, |seed| {
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let target = SimulatedDisk::seeded(seed + 1);
        let mut known = Known::default();
        let store = open(disk.storage());
        for _ in 0..3 {
            known.work(&store, &mut random, 30);
            let backup = Backup::on(target.storage());
            store.backup_blocking(backup).expect("a backup");
        }
        let at = 1 + random.below(known.before.len() as u64 - 1) as usize;
        let (position, before) = &known.before[at];
        match restore(&target, Moment::Position(*position)) {
            Ok(restored) => assert_eq!(&read(&restored, before), before),
            // A file that it needs was retired before the first backup, or between two backups.
            Err(BackupError::OutOfReach { .. }) => {
                assert!(disk.contents()[0].0.as_str() > "log-0000000001")
            }
            Err(error) => panic!("{error}"),
        }
    });
}

fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.expect("a clock that is set").as_millis() as u64
}

/// Waits for the next millisecond, and returns it.
fn next_ms() -> u64 {
    let before = now_ms();
    loop {
        let now = now_ms();
        if now > before {
            return now;
        }
        std::hint::spin_loop();
    }
}

#[test]
fn a_store_is_restored_to_a_time() {
    let disk = SimulatedDisk::seeded(1);
    let target = SimulatedDisk::seeded(2);
    let mut known = Known::default();
    let mut random = Random::new(1);
    let store = open(disk.storage());
    let begin = next_ms();
    next_ms();
    let mut moments = Vec::new();
    for _ in 0..6 {
        known.work(&store, &mut random, 12);
        moments.push((next_ms(), known.contents.clone()));
        next_ms();
    }
    store
        .backup_blocking(Backup::on(target.storage()))
        .expect("a backup");
    for (time, contents) in &moments {
        let restored = restore(&target, Moment::Time(*time)).expect("it is restored");
        assert_eq!(&read(&restored, contents), contents);
    }
    for time in [begin, now_ms() + 60_000] {
        let error = restore(&target, Moment::Time(time)).expect_err("out of reach");
        assert!(matches!(error, BackupError::OutOfReach { .. }), "{error}");
    }
}

#[test]
fn backup_copies_only_new_data() {
    let disk = SimulatedDisk::seeded(1);
    let target = SimulatedDisk::seeded(2);
    let store = open(disk.storage());
    let mut known = Known::default();
    known.work(&store, &mut Random::new(1), 200);
    let back_up = || {
        let made = store.backup_blocking(Backup::on(target.storage()));
        made.expect("a backup")
    };
    let first = back_up();
    assert_eq!(first.bytes, first.bytes_all);
    assert_eq!(back_up().bytes, 0);
    let event = [NewEvent::new("added", 1, &[7; 1000])];
    store
        .journal("more")
        .append(Expected::Any, &event)
        .wait()
        .expect("an append");
    let third = back_up();
    assert!((1000..1200).contains(&third.bytes), "{third:?}");
    assert_eq!(third.bytes_all, first.bytes_all + third.bytes);
}

#[test]
fn power_cut_during_a_backup_keeps_the_last_complete_one() {
    for_seeds(100, |seed| {
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let target = SimulatedDisk::seeded(seed + 1);
        let store = open(disk.storage());
        let mut known = Known::default();
        let mut last_whole = None;
        for _ in 0..4 {
            known.work(&store, &mut random, 15);
            target.cut_power_after(random.below(40));
            match store.backup_blocking(Backup::on(target.storage())) {
                Ok(_) => last_whole = Some(known.contents.clone()),
                Err(error) => assert!(target.is_down(), "{error}"),
            }
            target.cut_power();
            match (restore(&target, Moment::Newest), &last_whole) {
                (Ok(restored), Some(whole)) => {
                    let found = read(&restored, &known.contents);
                    // The backup may have been complete when the power was cut.
                    if found == known.contents {
                        last_whole = Some(found);
                    } else {
                        assert_eq!(&read(&restored, whole), whole);
                    }
                }
                (Ok(restored), None) => {
                    last_whole = Some(known.contents.clone());
                    assert_eq!(read(&restored, &known.contents), known.contents);
                }
                (Err(BackupError::NoBackup), None) => {}
                (Err(error), _) => panic!("{error}"),
            }
        }
        store
            .backup_blocking(Backup::on(target.storage()))
            .expect("a backup");
        let restored = restore(&target, Moment::Newest).expect("it is restored");
        assert_eq!(read(&restored, &known.contents), known.contents);
    });
}

#[test]
fn partly_restored_store_never_opens() {
    let target = SimulatedDisk::seeded(1);
    let store = open(SimulatedDisk::seeded(2).storage());
    let mut known = Known::default();
    known.work(&store, &mut Random::new(1), 100);
    store
        .backup_blocking(Backup::on(target.storage()))
        .expect("a backup");
    for_seeds(100, |seed| {
        let disk = SimulatedDisk::seeded(seed);
        disk.cut_power_after(Random::new(seed).below(60));
        let target = Backup::on(target.storage()).restore_to(disk.storage(), Moment::Newest);
        disk.cut_power();
        match StoreOptions::new().inline().open_blocking(disk.storage()) {
            Ok(store) if disk.contents().iter().any(|(_, bytes)| !bytes.is_empty()) => {
                let found = read(&store, &known.contents);
                let is_whole = found == known.contents;
                let is_new = found.values().all(|(_, events)| events.is_empty());
                assert!(is_whole || is_new && target.is_err(), "{found:?}");
            }
            Ok(_) => assert!(target.is_err()),
            Err(OpenError::Unfinished { .. }) => assert!(target.is_err()),
            Err(error) => panic!("{error}"),
        }
    });
}

#[test]
fn damaged_backup_file_fails_the_drill_and_is_named() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(disk.storage());
    let mut known = Known::default();
    known.work(&store, &mut Random::new(1), 200);
    let clean = SimulatedDisk::seeded(2);
    store
        .backup_blocking(Backup::on(clean.storage()))
        .expect("a backup");
    known.work(&store, &mut Random::new(2), 30);
    store
        .backup_blocking(Backup::on(clean.storage()))
        .expect("a backup");
    let files = clean.contents();
    assert!(files.len() > 4);
    let drill = |target: &SimulatedDisk| {
        let scratch = SimulatedDisk::seeded(5);
        Backup::on(target.storage()).drill_on(|| scratch.storage(), None)
    };
    let whole = drill(&clean).expect("it is whole");
    for_seeds(200, |seed| {
        let mut random = Random::new(seed);
        let target = SimulatedDisk::seeded(seed);
        for (file, bytes) in &files {
            target.put(file.clone(), bytes.clone());
        }
        let (file, bytes) = &files[seed as usize % files.len()];
        let at = random.below(bytes.len() as u64);
        target.flip(file, at, 1 << random.below(8));
        let checked = Backup::on(target.storage()).check();
        let drill = drill(&target);
        match drill {
            Err(error) => {
                assert!(error.to_string().contains(file.as_str()), "{error}");
                let damages = checked.expect("it is readable").damages;
                assert!(damages.iter().any(|damage| damage.file == *file));
            }
            // The damage hit one of two copies of a header, the older manifest, or padding.
            Ok(drill) => {
                assert_eq!(
                    (drill.events, drill.journals),
                    (whole.events, whole.journals)
                );
                let is_spare =
                    at < 4096 || file.as_str() == "backup-0000000002" || bytes[at as usize] == 0;
                assert!(is_spare, "byte {at} of {file}");
            }
        }
    });
}

#[test]
fn drill_reports_how_far_the_backup_is_behind() {
    let disk = SimulatedDisk::seeded(1);
    let target = SimulatedDisk::seeded(2);
    let store = open(disk.storage());
    let mut known = Known::default();
    let mut random = Random::new(1);
    known.work(&store, &mut random, 100);
    store
        .backup_blocking(Backup::on(target.storage()))
        .expect("a backup");
    let drill = |live: &SimulatedDisk| {
        let scratch = SimulatedDisk::seeded(5);
        let mut live = StoreFiles::on(live.storage());
        let mut backup = Backup::on(target.storage());
        backup.drill_on(|| scratch.storage(), Some(&mut live))
    };
    let live = drill(&disk)
        .expect("it is whole")
        .live
        .expect("it was compared");
    assert_eq!((live.missing, live.behind.as_millis()), (0, 0));
    next_ms();
    let event = [NewEvent::new("added", 1, b"late")];
    for _ in 0..3 {
        let late = store.journal("journal 0").append(Expected::Any, &event);
        late.wait().expect("an append");
    }
    let live = drill(&disk)
        .expect("it is whole")
        .live
        .expect("it was compared");
    assert!(live.missing == 3 && live.behind.as_millis() > 0, "{live:?}");

    let other = SimulatedDisk::seeded(9);
    known.work(&open(other.storage()), &mut random, 0);
    let error = drill(&other).expect_err("another store");
    assert!(matches!(error, BackupError::OtherStore { .. }), "{error}");
}

#[test]
fn store_truncated_at_damage_cannot_continue_its_backup() {
    let mut refused = 0;
    for seed in 0..100 {
        let mut random = Random::new(seed);
        let disk = SimulatedDisk::seeded(seed);
        let target = SimulatedDisk::seeded(seed + 1);
        let store = open(disk.storage());
        let mut known = Known::default();
        known.work(&store, &mut random, 30);
        store
            .backup_blocking(Backup::on(target.storage()))
            .expect("a backup");
        disk.kill();
        let files = disk.contents();
        let (file, bytes) = files.last().expect("there are some");
        let used = bytes.iter().rposition(|&byte| byte != 0).expect("some");
        disk.flip(file, 4096 + random.below(used as u64 - 4096), 1);
        let options = || StoreOptions::new().inline();
        let Err(OpenError::Damaged(damage)) = options().open_blocking(disk.storage()) else {
            continue;
        };
        let position = damage.position.expect("it is known here");
        let store = options()
            .give_up_from(position)
            .open_blocking(disk.storage());
        let store = store.expect("it opens");
        let before = target.contents();
        let error = store
            .backup_blocking(Backup::on(target.storage()))
            .unwrap_err();
        assert!(
            matches!(error, BackupError::OtherHistory { position: from } if from == position),
            "{error}"
        );
        assert_eq!(target.contents(), before, "the backup is as it was");
        refused += 1;
    }
    assert!(refused > 20, "{refused}");
}

#[test]
fn backup_and_store_cannot_be_used_as_each_other() {
    let disk = SimulatedDisk::seeded(1);
    let target = SimulatedDisk::seeded(2);
    let store = open(disk.storage());
    Known::default().work(&store, &mut Random::new(1), 20);
    store
        .backup_blocking(Backup::on(target.storage()))
        .expect("a backup");
    let before = target.contents();
    let opened = StoreOptions::new().inline().open_blocking(target.storage());
    assert!(matches!(opened, Err(OpenError::Backup { .. })));
    assert_eq!(target.contents(), before);

    let other = SimulatedDisk::seeded(3);
    Known::default().work(&open(other.storage()), &mut Random::new(1), 20);
    let before = other.contents();
    let made = store.backup_blocking(Backup::on(other.storage()));
    assert!(matches!(made, Err(BackupError::NotEmpty { .. })));
    let restored = Backup::on(target.storage()).restore_to(other.storage(), Moment::Newest);
    assert!(matches!(restored, Err(BackupError::NotEmpty { .. })));
    assert_eq!(other.contents(), before);
}

#[test]
fn backup_refuses_a_replica_that_reused_a_segment_number() {
    let [disk, other, target] = [1, 2, 3].map(SimulatedDisk::seeded);
    let mut known = Known::default();
    let mut random = Random::new(1);
    let store = open(disk.storage());
    known.work(&store, &mut random, 5);
    disk.kill();
    for (file, bytes) in disk.contents() {
        other.put(file, bytes);
    }
    drop(treewarden_persistence::standby::StoreReplica::open(other.storage()).expect("a copy"));

    // The original starts a new file, and writes no new entry. The replica takes over without
    // knowing about that file.
    let original = open(disk.storage());
    let backup = || Backup::on(target.storage());
    original.backup_blocking(backup()).expect("a backup");
    let before = target.contents();
    let successor = open(other.storage());
    known.work(&successor, &mut random, 5);
    let mixed = successor.backup_blocking(backup());
    assert!(
        matches!(mixed, Err(BackupError::OtherHistory { .. })),
        "{mixed:?}"
    );
    assert_eq!(target.contents(), before, "the backup is as it was");
}
