//! Volumes on nodes that run on loopback. Each node has its own runtime, so that it can be killed
//! like a process.

mod damage;
mod disks;
mod leadership;
mod resources;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::runtime::Runtime;
use treewarden_cluster::Node;
use treewarden_cluster::membership::Metadata;
use treewarden_consensus::{Consensus, ConsensusConfig, Timing};
use treewarden_persistence::storage::{Files, Storage};
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions, conformance};
use treewarden_runtime::System;
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_node as test_node;
use treewarden_test_support::{DEADLINE, TempDir, soon, temp_dir};
use treewarden_volumes::{Report, Volumes, VolumesConfig};

const VOLUMES: u16 = 4;

/// The settings that differ between nodes or tests.
#[derive(Clone, Copy)]
struct Setup {
    replace_after: Duration,
    zone: &'static str,
    /// Whether the node's tree runs the child of the volumes.
    has_copies: bool,
    copies: usize,
}

const HASTY: Setup = Setup {
    replace_after: Duration::from_secs(2),
    zone: "",
    has_copies: true,
    copies: 3,
};
/// No replica is replaced while a test runs.
const PATIENT: Setup = Setup {
    replace_after: Duration::from_secs(3600),
    ..HASTY
};

struct Part {
    name: &'static str,
    node: Arc<Node>,
    consensus: Consensus,
    volumes: Volumes,
    tree: Tree,
    runtime: Option<Runtime>,
}

impl Part {
    fn start(name: &'static str, dir: &Path, seeds: &[Part], setup: Setup) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let seeds: Vec<_> = seeds.iter().map(|seed| seed.node.local_addr()).collect();
        let dir = dir.join(name);
        let (node, consensus, volumes, tree) = runtime.block_on(async {
            let system = System::new(name);
            let mut metadata = Metadata::default();
            metadata.zone.push_str(setup.zone);
            let config = test_node::config(name).metadata(metadata).seeds(seeds);
            let node = Arc::new(Node::start(&system, config).await.unwrap());
            // The heartbeat interval is also the timeout of a request, and a busy machine is slow.
            let mut timing = Timing::default();
            timing.heartbeat = Duration::from_millis(250);
            let config = ConsensusConfig::new(["a", "b", "c"], dir.join("consensus"));
            let consensus = Consensus::new(node.clone(), config.timing(timing)).unwrap();
            let config = VolumesConfig::new("test", &consensus, dir.join("volumes"))
                .volumes(VOLUMES)
                .replicas(setup.copies)
                .replace_after(setup.replace_after)
                .timing(timing);
            let volumes = Volumes::new(node.clone(), config);
            let mut app = Supervisor::one_for_one("app").child(consensus.child());
            if setup.has_copies {
                app = app.child(volumes.child());
            }
            (node, consensus, volumes, app.start(&system).await.unwrap())
        });
        Self {
            name,
            node,
            consensus,
            volumes,
            tree,
            runtime: Some(runtime),
        }
    }

    fn run<F: Future>(&self, what: F) -> F::Output {
        let runtime = self.runtime.as_ref().unwrap();
        runtime.block_on(soon(what))
    }

    /// Waits until the report satisfies `what`, and returns it.
    fn sees(&self, what: impl Fn(&Report) -> bool) -> Report {
        let begun = Instant::now();
        loop {
            let report = self.run(self.volumes.report());
            if what(&report) {
                return report;
            }
            assert!(begun.elapsed() < DEADLINE, "{}:\n{report}", self.name);
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Stops the node without notifying other nodes.
    fn kill(mut self) {
        self.runtime.take().unwrap().shutdown_timeout(DEADLINE);
    }
}

impl Drop for Part {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

fn start(scratch: &TempDir, names: &[&'static str]) -> Vec<Part> {
    start_with(scratch, names, HASTY)
}

fn start_with(scratch: &TempDir, names: &[&'static str], setup: Setup) -> Vec<Part> {
    let mut parts = Vec::new();
    for name in names {
        let part = Part::start(name, scratch.path(), &parts, setup);
        parts.push(part);
    }
    parts
}

/// Returns whether every volume has a leader and all its replicas, and is not changing.
fn is_well(report: &Report) -> bool {
    report.volumes.len() == usize::from(VOLUMES)
        && report.volumes.values().all(|volume| {
            volume.leader.is_some()
                && volume.missing() == 0
                && !volume.is_changing
                && volume.copies.len() == 3
        })
}

#[test]
fn volume_storage_passes_the_conformance_suite() {
    let scratch = temp_dir();
    let parts = start(&scratch, &["a", "b", "c"]);
    parts[0].sees(is_well);
    let volumes = parts[1].volumes.clone();
    conformance::run(|case| {
        let volumes = volumes.clone();
        move || volumes.storage(format!("case/{case}"))
    });
}

#[test]
fn the_largest_event_that_a_store_takes_fits_into_a_volume() {
    let scratch = temp_dir();
    let parts = start(&scratch, &["a", "b", "c"]);
    parts[0].sees(is_well);
    let open = |part: &Part| {
        StoreOptions::new()
            .open_blocking(part.volumes.storage("shop"))
            .unwrap()
    };
    let payload = vec![7; (16 << 20) - 64];
    let event = [NewEvent::new("scanned", 1, &payload)];
    let store = open(&parts[0]);
    store
        .journal("a")
        .append(Expected::Any, &event)
        .wait()
        .unwrap();
    store.close_blocking().unwrap();
    let mut replay = open(&parts[1]).journal("a").replay(..);
    let events = replay.next_blocking().unwrap().unwrap();
    assert!(events.iter().map(|event| event.payload).eq([&payload[..]]));
}

fn append(store: &Store, from: u64, count: u64) {
    let journal = store.journal("orders");
    for sequence in from..from + count {
        let payload = sequence.to_le_bytes();
        let event = [NewEvent::new("ordered", 1, &payload)];
        journal
            .append(Expected::At(sequence), &event)
            .wait()
            .unwrap();
    }
}

#[test]
fn acknowledged_writes_survive_a_node_loss_and_replicas_rebuild() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &["a", "b", "c", "d"]);
    let report = parts[3].sees(is_well);
    let open = |part: &Part| {
        let storage = part.volumes.storage("shop");
        StoreOptions::new().open_blocking(storage).unwrap()
    };
    let store = open(&parts[3]);
    append(&store, 0, 10);

    // A node that leads a volume is lost while the store is in use.
    let of_shop = report.volumes.values();
    let leaders: Vec<&String> = of_shop
        .filter_map(|volume| volume.leader.as_ref())
        .collect();
    let lost = parts
        .iter()
        .position(|part| part.name != "d" && leaders.contains(&&part.name.to_owned()));
    let lost = parts.remove(lost.unwrap_or(0));
    let name = lost.name;
    lost.kill();
    append(&store, 10, 10);

    // Its replicas are rebuilt on the node that had the fewest.
    let client = parts.last().unwrap();
    let report = client.sees(is_well);
    let has_lost = report
        .volumes
        .values()
        .any(|volume| volume.copies.contains_key(name));
    assert!(!has_lost, "{report}");

    // Another node continues from the same position, and the previous writer is fenced.
    let other = open(&parts[0]);
    assert_eq!(other.journal("orders").last_sequence(), 20);
    append(&other, 20, 1);
    let event = [NewEvent::new("ordered", 1, b"late")];
    store
        .journal("orders")
        .append(Expected::Any, &event)
        .wait()
        .unwrap_err();
    let mut replay = other.journal("orders").replay(..);
    let mut expected = 0_u64;
    while let Some(events) = replay.next_blocking().unwrap() {
        for event in events.iter() {
            assert_eq!(event.payload, expected.to_le_bytes());
            expected += 1;
        }
    }
    assert_eq!(expected, 21);
    drop((store, other));
    parts[0].run(parts[0].tree.shutdown());
}

/// A stored entry of the table: format, group, replicas, leaving replicas and stage.
type Assignment = (u32, u64, BTreeMap<u64, String>, BTreeMap<u64, String>, u32);
const CHANGING: u32 = 1;

/// Applies `change` to the assignment of each volume, and marks it as changing.
fn assign(part: &Part, change: impl Fn(u16, &mut Assignment)) {
    for volume in 0..VOLUMES {
        let key = format!("volumes/test/{volume:05}");
        let entry = part.run(part.consensus.get(&key)).unwrap().unwrap();
        let mut assignment: Assignment = postcard::from_bytes(&entry.value).unwrap();

        // The number of volumes follows the assignment, and stays as it is.
        let count = &entry.value[postcard::to_vec(&assignment).unwrap().len()..];
        change(volume, &mut assignment);
        assignment.4 = CHANGING;
        let mut value = postcard::to_vec(&assignment).unwrap();
        value.extend_from_slice(count);
        part.run(part.consensus.put(&key, value)).unwrap();
    }
}

#[test]
fn writers_find_a_leader_whose_replica_is_leaving() {
    let scratch = temp_dir();
    let parts = start_with(&scratch, &["a", "b", "c"], PATIENT);
    let report = parts[0].sees(is_well);
    // The leading replicas are assigned to a node that has just died.
    assign(&parts[0], |volume, (_, _, copies, leaving, _)| {
        let leader = report.volumes[&volume].leader.as_ref();
        leaving.extend(copies.extract_if(.., |_, node| Some(&*node) == leader));
        copies.insert(7, "dead".into());
    });
    parts[1].sees(|report| report.volumes.values().all(|volume| volume.is_changing));
    let storage = parts[1].volumes.storage("shop");
    let store = StoreOptions::new().open_blocking(storage).unwrap();
    append(&store, 0, 1);

    // The move has not taken effect, and is reverted.
    assign(&parts[0], |_, (_, _, copies, leaving, _)| {
        assert_eq!(leaving.len(), 1, "a copy has left for one that has nothing");
        copies.append(leaving);
        leaving.extend(copies.remove_entry(&7));
    });
    parts[1].sees(is_well);
    append(&store, 1, 1);
}

/// One folder in each volume.
const FOLDERS: [&str; VOLUMES as usize] = ["shop/2", "shop/0", "shop/1", "shop/11"];

fn open(part: &Part, folder: &str) -> Store {
    let storage = part.volumes.storage(folder);
    StoreOptions::new().open_blocking(storage).unwrap()
}

/// How many events `fill` writes to each volume.
const EVENTS: u64 = 3;

fn fill(part: &Part) {
    for folder in FOLDERS {
        let store = open(part, folder);
        append(&store, 0, EVENTS);
        store.close_blocking().unwrap();
    }
    part.sees(|report| is_well(report) && report.volumes.values().all(|volume| volume.bytes > 0));
}

#[test]
fn zone_loss_loses_nothing_even_if_zones_joined_late() {
    let scratch = temp_dir();
    let mut parts = Vec::new();
    for (name, zone) in [("a", "x"), ("b", "y"), ("c", "z"), ("d", "x"), ("e", "y")] {
        let has_copies = ["a", "b", "d"].contains(&name);
        let setup = Setup {
            zone,
            has_copies,
            ..PATIENT
        };
        parts.push(Part::start(name, scratch.path(), &parts, setup));
    }
    parts[0].sees(is_well);
    fill(&parts[0]);

    let _late = [&parts[2], &parts[4]].map(|part| {
        let late = Supervisor::one_for_one("late").child(part.volumes.child());
        part.run(late.start(part.node.system())).unwrap()
    });
    // One replica moves at a time, so each gets its own time.
    for count in 1..=usize::from(VOLUMES) {
        parts[2].sees(|report| {
            let volumes = report.volumes.values();
            volumes
                .filter(|volume| volume.copies.contains_key("c"))
                .count()
                >= count
        });
    }
    parts[2].sees(|report| {
        let is_spread = report.volumes.values().all(|volume| {
            let has = |node: &str| volume.copies.contains_key(node);
            has("a") != has("d") && has("b") != has("e") && has("c")
        });
        let on = |node: &str| {
            let volumes = report.volumes.values();
            volumes
                .filter(|volume| volume.copies.contains_key(node))
                .count()
        };
        // Nothing is left to move.
        is_well(report) && is_spread && on("a") == on("d") && on("b") == on("e")
    });

    parts.remove(3).kill();
    parts.remove(0).kill();
    for folder in FOLDERS {
        let store = open(&parts[1], folder);
        assert_eq!(store.journal("orders").last_sequence(), EVENTS);
        append(&store, EVENTS, 1);
    }
}

#[test]
fn all_replicas_of_a_node_write_to_one_log() {
    let scratch = temp_dir();
    let parts = start_with(&scratch, &["a", "b", "c"], PATIENT);
    parts[0].sees(is_well);
    fill(&parts[0]);
    parts[0].sees(|report| {
        report
            .volumes
            .values()
            .all(|volume| volume.copies["a"] == Some(0))
    });
    parts[0].run(parts[0].tree.shutdown());

    let dir = scratch.path().join("a/volumes");
    let entries = std::fs::read_dir(&dir).unwrap();
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name()).collect();
    names.sort();
    assert_eq!(names, ["files", "log"]);
    let log = StoreOptions::new()
        .open_blocking(Files::at(dir.join("log")))
        .unwrap();
    let journals = log.journals("volume/");
    assert_eq!(journals.len(), usize::from(VOLUMES));
    for name in journals {
        assert!(log.journal(name).last_sequence() > 0);
    }
}

#[test]
fn next_writer_reads_from_its_local_replica() {
    let scratch = temp_dir();
    let mut parts = start_with(&scratch, &["a", "b", "c"], PATIENT);
    parts[0].sees(is_well);
    // The file is too large to be returned with the claim.
    let payload = vec![7; 100 << 10];
    let open = |part: &Part| StoreOptions::new().open_blocking(part.volumes.storage("shop"));
    let store = open(&parts[0]).unwrap();
    let event = [NewEvent::new("scanned", 1, &payload)];
    store
        .journal("a")
        .append(Expected::Any, &event)
        .wait()
        .unwrap();
    store.close_blocking().unwrap();
    let next = parts.pop().unwrap();
    assert!(next.volumes.storage("shop").is_near());
    let store = open(&next).unwrap();
    next.sees(|report| {
        report
            .volumes
            .values()
            .all(|volume| volume.copies["c"] == Some(0))
    });
    parts.into_iter().for_each(Part::kill);
    let mut replay = store.journal("a").replay(..);
    let events = replay.next_blocking().unwrap().unwrap();
    assert!(events.iter().map(|event| event.payload).eq([&payload[..]]));
}

#[test]
fn five_replicas_tolerate_the_loss_of_two_nodes() {
    let scratch = temp_dir();
    let five = Setup {
        copies: 5,
        ..PATIENT
    };
    let mut parts = start_with(&scratch, &["a", "b", "c", "d", "e"], five);
    let store = open(&parts[4], "shop");
    append(&store, 0, 5);
    parts.drain(3..).for_each(Part::kill);
    let next = open(&parts[0], "shop");
    assert_eq!(next.journal("orders").last_sequence(), 5);
    append(&next, 5, 1);
}
