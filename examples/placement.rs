//! Four nodes in two zones keep an actor running on two of them, while one node dies and another leaves.
//!
//! Run `cargo run -p treewarden-examples --example placement`. Here the nodes share a process, but each could run in its own.
//!
//! The greeter's message is written by hand. `#[treewarden::actor(remote = "..")]` generates it together with a
//! client, as in the example `chat`.

use std::{sync::Arc, time::Duration};

use serde::{Deserialize, Serialize};
use treewarden::{
    cluster::{
        Node, NodeConfig,
        membership::Metadata,
        node::{Key, Preset},
        remote::RemoteMessage,
    },
    placement::{self, Item, KeeperConfig, Kinds},
    prelude::*,
};

struct Greeter(String);

#[derive(Serialize, Deserialize)]
struct Greet(Reply<String>);

impl RemoteMessage for Greet {
    const NAME: &'static str = "example/greet";
    const VERSION: u32 = 1;
}

impl Actor for Greeter {
    type Msg = Greet;
    type Error = Failure;

    async fn handle(
        &mut self,
        Greet(reply): Greet,
        _cx: &mut Context<Self>,
    ) -> Result<(), Failure> {
        reply.send(self.0.clone());
        Ok(())
    }
}

/// A node that hosts greeters, and that takes part in keeping two of them running.
async fn start(name: &str, zone: &str, seeds: &[Arc<Node>]) -> Result<Arc<Node>, Failure> {
    let system = System::new(name);
    // The fixed key and the unencrypted links suit only a demonstration on one machine.
    let config = NodeConfig::new("demo", name)
        .preset(Preset::Local)
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .metadata(Metadata {
            zone: zone.into(),
            ..Metadata::default()
        })
        .seeds(seeds.iter().map(|seed| seed.local_addr()));
    let node = Arc::new(Node::start(&system, config).await?);

    // A kind tells the host how to build a child from an item's arguments, here the greeting.
    let here = name.to_owned();
    let kinds = Kinds::new().actor::<Greet, String>("greeter", move |id, greeting| {
        let text = format!("{greeting} from {here}");
        Child::actor(id, move |_| {
            let text = text.clone();
            async { Ok(Greeter(text)) }
        })
    });
    let wanted = Item::new("greeters", "greeter", &"hello")
        .map_err(Failure::msg)?
        .replicas(2);

    // The keeper is the placement controller, which is active on one node at a time. The first
    // duration is the margin between two active controllers. The second is how long a new one
    // observes the cluster before it acts.
    let mut config = KeeperConfig::new(Duration::from_millis(300));
    config.pace.settling = Duration::from_millis(500);
    Supervisor::one_for_one("app")
        .child(placement::host("host", node.clone(), kinds))
        .child(placement::keeper(
            "keeper",
            node.clone(),
            config,
            vec![wanted],
        ))
        .start(&system)
        .await?;
    Ok(node)
}

/// Waits until two greeters run, one in each zone and none on `but`, and then asks both.
async fn greetings(node: &Node, but: &str) -> Result<String, Failure> {
    let groups = node.groups();
    loop {
        let found = groups.addresses("greeters");
        let in_north = found.iter().filter(|found| found.zone == "north").count();
        if found.len() == 2
            && in_north == 1
            && !found
                .iter()
                .any(|found| found.address.node.name.as_str() == but)
        {
            break;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let mut answers = Vec::new();
    for greeter in groups.members::<Greet>("greeters") {
        let greeting = greeter.ask(Greet).timeout(Duration::from_secs(5));
        answers.push(greeting.await?);
    }
    Ok(answers.join(", "))
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let mut nodes = Vec::new();
    for (name, zone) in [
        ("a", "north"),
        ("b", "north"),
        ("c", "south"),
        ("d", "south"),
    ] {
        let node = start(name, zone, &nodes).await?;
        nodes.push(node);
    }
    println!("{}", greetings(&nodes[1], "").await?);

    // The node stops abruptly, as in a power failure. It may be the placement controller.
    nodes[0].agent().shutdown().await;
    println!("a is gone: {}", greetings(&nodes[1], "a").await?);

    // A drain starts the children of c on other nodes before it stops them on c.
    let left = placement::drain(&nodes[2], Duration::from_secs(30)).await?;
    println!(
        "c is drained, {left} left there: {}",
        greetings(&nodes[1], "c").await?
    );
    Ok(())
}
