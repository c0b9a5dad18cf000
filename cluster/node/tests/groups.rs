//! Names and groups of running nodes, on real sockets of the loopback interface.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_cluster::{
    Node,
    groups::{Change, GroupError},
    remote::RemoteMessage,
    singleton::SingletonConfig,
};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply, SlowSubscriber, Subscription};
use treewarden_test_node as test_node;

/// A timeout against hangs. Nothing here should take nearly this long.
const SAFETY_NET: Duration = Duration::from_secs(30);

#[derive(Serialize, Deserialize)]
enum Greet {
    Name(Reply<String>),
}

impl RemoteMessage for Greet {
    const NAME: &'static str = "test/greet";
    const VERSION: u32 = 1;
}

struct Greeter(String);

impl Actor for Greeter {
    type Msg = Greet;
    type Error = Failure;

    async fn handle(&mut self, msg: Greet, _: &mut Context<Self>) -> Result<(), Failure> {
        let Greet::Name(reply) = msg;
        reply.send(self.0.clone());
        Ok(())
    }
}

async fn start(name: &str, seeds: &[&Node]) -> (Node, ActorRef<Greet>) {
    let node = test_node::start(name, seeds).await;
    let system = node.system();
    let greeter = system.spawn(Greeter(name.into()));
    (node, greeter)
}

/// Waits until `is_so` holds, checking after each change of the directory.
async fn until(node: &Node, what: &str, is_so: impl Fn(&Node) -> bool) {
    let groups = node.groups();
    let mut changes = groups.changes();
    let wait = async {
        while !is_so(node) {
            changes.next().await.expect("the node lives");
        }
    };
    let waited = tokio::time::timeout(SAFETY_NET, wait).await;
    waited.unwrap_or_else(|_| panic!("{} waits in vain: {what}", node.id()));
}

/// Asks all members of the group for their names, and returns them sorted.
async fn names(node: &Node, group: &str) -> Vec<String> {
    let mut names = Vec::new();
    for member in node.groups().members::<Greet>(group) {
        names.push(member.ask(Greet::Name).timeout(SAFETY_NET).await.unwrap());
    }
    names.sort();
    names
}

fn count(group: &'static str, expected: usize) -> impl Fn(&Node) -> bool {
    move |node| node.groups().addresses(group).len() == expected
}

#[tokio::test]
async fn members_of_a_group_are_found_and_reached_from_every_node() {
    let (a, on_a) = start("a", &[]).await;
    // One actor joins before any other node exists, and another joins on the last node.
    a.groups().join("greeters", &on_a).unwrap();
    a.groups().join("greeters", &on_a).unwrap();
    let (b, on_b) = start("b", &[&a]).await;
    b.groups().join("greeters", &on_b).unwrap();
    let (c, on_c) = start("c", &[&a, &b]).await;
    c.groups().join("greeters", &on_c).unwrap();
    for node in [&a, &b, &c] {
        until(node, "three members", count("greeters", 3)).await;
        assert_eq!(names(node, "greeters").await, ["a", "b", "c"]);
        let members = node.groups().members::<Greet>("greeters");
        assert_eq!(members.iter().filter(|member| member.is_local()).count(), 1);
    }
    assert!(b.groups().leave("greeters", &on_b));
    assert!(!b.groups().leave("greeters", &on_b));
    for node in [&a, &b, &c] {
        until(node, "two members", count("greeters", 2)).await;
        assert_eq!(names(node, "greeters").await, ["a", "c"]);
    }
    on_c.stop();
    until(&a, "the one that is gone has left", count("greeters", 1)).await;
}

#[tokio::test]
async fn name_has_one_holder_and_is_freed_when_the_holder_stops() {
    let (a, on_a) = start("a", &[]).await;
    let (b, on_b) = start("b", &[&a]).await;
    let board = |node: &Node| node.groups().whereis("board");
    a.groups().register("board", &on_a).unwrap();
    a.groups().register("board", &on_a).unwrap();
    until(&b, "the name is known", |node| board(node).is_some()).await;
    let taken = b.groups().register("board", &on_b);
    let holder = board(&b).unwrap().address;
    assert_eq!(
        taken,
        Err(GroupError::NameTaken {
            name: "board".into(),
            holder,
        })
    );
    let found = b.groups().find::<Greet>("board").unwrap();
    assert_eq!(
        found.ask(Greet::Name).timeout(SAFETY_NET).await,
        Ok("a".into())
    );
    on_a.stop();
    until(&b, "the name is free", |node| board(node).is_none()).await;
    b.groups().register("board", &on_b).unwrap();
    let is_of_b = |node: &Node| board(node).is_some_and(|found| found.address.node == b.id());
    until(&a, "the name is of b", is_of_b).await;
}

#[tokio::test]
async fn entries_of_a_dead_node_are_marked_and_then_removed() {
    let (a, on_a) = start("a", &[]).await;
    let (b, on_b) = start("b", &[&a]).await;
    let (c, _) = start("c", &[&a, &b]).await;
    a.groups().join("greeters", &on_a).unwrap();
    b.groups().join("greeters", &on_b).unwrap();
    for node in [&a, &c] {
        until(node, "two members", count("greeters", 2)).await;
    }
    let mut changes = a.groups().changes();
    let id = b.id();
    b.agent().shutdown().await;
    let heard = async {
        let mut heard = Vec::new();
        while heard.len() < 2 {
            heard.push(changes.next().await.unwrap());
        }
        heard
    };
    let heard = tokio::time::timeout(SAFETY_NET, heard).await.unwrap();
    assert_eq!(heard[0], Change::Unreachable { node: id.clone() });
    assert!(
        matches!(&heard[1], Change::Left { member, .. } if member.node == id),
        "{heard:?}"
    );
    until(&c, "c knows too", count("greeters", 1)).await;
}

#[tokio::test]
async fn local_member_with_another_message_type_is_omitted() {
    #[derive(Serialize, Deserialize)]
    struct Other;
    impl RemoteMessage for Other {
        const NAME: &'static str = "test/other";
        const VERSION: u32 = 1;
    }
    let (a, on_a) = start("a", &[]).await;
    a.groups().join("greeters", &on_a).unwrap();
    assert_eq!(a.groups().members::<Other>("greeters").len(), 0);
    assert_eq!(a.groups().members::<Greet>("greeters").len(), 1);
}

#[tokio::test]
async fn change_subscription_ends_when_the_node_stops() {
    let (node, _) = start("a", &[]).await;
    let groups = node.groups();
    let mut changes = groups.changes();
    node.shutdown().await;
    let next = tokio::time::timeout(SAFETY_NET, changes.next()).await;
    assert_eq!(next, Ok(None));
    let late = tokio::time::timeout(SAFETY_NET, groups.changes().next()).await;
    assert_eq!(late, Ok(None));
}

#[tokio::test]
async fn limit_of_entries_is_a_setting() {
    let config = |entries| test_node::config("a").directory_entries_max(entries);
    let error = config(0).check().unwrap_err();
    assert!(error.to_string().contains("from 1 to 1000000"), "{error}");

    let node = test_node::start_with("a", config(1)).await;
    let greeter = node.system().spawn(Greeter("a".into()));
    assert_eq!(node.groups().join("one", &greeter), Ok(()));
    assert_eq!(
        node.groups().join("two", &greeter),
        Err(GroupError::TooManyEntries)
    );
}

/// Starts two nodes, and waits until each knows the other.
async fn two_members() -> (Node, Node) {
    let (a, greeter) = start("a", &[]).await;
    let (b, other_greeter) = start("b", &[&a]).await;
    a.groups().join("both", &greeter).unwrap();
    b.groups().join("both", &other_greeter).unwrap();
    for node in [&a, &b] {
        until(node, "the other node", count("both", 2)).await;
    }
    (a, b)
}

/// Waits for the first notice of a subscription.
async fn until_in_effect(subscription: Subscription<u32>) -> Subscription<u32> {
    let (notices, mut resyncs) = tokio::sync::mpsc::channel(1);
    let subscription = subscription.on_resync(notices.into());
    resyncs.recv().await.unwrap();
    subscription
}

#[tokio::test]
async fn topic_outlives_the_runtime_of_its_first_user() {
    struct Reader(tokio::sync::mpsc::UnboundedSender<u32>);

    impl Actor for Reader {
        type Msg = u32;
        type Error = Failure;

        async fn handle(&mut self, number: u32, _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(self.0.send(number)?)
        }
    }

    let (a, b) = two_members().await;
    let create_topic = || {
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        let topic = async { a.topic::<u32>("news") };
        runtime.unwrap().block_on(topic).unwrap()
    };
    let topic = std::thread::scope(|scope| scope.spawn(create_topic).join().unwrap());

    let (sender, mut received) = tokio::sync::mpsc::unbounded_channel();
    let reader = a.system().spawn(Reader(sender));
    let subscribed = topic.subscribe(reader.recipient(), SlowSubscriber::Wait);
    until_in_effect(subscribed.unwrap()).await;

    b.topic::<u32>("news").unwrap().publish(7).await;
    let number = tokio::time::timeout(SAFETY_NET, received.recv()).await;
    assert_eq!(number, Ok(Some(7)));
}

#[tokio::test]
async fn recipient_that_subscribes_again_gets_each_message_once() {
    let (a, b) = two_members().await;
    let topic = a.topic::<u32>("news").unwrap();
    let (sender, mut received) = tokio::sync::mpsc::channel(8);
    let reader = treewarden_runtime::Recipient::from(sender);
    topic
        .subscribe(reader.clone(), SlowSubscriber::Wait)
        .unwrap();
    let latest = topic.subscribe(reader, SlowSubscriber::Miss).unwrap();
    let latest = until_in_effect(latest).await;

    for number in [1, 2] {
        b.topic::<u32>("news").unwrap().publish(number).await;
        let next = tokio::time::timeout(SAFETY_NET, received.recv()).await;
        assert_eq!(next, Ok(Some(number)));
    }

    // The replaced subscription no longer counts.
    assert!(latest.unsubscribe());
    assert_eq!(topic.publish(3).await.local.delivered, 0);
}

#[tokio::test]
async fn overview_escapes_only_the_control_characters_of_a_name() {
    let (node, greeter) = start("a", &[]).await;
    let name = "O'Brien \"x\" dom\\user\t\n";
    node.groups().register(name, &greeter).unwrap();

    let actions = node.system().actions_at("directory");
    let order = treewarden_runtime::ActionOrder::by("eve");
    let overview = actions[0].act(order).await.unwrap();
    assert_eq!(overview, "name\tO'Brien \"x\" dom\\user\\t\\n\ta\n");
}

#[tokio::test]
async fn overview_does_not_count_singletons_among_the_names() {
    let (node, greeter) = start("a", &[]).await;
    let singletons = ["first", "z"];
    let config = || SingletonConfig::new(Duration::from_secs(2));
    let _elections = singletons.map(|name| node.singleton(name, config()));
    let names = (0..51).map(|number| format!("n{number:02}"));
    for name in names.chain(singletons.map(str::to_owned)) {
        node.groups().register(&name, &greeter).unwrap();
    }

    let actions = node.system().actions_at("directory");
    let order = treewarden_runtime::ActionOrder::by("eve");
    let overview = actions[0].act(order).await.unwrap();
    assert_eq!(overview.matches("\nname\t").count(), 50, "{overview}");
    assert!(overview.ends_with("omitted\tname\t1\n"), "{overview}");
}
