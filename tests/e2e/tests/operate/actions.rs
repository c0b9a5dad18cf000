//! The actions of the dashboard, in a real browser.

use std::sync::Arc;

use tokio::sync::Notify;
use treewarden_operate::{Operate, report_progress};
use treewarden_runtime::{Action, System};
use treewarden_supervisor::{Child, Pool, Supervisor};
use treewarden_test_support::until_async;

use crate::operate::common::{Order, browser::Browser, serve, worker};

const EVIL: &str = "<img src=x onerror=alert(1)>";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn browser_resizes_a_pool_after_one_confirmation() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let pool = Pool::new("pool", 2, |number| worker(&number.to_string()));
    let evil = Child::future(EVIL, std::future::pending::<()>);
    let app = Supervisor::one_for_one("app")
        .child(pool.child())
        .child(evil);
    let tree = app.start(&system).await.expect("it starts");
    let workers = pool.find::<Order>(&tree).expect("it is there").register();
    let (_server, _, page) = serve(&operate);
    crate::operate::open(&browser, page, "#below=/app").await;
    let click = async |selector: &str| {
        let script = format!(
            "const it = document.querySelector({selector:?}); it?.click(); return it != null"
        );
        until_async(selector, async || browser.run(&script).await == true).await;
    };
    click("[data-act='/app/pool']").await;
    until_async("it says what it will do", async || {
        browser
            .text("#actions")
            .await
            .contains("Changes the number of workers")
    })
    .await;
    let resize = "[...document.querySelectorAll('#actions button')].find((it) => it.textContent === 'resize').click()";
    browser.run(resize).await;
    browser
        .run("document.querySelector('[name=value]').value = '3'")
        .await;
    browser
        .run("document.querySelector('[name=by]').value = 'eve'")
        .await;
    assert_eq!(workers.count(), 2, "nobody has confirmed it yet");
    click("#actions .do").await;
    until_async("it is done", async || {
        browser
            .text("#actions")
            .await
            .contains("from 2 to 3 workers")
    })
    .await;
    assert_eq!(workers.count(), 3);
    until_async("it is written down", async || {
        browser.text("#events").await.contains("resize 3, by eve")
    })
    .await;
    // A user-supplied name is also rendered as text in the dialog.
    browser
        .run("document.querySelector('#actions .close').click()")
        .await;
    let evil = "[...document.querySelectorAll('[data-act]')].find((it) => it.dataset.act.includes('<img')).click()";
    browser.run(evil).await;
    until_async("it is opened", async || {
        browser.text("#actions").await.contains(EVIL)
    })
    .await;
    assert_eq!(browser.run("return document.images.length").await, 0);
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn browser_shows_the_progress_and_the_result_of_a_long_action() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let finish = Arc::new(Notify::new());
    let finished = finish.clone();
    let purge = Action::new("app/shop", "purge", "Takes long.", move |_| {
        let finished = finished.clone();
        async move {
            report_progress("purged 3 stores");
            finished.notified().await;
            Ok("all stores are purged".into())
        }
    });
    system.actions().add(move || Some(vec![purge.clone()]));
    let (_server, _, page) = serve(&Operate::attach(&system));
    crate::operate::open(&browser, page, "").await;
    confirm(&browser, "app/shop", "purge", "").await;
    browser.until_text("#actions", "purged 3 stores").await;
    finish.notify_one();
    browser
        .until_text("#actions", "Done: all stores are purged")
        .await;
    assert_eq!(browser.complaints().await, Vec::<String>::new());
}

/// Opens the dialog of an action, and confirms it.
pub(crate) async fn confirm(browser: &Browser, path: &str, verb: &str, value: &str) {
    let open = format!(
        "dialog.replaceChildren(); openAction({{ path: {path:?}, verb: {verb:?}, value: {value:?} }})"
    );
    browser.run(&open).await;
    browser.until_text("#actions", "Yes, ").await;
    let submit = "document.querySelector('[name=by]').value = 'eve'; document.querySelector('#actions .do').click()";
    browser.run(submit).await;
}
