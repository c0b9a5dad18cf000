//! Voters whose files are damaged while they are stopped.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_consensus::{RecoverError, recover};
use treewarden_runtime::{EventSink, System, SystemEvent};
use treewarden_test_support::{temp_dir, until_some};

use crate::lab::{ABC, Options, Part, start};

#[derive(Default)]
struct Events(Mutex<Vec<&'static str>>);

impl EventSink for Events {
    fn record(&self, event: SystemEvent) {
        if event.kind.starts_with("voter.") {
            self.0.lock().unwrap().push(event.kind);
        }
    }
}

/// Returns the newest log file of the voter that the identity file names.
fn log_file(dir: &Path) -> PathBuf {
    let identity = fs::read_to_string(dir.join("voter")).unwrap();
    let id = identity.lines().find_map(|line| line.strip_prefix("id = "));
    let files = fs::read_dir(dir.join(format!("log-{}", id.unwrap()))).unwrap();
    let files = files.map(|file| file.unwrap().path());
    let is_log = |file: &PathBuf| {
        file.file_name()
            .unwrap()
            .to_string_lossy()
            .starts_with("raft-")
    };
    files.filter(is_log).max().unwrap()
}

fn edit(file: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(file).unwrap();
    change(&mut bytes);
    fs::write(file, bytes).unwrap();
}

fn position(bytes: &[u8], text: &str) -> usize {
    let mut windows = bytes.windows(text.len());
    windows.position(|found| found == text.as_bytes()).unwrap()
}

/// Cuts the log inside the entry that contains `text`.
fn shorten(dir: &Path, text: &str) {
    edit(&log_file(dir), |bytes| {
        bytes.truncate(position(bytes, text))
    });
}

async fn put(part: &Part, key: &str) {
    until_some("a write", || async {
        part.consensus.put(key, "v").await.ok()
    })
    .await;
}

async fn has(part: &Part, key: &str) -> bool {
    let entry = until_some("a read", || async { part.consensus.get(key).await.ok() }).await;
    entry.is_some()
}

fn gauge(part: &Part, name: &str) -> f64 {
    let families = part.node.system().metrics().read();
    let family = families.iter().find(|family| family.name == name).unwrap();
    family.samples[0].value
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_with_a_shortened_log_does_not_help_to_erase_a_write() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &ABC).await;
    parts[1].until_healthy().await;
    parts.remove(1).stop().await;
    put(&parts[0], "only on a and c").await;
    for part in parts {
        part.stop().await;
    }
    let damaged = log_file(&scratch.path().join("c"));
    shorten(&scratch.path().join("c"), "only on a and c");
    let bytes = fs::read(&damaged).unwrap();

    let mut parts = start(&scratch, &["b", "c"]).await;
    parts[1].stays_unready_until("recovering").await;
    // The recovery survives a restart.
    parts.pop().unwrap().stop().await;
    let b = parts.pop().unwrap();
    let c = Part::start("c", &ABC, &scratch.path().join("c"), &[&b]).await;
    let long_enough_to_elect = b.consensus.within(Duration::from_secs(4));
    long_enough_to_elect.get("k").await.unwrap_err();
    c.stays_unready_until("recovering").await;
    assert_eq!(gauge(&c, "consensus_recovering"), 1.0);

    let a = Part::start("a", &ABC, &scratch.path().join("a"), &[&b]).await;
    c.until_healthy().await;
    assert_eq!(gauge(&c, "consensus_recovering"), 0.0);
    assert_eq!(gauge(&c, "consensus_damaged"), 1.0);
    assert_eq!(gauge(&a, "consensus_damaged"), 0.0);
    assert!(fs::read(&damaged).unwrap() == bytes, "the file is kept");
    // The new voter counts: b and c are a majority.
    a.stop().await;
    assert!(has(&c, "only on a and c").await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_recovers_automatically_from_a_damaged_log() {
    fn used(bytes: &[u8]) -> usize {
        bytes.iter().rposition(|&byte| byte != 0).unwrap()
    }
    recovers_from(&[
        |dir| edit(&log_file(dir), |bytes| bytes[40] ^= 1),
        |dir| {
            edit(&log_file(dir), |bytes| {
                let half = used(bytes) / 2;
                bytes[half..].fill(0);
            });
        },
        |dir| fs::remove_file(log_file(dir)).unwrap(),
        |dir| fs::remove_dir_all(log_file(dir).parent().unwrap()).unwrap(),
    ])
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_recovers_automatically_from_a_damaged_identity_file() {
    recovers_from(&[
        |dir| fs::remove_file(dir.join("voter")).unwrap(),
        |dir| edit(&dir.join("voter"), |bytes| bytes.fill(0)),
        |dir| {
            edit(&dir.join("voter"), |bytes| {
                let name = position(bytes, "node = c") + 7;
                bytes[name] ^= 1;
            });
        },
    ])
    .await;
}

async fn recovers_from(kinds: &[fn(&Path)]) {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &ABC).await;
    put(&parts[0], "k").await;
    parts[2].until_healthy().await;
    for (kind, damage) in kinds.iter().enumerate() {
        parts.pop().unwrap().stop().await;
        let dir = scratch.path().join("c");
        damage(&dir);
        let system = System::new("c");
        let events = Arc::new(Events::default());
        system.event_sink_or(|| events.clone());
        let seeds = [&parts[0], &parts[1]];
        let c = Part::try_start(&system, Options::default(), "c", &ABC, &dir, &seeds).await;
        let c = c.unwrap();
        c.until_healthy().await;
        let events = events.0.lock().unwrap().clone();
        assert_eq!(events, ["voter.damaged", "voter.recovered"], "kind {kind}");
        parts.push(c);
    }
    until_some("a healthy store", || async {
        parts[2]
            .consensus
            .report()
            .await
            .ok()?
            .is_healthy()
            .then_some(())
    })
    .await;
    assert!(has(&parts[2], "k").await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_last_survivor_prevents_a_new_store_and_can_be_salvaged() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &ABC).await;
    parts[2].until_healthy().await;
    parts.remove(1).stop().await;
    put(&parts[0], "first").await;
    put(&parts[0], "second").await;
    for part in parts {
        part.stop().await;
    }
    for name in ["a", "b"] {
        fs::remove_dir_all(scratch.path().join(name)).unwrap();
    }
    shorten(&scratch.path().join("c"), "second");

    let parts = start(&scratch, &ABC).await;
    let why = "c has been part of an earlier one";
    parts[0].stays_unready_until(why).await;
    let refused = recover(&scratch.path().join("c")).unwrap_err();
    assert!(matches!(refused, RecoverError::Runs { .. }), "{refused}");
    for part in parts {
        part.stop().await;
    }
    let recovered = recover(&scratch.path().join("c")).unwrap();
    assert!(recovered.to_string().contains("WARNING"), "{recovered}");
    let c = Part::start("c", &ABC, &scratch.path().join("c"), &[]).await;
    assert!(has(&c, "first").await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_sole_voter_refuses_to_start_until_it_is_recovered() {
    let scratch = temp_dir();
    let dir = scratch.path().join("a");
    let a = Part::start("a", &["a"], &dir, &[]).await;
    put(&a, "first").await;
    put(&a, "second").await;
    a.stop().await;
    shorten(&dir, "second");
    let refusal = || async {
        let system = System::new("a");
        let started = Part::try_start(&system, Options::default(), "a", &["a"], &dir, &[]).await;
        started.err().expect("the voter has started")
    };
    let error = refusal().await;
    assert!(error.contains("treewarden voters recover"), "{error}");

    assert!(recover(&dir).unwrap().damage.is_some());
    let a = Part::start("a", &["a"], &dir, &[]).await;
    assert!(has(&a, "first").await);
    assert!(!has(&a, "second").await);
    a.stop().await;

    fs::remove_dir_all(log_file(&dir).parent().unwrap()).unwrap();
    let error = refusal().await;
    assert!(error.contains("no log file is readable"), "{error}");
}
