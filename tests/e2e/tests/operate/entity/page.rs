//! The dashboard, the page of an entity and the CLI, on real nodes.

use std::net::SocketAddr;

use treewarden_cli::{entity, top};
use treewarden_operate::Operate;

use super::*;
use crate::operate::common::{anywhere, browser::Browser, get, serve};

const EVIL: &str = "<img src=x>&#/\u{1b}[2J";

/// The pause leaves the CPU to the nodes.
async fn poll_state(page: SocketAddr) -> Value {
    tokio::time::sleep(Duration::from_millis(100)).await;
    get(page, "/api/state").await.body.parse().unwrap()
}

async fn until_top(page: SocketAddr, parts: &[&str]) {
    until_async(&format!("top shows {parts:?}"), async || {
        let state = poll_state(page).await;
        let text = top::render(&state, &mut top::Before::default());
        let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
        parts.iter().all(|part| words.contains(part))
    })
    .await;
}

/// Returns the output of `treewarden entity`, once it is complete and shows a dead letter.
async fn command(page: SocketAddr, key: &str) -> String {
    until_some("the report is complete", async || {
        let key = key.to_owned();
        let fetch = move || entity::fetch(&page.to_string(), "carts", &key, true);
        let report = tokio::task::spawn_blocking(fetch).await.unwrap().ok()?;
        let text = entity::render(&report, top::ADDR);
        (report["gaps"] == json!([]) && text.contains("dead letter")).then_some(text)
    })
    .await
}

/// Presses a button of the page, and confirms its action.
async fn confirm(browser: &Browser, part: &str, label: &str) {
    let buttons = format!("[...document.querySelectorAll('{part} button')]");
    browser
        .run(&format!(
            "{buttons}.find((it) => it.textContent === '{label}').click()"
        ))
        .await;
    browser.until_text("dialog[open] form", "Target").await;
    let submit = "const form = document.querySelector('dialog form'); form.by.value = 'eve'; form.requestSubmit()";
    browser.run(submit).await;
}

/// Refreshes the page until it is complete and shows this text.
async fn until_page(browser: &Browser, has_content: bool, text: &str) {
    until_async(&format!("the page shows {text:?}"), async || {
        browser.run("return loadEntity()").await;
        if has_content {
            confirm(browser, "#entity", "Show content").await;
            let is_loaded = async || browser.text("dialog[open]").await.is_empty();
            until_async("the content is loaded", is_loaded).await;
        }
        let shown = browser.text("#entity").await;
        shown.contains(text) && !shown.contains("Incomplete")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_shows_a_stuck_message_and_names_a_silent_node() {
    let (cluster, _) = start(3).await;
    let from = key_on(&cluster, 1, "a").await;
    let to = key_on(&cluster, 2, "b").await;
    work(&cluster, &from, &[send(&to, note("bad"))]).await;
    let servers = [0, 1, 2].map(|node| serve(&Operate::attach(cluster.system(node))));
    for (_, _, page) in &servers {
        until_top(
            *page,
            &["NOT WELL", "messages 1 failing", "covers 3 of 3 nodes"],
        )
        .await;
        let has_error = async || {
            let state = poll_state(*page).await;
            let has_failures =
                state["service"]["whole"]["entities"][0]["failed"].as_u64() > Some(0);
            has_failures && state["verdict"].to_string().contains("no such <img> item")
        };
        until_async("the verdict has the error", has_error).await;
    }
    until_async("only the sender's probe is degraded", async || {
        let mut degraded = 0;
        for (_, probes, _) in &servers {
            degraded += u32::from(get(*probes, "/readyz").await.body.contains("keep failing"));
        }
        degraded == 1
    })
    .await;

    // To its peers, the node then looks like one without a running app.
    act(cluster.system(2), "/test/test/$reports", "stop", "")
        .await
        .unwrap();
    until_top(
        servers[0].2,
        &["no answer from n2: its app is not running", "2 of 3 nodes"],
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn content_needs_the_right_to_act_and_stays_out_of_the_events() {
    let (cluster, _) = start(1).await;
    let operate = Operate::attach(cluster.system(0));
    let (_server, _, page) = serve(&operate);
    work(&cluster, EVIL, &[note("secret\u{9b}"), mail("bad secret")]).await;
    let text = command(page, EVIL).await;
    assert_has(
        &text,
        &[
            r#"content: "bad secret""#,
            "$ treewarden act app/test/outbox/mail retry-one",
        ],
    );
    assert!(!text.contains(['\u{1b}', '\u{9b}']), "{text}");

    let read_only = operate.serve(anywhere().read_only()).unwrap();
    let text = command(read_only.page_addr().unwrap(), EVIL).await;
    assert!(
        text.contains("content is hidden") && !text.contains("secret"),
        "{text}"
    );
    let events = get(page, "/api/events").await.body;
    assert!(
        events.contains("inspect") && !events.contains("secret"),
        "{events}"
    );
    let guarded = operate.serve(anywhere().token("0123456789abcdef")).unwrap();
    let status = "/api/entity/status?type=carts&key=a";
    assert_eq!(get(guarded.page_addr().unwrap(), status).await.status, 401);
    assert_eq!(
        get(page, "/api/entity/status?type=x&key=a").await.status,
        404
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operator_follows_the_verdict_to_an_entity_and_discards_its_message() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let (cluster, _) = start(1).await;
    let (_server, _, page) = serve(&Operate::attach(cluster.system(0)));
    let timer = Step::Every(86_400_000, vec![note("soon")]);
    work(
        &cluster,
        "7",
        &[note("<img src=x> secret"), mail("bad address"), timer],
    )
    .await;
    work(
        &cluster,
        EVIL,
        &[send("7", note("bad item")), send("7", note("next"))],
    )
    .await;
    crate::operate::open(&browser, page, "").await;
    browser.until_text("#verdict .error a", "carts/7").await;
    browser.until_text("#verdict", "dead letters").await;
    browser
        .run("document.querySelector('#verdict .error a').click()")
        .await;
    browser.until_text("#entity h2", "carts/7").await;
    until_page(&browser, false, "no such <img> item").await;
    assert!(!browser.text("#entity").await.contains("secret"));
    until_page(&browser, true, "<img src=x> secret").await;
    assert_has(
        &browser.text("#entity").await,
        &["dead letter", "bad address", "remind"],
    );
    assert_eq!(browser.run("return document.images.length").await, 0);

    let phone = json!({ "width": 360, "height": 740, "deviceScaleFactor": 2, "mobile": true });
    browser
        .command("Emulation.setDeviceMetricsOverride", phone)
        .await;
    assert_eq!(
        browser
            .run("return document.documentElement.scrollWidth")
            .await,
        360
    );
    browser
        .run("document.querySelector('#entity-incoming a').click()")
        .await;
    browser.until_text("#entity h2", "<img src=x>&#/").await;
    until_page(&browser, false, "A delivery from it keeps failing").await;
    confirm(&browser, "#entity-outgoing", "discard").await;
    browser.until_text("dialog", "discarded: 1").await;
    until_page(&browser, false, "No problem found").await;
    assert_eq!(browser.run("return document.images.length").await, 0);
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}
