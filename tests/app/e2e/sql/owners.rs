//! A second service with the target's URL.

use std::process::Command;

use treewarden::app::{App, PostgresTarget};
use treewarden::runtime::Failure;
use treewarden::testkit::TestCluster;
use treewarden_test_support::postgres::Server;
use treewarden_test_support::until;

use super::inbox::{EXPOSED, Lists, PENDING, expect, lists, push};
use super::{health, until_sql};

const EXPORTED: &str = "SELECT sum(jsonb_array_length(state)) FROM lists";

fn shop(url: String) -> impl Fn(&mut App) -> Result<Lists, Failure> + use<> {
    move |app| {
        let handles = lists(&url, EXPOSED)(app)?;
        app.export(&handles.0, "lists", &PostgresTarget::new(&url)?)?;
        Ok(handles)
    }
}

/// Waits until both the inbox and the export report the owner.
async fn until_refused(app: &TestCluster<Lists>) {
    let refusals = || {
        health(app.system(0))
            .matches("belongs to another service")
            .count()
    };
    until("the service is refused", || refusals() >= 2).await;
}

#[tokio::test]
async fn neither_a_stranger_nor_a_copy_takes_the_target() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut production = TestCluster::start(1, shop(server.url())).await.unwrap();
    until_sql(
        &server,
        "SELECT to_regproc('treewarden.send') IS NULL OR to_regclass('lists') IS NULL",
        "f",
    )
    .await;
    server.sql(&push("n", 0..100));
    until_sql(&server, EXPORTED, "100").await;
    until_sql(&server, PENDING, "0").await;

    // Release 0.1.5 leaves no record of the owner.
    production.stop(0).await;
    server.sql(
        "DELETE FROM treewarden.inbox_lane WHERE lane < 0;
        DELETE FROM treewarden_read_models WHERE name LIKE '$%'",
    );
    let mut other = TestCluster::start(1, shop(server.url())).await.unwrap();
    until_refused(&other).await;
    other.stop(0).await;

    // This copy has everything that production has stored.
    std::fs::remove_dir_all(other.data_dir(0)).unwrap();
    let directories = [production.data_dir(0), other.data_dir(0)];
    assert!(
        Command::new("cp")
            .arg("-a")
            .args(directories)
            .status()
            .unwrap()
            .success()
    );

    // On one machine, a copy can be opened for the first time only while its original is stopped.
    let no_access = server.url().replace("app@", "unknown@");
    other.restart_with(0, shop(no_access)).await.unwrap();
    other.stop(0).await;

    production.restart(0).await.unwrap();
    server.sql(&push("500", 0..1));
    until_sql(&server, EXPORTED, "101").await;
    other.restart_with(0, shop(server.url())).await.unwrap();
    until_refused(&other).await;

    // It stays refused while production is down for a deploy.
    production.stop(0).await;
    other.stop(0).await;
    server.sql(&push("500", 1..5));
    other.restart_with(0, shop(server.url())).await.unwrap();
    until_refused(&other).await;
    assert_eq!(server.sql(EXPORTED), "101");
    production.restart(0).await.unwrap();
    expect(production.node(0), 500, 0..5).await;
    until_sql(&server, EXPORTED, "105").await;
}
