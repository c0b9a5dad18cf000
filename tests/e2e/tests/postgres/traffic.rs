//! The bytes and the round trips that reads take.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use treewarden_persistence::backup::service::internal::OneStore;
use treewarden_persistence::backup::service::{BackupConfig, Backups};
use treewarden_persistence::follow::{Cursor, Follow};
use treewarden_persistence::storage::Postgres;
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_runtime::System;
use treewarden_test_support::temp_dir;

use super::payloads;
use super::proxy::Proxy;
use super::server::Server;

const JOURNALS: usize = 200;
const EVENTS: usize = 20;

/// Every tenth journal is read.
fn name(journal: usize) -> String {
    format!("{}/{journal}", journal % 10)
}

/// The average size is 1,000 bytes.
fn payload(journal: usize, event: usize) -> Vec<u8> {
    vec![(journal + event) as u8; 700 + (journal + event) % 4 * 200]
}

struct Measured {
    store: Store,
    proxy: Arc<Proxy>,
}

impl Measured {
    async fn empty(schema: &str) -> Option<Self> {
        let server = Server::shared()?;
        let proxy = Proxy::to(server.port);
        let storage = Postgres::at(server.trusted_url_at(proxy.port)).max_connections(1);
        let storage = storage.schema(schema).file_length(3 << 19);
        let store = StoreOptions::new().scrub_rate(0).open(storage).await;
        let store = store.expect("it opens");
        Some(Self { store, proxy })
    }

    /// Returns a store with interleaved journals in two finished files and in the current one.
    async fn interleaved(schema: &str) -> Option<Self> {
        let measured = Self::empty(schema).await?;
        for event in 0..EVENTS {
            let mut transaction = measured.store.transaction();
            for journal in 0..JOURNALS {
                let payload = payload(journal, event);
                let journal = measured.store.journal(name(journal));
                let events = [NewEvent::new("booked", 1, &payload)];
                transaction = transaction.append(&journal, Expected::Any, &events);
            }
            transaction.commit().await.expect("a commit");
        }
        measured.take_counts();
        Some(measured)
    }

    fn take_counts(&self) -> (u64, u64) {
        let Proxy {
            fetched, requests, ..
        } = &*self.proxy;
        (fetched.swap(0, Relaxed), requests.swap(0, Relaxed))
    }

    /// Checks the traffic since the last check, for which `data` bytes of payload were read.
    #[track_caller]
    fn check(&self, data: usize, round_trips_max: u64) {
        let (fetched, round_trips) = self.take_counts();
        let ratio = fetched as f64 / data as f64;
        println!("{ratio:.2} times the data in {round_trips} round trips");
        assert!(ratio < 1.5 && round_trips <= round_trips_max);
    }
}

#[tokio::test]
async fn replay_fetches_only_its_own_events_in_a_few_round_trips() {
    let Some(measured) = Measured::interleaved("traffic_replay").await else {
        return;
    };
    for journal in (0..JOURNALS).step_by(10) {
        let found = payloads(&measured.store.journal(name(journal)));
        let expected = (0..EVENTS).map(|event| payload(journal, event));
        assert!(found.into_iter().eq(expected));
    }
    measured.check(400_000, 20 * 5);

    // A recovery starts after a snapshot, which can be anywhere in a file.
    for first in 0..EVENTS {
        let mut replay = measured.store.journal(name(7)).replay(first as u64 + 1..);
        let events = replay.next().await.expect("it reads").expect("events");
        let expected = (first..EVENTS).map(|event| payload(7, event));
        assert!(events.iter().map(|event| event.payload).eq(expected));
    }
    measured.check(210_000, 20 * 5);
}

#[tokio::test]
async fn new_follower_fetches_many_journals_in_each_round_trip() {
    let Some(measured) = Measured::interleaved("traffic_follower").await else {
        return;
    };
    let follower = Follow::journals("0/").open(&measured.store, Cursor::start());
    let mut follower = follower.expect("it opens");
    let mut found = Vec::new();
    for _ in 0..2 {
        let batch = follower.page().await.expect("it reads");
        found.extend(batch.iter().map(|(_, event)| event.payload.to_vec()));
    }
    let events = |journal| (0..EVENTS).map(move |event| payload(journal, event));
    assert!((0..JOURNALS).step_by(10).flat_map(events).eq(found));
    measured.check(400_000, 30);
}

#[tokio::test]
async fn backup_fetches_many_journals_in_each_round_trip() {
    let Some(measured) = Measured::interleaved("traffic_backup").await else {
        return;
    };
    let store = measured.store.clone();
    let dir = temp_dir();
    let source = OneStore {
        store: Box::new(move || Some(store.clone())),
        stores: "all",
        ranges: 1,
        placement: |name| name.starts_with("0/").then_some(0),
    };
    let config = Some(BackupConfig::new(dir.path()));
    let backups = Backups::new(&System::new("test"), "shop", config, source);
    assert_eq!(backups.take().await.expect("a backup").events, 400);
    measured.check(400_000, 30);
}

#[tokio::test]
async fn many_small_states_do_not_take_a_round_trip_each() {
    let Some(measured) = Measured::empty("traffic_states").await else {
        return;
    };
    let store = &measured.store;
    let mut transaction = measured.store.transaction();
    for name in (0..1000).map(name) {
        let state = NewEvent::new("state", 1, name.as_bytes());
        transaction = transaction.put(&store.journal(&*name), Expected::Any, state);
    }
    transaction.commit().await.expect("a commit");
    measured.take_counts();

    store.purge(Duration::ZERO).await.expect("a purge");
    let (_, compacting) = measured.take_counts();
    for name in (0..1000).map(name) {
        let state = store.journal(&*name).snapshot(u64::MAX).await;
        let state = state.expect("it reads").expect("a state");
        assert_eq!(state.payload, name.as_bytes());
    }
    let (_, reading) = measured.take_counts();
    assert!(compacting < 60 && reading < 100, "{compacting}, {reading}");
}
