//! Messages from the user's own transactions.

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use tokio_postgres::Client;
use treewarden::app::{App, AppConfig, Entities, PostgresTarget, SqlInbox, SqlSender, Stored};
use treewarden::runtime::Failure;
use treewarden::testkit::{TestCluster, TestClusterBuilder};
use treewarden_test_support::pooler::Pooler;
use treewarden_test_support::postgres::Server;
use treewarden_test_support::{until, until_async};

use super::{health, metric, take_over, until_reported, until_sql};
use crate::app::fixtures::accounts::retry;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "list", version = 1)]
pub(super) struct List(Vec<u128>);

#[treewarden::entity(name = "lists", key = u64)]
impl List {
    pub fn push(&mut self, number: u128) {
        self.0.push(number);
    }

    pub fn push_length(&mut self, text: String) {
        self.0.push(text.len() as u128);
    }

    pub fn fail(&self) {
        panic!("this command always fails");
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }

    pub fn get(&self) -> Vec<u128> {
        self.0.clone()
    }
}

pub(super) type Lists = (Entities<List>, SqlSender);
pub(super) const EXPOSED: &[&str] = &["push", "push_length", "fail"];

pub(super) fn lists(
    url: &str,
    exposed: &'static [&str],
) -> impl Fn(&mut App) -> Result<Lists, Failure> + use<> {
    let url = url.to_owned();
    move |app| {
        let lists = app.entities::<List>()?;
        let mut inbox = SqlInbox::new(&PostgresTarget::new(&url)?);
        for command in exposed {
            inbox = inbox.expose(&lists, command);
        }
        Ok((lists, app.sql_inbox(inbox)?))
    }
}

pub(super) async fn start(server: &Server) -> TestCluster<Lists> {
    let app = TestCluster::start(1, lists(&server.url(), EXPOSED)).await;
    until_sql(server, "SELECT to_regproc('treewarden.send') IS NULL", "f").await;
    app.unwrap()
}

pub(super) async fn connect(url: &str) -> Client {
    let address = treewarden_postgres::Address::parse(url).unwrap();
    address.connect().await.unwrap()
}

/// Returns a statement that sends each number of a range to the list `key`, an SQL expression.
pub(super) fn push(key: &str, numbers: std::ops::Range<u32>) -> String {
    format!(
        "SELECT treewarden.send('lists', ({key})::text, 'push', jsonb_build_object('number', n))
        FROM generate_series({}, {} - 1) AS n;",
        numbers.start, numbers.end
    )
}

/// Waits until a list has as many numbers as expected, and compares them.
pub(super) async fn expect((lists, _): &Lists, key: u64, numbers: impl IntoIterator<Item = u128>) {
    let expected: Vec<_> = numbers.into_iter().collect();
    let get = || retry(|| lists.of(key).get());
    until_async("all numbers arrive", async || {
        tokio::time::sleep(Duration::from_millis(20)).await;
        get().await.len() >= expected.len()
    })
    .await;
    assert_eq!(get().await, expected);
}

pub(super) const PENDING: &str = "SELECT count(*) FROM treewarden.inbox";

#[tokio::test]
async fn only_committed_messages_arrive_whatever_the_order_of_commits() {
    let Some(server) = Server::start() else {
        return;
    };
    let app = start(&server).await;
    let open = connect(&server.url()).await;
    open.batch_execute(&format!("BEGIN; {}", push("1", 300..302)))
        .await
        .unwrap();
    server.sql(&format!("BEGIN; {} ROLLBACK", push("1", 900..903)));
    server.sql(&format!(
        "BEGIN; {} SAVEPOINT own; {} ROLLBACK TO own; COMMIT",
        push("1", 0..300),
        push("1", 900..903)
    ));
    expect(app.node(0), 1, 0..300).await;
    open.batch_execute("COMMIT").await.unwrap();
    expect(app.node(0), 1, 0..302).await;
    until_sql(&server, PENDING, "0").await;
    assert_eq!(metric(app.system(0), "app_sql_inbox_received_total"), 302.0);
}

#[tokio::test]
async fn typed_calls_carry_any_value_and_can_be_delayed() {
    let Some(server) = Server::start() else {
        return;
    };
    let app = start(&server).await;
    let (lists, sender) = app.node(0);
    let due = SystemTime::now() + Duration::from_millis(1500);
    let mut client = connect(&server.url()).await;
    let transaction = client.transaction().await.unwrap();
    for message in [
        sender.message(lists.of(1).push(7)).unwrap().at(due),
        sender.message(lists.of(1).push(u128::MAX)).unwrap(),
        sender
            .message(lists.of(1).push_length("a\0b".into()))
            .unwrap(),
    ] {
        let sending = transaction.execute_raw(message.statement(), message.parameters());
        sending.await.unwrap();
    }
    transaction.commit().await.unwrap();
    expect(app.node(0), 1, [u128::MAX, 3, 7]).await;
    assert!(SystemTime::now() >= due);

    assert!(sender.message(lists.delete(1)).is_err());
    let hidden = sender.message(lists.of(1).clear()).unwrap();
    let refused = client
        .execute_raw(hidden.statement(), hidden.parameters())
        .await;
    assert!(
        format!("{refused:?}").contains("does not expose"),
        "{refused:?}"
    );
}

#[tokio::test]
async fn invalid_messages_are_refused_or_dead_and_block_nothing() {
    let Some(server) = Server::start() else {
        return;
    };
    let app = start(&server).await;
    let client = connect(&server.url()).await;
    for (arguments, cause) in [
        ("'lists', '1', 'clear'", "does not expose"),
        ("'other', '1', 'push'", "does not expose"),
        (
            "'lists', '1', 'push', to_jsonb('{}'::text)",
            "encode them twice",
        ),
        ("'lists', '1', 'push', 'null'", "instead of an object"),
        ("'lists', NULL, 'push'", "can be null"),
        ("'lists', '1', 'push', '{}', 'infinity'", "must be finite"),
        (
            "'lists', '1', 'push', '{\"n\": 1}'",
            "lacks one of the arguments {n}",
        ),
        ("'lists', repeat('1', 1020), 'push'", "1023 bytes"),
        (
            "'lists', '1', 'push', to_jsonb(repeat('x', 1 << 20))",
            "1048576 bytes",
        ),
    ] {
        let send = format!("SELECT treewarden.send({arguments})");
        let refused = format!("{:?}", client.batch_execute(&send).await);
        assert!(refused.contains(cause), "{arguments}: {refused}");
    }
    let (lists, sender) = app.node(0);
    let clear = sender.message(lists.of(1).clear()).unwrap();
    server.sql(&format!(
        r#"{} SELECT treewarden.send('lists', key, 'push', arguments::jsonb) FROM (VALUES
            ('1', '{{"number": "one"}}'), ('1', '{{}}'), ('one', '{{"number": 1}}'),
            ('1', '{{"$cbor": "é"}}'), ('1', '{}'), ('1', repeat('[', 999) || repeat(']', 999))
        ) AS invalid (key, arguments); {}"#,
        push("1", 0..1),
        clear.parameters()[3],
        push("1", 1..2)
    ));
    expect(app.node(0), 1, 0..2).await;
    until_sql(&server, "SELECT count(*) FROM treewarden.inbox_dead", "6").await;
    until_reported(app.system(0), "has dead letters").await;
    assert_eq!(metric(app.system(0), "app_sql_inbox_dead_letters"), 6.0);
    server.sql(
        "WITH dead AS (DELETE FROM treewarden.inbox_dead RETURNING *)
        SELECT treewarden.send(entity_type, '01', command, '{\"number\": 2}') FROM dead WHERE key = 'one'",
    );
    expect(app.node(0), 1, 0..3).await;
    until("the health recovers", || {
        !health(app.system(0)).contains("inbox")
    })
    .await;
}

#[tokio::test]
async fn stuck_receiver_stays_in_the_table_and_others_pass() {
    let Some(server) = Server::start() else {
        return;
    };
    let app = start(&server).await;
    let neighbor = server.sql(&neighbors(1));
    server.sql(&format!(
        "SELECT treewarden.send('lists', '1', 'fail'); {} {}",
        push("1", 0..3000),
        push(&neighbor, 0..3)
    ));
    expect(app.node(0), neighbor.parse().unwrap(), 0..3).await;
    until_sql(&server, PENDING, &(3001 - 1024).to_string()).await;
}

/// Each of its commands is much larger than its arguments in SQL.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "album", version = 1)]
struct Album(usize);

#[derive(Serialize, Deserialize)]
#[serde(default)]
struct Page {
    text: String,
}

impl Default for Page {
    fn default() -> Self {
        let text = " ".repeat(100_000);
        Self { text }
    }
}

#[treewarden::entity(name = "albums", key = u64)]
impl Album {
    pub fn add(&mut self, page: Page) {
        self.0 += page.text.len();
    }
}

async fn start_with_albums(server: &Server, backlog_max: usize) -> TestCluster<Lists> {
    let url = server.url();
    let build = move |app: &mut App| {
        let lists = app.entities::<List>()?;
        let inbox = SqlInbox::new(&PostgresTarget::new(&url)?)
            .expose(&lists, "push")
            .expose(&lists, "fail")
            .expose(&app.entities::<Album>()?, "add");
        Ok((lists, app.sql_inbox(inbox)?))
    };
    let single =
        TestClusterBuilder::new(1).configure(move |config| config.backlog_max(backlog_max));
    let app = single.start(build).await.unwrap();
    until_sql(server, "SELECT to_regproc('treewarden.send') IS NULL", "f").await;
    app
}

/// Returns a query for the first keys `n` that share the lane of the key 1.
fn neighbors(count: usize) -> String {
    format!(
        "SELECT n FROM generate_series(2, 99999) AS n
        WHERE hashtext(n::text) & 15 = hashtext('1') & 15 ORDER BY n LIMIT {count}"
    )
}

#[tokio::test]
async fn receiver_that_the_backlog_refuses_holds_back_no_other() {
    let Some(server) = Server::start() else {
        return;
    };
    let app = start_with_albums(&server, 20).await;
    let neighbor = server.sql(&neighbors(1));
    server.sql(&format!(
        "SELECT treewarden.send('lists', '1', 'fail'); {}",
        push("1", 0..9)
    ));
    until_sql(&server, PENDING, "0").await;

    server.sql(&(push("1", 9..609) + &push(&neighbor, 0..3)));
    expect(app.node(0), neighbor.parse().unwrap(), 0..3).await;
    until_sql(&server, PENDING, "600").await;
    until_reported(app.system(0), "see backlog_max").await;
}

#[tokio::test]
async fn command_that_the_backlog_refuses_holds_back_no_other_entity_type() {
    let Some(server) = Server::start() else {
        return;
    };
    let _app = start_with_albums(&server, 20).await;
    let fail = |keys: &str| {
        format!("SELECT treewarden.send('lists', n::text, 'fail') FROM ({keys}) AS keys;")
    };
    server.sql(&fail(&neighbors(18)));
    until_sql(&server, PENDING, "0").await;

    server.sql(&format!(
        r#"{} SELECT treewarden.send('albums', '1', 'add', '{{"page": {{}}}}')"#,
        fail(&neighbors(600))
    ));
    until_sql(&server, PENDING, "600").await;
}

#[tokio::test]
async fn rows_that_exceed_a_commit_once_encoded_arrive_in_several() {
    let Some(server) = Server::start() else {
        return;
    };
    let app = start_with_albums(&server, 1_000_000).await;
    server.sql(&format!(
        r#"SELECT treewarden.send('albums', '1', 'add', '{{"page": {{}}}}')
        FROM generate_series(1, 200); {}"#,
        push("1", 0..3)
    ));
    expect(app.node(0), 1, 0..3).await;
    assert_eq!(metric(app.system(0), "app_sql_inbox_received_total"), 203.0);
}

#[tokio::test]
async fn one_grant_lets_a_role_send_through_a_pooler_and_nothing_else() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql(
        "CREATE ROLE service LOGIN; CREATE SCHEMA treewarden AUTHORIZATION service;
        CREATE ROLE web LOGIN; CREATE SCHEMA web AUTHORIZATION web;
        ALTER ROLE ALL SET default_transaction_isolation = serializable",
    );
    let Some(pooler) = Pooler::start(&server, "service") else {
        return;
    };
    let build = lists(&server.url_at(pooler.port), EXPOSED);
    let app = TestCluster::start(1, build).await.unwrap();
    until_sql(&server, "SELECT to_regproc('treewarden.send') IS NULL", "f").await;
    let web = connect(&server.url().replace("app@", "web@")).await;
    let is_denied = async |statement: &str| {
        format!("{:?}", web.batch_execute(statement).await).contains("permission denied")
    };
    assert!(is_denied(&push("1", 0..1)).await);
    server.sql("GRANT EXECUTE ON FUNCTION treewarden.send TO web");
    // The function must not find the objects of its caller.
    let own = "SET search_path = web, pg_catalog; CREATE TEMP TABLE inbox ();
        CREATE FUNCTION clock_timestamp() RETURNS timestamptz LANGUAGE sql
        AS 'SELECT (now() || $$invalid$$)::timestamptz'";
    web.batch_execute(own).await.unwrap();
    web.batch_execute(&push("n % 20", 0..100)).await.unwrap();
    for table in ["inbox", "inbox_dead", "inbox_lane", "inbox_command"] {
        assert!(is_denied(&format!("TABLE treewarden.{table}")).await);
    }
    for key in 0..20 {
        expect(app.node(0), key, (u128::from(key)..100).step_by(20)).await;
    }
    let channels = "SELECT * FROM pg_listening_channels()";
    let pooled = connect(&server.url_at(pooler.port)).await;
    assert!(pooled.query_typed(channels, &[]).await.unwrap().is_empty());
}

#[tokio::test]
async fn idle_inbox_is_quiet_and_a_commit_wakes_it() {
    let Some(server) = Server::start() else {
        return;
    };
    let app = start(&server).await;
    let client = connect(&server.url()).await;
    let polls = "SELECT max(query_start) FROM pg_stat_activity
        WHERE pid <> pg_backend_pid() AND query ~ 'inbox_dead LIMIT'";
    let last_poll = async || client.query_one(polls, &[]).await.unwrap().get(0);
    let mut previous: Option<SystemTime> = None;
    until_async("the watcher polls", async || {
        previous = last_poll().await;
        previous.is_some()
    })
    .await;
    let mut next = previous;
    until_async("the watcher polls again", async || {
        next = last_poll().await;
        next != previous
    })
    .await;
    assert!(next.unwrap() >= previous.unwrap() + Duration::from_secs(1));

    // No poll ends while this lock is held, so only a notification can start the transfer.
    client
        .batch_execute("BEGIN; LOCK treewarden.inbox_dead")
        .await
        .unwrap();
    server.sql(&push("1", 0..1));
    expect(app.node(0), 1, 0..1).await;
}

#[tokio::test]
async fn burst_of_commits_mutes_notifications_for_a_while() {
    let Some(server) = Server::start() else {
        return;
    };
    let app = start(&server).await;
    let client = connect(&server.url()).await;
    let mute = r#"hashtextextended('"treewarden".send', 0)"#;
    let is_muted =
        format!("SELECT count(*) > 0 FROM pg_locks WHERE objid::int8 = {mute} & 4294967295");
    let burst = format!("BEGIN; {} COMMIT;", push("n", 10..40)).repeat(4);
    until_async("the watcher mutes the senders", async || {
        client.batch_execute(&burst).await.unwrap();
        tokio::time::sleep(Duration::from_millis(200)).await;
        server.sql(&is_muted) == "t"
    })
    .await;
    until_sql(&server, &is_muted, "f").await;

    // psql prints the notifications that it receives.
    let notifies = |numbers| {
        let send = format!(r#"LISTEN """treewarden"""; {}"#, push("1", numbers));
        server.sql(&send).contains("treewarden")
    };
    assert!(notifies(0..1));
    let lock = format!("SELECT pg_advisory_lock({mute})");
    client.batch_execute(&lock).await.unwrap();
    assert!(!notifies(1..2));
    expect(app.node(0), 1, 0..2).await;
}

#[tokio::test]
async fn database_that_loses_deletions_and_reuses_ids_repeats_nothing() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut app = start(&server).await;
    app.stop(0).await;
    server.sql(&push("n % 2", 0..600));
    server.take_copy();
    server.sql(&push("0", 600..601));
    app.restart(0).await.unwrap();
    expect(app.node(0), 0, (0..601).step_by(2)).await;
    expect(app.node(0), 1, (1..601).step_by(2)).await;
    until_sql(&server, PENDING, "0").await;

    app.kill(0);
    server.fail_over_to_copy();
    server.sql("SELECT setval('treewarden.inbox_id_seq', 600)");
    server.sql(&push("0", 602..603));
    server.sql(&push("1", 601..602));
    app.restart(0).await.unwrap();
    expect(app.node(0), 0, (0..603).step_by(2)).await;
    expect(app.node(0), 1, (1..603).step_by(2)).await;
    until_sql(&server, PENDING, "0").await;

    // The stores of this app know none of the receipts that the database has confirmed.
    app.stop(0).await;
    take_over(&server.url(), "treewarden");
    let new = start(&server).await;
    server.sql(&push("0", 0..2));
    expect(new.node(0), 0, 0..2).await;
}

#[tokio::test]
async fn transfer_that_fails_after_its_commit_is_not_repeated() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut app = start(&server).await;
    server.sql("ALTER TABLE treewarden.inbox_lane ADD CONSTRAINT frozen CHECK (receipt = 0)");
    server.sql(&push("1", 0..5));
    expect(app.node(0), 1, 0..5).await;
    until_reported(app.system(0), "the SQL inbox is failing").await;
    app.kill(0);
    assert_eq!(server.sql(PENDING), "5");
    server.sql("ALTER TABLE treewarden.inbox_lane DROP CONSTRAINT frozen");
    server.sql(&push("1", 5..6));
    app.restart(0).await.unwrap();
    expect(app.node(0), 1, 0..6).await;
}

#[tokio::test]
async fn app_in_the_same_database_outlasts_a_lossy_failover() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let build = lists(&url, EXPOSED);
    let single = TestClusterBuilder::new(1).configure(move |config| config.database_url(&url));
    let app = single.start(build).await.unwrap();
    until_sql(&server, "SELECT to_regproc('treewarden.send') IS NULL", "f").await;
    // The copy has these rows, but not their transfer.
    let blocker = connect(&server.url()).await;
    blocker
        .batch_execute("BEGIN; LOCK treewarden.inbox_lane")
        .await
        .unwrap();
    server.sql(&push("1", 0..5));
    server.take_copy();
    blocker.batch_execute("COMMIT").await.unwrap();
    server.sql(&push("1", 900..901));
    expect(app.node(0), 1, (0..5).chain([900])).await;
    server.fail_over_to_copy();
    server.sql(&push("1", 5..7));
    expect(app.node(0), 1, 0..7).await;
}

#[tokio::test]
async fn command_that_one_replica_exposes_arrives_in_order() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.trusted_url_at(server.port);
    let replicas = TestClusterBuilder::new(2).cluster_on_postgres(&url);
    let mut app = replicas.start(lists(&url, &["push_length"])).await.unwrap();
    app.stop(1).await;
    app.restart_with(1, lists(&url, EXPOSED)).await.unwrap();
    let exposed = "SELECT count(*) FROM treewarden.inbox_command WHERE command = 'push'";
    until_sql(&server, exposed, "1").await;
    server.sql(&format!(
        r#"{} SELECT treewarden.send('lists', n::text, 'push_length', '{{"text": "a"}}')
        FROM generate_series(0, 63) AS n"#,
        push("n % 64", 100..164)
    ));
    app.stop(0).await;
    for number in 100..164 {
        expect(app.node(1), number % 64, [number.into(), 1]).await;
    }
    assert_eq!(
        server.sql("SELECT count(*) FROM treewarden.inbox_dead"),
        "0"
    );
}

#[tokio::test]
async fn removed_command_is_refused_and_a_second_app_needs_its_own_schema() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut app = start(&server).await;
    app.stop(0).await;
    server.sql(r#"SELECT treewarden.send('lists', '2', 'push_length', '{"text": "a"}')"#);
    app.restart_with(0, lists(&server.url(), &["push"]))
        .await
        .unwrap();
    // A message that was accepted before still arrives.
    expect(app.node(0), 2, [1]).await;
    assert_eq!(
        server.sql("SELECT command FROM treewarden.inbox_command"),
        "push"
    );

    let start_other = async |schema: &'static str| {
        let dir = treewarden_test_support::temp_dir();
        let system = treewarden::runtime::System::new("other");
        let config = AppConfig::new("other").data_dir(dir.path());
        let mut other = App::open(&system, config).await.unwrap();
        let lists = other.entities::<List>().unwrap();
        let inbox = || SqlInbox::new(&PostgresTarget::new(&server.url()).unwrap()).schema(schema);
        assert!(other.sql_inbox(inbox().expose(&lists, "missing")).is_err());
        assert!(other.sql_inbox(inbox().schema("a\"b")).is_err());
        let sender = other.sql_inbox(inbox().expose(&lists, "push")).unwrap();
        assert!(other.sql_inbox(inbox()).is_err());
        let tree = treewarden::prelude::Supervisor::one_for_one("other").child(other.child());
        let tree = tree.start(&system).await.unwrap();
        (system, (lists, sender), tree, dir)
    };
    let (system, _, _tree, _dir) = start_other("treewarden").await;
    until_reported(&system, "has the inbox of the app test").await;
    let (_system, other, _tree, _dir) = start_other("other-app").await;
    until_sql(
        &server,
        "SELECT to_regproc('\"other-app\".send') IS NULL",
        "f",
    )
    .await;
    server.sql(&push("1", 0..2));
    server.sql(&push("1", 5..6).replace("treewarden", "\"other-app\""));
    expect(app.node(0), 1, 0..2).await;
    expect(&other, 1, 5..6).await;
}

/// A later release, which has renamed `push`, and has added an argument and a command.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "list", version = 1)]
struct NextList(Vec<u128>);

#[treewarden::entity(name = "lists", key = u64)]
impl NextList {
    #[command(alias = "push")]
    pub fn append(&mut self, number: u128, factor: Option<u128>) {
        self.0.push(number * factor.unwrap_or(1));
    }

    /// An address has different forms in JSON and CBOR.
    pub fn measure(&mut self, value: f64, address: std::net::Ipv4Addr) {
        self.0.push(value.to_bits().into());
        self.0.push(address.to_bits().into());
    }
}

#[tokio::test]
async fn accepted_messages_wait_in_order_through_a_rollback_and_a_rename() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let first = || {
        let build = lists(&url, EXPOSED);
        move |app: &mut App| build(app).map(Some)
    };
    let next = || {
        let url = url.clone();
        move |app: &mut App| {
            let lists = app.entities::<NextList>()?;
            let target = PostgresTarget::new(&url)?;
            app.export(&lists, "lists", &target)?;
            app.sql_inbox(
                SqlInbox::new(&target)
                    .expose(&lists, "push")
                    .expose(&lists, "measure"),
            )?;
            Ok(None::<Lists>)
        }
    };
    let mut app = TestCluster::start(1, next()).await.unwrap();
    until_sql(
        &server,
        "SELECT to_regproc('treewarden.send') IS NULL OR to_regclass('lists') IS NULL",
        "f",
    )
    .await;
    app.stop(0).await;
    server.sql(
        r#"SELECT treewarden.send('lists', '1', 'measure',
            jsonb_build_object('value', 73 / 7::float8, 'address', '0.0.0.9'));
        SELECT treewarden.send('lists', '2', 'push', '{"number": 2, "factor": 4}')"#,
    );
    server.sql(&push("n", 1..4));

    app.restart_with(0, first()).await.unwrap();
    let rolled_back = app.node(0).clone().unwrap();
    until_sql(&server, PENDING, "0").await;
    expect(&rolled_back, 3, [3]).await;
    expect(&rolled_back, 1, []).await;
    let typed = rolled_back.1.message(rolled_back.0.of(3).push(4)).unwrap();
    app.stop(0).await;
    let client = connect(&url).await;
    client
        .execute_raw(typed.statement(), typed.parameters())
        .await
        .unwrap();

    app.restart_with(0, next()).await.unwrap();
    let expected = format!("[{}, 9, 1]\n[8, 2]\n[3, 4]", (73.0_f64 / 7.0).to_bits());
    until_sql(&server, "SELECT state FROM lists ORDER BY key", &expected).await;
}

#[tokio::test]
async fn notify_setting_accepts_each_spelling_of_a_boolean() {
    let Some(server) = Server::start() else {
        return;
    };
    start(&server).await.stop(0).await;

    // The output of psql names the channel of each notification that its session has received.
    let notifies = |value: &str| {
        let listen = r#"LISTEN treewarden; LISTEN """treewarden""""#;
        let send = push("1", 0..1);
        let output = server.sql(&format!(
            "{listen}; SET treewarden.notify = '{value}'; {send}"
        ));
        output.contains("treewarden")
    };
    for value in ["on", "true", "YES", "1", ""] {
        // A session of the stopped app may still hold the lock that mutes notifications.
        until_async("send notifies", async || notifies(value)).await;
    }
    for value in ["off", "OFF", "false", "f", "no", "0"] {
        assert!(!notifies(value), "{value}");
    }
}

#[tokio::test]
async fn due_message_precedes_later_ones_and_keys_need_no_cast() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut app = start(&server).await;
    app.stop(0).await;
    server.sql(
        "SET treewarden.notify = false;
        SELECT treewarden.send('lists', 1, 'push', '[0]');
        SELECT treewarden.send('lists', 1::int8, 'push', '[1]', clock_timestamp() + '0.2 s');
        SELECT pg_sleep(0.3);
        SELECT treewarden.send('lists', '1'::char(4), 'push', '[2]');
        SELECT treewarden.send('lists', repeat('0', 32)::uuid, 'push', '[0]')",
    );

    app.restart(0).await.unwrap();
    expect(app.node(0), 1, 0..3).await;
    let dead = "SELECT key FROM treewarden.inbox_dead";
    until_sql(&server, dead, "00000000-0000-0000-0000-000000000000").await;
}
