//! The format level of a service, and its explicit upgrade.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use tokio::time::sleep;
use treewarden::app::{Admin, App, AppConfig};
use treewarden::runtime::{ActionOrder, Failure};
use treewarden::supervisor::Child;
use treewarden::testkit::{TestCluster, TestClusterBuilder};
use treewarden_test_support::until_async;

use crate::app::simulate_small;

type Service = TestCluster<Admin>;

fn current(app: &mut App) -> Result<Admin, Failure> {
    Ok(app.admin())
}

fn mixed(app: &mut App) -> Result<Admin, Failure> {
    with_outdated_node(app, 1)
}

/// Makes the node `n2` announce that it reads only up to this level.
fn with_outdated_node(app: &mut App, level: u32) -> Result<Admin, Failure> {
    let node = app.node().unwrap().clone();
    if node.id().name.as_str().starts_with("n2") {
        app.supervise(Child::future("outdated", move || {
            let node = node.clone();
            async move {
                let change = node.agent().change_metadata(move |metadata| {
                    metadata
                        .values
                        .insert("treewarden.formats".into(), level.to_string());
                });
                change.await.unwrap();
                std::future::pending::<()>().await;
            }
        }));
    }
    current(app)
}

async fn level(service: &Service) -> u32 {
    service.node(0).formats().await.unwrap().level
}

/// Also checks that each data directory records the level.
async fn until_complete(service: &Service) {
    for node in service.running() {
        let is_complete = async || {
            service
                .node(node)
                .formats()
                .await
                .is_ok_and(|formats| formats.is_complete())
        };
        until_async("the migration is complete", is_complete).await;
        until_async("the directory has the level", async || {
            let file = service.data_dir(node).join("app.json");
            let read = async move { treewarden_base::text::read(&file).unwrap() };
            service
                .spawn(node, read)
                .await
                .unwrap()
                .contains(r#""format": 3"#)
        })
        .await;
    }
}

#[test]
fn new_service_has_the_newest_formats() {
    for nodes in [1, 3] {
        simulate_small(async || {
            let service = TestCluster::start(nodes, current).await.unwrap();
            assert_eq!(level(&service).await, 3);
            until_complete(&service).await;
        });
    }
}

#[test]
fn existing_service_keeps_its_level_until_it_is_upgraded() {
    simulate_small(async || {
        let is_first = Arc::new(AtomicBool::new(true));
        let builder = TestClusterBuilder::new(1).configure(move |config| {
            if is_first.swap(false, Relaxed) {
                config.format_level_for_tests(1)
            } else {
                config
            }
        });
        let mut service = builder.start(current).await.unwrap();
        service.rolling_restart().await.unwrap();
        assert_eq!(level(&service).await, 1);
        service.node(0).upgrade_formats().await.unwrap();
        service.kill(0);
        service.restart(0).await.unwrap();
        until_complete(&service).await;
    });
}

#[test]
fn upgrade_names_the_nodes_that_are_outdated_or_silent() {
    simulate_small(async || {
        let builder =
            TestClusterBuilder::new(3).configure(|config| config.format_level_for_tests(1));
        let mut service = builder.start(mixed).await.unwrap();
        let refusal = async |service: &Service| {
            sleep(Duration::from_secs(3)).await;
            service
                .node(0)
                .upgrade_formats()
                .await
                .unwrap_err()
                .to_string()
        };
        let error = refusal(&service).await;
        assert!(
            error.contains("formats: the node n2 runs no app, or does not read"),
            "{error}"
        );
        service.stop(2).await;
        let error = refusal(&service).await;
        assert!(
            error.contains("formats: the node n2 does not respond"),
            "{error}"
        );
        assert_eq!(level(&service).await, 1);

        service.restart_with(2, current).await.unwrap();
        until_async("the upgrade starts", async || {
            service.node(0).upgrade_formats().await.is_ok()
        })
        .await;
        service.kill(0);
        until_complete(&service).await;
    });
}

#[test]
fn level_2_stays_while_a_member_does_not_read_level_3() {
    let replicas = || TestClusterBuilder::new(3).cluster_on_postgres("postgres://simulated");
    for has_voters in [true, false] {
        simulate_small(async || {
            let builder = if has_voters {
                TestClusterBuilder::new(3)
            } else {
                replicas()
            };
            let builder = builder.configure(|config| config.format_level_for_tests(2));
            let mut service = builder
                .start(|app| with_outdated_node(app, 2))
                .await
                .unwrap();
            sleep(Duration::from_secs(3)).await;
            let error = service.node(0).upgrade_formats().await.unwrap_err();
            assert!(
                error
                    .to_string()
                    .contains("does not read the newest formats"),
                "{error}"
            );
            assert_eq!(level(&service).await, 2);

            service.stop(2).await;
            service.restart_with(2, current).await.unwrap();
            until_async("the upgrade starts", async || {
                service.node(0).upgrade_formats().await.is_ok()
            })
            .await;
            for node in service.running() {
                let formats = async || service.node(node).formats().await;
                let is_complete = async || formats().await.is_ok_and(|status| status.is_complete());
                until_async("the migration is complete", is_complete).await;
            }
        });
    }
}

#[test]
fn new_cluster_has_the_newest_formats_whatever_its_members_announce() {
    simulate_small(async || {
        let service = TestCluster::start(3, mixed).await.unwrap();
        assert_eq!(level(&service).await, 3);
    });
}

#[test]
fn no_setting_selects_the_level() {
    let read = AppConfig::from_variables("test", [("TREEWARDEN__FORMAT_LEVEL", "1")]);
    let error = read.unwrap_err().to_string();
    assert!(error.to_lowercase().contains("format_level"), "{error}");
}

#[test]
fn upgrade_can_ignore_a_member() {
    simulate_small(async || {
        let builder =
            TestClusterBuilder::new(3).configure(|config| config.format_level_for_tests(1));
        let service = builder.start(mixed).await.unwrap();
        sleep(Duration::from_secs(3)).await;
        assert!(service.node(0).upgrade_formats().await.is_err());
        assert_eq!(level(&service).await, 1);

        let mut actions = service.system(0).actions().all().into_iter();
        let upgrade = actions
            .find(|action| action.verb == "upgrade-ignoring")
            .unwrap();
        upgrade
            .act(ActionOrder::by("test").value("n2"))
            .await
            .unwrap();
        until_complete(&service).await;
    });
}
