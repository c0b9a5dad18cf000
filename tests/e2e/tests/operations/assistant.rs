//! The page of the example `assistant`, in Chromium, on three processes.

use treewarden_test_support::browser::Browser;
use treewarden_test_support::built;

use super::auction::{owner, submit};
use super::deploys::{Cluster, until_ready};

#[tokio::test]
async fn answer_is_streamed_again_after_its_owner_is_killed() {
    let Some(page) = Browser::start(800).await else {
        return;
    };
    let cluster = Cluster::of(&[&built("assistant")]);
    let mut nodes = [0, 1, 2].map(|node| cluster.start(node));
    nodes.iter().for_each(until_ready);
    let owner = owner("chats demo/1/1", &nodes[0]);
    page.open(&format!(
        "http://127.0.0.1:{}/",
        nodes[(owner + 1) % 3].port
    ))
    .await;
    page.until_text("#status", "Connected").await;

    let words: String = (0..120).map(|number| format!("<i>{number} ")).collect();
    submit(&page, "question", &words).await;
    page.until_text("#draft", "<i>3").await;
    nodes[owner].process.kill().unwrap();
    page.until_text("#draft", "<i>60").await;
    let draft = page.text("#draft").await;
    assert!(words.starts_with(&draft), "{draft}");
    page.until_text("#log .Answered", words.trim()).await;
    assert_eq!(page.text("#log").await.matches("<i>119").count(), 2);
}
