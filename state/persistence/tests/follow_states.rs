//! Readers of journals that hold a state instead of events.

use std::collections::BTreeMap;

use treewarden_persistence::follow::{Cursor, Follow, Follower};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_testkit::LogCapture;

use crate::common::open_inline;

async fn put(store: &Store, journal: &str, value: u8) {
    let payload = [value];
    let state = NewEvent::new("state", 1, &payload);
    store
        .journal(journal)
        .put(Expected::Any, state)
        .await
        .unwrap();
}

/// Reads to the end of the log, and returns `JOURNAL#REVISION=VALUE` for each state.
async fn read(follower: &mut Follower) -> Vec<String> {
    let mut seen = Vec::new();
    loop {
        let batch = follower.page().await.unwrap();
        let states = batch.iter();
        seen.extend(
            states.map(|(name, state)| format!("{name}#{}={}", state.sequence, state.payload[0])),
        );
        if batch.is_last() {
            return seen;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn reader_gets_the_latest_states_and_then_each_change() {
    let store = open_inline(&SimulatedDisk::seeded(1));
    for (journal, value) in [("a", 1), ("a", 2), ("b", 3)] {
        put(&store, journal, value).await;
    }
    let mut follower = Follow::all()
        .with_states()
        .open(&store, Cursor::start())
        .unwrap();
    put(&store, "b", 4).await;
    put(&store, "b", 5).await;
    assert_eq!(read(&mut follower).await, ["a#2=2", "b#2=4", "b#3=5"]);
}

#[tokio::test(start_paused = true)]
async fn states_that_change_during_the_first_pass_arrive_once() {
    let store = open_inline(&SimulatedDisk::seeded(1).file_length(32 << 10));
    let follow = Follow::journals("s/").with_states().named("reader");
    for number in 0..2500 {
        put(&store, &format!("s/{number}"), 1).await;
    }
    let mut follower = follow.open(&store, Cursor::start()).unwrap();
    let mut latest = BTreeMap::new();
    for round in 0.. {
        let batch = follower.page().await.unwrap();
        for (journal, state) in batch.iter() {
            let before = latest.insert(journal.clone(), state.sequence);
            assert!(before < Some(state.sequence), "{journal}");
        }
        if batch.is_last() {
            assert!(round > 2);
            break;
        }
        if round < 2 {
            for number in (round..2500).step_by(7) {
                put(&store, &format!("s/{number}"), 2).await;
            }
        }
        if round == 1 {
            follower = follow.open(&store, batch.cursor().clone()).unwrap();
        }
    }
    assert_eq!(latest.len(), 2500);
    for (journal, revision) in latest {
        assert_eq!(store.journal(journal).last_sequence(), revision);
    }
}

#[tokio::test(start_paused = true)]
async fn states_are_implied_by_one_journal_or_a_state_stored_entity_type() {
    let store = open_inline(&SimulatedDisk::seeded(1));
    let open = |follow: Follow| follow.open(&store, Cursor::start()).unwrap();
    let mut early = open(Follow::journals("profiles/"));
    assert!(read(&mut early).await.is_empty());
    for journal in [
        "$entity-type/profiles",
        "$entity-type/carts",
        "profiles/7",
        "carts/cursor",
    ] {
        put(&store, journal, 1).await;
    }
    let event = [NewEvent::new("added", 1, &[9])];
    store
        .journal("carts/7")
        .append(Expected::Any, &event)
        .await
        .unwrap();

    assert_eq!(read(&mut early).await, ["profiles/7#1=1"]);
    for (follow, expected) in [
        (Follow::journals("profiles/"), "profiles/7#1=1"),
        (Follow::journal("carts/cursor"), "carts/cursor#1=1"),
        (Follow::journals("carts/"), "carts/7#1=9"),
        (Follow::all(), "carts/7#1=9"),
    ] {
        assert_eq!(read(&mut open(follow)).await, [expected]);
    }
}

#[tokio::test(start_paused = true)]
async fn reader_that_selects_only_ignored_states_warns_once() {
    let log = LogCapture::start(tracing::Level::WARN);
    let store = open_inline(&SimulatedDisk::seeded(1));
    let mut follower = Follow::journals("s/")
        .open(&store, Cursor::start())
        .unwrap();
    for value in 0..3 {
        put(&store, "s/1", value).await;
        assert!(read(&mut follower).await.is_empty());
    }
    let lines = log.lines();
    assert!(
        lines.len() == 1 && format!("{lines:?}").contains("with_states"),
        "{lines:?}"
    );
}
