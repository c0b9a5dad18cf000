//! Routers over groups of running nodes, on real sockets of the loopback interface.

use std::{sync::Arc, time::Duration};

use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use treewarden_cluster::{
    Node,
    groups::{Address, GroupAskError, GroupRouteError, GroupRouter},
    membership::{CORDON, Metadata},
    node::Preset,
    remote::{RemoteAskError, RemoteMessage},
};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, AskError, Context, Ejection, Failure, Mailbox, PeakEwma,
    Recipient, Reply, Routing, SpawnOptions, System,
    host::{HostHandle, HostSpec, Life, Observer},
};
use treewarden_test_node as test_node;

/// A timeout against hangs. Nothing here should take nearly this long.
const SAFETY_NET: Duration = Duration::from_secs(30);

#[derive(Clone, Serialize, Deserialize)]
struct Note(u64);

#[derive(Serialize, Deserialize)]
enum Work {
    Who(Reply<String>),
    Note(Note),
    Notes(Reply<Vec<u64>>),
    Be(Mood),
}

/// How a worker handles an ask.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Mood {
    Helpful,
    DropsReplies,
    NeverAnswers,
}

impl From<Note> for Work {
    fn from(note: Note) -> Self {
        Self::Note(note)
    }
}

// Broadcasts need `Clone`, and never carry a `Reply`.
impl Clone for Work {
    fn clone(&self) -> Self {
        match self {
            Self::Note(note) => Self::Note(note.clone()),
            Self::Be(mood) => Self::Be(*mood),
            Self::Who(_) | Self::Notes(_) => panic!("an ask is not broadcast"),
        }
    }
}

impl RemoteMessage for Work {
    const NAME: &'static str = "test/work";
    const VERSION: u32 = 1;
}

struct Worker {
    name: String,
    notes: Vec<u64>,
    mood: Mood,
    held: Vec<Reply<String>>,
}

impl Worker {
    fn new(name: &str) -> Self {
        Self {
            name: name.into(),
            notes: Vec::new(),
            mood: Mood::Helpful,
            held: Vec::new(),
        }
    }
}

impl Actor for Worker {
    type Msg = Work;
    type Error = Failure;

    async fn handle(&mut self, msg: Work, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Work::Who(reply) => match self.mood {
                Mood::Helpful => reply.send(self.name.clone()),
                Mood::DropsReplies => drop(reply),
                Mood::NeverAnswers => self.held.push(reply),
            },
            Work::Note(Note(number)) => self.notes.push(number),
            Work::Notes(reply) => reply.send(self.notes.clone()),
            Work::Be(mood) => self.mood = mood,
        }
        Ok(())
    }
}

/// Starts a node in a zone, with a worker in the group. Failure detection takes seconds, so that a
/// busy machine does not make a member ineligible.
async fn start(name: &str, zone: &str, seeds: &[&Node]) -> (Node, ActorRef<Work>) {
    let system = System::new(name);
    let config = test_node::config(name)
        .preset(Preset::Lan)
        .metadata(Metadata {
            zone: zone.to_owned(),
            ..Metadata::default()
        })
        .seeds(seeds.iter().map(|seed| seed.local_addr()));
    let node = Node::start(&system, config).await.unwrap();
    let worker = system.spawn(Worker::new(name));
    node.groups().join("workers", &worker).unwrap();
    (node, worker)
}

/// Waits until `node` sees exactly `open` eligible members.
async fn until(node: &Node, open: usize) {
    let router = node.groups().router::<Work>("workers", Routing::RoundRobin);
    let wait = async {
        while router
            .members()
            .iter()
            .filter(|member| member.is_eligible)
            .count()
            != open
        {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let waited = tokio::time::timeout(SAFETY_NET, wait).await;
    waited.unwrap_or_else(|_| panic!("not {open} members: {:?}", router.members()));
}

/// Sends `asks` requests, and returns the distinct names of the workers that replied.
async fn who(router: &GroupRouter<Work>, asks: usize) -> Vec<String> {
    let mut answers = Vec::new();
    for _ in 0..asks {
        answers.push(router.ask(Work::Who).timeout(SAFETY_NET).await.unwrap());
    }
    answers.sort();
    answers.dedup();
    answers
}

#[tokio::test]
async fn every_policy_reaches_all_members_and_keys_route_consistently() {
    let (a, on_a) = start("a", "", &[]).await;
    let (b, on_b) = start("b", "", &[&a]).await;
    let (c, on_c) = start("c", "", &[&a, &b]).await;
    for node in [&a, &b, &c] {
        until(node, 3).await;
    }
    let policies = [
        Routing::RoundRobin,
        Routing::LeastLoaded,
        Routing::PowerOfTwo(PeakEwma::default()),
        Routing::Rendezvous,
    ];
    for routing in policies {
        let router = a.groups().router::<Work>("workers", routing);
        assert_eq!(who(&router, 60).await, ["a", "b", "c"], "{routing:?}");
    }
    let routers: Vec<GroupRouter<Work>> = [&a, &b, &c]
        .map(|node| node.groups().router("workers", Routing::RoundRobin))
        .into();
    for key in 0..20 {
        let mut answers = Vec::new();
        for router in &routers {
            let asked = router.ask_by(&key, Work::Who).timeout(SAFETY_NET);
            answers.push(asked.await.unwrap());
        }
        answers.dedup();
        assert_eq!(answers.len(), 1, "key {key}: {answers:?}");
    }
    let counts = routers[0].broadcast(Work::Note(Note(7))).await;
    assert_eq!((counts.told, counts.missed), (3, 0));
    // A `Recipient` works in the same way for local and remote members.
    let members: Vec<Recipient<Note>> = a
        .groups()
        .members::<Work>("workers")
        .iter()
        .map(|member| member.recipient())
        .collect();
    for member in members {
        member.tell(Note(8)).await.unwrap();
    }
    for worker in [on_a, on_b, on_c] {
        let noted = async {
            loop {
                let notes = worker.ask(Work::Notes).await.unwrap();
                if notes.len() == 2 {
                    break notes;
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        let noted = tokio::time::timeout(SAFETY_NET, noted).await.unwrap();
        assert_eq!(noted, [7, 8]);
    }
}

/// An actor that handles one message per permit, and signals each handled message.
struct Gated {
    let_in: Arc<Semaphore>,
    took: Arc<Semaphore>,
}

impl Actor for Gated {
    type Msg = Work;
    type Error = Failure;

    async fn handle(&mut self, _: Work, _: &mut Context<Self>) -> Result<(), Failure> {
        self.let_in.acquire().await?.forget();
        self.took.add_permits(1);
        Ok(())
    }
}

#[tokio::test]
async fn broadcast_waits_for_full_members_concurrently() {
    let (node, _worker) = start("a", "", &[]).await;
    // The member that gains capacity is either the first or the last target.
    for makes_room in [0, 1] {
        let group = format!("full-{makes_room}");
        let mut gates = Vec::new();
        for _ in 0..2 {
            let let_in = Arc::new(Semaphore::new(0));
            let took = Arc::new(Semaphore::new(0));
            gates.push((let_in.clone(), took.clone()));
            let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
            let actor = node.system().spawn_with(options, Gated { let_in, took });
            let actor = actor.unwrap();
            // One message is being handled, and one fills the mailbox.
            actor.tell(Work::Note(Note(0))).await.unwrap();
            while actor.queue_depth() > 0 {
                tokio::task::yield_now().await;
            }
            actor.tell(Work::Note(Note(0))).await.unwrap();
            node.groups().join(&group, &actor).unwrap();
        }
        let router = node.groups().router::<Work>(&group, Routing::RoundRobin);
        let telling = tokio::spawn(async move { router.broadcast(Work::Note(Note(1))).await });
        tokio::task::yield_now().await;
        let (let_in, took) = &gates[makes_room];
        let_in.add_permits(3);
        let all_three = tokio::time::timeout(SAFETY_NET, took.acquire_many(3)).await;
        drop(all_three.expect("it waits behind another"));
        gates[1 - makes_room].0.add_permits(3);
        let counts = telling.await.unwrap();
        assert_eq!((counts.told, counts.missed), (2, 0));
    }
}

#[tokio::test]
async fn router_prefers_its_own_zone_and_falls_back_to_others() {
    let (a, on_a) = start("a", "north", &[]).await;
    let (b, on_b) = start("b", "north", &[&a]).await;
    let (_c, _on_c) = start("c", "south", &[&a, &b]).await;
    until(&a, 3).await;
    let router = a.groups().router::<Work>("workers", Routing::RoundRobin);
    assert_eq!(who(&router, 30).await, ["a", "b"]);
    let over_all = a
        .groups()
        .router_over_all_zones::<Work>("workers", Routing::RoundRobin);
    assert_eq!(who(&over_all, 30).await, ["a", "b", "c"]);
    on_b.stop();
    until(&a, 2).await;
    assert_eq!(who(&router, 30).await, ["a"]);
    on_a.stop();
    until(&a, 1).await;
    assert_eq!(who(&router, 30).await, ["c"]);
}

#[tokio::test]
async fn unreachable_draining_and_cordoned_members_are_skipped() {
    let (a, on_a) = start("a", "", &[]).await;
    let (b, _on_b) = start("b", "", &[&a]).await;
    let (c, _on_c) = start("c", "", &[&a, &b]).await;
    until(&a, 3).await;
    let router = a.groups().router::<Work>("workers", Routing::RoundRobin);
    let metadata = b.agent().metadata();
    let mut drains = metadata.clone();
    drains.health_percent = 0;
    let mut is_cordoned = metadata.clone();
    is_cordoned.values.insert(CORDON.into(), "new disk".into());
    for takes_nothing in [drains, is_cordoned] {
        b.agent().set_metadata(takes_nothing).await.unwrap();
        until(&a, 2).await;
        assert_eq!(who(&router, 30).await, ["a", "c"]);
        b.agent().set_metadata(metadata.clone()).await.unwrap();
        until(&a, 3).await;
        assert_eq!(who(&router, 30).await, ["a", "b", "c"]);
    }
    b.agent().shutdown().await;
    until(&a, 2).await;
    c.agent().shutdown().await;
    until(&a, 1).await;
    assert_eq!(who(&router, 30).await, ["a"]);
    on_a.stop();
    until(&a, 0).await;
    let refused = router.tell(Work::Note(Note(1))).await.unwrap_err();
    assert!(matches!(
        refused,
        GroupRouteError::NobodyEligible(Work::Note(Note(1)))
    ));
    let refused = router.ask(Work::Who).timeout(SAFETY_NET).await;
    assert_eq!(refused, Err(GroupAskError::NobodyEligible));
}

/// Returns the address of the member on the named node.
fn on(router: &GroupRouter<Work>, name: &str) -> Address {
    let members = router.members();
    let mut addresses = members.into_iter().map(|member| member.address);
    let found = addresses.find(|address| address.node.name.to_string() == name);
    found.expect("it is a member")
}

fn ejected(router: &GroupRouter<Work>) -> Vec<String> {
    let members = router.members().into_iter();
    let out = members.filter(|member| member.is_ejected);
    out.map(|member| member.address.node.name.to_string())
        .collect()
}

/// Sends `asks` requests, and returns how many fail.
async fn failures(router: &GroupRouter<Work>, asks: usize) -> usize {
    let mut failures = 0;
    for _ in 0..asks {
        let answer = router.ask(Work::Who).timeout(SAFETY_NET).await;
        failures += usize::from(answer.is_err());
    }
    failures
}

const HOUR: Duration = Duration::from_secs(3600);

#[tokio::test]
async fn failing_member_is_ejected_per_router_and_readmitted() {
    let (a, _on_a) = start("a", "", &[]).await;
    let (b, on_b) = start("b", "", &[&a]).await;
    let (c, on_c) = start("c", "", &[&a, &b]).await;
    until(&a, 3).await;
    let router = |lasting| {
        let ejection = Ejection::after(3).lasting(lasting, HOUR);
        let builder = a.groups().router_builder("workers", Routing::RoundRobin);
        builder.eject(ejection).build::<Work>()
    };
    let patient = router(HOUR);
    let forgiving = router(Duration::from_millis(50));
    let indifferent = a.groups().router::<Work>("workers", Routing::RoundRobin);
    on_c.tell(Work::Be(Mood::DropsReplies)).await.unwrap();
    assert_eq!(failures(&patient, 60).await, 3);
    assert_eq!(ejected(&patient), ["c"]);
    assert_eq!(ejected(&indifferent), [""; 0]);
    assert_eq!(failures(&indifferent, 60).await, 20);
    // With a maximum share of one half, only one of three members can be ejected. Its turns go to a
    // random other member.
    on_b.tell(Work::Be(Mood::DropsReplies)).await.unwrap();
    let failed = failures(&patient, 60).await;
    assert!((20..=40).contains(&failed), "{failed}");
    assert_eq!(ejected(&patient), ["c"]);
    on_b.tell(Work::Be(Mood::Helpful)).await.unwrap();
    // An ejected member gets neither broadcasts nor keyed asks.
    let counts = patient.broadcast(Work::Note(Note(1))).await;
    assert_eq!((counts.told, counts.missed), (2, 1));
    for key in 0..20 {
        let answer = patient.ask_by(&key, Work::Who).timeout(SAFETY_NET).await;
        assert_ne!(answer.unwrap(), "c");
    }
    // A member returns when it is readmitted, or when its ejection expires.
    assert_eq!(failures(&forgiving, 9).await, 3);
    on_c.tell(Work::Be(Mood::Helpful)).await.unwrap();
    assert!(patient.readmit(&on(&patient, "c")));
    assert_eq!(who(&patient, 30).await, ["a", "b", "c"]);
    let back = async {
        while !ejected(&forgiving).is_empty() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(SAFETY_NET, back).await.unwrap();
    assert_eq!(who(&forgiving, 30).await, ["a", "b", "c"]);
    drop(c);
}

#[tokio::test]
async fn reported_failures_and_manual_calls_eject_a_member() {
    let (a, _on_a) = start("a", "", &[]).await;
    let (_b, _on_b) = start("b", "", &[&a]).await;
    until(&a, 2).await;
    let builder = a.groups().router_builder("workers", Routing::RoundRobin);
    let router = builder
        .eject(Ejection::after(2).lasting(HOUR, HOUR))
        .build::<Work>();
    let b = on(&router, "b");
    assert!(router.report(&b, false) && router.report(&b, true) && router.report(&b, false));
    assert_eq!(ejected(&router), [""; 0], "not in a row");
    assert!(router.report(&b, false));
    assert_eq!(ejected(&router), ["b"]);
    assert!(router.readmit(&b) && router.eject(&b, None));
    assert_eq!(ejected(&router), ["b"]);
    let nobody = Address {
        target: "nobody".into(),
        ..b
    };
    assert!(!router.report(&nobody, false));
    assert!(!router.eject(&nobody, None) && !router.readmit(&nobody));
}

/// An actor whose message type differs from the group's.
struct Stranger;

#[derive(Serialize, Deserialize)]
struct Other;

impl RemoteMessage for Other {
    const NAME: &'static str = "test/other";
    const VERSION: u32 = 1;
}

impl Actor for Stranger {
    type Msg = Other;
    type Error = Failure;

    async fn handle(&mut self, _: Other, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn member_with_the_wrong_message_type_is_ejected() {
    let (a, _on_a) = start("a", "", &[]).await;
    let (b, _on_b) = start("b", "", &[&a]).await;
    let stranger = System::new("strangers").spawn(Stranger);
    b.groups().join("workers", &stranger).unwrap();
    until(&a, 3).await;
    let builder = a.groups().router_builder("workers", Routing::RoundRobin);
    let router = builder.eject(Ejection::after(3)).build::<Work>();
    assert_eq!(failures(&router, 60).await, 3);
    assert_eq!(ejected(&router), ["b"]);
    assert_eq!(who(&router, 30).await, ["a", "b"]);
}

#[tokio::test]
async fn gather_awaits_first_quorum_or_all_and_lists_failures() {
    let (a, _on_a) = start("a", "north", &[]).await;
    let (b, on_b) = start("b", "south", &[&a]).await;
    let (_c, on_c) = start("c", "south", &[&a, &b]).await;
    until(&a, 3).await;
    let router = a.groups().router::<Work>("workers", Routing::RoundRobin);
    let gather = |timeout| router.ask_all(Work::Who).timeout(timeout);
    let mut names = gather(SAFETY_NET).await.unwrap().answers;
    names.sort();
    assert_eq!(names, ["a", "b", "c"], "in all zones");
    assert_eq!(gather(SAFETY_NET).first().await.unwrap().answers.len(), 1);

    // A silent member is not awaited once the quorum is reached.
    on_c.tell(Work::Be(Mood::NeverAnswers)).await.unwrap();
    let most = gather(SAFETY_NET).quorum(2).await.unwrap();
    assert_eq!((most.answers.len(), most.failures.len()), (2, 0));
    let too_few = gather(Duration::from_millis(200)).await.unwrap_err();
    assert_eq!(too_few.needed, 3);
    let timeout = GroupAskError::Failed(RemoteAskError::Ask(AskError::Timeout));
    let silent = (on(&router, "c"), timeout);
    assert!(too_few.gathered.failures.contains(&silent), "{too_few}");

    // The error lists the failed and the skipped member, and includes the other replies.
    on_c.tell(Work::Be(Mood::DropsReplies)).await.unwrap();
    assert!(router.eject(&on(&router, "b"), None));
    let too_few = gather(SAFETY_NET).await.unwrap_err();
    assert_eq!(too_few.gathered.answers, ["a"]);
    let no_reply = GroupAskError::Failed(RemoteAskError::Ask(AskError::NoReply));
    let missing = [
        (on(&router, "b"), GroupAskError::NobodyEligible),
        (on(&router, "c"), no_reply),
    ];
    assert_eq!(too_few.gathered.failures, missing);
    let too_few = gather(SAFETY_NET).quorum(2).await.unwrap_err();
    assert_eq!(too_few.needed, 2);
    on_b.stop();
    let nobody = a.groups().router::<Work>("nobody", Routing::RoundRobin);
    let too_few = nobody
        .ask_all(Work::Who)
        .timeout(SAFETY_NET)
        .await
        .unwrap_err();
    assert!(too_few.gathered.failures.is_empty());
}

/// An actor that replies with the replies of the other members.
struct Asker(GroupRouter<Work>);

impl Actor for Asker {
    type Msg = Work;
    type Error = Failure;

    async fn handle(&mut self, msg: Work, _: &mut Context<Self>) -> Result<(), Failure> {
        if let Work::Who(reply) = msg {
            let others = self
                .0
                .ask_all(Work::Who)
                .timeout(SAFETY_NET)
                .quorum(2)
                .await;
            reply.send(format!("{:?}", others.expect("two others").answers));
        }
        Ok(())
    }
}

#[tokio::test]
async fn a_member_that_gathers_from_its_own_group_is_not_asked_itself() {
    let (a, _on_a) = start("a", "", &[]).await;
    let (b, _on_b) = start("b", "", &[&a]).await;
    let router = a.groups().router::<Work>("workers", Routing::RoundRobin);
    let asker = System::new("askers").spawn(Asker(router));
    a.groups().join("workers", &asker).unwrap();
    until(&a, 3).await;
    let answer = asker.ask(Work::Who).timeout(SAFETY_NET).await.unwrap();
    assert!(
        [r#"["a", "b"]"#, r#"["b", "a"]"#].contains(&&*answer),
        "{answer}"
    );
    drop(b);
}

/// Passes the lifecycle events of a hosted address to the test.
struct Lives(tokio::sync::mpsc::UnboundedSender<Life>);

impl Observer for Lives {
    fn on_life(&self, life: Life) {
        let _ = self.0.send(life);
    }
}

#[tokio::test]
async fn recycled_local_member_keeps_its_keys_and_gets_broadcasts() {
    let (node, _other) = start("a", "", &[]).await;
    let (sender, mut lives) = tokio::sync::mpsc::unbounded_channel();
    let factory = |_| async { Ok(Some(Worker::new("recycled"))) };
    let spec = HostSpec::new("/recycled");
    let hosted = node.system().host(spec, factory, Arc::new(Lives(sender)));
    let (worker, host) = hosted.unwrap();
    host.start();
    assert!(matches!(lives.recv().await, Some(Life::Started { .. })));
    node.groups().join("workers", &worker).unwrap();
    until(&node, 2).await;

    let router = node.groups().router::<Work>("workers", Routing::RoundRobin);
    let mut key = 0_u64;
    while router.ask_by(&key, Work::Who).await.unwrap() != "recycled" {
        key += 1;
    }
    host.recycle();
    router.tell_by(&key, Note(1).into()).await.unwrap();
    assert_eq!(router.broadcast(Note(2).into()).await.missed, 0);
    assert_eq!(worker.ask(Work::Notes).await, Ok(vec![1, 2]));
}

struct Hosted {
    member: ActorRef<Work>,
    host: HostHandle,
    lives: tokio::sync::mpsc::UnboundedReceiver<Life>,
}

/// Adds a member with a mailbox of one message to the group "stuck". Its handler waits for permits.
async fn join_gated(node: &Node, path: &str, let_in: &Arc<Semaphore>) -> Hosted {
    let (let_in, took) = (let_in.clone(), Arc::new(Semaphore::new(0)));
    let factory = move |_| {
        let (let_in, took) = (let_in.clone(), took.clone());
        async { Ok(Some(Gated { let_in, took })) }
    };
    let (sender, mut lives) = tokio::sync::mpsc::unbounded_channel();
    let spec = HostSpec::new(path).mailbox(Mailbox::bounded(1));
    let hosted = node.system().host(spec, factory, Arc::new(Lives(sender)));
    let (member, host) = hosted.unwrap();
    host.start();
    assert!(matches!(lives.recv().await, Some(Life::Started { .. })));
    node.groups().join("stuck", &member).unwrap();
    Hosted {
        member,
        host,
        lives,
    }
}

/// Crashes one of two members on `node` while tells from `sender` wait at both.
async fn tell_during_a_backoff(sender: &Node, node: &Node) {
    let gates = [(); 2].map(|()| Arc::new(Semaphore::new(0)));
    let mut crashing = join_gated(node, "/crashing", &gates[0]).await;
    let _other = join_gated(node, "/other", &gates[1]).await;
    let router = sender.groups().router::<Work>("stuck", Routing::RoundRobin);
    while router.members().len() < 2 {
        tokio::task::yield_now().await;
    }

    // The senders have more messages than the credit of a remote member.
    let mut senders = tokio::task::JoinSet::new();
    for _ in 0..8 {
        let router = router.clone();
        senders.spawn(async move {
            for number in 0..2000 {
                router.tell(Note(number).into()).await.unwrap();
            }
        });
    }
    while crashing.member.queue_depth() == 0 || router.try_tell(Note(0).into()).is_ok() {
        tokio::task::yield_now().await;
    }

    crashing.host.kill();
    let exit = tokio::time::timeout(SAFETY_NET, crashing.lives.recv()).await;
    assert!(matches!(exit, Ok(Some(Life::Exited { .. }))));
    crashing.host.mark(AddressState::Restarting);
    gates[1].add_permits(1_000_000);
    let told = tokio::time::timeout(SAFETY_NET, senders.join_all()).await;
    told.expect("a sender waits at the crashed member");
}

#[tokio::test]
async fn waiting_tell_leaves_a_crashed_local_member() {
    let (a, _on_a) = start("a", "", &[]).await;
    tell_during_a_backoff(&a, &a).await;
}

#[tokio::test]
async fn waiting_tell_leaves_a_crashed_remote_member() {
    let (a, _on_a) = start("a", "", &[]).await;
    let (b, _on_b) = start("b", "", &[&a]).await;
    until(&a, 2).await;
    tell_during_a_backoff(&a, &b).await;
}

#[tokio::test]
async fn only_a_message_that_the_router_returns_counts_as_refused() {
    let (node, _worker) = start("a", "", &[]).await;
    let members = [(); 3].map(|()| {
        let options = SpawnOptions::new().mailbox(Mailbox::bounded(1).fair_by(|_: &Work| 0));
        let member = node
            .system()
            .spawn_with(options, Worker::new("fair"))
            .unwrap();
        node.groups().join("fair", &member).unwrap();
        member
    });
    let router = node.groups().router::<Work>("fair", Routing::RoundRobin);
    for member in &members {
        member.ask(Work::Who).await.unwrap();
    }
    let refused = || -> u64 {
        let loads = members.iter().map(ActorRef::mailbox_load);
        loads.map(|load| load.refused.total()).sum()
    };

    // The members do not run in between, so each message fills one of them.
    members[0].try_tell(Note(0).into()).unwrap();
    members[1].try_tell(Note(0).into()).unwrap();
    router.try_tell(Note(0).into()).unwrap();
    assert_eq!(refused(), 0);

    assert!(router.tell(Note(0).into()).await.is_err());
    assert_eq!(refused(), 1);
}

#[tokio::test]
async fn heavy_tell_goes_to_a_local_member_that_can_hold_it() {
    let (node, _worker) = start("a", "", &[]).await;
    let [_small, large] = [100, 10_000].map(|bytes_max| {
        let mailbox = Mailbox::bounded(10).weigh(bytes_max, |_: &Work| 500);
        let options = SpawnOptions::new().mailbox(mailbox);
        let member = node.system().spawn_with(options, Worker::new("weighed"));
        let member = member.unwrap();
        node.groups().join("weighed", &member).unwrap();
        member
    });
    large.ask(Work::Who).await.unwrap();

    let router = node.groups().router::<Work>("weighed", Routing::RoundRobin);
    for number in 0..4 {
        router.tell(Note(number).into()).await.unwrap();
    }
    assert_eq!(large.ask(Work::Notes).await, Ok(vec![0, 1, 2, 3]));
}
