//! An app whose PostgreSQL database goes back in time, is down, or belongs to another service.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::Barrier;
use treewarden::app::tokio_postgres::Transaction;
use treewarden::app::{
    App, AppConfig, AppError, Context, Entities, PostgresReadModel, PostgresTarget, Stored, View,
};

use treewarden::persistence::storage::Postgres;
use treewarden::runtime::{ActionOrder, Failure, System};
use treewarden::testkit::{TestCluster, TestClusterBuilder};

use treewarden_test_support::postgres::Server;
use treewarden_test_support::{temp_dir, until, until_async, until_some};

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "amount", version = 1)]
struct Amount(i64);

#[derive(Default)]
struct Account(i64);

#[treewarden::entity(name = "accounts", key = u32, event = Amount)]
impl Account {
    pub fn pay(&self, to: u32, cents: i64, cx: &mut Context<Self>) {
        cx.persist(Amount(-cents));
        cx.send(cx.of::<Self>(to).receive(cents));
    }

    pub fn receive(&self, cents: i64, cx: &mut Context<Self>) {
        cx.persist(Amount(cents));
    }

    pub fn plan_interest(&self, cx: &mut Context<Self>) {
        cx.timer(
            "interest",
            Duration::from_secs(3600),
            cx.myself().receive(1),
        );
    }

    /// Meets the test twice. In between, messages wait in the entity's queue.
    pub async fn stall(&self, cx: &mut Context<Self>) {
        let barrier = cx.resource::<Arc<Barrier>>().clone();
        barrier.wait().await;
        barrier.wait().await;
    }

    pub fn balance(&self) -> i64 {
        self.0
    }

    fn apply(&mut self, event: &Amount) {
        self.0 += event.0;
    }
}

struct Credits;

impl PostgresReadModel for Credits {
    type Entity = Account;

    async fn reset(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        let reset = "CREATE TABLE IF NOT EXISTS credits (cents bigint); DELETE FROM credits";
        Ok(transaction.batch_execute(reset).await?)
    }

    async fn apply(
        &self,
        transaction: &Transaction<'_>,
        _: &u32,
        event: Amount,
    ) -> Result<(), Failure> {
        let insert = "INSERT INTO credits VALUES ($1)";
        Ok(transaction
            .execute(insert, &[&event.0.max(0)])
            .await
            .map(drop)?)
    }
}

struct Handles {
    accounts: Entities<Account>,
    view: View<Account, Amount>,
    barrier: Arc<Barrier>,
    admin: treewarden::app::Admin,
}

type Bank = TestCluster<Handles>;

fn build(app: &mut App) -> Result<Handles, Failure> {
    let accounts = app.entities::<Account>()?;
    let barrier = Arc::new(Barrier::new(2));
    app.provide(barrier.clone());
    let view = app.view(
        &accounts,
        "balances",
        |row: &mut Option<Amount>, _, event| {
            row.get_or_insert(Amount(0)).0 += event.0;
        },
    )?;
    Ok(Handles {
        accounts,
        view,
        barrier,
        admin: app.admin(),
    })
}

async fn start(nodes: usize, server: &Server) -> Bank {
    let url = server.url();
    let builder = TestClusterBuilder::new(nodes).configure(move |config| config.database_url(&url));
    builder.start(build).await.unwrap()
}

/// Makes the account `from` pay the next one.
async fn pay(bank: &Bank, from: u32, cents: i64, key: &str) {
    let call = || {
        bank.node(0)
            .accounts
            .of(from)
            .pay(from + 1, cents)
            .idempotency_key(key)
    };
    until_some("the payment", async || call().await.ok()).await;
}

/// Waits until the entities and the view show that `from` has paid this total to the next account.
async fn until_paid(bank: &Bank, from: u32, total: i64) {
    let Handles { accounts, view, .. } = bank.node(0);
    for (key, balance) in [(from, -total), (from + 1, total)] {
        until_async(&format!("account {key} has {balance}"), async || {
            accounts.of(key).balance().await == Ok(balance)
                && view
                    .get(key)
                    .await
                    .is_ok_and(|row| row.map_or(0, |row| row.0) == balance)
        })
        .await;
    }
}

async fn back_up(system: &System) {
    let act = async |verb: &str, value: &str| {
        let action = system
            .actions_at("backup/test")
            .into_iter()
            .find(|action| action.verb == verb);
        action
            .unwrap()
            .act(ActionOrder::by("test").value(value))
            .await
            .unwrap()
    };
    let started = act("start", "incremental").await;
    let run = started.rsplit(' ').next().unwrap();
    until_async("the backup", async || {
        act("progress.json", run)
            .await
            .contains(r#""is_done":true"#)
    })
    .await;
}

async fn until_metric(system: &System, name: &str, value: f64) {
    until(&format!("{name} is {value}"), || {
        let families = system.metrics().read().into_iter();
        let samples = families
            .filter(|family| family.name == name)
            .flat_map(|family| family.samples);
        samples.map(|sample| sample.value).reduce(|a, b| a + b) == Some(value)
    })
    .await;
}

/// Waits for a health problem, and returns whether the node is ready in spite of it.
async fn is_ready_with(system: &System, text: &str) -> bool {
    let find = async || {
        system
            .health()
            .read()
            .into_iter()
            .find(|problem| format!("{problem:?}").contains(text))
    };
    !until_some(text, find).await.blocks_readiness
}

#[tokio::test]
async fn idle_app_forgets_everything_that_a_failover_has_lost() {
    let Some((server, reports)) = Server::start().zip(Server::shared()) else {
        return;
    };
    reports.sql("CREATE SCHEMA reports");
    let target = format!("{}&options=-csearch_path%3Dreports", reports.url());
    let url = server.url();
    let dir = temp_dir();
    let backups = dir.path().to_owned();
    let bank = TestClusterBuilder::new(1)
        .configure(move |config| config.database_url(&url).backup_dir(&backups))
        .start(move |app| {
            let handles = build(app)?;
            let target = PostgresTarget::new(&target)?;
            app.postgres_read_model(&handles.accounts, "credits", &target, Credits)?;
            Ok(handles)
        });
    reports.sql("CREATE TABLE reports.credits (cents bigint)");
    let bank = bank.await.unwrap();
    let until_total = async |total: i64| {
        until_paid(&bank, 1, total).await;
        let sum = || reports.sql("SELECT sum(cents) FROM reports.credits");
        until("the read model agrees", || sum() == total.to_string()).await;
    };
    pay(&bank, 1, 1, "kept").await;
    server.take_copy();
    pay(&bank, 1, 10, "lost").await;
    bank.node(0)
        .accounts
        .of(3_u32)
        .plan_interest()
        .await
        .unwrap();
    until_total(11).await;
    until_metric(bank.system(0), "app_queue_pending", 1.0).await;
    back_up(bank.system(0)).await;

    server.fail_over_to_copy();
    until_total(1).await;
    until_metric(bank.system(0), "app_queue_pending", 0.0).await;
    until_metric(bank.system(0), "app_database_rolled_back", 1.0).await;
    assert!(is_ready_with(bank.system(0), "rolled back").await);
    pay(&bank, 1, 1, "kept").await;
    pay(&bank, 1, 100, "lost").await;
    until_total(101).await;

    // The previous backup has other events with the same sequence numbers.
    back_up(bank.system(0)).await;
    let backups = dir.path().to_owned();
    let restored =
        TestClusterBuilder::new(1).configure(move |config| config.restore_from(&backups));
    until_paid(&restored.start(build).await.unwrap(), 1, 101).await;
}

#[tokio::test]
async fn message_in_flight_from_a_lost_history_has_no_effect() {
    let Some(server) = Server::start() else {
        return;
    };
    let bank = start(1, &server).await;
    let Handles {
        accounts, barrier, ..
    } = bank.node(0);
    server.take_copy();
    let losing = async {
        barrier.wait().await;
        pay(&bank, 1, 10, "lost").await;
        until_metric(bank.system(0), "app_queue_pending", 1.0).await;
        server.fail_over_to_copy();
        until_metric(bank.system(0), "app_database_rolled_back", 1.0).await;
        barrier.wait().await;
    };
    let _ = tokio::join!(accounts.of(2_u32).stall().into_future(), losing);
    assert_eq!(accounts.of(2_u32).balance().await, Ok(0));
    pay(&bank, 1, 100, "new").await;
    until_paid(&bank, 1, 100).await;
}

#[tokio::test]
async fn app_waits_for_the_restore_of_a_dump_and_continues_with_it() {
    let Some(server) = Server::start() else {
        return;
    };
    let bank = start(1, &server).await;
    let dir = temp_dir();
    let run = |program, args: &[&str]| {
        let output = server
            .program(program)
            .args(args)
            .arg(dir.path().join("dump"))
            .output();
        assert!(output.as_ref().unwrap().status.success(), "{output:?}");
    };
    pay(&bank, 1, 1, "kept").await;
    run("pg_dump", &["-Fc", "-f"]);
    pay(&bank, 1, 10, "lost").await;
    until_paid(&bank, 1, 11).await;

    server.sql("DROP SCHEMA test CASCADE");
    for section in ["pre-data", "data", "post-data"] {
        assert!(!is_ready_with(bank.system(0), "is being restored").await);
        run("pg_restore", &["--section", section]);
    }
    pay(&bank, 1, 100, "new").await;
    until_paid(&bank, 1, 101).await;
    until_metric(bank.system(0), "app_database_rolled_back", 1.0).await;
}

#[tokio::test]
async fn outage_is_reported_while_reads_and_writes_wait() {
    let Some(server) = Server::start() else {
        return;
    };
    let bank = start(1, &server).await;
    let account = |key: u32| bank.node(0).accounts.of(key);
    account(1).receive(5).await.unwrap();
    server.crash();
    let outage = async {
        assert!(is_ready_with(bank.system(0), "PostgreSQL is unavailable").await);
        // The last check of the database covers the reads of one more second.
        let read = || account(1).balance().timeout(Duration::from_millis(100));
        until_async("reads wait", async || read().await.is_err()).await;
        server.resume();
        let read = account(1).balance().timeout(Duration::from_secs(600));
        assert_eq!(read.await, Ok(5));
    };
    let write = account(2).receive(1).timeout(Duration::from_secs(600));
    assert_eq!(tokio::join!(write.into_future(), outage).0, Ok(()));
    until("health is ok", || bank.system(0).health().read().is_empty()).await;
}

#[tokio::test]
async fn outage_is_reported_without_a_gap() {
    let Some(server) = Server::start() else {
        return;
    };
    let bank = start(1, &server).await;
    let system = bank.system(0);
    server.crash();

    // Health reports the first refused connection, seconds before the gauge does.
    is_ready_with(system, "PostgreSQL").await;
    tokio::select! {
        () = until_metric(system, "app_database_available", 0.0) => {}
        () = until("a gap", || system.health().read().is_empty()) => panic!("health is ok"),
    }
}

#[tokio::test]
async fn waiting_commits_are_reported_although_reads_work() {
    let Some(server) = Server::start() else {
        return;
    };
    let bank = start(1, &server).await;
    let account = bank.node(0).accounts.of(1_u32);
    account.receive(1).await.unwrap();

    // `CREATE INDEX` takes this lock.
    let lock = server.begin("LOCK test.store_entry IN SHARE MODE");
    let outage = async {
        assert!(is_ready_with(bank.system(0), "have been waiting for PostgreSQL").await);
        until_metric(bank.system(0), "app_database_available", 0.0).await;
        drop(lock);
    };
    let write = account.receive(1).timeout(Duration::from_secs(600));
    assert_eq!(tokio::join!(write.into_future(), outage).0, Ok(()));
    until("health is ok", || bank.system(0).health().read().is_empty()).await;
}

#[tokio::test]
async fn refused_login_is_an_outage_whose_cause_health_names() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.trusted_url_at(server.port);
    let builder = TestClusterBuilder::new(1).configure(move |config| config.database_url(&url));
    let bank = builder.start(build).await.unwrap();
    bank.node(0).accounts.of(1_u32).receive(1).await.unwrap();
    server.sql("ALTER ROLE trusted NOLOGIN");
    server.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'trusted'");
    let outage = async {
        assert!(is_ready_with(bank.system(0), "is not permitted to log in").await);
        server.sql("ALTER ROLE trusted LOGIN");
    };
    let write = bank.node(0).accounts.of(1_u32).receive(1);
    let write = write.timeout(Duration::from_secs(600)).into_future();
    assert_eq!(tokio::join!(write, outage).0, Ok(()));
    until("health is ok", || bank.system(0).health().read().is_empty()).await;
}

#[tokio::test]
async fn replaced_process_gives_no_stale_read() {
    let Some(server) = Server::start() else {
        return;
    };
    replace_a_process(&server).await;
}

#[tokio::test]
async fn replaced_process_gives_no_stale_read_from_tables_of_format_1() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql(&crate::postgres::format1::tables_of_format_1("test"));
    replace_a_process(&server).await;
    assert_eq!(server.sql("SELECT format FROM test.store"), "1");
}

async fn replace_a_process(server: &Server) {
    let replaced = start(1, server).await;
    let account = |bank: &Bank| bank.node(0).accounts.of(1_u32);
    account(&replaced).receive(5).await.unwrap();
    replaced.node(0).view.caught_up().await.unwrap();

    let mut successor = start(1, server).await;
    account(&successor).receive(-5).await.unwrap();
    account(&replaced).balance().await.unwrap_err();
    assert!(!is_ready_with(replaced.system(0), "has replaced this one").await);
    assert_eq!(account(&successor).balance().await, Ok(0));

    // Its service manager can then start it again.
    successor.kill(0);
    until_async("the replaced process exits", async || {
        account(&replaced).balance().await == Err(treewarden::runtime::AskError::Dead.into())
    })
    .await;
}

#[tokio::test]
async fn process_of_another_app_is_refused() {
    let Some(server) = Server::start() else {
        return;
    };
    let bank = start(1, &server).await;
    let dir = temp_dir();
    let config = AppConfig::new("other")
        .data_dir(dir.path())
        .database_url(server.url());
    let opened = App::open(&System::new("other"), config.database_schema("test")).await;
    let Err(AppError::OtherData(error)) = opened else {
        panic!("{opened:?}");
    };
    assert!(error.contains("belongs to app \"test\""), "{error}");
    bank.node(0).accounts.of(1_u32).receive(1).await.unwrap();
}

#[tokio::test]
async fn cluster_continues_after_a_failover_has_lost_transfers_and_moves() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut bank = start(3, &server).await;
    let pay_all = async |bank: &Bank, cents: i64, total| {
        for from in (0..16).step_by(2) {
            pay(bank, from, cents, &cents.to_string()).await;
            until_paid(bank, from, total).await;
        }
    };
    // A restart loses nothing, so the nodes keep their memory.
    server.crash();
    server.resume();
    bank.node(0).accounts.of(100_u32).pay(101, 1).await.unwrap();
    until_paid(&bank, 100, 1).await;
    until_metric(bank.system(0), "app_database_replaced", 0.0).await;

    server.take_copy();
    bank.stop(2).await;
    bank.ready().await;
    pay_all(&bank, 1, 1).await;
    server.fail_over_to_copy();
    pay_all(&bank, 10, 10).await;
    bank.ready().await;

    server.take_copy();
    pay(&bank, 0, 2, "lost").await;
    until_paid(&bank, 0, 12).await;
    server.revert_to_copy();
    pay_all(&bank, 20, 30).await;
    bank.ready().await;

    // This time, no process sees both servers.
    server.take_copy();
    bank.restart(2).await.unwrap();
    bank.ready().await;
    (0..3).for_each(|node| bank.kill(node));
    server.fail_over_to_copy();
    for node in 0..3 {
        bank.restart(node).await.unwrap();
    }
    bank.ready().await;
    pay_all(&bank, 100, 130).await;
}

#[tokio::test]
async fn node_that_starts_on_a_fresh_copy_opens_no_store() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = Arc::new(std::sync::Mutex::new(server.url()));
    let current = url.clone();
    let builder = TestClusterBuilder::new(3)
        .configure(move |config| config.database_url(&*current.lock().unwrap()));
    let mut bank = builder.start(build).await.unwrap();
    let dir = temp_dir();
    let dump = dir.path().join("dump");
    server.sql("CREATE DATABASE copy");
    let copy = server.url().replace("/postgres?", "/copy?");
    for (program, args) in [("pg_dump", ["-Fc", "-f"]), ("pg_restore", ["-d", &copy])] {
        let output = server.program(program).args(args).arg(&dump).output();
        assert!(output.as_ref().unwrap().status.success(), "{output:?}");
    }
    let on_copy = |select: &str| {
        let output = server
            .program("psql")
            .args(["-XqAt", "-d", &copy, "-c", select])
            .output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    };
    let claims = "SELECT sum(epoch) FROM test.log WHERE name LIKE 'ranges/%'";
    let before = on_copy(claims);
    assert!(!before.is_empty());

    *url.lock().unwrap() = copy.clone();
    bank.add().await.unwrap();
    let has_refused = async || {
        let mut problems = (0..3).flat_map(|node| bank.system(node).health().read());
        problems.find(|problem| {
            problem
                .to_string()
                .contains("not registered in its database")
        })
    };
    assert!(!until_some("a refusal", has_refused).await.blocks_readiness);
    let problems = bank.system(3).health().read();
    assert!(problems.iter().any(|problem| problem.blocks_readiness));
    bank.kill(3);
    assert_eq!(on_copy(claims), before);

    *url.lock().unwrap() = server.url();
    bank.restart(3).await.unwrap();
    pay(&bank, 1, 1, "after").await;
    until_paid(&bank, 1, 1).await;
}

#[tokio::test]
async fn fenced_node_is_unready_until_its_cluster_takes_the_schema_back() {
    let Some(server) = Server::start() else {
        return;
    };
    let bank = start(3, &server).await;
    pay(&bank, 1, 1, "before").await;
    // A writer that ignores the owner claims a store with a higher fencing token.
    let schema = || Postgres::at(server.url()).schema("test");
    let range = treewarden::sharding::range_of(&"1".to_owned());
    server.sql(&format!(
        "UPDATE test.log SET epoch = {token}, stamp = 1 WHERE name = 'ranges/{range}';
         INSERT INTO test.file VALUES ('ranges/{range}', 'token-{token}', 1)",
        token = 1_u64 << 62
    ));
    assert!(!is_ready_with(bank.system(bank.owner(1).unwrap()), "has fenced").await);

    schema().take_over_blocking("test", Some("test")).unwrap();
    pay(&bank, 1, 10, "after").await;
    until_paid(&bank, 1, 11).await;
    bank.ready().await;
}

#[tokio::test]
async fn query_of_the_guide_returns_the_history_of_an_entity() {
    let Some(server) = Server::shared() else {
        return;
    };
    let url = server.url();
    let bank = TestClusterBuilder::new(1)
        .configure(move |config| config.database_url(&url).database_schema("queried"));
    let bank = bank.start(build).await.unwrap();
    for (key, cents) in [(7_u32, 5), (77, 1), (7, 9)] {
        bank.node(0).accounts.of(key).receive(cents).await.unwrap();
    }
    let guide = "../../docs/guides/postgresql.md";
    let guide = std::fs::read_to_string(guide).unwrap();
    let query = guide
        .split("```")
        .find_map(|block| block.strip_prefix("sql"))
        .unwrap();
    let rows = server.sql(&query.replace("shop.", "queried."));
    let without_time = rows.lines().map(|row| row.rsplit_once('|').unwrap().0);
    assert_eq!(
        without_time.collect::<Vec<_>>(),
        [r"1|event|amount|1|\x05", r"2|event|amount|1|\x09"]
    );
}

#[tokio::test]
async fn upgrade_converts_the_log_under_load_and_read_models_continue() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("CREATE TABLE credits (cents bigint)");
    let url = server.url();
    let target = server.url();
    let bank = TestClusterBuilder::new(1)
        .configure(move |config| config.database_url(&url).format_level_for_tests(1))
        .start(move |app| {
            let handles = build(app)?;
            let target = PostgresTarget::new(&target)?;
            app.postgres_read_model(&handles.accounts, "credits", &target, Credits)?;
            Ok(handles)
        });
    let bank = bank.await.unwrap();
    let until_credited = async |total: i64| {
        until("the read model agrees", || {
            server.sql("SELECT sum(cents) FROM credits") == total.to_string()
        })
        .await;
    };
    let layout = || server.sql("SELECT format, EXISTS (SELECT FROM test.chunk) FROM test.store");
    pay(&bank, 1, 1, "first").await;
    until_credited(1).await;
    assert_eq!(layout(), "2|t");
    // A rebuild would remove this row. The constraint keeps the read model behind.
    server.sql("INSERT INTO credits VALUES (1000); ALTER TABLE credits ADD CONSTRAINT stalled CHECK (cents <> 2)");
    pay(&bank, 1, 2, "second").await;

    let admin = &bank.node(0).admin;
    let mut total = 3;
    admin.upgrade_formats().await.unwrap();
    treewarden_test_support::soon(async {
        while !admin.formats().await.unwrap().is_complete() {
            pay(&bank, 1, 1, &total.to_string()).await;
            total += 1;
        }
    })
    .await;
    assert_eq!(layout(), "3|f");
    server.sql("ALTER TABLE credits DROP CONSTRAINT stalled");
    pay(&bank, 1, 1, "first").await;
    until_paid(&bank, 1, total).await;
    until_credited(1000 + total).await;
}
