//! Feeds, and the sequence numbers and times of changes.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use treewarden::app::tokio_postgres::Transaction;
use treewarden::app::{App, EntityChange, PostgresReadModel, PostgresTarget, ReadModelOptions};
use treewarden::runtime::Failure;
use treewarden::testkit::TestCluster;
use treewarden_test_support::postgres::Server;

use super::until_reported;
use crate::app::fixtures::accounts::{Account, Profile, restore_without, retry};

#[tokio::test]
async fn feed_resumes_at_its_cursor_and_a_rebuild_keeps_the_times() {
    let received = Arc::new(Mutex::new(Vec::new()));
    let is_down = Arc::new(AtomicBool::new(false));
    let shared = (received.clone(), is_down.clone());
    let build = move |app: &mut App| {
        let accounts = app.entities::<Account>()?;
        let (received, is_down) = shared.clone();
        let feed = app.feed(&accounts, "search", async move |changes| {
            if is_down.load(Ordering::Relaxed) {
                return Err(Failure::msg("the index is down"));
            }
            for change in changes {
                let time = change.committed_at.unwrap();
                let seen = (change.key, change.sequence, change.event.is_some(), time);
                received.lock().unwrap().push(seen);
            }
            Ok(())
        })?;
        Ok((accounts, feed))
    };
    let mut app = TestCluster::start(1, build).await.unwrap();
    let started = SystemTime::now() - Duration::from_millis(1);
    app.node(0).0.of("a").deposit(1).await.unwrap();
    retry(|| app.node(0).1.caught_up()).await;
    is_down.store(true, Ordering::Relaxed);
    for key in ["b", "a"] {
        app.node(0).0.of(key).deposit(2).await.unwrap();
    }
    app.node(0).0.delete("b").await.unwrap();
    until_reported(app.system(0), "the index is down").await;
    app.kill(0);
    is_down.store(false, Ordering::Relaxed);
    app.restart(0).await.unwrap();
    retry(|| app.node(0).1.caught_up()).await;
    let mut first = std::mem::take(&mut *received.lock().unwrap());
    let changes: Vec<_> = first
        .iter()
        .map(|seen| (&*seen.0, seen.1, seen.2))
        .collect();
    assert_eq!(
        changes,
        [
            ("a", 1, true),
            ("b", 1, true),
            ("a", 2, true),
            ("b", 2, false)
        ]
    );
    assert!(
        first
            .iter()
            .all(|seen| (started..SystemTime::now()).contains(&seen.3))
    );

    app.node(0).1.rebuild().await.unwrap();
    retry(|| app.node(0).1.caught_up()).await;
    first.retain(|seen| seen.0 == "a");
    assert_eq!(*received.lock().unwrap(), first);
}

#[tokio::test]
async fn feed_that_is_behind_degrades_the_health() {
    let build = |app: &mut App| {
        let profiles = app.entities::<Profile>()?;
        let options = ReadModelOptions::new("behind").stall_timeout(Duration::from_secs(1));
        // Each batch has one of the large states, and is faster than the limit.
        app.feed(&profiles, options, async |_| {
            tokio::time::sleep(Duration::from_millis(500)).await;
            Ok(())
        })?;
        Ok(profiles)
    };
    let app = TestCluster::start(1, build).await.unwrap();
    for key in 0..16 {
        app.node(0)
            .of(key)
            .rename("x".repeat(600_000))
            .await
            .unwrap();
    }
    until_reported(app.system(0), "the read model is behind").await;
}

struct Renames;

impl PostgresReadModel for Renames {
    type Entity = Profile;

    async fn reset(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        Ok(transaction.batch_execute("DELETE FROM renames").await?)
    }

    async fn apply_change(
        &self,
        transaction: &Transaction<'_>,
        change: EntityChange<u64, Profile>,
    ) -> Result<(), Failure> {
        let insert = "INSERT INTO renames VALUES ($1, $2, $3)";
        let name = change.event.map(|profile| profile.0);
        let sequence = change.sequence.cast_signed();
        transaction
            .execute(insert, &[&name, &sequence, &change.committed_at])
            .await?;
        Ok(())
    }
}

#[tokio::test]
async fn read_model_in_postgres_gets_sequence_numbers_and_times() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("CREATE TABLE renames (name text, sequence int8, at timestamptz NOT NULL)");
    let target = PostgresTarget::new(&server.url()).unwrap();
    let build = move |app: &mut App| {
        let profiles = app.entities::<Profile>()?;
        let renames = app.postgres_read_model(&profiles, "renames", &target, Renames)?;
        Ok((profiles, renames))
    };
    let app = TestCluster::start(1, build).await.unwrap();
    let (profiles, renames) = app.node(0);
    for name in ["ann", "bob"] {
        profiles.of(1).rename(name.into()).await.unwrap();
    }
    retry(|| renames.caught_up()).await;
    let latest = server.sql("SELECT * FROM renames WHERE sequence = 2");
    assert!(latest.starts_with("bob|2|2"), "{latest}");
    renames.rebuild().await.unwrap();
    retry(|| renames.caught_up()).await;
    assert_eq!(server.sql("TABLE renames"), latest);
}

#[tokio::test]
async fn second_service_cannot_change_a_read_model_in_postgres() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("CREATE TABLE renames (name text, sequence int8, at timestamptz NOT NULL)");
    let service = || {
        let target = PostgresTarget::new(&server.url()).unwrap();
        move |app: &mut App| {
            let profiles = app.entities::<Profile>()?;
            let renames = app.postgres_read_model(&profiles, "renames", &target, Renames)?;
            Ok::<_, Failure>((profiles, renames))
        }
    };
    let owner = TestCluster::start(1, service()).await.unwrap();
    let (profiles, renames) = owner.node(0);
    profiles.of(1).rename("ann".into()).await.unwrap();
    retry(|| renames.caught_up()).await;

    let stranger = TestCluster::start(1, service()).await.unwrap();
    let (profiles, _) = stranger.node(0);
    profiles.of(1).rename("eve".into()).await.unwrap();
    until_reported(stranger.system(0), "belongs to another service").await;
    assert_eq!(server.sql("SELECT name FROM renames"), "ann");
}

/// A target that follows the guide. It keeps the version of a deletion too.
#[derive(Default)]
struct SearchIndex {
    documents: BTreeMap<u64, EntityChange<u64, Profile>>,
    is_down: bool,
}

impl SearchIndex {
    fn write(&mut self, changes: Vec<EntityChange<u64, Profile>>) -> Result<(), Failure> {
        if self.is_down {
            return Err(Failure::msg("the index is down"));
        }
        for change in changes {
            let known = self.documents.get(&change.key);
            if known.is_none_or(|known| known.version < change.version) {
                self.documents.insert(change.key, change);
            }
        }
        Ok(())
    }

    fn names(&self, from_version: u64) -> Vec<String> {
        let current = self
            .documents
            .values()
            .filter(|change| change.version >= from_version);
        current
            .filter_map(|change| Some(change.event.clone()?.0))
            .collect()
    }
}

#[tokio::test]
async fn target_of_a_feed_converges_after_a_new_version_and_a_restore() {
    let index = Arc::<Mutex<SearchIndex>>::default();
    let release = |version| {
        let index = index.clone();
        move |app: &mut App| {
            let index = index.clone();
            let profiles = app.entities::<Profile>()?;
            let options = ReadModelOptions::new("search").version(version);
            let feed = app.feed(&profiles, options, async move |changes| {
                index.lock().unwrap().write(changes)
            })?;
            Ok((profiles, feed))
        }
    };
    let mut app = TestCluster::start(1, release(1)).await.unwrap();
    let (profiles, feed) = app.node(0);
    for (key, name) in [(1, "erased"), (2, "old"), (3, "lost")] {
        profiles.of(key).rename(name.into()).await.unwrap();
    }
    retry(|| feed.caught_up()).await;

    index.lock().unwrap().is_down = true;
    profiles.delete(1).await.unwrap();
    profiles.delete(2).await.unwrap();
    profiles.of(2).rename("new".into()).await.unwrap();
    app.stop(0).await;
    index.lock().unwrap().is_down = false;
    app.restart_with(0, release(2)).await.unwrap();
    retry(|| app.node(0).1.caught_up()).await;
    assert_eq!(index.lock().unwrap().names(0), ["new", "lost"]);

    restore_without(&mut app, "profiles/3").await;
    let (profiles, feed) = app.node(0);
    profiles.of(1).rename("again".into()).await.unwrap();
    let stale_below = retry(|| feed.stale_below()).await;
    assert_eq!(index.lock().unwrap().names(stale_below), ["again", "new"]);
}
