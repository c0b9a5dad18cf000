//! `Context::bulk` and `bulk_delete`.

use futures_util::future::try_join_all;
use treewarden_test_support::temp_dir;

use super::*;
use crate::app::fixtures::bank::{back_up, from};

async fn create(office: &Office, keys: impl IntoIterator<Item = impl ToString>, total: u64) {
    let calls = keys
        .into_iter()
        .map(|key| office.items.of(key.to_string()).set(total).into_future());
    try_join_all(calls).await.unwrap();
}

async fn totals(office: &Office) -> Vec<u64> {
    let keys = office.items.keys(None, 1000).await.unwrap().keys;
    try_join_all(
        keys.iter()
            .map(|key| office.items.of(key).total().into_future()),
    )
    .await
    .unwrap()
}

#[test]
fn bulk_counts_each_entity_and_creates_none() {
    simulate_small(async || {
        let (app, office, desk) = start(1).await;
        for (key, total) in [("a", 13), ("b", 7), ("c", 1), ("d", 1), ("e", 1)] {
            create(&office, [key], total).await;
        }
        desk.raise(Selection::all()).await.unwrap();
        sleep(SECOND / 5).await;
        office.items.delete("e").await.unwrap();
        sleep(10 * SECOND).await;
        let list = operate(&app, "activity/visit", "list", "").await;
        assert!(
            list.contains("2 handled, 1 declined, 1 skipped, 0 discarded, 1 pending"),
            "{list}"
        );
        discard_stuck(&app).await;
        assert_eq!(notes(&desk, 1).await, ["Ok([2, 1, 1, 1])"]);
        assert_eq!(totals(&office).await, [13, 7, 101, 101]);
    });
}

#[test]
fn bulk_deletes_exactly_the_keys_with_a_prefix() {
    simulate_small(async || {
        let (_app, office, desk) = start(1).await;
        create(&office, ["a", "a.z", "a/", "a/1", "a/2", "a0", "b/1"], 1).await;
        desk.erase(Selection::prefix("a/")).await.unwrap();
        assert_eq!(notes(&desk, 1).await, ["Ok([3, 0, 0, 0])"]);
        assert_eq!(
            office.items.keys(None, 10).await.unwrap().keys,
            ["a", "a.z", "a0", "b/1"]
        );
    });
}

#[test]
fn entity_with_two_index_keys_that_move_ahead_is_visited_once() {
    simulate_small(async || {
        let (_app, office, desk) = start(1).await;
        create(&office, ["a", "c"], 20).await;
        create(&office, ["b"], 1).await;
        desk.raise(office.by_total.range(10..).into())
            .await
            .unwrap();
        assert_eq!(notes(&desk, 1).await, ["Ok([2, 0, 0, 0])"]);
        assert_eq!(totals(&office).await, [120, 1, 120]);
    });
}

#[test]
fn bulk_obeys_its_rate_a_pause_and_a_cancellation() {
    simulate_small(async || {
        let (_app, office, desk) = start(1).await;
        create(&office, 0..80, 0).await;
        let visited = async || totals(&office).await.iter().sum::<u64>() / 100;
        desk.raise(Selection::all()).await.unwrap();
        sleep(2 * SECOND).await;
        let paused = Deliveries::to_activity("visit");
        office.admin.pause(&paused).await.unwrap();
        sleep(20 * SECOND).await;
        assert!((15..=22).contains(&visited().await));
        office.admin.resume(&paused).await.unwrap();
        sleep(4 * SECOND).await;
        desk.cancel("visit".into()).await.unwrap();
        assert!(notes(&desk, 1).await[0].contains("cancelled"));
        sleep(20 * SECOND).await;
        assert!((30..=64).contains(&visited().await));
    });
}

#[test]
fn bulk_and_requests_take_effect_once_under_random_faults() {
    for nodes in [1, 3] {
        simulate_small(async || {
            let (mut cluster, office, desk) = start(nodes).await;
            create(&office, 0..100, 0).await;
            desk.raise(Selection::all()).await.unwrap();
            office.desks.of(2).ask_all(100).await.unwrap();
            cluster.random_faults(15 * SECOND).await;
            let office = cluster.node(0);
            assert_eq!(notes(&office.desks.of(1), 1).await, ["Ok([100, 0, 0, 0])"]);
            assert_eq!(notes(&office.desks.of(2), 1).await.len(), 1);
            let mut totals = totals(office).await;
            totals.sort_unstable();
            assert_eq!(
                totals,
                (1..=100).map(|number| 100 * number).collect::<Vec<_>>()
            );
        });
    }
}

#[test]
fn bulk_continues_after_a_restore_into_a_cluster_and_a_rolling_restart() {
    simulate_small(async || {
        let dir = temp_dir();
        let path = dir.path().to_owned();
        let builder = TestClusterBuilder::new(1).configure(move |config| config.backup_dir(&path));
        let app = builder.start(build).await.unwrap();
        create(app.node(0), 0..80, 0).await;
        app.node(0)
            .desks
            .of(1)
            .raise(Selection::all())
            .await
            .unwrap();
        sleep(SECOND).await;
        back_up(app.system(0)).await;
        drop(app);

        let restore = from(dir.path());
        let builder = TestClusterBuilder::new(3)
            .configure(move |config| restore(config).database_url("postgres://db"));
        let mut cluster = builder.start(build).await.unwrap();
        assert!(totals(cluster.node(0)).await.contains(&0));
        cluster.rolling_restart().await.unwrap();
        assert_eq!(
            notes(&cluster.node(0).desks.of(1), 1).await,
            ["Ok([80, 0, 0, 0])"]
        );
        assert_eq!(totals(cluster.node(0)).await, [100; 80]);
    });
}

#[test]
fn entity_that_has_left_the_index_range_at_its_turn_is_skipped() {
    for (nodes, deletes) in [(1, true), (1, false), (3, true)] {
        simulate_small(async || {
            let (_app, office, desk) = start(nodes).await;
            create(&office, 10..40, 1).await;
            // This renewal commits immediately before the operation's command, so no view has it.
            let paused = Deliveries::to_entity::<Item>("10");
            office.admin.pause(&paused).await.unwrap();
            desk.set_and_ask("10", 500).await.unwrap();
            let expired = office.by_total.range(..50).into();
            if deletes {
                desk.erase(expired).await.unwrap();
            } else {
                desk.raise(expired).await.unwrap();
            }
            sleep(SECOND).await;
            create(&office, [39], 600).await;
            sleep(10 * SECOND).await;
            office.admin.resume(&paused).await.unwrap();
            assert_eq!(notes(&desk, 2).await[1], "Ok([28, 0, 2, 0])");
            let mut totals = totals(&office).await;
            totals.retain(|total| deletes || *total != 101);
            assert_eq!(totals, [501, 600]);
        });
    }
}

#[test]
fn index_range_can_have_very_long_bounds() {
    simulate_small(async || {
        let build = |app: &mut App| -> Result<_, Failure> {
            let items = app.entities::<Item>()?;
            let view = app.view(&items, "items", |row, _, item: &Item| {
                *row = Some(item.clone())
            })?;
            let by_text = app.index_many(&view, "text", |item| ["x".repeat(item.0 as usize)])?;
            app.bulk("visit", 10)?;
            Ok((items, app.entities::<Desk>()?, by_text))
        };
        let app = TestCluster::start(1, build).await.unwrap();
        let (items, desks, by_text) = app.node(0);
        items.of("short").set(1).await.unwrap();
        items.of("long").set(40_000).await.unwrap();
        let long = by_text.find(&"x".repeat(40_000));
        desks.of(1).erase(long.into()).await.unwrap();
        assert_eq!(notes(&desks.of(1), 1).await, ["Ok([1, 0, 0, 0])"]);
        assert_eq!(items.keys(None, 10).await.unwrap().keys, ["short"]);
    });
}

/// Another release of the items, whose keys are numbers.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "item", version = 1)]
struct Folder(u64);

#[treewarden::entity(name = "items", key = u64)]
impl Folder {
    pub fn open(&mut self) {
        self.0 += 1;
    }

    pub fn close(&self, cx: &mut Context<Self>) {
        cx.delete();
    }

    pub fn erase(&self, cx: &mut Context<Self>, folders: Selection<Folder>) {
        cx.bulk_delete("visit", folders, FolderClient::visited);
    }

    pub fn close_all(&self, cx: &mut Context<Self>) {
        let folders = Selection::<Folder>::all();
        cx.bulk(
            "visit",
            folders,
            |folder| folder.close(),
            FolderClient::visited,
        );
    }

    pub fn visited(&mut self, outcome: Outcome<BulkCounts>) {
        self.0 = outcome.into_result().unwrap().handled;
    }
}

fn folders(app: &mut App) -> Result<Entities<Folder>, Failure> {
    app.bulk("visit", 10)?;
    Ok(app.entities()?)
}

#[test]
fn bulk_that_deletes_its_own_entity_finishes() {
    for (nodes, runs_handler) in [(1, false), (1, true), (3, false)] {
        simulate_small(async || {
            let mut app = TestCluster::start(nodes, folders).await.unwrap();
            for key in 10..60_u64 {
                app.node(0).of(key).open().await.unwrap();
            }
            let owner = app.node(0).of(15_u64);
            if runs_handler {
                owner.close_all().await.unwrap();
            } else {
                owner.erase(Selection::all()).await.unwrap();
            }
            sleep(2 * SECOND).await;
            app.kill(0);
            app.restart(0).await.unwrap();
            app.ready().await;
            sleep(40 * SECOND).await;
            assert_eq!(app.node(0).keys(None, 100).await.unwrap().keys, [""; 0]);
            let families = app.system(0).metrics().read();
            let pending = families
                .iter()
                .find(|family| family.name == "app_queue_pending");
            assert!(
                pending
                    .unwrap()
                    .samples
                    .iter()
                    .all(|sample| sample.value == 0.0)
            );
        });
    }
}

#[test]
fn entity_whose_key_no_longer_parses_is_deleted_with_its_row() {
    simulate_small(async || {
        let first = |app: &mut App| -> Result<_, Failure> {
            let items = app.entities::<Item>()?;
            let view = app.view(&items, "items", |row, _, item: &Item| {
                *row = Some(item.clone())
            })?;
            Ok((Some((items, view)), None))
        };
        let second = |app: &mut App| -> Result<_, Failure> {
            let folders = folders(app)?;
            let view = app.view(&folders, "items", |row, _, folder: &Folder| {
                *row = Some(Item(folder.0))
            })?;
            Ok((None, Some((folders, view))))
        };
        let mut app = TestCluster::start(1, first).await.unwrap();
        let (items, view) = app.node(0).0.clone().unwrap();
        for key in ["old/1", "old/2", "other"] {
            items.of(key).set(1).await.unwrap();
        }
        view.caught_up().await.unwrap();
        app.stop(0).await;
        app.restart_with(0, second).await.unwrap();

        let (folders, view) = app.node(0).1.clone().unwrap();
        let owner = folders.of(1_u64);
        owner.erase(Selection::prefix("old/")).await.unwrap();
        let actions = app.system(0).actions().all();
        let delete = actions
            .iter()
            .find(|action| action.path.ends_with("items") && action.verb == "delete");
        let order = ActionOrder::by("test").value("other");
        delete.unwrap().act(order).await.unwrap();
        sleep(5 * SECOND).await;
        assert_eq!(folders.keys(None, 10).await.unwrap().keys, ["1"]);
        view.caught_up().await.unwrap();
        let rows = view.list(None, 10).await.unwrap().rows;
        let rows: Vec<_> = rows.iter().map(|(key, row)| (*key, row.0)).collect();
        assert_eq!(rows, [(1, 2)]);
    });
}

#[test]
fn operator_deletes_an_earlier_key_whose_state_is_damaged() {
    simulate_small(async || {
        let first = |app: &mut App| Ok((Some(app.entities::<Item>()?), None));
        let builder = TestClusterBuilder::new(1);
        let builder = builder.configure(|config| config.database_url("postgres://db"));
        let mut app = builder.start(first).await.unwrap();
        let items = app.node(0).0.clone().unwrap();
        create_numbered(&items, "", 7..8).await;
        for key in ["old", "7"] {
            items.of(key).set(1).await.unwrap();
        }
        app.stop(0).await;
        let database = app.database().unwrap();
        database.damage(|rows| rows.flip("items/old", 1..=1));
        let second = |app: &mut App| Ok((None, Some(folders(app)?)));
        app.restart_with(0, second).await.unwrap();
        let actions = app.system(0).actions().all();
        let mut deletions = actions.iter().filter(|action| action.verb == "delete");
        let delete = deletions.find(|action| action.path.ends_with("items"));
        for (key, exists) in [("old", true), ("0007", true), ("ol", false)] {
            let deleted = delete.unwrap().act(ActionOrder::by("test").value(key));
            let deleted = deleted.await;
            assert_eq!(deleted.is_ok(), exists, "{key}: {deleted:?}");
        }
        let folders = app.node(0).1.as_ref().unwrap();
        assert_eq!(folders.keys(None, 10).await.unwrap().keys, ["7"]);
    });
}

/// Starts an app whose items have no view.
async fn start_with(
    builder: TestClusterBuilder,
    register: fn(&mut App) -> Result<(), treewarden::app::AppError>,
) -> TestCluster<(Entities<Item>, Entities<Desk>)> {
    let build = move |app: &mut App| -> Result<_, Failure> {
        register(app)?;
        Ok((app.entities()?, app.entities()?))
    };
    builder.start(build).await.unwrap()
}

async fn create_numbered(items: &Entities<Item>, prefix: &str, numbers: std::ops::Range<u32>) {
    let keys: Vec<_> = numbers
        .map(|number| format!("{prefix}{number:04}"))
        .collect();
    for keys in keys.chunks(100) {
        let calls = keys.iter().map(|key| items.of(key).set(0).into_future());
        try_join_all(calls).await.unwrap();
    }
}

#[test]
fn bulk_omits_entities_that_arrive_ahead_of_it_also_after_a_restart() {
    for (nodes, has_database) in [(1, false), (3, true)] {
        simulate_small(async || {
            let mut builder = TestClusterBuilder::new(nodes);
            if has_database {
                builder = builder.configure(|config| config.database_url("postgres://db"));
            }
            let mut app = start_with(builder, |app| app.bulk("visit", 400)).await;
            let (items, desks) = app.node(0);
            create_numbered(items, "acme/", 0..1010).await;
            create_numbered(items, "zeta/", 0..1).await;
            desks.of(1).raise(Selection::all()).await.unwrap();
            sleep(SECOND).await;
            create_numbered(items, "acme/", 1010..1030).await;
            create_numbered(items, "zeta/", 1..20).await;
            let owner = app.owner(1).unwrap_or(0);
            app.stop(owner).await;
            app.restart(owner).await.unwrap();
            app.ready().await;
            let desk = app.node(0).1.of(1);
            assert_eq!(notes(&desk, 1).await, ["Ok([1011, 0, 0, 0])"]);
        });
    }
}

#[test]
fn operations_that_wait_for_a_failing_entity_do_not_hold_up_others() {
    simulate_small(async || {
        let (_app, office, desk) = start(1).await;
        create(&office, ["acme/1"], 13).await;
        create(&office, ["zeta/1"], 0).await;
        for _ in 0..70 {
            desk.raise(Selection::prefix("acme/")).await.unwrap();
        }
        desk.raise(Selection::prefix("zeta/")).await.unwrap();
        sleep(5 * SECOND).await;
        assert_eq!(desk.notes().await.unwrap(), ["Ok([1, 0, 0, 0])"]);
        create(&office, ["acme/1"], 100).await;
        assert_eq!(notes(&desk, 71).await, ["Ok([1, 0, 0, 0])"; 71]);
    });
}

#[test]
fn operations_take_turns_at_a_shared_rate_and_otherwise_have_their_own() {
    let shared: fn(&mut App) -> _ = |app| app.bulk_shared("visit", 10);
    let own: fn(&mut App) -> _ = |app| app.bulk("visit", 10);
    for (register, expected) in [(shared, 4..=6), (own, 18..=21)] {
        simulate_small(async || {
            let app = start_with(TestClusterBuilder::new(1), register).await;
            let (items, desks) = app.node(0);
            for tenant in 0..4 {
                create_numbered(items, &format!("{tenant}/"), 0..30).await;
            }
            for tenant in 0..4_u64 {
                let selection = Selection::prefix(format!("{tenant}/"));
                desks.of(tenant).raise(selection).await.unwrap();
            }
            sleep(2 * SECOND).await;
            let keys = items.keys(None, 1000).await.unwrap().keys;
            let totals = keys.iter().map(|key| items.of(key).total().into_future());
            for totals in try_join_all(totals).await.unwrap().chunks(30) {
                let visited = totals.iter().sum::<u64>() / 100;
                assert!(expected.contains(&visited), "{visited}");
            }
            assert_eq!(notes(&desks.of(0), 1).await, ["Ok([30, 0, 0, 0])"]);
        });
    }
}
