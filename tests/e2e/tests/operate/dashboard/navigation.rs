//! Addresses, the back button, the keyboard's focus and the size of the window.

use std::sync::Arc;

use serde_json::json;
use treewarden::testkit::TestCluster;
use treewarden_operate::Operate;
use treewarden_runtime::System;

use super::*;
use crate::operate::common::{app::build, serve, shop};

async fn focused(browser: &Browser) -> String {
    let text = browser.run("return document.activeElement.innerText").await;
    text.as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn address_with_an_anchor_shows_the_overview() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let app = TestCluster::start(1, |app| build(app, Arc::default()));
    let app = app.await.unwrap();
    let (_server, _, page) = serve(&Operate::attach(app.system(0)));

    for anchor in ["#tree", "#event-1"] {
        browser.open("about:blank").await;
        open(&browser, page, anchor).await;
        browser.until_text("#tree tbody", "test").await;

        type_into(&browser, "#entities input", &format!("ann{ENTER}")).await;
        browser.until_text("#entity h2", "carts/ann").await;
        browser.run("history.back()").await;
        until_true(
            &browser,
            "document.querySelector('#tree').checkVisibility()",
        )
        .await;
        until_true(
            &browser,
            "document.activeElement.matches('#entities input')",
        )
        .await;
    }

    // The link that skips to the tree keeps the position in it.
    browser.open("about:blank").await;
    open(&browser, page, "#below=/test").await;
    browser.press(&format!("{TAB}{ENTER}")).await;
    until_true(&browser, "document.activeElement.id === 'tree'").await;
    assert_eq!(browser.run("return location.hash").await, "#below=/test");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn updates_leave_the_focus_where_it_is() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let app = TestCluster::start(1, |app| build(app, Arc::default()));
    let app = app.await.unwrap();
    let add = async |key: &str| app.node(0).of(key).add().await.unwrap();
    add("ann").await;
    let (_server, _, page) = serve(&Operate::attach(app.system(0)));
    open(&browser, page, "").await;

    // Another key becomes the hottest one, so the button of this one moves.
    browser.until_text("#entities .key", "ann").await;
    browser.run("document.querySelector('.key').focus()").await;
    until_async("bob is hotter", async || {
        add("ann").await;
        add("bob").await;
        add("bob").await;
        browser.text("#entities .key").await.starts_with("bob")
    })
    .await;
    assert!(focused(&browser).await.starts_with("ann"));

    type_into(&browser, "#entities input", &format!("eva{ENTER}")).await;
    browser.until_text("#entity-summary", "No state").await;
    assert_eq!(focused(&browser).await, "carts/eva");

    add("eva").await;
    activate(&browser, "#entity button", "Refresh").await;
    browser.until_text("#entity-events", "added").await;
    assert_eq!(focused(&browser).await, "Refresh");

    activate(&browser, "#entity button", "Show content").await;
    confirm(&browser).await;
    browser.until_text("#entity-state", "items").await;
    assert_eq!(focused(&browser).await, "Hide content");
    browser.press(ENTER).await;
    until_true(&browser, "!document.querySelector('#entity pre')").await;
    assert_eq!(browser.complaints().await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn filter_of_a_leaf_ends_with_the_view_of_that_leaf() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let (_server, _, page) = serve(&operate);
    let filter_is = |text: &str| format!("document.querySelector('#filter').value === {text:?}");

    open(&browser, page, "#below=/app").await;
    activate(&browser, "#tree tbody a", "mail").await;
    until_true(&browser, &filter_is("/app/mail")).await;
    activate(&browser, "#tree nav a", "all").await;
    until_true(&browser, &filter_is("")).await;
    browser.until_text("#events", "all its children run").await;

    // A filter that the operator has typed stays.
    type_into(&browser, "#filter", "children").await;
    activate(&browser, "#tree tbody a", "app").await;
    browser.until_text("#tree tbody", "carts").await;
    until_true(&browser, &filter_is("children")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn charts_follow_the_width_of_the_window() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let (_server, _, page) = serve(&Operate::attach(&System::new("shop")));
    open(&browser, page, "").await;
    browser.until_text(".charts", "crashes").await;

    let rows = "new Set([...document.querySelectorAll('.chart')].map((it) => it.offsetTop)).size";
    for (width, expected) in [(400, 2), (1200, 1)] {
        let size =
            json!({ "width": width, "height": 740, "deviceScaleFactor": 1, "mobile": false });
        browser
            .command("Emulation.setDeviceMetricsOverride", size)
            .await;
        until_true(&browser, &format!("{rows} === {expected}")).await;
    }
}
