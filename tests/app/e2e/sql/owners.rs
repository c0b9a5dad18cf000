//! A second service with the target's URL.

use std::process::Command;

use treewarden::app::{App, PostgresTarget};
use treewarden::runtime::Failure;
use treewarden::testkit::{TestCluster, TestClusterBuilder};
use treewarden_test_support::postgres::Server;
use treewarden_test_support::{temp_dir, until};

use super::inbox::{EXPOSED, List, Lists, PENDING, connect, expect, lists, push, start};
use super::{health, take_over, until_reported, until_sql};
use crate::app::fixtures::bank::back_up;

const REFUSAL: &str = "belongs to another service";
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
    let refusals = || health(app.system(0)).matches(REFUSAL).count();
    until("the service is refused", || refusals() >= 2).await;
}

/// A program with only an export, or with nothing in the target.
fn exporter(url: String, name: Option<&'static str>) -> impl Fn(&mut App) -> Result<(), Failure> {
    move |app| {
        let lists = app.entities::<List>()?;
        if let Some(name) = name {
            app.export(&lists, name, &PostgresTarget::new(&url)?)?;
        }
        Ok(())
    }
}

/// Starts a service that has taken and exported 100 messages.
async fn production(server: &Server, builder: TestClusterBuilder) -> TestCluster<Lists> {
    let production = builder.start(shop(server.url())).await.unwrap();
    let missing = "SELECT to_regproc('treewarden.send') IS NULL OR to_regclass('lists') IS NULL";
    until_sql(server, missing, "f").await;
    server.sql(&push("n", 0..100));
    until_sql(server, EXPORTED, "100").await;
    until_sql(server, PENDING, "0").await;
    production
}

#[tokio::test]
async fn neither_a_stranger_nor_a_copy_takes_the_target() {
    let Some(server) = Server::start() else {
        return;
    };
    let backups = temp_dir();
    let dir = backups.path().to_owned();
    let builder = TestClusterBuilder::new(1).configure(move |config| config.backup_dir(&dir));
    let mut production = production(&server, builder).await;

    // Objects that release 0.1.5 has created have no record of their owner.
    production.stop(0).await;
    server.sql(
        "DELETE FROM treewarden.inbox_lane WHERE lane < 0;
        DELETE FROM treewarden_read_models WHERE name LIKE '$%'",
    );
    let mut stranger = TestCluster::start(1, shop(server.url())).await.unwrap();
    until_refused(&stranger).await;
    stranger.stop(0).await;

    production.restart(0).await.unwrap();
    server.sql(&push("500", 0..1));
    until_sql(&server, EXPORTED, "101").await;
    back_up(production.system(0)).await;
    let dir = backups.path().to_owned();
    let builder = TestClusterBuilder::new(1).configure(move |config| config.restore_from(&dir));
    let mut rehearsal = builder.start(shop(server.url())).await.unwrap();
    until_refused(&rehearsal).await;

    // It stays refused while production is down for a deploy.
    production.stop(0).await;
    rehearsal.stop(0).await;
    server.sql(&push("500", 1..5));
    rehearsal.restart(0).await.unwrap();
    until_refused(&rehearsal).await;
    assert_eq!(server.sql(EXPORTED), "101");
    production.restart(0).await.unwrap();
    expect(production.node(0), 500, 0..5).await;
    until_sql(&server, EXPORTED, "105").await;
}

#[tokio::test]
async fn rehearsal_takes_no_silent_export_of_a_running_owner() {
    let Some(server) = Server::start() else {
        return;
    };
    let backups = temp_dir();
    let dir = backups.path().to_owned();
    let builder = TestClusterBuilder::new(1).configure(move |config| config.backup_dir(&dir));
    let mut production = production(&server, builder).await;
    back_up(production.system(0)).await;
    server.sql(&push("500", 0..1));
    until_sql(&server, EXPORTED, "101").await;

    // The next release lacks the export, so only the inbox has heartbeats.
    production.stop(0).await;
    let next = lists(&server.url(), EXPOSED);
    production.restart_with(0, next).await.unwrap();

    let dir = backups.path().to_owned();
    let builder = TestClusterBuilder::new(1).configure(move |config| config.restore_from(&dir));
    let rehearsal = builder.start(shop(server.url())).await.unwrap();
    until_refused(&rehearsal).await;
    assert_eq!(server.sql(EXPORTED), "101");
}

#[tokio::test]
async fn stale_copy_needs_a_take_over_even_if_the_owner_is_down() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut production = production(&server, TestClusterBuilder::new(1)).await;
    production.stop(0).await;
    let mut copy = TestCluster::start(1, shop(server.url())).await.unwrap();
    copy.stop(0).await;
    std::fs::remove_dir_all(copy.data_dir(0)).unwrap();
    let directories = [production.data_dir(0), copy.data_dir(0)];
    let copied = Command::new("cp").arg("-a").args(directories).status();
    assert!(copied.unwrap().success());

    let records = "(SELECT app FROM treewarden.inbox_lane WHERE lane < 0
        UNION SELECT cursor FROM treewarden_read_models WHERE name ~ 'owner')";
    server.sql(&format!("CREATE TABLE copied AS {records}"));
    production.restart(0).await.unwrap();
    until_sql(&server, &format!("{records} INTERSECT TABLE copied"), "").await;
    production.stop(0).await;

    server.sql(&push("500", 0..1));
    copy.restart(0).await.unwrap();
    until_refused(&copy).await;
    assert_eq!(server.sql(PENDING), "1");

    // A restore of the target from an old dump brings back the first heartbeat.
    copy.stop(0).await;
    server.sql(
        "UPDATE treewarden.inbox_lane SET app = regexp_replace(app, '[0-9]+$', '1') WHERE lane < 0;
        UPDATE treewarden_read_models SET cursor = regexp_replace(cursor, '[0-9]+$', '1')
        WHERE name ~ 'owner'",
    );
    copy.restart(0).await.unwrap();
    until_refused(&copy).await;
    assert_eq!(server.sql(PENDING), "1");

    take_over(&server.url(), "treewarden");
    take_over(&server.url(), "public");
    until_sql(&server, EXPORTED, "101").await;
}

#[tokio::test]
async fn heartbeats_continue_while_a_lock_blocks_the_whole_pool() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let program = move |app: &mut App| {
        let handles = lists(&url, EXPOSED)(app)?;
        let target = PostgresTarget::with_connections(&url, 1)?;
        app.export(&handles.0, "lists", &target)?;
        Ok(handles)
    };
    let _production = TestCluster::start(1, program).await.unwrap();
    let missing = "SELECT to_regproc('treewarden.send') IS NULL OR to_regclass('lists') IS NULL";
    until_sql(&server, missing, "f").await;
    server.sql(&push("1", 0..1));
    until_sql(&server, EXPORTED, "1").await;

    let migration = connect(&server.url()).await;
    let lock = "BEGIN; LOCK lists IN SHARE MODE";
    migration.batch_execute(lock).await.unwrap();
    server.sql(&push("1", 1..2));
    let is_waiting = "SELECT count(*) > 0 FROM pg_locks WHERE NOT granted";
    until_sql(&server, is_waiting, "t").await;

    // Without heartbeats, a restored backup would take the export for that of a stopped service.
    let heartbeat = "SELECT split_part(cursor, ' ', 4)::bigint FROM treewarden_read_models \
                     WHERE name ~ 'owner'";
    let before = server.sql(heartbeat);
    let has_risen = format!("SELECT ({heartbeat}) >= {before} + 2");
    until_sql(&server, &has_risen, "t").await;
}

#[tokio::test]
async fn idle_export_reports_that_it_has_lost_its_ownership() {
    let Some(server) = Server::start() else {
        return;
    };
    let production = production(&server, TestClusterBuilder::new(1)).await;

    // Another service leaves such a record if it takes over while the owner is cut off.
    server.sql(
        "UPDATE treewarden_read_models SET cursor = 'other token there 1' WHERE name ~ 'owner'",
    );
    until_reported(production.system(0), REFUSAL).await;
}

#[tokio::test]
async fn laptop_does_not_get_an_export_before_production_has_it() {
    let Some(server) = Server::start() else {
        return;
    };

    // The laptop shares only the inbox with production.
    let mut production = start(&server).await;
    server.sql(&push("1", 0..1));
    expect(production.node(0), 1, 0..1).await;
    let laptop = TestCluster::start(1, shop(server.url())).await.unwrap();
    until_refused(&laptop).await;
    assert_eq!(server.sql("SELECT to_regclass('lists')"), "");

    production.stop(0).await;
    production
        .restart_with(0, shop(server.url()))
        .await
        .unwrap();
    until_sql(&server, "SELECT to_regclass('lists')", "lists").await;
    until_sql(&server, EXPORTED, "1").await;

    // This one shares only the schema.
    let branch = TestCluster::start(1, exporter(server.url(), Some("newer")));
    until_reported(branch.await.unwrap().system(0), REFUSAL).await;
    assert_eq!(server.sql("SELECT to_regclass('newer')"), "");
}

#[tokio::test]
async fn replica_is_refused_an_export_that_range_zero_lacks() {
    let Some(server) = Server::start() else {
        return;
    };
    let _production = production(&server, TestClusterBuilder::new(1)).await;
    let url = server.trusted_url_at(server.port);
    let staging = TestClusterBuilder::new(2).cluster_on_postgres(&url);
    let mut staging = staging.start(exporter(server.url(), None)).await.unwrap();

    // The first step of a rolling deploy adds the export.
    staging.stop(1).await;
    let next = exporter(server.url(), Some("lists"));
    staging.restart_with(1, next).await.unwrap();
    until_reported(staging.system(1), REFUSAL).await;
    let stores = "SELECT max(stores) FROM treewarden_read_models";
    assert_eq!(server.sql(stores), "1");
}

#[tokio::test]
async fn truncated_records_free_nothing_for_a_refused_service() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut production = production(&server, TestClusterBuilder::new(1)).await;
    production.stop(0).await;
    let laptop = TestCluster::start(1, shop(server.url())).await.unwrap();
    until_refused(&laptop).await;

    // The laptop creates the rows again, so it has decided about them before the second round ends.
    server.sql(&push("500", 0..1));
    let vacant = "SELECT count(*) FROM treewarden.inbox_lane AS lanes, treewarden_read_models
        WHERE lanes.app = '' AND name ~ 'owner' AND cursor = ''";
    for _ in 0..2 {
        server.sql("TRUNCATE treewarden.inbox_lane; COMMIT; TRUNCATE treewarden_read_models");
        until_sql(&server, vacant, "1").await;
    }

    production.restart(0).await.unwrap();
    expect(production.node(0), 500, 0..1).await;
    until_sql(&server, EXPORTED, "101").await;
}

#[tokio::test]
async fn vacant_inbox_that_another_service_polls_is_not_taken() {
    let Some(server) = Server::start() else {
        return;
    };
    start(&server).await.stop(0).await;
    server.sql("DELETE FROM treewarden.inbox_lane WHERE lane < 0");
    server.sql(&push("1", 0..1));

    // The other service has no record and no receipts, so only the start of its poll shows it.
    let other = connect(&server.url()).await;
    let poll = r#"SELECT (SELECT count(*) FROM (SELECT FROM "treewarden".inbox_dead) AS dead),
        pg_sleep(0.2)"#;
    let polling = tokio::spawn(async move { while other.batch_execute(poll).await.is_ok() {} });
    let app = start(&server).await;
    until_reported(app.system(0), REFUSAL).await;
    assert_eq!(server.sql(PENDING), "1");

    // The other service stops.
    polling.abort();
    expect(app.node(0), 1, 0..1).await;
}
