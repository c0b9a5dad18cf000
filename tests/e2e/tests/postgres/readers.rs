//! Following the events of a PostgreSQL store.

use treewarden_persistence::Expected;
use treewarden_persistence::backup::{Backup, Moment};
use treewarden_persistence::follow::{Cursor, Follow, FollowError, Follower};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_test_support::soon;

use super::server::Server;
use super::{append, open};

/// Reads batches until it has `count` events, and returns the first byte of each payload.
async fn next(follower: &mut Follower, count: usize) -> Vec<u8> {
    let mut payloads = Vec::new();
    while payloads.len() < count {
        let batch = soon(follower.next()).await.expect("it reads");
        let batch = batch.expect("the store is open");
        payloads.extend(batch.iter().map(|(_, event)| event.payload[0]));
    }
    payloads
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reader_sees_each_event_once_across_server_and_service_restarts() {
    let Some(server) = Server::start() else {
        return;
    };
    let follow = Follow::journals("account/").named("balances");
    let mut cursor = Cursor::start();
    for round in 0..2_u8 {
        let store = open(super::in_schema(&server, "followed"));
        let mut follower = follow.open(&store, cursor).expect("its cursor");
        let write = |payload: u8| {
            let journal = store.journal("account/anna");
            append(&journal, Expected::Any, &[payload]).expect("an append");
        };
        write(10 * round);
        assert_eq!(next(&mut follower, 1).await, [10 * round]);
        server.crash();
        server.resume();
        (1..=5).for_each(|more| write(10 * round + more));
        let expected: Vec<u8> = (1..=5).map(|more| 10 * round + more).collect();
        assert_eq!(next(&mut follower, 5).await, expected);
        cursor = follower.cursor().to_string().parse().expect("a cursor");
        store.close().await.expect("it closes");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cursor_that_is_newer_than_a_restored_backup_is_refused() {
    let Some(server) = Server::shared() else {
        return;
    };
    let store = open(super::in_schema(server, "ahead"));
    let follow = Follow::all();
    let mut follower = follow.open(&store, Cursor::start()).expect("a start");
    append(&store.journal("a"), Expected::Any, b"1").expect("an append");
    assert_eq!(next(&mut follower, 1).await, b"1");
    let old = follower.cursor().clone();
    let disk = SimulatedDisk::seeded(1);
    let backup = Backup::on(disk.storage());
    store.backup(backup).await.expect("a backup");
    append(&store.journal("a"), Expected::Any, b"2").expect("an append");
    assert_eq!(next(&mut follower, 1).await, b"2");

    let mut backup = Backup::on(disk.storage());
    let to = super::in_schema(server, "behind");
    let restored = tokio::task::spawn_blocking(move || backup.restore_to(to, Moment::Newest));
    restored.await.expect("no panic").expect("it is restored");
    let store = open(super::in_schema(server, "behind"));
    append(&store.journal("a"), Expected::Any, b"3").expect("an append");
    let refused = follow.open(&store, follower.cursor().clone());
    assert!(matches!(refused, Err(FollowError::OtherHistory { .. })));
    let mut follower = follow.open(&store, old).expect("it has seen no more");
    assert_eq!(next(&mut follower, 1).await, b"3");
}
