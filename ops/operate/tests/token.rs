//! The token that protects the dashboard's read API.

use treewarden_operate::Operate;
use treewarden_runtime::System;
use treewarden_test_support::until_async;

use crate::common::{anywhere, ask, browser::Browser, get, shop};

const TOKEN: &str = "s3cret-s3cret-s3cret";

#[tokio::test]
async fn required_token_protects_the_api_but_not_the_probes() {
    let operate = Operate::attach(&System::new("test"));
    // As an editor on Windows saves it.
    let listen = anywhere()
        .token(format!("\u{feff}{TOKEN}\r\n"))
        .require_token();
    assert!(!format!("{listen:?}").contains("s3cret"));
    let server = operate.serve(listen).unwrap();
    let page = server.page_addr().unwrap();
    let status = async |request: &str, token: &str| {
        let head = format!("Host: localhost\r\nConnection: close\r\nAuthorization: Bearer {token}");
        ask(page, &format!("{request} HTTP/1.1\r\n{head}\r\n\r\n"))
            .await
            .status
    };
    for path in ["state", "events", "audit", "actions", "stream"] {
        let path = format!("/api/{path}");
        assert_eq!(get(page, &path).await.status, 401, "{path}");
        assert_eq!(status(&format!("GET {path}"), &TOKEN[1..]).await, 401);
        assert_eq!(status(&format!("HEAD {path}"), TOKEN).await, 200);
    }
    assert_eq!(status("POST /api/actions", "").await, 401);
    for addr in [page, server.probes_addr()] {
        assert_eq!(get(addr, "/livez").await.status, 200);
        assert_eq!(get(addr, "/metrics").await.status, 200);
    }
}

#[tokio::test]
async fn requiring_an_unusable_token_is_an_error() {
    let operate = Operate::attach(&System::new("test"));
    for listen in [
        anywhere(),
        anywhere().token("s3cret"),
        anywhere().token(format!("ä{TOKEN}")),
    ] {
        let error = operate
            .serve(listen.require_token())
            .unwrap_err()
            .to_string();
        assert!(
            error.contains("Listen::token") && !error.contains("s3cret"),
            "{error}"
        );
    }
}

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
