//! Entities on different nodes that ask each other in their handlers.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::{Barrier, Notify};
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entity, EntityContext, Kind};
use treewarden_runtime::{AskError, Failure, Reply, System};
use treewarden_sharding::Sharding;
use treewarden_supervisor::Supervisor;
use treewarden_test_node as test_node;
use treewarden_test_support::{soon, until};
use treewarden_testkit::LogCapture;

use crate::lab::Lab;

#[derive(Serialize, Deserialize)]
enum Msg {
    Ping(Reply<()>),
    /// Waits until the test releases it.
    Hold,
    /// Pings another entity, and replies whether that timed out.
    AskOther(u64, Reply<bool>),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/asker";
    const VERSION: u32 = 1;
}

#[derive(Clone)]
struct Asker {
    /// No entity asks before all handlers are running.
    barrier: Arc<Barrier>,
    release: Arc<Notify>,
}

impl Entity for Asker {
    type Key = u64;
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Ping(reply) => reply.send(()),
            Msg::Hold => {
                self.barrier.wait().await;
                self.release.notified().await;
            }
            Msg::AskOther(other, reply) => {
                self.barrier.wait().await;
                match cx.entities().ask(&other, Msg::Ping).await {
                    Err(AskError::Timeout) => reply.send(true),
                    pinged => reply.send(pinged.map(|()| false)?),
                }
            }
        }
        Ok(())
    }
}

#[tokio::test]
async fn one_ask_of_a_cycle_across_nodes_times_out_and_a_slow_ask_does_not() {
    let lab = Lab::calm();
    let log = LogCapture::start(tracing::Level::WARN);
    let asker = Asker {
        barrier: Arc::new(Barrier::new(4)),
        release: Arc::default(),
    };
    let start = async |name: &str, seed: Option<SocketAddr>| {
        let system = System::new(name);
        let config = test_node::config(name).seeds(seed);
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        let sharding = Sharding::new(node.clone(), lab.config(&Arc::default())).unwrap();
        let asker = asker.clone();
        let askers = sharding.kind(Kind::new("askers", move |_| asker.clone()));
        let tree = Supervisor::one_for_one("app").child(sharding.child());
        let tree = tree.start(&system).await.unwrap();
        (node, sharding, askers.unwrap(), tree)
    };
    let (a, sharding, askers, _tree) = start("a", None).await;
    let _b = start("b", Some(a.local_addr())).await;
    until("both nodes have their share of the ranges", || {
        let nodes = sharding.report().nodes;
        nodes.len() == 2
            && nodes
                .values()
                .all(|node| node.ranges > 110 && node.arriving == 0)
    })
    .await;
    let on = |node: &str| {
        let keys = (0u64..).filter(|key| sharding.locate(key).owner.as_deref() == Some(node));
        keys.take(2).collect::<Vec<_>>()
    };
    let on_a = on("a");
    let on_b = on("b");
    let ask = async |from: u64, to: u64| {
        let timed_out = askers.ask(&from, |reply| Msg::AskOther(to, reply));
        soon(timed_out).await.unwrap()
    };

    assert!(askers.tell(&on_b[1], Msg::Hold).await.is_ok());
    let cycle = async {
        let timed_out = tokio::join!(ask(on_a[0], on_b[0]), ask(on_b[0], on_a[0]));
        // The slow ask is as old as the cycle, and stays for one more check.
        tokio::time::sleep(Duration::from_millis(1100)).await;
        asker.release.notify_one();
        timed_out
    };
    let (cycle, slow_timed_out) = tokio::join!(cycle, ask(on_a[1], on_b[1]));
    assert_ne!(cycle.0, cycle.1, "exactly one ask fails");
    assert!(!slow_timed_out);
    assert!(format!("{log:?}").contains("deadlock"), "{log:?}");
}
