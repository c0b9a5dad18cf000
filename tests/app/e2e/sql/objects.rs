//! The creation and repair of objects beside the user's own.

use treewarden::app::{App, PostgresTarget};
use treewarden::testkit::{TestCluster, TestClusterBuilder};
use treewarden_postgres::scripts;
use treewarden_test_support::postgres::Server;

use super::inbox::{EXPOSED, connect, expect, lists, push, start};
use super::{store_command, until_reported, until_sql};

const COMMANDS: &str = "SELECT count(*) > 0 FROM treewarden.inbox_command";
/// A function with the signature of release 0.1.5.
const FIRST_SEND: &str = "CREATE FUNCTION treewarden.send(entity_type text, key text, command text,
        arguments jsonb DEFAULT '{}', at timestamptz DEFAULT NULL
    ) RETURNS bigint LANGUAGE sql SECURITY DEFINER AS 'SELECT 0::bigint AS inbox_command'";

fn can_send(server: &Server, role: &str) -> bool {
    let select = format!(
        "SELECT has_function_privilege('{role}', 'treewarden.send'::regproc, 'EXECUTE')
            AND has_schema_privilege('{role}', 'treewarden', 'USAGE')"
    );
    server.sql(&select) == "t"
}

#[tokio::test]
async fn schema_that_would_hide_the_tables_of_its_role_is_refused() {
    let Some(server) = Server::start() else {
        return;
    };
    let start = async || {
        let url = server.url();
        let builder = TestClusterBuilder::new(1);
        let builder =
            builder.configure(move |config| config.database_url(&url).database_schema("app"));
        builder.start(|_| Ok(())).await.map(drop)
    };
    server.sql("CREATE TABLE public.purchases ()");
    let error = format!("{:#}", start().await.unwrap_err());
    assert!(
        error.contains("public.purchases") && error.contains("database_schema"),
        "{error}"
    );

    // An existing schema keeps working.
    server.sql("CREATE SCHEMA app");
    start().await.unwrap();
}

#[tokio::test]
async fn start_repairs_a_copy_without_rows_and_privileges() {
    let Some(server) = Server::start() else {
        return;
    };
    start(&server).await.stop(0).await;
    server.sql(
        "TRUNCATE treewarden.inbox_lane, treewarden.inbox_command; DROP TABLE treewarden.inbox_dead;
        UPDATE pg_proc SET proacl = NULL WHERE oid = 'treewarden.send'::regproc;
        REVOKE ALL ON SCHEMA treewarden FROM PUBLIC;
        CREATE ROLE analyst; CREATE ROLE web; GRANT EXECUTE ON FUNCTION treewarden.send TO web",
    );

    let app = start(&server).await;
    until_sql(&server, COMMANDS, "t").await;
    assert!(can_send(&server, "web") && !can_send(&server, "analyst"));
    server.sql(&push("1", 0..1));
    expect(app.node(0), 1, 0..1).await;
}

#[tokio::test]
async fn running_app_registers_its_commands_again_after_a_truncate() {
    let Some(server) = Server::start() else {
        return;
    };
    let app = start(&server).await;
    server.sql(&push("1", 0..1));
    expect(app.node(0), 1, 0..1).await;

    server.sql("TRUNCATE treewarden.inbox_command");
    until_sql(&server, COMMANDS, "t").await;
}

#[tokio::test]
async fn row_level_security_that_hides_the_inbox_is_reported() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("CREATE ROLE service LOGIN");
    server.sql(&store_command("schema --inbox --role service"));
    server.sql("ALTER TABLE treewarden.inbox ENABLE ROW LEVEL SECURITY");

    let url = server.url().replace("app@", "service@");
    let app = TestCluster::start(1, lists(&url, EXPOSED)).await.unwrap();
    until_sql(&server, COMMANDS, "t").await;
    server.sql(&push("1", 0..1));
    until_reported(app.system(0), "row-level security").await;

    server.sql("CREATE POLICY own ON treewarden.inbox TO service USING (true)");
    expect(app.node(0), 1, 0..1).await;
}

#[tokio::test]
async fn script_finds_the_table_that_was_created_while_it_waited() {
    let Some(server) = Server::start() else {
        return;
    };
    let script = scripts::cursors("public");
    let waiting = connect(&server.url()).await;
    // The first run loads all else that the script needs into the session's caches.
    waiting.batch_execute(&script).await.unwrap();
    server.sql("DROP TABLE treewarden_read_models");

    let begin = "BEGIN; SELECT to_regclass('public.treewarden_read_models')";
    waiting.batch_execute(begin).await.unwrap();
    server.sql(&script);
    waiting.batch_execute(&script).await.unwrap();
}

#[tokio::test]
async fn upgrade_of_send_keeps_its_grants_and_its_users() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("CREATE SCHEMA treewarden; GRANT USAGE ON SCHEMA treewarden TO PUBLIC");
    server.sql(FIRST_SEND);
    server.sql(
        "REVOKE ALL ON FUNCTION treewarden.send FROM PUBLIC;
        CREATE ROLE analyst; CREATE ROLE web; GRANT EXECUTE ON FUNCTION treewarden.send TO web;
        CREATE VIEW sending AS SELECT treewarden.send('lists', '1', 'push', '[0]')",
    );

    let app = start(&server).await;
    until_sql(
        &server,
        "SELECT to_regclass('treewarden.inbox') IS NULL",
        "f",
    )
    .await;
    assert!(can_send(&server, "web") && !can_send(&server, "analyst"));
    server.sql("TABLE sending");
    expect(app.node(0), 1, 0..1).await;
}

#[tokio::test]
async fn dump_from_before_the_upgrade_is_upgraded_again() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("CREATE SCHEMA treewarden");
    server.sql(FIRST_SEND);
    let mut app = start(&server).await;
    let upgraded = "SELECT to_regproc('treewarden.send_text') IS NOT NULL";
    until_sql(&server, upgraded, "t").await;
    app.stop(0).await;

    // The restore drops only what the dump has, so the newer functions remain.
    server.sql(FIRST_SEND);
    server.sql("DELETE FROM treewarden.inbox_lane WHERE lane < 0");
    app.restart(0).await.unwrap();
    let functions = "SELECT count(*) FROM pg_proc WHERE proname = 'send'";
    until_sql(&server, functions, "1").await;
    server.sql(&push("1", 0..1));
    expect(app.node(0), 1, 0..1).await;
}

#[tokio::test]
async fn printed_script_serves_a_role_without_ddl_and_opens_no_schema() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql(
        "CREATE ROLE service LOGIN; CREATE ROLE analyst; REVOKE CREATE ON SCHEMA public FROM PUBLIC;
        CREATE SCHEMA treewarden; CREATE FUNCTION treewarden.revenue() RETURNS int LANGUAGE sql AS 'SELECT 7'",
    );
    let script = store_command("schema --inbox --export lists --app test --role service");
    server.sql(&script);
    server.sql(&script);

    let url = server.url().replace("app@", "service@");
    let build = move |app: &mut App| {
        let (lists, _) = lists(&url, EXPOSED)(app)?;
        Ok(app.export(&lists, "lists", &PostgresTarget::new(&url)?)?)
    };
    let _app = TestCluster::start(1, build).await.unwrap();
    until_sql(&server, COMMANDS, "t").await;
    server.sql(&format!("SET ROLE service; {}", push("1", 0..2)));
    until_sql(&server, "SELECT state FROM lists", "[0, 1]").await;
    assert_eq!(
        server.sql("SELECT has_schema_privilege('analyst', 'treewarden', 'USAGE')"),
        "f"
    );
}
