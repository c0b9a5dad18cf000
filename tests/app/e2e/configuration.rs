//! An app refuses a schema that is foreign, taken over or gone.

use treewarden::prelude::*;
use treewarden_test_support::temp_dir;

use super::fixtures::counter::*;
use super::fixtures::directory::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn schema_is_refused_by_the_other_deployment_on_postgres() {
    let Some(server) = treewarden_test_support::postgres::Server::shared() else {
        return;
    };
    let url = server.url();
    let dirs = [(); 3].map(|()| temp_dir());
    let node = node_file(dirs[2].path(), &format!("{NODE}{VOTERS}"));
    let settings = |schema| {
        [
            ("TREEWARDEN__DATABASE_URL", &*url),
            ("TREEWARDEN__DATABASE_SCHEMA", schema),
            ("TREEWARDEN__NODE_FILE", &*node),
        ]
    };
    assert_eq!(use_once(dirs[0].path(), &settings("of_one")[..2]).await, 1);
    let error = refusal("shop", dirs[2].path(), &settings("of_one")).await;
    assert!(error.contains("written by one process on Post"), "{error}");

    assert_eq!(use_once(dirs[1].path(), &settings("of_nodes")).await, 1);
    let error = refusal("shop", dirs[2].path(), &settings("of_nodes")[..2]).await;
    assert!(error.contains("written by a cluster on Post"), "{error}");

    let error = refusal("shop", dirs[0].path(), &settings("misspelled")[..2]).await;
    assert!(error.contains("has no store"), "{error}");
    let error = refusal("shop", dirs[0].path(), &[]).await;
    assert!(error.contains("written by one process on Post"), "{error}");
}

#[tokio::test]
async fn process_on_postgres_exits_once_another_has_taken_over() {
    let Some(server) = treewarden_test_support::postgres::Server::shared() else {
        return;
    };
    let url = server.url();
    let dirs = [(); 2].map(|()| temp_dir());
    let settings = [
        ("TREEWARDEN__DATABASE_URL", &*url),
        ("TREEWARDEN__DATABASE_SCHEMA", "taken_over"),
    ];
    let mut app = open("shop", dirs[0].path(), &settings).await.unwrap();
    let counters = build(&mut app).unwrap();
    let system = app.system().clone();
    let tree = Supervisor::one_for_one("mine").child(app.child());
    let tree = tree.start(&system).await.unwrap();
    add(&counters, 1, 1).await.unwrap();

    assert_eq!(use_once(dirs[1].path(), &settings).await, 2);
    add(&counters, 1, 10).await.unwrap_err();
    let exit = treewarden_test_support::soon(tree.wait()).await;
    assert!(format!("{exit:?}").contains("another process"), "{exit:?}");
    assert_eq!(use_once(dirs[1].path(), &settings).await, 3);
}

#[tokio::test]
async fn store_that_disappears_while_the_app_runs_is_not_created_again() {
    let Some(server) = treewarden_test_support::postgres::Server::shared() else {
        return;
    };
    let url = server.url();
    let dir = temp_dir();
    let settings = [
        ("TREEWARDEN__DATABASE_URL", &*url),
        ("TREEWARDEN__DATABASE_SCHEMA", "disappearing"),
    ];
    let mut app = open("shop", dir.path(), &settings).await.unwrap();
    let counters = build(&mut app).unwrap();
    let system = app.system().clone();
    let tree = Supervisor::one_for_one("mine").child(app.child());
    let _tree = tree.start(&system).await.unwrap();
    add(&counters, 1, 1).await.unwrap();

    server.sql("alter schema disappearing rename to elsewhere");
    add(&counters, 1, 10).await.unwrap_err();
    let is_reported = || format!("{:?}", system.health().read()).contains("has disappeared");
    treewarden_test_support::until("the problem", is_reported).await;

    server.sql("alter schema elsewhere rename to disappearing");
    let added = async || add(&counters, 1, 1).await.ok();
    let total = treewarden_test_support::until_some("the store", added).await;
    assert_eq!(total, 2);
}
