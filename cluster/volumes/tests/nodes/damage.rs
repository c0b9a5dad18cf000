//! Damage to the real files of one node, and what operators see of it.

use std::fs;

use treewarden_runtime::HealthProblem;

use super::*;

impl Part {
    pub(super) fn metric(&self, name: &str) -> f64 {
        let families = self.node.system().metrics().read();
        let family = families.iter().find(|family| family.name == name);
        family.unwrap().samples[0].value
    }

    pub(super) fn problems(&self) -> Vec<HealthProblem> {
        let mut problems = self.node.system().health().read();
        problems.retain(|problem| problem.component == "volumes/test");
        problems
    }

    pub(super) fn stop(self) {
        self.run(self.tree.shutdown());
        self.kill();
    }

    pub(super) fn assert_has_all_events(&self) {
        for folder in FOLDERS {
            let store = open(self, folder);
            let mut replay = store.journal("orders").replay(..);
            let mut found = 0_u64;
            while let Some(events) = replay.next_blocking().unwrap() {
                for event in events.iter() {
                    assert_eq!(event.payload, found.to_le_bytes());
                    found += 1;
                }
            }
            assert_eq!(found, EVENTS, "{folder}");
            store.close_blocking().unwrap();
        }
    }
}

/// Returns the entries of a directory whose names start with `prefix`, in order.
pub(super) fn entries(dir: &Path, prefix: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap());
    let named = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(prefix));
    let mut paths: Vec<_> = named.map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

/// Returns the data files of all replicas of a node, with their content.
fn data_files(volumes: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let replicas = entries(&volumes.join("files"), "");
    let files = replicas.iter().flat_map(|replica| entries(replica, "f-"));
    let files = files.map(|file| (file.clone(), fs::read(file).unwrap()));
    files.filter(|(_, bytes)| !bytes.is_empty()).collect()
}

fn is_in_step(report: &Report) -> bool {
    let mut replicas = report.volumes.values().flat_map(|one| one.copies.values());
    is_well(report) && replicas.all(|behind| *behind == Some(0))
}

pub(super) fn filled_cluster(scratch: &TempDir) -> Vec<Part> {
    let parts = start_with(scratch, &["a", "b", "c"], PATIENT);
    parts[0].sees(is_well);
    fill(&parts[0]);
    until_written(&parts[0], scratch);
    parts
}

/// Waits until the files of all three nodes are complete. Replicas flush only once a second.
fn until_written(part: &Part, scratch: &TempDir) {
    part.sees(is_in_step);
    for node in ["a", "b", "c"] {
        part.sees(|report| {
            let files = data_files(&scratch.path().join(node).join("volumes"));
            let written: u64 = files.iter().map(|(_, bytes)| bytes.len() as u64).sum();
            let applied: u64 = report.volumes.values().map(|volume| volume.bytes).sum();
            is_in_step(report) && written == applied
        });
    }
}

#[test]
fn zeroed_files_of_one_node_lose_nothing_and_are_repaired() {
    let scratch = temp_dir();
    let parts = filled_cluster(&scratch);
    let c = &parts[2];
    let zero_all = || {
        let files = data_files(&scratch.path().join("c/volumes"));
        for (file, bytes) in &files {
            fs::write(file, vec![0; bytes.len()]).unwrap();
        }
        files
    };

    let intact = zero_all();
    assert!(c.run(c.volumes.scrub()) > 0);
    let count = intact.len() as f64;
    c.sees(|report| is_well(report) && c.metric("volumes_blocks_repaired_total") == count);
    assert_eq!(c.metric("volumes_blocks_damaged_total"), count);
    assert!(data_files(&scratch.path().join("c/volumes")) == intact);
    assert_eq!(c.problems(), []);

    // Without a scrub, the stores meet the damage when they are opened.
    zero_all();
    c.assert_has_all_events();
    parts[0].assert_has_all_events();
}

#[test]
fn a_block_that_cannot_be_repaired_shows_in_the_report_and_in_health() {
    let scratch = temp_dir();
    let mut parts = filled_cluster(&scratch);
    let c = parts.pop().unwrap();
    parts.into_iter().for_each(Part::kill);
    let (file, mut bytes) = data_files(&scratch.path().join("c/volumes")).remove(0);
    bytes[0] ^= 1;
    fs::write(file, bytes).unwrap();

    c.run(c.volumes.scrub());
    let report = c.run(c.volumes.report());
    assert!(
        report.to_string().contains("c (damaged blocks: 1)"),
        "{report}"
    );
    assert_eq!(c.metric("volumes_blocks_awaiting_repair"), 1.0);
    let problems = c.problems();
    assert!(
        problems.len() == 1 && !problems[0].blocks_readiness,
        "{problems:?}"
    );
}

fn truncate_log(volumes: &Path) {
    let newest = entries(&volumes.join("log"), "log-").pop().unwrap();
    let written = fs::read(&newest)
        .unwrap()
        .iter()
        .rposition(|byte| *byte != 0);
    let file = fs::OpenOptions::new().write(true).open(newest).unwrap();
    file.set_len(written.unwrap() as u64 / 2).unwrap();
}

fn delete_log(volumes: &Path) {
    fs::remove_dir_all(volumes.join("log")).unwrap();
}

fn node_is_unready_until_rebuilt(damage: fn(&Path)) {
    let scratch = temp_dir();
    let mut parts = filled_cluster(&scratch);
    let volumes = scratch.path().join("c/volumes");
    parts.pop().unwrap().stop();
    damage(&volumes);

    // While b is down, the volumes have no majority that could rebuild the replicas of c.
    parts.pop().unwrap().stop();
    let c = Part::start("c", scratch.path(), &parts, PATIENT);
    c.sees(|report| report.volumes.len() == usize::from(VOLUMES));
    c.sees(|_| {
        c.problems()
            .iter()
            .any(|problem| problem.reason.contains("not yet rebuilt: 4"))
    });
    assert!(!c.node.system().health().is_ready());
    assert_eq!(c.metric("volumes_logs_damaged_total"), 1.0);
    assert!(!data_files(&volumes.join("damaged-1")).is_empty());

    let _b = Part::start("b", scratch.path(), &parts, PATIENT);
    c.sees(|report| is_in_step(report) && c.problems().is_empty());
    c.sees(|_| entries(&volumes, "damaged-").is_empty());
    parts.pop().unwrap().kill();
    c.assert_has_all_events();
}

#[test]
fn a_node_with_a_truncated_log_is_unready_until_it_is_rebuilt() {
    node_is_unready_until_rebuilt(truncate_log);
}

#[test]
fn a_node_without_its_log_is_unready_until_it_is_rebuilt() {
    node_is_unready_until_rebuilt(delete_log);
}

#[test]
fn a_child_that_restarts_in_the_same_process_opens_its_replicas_again() {
    let scratch = temp_dir();
    let mut parts = start_with(&scratch, &["a", "b"], PATIENT);
    let without_child = Setup {
        has_copies: false,
        ..PATIENT
    };
    parts.push(Part::start("c", scratch.path(), &parts, without_child));
    let c = &parts[2];
    let start = || {
        let tree = Supervisor::one_for_one("volumes").child(c.volumes.child());
        c.run(tree.start(c.node.system())).unwrap()
    };
    let tree = start();
    c.sees(is_well);
    // Repairing a block writes a checkpoint.
    fill(c);
    until_written(c, &scratch);
    let (file, _) = data_files(&scratch.path().join("c/volumes")).remove(0);
    fs::write(file, b"x").unwrap();
    c.run(c.volumes.scrub());
    c.sees(|_| c.metric("volumes_blocks_repaired_total") == 1.0);
    c.run(tree.shutdown());

    let _tree = start();
    c.sees(|report| is_well(report) && c.problems().is_empty());
}

#[test]
fn the_only_replica_is_left_in_place_when_its_log_is_damaged() {
    let scratch = temp_dir();
    let single = Setup {
        copies: 1,
        has_copies: false,
        ..PATIENT
    };
    let parts = start_with(&scratch, &["a", "b", "c"], single);
    let a = &parts[0];
    let volumes = scratch.path().join("a/volumes");
    let start = || {
        let tree = Supervisor::one_for_one("volumes").child(a.volumes.child());
        a.run(tree.start(a.node.system()))
    };
    let tree = start().unwrap();
    append(&open(a, "shop"), 0, 10);
    a.run(tree.shutdown());
    truncate_log(&volumes);
    let files = data_files(&volumes);

    let error = format!("{:?}", start().map(drop).unwrap_err());
    assert!(error.contains("Nothing was changed"), "{error}");
    assert!(data_files(&volumes) == files);
    assert!(a.problems()[0].blocks_readiness);
}

#[test]
fn damage_that_a_running_node_finds_in_its_log_degrades_it() {
    const MARKER: &[u8] = b"an event that no replica reads";
    let scratch = temp_dir();
    let mut parts = start_with(&scratch, &["a", "b", "c"], PATIENT);
    parts[2].sees(is_well);
    parts.pop().unwrap().stop();
    // Each opening starts a file. Only the scrubber of the log reads all of an older file.
    let log = scratch.path().join("c/volumes/log");
    for payload in [MARKER, b"", b""] {
        let store = StoreOptions::new()
            .internal()
            .open_blocking(Files::at(&log))
            .unwrap();
        let event = [NewEvent::new("unused", 1, payload)];
        store
            .journal("unused")
            .append(Expected::Any, &event)
            .wait()
            .unwrap();
        store.close_blocking().unwrap();
    }
    let damage = |file: &PathBuf| {
        let mut bytes = fs::read(file).unwrap();
        let offset = bytes.windows(MARKER.len()).position(|at| at == MARKER)?;
        bytes[offset] ^= 1;
        fs::write(file, bytes).unwrap();
        Some(file.file_name()?.to_str()?.to_owned())
    };
    let damaged = entries(&log, "log-").iter().find_map(damage).unwrap();

    let c = Part::start("c", scratch.path(), &parts, PATIENT);
    let reason = "a file of the Raft log is damaged; check the disk and restart this node";
    c.sees(|report| is_well(report) && c.problems().iter().any(|one| one.reason == reason));
    let [problem] = &c.problems()[..] else {
        panic!("{:?}", c.problems());
    };
    assert!(!problem.blocks_readiness);
    assert!(
        problem.detail.as_ref().unwrap().contains(&damaged),
        "{problem}"
    );
    append(&open(&c, "shop"), 0, 1);
}
