//! Many stores share a pool, a set of tables, and their transactions.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::poll;
use treewarden_persistence::storage::{AsyncStorage, Epoch, FileName, Postgres, StorageErrorKind};
use treewarden_persistence::{Expected, NewEvent, Store, conformance};
use treewarden_test_support::{soak, soon, until, until_blocking};

use super::proxy::{Cut, Proxy};
use super::server::Server;
use super::{Session, append, open, payloads};

fn file() -> FileName {
    FileName::new("a").expect("a valid name")
}

/// Returns claimed storages that have an empty file.
async fn prepared(storages: impl Iterator<Item = Postgres>) -> Vec<Postgres> {
    let prepare = async |mut storage: Postgres| {
        storage.claim(Epoch(0)).await.expect("a claim");
        storage.create(&file()).await.expect("a new file");
        storage
    };
    soon(join_all(storages.map(prepare))).await
}

async fn length(storage: &mut Postgres) -> u64 {
    storage.list().await.expect("a list")[0].length
}

fn connections(server: &Server, application: &str) -> usize {
    let count =
        format!("SELECT count(*) FROM pg_stat_activity WHERE application_name = '{application}'");
    server.sql(&count).parse().expect("a number")
}

#[test]
fn named_stores_in_one_schema_conform() {
    let Some(server) = Server::shared() else {
        return;
    };
    let storage = |case| super::in_schema(server, "named").store(format!("it's \"{case}\"/ü"));
    conformance::run(|case| move || storage(case));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_ranges_share_ten_connections_and_three_tables() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let url = server.trusted_url_at(proxy.port);
    let storage = || Postgres::at(&url).schema("ranges");
    let names: Vec<String> = (0..256).map(|range| format!("ranges/{range:03}")).collect();
    // Keeps the pool alive between the starts, so that the proxy sees all of its connections.
    let admin = storage();
    for start in 0..2 {
        let run = async |name: &String| {
            let store = Store::open(storage().store(name)).await.expect("it opens");
            let event = [NewEvent::new("started", 1, name.as_bytes())];
            let appending = store.journal("a").append(Expected::At(start), &event);
            appending.await.expect("an append");
            store
        };
        let stores = join_all(names.iter().map(run)).await;
        assert_eq!(admin.store_names().await.expect("the names"), names);
        assert_eq!(payloads(&stores[17].journal("a"))[0], b"ranges/017");
        let tables = "SELECT count(*) FROM pg_tables WHERE schemaname = 'ranges'";
        assert_eq!(server.sql(tables), "3");
        for closed in join_all(stores.iter().map(Store::close)).await {
            closed.expect("it closes");
        }
    }
    assert!((1..=10).contains(&proxy.connections.load(Relaxed)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_schema_for_each_range_shares_the_pool_and_keeps_its_tables() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let url = server.trusted_url_at(proxy.port);
    // Even the smaller number is more than one batch can address.
    let ranges = soak(36, 256);
    let tables = "SELECT count(*), max(c.oid) FROM pg_class c \
                  WHERE relkind = 'r' AND relnamespace::regnamespace::text ~ '^accounts_'";
    let mut open = Vec::new();
    let mut seen = Vec::new();
    for start in 0..2 {
        let run = async |range: u32| {
            let storage = Postgres::at(&url).schema(&format!("accounts_{range}"));
            let store = Store::open(storage).await.expect("it opens");
            let event = [NewEvent::new("started", 1, b"")];
            let appending = store.journal("a").append(Expected::At(start), &event);
            appending.await.expect("an append");
            store
        };
        open.extend(join_all((0..ranges).map(run)).await);
        seen.push(server.sql(tables));
    }
    assert!(seen[0].starts_with(&format!("{}|", 3 * ranges)), "{seen:?}");
    assert_eq!(seen[0], seen[1]);
    assert!(proxy.connections.load(Relaxed) <= 10);
}

#[tokio::test]
async fn a_writer_ignores_file_ids_from_before_its_claim() {
    let Some(server) = Server::shared() else {
        return;
    };
    let storage = || super::in_schema(server, "replaced");
    let mut first = prepared([storage()].into_iter()).await.remove(0);
    let mut second = storage();
    assert_eq!(length(&mut second).await, 0);
    first.remove(&file()).await.expect("a removal");
    first.create(&file()).await.expect("a new file");
    second.claim(Epoch(0)).await.expect("a claim");
    second.append(&file(), 0, b"x").await.expect("an append");
    assert_eq!(length(&mut first).await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_opens_share_round_trips() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    proxy.latency_ms.store(10, Relaxed);
    let storage = |range: u16| {
        let storage = Postgres::at(server.trusted_url_at(proxy.port)).max_connections(1);
        storage.schema("opened").store(range.to_string())
    };
    for start in ["first", "second"] {
        let stores = join_all((0..256).map(|range| Store::open(storage(range)))).await;
        let round_trips = proxy.requests.load(Relaxed);
        println!("{round_trips} round trips for the {start} start");
        // A single store needs more than ten.
        assert!(round_trips < 2 * 256, "{round_trips} round trips");
        let stores: Vec<Store> = stores
            .into_iter()
            .map(|store| store.expect("it opens"))
            .collect();
        join_all(stores.iter().map(Store::close)).await;
        proxy.requests.store(0, Relaxed);
    }
    assert!(proxy.connections.load(Relaxed) <= 2, "one for each start");
}

#[tokio::test]
async fn appends_of_many_stores_and_schemas_commit_together_and_once() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let storage = |number: usize| {
        let storage = Postgres::at(server.trusted_url_at(proxy.port)).max_connections(1);
        let schema = format!("together_{}", number % 2);
        storage.schema(&schema).store(number.to_string())
    };
    let mut storages = prepared((0..100).map(storage)).await;
    let file = file();
    for (offset, cut) in (0..).zip([None, Some(Cut::Before), Some(Cut::After)]) {
        proxy.is_paused.store(true, Relaxed);
        let appends = storages
            .iter_mut()
            .map(|storage| storage.append(&file, offset, b"x"));
        let mut appends: Vec<_> = appends.collect();
        for append in &mut appends {
            assert!(poll!(append).is_pending());
        }
        if let Some(cut) = cut {
            proxy.cut(cut);
            proxy.cut(cut);
        }
        proxy.is_paused.store(false, Relaxed);
        for appended in soon(join_all(appends)).await {
            appended.expect("an append");
        }
    }
    assert_eq!(proxy.broken.load(Relaxed), 4);
    let chunks = "(SELECT xmin::text, at FROM together_0.chunk \
                  UNION ALL SELECT xmin::text, at FROM together_1.chunk) chunks";
    assert_eq!(server.sql(&format!("SELECT count(*) FROM {chunks}")), "300");
    let transactions = format!("SELECT count(DISTINCT xmin) FROM {chunks} WHERE at = 0");
    let transactions: u32 = server.sql(&transactions).parse().expect("a number");
    assert!(transactions <= 5, "{transactions} transactions");
}

#[tokio::test]
async fn a_fenced_failing_or_locked_store_does_not_affect_its_batch() {
    let Some(server) = Server::shared() else {
        return;
    };
    let storage = |(schema, name): (&str, &str)| {
        let storage = Postgres::at(server.url()).max_connections(1);
        storage.schema(schema).store(name)
    };
    let names = ["good", "fenced", "full", "also good", "locked row"];
    let names = names.map(|name| ("mixed", name)).into_iter();
    let mut storages = prepared(names.chain([("mixed_locked", "")]).map(storage)).await;
    let mut successor = storage(("mixed", "fenced"));
    successor.claim(Epoch(0)).await.expect("a claim");
    server.sql(
        "CREATE FUNCTION mixed.no_room() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
             IF NEW.bytes = 'F' THEN RAISE 'no space' USING ERRCODE = 'disk_full'; END IF;
             RETURN NEW;
         END $$;
         CREATE TRIGGER no_room BEFORE INSERT ON mixed.chunk
         FOR EACH ROW EXECUTE FUNCTION mixed.no_room()",
    );
    let locks =
        "SELECT FROM mixed.log WHERE name = 'locked row' FOR UPDATE; LOCK mixed_locked.chunk";
    let session = Session::holding(server, &server.url(), locks);

    let file = file();
    let payloads = [b"a", b"b", b"F", b"c", b"d", b"e"];
    let appends = storages.iter_mut().zip(payloads);
    let mut appends: Vec<_> = appends
        .map(|(storage, bytes)| storage.append(&file, 0, bytes))
        .collect();
    for append in &mut appends[4..] {
        assert!(poll!(append).is_pending());
    }
    let mut locked = appends.split_off(4);
    let results = soon(join_all(appends)).await;
    let errors = results
        .into_iter()
        .map(|result| result.err().map(|error| error.kind));
    let fenced = StorageErrorKind::Fenced;
    let full = StorageErrorKind::Full;
    assert_eq!(
        errors.collect::<Vec<_>>(),
        [None, Some(fenced), Some(full), None]
    );
    for append in &mut locked {
        assert!(poll!(append).is_pending());
    }

    drop(session);
    for appended in soon(join_all(locked)).await {
        appended.expect("it has waited for the lock");
    }
    let lengths = join_all(storages.iter_mut().map(length)).await;
    assert_eq!(lengths, [1, 0, 0, 1, 1, 1]);
}

#[tokio::test]
async fn nodes_that_claim_the_same_stores_in_opposite_orders_all_finish() {
    let Some(server) = Server::shared() else {
        return;
    };
    let node = async |node: &str, names: Vec<u32>| {
        // Another URL gives another pool, as in another process.
        let url = format!("{}&application_name={node}", server.url());
        let claim = async |name: u32| {
            let mut storage = Postgres::at(&url).schema("raced").store(name.to_string());
            storage.claim(Epoch(0)).await.expect("a claim").0
        };
        join_all(names.into_iter().map(claim)).await
    };
    for round in 0..3 {
        let up = (0..50).collect();
        let down = (0..50).rev().collect();
        let (up, down) = soon(async { tokio::join!(node("up", up), node("down", down)) }).await;
        for (up, down) in up.into_iter().zip(down.into_iter().rev()) {
            assert_eq!((up.min(down), up.max(down)), (2 * round + 1, 2 * round + 2));
        }
    }
}

#[tokio::test]
async fn a_cancelled_claim_does_not_fence_the_next_one() {
    let Some(server) = Server::shared() else {
        return;
    };
    let storage = || super::in_schema(server, "cancelled");
    let _first = prepared([storage()].into_iter()).await;
    let session = Session::holding(server, &server.url(), "LOCK cancelled.log");
    // The claim is retried with growing pauses, so a later claim would overtake it.
    let mut cancelled = storage();
    let waited = tokio::time::timeout(Duration::from_secs(1), cancelled.claim(Epoch(0))).await;
    assert!(waited.is_err(), "{waited:?}");
    drop(cancelled);
    let retrying = "SELECT count(*) FROM pg_locks WHERE relation = 'cancelled.log'::regclass \
                    AND NOT granted";
    until("a pause between two attempts", || {
        server.sql(retrying) == "0"
    })
    .await;
    drop(session);
    let mut next = storage();
    assert_eq!(soon(next.claim(Epoch(0))).await.expect("a claim"), Epoch(3));
    next.append(&file(), 0, b"x").await.expect("an append");
}

#[test]
fn idle_connections_are_closed_and_opened_again() {
    let Some(server) = Server::shared() else {
        return;
    };
    let url = format!("{}&application_name=idle", server.url());
    let storage = Postgres::at(url).schema("idle");
    let store = open(storage.idle_timeout(Duration::from_millis(100)));
    until_blocking("no connection", || connections(server, "idle") == 0);
    append(&store.journal("a"), Expected::At(0), b"one").expect("an append");
}

#[test]
fn a_role_with_only_data_privileges_uses_the_published_schema() {
    let Some(server) = Server::shared() else {
        return;
    };
    server.sql("CREATE ROLE \"data-only\" LOGIN");
    server.sql(&Postgres::schema_sql("by_dba", Some("data-only")).expect("valid names"));
    // The functions do not depend on the name of their schema.
    server.sql("ALTER SCHEMA by_dba RENAME TO granted");
    let url = server.url().replace("app@", "data-only@");
    let storage = || Postgres::at(&url).schema("granted").file_length(64 << 10);
    assert_eq!(
        storage().store_names_blocking().expect("the names"),
        [""; 0]
    );
    conformance::run(|case| move || storage().store(case.to_string()));
    let missing = storage().schema("not_granted").store_names_blocking();
    assert_eq!(
        missing.expect_err("no tables").kind,
        StorageErrorKind::NotFound
    );
}
