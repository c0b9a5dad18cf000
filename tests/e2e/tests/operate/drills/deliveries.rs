//! Outboxes that cannot deliver, and read models that fall behind.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::sync::Semaphore;
use treewarden::app::{App, AppConfig};
use treewarden::testkit::TestCluster;
use treewarden_operate::Operate;
use treewarden_persistence::{
    Expected, NewEvent, Store,
    follow::{Cursor, Follow, Followed, Projection, ProjectionChild},
    storage::SimulatedDisk,
};
use treewarden_runtime::{ActionOrder, Failure};
use treewarden_supervisor::{Child, Supervisor};
use treewarden_test_support::temp_dir;

use super::watch::{Watch, figures_of_component_when, figures_when, system};
use crate::operate::common::{
    app::{MailServer, build},
    counter::Count,
    samples,
};
use crate::operate::entity::repair::{fail_order, start_shop};

/// Adds ten minutes to an age in a scrape. Ages follow the wall clock, which a test cannot advance.
fn ten_minutes_later(text: &str, age: &str) -> String {
    let now = samples(text)[age];
    assert!(now > 0.0, "{age} is not growing");
    text.replace(
        &format!("{age} {now}\n"),
        &format!("{age} {}\n", now + 600.0),
    )
}

#[tokio::test]
async fn undelivered_mail_is_reported_until_the_operator_retries_it() {
    let system = system("shop");
    let dir = temp_dir();
    let config = AppConfig::new("shop").data_dir(dir.path());
    let mut app = App::open(&system, config).await.unwrap();
    let server = Arc::new(Mutex::new(MailServer::Down));
    let carts = build(&mut app, server.clone()).unwrap();
    let tree = Supervisor::one_for_one("app").child(app.child());
    let tree = tree.start(&system).await.unwrap();
    let series =
        |name| format!("treewarden_app_queue_{name}{{app=\"shop\",queue=\"outbox/mail\"}}");
    let retry = async |state| {
        *server.lock().unwrap() = state;
        let operate = Operate::attach(&system);
        let order = ActionOrder::by("operator");
        let retried = operate.act("app/shop/outbox/mail", "retry", order).await;
        assert_eq!(retried.unwrap(), "retried: 1");
    };
    let scrape_when = async |name, value: f64| {
        let outbox = "app/shop/outbox/mail";
        figures_of_component_when(&system, outbox, &series(name), |count| count == value).await
    };
    let firing = |watch: &Watch| {
        [
            "DeliveriesFailing",
            "DeliveriesLate",
            "OutboxDeadLetters",
            "Degraded",
        ]
        .map(|alert| watch.fires(alert))
    };

    carts.of("alice").add().await.unwrap();
    scrape_when("pending", 1.0).await;
    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(120)).await;
    tokio::time::resume();
    let text = scrape_when("stuck", 1.0).await;
    let mut watch = Watch::new();
    watch.pass(2, &text);
    assert_eq!(firing(&watch), [true, false, false, false]);
    watch.pass(6, &ten_minutes_later(&text, &series("oldest_seconds")));
    assert_eq!(firing(&watch), [true, true, false, false]);

    retry(MailServer::Rejecting).await;
    scrape_when("pending", 0.0).await;
    let text = scrape_when("dead_letters", 1.0).await;
    watch.pass(30, &text);
    assert_eq!(firing(&watch), [false, false, true, true]);

    retry(MailServer::Up).await;
    let text = scrape_when("dead_letters", 0.0).await;
    watch.pass(1, &text);
    assert_eq!(firing(&watch), [false; 4]);
    tree.shutdown().await;
}

#[tokio::test]
async fn mail_whose_process_keeps_dying_is_reported_until_it_is_released() {
    let server = Arc::new(Mutex::new(MailServer::Hanging));
    let shared = server.clone();
    let app = TestCluster::start(1, move |app| Ok((build(app, shared.clone())?, app.admin())));
    let mut app = app.await.unwrap();
    app.node(0).0.of("alice").add().await.unwrap();
    let series = "treewarden_app_quarantined{app=\"test\"}";
    let is_called = || matches!(*server.lock().unwrap(), MailServer::Down);
    // Four kills usually suffice. A real runtime drops its tasks one by one, so a kill within this
    // process can look like a cancellation, which is no crash.
    for kills in 0.. {
        figures_when(app.system(0), series, |value| value == 1.0 || is_called()).await;
        if !is_called() {
            assert!(kills >= 4, "it is quarantined after {kills} kills");
            break;
        }
        assert!(kills < 8, "it is not quarantined");
        app.kill(0);
        *server.lock().unwrap() = MailServer::Hanging;
        app.restart(0).await.unwrap();
    }
    let mut watch = Watch::new();
    watch.pass(
        2,
        &figures_when(app.system(0), series, |value| value == 1.0).await,
    );
    assert!(watch.fires("WorkQuarantined"));

    let admin = &app.node(0).1;
    for suspect in admin.suspects().await.unwrap() {
        admin.release(&suspect.id).await.unwrap();
    }
    watch.pass(
        1,
        &figures_when(app.system(0), series, |value| value == 0.0).await,
    );
    assert!(!watch.fires("WorkQuarantined"));
}

#[tokio::test]
async fn activity_that_gives_up_raises_an_alert() {
    let app = start_shop().await;
    let series = r#"treewarden_app_activity_outcomes_total{app="test",queue="activity/charge",outcome="failed"}"#;
    let operate = Operate::attach(app.system(0));
    let mut watch = Watch::new();
    watch.pass(
        2,
        &figures_when(app.system(0), series, |count| count == 0.0).await,
    );
    assert!(!watch.fires("ActivitiesFailed"));

    fail_order(&app).await;
    let text = figures_when(app.system(0), series, |count| count == 1.0).await;
    watch.pass(1, &text);
    assert!(watch.fires("ActivitiesFailed"));
    watch.pass(15, &text);
    assert!(!watch.fires("ActivitiesFailed"));

    // The overview mentions it too.
    let mut findings = operate.verdict().await.findings;
    findings.retain(|finding| &*finding.path == "app/test/activity/charge");
    assert_eq!(findings[0].what, "has activities that have given up");
}

/// A read model that waits for its database.
struct Totals(Arc<Semaphore>);

impl Projection for Totals {
    type Event = Count;
    type Error = Failure;

    async fn handle(&mut self, _: Vec<Followed<Count>>, _: &Cursor) -> Result<(), Failure> {
        drop(self.0.acquire().await?);
        Ok(())
    }
}

#[tokio::test]
async fn read_model_is_reported_until_it_has_caught_up() {
    let system = system("shop");
    let store = Store::open(SimulatedDisk::seeded(1).storage())
        .await
        .unwrap();
    let connections = Arc::new(Semaphore::new(1));
    let database = connections.clone();
    let totals = Child::projection("totals", &store, Follow::all(), move || {
        Totals(database.clone())
    });
    let tree = Supervisor::one_for_one("app").child(totals);
    let _tree = tree.start(&system).await.unwrap();
    let slow_query = connections.acquire().await.unwrap();
    let journal = store.journal("a");
    let event = [NewEvent::new("count", 1, &[0; 8])];
    journal.append(Expected::Any, &event).await.unwrap();

    let age = "treewarden_projection_age_s{name=\"totals\"}";
    let text = figures_when(&system, age, |age| age > 0.0).await;
    let mut watch = Watch::new();
    watch.pass(11, &ten_minutes_later(&text, age));
    assert!(watch.fires("ReadModelBehind"));

    drop(slow_query);
    watch.pass(1, &figures_when(&system, age, |age| age == 0.0).await);
    assert!(!watch.fires("ReadModelBehind"));
}
