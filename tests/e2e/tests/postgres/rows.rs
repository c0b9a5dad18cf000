//! The row engine on a real server.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures_util::future::join_all;
use treewarden_persistence::backup::StoreFiles;
use treewarden_persistence::follow::{Cursor, Follow};
use treewarden_persistence::rows::ConvertError;
use treewarden_persistence::storage::{Postgres, PostgresService, StorageErrorKind};
use treewarden_persistence::{AppendError, Expected, NewEvent, OpenError, ReadError, Store};
use treewarden_test_support::{temp_dir, until};

use super::proxy::{Cut, Proxy};
use super::row_fixture::{backups, check_backup_of_an_earlier_cut, model, options, put_all};
use super::server::Server;
use super::{Session, append, open, payloads};

/// One process of an app.
pub(super) struct Process {
    url: String,
    schema: &'static str,
    service: PostgresService,
}

impl Process {
    pub(super) fn new(url: String, schema: &'static str) -> Self {
        let service =
            PostgresService::new(&Postgres::at(&url).schema(schema), "shop", None).unwrap();
        Self {
            url,
            schema,
            service,
        }
    }

    pub(super) fn storage(&self, starts_with_rows: bool) -> Postgres {
        let storage = Postgres::at(&self.url)
            .schema(self.schema)
            .file_length(64 << 10);
        self.service
            .attach_with_rows(storage, options(starts_with_rows))
    }

    fn open(&self) -> Store {
        open(self.storage(true))
    }
}

#[tokio::test]
async fn new_and_converted_rows_follow_the_model_and_leave_no_garbage() {
    let Some(server) = Server::shared() else {
        return;
    };
    for (seed, schema) in (1..).zip(["rows_model", "rows_converted"]) {
        let process = Process::new(server.url(), schema);
        let values = model::run(seed, &|| Box::new(process.storage(seed == 1))).await;
        let counts = format!(
            "SET search_path = {schema}; SELECT count(*), (SELECT count(*) FROM chunk),
             (SELECT count(erased) FROM store_journal WHERE number >= 0) FROM store_entry WHERE type = 'noted'"
        );
        assert_eq!(server.sql(&counts), format!("{values}|0|0"));
    }
}

#[tokio::test]
async fn backup_has_the_content_of_its_cut() {
    let Some(server) = Server::shared() else {
        return;
    };
    check_backup_of_an_earlier_cut(&Process::new(server.url(), "rows_cut").open()).await;
}

#[tokio::test]
async fn reads_fetch_little_more_than_their_data_and_a_takeover_almost_nothing() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let url = server.trusted_url_at(proxy.port);
    let dir = temp_dir();
    let check = |what: &str, bytes_max: u64, round_trips_max: u64| {
        let counts = (
            proxy.fetched.swap(0, Relaxed),
            proxy.requests.swap(0, Relaxed),
        );
        println!("{what}: {counts:?}");
        assert!(
            counts.0 <= bytes_max && counts.1 <= round_trips_max,
            "{what}: {counts:?}"
        );
    };
    let previous = Process::new(server.url(), "rows_traffic").open();
    for _ in 0..20 {
        let event = [NewEvent::new("booked", 1, &[7; 1000])];
        let journals = (0..200).map(|key| previous.journal(key.to_string()));
        let all = journals.fold(previous.transaction(), |all, journal| {
            all.append(&journal, Expected::Any, &event)
        });
        all.commit().await.unwrap();
    }

    let storage = Process::new(url, "rows_traffic").storage(true);
    let store = treewarden_persistence::StoreOptions::new()
        .scrub_rate(0)
        .open(storage)
        .await
        .unwrap();
    check("a takeover of 4 MB", 10_000, 40);
    for key in 0..20 {
        assert_eq!(payloads(&store.journal(key.to_string())).len(), 20);
    }
    check("replays of 400 kB", 520_000, 50);
    let mut follower = Follow::all().open(&store, Cursor::start()).unwrap();
    let mut events = 0;
    while events < 4000 {
        events += follower.page().await.unwrap().len();
    }
    check("a new follower of 4 MB", 5_200_000, 30);
    assert_eq!(
        backups(&store, dir.path()).take().await.unwrap().events,
        4000
    );
    check("a backup of 4 MB", 5_200_000, 40);
}

#[tokio::test]
async fn stores_share_the_round_trips_of_loads_and_commits() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let process = Process::new(server.trusted_url_at(proxy.port), "rows_sharing");
    let stores = join_all(
        (0..64).map(|range| Store::open(process.storage(true).store(format!("ranges/{range}")))),
    )
    .await;
    let stores: Vec<_> = stores.into_iter().map(Result::unwrap).collect();
    proxy.latency_ms.store(200, Relaxed);
    proxy.requests.store(0, Relaxed);
    join_all(
        (1..)
            .zip(&stores)
            .map(|(keys, store)| put_all(store, keys, keys)),
    )
    .await;
    assert!(proxy.requests.load(Relaxed) < 64);
    proxy.latency_ms.store(0, Relaxed);
    let states = join_all(
        stores
            .iter()
            .map(|store| store.states(vec!["key/0".into()])),
    )
    .await;
    assert!(
        states
            .into_iter()
            .map(|state| state.unwrap()[0].take().unwrap().payload.len())
            .eq(1..=64)
    );
}

#[test]
fn commit_whose_connection_breaks_is_written_once() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let journal = Process::new(server.trusted_url_at(proxy.port), "rows_cuts")
        .open()
        .journal("a");
    for (last, cut) in (0..).zip([Cut::After, Cut::Before, Cut::After]) {
        proxy.cut(cut);
        append(&journal, Expected::At(last), &[last as u8]).unwrap();
    }
    assert_eq!(proxy.broken.load(Relaxed), 3);
    assert_eq!(payloads(&journal), [[0], [1], [2]]);
}

#[tokio::test]
async fn previous_owner_can_neither_write_nor_read() {
    let Some(server) = Server::shared() else {
        return;
    };
    let start = || Process::new(server.url(), "rows_fenced").open();
    let reader = start();
    let journal = start().journal("a");
    append(&journal, Expected::At(0), b"kept").unwrap();
    let owner = start();
    assert!(matches!(
        append(&journal, Expected::At(1), b"late"),
        Err(AppendError::Fenced(_))
    ));
    assert!(reader.journal("a").load().await.is_err() && reader.has_failed());
    assert_eq!(payloads(&owner.journal("a")), [b"kept"]);
}

#[tokio::test]
async fn replaced_process_never_takes_its_store_back() {
    let Some(server) = Server::shared() else {
        return;
    };
    let process = || Process::new(server.url(), "replaced");
    let old = process();
    let new = process();
    // The conversion ends this opening, so the old process opens the store again.
    let converted = open(old.storage(false));
    converted.convert_to_rows().await.unwrap();
    old.open().close().await.unwrap();
    let successor = new.open();
    let refused = Store::open(old.storage(true)).await.map(drop);
    assert!(
        matches!(&refused, Err(OpenError::Storage(it)) if it.kind == StorageErrorKind::Fenced),
        "{refused:?}"
    );
    append(&successor.journal("a"), Expected::At(0), b"").unwrap();
}

#[tokio::test]
async fn idle_store_notices_that_a_disk_snapshot_lacks_its_rows() {
    let Some(server) = Server::start() else {
        return;
    };
    let process = Process::new(server.url(), "shop");
    let store = process.open();
    append(&store.journal("a"), Expected::At(0), b"kept").unwrap();
    server.take_copy();
    append(&store.journal("a"), Expected::At(1), b"lost").unwrap();
    server.revert_to_copy();
    treewarden_test_support::until_async("a check", async || process.service.check().await.is_ok())
        .await;
    assert!(store.has_failed() && process.service.status().rollbacks == 1);
    let reopened = process.open();
    assert_eq!(payloads(&reopened.journal("a")), [b"kept"]);
    assert_ne!(reopened.history(), store.history());
}

#[tokio::test]
async fn changed_or_missing_rows_are_errors() {
    let Some(server) = Server::shared() else {
        return;
    };
    let process = Process::new(server.url(), "rows_damaged");
    let sql = |text: &str| server.sql(&format!("SET search_path = rows_damaged; {text}"));
    let store = process.open();
    for payload in ["changed", "removed", "kept"] {
        append(&store.journal("a"), Expected::Any, payload.as_bytes()).unwrap();
    }
    sql(
        "UPDATE store_entry SET payload = 'other' WHERE sequence = 1; DELETE FROM store_entry WHERE sequence = 2",
    );
    assert!(matches!(
        store.journal("a").replay(1..).next().await,
        Err(ReadError::Damaged(_))
    ));
    assert!(matches!(
        store.journal("a").replay(2..).next().await,
        Err(ReadError::Missing { .. })
    ));
    assert_eq!(store.stats().damaged_files, 1);
    sql("DELETE FROM store_entry");
    let error = backups(&store, temp_dir().path())
        .take()
        .await
        .unwrap_err()
        .to_string();
    assert!(error.contains("is missing"), "{error}");
    Follow::all()
        .open(&store, Cursor::start())
        .unwrap()
        .page()
        .await
        .unwrap_err();
    sql("DELETE FROM store_journal");
    store.journal("inactive").load().await.unwrap_err();
    for table in ["store_journal", "store_head", "file"] {
        sql(&format!("TRUNCATE {table}"));
        let error = Store::open(process.storage(true))
            .await
            .unwrap_err()
            .to_string();
        assert!(error.contains("missing"), "{table}: {error}");
    }
}

#[tokio::test]
async fn readers_of_logs_refuse_a_store_with_rows() {
    let Some(server) = Server::shared() else {
        return;
    };
    let store = Process::new(server.url(), "rows_refused").open();
    let plain = || Postgres::at(server.url()).schema("rows_refused");
    assert!(
        Store::open(plain())
            .await
            .unwrap_err()
            .to_string()
            .contains("in rows")
    );
    assert!(
        StoreFiles::on(plain())
            .view()
            .unwrap_err()
            .to_string()
            .contains("in rows")
    );
    // Earlier releases read this before they claim a store, and accept only 1 and 2.
    assert_eq!(server.sql("SELECT format FROM rows_refused.store"), "3");
    put_all(&store, 1, 1).await;
    put_all(&open(plain().store("unrelated")), 1, 1).await;
}

#[tokio::test]
async fn conversion_keeps_the_log_unless_the_rows_are_equal() {
    let Some(server) = Server::shared() else {
        return;
    };
    server.sql(&Postgres::schema_sql("rows_verified", None).unwrap());
    let sql = |text: &str| server.sql(&format!("SET search_path = rows_verified; {text}"));
    let process = Process::new(server.url(), "rows_verified");
    let store = open(process.storage(false));
    for payload in ["first", "second", "third"] {
        append(&store.journal("a"), Expected::Any, payload.as_bytes()).unwrap();
    }
    sql("CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
         CREATE TRIGGER skip BEFORE INSERT ON store_entry FOR EACH ROW WHEN (NEW.sequence = 2) EXECUTE FUNCTION skip()");
    assert!(matches!(
        store.convert_to_rows().await,
        Err(ConvertError::Rejected(_))
    ));
    assert_eq!(
        sql("SELECT format, (SELECT count(*) FROM store_entry) FROM store"),
        "2|0"
    );
    append(&store.journal("a"), Expected::At(3), b"fourth").unwrap();

    sql("DROP FUNCTION skip CASCADE");
    store.convert_to_rows().await.unwrap();
    assert_eq!(payloads(&process.open().journal("a")).len(), 4);
}

#[tokio::test]
async fn role_that_may_not_create_tables_converts_after_the_upgrade_script() {
    let Some(server) = Server::shared() else {
        return;
    };
    open(
        Postgres::at(server.url())
            .schema("rows_granted")
            .store("unrelated"),
    );
    server.sql(
        "CREATE ROLE rows_user LOGIN; GRANT USAGE ON SCHEMA rows_granted TO rows_user;
         GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA rows_granted TO rows_user",
    );
    let process = Process::new(server.url().replace("app@", "rows_user@"), "rows_granted");
    let store = process.open();
    put_all(&store, 3, 1).await;
    let error = store.convert_to_rows().await.unwrap_err().to_string();
    assert!(error.contains("store schema --upgrade"), "{error}");

    server.sql(&Postgres::upgrade_sql("rows_granted", None).unwrap());
    store.convert_to_rows().await.unwrap();
    let store = process.open();
    put_all(&store, 3, 1).await;
    store.purge(Duration::ZERO).await.unwrap();
    assert_eq!(
        server.sql("SELECT sum(sequence) FROM rows_granted.store_history"),
        "6"
    );
}

#[tokio::test]
async fn long_transaction_is_followed_whole_and_purged_in_steps() {
    let Some(server) = Server::shared() else {
        return;
    };
    let store = Process::new(server.url(), "rows_long").open();
    let hold = store.hold(u64::MAX);
    let journal = store.journal("a");
    let events = vec![NewEvent::new("added", 1, b""); 17_000];
    journal.append(Expected::Any, &events).await.unwrap();
    assert_eq!(payloads(&journal).len(), events.len());
    journal.delete(Expected::Any).await.unwrap();
    let mut follower = Follow::all()
        .with_deletions()
        .open(&store, Cursor::log(store.history(), 1))
        .unwrap();
    for count in [events.len(), 1] {
        assert_eq!(follower.page().await.unwrap().len(), count);
    }
    drop((follower, hold));
    store.purge(Duration::ZERO).await.unwrap();
    assert_eq!(server.sql("SELECT store FROM rows_long.store_entry UNION SELECT store FROM rows_long.store_journal WHERE number >= 0"), "");
}

#[tokio::test]
async fn read_notices_commits_that_have_vanished_from_a_running_server() {
    let Some(server) = Server::shared() else {
        return;
    };
    let process = Process::new(server.url(), "rows_vanished");
    let store = process.open();
    put_all(&store, 1, 1).await;
    server.sql("UPDATE rows_vanished.store_head SET commits = commits - 1");
    store.journal("other").load().await.unwrap_err();
    process.service.check().await.unwrap();
    assert!(store.has_failed() && process.service.status().rollbacks == 1);
}

#[tokio::test]
async fn index_may_have_any_name_and_a_missing_one_is_named() {
    let Some(server) = Server::shared() else {
        return;
    };
    let open = || Store::open(Process::new(server.url(), "reindexed").storage(true));
    open().await.unwrap().close().await.unwrap();
    let indexes = server.sql("SELECT indexname FROM pg_indexes WHERE schemaname = 'reindexed'");
    for index in indexes.lines() {
        server.sql(&format!(
            "ALTER INDEX reindexed.{index} RENAME TO {index}_new"
        ));
    }
    open().await.unwrap().close().await.unwrap();

    // An index that is not unique is no substitute.
    server.sql(
        "DROP INDEX reindexed.store_journal_name_new;
         CREATE INDEX ON reindexed.store_journal (store, name) WHERE erased IS NULL",
    );
    let error = open().await.unwrap_err().to_string();
    assert!(error.contains("store_journal_name is missing"), "{error}");
    server.sql(error.split_once("run: ").unwrap().1);
    put_all(&open().await.unwrap(), 1, 1).await;
}

/// Returns how many entries of an index all scans have visited, once no store is connected.
async fn visited_entries(server: &Server, index: &str) -> u64 {
    // A server process publishes its statistics when it exits.
    let end = "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity \
               WHERE application_name = 'treewarden'";
    until("the sessions end", || server.sql(end) == "0").await;
    let visited = format!("SELECT pg_stat_get_tuples_returned('{index}'::regclass)");
    server.sql(&visited).parse().unwrap()
}

#[tokio::test]
async fn open_snapshot_does_not_slow_the_sweep_or_a_takeover() {
    const WRITES: u64 = 1000;
    let Some(server) = Server::start() else {
        return;
    };
    let open = || Store::open(Process::new(server.url(), "dumped").storage(true));
    let store = open().await.unwrap();
    let snapshot = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1";
    let _dump = Session::holding(&server, &server.url(), snapshot);

    let hot = store.journal("hot");
    for _ in 0..WRITES {
        let state = NewEvent::new("state", 1, &[7; 500]);
        hot.put(Expected::Any, state).await.unwrap();
    }
    let is_swept = "SELECT count(*) < 100 FROM dumped.store_entry";
    until("the sweep", || server.sql(is_swept) == "t").await;
    store.close().await.unwrap();
    let visited = visited_entries(&server, "dumped.store_entry_pkey").await;
    assert!(visited < 8 * WRITES, "the sweeps have visited {visited}");

    // The index has an entry for each of the 31 laps, and a takeover needs only the last one.
    let before = visited_entries(&server, "dumped.store_head_pkey").await;
    let header = "SELECT count(*) FROM dumped.log, dumped.rows_read('dumped', '{0}', ARRAY[''], \
                  ARRAY[epoch], '{0}', '{header}', '{0}', '{}', '{0}', '{}') WHERE name = ''";
    let header = format!("SET application_name = treewarden; {header}");
    assert_eq!(server.sql(&header), "1");
    let visited = visited_entries(&server, "dumped.store_head_pkey").await - before;
    assert!((1..16).contains(&visited), "a read has visited {visited}");
}
