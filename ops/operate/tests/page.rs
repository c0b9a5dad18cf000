//! The dashboard: its access control, its cost, and its rendering in a real browser.

use treewarden_operate::Operate;
use treewarden_runtime::System;
use treewarden_supervisor::Supervisor;
use treewarden_test_support::until_async;

use crate::common::{Order, ask, get, serve, shop, tell, worker};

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
