//! Views, which need no database.

use crate::app::simulate_small;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{
    App, AppConfig, Context, Entities, ReadModelError, ReadModelOptions, Snapshots, Stored, View,
};
use treewarden::entities::ShardId;
use treewarden::prelude::{Failure, Supervisor, System};
use treewarden::testkit::{TestCluster, simulate};
use treewarden_test_support::{until, until_async};

use crate::app::fixtures::accounts::{
    Account, AccountEvent, Profile, act, deposit, keys, open_store, restore_without, retry,
};

/// Version 1 of the view panics at a deposit of this amount.
const POISON: i64 = 666;

#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "balance", version = 1)]
struct Balance(i64);

struct Bank {
    accounts: Entities<Account>,
    balances: View<Account, Balance>,
    /// The number of events that the view has applied since the node started.
    applied: Arc<AtomicUsize>,
}

fn bank(version: u32) -> impl Fn(&mut App) -> Result<Bank, Failure> {
    move |app| {
        let accounts = app.entities::<Account>()?;
        let applied = Arc::<AtomicUsize>::default();
        let options = ReadModelOptions::new("balances");
        let count = applied.clone();
        let balances = app.view(&accounts, options.version(version), move |row, _, event| {
            count.fetch_add(1, Relaxed);
            match *event {
                AccountEvent::Deposited(POISON) if version == 1 => {
                    std::panic::resume_unwind(Box::new("a bug in the view"));
                }
                AccountEvent::Deposited(cents) => row.get_or_insert(Balance(0)).0 += cents,
                AccountEvent::Closed => *row = None,
            }
        })?;
        Ok(Bank {
            accounts,
            balances,
            applied,
        })
    }
}

impl Bank {
    /// Lists all rows in pages of `limit`, without waiting for the latest events.
    async fn rows(&self, limit: usize) -> Vec<(String, i64)> {
        let mut rows = Vec::new();
        let mut after = None;
        loop {
            let page = retry(|| self.balances.list(after.as_deref(), limit)).await;
            assert!(page.rows.len() == limit || page.next.is_none());
            rows.extend(page.rows.into_iter().map(|(key, row)| (key, row.0)));
            after = page.next;
            if after.is_none() {
                return rows;
            }
        }
    }

    async fn latest_rows(&self, limit: usize) -> Vec<(String, i64)> {
        retry(|| self.balances.caught_up()).await;
        self.rows(limit).await
    }
}

fn each(keys: &[String], cents: i64) -> Vec<(String, i64)> {
    keys.iter().map(|key| (key.clone(), cents)).collect()
}

#[test]
fn view_creates_changes_removes_and_lists_rows() {
    simulate_small(async || {
        let mut app = TestCluster::start(1, bank(1)).await.unwrap();
        let bank = app.node(0);
        let keys = keys(20);
        assert_eq!(bank.rows(5).await, []);
        deposit(&bank.accounts, &keys, 2).await;
        assert_eq!(bank.latest_rows(7).await, each(&keys, 2));
        deposit(&bank.accounts, &keys, 3).await;
        for key in &keys[..10] {
            bank.accounts.of(key).close().await.unwrap();
        }
        assert_eq!(bank.latest_rows(5).await, each(&keys[10..], 5));
        assert_eq!(bank.balances.get("a010").await, Ok(Some(Balance(5))));
        assert_eq!(bank.balances.get("a009").await, Ok(None));
        for limit in [0, 1001] {
            let listed = bank.balances.list(None, limit).await;
            assert_eq!(listed, Err(ReadModelError::InvalidLimit(limit)));
        }

        app.kill(0);
        app.restart(0).await.unwrap();
        assert_eq!(app.node(0).latest_rows(3).await, each(&keys[10..], 5));
        assert_eq!(app.node(0).applied.load(Relaxed), 0, "nothing is replayed");
    });
}

#[test]
fn view_has_rows_for_the_longest_keys() {
    simulate_small(async || {
        let app = TestCluster::start(1, bank(1)).await.unwrap();
        let long = |end| format!("a{}{end}", "é/".repeat(337));
        let bank = app.node(0);
        let keys = [long("xxx"), long("yyy")];
        assert_eq!(format!("accounts/{}", keys[0]).len(), 1024);
        deposit(&bank.accounts, &keys[..1], 1).await;
        deposit(&bank.accounts, &keys[1..], 2).await;
        let mut rows = bank.latest_rows(1).await;
        rows.sort();
        assert_eq!(rows, [(keys[0].clone(), 1), (keys[1].clone(), 2)]);
        assert_eq!(bank.balances.get(&keys[1]).await, Ok(Some(Balance(2))));
    });
}

#[test]
fn view_of_a_state_stored_entity_gets_its_latest_state() {
    simulate_small(async || {
        let build = |app: &mut App| {
            let profiles = app.entities::<Profile>()?;
            let names = app.view(&profiles, "names", |row, id, profile| {
                *row = Some(Profile(format!("{}: {}", id + 1, profile.0)));
            })?;
            Ok((profiles, names))
        };
        let app = TestCluster::start(1, build).await.unwrap();
        let (profiles, names) = app.node(0);
        for name in ["first", "second"] {
            profiles.of(7).rename(name.into()).await.unwrap();
        }
        let expected = [(7, Profile("8: second".into()))];
        names.caught_up().await.unwrap();
        assert_eq!(names.list(None, 10).await.unwrap().rows, expected);
        names.rebuild().await.unwrap();
        assert_eq!(names.list(None, 10).await.unwrap().rows, expected);
    });
}

#[test]
fn failing_view_is_reported_skipped_and_rebuilt_by_a_new_version() {
    simulate_small(async || {
        let mut app = TestCluster::start(1, bank(1)).await.unwrap();
        let node = app.node(0);
        let keys = keys(1);
        deposit(&node.accounts, &keys, 1).await;
        node.balances.caught_up().await.unwrap();
        deposit(&node.accounts, &keys, POISON).await;
        deposit(&node.accounts, &keys, 2).await;
        let cause = "at event accounts/a000#2: panic: a bug in the view";
        let is_failing = async || {
            let failing = node.balances.status().await.failing;
            failing.get(&0).is_some_and(|found| found == cause)
        };
        until_async("the view fails at one event", is_failing).await;
        assert!(node.balances.status().await.lag.appends > 0);
        let problems = app.system(0).health().read();
        assert!(problems[0].to_string().contains(cause), "{problems:?}");
        assert!(app.system(0).health().is_ready());
        assert_eq!(node.rows(10).await, each(&keys, 1), "queries are served");

        let skip = async || {
            act(
                &app,
                "read-model/balances/all",
                "skip-event",
                "accounts/a000#2",
            )
            .await;
        };
        skip().await;
        assert_eq!(node.latest_rows(10).await, each(&keys, 3));
        assert!(node.balances.status().await.is_healthy());

        // A build that cannot finish is an error, and not a shorter list.
        act(&app, "read-model/balances", "rebuild", "").await;
        let error = node.balances.list(None, 10).await.unwrap_err().to_string();
        assert!(error.contains("being built"), "{error}");
        until_async("the view fails again", is_failing).await;
        skip().await;
        assert_eq!(node.latest_rows(10).await, each(&keys, 3));

        app.stop(0).await;
        app.restart_with(0, bank(2)).await.unwrap();
        assert_eq!(app.node(0).rows(10).await, each(&keys, 3 + POISON));
    });
}

#[tokio::test]
async fn rebuild_deletes_the_row_of_a_deletion_that_the_view_missed() {
    let mut app = TestCluster::start(1, bank(1)).await.unwrap();
    let node = app.node(0);
    let keys = keys(2);
    deposit(&node.accounts, &keys, 1).await;
    node.balances.caught_up().await.unwrap();
    // The view fails at this event, so it does not reach the deletion.
    deposit(&node.accounts, &keys[1..], POISON).await;
    node.accounts.delete(&keys[0]).await.unwrap();

    app.stop(0).await;
    app.restart_with(0, bank(2)).await.unwrap();
    let rows = app.node(0).latest_rows(10).await;
    assert_eq!(rows, each(&keys[1..], 1 + POISON));
    app.stop(0).await;
    let store = open_store(&app).await;
    let mut journals = store.journals("$range/");
    journals.retain(|name| name.contains("/view/balances/"));
    assert_eq!(journals.len(), 1, "{journals:?}");
    store.close().await.unwrap();
}

#[tokio::test]
async fn log_is_retained_only_for_current_read_models() {
    let mut app = TestCluster::start(1, bank(1)).await.unwrap();
    for version in [1, 2] {
        app.node(0).balances.caught_up().await.unwrap();
        app.stop(0).await;
        let store = open_store(&app).await;
        let retained = store.followers().into_iter();
        let retained: Vec<_> = retained
            .map(|retained| (retained.follower, retained.bytes_max))
            .collect();
        let name = format!("read-model/balances/{version}");
        assert_eq!(retained, [(name.into(), 1 << 30)]);
        store.close().await.unwrap();
        app.restart_with(0, bank(2)).await.unwrap();
    }
}

#[tokio::test]
async fn view_is_rebuilt_after_a_restore_into_another_store() {
    let mut app = TestCluster::start(1, bank(1)).await.unwrap();
    let keys = keys(3);
    deposit(&app.node(0).accounts, &keys, 4).await;
    app.node(0).balances.caught_up().await.unwrap();
    restore_without(&mut app, "accounts/a000").await;
    assert_eq!(app.node(0).rows(10).await, each(&keys[1..], 4));
    assert_eq!(app.node(0).balances.get("a000").await, Ok(None));
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "meter", version = 1)]
struct Meter;

#[treewarden::entity(
    name = "meters",
    key = u8,
    event = (),
    snapshots = Snapshots::every(2).delete_events()
)]
impl Meter {
    fn apply(&mut self, (): &()) {}

    pub fn tick(&self, cx: &mut Context<Self>) {
        cx.persist(());
    }
}

#[test]
fn view_of_an_entity_that_deletes_events_must_accept_that() {
    simulate_small(async || {
        let build = |app: &mut App| {
            let meters = app.entities::<Meter>()?;
            let count =
                |row: &mut Option<Balance>, _: &u8, (): &()| row.get_or_insert(Balance(0)).0 += 1;
            let options = ReadModelOptions::new("ticks").without_deleted();
            let ticks = app.view(&meters, options.clone(), count)?;
            for (options, expected) in [
                ("other".into(), "deletes its events"),
                ("Other".into(), "invalid read model name"),
                (options, "already has a read model"),
            ] {
                let error = app.view(&meters, options, count).unwrap_err().to_string();
                assert!(error.contains(expected), "{error}");
            }
            Ok((meters, ticks))
        };
        let mut app = TestCluster::start(1, build).await.unwrap();
        for round in 1..=2 {
            let (meters, ticks) = app.node(0);
            ticks.caught_up().await.unwrap();
            for _ in 0..10 {
                meters.of(1).tick().await.unwrap();
            }
            ticks.caught_up().await.unwrap();
            assert_eq!(ticks.get(1).await, Ok(Some(Balance(10 * round))));
            app.stop(0).await;
            app.restart(0).await.unwrap();
        }
    });
}

#[test]
fn view_covers_all_ranges_of_a_cluster_through_failures() {
    simulate(async || {
        let mut cluster = TestCluster::start(3, bank(1)).await.unwrap();
        // The first page is stored in one range, which is asked for more than its share.
        let crowded = (0..).map(|number| format!("0-{number}"));
        let crowded = crowded.filter(|key| ShardId::of(key).get() / 16 == 9);
        let mut keys: Vec<_> = crowded.take(30).chain(keys(60)).collect();
        keys.sort();
        deposit(&cluster.node(0).accounts, &keys, 1).await;
        assert_eq!(cluster.node(1).latest_rows(40).await, each(&keys, 1));
        let is_healthy = async || {
            let status = cluster.node(2).balances.status().await;
            assert_eq!(status.stores, 256);
            status.is_healthy()
        };
        until_async("all ranges respond", is_healthy).await;

        deposit(&cluster.node(0).accounts, &keys, 2).await;
        cluster.kill(2);
        // The page waits for the ranges of the dead node, or fails.
        match cluster.node(0).balances.list(None, 1000).await {
            Ok(page) => assert_eq!(page.rows.len(), keys.len()),
            Err(error) => assert!(matches!(error, ReadModelError::Unavailable(_)), "{error}"),
        }
        cluster.ready().await;
        assert_eq!(cluster.node(0).latest_rows(1000).await, each(&keys, 3));

        let applied = || {
            (0..2)
                .map(|node| cluster.node(node).applied.load(Relaxed))
                .sum::<usize>()
        };
        let before = applied();
        retry(|| cluster.node(0).balances.rebuild()).await;
        until("all ranges are rebuilt", || {
            applied() >= before + 2 * keys.len()
        })
        .await;
        assert_eq!(cluster.node(1).rows(1000).await, each(&keys, 3));
    });
}

#[tokio::test]
async fn unreachable_ranges_are_errors_and_appear_in_the_status() {
    let timeout = Duration::from_millis(100);
    let system = System::new("test");
    let dir = treewarden_test_support::temp_dir();
    let config = AppConfig::new("test").data_dir(dir.path());
    let mut app = App::open(&system, config.call_timeout(timeout))
        .await
        .unwrap();
    let Bank { balances, .. } = bank(1)(&mut app).unwrap();
    let tree = Supervisor::one_for_one("test").child(app.child());
    tree.start(&system).await.unwrap().shutdown().await;

    let is_unavailable = |error| matches!(error, ReadModelError::Unavailable(_));
    assert!(balances.list(None, 10).await.is_err_and(is_unavailable));
    assert!(balances.get("a").await.is_err_and(is_unavailable));
    assert!(balances.caught_up().await.is_err_and(is_unavailable));
    assert!(balances.rebuild().await.is_err_and(is_unavailable));
    let status = balances.status().await;
    assert!(status.unreachable.contains_key(&0) && !status.is_healthy());
}
