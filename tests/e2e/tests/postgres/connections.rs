//! The rules of the connection layer, directly and behind a pooler.

use std::time::Duration;

use futures_util::FutureExt;
use tokio::time::{sleep, timeout};
use treewarden_postgres::Address;
use treewarden_postgres::pool::{Pool, Purpose};
use treewarden_runtime::Failure;
use treewarden_test_support::pooler::Pooler;
use treewarden_test_support::{soon, until};
use treewarden_testkit::LogCapture;

use super::Session;
use super::proxy::{Cut, Proxy};
use super::server::Server;

const INSERT: &str = "INSERT INTO numbers VALUES (1)";
/// A dead connection is given up within this time.
const LONG: Duration = Duration::from_secs(5);

fn pool(url: &str, connections: usize) -> Pool {
    Pool::new(
        Address::parse(url).unwrap(),
        connections,
        Purpose::Statements,
    )
}

fn server() -> Option<Server> {
    let server = Server::start()?;
    server.sql("CREATE TABLE numbers (number int)");
    Some(server)
}

fn server_with_pooler() -> Option<(Server, Pooler)> {
    let server = server()?;
    let pooler = Pooler::start(&server, "app")?;
    Some((server, pooler))
}

/// Runs statements in a transaction, after a pause within it.
async fn transact(pool: &Pool, pause: Duration, statements: &str) -> Result<(), Failure> {
    let mut connection = pool.get().await?;
    let transacting = connection.transact(|transaction, _| {
        Box::pin(async move {
            sleep(pause).await;
            Ok(transaction.batch_execute(statements).await?)
        })
    });
    transacting.await
}

async fn insert(pool: &Pool) -> Result<(), Failure> {
    transact(pool, Duration::ZERO, INSERT).await
}

/// Inserts outside a transaction, which the server would end after a pause. Returns whether the
/// connection was given up.
async fn is_abandoned(pool: &Pool) -> bool {
    let connection = pool.get().await.unwrap();
    let inserting = connection.watch(connection.batch_execute(INSERT));
    inserting.await.is_err()
}

#[tokio::test]
async fn silent_connection_is_replaced() {
    let Some((server, pooler)) = server_with_pooler() else {
        return;
    };
    let check = async |port| {
        let proxy = Proxy::to(port);
        let pool = pool(&server.trusted_url_at(proxy.port), 1);
        proxy.cut(Cut::Silent);
        let error = soon(insert(&pool)).await.unwrap_err().to_string();
        assert!(error.contains("does not respond"), "{error}");
        soon(insert(&pool)).await.unwrap();
    };
    tokio::join!(check(server.port), check(pooler.port));
    assert_eq!(server.sql("SELECT count(*) FROM numbers"), "2");
}

#[tokio::test]
async fn silent_connection_is_replaced_without_a_free_slot() {
    let Some(server) = server() else { return };
    server
        .sql("ALTER ROLE trusted NOSUPERUSER CONNECTION LIMIT 2; GRANT ALL ON numbers TO trusted");
    let proxy = Proxy::to(server.port);
    let pool = pool(&server.trusted_url_at(proxy.port), 2);
    tokio::try_join!(pool.get(), pool.get()).unwrap();

    // The working connection must stay open, because it could not be replaced.
    server.sql("ALTER ROLE trusted CONNECTION LIMIT 0");
    proxy.cut(Cut::Silent);
    soon(insert(&pool)).await.unwrap_err();
    soon(insert(&pool)).await.unwrap();

    let slots = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'trusted'";
    until("the slot is free", || server.sql(slots) == "1").await;
}

#[tokio::test]
async fn silent_connection_of_a_login_with_a_default_role_is_ended() {
    let Some(server) = server() else { return };
    server.sql(
        "CREATE ROLE owners; GRANT owners TO trusted; GRANT ALL ON numbers TO owners;
        ALTER ROLE trusted NOSUPERUSER; ALTER ROLE trusted SET role = owners",
    );
    let proxy = Proxy::to(server.port);
    let pool = pool(&server.trusted_url_at(proxy.port), 1);
    let backend = async {
        let connection = pool.get().await.unwrap();
        let row = connection.query_typed_one("SELECT pg_backend_pid()", &[]);
        row.await.unwrap().get::<_, i32>(0)
    };
    let backend = backend.await;

    proxy.cut(Cut::Silent);
    let ended = timeout(5 * LONG, is_abandoned(&pool)).await;
    assert_eq!(ended, Ok(true), "it needs no fixed limit");
    soon(insert(&pool)).await.unwrap();
    let orphans = format!("SELECT count(*) FROM pg_stat_activity WHERE pid = {backend}");
    until("its process ends", || server.sql(&orphans) == "0").await;
}

#[tokio::test]
async fn silent_connection_is_replaced_without_the_view_of_activity() {
    let Some(server) = server() else { return };
    server.sql(
        "ALTER ROLE trusted NOSUPERUSER; GRANT ALL ON numbers TO trusted;
        REVOKE SELECT ON pg_catalog.pg_stat_activity FROM PUBLIC",
    );
    let logs = LogCapture::start(tracing::Level::WARN);
    let proxy = Proxy::to(server.port);
    let dead = pool(&server.trusted_url_at(proxy.port), 1);
    let live = pool(&server.trusted_url_at(server.port), 1);

    proxy.cut(Cut::Silent);
    let slow = format!("SELECT pg_sleep({})", LONG.as_secs());
    let (dead, live) = tokio::join!(
        soon(is_abandoned(&dead)),
        transact(&live, Duration::ZERO, &slow)
    );
    assert!(dead);
    live.unwrap();
    let logs = format!("{:?}", logs.take());
    assert!(logs.contains("permission denied"), "{logs}");
}

#[tokio::test]
async fn slow_statement_completes_behind_a_pooler_that_adds_the_host() {
    let Some(server) = server() else { return };
    let setting = "application_name_add_host = 1";
    let Some(pooler) = Pooler::with_setting(&server, "app", 2, setting) else {
        return;
    };
    let pool = pool(&server.trusted_url_at(pooler.port), 1);
    let slow = format!("SELECT pg_sleep({})", LONG.as_secs());
    transact(&pool, Duration::ZERO, &slow).await.unwrap();
}

#[tokio::test]
async fn long_pause_and_slow_statement_complete() {
    let Some((server, pooler)) = server_with_pooler() else {
        return;
    };
    let check = async |port| {
        let pool = pool(&server.trusted_url_at(port), 1);
        let slow = format!("SELECT pg_sleep({}); {INSERT}", LONG.as_secs());
        transact(&pool, LONG, &slow).await.unwrap();
        soon(insert(&pool)).await.unwrap();
    };
    tokio::join!(check(server.port), check(pooler.port));
    assert_eq!(server.sql("SELECT count(*) FROM numbers"), "4");
}

#[tokio::test]
async fn dropped_statement_ends_before_its_connection_is_replaced() {
    let Some((server, pooler)) = server_with_pooler() else {
        return;
    };
    let _lock = Session::holding(&server, &server.url(), "LOCK numbers");
    let waiting = || server.sql("SELECT count(*) FROM pg_locks WHERE NOT granted");
    let tcp = |port| server.trusted_url_at(port);
    for url in [server.url(), tcp(server.port), tcp(pooler.port)] {
        let pool = pool(&url, 1);
        tokio::select! {
            result = insert(&pool) => panic!("the table is locked: {result:?}"),
            () = until("the statement waits", || waiting() == "1") => {}
        }
        pool.get().await.unwrap();
        assert_eq!(waiting(), "0", "{url}");
    }
}

#[tokio::test]
async fn slow_statement_ends_when_its_process_dies() {
    let Some((server, pooler)) = server_with_pooler() else {
        return;
    };
    let running =
        || server.sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'");

    for port in [server.port, pooler.port] {
        let url = server.trusted_url_at(port);
        let process = tokio::runtime::Runtime::new().unwrap();
        process.spawn(async move {
            transact(&pool(&url, 1), Duration::ZERO, "SELECT pg_sleep(3600)").await
        });
        until("the statement runs", || running() == "1").await;

        // As after a kill, the socket closes, and no task remains to cancel the statement.
        process.shutdown_background();
        until("the statement ends", || running() == "0").await;
    }
}

#[tokio::test]
async fn connections_leave_a_server_that_has_become_read_only() {
    let Some((old, new)) = server().zip(server()) else {
        return;
    };
    let hosts = format!("127.0.0.1:{},127.0.0.1:{}", old.port, new.port);
    let pool = pool(
        &format!("postgres://trusted@{hosts}/postgres?sslmode=disable"),
        2,
    );
    tokio::try_join!(insert(&pool), insert(&pool)).unwrap();

    old.sql("ALTER SYSTEM SET default_transaction_read_only = on");
    old.sql("SELECT pg_reload_conf()");
    soon(async { while insert(&pool).await.is_ok() {} }).await;
    tokio::try_join!(insert(&pool), insert(&pool)).unwrap();
    assert_eq!(new.sql("SELECT count(*) FROM numbers"), "2");
}

#[tokio::test]
async fn only_a_sole_user_takes_all_connections() {
    let Some(server) = Server::shared() else {
        return;
    };
    let pool = pool(&server.url(), 2);
    let sole = pool.share();
    soon(async { tokio::try_join!(sole.get(), sole.get()) })
        .await
        .unwrap();

    let blocked = pool.share();
    let _held = blocked.get().await.unwrap();
    assert!(blocked.get().now_or_never().is_none());
    assert!(sole.get().now_or_never().is_some());
}
