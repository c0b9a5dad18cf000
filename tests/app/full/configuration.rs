//! Wrong settings and foreign data are errors, and never start an empty app.

use std::fs;
use std::path::Path;

use crate::app::fixtures::directory::*;
use treewarden::app::{App, AppConfig};
use treewarden::persistence::Store;
use treewarden::persistence::storage::Files;
use treewarden::prelude::*;
use treewarden_test_support::temp_dir;

use crate::app::fixtures::counter::Counter;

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
    let dir = temp_dir();
    let system = System::new("test");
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
