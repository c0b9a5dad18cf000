//! Durable entities that hang or cannot be read.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{App, AppConfig, Stored};
use treewarden_operate::Operate;
use treewarden_persistence::{Expected, NewEvent, Store, storage::Files};
use treewarden_runtime::ActionOrder;
use treewarden_supervisor::Supervisor;
use treewarden_test_support::temp_dir;

use super::watch::{Watch, figures_when, system};

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "job", version = 1)]
struct Job;

#[treewarden::entity(name = "jobs", key = String)]
impl Job {
    pub(crate) async fn run(&self) {
        std::future::pending::<()>().await;
    }
}

#[tokio::test]
async fn hung_and_unreadable_entities_are_reported_until_the_operator_acts() {
    let dir = temp_dir();
    let start = async || {
        let system = system("shop");
        let config = AppConfig::new("shop").data_dir(dir.path());
        let mut app = App::open(&system, config).await.unwrap();
        let jobs = app.entities::<Job>().unwrap();
        let tree = Supervisor::one_for_one("app").child(app.child());
        (tree.start(&system).await.unwrap(), system, jobs)
    };
    start().await.0.shutdown().await;
    let store = Store::open(Files::at(dir.path().join("store")))
        .await
        .unwrap();
    let state = NewEvent::new("job", 2, b"");
    store
        .journal("jobs/newer")
        .put(Expected::Any, state)
        .await
        .unwrap();
    store.close().await.unwrap();

    let (tree, system, jobs) = start().await;
    jobs.of("newer").run().await.unwrap_err();
    jobs.delete("endless").await.unwrap();
    tokio::time::pause();
    jobs.of("endless").run().await.unwrap_err();
    tokio::time::sleep(Duration::from_secs(1)).await;
    tokio::time::resume();
    for (alert, metric, verb, key) in [
        (
            "EntitiesUnreadable",
            "entities_unreadable",
            "delete",
            "newer",
        ),
        ("HandlerHung", "handlers_hung", "cancel", "endless"),
    ] {
        let series = format!("treewarden_app_{metric}{{app=\"shop\",kind=\"jobs\"}}");
        let mut watch = Watch::new();
        watch.pass(
            2,
            &figures_when(&system, &series, |count| count == 1.0).await,
        );
        assert!(watch.fires(alert));
        let operate = Operate::attach(&system);
        let order = ActionOrder::by("operator").value(key);
        operate.act("entities/jobs", verb, order).await.unwrap();
        watch.pass(
            1,
            &figures_when(&system, &series, |count| count == 0.0).await,
        );
        assert!(!watch.fires(alert));
    }
    tree.shutdown().await;
}
