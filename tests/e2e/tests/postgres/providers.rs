//! PostgreSQL as providers run it: behind a proxy, with several hosts and a synchronous standby.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use treewarden_persistence::storage::{Postgres, PostgresService};
use treewarden_persistence::{AppendError, Expected, NewEvent, Store, StoreOptions};
use treewarden_test_support::{soon, until};

use super::proxy::Proxy;
use super::rows::Process;
use super::server::Server;

/// Opens a store that writes nothing in the background.
async fn open(storage: Postgres) -> Store {
    let options = StoreOptions::new().seal_after(Duration::from_secs(600));
    soon(options.open(storage)).await.unwrap()
}

async fn write(store: &Store, payload: &[u8]) -> Result<u64, AppendError> {
    let journal = store.journal("a");
    let events = [NewEvent::new("paid", 1, payload)];
    Ok(journal.append(Expected::Any, &events).await?.sequence)
}

fn url_of_both(first: &Proxy, second: &Proxy) -> String {
    let hosts = format!("127.0.0.1:{},127.0.0.1:{}", first.port, second.port);
    format!("postgres://trusted@{hosts}/postgres?sslmode=disable&connect_timeout=3")
}

#[tokio::test]
async fn silent_first_host_is_skipped() {
    let Some(server) = Server::shared() else {
        return;
    };
    let silent = Proxy::to(server.port);
    let working = Proxy::to(server.port);
    silent.is_paused.store(true, Relaxed);
    let store = open(Postgres::at(url_of_both(&silent, &working)).schema("silent_host")).await;
    assert_eq!(write(&store, b"").await.unwrap(), 1);
}

#[tokio::test]
async fn third_host_is_reached_after_two_silent_ones() {
    let Some(server) = Server::shared() else {
        return;
    };
    let silent = Proxy::to(server.port);
    silent.is_paused.store(true, Relaxed);
    let ports = [silent.port, silent.port, server.port];
    let hosts = ports.map(|port| format!("127.0.0.1:{port}")).join(",");
    let url = format!("postgres://trusted@{hosts}/postgres?sslmode=disable");
    let opening = StoreOptions::new().open(Postgres::at(url).schema("third_host"));
    assert_eq!(write(&opening.await.unwrap(), b"").await.unwrap(), 1);
}

/// Forwards connections until it is dropped. They then stay open and silent, like those whose next
/// retransmission is far away.
async fn forward(listener: &TcpListener, port: u16, kept: &mut Vec<std::net::TcpStream>) {
    let mut copies = JoinSet::new();
    loop {
        let client = listener.accept().await.unwrap().0.into_std().unwrap();
        kept.push(client.try_clone().unwrap());
        let mut client = TcpStream::from_std(client).unwrap();
        let mut server = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        copies.spawn(async move { copy_bidirectional(&mut client, &mut server).await });
    }
}

#[tokio::test]
async fn append_moves_to_a_new_connection_once_packets_pass_again() {
    let Some(server) = Server::shared() else {
        return;
    };
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let listener = socket.listen(1).unwrap();
    let address = listener.local_addr().unwrap();
    let storage = Postgres::at(server.trusted_url_at(address.port())).schema("dropped_packets");
    let mut kept = Vec::new();
    let store = tokio::select! {
        store = open(storage) => store,
        () = forward(&listener, server.port, &mut kept) => unreachable!(),
    };
    let network = async {
        // A full backlog drops the packets of new connections.
        let second = Duration::from_secs(1);
        let mut backlog = Vec::new();
        while let Ok(stream) = timeout(second, TcpStream::connect(address)).await {
            backlog.push(stream);
        }
        sleep(8 * second).await;
        forward(&listener, server.port, &mut kept).await;
    };
    tokio::select! {
        written = soon(write(&store, b"")) => assert_eq!(written.unwrap(), 1),
        () = network => unreachable!(),
    }
}

#[tokio::test]
async fn append_that_was_sent_to_a_frozen_primary_completes_on_the_promoted_standby() {
    let Some(server) = Server::start() else {
        return;
    };
    let primary = Proxy::to(server.port);
    let standby = Proxy::to(server.port);
    let store = open(Postgres::at(url_of_both(&primary, &standby))).await;
    write(&store, b"").await.unwrap();
    server.take_copy();
    // The crash would wait a minute for the connections that the frozen proxy holds open.
    server.sql("ALTER SYSTEM SET authentication_timeout = 2");
    server.sql("SELECT pg_reload_conf()");
    primary.is_paused.store(true, Relaxed);
    let requests = primary.requests.load(Relaxed);
    let failover = async {
        until("the request", || primary.requests.load(Relaxed) > requests).await;
        server.fail_over_to_copy();
    };
    assert_eq!(
        tokio::join!(soon(write(&store, b"")), failover).0.unwrap(),
        2
    );
}

#[tokio::test]
async fn append_waits_while_a_proxy_refuses_connections_with_an_internal_error() {
    let Some(server) = Server::start() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let store = open(Postgres::at(server.trusted_url_at(proxy.port))).await;
    proxy.is_refusing.store(true, Relaxed);
    server.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'trusted'");
    let outage = async {
        until("some refusals", || proxy.refused.load(Relaxed) >= 3).await;
        proxy.is_refusing.store(false, Relaxed);
    };
    assert_eq!(
        tokio::join!(async { write(&store, b"").await.unwrap() }, outage).0,
        1
    );
}

#[tokio::test]
async fn stores_share_the_old_connections_while_a_rotated_password_is_refused() {
    let Some(server) = Server::start() else {
        return;
    };
    let storage = |name: usize| Postgres::at(server.url_at(server.port)).store(name.to_string());
    let service = PostgresService::new(&storage(0), "shop", None).unwrap();
    let mut stores = vec![];
    for name in 0..4 {
        stores.push(open(storage(name)).await);
    }
    server.sql("ALTER ROLE app PASSWORD 'rotated'");
    // Each of these appends needs a statement of its own.
    let large = vec![7; 600 << 10];
    for written in join_all(stores.iter().map(|store| soon(write(store, &large)))).await {
        assert_eq!(written.unwrap(), 1);
    }
    let cause = service.status().connect_error.unwrap();
    assert!(cause.contains("check the user and the password"), "{cause}");
}

#[tokio::test]
async fn commit_is_not_confirmed_if_its_wait_for_replication_is_cancelled() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("ALTER ROLE trusted SET client_min_messages = error");
    let url = server.trusted_url_at(server.port);
    let log = open(Postgres::at(&url).schema("log")).await;
    let rows = open(Process::new(url, "shop").storage(true)).await;
    let require_standby = |names: &str| {
        server.sql(&format!(
            "ALTER SYSTEM SET synchronous_standby_names = '{names}'"
        ));
        server.sql("SELECT pg_reload_conf()");
    };
    let waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND usename = 'trusted'";
    let waiting_process = || server.sql(&format!("SELECT pid {waiting}"));
    for store in [log, rows] {
        require_standby("absent");
        // The server applies the setting asynchronously, so the first appends may not wait.
        let confirmed = std::cell::Cell::new(0);
        let writing = async {
            loop {
                confirmed.set(write(&store, b"").await.unwrap());
            }
        };
        let cancelling = async {
            until("a commit waits", || !waiting_process().is_empty()).await;
            let first = waiting_process();
            let before = store.journal("a").last_sequence();
            server.sql(&format!("SELECT pg_cancel_backend(pid) {waiting}"));
            until("the commit waits again", || {
                assert!(
                    confirmed.get() <= before,
                    "an unreplicated commit was confirmed"
                );
                !["", &first].contains(&&*waiting_process())
            })
            .await;
            require_standby("");
            until("the confirmation", || confirmed.get() > before).await;
        };
        tokio::select! {
            () = writing => {}
            () = cancelling => {}
        }
        store.close().await.unwrap();
    }
}
