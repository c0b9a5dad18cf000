//! The directory, the files and the metrics of the volumes child.

use std::fs;

use super::damage::{entries, filled_cluster};
use super::*;

impl Part {
    fn start_volumes(&self, volumes: &Volumes) -> Tree {
        let tree = Supervisor::one_for_one("volumes").child(volumes.child());
        self.run(tree.start(self.node.system())).unwrap()
    }

    /// Waits until a purge fails with this cause.
    fn fails_to_purge(&self, cause: &str) {
        self.sees(|_| {
            let purged = self.run(self.volumes.purge(DEADLINE));
            purged.unwrap_err().to_string().contains(cause)
        });
    }

    fn becomes_healthy(&self) {
        self.sees(|report| is_well(report) && self.problems().is_empty());
    }
}

#[test]
fn a_killed_child_releases_its_files_and_its_name() {
    let scratch = temp_dir();
    let parts = filled_cluster(&scratch);
    let c = &parts[2];
    c.run(c.tree.terminate_child("volumes")).unwrap();
    let mut tree = c.start_volumes(&c.volumes);
    // The first kills hit the child while it opens its replicas.
    for is_running in [false, false, true] {
        if is_running {
            c.becomes_healthy();
        }
        tree.kill();
        c.run(tree.wait());
        tree = c.start_volumes(&c.volumes);
    }
    c.becomes_healthy();
    c.assert_has_all_events();
}

#[test]
fn unrelated_files_are_kept_and_a_replica_opens_once_its_problem_is_gone() {
    let scratch = temp_dir();
    let dir = scratch.path().join("c/volumes");
    let create = |stray: PathBuf| {
        fs::create_dir_all(stray.parent().unwrap()).unwrap();
        fs::write(&stray, "unrelated").unwrap();
        stray
    };
    let strays = [
        ".DS_Store",
        "lost+found/#12",
        "damaged-1",
        "files/2024-01/a",
        "log/.DS_Store",
    ];
    let mut strays = Vec::from(strays.map(|stray| create(dir.join(stray))));
    let parts = filled_cluster(&scratch);
    let c = &parts[2];
    assert_eq!(c.metric("volumes_logs_damaged_total"), 0.0);
    c.run(parts[0].consensus.put("volumes/test/notes", "unrelated"))
        .unwrap();
    c.run(c.tree.terminate_child("volumes")).unwrap();

    let replicas = entries(&dir.join("files"), "0000");
    strays.push(create(replicas[0].join("notes.txt")));
    // Another writer holds the directory of a replica.
    let mut blocker = Files::at(&replicas[1]);
    blocker
        .claim(treewarden_persistence::storage::Epoch(0))
        .unwrap();
    let _tree = c.start_volumes(&c.volumes);
    c.sees(|_| {
        c.problems()
            .iter()
            .any(|one| one.reason.contains("have failed: 1"))
    });
    drop(blocker);
    c.becomes_healthy();
    assert!(strays.iter().all(|stray| stray.exists()));
}

#[test]
#[cfg(target_os = "linux")]
fn a_replica_keeps_only_its_lock_file_open() {
    let scratch = temp_dir();
    let parts = filled_cluster(&scratch);
    let stores: Vec<_> = (0..20)
        .map(|number| open(&parts[0], &format!("many/{number}")))
        .collect();
    stores.iter().for_each(|store| append(store, 0, 1));
    let dir = scratch
        .path()
        .canonicalize()
        .unwrap()
        .join("a/volumes/files");
    parts[0].sees(|_| {
        let open = fs::read_dir("/proc/self/fd").unwrap().flatten();
        let open = open.filter_map(|entry| fs::read_link(entry.path()).ok());
        open.filter(|path| path.starts_with(&dir)).count() == usize::from(VOLUMES)
    });
}

#[test]
fn idle_volume_frees_the_space_of_removed_files() {
    use treewarden_persistence::storage::{Epoch, FileName};

    let scratch = temp_dir();
    let parts = start_with(&scratch, &["a", "b", "c"], PATIENT);
    parts[0].sees(is_well);
    let files_of = |part: &Part| -> usize {
        let replicas = entries(&scratch.path().join(part.name).join("volumes/files"), "");
        replicas.iter().map(|dir| entries(dir, "f-").len()).sum()
    };
    let mut storage = parts[0].volumes.storage("shop");
    let file = FileName::new("old").unwrap();
    storage.claim(Epoch(0)).unwrap();
    storage.create(&file).unwrap();
    storage.append(&file, 0, &vec![7; 1_200_000]).unwrap();
    storage.sync().unwrap();
    parts[0].sees(|_| parts.iter().all(|part| files_of(part) > 0));
    storage.remove(&file).unwrap();
    storage.sync().unwrap();
    parts[0].sees(|_| parts.iter().all(|part| files_of(part) == 0));
}

#[test]
fn a_new_set_records_its_number_of_volumes() {
    let scratch = temp_dir();
    let parts = start_with(&scratch, &["a", "b", "c"], PATIENT);
    let a = &parts[0];
    let config = VolumesConfig::new("other", &a.consensus, scratch.path().join("other"));
    let config = config.replicas(1);
    let formats = || {
        [0, 1, 2, 3].map(|volume| {
            let entry = a.run(a.consensus.get(&format!("volumes/other/{volume:05}")));
            entry.ok().flatten().map(|entry| entry.value[0])
        })
    };
    for (config, events) in [(config.clone(), 0), (config.volumes(3), 1)] {
        let volumes = a.run(async { Volumes::new(a.node.clone(), config) });
        // The storage exists before the number is known.
        let storage = volumes.storage("shop");
        let tree = a.start_volumes(&volumes);
        let store = StoreOptions::new().open_blocking(storage).unwrap();
        append(&store, events, 1);
        store.close_blocking().unwrap();
        a.sees(|_| formats() == [Some(2), Some(2), Some(2), None]);
        a.run(tree.shutdown());
    }
}

#[test]
fn each_set_of_volumes_has_its_own_metrics_and_a_private_directory() {
    let scratch = temp_dir();
    let parts = start_with(&scratch, &["a", "b", "c"], PATIENT);
    let a = &parts[0];
    let dir = scratch.path().join("other");
    let config = VolumesConfig::new("other", &a.consensus, &dir)
        .replicas(1)
        .volumes(2);
    let other = a.run(async { Volumes::new(a.node.clone(), config) });
    let _tree = a.start_volumes(&other);
    a.sees(|_| {
        let families = a.node.system().metrics().read();
        let family = families.iter().find(|one| one.name == "volumes_copies");
        let mut samples: Vec<_> = family
            .unwrap()
            .samples
            .iter()
            .map(|one| one.value)
            .collect();
        samples.sort_by(f64::total_cmp);
        samples == [2.0, f64::from(VOLUMES)]
    });
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        assert_eq!(fs::metadata(dir).unwrap().permissions().mode() & 0o077, 0);
    }
}

#[test]
fn a_purge_fails_while_no_replica_of_a_volume_is_open() {
    let scratch = temp_dir();
    let parts = filled_cluster(&scratch);
    let mut blocked = Vec::new();
    for part in &parts {
        part.run(part.tree.terminate_child("volumes")).unwrap();
        let files = scratch.path().join(format!("{}/volumes/files", part.name));
        let mut blocker = Files::at(&entries(&files, "00000")[0]);
        blocker
            .claim(treewarden_persistence::storage::Epoch(0))
            .unwrap();
        blocked.push((part.start_volumes(&part.volumes), blocker));
    }
    parts[0].fails_to_purge("volume 0 is not open");
}

#[test]
fn a_purge_fails_while_old_replicas_are_set_aside() {
    let scratch = temp_dir();
    // No volume has this group, so the node keeps the replica.
    let old = "c/volumes/damaged-1/files/00000-0000000000000002";
    fs::create_dir_all(scratch.path().join(old)).unwrap();
    let parts = filled_cluster(&scratch);
    parts[0].fails_to_purge("damaged-1");
}

#[test]
fn a_purge_fails_while_the_asked_node_has_an_unused_replica() {
    let scratch = temp_dir();
    let parts = filled_cluster(&scratch);
    let old = scratch
        .path()
        .join("a/volumes/files/00000-0000000000000002");
    fs::create_dir_all(&old).unwrap();
    fs::write(old.join("data"), "secret").unwrap();
    parts[0].fails_to_purge("not in use");
}
