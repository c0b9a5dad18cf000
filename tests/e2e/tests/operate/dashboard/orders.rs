//! The dashboard of the example `orders`, as a real process.

use std::net::SocketAddr;
use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::net::TcpSocket;
use treewarden_test_support::run::Run;
use treewarden_test_support::{TempDir, built, http, temp_dir, until_async};

use super::*;
use crate::operate::common::{ask, get, reserved};

struct Orders {
    process: Run,
    dir: TempDir,
    api: SocketAddr,
    probes: SocketAddr,
    page: SocketAddr,
}

/// Reserves a port and the next one, which the dashboard takes; see `free_port`.
fn reserved_with_next() -> SocketAddr {
    loop {
        let first = reserved();
        let next = TcpSocket::new_v4().unwrap();
        next.set_reuseaddr(true).unwrap();
        if next
            .bind(SocketAddr::new(first.ip(), first.port() + 1))
            .is_ok()
        {
            std::mem::forget(next);
            return first;
        }
    }
}

impl Orders {
    async fn start() -> Self {
        let probes = reserved_with_next();
        let (dir, api) = (temp_dir(), reserved());
        let process = Self::run(&dir, api, probes).await;
        Self {
            process,
            dir,
            api,
            probes,
            page: SocketAddr::new(probes.ip(), probes.port() + 1),
        }
    }

    async fn run(dir: &TempDir, api: SocketAddr, probes: SocketAddr) -> Run {
        let command = [
            format!("TREEWARDEN__DATA_DIR={}", dir.path().display()),
            format!("TREEWARDEN__LISTEN={api}"),
            format!("TREEWARDEN__OPERATE={probes}"),
            built("orders"),
        ];
        let process = Run::start("env", command);
        until_async("it is ready", async || {
            let response = http::request(probes, "GET /readyz").unwrap_or_default();
            http::status(&response) == Some(200)
        })
        .await;
        process
    }

    /// Sends a request with a JSON body, and returns its status.
    async fn send(&self, method_and_path: &str, body: Value) -> u16 {
        let body = body.to_string();
        let request = format!(
            "{method_and_path} HTTP/1.1\r\nHost: shop\r\nConnection: close\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        ask(self.api, &request).await.status
    }

    async fn place(&self, order: u64, pay_within_seconds: u32) {
        assert_eq!(self.send("POST /stock/tea", json!(1)).await, 200);
        let purchase = json!({
            "customer": "ann", "item": "tea", "quantity": 1, "pay_within_seconds": pay_within_seconds,
        });
        let path = format!("PUT /orders/{order}");
        assert_eq!(self.send(&path, purchase).await, 202);
    }

    /// Runs `treewarden` against the dashboard, and returns all that it prints.
    fn cli(&self, arguments: &[&str]) -> String {
        let mut command = Command::new(built("treewarden"));
        command.args(arguments).arg(format!("--at={}", self.page));
        let output = command.output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn paused_process_makes_the_page_and_its_title_stale() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let orders = Orders::start().await;
    open(&browser, orders.page, "").await;
    browser.until_text("#verdict", "All well").await;

    // An idle service sends no update, and must not look like a paused one.
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert_eq!(browser.run("return document.title").await, "✓ orders");

    // The browser runs its timers in order, so this holds on a busy machine too.
    orders.process.signal("STOP");
    let record = "setTimeout(() => window.titleInTime = document.title, 10e3)";
    browser.run(record).await;
    until_true(&browser, "window.titleInTime").await;
    let title = browser.run("return window.titleInTime").await;
    assert_eq!(title, "? Stale: orders");
    let text = browser.text("body").await;
    assert!(
        text.contains("The data is stale") && !text.contains("All well"),
        "{text}"
    );

    orders.process.signal("CONT");
    until_true(&browser, "document.title === '✓ orders'").await;
    assert!(!browser.text("body").await.contains("stale"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stopped_child_is_a_problem_on_the_page_in_top_and_in_the_probe() {
    const MESSAGING: &str = "/service/orders/messaging";
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let orders = Orders::start().await;
    orders.place(1, 3600).await;
    open(&browser, orders.page, "#below=/service/orders").await;
    browser.until_text("#verdict", "All well").await;
    browser.until_text("#work", "durable messages").await;

    act_on_row(&browser, MESSAGING, "stop").await;
    orders.place(2, 3600).await;
    let remedy = format!("treewarden act {MESSAGING} start");
    browser.until_text("#verdict", &remedy).await;
    browser.until_text("#verdict h3", MESSAGING).await;
    browser
        .until_text("#work", "durable messages\tno data")
        .await;

    // The page of the stuck order is not green either, and leads back to the verdict.
    browser.run("location.hash = '#type=orders&key=2'").await;
    browser.until_text("#entity-summary", MESSAGING).await;
    activate(&browser, "#entity-summary a", "The service").await;
    browser.until_text("#verdict", &remedy).await;
    assert_eq!(browser.complaints().await, [""; 0]);
    browser
        .run("location.hash = '#below=/service/orders'")
        .await;

    let top = orders.cli(&["top", "--once"]);
    assert!(top.contains("NOT WELL") && top.contains(&remedy), "{top}");
    let probe = get(orders.probes, "/readyz").await.body;
    assert!(
        probe.contains("degraded") && probe.contains(MESSAGING),
        "{probe}"
    );

    act_on_row(&browser, MESSAGING, "start").await;
    browser.until_text("#verdict", "All well").await;
    until_async("the order continues", async || {
        let order = get(orders.api, "/orders/2").await.body;
        order.contains("awaiting_payment")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn charts_have_the_totals_since_before_the_page_was_opened() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let orders = Orders::start().await;
    for _ in 0..10 {
        assert_eq!(orders.send("POST /stock/tea", json!(1)).await, 200);
    }
    open(&browser, orders.page, "#below=/service/orders").await;
    let total = |chart: &str, text: &str| {
        format!("document.querySelector('[data-chart={chart}] output')?.textContent === {text:?}")
    };
    until_true(&browser, &total("requests", "10")).await;
    until_true(
        &browser,
        "document.querySelector('[data-chart=requests] .area')",
    )
    .await;
    browser.until_text("#entities", "active (in memory)").await;

    act_on_row(&browser, "/service/orders/stock", "stop").await;
    for _ in 0..40 {
        assert!(orders.send("POST /stock/tea", json!(1)).await >= 500);
    }
    browser
        .until_text("#verdict", "/service/orders/stock")
        .await;
    browser.until_text("#verdict", "requests are failing").await;

    // The rate has returned to zero by now, and the total has not.
    tokio::time::sleep(Duration::from_secs(4)).await;
    until_true(&browser, &total("errors", "40 (80 %)")).await;
    until_true(&browser, &total("requests", "50")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn page_of_an_entity_follows_it_through_a_restart() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let mut orders = Orders::start().await;
    open(&browser, orders.page, "#type=orders&key=1").await;
    activate(&browser, "#entity button", "Show content").await;
    confirm(&browser).await;
    browser.until_text("#entity", "Hide content").await;
    orders.place(1, 15).await;
    browser
        .until_text("#entity-state", "awaiting_payment")
        .await;

    orders.process.signal("KILL");
    orders.process.wait();
    browser.until_text("#entity-summary", "stale").await;
    orders.process = Orders::run(&orders.dir, orders.api, orders.probes).await;
    browser.until_text("#entity-state", "expired").await;
    browser.until_text("#entity-summary", "No problem").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pending_request_is_listed_once() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let orders = Orders::start().await;
    let deliveries = |verb| {
        orders.cli(&[
            "act",
            "app/orders/deliveries",
            verb,
            "entities/stock",
            "--yes",
        ])
    };
    deliveries("pause");
    orders.place(1, 3600).await;

    open(&browser, orders.page, "#type=orders&key=1").await;
    browser.until_text("#entity-outgoing", "reserve").await;
    let rows = "return document.querySelectorAll('#entity-outgoing li, #entity-timers li').length";
    assert_eq!(browser.run(rows).await, 1);

    deliveries("resume");
    browser.until_text("#entity-timers", "expiry").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_of_the_dashboard_cannot_be_stopped() {
    let orders = Orders::start().await;
    let offered = orders.cli(&["act", "/service/operate"]);
    assert!(
        offered.contains("operate restart") && !offered.contains("operate stop"),
        "{offered}"
    );

    let order = r#"{"path": "/service/operate", "verb": "stop"}"#;
    let request = format!(
        "POST /api/actions HTTP/1.1\r\nHost: {}\r\nConnection: close\r\nTreewarden-Action: 1\r\n{}\
         Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{order}",
        orders.page,
        crate::operate::common::authorization(orders.page),
        order.len()
    );
    let refusal = ask(orders.page, &request).await;
    assert!(refusal.body.contains("refused to stop"), "{refusal:?}");
    assert_eq!(get(orders.probes, "/readyz").await.status, 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn menu_groups_by_subject_and_sets_destructive_actions_apart() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let orders = Orders::start().await;
    orders.place(1, 3600).await;
    open(&browser, orders.page, "").await;
    activate(&browser, "header button", "Actions").await;
    activate(&browser, "dialog summary", "entities/orders").await;

    let verbs = |kind: &str| {
        format!(
            "return [...document.querySelectorAll('dialog {kind} button')]
                 .filter((it) => it.checkVisibility()).map((it) => it.textContent)"
        )
    };
    assert_eq!(browser.run(&verbs(".destructive")).await, json!(["delete"]));

    // Its label asks for nothing, or for a key.
    activate(&browser, "dialog .reading button", "keys").await;
    confirm(&browser).await;
    browser.until_text("dialog", "\"1\"").await;

    // An action whose description warns of a permanent effect is marked.
    let listed: Value = get(orders.page, "/api/actions").await.body.parse().unwrap();
    for action in listed["actions"].as_array().unwrap() {
        let effect = action["effect"].as_str().unwrap().to_lowercase();
        let is_marked = |warning, mark| !effect.contains(warning) || action[mark] == true;
        assert!(is_marked("permanently", "is_destructive"), "{action}");
        assert!(is_marked("changes nothing", "is_read_only"), "{action}");
    }
}
