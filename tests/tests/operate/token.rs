//! The dashboard's prompt for a token, in a real browser.

use treewarden_operate::Operate;
use treewarden_runtime::System;
use treewarden_test_support::until_async;

use crate::operate::common::{anywhere, browser::Browser, shop};

const TOKEN: &str = "s3cret-s3cret-s3cret";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dashboard_prompts_for_the_token_and_then_works() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let server = operate.serve(anywhere().token(TOKEN).require_token());
    let page = server.unwrap().page_addr().unwrap();
    browser.open(&format!("http://{page}/#below=/app")).await;
    let shows = async |selector: &str, text: &str| {
        until_async(text, async || browser.text(selector).await.contains(text)).await;
    };
    shows("body", "requires a token").await;
    browser.press("wrong\u{E007}").await;
    shows("body", "The token was rejected").await;
    browser.press(&format!("{TOKEN}\u{E007}")).await;
    shows("body", "carts").await;
    assert!(!browser.text("body").await.contains("requires a token"));

    browser
        .run("document.querySelector('[data-act=\"/app/mail\"]').click()")
        .await;
    shows("#actions", "restart").await;
    let restart = "document.querySelector('#actions li button').click();
        document.querySelector('[name=by]').value = 'eve';
        document.querySelector('#actions .do').click()";
    browser.run(restart).await;
    shows("#events", "restart, by eve").await;
}
