//! Entities, events and views as tables.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{
    App, Context, Entities, PostgresTarget, ReadModel, ReadModelOptions, Snapshots, Stored,
};
use treewarden::runtime::Failure;
use treewarden::testkit::{TestCluster, TestClusterBuilder};
use treewarden_test_support::postgres::Server;
use treewarden_test_support::until;

use super::inbox::List;
use super::{health, metric, take_over, until_reported, until_sql};
use crate::app::fixtures::accounts::{AccountEvent, keys, restore_without, retry};

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "balance", version = 1)]
struct Balance {
    cents: i64,
}

#[treewarden::entity(name = "accounts", key = String, event = AccountEvent)]
impl Balance {
    fn apply(&mut self, event: &AccountEvent) {
        if let AccountEvent::Deposited(cents) = event {
            self.cents += cents;
        }
    }

    pub fn deposit(&self, cx: &mut Context<Self>, cents: i64, times: u32) {
        for _ in 0..times {
            cx.persist(AccountEvent::Deposited(cents));
        }
    }

    pub fn close(&self, cx: &mut Context<Self>) {
        cx.persist(AccountEvent::Closed);
    }
}

type Bank = (Entities<Balance>, Vec<ReadModel>);

/// Without a URL, the program has no exports.
fn bank(url: Option<String>) -> impl Fn(&mut App) -> Result<Bank, Failure> {
    move |app| {
        let accounts = app.entities::<Balance>()?;
        let open = app.view(&accounts, "open", |row, _, event| match event {
            AccountEvent::Deposited(cents) => *row = Some(Balance { cents: *cents }),
            AccountEvent::Closed => *row = None,
        })?;
        let Some(url) = &url else {
            return Ok((accounts, Vec::new()));
        };
        let target = PostgresTarget::new(url)?;
        let exports = vec![
            app.export(&accounts, "order", &target)?,
            app.export_events(&accounts, "account-events", &target)?,
            app.export_view(&open, "last_deposits", &target)?,
        ];
        Ok((accounts, exports))
    }
}

async fn catch_up(exports: &[ReadModel]) {
    for export in exports {
        retry(|| export.caught_up()).await;
    }
}

/// Returns the count and the sum of the states, of the events and of the view's rows.
async fn totals(server: &Server, (_, exports): &Bank) -> String {
    catch_up(exports).await;
    let totals = server.sql(
        r#"SELECT count(*), sum((state->'cents')::int) FROM "order";
        SELECT count(*), sum((event->'Deposited')::int) FROM account_events;
        SELECT count(*), sum((state->'cents')::int) FROM last_deposits"#,
    );
    totals.replace('\n', " ")
}

async fn deposit(accounts: &Entities<Balance>, keys: &[String], cents: i64) {
    let id = &cents.to_string();
    let call = |key| retry(move || accounts.of(key).deposit(cents, 1).idempotency_key(id));
    futures_util::future::join_all(keys.iter().map(call)).await;
}

#[tokio::test]
async fn exports_have_existing_entities_and_follow_deletions() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut app = TestCluster::start(1, bank(None)).await.unwrap();
    deposit(&app.node(0).0, &keys(3), 10).await;
    app.stop(0).await;
    app.restart_with(0, bank(Some(server.url()))).await.unwrap();
    assert_eq!(totals(&server, app.node(0)).await, "3|30 3|30 3|30");

    let accounts = &app.node(0).0;
    for _ in 0..3 {
        accounts.of("a000").deposit(1, 40).await.unwrap();
        catch_up(&app.node(0).1).await;
    }
    accounts.of("a001").close().await.unwrap();
    accounts.delete("a002").await.unwrap();
    assert_eq!(totals(&server, app.node(0)).await, "2|140 123|140 1|1");
    let row = r#"SELECT sequence, now() - committed_at BETWEEN '0' AND '2 min', error IS NULL
        FROM "order" WHERE key = 'a000'"#;
    assert_eq!(server.sql(row), "121|t|t");

    accounts.delete("a000").await.unwrap();
    accounts.of("a000").deposit(7, 1).await.unwrap();
    assert_eq!(totals(&server, app.node(0)).await, "2|17 3|17 1|7");
}

#[tokio::test]
async fn rebuild_keeps_rows_times_grants_and_views() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = Some(server.url());
    let mut app = TestCluster::start(1, bank(url.clone())).await.unwrap();
    deposit(&app.node(0).0, &keys(600), 1).await;
    assert_eq!(
        totals(&server, app.node(0)).await,
        "600|600 600|600 600|600"
    );
    server.sql(
        r#"CREATE ROLE analyst; GRANT SELECT ON "order" TO analyst;
        CREATE INDEX by_cents ON "order" ((state->'cents'));
        CREATE VIEW revenue AS SELECT sum((state->'cents')::int) FROM "order";
        CREATE TABLE before AS SELECT xmin::text AS version, * FROM "order";
        UPDATE "order" SET state = '{"cents": 50}' WHERE key = 'a001';
        INSERT INTO account_events SELECT key, event, 2, NULL, NULL, key_range FROM account_events"#,
    );
    // A reader that holds its table locks would block a `TRUNCATE` or a `DROP`.
    let address = treewarden_postgres::Address::parse(&server.url()).unwrap();
    let reader = address.connect().await.unwrap();
    let read = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM revenue";
    reader.batch_execute(read).await.unwrap();
    for export in &app.node(0).1 {
        export.rebuild().await.unwrap();
    }
    assert_eq!(
        totals(&server, app.node(0)).await,
        "600|600 600|600 600|600"
    );
    let unchanged = r#"SELECT count(*), count(*) FILTER (WHERE "order".xmin::text = version)
        FROM "order" JOIN before USING (key, state, committed_at)"#;
    assert_eq!(server.sql(unchanged), "600|599");
    assert_eq!(
        server.sql("SET ROLE analyst; SELECT count(*) FROM \"order\""),
        "600"
    );

    // The exports never receive these deletions.
    app.stop(0).await;
    app.restart_with(0, bank(None)).await.unwrap();
    app.node(0).0.delete("a599").await.unwrap();
    app.stop(0).await;
    app.restart_with(0, bank(url)).await.unwrap();
    restore_without(&mut app, "accounts/a000").await;
    assert_eq!(
        totals(&server, app.node(0)).await,
        "598|598 598|598 598|598"
    );
    assert_eq!(server.sql(unchanged), "598|597");
    assert_eq!(server.sql("SELECT * FROM revenue"), "598");

    // No event starts this rebuild.
    let empty = TestCluster::start(1, bank(Some(server.url())));
    app.stop(0).await;
    take_over(&server.url(), "public");
    let empty = empty.await.unwrap();
    assert_eq!(totals(&server, empty.node(0)).await, "0| 0| 0|");
}

#[tokio::test]
async fn exports_of_replicas_are_exact_after_a_kill() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.trusted_url_at(server.port);
    let replicas = TestClusterBuilder::new(2).cluster_on_postgres(&url);
    let replicas = replicas.configure(|config| config.session(Duration::from_secs(5)));
    let build = move |app: &mut App| {
        let accounts = app.entities::<Balance>()?;
        let export = app.export(&accounts, "accounts", &PostgresTarget::new(&url)?)?;
        Ok((accounts, export))
    };
    let mut app = replicas.start(build).await.unwrap();
    deposit(&app.node(0).0, &keys(20), 1).await;
    app.kill(1);
    let (accounts, export) = app.node(0);
    deposit(accounts, &keys(20), 2).await;
    retry(|| accounts.delete("a000")).await;
    let totals = "SELECT count(*), sum((state->'cents')::int), min(committed_at) FROM accounts";
    retry(|| export.caught_up()).await;
    let before = server.sql(totals);
    assert!(before.starts_with("19|57|2"), "{before}");
    server.sql("UPDATE accounts SET committed_at = NULL, state = '{}'");
    retry(|| export.rebuild()).await;
    retry(|| export.caught_up()).await;
    assert_eq!(server.sql(totals), before);

    // These changes are in over 200 ranges. A busy machine spreads them over more intervals.
    deposit(accounts, &keys(500), 100).await;
    let changed = "FROM accounts WHERE (state->'cents')::int >= 100";
    until_sql(&server, &format!("SELECT count(*) {changed}"), "500").await;
    let commits = server.sql(&format!("SELECT count(DISTINCT xmin::text) {changed}"));
    assert!(commits.parse::<u32>().unwrap() <= 60, "{commits} commits");
}

#[derive(Clone, Default, Serialize, Deserialize)]
enum Shape {
    #[default]
    Unit,
    Pair(u8, Option<char>),
    Named {
        next: Box<Shape>,
    },
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "odd", version = 1)]
struct Odd {
    text: String,
    floats: Vec<f64>,
    wide: (u128, i128),
    by_pair: BTreeMap<(u8, String), ()>,
    by_text: BTreeMap<String, Shape>,
    address: Option<IpAddr>,
}

#[treewarden::entity(name = "odds", key = String)]
impl Odd {
    pub fn set(&mut self, to: Odd) {
        *self = to;
    }
}

/// A later release, whose conversion panics for some values.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "odd", version = 2, from(1 = Odd))]
struct Converted {
    length: usize,
}

impl From<Odd> for Converted {
    fn from(odd: Odd) -> Self {
        assert!(!odd.text.is_empty(), "no\0text");
        let length = odd.text.len();
        Self { length }
    }
}

#[treewarden::entity(name = "odds", key = String)]
impl Converted {
    pub fn touch(&self) {}
}

#[tokio::test]
async fn no_value_stops_an_export() {
    let Some(server) = Server::start() else {
        return;
    };
    let target = PostgresTarget::new(&server.url()).unwrap();
    let first = target.clone();
    let build = move |app: &mut App| {
        let odds = app.entities::<Odd>()?;
        Ok((app.export(&odds, "odds", &first)?, Some(odds)))
    };
    let mut app = TestCluster::start(1, build).await.unwrap();
    let nest = |inner, _| Shape::Named {
        next: Box::new(inner),
    };
    let odd = Odd {
        text: "a\0\"\\u0000\n{".into(),
        floats: vec![f64::NAN, f64::NEG_INFINITY, 1e300, 0.1],
        wide: (u128::MAX, i128::MIN),
        by_pair: [((1, "\0[".into()), ())].into(),
        by_text: BTreeMap::from([
            ("\0".into(), Shape::Unit),
            ("␀".into(), Shape::Pair(1, Some('\0'))),
            ("deep".into(), (0..50).fold(Shape::Unit, nest)),
        ]),
        address: Some([127, 0, 0, 1].into()),
    };
    let (export, odds) = app.node(0);
    let odds = odds.as_ref().unwrap();
    odds.of("\0").set(odd).await.unwrap();
    let plain = Odd {
        floats: vec![1.5],
        ..Odd::default()
    };
    odds.of("␀0").set(plain).await.unwrap();
    retry(|| export.caught_up()).await;
    let values = "SELECT state->>'text', (state#>>'{floats,0}')::float8, state#>>'{floats,1}',
        (state#>'{floats,2}')::float8, state->'wide', state->'by_pair', (state->'by_text') - 'deep',
        state->>'address' FROM odds WHERE key = '␀0'";
    let expected = format!(
        "a␀\"\\u0000\n{{|NaN|-Infinity|1e+300|[{}, {}]|{}|{}|127.0.0.1",
        u128::MAX,
        i128::MIN,
        r#"{"[1,\"␀[\"]": null}"#,
        r#"{"␀": {"Pair": [1, "␀"]}}"#
    );
    assert_eq!(server.sql(values), expected);

    app.stop(0).await;
    let second = move |app: &mut App| {
        let odds = app.entities::<Converted>()?;
        let options = ReadModelOptions::new("odds").version(2);
        Ok((app.export(&odds, options, &target)?, None))
    };
    app.restart_with(0, second).await.unwrap();
    retry(|| app.node(0).0.caught_up()).await;
    let rows =
        "SELECT key, state->'length', state->'floats', error ~ 'no␀0text' FROM odds ORDER BY 1";
    assert_eq!(server.sql(rows), "␀0|11||\n␀10||[1.5]|t");
    assert_eq!(metric(app.system(0), "app_export_unreadable_total"), 1.0);
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "trimmed", version = 1)]
struct Trimmed(u64);

#[treewarden::entity(
    name = "trimmed", key = u64, event = AccountEvent,
    snapshots = Snapshots::every(5).delete_events()
)]
impl Trimmed {
    fn apply(&mut self, _: &AccountEvent) {
        self.0 += 1;
    }

    pub fn count(&self, cx: &mut Context<Self>) {
        cx.persist(AccountEvent::Closed);
    }
}

#[tokio::test]
async fn export_refuses_another_table_and_starts_from_snapshots() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("CREATE TABLE counts AS SELECT '1' AS key, 0::smallint AS key_range, 9 AS sequence");
    let target = PostgresTarget::new(&server.url()).unwrap();
    let build = move |app: &mut App| {
        let trimmed = app.entities::<Trimmed>()?;
        assert!(app.export(&trimmed, "a\"; DROP TABLE b", &target).is_err());
        assert!(app.export_events(&trimmed, "events", &target).is_err());
        Ok((app.export(&trimmed, "counts", &target)?, trimmed))
    };
    let app = TestCluster::start(1, build).await.unwrap();
    let (export, trimmed) = app.node(0);
    for _ in 0..42 {
        trimmed.of(1).count().await.unwrap();
    }
    until_reported(app.system(0), "give the export another name").await;
    assert_eq!(server.sql("TABLE counts; DROP TABLE counts"), "1|0|9");
    retry(|| export.caught_up()).await;
    assert_eq!(
        server.sql("SELECT key, state, sequence FROM counts"),
        "1|42|42"
    );
}

#[tokio::test]
async fn refused_rows_are_reported_and_retried_and_hold_back_no_others() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut app = TestCluster::start(1, bank(Some(server.url())))
        .await
        .unwrap();
    deposit(&app.node(0).0, &keys(4), 1).await;
    catch_up(&app.node(0).1).await;
    server.sql(
        r#"ALTER TABLE "order" ADD CONSTRAINT small CHECK (state->'cents' < '50');
        ALTER TABLE account_events ADD CONSTRAINT small CHECK (event->'Deposited' < '50');
        ALTER TABLE last_deposits ADD CONSTRAINT small CHECK (state->'cents' < '50'), ALTER state SET NOT NULL;
        CREATE TABLE remarks (key text REFERENCES "order" INITIALLY DEFERRED);
        INSERT INTO remarks VALUES ('a003')"#,
    );

    let accounts = &app.node(0).0;
    deposit(accounts, &keys(2), 100).await;
    accounts.delete("a003").await.unwrap();
    catch_up(&app.node(0).1).await;
    accounts.of("a000").deposit(-99, 1).await.unwrap();
    accounts.of("a002").deposit(2, 1).await.unwrap();
    catch_up(&app.node(0).1).await;
    let rows = r#"SELECT state->'cents', error ~ 'small' FROM "order" ORDER BY key"#;
    assert_eq!(server.sql(rows), "2|\n|t\n3|\n1|");

    app.kill(0);
    app.restart(0).await.unwrap();
    until_reported(app.system(0), "the database refuses rows").await;
    for table in ["\"order\"", "account_events", "last_deposits"] {
        server.sql(&format!("ALTER TABLE {table} DROP CONSTRAINT small"));
    }
    server.sql("DROP TABLE remarks");
    until_sql(
        &server,
        "SELECT count(*) FROM treewarden_read_models WHERE name ~ 'refused'",
        "0",
    )
    .await;
    assert_eq!(totals(&server, app.node(0)).await, "3|106 7|106 3|3");
    until("the health recovers", || {
        !health(app.system(0)).contains("refuses")
    })
    .await;
}

#[tokio::test]
async fn refused_event_stays_reported_after_its_entity_has_deleted_it() {
    let Some(server) = Server::start() else {
        return;
    };
    let target = PostgresTarget::new(&server.url()).unwrap();
    let build = move |app: &mut App| {
        let trimmed = app.entities::<Trimmed>()?;
        let options = ReadModelOptions::new("events").without_deleted();
        Ok((app.export_events(&trimmed, options, &target)?, trimmed))
    };
    let mut app = TestCluster::start(1, build).await.unwrap();
    let (export, trimmed) = app.node(0);
    trimmed.of(1).count().await.unwrap();
    retry(|| export.caught_up()).await;

    server.sql("ALTER TABLE events ADD CHECK (sequence <> 2)");
    for _ in 0..20 {
        trimmed.of(1).count().await.unwrap();
        retry(|| export.caught_up()).await;
    }
    until_reported(app.system(0), "has deleted its event 2").await;

    app.kill(0);
    app.restart(0).await.unwrap();
    until_reported(app.system(0), "has deleted its event 2").await;

    // The report has the statement with which an operator accepts the loss.
    let problem = app
        .system(0)
        .health()
        .read()
        .into_iter()
        .find_map(|problem| {
            let detail = problem.detail?;
            Some(detail[detail.find("DELETE")?..detail.rfind("';")? + 1].to_owned())
        });
    server.sql(&problem.unwrap());
    until("the health recovers", || {
        !health(app.system(0)).contains("refuses")
    })
    .await;
}

#[tokio::test]
async fn export_follows_migrations_and_rollbacks_in_place() {
    let Some(server) = Server::start() else {
        return;
    };
    let release = |version| {
        let url = server.url();
        move |app: &mut App| {
            let accounts = app.entities::<Balance>()?;
            let options = ReadModelOptions::new("accounts").version(version);
            let target = PostgresTarget::new(&url)?.schema("reports")?;
            Ok((app.export(&accounts, options, &target)?, accounts))
        }
    };
    let mut app = TestCluster::start(1, release(1)).await.unwrap();
    deposit(&app.node(0).1, &keys(3), 1).await;
    retry(|| app.node(0).0.caught_up()).await;

    let index =
        server.sql("SELECT indexname FROM pg_indexes WHERE indexname ~ '^treewarden_state'");
    // The rows are ahead of their entities, as after a restore.
    let ahead = "UPDATE accounts SET sequence = 9, state = '{}';
        CREATE TABLE remarks (key text REFERENCES accounts ON DELETE CASCADE);
        INSERT INTO remarks SELECT key FROM accounts";
    for (version, migration) in [
        (2, &*format!("DROP INDEX {index}")),
        (2, "DELETE FROM accounts"),
        (
            2,
            "TRUNCATE accounts; INSERT INTO accounts VALUES ('x', NULL, 1, NULL, NULL, 0)",
        ),
        (2, "DROP TABLE accounts"),
        (1, ahead),
    ] {
        app.stop(0).await;
        server.sql(&format!("SET search_path = reports; {migration}"));
        app.restart_with(0, release(version)).await.unwrap();
        retry(|| app.node(0).0.caught_up()).await;
        let totals = "SELECT sum(sequence), sum((state->'cents')::int) FROM reports.accounts";
        assert_eq!(server.sql(totals), "3|3", "{migration}");
    }
    assert_eq!(server.sql("SELECT count(*) FROM reports.remarks"), "3");
}

#[tokio::test]
async fn rollback_rebuilds_an_export_that_has_followed_another_type() {
    let Some(server) = Server::start() else {
        return;
    };
    let release = |exports_lists| {
        let url = server.url();
        move |app: &mut App| {
            let accounts = app.entities::<Balance>()?;
            let lists = app.entities::<List>()?;
            let target = PostgresTarget::new(&url)?;
            let export = if exports_lists {
                app.export(&lists, "people", &target)?
            } else {
                app.export(&accounts, "people", &target)?
            };
            Ok((export, accounts, lists))
        }
    };
    let mut app = TestCluster::start(1, release(false)).await.unwrap();
    deposit(&app.node(0).1, &["ann".into()], 1).await;
    retry(|| app.node(0).2.of(7).push(1)).await;
    retry(|| app.node(0).0.caught_up()).await;

    for (exports_lists, expected) in [(true, "7"), (false, "ann")] {
        app.stop(0).await;
        app.restart_with(0, release(exports_lists)).await.unwrap();
        retry(|| app.node(0).0.caught_up()).await;
        assert_eq!(server.sql("SELECT key FROM people"), expected);
    }
}

#[tokio::test]
async fn batch_that_waits_for_its_table_is_not_blamed_for_kills() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut app = TestCluster::start(1, bank(Some(server.url())))
        .await
        .unwrap();
    deposit(&app.node(0).0, &keys(1), 1).await;
    catch_up(&app.node(0).1).await;
    let lock = super::inbox::connect(&server.url()).await;
    lock.batch_execute("BEGIN; LOCK \"order\" IN SHARE MODE")
        .await
        .unwrap();
    deposit(&app.node(0).0, &keys(1), 2).await;

    // Three kills during recorded work would quarantine it.
    let is_waiting = "SELECT count(*) > 0 FROM pg_locks WHERE NOT granted";
    for _ in 0..4 {
        until_sql(&server, is_waiting, "t").await;
        app.kill(0);
        until_sql(&server, is_waiting, "f").await;
        app.restart(0).await.unwrap();
    }
    lock.batch_execute("COMMIT").await.unwrap();
    assert_eq!(totals(&server, app.node(0)).await, "1|3 2|3 1|2");
}

/// After a kill in a suspect batch, each of its events needs several commits.
#[tokio::test]
async fn suspect_batches_after_a_start_are_small() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut app = TestCluster::start(1, bank(None)).await.unwrap();
    deposit(&app.node(0).0, &keys(300), 1).await;
    app.stop(0).await;
    app.restart_with(0, bank(Some(server.url()))).await.unwrap();
    assert_eq!(
        totals(&server, app.node(0)).await,
        "300|300 300|300 300|300"
    );

    let largest = "SELECT count(*) FROM account_events GROUP BY xmin::text ORDER BY 1 DESC LIMIT 1";
    assert_eq!(server.sql(largest), "128");
}

static APPLIED: AtomicU64 = AtomicU64::new(0);

#[derive(Default, Serialize)]
struct Counted;

#[treewarden::entity(name = "counted", key = u64, event = AccountEvent)]
impl Counted {
    fn apply(&mut self, _: &AccountEvent) {
        APPLIED.fetch_add(1, Ordering::Relaxed);
    }

    pub fn count(&self, cx: &mut Context<Self>, times: u32) {
        for _ in 0..times {
            cx.persist(AccountEvent::Closed);
        }
    }
}

#[tokio::test]
async fn change_of_an_active_entity_does_not_replay_its_history() {
    const ENTITIES: u64 = 2500;
    let Some(server) = Server::start() else {
        return;
    };
    let target = PostgresTarget::new(&server.url()).unwrap();
    let build = move |app: &mut App| {
        let counted = app.entities::<Counted>()?;
        Ok((app.export(&counted, "counted", &target)?, counted))
    };
    let app = TestCluster::start(1, build).await.unwrap();
    let (export, counted) = app.node(0);

    for times in [10, 1] {
        APPLIED.store(0, Ordering::Relaxed);
        for first in (0..ENTITIES).step_by(250) {
            let calls = (first..first + 250).map(|key| counted.of(key).count(times).into_future());
            futures_util::future::try_join_all(calls).await.unwrap();
        }
        retry(|| export.caught_up()).await;
    }
    assert_eq!(APPLIED.load(Ordering::Relaxed), 2 * ENTITIES);
}
