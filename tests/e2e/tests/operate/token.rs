//! The dashboard's prompt for a token and its link, in a real browser.

use std::fs::Permissions;
use std::os::unix::{fs::PermissionsExt, process::CommandExt};
use std::process::Command;

use treewarden_operate::Operate;
use treewarden_runtime::System;
use treewarden_test_support::{built, skip, temp_dir, until_async};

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
    let server = operate.serve(anywhere().token(TOKEN));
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn link_of_the_command_signs_in_only_the_user_of_the_service() {
    let Some(browser) = Browser::start(1200).await else {
        return;
    };
    let system = System::new("shop");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let page = operate.serve(anywhere()).unwrap().page_addr().unwrap();

    // Another user may be unable to reach the directory of the build.
    let directory = temp_dir();
    let command = directory.path().join("treewarden");
    std::fs::copy(built("treewarden"), &command).unwrap();
    std::fs::set_permissions(directory.path(), Permissions::from_mode(0o755)).unwrap();
    let mut dashboard = Command::new(command);
    dashboard.args(["dashboard", "--at", &page.to_string()]);
    let link = String::from_utf8(dashboard.output().unwrap().stdout).unwrap();

    // The link also works in a page that is asking for the token already.
    browser.open(&format!("http://{page}/")).await;
    browser.until_text("#login", "treewarden dashboard").await;
    for _ in 0..2 {
        browser.open(link.trim()).await;
        browser.until_text("#verdict", "All well").await;
        assert_eq!(browser.run("return location.hash").await, "");
        browser.run("sessionStorage.clear()").await;
        browser.open("about:blank").await;
    }

    let Ok(refused) = dashboard.uid(65534).gid(65534).output() else {
        return skip("root");
    };
    let error = String::from_utf8(refused.stderr).unwrap();
    assert!(
        refused.stdout.is_empty() && error.contains("401"),
        "{error}"
    );
}
