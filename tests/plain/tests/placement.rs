//! Tests the placement of children on other nodes, with real nodes on loopback.

use std::{sync::Arc, time::Duration};

use serde::{Deserialize, Serialize};
use treewarden::{
    cluster::{
        Node,
        membership::{Metadata, NodeId},
        remote::{Lane, RemoteMessage},
    },
    placement::{self, Item, KeeperConfig, Kinds, Refusal, StartError},
    prelude::*,
    runtime::MonitorEvent,
};
use treewarden_test_node as test_node;

/// A generous timeout. Exceeding it indicates a hang.
const LIMIT: Duration = Duration::from_secs(30);

#[derive(Serialize, Deserialize)]
enum CounterMsg {
    Add(Reply<u64>),
    Crash,
}

impl RemoteMessage for CounterMsg {
    const NAME: &'static str = "test/counter";
    const VERSION: u32 = 1;
}

struct Counter(u64);

impl Actor for Counter {
    type Msg = CounterMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: CounterMsg, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            CounterMsg::Add(reply) => {
                self.0 += 1;
                reply.send(self.0);
                Ok(())
            }
            CounterMsg::Crash => Err(Failure::msg("told to")),
        }
    }
}

fn kinds() -> Kinds {
    Kinds::new()
        .actor::<CounterMsg, u64>("counter", |id, first| {
            Child::actor(id, move |_| async move { Ok(Counter(first)) })
        })
        .children_max(4)
}

/// A node with a host and a placement controller.
struct Member {
    node: Arc<Node>,
    tree: Tree,
}

impl Member {
    async fn start(name: &str, zone: &str, seeds: &[&Member], items: Vec<Item>) -> Self {
        let system = System::new(name);
        let config = test_node::config(name)
            .metadata(Metadata {
                zone: zone.to_owned(),
                ..Metadata::default()
            })
            .seeds(seeds.iter().map(|seed| seed.node.local_addr()));
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        let mut keeper = KeeperConfig::new(Duration::from_millis(300));
        // These tests have no partitions or pauses, and a busy machine must not stop the work.
        keeper.singleton.contact = Duration::from_secs(5);
        keeper.pace.settling = Duration::from_millis(300);
        let tree = Supervisor::one_for_one("app")
            .child(placement::host("host", node.clone(), kinds()))
            .child(placement::keeper("keeper", node.clone(), keeper, items))
            .start(&system)
            .await
            .unwrap();
        Self { node, tree }
    }

    fn id(&self) -> NodeId {
        self.node.id()
    }

    /// Waits until the group's nodes, as this member sees them, satisfy `is_so`.
    async fn until_placed(&self, group: &str, is_so: impl Fn(&[NodeId]) -> bool) -> Vec<NodeId> {
        let expected = async || Some(placed_on(self, group)).filter(|on| is_so(on));
        treewarden_test_support::until_some(group, expected).await
    }
}

/// Returns the nodes of a group's members, as `member` sees them.
fn placed_on(member: &Member, group: &str) -> Vec<NodeId> {
    let found = member.node.groups().addresses(group);
    found.into_iter().map(|found| found.address.node).collect()
}

async fn start(
    member: &Member,
    there: &NodeId,
    kind: &str,
    id: &str,
) -> Result<treewarden::cluster::remote::RemoteRef<CounterMsg>, StartError> {
    placement::start(&member.node, there, kind, id, &100_u64, LIMIT).await
}

#[tokio::test]
async fn remote_child_is_started_supervised_monitored_and_stopped() {
    let a = Member::start("a", "", &[], Vec::new()).await;
    let b = Member::start("b", "", &[&a], Vec::new()).await;
    a.until_placed("~hosts", |on| on.len() == 2).await;
    let there = b.id();
    let counter = start(&a, &there, "counter", "c1").await.unwrap();
    assert_eq!(counter.node(), &there);
    assert_eq!(counter.ask(CounterMsg::Add).timeout(LIMIT).await, Ok(101));
    a.until_placed("counter", |on| on == [there.clone()]).await;

    // The child restarts on that node with its original arguments, and references stay valid.
    let mut monitor = counter.monitor();
    // Uses the monitor's lane, because a message on another lane could overtake the monitor.
    let behind_monitor = counter.on(Lane::Control);
    behind_monitor.tell(CounterMsg::Crash).await.unwrap();
    let down = tokio::time::timeout(LIMIT, monitor.next()).await.unwrap();
    assert!(
        matches!(
            down,
            Some(MonitorEvent::Down {
                restart_follows: true,
                ..
            })
        ),
        "{down:?}"
    );
    assert_eq!(counter.ask(CounterMsg::Add).timeout(LIMIT).await, Ok(101));

    // The host rejects a duplicate ID, an unknown kind, bad arguments and too many children.
    let refusal = |started: Result<_, StartError>| match started {
        Err(StartError::Refused(refusal)) => refusal,
        other => panic!("{other:?}"),
    };
    let again = refusal(start(&a, &there, "counter", "c1").await);
    assert!(matches!(again, Refusal::AlreadyRunning { address } if address.node == there));
    let unknown = refusal(start(&a, &there, "clock", "c2").await);
    assert_eq!(unknown, Refusal::UnknownKind);
    let wrong = placement::start::<CounterMsg>(&a.node, &there, "counter", "c2", &(), LIMIT).await;
    assert_eq!(refusal(wrong), Refusal::BadArguments);
    for id in ["c2", "c3", "c4"] {
        start(&a, &there, "counter", id).await.unwrap();
    }
    let too_many = refusal(start(&a, &there, "counter", "c5").await);
    assert_eq!(too_many, Refusal::TooMany { children_max: 4 });

    // `stop` waits until the child has exited.
    assert_eq!(
        placement::stop(&a.node, &there, "c1", LIMIT).await,
        Ok(true)
    );
    assert_eq!(
        placement::stop(&a.node, &there, "c1", LIMIT).await,
        Ok(false)
    );
    let gone = tokio::time::timeout(LIMIT, async {
        loop {
            match monitor.next().await {
                Some(MonitorEvent::Gone { .. }) | None => break,
                Some(_) => {}
            }
        }
    });
    gone.await.unwrap();
    a.until_placed("counter", |on| on.len() == 3).await;

    // A cordoned or draining node accepts no new children, but keeps its existing ones.
    assert_eq!(
        placement::stop(&a.node, &there, "c4", LIMIT).await,
        Ok(true)
    );
    placement::cordon(&b.node, "new disk").await.unwrap();
    let cordoned = refusal(start(&a, &there, "counter", "c6").await);
    assert_eq!(cordoned, Refusal::Cordoned);
    placement::uncordon(&b.node).await.unwrap();
    start(&a, &there, "counter", "c4").await.unwrap();
    assert_eq!(placement::drain(&b.node, Duration::ZERO).await, Ok(3));
    let draining = refusal(start(&a, &there, "counter", "c6").await);
    assert_eq!(draining, Refusal::Draining);
    // All children stop with the host.
    assert!(b.tree.shutdown().await.is_clean());
    a.until_placed("counter", |on| on.is_empty()).await;
}

#[tokio::test]
async fn item_is_replaced_after_a_crash_and_moved_before_a_drain_ends() {
    // The hash of this name prefers a to b, and c to d.
    let items = || {
        let item = Item::new("users", "counter", &7_u64).unwrap();
        vec![item.replicas(2)]
    };
    // Boot IDs have millisecond resolution, so the pause keeps the order of the nodes' ages.
    let pause = || tokio::time::sleep(Duration::from_millis(5));
    let a = Member::start("a", "north", &[], items()).await;
    pause().await;
    let b = Member::start("b", "north", &[&a], items()).await;
    pause().await;
    let c = Member::start("c", "south", &[&a, &b], items()).await;
    pause().await;
    let d = Member::start("d", "south", &[&a, &b, &c], items()).await;
    let south = |on: &[NodeId]| {
        let in_south = |id: &&NodeId| **id == c.id() || **id == d.id();
        on.iter().filter(in_south).count()
    };
    let first = d
        .until_placed("users", |on| {
            on.len() == 2 && south(on) == 1 && on.contains(&a.id())
        })
        .await;

    // The controller's node stops without notice. Once it is down, its replica is placed again in
    // the same zone.
    a.node.agent().shutdown().await;
    let second = b
        .until_placed("users", |on| {
            on.len() == 2 && south(on) == 1 && on.contains(&b.id())
        })
        .await;
    assert!(
        second.contains(&first[1]),
        "the other one stayed where it was"
    );

    // During a drain, the new replica starts before the old one stops.
    let (leaves, stays) = if second.contains(&c.id()) {
        (&c, &d)
    } else {
        (&d, &c)
    };
    let least = async {
        let mut least = 2;
        loop {
            least = least.min(b.node.groups().addresses("users").len());
            if placed_on(&b, "users") == [b.id(), stays.id()] {
                return least;
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    let (left, least) = tokio::join!(
        placement::drain(&leaves.node, LIMIT),
        tokio::time::timeout(LIMIT, least)
    );
    assert_eq!((left, least.unwrap()), (Ok(0), 2));
    let users = b
        .node
        .groups()
        .router::<CounterMsg>("users", Routing::RoundRobin);
    assert!(users.ask(CounterMsg::Add).timeout(LIMIT).await.is_ok());
}

#[tokio::test]
async fn concurrent_cordon_and_drain_both_take_effect() {
    let a = Member::start("a", "", &[], Vec::new()).await;
    let said = tokio::join!(
        placement::cordon(&a.node, "new disk"),
        placement::drain(&a.node, Duration::ZERO),
        a.node.cordon("a newer disk"),
    );
    assert_eq!(said, (Ok(()), Ok(0), Ok(())));
    let metadata = a.node.agent().metadata();
    assert!(metadata.is_cordoned() && metadata.is_draining());
}

#[tokio::test]
async fn keepers_parent_tree_keeps_running_after_the_node_leaves() {
    let a = Member::start("a", "", &[], Vec::new()).await;
    a.node.leave().await.unwrap();
    let ended = tokio::time::timeout(Duration::from_millis(200), a.tree.wait()).await;
    assert!(ended.is_err(), "{ended:?}");
    assert!(a.tree.shutdown().await.is_clean());
}

#[tokio::test]
async fn two_items_of_one_name_are_refused_at_the_start() {
    let item = || Item::new("users", "counter", &7_u64).unwrap();
    let system = System::new("a");
    let config = test_node::config("a");
    let node = Arc::new(Node::start(&system, config).await.unwrap());
    let keeper = KeeperConfig::new(Duration::from_millis(300));
    let items = vec![item(), item().replicas(2)];
    let refused = Supervisor::one_for_one("app")
        .child(placement::keeper("keeper", node, keeper, items))
        .start(&system)
        .await;
    let refused = refused.unwrap_err().to_string();
    assert!(refused.contains("users"), "{refused}");
}

#[tokio::test]
async fn child_gets_the_value_of_its_arguments_or_is_refused() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Job {
        From { first: u64 },
    }

    let node = Arc::new(test_node::start("a", &[]).await);
    let kinds = kinds().actor::<CounterMsg, Job>("job", |id, Job::From { first }| {
        Child::actor(id, move |_| async move { Ok(Counter(first)) })
    });
    let host = Supervisor::one_for_one("app").child(placement::host("host", node.clone(), kinds));
    let _tree = host.start(node.system()).await.unwrap();
    let here = node.id();

    let job = Job::From { first: 100 };
    for started in [
        placement::start(&node, &here, "counter", "signed", &100_i32, LIMIT).await,
        placement::start(&node, &here, "job", "tagged", &job, LIMIT).await,
    ] {
        let answer = started.unwrap().ask(CounterMsg::Add).timeout(LIMIT).await;
        assert_eq!(answer, Ok(101));
    }

    let negative = placement::start::<CounterMsg>(&node, &here, "counter", "x", &-1, LIMIT).await;
    assert_eq!(
        negative.unwrap_err(),
        StartError::Refused(Refusal::BadArguments)
    );
}
