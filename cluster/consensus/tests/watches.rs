//! A watch never misses a change.

use std::collections::BTreeMap;
use std::time::Duration;

use treewarden_consensus::{Change, Watch};
use treewarden_test_support::{soon, temp_dir, until_some};

use crate::lab::start;

/// Applies the events of a watch to `copy` until it equals `expected`.
async fn follow(
    watch: &mut Watch,
    copy: &mut BTreeMap<String, Vec<u8>>,
    expected: &[(&str, &str)],
) {
    let expected: BTreeMap<String, Vec<u8>> = expected
        .iter()
        .map(|(key, value)| ((*key).to_owned(), (*value).into()))
        .collect();
    soon(async {
        while *copy != expected {
            match watch.next().await {
                Change::Put(entry) => {
                    copy.insert(entry.key, entry.value);
                }
                Change::Deleted { key, .. } => {
                    copy.remove(&key).expect("only what was told is deleted");
                }
                _ => {}
            }
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watch_yields_entries_and_changes_across_a_leader_change() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &["a", "b", "c", "d"]).await;
    let client = parts[3].consensus.clone();
    soon(client.put("w/a", "1")).await.unwrap();
    soon(client.put("x", "1")).await.unwrap();
    let mut watch = client.watch("w/");
    let mut copy = BTreeMap::new();
    follow(&mut watch, &mut copy, &[("w/a", "1")]).await;
    soon(client.put("w/b", "2")).await.unwrap();
    soon(client.delete("w/a")).await.unwrap();
    follow(&mut watch, &mut copy, &[("w/b", "2")]).await;

    let leader = until_some("a leader", || async { client.report().await.ok()?.leader }).await;
    let place = parts
        .iter()
        .position(|part| part.node.id().name.as_str() == leader);
    parts.remove(place.unwrap()).stop().await;
    until_some("a write", || async { client.put("w/c", "3").await.ok() }).await;
    until_some("a deletion", || async { client.delete("w/b").await.ok() }).await;
    follow(&mut watch, &mut copy, &[("w/c", "3")]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watch_reports_a_cut_off_and_catches_up_afterwards() {
    let scratch = temp_dir();
    let mut parts = start(&scratch, &["a", "b", "c", "d"]).await;
    let client = parts[3].consensus.clone();
    soon(client.put("w", "1")).await.unwrap();
    let mut watch = client.watch("w");
    let mut copy = BTreeMap::new();
    follow(&mut watch, &mut copy, &[("w", "1")]).await;
    assert_eq!(soon(watch.next()).await, Change::Current);
    for part in parts.drain(..3) {
        part.stop().await;
    }
    let cut = soon(watch.next()).await;
    assert!(matches!(cut, Change::CutOff { .. }), "{cut:?}");
    // The watch waits without reporting the disconnection again.
    let more = tokio::time::timeout(Duration::from_millis(700), watch.next()).await;
    assert!(more.is_err(), "{more:?}");
    let d = parts.pop().unwrap();
    let mut voters = Vec::new();
    for name in crate::lab::ABC {
        let dir = scratch.path().join(name);
        let mut seeds: Vec<_> = voters.iter().collect();
        seeds.push(&d);
        let part = crate::lab::Part::start(name, &crate::lab::ABC, &dir, &seeds).await;
        voters.push(part);
    }
    until_some("a write", || async { client.put("w", "2").await.ok() }).await;
    follow(&mut watch, &mut copy, &[("w", "2")]).await;
}
