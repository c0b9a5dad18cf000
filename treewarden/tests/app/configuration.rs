//! Wrong settings and foreign data are errors, and never start an empty app.

use std::fs;
use std::path::Path;

use treewarden::app::{App, AppConfig, AppError};
use treewarden::persistence::Store;
use treewarden::persistence::storage::Files;
use treewarden::prelude::*;
use treewarden_test_support::temp_dir;

use super::by_hand::{Counter, add, build, total};

const NODE: &str = "cluster = \"shop\"\nnode = \"a\"\nkey_file = \"key\"\n\
                    plaintext_links_on_loopback = true\n";
const VOTERS: &str = "[consensus]\nvoters = [\"a\"]\n";

async fn open(name: &str, dir: &Path, settings: &[(&str, &str)]) -> Result<App, AppError> {
    let config = AppConfig::from_variables(name, settings.iter().copied())?;
    App::open(&System::new("test"), config.data_dir(dir.join("data"))).await
}

async fn refusal(name: &str, dir: &Path, settings: &[(&str, &str)]) -> String {
    open(name, dir, settings).await.unwrap_err().to_string()
}

/// Starts an app, adds 1 to a counter, and stops it. Returns the total.
async fn use_once(dir: &Path, settings: &[(&str, &str)]) -> u64 {
    let mut app = open("shop", dir, settings).await.unwrap();
    let (counters, system) = (build(&mut app).unwrap(), app.system().clone());
    let tree = Supervisor::one_for_one("mine").child(app.child());
    let _tree = tree.start(&system).await.unwrap();
    total(&counters, 1).await;
    let total = add(&counters, 1, 1).await.unwrap();
    system.shutdown().await;
    total
}

fn node_file(dir: &Path, text: &str) -> String {
    fs::write(dir.join("key"), "17".repeat(32)).unwrap();
    fs::write(dir.join("node.toml"), text).unwrap();
    dir.join("node.toml").to_str().unwrap().to_owned()
}

#[tokio::test]
async fn incomplete_or_misspelled_settings_are_refused() {
    let dir = temp_dir();
    let without_voters = node_file(dir.path(), NODE);
    for (variable, value, expected) in [
        ("TREEWARDEN__NODE_FILE", &*without_voters, "[consensus]"),
        ("TREEWARDEN__NODE_FILE", "missing.toml", "missing.toml"),
        ("TREEWARDEN__NODE_FILE", "", "node_file is empty"),
        ("TREEWARDEN__DATABASE_URL", "", "database_url is empty"),
        ("TREEWARDEN_NODE_FILE", "node.toml", "two underscores"),
        ("TREEWARDEN__NODEFILE", "node.toml", "TREEWARDEN__NODEFILE"),
        ("TREEWARDEN_BACKUP_DIR", "backups", "two underscores"),
        ("TREEWARDEN__DATABSE_URL", "postgres://", "database_url"),
        ("TREEWARDEN__DATABASE_URL", "jdbc:x", "invalid database_url"),
        ("TREEWARDEN__BACKUP_DIR", "~/backups", "full path"),
        ("TREEWARDEN__REPLICAS", "3", "node_file is not"),
        ("TREEWARDEN__DATABASE_SCHEMA", "a", "database_url is not"),
        ("TREEWARDEN__NOTICE", "soon", "TREEWARDEN__NOTICE"),
        ("TREEWARDEN_CONFIG", "missing.toml", "missing.toml"),
    ] {
        let error = refusal("shop", dir.path(), &[(variable, value)]).await;
        assert!(error.contains(expected), "{variable}={value}: {error}");
    }
    assert!(!dir.path().join("data").exists());
}

#[tokio::test]
async fn data_dir_with_shell_syntax_is_refused_unless_it_is_in_use() {
    let (dir, system) = (temp_dir(), System::new("test"));
    let open = async |path: &Path| App::open(&system, AppConfig::new("shop").data_dir(path)).await;
    for typed in [
        "\"/data\"",
        "~/data",
        "$HOME/data",
        "data ",
        "data\r",
        "s3://bucket/shop",
    ] {
        let error = open(typed.as_ref()).await.unwrap_err().to_string();
        assert!(error.contains("data_dir is invalid"), "{typed}: {error}");
    }
    use_once(dir.path(), &[]).await;
    fs::rename(dir.path().join("data"), dir.path().join("data ")).unwrap();
    open(&dir.path().join("data ")).await.unwrap();
}

#[tokio::test]
async fn names_of_apps_and_entity_types_are_checked() {
    let dir = temp_dir();
    let error = refusal("../shop", dir.path(), &[]).await;
    assert!(error.contains("invalid app name"), "{error}");

    let mut app = open("shop", dir.path(), &[]).await.unwrap();
    app.entities::<Counter>().unwrap();
    let error = app.entities::<Counter>().unwrap_err().to_string();
    assert!(error.contains("already has an entity type"), "{error}");
}

#[tokio::test]
async fn directory_of_one_process_is_refused_by_other_deployments_and_apps() {
    let dir = temp_dir();
    assert_eq!(use_once(dir.path(), &[]).await, 1);
    let node = node_file(dir.path(), &format!("{NODE}{VOTERS}"));
    let others = [
        ("TREEWARDEN__NODE_FILE", &*node),
        ("TREEWARDEN__DATABASE_URL", "postgres:///shop"),
    ];
    let error = refusal("bank", dir.path(), &[]).await;
    assert!(error.contains("belongs to the app \"shop\""), "{error}");
    for has_record in [true, false] {
        for other in others {
            let error = refusal("shop", dir.path(), &[other]).await;
            let expected = "was written by one process with a directory";
            assert!(error.contains(expected), "{error}");
        }
        if has_record {
            fs::remove_file(dir.path().join("data/app.json")).unwrap();
        }
    }
    assert_eq!(use_once(dir.path(), &[]).await, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn directory_of_a_node_is_refused_by_one_process_and_by_other_nodes() {
    let _alone = crate::app::CLUSTER.lock().await;
    let dir = temp_dir();
    let node = node_file(dir.path(), &format!("{NODE}{VOTERS}"));
    let settings = [("TREEWARDEN__NODE_FILE", &*node)];
    assert_eq!(use_once(dir.path(), &settings).await, 1);
    assert!(dir.path().join("data/consensus").is_dir());

    let error = refusal("shop", dir.path(), &[]).await;
    assert!(error.contains("was written by a cluster"), "{error}");
    node_file(
        dir.path(),
        &format!("{NODE}{VOTERS}").replace("\"a\"", "\"b\""),
    );
    let error = refusal("shop", dir.path(), &settings).await;
    assert!(error.contains("belongs to the node \"a\""), "{error}");
}

#[tokio::test]
async fn lost_store_is_an_error_and_not_an_empty_app() {
    let dir = temp_dir();
    use_once(dir.path(), &[]).await;
    fs::remove_dir_all(dir.path().join("data/store")).unwrap();
    let error = refusal("shop", dir.path(), &[]).await;
    assert!(error.contains("has lost its store"), "{error}");
}

#[tokio::test]
async fn plain_store_is_not_mistaken_for_an_empty_data_directory() {
    let dir = temp_dir();
    let store = Store::open(Files::at(dir.path().join("data"))).await;
    store.unwrap().close().await.unwrap();
    let error = refusal("shop", dir.path(), &[]).await;
    assert!(error.contains("is itself a store"), "{error}");
}

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn schema_is_refused_by_the_other_deployment_on_postgres() {
    let _alone = crate::app::CLUSTER.lock().await;
    let Some(server) = treewarden_test_support::postgres::Server::shared() else {
        return;
    };
    let (url, dirs) = (server.url(), [(); 3].map(|()| temp_dir()));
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

#[cfg(unix)]
#[tokio::test]
async fn process_on_postgres_exits_once_another_has_taken_over() {
    let Some(server) = treewarden_test_support::postgres::Server::shared() else {
        return;
    };
    let (url, dirs) = (server.url(), [(); 2].map(|()| temp_dir()));
    let settings = [
        ("TREEWARDEN__DATABASE_URL", &*url),
        ("TREEWARDEN__DATABASE_SCHEMA", "taken_over"),
    ];
    let mut app = open("shop", dirs[0].path(), &settings).await.unwrap();
    let (counters, system) = (build(&mut app).unwrap(), app.system().clone());
    let tree = Supervisor::one_for_one("mine").child(app.child());
    let tree = tree.start(&system).await.unwrap();
    add(&counters, 1, 1).await.unwrap();

    assert_eq!(use_once(dirs[1].path(), &settings).await, 2);
    add(&counters, 1, 10).await.unwrap_err();
    let exit = treewarden_test_support::soon(tree.wait()).await;
    assert!(format!("{exit:?}").contains("another process"), "{exit:?}");
    assert_eq!(use_once(dirs[1].path(), &settings).await, 3);
}

#[cfg(unix)]
#[tokio::test]
async fn store_that_disappears_while_the_app_runs_is_not_created_again() {
    let Some(server) = treewarden_test_support::postgres::Server::shared() else {
        return;
    };
    let (url, dir) = (server.url(), temp_dir());
    let settings = [
        ("TREEWARDEN__DATABASE_URL", &*url),
        ("TREEWARDEN__DATABASE_SCHEMA", "disappearing"),
    ];
    let mut app = open("shop", dir.path(), &settings).await.unwrap();
    let (counters, system) = (build(&mut app).unwrap(), app.system().clone());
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
