//! `treewarden backup` and `treewarden restore`, with a running service.

use std::fs;
use std::net::SocketAddr;

use treewarden_operate::Operate;
use treewarden_persistence::backup::service::internal::OneStore;
use treewarden_persistence::backup::service::{BackupConfig, Backups, RestoreSource};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_runtime::System;
use treewarden_test_support::temp_dir;

use crate::common::{command, path_in, said};

/// Runs the command, checks its exit code and a part of its output, and returns the output.
async fn expect(arguments: &[&str], code: i32, part: &str) -> String {
    let mut command = command();
    command.args(arguments);
    let output = tokio::task::spawn_blocking(move || command.output());
    let (text, found) = said(&output.await.unwrap().unwrap());
    assert!(
        found == Some(code) && text.contains(part),
        "{found:?}: {text}"
    );
    text
}

#[tokio::test]
async fn service_is_backed_up_verified_drilled_and_prepared_for_a_restore() {
    let root = temp_dir();
    let system = System::new("shop");
    let dir = &*path_in(&root, "disk/all backups");
    let data = &*path_in(&root, "data");
    let server = Operate::attach(&system).serve(SocketAddr::from(([127, 0, 0, 1], 0)));
    let at = &*server.unwrap().page_addr().unwrap().to_string();
    expect(&["backup", "--at", at], 2, "no app").await;

    let store = Store::open(SimulatedDisk::seeded(1).storage())
        .await
        .unwrap();
    let events = [NewEvent::new("added", 1, b"apples")];
    store
        .journal("carts/7")
        .append(Expected::Any, &events)
        .await
        .unwrap();
    let source = OneStore {
        store: Box::new(move || Some(store.clone())),
        stores: "carts",
        ranges: 2,
        placement: |_| Some(1),
    };
    let _backups = Backups::new(&system, "shop", Some(BackupConfig::new(dir)), source);
    expect(&["backup", "--at", at], 1, "the backup has failed").await;
    expect(&["audit", "--at", at], 1, "BackupOld").await;
    expect(&["backup", "list", dir], 2, "no finished backup").await;

    fs::create_dir(root.path().join("disk")).unwrap();
    expect(&["backup", "--at", at], 0, "the full backup 000001-").await;
    expect(&["backup", "--at", at], 0, "the incremental backup 000002-").await;
    expect(&["backup", "--full", "--at", at], 0, dir).await;
    let list = expect(&["backup", "list", dir], 0, "journals: 1").await;
    let ids: Vec<_> = list
        .lines()
        .filter_map(|line| line.split(' ').next())
        .collect();
    assert_eq!(ids.len(), 3);
    expect(&["backup", "verify", dir], 0, "without damage").await;
    expect(&["backup", "drill", dir], 0, "read it again").await;

    fs::write(format!("{dir}/{0}/{0}.0.pack", ids[2]), "").unwrap();
    expect(&["backup", "verify", dir], 1, ".0.pack has 0 bytes").await;
    expect(&["restore", dir, data], 1, "damaged").await;
    assert_eq!(RestoreSource::requested_in(data.as_ref()).unwrap(), None);
    expect(
        &["restore", dir, dir, "--id", ids[1]],
        2,
        "never overwrites",
    )
    .await;
    expect(&["restore", dir, data, "--id", ids[1]], 0, "start the app").await;
    let requested = RestoreSource::requested_in(data.as_ref()).unwrap();
    assert_eq!(requested, Some(RestoreSource::new(dir).id(ids[1])));
}
