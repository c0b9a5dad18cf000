//! The dashboard in a real browser.

use std::time::Duration;

use treewarden_cluster::Node;
use treewarden_operate::Operate;
use treewarden_runtime::System;
use treewarden_supervisor::Supervisor;
use treewarden_test_support::until_async;

use crate::operate::common::{Order, browser::Browser, node_config, serve, shop, tell, worker};

const EVIL: &str =
    "<img src=x onerror=\"document.title='evil'\"><script>document.title='evil'</script>";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn browser_shows_a_crash_with_its_text_escaped() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let tree = shop(&system).await;
    let (_server, _, page) = serve(&operate);
    crate::operate::open(&browser, page, "").await;
    until_async("all is well", async || {
        browser.text("#verdict h2").await.contains("All well")
    })
    .await;
    let failing = Supervisor::one_for_one("failing")
        .intensity(0, Duration::from_secs(1))
        .child(worker("pool"));
    let failing = failing.start(&system).await.expect("it starts");
    tell(&failing, "pool", Order::Fail(EVIL.into())).await;
    until_async("it is seen", async || {
        browser.text("#verdict").await.contains(EVIL)
    })
    .await;
    let verdict = browser.text("#verdict").await;
    assert!(
        verdict.contains("Not well") && verdict.contains(EVIL),
        "{verdict}"
    );
    assert!(browser.text("#events").await.contains(EVIL));
    assert_eq!(browser.run("return document.title").await, "▲ shop");
    assert_eq!(browser.run("return document.images.length").await, 0);
    drop(tree);
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn browser_layout_fits_a_phone_and_supports_the_keyboard() {
    let Some(browser) = Browser::start(500).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let (_server, _, page) = serve(&operate);
    let phone =
        serde_json::json!({ "width": 360, "height": 740, "deviceScaleFactor": 2, "mobile": true });
    browser
        .command("Emulation.setDeviceMetricsOverride", phone)
        .await;
    crate::operate::open(&browser, page, "").await;
    until_async("the tree is there", async || {
        browser.text("#tree tbody").await.contains("app")
    })
    .await;
    let width = browser
        .run("return document.documentElement.scrollWidth")
        .await;
    assert!(width.as_u64().is_some_and(|width| width <= 360), "{width}");
    // Navigates the tree with Tab and Enter, and then searches with the keyboard shortcut.
    browser.run("document.querySelector('#tree').focus()").await;
    let in_tree = "return document.activeElement.closest('tbody') != null";
    let tab = "\u{E004}";
    until_async("the first row has the focus", async || {
        browser.press(tab).await;
        browser.run(in_tree).await == true
    })
    .await;
    browser.press("\u{E007}").await;
    until_async("its children are shown", async || {
        browser.text("#tree tbody").await.contains("carts")
    })
    .await;
    browser.run("document.activeElement.blur()").await;
    browser.press("/cart").await;
    until_async("it is found", async || {
        browser.text("#tree tbody").await.contains("/app/carts/a")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn browser_shows_audit_findings_with_their_remedies() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let app = Supervisor::one_for_one("app").child(worker("mail"));
    let _tree = app.start(&system).await.expect("it starts");
    let (_server, _, page) = serve(&operate);
    crate::operate::open(&browser, page, "").await;
    until_async("it is told", async || {
        browser.text("#audit summary").await == "1 audit finding"
    })
    .await;
    browser
        .run("document.querySelector('#audit summary').click()")
        .await;
    let text = browser.text("#audit").await;
    assert!(
        text.contains("/app/mail 2 crashes in a row end the tree /app")
            && text.contains("Give it a backoff")
            && text.contains("Runbook: CrashesEndAll"),
        "{text}"
    );
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dashboard_clears_when_a_killed_member_has_rejoined() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let a = Node::start(&system, node_config("a")).await.unwrap();
    let member = |name| node_config(name).seeds([a.local_addr()]);
    let _c = Node::start(&System::new("c"), member("c")).await.unwrap();
    // Shutting down this runtime is like killing a process.
    let process = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .unwrap();
    let config = member("b");
    let b = process.spawn(async { Node::start(&System::new("b"), config).await });
    let b = b.await.unwrap().unwrap();
    until_async("all have joined", async || a.members().len() == 2).await;
    let (_server, _, page) = serve(&operate);
    crate::operate::open(&browser, page, "").await;
    let shows = async |selector: &str, text: &str| {
        until_async(text, async || browser.text(selector).await.contains(text)).await;
    };

    process.shutdown_background();
    drop(b);
    shows("#verdict", "member/b").await;
    let _b = Node::start(&System::new("b"), member("b")).await.unwrap();
    shows("#verdict", "All well").await;
    browser
        .run("document.querySelector('#internal').click()")
        .await;
    shows("#tree", "node:a").await;
    until_async("nothing is red", async || {
        browser
            .run("return document.querySelectorAll('.state.trouble').length")
            .await
            == 0
    })
    .await;
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}
