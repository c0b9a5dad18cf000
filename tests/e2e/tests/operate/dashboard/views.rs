//! The views of crashes, breakers, singletons and a lost majority. `entity` has the tests of
//! histories, commands, activities and dead letters.

use std::sync::Arc;
use std::time::Duration;

use treewarden::protection;
use treewarden::resilience::breaker::BreakerConfig;
use treewarden::testkit::TestCluster;
use treewarden_cluster::{Node, singleton::SingletonConfig};
use treewarden_operate::Operate;
use treewarden_placement::singleton;
use treewarden_runtime::System;
use treewarden_supervisor::Supervisor;

use super::*;
use crate::operate::common::{Order, app::build, node_config, serve, tell, worker};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn escalation_links_to_the_crash_that_caused_it() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let fragile = Supervisor::one_for_one("app").intensity(0, Duration::from_secs(1));
    let tree = fragile.child(worker("mail")).start(&system).await.unwrap();
    let (_server, _, page) = serve(&operate);
    open(&browser, page, "").await;
    browser.until_text("#verdict", "All well").await;

    tell(&tree, "mail", Order::Fail("the inbox is full".into())).await;
    browser
        .until_text("#verdict .finding h3", "/app/mail")
        .await;
    browser.until_text("#verdict", "the inbox is full").await;
    activate(&browser, "#events a", "cause").await;
    browser.until_text("#events li:focus", "/app/mail").await;
    assert_eq!(browser.complaints().await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn breaker_is_a_problem_while_it_is_open() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    operate.mark_started();
    let breaker = Arc::new(BreakerConfig::default().build().unwrap());
    protection::register_adjustable(&system, "bank", &breaker);
    let (_server, _, page) = serve(&operate);
    open(&browser, page, "").await;

    for (verb, verdict) in [("open", "breaker/bank"), ("release", "All well")] {
        activate(&browser, "header button", "Actions").await;
        activate(&browser, "dialog summary", "breaker/bank").await;
        activate(&browser, "dialog li button", verb).await;
        confirm(&browser).await;
        browser.until_text("dialog", "Done:").await;
        activate(&browser, "dialog button", "Close").await;
        browser.until_text("#verdict", verdict).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn singleton_is_listed_with_its_holder_or_without_one() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let node = Arc::new(Node::start(&system, node_config("first")).await.unwrap());
    let config = SingletonConfig::new(Duration::from_millis(200)).role("jobs");
    let cron = singleton::child("cron", node.clone(), config, |_| {
        Supervisor::one_for_one("cron")
    });
    let app = Supervisor::one_for_one("app").child(cron);
    let _tree = app.start(&system).await.unwrap();
    let (_server, _, page) = serve(&operate);

    open(&browser, page, "").await;
    browser.until_text("#directory tbody", "no holder").await;
    browser.until_text("#verdict", "singleton/cron").await;

    let agent = node.agent();
    let added = agent.change_metadata(|metadata| metadata.roles.push("jobs".into()));
    added.await.unwrap();
    browser.until_text("#directory tbody", "first").await;
    browser.until_text("#verdict", "All well").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dashboard_and_top_lead_with_a_lost_majority() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let cluster = TestCluster::start(3, |app| build(app, Arc::default()));
    let mut cluster = cluster.await.unwrap();
    let (_server, _, page) = serve(&Operate::attach(cluster.system(0)));
    open(&browser, page, "").await;
    browser.until_text("#verdict", "All well").await;

    cluster.kill(1);
    cluster.kill(2);
    browser.until_text("#verdict", "member/").await;
    browser.until_text("#verdict .finding h3", "majority").await;
    browser
        .until_text("#verdict .finding", "start the lost voters")
        .await;
}
