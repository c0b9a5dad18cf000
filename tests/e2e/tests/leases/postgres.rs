//! Leases from a real PostgreSQL server.

use std::sync::Arc;
use std::time::Duration;

use tokio_postgres::{Client, NoTls};
use treewarden_base::lease::{Lease, LeaseError};
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::postgres::{self, Postgres};

use super::fixture::proxy::{answers_get_lost, slow_to_connect};
use super::fixture::{Coming, eventually};
use treewarden_test_support::postgres::Server;
use treewarden_test_support::until_async;

const TTL: Duration = Duration::from_secs(60);

fn url(server: &Server) -> String {
    server.trusted_url_at(server.port)
}

fn leases(server: &Server) -> Postgres {
    Postgres::new(&url(server)).expect("a good address")
}

/// Opens a separate connection as a superuser.
async fn connect(server: &Server) -> Client {
    let connected = tokio_postgres::connect(&url(server), NoTls).await;
    let (client, connection) = connected.expect("the server is running");
    tokio::spawn(connection);
    client
}

struct Restartable(Server);

impl Subject for Restartable {
    fn client(&self) -> Arc<dyn Lease> {
        Arc::new(leases(&self.0))
    }

    fn ttl(&self) -> Duration {
        Duration::from_secs(1)
    }

    fn set_running(&self, is_running: bool) -> Coming<'_, bool> {
        if is_running {
            self.0.resume();
        } else {
            self.0.crash();
        }
        Box::pin(async { true })
    }

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        Box::pin(async move {
            let delete = "DELETE FROM treewarden_leases.lease WHERE name = $1";
            let deleted = connect(&self.0).await.execute(delete, &[&name]).await;
            deleted.expect("it is deleted") == 1
        })
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn postgresql_conforms() {
    if let Some(server) = Server::start() {
        conformance::run(&Restartable(server)).await;
    }
}

#[tokio::test]
async fn retry_recovers_from_a_lost_postgresql_response() {
    if let Some(server) = Server::shared() {
        answers_get_lost(server.port, Duration::from_secs(3), |port| {
            Arc::new(Postgres::new(&server.trusted_url_at(port)).expect("a good address"))
        })
        .await;
    }
}

#[tokio::test]
async fn slow_connection_outlasts_its_request_and_serves_the_next() {
    let Some(server) = Server::shared() else {
        return;
    };
    let port = slow_to_connect(server.port, Duration::from_secs(1)).await;
    let leases = Postgres::new(&server.trusted_url_at(port)).expect("a good address");
    // With this TTL, a request times out after half a second.
    let ttl = Duration::from_millis(1500);
    let first = leases.acquire("slow", "me", ttl).await;
    assert!(
        matches!(first, Err(LeaseError::Unavailable { .. })),
        "{first:?}"
    );
    let is_granted = async || leases.acquire("slow", "me", ttl).await.is_ok();
    until_async("a connection is ready", is_granted).await;
}

/// A table that only the holder of a lease may write, and the provider of that lease.
struct Resource {
    leases: Postgres,
    client: Client,
}

impl Resource {
    async fn new(server: &Server, table: &str) -> Self {
        let client = connect(server).await;
        let create = format!("CREATE TABLE {table} (text text)");
        client.batch_execute(&create).await.expect("a table");
        let leases = leases(server);
        // The first request opens the provider's connection.
        eventually(&leases, table).await;
        Self { leases, client }
    }

    async fn count(&self, table: &str) -> i64 {
        let count = format!("SELECT count(*) FROM {table}");
        let row = self.client.query_one(&count, &[]).await;
        row.expect("a number").get(0)
    }
}

const CHECK: &str = "SELECT treewarden_leases.require_token($1, $2)";

#[tokio::test]
async fn a_writer_whose_token_is_too_old_writes_nothing() {
    let Some(server) = Server::shared() else {
        return;
    };
    let mut resource = Resource::new(server, "invoices").await;
    let leases = leases(server);
    let first = leases.acquire("late", "a", TTL).await.expect("a lease");
    let first_token = first.0 as i64;
    let transaction = resource.client.transaction().await.expect("a transaction");
    let check = transaction.query(CHECK, &[&"late", &first_token]).await;
    check.expect("it holds");
    let write = "INSERT INTO invoices VALUES ('in time')";
    transaction
        .batch_execute(write)
        .await
        .expect("it is written");
    transaction.commit().await.expect("it is committed");

    leases.release("late", "a", first).await.expect("released");
    let second = resource
        .leases
        .acquire("late", "b", TTL)
        .await
        .expect("a lease");
    for (name, token) in [
        ("late", first_token),
        ("late", second.0 as i64 + 1),
        ("none", 1),
    ] {
        let transaction = resource.client.transaction().await.expect("a transaction");
        let write = "INSERT INTO invoices VALUES ('late')";
        transaction
            .batch_execute(write)
            .await
            .expect("it is written");
        let error = transaction.query(CHECK, &[&name, &token]).await;
        let error = error.expect_err("it holds no more");
        let said = error.as_db_error().expect("the server says it");
        assert_eq!(said.code().code(), "TW001");
        assert!(said.message().contains(&token.to_string()), "{said:?}");
        // A writer that ignores the error still cannot commit.
        transaction.commit().await.expect("a rollback");
    }
    assert_eq!(resource.count("invoices").await, 1);
}

#[tokio::test]
async fn long_transaction_blocks_takeovers_but_not_renewals() {
    let Some(server) = Server::shared() else {
        return;
    };
    let mut resource = Resource::new(server, "orders").await;
    let token = resource
        .leases
        .acquire("long", "a", TTL)
        .await
        .expect("a lease");
    let transaction = resource.client.transaction().await.expect("a transaction");
    let check = transaction
        .query(CHECK, &[&"long", &(token.0 as i64)])
        .await;
    check.expect("it holds");
    // The renewal doesn't wait for the transaction.
    assert_eq!(resource.leases.acquire("long", "a", TTL).await, Ok(token));
    server.sql("UPDATE treewarden_leases.lease SET ends = now() WHERE name = 'long'");
    let other = leases(server);
    assert_eq!(other.acquire("long", "b", TTL).await, Err(LeaseError::Held));
    let write = "INSERT INTO orders VALUES ('nobody else has had it')";
    transaction
        .batch_execute(write)
        .await
        .expect("it is written");
    transaction.commit().await.expect("it is committed");
    let next = other.acquire("long", "b", TTL).await.expect("a lease");
    assert!(next > token);
    assert_eq!(resource.count("orders").await, 1);
}

#[tokio::test]
async fn missing_privileges_are_named_and_minimal_ones_suffice() {
    let Some(server) = Server::shared() else {
        return;
    };
    let owner = connect(server).await;
    let role =
        "CREATE ROLE guest LOGIN PASSWORD 'gu3st'; REVOKE CREATE ON DATABASE postgres FROM PUBLIC";
    owner.batch_execute(role).await.expect("a role");
    let url = url(server).replace("trusted@", "guest:gu3st@");
    let leases = || {
        let leases = Postgres::new(&url).expect("a good address");
        leases.schema("for \"guests\"").expect("a good name")
    };
    let refused = leases().acquire("a", "guest", TTL).await;
    let Err(LeaseError::Unavailable { why }) = refused else {
        panic!("{refused:?}");
    };
    assert!(why.contains("setup") && !why.contains("gu3st"), "{why}");

    let setup = postgres::setup("for \"guests\"").expect("a good name");
    for _ in 0..2 {
        owner.batch_execute(&setup).await.expect("tables");
    }
    let grant = "GRANT USAGE ON SCHEMA \"for \"\"guests\"\"\" TO guest;
        GRANT SELECT, INSERT, UPDATE ON \"for \"\"guests\"\"\".lease TO guest";
    owner.batch_execute(grant).await.expect("rights");
    let leases = leases();
    let token = leases.acquire("a", "guest", TTL).await.expect("a lease");
    assert_eq!(leases.acquire("a", "guest", TTL).await, Ok(token));
    leases.release("a", "guest", token).await.expect("released");
}

#[tokio::test]
async fn lease_expires_on_time_after_the_clock_steps_back() {
    let Some(server) = Server::shared() else {
        return;
    };
    let leases = |url: &str| Postgres::new(url).unwrap().schema("stepped").unwrap();
    // This is the table of release 0.1.4. Only its owner can add the column.
    server.sql(&postgres::setup("stepped").unwrap());
    server.sql(
        "ALTER TABLE stepped.lease DROP renewed; CREATE ROLE tenant LOGIN PASSWORD 't3nant';
         GRANT USAGE ON SCHEMA stepped TO tenant; GRANT ALL ON stepped.lease TO tenant",
    );
    let tenant = leases(&url(server).replace("trusted@", "tenant:t3nant@"));
    let owner = leases(&url(server));
    let hour = Duration::from_secs(3600);
    let acquire = async |leases: &Postgres, name, holder, ttl| {
        let is_granted = async || leases.acquire(name, holder, ttl).await.is_ok();
        until_async("the lease is granted", is_granted).await;
    };
    acquire(&tenant, "old", "a", hour).await;
    acquire(&owner, "long", "a", hour).await;
    acquire(&owner, "short", "a", Duration::from_secs(1)).await;

    server.sql("UPDATE stepped.lease SET ends = ends + '9 days', renewed = renewed + '9 days'");
    acquire(&owner, "short", "b", hour).await;
    for name in ["old", "long", "long"] {
        assert_eq!(owner.acquire(name, "b", hour).await, Err(LeaseError::Held));
    }
}

#[tokio::test]
async fn wrong_password_error_has_a_remedy_and_omits_the_password() {
    let Some(server) = Server::shared() else {
        return;
    };
    let owner = connect(server).await;
    let role = "CREATE ROLE known LOGIN PASSWORD 's3cret'";
    owner.batch_execute(role).await.expect("a role");
    let url = url(server).replace("trusted@", "known:wr0ng@");
    let leases = Postgres::new(&url).expect("a good address");
    let refused = leases.acquire("a", "me", TTL).await;
    let Err(LeaseError::Unavailable { why }) = refused else {
        panic!("{refused:?}");
    };
    assert!(
        why.contains("check the user") && !why.contains("wr0ng"),
        "{why}"
    );
    assert!(!format!("{leases:?}").contains("wr0ng"));
}
