//! The dashboard: its access control, its cost, and its rendering in a real browser.

use std::time::Duration;

use treewarden_cluster::Node;
use treewarden_operate::Operate;
use treewarden_runtime::System;
use treewarden_supervisor::Supervisor;
use treewarden_test_support::until_async;

use crate::common::{Order, ask, browser::Browser, get, node_config, serve, shop, tell, worker};

#[tokio::test]
async fn dashboard_checks_the_host_name_and_forbids_inline_scripts() {
    let system = System::new("test");
    let (_server, probes, page) = serve(&Operate::attach(&system));
    for path in ["/", "/page.js", "/page.css", "/api/state", "/metrics"] {
        assert_eq!(get(page, path).await.status, 200, "{path}");
        let foreign = format!(
            "GET {path} HTTP/1.1\r\nHost: evil.example:{}\r\nConnection: close\r\n\r\n",
            page.port()
        );
        let refused = ask(page, &foreign).await;
        assert_eq!(refused.status, 421);
        assert!(refused.body.contains("use localhost"), "{}", refused.body);
    }
    let head = get(page, "/").await.head;
    assert!(
        head.contains(
            "content-security-policy: default-src 'none'; script-src 'self'; style-src 'self'"
        ),
        "{head}"
    );
    // The probe listener is reachable from the network, so it must not serve the dashboard.
    for path in ["/", "/page.js", "/api/state", "/api/events"] {
        assert_eq!(get(probes, path).await.status, 404, "{path}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn busiest_of_100_000_actors_are_sent_in_under_a_megabyte() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let forever = || async { std::future::pending::<()>().await };
    let sessions = (0..100_000).map(|_| treewarden_supervisor::Child::future("session", forever));
    let sessions = Supervisor::dynamic("sessions").children(sessions);
    let busy = Supervisor::one_for_one("busy").child(worker("queue"));
    let app = Supervisor::one_for_one("app").child(sessions).child(busy);
    let tree = app.start(&system).await.expect("it starts");
    tell(&tree, "busy/queue", Order::Work).await;
    let (_server, _, page) = serve(&operate);
    let mut bytes = 0;
    for path in [
        "/",
        "/page.css",
        "/page.js",
        "/api/state?below=/app/sessions",
    ] {
        bytes += get(page, path).await.body.len();
    }
    assert!(bytes < 100_000, "{bytes}");
    let state = async |query: &str| -> serde_json::Value {
        let answer = get(page, &format!("/api/state{query}")).await;
        serde_json::from_str(&answer.body).expect("it is JSON")
    };
    let all = state("?below=/app/sessions").await;
    assert_eq!(
        (
            all["tree"]["all"].as_u64(),
            all["tree"]["rows"].as_array().map(Vec::len)
        ),
        (Some(100_000), Some(50))
    );
    let found = state("?search=SESSION%2399999").await;
    assert_eq!(
        found["tree"]["all"], 0,
        "capitals are looked for as they are"
    );
    let found = state("?search=session%2399999").await;
    assert_eq!(
        found["tree"]["rows"][0]["path"],
        "/app/sessions/session#99999"
    );
    let top = state("?below=/app").await;
    assert_eq!(
        top["tree"]["rows"][0]["path"], "/app/busy",
        "the busiest is first: {top}"
    );
}

#[tokio::test]
async fn reconnecting_viewer_resumes_from_the_last_event() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let tree = shop(&system).await;
    let (_server, _, page) = serve(&operate);
    let state: serde_json::Value =
        serde_json::from_str(&get(page, "/api/state").await.body).expect("it is JSON");
    let known = state["events"]["events"].as_array().map(Vec::len);
    assert!(known.is_some_and(|known| known >= 5), "{state}");
    tell(&tree, "mail", Order::Fail("new".into())).await;
    until_async("it has started again", async || {
        operate.reading().await.sum().totals.restarts == 1
    })
    .await;
    let answer = get(page, "/api/events?severity=warn&text=MAIL").await;
    let found: serde_json::Value = serde_json::from_str(&answer.body).expect("it is JSON");
    assert_eq!(found["events"].as_array().map(Vec::len), Some(1));
    assert_eq!(found["events"][0]["path"], "/app/mail");
    let wrong = get(page, "/api/events?severity=bad").await;
    assert_eq!(
        (wrong.status, &*wrong.body),
        (400, "`severity` is debug, info, warn or error\n")
    );
}

#[tokio::test]
async fn dashboard_can_be_nested_in_an_axum_application() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let application = axum::Router::new()
        .nest(
            "/operate/",
            operate.page_router(["ops.example.com".to_owned()]),
        )
        .merge(operate.probes_router());
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await;
    let listener = listener.expect("there is a port");
    let addr = listener.local_addr().expect("it has one");
    tokio::spawn(async move { axum::serve(listener, application).await });
    for path in [
        "/operate/",
        "/operate/page.css",
        "/operate/api/state",
        "/metrics",
        "/livez",
    ] {
        assert_eq!(get(addr, path).await.status, 200, "{path}");
    }
    let named = "GET /operate/ HTTP/1.1\r\nHost: OPS.example.com\r\nConnection: close\r\n\r\n";
    assert_eq!(ask(addr, named).await.status, 200);
}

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
    browser.open(&format!("http://{page}/")).await;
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
    browser.open(&format!("http://{page}/")).await;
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
    browser.open(&format!("http://{page}/")).await;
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
    browser.open(&format!("http://{page}/")).await;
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
