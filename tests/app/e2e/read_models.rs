//! Read models in a real PostgreSQL server.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;
use treewarden::app::tokio_postgres::Transaction;
use treewarden::app::{
    App, Entities, PostgresReadModel, PostgresTarget, ReadModel, ReadModelOptions,
};
use treewarden::runtime::{ActionOrder, Failure};
use treewarden::testkit::{TestCluster, TestClusterBuilder};
use treewarden_test_support::postgres::Server;
use treewarden_test_support::{soak, until, until_async};

use super::fixtures::accounts::{
    Account, AccountEvent, Profile, deposit, keys, restore_without, retry,
};

/// The handler ignores the error that a deposit of this amount causes.
const IGNORED_ERROR: i64 = 666;
/// The handler hangs after it has added a deposit of this amount.
const HANGS: i64 = 777;

struct Balances;

impl PostgresReadModel for Balances {
    type Entity = Account;

    async fn reset(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        let reset = "DROP TABLE IF EXISTS balances;
            CREATE TABLE balances (account text PRIMARY KEY, cents bigint NOT NULL);
            INSERT INTO resets DEFAULT VALUES";
        Ok(transaction.batch_execute(reset).await?)
    }

    async fn apply(
        &self,
        transaction: &Transaction<'_>,
        account: &String,
        event: AccountEvent,
    ) -> Result<(), Failure> {
        let add = "INSERT INTO balances VALUES ($1, $2)
            ON CONFLICT (account) DO UPDATE SET cents = balances.cents + $2";
        match event {
            AccountEvent::Deposited(IGNORED_ERROR) => drop(transaction.batch_execute("?").await),
            AccountEvent::Deposited(cents) => {
                transaction.execute(add, &[account, &cents]).await?;
                if cents == HANGS {
                    std::future::pending::<()>().await;
                }
            }
            AccountEvent::Closed => {}
        }
        Ok(())
    }

    async fn delete(&self, transaction: &Transaction<'_>, account: &String) -> Result<(), Failure> {
        let delete = "DELETE FROM balances WHERE account = $1";
        Ok(transaction.execute(delete, &[account]).await.map(drop)?)
    }
}

/// A schema of one test's own.
struct Database<'s> {
    server: &'s Server,
    schema: &'static str,
}

type Bank = (Entities<Account>, ReadModel);

impl<'s> Database<'s> {
    fn new(server: &'s Server, schema: &'static str) -> Self {
        server.sql(&format!(
            "CREATE SCHEMA {schema}; CREATE TABLE {schema}.resets ()"
        ));
        Self { server, schema }
    }

    fn url(&self) -> String {
        let url = self.server.url();
        let schema = self.schema;
        format!("{url}&application_name={schema}&options=-csearch_path%3D{schema}")
    }

    fn sql(&self, statements: &str) -> String {
        let schema = self.schema;
        self.server
            .sql(&format!("SET search_path = {schema}; {statements}"))
    }

    /// Returns the number of rows, their lowest and highest balance, and the number of resets.
    fn summary(&self) -> String {
        self.sql(
            "SELECT count(*), min(cents), max(cents), (SELECT count(*) FROM resets) FROM balances",
        )
    }

    async fn latest(&self, (_, balances): &Bank) -> String {
        retry(|| balances.caught_up()).await;
        self.summary()
    }

    fn bank(&self, version: u32) -> impl Fn(&mut App) -> Result<Bank, Failure> + use<> {
        let url = self.url();
        move |app| bank(app, &PostgresTarget::with_connections(&url, 2)?, version)
    }
}

fn bank(app: &mut App, target: &PostgresTarget, version: u32) -> Result<Bank, Failure> {
    let accounts = app.entities::<Account>()?;
    let options = ReadModelOptions::new("balances").version(version);
    let balances = app.postgres_read_model(&accounts, options, target, Balances)?;
    Ok((accounts, balances))
}

async fn until_failing((_, balances): &Bank, cause: &str) {
    let is_failing = async || {
        let failing = balances.status().await.failing;
        failing.values().any(|found| found.contains(cause))
    };
    until_async(cause, is_failing).await;
}

/// A release of the accounts whose keys are numbers.
#[derive(Default)]
struct Numbered;

#[treewarden::entity(name = "accounts", key = u64, event = AccountEvent)]
impl Numbered {
    fn apply(&mut self, _: &AccountEvent) {}

    pub fn touch(&self) {}
}

impl PostgresReadModel for Numbered {
    type Entity = Self;

    async fn reset(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        Balances.reset(transaction).await
    }

    async fn apply(
        &self,
        to: &Transaction<'_>,
        key: &u64,
        event: AccountEvent,
    ) -> Result<(), Failure> {
        Balances.apply(to, &key.to_string(), event).await
    }

    async fn delete_unparsed(&self, from: &Transaction<'_>, key: &str) -> Result<(), Failure> {
        Balances.delete(from, &key.into()).await
    }
}

#[tokio::test]
async fn entity_whose_key_no_longer_parses_is_deleted_with_its_row() {
    let Some(server) = Server::start() else {
        return;
    };
    let database = Database::new(&server, "rekeyed");
    let first = database.bank(1);
    let first = move |app: &mut App| first(app).map(|(accounts, model)| (Some(accounts), model));
    let mut app = TestCluster::start(1, first).await.unwrap();
    let keys = ["old", "older", "7"].map(String::from);
    deposit(app.node(0).0.as_ref().unwrap(), &keys, 1).await;
    retry(|| app.node(0).1.caught_up()).await;
    // A rebuild cannot pass the events of such an entity until it is deleted.
    for (version, key, summary) in [(1, "old", "2|1|1|1"), (2, "older", "1|1|1|2")] {
        let url = database.url();
        let second = move |app: &mut App| {
            let accounts = app.entities::<Numbered>()?;
            let options = ReadModelOptions::new("balances").version(version);
            let target = PostgresTarget::new(&url)?;
            Ok((
                None,
                app.postgres_read_model(&accounts, options, &target, Numbered)?,
            ))
        };
        app.stop(0).await;
        app.restart_with(0, second).await.unwrap();
        let actions = app.system(0).actions().all();
        let delete = actions.iter().find(|action| action.verb == "delete");
        let order = ActionOrder::by("test").value(key);
        delete.unwrap().act(order).await.unwrap();
        retry(|| app.node(0).1.caught_up()).await;
        assert_eq!(database.summary(), summary);
    }
}

#[tokio::test]
async fn events_count_once_through_a_kill_and_a_database_crash() {
    let Some(server) = Server::start() else {
        return;
    };
    let database = Database::new(&server, "outage");
    let keys = keys(5);
    let mut app = TestCluster::start(1, database.bank(1)).await.unwrap();
    deposit(&app.node(0).0, &keys, 1).await;
    assert_eq!(database.latest(app.node(0)).await, "5|1|1|1");

    server.crash();
    deposit(&app.node(0).0, &keys, 2).await;
    app.kill(0);
    app.restart(0).await.unwrap();
    deposit(&app.node(0).0, &keys, 4).await;
    until_failing(app.node(0), "failed to connect").await;
    assert!(app.system(0).health().is_ready());
    server.resume();
    assert_eq!(database.latest(app.node(0)).await, "5|7|7|1");
    assert!(app.node(0).1.status().await.is_healthy());

    // The transaction is aborted, so its commit would be a silent rollback.
    deposit(&app.node(0).0, &keys[..1], IGNORED_ERROR).await;
    until_failing(app.node(0), "at event accounts/a000#4").await;
}

#[tokio::test]
async fn sql_query_after_a_token_sees_the_write() {
    let Some(server) = Server::shared() else {
        return;
    };
    let database = Database::new(server, "tokens");
    let url = database.url();
    let build = move |app: &mut App| {
        let accounts = app.entities::<Account>()?;
        let target = PostgresTarget::new(&url)?;
        let options = ReadModelOptions::new("balances").interval(Duration::from_secs(3600));
        let balances = app.postgres_read_model(&accounts, options, &target, Balances)?;
        Ok((accounts, balances))
    };
    let app = TestCluster::start(1, build).await.unwrap();
    let (accounts, balances) = app.node(0);
    for cents in ["1", "2", "3"] {
        let (token, ()) = accounts.of("a").deposit(1).with_token().await.unwrap();
        balances.wait_for(&token).await.unwrap();
        assert_eq!(database.sql("SELECT cents FROM balances"), cents);
    }
}

#[tokio::test]
async fn hanging_batch_is_cancelled_without_an_effect() {
    let Some(server) = Server::shared() else {
        return;
    };
    let database = Database::new(server, "hanging_batch");
    let url = database.url();
    let app = TestCluster::start(1, move |app| {
        let accounts = app.entities()?;
        let target = PostgresTarget::with_connections(&url, 2)?;
        let options = ReadModelOptions::new("balances").handler_timeout(Duration::from_millis(500));
        let balances = app.postgres_read_model(&accounts, options, &target, Balances)?;
        Ok((accounts, balances))
    });
    let app = app.await.unwrap();
    deposit(&app.node(0).0, &keys(1), HANGS).await;
    until_failing(app.node(0), "accounts/a000#1: the batch was cancelled").await;
    assert_eq!(database.sql("SELECT count(*) FROM balances"), "0");
}

#[tokio::test]
async fn read_model_continues_from_a_restored_database() {
    let Some(server) = Server::shared() else {
        return;
    };
    let database = Database::new(server, "older_database");
    let keys = keys(2);
    let app = TestCluster::start(1, database.bank(1)).await.unwrap();
    let bank = app.node(0);
    deposit(&bank.0, &keys, 1).await;
    assert_eq!(database.latest(bank).await, "2|1|1|1");
    let cursor = database.sql("SELECT cursor FROM treewarden_read_models WHERE name = 'balances'");
    deposit(&bank.0, &keys, 2).await;
    assert_eq!(database.latest(bank).await, "2|3|3|1");
    let restore = format!(
        "UPDATE treewarden_read_models SET cursor = '{cursor}' WHERE name = 'balances';
        UPDATE balances SET cents = 1"
    );

    database.sql(&restore);
    assert_eq!(database.latest(bank).await, "2|3|3|1");
    database.sql(&restore);
    deposit(&bank.0, &keys, 4).await;
    until("the next batch notices", || database.summary() == "2|7|7|1").await;
}

#[tokio::test]
async fn idle_read_model_notices_that_its_tables_are_gone() {
    let Some(server) = Server::shared() else {
        return;
    };
    let database = Database::new(server, "idle");
    let app = TestCluster::start(1, database.bank(1)).await.unwrap();
    deposit(&app.node(0).0, &keys(2), 1).await;
    assert_eq!(database.latest(app.node(0)).await, "2|1|1|1");
    database.sql("DROP TABLE treewarden_read_models; DELETE FROM balances");
    let is_rebuilt = async || {
        tokio::time::sleep(Duration::from_millis(500)).await;
        database.summary() == "2|1|1|2"
    };
    until_async("it is rebuilt", is_rebuilt).await;
}

#[tokio::test]
async fn restore_and_new_version_rebuild_and_an_old_version_fails() {
    let Some(server) = Server::shared() else {
        return;
    };
    let database = Database::new(server, "versions");
    let mut app = TestCluster::start(1, database.bank(1)).await.unwrap();
    deposit(&app.node(0).0, &keys(3), 4).await;
    assert_eq!(database.latest(app.node(0)).await, "3|4|4|1");
    restore_without(&mut app, "accounts/a000").await;
    assert_eq!(database.latest(app.node(0)).await, "2|4|4|2");

    app.stop(0).await;
    app.restart_with(0, database.bank(2)).await.unwrap();
    assert_eq!(database.latest(app.node(0)).await, "2|4|4|3");
    app.stop(0).await;
    app.restart_with(0, database.bank(1)).await.unwrap();
    until_failing(app.node(0), "the database has version 2").await;
    assert_eq!(database.summary(), "2|4|4|3");
    app.node(0).1.rebuild().await.unwrap();
    assert_eq!(database.latest(app.node(0)).await, "2|4|4|4");
}

/// Occupies a connection with each state, until the test adds a permit to `release`.
#[derive(Clone)]
struct Blocker {
    entered: Arc<Semaphore>,
    release: Arc<Semaphore>,
}

impl PostgresReadModel for Blocker {
    type Entity = Profile;

    async fn reset(&self, _: &Transaction<'_>) -> Result<(), Failure> {
        Ok(())
    }

    async fn apply(&self, _: &Transaction<'_>, _: &u64, _: Profile) -> Result<(), Failure> {
        self.entered.add_permits(1);
        drop(self.release.acquire().await?);
        Ok(())
    }
}

#[tokio::test]
async fn former_owner_does_not_apply_events_again() {
    let Some(server) = Server::shared() else {
        return;
    };
    let database = Database::new(server, "former_owner");
    let keys = keys(1);
    let process = || {
        let url = server.url();
        let builder = TestClusterBuilder::new(1);
        builder.configure(move |config| config.database_url(&url).database_schema("shared_store"))
    };
    let blocker = Blocker {
        entered: Arc::new(Semaphore::new(0)),
        release: Arc::new(Semaphore::new(0)),
    };
    let url = database.url();
    let model = blocker.clone();
    let build = move |app: &mut App| {
        let target = PostgresTarget::with_connections(&url, 1)?;
        let profiles = app.entities()?;
        let blocked = app.postgres_read_model(&profiles, "blocker", &target, model.clone())?;
        Ok((bank(app, &target, 1)?, profiles, blocked))
    };
    let former = process().start(build).await.unwrap();
    let (bank, profiles, blocked) = former.node(0);
    deposit(&bank.0, &keys, 1).await;
    assert_eq!(database.latest(bank).await, "1|1|1|1");

    // The former owner has read the next event, and waits for its only connection.
    profiles.of(1).rename("block".into()).await.unwrap();
    drop(blocker.entered.acquire().await);
    deposit(&bank.0, &keys, 2).await;
    let has_read = async || !bank.1.status().await.lag.age.is_zero();
    until_async("the event is read", has_read).await;
    let current = process().start(database.bank(1)).await.unwrap();
    assert_eq!(database.latest(current.node(0)).await, "1|3|3|1");

    blocker.release.add_permits(1);
    // This needs the connection, so the pending batch has had its turn.
    drop(blocked.caught_up().await);
    assert_eq!(database.latest(current.node(0)).await, "1|3|3|1");
}

/// The second deployment has three nodes in a soak run.
#[tokio::test]
async fn another_deployment_resets_the_shared_table_once() {
    let Some(server) = Server::shared() else {
        return;
    };
    let database = Database::new(server, "cluster");
    let keys = keys(40);
    // The tables were filled by a deployment with one store.
    let single = TestCluster::start(1, database.bank(1)).await.unwrap();
    deposit(&single.node(0).0, &keys, 100).await;
    assert_eq!(database.latest(single.node(0)).await, "40|100|100|1");
    drop(single);
    super::sql::take_over(&server.url(), "cluster");

    let nodes = soak(1, 3);
    let url = server.url();
    let cluster = TestClusterBuilder::new(nodes)
        .configure(move |config| config.database_url(&url).database_schema("cluster_stores"));
    let mut cluster = cluster.start(database.bank(1)).await.unwrap();
    deposit(&cluster.node(0).0, &keys, 1).await;
    assert_eq!(database.latest(cluster.node(nodes / 2)).await, "40|1|1|2");
    let connections = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'cluster'";
    assert!(database.sql(connections).parse::<u32>().unwrap() <= 3 * 2);

    deposit(&cluster.node(0).0, &keys, 2).await;
    cluster.stop(nodes - 1).await;
    if nodes == 1 {
        cluster.restart(0).await.unwrap();
    }
    cluster.ready().await;
    assert_eq!(database.latest(cluster.node(0)).await, "40|3|3|2");
    let requests = Cell::new(0);
    let rebuild = retry(|| {
        requests.set(requests.get() + 1);
        cluster.node(0).1.rebuild()
    });
    tokio::join!(rebuild, deposit(&cluster.node(nodes / 2).0, &keys, 4));
    let summary = database.latest(cluster.node(0)).await;
    let resets: u32 = summary
        .strip_prefix("40|7|7|")
        .expect(&summary)
        .parse()
        .unwrap();
    assert!((3..=2 + requests.get()).contains(&resets), "{resets}");
}

#[tokio::test]
async fn deleted_entity_leaves_the_read_model_and_the_tables_of_the_store() {
    let Some(server) = Server::shared() else {
        return;
    };
    let database = Database::new(server, "deleting");
    let url = server.url();
    let bank = database.bank(1);
    let app = TestClusterBuilder::new(1)
        .configure(move |config| config.database_url(&url).database_schema("deleting_app"))
        .start(move |app| Ok((bank(app)?, app.admin())));
    let app = app.await.unwrap();
    let (bank, admin) = app.node(0);
    for (account, cents) in [("erased", 5), ("kept", 7)] {
        bank.0.of(account).deposit(cents).await.unwrap();
    }
    // The text of a row has its bytes in hexadecimal.
    let erased = "SELECT count(*) > 0 FROM deleting_app.store_journal j
        FULL JOIN deleting_app.store_entry e ON e.journal = j.number
        WHERE j IS NULL OR strpos(concat(j, e), encode('erased', 'hex')) > 0";
    assert_eq!(server.sql(erased), "t");

    bank.0.delete("erased").await.unwrap();
    admin.purge().await.unwrap();
    assert_eq!(database.latest(bank).await, "1|7|7|1");
    assert_eq!(server.sql(erased), "f");
}
