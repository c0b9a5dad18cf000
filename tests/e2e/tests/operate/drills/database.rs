//! A database that goes down, and comes back without its last commits.

use std::sync::Arc;

use treewarden::app::{App, AppConfig};
use treewarden_supervisor::Supervisor;
use treewarden_test_support::postgres::Server;
use treewarden_test_support::temp_dir;

use super::watch::{Watch, figures_when, system};
use crate::operate::common::app::build;

#[tokio::test]
async fn outage_and_lossy_failover_of_the_database_raise_alerts() {
    let Some(server) = Server::start() else {
        return;
    };
    let dir = temp_dir();
    let system = system("shop");
    let config = AppConfig::new("shop")
        .data_dir(dir.path())
        .database_url(server.url());
    let mut app = App::open(&system, config).await.unwrap();
    let carts = build(&mut app, Arc::default()).unwrap();
    let tree = Supervisor::one_for_one("app").child(app.child());
    let _tree = tree.start(&system).await.unwrap();
    let firing_when_available = async |value: f64| {
        let sample = "treewarden_app_database_available{app=\"shop\"}";
        let mut watch = Watch::new();
        watch.pass(
            2,
            &figures_when(&system, sample, |reading| reading == value).await,
        );
        let mut alerts = vec![
            "DatabaseUnavailable",
            "DatabaseRolledBack",
            "DatabaseReplaced",
        ];
        alerts.retain(|alert| watch.fires(alert));
        alerts
    };
    server.take_copy();
    carts.of("alice").add().await.unwrap();
    assert!(firing_when_available(1.0).await.is_empty());
    server.crash();
    assert_eq!(firing_when_available(0.0).await, ["DatabaseUnavailable"]);
    server.fail_over_to_copy();
    assert_eq!(
        firing_when_available(1.0).await,
        ["DatabaseRolledBack", "DatabaseReplaced"]
    );
}
