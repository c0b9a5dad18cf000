// The actor and the cluster of the examples in the API documentation.
//
// The nodes use real sockets on loopback, so time cannot be paused. The helpers wait for events.

use treewarden_cluster::{Node, NodeConfig, node::Key, remote::RemoteMessage};
use treewarden_runtime::{Actor, Context, Failure, Reply, System};

struct Counter(u64);

#[derive(serde::Serialize, serde::Deserialize)]
enum Msg {
    Add(u64),
    Total(Reply<u64>),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "example/counter";
    const VERSION: u32 = 1;
}

impl Actor for Counter {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Add(amount) => self.0 += amount,
            Msg::Total(reply) => reply.send(self.0),
        }
        Ok(())
    }
}

/// Returns the configuration of a node that listens on a free loopback port.
fn config(name: &str) -> NodeConfig {
    // Each process has its own key, so the clusters of concurrent examples cannot merge.
    static KEY: std::sync::LazyLock<Key> =
        std::sync::LazyLock::new(|| Key::generate().expect("failed to generate a key"));

    NodeConfig::new("demo", name)
        .key(KEY.clone())
        .plaintext_links_on_loopback()
}

/// Starts the nodes `a` and `b`, and waits until each knows the other.
async fn two_nodes() -> Result<(Node, Node), Failure> {
    let a = Node::start(&System::new("a"), config("a")).await?;
    let b = Node::start(&System::new("b"), config("b").seeds([a.local_addr()])).await?;
    until_joined(&a).await;
    until_joined(&b).await;
    Ok((a, b))
}

/// Waits until `node` knows another member.
async fn until_joined(node: &Node) {
    let mut events = node.events();
    while node.members().is_empty() {
        events.next().await.expect("the node has stopped");
    }
}

/// Waits until `node` knows `size` members of `group`.
async fn until_group_has(node: &Node, group: &str, size: usize) {
    let mut changes = node.groups().changes();
    while node.groups().addresses(group).len() < size {
        changes.next().await.expect("the node has stopped");
    }
}
