//! An operator finds out why an order has failed, and repairs it.

use std::net::SocketAddr;
use std::process::Command;

use treewarden::app::{ActivityContext, ActivityError, EntityOptions, Outcome, Subscribe};
use treewarden_operate::Operate;
use treewarden_test_support::built;

use super::*;
use crate::operate::common::{anywhere, browser::Browser, get, serve};

const KEY: &str = "17 <img src=x>\"";

async fn charge(_: ActivityContext, card: String) -> Result<u64, ActivityError> {
    Err(match &*card {
        "old" => ActivityError::permanent("the <img src=x> card has expired"),
        _ => {
            ActivityError::transient("the bank answered 503").retry_after(Duration::from_secs(3600))
        }
    })
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
pub(crate) struct Order(Vec<Outcome<u64>>);

#[treewarden::entity(name = "orders", key = String)]
impl Order {
    pub fn pay(&self, cx: &mut Context<Self>, card: String) -> String {
        cx.activity("payment", charge, card, OrderClient::charged);
        "<img src=x> secret reply".into()
    }

    pub fn charged(&mut self, outcome: Outcome<u64>) {
        self.0.push(outcome);
    }
}

pub(crate) async fn start_shop() -> TestCluster<Entities<Order>> {
    let starting = TestCluster::start(1, |app| {
        app.activity("charge", charge)?;
        let orders = app.entities_with::<Order>(EntityOptions::new().command_history(true))?;
        app.expose_to_operators(&orders, "pay")?;
        app.expose_to_operators(&orders, "pya").unwrap_err();
        Ok(orders)
    });
    starting.await.unwrap()
}

pub(crate) async fn fail_order(app: &TestCluster<Entities<Order>>) {
    let order = app.node(0).of(KEY);
    order.pay("old".into()).await.unwrap();
    order.wait_until(|order| order.0.len() == 1).await.unwrap();
}

/// Confirms the open action with this input, and waits for its result.
async fn confirm(browser: &Browser, input: &str, result: &str) {
    browser.until_text("dialog[open] form", "Target").await;
    let script = format!(
        "const form = document.querySelector('dialog form'); form.by.value = 'eve';
         if (form.value) form.value.value = '{input}'; form.requestSubmit()"
    );
    browser.run(&script).await;
    browser.until_text("dialog[open]", result).await;
    assert_eq!(browser.run("return document.images.length").await, 0);
    browser.run("dialog.close()").await;
}

async fn until_part(browser: &Browser, part: &str, text: &str) {
    until_async(&format!("{part} shows {text:?}"), async || {
        browser.run("return loadEntity()").await;
        browser.text(part).await.contains(text)
    })
    .await;
    assert_eq!(browser.run("return document.images.length").await, 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operator_finds_out_why_an_order_failed_and_repairs_it() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let app = start_shop().await;
    fail_order(&app).await;
    let (_server, _, page) = serve(&Operate::attach(app.system(0)));
    crate::operate::open(&browser, page, &format!("#type=orders&key={KEY}")).await;
    until_part(&browser, "#entity-summary", "has given up").await;
    assert_has(
        &browser.text("#entity-history").await,
        &[
            "charged from activity charge",
            "the <img src=x> card has expired",
        ],
    );

    for (card, result) in [
        ("5", "expected a string"),
        ("\"new\"", "<img src=x> secret reply"),
    ] {
        let script = format!(
            r#"const form = document.querySelector('#entity-call form');
               form.json.value = '{{"card": {card}}}'; form.requestSubmit()"#
        );
        browser.run(&script).await;
        confirm(&browser, "", result).await;
    }

    // The bank has charged the new card, although it answers with an error.
    until_part(&browser, "#entity-outgoing", "next attempt in").await;
    assert_has(
        &browser.text("#entity-outgoing").await,
        &["10 attempts left", "idempotency key"],
    );
    let press = "[...document.querySelectorAll('#entity-outgoing button')]
                 .find((button) => button.textContent === 'complete').click()";
    browser.run(press).await;
    confirm(&browser, "4711", "completed the activity").await;

    let order = app
        .node(0)
        .of(KEY)
        .wait_until(|order| order.0.len() > 1)
        .await;
    assert_eq!(order.unwrap().0[1..], [Outcome::Done(4711)]);
    until_part(&browser, "#entity-history", "done").await;
    assert_has(
        &browser.text("#entity").await,
        &[
            KEY,
            "No problem found",
            "pay from operator eve",
            "complete activity/charge from operator eve",
        ],
    );

    let mut complaints = browser.complaints().await;
    complaints.retain(|complaint| !complaint.contains("409 (Conflict)"));
    assert_eq!(complaints, [""; 0]);
}

/// Runs `treewarden` without an answer to its questions, and returns its exit code and its output.
fn cli(page: SocketAddr, arguments: &[&str]) -> String {
    let mut command = Command::new(built("treewarden"));
    let output = command
        .args(arguments)
        .args(["--at", &page.to_string()])
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    format!("exit {}: {text}", output.status.code().unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn call_needs_a_confirmation_and_the_right_to_act_and_is_recorded() {
    let app = start_shop().await;
    fail_order(&app).await;
    let operate = Operate::attach(app.system(0));
    let (_server, _, page) = serve(&operate);
    let read_only = operate.serve(anywhere().read_only()).unwrap();

    let call = [
        "call",
        "orders",
        KEY,
        "pay",
        r#"{"card": "new"}"#,
        "--by=eve",
        "--yes",
    ];
    assert_has(&cli(page, &call[..6]), &["exit 1", "not confirmed"]);
    assert!(!cli(read_only.page_addr().unwrap(), &call).starts_with("exit 0"));
    for (command, json) in [("pya", "{}"), ("pay", "{"), ("pay", r#"{"card": 5}"#)] {
        let invalid = cli(page, &["call", "orders", KEY, command, json, "--yes"]);
        assert_has(&invalid, &["exit 2", "failed to call"]);
    }
    assert_has(&cli(page, &["act", "/", "snapshot"]), &["exit 0"]);
    assert_has(&cli(page, &["pending"]), &["exit 0: no work is pending"]);

    assert_eq!(cli(page, &call), "exit 0: \"<img src=x> secret reply\"\n");
    let events = get(page, "/api/events").await.body;
    assert!(
        events.contains("by eve") && !events.contains("secret"),
        "{events}"
    );
    assert_has(&cli(page, &["pending"]), &["activity charge"]);
    assert_has(
        &cli(page, &["entity", "orders", KEY]),
        &[
            "pay from operator eve",
            "charged from activity charge, failed",
            "idempotency key: ",
            "TIMERS: none",
            "$ treewarden call",
        ],
    );

    let complete = ["act", "app/test/activity/charge", "complete", "0:1 7"];
    assert_has(&cli(page, &complete), &["exit 1", "not confirmed"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn app_whose_only_type_is_retired_is_still_an_app() {
    let starting = TestCluster::start(1, |app| {
        app.retire_entities("orders");
        Ok(())
    });
    let app = starting.await.unwrap();
    let (_server, _, page) = serve(&Operate::attach(app.system(0)));
    let output = cli(page, &["entity", "orders", "1"]);
    assert_has(&output, &["has no entity type", "treewarden pending"]);
}
