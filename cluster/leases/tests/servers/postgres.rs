//! PostgreSQL: a server of our own.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio_postgres::{Client, NoTls};
use treewarden_base::lease::{Lease, LeaseError};
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::postgres::{self, Postgres};

use crate::proxy::{answers_get_lost, slow_to_connect};
use crate::{Coming, eventually};
use treewarden_test_support::process::{Process, postgres_programs, quoted};
use treewarden_test_support::{free_port, skip};

const TTL: Duration = Duration::from_secs(60);

struct Server {
    process: Process,
    port: u16,
}

impl Server {
    fn start() -> Option<Self> {
        let Some(bin) = postgres_programs() else {
            skip("PostgreSQL");
            return None;
        };
        let (bin, port) = (quoted(&bin), free_port());
        // Passwords cost time, and most tests aren't about them.
        let prepare = format!(
            "{bin}/initdb -D $folder/data -U app --auth=trust --encoding=UTF8 --no-locale --no-sync
            echo host all app 127.0.0.1/32 trust >$folder/data/pg_hba.conf
            echo host all all 127.0.0.1/32 scram-sha-256 >>$folder/data/pg_hba.conf"
        );
        let server = format!(
            "{bin}/postgres -D $folder/data -p {port} -c listen_addresses=127.0.0.1 -c unix_socket_directories=$folder"
        );
        // Its processes share memory, which they have to leave before it can start again.
        let process = Process::start(&prepare, &server, "QUIT");
        Some(Self { process, port })
    }

    /// The server that most tests share.
    fn shared() -> Option<&'static Self> {
        static SHARED: OnceLock<Option<Server>> = OnceLock::new();
        SHARED.get_or_init(Self::start).as_ref()
    }

    fn url(&self) -> String {
        url(self.port)
    }

    fn leases(&self) -> Postgres {
        Postgres::new(&self.url()).expect("a good address")
    }

    /// A connection of somebody else, once the server answers.
    async fn client(&self) -> Client {
        for _ in 0..200 {
            if let Ok((client, connection)) = tokio_postgres::connect(&self.url(), NoTls).await {
                tokio::spawn(connection);
                return client;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("the server doesn't answer");
    }
}

fn url(port: u16) -> String {
    format!("postgres://app@127.0.0.1:{port}/postgres?sslmode=disable")
}

impl Subject for Server {
    fn client(&self) -> Arc<dyn Lease> {
        Arc::new(self.leases())
    }

    is_a_process!();

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        Box::pin(async move {
            let delete = "DELETE FROM treewarden_leases.lease WHERE name = $1";
            let deleted = Server::client(self).await.execute(delete, &[&name]).await;
            deleted.expect("it is deleted") == 1
        })
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn postgresql_conforms() {
    if let Some(server) = Server::start() {
        conformance::run(&server).await;
    }
}

#[tokio::test]
async fn an_answer_of_postgresql_that_got_lost_is_found_again() {
    if let Some(server) = Server::shared() {
        answers_get_lost(server.port, Duration::from_secs(6), |port| {
            Arc::new(Postgres::new(&url(port)).expect("a good address"))
        })
        .await;
    }
}

#[tokio::test]
async fn a_connection_that_takes_longer_than_a_request_may_is_there_for_the_next() {
    let Some(server) = Server::shared() else {
        return;
    };
    server.client().await;
    let port = slow_to_connect(server.port, Duration::from_secs(1)).await;
    let leases = Postgres::new(&url(port)).expect("a good address");
    // A request may take half a second.
    let ttl = Duration::from_millis(1500);
    let first = leases.acquire("slow", "me", ttl).await;
    assert!(
        matches!(first, Err(LeaseError::Unavailable { .. })),
        "{first:?}"
    );
    for _ in 0..100 {
        if leases.acquire("slow", "me", ttl).await.is_ok() {
            return;
        }
    }
    panic!("no connection is ever ready");
}

/// A table that only the holder of a lease may write, and the lease.
struct Resource {
    leases: Postgres,
    client: Client,
}

impl Resource {
    async fn new(server: &Server, table: &str) -> Self {
        let client = server.client().await;
        let create = format!("CREATE TABLE {table} (text text)");
        client.batch_execute(&create).await.expect("a table");
        let leases = server.leases();
        // Opens its connection.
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
    let leases = server.leases();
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
        // Whoever overlooks the error can't commit.
        transaction.commit().await.expect("a rollback");
    }
    assert_eq!(resource.count("invoices").await, 1);
}

#[tokio::test]
async fn a_long_transaction_keeps_others_out_and_its_own_lease_alive() {
    let Some(server) = Server::shared() else {
        return;
    };
    let mut resource = Resource::new(server, "orders").await;
    // A request may take a third of it, with its sync.
    let short = Duration::from_secs(6);
    let token = resource
        .leases
        .acquire("long", "a", short)
        .await
        .expect("a lease");
    let transaction = resource.client.transaction().await.expect("a transaction");
    let check = transaction
        .query(CHECK, &[&"long", &(token.0 as i64)])
        .await;
    check.expect("it holds");
    // The renewal doesn't wait for the transaction.
    assert_eq!(resource.leases.acquire("long", "a", short).await, Ok(token));
    tokio::time::sleep(short).await;
    let other = server.leases();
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
async fn a_role_without_rights_is_told_what_it_needs_and_one_with_few_takes_leases() {
    let Some(server) = Server::shared() else {
        return;
    };
    let owner = server.client().await;
    let role =
        "CREATE ROLE guest LOGIN PASSWORD 'gu3st'; REVOKE CREATE ON DATABASE postgres FROM PUBLIC";
    owner.batch_execute(role).await.expect("a role");
    let url = server.url().replace("app@", "guest:gu3st@");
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
async fn a_wrong_password_is_told_at_once_and_not_repeated() {
    let Some(server) = Server::shared() else {
        return;
    };
    let owner = server.client().await;
    let role = "CREATE ROLE known LOGIN PASSWORD 's3cret'";
    owner.batch_execute(role).await.expect("a role");
    let url = server.url().replace("app@", "known:wr0ng@");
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
