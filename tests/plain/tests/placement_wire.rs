//! Tests the wire format of the requests to a host. The messages are defined in this file, so that a
//! change of the library's own types fails the tests.

use std::{collections::BTreeSet, convert::Infallible, sync::Arc, time::Duration};

use serde::{Deserialize, Serialize};
use treewarden::{
    cluster::{
        Node, NodeConfig,
        membership::NodeId,
        node::{Key, Preset},
        remote::{Lane, RemoteMessage},
    },
    placement::{self, Kinds},
    prelude::*,
};

const LIMIT: Duration = Duration::from_secs(30);

/// The name under which a host receives requests.
const TARGET: &str = "~host";

#[derive(Serialize, Deserialize)]
enum Order {
    Reserved,
    Stop {
        id: String,
        reply: Reply<bool>,
    },
    StopInTerm {
        id: String,
        term: (String, u64),
        reply: Reply<Result<bool, Refusal>>,
    },
    Start {
        start: Start,
        reply: Reply<Result<Address, Refusal>>,
    },
    KeepOnly {
        items: BTreeSet<String>,
        term: (String, u64),
        reply: Reply<Result<(), Refusal>>,
    },
}

#[derive(Serialize, Deserialize)]
struct Start {
    kind: String,
    id: String,
    group: String,
    message_pack: Option<Vec<u8>>,
    postcard: Option<Vec<u8>>,
    term: Option<(String, u64)>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Address {
    node: NodeId,
    target: String,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Refusal {
    UnknownKind,
    BadArguments,
    AlreadyRunning { address: Address },
    TooMany { children_max: usize },
    Draining,
    Cordoned,
    Outdated,
    Failed { reason: String },
}

impl RemoteMessage for Order {
    const NAME: &'static str = "treewarden/host";
    const VERSION: u32 = 1;
}

#[derive(Serialize, Deserialize)]
struct Total(Reply<u64>);

impl RemoteMessage for Total {
    const NAME: &'static str = "wire/total";
    const VERSION: u32 = 1;
}

struct Counter(u64);

impl Actor for Counter {
    type Msg = Total;
    type Error = Infallible;

    async fn handle(
        &mut self,
        Total(reply): Total,
        _: &mut Context<Self>,
    ) -> Result<(), Infallible> {
        reply.send(self.0);
        Ok(())
    }
}

async fn start() -> Arc<Node> {
    let config = NodeConfig::new("wire", "a")
        .preset(Preset::Local)
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback();
    Arc::new(Node::start(&System::new("a"), config).await.unwrap())
}

fn wanted(kind: &str, arguments: &[u8]) -> Start {
    Start {
        kind: kind.into(),
        id: "x".into(),
        group: "counters".into(),
        message_pack: Some(arguments.into()),
        postcard: Some(arguments.into()),
        term: Some(("keeper".into(), 5)),
    }
}

#[tokio::test]
async fn host_serves_scripted_requests() {
    let node = start().await;
    let kinds = Kinds::new().actor::<Total, u64>("counter", |id, first| {
        Child::actor(id, move |_| async move { Ok(Counter(first)) })
    });
    let host = placement::host("host", node.clone(), kinds);
    let tree = Supervisor::one_for_one("app")
        .child(host)
        .start(node.system())
        .await
        .unwrap();
    let orders = node.remote::<Order>(&node.id(), TARGET).on(Lane::Control);
    let begin = async |start| {
        let order = |reply| Order::Start { start, reply };
        orders.ask(order).timeout(LIMIT).await.unwrap()
    };

    assert_eq!(begin(wanted("clock", &[])).await, Err(Refusal::UnknownKind));
    assert_eq!(
        begin(wanted("counter", &[])).await,
        Err(Refusal::BadArguments)
    );
    let address = begin(wanted("counter", &[42])).await.unwrap();
    let counter = node.remote::<Total>(&address.node, &address.target);
    assert_eq!(counter.ask(Total).timeout(LIMIT).await, Ok(42));
    assert_eq!(
        begin(wanted("counter", &[42])).await,
        Err(Refusal::AlreadyRunning { address })
    );
    assert_eq!(node.groups().addresses("counters").len(), 1);

    let stop = async |epoch| {
        let id = "x".to_owned();
        let term = ("keeper".to_owned(), epoch);
        let order = |reply| Order::StopInTerm { id, term, reply };
        orders.ask(order).timeout(LIMIT).await.unwrap()
    };
    assert_eq!(stop(4).await, Err(Refusal::Outdated));
    assert_eq!(stop(5).await, Ok(true));
    let by_hand = |reply| Order::Stop {
        id: "x".into(),
        reply,
    };
    assert_eq!(orders.ask(by_hand).timeout(LIMIT).await, Ok(false));

    begin(wanted("counter", &[42])).await.unwrap();
    let keep_none = |reply| Order::KeepOnly {
        items: BTreeSet::new(),
        term: ("keeper".to_owned(), 5),
        reply,
    };
    assert_eq!(orders.ask(keep_none).timeout(LIMIT).await, Ok(Ok(())));
    assert_eq!(stop(5).await, Ok(false));
    tree.shutdown().await;
    node.shutdown().await;
}

/// A scripted host.
struct Host(NodeId);

impl Actor for Host {
    type Msg = Order;
    type Error = Infallible;

    async fn handle(&mut self, order: Order, _: &mut Context<Self>) -> Result<(), Infallible> {
        match order {
            Order::Start { start, reply } => {
                let node = self.0.clone();
                let arguments = [start.message_pack, start.postcard];
                let is_meant =
                    start.kind == "counter" && arguments == [Some(vec![42]), Some(vec![42])];
                reply.send(if is_meant {
                    Ok(Address {
                        node,
                        target: start.id,
                    })
                } else {
                    Err(Refusal::TooMany { children_max: 3 })
                });
            }
            Order::Stop { id, reply } => reply.send(id == "x"),
            Order::Reserved | Order::StopInTerm { .. } | Order::KeepOnly { .. } => {}
        }
        Ok(())
    }
}

#[tokio::test]
async fn scripted_host_serves_start_and_stop() {
    let node = start().await;
    let here = node.id();
    node.expose(TARGET, &node.system().spawn(Host(here.clone())))
        .unwrap();
    node.expose("x", &node.system().spawn(Counter(42))).unwrap();
    let counter = placement::start::<Total>(&node, &here, "counter", "x", &42_u64, LIMIT)
        .await
        .unwrap();
    assert_eq!(counter.ask(Total).timeout(LIMIT).await, Ok(42));
    let refused = placement::start::<Total>(&node, &here, "clock", "y", &(), LIMIT).await;
    let why = placement::Refusal::TooMany { children_max: 3 };
    assert_eq!(refused.err(), Some(placement::StartError::Refused(why)));
    assert_eq!(placement::stop(&node, &here, "x", LIMIT).await, Ok(true));
    assert_eq!(placement::stop(&node, &here, "y", LIMIT).await, Ok(false));
    node.shutdown().await;
}
