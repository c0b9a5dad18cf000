//! The directory of names and groups. A node exchanges gossip with a scripted replica. Its message
//! types are defined here, so that a change of the node's own types fails the test.

use std::{convert::Infallible, time::Duration};

use serde::{Deserialize, Serialize};
use tokio::{sync::mpsc, time::timeout};
use treewarden_cluster::{
    Node, NodeConfig,
    membership::NodeId,
    node::{Key as ClusterKey, Preset},
    remote::{Lane, RemoteMessage},
};
use treewarden_runtime::{Actor, Context, Failure, System};
use treewarden_test_support::until;

/// The timeout that detects a hang. Every step is normally fast.
const SAFETY_NET: Duration = Duration::from_secs(30);

/// The name under which a node receives directory gossip.
const TARGET: &str = "~groups";

#[derive(Debug, Serialize, Deserialize)]
enum Gossip {
    Digest {
        from: NodeId,
        versions: Vec<(NodeId, u64)>,
        is_answer: bool,
    },
    Deltas {
        from: NodeId,
        deltas: Vec<Delta>,
    },
}

#[derive(Debug, Serialize, Deserialize)]
struct Delta {
    node: NodeId,
    since: Option<u64>,
    version: u64,
    set: Vec<(Key, Entry)>,
    removed: Vec<(u64, Key)>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Key {
    Group { group: String, target: String },
    Name { name: String },
}

#[derive(Debug, Serialize, Deserialize)]
struct Entry {
    sequence: u64,
    target: String,
    claimed_ms: u64,
}

impl RemoteMessage for Gossip {
    const NAME: &'static str = "treewarden/groups";
    const VERSION: u32 = 1;
}

/// Receives directory gossip in place of the node's own replica.
struct Clerk(mpsc::UnboundedSender<Gossip>);

impl Actor for Clerk {
    type Msg = Gossip;
    type Error = Infallible;

    async fn handle(&mut self, gossip: Gossip, _: &mut Context<Self>) -> Result<(), Infallible> {
        let _ = self.0.send(gossip); // The receiver is dropped when the test ends.
        Ok(())
    }
}

#[derive(Serialize, Deserialize)]
struct Word;

impl RemoteMessage for Word {
    const NAME: &'static str = "wire/word";
    const VERSION: u32 = 1;
}

struct Nobody;

impl Actor for Nobody {
    type Msg = Word;
    type Error = Failure;

    async fn handle(&mut self, _: Word, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

async fn start(name: &str, seeds: &[&Node]) -> Node {
    let config = NodeConfig::new("wire", name)
        .preset(Preset::Local)
        .key(ClusterKey::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .seeds(seeds.iter().map(|seed| seed.local_addr()));
    Node::start(&System::new(name), config).await.unwrap()
}

#[tokio::test]
async fn directory_gossip_has_its_fixed_format() {
    let b = start("b", &[]).await;
    b.groups()
        .join("workers", &b.system().spawn(Nobody))
        .unwrap();
    b.groups()
        .register("board", &b.system().spawn(Nobody))
        .unwrap();

    // The test takes the place of the replica of node a.
    let a = start("a", &[&b]).await;
    assert!(a.withdraw(TARGET));
    let (sender, mut told) = mpsc::unbounded_channel();
    a.expose(TARGET, &a.system().spawn(Clerk(sender))).unwrap();
    until("the expected state", || {
        a.member("b").is_some() && b.member("a").is_some()
    })
    .await;
    let to_b = a.remote::<Gossip>(&b.id(), TARGET).on(Lane::Control);

    // Node a sends an empty digest, and receives the entries of b.
    let nothing = Gossip::Digest {
        from: a.id(),
        versions: Vec::new(),
        is_answer: false,
    };
    to_b.try_tell(nothing).unwrap();
    let entries = async {
        loop {
            if let Some(Gossip::Deltas { from, deltas }) = told.recv().await
                && let Some(delta) = deltas.into_iter().find(|delta| delta.node == from)
            {
                assert_eq!(from, b.id());
                assert!(matches!(delta.since, None | Some(0)), "{delta:?}");
                return delta.set;
            }
        }
    };
    let entries = timeout(SAFETY_NET, entries).await.unwrap();
    let has = |wanted: &dyn Fn(&Key) -> bool| entries.iter().any(|(key, _)| wanted(key));
    assert!(
        has(&|key| matches!(key, Key::Group { group, .. } if group == "workers")),
        "{entries:?}"
    );
    assert!(
        has(&|key| *key
            == Key::Name {
                name: "board".into()
            }),
        "{entries:?}"
    );

    // Node a sends its entries, and b can then look them up.
    let entry = |sequence, target: &str| Entry {
        sequence,
        target: target.into(),
        claimed_ms: 1,
    };
    let group = Key::Group {
        group: "workers".into(),
        target: "w".into(),
    };
    let name = Key::Name {
        name: "desk".into(),
    };
    let delta = Delta {
        node: a.id(),
        since: None,
        version: 2,
        set: vec![(group, entry(1, "")), (name, entry(2, "d"))],
        removed: Vec::new(),
    };
    to_b.try_tell(Gossip::Deltas {
        from: a.id(),
        deltas: vec![delta],
    })
    .unwrap();
    until("the expected state", || {
        b.groups().addresses("workers").len() == 2
    })
    .await;
    until("the expected state", || {
        b.groups()
            .whereis("desk")
            .is_some_and(|found| found.address.target == "d")
    })
    .await;

    // Node a removes its name, and b removes it too.
    let name = Key::Name {
        name: "desk".into(),
    };
    let delta = Delta {
        node: a.id(),
        since: Some(2),
        version: 3,
        set: Vec::new(),
        removed: vec![(3, name)],
    };
    to_b.try_tell(Gossip::Deltas {
        from: a.id(),
        deltas: vec![delta],
    })
    .unwrap();
    until("the expected state", || {
        b.groups().whereis("desk").is_none()
    })
    .await;
    a.shutdown().await;
    b.shutdown().await;
}
