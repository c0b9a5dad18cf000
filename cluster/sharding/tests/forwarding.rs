//! The error of an ask whose entity has forwarded the reply.

use std::net::SocketAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_cluster::Node;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef};
use treewarden_entities::{Entity, EntityContext, Kind};
use treewarden_runtime::{Actor, AskError, Context, Failure, Reply, System};
use treewarden_sharding::Sharding;
use treewarden_supervisor::Supervisor;
use treewarden_test_node as test_node;
use treewarden_test_support::{soon, until};

use crate::lab::Lab;

#[derive(Serialize, Deserialize)]
enum Msg {
    /// Forwards the reply to a local actor, which is killed before it handles it.
    ToKilled(Reply<()>),
    /// Forwards the reply to a remote actor that does not exist.
    ToMissing(Reply<()>),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/forwarder";
    const VERSION: u32 = 1;
}

struct Idle;

impl Actor for Idle {
    type Msg = Reply<()>;
    type Error = Failure;

    async fn started(&mut self, _: &mut Context<Self>) -> Result<(), Failure> {
        std::future::pending().await
    }

    async fn handle(&mut self, _: Reply<()>, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

struct Forwarder(RemoteRef<Msg>);

impl Entity for Forwarder {
    type Key = u64;
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        match msg {
            Msg::ToKilled(reply) => {
                let idle = cx.system().spawn(Idle);
                idle.tell(reply).await?;
                idle.kill();
            }
            missing @ Msg::ToMissing(_) => self.0.tell(missing).await?,
        }
        Ok(())
    }
}

#[tokio::test]
async fn forwarded_reply_of_an_entity_is_not_safe_to_retry() {
    let lab = Lab::calm();
    let start = async |name: &str, seed: Option<SocketAddr>| {
        let system = System::new(name);
        let config = test_node::config(name).seeds(seed);
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        let sharding = Sharding::new(node.clone(), lab.config(&Arc::default())).unwrap();
        let missing = node.remote(&node.id(), "missing");
        let kind = Kind::new("forwarders", move |_| Forwarder(missing.clone()));
        let forwarders = sharding.kind(kind).unwrap();
        let tree = Supervisor::one_for_one("app").child(sharding.child());
        let tree = tree.start(&system).await.unwrap();
        (node, sharding, forwarders, tree)
    };
    let (a, sharding, forwarders, _tree) = start("a", None).await;
    let _b = start("b", Some(a.local_addr())).await;
    until("both nodes have their share of the ranges", || {
        let nodes = sharding.report().nodes;
        nodes.len() == 2
            && nodes
                .values()
                .all(|node| node.ranges > 110 && node.arriving == 0)
    })
    .await;

    for owner in ["a", "b"] {
        let key = (0u64..).find(|key| sharding.locate(key).owner.as_deref() == Some(owner));
        for question in [Msg::ToKilled, Msg::ToMissing] {
            let answer = soon(forwarders.ask(&key.unwrap(), question)).await;
            assert_eq!(answer, Err(AskError::NoReply), "an entity on {owner}");
        }
    }
}
