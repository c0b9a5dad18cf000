//! The page of the example `auction`, in Chromium, on three processes.

use treewarden_test_support::browser::Browser;
use treewarden_test_support::built;
use treewarden_test_support::{until_async, until_blocking};

use super::deploys::{Cluster, NAMES, until_ready};
use super::{Counter, treewarden};

const TITLE: &str = "<b>lamp</b>";

pub(super) async fn submit(page: &Browser, field: &str, value: &str) {
    let script = format!(
        "const field = document.getElementById({field:?});
         field.value = {value:?};
         field.form.requestSubmit();"
    );
    page.run(&script).await;
}

async fn bid(page: &Browser, euros: u32) {
    submit(page, "euros", &euros.to_string()).await;
    page.until_text("#bids", &format!("€{euros} ")).await;
}

/// `entity` is a type and a key.
pub(super) fn owner(entity: &str, asked: &Counter) -> usize {
    let command = format!("entity {entity} --at {}", asked.dashboard);
    let mut owner = None;
    until_blocking("the entity has an owner", || {
        let report = treewarden(&command, &Vec::new()).1;
        owner = NAMES
            .iter()
            .position(|name| report.contains(&format!("owned by node {name},")));
        owner.is_some()
    });
    owner.unwrap()
}

#[tokio::test]
async fn two_pages_see_every_bid_once_while_the_owner_is_killed() {
    let (Some(near), Some(far)) = (Browser::start(800).await, Browser::start(800).await) else {
        return;
    };
    let cluster = Cluster::of(&[&built("auction_server")]);
    let mut nodes = [0, 1, 2].map(|node| cluster.start(node));
    nodes.iter().for_each(until_ready);
    let urls = nodes
        .each_ref()
        .map(|node| format!("http://127.0.0.1:{}/", node.port));

    near.open(&urls[0]).await;
    submit(&near, "item", TITLE).await;
    near.until_text("#lots", TITLE).await;
    let id = near
        .run("return document.querySelector('#lots a').href.split('=')[1]")
        .await;
    let id = id.as_str().unwrap();

    // One page loses its own node. The other page's node loses its stream from the owner.
    let owner = owner(&format!("auctions {id}"), &nodes[0]);
    near.open(&format!("{}?auction={id}", urls[owner])).await;
    far.open(&format!("{}?auction={id}", urls[(owner + 1) % 3]))
        .await;
    let listen = format!(
        "window.received = [];
         new WebSocket(`ws://${{location.host}}/auctions/{id}/socket/1`).onmessage =
             (message) => received.push(JSON.parse(message.data).value.Bid.euros);"
    );
    far.run(&listen).await;
    far.until_text("#viewers", &near.text("#seller").await)
        .await;
    bid(&near, 1).await;
    bid(&far, 2).await;
    submit(&far, "euros", "3").await;
    nodes[owner].process.kill().unwrap();
    far.until_text("#bids", "€3 ").await;
    bid(&far, 4).await;
    nodes[owner].process.wait().unwrap();
    nodes[owner] = cluster.start(owner);
    bid(&far, 5).await;
    bid(&near, 6).await;

    for page in [&near, &far] {
        page.until_text("#bids", "€6 ").await;
        let bids = page.text("#bids").await;
        let amounts: Vec<_> = bids
            .lines()
            .filter_map(|line| line.split(' ').next())
            .collect();
        assert_eq!(amounts, ["€6", "€5", "€4", "€3", "€2", "€1"]);
        assert_eq!(page.text("#title").await, TITLE);
    }
    let has_last = async || far.run("return received.includes(6)").await == true;
    until_async("the WebSocket has the last bid", has_last).await;
    assert_eq!(far.run("return received.join()").await, "1,2,3,4,5,6");
}
