//! The dialog says exactly what an action will do, and what has become of it.

use std::sync::Arc;

use tokio::sync::Notify;
use treewarden::testkit::TestCluster;
use treewarden_operate::Operate;
use treewarden_runtime::{Action, System};
use treewarden_supervisor::{Pool, Supervisor};

use super::*;
use crate::operate::common::{Order, anywhere, app::build, serve, shop, worker};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mistyped_argument_is_shown_only_in_its_dialog() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let pool = Pool::new("pool", 2, |number| worker(&number.to_string()));
    let app = Supervisor::one_for_one("app").child(pool.child());
    let tree = app.start(&system).await.unwrap();
    let workers = pool.find::<Order>(&tree).unwrap().register();
    let (_server, _, page) = serve(&operate);

    open(&browser, page, "#below=/app").await;
    activate(&browser, "[data-act='/app/pool']", "").await;
    activate(&browser, "dialog li button", "resize").await;
    type_into(&browser, "dialog [name=value]", "thre").await;
    confirm(&browser).await;
    browser.until_text("dialog .error", "whole number").await;
    assert_eq!(operate.verdict().await.last, None);

    // The form is still there.
    type_into(&browser, "dialog [name=value]", &format!("3{ENTER}")).await;
    browser.until_text("#events", "from 2 to 3").await;
    assert_eq!(workers.count(), 3);
    assert!(!browser.text("#verdict").await.contains("thre\""));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn confirmation_shows_a_key_exactly() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let app = TestCluster::start(1, |app| build(app, Arc::default()));
    let app = app.await.unwrap();
    let (_server, _, page) = serve(&Operate::attach(app.system(0)));

    for (encoded, shown) in [
        ("%20ann", r#"" ann""#),
        ("a%20%20nn", r#""a  nn""#),
        ("ann%0A", r#""ann\n""#),
        ("a%E2%80%8Bnn", r#""a\u{200b}nn""#),
        ("ann%C2%A0", r#""ann\u{a0}""#),
    ] {
        open(&browser, page, &format!("#type=carts&key={encoded}")).await;
        let heading = format!("carts/{shown}");
        browser.until_text("#entity h2", &heading).await;
        activate(&browser, "#entity-actions button", "delete").await;
        let target = format!("Target: {shown}");
        browser.until_text("dialog form", &target).await;
        activate(&browser, "dialog button", "Close").await;
    }

    // A key that the operator types is shown in the same way.
    open(&browser, page, "#").await;
    activate(&browser, "[data-act='entities/carts']", "").await;
    activate(&browser, "dialog .destructive button", "delete").await;
    type_into(&browser, "dialog [name=value]", " ann").await;
    browser.until_text("dialog form", r#"Target: " ann""#).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn result_of_an_earlier_action_leaves_the_open_dialog_alone() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let finish = Arc::new(Notify::new());
    let finished = finish.clone();
    let compact = Action::new("store", "compact", "Takes long.", move |_| {
        let finished = finished.clone();
        async move {
            finished.notified().await;
            Ok("the store is compact".into())
        }
    });
    system.actions().add(move || Some(vec![compact.clone()]));
    let (_server, _, page) = serve(&operate);

    open(&browser, page, "#below=/app").await;
    activate(&browser, "header button", "Actions").await;
    activate(&browser, "dialog summary", "store").await;
    activate(&browser, "dialog li button", "compact").await;
    confirm(&browser).await;
    browser.until_text("dialog", "Running for").await;
    activate(&browser, "dialog button", "Close").await;

    activate(&browser, "[data-act='/app/mail']", "").await;
    activate(&browser, "dialog li button", "stop").await;
    finish.notify_one();
    browser
        .until_text("#notices", "compact store has finished")
        .await;
    assert!(browser.text("dialog").await.contains("Yes, stop"));

    activate(&browser, "dialog button", "Close").await;
    activate(&browser, "#notices button", "Show the result").await;
    browser.until_text("dialog", "the store is compact").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refusal_is_reported_in_the_words_of_the_process() {
    const TOKEN: &str = "0123456789abcdef";
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let server = operate.serve(anywhere().token(TOKEN));
    open(
        &browser,
        server.unwrap().page_addr().unwrap(),
        "#below=/app",
    )
    .await;
    type_into(&browser, "#login input", &format!("{TOKEN}{ENTER}")).await;

    // Status 400: these 70 characters have 210 bytes.
    type_into(&browser, "#search", &"€".repeat(70)).await;
    browser.until_text("#offline", "limited to 200 bytes").await;
    type_into(&browser, "#search", "mail").await;
    until_true(&browser, "document.querySelector('#offline').hidden").await;

    // Status 401, as after the token has been replaced.
    let expire = "sessionStorage.setItem('token', 'expired')";
    browser.run(expire).await;
    activate(&browser, "[data-act='/app/mail']", "").await;
    browser.until_text("#login", "The token was rejected").await;
    assert!(!browser.text("body").await.contains("did not respond"));
}
